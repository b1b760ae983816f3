/*
 * The broker's configuration at run time: reading, changing, and saving it in its file.
 * Threads: any but the loops, since a change writes a file. One change at a time, and none while the configuration is
 * printed.
 */
#ifndef CROCKET_BROKER_CONFIG_CONFIG_CHANGE_H
#define CROCKET_BROKER_CONFIG_CONFIG_CHANGE_H

#include "base/buf.h"
#include "broker/access/caller.h"
#include "model/data_version.h"

struct broker;
struct broker_options;
struct store_conf;

/* Appends all keys as key=value lines. *version: number of changes so far. */
bool config_print(struct broker *b, const struct caller *c, struct buf *out, struct data_version *version,
                  struct refusal *no);
/*
 * Changes keys. text: key=value lines, as in a .properties file. Either all lines are accepted or none: protected keys,
 * keys that RocketMQ does not have, invalid values and values that enable missing features are refused. *note gets, for
 * each key, whether its change takes effect now, after a restart, or never. for_cluster: with --peers all brokers get the
 * keys that spread.
 */
bool config_change(struct broker *b, const struct caller *c, struct str text, bool for_cluster, struct buf *note,
                   struct refusal *no);
bool config_spreads(struct str key);
/* Takes the keys that were set for the cluster on other brokers. b is NULL while the broker is closed. */
void config_take_settings(struct broker_options *o, struct broker *b);

/* Sets minInSyncReplicas to a majority of the replicas, or to 1 for fewer than three, unless an operator has set it. The
 * value is not saved. b is NULL while the broker is closed. */
void config_follow_group_size(struct store_conf *c, struct broker *b, int64_t replicas);

/* Returns whether the key's value must not appear in logs or in the history. Even HTTP headers for a metrics collector
 * can contain a token. */
bool config_may_be_secret(struct str key);

/* Functions named by AT_ONCE_BY in broker_conf.def; server is the struct broker. */
void config_permission_changed(void *server);
void config_registration_changed(void *server);
void config_quotas_changed(void *server);

#endif
