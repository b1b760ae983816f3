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

void msg_batch_add_stamped(struct buf *out, int32_t flag, struct str body, struct str properties, struct str stamp)
{
    buf_add_be32(out, (uint32_t)(MSG_BATCH_ENTRY_FIXED + body.len + properties.len + stamp.len));
    buf_add_be32(out, 0);
    buf_add_be32(out, 0);
    buf_add_be32(out, (uint32_t)flag);
    buf_add_be32(out, (uint32_t)body.len);
    buf_add_str(out, body);
    buf_add_be16(out, (uint16_t)(properties.len + stamp.len));
    buf_add_str(out, properties);
    buf_add_str(out, stamp);
}

void msg_batch_add(struct buf *out, int32_t flag, struct str body, struct str properties)
{
    msg_batch_add_stamped(out, flag, body, properties, STR_NULL);
}
