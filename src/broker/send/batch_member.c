#include "broker/send/batch_member.h"

#include "store/read/open_batches.h"
#include <stdio.h>

struct str batch_member_at(char id[BATCH_MEMBER_ID_SIZE], int64_t queue_offset)
{
    return str_make(id, (size_t)snprintf(id, BATCH_MEMBER_ID_SIZE, "@%lld", (long long)queue_offset));
}

/* Returns the index of the only message with this id; -1: there is none. */
static int32_t index_of(const struct inner_batch *b, const struct msg *record, struct str id, struct buf *properties)
{
    int64_t offset;
    int32_t found = -1;
    struct msg m;
    if (str_starts(id, STR_LIT("@")) && str_to_i64(str_skip(id, 1), &offset)) {
        bool is_inside =
            record->queue_offset >= 0 && offset >= record->queue_offset && offset - record->queue_offset < b->count;
        return is_inside ? (int32_t)(offset - record->queue_offset) : -1;
    }
    for (int32_t i = 0; id.len && i < b->count; i++) {
        if (!inner_batch_message(b, record, i, properties, &m))
            return -1;
        if (!str_eq(id, msg_property(m.properties, STR_LIT(MSG_PROP_UNIQ_KEY))))
            continue;
        if (found >= 0)
            return -1;
        found = i;
    }
    return found;
}

static bool encode_member(const struct inner_batch *b, const struct msg *record, struct str id, struct buf *out,
                          struct refusal *no)
{
    struct buf properties = {0};
    struct msg m;
    uint8_t *at = NULL;
    int32_t index = b->count > 1 ? index_of(b, record, id, &properties) : 0;
    if (index >= 0 && (b->count ? inner_batch_message(b, record, index, &properties, &m)
                                : inner_batch_as_one(record, &properties, &m)))
        at = buf_extend(out, msg_record_size(&m));
    if (at)
        msg_encode(at, &m);
    buf_free(&properties);
    if (index < 0)
        return refuse(no, id.len ? REFUSED_SYSTEM_ERROR : BATCH_MEMBER_UNNAMED,
                      "the id names no single message of the batch at log offset %lld",
                      (long long)record->physical_offset);
    return at || refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a message of a batch");
}

bool batch_member_pick(struct store *s, struct str id, struct buf *record, struct msg_view *v, struct refusal *no)
{
    struct buf one = {0};
    bool is_damaged;
    if (!(v->m.sys_flag & MSG_FLAG_INNER_BATCH))
        return true;
    const struct inner_batch *b = open_batch_get(s, v, &is_damaged);
    if (b == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "the batch at log offset %lld cannot be unpacked now; try again",
                      (long long)v->m.physical_offset);
    bool ok = encode_member(b, &v->m, id, &one, no);
    open_batch_release(b);
    if (!ok) {
        buf_free(&one);
        return false;
    }
    buf_free(record);
    *record = one;
    return msg_decode(record->data, record->len, v) == MSG_OK ||
           refuse(no, REFUSED_SYSTEM_ERROR, "a message of a batch cannot be encoded");
}
