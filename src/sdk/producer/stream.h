/*
 * On a stream topic, a request whose messages all have the same tag is one compressed batch, which the broker stores as
 * one record (message/inner_batch.h). Any other request is a plain pack, and so is one whose bodies are compressed
 * already. No tag counts as a tag of its own.
 *
 * The batch carries the tag, because RocketMQ's broker filters by the record. Each message has it too, because Java's
 * client filters by the message.
 *
 * Compressing a full window at once would keep the event loop from its responses. So a round compresses only about
 * STREAM_ROUND_BYTES, and further batches stay due for the next one.
 *
 * A broker that refuses a batch for good has stored nothing. Its messages are then sent again without losing a try, and
 * the topic gets plain packs for a while.
 *
 * Threads: the event loop.
 */
#ifndef CROCKET_SDK_PRODUCER_STREAM_H
#define CROCKET_SDK_PRODUCER_STREAM_H

#include "sdk/core/routes.h"
#include "sdk/message.h"

struct pack_request;

enum { STREAM_MESSAGES_MAX = 1024 }; /* of one batch; PACK_BYTES_MAX limits its size, and so the time to compress it */
enum { STREAM_ROUND_BYTES = 200 * 1024 }; /* less than a full batch, which takes about a millisecond */

bool stream_takes_batches(const struct route_sending *topic, struct core *core);
void stream_note_refusal(struct route_sending *topic, struct core *core);

/* Returns "" if the message has no tag. The text belongs to the message. */
const char *stream_tag_of(const crocket_message *m);
/* Returns the tag of the batch that begins with this message; NULL if the topic takes no batches. */
static inline const char *stream_first_tag(const struct route_sending *topic, struct core *core,
                                           const crocket_message *m)
{
    return topic->is_stream && stream_takes_batches(topic, core) ? stream_tag_of(m) : NULL;
}
/* Returns whether a request of `count` messages has to leave without m, which has another tag. A request with fewer than
 * `worth` messages is not worth that, and becomes a plain pack instead: *tag is then NULL. */
bool stream_ends_before(const char **tag, size_t count, size_t worth, const crocket_message *m);

/* Turns a request with n entries into one batch. If memory is short, its body stays uncompressed. */
void stream_make_batch(struct pack_request *r, const char *tag, size_t n);

#endif
