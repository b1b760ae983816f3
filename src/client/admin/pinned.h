/*
 * Pinned queues of ordered topics, "broker:queues;broker:queues", which RocketMQ calls the order configuration. Producers
 * choose among them by key, so each change moves keys. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_PINNED_H
#define CROCKET_CLIENT_ADMIN_PINNED_H

#include "client/client.h"
#include "model/pinned_list.h"
#include "model/topic_config.h"

/* Sets *out to the empty string if the topic has none. */
int rmq_pinned(struct rmq_client *c, struct str topic, struct str *out, struct err *err);
/* Asks each name server: one may have missed an earlier attempt to remove them. Null or blank: none has any. */
struct str rmq_pinned_anywhere(struct rmq_client *c, struct str topic);
/* The same for those that the topic had at its last deletion. */
struct str rmq_pinned_at_deletion(struct rmq_client *c, struct str topic);
/* Removes brokers that the cluster no longer has from *list, as producers fail for their keys. Where the name server cannot
 * tell them from those that are away, only if is_asked. */
int pinned_without_former(struct rmq_client *c, struct str *list, bool is_asked, struct err *err);
/* Returns the list with this broker's write queues, and all other entries as they are; NULL if out of memory. adds: also
 * if the list lacks the broker. Only `scale` changes the list of a topic that it has moved. */
const char *pinned_with(struct arena *a, struct str list, struct str broker, const struct topic_config *t, bool adds);
/* Returns the list without this broker; null if out of memory. */
struct str pinned_without(struct arena *a, struct str list, struct str broker);
int32_t pinned_queues_of(struct str list, struct str broker); /* 0: it is not in the list */
/* Removes the list of a topic that is deleted in a cluster (NULL: in all), except for the brokers of other clusters. */
int rmq_unpin(struct rmq_client *c, const char *cluster, struct str topic, struct err *err);
/* Gives an ordered topic that is restored at a broker the list that it had. Java's and older name servers do not keep that,
 * so the broker is added, if its name is known. */
int rmq_pin_restored(struct rmq_client *c, struct str broker, const struct topic_config *t, struct err *err);

/* Of one name server. A null list removes it. */
int rmq_all_pinned(struct rmq_client *c, const char *address, struct kv_table *out, struct err *err);
int rmq_set_pinned_at(struct rmq_client *c, const char *address, struct str topic, struct str list, struct err *err);

#endif
