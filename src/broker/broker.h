/*
 * The broker role: accepts messages, serves consumers, keeps topics, subscription groups and consumer offsets. This
 * header is for the program that starts the role; the broker's own files use broker_int.h.
 *
 * Ownership: broker_create returns a broker that the caller ends with broker_drain and broker_free. Threads: create,
 * start, stop and free on the main thread; the event loops belong to the caller.
 */
#ifndef CROCKET_BROKER_BROKER_H
#define CROCKET_BROKER_BROKER_H

#include "base/err.h"
#include "broker/broker_conf.h"
#include "broker/role.h"
#include "net/conn.h"
#include "store/read/verdict.h"
#include "store/store_conf.h"

struct access; /* defined in access/access.h */
struct broker;
struct epochs;   /* defined in ha/epochs.h */
struct replicas; /* defined in ha/replicas.h */
struct store;
struct topic_manager;
struct group_manager;

struct majority {
    int64_t (*lost_ms)(void *arg); /* for how long this machine has been cut off from it; 0: it is not. May be NULL */
    void *arg;
};

struct broker_options {
    struct broker_conf *conf;           /* changed by admin commands; the caller frees it after broker_free */
    struct store_conf *store_conf;      /* changed by admin commands; the caller frees it after broker_free */
    const char *config_path;            /* .properties file where changes of the configuration are saved */
    const char *accounts_beside;        /* file given by -c, in whose folder plain_acl.yml is searched; NULL: none */
    const struct map *fixed;            /* keys that the command line sets, whatever config_path says; NULL: none */
    const struct conf_ignored *ignored; /* lines of the file given by -c whose values are not in effect */
    bool wants_grpc;                    /* grpcServerPort was set explicitly: do not start without that port */
    bool again;                         /* this process had the broker open before */
    /* Restore the log from tiered storage: this broker is the first master of a group whose members have all lost their
     * disks (broker_lacks_log). */
    bool restores;
    /* The process ends after broker_free, unless it opens the broker again. The memory of the queues is then not freed,
     * as that takes seconds for a million of them. */
    bool leaves_memory;
    struct majority majority; /* of the machines of --peers */
    bool has_home; /* the replica group (--peers) has a member with brokerElectionPriority=0, which founds the group */
    struct settings_target
        *settings; /* the broker in the table of its machine (settings/settings.h); NULL without --peers */
    /* Under a controller; they outlive the broker. NULL: none. */
    const _Atomic int64_t *cluster_id;
    struct master_lease *lease;
    /* Called after a failed sync instead of ending the process, for tests on a simulated disk. The test then ignores
     * what the broker does until it ends. NULL: end the process. */
    void (*fatal)(void *arg, const char *text);
    void *fatal_arg;
};

/* Opens the store and loads the configuration files. The protocol servers in serve/ then pass the requests of clients
 * to the broker. */
int broker_create(struct broker **out, const struct broker_options *options, struct net_pool *pool, struct err *err);
/* Sets the port that clients are told to use: it is stored in messages and registered with name servers. Call before
 * broker_start. */
int broker_set_address(struct broker *b, uint16_t port, struct err *err);
/* Starts the broker's threads. Call when the loops are running. */
int broker_start(struct broker *b, struct err *err);
/* Returns 1 if this broker has no messages although tiered storage has some of its group: all members lost their disks.
 * The first master must then be opened with broker_options.restores. Returns 0 if not, -1 with err after an error. Any
 * thread; blocks. */
int broker_lacks_log(struct broker *b, struct err *err);
/* Turns a slave into the master of this epoch. The broker then begins to deliver delayed messages. Call when
 * replication into its log has ended. Not on a loop. */
int broker_promote(struct broker *b, int32_t epoch, struct err *err);
/* Begins a new epoch when this master was elected again after a master of which it has not heard. Any thread. */
int broker_begin_epoch(struct broker *b, int32_t epoch, struct err *err);
/* Turns the master into a slave: stops accepting messages and waits until the replica with the id `next`, the next
 * master, has all of them. Waits timeout_ms at most for that. Returns false with err if the next master lacks
 * messages, or if something could not be started; the broker then has to be reopened. */
