#include "message/resend.h"

#include "message/attempts.h"
#include "message/failure_reason.h"
#include "message/first_time.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "message/transaction.h"

static const char *const of_delivery[] = {
    MSG_PROP_WAIT,
    MSG_PROP_DELAY,
    MSG_PROP_START_DELIVER,
    MSG_PROP_TIMER_DELAY_SEC,
    MSG_PROP_TIMER_DELAY_MS,
    MSG_PROP_TIMER_DELIVER_MS,
    MSG_PROP_TIMER_OUT_MS,
    MSG_PROP_TIMER_ENQUEUE_MS,
    MSG_PROP_TIMER_DEQUEUE_MS,
    MSG_PROP_TIMER_ROLL_TIMES,
    MSG_PROP_TIMER_DEL_UNIQKEY,
    "TIMER_DELAY_LEVEL",
    MSG_PROP_TRAN_MSG,
    MSG_PROP_PGROUP,
    MSG_PROP_TRANSACTION_ID,
    MSG_PROP_CHECK_TIMES,
    MSG_PROP_CHECK_IMMUNITY,
    MSG_PROP_PREPARED_OFFSET,
    "TRAN_FIRST_STORE_TIME",
    TRANSACTION_LAST_CHECK,
    TRANSACTION_SERIAL,
    MSG_PROP_REAL_TOPIC,
    MSG_PROP_REAL_QID,
    MSG_PROP_POP_CK,
    "POP_CK_OFFSET",
    "CONSUME_START_TIME",
    "MIN_OFFSET",
    "MAX_OFFSET",
    MSG_PROP_INNER_NUM,
    MSG_PROP_INNER_BASE,
    MSG_PROP_MULTI_OFFSET,
    MSG_PROP_MIRRORED_TIME,
    MSG_PROP_CLUSTER,
    MSG_PROP_MSG_REGION,
    MSG_PROP_TRACE_ON,
    MSG_PROP_CRC32,
    NULL,
};

/* A dead letter needs these to return to its group. */
static const char *const of_retries[] = {
    MSG_PROP_RETRY_TOPIC,
    MSG_PROP_ORIGIN_MESSAGE_ID,
    MSG_PROP_FIRST_POP_TIME,
    "RECONSUME_TIME",
    "MAX_RECONSUME_TIMES",
    "ORIGIN_GROUP",
    MSG_PROP_DLQ_ORIGIN_TOPIC,
    MSG_PROP_DLQ_ORIGIN_MSG_ID,
    MSG_PROP_FAILURE_REASON,
    MSG_PROP_ATTEMPTS,
    NULL,
};

static bool is_among(const char *const *names, struct str name)
{
    while (*names && !str_eqz(name, *names))
        names++;
    return *names != NULL;
}

void msg_resend_properties(struct buf *out, const struct msg *m, struct str to_topic)
{
    bool stays_dead = topic_is_dead_letter(to_topic);
    /* A copy in another topic must not reach the light message queues of the original. That of a lite topic is added by
     * the broker. */
    bool dispatches =
        str_eq(m->topic, to_topic) && str_is_null(msg_property(m->properties, STR_LIT(MSG_PROP_LITE_TOPIC)));
    struct str rest = m->properties, name, value;
    while (msg_property_next(&rest, &name, &value))
        if (!is_among(of_delivery, name) && (stays_dead || !is_among(of_retries, name)) &&
            (dispatches || !str_eqz(name, MSG_PROP_MULTI_DISPATCH)))
            msg_property_add(out, name, value);
}
