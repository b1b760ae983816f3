/*
 * After a forced switch the home knows a topic only as the mirror last saw it. This file finds what else a former home has when
 * it returns, so that late.c and pending.c can pass it on:
 *
 *   - other messages at offsets that were copied, because it has lost the originals and used their offsets again
 *   - consumer groups that began meanwhile
 *   - further brokers that have got the topic
 */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/message/pull.h"
#include <stdlib.h>

/* ---- where the regions' messages begin to differ ---- */

/* A queue in both regions. */
struct queue_sides {
    struct mirror_pair *pair;
    struct rmq_queue home, former;
    struct str origin; /* of the home's copies from the former home */
    struct err *err;
};

static struct queue_sides sides_of(struct mirror_pair *p, struct str topic, int32_t id, struct err *err)
{
    return (struct queue_sides){p,
                                {topic, p->from_side.broker, p->from, id},
                                {topic, p->to_side.broker, p->to, id},
                                mirror_origin_of(&p->source.arena, &p->to_side, id),
                                err};
}

struct seen_message {
    struct str origin;           /* of the copies to look for; null: it is an original */
    struct mirror_anchor anchor; /* of the original; offset -1: it cannot be read, or is no such copy */
};

static void note_message(const struct rmq_peek *peek, const struct rmq_pulled *pulled, const struct msg_view *v)
{
    struct seen_message *m = peek->arg;
    bool is_copy = !str_is_null(m->origin);
    if (v && v->m.queue_offset == peek->offset)
        m->anchor = (struct mirror_anchor){is_copy ? mirror_origin(v->m.properties, m->origin) : peek->offset,
                                           mirror_identity_of(v, is_copy)};
}

static int read_anchor(const struct queue_sides *s, enum mirror_end end, int64_t offset, struct mirror_anchor *out)
{
    struct seen_message m = {end == AT_HOME ? s->origin : STR_NULL, {-1}};
    struct err why = {0};
    struct rmq_peek peek = {end == AT_HOME ? &s->home : &s->former, &why, NULL, offset, note_message, &m};
    int rc = offset < 0 ? 0 : rmq_peek(mirror_broker_at(s->pair, end).client, &peek, 1, s->err);
    *out = m.anchor;
    return rc;
}

/* Sets *lost to the offset of the original of the home's message `at`, if the former home, whose queue ends at `end`, has
 * another message there or none. Otherwise to -1, also if that cannot be told. */
static int find_lost_original(const struct queue_sides *s, int64_t at, int64_t end, int64_t *lost)
{
    struct mirror_anchor copy, original = {-1};
    if (read_anchor(s, AT_HOME, at, &copy) || (copy.offset < end && read_anchor(s, AT_COPY, copy.offset, &original)))
        return -1;
    bool replaced = original.offset >= 0 && !mirror_is_same(copy.identity, original.identity);
    *lost = replaced || copy.offset >= end ? copy.offset : -1;
    return 0;
}

/* Lowers *end, the end of the former home's queue, to the first original that it has lost. */
static int find_common_end(const struct queue_sides *s, struct mirror_start start, int64_t *end)
{
    int64_t min, lost, first_lost, high = start.home - 1;
    if (find_lost_original(s, high, *end, &first_lost))
        return -1;
    if (first_lost < 0)
        return 0;
    if (rmq_min_offset(&s->pair->source, &s->home, &min, s->err))
        return -1;
    for (int64_t low = min; low < high;) {
        int64_t middle = low + (high - low) / 2;
        if (find_lost_original(s, middle, *end, &lost))
            return -1;
        if (lost < 0) {
            low = middle + 1;
        } else {
            high = middle;
            first_lost = lost;
        }
    }
    if (high == min && first_lost < *end) /* no copy is left that shows an older message to be the same */
        first_lost = 0;
    *end = first_lost < *end ? first_lost : *end;
    return 0;
}

int mirror_fit_starts(struct mirror_pair *p, const struct topic_config *to, struct str *starts, struct err *err)
{
    struct mirror_peer peer;
    struct buf fitted = {0};
    int rc = 0;
    if (to && mirror_role_of(to) == MIRROR_CLOSED) /* the switch has just seen its queues */
        return 0;
    for (int32_t id = 0; rc == 0 && to && starts->len; id++) {
        const struct queue_sides s = sides_of(p, to->name, id, err);
        const struct mirror_start start = mirror_start_next(starts);
        int64_t end = 0;
        rc = rmq_written_offset(&p->target, &s.former, &end, err) || (end && find_common_end(&s, start, &end)) ? -1 : 0;
        mirror_starts_add(&fitted, mirror_start_within(start, end, mirror_peer_of(to, &peer)));
    }
    *starts = fitted.len ? need_str(arena_str(&p->target.arena, need_text(&fitted))) : STR_LIT("");
    buf_free(&fitted);
    return rc;
}

/* ---- groups that the home does not know ---- */

/* Finds the offset in the home from which a group gets all that follows `offset` in the former home: what the home lacks is
 * appended behind the start. In doubt that is the oldest message. */
static int find_position(const struct queue_sides *s, struct mirror_start start, int64_t offset, int64_t *at)
{
    struct mirror_anchor there;
    *at = start.home;
    if (offset >= start.other)
        return 0;
    *at -= start.other - offset;
    if (read_anchor(s, AT_HOME, *at, &there))
        return -1;
    return there.offset >= 0 && there.offset <= offset ? 0 : rmq_min_offset(&s->pair->source, &s->home, at, s->err);
}

