/* Commands for users and their policies. The same functions show, list and copy users and policies. */
#include "admin/admin_int.h"
#include "admin/risks.h"
#include "client/admin/access.h"

#include "base/need.h"
#include <errno.h>

#define OPT_EVERY_BROKER "c", "clusterName", "CLUSTER", false, "all brokers of this cluster, slaves too"
#define OPT_USER         "u", "username", "NAME", true, "user"
#define OPT_SUBJECT      "s", "subject", "User:NAME", true, "whose policies"

enum { USERS, POLICIES }; /* what a command shows, lists or copies */

/* Either a user, or a subject with its policies. */
union access_item {
    struct user_info user;
    struct acl_info acl;
};

/*
 * Applies a change to the broker of -b ADDR, or to the masters and slaves of -c CLUSTER, as each broker has its own
 * table of users. Slaves come first: after a change of the master they copy its table, and would refuse to make the
 * same change again.
 */
static int change_each(struct admin *a, admin_change_fn *change, void *arg, struct err *err)
{
    struct cluster_info info;
    struct rmq_brokers all = {0}, masters;
    if (admin_brokers(a, false, &masters, err))
        return -1;
    if (args_has(&a->args, "username"))
        risks_of_options(a, &masters, PLAN_USER);
    if (admin_option(a, "brokerAddr"))
        return admin_change_each(a, &masters, change, arg, err);
    if (rmq_cluster(&a->client, &info, err))
        return -1;
    all.items = need(arena_calloc(&a->client.arena, (cluster_info_count(&info) + 1) * sizeof *all.items));
    for (size_t m = 0; m < masters.count; m++) {
        const struct broker_data *b = cluster_info_broker(&info, masters.items[m].name);
        for (size_t i = b ? b->addr_count : 0; i-- > 0;)
            all.items[all.count++] =
                (struct rmq_broker){arena_strz(&a->client.arena, b->addrs[i].addr), b->broker_name};
    }
    return admin_change_each(a, &all, change, arg, err);
}

/* ---- creating, changing and deleting ---- */

static const struct arg_option create_user_options[] = {
    {OPT_BROKER},
    {OPT_EVERY_BROKER},
    {OPT_USER},
    {"p", "password", "SECRET", true, "its secret key"},
    {"t", "userType", "TYPE", false, "Normal (default), or Super (may do everything)"},
};

static const struct arg_option update_user_options[] = {
    {OPT_BROKER},
    {OPT_EVERY_BROKER},
    {OPT_USER},
    {"p", "password", "SECRET", false, "new secret key"},
    {"t", "userType", "TYPE", false, "Normal or Super"},
    {"s", "userStatus", "STATUS", false, "enable or disable"},
    {"k", "keepOld", "HOURS", false,
     "hours for which the old secret counts as well, up to 168 (default 0; for the user of the servers 168)"},
};

static const struct arg_option delete_user_options[] = {{OPT_BROKER}, {OPT_EVERY_BROKER}, {OPT_USER}};

static const struct arg_option put_acl_options[] = {
    {OPT_BROKER},
    {OPT_EVERY_BROKER},
    {OPT_SUBJECT},
    {"r", "resources", "LIST", true,
     "resources: *, Topic:NAME, Group:NAME, Cluster:NAME, separated by commas; NAME may end with *"},
    {"a", "actions", "LIST", true, "All, Pub, Sub, Create, Update, Delete, Get, List, separated by commas"},
    {"i", "sourceIp", "LIST", false, "only from these addresses or ranges, separated by commas"},
    {"d", "decision", "WORD", true, "Allow or Deny"},
};

static const struct arg_option delete_acl_options[] = {
    {OPT_BROKER},
    {OPT_EVERY_BROKER},
    {OPT_SUBJECT},
    {"r", "resources", "RESOURCE", false, "only the entry for this resource (default: all)"},
};

enum access_change { CREATE_USER, UPDATE_USER, DELETE_USER, CREATE_ACL, UPDATE_ACL, DELETE_ACL };

