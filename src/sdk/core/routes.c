/*
 * A topic's route is requested when a caller waits for it, or when its timer is due:
 *
 *   request        the name servers are asked (names.c)
 *   answer         becomes a new route, which all waiting callers get
 *   no such topic  the route of createTopicKey is requested, which says where the topic can be created
 *   no answer      an older route stays in use; without one, waiting callers get the reason
 *
 * route_doubt makes the timer due at once. If the answer is the same as before, the next call has to wait twice as
 * long, because name servers need some seconds to notice that a broker is gone.
 */
#include "sdk/core/core_int.h"

#include "model/topic_config.h"
#include "os/clock.h"
#include "os/host.h"
#include "sdk/core/absence.h"
#include <errno.h>
#include <stdlib.h>

enum {
    DOUBT_MIN_MS = 50,
    DOUBT_MAX_MS = 2000,
    NEW_MS = 1000,     /* renewal interval while the topic does not exist yet */
    UNUSED_TIMES = 10, /* number of renewals after which the route of an unused topic is dropped */
};

struct core_topic {
    struct core *core;
    char *name;
    struct route *route; /* NULL if the route is unknown */
    uint64_t text;       /* hash of the name server's answer */
    struct route_sending sending;
    struct absence absence;
    struct list waiting;
    struct net_timer renew;
    bool asking, is_new;
    int unused;
    int64_t asked_ms, doubt_ms, retry_ms;
    crocket_error why; /* last error reported to waiting callers; cause 0: none yet */
};

/* ---- brokers ---- */

struct server *broker_server(const struct core_broker *b, int64_t id)
{
    for (size_t i = 0; i < b->count; i++)
        if (b->at[i].id == id)
            return b->at[i].server;
    return NULL;
}

const struct core_broker *broker_of(const struct server *s)
{
    for (struct map_slot *slot = NULL; (slot = map_next(&s->core->brokers, slot));) {
        const struct core_broker *b = slot->value;
        for (size_t i = 0; i < b->count; i++)
            if (b->at[i].server == s)
                return b;
    }
    return NULL;
}

const struct core_broker *broker_find(struct core *c, struct str name)
{
    return map_get(&c->brokers, name);
}

void core_broker_free(void *broker)
{
    struct core_broker *b = broker;
    free(b->name);
    free(b->cluster);
    free(b->at);
    free(b);
}

struct core_broker *broker_named(struct core *c, struct str name)
{
    struct core_broker *b = map_get(&c->brokers, name);
    if (b || (b = calloc(1, sizeof *b)) == NULL)
        return b;
    b->name = str_dupz(name);
    if (b->name && map_put(&c->brokers, name, b, NULL))
        return b;
    core_broker_free(b);
    return NULL;
}

/* Returns whether these new addresses of the broker have one of its slaves in the master's place, and lack the master. */
static bool replace_master(const struct core_broker *b, const struct broker_place *at, size_t count)
{
    const struct server *master = broker_server(b, ROUTE_MASTER_ID);
    bool was_slave = false;
    for (size_t i = 0; i < count; i++) {
        if (at[i].server == master)
            return false;
        for (size_t j = 0; j < b->count; j++)
            was_slave |= at[i].id == ROUTE_MASTER_ID && at[i].server == b->at[j].server;
    }
    return was_slave;
}

/* Updates the addresses of a broker from a route. NULL when out of memory. */
static struct core_broker *learn_broker(struct core *c, const struct broker_data *d)
{
    struct core_broker *b = broker_named(c, d->broker_name);
    struct broker_place *at = b ? calloc(d->addr_count + 1, sizeof *at) : NULL;
    size_t n = 0;
    bool changed = b && b->count != d->addr_count;
    if (at == NULL)
        return NULL;
    for (size_t i = 0; i < d->addr_count; i++) {
        struct server *s = server_at(c, d->addrs[i].addr);
        if (s == NULL)
            continue;
        s->is_broker = true;
        s->given_up = false;
        at[n++] = (struct broker_place){d->addrs[i].id, s};
        changed |= broker_server(b, d->addrs[i].id) != s;
    }
    if (b->cluster == NULL || !str_eqz(d->cluster, b->cluster)) {
        free(b->cluster);
        b->cluster = str_dupz(d->cluster);
    }
    if (changed)
        b->master_is_replaced = replace_master(b, at, n);
    free(b->at);
    b->at = at;
    b->count = n;
    if (changed)
        members_changed(c);
    return b;
}

