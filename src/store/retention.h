/*
 * What retention (clean_step.c) needs from the broker: whether messages still wait in an expired log file, and a record
 * of what it deletes. The store does not wait for the broker. It keeps the file and leaves a question, which the broker
 * takes and answers; one answer counts for one round of cleaning. Threads: any.
 */
#ifndef CROCKET_STORE_RETENTION_H
#define CROCKET_STORE_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

struct store;

enum retention_cause {
    RETENTION_EXPIRED,
    RETENTION_FORCED, /* the disk is full, and the file has not expired, or messages wait in it */
    RETENTION_LOST,   /* another program has deleted the file */
};

/* Called on the checkpointer's thread when the log file [from, to) is given up. Must not block. */
typedef void retention_deleted_fn(void *arg, int64_t from, int64_t to, enum retention_cause cause);

/* Keeps messages that outlive their log file on the same disk (tier/retained.h). Called on the checkpointer's thread. */
struct store_keeper {
    void *arg;
    /* Makes what it keeps of the log file [from, to) durable. Returns 0, or a negative errno value: the file stays.
     * -EBUSY: it waits for the trash, which it does not if `forced`. */
    int (*keep)(void *arg, int64_t from, int64_t to, bool forced);
    /* Called in each round of cleaning; now: an administrator has asked for that. Returns how many bytes it has. */
    int64_t (*tend)(void *arg, bool now);
    /* Deletes about so many bytes of its oldest messages. False: it has none. */
    bool (*make_room)(void *arg, int64_t bytes);
};

/* Call before store_start. The keeper must exist until store_close has returned. */
void store_set_keeper(struct store *s, const struct store_keeper *keeper);
/* For the keeper: lets the queues begin with the oldest log file now, and not only at the end of the round. */
void store_trim_queues(struct store *s);
/* From now on an expired file is deleted only after store_retention_answer. Call before store_start. */
void store_retention_attach(struct store *s, retention_deleted_fn *deleted, void *arg);
/* Takes the question: returns the end of the expired file that is kept until there is an answer; 0: there is none. */
int64_t store_retention_question(struct store *s);
/* Puts a question back, to be taken again. */
void store_retention_postpone(struct store *s, int64_t question);
/* Answers: nothing waits below this log offset. */
void store_retention_answer(struct store *s, int64_t needed_from);

#endif
