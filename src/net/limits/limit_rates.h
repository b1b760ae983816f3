/*
 * Quotas: limits on bytes and requests per second, for each client (one connection), address and user, in every
 * protocol. A burst of one second's worth is allowed. A connection above its quota is not read until it is back under
 * it, for one second at most. If it is still above the quota then, because others share the address or user, or because
 * the excess was large, its requests for messages are refused.
 *
 * Ownership: call quotas_free when no connection is left. Functions with a connection are called on its loop; all
 * others are thread-safe.
 */
#ifndef CROCKET_NET_LIMIT_RATES_H
#define CROCKET_NET_LIMIT_RATES_H

#include "base/err.h"
#include "base/str.h"
#include <stdint.h>

struct net_conn;
struct quotas;

enum quota_whose { QUOTA_CLIENT, QUOTA_ADDRESS, QUOTA_USER, QUOTA_KINDS };
enum quota_unit { QUOTA_BYTES, QUOTA_REQUESTS, QUOTA_UNITS };

/* Creates quotas without limits. unlimited: addresses and ranges that never have limits, "a,b/8"; NULL: none. */
struct quotas *quotas_new(const char *unlimited, struct err *err);
void quotas_free(struct quotas *q);
/* Sets a limit per second; 0 removes it. */
void quotas_set(struct quotas *q, enum quota_whose whose, enum quota_unit unit, int64_t a_second);

/* ---- for protocols whose net_protocol has quotas; bytes are counted automatically ---- */

void quota_count_request(struct net_conn *c);
/* Returns whether the peer's address never has limits. */
bool quota_is_unlimited(const struct net_conn *c);
/* Sets the user whose quota further requests use up; the null string for none. */
void quota_set_user(struct net_conn *c, struct str name);
/* Returns whether to refuse the request that has just arrived. err says which quota was exceeded, by whom, and what to
 * do. */
bool quota_refuses(const struct net_conn *c, struct err *err);
/* The same for a client that may never read from this connection again, so that a pause would not slow it down: it is
 * refused if its address or user is further above the limit than a pause makes up for. Call it after quota_set_user; the
 * user then also pays for the first parts of a long request. */
bool quota_refuses_at_once(struct net_conn *c, struct err *err);

/* ---- the rate limit itself (generic cell rate algorithm), for other purposes ---- */

/* Usage by one client, address or user. Starts as zeros. */
struct quota_account {
    _Atomic int64_t even_ns[QUOTA_UNITS]; /* when the usage is back under the limit, if nothing is added */
};
/* Adds an amount to the usage. Returns the ns until the usage is back under the limit; 0 or less if it is. A burst of
 * one second's worth is allowed. */
int64_t quota_use(struct quota_account *a, enum quota_unit unit, int64_t amount, int64_t a_second, int64_t now_ns);

#endif
