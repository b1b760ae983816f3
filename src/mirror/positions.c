/*
 * Gives groups the positions in the target that mean the same messages as those in the source. Where that cannot be told, they
 * get an earlier one.
 *
 * A message is in the source either first, and its copy is searched in the target, or as a copy, which names its original.
 */
#include "mirror/mirror_int.h"

#include "base/array.h"
#include "base/log.h"
#include "base/need.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/message/pull.h"
#include "client/message/query.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdlib.h>

enum { SAME_KEY_MAX = 64 };

/* One look at all positions. They are set together in the end, as the target may be far away. */
struct hand_over {
    struct mirror_pair *pair;
    bool last;
    struct mirror_position *positions;
    size_t count, cap;
    struct err *err;
};

/* A position that was handed over. */
struct known_position {
    int64_t offset, at; /* in the source and in the target; at -1: it has to be found again */
    unsigned round;     /* of the pair. It is sent once in each, as a target that dies may forget the last ones */
};

/* Both ways: a group's position among the source's copies of the target's messages. */
struct copies_read {
    int64_t offset;
    bool consumed; /* the group has not skipped them by a filter */
};

/* ---- the offsets in the source ---- */

/* Returns whether a connected consumer gets the messages of the other region in the source, too. */
static bool reads_copies(struct mirror_pair *p, struct str group, struct str topic)
{
    struct rmq_consumers consumers;
    if (rmq_consumers(&p->source, p->from, group, &consumers, IGNORED))
        return false;
    for (size_t i = 0; i < consumers.subscription_count; i++)
        if (str_eq(consumers.subscriptions[i].topic, topic))
            return str_find(consumers.subscriptions[i].expression, STR_LIT(MIRROR_PROPERTY)) < 0;
    return false;
}

/* Java's brokers and older releases tell only committed offsets. */
static int read_committed(struct mirror_pair *p, struct mirror_groups *out, struct err *err)
{
    const struct json *table = rmq_all_committed(&p->source, p->from, err);
    if (table == NULL)
        return -1;
    *out = (struct mirror_groups){need(arena_calloc(&p->source.arena, (table->count + 1) * sizeof *out->rows))};
    JSON_EACH(one, table) {
        struct mirror_group_row r = {.group = one->key->text};
        if (!str_split(&r.group, '@', &r.topic) || map_get(&p->topics, r.topic) == NULL || r.group.len == 0 ||
            rmq_is_system_group(r.group))
            continue;
        r.subscribed = p->conf->both_ways && reads_copies(p, r.group, r.topic);
        r.skips_copies = !r.subscribed;
        need_ok(mirror_offsets_read(&p->source.arena, one, &r));
        out->rows[out->row_count++] = r;
    }
    return 0;
}

static int read_offsets(struct mirror_pair *p, bool last, struct mirror_groups *out, struct err *err)
{
    if (!p->pending.tells_offsets[AT_HOME])
        return read_committed(p, out, err);
    /* A planned switch hands over the pops in flight themselves; with older brokers they are passed on as retries. */
    return rmq_mirror_offsets(&p->source, p->from, mirror_topic_list(p, AT_HOME, NULL),
                              last ? OFFSETS_COMMITTED : OFFSETS_SAFE, out, err);
}

/* ---- the same message in the target ---- */

struct origin_search {
    struct rmq_client *client;
    const struct rmq_queue *queue;
    struct str origin;
    int64_t to;
    int64_t found;
    struct err *err;
};

static bool until_copy(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct origin_search *s = arg;
    s->found = mirror_origin(v->m.properties, s->origin);
    return s->found < 0;
}

/* Returns the offset of the original of the first copy from `at` on; -1 with err. */
static int64_t origin_from(void *arg, int64_t at)
{
    struct origin_search *s = arg;
    const struct rmq_walk w = {.queue = s->queue, .from = at, .to = s->to, .fn = until_copy, .arg = s};
    s->found = -1;
    if (rmq_walk(s->client, &w, s->err) == 0 && s->found < 0)
        err_set(s->err, ENOENT, "message %lld of queue %d of topic %.*s is no copy, or cannot be read yet",
                (long long)at, s->queue->id, STR_ARG(s->queue->topic));
    return s->found;
}

