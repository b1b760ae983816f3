#include "broker/ha/progress_copy.h"

#include "base/arena.h"
#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/copying.h"
#include "broker/pop_records/pop_record.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "message/multi_dispatch.h"
#include "store/deletion.h"
#include <errno.h>

/* ---- progress of the master ---- */

/* Copies the offsets of one TOPIC@GROUP. An offset that an operator has set on the master replaces even one that
 * consumers have committed to this slave. */
static void take_offsets(struct broker *b, struct str name, const struct json *queues, int64_t start_ms,
                         bool by_operator)
{
    struct str group = name, topic;
    if (!msg_split_topic_group(group, &topic, &group))
        return;
    if (by_operator)
        offset_note_operator(b->offsets, group, topic);
    if (queues)
        offset_drop_lacking(b->offsets, group, topic, queues, start_ms);
    JSON_EACH(queue, queues)
        if (json_int(queue, -1) >= 0)
            offset_copy(b->offsets, group, topic, (int32_t)json_int(queue->key, -1), json_int(queue, -1));
}

int progress_take_offset_page(struct broker *b, struct arena *a, const struct json *page, struct err *err)
{
    JSON_EACH(item, page) {
        struct str group = json_str(item, "deleted"), topic;
        int64_t start_ms = json_i64(item, "start", 0);
        offset_copy_resets(b->offsets, json_str(item, "name"), json_get(item, "resets"));
        if (str_is_null(group))
            take_offsets(b, json_str(item, "name"), json_get(item, "offsets"), start_ms,
                         json_bool(item, "byOperator", false));
        else if (msg_split_topic_group(group, &topic, &group))
            offset_delete(b->offsets, group, topic);
        offset_copy_start(b->offsets, json_str(item, "name"), start_ms);
    }
    return 0;
}

static bool is_deleted_since(struct store *s, const struct json *item, int64_t log_offset)
{
    struct str group = json_str(item, json_get(item, "deleted") ? "deleted" : "name"), topic;
    return msg_split_topic_group(group, &topic, &group) &&
           (store_deleted_at(s, topic) >= log_offset || store_subscription_deleted_at(s, group, topic) >= log_offset);
}

/* Offsets from before a deletion would come back, and skip messages of the next incarnation. */
static void leave_out_deleted(struct store *s, struct json *page, int64_t log_end)
{
    if (page->kind != JSON_ARRAY || store_last_deletion(s) < log_end)
        return;
    for (struct json **item = &page->first; *item;) {
        if (is_deleted_since(s, *item, log_end)) {
            *item = (*item)->next;
            page->count--;
        } else {
            item = &(*item)->next;
        }
    }
}

int progress_take_offsets_at(struct broker *b, struct str page, int64_t log_end, struct err *err)
{
    struct arena a = {0};
    struct json *items = json_parse(&a, page, err);
    int r = -1;
    if (items) {
        store_pause_deletions(b->store);
        leave_out_deleted(b->store, items, log_end);
        r = progress_take_offset_page(b, &a, items, err);
        store_resume_deletions(b->store);
    }
    arena_free(&a);
    return r;
}

int progress_take_offset_table(struct broker *b, struct arena *a, const struct json *doc, struct err *err)
{
    JSON_EACH(name, json_get(doc, "setByOperator"))
        take_offsets(b, json_text(name), NULL, 0, true);
    JSON_EACH(entry, json_get(doc, "offsetTable")) {
        offset_copy_resets(b->offsets, json_text(entry->key), NULL); /* masters that save resets have pages */
        take_offsets(b, json_text(entry->key), entry, 0, false);
    }
    JSON_EACH(entry, json_get(doc, "lmqOffsetTable")) {
        struct str group = json_text(entry->key), topic;
        if (msg_split_topic_group(group, &topic, &group) && json_int(entry, -1) >= 0)
            offset_copy(b->offsets, group, topic, 0, json_int(entry, -1));
    }
    JSON_EACH(entry, json_get(doc, "startTable"))
        offset_copy_start(b->offsets, json_text(entry->key), json_int(entry, 0));
    return json_get(doc, "offsetTable") ? 0 : err_set(err, EPROTO, "the master's offsets cannot be read");
}

/* If a deleted group kept its offsets, it would skip messages when it is created again. */
void progress_end_offsets(struct broker *b)
{
    offset_end_copy(b->offsets);
}

int progress_take_delay_offsets(struct broker *b, struct arena *a, const struct json *doc, struct err *err)
{
    return schedule_take_offsets(b->schedule, doc, false, err);
}

