/* The checks of checks.def that compare a topic on one broker with its copy. */
#include "mirror/audit_int.h"

#include "base/need.h"
#include "client/admin/group.h"
#include "client/message/pull.h"
#include "model/queue_places.h"
#include "os/clock.h"
#include <stdlib.h>

enum { BEHIND_MS = 30000 };

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* ---- attributes ---- */

int audit_closed(struct audit_part *part, struct err *err)
{
    enum mirror_role role = mirror_role_of(part->topic->from);
    if (mirror_is_switching(role))
        audit_finds(part, CHECK_CLOSED, "a switch has closed it for %s on broker %.*s",
                    role == MIRROR_DRAINING  ? "consumers"
                    : role == MIRROR_CLOSING ? "producers"
                                             : "producers and consumers",
                    STR_ARG(part->pair->from_side.broker));
    return 0;
}

int audit_former(struct audit_part *part, struct err *err)
{
    const struct mirror_pair *p = part->pair;
    const struct mirror_topic *t = part->topic;
    if (t->to && !p->to_java && mirror_epoch_of(t->to, p->from_side.cluster, p->from_side.broker).number != t->epoch)
        audit_finds(part, CHECK_FORMER,
                    "the former primary region is not a standby yet, and may still accept messages");
    return 0;
}

int audit_moved(struct audit_part *part, struct err *err)
{
    if (mirror_can_move(part->pair->conf) && !str_blank(topic_attribute_get(part->topic->from, STR_LIT(QUEUE_PLACES))))
        audit_finds(part, CHECK_MOVED, "it is an ordered topic whose queues were moved to other brokers");
    return 0;
}

int audit_settings(struct audit_part *part, struct err *err)
{
    const struct mirror_topic *t = part->topic;
    const char *differs = t->to && mirror_can_move(part->pair->conf) && !part->pair->to_java
                              ? mirror_settings_differ(&part->audit->arena, t->from, t->to)
                              : NULL;
    if (differs)
        audit_finds(part, CHECK_SETTINGS, "%s", differs);
    return 0;
}

/* ---- the oldest copies ---- */

/* One message of each queue of a topic. */
struct peeked {
    const struct mirror_queue *queue;
    int64_t offset, origin, store_time; /* offset -1: there is none; origin -1: it is no copy */
};

static void note_message(const struct rmq_peek *peek, const struct rmq_pulled *pulled, const struct msg_view *v)
{
    struct peeked *m = peek->arg;
    if (v)
        *m = (struct peeked){m->queue, v->m.queue_offset, mirror_origin(v->m.properties, m->queue->origin),
                             v->m.store_time};
}

/* Reads the messages at the offsets in `all`, except where these are -1. */
static int peek_all(struct audit_part *part, bool in_source, struct peeked *all, size_t n, struct err *err)
{
    struct mirror_pair *p = part->pair;
    struct rmq_peek *peeks = need(calloc(n + 1, sizeof *peeks));
    struct err why = {0};
    size_t count = 0;
    for (struct peeked *m = all; m < all + n; m++) {
        if (m->offset >= 0)
            peeks[count++] = (struct rmq_peek){in_source ? &m->queue->from : &m->queue->to,
                                               &why,
                                               in_source ? p->group : NULL,
                                               m->offset,
                                               note_message,
                                               m};
        m->offset = m->origin = -1;
    }
    int rc = rmq_peek(in_source ? &p->source : &p->target, peeks, count, err);
    free(peeks);
    return rc == 0 && why.code ? err_set(err, why.code, "%s", why.text) : rc;
}

