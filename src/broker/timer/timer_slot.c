/*
 * Delivers the messages of one slot of the timer wheel. Their entries in the timer log form a chain from the newest to
 * the oldest. It is read in parts of limited size, and each part is delivered from its oldest message on, which is also
 * the order of the commit log. Recalls and copies of messages are looked at first.
 */
#include "base/array.h"
#include "base/log.h"
#include "base/minmax.h"
#include "broker/loop/undelivered.h"
#include "broker/timer/timer_int.h"
#include "message/recall_limit.h"
#include "os/clock.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    PART = 256 * 1024, /* maximum number of entries of the timer log in memory */
    NEAR = 64 * 1024,  /* messages that are closer together than this in the commit log are read ahead at once */
};

struct timer_deleted {
    struct str topic;   /* topic of the recalled message */
    int64_t born_until; /* a message with the id that was born later is not recalled */
    int found;
    int repeated; /* number of further recalls: each is stored in the format of either version of Java */
};

void timer_slot_free(struct timer_slot *s)
{
    map_free(&s->deleted, NULL);
    arena_free(&s->names);
    twins_free(&s->twins);
    free(s->starts);
    free(s->units);
    *s = (struct timer_slot){0};
}

static bool takes_back(const struct tlog_entry *u)
{
    return (u->magic & TLOG_DELETE) && !(u->magic & TLOG_ROLL);
}

static const struct tlog_entry *unit(const struct timer_slot *s, size_t i)
{
    return &s->units[s->n_units - 1 - i];
}

/* Returns whether a later copy of the message is in this slot, too. number: of the entry, counted from the oldest. */
static bool is_superseded(const struct timer_slot *s, int64_t number)
{
    return (size_t)number < s->twins.n && s->twins.items[number].superseded;
}

/* ---- the message of an entry ---- */

/* Finds the first message of the timer topic in [*offset, end) whose log offset is known: that of a damaged one may not
 * be. Sets *offset to `end` if there is none. */
static enum read_verdict next_known(struct timer *t, struct cq *q, int64_t *offset, int64_t end,
                                    int64_t *physical_offset)
{
    for (; *offset < end; ++*offset) {
        struct store_entry e;
        size_t n;
        enum read_verdict found = store_entries(t->b->store, q, *offset, &e, 1, &n);
        if (read_must_wait(found))
            return found;
        *physical_offset = found == READ_FOUND ? e.physical_offset : -1;
        if (*physical_offset >= 0)
            break;
    }
    return READ_FOUND;
}

/* Finds the queue offsets [*from, *to) of the timer topic's messages that may be at this log offset. */
static enum read_verdict find_in_queue(struct timer *t, int64_t physical_offset, int64_t *from, int64_t *to)
{
    struct cq *q = timer_queue(t);
    int64_t end = q ? cq_max(q) : 0, at = -1;
    enum read_verdict found = READ_FOUND;
    *from = q ? cq_min(q) : 0;
    for (int64_t high = end; *from < high && found == READ_FOUND;) {
        int64_t middle = *from + (high - *from) / 2, known = middle;
        found = next_known(t, q, &known, high, &at);
        if (known < high && at < physical_offset)
            *from = known + 1;
        else
            high = middle;
    }
    *to = *from;
    if (found == READ_FOUND)
        found = next_known(t, q, to, end, &at);
    if (*to < end && at == physical_offset)
        *from = (*to)++;
    return found;
}

/*
 * Returns whether an entry whose record is no longer in the log was not needed any more. Retention has waited until a
 * spare entry of a stage, or a recall, was superseded. A spare entry for the delivery time meets its copy then, unless a
 * stage has ended that, because the topic was deleted. And a new master may not have reached a slot that the former one
 * has dealt with. For these two the journal tells whether retention found nothing waiting.
 */
static bool was_not_needed(struct timer *t, const struct tlog_entry *u)
{
    if (u->magic & TLOG_DELETE || (u->magic & TLOG_SPARE && u->magic & TLOG_ROLL))
        return true;
    return (u->magic & TLOG_SPARE || t->slot.time_ms < timer_floor(t, t->elsewhere.read_ms)) &&
           discard_has_expired(t->b, u->physical_offset);
}

static void find_record(void *log_offset, const struct discard_record *r)
{
    int64_t *at = log_offset;
    if (r->what.real_topic.len && *at >= r->what.log_offset && *at < r->what.log_offset + r->what.log_size)
        *at = -1;
}

