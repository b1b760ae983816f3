/* Records in the discard journal that a failover cuts messages off the log which producers may take for stored. */
#include "broker/discard/discard.h"
#include "broker/ha/unconfirmed.h"
#include "os/mapping.h"
#include "serve/ha/broker_server_int.h"
#include "store/replica.h"

enum { PART = 32 << 20 }; /* larger than any record */

/* Retries have the property too, but their consumers wait for the replicas. */
static bool skips_replicas(const struct msg *m)
{
    return m->reconsume_times == 0 && str_ieq(msg_property(m->properties, STR_LIT(MSG_PROP_WAIT)), STR_LIT("false"));
}

/* Returns the length of the whole records and the unused end of a file at the beginning, up to a message with WAIT=false. */
static size_t awaited_length(const struct buf *part)
{
    struct msg_view v;
    size_t at = 0;
    while (at < part->len) {
        enum msg_decode_status status = msg_decode(part->data + at, part->len - at, &v);
        if (status == MSG_BLANK)
            return at + v.size;
        if (status != MSG_OK || skips_replicas(&v.m))
            break;
        at += v.size;
    }
    return at;
}

/* Returns whether the log has a message with WAIT=false from this offset on, or cannot be read. */
static bool may_have_unawaited(struct store *s, int64_t offset)
{
    struct buf part = {0};
    struct store_range r;
    for (size_t n = 1; n && store_copy(s, offset, PART, true, &r) == COPY_FOUND; offset += (int64_t)n) {
        buf_clear(&part);
        n = mapping_copy(&part, r.map, r.len) ? awaited_length(&part) : 0;
        store_range_release(&r);
    }
    buf_free(&part);
    return offset < store_log_end(s);
}

void journal_cut(struct broker_server *s, int64_t offset, bool may_be_acknowledged)
{
    struct broker *b = s->broker;
    bool got_status = offset < s->membership.status_end || offset < unconfirmed_status_end(b);
    const struct discard d = {
        .reason = DISCARD_FORCED,
        .log_offset = offset,
        .log_size = store_log_end(broker_store(b)) - offset,
        .detail = STR_LIT("cut off in a failover, and possibly acknowledged; see crocket admin listTrash")};
    if (may_be_acknowledged || got_status || may_have_unawaited(broker_store(b), offset))
        discard_note_cut(b, &d);
}