/* Changes a user. With --keepOld the secret is changed by a request of its own, which Java's brokers do not know. */
static int update_user(struct admin *a, const char *address, struct user_info *user, struct err *err)
{
    struct str secret = user->password;
    int32_t hours = 0;
    if (!args_has(&a->args, "keepOld"))
        return rmq_update_user(&a->client, address, user, err);
    user->password = STR_NULL;
    if (admin_i32(a, "keepOld", 0, PLAN_KEEP_HOURS_MAX, &hours, err) ||
        ((user->type.len || user->status.len) && rmq_update_user(&a->client, address, user, err)))
        return -1;
    return rmq_change_secret(&a->client, address, user->username, secret, hours * INT64_C(3600000), err);
}

static int change_on(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    static const char *const done[] = {"create user", "update user", "delete user",
                                       "create acl",  "update acl",  "delete acl"};
    enum access_change what = a->command->variant;
    struct user_info user = {admin_text(a, "username"), admin_text(a, "password"), admin_text(a, "userType"),
                             what == UPDATE_USER ? admin_text(a, "userStatus") : STR_NULL};
    int rc = what == CREATE_USER   ? rmq_create_user(&a->client, b->address, &user, err)
             : what == UPDATE_USER ? update_user(a, b->address, &user, err)
             : what == DELETE_USER ? rmq_delete_user(&a->client, b->address, user.username, err)
             : what == DELETE_ACL
                 ? rmq_delete_acl(&a->client, b->address, admin_text(a, "subject"), admin_text(a, "resources"), err)
                 : rmq_put_acl(&a->client, b->address, arg, what == CREATE_ACL, err);
    return rc ? -1 : output_done(&a->out, b->address, "%s to %s success.", done[what], b->address);
}

static int change(struct admin *a, struct err *err)
{
    return change_each(a, change_on, NULL, err);
}

static size_t read_list(struct admin *a, const char *option, struct str **out)
{
    size_t n = arena_items(&a->client.arena, admin_text(a, option), ',', out);
    need_ok(*out != NULL);
    return n;
}

static int put_acl(struct admin *a, struct err *err)
{
    struct str *resources, *actions, *ips;
    size_t n = read_list(a, "resources", &resources), n_actions = read_list(a, "actions", &actions),
           n_ips = read_list(a, "sourceIp", &ips);
    struct policy_entry *entries = need(arena_calloc(&a->client.arena, (n + 1) * sizeof *entries));
    for (size_t i = 0; i < n; i++)
        entries[i] = (struct policy_entry){resources[i], actions, ips, n_actions, n_ips, admin_text(a, "decision")};
    const struct policy policy = {STR_NULL, entries, n};
    return change_each(a, change_on, &(struct acl_info){admin_text(a, "subject"), &policy, 1}, err);
}

/* ---- showing and listing ---- */

/* Prints users with their passwords, which brokers return only to super users. */
static void print_users(struct admin *a, const struct user_info *users, size_t n)
{
    static const struct column columns[] = {{"#UserName", "username", -16},
                                            {"#Password", "password", -22},
                                            {"#UserType", "userType", -22},
                                            {"#UserStatus", "userStatus", -22}};
    (n ? output_table : output_rows)(&a->out, "users", columns, 4); /* no header for an empty table */
    for (const struct user_info *u = users; u < users + n; u++)
        output_cells(&a->out, CELL(u->username), CELL(u->password), CELL(u->type), CELL(u->status));
}

/* Joins texts as mqadmin prints them: "[Pub, Sub]", or "null" for an empty list. */
static struct str joined(struct admin *a, const struct str *texts, size_t n)
{
    struct arena *arena = &a->client.arena;
    return str_from(n ? arena_printf(arena, "[%.*s]", STR_ARG(arena_join(arena, ", ", texts, n))) : "null");
}

