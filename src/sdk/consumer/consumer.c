/*
 * The interface of consumers. Calls of the application run on the event loop while the application waits; messages are
 * delivered by pull.c and handle.c.
 *
 * At shutdown, the consumer waits for running handlers, saves the offsets of its queues and gives them up. Then it
 * tells the brokers that it leaves the group. Its memory is freed by the thread that called crocket_consumer_free, or
 * by the thread for callbacks.
 */
#include "sdk/consumer/consumer.h"

#include "os/clock.h"
#include "os/thread.h"
#include "sdk/ask.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
    LOOK_MS = 1000,
    BACK_MS = 30 * 60 * 1000, /* default of consumeTimestamp: half an hour ago */
    /* Time limit for the shutdown: then other members get the queues, even if handlers still run. */
    PATIENCE_MS = 20000,
};

/* ---- statistics ---- */

static void write_stats(struct client_part *part, struct jw *w)
{
    crocket_consumer *k = (crocket_consumer *)part;
    jw_object(w, JW("group", part->group), JW("queues", k->counts.queues), JW("received", k->counts.received),
              JW("consumed", k->counts.consumed), JW("failed", k->counts.failed), JW("sentBack", k->counts.sent_back),
              JW("notConsumed", k->counts.here), JW("behind", k->counts.behind), JW("flowControlled", k->counts.full),
              JW("rebalanced", k->counts.rebalanced));
}

/* Takes back messages that the application has not finished in time. */
static void look_at(struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    if (q->pop)
        pop_look(q, clock_mono_ms());
    else if (k->retries && !k->in_order)
        retry_overdue(q, clock_mono_ms());
}

static void look_at_queues(struct net_loop *l, struct net_timer *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, look);
    int64_t queues = 0, here = 0, behind = 0;
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        look_at(q);
        int64_t offset = offset_now(q);
        queues++;
        here += q->count;
        behind += offset >= 0 && q->end_offset > offset ? q->end_offset - offset : 0;
    }
    LIST_EACH(q, &k->leaving, struct process_queue, node) {
        if (q->pop) /* its handlers may run for hours */
            pop_look(q, clock_mono_ms());
    }
    intake_go_on(k);
    atomic_store(&k->counts.queues, queues);
    atomic_store(&k->counts.here, here);
    atomic_store(&k->counts.behind, behind);
    consumer_watch(k, k->turn++);
    net_timer_set(l, t, LOOK_MS);
}

/* ---- creating ---- */

/* Reads a time such as "20261231235959", in this machine's time zone. */
static bool read_time(const char *text, int64_t *ms)
{
    struct tm t = {.tm_isdst = -1};
    char more;
    if (text == NULL || *text == '\0') {
        *ms = clock_wall_ms() - BACK_MS;
        return true;
    }
    if (sscanf(text, "%4d%2d%2d%2d%2d%2d%c", &t.tm_year, &t.tm_mon, &t.tm_mday, &t.tm_hour, &t.tm_min, &t.tm_sec,
               &more) != 6)
        return false;
    t.tm_year -= 1900;
    t.tm_mon--;
    *ms = (int64_t)mktime(&t) * 1000;
    return *ms > 0;
}

static void save_offsets(struct net_loop *l, struct net_timer *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, save);
    offsets_save(k);
    net_timer_set(l, t, k->part.conf.persistConsumerOffsetInterval);
}

static void ended(struct net_loop *l, struct net_timer *t);
static void leave_group(struct net_loop *l, struct net_timer *t);

