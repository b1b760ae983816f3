#include "broker/pop/retry_move.h"

#include "base/array.h"
#include "base/log.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/retry_watch.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard_consumers.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/retry_copy.h"
#include "broker/pop/retry_owner.h"
#include "broker/saved/confirmed.h"
#include "broker/topic/topic_manager.h"
#include "message/pending.h"
#include "message/shared_retries.h"
#include "model/mirrored.h"
#include "os/clock.h"
#include "store/deletion.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    LOOK_MS = 1000,
    QUIET_MS = 2000, /* a group that pops takes its retries within this time */
    CONFIRM_MS = 500,
    ROUND_MESSAGES = 4096,
    ROUND_BYTES = 4 << 20,
    SEARCH_MAX = 1024,
};

/* Messages of a retry queue that have been copied. */
struct moved_range {
    const struct group *group;
    struct cq *queue;
    int64_t committed, to; /* committed: the group's offset before; -1: it had none */
};

struct retry_mover {
    struct broker *b;
    struct put_batch *batch;
    struct buf record;
    int64_t next_look; /* monotonic time */
    uint64_t rounds;
    size_t messages, bytes;    /* of this round */
    struct moved_range *moved; /* wait until the log is confirmed up to log_end */
    size_t moved_count, moved_cap;
    int64_t log_begin, log_end;
    char unread[RETRY_TOPIC_SIZE]; /* a retry topic that no member of its group can get, found in this round */
};

/* A retry queue that its group does not read. */
struct former_queue {
    const struct group *group;
    struct cq *queue;
    struct str topic;   /* whose retries of pops it has; null: it has the retries of pulls */
    int64_t next_to_go; /* offset of a message that can move, behind some that cannot */
    struct map popped;  /* names of the topics whose pops have got a copy */
};

/* ---- one queue ---- */

/* Returns the topic with which the group can get the message; null if there is none on this broker. */
static struct str destination(const struct retry_mover *m, const struct former_queue *f, const struct msg *message)
{
    if (!str_is_null(f->topic))
        return f->topic;
    const struct topic *t = topic_find(m->b->topics, pending_topic_of(message, f->group->name));
    if (t == NULL || pop_kind_of(t->name) != POP_NORMAL || !mirror_serves_consumers(atomic_load(&t->mirror_role)))
        return STR_NULL;
    return offset_exists(m->b->offsets, f->group->name, t->name) ? t->name : STR_NULL;
}

/* Returns the offset of a message behind `at` that can move; -1 if none is found. Each round looks at another part of a long queue. */
static int64_t find_next_to_go(const struct retry_mover *m, const struct former_queue *f, int64_t at)
{
    struct buf record = {0};
    struct msg_view v;
    int64_t end = cq_max(f->queue), parts = (end - at - 1) / SEARCH_MAX + 1, found = -1;
    at += 1 + (int64_t)(m->rounds % (uint64_t)parts) * SEARCH_MAX;
    for (int n = 0; found < 0 && at < end && n < SEARCH_MAX; n++, at++) {
        buf_clear(&record);
        if (store_read_message(m->b->store, f->queue, at, &record, &v) == READ_FOUND && destination(m, f, &v.m).len)
            found = at;
    }
    buf_free(&record);
    return found;
}

