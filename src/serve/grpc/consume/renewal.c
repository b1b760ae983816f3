/*
 * Renews the invisible times of messages for consumers that asked for it (auto_renew). A consumer gets a message with
 * an invisible time of one minute. Some time before it ends, a timer on the first loop asks the broker to extend it,
 * and repeats this until the consumer acknowledges the message. The consumer's receipt handle is then replaced by the
 * handle from the last renewal.
 *
 * Failures:
 *   the broker does not answer        the renewal is repeated until the message becomes visible
 *   the message is acknowledged       the message is acknowledged again, with the handle from the renewal
 *   during a renewal
 *   the client is gone, or has had    the message is released: it becomes visible after the group's retry delay. This
 *                                     counts
 *   the message for three hours       as a delivery attempt
 *   the connection broke soon after   the message may not have arrived, so it is not renewed. Otherwise it would stay
 *                                     invisible
 *   the message was sent              to all consumers for hours
 *   the client uses another server    the message is renewed while the master hears of the client, if it has arrived.
 *                                     The other server refuses the result of a plain message, so that is renewed
 *                                     by the minute, and a last time once its connection is closed
 */

#include "serve/grpc/consume/renewal.h"
#include "base/list.h"
#include "base/map.h"
#include "os/clock.h"
#include "os/thread.h"
#include "serve/grpc/clients/clients.h"
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    TICK_MS = 1000,
    /* How long before the message becomes visible a renewal starts: long enough for a broker to restart. */
    AHEAD_MS = 20000,
    AGAIN_MS = 5000, /* delay before a failed renewal is repeated; longer than an acknowledgement takes to arrive */
    TOTAL_MS = 3 * 3600 * 1000,
    LOST_MS = 5000, /* messages sent within this time before a connection broke may not have arrived */
    MINUTE_MS = 60000,
    QUERY_MS = 2000, /* between two queries for a client at its master; a new master learns of it in this time */
    LAST_MS = 3 * MINUTE_MS, /* the last renewal: a running job may end, and a failed one is soon retried */
    STOP_MS = 500,           /* how long a stopping server waits for its last renewals */
};

/* Invisible times of successive renewals. The last one is repeated. */
static const int32_t steps[] = {GRPC_RENEWED_MS, MINUTE_MS,      3 * MINUTE_MS, 5 * MINUTE_MS,
                                10 * MINUTE_MS,  30 * MINUTE_MS, 60 * MINUTE_MS};
enum { STEPS = sizeof steps / sizeof steps[0], STOP_STEP = 2 /* that of a stopping server */ };

enum entry_state {
    WAITING, /* the message waits until its next renewal or release is due */
    /* The message is not renewed any more: the consumer has acknowledged it or changed its invisible time, it was
     * released, or the consumer may not have received it. */
    TAKEN,
    CHANGING,     /* a request to renew or release the message was sent to the broker, which has not answered yet */
    ACKNOWLEDGED, /* as CHANGING, but the consumer has acknowledged the message since the request was sent */
    TAKEN_OVER,   /* as CHANGING, but the consumer has changed the invisible time since the request was sent */
};

/* A client and the messages that it holds. */
struct renewed_client {
    struct list entries;
    /* In renewal.elsewhere while it has no session here. It is gone at gone_ms, unless the master hears of it. */
    struct list node;
    int64_t query_ms, gone_ms;
    struct str id;
    char text[];
};

struct renewed_message {
    /* Entry in one of the lists of struct renewal; in none while a request to the broker is running. */
    struct list node;
    struct list of_owner;
    struct renewed_client *owner;
    struct net_ref stream; /* stream on which the consumer received the message */
    struct pop_ack_op op;
    struct renewal *renewal;
    enum entry_state state;
    int step;
    int32_t attempt;
    bool may_be_lost, has_arrived;
    bool gone;      /* the consumer has left */
    bool is_last;   /* no renewal follows the running one */
    bool releasing; /* the running request makes the message visible to other consumers */
    /* since_ms: when the message was sent; due_ms: when the next request is due; visible_ms: when other consumers get
     * the message. */
    int64_t since_ms, due_ms, visible_ms;
    int64_t next_ms; /* invisible time that the running request asks for */
    struct receipt receipt;
    struct arena arena; /* memory for the running request */
    struct str key;
    char text[];
};

