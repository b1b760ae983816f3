/*
 * A pair looks at the topics of both brokers from time to time, and takes those whose home is its source.
 *
 * They are created in the target when they are missing. Later only the number of queues follows the source. The copy has
 * no write queues, unless both regions write. If the target is the former home and does not know that yet, it is told here.
 */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/mirror_lag.h"
#include "client/message/pull.h"
#include "model/queue_places.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* A topic as both brokers have it. */
struct topic_sides {
    const struct topic_config *from, *to; /* to NULL: the target lacks it */
    struct mirror_epoch from_epoch, to_epoch;
    struct mirror_epoch epoch; /* the newer one; `here` means the source */
};

/* ---- attributes ---- */

int32_t mirror_write_queues(const struct topic_config *c)
{
    struct mirror_peer peer;
    return c->write_queue_nums == 0 && mirror_peer_of(c, &peer) ? peer.write_queues : c->write_queue_nums;
}

struct rmq_topic_change mirror_marked(struct arena *a, const struct topic_config *c, const struct mirror_marks *m)
{
    struct buf text = {0};
    buf_printf(&text, "+" MIRROR_ROLE "=%s", mirror_role_names[m->role]);
    if (m->peer) {
        buf_add_lit(&text, ",+" MIRROR_PEER "=");
        mirror_peer_write(&text,
                          &(struct mirror_peer){m->peer->namesrv, m->peer->cluster, m->peer->broker, m->write_queues});
        buf_add_lit(&text, ",+" MIRROR_EPOCH "=");
        mirror_epoch_write(&text,
                           (struct mirror_epoch){m->epoch.number, !mirror_gets_copies(m->role), m->epoch.starts});
    }
    struct rmq_topic_change change = {*c, need_str(arena_str(a, need_text(&text)))};
    buf_free(&text);
    return change;
}

/* Adds the attributes that a new copy takes from the source: all but those about its place. */
static void add_attributes(struct arena *a, struct rmq_topic_change *change, const struct topic_config *from)
{
    for (const struct kv_pair *one = from->attributes; one < from->attributes + from->attribute_count; one++)
        if (!str_starts(one->key, STR_LIT("mirror.")) && !str_eqz(one->key, QUEUE_PLACES) &&
            !str_eqz(one->key, MOVE_STEP) && !str_eqz(one->key, LEAVING_SINCE))
            change->attributes = str_from(need(arena_printf(a, "%.*s,+%.*s=%.*s", STR_ARG(change->attributes),
                                                            STR_ARG(one->key), STR_ARG(one->value))));
}

static bool knows_peer(const struct topic_config *c, const struct mirror_side *side, int32_t write_queues, bool first)
{
    struct mirror_peer peer;
    /* Mirrors may name the same name servers differently, so each writes its own list only once. */
    return mirror_peer_of(c, &peer) && str_eq(peer.broker, side->broker) && peer.write_queues == write_queues &&
           (!first || str_eq(peer.namesrv, side->namesrv));
}

/* Returns whether each queue has one place in both regions, so that the topic can change its home. */
static bool can_move(const struct mirror_pair *p)
{
    return p->conf->both_ways == 0 && str_find(p->conf->brokers, STR_LIT("+")) < 0;
}

/* ---- making the topic in the target ---- */

/* Makes the starts of the epoch fit what the target has, before it notes them. */
static int fit_starts(struct mirror_pair *p, struct topic_sides *s, struct err *err)
{
    struct mirror_peer peer;
    struct rmq_queue q = {s->from->name, p->to_side.broker, p->to};
    struct buf fitted = {0};
    int rc = 0;
    if (s->to && mirror_role_of(s->to) == MIRROR_CLOSED) /* the switch has just seen its queues */
        return 0;
    for (struct str rest = s->epoch.starts; rc == 0 && s->to && rest.len; q.id++) {
        int64_t end = 0;
        rc = rmq_written_offset(&p->target, &q, &end, err);
        mirror_starts_add(&fitted, mirror_start_within(mirror_start_next(&rest), end, mirror_peer_of(s->to, &peer)));
    }
    s->epoch.starts = fitted.len ? need_str(arena_str(&p->target.arena, need_text(&fitted))) : STR_LIT("");
    buf_free(&fitted);
    return rc;
}

