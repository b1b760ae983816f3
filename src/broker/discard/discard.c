#include "broker/discard/discard.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/discard/discard_int.h"
#include "store/deletion.h"

/* A record for which a cursor has waited is not folded into a total for this long. The cursor would not find it, and have
 * it recorded a second time. */
enum { WANTED_MS = 2000 };

int64_t discard_incarnation(const struct broker *b, struct str topic)
{
    struct discards *j = b->discards;
    int64_t deleted_at = topic.len ? store_deleted_at(b->store, topic) : -1;
    pthread_mutex_lock(&j->lock);
    int64_t remembered = discard_set_incarnation(&j->set, topic);
    pthread_mutex_unlock(&j->lock);
    return deleted_at > remembered ? deleted_at : remembered;
}

static struct discard_record record_of(const struct broker *b, const struct discard *d)
{
    int64_t now = clock_wall_ms();
    struct discard_record r = {
        .what = *d, .incarnation = discard_incarnation(b, d->topic), .first_ms = now, .last_ms = now};
    if (d->from < 0 || d->from >= d->to)
        r.what.from = r.what.to = 0;
    if (d->log_offset < 0 || d->log_size <= 0)
        r.what.log_offset = r.what.log_size = 0;
    if (r.what.to == 0 && d->log_offset > 0 && r.what.log_size == 0) {
        r.what.log_offset = d->log_offset;
        r.what.log_size = 1;
    }
    return r;
}

static bool add(struct discards *j, const struct discard_record *r)
{
    return discard_set_trim(&j->set, DISCARD_SET_BYTES, r->last_ms) && discard_set_add(&j->set, r);
}

bool discard_pass(struct broker *b, const struct discard *d)
{
    struct discards *j = b->discards;
    const struct discard_record r = record_of(b, d);
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&j->lock);
    int64_t change = discard_set_has(&j->set, &r, j->confirmed, now);
    bool added = change == 0 && !discard_set_is_crowded(&j->set, now - WANTED_MS) && add(j, &r);
    if (added)
        change = discard_set_has(&j->set, &r, j->confirmed, now);
    bool confirmed = change && change <= j->confirmed;
    pthread_mutex_unlock(&j->lock);
    if (added)
        discards_hurry(j);
    return confirmed;
}

void discard_note(struct broker *b, const struct discard *d)
{
    struct discards *j = b->discards;
    const struct discard_record r = record_of(b, d);
    pthread_mutex_lock(&j->lock);
    bool known = discard_set_has(&j->set, &r, INT64_MAX, 0) != 0, added = !known && add(j, &r);
    pthread_mutex_unlock(&j->lock);
    if (added)
        repeater_wake(&j->thread);
    else if (!known)
        LOG(LOG_ERROR, "discard",
            "out of memory for the record of discarded messages: %s, offsets %lld to %lld of queue %d of topic %.*s, group %.*s",
            discard_reason_name(d->reason), (long long)d->from, (long long)d->to, (int)d->queue_id, STR_ARG(d->topic),
            STR_ARG(d->group));
}

bool discard_note_order(struct broker *b, const struct discard *d, struct str ranges, int64_t count)
{
    struct discards *j = b->discards;
    struct discard_record r = record_of(b, d);
    r.scope = DISCARD_OF_ORDER;
    r.ranges = ranges;
    r.count = count;
    pthread_mutex_lock(&j->lock);
    /* Room is made afterwards, at the cost of the order's own topic if that takes most. */
    bool added = discard_set_add_order(&j->set, &r);
    (void)discard_set_trim(&j->set, DISCARD_SET_BYTES, r.last_ms);
    pthread_mutex_unlock(&j->lock);
    repeater_wake(&j->thread);
    return added;
}

void discard_recovered(struct broker *b, const struct discard *d)
{
    struct discards *j = b->discards;
    const struct discard_record r = record_of(b, d);
    pthread_mutex_lock(&j->lock);
    (void)discard_set_recover(&j->set, &r); /* without memory the messages go on counting as lost */
    pthread_mutex_unlock(&j->lock);
    repeater_wake(&j->thread);
}

void discard_note_cut(struct broker *b, const struct discard *d)
{
    discard_recovered(b, d);
    discard_note(b, d);
}

void discard_undeleted(struct broker *b, struct str topic)
{
    struct discards *j = b->discards;
    pthread_mutex_lock(&j->lock);
    (void)discard_set_undelete(&j->set, topic, clock_wall_ms()); /* as above */
    pthread_mutex_unlock(&j->lock);
    repeater_wake(&j->thread);
}

