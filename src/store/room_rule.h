/*
 * The rule that decides who loses messages on a full disk (docs/adr/0033). It is a pure function of what the topics have
 * on the disk now, so a restart or another replica comes to the same result.
 *
 * A topic holds its unread messages, those that wait, its dead letters, and those within a longer retention of its own.
 * All others are called read here. A topic that loses its oldest held messages pays:
 *
 * 1. A flood pays if it holds more than a quarter of the disk.
 * 2. Otherwise the largest backlog pays while all backlogs take more than a quarter.
 * 3. Otherwise nobody pays while deleting read messages makes room.
 * 4. Then a flood pays, or if more than a quarter is held, the large topic whose messages piled up fastest.
 */
#ifndef CROCKET_STORE_ROOM_RULE_H
#define CROCKET_STORE_ROOM_RULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    ROOM_QUARTER = 4,
    /* A flood has written three quarters of the newest one of so many parts of the disk, within ROOM_NEWEST_MS. */
    ROOM_NEWEST_PARTS = 20,
    ROOM_NEWEST_MS = 3600000,
    ROOM_ANEW_PER_FREED = 10, /* so many waiting bytes may be stored anew to free one */
};

/* A topic's bytes in all logs and copies of a disk. */
struct holding {
    int64_t stored;
    int64_t held;
    int64_t backlog; /* held only because they are unread */
    int64_t waiting; /* held because they wait for a time, a commit or an acknowledgement */
    int64_t read;    /* not held, and not in a log file that is still open */
    int64_t newest;  /* of the newest part of the disk, also if they are deleted by now */
    double byte_ms;  /* the sum of the ages of the held bytes */
    /* The results. */
    bool is_small;      /* its read messages are copied too, while there is room */
    bool pays;          /* if a new log file needs room */
    bool loses_waiting; /* it pays, and most of it waits */
};

struct room_verdict {
    bool flood_pays; /* by the first step */
    bool someone_pays, waiting_pays;
    bool is_exhausted;    /* nobody pays, and too little is read to make room */
    bool keeps_small;     /* small topics keep their read messages even if a new log file needs room */
    int64_t kept_backlog; /* of the topics that do not pay */
};

/* Sets the results in the topics, and reorders the array. spare: bytes in closed log files that no client can read. */
struct room_verdict room_judge(struct holding **topics, size_t n, int64_t spare, int64_t disk_size);

#endif