/* Returns whether the message was discarded together with its file, to make room. */
static bool is_recorded(struct timer *t, int64_t log_offset)
{
    discard_each_in(t->b, STR_LIT(TIMER_TOPIC), STR_LIT(""), 0, find_record, &log_offset);
    return log_offset < 0;
}

/* Passes an entry whose message has expired or is damaged. The timer log has no checksums, so the entry may be what is
 * damaged: then the queue has no message at its offset. */
static enum timer_outcome pass_lost(struct timer *t, const struct tlog_entry *u, enum read_verdict why)
{
    struct discard d = {.log_offset = u->physical_offset, .log_size = u->size};
    undelivered_unread(&d, why);
    if (why == READ_DAMAGED && u->physical_offset >= store_log_begin(t->b->store)) {
        enum read_verdict found = find_in_queue(t, u->physical_offset, &d.from, &d.to);
        if (found != READ_FOUND)
            return timer_waits_for(found);
        if (d.from == d.to)
            return timer_is_damaged(t, "an entry of the timer log refers to no message");
        if (d.to > d.from + 1)
            d.to = d.from = 0; /* the others may be due at other times, or be delivered */
    }
    /* The master answers for the messages that it has dealt with. */
    if (t->follows || (why == READ_EXPIRED && (was_not_needed(t, u) || is_recorded(t, u->physical_offset))))
        return TIMER_PASSED;
    if (u->magic & TLOG_DELETE)
        d.detail = STR_LIT("a recall: the message that it names is delivered");
    return timer_discard(t, d);
}

/* Reads the message to which an entry refers. If there is none, *outcome says how to continue. */
static bool read_message(struct timer *t, const struct tlog_entry *u, struct timer_message *m,
                         enum timer_outcome *outcome)
{
    bool in_log = u->physical_offset < store_log_end(t->b->store);
    enum read_verdict found = in_log ? timer_read(t, u->physical_offset, m) : READ_DAMAGED;
    if (found != READ_FOUND) {
        *outcome = read_must_wait(found) ? timer_waits_for(found) : pass_lost(t, u, found);
        return false;
    }
    if (str_eqz(m->v.m.topic, TIMER_TOPIC) && m->v.size == (uint32_t)u->size && m->out_ms >= 0 &&
        (m->delete_key.len > 0) == !!(u->magic & TLOG_DELETE) &&
        (u->magic & TLOG_ROLL || timer_floor(t, m->out_ms) == timer_floor(t, tlog_time(u))))
        return true;
    *outcome = timer_is_damaged(t, "an entry of the timer log refers to another message");
    return false;
}

/* ---- recalls ---- */

enum { KEY_MAX = 1024 };

/* Writes the key of a recalled message, TOPIC+ID, as two topics may have messages with one id. Returns the null string if
 * it is too long. */
static struct str deleted_key(char key[KEY_MAX], struct str topic, struct str id)
{
    int n = snprintf(key, KEY_MAX, "%.*s+%.*s", STR_ARG(topic), STR_ARG(id));
    return n < KEY_MAX ? str_make(key, (size_t)n) : STR_NULL;
}

/* Records which message is recalled by the message of this entry. */
static enum timer_outcome note_deleted(struct timer *t, const struct tlog_entry *u)
{
    struct timer_slot *s = &t->slot;
    struct timer_message m;
    enum timer_outcome outcome;
    if (!read_message(t, u, &m, &outcome))
        return outcome;
    char text[KEY_MAX];
    struct str key = deleted_key(text, m.real_topic, timer_recalled_id(&m));
    if (str_is_null(key))
        return TIMER_PASSED;
    struct timer_deleted *d = map_get(&s->deleted, key);
    if (d) {
        d->born_until = max_i64(d->born_until, recall_born_until(&m.v.m));
        d->repeated++;
        return TIMER_PASSED;
    }
    d = arena_alloc(&s->names, sizeof *d + m.real_topic.len + 1);
    if (d == NULL)
        return TIMER_FAILED;
    char *name = (char *)(d + 1);
    *d = (struct timer_deleted){.topic = str_put(&name, m.real_topic), .born_until = recall_born_until(&m.v.m)};
    return map_put(&s->deleted, key, d, NULL) ? TIMER_PASSED : TIMER_FAILED;
}

