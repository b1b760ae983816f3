/* Plain commands for users and their permissions. */
#include "admin/plain/plain.h"

#include "base/codec/base64.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "wire/remoting/signature.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/random.h>

enum { SECRET_BYTES = 24, SECRET_MAX = 1024, KEEP_HOURS_MAX = 168, CREATE_OPTIONS = 8 };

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

/* The permission for one resource, such as "Topic:orders". may: MAY_PUB and MAY_SUB; 0 revokes it. */
struct grant {
    struct grant *next;
    const char *resource;
    int may;
};

static int add_grant(struct admin *a, struct grant **list, const char *resource, int may, struct err *err)
{
    while (*list && strcmp((*list)->resource, resource) != 0)
        list = &(*list)->next;
    if (*list && (may == 0) != ((*list)->may == 0))
        return err_set(err, ARGS_WRONG, "%s cannot be both allowed and revoked", resource);
    if (*list == NULL)
        *list = need(arena_calloc(&a->client.arena, sizeof **list));
    (*list)->resource = resource;
    (*list)->may |= may;
    return 0;
}

static int check_addresses(struct admin *a, struct err *err)
{
    size_t given = 0;
    for (size_t at = 0; args_next(&a->args, "from", &at);)
        given++;
    if (given > 1)
        return err_set(err, ARGS_WRONG, "--from cannot be repeated; write one list, such as 10.0.0.0/8,::1");
    for (struct str rest = admin_text(a, "from"), range; str_item(&rest, ',', &range);) {
        char *address = need(arena_strz(&a->client.arena, range)), *slash = strchr(address, '/');
        struct in6_addr ignored;
        int32_t bits = 0;
        if (slash)
            *slash = '\0';
        bool is_v6 = strchr(address, ':');
        if (inet_pton(is_v6 ? AF_INET6 : AF_INET, address, &ignored) != 1 ||
            (slash && !str_to_i32(str_from(slash + 1), &bits)) || bits < 0 || bits > (is_v6 ? 128 : 32))
            return err_set(err, ARGS_WRONG,
                           "--from cannot have \"%.*s\"; write addresses or ranges, such as 10.0.0.0/8",
                           STR_ARG(range));
    }
    return 0;
}

static int read_grants(struct admin *a, struct grant **list, struct err *err)
{
    static const struct {
        const char *option, *kind;
        int may;
    } kinds[] = {{"topic", "Topic", MAY_PUB | MAY_SUB}, {"produce", "Topic", MAY_PUB}, {"consume", "Topic", MAY_SUB},
                 {"group", "Group", MAY_SUB},           {"revoke-topic", "Topic", 0},  {"revoke-group", "Group", 0}};
    const char *names;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        for (size_t at = 0; (names = args_next(&a->args, kinds[i].option, &at));)
            for (struct str rest = str_from(names), name; str_item(&rest, ',', &name);) {
                struct str prefix = str_make(name.ptr, name.len - str_ends(name, STR_LIT("*")));
                /* "crocket admin" takes any name, so any can be revoked. */
                if ((kinds[i].may && plain_check_name(prefix, err)) ||
                    add_grant(a, list, PLAIN_TEXT(a, "%s:%.*s", kinds[i].kind, STR_ARG(name)), kinds[i].may, err))
                    return -1;
            }
    bool allows = *list && (*list)->may;
    if (args_has(&a->args, "super") && (allows || args_has(&a->args, "from")))
        return err_set(err, ARGS_WRONG,
                       "--super may do everything from anywhere: leave it out, or the permissions and --from");
    return args_has(&a->args, "from") && !allows
               ? err_set(err, ARGS_WRONG, "--from limits the permissions of the same command: add --topic or --group")
               : check_addresses(a, err);
}

static const char *actions_of(const struct grant *g)
{
    return g->may == MAY_PUB ? "Pub,Get" : g->may == MAY_SUB ? "Sub,Get" : "Pub,Sub,Get";
}