/* ---- routes ---- */

struct route *route_keep(struct route *r)
{
    r->users++;
    return r;
}

bool route_has_broker(const struct route *r, const struct core_broker *b)
{
    for (size_t i = 0; i < r->broker_count; i++)
        if (r->brokers[i] == b)
            return true;
    return false;
}

struct route *route_for_keys(struct route *r)
{
    return r->topic->absence.whole ? r->topic->absence.whole : r;
}

struct route_sending *route_sending(const struct route *r)
{
    return &r->topic->sending;
}

void route_drop(struct route *r)
{
    if (r == NULL || --r->users > 0)
        return;
    while (r->broker_count)
        r->brokers[--r->broker_count]->routes--;
    free(r->brokers);
    free(r->to);
    free(r->from);
    free(r->by_key);
    free(r);
}

/* Adds the route's brokers. Returns false when out of memory. */
static bool name_brokers(struct route *r, struct core *c, const struct topic_route *data)
{
    r->brokers = calloc(data->broker_count + 1, sizeof(struct core_broker *));
    for (size_t i = 0; r->brokers && i < data->broker_count; i++) {
        struct core_broker *b = learn_broker(c, &data->brokers[i]);
        if (b == NULL)
            return false;
        b->routes++;
        r->brokers[r->broker_count++] = b;
    }
    return r->brokers != NULL;
}

enum route_use { TO_SEND, TO_SEND_BY_KEY, TO_CONSUME };

/* Lists the queues of a route. For a new topic, each broker has at most new_topic_queues. */
static int take_queues(struct core_topic *t, struct arena *a, const struct topic_route *data, enum route_use use,
                       struct route_place **out, size_t *count, struct err *err)
{
    int32_t most = t->is_new ? t->core->conf.new_topic_queues : INT32_MAX;
    struct route_queue *queues;
    size_t n;
    if (data->mapping_count)
        return static_topic_queues(t->core, a, str_from(t->name), data, out, count, err);
    if (use == TO_SEND_BY_KEY
            ? topic_route_key_queues(a, data, &queues, &n, err)
            : topic_route_queues(a, data, use == TO_SEND ? TOPIC_PERM_WRITE : TOPIC_PERM_READ, &queues, &n, err))
        return -1;
    *out = calloc(n + 1, sizeof **out);
    for (size_t i = 0; *out && i < n; i++) {
        struct route_place p = {queue_of(str_from(t->name), queues[i].broker_name, queues[i].id),
                                broker_named(t->core, queues[i].broker_name)};
        if (p.queue == NULL || p.broker == NULL)
            return err_set(err, ENOMEM, "out of memory for a route");
        if (queues[i].id < most)
            (*out)[(*count)++] = p;
    }
    return *out ? 0 : err_set(err, ENOMEM, "out of memory for a route");
}

static int read_into(struct route *r, struct core_topic *t, struct str body, struct arena *a, struct err *err)
{
    struct topic_route data;
    const struct json *json = json_parse(a, arena_str(a, body), NULL);
    *r = (struct route){.users = 1, .topic = t, .is_new = t->is_new};
    if (json == NULL || !topic_route_read(a, json, &data))
        return err_set(err, EPROTO, "the name server's answer cannot be read");
    r->is_stream = data.is_stream && !t->is_new;
    if (!name_brokers(r, t->core, &data))
        return err_set(err, ENOMEM, "out of memory for a route");
    return take_queues(t, a, &data, TO_SEND, &r->to, &r->to_count, err) ||
                   take_queues(t, a, &data, TO_SEND_BY_KEY, &r->by_key, &r->by_key_count, err) ||
                   take_queues(t, a, &data, TO_CONSUME, &r->from, &r->from_count, err)
               ? -1
               : 0;
}

