/* Applies room_rule.h to the censuses of all stores on a disk, and tells the keeper and the broker who pays. */
#include "store/clean_disk_int.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "os/clock.h"
#include "store/store_int.h"

enum {
    RECENT_MS = 30000,  /* for how long a census counts; a store takes none while it copies a file */
    ALLOWED_MS = 10000, /* for how long store_allow_discards counts */
};

/* The censuses of the stores that one of them judges together. */
struct joint_census {
    struct map topics;
    int64_t spare;
    struct new_sample *newest;
    size_t n_newest, cap;
};

/* Returns false when out of memory. is_own_guess: the store that judges has only assumed its offsets. */
static bool add_census(struct joint_census *all, const struct census *c, bool is_own_guess)
{
    /* No store loses messages because another one only assumes that its messages are unread. */
    bool counts_as_held = c->offsets == OFFSETS_KNOWN || is_own_guess;
    all->spare += c->spare;
    for (struct map_slot *slot = NULL; (slot = map_next(&c->topics, slot));) {
        const struct holding *own = slot->value;
        struct holding *t = map_value(&all->topics, slot->key, sizeof *t);
        if (t == NULL)
            return false;
        t->stored += own->stored;
        t->read += own->read;
        if (!counts_as_held)
            continue;
        t->held += own->held;
        t->backlog += own->backlog;
        t->waiting += own->waiting;
        t->byte_ms += own->byte_ms;
    }
    if (!ARRAY_ROOM(all->newest, &all->cap, all->n_newest + CENSUS_NEWEST))
        return false;
    memcpy(all->newest + all->n_newest, c->newest, c->n_newest * sizeof *c->newest);
    all->n_newest += c->n_newest;
    return true;
}

/* Returns false if a census is missing. */
static bool join_censuses(struct joint_census *all, const struct disk_member *own, int64_t size)
{
    bool is_whole = true;
    LIST_EACH(m, &own->disk->members, struct disk_member, node) {
        if (m->seen_ms == 0) /* it rebuilds its queues, and all that it has may be read */
            all->spare += size;
        else if (m->census.offsets == OFFSETS_UNKNOWN || clock_mono_ms() - m->census_ms > RECENT_MS)
            is_whole = false;
        else
            is_whole &= add_census(all, &m->census, own->census.offsets == OFFSETS_ASSUMED);
    }
    return is_whole;
}

static int newest_first(const void *a, const void *b)
{
    return i64_order(&((const struct new_sample *)b)->time, &((const struct new_sample *)a)->time);
}

/* Returns false when out of memory. */
static bool judge(struct joint_census *all, int64_t size, struct room_verdict *out)
{
    struct holding **topics = calloc(all->topics.count + 1, sizeof(struct holding *));
    size_t n = 0;
    if (topics == NULL)
        return false;
    for (struct map_slot *slot = NULL; (slot = map_next(&all->topics, slot));)
        topics[n++] = slot->value;
    if (all->n_newest)
        qsort(all->newest, all->n_newest, sizeof *all->newest, newest_first);
    int64_t left = size / ROOM_NEWEST_PARTS;
    for (size_t i = 0; i < all->n_newest && left > 0; left -= all->newest[i++].bytes) {
        struct holding *t = census_find(&all->topics, all->newest[i].topic);
        if (t)
            t->newest += all->newest[i].bytes;
    }
    *out = room_judge(topics, n, all->spare, size);
    free(topics);
    return true;
}

/* Publishes the store's census, and sets its member's `judged`. While a census is missing, nobody pays. share: the store has
 * filled its share of the disk, of this size; 0: the whole disk counts. */
