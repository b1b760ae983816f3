#include "sdk/producer/line.h"

#include "os/clock.h"
#include "sdk/producer/order.h"
#include "sdk/producer/stream.h"

#include <assert.h>
#include <stdlib.h>

enum {
    FIRST_CAPACITY = 16, /* messages of a request; grows by a factor of 4 */
    CROWDED = 1000, /* with fewer messages in flight, waiting for a far broker's response costs more than sends do */
    PATIENCE = 3,   /* multiple of the usual latency for which a line lets its messages wait */
};

/* The messages of a line that leave together. */
struct line_request {
    /* Once the request is split, only those messages are counted here that have found no memory for a send. */
    struct submissions submitted;
    struct list node;  /* in line->waiting */
    struct line *line; /* NULL: the request is split */
    size_t capacity, bytes;
    const char *tag;             /* of all its messages, if they will be one batch (stream.h); otherwise NULL */
    size_t checked;              /* so many of the first messages are known to have keys without a sequence */
    int64_t first_us, waited_us; /* when it took its first message; and the times of all, after that */
    struct attempt as_one;
    int64_t until_ms;
    struct attempt **attempts; /* after a split in flight: one for each key */
    size_t attempt_count;
    struct submission items[];
};

struct line {
    struct topic_lines *topic;
    size_t at;           /* of its queue, in the route */
    struct list node;    /* in lines.all */
    struct list turn;    /* in lines.due or lines.blocked, while no request is in flight */
    struct list waiting; /* requests, oldest first */
    struct line_request *in_flight;
    struct net_timer patience; /* runs while requests wait for a response or for a sequence */
};

struct topic_lines {
    crocket_producer *p;
    struct str name;
    struct route *route; /* by which keys choose their queues */
    size_t count;
    struct line *lines[]; /* as route->by_key; NULL: that queue has none */
};

/* ---- creating and freeing ---- */

static void topic_lines_free(struct topic_lines *t)
{
    struct lines *all = &t->p->lines;
    if (all->last == t)
        all->last = NULL;
    map_del(&all->topics, t->name);
    route_drop(t->route);
    free(t);
}

static struct topic_lines *topic_lines_new(crocket_producer *p, struct route *r)
{
    struct topic_lines *t = calloc(1, sizeof *t + r->by_key_count * sizeof(struct line *));
    struct str name = r->by_key[0].queue->name.topic;
    if (t == NULL || !map_put(&p->lines.topics, name, t, NULL)) {
        free(t);
        return NULL;
    }
    *t = (struct topic_lines){.p = p, .name = name, .route = route_keep(r)};
    return t;
}

static void line_free(struct line *l)
{
    struct topic_lines *t = l->topic;
    assert(l->in_flight == NULL && list_empty(&l->waiting));
    list_del(&l->node);
    list_del(&l->turn);
    net_timer_cancel(core_loop(t->p->part.core), &l->patience);
    t->lines[l->at] = NULL;
    free(l);
    if (--t->count == 0)
        topic_lines_free(t);
}

static void post_round_end(crocket_producer *p)
{
    if (p->lines.posted)
        return;
    p->lines.posted = true;
    net_loop_post_near(core_loop(p->part.core), &p->lines.task);
}

static void make_due(struct line *l)
{
    list_del(&l->turn);
    list_add_tail(&l->topic->p->lines.due, &l->turn);
    post_round_end(l->topic->p);
}

/* The line's request has ended, or its messages have left the line. */
static void end_flight(struct line *l)
{
    l->in_flight->line = NULL;
    l->in_flight = NULL;
    if (list_empty(&l->waiting))
        line_free(l);
    else
        make_due(l);
}

/* ---- splitting ---- */

/* Keeps only the messages from `first` on, for which there is no memory. */
static void keep_starved(struct line_request *r, size_t first)
{
    struct submissions *all = &r->submitted;
    all->count -= first;
    memmove(r->items, r->items + first, all->count * sizeof *r->items);
    for (size_t i = 0; i < all->count; i++)
        order_starve(all->p, r->items[i].generation);
}

/* Makes a message in flight the last one of its sequence. The first message of each key gets an attempt, and the others
 * are its followers. Returns false when out of memory. */
