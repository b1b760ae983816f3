/*
 * Users and their permissions, as RocketMQ's tools and brokers send them: UserInfo and AclInfo.
 *
 * Memory: reading fills structs whose strings and arrays are views into the arena or the parsed text. Thread-safe.
 */
#ifndef CROCKET_MODEL_ACCESS_INFO_H
#define CROCKET_MODEL_ACCESS_INFO_H

#include "base/json/json.h"

enum { OLD_SECRETS_MAX = 4 };

/* Secret of a user from before a change. It still counts, for programs and servers that get the new one later. */
struct old_secret {
    struct str secret;
    int64_t until; /* wall-clock time in ms */
};

struct user_info {
    struct str username, password;
    struct str type;                        /* type of the user: "Super" or "Normal" */
    struct str status;                      /* status of the user: "enable" or "disable" */
    struct old_secret old[OLD_SECRETS_MAX]; /* old secrets, the latest first */
    size_t old_count;
};

struct policy_entry {
    struct str resource; /* resource that the policy is for, such as "Topic:orders", "Group:*" or "*" */
    const struct str *actions, *source_ips;
    size_t action_count, source_ip_count;
    struct str decision; /* "Allow" or "Deny" */
};

struct policy {
    struct str type; /* "Custom", or "Default": applies when no custom entry matches */
    const struct policy_entry *entries;
    size_t entry_count;
};

struct acl_info {
    struct str subject; /* user that the policies are for, such as "User:alice" */
    const struct policy *policies;
    size_t policy_count;
};

/* Read users and policies. Return false if the value is not an object, or when out of memory. */
bool user_info_read(const struct json *json, struct user_info *out);
void user_info_write(struct jw *w, const struct user_info *u);
bool acl_info_read(struct arena *a, const struct json *json, struct acl_info *out);
void acl_info_write(struct jw *w, const struct acl_info *acl);
/* Removes entries whose resource does not contain the filter. The arrays of `acl` must be writable. */
void acl_keep_resources(struct acl_info *acl, struct str filter);
/* Adds the entries of `more` that `to` lacks, as views. Returns false if out of memory. */
bool acl_add_missing(struct arena *a, struct acl_info *to, const struct acl_info *more);
/* Writes the member "policies" into an object that the caller has begun. */
void acl_policies_write(struct jw *w, const struct acl_info *acl);

/* Actions and resources of permissions. Plain values. */

/* Actions; joined with | where any of several is enough. */
enum permission {
    MAY_PUB = 1,
    MAY_SUB = 2,
    MAY_CREATE = 4,
    MAY_UPDATE = 8,
    MAY_DELETE = 16,
    MAY_GET = 32,
    MAY_LIST = 64,
    MAY_ALL = 127,
};

enum resource {
    RESOURCE_ANY,
    RESOURCE_CLUSTER,
    RESOURCE_NAMESPACE,
    RESOURCE_TOPIC,
    RESOURCE_GROUP,
    RESOURCE_SERVER, /* configuration, files and users of a server; policies for RESOURCE_CLUSTER apply to them */
};

#endif