/* Returns whether the message is recalled: another message with the same delivery time names it. */
static bool is_deleted(struct timer *t, const struct timer_message *m)
{
    char text[KEY_MAX];
    if (t->slot.deleted.count == 0 || m->uniq_key.len == 0)
        return false;
    struct str key = deleted_key(text, m->real_topic, m->uniq_key);
    struct timer_deleted *d = str_is_null(key) ? NULL : map_get(&t->slot.deleted, key);
    if (d == NULL || m->v.m.born_time > d->born_until)
        return false;
    d->found++;
    return true;
}

/* ---- opening a slot ---- */

static enum timer_outcome read_part(struct timer *t, int64_t pos, int64_t *next)
{
    struct timer_slot *s = &t->slot;
    if (s->units == NULL)
        s->units = malloc(PART * sizeof *s->units);
    int64_t n = s->units ? timers_walk(t->files, pos, s->time_ms, s->units, PART, next) : -ENOMEM;
    s->n_units = n < 0 ? 0 : (size_t)n;
    s->next = 0;
    if (n == -EBADMSG || n == -EIO)
        return timer_is_damaged(t, "entries of the timer log are missing or cannot be read");
    if (n < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "cannot read the timer log: %s; trying again", strerror((int)-n));
    return n < 0 ? TIMER_FAILED : TIMER_PASSED;
}

static bool add_start(struct timer_slot *s, int64_t pos)
{
    if (!ARRAY_ROOM(s->starts, &s->cap_starts, s->n_starts + 1))
        return false;
    s->starts[s->n_starts++] = pos;
    return true;
}

static void close_slot(struct timer_slot *s)
{
    map_clear(&s->deleted, NULL);
    arena_free(&s->names);
    twins_free(&s->twins);
    /* Frees the entries if there were many; otherwise the memory is used again. */
    if (s->before > 0 || s->n_starts > 1 || s->n_units > PART / 16) {
        free(s->units);
        s->units = NULL;
    }
    s->open = false;
}

/* Reads the whole chain of entries once, to find where each part begins. Afterwards the oldest part is in memory. */
static enum timer_outcome find_parts(struct timer *t, const struct wheel_slot *slot, bool *twins, bool *recalls)
{
    struct timer_slot *s = &t->slot;
    int64_t count = 0;
    for (int64_t pos = slot->last, next; pos >= 0; pos = next) {
        enum timer_outcome o = add_start(s, pos) ? read_part(t, pos, &next) : TIMER_FAILED;
        if (o != TIMER_PASSED)
            return o;
        for (size_t i = 0; i < s->n_units; i++) {
            *twins |= s->units[i].twin;
            *recalls |= takes_back(&s->units[i]);
            count += tlog_weight(&s->units[i]);
        }
    }
    return count == slot->num && s->n_starts ? TIMER_PASSED
                                             : timer_is_damaged(t, "the timer wheel and the timer log do not agree");
}

/* Calls fn for each entry of the slot, oldest first, with its number. Afterwards the oldest part is in memory again. */
static enum timer_outcome
each_entry(struct timer *t, enum timer_outcome (*fn)(struct timer *t, const struct tlog_entry *u, int64_t number))
{
    struct timer_slot *s = &t->slot;
    enum timer_outcome o = TIMER_PASSED;
    int64_t number = 0, next;
    for (size_t part = s->n_starts; o == TIMER_PASSED && part-- > 0;) {
        for (size_t i = 0; o == TIMER_PASSED && i < s->n_units; i++)
            o = fn(t, unit(s, i), number++);
        if (o == TIMER_PASSED && s->n_starts > 1)
            o = read_part(t, s->starts[part ? part - 1 : s->n_starts - 1], &next);
    }
    return o;
}

static enum timer_outcome note_twin(struct timer *t, const struct tlog_entry *u, int64_t number)
{
    struct twin twin = twin_of(u, number);
    struct timer_message m;
    twin.time_ms = t->slot.time_ms;
    /* Older brokers and Java's write no lineage. */
    enum read_verdict found = u->lineage ? READ_EXPIRED : timer_read(t, u->physical_offset, &m);
    if (read_must_wait(found) && u->physical_offset < store_log_end(t->b->store))
        return timer_waits_for(found);
    if (found == READ_FOUND && m.out_ms >= 0)
        twin.lineage = timer_entry_of(t, &m).lineage;
    return twins_add(&t->slot.twins, &twin) ? TIMER_PASSED : TIMER_FAILED;
}

