/*
 * Subscription groups, saved in config/subscriptionGroup.json. Ownership: a struct group lives until its manager is
 * freed, even if the group is deleted. Threads: any.
 */
#ifndef CROCKET_BROKER_GROUP_SUBSCRIPTION_GROUP_H
#define CROCKET_BROKER_GROUP_SUBSCRIPTION_GROUP_H

#include "base/err.h"
#include "model/group_config.h"
#include "model/hold.h"
#include "model/retry_rule.h"
#include <stdatomic.h>

/* Readers take no lock, so former rules are freed only with the group. */
struct kept_retry_rule {
    struct kept_retry_rule *former;
    char text[];
};

struct group {
    struct str name;
    atomic_bool consume_enable, consume_from_min_enable, consume_broadcast_enable, consume_orderly, notify_ids_changed,
        deleted;
    atomic_int retry_queue_nums, retry_max_times, sys_flag, consume_timeout_minute;
    _Atomic int64_t broker_id, which_broker_when_slow;
    /* Values of the group's attributes. */
    atomic_uint departures;     /* number of times that a consumer has signed off */
    atomic_int priority_factor; /* percentage of pops that look for messages with a high priority first */
    atomic_bool lite_exclusive; /* each lite topic is consumed by one client of the group at a time */
    /* lite_reset_exclusive: a client that takes over a lite topic begins with its first message;
     * lite_reset_unsubscribe: so does the next subscriber after a client has unsubscribed. */
    atomic_bool lite_reset_exclusive, lite_reset_unsubscribe;
    atomic_bool lite_wildcard;             /* clients of the group receive all lite topics */
    atomic_int lite_client_quota;          /* limit of lite topics per client, enforced by proxies */
    _Atomic double rate;                   /* consume.rate in messages per second; 0: no limit */
    atomic_int window;                     /* consume.window; 0: no limit */
    atomic_uint holds;                     /* a bit for each enum hold_reason whose rule is on (loop/read_hold.h) */
    _Atomic int64_t held_ms[HOLD_REASONS]; /* when each rule last held a read back */
    atomic_bool skips_conflicts;           /* consume.filter.conflict=skip */
    unsigned differing_topics;             /* belongs to client/member_filters.c */
    atomic_uint start_records;             /* number of its entries in loop/start_records.c */
    /* Its retry policy counts for consumers that pull; or does not, because it was set before that was so. */
    atomic_bool policy_for_pulls, policy_is_old;
    _Atomic(struct kept_retry_rule *) retry_rule;
    atomic_int handover_limit_ms;        /* 0: handover=calm is not set */
    _Atomic(struct handover *) handover; /* belongs to loop/handover.c; may be NULL */
    /* is_lane stays when the lane is deleted, until an administrator creates the group again. in_lanes: it is or was a lane or
     * a base group. */
    atomic_bool is_lane, in_lanes;
};

static inline void group_set_hold(struct group *g, enum hold_reason reason, bool on)
{
    if (on)
        atomic_fetch_or(&g->holds, 1u << reason);
    else
        atomic_fetch_and(&g->holds, ~(1u << reason));
}

/* Returns the text for RETRY_RULE_FIELD, which stays valid; null: nothing binds. g may be NULL. */
static inline struct str group_retry_rule(const struct group *g)
{
    const struct kept_retry_rule *r = g ? atomic_load(&g->retry_rule) : NULL;
    return r && r->text[0] ? str_from(r->text) : STR_NULL;
}

/* Returns the maximum number of retries of a message; -1 in the configuration means no limit. of_client: negative for none. */
static inline int group_retries(const struct group *g, int of_client)
{
    if (of_client >= 0 && (of_client != RETRIES_OF_CLIENTS || retry_rule_times(group_retry_rule(g)) < 0))
        return of_client;
    int max = atomic_load_explicit(&g->retry_max_times, memory_order_relaxed);
    return max < 0 ? INT32_MAX : max;
}

/* Returns whether admin tools and the console read with this group, to display messages. */
static inline bool group_is_of_tools(const struct group *g)
{
    return str_eqz(g->name, "TOOLS_CONSUMER");
}

struct broker_conf;
struct group_manager;
struct saved_table;

