/* Reads messages of the timer topic. Their entries in the wheel follow from what is stored, so all replicas agree. */
#include "broker/timer/timer_int.h"

#include "base/bytes.h"
#include "base/javahash.h"

static void look_at_timer_property(struct timer_message *m, struct str name, struct str value)
{
    if (str_eqz(name, MSG_PROP_TIMER_OUT_MS)) {
        if (!str_to_i64(value, &m->out_ms) || m->out_ms < 0)
            m->out_ms = -1;
    } else if (str_eqz(name, MSG_PROP_TIMER_DEL_UNIQKEY)) {
        m->delete_key = value;
    } else if (str_eqz(name, MSG_PROP_TIMER_ENQUEUE_MS) || str_eqz(name, MSG_PROP_TIMER_DEQUEUE_MS)) {
        m->stamped = true;
    } else if (str_eqz(name, MSG_PROP_TIMER_ROLL_TIMES)) {
        m->stamped = true;
        if (!str_to_i32(value, &m->rolls) || m->rolls < 0 || m->rolls > INT32_MAX / 2)
            m->rolls = 0;
    } else if (str_eqz(name, TIMER_PROP_STAGE)) {
        m->stamped = true;
        if (!str_to_i64(value, &m->stage_ms))
            m->stage_ms = 0;
    } else if (str_eqz(name, TIMER_PROP_REPLACES)) {
        m->stamped = true;
        if (!str_to_i64(value, &m->replaces))
            m->replaces = -1;
    }
}

static void look(struct timer_message *m)
{
    struct str properties = m->v.m.properties, name, value;
    while (msg_property_next(&properties, &name, &value)) {
        switch (name.ptr[0]) {
        case 'K':
            if (str_eqz(name, MSG_PROP_KEYS))
                m->keys = value;
            break;
        case 'R':
            if (str_eqz(name, MSG_PROP_REAL_TOPIC))
                m->real_topic = value;
            else if (str_eqz(name, MSG_PROP_REAL_QID) && !str_to_i32(value, &m->real_qid))
                m->real_qid = -1;
            break;
        case 'U':
            if (str_eqz(name, MSG_PROP_UNIQ_KEY))
                m->uniq_key = value;
            break;
        case 'T':
            if (str_eqz(name, MSG_PROP_TAGS))
                m->tags = value;
            else
                look_at_timer_property(m, name, value);
            break;
        default:
            break;
        }
    }
}

enum read_verdict timer_read_in(const struct timer *t, struct store_window *w, int64_t physical_offset,
                                struct timer_message *m)
{
    *m = (struct timer_message){.real_qid = -1, .out_ms = -1, .replaces = -1};
    enum read_verdict found = store_read_next(t->b->store, physical_offset, w, &m->v);
    if (found == READ_FOUND)
        look(m);
    return found;
}

enum read_verdict timer_read(struct timer *t, int64_t physical_offset, struct timer_message *m)
{
    return timer_read_in(t, &t->window, physical_offset, m);
}

struct str timer_recalled_id(const struct timer_message *recall)
{
    struct str key = recall->delete_key, topic = recall->real_topic;
    bool has_topic = topic.len && key.len > topic.len && str_starts(key, topic) && key.ptr[topic.len] == '+';
    return has_topic ? str_skip(key, topic.len + 1) : key;
}

/* ---- stages ---- */

/*
 * The window is so short that a message is stored anew before its commit log file expires. With tiered storage it can still
 * be read afterwards.
 *
 * A stage is always half a window. Replicas of older releases and of Java's choose a half or a whole one by their own time
 * of entry, and drop the message when it ends: the copy must exist by then.
 */
int64_t timer_first_stage(const struct timer *t, int64_t now_ms, int64_t out_ms)
{
    const struct store_conf *c = t->b->store_conf;
    int64_t kept = (int64_t)c->fileReservedTime * 3600 * 1000 / t->precision_ms, safe = kept - kept / 4;
    int64_t window = t->b->tier || safe == 0 || safe > c->timerRollWindowSlot ? c->timerRollWindowSlot : safe;
    int64_t from_ms = timer_floor(t, now_ms);
    window = timers_window(TIMERS_SLOTS, window);
    return timers_stage(window, t->precision_ms, from_ms, out_ms) ? from_ms + window / 2 * t->precision_ms : 0;
}

/* Other brokers keep the properties of an earlier stage when they store a message anew; that stage has ended then. */
bool timer_names_stage(const struct timer_message *m)
{
    return m->stage_ms > m->v.m.store_time && m->stage_ms <= m->out_ms;
}

/* Without the property, this is the time that the broker which stored the message has most likely chosen. */
static int64_t stage_of(const struct timer *t, const struct timer_message *m)
{
    int64_t out_ms = timer_floor(t, m->out_ms);
    int64_t window = timers_window(TIMERS_SLOTS, t->b->store_conf->timerRollWindowSlot);
    int64_t stage_ms = timer_names_stage(m)
                           ? timer_floor(t, m->stage_ms)
                           : timers_stage(window, t->precision_ms, timer_floor(t, m->v.m.store_time), out_ms);
    return stage_ms < out_ms ? stage_ms : 0;
}

/* Hashes what no broker changes when it stores a message anew. The result is part of the timer log's format. */
static uint64_t lineage_of(const struct timer_message *m)
{
    uint8_t numbers[24];
    put_be64(numbers, (uint64_t)m->out_ms);
    put_be64(numbers + 8, (uint64_t)m->v.m.born_time);
    put_be32(numbers + 16, m->v.body_crc);
    put_be32(numbers + 20, (uint32_t)m->real_qid);
    const struct str parts[] = {
        str_make((const char *)numbers, sizeof numbers), m->real_topic, m->uniq_key, m->delete_key, m->tags, m->keys};
    uint64_t hash[2] = {0};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
        str_hash128(parts[i], hash[0], hash);
    return twins_lineage(hash[0], m->rolls);
}

struct timer_entry timer_entry_of(const struct timer *t, const struct timer_message *m)
{
    return (struct timer_entry){
        .deliver_ms = timer_floor(t, m->out_ms),
        .physical_offset = m->v.m.physical_offset,
        .size = (int32_t)m->v.size,
        .topic_hash = java_hash(m->real_topic),
        .deletes = m->delete_key.len > 0,
        .stage_ms = stage_of(t, m),
        .lineage = lineage_of(m),
        .twin = m->rolls > 0,
    };
}