/* Finds the oldest copy behind `first`, which is a former home's own message. Those come before the copies. */
static int find_oldest_copy(struct audit_part *part, struct peeked *first, struct err *err)
{
    const struct mirror_queue *q = first->queue;
    int64_t low = first->offset + 1, high = q->tail - 1;
    *first = (struct peeked){q, high, q->anchor.offset};
    while (low < high) {
        int64_t middle = low + (high - low) / 2;
        struct peeked m = {q, middle};
        if (peek_all(part, false, &m, 1, err))
            return -1;
        if (m.origin >= 0) {
            *first = m;
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return 0;
}

/* Returns the oldest copy of this epoch in each queue, in the audit's arena; NULL with err. */
static const struct peeked *oldest_copies(struct audit_part *part, struct err *err)
{
    const struct mirror_topic *t = part->topic;
    if (part->oldest)
        return part->oldest;
    struct peeked *all = need(arena_alloc(&part->audit->arena, (t->count + 1) * sizeof *all));
    for (size_t i = 0; i < t->count; i++) {
        const struct mirror_queue *q = t->queues[i];
        all[i] = (struct peeked){q, q->anchor.offset < 0 ? -1 : later(q->to_min, q->start.other)};
    }
    if (peek_all(part, false, all, t->count, err))
        return NULL;
    for (size_t i = 0; i < t->count; i++)
        if (all[i].offset >= 0 && all[i].origin < 0 && find_oldest_copy(part, &all[i], err))
            return NULL;
    return part->oldest = all;
}

static bool can_compare(const struct audit_part *part)
{
    return part->placed && part->topic->to && !part->pair->to_java;
}

/* Without a hole, the offsets of copies and of their originals grow alike. */
static int64_t missing_in(const struct mirror_queue *q, const struct peeked *oldest)
{
    /* A copy that is made anew begins with the oldest message that the home has. */
    bool has_begun = q->end > 0;
    int64_t missing = has_begun && q->source_min > q->next ? q->source_min - q->next : 0;
    if (oldest->origin < 0)
        return missing;
    if (q->start.other > 0 && q->to_min <= q->start.other)
        missing += later(oldest->origin - q->start.home, 0);
    return missing + later(q->anchor.offset - oldest->origin - (q->tail - 1 - oldest->offset), 0);
}

int audit_hole(struct audit_part *part, struct err *err)
{
    const struct mirror_topic *t = part->topic;
    int64_t missing = 0;
    /* Compaction removes messages on purpose. */
    if (!can_compare(part) || str_eqz(topic_attribute_get(t->from, STR_LIT("cleanup.policy")), "COMPACTION"))
        return 0;
    const struct peeked *oldest = oldest_copies(part, err);
    if (oldest == NULL)
        return -1;
    for (size_t i = 0; i < t->count; i++)
        missing += missing_in(t->queues[i], &oldest[i]);
    if (missing)
        audit_finds(part, CHECK_HOLE, "the copy lacks %lld messages that broker %.*s deleted before they were mirrored",
                    (long long)missing, STR_ARG(part->pair->from_side.broker));
    return 0;
}

/* Returns the lowest offset of the home from which on the target has the messages, or will get them. */
static int64_t kept_from(const struct mirror_queue *q, const struct peeked *oldest)
{
    if (q->to_min == 0)
        return 0;
    if (q->to_min <= q->start.other) /* the messages of earlier epochs lie in front of both starts alike */
        return q->start.home - (q->start.other - q->to_min);
    return oldest->origin >= 0 ? oldest->origin : q->next;
}

int audit_unread(struct audit_part *part, struct err *err)
{
    const struct mirror_topic *t = part->topic;
    if (!can_compare(part) || !mirror_can_move(part->pair->conf))
        return 0;
    const struct peeked *oldest = oldest_copies(part, err);
    JSON_EACH(one, oldest ? part->offsets : NULL) {
        struct str group = one->key->text, topic;
        int64_t missing = 0;
        if (!str_split(&group, '@', &topic) || !str_eq(topic, t->name) || rmq_is_system_group(group))
            continue;
        JSON_EACH(queue, one) {
            int32_t id;
            if (str_to_i32(queue->key->text, &id) && id >= 0 && (size_t)id < t->count)
                missing += later(
                    kept_from(t->queues[id], &oldest[id]) - later(json_int(queue, 0), t->queues[id]->source_min), 0);
        }
        if (missing)
            audit_finds(part, CHECK_UNREAD,
                        "broker %.*s has deleted the copies of %lld messages that group %.*s has not consumed",
                        STR_ARG(part->pair->to_side.broker), (long long)missing, STR_ARG(group));
    }
    return oldest ? 0 : -1;
}

/* ---- the lag ---- */

/* Returns the offset of the oldest message that can still be copied. */
static int64_t first_uncopied(const struct mirror_queue *q)
{
    return later(q->next, q->source_min);
}

int audit_stuck(struct audit_part *part, struct err *err)
{
    const struct mirror_lag *l = part->reported;
    bool lacks = l && str_starts(l->reason, STR_LIT(MIRROR_WAITING_STUCK));
    for (size_t i = 0; part->placed && i < part->topic->count; i++)
        lacks |= part->topic->queues[i]->source_end > first_uncopied(part->topic->queues[i]);
    if (lacks && l && !l->unknown && l->reason.len && l->silent_ms <= MIRROR_REPORT_MS * 3 &&
        !str_eq(l->reason, l->finding))
        audit_finds(part, CHECK_STUCK, "the mirror cannot copy: %.*s", STR_ARG(l->reason));
    return 0;
}

int audit_behind(struct audit_part *part, struct err *err)
{
    const struct mirror_topic *t = part->topic;
    if (!part->placed || part->pair->to_java)
        return 0;
    struct peeked *next = need(arena_alloc(&part->audit->arena, (t->count + 1) * sizeof *next));
    for (size_t i = 0; i < t->count; i++) {
        const struct mirror_queue *q = t->queues[i];
        int64_t from = first_uncopied(q);
        part->lag.messages += later(q->source_end - from, 0);
        next[i] = (struct peeked){q, from < q->source_end ? from : -1};
    }
    if (peek_all(part, true, next, t->count, err))
        return -1;
    for (size_t i = 0; i < t->count; i++)
        if (next[i].offset >= 0)
            part->lag.ms = later(part->lag.ms, clock_wall_ms() - next[i].store_time);
    if (part->lag.ms >= BEHIND_MS)
        audit_finds(part, CHECK_BEHIND, "the copy lacks messages that broker %.*s stored %lld s ago",
                    STR_ARG(part->pair->from_side.broker), (long long)part->lag.ms / 1000);
    return 0;
}
