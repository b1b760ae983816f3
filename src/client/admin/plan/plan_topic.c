/* Plans for topics: what a change of queues, order or retention can lose, and the pinned queues that go with it. */
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/offset.h"
#include "client/admin/pinned.h"
#include "client/admin/plan/plan_int.h"
#include "client/admin/topic.h"
#include "client/admin/versions.h"
#include "client/client_int.h"
#include "message/topic_names.h"
#include "model/attribute_copy.h"
#include "model/mirrored.h"
#include "model/queue_places.h"
#include "model/retention.h"

enum { HOUR_MS = 3600 * 1000, NAME_MAX_LEN = 127, DERIVED_NAME_MAX_LEN = 255 };

/* ---- reading ---- */

static int list(struct planner *r, size_t master, struct plan_listing *out, struct err *err)
{
    const char *address = r->masters.items[master].address;
    const struct str trace = planner_config(r, master, "msgTraceTopicName");
    struct topic_config_wrapper all;
    struct str *system;
    size_t n;
    if (rmq_broker_system_topics(r->client, address, &system, &n, err) ||
        rmq_topic_configs(r->client, address, &all, err))
        return -1;
    if ((out->items = arena_alloc(&r->client->arena, (all.topic_count + 1) * sizeof *out->items)) == NULL)
        return rmq_no_memory(err);
    for (const struct topic_config *t = all.topics; t < all.topics + all.topic_count; t++)
        out->items[out->count++] =
            (struct plan_item){t->name, t,
                               str_among(system, n, t->name) || str_eq(t->name, trace) || topic_is_derived(t->name) ||
                                   str_starts(t->name, STR_LIT(SYSTEM_TOPIC_PREFIX))};
    return 0;
}

static int find(struct planner *r, const char *address, struct str name, const void **stored, struct err *err)
{
    struct topic_config *t = arena_alloc(&r->client->arena, sizeof *t);
    if (t == NULL)
        return rmq_no_memory(err);
    if (rmq_topic_config(r->client, address, name, t, err))
        return err->code == RESP_TOPIC_NOT_EXIST ? 0 : -1;
    *stored = t;
    return 0;
}

static struct topic_config config_at(const struct plan *p, const struct plan_master *m)
{
    struct topic_config fresh = TOPIC_CONFIG_DEFAULT(str_from(p->name));
    fresh.read_queue_nums = fresh.write_queue_nums = PLAN_QUEUES;
    return m->stored ? *(const struct topic_config *)m->stored : fresh;
}

static bool is_leaving(const struct plan_master *m)
{
    return SETTING(&m->now, LEAVING_SINCE).len;
}

void plan_want_topic(struct arena *a, const struct topic_config *t, struct kv_table *out)
{
    settings_put(a, out, STR_LIT(SET_READ_QUEUES), str_from(arena_printf(a, "%d", t->read_queue_nums)));
    settings_put(a, out, STR_LIT(SET_QUEUES), str_from(arena_printf(a, "%d", t->write_queue_nums)));
    settings_put(a, out, STR_LIT(SET_PERM), str_from(arena_printf(a, "%d", t->perm)));
    settings_put(a, out, STR_LIT(SET_ORDER), PLAN_BOOL(t->order));
}

/* Returns whether p->pins is known. */
static bool read_pins(struct plan *p)
{
    if (str_is_null(p->pins) && rmq_pinned(p->planner->client, str_from(p->name), &p->pins, IGNORED))
        p->pins = STR_NULL;
    return !str_is_null(p->pins);
}

