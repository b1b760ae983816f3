/* Administers users and what they may do. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_ACCESS_H
#define CROCKET_CLIENT_ADMIN_ACCESS_H

#include "client/route.h"
#include "model/access_info.h"

/* Create and change a user. rmq_update_user changes only the members of *u that are not null. */
int rmq_create_user(struct rmq_client *c, const char *address, const struct user_info *u, struct err *err);
int rmq_update_user(struct rmq_client *c, const char *address, const struct user_info *u, struct err *err);
/* Gives a user a new secret, while the present one counts for another keep_ms; only for Crocket's brokers. secret null:
 * keeps the present one, and old ones end with keep_ms 0. */
int rmq_change_secret(struct rmq_client *c, const char *address, struct str user, struct str secret, int64_t keep_ms,
                      struct err *err);
int rmq_delete_user(struct rmq_client *c, const char *address, struct str name, struct err *err);
/* Sets *found to false if the user does not exist. */
int rmq_user(struct rmq_client *c, const char *address, struct str name, struct user_info *out, bool *found,
             struct err *err);
/* Returns the users whose name contains the filter; a null filter returns all. */
int rmq_users(struct rmq_client *c, const char *address, struct str filter, struct user_info **out, size_t *count,
              struct err *err);

/* Adds policies to a subject. is_new selects the request: AUTH_CREATE_ACL or AUTH_UPDATE_ACL. */
int rmq_put_acl(struct rmq_client *c, const char *address, const struct acl_info *acl, bool is_new, struct err *err);
/* Deletes the policy for a resource; resource null deletes all policies of the subject. */
int rmq_delete_acl(struct rmq_client *c, const char *address, struct str subject, struct str resource, struct err *err);
int rmq_acl(struct rmq_client *c, const char *address, struct str subject, struct acl_info *out, bool *found,
            struct err *err);
int rmq_acls(struct rmq_client *c, const char *address, struct str subject_filter, struct str resource_filter,
             struct acl_info **out, size_t *count, struct err *err);

/* Fails unless the client's own user has a permission, such as "Get" for "Topic", for each of the names. Only Crocket's
 * brokers can tell. */
int rmq_check_permission(struct rmq_client *c, const char *address, const char *action, const char *type,
                         const struct str *names, size_t n, struct err *err);

#endif
