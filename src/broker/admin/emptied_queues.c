#include "broker/admin/emptied_queues.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "os/fs.h"
#include "os/repeater.h"
#include "store/deletion.h"
#include "store/refill.h"

/* Exists once no queue is known to lack messages. */
#define CHECKED_FILE "%s/queuesChecked"

enum {
    MIB_MS = 16, /* pause after each MiB that is read in the background */
    RECHECK_MS = 1000,
    BUSY_MS = 10000,
    FAILED_MS = 3600 * 1000,
    NAMED_MAX = 4, /* queues that the finding names */
};

struct queue_list {
    struct broker *b;
    struct refilled *items;
    size_t n, cap;
    bool incomplete; /* memory was short */
};

struct emptied_queues {
    struct repeater thread;
    atomic_bool ordered;  /* an operator's request is reading the log */
    pthread_mutex_t lock; /* guards the members below */
    struct queue_list found;
    bool searched;
};

static bool is_wanted(void *arg, struct str topic)
{
    struct broker *b = ((struct queue_list *)arg)->b;
    return topic_settings(b->topics, topic) && !topic_is_system(b->topics, topic);
}

static void add(void *arg, const struct refilled *r)
{
    struct queue_list *l = arg;
    cq_keep(r->q);
    if (ARRAY_ROOM(l->items, &l->cap, l->n + 1))
        l->items[l->n++] = *r;
    else
        l->incomplete = true;
}

static bool go_slowly(void *arg)
{
    thread_sleep_ms(MIB_MS);
    return true;
}

static int by_queue(const void *a, const void *b)
{
    const struct cq *x = ((const struct refilled *)a)->q, *y = ((const struct refilled *)b)->q;
    int order = str_cmp(cq_topic(x), cq_topic(y));
    return order ? order : (cq_id(x) > cq_id(y)) - (cq_id(x) < cq_id(y));
}

static int search(struct queue_list *l, struct refill_order order, struct err *err)
{
    order.arg = l;
    order.wanted = is_wanted;
    order.found = add;
    if (store_refill(l->b->store, &order, err))
        return -1;
    if (l->n > 1)
        qsort(l->items, l->n, sizeof *l->items, by_queue);
    return l->incomplete ? err_set(err, ENOMEM, "out of memory for the list of queues") : 0;
}

/* ---- deletions that have no record ---- */

/* Gives the deletion of this queue's topic the record that an earlier release did not write. Without one, a new replica
 * would have these messages, and return them to the others. A record stands for all queues, so a topic that has
 * messages gets none. */
static int record_deletion(const struct queue_list *l, const struct refilled *r, struct err *err)
{
    struct broker *b = l->b;
    struct str topic = cq_topic(r->q);
    int64_t end = 0;
    if (broker_is_slave(b) || store_deleted_at(b->store, topic) >= r->log_end || topic_has_messages(b, topic) ||
        store_topic_holds_messages(b->store, topic))
        return 0;
    for (; r < l->items + l->n && str_eq(cq_topic(r->q), topic); r++)
        end = r->log_end > end ? r->log_end : end;
    const struct topic *t = topic_find(b->topics, topic);
    bool lite = t ? atomic_load(&t->messages) == TOPIC_LITE : b->store_conf->enableLmq;
    if (store_record_past_deletion(b->store, lite ? DELETION_LITE_PARENT : DELETION_TOPIC, topic, end, err))
        return -1;
    topics_renew(b->topics);
    return 0;
}

static bool is_named(const struct str *dismissed, const struct refilled *r)
{
    return dismissed && (dismissed->len == 0 || str_eq(*dismissed, cq_topic(r->q)));
}

/* Does that for the topics that an operator dismisses. That the table lacks a topic proves nothing: it may have been lost,
 * while a replica still has the messages. */
static int record_deletions(const struct queue_list *l, const struct str *dismissed, struct err *err)
{
    for (const struct refilled *r = l->items; r && r < l->items + l->n; r++)
        if (is_named(dismissed, r) && record_deletion(l, r, err))
            return -1;
    return 0;
}

/* ---- the finding ---- */

/* Returns false once the queue is rebuilt, or cannot be any more. */
static bool still_lacks(struct broker *b, const struct refilled *r)
{
    return (cq_next(r->q) == 0 || cq_stored_min(r->q) > r->from) && r->log_end > store_log_begin(b->store) &&
           topic_find(b->topics, cq_topic(r->q)) && store_deleted_at(b->store, cq_topic(r->q)) < r->log_end;
}

static void report(const struct queue_list *l)
{
    struct buf text = {0};
    size_t n = 0;
    for (const struct refilled *r = l->items; r && r < l->items + l->n; r++)
        if (n++ < NAMED_MAX)
            buf_printf(&text, "%s%.*s/%d (offsets %" PRId64 " to %" PRId64 ")", n > 1 ? ", " : "",
                       STR_ARG(cq_topic(r->q)), cq_id(r->q), r->from, r->to - 1);
    if (n > NAMED_MAX)
        buf_printf(&text, " and %zu more", n - NAMED_MAX);
    buf_add_byte(&text, '\0');
    if (buf_ok(&text))
        own_trouble(l->b, TROUBLE_QUEUES_EMPTIED, n ? (const char *)text.data : NULL);
    buf_free(&text);
}

