/*
 * State and functions shared by the source files of the broker's Remoting port. Threads: handlers run on the event loop
 * of their connection, or on a worker thread if the table of requests says so.
 */
#ifndef CROCKET_SERVE_REMOTING_BROKER_FACE_INT_H
#define CROCKET_SERVE_REMOTING_BROKER_FACE_INT_H

#include "broker/access/caller.h"
#include "broker/client/client_face.h"
#include "broker/topic/queue_ref.h"
#include "serve/backend/backend.h"
#include "serve/remoting/answer.h"
#include "serve/remoting/broker_face.h"
#include "wire/remoting/server.h"

struct rem_send;
struct send_args;
struct send_req;
struct range_pin;
struct registration; /* registration/registration.h */

/* Data that each event loop keeps, to handle frequent requests without locks. */
struct face_loop {
    struct buf send_fields[2];   /* header fields of every answer to a send: region and trace switch; indexed by the
                                  * switch */
    struct rem_send *free_sends; /* structs that can be used again */
    struct range_pin *free_pins;
};

struct broker_face {
    struct backend *backend;
    struct broker *broker;
    struct net_pool *pool;
    struct rem_server *server, *fast_server;
    struct net_listener *listener, *fast_listener;
    struct registration *registration;
    bool (*changed)(void *arg, struct rem_request *rq, struct rem_held *h);
    void *changed_arg;
    struct face_loop loops[NET_MAX_LOOPS];
};

static inline struct broker_face *face_of(struct rem_request *rq)
{
    return rem_role(rq);
}

static inline struct face_loop *face_loop_of(struct rem_request *rq)
{
    return &face_of(rq)->loops[net_loop_id(rq->ref.loop)];
}

void face_free_pins(struct face_loop *fl);
void face_free_sends(struct face_loop *fl);

struct caller face_caller(struct rem_request *rq);
/* Returns whether the client is older than RocketMQ 5, or follows such a client, as that for Go does. */
bool face_is_before_5(const struct rem_command *c);
/* Returns which queue ids the client uses: those of single brokers (clients before RocketMQ 5, and those in other
 * languages that follow them), or those of a whole static topic. logical: header field `lo`. */
enum queue_kind face_queue_kind(const struct rem_command *c, bool logical);
/* Returns a pointer to the sender of a request, valid in the block where it is used. */
#define CALLER(rq) ((const struct caller[]){face_caller(rq)})

void face_refuse_send(struct rem_request *rq, const struct refusal *no);
struct send_args face_send_args(const struct rem_command *c, const struct send_req *h);

/* Table of the requests that one source file handles. */
struct face_rows {
    const struct rem_op *rows;
    size_t count;
};
/* Tables of all requests, with the files that define them. unsupported_rows has to be the first: later rows replace
 * earlier ones with the same request code. */
#define FACE_TABLES(T)                                                                                                 \
    T(unsupported_rows)     /* unsupported.c */                                                                        \
    T(send_rows)            /* send.c */                                                                               \
    T(reply_rows)           /* reply.c */                                                                              \
    T(client_rows)          /* client.c */                                                                             \
    T(client_question_rows) /* client_questions.c */                                                                   \
    T(stored_rows)          /* stored.c */                                                                             \
    T(lock_rows)            /* lock.c */                                                                               \
    T(offset_rows)          /* offset.c */                                                                             \
    T(query_rows)           /* query.c */                                                                              \
    T(admin_broker_rows)    /* admin/broker.c */                                                                       \
    T(admin_trash_rows)     /* admin/trash.c */                                                                        \
    T(admin_topic_rows)     /* admin/topic.c */                                                                        \
    T(admin_group_rows)     /* admin/group.c */                                                                        \
    T(admin_consumer_rows)  /* admin/consumer.c */                                                                     \
    T(admin_progress_rows)  /* admin/progress.c */                                                                     \
    T(admin_offset_rows)    /* admin/offset.c */                                                                       \
    T(admin_table_rows)     /* admin/tables.c */                                                                       \
    T(admin_discard_rows)   /* admin/discards.c */                                                                     \
    T(admin_delayed_rows)   /* admin/delayed.c */                                                                      \
    T(admin_replica_rows)   /* admin/replica_data.c */                                                                 \
    T(admin_mirror_rows)    /* admin/mirror.c */                                                                       \
    T(user_rows)            /* admin/users.c */                                                                        \
    T(pull_rows)            /* pull.c */                                                                               \
    T(pop_rows)             /* pop.c */                                                                                \
    T(pop_ack_rows)         /* pop_ack.c */                                                                            \
    T(assignment_rows)      /* assignment.c */                                                                         \
    T(lite_rows)            /* lite.c */                                                                               \
    T(admin_lite_rows)      /* admin/lite.c */                                                                         \
    T(group_watch_rows)     /* registration/group_watch.c */

#define FACE_TABLE(table) extern const struct face_rows table;
FACE_TABLES(FACE_TABLE)
#undef FACE_TABLE

/* Functions with which the broker sends requests to Remoting clients. They may be called on any thread. */
extern const struct client_face remoting_client_face, relayed_sdk_face;
/* Writes a header field whose name comes from another machine. Leaves the field out if its name would need escapes in
 * JSON. */
void face_write_field(struct rem_frame *f, const struct client_field *field);

#endif
