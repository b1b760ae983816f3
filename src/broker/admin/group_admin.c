/*
 * Each function first checks names and permissions of all groups, so a refusal changes nothing. It then changes one
 * group after the other and waits until the changes are saved. If saving fails, the caller gets the error, but the
 * changes stay in effect.
 */
#include "broker/admin/group_admin.h"

#include "broker/admin/group_limits.h"
#include "broker/admin/topic_deletion.h"
#include "broker/broker_int.h"
#include "broker/counts/counts.h"
#include "broker/counts/stats.h"
#include "broker/discard/discard_consumers.h"
#include "broker/group/group_decisions.h"
#include "broker/group/group_selection.h"
#include "broker/group/request_mode.h"
#include "broker/group/retry_bounds.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/kept.h"
#include "broker/ha/tables.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite.h"
#include "broker/loop/handover.h"
#include "broker/offset/offset_holdings.h"
#include "broker/pop/pop_revive.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include "model/attributes.h"
#include "model/lane.h"
#include "os/clock.h"
#include "store/deletion.h"

/* A group that is bound to a topic is listed with it, and its lags tell the topic's lite topics. */
static bool may_bind(const struct caller *c, const struct group_config *config, struct refusal *no)
{
    for (size_t i = 0; i < config->attribute_count; i++) {
        struct str key = config->attributes[i].key, topic = config->attributes[i].value;
        if (str_eqz(key, "+lite.bind.topic") &&
            !caller_may(c, MAY_SUB | MAY_CREATE | MAY_UPDATE, RESOURCE_TOPIC, topic, no))
            return false;
    }
    return true;
}

static bool decide(struct broker *b, struct str group, enum group_decision what, struct refusal *no)
{
    return group_decide(b->groups, group, what) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for group %.*s", STR_ARG(group));
}

static bool update(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n, bool decides,
                   struct refusal *no)
{
    for (size_t i = 0; i < n; i++) {
        const char *why = name_illegal(configs[i].name, GROUP_NAME_MAX);
        if (why)
            return refuse(no, REFUSED_INVALID_PARAMETER, "The specified group %s [%.*s]", why,
                          STR_ARG(configs[i].name));
        if (configs[i].name.len > GROUP_NAME_NEW_MAX && group_known(b->groups, configs[i].name) == NULL)
            return refuse(no, REFUSED_INVALID_PARAMETER,
                          "The specified group: %.*s, is longer than group max length: %d", STR_ARG(configs[i].name),
                          GROUP_NAME_NEW_MAX);
        if (!caller_may(c, MAY_CREATE, RESOURCE_GROUP, configs[i].name, no) || !may_bind(c, &configs[i], no) ||
            !group_limits_check(b, &configs[i], no))
            return false;
        for (size_t j = 0; j < configs[i].attribute_count && !b->lite; j++)
            if (str_eqz(configs[i].attributes[j].key, "+lite.bind.topic"))
                return lite_is_on(b, no);
        if (!lane_may_change(b, c, configs, n, i, no))
            return false;
    }
    for (size_t i = 0; i < n; i++) {
        if ((decides && !decide(b, configs[i].name, DECIDED_CONFIG, no)) || !lane_alter_group(b, &configs[i], no))
            return false;
        handover_changed(b, configs[i].name);
    }
    return change_is_kept(b, no);
}

/* The result is valid only if arena_ok(a). */
static const struct group_config *as_changes(struct broker *b, struct arena *a, const struct group_config *configs,
                                             size_t n)
{
    struct group_config *out = arena_alloc(a, (n + 1) * sizeof *out);
    for (size_t i = 0; out && i < n; i++) {
        const struct group_config *now = group_config_of(b->groups, configs[i].name, a);
        struct attributes changes = attributes_requested(
            a, now ? (struct attributes){now->attributes, now->attribute_count} : (struct attributes){0},
            (struct attributes){configs[i].attributes, configs[i].attribute_count});
        if (now)
            changes = retry_bounds_follow(a, now, &configs[i], changes);
        out[i] = configs[i];
        out[i].attributes = changes.pairs;
        out[i].attribute_count = changes.count;
    }
    return out;
}

static bool update_counted(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n,
                           bool decides, struct refusal *no)
{
    int64_t began = clock_mono_ms();
    struct arena a = {0};
    const struct group_config *changes = as_changes(b, &a, configs, n);
    bool done = changes && arena_ok(&a) ? update(b, c, changes, n, decides, no)
                                        : refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups");
    arena_free(&a);
    count_value(b->counts, COUNT_GROUP_MADE, clock_mono_ms() - began, 1, str_from(done ? "success" : "failure"));
    return done;
}

