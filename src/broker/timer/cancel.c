/*
 * Each step is done for all messages of a request, so that they share the waits for the disk and the replicas:
 *
 *   1. Read each message, and leave out those that cannot be cancelled, are due too soon, or have their recall already.
 *   2. Record the others in the discard journal.
 *   3. Store their recalls. The record of a message that gets none is taken back.
 *   4. Wait until the next master is sure to have the recalls.
 *
 * A crash between these steps leaves a record of a message that is delivered after all, and never a loss without a record.
 */
#include "broker/timer/cancel.h"

#include "base/minmax.h"
#include "broker/discard/discard.h"
#include "broker/loop/broker_loop.h"
#include "broker/timer/recall.h"
#include "broker/timer/timer.h"
#include "broker/timer/timer_int.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "os/thread.h"

enum {
    MARGIN_MS =
        500, /* a recall needs this time before the slot of its message begins, so that the result is rarely unknown */
    ID_MAX = 512, /* timer_slot.c ignores the recall of a much longer id */
    SAME_ID_MAX = 64,
};

struct cancellation {
    struct delayed_message *m;
    int64_t out_ms;
    struct discard record;
};

bool cancel_may_wait(const struct broker *b, const struct timer_message *m)
{
    const struct timer *t = b->timer;
    const struct cq *q = timer_queue(t);
    const int64_t offset = m->v.m.queue_offset;
    return q && offset < cq_max(q) &&
           (offset >= timers_queue_offset(t->files) || timer_floor(t, m->out_ms) >= timers_read_ms(t->files));
}

const char *cancel_blocker(struct broker *b, const struct timer_message *m)
{
    const struct topic *t = topic_find(b->topics, m->real_topic);
    if (m->uniq_key.len == 0 || m->uniq_key.len > ID_MAX)
        return "its producer gave it no usable message id";
    if (topic_is_retry(m->real_topic))
        return "it is the retry of a consumer group";
    if (t == NULL)
        return "its topic has left this broker";
    if (!recall_check_region(t, &(struct refusal){0}))
        return "the primary region of its topic is another one, or is being switched";
    return NULL;
}

bool cancel_is_effective(const struct broker *b, const struct timer_message *recall)
{
    return recall->delete_key.len &&
           recall->v.m.store_time < timer_floor(b->timer, recall->out_ms) + b->timer->precision_ms;
}

static void settle(struct delayed_message *m, enum delayed_state state, const char *why)
{
    m->state = state;
    m->why = str_from(why);
}

static bool is_too_late(const struct broker *b, int64_t out_ms)
{
    return max_i64(clock_wall_ms() + MARGIN_MS, b->timer->write_ms) > out_ms;
}

/* A request is repeated after a failover, when it may be too late for another recall. */
static bool has_recall(struct broker *b, struct str topic, const struct cancellation *x, struct store_window *w)
{
    int64_t offsets[SAME_ID_MAX], newest;
    struct timer_message r;
    const size_t n =
        store_query(b->store, STR_LIT(TIMER_TOPIC), x->m->id, 0, INT64_MAX, offsets, SAME_ID_MAX, &newest, &newest);
    for (size_t i = 0; i < n; i++)
        if (timer_read_in(b->timer, w, offsets[i], &r) == READ_FOUND && cancel_is_effective(b, &r) &&
            r.out_ms == x->out_ms && str_eq(r.real_topic, topic) && str_eq(timer_recalled_id(&r), x->m->id) &&
            r.v.m.physical_offset + r.v.size <= broker_safe_end(b))
            return true;
    return false;
}

/* The response must not tell anything about a message of another topic. */
static bool read_named(struct broker *b, struct str topic, const struct delayed_message *named, struct store_window *w,
                       struct timer_message *out)
{
    struct cq *q = b->timer ? timer_queue(b->timer) : NULL;
    struct store_entry e;
    size_t n = 0;
    return q && named->offset >= cq_min(q) && named->offset < cq_max(q) &&
           store_entries(b->store, q, named->offset, &e, 1, &n) == READ_FOUND && n == 1 &&
           timer_read_in(b->timer, w, e.physical_offset, out) == READ_FOUND && out->delete_key.len == 0 &&
           out->out_ms >= 0 && str_eq(out->real_topic, topic) && str_eq(out->uniq_key, named->id) &&
           !timer_topic_was_deleted(b->timer, out);
}

