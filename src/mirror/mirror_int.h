/* Internals of mirroring: a pair of brokers, its topics and their queues. Threads: the pair's own. */
#ifndef CROCKET_MIRROR_MIRROR_INT_H
#define CROCKET_MIRROR_MIRROR_INT_H

#include "base/map.h"
#include "client/admin/topic.h"
#include "mirror/audit.h"
#include "mirror/epoch.h"
#include "mirror/mirror.h"
#include "mirror/origin.h"
#include "mirror/pending.h"
#include "os/thread.h"
#include <errno.h>
#include <stdatomic.h>

/* A message of the source. */
struct mirror_anchor {
    int64_t offset; /* -1: there is none */
    struct mirror_identity identity;
};

/*
 * A queue of the source and its copy. Its states, and what leads from one to the next:
 *
 *   placed = false   it is not known where to go on. mirror_place asks the target
 *   placed = true    a pull is under way, or its messages are in `records`. After an error of the target, which may have
 *                    stored them or not: placed = false
 */
struct mirror_queue {
    struct mirror_topic *topic;
    struct rmq_queue from, to; /* their addresses are those of the pair */
    struct str origin;         /* "CLUSTER:BROKER:QUEUE:", for mirror_origin */
    struct mirror_start start; /* of the epoch; the source is the home */
    bool placed;
    int64_t next;       /* offset of the next message to pull */
    int64_t copied;     /* offset up to which the target has all messages that the source has not deleted */
    int64_t gapless;    /* offset from which on the source's messages follow each other in the target up to `tail` */
    int64_t tail;       /* offset in the target behind the newest copy */
    int64_t end;        /* where the target queue ends; in a former home its last own messages may be behind `tail` */
    int64_t source_end; /* where the source queue ended at the last pull */
    int64_t source_min; /* where it began when it was placed */
    int64_t to_min;     /* the same for the target queue */
    /* The original of the newest copy, and the last message in `records`. Nothing is copied unless the source still has the
     * first of them, so that no copy ever follows one of another incarnation of the topic. */
    struct mirror_anchor anchor, last;
    int64_t taken_ms;     /* store time of the last message that was pulled */
    int32_t pull, copy;   /* requests under way; 0: none */
    int64_t pulled_ms;    /* when the pull was sent */
    struct buf records;   /* messages to copy */
    uint32_t count;       /* their number */
    int64_t wait_ms;      /* when to try again after an error; 0: at once */
    unsigned failures;    /* errors in a row */
    bool shared;          /* the last error was that another mirror is quicker */
    struct map positions; /* group -> struct known_position * */
};

struct mirror_topic {
    struct str name;
    struct topic_config *from,
        *to;                      /* as both brokers had it at the last look; NULL: it is not there, or was not asked */
    struct mirror_queue **queues; /* by their number in the source */
    size_t count, cap;
    int64_t epoch;        /* its number; above 0 the target is a former home */
    char *surplus_starts; /* its starts behind those of `queues`, for the queues that only the target has */
    bool standby;         /* the target serves no consumers */
    bool looked_again;    /* the former home's queues were checked a second time for own messages */
    int64_t due_end;      /* the former home's queue of due messages is passed on up to here */
    int64_t complete_ms;  /* monotonic time up to which the copy had all messages, as far as the mirror knows */
    struct err trouble;   /* why a queue has last failed */
    struct mirror_topic_pending pending;
    unsigned round; /* last look at the topics in which it was there */
};

/* Why a topic is not copied. */
struct mirror_refusal {
    enum mirror_check_id check;
    char text[];
};

/* A broker and its cluster. */
struct mirror_side {
    struct str namesrv, cluster, broker;
};

struct mirror_pair {
    struct mirror_pair *next, *opposite; /* opposite: the pair for the other direction; NULL if it has no thread */
    const struct mirror_conf *conf;
    struct thread thread;
    atomic_bool *stopping;
    atomic_bool looks_now; /* a topic has changed its home */
    struct arena names;    /* texts of both sides */
    struct mirror_side from_side, to_side;
    bool backward;                           /* it copies from the mirror's target to its source */
    bool alone;                              /* the source does not answer, and is not asked */
    bool to_java;                            /* the target is Java's broker, which takes no copies */
    const struct map *only;                  /* names of the topics to work on; NULL: those of the configuration */
    int32_t first_queue;                     /* queue of the target for queue 0 */
    char group[128];                         /* group of the mirror's pulls: its offsets tell the lag to other tools */
    struct rmq_client pulls, source, target; /* `pulls` waits for messages, so the others are asked meanwhile */
    char from[256], to[256];                 /* present addresses of both brokers; "": to be looked up */
    struct str to_config;                    /* of the target, during one look at the topics; null: not asked for */
    struct str *to_topics; /* of the target's region, sorted, during one look, too; NULL: not asked for */
    size_t to_topic_count;
    struct map topics;            /* name -> struct mirror_topic * */
    struct mirror_queue **queues; /* of all topics */
    size_t count, cap;
    struct map refused; /* name -> struct mirror_refusal *, for wanted topics */
    struct map groups;  /* groups whose settings were compared in this round */
    struct mirror_pending pending;
    unsigned round;
    int64_t look_ms, positions_ms; /* when to look at topics and at positions again */
    int64_t collected_ms;          /* when the answers of the source were last taken */
    unsigned failures;
};

