/*
 * Consumer progress of groups, for operators. The functions may block, since they read store times of messages. Results
 * live in the caller's arena.
 */
#ifndef CROCKET_BROKER_ADMIN_CONSUME_PROGRESS_H
#define CROCKET_BROKER_ADMIN_CONSUME_PROGRESS_H

#include "base/arena.h"
#include "broker/access/caller.h"
#include "model/blocker.h"
#include "model/lag.h"
#include "model/lag_trend.h"
#include "model/message_queue.h"

struct broker;
struct stats_count;

/* The id of a queue that stands for all lite topics of a parent, of which there may be a million. Its offsets are
 * sums. */
enum { LITE_TOPICS_QUEUE = -1 };

struct queue_progress {
    struct message_queue queue;
    struct queue_position at;
    /* Number of messages that were deleted before the group consumed them; they count as lag until the group consumes
     * again. */
    int64_t expired;
    int64_t consumed_ms; /* store time of the last consumed message; 0: none, or unknown */
    int64_t reserved_ms; /* the topic's own retention, after which unread messages expire; 0: none */
    int64_t waits_ms;    /* age of the oldest message that the group has not consumed; 0: none */
    /* The queue belongs to a static topic, and the group has no offset in it, but may have consumed earlier segments on
     * other brokers. */
    bool of_static;
    struct blocker blocker;
};

struct topic_progress {
    struct str topic;
    struct queue_progress *queues;
    size_t queue_count;
    double tps;             /* messages delivered to the group per second, over the last minute */
    struct lag_trend trend; /* that of a topic includes its retries of popped messages */
};

struct group_progress {
    struct str group;
    struct topic_progress *topics;
    size_t topic_count;
    struct str *elsewhere; /* topics of the group that are left out, because their home is another region */
    size_t elsewhere_count;
    bool has_trends;
    bool is_deleted; /* its offsets have stayed, but hold no messages */
};

/* Selects the topics of a query. topics NULL: all topics for which the group has offsets. Topics that the group's
 * consumers no longer subscribe to are left out unless even_unsubscribed is set. So are topics that do not
 * exist. */
struct progress_args {
    struct str group;
    const struct str *topics;
    size_t topic_count;
    bool even_unsubscribed; /* with whole_lag also queues that consumers cannot read */
    /* Reports all that counts as lag in the topics: also their retries of popped messages, and lite topics instead of
     * the queues of their parent. Without `topics` that is always so. */
    bool whole_lag;
    struct str blocker_id; /* for queue_blocker; empty: none */
};
bool consume_progress(struct broker *b, const struct caller *c, const struct progress_args *args, struct arena *a,
                      struct group_progress *out, struct refusal *no);

/* Returns the progress of all groups of the broker. */
bool consume_progress_all(struct broker *b, const struct caller *c, bool only_ordered_topics, struct arena *a,
                          struct group_progress **out, size_t *n, struct refusal *no);
/* The same for groups that have offsets here, but no configuration: they were deleted, or exist on other brokers of their
 * topics (new_queues.h). */
bool consume_progress_unconfigured(struct broker *b, const struct caller *c, struct arena *a,
                                   struct group_progress **out, size_t *n, struct refusal *no);

/* Returns how many messages of each TOPIC@GROUP became dead letters in the last hour. */
bool new_dead_letters(struct broker *b, struct arena *a, struct stats_count **out, size_t *n);

/* Store times that show how far a group has consumed a queue; -1: there is no such message. */
struct queue_time_span {
    struct message_queue queue;
    int64_t first_ms, last_ms; /* store times of the queue's first and last message */
    int64_t consumed_ms; /* store time of the last consumed message; that of the first message if none was consumed */
    int64_t delay_ms;    /* how long the next message to consume has been waiting */
};
bool consume_time_spans(struct broker *b, const struct caller *c, struct str group, struct str topic, struct arena *a,
                        struct queue_time_span **out, size_t *n, struct refusal *no);

#endif
