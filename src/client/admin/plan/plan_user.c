/* Plans for users and their permissions. Policies of the type Default, which only plain_acl.yml makes, are left alone. */
#include "client/admin/access.h"
#include "client/admin/plan/plan_int.h"
#include "client/client_int.h"
#include "wire/remoting/signature.h"

#include <stdlib.h>

/* ---- permissions as text ---- */

static const char *const actions[] = {"All", "Pub", "Sub", "Create", "Update", "Delete", "Get", "List"};
enum { ACTIONS = sizeof actions / sizeof actions[0] };

static size_t action_of(struct str name)
{
    size_t i = 0;
    while (i < ACTIONS && !str_ieq(name, str_from(actions[i])))
        i++;
    return i;
}

const char *plan_grant(int may)
{
    static const char *const texts[] = {
        [MAY_PUB] = "Allow Pub,Get", [MAY_SUB] = "Allow Sub,Get", [MAY_PUB | MAY_SUB] = "Allow Pub,Sub,Get"};
    return texts[may & (MAY_PUB | MAY_SUB)];
}

struct str plan_permission_text(struct arena *a, const struct policy_entry *e)
{
    struct str sorted[ACTIONS];
    size_t n = 0;
    unsigned has = 0;
    for (size_t i = 0; i < e->action_count; i++)
        has |= 1U << action_of(e->actions[i]);
    for (size_t i = 0; i < ACTIONS; i++)
        if (has & 1U << i)
            sorted[n++] = str_from(actions[i]);
    const struct str names = arena_join(a, ",", sorted, n),
                     from = arena_join(a, ",", e->source_ips, e->source_ip_count);
    return str_from(arena_printf(a, "%s %.*s%s%.*s", str_ieq(e->decision, STR_LIT("Deny")) ? "Deny" : "Allow",
                                 STR_ARG(names), from.len ? " from " : "", STR_ARG(from)));
}

bool plan_permission_read(struct arena *a, struct str text, struct policy_entry *out)
{
    struct str *names, *from;
    out->decision = str_word(&text);
    ptrdiff_t at = str_find(text, STR_LIT(" from "));
    out->action_count = arena_items(a, at < 0 ? text : str_make(text.ptr, (size_t)at), ',', &names);
    out->source_ip_count =
        arena_items(a, at < 0 ? STR_NULL : str_skip(text, (size_t)at + strlen(" from ")), ',', &from);
    out->actions = names;
    out->source_ips = from;
    for (size_t i = 0; i < out->action_count; i++)
        if (action_of(names[i]) == ACTIONS)
            return false;
    return out->action_count && (at < 0 || out->source_ip_count) &&
           (str_ieq(out->decision, STR_LIT("Allow")) || str_ieq(out->decision, STR_LIT("Deny")));
}

static bool has_item(const struct str *items, size_t n, struct str item)
{
    for (size_t i = 0; i < n; i++)
        if (str_ieq(items[i], item))
            return true;
    return false;
}

static bool has_addresses_of(const struct policy_entry *e, const struct policy_entry *other)
{
    for (size_t i = 0; i < other->source_ip_count; i++)
        if (!has_item(e->source_ips, e->source_ip_count, other->source_ips[i]))
            return false;
    return true;
}

/* Brokers read the type in any case, as in "topic:orders". */
static bool is_same_resource(struct str x, struct str y)
{
    struct str type_x = x, type_y = y;
    (void)str_split(&x, ':', &type_x);
    (void)str_split(&y, ':', &type_y);
    return str_ieq(str_trim(type_x), str_trim(type_y)) && str_eq(str_trim(x), str_trim(y));
}

int plan_check_resource(struct str resource, struct err *err)
{
    struct str name = resource, type = STR_NULL;
    (void)str_split(&name, ':', &type);
    if (str_eqz(resource, "*") || (name.len && str_has_item(STR_LIT("Topic,Group,Cluster,Namespace"), ',', type)))
        return 0;
    return err_set(err, EINVAL, "\"%.*s\" is no resource: write *, Topic:NAME, Group:NAME or Cluster:NAME",
                   STR_ARG(resource));
}

