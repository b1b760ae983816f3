/* Static topics: finds the segment of an offset, converts offsets, and checks a new mapping against the old one. */
#include "model/logic_queue.h"

#include <errno.h>

#define BROKER_PREFIX "__syslo__"

bool logic_queue_is_broker(struct str broker_name)
{
    return str_starts(broker_name, STR_LIT(BROKER_PREFIX));
}

struct str logic_queue_broker(struct arena *arena, struct str scope)
{
    bool global = str_eqz(scope, MAPPING_SCOPE_GLOBAL);
    const char *name = arena_printf(arena, BROKER_PREFIX "%.*s", STR_ARG(global ? str_skip(scope, 2) : scope));
    return name ? str_from(name) : STR_NULL;
}

const struct hosted_queue *logic_queue(const struct topic_queue_mapping *m, int32_t global_id)
{
    for (size_t i = 0; i < m->hosted_count; i++)
        if (m->hosted[i].global_id == global_id)
            return &m->hosted[i];
    return NULL;
}

const struct logic_queue_item *logic_queue_leader(const struct topic_queue_mapping *m, const struct hosted_queue *q)
{
    const struct logic_queue_item *last = q && q->item_count ? &q->items[q->item_count - 1] : NULL;
    return last && str_eq(last->bname, m->bname) ? last : NULL;
}

struct queue_holder logic_queue_holder(const struct topic_queue_mapping *m, const struct hosted_queue *q, bool physical)
{
    if (q == NULL || q->item_count == 0 || logic_queue_leader(m, q))
        return (struct queue_holder){STR_NULL, -1};
    const struct logic_queue_item *last = &q->items[q->item_count - 1];
    return (struct queue_holder){last->bname, physical ? last->queue_id : -1};
}

const struct hosted_queue *logic_queue_with(const struct topic_queue_mapping *m, int32_t queue_id)
{
    for (size_t i = 0; i < m->hosted_count; i++)
        for (size_t k = 0; k < m->hosted[i].item_count; k++)
            if (m->hosted[i].items[k].queue_id == queue_id && str_eq(m->hosted[i].items[k].bname, m->bname))
                return &m->hosted[i];
    return NULL;
}

int32_t physical_queue_open(const struct topic_queue_mapping *m, int32_t queue_id)
{
    int32_t other = -1;
    for (size_t i = 0; i < m->hosted_count; i++) {
        const struct logic_queue_item *s = logic_queue_leader(m, &m->hosted[i]);
        if (s && (other < 0 || s->queue_id == queue_id))
            other = s->queue_id;
        if (other == queue_id)
            break;
    }
    return other;
}

const struct logic_queue_item *segment_at(const struct hosted_queue *q, int64_t logical)
{
    const struct logic_queue_item *first = NULL;
    for (size_t i = q->item_count; i-- > 0;) {
        const struct logic_queue_item *s = &q->items[i];
        if (!segment_is_placed(s))
            continue;
        if (logical >= s->logic_offset)
            return s;
        first = s;
    }
    return first;
}

const struct logic_queue_item *segment_after(const struct hosted_queue *q, const struct logic_queue_item *s)
{
    const struct logic_queue_item *next = s + 1;
    return next < q->items + q->item_count && segment_is_placed(next) ? next : NULL;
}

/* Adds without overflow, as clients and other brokers may send any number. Neither number is negative. */
static int64_t add_capped(int64_t a, int64_t b)
{
    return a > INT64_MAX - b ? INT64_MAX : a + b;
}

int64_t segment_to_logical(const struct logic_queue_item *s, int64_t physical)
{
    return physical > s->start_offset ? add_capped(s->logic_offset, physical - s->start_offset) : s->logic_offset;
}

int64_t segment_to_physical(const struct logic_queue_item *s, int64_t logical)
{
    return logical < s->logic_offset ? s->start_offset - 1 : add_capped(logical - s->logic_offset, s->start_offset);
}

int64_t segment_to_physical_within(const struct logic_queue_item *s, int64_t logical)
{
    return logical < s->logic_offset ? s->start_offset : segment_to_physical(s, logical);
}

int64_t segment_to_logical_within(const struct logic_queue_item *s, int64_t physical)
{
    if (!segment_is_placed(s))
        return -1;
    bool beyond = s->end_offset >= s->start_offset && physical > s->end_offset;
    return segment_to_logical(s, beyond ? s->end_offset : physical);
}

int64_t segment_next_begin(int64_t logical_end, int64_t block)
{
    int64_t blocks = logical_end / block + 1;
    return (logical_end % block < block / 2 ? blocks : blocks + 1) * block;
}

/* ---- checks, with the error texts of Java ---- */

static int64_t end_of(const struct logic_queue_item *s)
{
    return s->end_offset >= s->start_offset ? add_capped(s->logic_offset, s->end_offset - s->start_offset)
                                            : s->logic_offset;
}

int logic_queue_check(const struct hosted_queue *q, struct err *err)
{
    const struct logic_queue_item *next = NULL;
    for (size_t i = q->item_count; i-- > 0;) {
        const struct logic_queue_item *s = &q->items[i];
        if (s->start_offset < 0 || s->gen < 0 || s->queue_id < 0)
            return err_set(err, EINVAL, "The field is illegal, should not be negative");
        if (s->bname.len == 0)
            return err_set(err, EINVAL, "The item of gen %d has no bname", s->gen);
        if (next && !segment_is_placed(s))
            return err_set(err, EINVAL, "The non-latest item has negative logic offset");
        if (next && s->gen >= next->gen)
            return err_set(err, EINVAL, "The gen does not increase monotonically");
        if (s->end_offset != -1 && s->end_offset < s->start_offset)
            return err_set(err, EINVAL, "The endOffset is smaller than the start offset");
        if (next && next->logic_offset != -1 && s->logic_offset >= next->logic_offset)
            return err_set(err, EINVAL, "The base logic offset does not increase monotonically");
        if (next && next->logic_offset != -1 && end_of(s) >= next->logic_offset)
            return err_set(err, EINVAL, "The max logic offset does not increase monotonically");
        next = s;
    }
    return 0;
}

static bool same_place(const struct logic_queue_item *a, const struct logic_queue_item *b)
{
    return str_eq(a->bname, b->bname) && a->queue_id == b->queue_id && a->start_offset == b->start_offset;
}

int logic_queue_check_follows(const struct hosted_queue *before, const struct hosted_queue *now, bool same_epoch,
                              struct err *err)
{
    if (before->item_count == 0)
        return 0;
    if (now->item_count == 0)
        return err_set(err, EINVAL, "The new item list is null or empty");
    /* Either list may lack segments: the first ones are removed when their messages are deleted. */
    for (size_t i = 0, k = 0; i < before->item_count && k < now->item_count;) {
        const struct logic_queue_item *old = &before->items[i], *new = &now->items[k];
        if (old->gen == new->gen &&
            (!same_place(old, new) || (old->logic_offset != -1 && old->logic_offset != new->logic_offset)))
            return err_set(err, EINVAL, "The item of gen %d of queue %d is immutable, and differs", old->gen,
                           now->global_id);
        i += old->gen <= new->gen;
        k += new->gen <= old->gen;
    }
    const struct logic_queue_item *old = &before->items[before->item_count - 1],
                                  *new = &now->items[now->item_count - 1];
    if (same_epoch && (old->gen != new->gen || !same_place(old, new)))
        return err_set(err, EINVAL, "The new leader is different but epoch equal");
    return 0;
}