static void describe(struct plan *p, struct plan_master *m)
{
    const struct topic_config t = config_at(p, m);
    for (size_t i = 0; i < t.attribute_count; i++)
        settings_put(PLAN_ARENA(p), &m->now, t.attributes[i].key, t.attributes[i].value);
    if (topic_reserve_is_unapplied(&t))
        plan_put(p, &m->now, RESERVE_TIME,
                 PLAN_TEXT(p, "%lld (only for tiered storage)", (long long)topic_reserve_hours(&t)));
    plan_want_topic(PLAN_ARENA(p), &t, &m->now);
    plan_put(p, &m->now, SET_PAUSED, PLAN_BOOL(rmq_topic_is_paused(&t)));
    /* A planner that sends only differences must see that a change has failed before its last step, or missed a broker. */
    if (t.order && !p->planner->resends && t.write_queue_nums && read_pins(p) &&
        str_find(PLAN_TEXT(p, ";%.*s", STR_ARG(p->pins)), PLAN_TEXT(p, ";%.*s:", STR_ARG(m->broker.name))) < 0 &&
        SETTING(&m->now, QUEUE_PLACES).len == 0)
        plan_put(p, &m->now, SET_ORDER, STR_LIT("true (not pinned)"));
}

static bool is_pinned(struct plan *p)
{
    return plan_any_has(p, SET_ORDER, "true") || (read_pins(p) && p->pins.len);
}

/* ---- what follows from the wanted settings ---- */

static const char *older_server(struct planner *r)
{
    if (planner_older_broker(r))
        return r->older_broker;
    if (r->older_namesrv == NULL) {
        const char *older = rmq_older_namesrv(r->client, "0.4");
        r->older_namesrv = older ? arena_strz(&r->client->arena, str_from(older)) : "";
    }
    return r->older_namesrv && *r->older_namesrv ? r->older_namesrv : NULL;
}

/* New ordered topics get KEY_HASH, but only if all servers apply it. */
static int prepare(struct plan *p, struct err *err)
{
    bool is_named = PLAN_WANTS(p, KEY_HASH);
    PLAN_EACH(m, p)
        m->is_target &= m->has || p->holders == 0;
    bool gets_hash =
        str_eqz(SETTING(&p->wanted, SET_ORDER), "true") && (p->holders == 0 || (p->orders_as_new && !is_pinned(p)));
    if (is_named)
        gets_hash = SETTING(&p->wanted, KEY_HASH).len && (p->holders == 0 || plan_any_has(p, KEY_HASH, ""));
    if (!gets_hash || p->planner->is_literal)
        return 0;
    const char *older = older_server(p->planner);
    if (older && is_named)
        return plan_refuse(p, RISK_NO_EFFECT, err, "--key-hash needs Crocket 0.4.0 on all servers; upgrade %s", older);
    if (older)
        plan_warn(p, RISK_NONE,
                  "%s does not report Crocket 0.4.0 or later, so the queue of a key depends on the producer's "
                  "protocol. After the upgrade: crocket set topic %s --key-hash java",
                  older, p->name);
    else if (!is_named)
        plan_put(p, &p->wanted, KEY_HASH, STR_LIT(KEY_HASH_JAVA));
    return 0;
}

/* A copy that took messages of its own would stop its mirror. */
static bool is_mirrored_to(const struct plan_master *m)
{
    enum mirror_role role = m->stored ? mirror_role_of(m->stored) : MIRROR_NONE;
    return role == MIRROR_COPY || !mirror_delivers(role);
}

/* Consumers read each queue that producers write, and go on reading those that they no longer write. Where a move or the
 * mirror has closed the topic, it stays closed. */
