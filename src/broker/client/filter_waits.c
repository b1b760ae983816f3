/* Remembers where reads have stopped for another member's sake, and describes that for operators. */
#include "broker/client/member_filters_int.h"

#include "base/map_value.h"
#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include <stdio.h>
#include <stdlib.h>

enum { NAMED_MAX = 3, EXPRESSION_SHOWN = 100, TOPIC_MAX = 256 };

struct wait_key {
    const struct group *group;
    const struct cq *queue; /* only compared */
};

struct filter_wait {
    struct wait_key key;
    int64_t offset, since_ms, seen_ms;
    char topic[TOPIC_MAX];
    char reader[256]; /* the member that has stopped there, with its filter */
};

/* Returns the id of one member that has the filter, or the address of one that has popped with it. */
static const char *somebody_with(const struct member_filter *f)
{
    if (f && !list_empty(&f->holdings))
        return LIST_ENTRY(f->holdings.next, struct held_filter, node)->member->client_id;
    return f && f->last_by[0] ? f->last_by : "?";
}

static void describe(char *out, size_t size, const char *client, const struct message_filter *f)
{
    struct str expression = filter_expression(f);
    snprintf(out, size, "%s ('%.*s')", client,
             expression.len > EXPRESSION_SHOWN ? EXPRESSION_SHOWN : (int)expression.len, expression.ptr);
}

static void note_stop(struct member_filters *m, const struct topic_filters *t, const struct wait_key *key,
                      const struct guarded_read *r)
{
    struct filter_wait *w = map_value(&m->waits, str_make(key, sizeof *key), sizeof *w);
    if (w == NULL)
        return;
    const struct filter_member *member = member_at(m, r->group, r->conn);
    w->seen_ms = clock_mono_ms();
    if (w->since_ms == 0 || w->offset != r->next_offset)
        w->since_ms = w->seen_ms;
    w->key = *key;
    w->offset = r->next_offset;
    snprintf(w->topic, sizeof w->topic, "%.*s", STR_ARG(t->topic));
    describe(w->reader, sizeof w->reader, member ? member->client_id : somebody_with(same_filter_in(t, r->filter)),
             r->filter);
}

void filter_waits_note(struct member_filters *m, const struct guarded_read *r)
{
    const struct wait_key key = {r->group, r->queue};
    pthread_mutex_lock(&m->lock);
    const struct topic_filters *t = differing_filters(m, r->group, r->topic);
    const struct filter_wait *w = map_get(&m->waits, str_make(&key, sizeof key));
    if (t && r->filter->met_wanted)
        note_stop(m, t, &key, r);
    else if (w && r->next_offset > w->offset)
        free(map_del(&m->waits, str_make(&key, sizeof key)));
    pthread_mutex_unlock(&m->lock);
}

void filter_waits_expire(struct member_filters *m, int64_t now_ms)
{
    struct filter_wait *old[64];
    size_t n = 0;
    for (struct map_slot *s = NULL; n < sizeof old / sizeof old[0] && (s = map_next(&m->waits, s));) {
        struct filter_wait *w = s->value;
        if (now_ms - w->seen_ms >= BLOCKED_MS)
            old[n++] = w;
    }
    while (n-- > 0)
        free(map_del(&m->waits, str_make(&old[n]->key, sizeof old[n]->key)));
}

/* Lists the running members that accept the message, one for each filter. Returns null if there is none. */
static struct str wanted_by(const struct topic_filters *t, const struct msg_view *v, struct arena *a)
{
    const struct store_entry entry = {.tags_code = msg_tags_code(v->m.properties)};
    struct str names[NAMED_MAX];
    size_t n = 0;
    LIST_EACH(f, &t->filters, struct member_filter, node) {
        char text[256];
        if (n == NAMED_MAX || !f->counts || message_filter_accepts(&f->filter, &entry, v) != FILTER_YES)
            continue;
        describe(text, sizeof text, somebody_with(f), &f->filter);
        names[n++] = arena_str(a, str_from(text));
    }
    return n ? arena_join(a, ", ", names, n) : STR_NULL;
}

struct blocker filter_waits_blocker(struct member_filters *m, const struct group *g, struct cq *q, struct arena *a)
{
    const struct wait_key key = {g, q};
    struct blocker is = {0};
    struct buf record = {0};
    struct msg_view v;
    if (g == NULL || !group_guards_filters(g))
        return is;
    pthread_mutex_lock(&m->lock);
    const struct filter_wait *there = map_get(&m->waits, str_make(&key, sizeof key));
    const struct filter_wait w = there ? *there : (struct filter_wait){0};
    pthread_mutex_unlock(&m->lock);
    if (w.since_ms == 0 || offset_query(m->b->offsets, g->name, cq_topic(q), cq_id(q)) > w.offset)
        return is;
    if (store_read_message(m->b->store, q, w.offset, &record, &v) == READ_FOUND) {
        pthread_mutex_lock(&m->lock);
        const struct topic_filters *t = differing_filters(m, g, str_from(w.topic));
        is.wanted_by = t ? wanted_by(t, &v, a) : STR_NULL;
        pthread_mutex_unlock(&m->lock);
    }
    buf_free(&record);
    if (is.wanted_by.len == 0)
        return is;
    is.ms = w.seen_ms - w.since_ms;
    is.offset = w.offset;
    is.consumer = arena_str(a, str_from(w.reader));
    return is;
}
