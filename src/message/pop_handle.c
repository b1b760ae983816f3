/* Reads and writes handles of popped messages. */
#include "message/pop_handle.h"

static bool read_kind(struct str text, enum pop_kind *out)
{
    int32_t number;
    if (!str_to_i32(text, &number) || number < POP_NORMAL || number > POP_RETRY_V2)
        return false;
    *out = (enum pop_kind)number;
    return true;
}

bool pop_handle_parse(struct str text, struct pop_handle *out)
{
    struct str field[8];
    size_t n = 0;
    while (n < 8 && str_split(&text, ' ', &field[n]))
        n++;
    out->broker_name = n >= 6 ? field[5] : STR_NULL;
    if (n < 8 || !read_kind(field[4], &out->kind) || !str_to_i64(field[7], &out->offset) ||
        !str_to_i32(field[6], &out->queue_id))
        out->queue_id = -1;
    return n >= 6 && str_to_i64(field[0], &out->start_offset) && str_to_i64(field[1], &out->pop_time) &&
           str_to_i64(field[2], &out->invisible_ms) && str_to_i32(field[3], &out->revive_queue);
}

void pop_handle_write(struct buf *out, const struct pop_handle *h)
{
    const int64_t first[] = {h->start_offset, h->pop_time, h->invisible_ms, h->revive_queue, h->kind};
    for (size_t i = 0; i < sizeof first / sizeof first[0]; i++) {
        buf_add_i64(out, first[i]);
        buf_add_byte(out, ' ');
    }
    buf_add_str(out, h->broker_name);
    buf_add_byte(out, ' ');
    buf_add_i64(out, h->queue_id);
    buf_add_byte(out, ' ');
    buf_add_i64(out, h->offset);
}

bool pop_part_read(struct str text, enum pop_kind *kind, int32_t *queue_id, struct str *rest)
{
    struct str a, b;
    *rest = text;
    return str_split(rest, ' ', &a) && str_split(rest, ' ', &b) && read_kind(a, kind) && str_to_i32(b, queue_id);
}

bool pop_start_of(struct str starts, enum pop_kind kind, int32_t queue_id, int64_t *out)
{
    struct str one, rest;
    enum pop_kind k;
    int32_t q;
    while (str_split(&starts, ';', &one))
        if (pop_part_read(one, &k, &q, &rest) && k == kind && q == queue_id)
            return str_to_i64(rest, out);
    return false;
}
