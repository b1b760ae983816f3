/*
 * The SDK for Node.js sends into its namespace, but its consumers name that only in a header, which Crocket 0.3.0 and RocketMQ's
 * proxy ignore. It counts if the topic exists in the namespace, unless the group already reads the topic outside of it.
 */
#include "base/log.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/logic_offset.h"
#include "serve/grpc/face_int.h"
#include "serve/grpc/prefetch.h"

struct completion {
    const struct grpc_call *call;
    const struct pb_resource *group;
    bool any;
};

static bool applies(const struct grpc_call *c)
{
    return c->metadata.space.len && sdk_of(c->metadata.language)->omits_namespace;
}

const struct pb_resource *namespace_added(const struct grpc_call *c, const struct pb_resource *r)
{
    bool lacks = applies(c) && r->resource_namespace.len == 0 && memchr(r->name.ptr, '%', r->name.len) == NULL;
    struct pb_resource *whole = lacks ? arena_alloc(c->arena, sizeof *whole) : NULL;
    if (whole)
        *whole = (struct pb_resource){.resource_namespace = c->metadata.space, .name = r->name};
    return whole;
}

/* A proxy does not know offsets, so there it is enough that the topic exists. */
static bool reads_outside(const struct grpc_call *c, struct str topic, const struct pb_resource *group)
{
    const struct backend *be = backend_of(c);
    struct str inside = resource_name(c->arena, namespace_added(c, group));
    if (be->broker == NULL && !metadata_is_absent(be->metadata, topic) && topic_find(be->topics, topic) == NULL)
        return true; /* not fetched yet */
    if ((be->broker ? topic_find(be->topics, topic) == NULL : metadata_is_absent(be->metadata, topic)) ||
        (be->broker && (group_known(be->groups, inside) || !broker_group_reads(be->broker, group->name, topic))))
        return false;
    LOG_LIMITED(
        LOG_WARN, "grpc",
        "a consumer of Node.js reads topic %.*s outside of its namespace. To change that, delete that topic or, without a proxy, "
        "create the group %.*s",
        STR_ARG(topic), STR_ARG(inside));
    return true;
}

/* The request was decoded into the arena of this call. */
static void add_namespace(const struct grpc_call *c, const struct pb_resource *r)
{
    ((struct pb_resource *)(uintptr_t)r)->resource_namespace = c->metadata.space;
}

static bool find_group(void *arg, enum metadata_kind kind, const struct pb_resource *r)
{
    if (kind == METADATA_GROUP)
        ((struct completion *)arg)->group = r;
    return true;
}

static bool complete_topic(void *arg, enum metadata_kind kind, const struct pb_resource *r)
{
    struct completion *k = arg;
    const struct grpc_call *c = k->call;
    const struct pb_resource *inside = kind == METADATA_TOPIC ? namespace_added(c, r) : NULL;
    if (inside && topic_find(backend_of(c)->topics, resource_name(c->arena, inside)) &&
        !reads_outside(c, r->name, k->group)) {
        add_namespace(c, r);
        k->any = true;
    }
    return true;
}

bool namespace_complete(const struct grpc_call *c, const void *request)
{
    struct completion k = {c};
    if (applies(c))
        (void)visit_resources(c->method->request, request, find_group, &k);
    if (k.group && namespace_added(c, k.group))
        (void)visit_resources(c->method->request, request, complete_topic, &k);
    if (k.any)
        add_namespace(c, k.group);
    return k.any;
}

static bool fetch_topic(void *arg, enum metadata_kind kind, const struct pb_resource *r)
{
    const struct grpc_call *c = ((struct completion *)arg)->call;
    const struct pb_resource *inside = kind == METADATA_TOPIC ? namespace_added(c, r) : NULL;
    if (inside)
        metadata_renew(backend_of(c)->metadata, kind, resource_name(c->arena, inside));
    return true;
}

void namespace_fetch(const struct grpc_call *c, const void *request)
{
    if (applies(c))
        (void)visit_resources(c->method->request, request, fetch_topic, &(struct completion){c});
}