struct str plan_permission_key(const struct plan *p, struct str resource)
{
    PLAN_EACH(m, p)
        SETTINGS_EACH(x, &m->now)
            if (is_same_resource(x->key, resource))
                return x->key;
    return resource;
}

static int add_actions(struct arena *a, const struct policy_entry *old, struct policy_entry *e, struct err *err)
{
    if (!str_ieq(old->decision, e->decision) || !has_addresses_of(old, e) || !has_addresses_of(e, old))
        return err_set(
            err, EALREADY,
            "the user has the permission \"%.*s\" for %.*s, and a resource can have only one decision and one "
            "list of addresses: remove that permission first",
            STR_ARG(plan_permission_text(a, old)), STR_ARG(e->resource));
    struct str *all = arena_alloc(a, (old->action_count + e->action_count + 1) * sizeof *all);
    size_t n = 0;
    if (all == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < old->action_count; i++)
        all[n++] = old->actions[i];
    for (size_t i = 0; i < e->action_count; i++)
        if (!has_item(all, n, e->actions[i]))
            all[n++] = e->actions[i];
    e->actions = all;
    e->action_count = n;
    return 0;
}

int plan_permission_add(const struct plan *p, struct policy_entry *e, struct err *err)
{
    struct policy_entry old;
    PLAN_EACH(m, p)
        if (plan_permission_read(PLAN_ARENA(p), kv_table_get(&m->now, e->resource), &old) &&
            add_actions(PLAN_ARENA(p), &old, e, err))
            return -1;
    return 0;
}

struct str plan_user_conflict(const struct plan *p, const struct kv_table *wanted)
{
    const bool is_super = str_eqz(SETTING(wanted, SET_USER_TYPE), "Super");
    if (plan_any_has(p, SET_PAUSED, "true"))
        return STR_LIT(SET_PAUSED);
    if (plan_any_has(p, SET_USER_TYPE, is_super ? "Normal" : "Super"))
        return STR_LIT(SET_USER_TYPE);
    if (SETTING(wanted, SET_SECRET).len && plan_differs(p, wanted, STR_LIT(SET_SECRET)))
        return STR_LIT(SET_SECRET);
    PLAN_EACH(m, p)
        SETTINGS_EACH(x, &m->now)
            if (*x->key.ptr != '-' && !is_super && str_starts(x->value, STR_LIT("Allow")) &&
                settings_find(wanted, x->key) == NULL)
                return x->key;
    SETTINGS_EACH(x, wanted)
        if (*x->key.ptr != '-' && plan_differs(p, wanted, x->key))
            return x->key;
    return STR_NULL;
}

/* ---- reading ---- */

static int list(struct planner *r, size_t master, struct plan_listing *out, struct err *err)
{
    const char *address = r->masters.items[master].address;
    struct user_info *users;
    struct acl_info *acls;
    size_t acl_count;
    if (rmq_users(r->client, address, STR_NULL, &users, &out->count, err) ||
        rmq_acls(r->client, address, STR_NULL, STR_NULL, &acls, &acl_count, err))
        return -1;
    struct stored_user *all = arena_calloc(&r->client->arena, (out->count + 1) * sizeof *all);
    out->items = arena_alloc(&r->client->arena, (out->count + 1) * sizeof *out->items);
    if (all == NULL || out->items == NULL)
        return rmq_no_memory(err);
    qsort(acls, acl_count, sizeof *acls, str_order);
    for (size_t i = 0; i < out->count; i++) {
        const struct str subject = str_from(arena_printf(&r->client->arena, "User:%.*s", STR_ARG(users[i].username)));
        const struct acl_info *acl = bsearch(&subject, acls, acl_count, sizeof *acls, str_order);
        all[i].info = users[i];
        if (acl)
            all[i].acl = *acl;
        out->items[i] = (struct plan_item){users[i].username, &all[i]};
    }
    return 0;
}