static enum timer_outcome note_recall(struct timer *t, const struct tlog_entry *u, int64_t number)
{
    return takes_back(u) && !is_superseded(&t->slot, number) ? note_deleted(t, u) : TIMER_PASSED;
}

static enum timer_outcome open_slot(struct timer *t, const struct wheel_slot *slot)
{
    struct timer_slot *s = &t->slot;
    bool twins = false, recalls = false;
    s->time_ms = slot->time_ms;
    s->n_starts = s->n_units = s->next = 0;
    s->before = 0;
    enum timer_outcome o = find_parts(t, slot, &twins, &recalls);
    if (o == TIMER_PASSED && twins) {
        o = each_entry(t, note_twin);
        twins_supersede(&s->twins);
    }
    if (o == TIMER_PASSED && recalls && !t->follows)
        o = each_entry(t, note_recall);
    s->open = o == TIMER_PASSED;
    return o;
}

/* Skips the messages of this slot that were delivered before the timer was stopped. */
static enum timer_outcome find_place(struct timer *t)
{
    struct timer_slot *s = &t->slot;
    int64_t done = timers_done(t->files), next;
    while (done - s->before >= (int64_t)s->n_units && s->n_starts > 1) {
        s->before += (int64_t)s->n_units;
        enum timer_outcome o = read_part(t, s->starts[--s->n_starts - 1], &next);
        if (o != TIMER_PASSED)
            return o;
    }
    s->next = (size_t)(done - s->before);
    return TIMER_PASSED;
}

/* ---- the entries of a slot ---- */

/* Asks the store to read ahead the messages of the next round. */
static void read_ahead(struct timer *t)
{
    const struct timer_slot *s = &t->slot;
    int64_t from = -1, to = -1;
    for (size_t i = s->next; i < s->n_units && i < s->next + TIMER_BATCH; i++) {
        const struct tlog_entry *u = unit(s, i);
        if (from >= 0 && u->physical_offset >= from && u->physical_offset - to <= NEAR) {
            to = u->physical_offset + u->size;
            continue;
        }
        if (from >= 0)
            store_want(t->b->store, from, to - from);
        from = u->physical_offset;
        to = from + u->size;
    }
    if (from >= 0)
        store_want(t->b->store, from, to - from);
}

/* Enters the same record again, for its delivery time. spare: a copy of it is expected, which then supersedes it. */
static enum timer_outcome carry(struct timer *t, struct timer_entry *e, bool spare, size_t index)
{
    e->stage_ms = 0;
    e->twin = true;
    e->spare = spare;
    timer_sweep_note_carried(&t->sweep, e->deliver_ms);
    timer_put_entry(t, e, index);
    return TIMER_PASSED;
}

/*
 * Ends a stage of a message that is not due yet. The master stores it anew. A replica cannot be sure of that, as its master
 * may be an older broker or Java's, with other stages: it keeps the record until the delivery time.
 */
static enum timer_outcome end_stage(struct timer *t, const struct tlog_entry *u, const struct timer_message *m,
                                    size_t index)
{
    struct timer_entry e = timer_entry_of(t, m);
    int64_t now = clock_wall_ms();
    bool was_carried = u->magic & TLOG_SPARE && e.stage_ms != t->slot.time_ms;
    if (t->follows || was_carried ||
        (!t->elsewhere_by_slave && timer_done_elsewhere(t, m->v.m.queue_offset, t->slot.time_ms)))
        return carry(t, &e, true, index);
    /* A recall goes on: its message comes back if the topic is restored. */
    if (m->delete_key.len == 0 && timer_topic_was_deleted(t, m))
        return timer_pass_deleted(t, m);
    if (broker_acts(t->b) || e.deliver_ms < now + TIMER_NEAR_MS)
        return carry(t, &e, false, index);
    int64_t stage_ms = timer_first_stage(t, now, e.deliver_ms);
    enum put_status status = timer_put_anew(t, m, u->write_ms, stage_ms ? stage_ms : m->out_ms, false, index);
    if (status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED)
        return carry(t, &e, false, index);
    if (status != PUT_OK)
        return TIMER_FAILED;
    timer_tally_add(t, m, e.deletes ? TIMER_RECALL_ROLLED : TIMER_ROLLED, index);
    return TIMER_PASSED;
}

