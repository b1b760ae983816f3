#include "broker/admin/message_delivery.h"

#include "broker/access/rebuilding.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/lock_manager.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_consumers.h"
#include "broker/filter/message_filter.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite_info.h"
#include "broker/loop/read_hold.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offset_reads.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_in_flight.h"
#include "broker/pop_records/pop_order.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "store/deletion.h"

/* ---- pops ---- */

static bool is_of_queue(void *arg, const struct pop_key *k)
{
    const struct delivery_args *args = arg;
    return !k->elsewhere && k->queue_id == args->queue_id && str_eq(k->topic, args->topic) &&
           str_eq(k->group, args->group);
}

static void find_checkpoint(struct broker *b, struct delivery_args args, struct arena *a, struct delivery_facts *out)
{
    struct pops_in_flight all;
    if (!pops_in_flight_list(b, is_of_queue, &args, &all))
        out->pop = DELIVERY_POP_UNKNOWN;
    for (size_t i = 0; i < all.count; i++) {
        const struct pop_checkpoint *c = &all.items[i].c;
        int at = pop_checkpoint_index(c, args.offset);
        if (at >= 0 && !(c->acked >> at & 1)) {
            out->pop = DELIVERY_POP_IN_FLIGHT;
            out->visible_ms = c->key.pop_time + c->invisible_ms;
            out->failure = arena_str(a, c->reason);
        }
    }
    pops_in_flight_free(&all);
}

static void find_ordered(struct broker *b, const struct delivery_args *args, struct arena *a,
                         struct delivery_facts *out)
{
    struct str parent, name;
    if (msg_lite_parse(args->topic, &parent, &name))
        lite_popped_state(b, args->group, args->topic, args->offset, out);
    else
        pop_ordered_state(b, args->topic, args->group, args->queue_id, args->offset, a, out);
}

/* ---- discards ---- */

struct discard_search {
    struct discard_subject message;
    struct arena *arena;
    struct delivery_facts *out;
};

static void match_discard(void *arg, const struct discard_record *r)
{
    const struct discard_search *s = arg;
    enum discard_match match = discard_match(r, &s->message);
    if (match <= s->out->discarded)
        return;
    s->out->discarded = match;
    s->out->discard =
        (struct discard_record){{r->what.reason, r->what.kind, .detail = arena_str(s->arena, r->what.detail)},
                                .incarnation = -1,
                                .last_ms = r->last_ms};
}

static void find_discard(struct broker *b, const struct delivery_args *args, int64_t store_ms, struct arena *a,
                         struct delivery_facts *out)
{
    bool has_not_expired = out->was_read && !out->is_gone && out->hidden.len == 0;
    struct discard_search s = {
        {args->topic, args->group, args->queue_id, args->offset, store_ms, has_not_expired}, a, out};
    discard_each_in(b, args->topic, args->group, args->queue_id, match_discard, &s);
    discard_each_total(b, args->topic, args->group, match_discard, &s);
}

struct lost_retries {
    struct broker *b;
    struct str group;
    int64_t store_ms, log_offset;
    bool outlives_log; /* its copies came later, so they can have expired only if the log no longer has it */
    bool found;
};

static void match_lost_retry(void *arg, const struct discard_record *r)
{
    struct lost_retries *l = arg;
    bool is_unreadable = r->what.reason == DISCARD_DAMAGED || (l->outlives_log && r->what.reason != DISCARD_DELETED);
    l->found |= is_unreadable && r->count && r->state != DISCARD_RECOVERED && r->last_ms >= l->store_ms;
}

/* The journal has expired retries only when the group has passed them. */
static void look_at_retry_queue(void *arg, struct cq *q)
{
    struct lost_retries *l = arg;
    int64_t committed = offset_query(l->b->offsets, l->group, cq_topic(q), cq_id(q));
    l->found |= l->outlives_log && cq_min(q) > 0 && cq_min(q) > committed;
    discard_each_in(l->b, cq_topic(q), l->group, cq_id(q), match_lost_retry, l);
    discard_each_total(l->b, cq_topic(q), l->group, match_lost_retry, l);
}

static void look_at_retry_topic(struct lost_retries *l, struct str topic)
{
    /* It was deleted after the message was stored, and not restored. */
    l->found |= store_deleted_at(l->b->store, topic) > l->log_offset;
    store_each_queue_of(l->b->store, topic, look_at_retry_queue, l);
}

/* A copy that is gone does not tell of which message it was. m may be a retry itself. */
static bool has_lost_retries(struct broker *b, const struct delivery_args *args, const struct msg *m, struct arena *a)
{
    struct lost_retries l = {b, args->group, m->store_time, m->physical_offset,
                             m->physical_offset < store_log_begin(b->store)};
    char name[RETRY_TOPIC_SIZE];
    for (enum pop_kind kind = POP_NORMAL; kind <= POP_RETRY_V2; kind++) {
        const struct str topic = retry_topic_name(name, args->group, pop_normal_topic(m->topic, args->group), kind);
        look_at_retry_topic(&l, topic);
        l.found |= l.outlives_log && discard_missed_waiting(b, topic) > 0;
    }
    look_at_retry_topic(&l, dead_letter_topic_name(name, args->group));
    return l.found;
}

/* ---- filters ---- */