static bool adopt(struct line_request *r, size_t position)
{
    struct attempt *a = attempt_new();
    struct send *s = a ? send_resume(r->as_one.p, &r->items[position], r->first_us) : NULL;
    struct send *first = s ? order_adopt(s) : NULL;
    if (first == NULL) {
        if (s)
            send_undo_resume(s);
        attempt_discard(a);
        return false;
    }
    s->topic = route_sending(r->line->topic->route);
    s->position_in_line = (uint16_t)position;
    s->until_ms = r->until_ms;
    if (first == s) {
        attempt_take_share(a, &r->as_one, s);
        r->attempts[r->attempt_count++] = a;
        return true;
    }
    attempt_discard(a);
    a = LIST_ENTRY(first->attempts.next, struct attempt, node);
    assert(!list_empty(&first->attempts) && a->is_of_line); /* no key in flight had a sequence */
    a->followers++;
    s->carried++;
    return true;
}

/* Sends nothing, and ends no send. The requests behind this one stay in the line. */
static void split_in_flight(struct line_request *r)
{
    size_t n = 0;
    r->attempts = malloc(r->submitted.count * sizeof(struct attempt *));
    while (r->attempts && n < r->submitted.count && adopt(r, n))
        n++;
    keep_starved(r, n);
    list_del(&r->as_one.watched);
}

static void split_late(struct attempt *as_one)
{
    struct line_request *r = LIST_ENTRY(as_one, struct line_request, as_one);
    split_in_flight(r);
    end_flight(r->line);
}

static void split_waiting(struct line_request *r)
{
    size_t n = 0;
    for (; n < r->submitted.count; n++) {
        struct send *s = send_resume(r->submitted.p, &r->items[n], r->first_us);
        if (s == NULL)
            break;
        if (order_enter(s))
            send_try(s);
    }
    keep_starved(r, n);
    submissions_give_up(&r->submitted);
}

/* Frees the line. */
static void split(struct line *l)
{
    struct list waiting;
    list_take(&waiting, &l->waiting);
    if (l->in_flight)
        split_late(&l->in_flight->as_one);
    else
        line_free(l);
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): `waiting` is empty after this loop */
    LIST_POP_EACH(r, &waiting, struct line_request, node)
    {
        split_waiting(r);
    }
}

void lines_split(crocket_producer *p)
{
    while (!list_empty(&p->lines.all))
        split(LIST_ENTRY(p->lines.all.next, struct line, node));
}

static size_t place_of_key(const struct route *r, int32_t key_hash)
{
    return (size_t)route_hash_queue(key_hash, (int32_t)r->by_key_count);
}

void line_split_before(const struct send *s)
{
    const struct map *topics = &s->p->lines.topics;
    if (topics->count == 0 || s->traits.sharding_key == NULL || s->m->chosen)
        return;
    const struct topic_lines *t = map_get(topics, str_from(s->m->topic));
    if (t == NULL)
        return;
    struct line *l = t->lines[route_key_queue(str_from(s->traits.sharding_key), (int32_t)t->route->by_key_count)];
    if (l)
        split(l);
}

static void has_waited_enough(struct net_loop *loop, struct net_timer *t)
{
    split(LIST_ENTRY(t, struct line, patience));
}

/* Other keys must not wait long for a request that may be lost, or for one key's retries. */
static void limit_wait(struct line *l, const struct server *server)
{
    if (!list_empty(&l->waiting) && l->patience.heap_index == 0)
        net_timer_set(core_loop(server->core), &l->patience, pace_patience_ms(&server->pace, PATIENCE));
}

/* ---- sending ---- */

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct line_request *r = arg;
    struct pack_places places;
    pack_places_read(&places, answer);
    if (r->line) {
        assert(r->line->in_flight == r);
        int64_t mean_us = r->first_us + r->waited_us / (int64_t)r->submitted.count;
        const struct pack_success success = {answer, &places, r->submitted.count, r->as_one.sent_us, mean_us};
        if (pack_note_success(&r->submitted, &r->as_one, &success)) {
            end_flight(r->line);
            submissions_report(&r->submitted);
            return;
        }
        split_late(&r->as_one);
    }
    for (size_t i = 0; i < r->attempt_count; i++) {
        r->attempts[i]->places = &places;
        attempt_answered(r->attempts[i], answer, lost, why);
    }
    free(r->attempts);
    submissions_give_up(&r->submitted);
}

static bool may_mix_keys(const struct route *r, struct core *core)
{
    int64_t until_us = route_sending(r)->keys_apart_until_us;
    return until_us == 0 || core_now_us(core) >= until_us;
}

