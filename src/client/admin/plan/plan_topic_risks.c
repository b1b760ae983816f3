/* What a change of a topic can lose, and which changes cannot be made safely. */
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/new_queues.h"
#include "client/admin/plan/plan_topic_int.h"
#include "client/admin/topic.h"
#include "message/topic_names.h"
#include "model/attribute_copy.h"
#include "model/retention.h"

#include <errno.h>

enum { HOUR_MS = 3600 * 1000 };

static bool loses_perm(const struct plan *p, int bit)
{
    PLAN_TARGETS(m, p)
        if (m->has && (kv_table_i64(&m->now, SET_PERM) & ~kv_table_i64(&m->then, SET_PERM) & bit))
            return true;
    return false;
}

/* Returns whether the topic's messages stay until they are read, once the plan has run. The brokers of RocketMQ and of
 * 0.6.0 let them expire. */
static bool will_keep_unread(struct plan *p)
{
    PLAN_TARGETS(m, p)
        if (plan_retention_ms(&m->then) >= 0 || kv_table_i64(&m->then, "lite.topic.expiration") > 0)
            return false;
    return planner_broker_before_0_7(p->planner) == NULL;
}

/* Only routes have the permission: brokers do not check it on a send. */
static int judge_pause(struct plan *p, struct err *err)
{
    bool pauses = str_eqz(SETTING(&p->wanted, SET_PAUSED), "true"), is_ordered = false, stays_paused = false;
    PLAN_TARGETS(m, p) {
        is_ordered |= str_eqz(SETTING(&m->then, SET_ORDER), "true");
        stays_paused |= !(kv_table_i64(&m->then, SET_PERM) & TOPIC_PERM_WRITE) && !topic_plan_is_leaving(m);
    }
    bool unorders = str_eqz(SETTING(&p->wanted, SET_ORDER), "false");
    if (((pauses && p->planner->resends) || loses_perm(p, TOPIC_PERM_WRITE)) && !unorders &&
        (is_ordered || topic_plan_is_pinned(p)))
        return plan_refuse(
            p, RISK_NO_EFFECT, err,
            "topic %s cannot be paused: it is ordered, and producers keep sending to its pinned queues. Stop their "
            "user instead: crocket set user NAME --revoke-topic %s, or crocket pause user NAME",
            p->name, p->name);
    if (topic_plan_orders(p) && stays_paused)
        return plan_refuse(
            p, RISK_NO_EFFECT, err,
            "topic %s is paused, but producers would send to its pinned queues. First: crocket resume topic %s",
            p->name, p->name);
    if (!loses_perm(p, TOPIC_PERM_READ))
        return 0;
    if (will_keep_unread(p))
        plan_warn(p, RISK_LOCKS_OUT, "consumers get nothing from topic %s, so its unread messages pile up", p->name);
    else
        plan_warn(p, RISK_LOSES_MESSAGES, "consumers get nothing from topic %s, while its messages expire as usual",
                  p->name);
    return 0;
}

static void judge_hidden_queues(struct plan *p)
{
    PLAN_TARGETS(m, p) {
        int64_t read = kv_table_i64(&m->then, SET_READ_QUEUES), written = kv_table_i64(&m->then, SET_QUEUES);
        int64_t before = m->has ? kv_table_i64(&m->now, SET_READ_QUEUES) : 0;
        int64_t used = before > written ? before : written;
        if (read >= used || !(PLAN_WANTS(p, SET_QUEUES) || PLAN_WANTS(p, SET_READ_QUEUES)))
            continue;
        plan_warn(p, RISK_LOSES_MESSAGES,
                  "consumers do not read queues %lld to %lld of topic %s, whose messages then count in no lag. "
                  "\"crocket set topic %s --queues N\" keeps all queues readable",
                  (long long)read, (long long)used - 1, p->name, p->name);
        return;
    }
}

