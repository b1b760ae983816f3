/*
 * Statistics for admin tools: items as in Java's BrokerStatsManager (TOPIC_PUT_NUMS, GROUP_GET_NUMS, ...) with minute,
 * hour and day windows, and broker totals. Counting is one relaxed atomic add; sampling runs on a background thread.
 * Ownership: items live until stats_free. Threads: any.
 */
#ifndef CROCKET_BROKER_COUNTS_STATS_H
#define CROCKET_BROKER_COUNTS_STATS_H

#include "base/arena.h"
#include "base/json/json.h"
#include <stdatomic.h>

struct stats;
struct trends;
struct stats_item {
    _Atomic int64_t value;
    _Atomic int64_t times;
};

enum stats_name {
    STATS_TOPIC_PUT_NUMS,
    STATS_TOPIC_PUT_SIZE,
    STATS_GROUP_GET_NUMS,
    STATS_GROUP_GET_SIZE,
    STATS_SNDBCK_PUT_NUMS,
    STATS_DLQ_PUT_NUMS,
    STATS_BROKER_PUT_NUMS,
    STATS_BROKER_GET_NUMS,
    STATS_GROUP_GET_LATENCY,
    STATS_TOPIC_PUT_LATENCY,
    STATS_BROKER_CK_NUMS,
    STATS_GROUP_CK_NUMS,
    STATS_BROKER_ACK_NUMS,
    STATS_GROUP_ACK_NUMS,
    STATS_NAMES
};

struct stats *stats_new(const char *cluster);
void stats_free(struct stats *s);
struct trends *stats_trends(const struct stats *s); /* trends.h */
/* Adds a sample of all items; called once a second, on one thread. */
void stats_sample(struct stats *s, int64_t now_ms);
/* Returns an item, and creates it if necessary. key: topic, or "topic@group". A caller that counts often keeps the
 * returned pointer. */
struct stats_item *stats_item(struct stats *s, enum stats_name name, struct str key);
struct stats_item *stats_item_of(struct stats *s, enum stats_name name, struct str topic, struct str group);
static inline void stats_add(struct stats_item *i, int64_t value)
{
    atomic_fetch_add_explicit(&i->value, value, memory_order_relaxed);
    atomic_fetch_add_explicit(&i->times, 1, memory_order_relaxed);
}
/* Writes an item as {"statsDay":{..},"statsHour":{..},"statsMinute":{..}}; false if there is none. */
bool stats_write(struct stats *s, struct str name, struct str key, struct jw *w);
/* Total of one item since the start. stats_counts lists the items of a statistic in the arena, sorted by key. */
struct stats_count {
    struct str key;
    int64_t value;
};
struct stats_count *stats_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n);
/* Lists what each item has counted since the last call, without items that counted nothing. For a single caller. */
struct stats_count *stats_new_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n);
/* Lists what each item has counted in the last hour, without items that counted nothing. */
struct stats_count *stats_hour_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n);
int64_t stats_total(struct stats *s, enum stats_name name, struct str key);        /* since the start */
int64_t stats_minute_count(struct stats *s, enum stats_name name, struct str key); /* of the last minute */
/* Returns the item's rate per second over the last minute. */
double stats_tps(struct stats *s, enum stats_name name, struct str key);
/* Returns the numbers of messages stored and delivered by the broker since the start, and their values at the last two
 * midnights. */
void stats_totals(struct stats *s, int64_t *put_now, int64_t *put_today_morning, int64_t *put_yesterday_morning,
                  int64_t *got_now, int64_t *got_today_morning, int64_t *got_yesterday_morning);
/* Takes the items of a deleted topic or group off all lists until they count again, and frees their samples. */
void stats_forget(struct stats *s, struct str topic_or_group);
/* Writes the rate over 10 s, 60 s and 600 s as Java prints it: "1.0 2.0 3.0". */
void stats_tps_text(struct stats *s, enum stats_name name, char out[64]);

enum stats_rate { STATS_RATE_PUT, STATS_RATE_TRANSFERRED, STATS_RATE_FOUND, STATS_RATE_MISSED, STATS_RATES };
/* Samples how many reads of the store found messages and how many did not. found, missed: totals since the start. Call
 * together with stats_sample, on the same thread. */
void stats_sample_gets(struct stats *s, int64_t found, int64_t missed, int64_t now_ms);
/* Writes the sum of several rates in the format of stats_tps_text. which: a bit 1 << enum stats_rate for each of
 * them. */
void stats_rate_text(struct stats *s, unsigned which, char out[64]);

#endif
