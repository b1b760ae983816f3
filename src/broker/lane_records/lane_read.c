#include "broker/lane_records/lane_read.h"

#include "base/map_value.h"
#include "broker/access/caller.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/lock_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "store/read/singles.h"
#include <stdio.h>
#include <stdlib.h>

enum { KEY_MAX = 1024 };

/* ---- readers ---- */

struct lane_reader *lane_reader_of(struct lanes *l, struct str group, struct str topic, bool add)
{
    char key[KEY_MAX];
    int n = snprintf(key, sizeof key, "%.*s@%.*s", STR_ARG(topic), STR_ARG(group));
    struct lane_reader *r = n < KEY_MAX ? map_get(&l->readers, str_from(key)) : NULL;
    if (r || !add || n >= KEY_MAX)
        return r;
    struct lane_reader *whole = topic.len ? lane_reader_of(l, group, STR_LIT(""), true) : NULL;
    if ((topic.len && whole == NULL) || (r = map_named_value(&l->readers, str_from(key), sizeof *r)) == NULL)
        return NULL;
    _Atomic(struct lane_reader *) *newest = whole ? &whole->newest_topic : &l->newest_reader;
    r->topic = str_make(r->key.ptr, topic.len);
    r->group = str_skip(r->key, topic.len + 1);
    r->whole = whole ? whole : r;
    r->older = atomic_load(newest);
    atomic_store(newest, r);
    return r;
}

static const struct lane_reader *find_whole(struct lanes *l, struct str group)
{
    pthread_mutex_lock(&l->readers_lock);
    const struct lane_reader *whole = lane_reader_of(l, group, STR_LIT(""), false);
    pthread_mutex_unlock(&l->readers_lock);
    return whole;
}

void lane_reader_free(void *reader)
{
    message_filter_done(&((struct lane_reader *)reader)->filter);
    free(reader);
}

static struct lane_habits habits_of(struct broker *b, const struct lane_request *rq)
{
    struct str group = rq->group->name;
    struct consumer_group_info info;
    char text[RETRY_TOPIC_SIZE];
    bool live = consumer_group_live(b->consumers, group, &info);
    /* A member with a connection is known to be gone when that ends. Of others only their waiting requests tell. */
    struct lane_habits h = {clock_mono_ms() + (live || rq->wait_ms < 0 ? 0 : rq->wait_ms), .has_read = true,
                            .pops = rq->pops};
    h.is_connected = live && consumer_subscribes(b->consumers, group, rq->topic->name);
    const struct str retry = retry_topic_name(text, group, STR_NULL, POP_NORMAL);
    h.takes_retries = rq->pops || (live ? consumer_subscribes(b->consumers, group, retry)
                                        : offset_was_pulled(b->offsets, group, retry));
    if (rq->ordered || (!rq->pops && lock_any_held(b->locks, group)))
        h.unfit = "it or its base group consumes in order";
    else if (live && info.model == MODEL_BROADCASTING)
        h.unfit = "it or its base group consumes by broadcast";
    else if (rq->filter->subscription && rq->filter->subscription->class_filter)
        h.unfit = "it or its base group uses a filter server";
    else if (live && !h.takes_retries && !atomic_load(&rq->group->is_lane))
        h.unfit = "its base group reads no retry topic, as with lite pull consumers";
    return h;
}

static bool same_filter(const struct message_filter *a, const struct message_filter *b)
{
    if (message_filter_wants_all(a) || message_filter_wants_all(b))
        return message_filter_wants_all(a) == message_filter_wants_all(b);
    return str_eq(a->subscription->expression, b->subscription->expression);
}

/* Returns whether there is something new for the thread "lanes". */
static bool update(struct lane_reader *r, struct lane_habits h, const struct message_filter *f)
{
    const struct lane_habits old = r->habits;
    bool changes = !same_filter(&r->filter, f);
    h.changed_ms = changes && old.has_read ? clock_mono_ms() : old.changed_ms;
    h.until_ms = h.until_ms > old.until_ms ? h.until_ms : old.until_ms;
    r->habits = h;
    if (changes) {
        message_filter_done(&r->filter);
        r->filter.subscription = f->subscription ? subscription_retain(f->subscription) : NULL;
        r->filter.data = f->data ? consumer_filter_retain(f->data) : NULL;
    }
    return changes || !old.has_read || old.has_left || atomic_exchange(&r->awaits_member, false);
}

