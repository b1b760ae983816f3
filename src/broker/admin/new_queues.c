#include "broker/admin/new_queues.h"

#include "base/log.h"
#include "base/minmax.h"
#include "broker/admin/topic_inherit.h"
#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/copying.h"
#include "broker/ha/replicas.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_floor.h"
#include "broker/topic/topic_unasked.h"
#include "broker/topic/topic_unread.h"
#include "model/attribute_copy.h"
#include "model/mirrored.h"
#include "model/queue_places.h"
#include "store/deletion.h"
#include <stdlib.h>

enum { BATCH = 256, PAUSE_MIN_MS = 1000, PAUSE_MAX_MS = 30000, IDLE_MS = 600000, REPLICAS_MS = 20 };
enum { NONE_WAIT, ASK_AGAIN };

/* Topics that are about to lose the mark of topic_unread.h. */
struct read_topics {
    const struct topic *topics[BATCH];
    size_t count;
    bool is_kept;    /* their start times are saved */
    int64_t version; /* of the tables that have these */
};

struct new_topics {
    struct read_topics read; /* only for new_topics_step */
    pthread_mutex_t lock;
    struct topic *due; /* list by next_unsure */
    /* start_inquiry.members when the unsure topics that are not due were asked for; or NONE_WAIT, or ASK_AGAIN */
    uint32_t members;
    int64_t waits_ms, check_ms; /* monotonic: when a topic last became unsure; when to ask the name server */
};

struct new_topics *new_topics_new(void)
{
    struct new_topics *all = calloc(1, sizeof *all);
    if (all)
        pthread_mutex_init(&all->lock, NULL);
    return all;
}

void new_topics_free(struct new_topics *all)
{
    if (all)
        pthread_mutex_destroy(&all->lock);
    free(all);
}

/* Returns the number of queues; 0 if a change to these numbers will be refused. */
static int32_t queues_of(int32_t read, int32_t write)
{
    int32_t n = read > write ? read : write;
    return n <= TOPIC_MAX_QUEUES ? n : 0;
}

/* If the topic had a queue before, that may still have messages. A group without an offset has read none. Returns false if
 * out of memory. */
static bool begin(struct broker *b, const struct topic_config *c, int32_t first, struct str group)
{
    for (int32_t id = first; id < queues_of(c->read_queue_nums, c->write_queue_nums); id++) {
        if (offset_query(b->offsets, group, c->name, id) < 0)
            offset_commit(b->offsets, group, c->name, id, queue_min_offset(b, c->name, id));
        if (offset_query(b->offsets, group, c->name, id) < 0)
            return false;
    }
    return true;
}

bool new_queues_begin(struct broker *b, const struct topic_config *changes, size_t n, bool *begun)
{
    bool whole = true;
    for (const struct topic_config *c = changes; whole && c < changes + n; c++) {
        const struct topic *t = topic_find(b->topics, c->name);
        int32_t first = t ? queues_of(t->read_queues, t->write_queues) : 0;
        /* In a static topic an offset in the newest segment of a queue would hide the earlier segments. */
        if (t == NULL || atomic_load(&t->mapping) || first >= queues_of(c->read_queue_nums, c->write_queue_nums))
            continue;
        struct arena a = {0};
        struct str *groups;
        size_t count;
        offset_groups_of(b->offsets, c->name, &a, &groups, &count);
        whole = arena_ok(&a);
        for (size_t i = 0; whole && i < count; i++)
            whole = begin(b, c, first, groups[i]);
        *begun |= count > 0;
        arena_free(&a);
    }
    return whole;
}

/* ---- unsure topics ---- */

static void make_due(struct new_topics *all, struct topic *t)
{
    pthread_mutex_lock(&all->lock);
    if (!t->is_due) {
        t->is_due = true;
        t->next_unsure = all->due;
        all->due = t;
    }
    pthread_mutex_unlock(&all->lock);
}

static size_t take_due(struct new_topics *all, struct topic *topics[BATCH])
{
    size_t n = 0;
    pthread_mutex_lock(&all->lock);
    for (; all->due && n < BATCH; all->due = all->due->next_unsure) {
        all->due->is_due = false;
        if (atomic_load(&all->due->unsure_ms))
            topics[n++] = all->due;
    }
    pthread_mutex_unlock(&all->lock);
    return n;
}

static void wait_for_change(struct new_topics *all, uint32_t members)
{
    pthread_mutex_lock(&all->lock);
    all->members = all->members == NONE_WAIT || all->members == members ? members : ASK_AGAIN;
    pthread_mutex_unlock(&all->lock);
}

