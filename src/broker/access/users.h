/*
 * Administration of users and policies. All functions may block.
 */
#ifndef CROCKET_BROKER_ACCESS_USERS_H
#define CROCKET_BROKER_ACCESS_USERS_H

#include "broker/access/caller.h"

bool access_create_user(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no);
/* Changes a user; null members keep their value. */
bool access_update_user(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no);
/* Changes a user's secret. The present one and older ones count for another keep_ms; 0: they end at once, also if
 * `secret` is null or the present one. */
bool access_change_secret(struct access *a, const struct caller *c, struct str name, struct str secret, int64_t keep_ms,
                          struct refusal *no);
/* Deletes a user and the user's policies. An unknown user is not an error. */
bool access_delete_user(struct access *a, const struct caller *c, struct str name, struct refusal *no);
/* Lists the users whose name contains the filter (null: all users) or, with `exactly`, equals it. Passwords are
 * included only for callers that may change super users. */
bool access_users(struct access *a, const struct caller *c, struct str filter, bool exactly, struct arena *arena,
                  struct user_info **out, size_t *count, struct refusal *no);

/* Adds the entries to the policies of the subject. */
bool access_put_acl(struct access *a, const struct caller *c, const struct acl_info *acl, struct refusal *no);
/* Deletes a subject's policy for one resource. resource null: all policies of the subject. type null: Custom. */
bool access_delete_acl(struct access *a, const struct caller *c, struct str subject, struct str type,
                       struct str resource, struct refusal *no);
/* Lists the policies whose subject and resources contain the filters (null: all). */
bool access_acls(struct access *a, const struct caller *c, struct str subject_filter, struct str resource_filter,
                 struct arena *arena, struct acl_info **out, size_t *count, struct refusal *no);
/* Returns the policies of one subject; *found is false if it has none. */
bool access_acl(struct access *a, const struct caller *c, struct str subject, struct arena *arena, struct acl_info *out,
                bool *found, struct refusal *no);

struct change_page;
/* Appends users that have changed: {"user":{UserInfo},"policies":[..]}. Passwords are included only for callers that may change super
 * users. */
bool access_write_page(struct access *a, const struct caller *c, struct change_page *p, struct buf *out,
                       struct refusal *no);

/* Copies the master's users and policies to a slave. Any thread; may block. */

struct saved_table;
/* Returns the table behind access.json, for saved_table_follow and the like. */
struct saved_table *access_table(struct access *a);
/* Begin and end a copy of all users of a master. Those that it does not have are removed, except for RocketMQ 4 accounts,
 * which are in files of their own. All users stay if a login is required here and the master has no users: the master
 * has not been restarted with users yet. */
void access_begin_copy(struct access *a);
void access_end_copy(struct access *a);
/* Notes whether this replica has yet to copy its master's users. Until then it cannot tell that a name or secret is wrong. */
void access_await_copy(struct access *a, bool awaits);
/* Refuses a login because of what the table of users has. While a copy is awaited, the refusal says to try again. */
void access_refuse_login(const struct access *a, struct refusal *no, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool access_has_user(struct access *a, struct str name);
/* Checks that the caller may add users of any type, as a replica does that returns them to its master. */
bool access_may_set_any_user(const struct caller *c, struct refusal *no);
/* Takes over a page that access_write_page has written. */
int access_follow_changes(struct access *a, struct arena *arena, const struct json *page, struct err *err);

/* Takes over the users in `list`, a master's answer to AUTH_LIST_USER. */
int access_follow_users(struct access *a, const struct json *list, struct err *err);
/* Replaces the policies by those in `list`, a master's answer to AUTH_LIST_ACL. */
int access_follow_acls(struct access *a, struct arena *arena, const struct json *list, struct err *err);

/* Returns whether a user may change super users. Without authentication (u may be NULL), everyone who may change users may. */
bool access_manages_supers(const struct access_user *u);
/* Fails unless the user has all these permissions: [{"action":"Sub|Update","type":"Topic","name":"orders"}]. Without a
 * name it is one for this cluster. "superUser" names one that is to be changed. */
bool access_lets_all(const struct access_user *u, const struct net_address *from, const struct json *wanted,
                     struct refusal *no);

#endif