static int find(struct planner *r, const char *address, struct str name, const void **stored, struct err *err)
{
    struct stored_user *u = arena_calloc(&r->client->arena, sizeof *u);
    const struct str subject = str_from(arena_printf(&r->client->arena, "User:%.*s", STR_ARG(name)));
    bool found, has_acl;
    if (u == NULL || str_is_null(subject))
        return rmq_no_memory(err);
    if (rmq_user(r->client, address, name, &u->info, &found, err) ||
        (found && rmq_acl(r->client, address, subject, &u->acl, &has_acl, err)))
        return -1;
    *stored = found ? u : NULL;
    return 0;
}

/* Brokers show secrets only to super users. */
static void describe(struct plan *p, struct plan_master *m)
{
    static const struct stored_user fresh;
    const struct stored_user *u = m->stored ? m->stored : &fresh;
    plan_put(p, &m->now, SET_USER_TYPE, str_from(str_ieq(u->info.type, STR_LIT("Super")) ? "Super" : "Normal"));
    plan_put(p, &m->now, SET_PAUSED, PLAN_BOOL(str_ieq(u->info.status, STR_LIT("disable"))));
    plan_put(p, &m->now, SET_SECRET, u->info.password);
    for (size_t i = 0; i < u->acl.policy_count; i++) {
        const struct policy *policy = &u->acl.policies[i];
        for (size_t k = 0; k < policy->entry_count && !str_ieq(policy->type, STR_LIT("Default")); k++)
            settings_put(PLAN_ARENA(p), &m->now, policy->entries[k].resource,
                         plan_permission_text(PLAN_ARENA(p), &policy->entries[k]));
    }
}

/* ---- judging ---- */

static bool is_caller(const struct plan *p)
{
    return str_eqz(p->planner->caller, p->name);
}

/* No broker is asked to compare a secret that it hides, as that would be a way to guess it. */
static void prepare_secret(struct plan *p)
{
    const struct str secret = SETTING(&p->wanted, SET_SECRET);
    PLAN_EACH(m, p) {
        if (!m->has || secret.len == 0 || SETTING(&m->now, SET_SECRET).len || p->planner->resends)
            continue;
        if (!is_caller(p))
            p->hides_secret = true;
        else if (rem_signs_with(secret))
            plan_put(p, &m->now, SET_SECRET, secret);
    }
    if (p->hides_secret)
        plan_warn(p, RISK_NONE, "the secret of user %s is set without being compared: only super users see secrets%s",
                  p->name, p->keep_hours > 0 ? "" : ". If it differs, programs with the old one are refused at once");
}

/* Masters that lack a user of the cluster get it as another has it, also its secret. */
static int prepare(struct plan *p, struct err *err)
{
    prepare_secret(p);
    PLAN_TARGETS(m, p) {
        if (!m->has && p->holders)
            m->now = plan_holder(p)->now;
        if (!m->has && SETTING(&m->now, SET_SECRET).len == 0 && SETTING(&p->wanted, SET_SECRET).len == 0)
            return err_set(err, EINVAL, "user %s needs a secret, as %.*s does not have the user", p->name,
                           STR_ARG(m->broker.name));
    }
    return 0;
}

/* Brokers do not tell which super user they sign as. instead: the command of "crocket admin" that does not refuse. */
static int check_dispensable(struct plan *p, const char *instead, struct err *err)
{
    const struct planner *r = p->planner;
    if (str_eqz(r->servers_user, p->name))
        return err_set(
            err, EINVAL,
            "the servers sign as %s (innerClientAuthenticationCredentials): without it, replication would stop",
            p->name);
    if (is_caller(p))
        return plan_refuse(p, RISK_LOCKS_OUT, err,
                           "you sign as %s, and would be locked out halfway: sign as another user", p->name);
    if (!str_is_null(r->servers_user) || !plan_any_has(p, SET_USER_TYPE, "Super"))
        return 0;
    return plan_refuse(
        p, RISK_LOCKS_OUT, err,
        "%s is a super user. If the servers sign as it (innerClientAuthenticationCredentials), replication would stop%.*s",
        p->name,
        STR_ARG(r->only_warns ? STR_NULL
                              : PLAN_TEXT(p, ". If they do not: crocket admin %s -c %s -u %s", instead,
                                          r->cluster ? r->cluster : "CLUSTER", p->name)));
}