static int read_user(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    struct plain *p = arg;
    struct user_info user;
    bool found;
    if (rmq_user(&a->client, b->address, str_from(p->name), &user, &found, err))
        return -1;
    if (found)
        plain_add_holder(p, b,
                         (struct kv_pair[]){{STR_LIT("type"), user.type},
                                            {STR_LIT("secret"), user.password},
                                            {STR_LIT("status"), user.status}},
                         3);
    return 0;
}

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

static const struct policy_entry *entry_for(const struct policy *policy, const struct grant *g)
{
    for (size_t i = 0; i < policy->entry_count; i++)
        if (str_eqz(policy->entries[i].resource, g->resource))
            return &policy->entries[i];
    return NULL;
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

/* Sets *out to NULL if the command neither names nor generates one. */
static int read_secret(struct admin *a, bool generates, const char **out, struct err *err)
{
    char bytes[SECRET_MAX];
    struct buf text = {0};
    *out = admin_option(a, "secret");
    if (*out && strcmp(*out, "-") == 0) {
        if (fgets(bytes, sizeof bytes, stdin) == NULL || str_blank(str_from(bytes)))
            return err_set(err, ARGS_WRONG, "--secret - found no secret on standard input");
        *out = PLAIN_TEXT(a, "%.*s", STR_ARG(str_trim(str_from(bytes))));
    } else if (*out == NULL && generates) {
        if (getrandom(bytes, SECRET_BYTES, 0) != SECRET_BYTES)
            return err_sys(err, errno, "cannot generate a secret; name one with --secret");
        base64_url_add(&text, str_make(bytes, SECRET_BYTES));
        *out = PLAIN_TEXT(a, "%.*s", STR_ARG(need_text(&text)));
        buf_free(&text);
    }
    return 0;
}

/* Call before a secret is sent. If it is a generated one, it is then printed even if the command fails. */
static void note_secret(struct admin *a, const char *secret)
{
    if (secret && !args_has(&a->args, "secret") && !args_has(&a->args, "dry-run"))
        snprintf(a->secret, sizeof a->secret, "%s", secret);
}

/* Goes on after a failure, with the first reason in err. A permission that is changed keeps its addresses, unless --from
 * names others. */
static int apply_grants(struct plain *p, const struct rmq_brokers *on, const struct grant *g, const struct policy *old,
                        struct err *err)
{
    int rc = 0;
    for (; g; g = g->next) {
        const struct policy_entry *e = entry_for(old, g);
        const char *from = admin_option(p->a, "from");
        if (from == NULL && e && e->source_ip_count && str_ieq(e->decision, STR_LIT("Allow")))
            from = PLAIN_TEXT(p->a, "%.*s", STR_ARG(joined(p, e->source_ips, e->source_ip_count)));
        if (plain_call(p, on, g->may ? "updateAcl" : "deleteAcl",
                       CALL_WITH("subject", subject_of(p), "resources", g->resource, "actions", actions_of(g),
                                 "sourceIp", from, "decision", "Allow"),
                       rc ? IGNORED : err))
            rc = -1;
    }
    return rc;
}

/* Brokers store users and permissions even while they do not check them. key: the setting that makes them. */
static void warn_unless_enabled(struct plain *p, const char *key)
{
    struct str config;
    const struct rmq_broker *b = p->masters.items;
    if (p->masters.count && rmq_broker_config(&p->a->client, b->address, &config, IGNORED) == 0 &&
        str_eqz(rmq_config_value(config, key), "false"))
        plain_warn(PLAIN_TEXT(p->a, "this limits nobody while %.*s has %s=false; see crocket help access",
                              STR_ARG(b->name), key));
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
    if (read_policy(p, p->holders.count ? p->holders.items : p->masters.items, &now, IGNORED) == 0)
        print_policy(p, &now);
    if (args_has(&p->a->args, "super") || plain_any_has(p, "type", "Super"))
        output_line(&p->a->out, "It is a super user: no permission limits it.");
    return 0;
}

/* Returns what the holder has otherwise than the command names it; NULL: nothing. */
static const char *difference(struct plain *p, const struct kv_table *has, const struct policy *policy,
                              const struct grant *grants, const char *secret)
{
    struct str from = admin_text(p->a, "from");
    if (str_ieq(kv_table_get(has, STR_LIT("type")), STR_LIT("Super")) != args_has(&p->a->args, "super"))
        return "--super";
    if (args_has(&p->a->args, "secret") && !str_eqz(kv_table_get(has, STR_LIT("secret")), secret))
        return "its secret";
    for (const struct policy_entry *e = policy->entries; e && e < policy->entries + policy->entry_count; e++) {
        const struct grant *g = grants;
        while (g && !str_eqz(e->resource, g->resource))
            g = g->next;
        if (g == NULL && str_ieq(e->decision, STR_LIT("Allow")) && !args_has(&p->a->args, "super"))
            return PLAIN_TEXT(p->a, "a further permission, for %.*s", STR_ARG(e->resource));
    }
    for (const struct grant *g = grants; g; g = g->next) {
        const struct policy_entry *e = entry_for(policy, g);
        if (e == NULL || !str_ieq(e->decision, STR_LIT("Allow")) ||
            !str_eqz(joined(p, e->actions, e->action_count), actions_of(g)) ||
            (from.len && !str_eq(joined(p, e->source_ips, e->source_ip_count), from)))
            return PLAIN_TEXT(p->a, "its permission for %s", g->resource);
    }
    return NULL;
}

/* Masters that lack a user of the cluster get it with the secret that it has. */
static int create(struct admin *a, struct err *err)
{
    struct plain p;
    struct grant *grants = NULL;
    struct policy old = {0};
    struct rmq_brokers lacking;
    const char *secret, *differs;
    if (read_grants(a, &grants, err) || read_secret(a, true, &secret, err) || plain_find(&p, a, read_user, true, err))
        return -1;
    if (plain_any_has(&p, "status", "disable"))
        return err_set(err, EEXIST, "user %s exists, and is paused. To change that: crocket resume user %s", p.name,
                       p.name);
    for (size_t i = 0; i < p.holders.count; i++) {
        if (read_policy(&p, &p.holders.items[i], &old, err))
            return -1;
        if ((differs = difference(&p, &p.settings[i], &old, grants, secret)))
            return err_set(err, EEXIST, "user %s exists, and differs in %s. To change it: crocket set user %s", p.name,
                           differs, p.name);
        secret = PLAIN_TEXT(a, "%.*s", STR_ARG(kv_table_get(&p.settings[i], STR_LIT("secret"))));
    }
    if (plain_lacking(&p, &lacking, err))
        return -1;
    if (lacking.count == 0)
        return print_user(&p, "unchanged");
    note_secret(a, p.holders.count ? NULL : secret);
    if (plain_call(&p, &lacking, "createUser",
                   CALL_WITH("username", p.name, "password", secret, "userType",
                             args_has(&a->args, "super") ? "Super" : "Normal"),
                   err))
        return -1;
    struct err why;
    if (apply_grants(&p, &lacking, grants, &old, &why))
        return err_set(err, why.code,
                       "user %s was created without all its permissions: %s. Go on with crocket set user", p.name,
                       why.text);
    return print_user(&p, "created");
}

static bool is_caller(const struct plain *p)
{
    return rem_own_signer() && str_eqz(rem_own_signer()->access_key, p->name);
}

static int check_set(struct admin *a, int32_t *hours, struct err *err)
{
    if (args_has(&a->args, "secret") && args_has(&a->args, "new-secret"))
        return err_set(err, ARGS_WRONG, "--secret and --new-secret cannot be combined");
    return admin_i32(a, "keep-old", 0, KEEP_HOURS_MAX, hours, err);
}

/* Tries every step, so that one failure leaves no other permission or old secret in force. */
static int set(struct admin *a, struct err *err)
{
    const char *type = args_has(&a->args, "super") ? "Super" : NULL, *secret;
    struct plain p;
    struct grant *grants = NULL;
    struct policy old;
    int32_t hours = -1;
    if (check_set(a, &hours, err) || read_grants(a, &grants, err) ||
        read_secret(a, args_has(&a->args, "new-secret"), &secret, err))
        return -1;
    bool changes_user = type || secret || hours >= 0;
    if (!changes_user && grants == NULL)
        return err_set(err, ARGS_WRONG, "name what to change; crocket set user --help lists the options");
    if (plain_find(&p, a, read_user, false, err))
        return -1;
    if (secret && hours <= 0 && is_caller(&p))
        return err_set(err, EPERM, "you sign as %s, and would be locked out halfway: add --keep-old 1h", p.name);
    if (secret && hours == 0 && plain_any_has(&p, "type", "Super"))
        return err_set(err, EPERM,
                       "%s is a super user. If the servers sign as it, replication would stop: leave --keep-old out",
                       p.name);
    for (const struct grant *g = grants; g; g = g->next) {
        size_t n = 0;
        for (size_t i = 0; g->may == 0 && i < p.holders.count; i++)
            n += read_policy(&p, &p.holders.items[i], &old, IGNORED) || entry_for(&old, g);
        if (g->may == 0 && n == 0)
            return err_set(err, ENOENT, "user %s has no permission for %s to revoke", p.name, g->resource);
    }
    if (read_policy(&p, p.holders.items, &old, err))
        return -1;
    int rc = apply_grants(&p, &p.holders, grants, &old, err);
    note_secret(a, secret);
    if ((changes_user && plain_call(&p, &p.holders, "updateUser",
                                    CALL_WITH("username", p.name, "password", secret, "userType", type, "keepOld",
                                              hours < 0 ? NULL : PLAIN_TEXT(a, "%d", hours)),
                                    rc ? IGNORED : err)) ||
        rc)
        return -1;
    if (p.holders.count < p.masters.count)
        plain_warn(PLAIN_TEXT(
            a, "only %zu of %zu brokers have user %s; crocket create user with its permissions adds it to the others",
            p.holders.count, p.masters.count, p.name));
    return print_user(&p, "changed");
}

/* Brokers do not tell which super user they sign as. instead: the command of "crocket admin" that does not refuse. */
static int check_dispensable(const struct plain *p, const char *instead, struct err *err)
{
    if (is_caller(p))
        return err_set(err, EPERM, "you sign as %s, and would be locked out halfway: sign as another user", p->name);
    if (plain_any_has(p, "type", "Super"))
        return err_set(
            err, EPERM,
            "%s is a super user. If the servers sign as it (innerClientAuthenticationCredentials), replication "
            "would stop. If they do not: crocket admin %s -c %s -u %s",
            p->name, instead, p->cluster, p->name);
    return 0;
}

static int pause_or_resume(struct admin *a, struct err *err)
{
    bool pauses = a->command->variant;
    struct plain p;
    if (plain_find(&p, a, read_user, false, err) || (pauses && check_dispensable(&p, "updateUser -s disable", err)) ||
        plain_call(&p, &p.holders, "updateUser",
                   CALL_WITH("username", p.name, "userStatus", pauses ? "disable" : "enable"), err))
        return -1;
    if (pauses)
        warn_unless_enabled(&p, "authenticationEnabled");
    return plain_result(&p, pauses ? "paused" : "resumed");
}

static int delete_user(struct admin *a, struct err *err)
{
    struct plain p;
    struct policy old;
    if (plain_find(&p, a, read_user, false, err) || check_dispensable(&p, "deleteUser", err) ||
        read_policy(&p, p.holders.items, &old, err) ||
        plain_call(&p, &p.holders, "deleteUser", CALL_WITH("username", p.name), err))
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
