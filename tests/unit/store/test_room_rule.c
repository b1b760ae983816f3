/*
 * Runs room_judge on a model of a broker's disks: one log, exact sizes, and copies that take time. Sizes are percent of the
 * master's disk, and times are hours. Each situation says which topics may be refused, and which have to be.
 */
#include "store/room_rule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { LIMIT = 85, FULL = 90, OVERRUN = 94, RESERVED = 72, DAY = 24, COPY = 20, FILE_SIZE = 1 };
enum { LOADS = 4, TOPICS = 32, GROUPS = 2, PIECES = 200000, NEVER = 1000000, PERCENT = 10000000 };

enum group_kind { NO_GROUP, COMMITS, BROADCASTS, LAPSED };

struct group {
    enum group_kind kind;
    int away_from, away_to;
    int begins, deleted; /* 0: it always exists */
    double speed;        /* hours of the topic for each hour; 0: any */
    bool is_forgotten;   /* nobody waits for its messages */
};

enum outcome { GOES_ON, IS_REFUSED, MAY_BE_REFUSED /* a known limit of the rule */ };

struct load {
    double rate; /* percent an hour */
    struct group groups[GROUPS];
    enum outcome outcome;
    int from, to; /* to 0: it never ends */
    int keep;     /* a retention of its own */
    int delay;
    bool fails;     /* each message also becomes a dead letter */
    bool is_system; /* it counts as read */
    int topics;     /* so many have this load; 0: one */
};

struct situation {
    const char *name;
    int hours;
    struct load loads[LOADS];
    int other;   /* what another program's files grow to, by 8 % an hour */
    int replica; /* size of the replicas' disks; 0: there are none */
};

struct piece {
    double time, size;
    int topic, file; /* file -1: it is a copy */
    bool is_dead_letter;
};

enum state { GONE, UNCLAIMED, READ, PROMISED, OWED };

static struct topic {
    const struct load *load;
    struct holding has;
    double at[GROUPS], missed, refused;
} topics[TOPICS];

static struct disk {
    int size, n, first_file, last_file;
    double in_last_file, copies, budget, other;
    struct piece pieces[PIECES];
} disks[2];

static int n_topics;
static double now;

static double least(double a, double b)
{
    return a < b ? a : b;
}

static enum state state_of(const struct piece *p)
{
    const struct topic *t = &topics[p->topic];
    const struct load *l = t->load;
    bool is_read = l->is_system;
    if (l->keep && now - p->time >= l->keep)
        return GONE;
    if (p->is_dead_letter || now - p->time < l->delay)
        return OWED;
    for (int i = 0; i < GROUPS; i++) {
        const struct group *g = &l->groups[i];
        bool holds = g->kind == COMMITS && now >= g->begins && (g->deleted == 0 || now < g->deleted);
        if (holds && t->at[i] < p->time)
            return OWED;
        is_read |= holds || (g->kind == BROADCASTS && t->at[i] >= p->time);
    }
    if (l->keep)
        return PROMISED;
    if (is_read)
        return now - p->time < RESERVED ? READ : GONE;
    return now - p->time < RESERVED + l->delay ? OWED : UNCLAIMED;
}

static double used(const struct disk *d)
{
    return ((d->last_file - d->first_file + 1) * FILE_SIZE + d->copies) * 100 / d->size + d->other;
}

static void drop(struct disk *d, struct piece *p)
{
    struct topic *t = &topics[p->topic];
    bool is_wanted = p->is_dead_letter;
    for (int i = 0; i < GROUPS; i++)
        is_wanted |= t->load->groups[i].kind && !t->load->groups[i].is_forgotten && t->at[i] < p->time;
    if (is_wanted && d == disks && (t->load->keep == 0 || now - p->time < t->load->keep))
        t->missed += p->size;
    d->copies -= p->file < 0 ? p->size : 0;
    p->size = 0;
}

static bool stays(const struct piece *p, enum state from, bool keeps_small)
{
    enum state state = state_of(p);
    return state >= from || (state == READ && keeps_small && topics[p->topic].has.is_small);
}

