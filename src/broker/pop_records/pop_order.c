/*
 * State of ordered pops. The group's offset stays at the first unacknowledged message of the last pop. An
 * acknowledgement with another pop time belongs to an earlier pop and is stale. Each redelivery of a message counts as
 * a retry, unless the consumer repeats the same pop or has postponed the message itself.
 */
#include "broker/pop_records/pop_order.h"

#include "broker/pop_records/popped_message.h"
#include "message/failure_reason.h"
#include "model/delivery.h"
#include "os/clock.h"
#include <stdlib.h>

/* A renewal that gains less is left out, which keeps the grant records of a fast consumer short. */
enum { RENEWAL_GAIN_MS = 1000 };
enum { TAKEN_AGAIN_MS = 10000 }; /* time within which a running consumer pops a message that is visible again */

void pop_order_clear(struct pop_order *o)
{
    for (uint32_t i = 0; o->failure && i < o->count; i++)
        free(o->failure[i]);
    free(o->failure);
    free(o->attempt);
    free(o->offset);
    *o = (struct pop_order){0};
}

/* Allocates the arrays, with zeros. */
static bool make_arrays(struct pop_order *o, size_t count)
{
    o->offset = calloc(count, sizeof *o->offset + sizeof *o->visible + sizeof *o->consumed);
    if (o->offset == NULL)
        return false;
    o->visible = o->offset + count;
    o->consumed = (int32_t *)(o->visible + count);
    return true;
}

static bool same_attempt(const struct pop_order *o, struct str attempt)
{
    return o->attempt && !str_is_null(attempt) && str_eqz(attempt, o->attempt);
}

static bool is_acked(const struct pop_order *o, uint32_t i)
{
    return o->acked & UINT64_C(1) << i;
}

void pop_order_fit_to_clock(struct pop_order *o, int64_t now)
{
    int64_t latest = now + o->invisible_ms;
    for (uint32_t i = 0; o->pop_time > now + CLOCK_BACK_MS && i < o->given; i++)
        if (o->visible[i] == 0 || o->visible[i] > latest)
            o->visible[i] = latest;
}

static int64_t visible_at(const struct pop_order *o, uint32_t i)
{
    return o->visible[i] ? o->visible[i] : o->pop_time + o->invisible_ms;
}

bool pop_order_blocked(struct pop_order *o, struct str attempt, int64_t invisible_ms, int64_t now, int64_t *free_at)
{
    if (!o->known || o->count == 0 || same_attempt(o, attempt))
        return false;
    if (o->invisible_ms <= 0)
        o->invisible_ms = invisible_ms;
    pop_order_fit_to_clock(o, now);
    int64_t until = 0;
    for (uint32_t i = 0; i < o->given; i++) {
        int64_t visible = visible_at(o, i);
        if (!is_acked(o, i) && visible > until)
            until = visible;
    }
    *free_at = until;
    return now < until;
}

static void set_visible(struct pop_order *o, uint32_t i, int64_t visible)
{
    o->released &= ~(UINT64_C(1) << i);
    o->released |= (uint64_t)(visible < visible_at(o, i)) << i;
    o->visible[i] = visible;
}

void pop_order_release_before(struct pop_order *o, int64_t offset, int64_t now)
{
    for (uint32_t i = 0; i < o->given; i++)
        if (o->offset[i] < offset && visible_at(o, i) > now)
            set_visible(o, i, now);
}

static int index_of(const struct pop_order *o, int64_t offset)
{
    for (uint32_t i = 0; i < o->count; i++)
        if (o->offset[i] == offset)
            return (int)i;
    return -1;
}

struct str pop_order_failure(const struct pop_order *o, int64_t offset)
{
    int at = o->failure ? index_of(o, offset) : -1;
    return at < 0 ? STR_NULL : str_from(o->failure[at]);
}

void pop_order_set_failure(struct pop_order *o, int64_t offset, int64_t pop_time, struct str reason)
{
    char text[FAILURE_REASON_MAX];
    int at = reason.len && o->pop_time == pop_time ? index_of(o, offset) : -1;
    if (at < 0 || (o->failure == NULL && (o->failure = calloc(o->count, sizeof(char *))) == NULL))
        return;
    free(o->failure[at]);
    o->failure[at] = str_dupz(failure_reason_text(reason, text));
}

