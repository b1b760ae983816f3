/*
 * What waits in a broker outlives what people change between two starts: settings, names, files that are gone, the clock.
 * Messages wait for a delay level, a time, a retry, an acknowledgement and the end of a transaction. After each change all
 * of them come, or the start is refused and says why.
 */
#include "broker/client/client_face.h"
#include "broker/client/clients.h"
#include "broker/pop/pop.h"
#include "broker/send/send_back.h"
#include "broker/timer/timer.h"
#include "broker/transaction/transaction.h"
#include "os/fs.h"

#include "unit/service/bare_send.h"

enum { WAIT_MS = 20000, SETTINGS = 4, FILES = 4 };

struct change {
    const char *what;
    const char *before[2 * SETTINGS + 1], *after[2 * SETTINGS + 1]; /* key, value, ... */
    const char *gone[FILES];                                        /* removed in between */
    int64_t clock_ms;                                               /* how far the clock is set ahead, in addition */
};

static const struct change changes[] = {
    {"nothing"},
    {"finer timers", .after = {"timerPrecisionMs", "100"}},
    {"coarser timers", .before = {"timerPrecisionMs", "100"}, .after = {"timerPrecisionMs", "1000"}},
    {"fewer delay levels", .after = {"messageDelayLevel", "1s 5s"}},
    {"another name of the broker", .after = {"brokerName", "other"}},
    {"another name of the cluster", .after = {"brokerClusterName", "other"}},
    {"another address", .after = {"brokerIP1", "192.0.2.1"}},
    {"fewer revive queues", .after = {"reviveQueueNum", "1"}},
    {"retry topics of the other kind", .before = {"enableRetryTopicV2", "false"},
     .after = {"enableRetryTopicV2", "true"}},
    {"and back", .before = {"enableRetryTopicV2", "true"}, .after = {"enableRetryTopicV2", "false"}},
    {"no automatic topics and groups",
     .after = {"autoCreateTopicEnable", "false", "autoCreateSubscriptionGroup", "false"}},
    {"synchronous flush", .after = {"flushDiskType", "SYNC_FLUSH"}},
    {"the wheel is missing", .gone = {"timerwheel"}},
    {"the timer log is missing", .gone = {"timerlog"}},
    {"all files of the timer are missing", .gone = {"timerwheel", "timerlog", "config/timercheck"}},
    {"the progress of delays is missing", .gone = {"config/delayOffset.json"}},
    {"positions are missing", .gone = {"config/consumerOffset.json", "config/consumerOffset.json.bak"}},
    {"queues are missing", .gone = {"consumequeue"}},
    {"index and checkpoint are missing", .gone = {"index", "checkpoint"}},
    {"a day later", .clock_ms = 24 * 3600 * 1000},
};

static void set_all(const char *const *settings)
{
    struct err err;
    for (; settings[0]; settings += 2) {
        struct str key = str_from(settings[0]), value = str_from(settings[1]);
        int r = conf_find(&broker_conf_table, key) ? conf_set(&broker_conf_table, &bare.conf, key, value, &err)
                                                   : conf_set(&store_conf_table, &bare.store_conf, key, value, &err);
        if (r)
            fail_msg("%s", err.text);
    }
}

/* ---- a consumer that never acknowledges ---- */

struct forgetful {
    struct pop_op op;
    bool done;
    uint32_t count;
};

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *r)
{
    struct forgetful *f = LIST_ENTRY(op, struct forgetful, op);
    for (uint32_t i = 0; r && i < r->found_count; i++)
        f->count += r->found[i].count;
    f->done = true;
}

static bool waits(struct pop_op *op)
{
    return true;
}

static void pop(struct broker_loop *bl, void *arg)
{
    static const struct pop_face face = {popped, waits};
    const struct pop_args args = {
        .topic = STR_LIT("P"), .group = STR_LIT("G"), .queue_id = -1, .max_count = 32, .invisible_ms = WAIT_MS};
    struct forgetful *f = arg;
    struct refusal no;
    f->op.face = &face;
    if (!pop_start(bl, &bare_caller, &args, &f->op, &no))
        fail_msg("%s", no.text);
}

static uint32_t pop_now(void)
{
    struct forgetful f = {0};
    on_loop(pop, &f);
    TURN_UNTIL(f.done);
    assert_true(f.done);
    return f.count;
}

/* ---- a producer that is asked ---- */

static atomic_int questions;

