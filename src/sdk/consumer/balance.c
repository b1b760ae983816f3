/*
 * Each member of a group finds its queues by itself: from the sorted queues of a topic and the sorted members of the
 * group, all members get the same result, including Java's clients (model/assignment.h). Brokers report when members
 * come or go.
 *
 * A member that the broker does not list yet keeps its queues for a moment, as its heartbeat may not have arrived.
 */
#include "sdk/consumer/consumer.h"

#include "base/log.h"
#include "model/assignment.h"
#include "model/json_fields.h"
#include "model/logic_queue.h"
#include "model/message_queue.h"
#include "os/clock.h"
#include "os/host.h"
#include "wire/remoting/headers/headers_client.h"

enum {
    EVERY_MS = 20000,
    SOON_MS = 1000,
    AT_ONCE_MS = 100,
    ROUTE_MS = 3000,
    OTHERS_MS = 500, /* time in which the former owner of a queue saves its offset */
    MISSING_MOST = 5,
};

void balance_within(crocket_consumer *k, int64_t ms)
{
    if (k->way == NOT_YET || k->ending)
        return;
    if (k->balance.heap_index == 0 || k->balance.due_ms > clock_mono_ms() + ms)
        net_timer_set(consumer_loop(k), &k->balance, ms);
}

/* Ends an attempt to find this member's queues. next_ms: time until the next one; below 0: no further attempt is needed
 * now. */
static void end_look(struct consumer_subscription *s, int64_t next_ms)
{
    route_drop(s->route);
    s->route = NULL;
    s->busy = false;
    if (s->again)
        next_ms = 0;
    s->again = false;
    if (next_ms >= 0)
        balance_within(s->k, next_ms);
}

/* Logs at intervals why this member gets no queues of a topic, as the application sees no error. */
static void complain(struct consumer_subscription *s, const char *why)
{
    enum { LOOKS = 60 };
    if (s->in_vain++ % LOOKS == MISSING_MOST && !s->is_retry)
        LOG(LOG_WARN, "consumer", "group %s gets nothing of topic %.*s: %s", s->k->part.group, STR_ARG(s->data.topic),
            why);
}

static void complain_of(struct consumer_subscription *s, const struct rem_command *answer, const char *why)
{
    crocket_error refused;
    if (answer)
        error_refused(&refused, "the broker", answer);
    complain(s, answer == NULL                 ? why
                : answer->code == RESP_SUCCESS ? "the broker does not list this consumer"
                                               : refused.text);
}

/* ---- taking over the assigned queues ---- */

static bool has(const struct assigned_queue *mine, size_t n, const crocket_queue *queue)
{
    for (size_t i = 0; i < n; i++)
        if (mine[i].queue_id == queue->id && str_eqz(mine[i].broker_name, queue->broker_name))
            return true;
    return false;
}

static bool is_leaving(const crocket_consumer *k, const crocket_queue *queue)
{
    LIST_EACH(q, &k->leaving, struct process_queue, node) {
        if (q->queue == queue && !queue_may_return(q))
            return true;
    }
    return false;
}

/* Changes the consumer's queues to those assigned to it. Returns false if some cannot be added yet. */
static bool take_assigned(struct consumer_subscription *s, const struct assigned_queue *mine, size_t n, int64_t wait_ms,
                          bool pop)
{
    crocket_consumer *k = s->k;
    bool all = true, changed = false;
    LIST_EACH_SAFE(q, &k->queues, struct process_queue, node) {
        if (q->topic != s || (q->pop == pop && has(mine, n, q->queue)))
            continue;
        queue_leave(q);
        changed = true;
    }
    for (size_t i = 0; i < n; i++) {
        const crocket_queue *queue = queue_of(s->data.topic, mine[i].broker_name, mine[i].queue_id);
        if (queue && process_queue_find(k, queue))
            continue;
        if (queue && !is_leaving(k, queue))
            queue_join(s, queue, wait_ms, pop);
        else
            all = false;
        changed = true;
    }
    if (changed)
        count_one(&k->counts.rebalanced);
    return all;
}

