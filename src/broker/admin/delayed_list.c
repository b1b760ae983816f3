/*
 * A query with a key or an id goes through the key index, so it costs the same however many messages wait. Any other query reads
 * all waiting messages of the topic, and so does one for which the index may be incomplete.
 */
#include "broker/admin/delayed_list.h"

#include "base/array.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/cancel.h"
#include "broker/timer/timed_set.h"
#include "broker/timer/timer.h"
#include "broker/timer/timer_int.h"
#include "message/delay_level.h"
#include "os/clock.h"
#include "store/deletion.h"

#include <stdlib.h>

enum { SEARCH_MS = 4000, FOUND_MAX = 500000, ENTRIES = 256 };

struct waiting_message {
    int64_t due_ms, log_offset; /* of its latest record */
    enum delayed_state state;
    const char *why;
};

struct delayed_search {
    struct broker *b;
    const struct delayed_query *query;
    struct waiting_message *found;
    size_t count, cap;
    struct timed_set timed; /* they join `found` at the end */
    bool wants_namesakes;   /* the selected messages are in `timed` already */
    struct store_window window;
    int64_t until_ms;
    bool is_cut, failed;
};

static bool is_over(struct delayed_search *s)
{
    s->is_cut |= s->count + s->timed.count >= FOUND_MAX || clock_mono_ms() > s->until_ms;
    s->failed |= s->timed.failed;
    return s->is_cut || s->failed;
}

static bool fits(const struct delayed_query *q, struct str properties)
{
    return (q->key.len == 0 || msg_has_key(properties, q->key)) &&
           (q->id.len == 0 || str_eq(q->id, msg_property(properties, STR_LIT(MSG_PROP_UNIQ_KEY))));
}

static void add(struct delayed_search *s, struct waiting_message w)
{
    s->failed |= !ARRAY_ROOM(s->found, &s->cap, s->count + 1);
    if (!s->failed)
        s->found[s->count++] = w;
}

/* ---- timed messages ---- */

/* Beyond the limit, only a cancellation finds out that a message has namesakes. */
static void add_message(struct delayed_search *s, const struct timer_message *m)
{
    if (!fits(s->query, m->v.m.properties)) {
        if (s->timed.namesakes.count < FOUND_MAX)
            timed_set_add_other(&s->timed, m);
    } else if (!s->wants_namesakes) {
        timed_set_add(&s->timed, m, cancel_blocker(s->b, m));
    }
}

/* A record that has expired or is damaged is not delivered. */
static bool add_timed(void *arg, int64_t log_offset)
{
    struct delayed_search *s = arg;
    const struct timer *t = s->b->timer;
    struct timer_message m;
    const enum read_verdict verdict = timer_read_in(t, &s->window, log_offset, &m);
    s->failed |= read_must_wait(verdict);
    if (verdict != READ_FOUND || m.out_ms < 0 || !str_eq(m.real_topic, s->query->topic) || !cancel_may_wait(s->b, &m))
        return !is_over(s);
    if (cancel_is_effective(s->b, &m))
        timed_set_add_recall(&s->timed, &m);
    else if (m.delete_key.len == 0 && !timer_topic_was_deleted(t, &m))
        add_message(s, &m);
    return !is_over(s);
}

/* Only a search by key or id lists cancelled messages. */
static void join_timed(struct delayed_search *s)
{
    timed_set_settle(&s->timed);
    for (size_t i = 0; i < s->timed.count; i++) {
        const struct timed_item *item = &s->timed.items[i];
        struct waiting_message w = {item->slot_ms + s->b->timer->precision_ms, item->log_offset, .why = item->blocker};
        if (w.why == NULL && namesakes_have_other(item->namesakes))
            w.why = CANCEL_HAS_NAMESAKES;
        if (namesake_is_recalled(item->namesakes, item->born_ms))
            w = (struct waiting_message){w.due_ms, w.log_offset, DELAYED_CANCELLED};
        else if (w.why)
            w.state = DELAYED_NOT_CANCELLABLE;
        if (w.state != DELAYED_CANCELLED || s->query->key.len || s->query->id.len)
            add(s, w);
    }
    s->failed |= s->timed.failed;
}

/* ---- messages with a delay level ---- */

static bool add_delayed(void *arg, int64_t log_offset)
{
    struct delayed_search *s = arg;
    struct msg_view v;
    struct store_entry e;
    int64_t delivered, end;
    size_t n = 0;
    enum read_verdict verdict = store_read_next(s->b->store, log_offset, &s->window, &v);
    s->failed |= read_must_wait(verdict);
    if (verdict != READ_FOUND || !str_eq(msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC)), s->query->topic) ||
        !fits(s->query, v.m.properties) || store_deleted_at(s->b->store, s->query->topic) > log_offset)
        return !is_over(s);
    const int level = v.m.queue_id + 1;
    struct cq *q = store_queue(s->b->store, STR_LIT(SCHEDULE_TOPIC), v.m.queue_id, false);
    (void)schedule_progress(s->b->schedule, level, &delivered, &end);
    if (q == NULL || v.m.queue_offset < delivered || v.m.queue_offset >= end)
        return !is_over(s);
    verdict = store_entries(s->b->store, q, v.m.queue_offset, &e, 1, &n);
    s->failed |= read_must_wait(verdict);
    if (verdict == READ_FOUND && n == 1)
        add(s, (struct waiting_message){schedule_due_ms(s->b->schedule, level, &e, v.m.store_time), log_offset,
                                        DELAYED_NOT_CANCELLABLE, "it was sent with a delay level"});
    return !is_over(s);
}