/* ---- progress of a slave that has acted for this master ---- */

/* An offset beyond the end of the queue here would skip the next messages. */
static int advance_offsets(struct broker *b, const struct json *doc)
{
    JSON_EACH(entry, json_get(doc, "offsetTable")) {
        struct str group = json_text(entry->key), topic;
        if (!msg_split_topic_group(group, &topic, &group))
            continue;
        JSON_EACH(queue, entry) {
            int32_t id = (int32_t)json_int(queue->key, -1);
            const struct cq *q = id >= 0 ? store_queue(b->store, topic, id, false) : NULL;
            int64_t offset = json_int(queue, -1), end = q ? cq_next(q) : 0;
            offset_advance(b->offsets, group, topic, id, offset < end ? offset : end);
        }
    }
    return 0;
}

int broker_take_back(struct broker *b, enum copied_table t, struct str text, struct err *err)
{
    b->took_back = true;
    if (t == COPY_TIMER_CHECKPOINT)
        return b->timer == NULL || timer_take_back(b->timer, text)
                   ? 0
                   : err_set(err, EPROTO, "its timer checkpoint cannot be read");
    struct arena a = {0};
    const struct json *doc = json_parse(&a, text, err);
    int r = doc == NULL               ? -1
            : t == COPY_DELAY_OFFSETS ? schedule_take_offsets(b->schedule, doc, true, err)
                                      : advance_offsets(b, doc);
    arena_free(&a);
    return r;
}

/* ---- offsets that consumers have committed to this slave ---- */

bool own_positions_are_new(const struct broker *b)
{
    return offset_any_own(b->offsets);
}

/* Builds a map "TOPIC@GROUP" -> offsets from the offsetTable of a document. Returns false if the document is invalid,
 * or if out of memory. */
static bool index_of(struct map *out, struct arena *a, struct str text)
{
    struct err err;
    const struct json *doc = json_parse(a, arena_str(a, text), &err),
                      *table = doc ? json_get(doc, "offsetTable") : NULL;
    bool whole = table != NULL;
    JSON_EACH(entry, table)
        whole = whole && map_put(out, json_text(entry->key), (void *)(uintptr_t)entry, NULL);
    return whole;
}

static int64_t position(const struct map *table, const struct own_offset *o)
{
    const struct json *entry = map_get(table, str_make(o->topic.ptr, o->topic.len + 1 + o->group.len));
    JSON_EACH(q, entry)
        if (json_int(q->key, -1) == o->queue_id)
            return json_int(q, -1);
    return -1;
}

size_t own_positions_give(struct broker *b, struct str masters, bool (*fn)(void *arg, const struct own_offset *o),
                          void *arg)
{
    struct arena a = {0};
    struct map theirs = {0};
    struct own_offset *own;
    size_t n = offset_own(b->offsets, &a, &own), found = 0;
    bool known = !str_is_null(masters);
    if (n && known && !index_of(&theirs, &a, masters))
        n = 0;
    for (size_t i = 0; i < n; i++) {
        if (known && own[i].offset <= position(&theirs, &own[i]))
            continue;
        /* A master that has been away asks its slaves for this one before it starts (broker_take_back). */
        if (str_eqz(own[i].group, REVIVE_GROUP)) {
            offset_settle(b->offsets, &own[i]);
            continue;
        }
        found++;
        if (fn(arg, &own[i]))
            offset_settle(b->offsets, &own[i]);
    }
    map_free(&theirs, NULL);
    arena_free(&a);
    return found;
}

void own_positions_forget(struct broker *b)
{
    offset_follow(b->offsets);
}

void own_positions_keep(struct broker *b, int64_t log_end, struct own_positions *out)
{
    /* Behind a deletion that is cut off they may belong to an incarnation that the master never had. */
    bool are_valid = broker_is_slave(b) && store_last_deletion(b->store) < log_end;
    size_t n = are_valid ? offset_own(b->offsets, &out->arena, &out->all) : 0;
    out->count = arena_ok(&out->arena) ? n : 0;
}

/* An offset behind messages that were cut off would skip the master's, which has others in their place. */
void own_positions_restore(struct broker *b, const struct own_positions *kept)
{
    for (size_t i = 0; i < kept->count; i++) {
        const struct own_offset *o = &kept->all[i];
        const struct cq *q = store_queue(b->store, o->topic, o->queue_id, false);
        if (!group_is_system(o->group) && o->offset <= (q ? cq_next(q) : 0))
            offset_make_own(b->offsets, o);
    }
}
