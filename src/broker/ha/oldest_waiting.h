/*
 * What a master tells its replicas about the log that it still needs. A replica does not know what waits, so it deletes
 * a file only if its master needs nothing in it. The request of a replica makes the background thread find
 * that out (life/retention.c), and a repeated request gets the result. Threads: any; nothing blocks.
 */
#ifndef CROCKET_BROKER_HA_OLDEST_WAITING_H
#define CROCKET_BROKER_HA_OLDEST_WAITING_H

#include "broker/access/caller.h"

struct broker;

struct oldest_waiting *oldest_waiting_new(void);
void oldest_waiting_free(struct oldest_waiting *w);

/* Gets the log offset below which nothing waits, or -1 if that is not known yet. It holds for a replica that has the
 * log up to *log_end, where the messages are that were stored anew. */
bool oldest_waiting_get(struct broker *b, const struct caller *c, int64_t *offset, int64_t *log_end,
                        struct refusal *no);
/* Has what waits below this log offset stored anew, for a replica that lacks room. Returns whether the caller may ask for
 * that. */
bool oldest_waiting_clear(struct broker *b, const struct caller *c, int64_t below);
/* Takes the room of a replica in sync (store_room), which comes with the same request. */
void oldest_waiting_note_room(struct broker *b, const struct caller *c, int64_t room);
int64_t oldest_waiting_to_clear(struct broker *b); /* takes the highest such offset; 0: there is none */
/* Returns whether a replica has asked since the last call. */
bool oldest_waiting_is_wanted(struct broker *b);
void oldest_waiting_set(struct broker *b, int64_t offset);

/* Has the replicas copy the progress by which nothing waits below *offset. The next master would otherwise begin further
 * back, and report the messages of deleted files as lost. Returns false until they have it, and lowers *offset to what
 * their copy covers. Replicas that cannot copy hold this up only for a while: their disks may need the room. For the
 * background thread. */
bool oldest_waiting_is_copied(struct broker *b, int64_t *offset);

#endif
