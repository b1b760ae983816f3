/*
 * --dry-run: requests that would change something are not sent, but listed with their effect on each server.
 *
 * Main thread only. All texts are copied.
 */
#ifndef CROCKET_ADMIN_DRY_RUN_H
#define CROCKET_ADMIN_DRY_RUN_H

#include "base/json/json.h"
#include "client/client.h"

struct change_field {
    struct change_field *next;
    struct str name, before, after; /* before, after: null string if the field does not exist */
};

struct change {
    struct change *next;
    struct str server, verb, kind, name; /* for example "127.0.0.1:10911", "change", "topic", "orders" */
    struct change_field *fields, **fields_end;
    struct change_field *words, **words_end; /* the same effect in the words of "crocket apply", if has_words */
    bool has_words;
    size_t times; /* number of equal changes in a row, such as sent messages */
};

struct dry_run {
    struct arena arena;
    struct change *first, *last;
    bool in_words;     /* the text shows the words of a change that has them; JSON keeps the fields */
    bool held;         /* at least one request was not sent */
    bool lacks_result; /* the response to one of them would have a result that only its server can tell */
    bool ended;        /* the command was stopped, because the next step depends on a request that was not sent */
};

/* Makes the client list requests that would change something, instead of sending them, until dry_run_end. */
void dry_run_begin(struct dry_run *d);
void dry_run_end(struct dry_run *d);
/* Lists a change that the command does not even request in a dry run. */
void dry_run_note(struct dry_run *d, const char *address, const char *verb, const char *kind, struct str name);
/* summary: what the command has printed, as lines or as a JSON object; may be empty. */
void dry_run_write(const struct dry_run *d, bool json, struct str summary, struct buf *out);
void dry_run_free(struct dry_run *d);

/* ---- for changes.c, which describes the effect of each request ---- */

struct held {
    struct dry_run *d;
    struct rmq_client *client;
    const char *address; /* server that the request is for; NULL: the name servers */
    struct rem_command *request;
};

struct change *change_add(struct held *h, const char *verb, const char *kind, struct str name);
/* Adds a field to the change, unless both values are equal. */
void change_field(struct held *h, struct change *c, struct str name, struct str before, struct str after);
/* The same for its words. */
void change_word(struct dry_run *d, struct change *c, struct str name, struct str before, struct str after);
/* Adds a number to the change, unless both values are equal. -1: there is no value. */
void change_number(struct held *h, struct change *c, const char *name, int64_t before, int64_t after);

/* Adds the effect of a request to the list. Returns -1 with err if the request would fail. */
int change_tell(struct held *h, struct err *err);

/* ---- restart_command.c: dry run of rollingRestart, which also runs shell commands ---- */

struct admin;
int restart_preview(struct admin *a, struct dry_run *d, struct err *err);

#endif
