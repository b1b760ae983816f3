#include "broker/ha/marker.h"

#include "broker/broker_int.h"
#include "broker/loop/own_record.h"
#include "message/topic_names.h"

enum { MARKER_SIZE_MAX = 160 }; /* with IPv6 hosts and __CRC32# */

static void note_end(void *end, void *user, const struct put_result *r)
{
    *(int64_t *)end = r->status == PUT_OK ? r->end_offset : 0;
}

int64_t marker_append(struct broker *b)
{
    struct store_batch *batch = b->epochs && !store_not_writable(b->store) ? store_batch_new(b->store) : NULL;
    if (batch == NULL)
        return 0;
    int64_t end = 0;
    if (own_record_add(b, batch, STR_LIT(MARKER_TOPIC), STR_LIT(""), NULL))
        store_batch_commit(batch, note_end, &end);
    store_batch_free(batch);
    return end;
}

static void note_other(void *found, struct cq *q)
{
    *(bool *)found |= cq_next(q) > 0 && !str_eqz(cq_topic(q), MARKER_TOPIC);
}

bool markers_are_whole_log(struct broker *b)
{
    const struct cq *q = store_queue(b->store, STR_LIT(MARKER_TOPIC), 0, false);
    bool has_others =
        q == NULL || store_log_begin(b->store) > 0 || store_log_end(b->store) > cq_next(q) * MARKER_SIZE_MAX;
    if (!has_others)
        store_each_queue(b->store, note_other, &has_others);
    return !has_others;
}
