/*
 * How a request of a broker or tool is handled:
 *
 *  1. controller_ask puts it into a queue. It is handled once the previous change is committed, as each decision is
 *     based on the state after the last one.
 *  2. decide.c answers with a refusal, with "nothing changes", or with an event.
 *  3. The event goes into the log of all controllers (raft/group.h). When most of them have it, `apply` changes the
 *     state.
 *  4. The request is answered from that state. All living brokers are told of a new master, or that there is none.
 *
 * The controller itself makes requests in the same way: when a master has failed, when one cannot write or is much
 * slower than its replicas (aside.h), and when a master may return to its usual broker. When another controller becomes leader, the
 * open request is refused, as it is not known whether its change was committed.
 */
#include "controller/controller_int.h"

#include "base/arena.h"
#include "base/log.h"
#include "os/clock.h"
#include <assert.h>
#include <stdlib.h>

/* A request that waits until the previous change is committed, because each decision depends on the state after it. */
struct waiting_request {
    struct list node;
    struct arena arena;
    struct controller_request rq;
    controller_answer answer;
    void *arg;
    int events; /* how many have been committed for this request */
};

/* A registration may end a master's role, and then change its address. */
enum { REGISTRATION_EVENTS_MAX = 4 };

static void copy_request(struct arena *a, struct controller_request *to, const struct controller_request *from)
{
    *to = *from;
    to->cluster = arena_str(a, from->cluster);
    to->name = arena_str(a, from->name);
    to->address = arena_str(a, from->address);
    to->check_code = arena_str(a, from->check_code);
    to->ids_text = arena_str(a, from->ids_text);
    to->ids.ids = arena_alloc(a, (from->ids.count + 1) * sizeof *to->ids.ids);
    if (to->ids.ids && from->ids.count)
        memcpy(to->ids.ids, from->ids.ids, from->ids.count * sizeof *to->ids.ids);
}

static struct waiting_request *wait_for(const struct controller_request *rq, controller_answer answer, void *arg)
{
    struct waiting_request *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;
    copy_request(&w->arena, &w->rq, rq);
    w->answer = answer;
    w->arg = arg;
    return w;
}

/* Tells all living brokers of a group about its new master. */
static void tell_all(struct controller *c, const struct replica_set *s)
{
    LOG(LOG_INFO, "controller", "broker %lld (%.*s) is the master of %.*s now, epoch %d", (long long)s->master,
        STR_ARG(replica_address(s, s->master)), STR_ARG(s->name), s->master_epoch);
    for (size_t i = 0; i < s->count && c->conf.notifyBrokerRoleChanged; i++)
        if (live_state(&c->live, s->name, s->replicas[i].id, clock_mono_ms()) == LIVE_HERE)
            c->link.role_changed(c->link.arg, s->replicas[i].address, s);
}

/* Tells the living brokers that their group has lost its master, so that they ask to be elected at once. Only Crocket's,
 * which have a process number, are told: Java's take the notice for the name of a master. */
static void tell_no_master(struct controller *c, const struct replica_set *s)
{
    for (size_t i = 0; i < s->count && c->conf.notifyBrokerRoleChanged; i++) {
        int64_t id = s->replicas[i].id;
        if (live_state(&c->live, s->name, id, clock_mono_ms()) == LIVE_HERE && live_get(&c->live, s->name, id)->process)
            c->link.role_changed(c->link.arg, s->replicas[i].address, s);
    }
}

static void finish_request(struct controller *c, struct waiting_request *w, const struct refusal *no)
{
    const struct replica_set *s =
        w->rq.joins ? replica_sets_join(&c->replicas, w->rq.name) : replica_sets_get(&c->replicas, w->rq.name);
    bool elects =
        w->rq.wish == WISH_ELECT || w->rq.wish == WISH_RETURN || w->rq.wish == WISH_ASIDE || w->rq.wish == WISH_UNSTALL;
    if (elects && no->code == REFUSED_NOT && s)
        tell_all(c, s);
    if (w->answer)
        w->answer(w->arg, s, no);
    arena_free(&w->arena);
    free(w);
}

