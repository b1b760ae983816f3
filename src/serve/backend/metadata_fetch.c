/* Fetches the entries of the metadata cache: topics from the name servers, groups and users from the brokers. */
#include "serve/backend/metadata_int.h"

#include "base/log.h"
#include "broker/access/access.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "client/admin/group.h"
#include "client/admin/topic.h"

#include <stdlib.h>

/* Reads the brokers of a route, sorted by name, so that all proxies choose the same queue for a message group. */
static int take_brokers(struct cluster_metadata *m, struct topic_route *r, struct metadata_entry *f, struct err *err)
{
    qsort(r->queues, r->queue_count, sizeof *r->queues, str_order);
    f->members = calloc(r->queue_count + 1, sizeof *f->members);
    for (size_t i = 0; f->members && i < r->queue_count; i++) {
        const struct queue_data *q = &r->queues[i];
        const struct broker_data *d = broker_data_find(r->brokers, r->broker_count, q->broker_name);
        const struct known_broker *b = d ? brokers_learn(metadata_brokers(m), d) : NULL;
        f->is_provisional |= b && atomic_load(&b->master) == NULL;
        if (b)
            f->members[f->member_count++] = (struct broker_queues){
                .broker = b,
                .writable = q->perm & TOPIC_PERM_WRITE ? q->write_queue_nums : 0,
                .readable = q->perm & TOPIC_PERM_READ ? q->read_queue_nums : 0,
                .is_of_own_cluster = m->conf && str_eqz(d->cluster, m->conf->brokerClusterName),
            };
    }
    return f->members ? 0 : err_set(err, ENOMEM, "out of memory for a route");
}

static int take_pinned(struct cluster_metadata *m, struct arena *a, const struct topic_route *r,
                       struct metadata_entry *f)
{
    struct route_queue *all;
    size_t n;
    f->has_key_hash = r->has_key_hash;
    if (str_blank(r->order_topic_conf))
        return 0;
    if (topic_route_key_queues(a, r, &all, &n, &f->err))
        return -1;
    if ((f->pinned = calloc(n + 1, sizeof *f->pinned)) == NULL)
        return err_set(&f->err, ENOMEM, "out of memory for a route");
    for (size_t i = 0; i < n; i++)
        f->pinned[i] = (struct pinned_queue){brokers_get(metadata_brokers(m), all[i].broker_name), all[i].id};
    f->pinned_count = n;
    return 0;
}

static int32_t queues_of(const struct metadata_entry *f)
{
    int32_t n = 0;
    for (size_t i = 0; i < f->member_count; i++)
        n += f->members[i].writable;
    return n;
}

/* Reads the message type of a topic and its number of queues on each broker, which the gRPC handlers check. */
static int take_config(struct cluster_metadata *m, struct rmq_client *c, struct str topic, const struct topic_route *r,
                       const struct metadata_entry *f, struct err *err)
{
    struct topic_config config = TOPIC_CONFIG_DEFAULT(topic);
    struct err older; /* brokers before 5.0 have no message types */
    bool is_known = rmq_routed_topic_config(c, r, topic, &config, &older) == 0;
    if (!is_known)
        config = TOPIC_CONFIG_DEFAULT(topic);
    int32_t queues = queues_of(f);
    config.name = topic;
    config.read_queue_nums = config.write_queue_nums = queues ? queues : 1;
    /* A broker that does not respond is no reason to forget the attributes. */
    return (is_known ? topic_put_copies : topic_put_many)(m->topics, &config, 1, err);
}

static int fetch_topic(struct cluster_metadata *m, struct rmq_client *c, struct str topic, struct metadata_entry *f)
{
    struct topic_route route;
    struct buf text = {0};
    if (rmq_route(c, topic, &route, &f->err) || take_brokers(m, &route, f, &f->err) ||
        take_pinned(m, &c->arena, &route, f) || (m->topics && take_config(m, c, topic, &route, f, &f->err)))
        return -1;
    struct jw w = jw_to(&text);
    topic_route_write(&w, &route, true);
    char *copy = buf_ok(&text) ? str_dupz(buf_str(&text)) : NULL;
    f->route = str_make(copy, copy ? text.len : 0);
    buf_free(&text);
    return copy ? 0 : err_set(&f->err, ENOMEM, "out of memory for a route");
}

/* Returns an address of each broker; NULL with err if there is none. */
static const struct place **readers(struct cluster_metadata *m, struct rmq_client *c, size_t *n, struct err *err)
{
    const struct place **all = brokers_readers(metadata_brokers(m), &c->arena, n);
    if (*n == 0 && metadata_list_brokers(m, c, err) < 0)
        return NULL;
    if (*n == 0)
        all = brokers_readers(metadata_brokers(m), &c->arena, n);
    err_set(err, EIO, "the proxy has found no broker yet");
    return *n ? all : NULL;
}

/* Returns how much a broker's settings of a group count: a FIFO group's most, and the defaults least. */
static int weight_of(const struct group_config *g)
{
    return g->consume_orderly ? 2 : !group_config_is_default(g);
}

/* A broker that was added later lacks the group, or has created it with the defaults. Those would make a FIFO group
 * consume out of order, so they count only if no broker has other settings, and a group is FIFO if one broker says so. */
