/*
 * Copies of configurations, and lists of all topics. The lock is held for some topics at a time, as event loops need it,
 * too. A topic that changes meanwhile is listed once, as it was or as it is.
 */
#include "base/list.h"
#include "broker/topic/topic_manager_int.h"
#include "broker/topic/topic_unread.h"
#include <stdlib.h>

/* Topics listed, and places of the order of changes looked at, while the lock is held. */
enum { STEP = 64, LOOKS = 4096 };

static bool copy_config(struct arena *a, const struct topic_config *from, bool with_unread, struct topic_config *to)
{
    *to = *from;
    to->name = arena_str(a, from->name);
    struct kv_pair *attributes = NULL;
    if (from->attribute_count) {
        attributes = arena_alloc(a, from->attribute_count * sizeof *attributes);
        if (attributes == NULL)
            return false;
    }
    to->attribute_count = 0;
    for (size_t i = 0; i < from->attribute_count; i++) {
        const struct kv_pair *p = &from->attributes[i];
        if (with_unread || !str_eqz(p->key, LOCAL_UNREAD))
            attributes[to->attribute_count++] = (struct kv_pair){arena_str(a, p->key), arena_str(a, p->value)};
    }
    to->attributes = attributes;
    return to->name.ptr != NULL;
}

static bool config_of(struct topic_manager *m, struct str name, bool with_unread, struct arena *a,
                      struct topic_config *out)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    bool found = e && copy_config(a, e->config, with_unread, out);
    pthread_rwlock_unlock(&m->file.lock);
    return found;
}

bool topic_config_of(struct topic_manager *m, struct str name, struct arena *a, struct topic_config *out)
{
    return config_of(m, name, false, a, out);
}

bool topic_config_with_unread(struct topic_manager *m, struct str name, struct arena *a, struct topic_config *out)
{
    return config_of(m, name, true, a, out);
}

/* ---- lists ---- */

/* Topics listed so far: configurations, or names if `configs` is NULL. */
struct topic_list_now {
    struct arena *arena;
    struct topic_config *configs;
    struct str *names;
    size_t count, cap, most;
    bool failed; /* out of memory */
};

static void *make_room(struct topic_list_now *l, const void *items, size_t size)
{
    void *more = arena_alloc(l->arena, 2 * l->cap * size);
    if (more)
        memcpy(more, items, l->count * size);
    return more;
}

static void add_topic(struct topic_list_now *l, const struct topic_entry *e)
{
    if (l->count == l->cap) {
        if (l->configs)
            l->configs = make_room(l, l->configs, sizeof *l->configs);
        else
            l->names = make_room(l, l->names, sizeof *l->names);
        l->cap *= 2;
    }
    l->failed |= l->configs == NULL && l->names == NULL;
    if (l->failed)
        return;
    /* The name lives as long as the manager, so it is not copied. */
    if (l->names)
        l->names[l->count++] = e->t.name;
    else
        l->count += copy_config(l->arena, e->config, false, &l->configs[l->count]);
}

static bool add_some(struct topic_manager *m, struct topic_list_now *l, uint64_t *at)
{
    size_t looks = LOOKS;
    pthread_rwlock_rdlock(&m->file.lock);
    for (int i = 0; i < STEP && l->count < l->most; i++) {
        const struct change_mark *mark = change_order_next(&m->file.order, at, &looks);
        struct topic_entry *e =
            mark && !mark->is_deletion ? LIST_ENTRY((uintptr_t)mark, struct topic_entry, mark) : NULL;
        if (e == NULL || e->listed == m->lists)
            continue;
        e->listed = m->lists;
        add_topic(l, e);
    }
    bool more = *at < m->file.order.next;
    pthread_rwlock_unlock(&m->file.lock);
    return more;
}

/* Lists topics from the place *at on. Returns false if there are no more behind them. */
static bool list_topics(struct topic_manager *m, struct topic_list_now *l, uint64_t *at)
{
    bool more;
    pthread_mutex_lock(&m->listing);
    m->lists++;
    while ((more = add_some(m, l, at)) && l->count < l->most && !l->failed)
        ;
    pthread_mutex_unlock(&m->listing);
    return more;
}

static size_t room_for_all(struct topic_manager *m)
{
    pthread_rwlock_rdlock(&m->file.lock);
    size_t room = m->live + 16;
    pthread_rwlock_unlock(&m->file.lock);
    return room;
}

static struct topic_config *snapshot_of(struct topic_manager *m, struct arena *a, const struct str *names, size_t *n)
{
    size_t count = 0;
    struct topic_config *all = arena_alloc(a, (*n + 1) * sizeof *all);
    for (size_t i = 0; all && i < *n; i++)
        count += topic_config_of(m, names[i], a, &all[count]);
    *n = count;
    return all;
}

struct topic_config *topic_snapshot(struct topic_manager *m, struct arena *a, const struct str *names, size_t *n,
                                    struct data_version *version)
{
    /* Read first: changes that are made meanwhile have a later version, with which they are sent again. */
    *version = topic_version(m);
    if (names)
        return snapshot_of(m, a, names, n);
    struct topic_list_now l = {.arena = a, .cap = room_for_all(m), .most = SIZE_MAX};
    uint64_t at = 0;
    l.configs = arena_alloc(a, l.cap * sizeof *l.configs);
    if (l.configs)
        list_topics(m, &l, &at);
    *n = l.count;
    return l.failed ? NULL : l.configs;
}

struct topic_config *topic_page(struct topic_manager *m, struct arena *a, uint64_t *at, size_t most, size_t *n)
{
    struct topic_list_now l = {.arena = a, .cap = most, .most = most};
    l.configs = arena_alloc(a, l.cap * sizeof *l.configs);
    if (l.configs && !list_topics(m, &l, at))
        *at = 0;
    *n = l.count;
    return l.failed ? NULL : l.configs;
}

struct topic_config *topic_config_all(struct topic_manager *m, struct arena *a, size_t *n)
{
    struct data_version version;
    struct topic_config *all = topic_snapshot(m, a, NULL, n, &version);
    if (all)
        qsort(all, *n, sizeof *all, str_order);
    return all;
}

void topic_names(struct topic_manager *m, struct arena *a, struct str **names, size_t *n)
{
    struct topic_list_now l = {.arena = a, .cap = room_for_all(m), .most = SIZE_MAX};
    uint64_t at = 0;
    l.names = arena_alloc(a, l.cap * sizeof *l.names);
    if (l.names)
        list_topics(m, &l, &at);
    *names = l.names;
    *n = l.count;
}
