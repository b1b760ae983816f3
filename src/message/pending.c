#include "message/pending.h"

#include "message/multi_dispatch.h"
#include "message/topic_names.h"

static int32_t number_in(const struct msg *m, const char *property)
{
    int32_t n;
    return str_to_i32(msg_property(m->properties, str_from(property)), &n) && n >= 0 ? n : -1;
}

static bool is_timed_copy(const struct msg *m)
{
    return number_in(m, MSG_PROP_REAL_QID) == PENDING_DUE_QUEUE && number_in(m, PENDING_PROP_QUEUE) >= 0;
}

int32_t pending_queue_of(const struct msg *m)
{
    return number_in(m, is_timed_copy(m) ? PENDING_PROP_QUEUE : MSG_PROP_REAL_QID);
}

/* Reads PENDING_PROP_RETRY. Returns whether it is about this retry, not an earlier one. */
static bool read_mark(const struct msg *m, int64_t *time_ms, struct str *topic)
{
    struct str retries, time;
    int32_t n;
    *topic = msg_property(m->properties, STR_LIT(PENDING_PROP_RETRY));
    return str_split(topic, ':', &retries) && str_split(topic, ':', &time) && str_to_i32(retries, &n) &&
           str_to_i64(time, time_ms) && *time_ms >= 0 && n == m->reconsume_times;
}

bool pending_is_copy(const struct msg *m)
{
    struct str topic;
    int64_t time_ms;
    return is_timed_copy(m) || (topic_is_derived(m->topic) && read_mark(m, &time_ms, &topic));
}

int64_t pending_retry_time(const struct msg *m)
{
    struct str topic;
    int64_t time_ms;
    return read_mark(m, &time_ms, &topic) ? time_ms : m->store_time;
}

struct str pending_topic_of(const struct msg *m, struct str group)
{
    struct str topic;
    int64_t time_ms;
    if (!topic_is_derived(m->topic))
        return m->topic;
    if (read_mark(m, &time_ms, &topic))
        return topic;
    if (group.len && (topic = pop_normal_topic(m->topic, group)).len < m->topic.len)
        return topic;
    topic = msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    return group.len ? pop_normal_topic(topic, group) : topic;
}

void pending_mark_retry(struct buf *properties, int32_t retries, int64_t time_ms, struct str topic)
{
    msg_properties_end(properties);
    buf_printf(properties, PENDING_PROP_RETRY "\1%d:%lld:%.*s\2", retries, (long long)time_ms, STR_ARG(topic));
}

void pending_unpack(struct buf *out, const struct msg *m)
{
    const struct str dropped[] = {STR_LIT(PENDING_PROP_QUEUE), STR_LIT(PENDING_PROP_DISPATCH),
                                  STR_LIT(MSG_PROP_REAL_QID), STR_LIT(MSG_PROP_MULTI_OFFSET)};
    struct str dispatch = msg_property(m->properties, STR_LIT(PENDING_PROP_DISPATCH));
    int32_t queue_id = pending_queue_of(m);
    msg_properties_without(out, msg_properties_own(m->properties), dropped, sizeof dropped / sizeof dropped[0]);
    msg_properties_end(out);
    if (queue_id >= 0)
        msg_property_add_i64(out, STR_LIT(MSG_PROP_REAL_QID), queue_id);
    if (dispatch.len && is_timed_copy(m))
        msg_property_add(out, STR_LIT(MSG_PROP_MULTI_DISPATCH), dispatch);
}

void pending_add_record(struct buf *records, const struct msg *m)
{
    uint8_t *at = buf_extend(records, msg_record_size(m));
    if (at == NULL)
        return;
    msg_encode(at, m);
    msg_patch(at, m->queue_offset, m->physical_offset, m->store_time);
}
