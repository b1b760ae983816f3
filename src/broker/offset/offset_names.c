/*
 * Index of the consumer offsets by topic and by group.
 *
 * The entries with the same topic form a ring, and so do those with the same group. One entry of each ring, its leader,
 * is in a hash table. So an entry is added and removed at the same cost if its group has a million others.
 *
 * The hash table grows by one bucket with each new leader: the leaders of one other bucket are divided between the two
 * (linear hashing). The buckets are in chunks, each as large as all before it, so that none is ever copied.
 */
#include "broker/offset/consumer_offset_int.h"

#include <stdlib.h>

enum { FIRST_CHUNK = 16 };

/* ---- buckets ---- */

/* Returns the chunk of a bucket, and sets *at to its place there. */
static size_t chunk_of(size_t bucket, size_t *at)
{
    size_t chunk = 0, begin = 0;
    if (bucket >= FIRST_CHUNK) {
        chunk = (size_t)(64 - __builtin_clzll(bucket / FIRST_CHUNK));
        begin = (size_t)FIRST_CHUNK << (chunk - 1);
    }
    *at = bucket - begin;
    return chunk;
}

static struct offset_entry **bucket_at(const struct shard *s, enum half half, size_t bucket)
{
    size_t at, chunk = chunk_of(bucket, &at);
    return &s->names[chunk][at].first[half];
}

/* Returns the smallest power of two that is not below n. */
static size_t round_up(size_t n)
{
    return n < 2 ? 1 : (size_t)1 << (64 - __builtin_clzll(n - 1));
}

static struct offset_entry **bucket_of(const struct shard *s, enum half half, struct str name)
{
    size_t all = round_up(s->buckets), bucket = str_hash(name) & (all - 1);
    return bucket_at(s, half, bucket < s->buckets ? bucket : bucket - all / 2);
}

/* Adds a bucket. If out of memory, the others get longer chains. */
static void add_bucket(struct shard *s)
{
    size_t at, chunk = chunk_of(s->buckets, &at);
    if (s->names[chunk] == NULL)
        s->names[chunk] = calloc((size_t)FIRST_CHUNK << (chunk ? chunk - 1 : 0), sizeof *s->names[chunk]);
    if (s->names[chunk] == NULL)
        return;
    size_t added = s->buckets++, all = round_up(s->buckets);
    for (enum half half = 0; added && half < HALVES; half++) {
        struct offset_entry **from = bucket_at(s, half, added - all / 2), **to = bucket_at(s, half, added);
        while (*from) {
            struct offset_entry *e = *from;
            if ((str_hash(offset_entry_half(e, half)) & (all - 1)) != added) {
                from = &e->of[half].chain;
                continue;
            }
            *from = e->of[half].chain;
            e->of[half].chain = *to;
            *to = e;
        }
    }
}

/* ---- entries ---- */

/* Returns the leader of the entries with this topic or group, or NULL. */
static struct offset_entry *leader_of(const struct shard *s, enum half half, struct str name)
{
    struct offset_entry *e = s->buckets ? *bucket_of(s, half, name) : NULL; /* there may be no entries yet */
    while (e && !str_eq(offset_entry_half(e, half), name))
        e = e->of[half].chain;
    return e;
}

static void link_entry(struct shard *s, enum half half, struct offset_entry *e)
{
    struct str name = offset_entry_half(e, half);
    struct offset_entry *leader = leader_of(s, half, name);
    struct offset_links *own = &e->of[half];
    if (leader) {
        *own = (struct offset_links){leader->of[half].next, leader, e};
        own->next->of[half].previous = e;
        leader->of[half].next = e;
        return;
    }
    struct offset_entry **bucket = bucket_of(s, half, name);
    *own = (struct offset_links){e, e, *bucket};
    *bucket = e;
    s->leaders[half]++;
}

