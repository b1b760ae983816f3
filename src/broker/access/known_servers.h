/* What the address of another server is worth to this broker. Threads: any. */
#ifndef CROCKET_BROKER_ACCESS_KNOWN_SERVERS_H
#define CROCKET_BROKER_ACCESS_KNOWN_SERVERS_H

#include "broker/access/access.h"

/* Returns whether trustedAddresses or the white list has addresses, but not this one, or whether the user's rights depend
 * on addresses. user may be null. */
bool access_favours_others(struct access *a, struct str user, const struct net_address *from);

#endif
