/*
 * Holds requests for routes that a name server may not know yet, because it has just started. "No such topic" would let a
 * producer create the topic on another broker, without its attributes. A partial route would move sharding keys, and
 * stop the other queues' consumers. An error would keep clients from asking the next name server, so the response waits
 * for the brokers instead.
 */
#include "serve/remoting/namesrv/face_int.h"

#include "base/list.h"
#include "os/clock.h"
#include <stdlib.h>

enum { HOLD_MS = 1500 /* clients wait for 3 s */, CHECK_MS = 20 };

struct early_requests {
    struct net_loop *loop;
    struct routes *routes;
    struct list held;
};

struct early_request {
    struct list node;
    struct net_task task;
    struct net_timer timer;
    struct early_requests *all;
    struct rem_token token;
    struct arena arena;
    struct str topic, zone;
    const struct route_form *form;
    int64_t until_ms;
};

struct early_requests *early_requests_new(struct net_loop *loop, struct routes *routes)
{
    struct early_requests *all = malloc(sizeof *all);
    if (all == NULL)
        return NULL;
    *all = (struct early_requests){loop, routes};
    list_init(&all->held);
    return all;
}

static void free_request(struct early_request *q)
{
    arena_free(&q->arena);
    free(q);
}

void early_requests_free(struct early_requests *all)
{
    if (all == NULL)
        return;
    LIST_POP_EACH(q, &all->held, struct early_request, node)
    {
        free_request(q);
    }
    free(all);
}

static void check(struct net_loop *loop, struct net_timer *timer)
{
    struct early_request *q = LIST_ENTRY(timer, struct early_request, timer);
    struct refusal no;
    struct str route;
    if (clock_mono_ms() < q->until_ms && routes_may_be_incomplete(q->all->routes, q->topic)) {
        net_timer_set(loop, timer, CHECK_MS);
        return;
    }
    if (routes_find(q->all->routes, &q->arena, q->topic, q->zone, q->form, &route, &no))
        rem_late_send(rem_late_new(&q->token, RESP_SUCCESS), STR_NULL, route);
    else
        rem_token_post(&q->token, code_of_refusal(no.code), no.text);
    list_del(&q->node);
    free_request(q);
}

static void hold(struct net_loop *loop, struct net_task *task)
{
    struct early_request *q = LIST_ENTRY(task, struct early_request, task);
    list_add_tail(&q->all->held, &q->node);
    net_timer_set(loop, &q->timer, CHECK_MS);
}

bool early_requests_take(struct early_requests *all, struct rem_request *rq, struct str topic, struct str zone,
                         const struct route_form *form)
{
    struct early_request *q = routes_may_be_incomplete(all->routes, topic) ? malloc(sizeof *q) : NULL;
    if (q == NULL)
        return false;
    *q = (struct early_request){
        .task.fn = hold, .timer.fn = check, .all = all, .form = form, .until_ms = clock_mono_ms() + HOLD_MS};
    q->topic = arena_str(&q->arena, topic);
    q->zone = arena_str(&q->arena, zone);
    if (!arena_ok(&q->arena)) {
        free_request(q);
        return false;
    }
    q->token = rem_later(rq);
    net_loop_post(all->loop, &q->task);
    return true;
}
