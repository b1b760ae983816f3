#include "model/discard.h"

static const char *const reasons[DISCARD_REASONS] = {
    [DISCARD_EXPIRED] = "expired", [DISCARD_DELETED] = "deleted",         [DISCARD_SKIPPED] = "skipped",
    [DISCARD_DAMAGED] = "damaged", [DISCARD_FORCED] = "forced",           [DISCARD_GIVEN_UP] = "given_up",
    [DISCARD_REFUSED] = "refused", [DISCARD_LATE_COMMIT] = "late_commit",
};

static const char *const kinds[DISCARD_KINDS] = {
    [DISCARD_PLAIN] = "plain", [DISCARD_DELAYED] = "delayed", [DISCARD_TIMED] = "timed",
    [DISCARD_HALF] = "half",   [DISCARD_POPPED] = "popped",
};

static const char *const scopes[DISCARD_SCOPES] = {[DISCARD_OF_RANGE] = "range",
                                                   [DISCARD_OF_TOPIC] = "topic",
                                                   [DISCARD_OF_BROKER] = "broker",
                                                   [DISCARD_OF_ORDER] = "topic"};

static const char *const states[DISCARD_STATES] = {
    [DISCARD_OPEN] = "open", [DISCARD_ACKNOWLEDGED] = "acknowledged", [DISCARD_RECOVERED] = "recovered"};

static const char *const explanations[DISCARD_REASONS] = {
    [DISCARD_EXPIRED] = "expired",
    [DISCARD_DELETED] = "deleted by an operator",
    [DISCARD_SKIPPED] = "skipped by an operator",
    [DISCARD_DAMAGED] = "damaged",
    [DISCARD_FORCED] = "deleted early",
    [DISCARD_GIVEN_UP] = "given up, as no producer decided",
    [DISCARD_REFUSED] = "refused by the store when due",
    [DISCARD_LATE_COMMIT] = "committed too late, after a rollback",
};

/* Larger numbers are not accepted from a file or another broker, so that sums do not overflow. */
static const int64_t NUMBER_MAX = INT64_MAX / 4;

const char *discard_reason_name(enum discard_reason reason)
{
    return reasons[reason];
}

const char *discard_reason_text(enum discard_reason reason)
{
    return explanations[reason];
}

const char *discard_kind_name(enum discard_kind kind)
{
    return kinds[kind];
}

const char *discard_state_name(enum discard_state state)
{
    return states[state];
}

static struct str unless_empty(struct str s)
{
    return s.len ? s : STR_NULL;
}

/* ---- the ranges of an order ---- */

bool discard_ranges_take(struct str group)
{
    for (size_t i = 0; i < group.len; i++)
        if (group.ptr[i] <= ' ' || group.ptr[i] > '~' || group.ptr[i] == ',')
            return false;
    return true;
}

void discard_ranges_add(struct buf *ranges, const struct discard *d, const struct discard *previous)
{
    if (previous == NULL || !str_eq(previous->group, d->group))
        buf_printf(ranges, ",%.*s", STR_ARG(d->group));
    buf_printf(ranges, " %d:%lld-%lld", (int)d->queue_id, (long long)d->from, (long long)d->to);
}

static bool read_range(struct str text, struct discard *d)
{
    struct str queue, from;
    return str_split(&text, ':', &queue) && str_to_i32(queue, &d->queue_id) && str_split(&text, '-', &from) &&
           str_to_i64(from, &d->from) && str_to_i64(text, &d->to) && d->from < d->to && d->to <= NUMBER_MAX;
}

/* Skips the groups in front of one that may have this name. */
static struct str from_group(struct str rest, struct str group)
{
    for (ptrdiff_t at; (at = str_find(rest, group)) >= 0 && group.len;) {
        size_t begin = (size_t)at, end = begin + group.len;
        if ((begin == 0 || rest.ptr[begin - 1] == ',') && end < rest.len && rest.ptr[end] == ' ')
            return str_skip(rest, begin);
        const char *next = memchr(rest.ptr + begin, ',', rest.len - begin);
        if (next == NULL)
            break;
        rest = str_skip(rest, (size_t)(next + 1 - rest.ptr));
    }
    return group.len ? STR_NULL : rest;
}