static int make_topic(struct mirror_pair *p, struct topic_sides *s, int32_t queues, struct err *err)
{
    bool knows_epoch = s->to_epoch.number == s->epoch.number;
    if (!knows_epoch && fit_starts(p, s, err))
        return -1;
    enum mirror_role role = s->to ? mirror_role_of(s->to) : MIRROR_NONE;
    bool standby = p->conf->standby || s->epoch.number || role == MIRROR_STANDBY;
    const struct mirror_marks marks = {standby ? MIRROR_STANDBY : MIRROR_COPY, can_move(p) ? &p->from_side : NULL,
                                       mirror_write_queues(s->from), s->epoch};
    if (s->to && s->to->read_queue_nums >= queues && knows_epoch && role == marks.role &&
        (marks.peer == NULL || knows_peer(s->to, marks.peer, marks.write_queues, p->round == 0 && p->only == NULL)))
        return 0;
    struct rmq_topic_change change = mirror_marked(&p->target.arena, s->to ? s->to : s->from, &marks);
    if (s->to == NULL)
        add_attributes(&p->target.arena, &change, s->from);
    if (s->to == NULL || s->to->read_queue_nums < queues)
        change.config.read_queue_nums = queues;
    if (p->conf->both_ways == 0)
        change.config.write_queue_nums = 0;
    if (rmq_update_topics(&p->target, p->to, &change, 1, err))
        return -1;
    LOG(LOG_INFO, "mirror", "topic %.*s is a %s with %d queues on broker %.*s", STR_ARG(s->from->name),
        mirror_role_names[marks.role], change.config.read_queue_nums, STR_ARG(p->to_side.broker));
    return 0;
}

/* Tells the home where its standby is, for the day when its name servers have lost all brokers. */
static void mark_home(struct mirror_pair *p, const struct topic_sides *s)
{
    const struct topic_config *from = s->from;
    struct err why;
    if (!p->conf->standby || mirror_role_of(from) != MIRROR_NONE)
        return;
    const struct mirror_marks marks = {MIRROR_HOME, &p->to_side, from->write_queue_nums, s->from_epoch};
    const struct rmq_topic_change change = mirror_marked(&p->source.arena, from, &marks);
    if (rmq_update_topics(&p->source, p->from, &change, 1, &why) && p->round == 0)
        LOG_LIMITED(LOG_INFO, "mirror", "name servers of the source will not send clients to the standby: %s",
                    why.text);
}

/* ---- which topics ---- */

static bool is_static(const struct topic_config_wrapper *all, struct str topic)
{
    for (size_t i = 0; i < all->mapping_detail_count; i++)
        if (str_eq(all->mapping_details[i].topic, topic))
            return true;
    return false;
}

/* Returns why a topic cannot be mirrored; NULL: it can. */
static const char *refuse_topic(const struct mirror_pair *p, const struct topic_config_wrapper *all,
                                const struct topic_sides *s)
{
    const struct topic_config *t = s->from;
    if (str_eqz(topic_attribute_get(t, STR_LIT("queue.type")), "BatchCQ"))
        return "it is a batch topic";
    if (str_eqz(topic_attribute_get(t, STR_LIT("message.type")), "LITE"))
        return "it has lite topics";
    if (is_static(all, t->name))
        return "it is a static topic";
    if (t->read_queue_nums > MIRROR_DUE_QUEUE || t->write_queue_nums > MIRROR_DUE_QUEUE)
        return "it has more than 65,535 queues";
    if (p->conf->both_ways && (s->epoch.number || (s->to && mirror_role_of(s->to) == MIRROR_STANDBY)))
        return "it has a standby, so it cannot be mirrored both ways";
    if (p->conf->both_ways)
        return t->write_queue_nums > p->conf->both_ways ? "it has more write queues than --both-ways says" : NULL;
    if (s->epoch.number && s->from_epoch.number == s->to_epoch.number && s->to_epoch.here)
        return "both regions were made its home by force: delete it in one of them";
    if (s->epoch.number == 0 && s->to && (s->to->write_queue_nums || mirror_role_of(s->to) > MIRROR_COPY) &&
        mirror_role_of(s->to) != MIRROR_STANDBY)
        return "it takes messages in the target, too: delete it there, give it no write queues, or mirror --both-ways";
    return NULL;
}

#define IF_IT_LASTS "; if a mirror runs, its log says why, and its user needs Update for the cluster"

