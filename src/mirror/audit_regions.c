/* The part of the audit that sees both regions as a whole: their brokers, and the topics that no pair of brokers copies. */
#include "mirror/audit_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/pinned.h"
#include <stdlib.h>

#define EACH_BROKER(b, region)                                                                                         \
    for (struct audit_broker *b = (region)->brokers; b < (region)->brokers + (region)->count; b++)

/* ---- what the regions have ---- */

static void survey_broker(struct mirror_audit *a, struct audit_region *r, const struct broker_data *data,
                          struct audit_broker *b)
{
    const struct str master = broker_data_master(data);
    struct topic_config_wrapper all;
    struct err err;
    b->side = (struct mirror_side){str_from(r->client.namesrv), data->cluster, data->broker_name};
    b->data = data;
    if (str_is_null(master)) {
        err_set(&b->why, ENOENT, "broker %.*s has no master", STR_ARG(data->broker_name));
        return;
    }
    const char *address = need(arena_strz(&a->arena, master));
    if (rmq_user_topic_configs(&r->client, address, false, &all, &err)) {
        err_set(&b->why, err.code, "broker %.*s cannot be asked: %s", STR_ARG(data->broker_name), err.text);
        return;
    }
    b->address = address;
    for (struct topic_config *c = all.topics; c < all.topics + all.topic_count; c++)
        if (a->args.only ? map_get(a->args.only, c->name) != NULL : mirror_wants(a->args.conf->topics, c->name))
            need_ok(map_put(&b->topics, c->name, c, NULL));
}

static void survey_region(struct mirror_audit *a, struct audit_region *r, const char *namesrv)
{
    struct cluster_info info = {0};
    struct err err;
    size_t count = 0;
    if (rmq_init(&r->client, namesrv, MIRROR_TIMEOUT_MS, &err) || rmq_cluster(&r->client, &info, &err))
        r->why = err;
    else if (info.broker_count == 0)
        err_set(&r->why, ENOENT, "no broker is registered with name server %s", namesrv);
    else
        qsort(info.brokers, count = info.broker_count, sizeof *info.brokers, str_order);
    r->count = count;
    r->brokers = need(arena_calloc(&a->arena, (count + 1) * sizeof *r->brokers));
    for (size_t i = 0; i < count; i++)
        survey_broker(a, r, &info.brokers[i], &r->brokers[i]);
}

void audit_survey(struct mirror_audit *a)
{
    survey_region(a, &a->regions[0], a->args.conf->source);
    survey_region(a, &a->regions[1], a->args.conf->target);
}

static bool belong_together(const struct mirror_audit *a, struct str in_source, struct str in_target)
{
    struct str name;
    int32_t first_queue;
    return mirror_target(a->args.conf->brokers, in_source, &name, &first_queue, IGNORED) == 0 &&
           str_eq(name, in_target);
}

struct audit_broker *audit_counterpart(struct mirror_audit *a, int region, const struct audit_broker *b)
{
    EACH_BROKER(other, &a->regions[!region])
        if (region ? belong_together(a, other->side.broker, b->side.broker)
                   : belong_together(a, b->side.broker, other->side.broker))
            return other;
    return NULL;
}

/* Returns why not all brokers of a region are known; NULL: they are. */
static const struct err *doubt_about(const struct audit_region *r)
{
    EACH_BROKER(b, r)
        if (b->why.code)
            return &b->why;
    return r->why.code ? &r->why : NULL;
}

static void note_incomplete(struct mirror_audit *a, const struct err *why)
{
    if (why && !a->result.incomplete) {
        a->result.incomplete = true;
        a->result.why = *why;
    }
}

/* Returns whether a broker of the region has the topic as its own, not as a copy. */
static bool takes_messages(const struct audit_region *r, struct str topic)
{
    EACH_BROKER(b, r) {
        const struct topic_config *c = map_get(&b->topics, topic);
        if (c && !mirror_gets_copies(mirror_role_of(c)))
            return true;
    }
    return false;
}

/* Returns whether a switch has made the mirror's target the home of this topic; topic null: of any. */
static bool has_moved_to_target(const struct mirror_audit *a, struct str topic)
{
    for (size_t i = 0; i < a->part_count; i++) {
        const struct audit_part *part = a->parts[i];
        if (part->back && part->brokers[0] && part->brokers[1] &&
            (str_is_null(topic) || str_eq(part->lag.topic, topic)))
            return true;
    }
    return false;
}

/* ---- topics that no pair has covered ---- */

struct leftover {
    struct mirror_audit *audit;
    int region;
    struct audit_broker *broker, *counterpart;
    const struct topic_config *config;
};