/* Returns the group's new offset: that of the first unacknowledged message. */
static int64_t next_of(const struct pop_order *o)
{
    int64_t next = 0;
    for (uint32_t i = 0; i < o->count; i++) {
        /* Messages of earlier pops count only if they follow without a gap, which can have messages that only another
         * filter selects. */
        if (!is_acked(o, i) || (i >= o->given && o->offset[i] != next))
            return i >= o->given ? next : o->offset[i];
        next = o->offset[i] + 1;
    }
    return next;
}

uint32_t pop_order_acked(struct pop_order *o, int64_t start, const int64_t *offsets, uint32_t n)
{
    uint32_t acked = 0;
    if (start < next_of(o))
        o->acked = 0;
    for (uint32_t i = 0; i < n; i++) {
        int at = index_of(o, offsets[i]);
        if (at >= 0 && is_acked(o, (uint32_t)at))
            acked |= UINT32_C(1) << i;
    }
    return acked;
}

static void remember(struct pop_order *o, const struct pop_order *before, uint32_t i, int64_t now)
{
    uint32_t at = o->count++;
    o->offset[at] = before->offset[i];
    o->consumed[at] = before->consumed[i];
    o->visible[at] = now; /* may be delivered at once, since no consumer has the message now */
    o->acked |= (uint64_t)is_acked(before, i) << at;
    o->suspended |= (before->suspended >> i & 1) << at;
}

bool pop_order_popped(struct pop_order *o, struct str attempt, int64_t pop_time, int64_t invisible_ms, int64_t now,
                      const int64_t *offsets, uint32_t n, uint32_t acked)
{
    size_t most = n + o->count < POP_MAX_MESSAGES ? n + o->count : POP_MAX_MESSAGES;
    if (n == 0 || n > POP_MAX_MESSAGES)
        return false;
    /* If the consumer repeats a pop whose answer was lost, that does not count as another delivery. */
    int more = same_attempt(o, attempt) ? 0 : 1;
    struct pop_order next = {
        .known = true,
        .attempt = str_is_null(attempt) ? NULL : str_dupz(attempt),
        .pop_time = pop_time,
        .invisible_ms = invisible_ms,
        .last_consumed = now,
        .acked = acked,
        .count = n,
        .given = n,
    };
    if (!make_arrays(&next, most) || (next.attempt == NULL && !str_is_null(attempt))) {
        pop_order_clear(&next);
        return false;
    }
    memcpy(next.offset, offsets, n * sizeof *offsets);
    for (uint32_t i = 0; i < n; i++) {
        int before = index_of(o, offsets[i]);
        if (before >= 0)
            next.consumed[i] = o->consumed[before] + (o->suspended & UINT64_C(1) << before ? 0 : more);
    }
    for (uint32_t i = 0; i < o->count && next.count < POP_MAX_MESSAGES; i++)
        if (o->offset[i] > offsets[n - 1])
            remember(&next, o, i, now);
    for (uint32_t i = 0; o->failure && i < o->count; i++)
        pop_order_set_failure(&next, o->offset[i], pop_time, str_from(o->failure[i]));
    pop_order_clear(o);
    *o = next;
    return true;
}

uint32_t pop_order_leave_out(uint32_t acked, struct buf *records, size_t from, int64_t *offsets, uint32_t n)
{
    struct msg_view v;
    size_t to = from;
    uint32_t left = 0;
    for (uint32_t i = 0; i < n && msg_decode(records->data + from, records->len - from, &v) == MSG_OK; i++) {
        if (!(acked >> i & 1)) {
            memmove(records->data + to, records->data + from, v.size);
            to += v.size;
            offsets[left++] = offsets[i];
        }
        from += v.size;
    }
    records->len = to;
    return left;
}

int64_t pop_order_ack(struct pop_order *o, int64_t offset, int64_t pop_time)
{
    if (!o->known)
        return offset + 1;
    if (o->count == 0)
        return POP_ORDER_ILLEGAL;
    if (pop_time != o->pop_time)
        return POP_ORDER_STALE;
    int at = index_of(o, offset);
    if (at < 0)
        return POP_ORDER_ILLEGAL;
    o->acked |= UINT64_C(1) << at;
    return next_of(o);
}

static bool is_held(const struct pop_order *o, uint32_t i)
{
    return i < o->given && !(o->released >> i & 1);
}

