/* Who holds which messages. */
#include "broker/ha/claims.h"

#include "broker/admin/group_admin.h"
#include "broker/admin/purge.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/trash_admin.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/claim_sources.h"
#include "broker/life/background.h"
#include "broker/life/claim_upkeep.h"
#include "broker/offset/offset_holdings.h"
#include "broker/send/resent.h"
#include "message/pending.h"
#include "model/mirrored.h"
#include "store/queue/consumequeue.h"

#include "store/undelete.h"
#include "unit/broker/discards.h"
#include "unit/broker/pretend_role.h"
#include "unit/service/bare_pull.h"

#define T       STR_LIT("T")
#define G       STR_LIT("G")
#define NOTHING INT64_MAX

enum { HOUR_MS = 3600000, MESSAGES = 5 };

static struct refusal no;
static struct err err;
static struct claim_upkeep upkeep;

static void put(const char *topic, int n)
{
    while (n--)
        bare_put(bare_topic(topic), "body", "");
}

static void join(const char *group, const char *topic, int64_t offset)
{
    assert_non_null(group_find(bare.b->groups, str_from(group)));
    offset_commit(bare.b->offsets, str_from(group), str_from(topic), 0, offset);
}

static int setup(void **state)
{
    bare_start((const char *const[]){"fileReservedTime", "0", "deleteCommitLogFilesInterval", "0", "temporaryGroups",
                                     "test-*, pod-*", NULL});
    put("T", MESSAGES);
    return 0;
}

static int teardown(void **state)
{
    claim_upkeep_end(&upkeep);
    upkeep = (struct claim_upkeep){0};
    return bare_teardown(state);
}

static void restart(void)
{
    bare_close();
    bare_open();
}

/* Runs a round in place of the broker's thread. */
static void later(int64_t ms)
{
    background_stop(bare.b);
    clock_forward(ms);
    claim_upkeep_step(&upkeep, bare.b);
}

struct wanted {
    struct str topic;
    const char *group; /* NULL: any */
    enum claim_kind kind;
    int64_t lowest;
};

static void note_claim(void *arg, const struct claim *c)
{
    struct wanted *w = arg;
    if (str_eq(cq_topic(c->q), w->topic) && c->kind == w->kind && (!w->group || str_eqz(c->group, w->group)))
        w->lowest = c->offset < w->lowest ? c->offset : w->lowest;
}

/* The search of one topic has to agree with that of all. */
static int64_t lowest(const char *topic, const char *group, enum claim_kind kind)
{
    struct wanted one = {str_from(topic), group, kind, NOTHING}, all = one;
    assert_int_equal(claims_each(bare.b, one.topic, note_claim, &one), OFFSETS_KNOWN);
    assert_int_equal(claims_each(bare.b, STR_NULL, note_claim, &all), OFFSETS_KNOWN);
    assert_int_equal(one.lowest, all.lowest);
    return one.lowest;
}

static int64_t held(const char *topic, const char *group)
{
    return lowest(topic, group, CLAIM_HOLDS);
}

static void delete_group(const char *group, bool with_offsets)
{
    assert_true(groups_remove(bare.b, &bare_caller, (struct str[]){str_from(group)}, 1, with_offsets, &no));
}

/* ---- who holds ---- */

static void a_deleted_group_holds_nothing_until_it_is_back(void **state)
{
    join("G", "T", 2);
    put("%RETRY%G", 1);
    delete_group("G", false);
    restart();
    later(CLAIM_UPKEEP_MS);
    assert_int_equal(held("T", NULL), NOTHING);
    assert_int_equal(held("%RETRY%G", NULL), NOTHING);
    assert_non_null(group_find(bare.b->groups, G));
    assert_int_equal(held("T", "G"), 2);
    /* A table that merely lacks the group proves nothing. */
    later(CLAIM_UPKEEP_MS);
    group_delete(bare.b->groups, G);
    assert_int_equal(held("T", "G"), 2);
}

/* Otherwise a refused topic would stay refused after its only group is deleted. */
static void what_a_deleted_group_gives_up_counts_as_read(void **state)
{
    join("G", "T", 2);
    assert_true(group_leave_topic(bare.b, &bare_caller, G, T, &no));
    put("T", 1);
    assert_int_equal(lowest("T", NULL, CLAIM_FETCHED), MESSAGES);
    join("G", "T", 2);
    delete_group("G", true);
    restart();
    assert_int_equal(lowest("T", NULL, CLAIM_FETCHED), MESSAGES + 1);
}

