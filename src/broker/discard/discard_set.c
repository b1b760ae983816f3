#include "broker/discard/discard_set.h"

#include "base/array.h"
#include "base/minmax.h"
#include <assert.h>
#include <stdlib.h>

enum {
    NAME_BYTES = 512,   /* longer than any topic or group */
    DETAIL_BYTES = 200, /* also for message ids */
};

static int64_t sum(int64_t a, int64_t b)
{
    return min_i64(a + b, INT64_MAX / 4);
}

/* ---- ranges ---- */

/* What the numbers of a range mean. */
enum range_unit { QUEUE_OFFSETS, ONE_IN_LOG, LOG_BYTES, TOTAL };

static enum range_unit unit_of(const struct discard_record *r)
{
    if (r->scope != DISCARD_OF_RANGE)
        return TOTAL;
    return r->what.from < r->what.to ? QUEUE_OFFSETS : r->what.topic.len ? ONE_IN_LOG : LOG_BYTES;
}

static int64_t begin_of(const struct discard_record *r)
{
    enum range_unit unit = unit_of(r);
    return unit == QUEUE_OFFSETS ? r->what.from : unit == TOTAL ? 0 : r->what.log_offset;
}

static int64_t end_of(const struct discard_record *r)
{
    enum range_unit unit = unit_of(r);
    return unit == QUEUE_OFFSETS ? r->what.to : begin_of(r) + (unit == LOG_BYTES ? max_i64(r->what.log_size, 1) : 1);
}

/* Returns the record with another range. */
static struct discard_record with_range(const struct discard_record *r, int64_t begin, int64_t end)
{
    struct discard_record part = *r;
    enum range_unit unit = unit_of(r);
    if (unit == QUEUE_OFFSETS) {
        part.what.from = begin;
        part.what.to = end;
    } else if (unit == LOG_BYTES) {
        part.what.log_offset = begin;
        part.what.log_size = end - begin;
    }
    if (unit != TOTAL)
        part.count = unit == LOG_BYTES ? 0 : end - begin;
    return part;
}

static int32_t queue_of(const struct discard_record *r)
{
    return unit_of(r) == QUEUE_OFFSETS ? r->what.queue_id : 0;
}

static int compare_queue(const struct discard_record *r, struct str topic, struct str group, int32_t queue_id)
{
    int order = str_cmp(r->what.topic, topic);
    order = order ? order : str_cmp(r->what.group, group);
    return order ? order : (queue_of(r) > queue_id) - (queue_of(r) < queue_id);
}

/* Compares everything that tells records apart, except their ranges. */
static int compare(const struct discard_record *a, const struct discard_record *b)
{
    int order = compare_queue(a, b->what.topic, b->what.group, queue_of(b));
    const int64_t x[] = {a->incarnation, a->scope, unit_of(a), a->what.reason, a->what.kind, a->order},
                  y[] = {b->incarnation, b->scope, unit_of(b), b->what.reason, b->what.kind, b->order};
    for (size_t i = 0; order == 0 && i < sizeof x / sizeof x[0]; i++)
        order = (x[i] > y[i]) - (x[i] < y[i]);
    return order;
}

static const struct discard_record *record_at(const struct discard_set *s, size_t i)
{
    return &s->entries[i]->record;
}

/* Returns the index of the first entry like r that ends behind the offset, or of the place for one. */
static size_t find(const struct discard_set *s, const struct discard_record *r, int64_t offset)
{
    size_t at = 0;
    int order;
    ARRAY_SEARCH(at, s->count, i,
                 (order = compare(record_at(s, i), r)) < 0 || (order == 0 && end_of(record_at(s, i)) <= offset));
    return at;
}

/* Returns the entry at this index if it is like r and begins before the offset. */
static struct discard_entry *like_at(const struct discard_set *s, size_t i, const struct discard_record *r, int64_t end)
{
    return i < s->count && compare(record_at(s, i), r) == 0 && begin_of(record_at(s, i)) < end ? s->entries[i] : NULL;
}

size_t discard_set_seek(const struct discard_set *s, struct str topic, struct str group, int32_t queue_id)
{
    size_t at = 0;
    ARRAY_SEARCH(at, s->count, i, compare_queue(record_at(s, i), topic, group, queue_id) < 0);
    return at;
}

