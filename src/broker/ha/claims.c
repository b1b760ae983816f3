#include "broker/ha/claims.h"

#include "base/javahash.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop_records/pop_log.h"
#include "broker/pop_records/pop_record.h"
#include "broker/topic/topic_manager.h"
#include "message/pending.h"

enum { AT_ONCE = 256 };

struct read_search {
    struct broker *b;
    struct str topic;
    claim_fn *fn;
    void *arg;
    struct store_window window;
    struct arena arena;
    bool is_unknown;
};

static void add_queue(void *arg, struct cq *q)
{
    struct read_search *u = arg;
    struct str *groups;
    size_t n;
    arena_reset(&u->arena);
    offset_groups_of(u->b->offsets, cq_topic(q), &u->arena, &groups, &n);
    u->is_unknown |= !arena_ok(&u->arena);
    for (size_t i = 0; !u->is_unknown && i < n; i++) {
        if ((cq_id(q) == PENDING_DUE_QUEUE) != str_eqz(groups[i], MIRROR_LATE_GROUP))
            continue;
        int64_t offset = offset_query(u->b->offsets, groups[i], cq_topic(q), cq_id(q));
        /* An offset beyond the end is not of these messages. */
        u->fn(u->arg, &(struct claim){q, groups[i], offset < 0 || offset > cq_next(q) ? 0 : offset, CLAIM_HOLDS});
    }
}

static void add_pop(struct read_search *u, enum read_verdict found, const struct msg_view *v)
{
    struct pop_record r;
    const struct pop_key *k = &r.checkpoint.key;
    arena_reset(&u->arena);
    enum pop_record_type type =
        found == READ_FOUND ? pop_record_read(&v->m, &u->arena, str_from(u->b->conf->brokerName), &r) : POP_RECORD_NONE;
    u->is_unknown |= read_must_wait(found) || type == POP_RECORD_NO_MEMORY;
    if (type != POP_RECORD_CHECKPOINT || r.checkpoint.count == 0 || k->elsewhere)
        return;
    const struct cq *q = store_queue(u->b->store, k->topic, k->queue_id, false);
    if (q && (u->topic.ptr == NULL || str_eq(u->topic, k->topic)))
        u->fn(u->arg, &(struct claim){q, k->group, k->start_offset, CLAIM_HOLDS});
}

static void add_pops(void *arg, struct cq *q)
{
    struct read_search *u = arg;
    struct store *s = u->b->store;
    struct store_entry e[AT_ONCE];
    struct msg_view v;
    int64_t at = max_i64(offset_query(u->b->offsets, STR_LIT(REVIVE_GROUP), cq_topic(q), cq_id(q)) + 1, cq_min(q));
    for (int64_t end = cq_next(q); at < end && !u->is_unknown;) {
        size_t n = 0;
        if (at >= cq_max(q))
            add_pop(u, store_read_unconfirmed(s, q, at, &u->window, &v), &v);
        else
            u->is_unknown = read_must_wait(store_entries(s, q, at, e, AT_ONCE, &n));
        for (size_t i = 0; i < n; i++)
            if (e[i].tags_code != java_hash(STR_LIT("ack")) && e[i].tags_code != java_hash(STR_LIT("bAck")))
                add_pop(u, store_read_next(s, e[i].physical_offset, &u->window, &v), &v);
        at += max_i64((int64_t)n, 1);
    }
}

enum read_offsets claims_each(struct broker *b, struct str topic, claim_fn *fn, void *arg)
{
    struct read_search u = {b, topic, fn, arg};
    const struct topic *revive = b->pop ? b->pop->revive_topic : NULL;
    if (revive == NULL)
        return OFFSETS_UNKNOWN;
    /* A replica that was away may have missed a reset or a new group. It must not wait: it gets the offsets only with the
     * log, for which it may lack the room. */
    if (!broker_leads(b) && !offset_were_copied(b->offsets))
        return OFFSETS_ASSUMED;
    /* In this order: a pop that has moved an offset has its record by now. */
    if (topic.ptr)
        store_each_queue_of(b->store, topic, add_queue, &u);
    else
        store_each_queue(b->store, add_queue, &u);
    store_each_queue_of(b->store, revive->name, add_pops, &u);
    store_window_free(&u.window);
    arena_free(&u.arena);
    return u.is_unknown ? OFFSETS_UNKNOWN : OFFSETS_KNOWN;
}
