/*
 * The records are gathered in spans of consecutive queue offsets. Within a span they confirm each other, so only its ends
 * are compared with entries. After each change the spans are gathered again.
 */
#include "tier/header_check.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/map.h"
#include "message/multi_dispatch.h"
#include "store/deletion.h"
#include "store/log/commitlog.h"
#include "store/queue/bounds.h"
#include "store/queue/consumequeue.h"
#include "store/read/listed.h"
#include "store/read/tier_hook.h"
#include "store/refill.h"
#include "tier/part_build.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum { TOPIC_MAX = 255, KEY_MAX = 4 + TOPIC_MAX, AT_ONCE = 256 };

/* Records of one queue with consecutive queue offsets. */
struct queue_span {
    struct str topic;
    int32_t id;
    struct offset_span offsets;
    int64_t first_at, last_at; /* log offsets of the first record and of the last one */
    size_t before, behind;     /* index + 1 of the neighbours, unless a deletion lies between them; 0: none */
};

/* A record for which the queue that it names has no entry. */
struct unlisted {
    int64_t at;
    struct cq *owner; /* the queue that has one; NULL: none has */
    int64_t offset;   /* the queue offset of that entry */
};

struct header_check {
    struct store *s;
    const struct store_range *range;
    int64_t from;
    struct misplaced *out;
    struct err *err;
    bool has_repaired; /* the records without entries were compared with a replica's */
    /* Of the current round: */
    struct queue_span *spans;
    struct unlisted *unlisted; /* sorted */
    size_t n_spans, spans_cap, n_unlisted, unlisted_cap;
    struct map newest;           /* queue id and topic -> index + 1 of the queue's newest span */
    int64_t end;                 /* log offset behind the last record */
    int64_t undecodable;         /* number of places where no record could be decoded */
    bool has_changed, is_sealed; /* is_sealed: all records are */
};

static int no_memory(const struct header_check *c)
{
    return err_set(c->err, ENOMEM, "out of memory for a part of the log");
}

static int must_wait(const struct header_check *c, int64_t at, enum read_verdict verdict)
{
    return err_set(c->err, EAGAIN, "the message at log offset %" PRId64 " may be damaged, and its entry or its copy %s",
                   at, read_verdict_text(verdict));
}

static enum msg_decode_status decode_at(const struct header_check *c, int64_t at, struct msg_view *v)
{
    return msg_decode(c->range->map + (at - c->from), c->range->len - (size_t)(at - c->from), v);
}

static size_t count_below(const struct misplaced *m, int64_t log_offset)
{
    size_t n = 0;
    ARRAY_SEARCH(n, m->n, i, m->at[i] < log_offset);
    return n;
}

bool misplaced_has(const struct misplaced *m, int64_t log_offset)
{
    size_t i = count_below(m, log_offset);
    return i < m->n && m->at[i] == log_offset;
}

static int leave_out(struct header_check *c, int64_t at)
{
    struct misplaced *m = c->out;
    size_t i = count_below(m, at);
    if (!ARRAY_ROOM(m->at, &m->cap, m->n + 1))
        return no_memory(c);
    memmove(&m->at[i + 1], &m->at[i], (m->n++ - i) * sizeof *m->at);
    m->at[i] = at;
    c->has_changed = true;
    LOG_LIMITED(LOG_ERROR, "tier",
                "the header of the message at log offset %" PRId64
                " is damaged, and there is no intact copy: it is not saved",
                at);
    return 0;
}

/* ---- gathering the spans ---- */

static struct str key_of(char key[KEY_MAX], struct str topic, int32_t id)
{
    put_be32(key, (uint32_t)id);
    memcpy(key + 4, topic.ptr, topic.len);
    return str_make(key, 4 + topic.len);
}

static struct queue_span *span_at(const struct header_check *c, size_t number)
{
    return number ? &c->spans[number - 1] : NULL;
}

static int add_to_span(struct header_check *c, const struct msg *m)
{
    char name[KEY_MAX];
    const struct str key = key_of(name, m->topic, m->queue_id);
    const struct offset_span own = part_offsets_of(m);
    const int64_t at = m->physical_offset;
    size_t before = (uintptr_t)map_get(&c->newest, key);
    struct queue_span *last = span_at(c, before);
    if (last && last->offsets.to == own.from) {
        last->offsets.to = own.to;
        last->last_at = at;
        return 0;
    }
    if (last && store_deleted_before(c->s, m->topic, at) > last->last_at)
        before = 0;
    if (!ARRAY_ROOM(c->spans, &c->spans_cap, c->n_spans + 1) ||
        !map_put(&c->newest, key, (void *)(uintptr_t)(c->n_spans + 1), NULL))
        return no_memory(c);
    c->spans[c->n_spans++] = (struct queue_span){m->topic, m->queue_id, own, at, at, before};
    if (before)
        span_at(c, before)->behind = c->n_spans;
    return 0;
}

