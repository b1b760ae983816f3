/*
 * Pulling: reading the messages of one queue from an offset on.
 *
 *   pull_start   checks the request and finds the group's subscription (pull_check.c)
 *                a consumer that is far behind may have to wait, so that it does not delay others (loop/catch_up.c)
 *                the store reads; messages that are only on the disk are brought into memory first (loop/queue_read.c)
 *                if there are messages, done() is called; otherwise the pull waits for one until its time is up
 *                (loop/wait_list.c)
 *
 * Ownership: a pull_op is the caller's. After a pull_start that returned true it must not be moved or freed until
 * done().
 * Threads: the loop's own.
 */
#ifndef CROCKET_BROKER_PULL_PULL_H
#define CROCKET_BROKER_PULL_PULL_H

#include "broker/access/caller.h"
#include "broker/loop/queue_read.h"
#include "broker/topic/queue_ref.h"

struct pull_args {
    struct str group, topic;
    struct queue_ref queue;
    int64_t offset;               /* offset of the first wanted message */
    int32_t max_count, max_bytes; /* maximum number and size of the messages; 0: 32, and the broker's limit */
    bool lite;                    /* the request comes from a lite pull consumer */
    bool commits_late;            /* also set for that of Java 4.9, which has no request of its own (offset_resets.h) */
    bool suspend;                 /* wait for a message if there is none */
    int64_t suspend_ms;           /* longest time to wait for a message */
    bool commit;                  /* the group has consumed all messages before commit_offset, so commit that */
    int64_t commit_offset;
    bool peeks; /* from a tool, not a consumer: the group's offsets and resets neither change nor count */
    /* Filter. With has_expression the request brings its own expression. Otherwise the subscription from the group's
     * heartbeats applies, which must not be older than sub_version. */
    bool has_expression;
    struct str expression, expression_type;
    int64_t sub_version;
    enum batches_taken takes;
    bool compares_tags; /* the client drops messages with other tags, and its expression_type is true */
};

enum pull_status {
    PULL_FOUND,
    PULL_NOT_FOUND,         /* no message yet */
    PULL_RETRY_IMMEDIATELY, /* the filter selects no message before next_offset: continue there */
    PULL_OFFSET_MOVED,      /* the offset is outside the queue: continue at next_offset */
    PULL_OFFSET_RESET,      /* an operator has reset the group to next_offset */
};

/* Result of a pull. Its pointers are valid during done() only. */
struct pull_result {
    enum pull_status status;
    const char *reason; /* Java's name for the status (GetMessageStatus), such as "OFFSET_TOO_SMALL" */
    int64_t next_offset, min_offset, max_offset;
    /* for a static topic: difference between offsets in the whole queue and those in the messages */
    int64_t offset_delta;
    int64_t suggest_broker;                 /* id of the broker to pull from next */
    int32_t topic_sys_flag, group_sys_flag; /* sys_flag of the topic and of the group; 0 with PULL_OFFSET_RESET */
    uint32_t count, bytes;                  /* number and total size of the messages */
    /* Where the messages are in memory. Call store_range_retain for ranges that are needed after done(). */
    const struct store_range *ranges;
    uint32_t range_count;
    struct str retry_rule;         /* group_retry_rule */
    const struct refusal *refusal; /* with PULL_RETRY_IMMEDIATELY: an error to send instead; may be NULL */
};

/* What is forbidden, in refusal.detail of a refusal with NO_PERMISSION. The numbers are Java's. */
enum pull_forbidden {
    PULL_FORBIDDEN_BROKER = 1,
    PULL_FORBIDDEN_GROUP,
    PULL_FORBIDDEN_TOPIC,
    PULL_FORBIDDEN_BROADCAST,
    PULL_FORBIDDEN_SUBSCRIPTION,
};

struct pull_op;

struct pull_face {
    /* Called exactly once; the caller of pull_start may then free the op or use it again. r is NULL if the client no
     * longer waits, or if the broker ends. */
    void (*done)(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r);
    /* Returns whether the client still waits for the result. */
    bool (*alive)(struct pull_op *op);
};

/* The segment from which a pull from a static topic reads. */
struct pull_segment {
    const struct topic_queue_mapping *mapping;
    const struct hosted_queue *queue;
    const struct logic_queue_item *at; /* NULL: the topic is not static */
    int64_t offset;                    /* offset in the segment's own queue */
    bool is_here;
    const struct pull_face *face; /* the caller's functions, which get the result with offsets of the whole queue */
};

struct pull_op {
    const struct pull_face *face; /* set by the caller */
    /* Internal: the caller does not use the members below. */
    struct queue_read read;
    struct topic *topic;
    struct group *group;
    struct cq *queue;
    struct pull_segment segment;
    struct stats_item *got_nums, *got_size;
    /* offset where the next read begins; later than first_offset if the filter has refused messages */
    int64_t offset;
    int64_t first_offset; /* offset that the client has asked for */
    int32_t group_sys_flag;
    int32_t hold_ms; /* how long the pull may wait; 0: answer at once */
    int64_t deadline_ms;
    int filter_reads; /* number of reads after which the filter had selected nothing */
    /* other brokers wait until this group has committed its offset here, so the client should pull again soon */
    bool commits;
    bool peeks, commits_late; /* as in pull_args */
    bool has_groups_filter;   /* it reads with the subscription that the group has stored, or without one */
    bool needs_master;        /* this replica must not serve it */
};

/* Finds the segment that contains the offset, in a queue for which queue_owner has found a mapping. */
void pull_find_segment(const struct queue_at *queue, int64_t offset, struct pull_segment *out);
/* Returns how long a pull of at most wait_ms may wait for messages in this segment. */
int64_t pull_segment_wait(const struct pull_segment *s, int64_t wait_ms);
/* Converts the offsets in the result from those of the segment to those of the whole queue. */
void pull_of_whole_queue(const struct pull_segment *s, struct pull_result *r);

/* Returns the subscription of the member on this connection, which this broker knows from heartbeats. Returns false if there is
 * none, or if out of memory. */
bool pull_subscription(struct broker *b, struct net_ref conn, struct str group, struct str topic, struct arena *a,
                       struct subscription_data *out);

/* Starts a pull. Returns true if done() is or will be called, and false if refused: op can then be used again. With
 * OWNER_SEGMENTS another broker has the messages. */
bool pull_start(struct broker_loop *bl, const struct caller *c, const struct pull_args *a, struct pull_op *op,
                struct refusal *no);

#endif
