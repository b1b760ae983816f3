/* Plain commands for users and their permissions. */
#include "admin/plain/plain.h"

#include "base/codec/base64.h"
#include "client/admin/access.h"

#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

enum { SECRET_BYTES = 24, CREATE_OPTIONS = 8 };

/* "create" takes the first CREATE_OPTIONS. */
static const struct arg_option options[] = {
    {NULL, "topic", "TOPIC", false, "may send to this topic and consume it"},
    {NULL, "produce", "TOPIC", false, "may send to this topic"},
    {NULL, "consume", "TOPIC", false, "may consume this topic"},
    {NULL, "group", "GROUP", false, "may consume as a member of this group"},
    {NULL, "from", "ADDRS", false, "those permissions hold only from these addresses or ranges"},
    {NULL, "super", NULL, false, "may do everything; only crocket admin updateUser takes that back"},
    {NULL, "secret", "SECRET", false, "its secret; - reads standard input (of a new user: a generated one)"},
    {OPT_PLAIN_CLUSTER},
    {NULL, "new-secret", NULL, false, "generate a new secret, and print it"},
    {NULL, "keep-old", "HOURS", false,
     "the old secret counts for this time, too: up to 7d (default 0; for the user of the servers 7d)"},
    {NULL, "revoke-topic", "TOPIC", false, "remove its permission for this topic"},
    {NULL, "revoke-group", "GROUP", false, "remove its permission for this group"},
};

static const char notes[] =
    "Options for permissions can be repeated, and take lists (orders,payments) and prefixes ('orders*').\n"
    "A new permission replaces the one for the same name. Others add up: --consume pu takes nothing from --topic 'p*'.\n"
    "A consumer needs its topic and its group. crocket tail needs --group TOOLS_CONSUMER.\n";

static const char *subject_of(struct plain *p)
{
    return PLAIN_TEXT(p->a, "User:%s", p->name);
}

/* Reads the permissions of the user at one broker. */
static int read_policy(struct plain *p, const struct rmq_broker *b, struct policy *out, struct err *err)
{
    struct acl_info acl;
    bool found;
    *out = (struct policy){0};
    if (rmq_acl(&p->a->client, b->address, str_from(subject_of(p)), &acl, &found, err))
        return -1;
    for (size_t i = 0; found && i < acl.policy_count; i++)
        if (!str_ieq(acl.policies[i].type, STR_LIT("Default")))
            *out = acl.policies[i];
    return 0;
}

static struct str joined(struct plain *p, const struct str *items, size_t n)
{
    return n ? need_str(arena_join(&p->a->client.arena, ",", items, n)) : STR_NULL;
}

static void print_policy(struct plain *p, const struct policy *policy)
{
    static const struct column columns[] = {
        {"", "resource", -24}, {"", "decision", -5}, {"", "actions", -11}, {"", "from", -1}};
    output_rows(&p->a->out, "permissions", columns, 4);
    for (size_t i = 0; i < policy->entry_count; i++) {
        const struct policy_entry *e = &policy->entries[i];
        struct str actions = joined(p, e->actions, e->action_count),
                   from = joined(p, e->source_ips, e->source_ip_count);
        output_cells(&p->a->out, CELL(e->resource), CELL(e->decision), CELL(actions), CELL(from));
        output_text(&p->a->out, "%.*s: %.*s %.*s%s%.*s\n", STR_ARG(e->resource), STR_ARG(e->decision), STR_ARG(actions),
                    from.len ? " from " : "", STR_ARG(from));
    }
    output_table_end(&p->a->out);
}

const char *plain_new_secret(struct admin *a, struct err *err)
{
    char bytes[SECRET_BYTES];
    struct buf text = {0};
    if (getrandom(bytes, sizeof bytes, 0) != SECRET_BYTES) {
        err_fill_sys(err, errno, "cannot generate a secret; name one with --secret");
        return NULL;
    }
    base64_url_add(&text, str_make(bytes, sizeof bytes));
    return need_str(buf_keep(&text, &a->client.arena)).ptr;
}