static void print_acls(struct admin *a, const struct acl_info *acls, size_t n)
{
    static const struct column columns[] = {{"#Subject", "subject", -16},    {"#PolicyType", "policyType", -10},
                                            {"#Resource", "resource", -22},  {"#Actions", "actions", -20},
                                            {"#SourceIp", "sourceIps", -24}, {"#Decision", "decision", -10}};
    output_table(&a->out, "acls", columns, 6);
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < acls[i].policy_count; j++)
            for (size_t k = 0; k < acls[i].policies[j].entry_count; k++) {
                const struct policy_entry *e = &acls[i].policies[j].entries[k];
                output_cells(&a->out, CELL(acls[i].subject), CELL(acls[i].policies[j].type), CELL(e->resource),
                             CELL(joined(a, e->actions, e->action_count)),
                             CELL(joined(a, e->source_ips, e->source_ip_count)), CELL(e->decision));
            }
}

static int find(struct admin *a, const char *address, struct str name, union access_item *out, bool *found,
                struct err *err)
{
    return a->command->variant == USERS ? rmq_user(&a->client, address, name, &out->user, found, err)
                                        : rmq_acl(&a->client, address, name, &out->acl, found, err);
}

static const struct arg_option get_user_options[] = {{OPT_BROKER}, {OPT_CLUSTER}, {OPT_USER}};
static const struct arg_option get_acl_options[] = {{OPT_BROKER}, {OPT_CLUSTER}, {OPT_SUBJECT}};

static int get(struct admin *a, struct err *err)
{
    bool users = a->command->variant == USERS, found = false;
    struct rmq_brokers brokers;
    union access_item item;
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    for (size_t i = 0; !found && i < brokers.count; i++)
        if (find(a, brokers.items[i].address, admin_text(a, users ? "username" : "subject"), &item, &found, err))
            return -1;
    if (users)
        print_users(a, &item.user, found);
    else
        print_acls(a, &item.acl, found);
    return output_table_end(&a->out);
}

static const struct arg_option list_user_options[] = {
    {OPT_BROKER},
    {OPT_CLUSTER},
    {"f", "filter", "TEXT", false, "only users whose name contains this text"},
};

static const struct arg_option list_acl_options[] = {
    {OPT_BROKER},
    {OPT_CLUSTER},
    {"s", "subject", "TEXT", false, "only subjects that contain this text"},
    {"r", "resource", "TEXT", false, "only resources that contain this text"},
};

static int list(struct admin *a, struct err *err)
{
    bool is_users = a->command->variant == USERS;
    struct rmq_brokers brokers;
    struct user_info *users = NULL;
    struct acl_info *acls = NULL;
    size_t n = 0;
    if (admin_brokers(a, false, &brokers, err))
        return -1;
    for (size_t i = 0; n == 0 && i < brokers.count; i++) {
        const char *address = brokers.items[i].address;
        if (is_users
                ? rmq_users(&a->client, address, admin_text(a, "filter"), &users, &n, err)
                : rmq_acls(&a->client, address, admin_text(a, "subject"), admin_text(a, "resource"), &acls, &n, err))
            return -1;
    }
    if (is_users)
        print_users(a, users, n);
    else
        print_acls(a, acls, n);
    return output_table_end(&a->out);
}

/* ---- copying to another broker ---- */

static const struct arg_option copy_user_options[] = {
    {"f", "fromBroker", "ADDR", true, "broker to copy from"},
    {"t", "toBroker", "ADDR", true, "broker to copy to"},
    {"u", "usernames", "NAMES", false, "only these users, separated by commas"},
};

static const struct arg_option copy_acl_options[] = {
    {"f", "fromBroker", "ADDR", true, "broker to copy from"},
    {"t", "toBroker", "ADDR", true, "broker to copy to; it must have the users"},
    {"s", "subjects", "LIST", false, "only the policies of these subjects, separated by commas"},
};

