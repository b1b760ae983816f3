/*
 * Parses command lines by a table with one row per option: its names, whether it takes a value, and its help text. All
 * spellings of the Java tools are read: -n VALUE, -nVALUE, --name VALUE, --name=VALUE, short names of more than one
 * letter, and the unambiguous beginning of a long name. Parsed values are views of argv; nothing to free. Not
 * thread-safe. Wrong options give the error code ARGS_WRONG, so that scripts can tell them from a command that failed.
 */
#ifndef CROCKET_BASE_ARGS_H
#define CROCKET_BASE_ARGS_H

#include "base/buf.h"
#include "base/err.h"

enum { ARGS_MAX = 256 };
#define ARGS_WRONG (1 << 20) /* code of a struct err */

struct arg_option {
    const char *brief; /* short name, such as "n", or NULL */
    const char *name;  /* long name, such as "namesrvAddr", or NULL; an option has at least one name */
    const char *value; /* placeholder in the help, such as "ADDR"; NULL for an option without value */
    bool required;
    const char *help;
    bool bare;         /* the value may be missing, at the end or before another option; it is "" then */
    const char *words; /* allowed values, as the error lists them: "put, get or delete"; NULL: the caller checks */
};

struct args {
    const char *command; /* name of the program: argv[0] */
    const struct arg_option *options;
    size_t option_count;
    struct {
        const struct arg_option *option;
        const char *value; /* "" for an option without value */
    } given[ARGS_MAX];
    size_t given_count;
    const char *plain[ARGS_MAX]; /* words that are not options, in order */
    size_t plain_count;
};

/* Parses argv[1] and the following words. Returns -1 with err for an unknown option, or a value that is missing or not
 * allowed. -h and --help need no row: call args_wants_help before args_check. */
int args_parse(struct args *a, const struct arg_option *options, size_t count, int argc, char **argv, struct err *err);
bool args_wants_help(const struct args *a);
int args_check(const struct args *a, struct err *err); /* returns -1 if a required option is missing */

/* `name` is the option's long name, or its short name if it has no long one. If an option is given several times, the
 * last one counts. */
const char *args_get(const struct args *a, const char *name); /* returns NULL if the option was not given */
const char *args_or(const struct args *a, const char *name, const char *otherwise);
bool args_has(const struct args *a, const char *name);
/* Returns the next value of an option that may be repeated, or NULL after the last one; *at starts as 0. */
const char *args_next(const struct args *a, const char *name, size_t *at);
/* Reads a number. *out does not change if the option is absent. Returns -1 with err unless the value is a number in
 * [min, max]. */
int args_i64(const struct args *a, const char *name, int64_t min, int64_t max, int64_t *out, struct err *err);

/* Appends the help text of the options, one per line. */
void args_help(struct buf *out, const struct arg_option *options, size_t count);

#endif
