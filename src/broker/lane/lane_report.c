/* Which messages lanes have, for "crocket where", the accounting and laneStatus. */
#include "broker/lane/lanes_int.h"

#include "broker/pop/pop_in_flight.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "model/lane.h"
#include "model/mirrored.h"

enum {
    COUNTED_MAX = 20000, /* records read for one count; further ones count as the lane's */
    SAMPLE_MAX = 1000,   /* records read for the lag in one queue */
    SAMPLE_BYTES = 4 << 20,
    DELAYED_MS = 500,
};

struct str lane_base(struct broker *b, struct str group)
{
    const struct lane_reader *whole =
        group_is_lane(b->groups, group) ? lane_reader(b->lanes, group, STR_LIT("")) : NULL;
    const struct group *base = whole ? atomic_load(&whole->base) : NULL;
    return base ? base->name : STR_NULL;
}

bool lane_explain(struct broker *b, struct str group, const struct msg_view *v, int64_t offset, struct arena *a,
                  struct delivery_facts *out)
{
    struct str base = lane_base(b, group);
    if (!lane_divides(v->m.topic))
        return true;
    pthread_rwlock_rdlock(&b->lanes->ranges_lock);
    const struct lane_range *r = lane_of_message(b->lanes, base.len ? base : group, v);
    if (r && str_eq(r->lane, group))
        out->lane_base = base;
    else if (base.len)
        out->other_lane = r ? arena_str(a, r->lane) : base;
    else if (r && (lane_withholds(b->lanes, r, v) || offset < out->committed))
        out->other_lane = arena_str(a, r->lane);
    pthread_rwlock_unlock(&b->lanes->ranges_lock);
    bool is_copy = msg_property(v->m.properties, STR_LIT(MIRROR_PROPERTY)).len;
    for (const struct lane_reader *l = NULL; is_copy && (l = lane_next_reader(b->lanes, STR_NULL, l));)
        if (str_eq(lane_base(b, l->group), group))
            out->lanes = arena_join(a, ",", (struct str[]){l->group, out->lanes}, 2);
    return arena_ok(a) && lanes_are_known(b->lanes);
}

/* ---- counting ---- */

/* Returns whether the lane has to consume the message, or may have to: it cannot be read now. */
static bool is_unfinished(struct broker *b, struct str lane, struct str base, struct cq *q, int64_t at,
                          struct buf *record)
{
    struct msg_view v;
    buf_clear(record);
    enum read_verdict found = store_read_message(b->store, q, at, record, &v);
    pthread_rwlock_rdlock(&b->lanes->ranges_lock);
    const struct lane_range *r = found == READ_FOUND ? lane_of_message(b->lanes, base, &v) : NULL;
    bool is = r ? !r->finished && str_eq(r->lane, lane) : read_must_wait(found);
    pthread_rwlock_unlock(&b->lanes->ranges_lock);
    return is;
}

int64_t lane_count_foreign(struct broker *b, struct str group, struct cq *q, int64_t *from, int64_t to)
{
    struct str base = q && *from < to && lane_divides(cq_topic(q)) ? lane_base(b, group) : STR_NULL;
    /* No lane has the name "", so that asks whether the record is missing. */
    if (base.len == 0 || lane_has_messages(b->lanes, STR_LIT(""), cq_topic(q)))
        return 0;
    int64_t begin = *from;
    if (!lane_has_messages(b->lanes, group, cq_topic(q))) {
        *from = to;
        return to - begin;
    }
    struct buf record = {0};
    int64_t at = cq_within(q, begin), read = 0, foreign = 0;
    *from = at;
    for (size_t bytes = 0; at < to && read < SAMPLE_MAX && bytes < SAMPLE_BYTES; at++, read++) {
        bool is_foreign = !is_unfinished(b, group, base, q, at, &record);
        foreign += is_foreign;
        *from += is_foreign && *from == at;
        bytes += record.len;
    }
    buf_free(&record);
    /* The divisor keeps the estimate below the number of unread messages, so an estimated lag is never 0. */
    return foreign + (at < to ? (to - at) * foreign / (read + 1) : 0);
}

/* Counts the lane's messages from its offsets on. passed: only those that the base group has passed. */
static int64_t count_unread(struct broker *b, struct str lane, struct str base, struct str topic, bool passed,
                            struct arena *a)
{
    struct buf record = {0};
    struct cq **q = lane_queues(b, topic, a);
    int64_t n = q == NULL, reads = 0;
    for (; q && *q && lane_has_messages(b->lanes, lane, topic); q++) {
        int64_t at = cq_within(*q, offset_query(b->offsets, lane, topic, cq_id(*q)));
        int64_t end = passed ? cq_within(*q, offset_query(b->offsets, base, topic, cq_id(*q))) : cq_max(*q);
        for (; at < end && reads < COUNTED_MAX; at++, reads++)
            n += is_unfinished(b, lane, base, *q, at, &record);
        n += at < end ? end - at : 0;
    }
    buf_free(&record);
    return n;
}

int64_t lane_count_delayed(struct broker *b, struct str retry_topic)
{
    return schedule_waiting(b->schedule, retry_topic) + (b->timer ? timer_waiting(b->timer, retry_topic) : 0);
}

int64_t lane_count_queued(struct broker *b, struct str group, struct str retry_topic, struct arena *a)
{
    struct cq **q = lane_queues(b, retry_topic, a);
    int64_t n = q == NULL;
    for (; q && *q; q++) {
        int64_t at = lane_offset(b, group, *q), min = cq_min(*q), end = cq_next(*q);
        n += at > end ? 0 : end - (at > min ? at : min);
    }
    return n;
}

static bool is_of_reader(void *arg, const struct pop_key *k)
{
    const struct lane_reader *r = arg;
    return str_eq(k->group, r->group) && str_eq(pop_normal_topic(k->topic, k->group), r->topic);
}