/* The commands of mqadmin add queues in one step. */
static void judge_new_queues(struct plan *p)
{
    struct err why;
    bool grows = false;
    PLAN_TARGETS(m, p)
        grows |= m->has && kv_table_i64(&m->then, SET_QUEUES) > kv_table_i64(&m->now, SET_QUEUES);
    if (grows && p->planner->is_literal && rmq_check_no_broadcaster(p->planner->client, str_from(p->name), &why))
        plan_warn(p, RISK_LOSES_MESSAGES, "%s. \"crocket set topic %s --queues N\" does that", why.text, p->name);
}

static int judge_pinning(struct plan *p, struct err *err)
{
    bool has_names = p->holders && plan_holder(p)->broker.name.len; /* mqadmin's -b gives only an address */
    if (!has_names || !topic_plan_orders(p) || !topic_plan_read_pins(p))
        return 0;
    const struct rmq_change *change = p->planner->client->change;
    bool differs = !str_eq(p->pins, topic_plan_pins_then(p, p->pins, true));
    if (differs && p->pins.len == 0 && rmq_change_is_partial(p->planner->client))
        return plan_refuse(p, RISK_MOVES_KEYS, err,
                           "a broker is away, so its queues of topic %s would not be pinned, and keys would move",
                           p->name);
    if (differs && (p->pins.len || (change && change->missed.len)) && plan_alters(p, SET_QUEUES) == NULL)
        plan_warn(p, RISK_MOVES_KEYS, "topic %s gets other pinned queues, so keys move to other queues", p->name);
    return 0;
}

static void judge_keys(struct plan *p)
{
    bool is_keyed = false;
    PLAN_EACH(m, p)
        is_keyed |= m->has && message_type_is_keyed(SETTING(&m->now, "message.type"));
    if (plan_alters(p, SET_QUEUES) && (is_keyed || topic_plan_is_pinned(p)))
        plan_warn(p, RISK_MOVES_KEYS,
                  "with another number of queues, keys move to other queues: new messages of topic %s can overtake "
                  "unread ones of their key",
                  p->name);
    if (plan_alters_to(p, SET_ORDER, "false"))
        plan_warn(p, RISK_MOVES_KEYS, "once topic %s is not ordered, keys move to other queues while a broker is down",
                  p->name);
    if (plan_alters(p, KEY_HASH))
        plan_warn(
            p, RISK_MOVES_KEYS,
            "the keys of gRPC and HTTP producers move to other queues. That keeps their order only if these producers "
            "are stopped, and all groups have read the topic to its end (crocket groups). Start them again after 30 s");
    const struct plan_master *unhashed = plan_alters_to(p, KEY_HASH, "");
    if (unhashed && SETTING(&unhashed->then, "message.type").len == 0)
        plan_warn(p, RISK_LOCKS_OUT,
                  "the topic now refuses the message groups of SDKs; --type mixed or fifo allows them");
}

void topic_plan_check_routes(struct plan *p)
{
    const struct plan_master *m = topic_plan_model(p);
    struct planner *r = p->planner;
    struct str config = r->namesrv_config;
    if (SETTING(&m->then, KEY_HASH).len || r->masters.count < 2)
        return;
    if (str_is_null(config) && rmq_namesrv_config(r->client, NULL, &config, IGNORED))
        return;
    r->namesrv_config = config;
    if (!str_eqz(rmq_config_value(config, "orderMessageEnable"), "true"))
        plan_warn(
            p, RISK_NONE,
            "producers learn of the pinned queues only after: crocket set topic %s --key-hash java. That moves the keys "
            "of gRPC and HTTP producers; this does not: crocket admin updateNamesrvConfig -k orderMessageEnable -v true",
            p->name);
}

int64_t plan_retention_ms(const struct kv_table *settings)
{
    const struct kv_pair pairs[] = {{STR_LIT(RESERVE_TIME), SETTING(settings, RESERVE_TIME)},
                                    {STR_LIT(RESERVE_APPLIED), SETTING(settings, RESERVE_TIME)},
                                    {STR_LIT(EXPIRE_AFTER), SETTING(settings, EXPIRE_AFTER)},
                                    {STR_LIT("cleanup.policy"), SETTING(settings, "cleanup.policy")},
                                    {STR_LIT("message.type"), SETTING(settings, "message.type")}};
    return topic_retention_ms(
        &(struct topic_config){.attributes = pairs, .attribute_count = sizeof pairs / sizeof pairs[0]});
}