struct lane_reader *lane_note(struct broker *b, const struct lane_request *rq)
{
    struct lanes *l = b->lanes;
    struct lane_habits h = habits_of(b, rq);
    struct str topic = msg_is_lmq(rq->topic->name) ? STR_LIT("") : rq->topic->name; /* there may be millions */
    pthread_mutex_lock(&l->readers_lock);
    struct lane_reader *r = lane_reader_of(l, rq->group->name, topic, true);
    bool is_new = r && !rq->peeks && !rq->notifies && update(r, h, rq->filter);
    if (r && rq->notifies && r->habits.until_ms < h.until_ms)
        r->habits.until_ms = h.until_ms;
    pthread_mutex_unlock(&l->readers_lock);
    if (is_new)
        repeater_wake(&l->repeater);
    /* A base group that could not be given what a lane leaves gets all messages. */
    return atomic_load(&rq->group->is_lane) || (h.takes_retries && h.unfit == NULL) ? r : NULL;
}

struct group *lane_limiting_group(struct broker *b, const struct group *g, const struct lane_reader *reader)
{
    if (!atomic_load_explicit(&g->is_lane, memory_order_relaxed))
        return NULL;
    const struct lane_reader *whole = reader ? reader->whole : find_whole(b->lanes, g->name);
    struct group *base = whole ? atomic_load(&whole->base) : NULL;
    return base && !atomic_load(&base->deleted) ? base : NULL;
}

bool lane_check_pause(struct broker *b, const struct group *g, struct refusal *no)
{
    const struct group *base = lane_limiting_group(b, g, NULL);
    return base == NULL || atomic_load(&base->consume_enable) ||
           refuse(no, REFUSED_NO_PERMISSION, "subscription group no permission, %.*s: its base group %.*s is paused",
                  STR_ARG(g->name), STR_ARG(base->name));
}

static bool is_retry_topic_of(struct str group, struct str topic)
{
    return topic_is_retry(topic) && str_starts(retry_topic_rest(topic), group);
}

/* A member that hangs on a message commits the same offset again and again. */
bool lane_ignores_commit(struct broker *b, struct str group, const struct cq *q, int64_t offset)
{
    if (q == NULL || !is_retry_topic_of(group, cq_topic(q)) || !group_is_lane(b->groups, group))
        return false;
    const struct lane_reader *whole = find_whole(b->lanes, group);
    int64_t now = offset_query(b->offsets, group, cq_topic(q), cq_id(q));
    return whole && atomic_load(&whole->is_withdrawn) && offset < now && now <= cq_next(q);
}

/* ---- reading ---- */

struct lane_filter {
    struct lanes *l;
    struct lane_reader *reader;
    struct message_filter *subscription;
    const struct cq *records;
    struct str topic;
    bool is_lane;
    int64_t returned; /* in a retry queue of a withdrawn lane: its committed offset */
    int64_t stop_at;  /* queue offset of the message that cannot be decided; -1: none */
};

/* Entries from tiered storage have no log offset, so only the record tells whether it is in a range. */
static enum filter_verdict judge(const struct lane_filter *f, enum filter_verdict wanted, const struct msg_view *v)
{
    const struct lane_ranges *all = &f->l->ranges;
    const struct lane_range *own = NULL;
    struct str group = f->reader->group;
    bool handing_over = atomic_load(&f->reader->handing_over) && !broker_is_slave(f->l->b);
    if (!lane_ranges_are_current(f->l, f->records))
        return FILTER_LATER;
    for (const struct lane_range *r = all->items + all->count; r > all->items && own == NULL;) {
        r--;
        if (f->is_lane ? lane_range_is_of(r, group, f->topic) && (!r->finished || handing_over)
                       : !r->passed && str_eq(r->base, group) && str_eq(r->topic, f->topic))
            own = r;
    }
    if (own == NULL)
        return !f->is_lane ? wanted : all->lost ? FILTER_LATER : FILTER_NO;
    if (v == NULL)
        return FILTER_NEED_RECORD;
    const struct lane_range *r = lane_of_message(f->l, own->base, v);
    if (!f->is_lane)
        return r && lane_withholds(f->l, r, v) ? FILTER_NO : wanted;
    if (r == NULL || !str_eq(r->lane, group))
        return FILTER_NO;
    if (handing_over && r->to != LANE_OPEN)
        return FILTER_LATER;
    /* A member with a narrower subscription must not pass the message: the lane closes, and the base group gets it. */
    return r->finished ? FILTER_NO : lane_selects(f->subscription, v) ? FILTER_YES : FILTER_LATER;
}

