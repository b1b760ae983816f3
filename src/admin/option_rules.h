/*
 * Options that a subcommand would ignore, because they belong to another of its commands or need another option. They
 * are refused. Only "crocket admin" warns instead, because mqadmin accepts them. Main thread only.
 */
#ifndef CROCKET_ADMIN_OPTION_RULES_H
#define CROCKET_ADMIN_OPTION_RULES_H

#include "base/conf/args.h"

/* Lists are separated by spaces. In `only` and `not_with`, "--name" is an option, and any other word a command of the
 * subcommand, such as "export". */
struct option_rule {
    const char *options;  /* long names, without dashes */
    const char *only;     /* they have an effect only with one of these */
    const char *not_with; /* they have no effect with any of these */
    bool once;            /* of several values only the last one has an effect */
    bool refused;         /* also by option_rules_warn, because ignoring them would do harm */
    const char *advice;   /* what to do instead; may be NULL */
};

/* Returns -1 with ARGS_WRONG for the first option that would be ignored. The rules end with an empty one. The command is the
 * first argument that is not an option. */
int option_rules_check(const struct args *a, const struct option_rule *rules, struct err *err);
/* The same, but prints a warning instead, unless the rule has `refused`. */
int option_rules_warn(const struct args *a, const struct option_rule *rules, struct err *err);

#endif
