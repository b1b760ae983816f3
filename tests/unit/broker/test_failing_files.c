/* A broker whose files fail. Cutting a mapped file short raises the same SIGBUS as a block that cannot be read. */
#include "unit/broker/one_broker.h"

#include "broker/counts/own_troubles.h"
#include "broker/ha/epochs.h"
#include "broker/topic/topic_manager.h"
#include "os/fs.h"
#include "unit/bus_errors.h"
#include "unit/patience.h"

#include <errno.h>

static int setup_small_log(void **state)
{
    /* Synchronous flush writes zeros ahead of the log's end, which would make a file long again after it was cut short. */
    start_broker((const char *const[]){"mappedFileSizeCommitLog", "4194304", "flushDiskType", "ASYNC_FLUSH", NULL});
    return 0;
}

static const char *in_store(const char *name)
{
    static char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/%s", f.store_conf.storePathRootDir, name), 0);
    return path;
}

static void send_pull(struct client *from)
{
    client_send(from, REQ_PULL_MESSAGE, STR_NULL,
                (const char *const[]){"consumerGroup",
                                      "G",
                                      "topic",
                                      "T",
                                      "queueId",
                                      "0",
                                      "queueOffset",
                                      "0",
                                      "maxMsgNums",
                                      "32",
                                      "sysFlag",
                                      "4",
                                      "commitOffset",
                                      "0",
                                      "suspendTimeoutMillis",
                                      "0",
                                      "subscription",
                                      "*",
                                      "subVersion",
                                      "0",
                                      NULL});
}

/* Messages of this size cannot be read for a while. No consumer gets other bytes, and afterwards it gets them all. */
static void pull_while_the_log_fails(size_t size)
{
    char *body = calloc(1, size + 1), *saved;
    size_t len;
    memset(body, 'x', size);
    make_topic(c, "T", "1");
    send_message(c, "T", "0", "", body);
    send_message(c, "T", "0", "", body);
    AWAIT(store_flushed(f.b->store) == store_log_end(f.b->store));
    const char *path = in_store("commitlog/00000000000000000000");
    assert_int_equal(fs_load(fs_real(), path, 1 << 23, &saved, &len), 0);
    bus_errors_to_product();
    uint32_t before = mapping_mark();
    assert_int_equal(truncate(path, 4096), 0);

    struct client *waiting = client_new(&f);
    send_pull(waiting);
    AWAIT(!mapping_intact(before));
    assert_false(mapping_intact(before));
    client_free(waiting);

    int fd = fs_real()->open(fs_real(), path, FS_WRITE);
    assert_int_equal(fs_write_all(fs_real(), fd, saved, len, 0), 0);
    close(fd);
    AWAIT((send_pull(c), client_answer(c) == RESP_SUCCESS));
    struct msg_view v;
    assert_int_equal(msg_decode((const uint8_t *)c->answer.body.ptr, c->answer.body.len, &v), MSG_OK);
    assert_int_equal(v.m.queue_offset, 0);
    assert_true(str_eqz(v.m.body, body));
    free(saved);
    free(body);
}

static void a_page_fails_while_it_is_copied(void **state)
{
    pull_while_the_log_fails(10000);
}

static void a_page_fails_while_it_is_sent(void **state)
{
    pull_while_the_log_fails(100000);
}

static void an_incomplete_table_is_a_finding(void **state)
{
    make_topic(c, "T", "1");
    restart();
    make_topic(c, "U", "1");
    end_broker();
    assert_int_equal(truncate(in_store("config/topics.json"), 0), 0);
    run_broker();
    AWAIT(own_trouble_lasts(f.b, TROUBLE_TABLE_INCOMPLETE));
    assert_true(own_trouble_lasts(f.b, TROUBLE_TABLE_INCOMPLETE));
    assert_int_equal(unlink(in_store("config/topics.json.kept-1")), 0);
    AWAIT(!own_trouble_lasts(f.b, TROUBLE_TABLE_INCOMPLETE));
    assert_false(own_trouble_lasts(f.b, TROUBLE_TABLE_INCOMPLETE));
}

static void put_without_topic(struct str name, struct str properties)
{
    struct store_msg put = {.m = {.topic = name, .body = STR_LIT("again"), .properties = properties},
                            .queue = store_queue(f.b->store, name, 0, true)};
    put.m.born_host.addr_len = put.m.store_host.addr_len = 4;
    assert_int_equal(store_put(f.b->store, &put, NULL), PUT_OK);
}

/* The message reached the disk, and the change of the table that had created its topic did not. */
static void a_retry_topic_returns_with_its_messages(void **state)
{
    const struct str retry = STR_LIT("%RETRY%G_T"), dead = STR_LIT("%DLQ%G");
    put_without_topic(retry, STR_NULL);
    put_without_topic(dead, STR_NULL);
    assert_null(topic_find(f.b->topics, retry));
    restart();
    assert_non_null(topic_find(f.b->topics, retry));
    assert_non_null(topic_find(f.b->topics, dead));
}

static void a_retry_topic_returns_when_its_message_is_due(void **state)
{
    put_without_topic(STR_LIT("SCHEDULE_TOPIC_XXXX"), STR_LIT("DELAY\0011\2REAL_TOPIC\1%RETRY%G\2REAL_QID\0010\2"));
    restart();
    AWAIT(topic_find(f.b->topics, STR_LIT("%RETRY%G")));
    assert_non_null(topic_find(f.b->topics, STR_LIT("%RETRY%G")));
}

static void epochs_that_cannot_be_loaded_are_not_no_epochs(void **state)
{
    struct err err;
    const char *path = in_store("epochs");
    struct epochs *e = epochs_open(path, &err);
    assert_int_equal(epochs_add(e, (struct epoch){1, 0}, &err), 0);
    epochs_free(e);
    assert_int_equal(truncate(path, 3), 0);
    assert_null(epochs_open(path, &err));
    assert_int_equal(err.code, EILSEQ);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    assert_null(epochs_open(path, &err));
    assert_int_equal(err.code, EISDIR);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup_small_log, teardown)
    const struct CMUnitTest tests[] = {
        T(a_page_fails_while_it_is_copied),
        T(a_page_fails_while_it_is_sent),
        T(an_incomplete_table_is_a_finding),
        T(a_retry_topic_returns_with_its_messages),
        T(a_retry_topic_returns_when_its_message_is_due),
        T(epochs_that_cannot_be_loaded_are_not_no_epochs),
    };
    bus_errors_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
