/*
 * Groups of three and five on simulated disks and a bad network: messages are late, lost and out of order, members
 * are cut off, lose power and come back, with clocks that begin anew. Whatever happens: all apply the same, nothing that was applied is lost, and two members are
 * never sure to lead at the same time.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "raft/group.h"
#include "share.h"
#include "sim/simdisk/fs_sim.h"
#include "unit/outcome.h"
#include <errno.h>
#include <stdlib.h>

enum { MEMBERS = 5, LETTERS = 4096, ENTRIES = 1 << 16, ELECTION_MS = 1000 };

struct node {
    struct world *world;
    size_t number;
    struct fs_sim *disk;
    struct raft_group *group; /* NULL: down */
    struct buf state;         /* the numbers applied */
    bool leads, cut_off;
    int64_t off_ms; /* what its clock lacks */
};

struct letter {
    int64_t due;
    size_t from, to;
    struct buf text;
};

struct world {
    size_t count;
    int64_t now;
    struct node nodes[MEMBERS];
    struct letter letters[LETTERS];
    size_t letter_count;
    uint32_t agreed[ENTRIES]; /* by the first that applied it */
    size_t agreed_count;
    uint32_t next;
    unsigned loss; /* percent */
    unsigned snapshot_every;
    bool torn[MEMBERS][MEMBERS]; /* the line between two of them */
    unsigned slow; /* the first letters from one to another are lost while the name of the other is looked up */
    unsigned sent[MEMBERS][MEMBERS];
};

static uint64_t chance(struct world *w, uint64_t below)
{
    return fs_sim_random(w->nodes[0].disk, below);
}

/* ---- a member ---- */

static int64_t clock_of(const struct node *n)
{
    return n->world->now - n->off_ms;
}

static void apply(void *arg, struct str entry)
{
    struct node *n = arg;
    struct world *w = n->world;
    size_t at = n->state.len / 4;
    assert_int_equal(entry.len, 4);
    if (at == w->agreed_count)
        w->agreed[w->agreed_count++] = get_be32(entry.ptr);
    assert_true(at < w->agreed_count);
    assert_int_equal(get_be32(entry.ptr), w->agreed[at]);
    buf_add_str(&n->state, entry);
}

static void save(void *arg, struct buf *out)
{
    buf_add_str(out, buf_str(&((struct node *)arg)->state));
}

static bool load(void *arg, struct str snapshot)
{
    struct node *n = arg;
    buf_clear(&n->state);
    buf_add_str(&n->state, snapshot);
    for (size_t i = 0; i < snapshot.len / 4; i++)
        assert_int_equal(get_be32(snapshot.ptr + 4 * i), n->world->agreed[i]);
    return true;
}

static void send_letter(void *arg, size_t member, struct str message)
{
    struct node *n = arg;
    struct world *w = n->world;
    if (w->letter_count == LETTERS || chance(w, 100) < w->loss || w->sent[n->number][member]++ < w->slow)
        return;
    struct letter *l = &w->letters[w->letter_count++];
    *l = (struct letter){.due = w->now + 1 + (int64_t)chance(w, w->loss ? 80 : 5), .from = n->number, .to = member};
    buf_add_str(&l->text, message);
}

static void leads(void *arg, bool yes)
{
    struct node *n = arg;
    n->leads = yes;
    /* A leader knows all that was agreed on. */
    if (yes)
        assert_int_equal(n->state.len / 4, n->world->agreed_count);
}

static void start(struct node *n)
{
    struct err err = {0};
    struct raft_group_conf conf = {
        .fs = fs_sim_fs(n->disk),
        .dir = "/controller",
        .members = {"n0", "n1", "n2", "n3", "n4"},
        .member_count = n->world->count,
        .self = n->number,
        .election_ms = ELECTION_MS,
        .snapshot_every = n->world->snapshot_every,
        .seed = 1 + (unsigned)chance(n->world, 1 << 30),
        .user = {n, apply, save, load, send_letter, leads},
    };
    buf_clear(&n->state);
    n->leads = false;
    n->group = raft_group_open(&conf, clock_of(n), &err);
    if (n->group == NULL && err.code == ENOTSUP)
        skip_because("built without the controller");
    if (n->group == NULL)
        fail_msg("%s", err.text);
}

static void lose_power(struct node *n)
{
    raft_group_close(n->group);
    n->group = NULL;
    n->leads = false;
    n->off_ms = n->world->now - 1;
    fs_sim_crash(n->disk);
}

/* ---- the world ---- */

