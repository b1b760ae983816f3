/* Purges of topics. Only Crocket's brokers serve them. */
#ifndef CROCKET_CLIENT_ADMIN_PURGE_H
#define CROCKET_CLIENT_ADMIN_PURGE_H

#include "client/route.h"
#include "model/topic_retention.h"

/* Purges a topic on one master. only_counts: changes nothing, and tells what it would do. */
int rmq_purge_at(struct rmq_client *c, const char *address, const struct purge_order *order, bool only_counts,
                 struct purge_counts *out, struct err *err);
/* Purges it on all its brokers, and adds up their counts. Changes nothing unless each of them can count. *brokers: those
 * that have done it, also after an error. */
int rmq_purge_topic(struct rmq_client *c, const struct purge_order *order, struct rmq_brokers *brokers,
                    struct purge_counts *out, struct err *err);

#endif
