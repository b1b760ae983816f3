/* Common steps of pops from queues and from lite topics: beginning, waiting, ending. */
#include "broker/pop_records/pop_op.h"

#include "broker/access/master_lease.h"
#include "broker/access/rebuilding.h"
#include "broker/grant/grant_log.h"
#include "broker/group/consume_check.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/read_hold.h"
#include "broker/topic/queue_owner.h"
#include "model/times.h"

#include <stdlib.h>

static bool is_alive(struct queue_read *q)
{
    struct pop_op *p = LIST_ENTRY(q, struct pop_op, read);
    return p->face->alive(p);
}

/* An ordered pop locks its queue, which a master must not do if it may have a successor. */
static bool lacks_lease(const struct broker *b, const struct topic *t, bool order)
{
    return (order || atomic_load_explicit(&t->messages, memory_order_relaxed) == TOPIC_LITE) && broker_is_master(b) &&
           !master_lease_holds(b);
}

/* If a permission or the role of this broker has changed, the consumer has to pop again. That request is
 * refused, or forwarded to the new master. */
static void run_again(struct queue_read *q)
{
    struct pop_op *p = LIST_ENTRY(q, struct pop_op, read);
    enum broker_role role = broker_role(p->bl->broker);
    if (atomic_load(&p->bl->broker->is_stopping) || consume_rights(p->bl->broker) != q->rights || role != p->role ||
        role == BROKER_RESIGNING || lacks_lease(p->bl->broker, p->topic, p->order))
        pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
    else
        p->run(p);
}

static void drop(struct queue_read *q)
{
    pop_end(LIST_ENTRY(q, struct pop_op, read), NULL);
}

static const struct read_ops pop_read_ops = {is_alive, run_again, drop};

bool pop_check_owner(const struct broker *b, struct topic *t, const struct pop_args *a, struct refusal *no)
{
    const struct owner_query query = {USE_POP, {a->queue_id, QUEUE_OF_BROKER}, a->group};
    struct queue_at at;
    if (atomic_load(&b->is_stopping))
        return queue_read_refuse_at_stop(no);
    return replicas_agree(b, no) && consume_check_topic(t, a->topic, no) && queue_owner(b, t, &query, &at, no) &&
           (!a->order || grants_are_known(b, no)) && (!lacks_lease(b, t, a->order) || master_grants_locks(b, no));
}

bool pop_check_times(const struct pop_args *a, struct refusal *no)
{
    return time_check("bornTime", a->born_time, no) && time_check("pollTime", a->poll_ms, no) &&
           time_check("invisibleTime", a->invisible_ms, no);
}

bool pop_op_begin(struct pop_op *p, struct broker_loop *bl, const struct pop_args *a, int64_t born,
                  void (*run)(struct pop_op *p), struct refusal *no)
{
    p->attempt = str_is_null(a->attempt) ? NULL : str_dupz(a->attempt);
    p->client_id = str_is_null(a->client_id) ? NULL : str_dupz(a->client_id);
    if ((p->attempt == NULL && !str_is_null(a->attempt)) || (p->client_id == NULL && !str_is_null(a->client_id))) {
        free(p->attempt);
        free(p->client_id);
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a pop");
    }
    p->run = run;
    p->bl = bl;
    p->role = broker_role(bl->broker);
    p->free_at = INT64_MAX;
    p->read.bl = bl;
    queue_read_init(&p->read, &pop_read_ops);
    p->read.max_count = p->max_count = a->max_count > 0 || pop_only_begins(a) ? (uint32_t)a->max_count : 1;
    p->read.max_bytes = (uint32_t)bl->broker->store_conf->maxTransferBytesOnMessageInMemory;
    p->invisible_ms = a->invisible_ms;
    p->expires = a->poll_ms > 0 ? born + a->poll_ms : 0;
    return true;
}

void pop_reserve(struct pop_op *p)
{
    if (p->body.len < sizeof *p) /* a waiting pop takes as much */
        return;
    net_output_reserve(p->read.conn, (int64_t)p->body.len - p->reserved);
    p->reserved = (int64_t)p->body.len;
}

void pop_read_later(struct pop_op *p)
{
    if (read_is_held(&p->read) && p->held_until == 0)
        p->held_until = p->expires ? p->expires - POP_EARLY_MS : p->pop_time + read_hold_brief_ms(&p->read);
    if (read_is_held(&p->read) ? !read_hold_wait(&p->read, p->held_until - p->pop_time)
                               : !queue_read_later(&p->read, p->expires - p->pop_time))
        pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
}

enum refusal_code pop_wait(struct pop_op *p, struct list *before, atomic_int *all, atomic_int *same,
                           read_leave_fn *leave)
{
    const struct broker_conf *conf = p->bl->broker->conf;
    int64_t left = pop_time_left(p), blocked = p->free_at > p->pop_time ? p->free_at - p->pop_time : 1;
    if (left <= 0)
        return REFUSED_POLLING_TIMEOUT;
    if (atomic_load(all) >= conf->maxPopPollingSize || (same && atomic_load(same) > conf->popPollingSize))
        return REFUSED_POLLING_FULL;
    atomic_fetch_add(p->among_all = all, 1);
    if ((p->among_same = same))
        atomic_fetch_add(same, 1);
    queue_read_wait(&p->read, before, blocked < left ? blocked : left, leave);
    return REFUSED_NOT;
}

bool pop_leave(struct queue_read *q)
{
    struct pop_op *p = LIST_ENTRY(q, struct pop_op, read);
    if (p->among_all == NULL)
        return false;
    list_del(&q->waiter.node);
    atomic_fetch_sub(p->among_all, 1);
    if (p->among_same)
        atomic_fetch_sub(p->among_same, 1);
    p->among_all = NULL;
    return true;
}

struct pop_result pop_result_of(const struct pop_op *p)
{
    return (struct pop_result){
        .pop_time = p->pop_time,
        .invisible_ms = p->invisible_ms,
        .revive_queue = p->revive_queue,
        .rest = p->rest,
        .order = p->order,
    };
}

void pop_end(struct pop_op *p, const struct pop_result *r)
{
    struct message_filter filter = p->read.filter;
    struct buf body = p->body;
    char *attempt = p->attempt, *client_id = p->client_id;
    if (p->reserved)
        net_output_reserve(p->read.conn, -p->reserved);
    p->face->done(p->bl, p, r);
    message_filter_done(&filter);
    buf_free(&body);
    free(attempt);
    free(client_id);
}

void pop_end_empty(struct pop_op *p, enum refusal_code why)
{
    struct pop_result r = pop_result_of(p);
    struct refusal no;
    if (atomic_load(&p->bl->broker->is_stopping))
        queue_read_refuse_at_stop(&no);
    else if (p->start_is_unsafe)
        refuse(&no, REFUSED_SYSTEM_BUSY,
               "group %.*s cannot begin topic %.*s on %s until the disk and the replicas have its first offset: try "
               "again. If this lasts, start the missing replicas",
               STR_ARG(p->read.group->name), STR_ARG(p->topic->name), p->bl->broker->conf->brokerName);
    else
        refuse(&no, why, NULL);
    r.refusal = &no;
    pop_end(p, &r);
}
