/* The state of all pops of a broker. consumerOrderInfo.json has the messages in flight of ordered pops:
 * {"table":{"TOPIC@GROUP":{QUEUE:{..}}}}. The inner object is described in pop_order.h. */
#include "broker/pop/pop_int.h"

#include "base/log.h"
#include "broker/counts/stats.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/ack_record.h"
#include "broker/pop_records/open_checkpoints.h"
#include "broker/saved/saved_file.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "model/delivery.h"
#include "os/clock.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static void read_group(struct pop_state *s, const struct json *group, int64_t log_end)
{
    struct str topic, name;
    struct pop_group *g = msg_split_topic_group(json_text(group->key), &topic, &name)
                              ? pop_table_group(s->table, topic, name, true)
                              : NULL;
    if (g == NULL)
        return;
    JSON_EACH(queue, group) {
        struct pop_queue *q = pop_group_queue(g, (int32_t)json_int(queue->key, -1), true);
        int64_t saved;
        if (q == NULL || !pop_order_read(&q->order, queue, &saved))
            continue;
        /* Java's brokers and older releases do not save the end of the log, and the log may have been cut since. */
        q->taken_at = saved && saved < log_end ? saved : log_end;
        if (q->taken_at != saved)
            atomic_fetch_add(&s->order_changes, 1);
    }
}

static int load(struct pop_state *s, int64_t log_end, struct err *err)
{
    struct arena arena = {0};
    const struct json *j = NULL;
    int r = saved_file_load(s->order_path, &arena, &j, err);
    JSON_EACH(group, json_get(j, "table")) {
        read_group(s, group, log_end);
    }
    arena_free(&arena);
    return r;
}

struct revive_log {
    struct topic *topic;
    bool is_unfinished;
    int64_t last; /* log offset of its last record; -1: all have expired; less: it never had one */
};

static struct revive_log revive_log_of(const struct broker *b, struct topic *t)
{
    struct revive_log log = {t, .last = INT64_MIN};
    for (int32_t id = 0; id < REVIVE_QUEUES_MAX; id++) {
        struct cq *q = store_queue(b->store, t->name, id, false);
        if (q == NULL || cq_next(q) == 0)
            continue;
        /* Records that consumers cannot see yet are at the end of the commit log. */
        int64_t place = cq_next(q) > cq_max(q) ? INT64_MAX : store_place_of(b->store, q, cq_max(q) - 1);
        log.last = place > log.last ? place : log.last;
        log.is_unfinished |=
            cq_min(q) < cq_next(q) && offset_query(b->offsets, STR_LIT(REVIVE_GROUP), t->name, id) < cq_next(q) - 1;
    }
    return log;
}

/* Two logs are unfinished only if Java's brokers or older releases with different cluster names have written them. */
static struct revive_log more_urgent(struct revive_log a, struct revive_log b)
{
    if (a.is_unfinished != b.is_unfinished)
        return a.is_unfinished ? a : b;
    if (a.is_unfinished)
        LOG(LOG_WARN, "broker",
            "%s has unfinished pops from a time with another brokerClusterName. Their messages come again when this "
            "broker next becomes master with no other pops in flight",
            (b.last > a.last ? a : b).topic->name.ptr);
    return b.last > a.last ? b : a;
}

void pop_state_find_log(struct broker *b)
{
    struct arena a = {0};
    struct str *names = NULL;
    size_t n = 0;
    struct topic *present = b->pop->revive_topic;
    struct revive_log found = revive_log_of(b, present);
    topic_names(b->topics, &a, &names, &n);
    for (size_t i = 0; i < n; i++) {
        struct topic *t = str_starts(names[i], STR_LIT(REVIVE_LOG_PREFIX)) ? topic_find(b->topics, names[i]) : NULL;
        if (t && t != present)
            found = more_urgent(found, revive_log_of(b, t));
    }
    arena_free(&a);
    b->pop->revive_topic = found.topic;
}

