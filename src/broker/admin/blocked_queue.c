#include "broker/admin/blocked_queue.h"

#include "base/minmax.h"
#include "broker/admin/message_delivery.h"
#include "broker/admin/reset_notice.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/lock_manager.h"
#include "broker/client/member_filters.h"
#include "broker/group/consume_check.h"
#include "broker/ha/kept.h"
#include "broker/lane/lanes.h"
#include "broker/loop/read_hold.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop_records/pop_order.h"
#include "broker/send/send_back.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"

enum {
    FILTERED_MAX = 16384, /* more than one pull passes; a consumer commits after a pull that finds nothing */
    NAMED_MAX = 3,        /* consumers */
    CRASH_REPEATS = 4,    /* more than a restart causes; systemd gives up after as many */
};

struct queue_head {
    struct broker *b;
    struct str group;
    struct cq *q;
    struct arena *a;
    struct str named; /* id that an operator gives; empty: none */
    bool has_reset;   /* no consumer has run since a skip or reset */
    struct offset_standstill at;
    struct blocker is;
    int64_t next; /* where the group goes on without it */
    struct buf record;
    struct msg_view v;
};

static bool read_at(struct queue_head *h, int64_t offset)
{
    buf_clear(&h->record);
    h->is.offset = offset;
    return store_read_message(h->b->store, h->q, offset, &h->record, &h->v) == READ_FOUND;
}

static struct str all_consumers(const struct queue_head *h)
{
    struct consumer_client *clients;
    struct str ids[NAMED_MAX + 1];
    size_t n, named = 0;
    consumer_clients(h->b->consumers, h->group, h->a, &clients, &n);
    for (size_t i = 0; i < n && named <= NAMED_MAX; i++)
        if (!str_among(ids, named, clients[i].client_id)) { /* one may have two connections after a failover */
            ids[named] = named < NAMED_MAX ? clients[i].client_id : STR_LIT("...");
            named++;
        }
    return n ? arena_join(h->a, " | ", ids, named) : STR_LIT("?");
}

size_t blocker_count_members(void *broker, struct str group)
{
    return consumer_count(((struct broker *)broker)->consumers, group);
}

static bool is_stopped(const struct queue_head *h)
{
    return !consumer_group_live(h->b->consumers, h->group, NULL) &&
           !pop_is_way_of_group(h->b, cq_topic(h->q), h->group, &(bool){0});
}

/* held_ms: how long a running consumer has had the message. is_left: a consumer may have ended with it. */
static bool stands_still(struct queue_head *h, int64_t held_ms, int64_t repeats, bool is_left)
{
    h->is.is_repeated = repeats >= CRASH_REPEATS && held_ms < BLOCKED_MS;
    h->is.ms = h->is.is_repeated || (h->named.len && is_left) ? h->at.ms : min_i64(h->at.ms, held_ms);
    return h->is.ms >= BLOCKER_LEAST_MS;
}

/* A new master does not know what was fetched, and a consumer whose cache is full does not pull again. */
static int64_t fetched_end(const struct queue_head *h)
{
    if (h->at.pulled >= 0)
        return h->at.pulled;
    const struct group *g = group_known(h->b->groups, h->group);
    return g && atomic_load(&g->consume_enable) && !group_held_by(h->b, h->group) ? cq_max(h->q) : 0;
}

/* The committed offset may be that of a message which the consumer never got, because of its filter or lane. */
static bool find_pulled(struct queue_head *h, struct str holder, int64_t held_ms)
{
    int64_t end = min_i64(fetched_end(h), h->at.committed + FILTERED_MAX);
    bool is_held = holder.len && consumer_find(h->b->consumers, h->group, holder, &(struct consumer_client){0}, h->a);
    bool is_left = h->named.len && (h->at.repeats || (holder.len && !is_held) || is_stopped(h));
    if (!stands_still(h, is_held ? held_ms : 0, h->at.repeats, is_left))
        return false;
    h->is.consumer = holder.len ? holder : all_consumers(h);
    for (int64_t offset = h->at.committed; offset < end && read_at(h, offset); offset++) {
        h->next = offset + 1;
        if (!lane_count_foreign(h->b, h->group, h->q, &(int64_t){offset}, h->next) &&
            !message_is_excluded(h->b, h->group, h->q, &h->v, h->a))
            return true;
    }
    return false;
}

