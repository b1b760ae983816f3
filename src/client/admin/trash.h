/* The trash of a broker, its retention, and queues that lack messages. Crocket only. Results are in the arena. */
#ifndef CROCKET_CLIENT_ADMIN_TRASH_H
#define CROCKET_CLIENT_ADMIN_TRASH_H

#include "client/client.h"

struct rmq_trash_item {
    struct str id, kind, topic; /* kind: "topic", "cut", "replica" or "unknown" */
    struct str obstacle;        /* why it cannot be restored as it is; empty: it can */
    int64_t log_offset, time_ms, until_ms, bytes;
    bool configured;         /* it has the configuration of its topic */
    bool is_deleted_by_user; /* false: the topic has moved to other brokers, or the broker does not know */
};

struct rmq_trash {
    struct rmq_trash_item *items; /* oldest first */
    size_t count;
    int64_t omitted;      /* older items that the broker has not listed */
    int64_t tiered_bytes; /* kept in tiered storage for the grace period */
    struct str broker_name;
    bool is_master;
};

struct rmq_restored {
    int64_t messages, skipped;
    int64_t discarded; /* came due while the topic was deleted, and could not be stored anew */
    bool unconfigured; /* the messages are back, but the topic has to be created */
};

/* List or remove the items with this id and of this topic; an empty one stands for all. */
int rmq_trash(struct rmq_client *c, const char *address, struct str id, struct str topic, struct rmq_trash *out,
              struct err *err);
int rmq_empty_trash(struct rmq_client *c, const char *address, struct str id, struct str topic, int64_t *items,
                    int64_t *bytes, struct err *err);
/* Brings a deleted topic back or, with a name in `as`, copies its messages to a new one. Takes as long as the master needs
 * to read its log. */
int rmq_restore_topic(struct rmq_client *c, const char *master, struct str id, struct str as, struct rmq_restored *out,
                      struct err *err);
/* Sends the messages of a cut end in the trash of `holder` to the master of its group. *out is also set after -1. */
int rmq_restore_cut(struct rmq_client *c, const char *holder, const char *master, const struct rmq_trash_item *item,
                    struct rmq_restored *out, struct err *err);

/* Ends the pause after a jump of the clock. *paused: there was one. */
int rmq_resume_retention(struct rmq_client *c, const char *address, bool *paused, struct err *err);
struct rmq_oldest_waiting {
    int64_t offset, log_end;
};
/* Gets the log offset below which a master needs nothing, or -1 if it has to be asked again. That holds for a replica with
 * the log up to *log_end. A master that cannot tell needs all of its log. room: that of the replica's disk, or INT64_MAX. */
int rmq_oldest_waiting(struct rmq_client *c, const char *master, int64_t clear_below, int64_t room,
                       struct rmq_oldest_waiting *out, struct err *err);

struct rmq_emptied_queue {
    struct str topic;
    int64_t queue_id, from, to, first_ms, last_ms; /* it lacks the queue offsets [from, to), stored at these times */
};
enum rmq_emptied_action { RMQ_EMPTIED_FIND, RMQ_EMPTIED_REBUILD, RMQ_EMPTIED_DISMISS };
/* topic: empty for all. Takes as long as the broker needs to read its log. */
int rmq_emptied_queues(struct rmq_client *c, const char *address, enum rmq_emptied_action action, struct str topic,
                       struct rmq_emptied_queue **out, size_t *count, struct err *err);

#endif