static struct audit_part *part_of(const struct leftover *l, bool is_copy)
{
    return audit_add_part(l->audit, l->config->name, l->region ? l->counterpart : l->broker,
                          l->region ? l->broker : l->counterpart, l->region != is_copy);
}

/* Returns why the counterpart could not be asked; NULL: it was, or there is none. */
static const struct err *silence_of(const struct leftover *l)
{
    const struct err *why = l->counterpart ? &l->counterpart->why : &l->audit->regions[!l->region].why;
    return why->code ? why : NULL;
}

static void leftover_copy(const struct leftover *l)
{
    struct mirror_peer peer = {0};
    const struct str name = l->broker->side.broker;
    if (mirror_peer_of(l->config, &peer) &&
        !(l->region ? belong_together(l->audit, peer.broker, name) : belong_together(l->audit, name, peer.broker)))
        return; /* another mirror's */
    if (silence_of(l))
        audit_finds(part_of(l, true), CHECK_UNKNOWN, "%s", silence_of(l)->text);
    else if (l->counterpart == NULL)
        audit_finds(part_of(l, true), CHECK_UNKNOWN,
                    "the broker%s%.*s from which broker %.*s has its copy is not registered",
                    peer.broker.len ? " " : "", STR_ARG(peer.broker), STR_ARG(name));
    else
        audit_finds(part_of(l, true), CHECK_DELETED, "broker %.*s has a copy, but broker %.*s no longer has the topic",
                    STR_ARG(name), STR_ARG(l->counterpart->side.broker));
}

/* Notes in a topic that only the mirror's target has that it is at home there, as if it had been switched. The pair for the
 * way back then copies it. */
static void adopt(const struct leftover *l)
{
    struct audit_region *r = &l->audit->regions[1];
    const struct mirror_marks marks = {MIRROR_HOME, &l->counterpart->side, l->config->write_queue_nums, {.number = 1}};
    const struct rmq_topic_change change = mirror_marked(&r->client.arena, l->config, &marks);
    struct err err;
    if (rmq_update_topics(&r->client, l->broker->address, &change, 1, &err))
        LOG_LIMITED(LOG_WARN, "mirror", "topic %.*s of broker %.*s is not mirrored: %s", STR_ARG(l->config->name),
                    STR_ARG(l->broker->side.broker), err.text);
    else
        LOG(LOG_INFO, "mirror", "topic %.*s has its primary on broker %.*s of the target, and is mirrored from there",
            STR_ARG(l->config->name), STR_ARG(l->broker->side.broker));
}

/* Returns whether a topic that takes messages in the mirror's target is the mirror's business. */
static bool is_wanted_back(const struct leftover *l, bool any_has_moved)
{
    const struct mirror_conf *conf = l->audit->args.conf;
    struct mirror_peer peer;
    if (conf->both_ways)
        return true;
    if (l->counterpart && l->counterpart->java)
        return false;
    if (mirror_role_of(l->config) != MIRROR_NONE && mirror_peer_of(l->config, &peer) &&
        belong_together(l->audit, peer.broker, l->broker->side.broker))
        return true;
    return mirror_can_move(conf) && (conf->standby || any_has_moved);
}

static void leftover_original(const struct leftover *l, bool any_has_moved)
{
    struct mirror_audit *a = l->audit;
    const struct str name = l->broker->side.broker, topic = l->config->name;
    bool stray = l->region && !a->args.conf->both_ways && takes_messages(&a->regions[0], topic) &&
                 !has_moved_to_target(a, topic);
    struct err why;
    if (l->region && !stray && !is_wanted_back(l, any_has_moved))
        return;
    if (silence_of(l)) {
        audit_finds(part_of(l, false), CHECK_UNKNOWN, "%s", silence_of(l)->text);
    } else if (stray) {
        audit_finds(part_of(l, false), CHECK_CONFLICT, "it takes messages on broker %.*s of the target, too",
                    STR_ARG(name));
    } else if (l->counterpart == NULL) {
        err_set(&why, ENOENT,
                "broker %.*s has no counterpart among the brokers of %s, so its messages are not mirrored",
                STR_ARG(name), a->regions[!l->region].client.namesrv);
        audit_finds(part_of(l, false), CHECK_BROKER, "%s", why.text);
        note_incomplete(a, l->region ? NULL : &why);
    } else {
        audit_finds(part_of(l, false), CHECK_COPY, "broker %.*s does not have the topic yet",
                    STR_ARG(l->counterpart->side.broker));
        if (a->args.mends && l->region && mirror_can_move(a->args.conf) && doubt_about(&a->regions[0]) == NULL &&
            map_get(&l->counterpart->topics, topic) == NULL)
            adopt(l);
    }
}

