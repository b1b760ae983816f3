/*
 * The committed offset of a group that pops is past its messages in flight and its retries, which a lost region takes with it.
 * So the other region gets the offset of the oldest message that is not acknowledged. A retry does not say where its message
 * lies; the key index does.
 *
 * The retries of pulls count only for groups with lanes: there they include what a closed lane has left, which no consumer has got.
 */
#include "broker/mirror/mirror_offsets.h"

#include "base/array.h"
#include "broker/client/consumer_manager.h"
#include "broker/filter/consumer_filter.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/lane/lanes.h"
#include "broker/lane_records/lane_read.h"
#include "broker/mirror/pending_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offset_holdings.h"
#include "broker/offset/offsets.h"
#include "broker/pop/pop_in_flight.h"
#include "broker/pop/pop_int.h"
#include "broker/topic/topic_manager.h"
#include "store/queue/queue.h"
#include "store/read/query.h"
#include <stdlib.h>

enum {
    RETRIES_MAX = 20000, /* of one group and topic; with more its safe offsets are not looked for */
    SAME_ID_MAX = 64,
};

struct group_listing {
    struct broker *b;
    struct arena *arena;
    enum mirror_offsets_kind kind;
    struct map topics;
    struct map rows;        /* "TOPIC@GROUP" -> index in out.rows + 1 */
    struct map seen_topics; /* retry and dead-letter topics that are listed */
    struct mirror_groups out;
    size_t row_cap, queue_cap;
    struct buf name, record, original;
    struct pending_search search;
    bool searches, failed;
};

static struct str row_key(struct group_listing *l, struct str topic, struct str group)
{
    buf_clear(&l->name);
    buf_printf(&l->name, "%.*s@%.*s", STR_ARG(topic), STR_ARG(group));
    l->failed |= !buf_ok(&l->name);
    return buf_str(&l->name);
}

static struct mirror_group_row *row_of(struct group_listing *l, struct str topic, struct str group)
{
    uintptr_t number = (uintptr_t)map_get(&l->rows, row_key(l, topic, group));
    return number ? &l->out.rows[number - 1] : NULL;
}

/* ---- committed offsets ---- */

/* The filter of a group without consumers is still known if it pulls; a pop brings its own. */
static bool skips_copies(struct broker *b, struct str topic, struct str group)
{
    struct subscription *s = consumer_subscription(b->consumers, group, topic, NULL);
    struct consumer_filter *f = s ? NULL : consumer_filters_find(b->filters, topic, group);
    bool skips = s || f ? str_find(s ? s->expression : f->expression, STR_LIT(MIRROR_PROPERTY)) >= 0
                        : pop_table_group(b->pop->table, topic, group, false) != NULL;
    subscription_release(s);
    consumer_filter_release(f);
    return skips;
}

static bool has_subscriber(struct broker *b, struct str topic, struct str group)
{
    return consumer_group_live(b->consumers, group, NULL) && consumer_subscribes(b->consumers, group, topic);
}

static bool add_row(void *arg, const struct offset_row *row)
{
    struct group_listing *l = arg;
    struct broker *b = l->b;
    const struct topic *t = map_get(&l->topics, row->topic);
    /* The mirror would create a deleted group in the other region again and again, where it would hold messages. */
    if (t && offset_group_is_deleted(b->offsets, b->groups, row->group))
        return true;
    /* The switch hands over exact offsets then, which safe ones must not replace. */
    if (t == NULL || group_is_system(row->group) ||
        (l->kind == OFFSETS_SAFE && !mirror_serves_consumers((enum mirror_role)atomic_load(&t->mirror_role))))
        return true;
    struct mirror_group_row r = {.topic = t->name,
                                 .group = arena_str(l->arena, row->group),
                                 .offsets = arena_alloc(l->arena, (row->count + 1) * sizeof *r.offsets),
                                 .by_operator = offset_is_by_operator(b->offsets, row->group, row->topic),
                                 .subscribed = has_subscriber(b, row->topic, row->group),
                                 .skips_copies = skips_copies(b, row->topic, row->group)};
    l->failed |= str_is_null(r.group) || r.offsets == NULL ||
                 !ARRAY_ROOM(l->out.rows, &l->row_cap, l->out.row_count + 1) ||
                 !map_put(&l->rows, row_key(l, r.topic, r.group), (void *)(l->out.row_count + 1), NULL);
    if (l->failed)
        return false;
    for (size_t i = 0; i < row->count; i++)
        if (row->queues[i].committed >= 0)
            r.offsets[r.count++] = (struct mirror_offset){row->queues[i].queue_id, row->queues[i].committed};
    /* The offsets of a closed lane follow the queues only once a second, and would hold its base group back. */
    for (size_t i = 0; i < r.count && group_is_lane(b->groups, r.group); i++) {
        int64_t end =
            lane_first_offset(b, r.group, r.topic, store_queue(b->store, r.topic, r.offsets[i].queue_id, false));
        r.offsets[i].offset = end > r.offsets[i].offset ? end : r.offsets[i].offset;
    }
    l->out.rows[l->out.row_count++] = r;
    return true;
}

