/* Delayed, half and popped messages arrive, or the discard journal says why not: after a cut of the log, a lowered limit,
 * damage, retention and a full disk. */
#include "broker/counts/own_troubles.h"
#include "broker/ha/claims.h"
#include "broker/ha/replicas.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_cut.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_revive.h"
#include "broker/saved/confirmed.h"
#include "broker/schedule/schedule_int.h"
#include "broker/transaction/transaction_int.h"
#include "store/replica.h"
#include "store/retention.h"
#include "store/store_int.h"

#include "unit/broker/discards.h"
#include "unit/broker/one_broker.h"
#include "unit/broker/pretend_role.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/time.h>

enum { FILE_SIZE = 1 << 20 };

static int setup(void **state)
{
    start_broker((const char *const[]){"messageDelayLevel",
                                       "1s 5m",
                                       "transactionTimeOut",
                                       "0",
                                       "transactionCheckInterval",
                                       "86400000",
                                       "transactionCheckMax",
                                       "1",
                                       "mappedFileSizeCommitLog",
                                       "1048576",
                                       "cleanResourceInterval",
                                       "100",
                                       "deleteCommitLogFilesInterval",
                                       "0",
                                       "flushIntervalCommitLog",
                                       "20",
                                       "flushDelayOffsetInterval",
                                       "20",
                                       "slaveTimeout",
                                       "200",
                                       NULL});
    make_topic(c, "D", "1");
    make_topic(c, "H", "1");
    make_topic(c, "P", "1");
    make_group(c, "G");
    return 0;
}

/* ---- clients ---- */

/* The broker closes a connection that has been idle for so long. */
static void much_later(int64_t ms)
{
    client_free(c);
    clock_forward(ms);
    c = client_new(&f);
}

struct half {
    char queue_offset[24], log_offset[24];
};

static struct half send_half(const char *key, const char *more, const char *body)
{
    char properties[200];
    struct half h;
    struct msg_host host;
    int64_t log_offset;
    snprintf(properties, sizeof properties, "TRAN_MSG\1true\2PGROUP\1PG\2UNIQ_KEY\1%s\2%s", key, more);
    /* The producer's clock is years behind. */
    assert_int_equal(ASK_BODY(c, REQ_SEND_MESSAGE_V2, body, "a", "PG", "b", "H", "c", "TBW102", "d", "4", "e", "0", "f",
                              "4", "g", "1000000000000", "h", "0", "i", properties, "j", "0", "k", "false", "m",
                              "false"),
                     RESP_SUCCESS);
    assert_true(msg_id_parse(rem_ext(&c->answer, "msgId"), &host, &log_offset));
    snprintf(h.queue_offset, sizeof h.queue_offset, "%.*s", STR_ARG(rem_ext(&c->answer, "queueOffset")));
    snprintf(h.log_offset, sizeof h.log_offset, "%lld", (long long)log_offset);
    return h;
}

static int32_t commit(struct half h)
{
    return ASK(c, REQ_END_TRANSACTION, "producerGroup", "PG", "tranStateTableOffset", h.queue_offset, "commitLogOffset",
               h.log_offset, "commitOrRollback", "8", "fromTransactionCheck", "false", "msgId", "id");
}

static void search(void)
{
    usleep(3000); /* a half message is not young any more when the next millisecond has begun */
    transaction_check_all(f.b->transactions);
}

static struct half await_question(void)
{
    struct half h;
    client_await_request(c, REQ_CHECK_TRANSACTION_STATE);
    snprintf(h.queue_offset, sizeof h.queue_offset, "%.*s", STR_ARG(rem_ext(&c->answer, "tranStateTableOffset")));
    snprintf(h.log_offset, sizeof h.log_offset, "%.*s", STR_ARG(rem_ext(&c->answer, "commitLogOffset")));
    return h;
}

static int32_t pop(const char *invisible_ms)
{
    return ASK(c, REQ_POP_MESSAGE, "consumerGroup", "G", "topic", "P", "queueId", "-1", "maxMsgNums", "32",
               "invisibleTime", invisible_ms, "pollTime", "0", "bornTime", "0", "initMode", "0", "exp", "*", "expType",
               "TAG", "order", "false");
}

#define RETRIES "%RETRY%G+P"

static void expect_body(const char *topic, int64_t offset, const char *body)
{
    wait_for(topic, 0, offset + 1);
    assert_true(str_eqz(message(topic, 0, offset).body, body));
}

