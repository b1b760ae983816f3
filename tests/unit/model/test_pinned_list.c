/* The pinned list of an ordered topic: each event, and that moves_keys is true exactly when a key gets another queue. */
#include "model/pinned_list.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void expect(const char *old, const struct pinned_event *e, const char *list, bool moves_keys)
{
    struct arena arena = {0};
    const struct pinned_change change = pinned_apply(&arena, str_from(old), e);
    assert_string_equal(change.list.ptr, list);
    assert_int_equal(change.moves_keys, moves_keys);
    arena_free(&arena);
}

static void each_event_gives_its_list(void **state)
{
    expect(NULL, PINNED_EVENT(PINNED_ADD, STR_LIT("b"), 4), "b:4", false);
    expect("a:4;c:4", PINNED_EVENT(PINNED_ADD, STR_LIT("b"), 2), "a:4;b:2;c:4", true);
    expect("c:4;a:4", PINNED_EVENT(PINNED_ADD, STR_LIT("a"), 4), "c:4;a:4", false);
    expect("c:4", PINNED_EVENT(PINNED_APPEND, STR_LIT("a"), 4), "c:4;a:4", true);
    expect("a:4", PINNED_EVENT(PINNED_RESIZE, STR_LIT("b"), 8), "a:4", false);
    expect("a:4;b:4", PINNED_EVENT(PINNED_RESIZE, STR_LIT("b"), 8), "a:4;b:8", true);
    expect("a:4;b:4", PINNED_EVENT(PINNED_REMOVE, STR_LIT("a")), "b:4", true);
    expect("a:0;b:4", PINNED_EVENT(PINNED_REMOVE, STR_LIT("a")), "b:4", false);
    expect("b:4;a:4", PINNED_EVENT(PINNED_SORT), "a:4;b:4", true);
    expect("b:4;a:4", PINNED_EVENT(PINNED_UPDATE, .list = STR_LIT("a:4;b:4")), "b:4;a:4", false);
    expect("b:4;a:4", PINNED_EVENT(PINNED_UPDATE, .list = STR_LIT("c:4;b:4")), "b:4;c:4", true);
    expect("a:4;b:4", PINNED_EVENT(PINNED_GATHER, STR_LIT("b"), 8), "b:8", false);
    expect("a:4;b:4", PINNED_EVENT(PINNED_GATHER, STR_LIT("b"), 6), "b:6", true);
    expect("a:4", PINNED_EVENT(PINNED_SET), "", true);
}

/* Operators write lists by hand, with updateOrderConf. */
static void an_entry_without_a_number_stays_and_has_no_queues(void **state)
{
    assert_int_equal(pinned_queues_of(STR_LIT("a;b:x; c:2 ;;d:-1"), STR_LIT("b")), 0);
    assert_int_equal(pinned_queues_of(STR_LIT("a;b:x; c:2 ;;d:-1"), STR_LIT("c")), 2);
    expect("a;b:x;c:2", PINNED_EVENT(PINNED_RESIZE, STR_LIT("c"), 2), "a;b:x;c:2", false);
}

enum { KEYS = 1000, QUEUES_MAX = 400 };

/* As a producer does, without the parser under test. Brokers have one letter, and fewer than ten queues. */
static int queue_of_key(const char *list, int key)
{
    int queues[QUEUES_MAX], count = 0;
    for (size_t at = 0; at < strlen(list); at += strlen("a:4;"))
        for (int id = 0; id < list[at + 2] - '0'; id++)
            queues[count++] = list[at] * 10 + id;
    return count ? queues[key % count] : -1;
}

static bool any_key_moves(const char *old, const char *list)
{
    for (int key = 0; key < KEYS; key++)
        if (queue_of_key(old, key) >= 0 && queue_of_key(old, key) != queue_of_key(list, key))
            return true;
    return false;
}

static uint32_t below(uint32_t *seed, size_t n)
{
    *seed = *seed * 1664525u + 1013904223u;
    return (uint32_t)((*seed >> 8) % n);
}

static struct str some_broker(uint32_t *r)
{
    return str_make(&"abcd"[below(r, 4)], 1);
}

static struct str some_list(struct arena *a, uint32_t *r)
{
    struct str list = STR_LIT("");
    for (uint32_t n = below(r, 6); n > 0; n--) {
        const struct str broker = some_broker(r);
        if (pinned_queues_of(list, broker) == 0)
            list = pinned_apply(a, list, PINNED_EVENT(PINNED_APPEND, broker, 1 + (int32_t)below(r, 2))).list;
    }
    return list;
}

static void moves_keys_is_true_exactly_when_a_key_moves(void **state)
{
    static const enum pinned_event_kind kinds[] = {PINNED_SET,    PINNED_UPDATE, PINNED_SORT,
                                                   PINNED_RESIZE, PINNED_ADD,    PINNED_REMOVE};
    for (uint32_t seed = 1; seed <= 50; seed++) {
        struct arena arena = {0};
        uint32_t r = seed;
        struct str list = STR_LIT("");
        for (int step = 0; step < 40; step++) {
            struct pinned_event e = {kinds[below(&r, sizeof kinds / sizeof kinds[0])]};
            e.broker = some_broker(&r);
            e.queues = (int32_t)below(&r, 3);
            e.list = some_list(&arena, &r);
            const struct pinned_change change = pinned_apply(&arena, list, &e);
            if (change.moves_keys != any_key_moves(list.ptr, change.list.ptr))
                fail_msg("seed %d: event %d turns %s into %s", (int)seed, e.kind, list.ptr, change.list.ptr);
            list = change.list;
        }
        arena_free(&arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_event_gives_its_list),
        cmocka_unit_test(an_entry_without_a_number_stays_and_has_no_queues),
        cmocka_unit_test(moves_keys_is_true_exactly_when_a_key_moves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
