/*
 * Plain commands, such as "crocket create topic orders". Each reads what the brokers have, and then runs commands of
 * "crocket admin" or the client calls behind them. Memory is that of the client's arena. Main thread only.
 */
#ifndef CROCKET_ADMIN_PLAIN_PLAIN_H
#define CROCKET_ADMIN_PLAIN_PLAIN_H

#include "admin/admin_int.h"
#include "base/need.h"

extern const struct admin_table plain_topic_commands, plain_group_commands, plain_user_commands;

#define OPT_PLAIN_CLUSTER "c", "cluster", "CLUSTER", false, "the cluster, if the name servers know several"

/* The topic, group or user that a command is for. */
struct plain {
    struct admin *a;
    const char *kind, *name, *cluster;
    struct rmq_brokers masters, holders; /* holders: the masters that have it */
    struct kv_table *settings;           /* of each holder, with the keys of struct wish */
    bool is_loud;                        /* commands of "crocket admin" print their own output */
};

/* ---- plain.c ---- */

/* Reads the name, and finds the cluster and its masters. */
int plain_begin(struct plain *p, struct admin *a, struct err *err);
/* The same, and calls `read` for each master with p as its argument. Unless may_lack, one of them must be a holder. */
int plain_find(struct plain *p, struct admin *a, admin_change_fn *read, bool may_lack, struct err *err);
int plain_not_found(const struct plain *p, struct err *err);
/* A deletion that has failed halfway leaves routes, for which it can be repeated. */
bool plain_has_route(struct plain *p, struct str topic);
void plain_add_holder(struct plain *p, const struct rmq_broker *b, const struct kv_pair *attributes, size_t n);
/* Adds a setting to the holder that was added last. */
void plain_add_setting(struct plain *p, const char *key, struct str value);
/* Returns whether a holder has this value. */
bool plain_any_has(const struct plain *p, const char *key, const char *value);
/* Returns the masters that are no holders. Fails if a broker that is away may be one. */
int plain_lacking(struct plain *p, struct rmq_brokers *out, struct err *err);
/* Call before a deletion. Returns false, with a warning, if a holder is known to keep no trash. */
bool plain_check_trash(struct plain *p);

/* Runs a command of "crocket admin" on these masters. options: long names and values, up to a NULL name. Those whose
 * value is NULL are left out. */
int plain_call(struct plain *p, const struct rmq_brokers *on, const char *command, const char *const *options,
               struct err *err);
#define CALL_WITH(...) ((const char *const[]){__VA_ARGS__, NULL})
/* Prints the first line of the output, such as "created topic orders". Returns 0. */
int plain_result(struct plain *p, const char *result);
/* Prints to standard error, which --dry-run and --json show, too. */
void plain_warn(const char *text);
#define PLAIN_TEXT(a, ...) ((const char *)need(arena_printf(&(a)->client.arena, __VA_ARGS__)))

/* ---- wishes.c: settings of topics and groups that the command line names ---- */

struct wish {
    const char *option;
    const char *key;   /* an attribute, or an option of the admin command, such as "--order" */
    const char *value; /* NULL: the attribute is removed */
};
struct wishes {
    struct wish items[2 * ARGS_MAX];
    size_t count;
};

#define OPT_ATTRIBUTE                                                                                                  \
    NULL, "attribute", "KEY=VALUE", false, "set an attribute, or remove it with KEY=default; repeatable"

/* For what can be turned off. Times take only "default", since "off" would read as "no limit". */
bool wish_is_off(const char *value);
const struct wish *wish_find(const struct wishes *w, const char *key); /* NULL: none */
void wish_add(struct wishes *w, const char *option, const char *key, const char *value);
/* Adds the value of an option if it is given: a whole number, or for attributes of time a length of time with its unit. */
struct wished_number {
    const char *option, *key;
    int64_t min, max;
};
int wish_number(struct admin *a, struct wishes *w, const struct wished_number *number, struct err *err);
/* Adds --ordered and --unordered as order_key, and each --attribute that the command's help lists. */
int wish_common(struct admin *a, struct wishes *w, const char *order_key, struct err *err);
/* Fails if no topic or group can have this name. */
int plain_check_name(struct str name, struct err *err);
/* Fails if a holder has another value than one that is wished for. */
int wishes_check_met(struct plain *p, const struct wishes *w, struct err *err);
/* Runs updateTopic or updateSubGroup. name_option: its option for p->name. */
int wishes_apply(struct plain *p, const struct wishes *w, const struct rmq_brokers *on, const char *command,
                 const char *name_option, struct err *err);
/* Prints the result of "set", with old and new values. Returns 0. */
int wishes_print(struct plain *p, const struct wishes *w);

#endif
