#include "broker/pop_records/pop_log.h"

#include "broker/loop/start_records.h"
#include "broker/offset/offset_reads.h"
#include "broker/pop_records/pop_record.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"

struct pop_loop *pop_loop_of(struct broker_loop *bl)
{
    return &bl->broker->pop->loops[net_loop_id(bl->loop)];
}

bool pop_log_record(struct broker *b, int32_t revive_queue, const struct msg *m, struct store_msg *out)
{
    *out = (struct store_msg){.m = *m, .queue = topic_queue(b->topics, b->pop->revive_topic, revive_queue)};
    out->accepted = true; /* consumers go on while a full disk refuses sends */
    out->m.topic = b->pop->revive_topic->name;
    out->m.queue_id = revive_queue;
    out->m.born_host = out->m.store_host = b->store_host;
    out->tags_code = msg_tags_code(m->properties);
    return out->queue != NULL;
}

static struct pop_key first_key(const struct broker *b, struct str group, const struct cq *q, int64_t offset)
{
    return (struct pop_key){.topic = cq_topic(q),
                            .group = group,
                            .broker_name = str_from(b->conf->brokerName),
                            .queue_id = cq_id(q),
                            .start_offset = offset,
                            .pop_time = clock_wall_ms()};
}

/* m: encoded in the loop's buffers. */
static void add_first(struct broker_loop *bl, struct group *g, const struct cq *q, const struct msg *m)
{
    struct pop_loop *pl = pop_loop_of(bl);
    struct store_msg put;
    if (buf_ok(&pl->body) && buf_ok(&pl->properties) && pop_log_record(bl->broker, FIRST_OFFSETS_QUEUE, m, &put))
        start_record_add(bl, g, q, &put);
}

int64_t pop_first_offset(struct broker_loop *bl, struct group *g, struct cq *q, int64_t offset)
{
    struct pop_loop *pl = pop_loop_of(bl);
    struct msg m;
    if (broker_is_slave(bl->broker))
        return offset;
    offset_note_begin(bl->broker->offsets, g->name, q, offset);
    const struct pop_checkpoint c = {.key = first_key(bl->broker, g->name, q, offset)};
    pop_checkpoint_record(&c, c.key.pop_time, &pl->body, &pl->properties, &m);
    add_first(bl, g, q, &m);
    return offset;
}

void pop_log_first_pull(struct broker_loop *bl, struct group *g, struct cq *q, int64_t offset)
{
    struct pop_loop *pl = pop_loop_of(bl);
    struct msg m;
    if (broker_is_slave(bl->broker))
        return;
    const struct pop_acks none = {.key = first_key(bl->broker, g->name, q, offset)};
    pop_acks_record(&none, true, none.key.pop_time, &pl->body, &pl->properties, &m);
    add_first(bl, g, q, &m);
}