bool broker_demote(struct broker *b, int64_t next, int64_t timeout_ms, struct err *err);
/* Turns the master into a slave at once, because there is no successor to wait for. The broker has to be reopened. */
void broker_depose(struct broker *b);
/* Call before a slave serves consumers because it has no master. It reads the master's grants. An event loop must
 * not block, so there that is left to the housekeeping thread, and requests about grants are refused until then. */
void broker_serve_alone(struct broker *b);
/* Begins or ends the work of a slave that acts for its dead master (BROKER_ACTING). At the end it completes what it
 * delivers at the moment, for timeout_ms at most. Not on a loop. */
int broker_act(struct broker *b, bool acts, int64_t timeout_ms, struct err *err);
/* Returns whether the positions here are newer than the master's, because this slave has acted and the master has not
 * registered since. Any thread. */
bool broker_is_ahead(const struct broker *b);
/* Records whether this slave copies the log of a master at present. Any thread. */
void broker_follows(struct broker *b, bool follows);
bool broker_is_following(const struct broker *b);
/* Announces that this process will open the broker again. Call before broker_drain. */
void broker_comes_again(struct broker *b);
/* Waits until requests in progress are answered. Call after the protocol servers have stopped accepting connections,
 * while the event loops still run. */
void broker_drain(struct broker *b);
/* Saves everything, closes the store and frees the broker. Call after the event loops and the worker threads of the
 * protocol servers have stopped. */
void broker_free(struct broker *b);
/* Removes what a client registered over this connection, which is closed. Call on the connection's loop. */
void broker_conn_closed(struct broker *b, struct net_ref conn);
/* Makes the broker register soon with the name servers, with all its data. Their answers name the master. Any
 * thread. */
void broker_register_soon(const struct broker *b);
/* Reports the master of this slave, as a name server has it: its replication and its ordinary address. Any thread. */
void broker_master_is(const struct broker *b, struct str ha_address, struct str address);
/* Notes that the master leads the group again, and has taken over how far this slave has come. Any thread. */
void broker_master_leads(struct broker *b);
/* Reports the smallest id of the group's live brokers, each second; only with enableSlaveActingMaster. Any thread. */
void broker_group_is(const struct broker *b, int64_t smallest);
/* Reports that the dead master is back, and blocks until this slave has stopped to act for it. */
void broker_master_returns(const struct broker *b);
/* Reports that a controller has named another master. Any thread. */
void broker_role_changed(const struct broker *b);
const struct broker_conf *broker_configuration(const struct broker *b);
const struct store_conf *broker_store_configuration(const struct broker *b);
struct access *broker_access(const struct broker *b);
struct quotas *broker_quotas(const struct broker *b); /* struct quotas is defined in net/limits/limit_rates.h */
struct topic_manager *broker_topics(const struct broker *b);
struct group_manager *broker_groups(const struct broker *b);
struct net_pool *broker_pool(const struct broker *b);
struct store *broker_store(const struct broker *b);
struct replicas *broker_replicas(const struct broker *b);
const _Atomic int64_t *broker_cluster_id(const struct broker *b); /* never NULL; model/cluster_id.h */
struct epochs *broker_epochs(const struct broker *b);             /* returns NULL without a controller */
/* Returns the epoch of the newest message; 0 without a controller. */
int32_t broker_epoch(const struct broker *b);
uint16_t broker_port(const struct broker *b);
const char *broker_address(const struct broker *b); /* returns the registered address, host:port */
enum { BROKER_HA_ADDRESS = 96 };
/* Writes the address for slaves, host:port, and returns it. */
const char *broker_ha_address(const struct broker *b, char out[BROKER_HA_ADDRESS]);

#endif
