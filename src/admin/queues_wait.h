/* The wait of commands between making new queues readable and sending messages to them (client/admin/new_queues.h). */
#ifndef CROCKET_ADMIN_QUEUES_WAIT_H
#define CROCKET_ADMIN_QUEUES_WAIT_H

#include "admin/admin_int.h"

#define OPT_QUEUES_WAIT                                                                                                \
    "w", "wait", "SECONDS", false, "seconds for clients to find new queues (default 35, or 55 if a group broadcasts)"

enum { QUEUES_WAIT_BY_RULE = -1 };

/* Reads --wait, or else sets QUEUES_WAIT_BY_RULE. */
int queues_wait_option(struct admin *a, int32_t *seconds, struct err *err);
/* Says what it waits for, and blocks until the consumers of these topics know their new queues. */
void queues_wait(struct admin *a, int32_t seconds, const struct str *topics, size_t count);

#endif