struct renewal {
    struct grpc_face *face;
    struct net_timer timer; /* runs on the first event loop, and sends the requests that are due */
    pthread_mutex_t lock;
    struct map entries;
    struct map owners; /* struct renewed_client by client id */
    /* Messages that wait for a renewal (one list for each entry of `steps`), for their release, or for a new attempt.
     * Each list is sorted by due_ms. */
    struct list waiting[STEPS], now, again;
    struct list taken;
    struct list elsewhere; /* of struct renewed_client, sorted by query_ms */
    atomic_int changing;   /* number of messages that are in no list */
};

enum { KEY_MAX = 1024 };

/* Writes the key of an entry, made of the parts of the client's handle that stay the same in renewals. */
static struct str key_of(char to[KEY_MAX], const struct receipt *m)
{
    const int64_t numbers[] = {m->pop.kind, m->pop.queue_id, m->pop.offset, m->given_time};
    const struct str texts[] = {m->pop.broker_name, m->group, m->topic, m->lite_topic};
    char *at = to;
    (void)str_put(&at, str_make(numbers, sizeof numbers));
    for (size_t i = 0; i < sizeof texts / sizeof texts[0] && at < to + KEY_MAX; i++) {
        size_t room = (size_t)(to + KEY_MAX - at) - 1;
        (void)str_put(&at, str_make(texts[i].ptr, texts[i].len < room ? texts[i].len : room));
        *at++ = ' ';
    }
    return str_make(to, (size_t)(at - to));
}

/* ---- table of renewed messages; callers of its helpers hold the lock ---- */

static void move(struct list *to, struct renewed_message *e, enum entry_state state)
{
    e->state = state;
    list_del(&e->node);
    list_add_tail(to, &e->node);
}

static void wait_for_turn(struct renewal *r, struct renewed_message *e)
{
    e->due_ms = clock_mono_ms() + steps[e->step] - AHEAD_MS;
    e->visible_ms = e->due_ms + AHEAD_MS;
    move(&r->waiting[e->step], e, WAITING);
}

/* Makes the timer renew or release the message at its next run. */
static void change_soon(struct renewal *r, struct renewed_message *e)
{
    e->due_ms = 0;
    move(&r->now, e, WAITING);
}

static void try_again(struct renewal *r, struct renewed_message *e)
{
    e->due_ms = clock_mono_ms() + AGAIN_MS;
    move(&r->again, e, WAITING);
}

/* Returns whether only this server can end the message, although its client uses another one. An ordered message keeps
 * its handle through renewals, so any server takes its result. */
static bool is_stranded(const struct renewed_message *e)
{
    return e->receipt.pop.revive_queue != POP_ORDER_QUEUE && !list_empty(&e->owner->node);
}

static void forget(struct renewal *r, struct renewed_message *e)
{
    map_del(&r->entries, e->key);
    list_del(&e->node);
    list_del(&e->of_owner);
    if (list_empty(&e->owner->entries)) {
        list_del(&e->owner->node);
        free(map_del(&r->owners, e->owner->id));
    }
    arena_free(&e->arena);
    free(e);
}

static struct renewed_message *find_message(struct renewal *r, const struct receipt *m)
{
    char text[KEY_MAX];
    return map_get(&r->entries, key_of(text, m));
}

static struct renewed_client *owner_of(struct renewal *r, struct str client_id)
{
    struct renewed_client *o = map_get(&r->owners, client_id);
    if (o || (o = malloc(sizeof *o + client_id.len)) == NULL)
        return o;
    char *at = o->text;
    list_init(&o->entries);
    list_init(&o->node);
    o->id = str_put(&at, client_id);
    if (map_put(&r->owners, client_id, o, NULL))
        return o;
    free(o);
    return NULL;
}

