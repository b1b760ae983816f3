/*
 * The requests of a mirror for pending messages and offsets; broker/mirror explains them. Java's brokers and older releases
 * answer RMQ_UNSUPPORTED. Lists of topics are separated by commas. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_MIRROR_PENDING_H
#define CROCKET_CLIENT_ADMIN_MIRROR_PENDING_H

#include "client/client.h"
#include "message/pending.h"
#include "model/mirror_offsets.h"

struct rmq_pending_query {
    int32_t kinds; /* enum pending_kind */
    bool own;
    struct str topics;
    int64_t from, since_ms;
};
struct rmq_pending_page {
    struct str records; /* valid until the next request to this broker */
    int64_t next, now_ms;
    bool more;
};
int rmq_read_pending(struct rmq_client *c, const char *address, const struct rmq_pending_query *q,
                     struct rmq_pending_page *out, struct err *err);

struct rmq_pending_offer {
    int32_t kind;
    struct str group, records;
    bool dry_run; /* only asks; the bodies are not sent */
    bool resent;  /* the broker marks its copies of these dead letters */
};
/* *answers: an enum pending_answer for each record, valid until the next request to this broker. */
int rmq_offer_pending(struct rmq_client *c, const char *address, const struct rmq_pending_offer *o, struct str *answers,
                      struct err *err);
int rmq_release_halves(struct rmq_client *c, const char *address, struct str halves, struct err *err);

int rmq_mirror_offsets(struct rmq_client *c, const char *address, struct str topics, enum mirror_offsets_kind kind,
                       struct mirror_groups *out, struct err *err);
/* *kept: the groups that keep their own offsets, as "a,b". */
int rmq_set_mirror_offsets(struct rmq_client *c, const char *address, const struct mirror_position *all, size_t n,
                           struct str *kept, struct err *err);

#endif
