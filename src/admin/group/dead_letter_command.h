/* Sends the dead letters of a group back to it, for resendDeadLetters and "crocket resend". */
#ifndef CROCKET_ADMIN_GROUP_DEAD_LETTER_COMMAND_H
#define CROCKET_ADMIN_GROUP_DEAD_LETTER_COMMAND_H

#include "admin/admin_int.h"
#include "client/admin/purge.h"
#include "client/message/query.h"

/* The caller sets the members up to `prints`. */
struct dead_letter_resend {
    struct admin *a;
    struct str group;
    struct str id; /* null: all that were stored since since_ms */
    int64_t since_ms;
    bool once; /* leaves out those that have been resent */
    bool purges;
    bool prints; /* a row for each */
    size_t sent, left_out;
    bool lacks_marks; /* a broker cannot tell which have been resent */
    int64_t purged;
    struct rmq_found *all; /* dead letters that are sent back together */
    size_t n;
    struct rmq_resent resent; /* of the present broker */
    struct purge_order order; /* for those that were sent back from it */
    int64_t end;              /* of those of the present queue, before the first one that the walk has passed over */
};

int dead_letters_resend(struct dead_letter_resend *r, struct err *err);

#endif