/* Creates a route from an answer. Returns NULL with why. */
static struct route *read_route(struct core_topic *t, struct str body, crocket_error *why)
{
    struct arena a = {0};
    struct err err = {ENOMEM, "out of memory for a route"};
    struct route *r = calloc(1, sizeof *r);
    int rc = r ? read_into(r, t, body, &a, &err) : -1;
    arena_free(&a);
    if (rc == 0)
        return r;
    route_drop(r);
    error_set(why, CROCKET_REFUSED, TEMPORARY, "topic %s: %s", t->name, err.text);
    return NULL;
}

/* ---- requests ---- */

void route_wait_no_more(struct route_wait *w)
{
    if (w->topic == NULL)
        return;
    list_del(&w->node);
    net_timer_cancel(w->topic->core->loop, &w->limit);
    w->topic = NULL;
}

/* Ends waiting for a route at the caller's time limit, even if a name server has not answered yet. */
static void no_route_in_time(struct net_loop *l, struct net_timer *timer)
{
    struct route_wait *w = LIST_ENTRY(timer, struct route_wait, limit);
    crocket_error why = w->topic->why;
    if (why.cause == 0)
        error_set(&why, CROCKET_TIMED_OUT, TEMPORARY, "no name server has told the route of topic %s in time",
                  w->topic->name);
    route_wait_no_more(w);
    w->fn(w, NULL, &why);
}

/* Passes the route or the error to waiting callers. After a temporary error, callers with enough time left for another
 * attempt keep waiting. */
static void tell_waiting(struct core_topic *t, const crocket_error *why, int64_t next_ms)
{
    int64_t next = clock_mono_ms() + next_ms;
    struct list told;
    list_init(&told);
    for (struct list *n = t->waiting.next, *after; n != &t->waiting; n = after) {
        after = n->next;
        if (t->route == NULL && (why->remedy & REM_AGAIN) && LIST_ENTRY(n, struct route_wait, node)->until_ms >= next)
            continue;
        list_del(n);
        list_add_tail(&told, n);
    }
    struct route *r = t->route ? route_keep(t->route) : NULL;
    for (struct list *n; (n = list_pop(&told));) {
        struct route_wait *w = LIST_ENTRY(n, struct route_wait, node);
        route_wait_no_more(w);
        w->fn(w, r, why);
    }
    route_drop(r); /* NOLINT(clang-analyzer-core.StackAddressEscape): `told` is empty now */
}

/* Returns the time until the route is requested again. */
static int64_t pause_of(struct core_topic *t)
{
    if (t->route == NULL)
        return pace_pause_ms(&t->retry_ms, INT64_MAX);
    t->retry_ms = 0;
    return t->route->is_new ? NEW_MS : t->core->conf.route_ms; /* also after a request without an answer */
}

static void set_timer(struct core_topic *t, int64_t ms)
{
    net_timer_set(t->core->loop, &t->renew, ms);
}

static void ask(struct core_topic *t);

static void take_answer(struct core_topic *t, struct str body, crocket_error *why)
{
    uint64_t text = str_hash(body);
    bool same = t->route && t->text == text && t->route->is_new == t->is_new;
    struct route *r = same ? NULL : read_route(t, body, why);
    if (r || same)
        absence_update(&t->absence, t->route, r ? r : t->route);
    if (r) {
        if (t->route)
            members_note_route(t->core, str_from(t->name));
        route_drop(t->route);
        t->route = r;
        t->text = text;
        t->sending.stored_alone = 0;
        t->sending.is_stream = r->is_stream;
    }
    t->doubt_ms = !same ? DOUBT_MIN_MS : t->doubt_ms * 2 > DOUBT_MAX_MS ? DOUBT_MAX_MS : t->doubt_ms * 2;
}

/* Handles the answer "no such topic". A recent route stays in use, as name servers forget a topic while none of its
 * brokers is available. */
static void no_route(struct core_topic *t, crocket_error *why)
{
    t->doubt_ms = DOUBT_MAX_MS;
    error_set(why, CROCKET_NOT_FOUND, FOR_GOOD,
              "topic %s does not exist, and no broker creates topics on the first send; create it: crocket "
              "create topic %s",
              t->name, t->name);
}