/* A message that cannot move goes to the end of its own queue, but only to let another one pass. */
static bool add_copy(struct retry_mover *m, struct former_queue *f, int64_t at, const struct msg_view *v)
{
    struct str group = f->group->name, topic = destination(m, f, &v->m), origin = f->topic;
    struct cq *to = f->queue;
    if (topic.len) {
        bool pops = str_is_null(f->topic);
        to = !pops || map_put(&f->popped, topic, f, NULL) ? retry_queue_of(m->b, group, topic, pops) : NULL;
    } else {
        if (f->next_to_go <= at)
            f->next_to_go = find_next_to_go(m, f, at);
        if (f->next_to_go < 0)
            return false;
        origin = msg_property(v->m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    }
    if (to && retry_copy_add(m->b, m->batch, &v->m, origin, to) == PUT_OK)
        return true;
    LOG_LIMITED(LOG_WARN, "broker",
                "cannot move the retries of group %s out of %.*s, which it does not read; trying again", group.ptr,
                STR_ARG(cq_topic(f->queue)));
    return false;
}

static bool is_of_other_group(const struct retry_mover *m, const struct former_queue *f, const struct msg *message)
{
    struct str group = f->group->name;
    if (str_is_null(f->topic))
        return memchr(group.ptr, '_', group.len) && retry_is_of_pops(message);
    return retry_is_of_pulls(message, f->topic) && retry_is_shared(m->b, cq_topic(f->queue), group);
}

/* Returns the offset behind what was copied or discarded; `at` if that has to wait. */
static int64_t take_message(struct retry_mover *m, struct former_queue *f, int64_t at)
{
    struct cq *q = f->queue;
    struct msg_view v;
    int64_t first = at < cq_purged(q) ? cq_purged(q) : cq_min(q);
    buf_clear(&m->record);
    enum read_verdict found = at < first ? READ_EXPIRED : store_read_message(m->b->store, q, at, &m->record, &v);
    if (read_must_wait(found))
        return at;
    if (found != READ_FOUND) {
        const struct read_gap gap = {found, at, first > at ? first : at + 1, -1};
        return discard_pass_gap(m->b, f->group->name, q, &gap) ? gap.to : at;
    }
    if (!is_of_other_group(m, f, &v.m) && !add_copy(m, f, at, &v))
        return at;
    m->messages++;
    m->bytes += v.size;
    return at + 1;
}

static void move_queue(struct retry_mover *m, struct former_queue *f, int64_t committed, int64_t from)
{
    int64_t at = from, end = cq_max(f->queue);
    if (!ARRAY_ROOM(m->moved, &m->moved_cap, m->moved_count + 1))
        return;
    for (int64_t before = -1; at != before && at < end && m->messages < ROUND_MESSAGES && m->bytes < ROUND_BYTES;) {
        before = at;
        at = take_message(m, f, at);
    }
    struct put_outcome put = broker_put_batch(m->batch);
    for (struct map_slot *s = NULL; (s = map_next(&f->popped, s));)
        pop_wake_group(m->b, s->key, f->group->name);
    map_free(&f->popped, NULL);
    m->log_end = put.end > m->log_end ? put.end : m->log_end;
    if (at > from && put.failed_at == SIZE_MAX)
        m->moved[m->moved_count++] = (struct moved_range){f->group, f->queue, committed, at};
}

/* Returns whether the group has not consumed all of the retry topic, and moves some of that if `moves`. */
static bool look_at_topic(struct retry_mover *m, const struct group *g, struct str retries, struct str topic,
                          bool moves)
{
    const struct topic *t = topic_find(m->b->topics, retries);
    int32_t queues = t ? atomic_load(&t->read_queues) : 0;
    bool any = false;
    for (int32_t id = 0; id < queues; id++) {
        struct cq *q = store_queue(m->b->store, retries, id, false);
        int64_t committed = q ? offset_query(m->b->offsets, g->name, retries, id) : -1;
        int64_t from = committed < 0 && q ? cq_min(q) : committed;
        if (q == NULL || from >= cq_next(q))
            continue;
        any = true;
        if (moves)
            move_queue(m, &(struct former_queue){g, q, topic, -1}, committed, from);
    }
    return any;
}

/* ---- one group; these return whether to look at it again ---- */

static bool topic_to_pulls(struct retry_mover *m, const struct group *g, struct str topic, bool takes_retries)
{
    struct broker *b = m->b;
    char text[RETRY_TOPIC_SIZE];
    bool again = false;
    for (enum pop_kind kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        struct str retries = retry_topic_name(text, g->name, topic, kind);
        /* The group has no offset there after a switch of regions, or if a failover has lost its first one. */
        if (topic_find(b->topics, retries) == NULL ||
            (!offset_exists(b->offsets, g->name, retries) && retry_is_shared(b, retries, g->name)))
            continue;
        /* Java's consumers pull it themselves if they have changed over while they ran. */
        if (consumer_subscribes(b->consumers, g->name, retries) && offset_was_pulled(b->offsets, g->name, retries))
            continue;
        bool pulls = offset_was_pulled(b->offsets, g->name, topic) && !pop_was_lately(b, topic, g->name, QUIET_MS);
        if (!look_at_topic(m, g, retries, topic, pulls && takes_retries))
            continue;
        again = true;
        if (pulls && !takes_retries && !pop_was_lately(b, topic, g->name, POP_WORKING_MS))
            snprintf(m->unread, sizeof m->unread, "%s", text);
    }
    return again;
}

static bool to_pulls(struct retry_mover *m, const struct group *g)
{
    char text[RETRY_TOPIC_SIZE];
    struct arena a = {0};
    struct subscription_data *topics = NULL;
    size_t n = 0;
    bool again = false;
    bool takes_retries =
        consumer_subscribes(m->b->consumers, g->name, retry_topic_name(text, g->name, STR_NULL, POP_NORMAL));
    consumer_subscriptions(m->b->consumers, g->name, &a, &topics, &n);
    for (size_t i = 0; i < n; i++)
        again |= topic_to_pulls(m, g, topics[i].topic, takes_retries);
    arena_free(&a);
    return again;
}

/* A delayed retry may come while a pop waits, which notes the group only when it runs. */
static bool to_pops(struct retry_mover *m, const struct group *g, int64_t noted_ms)
{
    char text[RETRY_TOPIC_SIZE];
    struct str retries = retry_topic_name(text, g->name, STR_NULL, POP_NORMAL);
    if (topic_find(m->b->topics, retries) == NULL)
        return false;
    look_at_topic(m, g, retries, STR_NULL, !consumer_subscribes(m->b->consumers, g->name, retries));
    return clock_mono_ms() - noted_ms < POP_WORKING_MS;
}

/* ---- all groups ---- */

static void look_at_groups(struct retry_mover *m, enum request_mode mode)
{
    struct retry_watch *watch = consumer_retry_watch(m->b->consumers);
    struct map names = retry_watch_take(watch, mode);
    for (struct map_slot *s = NULL; (s = map_next(&names, s));) {
        const struct group *g = group_known(m->b->groups, s->key);
        bool is_full = m->messages >= ROUND_MESSAGES || m->bytes >= ROUND_BYTES;
        int64_t noted_ms = (intptr_t)s->value;
        if (g == NULL)
            continue;
        if (is_full || (mode == REQUEST_MODE_POP ? to_pops(m, g, noted_ms) : to_pulls(m, g)))
            retry_watch_keep(watch, s->key, mode, noted_ms);
    }
    map_free(&names, NULL);
}

/* An offset outside of the range was set by an operator or a consumer, and one after a deletion is of other messages. */
static void commit_moved(struct retry_mover *m)
{
    struct broker *b = m->b;
    for (size_t i = 0; i < m->moved_count; i++) {
        const struct moved_range *r = &m->moved[i];
        assert(r->to > r->committed);
        struct str group = r->group->name, retries = cq_topic(r->queue);
        int64_t now = offset_query(b->offsets, group, retries, cq_id(r->queue));
        if (store_deleted_at(b->store, retries) >= m->log_begin ||
            store_group_deleted_at(b->store, group) >= m->log_begin)
            continue;
        if (now >= r->committed && now < r->to)
            offset_commit(b->offsets, group, retries, cq_id(r->queue), r->to);
    }
    m->moved_count = 0;
}

void retry_mover_step(struct retry_mover *m)
{
    if (m->moved_count && progress_is_confirmed(m->b, m->log_end))
        commit_moved(m);
    if (m->moved_count || !broker_is_master(m->b) || !clock_due(clock_mono_ms(), &m->next_look, LOOK_MS))
        return;
    m->rounds++;
    m->unread[0] = '\0';
    m->messages = m->bytes = 0;
    m->log_begin = m->log_end = store_log_end(m->b->store);
    look_at_groups(m, REQUEST_MODE_PULL);
    look_at_groups(m, REQUEST_MODE_POP);
    own_trouble(m->b, TROUBLE_RETRIES_UNREAD, *m->unread ? m->unread : NULL);
}

void retry_mover_stop(struct retry_mover *m)
{
    if (m->moved_count && progress_await(m->b, m->log_end, CONFIRM_MS))
        commit_moved(m);
    m->moved_count = 0;
    own_trouble_is_over(m->b, TROUBLE_RETRIES_UNREAD);
}

struct retry_mover *retry_mover_new(struct broker *b)
{
    struct retry_mover *m = calloc(1, sizeof *m);
    if (m == NULL || (m->batch = put_batch_new(b)) == NULL) {
        free(m);
        return NULL;
    }
    m->b = b;
    return m;
}

void retry_mover_free(struct retry_mover *m)
{
    if (m == NULL)
        return;
    put_batch_free(m->batch);
    buf_free(&m->record);
    free(m->moved);
    free(m);
}
