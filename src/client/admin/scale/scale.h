/*
 * Moves topics between brokers while clients use them. No send fails, and no message is copied: each message stays on
 * its broker until it is consumed and its retention has ended, or the user gives that up (model/remains.h).
 *
 *   rmq_scale_look      reads which queues and messages of the topic each broker has
 *   rmq_scale_to, _without, _share    plan how many queues take new messages on each broker
 *   rmq_scale_count     has the brokers that the topic leaves count what they still have of it
 *   rmq_scale_open      makes new queues readable, with offsets for groups that are not running
 *   rmq_scale_switch    makes producers use the new queues
 *   rmq_scale_clean     deletes the topic from brokers where nothing holds it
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

#include "client/admin/scale/leaving.h"
#include "client/admin/topic.h"
#include "model/queue_places.h"

struct rmq_carrier {
    struct str name, cluster;
    const char *address; /* address of the master; NULL if there is none at the moment */
    bool has_topic;
    bool has_groups; /* rmq_scale_give_groups has copied them */
    bool away;       /* the broker has the topic, but its master does not run */
    bool is_unsure;  /* a missing broker may know further groups, which have consumed nothing here */
    struct topic_config config;
    int32_t queues, next; /* queues for new messages: at present, and according to the plan */
    int64_t stored;       /* number of stored messages */
    int64_t left;     /* stored messages that the slowest group has not consumed; all of them if there are no groups */
    int64_t *left_of; /* the same for each of the topic's groups; 0 for those that read lite topics */
    int64_t updated_ms; /* time of the last message; 0: there was none */
    int64_t lite_left;  /* the part of `left` that groups of lite topics have not consumed */
    int64_t leaving_ms; /* time when the broker stopped taking new messages; 0: it did not, or is Java's */
    bool out;           /* the plan removes the topic from this broker */
    /* Set by rmq_scale_count, where the topic leaves. */
    const struct remains *remains; /* NULL: not counted */
    const struct err *uncounted;   /* why the broker has not counted; ENOTSUP: it never will */
    int64_t waiting;               /* remains_to_come */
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
    struct remains_consent consent; /* set by rmq_scale_count */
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
/* Plans to spread the topic over exactly these brokers: "a,b,c". A paused topic stays paused; one that is also ordered
 * is refused. */
int rmq_scale_to(struct rmq_scale *s, struct str brokers, struct err *err);
/* Plans to remove the topic from these brokers: "a,b". The other brokers that have the topic take over; brokers without
 * it only if there are no others. Those of a shard that is leaving, and retired ones, take nothing. Changes nothing if the named
 * brokers do not have the topic. */
int rmq_scale_without(struct rmq_client *c, struct rmq_scale *s, struct str brokers, struct err *err);
/* Returns whether only this broker has the topic, so that its share cannot change. */
bool rmq_scale_has_all(const struct rmq_scale *s, struct str broker);
/* Plans a broker's share of the new messages in percent, as exactly as whole queues allow. A negative share makes it
 * equal to the others. */
int rmq_scale_share(struct rmq_scale *s, struct str broker, double percent, struct err *err);
bool rmq_scale_changes(const struct rmq_scale *s);
/* Returns a broker's share of new messages in percent: at present, or according to the plan (next). */
double rmq_scale_part(const struct rmq_scale *s, const struct rmq_carrier *b, bool next);

/* Sets *out if the plan moves sharding keys that recent messages have. */
int rmq_scale_moves_keys(struct rmq_client *c, const struct rmq_scale *s, bool *out, struct err *err);
/* Has the brokers that the plan takes the topic from count their messages. Nothing leaves without that. */
int rmq_scale_count(struct rmq_client *c, struct rmq_scale *s, struct remains_consent consent, struct err *err);
/* Opens the retired brokers to which these plans give topics. Call it before rmq_scale_open. */
int rmq_scale_revive(struct rmq_client *c, const struct rmq_scale *plans, size_t count, struct err *err);

/* Fails if the plan takes a compaction topic from a broker. Its keys are kept for good, not until they are consumed, so
 * they would go with it. */
int rmq_scale_check(const struct rmq_scale *s, struct err *err);
/* Before many topics are opened: copies the groups once to each broker that gets the topic, which rmq_scale_open would do
 * for every topic. pairs: what is copied already; it begins empty, and its values need not be freed. */
struct map;
void rmq_scale_give_groups(struct rmq_client *c, struct rmq_scale *s, struct map *pairs);
int rmq_scale_open(struct rmq_client *c, struct rmq_scale *s, struct err *err);
int rmq_scale_switch(struct rmq_client *c, struct rmq_scale *s, struct err *err);

/* Returns whether the broker has the topic only for messages that are not consumed yet. */
bool rmq_scale_is_leaving(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether rmq_scale_clean will delete the topic from the broker when it has no messages left. Only
 * rmq_scale_to takes a paused topic from a broker. */
bool rmq_scale_goes(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether the topic stays on the broker until the user decides, or upgrades the broker. */
bool rmq_scale_stays(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Returns whether producers of an ordered topic still send to the broker, which a later change ends. */
bool rmq_scale_forwards(const struct rmq_scale *s, const struct rmq_carrier *b);
/* Fails if the topic stays on any broker. */
int rmq_scale_check_stays(const struct rmq_scale *s, struct err *err);
/* Asks the brokers that the topic has left to let it go, where the count has found nothing that holds it. *removed: number of these
 * brokers. */
int rmq_scale_clean(struct rmq_client *c, struct rmq_scale *s, size_t *removed, struct err *err);

#endif