/* ---- entries ---- */

static size_t bytes_of(const struct discard_set *s)
{
    return s->bytes + s->folds.count * DISCARD_FOLD_BYTES;
}

/* Versions follow the clock, so that those of different brokers can be compared, but they never go back. */
static int64_t next_version(struct discard_set *s, int64_t now_ms)
{
    return s->version = max_i64(s->version + 1, now_ms * 1000);
}

/* Limits a text to its beginning, as far as that is UTF-8. */
static struct str cut(struct str text, size_t limit)
{
    text.len = text.len < limit ? text.len : limit;
    ptrdiff_t invalid = str_not_utf8(text);
    return str_make(text.len ? text.ptr : "", invalid < 0 ? text.len : (size_t)invalid);
}

static struct discard_entry *entry_new(const struct discard_record *record, bool unlogged)
{
    struct discard_record r = *record;
    struct buf json = {0};
    struct jw w = jw_to(&json);
    r.what.real_topic = cut(r.what.real_topic, NAME_BYTES);
    r.what.message_id = cut(r.what.message_id, DETAIL_BYTES);
    r.what.detail = cut(r.what.detail, DETAIL_BYTES);
    discard_record_write(&w, &r);
    size_t size = sizeof(struct discard_entry) + json.len + r.what.topic.len + r.what.group.len +
                  r.what.real_topic.len + r.what.message_id.len + r.what.detail.len + r.ranges.len;
    struct discard_entry *e = buf_ok(&json) ? malloc(size) : NULL;
    if (e) {
        char *at = (char *)(e + 1);
        *e = (struct discard_entry){.record = r, .json = buf_str(&json), .unlogged = unlogged};
        struct discard *d = &e->record.what;
        struct str *texts[] = {&e->json,       &d->topic,  &d->group,        &d->real_topic,
                               &d->message_id, &d->detail, &e->record.ranges};
        for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
            *texts[i] = str_put(&at, texts[i]->len ? *texts[i] : STR_LIT(""));
    }
    buf_free(&json);
    return e;
}

/* Replaces `gone` entries from index `at` on by up to three records, or changes nothing. The records may point into the
 * entries. own: the records say something new that has happened on this broker. */
static bool replace(struct discard_set *s, size_t at, size_t gone, const struct discard_record *records, size_t n,
                    bool own)
{
    struct discard_entry *made[3] = {0};
    int64_t wanted_ms = 0;
    bool ok = ARRAY_ROOM(s->entries, &s->cap, s->count + n);
    assert(n <= 3 && at + gone <= s->count);
    for (size_t i = at; i < at + gone; i++) {
        own |= s->entries[i]->unlogged;
        wanted_ms = max_i64(wanted_ms, s->entries[i]->wanted_ms);
    }
    for (size_t i = 0; ok && i < n; i++)
        ok = (made[i] = entry_new(&records[i], own)) != NULL;
    if (!ok) {
        for (size_t i = 0; i < n; i++)
            free(made[i]);
        return false;
    }
    for (size_t i = at; i < at + gone; i++) {
        s->bytes -= s->entries[i]->json.len + 2;
        free(s->entries[i]);
    }
    memmove(s->entries + at + n, s->entries + at + gone, (s->count - at - gone) * sizeof(struct discard_entry *));
    s->count = s->count - gone + n;
    s->changes++;
    for (size_t i = 0; i < n; i++) {
        s->entries[at + i] = made[i];
        made[i]->change = s->changes;
        made[i]->wanted_ms = wanted_ms;
        s->bytes += made[i]->json.len + 2;
    }
    return true;
}

void discard_set_free(struct discard_set *s)
{
    for (size_t i = 0; i < s->count; i++)
        free(s->entries[i]);
    free(s->entries);
    *s = (struct discard_set){0};
}

/* ---- adding ranges ---- */

/* Returns whether b continues a. A message with an id keeps a record of its own while there is plenty of room: the id is
 * what its producer asks for. */
