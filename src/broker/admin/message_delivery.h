/* Collects what the broker knows of the delivery of one message to one group, for "crocket where". May block. */
#ifndef CROCKET_BROKER_ADMIN_MESSAGE_DELIVERY_H
#define CROCKET_BROKER_ADMIN_MESSAGE_DELIVERY_H

#include "broker/access/caller.h"
#include "model/delivery.h"

struct broker;
struct cq;
struct msg_view;

struct delivery_args {
    struct str group, topic; /* topic: also a retry topic or a light message queue */
    int32_t queue_id;
    int64_t offset;
};

bool message_delivery(struct broker *b, const struct caller *c, const struct delivery_args *args, struct arena *a,
                      struct delivery_facts *out, struct refusal *no);
/* Returns whether the group's filter keeps a message of the queue from its consumers. */
bool message_is_excluded(struct broker *b, struct str group, struct cq *q, const struct msg_view *v, struct arena *a);

#endif
