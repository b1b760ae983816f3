/* Topics for light message queues, whose names begin with %LMQ%. As in Java, they need no configuration and are not
 * listed. */
#include "base/map_value.h"
#include "broker/topic/topic_manager_int.h"

#include "message/multi_dispatch.h"
#include "store/store.h"
#include <stdlib.h>

static void set_defaults(struct topic *t)
{
    atomic_store(&t->perm, PERM_READ | PERM_WRITE);
    atomic_store(&t->read_queues, 1);
    atomic_store(&t->write_queues, 1);
    atomic_store(&t->retention_ms, -1);
}

void topic_set_lmq(struct topic_manager *m, bool on)
{
    m->lmq = on;
    m->any_lmq.name = STR_LIT("");
    set_defaults(&m->any_lmq);
}

static struct topic_entry *new_lmq(struct topic_manager *m, struct str name)
{
    struct topic_entry *e = map_named_value(&m->lmqs, name, sizeof *e);
    if (e)
        set_defaults(&e->t);
    return e;
}

static struct topic_entry *existing_lmq(struct topic_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->lmq_lock);
    struct topic_entry *e = map_get(&m->lmqs, name);
    pthread_rwlock_unlock(&m->lmq_lock);
    return e;
}

struct topic *topic_lmq_find(struct topic_manager *m, struct str name)
{
    if (!m->lmq || !msg_lmq_legal(name))
        return NULL;
    struct topic_entry *e = existing_lmq(m, name);
    if (e)
        return &e->t;
    pthread_rwlock_wrlock(&m->lmq_lock);
    e = map_get(&m->lmqs, name);
    if (e == NULL)
        e = new_lmq(m, name);
    pthread_rwlock_unlock(&m->lmq_lock);
    return e ? &e->t : NULL;
}

const struct topic *topic_settings(struct topic_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->file.lock);
    const struct topic_entry *e = topic_entry_find(m, name);
    pthread_rwlock_unlock(&m->file.lock);
    if (e == NULL && m->lmq && msg_lmq_legal(name) && (e = existing_lmq(m, name)) == NULL)
        return &m->any_lmq;
    return e ? &e->t : NULL;
}

static void count(void *arg, struct cq *q)
{
    *(int64_t *)arg += msg_is_lmq(cq_topic(q)) && cq_max(q) > 0;
}

int64_t topic_count_lmq(const struct topic_manager *m)
{
    int64_t n = 0;
    store_each_queue(m->store, count, &n);
    return n;
}

void topic_lmq_emptied(struct topic_manager *m, struct str name)
{
    struct topic_entry *e = existing_lmq(m, name);
    if (e)
        topic_forget_queues(m, &e->t);
}
