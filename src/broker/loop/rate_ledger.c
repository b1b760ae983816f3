#include "broker/loop/rate_ledger.h"

#include "base/map_value.h"
#include "os/clock.h"
#include <pthread.h>
#include <stdlib.h>

enum { OVERDUE_MS = 1500, UNUSED_MS = 5000 };
#define SHARE_LEAST (1.0 / 256)

struct entry {
    struct rate_claim claim;
    int64_t fresh_until_ms;
};

struct account {
    struct map entries; /* broker -> struct entry */
    int64_t reported_ms;
    bool is_open;
};

struct rate_ledger {
    pthread_mutex_t lock;
    struct map accounts; /* group -> struct account */
};

static double least(double a, double b)
{
    return a < b ? a : b;
}

static double part_in(const struct json *claim, const char *name)
{
    double part = json_double(claim, name, 0);
    return part > 0 ? least(part, 1) : 0;
}

struct rate_claim rate_claim_read(const struct json *json)
{
    return (struct rate_claim){part_in(json, "wants"), part_in(json, "has")};
}

void rate_claim_write(struct jw *w, struct str group, struct rate_claim claim)
{
    jw_key(w, group);
    jw_object(w, JW_DOUBLE("wants", claim.wants), JW_DOUBLE("has", claim.has));
}

struct rate_ledger *rate_ledger_new(void)
{
    struct rate_ledger *l = calloc(1, sizeof *l);
    if (l)
        pthread_mutex_init(&l->lock, NULL);
    return l;
}

static void free_account(void *account)
{
    map_free(&((struct account *)account)->entries, free);
    free(account);
}

void rate_ledger_free(struct rate_ledger *l)
{
    if (l == NULL)
        return;
    map_free(&l->accounts, free_account);
    pthread_mutex_destroy(&l->lock);
    free(l);
}

/* Nobody gets more than a common level, which is as high as possible. What is left then is divided evenly. */
static double share_of(const struct account *all, const struct entry *own)
{
    double unclaimed = 1, level = 0, left = 1;
    for (struct map_slot *s = NULL; (s = map_next(&all->entries, s));)
        unclaimed -= s->value == own ? 0 : ((const struct entry *)s->value)->claim.has;
    for (int bit = 0; bit < 16; bit++) {
        double higher = level + 1.0 / (1 << bit), sum = 0;
        for (struct map_slot *s = NULL; sum <= 1 && (s = map_next(&all->entries, s));)
            sum += least(((const struct entry *)s->value)->claim.wants, higher);
        level = sum <= 1 ? higher : level;
        left = sum <= 1 ? 1 - sum : left;
    }
    double count = (double)all->entries.count, smallest = least(SHARE_LEAST, 0.1 / count);
    double share = least(least(own->claim.wants, level) + left / count, unclaimed);
    return share > smallest ? share : smallest;
}

double rate_ledger_report(struct rate_ledger *l, struct str group, struct str broker, struct rate_claim claim)
{
    double share = 0;
    pthread_mutex_lock(&l->lock);
    struct account *all = map_value(&l->accounts, group, sizeof *all);
    struct entry *e = all ? map_value(&all->entries, broker, sizeof *e) : NULL;
    if (e) {
        all->reported_ms = clock_mono_ms();
        *e = (struct entry){claim, all->reported_ms + OVERDUE_MS};
        if (all->is_open)
            share = e->claim.has = share_of(all, e);
    }
    pthread_mutex_unlock(&l->lock);
    return share;
}

size_t rate_ledger_groups(struct rate_ledger *l, struct arena *a, struct ledger_group **out)
{
    size_t n = 0;
    pthread_mutex_lock(&l->lock);
    size_t count = l->accounts.count, unused = count;
    *out = arena_alloc(a, (count + 1) * sizeof **out);
    for (struct map_slot *s = NULL; *out && (s = map_next(&l->accounts, s));) {
        const struct account *all = s->value;
        bool is_used = clock_mono_ms() - all->reported_ms < UNUSED_MS;
        (*out)[is_used ? n++ : --unused] = (struct ledger_group){arena_str(a, s->key), all->is_open};
    }
    while (arena_ok(a) && unused < count)
        free_account(map_del(&l->accounts, (*out)[unused++].name));
    pthread_mutex_unlock(&l->lock);
    return n;
}

size_t rate_ledger_overdue(struct rate_ledger *l, struct str group, struct arena *a, struct str **brokers)
{
    size_t n = 0;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&l->lock);
    const struct account *all = map_get(&l->accounts, group);
    *brokers = all ? arena_alloc(a, (all->entries.count + 1) * sizeof **brokers) : NULL;
    for (struct map_slot *s = NULL; *brokers && (s = map_next(&all->entries, s));)
        if (((const struct entry *)s->value)->fresh_until_ms <= now)
            (*brokers)[n++] = arena_str(a, s->key);
    pthread_mutex_unlock(&l->lock);
    return n;
}

bool rate_ledger_note(struct rate_ledger *l, struct str group, struct str broker, const struct rate_claim *claim)
{
    pthread_mutex_lock(&l->lock);
    struct account *all = map_get(&l->accounts, group);
    struct entry *e = all ? map_value(&all->entries, broker, sizeof *e) : NULL;
    bool is_noted = e != NULL;
    if (e && e->fresh_until_ms <= clock_mono_ms()) {
        if (claim)
            e->claim = *claim;
        else
            free(map_del(&all->entries, broker));
    }
    pthread_mutex_unlock(&l->lock);
    return is_noted;
}

void rate_ledger_open(struct rate_ledger *l, struct str group)
{
    pthread_mutex_lock(&l->lock);
    struct account *all = map_get(&l->accounts, group);
    if (all)
        all->is_open = true;
    pthread_mutex_unlock(&l->lock);
}
