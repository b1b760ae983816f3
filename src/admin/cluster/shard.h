/*
 * What addShard and removeShard share (docs/adr/0034). They talk to a shard through its own controllers, since the name
 * servers know its brokers only while it is admitted. Main thread only; the functions block. Texts are in the arena of the
 * command's client.
 */
#ifndef CROCKET_ADMIN_CLUSTER_SHARD_H
#define CROCKET_ADMIN_CLUSTER_SHARD_H

#include "admin/admin_int.h"
#include "client/admin/controller.h"
#include "client/admin/shards.h"

struct shard_change {
    struct admin *a;
    struct shard_entry entry;
    struct str controllers; /* "a:1;b:2" */
    /* Set by shard_find_masters. */
    int64_t id;                /* that the controllers report */
    struct rmq_copies *groups; /* each has a master */
    size_t count, machines;
    struct str brokers; /* the names of the groups, "a,b,c" */
};

#define OPT_SHARD_TIMEOUT NULL, "timeout", "SECONDS", false, "seconds to wait for the shard's machines (default 120)"

const char *shard_text(const struct shard_change *s, struct str text);
/* Repeats a step until it succeeds, for --timeout seconds at most. EINVAL and a refused login end the wait at once.
 * During a removal, this and shard_set_state fail if addShard has made the shard active again. */
int shard_await(struct shard_change *s, int (*step)(struct shard_change *s, struct err *err), struct err *err);
int shard_find_masters(struct shard_change *s, struct err *err);
int shard_set_state(struct shard_change *s, enum shard_state state, struct err *err);
/* Sets a key on all replicas in sync. Their machines pass it on to the others. */
int shard_set_key(struct shard_change *s, const char *key, const char *value, struct err *err);
/* Makes the shard's brokers refuse all sends, or accept them again. */
int shard_refuse_sends(struct shard_change *s, bool refuses, struct err *err);
/* Counts the topics of users at the shard's masters. *first is one of them. */
int shard_count_topics(struct shard_change *s, size_t *count, struct str *first, struct err *err);

/* ---- shard_topics.c ---- */

/* Gives a new shard its part of the topics. */
int shard_take_topics(struct shard_change *s, const struct rmq_shards *all, struct err *err);

/* ---- shard_restored.c ---- */

/* Gives a restored shard the changes of topics that the cluster has made since the backup. Can be repeated. */
int shard_catch_up(struct shard_change *s, struct err *err);

/* ---- shard_risks.c ---- */

/* Fails without --accept-risks if groups that broadcast, or seem to, have read from the shard. */
int shard_check_broadcasters(struct shard_change *s, struct err *err);
/* Warns of the deleted topics in the shard's trash. */
int shard_warn_of_trash(struct shard_change *s, struct err *err);

/* ---- shard_settings.c ---- */

/* Fails if a setting of the shard differs from the cluster's, and shard_give_keys would not fix it. model: a master of the
 * first machines; peers: their name servers. */
int shard_check_settings(struct shard_change *s, const char *model, struct str peers, struct err *err);
int shard_give_keys(struct shard_change *s, const char *model, struct err *err);
/* Gives the shard the users, permissions and groups of the model. */
int shard_give_tables(struct shard_change *s, const char *model, struct err *err);

#endif