/* A message is counted where it waits before it is counted where it comes to, so none is missed. What cannot be told now
 * counts as one. */
static int64_t count_retries(struct broker *b, struct lane_reader *r, struct arena *a)
{
    struct pops_in_flight pops;
    char name[RETRY_TOPIC_SIZE];
    if (str_eq(r->topic, dead_letter_topic_name(name, r->group)))
        return lane_count_queued(b, r->group, r->topic, a);
    if (str_eq(r->topic, retry_topic_name(name, r->group, STR_NULL, POP_NORMAL))) {
        int64_t n = lane_count_delayed(b, r->topic);
        return n + lane_count_queued(b, r->group, r->topic, a);
    }
    int64_t n = !pops_in_flight_list(b, is_of_reader, r, &pops);
    for (size_t i = 0; i < pops.count; i++)
        n += (int64_t)pops.items[i].c.count - __builtin_popcount(pops.items[i].c.acked);
    pops_in_flight_free(&pops);
    for (int kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++)
        n += lane_count_queued(b, r->group, retry_topic_name(name, r->group, r->topic, kind), a);
    return n;
}

bool lane_is_empty(struct broker *b, struct str lane)
{
    struct arena a = {0};
    /* While the last record is not loaded, the lane has messages of any topic. */
    if (!lanes_are_known(b->lanes) || lane_has_messages(b->lanes, lane, STR_LIT("")))
        return false;
    if (group_known(b->groups, lane_base(b, lane)) == NULL)
        return true;
    bool empty = schedule_await_count(b->schedule, DELAYED_MS);
    for (struct lane_reader *r = NULL; empty && (r = lane_next_reader(b->lanes, lane, r));)
        empty = topic_find(b->topics, r->topic) == NULL ||
                (!lane_has_messages(b->lanes, lane, r->topic) && count_retries(b, r, &a) == 0);
    arena_free(&a);
    return empty;
}

int64_t lanes_hold(struct broker *b, struct str base, struct str topic)
{
    struct arena a = {0};
    char name[RETRY_TOPIC_SIZE];
    int64_t n = !lanes_are_known(b->lanes);
    for (const struct lane_reader *r = NULL; broker_is_master(b) && (r = lane_next_reader(b->lanes, STR_NULL, r));) {
        struct str lane = r->group, retries = retry_topic_name(name, lane, STR_NULL, POP_NORMAL);
        if (!str_eq(lane_base(b, lane), base) || (topic.len && !offset_exists(b->offsets, lane, topic)))
            continue;
        n += topic.len ? count_unread(b, lane, base, topic, true, &a) : 0;
        n += count_retries(b, &(struct lane_reader){.group = lane, .topic = topic.len ? topic : retries}, &a);
        n += topic.len ? 0 : lane_count_queued(b, lane, dead_letter_topic_name(name, lane), &a);
    }
    arena_free(&a);
    return n;
}

/* ---- laneStatus ---- */

static const char *state_of(struct lanes *l, const struct lane_reader *r)
{
    const char *state = "closed";
    pthread_rwlock_rdlock(&l->ranges_lock);
    for (size_t i = 0; i < l->ranges.count; i++) {
        const struct lane_range *range = &l->ranges.items[i];
        if (!range->finished && lane_range_is_of(range, r->group, r->topic))
            state = range->to == LANE_OPEN ? "open" : "closing";
    }
    pthread_rwlock_unlock(&l->ranges_lock);
    return state;
}

static void write_row(struct jw *w, const struct lane_row *r)
{
    jw_object(w, JW("lane", r->lane), JW("base", r->base), JW("topic", r->topic), JW("state", r->state),
              JW("why", r->why), JW("unfinished", r->unfinished));
}

static void write_lane(struct broker *b, const struct caller *c, struct str lane, struct arena *a, struct jw *w)
{
    struct lane_row row = {lane, lane_base(b, lane)};
    bool exists = group_known(b->groups, lane), any = false;
    for (struct lane_reader *r = NULL; row.base.len && (r = lane_next_reader(b->lanes, lane, r));) {
        const char *why = atomic_load(&r->why);
        bool divided = lane_divides(r->topic);
        if (topic_find(b->topics, r->topic) == NULL || (divided && !caller_has(c, MAY_GET, RESOURCE_TOPIC, r->topic)))
            continue;
        row.topic = r->topic;
        row.state = str_from(divided ? state_of(b->lanes, r) : "");
        row.why = str_from(why ? why : "");
        row.unfinished = count_unread(b, lane, row.base, row.topic, false, a);
        row.unfinished += count_retries(b, r, a);
        if (row.unfinished || (exists && divided))
            write_row(w, &row);
        any |= divided;
    }
    if (exists && !any && row.base.len)
        write_row(
            w, &(struct lane_row){lane, row.base, STR_LIT(""), STR_LIT("closed"), STR_LIT("no member has read yet")});
}

bool lanes_write(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct jw *w,
                 struct refusal *no)
{
    if (!caller_may(c, group.len ? MAY_GET : MAY_LIST, RESOURCE_GROUP, group.len ? group : STR_NULL, no))
        return false;
    jw_karray(w, "lanes");
    for (const struct lane_reader *r = NULL; broker_is_master(b) && (r = lane_next_reader(b->lanes, STR_NULL, r));)
        if ((group.len == 0 || str_eq(r->group, group) || str_eq(lane_base(b, r->group), group)) &&
            caller_has(c, MAY_GET, RESOURCE_GROUP, r->group))
            write_lane(b, c, r->group, a, w);
    jw_end_array(w);
    return (arena_ok(a) && lanes_are_known(b->lanes)) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the lanes");
}