/* Creates the manager. Changes of the settings for automatic creation in conf take effect at once. conf NULL: no
 * limits. */
struct group_manager *group_manager_new(const char *config_dir, const struct broker_conf *conf);
/* Returns the table behind config/subscriptionGroup.json, for the functions that load, save or sync it. */
struct saved_table *group_table(struct group_manager *m);
void group_manager_free(struct group_manager *m);
/* Sets enableLmq. Every name that begins with %LMQ% is then a valid group that is never saved. Call before the first
 * use. */
void group_set_lmq(struct group_manager *m, bool on);

/* Finds a group. As in Java, an unknown group with a legal name is created if automatic creation is on. Returns NULL if
 * there is no such group. */
struct group *group_find(struct group_manager *m, struct str name);
bool group_is_system(struct str name); /* returns whether the name belongs to the broker itself or to a tool */
struct group *group_known(struct group_manager *m, struct str name); /* finds a group, never creates one */
/* These also count for a group that does not exist. A deleted lane is not created again by its running clients, which would
 * get all messages. They return false and NULL if out of memory. */
bool group_is_lane(struct group_manager *m, struct str name);
bool group_mark_lane(struct group_manager *m, struct str name);
struct group *group_mark_base(struct group_manager *m, struct str name);
/* Creates or updates a group and saves it. The whole configuration is replaced by a copy of c. Returns NULL with err if
 * refused. */
struct group *group_put(struct group_manager *m, const struct group_config *c, struct err *err);
/* Creates or updates a group for an administrator. Attributes with signs are changes (model/attributes.h),
 * attributes without signs the new state. If c has no attributes, the present ones stay. */
struct group *group_alter(struct group_manager *m, const struct group_config *c, struct err *err);
/* Returns the parent topic of the lite topics that the group reads; null if it reads none. */
struct str group_lite_topic(struct group_manager *m, struct str name, struct arena *a);
bool group_is_bound(struct group_manager *m, struct str name, struct str topic);
/* Returns why the request's retry policy cannot take effect; NULL: it can, or the group has it already. */
const char *group_policy_new_fault(struct group_manager *m, const struct group_config *request);
/* Returns policy_for_pulls for a request that does not tell: as before if the policy is the same, else `changed`. */
bool group_policy_is_set(struct group_manager *m, const struct group_config *request, bool changed);
/* Appends the names of up to 50 groups with policy_is_old, separated by commas. */
void groups_with_old_policy(struct group_manager *m, struct buf *out);
bool group_delete(struct group_manager *m, struct str name);
/* Returns a copy of the configuration in the arena; NULL: there is no such group. */
struct group_config *group_config_of(struct group_manager *m, struct str name, struct arena *a);
/* Copies version, forbidden topics and all groups, sorted by name, into the arena, as one consistent state. Returns
 * false if out of memory. */
bool group_snapshot(struct group_manager *m, struct arena *a, struct group_config_wrapper *out);
void group_names(struct group_manager *m, struct arena *a, struct str **names, size_t *n);
/* Returns whether the group is forbidden to read the topic. */
bool group_forbidden(struct group_manager *m, struct str group, struct str topic);
/* Returns a number that changes when a group loses the right to consume a topic. */
uint32_t groups_withdrawn(const struct group_manager *m);
void group_set_forbidden(struct group_manager *m, struct str group, struct str topic, bool forbidden);
struct data_version group_version(struct group_manager *m);

/* ---- copying groups to replicas ---- */

struct change_page;
/* Appends groups that have changed: {"name":NAME,"config":{SubscriptionGroupConfig},"forbidden":{TOPIC:BITS}}. */
void groups_write_page(struct group_manager *m, struct change_page *p, struct buf *out);
/* End a copy of all groups of a master: groups_end_copy calls `gone` for groups that were not named to group_copied since
 * saved_table_begin_copy. */
void group_copied(struct group_manager *m, struct str name);
void groups_end_copy(struct group_manager *m, void (*gone)(void *arg, struct str name), void *arg);
/* Makes the topics that the group may not read those of the list. */
void group_copy_forbidden(struct group_manager *m, struct str group, const struct group_forbidden *list, size_t n);

#endif
