/*
 * A change for a whole cluster reaches every server, or fails with the names of those that it has missed.
 *
 * A change begins when the client's member `change` is set, and ends with rmq_change_end. The brokers that are away (members.h)
 * are noted when the command first asks for routes, and again at its end. A tally collects
 * the results of the servers that a loop asks, so that it can go on after a failure. Errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_CHANGE_H
#define CROCKET_CLIENT_CHANGE_H

#include "client/members.h"

/* The brokers that a change has to reach. */
enum rmq_scope {
    RMQ_NO_BROKERS,
    RMQ_MASTERS,
    RMQ_ELECTABLE, /* masters, and slaves that controllers may elect */
    RMQ_REPLICAS,
};

/* The caller sets the first five members; their texts must outlive rmq_forget. */
struct rmq_change {
    enum rmq_scope scope;
    struct str clusters; /* "a,b"; empty: those of the topic, or all */
    struct str topic;
    const char *key; /* of the configuration, if the change sets one: machines of --peers may pass it on */
    bool skips_missing;
    bool is_listed;
    struct buf missed;   /* "broker-b is stopped; ..." */
    struct buf deferred; /* the same for servers that will get the change from their peers */
    struct buf listed;   /* names of the groups at the beginning */
    struct buf found;    /* names of those that have what the command is about: rmq_change_found_at */
};

/* rc and err: the result of the command. Returns it, or fails with EHOSTDOWN if a server was missed. accept: how the user
 * sets skips_missing, for the error; may be NULL. */
int rmq_change_end(struct rmq_client *c, int rc, const char *accept, struct err *err);
void rmq_change_free(struct rmq_change *change);
/* Returns whether a server may have a request's change already: the user may be repeating a change for the cluster, or the
 * client has repeated requests since it had this number of rmq_repetitions. */
bool rmq_may_be_repeated(const struct rmq_client *c, size_t repetitions);
/* Notes a server that is away, for a command that lists the members itself. */
void rmq_change_misses(struct rmq_client *c, struct str server, enum rmq_presence presence);
/* Notes a replica group that has what the command was looking for, such as a deleted topic. From then on only the clusters of
 * such groups count, as do those of a topic's route. */
void rmq_change_found_at(struct rmq_client *c, struct str group);
/* Returns whether the change will fail for a server that is away. For steps that a repetition could not complete. */
bool rmq_change_is_partial(const struct rmq_client *c);
/* Only fills change->missed, for a warning. near: only the cluster of the broker at this address; may be NULL. */
void rmq_find_missing(struct rmq_client *c, struct rmq_change *change, const char *near);

/* Lists the replica groups that may have messages of a topic, also those that are away. */
int rmq_topic_members(struct rmq_client *c, struct str topic, struct rmq_members *out, struct err *err);

struct rmq_tally {
    const char *outcome; /* follows "1 of 3" in the error; NULL: "brokers were not changed" */
    bool spreads;        /* machines of --peers pass the request on; implied by the key of a change */
    struct err why;      /* for the request to each server */
    size_t done, failed, excused;
    struct err first;
    char names[160]; /* of those that have failed */
};

#define RMQ_NAMESRVS_UNCHANGED "name servers were not changed"

/* Returns whether a request has failed because the server is unreachable, or is a slave without a master. */
bool rmq_is_away(const struct rmq_client *c, const struct rmq_broker *server, const struct err *why);
/* Counts the result of a server: rc, with t->why. Returns whether it has succeeded. */
bool rmq_tally(struct rmq_client *c, struct rmq_tally *t, const struct rmq_broker *server, int rc);
/* Fails if a server has. One that is unreachable does not count if another has succeeded, and the change skips it or its
 * peers deliver the change. */
int rmq_tally_end(const struct rmq_tally *t, struct err *err);

#endif
