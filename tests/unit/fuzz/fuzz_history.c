/* Packed minutes from another server: either refused, or added as they are. The first byte: 'r' for a record as it is sent, otherwise the
 * rest is what the record has inside, so that its CRC does not keep everything out. */
#include "base/codec/crc.h"
#include "base/codec/deflate.h"
#include "history/minute.h"
#include "must.h"
#include "sim/simdisk/fs_sim.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum history_join join(struct str key)
{
    (void)key;
    return HISTORY_MEAN;
}

static void make_record(struct str values, struct buf *out)
{
    buf_add_lit(out, MINUTE_MAGIC);
    buf_add_be64(out, 0); /* size and CRC */
    buf_add_be64(out, 90 * HISTORY_MINUTE_MS);
    buf_add_byte(out, 1);
    must(deflate_as(DEFLATE_ZLIB, 1, values, out));
    put_be32(out->data + 4, (uint32_t)out->len);
    put_be32(out->data + 8, crc32_ieee(out->data + 12, out->len - 12));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct history_conf conf = {.fs = fs_sim_fs(disk), .dir = "/h", .most_bytes = 1 << 24, .join = join};
    struct history *h;
    struct buf packed = {0};
    struct err err;
    int64_t last = -1, again = -1;
    if (size > 0 && data[0] == 'r')
        buf_add(&packed, data + 1, size - 1);
    else if (size > 0)
        make_record(str_make(data + 1, size - 1), &packed);
    must(history_open(&h, &conf, 0, &err) == 0);
    int r = history_take(h, buf_str(&packed), NULL, NULL, &last, &err);
    buf_clear(&packed);
    must(history_give(h, -1, &packed, &err) == 0);
    must(history_take(h, buf_str(&packed), NULL, NULL, &again, &err) == 0);
    must(r != 0 || again == last);
    buf_free(&packed);
    history_close(h);
    fs_sim_free(disk);
    return 0;
}