/* Begins the reason that a mirror reports if it cannot copy delayed and timed messages. */
#define MIRROR_WAITING_STUCK "waiting messages are not copied"

enum { MIRROR_TIMEOUT_MS = 5000 /* for each connect and each answer */ };

#define EACH_TOPIC(t, pair)                                                                                            \
    for (struct map_slot *slot_ = NULL; (slot_ = map_next(&(pair)->topics, slot_));)                                   \
        for (struct mirror_topic *t = slot_->value; t; t = NULL)

/* ---- pair.c ---- */

/* Prepares a pair without a thread. Copies the texts. Call mirror_pair_free also after an error. */
int mirror_pair_init(struct mirror_pair *p, const struct mirror_conf *conf, const struct mirror_side *from,
                     const struct mirror_side *to, struct err *err);
/* Likewise, for one direction between a broker of the mirror's source, sides[0], and its counterpart. */
int mirror_pair_of(struct mirror_pair *p, const struct mirror_conf *conf, const struct mirror_side sides[2],
                   bool backward, struct err *err);
void mirror_pair_free(struct mirror_pair *p);
/* Makes both directions look at the topics in their next round. */
void mirror_pair_look_now(struct mirror_pair *p);
/* Adds a topic, or brings it up to date. */
struct mirror_topic *mirror_pair_set_topic(struct mirror_pair *p, struct str name, int32_t queues,
                                           struct mirror_epoch epoch);
/* Forgets how far a topic is copied. Call mirror_pair_end_round before `queues` is used again. */
void mirror_pair_drop_topic(struct mirror_pair *p, struct str name);
/* Removes the topics that were not set in this round. */
void mirror_pair_end_round(struct mirror_pair *p);
/* Removes the topics that are not in `only`. */
void mirror_pair_keep_only(struct mirror_pair *p);
/* Writes "CLUSTER:BROKER:QUEUE:" into the arena. */
struct str mirror_origin_of(struct arena *a, const struct mirror_side *side, int32_t queue_id);

/* ---- topics.c ---- */

/* Copies the present address of a broker. */
int mirror_find_address(struct rmq_client *c, struct str broker, char out[256], struct err *err);
/* Finds the brokers, topics and queues. create: also makes what the target lacks. */
int mirror_look_up(struct mirror_pair *p, bool create, struct err *err);

/* What a region notes about a topic. */
struct mirror_marks {
    enum mirror_role role;
    const struct mirror_side *peer; /* NULL: stays as it is */
    int32_t write_queues;           /* of the home, for `peer` */
    struct mirror_epoch epoch;      /* written with `peer`; `here` follows from the role */
};
/* Returns the change that gives a topic these marks, in the arena. */
struct rmq_topic_change mirror_marked(struct arena *a, const struct topic_config *c, const struct mirror_marks *m);
/* Makes a former home forget to which brokers it had moved the queues of an ordered topic: the new home has them where they
 * were first. */
void mirror_drop_places(struct arena *a, struct rmq_topic_change *change, const struct topic_config *c);
/* Returns what differs between a topic and its copy, in the arena; NULL: nothing. */
const char *mirror_settings_differ(struct arena *a, const struct topic_config *from, const struct topic_config *to);
/* Returns whether each queue has one place in both regions, so that topics can change their home. */
bool mirror_can_move(const struct mirror_conf *conf);
/* Returns the number of queues that may have messages. */
int32_t mirror_queues_of(const struct topic_config *c);
/* Returns the number of write queues that the topic has while this region is its home. */
int32_t mirror_write_queues(const struct topic_config *c);

/* ---- returned.c ---- */

/* Makes the starts of an epoch fit what the target has, before it notes them. to may be NULL. */
int mirror_fit_starts(struct mirror_pair *p, const struct topic_config *to, struct str *starts, struct err *err);
/* Gives the home the groups that have offsets in the topic only in the former home. Call before that becomes a standby: later
 * these are groups that were deleted in the home. */
int mirror_pass_groups(struct mirror_pair *p, const struct topic_config *from, struct str starts, struct err *err);
/* Returns whether the source has a part of a topic that was never mirrored, while its other parts have moved to the target's
 * region. If that cannot be told, the part is mirrored as any other, and the audit finds the topic split. */