int pop_state_new(struct broker *b, struct err *err)
{
    struct pop_state *s = b->pop = calloc(1, sizeof *s);
    if (s == NULL)
        return err_set(err, ENOMEM, "out of memory for the state of pops");
    char own[300];
    snprintf(own, sizeof own, REVIVE_LOG_PREFIX "%s", b->conf->brokerClusterName);
    s->revive_topic = topic_find(b->topics, str_from(own));
    if (s->revive_topic == NULL)
        return err_set(err, ENOENT, "the system topic %s is missing", own);
    pop_state_find_log(b);
    s->table = pop_table_new(b);
    s->loops = calloc(b->pool->count, sizeof *s->loops);
    s->written = written_acks_new();
    s->checkpoints = stats_item(b->stats, STATS_BROKER_CK_NUMS, str_from(b->conf->brokerClusterName));
    s->acks = stats_item(b->stats, STATS_BROKER_ACK_NUMS, str_from(b->conf->brokerClusterName));
    s->order_path = saved_file_path(b->config_dir, "consumerOrderInfo.json");
    if (s->table == NULL || s->loops == NULL || s->written == NULL || s->order_path == NULL)
        return err_set(err, ENOMEM, "out of memory for the state of pops");
    return load(s, store_log_end(b->store), err);
}

void pop_state_free(struct broker *b)
{
    struct pop_state *s = b->pop;
    if (s == NULL)
        return;
    for (unsigned i = 0; s->loops && i < b->pool->count; i++) {
        buf_free(&s->loops[i].body);
        buf_free(&s->loops[i].properties);
    }
    written_acks_free(s->written);
    pop_table_free(s->table);
    free(s->loops);
    free(s->order_path);
    free(s);
    b->pop = NULL;
}

struct ends {
    struct broker *b;
    int64_t (*end)(void *arg, struct str topic, int32_t queue_id);
};

static void forget_if_cut(void *arg, struct pop_queue *q)
{
    const struct ends *e = arg;
    struct pop_order *o = &q->order;
    pthread_mutex_lock(&q->lock);
    int64_t end = o->count ? e->end(e->b, q->group->topic, q->id) : -1;
    if (end >= 0 && o->offset[o->count - 1] >= end) {
        pop_order_clear(o);
        /* The file has to be saved again: once the queue has grown, the old entry would seem valid after a restart. */
        atomic_fetch_add(&e->b->pop->order_changes, 1);
    }
    pthread_mutex_unlock(&q->lock);
}

void pop_state_set_back(struct broker *b, int64_t (*end)(void *arg, struct str topic, int32_t queue_id))
{
    pop_table_each(b->pop->table, forget_if_cut, &(struct ends){b, end});
}

/* State while writing consumerOrderInfo.json, which has one object for each group and topic. */
struct pop_state_writer {
    struct jw w;
    struct pop_group *group;
};

static void write_queue(void *arg, struct pop_queue *q)
{
    struct pop_state_writer *wr = arg;
    pthread_mutex_lock(&q->lock);
    if (q->order.known) {
        if (wr->group != q->group) {
            char key[1024];
            if (wr->group)
                jw_end_object(&wr->w);
            int n = snprintf(key, sizeof key, "%s@%s", q->group->topic.ptr, q->group->group.ptr);
            jw_key(&wr->w, str_make(key, (size_t)n));
            jw_begin_object(&wr->w);
            wr->group = q->group;
        }
        jw_key_i64(&wr->w, q->id, false);
        pop_order_write(&q->order, q->taken_at, &wr->w);
    }
    pthread_mutex_unlock(&q->lock);
}

int pop_state_persist(struct broker *b, struct err *err)
{
    struct pop_state *s = b->pop;
    uint64_t changes = atomic_load(&s->order_changes);
    if (changes == s->order_saved)
        return 0;
    struct buf text = {0};
    struct pop_state_writer wr = {0};
    jw_init(&wr.w, &text);
    wr.w.pretty = true;
    jw_begin_object(&wr.w);
    jw_kobject(&wr.w, "table");
    pop_table_each(s->table, write_queue, &wr);
    if (wr.group)
        jw_end_object(&wr.w);
    jw_end_object(&wr.w);
    jw_end_object(&wr.w);
    int r = saved_file_save(s->order_path, &text, err);
    buf_free(&text);
    if (r == 0)
        s->order_saved = changes;
    return r;
}

