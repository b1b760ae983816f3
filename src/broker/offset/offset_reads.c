#include "broker/offset/offset_reads.h"

#include "broker/offset/consumer_offset_int.h"
#include "os/clock.h"
#include "store/queue/queue.h"
#include <stdlib.h>

enum { ASKED = NONE - 1 }; /* a value of `began` */

/* Returns false if out of memory. */
static bool take_filter(struct offset_entry *e, const struct offset_reads *r)
{
    if (r->expression.len == 0 ? e->filter == NULL
                               : e->filter && e->filter_is_sql == r->is_sql && str_eqz(r->expression, e->filter))
        return true;
    for (size_t i = 0; i < e->count; i++)
        e->queues[i].read_from = e->queues[i].read_to = 0;
    free(e->filter);
    e->filter = r->expression.len ? str_dupz(r->expression) : NULL;
    e->filter_is_sql = r->is_sql;
    return e->filter || r->expression.len == 0;
}

static void add_read(struct offset_queue *q, const struct offset_reads *r)
{
    bool is_apart = r->from > q->read_to || r->to < q->read_from;
    if (is_apart || r->from < q->read_from)
        q->read_from = r->from;
    if (is_apart || r->to > q->read_to)
        q->read_to = r->to;
    if (r->from < q->began)
        q->began = r->from;
}

void offset_set_members(struct offset_manager *m, offset_members_fn *fn, void *arg)
{
    m->members = fn;
    m->members_arg = arg;
}

/* While a group shuts down, its queues pass from member to member. That says nothing about their messages. */
static void note_repeat(struct offset_manager *m, struct str group, const struct cq *from, int64_t offset)
{
    const uint16_t members = m->members ? (uint16_t)m->members(m->members_arg, group) : 0;
    const struct offset_locked at = offset_lock_queue(m, group, cq_topic(from), cq_id(from), false);
    struct offset_queue *q = at.queue;
    if (q && q->committed == offset) {
        if (q->repeats == 0)
            q->moved_ms = clock_mono_ms();
        if (q->repeats == 0 || (members >= q->members && q->repeats < UINT8_MAX))
            q->repeats++;
        q->members = members;
    }
    offset_unlock(&at);
}

void offset_forget_repeats(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_locked at = {0};
    at.shard = offset_lock_entry(m, group, topic, false, &at.entry);
    for (size_t i = 0; at.entry && i < at.entry->count; i++)
        at.entry->queues[i].repeats = 0;
    offset_unlock(&at);
}

void offset_note_read(struct offset_manager *m, struct str group, const struct cq *q, const struct offset_reads *r)
{
    struct offset_locked at = offset_lock_queue(m, group, cq_topic(q), cq_id(q), true);
    if (at.queue && take_filter(at.entry, r))
        add_read(at.queue, r);
    const bool repeats = at.queue && r->from < at.queue->pulled && r->from == at.queue->committed;
    offset_unlock(&at);
    if (repeats)
        note_repeat(m, group, q, r->from);
}

static void set_began(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, true);
    if (at.queue)
        at.queue->began = offset;
    offset_unlock(&at);
}

void offset_note_begin(struct offset_manager *m, struct str group, const struct cq *q, int64_t offset)
{
    set_began(m, group, cq_topic(q), cq_id(q), offset);
}

void offset_note_asked(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    set_began(m, group, topic, queue_id, ASKED);
}

bool offset_was_asked(struct offset_manager *m, struct str group, const struct cq *q)
{
    struct offset_locked at = offset_lock_queue(m, group, cq_topic(q), cq_id(q), false);
    bool was = at.queue && at.queue->began == ASKED;
    offset_unlock(&at);
    return was;
}

struct offset_reads offset_reads_of(struct offset_manager *m, struct str group, const struct cq *q, struct arena *a,
                                    int64_t *began)
{
    struct offset_locked at = offset_lock_queue(m, group, cq_topic(q), cq_id(q), false);
    struct offset_reads r = {0};
    *began = at.queue && at.queue->began != ASKED ? at.queue->began : NONE;
    if (at.queue) {
        const char *filter = at.entry->filter;
        struct str copy = filter ? arena_str(a, str_from(filter)) : STR_NULL;
        if (filter == NULL || !str_is_null(copy))
            r = (struct offset_reads){at.queue->read_from, at.queue->read_to, copy, at.entry->filter_is_sql};
    }
    offset_unlock(&at);
    return r;
}