static void derive(struct plan *p, struct plan_master *m)
{
    static const char *const closing[] = {SET_QUEUES, SET_READ_QUEUES, SET_PAUSED};
    bool has_queues = PLAN_WANTS(p, SET_QUEUES) || PLAN_WANTS(p, SET_READ_QUEUES);
    bool pauses = str_eqz(SETTING(&p->wanted, SET_PAUSED), "true");
    if (is_leaving(m) || is_mirrored_to(m)) {
        if (has_queues && p->planner->resends)
            plan_warn(p, RISK_NONE, "topic %s keeps its queues on %.*s, %s", p->name, STR_ARG(m->broker.name),
                      is_leaving(m) ? "which it is leaving" : "where they follow the mirror's source");
        for (size_t i = 0; i < sizeof closing / sizeof closing[0]; i++)
            plan_put(p, &m->then, closing[i], kv_table_get(&m->now, str_from(closing[i])));
        if (is_mirrored_to(m)) {
            plan_put(p, &m->then, SET_ORDER, SETTING(&m->now, SET_ORDER));
            plan_put(p, &m->then, KEY_HASH, SETTING(&m->now, KEY_HASH));
        } else if (pauses && p->planner->resends) { /* it may still take messages */
            plan_put(p, &m->then, SET_PERM, STR_LIT("4"));
        }
        return;
    }
    if (has_queues && (!m->has || kv_table_i64(&m->then, SET_READ_QUEUES) < kv_table_i64(&m->then, SET_QUEUES))) {
        plan_put(p, &m->then, SET_READ_QUEUES, SETTING(&m->then, SET_QUEUES));
        if (m == plan_holder(p) && plan_differs(p, &p->wanted, STR_LIT(SET_READ_QUEUES)) &&
            PLAN_WANTS(p, SET_READ_QUEUES))
            plan_warn(p, RISK_NONE, "topic %s gets as many read queues as it has write queues", p->name);
    }
    if (PLAN_WANTS(p, SET_PAUSED) &&
        (p->planner->resends || !str_eq(SETTING(&m->now, SET_PAUSED), SETTING(&m->then, SET_PAUSED))))
        plan_put(p, &m->then, SET_PERM, str_from(pauses ? "4" : "6"));
}

/* ---- what a change can lose ---- */

/* Returns whether the plan sends this setting: one that changes, or that is named again. */
static bool sends(const struct plan *p, const char *key)
{
    return settings_find(&p->wanted, str_from(key)) && (p->planner->resends || p->holders == 0 || plan_alters(p, key));
}

static bool orders(const struct plan *p)
{
    return sends(p, SET_ORDER) && str_eqz(SETTING(&p->wanted, SET_ORDER), "true");
}

static bool loses_perm(const struct plan *p, int bit)
{
    PLAN_TARGETS(m, p)
        if (m->has && (kv_table_i64(&m->now, SET_PERM) & ~kv_table_i64(&m->then, SET_PERM) & bit))
            return true;
    return false;
}

static bool has_moved(const struct plan *p)
{
    PLAN_EACH(m, p)
        if (SETTING(&m->now, QUEUE_PLACES).len)
            return true;
    return false;
}

