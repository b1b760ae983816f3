/*
 * Copies of messages from another cluster: stored as they are there, with their properties, times and senders. They have
 * waited for their delivery time or the end of their transaction already, so their properties cause nothing here.
 */
#include "broker/send/send_int.h"

#include "broker/topic/topic_mirrored.h"
#include "message/multi_dispatch.h"

/* An acting slave has kept such messages for its master (loop/put_batch.c). The due queue takes them in any role. */
static bool is_for_due_queue(const struct topic *t, const struct send_copies_args *a)
{
    return a->queue_offset == COPY_ANYWHERE && topic_is_due_queue(t, a->queue_id) && !t->system && !t->retry && !t->dlq;
}

/* Returns why the topic's role allows no such copies; NULL: it does. Late ones go to the home, all others away from it. */
static const char *refuse_role(const struct topic *t, const struct send_copies_args *a)
{
    enum mirror_role role = (enum mirror_role)atomic_load(&t->mirror_role);
    if (role != MIRROR_NONE && role != MIRROR_COPY && a->epoch < atomic_load(&t->mirror_epoch))
        return "it has changed its primary region since the mirror last checked";
    if (a->queue_offset == COPY_ANYWHERE)
        return role >= MIRROR_CLOSED ? "this is not its primary region" : NULL;
    return role == MIRROR_NONE || mirror_gets_copies(role) ? NULL : "this is its primary region";
}

static struct topic *find_topic(struct broker_loop *bl, const struct send_copies_args *a, struct refusal *no)
{
    struct topic *t = broker_loop_topic(bl, a->topic);
    if (t && is_for_due_queue(t, a))
        return t;
    const char *why = t ? refuse_role(t, a) : NULL;
    if (t == NULL)
        refuse(no, REFUSED_TOPIC_NOT_EXIST, "topic %.*s does not exist", STR_ARG(a->topic));
    else if (t->system || (t->retry && a->queue_offset != COPY_ANYWHERE) || t->dlq || send_has_places(t))
        refuse(no, REFUSED_NO_PERMISSION,
               "topic %.*s takes no copies of messages: it is a system, retry, dead-letter or static topic, or has "
               "queues on several brokers",
               STR_ARG(a->topic));
    else if (why)
        refuse(no, REFUSED_NO_PERMISSION, "topic %.*s takes no copies of messages: %s", STR_ARG(a->topic), why);
    else
        return t;
    return NULL;
}

/* Counts the records; 0 if there are none, or if one is malformed. */
static size_t count_records(struct str records)
{
    struct msg_view v;
    size_t n = 0;
    for (; records.len; n++) {
        if (msg_decode((const uint8_t *)records.ptr, records.len, &v) != MSG_OK)
            return 0;
        records = str_skip(records, v.size);
    }
    return n;
}

bool send_copies(struct broker_loop *bl, const struct caller *c, const struct send_copies_args *a, struct send_op *op,
                 struct refusal *no)
{
    struct broker *b = bl->broker;
    int32_t queue_id = a->queue_id;
    net_assert_on_loop(bl->loop);
    /* A producer must not write to a standby, or choose offsets and store times. */
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no) || !send_may(c, a->topic, no))
        return false;
    struct topic *t = find_topic(bl, a, no);
    bool due = t && is_for_due_queue(t, a);
    if (t == NULL || (!due && !send_check_queue(t, c, 0, &queue_id, no)))
        return false;
    size_t n = count_records(a->records);
    if (n == 0 || a->queue_offset < COPY_ANYWHERE)
        return refuse(no, REFUSED_MESSAGE_ILLEGAL,
                      "the copies for topic %.*s are malformed or empty, or have properties of more than 32,767 bytes",
                      STR_ARG(a->topic));
    arena_reset(&bl->arena);
    struct cq *queue = due ? store_queue(b->store, t->name, topic_open_queue(b->topics, t->name, queue_id), true)
                           : topic_queue(b->topics, t, queue_id);
    struct store_msg *puts = arena_alloc(&bl->arena, n * sizeof *puts);
    if (queue == NULL || puts == NULL)
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for copies");
    struct str rest = a->records;
    for (size_t i = 0; i < n; i++) {
        struct msg_view v;
        msg_decode((const uint8_t *)rest.ptr, rest.len, &v);
        rest = str_skip(rest, v.size);
        if (v.m.sys_flag & MSG_FLAG_INNER_BATCH)
            return refuse(
                no, REFUSED_MESSAGE_ILLEGAL,
                "a copy for topic %.*s is a whole batch: the source has to run a release of Crocket that unpacks batches",
                STR_ARG(a->topic));
        /* Light message queues are not mirrored, and the store takes no message for them at a given offset. */
        if (a->queue_offset != COPY_ANYWHERE && msg_property(v.m.properties, STR_LIT(MSG_PROP_MULTI_DISPATCH)).ptr) {
            if (!send_drop_queues(bl, v.m.properties))
                return send_lacks_memory(no);
            v.m.properties = bl->scratch.len ? arena_str(&bl->arena, buf_str(&bl->scratch)) : STR_LIT("");
            if (str_is_null(v.m.properties))
                return send_lacks_memory(no);
        }
        if (!send_may_dispatch(b, c, t->name, v.m.properties, no))
            return false;
        puts[i] = (struct store_msg){.m = v.m, .queue = queue, .tags_code = msg_tags_code(v.m.properties)};
        puts[i].m.topic = t->name;
        puts[i].m.queue_id = queue_id;
        puts[i].m.store_host = b->store_host;
        puts[i].m.sys_flag = (v.m.sys_flag & MSG_COMPRESSION_BITS) | send_multi_tags(t);
    }
    if (!send_op_begin(bl, op, t, queue_id, &(struct send_seen){0}, no))
        return false;
    enum put_status status = a->queue_offset == COPY_ANYWHERE
                                 ? store_batch_add_many(bl->batch, puts, n, &op->put)
                                 : store_batch_add_at(bl->batch, puts, n, a->queue_offset, &op->put);
    return status == PUT_OK || put_refuse(b, status, no);
}
