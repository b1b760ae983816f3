/* Computes a record's queue entries: one in the queue of its topic, and one in each light message queue that it
 * names. */
#include <string.h>

#include "base/javahash.h"
#include "message/topic_names.h"
#include "store/deletion_int.h"
#include "store/log/cursor.h"

enum { TOPIC_MAX = 255 };

bool store_topic_ok(struct str topic)
{
    return topic.len > 0 && topic.len <= TOPIC_MAX && memchr(topic.ptr, '/', topic.len) == NULL &&
           memchr(topic.ptr, '\0', topic.len) == NULL && !str_eqz(topic, ".") && !str_eqz(topic, "..");
}

int64_t store_delay_of(const struct store *s, struct str topic, struct str properties)
{
    if (!str_eqz(topic, SCHEDULE_TOPIC))
        return -1;
    int level = delay_level_of(&s->delays, msg_property(properties, STR_LIT(MSG_PROP_DELAY)));
    return level ? s->delays.ms[level] : -1;
}

/* Returns the tags code of a record's queue entry: the delivery time in the delay topic, otherwise the hash of TAGS. */
static int64_t tags_code_of(const struct store *s, const struct msg *m, struct str tags)
{
    int64_t delay = store_delay_of(s, m->topic, m->properties);
    return delay >= 0 ? m->store_time + delay : java_hash(tags);
}

static struct str tags_of(const struct msg_view *v)
{
    return msg_property(v->m.properties, STR_LIT(MSG_PROP_TAGS));
}

bool store_dispatches(const struct store *s)
{
    return s->conf.enableLmq && s->conf.enableMultiDispatch;
}

static struct store_entry entry_of(const struct store *s, const struct msg_view *v, struct str tags,
                                   int64_t queue_offset)
{
    return (struct store_entry){
        .physical_offset = v->m.physical_offset,
        .size = (int32_t)v->size,
        .messages = 1,
        .tags_code = tags_code_of(s, &v->m, tags),
        .queue_offset = queue_offset,
    };
}

void store_own_entry(const struct store *s, const struct cq *q, const struct msg_view *v, struct str tags,
                     struct store_entry *e)
{
    *e = entry_of(s, v, tags, v->m.queue_offset);
    if (cq_is_batch(q)) {
        e->store_time = v->m.store_time;
        msg_inner_batch(v->m.properties, &e->queue_offset, &e->messages);
    }
}

bool store_place(const struct store *s, const struct cq *q, const struct msg_view *v, struct store_entry *e)
{
    if (!store_is_queued(v->m.sys_flag))
        return false;
    if (str_eq(v->m.topic, cq_topic(q))) {
        store_own_entry(s, q, v, tags_of(v), e);
        return v->m.queue_id == cq_id(q);
    }
    if (!msg_is_lmq(cq_topic(q)) || cq_id(q) != MSG_LMQ_QUEUE_ID)
        return false;
    *e = entry_of(s, v, tags_of(v), msg_multi_offset(v->m.topic, v->m.properties, cq_topic(q)));
    return e->queue_offset >= 0;
}

/* Returns how many queue offsets the record takes in the queue of its topic. */
static int32_t offsets_of(const struct msg_view *v)
{
    int64_t base;
    int32_t messages;
    return (v->m.sys_flag & MSG_FLAG_INNER_BATCH) && msg_inner_batch(v->m.properties, &base, &messages) ? messages : 1;
}

bool store_follows_batch(struct store *s, struct cq *q, int64_t queue_offset)
{
    struct store_entry last;
    struct clog_cursor c;
    struct msg_view v;
    int64_t at, more = queue_offset - cq_next(q);
    int error;
    if (cq_is_batch(q) || more <= 0 || more >= MSG_INNER_MAX || !cq_last_entry(q, &last) || cq_entry_blank(&last))
        return false;
    clog_cursor_init(&c, s->log, last.physical_offset);
    c.piece = (size_t)last.size;
    bool follows = clog_cursor_next(&c, last.physical_offset + last.size, &v, &at, &error) == CLOG_RECORD &&
                   offsets_of(&v) == more + 1;
    clog_cursor_free(&c);
    return follows;
}

bool store_multi_begin(const struct store *s, const struct cq *own, const struct msg_view *v, struct store_multi *it)
{
    if (!store_dispatches(s) || (own && cq_is_batch(own)) || !msg_multi_begin(&it->m, v->m.topic, v->m.properties))
        return false;
    it->e = entry_of(s, v, tags_of(v), 0);
    return true;
}

bool store_multi_next(struct store *s, struct store_multi *it, struct cq **q)
{
    struct str name;
    if (!msg_multi_queue(&it->m, &name, &it->e.queue_offset))
        return false;
    *q = store_borrow_queue(s, name, MSG_LMQ_QUEUE_ID);
    return true;
}
