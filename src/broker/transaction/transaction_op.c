/*
 * Writes op messages, which record the half messages that are committed or rolled back. The body has their queue
 * offsets as decimal numbers, each followed by a comma.
 *
 * A rollback leaves no other record, so it gets an op message of its own at once. The offsets of commits are collected in
 * memory until they fill an op message, or until transactionOpBatchInterval has passed. If the process dies before that,
 * the search finds the committed messages by their ids.
 */
#include "base/log.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"
#include <assert.h>
#include <stdlib.h>

#define OP_PROPERTIES MSG_PROP_WAIT "\1true\2" MSG_PROP_TAGS "\1" TRANSACTION_OP_TAG "\2"

enum {
    /* Maximum number of offsets in memory while the store accepts no messages. Half messages ended after that are found
     * by the next search. */
    WAITING_MAX = 4000000,
    ROUND_MAX = 256, /* maximum number of op messages written at once */
};

static size_t text_size(int64_t offset)
{
    char number[24];
    return fmt_i64(number, offset) + 1;
}

/* Makes room for one more element in o->offsets. */
static bool make_room(struct transaction_ops *o)
{
    if (o->first + o->count < o->cap)
        return true;
    if (o->first > o->cap / 2) {
        memmove(o->offsets, o->offsets + o->first, o->count * sizeof *o->offsets);
        o->first = 0;
        return true;
    }
    size_t cap = o->cap ? o->cap * 2 : 1024;
    int64_t *grown = o->count < WAITING_MAX ? realloc(o->offsets, cap * sizeof *grown) : NULL;
    if (grown == NULL)
        return false;
    o->offsets = grown;
    o->cap = cap;
    return true;
}

void transaction_op_add(struct transactions *t, int64_t half_offset)
{
    struct transaction_ops *o = &t->ops;
    pthread_mutex_lock(&o->lock);
    bool room = make_room(o);
    if (room) {
        o->offsets[o->first + o->count++] = half_offset;
        o->bytes += text_size(half_offset);
    }
    bool full = o->bytes > (size_t)t->b->conf->transactionOpMsgMaxSize;
    pthread_mutex_unlock(&o->lock);
    if (!room)
        LOG_LIMITED(LOG_ERROR, "broker", "the end of the half message at %lld is not recorded: too many are waiting",
                    (long long)half_offset);
    if (full)
        repeater_wake(&t->op);
}

bool transaction_op_waits(struct transactions *t, int64_t half_offset)
{
    struct transaction_ops *o = &t->ops;
    size_t i = 0;
    pthread_mutex_lock(&o->lock);
    while (i < o->count && o->offsets[o->first + i] != half_offset)
        i++;
    bool found = i < o->count;
    pthread_mutex_unlock(&o->lock);
    return found;
}

/* Builds the body of the next op message from the offsets that are not in the batch yet. Returns false if they do not
 * fill one. */
static bool take_body(struct transaction_ops *o, size_t max, bool all)
{
    char number[24];
    buf_clear(&o->text);
    pthread_mutex_lock(&o->lock);
    bool enough = all ? o->count > o->written : o->bytes - o->written_size >= max;
    while (enough && o->written < o->count && o->text.len < max) {
        buf_add(&o->text, number, fmt_i64(number, o->offsets[o->first + o->written]));
        buf_add_byte(&o->text, ',');
        o->written++;
    }
    pthread_mutex_unlock(&o->lock);
    o->written_size += o->text.len;
    o->failed = !buf_ok(&o->text);
    return enough && !o->failed;
}

static struct store_msg op_message(const struct broker *b, struct topic *topic, struct str body)
{
    return (struct store_msg){
        .m = {.topic = topic->name,
              .body = body,
              .properties = STR_LIT(OP_PROPERTIES),
              .born_time = clock_wall_ms(),
              .born_host = b->store_host,
              .store_host = b->store_host},
        .queue = topic_queue(b->topics, topic, 0),
        .tags_code = TRANSACTION_OP_TAG[0],
    };
}

/* Id, topic, born time and serial number are those of the half message, for transaction_find. */
struct topic *transaction_op_rollback(struct broker *b, const struct msg *half, bool by_check, struct store_msg *put,
                                      struct buf *text)
{
    static const char *const kept[] = {MSG_PROP_UNIQ_KEY, MSG_PROP_REAL_TOPIC, TRANSACTION_SERIAL};
    struct topic *topic = topic_find(b->topics, STR_LIT(TRANSACTION_OP_TOPIC));
    buf_add_i64(text, half->queue_offset);
    buf_add_byte(text, ',');
    size_t body_len = text->len;
    buf_add_lit(text, OP_PROPERTIES);
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        struct str value = msg_property(half->properties, str_from(kept[i]));
        if (value.len)
            msg_property_add(text, str_from(kept[i]), value);
    }
    if (by_check)
        msg_property_add(text, STR_LIT(TRANSACTION_BY_CHECK), STR_LIT("true"));
    if (topic == NULL || !buf_ok(text))
        return NULL;
    *put = op_message(b, topic, str_make(text->data, body_len));
    put->m.properties = str_skip(buf_str(text), body_len);
    put->m.born_time = half->born_time;
    put->accepted = true;
    return put->queue ? topic : NULL;
}

static bool add_message(struct transactions *t, struct topic *topic)
{
    const struct store_msg put = op_message(t->b, topic, buf_str(&t->ops.text));
    return put.queue && store_batch_add(t->ops.batch, &put, topic) == PUT_OK;
}

static void put_done(void *arg, void *user, const struct put_result *r)
{
    struct transactions *t = arg;
    if (r->status == PUT_OK)
        topic_count_put(t->b->stats, user, 1, r->bytes);
    else
        t->ops.failed = true;
}

/* Writes up to ROUND_MAX op messages. Returns true if there are enough offsets for more. */
static bool write_some(struct transactions *t, struct topic *topic, bool all)
{
    struct transaction_ops *o = &t->ops;
    size_t max = (size_t)t->b->conf->transactionOpMsgMaxSize, messages = 0;
    bool more = true;
    o->written = o->written_size = 0;
    o->failed = false;
    while (messages < ROUND_MAX && !o->failed && (more = take_body(o, max, all))) {
        o->failed = !add_message(t, topic);
        messages++;
    }
    store_batch_commit(o->batch, put_done, t);
    if (o->failed) {
        /* All offsets are written again, even those that were stored now: naming a half message twice does no harm. */
        LOG_LIMITED(LOG_WARN, "broker", "cannot record ended transactions in %s now, trying again",
                    TRANSACTION_OP_TOPIC);
        return false;
    }
    pthread_mutex_lock(&o->lock);
    assert(o->written <= o->count && o->written_size <= o->bytes); /* only offsets that are stored are forgotten */
    o->first += o->written;
    o->count -= o->written;
    o->bytes -= o->written_size;
    if (o->count == 0)
        o->first = 0;
    pthread_mutex_unlock(&o->lock);
    return more;
}

void transaction_op_flush(struct transactions *t, bool all)
{
    pthread_mutex_lock(&t->ops.writing);
    struct topic *topic = topic_find(t->b->topics, STR_LIT(TRANSACTION_OP_TOPIC));
    while (topic && write_some(t, topic, all))
        continue;
    pthread_mutex_unlock(&t->ops.writing);
}

bool transaction_op_next(struct str *rest, int64_t *half_offset)
{
    struct str piece;
    while (str_split(rest, ',', &piece))
        if (str_to_i64(piece, half_offset) && *half_offset >= 0)
            return true;
    return false;
}