static bool can_join(const struct discard_set *s, const struct discard_record *a, const struct discard_record *b)
{
    return compare(a, b) == 0 && end_of(a) == begin_of(b) && unit_of(a) != ONE_IN_LOG && a->state == b->state &&
           str_eq(a->what.real_topic, b->what.real_topic) &&
           (unit_of(a) != LOG_BYTES || str_eq(a->what.detail, b->what.detail)) && /* see DISCARD_FILES_EARLY */
           (a->what.message_id.len + b->what.message_id.len == 0 || bytes_of(s) > DISCARD_SET_BYTES / 2);
}

static struct discard_record joined(const struct discard_record *a, const struct discard_record *b)
{
    struct discard_record r = with_range(a, begin_of(a), end_of(b));
    const struct discard *x = &a->what, *y = &b->what;
    r.what.message_id = STR_NULL;
    r.what.log_offset = min_i64(x->log_offset, y->log_offset);
    r.what.log_size = x->log_size && y->log_size
                          ? max_i64(x->log_offset + x->log_size, y->log_offset + y->log_size) - r.what.log_offset
                          : 0;
    r.first_ms = min_i64(a->first_ms, b->first_ms);
    r.last_ms = max_i64(a->last_ms, b->last_ms);
    r.version = max_i64(a->version, b->version);
    return r;
}

/* Puts a range at index `at`, in place of `gone` entries, and joins it with its neighbours. */
static bool put_range(struct discard_set *s, size_t at, size_t gone, struct discard_record r, bool own)
{
    if (at + gone < s->count && can_join(s, &r, record_at(s, at + gone)))
        r = joined(&r, record_at(s, at + gone++));
    if (at > 0 && can_join(s, record_at(s, at - 1), &r)) {
        r = joined(record_at(s, --at), &r);
        gone++;
    }
    return replace(s, at, gone, &r, 1, own);
}

/* Gives [begin, end) of an entry the state and the version of `newer`. */
static bool change_state(struct discard_set *s, size_t at, int64_t begin, int64_t end,
                         const struct discard_record *newer, bool own)
{
    const struct discard_record *old = record_at(s, at);
    struct discard_record parts[3], changed = with_range(old, begin, end);
    size_t n = 0;
    changed.state = newer->state;
    changed.version = newer->version;
    changed.last_ms = max_i64(old->last_ms, newer->last_ms);
    if (begin_of(old) < begin)
        parts[n++] = with_range(old, begin_of(old), begin);
    parts[n++] = changed;
    if (end < end_of(old))
        parts[n++] = with_range(old, end, end_of(old));
    return n == 1 ? put_range(s, at, 1, changed, own) : replace(s, at, 1, parts, n, own);
}

enum change_origin {
    DISCARDED, /* on this broker */
    RECOVERED, /* on this broker */
    MERGED,
};

static bool overrides(enum change_origin origin, const struct discard_record *r, const struct discard_record *old)
{
    if (origin == DISCARDED)
        return old->state == DISCARD_RECOVERED;
    /* A new version of the same state counts, too: versions decide which records a fold has taken. */
    if (r->version > old->version)
        return origin == MERGED || old->state != r->state;
    return r->version == old->version && r->state > old->state;
}

/* Walks through the range: fills its gaps, and changes the state of what is there. */
static bool apply(struct discard_set *s, const struct discard_record *r, enum change_origin origin)
{
    bool ok = true, own = origin == DISCARDED;
    for (int64_t offset = begin_of(r), end = end_of(r), until; ok && offset < end; offset = until) {
        size_t at = find(s, r, offset);
        const struct discard_entry *e = like_at(s, at, r, end);
        if (e && begin_of(&e->record) <= offset) {
            until = min_i64(end_of(&e->record), end);
            ok = !overrides(origin, r, &e->record) || change_state(s, at, offset, until, r, own);
        } else {
            until = e ? begin_of(&e->record) : end;
            ok = origin == RECOVERED || put_range(s, at, 0, with_range(r, offset, until), own);
        }
    }
    return ok;
}

static bool apply_own(struct discard_set *s, struct discard_record r, enum change_origin origin)
{
    r.state = origin == RECOVERED ? DISCARD_RECOVERED : DISCARD_OPEN;
    r.version = next_version(s, r.last_ms);
    r.last_ms = origin == RECOVERED ? 0 : r.last_ms;
    return apply(s, &r, origin);
}

