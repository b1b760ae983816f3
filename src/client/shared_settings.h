/* Requests about the settings that the machines of --peers share (docs/adr/0027). Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_SHARED_SETTINGS_H
#define CROCKET_CLIENT_SHARED_SETTINGS_H

#include "base/json/json.h"
#include "client/client.h"

/* Returns whether a server that has missed a change gets it by itself, from the others that have accepted it.
 * server: the address of a name server, or the name of a replica group for any of its brokers.
 * key: the configuration key; NULL for the key-value table. */
bool rmq_will_deliver(struct rmq_client *c, struct str server, const char *key);
/* Returns why the machine of this name server may lack settings; empty if it has them, or does not tell.
 * *ignored_lines: which values of its configuration file are not in effect, unless a broker reports them. */
struct str rmq_settings_trouble(struct rmq_client *c, const char *namesrv, struct str *ignored_lines);
/* Returns whether that machine ignores the key's line in its configuration file, or runs a release that does not tell. False if
 * it does not respond. */
bool rmq_may_ignore_line(struct rmq_client *c, const char *namesrv, const char *key);
/* Like rmq_update_broker_config, for a key that is meant for all brokers. Only those of --peers pass it on, so the caller
 * still sends it to each. */
int rmq_update_cluster_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                              struct str *note, struct err *err);
/* Fetches the changes of another machine after its sequence number `known`. self and own: the address and sequence number
 * of the caller. Returns NULL with err. */
const struct json *rmq_shared_settings(struct rmq_client *c, const char *namesrv, const char *self, int64_t own,
                                       int64_t known, struct err *err);

#endif