/* Finds the position for an offset among the source's own messages; -1 with err. */
static int64_t place_of_copy(struct hand_over *h, const struct mirror_queue *q, int64_t offset)
{
    struct mirror_pair *p = h->pair;
    struct origin_search s = {&p->target, &q->to, q->origin, q->tail, .err = h->err};
    int64_t min;
    if (offset >= q->copied)
        return q->tail;
    if (offset >= q->gapless)
        return q->tail - (q->copied - offset);
    if (rmq_min_offset(&p->target, &q->to, &min, h->err))
        return -1;
    return mirror_find(min > q->start.other ? min : q->start.other, q->tail, q->copied, offset, origin_from, &s);
}

/* Finds the position for an offset among the copies that the source has of the target's queue; -1 with err, whose code is
 * ENOENT if the message in front of the offset is none of them. */
static int64_t place_of_original(struct hand_over *h, const struct rmq_queue *from, int32_t to_id, int64_t offset)
{
    struct mirror_pair *p = h->pair;
    struct origin_search s = {&p->source, from, mirror_origin_of(&p->source.arena, &p->to_side, to_id), offset,
                              .err = h->err};
    if (offset == 0)
        return 0;
    return origin_from(&s, offset - 1) < 0 ? -1 : s.found + 1;
}

struct copy_search {
    struct mirror_pair *pair;
    const struct mirror_queue *queue;
    int64_t at; /* behind the copy; 0: none is found */
    int rc;
    struct err *err;
};

static bool find_copy(void *arg, const struct rmq_walk *w, const struct msg_view *v)
{
    struct copy_search *s = arg;
    const struct mirror_queue *q = s->queue;
    struct rmq_key_query query = {.topic = q->to.topic, .unique = true, .end_ms = INT64_MAX, .max = SAME_KEY_MAX};
    struct rmq_found *found = NULL;
    size_t n = 0;
    query.key = msg_property(v->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    if (query.key.len)
        s->rc = rmq_find_key_at(&s->pair->target, q->to.address, &query, &found, &n, s->err);
    for (size_t i = 0; i < n; i++)
        if (found[i].v.m.queue_id == q->to.id && found[i].v.m.born_time == v->m.born_time &&
            mirror_origin(found[i].v.m.properties, q->origin) == v->m.queue_offset)
            s->at = found[i].v.m.queue_offset + 1;
    return false;
}

/* Finds the position for an offset before the present epoch, where each region has originals and copies; -1 with err. */
static int64_t place_in_former_epoch(struct hand_over *h, const struct mirror_queue *q, int64_t offset)
{
    struct copy_search s = {h->pair, q, .err = h->err};
    const struct rmq_walk w = {.queue = &q->from, .from = offset - 1, .to = offset, .fn = find_copy, .arg = &s};
    int64_t at = place_of_original(h, &q->from, q->to.id, offset);
    if (at < 0 && h->err->code != ENOENT)
        return -1;
    if (at >= 0) /* the target may have lost its last messages */
        return at < q->start.other ? at : q->start.other;
    return rmq_walk(&h->pair->source, &w, h->err) || s.rc ? -1 : s.at;
}

/* ---- handing over ---- */

static void add_position(struct hand_over *h, const struct mirror_group_row *r, struct mirror_position at)
{
    at.topic = r->topic;
    at.group = r->group;
    need_ok(ARRAY_ROOM(h->positions, &h->cap, h->count + 1));
    h->positions[h->count++] = at;
}

static int take_position(struct hand_over *h, struct mirror_queue *q, const struct mirror_group_row *r, int64_t offset)
{
    struct known_position *known = map_get(&q->positions, r->group);
    bool same = known && known->offset == offset && known->at >= 0;
    if (same && known->round == h->pair->round && !h->last)
        return 0;
    int64_t at = same                     ? known->at
                 : offset < q->start.home ? place_in_former_epoch(h, q, offset)
                                          : place_of_copy(h, q, offset);
    if (at < 0)
        return -1;
    /* A group may have gone on in a readable copy, and its offset in the source has stood still since. */
    bool rewound = known ? offset < known->offset : r->by_operator;
    add_position(h, r, (struct mirror_position){.queue_id = q->to.id, .offset = at, .may_go_back = h->last || rewound});
    if (known == NULL) {
        known = need(malloc(sizeof *known));
        need_ok(map_put(&q->positions, r->group, known, NULL));
    }
    /* The position of a group that is ahead of the mirror will grow. */
    *known = (struct known_position){offset, offset > q->copied ? -1 : at, h->pair->round};
    return 0;
}

/* Returns whether a group has consumed the copies up to its offset. The source knows the filter only of consumers that it has
 * seen lately, so that counts only for an offset that has just moved. */
static bool has_consumed(struct mirror_pair *p, const struct mirror_group_row *r, const struct mirror_offset *o)
{
    struct str key = str_from(
        need(arena_printf(&p->source.arena, "%d %.*s@%.*s", o->queue_id, STR_ARG(r->topic), STR_ARG(r->group))));
    struct copies_read *known = map_get(&p->pending.copies_read, key);
    bool moved = known ? known->offset != o->offset : p->pending.positions_read;
    if (known == NULL) {
        known = need(calloc(1, sizeof *known));
        need_ok(map_put(&p->pending.copies_read, key, known, NULL));
    }
    known->offset = o->offset;
    if (moved || r->subscribed)
        known->consumed = !r->skips_copies;
    return known->consumed;
}

/* Both ways: takes the position in a queue that has the target's own messages. */
static void take_position_back(struct hand_over *h, const struct mirror_group_row *r, const struct mirror_offset *o)
{
    const struct rmq_queue from = {r->topic, h->pair->from_side.broker, h->pair->from, o->queue_id};
    int32_t to_id = o->queue_id - h->pair->conf->both_ways;
    int64_t at = has_consumed(h->pair, r, o) ? place_of_original(h, &from, to_id, o->offset) : 0;
    if (at > 0)
        add_position(h, r, (struct mirror_position){.queue_id = to_id, .offset = at});
}

static int take_group(struct hand_over *h, const struct mirror_group_row *r)
{
    struct mirror_pair *p = h->pair;
    const struct mirror_topic *t = map_get(&p->topics, r->topic);
    /* Older targets do not know whether consumers read the copy, and whether it still is one. */
    int reads = t && !t->standby && !p->pending.tells_offsets[AT_COPY]
                    ? mirror_has_subscribers(p, r->group, r->topic, h->err)
                    : 0;
    if (reads > 0 && h->last)
        LOG(LOG_WARN, "mirror", "group %.*s keeps its own offsets in the new primary region", STR_ARG(r->group));
    for (const struct mirror_offset *o = r->offsets; t && !reads && o < r->offsets + r->count; o++) {
        struct mirror_queue *q = (size_t)o->queue_id < t->count ? t->queues[o->queue_id] : NULL;
        if (o->offset >= 0 && o->queue_id >= p->conf->both_ways && o->queue_id < 2 * p->conf->both_ways)
            take_position_back(h, r, o);
        else if (q && o->offset < 0) /* without any, the group might begin at the end */
            add_position(h, r, (struct mirror_position){.queue_id = q->to.id, .if_new = true});
        else if (q && q->placed && take_position(h, q, r, o->offset))
            return -1;
    }
    return reads < 0 ? -1 : 0;
}

static int take_all(struct hand_over *h, const struct mirror_groups *groups)
{
    for (const struct mirror_group_row *r = groups->rows; r < groups->rows + groups->row_count; r++) {
        if (take_group(h, r) == 0)
            continue;
        if (h->last || rmq_is_lost(h->err))
            return -1;
        LOG_LIMITED(LOG_WARN, "mirror", "the position of group %.*s in topic %.*s is not handed over yet: %s",
                    STR_ARG(r->group), STR_ARG(r->topic), h->err->text);
    }
    h->pair->pending.positions_read = true;
    return 0;
}

static bool has_offset(const struct mirror_group_row *r, int32_t queue_id)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->offsets[i].queue_id == queue_id)
            return true;
    return false;
}

