#include "broker/pop/retry_copy.h"

#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"

struct cq *retry_queue_of(struct broker *b, struct str group, struct str topic, bool pops)
{
    char text[RETRY_TOPIC_SIZE];
    enum pop_kind kind = !pops ? POP_NORMAL : b->conf->enableRetryTopicV2 ? POP_RETRY_V2 : POP_RETRY_V1;
    struct str name = retry_topic_name(text, group, topic, kind);
    struct topic *t = topic_ensure(b->topics, name, 1, PERM_READ | PERM_WRITE, 0, &(struct err){0});
    struct cq *q = t ? topic_queue(b->topics, t, 0) : NULL;
    if (q && offset_query(b->offsets, group, name, 0) < 0)
        offset_commit(b->offsets, group, name, 0, cq_min(q));
    return q;
}

enum put_status retry_copy_add(struct broker *b, struct put_batch *batch, const struct msg *m, struct str origin,
                               struct cq *to)
{
    static const struct str dropped[] = {STR_LIT(MSG_PROP_RETRY_TOPIC), STR_LIT(MSG_PROP_DELAY), STR_LIT(MSG_PROP_WAIT),
                                         STR_LIT(MSG_PROP_MULTI_DISPATCH), STR_LIT(MSG_PROP_MULTI_OFFSET)};
    struct store_msg put = {*m, to, msg_tags_code(m->properties), .accepted = true};
    struct buf properties = {0};
    msg_properties_without(&properties, m->properties, dropped, sizeof dropped / sizeof dropped[0]);
    size_t own = properties.len;
    if (origin.len)
        msg_property_add(&properties, STR_LIT(MSG_PROP_RETRY_TOPIC), origin);
    put.m.topic = cq_topic(to);
    put.m.queue_id = cq_id(to);
    put.m.properties = buf_str(&properties);
    put.m.store_host = b->store_host;
    put.m.prepared_transaction_offset = 0;
    enum put_status status = buf_ok(&properties) ? put_batch_add(batch, &put, NULL) : PUT_UNKNOWN_ERROR;
    put.m.properties.len = own < m->properties.len ? own : m->properties.len;
    if (status == PUT_PROPERTIES_SIZE_EXCEEDED) /* it then comes under the name of the retry topic */
        status = put_batch_add(batch, &put, NULL);
    buf_free(&properties);
    return status;
}