int64_t pop_inflight(const struct broker *b, struct str topic, struct str group, int32_t queue_id)
{
    struct pop_queue *q = pop_table_queue(b->pop->table, topic, group, queue_id);
    int64_t n = q ? atomic_load_explicit(&q->inflight, memory_order_relaxed) : 0;
    return n > 0 ? n : 0;
}

void pop_ordered_count(const struct broker *b, struct str topic, struct str group, int32_t queue_id, int64_t from,
                       struct pop_order_counts *out)
{
    struct pop_queue *q = pop_table_queue(b->pop->table, topic, group, queue_id);
    *out = (struct pop_order_counts){0};
    if (q == NULL)
        return;
    pthread_mutex_lock(&q->lock);
    pop_order_count(&q->order, from, clock_wall_ms(), out);
    pthread_mutex_unlock(&q->lock);
}

void pop_ordered_state(const struct broker *b, struct str topic, struct str group, int32_t queue_id, int64_t offset,
                       struct arena *a, struct delivery_facts *out)
{
    struct pop_queue *q = pop_table_queue(b->pop->table, topic, group, queue_id);
    if (q == NULL)
        return;
    pthread_mutex_lock(&q->lock);
    if (!pop_is_outdated(b, q)) {
        pop_order_state(&q->order, offset, clock_wall_ms(), out);
        out->failure = arena_str(a, pop_order_failure(&q->order, offset));
    }
    pthread_mutex_unlock(&q->lock);
}

struct pop_order_head pop_ordered_head(const struct broker *b, struct str topic, struct str group, int32_t queue_id,
                                       int64_t committed)
{
    struct pop_queue *q = pop_table_queue(b->pop->table, topic, group, queue_id);
    struct pop_order_head head = {0};
    if (q == NULL)
        return head;
    pthread_mutex_lock(&q->lock);
    if (!pop_is_outdated(b, q)) {
        head = pop_order_head(&q->order, committed, 0); /* also a message that nobody takes now */
        head.ms = pop_order_head(&q->order, committed, clock_wall_ms()).ms;
    }
    pthread_mutex_unlock(&q->lock);
    return head;
}

struct response_part {
    int64_t pop_time; /* 0: all its messages are acknowledged */
    uint64_t attempt;
    uint32_t number;
};

static struct response_part part_of(const struct broker *b, struct pop_queue *q)
{
    struct response_part part = {0};
    pthread_mutex_lock(&q->lock);
    if (q->order.known && !pop_order_done(&q->order) && !pop_is_outdated(b, q))
        part = (struct response_part){q->order.pop_time, str_hash(str_from(q->order.attempt)), q->order.part};
    pthread_mutex_unlock(&q->lock);
    return part;
}

void pop_ordered_beside(const struct broker *b, struct str topic, struct str group, int32_t queue_id, pop_beside_fn *fn,
                        void *arg)
{
    struct pop_queue *own = pop_table_queue(b->pop->table, topic, group, queue_id);
    struct pop_group *normal = pop_table_group(b->pop->table, pop_normal_topic(topic, group), group, false);
    const struct response_part mine = own && normal ? part_of(b, own) : (struct response_part){0};
    for (int kind = POP_NORMAL; mine.pop_time && kind <= POP_RETRY_V2; kind++) {
        struct pop_group *g = kind == POP_NORMAL ? normal : normal->retry[kind];
        if (g == NULL)
            continue;
        pthread_mutex_lock(&g->lock);
        int32_t count = g->queue_count;
        pthread_mutex_unlock(&g->lock);
        for (int32_t id = 0; id < count; id++) {
            struct pop_queue *q = pop_group_queue(g, id, false);
            const struct response_part other = q && q != own ? part_of(b, q) : (struct response_part){0};
            if (other.pop_time == mine.pop_time && other.attempt == mine.attempt)
                fn(arg, g->topic, id, other.number < mine.number);
        }
    }
}