static void take_question(struct net_ref to, const struct transaction_question *q)
{
    atomic_fetch_add(&questions, 1);
}

static void produce(void)
{
    static const struct client_face face = {.check_transaction = take_question};
    const struct caller producer = {.peer = &bare_peer, .face = &face};
    struct str group = STR_LIT("P");
    const struct heartbeat h = {.client_id = STR_LIT("c"), .producers = &group, .producer_count = 1};
    struct refusal no;
    bool again;
    assert_true(client_heartbeat(bare.b, &producer, &h, &again, &no));
}

/* ---- the change ---- */

static void let_messages_wait(void)
{
    struct refusal no;
    bare_topic("T");
    bare_topic("P");
    bare_send("level", "DELAY\0013\2"); /* 10 s */
    bare_send("time", "TIMER_DELAY_MS\00115000\2");
    const struct send_back_args failed = {.group = STR_LIT("G"),
                                          .physical_offset = bare_send("plain", "").log_offset,
                                          .delay_level = 3,
                                          .max_reconsume_times = -1};
    assert_true(send_back(bare.b, &bare_caller, &failed, &no));
    bare_put(topic_find(bare.b->topics, STR_LIT("P")), "popped", "");
    assert_int_equal(pop_now(), 1);
    bare_send("half", "TRAN_MSG\1true\2PGROUP\1P\2UNIQ_KEY\1half\2");
    struct timer_progress timer;
    TURN_UNTIL((timer_progress(bare.b->timer, &timer), timer.waiting == 1));
    assert_int_equal(timer.waiting, 1);
}

static void remove_all(const char *const *gone)
{
    char path[FS_PATH_SIZE];
    for (int i = 0; i < FILES && gone[i]; i++)
        if (fs_path(path, "%s/%s", bare.dir.path, gone[i]) || fs_remove_tree(fs_real(), path))
            fail_msg("cannot remove %s", gone[i]);
}

static bool has(const char *topic, const char *body)
{
    struct buf record = {0};
    bool found = false;
    for (int64_t i = 0; !found && i < bare_count(topic, 0); i++) {
        struct msg m = bare_stored(topic, 0, i, &record);
        found = str_eqz(m.body, body);
    }
    buf_free(&record);
    return found;
}

static void what_waits_outlives_a_change(void **state)
{
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        const struct change *c = &changes[i];
        static const char *const settings[] = {
            "transactionTimeOut", "10000", "transactionCheckInterval", "50", "transactionOpBatchInterval", "10", NULL};
        broker_settings_make(&bare.dir, &bare.conf, &bare.store_conf, settings);
        set_all(c->before);
        bare_open();
        let_messages_wait();
        bare_close();
        remove_all(c->gone);
        set_all(c->after);
        atomic_store(&questions, 0);
        bare_open();
        clock_forward(2 * WAIT_MS + c->clock_ms);
        uint32_t again = 0;
        /* The producer sends heartbeats all the time: while the clock jumps, it may expire. */
        TURN_UNTIL((produce(), true) && has("T", "level") && has("T", "time") && has("%RETRY%G", "plain") &&
                   atomic_load(&questions));
        TURN_UNTIL((clock_forward(10), again = pop_now()));
        if (!has("T", "level") || !has("T", "time") || !has("%RETRY%G", "plain") || again == 0 ||
            !atomic_load(&questions))
            fail_msg("%s: %s%s%s%s%s did not come", c->what, has("T", "level") ? "" : "level ",
                     has("T", "time") ? "" : "time ", has("%RETRY%G", "plain") ? "" : "retry ", again ? "" : "pop ",
                     atomic_load(&questions) ? "" : "transaction ");
        bare_stop();
    }
}

/* People empty a full disk: the messages go, the settings stay. */
static void an_emptied_store_delivers_what_comes_then(void **state)
{
    static const char *const gone[FILES] = {"commitlog", "consumequeue", "index"};
    bare_start(NULL);
    for (int life = 0; life < 2; life++) {
        let_messages_wait();
        clock_forward(2 * WAIT_MS);
        TURN_UNTIL(has("T", "level") && has("T", "time") && has("%RETRY%G", "plain"));
        assert_true(has("T", "level") && has("T", "time") && has("%RETRY%G", "plain"));
        if (life == 0) {
            bare_close();
            remove_all(gone);
            bare_open();
        }
    }
    bare_stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(what_waits_outlives_a_change),
                                       cmocka_unit_test(an_emptied_store_delivers_what_comes_then)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
