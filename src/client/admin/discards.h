/* Calls for the discard journal of a broker. Results are in the client's arena. */
#ifndef CROCKET_CLIENT_ADMIN_DISCARDS_H
#define CROCKET_CLIENT_ADMIN_DISCARDS_H

#include "client/client.h"
#include "model/discard.h"

struct rmq_discards {
    struct discard_record *items;
    size_t count;
};

/* Reads the whole journal. A broker without one (Java's, an older release) fails with
 * RMQ_UNSUPPORTED. */
int rmq_discards(struct rmq_client *c, const char *address, struct rmq_discards *out, struct err *err);
/* Reads the records of a topic since it was last created. That needs no permission for the cluster. */
int rmq_topic_discards(struct rmq_client *c, const char *address, struct str topic, struct rmq_discards *out,
                       struct err *err);
/* Acknowledges the findings up to a version, of one topic or (null) of all. *count: how many there were. */
int rmq_acknowledge_discards(struct rmq_client *c, const char *address, int64_t version, struct str topic,
                             int64_t *count, struct err *err);
struct rmq_recheck {
    int64_t checked, lost; /* given-up half messages that were put back; that have expired or are damaged */
    int64_t stalled;       /* open transactions that waited for their hourly check */
};
/* Has a master ask producers again about all transactions that it has given up, or checks only hourly. */
int rmq_recheck_transactions(struct rmq_client *c, const char *address, struct rmq_recheck *out, struct err *err);
struct rmq_redelivery {
    int64_t stored, unreadable, refused; /* see broker/admin/redeliver.h */
};
/* Has a master deliver the damaged messages of its journal that it can read now. */
int rmq_redeliver_damaged(struct rmq_client *c, const char *address, struct rmq_redelivery *out, struct err *err);
/* Gives a master the changes of a slave's journal. */
int rmq_merge_discards(struct rmq_client *c, const char *address, struct str changes, struct err *err);

#endif