static const char *why_unmarked(const struct topic_sides *s)
{
    if (s->to == NULL)
        return "the target does not have the topic yet" IF_IT_LASTS;
    return s->to_epoch.number == s->epoch.number
               ? NULL
               : "the former home is no standby yet, and may still take messages" IF_IT_LASTS;
}

static int take_topic(struct mirror_pair *p, struct topic_sides *s, bool create, struct err *err)
{
    const struct topic_config *from = s->from;
    int32_t most = from->read_queue_nums > from->write_queue_nums ? from->read_queue_nums : from->write_queue_nums;
    int32_t queues = p->conf->both_ways ? p->conf->both_ways : most;
    if (create && !p->to_java && make_topic(p, s, queues + p->first_queue, err))
        return -1;
    if (create)
        mark_home(p, s);
    struct mirror_topic *t = mirror_pair_set_topic(p, from->name, queues, s->epoch);
    t->standby = p->conf->standby || s->epoch.number || (s->to && mirror_role_of(s->to) == MIRROR_STANDBY);
    t->unmarked = create || p->to_java ? NULL : why_unmarked(s);
    return 0;
}

static void look_at_topic(struct mirror_pair *p, const struct topic_config_wrapper *all, struct topic_sides *s,
                          bool create)
{
    struct err why;
    s->from_epoch = mirror_epoch_of(s->from, p->to_side.cluster, p->to_side.broker);
    s->to_epoch = mirror_epoch_of(s->to, p->from_side.cluster, p->from_side.broker);
    s->epoch = mirror_epoch_newer(s->from_epoch, s->to_epoch);
    if (s->epoch.number ? !s->epoch.here : p->backward && p->conf->both_ways == 0)
        return;
    if (s->to_epoch.number == s->epoch.number) /* its starts fit what it has */
        s->epoch.starts = s->to_epoch.starts;
    const char *refused = refuse_topic(p, all, s);
    if (refused == NULL && take_topic(p, s, create, &why) == 0)
        return;
    need_ok(map_put(&p->refused, s->from->name, need(strdup(refused ? refused : why.text)), NULL));
    if (create)
        LOG_LIMITED(LOG_WARN, "mirror", "topic %.*s is not mirrored: %s", STR_ARG(s->from->name),
                    refused ? refused : why.text);
}

int mirror_find_address(struct rmq_client *c, struct str broker, char out[256], struct err *err)
{
    const char *address = rmq_broker_address(c, broker, err);
    if (address == NULL)
        return -1;
    snprintf(out, 256, "%s", address);
    return 0;
}

static int find_kind_of_target(struct mirror_pair *p, struct err *err)
{
    struct mirror_lag *lags = NULL;
    size_t n = 0;
    int rc = rmq_add_mirror_lags(&p->target, p->to, &lags, &n, err);
    p->to_java = rc && err->code == RESP_REQUEST_CODE_NOT_SUPPORTED;
    if (p->to_java && (!p->backward || p->conf->both_ways))
        return err_set(err, ENOTSUP, "broker %.*s at %s takes no copies: it is Java's, or an older release of Crocket",
                       STR_ARG(p->to_side.broker), p->to);
    return p->to_java ? 0 : rc;
}

int mirror_look_up(struct mirror_pair *p, bool create, struct err *err)
{
    struct topic_config_wrapper from, to;
    struct map in_target = {0};
    rmq_forget(&p->source);
    rmq_forget(&p->target);
    if (mirror_find_address(&p->target, p->to_side.broker, p->to, err) ||
        mirror_find_address(&p->source, p->from_side.broker, p->from, err) || find_kind_of_target(p, err) ||
        rmq_user_topic_configs(&p->source, p->from, false, &from, err) ||
        rmq_topic_configs(&p->target, p->to, &to, err))
        return -1;
    map_clear(&p->refused, free);
    for (size_t i = 0; i < to.topic_count; i++)
        need_ok(map_put(&in_target, to.topics[i].name, &to.topics[i], NULL));
    for (const struct topic_config *t = from.topics; t < from.topics + from.topic_count; t++)
        if (p->only ? map_get(p->only, t->name) != NULL : mirror_wants(p->conf->topics, t->name))
            look_at_topic(p, &from, &(struct topic_sides){t, map_get(&in_target, t->name)}, create);
    map_free(&in_target, NULL);
    mirror_pair_end_round(p);
    return 0;
}
