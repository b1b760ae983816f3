/*
 * The table of consumer offsets has one entry for each topic@group. The entries are spread over 16 shards by the hash
 * of that key. Each shard has its own lock, so that event loops rarely wait for each other, and its own order of
 * changes: consumer_offset_file.c saves what is new there, and replicas copy it (offset_copies.c).
 *
 * A commit that cannot be stored, because memory ran out or the names are too long, has no effect: the group keeps its
 * previous offset and may get some messages again.
 */
#include "broker/offset/consumer_offset_int.h"

#include "base/array.h"
#include "base/log.h"
#include "base/map_value.h"
#include "broker/saved/saved_file.h"
#include "broker/saved/saved_journal.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "os/thread.h"
#include <assert.h>
#include <stdlib.h>

enum {
    KEY_MAX = 768,
    COMMITS_A_VERSION = 500,
    LOOKS = 4096, /* places of the order of changes looked at while a shard is locked */
};

struct offset_manager *offset_manager_new(const char *config_dir, bool lmq)
{
    struct offset_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->lmq = lmq;
    m->path = saved_file_path(config_dir, lmq ? "lmqConsumerOffset.json" : "consumerOffset.json");
    m->old_path = lmq ? saved_file_path(config_dir, "consumerOffset.json") : NULL;
    m->journal = m->path ? saved_journal_new(m->path) : NULL;
    for (size_t i = 0; i < SHARDS; i++) {
        mutex_init_adaptive(&m->shards[i].lock);
        change_order_init(&m->shards[i].order);
    }
    m->term = 1;
    pthread_mutex_init(&m->write_lock, NULL);
    pthread_mutex_init(&m->save_lock, NULL);
    pthread_mutex_init(&m->walk_lock, NULL);
    pthread_mutex_init(&m->version_lock, NULL);
    m->version.timestamp = clock_wall_ms();
    if (m->journal && (m->old_path || !lmq))
        return m;
    offset_manager_free(m);
    return NULL;
}

static void free_entry(void *value)
{
    struct offset_entry *e = value;
    free(e->queues);
    free(e->filter);
    free(e);
}

void offset_manager_free(struct offset_manager *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < SHARDS; i++) {
        change_order_free(&m->shards[i].order);
        map_free(&m->shards[i].entries, free_entry);
        offset_names_free(&m->shards[i]);
        pthread_mutex_destroy(&m->shards[i].lock);
    }
    pthread_mutex_destroy(&m->write_lock);
    pthread_mutex_destroy(&m->save_lock);
    pthread_mutex_destroy(&m->walk_lock);
    pthread_mutex_destroy(&m->version_lock);
    saved_journal_free(m->journal);
    free(m->path);
    free(m->old_path);
    free(m);
}

/* ---- entries ---- */

static struct offset_entry *new_entry(struct shard *s, struct str key, size_t topic_len)
{
    struct offset_entry *e = map_named_value(&s->entries, key, sizeof *e);
    if (e == NULL)
        return NULL;
    e->topic_len = topic_len;
    if (offset_names_add(s, e))
        return e;
    free(map_del(&s->entries, key));
    return NULL;
}

struct shard *offset_lock_entry(struct offset_manager *m, struct str group, struct str topic, bool create,
                                struct offset_entry **e)
{
    char text[KEY_MAX];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    if (str_is_null(key))
        return NULL;
    struct shard *s = &m->shards[str_hash(key) >> 60 & (SHARDS - 1)];
    pthread_mutex_lock(&s->lock);
    *e = map_get(&s->entries, key);
    if (*e == NULL && create)
        *e = new_entry(s, key, topic.len);
    return s;
}

/* Returns the index of queue_id in e->queues, or the index where to insert it. */
static size_t place(const struct offset_entry *e, int32_t queue_id)
{
    size_t at = 0;
    ARRAY_SEARCH(at, e->count, i, e->queues[i].queue_id < queue_id);
    return at;
}

struct offset_queue *offset_find_queue(const struct offset_entry *e, int32_t queue_id)
{
    size_t at = place(e, queue_id);
    return at < e->count && e->queues[at].queue_id == queue_id ? &e->queues[at] : NULL;
}

