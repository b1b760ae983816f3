/* Progress of consumer groups, and resets of their offsets. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_OFFSET_H
#define CROCKET_CLIENT_ADMIN_OFFSET_H

#include "client/route.h"
#include "model/balance.h"
#include "model/blocker.h"
#include "model/lag.h"
#include "model/lag_trend.h"
#include "model/overdue.h"

struct rmq_queue_progress {
    struct message_queue queue;
    int64_t broker_offset, consumer_offset, pull_offset;
    struct lag_counts lag;
    int64_t consumed_ms; /* when the last consumed message was stored; 0: unknown */
    int64_t expired;     /* unconsumed messages that were deleted; 0 also from Java's brokers */
    int64_t reserved_ms; /* the topic's own retention, if messages wait; otherwise 0 */
    int64_t waits_ms;    /* age of the oldest message not consumed; 0: there is none, or the broker is Java's */
    struct blocker blocker;
};
struct rmq_progress {
    struct str group;
    struct rmq_queue_progress *queues; /* progress of each queue, sorted */
    size_t count;
    double tps; /* messages delivered per second */
    struct lag_trend trend;
    bool is_deleted;       /* from rmq_progress_at: the broker knows that, so the offsets hold no messages */
    bool lacks_trend;      /* from rmq_group_lag: a broker does not measure it, so `trend` is incomplete */
    int64_t overdue_bytes; /* from rmq_group_lag for all topics: of its unread messages beyond fileReservedTime */
    /* From rmq_group_lag in a standby: the group's topics whose home is another region, and a broker there, or NULL. */
    struct str *elsewhere;
    size_t elsewhere_count;
    const char *home;
    struct str blocker_id; /* of rmq_group_blockers */
    bool counts_all;       /* of rmq_group_unread */
};
/* Returns the progress of a group on all brokers of the topic; topic null: for all topics that the group consumes. */
int rmq_group_progress(struct rmq_client *c, struct str group, struct str topic, struct rmq_progress *out,
                       struct err *err);
/* Returns the progress in all queues that count for the lag of a group, or for its lag in one topic: also its retries of
 * popped messages, lite topics, and the homes of mirrored topics. If a broker does not answer or has died, the lag is unknown: this then returns -1 with
 * err, and *out has the queues of the other brokers. */
int rmq_group_lag(struct rmq_client *c, struct str group, struct str topic, struct rmq_progress *out, struct err *err);
/* Like rmq_group_lag, but a topic counts also if no member subscribes to it, and with the queues that consumers cannot read. */
int rmq_group_unread(struct rmq_client *c, struct str group, struct str topic, struct rmq_progress *out,
                     struct err *err);
/* Like rmq_group_lag for all topics. The message with this id, if any, also counts as a blocker of a stopped group. */
int rmq_group_blockers(struct rmq_client *c, struct str group, struct str id, struct rmq_progress *out,
                       struct err *err);
/* Returns the progress of a group on one broker. */
int rmq_progress_at(struct rmq_client *c, const char *address, struct str group, struct str topic,
                    struct rmq_progress *out, struct err *err);
/* The same for the topics "A;B", also if the group's consumers do not subscribe to them. Java's older brokers report the
 * subscribed topics instead. */
int rmq_progress_in(struct rmq_client *c, const char *address, struct str group, struct str topics,
                    struct rmq_progress *out, struct err *err);
struct lag_counts rmq_progress_lag(const struct rmq_progress *p); /* returns the sum of the queues */
bool rmq_progress_keeps_growing(const struct rmq_progress *p);    /* by the rule of model/lag_trend.h */

/* Numbers of messages in each state: consumed, waiting for a retry ... Java's brokers do not report them: all are 0. */
struct rmq_balance {
    struct balance topic;
    struct balance group; /* all topics of the group, with its dead letters and the retries of pulls */
};
/* Counts a group's messages by state, on all brokers of the topic. topic null: sets only out->group. */
int rmq_group_balance(struct rmq_client *c, struct str group, struct str topic, struct rmq_balance *out,
                      struct err *err);

