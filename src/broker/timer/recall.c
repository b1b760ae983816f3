/*
 * Recalls messages with a delivery time. For each, a recall message with the same delivery time is stored, which has
 * the id of the message to recall. At that time neither is delivered (timer_slot.c). Java brokers write the id in one
 * of two formats, depending on their version, and know only their own format. Two recall messages are stored, one in
 * each format, in case a Java broker opens this store later.
 */
#include "broker/timer/recall.h"

#include "base/codec/base64.h"
#include "broker/broker_int.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/put.h"
#include "broker/timer/timer.h"
#include "broker/timer/timer_int.h"
#include "broker/topic/topic_manager.h"
#include "message/recall_limit.h"
#include "model/mirrored.h"
#include "os/clock.h"
#include "os/thread.h"

#define RECALL_TAG "_RECALL_TAG_"

/* Contents of a recall handle, which producers get in the answer to a send. */
struct recall {
    struct str topic, broker, id;
    int64_t time_ms;           /* delivery time; -1: the handle has something else there */
    const int64_t *born_until; /* see recall_limit.h; NULL: it is a producer's recall */
};

/* Parses a recall handle: base64 of "v1 TOPIC BROKER TIME ID". */
static bool parse_handle(struct arena *arena, struct str handle, struct recall *out)
{
    struct buf plain = {0};
    struct str rest, item[5];
    char *text = NULL;
    size_t n = 0;
    if (handle.len && base64_url_decode(&plain, handle) && plain.len) {
        text = arena_alloc(arena, plain.len);
        if (text)
            memcpy(text, plain.data, plain.len);
    }
    rest = str_make(text, text ? plain.len : 0);
    buf_free(&plain);
    while (n < 5 && str_split(&rest, ' ', &item[n]))
        n++;
    if (n < 5 || !str_eqz(item[0], "v1") || item[4].len == 0)
        return false;
    *out = (struct recall){.topic = item[1], .broker = item[2], .id = item[4]};
    if (!str_to_i64(item[3], &out->time_ms))
        out->time_ms = -1;
    return true;
}

bool recall_handle_broker(struct arena *a, struct str handle, struct str *out)
{
    struct recall r;
    bool ok = parse_handle(a, handle, &r);
    *out = ok ? r.broker : STR_NULL;
    return ok;
}

/* Only the home of a mirrored topic can promise that a message is not delivered. A copy that takes messages of its own is
 * mirrored both ways. */
bool recall_check_region(const struct topic *t, struct refusal *no)
{
    enum mirror_role role = (enum mirror_role)atomic_load(&t->mirror_role);
    return mirror_delivers(role) || (role == MIRROR_COPY && atomic_load(&t->write_queues) > 0) ||
           refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
                  "recall failed, the primary region of topic %s is another one, or is being switched: recall it again",
                  t->name.ptr) ||
           owned_by(no, OWNER_OTHER_REGION);
}

static bool check_broker(struct broker *b, struct str topic, struct refusal *no)
{
    if (!b->conf->recallMessageEnable)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "recall failed, operation is forbidden: the broker has recallMessageEnable=false");
    if (broker_is_slave(b))
        return refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, "recall failed, broker service not available");
    bool writable = (b->conf->brokerPermission & PERM_WRITE) || b->conf->allowRecallWhenBrokerNotWriteable;
    if (clock_wall_ms() < b->conf->startAcceptSendRequestTimeStamp || !writable)
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "recall failed, broker service not available");
    const struct topic *t = topic_find(b->topics, topic);
    if (t == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "recall failed, the topic[%.*s] not exist", STR_ARG(topic));
    return recall_check_region(t, no);
}

