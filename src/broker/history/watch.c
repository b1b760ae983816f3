/*
 * Detects events by comparing the present state with that of the previous check, a few seconds ago. A state of only a
 * few seconds, such as a restarting consumer or a reconnecting replica, is not an event: an event is written when its
 * state has lasted, with the time when it began.
 *
 * Refusals of sends come in bursts, each with one cause. A burst is one event, written when the burst begins, and again
 * with the same time as the count grows; readers use the one with the largest count.
 *
 * A broker that starts, and a new master, continue from the last events in the files, so nothing is reported twice.
 */
#include "broker/history/broker_history_int.h"

#include "base/map_value.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/loop/broker_loop.h"
#include "model/disk_limits.h"
#include "os/clock.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SETTLE_MS = 60000, /* time after a start during which clients and replicas reconnect */
    CONSUMERS_GONE_MS = 30000,
    COPIES_GONE_MS = 15000,
    QUIET_MS = 60000,  /* a burst of refusals ends after this time without another one */
    LASTS_MS = 10000,  /* a burst that lasts as long is a trouble: shorter ones come with a change of the master */
    ROUTES_MS = 40000, /* clients that are not forwarded send to a former master until they ask for routes again */
    TOLD_AGAIN_MS = 60000,
    DISK_BACK = 2, /* percent below a limit at which the disk counts as normal again */
    COPIES_FROM_MS = 3600000,
    /* Limit of events about groups in one check: if all groups lose their consumers at once, other events must still be
     * found. */
    GROUPS_TOLD = 20,
};

struct burst {
    int64_t before;                   /* number of refusals with this code at the previous check */
    int64_t since_ms, last_ms, count; /* since_ms 0: there is no burst of refusals */
    int64_t in_role_ms;               /* first refusal of the burst that no change of the role explains; 0: none */
    int64_t told, told_ms;
    char reason[SEND_REASON];
};

/* State of a group that has had consumers. */
struct consumers {
    int64_t gone_ms; /* time when the last consumer left; 0: there are consumers */
    int64_t seen_ms; /* time of the last check that found the group */
    bool told;
};

struct watch {
    int64_t begun_ms;
    bool slave;
    int64_t demoted_ms; /* when the master became a slave; 0: it did not */
    int disk;           /* number of disk usage limits that are exceeded */
    /* copies: largest number of in-sync replicas so far; fewer_ms: time since which there are fewer; told: number in
     * the last event, 0: none. */
    int64_t copies, fewer_ms, told;
    struct burst bursts[REFUSED_COUNT];
    struct map groups;  /* group name -> struct consumers */
    struct map expired; /* GROUP TAB TOPIC -> whether messages of this topic are still expired for the group (bool) */
    int64_t left, back; /* numbers of groups that lost or regained their consumers, as found by the current check */
    /* For each reason: time of the newest discard that is told, and of its event. */
    int64_t discarded_ms[DISCARD_REASONS], discards_told_ms[DISCARD_REASONS];
    struct arena arena;
};

static struct str number(char out[24], int64_t n)
{
    return str_make(out, (size_t)snprintf(out, 24, "%" PRId64, n));
}

/* Returns whether a state that began at since_ms has lasted for ms. True also if the clock was set back before
 * since_ms. */
static bool has_lasted(int64_t since_ms, int64_t now, int64_t ms)
{
    return now - since_ms >= ms || now < since_ms;
}

/* Parses an event as it is stored in the history. */
static enum event_id read_event(struct str line, struct str words[EVENT_WORDS])
{
    struct str name = STR_NULL;
    str_split(&line, '\t', &name);
    for (size_t i = 0; i < EVENT_WORDS; i++)
        if (!str_split(&line, '\t', &words[i]))
            words[i] = STR_NULL;
    return event_named(name);
}

/* ---- role ---- */

static void look_at_role(struct broker_history *h, struct watch *w, int64_t now)
{
    bool slave = broker_history_is_slave(h);
    int64_t since = clock_mono_ms() - atomic_load(&h->b->master_since_ms);
    if (w->slave && !slave) {
        broker_history_note(h, since >= 0 && since < SETTLE_MS ? now - since : now, EVENT_MASTER,
                            broker_history_name(h), broker_history_address(h));
        w->begun_ms = now;
        w->copies = w->fewer_ms = w->told = 0;
    }
    /* Each change of the master refuses some messages, and a rolling restart has several within a minute. */
    for (int code = 0; slave != w->slave && code < REFUSED_COUNT; code++)
        w->bursts[code].in_role_ms = 0;
    if (slave != w->slave)
        w->demoted_ms = slave ? now : 0;
    w->slave = slave;
}

