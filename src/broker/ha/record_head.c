#include "broker/ha/record_head.h"

#include "base/bytes.h"
#include "base/codec/crc.h"
#include "os/mapping.h"
#include "store/replica.h"
#include <errno.h>
#include <inttypes.h>

enum { HEAD = RECORD_HEAD_SIZE, WINDOW = 16384 };

/* Replaces the contents of `out` with the log from `from` to `to`. */
static int read_log(struct store *s, int64_t from, int64_t to, struct buf *out, struct err *err)
{
    buf_clear(out);
    for (struct store_range r; from < to;) {
        if (store_copy(s, from, (uint32_t)(to - from), true, &r) != COPY_FOUND)
            return err_set(err, EIO, "cannot open the log at offset %" PRId64, from);
        bool copied = mapping_copy(out, r.map, r.len);
        from += r.len;
        store_range_release(&r);
        if (!copied)
            return err_set(err, EIO, "cannot read the log before offset %" PRId64, from);
    }
    return 0;
}

static int64_t checksum_of(const uint8_t head[HEAD], int64_t offset)
{
    uint32_t magic = get_be32(head + MSG_POS_MAGIC);
    if ((magic != MSG_MAGIC_V1 && magic != MSG_MAGIC_V2) ||
        get_be64(head + MSG_POS_PHYSICAL_OFFSET) != (uint64_t)offset)
        return RECORD_HEAD_NONE;
    if (get_be32(head + MSG_POS_SYS_FLAG) == MSG_FLAG_TRANSACTION_ROLLBACK &&
        get_be64(head + MSG_POS_STORE_TIME_V4) == 0)
        return RECORD_HEAD_FILLER;
    return crc32_message(head, HEAD);
}

int record_head_at(struct store *s, struct record_head *h, struct err *err)
{
    struct buf head = {0};
    h->checksum = RECORD_HEAD_NONE;
    if (h->offset < store_log_begin(s) || h->offset > store_log_end(s) - HEAD)
        return 0;
    int r = read_log(s, h->offset, h->offset + HEAD, &head, err);
    if ((r || checksum_of(head.data, h->offset) == RECORD_HEAD_NONE) && store_repair_record(s, h->offset))
        r = read_log(s, h->offset, h->offset + HEAD, &head, err);
    if (r == 0)
        h->checksum = checksum_of(head.data, h->offset);
    buf_free(&head);
    return r;
}

bool record_head_matches(struct record_head h, int64_t checksum)
{
    bool same = checksum == h.checksum || checksum == RECORD_HEAD_FILLER;
    for (size_t bit = 0; bit < 8 * sizeof h.bytes && !same; bit++) {
        h.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        same = crc32_message(h.bytes, HEAD) == checksum;
        h.bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    return same;
}

/* Returns 1 if the record is intact, 0 if it is not, or -1. */
static int check_record(struct store *s, int64_t from, int64_t to, struct err *err)
{
    struct buf record = {0};
    struct msg_view v;
    int r = read_log(s, from, to, &record, err);
    if (r == 0)
        r = msg_decode(record.data, record.len, &v) == MSG_OK && store_crc_ok(s, &v);
    buf_free(&record);
    return r;
}

/* Searches backwards in a window that begins at the log offset `from`. Returns 1 if it has set *h, else 0 or -1. */
static int search(struct store *s, const struct buf *window, int64_t from, int64_t end, struct record_head *h,
                  struct err *err)
{
    int r = 0;
    for (int64_t i = (int64_t)window->len - HEAD; i >= 0 && r == 0; i--) {
        const struct record_head found = {from + i, checksum_of(window->data + i, from + i)};
        int64_t size = get_be32(window->data + i);
        if (found.checksum >= 0 && size >= HEAD && found.offset + size <= end)
            r = check_record(s, found.offset, found.offset + size, err);
        if (r > 0) {
            *h = found;
            memcpy(h->bytes, window->data + i, HEAD);
        }
    }
    return r;
}

/* No record points to the one before it, but each contains its own log offset. */
int record_head_before(struct store *s, int64_t end, struct record_head *h, struct err *err)
{
    struct buf window = {0};
    int64_t begin = store_log_begin(s);
    int r = 0;
    *h = (struct record_head){-1, RECORD_HEAD_NONE};
    for (int64_t to = end; to - begin >= HEAD && r == 0; to -= WINDOW - HEAD) {
        int64_t from = to - begin > WINDOW ? to - WINDOW : begin;
        r = read_log(s, from, to, &window, err) ? -1 : search(s, &window, from, end, h, err);
    }
    buf_free(&window);
    return r < 0 ? -1 : 0;
}