/* Returns true in doubt. */
static bool shortens_at(struct plan *p, const struct plan_master *m)
{
    int64_t old = plan_retention_ms(&m->now), now = plan_retention_ms(&m->then);
    size_t at = (size_t)(m - p->masters);
    int32_t hours;
    /* A reserve.time that is 0, or from before an upgrade, counts only for tiered storage. */
    bool is_own = old > 0 && now > 0;
    if (!is_own && now != RETENTION_FOR_EVER &&
        !str_eq(SETTING(&m->now, RESERVE_TIME), SETTING(&m->then, RESERVE_TIME)) &&
        str_eqz(planner_config(p->planner, at, "tieredStoreEnable"), "true"))
        return true;
    if (old == now || now == RETENTION_FOR_EVER || (old >= 0 && now >= 0))
        return now < old;
    if (topic_is_dead_letter(str_from(p->name)) ||
        str_eqz(planner_config(p->planner, at, "tieredStoreEnable"), "true") ||
        !str_to_i32(planner_config(p->planner, at, "fileReservedTime"), &hours) || hours < 0)
        return true;
    int64_t log_ms = (int64_t)hours * HOUR_MS;
    return old < 0 ? now < log_ms : log_ms < old;
}

/* Without a retention of its own, a topic keeps unread messages of any age. So even a long first retention can end some. */
static bool first_retention_ends_unread(struct plan *p)
{
    PLAN_TARGETS(m, p) {
        const int64_t now = plan_retention_ms(&m->then);
        if (m->has && plan_retention_ms(&m->now) < 0 && now > 0 && now != RETENTION_FOR_EVER)
            return plan_has_unread_older_than(p, now);
    }
    return false;
}

/* Returns false in doubt. Whoever may change a topic may give up what its reserve.time keeps beyond the log. */
static bool needs_delete_at(struct plan *p, const struct plan_master *m)
{
    int64_t old = plan_retention_ms(&m->now), now = plan_retention_ms(&m->then);
    int32_t hours = 0;
    (void)str_to_i32(planner_config(p->planner, (size_t)(m - p->masters), "fileReservedTime"), &hours);
    if (now > 0 && now < old && SETTING(&m->then, EXPIRE_AFTER).len)
        return true;
    return now > 0 && now < (int64_t)hours * HOUR_MS && (old < 0 || now < old);
}

static void judge_retention(struct plan *p)
{
    bool shortens = false;
    PLAN_TARGETS(m, p)
        if (m->has && shortens_at(p, m)) {
            shortens = true;
            p->needs_delete |= needs_delete_at(p, m);
        }
    if (!shortens && !first_retention_ends_unread(p))
        return;
    if (will_keep_unread(p)) {
        plan_warn(p, RISK_LOSES_MESSAGES,
                  "messages of topic %s that all its groups have read can go sooner, so nobody can read them again",
                  p->name);
        return;
    }
    const struct str unread = plan_unread_by_groups(p);
    if (unread.len)
        plan_warn(
            p, RISK_LOSES_MESSAGES,
            "messages of topic %s that are older than the new retention go, consumed or not. Unread, of any age: %.*s",
            p->name, STR_ARG(unread));
    else
        plan_warn(p, RISK_LOSES_MESSAGES,
                  "messages of topic %s that are older than the new retention go, consumed or not", p->name);
}

static void judge_type(struct plan *p)
{
    const struct plan_master *m = plan_alters(p, "lite.topic.expiration");
    int64_t old = m ? kv_table_i64(&m->now, "lite.topic.expiration") : 0;
    int64_t now = m ? kv_table_i64(&m->then, "lite.topic.expiration") : 0;
    if (now > 0 && (old <= 0 || now < old))
        plan_warn(p, RISK_LOSES_MESSAGES, "lite topics of %s that have been idle for the new time go, consumed or not",
                  p->name);
    m = plan_alters(p, "message.type");
    if (m && str_eqz(SETTING(&m->now, "message.type"), "LITE"))
        plan_warn(p, RISK_LOSES_MESSAGES, "with another type than lite, nobody can read the lite topics of %s",
                  p->name);
    if (m && plan_alters_to(p, "message.type", "MIXED") == NULL && p->risk == RISK_NONE)
        p->risk = RISK_LOCKS_OUT; /* SDKs may send only messages of the topic's type */
}

