#include "broker/offset/offset_holdings.h"

#include "base/array.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset_int.h"
#include "message/topic_names.h"
#include <stdio.h>

/* ---- copies of entries ---- */

struct holdings_copy {
    struct arena *arena;
    struct offset_holding *first;
};

static struct held_queue held_queue_of(const struct offset_queue *q)
{
    struct held_queue h = {
        q->queue_id, q->committed > 0 && q->committed != q->began, q->committed, q->committed, q->pulled, q->moved_ms};
    bool sets_back = q->reset_kind == RESET_TO || q->reset_kind == RESET_LIMIT;
    if (sets_back && q->reset_offset >= 0 && q->reset_offset < h.lowest)
        h.lowest = q->reset_offset;
    return h;
}

static void copy_entry(void *arg, struct shard *s, struct offset_entry *e)
{
    struct holdings_copy *c = arg;
    if (!offset_entry_has_begun(e))
        return;
    struct offset_holding *h = arena_alloc(c->arena, sizeof *h + e->count * sizeof *h->queues);
    struct str key = arena_str(c->arena, e->key);
    if (h == NULL || str_is_null(key))
        return;
    *h = (struct offset_holding){.next = c->first,
                                 .topic = str_make(key.ptr, e->topic_len),
                                 .group = str_skip(key, e->topic_len + 1),
                                 .start_ms = e->start_ms,
                                 .pulled_ms = e->pulled_ms,
                                 .by_operator = e->by_operator,
                                 .count = e->count};
    for (size_t i = 0; i < e->count; i++) {
        h->queues[i] = held_queue_of(&e->queues[i]);
        /* Clients can commit any number. */
        if (e->queues[i].committed > 0 && __builtin_add_overflow(h->sum, e->queues[i].committed, &h->sum))
            h->sum = INT64_MAX;
    }
    c->first = h;
}

static void copy_named(struct offset_manager *m, struct holdings_copy *c, struct str topic, const struct str *names,
                       size_t n)
{
    for (size_t i = 0; i < n && arena_ok(c->arena); i++) {
        struct offset_locked at = {0};
        at.shard = offset_lock_entry(m, names[i], topic, false, &at.entry);
        if (at.entry)
            copy_entry(c, at.shard, at.entry);
        offset_unlock(&at);
    }
}

struct offset_holding *offset_holdings(struct offset_manager *m, struct str topic, struct arena *a)
{
    struct holdings_copy c = {a};
    struct str *names;
    size_t n;
    if (str_is_null(topic)) {
        offset_each_entry(m, copy_entry, &c);
        return c.first;
    }
    offset_groups_of(m, topic, a, &names, &n);
    copy_named(m, &c, topic, names, n);
    offset_runs_of(m, topic, a, &names, &n);
    copy_named(m, &c, topic, names, n);
    return c.first;
}

const struct held_queue *holding_queue(const struct offset_holding *h, int32_t queue_id)
{
    size_t at = 0;
    ARRAY_SEARCH(at, h->count, i, h->queues[i].queue_id < queue_id);
    return at < h->count && h->queues[at].queue_id == queue_id ? &h->queues[at] : NULL;
}

/* ---- marks ---- */

#define FETCHED_NAME OFFSET_RUN_PREFIX "FETCHED"

enum { MARK_NAME_SIZE = 560 };

/* A name is one of these, followed by the group. Marks without a topic lie in SELF_TEST_TOPIC, which cannot be deleted. */
static const char *const mark_names[] = {
    [MARK_FETCHED] = FETCHED_NAME,
    [MARK_LAPSED] = OFFSET_RUN_PREFIX "LAPSED_",
    [MARK_UNCOMMITTED] = OFFSET_RUN_PREFIX "UNCOMMITTED_",
    [MARK_DELETED] = OFFSET_RUN_PREFIX "DELETED_",
    [MARK_FILTER] = OFFSET_RUN_PREFIX "FILTER_",
    [MARK_JUDGED] = OFFSET_RUN_PREFIX "JUDGED",
};

enum offset_mark offset_mark_of(struct str name, struct str *group)
{
    *group = STR_NULL;
    if (!str_starts(name, STR_LIT(OFFSET_RUN_PREFIX)))
        return MARK_NONE;
    for (enum offset_mark mark = MARK_FETCHED; mark <= MARK_JUDGED; mark++)
        if (str_starts(name, str_from(mark_names[mark]))) {
            *group = str_skip(name, strlen(mark_names[mark]));
            return mark;
        }
    return MARK_RESENT;
}

bool offset_run_begin(struct str name, int32_t *queue_id, int64_t *from)
{
    struct str rest = str_skip(name, sizeof OFFSET_RUN_PREFIX - 1), queue;
    return str_split(&rest, '_', &queue) && str_to_i32(queue, queue_id) && str_to_i64(rest, from);
}

/* Returns the null string for a name that is too long to be a group's. */
static struct str mark_name(char out[MARK_NAME_SIZE], enum offset_mark mark, struct str group)
{
    int n = snprintf(out, MARK_NAME_SIZE, "%s%.*s", mark_names[mark], (int)group.len, group.len ? group.ptr : "");
    return n < MARK_NAME_SIZE ? str_make(out, (size_t)n) : STR_NULL;
}

static struct str mark_topic(struct str topic)
{
    return str_is_null(topic) ? STR_LIT(SELF_TEST_TOPIC) : topic;
}

int64_t offset_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group)
{
    char text[MARK_NAME_SIZE];
    struct str name = mark_name(text, mark, group);
    return str_is_null(name) ? NONE : offset_query(m, name, mark_topic(topic), 0);
}

void offset_set_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group, int64_t value)
{
    char text[MARK_NAME_SIZE];
    struct str name = mark_name(text, mark, group);
    if (!str_is_null(name))
        offset_commit(m, name, mark_topic(topic), 0, value);
}

void offset_delete_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group)
{
    char text[MARK_NAME_SIZE];
    struct str name = mark_name(text, mark, group);
    if (!str_is_null(name))
        offset_delete(m, name, mark_topic(topic));
}

void offset_note_fetched(struct offset_manager *m, struct str topic, int32_t queue_id, int64_t offset)
{
    offset_raise(m, STR_LIT(FETCHED_NAME), topic, queue_id, offset);
}

bool offset_group_is_deleted(struct offset_manager *m, struct group_manager *groups, struct str group)
{
    return group_known(groups, group) == NULL && offset_mark(m, MARK_DELETED, STR_NULL, group) >= 0;
}
