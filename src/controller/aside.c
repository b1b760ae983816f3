#include "controller/aside.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    TIMES_SLOWER = 5,
    MOMENT_MS = 2000,
    /* Most time that one heartbeat adds to slow_ms or fine_ms: a longer gap between heartbeats has other reasons than a
     * slow disk. */
    BEAT_MAX_MS = 1000,
    FRESH_MS = 10000, /* age in ms from which on measurements are ignored */
    /* How long a slow broker must be as quick as the others to count as recovered; doubles with each relapse. A shorter
     * time could pass without load, when even a failing disk seems quick. */
    WELL_MS = 30000,
    SECOND_MS = 1000,
    MINUTE_MS = 60 * SECOND_MS,
    HOUR_MS = 60 * MINUTE_MS,
};

/* Kinds of latency. A latency below `least` never makes a broker slow, however quick the others are. */
static const struct pace_limit {
    const char *what;
    int32_t least;
} parts[PACE_PARTS] = {
    [PACE_FLUSH] = {PACE_FLUSH_TEXT, 50},
    [PACE_COPY] = {PACE_COPY_TEXT, 50},
    [PACE_ANSWER] = {PACE_ANSWER_TEXT, 20},
};

/* Pauses before the next planned change of master, in a group that had 0, 1, 2 ... changes. */
static const int64_t pauses[] = {0, 30 * SECOND_MS, 5 * MINUTE_MS, 30 * MINUTE_MS, HOUR_MS};
enum { PAUSES = sizeof pauses / sizeof pauses[0] };

/* ---- comparing a broker with its group ---- */

static int rising(const void *a, const void *b)
{
    int32_t x = *(const int32_t *)a, y = *(const int32_t *)b;
    return (x > y) - (x < y);
}

/* Returns the lower median: of two brokers, the value of the quicker one. */
static int32_t median(const struct aside *a, enum pace_part p, int64_t now_ms)
{
    int32_t all[ASIDE_MEMBERS];
    size_t n = 0;
    for (size_t i = 0; i < a->count; i++)
        if (now_ms - a->members[i].heard_ms <= FRESH_MS)
            all[n++] = a->members[i].pace.ms[p];
    qsort(all, n, sizeof *all, rising);
    return n ? all[(n - 1) / 2] : 0;
}

/* Returns the usual latency in the group. For copies to replicas, which only the master measures, it is estimated: a
 * usual flush plus a usual answer of the controllers. */
static int32_t usual(const struct aside *a, enum pace_part p, int64_t now_ms)
{
    return p == PACE_COPY ? median(a, PACE_FLUSH, now_ms) + median(a, PACE_ANSWER, now_ms) : median(a, p, now_ms);
}

/* Returns whether the member takes much longer than the others. For a member that counts as slow already, half of the
 * usual limit applies. */
static bool takes_long(const struct aside *a, struct aside_member *m, int64_t now_ms)
{
    for (enum pace_part p = 0; p < PACE_PARTS; p++) {
        int64_t own = m->pace.ms[p], counts = m->slow ? 2 * own : own;
        int32_t others = usual(a, p, now_ms);
        if (counts < parts[p].least || counts < (int64_t)TIMES_SLOWER * others)
            continue;
        m->part = p;
        m->own = (int32_t)own;
        m->usual = others;
        return true;
    }
    return false;
}

static void become_slow(struct aside_member *m, int64_t now_ms)
{
    bool again = m->pause_ms && now_ms - m->well_since_ms < HOUR_MS;
    m->slow = true;
    m->pause_ms = !again ? WELL_MS : m->pause_ms < HOUR_MS / 2 ? 2 * m->pause_ms : HOUR_MS;
    m->fine_ms = 0;
}

static void become_well(struct aside_member *m, int64_t now_ms)
{
    m->slow = false;
    m->slow_ms = 0;
    m->well_since_ms = now_ms;
}

/* Returns the member with this id. A new one replaces the member that has been silent for the longest time, if there is
 * no room. */
static struct aside_member *member(struct aside *a, int64_t id, int64_t now_ms)
{
    struct aside_member *oldest = a->members;
    for (size_t i = 0; i < a->count; i++) {
        if (a->members[i].id == id)
            return &a->members[i];
        if (a->members[i].heard_ms < oldest->heard_ms)
            oldest = &a->members[i];
    }
    if (a->count < ASIDE_MEMBERS)
        oldest = &a->members[a->count++];
    *oldest = (struct aside_member){.id = id, .heard_ms = now_ms};
    return oldest;
}

bool aside_hear(struct aside *a, int64_t id, const struct pace *p, int64_t now_ms)
{
    struct aside_member *m = member(a, id, now_ms);
    int64_t passed = now_ms - m->heard_ms < BEAT_MAX_MS ? now_ms - m->heard_ms : BEAT_MAX_MS;
    m->heard_ms = now_ms;
    m->pace = *p;
    bool long_now = takes_long(a, m, now_ms);
    if (m->slow) {
        m->fine_ms += long_now ? -4 * passed : passed;
        if (m->fine_ms < 0)
            m->fine_ms = 0;
        if (m->fine_ms >= m->pause_ms)
            become_well(m, now_ms);
        return m->slow;
    }
    m->slow_ms += long_now ? passed : -passed / 2;
    if (m->slow_ms < 0)
        m->slow_ms = 0;
    if (m->slow_ms >= MOMENT_MS)
        become_slow(m, now_ms);
    return m->slow;
}

static const struct aside_member *find_member(const struct aside *a, int64_t id)
{
    for (size_t i = 0; i < a->count; i++)
        if (a->members[i].id == id)
            return &a->members[i];
    return NULL;
}

enum pace_part aside_explain(const struct aside *a, int64_t id, char out[ASIDE_TEXT])
{
    const struct aside_member *m = find_member(a, id);
    out[0] = '\0';
    if (m == NULL || !m->slow)
        return PACE_PARTS;
    snprintf(out, ASIDE_TEXT, "it takes %d ms %s, usual is %d ms", m->own, parts[m->part].what, m->usual);
    return m->part;
}

/* ---- changes ---- */

static int64_t pause_after(size_t changes)
{
    return pauses[changes < PAUSES ? changes : PAUSES - 1];
}

void aside_sick(struct aside *a, int64_t id, bool is_sick, int64_t now_ms)
{
    member(a, id, now_ms)->sick = is_sick;
}

void aside_master(struct aside *a, int64_t master, int64_t now_ms)
{
    const struct aside_member *before = find_member(a, a->master);
    if (master == a->master)
        return;
    a->master = master;
    if (before == NULL || !(before->slow || before->sick))
        return;
    a->changes = now_ms - a->changed_ms > 2 * HOUR_MS ? 1 : a->changes + 1;
    a->changed_ms = now_ms;
}

bool aside_may_change(const struct aside *a, int64_t now_ms)
{
    return now_ms - a->changed_ms >= pause_after(a->changes);
}
