/* Reads the records of grants, and puts the newest entry of each key into effect. What cannot be read, for damage or lack
 * of memory, is left out: its queue is then free, or held until an older grant ends. */
#include "broker/life/grants.h"

#include "base/log.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "broker/client/lock_manager.h"
#include "broker/grant/grant_log.h"
#include "broker/ha/epochs.h"
#include "broker/lite/lite_leases.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_leases.h"
#include "message/multi_dispatch.h"
#include "store/deletion.h"
#include <stdlib.h>

/* Offsets that were saved this long after a record know of it, and may have been moved back by another kind of master. */
enum { SAVED_MARGIN_MS = 60000 };

struct newest_entry {
    int64_t version, log_offset, store_time;
    struct buf line;
};

struct grant_replay {
    struct broker *b;
    struct cq *queue;
    struct store_window window;
    struct arena arena;
    struct grant_head head; /* of the last record, with the highest versions of all */
    int64_t last_offset;
    int64_t next_version;
    struct map newest; /* key -> struct newest_entry */
    bool is_whole;
    bool for_replica;
};

/* ---- reading ---- */

/* A replica learns only with later records that earlier ones are confirmed, so those that are not count too. */
static bool read_record(struct grant_replay *r, int64_t at, struct msg_view *v, struct grant_head *head)
{
    arena_reset(&r->arena);
    bool read = store_read_unconfirmed(r->b->store, r->queue, at, &r->window, v) == READ_FOUND &&
                grant_head_read(&v->m.body, &r->arena, head);
    r->is_whole &= read;
    return read;
}

static bool read_last(struct grant_replay *r)
{
    struct msg_view v;
    if (r->queue == NULL || cq_min(r->queue) >= cq_next(r->queue) ||
        !read_record(r, cq_next(r->queue) - 1, &v, &r->head))
        return false;
    r->last_offset = v.m.physical_offset;
    return true;
}

/* Returns whether the writer of the last record was the last master. Each that writes records begins its epoch with one. */
static bool is_of_last_master(const struct grant_replay *r)
{
    const struct broker *b = r->b;
    int64_t epoch_end;
    if (store_is_copy(b->store) && (b->epochs == NULL || r->last_offset < b->recovered))
        return false;
    if (b->epochs == NULL) /* an acting slave grants without records */
        return r->for_replica || (!b->conf->enableSlaveActingMaster && (r->head.is_last || store_was_killed(b->store)));
    epochs_at(b->epochs, r->last_offset, &epoch_end);
    return epoch_end >= store_log_end(b->store);
}

static void keep_if_newest(struct grant_replay *r, const struct grant_entry *e, const struct msg *m)
{
    struct newest_entry *n = map_value(&r->newest, e->key, sizeof *n);
    r->next_version = max_i64(r->next_version, e->version + 1);
    r->is_whole &= n != NULL;
    if (n == NULL || n->version > e->version)
        return;
    *n = (struct newest_entry){e->version, m->physical_offset, m->store_time, n->line};
    buf_clear(&n->line);
    buf_add_str(&n->line, e->line);
}

static void read_all(struct grant_replay *r)
{
    for (int64_t at = max_i64(r->head.from, cq_min(r->queue)); at < cq_next(r->queue); at++) {
        struct msg_view v;
        struct grant_head head;
        if (!read_record(r, at, &v, &head))
            continue;
        r->head.grants_since = max_i64(r->head.grants_since, head.grants_since);
        r->head.offsets_since = max_i64(r->head.offsets_since, head.offsets_since);
        for (struct grant_entry e; grant_entry_next(&v.m.body, &e);)
            keep_if_newest(r, &e, &v.m);
    }
    r->next_version = max_i64(r->next_version, max_i64(r->head.grants_since, r->head.offsets_since));
}

/* ---- putting entries into effect ---- */

/* Renewals write nothing, so after a crash a lock that was not overdue counts as just renewed. */
static bool restore_lock(const struct grant_replay *r, const struct newest_entry *n, const struct json *line)
{
    int64_t age = json_i64(line, "age", 0);
    bool is_known = age < INT32_MAX && (r->head.is_last || lock_is_overdue(r->b->locks, age));
    return locks_take(r->b->locks, line, is_known ? age + max_i64(clock_wall_ms() - n->store_time, 0) : 0);
}

/* The offset only moves forward, and not against a reset. */
static void restore_offset(const struct grant_replay *r, const struct newest_entry *n, const struct json *line,
                           struct str topic, int32_t queue_id)
{
    struct offset_manager *offsets = r->b->offsets;
    struct str group = json_str(line, "group");
    const struct cq *q = store_queue(r->b->store, topic, queue_id, false);
    int64_t offset = json_i64(line, "offset", -1), has = offset_query(offsets, group, topic, queue_id);
    /* The first pop of a group without an offset would forget the messages in flight. */
    bool keeps_grant = has < 0 && json_get(line, "order") && n->version >= r->head.grants_since;
    if (n->version < r->head.offsets_since && !keeps_grant)
        return;
    if (q == NULL || offset <= has || offset > cq_next(q) || n->store_time < offset_saved_ms(offsets) - SAVED_MARGIN_MS)
        return;
    if (offset_has_reset(offsets, group, topic, queue_id, offset))
        return;
    if (has < 0)
        offset_note_start(offsets, group, topic, n->store_time);
    if (r->for_replica) /* it would report a commit to the master, which may have moved the offset back since */
        offset_copy(offsets, group, topic, queue_id, offset);
    else
        offset_commit(offsets, group, topic, queue_id, offset);
}

