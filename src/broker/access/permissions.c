/*
 * Decides what a user may do. Super users may do everything; for others the rules of their policies decide (policies.c). A
 * guest may do everything, but may change the server itself from allowed addresses only.
 */
#include "broker/access/access_int.h"

#include "base/log.h"
#include "broker/access/users.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"

static bool guest_may(const struct access *a, const struct net_address *from, enum resource type, struct refusal *no)
{
    struct err err;
    return type != RESOURCE_SERVER || administration_check(&a->administration, from, &err) == 0 ||
           refuse(no, REFUSED_NO_PERMISSION, "%s, or use users: authenticationEnabled=true", err.text);
}

static bool rules_let(const struct access_user *u, const struct net_address *from, unsigned permissions,
                      enum resource type, struct str name, struct refusal *no)
{
    enum verdict v = rules_judge(u->rules, type, name, permissions, from);
    char host[64], needed[PERMISSION_NAMES];
    /* The refusal has the text of Java's broker, followed by the permission needed. */
    return v == VERDICT_ALLOW ||
           refuse(no, REFUSED_NO_PERMISSION, "User:%.*s has no permission to access %s:%.*s from %.*s, %s Needed: %s",
                  STR_ARG(u->info.username), resource_type_name(type), STR_ARG(str_is_null(name) ? STR_LIT("*") : name),
                  STR_ARG(net_address_host(from, host)),
                  v == VERDICT_DENY ? "the decision is deny." : "no matched policies.",
                  permission_names(permissions, needed));
}

/* Topics whose names derive from others have the permissions of those. */
static bool user_may(const struct access_user *u, const struct net_address *from, unsigned permissions,
                     enum resource type, struct str name, struct refusal *no)
{
    struct str owner, rest;
    if (type == RESOURCE_SERVER || type == RESOURCE_CLUSTER)
        return rules_let(u, from, permissions, RESOURCE_CLUSTER,
                         str_is_null(name) ? str_from(u->access->cluster) : name, no);
    if (type != RESOURCE_TOPIC || name.len == 0 || name.ptr[0] != '%')
        return rules_let(u, from, permissions, type, name, no);
    if (!topic_is_retry(name))
        return rules_let(u, from, permissions, type, msg_lite_parse(name, &owner, &rest) ? owner : name, no);
    /* A permission for a group includes the group's retry topic. That of pops, GROUP+TOPIC, needs both. */
    permissions |= permissions & MAY_PUB ? MAY_SUB : 0;
    bool of_pops = retry_topic_split_v2(name, &owner, &rest);
    return rules_let(u, from, permissions, RESOURCE_GROUP, owner, no) &&
           (!of_pops || rules_let(u, from, permissions, RESOURCE_TOPIC, rest, no));
}

bool access_lets(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource type,
                 struct str name, struct refusal *no)
{
    if (u->kind == USER_GUEST)
        return guest_may(u->access, from, type, no);
    if (u->kind == USER_UNASKED || (u->kind == USER_KNOWN && (u->super || !u->access->authorization)))
        return true;
    if (u->kind == USER_NOBODY)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "Authorization failed. Please verify your access rights and try again.");
    return user_may(u, from, permissions, type, name, no);
}

bool access_may(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource type,
                struct str name, struct refusal *no)
{
    if (access_lets(u, from, permissions, type, name, no))
        return true;
    LOG_LIMITED(LOG_WARN, "audit", "refused: %s", no->text);
    return false;
}

bool access_manages_supers(const struct access_user *u)
{
    return u == NULL || u->kind == USER_GUEST || access_is_super(u);
}

bool access_lets_all(const struct access_user *u, const struct net_address *from, const struct json *wanted,
                     struct refusal *no)
{
    JSON_EACH(one, wanted) {
        const unsigned permissions = permissions_read(json_str(one, "action"));
        enum resource type;
        if (permissions == 0 || !resource_type_read(json_str(one, "type"), &type))
            return refuse(no, REFUSED_INVALID_PARAMETER, "each permission needs a known action and type");
        const struct str super = json_str(one, "superUser");
        if (super.len && !access_manages_supers(u))
            return refuse(
                no, REFUSED_NO_PERMISSION,
                "User:%.*s has no permission to access User:%.*s: only a super user may create one, or set its type, state or secret",
                STR_ARG(access_user_name(u)), STR_ARG(super));
        /* With authorizationWhitelist, the real request may need none. */
        if (u->access->without_permission.count == 0 &&
            !access_lets(u, from, permissions, type, json_str(one, "name"), no))
            return false;
    }
    return true;
}

struct str access_holder(const struct access_user *u)
{
    return u == NULL ? STR_NULL : u->kind == USER_NOBODY ? STR_LIT("") : access_user_name(u);
}

/* Returns whether the whitelists of request codes let a sender send to any topic. */
static bool sends_are_free(const struct access *a, bool is_user)
{
    static const int32_t sends[] = {10, 310, 320}; /* SEND_MESSAGE, SEND_MESSAGE_V2, SEND_BATCH_MESSAGE */
    for (size_t i = 0; i < sizeof sends / sizeof sends[0]; i++)
        if (access_has_code(&a->without_permission, sends[i]) &&
            (is_user || access_has_code(&a->without_login, sends[i])))
            return true;
    return false;
}

bool access_holder_may(struct access *a, struct str holder, const struct net_address *from, unsigned permissions,
                       enum resource type, struct str name)
{
    struct refusal no;
    if (str_is_null(holder) || !a->authorization)
        return true;
    const struct access_user *u = access_find(a, holder);
    bool is_user = u && u->enabled;
    bool may = (is_user && access_lets(u, from, permissions, type, name, &no)) ||
               (permissions & MAY_PUB && sends_are_free(a, is_user));
    access_release(u);
    return may;
}
