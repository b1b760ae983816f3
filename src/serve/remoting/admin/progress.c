/* Requests about the progress of consumer groups (offsets, lag, times of the last consumed messages) and about messages
 * that wait for their delivery. */
#include "broker/admin/backlogs.h"
#include "broker/admin/balance.h"
#include "broker/admin/consume_progress.h"
#include "broker/admin/unread_queues.h"
#include "broker/admin/waiting_messages.h"
#include "broker/counts/stats.h"
#include "broker/lane/lanes.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"
#include <stdio.h>
#include <time.h>

/* ---- offsets of one group ---- */

static bool is_at_end(const struct queue_progress *q)
{
    const struct lag_counts lag = lag_of(&q->at);
    return lag.messages == 0 && lag.ahead == 0 && q->expired == 0 && q->waits_ms <= 0;
}

/* Writes the queues of a topic as members of the JSON object offsetTable. */
static void write_queues(struct jw *w, const struct topic_progress *t, bool only_behind)
{
    for (size_t i = 0; i < t->queue_count; i++) {
        const struct queue_progress *q = &t->queues[i];
        if (only_behind && is_at_end(q))
            continue;
        message_queue_write_key(w, &q->queue);
        jw_begin_object(w);
        jw_ki64(w, "brokerOffset", q->at.end);
        /* With -1 as consumerOffset, mqadmin does not list the queue. */
        jw_members(w, JW("consumerOffset", q->of_static ? -1 : q->at.consumed), JW("lastTimestamp", q->consumed_ms),
                   JW("pullOffset", q->at.delivered));
        if (q->at.acked) /* Java's answers do not have this member, nor the next ones */
            jw_ki64(w, "acknowledged", q->at.acked);
        if (q->expired)
            jw_ki64(w, "expired", q->expired);
        if (q->waits_ms > 0)
            jw_ki64(w, "waitsMs", q->waits_ms);
        if (q->waits_ms > 0 && q->reserved_ms)
            jw_ki64(w, "reservedMs", q->reserved_ms);
        if (q->blocker.ms)
            jw_members(w, JW("blockedMs", q->blocker.ms), JW("blockedAt", q->blocker.offset),
                       JW("blockedBy", q->blocker.id), JW("blockedConsumer", q->blocker.consumer),
                       JW_BOOL("blockerRepeats", q->blocker.is_repeated));
        if (q->blocker.wanted_by.len)
            jw_kstr(w, "blockerWantedBy", q->blocker.wanted_by);
        jw_end_object(w);
    }
}

/* Writes where the messages are: balance for the topic, if the request has one, and groupBalance for all topics. */
static bool write_balance(struct rem_request *rq, const struct consume_stats_req *h, struct jw *w, struct refusal *no)
{
    struct broker *b = face_of(rq)->broker;
    struct balance all, one;
    bool topic = !str_blank(h->topic);
    if (!group_balance(b, CALLER(rq), h->consumer_group, STR_NULL, &all, no) ||
        (topic && !group_balance(b, CALLER(rq), h->consumer_group, h->topic, &one, no)))
        return false;
    if (topic) {
        jw_key(w, STR_LIT("balance"));
        balance_write(w, &one);
    }
    jw_key(w, STR_LIT("groupBalance"));
    balance_write(w, &all);
    return true;
}

