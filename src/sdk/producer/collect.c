/*
 * Collects messages that may go to any queue into packs. Each message has chosen its queue as if it left alone, so packs
 * do not change the load of the queues.
 *
 * A pack leaves at the end of the event loop's round, unless another one for its queue is unanswered: then it collects
 * until that one is answered, or it is full. So the more there is to do, the larger packs are, and a message never waits
 * while nothing is in flight.
 *
 * Each message keeps its own attempt, and so its own result, time limit and further attempts, which it makes alone.
 */
#include "sdk/producer/send.h"

#include "os/clock.h"

#include <stdlib.h>

struct pack {
    struct packs *all;   /* NULL: the producer has been freed */
    struct list node;    /* in all->due or all->others */
    struct pack *before; /* the pack whose answer this one waits for */
    struct pack *after;  /* the pack that waits for this one's answer */
    struct server *server;
    const crocket_queue *queue;
    int32_t sys_flag;
    bool sent;
    struct net_timer limit; /* for the first time limit of its messages */
    int64_t limit_ms;
    size_t count, bytes;
    struct attempt *attempts[PACK_MESSAGES_MAX]; /* NULL: its time is over */
};

static struct str key_of(const crocket_queue *const *queue)
{
    return str_make((const char *)queue, sizeof(crocket_queue *));
}

static struct pack *newest(const struct packs *all, const crocket_queue *queue)
{
    return all->newest.count ? map_get(&all->newest, key_of(&queue)) : NULL;
}

static void move_to(struct pack *k, struct list *list)
{
    list_del(&k->node);
    list_add_tail(list, &k->node);
}

static void wait_no_more(struct pack *k)
{
    if (k->before)
        k->before->after = NULL;
    k->before = NULL;
}

/* Takes a pack out of everything that knows it. */
static void detach(struct pack *k)
{
    if (k->all && newest(k->all, k->queue) == k)
        map_del(&k->all->newest, key_of(&k->queue));
    k->all = NULL;
    list_del(&k->node);
    wait_no_more(k);
    net_timer_cancel(core_loop(k->server->core), &k->limit);
}

/* ---- sending ---- */

static void go(struct pack *k);

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct pack *k = arg;
    struct pack_places places;
    bool learnt = false;
    detach(k);
    pack_places_read(&places, answer);
    for (size_t i = 0; i < k->count; i++) {
        const struct send_resp *place = pack_places_next(&places);
        struct attempt *a = k->attempts[i];
        if (a == NULL)
            continue;
        a->place = place;
        if (place && a->send && !learnt) {
            pack_learn(a->send, a, answer);
            learnt = true;
        }
        attempt_answered(a, answer, lost, why);
    }
    if (k->after)
        go(k->after);
    free(k);
}

/* Removes attempts whose time is over, or whose messages have been stored elsewhere meanwhile. */
static void drop_ended(struct pack *k)
{
    size_t kept = 0;
    for (size_t i = 0; i < k->count; i++)
        if (k->attempts[i] && k->attempts[i]->send)
            k->attempts[kept++] = k->attempts[i];
        else if (k->attempts[i])
            attempt_end(k->attempts[i]);
    k->count = kept;
}

static bool ask_together(struct pack *k)
{
    const struct send *sends[PACK_MESSAGES_MAX];
    struct pack_request request;
    int64_t until_ms = 0;
    for (size_t i = 0; i < k->count; i++) {
        sends[i] = k->attempts[i]->send;
        until_ms = sends[i]->until_ms > until_ms ? sends[i]->until_ms : until_ms;
    }
    if (!pack_request_make(&request, k->attempts[0], sends, k->count))
        return false;
    for (size_t i = 0; i < k->count; i++) {
        k->attempts[i]->packed = true;
        k->attempts[i]->born_ms = k->attempts[0]->born_ms;
    }
    k->sent = true;
    move_to(k, &k->all->others);
    pack_request_send(&request, k->server, until_ms, answered, k);
    return true;
}

