/*
 * Converts stored messages to messages of apache.rocketmq.v2. Tags, keys, delays and others are properties of a stored
 * message, but fields in gRPC: look_at_properties collects them in one pass over the properties. The remaining ones, which are not
 * reserved, become user properties. Compressed bodies are uncompressed. If that fails, the body is delivered unchanged
 * and marked as gzip.
 */
#include "serve/grpc/face_int.h"

#include "base/codec/crc.h"
#include "serve/backend/delivery.h"

static void take_keys(struct arena *a, struct str keys, struct pb_system_properties *out)
{
    struct str rest = keys, key;
    size_t n = 0;
    while (str_split(&rest, ' ', &key))
        n++;
    struct str *all = n ? arena_alloc(a, n * sizeof *all) : NULL;
    rest = keys;
    n = 0;
    while (all && str_split(&rest, ' ', &key))
        all[n++] = key;
    out->keys.n = n;
    out->keys.at = all;
}

static struct str body_of(struct arena *a, const struct msg *m, int32_t *encoding)
{
    struct str body = delivery_body(a, m);
    *encoding = str_is_null(body) ? PB_GZIP : PB_IDENTITY;
    return str_is_null(body) ? m->body : body;
}

/* MD5, as from RocketMQ's proxy, takes a seventh of a delivery. CRC32 costs next to nothing, but the protocol does not say how
 * its digits are written, and a consumer discards a message whose digest it writes otherwise. Java's SDK omits leading zeros
 * and Python's keeps them, so a CRC32 that has one is never sent. */
static const struct pb_digest *digest_of(struct arena *a, struct str body, bool takes_crc32)
{
    enum { CRC_TEXT = 8 };
    struct pb_digest *d = arena_alloc(a, sizeof *d + MD5_TEXT);
    if (d == NULL)
        return NULL;
    char *text = (char *)(d + 1);
    uint32_t crc = takes_crc32 ? crc32_ieee(body.ptr, body.len) : 0;
    if (crc >> 28 == 0) {
        *d = (struct pb_digest){PB_DIGEST_MD5, str_make(text, MD5_TEXT)};
        return body_md5(body, text) ? d : NULL;
    }
    for (size_t i = CRC_TEXT; i-- > 0; crc >>= 4)
        text[i] = "0123456789ABCDEF"[crc & 15];
    *d = (struct pb_digest){PB_DIGEST_CRC32, str_make(text, CRC_TEXT)};
    return d;
}

static struct str host_of(struct arena *a, const struct msg_host *h)
{
    char *text = arena_alloc(a, 64);
    return text ? str_make(text, msg_host_format(h, text)) : STR_NULL;
}

/* Properties of a message, found in one pass. */
struct message_properties {
    struct str tags, keys, id, transaction, delay, timer, timer_s, timer_ms, group, priority, lite, trace, born_host,
        dead_topic, dead_id;
    struct pb_pair *of_user;
    size_t user_count;
};

/* The list doubles when its length is a power of two. Returns false if out of memory. */
static bool add_user_property(struct arena *a, struct pb_pair **all, size_t *n, struct pb_pair one)
{
    if ((*n & (*n - 1)) == 0) {
        struct pb_pair *more = arena_alloc(a, (*n ? 2 * *n : 1) * sizeof *more);
        if (more == NULL)
            return false;
        *all = *n ? memcpy(more, *all, *n * sizeof *more) : more;
    }
    (*all)[(*n)++] = one;
    return true;
}

