#include "serve/backend/receive.h"

#include "base/map.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "model/mirrored.h"
#include "serve/backend/backend_int.h"

#include <stdlib.h>

enum {
    NOTIFICATION_MS = 10000, /* it cannot be taken back, so it outlives its receives by this time at most */
    REVIEW_MS = 1000,
    AFTER_FAILURE_MS = 200,
    BEGUN_MS = 2000, /* offsets can be deleted, and brokers come back */
    /* A notification may announce messages that no pop gets: they are held back, or the filter has yet to skip them. After
     * such misses there is a pause, and every other pop has some time for the filter. */
    AFTER_MISS_MS = 10,
    SEARCH_MS = POP_EARLY_MS + 50,
};

/* The receives of one loop that wait for the same messages. */
struct receive_watch {
    struct backend *backend;
    struct net_loop *loop;
    struct list waiting; /* without those that pop just now */
    struct watched_broker *brokers;
    struct net_timer review;
    struct str key;
};

struct watched_broker {
    struct watched_broker *next;
    struct receive_watch *watch;
    struct str name;
    struct pop_op notification;
    struct net_timer step;
    bool is_in_route, is_busy /* with a notification or a pop */, may_have_messages;
    unsigned misses;
    int64_t asked_ms;
};

struct receives {
    struct map watches; /* by key */
    struct map begun;   /* "TOPIC GROUP" that all brokers have heard of */
    struct map late;    /* for struct pop_round */
    int64_t begun_until_ms;
    size_t next_first;
};

static bool is_stopping(void)
{
    return net_loop_current() == NULL;
}

static void end(struct receive_op *r, const struct refusal *no)
{
    if (r->node.next) {
        list_del(&r->node);
        net_timer_cancel(r->to.loop, &r->timer);
    }
    r->done(r, no);
}

static void time_is_up(struct net_loop *loop, struct net_timer *t)
{
    struct receive_op *r = LIST_ENTRY(t, struct receive_op, timer);
    end(r, r->refusal);
}

/* ---- requests to brokers ---- */

/* Returns the brokers that have the topic. This one knows that better than a route does. */
static const struct str *brokers_of(const struct backend *be, struct str topic, struct arena *a, size_t *n,
                                    struct refusal *no)
{
    struct str *all = metadata_readers(be->metadata, topic, a, n, no);
    struct str own = be->broker ? str_from(be->conf->brokerName) : STR_NULL;
    const struct topic *t = be->broker ? topic_find(be->topics, topic) : NULL;
    bool is_standby = t && all && *n && !mirror_serves_consumers(atomic_load(&t->mirror_role));
    if (all && t && (atomic_load(&t->perm) & PERM_READ) && !is_standby && !str_among(all, *n, own))
        all[(*n)++] = own;
    return all;
}

static struct pop_args args_of(const struct receive_op *r, int64_t poll_ms)
{
    return (struct pop_args){
        .topic = r->to.topic,
        .group = r->to.group,
        .queue_id = -1,
        .order = r->order,
        .poll_ms = poll_ms,
        .attempt = r->attempt,
        .expression = r->sql.len ? r->sql : r->to.tags,
        .expression_type = r->sql.len ? STR_LIT("SQL92") : STR_LIT("TAG"),
        .max_count = r->max_count,
        .invisible_ms = r->invisible_ms,
        .init_mode = POP_FROM_MAX,
        .unless_pulled = !r->beside_pulls,
    };
}

static bool pop_is_wanted(struct pop_op *op)
{
    struct receive_op *r = LIST_ENTRY(op, struct receive_op, pop);
    return r->to.waits(&r->to);
}

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result);

static void pop_at(struct receive_op *r, struct str broker, int64_t poll_ms)
{
    static const struct pop_face face = {popped, pop_is_wanted};
    const struct pop_args args = args_of(r, poll_ms);
    struct refusal no;
    r->pop = (struct pop_op){.face = &face};
    r->to.broker_name = broker;
    if (!backend_pop(r->to.backend, r->to.loop, r->to.caller, broker, &args, &r->pop, &no))
        popped(NULL, &r->pop, &(struct pop_result){.refusal = &no});
}

static bool is_failure(const struct refusal *no)
{
    return no && no->code != REFUSED_POLLING_TIMEOUT && no->code != REFUSED_POLLING_FULL;
}

/* ---- waiting ---- */

