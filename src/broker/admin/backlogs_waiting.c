/*
 * Measures the piles of delayed and timed messages for the forecast. The messages of all topics wait in the same queues, so
 * the log is sampled. A pile is expected to grow only until its oldest message is due, so a steady load does not grow.
 */
#include "base/minmax.h"
#include "broker/admin/backlogs_int.h"
#include "broker/admin/topic_size.h"
#include "broker/broker_int.h"
#include "broker/schedule/schedule.h"
#include "message/topic_names.h"
#include "store/around.h"

enum { SAMPLES = 128 };

/* What the samples say about the waiting messages of one topic. */
struct waiting_topic {
    struct pile *pile;
    int64_t age_ms, left_ms; /* of the oldest sample */
    int64_t recent_bytes;    /* stored within survey_rate_window */
};

struct waiting_survey {
    struct survey *s;
    struct map topics;
    int64_t stored; /* bytes in the queues in which messages wait, also of delivered ones */
    int64_t stride; /* bytes for which a sample stands */
};

static void add_stored(void *arg, struct cq *q)
{
    struct waiting_survey *w = arg;
    if (cq_min(q) < cq_max(q))
        w->stored += max_i64(0, queue_size(w->s->b->store, q, cq_min(q), cq_max(q)));
}

/* Returns 0 for a message that is neither delayed nor timed, or if its time is unknown. */
static int64_t due_of(struct broker *b, const struct msg *m)
{
    struct store_entry e;
    int64_t due_ms = 0;
    size_t n;
    if (str_eqz(m->topic, TIMER_TOPIC))
        return str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &due_ms) ? due_ms : 0;
    struct cq *q = str_eqz(m->topic, SCHEDULE_TOPIC) ? store_queue(b->store, m->topic, m->queue_id, false) : NULL;
    if (q == NULL || store_entries(b->store, q, m->queue_offset, &e, 1, &n) != READ_FOUND)
        return 0;
    return schedule_due_ms(b->schedule, m->queue_id + 1, &e, m->store_time);
}

/* Returns the entry of the topic to which the message will be delivered; NULL if there is no room for another pile. */
static struct waiting_topic *topic_of(struct waiting_survey *w, const struct msg *m, int64_t age_ms, int64_t left_ms)
{
    struct survey *s = w->s;
    struct str name = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    struct waiting_topic *t = name.len ? map_get(&w->topics, name) : NULL;
    if (t || s->pile_count == SURVEY_PILES_MAX)
        return t;
    struct pile pile = {name, PILE_WAITING, .unread_grows = true};
    if (topic_is_retry(name)) {
        pile.cause = PILE_RETRIES;
        pile.group = arena_str(&s->arena, retry_topic_rest(name));
        pile.topic = msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    }
    pile.topic = arena_str(&s->arena, pile.topic);
    t = pile.topic.len ? arena_alloc(&s->arena, sizeof *t) : NULL;
    if (t == NULL || !map_put(&w->topics, name, t, NULL))
        return NULL;
    s->piles[s->pile_count] = pile;
    *t = (struct waiting_topic){&s->piles[s->pile_count++], age_ms, left_ms};
    return t;
}

/* The oldest sample comes first. */
static void add_sample(struct waiting_survey *w, const struct msg *m)
{
    int64_t left_ms = max_i64(due_of(w->s->b, m), 0) - w->s->now_ms, age_ms = w->s->now_ms - m->store_time, rolls = 0;
    struct waiting_topic *t = left_ms > 0 ? topic_of(w, m, age_ms, left_ms) : NULL;
    if (t == NULL)
        return;
    t->pile->bytes += w->stride;
    /* A message that was stored anew has only moved. */
    (void)str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_ROLL_TIMES)), &rolls);
    if (rolls == 0 && age_ms < survey_rate_window(t->age_ms))
        t->recent_bytes += w->stride;
}

/* The sampled offsets stay the same as the log grows, so they are in memory the next time. */
static void sample_log(struct waiting_survey *w)
{
    struct store *store = w->s->b->store;
    struct buf bytes = {0};
    struct msg_view v;
    int64_t begin = store_log_begin(store), end = store_log_end(store);
    while (w->stride * SAMPLES < end - begin)
        w->stride *= 2;
    for (int64_t i = begin / w->stride; i * w->stride < end; i++)
        if (store_record_around(store, i * w->stride + w->stride * (i * 61 % 97) / 97, &bytes, &v))
            add_sample(w, &v.m);
    buf_free(&bytes);
}

void survey_waiting_piles(struct survey *s, int64_t least_bytes)
{
    struct waiting_survey w = {s, .stride = 1};
    store_each_queue_of(s->b->store, STR_LIT(SCHEDULE_TOPIC), add_stored, &w);
    store_each_queue_of(s->b->store, STR_LIT(TIMER_TOPIC), add_stored, &w);
    if (w.stored > least_bytes)
        sample_log(&w);
    for (struct map_slot *slot = NULL; (slot = map_next(&w.topics, slot));) {
        const struct waiting_topic *t = slot->value;
        struct pile *p = t->pile;
        p->unread = p->waiting = p->part_bytes = p->bytes;
        p->rate = (double)t->recent_bytes / (double)survey_rate_window(t->age_ms);
        p->expected = pile_expected(p->bytes, p->rate, min_i64(max_i64(t->age_ms, survey_rate_window(0)), t->left_ms));
    }
    map_free(&w.topics, NULL);
}