bool discard_each(struct broker *b, void (*fn)(void *arg, const struct discard_record *r), void *arg)
{
    struct discards *j = b->discards;
    struct buf text = {0};
    struct arena a = {0};
    struct discard_record r;
    pthread_mutex_lock(&j->lock);
    discard_set_write(&j->set, 0, &text);
    pthread_mutex_unlock(&j->lock);
    const struct json *journal = buf_ok(&text) ? json_parse_own(&a, buf_str(&text), NULL) : NULL;
    JSON_EACH(one, json_get(journal, "records"))
        if (discard_record_read(one, &r) && discard_has_messages(&r))
            discard_record_each(&r, NULL, fn, arg);
    arena_free(&a);
    buf_free(&text);
    return journal != NULL;
}

void discard_scan(struct broker *b, void (*fn)(void *arg, const struct discard_record *r), void *arg)
{
    struct discards *j = b->discards;
    pthread_mutex_lock(&j->lock);
    for (size_t i = 0; i < j->set.count; i++) {
        struct discard_record r = j->set.entries[i]->record;
        if (r.ranges.len)
            str_split(&(struct str){r.ranges.ptr + 1, r.ranges.len - 1}, ' ', &r.what.group);
        fn(arg, &r);
    }
    pthread_mutex_unlock(&j->lock);
}

bool discard_has_expired(struct broker *b, int64_t log_offset)
{
    struct discards *j = b->discards;
    const struct discard_record r =
        record_of(b, &(struct discard){.reason = DISCARD_EXPIRED, .log_offset = log_offset, .log_size = 1});
    pthread_mutex_lock(&j->lock);
    bool known = discard_set_has(&j->set, &r, INT64_MAX, 0) != 0;
    pthread_mutex_unlock(&j->lock);
    return known;
}

struct record_filter {
    struct str topic, group;
    int32_t queue_id;
    int64_t incarnation;
    void (*fn)(void *arg, const struct discard_record *r);
    void *arg;
};

/* Calls `take` for the records that are sorted under a group and a queue. Call with the lock. */
static void each_under(const struct discard_set *s, struct str group, int32_t queue_id,
                       void (*take)(struct record_filter *x, const struct discard_record *r), struct record_filter *x)
{
    size_t end = queue_id < INT32_MAX ? discard_set_seek(s, x->topic, group, queue_id + 1) : 0;
    for (size_t i = discard_set_seek(s, x->topic, group, queue_id); i < end; i++)
        if (s->entries[i]->record.incarnation == x->incarnation)
            take(x, &s->entries[i]->record);
}

static void take_unless_order(struct record_filter *x, const struct discard_record *r)
{
    if (r->scope != DISCARD_OF_ORDER)
        x->fn(x->arg, r);
}

static void take_range_of_queue(void *arg, const struct discard_record *range)
{
    const struct record_filter *x = arg;
    if (range->what.queue_id == x->queue_id)
        x->fn(x->arg, range);
}

static void take_order(struct record_filter *x, const struct discard_record *r)
{
    if (r->scope == DISCARD_OF_ORDER)
        discard_record_each(r, &x->group, take_range_of_queue, x);
}

void discard_each_in(struct broker *b, struct str topic, struct str group, int32_t queue_id,
                     void (*fn)(void *arg, const struct discard_record *r), void *arg)
{
    struct discards *j = b->discards;
    struct record_filter x = {topic, group, queue_id, discard_incarnation(b, topic), fn, arg};
    pthread_mutex_lock(&j->lock);
    each_under(&j->set, group, queue_id, take_unless_order, &x);
    each_under(&j->set, group, 0, take_order, &x);
    if (group.len)
        each_under(&j->set, STR_NULL, 0, take_order, &x);
    pthread_mutex_unlock(&j->lock);
}

static void take_total(struct record_filter *x, const struct discard_record *r)
{
    if (r->scope == (x->topic.len ? DISCARD_OF_TOPIC : DISCARD_OF_BROKER))
        x->fn(x->arg, r);
}

void discard_each_total(struct broker *b, struct str topic, struct str group,
                        void (*fn)(void *arg, const struct discard_record *r), void *arg)
{
    struct discards *j = b->discards;
    struct record_filter x = {topic, group, 0, discard_incarnation(b, topic), fn, arg};
    pthread_mutex_lock(&j->lock);
    each_under(&j->set, group, 0, take_total, &x);
    if (group.len)
        each_under(&j->set, STR_NULL, 0, take_total, &x);
    if (discard_folds_forgot(&j->set.folds, topic, group))
        each_under(&j->set, STR_NULL, 0, take_total, &(struct record_filter){.incarnation = -1, .fn = fn, .arg = arg});
    pthread_mutex_unlock(&j->lock);
}
