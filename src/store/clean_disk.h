/*
 * The cleaner of a disk, which all stores of the process on that disk share. It measures the disk, knows the topics that
 * flood it, and decides which store deletes next. Each store deletes on a thread of its own, so that a long copy holds up no
 * other one, and calls these functions there.
 */
#ifndef CROCKET_STORE_CLEAN_DISK_H
#define CROCKET_STORE_CLEAN_DISK_H

#include "base/err.h"
#include "store/clean.h"
#include "store/retention.h"

/* What a store can delete, in the order in which it goes. */
enum room_source {
    ROOM_EXPIRED_FILE,
    ROOM_EXCESS_COPIES, /* those of a flood, or beyond the quota */
    ROOM_LOG_FILE,
    ROOM_LAST_COPIES,
    ROOM_NONE,
};

struct room_offer {
    enum room_source source;
    struct eviction copies;
    int64_t mtime; /* of the file */
};

/* What the disk's cleaner knows about a store's log. */
struct disk_verdict {
    bool has_hidden, is_all_waiting; /* as in flood.h */
    bool floods_with_waiting;
    bool is_over_quota;
    int64_t clear_limit; /* flood_clear_limit */
};

int clean_disk_join(struct store *s, struct err *err); /* when the log is open */
void clean_disk_leave(struct store *s);
/* Has all stores of the disk measure it at once. Any thread. */
void clean_disk_wake(struct store *s);
/* Follows the growth of the log. Returns whether the disk has to be measured now. */
bool clean_disk_is_due(struct store *s);
bool clean_disk_lacks_next_file(struct store *s); /* for lack of space, and not because the disk is broken */
/* Sets the members of *state that are about space. */
void clean_disk_measure(struct store *s, const struct clean_rules *rules, struct clean_state *state);
/* Looks for floods. is_forced: messages may be deleted for them now. */
struct disk_verdict clean_disk_judge(struct store *s, const struct clean_state *state, bool is_forced);
/* Publishes what the store would delete; NULL: it does not lack room. Returns whether it is its turn. */
bool clean_disk_offer(struct store *s, const struct clean_state *state, const struct room_offer *offer);
/* Records a deletion. state: as measured before it. */
void clean_disk_freed(struct store *s, const struct clean_state *state);
/* Returns whether a store has something to delete, and the disk has not waited long for that. */
bool clean_disk_makes_room(struct store *s);

#endif