static void expect_discarded(enum discard_reason reason, enum discard_kind kind, int64_t n)
{
    AWAIT(discarded(f.b, reason, kind) >= n);
    assert_int_equal(discarded(f.b, reason, kind), n);
}

static void expect_no_loss(void)
{
    for (int reason = 0; reason < DISCARD_REASONS; reason++)
        for (int kind = DISCARD_DELAYED; kind < DISCARD_KINDS; kind++)
            assert_int_equal(discarded(f.b, (enum discard_reason)reason, (enum discard_kind)kind), 0);
}

/* ---- progress ---- */

static struct replica slave;

static void ignore_growth(struct replica *r)
{
}

/* From now on a send waits for a slave that has the log up to here, and copies no more. */
static int64_t slave_stalls(void)
{
    int64_t end = store_log_end(f.b->store);
    slave = (struct replica){.id = REPLICA_NO_ID, .grown = ignore_growth};
    pretend_role(f.b, ROLE_SYNC_MASTER);
    replica_join(f.b->replicas, &slave);
    replica_has(f.b->replicas, &slave, end);
    return end;
}

/* Stops the broker while the slave still stalls. cut: where the log is cut then; -1: nowhere. */
static void end_unconfirmed(int64_t cut)
{
    struct err err;
    client_free(c);
    broker_face_drain(f.face);
    broker_drain(f.b);
    net_pool_stop(&f.pool);
    if (cut >= 0)
        assert_int_equal(pop_before_cut(f.b, cut, &err), 0);
    f.store_conf.inSyncReplicas = 2;
    replica_leave(f.b->replicas, &slave);
    backend_close(f.backend);
    broker_face_close(f.face);
    broker_free(f.b);
    broker_face_free(f.face);
    net_pool_free(&f.pool);
    backend_free(f.backend);
    f.store_conf.inSyncReplicas = 1;
    f.store_conf.brokerRole = ROLE_ASYNC_MASTER;
    if (cut >= 0)
        assert_int_equal(store_cut(&f.store_conf, fs_real(), cut, &err), 0);
}

/* Returns the offset of level 1 that replicas copy. */
static int64_t copied_delay_offset(void)
{
    assert_int_equal(ASK_PLAIN(c, REQ_GET_ALL_DELAY_OFFSET), RESP_SUCCESS);
    JSON_EACH(level, json_get(c->json, "offsetTable"))
        if (json_int(level->key, 0) == 1)
            return json_int(level, 0);
    return 0;
}

static int64_t half_offset(void)
{
    return offset_query(f.b->offsets, STR_LIT(TRANSACTION_GROUP), STR_LIT(TRANSACTION_HALF_TOPIC), 0);
}

static int64_t revive_records_done(void)
{
    int64_t done = 0;
    for (int32_t id = 0; id < f.conf.reviveQueueNum; id++)
        done += offset_query(f.b->offsets, STR_LIT(REVIVE_GROUP), f.b->pop->revive_topic->name, id) + 1;
    return done;
}

/* Has one message of each kind delivered while the slave stalls. Returns the end of the slave's log. */
static int64_t deliver_unconfirmed(void)
{
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    send_half("key", "", "half");
    schedule_hand_over(f.b->schedule);
    send_message(c, "D", "0", "DELAY\0011\2", "delayed");
    int64_t end = slave_stalls();
    struct err err;
    assert_int_equal(schedule_start(f.b->schedule, &err), 0);
    much_later(202000);
    heartbeat(c, "client", "CG", "D");
    search();
    await_question();
    wait_for("D", 0, 1);
    wait_for(RETRIES, 0, 1);
    assert_true(store_wait_flushed(f.b->store, store_log_end(f.b->store)));
    schedule_save_or_log(f.b->schedule);
    pop_revive_step(f.b->revive);
    transactions_check_step(f.b->transactions);
    assert_int_equal(copied_delay_offset(), 0);
    assert_true(half_offset() <= 0);
    assert_int_equal(revive_records_done(), 0);
    return end;
}

static void test_progress_counts_when_confirmed(void **state)
{
    deliver_unconfirmed();
    replica_has(f.b->replicas, &slave, store_log_end(f.b->store));
    AWAIT(copied_delay_offset() == 1 && half_offset() == 1 && revive_records_done() == 2);
    assert_int_equal(copied_delay_offset(), 1);
    assert_int_equal(half_offset(), 1);
    assert_int_equal(revive_records_done(), 2);
    replica_leave(f.b->replicas, &slave);
}

