/*
 * To count the waiting messages of a topic, all records of the queue that holds them are read, since only the records
 * have the topic. A pop counts until it is acknowledged by a later record of the same queue, so the revive log is read
 * in one go. That log is short, because checkpoints that stay open for long are stored again at its end.
 */
#include "broker/admin/waiting_messages.h"

#include "broker/broker_int.h"
#include "broker/pop/pop_int.h"
#include "broker/pop_records/open_checkpoints.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include "os/clock.h"

enum { AT_ONCE = 100000 }; /* number of queue entries read per call; the caller calls again for the rest */

struct waiting_search {
    const struct broker *b;
    struct str topic;
    int64_t count;
    struct open_checkpoints pops;
    struct arena arena;
    bool failed;
};

static enum filter_verdict count_message(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct waiting_search *s = arg;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    const struct str p = record->m.properties;
    s->count += str_eq(msg_property(p, STR_LIT(MSG_PROP_REAL_TOPIC)), s->topic) ||
                str_eq(msg_property(p, STR_LIT(MSG_PROP_RETRY_TOPIC)), s->topic);
    return FILTER_NO;
}

static enum filter_verdict follow_pop(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct waiting_search *s = arg;
    struct pop_record r;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    arena_reset(&s->arena);
    enum pop_record_type type = pop_record_read(&record->m, &s->arena, str_from(s->b->conf->brokerName), &r);
    s->failed |= type == POP_RECORD_NO_MEMORY;
    if (type == POP_RECORD_ACKS)
        open_checkpoints_ack(&s->pops, &r.acks);
    else if (type == POP_RECORD_CHECKPOINT &&
             str_eq(pop_normal_topic(r.checkpoint.key.topic, r.checkpoint.key.group), s->topic))
        s->failed |= !open_checkpoints_add(&s->pops, &r.checkpoint, 0, &record->m);
    return FILTER_NO;
}

static int64_t count_pops(const struct open_checkpoints *pops)
{
    int64_t n = 0;
    for (struct map_slot *s = NULL; (s = map_next(&pops->by_key, s));)
        n += open_checkpoint_left(s->value);
    return n;
}

/* Reads entries of the queue from offset *next on, and advances *next. */
static bool read_queue(struct waiting_search *s, struct cq *q, int64_t most, store_filter_fn fn, int64_t *next,
                       struct refusal *no)
{
    const int64_t end = cq_max(q), stop = most < end - *next ? *next + most : end;
    while (*next < stop && !s->failed) {
        struct get_result r;
        store_get(s->b->store, q, *next, 1, 0, fn, s, true, &r);
        store_release(s->b->store, &r);
        if (r.next_offset <= *next)
            return refuse(no, REFUSED_SYSTEM_ERROR,
                          "cannot read a waiting message, which may be of topic %.*s; try again", STR_ARG(s->topic));
        *next = r.next_offset;
    }
    *next = *next < end ? *next : -1;
    return !s->failed || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for what consumers have popped");
}

bool waiting_messages(struct broker *b, const struct caller *c, const struct waiting_args *args, int64_t *count,
                      int64_t *next, struct refusal *no)
{
    struct waiting_search s = {.b = b, .topic = args->topic};
    *count = 0;
    *next = -1;
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, args->topic, no))
        return false;
    /* Messages wait in system and retry topics. Of any other the answer would tell the length. */
    if (!topic_is_system(b->topics, args->waits_in) && pop_kind_of(args->waits_in) == POP_NORMAL &&
        !caller_may(c, MAY_GET, RESOURCE_TOPIC, args->waits_in, no))
        return false;
    struct cq *q = store_queue(b->store, args->waits_in, args->queue_id, false);
    if (q == NULL)
        return true;
    bool popped = str_eq(args->waits_in, b->pop->revive_topic->name);
    *next = args->offset > 0 ? args->offset : 0;
    open_checkpoints_init(&s.pops, clock_wall_ms());
    bool done = read_queue(&s, q, popped ? INT64_MAX : AT_ONCE, popped ? follow_pop : count_message, next, no);
    *count = s.count + count_pops(&s.pops);
    open_checkpoints_free(&s.pops);
    arena_free(&s.arena);
    return done;
}
