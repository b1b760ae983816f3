/* Internals of quotas: accounts that connections share, and the state of each connection. */
#ifndef CROCKET_NET_LIMIT_RATES_INTERNAL_H
#define CROCKET_NET_LIMIT_RATES_INTERNAL_H

#include "net/limits/limit_rates.h"
#include "net/loop.h"
#include <stdatomic.h>

struct net_address;

enum { QUOTA_NAME_MAX = 255 };

/* Account of an address or a user, shared by its connections. */
struct quota_shared {
    struct quota_account account;
    unsigned refs;
    size_t len;
    char name[];
};

/* Quota state of a connection. */
struct quota_conn {
    int64_t used[QUOTA_UNITS]; /* usage since the accounts were last charged */
    int64_t unclaimed;         /* bytes that were charged before it had a user */
    struct quota_account own;
    struct quota_shared *shared[QUOTA_KINDS]; /* accounts of its address and its user; NULL: none yet */
    struct net_timer wait;                    /* end of the pause in reading */
    int64_t unsent;                           /* bytes of answers not sent yet when reading began */
    uint8_t whose, unit;                      /* the exceeded limit that takes longest to recover */
    bool waited;                              /* reading was paused, and a limit has been exceeded ever since */
    bool refused;                             /* the requests that are being read are refused */
    bool unlimited;
};

/* Returns whether any limit is set. */
bool quotas_are_on(const struct quotas *q);
bool quotas_hold_for(const struct quotas *q, const struct net_address *a);
int64_t quotas_a_second(const struct quotas *q, enum quota_whose whose, enum quota_unit unit);
struct quota_shared *quota_take(struct quotas *q, enum quota_whose whose, struct str name,
                                int64_t now_ns); /* returns NULL when out of memory */
void quota_give(struct quotas *q, struct quota_shared *a);

/* Apply the quotas to a connection: called before and after reading from it, after writing, and at its end. */
void quota_conn_init(struct net_conn *c);
void quota_before_read(struct net_conn *c);
void quota_after_read(struct net_conn *c);
void quota_after_write(struct net_conn *c);
void quota_conn_free(struct net_conn *c);

#endif
