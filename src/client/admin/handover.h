/* Hand-overs in groups with handover=calm, and retired consumers. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_HANDOVER_H
#define CROCKET_CLIENT_HANDOVER_H

#include "client/client.h"
#include "model/handover.h"

/* Gets a broker's state, into the arena `a`. err->code is ENOTSUP if the broker is Java's or an older one. */
int rmq_handover(struct rmq_client *c, const char *address, struct str group, struct arena *a,
                 struct handover_state *out, struct err *err);
/* Does the same for several groups in one request; `out` has room for n states. */
int rmq_handovers(struct rmq_client *c, const char *address, const struct str *groups, size_t n, struct arena *a,
                  struct handover_state *out, struct err *err);
/* Retires a consumer on one broker, or ends that. It lasts only if all of rmq_group_brokers are told within 3 s. */
int rmq_retire(struct rmq_client *c, const char *address, struct str group, struct str client_id, bool undo,
               struct err *err);

#endif
