/* Checks of a pull before the store is read, in the order of the Java broker's checks. */
#include "broker/access/rebuilding.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/last_stop.h"
#include "broker/client/member_filters.h"
#include "broker/counts/stats.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/replicas.h"
#include "broker/lane_records/lane_read.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pull/pull_int.h"
#include "broker/topic/queue_owner.h"
#include "broker/topic/topic_mirrored.h"
#include "os/clock.h"

enum { HOLD_MAX_MS = 600000, HEARTBEAT_WAIT_MS = 1500 };

/* Adds what is forbidden to the refusal, if a permission is missing. Always returns false. */
static bool forbidden(enum pull_forbidden what, struct refusal *no)
{
    if (no->code == REFUSED_NO_PERMISSION)
        no->detail = what;
    return false;
}

static bool check_broker(const struct broker *b, const struct pull_args *a, struct refusal *no)
{
    if (!(b->conf->brokerPermission & PERM_READ))
        refuse(no, REFUSED_NO_PERMISSION, "the broker[%s] pulling message is forbidden (brokerPermission=%d)",
               b->conf->brokerIP1, b->conf->brokerPermission);
    else if (a->lite && !b->conf->litePullMessageEnable)
        refuse(no, REFUSED_NO_PERMISSION,
               "the broker[%s] for lite pull consumer is forbidden (litePullMessageEnable=false)", b->conf->brokerIP1);
    else
        return replicas_agree(b, no);
    return forbidden(PULL_FORBIDDEN_BROKER, no);
}

static bool check_readable(const struct topic *t, struct refusal *no)
{
    if (atomic_load_explicit(&t->perm, memory_order_relaxed) & PERM_READ)
        return true;
    refuse(no, REFUSED_NO_PERMISSION, "the topic[%s] pulling message is forbidden", t->name.ptr);
    return forbidden(PULL_FORBIDDEN_TOPIC, no);
}

/* ---- filter of a pull ---- */

static bool parse_filter(struct broker *b, const struct pull_args *a, const struct topic *t, struct message_filter *out,
                         struct refusal *no)
{
    struct err err;
    /* With enablePropertyFilter=false an SQL92 expression is refused, whether or not it is valid. */
    if (!b->conf->enablePropertyFilter && a->expression.len && !subscription_is_tag_type(a->expression_type)) {
        message_filter_off(a->expression_type, no);
        return false;
    }
    return message_filter_parse(out, b, t->name, a->group, a->expression, a->expression_type, a->sub_version, &err) ==
               0 ||
           refuse(no, REFUSED_SUBSCRIPTION_PARSE_FAILED, "parse the consumer's subscription failed: %s", err.text);
}

/* Returns whether a pull may get all messages before its group's first heartbeat, which comes up to 30 s after a restart. */
static bool needs_no_heartbeat(struct broker *b, const struct pull_args *a, const struct topic *t,
                               const struct group *g)
{
    /* These rules depend on the members and their filters. A consumer that commits does not broadcast. */
    if (g == NULL || atomic_load(&g->in_lanes) || (atomic_load(&g->holds) >> HOLD_HANDOVER & 1) ||
        !(a->commit || atomic_load(&g->consume_broadcast_enable)))
        return false;
    /* Where a group begins, or continues after a lost end, depends on the kind of consumer. */
    if (offset_query(b->offsets, a->group, t->name, a->queue.id) < 0 ||
        a->offset > queue_max_offset(b, t->name, a->queue.id))
        return false;
    return subscription_is_tag_type(a->expression_type) &&
           (a->compares_tags || last_stop_was_unfiltered(b, t->name, a->group));
}

static bool check_group(struct broker *b, const struct pull_args *a, const struct topic *t, bool *is_live,
                        struct refusal *no)
{
    struct consumer_group_info info;
    struct group *g = group_known(b->groups, a->group);
    *is_live = consumer_group_live(b->consumers, a->group, &info);
    if (!*is_live && !needs_no_heartbeat(b, a, t, g))
        return refuse(no, REFUSED_SUBSCRIPTION_NOT_EXIST,
                      "the consumer's group info not exist: no client of group %.*s has sent a heartbeat",
                      STR_ARG(a->group));
    if (*is_live && g && !atomic_load(&g->consume_broadcast_enable) && info.model == MODEL_BROADCASTING) {
        refuse(no, REFUSED_NO_PERMISSION, "the consumer group[%.*s] can not consume by broadcast way",
               STR_ARG(a->group));
        return forbidden(PULL_FORBIDDEN_BROADCAST, no);
    }
    const struct group *base = g ? lane_limiting_group(b, g, NULL) : NULL;
    if (group_forbidden(b->groups, a->group, t->name) || (base && group_forbidden(b->groups, base->name, t->name))) {
        refuse(no, REFUSED_NO_PERMISSION, "the consumer group[%.*s] is forbidden for topic[%.*s]", STR_ARG(a->group),
               STR_ARG(t->name));
        return forbidden(PULL_FORBIDDEN_SUBSCRIPTION, no);
    }
    return true;
}