/* Handles a request: answers it, or submits its change and stores it as c->queue.open. */
static void handle(struct controller *c, struct waiting_request *w)
{
    static const struct refusal fine = {.code = REFUSED_NOT};
    struct decision d;
    struct controller_view v = controller_view(c);
    struct buf event = {0};
    assert(c->queue.open == NULL); /* each decision is based on the result of the last */
    if (!controller_leads(c)) {
        refuse(&d.no, REFUSED_CONTROLLER_NOT_LEADER,
               "this controller does not lead: GET_METADATA_INFO says which one leads");
        finish_request(c, w, &d.no);
        return;
    }
    decide(&v, &w->rq, &d);
    if (d.awaits_heartbeat) {
        list_add_tail(&c->queue.deferred, &w->node);
        return;
    }
    if (!d.changes) {
        finish_request(c, w, d.no.code ? &d.no : &fine);
        return;
    }
    replica_event_write(&event, &d.event);
    c->queue.open = w;
    if (!buf_ok(&event) || !raft_group_submit(c->group, v.now_ms, buf_str(&event))) {
        c->queue.open = NULL;
        refuse(&d.no, REFUSED_CONTROLLER_NOT_LEADER, "this controller does not lead any more");
        finish_request(c, w, &d.no);
    }
    buf_free(&event);
}

static void next(struct controller *c)
{
    struct list *node;
    while (c->queue.open == NULL && (node = list_pop(&c->queue.waiting)))
        handle(c, LIST_ENTRY(node, struct waiting_request, node));
}

void queue_resume(struct controller *c, struct str name, int64_t id)
{
    LIST_POP_EACH(w, &c->queue.deferred, struct waiting_request, node)
    {
        w->rq.has_heard = w->rq.id == id && str_eq(w->rq.name, name);
        list_add_tail(&c->queue.waiting, &w->node);
    }
    next(c);
}

bool queue_add(struct controller *c, const struct controller_request *rq, controller_answer answer, void *arg)
{
    struct waiting_request *w = wait_for(rq, answer, arg);
    if (w == NULL)
        return false;
    list_add_tail(&c->queue.waiting, &w->node);
    next(c);
    return true;
}

/* Answers the request whose change has just been committed. The event of a failed election does not contain the
 * refusal, so it is made here again. */
static void answer_open(struct controller *c)
{
    struct waiting_request *w = c->queue.open;
    const struct replica_set *s = replica_sets_get(&c->replicas, w->rq.name);
    struct refusal no = {.code = REFUSED_NOT};
    c->queue.open = NULL;
    if (s && s->master == NO_BROKER && (w->rq.wish == WISH_ELECT || w->rq.wish == WISH_REGISTER))
        tell_no_master(c, s);
    if (w->rq.wish == WISH_REGISTER && ++w->events < REGISTRATION_EVENTS_MAX) {
        handle(c, w);
        return;
    }
    if (w->rq.wish == WISH_REGISTER) /* its events have no effect, and all other requests wait behind it */
        refuse(&no, REFUSED_INVALID_PARAMETER, "the address of broker %.*s cannot be saved as it is",
               STR_ARG(w->rq.name));
    if (w->rq.wish == WISH_ELECT && (s == NULL || s->master == NO_BROKER))
        refuse(&no, REFUSED_CONTROLLER_MASTER_NOT_AVAILABLE,
               "the master of %.*s is gone, and none of those in sync is known to be alive", STR_ARG(w->rq.name));
    finish_request(c, w, &no);
}

void queue_committed(struct controller *c)
{
    if (c->queue.open == NULL || !c->leads)
        return;
    answer_open(c);
    next(c);
}

void queue_role_changed(struct controller *c)
{
    struct waiting_request *w = c->queue.open;
    struct refusal no;
    if (w == NULL)
        return;
    c->queue.open = NULL;
    refuse(&no, REFUSED_CONTROLLER_NOT_LEADER, "another controller leads now; whether the change was made is open");
    finish_request(c, w, &no);
    next(c);
}

void queue_init(struct controller *c)
{
    list_init(&c->queue.waiting);
    list_init(&c->queue.deferred);
}

void queue_end(struct controller *c)
{
    static const struct refusal stopping = {.code = REFUSED_CONTROLLER_NOT_LEADER, .text = "the controller stops"};
    if (c->queue.open)
        finish_request(c, c->queue.open, &stopping);
    LIST_POP_EACH(waiting, &c->queue.waiting, struct waiting_request, node)
    finish_request(c, waiting, &stopping);
    LIST_POP_EACH(deferred, &c->queue.deferred, struct waiting_request, node)
    finish_request(c, deferred, &stopping);
}