static void step_in(struct watched_broker *b, int64_t ms)
{
    b->is_busy = false;
    if (!is_stopping())
        net_timer_set(b->watch->loop, &b->step, ms);
}

/* If the broker does not hold the notification, pops take its place. */
static void notified(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result)
{
    struct watched_broker *b = LIST_ENTRY(op, struct watched_broker, notification);
    bool was_held = net_loop_now_ms(b->watch->loop) - b->asked_ms >= AFTER_FAILURE_MS;
    bool failed = result == NULL || is_failure(result->refusal) || (result->refusal && !was_held);
    b->may_have_messages = true;
    b->misses = was_held ? 0 : b->misses;
    step_in(b, failed ? AFTER_FAILURE_MS : 0);
}

static bool is_always_wanted(struct pop_op *op)
{
    return true;
}

static void step(struct net_loop *loop, struct net_timer *t)
{
    static const struct pop_face face = {notified, is_always_wanted};
    struct watched_broker *b = LIST_ENTRY(t, struct watched_broker, step);
    struct list *waiting = &b->watch->waiting;
    struct receive_op *r = NULL;
    struct refusal no;
    while (!list_empty(waiting) && (r = LIST_ENTRY(waiting->next, struct receive_op, node), !r->to.waits(&r->to)))
        end(r, NULL);
    if (r == NULL || list_empty(waiting) || !b->is_in_route)
        return;
    b->is_busy = true;
    if (b->may_have_messages) {
        list_del(&r->node);
        r->node.next = NULL;
        net_timer_cancel(loop, &r->timer);
        r->told_by = b;
        pop_at(r, b->name, b->misses && b->misses % 2 == 0 ? SEARCH_MS : 0);
        return;
    }
    const struct pop_args args = args_of(r, NOTIFICATION_MS);
    b->notification = (struct pop_op){.face = &face};
    b->asked_ms = net_loop_now_ms(loop);
    if (!backend_notify(b->watch->backend, loop, r->to.caller, b->name, &args, &b->notification, &no))
        notified(NULL, &b->notification, NULL);
}

static void wake_idle(struct receive_watch *w)
{
    for (struct watched_broker *b = w->brokers; b; b = b->next)
        if (!b->is_busy && b->step.heap_index == 0)
            step_in(b, 0);
}

/* Out of memory, a broker is left for the next review. */
static void watch_brokers(struct receive_watch *w, const struct str *names, size_t n)
{
    for (struct watched_broker *b = w->brokers; b; b = b->next)
        b->is_in_route = false;
    for (size_t i = 0; i < n; i++) {
        struct watched_broker *b = w->brokers;
        while (b && !str_eq(b->name, names[i]))
            b = b->next;
        if (b == NULL && (b = malloc(sizeof *b))) {
            *b = (struct watched_broker){w->brokers, w, names[i], .step.fn = step};
            w->brokers = b;
        }
        if (b)
            b->is_in_route = true;
    }
}

static void free_watch(void *watch)
{
    struct receive_watch *w = watch;
    for (struct watched_broker *b; (b = w->brokers); free(b))
        w->brokers = b->next;
    free(w);
}

/* Forgets clients that have left, follows the route, and frees a watch that is not used any more. */
static void review(struct net_loop *loop, struct net_timer *t)
{
    struct receive_watch *w = LIST_ENTRY(t, struct receive_watch, review);
    LIST_EACH_SAFE(r, &w->waiting, struct receive_op, node)
        if (!r->to.waits(&r->to))
            end(r, NULL);
    bool is_used = !list_empty(&w->waiting);
    if (is_used) {
        struct arena a = {0};
        struct refusal no;
        size_t n;
        const struct str *names =
            brokers_of(w->backend, LIST_ENTRY(w->waiting.next, struct receive_op, node)->to.topic, &a, &n, &no);
        watch_brokers(w, names, n);
        wake_idle(w);
        arena_free(&a);
    }
    for (const struct watched_broker *b = w->brokers; b; b = b->next)
        is_used |= b->is_busy || b->step.heap_index;
    if (is_used) {
        net_timer_set(loop, t, REVIEW_MS);
        return;
    }
    (void)map_del(&w->backend->receives[net_loop_id(loop)].watches, w->key);
    free_watch(w);
}