/* Returns the server that takes the line's next request; NULL if there is none, or if keys now choose other queues. */
static struct server *server_of(const struct line *l)
{
    const struct topic_lines *t = l->topic;
    const struct core_broker *broker = t->route->by_key[l->at].broker;
    struct route *now = route_now(t->p->part.core, t->name);
    if (now == NULL || route_for_keys(now) != t->route || !route_has_broker(now, broker) ||
        !may_mix_keys(now, t->p->part.core))
        return NULL;
    struct server *server = broker_server(broker, ROUTE_MASTER_ID);
    return server && (server->stamp.known || now->is_stream) ? server : NULL;
}

/* Returns the state of the first key that is not free. A key that is free stays so, or the line is split. */
static enum key_state check_keys(struct line_request *r)
{
    const struct submissions *all = &r->submitted;
    for (; all->p->sequences.count && r->checked < all->count; r->checked++) {
        enum key_state state = order_key_state(all->p, r->items[r->checked].m);
        if (state != KEY_FREE)
            return state;
    }
    return KEY_FREE;
}

static void ask(struct line *l, struct line_request *r, struct server *server)
{
    crocket_producer *p = l->topic->p;
    const struct route_place *place = &l->topic->route->by_key[l->at];
    struct pack_request request;
    assert(&r->node == l->waiting.next && r->submitted.count > 0);       /* requests leave in their order */
    assert(r->checked == r->submitted.count || p->sequences.count == 0); /* and overtake no sequence */
    list_del(&r->node);
    l->in_flight = r;
    r->until_ms = clock_mono_ms() + p->part.conf.sendMsgTimeout; /* as in a sequence, it begins with the turn */
    r->as_one = (struct attempt){.split = split_late,
                                 .p = p,
                                 .server = server,
                                 .broker = place->broker,
                                 .queue = place->queue,
                                 .sent_us = core_now_us(p->part.core),
                                 .packed = true,
                                 .mixed = true,
                                 .is_of_line = true};
    attempt_watch(&r->as_one);
    net_timer_cancel(core_loop(p->part.core), &l->patience);
    limit_wait(l, server);
    if (r->tag && (r->submitted.count < 2 || !stream_takes_batches(route_sending(l->topic->route), p->part.core)))
        r->tag = NULL;
    if (pack_request_of_submissions(&request, &r->as_one, r->items, r->submitted.count, r->tag))
        pack_request_send(&request, server, r->until_ms, answered, r);
    else
        answered(r, NULL, REM_NOT_SENT, "out of memory");
}

static void go(struct line *l)
{
    struct line_request *r = LIST_ENTRY(l->waiting.next, struct line_request, node);
    struct server *server = server_of(l);
    enum key_state keys = check_keys(r);
    assert(l->in_flight == NULL);
    if (server == NULL || keys == KEY_STOPPED || order_is_starved(l->topic->p, r->items[0].generation)) {
        split(l);
    } else if (keys == KEY_BUSY) {
        list_add_tail(&l->topic->p->lines.blocked, &l->turn);
        limit_wait(l, server);
    } else {
        ask(l, r, server);
    }
}

static void send_due(struct net_loop *loop, struct lines *all)
{
    size_t compressed = 0;
    while (!list_empty(&all->due) && compressed < STREAM_ROUND_BYTES) {
        struct line *l = LIST_ENTRY(list_pop(&all->due), struct line, turn);
        const struct line_request *r = LIST_ENTRY(l->waiting.next, struct line_request, node);
        compressed += r->tag ? r->bytes : 0;
        go(l);
    }
    if (!list_empty(&all->due))
        net_timer_set(loop, &all->next_round, 0);
}

static void next_round_begins(struct net_loop *loop, struct net_timer *t)
{
    send_due(loop, LIST_ENTRY(t, struct lines, next_round));
}

static void round_ends(struct net_loop *loop, struct net_task *t)
{
    struct lines *all = LIST_ENTRY(t, struct lines, task);
    if (all->next_round.heap_index == 0)
        send_due(loop, all);
    all->posted = false;
}

void lines_unblock(crocket_producer *p)
{
    while (!list_empty(&p->lines.blocked))
        make_due(LIST_ENTRY(p->lines.blocked.next, struct line, turn));
}

/* ---- collecting ---- */

/* Returns NULL if the topic has no lines. A new route may give keys other queues, so lines of the old one are split. */
static struct topic_lines *find_lines(crocket_producer *p, const struct route *r, const crocket_message *m)
{
    struct lines *all = &p->lines;
    if (all->last && all->last->route == r)
        return all->last;
    all->last = map_get(&all->topics, str_from(m->topic));
    if (all->last && all->last->route != r)
        lines_split(p);
    return all->last;
}