static bool needs_message(const struct timer *t, size_t index)
{
    const struct tlog_entry *u = unit(&t->slot, index);
    return !takes_back(u) && (!t->follows || u->magic & TLOG_ROLL) &&
           !is_superseded(&t->slot, t->slot.before + (int64_t)index);
}

static enum timer_outcome deliver_one(struct timer *t, size_t index)
{
    const struct tlog_entry *u = unit(&t->slot, index);
    struct timer_message m;
    enum timer_outcome outcome = TIMER_PASSED;
    if (!needs_message(t, index) || !read_message(t, u, &m, &outcome))
        return outcome;
    int64_t due_ms = timer_floor(t, m.out_ms);
    if (timer_done_elsewhere(t, m.v.m.queue_offset, due_ms)) {
        /* Its message may be in a later slot, and a restart forgets the other broker's progress. */
        if (m.delete_key.len && due_ms > t->slot.time_ms) {
            struct timer_entry e = timer_entry_of(t, &m);
            return carry(t, &e, true, index);
        }
        if (!t->follows && !is_deleted(t, &m))
            timer_tally_add(t, &m, TIMER_LEFT, index);
        return TIMER_PASSED;
    }
    if (due_ms > t->slot.time_ms)
        return end_stage(t, u, &m, index);
    if (t->follows || (m.real_topic.len && is_deleted(t, &m)))
        return TIMER_PASSED;
    return timer_put_due(t, &m, u->write_ms, TIMER_DELIVERED, index);
}

/* Has the discards recorded for the entries from this one on, as far as they have no message, so that they share a sync. */
static void record_lost_ahead(struct timer *t, size_t from)
{
    struct timer_message m;
    enum timer_outcome outcome = TIMER_WAITS;
    for (size_t i = from; i < t->slot.n_units && i < from + TIMER_BATCH && outcome != TIMER_FAILED; i++)
        if (needs_message(t, i) && read_message(t, unit(&t->slot, i), &m, &outcome))
            return;
}

/* Ends the delivery of a slot. Each recall was counted as one waiting message less; that is corrected here for repeated
 * recalls, and for those that have found no message, or several. */
static void finish_slot(struct timer *t)
{
    struct timer_slot *s = &t->slot;
    assert(s->open && s->n_starts == 1 && s->next >= s->n_units); /* all parts of the slot are delivered */
    for (struct map_slot *e = NULL; (e = map_next(&s->deleted, e));) {
        const struct timer_deleted *d = e->value;
        if (d->topic.len)
            topic_counts_add(t->metrics, d->topic, d->repeated + 1 - d->found);
    }
    close_slot(s);
    timers_slot_done(t->files);
}

static enum timer_outcome deliver_round(struct timer *t)
{
    struct timer_slot *s = &t->slot;
    enum timer_outcome last = TIMER_PASSED;
    size_t i = s->next;
    assert(s->open && t->round.n == 0 && t->round.bytes == 0);
    if (!t->follows)
        read_ahead(t);
    while (i < s->n_units && i - s->next < TIMER_BATCH && t->round.bytes < TIMER_BATCH_BYTES &&
           (last = deliver_one(t, i)) == TIMER_PASSED)
        i++;
    if (last == TIMER_WAITS)
        record_lost_ahead(t, i + 1);
    s->next = timer_put_commit(t, s->time_ms, i);
    assert(s->next <= i); /* only messages that were handled count as done */
    timers_set_done(t->files, s->before + (int64_t)s->next);
    return s->next < i ? TIMER_FAILED : last;
}

bool timer_deliver(struct timer *t)
{
    struct timer_slot *s = &t->slot;
    struct wheel_slot due;
    if (clock_mono_ms() < t->slot_retry_ms || (!s->open && !timers_due(t->files, t->write_ms, &due)))
        return false;
    enum timer_outcome o = s->open ? TIMER_PASSED : open_slot(t, &due);
    if (o == TIMER_PASSED)
        o = find_place(t);
    if (o != TIMER_PASSED) {
        t->slot_retry_ms = timer_retry_at(o);
        close_slot(s);
        return false;
    }
    if (s->next < s->n_units && (o = deliver_round(t)) != TIMER_PASSED)
        t->slot_retry_ms = timer_retry_at(o);
    t->changed = true;
    if (s->next >= s->n_units && s->n_starts <= 1)
        finish_slot(t);
    return true;
}