static void test_cut_deliveries_are_repeated(void **state)
{
    end_unconfirmed(deliver_unconfirmed());
    run_broker();
    expect_body("D", 0, "delayed");
    expect_body(RETRIES, 0, "popped");
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 0, "half");
}

/* The offsets of the lost deliveries must not come back when the log has grown past them again. */
static void test_cut_is_remembered(void **state)
{
    struct err err;
    end_unconfirmed(deliver_unconfirmed());
    f.store_conf.brokerRole = ROLE_SLAVE;
    run_broker();
    struct schedule *s = schedule_new(f.b);
    assert_int_equal(schedule_load(s, &err), 0);
    assert_true(s->delivered.of[1] <= 0);
    size_t n;
    char *text = (char *)file_bytes(s->path, &n);
    assert_null(strstr(text, "unconfirmed"));
    free(text);
    schedule_free(s);
}

static void test_unconfirmed_deliveries_are_not_repeated_without_a_cut(void **state)
{
    deliver_unconfirmed();
    end_unconfirmed(-1);
    run_broker();
    send_message(c, "D", "0", "DELAY\0011\2", "next");
    clock_forward(1000);
    expect_body("D", 1, "next");
    pop_revive_step(f.b->revive);
    assert_int_equal(count(RETRIES, 0), 1);
}

static void test_pop_whose_checkpoint_is_cut(void **state)
{
    static char large[FILE_SIZE / 3];
    memset(large, 'x', sizeof large - 1);
    send_message(c, "P", "0", "", "first");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    send_message(c, "P", "0", "", "second");
    int64_t end = slave_stalls();
    for (int i = 0; i < 4; i++) /* the checkpoint is in another log file than the cut */
        assert_int_equal(ASK_BODY(c, REQ_SEND_MESSAGE_V2, large, "a", "PG", "b", "D", "c", "TBW102", "d", "4", "e", "0",
                                  "f", "0", "g", "1", "h", "0"),
                         RESP_FLUSH_SLAVE_TIMEOUT);
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    end_unconfirmed(end);
    run_broker();
    assert_int_equal(offset_query(f.b->offsets, STR_LIT("G"), STR_LIT("P"), 0), 1);
}

static void test_no_cut_unless_the_offsets_are_saved(void **state)
{
    struct rlimit before;
    struct err err;
    send_message(c, "P", "0", "", "popped");
    int64_t end = slave_stalls();
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    assert_int_equal(offset_persist(f.b->offsets, &err), 0);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, before.rlim_max}), 0); /* as a full disk */
    int result = pop_before_cut(f.b, end, &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(result, -1);
    assert_non_null(strstr(err.text, "Offset.json"));
    end_unconfirmed(-1);
    run_broker();
}

/* As on a replica that has saved its offsets, but never got this one. A deletion finds the retry topic only through it. */
static void test_open_pop_brings_back_a_missing_offset(void **state)
{
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    much_later(10000);
    offset_delete_topic(f.b->offsets, STR_LIT("P"));
    restart();
    assert_int_equal(offset_query(f.b->offsets, STR_LIT("G"), STR_LIT("P"), 0), 1);
}

static int32_t consumer_sends_back(int64_t log_offset)
{
    char offset[24];
    snprintf(offset, sizeof offset, "%lld", (long long)log_offset);
    return ASK(c, REQ_CONSUMER_SEND_MSG_BACK, "offset", offset, "group", "G", "delayLevel", "-1", "unitMode", "false");
}

static void test_send_back_waits_for_replicas(void **state)
{
    send_message(c, "P", "0", "", "failed");
    int64_t at = entry("P", 0, 0).physical_offset;
    slave_stalls();
    assert_int_equal(consumer_sends_back(at), RESP_SYSTEM_ERROR);
    expect_remark(c, "FLUSH_SLAVE_TIMEOUT");
    replica_has(f.b->replicas, &slave, store_log_end(f.b->store) + FILE_SIZE);
    assert_int_equal(consumer_sends_back(at), RESP_SUCCESS);
    replica_leave(f.b->replicas, &slave);
}

static void test_saved_offsets_do_not_overtake_the_log(void **state)
{
    struct err err;
    assert_int_equal(store_update_conf(f.b->store, STR_LIT("flushIntervalCommitLog"), STR_LIT("3600000"), &err), 0);
    usleep(50000);
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    int64_t end = store_log_end(f.b->store);
    assert_int_equal(offset_save_changes(f.b->offsets, &err), 0);
    assert_true(progress_is_confirmed(f.b, end));
}