static bool look_at_properties(struct arena *a, struct str properties, struct message_properties *f)
{
    const struct {
        struct str name;
        struct str *to;
    } wanted[] = {
        {STR_LIT(MSG_PROP_TAGS), &f->tags},
        {STR_LIT(MSG_PROP_KEYS), &f->keys},
        {STR_LIT(MSG_PROP_UNIQ_KEY), &f->id},
        {STR_LIT(MSG_PROP_TRAN_MSG), &f->transaction},
        {STR_LIT(MSG_PROP_DELAY), &f->delay},
        {STR_LIT(MSG_PROP_TIMER_DELIVER_MS), &f->timer},
        {STR_LIT(MSG_PROP_TIMER_DELAY_SEC), &f->timer_s},
        {STR_LIT(MSG_PROP_TIMER_DELAY_MS), &f->timer_ms},
        {STR_LIT(MSG_PROP_SHARDING_KEY), &f->group},
        {STR_LIT(MSG_PROP_PRIORITY), &f->priority},
        {STR_LIT(MSG_PROP_LITE_TOPIC), &f->lite},
        {STR_LIT(MSG_PROP_TRACE_CONTEXT), &f->trace},
        {STR_LIT(MSG_PROP_BORN_HOST), &f->born_host},
        {STR_LIT(MSG_PROP_DLQ_ORIGIN_TOPIC), &f->dead_topic},
        {STR_LIT(MSG_PROP_DLQ_ORIGIN_MSG_ID), &f->dead_id},
    };
    struct str name, value;
    while (msg_property_next(&properties, &name, &value)) {
        for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
            if (str_eq(name, wanted[i].name)) {
                *wanted[i].to = value;
                break;
            }
        if (!msg_property_has_meaning(name) &&
            !add_user_property(a, &f->of_user, &f->user_count, (struct pb_pair){name, value}))
            return false;
    }
    return true;
}

static enum pb_message_type type_of(const struct message_properties *f)
{
    return str_ieq(f->transaction, STR_LIT("true"))                            ? PB_TYPE_TRANSACTION
           : f->delay.ptr || f->timer.ptr || f->timer_s.ptr || f->timer_ms.ptr ? PB_TYPE_DELAY
           : f->group.ptr                                                      ? PB_TYPE_FIFO
           : f->priority.ptr                                                   ? PB_TYPE_PRIORITY
           : f->lite.ptr                                                       ? PB_TYPE_LITE
                                                                               : PB_TYPE_NORMAL;
}

const struct pb_message *message_out(struct arena *a, const struct msg_view *v, const struct message_delivery *d)
{
    struct {
        struct pb_message message;
        struct pb_resource topic;
        struct pb_system_properties p;
        struct pb_dead_letter_queue dead;
        char id[MSG_ID_MAX];
    } *out = arena_calloc(a, sizeof *out);
    const struct msg *m = &v->m;
    struct message_properties f = {0};
    int64_t number;
    if (out == NULL || !look_at_properties(a, m->properties, &f))
        return NULL;
    struct pb_system_properties *p = &out->p;
    out->topic = (struct pb_resource){d->space, d->topic};
    out->message.topic = &out->topic;
    out->message.system_properties = p;
    out->message.body = body_of(a, m, &p->body_encoding);
    out->message.user_properties.n = f.user_count;
    out->message.user_properties.at = f.of_user;
    p->tag = f.tags;
    take_keys(a, f.keys, p);
    p->message_id = f.id.len ? f.id : str_make(out->id, msg_id_format(out->id, &m->store_host, m->physical_offset));
    p->body_digest = digest_of(a, out->message.body, d->takes_crc32);
    p->message_type = type_of(&f);
    p->born_timestamp = pb_time_new(a, m->born_time);
    p->born_host = f.born_host.len ? f.born_host : host_of(a, &m->born_host);
    p->store_timestamp = pb_time_new(a, m->store_time);
    p->store_host = host_of(a, &m->store_host);
    if (f.timer.ptr && str_to_i64(f.timer, &number))
        p->delivery_timestamp = pb_time_new(a, number);
    p->receipt_handle = d->handle;
    p->queue_id = m->queue_id;
    p->queue_offset = (struct pb_number){true, d->offset};
    p->delivery_attempt = (struct pb_number){true, d->attempt};
    p->message_group = f.group;
    p->trace_context = f.trace;
    p->lite_topic = f.lite;
    if (f.priority.ptr && str_to_i64(f.priority, &number))
        p->priority = (struct pb_number){true, number};
    if (f.dead_topic.ptr && f.dead_id.ptr) {
        out->dead = (struct pb_dead_letter_queue){f.dead_topic, f.dead_id};
        p->dead_letter_queue = &out->dead;
    }
    return &out->message;
}
