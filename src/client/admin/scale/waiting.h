/*
 * Messages that a broker will store later: delayed and timed ones, half messages, and popped ones that are not
 * acknowledged. These numbers are for display, and work with any broker. What may leave a broker is counted as in leaving.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_WAITING_H
#define CROCKET_CLIENT_ADMIN_WAITING_H

#include "client/client.h"
#include "client/route.h"

struct rmq_timed {
    struct str topic;
    int64_t count;
};
/* Waiting messages of all topics. */
struct rmq_waiting {
    int64_t delayed;         /* messages with a delay level */
    int64_t transactions;    /* half messages after the offset up to which all are committed or rolled back */
    int64_t popped;          /* pop records, from the oldest one that is not acknowledged */
    struct rmq_timed *timed; /* messages with a delivery time */
    size_t timed_count;
};
int rmq_waiting(struct rmq_client *c, const char *address, struct rmq_waiting *out, struct err *err);

/* Counts the waiting messages of one topic, and those that its groups will retry. Java's brokers do not tell the
 * topics, so all their waiting messages count, except timed ones of other topics. */
int rmq_waiting_of(struct rmq_client *c, const char *address, struct str topic, const struct str *groups,
                   size_t group_count, int64_t *count, struct err *err);
/* Adds to *count the messages of a topic that one group will retry. */
int rmq_add_retries(struct rmq_client *c, const char *address, struct str topic, struct str group, int64_t *count,
                    struct err *err);

#endif
