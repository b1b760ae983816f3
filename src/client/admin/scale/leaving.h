/*
 * The end of a broker: what it still has (model/remains.h), and its closing. Only the broker counts and decides, so one of
 * RocketMQ or of a release before 0.7.0 cannot leave. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_SCALE_LEAVING_H
#define CROCKET_CLIENT_ADMIN_SCALE_LEAVING_H

#include "client/admin/broker.h"
#include "client/route.h"
#include "model/remains.h"

struct rmq_remains {
    struct remains counts;
    struct str *broadcasters; /* of a topic: the groups that broadcast it now */
    size_t broadcaster_count;
};
/* Has a master count a topic, or everything if that is null. Fails with ENOTSUP if it cannot count at all, and with SYSTEM_BUSY
 * if it cannot now. */
int rmq_remains(struct rmq_client *c, const struct rmq_broker *master, struct str topic, struct rmq_remains *out,
                struct err *err);
/* Sets *err to "BROKER has ...", with EBUSY for a kind that ends by itself, and otherwise with ENOTSUP. Returns -1. */
int rmq_remains_fail(struct str broker, const struct remains *r, enum remains_kind kind, struct err *err);

/* Asks closed masters for the last count and their decision. The masters that stay record what was given up. */
int rmq_let_go(struct rmq_client *c, const struct rmq_brokers *closed, struct remains_consent consent, struct err *err);

/* Fails with EBUSY if topics still need the broker: those created during a drain, static ones, and paused ones. */
int rmq_check_no_topics(struct rmq_client *c, const struct rmq_broker *master, struct err *err);
/* Closes a drained replica group, and lets it go. If anything holds it, it fails, and the group is as open as before. */
int rmq_retire_broker(struct rmq_client *c, const struct rmq_broker *master, struct remains_consent consent,
                      struct err *err);
bool rmq_is_retired(struct rmq_client *c, const char *master); /* false if the broker does not tell */
/* Both fail with EAGAIN unless all replicas of the group run. leaving: a host that may be down, or null.
 * The first closes a group as for its retirement, but counts nothing. The second lets it accept messages again. */
int rmq_close_broker(struct rmq_client *c, struct str name, struct str leaving, struct err *err);
int rmq_open_again(struct rmq_client *c, struct str name, struct str leaving, struct err *err);

#endif
