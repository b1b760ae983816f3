/*
 * Runs room_judge on a model of a disk with one log, exact sizes, and copies that take no time. Sizes are percent of the
 * disk, and times are hours.
 */
#include "store/room_rule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { LIMIT = 85, REFUSES = 90, RESERVED_HOURS = 72, LOADS = 5, TOPICS = 128, PIECES = 60000, FOR_EVER = 100000 };
enum { PERCENT = 10000000, HOUR_MS = 3600000 }; /* in the units of room_judge */
#define FILE_SIZE 0.5

struct load {
    double rate; /* percent an hour, from `from` to `to` */
    int from, to;
    int read_until; /* what is sent before this hour gets read */
    int keep;       /* a longer retention */
    bool may_lose;
    int topics; /* so many have this load; 0: one */
};

struct situation {
    const char *name;
    struct load loads[LOADS];
    int hours;
    double other, other_grows_to; /* files of other programs; they grow by 8 % an hour from hour 10 on */
    bool refuses;
};

struct piece {
    double time, size;
    int topic, file; /* file -1: it is a copy */
};

static struct disk {
    const struct load *loads[TOPICS];
    struct holding topics[TOPICS];
    double lost[TOPICS];
    int n_topics;
    struct piece pieces[PIECES];
    int n, first_file, last_file;
    double now, other, in_last_file;
} d;

static bool is_held(const struct piece *p)
{
    const struct load *l = d.loads[p->topic];
    return d.now - p->time < l->keep || (p->time >= l->read_until && d.now - p->time < RESERVED_HOURS);
}

static double used(void)
{
    double sum = (d.last_file - d.first_file + 1) * FILE_SIZE + d.other;
    for (int i = 0; i < d.n; i++)
        sum += d.pieces[i].file < 0 ? d.pieces[i].size : 0;
    return sum;
}

static struct room_verdict judge(void)
{
    struct holding *all[TOPICS];
    double newest_left = 100.0 / ROOM_NEWEST_PARTS;
    for (int i = 0; i < d.n_topics; i++)
        *(all[i] = &d.topics[i]) = (struct holding){0};
    for (int i = d.n; i-- > 0;) {
        const struct piece *p = &d.pieces[i];
        struct holding *t = &d.topics[p->topic];
        int64_t size = (int64_t)(p->size * PERCENT), held = is_held(p) ? size : 0;
        t->stored += size;
        t->held += held;
        t->backlog += d.loads[p->topic]->keep ? 0 : held;
        t->read += p->file == d.last_file ? 0 : size - held;
        t->byte_ms += (double)held * (d.now - p->time) * HOUR_MS;
        t->newest += newest_left > 0 && (d.now - p->time) * HOUR_MS <= ROOM_NEWEST_MS ? size : 0;
        newest_left -= p->size;
    }
    return room_judge(all, (size_t)d.n_topics, 0, (int64_t)100 * PERCENT);
}

static void lose(struct piece *p)
{
    d.lost[p->topic] += is_held(p) ? p->size : 0;
    p->size = 0;
}

/* Leaves out what is deleted, and copies that have expired. */
static void tidy(void)
{
    int n = 0;
    for (int i = 0; i < d.n; i++)
        if (d.pieces[i].size > 0 && (d.pieces[i].file >= 0 || is_held(&d.pieces[i])))
            d.pieces[n++] = d.pieces[i];
    d.n = n;
}

static void delete_file(bool is_early)
{
    for (struct piece *p = d.pieces; p < d.pieces + d.n; p++) {
        if (p->file != d.first_file)
            continue;
        p->file = -1;
        if (is_early && d.topics[p->topic].pays)
            lose(p);
    }
    d.first_file++;
    tidy();
}

/* Deletes the payers' oldest copies, about a file of them. */
static bool evict(void)
{
    double freed = 0;
    for (struct piece *p = d.pieces; p < d.pieces + d.n && freed < FILE_SIZE; p++)
        if (p->file < 0 && d.topics[p->topic].pays) {
            freed += p->size;
            lose(p);
        }
    tidy();
    return freed > 0;
}

static void make_room(void)
{
    while (used() > LIMIT) {
        const struct room_verdict v = judge();
        if (evict())
            continue;
        if (d.first_file == d.last_file || v.is_exhausted)
            return;
        delete_file(true);
    }
}