static void init(crocket_consumer *k)
{
    const struct client_conf *conf = &k->part.conf;
    list_init(&k->topics);
    list_init(&k->queues);
    list_init(&k->leaving);
    list_init(&k->polls);
    k->ready_fd = -1;
    list_init(&k->savers);
    intake_init(&k->intake);
    k->take.fn = handle_take_finished;
    k->balance.fn = balance_now;
    k->save.fn = save_offsets;
    k->look.fn = look_at_queues;
    k->last.fn = ended;
    k->goodbye.fn = leave_group;
    k->in_order = conf->orderly != ORDERLY_NOT;
    k->by_key = conf->orderly == ORDERLY_BY_KEY;
    k->broadcast = conf->messageModel == MODEL_BROADCASTING;
    k->pops = conf->popConsumer && !k->in_order && !k->broadcast;
    k->by_broker = !conf->clientRebalance && !k->in_order && !k->broadcast && !k->pops;
    k->begun_ms = clock_wall_ms();
    k->pop_limits = (struct queue_limits){conf->popThresholdForQueue, INT64_MAX, 0};
    k->limits = (struct queue_limits){conf->pullThresholdForQueue, (int64_t)conf->pullThresholdSizeForQueue << 20,
                                      conf->orderly == ORDERLY_BY_QUEUE ? 0 : conf->consumeConcurrentlyMaxSpan};
    k->data = (struct consumer_data){
        .group = str_from(k->part.group),
        .model = k->broadcast ? MODEL_BROADCASTING : MODEL_CLUSTERING,
        .from_where = str_from(client_conf_word("consumeFromWhere", conf->consumeFromWhere)),
    };
    k->member =
        (struct core_member){.group = k->data.group, .consumer = &k->data, .route_changed = balance_route_changed};
}

crocket_consumer *crocket_consumer_new(crocket_client *client, const char *group, const crocket_error **err)
{
    crocket_consumer *k = group && *group ? calloc(1, sizeof *k) : NULL;
    if (k == NULL) {
        if (group && *group)
            fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a consumer");
        else
            fail(err, CROCKET_INVALID, FOR_GOOD, "a consumer needs the name of its group");
        return NULL;
    }
    k->part.consumes = true;
    k->part.stats = write_stats;
    if (!client_attach(client, &k->part, group, err)) {
        free(k);
        return NULL;
    }
    init(k);
    if (read_time(k->part.conf.consumeTimestamp, &k->from_time_ms)) {
        if (k->broadcast) /* broadcast consumers save their offsets in a file */
            k->local = local_open(&k->part.conf, core_client_id(k->part.core), k->data.group);
        return k;
    }
    fail(err, CROCKET_INVALID, FOR_GOOD, "consumeTimestamp=%s is not a time: write it as 20261231235959",
         k->part.conf.consumeTimestamp);
    client_detach(&k->part);
    free(k);
    return NULL;
}

/* ---- shutdown ---- */

static void clean_up(void *consumer)
{
    crocket_consumer *k = consumer;
    void (*after)(void *arg) = k->after;
    void *arg = k->arg;
    workers_free(k->workers);
    local_close(k->local);
    client_detach(&k->part);
    if (k->ready_fd >= 0)
        close(k->ready_fd);
    free(k);
    if (after)
        after(arg);
}

/* Ends the consumer on the callback thread, after all earlier callbacks. Another thread joins the workers, because their
 * functions of crocket_at_thread_end may wait for a callback. */
static void end_later(struct core_callback *cb)
{
    crocket_consumer *k = LIST_ENTRY(cb, crocket_consumer, clean_up);
    struct local_text *offsets = local_changes(k->local);
    if (offsets)
        local_write(offsets);
    if (k->waiter)
        sem_post(k->waiter);
    else if (k->workers == NULL || thread_start_alone(clean_up, k))
        clean_up(k);
}

static void leave_group(struct net_loop *l, struct net_timer *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, goodbye);
    if (k->joined && !k->gone)
        core_leave(k->part.core, &k->member);
    k->gone = k->joined;
}

static void ended(struct net_loop *l, struct net_timer *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, last);
    net_timer_cancel(l, &k->goodbye);
    net_timer_cancel(l, &k->look);
    intake_end(k);
    leave_group(l, &k->goodbye);
    for (struct list *n; (n = list_pop(&k->topics));)
        subscription_free(LIST_ENTRY(n, struct consumer_subscription, node));
    free(k->data.subs);
    if (k->waiter && k->local == NULL) {
        sem_post(k->waiter);
        return;
    }
    k->clean_up.fn = end_later;
    core_call_back(k->part.core, &k->clean_up);
}

