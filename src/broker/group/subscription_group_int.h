/* Internals of the group manager. Not for other modules. */
#ifndef CROCKET_BROKER_GROUP_SUBSCRIPTION_GROUP_INT_H
#define CROCKET_BROKER_GROUP_SUBSCRIPTION_GROUP_INT_H

#include "base/map.h"
#include "broker/group/subscription_group.h"
#include "broker/saved/saved_table.h"
#include <pthread.h>

struct group_entry {
    struct group g;
    struct change_mark mark;     /* Place in file.order; none for a deleted group with no forbidden topics. */
    struct group_config *config; /* Owned; protected by file.lock. NULL for a group that reads a light message queue. */
    unsigned decided;            /* Bits of enum group_decision; protected by file.lock. */
};

struct group_manager {
    struct saved_table file; /* subscriptionGroup.json; file.lock also protects the maps below */
    struct map entries;      /* name -> struct group_entry; deleted entries stay */
    struct map forbidden;    /* group -> struct map of topic -> bits of the forbidden permissions */
    bool lmq;
    struct map lmqs; /* name -> struct group_entry of %LMQ% groups, which are not saved; protected by lmq_lock */
    pthread_rwlock_t lmq_lock;
    pthread_mutex_t deciding; /* group_decisions.h; taken before file.lock */
    size_t live;
    const struct broker_conf *conf; /* may be NULL */
    _Atomic uint32_t withdrawn;
};

/* Returns the entry of a name; a new one counts as deleted. Call with the write lock held. NULL: out of memory. */
struct group_entry *group_entry_of(struct group_manager *m, struct str name);
/* Sets the group's configuration to a copy of c. Call with the write lock held. Returns NULL if out of memory. */
struct group_entry *group_entry_set(struct group_manager *m, const struct group_config *c);
void group_take_config(struct group *g, const struct group_config *c);
void group_entry_free(void *entry);
/* Merges changed attributes into the current ones, as topic_attributes_alter does (group_attributes.c). */
int group_attributes_alter(struct arena *a, const struct group_config *current, const struct group_config *wanted,
                           struct group_config *out, struct err *err);
void group_take_attributes(struct group *g, const struct group_config *c);
/* Returns the group that reads a light message queue (subscription_group_lmq.c). Returns NULL if the name is not that
 * of such a group, or if out of memory. */
struct group *group_lmq_find(struct group_manager *m, struct str name);
/* Finds a group; call with file.lock held. */
struct group_entry *group_entry_find(const struct group_manager *m, struct str name);
/* Records a change of the table: a group's new configuration, or the name of a deleted group. Call with the write lock
 * held. */
void group_changed(struct group_manager *m, const struct group_entry *e, struct str deleted);
/* Marks the group as deleted; call with file.lock held for writing. */
void group_entry_delete(struct group_manager *m, struct group_entry *e);
extern const struct saved_table_kind group_file; /* defined in subscription_group_file.c */
/* Returns version, all groups sorted by name, and forbidden topics as views into the table. Call with a lock held.
 * Returns false if out of memory. */
bool group_views(struct group_manager *m, struct arena *a, struct group_config_wrapper *out);
/* Returns the permissions on the topic that are forbidden to the group. Call with a lock held. */
uintptr_t group_forbidden_bits(const struct group_manager *m, struct str group, struct str topic);
/* Sets them, and records that in the journal. Call with the write lock held. `topic` may be a view into the table. */
void group_change_forbidden(struct group_manager *m, struct str group, struct str topic, uintptr_t bits);
/* Sets the permissions on the topic that are forbidden to the group. Call with the write lock held. */
bool group_forbid(struct group_manager *m, struct str group, struct str topic, uintptr_t bits);

#endif
