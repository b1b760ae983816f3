/*
 * Messages that a broker keeps because their topic's retention promises it, consumed or not (model/retention.h). Commands
 * that would end that promise refuse, unless they get DISCARD_RETAINED. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_RETAINED_H
#define CROCKET_CLIENT_ADMIN_RETAINED_H

#include "client/admin/topic.h"
#include "model/remains.h"
#include "model/retention.h"

struct rmq_retained {
    struct str topic;
    int64_t promised_ms; /* 0: the topic promises nothing */
    int64_t messages;
    int64_t last_ms; /* store time of the newest one; 0: unknown */
};

/* Lists the topics of a broker that promise more than least_ms: those of dead letters that have messages, and the others also
 * if they are empty, as producers may fill them at any moment. *topics: all of its topics. */
int rmq_retained_at(struct rmq_client *c, const char *address, int64_t least_ms, struct topic_config_wrapper *topics,
                    struct rmq_retained **out, size_t *count, struct err *err);
/* Records a topic's messages in the broker's discard journal, and deletes nothing. outside_log: only those that the
 * commit log no longer has. Older brokers cannot record them; that is a warning in the log. */
int rmq_give_up_retained(struct rmq_client *c, const char *address, struct str topic, bool outside_log,
                         struct err *err);

#endif