static struct world *new_world(size_t count, uint64_t seed)
{
    struct world *w = calloc(1, sizeof *w);
    w->count = count;
    w->now = 1000000;
    w->snapshot_every = 64;
    for (size_t i = 0; i < count; i++)
        w->nodes[i] = (struct node){.world = w, .number = i, .disk = fs_sim_new(seed * MEMBERS + i)};
    for (size_t i = 0; i < count; i++)
        start(&w->nodes[i]);
    return w;
}

static void free_world(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        raft_group_close(w->nodes[i].group);
        buf_free(&w->nodes[i].state);
        fs_sim_free(w->nodes[i].disk);
    }
    for (size_t i = 0; i < w->letter_count; i++)
        buf_free(&w->letters[i].text);
    free(w);
}

static void deliver(struct world *w)
{
    for (size_t i = 0; i < w->letter_count;) {
        struct letter l = w->letters[i];
        if (l.due > w->now) {
            i++;
            continue;
        }
        w->letters[i] = w->letters[--w->letter_count];
        if (w->nodes[l.to].group && !w->nodes[l.to].cut_off && !w->nodes[l.from].cut_off && !w->torn[l.from][l.to])
            raft_group_receive(w->nodes[l.to].group, clock_of(&w->nodes[l.to]), buf_str(&l.text));
        buf_free(&l.text);
    }
}

static struct node *sure_leader(struct world *w)
{
    struct node *found = NULL;
    for (size_t i = 0; i < w->count; i++) {
        struct node *n = &w->nodes[i];
        if (n->group == NULL || !raft_group_is_sure(n->group, clock_of(n)))
            continue;
        assert_null(found);
        found = n;
    }
    return found;
}

static void pass(struct world *w, int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end; w->now++) {
        deliver(w);
        for (size_t i = 0; i < w->count; i++)
            if (w->nodes[i].group)
                raft_group_tick(w->nodes[i].group, clock_of(&w->nodes[i]));
        sure_leader(w);
    }
}

static bool submit(struct world *w, struct node *n)
{
    uint8_t number[4];
    put_be32(number, ++w->next);
    return raft_group_submit(n->group, clock_of(n), str_make(number, 4));
}

static void all_the_same(struct world *w)
{
    for (size_t i = 0; i < w->count; i++)
        assert_int_equal(w->nodes[i].state.len / 4, w->agreed_count);
}

/* ---- tests ---- */

static void one_member_agrees_at_once(void **state)
{
    struct world *w = new_world(1, 1);
    assert_true(raft_group_is_sure(w->nodes[0].group, clock_of(&w->nodes[0])));
    for (int i = 0; i < 200; i++) {
        assert_true(submit(w, &w->nodes[0]));
        assert_int_equal(w->agreed_count, i + 1);
    }
    lose_power(&w->nodes[0]);
    start(&w->nodes[0]);
    all_the_same(w);
    assert_true(raft_group_is_sure(w->nodes[0].group, clock_of(&w->nodes[0])));
    free_world(w);
}

/* The process would end otherwise, with the brokers in it. */
static void a_full_disk_is_waited_for(void **state)
{
    struct world *w = new_world(1, 1);
    fs_sim_fail(w->nodes[0].disk, FS_SIM_WRITE, 1, ENOSPC);
    assert_true(submit(w, &w->nodes[0]));
    assert_int_equal(w->agreed_count, 1);
    lose_power(&w->nodes[0]);
    start(&w->nodes[0]);
    all_the_same(w);
    free_world(w);
}

static void three_elect_a_leader_and_survive_its_death(void **state)
{
    struct world *w = new_world(3, 2);
    pass(w, 3 * ELECTION_MS);
    struct node *first = sure_leader(w);
    assert_non_null(first);
    for (int i = 0; i < 300; i++) {
        assert_true(submit(w, first));
        pass(w, 3);
    }
    pass(w, 200);
    assert_int_equal(w->agreed_count, 300);
    all_the_same(w);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(raft_group_leader(w->nodes[i].group), first->number);

    lose_power(first);
    pass(w, 4 * ELECTION_MS);
    struct node *second = sure_leader(w);
    assert_non_null(second);
    for (int i = 0; i < 200; i++) {
        assert_true(submit(w, second));
        pass(w, 3);
    }
    /* What it missed is gone from the log: it gets the snapshot. */
    start(first);
    pass(w, 2 * ELECTION_MS);
    assert_int_equal(w->agreed_count, 500);
    all_the_same(w);
    free_world(w);
}