static void find_leftovers(struct mirror_audit *a, int region, bool any_has_moved)
{
    EACH_BROKER(b, &a->regions[region])
        for (struct map_slot *one = NULL; (one = map_next(&b->topics, one));) {
            const struct leftover l = {a, region, b, audit_counterpart(a, region, b), one->value};
            if (map_get(&b->covered, one->key))
                continue;
            /* The source of a mirror may be the copy of a third region. */
            enum mirror_role role = mirror_role_of(l.config);
            if (!a->args.conf->both_ways && (region ? mirror_gets_copies(role) : role == MIRROR_STANDBY))
                leftover_copy(&l);
            else
                leftover_original(&l, any_has_moved);
        }
}

/* ---- topics as a whole ---- */

/* Translates a pinned list for the other region. Returns an empty one if a broker has no counterpart. */
static struct str translate_order(struct mirror_audit *a, int home, struct str rest)
{
    struct str out = STR_NULL;
    for (struct pinned_entry e; pinned_next(&rest, &e);) {
        const struct audit_broker *other = audit_counterpart(a, home, &(struct audit_broker){.side.broker = e.broker});
        if (other == NULL)
            return STR_NULL;
        out = need_str(pinned_apply(&a->arena, out, PINNED_EVENT(PINNED_APPEND, other->side.broker, e.queues)).list);
    }
    return out;
}

/* Name servers keep the queues among which the producers of an ordered topic choose. */
static void check_order(struct audit_part *part)
{
    struct mirror_audit *a = part->audit;
    struct rmq_client *home = &a->regions[part->back].client, *other = &a->regions[!part->back].client;
    const struct audit_broker *b = part->brokers[part->back];
    const struct topic_config *c = b ? map_get(&b->topics, part->lag.topic) : NULL;
    struct str text, there = STR_NULL;
    struct err err = {.text = "it differs"};
    if (c == NULL || !c->order || part->lag.uncounted || !mirror_can_move(a->args.conf) ||
        (part->brokers[0] && part->brokers[0]->java && part->back) || rmq_order_conf(home, c->name, &text, IGNORED))
        return;
    const struct str wanted = translate_order(a, part->back, text);
    if (wanted.len == 0 || (rmq_order_conf(other, c->name, &there, IGNORED) == 0 && str_eq(there, wanted)))
        return;
    if (!a->args.mends || rmq_set_pinned(other, c->name, wanted, PINNED_COMPUTED, &err))
        audit_finds(part, CHECK_SETTINGS, "the order configuration in %s is not \"%s\": %s", other->namesrv, wanted.ptr,
                    err.text);
}

static void check_wholes(struct mirror_audit *a)
{
    struct map first[2] = {0}; /* for each direction: topic -> its first part that has an original */
    for (size_t i = 0; i < a->part_count; i++) {
        struct audit_part *part = a->parts[i];
        const struct audit_broker *b = part->brokers[part->back];
        const struct err *doubt = doubt_about(&a->regions[part->back]);
        if (b == NULL || map_get(&b->topics, part->lag.topic) == NULL || map_get(&first[part->back], part->lag.topic))
            continue;
        need_ok(map_put(&first[part->back], part->lag.topic, part, NULL));
        check_order(part);
        if (doubt) { /* the broker that does not respond may have a part of the topic */
            audit_finds(part, CHECK_UNKNOWN, "%s", doubt->text);
            part->lag.uncounted = true;
        }
        struct audit_part *opposite = map_get(&first[!part->back], part->lag.topic);
        if (opposite && !a->args.conf->both_ways) {
            audit_finds(part, CHECK_SPLIT, "both regions are primary for it, on different brokers");
            /* Each region serves messages that the consumers of the other one do not get. */
            part->lag.uncounted = opposite->lag.uncounted = true;
        }
    }
    map_free(&first[0], NULL);
    map_free(&first[1], NULL);
}

void audit_the_rest(struct mirror_audit *a)
{
    bool any_has_moved = has_moved_to_target(a, STR_NULL);
    EACH_BROKER(b, &a->regions[0])
        any_has_moved &= !b->java;
    for (int region = 0; region < 2; region++) {
        note_incomplete(a, doubt_about(&a->regions[region]));
        find_leftovers(a, region, any_has_moved);
    }
    check_wholes(a);
    for (size_t i = 0; i < a->part_count; i++)
        audit_refusals(a->parts[i]);
}
