/*
 * What a broker under a controller remembers beside its id: its cluster, at the end of the file brokerIdentity, and
 * which part of its log must not be cut, in brokerIdentity-cluster. Without brokerIdentity it is a new member, and forgets
 * both.
 *
 * Ownership: embedded in struct broker_server. Any thread; functions with an err may block.
 */
#ifndef CROCKET_SERVE_HA_MEMBERSHIP_H
#define CROCKET_SERVE_HA_MEMBERSHIP_H

#include "base/arena.h"
#include "base/err.h"
#include "os/fs.h"
#include <pthread.h>
#include <stdatomic.h>

struct membership {
    char identity[FS_PATH_SIZE]; /* path of brokerIdentity */
    pthread_mutex_t lock;        /* held by changes; the members below are what the file has */
    _Atomic int64_t cluster_id;
    _Atomic int64_t acknowledged; /* log offset up to which all in-sync replicas had the log */
    _Atomic int64_t status_end;   /* see unconfirmed_status_end */
    /* The log comes from elsewhere, such as a backup, and no master of this group has continued it yet. */
    atomic_bool unverified;
    atomic_bool lacks; /* member.lacks, which another restart must not clear */
};

/* The file brokerIdentity: CLUSTER#NAME#ID, and then #CLUSTER-ID, which Java and older releases ignore. */
struct identity_file {
    struct str cluster, name;
    int64_t id, cluster_id;
};
/* These two return a negative errno value, -EILSEQ for a damaged file. configured: storePathBrokerIdentity, or NULL. */
int identity_file_path(char out[FS_PATH_SIZE], const char *configured, const char *root);
int identity_file_read(struct arena *arena, const char *path, struct identity_file *out);
int identity_file_set_cluster(const char *path, int64_t cluster_id, struct err *err);

void membership_init(struct membership *m);
void membership_free(struct membership *m);
/* identity: value of storePathBrokerIdentity, or NULL. */
int membership_load(struct membership *m, const char *identity, const char *root, struct err *err);
/* Records that the broker becomes a new member. Call before it applies for an id. */
int membership_begin(struct membership *m, struct err *err);
int membership_join(struct membership *m, int64_t cluster_id, struct err *err); /* if it has no cluster id yet */
int membership_verify(struct membership *m, struct err *err);
int membership_set_acknowledged(struct membership *m, int64_t offset, struct err *err);
int membership_set_status_end(struct membership *m, int64_t offset, struct err *err);
int membership_set_lacks(struct membership *m, bool lacks, struct err *err);
/* Call when the store has opened, as the log may have lost its end. */
int membership_fit_to_log(struct membership *m, int64_t begin, int64_t end, struct err *err);

#endif
