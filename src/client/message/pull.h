/*
 * Reads queues: their offsets, and their messages from one offset on. Memory, errors and threads as in client.h, except
 * that the records of a pull are views that are valid only until the next call to the same broker.
 */
#ifndef CROCKET_CLIENT_PULL_H
#define CROCKET_CLIENT_PULL_H

#include "base/json/json.h"
#include "client/client.h"
#include "client/route.h"
#include "message/message.h"
#include "model/message_queue.h"

/* ---- offsets of a queue ---- */

int rmq_min_offset(struct rmq_client *c, const struct rmq_queue *q, int64_t *out, struct err *err);
int rmq_max_offset(struct rmq_client *c, const struct rmq_queue *q, int64_t *out, struct err *err);
/* Returns the end of the queue including messages that consumers cannot see yet, because they wait for the disk or for
 * replicas. Java's brokers do not count these messages. */
int rmq_written_offset(struct rmq_client *c, const struct rmq_queue *q, int64_t *out, struct err *err);
/* Returns the offset of the first message stored at time_ms or later. */
int rmq_offset_at(struct rmq_client *c, const struct rmq_queue *q, int64_t time_ms, int64_t *out, struct err *err);
/* Like rmq_offset_at, but if several messages were stored at that time, returns the offset of the last one. */
int rmq_last_offset_at(struct rmq_client *c, const struct rmq_queue *q, int64_t time_ms, int64_t *out, struct err *err);
/* Returns when the first message was stored; -1 if the queue is empty. */
int rmq_begin_time(struct rmq_client *c, const struct rmq_queue *q, int64_t *out, struct err *err);

/* ---- one pull ---- */

#define RMQ_TOOLS_GROUP "TOOLS_CONSUMER"

struct rmq_pull {
    const char *group;      /* consumer group; NULL: the group of the tools */
    const char *expression; /* filter expression; NULL: all messages */
    const char *type;       /* type of the expression; NULL: TAG */
    int64_t offset, suspend_ms;
    int32_t max_messages;
    int64_t committed; /* offset to store for the group at the same time; 0: none */
    bool peeks;        /* not as one of the group's consumers: nothing of the group changes */
};

struct pull_req; /* declared in wire/remoting/headers/headers_client.h */

struct rmq_pulled {
    int32_t code; /* SUCCESS, PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY or PULL_OFFSET_MOVED */
    int64_t next_offset, min_offset, max_offset;
    struct str body; /* consecutive records */
};

int rmq_pull(struct rmq_client *c, const struct rmq_queue *q, const struct rmq_pull *p, struct rmq_pulled *out,
             struct err *err);
/* Fails with EAGAIN if the pull has found nothing because the broker cannot read the message at `offset` now. */
int rmq_check_readable(const struct rmq_queue *q, int64_t offset, const struct rmq_pulled *p, struct err *err);
/* Pulls on behalf of another client, with its header. Returns 0 if there is an answer, with any code. */
int rmq_pull_for(struct rmq_client *c, const char *address, const struct pull_req *header, struct rem_command *answer,
                 struct err *err);
/* Takes the next record from *rest. Returns false at the end, or if the data is not a record. */
bool rmq_next_message(struct str *rest, struct msg_view *v);

/* ---- pulls from several queues in parallel ---- */

/* Starts a pull without waiting. *ticket, never 0, identifies the answer. */
int rmq_pull_begin(struct rmq_client *c, const struct rmq_queue *q, const struct rmq_pull *p, int32_t *ticket,
                   struct err *err);
/* Waits for the next answer of any broker; *address and *ticket identify it. Returns -1 with err and a ticket if the
 * broker refused the pull. Returns -1 with ticket 0 if there was no answer: after a timeout (ETIMEDOUT), or because the
 * connection to *address broke (NULL: unknown connection). */
int rmq_pull_next(struct rmq_client *c, int64_t timeout_ms, const char **address, int32_t *ticket,
                  struct rmq_pulled *out, struct err *err);

/* ---- many queues of one broker, with the requests in flight together. The functions return -1 only if the broker does not
 * respond. If it refuses the request for one queue, they set the `why` of that one ---- */

struct rmq_range {
    const struct rmq_queue *queue;
    struct err *why;
    int64_t min, written; /* results, as of rmq_min_offset and rmq_written_offset */
};
int rmq_ranges(struct rmq_client *c, struct rmq_range *all, size_t count, struct err *err);

/* Reads one message of each queue. */
struct rmq_peek {
    const struct rmq_queue *queue;
    struct err *why;
    const char *group; /* as in rmq_pull */
    int64_t offset;
    /* v: the message at the offset, or in a compacted queue the next one; NULL: the pull has none */
    void (*fn)(const struct rmq_peek *p, const struct rmq_pulled *pulled, const struct msg_view *v);
    void *arg;
};
int rmq_peek(struct rmq_client *c, struct rmq_peek *all, size_t count, struct err *err);

/* ---- reading many messages ---- */

/* Messages to read from a queue, from one offset to another. fn is called for each. */
struct rmq_walk {
    bool peeks; /* as in rmq_pull */
    const struct rmq_queue *queue;
    const char *group, *expression; /* consumer group and filter, as in rmq_pull */
    int64_t from, to;               /* range of offsets; `to` is exclusive */
    bool (*fn)(void *arg, const struct rmq_walk *w, const struct msg_view *v); /* returns false to stop reading */
    void *arg;
};
int rmq_walk(struct rmq_client *c, const struct rmq_walk *w, struct err *err);

/* Offsets that groups have committed. Memory, errors and threads as in client.h. */

/* Returns the committed offset; *out is -1 if there is none. */
int rmq_committed(struct rmq_client *c, struct str group, const struct rmq_queue *q, int64_t *out, struct err *err);
/* Finds out whether the group has an offset in any of the first `queues` queues on the broker of q. */
int rmq_has_committed(struct rmq_client *c, struct str group, const struct rmq_queue *q, int32_t queues, bool *has,
                      struct err *err);
int rmq_commit(struct rmq_client *c, struct str group, const struct rmq_queue *q, int64_t offset, struct err *err);
/* Commits an offset on the master on behalf of its slave, only if the group's offset there is lower. Older releases and
 * Java's broker accept any offset. */
int rmq_advance(struct rmq_client *c, struct str group, const struct rmq_queue *q, int64_t offset, struct err *err);
struct rmq_position {
    struct str group, topic;
    int32_t queue_id;
    int64_t offset;
    bool may_go_back; /* as rmq_commit; otherwise as rmq_advance */
};
/* Commits offsets on one broker, with many requests in flight at once. */
int rmq_set_positions(struct rmq_client *c, const char *address, const struct rmq_position *all, size_t count,
                      struct err *err);
/* Returns the committed offsets of all groups on a broker, as JSON: {"topic@group": {"queue id": offset}}. */
const struct json *rmq_all_committed(struct rmq_client *c, const char *address, struct err *err);

/* Queue locks for consumers that consume in order. Memory, errors and threads as in client.h. */
struct rmq_lock {
    struct str group, client_id;
    struct message_queue queue;
};

/* Locks a queue on this broker only. *locked is false if another client has the lock. */
int rmq_lock(struct rmq_client *c, const char *address, const struct rmq_lock *l, bool *locked, struct err *err);
int rmq_unlock(struct rmq_client *c, const char *address, const struct rmq_lock *l, struct err *err);

#endif