static int copy_user(struct admin *a, const struct user_info *user, struct err *err)
{
    const char *to = admin_option(a, "toBroker");
    struct user_info there;
    bool found;
    if (str_is_null(user->password))
        return err_set(err, EPERM,
                       "%s shows the secrets of its users only to a super user; set ROCKETMQ_ACCESS_KEY and "
                       "ROCKETMQ_SECRET_KEY",
                       admin_option(a, "fromBroker"));
    return rmq_user(&a->client, to, user->username, &there, &found, err)
               ? -1
               : (found ? rmq_update_user : rmq_create_user)(&a->client, to, user, err);
}

static int copy_one(struct admin *a, const union access_item *item, struct err *err)
{
    const char *from = admin_option(a, "fromBroker"), *to = admin_option(a, "toBroker");
    bool is_user = a->command->variant == USERS;
    if (is_user ? copy_user(a, &item->user, err) : rmq_put_acl(&a->client, to, &item->acl, false, err))
        return -1;
    return output_done(&a->out, to, "copy %s of %.*s from %s to %s success.", is_user ? "user" : "acl",
                       STR_ARG(is_user ? item->user.username : item->acl.subject), from, to);
}

static int copy(struct admin *a, struct err *err)
{
    bool is_users = a->command->variant == USERS, found;
    struct str names = admin_text(a, is_users ? "usernames" : "subjects"), name;
    const char *from = admin_option(a, "fromBroker");
    struct user_info *users;
    struct acl_info *acls;
    union access_item one;
    size_t n = 0;
    if (str_blank(names) && (is_users ? rmq_users(&a->client, from, STR_NULL, &users, &n, err)
                                      : rmq_acls(&a->client, from, STR_NULL, STR_NULL, &acls, &n, err)))
        return -1;
    for (size_t i = 0; i < n; i++)
        if (copy_one(a, is_users ? &(union access_item){.user = users[i]} : &(union access_item){.acl = acls[i]}, err))
            return -1;
    while (str_item(&names, ',', &name)) {
        if (find(a, from, name, &one, &found, err))
            return -1;
        if (!found)
            return err_set(err, ENOENT, "%s has no %s %.*s to copy", from, is_users ? "user" : "policies of",
                           STR_ARG(name));
        if (copy_one(a, &one, err))
            return -1;
    }
    return 0;
}

static const struct admin_command commands[] = {
    {"createUser", "create a user", OPTIONS(create_user_options), change, CREATE_USER, .changes = CHANGES_GROUPS},
    {"updateUser", "change a user's secret, type or status", OPTIONS(update_user_options), change, UPDATE_USER,
     .changes = CHANGES_GROUPS},
    {"deleteUser", "delete a user and its policies", OPTIONS(delete_user_options), change, DELETE_USER,
     .changes = CHANGES_GROUPS},
    {"getUser", "show a user", OPTIONS(get_user_options), get, USERS},
    {"listUser", "list users", OPTIONS(list_user_options), list, USERS},
    {"copyUser", "copy users from one broker to another", OPTIONS(copy_user_options), copy, USERS,
     .changes = CHANGES_NAMED_GROUPS},
    {"createAcl", "allow or deny a user access to resources", OPTIONS(put_acl_options), put_acl, CREATE_ACL,
     .changes = CHANGES_GROUPS},
    {"updateAcl", "change the policies of a user", OPTIONS(put_acl_options), put_acl, UPDATE_ACL,
     .changes = CHANGES_GROUPS},
    {"deleteAcl", "delete policies of a user", OPTIONS(delete_acl_options), change, DELETE_ACL,
     .changes = CHANGES_GROUPS},
    {"getAcl", "show the policies of a user", OPTIONS(get_acl_options), get, POLICIES},
    {"listAcl", "list policies", OPTIONS(list_acl_options), list, POLICIES},
    {"copyAcl", "copy policies from one broker to another", OPTIONS(copy_acl_options), copy, POLICIES,
     .changes = CHANGES_NAMED_GROUPS},
};
const struct admin_table admin_access_commands = ADMIN_TABLE(commands);
