/* Copies of the topics for replicas. */
#include "base/list.h"
#include "broker/saved/change_page.h"
#include "broker/topic/topic_manager_int.h"

static const struct topic_entry *entry_of(const struct change_mark *mark)
{
    return LIST_ENTRY((uintptr_t)mark, struct topic_entry, mark);
}

static void write_topic(void *arg, struct jw *w, const struct change_mark *mark)
{
    const struct topic_entry *e = entry_of(mark);
    const struct topic_queue_mapping *mapping = atomic_load(&e->t.mapping);
    jw_begin_object(w);
    jw_key(w, STR_LIT("config"));
    topic_config_write(w, e->config);
    if (mapping) {
        jw_key(w, STR_LIT("mapping"));
        topic_queue_mapping_detail_write(w, mapping, true);
    }
    jw_end_object(w);
}

static struct change_order *lock_topics(void *arg, size_t part)
{
    struct topic_manager *m = arg;
    pthread_rwlock_rdlock(&m->file.lock);
    return &m->file.order;
}

static void unlock_topics(void *arg, size_t part)
{
    pthread_rwlock_unlock(&((struct topic_manager *)arg)->file.lock);
}

/* Replicas of older releases delete the messages that a topic has when they read of a deletion, however old it is. */
static void write_deletion(void *arg, struct jw *w, size_t part, struct str name)
{
    if (topic_entry_find(arg, name) == NULL)
        change_deletion_write(w, name);
}

void topics_write_page(struct topic_manager *m, struct change_page *p, struct buf *out)
{
    const struct change_source s = {m, 1, lock_topics, unlock_topics, write_topic, write_deletion};
    change_page_write(p, &s, out);
}

struct saved_table *topic_table(struct topic_manager *m)
{
    return &m->file;
}

static void end_doubt(struct topic_entry *e)
{
    if (e->doubted.next)
        list_del(&e->doubted);
    e->doubted.next = NULL;
}

void topic_doubt(struct topic_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = map_get(&m->entries, name);
    if (e && e->doubted.next == NULL)
        list_add_tail(&m->doubted, &e->doubted);
    pthread_rwlock_unlock(&m->file.lock);
}

const struct topic *topic_next_doubted(struct topic_manager *m)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = list_empty(&m->doubted) ? NULL : LIST_ENTRY(m->doubted.next, struct topic_entry, doubted);
    if (e)
        end_doubt(e);
    pthread_rwlock_unlock(&m->file.lock);
    return e ? &e->t : NULL;
}

void topics_copied(struct topic_manager *m, const struct str *names, size_t n)
{
    pthread_rwlock_wrlock(&m->file.lock);
    for (size_t i = 0; i < n; i++) {
        struct topic_entry *e = topic_entry_find(m, names[i]);
        if (e == NULL)
            continue;
        change_order_copied(&m->file.order, &e->mark);
        end_doubt(e);
    }
    pthread_rwlock_unlock(&m->file.lock);
}

static struct str name_of(const struct change_mark *mark)
{
    return entry_of(mark)->t.name;
}

void topics_end_copy(struct topic_manager *m, void (*gone)(void *arg, struct str name), void *arg)
{
    saved_table_end_copy(&m->file, name_of, gone, arg);
}