static void one_that_is_cut_off_is_not_sure_for_long(void **state)
{
    struct world *w = new_world(3, 3);
    pass(w, 3 * ELECTION_MS);
    struct node *old = sure_leader(w);
    assert_non_null(old);
    old->cut_off = true;
    submit(w, old);
    pass(w, ELECTION_MS);
    assert_false(raft_group_is_sure(old->group, clock_of(old)));
    assert_int_equal(w->agreed_count, 0);
    pass(w, 3 * ELECTION_MS);
    assert_non_null(sure_leader(w));
    assert_ptr_not_equal(sure_leader(w), old);
    assert_false(old->leads);
    old->cut_off = false;
    pass(w, ELECTION_MS);
    all_the_same(w);
    free_world(w);
}

static void one_that_lost_its_disk_gets_everything_again(void **state)
{
    for (uint64_t seed = 200; seed < 230; seed++) {
        struct world *w = new_world(3, seed);
        pass(w, 3 * ELECTION_MS);
        struct node *lost = &w->nodes[(sure_leader(w)->number + 1 + seed % 2) % 3];
        for (uint64_t i = 0; i < seed; i++) {
            assert_true(submit(w, sure_leader(w)));
            pass(w, 5);
        }
        raft_group_close(lost->group);
        struct fs_sim *empty = fs_sim_new(seed);
        if (lost->number) {
            fs_sim_free(lost->disk);
            lost->disk = empty;
        } else {
            assert_int_equal(fs_remove_tree(fs_sim_fs(lost->disk), "/controller"), 0);
            fs_sim_free(empty);
        }
        start(lost);
        pass(w, 5 * ELECTION_MS);
        assert_int_equal(w->agreed_count, seed);
        all_the_same(w);
        free_world(w);
    }
}

/* The leader and one follower commit an entry, and the leader loses its disk. Its vote must not elect the other follower. */
static void one_that_lost_its_disk_elects_nobody_who_lags(void **state)
{
    for (uint64_t seed = 400; seed < 430; seed++) {
        struct world *w = new_world(3, seed);
        pass(w, 3 * ELECTION_MS);
        struct node *lost = sure_leader(w), *lags = &w->nodes[(lost->number + 1) % 3];
        lags->cut_off = true;
        assert_true(submit(w, lost));
        pass(w, ELECTION_MS / 2);
        assert_int_equal(w->agreed_count, 1);
        raft_group_close(lost->group);
        assert_int_equal(fs_remove_tree(fs_sim_fs(lost->disk), "/controller"), 0);
        start(lost);
        lags->cut_off = false;
        pass(w, 8 * ELECTION_MS); /* `leads` compares what the leader knows */
        assert_non_null(sure_leader(w));
        all_the_same(w);
        free_world(w);
    }
}

/* Two new ones are a majority: they must not begin without what the first one knows. */
static void new_members_wait_for_one_that_was_there(void **state)
{
    for (uint64_t seed = 300; seed < 400; seed++) {
        struct world *w = new_world(1, seed);
        for (int i = 0; i < 5; i++)
            assert_true(submit(w, &w->nodes[0]));
        lose_power(&w->nodes[0]);
        w->count = 3;
        w->slow = seed % 3;
        for (size_t i = 1; i < 3; i++) {
            w->nodes[i] = (struct node){.world = w, .number = i, .disk = fs_sim_new(seed * MEMBERS + i)};
            start(&w->nodes[i]);
        }
        pass(w, (int64_t)chance(w, (seed % 2 ? 1 : 18) * ELECTION_MS)); /* it may take its time to restart */
        start(&w->nodes[0]);
        pass(w, 12 * ELECTION_MS); /* `leads` compares what the leader knows */
        assert_non_null(sure_leader(w));
        all_the_same(w);
        free_world(w);
    }
}

/* A fourth member joins while one of the three restarts. The other two have all that was agreed on. */
static void an_added_member_votes_if_half_have_the_log(void **state)
{
    for (uint64_t seed = 500; seed < 510; seed++) {
        struct world *w = new_world(3, seed);
        pass(w, 3 * ELECTION_MS);
        assert_true(submit(w, sure_leader(w)));
        pass(w, ELECTION_MS);
        for (size_t i = 0; i < 3; i++)
            lose_power(&w->nodes[i]);
        w->count = 4;
        w->nodes[3] = (struct node){.world = w, .number = 3, .disk = fs_sim_new(seed * MEMBERS + 3)};
        for (size_t i = 0; i < 4; i++)
            start(&w->nodes[i]);
        w->nodes[2].cut_off = true;
        raft_group_require_majority(w->nodes[3].group);
        pass(w, 40 * ELECTION_MS);
        assert_non_null(sure_leader(w));
        free_world(w);
    }
}