static struct renewed_message *new_entry(struct renewal *r, const struct receipt *m)
{
    char text[KEY_MAX];
    struct str key = key_of(text, m);
    struct renewed_message *e =
        calloc(1, sizeof *e + key.len + m->topic.len + m->group.len + m->pop.broker_name.len + m->lite_topic.len);
    if (e == NULL)
        return NULL;
    char *at = e->text;
    list_init(&e->node);
    e->renewal = r;
    e->receipt = *m;
    e->since_ms = clock_mono_ms();
    e->key = str_put(&at, key);
    e->receipt.topic = str_put(&at, m->topic);
    e->receipt.group = str_put(&at, m->group);
    e->receipt.pop.broker_name = str_put(&at, m->pop.broker_name);
    e->receipt.lite_topic = str_put(&at, m->lite_topic);
    return e;
}

void renewal_add(struct renewal *r, struct str client_id, struct net_ref stream, int32_t attempt,
                 const struct receipt *m)
{
    struct net_ref telemetry;
    struct renewed_message *e = new_entry(r, m);
    if (e == NULL)
        return; /* without renewal, the message becomes visible after a minute */
    e->attempt = attempt;
    e->stream = stream;
    pthread_mutex_lock(&r->lock);
    /* Finds the client while holding the lock: if the client leaves afterwards, renewal_client_gone finds this
     * entry. */
    bool known = clients_type(r->face->clients, client_id, &telemetry) != PB_CLIENT_UNSPECIFIED;
    if (known && map_get(&r->entries, e->key) == NULL && (e->owner = owner_of(r, client_id)) &&
        map_put(&r->entries, e->key, e, NULL)) {
        list_add_tail(&e->owner->entries, &e->of_owner);
        wait_for_turn(r, e);
    } else {
        free(e);
    }
    pthread_mutex_unlock(&r->lock);
}

void renewal_take(struct renewal *r, bool done, struct receipt *m)
{
    if (!done || clock_wall_ms() - m->given_time >= TOTAL_MS)
        m->renew_ms = 0;
    pthread_mutex_lock(&r->lock);
    struct renewed_message *e = find_message(r, m);
    if (e) {
        struct str broker_name = m->pop.broker_name;
        m->pop = e->receipt.pop;
        m->pop.broker_name = broker_name; /* *m keeps its own copy of the name, as the entry may be freed first */
        if (e->state >= CHANGING)
            e->state = done ? ACKNOWLEDGED : TAKEN_OVER;
        else
            move(&r->taken, e, TAKEN);
    }
    pthread_mutex_unlock(&r->lock);
}

void renewal_done(struct renewal *r, const struct receipt *m)
{
    pthread_mutex_lock(&r->lock);
    struct renewed_message *e = find_message(r, m);
    if (e && e->state < CHANGING)
        forget(r, e);
    pthread_mutex_unlock(&r->lock);
}

/* ---- renewing messages, on the loops of their connections ---- */

/* Acknowledges the receipt from a renewal, because the consumer has acknowledged the message or changed its invisible
 * time meanwhile. All receipts of an ordered message have the same handle, so after a change of its invisible time this
 * would acknowledge the message itself. */
static void end_renewed(const struct renewal *r, const struct renewed_message *e)
{
    if (e->state == ACKNOWLEDGED || e->receipt.pop.revive_queue != POP_ORDER_QUEUE)
        acknowledge_silently(r->face->backend, e->stream.loop, NULL, &e->receipt);
}

static void renewed(struct renewal *r, struct renewed_message *e)
{
    if (e->state != CHANGING) {
        end_renewed(r, e);
        forget(r, e);
    } else if (e->releasing || (e->is_last && !e->gone)) { /* the entry stays, for a late acknowledgement */
        e->visible_ms = clock_mono_ms() + e->next_ms;
        move(&r->taken, e, TAKEN);
    } else if (e->gone) {
        change_soon(r, e);
    } else {
        e->step += e->step + 1 < STEPS;
        e->has_arrived = true;
        wait_for_turn(r, e);
    }
}

static void failed(struct renewal *r, struct renewed_message *e)
{
    if (e->state == CHANGING && clock_mono_ms() + AGAIN_MS < e->visible_ms)
        try_again(r, e);
    else
        forget(r, e);
}

