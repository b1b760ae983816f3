/*
 * Remoting port of a controller, for brokers, tools and the other controllers. It has an event loop of its own.
 *
 * Ownership: controller_face_open creates a controller; controller_face_close frees it after controller_face_stop.
 * Threads: call the functions on the main thread.
 */
#ifndef CROCKET_SERVE_REMOTING_CONTROLLER_FACE_H
#define CROCKET_SERVE_REMOTING_CONTROLLER_FACE_H

#include "controller/machine.h"

struct controller_face;
struct founders;

/* Opens the port of this controller from controllerDLegerPeers, on the address `host`. founders: NULL if no login is required; they must outlive the port. */
int controller_face_open(struct controller_face **out, const struct controller_conf *conf,
                         const struct founders *founders, struct str host, struct err *err);
void controller_face_set_machine(struct controller_face *f, const struct controller_machine *m); /* before the start */
int controller_face_start(struct controller_face *f, struct err *err);
/* Returns the list of all controllers, with this one's position in it. The addresses of the others may change. */
const struct controller_peers *controller_face_peers(const struct controller_face *f);
/* Returns this controller's role for metrics: 0 if no leader is known, 2 if another controller is the leader, 3 if this
 * one is. Thread-safe. */
int controller_face_role(const struct controller_face *f);
int64_t controller_face_cluster_id(const struct controller_face *f); /* 0: none yet. Any thread */
/* Returns for how long this controller has known no leader, beyond the time of an election; or 0. Any thread. */
int64_t controller_face_cut_off_ms(const struct controller_face *f);
void controller_face_stop(struct controller_face *f); /* accepts NULL, like controller_face_close */
void controller_face_close(struct controller_face *f);

#endif
