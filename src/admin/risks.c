/* Warns of what a command of mqadmin can lose, as the planner sees it. The command then does as Java's tool would. */
#include "admin/risks.h"

#include "base/need.h"
#include "model/attribute_times.h"
#include "model/group_config.h"
#include "wire/remoting/signature.h"

struct planner risks_planner(struct admin *a, const struct rmq_brokers *brokers)
{
    return (struct planner){
        &a->client,      admin_option(a, "clusterName"), *brokers, .only_warns = true, .is_literal = true,
        .resends = true, .caller = rem_own_user()};
}

/* Keys with a dash are the planner's own. */
static void want_attribute(struct arena *arena, struct str name, struct str value, struct kv_table *wanted)
{
    if (name.len && name.ptr[0] != '-')
        settings_put(arena, wanted, name, value);
}

void risks_want_attributes(struct admin *a, struct str changes, struct kv_table *wanted)
{
    struct arena *arena = &a->client.arena;
    for (struct str value, key; str_item(&changes, ',', &value);)
        if (str_split(&value, '=', &key) && key.len)
            want_attribute(arena, str_skip(key, 1), attribute_time_plain(arena, key, value), wanted);
}

void risks_warn(struct planner *r, enum plan_kind kind, struct str name, const struct kv_table *wanted,
                struct plan *out)
{
    if (plan_read(out, r, kind, need(arena_strz(&r->client->arena, name)), IGNORED) || out->holders == 0 ||
        (wanted ? plan_change(out, wanted, REACH_HOLDERS, IGNORED) : plan_deletion(out, IGNORED)))
        out->action = PLAN_NOTHING;
    for (const struct plan_warning *w = out->warnings; w; w = w->next)
        if (w->risk != RISK_NONE)
            admin_warn(w->text);
}

void risks_of_groups(struct admin *a, const struct rmq_brokers *brokers, const struct json *configs)
{
    struct arena *arena = &a->client.arena;
    struct planner r = risks_planner(a, brokers);
    if (planner_list(&r, PLAN_GROUP, &(struct str *){NULL}, &(size_t){0}, IGNORED))
        return;
    JSON_EACH(item, configs) {
        struct kv_table wanted = {0};
        struct group_config g;
        if (!group_config_read(arena, item, &g))
            continue;
        settings_put(arena, &wanted, STR_LIT(SET_ORDERLY), str_from(g.consume_orderly ? "true" : "false"));
        for (const struct kv_pair *x = g.attributes; x && x < g.attributes + g.attribute_count; x++) {
            const bool has_sign = str_starts(x->key, STR_LIT("+")) || str_starts(x->key, STR_LIT("-"));
            want_attribute(arena, str_skip(x->key, has_sign), x->value, &wanted);
        }
        risks_warn(&r, PLAN_GROUP, g.name, &wanted, &(struct plan){0});
    }
}

bool risks_of_options(struct admin *a, const struct rmq_brokers *brokers, enum plan_kind kind)
{
    static const char *const names[PLAN_KINDS] = {"topic", "groupName", "username"};
    static const struct {
        const char *option, *key;
        const char *when, *then; /* for a value that is another as a setting; NULL: it is the same */
    } options[] = {{"readQueueNums", SET_READ_QUEUES},
                   {"writeQueueNums", SET_QUEUES},
                   {"perm", SET_PERM},
                   {"order", SET_ORDER, "true", "true"},
                   {"order", SET_ORDER, "false", "false"},
                   {"consumeMessageOrderly", SET_ORDERLY, "false", "false"},
                   {"userStatus", SET_PAUSED, "disable", "true"},
                   {"userType", SET_USER_TYPE, "Normal", "Normal"}};
    struct planner r = risks_planner(a, brokers);
    struct kv_table wanted = {0};
    struct plan p = {0};
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        const struct str value = admin_text(a, options[i].option);
        if (value.len && (options[i].when == NULL || str_ieq(value, str_from(options[i].when))))
            settings_put(&a->client.arena, &wanted, str_from(options[i].key),
                         options[i].when ? str_from(options[i].then) : value);
    }
    risks_want_attributes(a, admin_text(a, "attributes"), &wanted);
    bool deletes = str_starts(str_from(a->command->name), STR_LIT("delete"));
    if (deletes || wanted.pair_count)
        risks_warn(&r, kind, admin_text(a, names[kind]), deletes ? NULL : &wanted, &p);
    return p.warns_of_keys;
}
