/*
 * Plain commands, such as "crocket create topic orders". Each reads its options as words (words.h), and has the planner
 * make the change. Memory is that of the client's arena. Main thread only.
 */
#ifndef CROCKET_ADMIN_PLAIN_PLAIN_H
#define CROCKET_ADMIN_PLAIN_PLAIN_H

#include "admin/admin_int.h"
#include "admin/plain/words.h"

extern const struct admin_table plain_topic_commands, plain_group_commands, plain_user_commands;
extern const struct admin_table plain_skip_commands, plain_dead_selection_commands, plain_delayed_commands;

#define OPT_PLAIN_CLUSTER "c", "cluster", "CLUSTER", false, "the cluster, if the name servers know several"
#define OPT_ATTRIBUTE                                                                                                  \
    NULL, "attribute", "KEY=VALUE", false, "set an attribute, or remove it with KEY=default; repeatable"

/* The topic, group or user that a command is for. Must not be moved. */
struct plain {
    struct admin *a;
    const char *kind, *name, *cluster;
    struct rmq_brokers masters;
    struct planner planner;
    struct plan plan;
};

/* Finds the cluster and its masters, for a command with OPT_PLAIN_CLUSTER or one that takes all clusters. */
int plain_planner(struct admin *a, struct planner *out, struct err *err);
/* Returns the name that follows the command; NULL with err, also if an option is empty. kind: such as "group". */
const char *plain_operand(struct admin *a, const char *kind, struct err *err);
/* Reads the name, and does what plain_planner does. */
int plain_begin(struct plain *p, struct admin *a, struct err *err);
/* The same, and reads p->plan. Unless may_lack, a master must have it. */
int plain_find(struct plain *p, struct admin *a, enum plan_kind kind, bool may_lack, struct err *err);
int plain_not_found(const struct plain *p, struct err *err);
/* A deletion that has failed halfway leaves routes, for which it can be repeated. */
bool plain_has_route(struct plain *p, struct str topic);

/* Returns the settings that the options of "create" or "set" name for a topic or group. */
int plain_wanted(struct admin *a, enum plan_kind kind, struct kv_table *out, struct err *err);
/* Fails if a holder has another value than one that is wanted. */
int plain_check_unchanged(struct plain *p, const struct kv_table *wanted, struct err *err);
/* Comes before plans_run: makes the queues that the plans add readable, and waits until consumers know them. *has_waited
 * tells the caller that what it has read of other things is old. */
int plain_open_queues(struct admin *a, struct plan *plans, size_t count, bool *has_waited, struct err *err);
/* Runs p->plan, and prints its warnings. */
int plain_run(struct plain *p, struct err *err);
/* Plans and runs a change. */
int plain_change(struct plain *p, const struct kv_table *wanted, enum plan_reach reach, struct err *err);
/* The same for "pause" and "resume", with their result. */
int plain_pause(struct plain *p, enum plan_reach reach, struct err *err);

int plain_delete_group(struct admin *a, struct err *err);       /* group_delete.c */
const char *plain_new_secret(struct admin *a, struct err *err); /* user.c; NULL: with err */

/* Prints the first line of the output, such as "created topic orders". Returns 0. */
int plain_result(struct plain *p, const char *result);
/* Prints the result of "set", with old and new values. Returns 0. */
int plain_print_changes(struct plain *p);
/* Ends a list. missed: why it may be incomplete, which makes the exit code 1; NULL: it is complete. Returns 0. */
int plain_end_list(struct admin *a, const char *missed);
void plain_print_warnings(struct plan *plan); /* and forgets them */
#define PLAIN_TEXT(a, ...) ((const char *)need(arena_printf(&(a)->client.arena, __VA_ARGS__)))

#endif
