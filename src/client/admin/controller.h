/* Requests to controllers (replica groups, elections) and for the epochs of a broker. Memory, errors and threads as in
 * client.h. */
#ifndef CROCKET_CLIENT_ADMIN_CONTROLLER_H
#define CROCKET_CLIENT_ADMIN_CONTROLLER_H

#include "client/client.h"
#include "model/health.h"
#include "model/machine_state.h"
#include "model/pace.h"

struct rmq_controllers {
    /* Group of the controllers and its leader; null views if there is no leader. */
    struct str group, leader_id, leader_address;
    struct str peers; /* all controllers, "n0:host:port;n1:..." */
    struct machine_state machine;
};
int rmq_controllers(struct rmq_client *c, const char *address, struct rmq_controllers *out, struct err *err);

/* Returns the controller's configuration as lines of key=value. */
int rmq_controller_config(struct rmq_client *c, const char *address, struct str *out, struct err *err);
int rmq_update_controller_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                                 struct err *err);

/* ---- requests to the leader; any controller's address works ---- */

struct rmq_copy {
    struct str broker_name, address;
    int64_t id;
    bool alive, in_sync;
    struct str slow; /* why the replica is slow; a null view if it is not */
    enum pace_part slow_part;
    enum health health; /* by its last heartbeat; HEALTH_UNKNOWN also if it is not alive */
    struct str disk;    /* folders to which it cannot write; a null view if it can */
    int64_t lacks_ms;   /* how long it has not been in sync; INT64_MAX: the controller does not say */
};
struct rmq_copies {
    struct str broker_name, master_address; /* master_address: null if there is no master */
    int64_t master_id;                      /* id of the master; -1: none */
    int32_t master_epoch, in_sync_epoch;
    struct rmq_copy *items; /* replicas; those in sync come first */
    size_t count, in_sync_count;
};
/* Returns whether r is the old entry of a broker that registered again with a new id, after it lost its data
 * directory. This is a guess by the address, which two disks may also have swapped. */
bool replica_is_replaced(const struct rmq_copies *set, const struct rmq_copy *r);
/* Returns the replica groups with these broker names. Unknown names are left out. */
int rmq_copies(struct rmq_client *c, const char *address, const struct str *names, size_t name_count,
               struct rmq_copies **out, size_t *count, struct err *err);
/* Makes this broker the master of its group. */
int rmq_elect_master(struct rmq_client *c, const char *address, struct str cluster, struct str broker_name, int64_t id,
                     struct rmq_copies *out, struct err *err);
/* Removes replicas from the controllers' tables: those with ids "1;2", or the whole group if ids is null. living:
 * removes running replicas, too. */
int rmq_clean_copies(struct rmq_client *c, const char *address, struct str cluster, struct str broker_name,
                     struct str ids, bool living, struct err *err);

/* ---- requests to a broker ---- */

struct rmq_epochs {
    struct str cluster, broker_name;
    int64_t broker_id;
    struct rmq_epoch {
        int64_t epoch, start, end;
    } * items;
    size_t count;
};
int rmq_broker_epochs(struct rmq_client *c, const char *address, struct rmq_epochs *out, struct err *err);

#endif