bool discard_set_add(struct discard_set *s, const struct discard_record *r)
{
    return apply_own(s, *r, DISCARDED);
}

bool discard_set_add_order(struct discard_set *s, const struct discard_record *r)
{
    struct discard_record order = *r;
    order.version = next_version(s, r->last_ms);
    order.order = order.version;
    return replace(s, find(s, &order, 0), 0, &order, 1, true);
}

struct unpacking {
    struct discard_set *set;
    const struct discard *wanted;
    int64_t version;
    bool overlaps, failed;
};

static void find_overlap(void *arg, const struct discard_record *range)
{
    struct unpacking *u = arg;
    const struct discard *d = &range->what;
    u->overlaps |= d->queue_id == u->wanted->queue_id && d->from < u->wanted->to && u->wanted->from < d->to;
}

static void unpack_range(void *arg, const struct discard_record *range)
{
    struct unpacking *u = arg;
    struct discard_record r = *range;
    r.version = u->version;
    u->failed |= !apply(u->set, &r, MERGED);
}

/* An order has one state. So before a part of it is recovered, its ranges become records of their own. Only orders for
 * one group are taken back in parts. */
static bool unpack_orders(struct discard_set *s, const struct discard_record *r)
{
    struct discard_record key = *r;
    key.scope = DISCARD_OF_ORDER;
    for (size_t at; (at = find(s, &key, 0)) < s->count; key.order++) {
        const struct discard_record *order = record_at(s, at); /* stays valid while ranges are added */
        struct unpacking u = {s, &r->what};
        key.order = order->order;
        if (compare(order, &key) != 0)
            break;
        discard_record_each(order, NULL, find_overlap, &u);
        if (!u.overlaps || order->state == DISCARD_RECOVERED)
            continue;
        u.version = next_version(s, r->last_ms);
        discard_record_each(order, NULL, unpack_range, &u);
        struct discard_record empty = *order;
        empty.state = DISCARD_RECOVERED;
        empty.count = 0;
        empty.ranges = STR_NULL;
        empty.version = u.version;
        if (u.failed || !replace(s, find(s, &key, 0), 1, &empty, 1, false))
            return false;
    }
    return true;
}

bool discard_set_recover(struct discard_set *s, const struct discard_record *r)
{
    return unpack_orders(s, r) && apply_own(s, *r, RECOVERED);
}

int64_t discard_set_has(struct discard_set *s, const struct discard_record *r, int64_t confirmed, int64_t now_ms)
{
    int64_t offset = begin_of(r), change = 0;
    for (size_t at = find(s, r, offset); offset < end_of(r); at++) {
        struct discard_entry *e = like_at(s, at, r, offset + 1);
        if (e == NULL || e->record.state == DISCARD_RECOVERED)
            return 0;
        if (e->change > confirmed)
            e->wanted_ms = now_ms;
        change = max_i64(change, e->change);
        offset = end_of(&e->record);
    }
    return change;
}

bool discard_set_acknowledge(struct discard_set *s, int64_t version, struct str topic, int64_t now_ms, int64_t *count)
{
    for (size_t at = 0, done = 0; at < s->count && done < DISCARD_BATCH; at++) {
        struct discard_record r = *record_at(s, at);
        if (!discard_is_open(&r) || r.version > version ||
            (topic.len && !str_eq(topic, r.what.topic) && !str_eq(topic, r.what.real_topic)))
            continue;
        r.state = DISCARD_ACKNOWLEDGED;
        r.version = next_version(s, now_ms);
        if (!replace(s, at, 1, &r, 1, false))
            return false;
        ++*count;
        done++;
    }
    return true;
}

static bool is_deleted_range(const struct discard_record *r)
{
    return r->what.reason == DISCARD_DELETED &&
           (str_eqz(r->what.detail, DISCARD_TOPIC_DELETED) || str_eqz(r->what.detail, DISCARD_TOPIC_LEFT));
}

