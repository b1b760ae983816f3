#include "sdk/producer/stream.h"

#include "base/codec/deflate.h"
#include "message/inner_batch.h"
#include "sdk/core/core.h"
#include "sdk/producer/pack.h"

enum { LEVEL = 1, PLAIN_US = 10 * 1000000 };

/* The last message of a pack may exceed PACK_BYTES_MAX, and each one has a head. */
static_assert(2 * PACK_BYTES_MAX <= INNER_COMPRESSED_MAX);

bool stream_takes_batches(const struct route_sending *topic, struct core *core)
{
    return topic->is_stream && core_now_us(core) >= topic->plain_until_us;
}

void stream_note_refusal(struct route_sending *topic, struct core *core)
{
    topic->plain_until_us = core_now_us(core) + PLAIN_US;
}

const char *stream_tag_of(const crocket_message *m)
{
    const char *tag = crocket_message_get(m, CROCKET_TAG);
    return tag ? tag : "";
}

bool stream_ends_before(const char **tag, size_t count, size_t worth, const crocket_message *m)
{
    if (strcmp(*tag, stream_tag_of(m)) == 0)
        return false;
    if (count < worth)
        *tag = NULL;
    return count >= worth;
}

/* compressType does not apply: its default is for old consumers, and the broker unpacks a batch for those. */
static void compress(struct pack_request *r)
{
    const bool has_zstd = deflate_can(DEFLATE_ZSTD);
    struct buf packed = {0};
    if (!deflate_as(has_zstd ? DEFLATE_ZSTD : DEFLATE_ZLIB, LEVEL, buf_str(&r->body), &packed) ||
        packed.len >= r->body.len) {
        buf_free(&packed);
        return;
    }
    buf_free(&r->body);
    r->body = packed;
    r->header.sys_flag |= MSG_FLAG_COMPRESSED | (has_zstd ? MSG_ZSTD : MSG_ZLIB) << 8;
}

/* A batch is sent as a single message, because brokers count the entries in the body of a batch request. */
void stream_make_batch(struct pack_request *r, const char *tag, size_t n)
{
    assert(n <= STREAM_MESSAGES_MAX && r->header.sys_flag == 0);
    if (*tag)
        msg_property_add(&r->properties, STR_LIT(MSG_PROP_TAGS), str_from(tag));
    msg_property_add_i64(&r->properties, STR_LIT(MSG_PROP_INNER_NUM), (int64_t)n);
    r->header.properties = buf_str(&r->properties);
    r->header.batch = false;
    r->header.sys_flag = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP;
    if (buf_ok(&r->body))
        compress(r);
}
