/*
 * Access control: users, their policies, and what is allowed while there are no users. The rules are those of RocketMQ
 * 5.5.
 *
 * The protocol servers (Remoting, gRPC) call access_login for each request and pass the user on in struct caller; the
 * function that serves the request calls caller_may. A change takes effect with the next request.
 *
 * Ownership: call access_free after all users have been released. Threads: any. Functions that read or change users for
 * administrators may block.
 */
#ifndef CROCKET_BROKER_ACCESS_ACCESS_H
#define CROCKET_BROKER_ACCESS_ACCESS_H

#include "model/access_info.h"
#include "model/refusal.h"
#include "net/conn.h"

struct access;
struct hmac_key;
struct access_user; /* A user as of one moment: each change of a user creates a new struct */

struct access_conf {
    /* folder of access.json and, unless key_file is given, access.key; NULL: no files, users come from access_learn. */
    const char *folder;
    const char *key_file;     /* path of the key that encrypts users' secrets; NULL: access.key in `folder` */
    const char *plain_folder; /* folder with the accounts of RocketMQ 4; NULL: these accounts are ignored */
    const char *cluster;      /* cluster name: resources "Cluster:NAME" with this name are this server's */
    bool authentication;      /* requests must be signed by a user */
    bool authorization;       /* users need a permission for what they request */
    /* Without authentication, administrative requests are accepted from any address, even those that change the server
     * itself. */
    bool administered_from_anywhere;
    const char *trusted; /* addresses and ranges that may always administer the server: "a,b/8"; NULL: none */
    /* Request codes that need no login or no permission: "105,34"; NULL: none. */
    const char *authentication_whitelist, *authorization_whitelist;
};

struct access *access_new(const struct access_conf *conf, struct err *err);
int access_load(struct access *a, struct err *err); /* loads users and policies from their files */
/* Prepares a folder for access_load, as the first start of a server does. Does nothing to a folder in use. */
int access_prepare(const char *folder, struct err *err);
void access_free(struct access *a);
int access_save(struct access *a, struct err *err); /* saves the file if something has changed */
int access_sync(struct access *a, struct err *err); /* Makes all changes made before the call durable. May block. */
/* Creates users from the RocketMQ 4 accounts in the given conf folder, unless they exist. Logs their names. */
int access_migrate(struct access *a, const char *folder, struct err *err);
/* Reloads account files that have changed. Called about once a second; reads files. */
void access_refresh(struct access *a);

/* ---- for the protocol servers ---- */

/* Sender and signature of a request. */
struct access_proof {
    int32_t code;
    const struct net_address *from;
    struct str name;      /* user name; null: the request names no user */
    struct str signature; /* base64 */
    /* Signatures with other secrets of the user, one after the other: a server whose secret has changed signs with the
     * old one, too. Null: none. */
    struct str others;
    /* Writes the pieces of the signed text to `parts` and returns their number. others: for `others`, which do not cover
     * themselves. Called only if a signature has to be checked. */
    size_t (*signed_text)(const void *request, bool others, struct str *parts, size_t most);
    const void *request;
    bool with_nonce; /* `others` has the signatures of a server, over a text with the nonce of the connection */
    /* Another server has sent the request for a client at this address, which may differ from `from`. A white list counts
     * only if it has both. NULL: the client has sent it itself. */
    const struct net_address *relayed_for;
    bool secret_only; /* no white list counts, of addresses or of request codes */
};
enum { ACCESS_PARTS = 320 };
bool access_has_signed(const struct hmac_key *key, const struct access_proof *p);

/* Returns whether a request is served only after access_login. changes_server: the request changes the server
 * itself. */
bool access_asks(const struct access *a, bool changes_server);
bool access_checks_permissions(const struct access *a);
const struct access_user *access_guest(const struct access *a);
const struct access_user *access_nobody(const struct access *a); /* returns a user without any permission */
/* Authenticates the sender of a request. Returns NULL if refused. The user is valid until access_release. */
const struct access_user *access_login(struct access *a, const struct access_proof *p, struct refusal *no);
/* Returns the user who has signed the request, or NULL. White lists do not count. Valid until access_release. */
const struct access_user *access_signer(struct access *a, const struct access_proof *p);
/* Returns whether a server is believed when it names the address of its client: a super user has signed that, or the server's
 * own address may do everything anyway. */
bool access_believes_relay(struct access *a, const struct access_proof *of_server);
const struct access_user *access_keep(const struct access_user *u); /* adds a reference; u may be NULL */
void access_release(const struct access_user *u);
/* Finds a user without any proof; NULL if there is none. Valid until access_release. */
const struct access_user *access_find(struct access *a, struct str name);
/* Returns the user who has this name and secret, or NULL. White lists do not count. Valid until access_release. */
const struct access_user *access_login_with_secret(struct access *a, struct str name, struct str secret);
/* Caches a user with the policies, or the fact that there is no such user, in a proxy that has asked a broker. Returns
 * false if out of memory. */
bool access_learn(struct access *a, const struct user_info *info, const struct acl_info *acl);
void access_forget(struct access *a, struct str name);

/* Records that the user was let in with a request that replicas send. only_replicas: no tool sends it. */
void access_note_server(struct access *a, const struct access_user *u, const struct access_proof *p,
                        bool only_replicas);
/* Returns whether this address may be that of another broker: with users, it is of this machine or of trustedAddresses,
 * or the servers' user has signed a replica's request from there. */
bool access_knows_server(const struct access *a, const struct net_address *from);
/* Returns the user for an unsigned request of a replica; NULL if the request must be signed. Unsigned requests are
 * accepted from legacy servers (net/legacy_servers.h) that have never signed one: while a cluster gets its users machine by
 * machine, some machines cannot sign yet. */
const struct access_user *access_replica(struct access *a, const struct access_proof *p);

/* ---- for functions that serve requests ---- */

uint32_t access_changes(const struct access *a); /* returns a number that changes whenever a user or a policy changes */

/* Returns the user's name; null for an anonymous user. */
struct str access_user_name(const struct access_user *u);
/* Returns the key that signs the user's requests; NULL for an anonymous user. */
struct hmac_key *access_user_key(const struct access_user *u);
bool access_is_super(const struct access_user *u);
/* For access_lets and access_may: one of the `permissions` is sufficient; name null: all resources of that type, or
 * this cluster. */
/* Returns whether the user has the permission. access_may also logs a refusal. */
bool access_lets(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource r,
                 struct str name, struct refusal *no);
bool access_may(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource type,
                struct str name, struct refusal *no);

/* For checks after a request has ended, such as whether a registered client may be sent a message. */
/* Returns the name to keep; null: a sender whose permissions are not checked. u may be NULL. */
struct str access_holder(const struct access_user *u);
/* Returns whether that sender has the permission now. */
bool access_holder_may(struct access *a, struct str holder, const struct net_address *from, unsigned permissions,
                       enum resource type, struct str name);

#endif