static void remove_folder(const char *name)
{
    char path[400];
    snprintf(path, sizeof path, "%s/%s", f.dir.path, name);
    fs_remove_tree(fs_real(), path);
}

static void test_offsets_of_an_emptied_store(void **state)
{
    for (int round = 0; round < 2; round++) {
        send_message(c, "D", "0", "DELAY\0011\2", "delayed");
        send_message(c, "P", "0", "", "popped");
        assert_int_equal(pop("5000"), RESP_SUCCESS);
        clock_forward(7000);
        expect_body("D", 0, "delayed");
        expect_body(RETRIES, 0, "popped");
        AWAIT(revive_records_done() == 2);
        end_broker();
        remove_folder("commitlog");
        remove_folder("consumequeue");
        remove_folder("index");
        run_broker();
        assert_int_equal(revive_records_done(), 0);
    }
}

/* ---- messages that are hard to deliver ---- */

static void test_lowered_size_limit(void **state)
{
    static char body[5000];
    struct err err;
    memset(body, 'x', sizeof body - 1);
    send_message(c, "D", "0", "DELAY\0012\2", body);
    send_message(c, "P", "0", "", body);
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    send_half("key", "", body);
    assert_int_equal(store_update_conf(f.b->store, STR_LIT("maxMessageSize"), STR_LIT("1024"), &err), 0);
    much_later(302000);
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("D", 0, body);
    expect_body("H", 0, body);
    expect_body(RETRIES, 0, body);
    expect_no_loss();
}

static void log_path(char out[400], int64_t log_offset)
{
    snprintf(out, 400, "%s/commitlog/%020lld", f.dir.path, (long long)(log_offset - log_offset % FILE_SIZE));
}

/* Changes the first byte of a body. */
static void damage(int64_t log_offset)
{
    char path[400];
    log_path(path, log_offset);
    int fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, "#", 1, log_offset % FILE_SIZE + 88), 1);
    close(fd);
}

static void test_damaged_messages_are_recorded(void **state)
{
    for (int i = 0; i < 2; i++) {
        send_message(c, "D", "0", "DELAY\0012\2", i ? "good" : "bad");
        send_message(c, "P", "0", "", i ? "good" : "bad");
        send_half(i ? "k1" : "k0", "", i ? "good" : "bad");
    }
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    damage(entry(SCHEDULE_TOPIC, 1, 0).physical_offset);
    damage(entry("P", 0, 0).physical_offset);
    damage(entry(TRANSACTION_HALF_TOPIC, 0, 0).physical_offset);
    much_later(302000);
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("D", 0, "good");
    expect_body("H", 0, "good");
    expect_body(RETRIES, 0, "good");
    expect_discarded(DISCARD_DAMAGED, DISCARD_DELAYED, 1);
    expect_discarded(DISCARD_DAMAGED, DISCARD_HALF, 1);
    expect_discarded(DISCARD_DAMAGED, DISCARD_POPPED, 1);
}

/* Messages that are not visible yet, as after a start under a controller, have not gone. */
static void test_invisible_messages_wait(void **state)
{
    send_message(c, "D", "0", "DELAY\0012\2", "delayed");
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    send_half("key", "", "half");
    store_confirm(f.b->store, 0);
    much_later(302000);
    search();
    pop_revive_step(f.b->revive);
    usleep(50000);
    expect_no_loss();
    assert_int_equal(count("D", 0) + count(RETRIES, 0), 0);
    store_confirm(f.b->store, INT64_MAX - 1);
    clock_forward(2000);
    expect_body("D", 0, "delayed");
    expect_body(RETRIES, 0, "popped");
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
}

static void test_deleted_topics_are_recorded(void **state)
{
    send_message(c, "P", "0", "", "old");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    send_half("key", "", "half");
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "P"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "H"), RESP_SUCCESS);
    make_topic(c, "P", "1");
    send_message(c, "P", "0", "", "new");
    much_later(202000);
    search();
    expect_discarded(DISCARD_DELETED, DISCARD_POPPED, 1);
    expect_discarded(DISCARD_DELETED, DISCARD_HALF, 1);
    assert_int_equal(count(RETRIES, 0), 0);
}

/* A group that a table lacks was not deleted. */
static void test_unknown_group_keeps_its_messages(void **state)
{
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("200000"), RESP_SUCCESS);
    f.conf.autoCreateSubscriptionGroup = false;
    assert_true(group_delete(f.b->groups, STR_LIT("G")));
    much_later(202000);
    expect_body(RETRIES, 0, "popped");
}

/* ---- transactions ---- */