static bool mark_checked(const struct broker *b)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, CHECKED_FILE, b->config_dir);
    if (r == 0 && (r = fs_make_parent(fs_real(), path)) == 0)
        r = fs_replace(fs_real(), path, "", 0);
    if (r)
        LOG_LIMITED(LOG_WARN, "broker", "cannot write %s: %s; the next start reads the commit log again", path,
                    strerror(-r));
    return r == 0;
}

/* Brings the finding up to date. dismissed: topic whose queues leave it, empty for all; or NULL. */
static int recheck(struct emptied_queues *e, const struct str *dismissed, struct queue_list *gone, struct err *err)
{
    struct queue_list *l = &e->found;
    size_t kept = 0;
    pthread_mutex_lock(&e->lock);
    int r = record_deletions(l, dismissed, err);
    for (size_t i = 0; i < l->n; i++)
        if (r == 0 && is_named(dismissed, &l->items[i]))
            add(gone, &l->items[i]);
        else if (still_lacks(l->b, &l->items[i]))
            l->items[kept++] = l->items[i];
    l->n = kept;
    report(l);
    if (e->searched && l->n == 0 && !repeater_stopping(&e->thread) && mark_checked(l->b))
        repeater_end(&e->thread);
    pthread_mutex_unlock(&e->lock);
    return r;
}

static int64_t step(void *arg)
{
    struct emptied_queues *e = arg;
    struct queue_list l = {.b = e->found.b};
    struct err err;
    if (!e->searched && search(&l, (struct refill_order){.dry_run = true, .go_on = go_slowly}, &err)) {
        free(l.items);
        if (err.code != EAGAIN && err.code != ECANCELED)
            LOG(LOG_WARN, "broker", "cannot tell whether queues lack messages: %s; trying again in an hour", err.text);
        return err.code == EAGAIN ? BUSY_MS : FAILED_MS;
    }
    pthread_mutex_lock(&e->lock);
    if (!e->searched)
        e->found = l;
    e->searched = true;
    pthread_mutex_unlock(&e->lock);
    (void)recheck(e, NULL, NULL, &err); /* only a dismissal can fail */
    return RECHECK_MS;
}

/* ---- for operators ---- */

static void write_list(struct jw *w, const struct queue_list *l)
{
    jw_begin_object(w);
    jw_karray(w, "queues");
    for (const struct refilled *r = l->items; r && r < l->items + l->n; r++)
        jw_object(w, JW("topic", cq_topic(r->q)), JW("queueId", cq_id(r->q)), JW("from", r->from), JW("to", r->to),
                  JW("firstTime", r->first_time), JW("lastTime", r->last_time));
    jw_end_array(w);
    jw_end_object(w);
}

bool emptied_queues_act(struct broker *b, const struct caller *c, enum emptied_action action, struct str topic,
                        struct jw *w, struct refusal *no)
{
    struct emptied_queues *e = b->emptied;
    struct queue_list l = {.b = b};
    struct err err;
    bool changes = action != EMPTIED_FIND;
    if (!caller_may(c, changes ? MAY_UPDATE : MAY_GET, RESOURCE_SERVER, STR_NULL, no) ||
        (!changes && !caller_may(c, MAY_LIST, RESOURCE_TOPIC, STR_NULL, no)))
        return false;
    if (atomic_exchange(&e->ordered, true))
        return refuse(no, REFUSED_SYSTEM_BUSY, "the commit log is being read for another such request");
    /* A topic is on some brokers only. */
    bool reads = action != EMPTIED_DISMISS && (topic.len == 0 || is_wanted(&l, topic));
    int r = reads ? search(&l, (struct refill_order){.topic = topic, .dry_run = action == EMPTIED_FIND}, &err) : 0;
    if (r == 0)
        r = recheck(e, action == EMPTIED_DISMISS ? &topic : NULL, &l, &err);
    atomic_store(&e->ordered, false);
    if (r == 0)
        write_list(w, &l);
    free(l.items);
    return r == 0 || refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}

/* ---- start and end ---- */

struct emptied_queues *emptied_queues_new(struct broker *b)
{
    struct emptied_queues *e = calloc(1, sizeof *e);
    if (e == NULL)
        return NULL;
    e->found.b = b;
    pthread_mutex_init(&e->lock, NULL);
    repeater_init(&e->thread);
    return e;
}

int emptied_queues_start(struct emptied_queues *e, struct err *err)
{
    const struct broker *b = e->found.b;
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    if (fs_path(path, CHECKED_FILE, b->config_dir) == 0 && fs_real()->stat(fs_real(), path, &st) == 0)
        return 0;
    if (!broker_waits(b) && store_log_begin(b->store) == store_log_end(b->store) && mark_checked(b))
        return 0;
    return repeater_start(&e->thread, "check-queues", step, e, err);
}

void emptied_queues_stop(struct emptied_queues *e)
{
    if (e)
        repeater_stop(&e->thread);
}

void emptied_queues_free(struct emptied_queues *e)
{
    if (e == NULL)
        return;
    repeater_free(&e->thread);
    pthread_mutex_destroy(&e->lock);
    free(e->found.items);
    free(e);
}