static void scan_level(struct delayed_search *s, int level)
{
    struct cq *q = store_queue(s->b->store, STR_LIT(SCHEDULE_TOPIC), level - 1, false);
    struct store_entry entries[ENTRIES];
    int64_t at, end;
    if (q == NULL)
        return;
    (void)schedule_progress(s->b->schedule, level, &at, &end);
    for (at = cq_within(q, at); at < end && !is_over(s);) {
        size_t n = 0, i = 0;
        const enum read_verdict verdict = store_entries(s->b->store, q, at, entries, ENTRIES, &n);
        s->failed |= read_must_wait(verdict);
        while (verdict == READ_FOUND && i < n && add_delayed(s, entries[i].physical_offset))
            i++;
        at += i ? (int64_t)i : 1;
    }
}

/* ---- the search ---- */

static void scan_all(struct delayed_search *s)
{
    const struct timer_query query = {&s->query->topic, 1, timed_await_visible};
    if (s->b->timer && !timer_each_record(s->b, &query, add_timed, s) && !s->is_cut)
        s->failed = true;
    for (int level = 1; level <= DELAY_LEVELS_MAX; level++)
        scan_level(s, level);
}

/* Recalls and namesakes have the id of a message, but not its keys. Returns false if the index may lack some. */
static bool add_namesakes(struct delayed_search *s)
{
    struct map searched = {0};
    struct timer_message m;
    bool is_complete = true;
    s->wants_namesakes = true;
    for (size_t i = 0; is_complete && i < s->timed.count && !is_over(s); i++) {
        const enum read_verdict verdict = timer_read_in(s->b->timer, &s->window, s->timed.items[i].log_offset, &m);
        if (verdict != READ_FOUND || m.uniq_key.len == 0 || map_get(&searched, m.uniq_key))
            continue;
        const struct str id = arena_str(&s->timed.arena, m.uniq_key);
        is_complete = !str_is_null(id) && map_put(&searched, id, s, NULL) &&
                      timed_each_indexed(s->b, TIMER_TOPIC, id, add_timed, s);
    }
    s->wants_namesakes = false;
    map_free(&searched, NULL);
    return is_complete;
}

static bool search_index(struct delayed_search *s)
{
    const struct str key = s->query->id.len ? s->query->id : s->query->key;
    if (key.len == 0 || !timed_await_index(s->b))
        return false;
    if (s->b->timer && !(timed_each_indexed(s->b, TIMER_TOPIC, key, add_timed, s) && add_namesakes(s)))
        return false;
    return timed_each_indexed(s->b, SCHEDULE_TOPIC, key, add_delayed, s);
}

/* ---- the result ---- */

static int waiting_first(const void *x, const void *y)
{
    const struct waiting_message *a = x, *b = y;
    if (a->state != b->state)
        return delayed_state_order(a->state, b->state);
    return a->due_ms != b->due_ms ? i64_order(&a->due_ms, &b->due_ms) : i64_order(&a->log_offset, &b->log_offset);
}

static bool describe(struct delayed_search *s, const struct waiting_message *w, struct arena *a,
                     struct delayed_message *out)
{
    struct msg_view v;
    if (store_read_next(s->b->store, w->log_offset, &s->window, &v) != READ_FOUND)
        return false;
    *out = (struct delayed_message){.offset = -1,
                                    .id = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY))),
                                    .keys = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_KEYS))),
                                    .tag = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_TAGS))),
                                    .due_ms = w->due_ms,
                                    .state = w->state,
                                    .why = str_from(w->why)};
    if (str_eqz(v.m.topic, TIMER_TOPIC))
        out->offset = v.m.queue_offset;
    return arena_ok(a);
}

static bool list_found(struct delayed_search *s, struct arena *a, struct delayed_list *out)
{
    const struct delayed_query *q = s->query;
    *out = (struct delayed_list){arena_calloc(a, (size_t)q->max * sizeof *out->messages), .is_cut = s->is_cut};
    if (s->count)
        qsort(s->found, s->count, sizeof *s->found, waiting_first);
    for (size_t i = 0; out->messages && i < s->count; i++) {
        const struct waiting_message *w = &s->found[i];
        out->cancelled += w->state == DELAYED_CANCELLED;
        if (++out->total <= q->max && !describe(s, w, a, &out->messages[out->count++]))
            return false;
    }
    return out->messages != NULL;
}

bool delayed_list(struct broker *b, const struct caller *c, const struct delayed_query *query, struct arena *a,
                  struct delayed_list *out, struct refusal *no)
{
    struct delayed_search s = {b, query, .timed = {b}, .until_ms = clock_mono_ms() + SEARCH_MS};
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, query->topic, no))
        return false;
    if (query->max < 1 || query->max > DELAYED_LIST_MAX)
        return refuse(no, REFUSED_INVALID_PARAMETER, "a list has 1 to %d delayed messages", DELAYED_LIST_MAX);
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "broker %s has no master at the moment", b->conf->brokerName);
    if (!search_index(&s)) {
        s.count = 0;
        timed_set_free(&s.timed);
        scan_all(&s);
    }
    join_timed(&s);
    const bool is_listed = !s.failed && list_found(&s, a, out);
    free(s.found);
    timed_set_free(&s.timed);
    store_window_free(&s.window);
    return is_listed ||
           refuse(no, REFUSED_SYSTEM_ERROR, "the delayed messages of topic %.*s cannot be read now; try again",
                  STR_ARG(query->topic));
}
