/*
 * The settings that commands have made in a cluster of --peers, as one machine knows them (docs/adr/0027). A target is what
 * uses them and saves them in a file of its own: the key-value table, the name server's configuration, or a broker's.
 *
 * Ownership: targets are freed with the table. Threads: any but the loops. Functions that take a target do nothing for
 * NULL, which servers without --peers have.
 */
#ifndef CROCKET_SETTINGS_SETTINGS_H
#define CROCKET_SETTINGS_SETTINGS_H

#include "base/conf/properties.h"
#include "base/json/json.h"

enum settings_kind { SETTINGS_NAMESRV, SETTINGS_BROKER, SETTINGS_KV, SETTINGS_KINDS };

struct conf_key;
struct settings;
struct settings_target;
struct waker;

/* Returns false for a configuration key that identifies or locates one server, for a secret, and for NULL. */
bool settings_key_spreads(const struct conf_key *k);

/* The strings outlive the table. */
struct settings_machine {
    const char *path;
    const char *self, *all; /* addresses of name servers: that of this machine, and "a:1;b:2;c:3" */
    void *arg;
    void (*changed)(void *arg); /* there is something for the other machines; called under the table's lock */
    void (*await)(void *arg);   /* implements settings_await */
};

struct settings *settings_open(const struct settings_machine *m, struct err *err);
void settings_free(struct settings *s);

struct settings_file {
    const char *name; /* of the target, the same at each start */
    enum settings_kind kind;
    bool (*spreads)(struct str key); /* other keys never enter or leave the table; NULL: all spread */
    int64_t changed_ms;              /* 0: there is no file */
    struct properties saved;
};
/* Adds a target, and records what has changed in its file while this release did not run. Returns NULL with err. */
struct settings_target *settings_attach(struct settings *s, const struct settings_file *f, struct err *err);
void settings_start(struct settings *s); /* call when all targets are attached */

/* ---- for targets ---- */

/* These enclose a command's change, so that the table has changes in the target's order. done: what the target has saved,
 * with null values for deletions; NULL if it has failed. */
void settings_begin(struct settings_target *t);
int settings_end(struct settings_target *t, const struct properties *done, bool for_cluster, struct err *err);

/* Lets `set` change and save what the target lacks; a failure is tried again later. Takes no lock if it lacks nothing. */
typedef int settings_set_fn(void *arg, const struct properties *p, struct err *err);
void settings_apply(struct settings_target *t, settings_set_fn *set, void *arg);
void settings_notify(struct settings_target *t, struct waker *w); /* woken when settings_apply has work; NULL: none */
/* Fetches from the other machines if this one has been out of touch with them. Returns at once otherwise. */
void settings_await(struct settings_target *t);

/* ---- between machines ---- */

int64_t settings_sequence(struct settings *s); /* number of the last change */
/* Writes members with the changes after `known`; with all entries if that is no number of this process. */
void settings_write(struct settings *s, int64_t known, struct jw *w);
/* Merges what another machine has written, and sets *known for the next request. */
int settings_merge(struct settings *s, const struct json *theirs, int64_t *known, struct err *err);
/* Saves that another machine has supplied its settings, so that this one does not count as new at its next start. */
void settings_end_newness(struct settings *s);
void settings_retry(struct settings *s);                 /* call periodically */
int settings_check(struct settings *s, struct err *err); /* fails if a target could not take a setting */

#endif
