/*
 * Each step is done for all messages of a request, so that they share the waits for the disk and the replicas:
 *
 *   1. Read each message, and leave out those that cannot be cancelled, are due too soon, or have their recall already.
 *      A recall takes all namesakes (timed_set.h), so also leave out those that have one which the request does not name.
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
#include "broker/timer/timed_set.h"
#include "broker/timer/timer.h"
#include "broker/timer/timer_int.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "os/thread.h"

enum {
    MARGIN_MS =
        500, /* a recall needs this time before the slot of its message begins, so that the result is rarely unknown */
    ID_MAX = 512, /* timer_slot.c ignores the recall of a much longer id */
};

struct cancellation {
    struct delayed_message *m;
    int64_t out_ms, born_ms;
    uint64_t family;             /* the same for all stages of a message */
    struct namesakes *namesakes; /* only while the messages are examined */
    struct discard record;
    bool is_tried; /* store_recall has dealt with it */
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

/* It is too late for the messages of the slots before this time. */
static int64_t earliest_slot(const struct broker *b)
{
    return max_i64(clock_wall_ms() + MARGIN_MS, b->timer->write_ms);
}

static uint64_t family_of(const struct broker *b, const struct timer_message *m)
{
    return timer_entry_of(b->timer, m).lineage - (uint64_t)m->rolls;
}

static bool are_namesakes(const struct cancellation *x, const struct cancellation *y)
{
    return x->out_ms == y->out_ms && str_eq(x->m->id, y->m->id);
}

/* ---- examining ---- */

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

/* Leaves DELAYED_WAITS for a message that can be recalled at some time. */
static void examine(struct broker *b, struct str topic, struct cancellation *x, struct store_window *w)
{
    struct timer_message found;
    if (!read_named(b, topic, x->m, w, &found)) {
        settle(x->m, DELAYED_NOT_CANCELLABLE, "the broker cannot find it at that offset; list it again");
        return;
    }
    const char *blocker = cancel_blocker(b, &found);
    x->out_ms = found.out_ms;
    x->born_ms = found.v.m.born_time;
    x->family = family_of(b, &found);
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
    settle(x->m, blocker ? DELAYED_NOT_CANCELLABLE : DELAYED_WAITS, blocker);
}

struct namesake_search {
    struct timed_set set;
    struct str topic;
    struct cancellation *all;
    size_t count;
    struct store_window *window;
};

static bool add_record(void *arg, int64_t log_offset)
{
    struct namesake_search *s = arg;
    struct broker *b = s->set.b;
    struct timer_message m;
    bool is_namesake = false, is_named = false;
    const enum read_verdict verdict = timer_read_in(b->timer, s->window, log_offset, &m);
    s->set.failed |= read_must_wait(verdict);
    if (verdict != READ_FOUND || m.out_ms < 0 || !str_eq(m.real_topic, s->topic))
        return !s->set.failed;
    const struct str id = m.delete_key.len ? timer_recalled_id(&m) : m.uniq_key;
    const uint64_t family = family_of(b, &m);
    for (const struct cancellation *x = s->all; x < s->all + s->count; x++) {
        is_namesake |= timer_floor(b->timer, x->out_ms) == timer_floor(b->timer, m.out_ms) && str_eq(x->m->id, id);
        is_named |= x->family == family;
    }
    if (!is_namesake)
        return true;
    if (m.delete_key.len) {
        if (cancel_is_effective(b, &m) && log_offset + m.v.size <= broker_safe_end(b))
            timed_set_add_recall(&s->set, &m);
    } else if (is_named) {
        timed_set_add(&s->set, &m, NULL);
    } else if (!timer_topic_was_deleted(b->timer, &m)) {
        timed_set_add_other(&s->set, &m);
    }
    return !s->set.failed;
}

static bool search_index(struct namesake_search *s)
{
    if (!timed_await_index(s->set.b))
        return false;
    for (size_t i = 0; i < s->count; i++) {
        bool is_new = true;
        for (size_t k = 0; k < i; k++)
            is_new &= !str_eq(s->all[k].m->id, s->all[i].m->id);
        if (is_new && !timed_each_indexed(s->set.b, TIMER_TOPIC, s->all[i].m->id, add_record, s))
            return false;
    }
    return true;
}

static bool find_namesakes(struct namesake_search *s)
{
    struct broker *b = s->set.b;
    if (!search_index(s)) /* the set takes a record twice */
        s->set.failed |= !timer_each_record(b, &(struct timer_query){&s->topic, 1, timed_await_visible}, add_record, s);
    timed_set_settle(&s->set);
    for (struct cancellation *x = s->all; x < s->all + s->count; x++)
        x->namesakes = timed_set_find(&s->set, timer_floor(b->timer, x->out_ms), x->m->id);
    return !s->set.failed;
}

/* Equal messages are of one family, so only their number tells whether the request names them all. */
static bool names_all(const struct namesake_search *s, const struct namesakes *n)
{
    size_t named = 0;
    for (size_t i = 0; i < s->count; i++) {
        bool counts = s->all[i].namesakes == n && !namesake_is_recalled(n, s->all[i].born_ms);
        for (size_t k = 0; k < i; k++)
            counts &= s->all[k].m->offset != s->all[i].m->offset;
        named += counts;
    }
    return named >= n->waiting && !namesakes_have_other(n);
}

/* A request is repeated after a failover, when it may be too late for another recall. So an earlier one counts first. */
static void decide(const struct namesake_search *s, struct cancellation *x, int64_t earliest_ms)
{
    if (namesake_is_recalled(x->namesakes, x->born_ms))
        settle(x->m, DELAYED_CANCELLED, NULL);
    else if (x->out_ms < earliest_ms)
        settle(x->m, DELAYED_TOO_LATE, NULL);
    else if (x->namesakes == NULL)
        settle(x->m, DELAYED_NOT_CANCELLABLE, "the broker cannot find it by its id; list it again");
    else if (!names_all(s, x->namesakes))
        settle(x->m, DELAYED_NOT_CANCELLABLE, CANCEL_HAS_NAMESAKES);
}

/* Returns how many of them still have DELAYED_WAITS, and moves these to the front. */
static size_t keep_waiting(struct cancellation *all, size_t count)
{
    size_t n = 0;
    for (size_t i = 0; i < count; i++)
        if (all[i].m->state == DELAYED_WAITS)
            all[n++] = all[i];
    return n;
}

/* Leaves those in `all` that need a recall. Returns false if the messages cannot be read now. */
static bool examine_all(struct broker *b, struct str topic, struct cancellation *all, size_t *count)
{
    struct store_window window = {0};
    for (size_t i = 0; i < *count; i++)
        examine(b, topic, &all[i], &window);
    struct namesake_search s = {{b}, topic, all, keep_waiting(all, *count), &window};
    const bool is_read = s.count == 0 || find_namesakes(&s);
    const int64_t earliest_ms =
        s.count ? earliest_slot(b) : 0; /* one moment for all, so that namesakes get one result */
    for (size_t i = 0; is_read && i < s.count; i++)
        decide(&s, &all[i], earliest_ms);
    *count = keep_waiting(all, s.count);
    timed_set_free(&s.set);
    store_window_free(&window);
    return is_read;
}

/* ---- recalling ---- */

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

/* Stores one recall for the first message and its namesakes. Returns the log offset at which it ends; 0: there is none that is
 * sure to work. */
static int64_t store_recall(struct broker *b, const struct caller *c, struct str topic, struct cancellation *first,
                            size_t count)
{
    int64_t end = 0, born_until = first->born_ms;
    for (const struct cancellation *x = first; x < first + count; x++)
        if (are_namesakes(x, first))
            born_until = max_i64(born_until, x->born_ms);
    const bool is_late = first->out_ms < earliest_slot(b);
    const bool is_stored = !is_late && recall_store(b, c, topic, first->m->id, first->out_ms, born_until, &end);
    for (struct cancellation *x = first; x < first + count; x++) {
        if (!are_namesakes(x, first))
            continue;
        x->is_tried = true;
        if (end == 0)
            discard_recovered(b, &x->record);
        if (is_late)
            settle(x->m, DELAYED_TOO_LATE, NULL);
        else if (!is_stored)
            settle(x->m, DELAYED_UNKNOWN, "the broker could not store the cancellation in time");
    }
    return is_stored ? end : 0;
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
    size_t n = count;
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
    for (size_t i = 0; i < count; i++)
        open[i] = (struct cancellation){&all[i]};
    if (!examine_all(b, topic, open, &n))
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "nothing is cancelled: the delayed messages cannot be read now; try again");
    if (!record_all(b, open, n, no))
        return false;
    for (size_t i = 0; i < n; i++)
        if (!open[i].is_tried)
            end = max_i64(end, store_recall(b, c, topic, &open[i], n - i));
    confirm_all(b, t, open, n, end);
    return true;
}
