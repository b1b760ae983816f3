/* Messages that are passed without being delivered, as the discard journal records them (broker/discard/discard.h). */
#ifndef CROCKET_MODEL_DISCARD_H
#define CROCKET_MODEL_DISCARD_H

#include "base/json/json.h"

enum discard_reason {
    DISCARD_EXPIRED, /* deleted after a configured time, before they were delivered */
    DISCARD_DELETED, /* an operator has deleted their topic or group */
    DISCARD_SKIPPED, /* an operator has moved the group's offset past them */
    /* The reasons below are findings until an operator acknowledges them. */
    DISCARD_DAMAGED,     /* no reachable copy is intact */
    DISCARD_FORCED,      /* deleted before their time, because the disk was full */
    DISCARD_GIVEN_UP,    /* half messages about which no producer has decided */
    DISCARD_REFUSED,     /* they were due, and the store will never accept them: too large, or invalid properties */
    DISCARD_LATE_COMMIT, /* half messages that a producer committed after they were rolled back */
    DISCARD_REASONS
};

/* Details of DISCARD_EXPIRED for messages below the floor of their queue. Older replicas know no other reasons. */
#define DISCARD_PURGED  "purged by an operator"
#define DISCARD_TOO_OLD "older than the topic's retention"
/* The detail that tells log files which went early from those which expired. */
#define DISCARD_FILES_EARLY "commit log files deleted to make room"
/* The messages of a lost shard were in no log of the broker that records them. Their record has this detail, followed by the
 * shard's name, and a log offset of its own beyond any real log. */
#define DISCARD_LOST_SHARD    "given up with the lost shard "
#define DISCARD_SHARD_OFFSETS (INT64_C(1) << 59)

/* What the messages were waiting for. */
enum discard_kind { DISCARD_PLAIN, DISCARD_DELAYED, DISCARD_TIMED, DISCARD_HALF, DISCARD_POPPED, DISCARD_KINDS };

/*
 * The messages are named by their queue offsets. If those are not known, from == to, and they are named by their place
 * in the log: one message of `topic`, or with an empty topic everything in that part of the log.
 */
struct discard {
    enum discard_reason reason;
    enum discard_kind kind;
    struct str topic; /* the queue that holds them, such as SCHEDULE_TOPIC_XXXX for delayed ones */
    int32_t queue_id;
    int64_t from, to; /* queue offsets [from, to) */
    struct str group; /* the consumer group that misses them; empty: everybody */
    /* The members below are optional. */
    struct str real_topic;        /* the topic to which they were to be delivered */
    int64_t log_offset, log_size; /* their place in the commit log; log_size 0: unknown, 1: only the offset is known */
    struct str message_id;        /* UNIQ_KEY of a single message */
    struct str detail;            /* for operators, such as the error; long texts are cut */
};

/* What a record covers. When the journal is full, its oldest records are added to totals. */
enum discard_scope {
    DISCARD_OF_RANGE,
    DISCARD_OF_TOPIC,  /* total of a reason, kind, topic and group; without a group it may be of any */
    DISCARD_OF_BROKER, /* total of a reason */
    /* All ranges that one order of an operator has taken from a topic. It names its group if it has only one. */
    DISCARD_OF_ORDER,
    DISCARD_SCOPES
};

enum discard_state {
    DISCARD_OPEN,
    DISCARD_ACKNOWLEDGED, /* an operator has seen the finding */
    DISCARD_RECOVERED,    /* the messages were delivered after all, or their group was set back before them */
    DISCARD_STATES
};

/* An entry of the journal. Adjacent ranges are merged into one. */
struct discard_record {
    struct discard what;
    enum discard_scope scope;
    enum discard_state state;
    int64_t count;             /* number of messages; 0 for a part of the log, whose messages are not known */
    int64_t incarnation;       /* of the topic: log offset of its last deletion before the discard; -1: none */
    int64_t first_ms, last_ms; /* wall clock times when the first and the last of the messages were passed */
    int64_t version;           /* grows with each change of the journal, on whichever replica */
    /* For DISCARD_OF_ORDER: its first version, which identifies it, and ",GROUP QUEUE:FROM-TO QUEUE:FROM-TO" for each
     * group. The ranges are empty once they have become records of their own. */
    int64_t order;
    struct str ranges;
};

const char *discard_reason_name(enum discard_reason reason);
const char *discard_reason_text(enum discard_reason reason); /* for people */
const char *discard_kind_name(enum discard_kind kind);
const char *discard_state_name(enum discard_state state);

void discard_record_write(struct jw *w, const struct discard_record *r); /* writes a JSON object */
/* Reads what discard_record_write has written. Strings are views of the JSON. False: it is no valid record. */
bool discard_record_read(const struct json *json, struct discard_record *out);
/* Appends a sentence for people, such as "3 messages of topic t (queue 0, offsets 7 to 9) for the group g: damaged". */
void discard_record_describe(const struct discard_record *r, struct buf *out);

/* Calls fn for each range of an order, as a record of its own, and for any other record once. only_group: leaves out the
 * ranges of other groups; NULL: none. Returns false if the ranges are malformed. */
bool discard_record_each(const struct discard_record *r, const struct str *only_group,
                         void (*fn)(void *arg, const struct discard_record *range), void *arg);
/* Returns whether the ranges of an order can name this group. */
bool discard_ranges_take(struct str group);
/* Appends a range. previous: the one before it; NULL: none. */
void discard_ranges_add(struct buf *ranges, const struct discard *d, const struct discard *previous);

/* A message of a queue, as a group has passed it. */
struct discard_subject {
    struct str topic, group;
    int32_t queue_id;
    int64_t offset, store_ms;
    bool has_not_expired; /* the group has read it, and its queue still has it */
};
enum discard_match { DISCARD_IS_OTHER, DISCARD_MAY_BE_IT, DISCARD_IS_IT };
/* Returns whether the message is among those of a range or a total. */
enum discard_match discard_match(const struct discard_record *r, const struct discard_subject *m);

static inline bool discard_is_finding(enum discard_reason reason)
{
    return reason >= DISCARD_DAMAGED;
}

static inline bool discard_is_hidden(const struct discard *d)
{
    return str_eqz(d->detail, DISCARD_PURGED) || str_eqz(d->detail, DISCARD_TOO_OLD);
}

/* Returns false for a total that only keeps the incarnation of its topic, and for an order without ranges. */
static inline bool discard_has_messages(const struct discard_record *r)
{
    if (r->scope == DISCARD_OF_ORDER)
        return r->count > 0;
    return r->scope == DISCARD_OF_RANGE || r->count > 0 || r->what.topic.len == 0 || r->what.reason != DISCARD_DELETED;
}

/* Returns whether the record is of log files that have expired. Most of their messages were delivered; the others get
 * records of their own when a cursor reaches them. */
static inline bool discard_is_routine(const struct discard_record *r)
{
    return r->what.reason == DISCARD_EXPIRED && r->count == 0;
}

/* Returns whether the record waits for an operator. */
static inline bool discard_is_open(const struct discard_record *r)
{
    return discard_is_finding(r->what.reason) && r->state == DISCARD_OPEN;
}

#endif