/* Returns false for a topic that other brokers do not share. */
static bool make_unsure(struct broker *b, struct topic *t, enum topic_arrival how, int64_t since_ms)
{
    struct new_topics *all = b->new_topics;
    if (t == NULL || t->system || !offset_has_start_time(t->name))
        return false;
    atomic_store(&t->arrival, how);
    atomic_store(&t->unsure_ms, since_ms);
    pthread_mutex_lock(&all->lock);
    all->waits_ms = clock_mono_ms();
    all->check_ms = earlier_start(all->check_ms, all->waits_ms + PAUSE_MIN_MS);
    pthread_mutex_unlock(&all->lock);
    return true;
}

static void stay_unsure(struct broker *b, struct topic *t, const struct start_inquiry *q)
{
    /* After a deletion here, the missing broker may come back with the deleted topic. */
    if (store_deleted_at(b->store, t->name) >= 0)
        atomic_compare_exchange_strong(&t->arrival, &(int){TOPIC_INHERITS}, TOPIC_ADDED);
    wait_for_change(b->new_topics, q->has_failed || q->members == NONE_WAIT ? ASK_AGAIN : q->members);
    if (q->gap_ms && atomic_load(&t->arrival) != TOPIC_WAS_HERE)
        LOG_LIMITED(LOG_WARN, "broker",
                    "could not ask for the groups of topic %.*s: %s. Trying again; until then new groups, too, begin "
                    "with its oldest message on this broker",
                    STR_ARG(t->name), q->gap.text);
}

void new_topic_created(void *broker, struct topic *t)
{
    struct broker *b = broker;
    if (!group_starts_may_ask(b) || !make_unsure(b, t, TOPIC_INHERITS, clock_wall_ms()))
        return;
    make_due(b->new_topics, t);
    broker_wake(b, CLUSTER_TOPICS);
}

/* anew: also those that are sure. */
static void make_all_due(struct broker *b, bool anew)
{
    struct arena a = {0};
    struct str *names;
    size_t n;
    topic_names(b->topics, &a, &names, &n);
    bool any = !arena_ok(&a);
    if (any)
        wait_for_change(b->new_topics, ASK_AGAIN);
    for (size_t i = 0; names && i < n; i++) {
        struct topic *t = topic_find(b->topics, names[i]);
        int64_t unasked_ms = topic_unasked_since(b->topics, names[i]);
        if (anew && unasked_ms)
            make_unsure(b, t, TOPIC_ADDED, unasked_ms);
        else if (anew && group_starts_may_ask(b))
            make_unsure(b, t, TOPIC_WAS_HERE, clock_wall_ms());
        if (t && atomic_load(&t->unsure_ms)) {
            make_due(b->new_topics, t);
            any = true;
        }
    }
    arena_free(&a);
    if (any)
        broker_wake(b, CLUSTER_TOPICS);
}

void new_topics_ask_all(struct broker *b)
{
    if (broker_is_master(b))
        make_all_due(b, true);
}

/* ---- topics that a request adds ---- */

bool new_topics_begin(struct broker *b, struct arena *a, struct topic_config *changes, size_t n,
                      struct start_inquiry *q, bool *begun)
{
    struct topic_config result, **added = arena_alloc(a, (n + 1) * sizeof(struct topic_config *));
    *q = (struct start_inquiry){arena_alloc(a, (n + 1) * sizeof *q->topics), .is_for_added = true,
                                .away_ms = group_starts_timeout_ms(b)};
    if (added == NULL || q->topics == NULL)
        return false;
    for (struct topic_config *c = changes; c < changes + n; c++) {
        if (topic_find(b->topics, c->name))
            continue;
        if (!topic_config_after(a, NULL, c, &result)) /* it will be refused, and so will the following ones */
            break;
        added[q->count] = c;
        q->topics[q->count++] = (struct topic_starts){c->name, clock_wall_ms(), topic_may_inherit(b, c)};
    }
    size_t count = q->count;
    if (count)
        group_starts_ask(b, a, q);
    group_starts_doubt_refusal(q);
    for (size_t i = 0; i < count && arena_ok(a); i++) {
        /* `scale` sets these offsets itself: only it knows which queues of an ordered topic come here. */
        bool is_placed = topic_attribute_get(added[i], STR_LIT("+" QUEUE_PLACES)).len > 0;
        for (const struct group_start *s = q->topics[i].starts; s; s = s->next) {
            offset_note_start(b->offsets, s->group, added[i]->name, s->ms);
            if (!is_placed && !begin(b, added[i], 0, s->group))
                return false;
            *begun = true;
        }
        if (q->topics[i].config)
            topic_inherit(b, a, added[i], q->topics[i].config);
        if (!q->topics[i].is_read && topic_may_be_unread(b->topics, added[i]->name) &&
            !store_topic_holds_messages(b->store, added[i]->name))
            topic_unread_add(a, added[i]);
    }
    return arena_ok(a);
}