/* A leader counts on the votes of its followers for the election time, also of one that has forgotten whom it followed. */
static void one_that_restarts_does_not_vote_at_once(void **state)
{
    for (uint64_t seed = 100; seed < 130; seed++) {
        struct world *w = new_world(3, seed);
        pass(w, 3 * ELECTION_MS);
        struct node *old = sure_leader(w);
        assert_non_null(old);
        size_t follower = (old->number + 1) % 3, rival = (old->number + 2) % 3;
        assert_true(submit(w, old));
        pass(w, 100);
        w->torn[old->number][rival] = w->torn[rival][old->number] = true;
        pass(w, 3 * ELECTION_MS);
        assert_ptr_equal(sure_leader(w), old);
        lose_power(&w->nodes[follower]);
        start(&w->nodes[follower]);
        w->torn[old->number][follower] = true; /* nor does it hear of the leader again */
        pass(w, 6 * ELECTION_MS);
        assert_non_null(sure_leader(w));
        assert_ptr_not_equal(sure_leader(w), old);
        free_world(w);
    }
}

/* ---- what other libraries, or older releases of this one, did wrong ---- */

/* Only these reach each other. */
static void only(struct world *w, unsigned members)
{
    for (size_t i = 0; i < w->count; i++)
        for (size_t k = 0; k < w->count; k++)
            w->torn[i][k] = !(members >> i & 1) || !(members >> k & 1);
}

static struct node *leading(struct world *w, unsigned members)
{
    for (int i = 0; i < 20; i++, pass(w, ELECTION_MS))
        if (sure_leader(w) && members >> sure_leader(w)->number & 1)
            return sure_leader(w);
    fail();
    return NULL;
}

/* Most have an entry, but it is of an older term: another leader may yet take its place. */
static void an_old_entry_is_not_agreed_on_by_counting(void **state)
{
    for (uint64_t seed = 300; seed < 320; seed++) {
        struct world *w = new_world(5, seed);
        unsigned all = (1u << 5) - 1;
        struct node *first = leading(w, all);
        unsigned one = 1u << first->number, two = one | 1u << (first->number + 1) % 5, rest = all & ~two;
        only(w, two);
        assert_true(submit(w, first));
        pass(w, 200);
        only(w, rest);
        struct node *second = leading(w, rest);
        only(w, 1u << second->number);
        assert_true(submit(w, second));
        pass(w, 200);
        for (size_t i = 0; i < 5; i++)
            if (rest >> i & 1 && i != second->number) {
                only(w, two | 1u << i);
                break;
            }
        pass(w, 6 * ELECTION_MS);
        only(w, rest);
        pass(w, 6 * ELECTION_MS);
        only(w, all);
        assert_true(submit(w, leading(w, all)));
        pass(w, 2 * ELECTION_MS);
        assert_int_equal(w->agreed[w->agreed_count - 1], w->next);
        all_the_same(w);
        free_world(w);
    }
}

/* Its machine started again since it led before, and the others have heard of a later time. */
static void a_clock_that_began_anew_makes_nobody_sure(void **state)
{
    for (uint64_t seed = 320; seed < 326; seed++) {
        struct world *w = new_world(3, seed);
        struct node *old = leading(w, 7);
        lose_power(old);
        leading(w, 7);
        start(old);
        for (int i = 0; i < 50 && leading(w, 7) != old; i++) {
            struct node *other = leading(w, 7);
            other->cut_off = true;
            pass(w, 3 * ELECTION_MS);
            other->cut_off = false;
        }
        assert_ptr_equal(leading(w, 7), old);
        old->cut_off = true;
        pass(w, ELECTION_MS);
        assert_false(raft_group_is_sure(old->group, clock_of(old)));
        free_world(w);
    }
}

static void they_agree_while_more_comes_in(void **state)
{
    static const int every_ms[] = {50, 20, 1};
    for (size_t i = 0; i < 3; i++) {
        struct world *w = new_world(3, 330 + i);
        struct node *n = leading(w, 7);
        for (int64_t end = w->now + 4000; w->now < end;) {
            assert_true(submit(w, n));
            pass(w, every_ms[i]);
        }
        assert_true(w->agreed_count + 100 > w->next);
        free_world(w);
    }
}

/* The others have an entry, but who led was gone before it could tell that it was agreed on. */
static void a_new_leader_settles_what_was_open(void **state)
{
    for (uint64_t seed = 340; seed < 350; seed++) {
        struct world *w = new_world(3, seed);
        struct node *old = leading(w, 7);
        for (size_t i = 0; i < 3; i++)
            w->torn[i][old->number] = true;
        assert_true(submit(w, old));
        pass(w, 250);
        assert_int_equal(w->agreed_count, 0);
        lose_power(old);
        pass(w, ELECTION_MS);
        leading(w, 7);
        assert_int_equal(w->agreed_count, 1);
        free_world(w);
    }
}

