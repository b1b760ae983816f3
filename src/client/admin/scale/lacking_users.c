#include "client/admin/scale/lacking_users.h"

#include "base/map.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "client/client_int.h"

#include <errno.h>

/* The permissions of the users that one broker has, and another lacks. */
struct lacking {
    struct acl_info *acls;
    size_t count;
};

static struct str user_of(const struct acl_info *acl)
{
    return str_skip(acl->subject, str_starts(acl->subject, STR_LIT("User:")) ? strlen("User:") : 0);
}

static bool has_user(const struct user_info *all, size_t count, struct str name)
{
    for (size_t i = 0; i < count; i++)
        if (str_eq(all[i].username, name))
            return true;
    return false;
}

static bool asks_for_login(struct rmq_client *c, const struct rmq_carrier *b)
{
    struct str config;
    return rmq_broker_config(c, b->address, &config, IGNORED) == 0 &&
           str_eqz(rmq_config_value(config, "authenticationEnabled"), "true");
}

static void find_lacking(struct rmq_client *c, const struct rmq_carrier *from, const struct rmq_carrier *to,
                         struct lacking *out)
{
    struct user_info *there;
    size_t acl_count, count;
    if (!asks_for_login(c, to) || rmq_acls(c, from->address, STR_NULL, STR_NULL, &out->acls, &acl_count, IGNORED) ||
        rmq_users(c, to->address, STR_NULL, &there, &count, IGNORED))
        return;
    for (size_t i = 0; i < acl_count; i++)
        if (!has_user(there, count, user_of(&out->acls[i])))
            out->acls[out->count++] = out->acls[i];
}

static bool names_topic(struct str resource, struct str topic)
{
    if (str_eqz(resource, "*"))
        return true;
    if (!str_starts(resource, STR_LIT("Topic:")))
        return false;
    const struct str pattern = str_skip(resource, strlen("Topic:"));
    return str_ends(pattern, STR_LIT("*")) ? str_starts(topic, str_make(pattern.ptr, pattern.len - 1))
                                           : str_eq(topic, pattern);
}

static bool may_use(const struct acl_info *acl, struct str topic)
{
    for (const struct policy *p = acl->policies; p && p < acl->policies + acl->policy_count; p++)
        for (size_t i = 0; i < p->entry_count; i++)
            if (str_ieq(p->entries[i].decision, STR_LIT("Allow")) && names_topic(p->entries[i].resource, topic))
                return true;
    return false;
}

/* known: "FROM TO" -> struct lacking */
static int check_move(struct rmq_client *c, struct map *known, struct str topic, const struct rmq_carrier *from,
                      const struct rmq_carrier *to, struct err *err)
{
    const struct str pair = str_from(arena_printf(&c->arena, "%.*s %.*s", STR_ARG(from->name), STR_ARG(to->name)));
    struct lacking *users = map_get(known, pair);
    if (users == NULL) {
        users = arena_calloc(&c->arena, sizeof *users);
        if (users == NULL || pair.len == 0 || !map_put(known, pair, users, NULL))
            return rmq_no_memory(err);
        find_lacking(c, from, to, users);
    }
    for (size_t i = 0; i < users->count; i++)
        if (may_use(&users->acls[i], topic))
            return err_set(
                err, EPERM,
                "%.*s lacks the user %.*s, and would refuse its sends and reads of topic %.*s. Copy the users "
                "first: crocket admin syncSettings --from %.*s --to %.*s",
                STR_ARG(to->name), STR_ARG(user_of(&users->acls[i])), STR_ARG(topic), STR_ARG(from->name),
                STR_ARG(to->name));
    return 0;
}

static const struct rmq_carrier *any_carrier(const struct rmq_scale *s)
{
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++)
        if (b->has_topic && b->queues)
            return b;
    return NULL;
}

int rmq_scale_check_users(struct rmq_client *c, const struct rmq_scale *plans, size_t count, struct err *err)
{
    struct map known = {0};
    int rc = 0;
    for (const struct rmq_scale *s = plans; rc == 0 && s < plans + count; s++) {
        const struct rmq_carrier *from = any_carrier(s);
        for (const struct rmq_carrier *to = s->brokers; from && rc == 0 && to < s->brokers + s->count; to++)
            if (to->queues == 0 && to->next > 0)
                rc = check_move(c, &known, s->topic, from, to, err);
    }
    map_free(&known, NULL);
    return rc;
}
