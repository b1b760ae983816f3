/* The records of the discard journal: ranges, states, totals, and merging between replicas. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "broker/discard/discard_set.h"
#include <stdio.h>
#include <stdlib.h>

static int64_t now_ms = 1700000000000;

static struct discard_record range(enum discard_reason reason, const char *topic, int64_t from, int64_t to)
{
    now_ms++;
    return (struct discard_record){
        .what = {.reason = reason, .topic = str_from(topic), .from = from, .to = to, .group = STR_LIT("G")},
        .incarnation = -1,
        .first_ms = now_ms,
        .last_ms = now_ms};
}

static void add(struct discard_set *s, struct discard_record r)
{
    assert_true(discard_set_trim(s, DISCARD_SET_BYTES, now_ms));
    assert_true(discard_set_add(s, &r));
}

static bool has(struct discard_set *s, struct discard_record r)
{
    return discard_set_has(s, &r, INT64_MAX, 0) != 0;
}

static void merge(struct discard_set *into, const struct discard_set *from)
{
    struct buf text = {0};
    struct arena a = {0};
    struct discard_record r;
    discard_set_write(from, 0, &text);
    assert_true(text.len <= DISCARD_TEXT_MAX);
    const struct json *json = json_parse(&a, buf_str(&text), NULL);
    assert_true(discard_set_merge_folded(into, json, now_ms));
    JSON_EACH(one, json_get(json, "records"))
        assert_true(discard_record_read(one, &r) && discard_set_merge(into, &r));
    arena_free(&a);
    buf_free(&text);
}

static int64_t messages(const struct discard_set *s, enum discard_reason reason, enum discard_state state)
{
    int64_t n = 0;
    for (size_t i = 0; i < s->count; i++) {
        const struct discard_record *r = &s->entries[i]->record;
        n += r->what.reason == reason && r->state == state ? r->count : 0;
    }
    return n;
}

static void acknowledge(struct discard_set *s, int64_t version)
{
    for (int64_t count = 0, before = -1; count > before;) {
        before = count;
        assert_true(discard_set_acknowledge(s, version, STR_NULL, ++now_ms, &count));
    }
}

static void ranges_merge_and_count_once(void **state)
{
    struct discard_set s = {0};
    add(&s, range(DISCARD_EXPIRED, "T", 0, 5));
    add(&s, range(DISCARD_EXPIRED, "T", 8, 10));
    assert_false(has(&s, range(DISCARD_EXPIRED, "T", 4, 9)));
    assert_false(has(&s, range(DISCARD_DAMAGED, "T", 0, 1)));
    assert_false(has(&s, range(DISCARD_EXPIRED, "U", 0, 1)));
    add(&s, range(DISCARD_EXPIRED, "T", 3, 9));
    assert_int_equal(s.count, 1);
    assert_int_equal(messages(&s, DISCARD_EXPIRED, DISCARD_OPEN), 10);
    int64_t changes = s.changes;
    add(&s, range(DISCARD_EXPIRED, "T", 2, 7));
    assert_int_equal(s.changes, changes);
    discard_set_free(&s);
}

static void an_acknowledgement_covers_only_what_was_seen(void **state)
{
    struct discard_set s = {0};
    add(&s, range(DISCARD_DAMAGED, "T", 0, 2));
    int64_t seen = s.version;
    add(&s, range(DISCARD_DAMAGED, "U", 0, 1));
    acknowledge(&s, seen);
    add(&s, range(DISCARD_DAMAGED, "T", 0, 3));
    assert_int_equal(messages(&s, DISCARD_DAMAGED, DISCARD_ACKNOWLEDGED), 2);
    assert_int_equal(messages(&s, DISCARD_DAMAGED, DISCARD_OPEN), 2);
    discard_set_free(&s);
}

/* Three replicas discard, recover and acknowledge at random, and exchange their sets now and then. */
static void replicas_come_to_the_same_records(void **state)
{
    enum { REPLICAS = 3, OFFSETS = 60 };
    for (unsigned seed = 1; seed <= 50; seed++) {
        struct discard_set sets[REPLICAS] = {0};
        bool lost[OFFSETS + 8] = {0};
        unsigned dice = seed;
        for (int step = 0; step < 60; step++) {
            struct discard_set *s = &sets[rand_r(&dice) % REPLICAS];
            int from = rand_r(&dice) % OFFSETS, to = from + 1 + rand_r(&dice) % 7, what = rand_r(&dice) % 6;
            const struct discard_record r = range(DISCARD_DAMAGED, "T", from, to);
            if (what == 0)
                acknowledge(s, INT64_MAX);
            else if (what == 1)
                assert_true(discard_set_recover(s, &r));
            else if (what == 2 && s != &sets[0])
                merge(s, &sets[0]);
            else if (what > 2)
                add(s, r);
            for (int i = from; what > 2 && i < to; i++)
                lost[i] = true;
        }
        for (int round = 0; round < 4; round++)
            for (int i = 1; i < REPLICAS; i++) {
                merge(&sets[0], &sets[i]);
                merge(&sets[i], &sets[0]);
            }
        int64_t all = 0;
        for (int i = 0; i < OFFSETS + 8; i++)
            all += lost[i];
        for (enum discard_state st = 0; st < DISCARD_STATES; st++) {
            all -= messages(&sets[0], DISCARD_DAMAGED, st);
            for (int i = 1; i < REPLICAS; i++)
                assert_int_equal(messages(&sets[i], DISCARD_DAMAGED, st), messages(&sets[0], DISCARD_DAMAGED, st));
        }
        assert_int_equal(all, 0);
        for (int i = 0; i < REPLICAS; i++)
            discard_set_free(&sets[i]);
    }
}