static void changed(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *result)
{
    struct renewed_message *e = LIST_ENTRY(op, struct renewed_message, op);
    struct renewal *r = e->renewal;
    pthread_mutex_lock(&r->lock);
    assert(e->state >= CHANGING);
    r->changing--;
    arena_free(&e->arena);
    if (result->refusal) {
        failed(r, e);
    } else if (result->pop_time == 0) { /* the message was acknowledged before the renewal */
        forget(r, e);
    } else {
        receipt_changed(&e->receipt, result);
        renewed(r, e);
    }
    pthread_mutex_unlock(&r->lock);
}

/* Returns false if the message may not have arrived. An SDK leaves a connection unused when its route changes, but still
 * acknowledges there, and only this server knows the valid handle. Without a load balancer in between, a connection that is
 * still open has lost nothing. */
static bool confirm_arrival(struct renewal *r, struct renewed_message *e)
{
    bool is_open = backend_is_listed(r->face->backend) && grpc_keep_connection(e->stream, e->next_ms);
    pthread_mutex_lock(&r->lock);
    e->has_arrived |= is_open;
    e->is_last = !is_open && is_stranded(e);
    if (e->is_last)
        e->next_ms = LAST_MS;
    bool goes_on = e->has_arrived || (!e->may_be_lost && list_empty(&e->owner->node));
    if (!goes_on) {
        r->changing--;
        move(&r->taken, e, TAKEN);
    }
    pthread_mutex_unlock(&r->lock);
    return goes_on;
}

static void change(void *message, const void *unused)
{
    if (net_loop_current() == NULL) /* the server has stopped */
        return;
    struct renewed_message *e = message;
    struct renewal *r = e->renewal;
    const struct net_address nobody = {0};
    const struct caller self = {.peer = &nobody};
    const struct popped_message m = receipt_message(&e->arena, &e->receipt);
    struct backend *g = r->face->backend;
    struct refusal no;
    e->next_ms = e->releasing          ? group_retry_delay_ms(r->face, e->receipt.group, e->attempt)
                 : e->step + 1 < STEPS ? steps[e->step + 1]
                                       : steps[e->step];
    if (!e->releasing && !confirm_arrival(r, e))
        return;
    e->op = (struct pop_ack_op){.done = changed};
    if (backend_change_invisible(g, e->stream.loop, &self, &m, e->next_ms, false, &e->op, &no))
        return;
    const struct pop_ack_result refused = {.refusal = &no};
    changed(NULL, &e->op, &refused);
}

static void take_due(struct renewal *r, struct list *from, int64_t now_ms, struct list *due)
{
    while (!list_empty(from)) {
        struct renewed_message *e = LIST_ENTRY(from->next, struct renewed_message, node);
        if (e->due_ms > now_ms)
            return;
        e->releasing = e->gone || now_ms - e->since_ms >= TOTAL_MS;
        e->may_be_lost |= clients_may_have_missed(r->face->clients, e->owner->id, e->since_ms);
        if (is_stranded(e))
            e->step = 0;
        /* Changing the invisible time of a message that other consumers may already have would deliver it once more. */
        if (e->visible_ms - now_ms < TICK_MS) {
            move(&r->taken, e, TAKEN);
        } else {
            move(due, e, CHANGING);
            r->changing++;
        }
    }
}

/* Removes entries of messages that became visible some time ago. Until then the client may still use their handles. */
static void forget_visible(struct renewal *r, int64_t now_ms)
{
    LIST_EACH_SAFE(e, &r->taken, struct renewed_message, node) {
        if (e->visible_ms + GRPC_RENEWED_MS <= now_ms)
            forget(r, e);
    }
}

static void seek_elsewhere(struct renewal *r, struct str client_id, int64_t now_ms)
{
    pthread_mutex_lock(&r->lock);
    struct renewed_client *o = map_get(&r->owners, client_id);
    if (o && list_empty(&o->node)) {
        o->query_ms = now_ms;
        o->gone_ms = now_ms + 2 * QUERY_MS;
        list_add_tail(r->elsewhere.next, &o->node);
        LIST_EACH(e, &o->entries, struct renewed_message, of_owner) {
            if (e->state == WAITING && steps[e->step] > MINUTE_MS && is_stranded(e))
                change_soon(r, e);
        }
    }
    pthread_mutex_unlock(&r->lock);
}

