/*
 * What a user with limited permissions gets. Lists leave out what a broker says that the user may not look at. That only spares
 * the user errors: the brokers still check each request.
 */
#include "client/admin/access.h"
#include "client/admin/group.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "model/lane.h"
#include "serve/console/api/api.h"

#include <assert.h>
#include <stdlib.h>

/* Returns whether the user lacks the permission for one of the names; false if no broker can tell. */
static bool lacks(struct api *a, const char *action, const char *type, const struct str *names, size_t n)
{
    struct err err;
    if (!a->is_limited || (a->masters.count == 0 && rmq_masters(a->client, NULL, &a->masters, &err)))
        return false;
    for (size_t i = 0; i < a->masters.count; i++) {
        if (rmq_check_permission(a->client, a->masters.items[i].address, action, type, names, n, &err) == 0)
            return false;
        if (!rmq_is_lost(&err))
            return rmq_has_remark(&err, REMARK_LACKS_PERMISSION);
    }
    return false;
}

static void keep_allowed(struct api *a, const char *action, const char *type, struct str *names, size_t *n)
{
    size_t kept = 0;
    if (!lacks(a, action, type, names, *n))
        return;
    for (size_t i = 0; i < *n; i++)
        if (!lacks(a, action, type, &names[i], 1))
            names[kept++] = names[i];
    *n = kept;
}

static bool may_not_list(struct api *a, const char *type)
{
    return a->err.code == ERR_RESP(NO_PERMISSION) && lacks(a, "List", type, &(struct str){0}, 1);
}

/* If only the broker refuses, the names are those of the name server, which tells them to everybody. */
int api_own_topics(struct api *a, struct str **names, size_t *n)
{
    *n = 0;
    if (rmq_user_topics(a->client, names, n, &a->err) && !may_not_list(a, "Topic"))
        return -1;
    keep_allowed(a, "Get", "Topic", *names, n);
    return 0;
}

/* A deleted group may leave its offsets behind. */
static bool is_deleted(struct api *a, struct str group)
{
    for (size_t i = 0; i < a->masters.count; i++) {
        const struct group_config *g = NULL;
        if (rmq_find_own_group(a->client, a->masters.items[i].address, group, &g, IGNORED) || g)
            return false;
    }
    return true;
}

static int find_groups_of_own_topics(struct api *a, struct str **names, size_t *n)
{
    struct rmq_brokers brokers;
    struct str *topics;
    size_t count;
    *names = NULL;
    *n = 0;
    if (api_own_topics(a, &topics, &count))
        return -1;
    for (size_t i = 0; i < count; i++) {
        if (rmq_topic_brokers(a->client, topics[i], &brokers, IGNORED))
            continue;
        for (size_t k = 0; k < brokers.count; k++)
            (void)rmq_add_topic_groups(a->client, brokers.items[k].address, topics[i], names, n, IGNORED);
    }
    size_t kept = 0;
    for (size_t i = 0; i < *n; i++)
        if (!is_deleted(a, (*names)[i]))
            (*names)[kept++] = (*names)[i];
    *n = kept;
    if (*n)
        qsort(*names, *n, sizeof **names, str_order);
    return 0;
}

int api_own_groups(struct api *a, struct str **names, size_t *n)
{
    if (rmq_user_groups(a->client, names, n, &a->err) &&
        (!may_not_list(a, "Group") || find_groups_of_own_topics(a, names, n)))
        return -1;
    keep_allowed(a, "Get", "Group", *names, n);
    return 0;
}

/* A read creates its group on a broker that lacks it. A paused group gets no messages, and a lane only some. */
static bool can_be_borrowed(struct api *a, struct str group)
{
    bool is_found = false;
    for (size_t i = 0; i < a->masters.count; i++) {
        const struct group_config *g = NULL;
        struct err err;
        if (rmq_find_own_group(a->client, a->masters.items[i].address, group, &g, &err) && rmq_is_lost(&err))
            continue;
        if (g == NULL || !g->consume_enable || group_attribute(g, STR_LIT(LANE_OF)).len)
            return false;
        is_found = true;
    }
    return is_found;
}

void api_choose_reader(struct api *a)
{
    const struct str tools = STR_LIT(RMQ_TOOLS_GROUP);
    struct str *groups;
    size_t n;
    if (!lacks(a, "Sub", "Group", &tools, 1) || api_own_groups(a, &groups, &n))
        return;
    keep_allowed(a, "Sub", "Group", groups, &n);
    assert(groups || n == 0);
    while (n > 0 && !can_be_borrowed(a, groups[n - 1]))
        n--;
    if (n)
        a->client->peeks_as = arena_strz(&a->client->arena, groups[n - 1]);
}

/* ---- which changes a page offers ---- */

/* Who may change one of the topics or groups that it sees may have a prefix, and so be allowed to create others. */
static bool may_create_some(struct api *a, const char *type, int (*list)(struct api *a, struct str **names, size_t *n))
{
    const struct str any = STR_LIT("any-name");
    struct str *names;
    size_t n;
    if (!lacks(a, "Create", type, &any, 1) || list(a, &names, &n) || n == 0)
        return true;
    keep_allowed(a, "Create", type, names, &n);
    return n > 0;
}

/* Writes the calls that brokers would refuse for this topic and group. In doubt a call is not among them. */
static void write_refused(struct api *a, struct str topic, struct str group)
{
    static const struct {
        const char *calls, *action, *type;
    } needs[] = {
        {"message/send", "Pub", "Topic"},
        {"topic/change", "Create", "Topic"},
        {"topic/purge,topic/delete,delayed/cancel", "Delete", "Topic"},
        {"group/change", "Create", "Group"},
        {"group/reset,group/skip,group/retire", "Update", "Group"},
        {"group/delete,dead-letters/drop", "Delete", "Group"},
        {"dead-letter/resend,dead-letters/resend", "Sub|Update", "Group"},
        {"broker/configure,trash/restore,user/create", "Update", "Cluster"},
    };
    jw_karray(&a->out, "refused");
    for (size_t i = 0; i < sizeof needs / sizeof needs[0]; i++) {
        const bool is_of_cluster = strcmp(needs[i].type, "Cluster") == 0;
        struct str name = STR_NULL;
        if (!is_of_cluster)
            name = strcmp(needs[i].type, "Topic") == 0 ? topic : group;
        if ((!is_of_cluster && name.len == 0) || !lacks(a, needs[i].action, needs[i].type, &name, 1))
            continue;
        for (struct str rest = str_from(needs[i].calls), call; str_item(&rest, ',', &call);)
            jw_str(&a->out, call);
    }
    if (topic.len + group.len == 0 && !may_create_some(a, "Topic", api_own_topics)) {
        jw_str(&a->out, STR_LIT("topic/create"));
        jw_str(&a->out, STR_LIT("scale"));
    }
    if (topic.len + group.len == 0 && !may_create_some(a, "Group", api_own_groups))
        jw_str(&a->out, STR_LIT("group/create"));
    jw_end_array(&a->out);
}

int api_rights(struct api *a)
{
    jw_kbool(&a->out, "cluster", !lacks(a, "Get", "Cluster", &(struct str){0}, 1));
    if (api_number(a, "calls", 0, 0, 1))
        write_refused(a, str_trim(api_param(a, "topic")), str_trim(api_param(a, "group")));
    return 0;
}
