/* Reads and writes handles of popped messages, and the names of retry topics for pops. */
#include "message/pop_handle.h"

#include <stdio.h>

#define RETRY "%RETRY%"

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

enum pop_kind pop_kind_of(struct str topic)
{
    if (!str_starts(topic, STR_LIT(RETRY)))
        return POP_NORMAL;
    return memchr(topic.ptr, '+', topic.len) ? POP_RETRY_V2 : POP_RETRY_V1;
}

void pop_retry_topic(struct buf *out, struct str topic, struct str group, enum pop_kind kind)
{
    buf_add_lit(out, RETRY);
    buf_add_str(out, group);
    buf_add_byte(out, kind == POP_RETRY_V2 ? '+' : '_');
    buf_add_str(out, topic);
}

struct str retry_topic_name(char out[RETRY_TOPIC_SIZE], struct str group, struct str topic, enum pop_kind kind)
{
    static const char *const joints[] = {[POP_NORMAL] = "", [POP_RETRY_V1] = "_", [POP_RETRY_V2] = "+"};
    struct str popped = kind == POP_NORMAL ? STR_LIT("") : topic;
    snprintf(out, RETRY_TOPIC_SIZE, "%s%.*s%s%.*s", RETRY, STR_ARG(group), joints[kind], STR_ARG(popped));
    return str_from(out);
}

struct str dead_letter_topic_name(char out[RETRY_TOPIC_SIZE], struct str group)
{
    snprintf(out, RETRY_TOPIC_SIZE, "%%DLQ%%%.*s", STR_ARG(group));
    return str_from(out);
}

struct str pop_normal_topic(struct str topic, struct str group)
{
    if (!str_starts(topic, STR_LIT(RETRY)))
        return topic;
    struct str rest = str_skip(topic, sizeof RETRY - 1);
    if (!str_starts(rest, group) || rest.len == group.len)
        return topic;
    rest = str_skip(rest, group.len);
    return rest.ptr[0] == '+' || rest.ptr[0] == '_' ? str_skip(rest, 1) : topic;
}