/* Returns whether the group has been pulling with an outdated subscription for long enough to ignore that. Java's
 * clients skip the heartbeat with a new subscription while another heartbeat is being sent, and send it only 20 s
 * later. Until then they get all messages, since they also compare tags themselves. */
static bool waited_long(struct subscription *s, struct str type)
{
    int64_t now = clock_mono_ms(), none = 0;
    atomic_compare_exchange_strong(&s->outdated_ms, &none, now);
    return none && now - none >= HEARTBEAT_WAIT_MS && subscription_is_tag_type(type) &&
           subscription_is_tag_type(s->type) && !s->class_filter;
}

/* Checks that the group's subscription is not older than the one with which the client pulls: its last heartbeat may
 * not have arrived here yet. */
static bool check_version(struct message_filter *f, int64_t version, struct str type, struct refusal *no)
{
    if (f->subscription->version < version && waited_long(f->subscription, type)) {
        message_filter_done(f);
        *f = (struct message_filter){0};
        return true;
    }
    if (f->subscription->version < version)
        return refuse(no, REFUSED_SUBSCRIPTION_NOT_LATEST,
                      "the consumer's subscription not latest: a heartbeat with the new one is on its way");
    if (message_filter_is_tag(f))
        return true;
    if (f->data == NULL)
        return refuse(no, REFUSED_FILTER_DATA_NOT_EXIST,
                      "The broker's consumer filter data is not exist!Your expression may be wrong!");
    return atomic_load(&f->data->client_version) >= version ||
           refuse(no, REFUSED_FILTER_DATA_NOT_LATEST, "the consumer's consumer filter data not latest");
}

/* Who pulls, and which filter was found for the pull. */
struct pull_origin {
    const struct group *group;
    struct net_ref conn;
    bool has_groups_filter;
};

/* While the members differ, a pull gets nothing until its own filter is known: the client would drop the messages with other
 * tags, and commit past them. */
static bool check_own(enum own_filter own, const struct pull_args *a, struct refusal *no)
{
    if (own == OWN_FILTER_UNKNOWN)
        return refuse(no, REFUSED_SUBSCRIPTION_NOT_EXIST,
                      "the consumer's subscription not exist: the members of group %.*s have different filters, and "
                      "this one has sent no heartbeat with its own yet",
                      STR_ARG(a->group));
    if (own == OWN_FILTER_OUTDATED)
        return refuse(no, REFUSED_SUBSCRIPTION_NOT_LATEST,
                      "the consumer's subscription not latest: a heartbeat with the new one is on its way");
    return true;
}

/* Finds the filter that this broker knows from heartbeats. */
static bool known_filter(struct broker *b, struct pull_origin *by, const struct pull_args *a, const struct topic *t,
                         struct message_filter *out, struct refusal *no)
{
    bool known;
    if (!check_group(b, a, t, &known, no))
        return false;
    if (__builtin_expect(group_guards_filters(by->group), 0) && !a->peeks) {
        enum own_filter own = member_filter_of(b->member_filters, by->group, t->name, by->conn, a->sub_version, out);
        if (own != OWN_FILTER_NOT_NEEDED)
            return check_own(own, a, no);
    }
    by->has_groups_filter = !a->peeks;
    if (!known) {
        *out = (struct message_filter){0};
        return true;
    }
    struct subscription *s = consumer_subscription(b->consumers, a->group, t->name, &known);
    if (s == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_NOT_EXIST,
                      "the consumer's subscription not exist: group %.*s does not subscribe to %.*s", STR_ARG(a->group),
                      STR_ARG(t->name));
    message_filter_take(out, b, s, a->group);
    if (check_version(out, a->sub_version, a->expression_type, no))
        return true;
    message_filter_done(out);
    return false;
}

static bool find_filter(struct broker *b, struct pull_origin *by, const struct pull_args *a, const struct topic *t,
                        struct message_filter *out, struct refusal *no)
{
    if (!(a->has_expression ? parse_filter(b, a, t, out, no) : known_filter(b, by, a, t, out, no)))
        return false;
    if (message_filter_is_tag(out) || b->conf->enablePropertyFilter)
        return true;
    message_filter_off(out->subscription->type, no);
    message_filter_done(out);
    return false;
}

bool pull_subscription(struct broker *b, struct net_ref conn, struct str group, struct str topic, struct arena *a,
                       struct subscription_data *out)
{
    struct message_filter f = {0};
    bool known;
    enum own_filter own = member_filter_of(b->member_filters, group_known(b->groups, group), topic, conn, 0, &f);
    if (own != OWN_FILTER_NOT_NEEDED) {
        *out = (struct subscription_data){.topic = topic, .expression = STR_LIT("*"), .type = STR_LIT("TAG")};
        known = own == OWN_FILTER_FOUND && (f.subscription == NULL || subscription_copy(f.subscription, a, out));
        message_filter_done(&f);
        return known;
    }
    struct subscription *s = consumer_subscription(b->consumers, group, topic, &known);
    bool copied = s && subscription_copy(s, a, out);
    subscription_release(s);
    return copied;
}

