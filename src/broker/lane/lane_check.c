/* What administrators must not do, because a message would then go neither to a lane nor to its base group. */
#include "broker/lane/lanes_int.h"
#include "model/lane_rule.h"

#include "base/log.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/lock_manager.h"
#include "broker/discard/discard_consumers.h"
#include "model/lane.h"

enum { DELETE_MS = 2000 };

/* A group as a request leaves it. */
struct group_change {
    const struct group_config *before, *request; /* either may be NULL */
};

static struct str value_before(const struct group_change *g, const char *name)
{
    return g->before ? attribute_of((struct attributes){g->before->attributes, g->before->attribute_count}, name)
                     : STR_NULL;
}

static struct str value_after(const struct group_change *g, const char *name)
{
    struct str value = value_before(g, name);
    for (size_t i = 0; g->request && i < g->request->attribute_count; i++) {
        const struct kv_pair *p = &g->request->attributes[i];
        if (p->key.len && str_eqz(str_skip(p->key, 1), name))
            value = p->key.ptr[0] == '+' ? p->value : STR_NULL;
    }
    return value;
}

static struct group_change change_of(struct broker *b, struct str group, const struct group_config *configs, size_t n,
                                     struct arena *a)
{
    struct group_change g = {group_config_of(b->groups, group, a)};
    for (size_t i = 0; i < n; i++)
        g.request = str_eq(configs[i].name, group) ? &configs[i] : g.request;
    return g;
}

/* Returns why a group can be neither a lane nor a base group; NULL: it can. */
static const char *unfit(struct broker *b, struct str name, const struct group_change *g, bool by_members)
{
    const struct group_config *c = g->request ? g->request : g->before;
    struct consumer_group_info info;
    if (group_is_system(name))
        return "is a system group";
    if ((c && c->consume_orderly) || (by_members && lock_any_held(b->locks, name)))
        return "consumes in order, which handing messages over would break";
    if (by_members && consumer_group_live(b->consumers, name, &info) && info.model == MODEL_BROADCASTING)
        return "consumes by broadcast";
    if (c && c->retry_queue_nums <= 0)
        return "has no retry queue";
    return value_after(g, "lite.bind.topic").len ? "reads lite topics" : NULL;
}

/* Returns a lane of the group that is not among `gone`; null if there is none. */
static struct str lane_among(struct broker *b, struct str base, const struct str *gone, size_t n)
{
    struct str found = STR_NULL;
    for (const struct lane_reader *r = NULL; (r = lane_next_reader(b->lanes, STR_NULL, r));) {
        const struct group *g = group_known(b->groups, r->group);
        if (g && atomic_load(&g->is_lane) && str_eq(atomic_load(&r->base)->name, base) && !str_among(gone, n, g->name))
            found = g->name;
    }
    return found;
}

static bool no_memory(struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the lanes of groups: try again later");
}

static bool may_change(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n, size_t i,
                       struct arena *a, struct refusal *no)
{
    const struct group_change g = {group_config_of(b->groups, configs[i].name, a), &configs[i]};
    struct str name = configs[i].name, base = value_after(&g, LANE_OF), lane = lane_among(b, name, NULL, 0);
    struct kv_pair before[LANE_ATTRIBUTES], after[LANE_ATTRIBUTES];
    for (size_t k = 0; k < LANE_ATTRIBUTES; k++) {
        before[k] = (struct kv_pair){str_from(lane_rule_names[k]), value_before(&g, lane_rule_names[k])};
        after[k] = (struct kv_pair){before[k].key, value_after(&g, lane_rule_names[k])};
    }
    const struct kv_table from = {before, LANE_ATTRIBUTES}, to = {after, LANE_ATTRIBUTES};
    bool changes = lane_rule_differs(&from, &to);
    const char *why = lane_rule_obstacle(name, &from, &to);
    if (why == NULL && changes && base.len && name_illegal(base, GROUP_NAME_MAX))
        why = LANE_OF_NO_GROUP;
    if (why)
        return refuse(no, REFUSED_INVALID_PARAMETER, "group %.*s: %s", STR_ARG(name), why);
    if (changes && base.len && !caller_may(c, MAY_CREATE, RESOURCE_GROUP, base, no))
        return false;
    if (g.before == NULL && group_is_lane(b->groups, name) && !str_eq(lane_base(b, name), base) &&
        !lane_is_empty(b, name))
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "group %.*s was a lane, and still has messages for its base group: try again later",
                      STR_ARG(name));
    if ((base.len || lane.len) && (why = base.len && lane.len ? "has lanes itself" : unfit(b, name, &g, changes)))
        return refuse(no, REFUSED_INVALID_PARAMETER, "group %.*s cannot %s: it %s", STR_ARG(name),
                      base.len ? "be a lane" : "keep its lanes", why);
    if (!changes || base.len == 0)
        return true;
    const struct group_change of = change_of(b, base, configs, n, a);
    why = value_after(&of, LANE_OF).len ? "is a lane itself" : unfit(b, base, &of, value_before(&g, LANE_OF).len == 0);
    return why == NULL ||
           refuse(no, REFUSED_INVALID_PARAMETER, "group %.*s cannot have lanes: it %s", STR_ARG(base), why);
}

bool lane_may_change(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n, size_t i,
                     struct refusal *no)
{
    struct arena a = {0};
    bool may = may_change(b, c, configs, n, i, &a, no);
    if (!arena_ok(&a) || !lanes_are_known(b->lanes))
        may = no_memory(no);
    arena_free(&a);
    return may;
}

