/*
 * The servers of a cluster that migrates from Java's software to Crocket or back, in the order of their replacement:
 * the slaves of each group, then its master; name servers last, or first on the way back. Ownership: fleet_free
 * releases what fleet_look allocated, even after an error. Main thread only.
 */
#ifndef CROCKET_CLI_MIGRATE_FLEET_H
#define CROCKET_CLI_MIGRATE_FLEET_H

#include "client/admin/exposure.h"
#include "client/admin/look.h"

struct fleet_server {
    const struct look *look;
    bool is_namesrv, is_master;
    bool elected; /* controllers elect the master of the server's group */
    bool changed; /* already runs the software to which the cluster migrates */
};

struct fleet {
    struct looks namesrvs, brokers;
    struct fleet_server *servers;
    size_t count, changed;
    size_t masters; /* masters that accept messages */
    bool back;      /* whether the cluster returns to Java's servers */
};

/* Cluster to migrate, and the direction. */
struct aim {
    struct rmq_client *client; /* client with the addresses of all name servers */
    const char *cluster;       /* name of the cluster; NULL if the name servers know only one */
    bool back;                 /* whether the cluster returns to Java's servers */
};

/* Returns whether the server answers a small request. fleet_look would cost each of Java's brokers a second of CPU
 * time. */
bool server_answers(const char *address, bool is_namesrv);
/* Reads the state of all servers. Returns -1 with err if one does not answer, or refuses to show its configuration. */
int fleet_look(struct fleet *f, const struct aim *aim, struct err *err);
void fleet_free(struct fleet *f);

/* Checks that each group has a master, and that each slave has all messages of its master; slaves get some seconds to
 * catch up. err->code is ENODATA if a master lacks messages that a slave has: another attempt would fail, too. */
int fleet_in_sync(const struct fleet *f, struct err *err);

/* ---- fleet_rules.c: functions that use the state of fleet_look and send no requests ---- */

/* Checks that the fleet has `servers` servers. The operator has to give this number, as name servers forget brokers
 * that are down. */
int fleet_is_whole(const struct fleet *f, size_t servers, struct err *err);
/* Returns the next server to replace, or NULL if all are replaced. */
const struct fleet_server *fleet_next(const struct fleet *f);
const struct fleet_server *fleet_find(const struct fleet *f, const char *address);
struct look *fleet_master(const struct fleet *f, struct str group);
bool fleet_has_slave(const struct fleet *f, struct str group);
/* Returns whether controllers can make another broker the master before the server is replaced. */
bool fleet_can_switch(const struct fleet *f, const struct fleet_server *s);

/* Returns whether producers may use this broker: it is a master with write permission. */
bool takes_messages(const struct look *broker);
/* Returns whether sends to the server's broker group fail while it is being replaced: it is the master, or too few
 * replicas would remain. */
bool fleet_needs(const struct fleet *f, const struct fleet_server *s);
/* Returns whether producers can use other broker groups while the server is being replaced. */
bool fleet_has_others(const struct fleet *f, const struct fleet_server *s);
/* Returns whether a replacement would lose the broker's users, as Java's brokers and Crocket store them differently. */
bool fleet_loses_users(const struct fleet *f, const struct fleet_server *s);

int64_t log_end(const struct look *broker); /* returns the end of the broker's commit log; -1: unknown */
/* Formats a server as "broker-a 1 (192.0.2.10:10911)". */
const char *server_text(const struct fleet_server *s, char out[256]);

#endif