static int fetch_group(struct cluster_metadata *m, struct rmq_client *c, struct str group, struct metadata_entry *f)
{
    size_t n;
    const struct place **all = readers(m, c, &n, &f->err);
    struct group_config config;
    bool found = false, all_answered = true;
    for (size_t i = 0; all && i < n && !(found && config.consume_orderly); i++) {
        struct kv_table members;
        const struct json *typed;
        struct group_config one;
        if (place_is_avoided(all[i]) && (found || i + 1 < n)) {
            all_answered = false;
        } else if (rmq_group_config(c, all[i]->address.ptr, group, &members, &typed, &f->err)) {
            all_answered &= !(rmq_remedy(&f->err) & REM_OTHER_BROKER) || is_absent(f);
            if (rmq_is_lost(&f->err))
                metadata_suspect(m, all[i]);
        } else if (group_config_read(&c->arena, typed, &one) && (!found || weight_of(&one) > weight_of(&config))) {
            config = one;
            found = true;
        }
    }
    if (!found)
        return all_answered ? -1 : err_set(&f->err, EIO, "no broker that answers has group %.*s", STR_ARG(group));
    f->is_provisional = !all_answered && !config.consume_orderly;
    const struct group_config *known = f->is_provisional ? group_config_of(m->groups, group, &c->arena) : NULL;
    return (known && weight_of(known) > weight_of(&config)) || group_put(m->groups, &config, &f->err) ? 0 : -1;
}

struct user_answer {
    struct user_info user;
    struct acl_info acl;
    bool found;
};

static bool is_on(struct str config, const char *key)
{
    return str_ieq(rmq_config_value(config, key), STR_LIT("true"));
}

/* Reads a user and the policies. If the broker checks no permissions, the user gets a policy that allows everything. */
static int read_user(struct rmq_client *c, const char *at, struct str name, struct user_answer *u, struct err *err)
{
    static const struct str all = STR_LIT("All");
    static const struct policy_entry entry = {
        .resource = STR_LIT("*"), .actions = &all, .action_count = 1, .decision = STR_LIT("Allow")};
    static const struct policy everything = {STR_LIT("Custom"), &entry, 1};
    struct str config, subject = str_from(arena_printf(&c->arena, "User:%.*s", STR_ARG(name)));
    bool has_policies;
    u->acl = (struct acl_info){subject, &everything, 1};
    if (rmq_user(c, at, name, &u->user, &u->found, err))
        return -1;
    if (!u->found || str_ieq(u->user.type, STR_LIT("Super")))
        return 0;
    if (rmq_broker_config(c, at, &config, err))
        return -1;
    if (!is_on(config, "authorizationEnabled") && !is_on(config, "aclEnable"))
        return 0;
    if (rmq_acl(c, at, subject, &u->acl, &has_policies, err))
        return -1;
    if (!has_policies)
        u->acl = (struct acl_info){.subject = subject};
    return 0;
}

/* Reads a user from the first broker that answers, as users are the same on all. Policies are collected from all: those
 * for a topic may be only on its brokers, which check again. */
static int ask_user(struct cluster_metadata *m, struct rmq_client *c, struct str name, struct user_answer *u,
                    struct err *err)
{
    size_t n;
    const struct place **all = readers(m, c, &n, err);
    bool answered = false;
    for (size_t i = 0; all && i < n; i++) {
        struct user_answer one;
        if (place_is_avoided(all[i]) && (answered || i + 1 < n))
            continue;
        if (read_user(c, all[i]->address.ptr, name, &one, err)) {
            if (rmq_is_lost(err))
                metadata_suspect(m, all[i]);
            if (!answered && !(rmq_remedy(err) & REM_OTHER_BROKER))
                return -1;
        } else if (!answered) {
            *u = one;
            answered = true;
            if (!u->found || str_ieq(u->user.type, STR_LIT("Super")))
                return 0;
        } else if (one.found && !str_ieq(one.user.type, STR_LIT("Super"))) {
            if (!acl_add_missing(&c->arena, &u->acl, &one.acl))
                return err_set(err, ENOMEM, "out of memory for the policies of a user");
        }
    }
    return answered ? 0 : -1;
}

/* Reads a user with the secret, which brokers send only to a super user. */
static int fetch_user(struct cluster_metadata *m, struct rmq_client *c, struct str name, struct metadata_entry *f)
{
    struct user_answer u;
    if (ask_user(m, c, name, &u, &f->err)) {
        LOG_LIMITED(LOG_ERROR, "proxy", "cannot ask the brokers for a user: %s", f->err.text);
        return -1;
    }
    if (!u.found) {
        access_forget(m->users, name);
        return err_set(&f->err, ENOENT, "there is no user %.*s", STR_ARG(name));
    }
    if (u.user.password.len == 0) {
        LOG_LIMITED(LOG_ERROR, "proxy",
                    "the brokers do not send the secret of user %.*s to this proxy: give it the keys of a super user",
                    STR_ARG(name));
        return err_set(&f->err, EPERM, "the secret of %.*s is not known", STR_ARG(name));
    }
    return access_learn(m->users, &u.user, &u.acl) ? 0 : err_set(&f->err, ENOMEM, "out of memory for a user");
}

int metadata_fill(struct cluster_metadata *m, struct rmq_client *c, enum metadata_kind kind, struct str name,
                  struct metadata_entry *f)
{
    static int (*const fetch[])(struct cluster_metadata *, struct rmq_client *, struct str,
                                struct metadata_entry *) = {fetch_topic, fetch_group, fetch_user};
    return fetch[kind](m, c, name, f);
}
