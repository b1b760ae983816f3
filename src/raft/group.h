/*
 * A group of servers that agree on one log (Raft). An entry is committed once a majority has it on disk. Every member
 * applies the committed entries in the same order, also after a crash. A snapshot of the resulting state replaces old
 * entries.
 *
 * The group does no I/O except on its own files, and has no thread: the owner passes in the time (monotonic
 * milliseconds) and the messages of other members, and delivers the messages given to `send`. Only the time needed for
 * writing a vote is measured here. A group with one member needs no messages. If a file cannot be written, the process
 * exits, because the state of the disk is unknown. On a full disk the call returns when there is room again.
 *
 * Ownership: the group copies its configuration and its arguments. Not thread-safe. The group's functions call those of
 * struct raft_group_user, which may submit, but not tick, receive or close. `apply`, `load` and `leads` are also called
 * inside raft_group_open.
 */
#ifndef CROCKET_RAFT_GROUP_H
#define CROCKET_RAFT_GROUP_H

#include "base/buf.h"
#include "base/err.h"
#include "os/fs.h"

enum { RAFT_GROUP_MAX = 9 };

struct raft_group;

struct raft_group_user {
    void *arg;
    void (*apply)(void *arg, struct str entry); /* applies a committed entry */
    void (*save)(void *arg, struct buf *out);   /* writes the state that all applied entries led to */
    /* Replaces the whole state; returns false if the snapshot is malformed. */
    bool (*load)(void *arg, struct str snapshot);
    void (*send)(void *arg, size_t member, struct str message);
    /* Called when this member begins or ceases to lead. yes = true: it leads, and has applied all entries committed
     * before. yes = false: another member may lead, and entries that were submitted here but not applied may be
     * committed or not. */
    void (*leads)(void *arg, bool yes);
};

struct raft_group_conf {
    const struct fs *fs;
    const char *dir;
    const char *members[RAFT_GROUP_MAX]; /* names of the members, the same on all servers */
    size_t member_count, self;
    int64_t election_ms, heartbeat_ms; /* 0 for the defaults: 1000 ms and 100 ms */
    unsigned snapshot_every;           /* number of entries between snapshots; 0: 4096 */
    unsigned seed;                     /* seed for random election timeouts; 0: a random seed */
    struct raft_group_user user;
};

/* Opens the group and applies the entries known to be committed. Returns NULL with err if that fails. */
struct raft_group *raft_group_open(const struct raft_group_conf *conf, int64_t now_ms, struct err *err);
void raft_group_close(struct raft_group *g); /* accepts NULL */

/* Returns when raft_group_tick is due. The time can change with each call of another function. */
int64_t raft_group_due(const struct raft_group *g);
void raft_group_tick(struct raft_group *g, int64_t now_ms);
/* Processes a message that another member gave to `send`. Returns false if it is dropped, as malformed ones are. */
bool raft_group_receive(struct raft_group *g, int64_t now_ms, struct str message);
/* Submits an entry. Returns false if this member does not lead. Otherwise `apply` gets the entry once it is committed,
 * or `leads` reports that the outcome is open. */
bool raft_group_submit(struct raft_group *g, int64_t now_ms, struct str entry);

/* Returns whether this member certainly leads: a majority has confirmed it within the election timeout. */
bool raft_group_is_sure(const struct raft_group *g, int64_t now_ms);
int raft_group_leader(struct raft_group *g); /* returns the leader that this member knows, or -1 */

/* Returns whether this member leads, and all others have responded to it within the last few election timeouts. */
bool raft_group_all_follow(const struct raft_group *g, int64_t now_ms);

/* Index and term of a snapshot that an operator gives a group to begin with. */
enum { RAFT_SEED_INDEX = 2, RAFT_SEED_TERM = 1 };
enum raft_log { RAFT_LOG_EMPTY, RAFT_LOG_SEEDED /* only that snapshot */, RAFT_LOG_SHARED };
enum raft_log raft_group_log(const struct raft_group *g);
/* Says that a majority of the members has had a log. Without one, this member then votes only while a majority still has it,
 * for a seeded log, or when it has heard of all members: one that is away may have committed entries that the others lack. */
void raft_group_require_majority(struct raft_group *g);

/* Returns the version of libraft; NULL if this program was built without it. */
const char *raft_library_version(void);

#endif
