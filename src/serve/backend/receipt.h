/*
 * Receipt handle of a received message: the handle of a pop (message/pop_handle.h), and the message's offset in the
 * commit log. Its lite topic, which may be empty, and renew_ms follow if they are needed. Thread-safe.
 */
#ifndef CROCKET_SERVE_BACKEND_RECEIPT_H
#define CROCKET_SERVE_BACKEND_RECEIPT_H

#include "base/arena.h"
#include "broker/pop_records/popped_message.h"
#include "message/pop_handle.h"

struct receipt {
    struct str topic, group; /* from the request; a receipt handle does not contain them */
    struct pop_handle pop;
    int64_t physical_offset; /* offset in the commit log; -1 if the handle does not have it */
    struct str lite_topic;   /* null if the message has no lite topic */
    int64_t given_time;      /* time of the pop in the client's handle; renewals change only the time in `pop` */
    /* See struct popped_message. The handle has it, so that it outlives the server that has delivered the message. */
    int64_t renew_ms;
};

/* Decodes a receipt handle. It has no topic and group, so the caller sets them. lite_topic: from the request, or null;
 * some requests of SDKs have it only in the handle. The strings of *out point into the arguments. */
bool receipt_read(struct str text, struct str lite_topic, struct receipt *out);
struct str receipt_write(struct arena *a, const struct receipt *r);
struct receipt receipt_copy(struct arena *a, const struct receipt *r); /* copies the strings too */
bool receipt_expired(const struct receipt *r);
/* Updates the receipt after the message's invisible time was changed. */
void receipt_changed(struct receipt *r, const struct pop_ack_result *now);
/* Returns the data with which the broker's services identify the message. It is allocated in the arena, but strings
 * point into `r`. */
struct popped_message receipt_message(struct arena *a, const struct receipt *r);

#endif
