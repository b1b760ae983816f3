/* Converts a message of apache.rocketmq.v2 to the properties that the broker stores, with the checks of RocketMQ's
 * proxy. */
#include "serve/grpc/face_int.h"

static bool add_transaction(const struct broker_conf *conf, const struct pb_system_properties *p, struct buf *out,
                            struct answer_status *s)
{
    if (p->message_type != PB_TYPE_TRANSACTION)
        return true;
    msg_property_add(out, STR_LIT(MSG_PROP_TRAN_MSG), STR_LIT("true"));
    const struct pb_time *recovery = p->orphaned_transaction_recovery_duration;
    if (recovery && recovery->seconds > conf->maxTransactionRecoverySecond)
        return status_set(s, PB_BAD_REQUEST, "the max transaction recovery time of message is too large, max is %lld",
                          (long long)conf->maxTransactionRecoverySecond);
    if (recovery)
        msg_property_add_i64(out, STR_LIT(MSG_PROP_CHECK_IMMUNITY), recovery->seconds);
    return true;
}

static void add_origin(const struct grpc_call *c, const struct pb_system_properties *p, struct buf *out)
{
    char peer[64];
    struct str host = p->born_host;
    if (str_blank(host))
        host = str_make(peer, net_address_format(c->peer, peer));
    msg_property_add(out, STR_LIT(MSG_PROP_BORN_HOST), host);
    if (p->born_timestamp)
        msg_property_add_i64(out, STR_LIT(MSG_PROP_BORN_TIMESTAMP), pb_time_ms(p->born_timestamp));
}

bool message_properties(const struct grpc_call *c, const struct pb_message *m, struct buf *out, struct answer_status *s)
{
    static const struct pb_system_properties none;
    const struct pb_system_properties *p = m->system_properties ? m->system_properties : &none;
    struct draft d = {backend_of(c), out};
    struct refusal no;
    for (size_t i = 0; i < m->user_properties.n; i++)
        if (!draft_property(&d, m->user_properties.at[i].key, m->user_properties.at[i].value, &no))
            return status_fault(s, &no);
    if (!draft_tag_and_keys(&d, p->tag, p->keys.at, p->keys.n, &no))
        return status_fault(s, &no);
    if (str_blank(p->message_id))
        return status_set(s, PB_ILLEGAL_MESSAGE_ID, "message id cannot be empty");
    msg_property_add(out, STR_LIT(MSG_PROP_UNIQ_KEY), p->message_id);
    if (!add_transaction(limits_of(c), p, out, s))
        return false;
    if (p->delivery_timestamp && !draft_delivery_time(&d, pb_time_ms(p->delivery_timestamp), &no))
        return status_fault(s, &no);
    /* This property names the producer group that is asked about an undecided transaction. SDKs have no groups, so the
     * topic is the name. */
    msg_property_add(out, STR_LIT(MSG_PROP_PGROUP), resource_name(c->arena, m->topic));
    if (!draft_message_group(&d, p->message_group, &no))
        return status_fault(s, &no);
    if (p->priority.has)
        msg_property_add_i64(out, STR_LIT(MSG_PROP_PRIORITY), p->priority.value);
    if (!str_is_null(p->lite_topic)) {
        if (!check_lite_topic(p->lite_topic, s))
            return false;
        msg_property_add(out, STR_LIT(MSG_PROP_LITE_TOPIC), p->lite_topic);
    }
    if (p->trace_context.len)
        msg_property_add(out, STR_LIT(MSG_PROP_TRACE_CONTEXT), p->trace_context);
    add_origin(c, p, out);
    return true;
}

enum pb_message_type message_type_of(const struct pb_system_properties *p)
{
    if (p == NULL)
        return PB_TYPE_NORMAL;
    return p->message_type == PB_TYPE_TRANSACTION ? PB_TYPE_TRANSACTION
           : p->delivery_timestamp                ? PB_TYPE_DELAY
           : p->message_group.len                 ? PB_TYPE_FIFO
           : p->priority.has                      ? PB_TYPE_PRIORITY
           : p->lite_topic.len                    ? PB_TYPE_LITE
                                                  : PB_TYPE_NORMAL;
}