static struct room_verdict judge_with(struct disk_member *own, const struct census *c, int64_t size, int64_t share)
{
    struct joint_census all = {.spare = share}; /* the disk has room, so only a flood or a backlog pays for a share */
    struct room_verdict v;
    pthread_mutex_lock(&own->disk->judging);
    map_free(&own->census.topics, free);
    own->census = *c;
    own->census_ms = clock_mono_ms();
    bool is_whole = share ? add_census(&all, c, true) : join_censuses(&all, own, size);
    if (!judge(&all, share ? share : size, &v) || !is_whole)
        v = (struct room_verdict){.keeps_small = true};
    map_free(&own->judged, free);
    own->judged = all.topics;
    own->kept_backlog = v.kept_backlog;
    own->has_payer = v.someone_pays;
    pthread_mutex_unlock(&own->disk->judging);
    free(all.newest);
    return v;
}

struct disk_verdict clean_disk_judge(struct store *s, const struct clean_rules *rules, const struct clean_state *state,
                                     bool is_forced)
{
    struct cleaner *c = &s->cleaner;
    struct disk_member *own = c->member;
    struct census census = {0};
    if (state->size > 0)
        census_take(&census, &own->samples, s, state->size);
    bool only_share = clean_lacks_room(rules, state) && !clean_disk_lacks_room(rules, state);
    int64_t share = only_share ? state->size / max_i64(s->conf.replicasPerDiskPartition, 1) + 1 : 0;
    struct disk_verdict v = {judge_with(own, &census, state->size, share), KEEP_HELD, census.has_hidden};

    int64_t now = clock_mono_ms();
    if (v.rule.keeps_small || !is_forced || state->is_futile)
        v.keep |= KEEP_SMALL;
    if (is_forced && v.rule.someone_pays && c->keeper && !state->is_futile) {
        v.keep |= KEEP_NO_PAYER;
        c->pays_until = now + AHEAD_MS;
        if (v.rule.waiting_pays)
            c->wants_discards_until = now + AHEAD_MS;
    }
    bool discards = now < c->wants_discards_until && now < c->discards_until;
    const struct log_prospect next =
        census_prospect(&own->samples, &own->judged, KEEP_NO_PAYER | (v.rule.keeps_small ? KEEP_SMALL : 0), discards);
    const struct log_prospect present = census_prospect(&own->samples, &own->judged, v.keep, discards);
    v.log_gives = present.makes_room || present.has_cleared;
    v.log_would_give = present.makes_room || next.makes_room;
    v.clear_limit = next.clear_limit;
    return v;
}

static struct holding judged_topic(struct store *s, struct str topic)
{
    const struct disk_member *m = s->cleaner.member;
    pthread_mutex_lock(&m->disk->judging);
    const struct holding *found = census_find(&m->judged, str_hash(topic));
    const struct holding t = found ? *found : (struct holding){.is_small = true};
    pthread_mutex_unlock(&m->disk->judging);
    return t;
}

bool store_topic_pays(struct store *s, struct str topic)
{
    return s->cleaner.is_urgent && s->conf.cleanFileForciblyEnable && judged_topic(s, topic).pays;
}

bool store_has_payer(struct store *s)
{
    return s->cleaner.is_urgent && s->conf.cleanFileForciblyEnable && s->cleaner.member->has_payer;
}

bool store_topic_is_small(struct store *s, struct str topic)
{
    return judged_topic(s, topic).is_small;
}

bool store_loses_to_flood(struct store *s, struct str topic)
{
    return clock_mono_ms() < s->cleaner.pays_until && store_topic_pays(s, topic);
}

bool store_wants_discards(struct store *s)
{
    return s->cleaner.is_urgent && clock_mono_ms() < s->cleaner.wants_discards_until;
}

void store_allow_discards(struct store *s)
{
    int64_t now = clock_mono_ms();
    if (atomic_exchange(&s->cleaner.discards_until, now + ALLOWED_MS) <= now)
        clean_disk_wake(s);
}

bool store_floods_with_waiting(struct store *s, struct str topic)
{
    return store_wants_discards(s) && clock_mono_ms() < s->cleaner.discards_until && s->conf.cleanFileForciblyEnable &&
           judged_topic(s, topic).loses_waiting;
}
