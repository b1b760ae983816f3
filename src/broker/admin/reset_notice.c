#include "broker/admin/reset_notice.h"

#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/lock_manager.h"
#include "broker/offset/consumer_offset.h"
#include "os/clock.h"
#include "os/thread.h"

enum { PULL_MS = 500 /* time for a waiting pull to be told of the new offset */, POLL_MS = 5 };

bool reset_may_need_notice(struct broker *b, struct str group, const struct message_queue *q)
{
    const struct offset_standstill at = offset_standstill(b->offsets, group, q->topic, q->id);
    return at.ms == 0 || at.pulled < 0 || at.pulled > at.committed;
}

static bool is_untold(struct broker *b, struct str group, const struct message_queue *q)
{
    return offset_reset_is_untold(b->offsets, group, q->topic, q->id);
}

/* holders: of each queue; null if there is none. One request has all queues of a client, as Java's pauses 10 s for each. */
static void notify(struct broker *b, struct str group, const struct queue_offset *queues, struct str *holders, size_t n,
                   int64_t until_ms, struct arena *a)
{
    const struct str holder = holders[0];
    struct consumer_client client;
    struct queue_offset *untold = arena_alloc(a, n * sizeof *untold);
    bool can_tell = untold && consumer_find(b->consumers, group, holder, &client, a) && client.face;
    const int64_t pause_ms = can_tell && client.face->reset_pause_ms ? client.face->reset_pause_ms(client.language) : 0;
    struct offsets_told told = {group, queues->queue.topic, .offset = -1, .is_force = true, .queues = untold};
    for (size_t i = 0; i < n; i++) {
        const struct message_queue *q = &queues[i].queue;
        if (!str_eq(holders[i], holder))
            continue;
        holders[i] = STR_NULL;
        while (can_tell && is_untold(b, group, q) && clock_mono_ms() < until_ms)
            thread_sleep_ms(POLL_MS);
        if (can_tell && is_untold(b, group, q) && lock_begin_pause(b->locks, group, q, pause_ms))
            untold[told.queue_count++] = queues[i];
    }
    if (told.queue_count) {
        told.language = client.language;
        client.face->reset_offsets(client.conn, &told);
    }
}

void reset_notify_holders(struct broker *b, struct str group, const struct queue_offset *queues, size_t n)
{
    const int64_t until_ms = clock_mono_ms() + PULL_MS;
    struct arena a = {0};
    struct str *holders = arena_alloc(&a, n * sizeof *holders);
    for (size_t i = 0; holders && i < n; i++)
        holders[i] = lock_holder(b->locks, group, &queues[i].queue, &a, &(int64_t){0});
    for (size_t i = 0; holders && i < n; i++)
        if (holders[i].len)
            notify(b, group, queues + i, holders + i, n - i, until_ms, &a);
    arena_free(&a);
}
