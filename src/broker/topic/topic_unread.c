#include "broker/topic/topic_unread.h"

#include "broker/topic/topic_manager_int.h"
#include "message/multi_dispatch.h"

/* The topics of light message queues are entries, too. Only topic_settings returns a topic that is none. */
static struct topic_entry *entry_of(const struct topic *t)
{
    return LIST_ENTRY((uintptr_t)t, struct topic_entry, t);
}

bool topic_may_be_unread(struct topic_manager *m, struct str name)
{
    return !topic_is_system(m, name) && !topic_is_retry(name) && !msg_is_lmq(name);
}

void topic_unread_add(struct arena *a, struct topic_config *change)
{
    struct kv_pair *all = arena_alloc(a, (change->attribute_count + 1) * sizeof *all);
    if (all == NULL)
        return;
    for (size_t i = 0; i < change->attribute_count; i++)
        all[i] = change->attributes[i];
    all[change->attribute_count++] = (struct kv_pair){STR_LIT("+" LOCAL_UNREAD), STR_LIT("true")};
    change->attributes = all;
}

void topic_unread_set(struct topic_entry *e, const struct topic_config *c)
{
    if (c && topic_attribute_get(c, STR_LIT(LOCAL_UNREAD)).len)
        atomic_compare_exchange_strong(&e->reading, &(int){TOPIC_READ}, TOPIC_UNREAD);
    else
        atomic_store(&e->reading, TOPIC_READ);
}

bool topic_is_unread(const struct topic *t)
{
    return t->name.len && atomic_load(&entry_of(t)->reading) == TOPIC_UNREAD;
}

void topic_note_read(struct topic_manager *m, const struct topic *t)
{
    struct topic_entry *e = entry_of(t);
    if (!atomic_compare_exchange_strong(&e->reading, &(int){TOPIC_UNREAD}, TOPIC_JUST_READ))
        return;
    pthread_mutex_lock(&m->queue_lock);
    if (!e->is_in_just_read) {
        e->is_in_just_read = true;
        e->next_just_read = m->just_read;
        m->just_read = e;
    }
    pthread_mutex_unlock(&m->queue_lock);
}

size_t topics_take_read(struct topic_manager *m, const struct topic **topics, size_t most)
{
    size_t n = 0;
    pthread_mutex_lock(&m->queue_lock);
    for (; m->just_read && n < most; m->just_read = m->just_read->next_just_read) {
        m->just_read->is_in_just_read = false;
        topics[n++] = &m->just_read->t;
    }
    pthread_mutex_unlock(&m->queue_lock);
    return n;
}

/* The topic may have been deleted and created again. After a failure the mark counts again from the next start on, which
 * at worst gives a further group the old messages. */
void topic_unread_remove(struct topic_manager *m, const struct topic *t)
{
    if (atomic_load(&entry_of(t)->reading) == TOPIC_JUST_READ)
        topic_set_local(m, t->name, LOCAL_UNREAD, NULL, STR_NULL, &(struct err){0});
}

void topic_unread_restore(const struct topic *t)
{
    atomic_compare_exchange_strong(&entry_of(t)->reading, &(int){TOPIC_JUST_READ}, TOPIC_UNREAD);
}
