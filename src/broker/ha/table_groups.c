/* How replicas copy the groups, with their pauses. */
#include "broker/broker_int.h"
#include "broker/group/group_decisions.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/tables.h"
#include "broker/saved/saved_table.h"
#include "broker/topic/topic_manager.h"
#include <errno.h>

static struct saved_table *saved(const struct broker *b)
{
    return group_table(b->groups);
}

static bool write_page(struct broker *b, const struct caller *c, struct change_page *p, struct buf *out,
                       struct refusal *no)
{
    if (c && !caller_may(c, MAY_LIST, RESOURCE_GROUP, STR_NULL, no))
        return false;
    groups_write_page(b->groups, p, out);
    return true;
}

static void begin_copy(struct broker *b)
{
    saved_table_begin_copy(saved(b));
}

static void write_group(struct jw *w, const void *group)
{
    group_config_write(w, group);
}

static void group_gone(void *arg, struct str name)
{
    struct broker *b = arg;
    group_delete(b->groups, name);
    group_copy_forbidden(b->groups, name, NULL, 0);
}

static int no_memory(struct err *err)
{
    return err_set(err, ENOMEM, "out of memory for the master's groups");
}

static int take_deletion(struct broker *b, struct str name, struct err *err)
{
    if (!group_decide(b->groups, name, DECIDED_ALL))
        return no_memory(err);
    group_gone(b, name);
    return 0;
}

static int take_group(struct broker *b, struct arena *a, const struct json *config, struct str name, struct err *err)
{
    struct group_config c;
    if (config && group_config_read(a, config, &c)) {
        c.name = str_blank(c.name) ? name : c.name;
        const struct group_config *own = group_config_of(b->groups, c.name, a);
        bool changes = own && !jw_same(write_group, own, &c); /* consumers create groups, but change none */
        if (changes && !group_decide(b->groups, c.name, DECIDED_CONFIG))
            return no_memory(err);
        if ((own == NULL || changes) && group_put(b->groups, &c, err) == NULL)
            return -1;
    }
    group_copied(b->groups, name);
    return 0;
}

/* Copies the topics that a group may not read. topics NULL: there are none. The group need not exist yet. */
static int take_forbidden(struct broker *b, struct arena *a, struct str group, const struct json *topics,
                          struct err *err)
{
    size_t n = 0;
    struct group_forbidden *list = arena_alloc(a, ((topics ? topics->count : 0) + 1) * sizeof *list);
    if (list == NULL)
        return no_memory(err);
    JSON_EACH(topic, topics)
        list[n++] = (struct group_forbidden){group, json_text(topic->key), json_int(topic, 0)};
    group_copy_forbidden(b->groups, group, list, n);
    group_copied(b->groups, group);
    return 0;
}

static int take_page(struct broker *b, struct arena *a, const struct json *page, struct err *err)
{
    int r = 0;
    JSON_EACH(item, page) {
        struct str deleted = json_str(item, "deleted"), name = json_str(item, "name");
        if (!str_is_null(deleted))
            r = take_deletion(b, deleted, err) ? -1 : r;
        else if (r == 0)
            r = take_group(b, a, json_get(item, "config"), name, err) ||
                        take_forbidden(b, a, name, json_get(item, "forbidden"), err)
                    ? -1
                    : 0;
    }
    return r;
}

static int take_whole(struct broker *b, struct arena *a, const struct json *doc, struct err *err)
{
    const struct json *table = json_get(doc, "subscriptionGroupTable");
    int r = table ? 0 : err_set(err, EPROTO, "the master's groups cannot be read");
    JSON_EACH(member, table)
        r = r ? r : take_group(b, a, member, json_text(member->key), err);
    JSON_EACH(group, json_get(doc, "forbiddenTable"))
        r = r ? r : take_forbidden(b, a, json_text(group->key), group, err);
    return r;
}

static void end_copy(struct broker *b)
{
    groups_end_copy(b->groups, group_gone, b);
}

static bool digest_name(struct broker *b, const struct json *item, struct buf *out)
{
    const struct json *forbidden = json_get(item, "forbidden");
    buf_add_str(out, json_str(item, "name"));
    return json_get(item, "config") || (forbidden && forbidden->count);
}

static bool may_return(const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_CREATE, RESOURCE_GROUP, STR_NULL, no);
}

static bool lacks(struct broker *b, const struct json *item)
{
    struct str name = json_str(item, "name");
    return name_illegal(name, GROUP_NAME_MAX) == NULL && group_known(b->groups, name) == NULL;
}

TABLE_OPS(groups, saved, digest_name);
