/*
 * The group CID_RMQ_SYS_TRANS has the offsets up to which the half queue and the op queue are finished. A search passes
 * a half message because of another record: an op message, a commit, a newer copy, or an entry of the discard journal.
 * Its offsets stay in memory until those records are confirmed. Only then they are committed, and thereby saved and
 * copied by replicas.
 */
#include "base/log.h"
#include "broker/loop/undelivered.h"
#include "broker/loop/waiting.h"
#include "broker/offset/consumer_offset.h"
#include "broker/saved/confirmed.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"

#include <assert.h>

enum { ROOM_MS = 1000 };

struct cq *transaction_queue(struct broker *b, const char *topic)
{
    struct topic *t = topic_find(b->topics, str_from(topic));
    return t ? topic_queue(b->topics, t, 0) : NULL;
}

static int64_t committed(struct broker *b, struct cq *q)
{
    int64_t offset = offset_query(b->offsets, STR_LIT(TRANSACTION_GROUP), cq_topic(q), 0);
    return offset < 0 ? cq_min(q) : offset > cq_next(q) ? cq_next(q) : offset;
}

void transaction_progress_get(struct transactions *t, struct cq *half, struct cq *op, int64_t *half_next,
                              int64_t *op_next)
{
    const struct transaction_progress *p = &t->progress;
    *half_next = p->pending ? p->half : committed(t->b, half);
    *op_next = p->pending ? p->op : committed(t->b, op);
    /* Without an offset, half messages that a full disk takes could not be told from those of a queue that is new here. */
    if (!p->pending && *half_next < cq_max(half))
        offset_commit(t->b->offsets, STR_LIT(TRANSACTION_GROUP), cq_topic(half), 0, *half_next);
    if (*op_next < cq_min(op)) /* a lost op message costs a question */
        *op_next = cq_min(op);
}

/* Returns whether all discards are durable, after waiting about patience_ms for that. */
static bool await_discards(struct transactions *t, int64_t patience_ms)
{
    struct transaction_progress *p = &t->progress;
    for (;; patience_ms -= DISCARD_AGAIN_MS) {
        size_t left = 0;
        for (size_t i = 0; i < p->n_unrecorded; i++)
            if (!discard_pass(t->b, &p->unrecorded[i]))
                p->unrecorded[left++] = p->unrecorded[i];
        p->n_unrecorded = left;
        if (left == 0)
            arena_reset(&p->texts);
        if (left == 0 || patience_ms <= 0)
            return left == 0;
        thread_sleep_ms(DISCARD_AGAIN_MS);
    }
}

bool transaction_progress_room(struct transactions *t)
{
    return t->progress.n_unrecorded < TRANSACTION_UNRECORDED_MAX || await_discards(t, ROOM_MS);
}

static bool keep_text(struct arena *a, struct str *text)
{
    return text->len == 0 || (*text = arena_str(a, *text)).ptr;
}

bool transaction_progress_discard(struct transactions *t, const struct discard *d)
{
    struct transaction_progress *p = &t->progress;
    struct discard kept = *d;
    if (!transaction_progress_room(t) || !keep_text(&p->texts, &kept.real_topic) ||
        !keep_text(&p->texts, &kept.message_id) || !keep_text(&p->texts, &kept.detail))
        return false;
    if (!discard_pass(t->b, &kept))
        p->unrecorded[p->n_unrecorded++] = kept;
    return true;
}

void transaction_progress_commit(struct transactions *t, int64_t patience_ms)
{
    struct transaction_progress *p = &t->progress;
    struct broker *b = t->b;
    struct err err;
    if (!p->pending ||
        !(patience_ms ? progress_await(b, p->log_end, patience_ms) : progress_is_confirmed(b, p->log_end)))
        return;
    if (!await_discards(t, patience_ms))
        return;
    assert(p->n_unrecorded == 0); /* the journal has every half message that is passed without a decision */
    offset_commit(b->offsets, STR_LIT(TRANSACTION_GROUP), STR_LIT(TRANSACTION_HALF_TOPIC), 0, p->half);
    offset_commit(b->offsets, STR_LIT(TRANSACTION_GROUP), STR_LIT(TRANSACTION_OP_TOPIC), 0, p->op);
    if (p->stored && offset_save_changes(b->offsets, &err) < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    p->pending = p->stored = false;
}

int64_t transactions_oldest_waiting(struct broker *b)
{
    struct err err;
    struct cq *half = transaction_queue(b, TRANSACTION_HALF_TOPIC);
    int64_t offset = half ? committed(b, half) : 0;
    return offset_save_changes(b->offsets, &err) < 0 ? WAITING_UNKNOWN : undelivered_oldest(b->store, half, offset);
}
