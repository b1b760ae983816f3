/*
 * How long a master under controllers may count on being the only one (decision 26). Times are monotonic ms.
 *
 * Ownership: embedded in what opens the broker, as confirmations also come while that is closed. Any thread.
 */
#ifndef CROCKET_BROKER_ACCESS_MASTER_LEASE_H
#define CROCKET_BROKER_ACCESS_MASTER_LEASE_H

#include "base/json/json.h"
#include "model/refusal.h"
#include <stdatomic.h>

struct broker;
struct broker_conf;
struct store_conf;

struct master_lease {
    const struct broker_conf *conf;
    const struct store_conf *store_conf;
    atomic_bool applies; /* the group has several brokers, and controllers that confirm epochs */
    _Atomic int64_t until_ms;
    _Atomic int64_t elected_epoch;  /* newest one in which the controllers call this broker master */
    _Atomic int32_t set_epoch;      /* of its last in-sync set */
    _Atomic int32_t epoch;          /* in which it has taken the role */
    _Atomic int64_t begun_ms;       /* and when */
    _Atomic int64_t grants_from_ms; /* until then a former master may still grant locks */
    /* Last set_epoch of a master that has handed over to this one. Each election of a master counts that up. */
    _Atomic int32_t former_set_epoch;
};

int64_t master_lease_ms(const struct master_lease *l); /* how long a confirmation holds */
/* Takes a confirmation by the controllers' leader. asked_ms: when the request was sent. */
void master_lease_confirm(struct master_lease *l, int32_t epoch, int64_t asked_ms);
/* Takes a confirmation by all in-sync replicas. heard_ms: the oldest of their last reports. */
void master_lease_renew(struct master_lease *l, int64_t heard_ms);
void master_lease_begin(struct master_lease *l, int32_t epoch, int32_t set_epoch); /* before it serves in this epoch */
/* Returns in how many ms the master has to step down, unless the lease is renewed. */
int64_t master_lease_left_ms(const struct master_lease *l);

/* Both are true without controllers. */
bool master_lease_holds(const struct broker *b);
bool master_grants_locks(const struct broker *b, struct refusal *no);

/* A line among the leases that a former master hands over (life/leases.h). */
void master_lease_write(const struct broker *b, struct buf *out);
bool master_lease_take(const struct broker *b, const struct json *line);

#endif