/* With few topics old ranges become totals of these, with many they end in the total of the broker. */
static void a_full_set_keeps_its_sums_and_findings(void **state)
{
    enum { RANGES = 12000 };
    for (int topics = 10; topics <= RANGES; topics *= 1200) {
        struct discard_set master = {0}, replica = {0};
        char topic[16];
        add(&master, range(DISCARD_DAMAGED, "first", 7, 8));
        for (int64_t i = 0; i < RANGES; i++) {
            snprintf(topic, sizeof topic, "T%d", (int)i % topics);
            add(&master, range(DISCARD_EXPIRED, topic, i * 3, i * 3 + 2));
            if (i % 5000 == 0)
                merge(&replica, &master);
        }
        assert_true(master.count < RANGES / 2);
        merge(&master, &replica); /* it still has ranges that are in totals here */
        merge(&replica, &master);
        assert_int_equal(messages(&master, DISCARD_EXPIRED, DISCARD_OPEN), 2 * RANGES);
        assert_int_equal(messages(&replica, DISCARD_EXPIRED, DISCARD_OPEN), 2 * RANGES);
        assert_true(has(&master, range(DISCARD_DAMAGED, "first", 7, 8)));
        discard_set_free(&master);
        discard_set_free(&replica);
    }
}

static void findings_that_do_not_fit_stay_findings(void **state)
{
    enum { RANGES = 8000 };
    struct discard_set s = {0};
    for (int64_t i = 0; i < RANGES; i++)
        add(&s, range(DISCARD_DAMAGED, "T", i * 2, i * 2 + 1));
    assert_true(s.count < RANGES);
    assert_int_equal(messages(&s, DISCARD_DAMAGED, DISCARD_OPEN), RANGES);
    acknowledge(&s, INT64_MAX);
    assert_int_equal(messages(&s, DISCARD_DAMAGED, DISCARD_ACKNOWLEDGED), RANGES);
    discard_set_free(&s);
}

static void a_record_that_a_cursor_waits_for_is_not_folded(void **state)
{
    struct discard_set s = {0};
    struct discard_record first = range(DISCARD_EXPIRED, "T", 0, 1);
    add(&s, first);
    assert_true(discard_set_has(&s, &first, 0, 100));
    for (int64_t i = 1; i < 20000 && !discard_set_is_crowded(&s, 100); i++)
        add(&s, range(DISCARD_EXPIRED, "T", i * 2, i * 2 + 1));
    assert_true(has(&s, first));
    assert_false(discard_set_is_crowded(&s, 101));
    discard_set_free(&s);
}

static void flood(struct discard_set *s, const char *prefix, int topics, int groups, int ranges)
{
    char topic[32], group[32];
    for (int i = 0; i < ranges; i++) {
        snprintf(topic, sizeof topic, "%s%d", prefix, i % topics);
        snprintf(group, sizeof group, "bank-%d", i % groups);
        struct discard_record r = range(DISCARD_SKIPPED, topic, i * 2L, i * 2L + 1);
        r.what.group = str_from(group);
        add(s, r);
    }
}

