/*
 * An operator's order takes a range from each group and queue. They are collected here, and become one record for each
 * topic and reason when the order ends. Orders that are carried out at the same time end together.
 */
#include "broker/discard/discard_int.h"

#include "base/array.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_consumers.h"
#include <stdlib.h>

static bool collect(struct discard_order *o, const struct discard *d)
{
    struct discard copy = *d;
    if (!discard_ranges_take(d->group) || !ARRAY_ROOM(o->ranges, &o->cap, o->count + 1))
        return false;
    struct str *texts[] = {&copy.topic, &copy.group, &copy.detail};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        if (texts[i]->len && (*texts[i] = arena_str(&o->texts, *texts[i])).ptr == NULL)
            return false;
    o->ranges[o->count++] = copy;
    o->added_ms = clock_mono_ms();
    return true;
}

void discard_order_add(struct broker *b, const struct discard *d)
{
    struct discards *j = b->discards;
    pthread_mutex_lock(&j->ordering);
    bool collected = collect(&j->order, d);
    pthread_mutex_unlock(&j->ordering);
    if (!collected)
        discard_note(b, d);
}

void discard_order_each_in(struct broker *b, struct str topic, struct str group, int32_t queue_id,
                           void (*fn)(void *arg, const struct discard_record *r), void *arg)
{
    struct discards *j = b->discards;
    pthread_mutex_lock(&j->ordering);
    for (size_t i = 0; i < j->order.count; i++) {
        const struct discard *d = &j->order.ranges[i];
        if (d->queue_id == queue_id && str_eq(d->group, group) && str_eq(d->topic, topic))
            fn(arg, &(struct discard_record){*d, .count = d->to - d->from});
    }
    pthread_mutex_unlock(&j->ordering);
}

/* ---- making records ---- */

/* Compares what tells records apart. A skip is taken back group by group, so its record has only one. */
static int compare_records(const struct discard *a, const struct discard *b)
{
    int order = str_cmp(a->topic, b->topic);
    order = order ? order : (int)a->reason - (int)b->reason;
    order = order ? order : str_cmp(a->detail, b->detail);
    return order || a->reason != DISCARD_SKIPPED ? order : str_cmp(a->group, b->group);
}

static int compare_queues(const struct discard *a, const struct discard *b)
{
    int order = compare_records(a, b);
    order = order ? order : str_cmp(a->group, b->group);
    return order ? order : (a->queue_id > b->queue_id) - (a->queue_id < b->queue_id);
}

static int compare_ranges(const void *x, const void *y)
{
    const struct discard *a = x, *b = y;
    int order = compare_queues(a, b);
    return order ? order : i64_order(&a->from, &b->from);
}

struct packing {
    struct broker *b;
    struct discard_record record; /* without its ranges */
    struct buf ranges;
    struct discard last;
    size_t count; /* of ranges */
    bool failed;
};

static void end_record(struct packing *p)
{
    if (p->count == 1)
        discard_note(p->b, &p->last);
    else if (p->count > 1)
        p->failed |=
            !buf_ok(&p->ranges) || !discard_note_order(p->b, &p->record.what, buf_str(&p->ranges), p->record.count);
    buf_clear(&p->ranges);
    p->count = 0;
}

static void pack(struct packing *p, const struct discard *d)
{
    if (p->count && (compare_records(&p->last, d) != 0 || p->ranges.len >= DISCARD_RANGES_BYTES))
        end_record(p);
    if (p->count == 0)
        p->record = (struct discard_record){{d->reason, d->kind, d->topic, .group = d->group, .detail = d->detail}};
    else if (!str_eq(p->last.group, d->group))
        p->record.what.group = STR_NULL;
    discard_ranges_add(&p->ranges, d, p->count++ ? &p->last : NULL);
    p->record.count += d->to - d->from;
    p->last = *d;
}

bool discard_order_of(struct broker *b, const struct discard *ranges, size_t count)
{
    struct packing p = {b};
    for (size_t i = 0; i < count; i++)
        if (discard_ranges_take(ranges[i].group))
            pack(&p, &ranges[i]);
        else
            discard_note(b, &ranges[i]);
    end_record(&p);
    buf_free(&p.ranges);
    return !p.failed;
}

/* The beginning of a range, up to where the journal either has all of it or none. */
struct first_part {
    struct discard range;
    int64_t recorded_to;
};

static void limit_part(void *arg, const struct discard_record *r)
{
    struct first_part *p = arg;
    const struct discard *d = &r->what;
    if (r->state == DISCARD_RECOVERED || d->reason != p->range.reason || d->kind != p->range.kind ||
        d->to <= p->range.from)
        return;
    if (d->from <= p->range.from)
        p->recorded_to = d->to;
    else if (d->from < p->range.to)
        p->range.to = d->from;
}

/* An order that is repeated counts each message once. */
static void pack_unrecorded(struct packing *p, struct discard d)
{
    if (p->count && compare_queues(&p->last, &d) == 0 && p->last.to > d.from)
        d.from = p->last.to;
    while (d.from < d.to) {
        struct first_part part = {d};
        discard_each_in(p->b, d.topic, d.group, d.queue_id, limit_part, &part);
        if (part.recorded_to == 0)
            pack(p, &part.range);
        d.from = part.recorded_to ? part.recorded_to : part.range.to;
    }
}

static bool record_all(struct broker *b, struct discard_order *o)
{
    struct packing p = {b};
    qsort(o->ranges, o->count, sizeof *o->ranges, compare_ranges);
    for (size_t i = 0; i < o->count; i++)
        pack_unrecorded(&p, o->ranges[i]);
    end_record(&p);
    buf_free(&p.ranges);
    return !p.failed;
}

bool discard_order_end(struct discards *j, int64_t idle_ms)
{
    struct discard_order *o = &j->order;
    pthread_mutex_lock(&j->ordering);
    bool ended = o->count == 0 || (clock_mono_ms() - o->added_ms >= idle_ms && record_all(j->b, o));
    if (ended)
        discard_order_free(o);
    pthread_mutex_unlock(&j->ordering);
    return ended;
}

void discard_order_free(struct discard_order *o)
{
    free(o->ranges);
    arena_free(&o->texts);
    *o = (struct discard_order){0};
}