static int judge_attributes(struct plan *p, struct err *err)
{
    const struct plan_master *m = topic_plan_model(p);
    const struct kv_pair *all = m->then.pairs, *end = all + m->then.pair_count;
    const struct topic_config t = {.attributes = all, .attribute_count = m->then.pair_count};
    for (const struct kv_pair *x = all; x < end && p->planner->checks_first; x++)
        for (const struct kv_pair *y = all; y < end; y++)
            if (x->value.len && y->value.len && !str_eq(x->value, kv_table_get(&m->now, x->key)) &&
                topic_attributes_conflict(*x, *y))
                return err_set(err, EINVAL, "topic %s cannot have both %.*s=%.*s and %.*s=%.*s", p->name,
                               STR_ARG(x->key), STR_ARG(x->value), STR_ARG(y->key), STR_ARG(y->value));
    PLAN_TARGETS(at, p)
        if (str_eqz(SETTING(&at->then, "message.type"), "LITE") &&
            !str_eqz(SETTING(&at->now, "message.type"), "LITE") && p->planner->checks_first &&
            str_eqz(planner_config(p->planner, (size_t)(at - p->masters), "enableLmq"), "false"))
            return err_set(err, EINVAL,
                           "%.*s has no lite topics: they need enableLmq=true and enableMultiDispatch=true",
                           STR_ARG(at->broker.name));
    if (SETTING(&p->wanted, RESERVE_TIME).len && topic_floor_obstacle(&t) &&
        !str_eq(SETTING(&m->now, RESERVE_TIME), SETTING(&m->then, RESERVE_TIME)))
        plan_warn(p, RISK_NONE, "the retention of topic %s counts only for tiered storage: %s", p->name,
                  topic_floor_obstacle(&t));
    return plan_check_as_broker(p, &topic_attribute_rules, topic_name_max(str_from(p->name)), err);
}

int topic_plan_judge(struct plan *p, struct err *err)
{
    if (judge_pause(p, err) || judge_pinning(p, err))
        return -1;
    if (topic_plan_has_moved(p) && (plan_alters(p, SET_QUEUES) || plan_alters(p, SET_PERM)) &&
        plan_refuse(p, RISK_NO_EFFECT, err,
                    "topic %s is ordered and has moved, so only crocket admin scale changes %s%s", p->name,
                    PLAN_WANTS(p, SET_QUEUES) ? "its queues" : "where it accepts messages",
                    p->planner->checks_first && PLAN_WANTS(p, SET_QUEUES) ? ": write \"queues: keep\"" : ""))
        return -1;
    judge_hidden_queues(p);
    judge_new_queues(p);
    judge_retention(p);
    judge_keys(p);
    if (str_eqz(SETTING(&p->wanted, SET_ORDER), "true") || (plan_alters(p, KEY_HASH) && topic_plan_is_pinned(p)))
        topic_plan_check_routes(p);
    judge_type(p);
    return judge_attributes(p, err);
}

int topic_plan_judge_deletion(struct plan *p, struct err *err)
{
    p->risk = RISK_LOSES_MESSAGES;
    plan_check_trash(p);
    if (!rmq_change_is_partial(p->planner->client) || !topic_plan_is_pinned(p))
        return 0;
    return plan_refuse(p, RISK_MOVES_KEYS, err,
                       "%stopic %s is ordered, and a restore may not pin the queues of a broker that is away%s",
                       p->planner->only_warns ? "" : "nothing was deleted: ", p->name,
                       p->planner->only_warns ? "" : ". Repeat this when it is back, or add --skip-missing");
}
