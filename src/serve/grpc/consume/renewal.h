/*
 * Automatic renewal: the server extends the invisible time of a message as long as its consumer lives and has not
 * acknowledged it. The client keeps its first handle; the valid one is stored here. README.md describes what happens to
 * a message whose consumer is gone.
 *
 * Ownership: the gRPC port creates and frees struct renewal. Threads: the functions may be called on any thread.
 */
#ifndef CROCKET_SERVE_GRPC_RENEWAL_H
#define CROCKET_SERVE_GRPC_RENEWAL_H

#include "serve/backend/delivery.h"
#include "serve/grpc/face_int.h"

struct client_break;
struct renewal;

struct renewal *renewal_new(struct grpc_face *f);
void renewal_free(struct renewal *r);
void renewal_start(struct renewal *r); /* call it before the event loops run */
/* Renews ordered and lite messages a last time, since any server takes their handles. Blocks; the loops have to run. */
void renewal_stop(struct renewal *r);
/* For struct sdk_port. */
int64_t renewal_longest_ms(void *face);
void renewal_master_hears(void *face, struct str client_id);

/* Starts to renew a message that is sent to a client on `stream`. attempt: number of the delivery, counted from 1. */
void renewal_add(struct renewal *r, struct str client_id, struct net_ref stream, int32_t attempt,
                 const struct receipt *m);
/* Stops renewing a message, because its consumer acknowledges it (`done`) or changes its invisible time. *m becomes the
 * newest receipt. It is remembered until it is visible again, in case the request fails and the consumer repeats it.
 * Only an acknowledgement within the limit of renewals keeps m->renew_ms. */
void renewal_take(struct renewal *r, bool done, struct receipt *m);
/* Forgets a message after its consumer has acknowledged it or changed its invisible time. */
void renewal_done(struct renewal *r, const struct receipt *m);
/* Records that a client's connection broke, so that messages sent shortly before may not have arrived. */
void renewal_client_away(struct renewal *r, struct str client_id, const struct client_break *b);
/* Makes the messages of a client that has left visible to other consumers. */
void renewal_client_gone(struct renewal *r, struct str client_id);

#endif