/* Returns false if the copies of the oldest file have not had their time yet. */
static bool drop_file(struct disk *d, enum state from, bool keeps_small)
{
    double kept = 0;
    for (const struct piece *p = d->pieces; p < d->pieces + d->n && p->file <= d->first_file; p++)
        kept += p->file >= 0 && stays(p, from, keeps_small) ? p->size : 0;
    if (kept > d->budget)
        return false;
    for (struct piece *p = d->pieces; p < d->pieces + d->n && p->file <= d->first_file; p++) {
        if (p->file >= 0 && !stays(p, from, keeps_small))
            drop(d, p);
        p->file = -1;
    }
    d->budget -= kept;
    d->copies += kept;
    d->first_file++;
    return true;
}

static bool first_file_has_expired(const struct disk *d)
{
    for (const struct piece *p = d->pieces; p < d->pieces + d->n && p->file <= d->first_file; p++)
        if (p->file >= 0 && now - p->time <= RESERVED)
            return false;
    return d->first_file < d->last_file;
}

/* Returns whether it is still making room. */
static bool make_room(struct disk *d, bool keeps_small)
{
    while (used(d) > LIMIT) {
        double in_log = 0;
        for (struct piece *p = d->pieces; p < d->pieces + d->n && p->file < d->last_file && used(d) > LIMIT; p++) {
            if (stays(p, PROMISED, keeps_small))
                continue;
            if (p->file < 0)
                drop(d, p);
            in_log += p->size;
        }
        if (used(d) <= LIMIT || in_log < FILE_SIZE / 2.0)
            return false;
        if (!drop_file(d, PROMISED, keeps_small))
            return true;
    }
    return false;
}

/* Returns whether the disk refuses all sends. */
static bool clean(struct disk *d)
{
    while (first_file_has_expired(d) && drop_file(d, UNCLAIMED, false))
        continue;
    for (struct piece *p = d->pieces; p < d->pieces + d->n && p->file < 0; p++)
        if (state_of(p) == GONE)
            drop(d, p);
    bool makes_room = make_room(d, true) || make_room(d, false);
    int n = 0;
    for (int i = 0; i < d->n; i++)
        if (d->pieces[i].size > 0)
            d->pieces[n++] = d->pieces[i];
    d->n = n;
    return used(d) > (makes_room ? OVERRUN : FULL);
}

/* Sets the results in the topics, and returns the disk's room. */
static int64_t judge(const struct disk *d, int64_t other_room)
{
    struct holding *all[TOPICS];
    struct room_disk disk = {(int64_t)d->size * PERCENT, (int64_t)((LIMIT - d->other) * d->size / 100 * PERCENT), 0,
                             other_room};
    for (int i = 0; i < n_topics; i++)
        *(all[i] = &topics[i].has) = (struct holding){0};
    for (const struct piece *p = d->pieces; p < d->pieces + d->n; p++) {
        struct holding *t = &topics[p->topic].has;
        int64_t *sums[] = {&disk.spare, &disk.spare, &t->read, &t->promised, &t->unread};
        if (p->is_dead_letter)
            sums[OWED] = &t->failed;
        else if (now - p->time < topics[p->topic].load->delay)
            sums[OWED] = &t->waiting;
        *sums[state_of(p)] += (int64_t)(p->size * PERCENT);
        t->freeable = t->read;
    }
    return room_judge(all, (size_t)n_topics, &disk).room;
}

static double rate_of(const struct load *l)
{
    return now >= l->from && (l->to == 0 || now < l->to) ? l->rate : 0;
}

static void append(struct disk *d, double total, double step)
{
    if (d->in_last_file + total * step > FILE_SIZE * 1.001) {
        d->last_file++;
        d->in_last_file = 0;
    }
    d->in_last_file += total * step;
    d->budget = least(d->budget, FILE_SIZE) + COPY * step;
    for (int i = 0; i < n_topics; i++) {
        double size = topics[i].has.is_refused ? 0 : rate_of(topics[i].load) * step;
        for (int copy = 0; size > 0 && copy <= topics[i].load->fails; copy++) {
            assert_true(d->n < PIECES);
            d->pieces[d->n++] = (struct piece){now + step, size, i, d->last_file, copy};
        }
    }
}

static void consume(struct topic *t, double step)
{
    for (int i = 0; i < GROUPS; i++) {
        const struct group *g = &t->load->groups[i];
        if (now >= g->begins && (now < g->away_from || now >= g->away_to))
            t->at[i] = least(now + step - t->load->delay, g->speed > 0 ? t->at[i] + g->speed * step : NEVER);
    }
}