/* Returns READ_FOUND if the queue that the record names has it at the offset that it names. */
static enum read_verdict find_entry(const struct header_check *c, const struct msg *m)
{
    struct cq *q = store_queue(c->s, m->topic, m->queue_id, false);
    int64_t offset = part_offsets_of(m).from;
    struct store_entry e;
    size_t n;
    if (q == NULL || offset < cq_log_min(q) || offset >= cq_max(q) ||
        m->physical_offset < store_deleted_at(c->s, m->topic))
        return READ_DAMAGED;
    enum read_verdict verdict = store_entries(c->s, q, offset, &e, 1, &n);
    if (verdict != READ_FOUND)
        return verdict;
    return e.physical_offset == m->physical_offset && e.queue_offset == offset ? READ_FOUND : READ_DAMAGED;
}

static int add_unlisted(struct header_check *c, int64_t at)
{
    if (!ARRAY_ROOM(c->unlisted, &c->unlisted_cap, c->n_unlisted + 1))
        return no_memory(c);
    c->unlisted[c->n_unlisted++] = (struct unlisted){at};
    return 0;
}

static int add_record(struct header_check *c, const struct msg *m)
{
    if (m->topic.len > TOPIC_MAX || misplaced_has(c->out, m->physical_offset))
        return 0;
    if (store_is_queued(m->sys_flag))
        return c->is_sealed ? 0 : add_to_span(c, m); /* sealed records need no confirmation */
    /* If it has an entry, its flags are damaged. */
    return find_entry(c, m) == READ_FOUND ? add_unlisted(c, m->physical_offset) : 0;
}

/* With is_sealed it ends at the first record that is not, and clears the flag. */
static int gather(struct header_check *c)
{
    const struct store_range *r = c->range;
    bool ends_file = r->offset + r->len == r->segment->size;
    c->end = c->from;
    c->n_spans = c->n_unlisted = 0;
    for (int64_t at = c->from; at < c->from + r->len;) {
        struct msg_view v;
        enum msg_decode_status status = decode_at(c, at, &v);
        if (status == MSG_BLANK || (status == MSG_INCOMPLETE && !ends_file))
            break;
        bool is_record = status == MSG_OK && v.m.physical_offset == at;
        if (c->is_sealed && !(is_record && store_is_sealed(c->s, &v))) {
            c->is_sealed = false;
            break;
        }
        if (!is_record) {
            c->undecodable += at == c->end;
            at++;
            continue;
        }
        if (add_record(c, &v.m))
            return -1;
        c->end = at += v.size;
    }
    return 0;
}

/* ---- comparing with the entries ---- */

static int by_log_offset(const void *a, const void *b)
{
    const struct unlisted *x = a, *y = b;
    return (x->at > y->at) - (x->at < y->at);
}

static struct unlisted *find_unlisted(const struct header_check *c, int64_t at)
{
    size_t n = 0;
    ARRAY_SEARCH(n, c->n_unlisted, i, c->unlisted[i].at < at);
    return n < c->n_unlisted && c->unlisted[n].at == at ? &c->unlisted[n] : NULL;
}

static int look_up(struct header_check *c, int64_t at)
{
    struct msg_view v;
    enum read_verdict verdict = decode_at(c, at, &v) == MSG_OK ? find_entry(c, &v.m) : READ_UNREADABLE;
    if (read_must_wait(verdict))
        return must_wait(c, at, verdict);
    return verdict == READ_FOUND ? 0 : add_unlisted(c, at);
}

/* Searches the queue's entries for the unlisted records. One whose entry cannot be read is left to its neighbours. */
static void claim_records(void *arg, struct cq *q)
{
    const struct header_check *c = arg;
    const struct log_range range = {c->unlisted[0].at, c->unlisted[c->n_unlisted - 1].at + 1};
    struct store_entry e[AT_ONCE];
    struct cq_bounds in;
    if (cq_last_end(q) <= range.begin || msg_is_lmq(cq_topic(q)) || cq_bounds_in(q, &range, &in))
        return;
    int64_t position = in.begin < in.end && in.begin < cq_max(q) ? cq_locate(q, in.begin, true) : -1;
    for (int n; position >= 0 && (n = cq_read(q, position, e, AT_ONCE, true)) > 0; position += n) {
        for (int i = 0; i < n; i++) {
            struct unlisted *u = cq_entry_valid(&e[i]) ? find_unlisted(c, e[i].physical_offset) : NULL;
            if (u && !cq_entry_blank(&e[i]))
                *u = (struct unlisted){u->at, q, e[i].queue_offset};
        }
        if (e[n - 1].queue_offset >= in.end)
            break;
    }
}

