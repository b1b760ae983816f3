/*
 * The subcommands of the executable. Each function gets the arguments of its subcommand (argv[0] is the name) and
 * returns the exit code. Main thread only.
 */
#ifndef CROCKET_CLI_CMD_H
#define CROCKET_CLI_CMD_H

#include "base/conf/args.h"

struct subcommand {
    const char *name;
    int (*run)(int argc, char **argv);
    const char *about;
    bool is_client; /* accepts --context */
    /* With a protected --context, the user has to confirm before the subcommand starts: it does not use struct
     * rmq_client, which would ask before the first change. */
    bool asks_at_once;
    /* What makes it purge or delete, separated by commas: its own name, commands of it, or options ("--prune"). That needs
     * the confirmation of a protected context however its servers are named. */
    const char *deletes;
    const char *heading; /* in --help, above it and those that follow */
};

int cmd_server(int argc, char **argv);  /* runs all subcommands that are servers, except mqproxy */
int cmd_mqproxy(int argc, char **argv); /* runs mqproxy; with -pm local, it is a broker with a proxy */
int cmd_mqshutdown(int argc, char **argv);
int cmd_health(int argc, char **argv);
int cmd_doctor(int argc, char **argv);
int cmd_history(int argc, char **argv);
int cmd_migrate(int argc, char **argv);
int cmd_mirror(int argc, char **argv);
int cmd_send(int argc, char **argv);
int cmd_tail(int argc, char **argv);
int cmd_replay(int argc, char **argv);
int cmd_consume(int argc, char **argv);
int cmd_topic(int argc, char **argv);
int cmd_topics(int argc, char **argv);
int cmd_group(int argc, char **argv);
int cmd_groups(int argc, char **argv);
int cmd_user(int argc, char **argv);
int cmd_users(int argc, char **argv);
int cmd_where(int argc, char **argv);
int cmd_bench(int argc, char **argv);
int cmd_plan(int argc, char **argv);
int cmd_store(int argc, char **argv);
int cmd_cert(int argc, char **argv);
int cmd_context(int argc, char **argv);
int cmd_top(int argc, char **argv);

/* Prints usage line, text and options to stdout. */
void cmd_help(const char *usage, const char *text, const struct arg_option *options, size_t count);
/* Prints the text and frees it. */
void cmd_print(struct buf *out);
/* cmd_options parses the options. It returns CMD_GO_ON, or the exit code after --help or an error. words: whether
 * arguments that are not options are allowed. */
enum { CMD_GO_ON = -1 };
int cmd_options(struct args *a, const char *usage, const char *text, bool words, const struct arg_option *options,
                size_t count, int argc, char **argv);
/* Fails with ARGS_WRONG if no topic or group can have this name. */
int cmd_check_name(struct str name, struct err *err);
/* Prints "crocket: text" to stderr, with a refusal in the user's words. Returns the exit code: 2 for wrong options, otherwise 1. */
int cmd_fail(const struct err *err);
/* Print a formatted error. cmd_wrongf is for wrong arguments and returns 2; cmd_failf returns 1. */
int cmd_wrongf(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
int cmd_failf(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Makes sure that file descriptors 0 to 2 are open. Call this first: if standard output is closed, the next file that
 * the program opens would receive the output. */
void cmd_begin(void);
/* Flushes stdout. Call this last. Returns the exit code, or 1 with an error on stderr if writing failed. */
int cmd_end(int exit_code);

/* ---- libraries.c: list of the linked libraries, for licence and security checks ---- */

/* Adds a line for each library: name, version, licence. */
void libraries_list(struct buf *out);
/* Adds a bill of materials in the format of CycloneDX 1.5. version: that of crocket. */
void libraries_bill(struct buf *out, const char *version);

#endif
