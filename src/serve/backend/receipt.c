#include "serve/backend/receipt.h"

#include "model/times.h"
#include "os/clock.h"

enum { USUAL_LENGTH = 128 }; /* of a handle, with room to spare */

bool receipt_read(struct str text, struct str lite_topic, struct receipt *out)
{
    struct str rest = text, field[11];
    size_t n = 0;
    while (n < 11 && str_split(&rest, ' ', &field[n]))
        n++;
    out->physical_offset = -1;
    if (!pop_handle_parse(text, &out->pop) || out->pop.queue_id < 0 || !time_is_in_range(out->pop.pop_time) ||
        !time_is_in_range(out->pop.invisible_ms))
        return false;
    out->given_time = out->pop.pop_time;
    out->lite_topic = n >= 10 && field[9].len ? field[9] : lite_topic.len ? lite_topic : STR_NULL;
    if (n < 11 || out->pop.revive_queue != POP_ORDER_QUEUE || !str_to_i64(field[10], &out->renew_ms))
        out->renew_ms = 0;
    return n < 9 || str_to_i64(field[8], &out->physical_offset);
}

struct str receipt_write(struct arena *a, const struct receipt *r)
{
    struct buf text = {0};
    (void)buf_reserve(&text, USUAL_LENGTH);
    pop_handle_write(&text, &r->pop);
    buf_add_byte(&text, ' ');
    buf_add_i64(&text, r->physical_offset);
    if (r->lite_topic.len || r->renew_ms) {
        buf_add_byte(&text, ' ');
        buf_add_str(&text, r->lite_topic);
    }
    if (r->renew_ms) {
        buf_add_byte(&text, ' ');
        buf_add_i64(&text, r->renew_ms);
    }
    struct str s = buf_ok(&text) ? arena_str(a, buf_str(&text)) : STR_NULL;
    buf_free(&text);
    return s;
}

struct receipt receipt_copy(struct arena *a, const struct receipt *r)
{
    struct receipt copy = *r;
    copy.topic = arena_str(a, r->topic);
    copy.group = arena_str(a, r->group);
    copy.pop.broker_name = arena_str(a, r->pop.broker_name);
    copy.lite_topic = arena_str(a, r->lite_topic);
    return copy;
}

bool receipt_expired(const struct receipt *r)
{
    return clock_wall_ms() >= r->pop.pop_time + r->pop.invisible_ms;
}

void receipt_changed(struct receipt *r, const struct pop_ack_result *now)
{
    r->pop.start_offset = r->pop.offset;
    r->pop.pop_time = now->pop_time;
    r->pop.invisible_ms = now->invisible_ms;
    r->pop.revive_queue = now->revive_queue;
}

struct popped_message receipt_message(struct arena *a, const struct receipt *r)
{
    struct str topic = r->topic;
    struct buf name = {0};
    if (r->pop.kind != POP_NORMAL) {
        pop_retry_topic(&name, topic, r->group, r->pop.kind);
        topic = arena_str(a, buf_str(&name));
        buf_free(&name);
    }
    return (struct popped_message){
        .key =
            {
                .topic = topic,
                .group = r->group,
                .broker_name = r->pop.broker_name,
                .queue_id = r->pop.queue_id,
                .start_offset = r->pop.start_offset,
                .pop_time = r->pop.pop_time,
            },
        .revive_queue = r->pop.revive_queue,
        .invisible_ms = r->pop.invisible_ms,
        .offset = r->pop.offset,
        .lite_topic = r->lite_topic,
        .renew_ms = r->renew_ms,
    };
}