/* ---- disk ---- */

static int disk_percent(const struct broker_history *h)
{
    struct store_stats s;
    store_stats(h->b->store, &s);
    return (int)(s.disk_ratio * 100);
}

/* Returns how many disk usage limits are exceeded. At each limit the broker takes further measures against a full
 * disk. */
static int exceeded(const struct broker_history *h, int percent)
{
    const struct store_conf *c = h->b->store_conf;
    double used = percent / 100.0;
    return (used > disk_limit_expired(c->diskMaxUsedSpaceRatio)) +
           (used > disk_limit_oldest(c->diskSpaceCleanForciblyRatio)) +
           (used > disk_limit_refuses(c->diskSpaceWarningLevelRatio));
}

static void look_at_disk(struct broker_history *h, struct watch *w, int64_t now)
{
    int percent = disk_percent(h), limits = exceeded(h, percent);
    char text[24];
    if (limits > w->disk)
        broker_history_note(h, now, EVENT_DISK, broker_history_name(h), broker_history_address(h),
                            number(text, percent));
    else if (exceeded(h, percent + DISK_BACK) >= w->disk)
        return;
    else if (limits == 0)
        broker_history_note(h, now, EVENT_DISK_GOOD, broker_history_name(h), broker_history_address(h));
    w->disk = limits;
}

/* ---- copies ---- */

/* Restores the number of in-sync replicas from the history: from the last event about it, and from the values since
 * then. */
static void recall_copies(void *arg, int64_t at_ms, struct str line)
{
    struct watch *w = arg;
    struct str words[EVENT_WORDS];
    enum event_id id = read_event(line, words);
    if (id == EVENT_COPIES && str_to_i64(words[1], &w->told)) {
        (void)str_to_i64(words[2], &w->copies);
    } else if (id == EVENT_COPIES_GOOD) {
        (void)str_to_i64(words[1], &w->copies);
        w->told = 0;
    }
}

struct most {
    struct broker_history *history;
    int64_t from_ms, copies;
};

static void add_most(void *arg, struct str key)
{
    enum { STEPS = COPIES_FROM_MS / HISTORY_MINUTE_MS };
    struct most *m = arg;
    int64_t values[STEPS];
    struct err err;
    if (history_read(atomic_load(&m->history->files), key, m->from_ms, HISTORY_MINUTE_MS, values, STEPS, &err))
        return;
    for (int i = 0; i < STEPS; i++)
        m->copies = values[i] > m->copies ? values[i] : m->copies;
}

static int64_t copies_before(struct broker_history *h, struct watch *w, int64_t now)
{
    struct most m = {.history = h, .from_ms = now - now % HISTORY_MINUTE_MS - COPIES_FROM_MS};
    struct history *files = atomic_load(&h->files);
    struct err err;
    if (files)
        (void)history_events(files, now - HISTORY_KEPT_MS, INT64_MAX, recall_copies, w, &err);
    m.copies = w->copies > 1 ? w->copies : 1;
    if (files)
        (void)history_keys(files, STR_LIT("broker.copies "), m.from_ms, now, add_most, &m, &err);
    return m.copies;
}

static void look_at_copies(struct broker_history *h, struct watch *w, int64_t now)
{
    char some[24], all[24];
    if (w->slave)
        return;
    int64_t copies = replicas_in_sync(h->b->replicas), known = replicas_known(h->b->replicas);
    if (w->copies == 0)
        w->copies = copies_before(h, w, now);
    w->copies = known ? known : w->copies;
    replicas_set_usual(h->b->replicas, copies > w->copies ? copies : w->copies);
    if (!has_lasted(w->begun_ms, now, SETTLE_MS)) { /* one that comes and dies meanwhile is missed afterwards */
        w->copies = copies > w->copies ? copies : w->copies;
        return;
    }
    if (copies >= w->copies) {
        w->copies = copies;
        if (w->told)
            broker_history_note(h, now, EVENT_COPIES_GOOD, broker_history_name(h), number(all, copies));
        w->fewer_ms = w->told = 0;
        return;
    }
    w->fewer_ms = w->fewer_ms ? w->fewer_ms : now;
    if (copies == w->told || !has_lasted(w->fewer_ms, now, COPIES_GONE_MS))
        return;
    broker_history_note(h, w->told ? now : w->fewer_ms, EVENT_COPIES, broker_history_name(h), number(some, copies),
                        number(all, w->copies));
    w->told = copies;
}