/* Queues with messages that consumers never read: the topic has, or had, more write queues than read queues. */
struct rmq_unread_queues {
    struct str topic;
    int32_t first, last;
    int64_t messages;
};
/* Messages of a topic that became dead letters of a group in the last hour. */
struct rmq_dead_letters {
    struct str group, topic;
    int64_t messages;
};
/* Progress of all groups on one broker. */
struct rmq_broker_progress {
    struct rmq_unread_queues *unread; /* Java's brokers do not report these */
    size_t unread_count;
    struct rmq_dead_letters *dead; /* Java's brokers do not report these either */
    size_t dead_count;
    struct overdue *overdue; /* nor these */
    size_t overdue_count;
    struct rmq_progress *groups; /* a group occurs once for each of its topics */
    size_t count;
    size_t
        unconfigured_count; /* further items in `groups`: the broker has their offsets, but not their configuration */
    int64_t lag;
};
int rmq_broker_progress(struct rmq_client *c, const char *address, bool ordered, struct rmq_broker_progress *out,
                        struct err *err);
/* The same with all groups, but the broker may leave out the queues and topics that they have consumed to the end. */
int rmq_broker_backlog(struct rmq_client *c, const char *address, struct rmq_broker_progress *out, struct err *err);
/* The groups of all brokers, sorted. names NULL: not read yet. */
struct rmq_group_list {
    struct str *names;
    size_t count;
};
/* Makes those unconfigured groups count that another broker has; the others were deleted. For sums over brokers, which
 * share one list. */
int rmq_include_unconfigured(struct rmq_client *c, struct rmq_broker_progress *p, struct rmq_group_list *all,
                             struct err *err);

/* Store times of the messages in a queue, and how far a group is in it. */
struct rmq_time_span {
    struct message_queue queue;
    int64_t first_ms, last_ms;
    int64_t consumed_ms; /* store time of the last consumed message */
    int64_t delay_ms;    /* age of the next one; 0: all are consumed */
};
/* Adds the queues of the topic on all its brokers. */
int rmq_time_spans(struct rmq_client *c, struct str group, struct str topic, struct rmq_time_span **out, size_t *count,
                   struct err *err);

struct rmq_reset {
    struct str group, topic;
    int64_t time_ms; /* the offsets are reset to messages stored at this time; -1: to the end of each queue */
    bool force;      /* moves offsets forward, too, not only back */
    bool for_cpp;    /* the consumers are C++ clients, which need another format if brokers tell them their offsets */
};
struct rmq_queue_offsets {
    struct queue_offset *items;
    size_t count;
};
/* Resets the offsets of all queues of the topic, whether consumers are connected or not. After an error, *out has the
 * queues that were reset. */
int rmq_reset_offsets(struct rmq_client *c, const struct rmq_reset *r, struct rmq_queue_offsets *out, struct err *err);
/* Returns the offsets that such a reset with `force` would set, and changes nothing. */
int rmq_reset_targets(struct rmq_client *c, const struct rmq_reset *r, struct rmq_queue_offsets *out, struct err *err);
/* Sets the offset of one queue. */
int rmq_reset_queue(struct rmq_client *c, const struct rmq_reset *r, const struct rmq_queue *q, int64_t offset,
                    struct err *err);
/* Makes the queue's blocker a dead letter, and moves the group behind it. *skipped is false if the group had passed it. */
int rmq_skip(struct rmq_client *c, struct str group, const struct rmq_queue_progress *q, bool *skipped,
             struct err *err);
/* Copies the offsets of a topic from one group to another, on all its brokers. */
int rmq_clone_offsets(struct rmq_client *c, struct str from, struct str to, struct str topic, bool offline,
                      struct err *err);

#endif
