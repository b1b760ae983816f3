/*
 * The pinned lists of ordered topics (model/pinned_list.h), which RocketMQ calls the order configuration. Tools change a
 * list only through this file, which warns whenever keys move. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_PINNED_H
#define CROCKET_CLIENT_ADMIN_PINNED_H

#include "client/client.h"
#include "model/pinned_list.h"
#include "model/topic_config.h"

/* Both read the list. If the topic has none, the first fails, and the second sets *out to the empty string. */
int rmq_order_conf(struct rmq_client *c, struct str topic, struct str *out, struct err *err);
int rmq_pinned(struct rmq_client *c, struct str topic, struct str *out, struct err *err);
/* Asks each name server: one may have missed an earlier attempt to remove the list. Null or blank: none has one. */
struct str rmq_pinned_anywhere(struct rmq_client *c, struct str topic);

/* Removes brokers that the cluster no longer has from *list, as producers fail for their keys. Where the name server cannot
 * tell them from those that are away, only if is_asked. */
int pinned_without_former(struct rmq_client *c, struct str *list, bool is_asked, struct err *err);
/* Returns the list with this broker's write queues; null if out of memory. adds: also if the list lacks the broker. Only
 * `scale` changes the list of a topic that it has moved. */
struct str pinned_with(struct arena *a, struct str list, struct str broker, const struct topic_config *t, bool adds);

enum pinned_source {
    PINNED_COMPUTED,  /* from the topic's queues */
    PINNED_BY_HAND,   /* the user has written the list */
    PINNED_ANNOUNCED, /* the caller has warned that keys move, or knows that no producer gets the list */
};
/* Both change the list on all name servers. An empty list is removed. */
int rmq_change_pinned(struct rmq_client *c, struct str topic, const struct pinned_event *e, struct err *err);
int rmq_set_pinned(struct rmq_client *c, struct str topic, struct str list, enum pinned_source source, struct err *err);
/* Removes the list of a topic that is deleted in a cluster (NULL: in all), except for the brokers of other clusters. */
int rmq_unpin(struct rmq_client *c, const char *cluster, struct str topic, struct err *err);
/* Gives an ordered topic that is restored at a broker the list that it had. Java's and older name servers do not keep that,
 * so the broker is added, if its name is known. */
int rmq_pin_restored(struct rmq_client *c, struct str broker, const struct topic_config *t, struct err *err);

/* Of one name server. A null list removes it. */
int rmq_all_pinned(struct rmq_client *c, const char *address, struct kv_table *out, struct err *err);
int rmq_set_pinned_at(struct rmq_client *c, const char *address, struct str topic, struct str list, struct err *err);

#endif
