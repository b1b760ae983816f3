/*
 * Lines of a configuration file that are not in the plain form, which is all that Java's servers and older releases read.
 * The settings that commands save, and that machines merge, have only the plain form. Thread-safe.
 */
#ifndef CROCKET_BASE_CONF_LINE_H
#define CROCKET_BASE_CONF_LINE_H

#include "base/arena.h"
#include "base/conf/conf.h"

enum { CONF_PLAIN_SIZE = 48 };

/* Reads a number, boolean or enum that has a comment behind it, or a time with a unit, and writes it in the plain form. Returns
 * false for any other value, also for a plain one. */
bool conf_to_plain(const struct conf_table *t, const struct conf_key *k, struct str value, char plain[CONF_PLAIN_SIZE],
                   int64_t *number);
/* Returns the plain form of a value from a command, in the arena; the value itself if it has none, or the key is unknown. */
struct str conf_plain_value(const struct conf_table *t, struct str key, struct str value, struct arena *a);

/* A line whose value is not in effect. The list does not change once other threads run. */
struct conf_ignored {
    struct conf_ignored *next;
    const struct conf_table *table;
    const struct conf_key *key;  /* NULL: it is misspelt, and only `about` is set */
    const void *conf;            /* the struct for which the line was read */
    int64_t in_effect;           /* what the key had instead */
    char plain[CONF_PLAIN_SIZE]; /* what the line means; empty if it cannot be read */
    char about[sizeof(struct err)];
};

/* Appends what an operator has to know of the line, unless the key has got another value since. | separates lines. conf: line->conf, or a copy of
 * it. */
void conf_ignored_tell(const struct conf_ignored *line, const void *conf, struct buf *out);
int64_t conf_number(const struct conf_key *k, const void *s); /* of a key that is no string */

#endif
