/*
 * The parser of inner batches. An input is a byte that chooses the compression, a byte for INNER_NUM, and the body. What the
 * broker accepts must be readable, and each message must be an ordinary record with its own offset and an id.
 */
#include <stdlib.h>

#include "message/inner_batch.h"
#include "message/multi_dispatch.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { UNPACKED_MAX = 1 << 16, BASE = 1000 };

static void require(bool holds)
{
    if (!holds)
        abort();
}

static void check_message(const struct msg *m, int64_t offset)
{
    struct msg_view v;
    size_t size = msg_record_size(m);
    uint8_t *record = malloc(size);
    require(record != NULL);
    msg_encode(record, m);
    require(msg_decode(record, size, &v) == MSG_OK && msg_body_crc_ok(&v) && v.m.queue_offset == offset);
    require(!(v.m.sys_flag & (MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP)));
    require(str_is_null(msg_property(v.m.properties, STR_LIT(MSG_PROP_INNER_NUM))));
    require(str_is_null(msg_property(v.m.properties, STR_LIT(MSG_PROP_MULTI_DISPATCH))));
    free(record);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf of_batch = {0}, properties = {0};
    struct inner_batch b;
    struct msg m;
    size_t longest;
    if (size < 2)
        return 0;
    msg_property_add(&of_batch, STR_LIT(MSG_PROP_UNIQ_KEY), STR_LIT("batch"));
    msg_property_add(&of_batch, STR_LIT("common"), STR_LIT("yes"));
    msg_property_add_i64(&of_batch, STR_LIT(MSG_PROP_INNER_NUM), data[1]);
    const struct msg record = {
        .topic = STR_LIT("T"),
        .body = str_make(data + 2, size - 2),
        .properties = buf_str(&of_batch),
        .sys_flag = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP | (data[0] & 1) | (data[0] >> 1 & 7) << 8,
        .queue_offset = BASE,
    };
    enum inner_result result = inner_batch_open(&record, UNPACKED_MAX, &b);
    require(inner_batch_check(&record, UNPACKED_MAX, &longest) == result);
    require(b.count == (result == INNER_OK ? data[1] : 0));
    require(!(record.sys_flag & MSG_FLAG_COMPRESSED) || b.entries.len <= UNPACKED_MAX);
    for (int32_t i = 0; i < b.count; i++) {
        require(inner_batch_message(&b, &record, i, &properties, &m) && m.properties.len <= longest);
        require(!(m.sys_flag & MSG_COMPRESSION_BITS));
        require(longest > MSG_PROPERTIES_MAX || (msg_property(m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)).len &&
                                                 str_eqz(msg_property(m.properties, STR_LIT("common")), "yes")));
        check_message(&m, BASE + i);
    }
    require(inner_batch_as_one(&record, &properties, &m));
    check_message(&m, BASE);
    inner_batch_free(&b);
    buf_free(&properties);
    buf_free(&of_batch);
    return 0;
}
