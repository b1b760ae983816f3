/* Chooses the queue of a message by a cached route. */
#include "serve/backend/metadata_int.h"

#include "base/javahash.h"

const struct known_broker *entry_next_writer(const struct metadata_entry *f, unsigned next)
{
    const struct known_broker *any = NULL;
    for (size_t i = 0; i < f->member_count; i++) {
        const struct broker_queues *m = &f->members[(next + i) % f->member_count];
        if (!takes_messages(m))
            continue;
        if (!place_is_avoided(atomic_load(&m->broker->master)))
            return m->broker;
        any = any ? any : m->broker;
    }
    return any;
}

/* Turns the number of a queue among all into its id at the member that is returned; member_count: there are fewer queues. */
static unsigned member_with_queue(const struct metadata_entry *f, int32_t *queue_id)
{
    unsigned at = 0;
    for (; at < f->member_count && *queue_id >= f->members[at].writable; at++)
        *queue_id -= f->members[at].writable;
    return at;
}

const struct known_broker *entry_with_queue(const struct metadata_entry *f, int32_t *queue_id)
{
    unsigned at = member_with_queue(f, queue_id);
    if (at < f->member_count)
        return f->members[at].broker;
    *queue_id = -1;
    return NULL;
}

static int32_t seen_by_sdk(const struct broker_queues *q, const struct queue_choice *c)
{
    return c->sdk_counts_brokers ? q->writable > 0 : q->writable;
}

/* Returns the number of the queue among all. */
static int32_t queue_of_sdk(const struct metadata_entry *f, const struct queue_choice *c)
{
    const struct broker_queues *q = f->members;
    int32_t count = 0, first = 0;
    for (size_t i = 0; i < f->member_count; i++)
        count += seen_by_sdk(&q[i], c);
    for (int32_t at = c->sdk_queue(c->key, count); (at -= seen_by_sdk(q, c)) >= 0; q++)
        first += q->writable;
    return first + java_consistent_hash(java_hash(c->key), q->writable);
}

struct queue_holder entry_choose(struct cluster_metadata *m, const struct metadata_entry *f, struct str topic,
                                 const struct queue_choice *c, struct refusal *no)
{
    const struct known_broker *b = NULL;
    int32_t queues = 0, id = -1;
    for (size_t i = 0; i < f->member_count; i++)
        queues += f->members[i].writable;
    bool by_hash = c->rule == CHOOSE_BY_KEY_HASH || (f->has_key_hash && c->rule != CHOOSE_AS_LITE);
    bool is_pinned = f->pinned_count && (by_hash || c->rule == CHOOSE_AS_HTTP);
    int32_t count = is_pinned ? (int32_t)f->pinned_count : queues;
    if (queues == 0 && !(is_pinned && c->rule == CHOOSE_BY_KEY_HASH)) {
        refuse(no, REFUSED_NO_PERMISSION, "no broker takes messages of topic %.*s", STR_ARG(topic));
    } else if (c->rule == CHOOSE_ANY) {
        /* Not in turn: a client that alternates between topics would send each to the same broker. */
        unsigned turn = atomic_fetch_add(&m->next, 1);
        int32_t any = (int32_t)(str_hash(str_make(&turn, sizeof turn)) % (uint64_t)queues);
        b = entry_next_writer(f, member_with_queue(f, &any));
        b = b ? b : entry_with_queue(f, &(int32_t){0}); /* it may be about to have a master */
    } else {
        id = by_hash                    ? route_key_queue(c->key, count)
             : c->rule == CHOOSE_AS_SDK ? queue_of_sdk(f, c)
                                        : java_consistent_hash(java_hash(c->key), count);
        b = is_pinned ? f->pinned[id].broker : entry_with_queue(f, &id);
        id = is_pinned ? f->pinned[id].id : id;
        if (b == NULL)
            refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
                   "the order configuration of topic %.*s has this key at a broker that does not run", STR_ARG(topic));
    }
    return (struct queue_holder){b ? b->name : STR_NULL, id};
}