static void test_nobody_to_ask(void **state)
{
    send_half("key", "", "half");
    for (int i = 0; i < 4; i++)
        search();
    assert_false(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNASKED));
    much_later(600000);
    f.store_conf.fileReservedTime = 0;
    search();
    assert_true(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNASKED));
    expect_no_loss();
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 0, "half");
    assert_false(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNASKED));
}

static void test_an_old_one_gets_all_questions(void **state)
{
    f.conf.transactionCheckMax = 15;
    f.store_conf.fileReservedTime = 0;
    heartbeat(c, "client", "CG", "D");
    send_half("key", "", "half");
    for (int i = 0; i < 15; i++) {
        assert_int_equal(count(TRANSACTION_DISCARD_TOPIC, 0), 0);
        search();
        await_question();
    }
    search();
    expect_discarded(DISCARD_GIVEN_UP, DISCARD_HALF, 1);
}

static void test_given_up_and_checked_again(void **state)
{
    enum { MANY = TRANSACTION_UNRECORDED_MAX + 50 };
    heartbeat(c, "client", "CG", "D");
    for (int i = 0; i < MANY; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%d", i);
        send_half(key, "", "half");
    }
    AWAIT((search(), count(TRANSACTION_DISCARD_TOPIC, 0) >= MANY));
    expect_discarded(DISCARD_GIVEN_UP, DISCARD_HALF, MANY);
    restart();
    for (int i = 0; i < 2; i++) {
        assert_int_equal(ASK_PLAIN(c, REQ_RECHECK_TRANSACTIONS), RESP_SUCCESS);
        assert_int_equal(json_i64(c->json, "checked", -1), i ? 0 : MANY);
        assert_int_equal(json_i64(c->json, "left", -1), 0);
    }
    assert_int_equal(discarded(f.b, DISCARD_GIVEN_UP, DISCARD_HALF), 0);
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 0, "half");
}

/* ---- retention ---- */

/* Returns the end of the present log file. */
static int64_t fill_log_file(void)
{
    static char large[FILE_SIZE / 3];
    int64_t end = store_log_end(f.b->store) / FILE_SIZE * FILE_SIZE + FILE_SIZE;
    memset(large, 'x', sizeof large - 1);
    make_topic(c, "fill", "1");
    while (store_log_end(f.b->store) < end)
        send_message(c, "fill", "0", "", large);
    assert_true(store_wait_flushed(f.b->store, store_log_end(f.b->store)));
    return end;
}

/* Has retention delete the log files below an offset. */
static void expire_below(int64_t end, bool asks)
{
    const struct timeval old[2] = {{.tv_sec = 1000000000}, {.tv_sec = 1000000000}};
    for (int64_t at = store_log_begin(f.b->store); at < end; at += FILE_SIZE) {
        char path[400];
        log_path(path, at);
        assert_int_equal(utimes(path, old), 0);
    }
    for (int i = 0; i < 1200 && store_log_begin(f.b->store) < end; i++, usleep(50000)) {
        if (!asks)
            store_retention_answer(f.b->store, INT64_MAX);
        store_clean_now(f.b->store);
        clock_forward(50);
    }
    assert_int_equal(store_log_begin(f.b->store), end);
}

static void test_retention_stores_anew(void **state)
{
    int64_t sent = clock_wall_ms();
    send_message(c, "D", "0", "DELAY\0012\2TAGS\1a\2", "early");
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    struct half h = send_half("key", "CHECK_IMMUNITY_TIME_IN_SECONDS\0013600\2", "half");
    expire_below(fill_log_file(), true);
    restart();
    expire_below(fill_log_file(), true); /* the copies are stored anew, too */
    assert_int_equal(commit(h), RESP_SUCCESS);
    expect_body("H", 0, "half");
    much_later(sent + 200000 - clock_wall_ms());
    send_message(c, "D", "0", "DELAY\0012\2", "late");
    pop_revive_step(f.b->revive);
    assert_int_equal(count("D", 0) + count(RETRIES, 0), 0);
    much_later(105000);
    expect_body("D", 0, "early");
    struct msg m = message("D", 0, 0);
    expect_property(&m, "TAGS", "a");
    expect_body(RETRIES, 0, "popped");
    assert_int_equal(count("D", 0) + count(RETRIES, 0), 2);
    search();
    assert_int_equal(half_offset(), count(TRANSACTION_HALF_TOPIC, 0));
    expect_no_loss();
}

static bool count_half(void *n, const struct msg_view *half)
{
    return ++*(int *)n;
}