/* Adds the queues of the topic l->name. Their ends are set later. */
static void add_queues(struct group_listing *l, struct str group)
{
    const struct topic *t = buf_ok(&l->name) ? topic_find(l->b->topics, buf_str(&l->name)) : NULL;
    l->failed |= !buf_ok(&l->name);
    if (t == NULL || map_get(&l->seen_topics, t->name))
        return;
    l->failed |= !map_put(&l->seen_topics, t->name, l, NULL);
    for (int32_t id = 0; !l->failed && id < atomic_load(&t->read_queues); id++) {
        l->failed = !ARRAY_ROOM(l->out.queues, &l->queue_cap, l->out.queue_count + 1);
        if (!l->failed)
            l->out.queues[l->out.queue_count++] =
                (struct mirror_group_queue){t->name, group, id, offset_query(l->b->offsets, group, t->name, id)};
    }
}

static void add_group_queues(struct group_listing *l, const struct mirror_group_row *r)
{
    for (int kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        buf_clear(&l->name);
        pop_retry_topic(&l->name, r->topic, r->group, (enum pop_kind)kind);
        add_queues(l, r->group);
    }
    for (int dead = 0; dead < 2; dead++) {
        char name[RETRY_TOPIC_SIZE];
        buf_clear(&l->name);
        buf_add_str(&l->name, dead ? dead_letter_topic_name(name, r->group)
                                   : retry_topic_name(name, r->group, STR_NULL, POP_NORMAL));
        add_queues(l, r->group);
    }
}

/* Sets the ranges, and removes the empty ones. */
static void end_queues(struct group_listing *l)
{
    size_t kept = 0;
    for (size_t i = 0; i < l->out.queue_count; i++) {
        struct mirror_group_queue r = l->out.queues[i];
        const struct cq *q = store_queue(l->b->store, r.topic, r.queue_id, false);
        r.from = q && r.from < cq_min(q) ? cq_min(q) : r.from;
        r.to = q ? cq_next(q) : 0;
        if (q && r.from < r.to)
            l->out.queues[kept++] = r;
    }
    l->out.queue_count = kept;
}

/* ---- safe offsets ---- */

/* queue_id -1: all queues. */
static void hold_back(struct mirror_group_row *r, int32_t queue_id, int64_t offset)
{
    for (struct mirror_offset *o = r->offsets; o && o < r->offsets + r->count; o++)
        if ((queue_id < 0 || o->queue_id == queue_id) && offset < o->offset)
            o->offset = offset;
}

