/*
 * A day of a few consumers of one group, and what is known of each message: every sighting is checked here, at once.
 */
#ifndef CROCKET_TESTS_DELIVERIES_DAY_H
#define CROCKET_TESTS_DELIVERIES_DAY_H

#include "client.h"

enum {
    CONSUMERS = 3,
    MESSAGES = 6,
    HELD_MAX = 32,
    INVISIBLE_MS = 15000, /* of messages that are not renewed */
    LOST_MS = 5000,       /* what arrives so soon before a connection breaks is not renewed */
    POLL_MS = 5000,
};

enum kind { NORMAL, ORDERED, LITE, KINDS };
extern const char *const day_topics[KINDS], *const day_groups[KINDS], *const day_lite_topics[2];

struct message {
    int deliveries;
    bool acked, buried;
    int64_t free_ms; /* others may get it from then on; INT64_MAX: its consumer has it */
    int holder;      /* -1: none */
};

struct held {
    int id, attempt;
    bool renewed;
    int64_t got_ms;
    char handle[300], lite_topic[16];
};

struct one {
    struct consumer c;
    struct held held[HELD_MAX];
    int count;
    bool hangs, has_no_telemetry;
    int64_t asked_ms;
};

struct day {
    struct server s;
    enum kind kind;
    int attempts;
    struct message messages[MESSAGES];
    struct one consumers[CONSUMERS];
    int names; /* consumers that there were */
};

struct pb_resource day_topic(const struct day *d);
struct pb_resource day_group(const struct day *d);
/* Nobody has got the message since, not even the same consumer. */
bool has_last_delivery(const struct day *d, const struct held *h);

void one_begin(struct day *d, struct one *o); /* with a new id */
void one_sign_on(struct day *d, struct one *o, const char *id);
void one_subscribe_lite(struct day *d, struct one *o);
/* Waits for the answer to a call. */
int one_status(struct day *d, struct one *o, struct call *call, const struct pb_type *t);

void one_receive(struct day *d, struct one *o, bool renew);
/* A message that the consumer could deal with now; -1: none. */
int one_pick(struct day *d, const struct one *o);
void one_acknowledge(struct day *d, struct one *o, int i);
/* The listener has failed: the message is to come again after a while, and with it those that have to wait for it. */
void one_put_off(struct day *d, struct one *o, int i);
/* As the SDKs do with a message whose last attempt has failed. */
void one_bury(struct day *d, struct one *o, int i);

#endif