static void go(struct pack *k)
{
    wait_no_more(k);
    drop_ended(k);
    for (size_t i = 0; i < k->count; i++)
        k->attempts[i]->held = false;
    if (k->count > 1 && ask_together(k))
        return;
    detach(k);
    for (size_t i = 0; i < k->count; i++)
        attempt_ask(k->attempts[i]);
    free(k);
}

static void round_ends(struct net_loop *l, struct net_task *t)
{
    struct packs *all = LIST_ENTRY(t, struct packs, task);
    all->posted = false;
    while (!list_empty(&all->due))
        go(LIST_ENTRY(all->due.next, struct pack, node));
}

/* ---- time limits ---- */

static void limit_to(struct pack *k, int64_t until_ms)
{
    if (k->limit.heap_index && k->limit_ms <= until_ms)
        return;
    int64_t left = until_ms - clock_mono_ms();
    k->limit_ms = until_ms;
    net_timer_set(core_loop(k->server->core), &k->limit, left > 0 ? left : 1);
}

/* Ends the attempts whose time is over. Their sends make no more attempts, so nothing else changes the pack meanwhile. */
static void limit_reached(struct net_loop *l, struct net_timer *t)
{
    struct pack *k = LIST_ENTRY(t, struct pack, limit);
    int64_t now = clock_mono_ms();
    for (size_t i = 0; i < k->count; i++) {
        struct attempt *a = k->attempts[i];
        if (a == NULL || a->send == NULL)
            continue;
        if (a->send->until_ms > now) {
            limit_to(k, a->send->until_ms);
            continue;
        }
        k->attempts[i] = NULL;
        attempt_answered(a, NULL, REM_TIMED_OUT, "sendMsgTimeout is over");
    }
}

/* ---- collecting ---- */

void packs_init(struct packs *all)
{
    *all = (struct packs){.task.fn = round_ends};
    list_init(&all->due);
    list_init(&all->others);
}

void pack_flush(struct packs *all, const crocket_queue *queue)
{
    struct pack *k = newest(all, queue);
    if (k && !k->sent)
        go(k);
}

static struct pack *open_new(struct packs *all, const struct attempt *a)
{
    struct pack *k = malloc(sizeof *k), *before = newest(all, a->queue);
    if (k == NULL || !map_put(&all->newest, key_of(&a->queue), k, NULL)) {
        free(k);
        return NULL;
    }
    memset(k, 0, offsetof(struct pack, attempts));
    k->all = all;
    k->server = a->server;
    k->queue = a->queue;
    k->sys_flag = a->send->sys_flag;
    k->limit.fn = limit_reached;
    if (before && before->server == k->server) {
        k->before = before;
        before->after = k;
    }
    list_add_tail(k->before ? &all->others : &all->due, &k->node);
    if (k->before == NULL && !all->posted) {
        all->posted = true;
        net_loop_post_near(core_loop(k->server->core), &all->task);
    }
    return k;
}

bool pack_take(struct attempt *a)
{
    struct packs *all = &a->p->packs;
    if (!pack_admits(a, a->send))
        return false;
    struct pack *k = newest(all, a->queue);
    if (k && !k->sent && (k->server != a->server || k->sys_flag != a->send->sys_flag)) {
        go(k);
        k = NULL;
    }
    if ((k == NULL || k->sent) && (k = open_new(all, a)) == NULL)
        return false;
    a->held = true;
    k->attempts[k->count++] = a;
    k->bytes += pack_bytes(a->send);
    limit_to(k, a->send->until_ms);
    if (k->count == PACK_MESSAGES_MAX || k->bytes >= PACK_BYTES_MAX)
        go(k);
    return true;
}

void packs_forget(struct packs *all)
{
    assert(!all->posted && list_empty(&all->due)); /* the task runs before any of its sends is reported */
    while (!list_empty(&all->others)) {
        struct pack *k = LIST_ENTRY(all->others.next, struct pack, node);
        if (k->sent)
            detach(k);
        else
            go(k); /* all its sends have ended, so this only frees it */
    }
    map_free(&all->newest, NULL);
}