/* What only a former leader has is void once another one leads, even if that one has nothing to write. */
static void what_one_had_alone_does_not_come_back(void **state)
{
    for (uint64_t seed = 360; seed < 380; seed++) {
        struct world *w = new_world(3, seed);
        struct node *old = leading(w, 7);
        unsigned others = 7u & ~(1u << old->number);
        only(w, others);
        assert_true(submit(w, old));
        struct node *new = leading(w, others);
        assert_int_equal(w->agreed_count, 0);
        lose_power(new);
        only(w, 7);
        pass(w, 6 * ELECTION_MS);
        assert_int_equal(w->agreed_count, 0);
        start(new);
        pass(w, 2 * ELECTION_MS);
        assert_true(submit(w, leading(w, 7)));
        pass(w, ELECTION_MS);
        assert_int_equal(w->agreed_count, 1);
        assert_int_equal(w->agreed[0], w->next);
        all_the_same(w);
        free_world(w);
    }
}

static void trouble(struct world *w)
{
    struct node *n = &w->nodes[chance(w, w->count)];
    switch (chance(w, 4)) {
    case 0:
        if (n->group)
            lose_power(n);
        break;
    case 1:
        n->cut_off = true;
        break;
    default:
        n->cut_off = false;
        if (n->group == NULL)
            start(n);
    }
}

static void nothing_is_lost_on_bad_days(void **state)
{
    for (uint64_t seed = 10; seed <= 10 + share_of(60); seed++) {
        struct world *w = new_world(seed % 2 ? 3 : 5, seed);
        w->loss = (unsigned)(seed % 3 * 10);
        for (int i = 0; i < 400; i++) {
            for (size_t k = 0; k < w->count; k++)
                if (w->nodes[k].group && w->nodes[k].leads && chance(w, 3))
                    submit(w, &w->nodes[k]);
            pass(w, (int64_t)chance(w, 100));
            if (chance(w, 20) == 0)
                trouble(w);
        }
        w->loss = 0;
        for (size_t k = 0; k < w->count; k++) {
            w->nodes[k].cut_off = false;
            if (w->nodes[k].group == NULL)
                start(&w->nodes[k]);
        }
        pass(w, 8 * ELECTION_MS);
        assert_non_null(sure_leader(w));
        assert_true(submit(w, sure_leader(w)));
        pass(w, ELECTION_MS);
        assert_true(w->agreed_count > 0);
        assert_int_equal(w->agreed[w->agreed_count - 1], w->next);
        all_the_same(w);
        free_world(w);
    }
}

static void nonsense_is_dropped(void **state)
{
    struct world *w = new_world(3, 4);
    pass(w, 3 * ELECTION_MS);
    struct node *leader = sure_leader(w), *other = &w->nodes[(leader->number + 1) % 3];
    w->loss = 100;
    char noise[64];
    for (int i = 0; i < 20000; i++) {
        size_t len = chance(w, sizeof noise);
        for (size_t k = 0; k < len; k++)
            noise[k] = (char)chance(w, k < 3 ? 8 : 256);
        raft_group_receive(other->group, clock_of(other), str_make(noise, len));
    }
    w->loss = 0;
    pass(w, 50);
    assert_ptr_equal(sure_leader(w), leader);
    free_world(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_member_agrees_at_once),
        cmocka_unit_test(a_full_disk_is_waited_for),
        cmocka_unit_test(three_elect_a_leader_and_survive_its_death),
        cmocka_unit_test(one_that_is_cut_off_is_not_sure_for_long),
        cmocka_unit_test(one_that_lost_its_disk_gets_everything_again),
        cmocka_unit_test(one_that_lost_its_disk_elects_nobody_who_lags),
        cmocka_unit_test(new_members_wait_for_one_that_was_there),
        cmocka_unit_test(an_added_member_votes_if_half_have_the_log),
        cmocka_unit_test(one_that_restarts_does_not_vote_at_once),
        cmocka_unit_test(an_old_entry_is_not_agreed_on_by_counting),
        cmocka_unit_test(a_clock_that_began_anew_makes_nobody_sure),
        cmocka_unit_test(they_agree_while_more_comes_in),
        cmocka_unit_test(a_new_leader_settles_what_was_open),
        cmocka_unit_test(what_one_had_alone_does_not_come_back),
        cmocka_unit_test(nothing_is_lost_on_bad_days),
        cmocka_unit_test(nonsense_is_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
