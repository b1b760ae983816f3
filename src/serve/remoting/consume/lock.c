/*
 * Locks of queues, for consumers that consume in order.
 *
 * A consumer locks a queue at the broker that its route names. When a queue of a static topic has moved, some consumers
 * ask the former broker for a while. So a lock is granted only if all of them grant it.
 */
#include "broker/grant/queue_locks.h"
#include "broker/loop/loop_put.h"
#include "broker/topic/topic_manager.h"
#include "client/message/pull.h"
#include "model/json_fields.h"
#include "model/logic_queue.h"
#include "os/clock.h"
#include "serve/remoting/broker_face_int.h"

/* How long after a queue has moved its former broker may still have locks: clients update routes every 30 s, and a lock
 * lasts 60 s. */
enum { MOVING_MS = 90000 };

struct lock_body {
    struct lock_request locks;
    bool only_here;
};

/* Reads the queues and the client from the request's body. If it is not valid, answers the request with an error, and
 * returns false. */
static bool read_body(struct rem_request *rq, struct lock_body *out)
{
    struct err err;
    struct refusal no;
    if (face_refused(rq, face_body_is_utf8(rq, &no), &no))
        return false;
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, &err), *set = json_get(body, "mqSet");
    if (body == NULL) {
        rem_reply(rq, RESP_SYSTEM_ERROR, "the body is not a list of queues: %s", err.text);
        return false;
    }
    *out = (struct lock_body){{json_str(body, "consumerGroup"), json_str(body, "clientId")},
                              .only_here = json_bool(body, "onlyThisBroker", false)};
    if (str_blank(out->locks.client_id) || str_blank(out->locks.group)) {
        rem_reply(rq, RESP_SYSTEM_ERROR, "the body has no clientId or no consumerGroup");
        return false;
    }
    if (!body_array(rq->arena, set, sizeof *out->locks.queues, &out->locks.queues)) {
        rem_reply(rq, RESP_SYSTEM_ERROR, "out of memory for a list of queues");
        return false;
    }
    JSON_EACH(queue, set)
        out->locks.queues[out->locks.n++] = message_queue_read(queue);
    return true;
}

/* Returns NULL on a worker. */
static struct broker_loop *loop_of(struct rem_request *rq)
{
    return rq->conn ? broker_loop_of(face_of(rq)->broker, rq->ref.loop) : NULL;
}

/* ---- locks of queues that have moved ---- */

/* Returns the next of the other brokers that consumers may also ask for locks of this queue, or a null string. *seen: 0
 * at first. While queues move these are all of its brokers, as it may move twice before a lock is renewed. */
static struct str other_broker(const struct broker_face *f, const struct message_queue *q, size_t *seen)
{
    const struct topic_queue_mapping *m = topic_mapping_of(broker_topics(f->broker), q->topic);
    const struct hosted_queue *h = m && !str_eq(q->broker_name, m->bname) ? logic_queue(m, q->id) : NULL;
    while (h && *seen < h->item_count && (*seen == 0 || clock_wall_ms() - m->epoch < MOVING_MS)) {
        size_t at = h->item_count - ++*seen, newer = at + 1;
        while (newer < h->item_count && !str_eq(h->items[newer].bname, h->items[at].bname))
            newer++;
        if (newer == h->item_count && !str_eq(h->items[at].bname, m->bname))
            return h->items[at].bname;
    }
    return STR_NULL;
}

/* Moves the request to a worker if another broker has to be asked, since an event loop must not wait. Returns whether
 * it did. */
static bool must_leave_loop(struct rem_request *rq, struct lock_body *body)
{
    bool others = false;
    if (rq->conn == NULL)
        return false;
    for (size_t i = 0; !body->only_here && i < body->locks.n; i++)
        others |= !str_is_null(other_broker(face_of(rq), &body->locks.queues[i], &(size_t){0}));
    body->only_here = true; /* an event loop asks no other broker, even if a queue begins to move now */
    if (others)
        rem_to_worker(rq);
    return others;
}

static bool is_granted_there(struct rem_request *rq, const struct lock_body *body, const struct message_queue *q,
                             bool lock)
{
    const struct rmq_lock l = {body->locks.group, body->locks.client_id, *q};
    size_t seen = 0;
    for (struct str other; !body->only_here && !str_is_null(other = other_broker(face_of(rq), q, &seen));)
        if (!backend_lock_at(face_of(rq)->backend, other, &l, lock))
            return false;
    return true;
}

static void keep_granted(struct rem_request *rq, struct lock_body *body)
{
    struct refusal no;
    size_t n = 0;
    for (size_t i = 0; i < body->locks.n; i++) {
        struct message_queue q = body->locks.queues[i];
        if (is_granted_there(rq, body, &q, true)) {
            body->locks.queues[n++] = q;
            continue;
        }
        const struct lock_request one = {body->locks.group, body->locks.client_id, &q, 1};
        queues_unlock(face_of(rq)->broker, loop_of(rq), CALLER(rq), &one, &no);
        is_granted_there(rq, body, &q, false);
    }
    body->locks.n = n;
}

/* ---- handlers ---- */

static void handle_lock(struct rem_request *rq, const void *header)
{
    struct lock_body body;
    struct refusal no;
    struct buf out = {0};
    if (!read_body(rq, &body) || must_leave_loop(rq, &body))
        return;
    enum locking result = queues_lock(face_of(rq)->broker, loop_of(rq), CALLER(rq), &body.locks, &no);
    if (result == LOCKING_BLOCKS) {
        rem_to_lane(rq, REM_LANE_REPLICAS);
        return;
    }
    if (face_refused(rq, result == LOCKING_DONE, &no))
        return;
    keep_granted(rq, &body);
    struct jw w = jw_to(&out);
    jw_begin_object(&w);
    jw_karray(&w, "lockOKMQSet");
    for (size_t i = 0; i < body.locks.n; i++)
        message_queue_write(&w, &body.locks.queues[i]);
    jw_end_array(&w);
    jw_end_object(&w);
    rem_reply_body(rq, RESP_SUCCESS, buf_str(&out));
    buf_free(&out);
}

static void handle_unlock(struct rem_request *rq, const void *header)
{
    struct lock_body body;
    struct refusal no;
    if (!read_body(rq, &body) || must_leave_loop(rq, &body))
        return;
    bool done = queues_unlock(face_of(rq)->broker, loop_of(rq), CALLER(rq), &body.locks, &no);
    for (size_t i = 0; done && i < body.locks.n; i++)
        is_granted_there(rq, &body, &body.locks.queues[i], false);
    face_reply(rq, done, &no);
}

static const struct rem_op rows[] = {
    {REM_CODE(LOCK_BATCH_MQ), .fn = handle_lock},
    {REM_CODE(UNLOCK_BATCH_MQ), .fn = handle_unlock},
};
const struct face_rows lock_rows = {rows, sizeof rows / sizeof rows[0]};