bool discard_set_undelete(struct discard_set *s, struct str topic, int64_t now_ms)
{
    size_t first = discard_set_seek(s, topic, STR_NULL, INT32_MIN), end = first;
    int64_t last = -1;
    for (; end < s->count && str_eq(record_at(s, end)->what.topic, topic); end++)
        if (is_deleted_range(record_at(s, end)))
            last = max_i64(last, record_at(s, end)->incarnation);
    for (size_t at = first; at < end; at++) {
        struct discard_record r = *record_at(s, at);
        if (!is_deleted_range(&r) || r.incarnation != last || r.state == DISCARD_RECOVERED)
            continue;
        r.state = DISCARD_RECOVERED;
        r.version = next_version(s, now_ms);
        if (!replace(s, at, 1, &r, 1, false))
            return false;
    }
    return true;
}

/* ---- totals ---- */

/* Adds a record to the total above it. A finding that is still open makes the total one. */
static bool add_to_total(struct discard_set *s, const struct discard_entry *e, int64_t now_ms)
{
    const struct discard_record *r = &e->record;
    struct discard_record total = *r;
    total.scope = r->scope == DISCARD_OF_TOPIC ? DISCARD_OF_BROKER : DISCARD_OF_TOPIC;
    total.order = 0;
    total.ranges = STR_NULL;
    total.what = (struct discard){.reason = r->what.reason};
    total.version = next_version(s, now_ms);
    if (total.scope == DISCARD_OF_TOPIC) {
        total.what.kind = r->what.kind;
        total.what.topic = r->what.topic;
        total.what.group = r->what.group;
    } else {
        total.incarnation = -1;
    }
    size_t at = find(s, &total, 0);
    const struct discard_entry *old = like_at(s, at, &total, 1);
    if (old) {
        total.count = sum(total.count, old->record.count);
        total.state = old->record.state == DISCARD_OPEN ? DISCARD_OPEN : total.state;
        total.first_ms = min_i64(total.first_ms, old->record.first_ms);
        total.last_ms = max_i64(total.last_ms, old->record.last_ms);
    }
    return replace(s, at, old != NULL, &total, 1, e->unlogged);
}

/* follows: another set has done so, and its totals replace the records. Open findings and orders are added all the same,
 * since that set may not have had them as such: a total that is too high is the smaller evil. */
static bool fold(struct discard_set *s, const struct discard_fold *f, bool follows, int64_t now_ms)
{
    for (size_t at = 0; at < s->count;) {
        const struct discard_entry *e = s->entries[at];
        if (!discard_fold_takes(f, &e->record)) {
            at++;
            continue;
        }
        bool counts = !follows || discard_is_open(&e->record) || e->record.scope == DISCARD_OF_ORDER;
        if (counts && e->record.state != DISCARD_RECOVERED && !add_to_total(s, e, now_ms))
            return false;
        at += s->entries[at] != e; /* the total may be a new entry in front of it */
        assert(s->entries[at] == e);
        (void)replace(s, at, 1, NULL, 0, false); /* needs no memory */
    }
    s->changes += discard_folds_add(&s->folds, f, s->changes + 1);
    return true;
}

bool discard_set_is_crowded(const struct discard_set *s, int64_t since_ms)
{
    if (bytes_of(s) <= DISCARD_SET_BYTES)
        return false;
    const struct discard_fold next = discard_fold_choose(s->entries, s->count);
    for (size_t i = 0; i < s->count; i++)
        if (s->entries[i]->wanted_ms && s->entries[i]->wanted_ms >= since_ms &&
            discard_fold_takes(&next, record_at(s, i)))
            return true;
    return false;
}

bool discard_set_trim(struct discard_set *s, size_t bytes, int64_t now_ms)
{
    while (bytes_of(s) > bytes) {
        const struct discard_fold next = discard_fold_choose(s->entries, s->count);
        if (next.version < 0)
            break;
        if (!fold(s, &next, false, now_ms))
            return false;
    }
    return true;
}

int64_t discard_set_incarnation(const struct discard_set *s, struct str topic)
{
    /* They are sorted by incarnation. */
    size_t end = discard_set_seek(s, topic, STR_NULL, 1);
    return end && compare_queue(record_at(s, end - 1), topic, STR_NULL, 0) == 0 ? record_at(s, end - 1)->incarnation
                                                                                : -1;
}