static struct offset_queue *add_queue(struct offset_entry *e, int32_t queue_id, bool only)
{
    size_t at = place(e, queue_id);
    if (at < e->count && e->queues[at].queue_id == queue_id)
        return &e->queues[at];
    if (e->count == e->cap) {
        size_t cap = e->cap ? e->cap * 2 : only ? 1 : 4;
        struct offset_queue *more = realloc(e->queues, cap * sizeof *more);
        if (more == NULL)
            return NULL;
        e->queues = more;
        e->cap = cap;
    }
    memmove(&e->queues[at + 1], &e->queues[at], (e->count - at) * sizeof *e->queues);
    e->count++;
    e->queues[at] = (struct offset_queue){queue_id, 0, NONE, NONE, .began = NONE, .settled_ms = clock_mono_ms()};
    return &e->queues[at];
}

struct offset_locked offset_lock_queue(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                                       bool create)
{
    struct offset_locked at = {0};
    bool lmq = offset_is_lmq_group(m, group);
    if (lmq)
        queue_id = MSG_LMQ_QUEUE_ID;
    if (queue_id >= 0 && queue_id < TOPIC_MAX_QUEUES)
        at.shard = offset_lock_entry(m, group, topic, create, &at.entry);
    if (at.entry)
        at.queue =
            create ? add_queue(at.entry, queue_id, lmq || msg_is_lmq(topic)) : offset_find_queue(at.entry, queue_id);
    return at;
}

void offset_unlock(const struct offset_locked *at)
{
    if (at->shard)
        pthread_mutex_unlock(&at->shard->lock);
}

/* ---- setting and reading one offset ---- */

enum which { COMMITTED, FIRST, COPIED, ADVANCED, RAISED, PULLED };

static int64_t *member(struct offset_queue *q, enum which which)
{
    return which == PULLED ? &q->pulled : &q->committed;
}

/* Returns whether the committed offset stays although a master or slave has sent another one; offset_copies.c has the
 * rules. */
static bool stays(const struct offset_manager *m, const struct offset_entry *e, const struct offset_queue *q,
                  enum which which, int64_t offset)
{
    if (which == FIRST)
        return q->committed != NONE;
    if (which == RAISED)
        return q->committed >= offset;
    if (which == ADVANCED)
        return e->by_operator || q->committed >= offset || offset_reset_forbids(q, offset);
    if (which != COPIED || e->by_operator || offset_reset_forbids(q, q->committed))
        return false;
    return offset_is_own(m, q) && q->committed > offset;
}

/* Sets the committed offset of a queue. Returns false if out of memory. */
static bool set_committed(struct offset_manager *m, struct shard *s, struct offset_entry *e, struct offset_queue *q,
                          enum which which, int64_t offset)
{
    if (which == COPIED)
        q->term = 0;
    if (q->committed == offset)
        return true;
    if (!change_order_add(&s->order, &e->mark))
        return false;
    if (offset < q->committed) {
        atomic_fetch_add(&m->rewinds, 1);
        q->settled_ms = clock_mono_ms() + RESET_SPREAD_MS;
    }
    if (q->committed == NONE)
        e->start_ms = earlier_start(e->start_ms, clock_wall_ms());
    q->committed = offset;
    q->moved_ms = clock_mono_ms();
    q->repeats = 0;
    if (which != COPIED)
        offset_mark_own(m, s, e, q);
    return true;
}

/* Sets a committed offset by the rule `which`, and *old to its previous value. Returns false if nothing has changed. */
static bool set(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, enum which which,
                int64_t offset, int64_t *old)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, true);
    struct shard *s = at.shard;
    struct offset_entry *e = at.entry;
    struct offset_queue *q = at.queue;
    if (q && which == COPIED)
        change_order_copied(&s->order, &e->mark);
    if (q && stays(m, e, q, which, offset)) {
        if (which == ADVANCED)
            change_order_add(&s->order, &e->mark); /* has the slave copy the offset that is valid */
        q = NULL;
    }
    if (q) {
        assert((which != ADVANCED && which != RAISED) || offset > q->committed); /* or messages would come again */
        *old = q->committed;
        if (!set_committed(m, s, e, q, which, offset))
            q = NULL;
    }
    offset_unlock(&at);
    return q != NULL;
}

static int64_t get(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, enum which which)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, false);
    int64_t offset = at.queue ? *member(at.queue, which) : NONE;
    offset_unlock(&at);
    return offset;
}

bool offset_take(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    char key[KEY_MAX];
    int64_t old;
    if (str_is_null(str_pair(key, sizeof key, topic, '@', group)))
        return false;
    m->is_incomplete |= !set(m, group, topic, queue_id, COPIED, offset, &old);
    return !m->is_incomplete;
}

