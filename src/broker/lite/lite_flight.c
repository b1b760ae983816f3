/*
 * Popped messages of lite topics that are not acknowledged. When their invisible time ends, the group's clients are
 * told. One timer on the first event loop is set to the time when the timing wheel has to be looked at next.
 */
#include "broker/lite/lite_int.h"

#include "os/clock.h"
#include "store/deletion.h"
#include <stdlib.h>

enum {
    SLOT_MS = 50,
    LEAST_REST_MS = 5, /* time between two turns on the event loop */
    LOOKS = 200,       /* most flights looked at in one turn, so that the event loop is not held */
};

static struct lite_flight *find(const struct lite_topic *t, struct str group)
{
    LIST_EACH(f, &t->flights, struct lite_flight, of_topic)
        if (str_eq(f->group, group))
            return f;
    return NULL;
}

bool lite_flight_is_outdated(const struct lite *l, const struct lite_flight *f)
{
    return store_last_deletion(l->b->store) >= f->log_end &&
           store_group_deleted_at(l->b->store, f->group) >= f->log_end;
}

struct lite_flight *lite_flight_of(const struct lite *l, const struct lite_topic *t, struct str group)
{
    struct lite_flight *f = find(t, group);
    return f && !lite_flight_is_outdated(l, f) ? f : NULL;
}

struct lite_flight *lite_flight_get(struct lite *l, struct lite_topic *t, struct str group)
{
    struct lite_flight *f = find(t, group);
    if (f && !lite_flight_is_outdated(l, f))
        return f;
    if (f)
        lite_flight_end(l, f);
    if ((f = calloc(1, sizeof *f + group.len)) == NULL)
        return NULL;
    f->log_end = store_log_end(l->b->store);
    memcpy(f->text, group.ptr, group.len);
    f->group = str_make(f->text, group.len);
    f->topic = t;
    due_node_init(&f->timed);
    list_add_tail(&t->flights, &f->of_topic);
    list_add_tail(&l->over, &f->timed.node);
    list_add_tail(&l->flights, &f->of_all);
    l->flight_count++;
    return f;
}

void lite_flight_end(struct lite *l, struct lite_flight *f)
{
    list_del(&f->of_topic);
    list_del(&f->of_all);
    due_wheel_remove(&f->timed);
    l->flight_count--;
    pop_order_clear(&f->order);
    free(f);
}

/* ---- the end of invisible times ---- */

void lite_flight_due(struct lite *l, struct lite_flight *f, int64_t due)
{
    if (due == INT64_MAX) {
        due_wheel_remove(&f->timed);
        list_add_tail(&l->over, &f->timed.node);
        return;
    }
    int64_t found = due_wheel_set(&l->wheel, &f->timed, due, clock_wall_ms());
    if (found >= l->alarm)
        return;
    l->alarm = found;
    if (l->arming)
        return;
    l->arming = true;
    net_loop_post(l->b->pool->loops[LITE_LOOP], &l->arm);
}

static void set_timer(struct lite *l, struct net_loop *loop, int64_t alarm)
{
    int64_t rest = alarm - clock_wall_ms();
    if (alarm < INT64_MAX)
        net_timer_set(loop, &l->timer, rest > LEAST_REST_MS ? rest : LEAST_REST_MS);
}

static void arm(struct net_loop *loop, struct net_task *task)
{
    struct lite *l = LIST_ENTRY(task, struct lite, arm);
    pthread_mutex_lock(&l->lock);
    l->arming = false;
    int64_t alarm = l->ended ? INT64_MAX : l->alarm;
    pthread_mutex_unlock(&l->lock);
    set_timer(l, loop, alarm);
}

static void look_at_wheel(struct net_loop *loop, struct net_timer *timer)
{
    struct lite *l = LIST_ENTRY(timer, struct lite, timer);
    int64_t now = clock_wall_ms();
    int looks = LOOKS;
    pthread_mutex_lock(&l->lock);
    for (struct due_node *n; (n = due_wheel_next(&l->wheel, now, &looks));) {
        struct lite_flight *f = LIST_ENTRY(n, struct lite_flight, timed);
        lite_flight_due(l, f, INT64_MAX);
        lite_mark_ready(l, f->topic, f->group);
    }
    int64_t alarm = l->alarm = due_wheel_when(&l->wheel);
    pthread_mutex_unlock(&l->lock);
    set_timer(l, loop, alarm);
}

void lite_flights_init(struct lite *l)
{
    due_wheel_init(&l->wheel, SLOT_MS, clock_wall_ms());
    list_init(&l->over);
    list_init(&l->flights);
    l->alarm = INT64_MAX;
    l->arm.fn = arm;
    l->timer.fn = look_at_wheel;
}
