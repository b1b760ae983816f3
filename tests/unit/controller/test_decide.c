/* Every rule by which a controller decides, on the state alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "controller/decide.h"

#define NAME STR_LIT("broker-a")

struct group {
    struct replica_sets replicas;
    struct live live;
    int64_t now;
    bool unclean;
    struct decision d;
};

static struct group new_group(void)
{
    return (struct group){.now = 1000000, .live = {.since_ms = 0}};
}

static void free_group(struct group *g)
{
    replica_sets_free(&g->replicas);
    live_free(&g->live);
}

/* Decides, applies what comes out through its written form, and returns the refusal. */
static enum refusal_code wish(struct group *g, struct controller_request rq)
{
    const struct controller_view v = {&g->replicas, &g->live, g->now, g->unclean};
    struct buf event = {0};
    if (str_is_null(rq.name))
        rq.name = NAME;
    decide(&v, &rq, &g->d);
    if (g->d.changes) {
        replica_event_write(&event, &g->d.event);
        assert_true(replica_sets_apply(&g->replicas, buf_str(&event)));
    }
    buf_free(&event);
    return g->d.no.code;
}

static enum refusal_code apply(struct group *g, int64_t id, const char *code)
{
    return wish(g, (struct controller_request){
                       .wish = WISH_APPLY_ID, .cluster = STR_LIT("shop"), .id = id, .check_code = str_from(code)});
}

static enum refusal_code elect(struct group *g, int64_t id)
{
    return wish(g, (struct controller_request){.wish = WISH_ELECT, .id = id});
}

static enum refusal_code designate(struct group *g, int64_t id)
{
    return wish(g, (struct controller_request){.wish = WISH_ELECT, .id = id, .designated = true});
}

static enum refusal_code alter(struct group *g, int64_t master, int32_t master_epoch, int32_t epoch, int64_t a,
                               int64_t b)
{
    int64_t ids[] = {a, b};
    return wish(g, (struct controller_request){.wish = WISH_IN_SYNC,
                                               .id = master,
                                               .master_epoch = master_epoch,
                                               .in_sync_epoch = epoch,
                                               .ids = {ids, b ? 2 : 1}});
}

static void beat(struct group *g, int64_t id, int32_t epoch, int64_t max_offset, int64_t priority)
{
    const struct live_broker b = {
        .timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = epoch, .max_offset = max_offset, .priority = priority};
    assert_true(live_heard(&g->live, NAME, id, &b, g->now));
}

static const struct replica_set *set(const struct group *g)
{
    return replica_sets_get(&g->replicas, NAME);
}

/* Brokers 1, 2 and 3 live; 1 is master and in sync with 2. Epoch 1, the set's epoch 2. */
static struct group three(void)
{
    struct group g = new_group();
    assert_int_equal(apply(&g, 1, "10.0.0.1:10911;1"), REFUSED_NOT);
    assert_int_equal(apply(&g, 2, "10.0.0.2:10911;2"), REFUSED_NOT);
    assert_int_equal(apply(&g, 3, "10.0.0.3:10911;3"), REFUSED_NOT);
    for (int id = 1; id <= 3; id++)
        beat(&g, id, 0, 0, 5);
    assert_int_equal(elect(&g, 1), REFUSED_NOT);
    for (int id = 1; id <= 3; id++)
        beat(&g, id, 1, 100, 5);
    assert_int_equal(alter(&g, 1, 1, 1, 1, 2), REFUSED_NOT);
    return g;
}

/* Time passes; these ids go on sending heartbeats. */
static void others_die(struct group *g, int64_t a, int64_t b)
{
    g->now += HEARTBEAT_TIMEOUT_MS + 1;
    if (a)
        beat(g, a, 1, 100, 5);
    if (b)
        beat(g, b, 1, 100, 5);
}