/* Sets *out to NULL if the command neither names nor generates one. */
static int read_secret(struct admin *a, bool generates, const char **out, struct err *err)
{
    struct str secret;
    *out = admin_option(a, "secret");
    if (*out && strcmp(*out, "-") == 0) {
        if (admin_secret(a, NULL, &secret, err))
            return -1;
        if (secret.len == 0)
            return err_set(err, ARGS_WRONG, "--secret - found no secret on standard input");
        if (!admin_is_one_line(secret))
            return err_set(err, ARGS_WRONG,
                           "--secret - found several lines on standard input; give it only the secret");
        *out = secret.ptr;
    } else if (*out == NULL && generates) {
        return (*out = plain_new_secret(a, err)) ? 0 : -1;
    }
    return 0;
}

/* Call before a secret is sent. If it is a generated one, it is then printed even if the command fails. */
static void note_secret(struct admin *a, const char *secret)
{
    if (secret && !args_has(&a->args, "secret") && !args_has(&a->args, "dry-run"))
        snprintf(a->secret, sizeof a->secret, "%s", secret);
}

/* Brokers store users and permissions even while they do not check them. key: the setting that makes them. */
static void warn_unless_enabled(struct plain *p, const char *key)
{
    if (p->masters.count && str_eqz(planner_config(&p->planner, 0, key), "false"))
        admin_warn(PLAIN_TEXT(p->a, "this limits nobody while %.*s has %s=false; see crocket help access",
                              STR_ARG(p->masters.items->name), key));
}

static int print_user(struct plain *p, const char *result)
{
    struct policy now;
    warn_unless_enabled(p, "authorizationEnabled");
    plain_result(p, result);
    if (*p->a->secret)
        output_str(&p->a->out, "secret:", "secret", str_from(p->a->secret));
    if (!p->a->out.json) /* JSON is dropped if the change turns out to have missed a broker */
        *p->a->secret = '\0';
    if (!p->a->dry_run && /* the brokers still have the old permissions */
        read_policy(p, p->plan.holders ? &plan_holder(&p->plan)->broker : p->masters.items, &now, IGNORED) == 0)
        print_policy(p, &now);
    if (args_has(&p->a->args, "super") || plan_any_has(&p->plan, SET_USER_TYPE, "Super"))
        output_line(&p->a->out, "It is a super user: no permission limits it.");
    return 0;
}

static int read_wanted(struct admin *a, struct kv_table *wanted, struct err *err)
{
    size_t given = 0;
    for (size_t at = 0; args_next(&a->args, "from", &at);)
        given++;
    return given > 1 ? err_set(err, ARGS_WRONG, "--from cannot be repeated; write one list, such as 10.0.0.0/8,::1")
                     : plain_wanted(a, PLAN_USER, wanted, err);
}

/* A permission that is changed keeps its addresses, unless --from names others. */
static void keep_addresses(struct plain *p, struct kv_table *wanted)
{
    SETTINGS_EACH(x, wanted) {
        const struct str old = kv_table_get(&plan_holder(&p->plan)->now, x->key);
        ptrdiff_t from = str_find(old, STR_LIT(" from "));
        if (x->value.len && from >= 0 && str_starts(old, STR_LIT("Allow")) && !args_has(&p->a->args, "from"))
            settings_put(&p->a->client.arena, wanted, x->key,
                         str_from(PLAIN_TEXT(p->a, "%.*s%s", STR_ARG(x->value), old.ptr + from)));
    }
}

/* Fails if the user exists, and is not as the command names it. */
static int check_same(struct plain *p, const struct kv_table *wanted, struct err *err)
{
    const struct str key = plan_user_conflict(&p->plan, wanted);
    const char *differs;
    if (str_is_null(key))
        return 0;
    if (str_eqz(key, SET_PAUSED))
        return err_set(err, EEXIST, "user %s exists, and is paused. To change that: crocket resume user %s", p->name,
                       p->name);
    if (str_eqz(key, SET_USER_TYPE))
        differs = "--super";
    else if (str_eqz(key, SET_SECRET))
        differs = "its secret";
    else if (settings_find(wanted, key))
        differs = PLAIN_TEXT(p->a, "its permission for %.*s", STR_ARG(key));
    else
        differs = PLAIN_TEXT(p->a, "a further permission, for %.*s", STR_ARG(key));
    return err_set(err, EEXIST, "user %s exists, and differs in %s. To change it: crocket set user %s", p->name,
                   differs, p->name);
}

