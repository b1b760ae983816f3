/*
 * Turns records of the timer topic into the messages that they stand for, by the rules of their delivery. A message has a record
 * for each stage. Messages of a topic with one id and one slot are *namesakes*: a recall takes them together.
 *
 * Start with a set that has only `b`, add the records of one topic in any order, and settle it. Not thread-safe.
 */
#ifndef CROCKET_BROKER_TIMER_TIMED_SET_H
#define CROCKET_BROKER_TIMER_TIMED_SET_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/map.h"
#include "wheel/twins.h"

struct broker;
struct cq;
struct timer_message;

struct namesakes {
    bool has_recall, has_others;
    int64_t recalled_until; /* with has_recall: those that were born until then are recalled */
    int64_t others_born_ms; /* with has_others: the latest born time of those that are not selected */
    size_t waiting;         /* selected, and not recalled; set by timed_set_settle */
};

struct timed_item {
    int64_t log_offset, slot_ms, born_ms;
    struct namesakes *namesakes; /* NULL: it has no id */
    const char *blocker;         /* as the caller has given it */
};

struct timed_set {
    struct broker *b;
    struct timed_item *items; /* the selected records; once it is settled, the latest one of each message */
    size_t count, cap;
    struct twins twins;
    struct map namesakes; /* "SLOT ID" -> struct namesakes */
    struct arena arena;
    struct buf key;
    bool failed; /* out of memory */
};

void timed_set_add(struct timed_set *s, const struct timer_message *m, const char *blocker);
void timed_set_add_other(struct timed_set *s, const struct timer_message *m); /* one that is not selected */
void timed_set_add_recall(struct timed_set *s, const struct timer_message *recall);
void timed_set_settle(struct timed_set *s);
void timed_set_free(struct timed_set *s); /* it can be used again */

/* Returns NULL if the set has no record with this slot and id. */
struct namesakes *timed_set_find(struct timed_set *s, int64_t slot_ms, struct str id);
bool namesake_is_recalled(const struct namesakes *n, int64_t born_ms); /* n may be NULL */
bool namesakes_have_other(const struct namesakes *n);                  /* one waits that is not selected */

/* ---- finding records ---- */

/* Waits until the disk and the replicas have a queue up to `end`, as its records can be read only then. */
bool timed_await_visible(const struct cq *q, int64_t end);
/* Waits until the key index has all records. Returns false if it cannot be used. */
bool timed_await_index(struct broker *b);
/* Visits the log offsets that the index has for a key, until `visit` returns false. Returns false if it may lack some. */
bool timed_each_indexed(struct broker *b, const char *topic, struct str key,
                        bool (*visit)(void *arg, int64_t log_offset), void *arg);

#endif
