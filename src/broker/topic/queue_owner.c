#include "broker/topic/queue_owner.h"

#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"
#include "model/logic_queue.h"
#include "model/mirrored.h"
#include "model/queue_places.h"

static bool has_moved_queues(const struct topic *t)
{
    return atomic_load_explicit(&t->mapping, memory_order_relaxed) ||
           atomic_load_explicit(&t->places, memory_order_relaxed);
}

static bool is_writable(const struct topic *t)
{
    return atomic_load_explicit(&t->perm, memory_order_relaxed) & PERM_WRITE;
}

static bool is_ordinary(const struct topic *t)
{
    return t && !has_moved_queues(t) && is_writable(t) && !atomic_load_explicit(&t->closed, memory_order_relaxed) &&
           atomic_load_explicit(&t->mirror_role, memory_order_relaxed) <= MIRROR_HOME;
}

static bool not_master(struct refusal *no)
{
    return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker is a slave: messages go to its master") ||
           owned_by(no, OWNER_MASTER);
}

static bool moved_to(struct refusal *no, struct queue_holder holder)
{
    no->holder = holder;
    return owned_by(no, str_is_null(holder.broker) ? OWNER_NOBODY : OWNER_BROKER);
}

/* ---- sends ---- */

/* Returns whether an administrator has removed the topic's write permission and producers do not know that yet. Half
 * messages stay, because their producers will end the transaction on this broker, and so do those of ordered topics. */
static bool is_drained(const struct topic *t, const struct owner_query *q)
{
    return !is_writable(t) && !q->stays_here && !q->is_half && !t->system && !t->retry && !atomic_load(&t->order) &&
           atomic_load(&t->messages) != TOPIC_FIFO && !has_moved_queues(t);
}

/* Returns whether only a mirror may write to the queue. A topic that is mirrored both ways has write queues, too. */
static bool is_for_copies(const struct topic *t, int32_t queue_id)
{
    return atomic_load_explicit(&t->mirror_role, memory_order_relaxed) == MIRROR_COPY &&
           (queue_id > 0 ? queue_id : 0) >= atomic_load_explicit(&t->write_queues, memory_order_relaxed);
}

static bool find_moved(const struct broker *b, struct topic *t, const struct owner_query *q, struct queue_at *at,
                       struct refusal *no)
{
    const struct queue_places *places = atomic_load(&t->places);
    struct str own = str_from(b->conf->brokerName);
    bool is_of_client = q->queue.kind != QUEUE_PLACED;
    if (places && is_of_client) {
        topic_sought(t);
        if (q->is_half) /* its producer will end the transaction here */
            return true;
    }
    *at = (struct queue_at){0};
    bool found = queue_find(t, own, q->queue, q->random, at);
    at->is_mapped = true;
    if (found && at->is_here)
        return true;
    if (places == NULL)
        refuse(no, REFUSED_NOT_LEADER_FOR_QUEUE, "%.*s-%d does not exit in request process of current broker %.*s",
               STR_ARG(t->name), q->queue.id, STR_ARG(own));
    else if (!found && is_of_client)
        refuse(no, REFUSED_INVALID_PARAMETER, "request queueId[%d] is illegal, the topic %.*s has %zu queues",
               q->queue.id, STR_ARG(t->name), places->count);
    else
        refuse(no, REFUSED_NOT_LEADER_FOR_QUEUE, "queue %d of topic %.*s has moved to another broker", q->queue.id,
               STR_ARG(t->name));
    return moved_to(no, at->holder);
}

/* The tables of a slave may be outdated, so it leaves the decision to its master. But only this process knows what an index
 * among all queues of the topic means. */
static bool send_to_master(const struct broker *b, struct topic *t, const struct owner_query *q, struct queue_at *at,
                           struct refusal *no)
{
    if (t && q->queue.kind == QUEUE_OF_TOPIC && !find_moved(b, t, q, at, no))
        return false;
    not_master(no);
    no->holder.queue_id = at->is_mapped ? at->holder.queue_id : -1;
    return false;
}

static bool owns_send(const struct broker *b, struct topic *t, const struct owner_query *q, struct queue_at *at,
                      struct refusal *no)
{
    if (atomic_load(&t->mirror_role) >= MIRROR_CLOSING)
        return refuse(
                   no, REFUSED_SERVICE_NOT_AVAILABLE,
                   "topic %s takes no messages in this region: its primary region is another one, or is being switched",
                   t->name.ptr) ||
               owned_by(no, OWNER_OTHER_REGION);
    if (is_for_copies(t, q->queue.id))
        return refuse(
                   no, REFUSED_SERVICE_NOT_AVAILABLE,
                   "topic %s takes no messages in this queue, which is a copy of one in another region: send them there",
                   t->name.ptr) ||
               owned_by(no, OWNER_NOBODY);
    if (atomic_load(&t->closed))
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "topic %s is being deleted", t->name.ptr) ||
               owned_by(no, OWNER_NOBODY);
    if (is_drained(t, q)) {
        topic_sought(t);
        return refuse(no, REFUSED_SYSTEM_BUSY, "topic %s takes no new messages on this broker", t->name.ptr) ||
               owned_by(no, OWNER_ANY_OTHER);
    }
    return !has_moved_queues(t) || find_moved(b, t, q, at, no);
}

/* ---- pulls and pops ---- */

static bool owns_read(const struct topic *t, const struct owner_query *q, struct queue_at *at, struct refusal *no)
{
    const struct topic_queue_mapping *m = atomic_load_explicit(&t->mapping, memory_order_acquire);
    /* Tools and mirrors may read a topic whose primary region is another one. */
    if (!mirror_serves_consumers(atomic_load(&t->mirror_role)) && !group_is_system(q->group))
        return refuse(no, REFUSED_NO_PERMISSION,
                      "topic %s " MIRROR_NO_CONSUMERS ": its primary region is another one, or is being switched",
                      t->name.ptr) ||
               owned_by(no, OWNER_OTHER_REGION);
    if (m == NULL || q->queue.kind == QUEUE_OF_BROKER)
        return true;
    at->mapping = m;
    at->hosted = logic_queue(m, q->queue.id);
    return (logic_queue_leader(m, at->hosted) && segment_at(at->hosted, 0)) ||
           refuse(no, REFUSED_NOT_LEADER_FOR_QUEUE,
                  "%.*s-%d cannot find mapping item in request process of current broker %.*s", STR_ARG(m->topic),
                  q->queue.id, STR_ARG(m->bname)) ||
           moved_to(no, logic_queue_holder(m, at->hosted, false));
}

bool queue_owner(const struct broker *b, struct topic *t, const struct owner_query *q, struct queue_at *at,
                 struct refusal *no)
{
    enum broker_role role = broker_role(b);
    *at = (struct queue_at){.is_here = true, .holder.queue_id = q->queue.id};
    if (__builtin_expect(role == BROKER_MASTER && is_ordinary(t), 1))
        return true;
    if (q->use == USE_SEND && role != BROKER_MASTER)
        return send_to_master(b, t, q, at, no);
    /* What is popped here now would not be handed over. A slave is asked only if it has no master. */
    if (q->use == USE_POP && role == BROKER_RESIGNING)
        return not_master(no);
    return t == NULL || (q->use == USE_SEND ? owns_send(b, t, q, at, no) : owns_read(t, q, at, no));
}