static int create(struct admin *a, struct err *err)
{
    struct plain p;
    struct kv_table wanted;
    const char *secret;
    if (read_wanted(a, &wanted, err) || read_secret(a, true, &secret, err) || plain_find(&p, a, PLAN_USER, true, err))
        return -1;
    if (p.plan.holders)
        keep_addresses(&p, &wanted);
    if (p.plan.holders == 0 || args_has(&a->args, "secret"))
        settings_put(&a->client.arena, &wanted, STR_LIT(SET_SECRET), str_from(secret));
    if (check_same(&p, &wanted, err) || plan_change(&p.plan, &wanted, REACH_LACKING, err))
        return -1;
    note_secret(a, p.plan.holders ? NULL : secret);
    return plain_run(&p, err) ? -1 : print_user(&p, p.plan.added ? "created" : "unchanged");
}

static int set(struct admin *a, struct err *err)
{
    struct plain p;
    struct kv_table wanted;
    const char *secret;
    int32_t hours = -1;
    if (args_has(&a->args, "secret") && args_has(&a->args, "new-secret"))
        return err_set(err, ARGS_WRONG, "--secret and --new-secret cannot be combined");
    if (admin_i32(a, "keep-old", 0, PLAN_KEEP_HOURS_MAX, &hours, err) || read_wanted(a, &wanted, err) ||
        read_secret(a, args_has(&a->args, "new-secret"), &secret, err))
        return -1;
    if (secret == NULL && hours < 0 && wanted.pair_count == 0)
        return err_set(err, ARGS_WRONG, "name what to change; crocket set user --help lists the options");
    if (plain_find(&p, a, PLAN_USER, false, err))
        return -1;
    SETTINGS_EACH(x, &wanted)
        if (x->value.len == 0 && plan_differs(&p.plan, &wanted, x->key) == NULL)
            return err_set(err, ENOENT, "user %s has no permission for %.*s to revoke", p.name, STR_ARG(x->key));
    keep_addresses(&p, &wanted);
    if (secret)
        settings_put(&a->client.arena, &wanted, STR_LIT(SET_SECRET), str_from(secret));
    p.plan.keep_hours = hours;
    if (plan_change(&p.plan, &wanted, REACH_HOLDERS, err))
        return -1;
    note_secret(a, secret);
    if (plain_run(&p, err))
        return -1;
    if (p.plan.holders < p.masters.count)
        admin_warn(PLAIN_TEXT(
            a, "only %zu of %zu brokers have user %s; crocket create user with its permissions adds it to the others",
            p.plan.holders, p.masters.count, p.name));
    return print_user(&p, "changed");
}

static int pause_or_resume(struct admin *a, struct err *err)
{
    struct plain p;
    if (plain_find(&p, a, PLAN_USER, false, err) || plain_pause(&p, REACH_HOLDERS, err))
        return -1;
    if (a->command->variant)
        warn_unless_enabled(&p, "authenticationEnabled");
    return 0;
}

static int delete_user(struct admin *a, struct err *err)
{
    struct plain p;
    struct policy old;
    if (plain_find(&p, a, PLAN_USER, false, err) || plan_deletion(&p.plan, err) ||
        read_policy(&p, &plan_holder(&p.plan)->broker, &old, err) || plain_run(&p, err))
        return -1;
    plain_result(&p, "deleted");
    print_policy(&p, &old);
    return 0;
}

static const struct arg_option cluster_options[] = {{OPT_PLAIN_CLUSTER}};

#define OF_USER .operand = "USER", .changes = CHANGES_GROUPS
static const struct admin_command commands[] = {
    {"create user", "create a user, with its permissions for topics and groups", options, CREATE_OPTIONS, create,
     OF_USER, .notes = notes},
    {"set user", "change the permissions or the secret of a user; the rest stays", OPTIONS(options), set, OF_USER,
     .notes = notes},
    {"delete user", "delete a user and its permissions", OPTIONS(cluster_options), delete_user, OF_USER},
    {"pause user", "refuse all requests of a user", OPTIONS(cluster_options), pause_or_resume, true, OF_USER},
    {"resume user", "accept the requests of a user again", OPTIONS(cluster_options), pause_or_resume, OF_USER},
};
const struct admin_table plain_user_commands = ADMIN_TABLE(commands);
