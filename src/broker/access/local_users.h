/*
 * The users of the brokers that are open in this process, for its ports that have no users of their own: those of the
 * controller and of filter servers. Thread-safe; a broker may be closed and opened again at any time.
 */
#ifndef CROCKET_BROKER_ACCESS_LOCAL_USERS_H
#define CROCKET_BROKER_ACCESS_LOCAL_USERS_H

#include "broker/access/access.h"

void local_users_add(struct access *a);    /* does nothing if no login is required */
void local_users_remove(struct access *a); /* call it before access_free; a may be NULL */
bool local_users_exist(void);
/* Returns whether `lets` returns true for the users of one of the brokers. */
bool local_users_any(bool (*lets)(struct access *a, void *arg), void *arg);

#endif