static int judge_secret(struct plan *p, struct err *err)
{
    bool is_super = plan_any_has(p, SET_USER_TYPE, "Super");
    if (plan_alters(p, SET_SECRET) == NULL || p->hides_secret || p->keep_hours > 0)
        return 0;
    if (is_caller(p))
        return plan_refuse(p, RISK_LOCKS_OUT, err, "you sign as %s, and would be locked out halfway: add --keep-old 1h",
                           p->name);
    if (p->keep_hours == 0 && is_super)
        return plan_refuse(
            p, RISK_LOCKS_OUT, err,
            "%s is a super user. If the servers sign as it, replication would stop: leave --keep-old out", p->name);
    if (is_super)
        plan_warn(p, RISK_LOCKS_OUT,
                  "programs that still have the old secret of user %s are refused at once. If the servers sign as it, "
                  "their old one counts for 7 days: change innerClientAuthenticationCredentials by then",
                  p->name);
    else
        plan_warn(p, RISK_LOCKS_OUT, "programs that still have the old secret of user %s are refused at once", p->name);
    return 0;
}

/* Returns whether the change of a permission can refuse a request that was allowed. */
static bool narrows(struct plan *p, struct str now, struct str then)
{
    struct policy_entry before, after;
    bool had = plan_permission_read(PLAN_ARENA(p), now, &before),
         has = plan_permission_read(PLAN_ARENA(p), then, &after);
    if (has && str_ieq(after.decision, STR_LIT("Deny")))
        return !str_eq(now, then);
    if (!had || str_ieq(before.decision, STR_LIT("Deny")))
        return false;
    bool keeps = has && (after.source_ip_count == 0 || before.source_ip_count);
    for (size_t i = 0; keeps && i < before.action_count; i++)
        keeps = str_among(after.actions, after.action_count, before.actions[i]) || str_eqz(after.actions[0], "All");
    for (size_t i = 0; keeps && after.source_ip_count && i < before.source_ip_count; i++)
        keeps = str_among(after.source_ips, after.source_ip_count, before.source_ips[i]);
    return !keeps;
}

static bool may_change_users(struct plan *p, const struct kv_table *settings)
{
    struct policy_entry e;
    bool may = str_eqz(SETTING(settings, SET_USER_TYPE), "Super");
    SETTINGS_EACH(x, settings)
        if ((str_starts(x->key, STR_LIT("Cluster:")) || str_eqz(x->key, "*")) &&
            plan_permission_read(PLAN_ARENA(p), x->value, &e) && str_ieq(e.decision, STR_LIT("Allow")))
            may |= str_among(e.actions, e.action_count, STR_LIT("Update")) || str_eqz(e.actions[0], "All");
    return may;
}

/* Once one broker has taken the caller's permission, others refuse the same change. A single one makes at least a part of it. */
static int judge_own_revocation(struct plan *p, struct err *err)
{
    const struct plan_master *m = plan_holder(p);
    if (!may_change_users(p, &m->now) || may_change_users(p, &m->then))
        return 0;
    if (p->planner->masters.count > 1)
        return check_dispensable(p, "deleteAcl", err);
    plan_warn(p, RISK_LOCKS_OUT,
              "you sign as %s and can no longer change users then: another user may have to finish this", p->name);
    return 0;
}