static void the_trash_brings_back_only_the_claims_of_living_groups(void **state)
{
    struct buf out = {0};
    struct jw w = jw_to(&out);
    struct trash trash = store_trash(bare.b->store);
    struct trash_item *items;
    size_t n;
    join("kept", "T", 3);
    join("plainly", "T", 1);
    join("wholly", "T", 2);
    assert_true(topics_remove(bare.b, &bare_caller, &T, 1, &no));
    delete_group("plainly", false);
    delete_group("wholly", true);
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_int_equal(n, 1);
    if (!trash_restore_topic(bare.b, &bare_caller, str_from(items->id), STR_LIT(""), &w, &no))
        fail_msg("%s", no.text);
    assert_int_equal(held("T", NULL), 3);
    free(items);
    buf_free(&out);
}

static void of_the_system_groups_only_the_mirror_holds(void **state)
{
    join("TOOLS_CONSUMER", "T", 0);
    join(MIRROR_LATE_GROUP, "T", 0);
    assert_int_equal(held("T", NULL), NOTHING);
    join(MIRROR_GROUP_PREFIX "west", "T", 4);
    assert_int_equal(held("T", NULL), 4);
    /* After a switch it reads in the other region. */
    atomic_store(&bare_topic("T")->mirror_role, MIRROR_STANDBY);
    assert_int_equal(held("T", NULL), NOTHING);
}

static void system_topics_count_as_read(void **state)
{
    static const char *const topics[] = {TRACE_TOPIC, "DefaultCluster_REPLY_TOPIC"};
    for (size_t i = 0; i < 2; i++) {
        put(topics[i], 3);
        join("G", topics[i], 1);
        assert_int_equal(held(topics[i], NULL), NOTHING);
        assert_int_equal(lowest(topics[i], NULL, CLAIM_FETCHED), 3);
    }
}

static void dead_letters_hold_until_they_are_resent(void **state)
{
    static const int64_t resent[] = {1, 0, 3, 2}, first[] = {0, 2, 2, 4};
    struct arena a = {0};
    put("%DLQ%G", 4);
    assert_int_equal(held("%DLQ%G", "G"), 0);
    for (size_t i = 0; i < 4; i++) {
        assert_true(resent_mark(bare.b, &bare_caller, &(struct dead_letters){G, 0, &resent[i], 1}, &a, &no));
        assert_int_equal(held("%DLQ%G", "G"), first[i]);
    }
    arena_free(&a);
}

/* In any order, and also twice. Runs that touch become one. */
static void marks_cover_exactly_the_letters_that_were_named(void **state)
{
    enum { LETTERS = 60 };
    bool is_named[LETTERS + 1] = {0};
    struct arena a = {0};
    put("%DLQ%G", LETTERS);
    for (int step = 17; step > 0; step -= 2) {
        int64_t offsets[LETTERS];
        struct dead_letters which = {G, 0, offsets};
        size_t n, marked = 0, named = 0;
        for (int64_t at = step; at < LETTERS; at += step) {
            offsets[which.count++] = at;
            is_named[at] = true;
        }
        assert_true(resent_mark(bare.b, &bare_caller, &which, &a, &no));
        const struct resent_run *runs = resent_runs_of(bare.b, STR_LIT("%DLQ%G"), &a, &n);
        for (const struct resent_run *r = runs; r < runs + n; r++) {
            assert_false(is_named[r->from - 1] || is_named[r->to]);
            for (int64_t at = r->from; at < r->to; at++, marked++)
                assert_true(is_named[at]);
        }
        for (size_t at = 0; at < LETTERS; at++)
            named += is_named[at];
        assert_int_equal(marked, named);
        assert_int_equal(held("%DLQ%G", "G"), 0);
    }
    assert_false(resent_mark(bare.b, &bare_caller, &(struct dead_letters){G, 0, (int64_t[]){0, LETTERS}, 2}, &a, &no));
    assert_int_equal(held("%DLQ%G", "G"), 0);
    arena_free(&a);
}