bool groups_update(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n,
                   struct refusal *no)
{
    return update_counted(b, c, configs, n, true, no);
}

bool groups_take(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n,
                 struct refusal *no)
{
    return update_counted(b, c, configs, n, false, no);
}

bool group_update(struct broker *b, const struct caller *c, const struct group_config *config, struct refusal *no)
{
    const char *why = group_policy_new_fault(b->groups, config);
    if (why)
        return caller_may(c, MAY_CREATE, RESOURCE_GROUP, config->name, no) &&
               refuse(no, REFUSED_INVALID_PARAMETER, "the groupRetryPolicy cannot take effect in group %.*s: %s",
                      STR_ARG(config->name), why);
    return groups_update(b, c, config, 1, no);
}

static void count_as_read(void *broker, struct cq *q)
{
    const struct broker *b = broker;
    offset_note_fetched(b->offsets, cq_topic(q), cq_id(q), cq_max(q));
}

/* What a deleted group gives up counts as read, in one topic or in all if `only` is null. Otherwise a topic that loses its last
 * group would wait for a first one again, and stay refused. Without memory it does. */
static void give_up_unread(struct broker *b, struct str group, struct str only)
{
    struct arena a = {0};
    struct str *topics;
    size_t n;
    offset_topics_of(b->offsets, group, &a, &topics, &n);
    for (size_t i = 0; topics && broker_is_master(b) && i < n; i++)
        if ((str_is_null(only) || str_eq(only, topics[i])) && offset_has_start_time(topics[i]))
            store_each_queue_of(b->store, topics[i], count_as_read, b);
    arena_free(&a);
}

/* Only the offsets tell whose retry topics of pops these are. Left behind, they would outlive their topic, too, and be
 * delivered as messages of a new one. */
static bool record_deletion(struct broker *b, struct str group, struct refusal *no)
{
    struct err err;
    pop_revive_hold(b->revive);
    bool done = pop_retries_delete(b, group, STR_NULL, no) && discard_group_unread(b, group, STR_NULL, no) &&
                (store_delete(b->store, DELETION_GROUP, &group, 1, &err) == 0 ||
                 refuse(no, REFUSED_SYSTEM_BUSY, "group %.*s is not deleted: %s", STR_ARG(group), err.text));
    pop_revive_release(b->revive);
    return done;
}

bool groups_remove(struct broker *b, const struct caller *c, const struct str *names, size_t n, bool with_offsets,
                   struct refusal *no)
{
    for (size_t i = 0; i < n; i++)
        if (!caller_may(c, MAY_DELETE, RESOURCE_GROUP, names[i], no))
            return false;
    if (!lane_may_delete_groups(b, names, n, no))
        return false;
    for (size_t i = 0; i < n; i++) {
        if (!decide(b, names[i], DECIDED_ALL, no))
            return false;
        struct arena a = {0};
        bool lite = !str_is_null(group_lite_topic(b->groups, names[i], &a));
        arena_free(&a);
        bool is_done = !group_is_lane(b->groups, names[i]) || lane_delete(b, names[i]);
        bool drops = is_done && (with_offsets || lite);
        give_up_unread(b, names[i], STR_NULL);
        if (drops && broker_is_master(b) && !record_deletion(b, names[i], no))
            return false;
        group_delete(b->groups, names[i]);
        if (drops) /* consumers may have committed offsets meanwhile */
            offset_delete_group(b->offsets, names[i]);
        else if (is_done && broker_is_master(b) && name_illegal(names[i], GROUP_NAME_MAX) == NULL)
            offset_set_mark(b->offsets, MARK_DELETED, STR_NULL, names[i], clock_wall_ms());
        stats_forget(b->stats, names[i]);
        if (!tables_delete(b, STR_NULL, names[i], no))
            return false;
    }
    /* Offsets are saved, too: if the deleted ones came back after a crash, a new group of the same name would skip its
     * first messages. */
    return positions_are_kept(b, no);
}