/* One tenant floods one topic, many topics, or a topic that it shares. The other's records are the oldest and longest. */
static void a_flood_displaces_only_its_own_records(void **state)
{
    enum { RANGES = 12000, KEPT = 100 };
    static const struct {
        const char *prefix;
        int topics, groups;
    } floods[] = {{"bank-", 1, 1}, {"bank-", RANGES, 1}, {"shop-", 1, RANGES}};
    for (size_t f = 0; f < sizeof floods / sizeof floods[0]; f++) {
        struct discard_set master = {0}, replica = {0};
        for (int64_t i = 0; i < KEPT; i++)
            add(&master, range(DISCARD_SKIPPED, "shop-0", i * 2, i * 2 + 1));
        flood(&master, "bank-old", 1, 1, 1000);
        merge(&replica, &master);
        flood(&master, floods[f].prefix, floods[f].topics, floods[f].groups, RANGES);
        merge(&master, &replica);
        merge(&replica, &master);
        for (struct discard_set *const *s = (struct discard_set *const[]){&master, &replica, NULL}; *s; s++) {
            for (int64_t i = 0; i < KEPT; i++)
                assert_true(has(*s, range(DISCARD_SKIPPED, "shop-0", i * 2, i * 2 + 1)));
            assert_int_equal(messages(*s, DISCARD_SKIPPED, DISCARD_OPEN), KEPT + 1000 + RANGES);
            assert_false(discard_folds_forgot(&(*s)->folds, STR_LIT("shop-0"), STR_LIT("G")));
        }
        discard_set_free(&master);
        discard_set_free(&replica);
    }
}

static struct discard_record skip_of_two_queues(void)
{
    struct discard_record r = range(DISCARD_SKIPPED, "T", 0, 0);
    r.scope = DISCARD_OF_ORDER;
    r.ranges = STR_LIT(",G 0:2-9 1:0-3");
    r.count = 10;
    return r;
}

static void a_part_of_an_order_is_taken_back_on_all_replicas(void **state)
{
    struct discard_set master = {0}, replica = {0};
    const struct discard_record order = skip_of_two_queues(), back = range(DISCARD_SKIPPED, "T", 6, 9);
    assert_true(discard_set_add_order(&master, &order));
    merge(&replica, &master);
    assert_int_equal(replica.count, 1);
    assert_true(discard_set_recover(&master, &back));
    merge(&master, &replica);
    merge(&replica, &master);
    assert_int_equal(messages(&master, DISCARD_SKIPPED, DISCARD_OPEN), 7);
    assert_int_equal(messages(&replica, DISCARD_SKIPPED, DISCARD_OPEN), 7);
    assert_true(has(&replica, range(DISCARD_SKIPPED, "T", 2, 6)));
    discard_set_free(&master);
    discard_set_free(&replica);
}

static void an_order_replaces_the_total_that_is_stored_for_it(void **state)
{
    struct discard_set master = {0}, upgraded = {0};
    const struct discard_record order = skip_of_two_queues();
    assert_true(discard_set_add_order(&master, &order));
    struct discard_record total = master.entries[0]->record;
    total.scope = DISCARD_OF_TOPIC;
    total.order = 0;
    total.ranges = STR_NULL;
    assert_true(discard_set_merge(&upgraded, &total));
    merge(&upgraded, &master);
    merge(&master, &upgraded);
    assert_int_equal(messages(&master, DISCARD_SKIPPED, DISCARD_OPEN), 10);
    assert_int_equal(upgraded.count, 1);
    assert_int_equal(upgraded.entries[0]->record.scope, DISCARD_OF_ORDER);
    discard_set_free(&master);
    discard_set_free(&upgraded);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_merge_and_count_once),
        cmocka_unit_test(an_acknowledgement_covers_only_what_was_seen),
        cmocka_unit_test(replicas_come_to_the_same_records),
        cmocka_unit_test(a_full_set_keeps_its_sums_and_findings),
        cmocka_unit_test(findings_that_do_not_fit_stay_findings),
        cmocka_unit_test(a_record_that_a_cursor_waits_for_is_not_folded),
        cmocka_unit_test(a_flood_displaces_only_its_own_records),
        cmocka_unit_test(a_part_of_an_order_is_taken_back_on_all_replicas),
        cmocka_unit_test(an_order_replaces_the_total_that_is_stored_for_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
