/* Whether a group pulls or pops a topic. Most clients decide that themselves, so it is derived from their requests. */
#include "broker/pop/pop_int.h"

#include "broker/client/consumer_manager.h"
#include "broker/client/retry_watch.h"
#include "broker/group/request_mode.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"

void pop_note_run(const struct pop_op *p)
{
    struct pop_group *g = p->group;
    int64_t now = net_loop_now_ms(p->bl->loop), last = atomic_load_explicit(&g->popped_ms, memory_order_relaxed);
    if (!p->notice && atomic_load_explicit(&g->pops_in_order, memory_order_relaxed) != p->order)
        atomic_store(&g->pops_in_order, p->order);
    if (last && now - last < POP_NOTE_MS)
        return;
    atomic_store(&g->popped_ms, now);
    atomic_store(&g->recent_pops, 0);
    retry_watch_note(consumer_retry_watch(p->bl->broker->consumers), g->group, REQUEST_MODE_POP);
}

bool pop_was_lately(struct broker *b, struct str topic, struct str group, int64_t within_ms)
{
    const struct pop_group *g = pop_table_group(b->pop->table, topic, group, false);
    int64_t last = g ? atomic_load(&g->popped_ms) : 0;
    return last && (atomic_load(&g->waiting) > 0 || clock_mono_ms() - last < within_ms);
}

/* The first heartbeat of a group creates its retry topic. Of consumers and tools that send none, only time tells that they have left. */
static bool has_pulling_members(struct broker *b, struct str topic, struct str group)
{
    char text[RETRY_TOPIC_SIZE];
    if (consumer_subscribes(b->consumers, group, topic))
        return offset_was_pulled(b->offsets, group, topic);
    return offset_was_pulled_lately(b->offsets, group, topic, POP_WORKING_MS) &&
           topic_find(b->topics, retry_topic_name(text, group, STR_NULL, POP_NORMAL)) == NULL;
}

/* Those who were there first go on: a consumer or tool that begins to pull does not lock out workers that pop. */
bool pop_check_not_pulled(struct broker *b, const struct pop_args *a, struct refusal *no)
{
    struct group_request_mode m = {.topic = a->topic, .group = a->group};
    if (!has_pulling_members(b, a->topic, a->group) || pop_was_lately(b, a->topic, a->group, POP_WORKING_MS))
        return true;
    return (request_modes_get(b->request_modes, &m) && m.mode == REQUEST_MODE_POP) ||
           refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "group %.*s has consumers that pull, and they would miss these messages: stop them, or use another "
                  "group. If they are gone for good, say so with crocket admin setConsumeMode -m POP",
                  STR_ARG(a->group));
}

bool pop_is_way_of_group(struct broker *b, struct str topic, struct str group, bool *ordered)
{
    struct group_request_mode m = {.topic = topic, .group = group};
    const struct pop_group *g = pop_table_group(b->pop->table, topic, group, false);
    bool is_working = pop_was_lately(b, topic, group, POP_WORKING_MS);
    *ordered = is_working && atomic_load(&g->pops_in_order);
    if (request_modes_get(b->request_modes, &m))
        return m.mode == REQUEST_MODE_POP;
    return is_working || (pop_was_lately(b, topic, group, INT64_MAX) && !has_pulling_members(b, topic, group));
}
