/* Attributes of subscription groups, and their values as members of struct group. */
#include "broker/group/retry_policy.h"
#include "broker/group/subscription_group_int.h"
#include "model/attributes.h"
#include "model/lane.h"
#include "model/rate.h"
#include <stdlib.h>

enum { LITE_QUOTA = 2000, HANDOVER_S = 20 };

static struct attributes attributes_of(const struct group_config *c)
{
    return (struct attributes){c->attributes, c->attribute_count};
}

int group_attributes_alter(struct arena *a, const struct group_config *current, const struct group_config *wanted,
                           struct group_config *out, struct err *err)
{
    struct attributes changes = attributes_of(wanted), now = current ? attributes_of(current) : (struct attributes){0};
    *out = *wanted;
    if (!attributes_have_signs(changes))
        return 0;
    if (attributes_alter(&group_attribute_rules, a, current ? &now : NULL, changes, &changes, err) < 0)
        return -1;
    out->attributes = changes.pairs;
    out->attribute_count = changes.count;
    return 0;
}

static int32_t number(struct attributes a, const char *name, int32_t absent)
{
    int64_t n;
    if (!str_to_i64(attribute_of(a, name), &n))
        return absent;
    return n > INT32_MAX ? INT32_MAX : n < -1 ? -1 : (int32_t)n;
}

static bool is_true(struct attributes a, const char *name)
{
    return str_ieq(attribute_of(a, name), STR_LIT("true"));
}

static void take_limits(struct group *g, const struct group_config *c)
{
    struct arena arena = {0};
    struct attributes a = attributes_of(c);
    int32_t window = number(a, "consume.window", 0);
    atomic_store(&g->rate, rate_per_second(attribute_of(a, "consume.rate")));
    atomic_store(&g->window, window > 0 ? window : 0);
    int32_t limit = number(a, "handover.limit", HANDOVER_S);
    bool calm = str_eqz(attribute_of(a, "handover"), "calm");
    atomic_store(&g->handover_limit_ms, !calm ? 0 : 1000 * (limit > 0 && limit <= HANDOVER_MAX_S ? limit : HANDOVER_S));
    atomic_store(&g->skips_conflicts, str_eqz(attribute_of(a, FILTER_CONFLICT), "skip"));
    group_set_hold(g, HOLD_HANDOVER, calm);
    group_set_hold(g, HOLD_RATE, atomic_load(&g->rate) > 0 && !group_is_system(c->name));
    group_set_hold(g, HOLD_WINDOW, window > 0 && !group_is_system(c->name));
    bool has_policy = retry_policy_is_explicit(retry_policy_of(&arena, c)),
         is_said = !str_is_null(attribute_of(a, "retry.policy.applied"));
    atomic_store(&g->policy_for_pulls,
                 has_policy && (is_said ? is_true(a, "retry.policy.applied") : c->policy_for_pulls));
    atomic_store(&g->policy_is_old, has_policy && !is_said && !c->policy_for_pulls);
    arena_free(&arena);
}

static bool has_delays(const struct group_config *c, struct str delays)
{
    struct arena arena = {0};
    const struct json *policy = delays.len ? retry_policy_of(&arena, c) : NULL;
    bool has = policy != NULL;
    int64_t ms = 0;
    int32_t attempt = 1;
    for (struct str one; has && str_split(&delays, '/', &one); attempt++)
        has = str_to_i64(one, &ms) && ms == retry_policy_delay_ms(policy, attempt);
    has = has && ms == retry_policy_delay_ms(policy, attempt); /* the last one repeats */
    arena_free(&arena);
    return has;
}

/* Out of memory, the former rule stays. */
static void take_retry_rule(struct group *g, const struct group_config *c)
{
    struct str delays = attribute_of(attributes_of(c), RETRY_BOUND_DELAYS);
    int32_t times = number(attributes_of(c), RETRY_BOUND_TIMES, -1) == c->retry_max_times ? c->retry_max_times : -1;
    struct buf text = {0};
    if (has_delays(c, delays))
        buf_printf(&text, "%d/%.*s", times, STR_ARG(delays));
    else if (times >= 0)
        buf_add_i64(&text, times);
    bool differs = buf_ok(&text) && !str_eq(buf_str(&text), group_retry_rule(g));
    struct kept_retry_rule *r = differs ? calloc(1, sizeof *r + text.len + 1) : NULL;
    if (r) {
        (void)str_put(&(char *){r->text}, buf_str(&text));
        r->former = atomic_load(&g->retry_rule);
        atomic_store(&g->retry_rule, r);
    }
    buf_free(&text);
}

void group_take_attributes(struct group *g, const struct group_config *c)
{
    struct attributes a = attributes_of(c);
    take_limits(g, c);
    take_retry_rule(g, c);
    atomic_store(&g->priority_factor, number(a, "priority.factor", PRIORITY_ALWAYS));
    atomic_store(&g->lite_exclusive, str_eqz(attribute_of(a, "lite.sub.model"), "Exclusive"));
    atomic_store(&g->lite_reset_exclusive, is_true(a, "lite.sub.reset.offset.exclusive"));
    atomic_store(&g->lite_reset_unsubscribe, is_true(a, "lite.sub.reset.offset.unsubscribe"));
    atomic_store(&g->lite_wildcard, is_true(a, "lite.sub.wildcard"));
    atomic_store(&g->lite_client_quota, number(a, "lite.sub.client.quota", LITE_QUOTA));
    atomic_store(&g->is_lane, attribute_of(a, LANE_OF).len > 0);
    if (atomic_load(&g->is_lane))
        atomic_store(&g->in_lanes, true);
}

struct str group_lite_topic(struct group_manager *m, struct str name, struct arena *a)
{
    struct str topic = STR_NULL;
    pthread_rwlock_rdlock(&m->file.lock);
    const struct group_entry *e = group_entry_find(m, name);
    if (e)
        topic = attribute_of(attributes_of(e->config), "lite.bind.topic");
    if (!str_is_null(topic))
        topic = arena_str(a, topic);
    pthread_rwlock_unlock(&m->file.lock);
    return topic;
}

bool group_is_bound(struct group_manager *m, struct str name, struct str topic)
{
    pthread_rwlock_rdlock(&m->file.lock);
    const struct group_entry *e = group_entry_find(m, name);
    bool bound = e && str_eq(attribute_of(attributes_of(e->config), "lite.bind.topic"), topic);
    pthread_rwlock_unlock(&m->file.lock);
    return bound;
}