/* Leaves DELAYED_WAITS for a message that needs a recall. */
static void examine(struct broker *b, struct str topic, struct cancellation *x, struct store_window *w)
{
    struct timer_message found;
    if (!read_named(b, topic, x->m, w, &found)) {
        settle(x->m, DELAYED_NOT_CANCELLABLE, "the broker cannot find it at that offset; list it again");
        return;
    }
    const char *blocker = cancel_blocker(b, &found);
    x->out_ms = found.out_ms;
    x->record = (struct discard){.reason = DISCARD_SKIPPED,
                                 .kind = DISCARD_TIMED,
                                 .topic = STR_LIT(TIMER_TOPIC),
                                 .from = x->m->offset,
                                 .to = x->m->offset + 1,
                                 .real_topic = topic,
                                 .log_offset = found.v.m.physical_offset,
                                 .log_size = found.v.size,
                                 .message_id = x->m->id,
                                 .detail = STR_LIT("cancelled before its delivery time")};
    if (blocker)
        settle(x->m, DELAYED_NOT_CANCELLABLE, blocker);
    else if (has_recall(b, topic, x, w))
        settle(x->m, DELAYED_CANCELLED, NULL);
    else
        settle(x->m, is_too_late(b, x->out_ms) ? DELAYED_TOO_LATE : DELAYED_WAITS, NULL);
}

static bool record_all(struct broker *b, const struct cancellation *all, size_t count, struct refusal *no)
{
    for (const int64_t until_ms = clock_mono_ms() + b->store_conf->slaveTimeout; clock_mono_ms() < until_ms;) {
        bool is_recorded = true;
        for (size_t i = 0; i < count; i++)
            is_recorded &= discard_pass(b, &all[i].record);
        if (is_recorded)
            return true;
        thread_sleep_ms(2);
    }
    for (size_t i = 0; i < count; i++)
        discard_recovered(b, &all[i].record);
    return refuse(no, REFUSED_SYSTEM_ERROR, "the discard journal is not saved and replicated in time; try again");
}

/* Returns the log offset at which the recall ends; 0: there is none that is sure to work. */
static int64_t store_recall(struct broker *b, const struct caller *c, struct str topic, struct cancellation *x)
{
    int64_t end;
    if (is_too_late(b, x->out_ms)) {
        discard_recovered(b, &x->record);
        settle(x->m, DELAYED_TOO_LATE, NULL);
        return 0;
    }
    if (recall_store(b, c, topic, x->m->id, x->out_ms, &end))
        return end;
    if (end == 0)
        discard_recovered(b, &x->record);
    settle(x->m, DELAYED_UNKNOWN, "the broker could not store the cancellation in time");
    return 0;
}

static void confirm_all(struct broker *b, const struct topic *t, struct cancellation *all, size_t count, int64_t end)
{
    const char *doubt = NULL;
    if (!recall_await(b, end) || !broker_is_master(b))
        doubt = "the replicas have not confirmed the cancellation; repeat it";
    else if (!recall_check_region(t, &(struct refusal){0})) /* that switch may not have seen the recalls */
        doubt = "the primary region of its topic is being switched; repeat it there";
    for (size_t i = 0; i < count; i++)
        if (all[i].m->state == DELAYED_WAITS)
            settle(all[i].m, doubt ? DELAYED_UNKNOWN : DELAYED_CANCELLED, doubt);
}

bool messages_cancel(struct broker *b, const struct caller *c, struct str topic, struct delayed_message *all,
                     size_t count, struct arena *a, struct refusal *no)
{
    struct store_window window = {0};
    size_t n = 0;
    int64_t end = 0;
    if (!caller_may(c, MAY_DELETE, RESOURCE_TOPIC, topic, no))
        return false;
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "nothing is cancelled: broker %s has no master at the moment",
                      b->conf->brokerName);
    const struct topic *t = topic_find(b->topics, topic);
    if (t == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "nothing is cancelled: this broker has no topic %.*s",
                      STR_ARG(topic));
    struct cancellation *open = arena_calloc(a, (count + 1) * sizeof *open);
    if (open == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for a cancellation");
    for (size_t i = 0; i < count; i++) {
        open[n] = (struct cancellation){&all[i]};
        examine(b, topic, &open[n], &window);
        n += all[i].state == DELAYED_WAITS;
    }
    store_window_free(&window);
    if (!record_all(b, open, n, no))
        return false;
    for (size_t i = 0; i < n; i++)
        end = max_i64(end, store_recall(b, c, topic, &open[i]));
    confirm_all(b, t, open, n, end);
    return true;
}
