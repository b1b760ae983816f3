/* Purges of topics. Only Crocket's brokers serve them. */
#ifndef CROCKET_CLIENT_ADMIN_PURGE_H
#define CROCKET_CLIENT_ADMIN_PURGE_H

#include "client/route.h"
#include "model/topic_retention.h"

/* Purges a topic on one master. only_counts: changes nothing, and tells what it would do. */
int rmq_purge_at(struct rmq_client *c, const char *address, const struct purge_order *order, bool only_counts,
                 struct purge_counts *out, struct err *err);

/* Where the counts of a preview have ended. A broker that is not listed was not counted, and purges nothing. */
struct rmq_purge_limits {
    struct rmq_purge_limit {
        struct str broker;
        int64_t before_ms, log_end;
    } * items;
    size_t count;
};
/* limits: NULL if there was no preview. */
struct purge_order rmq_purge_order_for(const struct purge_order *order, const struct rmq_purge_limits *limits,
                                       struct str broker);
/* Purges it on all its brokers, and adds up their counts. Changes nothing unless each of them can count. *brokers: those
 * that have done it, also after an error. */
int rmq_purge_topic(struct rmq_client *c, const struct purge_order *order, const struct rmq_purge_limits *limits,
                    struct rmq_brokers *brokers, struct purge_counts *out, struct err *err);

#endif