/* Schedules the end of the consumer on the event loop, as callers of this function still use the consumer. */
void consumer_check_end(crocket_consumer *k)
{
    if (k->ending && list_empty(&k->queues) && list_empty(&k->leaving))
        net_timer_set(consumer_loop(k), &k->last, 0);
}

struct consumer_ending {
    crocket_consumer *k;
    sem_t *waiter;
};

static void begin_end(struct core *c, void *arg)
{
    const struct consumer_ending *e = arg;
    crocket_consumer *k = e->k;
    k->ending = true;
    k->waiter = e->waiter;
    net_timer_cancel(core_loop(c), &k->balance);
    net_timer_cancel(core_loop(c), &k->save);
    LIST_EACH(s, &k->topics, struct consumer_subscription, node) {
        route_wait_no_more(&s->wait);
        calls_forget(&s->calls);
    }
    for (struct list *n = k->leaving.next, *next; n != &k->leaving; n = next) {
        next = n->next;
        /* a consumer that ends no longer waits for results of the application */
        queue_leave_on(LIST_ENTRY(n, struct process_queue, node));
    }
    while (!list_empty(&k->queues))
        queue_leave(LIST_ENTRY(k->queues.next, struct process_queue, node));
    net_timer_set(core_loop(c), &k->goodbye, PATIENCE_MS);
    consumer_check_end(k);
}

void crocket_consumer_free(crocket_consumer *k)
{
    if (k == NULL || !cores_usable(k->part.share, NULL))
        return;
    struct core *core = k->part.core;
    bool wait = !in_handler() && !core_in_callback();
    sem_t done;
    sem_init(&done, 0, 0);
    core_visit(core, begin_end, &(struct consumer_ending){k, wait ? &done : NULL});
    if (wait) {
        core_wait(core, &done);
        clean_up(k);
    }
    sem_destroy(&done);
}

/* ---- subscriptions ---- */

/* Updates the subscriptions that heartbeats contain. Returns false when out of memory, and leaves them unchanged. */
static bool list_topics(crocket_consumer *k)
{
    size_t n = 0;
    for (struct list *l = k->topics.next; l != &k->topics; l = l->next)
        n++;
    struct subscription_data *subs = calloc(n + 1, sizeof *subs);
    if (subs == NULL)
        return false;
    n = 0;
    for (struct list *l = k->topics.next; l != &k->topics; l = l->next)
        subs[n++] = LIST_ENTRY(l, struct consumer_subscription, node)->data;
    free(k->data.subs);
    k->data.subs = subs;
    k->data.sub_count = n;
    return true;
}

static struct consumer_subscription *find_topic(const crocket_consumer *k, struct str topic)
{
    for (struct list *n = k->topics.next; n != &k->topics; n = n->next)
        if (str_eq(LIST_ENTRY(n, struct consumer_subscription, node)->data.topic, topic))
            return LIST_ENTRY(n, struct consumer_subscription, node);
    return NULL;
}

/* Adds a subscription, which replaces an older one to the same topic. Returns false when out of memory. */
static bool add_topic(crocket_consumer *k, struct consumer_subscription *s)
{
    struct consumer_subscription *old = find_topic(k, s->data.topic);
    s->k = k;
    if (old)
        list_del(&old->node);
    list_add_tail(&k->topics, &s->node);
    if (!list_topics(k)) {
        list_del(&s->node);
        if (old)
            list_add_tail(&k->topics, &old->node);
        return false;
    }
    for (struct list *n = k->queues.next; old && n != &k->queues; n = n->next)
        if (LIST_ENTRY(n, struct process_queue, node)->topic == old)
            LIST_ENTRY(n, struct process_queue, node)->topic = s;
    if (old)
        subscription_free(old);
    if (k->joined)
        core_tell(k->part.core);
    balance_within(k, 0);
    return true;
}