static void ids_begin_with_1_and_are_kept_by_their_code(void **state)
{
    struct group g = new_group();
    assert_int_equal(apply(&g, 2, "a:1;1"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    assert_int_equal(apply(&g, 1, "a:1;1"), REFUSED_NOT);
    assert_int_equal(apply(&g, 1, "b:1;1"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    /* The answer was lost, and the broker asks again. */
    assert_int_equal(apply(&g, 1, "a:1;1"), REFUSED_NOT);
    assert_int_equal(set(&g)->next_id, 2);
    assert_int_equal(apply(&g, 7, "c:1;1"), REFUSED_NOT);
    assert_int_equal(set(&g)->next_id, 3);
    assert_true(str_eqz(replica_address(set(&g), 7), "c:1"));
    assert_int_equal(apply(&g, -1, "c:1;1"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    free_group(&g);
}

static enum refusal_code apply_in(struct group *g, const char *cluster)
{
    return wish(g, (struct controller_request){.wish = WISH_APPLY_ID,
                                               .cluster = str_from(cluster),
                                               .id = set(g)->next_id,
                                               .check_code = STR_LIT("z:1;1")});
}

static void a_new_broker_has_the_cluster_of_its_group(void **state)
{
    const struct live_broker old = {.timeout_ms = 1000, .cluster = "shop"},
                             renamed = {.timeout_ms = 2000, .cluster = "store"};
    struct group g = three();
    assert_int_equal(apply_in(&g, "store"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    assert_non_null(strstr(g.d.no.text, "broker-a belongs to cluster shop, not store"));
    /* While the cluster is renamed. */
    assert_true(live_heard(&g.live, NAME, 1, &old, g.now) && live_heard(&g.live, NAME, 2, &renamed, g.now));
    assert_int_equal(apply_in(&g, "store"), REFUSED_NOT);
    assert_int_equal(apply_in(&g, "shop"), REFUSED_NOT);
    assert_int_equal(apply_in(&g, "bank"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    /* Afterwards. */
    g.now += 1500;
    assert_int_equal(apply_in(&g, "store"), REFUSED_NOT);
    assert_int_equal(apply_in(&g, "shop"), REFUSED_CONTROLLER_BROKER_ID_INVALID);
    /* A broker that has an id keeps it, whatever its cluster. */
    assert_int_equal(apply(&g, 3, "10.0.0.3:10911;3"), REFUSED_NOT);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_REGISTER, .cluster = STR_LIT("bank"), .id = 3}),
                     REFUSED_NOT);
    free_group(&g);
}

static void a_registered_broker_may_move(void **state)
{
    struct group g = new_group();
    struct controller_request rq = {.wish = WISH_REGISTER, .id = 1, .address = STR_LIT("a:2")};
    assert_int_equal(wish(&g, rq), REFUSED_CONTROLLER_BROKER_NEED_TO_BE_REGISTERED);
    assert_int_equal(apply(&g, 1, "a:1;1"), REFUSED_NOT);
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    assert_true(str_eqz(replica_address(set(&g), 1), "a:2"));
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    assert_false(g.d.changes);
    rq.id = 2;
    assert_int_equal(wish(&g, rq), REFUSED_CONTROLLER_BROKER_NEED_TO_BE_REGISTERED);
    free_group(&g);
}

static void the_first_that_asks_becomes_master(void **state)
{
    struct group g = new_group();
    assert_int_equal(elect(&g, 1), REFUSED_CONTROLLER_BROKER_NEED_TO_BE_REGISTERED);
    assert_int_equal(apply(&g, 1, "a:1;1"), REFUSED_NOT);
    assert_int_equal(apply(&g, 2, "b:1;1"), REFUSED_NOT);
    assert_int_equal(elect(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_int_equal(set(&g)->master_epoch, 1);
    assert_int_equal(set(&g)->in_sync_epoch, 1);
    assert_int_equal(set(&g)->in_sync.count, 1);
    assert_int_equal(set(&g)->in_sync.ids[0], 2);
    free_group(&g);
}

/* All three are in sync, and the master dies. The heartbeat of 2 is the later one, so its log seems longer. */
static int64_t elected_under_load(bool master_waits_for_all, int64_t priority_of_3, bool master_beside_2)
{
    struct group g = three();
    int64_t all[] = {1, 2, 3};
    const struct str other = STR_LIT("broker-b");
    assert_int_equal(wish(&g,
                          (struct controller_request){
                              .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {all, 3}}),
                     REFUSED_NOT);
    struct live_broker b = {.timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = 1, .has_acknowledged = master_waits_for_all};
    assert_true(live_heard(&g.live, NAME, 1, &b, g.now));
    if (master_beside_2) {
        struct controller_request rq = {
            .wish = WISH_APPLY_ID, .cluster = other, .name = other, .id = 1, .check_code = STR_LIT("10.0.0.2:20911;1")};
        assert_int_equal(wish(&g, rq), REFUSED_NOT);
        rq.wish = WISH_ELECT;
        assert_int_equal(wish(&g, rq), REFUSED_NOT);
    }
    g.now += HEARTBEAT_TIMEOUT_MS + 1;
    b.has_acknowledged = true;
    for (int id = 2; id <= 3; id++) {
        b.max_offset = id == 2 ? 900 : 700;
        b.priority = id == 2 ? 5 : priority_of_3;
        assert_true(live_heard(&g.live, NAME, id, &b, g.now));
    }
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    int64_t master = set(&g)->master;
    free_group(&g);
    return master;
}

static void masters_are_spread_under_load(void **state)
{
    assert_int_equal(elected_under_load(true, 4, false), 3);
    assert_int_equal(elected_under_load(true, 5, false), 2);
    assert_int_equal(elected_under_load(true, 5, true), 3);
    assert_int_equal(elected_under_load(true, 6, true), 2);
    /* The shorter log may lack acknowledged messages. */
    assert_int_equal(elected_under_load(false, 4, true), 2);
}

/* Replica 2 has the better priority, and less by its digest. */
static int64_t elected_beside_one_with_less(bool waits_for_all, int64_t end_of_3, bool lives_3)
{
    struct group g = three();
    int64_t all[] = {1, 2, 3};
    const struct controller_request rq = {
        .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {all, 3}};
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    struct live_broker b = {.timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = 1, .has_acknowledged = waits_for_all};
    assert_true(live_heard(&g.live, NAME, 1, &b, g.now));
    g.now += HEARTBEAT_TIMEOUT_MS + 1;
    for (int id = 2; id <= 2 + lives_3; id++) {
        b.max_offset = id == 2 ? 900 : end_of_3;
        b.priority = id;
        b.has_less = id == 2;
        assert_true(live_heard(&g.live, NAME, id, &b, g.now));
    }
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    int64_t master = set(&g)->master;
    free_group(&g);
    return master;
}

static void a_replica_with_less_ranks_lower(void **state)
{
    assert_int_equal(elected_beside_one_with_less(true, 700, true), 3);
    assert_int_equal(elected_beside_one_with_less(false, 900, true), 3);
    /* Acknowledged messages count more, and so does having a master at all. */
    assert_int_equal(elected_beside_one_with_less(false, 700, true), 2);
    assert_int_equal(elected_beside_one_with_less(true, 900, false), 2);
}

static void a_new_controller_spreads_masters_too(void **state)
{
    struct group g = three();
    int64_t all[] = {1, 2, 3};
    assert_int_equal(wish(&g,
                          (struct controller_request){
                              .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {all, 3}}),
                     REFUSED_NOT);
    live_free(&g.live);
    g.live = (struct live){0};
    for (int id = 2; id <= 3; id++) {
        const struct live_broker b = {.timeout_ms = HEARTBEAT_TIMEOUT_MS,
                                      .epoch = 1,
                                      .has_acknowledged = true,
                                      .max_offset = 9 - id,
                                      .priority = 9 - id};
        assert_true(live_heard(&g.live, NAME, id, &b, g.now));
    }
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);
}

static void a_living_master_stays(void **state)
{
    struct group g = three();
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    assert_int_equal(designate(&g, 1), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    assert_int_equal(set(&g)->master_epoch, 1);
    /* Unless an operator wants another that is in sync. */
    assert_int_equal(designate(&g, 3), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_int_equal(designate(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    /* The former one has everything: should the next one die at once, it takes over. */
    assert_int_equal(set(&g)->in_sync.count, 2);
    others_die(&g, 1, 3);
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    assert_int_equal(set(&g)->in_sync.count, 1);
    free_group(&g);
}

static void only_those_in_sync_follow_a_dead_master(void **state)
{
    struct group g = three();
    const struct controller_view v = {&g.replicas, &g.live, g.now, false};
    assert_false(needs_master(&v, set(&g)));
    others_die(&g, 2, 3);
    beat(&g, 3, 9, 900, 1);
    const struct controller_view later = {&g.replicas, &g.live, g.now, false};
    assert_true(needs_master(&later, set(&g)));
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_int_equal(set(&g)->master_epoch, 2);

    others_die(&g, 3, 0);
    assert_int_equal(elect(&g, 3), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_int_equal(set(&g)->master, 2);
    /* The controller itself notes that there is no master. Who was in sync stays known. */
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_CONTROLLER_MASTER_NOT_AVAILABLE);
    assert_int_equal(set(&g)->master, NO_BROKER);
    assert_int_equal(set(&g)->master_epoch, 3);
    assert_true(id_set_has(&set(&g)->in_sync, 2));
    g.unclean = true;
    assert_int_equal(elect(&g, 3), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);
}

static struct group two_without_master(void)
{
    struct group g = new_group();
    assert_int_equal(apply(&g, 1, "10.0.0.1:10911;1"), REFUSED_NOT);
    assert_int_equal(apply(&g, 2, "10.0.0.2:10911;2"), REFUSED_NOT);
    return g;
}

/* The one that is asked first is empty, the other one ran alone before. */
static void messages_found_a_group(void **state)
{
    struct group g = two_without_master();
    live_started(&g.live, NAME, 2, 0, (struct net_ref){0}, g.now);
    beat(&g, 1, 0, 0, 5);
    assert_int_equal(elect(&g, 1), REFUSED_CONTROLLER_ELECT_MASTER_FAILED); /* nothing is known of 2 yet */
    beat(&g, 2, 0, 4000, 9);
    assert_int_equal(elect(&g, 1), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    free_group(&g);
}

/* Either may still open its store: the one that is asked, or the other one. */
static void a_group_is_founded_when_all_stores_are_open(void **state)
{
    struct group g = two_without_master();
    beat(&g, 1, 0, 0, 5);
    beat(&g, 2, -1, -1, 9);
    assert_int_equal(elect(&g, 1), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    beat(&g, 1, -1, -1, 5);
    beat(&g, 2, -1, 4000, 9);
    assert_int_equal(elect(&g, 1), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    beat(&g, 1, 0, 0, 5);
    assert_int_equal(elect(&g, 1), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    free_group(&g);
}

static void an_operator_founds_a_group_with_whom_he_likes(void **state)
{
    struct group g = two_without_master();
    beat(&g, 1, 0, 0, 5);
    beat(&g, 2, 0, 4000, 9);
    assert_int_equal(designate(&g, 1), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    free_group(&g);
}

/* The controllers have lost their state, the brokers have not. */
static void epochs_begin_above_those_of_the_logs(void **state)
{
    static const struct {
        int32_t said, next;
        int64_t max_offset;
    } cases[] = {
        {7, 9, 4000}, /* perhaps 8: it may have just started */
        {1, 3, 4000}, /* the only master there ever was */
        {0, 2, 4000}, /* the same, just started */
        {0, 1, 0},    /* new */
        {-1, 1, 4000} /* it ran without a controller before */
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct group g = two_without_master();
        beat(&g, 1, cases[i].said, cases[i].max_offset, 5);
        beat(&g, 2, cases[i].said - 1, cases[i].max_offset, 5);
        assert_int_equal(elect(&g, 1), REFUSED_NOT);
        assert_int_equal(set(&g)->master, 1);
        assert_int_equal(set(&g)->master_epoch, cases[i].next);
        free_group(&g);
    }
}

static void the_longest_newest_log_wins(void **state)
{
    static const struct {
        int32_t epoch;
        int64_t max_offset, priority;
    } others[][2] = {
        {{2, 0, 9}, {1, 1ll << 40, 1}},         /* the epoch first */
        {{1, 3ll << 31, 9}, {1, 1ll << 31, 1}}, /* then the offset, also when they are far apart */
        {{1, 100, 1}, {1, 100, 2}},             /* then the priority */
        {{1, 100, 1}, {1, 100, 1}},             /* then the id */
    };
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        for (int swapped = 0; swapped < 2; swapped++) {
            struct group g = three();
            int64_t ids[] = {1, 2, 3};
            struct controller_request rq = {
                .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {ids, 3}};
            assert_int_equal(wish(&g, rq), REFUSED_NOT);
            others_die(&g, 0, 0);
            beat(&g, 2 + swapped, others[i][0].epoch, others[i][0].max_offset, others[i][0].priority);
            beat(&g, 3 - swapped, others[i][1].epoch, others[i][1].max_offset, others[i][1].priority);
            assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
            assert_int_equal(set(&g)->master, i == 3 ? 2 : 2 + swapped);
            free_group(&g);
        }
    }
}

/* With what is left of its log it would take from the others what it lacks. */
static void who_lost_its_power_waits_for_another(void **state)
{
    struct group g = three();
    const struct live_broker weak = {.timeout_ms = HEARTBEAT_TIMEOUT_MS, .max_offset = 90, .lost_power = true};
    others_die(&g, 3, 0); /* not in sync */
    assert_true(live_heard(&g.live, NAME, 2, &weak, g.now));
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_non_null(strstr(g.d.no.text, "electMaster"));
    assert_int_equal(designate(&g, 2), REFUSED_NOT); /* an operator knows better */
    assert_int_equal(set(&g)->master, 2);
    free_group(&g);
    g = three();
    others_die(&g, 0, 0);
    assert_true(live_heard(&g.live, NAME, 2, &weak, g.now));
    beat(&g, 1, 1, 100, 5);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_REGISTER, .id = 1}), REFUSED_NOT);
    assert_int_equal(elect(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    free_group(&g);
}

/* It was elected alone, so the others still have all that was acknowledged, and it may not. */
static void who_was_alone_and_lost_its_power_gives_way(void **state)
{
    struct group g = three();
    const struct live_broker weak = {
        .timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = 2, .max_offset = 190, .lost_power = true};
    others_die(&g, 2, 0);
    assert_int_equal(elect(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->in_sync.count, 1);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_REGISTER, .id = 2}), REFUSED_NOT);
    live_started(&g.live, NAME, 2, 0, (struct net_ref){0}, g.now);
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_ELECT_MASTER_FAILED); /* what it has is not known yet */
    assert_true(live_heard(&g.live, NAME, 2, &weak, g.now));
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    beat(&g, 1, 1, 100, 5);
    assert_int_equal(elect(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    free_group(&g);
}

/* All three are in sync, and Crocket's; the smaller id is the better master. */
static struct group three_in_sync(bool wait_for_all)
{
    struct group g = three();
    int64_t all[] = {1, 2, 3};
    const struct controller_request rq = {
        .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {all, 3}};
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    for (int id = 1; id <= 3; id++) {
        const struct live_broker b = {
            .timeout_ms = id * 1000, .epoch = 1, .priority = id, .has_acknowledged = wait_for_all, .process = id};
        assert_true(live_heard(&g.live, NAME, id, &b, g.now));
    }
    return g;
}

static void an_election_keeps_those_that_have_all_messages(void **state)
{
    struct group g = three_in_sync(true);
    g.now += 1001;
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_int_equal(set(&g)->in_sync.count, 2);
    g.now += 1000; /* 2 was lost before it was elected */
    assert_int_equal(elect(&g, 3), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);

    g = three_in_sync(true);
    assert_int_equal(designate(&g, 2), REFUSED_NOT);
    assert_int_equal(set(&g)->in_sync.count, 3);
    free_group(&g);
}

/* A master that does not wait for all may acknowledge what the others lack, so they cannot stay in sync. */
static void who_would_be_alone_has_to_ask(void **state)
{
    struct group g = three_in_sync(false);
    g.now += 1001;
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_int_equal(set(&g)->master, NO_BROKER);
    assert_int_equal(elect(&g, 3), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_false(g.d.changes);
    assert_int_equal(set(&g)->in_sync.count, 3);
    g.now += 1000; /* 2 never asks */
    assert_int_equal(elect(&g, 3), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    assert_int_equal(set(&g)->in_sync.count, 1);
    free_group(&g);
}

static void an_operators_choice_waits_for_a_heartbeat(void **state)
{
    struct group g = three_in_sync(false);
    g.now += 1001;
    assert_int_equal(designate(&g, 3), REFUSED_NOT);
    assert_true(g.d.awaits_heartbeat);
    assert_false(g.d.changes);
    const struct controller_request heard = {.wish = WISH_ELECT, .id = 3, .designated = true, .has_heard = true};
    assert_int_equal(wish(&g, heard), REFUSED_NOT);
    assert_false(g.d.awaits_heartbeat);
    assert_int_equal(set(&g)->master, 3);
    assert_true(set(&g)->by_hand);
    free_group(&g);
}

/* While allAckInSyncStateSet is being turned on, replicas first, they may lack what the master has acknowledged. */
static void the_longest_log_wins_after_a_time_without_master(void **state)
{
    struct group g = three_in_sync(false);
    for (int id = 2; id <= 3; id++) {
        const struct live_broker b = {
            .timeout_ms = 5000, .epoch = 1, .max_offset = id, .priority = id, .has_acknowledged = true, .process = id};
        assert_true(live_heard(&g.live, NAME, id, &b, g.now));
    }
    g.now += 1001;
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_int_equal(set(&g)->master, NO_BROKER);
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    assert_int_equal(elect(&g, 3), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    assert_int_equal(set(&g)->in_sync.count, 1);
    free_group(&g);
}

static enum refusal_code go_home(struct group *g)
{
    return wish(g, (struct controller_request){.wish = WISH_RETURN, .id = NO_BROKER});
}

static void a_master_goes_back_after_a_failure(void **state)
{
    struct group g = three();
    beat(&g, 1, 1, 100, 1);
    assert_int_equal(go_home(&g), REFUSED_CONTROLLER_MASTER_STILL_EXIST); /* it is there */
    others_die(&g, 2, 3);
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    beat(&g, 1, 1, 100, 1);
    assert_int_equal(go_home(&g), REFUSED_CONTROLLER_MASTER_STILL_EXIST); /* not in sync */
    assert_int_equal(alter(&g, 2, 2, 3, 1, 2), REFUSED_NOT);
    assert_int_equal(go_home(&g), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    assert_int_equal(set(&g)->in_sync.count, 2);
    /* What an operator wants is left alone, also by a controller that has read it from its disk. */
    assert_int_equal(designate(&g, 2), REFUSED_NOT);
    struct buf saved = {0};
    replica_sets_save(&g.replicas, &saved);
    assert_true(replica_sets_load(&g.replicas, buf_str(&saved)));
    buf_free(&saved);
    assert_int_equal(go_home(&g), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    /* Until that one fails. */
    others_die(&g, 1, 3);
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_false(set(&g)->by_hand);
    free_group(&g);
}

/* A loss of power took the end of its log, and it was back before anybody missed it. */
static void a_master_that_starts_again_has_to_be_elected(void **state)
{
    struct group g = three();
    struct controller_request rq = {.wish = WISH_REGISTER, .id = 1, .address = STR_LIT("10.0.0.1:2")};
    live_started(&g.live, NAME, 1, 0, (struct net_ref){.slot = 1, .generation = 2}, g.now);
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    assert_int_equal(set(&g)->master, NO_BROKER);
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    assert_true(str_eqz(replica_address(set(&g), 1), "10.0.0.1:2"));
    assert_int_equal(wish(&g, rq), REFUSED_NOT);
    assert_false(g.d.changes);
    assert_int_equal(elect(&g, 1), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2); /* in sync, and has all */
    assert_int_equal(set(&g)->master_epoch, 3);
    free_group(&g);
}

/* What the process before sent may be on the way for longer than the broker takes to start. */
static void an_earlier_process_is_late(void **state)
{
    struct group g = three();
    const struct net_ref old = {.slot = 1, .since_ns = 1}, now = {.slot = 2, .since_ns = 2},
                         later = {.slot = 3, .since_ns = 3};
    live_started(&g.live, NAME, 1, 7, now, g.now);
    assert_true(live_is_late(&g.live, NAME, 1, 5, old));
    assert_true(live_is_late(&g.live, NAME, 1, 0, old));
    assert_false(live_is_late(&g.live, NAME, 1, 7, old)); /* its own first connection */
    assert_false(live_is_late(&g.live, NAME, 1, 9, later));
    assert_false(live_is_late(&g.live, NAME, 2, 5, old)); /* nobody knows its number */
    live_asked(&g.live, NAME, 1, old, g.now);
    assert_int_equal(live_lost(&g.live, &old, g.now), 0);
    assert_int_equal(live_lost(&g.live, &now, g.now), 1);
    free_group(&g);
}

static void the_set_changes_by_its_master_only(void **state)
{
    struct group g = three();
    assert_int_equal(alter(&g, 1, 1, 2, 2, 1), REFUSED_CONTROLLER_ALTER_SYNC_STATE_SET_FAILED); /* as it is */
    assert_int_equal(alter(&g, 2, 9, 9, 1, 3), REFUSED_CONTROLLER_INVALID_MASTER);
    assert_int_equal(alter(&g, 1, 9, 9, 1, 3), REFUSED_CONTROLLER_FENCED_MASTER_EPOCH);
    assert_int_equal(alter(&g, 1, 1, 9, 1, 3), REFUSED_CONTROLLER_FENCED_SYNC_STATE_SET_EPOCH);
    assert_int_equal(alter(&g, 1, 1, 2, 1, 4), REFUSED_CONTROLLER_INVALID_REPLICAS);
    assert_int_equal(alter(&g, 1, 1, 2, 2, 3), REFUSED_CONTROLLER_ALTER_SYNC_STATE_SET_FAILED); /* without the master */
    others_die(&g, 1, 2);
    assert_int_equal(alter(&g, 1, 1, 2, 1, 3), REFUSED_CONTROLLER_BROKER_NOT_ALIVE);
    assert_int_equal(alter(&g, 1, 1, 2, 1, 0), REFUSED_NOT);
    assert_int_equal(set(&g)->in_sync.count, 1);
    assert_int_equal(set(&g)->in_sync_epoch, 3);
    free_group(&g);
}

static enum refusal_code clean(struct group *g, const char *ids, bool living)
{
    return wish(g, (struct controller_request){.wish = WISH_CLEAN, .ids_text = str_from(ids), .living = living});
}

static void only_the_dead_are_cleaned(void **state)
{
    struct group g = three();
    assert_int_equal(clean(&g, NULL, false), REFUSED_CONTROLLER_INVALID_CLEAN_BROKER_METADATA);
    assert_int_equal(clean(&g, "3", false), REFUSED_CONTROLLER_INVALID_CLEAN_BROKER_METADATA);
    assert_int_equal(clean(&g, "3;x", false), REFUSED_CONTROLLER_INVALID_CLEAN_BROKER_METADATA);
    others_die(&g, 1, 0);
    assert_int_equal(clean(&g, "2;3", false), REFUSED_NOT);
    assert_int_equal(set(&g)->count, 1);
    assert_int_equal(set(&g)->in_sync.count, 1);
    assert_int_equal(set(&g)->master, 1);
    assert_int_equal(clean(&g, "7", true), REFUSED_NOT);
    assert_null(set(&g));
    assert_int_equal(clean(&g, NULL, true), REFUSED_CONTROLLER_INVALID_CLEAN_BROKER_METADATA);
    free_group(&g);
}

static void a_young_table_kills_nobody(void **state)
{
    struct group g = three();
    live_free(&g.live);
    g.live = (struct live){.since_ms = g.now};
    beat(&g, 2, 1, 100, 5);
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    others_die(&g, 2, 0);
    assert_int_equal(elect(&g, 2), REFUSED_NOT);
    free_group(&g);
}

static void the_newest_connection_counts(void **state)
{
    struct group g = new_group();
    const struct net_ref old = {.slot = 1, .generation = 1}, new = {.slot = 2, .generation = 1};
    beat(&g, 1, 1, 100, 5);
    live_asked(&g.live, NAME, 1, old, g.now);
    live_asked(&g.live, NAME, 1, new, g.now);
    assert_int_equal(live_get(&g.live, NAME, 1)->max_offset, 100);
    assert_int_equal(live_lost(&g.live, &old, g.now), 0);
    assert_int_equal(live_state(&g.live, NAME, 1, g.now), LIVE_HERE);
    assert_int_equal(live_lost(&g.live, &new, g.now), 1);
    assert_int_equal(live_state(&g.live, NAME, 1, g.now), LIVE_GONE);
    live_asked(&g.live, NAME, 1, new, g.now);
    assert_int_equal(live_next_end(&g.live), g.now + HEARTBEAT_TIMEOUT_MS + 1);
    live_slept(&g.live, 5000);
    assert_int_equal(live_next_end(&g.live), g.now + HEARTBEAT_TIMEOUT_MS + 5001);
    assert_int_equal(live_lost(&g.live, NULL, live_next_end(&g.live) - 1), 0);
    assert_int_equal(live_lost(&g.live, NULL, live_next_end(&g.live)), 1);
    assert_int_equal(g.live.brokers.count, 0);
    free_group(&g);
}

static void hear(struct group *g, int64_t id, bool measures, bool slow)
{
    struct live_broker b = *live_get(&g->live, NAME, id);
    b.measures = measures;
    b.slow = slow;
    assert_true(live_heard(&g->live, NAME, id, &b, g->now));
}

/* 1 is master and in sync with 2; 3 is not in sync. */
static void a_slow_master_steps_aside(void **state)
{
    const struct controller_request aside = {.wish = WISH_ASIDE, .id = NO_BROKER};
    struct group g = three();
    hear(&g, 3, true, false);
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    hear(&g, 1, true, true);
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST); /* nobody knows how quick 2 is */
    hear(&g, 2, true, true);
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    hear(&g, 2, true, false);
    assert_int_equal(wish(&g, aside), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_int_equal(set(&g)->in_sync.count, 2);
    assert_false(set(&g)->by_hand);
    free_group(&g);
}

static void a_slow_master_does_not_hand_over_to_a_restarted_replica(void **state)
{
    const struct controller_request aside = {.wish = WISH_ASIDE, .id = NO_BROKER};
    struct live_broker replica = {
        .timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = 1, .measures = true, .replication.min_in_sync = 2};
    struct group g = three();
    hear(&g, 1, true, true);
    assert_true(live_heard(&g.live, NAME, 2, &replica, g.now));
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    replica.has_acknowledged = true;
    assert_true(live_heard(&g.live, NAME, 2, &replica, g.now));
    assert_int_equal(wish(&g, aside), REFUSED_NOT);
    free_group(&g);
}

/* All have restarted. The one that reports no power failure has an old copy of its disk. */
static void a_longer_log_wins_although_its_broker_has_lost_power(void **state)
{
    struct live_broker restarted = {
        .timeout_ms = HEARTBEAT_TIMEOUT_MS, .max_offset = 50, .replication = {.min_in_sync = 2, .log_epoch = 1}};
    struct group g = three();
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_REGISTER, .id = 1}), REFUSED_NOT);
    assert_true(live_heard(&g.live, NAME, 1, &restarted, g.now));
    restarted.max_offset = 100;
    restarted.lost_power = true;
    assert_true(live_heard(&g.live, NAME, 2, &restarted, g.now));
    assert_int_equal(elect(&g, 1), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    free_group(&g);
}

static void a_master_does_not_go_back_to_a_slow_machine(void **state)
{
    struct group g = three();
    beat(&g, 2, 1, 100, 1);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_RETURN}), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    beat(&g, 1, 2, 100, 0);
    hear(&g, 1, true, true);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_RETURN}), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    hear(&g, 1, true, false);
    assert_int_equal(wish(&g, (struct controller_request){.wish = WISH_RETURN}), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 1);
    free_group(&g);
}

static void report(struct group *g, int64_t id, enum health verdict)
{
    const struct live_broker b = {.timeout_ms = HEARTBEAT_TIMEOUT_MS,
                                  .epoch = 1,
                                  .max_offset = 100,
                                  .priority = id,
                                  .measures = true,
                                  .has_acknowledged = true,
                                  .replication.min_in_sync = 2,
                                  .health = {verdict}};
    assert_true(live_heard(&g->live, NAME, id, &b, g->now));
}

static struct group three_healthy(void)
{
    struct group g = three();
    for (int id = 1; id <= 3; id++)
        report(&g, id, HEALTH_OK);
    const struct controller_request all = {
        .wish = WISH_IN_SYNC, .id = 1, .master_epoch = 1, .in_sync_epoch = 2, .ids = {(int64_t[]){1, 2, 3}, 3}};
    assert_int_equal(wish(&g, all), REFUSED_NOT);
    return g;
}

static void a_sick_master_yields_and_leaves_the_set(void **state)
{
    const struct controller_request aside = {.wish = WISH_ASIDE}, back = {.wish = WISH_RETURN};
    struct group g = three_healthy();
    report(&g, 1, HEALTH_DISK_FULL);
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST); /* the others may be full in a moment */
    g.now += 3000;
    report(&g, 1, HEALTH_DISK_FULL);
    assert_int_equal(wish(&g, aside), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_int_equal(set(&g)->in_sync.count, 2);
    assert_false(id_set_has(&set(&g)->in_sync, 1) || id_set_has(&set(&g)->complete, 1));
    assert_int_equal(alter(&g, 2, 2, 4, 1, 2), REFUSED_NOT); /* as 3 has died */
    assert_int_equal(wish(&g, back), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    report(&g, 1, HEALTH_OK);
    assert_int_equal(wish(&g, back), REFUSED_NOT);
    free_group(&g);
}

static void a_sick_master_yields_only_to_a_healthy_replica_in_sync(void **state)
{
    const struct controller_request aside = {.wish = WISH_ASIDE};
    struct group g = three();
    report(&g, 1, HEALTH_TABLES_UNSAVED);
    g.now += 3000;
    report(&g, 3, HEALTH_OK);
    for (enum health h = 0; h < HEALTHS; h++) {
        report(&g, 2, h);
        if (h != HEALTH_OK)
            assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    }
    report(&g, 2, HEALTH_OK);
    struct live_broker master = *live_get(&g.live, NAME, 1);
    master.replication.min_in_sync = 0; /* its sends do not wait for all members */
    assert_true(live_heard(&g.live, NAME, 1, &master, g.now));
    assert_int_equal(wish(&g, aside), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    master.replication.min_in_sync = 2;
    master.has_acknowledged = false; /* as with an empty log */
    assert_true(live_heard(&g.live, NAME, 1, &master, g.now));
    assert_int_equal(wish(&g, aside), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 2);
    assert_true(id_set_has(&set(&g)->in_sync, 1)); /* the set would be too small without it */
    free_group(&g);
}

/* Its replicas cannot join the set while its disk hangs. */
static void a_sick_master_that_is_alone_yields_to_a_complete_replica(void **state)
{
    const struct controller_request unstall = {.wish = WISH_UNSTALL};
    struct group g = three_healthy();
    assert_int_equal(alter(&g, 1, 1, 3, 1, 0), REFUSED_NOT);
    report(&g, 2, HEALTH_DISK_FULL);
    report(&g, 3, HEALTH_CATCHING_UP);
    assert_int_equal(wish(&g, unstall), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    report(&g, 1, HEALTH_DISK_HANGS);
    assert_int_equal(wish(&g, unstall), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);
}

static void an_election_prefers_a_broker_that_can_write(void **state)
{
    struct group g = three_healthy();
    g.now += HEARTBEAT_TIMEOUT_MS + 1;
    report(&g, 2, HEALTH_DISK_HANGS);
    report(&g, 3, HEALTH_OK);
    assert_int_equal(elect(&g, NO_BROKER), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);
}

static void a_snapshot_holds_everything(void **state)
{
    struct group g = three();
    struct buf first = {0}, second = {0};
    replica_sets_save(&g.replicas, &first);
    assert_true(replica_sets_load(&g.replicas, buf_str(&first)));
    replica_sets_save(&g.replicas, &second);
    assert_true(str_eq(buf_str(&first), buf_str(&second)));
    assert_int_equal(set(&g)->next_id, 4);
    assert_int_equal(apply(&g, 2, "10.0.0.2:10911;2"), REFUSED_NOT);
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    assert_false(replica_sets_load(&g.replicas, STR_LIT("{")));
    buf_free(&first);
    buf_free(&second);
    free_group(&g);
}

/* A heartbeat of a broker that acknowledges nothing alone. */
static void beat_replicated(struct group *g, int64_t id, int64_t max_offset)
{
    const struct live_broker b = {
        .timeout_ms = HEARTBEAT_TIMEOUT_MS, .epoch = 1, .max_offset = max_offset, .replication.min_in_sync = 2};
    assert_true(live_heard(&g->live, NAME, id, &b, g->now));
}

/* Brokers 1 and 3 are complete, and the leader has heard nobody. */
static struct group under_a_new_leader(void)
{
    struct group g = three();
    beat_replicated(&g, 1, 100);
    assert_int_equal(alter(&g, 1, 1, 2, 1, 3), REFUSED_NOT);
    live_free(&g.live);
    g.live = (struct live){.since_ms = g.now};
    return g;
}

static void a_new_leader_forgets_no_complete_replica(void **state)
{
    struct group g = under_a_new_leader();
    assert_int_equal(alter(&g, 1, 1, 3, 1, 0), REFUSED_CONTROLLER_BROKER_NOT_ALIVE);
    live_started(&g.live, NAME, 3, 7, (struct net_ref){0}, g.now);
    assert_int_equal(designate(&g, 3), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    beat_replicated(&g, 1, 100);
    assert_int_equal(alter(&g, 1, 1, 3, 1, 0), REFUSED_NOT);
    assert_true(id_set_has(&set(&g)->complete, 3));
    free_group(&g);
}

static void an_unclean_election_waits_for_a_complete_replica_that_opens(void **state)
{
    struct group g = under_a_new_leader();
    g.unclean = true;
    g.now += HEARTBEAT_TIMEOUT_MS + 1;
    beat_replicated(&g, 2, 50);
    beat_replicated(&g, 3, -1);
    assert_int_equal(elect(&g, 2), REFUSED_CONTROLLER_ELECT_MASTER_FAILED);
    beat_replicated(&g, 3, 100);
    assert_int_equal(elect(&g, 3), REFUSED_NOT);
    assert_int_equal(set(&g)->master, 3);
    free_group(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_begin_with_1_and_are_kept_by_their_code),
        cmocka_unit_test(a_new_broker_has_the_cluster_of_its_group),
        cmocka_unit_test(a_registered_broker_may_move),
        cmocka_unit_test(the_first_that_asks_becomes_master),
        cmocka_unit_test(a_replica_with_less_ranks_lower),
        cmocka_unit_test(a_living_master_stays),
        cmocka_unit_test(a_new_controller_spreads_masters_too),
        cmocka_unit_test(masters_are_spread_under_load),
        cmocka_unit_test(only_those_in_sync_follow_a_dead_master),
        cmocka_unit_test(messages_found_a_group),
        cmocka_unit_test(a_group_is_founded_when_all_stores_are_open),
        cmocka_unit_test(an_operator_founds_a_group_with_whom_he_likes),
        cmocka_unit_test(epochs_begin_above_those_of_the_logs),
        cmocka_unit_test(the_longest_newest_log_wins),
        cmocka_unit_test(who_lost_its_power_waits_for_another),
        cmocka_unit_test(who_was_alone_and_lost_its_power_gives_way),
        cmocka_unit_test(an_election_keeps_those_that_have_all_messages),
        cmocka_unit_test(who_would_be_alone_has_to_ask),
        cmocka_unit_test(an_operators_choice_waits_for_a_heartbeat),
        cmocka_unit_test(the_longest_log_wins_after_a_time_without_master),
        cmocka_unit_test(a_master_goes_back_after_a_failure),
        cmocka_unit_test(a_master_that_starts_again_has_to_be_elected),
        cmocka_unit_test(an_earlier_process_is_late),
        cmocka_unit_test(the_set_changes_by_its_master_only),
        cmocka_unit_test(only_the_dead_are_cleaned),
        cmocka_unit_test(a_young_table_kills_nobody),
        cmocka_unit_test(the_newest_connection_counts),
        cmocka_unit_test(a_slow_master_steps_aside),
        cmocka_unit_test(a_slow_master_does_not_hand_over_to_a_restarted_replica),
        cmocka_unit_test(a_longer_log_wins_although_its_broker_has_lost_power),
        cmocka_unit_test(a_master_does_not_go_back_to_a_slow_machine),
        cmocka_unit_test(a_sick_master_yields_and_leaves_the_set),
        cmocka_unit_test(a_sick_master_yields_only_to_a_healthy_replica_in_sync),
        cmocka_unit_test(a_sick_master_that_is_alone_yields_to_a_complete_replica),
        cmocka_unit_test(an_election_prefers_a_broker_that_can_write),
        cmocka_unit_test(a_new_leader_forgets_no_complete_replica),
        cmocka_unit_test(an_unclean_election_waits_for_a_complete_replica_that_opens),
        cmocka_unit_test(a_snapshot_holds_everything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