static int open_halves(void)
{
    int n = 0;
    AWAIT((n = 0, transactions_each_open(f.b->transactions, count_half, &n)));
    return n;
}

static void next_interval(void)
{
    clock_forward(f.conf.transactionCheckInterval);
    heartbeat(c, "client", "CG", "D");
    transactions_check_step(f.b->transactions);
}

static void make_steps_by_hand(void)
{
    repeater_stop(&f.b->transactions->check);
    repeater_free(&f.b->transactions->check);
    repeater_init(&f.b->transactions->check);
}

static bool take_checks(void *checks, const struct msg_view *half)
{
    *(int *)checks = transaction_check_times(&half->m);
    return true;
}

/* Returns how often the newest open transaction was checked; -1: none is open. */
static int checks_so_far(void)
{
    int checks = -1;
    AWAIT(transactions_each_open(f.b->transactions, take_checks, &checks));
    return checks;
}

static void search_after(int64_t ms)
{
    much_later(ms);
    heartbeat(c, "client", "CG", "D");
    search();
}

static void test_no_transaction_is_given_up_by_default(void **state)
{
    enum { MINUTE_MS = 60000 };
    struct str key = STR_LIT("transactionCheckMax");
    f.conf.transactionCheckMax = (int32_t)conf_find(&broker_conf_table, key)->def;
    make_steps_by_hand();
    f.conf.transactionCheckInterval = 30000;
    send_half("key", "", "half");
    for (int i = 1; i <= 15; i++) {
        assert_false(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNDECIDED));
        search_after(30000);
        assert_int_equal(checks_so_far(), i);
    }
    search_after(30000);
    assert_true(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNDECIDED));
    assert_false(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNASKED));

    /* Neither a restart nor the expiry of its log file changes when the next check is due. */
    restart();
    expire_below(fill_log_file(), true);
    make_steps_by_hand();
    search_after(50 * MINUTE_MS);
    assert_int_equal(checks_so_far(), 15);
    search_after(10 * MINUTE_MS);
    assert_int_equal(checks_so_far(), 16);
    search_after(59 * MINUTE_MS);
    assert_int_equal(checks_so_far(), 16);
    search_after(MINUTE_MS);
    assert_true(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNDECIDED));
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 0, "half");
    search_after(30000);
    assert_false(own_trouble_lasts(f.b, TROUBLE_TRANSACTIONS_UNDECIDED));
    expect_no_loss();
}

/* Their copies obey the budget, and those that stay in their place are checked all the same. */
static void test_stalled_transactions_are_copied_rarely(void **state)
{
    enum { STALLED = 40 };
    static char body[100000];
    memset(body, 'x', sizeof body - 1);
    f.conf.transactionCheckMax = TRANSACTION_NO_CHECK_MAX;
    make_steps_by_hand();
    f.conf.transactionCheckInterval = 10000;
    for (int i = 0; i < STALLED; i++)
        send_message(c, "H", "0", "TRAN_MSG\1true\2PGROUP\1PG\2TRANSACTION_CHECK_TIMES\00114\2", body);
    for (int i = 0; i < 4; i++)
        search_after(10000);
    assert_in_range(count(TRANSACTION_HALF_TOPIC, 0), 2 * STALLED, 2 * STALLED + STALLED / 2);
    assert_int_equal(f.b->transactions->stalled, STALLED);
    int64_t before = count(TRANSACTION_HALF_TOPIC, 0);
    search_after(10000 * TRANSACTION_PAUSE_INTERVALS);
    assert_int_equal(count(TRANSACTION_HALF_TOPIC, 0), before + STALLED);
    assert_int_equal(open_halves(), STALLED);
    expect_no_loss();
}

static void test_a_half_message_without_a_group_waits_for_an_operator(void **state)
{
    char queue_offset[24], log_offset[24];
    f.conf.transactionCheckMax = TRANSACTION_NO_CHECK_MAX;
    send_message(c, "H", "0", "TRAN_MSG\1true\2UNIQ_KEY\1key\2", "half");
    search();
    assert_int_equal(ASK(c, REQ_GET_OPEN_TRANSACTIONS, "msgId", "key"), RESP_SUCCESS);
    int listed = 0;
    JSON_EACH(open, json_get(c->json, "transactions")) {
        snprintf(queue_offset, sizeof queue_offset, "%lld", (long long)json_i64(open, "queueOffset", -1));
        snprintf(log_offset, sizeof log_offset, "%lld", (long long)json_i64(open, "commitLogOffset", -1));
        listed++;
    }
    assert_int_equal(listed, 1);
    assert_int_equal(ASK(c, REQ_END_TRANSACTION, "producerGroup", "", "tranStateTableOffset", queue_offset,
                         "commitLogOffset", log_offset, "commitOrRollback", "8", "msgId", "key"),
                     RESP_SUCCESS);
    expect_body("H", 0, "half");
    expect_no_loss();
}