bool discard_record_each(const struct discard_record *r, const struct str *only_group,
                         void (*fn)(void *arg, const struct discard_record *range), void *arg)
{
    if (r->scope != DISCARD_OF_ORDER) {
        fn(arg, r);
        return true;
    }
    struct discard_record range = *r;
    range.scope = DISCARD_OF_RANGE;
    range.order = 0;
    range.ranges = STR_NULL;
    struct str rest = r->ranges.len ? str_skip(r->ranges, 1) : STR_NULL, of_group, text;
    rest = only_group ? from_group(rest, *only_group) : rest;
    while (rest.len && str_split(&rest, ',', &of_group) && str_split(&of_group, ' ', &range.what.group)) {
        if (only_group && !str_eq(*only_group, range.what.group))
            break;
        while (of_group.len && str_split(&of_group, ' ', &text)) {
            if (!read_range(text, &range.what))
                return false;
            range.count = range.what.to - range.what.from;
            fn(arg, &range);
        }
    }
    return true;
}

static void count_down(void *arg, const struct discard_record *range)
{
    int64_t *left = arg;
    *left = *left < 0 ? *left : *left - range->count;
}

static bool is_valid_order(const struct discard_record *r)
{
    int64_t left = r->count;
    return r->what.topic.len && r->what.from == r->what.to && !discard_is_finding(r->what.reason) &&
           discard_record_each(r, NULL, count_down, &left) && left == 0;
}

enum discard_match discard_match(const struct discard_record *r, const struct discard_subject *m)
{
    const struct discard *d = &r->what;
    /* What was unread at a deletion says nothing about a new topic or group of that name. */
    if (r->state == DISCARD_RECOVERED || d->reason == DISCARD_DELETED || r->count == 0)
        return DISCARD_IS_OTHER;
    if (r->scope != DISCARD_OF_BROKER && !str_eq(d->topic, m->topic))
        return DISCARD_IS_OTHER;
    if (r->scope == DISCARD_OF_RANGE) {
        bool has_offset = d->queue_id == m->queue_id && m->offset >= d->from && m->offset < d->to;
        return has_offset && str_eq(d->group, m->group) ? DISCARD_IS_IT : DISCARD_IS_OTHER;
    }
    if ((d->group.len && !str_eq(d->group, m->group)) || (d->reason == DISCARD_EXPIRED && m->has_not_expired))
        return DISCARD_IS_OTHER;
    return r->last_ms >= m->store_ms ? DISCARD_MAY_BE_IT : DISCARD_IS_OTHER;
}

/* ---- JSON ---- */

void discard_record_write(struct jw *w, const struct discard_record *r)
{
    const struct discard *d = &r->what;
    jw_begin_object(w);
    jw_members(w, JW("reason", reasons[d->reason]), JW("kind", kinds[d->kind]), JW("scope", scopes[r->scope]),
               JW("state", states[r->state]), JW("count", r->count), JW("topic", unless_empty(d->topic)),
               JW("group", unless_empty(d->group)), JW("realTopic", unless_empty(d->real_topic)),
               JW("messageId", unless_empty(d->message_id)), JW("detail", unless_empty(d->detail)));
    if (d->from < d->to)
        jw_members(w, JW("queueId", d->queue_id), JW("from", d->from), JW("to", d->to));
    if (d->log_size)
        jw_members(w, JW("logOffset", d->log_offset), JW("logSize", d->log_size));
    if (r->scope == DISCARD_OF_ORDER)
        jw_members(w, JW("order", r->order), JW("ranges", unless_empty(r->ranges)));
    if (r->incarnation >= 0)
        jw_members(w, JW("incarnation", r->incarnation));
    jw_members(w, JW("firstTime", r->first_ms), JW("lastTime", r->last_ms), JW("version", r->version));
    jw_end_object(w);
}

/* Returns the index of the member's value among the names; n if it is none of them. */
static unsigned named(const struct json *json, const char *member, const char *const *names, unsigned n)
{
    unsigned i = 0;
    while (i < n && !str_eqz(json_str(json, member), names[i]))
        i++;
    return i;
}

