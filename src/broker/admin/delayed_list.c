/*
 * A query with a key or an id goes through the key index, so it costs the same however many messages wait. Any other query reads
 * all waiting messages of the topic, and so does one for which the index may be incomplete.
 *
 * A timed message can have several records, one for each stage. Like its recall, they all have its id and its slot.
 */
#include "broker/admin/delayed_list.h"

#include "base/array.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/cancel.h"
#include "broker/timer/timer.h"
#include "broker/timer/timer_int.h"
#include "message/delay_level.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/deletion.h"
#include "store/read/query.h"

#include <stdlib.h>

enum { SEARCH_MS = 4000, FOUND_MAX = 500000, INDEXED_MAX = 4096, VISIBLE_MS = 2000, ENTRIES = 256 };

struct waiting_message {
    int64_t due_ms, log_offset; /* of its latest record; -1: only a recall was found */
    bool is_recalled;
};

struct delayed_search {
    struct broker *b;
    const struct delayed_query *query;
    struct waiting_message **found;
    size_t count, cap;
    struct map timed; /* "SLOT ID" -> struct waiting_message */
    struct arena arena;
    struct buf key;
    struct store_window window;
    int64_t until_ms;
    bool is_cut, failed;
};

static bool is_over(struct delayed_search *s)
{
    s->is_cut |= s->count >= FOUND_MAX || clock_mono_ms() > s->until_ms;
    return s->is_cut || s->failed;
}

static bool fits(const struct delayed_query *q, struct str properties)
{
    return (q->key.len == 0 || msg_has_key(properties, q->key)) &&
           (q->id.len == 0 || str_eq(q->id, msg_property(properties, STR_LIT(MSG_PROP_UNIQ_KEY))));
}

static struct waiting_message *add(struct delayed_search *s, int64_t due_ms, int64_t log_offset)
{
    struct waiting_message *w = arena_alloc(&s->arena, sizeof *w);
    s->failed |= w == NULL || !ARRAY_ROOM(s->found, &s->cap, s->count + 1);
    if (s->failed)
        return NULL;
    *w = (struct waiting_message){due_ms, log_offset};
    return s->found[s->count++] = w;
}

/* ---- timed messages ---- */

static struct waiting_message *timed_of(struct delayed_search *s, const struct timer_message *m)
{
    const struct timer *t = s->b->timer;
    const int64_t slot_ms = timer_floor(t, m->out_ms);
    const struct str id = m->delete_key.len ? timer_recalled_id(m) : m->uniq_key;
    buf_clear(&s->key);
    if (id.len)
        buf_printf(&s->key, "%lld %.*s", (long long)slot_ms, STR_ARG(id));
    else
        buf_printf(&s->key, "%llx", (unsigned long long)(timer_entry_of(t, m).lineage - (uint64_t)m->rolls));
    s->failed |= !buf_ok(&s->key);
    struct waiting_message *w = map_get(&s->timed, buf_str(&s->key));
    if (w == NULL && (w = add(s, slot_ms + t->precision_ms, -1)))
        s->failed |= !map_put(&s->timed, buf_str(&s->key), w, NULL);
    return s->failed ? NULL : w;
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
    const bool is_recall = m.delete_key.len > 0;
    const bool counts =
        is_recall ? cancel_is_effective(s->b, &m) : fits(s->query, m.v.m.properties) && !timer_topic_was_deleted(t, &m);
    struct waiting_message *w = counts ? timed_of(s, &m) : NULL;
    if (w && is_recall)
        w->is_recalled = true;
    else if (w && log_offset > w->log_offset)
        w->log_offset = log_offset;
    return !is_over(s);
}

/* A record can be read only once the disk and the replicas have it. */
static bool await_visible(const struct cq *q, int64_t end)
{
    for (const int64_t until_ms = clock_mono_ms() + VISIBLE_MS; cq_max(q) < end; thread_sleep_ms(2))
        if (clock_mono_ms() >= until_ms)
            return false;
    return true;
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
        (void)add(s, schedule_due_ms(s->b->schedule, level, &e, v.m.store_time), log_offset);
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
    const struct timer_query query = {&s->query->topic, 1, await_visible};
    if (s->b->timer && !timer_each_record(s->b, &query, add_timed, s) && !s->is_cut)
        s->failed = true;
    for (int level = 1; level <= DELAY_LEVELS_MAX; level++)
        scan_level(s, level);
}

/* Returns false if the index may lack records. */
static bool each_indexed(struct delayed_search *s, const char *topic, struct str key, bool (*fn)(void *, int64_t))
{
    int64_t offsets[INDEXED_MAX];
    bool is_unreadable = false;
    const size_t n = store_query_indexed(s->b->store, str_from(topic), key, offsets, INDEXED_MAX, &is_unreadable);
    if (is_unreadable || n == INDEXED_MAX)
        return false;
    for (size_t i = 0; i < n && fn(s, offsets[i]);)
        i++;
    return true;
}

