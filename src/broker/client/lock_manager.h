/*
 * Queue locks of ordered consumption: group -> (topic, broker, queue id) -> client. They expire after 60 s. Each change of
 * an owner is appended to `changes`, as an entry of grant/grant_record.h. Threads: any (one lock).
 */
#ifndef CROCKET_BROKER_CLIENT_LOCK_MANAGER_H
#define CROCKET_BROKER_CLIENT_LOCK_MANAGER_H

#include "base/json/json.h"
#include "model/message_queue.h"

struct lock_claim {
    struct str group, client_id;
    struct message_queue queue;
};

enum lock_state {
    LOCK_OWN,
    LOCK_AVAILABLE, /* free, expired, or only reserved for this client, or overdue */
    LOCK_TAKEN,     /* or the names are too long for any queue */
};

struct lock_manager;
/* next_version: counts the entries. */
struct lock_manager *lock_manager_new(int64_t max_live_ms, _Atomic int64_t *next_version);
void lock_manager_free(struct lock_manager *m);
/* Returns what the lock is for this client, and renews its own. */
enum lock_state lock_renew(struct lock_manager *m, const struct lock_claim *c);
/* Keeps an available lock for this client. It becomes its own with lock_confirm. */
void lock_reserve(struct lock_manager *m, const struct lock_claim *c, struct buf *changes);
void lock_confirm(struct lock_manager *m, const struct lock_claim *c);
void lock_release(struct lock_manager *m, const struct lock_claim *c, struct buf *changes);
/* Returns the client that has the lock, in the arena, and for how long; null: none. */
struct str lock_holder(struct lock_manager *m, struct str group, const struct message_queue *q, struct arena *a,
                       int64_t *held_ms);
/* Notes that the holder pauses the queue for this time. Returns false if an earlier pause has not ended. In memory only. */
bool lock_begin_pause(struct lock_manager *m, struct str group, const struct message_queue *q, int64_t ms);
/* Returns whether the group has a lock that has not expired. */
bool lock_any_held(struct lock_manager *m, struct str group);
/* Returns whether the group may have a lock. True for every group until all clients have had time to renew the locks
 * that they got before the broker's start or before locks_lost. */
bool lock_maybe_held(struct lock_manager *m, struct str group);
/* Call when this broker becomes master: it may not know the locks that the former master has granted. */
void locks_lost(struct lock_manager *m);
/* Writes the locks that have not expired, as lines of JSON. */
void locks_write(struct lock_manager *m, struct buf *out);
/* Adds the lock of such a line, as last renewed age_ms ago. Returns false if out of memory. */
bool locks_take(struct lock_manager *m, const struct json *line, int64_t age_ms);
/* Frees the locks that have expired, and writes those that have become overdue. */
void locks_expire(struct lock_manager *m, struct buf *changes);
/* Returns whether the owner has missed a renewal. After an entry with such an age, none comes without another entry. */
bool lock_is_overdue(const struct lock_manager *m, int64_t age_ms);
void locks_drop(struct lock_manager *m);

#endif
