#include "broker/admin/message_query.h"

#include "broker/access/named_record.h"
#include "broker/access/rebuilding.h"
#include "broker/admin/connections.h"
#include "broker/broker_int.h"
#include "broker/discard/discard_consumers.h"
#include "broker/filter/consumer_filter.h"
#include "broker/topic/topic_mirrored.h"
#include "message/first_time.h"
#include "os/clock.h"
#include "store/deletion.h"

enum { QUERY_MAX = 4096, COUNT_MAX = 10000 };

static size_t count_wanted(const struct broker *b, const struct message_query *q)
{
    int32_t max = q->unique ? b->store_conf->defaultQueryMaxNum : q->max;
    if (max > b->store_conf->maxMsgsNumBatch)
        max = b->store_conf->maxMsgsNumBatch;
    return max < 0 ? 0 : max > QUERY_MAX ? QUERY_MAX : (size_t)max;
}

/* A message only passes through the due queue: it is found where it has waited, and then in its own queue. */
static bool is_wanted(const struct topic *t, const struct message_query *q, const struct msg *m)
{
    return !topic_is_due_queue(t, m->queue_id) && msg_first_time(m) >= q->begin_ms && msg_first_time(m) <= q->end_ms;
}

/* Keeps the newest `max` of the wanted messages. One that cannot be read may be among them. */
static size_t keep_wanted(struct broker *b, const struct topic *t, const struct message_query *q, int64_t *offsets,
                          size_t n, size_t max)
{
    struct buf record = {0};
    struct msg_view view;
    size_t kept = 0;
    for (size_t i = 0; i < n && kept < max; i++) {
        buf_clear(&record);
        if (store_read(b->store, offsets[i], &record, &view) != READ_FOUND || is_wanted(t, q, &view.m))
            offsets[kept++] = offsets[i];
    }
    buf_free(&record);
    return kept;
}

/* The index has the times at which copies were stored, which are later than those of their originals. */
static size_t find_offsets(struct broker *b, const struct message_query *q, struct arena *a, int64_t **offsets,
                           struct index_reach *end)
{
    const struct topic *t = topic_find(b->topics, q->topic);
    bool has_copies = topic_has_copies(t), has_due = t && store_queue(b->store, t->name, MIRROR_DUE_QUEUE, false);
    bool looks_later = has_copies && q->end_ms < clock_wall_ms();
    size_t max = count_wanted(b, q), asked = looks_later || has_due ? QUERY_MAX : max;
    if (max == 0 || (*offsets = arena_alloc(a, asked * sizeof **offsets)) == NULL)
        return 0;
    size_t n = (q->is_tags ? store_query_tags : store_query)(b->store, q->topic, q->key, q->begin_ms,
                                                             looks_later ? INT64_MAX : q->end_ms, *offsets, asked,
                                                             &end->time_ms, &end->physical_offset);
    return has_copies || has_due ? keep_wanted(b, t, q, *offsets, n, max) : n;
}

static const char *why_hidden(struct broker *b, const struct msg *m)
{
    return store_deleted_at(b->store, m->topic) > m->physical_offset
               ? NULL
               : discard_why_hidden(store_queue(b->store, m->topic, m->queue_id, false), m->queue_offset);
}

static bool refuse_search(struct str topic, struct refusal *no)
{
    return refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "%.*s is a stream topic, whose messages cannot be found by id or key; read it by time or offset",
                  STR_ARG(topic));
}

/* In a stream topic the index has only the messages that were sent alone. It can find such an id, but it can neither tell
 * that an id is absent nor list all messages with a key. */
