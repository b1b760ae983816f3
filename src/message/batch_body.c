/*
 * An entry of a batch body, big-endian:
 *    0  u32  size of the entry; not read, as in Java: some clients leave out these four bytes
 *    4  u32  magic, 0
 *    8  u32  CRC, 0
 *   12  i32  flag
 *   16  i32  length of the body, body
 *   20  i16  length of the properties, properties (behind the body)
 */
#include "base/bytes.h"
#include "message/message.h"

bool msg_batch_next(struct str *rest, struct msg_batch_entry *out, bool *bad)
{
    *bad = false;
    if (rest->len == 0)
        return false;
    *bad = true;
    if (rest->len < MSG_BATCH_ENTRY_FIXED)
        return false;
    size_t body_len = get_be32(rest->ptr + 16), room = rest->len - MSG_BATCH_ENTRY_FIXED;
    if (body_len > room)
        return false;
    const char *tail = rest->ptr + 20 + body_len;
    size_t properties_len = get_be16(tail);
    if (properties_len > room - body_len || properties_len > MSG_PROPERTIES_MAX)
        return false;
    out->flag = (int32_t)get_be32(rest->ptr + 12);
    out->body = str_make(rest->ptr + 20, body_len);
    out->properties = str_make(tail + 2, properties_len);
    *rest = str_skip(*rest, MSG_BATCH_ENTRY_FIXED + body_len + properties_len);
    *bad = false;
    return true;
}

size_t msg_batch_begin(struct buf *out, int32_t flag, struct str body)
{
    size_t begin = out->len;
    uint8_t *at = buf_extend(out, MSG_BATCH_ENTRY_FIXED + body.len);
    if (at == NULL)
        return begin;
    put_be64(at + 4, 0);
    put_be32(at + 12, (uint32_t)flag);
    put_be32(at + 16, (uint32_t)body.len);
    if (body.len)
        memcpy(at + 20, body.ptr, body.len);
    return begin;
}

void msg_batch_end(struct buf *out, size_t begin)
{
    if (!buf_ok(out))
        return;
    uint8_t *at = out->data + begin;
    size_t size = out->len - begin, body_len = get_be32(at + 16);
    put_be32(at, (uint32_t)size);
    put_be16(at + 20 + body_len, (uint16_t)(size - MSG_BATCH_ENTRY_FIXED - body_len));
}

void msg_batch_add_stamped(struct buf *out, int32_t flag, struct str body, struct str properties, struct str stamp)
{
    size_t begin = msg_batch_begin(out, flag, body);
    buf_add_str(out, properties);
    buf_add_str(out, stamp);
    msg_batch_end(out, begin);
}

void msg_batch_add(struct buf *out, int32_t flag, struct str body, struct str properties)
{
    msg_batch_add_stamped(out, flag, body, properties, STR_NULL);
}
