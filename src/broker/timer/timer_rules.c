/* Decides which messages wait for a delivery time, and until when. */
#include "broker/timer/timer.h"

#include "base/codec/base64.h"
#include "broker/timer/timer_int.h"
#include "broker/topic/topic_manager.h"
#include "model/refusal.h"
#include "os/clock.h"
#include "os/host.h"
#include <inttypes.h>

/* Reads the delivery time from the properties. Returns 1 if there is one, 0 if not, -1 if it is not a number. If a
 * message has several of the properties below, the first in this order counts. */
static int asked(const struct broker *b, struct str properties, int64_t now, int64_t *deliver_ms)
{
    static const struct {
        struct str name;
        int64_t unit; /* number of ms in one unit of the delay; 0: the value is not a delay but a time */
    } ways[] = {
        {{MSG_PROP_TIMER_DELAY_SEC, sizeof MSG_PROP_TIMER_DELAY_SEC - 1}, 1000},
        {{MSG_PROP_TIMER_DELAY_MS, sizeof MSG_PROP_TIMER_DELAY_MS - 1}, 1},
        {{MSG_PROP_TIMER_DELIVER_MS, sizeof MSG_PROP_TIMER_DELIVER_MS - 1}, 0},
        {{MSG_PROP_START_DELIVER, sizeof MSG_PROP_START_DELIVER - 1}, 0}, /* only with enableStartDeliverTime */
    };
    size_t n = sizeof ways / sizeof ways[0] - !b->store_conf->enableStartDeliverTime;
    for (size_t i = 0; i < n; i++) {
        struct str text = msg_property(properties, ways[i].name);
        int64_t number;
        if (str_is_null(text))
            continue;
        if (!str_to_i64(text, &number))
            return -1;
        if (ways[i].unit == 0)
            *deliver_ms = number;
        else if (__builtin_mul_overflow(number, ways[i].unit, &number) ||
                 __builtin_add_overflow(number, now, deliver_ms))
            return -1;
        return 1;
    }
    return 0;
}

/* Returns whether to refuse a message because too many others have the same delivery time. Between the limit and twice
 * the limit, messages are refused at random: the more there are, the more often. */
static bool is_congested(const struct broker *b, int64_t out_ms)
{
    int64_t limit = b->store_conf->timerCongestNumEachSlot, n = timer_waiting_at(b->timer, out_ms);
    uint32_t dice;
    if (n <= limit)
        return false;
    if (n >= 2 * limit)
        return true;
    host_random(&dice, sizeof dice);
    return dice % limit < n - limit;
}

static void new_properties(struct buf *props, const struct msg *m, int64_t out_ms, int64_t stage_ms)
{
    static const struct str replaced[] = {
        {MSG_PROP_REAL_TOPIC, sizeof MSG_PROP_REAL_TOPIC - 1},
        {MSG_PROP_REAL_QID, sizeof MSG_PROP_REAL_QID - 1},
        {TIMER_PROP_STAGE, sizeof TIMER_PROP_STAGE - 1},
        {TIMER_PROP_REPLACES, sizeof TIMER_PROP_REPLACES - 1},
    };
    msg_properties_without(props, m->properties, replaced, sizeof replaced / sizeof replaced[0]);
    msg_property_add_i64(props, STR_LIT(MSG_PROP_TIMER_OUT_MS), out_ms);
    if (stage_ms)
        msg_property_add_i64(props, STR_LIT(TIMER_PROP_STAGE), stage_ms);
    msg_property_add(props, STR_LIT(MSG_PROP_REAL_TOPIC), m->topic);
    msg_property_add_i64(props, STR_LIT(MSG_PROP_REAL_QID), m->queue_id);
}

/* The messages of a slot are delivered when the next slot begins. A delivery time at the beginning of a slot therefore
 * belongs to the slot before. */
int64_t timer_slot(const struct timer *t, int64_t deliver_ms)
{
    int32_t step = timer_precision(t);
    return deliver_ms - (deliver_ms % step ? deliver_ms % step : step);
}