/* Handles the first client of `elsewhere`. Returns false if none is due. */
static bool query_master(struct renewal *r, int64_t now_ms, struct arena *a)
{
    struct net_ref stream;
    pthread_mutex_lock(&r->lock);
    struct renewed_client *o =
        list_empty(&r->elsewhere) ? NULL : LIST_ENTRY(r->elsewhere.next, struct renewed_client, node);
    if (o == NULL || o->query_ms > now_ms) {
        pthread_mutex_unlock(&r->lock);
        return false;
    }
    const struct receipt m = receipt_copy(a, &LIST_ENTRY(o->entries.next, struct renewed_message, of_owner)->receipt);
    struct str id = arena_str(a, o->id);
    bool is_back = clients_type(r->face->clients, o->id, &stream) != PB_CLIENT_UNSPECIFIED;
    bool is_sought = !is_back && now_ms < o->gone_ms;
    o->query_ms = now_ms + QUERY_MS;
    list_del(&o->node);
    if (is_sought)
        list_add_tail(&r->elsewhere, &o->node);
    pthread_mutex_unlock(&r->lock);
    if (is_sought)
        backend_find_consumer(r->face->backend, m.pop.broker_name, m.group, id);
    else if (!is_back)
        renewal_client_gone(r, id);
    return true;
}

void renewal_master_hears(void *face, struct str client_id)
{
    struct renewal *r = ((struct grpc_face *)face)->renewal;
    pthread_mutex_lock(&r->lock);
    struct renewed_client *o = map_get(&r->owners, client_id);
    if (o)
        o->gone_ms = clock_mono_ms() + QUERY_MS + CLIENT_AWAY_MS;
    pthread_mutex_unlock(&r->lock);
}

static void release_gone(struct renewal *r, int64_t now_ms)
{
    struct arena a = {0};
    struct net_ref stream;
    for (struct str id; !str_is_null(id = clients_take_gone(r->face->clients, &a, &stream));) {
        backend_client_gone(r->face->backend, stream);
        if (backend_relays_sdks(r->face->backend))
            seek_elsewhere(r, id, now_ms);
        else
            renewal_client_gone(r, id);
    }
    while (query_master(r, now_ms, &a))
        arena_reset(&a);
    arena_free(&a);
}

static void tick(struct net_loop *loop, struct net_timer *t)
{
    struct renewal *r = LIST_ENTRY(t, struct renewal, timer);
    int64_t now_ms = clock_mono_ms();
    struct list due, *one;
    list_init(&due);
    release_gone(r, now_ms);
    pthread_mutex_lock(&r->lock);
    take_due(r, &r->now, now_ms, &due);
    take_due(r, &r->again, now_ms, &due);
    for (int i = 0; i < STEPS; i++)
        take_due(r, &r->waiting[i], now_ms, &due);
    forget_visible(r, now_ms);
    pthread_mutex_unlock(&r->lock);
    while ((one = list_pop(&due))) {
        struct renewed_message *e = LIST_ENTRY(one, struct renewed_message, node);
        if (e->stream.loop == loop)
            change(e, NULL);
        else /* out of memory, the message becomes visible */
            net_loop_tell(e->stream.loop, change, e, "", 0);
    }
    net_timer_set(loop, t, TICK_MS);
}

/* ---- before the server stops ---- */

int64_t renewal_longest_ms(void *face)
{
    struct renewal *r = ((struct grpc_face *)face)->renewal;
    pthread_mutex_lock(&r->lock);
    int64_t now_ms = clock_mono_ms(), since_ms = r->changing ? now_ms - TOTAL_MS : now_ms;
    for (int i = 0; i <= STEPS; i++) {
        const struct list *l = i < STEPS ? &r->waiting[i] : &r->again;
        const struct renewed_message *first = list_empty(l) ? NULL : LIST_ENTRY(l->next, struct renewed_message, node);
        if (first && first->since_ms < since_ms)
            since_ms = first->since_ms;
    }
    pthread_mutex_unlock(&r->lock);
    return now_ms - since_ms;
}

