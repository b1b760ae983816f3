/* Each replica group has its own users. A broker that lacks one refuses that user's sends and reads. As in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_SCALE_LACKING_USERS_H
#define CROCKET_CLIENT_ADMIN_SCALE_LACKING_USERS_H

#include "client/admin/scale/scale.h"

/* Fails if a plan gives a topic to a broker that lacks a user with a permission for the topic. Users that the caller may not
 * list count as equal. */
int rmq_scale_check_users(struct rmq_client *c, const struct rmq_scale *plans, size_t count, struct err *err);

#endif