static void retries_are_held_without_an_offset(void **state)
{
    static const char *const topics[] = {"%RETRY%my_group", "%RETRY%my_group_T", "%RETRY%my_group+T"};
    join("my_group", "T", MESSAGES);
    for (size_t i = 0; i < 3; i++) {
        put(topics[i], 2);
        assert_int_equal(held(topics[i], "my_group"), 0);
        join("my_group", topics[i], 1);
        assert_int_equal(held(topics[i], NULL), 1);
    }
}

static void a_group_holds_what_was_stored_since_its_start(void **state)
{
    clock_forward(1000);
    offset_note_start(bare.b->offsets, G, T, clock_wall_ms()); /* as another broker reports it */
    assert_int_equal(held("T", "G"), MESSAGES);
    clock_forward(1000);
    put("T", 3);
    assert_int_equal(held("T", "G"), MESSAGES);
    offset_note_start(bare.b->offsets, G, T, clock_wall_ms() - HOUR_MS);
    assert_int_equal(held("T", "G"), 0);
}

static void a_new_topic_is_held_until_its_groups_are_known(void **state)
{
    struct topic *t = bare_topic("T");
    join("G", "T", MESSAGES);
    atomic_store(&t->arrival, TOPIC_ADDED);
    atomic_store(&t->unsure_ms, clock_wall_ms());
    assert_int_equal(held("T", NULL), 0);
}

static void a_replica_needs_fresh_offsets(void **state)
{
    struct wanted w = {T};
    join("G", "T", 2);
    background_stop(bare.b);
    pretend_role(bare.b, ROLE_SLAVE);
    assert_int_equal(claims_each(bare.b, T, note_claim, &w), OFFSETS_ASSUMED);
    claims_note_copy(bare.b, clock_mono_ms());
    assert_int_equal(held("T", "G"), 2);
    clock_forward(CLAIMS_FRESH_MS);
    assert_int_equal(claims_each(bare.b, T, note_claim, &w), OFFSETS_ASSUMED);
    assert_int_equal(claims_take_preview(bare.b, STR_LIT("{}"), clock_mono_ms(), &err), -1);
    assert_int_equal(claims_each(bare.b, T, note_claim, &w), OFFSETS_ASSUMED);
    pretend_role(bare.b, ROLE_ASYNC_MASTER);
}

/* ---- consumers that do not commit ---- */

static struct pull_args pull_args;

static void start_pull(struct broker_loop *bl, void *arg)
{
    static const struct pull_face face = {bare_pulled, bare_pull_alive};
    struct puller *p = arg;
    p->op = (struct pull_op){.face = &face};
    assert_true(pull_start(bl, &bare_caller, &pull_args, &p->op, &no));
}

static void pull(const char *group, int64_t offset, int32_t count, bool peeks)
{
    struct puller p = {0};
    pull_args = (struct pull_args){str_from(group),       T, .offset = offset, .max_count = count, .peeks = peeks,
                                   .has_expression = true};
    on_loop(start_pull, &p);
    TURN_UNTIL(p.done);
    assert_true(p.done);
    buf_free(&p.records);
}

static bool fail_at_row(void *arg, const struct offset_row *row)
{
    assert_false(str_eq(row->topic, T));
    return true;
}

static void what_is_fetched_without_commits_counts_as_read(void **state)
{
    struct arena a = {0};
    struct str *groups;
    size_t n;
    pull("TOOLS_CONSUMER", 0, 4, false);
    pull("G", 0, 4, true);
    assert_int_equal(lowest("T", NULL, CLAIM_FETCHED), NOTHING);
    pull("G", 0, 3, false);
    pull("slower", 0, 1, false);
    restart();
    assert_int_equal(lowest("T", NULL, CLAIM_FETCHED), 3);
    assert_int_equal(held("T", NULL), NOTHING);
    offset_groups_of(bare.b->offsets, T, &a, &groups, &n);
    assert_int_equal(n, 0);
    offset_each_row(bare.b->offsets, fail_at_row, NULL);
    arena_free(&a);
}

