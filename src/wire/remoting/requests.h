/*
 * Properties of each request, from the table in requests.def. Constants only.
 */
#ifndef CROCKET_WIRE_REMOTING_REQUESTS_H
#define CROCKET_WIRE_REMOTING_REQUESTS_H

#include "wire/remoting/codes.h"
#include "wire/remoting/schema.h"

/* Effect of a request on the server that answers it. */
enum rem_effect {
    REM_READS,
    REM_READS_USERS, /* reads names and secrets: the sender is checked even if no login is required */
    REM_USES,        /* daily work of clients: sends, pops, offsets, heartbeats */
    REM_CHANGES,     /* changes topics, groups, routes or offsets, for administrators and other servers */
    /* Changes the server's configuration, files or users: only from its own machine, if no login is required. */
    REM_CONFIGURES,
    REM_UNSERVED, /* no server answers it: it is sent to clients, or RocketMQ no longer uses it */
};

/* Brokers to which a proxy forwards a request. */
enum rem_proxied {
    REM_PROXIED_NONE,   /* no broker: the proxy refuses the request */
    REM_PROXIED_SELF,   /* no broker: the proxy answers the request itself */
    REM_PROXIED_ONE,    /* the master of the broker that the request names */
    REM_PROXIED_READER, /* the master of the broker that the request names, or a slave while it is not available */
    REM_PROXIED_ANY,    /* any broker, as all know the answer */
    REM_PROXIED_ALL,    /* all brokers, as each needs the request */
};

/* Whether a slave forwards a request to its master. */
enum rem_forwarded {
    REM_FORWARDED_NEVER,
    REM_FORWARDED_ALWAYS,      /* only a master can serve the request */
    REM_FORWARDED_IF_ANSWERED, /* while the master does not answer, the slave serves the request itself */
    /* The request changes a table that slaves copy, so only the master can make the change, for the whole group. Tools
     * of RocketMQ send these requests to all brokers of a group in turn. */
    REM_FORWARDED_FOR_GROUP,
};

/* Who may send a request to a server with users. The server's admission function checks it before the handler runs. */
enum rem_permission {
    REM_FOR_NOBODY, /* no server answers it */
    REM_FOR_ANYONE, /* needs no login: routes, and hints that only make a broker ask again */
    /* Needs a login. The service then checks each topic and group that it touches (tests/harness/data/permissions.tsv). */
    REM_FOR_OBJECT,
    REM_FOR_CLUSTER_GET, /* needs Cluster=Get; the service may ask for more */
    REM_FOR_CLUSTER_UPDATE,
    REM_FOR_SERVER, /* only the servers of the cluster send it */
};

struct rem_request_info {
    const char *name;
    struct rem_schema *header; /* schema of the request's header; NULL if the request has no header fields */
    enum rem_effect effect;
    enum rem_proxied proxied;
    enum rem_forwarded forwarded;
    enum rem_permission permission;
};

/* Returns NULL if no request has this code. */
const struct rem_request_info *rem_request_info(int32_t code);

#endif