static void test_a_departed_producer_delays_nobody(void **state)
{
    enum { LEFT = 40 };
    static char body[100000];
    memset(body, 'x', sizeof body - 1);
    make_steps_by_hand();
    f.conf.transactionCheckInterval = 10000;
    f.conf.transactionCheckMax = 15;
    for (int i = 0; i < LEFT; i++)
        send_message(c, "H", "0", "TRAN_MSG\1true\2PGROUP\1gone\2", body);
    next_interval();
    send_half("immune", "CHECK_IMMUNITY_TIME_IN_SECONDS\00136000\2", "immune");
    assert_int_equal(commit(send_half("decided", "", "decided")), RESP_SUCCESS);
    send_half("open", "", "open");
    for (int i = 0; i < 3; i++) {
        next_interval();
        await_question();
    }
    assert_in_range(count(TRANSACTION_HALF_TOPIC, 0), LEFT, LEFT + LEFT / 2);
    assert_in_range(half_offset(), 0, LEFT / 2);

    /* Each open transaction has exactly one copy that counts. */
    f.conf.transactionCheckInterval = 86400000;
    AWAIT((transactions_check_step(f.b->transactions), !f.b->transactions->progress.pending));
    restart();
    assert_int_equal(open_halves(), LEFT + 2);
    expire_below(fill_log_file(), true);
    assert_int_equal(open_halves(), LEFT + 2);
    much_later(1);
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 1, "open");
    expect_no_loss();
}

/* Gives the broker no share of its disk, until the log below the offset is deleted. */
static void lack_room_below(int64_t end)
{
    struct store *s = f.b->store;
    struct err err;
    assert_int_equal(store_update_conf(s, STR_LIT("logicalDiskSpaceCleanForciblyThreshold"), STR_LIT("0"), &err), 0);
    assert_int_equal(store_update_conf(s, STR_LIT("replicasPerDiskPartition"), STR_LIT("2"), &err), 0);
    store_clean_now(s);
    AWAIT(store_log_begin(s) >= end);
}

static void test_early_deletion_keeps_what_waits(void **state)
{
    send_message(c, "D", "0", "DELAY\0012\2", "delayed");
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    send_half("key", "", "half");
    lack_room_below(fill_log_file());
    restart();
    much_later(302000);
    expect_body("D", 0, "delayed");
    expect_body(RETRIES, 0, "popped");
    heartbeat(c, "client", "CG", "D");
    search();
    assert_int_equal(commit(await_question()), RESP_SUCCESS);
    expect_body("H", 0, "half");
    expect_no_loss();
}

static void test_a_full_disk_has_a_message_in_flight_only_once(void **state)
{
    static char large[FILE_SIZE / 8];
    memset(large, 'p', sizeof large - 1);
    send_message(c, "P", "0", "", large);
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    int64_t file_end = fill_log_file(), end = store_log_end(f.b->store);
    much_later(60000);
    lack_room_below(file_end);
    assert_true(store_log_end(f.b->store) - end < (int64_t)sizeof large / 2);
    restart();
    much_later(302000);
    expect_body(RETRIES, 0, large);
    expect_no_loss();
}

static void test_pops_go_on_while_sends_are_refused(void **state)
{
    send_message(c, "P", "0", "", "popped");
    repeater_stop(&f.b->store->threads[STORE_CLEANER]);
    f.b->store->cleaner.reserve_end = FILE_SIZE;
    store_flag_set(f.b->store, STORE_DISK_FULL);
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    much_later(302000);
    expect_body(RETRIES, 0, "popped");
}

static void note_read(void *lowest, const struct claim *claim)
{
    if (claim->kind == CLAIM_HOLDS && claim->offset < *(int64_t *)lowest)
        *(int64_t *)lowest = claim->offset;
}

static int64_t read_below(void)
{
    int64_t lowest = INT64_MAX;
    assert_int_equal(claims_each(f.b, STR_LIT("P"), note_read, &lowest), OFFSETS_KNOWN);
    return lowest;
}