static void take_step(const struct situation *s)
{
    disks[0].other = least(s->other, 8 * now);
    bool is_full = clean(&disks[0]), any = false;
    if (s->replica && clean(&disks[1]))
        is_full = true;
    int64_t of_replica = s->replica ? judge(&disks[1], ROOM_UNLIMITED) : ROOM_UNLIMITED;
    double room = least((double)judge(&disks[0], of_replica), (double)of_replica) / PERCENT, total = 1e-9;
    for (struct topic *t = topics; t < topics + n_topics; t++) {
        any |= t->has.is_refused |= is_full;
        total += t->has.is_refused ? 0 : rate_of(t->load) * (1 + t->load->fails);
    }
    double bytes = least(FILE_SIZE, room > 0.8 ? room / ROOM_FACTOR : 0.1);
    double step = least(least(bytes / total, any ? 0.25 : 2), (int)(now / 2) * 2 + 2 - now);
    for (int i = 0; i <= (s->replica > 0); i++)
        append(&disks[i], total, step);
    for (struct topic *t = topics; t < topics + n_topics; t++) {
        t->refused += t->has.is_refused ? rate_of(t->load) * step : 0;
        consume(t, step);
    }
    now += step;
}

static void run(void **state)
{
    const struct situation *s = *state;
    memset(disks, 0, sizeof disks);
    disks[0].size = 100;
    disks[1].size = s->replica;
    now = n_topics = 0;
    for (const struct load *l = s->loads; l < s->loads + LOADS && l->rate > 0; l++)
        for (int i = 0; i == 0 || i < l->topics; i++)
            topics[n_topics++] = (struct topic){l};
    while (now < s->hours)
        take_step(s);
    for (const struct topic *t = topics; t < topics + n_topics; t++) {
        if (t->missed > 1e-6)
            fail_msg("a group of topic %d has missed %.2f %% of the disk", (int)(t - topics), t->missed);
        if (t->load->outcome != MAY_BE_REFUSED && (t->refused > 1e-6) != (t->load->outcome == IS_REFUSED))
            fail_msg("%.2f %% of the disk were refused to topic %d", t->refused, (int)(t - topics));
    }
}

/* clang-format off */
#define RUNS             {COMMITS}
#define AWAY(from, to)   {COMMITS, from, to}
#define SHOP(rate)       {rate, {RUNS}}
#define QUIET            {0.01, {AWAY(0, NEVER)}}
#define FLOOD(at, group) 50, {group}, IS_REFUSED, at, at + 6
#define ARCHIVE(percent) percent / 168.0, {RUNS}, .keep = 168

