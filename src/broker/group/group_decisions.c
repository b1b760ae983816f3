#include "broker/group/group_decisions.h"

#include "broker/group/subscription_group_int.h"

bool group_decide(struct group_manager *m, struct str name, enum group_decision what)
{
    if (name.len == 0 || name.len > GROUP_NAME_MAX) /* no broker has such a group */
        return true;
    pthread_mutex_lock(&m->deciding);
    pthread_rwlock_wrlock(&m->file.lock);
    struct group_entry *e = group_entry_of(m, name);
    if (e)
        e->decided |= what;
    pthread_rwlock_unlock(&m->file.lock);
    pthread_mutex_unlock(&m->deciding);
    return e != NULL;
}

bool group_is_decided(struct group_manager *m, struct str name, enum group_decision what)
{
    pthread_rwlock_rdlock(&m->file.lock);
    const struct group_entry *e = map_get(&m->entries, name);
    bool is = e && (e->decided & what);
    pthread_rwlock_unlock(&m->file.lock);
    return is;
}

void group_decisions_hold(struct group_manager *m)
{
    pthread_mutex_lock(&m->deciding);
}

void group_decisions_release(struct group_manager *m)
{
    pthread_mutex_unlock(&m->deciding);
}