bool pop_order_renew(struct pop_order *o, const struct popped_message *m, int64_t now)
{
    int at = o && o->pop_time == m->key.pop_time ? index_of(o, m->offset) : -1;
    if (at < 0 || !is_held(o, (uint32_t)at))
        return now < m->key.pop_time + m->invisible_ms;
    for (uint32_t i = 0; i < o->given; i++)
        if (is_held(o, i) && !is_acked(o, i) && visible_at(o, i) + RENEWAL_GAIN_MS <= now + m->renew_ms)
            o->visible[i] = now + m->renew_ms;
    return true;
}

static bool is_in_flight(const struct pop_order *o, uint32_t i, int64_t now)
{
    return i < o->given && visible_at(o, i) > now;
}

int64_t pop_order_held(const struct pop_order *o, struct str attempt, int64_t now)
{
    for (uint32_t i = 0; i < o->given && !same_attempt(o, attempt); i++)
        if (!is_acked(o, i) && is_in_flight(o, i, now))
            return next_of(o);
    return -1;
}

void pop_order_count(const struct pop_order *o, int64_t from, int64_t now, struct pop_order_counts *out)
{
    *out = (struct pop_order_counts){0};
    for (uint32_t i = 0; i < o->count; i++)
        if (o->offset[i] >= from)
            ++*(is_acked(o, i) ? &out->acked : is_in_flight(o, i, now) ? &out->in_work : &out->again);
}

void pop_order_state(const struct pop_order *o, int64_t offset, int64_t now, struct delivery_facts *out)
{
    int at = index_of(o, offset);
    if (at < 0)
        return;
    uint32_t i = (uint32_t)at;
    out->pop = is_acked(o, i)            ? DELIVERY_POP_ACKED
               : is_in_flight(o, i, now) ? DELIVERY_POP_IN_FLIGHT
                                         : DELIVERY_POP_AGAIN;
    out->visible_ms = visible_at(o, i);
    out->repeated = o->consumed[i];
}

struct pop_order_head pop_order_head(const struct pop_order *o, int64_t committed, int64_t now)
{
    uint32_t i = 0;
    while (i < o->given && is_acked(o, i))
        i++;
    if (i == o->given || o->offset[i] < committed || !is_in_flight(o, i, now - TAKEN_AGAIN_MS))
        return (struct pop_order_head){0};
    struct pop_order without = *o;
    without.acked |= UINT64_C(1) << i;
    /* One redelivery may only mean that a consumer has ended, and another has begun much later. */
    return (struct pop_order_head){o->consumed[i] > 1 ? INT64_MAX : now - o->pop_time, o->offset[i], next_of(&without)};
}

bool pop_order_done(const struct pop_order *o)
{
    for (uint32_t i = 0; i < o->given; i++)
        if (!is_acked(o, i))
            return false;
    return true;
}

bool pop_order_is_pending(const struct pop_order *o, int64_t committed)
{
    return o->count && o->offset[o->count - 1] >= committed;
}

void pop_order_shift(struct pop_order *o, int64_t ms)
{
    for (uint32_t i = 0; i < o->given; i++)
        o->visible[i] = visible_at(o, i) + ms;
}

void pop_order_set_visible(struct pop_order *o, int64_t offset, int64_t pop_time, int64_t visible, bool suspend)
{
    int at = o->known && o->pop_time == pop_time ? index_of(o, offset) : -1;
    if (at < 0)
        return;
    set_visible(o, (uint32_t)at, visible);
    o->suspended &= ~(UINT64_C(1) << at);
    o->suspended |= (uint64_t)suspend << at;
}

void pop_order_suspend(struct pop_order *o, int64_t pop_time, int64_t visible)
{
    if (!o->known || o->pop_time != pop_time)
        return;
    o->invisible_ms = visible - pop_time;
    o->released = UINT64_MAX;
    for (uint32_t i = 0; i < o->given; i++) {
        o->visible[i] = 0;
        o->consumed[i] -= o->consumed[i] > 0;
    }
}

/* ---- format in consumerOrderInfo.json ---- */

static void write_map(const struct pop_order *o, struct jw *w, const char *name, bool counts)
{
    jw_kobject(w, name);
    for (uint32_t i = 0; i < o->count; i++) {
        int64_t value = counts ? o->consumed[i] : o->visible[i];
        if (value == 0)
            continue;
        jw_key_i64(w, o->offset[i], false);
        jw_i64(w, value);
    }
    jw_end_object(w);
}

