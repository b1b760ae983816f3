/* The time at which a group began to read a topic, kept with its offsets. group_start.h says what it is for. */
#include "broker/offset/consumer_offset_int.h"

#include "message/topic_names.h"
#include "model/mirrored.h"

bool offset_has_start_time(struct str topic)
{
    return !msg_is_lmq(topic) && !topic_is_retry(topic);
}

/* The broker keeps its own progress in a mirrored topic as the offset of a group. */
static bool is_of_mirror(const struct offset_entry *e)
{
    return e->count && e->queues[0].queue_id == MIRROR_DUE_QUEUE;
}

bool offset_entry_has_begun(const struct offset_entry *e)
{
    return e->start_ms || offset_entry_has_committed(e);
}

static int64_t start_of(struct offset_manager *m, struct str group, struct str topic, bool only_consumers)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, 0, false);
    int64_t ms = at.entry && !(only_consumers && is_of_mirror(at.entry)) ? at.entry->start_ms : 0;
    offset_unlock(&at);
    return ms;
}

int64_t offset_start_time(struct offset_manager *m, struct str group, struct str topic)
{
    return start_of(m, group, topic, false);
}

static void set_start(struct offset_manager *m, struct str group, struct str topic, int64_t ms, bool is_copy)
{
    struct offset_entry *e;
    struct shard *s = ms > 0 && offset_has_start_time(topic) ? offset_lock_entry(m, group, topic, true, &e) : NULL;
    if (s == NULL)
        return;
    if (e && is_copy)
        change_order_copied(&s->order, &e->mark);
    if (e && ms != e->start_ms && (is_copy || earlier_start(e->start_ms, ms) == ms)) {
        e->start_ms = ms;
        if (change_order_add(&s->order, &e->mark))
            atomic_fetch_add(&m->changes, 1);
    }
    pthread_mutex_unlock(&s->lock);
}

void offset_note_start(struct offset_manager *m, struct str group, struct str topic, int64_t ms)
{
    set_start(m, group, topic, ms, false);
}

void offset_copy_start(struct offset_manager *m, struct str key, int64_t ms)
{
    struct str topic, group;
    if (msg_split_topic_group(key, &topic, &group))
        set_start(m, group, topic, ms, true);
}

void offset_write_starts(struct offset_manager *m, struct str topic, const struct str *groups, size_t n, struct jw *w)
{
    jw_kobject(w, "starts");
    for (size_t i = 0; i < n; i++) {
        int64_t ms = start_of(m, groups[i], topic, true);
        if (ms) {
            jw_key(w, groups[i]);
            jw_i64(w, ms);
        }
    }
    jw_end_object(w);
}