/* A group that becomes a lane continues at the end of its queues. */
static void record_skipped(struct broker *b, struct str group)
{
    struct arena a = {0};
    struct str *topics;
    size_t n = 0;
    offset_topics_of(b->offsets, group, &a, &topics, &n);
    bool whole = arena_ok(&a);
    for (size_t i = 0; i < n && whole; i++) {
        struct cq **q = lane_queues(b, topics[i], &a);
        for (whole = q != NULL; whole && *q && lane_divides(topics[i]); q++)
            discard_reset(b, group, topics[i], cq_id(*q), cq_max(*q));
    }
    if (!whole)
        LOG(LOG_ERROR, "broker", "out of memory for the record of what the new lane %.*s skips", STR_ARG(group));
    struct refusal no;
    if (!discard_order_is_kept(b, &no)) /* the journal's thread tries again */
        LOG(LOG_ERROR, "broker", "the record of what the new lane %.*s skips is not saved yet", STR_ARG(group));
    arena_free(&a);
}

/* Its earlier dead letters are its own: the base group has had these messages itself. */
static void keep_dead_letters(struct broker *b, struct str group)
{
    char name[RETRY_TOPIC_SIZE];
    const struct cq *q = store_queue(b->store, dead_letter_topic_name(name, group), 0, false);
    if (q && cq_next(q) > cq_min(q))
        offset_commit(b->offsets, group, cq_topic(q), 0, cq_next(q));
}

bool lane_alter_group(struct broker *b, const struct group_config *config, struct refusal *no)
{
    struct err err;
    pthread_mutex_lock(&b->lanes->offsets_lock);
    bool was_lane = group_is_lane(b->groups, config->name);
    bool altered = group_alter(b->groups, config, &err) != NULL;
    if (!was_lane && group_is_lane(b->groups, config->name) && broker_is_master(b)) {
        record_skipped(b, config->name);
        keep_dead_letters(b, config->name);
    }
    pthread_mutex_unlock(&b->lanes->offsets_lock);
    if (!altered)
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    if (lane_take_note(b->lanes, config->name))
        repeater_wake(&b->lanes->repeater);
    return true;
}

bool lane_may_delete_groups(struct broker *b, const struct str *names, size_t n, struct refusal *no)
{
    for (size_t i = 0; i < n; i++) {
        struct str lane = lane_among(b, names[i], names, n);
        if (lane.len)
            return refuse(no, REFUSED_ILLEGAL_OPERATION, "group %.*s has the lane %.*s: delete that first",
                          STR_ARG(names[i]), STR_ARG(lane));
    }
    return lanes_are_known(b->lanes) || no_memory(no);
}

bool lane_delete(struct broker *b, struct str lane)
{
    int64_t until = clock_mono_ms() + DELETE_MS;
    group_delete(b->groups, lane);
    /* A step that has begun before may still open it. */
    for (uint64_t steps = atomic_load(&b->lanes->steps); broker_is_master(b) && clock_mono_ms() < until;) {
        repeater_wake(&b->lanes->repeater);
        thread_sleep_ms(20);
        if (atomic_load(&b->lanes->steps) >= steps + 2 && lane_is_empty(b, lane))
            return true;
    }
    return false;
}

/* Tools delete the dead letters of a group together with it. While the lane exists, an operator means just them. */
static bool has_dead_letters_to_return(struct broker *b, struct str lane, struct str topic)
{
    char name[RETRY_TOPIC_SIZE];
    struct arena a = {0};
    if (!str_eq(topic, dead_letter_topic_name(name, lane)) || group_known(b->groups, lane))
        return false;
    bool has = group_known(b->groups, lane_base(b, lane)) && lane_count_queued(b, lane, topic, &a) > 0;
    arena_free(&a);
    return has;
}

bool lane_may_delete_topic(struct broker *b, struct str topic, struct refusal *no)
{
    char retries[RETRY_TOPIC_SIZE];
    struct str lane = STR_NULL;
    if (!lanes_are_known(b->lanes))
        return no_memory(no);
    for (const struct lane_reader *r = NULL; broker_is_master(b) && (r = lane_next_reader(b->lanes, STR_NULL, r));) {
        struct str name = r->group;
        bool is_its = str_eq(topic, retry_topic_name(retries, name, STR_NULL, POP_NORMAL)) ||
                      (!str_eq(pop_normal_topic(topic, name), topic) && offset_exists(b->offsets, name, topic));
        if (is_its && topic_find(b->topics, topic) && group_is_lane(b->groups, name) && !lane_is_empty(b, name))
            lane = name;
        if (has_dead_letters_to_return(b, name, topic))
            lane = name;
    }
    return lane.len == 0 ||
           refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "topic %.*s is not deleted: the lane %.*s still has messages that its base group may "
                  "have to get. Repeat it when crocket admin laneStatus shows none",
                  STR_ARG(topic), STR_ARG(lane));
}

bool lane_may_set_offsets(struct broker *b, struct str group, struct refusal *no)
{
    return !group_is_lane(b->groups, group) ||
           refuse(
               no, REFUSED_ILLEGAL_OPERATION,
               "group %.*s is a lane, and no group would get what it skips. lane.percent=0 gives its messages to its base "
               "group, and a reset of that group repeats them",
               STR_ARG(group));
}
