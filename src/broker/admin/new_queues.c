#include "broker/admin/new_queues.h"

#include "base/log.h"
#include "base/need.h"
#include "broker/broker_int.h"
#include "broker/ha/copying.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "model/queue_places.h"

void new_queues_ask_with(struct broker *b, topic_groups_fn *fn, void (*later)(void *arg, struct str topic), void *arg)
{
    b->ask_topic_groups = fn;
    b->ask_topic_later = later;
    b->ask_topic_groups_arg = arg;
}

static int32_t more(int32_t a, int32_t b)
{
    return a > b ? a : b;
}

/* Returns the number of queues after the change; 0 if the change will be refused. */
static int32_t queues_of(const struct topic_config *c)
{
    int32_t n = more(c->read_queue_nums, c->write_queue_nums);
    return n <= TOPIC_MAX_QUEUES ? n : 0;
}

/* If the topic had a queue before, that may still have messages. A group without an offset has read none. is_late: messages
 * may have expired since the group should have begun, and have to count as missed. */
static void begin(struct broker *b, const struct topic_config *c, int32_t first, const struct str *groups, size_t n,
                  bool is_late)
{
    for (size_t i = 0; i < n; i++)
        for (int32_t id = first; id < queues_of(c); id++)
            if (offset_query(b->offsets, groups[i], c->name, id) < 0)
                offset_commit(b->offsets, groups[i], c->name, id, is_late ? 0 : queue_min_offset(b, c->name, id));
}

bool new_queues_begin(struct broker *b, const struct topic_config *configs, size_t n)
{
    bool any = false;
    for (const struct topic_config *c = configs; c < configs + n; c++) {
        const struct topic *t = topic_find(b->topics, c->name);
        int32_t first = t ? more(t->read_queues, t->write_queues) : 0;
        /* In a static topic an offset in the newest segment of a queue would hide the earlier segments. */
        if (t == NULL || atomic_load(&t->mapping) || first >= queues_of(c))
            continue;
        struct arena a = {0};
        struct str *groups;
        size_t count;
        offset_groups_of(b->offsets, c->name, &a, &groups, &count);
        begin(b, c, first, groups, count, false);
        any |= count > 0;
        arena_free(&a);
    }
    return any;
}

bool new_topics_begin(struct broker *b, const struct topic_config *configs, size_t n, struct new_topics *out)
{
    bool any = false;
    *out = (struct new_topics){0};
    out->items = need(arena_alloc(&out->arena, (n + 1) * sizeof *out->items));
    /* `scale` sets the offsets itself: only it knows which queues of an ordered topic come here. */
    for (const struct topic_config *c = configs; c < configs + n; c++)
        if (topic_find(b->topics, c->name) == NULL)
            out->items[out->count++] =
                (struct new_topic){.config = c, .is_scaled = topic_attribute_get(c, STR_LIT("+" MOVE_STEP)).len > 0};
    if (out->count && b->ask_topic_groups)
        b->ask_topic_groups(b->ask_topic_groups_arg, &out->arena, out->items, out->count);
    for (const struct new_topic *t = out->items; t < out->items + out->count; t++) {
        begin(b, t->config, 0, t->groups, t->group_count, false);
        any |= t->group_count > 0;
    }
    return any;
}

void new_topics_end(struct broker *b, struct new_topics *topics)
{
    for (size_t i = 0; i < topics->count; i++)
        if (topics->items[i].is_unknown)
            b->ask_topic_later(b->ask_topic_groups_arg, topics->items[i].config->name);
    arena_free(&topics->arena);
}

/* A topic may be deleted, made static or scaled while its other brokers are asked. */
static bool is_plain(struct broker *b, struct str name)
{
    const struct topic *t = topic_find(b->topics, name);
    return t && !atomic_load(&t->mapping) && !atomic_load(&t->places);
}

void added_topics_begin(struct broker *b, const struct str *names, size_t n)
{
    struct new_topics all = {0};
    struct topic_config *configs = need(arena_alloc(&all.arena, (n + 1) * sizeof *configs));
    struct err err;
    bool any = false;
    all.items = need(arena_alloc(&all.arena, (n + 1) * sizeof *all.items));
    for (size_t i = 0; i < n; i++)
        if (is_plain(b, names[i]) && topic_config_of(b->topics, names[i], &all.arena, &configs[i]))
            all.items[all.count++] = (struct new_topic){.config = &configs[i]};
    if (all.count)
        b->ask_topic_groups(b->ask_topic_groups_arg, &all.arena, all.items, all.count);
    for (const struct new_topic *t = all.items; t < all.items + all.count; t++) {
        struct topic_config now;
        if (t->group_count == 0 || !is_plain(b, t->config->name) ||
            !topic_config_of(b->topics, t->config->name, &all.arena, &now))
            continue;
        begin(b, &now, 0, t->groups, t->group_count, true);
        any = true;
    }
    if (any && broker_keep_all(b, &err))
        LOG_LIMITED(LOG_WARN, "broker", "the offsets of groups in new topics are not saved yet: %s", err.text);
    new_topics_end(b, &all);
}