bool discard_record_read(const struct json *json, struct discard_record *out)
{
    struct discard *d = &out->what;
    *out = (struct discard_record){
        .what = {.reason = (enum discard_reason)named(json, "reason", reasons, DISCARD_REASONS),
                 .kind = (enum discard_kind)named(json, "kind", kinds, DISCARD_KINDS),
                 .topic = json_str(json, "topic"),
                 .queue_id = (int32_t)json_i64(json, "queueId", 0),
                 .from = json_i64(json, "from", 0),
                 .to = json_i64(json, "to", 0),
                 .group = json_str(json, "group"),
                 .real_topic = json_str(json, "realTopic"),
                 .log_offset = json_i64(json, "logOffset", 0),
                 .log_size = json_i64(json, "logSize", 0),
                 .message_id = json_str(json, "messageId"),
                 .detail = json_str(json, "detail")},
        .scope = (enum discard_scope)named(json, "scope", scopes, DISCARD_SCOPES),
        .state = (enum discard_state)named(json, "state", states, DISCARD_STATES),
        .count = json_i64(json, "count", 0),
        .incarnation = json_i64(json, "incarnation", -1),
        .first_ms = json_i64(json, "firstTime", 0),
        .last_ms = json_i64(json, "lastTime", 0),
        .version = json_i64(json, "version", 0),
    };
    if (out->scope == DISCARD_OF_TOPIC && json_get(json, "order")) {
        out->scope = DISCARD_OF_ORDER;
        out->order = json_i64(json, "order", -1);
        out->ranges = json_str(json, "ranges");
    }
    const int64_t numbers[] = {d->from,       d->to,        d->log_offset, d->log_size, out->count,
                               out->first_ms, out->last_ms, out->version,  out->order};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        if (numbers[i] < 0 || numbers[i] > NUMBER_MAX)
            return false;
    return d->reason < DISCARD_REASONS && d->kind < DISCARD_KINDS && out->scope < DISCARD_SCOPES &&
           out->state < DISCARD_STATES && d->from <= d->to && out->incarnation >= -1 &&
           (out->scope != DISCARD_OF_ORDER || is_valid_order(out));
}

/* ---- sentences ---- */

static void describe_place(const struct discard_record *r, struct buf *out)
{
    const struct discard *d = &r->what;
    if (r->scope == DISCARD_OF_ORDER)
        buf_add_str(out, d->group.len ? STR_LIT(" (several ranges)") : STR_LIT(" (several queues or groups)"));
    else if (r->scope != DISCARD_OF_RANGE)
        buf_add_lit(out, " (a total of older records)");
    else if (d->to - d->from == 1)
        buf_printf(out, " (queue %d, offset %lld)", (int)d->queue_id, (long long)d->from);
    else if (d->from < d->to)
        buf_printf(out, " (queue %d, offsets %lld to %lld)", (int)d->queue_id, (long long)d->from,
                   (long long)d->to - 1);
    else if (d->topic.len)
        buf_printf(out, " (log offset %lld)", (long long)d->log_offset);
    else if (d->log_offset < DISCARD_SHARD_OFFSETS)
        buf_printf(out, " between the log offsets %lld and %lld", (long long)d->log_offset,
                   (long long)d->log_offset + d->log_size);
}

void discard_record_describe(const struct discard_record *r, struct buf *out)
{
    const struct discard *d = &r->what;
    if (r->count)
        buf_printf(out, "%lld ", (long long)r->count);
    if (d->kind != DISCARD_PLAIN)
        buf_printf(out, "%s ", kinds[d->kind]);
    if (r->count || d->kind != DISCARD_PLAIN)
        buf_printf(out, "message%s", r->count == 1 ? "" : "s");
    else if (d->log_offset >= DISCARD_SHARD_OFFSETS && !str_starts(d->detail, STR_LIT(DISCARD_LOST_SHARD)))
        buf_add_lit(out, "messages of a broker that has left");
    else
        buf_printf(out, discard_is_routine(r) ? "the read messages" : "any unread messages");
    if (d->real_topic.len && !str_eq(d->real_topic, d->topic))
        buf_printf(out, " to topic %.*s, waiting in %.*s", STR_ARG(d->real_topic), STR_ARG(d->topic));
    else if (d->topic.len)
        buf_printf(out, " of topic %.*s", STR_ARG(d->topic));
    describe_place(r, out);
    if (d->message_id.len)
        buf_printf(out, " with the id %.*s", STR_ARG(d->message_id));
    if (d->group.len)
        buf_printf(out, " for the group %.*s", STR_ARG(d->group));
    buf_printf(out, ": %s", explanations[d->reason]);
    if (d->detail.len)
        buf_printf(out, " (%.*s)", STR_ARG(d->detail));
}
