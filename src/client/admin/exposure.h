/*
 * Who can connect to a running server, by the configuration that it reports, and whether this release would start in the
 * place of one that knows no openTo. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_EXPOSURE_H
#define CROCKET_CLIENT_ADMIN_EXPOSURE_H

#include "base/err.h"
#include "base/str.h"

/* A configuration key that all servers of Crocket have, and none of Java's. */
#define OWN_KEY "administrationFromAnywhere"

/* From the narrowest to the widest. */
enum exposure {
    EXPOSURE_LOCAL,      /* it listens only on loopback */
    EXPOSURE_LISTED,     /* openTo has addresses */
    EXPOSURE_LOGIN,      /* everybody can connect, and needs a user */
    EXPOSURE_ANY,        /* openTo=any, without users */
    EXPOSURE_NOT_CHOSEN, /* neither users nor openTo, so this release would not start */
};

/* Name servers and controllers do not report their users, so they seem to have none. */
enum exposure exposure_of(struct str config);
bool exposure_has_users(struct str config);
/* Returns whether the server is an earlier release of Crocket. It reports neither an openTo nor that it has skipped the line. */
bool exposure_predates_open_to(struct str config);

/* Fails if the server at `address` shows a certificate that does not name `host`, whether or not this process uses TLS.
 * Checks nothing for loopback, or if this process has tls.client.checkHost=false. */
int exposure_check_certificate(const char *address, struct str host, struct err *err);
#define EXPOSURE_NAME_REMEDY                                                                                           \
    "Create it again with all of its hosts (crocket cert server), or set tls.client.checkHost=false on the servers and here"

#endif