static bool any_visible(const struct pop_order *o)
{
    for (uint32_t i = 0; i < o->count; i++)
        if (o->visible[i])
            return true;
    return false;
}

static void write_failures(const struct pop_order *o, struct jw *w)
{
    jw_kobject(w, "why");
    for (uint32_t i = 0; i < o->count; i++) {
        if (o->failure[i] == NULL)
            continue;
        jw_key_i64(w, o->offset[i], true);
        jw_str(w, str_from(o->failure[i]));
    }
    jw_end_object(w);
}

void pop_order_write(const struct pop_order *o, int64_t log_end, struct jw *w)
{
    jw_begin_object(w);
    jw_members(w, JW("a", str_from(o->attempt)), JW("cm", o->acked), JW("i", o->invisible_ms),
               JW("l", o->last_consumed));
    if (log_end)
        jw_ki64(w, "logEnd", log_end);
    jw_karray(w, "o");
    for (uint32_t i = 0; i < o->count; i++)
        jw_i64(w, i ? o->offset[i] - o->offset[0] : o->offset[0]);
    jw_end_array(w);
    write_map(o, w, "oc", true);
    if (any_visible(o))
        write_map(o, w, "ot", false);
    jw_ki64(w, "popTime", o->pop_time);
    if (o->given < o->count)
        jw_ki64(w, "given", o->given);
    if (o->part)
        jw_ki64(w, "part", o->part);
    if (o->suspended)
        jw_ki64(w, "suspended", (int64_t)o->suspended);
    if (o->failure)
        write_failures(o, w);
    jw_end_object(w);
}

void pop_order_end_entry(const struct pop_order *o, int64_t version, int64_t log_end, int64_t committed, struct jw *w)
{
    jw_members(w, JW("v", version), JW("logEnd", log_end));
    if (o->known)
        jw_ki64(w, "offset", committed);
    if (pop_order_is_pending(o, committed)) {
        jw_key(w, STR_LIT("order"));
        pop_order_write(o, log_end, w);
    }
    jw_end_object(w);
    buf_add_byte(w->out, '\n');
}

/* Limits a number that was read, so that the sum of a few does not overflow. */
static int64_t limited(int64_t n)
{
    const int64_t most = INT64_C(1) << 60;
    return n < -most ? -most : n > most ? most : n;
}

/* Returns the value for an offset in a map, whose keys may be numbers or strings. */
static int64_t of_offset(const struct json *map, int64_t offset)
{
    char name[24];
    name[fmt_i64(name, offset)] = '\0';
    return map && map->kind == JSON_OBJECT ? limited(json_i64(map, name, 0)) : 0;
}

bool pop_order_read(struct pop_order *o, const struct json *j, int64_t *log_end)
{
    const struct json *offsets = json_get(j, "o");
    struct str attempt = json_str(j, "a");
    pop_order_clear(o);
    if (j == NULL || j->kind != JSON_OBJECT || !make_arrays(o, offsets && offsets->count ? offsets->count : 1))
        return false;
    o->attempt = str_is_null(attempt) ? NULL : str_dupz(attempt);
    o->pop_time = limited(json_i64(j, "popTime", 0));
    o->invisible_ms = limited(json_i64(j, "i", 0));
    o->last_consumed = json_i64(j, "l", 0);
    *log_end = json_i64(j, "logEnd", 0);
    o->acked = (uint64_t)json_i64(j, "cm", 0);
    JSON_EACH(e, offsets) {
        if (o->count == POP_MAX_MESSAGES)
            break;
        int64_t value = limited(json_int(e, 0));
        uint32_t i = o->count++;
        o->offset[i] = i ? o->offset[0] + value : value;
        o->consumed[i] = (int32_t)of_offset(json_get(j, "oc"), o->offset[i]);
        o->visible[i] = of_offset(json_get(j, "ot"), o->offset[i]);
    }
    for (uint32_t i = 0; i < o->count; i++) {
        char name[24];
        name[fmt_i64(name, o->offset[i])] = '\0';
        pop_order_set_failure(o, o->offset[i], o->pop_time, json_str(json_get(j, "why"), name));
    }
    int64_t given = json_i64(j, "given", 0);
    o->given = given > 0 && given < o->count ? (uint32_t)given : o->count;
    o->part = (uint32_t)json_i64(j, "part", 0);
    o->suspended = (uint64_t)json_i64(j, "suspended", 0);
    o->known = true;
    return true;
}
