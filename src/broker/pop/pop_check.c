/* Checks of pops, notifications and polling_info, in the order of the Java broker's checks. */
#include "broker/pop/pop_int.h"

#include "base/minmax.h"
#include "broker/client/member_filters.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/lane_records/lane_read.h"
#include "os/clock.h"
#include <stdlib.h>

enum { TOO_LATE_MS = 500, NEXT_POP_MS = 5000, WAIT_MAX_MS = 600000 };

struct pop_group *pop_check(struct broker *b, struct topic *t, const struct pop_args *a, const char *doing,
                            struct refusal *no)
{
    if (!(b->conf->brokerPermission & PERM_READ)) {
        refuse(no, REFUSED_NO_PERMISSION, "the broker[%s] %s message is forbidden (brokerPermission=%d)",
               b->conf->brokerIP1, doing, b->conf->brokerPermission);
        return NULL;
    }
    if (!pop_check_owner(b, t, a, no))
        return NULL;
    if (!(atomic_load_explicit(&t->perm, memory_order_relaxed) & PERM_READ)) {
        refuse(no, REFUSED_NO_PERMISSION, "the topic[%s] peeking message is forbidden", t->name.ptr);
        return NULL;
    }
    if (a->queue_id >= 0 && !consume_check_queue(t, a->queue_id, REFUSED_INVALID_PARAMETER, no))
        return NULL;
    struct group *g = consume_check_group(b, a->group, no);
    if (g == NULL || !lane_check_pause(b, g, no))
        return NULL;
    struct pop_group *out = pop_table_group(b->pop->table, t->name, g->name, true);
    if (out == NULL || out->holds == NULL) {
        /* Either memory has run out, or the consumer has asked for a retry topic, which is popped only together with
         * its normal topic. */
        refuse(no, REFUSED_SYSTEM_ERROR, "topic %s cannot be popped", t->name.ptr);
        return NULL;
    }
    atomic_store_explicit(&out->config, g, memory_order_release);
    return out;
}

/* Does the common checks and initialization of pops and notifications. */
static bool begin_pop(struct broker_loop *bl, const struct pop_args *a, int64_t born, struct pop_op *op,
                      struct refusal *no)
{
    struct topic *t = broker_loop_topic(bl, a->topic);
    struct pop_group *g = pop_check(bl->broker, t, a, "pop", no);
    if (g == NULL || !pop_op_begin(op, bl, a, born, pop_run, no))
        return false;
    op->topic = t;
    op->group = g;
    op->read.topic = t->name;
    op->read.group = atomic_load(&g->config);
    op->queue_id = a->queue_id < 0 ? -1 : a->queue_id;
    op->init_mode = a->init_mode;
    op->order = a->order;
    return true;
}

/* Tells the group that a member with this filter is running. While all pops have the same, that is done once a second. */
static void note_filter(const struct caller *c, const struct pop_args *a, const struct pop_op *op)
{
    const struct subscription *s = op->read.filter.subscription;
    int64_t wait_ms = min_i64(a->poll_ms, WAIT_MAX_MS) + NEXT_POP_MS;
    int64_t until_s = (net_loop_now_ms(op->bl->loop) + max_i64(wait_ms, FILTER_MISSING_MS)) / 1000 + 1;
    uint32_t hash = s ? (uint32_t)str_hash(s->expression) : 0;
    uint64_t noted = atomic_load_explicit(&op->group->noted_filter, memory_order_relaxed);
    if (noted >> 32 == hash && (uint32_t)noted >= (uint32_t)until_s)
        return;
    member_filters_note_pop(op->bl->broker->member_filters, op->read.group, op->topic->name,
                            s ? s->expression : STR_LIT("*"), s ? s->type : STR_NULL, c, until_s * 1000);
    atomic_store(&op->group->noted_filter, (uint64_t)hash << 32 | (uint32_t)until_s);
}

/* Parses the filter expression of the request. Returns false if it is invalid: op can then be used again. */
static bool filter(struct broker *b, const struct pop_args *a, struct pop_op *op, struct refusal *no)
{
    struct str expression = a->expression.len ? a->expression : STR_LIT("*");
    struct str type = a->expression.len ? a->expression_type : STR_NULL;
    struct err err;
    if (message_filter_parse(&op->read.filter, b, op->topic->name, a->group, expression, type, clock_wall_ms(), &err) ==
        0)
        return true;
    free(op->attempt);
    free(op->client_id);
    return refuse(no, REFUSED_SUBSCRIPTION_PARSE_FAILED, "parse the consumer's subscription failed: %s", err.text);
}

bool pop_start(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
               struct refusal *no)
{
    struct broker *b = bl->broker;
    int64_t now = clock_wall_ms(), born = a->born_time ? a->born_time : now;
    net_assert_on_loop(bl->loop);
    op->read.rights = consume_rights(b);
    op->read.conn = c->conn;
    if (!consume_may(bl->broker, c, MAY_SUB, a->topic, a->group, no) || !pop_check_times(a, no))
        return false;
    if (now - born - a->poll_ms > TOO_LATE_MS)
        return refuse(no, REFUSED_POLLING_TIMEOUT, "the broker[%s] pop message is timeout too much",
                      b->conf->brokerIP1);
    if (a->max_count > POP_MAX_MESSAGES)
        return refuse(no, REFUSED_INVALID_PARAMETER, "the broker[%s] pop message's num is greater than %d",
                      b->conf->brokerIP1, POP_MAX_MESSAGES);
    if (a->max_count <= 0 && !pop_only_begins(a))
        return refuse(no, REFUSED_POLLING_TIMEOUT, "no message was asked for: maxMsgNums is %d", a->max_count);
    if ((a->unless_pulled && !pop_check_not_pulled(b, a, no)) || !begin_pop(bl, a, born, op, no) ||
        !filter(b, a, op, no))
        return false;
    note_filter(c, a, op);
    pop_run(op);
    return true;
}

bool pop_notify(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                struct refusal *no)
{
    net_assert_on_loop(bl->loop);
    op->read.rights = consume_rights(bl->broker);
    if (!consume_may(bl->broker, c, MAY_SUB, a->topic, a->group, no) || !pop_check_times(a, no) ||
        !begin_pop(bl, a, a->born_time ? a->born_time : clock_wall_ms(), op, no))
        return false;
    if (bl->broker->conf->useMessageFilterForNotification && !filter(bl->broker, a, op, no))
        return false;
    if (bl->broker->conf->useMessageFilterForNotification && a->expression.len)
        note_filter(c, a, op);
    op->notice = true;
    pop_run(op);
    return true;
}

bool polling_info(struct broker *b, const struct caller *c, struct str topic, struct str group, int32_t queue_id,
                  int *waiting, struct refusal *no)
{
    const struct pop_args a = {.topic = topic, .group = group, .queue_id = queue_id};
    struct pop_group *g =
        consume_may(b, c, MAY_GET, topic, group, no) ? pop_check(b, topic_find(b->topics, topic), &a, "pop", no) : NULL;
    if (g == NULL)
        return false;
    struct pop_queue *q = queue_id >= 0 ? pop_group_queue(g, queue_id, false) : NULL;
    *waiting = queue_id < 0 ? atomic_load(&g->waiting) : q ? atomic_load(&q->waiting) : 0;
    return true;
}
