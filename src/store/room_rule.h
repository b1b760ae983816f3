/*
 * The rule that decides whose sends are refused on a filling disk (docs/adr/0033). It is a pure function of what the topics
 * have on the disk now, so a restart or another replica comes to the same result. It deletes nothing, so a wrong estimate
 * costs a refusal, and never a message.
 *
 * A topic is refused while its unread messages take more than eight times the room that is left. The read messages within
 * its own retention count too, but as long as any room is left, the backlogs of other topics do not count against them.
 *
 * A topic's waiting messages take its room twice, because their delivery writes them again before the first copy can go.
 * So does a retry. Consumers that fail on a whole backlog would double it, so a refused topic's retries are rationed.
 */
#ifndef CROCKET_STORE_ROOM_RULE_H
#define CROCKET_STORE_ROOM_RULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    ROOM_FACTOR = 8,
    ROOM_ANEW_PER_FREED = 10, /* so many waiting bytes may be stored anew to free one */
};

#define ROOM_UNLIMITED INT64_MAX

/* A topic's bytes in all logs and copies of a disk. Its retries and dead letters count as its own. */
struct holding {
    int64_t unread;
    int64_t waiting;  /* for a time, a commit or an acknowledgement */
    int64_t failed;   /* retries and dead letters that are still owed */
    int64_t promised; /* read, but within the topic's own retention */
    int64_t read;     /* all others */
    int64_t freeable; /* those of `read` that are not in a log file that is still open */
    /* The results. */
    bool is_small; /* its read messages are copied too, while there is room */
    bool is_refused;
    int64_t
        retry_room; /* what its retries and dead letters may take of one log until the next verdict, if it is refused */
};

static inline int64_t holding_owed(const struct holding *t)
{
    return t->unread + t->waiting + t->failed;
}

static inline int64_t holding_protected(const struct holding *t)
{
    return holding_owed(t) + t->promised;
}

/* In bytes. */
struct room_disk {
    int64_t size;
    int64_t capacity;   /* what messages may take: the limit of the disk, less other files */
    int64_t spare;      /* in closed log files and copies, and wanted by nobody */
    int64_t other_room; /* the least room of the replicas in sync and of the broker's share, or ROOM_UNLIMITED */
    int64_t unused;     /* until the disk is about to refuse all sends; it may be negative */
};

struct room_verdict {
    int64_t room;      /* what would be left of this disk's capacity if only protected messages stayed */
    bool is_near;      /* a topic is refused, or would be with half of the room */
    bool is_exhausted; /* too little is read to make room */
    bool keeps_small;  /* small topics keep their read messages even if a new log file needs room */
};

/* Sets the results in the topics, and reorders the array. */
struct room_verdict room_judge(struct holding **topics, size_t n, const struct room_disk *disk);

/* Returns whether a topic could be refused if all of so many stored bytes were its unread messages. Until then nothing has
 * to be counted. */
bool room_may_refuse(int64_t stored, int64_t capacity);

#endif