void offset_count_commit(struct offset_manager *m)
{
    atomic_fetch_add_explicit(&m->changes, 1, memory_order_relaxed);
    if ((atomic_fetch_add_explicit(&m->commits, 1, memory_order_relaxed) + 1) % COMMITS_A_VERSION == 0) {
        pthread_mutex_lock(&m->version_lock);
        data_version_next(&m->version, 0, clock_wall_ms());
        pthread_mutex_unlock(&m->version_lock);
    }
}

int64_t offset_query(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    return get(m, group, topic, queue_id, COMMITTED);
}

bool offset_commit(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t old;
    if (!set(m, group, topic, queue_id, COMMITTED, offset, &old) || old == offset)
        return false;
    if (offset < old)
        LOG_LIMITED(LOG_WARN, "broker", "group %.*s moved its offset of topic %.*s queue %d back from %lld to %lld",
                    STR_ARG(group), STR_ARG(topic), queue_id, (long long)old, (long long)offset);
    offset_count_commit(m);
    return old == NONE;
}

void offset_commit_first(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t old;
    if (set(m, group, topic, queue_id, FIRST, offset, &old))
        offset_count_commit(m);
}

void offset_copy(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t old;
    if (set(m, group, topic, queue_id, COPIED, offset, &old) && old != offset)
        offset_count_commit(m);
}

void offset_advance(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t old;
    if (set(m, group, topic, queue_id, ADVANCED, offset, &old))
        offset_count_commit(m);
}

void offset_raise(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t old;
    if (set(m, group, topic, queue_id, RAISED, offset, &old))
        offset_count_commit(m);
}

void offset_note_operator(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, true, &e);
    if (s == NULL)
        return;
    if (e) {
        e->by_operator = true;
        change_order_add(&s->order, &e->mark);
    }
    pthread_mutex_unlock(&s->lock);
    atomic_store(&m->any_by_operator, true);
}

bool offset_is_by_operator(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    if (s == NULL)
        return false;
    bool is = e && e->by_operator;
    pthread_mutex_unlock(&s->lock);
    return is;
}

bool offset_was_pulled(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    bool was = false;
    if (s == NULL)
        return false;
    for (size_t i = 0; e && i < (size_t)e->count; i++)
        was |= e->queues[i].pulled != NONE;
    pthread_mutex_unlock(&s->lock);
    return was;
}

bool offset_was_pulled_lately(struct offset_manager *m, struct str group, struct str topic, int64_t within_ms)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    if (s == NULL)
        return false;
    int64_t last = e ? e->pulled_ms : 0;
    pthread_mutex_unlock(&s->lock);
    return last && clock_mono_ms() - last < within_ms;
}

int64_t offset_commit_pull(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                           int64_t offset)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, true);
    struct offset_queue *q = at.queue;
    int64_t committed = q ? q->committed : NONE;
    if (q) {
        at.entry->pulled_ms = clock_mono_ms();
        if (q->pulled <= q->committed)
            q->moved_ms = at.entry->pulled_ms;
        q->pulled = offset;
    }
    offset_unlock(&at);
    return committed;
}

int64_t offset_query_pull(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    int64_t pulled = get(m, group, topic, queue_id, PULLED);
    return pulled != NONE ? pulled : offset_query(m, group, topic, queue_id);
}

struct offset_standstill offset_standstill(struct offset_manager *m, struct str group, struct str topic,
                                           int32_t queue_id)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, false);
    const struct offset_queue *q = at.queue;
    struct offset_standstill s = {0};
    if (q && q->committed != NONE && q->reset_kind != RESET_TO)
        s = (struct offset_standstill){clock_mono_ms() - q->moved_ms, q->committed, q->pulled, q->repeats};
    offset_unlock(&at);
    return s;
}

void offset_settle(struct offset_manager *m, const struct own_offset *o)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, o->group, o->topic, false, &e);
    if (s == NULL)
        return;
    struct offset_queue *q = e ? offset_find_queue(e, o->queue_id) : NULL;
    if (q && q->committed == o->offset)
        q->term = 0;
    pthread_mutex_unlock(&s->lock);
}

/* ---- many offsets at once ---- */

struct shard *offset_next_shard(struct offset_manager *m, struct shard *s)
{
    if (s)
        pthread_mutex_unlock(&s->lock);
    s = s ? s + 1 : m->shards;
    if (s == m->shards + SHARDS)
        return NULL;
    pthread_mutex_lock(&s->lock);
    return s;
}

