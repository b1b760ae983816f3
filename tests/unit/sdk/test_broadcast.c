/* Where a broadcasting consumer continues after a restart. */
#include "unit/canned_server.h"

#include "os/fs.h"
#include "sdk/consumer/consumer.h"
#include "unit/patience.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define ROUTE(queues)                                                                                                  \
    "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],'queueDatas':["                      \
    "{'brokerName':'b','perm':6,'readQueueNums':" queues ",'writeQueueNums':" queues "}]}"

static char folder[] = "/tmp/crocket-broadcast-XXXXXX";

static enum crocket_result consume(void *arg, crocket_message *m)
{
    return CROCKET_CONSUME_SUCCESS;
}

static crocket_consumer *start(crocket_client *client, const struct canned_server *s, const char *from_where)
{
    crocket_set(client, "namesrvAddr", s->address, NULL);
    crocket_set(client, "messageModel", "BROADCASTING", NULL);
    crocket_set(client, "localOffsetStoreDir", folder, NULL);
    crocket_set(client, "consumeFromWhere", from_where, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T", "*", NULL) && crocket_consume(k, consume, NULL, NULL));
    return k;
}

static int64_t first_offset(crocket_consumer *k, int queue)
{
    AWAIT(consumer_position(k, crocket_queue_of("T", "b", queue)) >= 0);
    return consumer_position(k, crocket_queue_of("T", "b", queue));
}

static void write_offsets(crocket_consumer *k, int64_t offset)
{
    struct local *l = local_open(&k->part.conf, STR_LIT("id"), STR_LIT("g"));
    local_note(l, crocket_queue_of("T", "b", 0), offset);
    local_write(local_changes(l));
    local_close(l);
}

static void offsets_are_saved_without_an_instance_name(void **state)
{
    struct canned_server s, other;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = ROUTE("2")},
        {REQ_GET_MAX_OFFSET, .fields = "offset=50"},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const char *last = "CONSUME_FROM_LAST_OFFSET";
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    canned_start(&other, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new(), *elsewhere = crocket_client_new();

    /* The member that has the first file runs, so the second file gets an earlier state: one queue, read up to 7. */
    crocket_consumer *first = start(client, &s, last);
    assert_int_equal(first_offset(first, 0), 50);
    write_offsets(first, 7);
    crocket_consumer *second = start(client, &s, last);
    assert_int_equal(first_offset(second, 0), 7);
    assert_int_equal(first_offset(second, 1), 0);
    crocket_consumer_free(second);

    crocket_consumer *rereader = start(client, &s, "CONSUME_FROM_FIRST_OFFSET");
    assert_int_equal(first_offset(rereader, 0), 0);
    crocket_consumer *strangers[] = {start(elsewhere, &other, last), start(elsewhere, &other, last)};
    assert_int_equal(first_offset(strangers[1], 0), 50);

    crocket_consumer_free(strangers[0]);
    crocket_consumer_free(strangers[1]);
    crocket_consumer_free(rereader);
    crocket_consumer_free(first);
    crocket_client_free(client);
    crocket_client_free(elsewhere);
    canned_stop(&s);
    canned_stop(&other);
    buf_free(&s.asked);
    buf_free(&other.asked);
}

static struct local *member(void)
{
    return local_open(&(struct client_conf){.localOffsetStoreDir = folder}, STR_LIT("id"), STR_LIT("g"));
}

/* Reads the first queues up to these offsets, and stops. */
static void stop_at(struct local *l, const int64_t *offsets, int queues)
{
    for (int id = 0; id < queues; id++)
        local_note(l, crocket_queue_of("T", "b", id), offsets[id]);
    local_write(local_changes(l));
    local_close(l);
}

static void begins_at(const struct local *l, const int64_t offsets[3])
{
    for (int id = 0; id < 3; id++)
        assert_int_equal(local_offset(l, crocket_queue_of("T", "b", id)), offsets[id]);
}

static void *start_member(void *unused)
{
    return member();
}

static void members_that_swap_their_files_miss_nothing(void **state)
{
    struct local *first = member(), *second = member(), *third = member();
    stop_at(first, (int64_t[]){10, 25}, 2);
    stop_at(second, (int64_t[]){20, 15, 5}, 3); /* the first has not seen this queue */
    stop_at(third, (int64_t[]){30, 30, 30}, 3);

    /* One of them comes back and goes on. It may have taken the file of the others, which then start at the same moment. */
    const int64_t lowest[] = {10, 15, 0};
    struct local *early = member();
    begins_at(early, lowest);
    local_note(early, crocket_queue_of("T", "b", 0), 40);
    local_write(local_changes(early));
    pthread_t threads[2];
    void *late[2];
    for (int i = 0; i < 2; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, start_member, NULL), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(pthread_join(threads[i], &late[i]), 0);
        begins_at(late[i], lowest);
    }

    /* Members that run hold nobody back. */
    const int64_t later[] = {50, 50, 50};
    stop_at(early, later, 3);
    early = member();
    begins_at(early, later);
    local_close(early);
    local_close(late[0]);
    local_close(late[1]);
}

static int make_folder(void **state)
{
    crocket_log(CROCKET_ERROR, NULL, NULL);
    return mkdtemp(folder) ? 0 : -1;
}

static int remove_folder(void **state)
{
    return fs_remove_tree(fs_real(), folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(offsets_are_saved_without_an_instance_name),
        cmocka_unit_test(members_that_swap_their_files_miss_nothing),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
