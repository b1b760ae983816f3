/* Retained messages of light message queues, such as lite topics. Their records are in the rows of their parents, and a
 * part's light index (part.h) leads to them. So a parent's copy stays until these queues are read, too. */
#include "tier/retained_int.h"

#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "store/queue/bounds.h"

#include <stdlib.h>

/* ---- how far the parents are read ---- */

static void lower_offset(struct map *read, const struct cq *q, int64_t offset)
{
    int64_t *lowest = map_get(read, retained_read_key(&q));
    if (lowest)
        *lowest = min_i64(*lowest, offset);
}

/* Counts until the next retained_update_read. */
static void mark_unread(struct retained *r, struct str topic, int32_t id, int64_t offset)
{
    const struct cq *q = store_queue(r->t->store, topic, id, false);
    pthread_mutex_lock(&r->read_lock);
    lower_offset(&r->read, q, offset);
    pthread_mutex_unlock(&r->read_lock);
}

bool light_mark_parents(struct retained *r, struct cq *q, const struct log_range *file, unsigned keep)
{
    struct store *s = r->t->store;
    struct str parent, name;
    struct cq_bounds in;
    struct msg_view v;
    struct buf copy = {0};
    enum read_verdict verdict = READ_FOUND;
    if (msg_lite_parse(cq_topic(q), &parent, &name) && keep & KEEP_NO_PAYER && store_topic_pays(s, parent))
        return true;
    if (cq_bounds_in(q, file, &in))
        return false;
    for (int64_t at = max_i64(in.begin, retained_read_below(r, q)); at < in.end && !read_must_wait(verdict); at++) {
        buf_clear(&copy);
        verdict = store_read_message(s, q, at, &copy, &v);
        if (verdict == READ_FOUND)
            mark_unread(r, v.m.topic, v.m.queue_id, v.m.queue_offset);
    }
    buf_free(&copy);
    return !read_must_wait(verdict);
}

static bool is_read(struct tier *t, const struct map *read, const struct part_queue *row)
{
    const struct cq *q = store_queue(t->store, row->topic, row->id, false);
    const int64_t *offset = map_get(read, retained_read_key(&q));
    return (offset && *offset >= row->next) || row->last_time <= catalogue_deleted_at(t->catalogue, row->topic);
}

/* derived: the queues that have an offset in `read` only because of their lite topics. */
static bool update_part(struct tier *t, const struct part *p, struct map *read, struct map *derived)
{
    struct map parents = {0};                /* topic -> bool: a lite topic of it is unread */
    bool ok = true, other_is_unread = false; /* the name of another light queue does not tell its parent */
    for (uint32_t i = 0; ok && i < p->light.n_queues; i++) {
        const struct part_queue *row = &p->light.queues[i];
        struct str parent, name;
        bool *unread =
            msg_lite_parse(row->topic, &parent, &name) ? map_value(&parents, parent, sizeof *unread) : &other_is_unread;
        if ((ok = unread != NULL) && !*unread)
            *unread = msg_is_lmq(row->topic) && !is_read(t, read, row);
    }
    for (uint32_t i = 0; ok && (p->light.n_queues || derived->count) && i < p->footer.n_queues; i++) {
        const struct part_queue *row = &p->footer.queues[i], *light = part_find_row(&p->light, row);
        const struct cq *q = store_queue(t->store, row->topic, row->id, false);
        const struct str key = retained_read_key(&q);
        const bool *unread = map_get(&parents, row->topic);
        bool is_all_lite = unread && light && light->records == row->records;
        if (q == NULL || row->last_time <= catalogue_deleted_at(t->catalogue, row->topic))
            continue;
        if (is_all_lite && map_get(read, key) == NULL && atomic_load(&t->knows_all)) {
            int64_t *offset = map_value(read, key, sizeof *offset);
            if ((ok = offset && map_put(derived, key, t, NULL)))
                *offset = row->next;
        }
        if ((light && (other_is_unread || (unread && *unread))) || (!is_all_lite && map_get(derived, key)))
            lower_offset(read, q, row->first);
    }
    map_free(&parents, free);
    return ok;
}

bool light_update_read(struct tier *t, struct map *read)
{
    struct map derived = {0};
    struct part *p;
    bool ok = true;
    for (size_t i = 0; ok && (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        ok = update_part(t, p, read, &derived);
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
            mark_unread(t->retained, row->topic, row->id, row->first);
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