void new_topics_added(struct broker *b, const struct start_inquiry *q)
{
    for (size_t i = 0; i < q->count; i++) {
        const struct topic_starts *found = &q->topics[i];
        struct topic *t = topic_find(b->topics, found->name);
        bool inherits = found->wants_config && found->config == NULL;
        if (t)
            topic_inherit_modes(b, found->modes, found->mode_count);
        if (q->gap_ms && make_unsure(b, t, inherits ? TOPIC_INHERITS : TOPIC_ADDED, found->assumed_ms)) {
            stay_unsure(b, t, q);
            broker_wake(b, CLUSTER_TOPICS);
        }
    }
}

void new_topic_changed(struct topic *t, const struct topic_config *change)
{
    /* By -local.unasked an operator says that no group of a missing broker needs the topic's messages. */
    if (!str_is_null(topic_attribute_get(change, STR_LIT("-" LOCAL_UNASKED))))
        atomic_store(&t->unsure_ms, 0);
    /* An attribute that was removed must not come back from a broker that has missed that. */
    for (size_t i = 0; i < change->attribute_count; i++)
        if (str_starts(change->attributes[i].key, STR_LIT("-")))
            atomic_compare_exchange_strong(&t->arrival, &(int){TOPIC_INHERITS}, TOPIC_ADDED);
}

/* ---- asking later ---- */

/* Moves, mirrors and lanes set their offsets themselves. */
static bool takes_offsets(struct broker *b, const struct topic *t, struct str group)
{
    if (atomic_load(&t->mapping) || atomic_load(&t->places))
        return false;
    return atomic_load(&t->arrival) != TOPIC_WAS_HERE ||
           (atomic_load(&t->mirror_role) <= MIRROR_HOME && !group_is_lane(b->groups, group));
}

/* The broker with that start time has missed the deletion then. In doubt the group has begun again. */
static bool is_deleted_since(struct broker *b, struct str topic, const struct group_start *s)
{
    int64_t at = store_subscription_deleted_at(b->store, s->group, topic);
    struct buf record = {0};
    struct msg_view v;
    bool is_deleted = at >= 0 && store_read(b->store, at, &record, &v) == READ_FOUND && v.m.store_time > s->ms;
    buf_free(&record);
    return is_deleted;
}

/* Commits only where the group is owed the whole queue: elsewhere its consumers may want older messages, too. Returns
 * whether there is something to save. */
static bool begin_late(struct broker *b, const struct topic *t, const struct group_start *s)
{
    bool is_added = atomic_load(&t->arrival) != TOPIC_WAS_HERE;
    bool any = offset_start_time(b->offsets, s->group, t->name) == 0;
    if (!is_added && is_deleted_since(b, t->name, s))
        return false;
    offset_note_start(b->offsets, s->group, t->name, s->ms);
    for (int32_t id = 0; takes_offsets(b, t, s->group) && id < queues_of(t->read_queues, t->write_queues); id++) {
        int64_t min = queue_min_offset(b, t->name, id);
        if (offset_query(b->offsets, s->group, t->name, id) >= 0)
            continue;
        /* Messages that have expired since the topic was added count as missed. */
        if (is_added && (s->ms <= atomic_load(&t->unsure_ms) || topic_unasked_since(b->topics, t->name)))
            min = 0;
        else if (queue_offset_since(b, t->name, id, s->ms) > min)
            continue;
        offset_commit_first(b->offsets, s->group, t->name, id, min);
        any = true;
    }
    return any;
}

static bool take_starts(struct broker *b, struct topic *t, const struct topic_starts *found, int64_t deletion)
{
    bool any = false;
    for (const struct group_start *s = found->starts; s; s = s->next)
        any |= store_subscription_deleted_at(b->store, s->group, t->name) <= deletion && begin_late(b, t, s);
    if (found->is_read)
        group_start_settle(b, STR_NULL, t, CLAIM_LATER);
    if (found->config == NULL || !atomic_compare_exchange_strong(&t->arrival, &(int){TOPIC_INHERITS}, TOPIC_ADDED))
        return any;
    topic_inherit_late(b, found->config);
    topic_inherit_modes(b, found->modes, found->mode_count);
    return any || found->mode_count;
}

static void conclude(struct broker *b, struct topic *t, const struct topic_starts *found, struct start_inquiry q)
{
    int64_t ms = found->assumed_ms;
    /* Otherwise no topic of a cluster without credentials for its servers could be drained for days after each start. */
    if (atomic_load(&t->arrival) != TOPIC_WAS_HERE)
        group_starts_doubt_refusal(&q);
    bool waits =
        q.gap_ms || q.has_failed || topic_unasked_awaits(b->topics, t->name, found->brokers, found->broker_count);
    if (!waits || clock_wall_ms() - ms >= q.away_ms) {
        if (atomic_compare_exchange_strong(&t->unsure_ms, &ms, 0))
            topic_unasked_remove(b->topics, t->name);
        return;
    }
    /* The topic may have come before this start, while that broker was missing already. */
    if (atomic_load(&t->arrival) == TOPIC_WAS_HERE)
        atomic_compare_exchange_strong(&t->unsure_ms, &ms, earlier_start(ms, q.gap_ms));
    stay_unsure(b, t, &q);
    if (q.gap_ms == 0) /* no change of the brokers will say when the time of local.unasked is over */
        wait_for_change(b->new_topics, ASK_AGAIN);
}