static int judge(struct plan *p, struct err *err)
{
    bool pauses = plan_alters_to(p, SET_PAUSED, "true");
    if ((pauses && check_dispensable(p, "updateUser -s disable", err)) ||
        (plan_alters_to(p, SET_USER_TYPE, "Normal") && check_dispensable(p, "updateUser -t Normal", err)))
        return -1;
    bool revokes = false;
    PLAN_TARGETS(m, p)
        SETTINGS_EACH(x, &m->then)
            revokes |=
                m->has && !str_starts(x->key, STR_LIT("-")) && narrows(p, kv_table_get(&m->now, x->key), x->value);
    if (pauses || revokes)
        p->risk = RISK_LOCKS_OUT;
    if (revokes && is_caller(p) && judge_own_revocation(p, err))
        return -1;
    PLAN_TARGETS(m, p)
        if (plan_any_has(p, SET_USER_TYPE, "Super") || str_eqz(SETTING(&m->then, SET_USER_TYPE), "Super"))
            p->needs_super |=
                !m->has || plan_alters(p, SET_USER_TYPE) || plan_alters(p, SET_PAUSED) || plan_alters(p, SET_SECRET);
    return judge_secret(p, err);
}

static int judge_deletion(struct plan *p, struct err *err)
{
    p->risk = RISK_LOCKS_OUT;
    PLAN_EACH(m, p)
        m->is_target = m->has;
    return check_dispensable(p, "deleteUser", err);
}

/* ---- running ---- */

typedef int step_fn(struct plan *p, const struct plan_master *m, const char *address, struct err *err);

/* Java's slaves have users of their own. They come first: after a change of the master, Crocket's replicas copy its table
 * and would refuse to make the same change again. Leaves out the addresses in `failed`, and adds those that fail. */
static int on_replicas(struct plan *p, const struct cluster_info *info, step_fn *step, struct kv_table *failed,
                       struct err *err)
{
    struct rmq_client *c = p->planner->client;
    struct rmq_tally t = {0};
    PLAN_TARGETS(m, p) {
        const struct broker_data *b = cluster_info_broker(info, m->broker.name);
        for (size_t i = b ? b->addr_count : 0; i-- > 0;) {
            const struct rmq_broker replica = {arena_strz(&c->arena, b->addrs[i].addr), m->broker.name};
            if (replica.address == NULL)
                return rmq_no_memory(err);
            if (settings_find(failed, b->addrs[i].addr) ||
                rmq_tally(c, &t, &replica, step(p, m, replica.address, &t.why)))
                continue;
            plan_note_failure(p, m, &t.why);
            settings_put(&c->arena, failed, b->addrs[i].addr, STR_NULL);
        }
    }
    return rmq_tally_end(&t, err);
}

/* Returns the value of a setting if the master is to be sent it; else null. */
static struct str sent(const struct plan *p, const struct plan_master *m, struct str key)
{
    struct str then = kv_table_get(&m->then, key);
    bool is_sent =
        !m->has || !str_eq(then, kv_table_get(&m->now, key)) || (p->planner->resends && settings_find(&p->wanted, key));
    if (!is_sent)
        return STR_NULL;
    return then.len ? then : STR_LIT("");
}

static struct user_info info_for(const struct plan *p, const struct plan_master *m)
{
    struct user_info u = {str_from(p->name), .type = sent(p, m, STR_LIT(SET_USER_TYPE))};
    struct str paused = sent(p, m, STR_LIT(SET_PAUSED));
    /* Older brokers end the old secrets when they get the present one again. */
    if (!m->has || !str_eq(SETTING(&m->now, SET_SECRET), SETTING(&m->then, SET_SECRET)))
        u.password = SETTING(&m->then, SET_SECRET);
    if (paused.len && (m->has || str_eqz(paused, "true")))
        u.status = str_from(str_eqz(paused, "true") ? "disable" : "enable");
    return u;
}

static int create_user(struct plan *p, const struct plan_master *m, const char *address, struct err *err)
{
    const struct user_info u = info_for(p, m);
    return m->has ? 0 : rmq_create_user(p->planner->client, address, &u, err);
}