/* Only routes have the permission: brokers do not check it on a send. */
static int judge_pause(struct plan *p, struct err *err)
{
    bool pauses = str_eqz(SETTING(&p->wanted, SET_PAUSED), "true"), is_ordered = false, stays_paused = false;
    PLAN_TARGETS(m, p) {
        is_ordered |= str_eqz(SETTING(&m->then, SET_ORDER), "true");
        stays_paused |= !(kv_table_i64(&m->then, SET_PERM) & TOPIC_PERM_WRITE) && !is_leaving(m);
    }
    bool unorders = str_eqz(SETTING(&p->wanted, SET_ORDER), "false");
    if (((pauses && p->planner->resends) || loses_perm(p, TOPIC_PERM_WRITE)) && !unorders &&
        (is_ordered || is_pinned(p)))
        return plan_refuse(
            p, RISK_NO_EFFECT, err,
            "topic %s cannot be paused: it is ordered, and producers keep sending to its pinned queues. Stop their "
            "user instead: crocket set user NAME --revoke-topic %s, or crocket pause user NAME",
            p->name, p->name);
    if (orders(p) && stays_paused)
        return plan_refuse(
            p, RISK_NO_EFFECT, err,
            "topic %s is paused, but producers would send to its pinned queues. First: crocket resume topic %s",
            p->name, p->name);
    if (loses_perm(p, TOPIC_PERM_READ))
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

static struct topic_config config_then(const struct plan *p, const struct plan_master *m)
{
    struct topic_config t = config_at(p, m);
    t.read_queue_nums = (int32_t)kv_table_i64(&m->then, SET_READ_QUEUES);
    t.write_queue_nums = (int32_t)kv_table_i64(&m->then, SET_QUEUES);
    t.perm = (int32_t)kv_table_i64(&m->then, SET_PERM);
    t.order = !str_eqz(SETTING(&m->then, SET_ORDER), "false");
    return t;
}

/* Returns the pinned queues with those of the masters that have the change. */
static struct str pins_then(struct plan *p, struct str pins, bool adds)
{
    PLAN_EACH(m, p) {
        const struct topic_config t = config_then(p, m);
        if ((m->has || m->is_target) && m->failure == NULL && t.order && !is_mirrored_to(m))
            pins = str_from(pinned_with(PLAN_ARENA(p), pins, m->broker.name, &t, adds));
    }
    return pins;
}

static int judge_pinning(struct plan *p, struct err *err)
{
    if (p->holders == 0 || !orders(p) || !read_pins(p))
        return 0;
    const struct rmq_change *change = p->planner->client->change;
    bool differs = !str_eq(p->pins, pins_then(p, p->pins, true));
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
    if (plan_alters(p, SET_QUEUES) &&
        (plan_any_has(p, "message.type", "FIFO") || plan_any_has(p, "message.type", "LITE") || is_pinned(p)))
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

static void judge_routes(struct plan *p)
{
    const struct plan_master *m = p->holders ? plan_holder(p) : p->masters;
    struct str config;
    if (SETTING(&m->then, KEY_HASH).len || p->planner->masters.count < 2)
        return;
    if ((orders(p) || (plan_alters(p, KEY_HASH) && is_pinned(p))) &&
        rmq_namesrv_config(p->planner->client, NULL, &config, IGNORED) == 0 &&
        !str_eqz(rmq_config_value(config, "orderMessageEnable"), "true"))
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

static void judge_retention(struct plan *p)
{
    struct rmq_client *c = p->planner->client;
    struct rmq_progress progress;
    struct str *groups, unread = STR_NULL;
    bool shortens = false;
    size_t n;
    PLAN_TARGETS(m, p)
        shortens = shortens || (m->has && shortens_at(p, m));
    if (!shortens)
        return;
    if (rmq_topic_groups(c, str_from(p->name), &groups, &n, IGNORED))
        n = 0;
    for (size_t i = 0; i < n; i++)
        if (rmq_group_lag(c, groups[i], str_from(p->name), &progress, IGNORED) == 0 &&
            rmq_progress_lag(&progress).messages > 0)
            unread = PLAN_TEXT(p, "%.*s%s%.*s %lld", STR_ARG(unread),
                               unread.len ? ", " : ". Unread, of any age: ", STR_ARG(groups[i]),
                               (long long)rmq_progress_lag(&progress).messages);
    plan_warn(p, RISK_LOSES_MESSAGES,
              "messages of topic %s that are older than the new retention go, consumed or not%.*s", p->name,
              STR_ARG(unread));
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
    const struct plan_master *m = p->holders ? plan_holder(p) : p->masters;
    const struct kv_pair *all = m->then.pairs, *end = all + m->then.pair_count;
    const struct topic_config t = {.attributes = all, .attribute_count = m->then.pair_count};
    for (const struct kv_pair *x = all; x < end && !p->planner->only_warns; x++)
        for (const struct kv_pair *y = all; y < end; y++)
            if (x->value.len && y->value.len && !str_eq(x->value, kv_table_get(&m->now, x->key)) &&
                topic_attributes_conflict(*x, *y))
                return err_set(err, EINVAL, "topic %s cannot have both %.*s=%.*s and %.*s=%.*s", p->name,
                               STR_ARG(x->key), STR_ARG(x->value), STR_ARG(y->key), STR_ARG(y->value));
    PLAN_TARGETS(at, p)
        if (str_eqz(SETTING(&at->then, "message.type"), "LITE") &&
            !str_eqz(SETTING(&at->now, "message.type"), "LITE") && !p->planner->resends &&
            str_eqz(planner_config(p->planner, (size_t)(at - p->masters), "enableLmq"), "false"))
            return err_set(err, EINVAL,
                           "%.*s has no lite topics: they need enableLmq=true and enableMultiDispatch=true",
                           STR_ARG(at->broker.name));
    if (SETTING(&p->wanted, RESERVE_TIME).len && topic_floor_obstacle(&t) &&
        !str_eq(SETTING(&m->now, RESERVE_TIME), SETTING(&m->then, RESERVE_TIME)))
        plan_warn(p, RISK_NONE, "the " RESERVE_TIME " of topic %s counts only for tiered storage: %s", p->name,
                  topic_floor_obstacle(&t));
    return plan_check_as_broker(p, &topic_attribute_rules,
                                topic_is_derived(str_from(p->name)) ? DERIVED_NAME_MAX_LEN : NAME_MAX_LEN, err);
}

static int judge(struct plan *p, struct err *err)
{
    PLAN_TARGETS(m, p)
        if (!p->planner->is_literal)
            derive(p, m);
    if (judge_pause(p, err) || judge_pinning(p, err))
        return -1;
    if (has_moved(p) && (plan_alters(p, SET_QUEUES) || plan_alters(p, SET_PERM)) &&
        plan_refuse(p, RISK_NO_EFFECT, err, "topic %s is ordered and has moved, so only crocket admin scale changes %s",
                    p->name, PLAN_WANTS(p, SET_QUEUES) ? "its queues" : "where it accepts messages"))
        return -1;
    judge_hidden_queues(p);
    judge_retention(p);
    judge_keys(p);
    judge_routes(p);
    judge_type(p);
    return judge_attributes(p, err);
}

static int judge_deletion(struct plan *p, struct err *err)
{
    p->risk = RISK_LOSES_MESSAGES;
    plan_check_trash(p);
    if (!rmq_change_is_partial(p->planner->client) || !is_pinned(p))
        return 0;
    return plan_refuse(p, RISK_MOVES_KEYS, err,
                       "%stopic %s is ordered, and a restore would not pin the queues of a broker that is away%s",
                       p->planner->only_warns ? "" : "nothing was deleted: ", p->name,
                       p->planner->only_warns ? "" : ". Repeat this when it is back, or add --skip-missing");
}

/* ---- running ---- */

static int send_topics(struct plan *const *plans, size_t n, size_t master, struct err *err)
{
    struct rmq_client *c = plans[0]->planner->client;
    struct rmq_topic_change *all = arena_calloc(&c->arena, n * sizeof *all);
    for (size_t i = 0; all && i < n; i++) {
        const struct plan_master *m = &plans[i]->masters[master];
        const struct attributes changes = plan_attribute_changes(plans[i], m);
        struct str *text = &all[i].attributes;
        all[i].config = config_then(plans[i], m);
        for (const struct kv_pair *x = changes.pairs; x && x < changes.pairs + changes.count; x++)
            *text = PLAN_TEXT(plans[i], "%.*s%s%.*s%s%.*s", STR_ARG(*text), text->len ? "," : "", STR_ARG(x->key),
                              x->value.len ? "=" : "", STR_ARG(x->value));
    }
    return arena_ok(&c->arena) ? rmq_update_topics(c, plans[0]->masters[master].broker.address, all, n, err)
                               : rmq_no_memory(err);
}

/* Each change of the list moves keys, so only those of the order and the queues make one. After a failure, too, producers
 * must not choose queues that are gone. */
static int pin(struct plan *p, bool is_asked, struct err *err)
{
    struct rmq_client *c = p->planner->client;
    const struct plan_master *any = p->holders ? plan_holder(p) : p->masters;
    bool is_whole = true;
    struct str pins;
    if (!config_then(p, any).order || !(is_asked || sends(p, SET_QUEUES)))
        return 0;
    if (rmq_pinned(c, str_from(p->name), &pins, err))
        return -1;
    bool was_pinned = !str_blank(pins);
    if (was_pinned && !has_moved(p) && pinned_without_former(c, &pins, is_asked, err))
        return -1;
    PLAN_EACH(m, p)
        is_whole &= m->failure == NULL;
    pins = pins_then(p, pins, is_asked || was_pinned);
    if (!arena_ok(&c->arena))
        return rmq_no_memory(err);
    return pins.len && (is_whole || was_pinned) ? rmq_set_order_conf(c, str_from(p->name), pins.ptr, err) : 0;
}

/* Brokers accept a reserve.time that they do not apply (model/topic_retention.h). */
static int check_applied(struct plan *p, struct err *err)
{
    struct topic_config t;
    if (p->planner->is_preview || SETTING(&p->wanted, RESERVE_TIME).len == 0 || !sends(p, RESERVE_TIME))
        return 0;
    PLAN_TARGETS(m, p)
        if (rmq_topic_config(p->planner->client, m->broker.address, str_from(p->name), &t, IGNORED) == 0 &&
            topic_reserve_is_unapplied(&t))
            return plan_refuse(
                p, RISK_NO_EFFECT, err,
                "%.*s has stored the retention of topic %s, but it counts only for tiered storage: the broker's "
                "own time (fileReservedTime) applies now. A shorter one needs the permission Delete for the "
                "topic, and a broker of Crocket 0.2.0 or later",
                STR_ARG(m->broker.name), p->name);
    return 0;
}

static int run(struct plan *plans, size_t n, struct err *err)
{
    struct rmq_client *c = plans->planner->client;
    /* While the name servers have pinned queues, brokers make the topic ordered again. */
    for (struct plan *p = plans; p < plans + n; p++)
        if (p->holders && sends(p, SET_ORDER) && str_eqz(SETTING(&p->wanted, SET_ORDER), "false") &&
            !str_blank(rmq_pinned_anywhere(c, str_from(p->name))) &&
            rmq_set_order_conf(c, str_from(p->name), NULL, err))
            return -1;
    int rc = plans_send(plans, n, send_topics, err);
    for (struct plan *p = plans; p < plans + n; p++)
        if (pin(p, orders(p), rc ? IGNORED : err) || (rc == 0 && check_applied(p, err)))
            rc = -1;
    return rc;
}

/* A list that exists stays: another one would move keys. */
int plan_finish_pinning(struct plan *p, bool *has_pinned, struct err *err)
{
    struct rmq_client *c = p->planner->client;
    struct rmq_tally asked = {"name servers could not be asked, so nothing was changed", .spreads = true};
    struct rmq_tally changed = {RMQ_NAMESRVS_UNCHANGED, .spreads = true};
    struct str rest = str_from(c->namesrv), pins = STR_NULL;
    struct str *lacking = arena_calloc(&c->arena, (rest.len + 1) * sizeof *lacking);
    bool differ = false;
    size_t n = 0;
    for (const char *address; lacking && (address = rmq_next_namesrv(c, &rest));) {
        struct kv_table all;
        if (!rmq_tally(c, &asked, &(struct rmq_broker){address}, rmq_all_pinned(c, address, &all, &asked.why)))
            continue;
        struct str there = kv_table_get(&all, str_from(p->name));
        if (str_blank(there))
            lacking[n++] = arena_str(&c->arena, str_from(address));
        else if (str_is_null(pins))
            pins = there;
        else
            differ |= !str_eq(there, pins);
    }
    if (arena_ok(&c->arena) ? rmq_tally_end(&asked, err) : rmq_no_memory(err))
        return -1;
    if (differ)
        plan_warn(p, RISK_NONE, "the name servers differ in the pinned queues of topic %s; crocket doctor shows how",
                  p->name);
    *has_pinned = n > 0;
    if (str_is_null(pins))
        return pin(p, true, err);
    for (size_t i = 0; i < n; i++)
        rmq_tally(c, &changed, &(struct rmq_broker){lacking[i].ptr},
                  rmq_set_pinned_at(c, lacking[i].ptr, str_from(p->name), pins, &changed.why));
    return rmq_tally_end(&changed, err);
}

static int delete_topic(struct plan *p, struct err *err)
{
    return rmq_delete_topic(p->planner->client, p->planner->cluster, str_from(p->name), err);
}

const struct plan_rules plan_topic_rules = {list, find, describe, prepare, judge, judge_deletion, run, delete_topic};