/* Returns whether the message of a handle was stored here, under whichever name the broker had then. */
static bool has_message(const struct broker *b, const struct recall *r)
{
    enum { COPIES_MAX = 64 }; /* a long timer is stored again for each stage */
    int64_t offsets[COPIES_MAX], newest, out_ms;
    struct buf record = {0};
    struct msg_view v;
    bool found = false;
    size_t n = store_query(b->store, STR_LIT(TIMER_TOPIC), r->id, 0, INT64_MAX, offsets, COPIES_MAX, &newest, &newest);
    for (size_t i = 0; i < n && !found; i++) {
        buf_clear(&record);
        found = store_read(b->store, offsets[i], &record, &v) == READ_FOUND &&
                str_to_i64(msg_property(v.m.properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out_ms) &&
                out_ms == r->time_ms - 1;
    }
    buf_free(&record);
    return found;
}

static bool check_handle(const struct broker *b, struct str topic, const struct recall *r, struct refusal *no)
{
    int64_t left = r->time_ms - clock_wall_ms();
    if (!str_eq(r->topic, topic))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, topic not match");
    if (!str_eqz(r->broker, b->conf->brokerName) && !has_message(b, r))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, broker service not available");
    return (left > 0 && left < b->store_conf->timerMaxDelaySec * INT64_C(1000)) ||
           refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, timestamp invalid");
}

static void properties_of(struct buf *out, const struct recall *r, bool with_topic, struct str producer_group,
                          int64_t now)
{
    struct buf key = {0};
    if (with_topic) {
        buf_add_str(&key, r->topic);
        buf_add_byte(&key, '+');
    }
    buf_add_str(&key, r->id);
    msg_property_add(out, STR_LIT(MSG_PROP_TAGS), STR_LIT(RECALL_TAG));
    msg_property_add(out, STR_LIT(MSG_PROP_TIMER_DEL_UNIQKEY), buf_str(&key));
    msg_property_add(out, STR_LIT(MSG_PROP_UNIQ_KEY), r->id);
    msg_property_add_i64(out, STR_LIT(MSG_PROP_TIMER_DELIVER_MS), r->time_ms);
    msg_property_add_i64(out, STR_LIT(MSG_PROP_BORN_TIMESTAMP), now);
    if (r->born_until)
        msg_property_add_i64(out, STR_LIT(RECALL_PROP_BORN_UNTIL), *r->born_until);
    if (producer_group.len)
        msg_property_add(out, STR_LIT(MSG_PROP_PGROUP), producer_group);
    out->failed |= !buf_ok(&key);
    buf_free(&key);
}

static bool put_recall(struct broker *b, const struct caller *c, const struct recall *r, bool with_topic,
                       struct str producer_group, struct put_result *result)
{
    struct buf given = {0}, props = {0};
    struct topic *to;
    int64_t now = clock_wall_ms(), out_ms;
    properties_of(&given, r, with_topic, producer_group, now);
    struct msg m = {
        .topic = r->topic,
        .body = STR_LIT("0"),
        .properties = buf_str(&given),
        .born_time = now,
        .store_host = b->store_host,
    };
    m.born_host = caller_host(c);
    bool moved = buf_ok(&given) && timer_redirect(b, &m, &props, &to, &out_ms) == TIMER_MOVED && buf_ok(&props);
    bool stored = moved && broker_put(b, to, &m, result) == PUT_OK;
    buf_free(&given);
    buf_free(&props);
    return stored;
}

static bool is_in_time(const struct broker *b, const struct recall *r)
{
    int64_t step = timer_precision(b->timer), due = (r->time_ms + step - 1) / step * step;
    /* The wheel is ahead of the clock if that was set back by seconds, or if the former master's was ahead. */
    return clock_wall_ms() < due && b->timer->write_ms < due;
}

bool recall_await(const struct broker *b, int64_t end)
{
    int64_t until = clock_mono_ms() + b->store_conf->slaveTimeout;
    while (broker_safe_end(b) < end && clock_mono_ms() < until)
        thread_sleep_ms(1);
    return broker_safe_end(b) >= end;
}

static bool check_stored(const struct broker *b, const struct recall *r, const struct put_result *stored,
                         struct refusal *no)
{
    if (!is_in_time(b, r))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, timestamp invalid");
    return recall_await(b, stored->end_offset) ||
           refuse(no, REFUSED_SYSTEM_ERROR,
                  "recall failed, the replicas have not confirmed it: the message may be delivered; recall it again");
}

bool recall_store(struct broker *b, const struct caller *c, struct str topic, struct str id, int64_t out_ms,
                  int64_t born_until, int64_t *end)
{
    const struct recall r = {.topic = topic, .id = id, .time_ms = out_ms + 1, .born_until = &born_until};
    struct put_result stored;
    *end = 0;
    for (int with_topic = 0; with_topic < 2; with_topic++) {
        if (!put_recall(b, c, &r, with_topic, STR_NULL, &stored))
            return false;
        *end = stored.end_offset;
    }
    return is_in_time(b, &r);
}

bool message_recall(struct broker *b, const struct caller *c, const struct recall_args *args, struct arena *a,
                    struct str *id, struct refusal *no)
{
    struct recall r;
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, args->topic, no) || !check_broker(b, args->topic, no))
        return false;
    if (!parse_handle(a, args->handle, &r))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall handle is invalid");
    if (!check_handle(b, args->topic, &r, no))
        return false;
    *id = r.id;
    struct put_result stored;
    if (!put_recall(b, c, &r, false, args->producer_group, &stored) ||
        !put_recall(b, c, &r, true, args->producer_group, &stored))
        return refuse(no, REFUSED_SYSTEM_ERROR, "recall failed, execute error");
    /* A switch that has closed the topic meanwhile may not have seen the recall. */
    const struct topic *t = topic_find(b->topics, args->topic);
    return check_stored(b, &r, &stored, no) && (t == NULL || recall_check_region(t, no));
}