/* Calculates the queues of this member. members: size of the group; me: index of this member, sorted by name. */
static void share(struct consumer_subscription *s, size_t members, size_t me)
{
    crocket_consumer *k = s->k;
    struct arena a = {0};
    size_t n = s->route->from_count;
    struct assigned_queue *all = arena_alloc(&a, (n + 1) * sizeof *all),
                          *mine = arena_alloc(&a, (n + 1) * sizeof *mine);
    bool done = false;
    s->in_vain = 0;
    for (size_t i = 0; all && i < n; i++) {
        const crocket_queue *q = s->route->from[i].queue;
        all[i] = (struct assigned_queue){str_from(q->broker_name), q->id};
    }
    if (all && mine) {
        enum assignment_strategy how =
            k->part.conf.allocateMessageQueueStrategy == 0 ? ASSIGN_AVERAGELY : ASSIGN_BY_CIRCLE;
        assigned_queues_sort(all, n);
        if (k->broadcast)
            done = take_assigned(s, all, n, 0, false);
        else
            done =
                take_assigned(s, mine, assign_pull(how, all, n, me, members, mine), members > 1 ? OTHERS_MS : 0, false);
    }
    arena_free(&a);
    s->looked = true;
    end_look(s, done ? -1 : AT_ONCE_MS);
}

/* Pops from all queues of each broker at once, which share the messages among the members. */
static void pop_everywhere(struct consumer_subscription *s)
{
    struct arena a = {0};
    size_t n = 0;
    struct assigned_queue *mine = arena_alloc(&a, (s->route->from_count + 1) * sizeof *mine);
    for (size_t i = 0; mine && i < s->route->from_count; i++) {
        struct str broker = str_from(s->route->from[i].queue->broker_name);
        if (n == 0 || !str_eq(mine[n - 1].broker_name, broker)) /* the queues are sorted by broker */
            mine[n++] = (struct assigned_queue){broker, -1};
    }
    bool done = mine && take_assigned(s, mine, n, 0, true);
    arena_free(&a);
    s->in_vain = 0;
    s->looked = true;
    end_look(s, done ? -1 : AT_ONCE_MS);
}

/* ---- assignment by the broker ---- */

static bool read_queues(struct arena *a, struct str body, struct assigned_queue **out, size_t *n, bool *pop)
{
    const struct json *list = json_get(json_parse(a, arena_str(a, body), NULL), "messageQueueAssignments");
    *n = 0;
    *pop = false;
    if (list == NULL || !body_array(a, list, sizeof **out, out))
        return false;
    JSON_EACH(one, list) {
        struct message_queue q = message_queue_read(json_get(one, "messageQueue"));
        (*out)[(*n)++] = (struct assigned_queue){q.broker_name, q.id};
        *pop |= str_eqz(json_str(one, "mode"), "POP");
    }
    return true;
}

static void queues_came(void *arg, const struct rem_command *answer, const char *why)
{
    struct consumer_subscription *s = arg;
    struct arena a = {0};
    struct assigned_queue *mine;
    size_t n = 0;
    bool pop, done = false;
    if (answer == NULL)
        route_doubt(s->route);
    if (answer && answer->code == RESP_REQUEST_CODE_NOT_SUPPORTED) { /* RocketMQ 4 and Java's proxy lack this request */
        s->k->by_broker = false;
        end_look(s, 0);
        return;
    }
    if (answer && answer->code == RESP_SUCCESS && read_queues(&a, answer->body, &mine, &n, &pop))
        done = take_assigned(s, mine, n, pop ? 0 : OTHERS_MS, pop);
    arena_free(&a);
    if (answer && answer->code == RESP_SUCCESS)
        s->in_vain = 0;
    else
        complain_of(s, answer, why);
    s->missing = n ? 0 : s->missing + 1; /* the broker may not know this member yet */
    end_look(s, n == 0 && s->missing > MISSING_MOST ? -1 : done && n ? -1 : AT_ONCE_MS);
}

static void ask_queues(struct consumer_subscription *s, struct server *server)
{
    const crocket_consumer *k = s->k;
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_object(
        &w, JW("clientId", core_client_id(k->part.core)), JW("consumerGroup", k->data.group),
        JW("messageModel", "CLUSTERING"),
        JW("strategyName", client_conf_word("allocateMessageQueueStrategy", k->part.conf.allocateMessageQueueStrategy)),
        JW("topic", s->data.topic));
    call_server(&s->calls, server, &(struct question){REQ_QUERY_ASSIGNMENT, NULL, NULL, buf_str(&body)},
                k->part.conf.mqClientApiTimeout, queues_came, s);
    buf_free(&body);
}

/* ---- members of the group ---- */

