/*
 * A message of the application, to send or received: one block of memory with topic, body and properties, until those
 * outgrow it. A received body may stay in its response instead. References are counted, since the application may free a message while it is being sent.
 *
 * Threads: one at a time, but any thread may take and release references.
 */
#ifndef CROCKET_SDK_MESSAGE_H
#define CROCKET_SDK_MESSAGE_H

#include "message/message.h"
#include "sdk/error.h"
#include "sdk/queue.h"
#include <stdatomic.h>

struct property_list {
    char *data; /* NAME NUL VALUE NUL ... */
    size_t len, cap;
};

struct crocket_message {
    atomic_int users;
    size_t block_size;
    const char *topic, *body; /* each text is followed by a NUL byte */
    size_t size;
    struct page *page; /* has the body (net/page.h); NULL: the block has it */
    struct property_list properties;
    int32_t flag, sys_flag, reconsume_times;
    enum crocket_status status;
    bool is_batch;
    bool stored; /* the message was sent already: the next send gives it a new id */
    char id[33]; /* id of a message to send; if empty, the property UNIQ_KEY is the id */
    char offset_id[MSG_ID_MAX + 1];
    const crocket_queue *queue;
    const crocket_queue *chosen;    /* by the application, or NULL */
    const crocket_queue *stored_in; /* if the broker has forwarded the send after a move; otherwise NULL */
    int64_t queue_offset, physical_offset, born_ms, store_ms;
    struct msg_host born_host; /* host of the producer; only for received messages, like the next two members */
    int64_t prepared_offset;
    int32_t stored_size;       /* size of the stored record */
    char *recall_handle;       /* handle for recalling the message; NULL if it has none */
    int64_t stop;              /* see crocket_message_stop */
    char *problem;             /* reason why the message cannot be sent, or NULL */
    struct held_message *held; /* entry of the message in a consumer's queue (consumer/handle.c) */
    struct server *asked_by;   /* broker that asks how this half message's transaction ended; otherwise NULL */
    atomic_int said;           /* result that the application has reported, from any thread */
    _Atomic(char *) reason;    /* see crocket_message_set_reason; the consumer takes it when it reads the result */
};

/* Copies a message that a broker has delivered, with its body decompressed. Returns NULL when out of memory, or with
 * *damaged (may be NULL) if the body can never be decompressed. */
crocket_message *message_received(const struct msg *m, struct str broker_name, bool *damaged);
/* The same for a consumer. The delay of this delivery is left out, because the handler may set one for the next.
 * page: has the record, which cannot be decoded again afterwards; may be NULL. */
crocket_message *message_delivered(const struct msg *m, const crocket_queue *queue, struct page *page, bool *damaged);
/* Sets a property, also one that applications must not set. */
bool message_put(crocket_message *m, const char *name, struct str value);
static inline bool message_is_received(const crocket_message *m)
{
    return m->stored_size > 0;
}
/* Begins to load a message that is handled next into the processor's cache. Reading its size would wait for that, so it is
 * taken to be as large as the one before. */
static inline void message_prefetch(const crocket_message *next, const crocket_message *before)
{
    enum { CACHE_LINE = 64, MOST_BYTES = 2048 };
    for (size_t at = 0; at < before->block_size && at < MOST_BYTES; at += CACHE_LINE)
        __builtin_prefetch((const char *)next + at);
}
/* The same for the members that a result is written to. */
static inline void message_prefetch_head(const crocket_message *m)
{
    enum { CACHE_LINE = 64 };
    for (size_t at = 0; at < sizeof *m; at += CACHE_LINE)
        __builtin_prefetch((const char *)m + at, 1);
}

/* What a producer has to know of a message's properties. The texts belong to the message. */
struct message_traits {
    const char *sharding_key, *lite_topic; /* NULL: none */
    bool has_keys, has_wait, is_reply;
    bool are_harmless; /* all that are sent: see msg_property_may_be_packed */
};
struct message_traits message_traits(const crocket_message *m);
/* Appends the properties for sending. If a received message is sent again, the properties that RocketMQ has added are
 * left out. */
void message_write_properties(const crocket_message *m, struct buf *out);
/* Gives the message an id, unless it is sent again after a failure. */
void message_name(crocket_message *m);

#endif
