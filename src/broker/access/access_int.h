/* Internals of access control. */
#ifndef CROCKET_BROKER_ACCESS_ACCESS_INT_H
#define CROCKET_BROKER_ACCESS_ACCESS_INT_H

#include "base/codec/hmac.h"
#include "base/map.h"
#include "broker/access/access.h"
#include "broker/access/plain_acl.h"
#include "broker/access/policies.h"
#include "broker/access/secret.h"
#include "broker/access/tickets.h"
#include "broker/saved/saved_table.h"
#include "net/trusted.h"
#include <stdatomic.h>

enum user_kind {
    USER_KNOWN,
    USER_GUEST,   /* sender of a request while authentication is off */
    USER_NOBODY,  /* sender without a user name; may do nothing */
    USER_UNASKED, /* sender who needs no login or no permission because of the address or the request code */
    USER_KINDS_OF_NO_ONE,
};

struct access_user {
    struct access *access;
    struct change_mark mark; /* place in file.order */
    enum user_kind kind;
    atomic_int refs; /* references held by the user table and by requests; unused for senders without a name */
    struct arena arena;
    /* The members below are set only for USER_KNOWN and allocated in `arena`. */
    struct user_info info;
    struct acl_info acl;
    struct rules *rules;
    struct hmac_key *key, *old_keys[OLD_SECRETS_MAX]; /* keys of the secret and of the old ones in `info` */
    bool super, enabled;
    bool plain;              /* the user comes from the account files of RocketMQ 4, not from access.json */
    struct white_list white; /* addresses from which the user needs no signature */
};

struct code_list {
    int32_t *codes;
    size_t count;
};

bool access_has_code(const struct code_list *l, int32_t code);

enum { FOUNDERS_MAX = 4, SIGNERS_MAX = 16, SERVERS_MAX = 4096, TICKETS_MAX = 32 };

struct ticket {
    uint8_t bytes[TICKET_SIZE];
    int64_t until_ms; /* monotonic time at which it expires; 0: it is used up */
};

/* A user named in the configuration (configured.c). */
struct founder {
    char *name;
    char *secret;  /* secret in the configuration; NULL: the configuration no longer names the user */
    char *settled; /* last secret from the configuration that the group has got; NULL: none */
};

struct access {
    char *cluster, *key_file;
    bool authentication, authorization;
    struct administration administration;
    struct code_list without_login, without_permission;
    char *plain_folder;           /* folder of the RocketMQ 4 accounts; NULL: none */
    _Atomic uint64_t plain_state; /* fingerprint of the account files last read */
    struct arena plain;           /* memory of the member `white` */
    struct white_list white;      /* addresses from which requests need no signature; protected by file.lock */
    struct arena kept;            /* memory of kept_white, the addresses that access.json has */
    struct white_list kept_white;
    uint8_t key[SECRET_KEY_SIZE];
    pthread_mutex_t changing; /* held while an administrator's change of users or policies is applied */
    struct map users;         /* name -> struct access_user; protected by file.lock */
    _Atomic uint32_t changes;
    atomic_bool awaits_copy;               /* access_await_copy */
    struct founder founders[FOUNDERS_MAX]; /* entries without a name are unused; protected by file.lock */
    size_t copied; /* number of users that the present copy of the master's users has had so far */
    struct saved_table file;
    struct access_user no_one[USER_KINDS_OF_NO_ONE];
    pthread_mutex_t signers_lock;
    /* Machines of trustedAddresses, other than this one, whose servers have signed a request: unsigned requests from
     * them are refused. */
    char signers[SIGNERS_MAX][64];
    size_t signer_count;
    char *servers_user; /* user with which other servers sign; NULL: none */
    /* Addresses outside of trustedAddresses from which servers_user has signed requests, such as those of other shards.
     * When it has SERVERS_MAX, it begins anew. */
    struct map servers;
    struct ticket tickets[TICKETS_MAX]; /* a new one replaces the oldest; protected by signers_lock */
    size_t ticket_count;
    struct access *next_local; /* next in the list of local_users.c */
};

/* Creates a user from copies of the arguments, with one reference. Returns NULL if out of memory. */
struct access_user *access_make_user(struct access *a, const struct user_info *info, const struct acl_info *acl,
                                     const struct white_list *white);
/* Adds or replaces a user. Call with file.lock held. Returns false if out of memory. */
bool access_put(struct access *a, struct access_user *u);
void access_drop(struct access *a, struct str name);
void access_free_users(struct access *a);

/* Returns whether the address is in trustedAddresses, and not of this machine. */
bool access_is_other_trusted(const struct access *a, const struct net_address *from);
/* Records that the user signed a request from this address. */
void access_note_signer(struct access *a, const struct access_user *u, const struct net_address *from);

bool access_copy_white(struct arena *a, const struct white_list *from, struct white_list *to);
/* Reads the RocketMQ 4 accounts again. Returns -1 if that fails: the previous accounts are then kept. */
int access_read_plain(struct access *a, struct err *err);
bool access_copy_acl(struct arena *a, const struct acl_info *in, struct acl_info *out);

/* Copies the old secrets that still count. Returns false if out of memory. */
bool access_copy_old(struct arena *a, const struct user_info *from, struct user_info *to);

/* Returns whether secrets, type and status are equal. */
bool access_same_user(const struct user_info *x, const struct user_info *y);
/* Creates or changes a user, or deletes one (users.c). Call with a->changing held. acl: the user's policies. The change
 * is durable after access_sync. */
bool access_set_user(struct access *a, const struct user_info *info, const struct acl_info *acl, struct refusal *no);
void access_unset_user(struct access *a, struct str name);

/* ---- configured.c ---- */

/* Returns the entry of a user, or a free one, whose name stays NULL if out of memory. The caller holds file.lock. */
struct founder *access_founder(struct access *a, struct str name);
bool access_is_founder(const struct access *a, struct str name);
/* Notes which configured secrets have reached the group, as the table has them. The caller holds a->changing. */
void access_note_settled(struct access *a);
void access_free_founders(struct access *a);

/* defined in access_file.c */
extern const struct saved_table_kind access_file;
void access_write_user(struct jw *w, const void *user);

#endif
