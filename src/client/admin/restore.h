/* Brings an item back from the trash on all brokers that have it. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_RESTORE_H
#define CROCKET_CLIENT_ADMIN_RESTORE_H

#include "client/admin/trash.h"
#include "client/route.h"

/* Lists masters and replicas, as each has its own trash. cluster empty: those of all clusters. */
int rmq_all_replicas(struct rmq_client *c, struct str cluster, struct rmq_brokers *out, struct err *err);

/* What one master has restored. */
struct rmq_restore_step {
    struct rmq_broker master;
    const struct rmq_trash_item *item;
    struct rmq_restored counts;
    struct str earlier;  /* the id of an earlier deletion of the topic, which stays in the trash; empty: none */
    struct err unpinned; /* why the queues of an ordered topic are not pinned everywhere; empty text: they are */
};

struct rmq_restore {
    struct str id, topic; /* choose the item; of several deletions of a topic the last one */
    struct str as;        /* a new topic that gets copies of the messages; empty: the topic itself comes back */
    bool skips_missing;
    void (*done)(void *arg, const struct rmq_restore_step *step);
    void *arg;
};

/* Changes nothing unless a topic can come back on all brokers. ENOENT: no trash has the item. */
int rmq_restore(struct rmq_client *c, const struct rmq_restore *r, struct rmq_brokers all, struct err *err);

#endif
