/* Settings that only RocketMQ's tools make. They are found by comparing with the defaults, so no new one is missed. */
#include "client/admin/plan/plan_int.h"
#include "model/group_config.h"
#include "model/queue_places.h"

/* Each writes two objects: what is stored, and what a plan would create from its description. */
static void write_topic(struct jw *w, const void *stored)
{
    const struct topic_config *t = stored;
    struct topic_config fresh = TOPIC_CONFIG_DEFAULT(t->name);
    fresh.read_queue_nums = fresh.write_queue_nums = t->write_queue_nums;
    if (topic_attribute_get(t, STR_LIT(QUEUE_PLACES)).len) /* the queues that have moved here */
        fresh.read_queue_nums = t->read_queue_nums;
    fresh.order = t->order;
    if (t->perm == TOPIC_PERM_READ)
        fresh.perm = t->perm;
    topic_config_write(w, t);
    topic_config_write(w, &fresh);
}

static void write_group(struct jw *w, const void *stored)
{
    const struct group_config *g = stored;
    struct group_config fresh = GROUP_CONFIG_DEFAULT(g->name);
    fresh.consume_enable = g->consume_enable;
    fresh.consume_orderly = g->consume_orderly;
    fresh.retry_max_times = g->retry_max_times;
    fresh.policy_for_pulls = g->policy_for_pulls;
    group_config_write(w, g);
    group_config_write(w, &fresh);
}

static void write_user(struct jw *w, const void *stored)
{
    const struct acl_info *acl = &((const struct stored_user *)stored)->acl;
    size_t n = 0;
    for (size_t i = 0; i < acl->policy_count; i++)
        n += str_ieq(acl->policies[i].type, STR_LIT("Default")) ? acl->policies[i].entry_count : 0;
    jw_object(w, JW("defaultPermissions", n));
    jw_object(w, JW("defaultPermissions", 0));
}

static void add_differences(const struct plan *p, const void *stored, struct kv_table *out)
{
    static void (*const write[PLAN_KINDS])(struct jw *, const void *) = {write_topic, write_group, write_user};
    struct buf text = {0};
    struct jw w = jw_to(&text);
    jw_begin_array(&w);
    write[p->kind](&w, stored);
    jw_end_array(&w);
    const struct json *both = json_parse(PLAN_ARENA(p), buf_keep(&text, PLAN_ARENA(p)), NULL);
    JSON_EACH(member, both ? both->first : NULL) {
        const char *key = arena_strz(PLAN_ARENA(p), json_text(member->key));
        if (key && member->kind < JSON_ARRAY && !str_eq(json_text(member), json_text(json_get(both->first->next, key))))
            plan_put(p, out, key, json_text(member));
    }
}

struct str plan_undescribed(const struct plan *p)
{
    struct kv_table all = {0};
    struct str text = STR_NULL;
    PLAN_EACH(m, p)
        if (m->has)
            add_differences(p, m->stored, &all);
    SETTINGS_EACH(x, &all)
        text = PLAN_TEXT(p, "%.*s%s%.*s=%.*s", STR_ARG(text), text.len ? ", " : "", STR_ARG(x->key), STR_ARG(x->value));
    return text;
}
