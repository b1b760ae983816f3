/* Which groups are lanes, which topics they and their base groups read, and how far a lane is in a queue. */
#include "broker/lane/lanes_int.h"

#include "base/log.h"
#include "broker/client/consumer_manager.h"
#include "model/lane.h"
#include "model/mirrored.h"
#include "store/deletion.h"
#include <stdio.h>

enum { SILENT_MS = 3000 }; /* after which a base group that is known only by its requests has left */

/* ---- readers ---- */

void lanes_note_failure(struct lanes *l)
{
    LOG_LIMITED(LOG_WARN, "broker", "%s for lanes; trying again", "out of memory");
    atomic_fetch_add(&l->failures, 1);
}

bool lanes_are_known(const struct lanes *l)
{
    return atomic_load(&l->failures) == atomic_load(&l->retried);
}

struct lane_reader *lane_add_reader(struct lanes *l, struct str group, struct str topic)
{
    pthread_mutex_lock(&l->readers_lock);
    struct lane_reader *r = lane_reader_of(l, group, topic, true);
    pthread_mutex_unlock(&l->readers_lock);
    if (r == NULL)
        lanes_note_failure(l);
    return r;
}

struct lane_reader *lane_reader(struct lanes *l, struct str group, struct str topic)
{
    pthread_mutex_lock(&l->readers_lock);
    struct lane_reader *r = lane_reader_of(l, group, topic, false);
    pthread_mutex_unlock(&l->readers_lock);
    return r;
}

struct lane_habits lane_habits(struct lanes *l, struct str group, struct str topic)
{
    const struct lane_reader *r = lane_reader(l, group, topic);
    pthread_mutex_lock(&l->readers_lock);
    struct lane_habits h = r ? r->habits : (struct lane_habits){0};
    pthread_mutex_unlock(&l->readers_lock);
    return h;
}

struct lane_habits lane_base_habits(struct lanes *l, struct str base, const struct topic *t)
{
    struct lane_reader *r = lane_reader(l, base, t->name);
    if (r == NULL)
        return (struct lane_habits){0};
    bool connected = consumer_subscribes(l->b->consumers, base, t->name);
    pthread_mutex_lock(&l->readers_lock);
    r->habits.has_left |= !connected && (r->habits.is_connected || clock_mono_ms() > r->habits.until_ms + SILENT_MS);
    struct lane_habits h = r->habits;
    pthread_mutex_unlock(&l->readers_lock);
    /* No consumer returns to a standby, so its last way of reading stays valid: the mirror moves the retries on. */
    return h.has_left && mirror_serves_consumers(atomic_load(&t->mirror_role)) ? (struct lane_habits){0} : h;
}

struct lane_reader *lane_next_reader(struct lanes *l, struct str group, const struct lane_reader *r)
{
    if (str_is_null(group)) {
        struct lane_reader *next = r ? r->older : atomic_load(&l->newest_reader);
        while (next && atomic_load(&next->base) == NULL)
            next = next->older;
        return next;
    }
    if (r)
        return r->older;
    const struct lane_reader *whole = lane_reader(l, group, STR_LIT(""));
    return whole ? atomic_load(&whole->newest_topic) : NULL;
}

/* ---- queues ---- */

static void add_queue(void *list, struct cq *q)
{
    if (cq_id(q) != MIRROR_DUE_QUEUE)
        buf_add(list, &q, sizeof(struct cq *));
}

struct cq **lane_queues(struct broker *b, struct str topic, struct arena *a)
{
    struct buf list = {0};
    store_each_queue_of(b->store, topic, add_queue, &list);
    struct cq **all = buf_ok(&list) ? arena_calloc(a, list.len + sizeof(struct cq *)) : NULL;
    if (all && list.len)
        memcpy(all, list.data, list.len);
    buf_free(&list);
    return all;
}

/* The offsets of a lane are deleted only when it has nothing left (lane_delete), but its retry topics may stay. */
int64_t lane_offset(struct broker *b, struct str lane, struct cq *q)
{
    int64_t at = offset_query(b->offsets, lane, cq_topic(q), cq_id(q));
    if (at >= 0)
        return at;
    int64_t deleted = lane_divides(cq_topic(q)) ? -1 : store_group_deleted_at(b->store, lane);
    at = cq_min(q);
    for (int64_t end = cq_next(q); deleted >= 0 && at < end;) {
        int64_t middle = at + (end - at) / 2, place = store_place_of(b->store, q, middle);
        if (place >= 0 && place < deleted)
            at = middle + 1;
        else
            end = middle;
    }
    return at;
}

/* ---- which groups are lanes ---- */

static void add_lane(struct lanes *l, struct str lane, struct str base)
{
    struct group *marked = group_mark_lane(l->b->groups, lane) ? group_mark_base(l->b->groups, base) : NULL;
    char name[RETRY_TOPIC_SIZE];
    const struct lane_reader *retries = lane_add_reader(l, lane, retry_topic_name(name, lane, STR_NULL, POP_NORMAL));
    if (marked && retries && lane_add_reader(l, lane, dead_letter_topic_name(name, lane)))
        atomic_store(&retries->whole->base, marked);
    else
        lanes_note_failure(l);
}

struct attributes lane_attributes(struct broker *b, struct str group, struct arena *a)
{
    const struct group_config *c = group_config_of(b->groups, group, a);
    return c ? (struct attributes){c->attributes, c->attribute_count} : (struct attributes){0};
}

bool lane_take_note(struct lanes *l, struct str group)
{
    struct arena a = {0};
    struct str base =
        group_is_lane(l->b->groups, group) ? attribute_of(lane_attributes(l->b, group, &a), LANE_OF) : STR_NULL;
    if (base.len)
        add_lane(l, group, base);
    if (!arena_ok(&a))
        lanes_note_failure(l);
    arena_free(&a);
    return base.len;
}

bool lanes_find(struct lanes *l)
{
    struct arena a = {0};
    struct str *names;
    size_t n = 0;
    int64_t records = l->ranges.records, version = group_version(l->b->groups).counter;
    bool loaded = lane_ranges_load(l);
    if (records == l->ranges.records && version == l->groups_version && lanes_are_known(l))
        return loaded;
    l->groups_version = version;
    for (size_t i = 0; i < l->ranges.count; i++) {
        add_lane(l, l->ranges.items[i].lane, l->ranges.items[i].base);
        lane_add_reader(l, l->ranges.items[i].lane, l->ranges.items[i].topic);
    }
    group_names(l->b->groups, &a, &names, &n);
    for (size_t i = 0; i < n; i++)
        lane_take_note(l, names[i]);
    if (!arena_ok(&a))
        lanes_note_failure(l);
    arena_free(&a);
    return loaded;
}
