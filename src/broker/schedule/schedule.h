/*
 * Delayed messages with one of the 18 delay levels: they wait in the queues of SCHEDULE_TOPIC_XXXX, one queue per
 * level, and are delivered at their time. Threads: start, stop and free on the main thread.
 */
#ifndef CROCKET_BROKER_SCHEDULE_SCHEDULE_H
#define CROCKET_BROKER_SCHEDULE_SCHEDULE_H

#include "base/buf.h"
#include "base/err.h"
#include "base/json/json.h"

struct broker;
struct msg;
struct schedule;
struct store_entry;
struct topic;

struct schedule *schedule_new(struct broker *b);
int schedule_load(struct schedule *s, struct err *err); /* loads the delivered offsets from config/delayOffset.json */
/* Corrects the saved offsets if they are beyond the ends of the levels' queues. Called by schedule_start. */
void schedule_clamp(struct schedule *s);
int schedule_start(struct schedule *s, struct err *err);
int64_t schedule_step(void *schedule); /* delivers the due messages; returns the time in ms until the next call */
void schedule_stop(struct schedule *s);
/* stops the deliveries without waiting for the disk; schedule_start can start them again */
void schedule_hand_over(struct schedule *s);
void schedule_free(struct schedule *s);
/* Writes the confirmed offsets as {"offsetTable":{1:n,...},"dataVersion":..}. Any thread. */
void schedule_write_offsets(struct schedule *s, struct jw *w);
/* Notes that the next master has the whole log. It gets the unconfirmed offsets, too, and waits for their confirmation
 * itself. */
void schedule_handed_over(struct schedule *s);
/* Takes over and saves the offsets of another broker whose log is not longer than this one. Only while no messages are
 * delivered here. May block. */
int schedule_take_offsets(struct schedule *s, const struct json *doc, bool only_forward, struct err *err);
/* For retention, see loop/waiting.h. */
int64_t schedule_oldest_waiting(struct broker *b);
void schedule_store_anew(struct broker *b, int64_t below);
/* Sets *offset to the offset up to which the messages of a level are delivered, and *end to the end of its queue.
 * Returns false if the level was never used. Any thread. */
bool schedule_progress(struct schedule *s, int level, int64_t *offset, int64_t *end);
/* Returns when the message of an entry is due. Any thread. */
int64_t schedule_due_ms(const struct schedule *s, int level, const struct store_entry *e, int64_t store_time);
/* Returns how many messages of a topic wait for their delay. The number may be a second old. After a start the messages
 * are counted again, at least 20,000 per second. Any thread. */
int64_t schedule_waiting(const struct schedule *s, struct str topic);
/* Waits until that number includes the messages that are stored by now. Returns false if that takes too long. */
bool schedule_await_count(struct schedule *s, int64_t patience_ms);
/* Calls fn with the number of waiting messages of each topic, under a lock. */
void schedule_each_waiting(const struct schedule *s, void (*fn)(void *arg, struct str topic, int64_t count), void *arg);
/* Returns the first level whose delay is at least ms, or the last one, and sets *level_ms to its delay. */
int schedule_level_for(const struct schedule *s, int64_t ms, int64_t *level_ms);
/* Moves m to SCHEDULE_TOPIC_XXXX if it has a delay level. Returns that topic and sets *level; m's topic, queue id and
 * properties are changed. The new properties are stored in props, which must live as long as m. Returns NULL if the
 * message has no delay level. The store saves the delivery time in the queue entry, in place of the tags code. */
struct topic *schedule_redirect(struct broker *b, struct msg *m, struct buf *props, int *level);

#endif
