/* Internals of the managers of consumers and producers: groups of client connections. The managers do the locking. */
#ifndef CROCKET_BROKER_CLIENT_CONSUMER_MANAGER_INT_H
#define CROCKET_BROKER_CLIENT_CONSUMER_MANAGER_INT_H

#include "base/list.h"
#include "base/map.h"
#include "broker/client/consumer_manager.h"

struct client_group {
    struct str name;
    struct list node;                /* node in the manager's list of all groups */
    struct consumer_client *clients; /* one for each connection; the group owns the client ids */
    size_t count, cap;
    uint64_t version;           /* changes when a client joins, leaves or gets another id; never 0 with clients */
    struct client_conns *conns; /* index of the manager's connections */
};

/* Groups whose members have to be told of a change (member_notices.c). */
struct member_notices {
    struct list changed;                                                           /* by due_ms */
    void (*fn)(void *arg, struct str group, const struct consumer_client *member); /* NULL: nobody is told */
    void *arg;
};

struct group_notice {
    struct list node; /* node in member_notices.changed */
    const struct client_group *group;
    int64_t due_ms, told_ms; /* monotonic times of the next notice and of the last one */
    size_t told;             /* number of members that have the present notice */
    bool again;              /* the group has changed while its members were being told */
};

void member_notices_init(struct member_notices *n);
void group_notice_init(struct group_notice *g, const struct client_group *group);
void group_notice_end(struct group_notice *g);
/* Notes that the group has changed. Returns whether member_notices_step has more to do than before. */
bool member_notices_changed(struct member_notices *n, struct group_notice *g, int64_t now_ms);
/* Tells some members of the groups that are due. Returns the time in ms until the next call; -1: nothing is left. */
int64_t member_notices_step(struct member_notices *n, int64_t now_ms);
/* Calls member_notices_step for the manager's groups. */
int64_t consumer_tell_changes(struct consumer_manager *m);

_Atomic int64_t *consumer_drain_end(struct consumer_manager *m); /* monotonic; 0: none (sdk_drain.c) */

/* Index: connection -> groups that contain it. */
struct client_conns {
    struct map map;
    void (*on_left)(void *arg, struct str group, struct net_ref conn); /* may be NULL */
    void *arg;
};

struct conn_group {
    struct client_group *group;
    size_t at; /* index in group->clients */
};

struct conn_groups {
    struct conn_group *groups;
    size_t count, cap;
};

/* Finds or creates the group. size: of the struct whose first member is the group. Returns NULL if out of memory. */
void *client_group_get(struct map *groups, struct str name, size_t size, struct list *all, struct client_conns *conns);
void client_group_free(struct client_group *g); /* frees what the group owns, but not the struct itself */
struct consumer_client *client_group_find(const struct client_group *g, struct net_ref conn);
/* Adds or updates the client of a connection. Returns 1: new; 0: updated; -1: out of memory. */
int client_group_put(struct client_group *g, const struct consumer_client *client);
/* Removes a connection from the group. Returns false if it was not a member. */
bool client_group_remove(struct client_group *g, struct net_ref conn);

/* State of the removal of clients whose last heartbeat was before since_ms. Groups are checked in slices, so that other
 * threads do not wait long for the manager's lock if many clients fall silent at the same time. */
struct client_expiry {
    int64_t since_ms;
    size_t left; /* number of groups still to be checked */
    /* Called with each client before it is removed from its last group. May be NULL. */
    void (*silent)(void *arg, const struct consumer_client *c);
    void *arg;
    size_t budget; /* number of groups that may still be checked in the current slice (EXPIRY_SLICE) */
};
/* Begins the next slice of the search for silent clients. Call with the manager's lock held, then client_expiry_next
 * until it returns NULL: it returns the groups that lost clients, perhaps all of them. A connection whose client is in
 * no other group is closed. */
void client_expiry_begin(struct client_expiry *e);
struct client_group *client_expiry_next(struct client_expiry *e, struct list *all);
/* Copies a client to the arena. */
bool client_copy(struct arena *a, const struct consumer_client *from, struct consumer_client *to);
void client_group_copy(const struct client_group *g, struct arena *a, struct consumer_client **clients, size_t *n);
size_t client_group_count(const struct client_group *g); /* as many as that copies */

/* Returns a group that contains the connection, NULL if there is none. */
struct client_group *client_conns_first(const struct client_conns *c, struct net_ref conn);
void client_conns_free(struct client_conns *c);

#endif