struct consumer_subscription *consumer_topic(crocket_consumer *k, struct str topic)
{
    struct consumer_subscription *s = find_topic(k, topic);
    if (s || (s = subscription_new(topic, "*", false, NULL)) == NULL || add_topic(k, s))
        return s;
    subscription_free(s);
    return NULL;
}

struct subscribing {
    crocket_consumer *k;
    struct consumer_subscription *s;
    bool ok;
};

static void add_subscribed(struct core *c, void *arg)
{
    struct subscribing *a = arg;
    subscription_warn(a->s, find_topic(a->k, a->s->data.topic));
    a->ok = add_topic(a->k, a->s);
}

static bool subscribe(crocket_consumer *k, const char *topic, const char *expression, bool sql,
                      const crocket_error **err)
{
    struct subscribing a = {.k = k};
    if (!cores_usable(k->part.share, err) || !(a.s = subscription_new(str_from(topic), expression, sql, err)))
        return false;
    core_visit(k->part.core, add_subscribed, &a);
    if (a.ok)
        return error_give(err, NULL);
    subscription_free(a.s);
    return fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a subscription to topic %s", topic);
}

bool crocket_subscribe(crocket_consumer *k, const char *topic, const char *tags, const crocket_error **err)
{
    return subscribe(k, topic, tags, false, err);
}

/* Returns whether a broker accepts an SQL condition. Without an answer the condition counts as valid, as brokers may be
 * unavailable for a moment. */
static bool is_accepted(crocket_consumer *k, const char *topic, const char *condition, const crocket_error **err)
{
    const crocket_queue *queue;
    const crocket_error *why = NULL;
    struct buf body = {0};
    int64_t timeout = k->part.conf.mqClientApiTimeout;
    if (ask_topic_queues(k->part.core, timeout, topic, CROCKET_FOR_READING, &queue, 1, &why) == 0)
        return true;
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    jw_members(&w, JW("clientId", core_client_id(k->part.core)), JW("group", k->data.group));
    jw_key(&w, STR_LIT("subscriptionData"));
    subscription_data_write(&w, &(struct subscription_data){.topic = str_from(topic),
                                                            .expression = str_from(condition),
                                                            .type = STR_LIT("SQL92"),
                                                            .version = clock_wall_ms()});
    jw_end_object(&w);
    const struct ask a = {.core = k->part.core, .queue = queue, .timeout_ms = timeout};
    bool ok = ask_blocking(&a, &(struct question){REQ_CHECK_CLIENT_CONFIG, NULL, NULL, buf_str(&body)}, &why) ||
              why->code == 0;
    buf_free(&body);
    return ok || error_give(err, why);
}

bool crocket_subscribe_sql(crocket_consumer *k, const char *topic, const char *condition, const crocket_error **err)
{
    if (!cores_usable(k->part.share, err) || (topic && condition && !is_accepted(k, topic, condition, err)))
        return false;
    return subscribe(k, topic, condition, true, err);
}

struct unsubscribing {
    crocket_consumer *k;
    const char *topic;
};

static void drop_topic(struct core *c, void *arg)
{
    const struct unsubscribing *u = arg;
    crocket_consumer *k = u->k;
    struct consumer_subscription *s = find_topic(k, str_from(u->topic));
    if (s == NULL)
        return;
    list_del(&s->node);
    if (!list_topics(k)) {
        list_add_tail(&k->topics, &s->node);
        return;
    }
    LIST_EACH_SAFE(q, &k->queues, struct process_queue, node) {
        if (q->topic == s)
            queue_leave(q);
    }
    subscription_free(s);
    if (k->joined)
        core_tell(c);
}

void crocket_unsubscribe(crocket_consumer *k, const char *topic)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, drop_topic, &(struct unsubscribing){k, topic});
}

/* ---- starting to consume ---- */

struct beginning {
    crocket_consumer *k;
    enum consumer_way way;
    struct consumer_subscription *retry; /* subscription to the group's retry topic; NULL once the consumer has it */
    crocket_consume_fn *fn;
    void *arg;
    crocket_with_lock_fn *with_lock;
    struct workers *workers;
    bool ok, late; /* late: the consumer has started already */
};