/* ---- refusals ---- */

static int64_t refused(const struct broker_history *h, int code)
{
    int64_t n = 0;
    for (unsigned i = 0; i < h->b->pool->count; i++)
        n += atomic_load_explicit(&h->b->loops[i]->sends->refused[code], memory_order_relaxed);
    return n;
}

/* Finds the text of a refusal with this code. Clears the texts of all event loops, since a remaining one would be used
 * to explain the next burst of refusals. */
static void find_reason(const struct broker_history *h, int code, char out[SEND_REASON])
{
    char other[SEND_REASON];
    bool found = false;
    for (unsigned i = 0; i < h->b->pool->count; i++)
        found |= send_counts_reason(h->b->loops[i]->sends, (enum refusal_code)code, found ? other : out);
    if (!found)
        snprintf(out, SEND_REASON, "%s", refusal_name((enum refusal_code)code));
}

static void tell_burst(struct broker_history *h, struct burst *u, int64_t now)
{
    char count[24];
    if (u->count == u->told)
        return;
    broker_history_note(h, u->since_ms, EVENT_REFUSED, broker_history_name(h), number(count, u->count),
                        str_from(u->reason));
    u->told = u->count;
    u->told_ms = now;
}

static void look_at_burst(struct broker_history *h, int code, struct burst *u, int64_t now)
{
    int64_t all = refused(h, code), more = all - u->before;
    u->before = all;
    if (more > 0) {
        if (u->since_ms == 0) {
            u->since_ms = now;
            u->count = u->told = 0;
            find_reason(h, code, u->reason);
        }
        if (u->in_role_ms == 0 && has_lasted(h->watch->demoted_ms, now, ROUTES_MS))
            u->in_role_ms = now;
        u->count += more;
        u->last_ms = now;
    }
    if (u->since_ms && (u->told == 0 || (u->count >= 2 * u->told && has_lasted(u->told_ms, now, TOLD_AGAIN_MS))))
        tell_burst(h, u, now);
}

/* Returns whether a refusal with this code is caused by the broker. Other refusals are mistakes of single clients, and
 * their end is not recorded as an event. */
static bool is_own_cause(int code)
{
    return code == REFUSED_SYSTEM_ERROR || code == REFUSED_SYSTEM_BUSY || code == REFUSED_SERVICE_NOT_AVAILABLE ||
           code == REFUSED_SLAVE_NOT_AVAILABLE || code == REFUSED_FLUSH_DISK_TIMEOUT ||
           code == REFUSED_FLUSH_SLAVE_TIMEOUT;
}

static void look_at_refusals(struct broker_history *h, struct watch *w, int64_t now)
{
    const struct burst *lasting = NULL;
    int64_t last_ms = 0;
    bool over = false, goes_on = false;
    for (int code = 0; code < REFUSED_COUNT; code++) {
        struct burst *u = &w->bursts[code];
        look_at_burst(h, code, u, now);
        if (u->since_ms == 0)
            continue;
        /* A refused topic has a finding of its own, whose text follows the cause. */
        if (code == REFUSED_SERVICE_NOT_AVAILABLE && own_trouble_lasts(h->b, TROUBLE_TOPIC_REFUSED)) {
            u->in_role_ms = 0;
            find_reason(h, code, u->reason);
        }
        bool ends = has_lasted(u->last_ms, now, QUIET_MS);
        if (ends)
            tell_burst(h, u, now);
        if (is_own_cause(code)) {
            last_ms = u->last_ms > last_ms ? u->last_ms : last_ms;
            over |= ends;
            goes_on |= !ends;
            lasting = !ends && u->in_role_ms && u->last_ms - u->in_role_ms >= LASTS_MS ? u : lasting;
        }
        if (ends) {
            find_reason(h, code, u->reason);
            u->since_ms = u->in_role_ms = 0;
        }
    }
    if (lasting)
        own_trouble(h->b, TROUBLE_MESSAGES_REFUSED, lasting->reason);
    else
        own_trouble_is_over(h->b, TROUBLE_MESSAGES_REFUSED);
    if (over && !goes_on)
        broker_history_note(h, last_ms, EVENT_NOT_REFUSED, broker_history_name(h));
}

