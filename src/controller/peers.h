/* Controllers of a group, read from controllerDLegerPeers. A plain value. Thread-safe. */
#ifndef CROCKET_CONTROLLER_PEERS_H
#define CROCKET_CONTROLLER_PEERS_H

#include "base/buf.h"
#include "controller/controller_conf.h"
#include "raft/group.h"

struct controller_peers {
    size_t count, self;
    struct controller_peer {
        char id[64];
        char address[256]; /* "host:port" */
        uint16_t port;
    } list[RAFT_GROUP_MAX];
};

int peers_read(struct controller_peers *out, const struct controller_conf *conf, struct err *err);
/* These return the index of a controller, or -1. */
int peers_find_id(const struct controller_peers *p, struct str id);
int peers_find_address(const struct controller_peers *p, struct str address);
void peers_swap_addresses(struct controller_peers *p, size_t a, size_t b);
/* Converts jRaftInitConf and the keys that belong to it to the format of controllerDLegerPeers and
 * controllerDLegerSelfId, each with a NUL. */
int peers_from_jraft(const struct controller_conf *conf, struct buf *peers, struct buf *self, struct err *err);

#endif
