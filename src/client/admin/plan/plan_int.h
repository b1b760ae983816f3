/* What the planner needs of each kind, and what it offers them. */
#ifndef CROCKET_CLIENT_ADMIN_PLAN_PLAN_INT_H
#define CROCKET_CLIENT_ADMIN_PLAN_PLAN_INT_H

#include "client/admin/plan/plan.h"
#include "model/attributes.h"

struct plan_item {
    struct str name;
    const void *stored;
    bool is_system, is_customized;
};
struct plan_listing {
    struct plan_item *items; /* sorted by name */
    size_t count;
};

struct plan_rules {
    int (*list)(struct planner *r, size_t master, struct plan_listing *out, struct err *err);
    /* *stored stays NULL if the master lacks it. */
    int (*find)(struct planner *r, const char *address, struct str name, const void **stored, struct err *err);
    /* Fills m->now from m->stored, or with the settings of a new one if that is NULL. */
    void (*describe)(struct plan *p, struct plan_master *m);
    /* Before the masters' `then` is made: may change p->wanted, and what lacking masters begin with. */
    int (*prepare)(struct plan *p, struct err *err);
    /* After that: adds what follows from it, warns and refuses. */
    int (*judge)(struct plan *p, struct err *err);
    int (*judge_deletion)(struct plan *p, struct err *err);
    int (*run)(struct plan *plans, size_t n, struct err *err);
    int (*delete)(struct plan *p, struct err *err);
};
extern const struct plan_rules plan_topic_rules, plan_group_rules, plan_user_rules;

#define PLAN_ARENA(p)      (&(p)->planner->client->arena)
#define PLAN_TEXT(p, ...)  str_from(arena_printf(PLAN_ARENA(p), __VA_ARGS__))
#define PLAN_BOOL(x)       str_from((x) ? "true" : "false")
#define PLAN_WANTS(p, key) (settings_find(&(p)->wanted, STR_LIT(key)) != NULL)
#define PLAN_TARGETS(m, p) for (struct plan_master *m = plan_next_target(p, NULL); m; m = plan_next_target(p, m))

struct plan_master *plan_next_target(const struct plan *p, struct plan_master *after);
void plan_put(const struct plan *p, struct kv_table *t, const char *key, struct str value);
/* Returns a holder where the key changes; NULL if there is none. */
const struct plan_master *plan_alters(const struct plan *p, const char *key);
/* Returns a holder where the key changes to this value. */
const struct plan_master *plan_alters_to(const struct plan *p, const char *key, const char *value);
/* Returns whether the plan sends this setting: one that changes, or that is named again. */
bool plan_sends(const struct plan *p, const char *key);

void plan_warn(struct plan *p, enum plan_risk risk, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* Returns -1 with err, unless the planner only warns. */
int plan_refuse(struct plan *p, enum plan_risk risk, struct err *err, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Returns a broker that is not Crocket's; NULL if there is none. */
const char *planner_older_broker(struct planner *r);
/* The same for a broker that has no streams yet, and lets unread messages expire. */
const char *planner_broker_before_0_7(struct planner *r);
struct request;
/* Sends a change that has no effect, so there is nothing to ask the user. */
int planner_probe(struct planner *r, const char *address, const struct request *nothing, struct err *err);
void plan_check_trash(struct plan *p);
/* Returns the groups that have not read all of the plan's topic, with the numbers: "billing 5, audit unknown". Null if the
 * topic has no groups. */
struct str plan_unread_by_groups(const struct plan *p);
/* Returns whether a group has not read a message of the plan's topic that is older than that. Returns true in doubt. */
bool plan_has_unread_older_than(const struct plan *p, int64_t age_ms);

/* Returns the changes of a master's attributes as requests have them: "+a" with its value, and "-b". */
struct attributes plan_attribute_changes(const struct plan *p, const struct plan_master *m);
/* With checks_first, refuses a name or attributes that brokers would. */
int plan_check_as_broker(struct plan *p, const struct attribute_rules *rules, size_t name_max, struct err *err);

/* Sends the changes of these plans to one master, which is given by its index. */
typedef int plan_send_fn(struct plan *const *plans, size_t n, size_t master, struct err *err);
/* Calls `send` for each master with the plans that have it as a target. */
int plans_send(struct plan *plans, size_t n, plan_send_fn *send, struct err *err);
void plan_note_failure(const struct plan *p, struct plan_master *m, const struct err *why);

#endif