/* group null: of all groups. */
static bool write_overdue(struct rem_request *rq, struct str group, struct jw *w, struct refusal *no)
{
    size_t n;
    const struct overdue *all = backlogs_overdue(face_of(rq)->broker, group, rq->arena, &n);
    if (all == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the overdue messages");
    if (n == 0)
        return true;
    jw_karray(w, "overdue");
    for (size_t i = 0; i < n; i++)
        jw_object(w, JW("group", all[i].group), JW("topic", all[i].topic), JW("kind", (int64_t)all[i].kind),
                  JW("messages", all[i].messages), JW("bytes", all[i].bytes), JW("oldest", all[i].oldest_ms),
                  JW("members", all[i].members));
    jw_end_array(w);
    return true;
}

static bool handle_progress(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct consume_stats_req *h = header;
    struct progress_args args = {.group = h->consumer_group, .whole_lag = h->whole_lag, .blocker_id = h->blocker_id};
    struct group_progress g;
    struct str *list;
    struct lag_trend trend = {0};
    double tps = 0;
    if (!str_blank(h->topic_list)) {
        args.topic_count = arena_items(rq->arena, h->topic_list, ';', &list);
        args.topics = list;
        args.even_unsubscribed = true;
    } else if (!str_blank(h->topic)) {
        args.topics = &h->topic;
        args.topic_count = 1;
    }
    if (!consume_progress(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &g, no))
        return false;
    for (size_t i = 0; i < g.topic_count; i++) {
        tps += g.topics[i].tps;
        lag_trend_add(&trend, &g.topics[i].trend);
    }
    jw_kdouble(w, "consumeTps", tps);
    if (g.is_deleted)
        jw_kbool(w, "groupIsDeleted", true);
    if (h->whole_lag && g.has_trends)
        lag_trend_write(w, &trend);
    jw_kobject(w, "offsetTable");
    for (size_t i = 0; i < g.topic_count; i++)
        write_queues(w, &g.topics[i], false);
    jw_end_object(w);
    if (h->whole_lag && g.elsewhere_count) {
        jw_karray(w, "inOtherRegion");
        for (size_t i = 0; i < g.elsewhere_count; i++)
            jw_str(w, g.elsewhere[i]);
        jw_end_array(w);
    }
    if (h->whole_lag && args.topics == NULL && !write_overdue(rq, h->consumer_group, w, no))
        return false;
    return !h->balance || write_balance(rq, h, w, no);
}

/* ---- lag of all groups ---- */

static bool is_at_rest(const struct topic_progress *t)
{
    bool rests = lag_trend_is_idle(&t->trend);
    for (size_t i = 0; rests && i < t->queue_count; i++)
        rests = is_at_end(&t->queues[i]);
    return rests;
}

/* The first topic is always written, as readers know a group only by its topics. */
static void write_group(struct jw *w, const struct group_progress *g, bool only_behind, struct lag_counts *total)
{
    jw_begin_object(w);
    jw_key(w, g->group);
    jw_begin_array(w);
    for (size_t i = 0; i < g->topic_count; i++) {
        const struct topic_progress *t = &g->topics[i];
        if (only_behind && i > 0 && is_at_rest(t))
            continue;
        jw_begin_object(w);
        jw_kdouble(w, "consumeTps", t->tps);
        if (!lag_trend_is_idle(&t->trend))
            lag_trend_write(w, &t->trend);
        jw_kobject(w, "offsetTable");
        write_queues(w, t, only_behind);
        jw_end_object(w);
        jw_end_object(w);
        for (size_t k = 0; k < t->queue_count; k++)
            lag_add(total, lag_of(&t->queues[k].at));
    }
    jw_end_array(w);
    jw_end_object(w);
}

/* They are not in the totals: only a tool that asks all brokers can tell them from deleted groups. */
static bool write_unconfigured(struct rem_request *rq, bool only_behind, struct jw *w, struct refusal *no)
{
    struct group_progress *groups;
    size_t n;
    if (!consume_progress_unconfigured(face_of(rq)->broker, CALLER(rq), rq->arena, &groups, &n, no))
        return false;
    if (n == 0)
        return true;
    jw_karray(w, "unconfiguredStatsList");
    for (size_t i = 0; i < n; i++)
        write_group(w, &groups[i], only_behind, &(struct lag_counts){0});
    jw_end_array(w);
    return true;
}

static bool write_unread(struct broker *b, struct arena *a, struct jw *w, struct refusal *no)
{
    struct unread_queues *all;
    size_t n;
    if (!unread_queues(b, a, &all, &n))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the queues that are not read");
    if (n)
        jw_karray(w, "unreadQueues");
    for (size_t i = 0; i < n; i++)
        jw_object(w, JW("topic", all[i].topic), JW("firstQueue", all[i].first), JW("lastQueue", all[i].last),
                  JW("messages", all[i].messages));
    if (n)
        jw_end_array(w);
    return true;
}

static bool write_dead_letters(struct broker *b, struct arena *a, struct jw *w, struct refusal *no)
{
    struct stats_count *all;
    size_t n;
    if (!new_dead_letters(b, a, &all, &n))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the new dead letters");
    if (n)
        jw_karray(w, "newDeadLetters");
    for (size_t i = 0; i < n; i++) {
        struct str group = all[i].key, topic;
        str_split(&group, '@', &topic);
        jw_object(w, JW("group", group), JW("topic", topic), JW("messages", all[i].value));
    }
    if (n)
        jw_end_array(w);
    return true;
}

static bool handle_all_progress(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct broker_consume_stats_req *h = header;
    struct broker *b = face_of(rq)->broker;
    struct lag_counts total = {0};
    struct group_progress *groups;
    size_t n;
    if (!consume_progress_all(b, CALLER(rq), h->is_order, rq->arena, &groups, &n, no))
        return false;
    jw_kstr(w, "brokerAddr", str_from(broker_address(b)));
    jw_karray(w, "consumeStatsList");
    for (size_t i = 0; i < n; i++)
        write_group(w, &groups[i], h->only_behind, &total);
    jw_end_array(w);
    jw_members(w, JW("totalDiff", total.messages), JW("totalInflightDiff", total.in_flight));
    return h->is_order || (write_unconfigured(rq, h->only_behind, w, no) && write_unread(b, rq->arena, w, no) &&
                           write_dead_letters(b, rq->arena, w, no) && write_overdue(rq, STR_NULL, w, no));
}

/* ---- times of consumed messages ---- */

static void write_time(struct jw *w, const char *name, const char *text_name, int64_t ms)
{
    char text[64];
    struct tm tm;
    int64_t rest = ms % 1000 < 0 ? ms % 1000 + 1000 : ms % 1000;
    time_t t = (time_t)((ms - rest) / 1000);
    localtime_r(&t, &tm);
    size_t len = strftime(text, sizeof text, "%Y-%m-%d#%H:%M:%S", &tm);
    snprintf(text + len, sizeof text - len, ":%03d", (int)rest);
    jw_members(w, JW(name, ms), JW(text_name, text));
}

static bool handle_time_spans(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct topic_group_req *h = header;
    struct queue_time_span *spans;
    size_t n;
    if (!consume_time_spans(face_of(rq)->broker, CALLER(rq), h->group, h->topic, rq->arena, &spans, &n, no))
        return false;
    jw_karray(w, "consumeTimeSpanSet");
    for (size_t i = 0; i < n; i++) {
        jw_begin_object(w);
        write_time(w, "consumeTimeStamp", "consumeTimeStampStr", spans[i].consumed_ms);
        jw_ki64(w, "delayTime", spans[i].delay_ms);
        write_time(w, "maxTimeStamp", "maxTimeStampStr", spans[i].last_ms);
        jw_key(w, STR_LIT("messageQueue"));
        message_queue_write(w, &spans[i].queue);
        write_time(w, "minTimeStamp", "minTimeStampStr", spans[i].first_ms);
        jw_end_object(w);
    }
    jw_end_array(w);
    return true;
}

/* ---- messages that wait for delivery ---- */

static void handle_waiting(struct rem_request *rq, const void *header)
{
    const struct waiting_messages_req *h = header;
    const struct waiting_args args = {h->topic, h->waits_in, h->queue_id, h->offset};
    struct waiting_messages_resp answer;
    struct refusal no;
    if (face_refused(rq, waiting_messages(face_of(rq)->broker, CALLER(rq), &args, &answer.count, &answer.next, &no),
                     &no))
        return;
    rem_reply_header(rq, &waiting_messages_resp_schema, &answer, STR_NULL);
}

static bool handle_lanes(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct lanes_req *h = header;
    return lanes_write(face_of(rq)->broker, CALLER(rq), h->consumer_group, rq->arena, w, no);
}

static const struct rem_op rows[] = {
    {REM_CODE(GET_LANES), FACE_MEMBERS(handle_lanes), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(GET_CONSUME_STATS), FACE_MEMBERS(handle_progress), .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
    {REM_CODE(QUERY_CONSUME_TIME_SPAN), FACE_MEMBERS(handle_time_spans), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(GET_BROKER_CONSUME_STATS), FACE_MEMBERS(handle_all_progress), .lane = REM_LANE_WORKER,
     .operation = OP_QUEUES},
    {REM_CODE(COUNT_WAITING_MESSAGES), .fn = handle_waiting, .lane = REM_LANE_WORKER, .operation = OP_QUEUES},
};
const struct face_rows admin_progress_rows = {rows, sizeof rows / sizeof rows[0]};
