/* Returns the messages that a pop would get, without taking them: no checkpoint is written and no offset moves. */
#include "broker/counts/stats.h"
#include "broker/group/consume_check.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/retry_owner.h"
#include "os/host.h"
#include "os/mapping.h"
#include "store/read/singles.h"

enum {
    BODY_MAX = 4 << 20,
    RETRIES_FIRST_PERCENT = 20 /* as in Java, which does not use popFromRetryProbability here */
};

struct peek {
    struct broker *b;
    uint32_t wanted;
    struct pop_peeked *out;
};

static bool is_full(const struct peek *p)
{
    return p->out->count >= p->wanted || p->out->records.len >= BODY_MAX;
}

static void read_from(const struct peek *p, struct cq *q, int64_t start, struct get_result *r)
{
    const struct store_conf *conf = p->b->store_conf;
    uint32_t most = (uint32_t)conf->maxTransferCountOnMessageInMemory, left = p->wanted - p->out->count;
    const struct singles_request rq = {q, start, left < most ? left : most,
                                       (uint32_t)conf->maxTransferBytesOnMessageInMemory};
    store_get_singles(p->b->store, &rq, true, r);
}

/* Returns the offset where a pop would begin. */
static int64_t position(struct broker *b, struct pop_group *g, const struct cq *q, int32_t id)
{
    int64_t committed = offset_query(b->offsets, g->group, g->topic, id);
    struct pop_queue *popped = pop_group_queue(g, id, false);
    if (committed < 0)
        committed = cq_min(q);
    return popped ? pop_queue_start(popped, committed) : committed;
}

static void peek_queue(struct peek *p, struct topic *t, struct pop_group *g, int32_t id)
{
    struct cq *q = topic_queue(p->b->topics, t, id);
    struct get_result r;
    if (q == NULL)
        return;
    int64_t start = position(p->b, g, q, id), behind = cq_max(q) - start;
    p->out->rest += behind > 0 ? behind : 0;
    if (is_full(p))
        return;
    read_from(p, q, start, &r);
    /* A peek moves no offset, so it may look behind a gap without a record in the discard journal. */
    for (bool first = true; r.gap.why != READ_FOUND || (first && r.status == GET_OFFSET_OVERFLOW_BADLY);
         first = false) {
        start = r.next_offset;
        store_release(p->b->store, &r);
        read_from(p, q, start, &r);
    }
    if (r.status == GET_FOUND) {
        size_t before = p->out->records.len;
        bool copied = true;
        for (uint32_t i = 0; copied && i < r.n_ranges; i++)
            copied = mapping_copy(&p->out->records, r.ranges[i].map, r.ranges[i].len);
        if (copied)
            p->out->count += r.count;
        else
            p->out->records.len = before;
    }
    store_release(p->b->store, &r);
}

static void peek_topic(struct peek *p, struct topic *t, struct pop_group *g, uint32_t first)
{
    int queues = t ? atomic_load_explicit(&t->read_queues, memory_order_relaxed) : 0;
    for (int i = 0; i < queues; i++)
        peek_queue(p, t, g, (int32_t)((first + (uint32_t)i) % (uint32_t)queues));
}

static void peek_retries(struct peek *p, struct pop_group *g, uint32_t first)
{
    for (enum pop_kind kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++) {
        struct pop_group *retry = g->retry[kind];
        /* A peek has no filter that would leave out the other group's retries. */
        if (!p->b->conf->enableRetryTopicV2 || !retry_is_shared(p->b, retry->topic, g->group))
            peek_topic(p, topic_find(p->b->topics, retry->topic), retry, first);
    }
}

static void peek(struct peek *p, struct topic *t, struct pop_group *g, int32_t queue_id)
{
    uint16_t dice;
    host_random(&dice, sizeof dice);
    uint32_t first = dice % 100;
    bool retries_first = first < RETRIES_FIRST_PERCENT;
    if (retries_first)
        peek_retries(p, g, first);
    if (queue_id < 0)
        peek_topic(p, t, g, first);
    else
        peek_queue(p, t, g, queue_id);
    if (!retries_first && !is_full(p))
        peek_retries(p, g, first);
}

bool pop_peek(struct broker *b, const struct caller *c, const struct pop_args *a, struct pop_peeked *out,
              struct refusal *no)
{
    if (!consume_may(b, c, MAY_SUB, a->topic, a->group, no))
        return false;
    struct topic *t = topic_find(b->topics, a->topic);
    struct pop_group *g = pop_check(b, t, a, "peeking", no);
    if (g == NULL)
        return false;
    *out = (struct pop_peeked){0};
    struct peek p = {.b = b, .wanted = a->max_count > 0 ? (uint32_t)a->max_count : 0, .out = out};
    peek(&p, t, g, a->queue_id);
    if (!buf_ok(&out->records))
        out->count = 0;
    if (out->count > 0) {
        pop_count(b, g, POP_GOT_NUMS, out->count);
        pop_count(b, g, POP_GOT_SIZE, (int64_t)out->records.len);
        stats_add(b->loops[0]->gets, out->count);
    }
    return true;
}
