/*
 * Sends an SDK's message to the broker that the route chooses for it. SDKs count on a proxy to keep a lite topic together, and
 * each has a hash of its own for keys.
 *
 * If the route has to be fetched first, the message waits, and later ones of its loop wait behind it. Without a route one with a
 * key is refused. Others are stored here, so that they do not depend on the name servers.
 */
#include "serve/backend/backend_int.h"

#include <stdlib.h>

enum { AGAIN_MS = 2 };

/* The messages of one event loop that wait for routes. */
struct routed_sends {
    struct list waiting;
    struct net_timer again;
};

struct routed_send {
    struct forwarded sender; /* never started: it keeps the caller, and has the arena */
    struct list node;
    struct send_args args;
    struct queue_choice choice;
    struct send_op *op;
};

/* If the owner is unknown, *no says why. */
static bool send_to(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                    const struct queue_choice *choice, struct queue_holder owner, struct send_op *op,
                    struct refusal *no)
{
    struct send_args there = *a;
    struct refusal why;
    there.default_topic = a->topic; /* an outdated route must not bring back a topic that has left a broker */
    if (str_is_null(owner.broker))
        return (choice->rule == CHOOSE_ANY || choice->rule == CHOOSE_AS_LITE) &&
               backend_send(be, loop, c, &there, op, no);
    if (choice->rule != CHOOSE_AS_LITE || !is_own_group(be, owner.broker))
        there.queue = (struct queue_ref){owner.queue_id, QUEUE_OF_BROKER};
    if (is_own_group(be, owner.broker))
        return backend_send(be, loop, c, &there, op, no);
    refuse(&why, REFUSED_SERVICE_NOT_AVAILABLE, "broker %.*s has the queue of this message, and is not known any more",
           STR_ARG(owner.broker));
    why.holder = owner;
    if (choice->rule == CHOOSE_ANY)
        return send_remote_or_spare(be, loop, c, &there, &why, op, no);
    return send_remote(be, loop, c, &there, &why, op, no);
}

/* no: why the message was not sent; NULL: it was. */
static void end_wait(struct routed_send *s, struct net_loop *loop, const struct refusal *no)
{
    list_del(&s->node);
    if (no)
        s->op->done(local_loop(s->sender.backend, loop), s->op, &(struct send_result){.refusal = no});
    forward_free(&s->sender);
}

static void send_waiting(struct net_loop *loop, struct net_timer *t)
{
    struct routed_sends *all = LIST_ENTRY(t, struct routed_sends, again);
    while (!list_empty(&all->waiting)) {
        struct routed_send *s = LIST_ENTRY(all->waiting.next, struct routed_send, node);
        const struct forwarded *f = &s->sender;
        const struct caller c = {.peer = &f->peer, .user = f->user, .client = &f->note.client, .version = f->version};
        struct queue_holder owner;
        struct refusal no;
        if (metadata_owner(f->backend->metadata, s->args.topic, &s->choice, &owner, &no) == LOOKUP_PENDING) {
            net_timer_set(loop, t, AGAIN_MS);
            return;
        }
        end_wait(s, loop, send_to(f->backend, loop, &c, &s->args, &s->choice, owner, s->op, &no) ? NULL : &no);
    }
}

static struct routed_send *copy_send(struct backend *be, const struct caller *c, const struct send_args *a,
                                     const struct queue_choice *choice)
{
    struct routed_send *s = forward_new(be, sizeof *s, c);
    size_t size = a->topic.len + a->default_topic.len + a->properties.len + a->body.len + choice->key.len;
    char *at = s ? arena_alloc(&s->sender.arena, size) : NULL;
    if (at == NULL) {
        if (s)
            forward_free(&s->sender);
        return NULL;
    }
    s->args = *a;
    s->args.topic = str_put(&at, a->topic);
    s->args.default_topic = str_put(&at, a->default_topic);
    s->args.properties = str_put(&at, a->properties);
    s->args.body = str_put(&at, a->body);
    s->choice = *choice;
    s->choice.key = str_put(&at, choice->key);
    return s;
}

bool backend_send_routed(struct backend *be, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                         const struct queue_choice *choice, struct send_op *op, struct refusal *no)
{
    struct queue_holder owner;
    if (be->broker == NULL && choice->rule == CHOOSE_BY_KEY_HASH)
        return backend_send_anywhere(be, loop, c, a, choice->key, op, no);
    /* A proxy and an ordered topic that has moved count the queues of all brokers, so the queue id says where it goes. */
    if (be->broker == NULL || a->queue.kind == QUEUE_OF_TOPIC || str_blank(metadata_namesrv(be->metadata)))
        return backend_send(be, loop, c, a, op, no);
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, a->topic, no))
        return false;
    struct routed_sends *all = &be->routed_sends[net_loop_id(loop)];
    if (list_empty(&all->waiting) && metadata_owner(be->metadata, a->topic, choice, &owner, no) != LOOKUP_PENDING)
        return send_to(be, loop, c, a, choice, owner, op, no);
    struct routed_send *s = copy_send(be, c, a, choice);
    if (s == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a send");
    s->op = op;
    if (list_empty(&all->waiting))
        net_timer_set(loop, &all->again, AGAIN_MS);
    list_add_tail(&all->waiting, &s->node);
    return true;
}

struct routed_sends *routed_sends_new(unsigned loops)
{
    struct routed_sends *all = calloc(loops, sizeof *all);
    if (all == NULL)
        return NULL;
    for (unsigned i = 0; i < loops; i++) {
        list_init(&all[i].waiting);
        all[i].again.fn = send_waiting;
    }
    return all;
}

void routed_sends_close(struct backend *be)
{
    struct refusal no;
    refuse(&no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker stops; send the message again");
    for (unsigned i = 0; i < be->pool->count; i++) {
        net_timer_cancel(be->pool->loops[i], &be->routed_sends[i].again);
        LIST_EACH_SAFE(s, &be->routed_sends[i].waiting, struct routed_send, node)
            end_wait(s, be->pool->loops[i], &no);
    }
}