bool discard_set_incarnate(struct discard_set *s, struct str topic, int64_t incarnation, int64_t now_ms)
{
    const struct discard_record mark = {.what = {.reason = DISCARD_DELETED, .topic = topic},
                                        .scope = DISCARD_OF_TOPIC,
                                        .incarnation = incarnation,
                                        .first_ms = now_ms,
                                        .last_ms = now_ms,
                                        .version = next_version(s, now_ms)};
    assert(incarnation > discard_set_incarnation(s, topic));
    return replace(s, find(s, &mark, 0), 0, &mark, 1, false);
}

/* ---- other sets ---- */

void discard_set_write(const struct discard_set *s, int64_t since, struct buf *out)
{
    const char *between = "";
    buf_add_byte(out, '{');
    discard_folds_write(&s->folds, since, out);
    buf_add_lit(out, ",\"records\":[\n");
    for (size_t i = 0; i < s->count; i++)
        if (s->entries[i]->change > since) {
            buf_add_str(out, str_from(between));
            buf_add_str(out, s->entries[i]->json);
            between = ",\n";
        }
    buf_add_lit(out, "\n]}\n");
}

struct fold_follower {
    struct discard_set *set;
    int64_t now_ms;
};

static bool follow(void *arg, const struct discard_fold *f)
{
    const struct fold_follower *x = arg;
    x->set->version = max_i64(x->set->version, f->version);
    return discard_folds_have(&x->set->folds, f) || fold(x->set, f, true, x->now_ms);
}

bool discard_set_merge_folded(struct discard_set *s, const struct json *journal, int64_t now_ms)
{
    return discard_folds_read(journal, follow, &(struct fold_follower){s, now_ms});
}

static bool merge_order(struct discard_set *s, const struct discard_record *r)
{
    struct discard_record total = *r;
    total.scope = DISCARD_OF_TOPIC;
    total.order = 0;
    size_t at = find(s, &total, 0);
    const struct discard_entry *e = like_at(s, at, &total, 1);
    /* This broker ran release 0.2.0, and has kept the order as a total. */
    if (e && e->record.version == r->version && e->record.count == r->count)
        (void)replace(s, at, 1, NULL, 0, false);
    at = find(s, r, 0);
    e = like_at(s, at, r, 1);
    return (e && e->record.version >= r->version) || replace(s, at, e != NULL, r, 1, false);
}

/* Of two counts the higher one includes the other, unless both sets were full while they were apart. */
static bool merge_total(struct discard_set *s, const struct discard_record *r)
{
    size_t at = find(s, r, 0);
    const struct discard_entry *e = like_at(s, at, r, 1);
    struct discard_record total = *r;
    /* Without other texts, totals of the broker always fit into the set. */
    total.what = (struct discard){r->what.reason, r->what.kind, r->what.topic, .group = r->what.group};
    if (e == NULL)
        return replace(s, at, 0, &total, 1, false);
    const struct discard_record *old = &e->record;
    if (r->count <= old->count && r->version <= old->version)
        return true;
    total.count = max_i64(r->count, old->count);
    total.state = r->version > old->version ? r->state : old->state;
    total.version = max_i64(r->version, old->version);
    total.first_ms = min_i64(r->first_ms, old->first_ms);
    total.last_ms = max_i64(r->last_ms, old->last_ms);
    return replace(s, at, 1, &total, 1, false);
}

/* Returns whether a set could have written the record. */
static bool is_plausible(const struct discard_record *r)
{
    const struct discard *d = &r->what;
    if (r->scope == DISCARD_OF_BROKER)
        return d->topic.len + d->group.len == 0 && d->kind == DISCARD_PLAIN && r->incarnation == -1;
    return d->topic.len <= NAME_BYTES && d->group.len <= NAME_BYTES &&
           r->ranges.len <= 2 * (size_t)DISCARD_RANGES_BYTES;
}

bool discard_set_merge(struct discard_set *s, const struct discard_record *r)
{
    if (!is_plausible(r) || discard_folds_took(&s->folds, r))
        return true;
    s->version = max_i64(s->version, r->version);
    if (r->scope == DISCARD_OF_RANGE)
        return apply(s, r, MERGED);
    return r->scope == DISCARD_OF_ORDER ? merge_order(s, r) : merge_total(s, r);
}