static bool names_its_entry(const struct unlisted *u, const struct msg *m)
{
    bool is_of_queue = m->queue_id == cq_id(u->owner) && str_eq(m->topic, cq_topic(u->owner));
    return is_of_queue && store_is_queued(m->sys_flag) && part_offsets_of(m).from == u->offset;
}

/* Has the store restore a record that contradicts its entry, or correct the entry. */
static int restore_by_entry(struct header_check *c, struct unlisted *u, struct buf *copy)
{
    const uint8_t *record = c->range->map + (u->at - c->from);
    struct store_entry e;
    struct msg_view v;
    size_t n;
    if (decode_at(c, u->at, &v) != MSG_OK || names_its_entry(u, &v.m)) /* a damaged body is the caller's business */
        return 0;
    const uint32_t size = v.size, crc = crc32_ieee(record, size);
    enum read_verdict verdict = store_entries(c->s, u->owner, u->offset, &e, 1, &n);
    if (verdict == READ_FOUND)
        verdict = store_read_entry(c->s, u->owner, &e, copy, &v);
    if (read_must_wait(verdict))
        return must_wait(c, u->at, verdict);
    if (verdict == READ_DAMAGED && store_place_of(c->s, u->owner, u->offset) == u->at)
        return leave_out(c, u->at);
    if (verdict != READ_FOUND || e.physical_offset != u->at) {
        u->owner = NULL;
        return 0;
    }
    if (copy->len != size || memcmp(record, copy->data, size) != 0)
        return err_set(c->err, EIO,
                       "the damaged message at log offset %" PRId64 " cannot be overwritten: replace this disk", u->at);
    c->has_changed |= crc != crc32_ieee(record, size);
    return 0;
}

static int compare_with_entries(struct header_check *c)
{
    struct buf copy = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < c->n_spans; i++) {
        r = look_up(c, c->spans[i].first_at);
        if (r == 0 && c->spans[i].last_at != c->spans[i].first_at)
            r = look_up(c, c->spans[i].last_at);
    }
    if (r || c->n_unlisted == 0)
        return r;
    qsort(c->unlisted, c->n_unlisted, sizeof *c->unlisted, by_log_offset);
    store_each_queue(c->s, claim_records, c);
    for (size_t i = 0; r == 0 && i < c->n_unlisted; i++)
        if (c->unlisted[i].owner)
            r = restore_by_entry(c, &c->unlisted[i], &copy);
    buf_free(&copy);
    return r;
}

/* ---- records without entries: comparing with a replica ---- */

static bool lacks_entry(const struct header_check *c, int64_t at)
{
    const struct unlisted *u = find_unlisted(c, at);
    return u && u->owner == NULL;
}

/* Returns whether the span is one record that neither an entry nor a neighbour confirms. */
static bool is_lone(const struct header_check *c, const struct queue_span *span)
{
    return span->first_at == span->last_at && lacks_entry(c, span->first_at);
}