static enum filter_verdict filter_fn(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct lane_filter *f = arg;
    enum filter_verdict v = f->stop_at >= 0 ? FILTER_LATER : message_filter_fn(f->subscription, e, record);
    if (v == FILTER_LATER || (v == FILTER_NO && !f->is_lane))
        return v;
    pthread_rwlock_rdlock(&f->l->ranges_lock);
    v = judge(f, v, record);
    pthread_rwlock_unlock(&f->l->ranges_lock);
    if (v == FILTER_LATER)
        f->stop_at = e->queue_offset;
    return v;
}

/* Pops apply their subscription to retries. One that an earlier version has left must not be passed, but handed over. */
static enum filter_verdict retry_filter_fn(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct lane_filter *f = arg;
    enum filter_verdict v = f->stop_at >= 0 ? FILTER_LATER : message_filter_fn(f->subscription, e, record);
    if (v != FILTER_NO)
        return v;
    f->stop_at = e->queue_offset;
    atomic_store(&f->reader->refuses_retries, true);
    return FILTER_LATER;
}

/* Members of a withdrawn lane get no retries, and pass one only when the base group has got it. */
static enum filter_verdict withdrawn_filter_fn(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct lane_filter *f = arg;
    if (e->queue_offset < f->returned)
        return FILTER_NO;
    f->stop_at = f->stop_at < 0 ? e->queue_offset : f->stop_at;
    return FILTER_LATER;
}

static store_filter_fn filter_of(const struct lane_filter *f)
{
    if (lane_divides(f->topic))
        return filter_fn;
    if (!f->is_lane || !is_retry_topic_of(f->reader->group, f->topic))
        return NULL;
    bool is_withdrawn = atomic_load(&f->reader->whole->is_withdrawn) && !broker_is_slave(f->l->b);
    return is_withdrawn ? withdrawn_filter_fn : retry_filter_fn;
}

bool lane_get(struct broker *b, struct lane_reader *reader, struct message_filter *f, struct cq *q, int64_t offset,
              uint32_t max_count, uint32_t max_bytes, bool may_block, struct get_result *out)
{
    struct lane_filter lf = {.l = b->lanes,
                             .reader = reader,
                             .subscription = f,
                             .records = store_queue(b->store, STR_LIT(LANE_TOPIC), 0, true),
                             .topic = cq_topic(q),
                             .is_lane = group_is_lane(b->groups, reader->group),
                             .stop_at = -1};
    store_filter_fn own = filter_of(&lf);
    if (own == withdrawn_filter_fn)
        lf.returned = offset_query(b->offsets, reader->group, lf.topic, cq_id(q));
    const struct singles_request rq = {
        q, offset, max_count, max_bytes, own ? own : message_filter_of(f), own ? (void *)&lf : f};
    store_get_singles(b->store, &rq, may_block, out);
    if (lf.stop_at < 0)
        return true;
    if (own != withdrawn_filter_fn) /* else the thread watches anyway, and may have to wait for long */
        repeater_wake(&b->lanes->repeater);
    return out->count || out->next_offset > offset;
}

int64_t lane_first_offset(struct broker *b, struct str group, struct str topic, const struct cq *q)
{
    if (!lane_divides(topic) || !group_is_lane(b->groups, group))
        return -1;
    int64_t end = q ? cq_max(q) : 0; /* read first: the lane may open meanwhile */
    return q && lane_has_messages(b->lanes, group, topic) ? cq_min(q) : end;
}
