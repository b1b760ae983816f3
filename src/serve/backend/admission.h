/*
 * Decides for every protocol whether a request is served: quota, overload, login, permission, and queues that are being
 * rebuilt or tables that are not copied yet, in this order, as the row of its operation says (model/operation.h). Failed logins go to the audit log.
 *
 * Threads: that of the request's handler. Quota and overload are checked only on its event loop.
 */
#ifndef CROCKET_SERVE_BACKEND_ADMISSION_H
#define CROCKET_SERVE_BACKEND_ADMISSION_H

#include "model/operation.h"
#include "serve/backend/backend.h"

struct admission;

/* What depends on the protocol. */
struct admission_ops {
    /* Checks the signature. Returns the user, or NULL with *no. May change a->peer to the address of a relayed client. */
    const struct access_user *(*login)(struct admission *a, struct access *users, struct refusal *no);
    /* For a send: its topic, and the user that it claims to be of. */
    void (*sender)(const struct admission *a, struct str *topic, struct str *user);
};

struct admission {
    const struct admission_ops *ops;
    void *request;
    const char *name; /* of the request in its protocol */
    enum operation operation;
    /* Effect and permission. NULL: daily work of clients, whose service checks each topic and group. */
    const struct rem_request_info *row;
    struct net_ref ref;
    struct net_conn *conn; /* NULL on a worker */
    const struct net_address *peer;
    bool load_is_admitted;          /* admit_load was called before */
    bool reconnects;                /* the client may open a connection for each request */
    const struct access_user *user; /* result, also of a refusal after the login; the caller releases it */
};

enum admitted { ADMITTED, ADMIT_OVER_QUOTA, ADMIT_OVERLOADED, ADMIT_NO_LOGIN, ADMIT_NO_USERS_YET, ADMIT_REFUSED };

enum admitted admit(struct backend *be, struct admission *a, struct refusal *no);
/* The first step of admit, for a protocol that can refuse before it decodes the request, or hands it to a worker. */
enum admitted admit_load(struct backend *be, struct admission *a, struct refusal *no);

#endif
