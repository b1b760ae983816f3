/* Where a command sends its messages, and what it prints of them. */
#ifndef CROCKET_CLI_MESSAGES_SENDER_H
#define CROCKET_CLI_MESSAGES_SENDER_H

#include "base/map.h"
#include "client/message/draft.h"

#include <stdbool.h>

enum { SENDER_TOGETHER_MAX = 128, SENDER_TOGETHER_BYTES = 256 * 1024 }; /* limits of one request */

struct sender {
    struct rmq_client client;
    struct rmq_draft draft;
    const char *topic;
    const char *address, *broker; /* send only to this broker; NULL: to all */
    int64_t queue;                /* send only to queues with this id; -1: to all */
    bool by_key;                  /* also list queues without a master, so that each key keeps its queue */
    bool quiet, json, is_terminal;
    struct rmq_queue *queues;
    size_t queue_count, next;
    int64_t route_ms;      /* when the queues were found */
    struct map stamps;     /* what each broker adds to a single message, by address and topic: NUL-terminated texts */
    uint64_t sent, unsafe; /* unsafe: stored with fewer guarantees than configured, for example not on a slave */
    char status[32];       /* status of the last message that was stored with fewer guarantees */
};

/* Returns what becomes of the draft's messages if they do not enter their queue at once, such as "delayed"; otherwise NULL. */
const char *sender_waiting_text(const struct sender *s);
int sender_find_queues(struct sender *s, struct err *err);
/* Sends these texts in their order, except empty ones. Many of them share requests. */
int sender_send(struct sender *s, const struct str *texts, size_t n, struct err *err);

/* ---- single requests, which are not repeated. They count and print the messages that are stored ---- */

int sender_send_to(struct sender *s, const struct rmq_queue *q, const struct msg_batch_entry *m, int32_t sys_flag,
                   struct err *err);
/* Returns whether the broker has stored a single message of the topic. That shows whether the topic takes such messages, which
 * RocketMQ's brokers do not check in a batch, and what the broker adds to them. */
bool sender_may_batch(const struct sender *s, const struct rmq_queue *q);
int sender_send_batch(struct sender *s, const struct rmq_queue *q, const struct msg_batch_entry *all, size_t n,
                      struct err *err);

/* ---- the end ---- */

/* Waits until the name servers list a topic that the broker has just created, as the next command of a script may read
 * it at once. */
void sender_wait_for_route(struct sender *s);
/* Returns 1, and says why, if messages are stored less safely than configured; otherwise 0. */
int sender_judge(const struct sender *s);
void sender_free(struct sender *s);

#endif