static bool first_file_has_expired(void)
{
    for (int i = 0; i < d.n; i++)
        if (d.pieces[i].file == d.first_file && d.now - d.pieces[i].time <= RESERVED_HOURS)
            return false;
    return d.first_file < d.last_file;
}

static double smaller(double a, double b)
{
    return a < b ? a : b;
}

static double rate_at(const struct load *l, double hour)
{
    return hour >= l->from && hour < l->to ? l->rate : 0;
}

/* Lets time pass until a file is full or the hour ends. Returns false if the sends were refused. */
static bool step(const struct situation *s)
{
    double began = d.now, rate = 0;
    for (int i = 0; i < d.n_topics; i++)
        rate += rate_at(d.loads[i], began);
    double hours = smaller(rate > 0 ? FILE_SIZE / rate : 1, (int)began + 1 - began);
    d.now += hours;
    d.other = s->other + smaller(s->other_grows_to, d.now > 10 ? (d.now - 10) * 8 : 0);
    while (first_file_has_expired())
        delete_file(false);
    tidy();
    if (d.in_last_file + rate * hours > FILE_SIZE * 1.001) {
        make_room();
        if (used() + FILE_SIZE > REFUSES)
            return false;
        d.last_file++;
        d.in_last_file = 0;
    }
    d.in_last_file += rate * hours;
    assert_true(d.n + d.n_topics <= PIECES);
    for (int i = 0; i < d.n_topics; i++)
        if (rate_at(d.loads[i], began) > 0)
            d.pieces[d.n++] = (struct piece){d.now, rate_at(d.loads[i], began) * hours, i, d.last_file};
    return true;
}

static void has_its_outcome(void **state)
{
    const struct situation *s = *state;
    bool refused = false, must_lose = false, has_lost = false;
    memset(&d, 0, sizeof d);
    for (const struct load *l = s->loads; l < s->loads + LOADS && l->rate > 0; l++)
        for (int i = 0; i == 0 || i < l->topics; i++)
            d.loads[d.n_topics++] = l;
    while (d.now < s->hours)
        refused |= !step(s);
    for (int i = 0; i < d.n_topics; i++) {
        if (d.lost[i] > 0 && !d.loads[i]->may_lose)
            fail_msg("topic %d has lost %.2f %% of the disk", i, d.lost[i]);
        must_lose |= d.loads[i]->may_lose;
        has_lost |= d.lost[i] > 0;
    }
    assert_int_equal(refused, s->refuses);
    assert_int_equal(has_lost, must_lose); /* or the situation has not filled the disk */
}

/* clang-format off */
#define QUIET                {0.02, 0, FOR_EVER}
#define UNREAD_FLOOD(at)     {50, at, (at) + 3, .may_lose = true}
#define READ_FLOOD(at)       {50, at, (at) + 3, FOR_EVER}
#define WEEK_FLOOD(at)       {50, at, (at) + 3, .keep = 168, .may_lose = true}
#define SLOW(percent, hours) {(double)(percent) / (hours), 0, FOR_EVER, FOR_EVER, hours}