/* ---- all checks of a pull ---- */

static int32_t hold_time(const struct broker *b, const struct pull_args *a)
{
    if (!a->suspend)
        return 0;
    int64_t ms = b->conf->longPollingEnable ? a->suspend_ms : b->conf->shortPollingTimeMills;
    return ms < 0 ? 0 : ms > HOLD_MAX_MS ? HOLD_MAX_MS : (int32_t)ms;
}

static uint32_t least(int32_t wanted, int32_t limit)
{
    return (uint32_t)(wanted > 0 && wanted < limit ? wanted : limit);
}

static void count_for(struct pull_op *op, struct stats *s, const struct group *g)
{
    op->got_nums = stats_item_of(s, STATS_GROUP_GET_NUMS, op->topic->name, g->name);
    op->got_size = stats_item_of(s, STATS_GROUP_GET_SIZE, op->topic->name, g->name);
}

/* Checks that this broker serves the queue. Replaces *a, a pull from a static topic, by a pull from the segment that has
 * the offset. */
static bool check_owner(const struct broker *b, struct topic *t, const struct pull_args **a, struct pull_args *there,
                        struct pull_segment *s, struct refusal *no)
{
    struct queue_at at;
    if (!queue_owner(b, t, &(struct owner_query){USE_PULL, (*a)->queue, (*a)->group}, &at, no))
        return false;
    if (__builtin_expect(at.mapping == NULL, 1))
        return true;
    *there = **a;
    pull_find_segment(&at, there->offset, s);
    if (!s->is_here)
        return refuse(no, REFUSED_SYSTEM_BUSY, "broker %.*s has these messages", STR_ARG(s->at->bname)) ||
               owned_by(no, OWNER_SEGMENTS);
    there->queue.id = s->at->queue_id;
    there->offset = s->offset;
    there->suspend_ms = pull_segment_wait(s, there->suspend_ms);
    there->suspend = there->suspend && there->suspend_ms > 0;
    *a = there;
    return true;
}

bool pull_check(struct broker_loop *bl, struct net_ref conn, const struct pull_args *a, struct pull_op *op,
                struct refusal *no)
{
    struct broker *b = bl->broker;
    struct message_filter filter;
    struct pull_segment segment = {0};
    struct pull_args there;
    if (!check_broker(b, a, no))
        return false;
    struct group *g = consume_check_group(b, a->group, no);
    if (g == NULL || !lane_check_pause(b, g, no))
        return forbidden(PULL_FORBIDDEN_GROUP, no);
    struct topic *t = broker_loop_topic(bl, a->topic);
    if (!consume_check_topic(t, a->topic, no) || !check_readable(t, no) || !check_owner(b, t, &a, &there, &segment, no))
        return false;
    struct pull_origin by = {g, conn};
    bool due = topic_is_due_queue(t, a->queue.id) && group_is_system(a->group); /* only a mirror reads it */
    if (!(due || consume_check_queue(t, a->queue.id, REFUSED_INVALID_PARAMETER, no)) ||
        !find_filter(b, &by, a, t, &filter, no))
        return false;
    struct cq *q = due ? store_queue(b->store, t->name, a->queue.id, true) : topic_queue(b->topics, t, a->queue.id);
    if (q == NULL) {
        message_filter_done(&filter);
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a pull");
    }
    if (t->retry && retry_topic_is_of_pulls(t->name, g->name) && memchr(g->name.ptr, '_', g->name.len))
        filter.retries = RETRIES_OF_PULLS;
    segment.face = op->face;
    *op = (struct pull_op){
        .face = segment.at ? &pull_segment_face : op->face,
        .read =
            {
                .bl = bl,
                .group = g,
                .topic = t->name,
                .is_pull = true,
                .peeks = a->peeks,
                /* Tools, the console and other servers always get single messages. */
                .takes = t->batch && !a->peeks && !group_is_system(g->name) ? a->takes : TAKES_NO_BATCHES,
                .filter = filter,
                .max_count = least(a->max_count > 0 ? a->max_count : STORE_GET_FEW,
                                   b->store_conf->maxTransferCountOnMessageInMemory),
                .max_bytes = least(a->max_bytes, b->store_conf->maxTransferBytesOnMessageInMemory),
            },
        .topic = t,
        .group = g,
        .queue = q,
        .segment = segment,
        .offset = a->offset,
        .first_offset = a->offset,
        .group_sys_flag = atomic_load_explicit(&g->sys_flag, memory_order_relaxed),
        .hold_ms = hold_time(b, a),
        .commits_late = a->commits_late,
        .has_groups_filter = by.has_groups_filter,
        .peeks = a->peeks,
    };
    count_for(op, b->stats, g);
    return true;
}
