/*
 * Consumers may commit offsets to a slave: while its master is away, or shortly after the slave was master itself. The
 * slave reports them to the master later, when the same group may have committed to the master again. The rules for
 * that, implemented here and in consumer_offset.c:
 *
 *  - On the master, an offset reported by a slave only moves a group forward.
 *  - If an operator has set the group's offsets on the master, reported offsets are ignored, since the group may have
 *    been set back meanwhile. Slaves also copy the fact that an operator has set the offsets, as one of them may be the
 *    next master. It is kept in memory only.
 *  - On the slave, the offset is kept until the master has confirmed it. On both, a pending reset overrides it.
 *  - Any other offset that the master lacks is removed. It may be from before a deletion of the group or the topic, and
 *    would skip messages after a failover. If both have the same start time it stays: the master has lost it in a crash.
 */
#include "broker/offset/consumer_offset_int.h"

#include "base/arena.h"
#include "broker/saved/change_page.h"
#include "broker/topic/topic_manager.h"

void offset_follow(struct offset_manager *m)
{
    atomic_fetch_add(&m->term, 1);
    for (struct shard *s = NULL; (s = offset_next_shard(m, s));)
        s->owns = false;
}

/* ---- offsets that only this slave has ---- */

/* Returns the number from which on the entries are that the master does not have. */
static uint64_t own_place(struct shard *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t place = s->owns ? s->own : s->order.next;
    pthread_mutex_unlock(&s->lock);
    return place;
}

struct listing {
    struct offset_manager *m;
    struct arena *arena;
    struct own_offset *all;
    size_t count, cap;
    uint64_t first; /* number of the first entry that is listed; 0: none yet */
};

static bool make_room(struct listing *l)
{
    if (l->count < l->cap)
        return true;
    size_t cap = l->cap ? 2 * l->cap : 64;
    struct own_offset *more = arena_alloc(l->arena, cap * sizeof *more);
    if (more == NULL)
        return false;
    if (l->count)
        memcpy(more, l->all, l->count * sizeof *more);
    l->all = more;
    l->cap = cap;
    return true;
}

/* Lists the offsets of an entry that the master has to be told of. Those of light message queues are left out, as these
 * can be popped only on masters. */
static void add_own(void *arg, struct shard *s, struct offset_entry *e)
{
    struct listing *l = arg;
    struct str key = STR_NULL;
    for (size_t k = 0; k < e->count; k++) {
        if (!offset_is_own(l->m, &e->queues[k]) || offset_is_lmq_group(l->m, offset_entry_group(e)) || !make_room(l))
            continue;
        if (str_is_null(key))
            key = arena_str(l->arena, e->key);
        if (l->first == 0)
            l->first = e->mark.number;
        l->all[l->count++] = (struct own_offset){.group = str_skip(key, e->topic_len + 1),
                                                 .topic = str_make(key.ptr, e->topic_len),
                                                 .queue_id = e->queues[k].queue_id,
                                                 .offset = e->queues[k].committed};
    }
}

size_t offset_own(struct offset_manager *m, struct arena *a, struct own_offset **all)
{
    struct listing l = {.m = m, .arena = a};
    atomic_store(&m->any_own, false);
    for (size_t i = 0; i < SHARDS; i++) {
        struct shard *s = &m->shards[i];
        uint64_t from = own_place(s);
        l.first = 0;
        offset_each_changed(s, &from, add_own, &l);
        pthread_mutex_lock(&s->lock);
        /* A consumer may have committed one meanwhile. */
        s->owns = l.first || from < s->order.next;
        s->own = l.first ? l.first : from;
        pthread_mutex_unlock(&s->lock);
    }
    if (l.count)
        atomic_store(&m->any_own, true);
    *all = l.all;
    return l.count;
}

void offset_make_own(struct offset_manager *m, const struct own_offset *o)
{
    const struct offset_locked at = offset_lock_queue(m, o->group, o->topic, o->queue_id, false);
    if (at.queue && at.queue->committed == o->offset && !offset_is_own(m, at.queue) &&
        change_order_add(&at.shard->order, &at.entry->mark))
        offset_mark_own(m, at.shard, at.entry, at.queue);
    offset_unlock(&at);
}

bool offset_any_own(const struct offset_manager *m)
{
    return atomic_load_explicit(&m->any_own, memory_order_relaxed);
}

static void write_operator(void *w, struct shard *s, struct offset_entry *e)
{
    if (e->by_operator && offset_entry_has_committed(e))
        jw_str(w, e->key);
}

void offset_write_operators(struct offset_manager *m, struct jw *w)
{
    if (!atomic_load(&m->any_by_operator))
        return;
    jw_karray(w, "setByOperator");
    offset_each_entry(m, write_operator, w);
    jw_end_array(w);
}

/* ---- pages of changes ---- */

static struct change_order *lock_part(void *arg, size_t part)
{
    struct offset_manager *m = arg;
    pthread_mutex_lock(&m->shards[part].lock);
    return &m->shards[part].order;
}

static void unlock_part(void *arg, size_t part)
{
    struct offset_manager *m = arg;
    pthread_mutex_unlock(&m->shards[part].lock);
}