static void begin_consumer(struct core *c, void *arg)
{
    struct beginning *b = arg;
    crocket_consumer *k = b->k;
    if (b->way == BY_POLL && k->way == BY_POLL) { /* another thread has started the consumer in the meantime */
        b->ok = true;
        return;
    }
    b->late = k->way != NOT_YET;
    if (!b->late && b->retry && !k->assigned) {
        if (!add_topic(k, b->retry))
            return;
        b->retry = NULL;
        k->retries = true;
    }
    b->ok = !b->late && (k->data.subs || list_topics(k));
    if (!b->ok)
        return;
    k->way = b->way;
    k->fn = b->fn;
    k->arg = b->arg;
    k->workers = b->workers;
    k->waiting = (struct waiting_messages){.with_lock = b->with_lock, .mutex = PTHREAD_MUTEX_INITIALIZER};
    k->data.type = b->way == BY_POLL ? CONSUME_ACTIVELY : CONSUME_PASSIVELY;
    if (!k->assigned) {
        core_join(c, &k->member);
        core_tell(c); /* send the heartbeat before requesting the members of the group */
        k->joined = true;
    }
    net_timer_set(core_loop(c), &k->save, k->part.conf.persistConsumerOffsetInterval);
    net_timer_set(core_loop(c), &k->look, LOOK_MS);
    balance_within(k, 0);
}

static bool begin_now(struct beginning *b, const crocket_error **err)
{
    core_visit(b->k->part.core, begin_consumer, b);
    if (b->ok)
        return error_give(err, NULL);
    if (b->late)
        return fail(err, CROCKET_INVALID, FOR_GOOD,
                    "the consumer of group %s has begun to consume already, and cannot do it in another way too",
                    b->k->part.group);
    return fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for the consumer of group %s", b->k->part.group);
}

static struct consumer_subscription *retry_topic(const crocket_consumer *k, const crocket_error **err)
{
    struct buf name = {0};
    buf_add_lit(&name, RETRY_PREFIX);
    buf_add_str(&name, k->data.group);
    struct consumer_subscription *s = subscription_new(buf_str(&name), "*", false, err);
    buf_free(&name);
    if (s)
        s->is_retry = true;
    return s;
}

bool consumer_begin(crocket_consumer *k, enum consumer_way way, const crocket_error **err)
{
    struct beginning b = {.k = k, .way = way};
    if (k->way == way)
        return true;
    if (k->part.conf.pollRetryTopic && !k->broadcast && !(b.retry = retry_topic(k, err)))
        return false;
    bool ok = begin_now(&b, err);
    if (b.retry)
        subscription_free(b.retry);
    return ok;
}

bool crocket_consume(crocket_consumer *k, crocket_consume_fn *fn, void *arg, const crocket_error **err)
{
    return crocket_consume_with_lock(k, fn, arg, NULL, err);
}

bool crocket_consume_with_lock(crocket_consumer *k, crocket_consume_fn *fn, void *arg, crocket_with_lock_fn *with_lock,
                               const crocket_error **err)
{
    struct beginning b = {.k = k, .way = BY_HANDLER, .fn = fn, .arg = arg, .with_lock = with_lock};
    struct err no_threads;
    crocket_error e;
    if (!cores_usable(k->part.share, err))
        return false;
    if (fn == NULL)
        return fail(err, CROCKET_INVALID, FOR_GOOD, "crocket_consume needs a function that gets the messages");
    if (!k->broadcast && !(b.retry = retry_topic(k, err)))
        return false;
    bool threads = !core_is_driven(k->part.core);
    pthread_sigmask(SIG_SETMASK, NULL, &k->signals);
    if (threads)
        b.workers = workers_new("crocket-consume", (unsigned)k->part.conf.consumeThreadMax, UINT_MAX, &no_threads);
    if (!threads || b.workers) {
        if (begin_now(&b, err))
            return true;
        workers_free(b.workers);
    } else {
        error_from(&e, &no_threads);
        error_give(err, &e);
    }
    if (b.retry)
        subscription_free(b.retry);
    return false;
}
