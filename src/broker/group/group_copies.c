/* Copies of the groups for replicas. */
#include "base/list.h"
#include "broker/group/group_decisions.h"
#include "broker/group/subscription_group_int.h"
#include <stdlib.h>

static const struct group_entry *entry_of(const struct change_mark *mark)
{
    return LIST_ENTRY((uintptr_t)mark, struct group_entry, mark);
}

/* Writes a group. One that has not been created yet can have forbidden topics already. */
static void write_group(void *arg, struct jw *w, const struct change_mark *mark)
{
    const struct group_manager *m = arg;
    const struct group_entry *e = entry_of(mark);
    const struct map *topics = map_get(&m->forbidden, e->g.name);
    jw_begin_object(w);
    jw_kstr(w, "name", e->g.name);
    if (!atomic_load(&e->g.deleted)) {
        jw_key(w, STR_LIT("config"));
        group_config_write(w, e->config);
    }
    if (topics) {
        jw_kobject(w, "forbidden");
        for (struct map_slot *s = NULL; (s = map_next(topics, s));) {
            jw_key(w, s->key);
            jw_i64(w, (int64_t)(uintptr_t)s->value);
        }
        jw_end_object(w);
    }
    jw_end_object(w);
}

void groups_write_page(struct group_manager *m, struct change_page *p, struct buf *out)
{
    saved_table_write_page(&m->file, write_group, m, p, out);
}

void group_copied(struct group_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = map_get(&m->entries, name);
    if (e)
        change_order_copied(&m->file.order, &e->mark);
    pthread_rwlock_unlock(&m->file.lock);
}

static struct str name_of(const struct change_mark *mark)
{
    return entry_of(mark)->g.name;
}

void groups_end_copy(struct group_manager *m, void (*gone)(void *arg, struct str name), void *arg)
{
    saved_table_end_copy(&m->file, name_of, gone, arg);
}

/* ---- forbidden topics ---- */

static uintptr_t bits_in(const struct group_forbidden *list, size_t n, struct str topic)
{
    for (size_t i = 0; i < n; i++)
        if (str_eq(list[i].topic, topic))
            return (uintptr_t)list[i].bits;
    return 0;
}

void group_copy_forbidden(struct group_manager *m, struct str group, const struct group_forbidden *list, size_t n)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = map_get(&m->entries, group);
    const struct map *topics = map_get(&m->forbidden, group);
    size_t count = topics ? topics->count : 0;
    struct map_slot *own = count ? map_sorted(topics) : NULL;
    for (size_t i = 0; own && i < count; i++)
        if (bits_in(list, n, own[i].key) == 0) {
            if (e)
                e->decided |= DECIDED_PAUSES;
            group_change_forbidden(m, group, own[i].key, 0);
        }
    free(own);
    for (size_t i = 0; i < n; i++)
        if (list[i].bits > 0 && group_forbidden_bits(m, group, list[i].topic) != (uintptr_t)list[i].bits)
            group_change_forbidden(m, group, list[i].topic, (uintptr_t)list[i].bits);
    pthread_rwlock_unlock(&m->file.lock);
}
