/* Retained messages as the store sees them. It has only one hook, so reads in front of a queue's parts are passed on to
 * the replica whose log is longer, if there is one. */
#include "tier/retained_int.h"

#include "store/queue/consumequeue.h"

/* Returns the offset of the queue's first retained message; INT64_MAX: it has none. */
static int64_t first_of(const struct tier *t, const struct cq *q)
{
    struct row r;
    if (!catalogue_find(t->catalogue, cq_topic(q), cq_id(q), 0, &r))
        return INT64_MAX;
    int64_t first = r.queue->first;
    part_release(r.part);
    return first;
}

static const struct store_tier_hook *replica_of(const struct tier *t)
{
    return atomic_load(&t->retained->replica);
}

static const struct store_tier_hook *holder_of(const struct tier *t, const struct cq *q, int64_t offset)
{
    const struct store_tier_hook *replica = replica_of(t);
    return replica && offset < first_of(t, q) ? replica : &t->older;
}

static enum older_found find(void *arg, struct cq *q, int64_t offset, bool may_wait, struct store_piece *out)
{
    const struct store_tier_hook *h = holder_of(arg, q, offset);
    enum older_found found = h->find(h->arg, q, offset, may_wait, out);
    out->lender = h;
    return found;
}

static enum older_found find_record(void *arg, int64_t physical_offset, struct store_piece *out, uint32_t *index)
{
    const struct store_tier_hook *h = &((struct tier *)arg)->older;
    enum older_found found = h->find_record(arg, physical_offset, out, index);
    if (found == OLDER_NONE && (h = replica_of(arg)) != NULL)
        found = h->find_record(h->arg, physical_offset, out, index);
    out->lender = h;
    return found;
}

static void release(void *arg, struct store_piece *p)
{
    p->lender->release(p->lender->arg, p);
}

static int64_t by_time(void *arg, struct cq *q, int64_t time, bool above)
{
    const struct tier *t = arg;
    const struct store_tier_hook *replica = replica_of(t);
    int64_t own = t->older.by_time(arg, q, time, above), first = first_of(t, q);
    int64_t theirs =
        replica && (own == first || first == INT64_MAX) ? replica->by_time(replica->arg, q, time, above) : -1;
    return theirs >= 0 && theirs < first ? theirs : own;
}

static int64_t time_near(void *arg, struct cq *q, int64_t offset)
{
    const struct store_tier_hook *h = holder_of(arg, q, offset);
    return h->time_near(h->arg, q, offset);
}

static int64_t no_time(void *arg)
{
    return -1; /* the oldest message of the broker is that of its log: only some topics have older ones */
}

static int64_t safe_end(void *arg)
{
    return INT64_MAX; /* struct store_keeper holds the log back */
}

static void comes_back(void *arg, struct str topic)
{
    const struct store_tier_hook *replica = replica_of(arg);
    tier_begin_queues(arg, topic);
    if (replica)
        replica->comes_back(replica->arg, topic);
}

static void forget(void *arg, const struct store_deletion *d)
{
    const struct tier *t = arg;
    if (atomic_load(&t->retained->is_active)) /* retained_activate repeats those before */
        t->older.forget(arg, d);
}

struct store_tier_hook retained_hook(struct retained *r)
{
    return (struct store_tier_hook){r->t,     find,      find_record, release,
                                    by_time,  time_near, no_time,     r->t->older.query,
                                    safe_end, forget,    comes_back,  .each_record = r->t->older.each_record};
}

void retained_set_replica(struct retained *r, const struct store_tier_hook *hook, bool unlisted)
{
    struct tier *t = r->t;
    atomic_store(&r->replica, hook);
    store_set_tier_hook(t->store, &r->hook);
    pthread_mutex_lock(&t->lock);
    t->replica_unlisted = unlisted;
    store_set_older_unknown(t->store, unlisted || !atomic_load(&t->knows_all));
    pthread_mutex_unlock(&t->lock);
}

void retained_set_replica_min(struct retained *r, struct cq *q, int64_t offset)
{
    int64_t first = first_of(r->t, q);
    store_set_older_min(q, offset < first ? offset : first);
}
