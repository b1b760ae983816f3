/*
 * Moves topics between brokers while clients use them. No send fails, and no message is copied: each message stays on
 * its broker until it is consumed or has expired. Where a topic has a retention of its own, that has to end, too.
 *
 *   rmq_scale_look      reads which queues and messages of the topic each broker has
 *   rmq_scale_to, _without, _share    plan how many queues take new messages on each broker
 *   rmq_scale_open      makes new queues readable, with offsets for groups that are not running
 *   rmq_scale_switch    makes producers use the new queues
 *   rmq_scale_clean     deletes the topic from brokers where everything is consumed
 *
 * Producers of an ordered topic choose a queue by a hash, so the queues in its route never change, and the brokers
 * store their messages elsewhere (model/queue_places.h). For other topics, brokers get and lose queues and the write
 * permission.
 *
 * Each step can be repeated. After a failure, the caller begins again with rmq_scale_look. Memory, errors and threads
 * as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_SCALE_H
#define CROCKET_CLIENT_ADMIN_SCALE_H

#include "client/admin/retained.h"
#include "model/queue_places.h"

struct rmq_carrier {
    struct str name, cluster;
    const char *address; /* address of the master; NULL if there is none at the moment */
    bool has_topic;
    bool away;      /* the broker has the topic, but its master does not run */
    bool is_unsure; /* a missing broker may know further groups, which have consumed nothing here */
    struct topic_config config;
    int32_t queues, next; /* queues for new messages: at present, and according to the plan */
    int64_t stored;       /* number of stored messages */
    int64_t left;     /* stored messages that the slowest group has not consumed; all of them if there are no groups */
    int64_t *left_of; /* the same for each of the topic's groups; 0 for those that read lite topics */
    int64_t updated_ms;  /* time of the last message; 0: there was none */
    int64_t promised_ms; /* for how long the topic keeps also consumed messages (retention_promised_ms) */
    int64_t leaving_ms;  /* time when the broker stopped taking new messages; 0: it did not, or is Java's */
    bool out;            /* the plan removes the topic from this broker */
    /* If `out` and everything is consumed: messages that the broker will still store or deliver again. */
    int64_t waiting;
    struct queue_places places;
    struct str step; /* step number of the last change on this broker; null: there was none, or this is Java's broker */
};

struct rmq_scale {
    struct str topic;
    bool ordered, is_static, compacted;
    bool paused;          /* no broker takes messages, though the topic is not leaving all of them */
    bool has_lite_groups; /* groups read its lite topics, and the brokers count what is left for them */
    struct str order_conf;
    bool is_unsorted;            /* producers follow a pinned list that is not in the order of the brokers' names */
    struct rmq_carrier *brokers; /* all masters, sorted by name */
    size_t count;
    struct str *groups;
    size_t group_count;
    struct queue_places places, next; /* queues of an ordered topic: at present, and according to the plan */
    bool placed;                      /* whether the ordered topic has moved before */
    int64_t last_step;                /* largest `step` of any broker */
    bool gives_up;
    bool discards_retained; /* see rmq_scale_discard_retained */
    size_t repetitions;     /* rmq_repetitions when the messages were counted */
};

/* Returns the topics that can move: those of users. */
int rmq_scale_topics(struct rmq_client *c, struct str **topics, size_t *count, struct err *err);
int rmq_scale_look(struct rmq_client *c, struct str topic, struct rmq_scale *out, struct err *err);
/* After rmq_scale_look has failed with RESP_TOPIC_NOT_EXIST: returns whether all these masters have said so. */
bool rmq_scale_is_deleted(const struct rmq_scale *s, const struct str *brokers, size_t count);
/* Returns the broker with that name, or NULL. */
struct rmq_carrier *rmq_scale_broker(const struct rmq_scale *s, struct str name);

/* Gives up messages of an ordered topic on brokers that are lost for good: otherwise consumers would wait for them
 * before they read later ones. Call it before planning. A broker with a running slave is not lost, as its master comes
 * back. */
void rmq_scale_give_up(struct rmq_scale *s);
/* Gives up what the topic's retention promises on brokers that it leaves. Groups still get their messages first. */
void rmq_scale_discard_retained(struct rmq_scale *s);
/* Plans to spread the topic over exactly these brokers: "a,b,c". A paused topic stays paused; one that is also ordered
 * is refused. */
int rmq_scale_to(struct rmq_scale *s, struct str brokers, struct err *err);
/* Plans to remove the topic from these brokers: "a,b". The other brokers that have the topic take over; brokers without
 * it only if there are no others. Changes nothing if the named brokers do not have the topic. */
int rmq_scale_without(struct rmq_scale *s, struct str brokers, struct err *err);
/* Returns whether only this broker has the topic, so that its share cannot change. */
bool rmq_scale_has_all(const struct rmq_scale *s, struct str broker);
/* Plans a broker's share of the new messages in percent, as exactly as whole queues allow. A negative share makes it
 * equal to the others. */
int rmq_scale_share(struct rmq_scale *s, struct str broker, double percent, struct err *err);
bool rmq_scale_changes(const struct rmq_scale *s);
/* Returns a broker's share of new messages in percent: at present, or according to the plan (next). */
double rmq_scale_part(const struct rmq_scale *s, const struct rmq_carrier *b, bool next);

/* Fails if the plan takes a compaction topic from a broker. Its keys are kept for good, not until they are consumed, so
 * they would go with it. */
int rmq_scale_check(const struct rmq_scale *s, struct err *err);
int rmq_scale_open(struct rmq_client *c, struct rmq_scale *s, struct err *err);
int rmq_scale_switch(struct rmq_client *c, struct rmq_scale *s, struct err *err);

/* Returns whether the broker has the topic only for messages that are not consumed yet. */
bool rmq_scale_is_leaving(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether rmq_scale_clean will delete the topic from the broker when it has no messages left. Only
 * rmq_scale_to takes a paused topic from a broker. */
bool rmq_scale_goes(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns the number of messages on brokers that the topic leaves, if no group reads the topic: they only expire. */
int64_t rmq_scale_unread(const struct rmq_scale *s);
/* Returns the messages that the topic's retention promises on a broker that it leaves; none on others. */
struct rmq_retained rmq_scale_retained(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether these keep the topic on the broker for longer than a command waits. */
bool rmq_scale_stays(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether producers of an ordered topic still send to the broker, which a later change ends. */
bool rmq_scale_forwards(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Fails if the topic stays on any broker. */
int rmq_scale_check_retained(const struct rmq_scale *s, struct err *err);
/* Deletes the topic from brokers that it has left and that have no messages for it. *removed: number of these
 * brokers. */
int rmq_scale_clean(struct rmq_client *c, struct rmq_scale *s, size_t *removed, struct err *err);

#endif
