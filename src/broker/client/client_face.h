/*
 * How the broker reaches a connected client, whatever its protocol: with notices, and with requests whose answer is
 * passed to a callback. The protocol server that registers the client provides this table of functions;
 * consumer_manager and producer_manager keep it with the client:
 *
 *   if (producer_of_client(b->producers, client_id, &to))
 *       to.face->push_reply(to.conn, &reply, pushed, op);
 *
 * Ownership: arguments are copied if they are needed after the call; answers are valid during done. Threads: any; no
 * function blocks. done runs exactly once, on any thread, perhaps before the function that sends the request returns.
 */
#ifndef CROCKET_BROKER_CLIENT_CLIENT_FACE_H
#define CROCKET_BROKER_CLIENT_CLIENT_FACE_H

#include "message/message.h"
#include "model/message_queue.h"
#include "model/refusal.h"
#include "net/conn.h"

struct client_face;

enum { CLIENT_SDK_VERSION = 413 }; /* library version 5.0.0, which RocketMQ's proxy reports for every SDK */
/* Field of a heartbeat that a broker sends for one of its SDKs: the SDK's address, written as a message id. */
#define CLIENT_SDK_ADDRESS "sdkAddress"

/* The connection of a client, and how to reach it. */
struct client_ref {
    struct net_ref conn;
    const struct client_face *face; /* NULL: the broker cannot reach the client */
};

struct client_field {
    struct str name, value;
};

/* Fields of an operator's request, or of the client's answer, that the broker does not know and passes on unchanged. */
struct client_extra {
    const struct client_field *fields;
    size_t field_count;
    struct str body;
};

/* ---- arguments ---- */

/* Request to a producer to commit or roll back a half message. */
struct transaction_question {
    /* The half message with the topic and queue id that its producer chose, and the offsets and store time of its
     * newest copy: each check stores the message again. */
    const struct msg *half;
    struct str broker_name;
};

struct offsets_told {
    struct str group, topic;
    /* Time or offset that the operator asked for: timestamp -1: end of the queue; offset -1: none. */
    int64_t timestamp, offset;
    bool is_force;
    const struct queue_offset *queues;
    size_t queue_count;
    /* Of the client and of the operator's tool: C++ clients expect the offsets in another format. */
    uint8_t language, tool_language;
};

struct reply_push {
    const struct msg *m; /* the reply; its store time is set to the present time */
    struct str producer_group, default_topic;
    int32_t default_topic_queue_nums;
    bool unit_mode;
    struct str born_host, store_host; /* as HOST:PORT */
};

struct running_info_question {
    struct str group, client_id;
    bool jstack; /* include the stack of each thread */
    struct client_extra extra;
};

/* Request to a client to consume a message now and to report the result. */
struct consume_question {
    struct str group, client_id, msg_id, topic, broker_name;
    struct str record; /* the message in its stored format */
    bool topic_known, group_known;
    int32_t topic_sys_flag, group_sys_flag; /* flags of topic and group, if these are known */
    struct client_extra extra;
};

/* ---- answers ---- */

enum client_outcome {
    CLIENT_ANSWERED,
    CLIENT_REFUSED, /* the client has refused the request; code and text are those of its answer */
    CLIENT_TIMED_OUT,
    CLIENT_LOST, /* the client has disconnected or could not be asked */
};

struct client_answer {
    enum client_outcome outcome;
    enum refusal_code code;
    struct str text; /* reason why there is no result */
    struct client_extra extra;
};
typedef void (*client_done_fn)(void *arg, const struct client_answer *answer);

/* Offsets of a client in its queues, passed to the callback consumer_status_fn as NULL if the client did not return
 * any. */
struct consumer_status {
    const struct queue_offset *queues;
    size_t queue_count;
};
typedef void (*consumer_status_fn)(void *arg, const struct consumer_status *status);

struct client_face {
    const char *protocol; /* name of the protocol in metrics: "remoting", "grpc_v2" */
    /* Ends the stream of a client that sends no heartbeats. NULL: its connection is closed. */
    void (*end_stream)(struct net_ref to);
    /* Notices to a client: the broker does not learn whether they arrive. */
    /* NULL: clients with this protocol do not assign queues among themselves. */
    void (*consumer_ids_changed)(struct net_ref to, struct str group);
    void (*check_transaction)(struct net_ref to, const struct transaction_question *q);
    void (*reset_offsets)(struct net_ref to, const struct offsets_told *told);
    /* Returns for how long after that such a client must not get another reset of the same queue. May be NULL. */
    int64_t (*reset_pause_ms)(uint8_t language);
    /* Tells a client that another client of the group has taken over the lite topic. NULL: this protocol has no lite
     * topics. */
    void (*unsubscribe_lite)(struct net_ref to, struct str client_id, struct str group, struct str lite_topic);

    /* Requests to a client: its answer is passed to `done`. */
    void (*push_reply)(struct net_ref to, const struct reply_push *reply, client_done_fn done, void *arg);
    void (*running_info)(struct net_ref to, const struct running_info_question *q, client_done_fn done, void *arg);
    void (*consume_directly)(struct net_ref to, const struct consume_question *q, client_done_fn done, void *arg);
    void (*consumer_status)(struct net_ref to, struct str group, struct str topic, consumer_status_fn done, void *arg);
};

#endif
