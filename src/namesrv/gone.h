/*
 * Brokers that have died or were shut down. Routes forget them at once, but they still belong to their cluster: they have
 * messages, and miss changes. Each is remembered until it is back, another broker has its place, or an operator gives it up.
 *
 * Not thread-safe, except that several threads may read at once. Times are those of clock_mono_ms. When
 * memory runs out, a broker is not remembered.
 */
#ifndef CROCKET_NAMESRV_GONE_H
#define CROCKET_NAMESRV_GONE_H

#include "base/list.h"
#include "model/gone_broker.h"

enum {
    GONE_MAX = 5000,                     /* when there are more, the oldest are forgotten */
    GONE_DEAD_MS = 3 * 24 * 3600 * 1000, /* from then on a dead broker is listed as stopped */
    GONE_TOLD_MS = 30000,                /* a broker that cannot open its ports says so more often than that */
    GONE_NO_ID = -1,                     /* of a former master. It is listed as stopped: its controllers report it */
};

enum gone_how { GONE_DIED, GONE_STOPPED, GONE_STOPPED_EARLIER /* before this name server started */ };

struct gone {
    struct list all; /* gone brokers, oldest first */
    size_t count;
};

void gone_init(struct gone *g);
void gone_free(struct gone *g);
/* since_ms may be in the future: the broker is expected to register by then. */
void gone_add(struct gone *g, const struct gone_broker *b, enum gone_how how, int64_t since_ms);
/* Notes b->trouble for the broker at this address, which runs. Adds it if it is not in the list. */
void gone_tell(struct gone *g, const struct gone_broker *b, int64_t now_ms);
/* Returns whether a broker of this name and address (null: any) is in the list, and was registered before. */
bool gone_has(const struct gone *g, struct str broker_name, struct str addr);
/* Returns whether a broker is still expected to register, among those whose name is wanted. or_stopped: those that were shut
 * down before this name server started count too. */
bool gone_any_expected(const struct gone *g, int64_t now_ms, bool or_stopped,
                       bool (*wanted)(const void *arg, struct str broker_name), const void *arg);
/* A broker with an unknown address has registered. It may be the group's former master, whose id as a slave is unknown. */
void gone_note_newcomer(struct gone *g, struct str broker_name);
/* Gives the group's master GONE_NO_ID, because a slave has become master. It is still a replica. */
void gone_depose(struct gone *g, struct str broker_name);
/* Forgets the brokers of a group that have at most this id. */
void gone_forget_group(struct gone *g, struct str broker_name, int64_t most_id);
/* Forgets the broker at this address, and the one with this name and id. */
void gone_forget(struct gone *g, struct str broker_name, int64_t id, struct str addr);
/* Forgets the brokers of a group whose address is not a member's, unless they have said that they run. */
void gone_keep_members(struct gone *g, struct str broker_name, int64_t now_ms,
                       bool (*is_member)(const void *arg, struct str addr), const void *arg);
/* Fills all lists but `running`, oldest first; each has room for all brokers. Returns false when out of memory. */
bool gone_list(const struct gone *g, struct arena *arena, int64_t now_ms, struct gone_brokers *out);

#endif
