/*
 * How a pair of brokers deals with pending messages (message/pending.h). Nothing here is saved, and all may be repeated: brokers
 * store only what they lack.
 *
 * Threads: the pair's own.
 */
#ifndef CROCKET_MIRROR_PENDING_H
#define CROCKET_MIRROR_PENDING_H

#include "base/map.h"
#include "client/admin/mirror_pending.h"

struct mirror_pair;
struct mirror_topic;

/* Indexes by the broker that has the messages: the pair's source, which is the home, or its target. */
enum mirror_end { AT_HOME, AT_COPY };

/* Retries count as unread if the group's offset stands still for so long. Consumers save their offsets every 5 s. */
enum { MIRROR_UNREAD_MS = 6000 };

/* Of a topic. */
struct mirror_topic_pending {
    enum { BACKLOG_UNREAD, BACKLOG_IN_WORK, BACKLOG_DONE } backlog[2]; /* what waited before the mirror had the topic */
    int64_t lacked[2];  /* result of mirror_pending_count: what only this broker has */
    struct err refused; /* code not 0: the other broker cannot store a message, which waits until refused_until_ms */
    int64_t refused_until_ms;
};

/* Of a pair. */
struct mirror_pending {
    unsigned probed, counted; /* 1 + the pair's round in which that was done */
    bool tells_offsets[2];    /* the broker knows the requests of client/admin/mirror_pending.h */
    struct err limit;         /* code not 0: why waiting messages are only passed on when they are due (late.c) */
    struct err trouble;       /* code not 0: why they are not copied at the moment */
    struct {
        int64_t log_end;        /* at the last probe */
        int64_t next, since_ms; /* where new records are read from, as in struct rmq_pending_query */
        int64_t backlog;        /* the same for the older ones */
        int64_t retries_ms;     /* monotonic time of the next look at its retry topics */
    } at[2];
    int64_t follow_ms, open_ms; /* monotonic times of the next looks */
    int64_t retries_read;       /* log offset up to which a switch has copied the retries that wait */
    bool found_retries;         /* it has skipped what is in front of them */
    struct map queues;          /* retries.c */
    struct map unread;          /* late.c */
    struct map copies_read;     /* positions.c */
    bool positions_read;
    unsigned groups_round; /* groups.c: 1 + the round in which settings were compared */
    struct map differing;  /* names of the groups whose settings differ, for mirror_group_differs */
    bool knows_differing;
};

/* ---- pending.c ---- */

/* Finds out what both brokers can do, once after each look at the topics. */
int mirror_pending_probe(struct mirror_pair *p, struct err *err);
/* A step of a running mirror: copies what waits in the home, and hands over what only a former home has. Only a broker that does
 * not respond is an error; others are kept in p->pending.trouble. */
int mirror_pending_step(struct mirror_pair *p, struct err *err);
/* Returns why the target lacks waiting messages of the topic; NULL: it does not, as far as the running mirror knows. */
const char *mirror_pending_delay(const struct mirror_pair *p, const struct mirror_topic *t);
void mirror_pending_start_anew(struct mirror_pair *p); /* after an error of a connection */
void mirror_pending_free(struct mirror_pending *s);

/* The steps of a switch, with the pair from the old home to the new one. */

/* Copies all delayed and timed messages, and their recalls. Call again once the topics are closed; only the first call is long.
 * These steps fail with RESP_MESSAGE_ILLEGAL if they have copied all but the messages that pending.refused of the topics names. */
int mirror_waiting_catch_up(struct mirror_pair *p, struct err *err);
/* Copies pops in flight, retries and dead letters. Call when the old home serves no consumers any more. */
int mirror_pending_of_groups(struct mirror_pair *p, struct err *err);
/* Hands over open transactions, and all that has come since. Call when the old home is a standby. */
int mirror_pending_finish(struct mirror_pair *p, struct err *err);

/* Hands over all that only the target has, before it is deleted. */
int mirror_pending_collect(struct mirror_pair *p, struct err *err);

/* Sets pending.lacked of all topics, once in a round. recent: looks only at the timed messages of the last minute. */
int mirror_pending_count(struct mirror_pair *p, bool recent, struct err *err);

/* For pending.c and retries.c. */
struct mirror_broker {
    struct rmq_client *client;
    const char *address;
    struct str name;
};
struct mirror_broker mirror_broker_at(struct mirror_pair *p, enum mirror_end end);
/* Returns the names of the wanted topics as "a,b", in the source's arena. wanted NULL: all. */
struct str mirror_topic_list(struct mirror_pair *p, enum mirror_end end,
                             bool (*wanted)(const struct mirror_pair *p, const struct mirror_topic *t,
                                            enum mirror_end end));
/* Adds the records that the other broker lacks to pending.lacked of their topics. */
void mirror_count_lacked(struct mirror_pair *p, enum mirror_end end, const struct rmq_pending_offer *o,
                         struct str answers);

/* ---- retries.c: retry and dead-letter topics ---- */

enum mirror_retries_job {
    RETRIES_FOLLOW, /* brings retries that nobody reads to the region where they are read */
    RETRIES_ALL,    /* copies all, and the dead letters */
    RETRIES_COUNT,
    RETRIES_PASS, /* moves offsets past the retries that were consumed in the other region */
    RETRIES_READ, /* within retries.c: compares dead letters for a group that reads them */
    RETRIES_MARK, /* after RETRIES_ALL: marks the copies of dead letters that have been resent */
};
int mirror_retries(struct mirror_pair *p, enum mirror_end end, enum mirror_retries_job job, struct err *err);

#endif