static struct str key_of(struct mirror_pair *p, const struct mirror_group_row *r)
{
    return str_from(need(arena_printf(&p->source.arena, "%.*s@%.*s", STR_ARG(r->topic), STR_ARG(r->group))));
}

/* A group that was deleted and created anew in the home must not go on behind the offsets of its predecessor, so it gets the
 * beginning of those queues. Only a switch does that: it knows from the audit that it was not the topic that was deleted. */
static int take_recreated(struct hand_over *h, const struct mirror_groups *at_home)
{
    struct mirror_pair *p = h->pair;
    struct mirror_groups at_copy;
    struct group_config_wrapper groups;
    struct map known = {0}; /* names of the home's groups, and key_of its rows */
    if (!h->last || !p->pending.tells_offsets[AT_HOME] || !p->pending.tells_offsets[AT_COPY] || p->topics.count == 0)
        return 0;
    if (rmq_mirror_offsets(&p->target, p->to, mirror_topic_list(p, AT_COPY, NULL), OFFSETS_COMMITTED, &at_copy,
                           h->err) ||
        rmq_group_configs(&p->source, p->from, &groups, h->err))
        return -1;
    for (size_t i = 0; i < groups.group_count; i++)
        need_ok(map_put(&known, groups.groups[i].name, h, NULL));
    for (size_t i = 0; i < at_home->row_count; i++)
        need_ok(map_put(&known, key_of(p, &at_home->rows[i]), &at_home->rows[i], NULL));
    for (const struct mirror_group_row *r = at_copy.rows; r < at_copy.rows + at_copy.row_count; r++) {
        const struct mirror_topic *t = map_get(&p->topics, r->topic);
        const struct mirror_group_row *original = map_get(&known, key_of(p, r));
        if (t == NULL || t->to == NULL || mirror_role_of(t->to) != MIRROR_STANDBY || !map_get(&known, r->group))
            continue;
        for (const struct mirror_offset *o = r->offsets; o < r->offsets + r->count; o++)
            if (o->offset > 0 && (size_t)o->queue_id < t->count && !(original && has_offset(original, o->queue_id)))
                add_position(h, r, (struct mirror_position){.queue_id = o->queue_id});
    }
    map_free(&known, NULL);
    return 0;
}

