/* Requests to name servers: state and configuration. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_NAMESRV_H
#define CROCKET_CLIENT_ADMIN_NAMESRV_H

#include "client/members.h"
#include "model/route.h"

/* Returns the client's name servers one by one, then NULL. *rest starts as c->namesrv. Each is valid until the
 * next call. Nothing is allocated, so that the list cannot end early. */
const char *rmq_next_namesrv(struct rmq_client *c, struct str *rest);

/* Tells all name servers why this broker runs, but cannot open its ports. Ignores name servers that do not answer. */
void rmq_tell_trouble(struct rmq_client *c, struct str cluster, struct str shard, const struct gone_broker *self);
int rmq_forget_gone_broker(struct rmq_client *c, const char *address, const struct gone_broker *b, struct err *err);

/* Returns the configuration as lines of key=value. */
int rmq_namesrv_config(struct rmq_client *c, const char *address, struct str *out, struct err *err);
/* Changes a setting. *note says when the change takes effect; Java's name servers leave it empty. */
int rmq_update_namesrv_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                              struct str *note, struct err *err);

/* The functions below change all name servers that respond, and name the others (change.h). */
int rmq_put_kv(struct rmq_client *c, const char *space, struct str key, struct str value, struct err *err);
int rmq_delete_kv(struct rmq_client *c, const char *space, struct str key, struct err *err);
int rmq_delete_route(struct rmq_client *c, const char *cluster, struct str topic, struct err *err);
int rmq_get_kv(struct rmq_client *c, const char *space, struct str key, struct str *out,
               struct err *err); /* returns the value of the first name server that answers */

/* Sets the queues of several brokers in a topic's route at once, so that clients see the whole change at the same time.
 * The brokers have to register the same queues afterwards, or they undo the change. */
int rmq_set_route(struct rmq_client *c, struct str topic, const struct queue_data *queues, size_t count,
                  struct err *err);

/* Sets whether clients may send to a broker, in the routes of one name server. *topics: number of the broker's
 * topics. */
int rmq_set_write_perm(struct rmq_client *c, const char *address, struct str broker_name, bool writable,
                       int32_t *topics, struct err *err);

#endif
