/* Where "crocket send" sends its messages, and what it prints of them. */
#ifndef CROCKET_CLI_SENDER_H
#define CROCKET_CLI_SENDER_H

#include "base/map.h"
#include "client/message/draft.h"

#include <stdbool.h>

struct sender {
    struct rmq_client client;
    struct rmq_draft draft;
    const char *topic;
    const char *address, *broker; /* send only to this broker; NULL: to all */
    int64_t queue;                /* send only to queues with this id; -1: to all */
    bool quiet, json;
    struct rmq_queue *queues;
    size_t queue_count, next;
    struct map stamps;     /* what each broker adds to a single message, by its address: NUL-terminated texts */
    uint64_t sent, unsafe; /* unsafe: stored with fewer guarantees than configured, for example not on a slave */
    char status[32];       /* status of the last message that was stored with fewer guarantees */
};

int sender_find_queues(struct sender *s, struct err *err);
/* Sends these texts in their order, except empty ones. Many of them share requests. */
int sender_send(struct sender *s, const struct str *texts, size_t n, struct err *err);

#endif