static int64_t offset_in(const struct mirror_group_row *r, int32_t queue_id)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->offsets[i].queue_id == queue_id)
            return r->offsets[i].offset;
    return OFFSET_UNKNOWN;
}

static int pass_group(struct mirror_pair *p, const struct topic_config *from, struct str starts,
                      const struct mirror_group_row *r, struct err *err)
{
    size_t n = (size_t)from->read_queue_nums;
    struct rmq_position *all = need(arena_alloc(&p->source.arena, (n + 1) * sizeof *all));
    for (int32_t id = 0; id < from->read_queue_nums; id++) {
        const struct queue_sides s = sides_of(p, from->name, id, err);
        all[id] = (struct rmq_position){r->group, from->name, id, .may_go_back = true};
        if (find_position(&s, mirror_start_next(&starts), offset_in(r, id), &all[id].offset))
            return -1;
    }
    return mirror_return_group(p, r, err) || rmq_set_positions(&p->source, p->from, all, n, err) ? -1 : 0;
}

static int read_groups(struct mirror_pair *p, struct str topic, struct mirror_groups both[2], struct err *err)
{
    if (rmq_mirror_offsets(&p->source, p->from, topic, OFFSETS_COMMITTED, &both[AT_HOME], err))
        return -1;
    /* Only safe offsets include what the lanes of a group have not consumed, but a broker cannot always tell them. */
    if (rmq_mirror_offsets(&p->target, p->to, topic, OFFSETS_SAFE, &both[AT_COPY], err) == 0)
        return 0;
    return rmq_is_lost(err) ? -1 : rmq_mirror_offsets(&p->target, p->to, topic, OFFSETS_COMMITTED, &both[AT_COPY], err);
}

/* Returns -1 if a broker does not respond. A refusal must not keep the former home open for producers. */
static int groups_failed(struct str topic, const struct err *err)
{
    if (rmq_is_lost(err))
        return -1;
    LOG_LIMITED(LOG_WARN, "mirror",
                "groups that only the former primary region of topic %.*s knows lose their offsets: %s", STR_ARG(topic),
                err->text);
    return 0;
}

int mirror_pass_groups(struct mirror_pair *p, const struct topic_config *from, struct str starts, struct err *err)
{
    struct mirror_groups both[2];
    struct map known = {0};
    int rc = 0;
    if (read_groups(p, from->name, both, err))
        return groups_failed(from->name, err);
    for (size_t i = 0; i < both[AT_HOME].row_count; i++)
        need_ok(map_put(&known, both[AT_HOME].rows[i].group, p, NULL));
    for (size_t i = 0; rc == 0 && i < both[AT_COPY].row_count; i++) {
        const struct mirror_group_row *r = &both[AT_COPY].rows[i];
        if (r->count && map_get(&known, r->group) == NULL && pass_group(p, from, starts, r, err))
            rc = groups_failed(from->name, err);
    }
    map_free(&known, NULL);
    return rc;
}

/* ---- brokers that the switch did not know of ---- */

/* One request answers this for all topics of a look, and for most of them the answer is no. */
static bool is_in_target_region(struct mirror_pair *p, struct str topic)
{
    if (p->to_topics == NULL && rmq_topics(&p->target, &p->to_topics, &p->to_topic_count, IGNORED))
        return false;
    return p->to_topic_count && bsearch(&topic, p->to_topics, p->to_topic_count, sizeof topic, str_order);
}

/* Returns whether a switch has moved the topic from the source's cluster to other brokers of the target's. */
static bool has_moved_elsewhere(struct mirror_pair *p, struct str topic)
{
    struct topic_route route;
    struct cluster_info cluster;
    struct topic_config c;
    struct mirror_peer peer;
    if (!is_in_target_region(p, topic) || rmq_route(&p->target, topic, &route, IGNORED) ||
        rmq_cluster(&p->target, &cluster, IGNORED))
        return false;
    for (size_t i = 0; i < route.broker_count; i++) {
        /* The route of a standby names the brokers of the other region. */
        const struct broker_data *b = cluster_info_broker(&cluster, route.brokers[i].broker_name);
        const struct str master = b ? broker_data_master(b) : STR_NULL;
        if (!str_is_null(master) &&
            rmq_topic_config(&p->target, need(arena_strz(&p->target.arena, master)), topic, &c, IGNORED) == 0 &&
            mirror_peer_of(&c, &peer))
            return mirror_role_of(&c) == MIRROR_HOME && mirror_epoch_number(&c) > 0 &&
                   str_eq(peer.cluster, p->from_side.cluster);
    }
    return false;
}

bool mirror_missed_switch(struct mirror_pair *p, const struct topic_config *from, const struct topic_config *to)
{
    const struct rmq_queue first = {from->name, p->from_side.broker, p->from};
    bool was_mirrored = true;
    if (p->only || p->to_java || !mirror_can_move(p->conf))
        return false;
    if (mirror_role_of(from) != MIRROR_NONE || (to && mirror_role_of(to) != MIRROR_NONE))
        return false;
    if (!has_moved_elsewhere(p, from->name))
        return false;
    /* What was mirrored before, and deleted in the other region since, must not be delivered there again. */
    int rc = rmq_has_committed(&p->source, str_from(p->group), &first, from->read_queue_nums, &was_mirrored, IGNORED);
    return rc == 0 && !was_mirrored;
}
