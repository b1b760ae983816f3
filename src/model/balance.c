#include "model/balance.h"

void balance_write(struct jw *w, const struct balance *b)
{
    jw_begin_object(w);
    jw_members(w, JW("stored", b->stored), JW("ahead", b->ahead), JW("consumed", b->consumed), JW("inWork", b->in_work),
               JW("retries", b->retries), JW("deadLetters", b->dead), JW("unread", b->unread),
               JW("expired", b->expired), JW("discarded", b->discarded), JW("notRead", b->not_read));
    if (b->held)
        jw_members(w, JW("held", b->held), JW("heldBy", hold_name(b->held_by)));
    if (b->in_lanes)
        jw_ki64(w, "inLanes", b->in_lanes);
    if (b->is_incomplete)
        jw_kbool(w, "incomplete", true);
    jw_end_object(w);
}

void balance_add(struct balance *b, const struct json *j)
{
    b->stored += json_i64(j, "stored", 0);
    b->ahead += json_i64(j, "ahead", 0);
    b->consumed += json_i64(j, "consumed", 0);
    b->in_work += json_i64(j, "inWork", 0);
    b->retries += json_i64(j, "retries", 0);
    b->dead += json_i64(j, "deadLetters", 0);
    b->unread += json_i64(j, "unread", 0);
    b->expired += json_i64(j, "expired", 0);
    b->discarded += json_i64(j, "discarded", 0);
    b->not_read += json_i64(j, "notRead", 0);
    b->in_lanes += json_i64(j, "inLanes", 0);
    b->is_incomplete |= json_bool(j, "incomplete", false);
    b->held += json_i64(j, "held", 0);
    b->held_by = hold_of_both(b->held_by, hold_named(json_str(j, "heldBy")));
}
