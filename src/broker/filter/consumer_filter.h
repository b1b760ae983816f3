/*
 * SQL92 filters of consumer groups: compiled expressions, one for each topic and group, from heartbeats. They are saved
 * in config/consumerFilter.json, so that a pull finds its filter even before the first heartbeat after a restart. The
 * filter of a group without consumers is kept for filterDataCleanTimeSpan.
 *
 * Queue entries have bits that show which of the topic's filters want the message (store.h). Each filter owns a few of
 * these bits, as in a bloom filter; a message whose entry lacks one of them need not be read. Java keeps such bits in
 * files beside the queue (enableConsumeQueueExt).
 *
 * Ownership: filters are reference-counted; consumer_filters_free frees the table. Threads: any (one lock); load and
 * persist may block.
 */
#ifndef CROCKET_BROKER_FILTER_CONSUMER_FILTER_H
#define CROCKET_BROKER_FILTER_CONSUMER_FILTER_H

#include "base/json/json.h"
#include "filter/bloom.h"
#include "filter/sql.h"
#include "model/subscription.h"
#include "store/store.h"
#include <stdatomic.h>

/* Lists to which each filter belongs: the filters of its topic, and those of its group. */
enum filter_chain { FILTERS_OF_TOPIC, FILTERS_OF_GROUP, FILTER_CHAINS };

struct consumer_filter {
    atomic_int refs;
    struct str topic, group, expression, type;
    struct sql *sql; /* NULL: a saved expression that cannot be compiled; selects all messages, as in Java */
    int64_t born_time;
    /* Time since which the group has had no consumers; a time before born_time means that it has some. */
    _Atomic int64_t dead_time;
    _Atomic int64_t client_version;
    struct bloom bloom; /* a struct bloom without hashes means that there is no bloom filter */
    int32_t positions[BLOOM_HASHES_MAX];
    uint32_t bits;             /* bits in queue entries that belong to this filter; 0: the filter is not in the table */
    _Atomic int64_t bits_from; /* entries of messages before this log offset lack the filter's bits */
    /* Next filter in the lists FILTERS_OF_TOPIC and FILTERS_OF_GROUP; protected by the lock of struct
     * consumer_filters. */
    struct consumer_filter *next[FILTER_CHAINS];
    uint64_t heartbeat; /* value of consumer_filters.heartbeat for the group's last heartbeat with this topic */
};

/* Compiles the filter of one pull, which the caller releases. Returns NULL with err if the expression is malformed or
 * its type is not SQL92. */
struct consumer_filter *consumer_filter_new(struct str topic, struct str group, struct str expression, struct str type,
                                            int64_t client_version, struct err *err);
struct consumer_filter *consumer_filter_retain(struct consumer_filter *f);
void consumer_filter_release(struct consumer_filter *f);                   /* f may be NULL */
void consumer_filter_write(const struct consumer_filter *f, struct jw *w); /* writes ConsumerFilterData as JSON */

struct consumer_filters;
struct consumer_filters *consumer_filters_new(const char *dir, struct bloom bloom);
void consumer_filters_free(struct consumer_filters *t);
/* Sets the store in whose queue entries filters have bits. Call before consumer_filters_load; without a store there are
 * no bits. */
void consumer_filters_set_store(struct consumer_filters *t, struct store *store);
int consumer_filters_load(struct consumer_filters *t, struct err *err);
/* Removes the filters of groups that have had no consumers for clean_after_ms, and saves the table if it has
 * changed. */
int consumer_filters_persist(struct consumer_filters *t, int64_t clean_after_ms, struct err *err);

/* Updates the filters from all subscriptions in a heartbeat. An older version changes nothing; a malformed expression
 * removes the old filter. */
void consumer_filters_register(struct consumer_filters *t, struct str group, const struct subscription_data *subs,
                               size_t n);
/* Records that the group has no consumers any more. Call when its last client has disconnected. */
void consumer_filters_unregister(struct consumer_filters *t, struct str group);
/* Finds the filter of a group for a topic; the caller releases it. Returns NULL if there is none. */
struct consumer_filter *consumer_filters_find(struct consumer_filters *t, struct str topic, struct str group);

/* Notes that a stop leaves in the file for the first 40 s after the next start (client/last_stop.h). 0: there is none. */
void consumer_filters_begin_notes(struct consumer_filters *t);
void consumer_filters_set_note(struct consumer_filters *t, struct str key, size_t value);
size_t consumer_filters_note(struct consumer_filters *t, struct str key);

/* Returns the bits of the filters that select a message, for its queue entry; 0: none. */
uint32_t consumer_filters_bits(struct consumer_filters *t, struct str topic, struct str properties);
/* Returns whether the queue entry alone shows that the filter refuses the message. */
bool consumer_filter_rules_out(const struct consumer_filter *f, const struct store_entry *e);

#endif
