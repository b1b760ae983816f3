/* What resendDeadLetters, "crocket resend" and "crocket drop" share: their dry run, and their warnings. */
#ifndef CROCKET_ADMIN_GROUP_DEAD_LETTER_COMMAND_H
#define CROCKET_ADMIN_GROUP_DEAD_LETTER_COMMAND_H

#include "admin/admin_int.h"
#include "client/admin/dead_selection.h"

/* Like rmq_dead_prepare, but fails for a group that has never had a dead letter. */
int dead_letters_prepare(struct admin *a, struct dead_order *o, struct err *err);
int dead_letters_run(struct admin *a, struct dead_order *o, struct dead_result *out, struct err *err);

#endif