/* The broker has committed its first offset for it. */
static void a_consumer_that_never_moves_its_first_offset_holds_nothing(void **state)
{
    put("T", UNCOMMITTED_MESSAGES + 10);
    join("G", "T", 0);
    join("committed", "T", 1);
    join("blocked", "T", 0);
    pull("G", UNCOMMITTED_MESSAGES + 5, 1, false);
    pull("committed", UNCOMMITTED_MESSAGES + 5, 1, false);
    pull("blocked", 1000, 1, false);
    later(CLAIM_UPKEEP_MS);
    assert_int_equal(held("T", "G"), 0);
    later(HOUR_MS);
    restart();
    assert_int_equal(held("T", "G"), NOTHING);
    assert_int_equal(lowest("T", NULL, CLAIM_FETCHED), UNCOMMITTED_MESSAGES + 6);
    assert_int_equal(held("T", "committed"), 1);
    assert_int_equal(held("T", "blocked"), 0);
    join("G", "T", 7);
    assert_int_equal(held("T", "G"), 7);
}

/* ---- lapsed groups ---- */

static bool has_expired(void)
{
    store_clean_now(bare.b->store);
    usleep(20000);
    return cq_stored_min(store_queue(bare.b->store, T, 0, true)) >= MESSAGES;
}

/* Afterwards an offset below MESSAGES is what an earlier release has left behind. */
static void expire_messages(void)
{
    static char body[300000];
    memset(body, 'x', sizeof body - 1);
    join("reader", "T", MESSAGES);
    join("reader", "Filler", 0);
    for (int i = 0; i < 4; i++) {
        bare_put(bare_topic("Filler"), body, "");
        join("reader", "Filler", i + 1);
    }
    TURN_UNTIL(has_expired());
    assert_true(has_expired());
    put("T", 2);
}

static void a_lapsed_group_holds_nothing_until_it_reads(void **state)
{
    expire_messages();
    join("G", "T", 2);
    later(CLAIM_UPKEEP_MS);
    later(CLAIM_UPKEEP_MS);
    restart();
    assert_int_equal(held("T", "G"), NOTHING);
    assert_int_equal(lowest("T", "G", CLAIM_LAPSED), 2);
    assert_int_equal(held("T", "reader"), MESSAGES);
    assert_int_equal(discarded(bare.b, DISCARD_EXPIRED, DISCARD_PLAIN), MESSAGES - 2);
    pull("G", MESSAGES, 1, false);
    assert_int_equal(held("T", "G"), 2);
    later(CLAIM_UPKEEP_MS);
    restart();
    assert_int_equal(held("T", "G"), 2);
}

/* Later only a purge or a topic's own retention lets a group fall behind, and the topic may not show that any more. */
static void groups_lapse_only_at_the_upgrade(void **state)
{
    expire_messages();
    later(CLAIM_UPKEEP_MS);
    join("G", "T", 2);
    restart();
    later(CLAIM_UPKEEP_MS);
    assert_int_equal(held("T", "G"), 2);
}

static void groups_that_run_or_lack_an_offset_do_not_lapse(void **state)
{
    expire_messages();
    join("pulling", "T", 2);
    pull("pulling", MESSAGES, 1, false);
    offset_note_start(bare.b->offsets, STR_LIT("elsewhere"), T, 1);
    struct msg m = {
        .queue_id = 1, .body = G, .properties = STR_LIT(""), .born_host.addr_len = 4, .store_host.addr_len = 4};
    assert_non_null(topic_put(bare.b->topics, &(struct topic_config){T, 2, 2, PERM_READ | PERM_WRITE}, &err));
    assert_int_equal(broker_put(bare.b, bare_topic("T"), &m, &(struct put_result){0}), PUT_OK);
    join("nightly", "T", 2);
    offset_commit(bare.b->offsets, STR_LIT("nightly"), T, 1, 1);
    later(CLAIM_UPKEEP_MS);
    restart();
    assert_int_equal(lowest("T", NULL, CLAIM_LAPSED), NOTHING);
    assert_int_equal(held("T", "nightly"), 1);
}

static void a_purge_lets_no_group_lapse(void **state)
{
    expire_messages();
    join("G", "T", 2);
    assert_true(topic_purge(bare.b, &bare_caller, &(struct purge_order){T}, false, &(struct purge_counts){0}, &no));
    later(CLAIM_UPKEEP_MS);
    assert_int_equal(lowest("T", NULL, CLAIM_LAPSED), NOTHING);
}

static void a_retention_of_the_topic_lets_no_group_lapse(void **state)
{
    expire_messages();
    join("G", "T", 2);
    atomic_store(&bare_topic("T")->retention_ms, 100L * HOUR_MS);
    later(CLAIM_UPKEEP_MS);
    assert_int_equal(held("T", "G"), 2);
}