/* A recall has the id of its message, but not its keys. */
static bool add_recalls(struct delayed_search *s)
{
    struct timer_message m;
    for (size_t i = 0, n = s->count; i < n && !is_over(s); i++) {
        const int64_t at = s->found[i]->log_offset;
        if (at < 0 || timer_read_in(s->b->timer, &s->window, at, &m) != READ_FOUND || m.uniq_key.len == 0)
            continue;
        const struct str id = arena_str(&s->arena, m.uniq_key);
        if (str_is_null(id) || !each_indexed(s, TIMER_TOPIC, id, add_timed))
            return false;
    }
    return true;
}

static bool search_index(struct delayed_search *s)
{
    struct store *store = s->b->store;
    const struct str key = s->query->id.len ? s->query->id : s->query->key;
    if (key.len == 0 || !s->b->store_conf->messageIndexEnable ||
        !store_await_indexed(store, store_log_end(store), NULL))
        return false;
    if (s->b->timer && !(each_indexed(s, TIMER_TOPIC, key, add_timed) && add_recalls(s)))
        return false;
    return each_indexed(s, SCHEDULE_TOPIC, key, add_delayed);
}

/* ---- the result ---- */

static int due_first(const void *x, const void *y)
{
    const struct waiting_message *a = *(struct waiting_message *const *)x, *b = *(struct waiting_message *const *)y;
    return a->due_ms != b->due_ms ? i64_order(&a->due_ms, &b->due_ms) : i64_order(&a->log_offset, &b->log_offset);
}

static bool describe(struct delayed_search *s, const struct waiting_message *w, struct arena *a,
                     struct delayed_message *out)
{
    struct msg_view v;
    struct timer_message m;
    const char *blocker = "it was sent with a delay level";
    if (store_read_next(s->b->store, w->log_offset, &s->window, &v) != READ_FOUND)
        return false;
    *out = (struct delayed_message){.offset = -1,
                                    .id = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY))),
                                    .keys = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_KEYS))),
                                    .tag = arena_str(a, msg_property(v.m.properties, STR_LIT(MSG_PROP_TAGS))),
                                    .due_ms = w->due_ms};
    if (str_eqz(v.m.topic, TIMER_TOPIC)) {
        if (timer_read_in(s->b->timer, &s->window, w->log_offset, &m) != READ_FOUND)
            return false;
        out->offset = m.v.m.queue_offset;
        blocker = cancel_blocker(s->b, &m);
    }
    if (w->is_recalled) {
        out->state = DELAYED_CANCELLED;
    } else if (blocker) {
        out->state = DELAYED_NOT_CANCELLABLE;
        out->why = str_from(blocker);
    }
    return arena_ok(a);
}

static bool list_found(struct delayed_search *s, struct arena *a, struct delayed_list *out)
{
    const struct delayed_query *q = s->query;
    *out = (struct delayed_list){arena_calloc(a, (size_t)q->max * sizeof *out->messages), .is_cut = s->is_cut};
    if (s->count)
        qsort(s->found, s->count, sizeof *s->found, due_first);
    for (size_t i = 0; out->messages && i < s->count; i++) {
        const struct waiting_message *w = s->found[i];
        if (w->log_offset < 0 || (w->is_recalled && q->key.len == 0 && q->id.len == 0))
            continue;
        if (++out->total <= q->max && !describe(s, w, a, &out->messages[out->count++]))
            return false;
    }
    return out->messages != NULL;
}

bool delayed_list(struct broker *b, const struct caller *c, const struct delayed_query *query, struct arena *a,
                  struct delayed_list *out, struct refusal *no)
{
    struct delayed_search s = {b, query, .until_ms = clock_mono_ms() + SEARCH_MS};
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, query->topic, no))
        return false;
    if (query->max < 1 || query->max > DELAYED_LIST_MAX)
        return refuse(no, REFUSED_INVALID_PARAMETER, "a list has 1 to %d delayed messages", DELAYED_LIST_MAX);
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "broker %s has no master at the moment", b->conf->brokerName);
    if (!search_index(&s)) {
        s.count = 0;
        map_clear(&s.timed, NULL);
        scan_all(&s);
    }
    const bool is_listed = !s.failed && list_found(&s, a, out);
    free(s.found);
    map_free(&s.timed, NULL);
    arena_free(&s.arena);
    buf_free(&s.key);
    store_window_free(&s.window);
    return is_listed ||
           refuse(no, REFUSED_SYSTEM_ERROR, "the delayed messages of topic %.*s cannot be read now; try again",
                  STR_ARG(query->topic));
}
