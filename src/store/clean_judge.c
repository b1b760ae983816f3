/* Applies room_rule.h to the censuses of all stores on a disk, and tells the keeper and the broker the result. */
#include "store/clean_disk_int.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/store_int.h"

enum { REPLICA_ROOM_MS = 5000 }; /* for how long a replica's word counts; it repeats that every second */

/* The censuses of the stores that one of them judges together. */
struct joint_census {
    struct map topics;
    int64_t spare;
};

/* Returns false when out of memory. */
static bool add_census(struct joint_census *all, const struct census *c)
{
    all->spare += c->spare;
    for (struct map_slot *slot = NULL; (slot = map_next(&c->topics, slot));) {
        const struct holding *own = slot->value;
        struct holding *t = map_value(&all->topics, slot->key, sizeof *t);
        if (t == NULL)
            return false;
        t->unread += own->unread;
        t->waiting += own->waiting;
        t->failed += own->failed;
        t->promised += own->promised;
        t->read += own->read;
        t->freeable += own->freeable;
    }
    return true;
}

/* Returns false if a census is missing. A store takes none while it copies a file, so its last one counts until then. */
static bool join_censuses(struct joint_census *all, const struct shared_disk *disk)
{
    bool is_whole = true;
    LIST_EACH(m, &disk->members, struct disk_member, node)
        is_whole &= m->census.offsets != OFFSETS_UNKNOWN && add_census(all, &m->census);
    return is_whole;
}

/* Returns false when out of memory. */
static bool judge(struct joint_census *all, const struct room_disk *disk, struct room_verdict *out)
{
    struct holding **topics = calloc(all->topics.count + 1, sizeof(struct holding *));
    size_t n = 0;
    if (topics == NULL)
        return false;
    for (struct map_slot *slot = NULL; (slot = map_next(&all->topics, slot));)
        topics[n++] = slot->value;
    *out = room_judge(topics, n, disk);
    free(topics);
    return true;
}

static int64_t room_in_share(const struct census *c, const struct clean_rules *rules, const struct clean_state *state)
{
    if (state->share == 0)
        return ROOM_UNLIMITED;
    int64_t room = clean_share_capacity(rules, state);
    for (struct map_slot *slot = NULL; (slot = map_next(&c->topics, slot));)
        room -= holding_protected(slot->value);
    return room;
}

/* Publishes the store's census unless that has failed, and sets its member's `judged` and `room`. */
static struct room_verdict judge_with(struct disk_member *own, struct census *c, const struct clean_rules *rules,
                                      const struct clean_state *state)
{
    struct joint_census all = {0};
    struct room_verdict v = {.room = ROOM_UNLIMITED};
    pthread_mutex_lock(&own->disk->judging);
    map_free(c->offsets == OFFSETS_UNKNOWN ? &c->topics : &own->census.topics, free);
    if (c->offsets != OFFSETS_UNKNOWN)
        own->census = *c;
    bool is_whole = join_censuses(&all, own->disk);
    int64_t in_share = room_in_share(&own->census, rules, state);
    const struct room_disk disk = {state->size, clean_capacity(rules, state), all.spare,
                                   min_i64(in_share, clean_disk_replica_room(own)), clean_unused(rules, state)};
    if (!judge(&all, &disk, &v) || !is_whole) {
        v.is_exhausted = false;
        v.keeps_small = true;
    }
    map_free(&own->judged, free);
    own->judged = all.topics;
    own->room = own->census.offsets == OFFSETS_KNOWN && v.is_near ? min_i64(v.room, in_share) : ROOM_UNLIMITED;
    pthread_mutex_unlock(&own->disk->judging);
    return v;
}

/* Only this thread changes `judged`, so it reads that without the lock. Without memory the former refusals stay. */
static void tell_refusals(const struct store *s)
{
    const struct cleaner *c = &s->cleaner;
    struct refused_topic *all = NULL;
    size_t n = 0, cap = 0;
    bool is_whole = true;
    for (struct map_slot *slot = NULL; is_whole && (slot = map_next(&c->member->judged, slot));) {
        const struct holding *t = slot->value;
        if (!t->is_refused)
            continue;
        is_whole = ARRAY_ROOM(all, &cap, n + 1);
        if (is_whole)
            all[n++] = (struct refused_topic){slot->key, t};
    }
    if (is_whole && c->events.refuses)
        c->events.refuses(c->events.arg, all, n);
    free(all);
}

struct disk_verdict clean_disk_judge(struct store *s, const struct clean_rules *rules, const struct clean_state *state,
                                     bool is_forced)
{
    struct disk_member *own = s->cleaner.member;
    struct census census = {0};
    if (state->size > 0)
        census_take(&census, &own->samples, s, state->size);
    struct disk_verdict v = {.keep = KEEP_EARLY, .has_hidden = census.has_hidden};
    v.rule = judge_with(own, &census, rules, state);
    own->has_judged = true;
    tell_refusals(s);

    if (v.rule.keeps_small || !is_forced || state->is_futile)
        v.keep |= KEEP_SMALL;
    const struct log_prospect next = census_prospect(&own->samples, &own->judged, v.rule.keeps_small);
    const struct log_prospect present = census_prospect(&own->samples, &own->judged, v.keep & KEEP_SMALL);
    v.log_gives = present.makes_room || present.has_cleared;
    v.log_would_give = present.makes_room || next.makes_room;
    v.clear_limit = next.clear_limit;
    return v;
}

void clean_disk_acquit(struct store *s)
{
    struct disk_member *own = s->cleaner.member;
    if (!own->has_judged)
        return;
    own->has_judged = false;
    own->room = ROOM_UNLIMITED;
    pthread_mutex_lock(&own->disk->judging);
    map_free(&own->census.topics, free);
    map_free(&own->judged, free);
    own->census = (struct census){0};
    own->judged = (struct map){0};
    pthread_mutex_unlock(&own->disk->judging);
    tell_refusals(s);
}

bool store_topic_is_small(struct store *s, struct str topic)
{
    const struct disk_member *m = s->cleaner.member;
    pthread_mutex_lock(&m->disk->judging);
    const struct holding *t = map_get(&m->judged, topic);
    bool is_small = t == NULL || t->is_small;
    pthread_mutex_unlock(&m->disk->judging);
    return is_small;
}

int64_t store_room(struct store *s)
{
    return s->cleaner.member->room;
}

int64_t clean_disk_replica_room(const struct disk_member *m)
{
    return clock_mono_ms() < m->replica_room_until ? m->replica_room : ROOM_UNLIMITED;
}

void store_note_replica_room(struct store *s, int64_t room)
{
    struct disk_member *m = s->cleaner.member;
    pthread_mutex_lock(&m->disk->lock);
    int64_t least = clean_disk_replica_room(m);
    if (room <= least) {
        m->replica_room = room;
        m->replica_room_until = clock_mono_ms() + REPLICA_ROOM_MS;
    }
    pthread_mutex_unlock(&m->disk->lock);
    if (least == ROOM_UNLIMITED)
        clean_disk_wake(s);
}