static void note_earlier(void *waits, struct str topic, int32_t queue_id, bool is_earlier)
{
    *(bool *)waits |= is_earlier;
}

/* A response may have messages of several queues, which the SDKs handle one after the other. So those behind a failing one
 * stand still, too, although nobody has tried them. */
static bool find_popped(struct queue_head *h, struct pop_order_head head)
{
    struct delivery_facts facts = {0};
    pop_ordered_state(h->b, cq_topic(h->q), h->group, cq_id(h->q), head.offset, h->a, &facts);
    h->next = head.next;
    bool waits = h->has_reset || !stands_still(h, head.ms, facts.repeated, head.ms == 0);
    if (!waits)
        pop_ordered_beside(h->b, cq_topic(h->q), h->group, cq_id(h->q), note_earlier, &waits);
    if (waits)
        return false;
    h->is.consumer = all_consumers(h);
    return read_at(h, head.offset);
}

/* A stopped group obeys no reset, so one skip would otherwise rule out the next. */
static void look_past_reset(struct queue_head *h)
{
    const struct pending_reset reset = offset_see_reset(h->b->offsets, h->group, cq_topic(h->q), cq_id(h->q));
    h->has_reset = reset.kind == RESET_TO && is_stopped(h) &&
                   reset.offset == offset_query(h->b->offsets, h->group, cq_topic(h->q), cq_id(h->q));
    if (h->has_reset)
        h->at = (struct offset_standstill){BLOCKER_LEAST_MS, reset.offset, .pulled = -1};
}

static void set_id(struct queue_head *h)
{
    char id[MSG_ID_MAX];
    const struct msg *m = &h->v.m;
    struct str unique = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    h->is.id =
        arena_str(h->a, unique.len ? unique : str_make(id, msg_id_format(id, &m->store_host, m->physical_offset)));
}

/* Finds a message that waits for another member. Only here the broker itself holds the queue up. */
static bool find_conflict(struct queue_head *h)
{
    const struct blocker is =
        filter_waits_blocker(h->b->member_filters, group_known(h->b->groups, h->group), h->q, h->a);
    if (is.ms < BLOCKER_LEAST_MS || !read_at(h, is.offset))
        return false;
    h->is = is;
    h->next = is.offset + 1;
    set_id(h);
    if (h->named.len == 0 || str_eq(h->named, h->is.id))
        return true;
    h->is = (struct blocker){0};
    return false;
}

/* The caller frees h->record. */
static bool find_blocker(struct queue_head *h)
{
    struct broker *b = h->b;
    int64_t held_ms;
    if (h->q == NULL || !broker_is_master(b) || topic_mapping_of(b->topics, cq_topic(h->q)))
        return false;
    h->at = offset_standstill(b->offsets, h->group, cq_topic(h->q), cq_id(h->q));
    if (find_conflict(h))
        return true;
    if (h->named.len)
        look_past_reset(h);
    h->at.ms = min_i64(h->at.ms, clock_mono_ms() - atomic_load(&b->master_since_ms));
    if (h->at.ms < BLOCKER_LEAST_MS || h->at.committed >= cq_max(h->q))
        return false;
    const struct message_queue queue = {cq_topic(h->q), str_from(b->conf->brokerName), cq_id(h->q)};
    struct str holder = lock_holder(b->locks, h->group, &queue, h->a, &held_ms);
    const struct pop_order_head popped = pop_ordered_head(b, queue.topic, h->group, queue.id, h->at.committed);
    if (!(holder.len || popped.next == 0 ? find_pulled(h, holder, held_ms) : find_popped(h, popped)))
        return false;
    const struct msg *m = &h->v.m;
    set_id(h);
    if (h->named.len && !str_eq(h->named, h->is.id))
        return false;
    h->is.ms = min_i64(h->is.ms, clock_wall_ms() - m->store_time);
    /* A compacted queue may return a later message. */
    return h->is.ms >= BLOCKER_LEAST_MS && m->queue_offset == h->is.offset;
}

