/*
 * Super users named in the configuration, and what happens when their secrets change there.
 */
#ifndef CROCKET_BROKER_ACCESS_CONFIGURED_H
#define CROCKET_BROKER_ACCESS_CONFIGURED_H

#include "broker/access/access.h"

enum {
    SECRET_OVERLAP_DAYS = 7, /* how long an old secret counts, while the machines of a cluster get the new one */
    SECRET_OVERLAP_MS = SECRET_OVERLAP_DAYS * 24 * 3600 * 1000,
    SERVERS_SECRETS_MAX = OLD_SECRETS_MAX + 1,
    SIGNS_TEXT = 200,
};

/* A member of initAuthenticationUser: the secret as CROCKET_ADMIN has it, if secret_text has removed bytes from it. A user
 * who is stored with those bytes keeps them, since RocketMQ's clients go on signing with them. */
#define CONFIGURED_AS_WRITTEN "passwordAsWritten"

enum configured_user {
    CONFIGURED_FIRST,       /* initAuthenticationUser */
    CONFIGURED_FOR_SERVERS, /* innerClientAuthenticationCredentials: servers sign their requests as this user */
};

/* Creates the user unless it exists, and keeps it even if the master does not have it. Call before other threads use the
 * table. */
bool access_configure(struct access *a, const struct user_info *user, enum configured_user which, struct refusal *no);
/* Returns whether this is the secret that the user last got from the configuration. Call it before access_configure. */
bool access_was_configured(const struct access *a, struct str name, struct str secret);
/* Forgets the settled secrets of users whom the configuration no longer names. Call it after the last access_configure:
 * the file may be saved at any time after it is loaded, and has to keep them until then. */
void access_forget_unconfigured(struct access *a);
/* Gives users the secrets that have changed in the configuration. Call it on a master; may block. */
bool access_settle(struct access *a, struct refusal *no);
/* Finds the next user, from entry *from on, whose changed secret the group does not have yet. */
bool access_unsettled(struct access *a, size_t *from, struct arena *arena, struct user_info *out);
/* Returns whether servers still sign with an old secret, because it is the one in this server's configuration. about:
 * "inner, until 2026-01-31". */
bool access_signs_with_old(struct access *a, char about[SIGNS_TEXT]);
/* Returns the name of the servers' user, its present secret and the old ones; 0: there is no such user. */
size_t access_servers_secrets(struct access *a, struct arena *arena, struct str *name,
                              struct str out[SERVERS_SECRETS_MAX]);
/* The same from the files of a broker that is not open; the caller has locked its store. Returns 0 if they cannot be
 * read: the broker says why when it opens. */
size_t access_saved_secrets(const char *folder, const char *key_file, struct str name, struct arena *arena,
                            struct str out[SERVERS_SECRETS_MAX]);

#endif