/* ---- ending a claim ---- */

static void temporary_groups_go_a_day_after_their_last_use(void **state)
{
    static const char *const groups[] = {"pod-1", "pod-2", "pod-3", "shop"};
    for (size_t i = 0; i < 4; i++)
        join(groups[i], "T", 1);
    put("%RETRY%pod-1", 1);
    put("%DLQ%pod-1", 1);
    consumer_register(bare.b->consumers, STR_LIT("pod-3"), &(struct consumer_client){.client_id = STR_LIT("c")},
                      &(struct consumer_group_info){CONSUME_PASSIVELY, MODEL_CLUSTERING, STR_LIT("")}, NULL, 0, false);
    later(CLAIM_UPKEEP_MS);
    later(23 * HOUR_MS);
    assert_int_equal(held("T", "pod-1"), 1);
    pull("pod-2", 1, 1, false);
    later(HOUR_MS);
    assert_int_equal(held("T", "pod-1"), NOTHING);
    assert_null(group_known(bare.b->groups, STR_LIT("pod-1")));
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%pod-1")));
    assert_int_equal(held("%DLQ%pod-1", "pod-1"), 0);
    assert_int_equal(discarded(bare.b, DISCARD_DELETED, DISCARD_PLAIN), MESSAGES - 1 + 1);
    for (size_t i = 1; i < 4; i++)
        assert_int_equal(held("T", groups[i]), 1);
    /* The day begins again for a new master. */
    later(22 * HOUR_MS);
    restart();
    later(CLAIM_UPKEEP_MS);
    later(23 * HOUR_MS);
    assert_int_equal(held("T", "pod-2"), 1);
    later(HOUR_MS);
    assert_int_equal(held("T", "pod-2"), NOTHING);
    assert_int_equal(held("T", "shop"), 1);
}

static void a_group_leaves_one_topic(void **state)
{
    put("U", 2);
    put("%RETRY%G+T", 1);
    put("%RETRY%G+U", 1);
    join("G", "T", 2);
    join("G", "U", 1);
    join("other", "T", 4);
    assert_false(group_leave_topic(bare.b, &bare_caller, G, STR_LIT("%RETRY%G"), &no));
    assert_false(group_leave_topic(bare.b, &bare_caller, G, STR_LIT(""), &no));
    for (int i = 0; i < 2; i++)
        assert_true(group_leave_topic(bare.b, &bare_caller, G, T, &no));
    restart();
    assert_int_equal(held("T", NULL), 4);
    assert_int_equal(held("U", "G"), 1);
    assert_null(topic_find(bare.b->topics, STR_LIT("%RETRY%G+T")));
    assert_int_equal(held("%RETRY%G+U", "G"), 0);
    assert_int_equal(discarded(bare.b, DISCARD_DELETED, DISCARD_PLAIN), MESSAGES - 2 + 1);
    join("G", "T", 1);
    restart();
    assert_int_equal(held("T", "G"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_deleted_group_holds_nothing_until_it_is_back),
        TEST(the_trash_brings_back_only_the_claims_of_living_groups),
        TEST(of_the_system_groups_only_the_mirror_holds),
        TEST(system_topics_count_as_read),
        TEST(dead_letters_hold_until_they_are_resent),
        TEST(marks_cover_exactly_the_letters_that_were_named),
        TEST(retries_are_held_without_an_offset),
        TEST(a_group_holds_what_was_stored_since_its_start),
        TEST(a_new_topic_is_held_until_its_groups_are_known),
        TEST(a_replica_needs_fresh_offsets),
        TEST(what_is_fetched_without_commits_counts_as_read),
        TEST(a_consumer_that_never_moves_its_first_offset_holds_nothing),
        TEST(a_lapsed_group_holds_nothing_until_it_reads),
        TEST(groups_lapse_only_at_the_upgrade),
        TEST(groups_that_run_or_lack_an_offset_do_not_lapse),
        TEST(a_purge_lets_no_group_lapse),
        TEST(a_retention_of_the_topic_lets_no_group_lapse),
        TEST(temporary_groups_go_a_day_after_their_last_use),
        TEST(a_group_leaves_one_topic),
        TEST(what_a_deleted_group_gives_up_counts_as_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
