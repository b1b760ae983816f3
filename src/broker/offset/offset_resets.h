/*
 * A running consumer has its own offset, so changing the committed one does not move it. A reset is pending until a pull
 * obeys it: every other pull is told the new offset, and commits that contradict it are ignored. So a lost response or a
 * second pull in flight cannot undo it.
 *
 * Java's lite pull consumer obeys, but goes on committing its old offset until poll() reaches the queue. So the reset lasts
 * as RESET_REPLAY, which ignores all that may be such a commit, until another one moves the offset forward. To get that
 * one, the replay stops short of the old offset for a while.
 *
 * A pending reset is part of its queue's offset, and is saved, replicated and deleted with it. In a queue without a
 * committed offset it is only in memory. Threads: any.
 */
#ifndef CROCKET_BROKER_OFFSET_OFFSET_RESETS_H
#define CROCKET_BROKER_OFFSET_OFFSET_RESETS_H

#include "base/json/json.h"

struct offset_manager;

enum reset_kind {
    RESET_NONE,
    RESET_TO,    /* the consumer continues at the offset */
    RESET_LIMIT, /* only one that is beyond the offset goes back: it has not had the messages that are there now */
    RESET_REPLAY,
};

struct pending_reset {
    enum reset_kind kind;
    int64_t offset;
    int64_t stale_from, stale_to; /* lowest and highest old offset that a lite pull consumer may have; 0: none known */
};

/* Commits the offset on behalf of an operator, and moves the consumer there. */
void offset_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* The same, but only if the offset is still `from` and no reset is pending. Returns whether it has moved. */
bool offset_skip(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t from,
                 int64_t to);
/* For a deleted topic: if it is created again, its consumers begin with the first message. */
void offset_start_over(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);
/* For a group without an offset: its next pull must not begin beyond this one. */
void offset_limit_first(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset);
/* Moves each committed offset and reset that is beyond the end of its queue back to that end. `end` returns -1 for an
 * unknown queue, and is called under a lock of the manager.
 *
 * lost: the log may have lost messages that running consumers had received. The present ends then become limits. */
void offset_set_back(struct offset_manager *m, bool lost, int64_t (*end)(void *arg, struct str topic, int32_t queue_id),
                     void *arg);
/* Removes those limits, for a group without a running consumer: one that starts later asks for its offset. */
void offset_drop_limits(struct offset_manager *m, struct str group, struct str topic);

struct reset_pull {
    int64_t offset;
    /* whether the consumer has fetched messages that it has not consumed; known if the pull commits an offset */
    enum { BACKLOG_UNKNOWN, BACKLOG_NONE, BACKLOG_SOME } backlog;
    bool has_waited; /* its consumer may have lost the queue meanwhile, so it ends no reset */
    bool is_lite;
};
/* Returns the reset that the pull has to be told. One that it obeys ends. */
struct pending_reset offset_reset_for_pull(struct offset_manager *m, struct str group, struct str topic,
                                           int32_t queue_id, const struct reset_pull *p);
/* Returns the offset from which on a lite pull consumer gets no messages now, or INT64_MAX. */
int64_t offset_replay_end(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                          bool has_filter);
enum reset_taken { RESET_ABSENT, RESET_TAKEN, RESET_WAITS };
/* For pops, whose offset only the broker has, so that no limit concerns them: ends the reset, and sets *offset if the group
 * begins anew. held: the result of pop_order_held. A reset that does not pass that message waits for its handler,
 * but offset_skip never does. */
enum reset_taken offset_take_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                                   int64_t held, int64_t *offset);
void offset_drop_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);
/* Returns the reset that the consumer has yet to obey, so never RESET_REPLAY. */
struct pending_reset offset_see_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);
/* Returns whether a pending reset forbids to commit the offset `to`. */
bool offset_has_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t to);
/* Returns whether a reset is pending of which no pull has been told. */
bool offset_reset_is_untold(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);
bool offset_any_reset(const struct offset_manager *m); /* cheap */
/* Returns the monotonic time before which the group's offsets on other brokers may belong to an earlier reading: when it
 * came to this queue, or some seconds after it was last set back here, as a reset reaches one broker after the other.
 * Returns 0 if the group is not known in the queue. */
int64_t offset_settled_ms(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id);

/* Replaces the resets of "TOPIC@GROUP" by those of a file or a master, or NULL:
 * {"QUEUE":{"to"|"limit"|"replay":OFFSET, "staleFrom":OFFSET, "staleTo":OFFSET}} */
void offset_copy_resets(struct offset_manager *m, struct str key, const struct json *resets);

#endif
