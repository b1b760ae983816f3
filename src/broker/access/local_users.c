#include "broker/access/local_users.h"

#include "broker/access/access_int.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct access *first;

void local_users_add(struct access *a)
{
    if (!a->authentication)
        return;
    pthread_mutex_lock(&lock);
    a->next_local = first;
    first = a;
    pthread_mutex_unlock(&lock);
}

void local_users_remove(struct access *a)
{
    pthread_mutex_lock(&lock);
    struct access **link = &first;
    while (*link && *link != a)
        link = &(*link)->next_local;
    if (*link)
        *link = a->next_local;
    pthread_mutex_unlock(&lock);
}

bool local_users_exist(void)
{
    pthread_mutex_lock(&lock);
    bool any = first != NULL;
    pthread_mutex_unlock(&lock);
    return any;
}

bool local_users_any(bool (*lets)(struct access *a, void *arg), void *arg)
{
    pthread_mutex_lock(&lock);
    struct access *a = first;
    while (a && !lets(a, arg))
        a = a->next_local;
    pthread_mutex_unlock(&lock);
    return a != NULL;
}
