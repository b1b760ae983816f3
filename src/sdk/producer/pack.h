/*
 * A pack is a batch that the application has not asked for: messages that are sent at about the same time share a
 * request, since a request costs as much as several messages. Each has to be stored exactly as it would be alone, also
 * by Java's brokers, which check and complete single messages only. So a message is packed only if
 *
 *   all its properties are known to be harmless                       msg_property_may_be_packed
 *   one of its kind was stored alone in the topic                     a compaction topic refuses messages without keys,
 *                                                                     and a proxy checks the type of a topic
 *   the broker has said what it adds to a single message              the pack has that in each entry
 *
 * Messages with different sharding keys share a pack if they have the same queue. Only the producer maps keys to
 * queues: brokers and proxies go by the queue in the request. Such a request has no key of its own, which would replace
 * those of its messages. So Java's proxy refuses it for a FIFO topic, and the keys are then kept apart for a while.
 *
 * The broker stores a pack as single messages, or nothing of it. A stream topic is the exception: there a pack may be one
 * record (stream.h). Only Crocket's brokers have such topics, and they complete every message, so only the first
 * condition applies.
 *
 * Threads: the event loop, unless noted.
 */
#ifndef CROCKET_SDK_PRODUCER_PACK_H
#define CROCKET_SDK_PRODUCER_PACK_H

#include "base/map.h"
#include "sdk/core/server.h"
#include "wire/remoting/headers/headers_client.h"

struct attempt;
struct message_traits;
struct pack;
struct route_sending;
struct send;
struct submission;
struct submissions;

enum { PACK_MESSAGES_MAX = 128, PACK_BYTES_MAX = 256 * 1024 };

/* ---- rules, requests and responses (pack.c) ---- */

/* Returns one bit, which is the same for messages that brokers and proxies accept in the same topics. Threads: any. */
uint8_t pack_kind(const struct message_traits *traits);
/* Appends the properties with which a message is sent, alone or in a pack. Threads: any. */
void pack_write_properties(const crocket_message *m, bool has_wait, struct buf *out);
/* Returns whether the message itself allows packing. Threads: any. */
bool pack_suits(const struct send *s);
/* Returns whether it can be in a pack without a send of its own, and fills the members that a pack needs. Threads: any. */
bool pack_suits_submission(const crocket_producer *p, struct submission *one, const struct message_traits *traits);
/* Returns whether a message of this kind can be in a pack for the server. */
bool pack_admits_kind(const struct route_sending *topic, const struct server *server, uint8_t kind);
/* Returns whether s can be in the request of the attempt, which may be its own. */
bool pack_admits(const struct attempt *a, const struct send *s);
size_t pack_bytes(const struct send *s);
/* What a request can still take. */
struct pack_room {
    size_t messages, bytes;
};
/* Deducts the message from the room. Returns false if it does not fit. */
bool pack_room_take(struct pack_room *room, const struct send *s);
/* Takes note of a response that says "stored". */
void pack_learn(const struct send *s, const struct attempt *a, const struct rem_command *answer);
void pack_learn_stamp(struct server *server, const struct rem_command *answer);

struct pack_request {
    struct send_req header;
    struct buf properties, body, stamp;
    struct rem_stall stall; /* see attempt_stall */
};
/* Builds the request with n messages for the queue and broker of the first one's attempt, and sets a->born_ms and
 * a->is_one_record. Returns false when out of memory. The messages of a sequence have to be adjacent. */
bool pack_request_make(struct pack_request *r, struct attempt *a, const struct send *const *sends, size_t n);
/* The same for submissions. tag: that of all of them, if they are to be one batch of a stream topic; otherwise NULL. */
bool pack_request_of_submissions(struct pack_request *r, struct attempt *a, const struct submission *items, size_t n,
                                 const char *tag);
/* Sends and frees the request. done is called as by server_ask. */
void pack_request_send(struct pack_request *r, struct server *server, int64_t until_ms, rem_done_fn done, void *arg);

/* Where the messages of a pack are stored. Valid as long as the response. */
struct pack_places {
    bool known;
    struct send_resp place;
    struct str ids;
    int64_t first_offset;
};
void pack_places_read(struct pack_places *p, const struct rem_command *answer); /* answer may be NULL */
/* Returns the place of the message at this position of the attempt's request, or NULL if the response has none. */
const struct send_resp *pack_place_at(struct pack_places *p, const struct attempt *a, size_t position);

/* The response to a request of submissions that has not been split. */
struct pack_success {
    const struct rem_command *answer;
    const struct pack_places *places;
    size_t count;
    int64_t asked_us; /* from when the broker's latency counts */
    int64_t mean_us;  /* when the messages began, on average */
};
/* Prepares the submissions for submissions_report. Returns false if they need sends, as this is no plain success. */
bool pack_note_success(struct submissions *all, struct attempt *as_one, const struct pack_success *s);

/* ---- collecting the messages of each queue (collect.c) ---- */

/* The packs of a producer. */
struct packs {
    struct map newest;    /* the last pack of each queue, by the address of the queue */
    struct pack *last;    /* the one of them that was opened last, which a run finds without the map; or NULL */
    struct list due;      /* those that leave at the end of the round */
    struct list wide;     /* those that wait for their turn under a wide load, oldest first */
    struct list others;   /* those that wait for a response, or are in flight */
    size_t sent;          /* how many are in flight */
    struct net_task task; /* runs at the end of the round */
    bool posted;
    struct net_timer next_round; /* runs while batches of stream topics are left in `due` */
    size_t closed;               /* how many of `due` take no more messages */
    int64_t in_flight;           /* messages of the producer, when it took the last submission */
};

void packs_init(struct packs *all);
/* Returns whether the producer has a high load that is spread over many queues, as of many topics. */
bool packs_are_wide(const struct packs *all);
/* Has the attempt leave with others. Returns false if it has to leave alone. */
bool pack_take(struct attempt *a);
/* The same for a submission and its first attempt, which is copied. Returns false if the message needs a send. */
bool pack_take_submission(const struct attempt *first, struct route_sending *topic, const struct submission *one);
/* Sends what is collected for the queue, so that a message that leaves alone does not overtake it. */
void pack_flush(struct packs *all, const crocket_queue *queue);
/* Separates packs from a producer that is freed. */
void packs_forget(struct packs *all, struct net_loop *loop);

#endif
