/* Administers subscription groups. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_GROUP_H
#define CROCKET_CLIENT_ADMIN_GROUP_H

#include "client/route.h"
#include "model/group_config.h"

/* Creates or changes the group on one broker. g->attributes is a list of changes: "+a" sets a, "-b" removes b. */
int rmq_update_group(struct rmq_client *c, const char *address, const struct group_config *g, struct err *err);
/* Creates or changes several groups. configs: {"groupConfigList":[SubscriptionGroupConfig, ...]} */
int rmq_update_groups(struct rmq_client *c, const char *address, struct str configs, struct err *err);
/* Creates or changes the groups with few requests: the broker saves and replicates its whole table for each. */
int rmq_update_many_groups(struct rmq_client *c, const char *address, const struct group_config *groups, size_t n,
                           struct err *err);
int rmq_delete_group(struct rmq_client *c, const char *address, struct str group, bool with_offsets, struct err *err);
/* Deletes the group's offsets in one topic, with its pops in flight and their retries. Java's broker and 0.6.0 lack that. */
int rmq_delete_group_from_topic(struct rmq_client *c, const char *address, struct str group, struct str topic,
                                struct err *err);

/* Returns the group's configuration: each member as text, and all as JSON. */
int rmq_group_config(struct rmq_client *c, const char *address, struct str group, struct kv_table *out,
                     const struct json **typed, struct err *err);

/* Returns the configurations of all groups of a broker. */
int rmq_group_configs(struct rmq_client *c, const char *address, struct group_config_wrapper *out, struct err *err);
/* selection: {"topic":TOPIC,"groups":[NAME]} asks for these groups and the topic's pauses; null for all. Java's and older
 * brokers return all in any case. */
int rmq_some_group_configs(struct rmq_client *c, const char *address, struct str selection,
                           struct group_config_wrapper *out, struct err *err);
/* Sets *out to NULL if the broker lacks the group, or on a failure. Never creates it. */
int rmq_find_group(struct rmq_client *c, const char *address, struct str group, const struct group_config **out,
                   struct err *err);
/* The same, also for users who may not list groups. For those it requests the group by name, at which Java's
 * and older brokers create it. */
int rmq_find_own_group(struct rmq_client *c, const char *address, struct str group, const struct group_config **out,
                       struct err *err);
/* The same before a change. For such users, brokers create the group as they do for a consumer. */
int rmq_use_own_group(struct rmq_client *c, const char *address, struct str group, const struct group_config **out,
                      struct err *err);
/* Returns only the names of the groups, unsorted. */
int rmq_group_names(struct rmq_client *c, const char *address, struct str **out, size_t *count, struct err *err);
/* Returns the sorted names of all groups except system groups, from all masters that answer. */
int rmq_user_groups(struct rmq_client *c, struct str **groups, size_t *count, struct err *err);
/* Returns whether this is a group that every broker creates itself. */
bool rmq_is_system_group(struct str group);

/* Lets a group consume a topic on one broker, or pauses it there. */
int rmq_set_readable(struct rmq_client *c, const char *address, struct str group, struct str topic, bool readable,
                     struct err *err);

struct rmq_consume_mode {
    struct str topic, group;
    struct str mode;          /* consume mode, PULL or POP */
    int32_t pop_share_queues; /* for POP: number of consumers that share a queue; 0: all */
};
int rmq_set_consume_mode(struct rmq_client *c, const char *address, const struct rmq_consume_mode *m, struct err *err);

/* RMQ_POPS_NOW: Java's and older brokers know only of pops that wait right now, and do not move retries. */
enum rmq_reading { RMQ_PULLS, RMQ_POPS_NOW, RMQ_POPS, RMQ_POPS_IN_ORDER };
/* Tells how the group reads the topic at one broker. *moves_retries: the broker moves them to where the group reads. */
int rmq_group_reading(struct rmq_client *c, const char *address, struct str group, struct str topic,
                      enum rmq_reading *out, bool *moves_retries, struct err *err);

/* Returns the brokers that have the group's retry topic. */
int rmq_group_brokers(struct rmq_client *c, struct str group, struct rmq_brokers *out, struct err *err);
/* Return "%RETRY%group" and "%DLQ%group". */
struct str rmq_retry_topic(struct rmq_client *c, struct str group);
struct str rmq_dead_letter_topic(struct rmq_client *c, struct str group);

/* Reports claims on consume.rate to a broker, or asks for its own (consume_rates_claims). Returns NULL with err. */
const struct json *rmq_rate_claims(struct rmq_client *c, const char *address, struct str request, struct err *err);

#endif