static void write_change(void *arg, struct jw *w, const struct change_mark *mark)
{
    const struct offset_entry *e = offset_entry_of(mark);
    if (!offset_entry_has_begun(e))
        return;
    jw_begin_object(w);
    jw_kstr(w, "name", e->key);
    jw_key(w, STR_LIT("offsets"));
    offset_write_queues(w, e);
    if (offset_has_start_time(e->key))
        jw_ki64(w, "start", e->start_ms);
    if (e->by_operator)
        jw_kbool(w, "byOperator", true);
    offset_write_resets(w, STR_LIT("resets"), e);
    jw_end_object(w);
}

/* A whole copy repeats past deletions. If the new entry came only with a later page, a slave that becomes master in between
 * would have lost offsets that it had. */
static void write_deletion(void *arg, struct jw *w, size_t part, struct str key)
{
    struct offset_manager *m = arg;
    const struct offset_entry *again = map_get(&m->shards[part].entries, key);
    change_deletion_write(w, key);
    if (again)
        write_change(arg, w, &again->mark);
}

void offset_write_page(struct offset_manager *m, struct change_page *p, struct buf *out)
{
    const struct change_source s = {m, SHARDS, lock_part, unlock_part, write_change, write_deletion};
    change_page_write(p, &s, out);
}

void offset_places(struct offset_manager *m, struct change_page *p)
{
    for (size_t i = 0; i < SHARDS; i++)
        p->at[i] = (struct change_place){m->shards[i].order.life, own_place(&m->shards[i])};
}

void offset_reached(struct offset_manager *m, const struct change_page *theirs)
{
    size_t i = 0;
    for (struct shard *s = NULL; (s = offset_next_shard(m, s)); i++)
        change_order_follow(&s->order, &theirs->at[i], s->owns ? s->own : s->order.next);
    atomic_store(&m->masters, true);
}

bool offset_are_masters(const struct offset_manager *m)
{
    return atomic_load(&m->masters);
}

bool offset_were_copied(const struct offset_manager *m)
{
    return atomic_load(&m->copied) || offset_are_masters(m);
}

/* ---- offsets that the master lacks ---- */

static bool is_copied(const struct offset_manager *m, const struct offset_queue *q)
{
    return q && q->committed != NONE && !offset_is_own(m, q);
}

static struct offset_queue *queue_of(const struct offset_entry *e, const struct json *member)
{
    return json_int(member, -1) < 0 ? NULL : offset_find_queue(e, (int32_t)json_int(member->key, -1));
}

static bool master_lacks_any(const struct offset_manager *m, const struct offset_entry *e, const struct json *masters)
{
    int64_t lacking = 0;
    for (size_t k = 0; k < e->count; k++)
        lacking += is_copied(m, &e->queues[k]);
    JSON_EACH(member, masters)
        lacking -= is_copied(m, queue_of(e, member));
    return lacking > 0;
}

static void drop_queues(struct offset_manager *m, struct shard *s, struct offset_entry *e, const struct json *masters)
{
    uint8_t stays[TOPIC_MAX_QUEUES / 8] = {0}; /* a bit for each index of e->queues */
    JSON_EACH(member, masters) {
        const struct offset_queue *q = queue_of(e, member);
        if (q)
            stays[(q - e->queues) / 8] |= 1u << (q - e->queues) % 8;
    }
    for (size_t k = 0; k < e->count; k++)
        if (is_copied(m, &e->queues[k]) && !(stays[k / 8] >> k % 8 & 1))
            e->queues[k].committed = NONE;
    atomic_fetch_add(&m->rewinds, 1);
    atomic_fetch_add(&m->changes, 1);
    /* The journal's items only add queues, so it needs a deletion first. */
    change_order_delete(&s->order, &e->mark, e->key);
    if (!change_order_add(&s->order, &e->mark))
        offset_drop(m, s, e);
}

void offset_drop_lacking(struct offset_manager *m, struct str group, struct str topic, const struct json *masters,
                         int64_t start_ms)
{
    struct offset_entry *e;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    if (s == NULL)
        return;
    if (e && (start_ms == 0 || start_ms != e->start_ms) && master_lacks_any(m, e, masters))
        drop_queues(m, s, e, masters);
    pthread_mutex_unlock(&s->lock);
}

void offset_begin_copy(struct offset_manager *m)
{
    for (struct shard *s = NULL; (s = offset_next_shard(m, s));)
        change_order_begin_copy(&s->order);
}

/* Deletes an entry that the master does not have, unless a consumer has just committed an offset here. */
static void drop_if_lacking(void *m, struct shard *s, struct offset_entry *e)
{
    bool own = false;
    for (size_t k = 0; k < e->count; k++)
        own |= offset_is_own(m, &e->queues[k]);
    if (!own && change_order_lacks(&s->order, &e->mark))
        offset_drop(m, s, e);
}

void offset_end_copy(struct offset_manager *m)
{
    offset_each_entry(m, drop_if_lacking, m);
    atomic_store(&m->copied, true);
}
