/* Finds messages by key. All functions may block. */
#include "store/read/query.h"
#include "os/clock.h"
#include "store/read/older_int.h"

enum { INDEX_WAIT_MS = 2000 /* how long a query waits until the newest messages are indexed */ };

/* Arguments of has_asked_key, which reads a message found in the index to see whether it really has the key. */
struct asked_key {
    struct store *s;
    const struct index_asked *asked;
    struct buf record;
};

static bool has_asked_key(void *arg, int64_t offset)
{
    struct asked_key *c = arg;
    struct msg_view view;
    c->record.len = 0;
    enum read_verdict verdict = store_read(c->s, offset, &c->record, &view);
    if (verdict == READ_UNREADABLE)
        return true; /* it may have the key: the caller's own read decides */
    if (verdict != READ_FOUND || !str_eq(view.m.topic, c->asked->topic))
        return false;
    return c->asked->is_tags ? str_eq(msg_property(view.m.properties, STR_LIT(MSG_PROP_TAGS)), c->asked->key)
                             : msg_has_key(view.m.properties, c->asked->key);
}

/* Returns whether a message in the log has the key. Messages in tiered storage do not count here: query_older adds
 * them. */
static bool has_asked_key_in_log(void *arg, int64_t offset)
{
    const struct asked_key *c = arg;
    return offset >= clog_min(c->s->log) && has_asked_key(arg, offset);
}

/* Returns whether a message has the key, and its store time is in the wanted range. The index stores times only in
 * seconds, so the exact time is read from the message. */
static bool has_asked_key_in_time(void *arg, int64_t offset)
{
    const struct asked_key *c = arg;
    struct msg_view view;
    return has_asked_key(arg, offset) && (c->record.len == 0 /* unreadable */ ||
                                          (msg_decode(c->record.data, c->record.len, &view) == MSG_OK &&
                                           view.m.store_time >= c->asked->begin && view.m.store_time <= c->asked->end));
}

/* Adds messages from tiered storage, except those that the key index has found already. */
static size_t query_older(struct store *s, struct index_asked *asked, int64_t *offsets, size_t n, size_t max)
{
    const struct store_tier_hook *o = s->older;
    asked->want = has_asked_key_in_time;
    size_t found = o && n < max ? o->query(o->arg, asked, clog_min(s->log), offsets + n, max - n) : 0, end = n;
    for (size_t i = n; i < n + found; i++) {
        size_t k = 0;
        while (k < n && offsets[k] != offsets[i])
            k++;
        if (k == n)
            offsets[end++] = offsets[i];
    }
    return end;
}

static bool is_stopping(struct store *s, struct repeater *caller)
{
    return store_stopping(s) || (caller && repeater_stopping(caller));
}

/* Waits until the messages before this log offset are indexed, or until `caller` is stopped, which may be NULL. */
static void wait_for_index(struct store *s, int64_t end, struct repeater *caller)
{
    int64_t until = clock_mono_ms() + INDEX_WAIT_MS;
    if (!s->running || atomic_load_explicit(&s->indexer.behind, memory_order_relaxed))
        return;
    while (atomic_load(&s->indexer.pos) < end && clock_mono_ms() < until && !is_stopping(s, caller)) {
        repeater_wake(&s->threads[STORE_INDEXER]);
        waker_wake(&s->indexer.asked);
        thread_sleep_ms(1);
    }
}

/* known: log offset before which all messages have to be in the index. */
static size_t query_index(struct store *s, struct index_asked *asked, int64_t known, int64_t *offsets, size_t max,
                          int64_t *last_time, int64_t *last_offset)
{
    *last_time = *last_offset = 0;
    if (s->index == NULL)
        return 0;
    wait_for_index(s, known, NULL);
    *last_time = index_end_time(s->index);
    *last_offset = index_end_offset(s->index);
    struct asked_key check = {.s = s, .asked = asked};
    asked->want = has_asked_key_in_log;
    asked->arg = &check;
    size_t n = index_query(s->index, asked, offsets, max);
    n = query_older(s, asked, offsets, n, max);
    buf_free(&check.record);
    return n;
}

size_t store_query(struct store *s, struct str topic, struct str key, int64_t begin, int64_t end, int64_t *offsets,
                   size_t max, int64_t *last_time, int64_t *last_offset)
{
    struct index_asked asked = {.topic = topic, .key = key, .begin = begin, .end = end};
    return query_index(s, &asked, clog_max(s->log), offsets, max, last_time, last_offset);
}

size_t store_query_before(struct store *s, struct str topic, struct str key, int64_t known, int64_t *offsets,
                          size_t max)
{
    struct index_asked asked = {.topic = topic, .key = key, .end = INT64_MAX};
    int64_t ignored;
    return query_index(s, &asked, known, offsets, max, &ignored, &ignored);
}

size_t store_query_indexed(struct store *s, struct str topic, struct str key, int64_t *offsets, size_t max,
                           bool *unreadable)
{
    struct index_asked asked = {.topic = topic, .key = key, .end = INT64_MAX, .unreadable = unreadable};
    int64_t ignored;
    return query_index(s, &asked, 0, offsets, max, &ignored, &ignored);
}

bool store_is_indexed(const struct store *s, int64_t end)
{
    return s->index == NULL || (atomic_load(&s->indexer.pos) >= end && store_visible_end(s) >= end);
}

bool store_await_indexed(struct store *s, int64_t end, struct repeater *caller)
{
    if (store_is_indexed(s, end))
        return true;
    int64_t until = clock_mono_ms() + INDEX_WAIT_MS;
    wait_for_index(s, end, caller);
    while (!store_is_indexed(s, end) && !atomic_load(&s->indexer.behind) && clock_mono_ms() < until &&
           !is_stopping(s, caller))
        thread_sleep_ms(1);
    return store_is_indexed(s, end);
}

size_t store_query_tags(struct store *s, struct str topic, struct str tags, int64_t begin, int64_t end,
                        int64_t *offsets, size_t max, int64_t *last_time, int64_t *last_offset)
{
    struct index_asked asked = {.topic = topic, .key = tags, .begin = begin, .end = end, .is_tags = true};
    return query_index(s, &asked, clog_max(s->log), offsets, max, last_time, last_offset);
}

int64_t store_queued_end(struct store *s)
{
    pthread_mutex_lock(&s->append.lock);
    int64_t end = clog_max(s->log);
    pthread_mutex_unlock(&s->append.lock);
    return end;
}

int64_t store_await_searchable(struct store *s, int64_t patience_ms)
{
    int64_t end = clog_max(s->log), until = clock_mono_ms() + patience_ms;
    if (s->index == NULL)
        return -1;
    wait_for_index(s, end, NULL);
    while (store_visible_end(s) < end && clock_mono_ms() < until && !store_stopping(s))
        thread_sleep_ms(1);
    return store_visible_end(s) >= end && atomic_load(&s->indexer.pos) >= end ? end : -1;
}