static void test_a_message_in_flight_is_unread(void **state)
{
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(read_below(), INT64_MAX);
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    assert_int_equal(read_below(), 0);
    much_later(302000);
    AWAIT(read_below() == 1);
    offset_note_start(f.b->offsets, STR_LIT("Other"), STR_LIT("P"), 1); /* it has no offset in this queue */
    assert_int_equal(read_below(), 0);
}

static void test_pops_in_flight_end_when_their_group_leaves_the_topic(void **state)
{
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_DELETE_GROUP_FROM_TOPIC, "group", "G", "topic", "P"), RESP_SUCCESS);
    assert_int_equal(read_below(), INT64_MAX);
    restart();
    assert_int_equal(read_below(), INT64_MAX);
    much_later(302000);
    AWAIT(pop_revive_oldest_waiting(f.b) >= store_log_end(f.b->store));
    assert_null(store_queue(f.b->store, STR_LIT(RETRIES), 0, false));
}

/* As when another program deletes the file. */
static void test_forced_deletion_is_recorded(void **state)
{
    schedule_hand_over(f.b->schedule);
    transactions_stop(f.b->transactions);
    pop_revive_stop(f.b->revive);
    send_message(c, "D", "0", "DELAY\0012\2", "delayed");
    send_message(c, "P", "0", "", "popped");
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    send_half("key", "", "half");
    f.conf.transactionTimeOut = 60000;
    search();
    schedule_set_offset(f.b->schedule, 2, 0, 0);
    schedule_save_or_log(f.b->schedule);
    much_later(10000);
    expire_below(fill_log_file(), false);
    restart();
    much_later(292000);
    search();
    expect_discarded(DISCARD_FORCED, DISCARD_DELAYED, 1);
    expect_discarded(DISCARD_FORCED, DISCARD_HALF, 1);
    expect_discarded(DISCARD_FORCED, DISCARD_POPPED, 1);
}

/* Retention has found that nothing waits in the file, and deletes it a moment after the pop. */
static void test_pop_from_a_file_that_is_being_deleted(void **state)
{
    pop_revive_stop(f.b->revive);
    send_message(c, "P", "0", "", "popped");
    int64_t end = fill_log_file();
    assert_int_equal(pop("300000"), RESP_SUCCESS);
    expire_below(end, false);
    restart();
    much_later(302000);
    expect_body(RETRIES, 0, "popped");
    expect_no_loss();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_progress_counts_when_confirmed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cut_deliveries_are_repeated, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cut_is_remembered, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unconfirmed_deliveries_are_not_repeated_without_a_cut, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pop_whose_checkpoint_is_cut, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_cut_unless_the_offsets_are_saved, setup, teardown),
        cmocka_unit_test_setup_teardown(test_open_pop_brings_back_a_missing_offset, setup, teardown),
        cmocka_unit_test_setup_teardown(test_send_back_waits_for_replicas, setup, teardown),
        cmocka_unit_test_setup_teardown(test_saved_offsets_do_not_overtake_the_log, setup, teardown),
        cmocka_unit_test_setup_teardown(test_offsets_of_an_emptied_store, setup, teardown),
        cmocka_unit_test_setup_teardown(test_lowered_size_limit, setup, teardown),
        cmocka_unit_test_setup_teardown(test_damaged_messages_are_recorded, setup, teardown),
        cmocka_unit_test_setup_teardown(test_invisible_messages_wait, setup, teardown),
        cmocka_unit_test_setup_teardown(test_deleted_topics_are_recorded, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unknown_group_keeps_its_messages, setup, teardown),
        cmocka_unit_test_setup_teardown(test_nobody_to_ask, setup, teardown),
        cmocka_unit_test_setup_teardown(test_an_old_one_gets_all_questions, setup, teardown),
        cmocka_unit_test_setup_teardown(test_given_up_and_checked_again, setup, teardown),
        cmocka_unit_test_setup_teardown(test_retention_stores_anew, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_departed_producer_delays_nobody, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_transaction_is_given_up_by_default, setup, teardown),
        cmocka_unit_test_setup_teardown(test_stalled_transactions_are_copied_rarely, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_half_message_without_a_group_waits_for_an_operator, setup, teardown),
        cmocka_unit_test_setup_teardown(test_early_deletion_keeps_what_waits, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_full_disk_has_a_message_in_flight_only_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pops_go_on_while_sends_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_message_in_flight_is_unread, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pops_in_flight_end_when_their_group_leaves_the_topic, setup, teardown),
        cmocka_unit_test_setup_teardown(test_forced_deletion_is_recorded, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pop_from_a_file_that_is_being_deleted, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