/* t: NULL for the first line of the topic. Returns NULL when out of memory. */
static struct line *line_new(crocket_producer *p, struct topic_lines *t, struct route *r, size_t at)
{
    struct line *l = malloc(sizeof *l);
    if (l == NULL || (t == NULL && (t = topic_lines_new(p, r)) == NULL)) {
        free(l);
        return NULL;
    }
    *l = (struct line){.topic = t, .at = at, .patience.fn = has_waited_enough};
    list_init(&l->turn);
    list_init(&l->waiting);
    list_add_tail(&p->lines.all, &l->node);
    t->lines[at] = l;
    t->count++;
    make_due(l);
    return l;
}

static struct line_request *request_new(struct line *l, const crocket_message *first)
{
    struct line_request *r = malloc(sizeof *r + FIRST_CAPACITY * sizeof *r->items);
    crocket_producer *p = l->topic->p;
    if (r == NULL)
        return NULL;
    *r = (struct line_request){.submitted = {.p = p, .items = r->items},
                               .line = l,
                               .capacity = FIRST_CAPACITY,
                               .tag = stream_first_tag(route_sending(l->topic->route), p->part.core, first),
                               .first_us = core_now_us(p->part.core)};
    list_add_tail(&l->waiting, &r->node);
    if (l->in_flight)
        limit_wait(l, l->in_flight->as_one.server);
    return r;
}

static struct line_request *grow_last(struct line *l, struct line_request *r)
{
    list_del(&r->node);
    struct line_request *larger = realloc(r, sizeof *r + 4 * r->capacity * sizeof *r->items);
    if (larger) {
        r = larger;
        r->submitted.items = r->items;
        r->capacity *= 4;
    }
    list_add_tail(&l->waiting, &r->node);
    return larger;
}

/* A line has one request in flight, so a short batch costs a whole round trip. */
static bool batch_ends_before(struct line_request *r, const struct submission *one)
{
    return r->bytes >= PACK_BYTES_MAX || stream_ends_before(&r->tag, r->submitted.count, PACK_MESSAGES_MAX, one->m);
}

/* Returns the last request of the line, with room for the message; NULL when out of memory. */
static struct line_request *collecting(struct line *l, const struct submission *one)
{
    if (list_empty(&l->waiting))
        return request_new(l, one->m);
    struct line_request *r = LIST_ENTRY(l->waiting.prev, struct line_request, node);
    if (r->submitted.count == LINE_MESSAGES_MAX || r->bytes + one->bytes > LINE_BYTES_MAX ||
        (r->tag && batch_ends_before(r, one)))
        return request_new(l, one->m);
    return r->submitted.count < r->capacity ? r : grow_last(l, r);
}

static bool is_worth_waiting(const struct route *r, size_t at, int64_t in_flight)
{
    const struct server *server = broker_server(r->by_key[at].broker, ROUTE_MASTER_ID);
    return server && (in_flight >= CROWDED || !pace_is_far(&server->pace));
}

bool line_take(crocket_producer *p, struct route *now, const struct submission *one, int64_t in_flight)
{
    struct route *r = route_for_keys(now);
    if (r->by_key_count == 0 || !(route_sending(r)->stored_alone & one->kind || now->is_stream) ||
        !may_mix_keys(r, p->part.core))
        return false;
    size_t at = place_of_key(r, one->key_hash);
    struct topic_lines *t = find_lines(p, r, one->m);
    struct line *l = t ? t->lines[at] : NULL;
    if ((l == NULL || list_empty(&l->waiting)) && !is_worth_waiting(r, at, in_flight))
        return false;
    if (l == NULL && (l = line_new(p, t, r, at)) == NULL)
        return false;
    struct line_request *request = collecting(l, one);
    if (request == NULL) {
        split(l);
        return false;
    }
    request->items[request->submitted.count++] = *one;
    request->bytes += one->bytes;
    request->waited_us += core_now_us(p->part.core) - request->first_us;
    return true;
}

void lines_init(struct lines *all)
{
    *all = (struct lines){.task.fn = round_ends, .next_round.fn = next_round_begins};
    list_init(&all->all);
    list_init(&all->due);
    list_init(&all->blocked);
}

void lines_free(struct lines *all, struct net_loop *loop)
{
    net_timer_cancel(loop, &all->next_round);
    assert(!all->posted && list_empty(&all->all)); /* the task runs before any of its messages is reported */
    map_free(&all->topics, NULL);
}
