/* Records in the discard journal that a failover cuts messages off the log which producers may take for stored. */
#include "broker/discard/discard.h"
#include "broker/ha/unconfirmed.h"
#include "serve/ha/broker_server_int.h"

void journal_cut(struct broker_server *s, int64_t offset, bool may_be_acknowledged)
{
    struct broker *b = s->broker;
    bool got_status = offset < s->membership.status_end || offset < unconfirmed_status_end(b);
    const struct discard d = {
        .reason = DISCARD_FORCED,
        .log_offset = offset,
        .log_size = store_log_end(broker_store(b)) - offset,
        .detail = STR_LIT("cut off in a failover, and possibly acknowledged; see crocket admin listTrash")};
    if (may_be_acknowledged || got_status)
        discard_note_cut(b, &d);
}
