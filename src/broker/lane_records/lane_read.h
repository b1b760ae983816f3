/*
 * Pulls and pops of lanes and their base groups. They tell which lanes have members, since not every client sends heartbeats,
 * and how a base group can be given what a lane has left. Threads: any; nothing blocks.
 */
#ifndef CROCKET_BROKER_LANE_RECORDS_LANE_READ_H
#define CROCKET_BROKER_LANE_RECORDS_LANE_READ_H

#include "broker/lane_records/lane_ranges.h"
#include "message/topic_names.h"

struct group;
struct refusal;
struct topic;

/* What is known of how a group reads a topic. */
struct lane_habits {
    int64_t until_ms;   /* monotonic time until which it was known to have a member */
    int64_t changed_ms; /* when its subscription has changed; 0: never */
    bool has_read, pops;
    bool is_connected;  /* its last read came from a group with a member that has subscribed to the topic */
    bool has_left;      /* a base group has stopped since that read, and may read in another way when it is back */
    bool takes_retries; /* it reads a retry topic, which lite pull consumers do not */
    const char *unfit;  /* what it does that lanes do not work with; NULL: nothing */
};

/* Lives as long as the broker. Members that change are protected by lanes.readers_lock. */
struct lane_reader {
    struct str key, group, topic;               /* topic empty: the group as a whole */
    struct lane_reader *whole;                  /* of its group; may be this one */
    struct lane_reader *older;                  /* the next whole group, or the next topic of the same group */
    _Atomic(struct lane_reader *) newest_topic; /* only for the group as a whole */
    struct lane_habits habits;
    struct message_filter filter; /* of its last read */
    /* The members below are for lanes, and set by the thread "lanes". */
    _Atomic(struct group *) base; /* only for the group as a whole */
    atomic_bool is_withdrawn;     /* likewise: lane.percent is 0, so members get no retries */
    atomic_bool awaits_member;    /* the next read wakes the thread */
    atomic_bool handing_over;     /* the lane must neither get nor pass the messages of its closed ranges */
    atomic_bool refuses_retries;  /* set by a read: the subscription no longer selects one of the lane's retries */
    _Atomic(const char *) why; /* why it is closed although it has members, or why messages wait; NULL: all is well */
    int64_t opened_ms, closed_ms;
};

/* Finds a reader, or adds it if `add`. NULL: there is none, or out of memory. Call with lanes.readers_lock held. */
struct lane_reader *lane_reader_of(struct lanes *l, struct str group, struct str topic, bool add);
void lane_reader_free(void *reader);

struct lane_request {
    const struct group *group;
    const struct topic *topic;
    const struct message_filter *filter;
    bool pops, ordered, peeks;
    bool notifies; /* it only waits for messages, and may lack the subscription */
    int64_t wait_ms;
};
/* Notes a request of a group with in_lanes. Returns the argument for lane_get; NULL: the group gets all messages. */
struct lane_reader *lane_note(struct broker *b, const struct lane_request *rq);

/* store_get for such a group. Returns false if the message at the offset cannot be decided yet: *out then has nothing to
 * release, and the read has to be repeated after a pause. */
bool lane_get(struct broker *b, struct lane_reader *reader, struct message_filter *f, struct cq *q, int64_t offset,
              uint32_t max_count, uint32_t max_bytes, bool may_block, struct get_result *out);

/* Returns the group whose pause and rate apply to a lane, too; NULL: g is no lane, or its base group does not exist. reader:
 * one of g, which saves the search; may be NULL. */
struct group *lane_limiting_group(struct broker *b, const struct group *g, const struct lane_reader *reader);
/* Refuses the read of a lane whose base group is paused. */
bool lane_check_pause(struct broker *b, const struct group *g, struct refusal *no);

/* Returns whether a commit has to be ignored: it would take a withdrawn lane back to retries that its base group has got. */
bool lane_ignores_commit(struct broker *b, struct str group, const struct cq *q, int64_t offset);

/* Returns where a lane without an offset begins, whatever its client would choose; -1: the group is no lane. q may be NULL. */
int64_t lane_first_offset(struct broker *b, struct str group, struct str topic, const struct cq *q);

/* Returns whether lanes divide the messages of a topic with this name: retries and dead letters belong to one group. */
static inline bool lane_divides(struct str topic)
{
    return !topic_is_derived(topic);
}

#endif