static void tick_now(void *renewal, const void *unused)
{
    struct renewal *r = renewal;
    if (net_loop_current() == NULL)
        return;
    tick(net_loop_current(), &r->timer);
    r->changing--;
}

void renewal_stop(struct renewal *r)
{
    int64_t now_ms = clock_mono_ms();
    pthread_mutex_lock(&r->lock);
    for (int i = 0; i < STEPS; i++)
        LIST_EACH_SAFE(e, &r->waiting[i], struct renewed_message, node) {
            if (e->receipt.pop.revive_queue != POP_ORDER_QUEUE || now_ms - e->since_ms < TICK_MS ||
                e->visible_ms - now_ms > steps[STOP_STEP])
                continue;
            e->step = STOP_STEP - 1;
            change_soon(r, e);
        }
    bool any = !list_empty(&r->now);
    r->changing += any;
    pthread_mutex_unlock(&r->lock);
    if (any)
        net_loop_tell(r->face->backend->pool->loops[0], tick_now, r, "", 0);
    for (int ms = 0; any && r->changing && ms < STOP_MS; ms++)
        thread_sleep_ms(1);
}

/* ---- clients that disconnect or leave ---- */

void renewal_client_away(struct renewal *r, struct str client_id, const struct client_break *b)
{
    int64_t before = clock_mono_ms() - LOST_MS, arrived = before - (b->silent ? GRPC_PEER_LOST_MS : 0);
    pthread_mutex_lock(&r->lock);
    const struct renewed_client *o = map_get(&r->owners, client_id);
    for (struct list *n = o ? o->entries.next : NULL; n && n != &o->entries; n = n->next) {
        struct renewed_message *e = LIST_ENTRY(n, struct renewed_message, of_owner);
        int64_t asked = net_ref_same_conn(e->stream, b->stream) ? b->asked_ms : b->asked_elsewhere_ms;
        e->may_be_lost |= e->since_ms >= arrived && e->since_ms >= asked;
        /* A client that moves to another server needs more evidence: a load balancer may have cut it off earlier. */
        e->has_arrived |= !e->may_be_lost && e->since_ms < (e->since_ms < asked ? arrived : before - GRPC_PEER_LOST_MS);
    }
    pthread_mutex_unlock(&r->lock);
}

void renewal_client_gone(struct renewal *r, struct str client_id)
{
    pthread_mutex_lock(&r->lock);
    const struct renewed_client *o = map_get(&r->owners, client_id);
    for (struct list *n = o ? o->entries.next : NULL; n && n != &o->entries; n = n->next) {
        struct renewed_message *e = LIST_ENTRY(n, struct renewed_message, of_owner);
        if (e->gone)
            continue;
        e->gone = true;
        if (e->state == WAITING)
            change_soon(r, e);
        else if (e->state == TAKEN &&
                 !e->releasing) /* the message is released later, unless the client still acknowledges it */
            try_again(r, e);
    }
    pthread_mutex_unlock(&r->lock);
}

/* ---- creating and freeing ---- */

struct renewal *renewal_new(struct grpc_face *f)
{
    struct renewal *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    r->face = f;
    r->timer.fn = tick;
    pthread_mutex_init(&r->lock, NULL);
    list_init(&r->now);
    list_init(&r->again);
    list_init(&r->taken);
    list_init(&r->elsewhere);
    for (int i = 0; i < STEPS; i++)
        list_init(&r->waiting[i]);
    return r;
}

void renewal_start(struct renewal *r)
{
    net_timer_set(r->face->backend->pool->loops[0], &r->timer, TICK_MS);
}

static void free_entry(void *value)
{
    struct renewed_message *e = value;
    arena_free(&e->arena);
    free(e);
}

void renewal_free(struct renewal *r)
{
    if (r == NULL)
        return;
    map_free(&r->entries, free_entry);
    map_free(&r->owners, free);
    pthread_mutex_destroy(&r->lock);
    free(r);
}