/* Returns the filter of the group's consumers. One of SQL92 is also known for a while after they have left. */
static struct offset_reads present_filter(struct broker *b, const struct delivery_args *args, struct arena *a)
{
    struct offset_reads r = {0};
    bool live;
    struct subscription *s = consumer_subscription(b->consumers, args->group, args->topic, &live);
    struct consumer_filter *f = s ? NULL : consumer_filters_find(b->filters, args->topic, args->group);
    if (s && !s->all && !s->class_filter)
        r = (struct offset_reads){.expression = arena_str(a, s->expression), !subscription_is_tag_type(s->type)};
    else if (f)
        r = (struct offset_reads){.expression = arena_str(a, f->expression), true};
    subscription_release(s);
    consumer_filter_release(f);
    return r;
}

static bool is_excluded(struct broker *b, const struct delivery_args *args, const struct offset_reads *by,
                        const struct msg_view *v)
{
    struct message_filter f;
    struct err err;
    if (by->expression.len == 0)
        return false;
    if (!by->is_sql) /* the broker compares hash codes, and the client then the tags */
        return !msg_tag_wanted(by->expression, v->m.properties);
    if (message_filter_parse(&f, b, args->topic, args->group, by->expression, STR_LIT("SQL92"), 0, &err))
        return false;
    bool excluded = message_filter_wants(&f, &(struct store_entry){0}, v) == FILTER_NO;
    message_filter_done(&f);
    return excluded;
}

bool message_is_excluded(struct broker *b, struct str group, struct cq *q, const struct msg_view *v, struct arena *a)
{
    const struct delivery_args args = {.group = group, .topic = cq_topic(q)};
    const struct offset_reads reads = offset_reads_of(b->offsets, group, q, a, &(int64_t){0});
    const struct offset_reads present = present_filter(b, &args, a);
    bool was_read = v->m.queue_offset >= reads.from && v->m.queue_offset < reads.to;
    /* A pull that is ahead of its heartbeat gets all messages, and the client compares the tags (pull_check.c). */
    return (was_read && is_excluded(b, &args, &reads, v)) || is_excluded(b, &args, &present, v);
}

static bool look_at_reads(struct broker *b, const struct delivery_args *args, struct cq *q, struct arena *a,
                          struct delivery_facts *out, struct refusal *no)
{
    struct buf record = {0};
    struct msg_view v;
    struct offset_reads reads = offset_reads_of(b->offsets, args->group, q, a, &out->began);
    out->was_read = args->offset >= reads.from && args->offset < reads.to;
    if (!out->was_read)
        reads = present_filter(b, args, a);
    enum read_verdict verdict = store_read_message(b->store, q, args->offset, &record, &v);
    out->is_gone = verdict != READ_FOUND;
    out->is_excluded = verdict == READ_FOUND && is_excluded(b, args, &reads, &v);
    out->has_lost_retries = verdict == READ_FOUND && has_lost_retries(b, args, &v.m, a);
    find_discard(b, args, verdict == READ_FOUND ? v.m.store_time : 0, a, out);
    bool explained = verdict != READ_FOUND || lane_explain(b, args->group, &v, args->offset, a, out);
    buf_free(&record);
    if (!explained)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the lanes of group %.*s", STR_ARG(args->group));
    return !read_must_wait(verdict) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "the message at offset %lld of topic %.*s, queue %d %s",
                  (long long)args->offset, STR_ARG(args->topic), args->queue_id, read_verdict_text(verdict));
}

bool message_delivery(struct broker *b, const struct caller *c, const struct delivery_args *args, struct arena *a,
                      struct delivery_facts *out, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, args->topic, no) ||
        !caller_may(c, MAY_GET, RESOURCE_GROUP, args->group, no) || !broker_whole_queues(b, no))
        return false;
    const struct topic *t = topic_find(b->topics, args->topic);
    struct cq *q = args->offset < 0 ? NULL : store_queue(b->store, args->topic, args->queue_id, false);
    const char *hidden = discard_why_hidden(q, args->offset);
    /* Consumers go on meanwhile. A read and a checkpoint precede the offset that relies on them, so it is taken first. */
    *out = (struct delivery_facts){
        .committed = offset_query(b->offsets, args->group, args->topic, args->queue_id),
        .pulled = offset_query_pull(b->offsets, args->group, args->topic, args->queue_id),
        .began = -1,
        .first = q ? cq_min(q) : 0,
        .hidden = hidden ? str_from(hidden) : STR_NULL,
        .is_gone = true,
        .is_unreadable_queue = t && args->queue_id >= atomic_load(&t->read_queues),
        .is_replica = broker_is_slave(b),
        .has_no_index = !b->store_conf->messageIndexEnable,
        .held_by = group_held_by(b, args->group),
    };
    /* After a reset, consumers drop what they have fetched. */
    if (offset_see_reset(b->offsets, args->group, args->topic, args->queue_id).kind != RESET_NONE)
        out->pulled = out->committed;
    else if (args->offset >= out->committed)
        find_ordered(b, args, a, out);
    const struct message_queue queue = {args->topic, str_from(b->conf->brokerName), args->queue_id};
    out->is_ordered = out->pop != DELIVERY_POP_NONE || lock_holder(b->locks, args->group, &queue, a, &(int64_t){0}).len;
    if (out->pop == DELIVERY_POP_NONE && !out->is_replica)
        find_checkpoint(b, *args, a, out);
    return q == NULL || look_at_reads(b, args, q, a, out, no);
}
