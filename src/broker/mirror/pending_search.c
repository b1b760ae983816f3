/*
 * Finds out whether this broker has a message of which the other region has a record. Two records are of one message if id,
 * born time, body, queue, number of retries and the producer's properties agree: a producer may use an id again.
 */
#include "broker/mirror/pending_int.h"

#include "message/recall_limit.h"
#include "message/transaction.h"
#include "store/deletion.h"
#include "store/read/query.h"
#include <stdlib.h>

enum {
    SEARCHABLE_MS = 2000,
    SAME_ID_MAX = 256,
    /* A group that is set back, or gives a message back uncounted, makes equal retries. Only their times tell them apart. */
    SAME_RETRY_MS = 5000,
};

/* Compared if both records have them: a delayed message whose log file expires becomes a timed one. */
static const char *const chosen[] = {MSG_PROP_TAGS,           MSG_PROP_KEYS,
                                     MSG_PROP_DELAY,          MSG_PROP_TIMER_DELAY_SEC,
                                     MSG_PROP_TIMER_DELAY_MS, MSG_PROP_TIMER_DELIVER_MS,
                                     MSG_PROP_START_DELIVER};
enum { CHOSEN = sizeof chosen / sizeof chosen[0] };

static struct str property(const struct msg_view *v, const char *name)
{
    return msg_property(v->m.properties, str_from(name));
}

bool pending_search_begin(struct pending_search *s, struct broker *b)
{
    *s = (struct pending_search){.b = b, .known = store_await_searchable(b->store, SEARCHABLE_MS)};
    return s->known >= 0;
}

void pending_search_end(struct pending_search *s)
{
    map_free(&s->added, NULL);
    buf_free(&s->record);
}

/* ---- messages that are about to be stored ---- */

static struct str key_of(const struct msg_view *v, uint64_t hash[2])
{
    const int64_t numbers[] = {v->m.born_time, v->body_crc, v->m.reconsume_times, v->m.queue_id,
                               topic_is_derived(v->m.topic) ? pending_retry_time(&v->m) : 0};
    const struct str parts[] = {str_make(numbers, sizeof numbers), v->m.topic, property(v, MSG_PROP_UNIQ_KEY),
                                property(v, MSG_PROP_TIMER_DEL_UNIQKEY), property(v, TRANSACTION_SERIAL)};
    hash[0] = 0;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        str_hash128(parts[i], hash[0], hash);
    for (size_t i = 0; i < CHOSEN; i++)
        str_hash128(property(v, chosen[i]), hash[0], hash);
    return str_make(hash, 2 * sizeof *hash);
}

bool pending_search_add(struct pending_search *s, const struct msg_view *v)
{
    uint64_t hash[2];
    return map_put(&s->added, key_of(v, hash), s, NULL);
}

bool pending_search_has_added(const struct pending_search *s, const struct msg_view *v)
{
    uint64_t hash[2];
    return s->added.count && map_get(&s->added, key_of(v, hash));
}

/* ---- stored messages ---- */

static bool is_same_retry(const struct msg_view *v, const struct msg_view *here, bool waits)
{
    /* Older mirrors have moved retries, and set the group's offset behind the original, which nobody has consumed. */
    if (property(v, MIRROR_LATE).len && !property(v, PENDING_PROP_RETRY).len && !property(here, MIRROR_LATE).len)
        return false;
    return waits || llabs(pending_retry_time(&v->m) - pending_retry_time(&here->m)) <= SAME_RETRY_MS;
}

static bool is_same(const struct msg_view *v, const struct msg_view *here, bool waits)
{
    if (v->m.born_time != here->m.born_time || v->body_crc != here->body_crc ||
        v->m.reconsume_times != here->m.reconsume_times ||
        !str_eq(property(v, MSG_PROP_UNIQ_KEY), property(here, MSG_PROP_UNIQ_KEY)) ||
        !str_eq(property(v, TRANSACTION_SERIAL), property(here, TRANSACTION_SERIAL)) ||
        !str_eq(property(v, MSG_PROP_TIMER_DEL_UNIQKEY), property(here, MSG_PROP_TIMER_DEL_UNIQKEY)))
        return false;
    for (size_t i = 0; i < CHOSEN; i++) {
        struct str x = property(v, chosen[i]), y = property(here, chosen[i]);
        if (x.len && y.len && !str_eq(x, y))
            return false;
    }
    if (topic_is_derived(v->m.topic))
        return is_same_retry(v, here, waits);
    int32_t queue_id = pending_queue_of(&here->m);
    return queue_id < 0 || queue_id == v->m.queue_id;
}

static bool is_recall_of(const struct msg_view *v, const struct msg_view *here)
{
    struct str out_ms = property(v, MSG_PROP_TIMER_OUT_MS);
    return out_ms.len && str_eq(out_ms, property(here, MSG_PROP_TIMER_OUT_MS)) &&
           str_eq(property(v, MSG_PROP_UNIQ_KEY), property(here, MSG_PROP_TIMER_DEL_UNIQKEY)) &&
           v->m.born_time <= recall_born_until(&here->m);
}

/* here: a record with the message's id. */
static bool counts(const struct pending_search *s, const struct msg_view *v, const struct msg_view *here,
                   unsigned places)
{
    bool waits = !str_eq(here->m.topic, v->m.topic);
    if ((waits && !str_eq(property(here, MSG_PROP_REAL_TOPIC), v->m.topic)) ||
        store_deleted_at(s->b->store, v->m.topic) > here->m.physical_offset)
        return false;
    if (waits && places & PLACE_RECALLED && is_recall_of(v, here))
        return true;
    return places & (waits || here->m.queue_id == MIRROR_DUE_QUEUE ? PLACE_WAITING : PLACE_DELIVERED) &&
           is_same(v, here, waits);
}

static enum read_verdict find_in(struct pending_search *s, struct str topic, const struct msg_view *v, unsigned places)
{
    int64_t offsets[SAME_ID_MAX];
    enum read_verdict result = READ_EXPIRED;
    size_t n = store_query_before(s->b->store, topic, property(v, MSG_PROP_UNIQ_KEY), s->known, offsets, SAME_ID_MAX);
    for (size_t i = 0; i < n; i++) {
        buf_clear(&s->record);
        enum read_verdict read = store_read(s->b->store, offsets[i], &s->record, &s->found);
        if (read == READ_FOUND && counts(s, v, &s->found, places))
            return READ_FOUND;
        if (read_must_wait(read))
            result = READ_UNREADABLE;
    }
    return result;
}

enum read_verdict pending_find(struct pending_search *s, const struct msg_view *v, unsigned places)
{
    const struct {
        struct str topic;
        unsigned places;
    } topics[] = {{v->m.topic, PLACE_DELIVERED | PLACE_WAITING},
                  {STR_LIT(TIMER_TOPIC), PLACE_RECALLED | PLACE_WAITING},
                  {STR_LIT(SCHEDULE_TOPIC), PLACE_WAITING}};
    enum read_verdict result = READ_EXPIRED;
    s->found = (struct msg_view){0};
    if (pending_search_has_added(s, v))
        return READ_FOUND;
    for (size_t i = 0; i < sizeof topics / sizeof topics[0] && property(v, MSG_PROP_UNIQ_KEY).len; i++) {
        enum read_verdict found = topics[i].places & places ? find_in(s, topics[i].topic, v, places) : READ_EXPIRED;
        if (found == READ_FOUND)
            return found;
        result = found == READ_EXPIRED ? result : found;
    }
    return result;
}
