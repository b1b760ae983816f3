#include "broker/timer/timed_set.h"

#include "base/array.h"
#include "base/minmax.h"
#include "broker/timer/timer_int.h"
#include "message/recall_limit.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/read/query.h"

#include <stdlib.h>

enum { INDEXED_MAX = 4096, VISIBLE_MS = 2000 };

struct namesakes *timed_set_find(struct timed_set *s, int64_t slot_ms, struct str id)
{
    buf_clear(&s->key);
    buf_printf(&s->key, "%lld %.*s", (long long)slot_ms, STR_ARG(id));
    s->failed |= !buf_ok(&s->key);
    return s->failed ? NULL : map_get(&s->namesakes, buf_str(&s->key));
}

static struct namesakes *namesakes_of(struct timed_set *s, const struct timer_message *m, struct str id)
{
    if (id.len == 0)
        return NULL;
    struct namesakes *n = timed_set_find(s, timer_floor(s->b->timer, m->out_ms), id);
    if (n || s->failed)
        return n;
    n = arena_calloc(&s->arena, sizeof *n);
    s->failed = n == NULL || !map_put(&s->namesakes, buf_str(&s->key), n, NULL);
    return s->failed ? NULL : n;
}

void timed_set_add(struct timed_set *s, const struct timer_message *m, const char *blocker)
{
    const struct timer_entry e = timer_entry_of(s->b->timer, m);
    const struct twin twin = {e.lineage, e.deliver_ms, e.physical_offset, .order = (int64_t)s->count};
    struct namesakes *n = namesakes_of(s, m, m->uniq_key);
    s->failed = s->failed || !ARRAY_ROOM(s->items, &s->cap, s->count + 1) || !twins_add(&s->twins, &twin);
    if (!s->failed)
        s->items[s->count++] = (struct timed_item){e.physical_offset, e.deliver_ms, m->v.m.born_time, n, blocker};
}

void timed_set_add_other(struct timed_set *s, const struct timer_message *m)
{
    struct namesakes *n = namesakes_of(s, m, m->uniq_key);
    if (n == NULL)
        return;
    n->others_born_ms = n->has_others ? max_i64(n->others_born_ms, m->v.m.born_time) : m->v.m.born_time;
    n->has_others = true;
}

void timed_set_add_recall(struct timed_set *s, const struct timer_message *recall)
{
    struct namesakes *n = namesakes_of(s, recall, timer_recalled_id(recall));
    const int64_t until_ms = recall_born_until(&recall->v.m);
    if (n == NULL)
        return;
    n->recalled_until = n->has_recall ? max_i64(n->recalled_until, until_ms) : until_ms;
    n->has_recall = true;
}

void timed_set_settle(struct timed_set *s)
{
    size_t kept = 0;
    twins_supersede(&s->twins);
    for (size_t i = 0; i < s->count; i++) {
        const struct timed_item item = s->items[i];
        if (s->twins.items[i].superseded)
            continue;
        if (item.namesakes && !namesake_is_recalled(item.namesakes, item.born_ms))
            item.namesakes->waiting++;
        s->items[kept++] = item;
    }
    s->count = kept;
    twins_free(&s->twins);
}

void timed_set_free(struct timed_set *s)
{
    free(s->items);
    twins_free(&s->twins);
    map_free(&s->namesakes, NULL);
    arena_free(&s->arena);
    buf_free(&s->key);
    *s = (struct timed_set){s->b};
}

bool namesake_is_recalled(const struct namesakes *n, int64_t born_ms)
{
    return n && n->has_recall && born_ms <= n->recalled_until;
}

bool namesakes_have_other(const struct namesakes *n)
{
    return n && n->has_others && !namesake_is_recalled(n, n->others_born_ms);
}

/* ---- finding records ---- */

bool timed_await_visible(const struct cq *q, int64_t end)
{
    for (const int64_t until_ms = clock_mono_ms() + VISIBLE_MS; cq_max(q) < end; thread_sleep_ms(2))
        if (clock_mono_ms() >= until_ms)
            return false;
    return true;
}

bool timed_await_index(struct broker *b)
{
    return b->store_conf->messageIndexEnable && store_await_indexed(b->store, store_log_end(b->store), NULL);
}

bool timed_each_indexed(struct broker *b, const char *topic, struct str key,
                        bool (*visit)(void *arg, int64_t log_offset), void *arg)
{
    int64_t offsets[INDEXED_MAX];
    bool is_unreadable = false;
    const size_t n = store_query_indexed(b->store, str_from(topic), key, offsets, INDEXED_MAX, &is_unreadable);
    if (is_unreadable || n == INDEXED_MAX)
        return false;
    for (size_t i = 0; i < n && visit(arg, offsets[i]);)
        i++;
    return true;
}
