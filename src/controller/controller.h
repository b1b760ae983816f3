/*
 * The controller: it knows which brokers are replicas of each other, notices when a master has failed and elects the
 * next one. Several controllers keep the same state (raft/group.h); one of them leads and answers.
 *
 * The controller knows no protocol. serve/remoting/controller/face.h opens the port, passes on requests, heartbeats,
 * closed connections and messages of other controllers, and implements struct controller_link.
 *
 * Ownership: arguments are copied if they are needed later. All functions are called on one event loop; create the
 * controller before it runs, and free it afterwards.
 */
#ifndef CROCKET_CONTROLLER_CONTROLLER_H
#define CROCKET_CONTROLLER_CONTROLLER_H

#include "base/conf/properties.h"
#include "controller/aside.h"
#include "controller/controller_conf.h"
#include "controller/decide.h"
#include "controller/peers.h"

struct controller;

struct controller_link {
    void *arg;
    /* Sends a message to the controller with that number in struct controller_peers. */
    void (*send)(void *arg, size_t peer, struct str message);
    /* Tells a broker that its group has a new master, or none. */
    void (*role_changed)(void *arg, struct str broker_address, const struct replica_set *set);
};

/* Receives the answer to a request. set: the current state of the broker name, NULL if the broker name is unknown.
 * no->code is REFUSED_NOT on success. Both are valid during the call. */
typedef void (*controller_answer)(void *arg, const struct replica_set *set, const struct refusal *no);

/* Creates a controller. Returns NULL with err if that fails. */
struct controller *controller_create(const struct controller_conf *conf, const struct controller_link *link,
                                     struct err *err);
/* Stops electing masters: connections that end during the shutdown do not mean that a broker failed. */
void controller_stop(struct controller *c);
void controller_free(struct controller *c);

/* Handles a request. `answer` is called during the call, or once a majority of the controllers has stored the
 * change. */
void controller_ask(struct controller *c, const struct controller_request *rq, controller_answer answer, void *arg);
/* Returns the epoch in which this leader confirms the sender as master, or 0. */
int32_t controller_heartbeat(struct controller *c, struct str name, int64_t id, const struct live_broker *b);
/* Lists the brokers of a group that should leave its in-sync set, as "1;3;": the slow ones (aside.h), and the replicas that
 * cannot write. Returns whether this controller leads. */
bool controller_burdens(const struct controller *c, struct str name, struct buf *slow, struct buf *sick);
void controller_connection_lost(struct controller *c, struct net_ref conn);
/* Checks the cluster id of whoever sends a request, a heartbeat or a message. Call it first. */
bool controller_admits(const struct controller *c, int64_t cluster_id, struct refusal *no);
void controller_receive(struct controller *c, int64_t cluster_id, struct str message);

/* Returns when controller_tick is due (monotonic ms). The time can change with each call of another function. */
int64_t controller_due(const struct controller *c);
void controller_tick(struct controller *c);

/* ---- queries ---- */

const struct controller_conf *controller_conf(const struct controller *c);
int64_t controller_cluster_id(const struct controller *c); /* 0: none yet. Any thread */
const struct controller_peers *controller_peers(const struct controller *c);
/* Returns the leader's number in struct controller_peers, or -1 if unknown. */
int controller_leader(const struct controller *c);
bool controller_leads(const struct controller *c); /* returns whether this controller is certainly the leader */
const struct replica_set *controller_look(const struct controller *c, struct str name);
/* Returns the broker to which the master is going to move back; NO_BROKER: none. */
int64_t controller_home(const struct controller *c, const struct replica_set *s);
/* Returns whether a broker has registered an address on this host. */
bool controller_has_broker_at(const struct controller *c, struct str host);
/* Explains why a broker is slow, as a text for people; empty if it is not slow. Returns what it is slow at. */
enum pace_part controller_why_slow(const struct controller *c, struct str name, int64_t id, char out[ASIDE_TEXT]);
/* Returns a broker's health by its last heartbeat; NULL if it is gone, or does not report it. */
const struct health_report *controller_health(const struct controller *c, struct str name, int64_t id);
/* Returns for how many ms a broker has not been in sync; 0 also when its heartbeats have not told that yet. */
int64_t controller_lacks_ms(const struct controller *c, struct str name, int64_t id);
/* Returns whether a broker is alive. A broker that has not sent a heartbeat yet counts as alive while it may still send
 * one. */
bool controller_is_alive(const struct controller *c, const struct replica_set *s, int64_t id);

/* Changes the configuration: all values or none, saved to configStorePath. Unknown keys are skipped. */
bool controller_update_config(struct controller *c, const struct net_address *from, const struct properties *values,
                              struct refusal *no);

#endif
