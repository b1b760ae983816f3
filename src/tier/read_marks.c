#include "tier/read_marks.h"

#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "model/retention.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "tier/retained_int.h"

#include <assert.h>
#include <stdlib.h>

static const struct read_mark ALL_OWED = {0, 0}, NONE_OWED = {0, INT64_MAX};

struct marking {
    const struct tier_host *host;
    struct map marks;
    bool no_memory;
};

static struct read_mark *mark_in(struct marking *m, const struct cq *q)
{
    size_t before = m->marks.count;
    struct read_mark *mark = map_value(&m->marks, read_mark_key(&q), sizeof *mark);
    m->no_memory |= mark == NULL;
    if (mark && m->marks.count > before)
        *mark = NONE_OWED;
    return mark;
}

/* That a queue has no claim is known only if its topic was in the table before the claims were listed. */
static void add_queue(void *marking, struct cq *q)
{
    struct marking *m = marking;
    const struct tier_host *h = m->host;
    if (h->is_known(h->arg, cq_topic(q)))
        (void)mark_in(m, q);
}

static void add_claim(void *marking, const struct cq *q, int64_t offset, bool holds)
{
    struct read_mark *mark = mark_in(marking, q);
    if (mark == NULL)
        return;
    if (holds)
        mark->read_below = mark->owed_from = min_i64(mark->owed_from, offset);
    else if (mark->owed_from == INT64_MAX)
        mark->read_below = max_i64(mark->read_below, offset);
    assert(mark->read_below <= mark->owed_from); /* what a group is owed never counts as read */
}

enum read_offsets read_marks_find(struct store *s, const struct tier_host *host, struct map *out)
{
    struct marking m = {host};
    store_each_queue(s, add_queue, &m);
    enum read_offsets offsets = host->each_claim(host->arg, add_claim, &m);
    *out = m.marks;
    return m.no_memory ? OFFSETS_UNKNOWN : offsets;
}

enum read_offsets read_marks_update(struct tier *t)
{
    struct map marks;
    int64_t last_deletion = store_last_deletion(t->store);
    enum read_offsets offsets = read_marks_find(t->store, &t->host, &marks);
    if (offsets == OFFSETS_KNOWN && t->retained && !light_update_marks(t, &marks))
        offsets = OFFSETS_UNKNOWN;
    if (offsets != OFFSETS_KNOWN)
        map_clear(&marks, free);
    pthread_mutex_lock(&t->read.lock);
    struct map before = t->read.marks;
    t->read.marks = marks;
    t->read.last_deletion = last_deletion;
    pthread_mutex_unlock(&t->read.lock);
    map_free(&before, free);
    return offsets;
}

struct read_mark read_mark_of(struct tier *t, const struct cq *q)
{
    if (q == NULL)
        return ALL_OWED;
    int64_t deleted_at = store_deleted_at(t->store, cq_topic(q));
    pthread_mutex_lock(&t->read.lock);
    const struct read_mark *found = map_get(&t->read.marks, read_mark_key(&q));
    const struct read_mark mark = found && deleted_at <= t->read.last_deletion ? *found : ALL_OWED;
    pthread_mutex_unlock(&t->read.lock);
    return mark;
}

void read_mark_lower(struct map *marks, const struct cq *q, struct read_mark to)
{
    struct read_mark *mark = map_get(marks, read_mark_key(&q));
    if (mark)
        *mark = (struct read_mark){min_i64(mark->read_below, to.read_below), min_i64(mark->owed_from, to.owed_from)};
}

/* Unclaimed messages stay while there is room. A bucket always has room and costs money, so there they expire. */
int64_t read_marks_kept_from(struct tier *t, struct str topic, int32_t id)
{
    if (t->host.expires_unread(t->host.arg, topic))
        return INT64_MAX;
    const struct read_mark mark = read_mark_of(t, t->store ? store_queue(t->store, topic, id, false) : NULL);
    return t->retained ? mark.read_below : mark.owed_from;
}

bool read_marks_let_go(struct tier *t, const struct part_queue *row, int64_t now_ms)
{
    return retention_may_go(t->host.keep_ms(t->host.arg, row->topic), part_queue_expiry_time(row), now_ms) &&
           row->next <= read_marks_kept_from(t, row->topic, row->id);
}

struct light_search {
    struct tier *t;
    int64_t from;
};

static void find_owed_light(void *search, struct cq *q)
{
    struct light_search *s = search;
    struct store_entry e;
    size_t n;
    int64_t offset = msg_is_lmq(cq_topic(q)) ? max_i64(read_mark_of(s->t, q).owed_from, cq_min(q)) : INT64_MAX;
    if (offset >= cq_next(q))
        return;
    bool is_found = store_entries(s->t->store, q, offset, &e, 1, &n) == READ_FOUND;
    s->from = min_i64(s->from, is_found ? max_i64(e.physical_offset, 0) : 0);
}

int64_t read_marks_light_from(struct tier *t)
{
    struct light_search s = {t, store_log_end(t->store)};
    store_each_queue(t->store, find_owed_light, &s);
    return s.from;
}