bool offset_entry_has_committed(const struct offset_entry *e)
{
    for (size_t i = 0; i < e->count; i++)
        if (e->queues[i].committed != NONE)
            return true;
    return false;
}

/* Returns a malloc'd copy of the queues of topic@group; NULL if there are none. */
static struct offset_queue *copy_queues(struct offset_manager *m, struct str group, struct str topic, size_t *n)
{
    struct offset_entry *e;
    struct offset_queue *copy = NULL;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    *n = 0;
    if (s == NULL)
        return NULL;
    if (e && e->count && (copy = malloc(e->count * sizeof *copy)) != NULL) {
        memcpy(copy, e->queues, e->count * sizeof *copy);
        *n = e->count;
    }
    pthread_mutex_unlock(&s->lock);
    return copy;
}

void offset_each(struct offset_manager *m, struct str group, struct str topic,
                 void (*fn)(void *arg, int32_t queue_id, int64_t offset), void *arg)
{
    size_t n;
    struct offset_queue *queues = copy_queues(m, group, topic, &n);
    for (size_t i = 0; i < n; i++)
        if (queues[i].committed != NONE)
            fn(arg, queues[i].queue_id, queues[i].committed);
    free(queues);
}

static void note_offset(void *any, int32_t queue_id, int64_t offset)
{
    *(bool *)any = true;
}

bool offset_exists(struct offset_manager *m, struct str group, struct str topic)
{
    bool any = false;
    offset_each(m, group, topic, note_offset, &any);
    return any;
}

void offset_clone(struct offset_manager *m, struct str src_group, struct str dest_group, struct str topic)
{
    size_t n;
    struct offset_queue *queues = copy_queues(m, src_group, topic, &n);
    offset_note_start(m, dest_group, topic, offset_start_time(m, src_group, topic));
    for (size_t i = 0; i < n; i++) {
        if (queues[i].committed == NONE)
            continue;
        offset_drop_reset(m, dest_group, topic, queues[i].queue_id);
        offset_commit(m, dest_group, topic, queues[i].queue_id, queues[i].committed);
    }
    free(queues);
}

bool offset_some_changed(struct shard *s, uint64_t *from,
                         void (*fn)(void *arg, struct shard *s, struct offset_entry *e), void *arg)
{
    size_t looks = LOOKS;
    pthread_mutex_lock(&s->lock);
    for (int i = 0; i < OFFSET_STEP; i++) {
        const struct change_mark *mark = change_order_next(&s->order, from, &looks);
        if (mark && !mark->is_deletion)
            fn(arg, s, offset_entry_of(mark));
    }
    bool more = *from < s->order.next;
    pthread_mutex_unlock(&s->lock);
    return more;
}

void offset_each_changed(struct shard *s, uint64_t *from,
                         void (*fn)(void *arg, struct shard *s, struct offset_entry *e), void *arg)
{
    while (offset_some_changed(s, from, fn, arg))
        ;
}

void offset_each_entry(struct offset_manager *m, void (*fn)(void *arg, struct shard *s, struct offset_entry *e),
                       void *arg)
{
    for (size_t i = 0; i < SHARDS; i++) {
        uint64_t from = 0;
        offset_each_changed(&m->shards[i], &from, fn, arg);
    }
}

int64_t offset_count(struct offset_manager *m)
{
    size_t n = 0;
    for (struct shard *s = NULL; (s = offset_next_shard(m, s));)
        n += s->entries.count;
    return (int64_t)n;
}

/* ---- deleting ---- */

void offset_drop(struct offset_manager *m, struct shard *s, struct offset_entry *e)
{
    if (e->mark.number)
        change_order_delete(&s->order, &e->mark, e->key);
    for (size_t i = 0; i < e->count; i++)
        if (e->queues[i].reset_kind != RESET_NONE)
            atomic_fetch_sub(&m->resets, 1);
    offset_names_remove(s, e);
    map_del(&s->entries, e->key);
    free_entry(e);
    atomic_fetch_add(&m->rewinds, 1);
    atomic_fetch_add(&m->changes, 1);
}

void offset_delete(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    if (s == NULL)
        return;
    if (e)
        offset_drop(m, s, e);
    pthread_mutex_unlock(&s->lock);
}

void offset_tell_again(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_entry *e;
    char text[KEY_MAX];
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    if (s == NULL)
        return;
    if (e && e->mark.number)
        change_order_add(&s->order, &e->mark);
    else
        change_order_delete(&s->order, NULL, str_pair(text, sizeof text, topic, '@', group));
    pthread_mutex_unlock(&s->lock);
}
