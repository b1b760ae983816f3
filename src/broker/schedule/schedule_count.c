/*
 * Counts the waiting messages of each topic. Only the record of a message has its topic, so the thread reads messages
 * ahead of their delivery: those from delivered.of[level] to counted[level] are in the counts. Nothing is saved. After a
 * start the thread counts again, a few messages at a time, so that deliveries and the disk do not notice.
 */
#include "broker/saved/topic_counts.h"
#include "broker/schedule/schedule_int.h"
#include "os/clock.h"

enum { COUNT_MAX = 2048, COUNT_AT_ONCE = 256 /* COUNT_MAX: limit per schedule_count; COUNT_AT_ONCE: limit per read */ };

void schedule_recount(struct schedule *s)
{
    topic_counts_clear(s->waiting);
    memcpy(s->counted, s->delivered.of, sizeof s->counted);
}

/* Counts the next messages of a level. Returns how many; fewer than COUNT_AT_ONCE: there are no more now. */
static size_t count_some(struct schedule *s, int level)
{
    struct store_entry entries[COUNT_AT_ONCE];
    struct cq *q = schedule_queue(s, level);
    int64_t *at = &s->counted[level];
    if (*at < s->delivered.of[level])
        *at = s->delivered.of[level];
    if (*at < 0)
        *at = 0;
    size_t n, i = 0;
    if (q == NULL || store_entries(s->b->store, q, *at, entries, COUNT_AT_ONCE, &n) != READ_FOUND)
        return 0;
    for (; i < n; i++) {
        struct msg_view v;
        enum read_verdict found = store_read_next(s->b->store, entries[i].physical_offset, &s->window, &v);
        if (read_must_wait(found))
            break;
        struct str topic = found == READ_FOUND ? msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC)) : STR_NULL;
        if (topic.len)
            topic_counts_add(s->waiting, topic, 1);
    }
    *at += (int64_t)i;
    return i;
}

bool schedule_count(struct schedule *s)
{
    size_t all = 0;
    for (int level = 1; level <= s->last; level++)
        for (size_t n = COUNT_AT_ONCE; n == COUNT_AT_ONCE && all < COUNT_MAX; all += n)
            n = count_some(s, level);
    atomic_fetch_add(&s->counts, all < COUNT_MAX);
    return all >= COUNT_MAX;
}

bool schedule_await_count(struct schedule *s, int64_t patience_ms)
{
    uint64_t enough = atomic_load(&s->counts) + 2; /* the next one may have begun already */
    for (int64_t until = clock_mono_ms() + patience_ms; atomic_load(&s->counts) < enough; thread_sleep_ms(2)) {
        if (clock_mono_ms() > until)
            return false;
        repeater_wake(&s->repeater);
    }
    return true;
}

void schedule_count_delivered(struct schedule *s, int level, int64_t offset, struct cq *const *to, size_t n)
{
    for (size_t i = 0; i < n && offset + (int64_t)i < s->counted[level]; i++) {
        if (to[i] == NULL) { /* the message could not be delivered, so its topic is unknown */
            schedule_recount(s);
            return;
        }
        topic_counts_add(s->waiting, cq_topic(to[i]), -1);
    }
}

int64_t schedule_waiting(const struct schedule *s, struct str topic)
{
    return topic_counts_of(s->waiting, topic);
}

void schedule_each_waiting(const struct schedule *s, void (*fn)(void *arg, struct str topic, int64_t count), void *arg)
{
    topic_counts_each(s->waiting, fn, arg);
}