/* ---- groups ---- */

static void tell_group(struct broker_history *h, int64_t at_ms, enum event_id id, struct str group, int64_t *count)
{
    if (++*count <= GROUPS_TOLD)
        broker_history_note(h, at_ms, id, group);
}

static void tell_more_groups(struct broker_history *h, int64_t now, enum event_id id, int64_t *count)
{
    char more[24];
    if (*count > GROUPS_TOLD)
        broker_history_note(h, now, id, broker_history_name(h), number(more, *count - GROUPS_TOLD));
    *count = 0;
}

/* Checks whether a group has consumers. A slave records this, too, in case it becomes master, but only the master
 * writes events. */
static void look_at_group(struct broker_history *h, struct watch *w, struct str group, int64_t now)
{
    struct consumers *c = map_get(&w->groups, group);
    if (consumer_group_live(h->b->consumers, group, NULL)) {
        if (c == NULL && (c = map_value(&w->groups, group, sizeof *c)) == NULL)
            return;
        if (c->told && !w->slave)
            tell_group(h, now, EVENT_GROUP_BACK, group, &w->back);
        *c = (struct consumers){.seen_ms = now};
        return;
    }
    if (c == NULL)
        return;
    c->seen_ms = now;
    if (c->told)
        return;
    c->gone_ms = c->gone_ms ? c->gone_ms : now;
    if (!has_lasted(c->gone_ms, now, CONSUMERS_GONE_MS) || !(w->slave || has_lasted(w->begun_ms, now, SETTLE_MS)))
        return;
    if (!w->slave)
        tell_group(h, c->gone_ms, EVENT_GROUP_LEFT, group, &w->left);
    c->told = true;
}

/* Forgets groups that no longer exist: some programs create a group for each run. */
static void forget_deleted_groups(struct watch *w, int64_t now)
{
    struct str *names = arena_alloc(&w->arena, (w->groups.count + 1) * sizeof *names);
    size_t n = 0;
    for (struct map_slot *s = NULL; names && (s = map_next(&w->groups, s));)
        if (((const struct consumers *)s->value)->seen_ms != now)
            names[n++] = arena_str(&w->arena, s->key);
    for (size_t i = 0; i < n; i++)
        free(map_del(&w->groups, names[i]));
}

static void look_at_groups(struct broker_history *h, struct watch *w, int64_t now)
{
    struct str *names;
    size_t n;
    arena_reset(&w->arena);
    group_names(h->b->groups, &w->arena, &names, &n);
    for (size_t i = 0; i < n; i++)
        if (!group_is_system(names[i]))
            look_at_group(h, w, names[i], now);
    tell_more_groups(h, now, EVENT_GROUPS_LEFT, &w->left);
    tell_more_groups(h, now, EVENT_GROUPS_BACK, &w->back);
    forget_deleted_groups(w, now);
}

/* ---- expired messages ---- */

static bool *expired_of(struct watch *w, struct str group, struct str topic, bool *told)
{
    char text[1024];
    struct str key = str_pair(text, sizeof text, group, '\t', topic);
    if (str_is_null(key))
        return NULL;
    *told = map_get(&w->expired, key) != NULL;
    return map_value(&w->expired, key, sizeof(bool));
}

void watch_expired(struct broker_history *h, int64_t at_ms, struct str group, struct str topic, int64_t count)
{
    char text[24];
    bool told, *still = expired_of(h->watch, group, topic, &told);
    if (still == NULL)
        return;
    *still = true;
    if (!told)
        broker_history_note(h, at_ms, EVENT_EXPIRED, group, topic, number(text, count));
}

