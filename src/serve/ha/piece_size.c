#include "serve/ha/piece_size.h"

static int64_t at_most(int64_t n, int64_t most)
{
    return n < most ? n : most;
}

void piece_size_sent(struct piece_size *p, int64_t offset, int64_t now_ms)
{
    if (offset == p->has) /* the time without anything to send says nothing about the link */
        p->since_ms = now_ms;
}

void piece_size_reported(struct piece_size *p, int64_t offset, int64_t now_ms)
{
    if (offset <= p->has)
        return;
    int64_t taken = at_most(offset - p->has, INT32_MAX);
    /* The size at most doubles: reports that were held up arrive together, and make a slow link look fast. */
    p->bytes = at_most(taken * PIECE_MS / (now_ms - p->since_ms + 1), 2 * p->bytes + PIECE_LEAST / 2);
    p->has = offset;
    p->since_ms = now_ms;
}

int64_t piece_size_max(const struct piece_size *p, const struct store_conf *conf)
{
    int64_t bytes = p->bytes;
    if (conf->haFlowControlEnable) /* the pauses between pieces are not measured */
        bytes = at_most(bytes, conf->maxHaTransferByteInSecond / (1000 / PIECE_MS));
    return at_most(bytes > PIECE_LEAST ? bytes : PIECE_LEAST, conf->haTransferBatchSize);
}