static void ask_for(struct broker *b, struct topic *const *topics, size_t n)
{
    struct arena a = {0};
    struct topic_starts found[BATCH];
    struct start_inquiry q = {found, n, .is_for_added = true, .away_ms = group_starts_timeout_ms(b)};
    int64_t deletion = store_last_deletion(b->store);
    bool any = false;
    for (size_t i = 0; i < n; i++) {
        bool inherits = atomic_load(&topics[i]->arrival) == TOPIC_INHERITS;
        found[i] = (struct topic_starts){topics[i]->name, atomic_load(&topics[i]->unsure_ms), inherits};
        q.is_for_added &= inherits;
    }
    group_starts_ask(b, &a, &q);
    for (size_t i = 0; i < n && arena_ok(&a) && broker_is_master(b); i++)
        if (store_deleted_at(b->store, found[i].name) <= deletion)
            any |= take_starts(b, topics[i], &found[i], deletion);
    if (any) {
        q.has_failed |= broker_keep_all(b, &(struct err){0}) != 0;
        replicas_tables_changed(b->replicas);
    }
    for (size_t i = 0; i < n && broker_is_master(b); i++)
        if (store_deleted_at(b->store, found[i].name) <= deletion)
            conclude(b, topics[i], &found[i], q);
    arena_free(&a);
}

/* Makes the unsure topics due if brokers have come or gone, or a request has failed. */
static void check_members(struct broker *b)
{
    struct new_topics *all = b->new_topics;
    struct arena a = {0};
    struct start_inquiry q = {.away_ms = group_starts_timeout_ms(b)};
    group_starts_ask(b, &a, &q);
    arena_free(&a);
    pthread_mutex_lock(&all->lock);
    int64_t pause = PAUSE_MIN_MS + (clock_mono_ms() - all->waits_ms) / 10;
    all->check_ms = clock_mono_ms() + (pause < PAUSE_MAX_MS ? pause : PAUSE_MAX_MS);
    bool again = !q.has_failed && q.members != all->members;
    if (again)
        all->members = NONE_WAIT;
    pthread_mutex_unlock(&all->lock);
    if (again)
        make_all_due(b, false);
}

static int64_t ask_step(struct broker *b)
{
    struct new_topics *all = b->new_topics;
    struct topic *topics[BATCH];
    if (!broker_is_master(b) || broker_waits(b))
        return broker_is_slave(b) ? IDLE_MS : PAUSE_MIN_MS;
    size_t n = take_due(all, topics);
    if (n) {
        ask_for(b, topics, n);
        return 0;
    }
    pthread_mutex_lock(&all->lock);
    int64_t rest = all->members == NONE_WAIT ? IDLE_MS : all->check_ms - clock_mono_ms();
    pthread_mutex_unlock(&all->lock);
    if (rest > 0)
        return rest;
    check_members(b);
    return 0;
}

/* ---- topics that have been read for the first time ---- */

/* The start time of a first group is on the disk and on the replicas before its topic loses the mark there. A former
 * master goes by the marks of its successor. Returns the ms until the next call. */
static int64_t read_step(struct broker *b)
{
    struct read_topics *r = &b->new_topics->read;
    if (r->count == 0) {
        r->count = topics_take_read(b->topics, r->topics, BATCH);
        r->is_kept = false;
    }
    if (r->count == 0)
        return IDLE_MS;
    if (broker_is_master(b) && !r->is_kept) {
        r->is_kept = broker_keep_all(b, &(struct err){0}) == 0;
        if (!r->is_kept)
            return PAUSE_MIN_MS;
        r->version = replicas_tables_changed(b->replicas);
    }
    if (broker_is_master(b) && r->version && !replicas_have_tables(b->replicas, r->version))
        return REPLICAS_MS;
    for (size_t i = 0; i < r->count; i++) {
        if (broker_is_master(b))
            topic_unread_remove(b->topics, r->topics[i]);
        else
            topic_unread_restore(r->topics[i]);
    }
    r->count = 0;
    replicas_tables_changed(b->replicas);
    return 0;
}

int64_t new_topics_step(struct broker *b)
{
    int64_t read_ms = read_step(b);
    return min_i64(read_ms, ask_step(b));
}