static int allow(struct plan *p, const struct plan_master *m, const char *address, struct err *err)
{
    struct policy_entry *entries = arena_calloc(PLAN_ARENA(p), (m->then.pair_count + 1) * sizeof *entries);
    struct policy policy = {STR_NULL, entries};
    const struct acl_info acl = {PLAN_TEXT(p, "User:%s", p->name), &policy, 1};
    SETTINGS_EACH(x, &m->then)
        if (entries && !str_starts(x->key, STR_LIT("-")) &&
            plan_permission_read(PLAN_ARENA(p), sent(p, m, x->key), &entries[policy.entry_count]))
            entries[policy.entry_count++].resource = x->key;
    if (!arena_ok(PLAN_ARENA(p)))
        return rmq_no_memory(err);
    return policy.entry_count ? rmq_put_acl(p->planner->client, address, &acl, false, err) : 0;
}

static int revoke(struct plan *p, const struct plan_master *m, const char *address, struct err *err)
{
    const struct str subject = PLAN_TEXT(p, "User:%s", p->name);
    int rc = str_is_null(subject) ? rmq_no_memory(err) : 0;
    SETTINGS_EACH(x, &m->then)
        if (subject.len && m->has && !str_starts(x->key, STR_LIT("-")) && x->value.len == 0 &&
            !str_is_null(sent(p, m, x->key)) &&
            rmq_delete_acl(p->planner->client, address, subject, x->key, rc ? IGNORED : err))
            rc = -1;
    return rc;
}

/* With keep_hours the secret is changed by a request of its own, which Java's brokers do not know. */
static int update_user(struct plan *p, const struct plan_master *m, const char *address, struct err *err)
{
    struct rmq_client *c = p->planner->client;
    struct user_info u = info_for(p, m);
    const struct str secret = u.password;
    bool keeps = p->keep_hours >= 0 && (secret.len || p->planner->resends);
    /* An earlier attempt may not have been saved. */
    bool confirms = p->planner->resends && PLAN_WANTS(p, SET_SECRET) && !keeps;
    if (!m->has)
        return 0;
    if (keeps)
        u.password = STR_NULL;
    if ((u.password.len || u.type.len || u.status.len || confirms) && rmq_update_user(c, address, &u, err))
        return -1;
    return keeps ? rmq_change_secret(c, address, u.username, secret, p->keep_hours * INT64_C(3600000), err) : 0;
}

/* Tries every step, so that one failure leaves no other permission or old secret in force. Only a broker that has not
 * created the user is left out, since it may have another user of that name. */
static int run_one(struct plan *p, const struct cluster_info *info, struct err *err)
{
    static step_fn *const steps[] = {allow, revoke, update_user};
    struct kv_table uncreated = {0};
    struct err why;
    int rc = 0;
    const int creation = on_replicas(p, info, create_user, &uncreated, err);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        struct kv_table failed = {0};
        SETTINGS_EACH(x, &uncreated)
            settings_put(PLAN_ARENA(p), &failed, x->key, x->value);
        if (!arena_ok(PLAN_ARENA(p)))
            return rmq_no_memory(err);
        rc |= on_replicas(p, info, steps[i], &failed, rc ? IGNORED : &why);
    }
    if (creation)
        return -1;
    if (rc && p->action == PLAN_CREATE)
        return err_set(err, why.code,
                       "user %s was created without all its permissions: %s. Go on with crocket set user", p->name,
                       why.text);
    return rc ? err_set(err, why.code, "%s", why.text) : 0;
}

static int run(struct plan *plans, size_t n, struct err *err)
{
    struct cluster_info info;
    if (rmq_cluster(plans->planner->client, &info, err))
        return -1;
    for (size_t i = 0; i < n; i++)
        if (run_one(&plans[i], &info, err))
            return -1;
    return 0;
}

static int delete_on(struct plan *p, const struct plan_master *m, const char *address, struct err *err)
{
    return rmq_delete_user(p->planner->client, address, str_from(p->name), err);
}

static int delete_user(struct plan *p, struct err *err)
{
    struct cluster_info info;
    return rmq_cluster(p->planner->client, &info, err) ? -1
                                                       : on_replicas(p, &info, delete_on, &(struct kv_table){0}, err);
}

const struct plan_rules plan_user_rules = {list, find, describe, prepare, judge, judge_deletion, run, delete_user};