enum timer_verdict timer_redirect(struct broker *b, struct msg *m, struct buf *props, struct topic **to,
                                  int64_t *out_ms)
{
    int transaction = m->sys_flag & MSG_FLAG_TRANSACTION_MASK;
    int64_t now = clock_wall_ms(), deliver_ms;
    /* A message with TIMER_OUT_MS has already been in the wheel and is being delivered now. */
    if ((transaction != 0 && transaction != MSG_FLAG_TRANSACTION_COMMIT) || str_eqz(m->topic, TIMER_TOPIC) ||
        !str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS))))
        return TIMER_NONE;
    int found = asked(b, m->properties, now, &deliver_ms);
    if (found == 0)
        return TIMER_NONE;
    if (b->timer == NULL)
        return TIMER_DISABLED;
    if (found < 0)
        return TIMER_ILLEGAL;
    if (deliver_ms <= now)
        return str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_DEL_UNIQKEY))) ? TIMER_NONE
                                                                                             : TIMER_ILLEGAL;
    if (deliver_ms - now > b->store_conf->timerMaxDelaySec * INT64_C(1000))
        return TIMER_ILLEGAL;
    deliver_ms = timer_slot(b->timer, deliver_ms);
    if (is_congested(b, deliver_ms))
        return TIMER_FLOW_CONTROL;
    struct topic *t = topic_find(b->topics, STR_LIT(TIMER_TOPIC));
    if (t == NULL)
        return TIMER_DISABLED;
    new_properties(props, m, deliver_ms, timer_first_stage(b->timer, now, deliver_ms));
    m->properties = buf_str(props);
    m->topic = t->name;
    m->queue_id = 0;
    *to = t;
    *out_ms = deliver_ms;
    return TIMER_MOVED;
}

struct topic *timer_redirect_at(struct broker *b, struct msg *m, struct buf *props, int64_t out_ms)
{
    const struct str of_other_wheel[] = {STR_LIT(MSG_PROP_TIMER_OUT_MS), STR_LIT(MSG_PROP_TIMER_ROLL_TIMES),
                                         STR_LIT(MSG_PROP_TIMER_ENQUEUE_MS), STR_LIT(MSG_PROP_TIMER_DEQUEUE_MS)};
    struct topic *t = topic_find(b->topics, STR_LIT(TIMER_TOPIC));
    struct buf rest = {0};
    int64_t now = clock_wall_ms();
    if (t == NULL)
        return NULL;
    msg_properties_without(&rest, m->properties, of_other_wheel, sizeof of_other_wheel / sizeof of_other_wheel[0]);
    m->properties = buf_str(&rest);
    new_properties(props, m, out_ms, out_ms > now ? timer_first_stage(b->timer, now, out_ms) : 0);
    props->failed |= !buf_ok(&rest);
    buf_free(&rest);
    m->properties = buf_str(props);
    m->topic = t->name;
    m->queue_id = 0;
    return t;
}

bool timer_refuse(const struct broker *b, enum timer_verdict v, struct refusal *no)
{
    int64_t limit = b->store_conf->timerCongestNumEachSlot;
    if (v == TIMER_ILLEGAL)
        return refuse(no, REFUSED_MESSAGE_ILLEGAL,
                      "timer message illegal, the delay time should not be bigger than the max delay %" PRId64
                      "ms; or if set del msg, the delay time should be bigger than the current time",
                      b->store_conf->timerMaxDelaySec * INT64_C(1000));
    if (v == TIMER_FLOW_CONTROL)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "timer message is under flow control, max num limit is %" PRId64
                      " or the current value is greater than %" PRId64 " and less than %" PRId64
                      ", trigger random flow control",
                      2 * limit, limit, 2 * limit);
    return refuse(no, REFUSED_SYSTEM_ERROR, "accurate timer message is not enabled, timerWheelEnable is %s",
                  b->store_conf->timerWheelEnable ? "true" : "false");
}

void timer_recall_handle(struct buf *out, const struct broker *b, struct str topic, int64_t out_ms, struct str id)
{
    struct buf plain = {0};
    /* The handle has the slot's time + 1, because a recall rounds it down like any delivery time. */
    buf_printf(&plain, "v1 %.*s %s %" PRId64 " %.*s", STR_ARG(topic), b->conf->brokerName, out_ms + 1, STR_ARG(id));
    if (buf_ok(&plain))
        base64_url_add(out, buf_str(&plain));
    buf_free(&plain);
}