/* Returns NULL if out of memory. */
static struct receive_watch *watch_of(const struct receive_op *r)
{
    struct map *all = &r->to.backend->receives[net_loop_id(r->to.loop)].watches;
    const struct str parts[] = {r->to.topic, r->to.group, str_from(r->order ? "order" : ""),
                                str_from(r->sql.len ? "sql" : "tags"), r->sql.len ? r->sql : r->to.tags};
    struct str key = arena_join(r->arena, " ", parts, sizeof parts / sizeof parts[0]);
    struct receive_watch *w = key.len ? map_get(all, key) : NULL;
    if (w || key.len == 0 || (w = malloc(sizeof *w + key.len)) == NULL)
        return w;
    char *at = (char *)(w + 1);
    *w = (struct receive_watch){r->to.backend, r->to.loop, .review.fn = review, .key = str_put(&at, key)};
    list_init(&w->waiting);
    if (!map_put(all, key, w, NULL)) {
        free(w);
        return NULL;
    }
    watch_brokers(w, r->brokers, r->broker_count);
    net_timer_set(w->loop, &w->review, REVIEW_MS);
    return w;
}

static void wait_or_end(struct receive_op *r)
{
    int64_t left = r->until_ms - net_loop_now_ms(r->to.loop);
    struct receive_watch *w = left <= 0 ? NULL : r->told_by ? r->told_by->watch : watch_of(r);
    if (w == NULL) {
        end(r, r->refusal);
        return;
    }
    list_add_tail(&w->waiting, &r->node);
    r->timer.fn = time_is_up;
    net_timer_set(w->loop, &r->timer, left);
    wake_idle(w);
}

/* ---- popping ---- */

/* Brokers that have not responded are skipped, unless all others have failed. */
static void pop_next(struct receive_op *r)
{
    while (r->asked < r->broker_count) {
        size_t i = (r->first + r->asked++) % r->broker_count;
        enum round_response said = r->round.responses[i];
        if (said == ROUND_MAY_HAVE || (said == ROUND_SILENT && r->failed + 1 == r->broker_count)) {
            pop_at(r, r->brokers[i], 0);
            return;
        }
        r->failed += said == ROUND_SILENT;
    }
    wait_or_end(r);
}

/* Returns whether the receive goes on after a round. The pops that follow report other failures than a conflict. */
static bool goes_on(struct receive_op *r, const struct refusal *conflict)
{
    bool is_wanted = !is_stopping() && r->to.waits(&r->to);
    if (is_wanted && conflict == NULL)
        return true;
    end(r, is_wanted ? conflict : NULL);
    return false;
}

static void others_asked(struct pop_round *round, const struct refusal *conflict)
{
    struct receive_op *r = LIST_ENTRY(round, struct receive_op, round);
    if (goes_on(r, conflict))
        pop_next(r);
}

static void ask_others(struct receive_op *r)
{
    const struct pop_args args = args_of(r, 0);
    r->round.done = others_asked;
    pop_round_start(&r->round, &args, true);
}

static void pop_first(struct receive_op *r)
{
    r->asked = 1;
    pop_at(r, r->brokers[r->first], 0);
}

/* One broker's failure does not keep the messages of the others from the client. But if waiting cannot mend it, a receive
 * that finds nothing elsewhere says so. */
static void note_failure(struct receive_op *r, const struct refusal *no)
{
    bool lasts = no->code == REFUSED_NO_PERMISSION || no->code == REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST;
    if (lasts && r->refusal == NULL && (r->refusal = arena_alloc(r->arena, sizeof *no)))
        *r->refusal = *no;
}

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result)
{
    struct receive_op *r = LIST_ENTRY(op, struct receive_op, pop);
    struct watched_broker *b = r->told_by;
    bool found = result && result->refusal == NULL, failed = result && is_failure(result->refusal);
    if (b) {
        b->may_have_messages = found || failed; /* what is refused to one user may be there for the next */
        b->misses = found ? 0 : b->misses + 1;
        step_in(b, failed ? AFTER_FAILURE_MS : b->misses > 1 ? AFTER_MISS_MS : 0);
    }
    if (failed)
        note_failure(r, result->refusal);
    if (failed && !is_stopping() && group_is_avoided(r->to.backend, r->to.broker_name))
        (void)map_put(r->round.late, r->to.broker_name, r->round.late, NULL);
    if (is_stopping() || (found && delivery_each(&r->to, result)) || !r->to.waits(&r->to))
        end(r, NULL);
    else if (failed && result->refusal->code == REFUSED_ILLEGAL_OPERATION) /* other brokers may not know it yet */
        end(r, result->refusal);
    else if (b == NULL && failed && ++r->failed == r->broker_count)
        end(r, r->refusal ? r->refusal : result->refusal);
    else if (r->asked == 1 && r->broker_count > 1)
        ask_others(r);
    else
        pop_next(r);
}