struct surplus_readers {
    struct hand_over *hand_over;
    const struct mirror_groups *groups; /* of the home */
};

/* An offset cannot skip only a part of the queue, so messages in front of the tail, which were not passed on, prevent this. */
static int skip_passed_on(struct mirror_pair *p, struct mirror_queue *q, void *arg, struct err *err)
{
    const struct surplus_readers *s = arg;
    int64_t left = 0;
    if (q->tail > q->to_min || q->tail == q->end)
        return 0;
    if (mirror_tail_count(p, q, &left, err))
        return -1;
    for (size_t i = 0; left == 0 && i < s->groups->row_count; i++)
        if (str_eq(s->groups->rows[i].topic, q->topic->name))
            add_position(s->hand_over, &s->groups->rows[i],
                         (struct mirror_position){.queue_id = q->to.id, .offset = q->end});
    return 0;
}

/* The home's groups get the messages of a former home's surplus queues from other queues. They must not get them again if the
 * topic returns, and then grows. */
static int take_surplus(struct hand_over *h, const struct mirror_groups *at_home)
{
    EACH_TOPIC(t, h->pair)
        if (mirror_each_surplus(h->pair, t, skip_passed_on, &(struct surplus_readers){h, at_home}, h->err))
            return -1;
    return 0;
}

static int set_positions(struct hand_over *h)
{
    struct mirror_pair *p = h->pair;
    struct str kept;
    if (h->count == 0)
        return 0;
    if (p->pending.tells_offsets[AT_COPY]) {
        int rc = rmq_set_mirror_offsets(&p->target, p->to, h->positions, h->count, &kept, h->err);
        if (kept.len && h->last)
            LOG(LOG_WARN, "mirror", "these groups keep their own offsets in the new primary region: %.*s",
                STR_ARG(kept));
        return rc;
    }
    struct rmq_position *all = need(arena_alloc(&p->target.arena, h->count * sizeof *all));
    for (size_t i = 0; i < h->count; i++) {
        const struct mirror_position *at = &h->positions[i];
        all[i] = (struct rmq_position){at->group, at->topic, at->queue_id, at->offset, h->last};
    }
    return rmq_set_positions(&p->target, p->to, all, h->count, h->err);
}

int mirror_positions(struct mirror_pair *p, bool last, struct err *err)
{
    struct hand_over h = {.pair = p, .last = last, .err = err};
    struct mirror_groups groups;
    rmq_forget(&p->source);
    rmq_forget(&p->target);
    if (p->to_java)
        return rmq_all_committed(&p->source, p->from, err) ? 0 : -1;
    /* The committed offset of a group that pops is past its pops in flight, so the target gets these first. */
    int rc = mirror_pending_probe(p, err) || read_offsets(p, last, &groups, err) ||
                     mirror_groups(p, &groups, last, err) || (last && mirror_pending_of_groups(p, err)) ||
                     take_all(&h, &groups) || take_recreated(&h, &groups) || (last && take_surplus(&h, &groups)) ||
                     set_positions(&h)
                 ? -1
                 : 0;
    if (rc) { /* it is not known which were set */
        map_clear(&p->groups, NULL);
        for (size_t i = 0; i < p->count; i++)
            map_clear(&p->queues[i]->positions, free);
    }
    free(h.positions);
    if (rc == 0 || last || rmq_is_lost(err))
        return rc;
    LOG_LIMITED(LOG_WARN, "mirror", "positions of groups are not handed over yet: %s", err->text);
    return 0;
}