/* Returns whether the original of a retry is found, or has expired. */
static bool hold_at_original(struct group_listing *l, struct mirror_group_row *r, const struct msg_view *retry)
{
    int64_t offsets[SAME_ID_MAX];
    struct msg_view v;
    struct str id = msg_property(retry->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    if (!l->searches && l->b->store_conf->messageIndexEnable)
        (void)pending_search_begin(&l->search, l->b);
    l->searches = true;
    const struct topic *t = topic_find(l->b->topics, r->topic);
    /* The index has the id of a batch, but not those of its messages. */
    if (id.len == 0 || l->search.known < 0 || (t && t->batch))
        return false;
    size_t n = store_query_before(l->b->store, r->topic, id, l->search.known, offsets, SAME_ID_MAX);
    for (size_t i = 0; i < n; i++) {
        buf_clear(&l->original);
        enum read_verdict found = store_read(l->b->store, offsets[i], &l->original, &v);
        if (read_must_wait(found))
            return false;
        if (found == READ_FOUND && v.m.born_time == retry->m.born_time && v.body_crc == retry->body_crc)
            hold_back(r, v.m.queue_id, v.m.queue_offset);
    }
    return n < SAME_ID_MAX;
}

static void hold_for_retry(struct group_listing *l, struct mirror_group_row *r, enum read_verdict found,
                           const struct msg_view *retry)
{
    if (read_must_wait(found) || (found == READ_FOUND && !hold_at_original(l, r, retry)))
        hold_back(r, -1, OFFSET_UNKNOWN);
}

static bool is_unknown(const struct mirror_group_row *r)
{
    return r->count == 0 || r->offsets[0].offset == OFFSET_UNKNOWN;
}

static bool is_listed(void *arg, const struct pop_key *k)
{
    return !k->elsewhere && row_of(arg, pop_normal_topic(k->topic, k->group), k->group);
}

static void hold_for_pop(struct group_listing *l, const struct pop_in_flight *p)
{
    const struct pop_key *k = &p->c.key;
    struct mirror_group_row *r = row_of(l, pop_normal_topic(k->topic, k->group), k->group);
    struct msg_view v;
    for (uint32_t i = 0; r && i < p->c.count && !is_unknown(r); i++)
        if (!str_eq(k->topic, r->topic))
            hold_for_retry(l, r, pop_in_flight_read(l->b, p, i, &l->record, &v), &v);
        else if (!(p->c.acked & UINT32_C(1) << i))
            hold_back(r, k->queue_id, k->start_offset + p->c.diff[i]);
}

static void hold_for_queue(struct group_listing *l, const struct mirror_group_queue *q)
{
    struct mirror_group_row *r = row_of(l, pop_normal_topic(q->topic, q->group), q->group);
    struct cq *cq = store_queue(l->b->store, q->topic, q->queue_id, false);
    struct msg_view v;
    if (r && q->to - q->from > RETRIES_MAX)
        hold_back(r, -1, OFFSET_UNKNOWN);
    for (int64_t at = q->from; r && cq && at < q->to && !is_unknown(r); at++) {
        buf_clear(&l->record);
        hold_for_retry(l, r, store_read_message(l->b->store, cq, at, &l->record, &v), &v);
    }
}

static bool has_pull_retries_of_lanes(struct group_listing *l, const struct mirror_group_queue *q)
{
    const struct group *g = group_known(l->b->groups, q->group);
    return g && atomic_load(&g->in_lanes) && retry_topic_is_of_pulls(q->topic, q->group);
}

static void make_unknown(struct group_listing *l, struct str group)
{
    for (size_t i = 0; i < l->out.row_count; i++)
        if (str_eq(l->out.rows[i].group, group))
            hold_back(&l->out.rows[i], -1, OFFSET_UNKNOWN);
}

/* These retries are of all topics of the group, so one whose topic cannot be told may be of any. */
static void hold_for_pull_queue(struct group_listing *l, const struct mirror_group_queue *q)
{
    struct cq *cq = store_queue(l->b->store, q->topic, q->queue_id, false);
    struct msg_view v;
    bool known = q->to - q->from <= RETRIES_MAX;
    for (int64_t at = q->from; known && cq && at < q->to; at++) {
        buf_clear(&l->record);
        enum read_verdict found = store_read_message(l->b->store, cq, at, &l->record, &v);
        struct str topic = found == READ_FOUND ? pending_topic_of(&v.m, q->group) : STR_NULL;
        struct mirror_group_row *r = topic.len ? row_of(l, topic, q->group) : NULL;
        known = found == READ_FOUND ? topic.len > 0 : !read_must_wait(found);
        if (r && !is_unknown(r))
            hold_for_retry(l, r, found, &v);
    }
    if (!known)
        make_unknown(l, q->group);
}

/* The other region knows no ranges of lanes: there the base group gets all messages from its offset on. */
static void hold_for_lane(struct group_listing *l, const struct mirror_group_row *lane)
{
    struct str base = lane_base(l->b, lane->group);
    struct mirror_group_row *r = base.len ? row_of(l, lane->topic, base) : NULL;
    for (size_t i = 0; r && i < lane->count; i++)
        hold_back(r, lane->offsets[i].queue_id, lane->offsets[i].offset);
}

/* A message goes from a queue to a checkpoint, from there to the end of a retry queue, and from there to a checkpoint again. They
 * are looked at in this order, so it is seen somewhere. The same holds for one that a lane hands over. */
static bool list_all(struct group_listing *l)
{
    struct pops_in_flight pops = {0};
    if (l->topics.count)
        offset_each_row(l->b->offsets, add_row, l);
    for (size_t i = 0; i < l->out.row_count && !l->failed; i++)
        add_group_queues(l, &l->out.rows[i]);
    bool safe = l->kind == OFFSETS_SAFE && l->out.row_count && !l->failed;
    bool ok = !safe || pops_in_flight_list(l->b, is_listed, l, &pops);
    end_queues(l);
    for (size_t i = 0; ok && i < pops.count; i++)
        hold_for_pop(l, &pops.items[i]);
    for (size_t i = 0; ok && safe && i < l->out.queue_count; i++)
        if (has_pull_retries_of_lanes(l, &l->out.queues[i]))
            hold_for_pull_queue(l, &l->out.queues[i]);
        else
            hold_for_queue(l, &l->out.queues[i]);
    for (size_t i = 0; ok && i < l->out.row_count; i++)
        hold_for_lane(l, &l->out.rows[i]);
    pops_in_flight_free(&pops);
    return ok && !l->failed && lanes_are_known(l->b->lanes);
}

static void *copy_to(struct arena *a, const void *items, size_t size)
{
    void *copy = arena_alloc(a, size + 1);
    return copy && size ? memcpy(copy, items, size) : copy;
}

bool mirror_offsets_get(struct broker *b, const struct caller *c, struct str topics, enum mirror_offsets_kind kind,
                        struct arena *a, struct mirror_groups *out, struct refusal *no)
{
    struct group_listing l = {.b = b, .arena = a, .kind = kind, .search.known = -1};
    bool ok = mirror_check_caller(b, c, no) && pending_topics(b, c, topics, &l.topics, no);
    bool listed = ok && list_all(&l);
    *out = l.out;
    out->rows = copy_to(a, l.out.rows, l.out.row_count * sizeof *out->rows);
    out->queues = copy_to(a, l.out.queues, l.out.queue_count * sizeof *out->queues);
    free(l.out.rows);
    free(l.out.queues);
    map_free(&l.topics, NULL);
    map_free(&l.rows, NULL);
    map_free(&l.seen_topics, NULL);
    buf_free(&l.name);
    buf_free(&l.record);
    buf_free(&l.original);
    pending_search_end(&l.search);
    return ok && ((listed && out->rows && out->queues) ||
                  refuse(no, REFUSED_SYSTEM_BUSY, "the pops in flight of broker %s cannot be listed now; try again",
                         b->conf->brokerName));
}

/* ---- setting offsets ---- */

/* Consumers connect to a broker for any of their topics, so being connected does not mean that they read this one here. */
static bool reads_here(struct broker *b, const struct mirror_position *p)
{
    return has_subscriber(b, p->topic, p->group) && (offset_was_pulled(b->offsets, p->group, p->topic) ||
                                                     pop_table_group(b->pop->table, p->topic, p->group, false));
}

static bool set_one(struct broker *b, const struct caller *c, const struct mirror_position *p, bool *kept,
                    struct refusal *no)
{
    const struct topic *t = topic_find(b->topics, p->topic);
    enum mirror_role role = t ? (enum mirror_role)atomic_load(&t->mirror_role) : MIRROR_NONE;
    if (!consume_may(b, c, MAY_SUB | MAY_UPDATE, p->topic, p->group, no))
        return false;
    if (!mirror_gets_copies(role))
        return refuse(no, REFUSED_NO_PERMISSION, "topic %.*s is no copy here", STR_ARG(p->topic));
    if (group_known(b->groups, p->group) == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "Group %.*s not exist!", STR_ARG(p->group));
    const struct cq *q = p->queue_id >= 0 ? store_queue(b->store, p->topic, p->queue_id, false) : NULL;
    if (p->queue_id < 0 || p->queue_id >= MIRROR_DUE_QUEUE || p->offset < 0 || p->offset > (q ? cq_next(q) : 0))
        return refuse(no, REFUSED_INVALID_PARAMETER, "queue %d of topic %.*s has no offset %lld", p->queue_id,
                      STR_ARG(p->topic), (long long)p->offset);
    int64_t now = offset_query(b->offsets, p->group, p->topic, p->queue_id);
    *kept = role == MIRROR_COPY && reads_here(b, p);
    /* A lane's offsets say what it still has of its ranges here, whatever it has passed in the other region. */
    if (*kept || (group_is_lane(b->groups, p->group) && lane_has_messages(b->lanes, p->group, p->topic)) ||
        (p->if_new && now >= 0))
        return true;
    group_start_claim(b, p->group, t, CLAIM_LATER);
    /* A reset that no consumer has fetched, from the time when this was the home, would count after the next switch. */
    offset_drop_reset(b->offsets, p->group, p->topic, p->queue_id);
    if (role == MIRROR_COPY && !p->may_go_back) {
        offset_advance(b->offsets, p->group, p->topic, p->queue_id, p->offset);
        return true;
    }
    if (now != p->offset)
        offset_commit(b->offsets, p->group, p->topic, p->queue_id, p->offset);
    return true;
}

bool mirror_offsets_set(struct broker *b, const struct caller *c, const struct mirror_position *all, size_t n,
                        struct buf *kept, struct refusal *no)
{
    struct str last_kept = STR_NULL;
    struct refusal other;
    bool ok = true;
    if (!mirror_check_caller(b, c, no))
        return false;
    for (size_t i = 0; i < n; i++) {
        bool keeps = false;
        ok = set_one(b, c, &all[i], &keeps, ok ? no : &other) && ok;
        if (!keeps || str_eq(all[i].group, last_kept))
            continue;
        last_kept = all[i].group;
        buf_printf(kept, "%s%.*s", kept->len ? "," : "", STR_ARG(last_kept));
    }
    return ok;
}
