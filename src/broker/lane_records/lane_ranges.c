#include "broker/lane_records/lane_ranges.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/topic/topic_manager.h"
#include "store/deletion.h"
#include <errno.h>

/* ---- the record ---- */

void lane_ranges_free(struct lane_ranges *all)
{
    for (size_t i = 0; i < all->count; i++)
        message_filter_done(&all->items[i].filter);
    arena_free(&all->arena);
    *all = (struct lane_ranges){0};
}

static void write_range(struct jw *w, const struct lane_range *r)
{
    jw_object(w, JW("lane", r->lane), JW("base", r->base), JW("topic", r->topic), JW("from", r->from), JW("to", r->to),
              JW("property", r->rule.property), JW("value", r->rule.value), JW("percent", r->rule.percent),
              JW("expression", r->expression), JW("type", r->type), JW_BOOL("finished", r->finished),
              JW_BOOL("passed", r->passed), JW("resetAt", r->reset_at), JW("sinceMs", r->since_ms));
}

static bool read_range(struct broker *b, const struct json *j, int64_t here, struct lane_range *r, struct err *err)
{
    int64_t from = json_i64(j, "from", 0), to = json_i64(j, "to", 0), reset_at = json_i64(j, "resetAt", 0);
    *r = (struct lane_range){.lane = json_str(j, "lane"),
                             .base = json_str(j, "base"),
                             .topic = json_str(j, "topic"),
                             .from = from == LANE_HERE ? here : from,
                             .to = to == LANE_HERE ? here : to,
                             .rule = {json_str(j, "property"), json_str(j, "value"), json_i64(j, "percent", 0)},
                             .expression = json_str(j, "expression"),
                             .type = json_str(j, "type"),
                             .finished = json_bool(j, "finished", false),
                             .passed = json_bool(j, "passed", false),
                             .reset_at = reset_at == LANE_HERE ? here : reset_at,
                             .since_ms = json_i64(j, "sinceMs", 0)};
    return r->lane.len && r->base.len && r->topic.len &&
           message_filter_parse(&r->filter, b, r->topic, r->lane, r->expression, r->type, 0, err) == 0;
}

/* Puts the ranges of a record into effect. text null: it is lost. Returns false if out of memory. */
static bool take(struct lanes *l, struct str text, int64_t records, int64_t offset, int64_t size)
{
    struct lane_ranges all = {0}, before = l->ranges;
    struct err err = {0};
    const struct json *list = json_get(json_parse(&all.arena, arena_str(&all.arena, text), &err), "ranges");
    bool whole = list && (all.items = arena_alloc(&all.arena, (list->count + 1) * sizeof *all.items));
    JSON_EACH(j, list)
        if ((whole = whole && read_range(l->b, j, offset, &all.items[all.count], &err)))
            all.count++;
    bool no_memory = !arena_ok(&all.arena) || err.code == ENOMEM;
    if (!whole)
        lane_ranges_free(&all);
    if (!whole && no_memory)
        return false;
    all.lost = !whole;
    all.records = records;
    all.log_end = offset + size;
    pthread_rwlock_wrlock(&l->ranges_lock);
    l->ranges = all;
    pthread_rwlock_unlock(&l->ranges_lock);
    lane_ranges_free(&before);
    return true;
}

bool lane_ranges_are_current(const struct lanes *l, const struct cq *q)
{
    return (q ? cq_next(q) : 0) == l->ranges.records && !broker_waits(l->b);
}

bool lane_ranges_load(struct lanes *l)
{
    struct cq *q = store_queue(l->b->store, STR_LIT(LANE_TOPIC), 0, false);
    if (q == NULL || lane_ranges_are_current(l, q))
        return true;
    struct buf record = {0};
    struct msg_view v;
    int64_t records = cq_next(q);
    enum read_verdict found = records ? store_read_message(l->b->store, q, records - 1, &record, &v) : READ_EXPIRED;
    bool loaded = found == READ_FOUND ? take(l, v.m.body, records, v.m.physical_offset, v.size)
                                      : !read_must_wait(found) && take(l, STR_NULL, records, 0, 0);
    buf_free(&record);
    return loaded;
}

