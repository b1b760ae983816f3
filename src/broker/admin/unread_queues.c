#include "broker/admin/unread_queues.h"

#include "base/array.h"
#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "broker/topic/topic_mirrored.h"

#include <stdlib.h>

struct unread_search {
    struct broker *b;
    struct cq **found;
    size_t n, cap;
    int32_t end;
    bool failed;
};

static void look(void *arg, struct cq *q)
{
    struct unread_search *s = arg;
    /* Consumers always read queue 0, the only queue of a light message queue. */
    if (cq_id(q) == 0 || cq_max(q) <= cq_min(q))
        return;
    const struct topic *t = topic_find(s->b->topics, cq_topic(q));
    if (t == NULL || t->system || cq_id(q) < atomic_load(&t->read_queues) || topic_is_due_queue(t, cq_id(q)))
        return;
    s->end = cq_id(q) < s->end ? s->end : cq_id(q) + 1;
    if (!ARRAY_ROOM(s->found, &s->cap, s->n + 1))
        s->failed = true;
    else
        s->found[s->n++] = q;
}

int32_t unread_queues_end(struct broker *b, struct str topic)
{
    struct unread_search s = {.b = b};
    store_each_queue_of(b->store, topic, look, &s);
    free(s.found);
    return s.end;
}

/* Returns the offset up to which all groups of the topic have consumed the queue; -1: there are no groups. */
static int64_t consumed_by_all(struct broker *b, struct cq *q, const struct str *groups, size_t n)
{
    int64_t least = n ? INT64_MAX : -1;
    for (size_t i = 0; i < n; i++) {
        int64_t offset = offset_query(b->offsets, groups[i], cq_topic(q), cq_id(q));
        least = offset < least ? offset : least;
    }
    return least;
}

static void add(struct unread_queues *u, int32_t id, int64_t messages)
{
    u->first = u->messages == 0 || id < u->first ? id : u->first;
    u->last = id > u->last ? id : u->last;
    u->messages += messages;
}

static int by_topic(const void *a, const void *b)
{
    return str_cmp(cq_topic(*(struct cq *const *)a), cq_topic(*(struct cq *const *)b));
}

bool unread_queues(struct broker *b, struct arena *a, struct unread_queues **out, size_t *n)
{
    struct unread_search s = {.b = b};
    struct str *groups = NULL;
    size_t group_count = 0;
    *n = 0;
    store_each_queue(b->store, look, &s);
    *out = arena_calloc(a, (UNREAD_TOPICS_MAX + 1) * sizeof **out);
    if (s.n && *out)
        qsort(s.found, s.n, sizeof(struct cq *), by_topic);
    for (size_t i = 0; *out && i < s.n; i++) {
        struct cq *q = s.found[i];
        struct unread_queues *u = &(*out)[*n];
        if (i == 0 || by_topic(&s.found[i], &s.found[i - 1])) {
            *n += u->messages > 0;
            if (*n == UNREAD_TOPICS_MAX)
                break;
            u = &(*out)[*n];
            *u = (struct unread_queues){.topic = cq_topic(q)};
            offset_groups_of(b->offsets, u->topic, a, &groups, &group_count);
        }
        int64_t read = consumed_by_all(b, q, groups, group_count), min = cq_min(q);
        if (cq_max(q) > read)
            add(u, cq_id(q), cq_max(q) - (read > min ? read : min));
    }
    *n += *out && *n < UNREAD_TOPICS_MAX && (*out)[*n].messages > 0;
    free(s.found);
    return *out && !s.failed;
}
