/* Whether a plan moves sharding keys to other queues, so that new messages can overtake unread ones. */
#include "client/admin/scale/scale.h"

#include "base/minmax.h"
#include "client/message/pull.h"

enum { SAMPLE = 16 }; /* the last messages of each queue that are searched for sharding keys */

static bool note_key(void *has_keys, const struct rmq_walk *w, const struct msg_view *v)
{
    *(bool *)has_keys = msg_property(v->m.properties, STR_LIT(MSG_PROP_SHARDING_KEY)).len > 0;
    return !*(bool *)has_keys;
}

static int find_keys(struct rmq_client *c, struct str topic, const struct rmq_carrier *b, bool *out, struct err *err)
{
    struct rmq_broker one = {b->address, b->name};
    struct rmq_topic_stats stats;
    if (rmq_topic_stats(c, &(struct rmq_brokers){&one, 1}, topic, &stats, err))
        return -1;
    for (size_t i = 0; !*out && i < stats.count; i++) {
        const struct rmq_queue_range *r = &stats.queues[i];
        const struct rmq_queue q = {topic, b->name, b->address, r->queue.id};
        const int64_t from = max_i64(r->min_offset, r->max_offset - SAMPLE);
        const struct rmq_walk walk = {true, &q, .from = from, .to = r->max_offset, .fn = note_key, .arg = out};
        if (from < r->max_offset && rmq_walk(c, &walk, err))
            return -1;
    }
    return 0;
}

/* An ordered topic keeps its number of queues, so its keys stay. */
int rmq_scale_moves_keys(struct rmq_client *c, const struct rmq_scale *s, bool *out, struct err *err)
{
    *out = false;
    if (s->ordered || s->is_static || !rmq_scale_changes(s))
        return 0;
    for (const struct rmq_carrier *b = s->brokers; !*out && b < s->brokers + s->count; b++)
        if (b->has_topic && b->stored && find_keys(c, s->topic, b, out, err))
            return -1;
    return 0;
}