bool lane_ranges_save(struct lanes *l, const struct lane_range *items, size_t n)
{
    struct broker *b = l->b;
    struct buf text = {0};
    struct jw w = jw_to(&text);
    struct put_result r = {0};
    jw_begin_object(&w);
    jw_karray(&w, "ranges");
    for (size_t i = 0; i < n; i++)
        write_range(&w, &items[i]);
    jw_end_array(&w);
    jw_end_object(&w);
    const struct store_msg put = {.m = {.topic = STR_LIT(LANE_TOPIC),
                                        .body = buf_str(&text),
                                        .born_time = clock_wall_ms(),
                                        .born_host = b->store_host,
                                        .store_host = b->store_host},
                                  .queue = store_queue(b->store, STR_LIT(LANE_TOPIC), 0, true),
                                  .accepted = true};
    /* After any other result the record may be in the log all the same, and is loaded from there. */
    bool saved = buf_ok(&text) && put.queue && store_put(b->store, &put, &r) == PUT_OK;
    if (saved) /* without memory, the next step loads the record */
        take(l, buf_str(&text), r.queue_offset + 1, r.end_offset - r.bytes, r.bytes);
    else
        LOG_LIMITED(LOG_WARN, "broker", "cannot open or close lanes, since %s; trying again",
                    "the log takes no messages");
    buf_free(&text);
    return saved;
}

/* ---- whose message it is ---- */

/* FNV-1a. The result is part of the stored format: it has to be the same in every version. */
static uint64_t mix(uint64_t hash, struct str text)
{
    for (size_t i = 0; i < text.len; i++)
        hash = (hash ^ (uint8_t)text.ptr[i]) * UINT64_C(0x100000001b3);
    return hash;
}

/* Returns a number below 100. It depends on the lane, or of two lanes with 5 % the second would get nothing. */
static int64_t percentile(struct str lane, const struct msg *m)
{
    uint8_t place[8];
    struct str key = msg_property(m->properties, STR_LIT(MSG_PROP_SHARDING_KEY));
    struct str keys = msg_property(m->properties, STR_LIT(MSG_PROP_KEYS));
    if (key.len == 0 && !(str_split(&keys, ' ', &key) && key.len))
        key = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    put_be64(place, (uint64_t)m->physical_offset);
    uint64_t hash = mix(mix(UINT64_C(0xcbf29ce484222325), key.len ? key : str_make(place, sizeof place)), lane);
    return (int64_t)(((hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15) >> 32) % 100);
}

bool lane_selects(const struct message_filter *f, const struct msg_view *v)
{
    if (message_filter_wants_all(f))
        return true;
    return message_filter_is_tag(f) ? msg_tag_wanted(f->subscription->expression, v->m.properties)
                                    : message_filter_wants(f, &(struct store_entry){0}, v) == FILTER_YES;
}

static bool matches(const struct lane_range *r, const struct msg_view *v)
{
    const struct lane_rule *rule = &r->rule;
    return (rule->property.len == 0 || str_eq(msg_property(v->m.properties, rule->property), rule->value)) &&
           (rule->percent >= 100 || percentile(r->lane, &v->m) < rule->percent) && lane_selects(&r->filter, v);
}

static bool is_stream(struct broker *b, struct str topic)
{
    const struct topic *t = topic_find(b->topics, topic);
    return t && t->stream;
}

const struct lane_range *lane_of_message(const struct lanes *l, struct str base, const struct msg_view *v)
{
    const struct lane_ranges *all = &l->ranges;
    const struct lane_range *first = NULL;
    /* Release 0.6.0 gives every batch to the base group. If a lane and its base group passed one under different rules,
     * neither would get its messages. Only a stream topic is certain never to have been served by that release. */
    if (v->is_of_batch && !is_stream(l->b, v->m.topic))
        return NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct lane_range *r = &all->items[i];
        if (v->m.physical_offset < r->to && v->m.physical_offset >= r->from && str_eq(r->base, base) &&
            str_eq(r->topic, v->m.topic) && (first == NULL || str_cmp(r->lane, first->lane) < 0) && matches(r, v))
            first = r;
    }
    return first;
}

bool lane_range_is_withheld(const struct lanes *l, const struct lane_range *r)
{
    return !r->passed && store_group_deleted_at(l->b->store, r->base) <= r->to;
}

bool lane_withholds(const struct lanes *l, const struct lane_range *r, const struct msg_view *v)
{
    return v->m.physical_offset >= r->reset_at && lane_range_is_withheld(l, r);
}

bool lane_has_messages(struct lanes *l, struct str lane, struct str topic)
{
    const struct cq *q = store_queue(l->b->store, STR_LIT(LANE_TOPIC), 0, false);
    pthread_rwlock_rdlock(&l->ranges_lock);
    bool has = !lane_ranges_are_current(l, q) || l->ranges.lost;
    for (size_t i = 0; i < l->ranges.count; i++)
        has |= !l->ranges.items[i].finished && lane_range_is_of(&l->ranges.items[i], lane, topic);
    pthread_rwlock_unlock(&l->ranges_lock);
    return has;
}