static bool may_leave_topic(struct broker *b, struct str group, struct str topic, struct refusal *no)
{
    struct arena a = {0};
    const struct group *g = group_known(b->groups, group);
    bool is_lite = !str_is_null(group_lite_topic(b->groups, group, &a));
    arena_free(&a);
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "Can not delete offset in slave broker: ask its master");
    if (name_illegal(group, GROUP_NAME_MAX) || name_illegal(topic, TOPIC_NAME_MAX))
        return refuse(no, REFUSED_INVALID_PARAMETER, "'%.*s' and '%.*s' are not the names of a group and a topic",
                      STR_ARG(group), STR_ARG(topic));
    if (topic_is_derived(topic) || topic_is_system(b->topics, topic))
        return refuse(
            no, REFUSED_INVALID_PARAMETER,
            "%.*s is a system topic, or has retries or dead letters: name a topic to which group %.*s subscribes",
            STR_ARG(topic), STR_ARG(group));
    if (is_lite || group_is_lane(b->groups, group) ||
        (g && atomic_load(&g->in_lanes) && lanes_hold(b, group, topic) > 0))
        return refuse(
            no, REFUSED_ILLEGAL_OPERATION,
            "group %.*s reads lite topics, is a lane, or has a lane with messages of topic %.*s: delete that whole group",
            STR_ARG(group), STR_ARG(topic));
    return true;
}

bool group_leave_topic(struct broker *b, const struct caller *c, struct str group, struct str topic, struct refusal *no)
{
    char text[SUBSCRIPTION_NAME_SIZE];
    struct err err;
    if (!caller_may(c, MAY_DELETE, RESOURCE_GROUP, group, no) || !may_leave_topic(b, group, topic, no))
        return false;
    const struct str name = store_subscription_name(text, group, topic);
    if (str_is_null(name))
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "the names of group %.*s and its topic are too long to record: delete the whole group",
                      STR_ARG(group));
    give_up_unread(b, group, topic);
    pop_revive_hold(b->revive);
    bool done = pop_retries_delete(b, group, topic, no) && discard_group_unread(b, group, topic, no) &&
                (store_delete(b->store, DELETION_GROUP, &name, 1, &err) == 0 ||
                 refuse(no, REFUSED_SYSTEM_BUSY, "group %.*s keeps its offsets in topic %.*s: %s", STR_ARG(group),
                        STR_ARG(topic), err.text));
    pop_revive_release(b->revive);
    return done && positions_are_kept(b, no);
}

bool group_config_get(struct broker *b, const struct caller *c, struct str name, bool may_create, struct arena *a,
                      struct group_config **out, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, name, no))
        return false;
    const struct group *g = may_create ? group_find(b->groups, name) : group_known(b->groups, name);
    *out = g ? group_config_of(b->groups, name, a) : NULL;
    return *out || refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "No group in this broker%s",
                          group_is_lane(b->groups, name) ? ": " LANE_WAS_DELETED : "");
}

bool groups_list(struct broker *b, const struct caller *c, struct arena *a, struct group_config_wrapper *out,
                 struct refusal *no)
{
    if (!caller_may(c, MAY_LIST, RESOURCE_GROUP, STR_NULL, no))
        return false;
    return group_snapshot(b->groups, a, out) || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups");
}

bool groups_list_some(struct broker *b, const struct caller *c, const struct group_selection *s, struct arena *a,
                      struct group_config_wrapper *out, struct refusal *no)
{
    if (!caller_may(c, MAY_LIST, RESOURCE_GROUP, STR_NULL, no))
        return false;
    return group_select(b->groups, s, a, out) || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups");
}

bool group_topics(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct str **topics,
                  size_t *n, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, group, no))
        return false;
    offset_topics_of(b->offsets, group, a, topics, n);
    return *topics || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topics of group %.*s", STR_ARG(group));
}

bool group_reading(struct broker *b, const struct caller *c, struct str group, struct str topic,
                   enum group_reading change, bool *readable, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_TOPIC, topic, no) || !caller_may(c, MAY_UPDATE, RESOURCE_GROUP, group, no))
        return false;
    if (change == GROUP_READING_ALLOWED && !decide(b, group, DECIDED_PAUSES, no))
        return false;
    if (change != GROUP_READING_AS_IT_IS)
        group_set_forbidden(b->groups, group, topic, change == GROUP_READING_FORBIDDEN);
    *readable = !group_forbidden(b->groups, group, topic);
    return change == GROUP_READING_AS_IT_IS || change_is_kept(b, no);
}

bool group_mode_add(struct broker *b, const struct group_request_mode *mode, struct refusal *no)
{
    struct group_request_mode own = *mode;
    struct err err;
    return request_modes_get(b->request_modes, &own) || request_modes_put(b->request_modes, mode, &err) == 0 ||
           refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}