static void answered(void *arg, const struct rem_command *answer, const crocket_error *no_answer)
{
    struct core_topic *t = arg;
    crocket_error why = {0};
    t->asking = false;
    if (answer && answer->code == RESP_TOPIC_NOT_EXIST && !t->is_new && (t->route == NULL || t->route->is_new)) {
        t->is_new = true;
        ask(t);
        return;
    }
    if (answer == NULL)
        why = *no_answer;
    else if (answer->code == RESP_TOPIC_NOT_EXIST)
        no_route(t, &why);
    else if (answer->code != RESP_SUCCESS)
        error_refused(&why, "the name server", answer);
    else
        take_answer(t, answer->body, &why);
    t->why = why;
    int64_t next_ms = pause_of(t);
    set_timer(t, next_ms);
    tell_waiting(t, &why, next_ms);
}

static void ask(struct core_topic *t)
{
    t->asking = true;
    t->asked_ms = clock_mono_ms();
    names_ask(t->core, REQ_GET_ROUTEINFO_BY_TOPIC, str_from(t->is_new ? t->core->conf.new_topic_route : t->name),
              answered, t);
}

static void begin_topic(struct core_topic *t)
{
    t->is_new = false;
    ask(t);
}

static void renew(struct net_loop *l, struct net_timer *timer)
{
    struct core_topic *t = LIST_ENTRY(timer, struct core_topic, renew);
    if (t->asking || t->core->ending)
        return;
    if (!list_empty(&t->waiting) || (t->route && ++t->unused <= UNUSED_TIMES)) {
        begin_topic(t);
        return;
    }
    absence_end(&t->absence);
    route_drop(t->route);
    t->route = NULL;
}

/* ---- topics in use ---- */

void topic_free(void *topic)
{
    struct core_topic *t = topic;
    absence_end(&t->absence);
    route_drop(t->route);
    free(t->name);
    free(t);
}

static struct core_topic *topic_named(struct core *c, struct str name)
{
    struct core_topic *t = map_get(&c->topics, name);
    if (t || (t = calloc(1, sizeof *t)) == NULL)
        return t;
    t->core = c;
    t->name = str_dupz(name);
    t->renew.fn = renew;
    t->doubt_ms = DOUBT_MIN_MS;
    /* Start at a random queue, or many processes with one message each would fill the same queue. */
    host_random(&t->sending.turn, sizeof t->sending.turn);
    list_init(&t->waiting);
    if (t->name && map_put(&c->topics, name, t, NULL))
        return t;
    free(t->name);
    free(t);
    return NULL;
}

struct route *route_now(struct core *c, struct str topic)
{
    struct core_topic *t = map_get(&c->topics, topic);
    if (t)
        t->unused = 0;
    return t ? t->route : NULL;
}

void route_wait(struct core *c, struct str topic, struct route_wait *w)
{
    struct core_topic *t = topic_named(c, topic);
    crocket_error why;
    net_assert_on_loop(c->loop);
    if (t == NULL) {
        error_set(&why, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a route");
        w->fn(w, NULL, &why);
        return;
    }
    t->unused = 0;
    if (t->route) {
        w->fn(w, t->route, NULL);
        return;
    }
    if (list_empty(&t->waiting))
        t->why = (crocket_error){0}; /* forget the error of an earlier wait */
    int64_t left = w->until_ms - clock_mono_ms();
    w->topic = t;
    w->limit.fn = no_route_in_time;
    net_timer_set(c->loop, &w->limit, left > 0 ? left : 0);
    list_add_tail(&t->waiting, &w->node);
    if (!t->asking)
        begin_topic(t);
}

void route_doubt(struct route *r)
{
    if (r == NULL)
        return;
    struct core_topic *t = r->topic;
    int64_t now = clock_mono_ms(), due = t->asked_ms + t->doubt_ms;
    if (!t->asking && t->renew.heap_index && t->renew.due_ms > due)
        set_timer(t, due > now ? due - now : 0);
}
