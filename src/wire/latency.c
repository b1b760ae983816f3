/* Each loop has a table of its own, so counting needs no lock; readers add up the tables of all loops. */
#include "wire/latency.h"

#include "net/loop.h"

#include <stdatomic.h>
#include <stdlib.h>

enum { SLOTS = 256 }; /* kinds of answers that a loop can count; further ones are left out */

const int32_t latency_limits_ms[LATENCY_BUCKETS - 1] = {1, 3, 5, 7, 10, 100, 1000, 2000, 3000};

/* Latencies of one kind of answer, counted by one loop. Other threads may read the key once `used` is set. */
struct slot {
    atomic_bool used;
    struct latency_key key;
    _Atomic int64_t counts[LATENCY_BUCKETS], sum_ms;
};

struct latencies {
    _Atomic(struct slot *) loops[NET_MAX_LOOPS]; /* SLOTS for each loop, allocated with its first request */
};

static bool same_key(const struct latency_key *a, const struct latency_key *b)
{
    return a->request == b->request && a->answer == b->answer && a->oneway == b->oneway && a->held == b->held &&
           a->is_http == b->is_http;
}

static void add_latency(_Atomic int64_t *to, int64_t n)
{
    atomic_store_explicit(to, atomic_load_explicit(to, memory_order_relaxed) + n, memory_order_relaxed);
}

static struct slot *find_slot(struct slot *all, const struct latency_key *k)
{
    size_t i = ((uintptr_t)k->request >> 3) + (size_t)(uint32_t)k->answer * 31 + k->oneway + 2 * k->held;
    for (size_t tries = 0; tries < SLOTS; tries++, i++) {
        struct slot *s = &all[i % SLOTS];
        if (atomic_load_explicit(&s->used, memory_order_relaxed)) {
            if (same_key(&s->key, k))
                return s;
            continue;
        }
        s->key = *k;
        atomic_store_explicit(&s->used, true, memory_order_release);
        return s;
    }
    return NULL;
}

void latency_count(struct latencies *l, unsigned loop, const struct latency_key *k, int64_t ms)
{
    struct slot *all = atomic_load_explicit(&l->loops[loop], memory_order_relaxed);
    if (all == NULL) {
        all = calloc(SLOTS, sizeof *all);
        if (all == NULL)
            return;
        atomic_store_explicit(&l->loops[loop], all, memory_order_release);
    }
    struct slot *s = find_slot(all, k);
    int bucket = 0;
    while (bucket < LATENCY_BUCKETS - 1 && ms > latency_limits_ms[bucket])
        bucket++;
    if (s) {
        add_latency(&s->counts[bucket], 1);
        add_latency(&s->sum_ms, ms);
    }
}

static void merge_slot(struct latency *all, size_t *n, struct slot *s)
{
    struct latency *to = all;
    while (to < all + *n && !same_key(&to->key, &s->key))
        to++;
    if (to == all + *n) {
        if (*n == SLOTS)
            return;
        *to = (struct latency){.key = s->key};
        ++*n;
    }
    for (int i = 0; i < LATENCY_BUCKETS; i++)
        to->counts[i] += atomic_load_explicit(&s->counts[i], memory_order_relaxed);
    to->sum_ms += atomic_load_explicit(&s->sum_ms, memory_order_relaxed);
}

struct latency *latencies_read(struct latencies *l, struct arena *a, size_t *n)
{
    struct latency *all = arena_alloc(a, SLOTS * sizeof *all);
    *n = 0;
    for (size_t loop = 0; all && loop < NET_MAX_LOOPS; loop++) {
        struct slot *slots = atomic_load_explicit(&l->loops[loop], memory_order_acquire);
        for (size_t i = 0; slots && i < SLOTS; i++)
            if (atomic_load_explicit(&slots[i].used, memory_order_acquire))
                merge_slot(all, n, &slots[i]);
    }
    return all;
}

struct latencies *latencies_new(void)
{
    return calloc(1, sizeof(struct latencies));
}

void latencies_free(struct latencies *l)
{
    for (size_t i = 0; l && i < NET_MAX_LOOPS; i++)
        free(atomic_load(&l->loops[i]));
    free(l);
}