static struct situation situations[] = {
    {"an unread flood", {QUIET, UNREAD_FLOOD(10)}, 14},
    {"a flood that is read", {QUIET, READ_FLOOD(10)}, 14},
    {"a flood with a retention of 7 days", {QUIET, WEEK_FLOOD(10)}, 14},
    {"two unread floods", {QUIET, UNREAD_FLOOD(10), {40, 10, 13, .may_lose = true}}, 14},
    {"30 days at 50 %, an unread flood", {QUIET, SLOW(50, 720), UNREAD_FLOOD(730)}, 734},
    {"30 days at 70 %, an unread flood", {QUIET, SLOW(70, 720), UNREAD_FLOOD(730)}, 734},
    {"7 days at 70 %, an unread flood", {QUIET, SLOW(70, 168), UNREAD_FLOOD(170)}, 174},
    {"7 days at 70 %, a flood that is read", {QUIET, SLOW(70, 168), READ_FLOOD(170)}, 174},
    {"7 days at 50 %, a flood with 7 days", {QUIET, SLOW(50, 168), WEEK_FLOOD(170)}, 174},
    {"a flood with 7 days ends at 74 %, then a backlog of 14 %",
     {{37, 0, 2, .keep = 168, .may_lose = true}, {1, 2, 26, FOR_EVER}, {0.6, 2, 26}}, 26},
    {"eight equal topics, one backlog of 16 %", {{0.5, 0, FOR_EVER, 30}, {0.5, 0, FOR_EVER, FOR_EVER, .topics = 7}}, 62},
    {"100 equal topics that nobody reads", {{0.04, 0, FOR_EVER, .may_lose = true, .topics = 100}}, 25},
    {"a disk too small for three long retentions", {QUIET, {0.25, 0, FOR_EVER, FOR_EVER, 168, true, 3}}, 140},
    {"other files at 60 %, an unread flood", {QUIET, UNREAD_FLOOD(10)}, 14, 60},
    {"other files at 78 %, an unread flood", {QUIET, UNREAD_FLOOD(10)}, 14, 78},
    {"a file grows to 93 %, nobody sends", {{1, 0, 10}, {0.5, 0, 10, FOR_EVER, 720}}, 30, 0, 78},
    {"a file grows to 93 % beside ordinary traffic",
     {{1, 0, FOR_EVER, FOR_EVER}, {0.4, 0, FOR_EVER}, {0.2, 0, FOR_EVER, FOR_EVER, 720}}, 30, 0, 80, true},
    {"a laptop at 87 %, nobody reads", {{0.1, 0, FOR_EVER}}, 40, 87, 0, true},
    {"a file grows to 93 % beside a single slow backlog", {{0.5, 0, FOR_EVER}}, 40, 0, 80, true},
};
/* clang-format on */

/* ---- single verdicts, on a disk of 1,000 bytes ---- */

static struct room_verdict judge_all(struct holding *topics, size_t n)
{
    struct holding *all[TOPICS];
    for (size_t i = 0; i < n; i++)
        all[i] = &topics[i];
    return room_judge(all, n, 0, 1000);
}

static void the_smallest_topics_keep_their_read_messages(void **state)
{
    struct holding t[] = {{30, .read = 30}, {28, .read = 28}, {10, .read = 10}, {25, .read = 25}, {20, 20, 20}};
    assert_true(judge_all(t, 5).keeps_small);
    assert_true(!t[0].is_small && !t[1].is_small && t[2].is_small && t[3].is_small);
}

static void only_a_flood_pays_before_small_topics(void **state)
{
    struct holding t[] = {{20, .read = 20}, {800, 800, 800, .newest = 50}};
    assert_true(judge_all(t, 2).keeps_small && t[1].pays);
    t[1].newest = 0;
    assert_true(!judge_all(t, 2).keeps_small && t[1].pays);
    t[1].backlog = 0;
    assert_true(!judge_all(t, 2).keeps_small && !t[1].pays);
}

static void small_topics_keep_what_would_make_no_room(void **state)
{
    struct holding t[] = {{2, .read = 2}, {40, 40, 40}};
    assert_true(judge_all(t, 2).keeps_small && judge_all(t, 2).is_exhausted);
}

static void waiting_messages_go_only_if_they_are_most_of_the_payer(void **state)
{
    struct holding t[] = {{800, 800, 400, 400, .newest = 50}, {40, 40, 0, 40}};
    assert_true(!judge_all(t, 2).waiting_pays && t[0].pays);
    t[0] = (struct holding){800, 800, 100, 700, .newest = 50};
    assert_true(judge_all(t, 2).waiting_pays && t[0].loses_waiting && !t[1].loses_waiting);
}

static void messages_that_wait_are_no_backlog(void **state)
{
    struct holding t[] = {{400, 400, 0, 400}, {450, .read = 450}};
    assert_false(judge_all(t, 2).someone_pays);
}

int main(void)
{
    enum { SINGLE = 5, SITUATIONS = sizeof situations / sizeof situations[0] };
    struct CMUnitTest tests[SINGLE + SITUATIONS] = {
        cmocka_unit_test(the_smallest_topics_keep_their_read_messages),
        cmocka_unit_test(only_a_flood_pays_before_small_topics),
        cmocka_unit_test(small_topics_keep_what_would_make_no_room),
        cmocka_unit_test(waiting_messages_go_only_if_they_are_most_of_the_payer),
        cmocka_unit_test(messages_that_wait_are_no_backlog),
    };
    for (int i = 0; i < SITUATIONS; i++)
        tests[SINGLE + i] = (struct CMUnitTest){situations[i].name, has_its_outcome, .initial_state = &situations[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
