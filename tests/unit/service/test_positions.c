/* Where consumer groups begin in a queue, and where they go on after a failure: they must not miss acknowledged messages. */
#include "broker/admin/consume_progress.h"
#include "broker/admin/unread_queues.h"
#include "broker/client/clients.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offsets.h"
#include "broker/pull/pull.h"
#include "store/queue/consumequeue.h"
#include "store/store_int.h"
#include <unistd.h>

#include "unit/service/bare_broker.h"

#define T STR_LIT("T")
#define G STR_LIT("G")

/* ---- the machine's memory ---- */

static bool is_small;

long __sysconf(int name); /* the C library's */

#if __has_attribute(disable_sanitizer_instrumentation) /* clang's ThreadSanitizer calls it before it is ready */
__attribute__((disable_sanitizer_instrumentation))
#endif
long sysconf(int name)
{
    return is_small && name == _SC_PHYS_PAGES ? 100 : __sysconf(name);
}

/* ---- common steps ---- */

struct pull {
    struct pull_op op;
    struct pull_args args;
    struct pull_result result;
    int done;
};

static void pulled(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    struct pull *p = LIST_ENTRY(op, struct pull, op);
    assert_non_null(r);
    p->result = *r;
    p->done++;
}

static bool alive(struct pull_op *op)
{
    return true;
}

static void start(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {pulled, alive};
    struct pull *p = arg;
    struct refusal no;
    p->op.face = &face;
    if (!pull_start(bl, &bare_caller, &p->args, &p->op, &no))
        fail_msg("%s", no.text);
}

/* From queue 0 of topic T. */
static struct pull_result pull(const char *group, int64_t offset, bool commit)
{
    struct pull p = {.args = {.group = str_from(group),
                              .topic = T,
                              .offset = offset,
                              .commit = commit,
                              .commit_offset = offset,
                              .has_expression = true}};
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_int_equal(p.done, 1);
    return p.result;
}

static void join(const char *group, enum consume_type type, enum message_model model)
{
    struct subscription_data all = {.topic = T, .expression = STR_LIT("*")};
    struct consumer_data g = {.group = str_from(group), .type = type, .model = model, .subs = &all, .sub_count = 1};
    const struct heartbeat h = {.client_id = STR_LIT("c"), .consumers = &g, .consumer_count = 1};
    struct refusal no;
    bool again;
    if (!client_heartbeat(bare.b, &bare_caller, &h, &again, &no))
        fail_msg("%s", no.text);
}

static void put_some(const char *topic, int n)
{
    struct topic *t = bare_topic(topic);
    for (int i = 0; i < n; i++)
        bare_put(t, "m", "");
}

/* -1: it asks for the queue's end. */
static int64_t begin_of(struct str topic)
{
    const struct offset_place place = {STR_LIT("new"), topic, 0};
    struct refusal no;
    int64_t offset;
    return consumer_offset_get(bare.b, &bare_caller, &place, true, &offset, &no) ? offset : -1;
}

/* ---- tests ---- */

/* abort_text: what the last run has left. */
static void run_on_after(const char *abort_text)
{
    char path[300];
    put_some("T", 3);
    offset_commit(bare.b->offsets, G, T, 0, 5); /* two more messages are lost */
    bare_close();
    snprintf(path, sizeof path, "%s/abort", bare.dir.path);
    assert_int_equal(fs_replace(fs_real(), path, abort_text, strlen(abort_text)), 0);
    bare_open();
    put_some("T", 4);
    struct pull_result r = pull("G", 5, true);
    assert_int_equal(r.status, PULL_OFFSET_RESET);
    assert_int_equal(r.next_offset, 3);
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), 3);
    r = pull("G", 3, true);
    assert_int_equal(r.status, PULL_FOUND);
    assert_int_equal(r.next_offset, 7);
    assert_int_equal(pull("G", 5, true).status, PULL_FOUND); /* once and for all */
}

static void consumers_that_run_on_go_back_after_a_loss_of_power(void **state)
{
    run_on_after("1 00000000-0000-0000-0000-000000000000");
}

static void consumers_that_run_on_go_back_to_a_backup(void **state)
{
    run_on_after(STORE_ABORT_COPY);
}

/* Another member may take over the queue before anything is consumed. */
static void the_first_pull_of_a_group_is_its_place(void **state)
{
    static const struct {
        const char *group;
        enum consume_type type;
        enum message_model model;
        int64_t place;
    } groups[] = {
        {"G", CONSUME_PASSIVELY, MODEL_CLUSTERING, 2},
        {"own-places", CONSUME_ACTIVELY, MODEL_CLUSTERING, -1},
        {"broadcast", CONSUME_PASSIVELY, MODEL_BROADCASTING, -1},
    };
    put_some("T", 3);
    join("just-after-a-start", CONSUME_PASSIVELY, MODEL_CLUSTERING);
    pull("just-after-a-start", 2, false); /* perhaps not its first one */
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("just-after-a-start"), T, 0), -1);
    atomic_store(&bare.b->master_since_ms, clock_mono_ms() - 60000);
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        join(groups[i].group, groups[i].type, groups[i].model);
        assert_int_equal(pull(groups[i].group, 2, false).status, PULL_FOUND);
        pull(groups[i].group, 3, false); /* what came in between is not consumed yet */
        assert_int_equal(offset_query(bare.b->offsets, str_from(groups[i].group), T, 0), groups[i].place);
    }
}