/* Reads the list of the group's members. Returns false if the answer has none. */
static bool read_members(struct str body, struct str client_id, size_t *members, size_t *me, bool *listed)
{
    struct arena a = {0};
    const struct json *list = json_get(json_parse(&a, arena_str(&a, body), NULL), "consumerIdList");
    *members = *me = 0;
    *listed = false;
    JSON_EACH(id, list) {
        int order = str_cmp(json_text(id), client_id);
        ++*members;
        *me += order < 0;
        *listed |= order == 0;
    }
    arena_free(&a);
    return *members > 0;
}

static void members_came(void *arg, const struct rem_command *answer, const char *why)
{
    struct consumer_subscription *s = arg;
    crocket_consumer *k = s->k;
    size_t members, me;
    bool listed;
    if (answer == NULL)
        route_doubt(s->route);
    if (answer && answer->code == RESP_SUCCESS &&
        read_members(answer->body, core_client_id(k->part.core), &members, &me, &listed)) {
        if (listed) {
            s->missing = 0;
            share(s, members, me);
            return;
        }
        if (s->missing >= MISSING_MOST)
            take_assigned(s, NULL, 0, 0, false);
    }
    complain_of(s, answer, why);
    if (answer)
        core_tell(k->part.core);
    end_look(s, s->missing++ < MISSING_MOST ? AT_ONCE_MS : SOON_MS);
}

static void ask_members(struct consumer_subscription *s)
{
    crocket_consumer *k = s->k;
    uint32_t any;
    host_random(&any, sizeof any);
    const struct core_broker *b = s->route->from[any % s->route->from_count].broker;
    struct server *server = broker_server(b, ROUTE_MASTER_ID);
    if (server == NULL && b->count)
        server = b->at[0].server;
    if (k->by_broker)
        ask_queues(s, server);
    else
        call_server(&s->calls, server,
                    QUESTION(REQ_GET_CONSUMER_LIST_BY_GROUP, consumer_group_req, .consumer_group = k->data.group),
                    k->part.conf.mqClientApiTimeout, members_came, s);
}

/* ---- queues of the topic ---- */

/* What pulling members have sent back is pulled. So is a static topic: brokers do not map its queues for pops. */
static bool can_pop(const struct consumer_subscription *s)
{
    return !s->is_retry && !logic_queue_is_broker(str_from(s->route->from[0].queue->broker_name));
}

static void route_came(struct route_wait *w, struct route *r, const crocket_error *why)
{
    struct consumer_subscription *s = LIST_ENTRY(w, struct consumer_subscription, wait);
    if (s->k->assigned) { /* only the addresses of the topic's brokers are needed, not its queues */
        end_look(s, r ? -1 : SOON_MS);
        return;
    }
    if (r == NULL || r->is_new || r->from_count == 0) { /* keep the present queues, as they may still be readable */
        complain(s, r == NULL ? why->text : r->is_new ? "it does not exist yet" : "it may not be read now");
        s->looked = true;
        end_look(s, SOON_MS);
        return;
    }
    s->route = route_keep(r);
    if (s->k->broadcast)
        share(s, 1, 0);
    else if (s->k->pops && can_pop(s))
        pop_everywhere(s);
    else
        ask_members(s);
}

static void look_at(struct consumer_subscription *s)
{
    if (s->busy) {
        s->again = true;
        return;
    }
    s->busy = true;
    s->wait.fn = route_came;
    s->wait.until_ms = clock_mono_ms() + ROUTE_MS;
    route_wait(s->k->part.core, s->data.topic, &s->wait);
}

void balance_now(struct net_loop *l, struct net_timer *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, balance);
    balance_within(k, EVERY_MS);
    for (struct list *n = k->topics.next; n != &k->topics; n = n->next)
        look_at(LIST_ENTRY(n, struct consumer_subscription, node));
}

void balance_route_changed(struct core_member *m, struct str topic)
{
    enum { TOGETHER_MS = 50 }; /* a broker that comes or goes changes the routes of many topics */
    crocket_consumer *k = LIST_ENTRY(m, crocket_consumer, member);
    LIST_EACH(s, &k->topics, struct consumer_subscription, node) {
        if (str_eq(s->data.topic, topic))
            balance_within(k, TOGETHER_MS);
    }
}

void balance_asked(const struct core_asked *a)
{
    struct core_member *m = core_find_member(a->core, rem_ext(a->request, "consumerGroup"), true, NULL);
    if (m)
        balance_within(LIST_ENTRY(m, crocket_consumer, member), 0);
}
