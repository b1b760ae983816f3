/*
 * The application's threads list their submissions on a sheet, which is one task of the event loop. The sheet is posted
 * with its first entry, so no message waits for others. The busier the loop is, the more entries a sheet gets.
 */
#include "sdk/producer/order.h"

#include <stdlib.h>

struct sheet {
    struct submissions submitted; /* an entry without a message has a task as its `arg` */
    struct net_task task;
    int64_t in_flight;
    const char *last_topic;
    struct submission items[PACK_MESSAGES_MAX];
};

/* Returns false when out of memory. r: NULL if the topic has no route yet. */
static bool deal_by_key(const struct sheet *sheet, const struct submission *one, struct route *r)
{
    crocket_producer *p = sheet->submitted.p;
    if (r && line_take(p, r, one, sheet->in_flight))
        return true;
    struct send *s = send_resume(p, one, core_now_us(p->part.core));
    if (s == NULL) {
        lines_split(p);
        order_starve(p, one->generation);
        return false;
    }
    send_enter(s);
    return true;
}

/* The same for a message without a sharding key. */
static bool deal(const struct sheet *sheet, const struct submission *one, struct route *r, struct first_choice *choice)
{
    crocket_producer *p = sheet->submitted.p;
    const struct attempt *first = &choice->attempt;
    bool has_queue = r && attempt_choose_first(p, r, sheet->in_flight, choice);
    if (has_queue && pack_take_submission(first, route_sending(r), one))
        return true;
    struct send *s = send_resume(p, one, core_now_us(p->part.core));
    if (s == NULL)
        return false;
    if (has_queue) {
        s->topic = route_sending(r);
        attempt_make(s, &(struct route_place){first->queue, first->broker}, first->server);
    } else {
        send_try(s);
    }
    return true;
}

static void take_sheet(struct net_loop *l, struct net_task *t)
{
    struct sheet *sheet = LIST_ENTRY(t, struct sheet, task);
    struct submissions *all = &sheet->submitted;
    crocket_producer *p = all->p;
    struct route *r = NULL;
    struct first_choice choice = {0};
    size_t failed = 0;
    pthread_mutex_lock(&p->outbox.lock);
    if (p->outbox.open == sheet)
        p->outbox.open = NULL;
    pthread_mutex_unlock(&p->outbox.lock);
    p->packs.in_flight = sheet->in_flight;
    for (const struct submission *one = all->items; one < all->items + all->count; one++) {
        if (one->m == NULL) {
            struct net_task *task = one->arg;
            task->fn(l, task);
            continue;
        }
        if (!one->has_same_topic)
            r = route_now(p->part.core, str_from(one->m->topic));
        choice.goes_on &= one->has_same_topic;
        if (one->has_key ? !deal_by_key(sheet, one, r) : !deal(sheet, one, r, &choice))
            all->items[failed++] = *one;
    }
    all->count = failed;
    submissions_give_up(all);
}

/* The caller holds the lock, so whatever a thread posts after it has written an entry runs after that entry. */
static struct sheet *open_sheet(crocket_producer *p)
{
    struct sheet *sheet = malloc(sizeof *sheet);
    if (sheet == NULL)
        return NULL;
    sheet->submitted.p = p;
    sheet->submitted.count = 0;
    sheet->submitted.items = sheet->items;
    sheet->task = (struct net_task){.fn = take_sheet};
    sheet->last_topic = NULL;
    core_post_one_of_many(p->part.core, &sheet->task);
    return p->outbox.open = sheet;
}

static void add_entry(struct outbox *o, const struct submission *one)
{
    struct submissions *all = &o->open->submitted;
    all->items[all->count++] = *one;
    if (all->count == PACK_MESSAGES_MAX)
        o->open = NULL;
}

bool outbox_submit(crocket_producer *p, struct submission *one, int64_t in_flight)
{
    pthread_mutex_lock(&p->outbox.lock);
    struct sheet *sheet = p->outbox.open ? p->outbox.open : open_sheet(p);
    if (sheet) {
        one->has_same_topic = sheet->last_topic && strcmp(sheet->last_topic, one->m->topic) == 0;
        sheet->last_topic = crocket_message_keep(one->m)->topic;
        sheet->in_flight = in_flight;
        add_entry(&p->outbox, one);
    }
    pthread_mutex_unlock(&p->outbox.lock);
    return sheet != NULL;
}

/* The task is queued under the lock. Otherwise another thread could open a sheet ahead of the task, and this thread's next
 * message would be listed on that sheet and overtake the task. */
void outbox_post(crocket_producer *p, struct net_task *t, bool is_one_of_many)
{
    struct outbox *o = &p->outbox;
    pthread_mutex_lock(&o->lock);
    if (o->open) {
        o->open->last_topic = NULL; /* the task may change the route */
        add_entry(o, &(struct submission){.arg = t});
        pthread_mutex_unlock(&o->lock);
    } else if (is_one_of_many) {
        core_post_one_of_many(p->part.core, t);
        pthread_mutex_unlock(&o->lock);
    } else {
        core_post_and_unlock(p->part.core, t, &o->lock);
    }
}

void outbox_free(struct outbox *o)
{
    /* The thread that posted the last send may still hold the lock when that send has been reported. */
    pthread_mutex_lock(&o->lock);
    pthread_mutex_unlock(&o->lock);
    pthread_mutex_destroy(&o->lock);
}