bool mirror_missed_switch(struct mirror_pair *p, const struct topic_config *from, const struct topic_config *to);

/* ---- retention.c ---- */

/* Appends the changes of attributes that give a standby the retention of its home, and returns whether there are any. A
 * shorter one is left to the operator, since it deletes messages. */
bool mirror_follow_retention(struct mirror_pair *p, const struct topic_config *from, const struct topic_config *to,
                             struct str *changes);
bool mirror_lacks_purge(const struct topic_config *from, const struct topic_config *to);
void mirror_follow_purge(struct mirror_pair *p,
                         struct mirror_topic *t); /* a failure is logged, and shows in the audit */

/* ---- place.c ---- */

#define MIRROR_FOREIGN  EEXIST /* the target has messages of its own */
#define MIRROR_DIVERGED EBADE  /* the source lacks the original of the newest copy */
/* Finds out where the queues go on, with the requests for all of them in flight together. Sets why[i].code to 0, or why[i]
 * to an error; EAGAIN: a message is not durable yet. Returns -1 with err if a broker does not respond. */
int mirror_place(struct mirror_pair *p, struct mirror_queue *const *queues, size_t n, struct err *why, struct err *err);
/* Sets only `tail` and `end`, for which the source need not have the queue. */
int mirror_find_tail(struct mirror_pair *p, struct mirror_queue *q, struct err *err);
/* Checks in the same way that the source still has the anchors of the queues. */
int mirror_check_anchors(struct mirror_pair *p, struct mirror_queue *const *queues, size_t n, struct err *why,
                         struct err *err);

/* ---- groups.c ---- */

/* Creates the groups in the target, or gives them the settings of the source: once in a round, and when one is new. last: as
 * for mirror_positions. */
int mirror_groups(struct mirror_pair *p, const struct mirror_groups *groups, bool last, struct err *err);
/* Creates a group in the target as the source has it, unless it is there. */
int mirror_add_group(struct mirror_pair *p, struct str group, struct err *err);
/* The other way round, for a group that began to consume a topic in the former home: also with its pause and its mode. */
int mirror_return_group(struct mirror_pair *p, const struct mirror_group_row *r, struct err *err);
/* Both return 1 for yes, and -1 with err. The first one asks only once for a pair; the second is about the target. */
int mirror_group_differs(struct mirror_pair *p, struct str group, struct err *err);
int mirror_has_subscribers(struct mirror_pair *p, struct str group, struct str topic, struct err *err);

/* ---- positions.c ---- */

/* Hands the positions of groups over. last: the target becomes the home, so each failure counts, the positions are the exact ones,
 * and pops in flight, retries and dead letters go with them. */
int mirror_positions(struct mirror_pair *p, bool last, struct err *err);

/* ---- late.c: what a former home, the pair's target, still gets. The functions pass it on to the home ---- */

int mirror_pass_tail(struct mirror_pair *p, struct mirror_queue *q, struct err *err);
/* Adds to *count the messages of a placed queue's tail that are not passed on yet. */
int mirror_tail_count(struct mirror_pair *p, const struct mirror_queue *q, int64_t *count, struct err *err);
/* Both do the same for the queues that only the former home has. */
int mirror_pass_surplus(struct mirror_pair *p, struct mirror_topic *t, struct err *err);
int mirror_surplus_count(struct mirror_pair *p, struct mirror_topic *t, int64_t *count, struct err *err);
/* Calls fn for each of these queues, with `to_min`, `tail` and `end` set, until it fails. */
typedef int mirror_surplus_fn(struct mirror_pair *p, struct mirror_queue *q, void *arg, struct err *err);
int mirror_each_surplus(struct mirror_pair *p, struct mirror_topic *t, mirror_surplus_fn *fn, void *arg,
                        struct err *err);
/* Passes on delayed messages and transactions that have come due. of_home: those that the home has from the time before. */
int mirror_pass_due(struct mirror_pair *p, struct mirror_topic *t, bool of_home, struct err *err);
int mirror_pass_retries(struct mirror_pair *p, struct err *err);
/* Counts the messages of the topic that these two have yet to pass on. */
int mirror_late_count(struct mirror_pair *p, const struct mirror_topic *t, int64_t *count, struct err *err);

/* ---- report.c ---- */

/* Tells the target what it lacks. failure: why nothing is copied; NULL: the source has just answered. */
int mirror_report(struct mirror_pair *p, const struct err *failure, struct err *err);

/* ---- run.c ---- */

/* Places the queues that are due for it, and copies once what the source has. */
int mirror_copy_round(struct mirror_pair *p, struct err *err);
void mirror_run(void *pair); /* the thread of a pair */

#endif