bool messages_query(struct broker *b, const struct caller *c, const struct message_query *q, struct buf *records,
                    struct index_reach *end, struct refusal *no)
{
    struct arena a = {0};
    size_t begin = records->len;
    int64_t *offsets = NULL;
    *end = (struct index_reach){0};
    if (!caller_may(c, MAY_SUB | MAY_GET, RESOURCE_TOPIC, q->topic, no))
        return false;
    const struct topic *t = topic_find(b->topics, q->topic);
    const bool is_stream = t && t->stream;
    if (is_stream && !q->unique)
        return refuse_search(q->topic, no);
    size_t n = find_offsets(b, q, &a, &offsets, end);
    bool unreadable = false;
    int64_t deleted_at = store_deleted_at(b->store, q->topic); /* the index still has the messages of before */
    while (n-- > 0) {
        struct msg_view view;
        size_t before = records->len;
        enum read_verdict verdict =
            offsets[n] > deleted_at ? store_read(b->store, offsets[n], records, &view) : READ_EXPIRED;
        unreadable |= verdict == READ_UNREADABLE;
        if (verdict == READ_FOUND && !q->with_hidden && why_hidden(b, &view.m))
            records->len = before;
        if (verdict == READ_FOUND && is_stream && (view.m.sys_flag & MSG_FLAG_INNER_BATCH))
            records->len = before;
    }
    arena_free(&a);
    if (unreadable) {
        records->len = begin;
        return refuse(no, REFUSED_SYSTEM_ERROR, "a message with this key cannot be read now. Try again later");
    }
    if (is_stream && records->len == begin)
        return refuse_search(q->topic, no);
    return (records->len > begin && buf_ok(records)) ||
           refuse(no, REFUSED_QUERY_NOT_FOUND, "can not find message, maybe time range not correct");
}

bool message_view(struct broker *b, const struct caller *c, int64_t physical_offset, bool with_hidden,
                  struct buf *record, struct refusal *no)
{
    struct msg_view view;
    size_t before = record->len;
    enum read_verdict verdict = named_record_read(b->store, c, physical_offset, record, &view);
    if (verdict == READ_UNREADABLE || (verdict == READ_NOT_YET && physical_offset < store_log_end(b->store)))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the message at log offset %lld cannot be read now. Try again later",
                      (long long)physical_offset);
    if (verdict != READ_FOUND)
        return refuse(no, REFUSED_SYSTEM_ERROR, "can not find message by the offset, %lld", (long long)physical_offset);
    const char *hidden = with_hidden ? NULL : why_hidden(b, &view.m);
    if (caller_may(c, MAY_GET, RESOURCE_TOPIC, view.m.topic, no) &&
        (hidden == NULL || refuse(no, REFUSED_SYSTEM_ERROR, "can not find message by the offset, %lld: it is %s",
                                  (long long)physical_offset, hidden)))
        return true;
    record->len = before;
    return false;
}

/* ---- queue entries ---- */

/* Returns the group's filter in the format of consumerFilter.json. */
static struct str filter_text(struct broker *b, struct str topic, struct str group, struct arena *a)
{
    struct consumer_filter *f = consumer_filters_find(b->filters, topic, group);
    struct buf text = {0};
    if (f == NULL)
        return STR_NULL;
    struct jw w = jw_pretty_to(&text);
    consumer_filter_write(f, &w);
    consumer_filter_release(f);
    struct str copy = arena_str(a, buf_str(&text));
    buf_free(&text);
    return copy;
}

bool queue_entries(struct broker *b, const struct caller *c, const struct queue_entries_args *args, struct arena *a,
                   struct queue_entries *out, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, args->topic, no) ||
        (!str_is_null(args->group) && !caller_may(c, MAY_GET, RESOURCE_GROUP, args->group, no)) ||
        !broker_whole_queues(b, no))
        return false;
    struct cq *q = store_queue(b->store, args->topic, args->queue_id, false);
    if (q == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%d@%.*s is not exist!", args->queue_id, STR_ARG(args->topic));
    *out = (struct queue_entries){.min_index = cq_stored_min(q), .max_index = cq_max(q)};
    if (args->index < out->min_index || args->index >= out->max_index)
        return refuse(no, REFUSED_NOT, "Index %lld of %d@%.*s is not exist!", (long long)args->index, args->queue_id,
                      STR_ARG(args->topic));
    size_t max = args->count < 0 ? 0 : args->count > COUNT_MAX ? COUNT_MAX : (size_t)args->count;
    out->entries = arena_alloc(a, (max + 1) * sizeof *out->entries);
    if (out->entries == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %zu entries", max);
    enum read_verdict verdict = store_entries(b->store, q, args->index, out->entries, max, &out->count);
    if (verdict == READ_UNREADABLE)
        return refuse(no, REFUSED_SYSTEM_ERROR, "Index %lld of %d@%.*s %s", (long long)args->index, args->queue_id,
                      STR_ARG(args->topic), read_verdict_text(verdict));
    if (str_is_null(args->group))
        return true;
    out->filter = filter_text(b, args->topic, args->group, a);
    return group_subscription(b, c, args->group, args->topic, a, &out->subscription, no);
}