/* ---- the first offsets of a group ---- */

static struct str begun_key(const struct receive_op *r)
{
    return arena_join(r->arena, " ", (const struct str[]){r->to.topic, r->to.group}, 2);
}

static bool has_begun(const struct receive_op *r)
{
    struct receives *all = &r->to.backend->receives[net_loop_id(r->to.loop)];
    int64_t now = net_loop_now_ms(r->to.loop);
    if (now >= all->begun_until_ms) {
        map_free(&all->begun, NULL);
        all->begun = (struct map){0};
        all->begun_until_ms = now + BEGUN_MS;
    }
    return map_get(&all->begun, begun_key(r)) != NULL;
}

static void begun(struct pop_round *round, const struct refusal *conflict)
{
    struct receive_op *r = LIST_ENTRY(round, struct receive_op, round);
    if (!goes_on(r, conflict))
        return;
    struct receives *all = &r->to.backend->receives[net_loop_id(r->to.loop)];
    struct str key = begun_key(r);
    if (key.len)
        (void)map_put(&all->begun, key, all, NULL);
    pop_first(r);
}

/* The first broker is left out: it gets a real pop in any case. */
static void begin(struct receive_op *r)
{
    struct pop_args args = args_of(r, 0);
    args.max_count = 0;
    r->round.done = begun;
    pop_round_start(&r->round, &args, false);
}

/* ---- a receive ---- */

/* Not in turn: clients that alternate between topics would always begin at the same broker. A pop cannot be given up, so
 * one that has not responded lately comes first only if all are so. */
static size_t choose_first(const struct receive_op *r, struct receives *all)
{
    size_t i = (size_t)(str_hash(str_make(&all->next_first, sizeof all->next_first)) % r->broker_count);
    all->next_first++;
    for (size_t k = 0; r->to.broker_name.len && k < r->broker_count; k++)
        i = str_eq(r->brokers[k], r->to.broker_name) ? k : i;
    for (size_t n = 0;
         n < r->broker_count && (map_get(&all->late, r->brokers[i]) || group_is_avoided(r->to.backend, r->brokers[i]));
         n++)
        i = (i + 1) % r->broker_count;
    return i;
}

void backend_receive(struct receive_op *r)
{
    struct backend *be = r->to.backend;
    struct refusal no;
    if (consume_may(be->broker, r->to.caller, MAY_SUB, r->to.topic, r->to.group, &no))
        r->brokers = brokers_of(be, r->to.topic, r->arena, &r->broker_count, &no);
    struct receives *all = &be->receives[net_loop_id(r->to.loop)];
    enum round_response *responses =
        r->broker_count ? arena_alloc(r->arena, r->broker_count * sizeof *responses) : NULL;
    if (r->broker_count && responses == NULL)
        refuse(&no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a receive");
    if (responses == NULL) {
        end(r, &no);
        return;
    }
    const struct group *g = backend_group_of(be, r->to.topic, r->to.group);
    r->order |= g && atomic_load(&g->consume_orderly);
    r->until_ms = net_loop_now_ms(r->to.loop) + r->wait_ms;
    r->first = choose_first(r, all);
    r->round = (struct pop_round){&r->to, r->brokers, r->broker_count, r->first, &all->late, responses};
    if (r->broker_count == 1 || has_begun(r))
        pop_first(r);
    else
        begin(r);
}

/* ---- creating and freeing ---- */

struct receives *receives_new(void)
{
    return calloc(NET_MAX_LOOPS, sizeof(struct receives));
}

void receives_close(struct receives *all)
{
    for (size_t i = 0; i < NET_MAX_LOOPS; i++)
        for (struct map_slot *s = NULL; (s = map_next(&all[i].watches, s));)
            LIST_EACH_SAFE(r, &((struct receive_watch *)s->value)->waiting, struct receive_op, node)
                end(r, NULL);
}

void receives_free(struct receives *all)
{
    for (size_t i = 0; all && i < NET_MAX_LOOPS; i++) {
        map_free(&all[i].watches, free_watch);
        map_free(&all[i].begun, NULL);
        map_free(&all[i].late, NULL);
    }
    free(all);
}
