/*
 * SubscriptionGroupConfig and the table of them that brokers send and keep (subscriptionGroup.json,
 * GET_ALL_SUBSCRIPTIONGROUP_CONFIG).
 *
 * Memory: reading fills structs whose strings and arrays are views into the arena or the parsed text; a caller that
 * keeps one copies it (group_config_copy). Thread-safe.
 */
#ifndef CROCKET_MODEL_GROUP_CONFIG_H
#define CROCKET_MODEL_GROUP_CONFIG_H

#include "model/data_version.h"
#include "model/topic_list.h"

/* GROUP_NAME_NEW_MAX: limit for groups created by administrators, since Java's brokers refuse longer names. */
enum { GROUP_NAME_MAX = 255, GROUP_NAME_NEW_MAX = 120 };

struct group_config {
    struct str name;
    bool consume_enable, consume_from_min_enable, consume_broadcast_enable, consume_orderly, notify_ids_changed;
    int32_t retry_queue_nums, retry_max_times, sys_flag, consume_timeout_minute;
    int64_t broker_id, which_broker_when_slow;
    const struct kv_pair *attributes;
    size_t attribute_count;
    /* JSON text; null if there is none. */
    struct str retry_policy;  /* groupRetryPolicy */
    struct str subscriptions; /* subscriptionDataSet */
    struct str others;        /* an object with the members that this version does not know */
    /* retry_policy was set since it counts for consumers that pull, too. Not an attribute: older brokers and Java's would
     * refuse a copy of the group. */
    bool policy_for_pulls;
};

/* RocketMQ's own defaults. */
#define GROUP_CONFIG_DEFAULT(group_name)                                                                               \
    ((struct group_config){.name = (group_name),                                                                       \
                           .consume_enable = true,                                                                     \
                           .consume_from_min_enable = true,                                                            \
                           .consume_broadcast_enable = true,                                                           \
                           .notify_ids_changed = true,                                                                 \
                           .retry_queue_nums = 1,                                                                      \
                           .retry_max_times = 16,                                                                      \
                           .consume_timeout_minute = 15,                                                               \
                           .which_broker_when_slow = 1})

/* Returns whether a group's order, retries and attributes are those that a broker gives to one that it creates by itself.
 * Another broker may then have the settings that an operator has chosen. */
bool group_config_is_default(const struct group_config *g);
bool group_has_retry_policy(const struct group_config *g); /* other than the default */
/* Returns a null string if the attribute is absent. */
struct str group_attribute(const struct group_config *g, struct str name);
/* Returns the name of an attribute that is not the same in both groups; null if there is none. */
struct str group_attribute_differing(const struct group_config *a, const struct group_config *b);

/* Makes a deep copy in one block, in the arena or, if arena is NULL, with malloc. Returns NULL when out of memory. */
struct group_config *group_config_copy(struct arena *arena, const struct group_config *c);

/* Reads a group; absent members get the defaults. Returns false if json is not an object, or when out of memory. */
bool group_config_read(struct arena *arena, const struct json *json, struct group_config *out);
/* Writes a group. Unknown members come last, as they were read. */
void group_config_write(struct jw *w, const struct group_config *c);

/* Permissions for a topic that a group does not have. */
struct group_forbidden {
    struct str group, topic;
    int64_t bits; /* bits of enum topic_perm */
};

/* SubscriptionGroupWrapper. In `forbidden`, the entries of one group are adjacent. */
struct group_config_wrapper {
    struct data_version data_version;
    const struct group_forbidden *forbidden;
    size_t forbidden_count;
    const struct group_config *groups;
    size_t group_count;
};

void group_config_wrapper_write(struct jw *w, const struct group_config_wrapper *t);
/* Writes all members except dataVersion, which is the first one. */
void group_config_tables_write(struct jw *w, const struct group_config_wrapper *t);

#endif