bool offset_names_add(struct shard *s, struct offset_entry *e)
{
    if (s->leaders[HALF_TOPIC] >= s->buckets || s->leaders[HALF_GROUP] >= s->buckets)
        add_bucket(s);
    if (s->buckets == 0)
        return false;
    for (enum half half = 0; half < HALVES; half++)
        link_entry(s, half, e);
    return true;
}

/* Removes an entry from the chain of its bucket. next: the leader in its place, or NULL. */
static void replace_leader(struct shard *s, enum half half, struct offset_entry *e, struct offset_entry *next)
{
    struct offset_entry **at = bucket_of(s, half, offset_entry_half(e, half));
    while (*at != e)
        at = &(*at)->of[half].chain;
    *at = next ? next : e->of[half].chain;
    if (next)
        next->of[half].chain = e->of[half].chain;
    else
        s->leaders[half]--;
}

void offset_names_remove(struct shard *s, struct offset_entry *e)
{
    for (enum half half = 0; half < HALVES; half++) {
        const struct offset_links *own = &e->of[half];
        if (own->chain != e)
            replace_leader(s, half, e, own->next == e ? NULL : own->next);
        own->next->of[half].previous = own->previous;
        own->previous->of[half].next = own->next;
    }
}

void offset_names_free(struct shard *s)
{
    for (size_t i = 0; i < OFFSET_CHUNKS; i++)
        free(s->names[i]);
}

/* ---- topics of a group, groups of a topic ---- */

/* Doubles the array if it is full. Returns false if out of memory. */
static bool make_room(struct arena *a, struct str **names, size_t n, size_t *cap)
{
    if (n < *cap)
        return true;
    struct str *more = arena_alloc(a, 2 * *cap * sizeof *more);
    if (more == NULL)
        return false;
    memcpy(more, *names, n * sizeof *more);
    *names = more;
    *cap *= 2;
    return true;
}

/* Lists the groups of a topic (HALF_TOPIC) or the topics of a group (HALF_GROUP). */
static void others_of(struct offset_manager *m, enum half half, struct str name, bool runs, struct arena *a,
                      struct str **names, size_t *n)
{
    enum half other = half == HALF_TOPIC ? HALF_GROUP : HALF_TOPIC;
    size_t cap = 16;
    *n = 0;
    *names = arena_alloc(a, cap * sizeof **names);
    for (struct shard *s = NULL; *names && (s = offset_next_shard(m, s));) {
        const struct offset_entry *leader = leader_of(s, half, name);
        for (const struct offset_entry *e = leader; e; e = e->of[half].next == leader ? NULL : e->of[half].next)
            if (offset_entry_has_begun(e) && str_starts(offset_entry_group(e), STR_LIT(OFFSET_RUN_PREFIX)) == runs &&
                make_room(a, names, *n, &cap))
                (*names)[(*n)++] = arena_str(a, offset_entry_half(e, other));
    }
}

void offset_topics_of(struct offset_manager *m, struct str group, struct arena *a, struct str **names, size_t *n)
{
    others_of(m, HALF_GROUP, group, false, a, names, n);
}

void offset_groups_of(struct offset_manager *m, struct str topic, struct arena *a, struct str **names, size_t *n)
{
    others_of(m, HALF_TOPIC, topic, false, a, names, n);
}

void offset_runs_of(struct offset_manager *m, struct str topic, struct arena *a, struct str **names, size_t *n)
{
    others_of(m, HALF_TOPIC, topic, true, a, names, n);
}

static void delete_all(struct offset_manager *m, enum half half, struct str name)
{
    for (struct shard *s = NULL; (s = offset_next_shard(m, s));) {
        struct offset_entry *e;
        while ((e = leader_of(s, half, name)) != NULL)
            offset_drop(m, s, e);
    }
}

void offset_delete_group(struct offset_manager *m, struct str group)
{
    delete_all(m, HALF_GROUP, group);
}

void offset_delete_topic(struct offset_manager *m, struct str topic)
{
    delete_all(m, HALF_TOPIC, topic);
}
