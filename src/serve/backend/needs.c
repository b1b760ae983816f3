#include "serve/backend/needs.h"

#include "serve/backend/backend_int.h"

bool needs_allowed(void *needs, enum metadata_kind kind, struct str name)
{
    const struct needs *n = needs;
    struct refusal no;
    bool group = kind == METADATA_GROUP;
    return n->user == NULL || access_lets(n->user, n->from, group ? MAY_SUB : n->of_topics,
                                          group ? RESOURCE_GROUP : RESOURCE_TOPIC, name, &no);
}

bool needs_ready(void *needs, enum metadata_kind kind, struct str name)
{
    return metadata_ready(((const struct needs *)needs)->backend->metadata, kind, name) &&
           needs_allowed(needs, kind, name);
}

/* The proxy asks with its own keys, and a broker may create a group that it is asked for. So a group is fetched only for a
 * user who may use it. */
bool needs_renew(void *needs, enum metadata_kind kind, struct str name)
{
    if (kind != METADATA_GROUP || needs_allowed(needs, kind, name))
        metadata_renew(((const struct needs *)needs)->backend->metadata, kind, name);
    return true;
}

/* ---- clients without routes ---- */

bool backend_knows_broker(const struct backend *be, struct str name)
{
    struct refusal no;
    return is_own_group(be, name) || group_address(be, name, &no);
}

static bool lacks_user(const struct request_needs *n)
{
    const struct backend *be = n->who.backend;
    return n->login.len && be->broker == NULL && be->access && !metadata_ready(be->metadata, METADATA_USER, n->login);
}

static bool lacks_route(const struct request_needs *n)
{
    const struct backend *be = n->who.backend;
    return n->topic.len && n->broker.len == 0 && has_name_servers(be) && !metadata_has_route(be->metadata, n->topic);
}

static bool lacks_broker(const struct request_needs *n)
{
    return n->broker.len && has_name_servers(n->who.backend) && !backend_knows_broker(n->who.backend, n->broker);
}

static bool lacks_permission(struct request_needs *n)
{
    return n->who.backend->broker == NULL && ((n->topic.len && !needs_allowed(&n->who, METADATA_TOPIC, n->topic)) ||
                                              (n->group.len && !needs_allowed(&n->who, METADATA_GROUP, n->group)));
}

/* An acknowledgement does not depend on the settings. */
static bool lacks_group(const struct request_needs *n)
{
    const struct backend *be = n->who.backend;
    return n->group.len && n->broker.len == 0 && fetches_groups(be, n->topic) &&
           !metadata_ready(be->metadata, METADATA_GROUP, n->group);
}

bool request_is_ready(struct request_needs *n)
{
    return !lacks_user(n) && !lacks_route(n) && !lacks_broker(n) && !lacks_permission(n) && !lacks_group(n);
}

void request_prepare(struct request_needs *n)
{
    struct backend *be = n->who.backend;
    struct err err;
    if (lacks_user(n))
        metadata_renew(be->metadata, METADATA_USER, n->login);
    if (lacks_permission(n)) {
        metadata_fetch(be->metadata, METADATA_USER, access_user_name(n->who.user));
        const struct access_user *now = access_find(be->access, access_user_name(n->who.user));
        access_release(now ? n->who.user : NULL);
        n->who.user = now ? now : n->who.user;
    }
    if (lacks_route(n))
        metadata_fetch_route(be->metadata, n->topic);
    if (lacks_broker(n))
        (void)metadata_find_brokers(be->metadata, &err);
    if (lacks_broker(n) && n->topic.len) /* only the route of a mirrored topic names those of the other region */
        metadata_fetch(be->metadata, METADATA_TOPIC, n->topic);
    if (lacks_group(n))
        (void)needs_renew(&n->who, METADATA_GROUP, n->group);
}