static bool restore_pop(const struct grant_replay *r, const struct newest_entry *n, const struct json *line,
                        bool is_lite)
{
    struct broker *b = r->b;
    struct str topic = json_str(line, is_lite ? "flight" : "pop");
    int64_t popped_at = json_i64(line, "logEnd", 0);
    if (topic.len == 0)
        return false;
    if (r->for_replica && n->log_offset < b->grants->read_end) /* consumers may have changed it here since */
        return true;
    if (store_deleted_at(b->store, topic) >= popped_at ||
        store_subscription_deleted_at(b->store, json_str(line, "group"), topic) >= popped_at)
        return true;
    restore_offset(r, n, line, topic, (int32_t)json_i64(line, "queue", MSG_LMQ_QUEUE_ID));
    if (n->version < r->head.grants_since)
        return true;
    return is_lite ? lite_flight_take(b->lite, line, 0) : pop_lease_restore(b, line, n->log_offset);
}

static bool restore(struct grant_replay *r, const struct newest_entry *n)
{
    struct err err;
    arena_reset(&r->arena);
    const struct json *line = buf_ok(&n->line) ? json_parse(&r->arena, buf_str(&n->line), &err) : NULL;
    if (json_str(line, "group").len == 0)
        return false;
    if (json_get(line, "pop") || json_get(line, "flight"))
        return restore_pop(r, n, line, json_get(line, "pop") == NULL);
    bool is_held = json_str(line, "lock").len && json_str(line, "client").len && n->version >= r->head.grants_since;
    return !is_held || restore_lock(r, n, line);
}

static void free_entry(void *entry)
{
    buf_free(&((struct newest_entry *)entry)->line);
    free(entry);
}

static void restore_all(struct grant_replay *r)
{
    read_all(r);
    locks_drop(r->b->locks);
    for (struct map_slot *s = NULL; (s = map_next(&r->newest, s));)
        r->is_whole &= restore(r, s->value);
    map_free(&r->newest, free_entry);
}

static struct grant_replay replay_begin(struct broker *b)
{
    return (struct grant_replay){b, store_queue(b->store, STR_LIT(GRANT_TOPIC), 0, false), .is_whole = true};
}

static void replay_end(struct grant_replay *r)
{
    if (!r->is_whole)
        LOG(LOG_WARN, "broker",
            "cannot read all records of %s: ordered messages that consumers hold may go to a second consumer",
            GRANT_TOPIC);
    store_window_free(&r->window);
    arena_free(&r->arena);
}

void grants_restore(struct broker *b, bool handed_over)
{
    struct grant_log *g = b->grants;
    struct grant_replay r = replay_begin(b);
    if (store_rebuilding(b->store)) /* it is called again after that */
        return;
    pthread_mutex_lock(&g->lock);
    r.next_version = atomic_load(&g->next_version);
    if (!handed_over && read_last(&r) && is_of_last_master(&r))
        restore_all(&r);
    else
        r.head = (struct grant_head){r.queue ? cq_next(r.queue) : 0, r.next_version, r.next_version};
    atomic_store(&g->next_version, r.next_version);
    atomic_store(&g->from, r.head.from);
    atomic_store(&g->grants_since, r.head.grants_since);
    atomic_store(&g->offsets_since, r.head.offsets_since);
    g->term = (struct grant_term){r.head.from, clock_mono_ms(), .rewinds = offset_rewinds(b->offsets)};
    atomic_store(&g->is_behind, true);
    atomic_store(&g->is_on, true);
    pthread_mutex_unlock(&g->lock);
    replay_end(&r);
}

void grants_drop(struct broker *b, bool all)
{
    pop_leases_drop(b, all);
    lite_leases_drop(b->lite, all);
}

void grants_read_masters(struct broker *b)
{
    struct grant_log *g = b->grants;
    if (!atomic_load(&g->is_unread) || store_rebuilding(b->store))
        return;
    struct grant_replay r = replay_begin(b);
    r.for_replica = true;
    pthread_mutex_lock(&g->lock);
    if (!broker_leads(b) && read_last(&r) && is_of_last_master(&r)) {
        restore_all(&r);
        g->read_end = r.last_offset + 1;
        grants_drop(b, false);
    }
    atomic_store(&g->is_unread, false);
    pthread_mutex_unlock(&g->lock);
    replay_end(&r);
}
