/* What the subcommands share that show topics, groups and users. Main thread only. */
#ifndef CROCKET_CLI_CLIENT_VIEW_H
#define CROCKET_CLI_CLIENT_VIEW_H

#include "admin/plain/words.h"
#include "admin/print/output.h"

struct view {
    struct rmq_client client;
    struct output out;
    const char *kind, *cluster; /* cluster NULL: all */
    struct str name;
};

struct view_command {
    const char *usage, *about;
    int (*print)(struct view *v, struct err *err);
    const char *kind; /* "topic", "group" or "user", if the command takes the name of one */
    bool takes_cluster;
};
/* Returns the exit code. */
int view_run(const struct view_command *command, int argc, char **argv);

/* Prints "title yes" or "title no", or a boolean in JSON. */
void view_flag(struct view *v, const char *title, const char *json, bool value);
#define CELL_FLAG(o, x) ((o)->json ? CELL_BOOL(x) : CELL((x) ? "yes" : "no"))
/* Return a setting as the plain options write it: "30d", "forever" or "default"; "100/s", also for "100". */
struct str view_retention(struct view *v, const struct topic_config *t);
struct str view_rate(struct view *v, struct str rate);

/* Returns the text of an error for a line of the output: in the user's words, except in JSON. */
const char *view_reason(struct view *v, const struct err *why);

/* What one master has of a group or user. */
struct view_master {
    struct rmq_broker broker;
    const void *stored;       /* as in struct plan_master */
    struct kv_table settings; /* of the planner, with the secret */
    struct kv_table words;    /* as words_write returns them, but with the value in place of WORD_KEEP */
    bool has, failed;
    struct err why;
};
/* Reads v->name at all masters, and returns the first that has it; NULL with err. Prints a line for each difference from
 * that one, and for each master that fails. */
const struct view_master *view_masters(struct view *v, enum plan_kind kind, struct err *err);
const struct view_master *view_brokers(struct view *v, enum plan_kind kind, struct rmq_brokers masters,
                                       struct err *err);
/* For a terminal: prints the main settings of a topic or group and those that are set, by the names of their options. */
void view_show_settings(struct view *v, enum plan_kind kind, const struct kv_table *words);

#endif