/* A lite pull consumer commits nothing in an idle queue, and may send its first heartbeat much later. */
static void a_consumer_that_has_asked_begins_with_its_first_pull(void **state)
{
    struct pull p = {.args = {.group = STR_LIT("new"), .topic = T, .offset = 3, .lite = true, .has_expression = true}};
    put_some("T", 3);
    begin_of(T);
    on_loop(start, &p);
    TURN_UNTIL(p.done);
    assert_int_equal(offset_query(bare.b->offsets, p.args.group, T, 0), 3);
    assert_true(offset_start_time(bare.b->offsets, p.args.group, T) > 0);
}

/* All that it had have expired. */
static void a_group_begins_an_empty_queue_with_the_next_message(void **state)
{
    assert_true(cq_begin_at(topic_queue(bare.b->topics, bare_topic("T"), 0), 5));
    assert_int_equal(begin_of(T), 5);
}

static void a_new_queue_is_still_new_after_a_restart(void **state)
{
    char *text = calloc(1, 100001);
    memset(text, 'x', 100000);
    for (int i = 0; i < 5; i++)
        bare_put(bare_topic("Old"), text, "");
    free(text);
    put_some("T", 1);
    bare_close();
    is_small = true; /* the store reads it once */
    bare_open();
    group_start_settle(bare.b, STR_NULL, bare_topic("T"), CLAIM_LATER); /* a first group would begin at 0 anyway */
    group_start_settle(bare.b, STR_NULL, bare_topic("Old"), CLAIM_LATER);
    int64_t young = begin_of(T), old = begin_of(STR_LIT("Old"));
    is_small = false;
    assert_int_equal(young, 0);
    assert_int_equal(old, -1);
}

/* A slave had messages that its master has lost, and a group had consumed them. It would miss as many new ones. */
static void a_slave_moves_no_group_beyond_the_end(void **state)
{
    const struct offset_place place = {G, T, 0};
    struct refusal no;
    put_some("T", 3);
    join("G", CONSUME_PASSIVELY, MODEL_CLUSTERING);
    assert_false(consumer_offset_advance(bare.b, &bare_caller, &place, 4, &no));
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), -1);
    assert_true(consumer_offset_advance(bare.b, &bare_caller, &place, 3, &no));
    assert_true(consumer_offset_advance(bare.b, &bare_caller, &place, 2, &no));
    assert_int_equal(offset_query(bare.b->offsets, G, T, 0), 3);
}

static void messages_that_expired_unread_are_told(void **state)
{
    const struct progress_args args = {.group = G, .topics = (const struct str[]){T}, .topic_count = 1};
    struct arena a = {0};
    struct group_progress g;
    struct refusal no;
    struct cq *q = topic_queue(bare.b->topics, bare_topic("T"), 0);
    assert_true(cq_begin_at(q, 5)); /* what was in front of it is deleted */
    put_some("T", 3);
    offset_commit(bare.b->offsets, G, T, 0, 1);
    assert_true(consume_progress(bare.b, &bare_caller, &args, &a, &g, &no));
    assert_int_equal(g.topics[0].queues[0].expired, 4);
    offset_commit(bare.b->offsets, G, T, 0, 6);
    assert_true(consume_progress(bare.b, &bare_caller, &args, &a, &g, &no));
    assert_int_equal(g.topics[0].queues[0].expired, 0);
    arena_free(&a);
}

static void set_queues(int32_t read, int32_t write)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(T);
    struct err err;
    c.read_queue_nums = read;
    c.write_queue_nums = write;
    assert_non_null(topic_put(bare.b->topics, &c, &err));
}

static void queues_that_nobody_reads_are_found(void **state)
{
    struct arena a = {0};
    struct unread_queues *found;
    size_t n;
    set_queues(4, 4);
    struct topic *t = topic_find(bare.b->topics, T);
    for (int32_t id = 0; id < 4; id++) {
        struct msg m = {.queue_id = id, .body = T, .born_host.addr_len = 4, .store_host.addr_len = 4};
        struct put_result r;
        assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
    }
    assert_true(unread_queues(bare.b, &a, &found, &n));
    assert_int_equal(n, 0);
    set_queues(2, 2);
    assert_true(unread_queues(bare.b, &a, &found, &n));
    assert_int_equal(n, 1);
    assert_true(str_eq(found[0].topic, T));
    assert_int_equal(found[0].first, 2);
    assert_int_equal(found[0].last, 3);
    assert_int_equal(found[0].messages, 2);
    /* The only group has read one of them. */
    offset_commit(bare.b->offsets, G, T, 3, 1);
    assert_true(unread_queues(bare.b, &a, &found, &n));
    assert_int_equal(found[0].messages, 1);
    assert_int_equal(found[0].last, 2);
    arena_free(&a);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, bare_setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(consumers_that_run_on_go_back_after_a_loss_of_power),
        TEST(consumers_that_run_on_go_back_to_a_backup),
        TEST(the_first_pull_of_a_group_is_its_place),
        TEST(a_consumer_that_has_asked_begins_with_its_first_pull),
        TEST(a_group_begins_an_empty_queue_with_the_next_message),
        TEST(a_new_queue_is_still_new_after_a_restart),
        TEST(a_slave_moves_no_group_beyond_the_end),
        TEST(messages_that_expired_unread_are_told),
        TEST(queues_that_nobody_reads_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
