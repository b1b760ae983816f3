/* Internals of delayed delivery. Not for other modules. */
#ifndef CROCKET_BROKER_SCHEDULE_SCHEDULE_INT_H
#define CROCKET_BROKER_SCHEDULE_SCHEDULE_INT_H

#include "broker/broker_int.h"
#include "broker/schedule/schedule.h"
#include "message/delay_level.h"
#include "message/topic_names.h"
#include "model/data_version.h"
#include "os/repeater.h"

struct level_offsets {
    int64_t of[DELAY_LEVELS_MAX + 1]; /* next queue offset to deliver; -1: the level was never used */
    int64_t log_end;                  /* the messages delivered up to there are in the log below this offset */
};

static inline void level_offsets_clear(struct level_offsets *o)
{
    for (int level = 0; level <= DELAY_LEVELS_MAX; level++)
        o->of[level] = -1;
    o->log_end = 0;
}

struct schedule {
    struct broker *b;
    _Atomic uint64_t counts; /* how often schedule_count has reached the ends of all levels */
    char *path;              /* delayOffset.json */
    struct delay_levels levels;
    int last; /* highest level whose queue may have messages, even if messageDelayLevel has fewer levels than before */

    /* Protects the members up to `updates`. The delivering thread reads `delivered` without it. */
    pthread_mutex_t lock;
    struct level_offsets delivered;
    struct level_offsets pending; /* an earlier copy of `delivered` that waits for its confirmation */
    struct level_offsets confirmed;
    bool handed_over; /* set by schedule_handed_over */
    struct data_version version;
    uint64_t updates;

    pthread_mutex_t saving;                      /* held while the file is written; protects the next members */
    struct level_offsets saved, saved_delivered; /* `confirmed` and `delivered` as the file has them */
    bool file_is_stale;                          /* it is missing, or has unconfirmed offsets that were dropped */

    _Atomic int64_t anew_below; /* messages below this log offset are stored anew (schedule_store_anew) */

    /* the members below are used by the delivering thread only */
    struct repeater repeater;
    struct put_batch *batch;
    struct buf props, timer_props;
    struct topic_counts *waiting; /* waiting messages of each topic; may be read by any thread */
    /* Queue offset up to which the messages of each level are counted in `waiting`. */
    int64_t counted[DELAY_LEVELS_MAX + 1];
    struct store_window window;
    int64_t next_save_ms; /* monotonic time of the next save */
};

/* ---- schedule_file.c ---- */
int schedule_save(struct schedule *s, struct err *err); /* saves the offsets if they have changed; may block */
void schedule_save_or_log(struct schedule *s);
/* Saves the offsets if flushDelayOffsetInterval has passed. On the delivering thread. */
void schedule_save_when_due(struct schedule *s, int64_t now_ms);
/* Saves the offsets, and gets those to which a restart goes back at most. May block. */
void schedule_saved_offsets(struct schedule *s, struct level_offsets *out);
/* log_end: end of the last message that was stored for this step; 0: none. */
void schedule_set_offset(struct schedule *s, int level, int64_t offset, int64_t log_end);
/* Returns the level's queue; NULL if no message of that level was ever stored. */
struct cq *schedule_queue(struct schedule *s, int level);
int schedule_last_level(struct schedule *s);

/* ---- schedule_count.c; on the delivering thread ---- */
/* Counts messages that have arrived. Returns true if there are more. */
bool schedule_count(struct schedule *s);
/* Subtracts n delivered messages of a level from the counts. offset: that of the first one; to: the queues in which
 * they were stored, NULL for a message that could not be delivered. */
void schedule_count_delivered(struct schedule *s, int level, int64_t offset, struct cq *const *to, size_t n);
void schedule_recount(struct schedule *s); /* counts all waiting messages again */

#endif
