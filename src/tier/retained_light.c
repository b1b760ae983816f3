/* Retained messages of light message queues, such as lite topics. Their records are in the rows of their parents, and a
 * part's light index (part.h) leads to them. So a parent's copy stays until these queues are read, too. */
#include "tier/retained_int.h"

#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "store/queue/bounds.h"

#include <stdlib.h>

/* ---- how far the parents are read ---- */

/* Returns what a light queue's message at `offset` means for the mark of its parent, where it has the offset `in_parent`. */
static struct read_mark for_parent(struct read_mark light, int64_t offset, int64_t in_parent)
{
    return (struct read_mark){offset >= light.read_below ? in_parent : INT64_MAX,
                              offset >= light.owed_from ? in_parent : INT64_MAX};
}

/* Counts until the marks are updated. */
static void lower_parent(struct tier *t, struct str topic, int32_t id, struct read_mark to)
{
    const struct cq *q = store_queue(t->store, topic, id, false);
    pthread_mutex_lock(&t->read.lock);
    read_mark_lower(&t->read.marks, q, to);
    pthread_mutex_unlock(&t->read.lock);
}

bool light_mark_parents(struct retained *r, struct cq *q, const struct log_range *file)
{
    const struct read_mark mark = read_mark_of(r->t, q);
    struct cq_bounds in;
    struct msg_view v;
    struct buf copy = {0};
    enum read_verdict verdict = READ_FOUND;
    if (cq_bounds_in(q, file, &in))
        return false;
    for (int64_t at = max_i64(in.begin, mark.read_below); at < in.end && !read_must_wait(verdict); at++) {
        buf_clear(&copy);
        verdict = store_read_message(r->t->store, q, at, &copy, &v);
        if (verdict == READ_FOUND && !msg_is_lmq(v.m.topic))
            lower_parent(r->t, v.m.topic, v.m.queue_id, for_parent(mark, at, v.m.queue_offset));
    }
    buf_free(&copy);
    return !read_must_wait(verdict);
}

/* What the light queues of a part still want of its rows. */
struct light_needs {
    bool is_unread, is_owed;
};

static void add_needs(struct tier *t, const struct map *marks, const struct part_queue *row, struct light_needs *needs)
{
    if (row->last_time <= catalogue_deleted_at(t->catalogue, row->topic))
        return;
    const struct cq *q = store_queue(t->store, row->topic, row->id, false);
    const struct read_mark *mark = map_get(marks, read_mark_key(&q));
    needs->is_unread |= mark == NULL || mark->read_below < row->next;
    needs->is_owed |= mark == NULL || mark->owed_from < row->next;
}

/* Finds the needs of the lite topics of each parent. The name of another light queue does not tell its parent, so what it
 * needs, it needs of all. Returns false when out of memory. */
static bool find_needs(struct tier *t, const struct part *p, const struct map *marks, struct map *parents,
                       struct light_needs *of_all)
{
    for (uint32_t i = 0; i < p->light.n_queues; i++) {
        const struct part_queue *row = &p->light.queues[i];
        struct str parent, name;
        if (!msg_is_lmq(row->topic))
            continue;
        struct light_needs *needs =
            msg_lite_parse(row->topic, &parent, &name) ? map_value(parents, parent, sizeof *needs) : of_all;
        if (needs == NULL)
            return false;
        add_needs(t, marks, row, needs);
    }
    return true;
}

/* A parent that nobody reads itself is read as far as its lite topics are. The parts come newest first, so its mark begins
 * behind the newest row that has only lite messages, and older rows lower it. derived: the queues with such a mark. Returns
 * false when out of memory. */
static bool update_part(struct tier *t, const struct part *p, struct map *marks, struct map *derived)
{
    struct map parents = {0}; /* topic -> struct light_needs */
    struct light_needs of_all = {0};
    bool ok = find_needs(t, p, marks, &parents, &of_all);
    for (uint32_t i = 0; ok && (p->light.n_queues || derived->count) && i < p->footer.n_queues; i++) {
        const struct part_queue *row = &p->footer.queues[i], *light = part_find_row(&p->light, row);
        const struct cq *q = store_queue(t->store, row->topic, row->id, false);
        const struct light_needs *own = map_get(&parents, row->topic);
        struct read_mark *mark = map_get(marks, read_mark_key(&q));
        if (mark == NULL || row->last_time <= catalogue_deleted_at(t->catalogue, row->topic))
            continue;
        bool is_all_lite = own && light && light->records == row->records;
        bool is_derived = map_get(derived, read_mark_key(&q));
        if (is_all_lite && !is_derived && mark->read_below == 0 && mark->owed_from == INT64_MAX && t->knows_all) {
            mark->read_below = row->next;
            ok = map_put(derived, read_mark_key(&q), t, NULL);
        }
        if ((light && (of_all.is_unread || (own && own->is_unread))) || (!is_all_lite && is_derived))
            mark->read_below = min_i64(mark->read_below, row->first);
        if (light && (of_all.is_owed || (own && own->is_owed)))
            mark->owed_from = min_i64(mark->owed_from, row->first);
    }
    map_free(&parents, free);
    return ok;
}

bool light_update_marks(struct tier *t, struct map *marks)
{
    struct map derived = {0};
    struct part *p;
    bool ok = true;
    for (size_t i = 0; ok && (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        ok = update_part(t, p, marks, &derived);
        part_release(p);
    }
    map_free(&derived, NULL);
    return ok;
}

/* ---- the index ---- */

int light_load(void *tier, struct part *p, size_t footer_size, struct err *err)
{
    struct tier *t = tier;
    struct buf bytes = {0};
    int64_t end = retained_size_of(t->retained, p) - (int64_t)footer_size;
    p->light_is_unknown = end < 0 && t->conf.store->enableLmq;
    if (end <= part_light_at(&p->footer))
        return 0;
    bool failed = tier_fetch_footer(t, p->name, end, &bytes, err) || part_footer_read(&p->light, buf_str(&bytes), err);
    buf_free(&bytes);
    for (uint32_t i = 0; i < p->light.n_queues; i++) {
        const struct part_queue *row = &p->light.queues[i];
        if (!msg_is_lmq(row->topic))
            lower_parent(t, row->topic, row->id, (struct read_mark){row->first, row->first});
    }
    return failed ? -1 : 0;
}

int64_t light_kept_end(struct tier *t, const struct cq *q, int64_t from)
{
    int64_t at = max_i64(from, retained_held_from(t->retained, q));
    struct row r;
    for (bool whole = true; whole && catalogue_find(t->catalogue, cq_topic(q), cq_id(q), at, &r); part_release(r.part))
        if ((whole = r.queue->first <= at && r.queue->records >= r.queue->next - at))
            at = r.queue->next;
    return at;
}