static struct situation situations[] = {
    {"one of two groups is down for five days", 150, {SHOP(0.5), {0.2, {RUNS, AWAY(10, 130)}}}},
    {"one of two groups reads once in 35 days", 36 * DAY, {SHOP(0.2), {0.02, {RUNS, AWAY(2, 35 * DAY)}}}},
    {"the disk is too small for 72 hours, and a flood is read at once", 80, {SHOP(3), QUIET, {50, {RUNS}, GOES_ON, 40, 46}}},
    {"an unread flood is drained a day later", 130, {SHOP(0.5), QUIET, {FLOOD(80, AWAY(80, 104))}}},
    {"two unread floods", 40, {SHOP(0.5), QUIET, {FLOOD(10, AWAY(10, NEVER)), .topics = 2}}},
    {"a consumer is too slow for ever", 120, {SHOP(0.5), QUIET, {2, {{COMMITS, .speed = 0.5}}, IS_REFUSED}}},
    {"30 equal topics lose their consumers", 24, {SHOP(0.5), {0.2, {AWAY(0, NEVER)}, IS_REFUSED, .topics = 30}}},
    {"a flood has a delay of a week", 30, {SHOP(0.5), QUIET, {FLOOD(10, RUNS), .delay = 168}}},
    {"every message becomes a dead letter", 60, {SHOP(0.5), QUIET, {2, {RUNS}, IS_REFUSED, .fails = true}}},
    {"dead letters are looked at after a month", 30 * DAY, {SHOP(0.2), {0.1, {RUNS}, .to = 2, .fails = true}}},
    {"a retention takes 70 %, then comes an unread flood", 200, {SHOP(0.1), {ARCHIVE(70)}, {FLOOD(170, AWAY(170, NEVER))}}},
    {"a retention of 6 hours, and no consumer", 60, {SHOP(0.5), {5, {AWAY(0, NEVER)}, .keep = 6}}},
    {"the first consumer comes on the fifth day", 120, {SHOP(0.5), {0.05, {{COMMITS, .begins = 110}}}}},
    {"the first consumer comes after two days, on a disk at its limit", 60, {SHOP(4), {0.1, {{COMMITS, .begins = 48}}}}},
    {"events to which nobody ever subscribes, and traces", 20 * DAY, {SHOP(0.2), {0.3}, {0.3, .is_system = true}}},
    {"a busy topic has only broadcasting consumers", 60, {SHOP(0.5), {3, {{BROADCASTS}}}}},
    {"a broadcasting consumer is away during a flood", 40, {{0.02, {RUNS, {BROADCASTS, 8, 30}}}, {FLOOD(10, AWAY(10, NEVER))}}},
    {"a forgotten group is deleted after the warning", 200,
     {SHOP(0.2), {0.6, {RUNS, {COMMITS, 2, NEVER, .deleted = 100, .is_forgotten = true}}}}},
    {"an upgrade finds a group that stopped a year ago", 200, {SHOP(0.2), {0.6, {RUNS, {LAPSED, 0, NEVER, .is_forgotten = true}}}}},
    {"another program takes 80 % of the disk", 50, {SHOP(0.5), QUIET, {FLOOD(30, AWAY(30, NEVER))}}, .other = 80},
    {"a read flood has seven days of retention", 40, {SHOP(0.5), QUIET, {FLOOD(10, RUNS), .keep = 168}}},
    {"the replicas have disks of half the size", 30, {SHOP(0.2), QUIET, {FLOOD(10, AWAY(10, NEVER))}}, .replica = 50},
    /* The limits of the rule: nothing is lost, but somebody is refused who would not be in an ideal world. */
    {"a forgotten group stays, and nobody acts", 200,
     {SHOP(0.2), {0.6, {RUNS, {COMMITS, 2, NEVER, .is_forgotten = true}}, MAY_BE_REFUSED}}},
    {"a read flood with a retention, beside 50 % of such", 200,
     {{0.1, {RUNS}, MAY_BE_REFUSED}, {ARCHIVE(50), .outcome = MAY_BE_REFUSED}, {FLOOD(170, RUNS), .keep = 168}}},
    {"an unread flood, while the others write a quarter of what the disk can copy", 40,
     {{5, {RUNS}, MAY_BE_REFUSED}, {FLOOD(20, AWAY(20, NEVER))}}},
};
/* clang-format on */

static bool is_refused(struct holding own, struct holding other)
{
    struct holding *all[] = {&own, &other};
    (void)room_judge(all, 2, &(struct room_disk){1000, 850, 0, ROOM_UNLIMITED});
    return own.is_refused;
}

/* These figures stand in the manual. */
static void the_limits_are_as_documented(void **state)
{
    assert_false(is_refused((struct holding){.unread = 755}, (struct holding){.read = 90}));
    assert_true(is_refused((struct holding){.unread = 756}, (struct holding){0}));
    assert_false(is_refused((struct holding){.unread = 400}, (struct holding){.unread = 400}));
    assert_true(is_refused((struct holding){.unread = 401}, (struct holding){.unread = 400}));
    assert_false(is_refused((struct holding){.unread = 2}, (struct holding){.unread = 880}));
    assert_true(is_refused((struct holding){.unread = 3}, (struct holding){.unread = 880}));
    assert_false(is_refused((struct holding){.waiting = 400}, (struct holding){0}));
    assert_true(is_refused((struct holding){.waiting = 401}, (struct holding){0}));
    assert_false(is_refused((struct holding){.promised = 30}, (struct holding){.waiting = 450}));
    assert_false(is_refused((struct holding){.promised = 755}, (struct holding){0}));
    assert_true(is_refused((struct holding){.promised = 756}, (struct holding){0}));
    assert_false(is_refused((struct holding){.promised = 700}, (struct holding){.unread = 149}));
    assert_true(is_refused((struct holding){.promised = 700}, (struct holding){.unread = 150}));
    assert_false(room_may_refuse(755, 850));
    assert_true(room_may_refuse(756, 850));
    assert_false(room_may_refuse(756, INT64_MAX));
}

int main(void)
{
    enum { N = sizeof situations / sizeof situations[0] };
    struct CMUnitTest tests[N + 1] = {cmocka_unit_test(the_limits_are_as_documented)};
    for (size_t i = 0; i < N; i++)
        tests[i + 1] = (struct CMUnitTest){situations[i].name, run, .initial_state = &situations[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
