/*
 * The cleaner of a disk, which all stores of the process on that disk share. It measures the disk, applies room_rule.h
 * to what all of them have, and decides which store deletes next. Each store deletes on a thread of its own, so that a long copy holds up no
 * other one, and calls these functions there.
 */
#ifndef CROCKET_STORE_CLEAN_DISK_H
#define CROCKET_STORE_CLEAN_DISK_H

#include "base/err.h"
#include "store/clean.h"
#include "store/retention.h"

struct room_offer {
    enum room_source source;
    int64_t time; /* of the file or part */
};

/* What the rule means for one store. */
struct disk_verdict {
    struct room_verdict rule;
    unsigned keep;       /* bits of enum keep_flag, for what is deleted now */
    bool has_hidden;     /* as in census.h */
    bool log_gives;      /* deleting its log files makes room now */
    bool log_would_give; /* it is worth storing their waiting messages anew, now or when the next file needs room */
    int64_t clear_limit; /* as in census.h */
};

int clean_disk_join(struct store *s, struct err *err); /* when the log is open */
void clean_disk_leave(struct store *s);
/* Has all stores of the disk measure it at once. Any thread. */
void clean_disk_wake(struct store *s);
void clean_disk_need_room(struct store *s); /* likewise, because a new log file needs room */
/* Follows the growth of the log. Returns whether the disk has to be measured now. */
bool clean_disk_is_due(struct store *s);
bool clean_disk_lacks_next_file(struct store *s); /* for lack of space, and not because the disk is broken */
/* Sets the members of *state that are about space. If that is getting short, it first deletes all early copies on the disk. */
void clean_disk_measure(struct store *s, const struct clean_rules *rules, struct clean_state *state);
/* Counts what the store has, judges the disk, and tells the broker whom to refuse. is_forced: the read messages of small
 * topics may be deleted now. */
struct disk_verdict clean_disk_judge(struct store *s, const struct clean_rules *rules, const struct clean_state *state,
                                     bool is_forced);
void clean_disk_acquit(struct store *s); /* the disk is too empty to be judged, so nobody is refused */
/* Publishes what the store would delete; NULL: it does not lack room. Returns whether it is its turn. */
bool clean_disk_offer(struct store *s, const struct clean_state *state, const struct room_offer *offer);
/* Announces that what stays of the oldest file will be on the disk twice, until clean_disk_end_copy. Returns false if another
 * store is copying, and the copies of both might not fit. */
bool clean_disk_begin_copy(struct store *s);
void clean_disk_end_copy(struct store *s);
/* Records the deletion of so many bytes. state: as measured before it. */
void clean_disk_freed(struct store *s, const struct clean_state *state, int64_t bytes);
/* Returns whether a store has something to delete, and the disk has not waited long for that. */
bool clean_disk_makes_room(struct store *s);

#endif