void watch_expired_done(struct broker_history *h)
{
    struct watch *w = h->watch;
    arena_reset(&w->arena);
    struct str *over = arena_alloc(&w->arena, (w->expired.count + 1) * sizeof *over);
    size_t n = 0;
    for (struct map_slot *s = NULL; over && (s = map_next(&w->expired, s));) {
        bool *still = s->value;
        if (!*still)
            over[n++] = arena_str(&w->arena, s->key);
        *still = false;
    }
    for (size_t i = 0; i < n; i++)
        free(map_del(&w->expired, over[i]));
}

/* ---- the discard journal ---- */

/* Writes an event for each reason with new records, at most once a minute. A slave leaves that to its master, but
 * is ready to tell what a master that fails may not have told yet. */
static void look_at_discards(struct broker_history *h, struct watch *w, int64_t now)
{
    for (enum discard_reason reason = 0; reason < DISCARD_REASONS; reason++) {
        struct buf what = {0};
        if (!broker_leads(h->b) && w->discarded_ms[reason] < now - 2 * (int64_t)TOLD_AGAIN_MS)
            w->discarded_ms[reason] = now - 2 * (int64_t)TOLD_AGAIN_MS;
        if (!broker_leads(h->b) || !has_lasted(w->discards_told_ms[reason], now, TOLD_AGAIN_MS))
            continue;
        int64_t at_ms = discard_summary(h->b, reason, w->discarded_ms[reason], &what);
        if (at_ms && buf_ok(&what)) {
            broker_history_note(h, at_ms, discard_is_finding(reason) ? EVENT_LOST : EVENT_DISCARDED,
                                broker_history_name(h), buf_str(&what));
            w->discarded_ms[reason] = at_ms;
            w->discards_told_ms[reason] = now;
        }
        buf_free(&what);
    }
}

/* ---- all ---- */

struct recalling {
    const struct broker_history *history;
    struct watch *watch;
};

static void recall(void *arg, int64_t at_ms, struct str line)
{
    const struct recalling *r = arg;
    struct str words[EVENT_WORDS];
    int64_t percent = 0;
    enum event_id id = read_event(line, words);
    if (id == EVENT_DISK || id == EVENT_DISK_GOOD) {
        (void)str_to_i64(words[2], &percent);
        if (str_eq(words[1], broker_history_address(r->history)))
            r->watch->disk = exceeded(r->history, (int)percent);
    } else if (id == EVENT_GROUP_LEFT || id == EVENT_GROUP_BACK) {
        free(map_del(&r->watch->groups, words[0]));
        struct consumers *c = id == EVENT_GROUP_LEFT ? map_value(&r->watch->groups, words[0], sizeof *c) : NULL;
        if (c)
            c->told = true;
    } else if (id == EVENT_EXPIRED) {
        bool told;
        (void)expired_of(r->watch, words[0], words[1], &told);
    }
}

struct watch *watch_new(const struct broker_history *h, int64_t now_ms)
{
    struct watch *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;
    struct history *files = atomic_load(&h->files);
    struct err err;
    w->begun_ms = now_ms;
    for (size_t i = 0; i < DISCARD_REASONS; i++)
        w->discarded_ms[i] = h->b->start_time;
    w->slave = broker_history_is_slave(h);
    if (files == NULL ||
        history_events(files, now_ms - HISTORY_KEPT_MS, INT64_MAX, recall, &(struct recalling){h, w}, &err))
        w->disk = exceeded(h, disk_percent(h));
    return w;
}

void watch_look(struct broker_history *h, int64_t now_ms)
{
    static void (*const looks[])(struct broker_history * h, struct watch * w, int64_t now) = {
        look_at_role, look_at_disk, look_at_copies, look_at_refusals, look_at_groups, look_at_discards};
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++)
        looks[i](h, h->watch, now_ms);
}

void watch_end(struct broker_history *h)
{
    for (int code = 0; code < REFUSED_COUNT; code++)
        if (h->watch->bursts[code].since_ms)
            tell_burst(h, &h->watch->bursts[code], 0);
    memset(h->watch->discards_told_ms, 0, sizeof h->watch->discards_told_ms);
    look_at_discards(h, h->watch, clock_wall_ms());
}

void watch_free(struct watch *w)
{
    if (w == NULL)
        return;
    map_free(&w->groups, free);
    map_free(&w->expired, free);
    arena_free(&w->arena);
    free(w);
}