/* Returns a span that a lone record would begin or end if one bit of its topic or queue id were different, or NULL. */
static const struct queue_span *find_twin(const struct header_check *c, const struct queue_span *lone)
{
    char name[KEY_MAX];
    const struct str key = key_of(name, lone->topic, lone->id);
    for (size_t bit = 0; bit < 8 * key.len; bit++) {
        ((uint8_t *)name)[bit / 8] ^= (uint8_t)(1 << bit % 8);
        for (const struct queue_span *s = span_at(c, (uintptr_t)map_get(&c->newest, key)); s; s = span_at(c, s->before))
            if (s->last_at < lone->first_at ? s->offsets.to == lone->offsets.from : s->offsets.from == lone->offsets.to)
                return lacks_entry(c, s->last_at) ? s : NULL;
        ((uint8_t *)name)[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    return NULL;
}

/* Returns a span of the topic to which a damaged record in or next to this span would belong. NULL: there is no sign of
 * damage. */
static const struct queue_span *find_damaged(const struct header_check *c, const struct queue_span *span)
{
    if ((span->before || c->undecodable) && lacks_entry(c, span->first_at))
        return span;
    if (span->behind && lacks_entry(c, span->last_at))
        return span;
    return is_lone(c, span) ? find_twin(c, span) : NULL;
}

static int repair_topic(struct header_check *c, struct str topic, struct map *repaired)
{
    char name[TOPIC_MAX];
    if (!store_topic_ok(topic) || map_get(repaired, topic))
        return 0;
    topic = str_make(memcpy(name, topic.ptr, topic.len), topic.len); /* the repair may overwrite it in the log */
    if (!map_put(repaired, topic, c, NULL))
        return no_memory(c);
    c->has_repaired = c->has_changed = true;
    /* EILSEQ: no copy has a record that cannot be decoded. */
    return store_repair_deleted(c->s, topic, c->from, c->end, c->err) >= 0 || c->err->code == EILSEQ ? 0 : -1;
}

/* Each repair reads the range again, so it is only for topics that show damage. */
static int compare_with_replica(struct header_check *c)
{
    struct map repaired = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < c->n_spans; i++) {
        const struct queue_span *damaged = find_damaged(c, &c->spans[i]);
        if (damaged)
            r = repair_topic(c, damaged->topic, &repaired);
    }
    map_free(&repaired, NULL);
    return r;
}

/* ---- records without entries and copies: comparing with the neighbours ---- */

/* Returns whether b can follow a in their queue: a gap needs as many doubtful records between them in the log. */
static bool may_follow(const struct header_check *c, const struct queue_span *a, const struct queue_span *b)
{
    if (b->offsets.from < a->offsets.to)
        return false;
    int64_t doubtful = c->undecodable + (int64_t)(count_below(c->out, b->first_at) - count_below(c->out, a->last_at));
    for (const struct queue_span *s = a + 1; s < b; s++)
        doubtful += s->first_at > a->last_at && (s->id == a->id || str_eq(s->topic, a->topic)) && is_lone(c, s);
    uint64_t gap = (uint64_t)b->offsets.from - (uint64_t)a->offsets.to;
    return gap <= (uint64_t)doubtful;
}

/* Returns whether a lone record has an impossible place, or one that a confirmed neighbour contradicts. */
static bool is_refuted(const struct header_check *c, const struct queue_span *lone)
{
    const struct queue_span *before = span_at(c, lone->before), *behind = span_at(c, lone->behind);
    if (lone->id < 0 || lone->offsets.from < 0)
        return true;
    if (before && !is_lone(c, before) && !may_follow(c, before, lone))
        return true;
    return behind && !is_lone(c, behind) && !may_follow(c, lone, behind);
}

/* Returns the log offset of the span's record that has to be left out, or -1. */
static int64_t find_misplaced(const struct header_check *c, const struct queue_span *span)
{
    const struct queue_span *behind = span_at(c, span->behind);
    if (is_lone(c, span))
        return is_refuted(c, span) ? span->first_at : -1;
    if (behind == NULL || is_lone(c, behind) || behind->offsets.from <= 0 ||
        span->offsets.to - 1 != behind->offsets.from)
        return -1;
    /* Two records have the same offset: one of another queue has continued one of the spans. */
    return lacks_entry(c, span->last_at) ? span->last_at : lacks_entry(c, behind->first_at) ? behind->first_at : -1;
}

/* Leaves out one record at most, since the next one may fit without it. */
static int compare_with_neighbours(struct header_check *c)
{
    for (size_t i = 0; i < c->n_spans; i++) {
        int64_t at = find_misplaced(c, &c->spans[i]);
        if (at >= 0)
            return leave_out(c, at);
    }
    return 0;
}

static int check_once(struct header_check *c)
{
    c->undecodable = 0;
    c->has_changed = false;
    c->is_sealed = true;
    int r = gather(c);
    if (r == 0 && !c->is_sealed)
        r = gather(c);
    if (r == 0)
        r = compare_with_entries(c);
    if (r == 0 && !c->has_changed && !c->has_repaired)
        r = compare_with_replica(c);
    if (r == 0 && !c->has_changed)
        r = compare_with_neighbours(c);
    map_free(&c->newest, NULL);
    c->newest = (struct map){0};
    return r;
}

int headers_check(struct store *s, const struct store_range *range, int64_t from, struct misplaced *out,
                  struct err *err)
{
    struct header_check c = {.s = s, .range = range, .from = from, .out = out, .err = err};
    int r;
    while ((r = check_once(&c)) == 0 && c.has_changed)
        continue;
    free(c.spans);
    free(c.unlisted);
    return r;
}