struct blocker queue_blocker(struct broker *b, struct str group, struct cq *q, struct str id, struct arena *a)
{
    struct queue_head h = {b, group, q, a, id};
    bool found = find_blocker(&h);
    buf_free(&h.record);
    return found ? h.is : (struct blocker){0};
}

/* ---- skipping ---- */

/* A reset to where the group is ends the grant, which the consumer's connection would otherwise renew for hours. */
static void deliver_again(void *head, struct str topic, int32_t queue_id, bool is_earlier)
{
    const struct queue_head *h = head;
    struct cq *q = store_queue(h->b->store, topic, queue_id, false);
    int64_t at = offset_query(h->b->offsets, h->group, topic, queue_id);
    if (q && at >= 0 && offset_skip(h->b->offsets, h->group, topic, queue_id, at, at))
        arrival_wake(q);
}

static bool skip(struct queue_head *h, struct refusal *no)
{
    struct broker *b = h->b;
    if (h->is.wanted_by.len && h->at.committed != h->is.offset)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "nothing is skipped: group %.*s would also pass other messages than %.*s, which it has not "
                      "committed. Give its members the same subscription",
                      STR_ARG(h->group), STR_ARG(h->is.id));
    const char *reason = arena_printf(h->a, "skipped by an operator, after it had blocked its queue for %lld s",
                                      (long long)h->is.ms / 1000);
    if (!send_dead_letter(b, h->group, &h->v.m, str_from(reason), no))
        return false;
    pop_ordered_beside(b, cq_topic(h->q), h->group, cq_id(h->q), deliver_again, h);
    if (h->has_reset && !offset_has_reset(b->offsets, h->group, cq_topic(h->q), cq_id(h->q), h->at.committed))
        offset_drop_reset(b->offsets, h->group, cq_topic(h->q), cq_id(h->q));
    if (!offset_skip(b->offsets, h->group, cq_topic(h->q), cq_id(h->q), h->at.committed, h->next))
        return refuse(
            no, REFUSED_SYSTEM_ERROR,
            "message %.*s is a dead letter now, but the offset of group %.*s has changed meanwhile, and stays",
            STR_ARG(h->is.id), STR_ARG(h->group));
    offset_forget_repeats(b->offsets, h->group, cq_topic(h->q)); /* the crashes have stopped the other queues, too */
    arrival_wake(h->q);
    const struct queue_offset to = {{cq_topic(h->q), str_from(b->conf->brokerName), cq_id(h->q)}, h->next};
    reset_notify_holders(b, h->group, &to, 1);
    return true;
}

bool blocker_skip(struct broker *b, const struct caller *c, const struct skip_args *args, struct arena *a,
                  bool *skipped, struct refusal *no)
{
    if (!consume_may(b, c, MAY_UPDATE, args->topic, args->group, no))
        return false;
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "Can not reset offset in slave broker: ask its master");
    if (!b->conf->useServerSideResetOffset)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "nothing is skipped: broker %s needs useServerSideResetOffset=true to move a running consumer",
                      b->conf->brokerName);
    *skipped = offset_query(b->offsets, args->group, args->topic, args->queue_id) <= args->offset;
    if (!*skipped) /* an earlier request may have failed to save that */
        return positions_are_kept(b, no);
    struct queue_head h = {b, args->group, store_queue(b->store, args->topic, args->queue_id, false), a, args->id};
    bool ok = find_blocker(&h) && h.is.offset == args->offset && str_eq(h.is.id, args->id)
                  ? skip(&h, no)
                  : refuse(no, REFUSED_SYSTEM_ERROR, "nothing is skipped: message %.*s does not block group %.*s now",
                           STR_ARG(args->id), STR_ARG(args->group));
    buf_free(&h.record);
    return ok && positions_are_kept(b, no);
}
