/*
 * Answers to ReceiveMessage calls: each is a stream of messages, which ends with the time when the last one was sent.
 * The functions run on the event loop of the call.
 */
#ifndef CROCKET_SERVE_GRPC_RECEIVE_H
#define CROCKET_SERVE_GRPC_RECEIVE_H

#include "message/message.h"
#include "serve/grpc/consume/renewal.h"

/* Checked fields of a ReceiveMessage request. */
struct receive_args {
    const struct pb_receive_message_request *request;
    struct str topic, group, broker_name;
    int64_t poll_ms, invisible_ms;
};

/* The consumer that receives messages, with copies of the data that its answer needs. */
struct receiver {
    struct grpc_face *face;
    struct net_ref to;
    bool renew, takes_crc32;
    bool needs_ok; /* also without messages, or it would stay at an address that its route has lost */
    struct str topic, group, client_id, broker_name;
    struct str topic_name; /* name that the client uses, without the namespace */
    char *text;            /* memory of the strings above; NULL: out of memory */
};

struct receiver receiver_new(const struct grpc_call *c, const struct receive_args *args);
void receiver_free(struct receiver *r);

/* Answers a ReceiveMessage call with the messages of a pop. tags: those that the consumer wants; null: all. */
void deliver_all(struct receiver *r, const struct pop_result *result, struct str tags, bool lite);
/* Answers it with the messages of any broker of the topic, and takes *r over. Returns false if out of memory. */
bool deliver_from_any(const struct grpc_call *c, const struct receiver *r, const struct pop_args *a);

/* Answers a ReceiveMessage call with a status and no messages. */
void receive_status(struct net_ref to, int32_t code, struct str text);
void receive_end(struct net_ref to);
/* Answers a ReceiveMessage call for which no messages were popped. no: why; NULL if the consumer no longer waits. */
void receive_nothing(struct net_ref to, const struct refusal *no);

#endif
