/* The reset of a group as the plain command and the console report it. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_GROUP_RESET_H
#define CROCKET_CLIENT_ADMIN_GROUP_RESET_H

#include "client/admin/offset.h"

struct offset_move {
    struct message_queue queue;
    int64_t from, to; /* from is -1 if the group's offset is not known */
};

struct group_reset {
    struct offset_move *moves;
    size_t count;
    bool knows_offsets;     /* false: the group has none in the topic, or they could not be read */
    int64_t again, skipped; /* messages */
};

/* Resets the offsets. is_preview: the client holds changes back, so this finds the offsets that a reset would set. */
int rmq_reset_group(struct rmq_client *c, const struct rmq_reset *r, bool is_preview, struct group_reset *out,
                    struct err *err);
/* Skips only what a preview has counted: moves the group forward to its offsets, `ends`. r->time_ms is the time of the
 * preview, which counts instead for brokers that leave resets to the consumers (useServerSideResetOffset=false). */
int rmq_skip_group_to(struct rmq_client *c, const struct rmq_reset *r, const struct rmq_queue_offsets *ends,
                      struct group_reset *out, struct err *err);

#endif
