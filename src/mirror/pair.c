/* A pair of brokers, and its tables of topics and queues. */
#include "mirror/mirror_int.h"

#include "base/array.h"
#include "base/need.h"
#include "message/pending.h"
#include "os/clock.h"
#include <stdio.h>
#include <stdlib.h>

struct str mirror_origin_of(struct arena *a, const struct mirror_side *side, int32_t queue_id)
{
    return str_from(need(arena_printf(a, "%.*s:%.*s:%d:", STR_ARG(side->cluster), STR_ARG(side->broker), queue_id)));
}

/* ---- topics and queues ---- */

static void add_queue(struct mirror_pair *p, struct mirror_topic *t)
{
    struct mirror_queue *q = need(calloc(1, sizeof *q));
    int32_t id = (int32_t)t->count;
    q->topic = t;
    q->origin = str_from(need(str_dupz(mirror_origin_of(&p->source.arena, &p->from_side, id))));
    q->from = (struct rmq_queue){t->name, p->from_side.broker, p->from, id};
    q->to = (struct rmq_queue){t->name, p->to_side.broker, p->to, id + p->first_queue};
    need_ok(ARRAY_ROOM(t->queues, &t->cap, t->count + 1));
    t->queues[t->count++] = q;
}

static void keep_queues(struct mirror_topic *t, size_t count)
{
    while (t->count > count) {
        struct mirror_queue *q = t->queues[--t->count];
        free((void *)(uintptr_t)q->origin.ptr);
        buf_free(&q->records);
        map_free(&q->positions, free);
        free(q);
    }
}

static void free_topic(void *value)
{
    struct mirror_topic *t = value;
    keep_queues(t, 0);
    free(t->queues);
    free(t->surplus_starts);
    free(t->from);
    free(t->to);
    free((void *)(uintptr_t)t->name.ptr);
    free(t);
}

void mirror_pair_drop_topic(struct mirror_pair *p, struct str name)
{
    struct mirror_topic *t = map_del(&p->topics, name);
    if (t)
        free_topic(t);
}

struct mirror_topic *mirror_pair_set_topic(struct mirror_pair *p, struct str name, int32_t queues,
                                           struct mirror_epoch epoch)
{
    struct mirror_topic *t = map_get(&p->topics, name);
    if (t && t->epoch != epoch.number) {
        mirror_pair_drop_topic(p, name);
        t = NULL;
    }
    if (t == NULL) {
        t = need(calloc(1, sizeof *t));
        *t = (struct mirror_topic){
            .name = str_from(need(str_dupz(name))), .epoch = epoch.number, .complete_ms = clock_mono_ms()};
        need_ok(map_put(&p->topics, name, t, NULL));
    }
    t->round = p->round;
    t->looked_again &= t->count <= (size_t)queues; /* the tail of a queue that goes may not be passed on yet */
    keep_queues(t, (size_t)queues);
    while (t->count < (size_t)queues)
        add_queue(p, t);
    for (size_t i = 0; i < t->count; i++)
        t->queues[i]->start = mirror_start_next(&epoch.starts);
    free(t->surplus_starts);
    t->surplus_starts = epoch.starts.len ? need(str_dupz(epoch.starts)) : NULL;
    return t;
}

void mirror_pair_end_round(struct mirror_pair *p)
{
    struct map kept = {0};
    p->count = 0;
    EACH_TOPIC(t, p) {
        if (t->round != p->round) {
            free_topic(t);
            continue;
        }
        need_ok(map_put(&kept, t->name, t, NULL) && ARRAY_ROOM(p->queues, &p->cap, p->count + t->count + 1));
        for (size_t i = 0; i < t->count; i++)
            p->queues[p->count++] = t->queues[i];
    }
    map_free(&p->topics, NULL);
    p->topics = kept;
    p->round++;
}

void mirror_pair_keep_only(struct mirror_pair *p)
{
    EACH_TOPIC(t, p)
        if (map_get(p->only, t->name))
            t->round = p->round;
    mirror_pair_end_round(p);
}

/* ---- the pair ---- */

static struct mirror_side copy_side(struct arena *a, const struct mirror_side *s)
{
    return (struct mirror_side){str_from(need(arena_strz(a, s->namesrv))), need_str(arena_str(a, s->cluster)),
                                need_str(arena_str(a, s->broker))};
}

int mirror_pair_init(struct mirror_pair *p, const struct mirror_conf *conf, const struct mirror_side *from,
                     const struct mirror_side *to, struct err *err)
{
    *p = (struct mirror_pair){.conf = conf};
    p->from_side = copy_side(&p->names, from);
    p->to_side = copy_side(&p->names, to);
    snprintf(p->group, sizeof p->group, MIRROR_GROUP_PREFIX "%.*s", STR_ARG(to->cluster));
    return rmq_init(&p->pulls, p->from_side.namesrv.ptr, MIRROR_TIMEOUT_MS, err) ||
                   rmq_init(&p->source, p->from_side.namesrv.ptr, MIRROR_TIMEOUT_MS, err) ||
                   rmq_init(&p->target, p->to_side.namesrv.ptr, MIRROR_TIMEOUT_MS, err)
               ? -1
               : 0;
}

int mirror_pair_of(struct mirror_pair *p, const struct mirror_conf *conf, const struct mirror_side sides[2],
                   bool backward, struct err *err)
{
    struct str name;
    int32_t first_queue;
    int rc = mirror_pair_init(p, conf, &sides[backward], &sides[!backward], err);
    if (rc || mirror_target(conf->brokers, sides[0].broker, &name, &first_queue, err))
        return -1;
    p->backward = backward;
    p->first_queue = conf->both_ways ? conf->both_ways : first_queue;
    return 0;
}

void mirror_pair_look_now(struct mirror_pair *p)
{
    atomic_store(&p->looks_now, true);
    if (p->opposite)
        atomic_store(&p->opposite->looks_now, true);
}

void mirror_pair_free(struct mirror_pair *p)
{
    map_free(&p->topics, free_topic);
    map_free(&p->refused, free);
    map_free(&p->groups, NULL);
    mirror_pending_free(&p->pending);
    free(p->queues);
    rmq_free(&p->pulls);
    rmq_free(&p->source);
    rmq_free(&p->target);
    arena_free(&p->names);
}
