/*
 * Checkpoints of pops whose messages are not all acknowledged. A timing wheel finds them when the messages have to be
 * delivered again. The acknowledgement of its last message closes a checkpoint; acknowledgements without an open
 * checkpoint are ignored.
 */
#include "broker/pop_records/open_checkpoints.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>

enum {
    SLOT_MS = 100,
    GRACE_MS = 1000, /* acknowledgements that are late by less than this are accepted, as in Java */
    /* Java brokers store checkpoints through their timer, so these can reach the log shortly before they are due, and
     * after their acknowledgements. */
    TIMER_EARLY_MS = 1500,
    TIMER_GRACE_MS = 3000,
};

void open_checkpoints_init(struct open_checkpoints *all, int64_t now)
{
    *all = (struct open_checkpoints){0};
    due_wheel_init(&all->wheel, SLOT_MS, now);
    for (int i = 0; i < REVIVE_QUEUES_MAX; i++)
        list_init(&all->by_place[i]);
}

static void free_checkpoint(void *checkpoint)
{
    struct open_checkpoint *o = checkpoint;
    free(o->copies);
    free(o);
}

void open_checkpoints_free(struct open_checkpoints *all)
{
    map_free(&all->by_key, free_checkpoint);
    buf_free(&all->key);
}

static struct str key_of(struct open_checkpoints *all, const struct pop_key *k)
{
    const int64_t numbers[] = {k->queue_id, k->start_offset, k->pop_time, (int64_t)k->topic.len, (int64_t)k->group.len};
    buf_clear(&all->key);
    buf_add(&all->key, numbers, sizeof numbers);
    buf_add_str(&all->key, k->topic);
    buf_add_str(&all->key, k->group);
    buf_add_str(&all->key, k->broker_name);
    return buf_str(&all->key);
}

static struct open_checkpoint *copy_of(const struct pop_checkpoint *c)
{
    const struct pop_key *k = &c->key;
    struct open_checkpoint *o = malloc(sizeof *o + k->topic.len + k->group.len + k->broker_name.len + c->reason.len);
    if (o == NULL)
        return NULL;
    *o = (struct open_checkpoint){.c = *c};
    char *at = o->text;
    o->c.key.topic = str_put(&at, k->topic);
    o->c.key.group = str_put(&at, k->group);
    o->c.key.broker_name = str_put(&at, k->broker_name);
    o->c.reason = str_put(&at, c->reason);
    return o;
}

int open_checkpoint_left(const struct open_checkpoint *o)
{
    uint32_t bits = o->c.count >= 32 ? UINT32_MAX : (UINT32_C(1) << o->c.count) - 1;
    return __builtin_popcount(bits & ~o->c.acked);
}

/* Reports a change in the number of a checkpoint's open messages. before: the previous number. Returns how many
 * messages were closed. */
static int report(const struct open_checkpoints *all, const struct open_checkpoint *o, int before)
{
    int left = open_checkpoint_left(o);
    assert(left <= before || before == 0); /* an acknowledged message is not opened again */
    if (all->changed && left != before)
        all->changed(all->arg, &o->c.key, left - before);
    return before - left;
}

void open_checkpoint_close(struct open_checkpoints *all, struct open_checkpoint *o)
{
    int before = open_checkpoint_left(o);
    o->c.acked = UINT32_MAX;
    report(all, o, before);
    map_del(&all->by_key, key_of(all, &o->c.key));
    list_del(&o->by_place);
    due_wheel_remove(&o->timed);
    free_checkpoint(o);
}

static void close_if_done(struct open_checkpoints *all, struct open_checkpoint *o)
{
    if (open_checkpoint_left(o) == 0)
        open_checkpoint_close(all, o);
}

/* Computes when the messages of a checkpoint have to be delivered again. After a Java broker was down, its timer stores
 * both checkpoints and acknowledgements late, so more time is allowed. */
static int64_t due_of(const struct open_checkpoints *all, const struct pop_checkpoint *c, int64_t store_time)
{
    int64_t back = c->key.pop_time + c->invisible_ms, now = due_wheel_time(&all->wheel);
    now = store_time > now ? store_time : now;
    if (c->invisible_ms <= 2 * TIMER_EARLY_MS || store_time < back - TIMER_EARLY_MS)
        return back + GRACE_MS;
    return (now > back ? now : back) + TIMER_GRACE_MS;
}

static struct open_checkpoint *add_checkpoint(struct open_checkpoints *all, const struct pop_checkpoint *c,
                                              int64_t store_time)
{
    struct open_checkpoint *o = copy_of(c);
    if (o == NULL || !map_put(&all->by_key, key_of(all, &c->key), o, NULL)) {
        free(o);
        return NULL;
    }
    list_init(&o->by_place);
    due_node_init(&o->timed);
    open_checkpoint_put_off(all, o, due_of(all, c, store_time));
    return o;
}

static bool take_copies(struct open_checkpoint *o, const struct msg *record)
{
    int64_t copies[POP_MAX_MESSAGES];
    if (!pop_copies_read(record, copies, o->c.count))
        return true;
    if (o->copies == NULL && (o->copies = malloc(o->c.count * sizeof *copies)) == NULL)
        return false;
    memcpy(o->copies, copies, o->c.count * sizeof *copies);
    return true;
}

bool open_checkpoints_add(struct open_checkpoints *all, const struct pop_checkpoint *c, int32_t revive_queue,
                          const struct msg *record)
{
    struct open_checkpoint *o = map_get(&all->by_key, key_of(all, &c->key));
    int before = o ? open_checkpoint_left(o) : 0;
    if (o)
        o->c.acked |= c->acked;
    else if ((o = add_checkpoint(all, c, record->store_time)) == NULL)
        return false;
    report(all, o, before);
    o->revive_queue = revive_queue;
    o->revive_offset = record->queue_offset;
    o->log_offset = record->physical_offset;
    o->messages.kind = NEED_UNKNOWN;
    bool whole = !c->again || take_copies(o, record);
    list_del(&o->by_place);
    list_add_tail(&all->by_place[revive_queue], &o->by_place);
    close_if_done(all, o);
    return whole;
}

int open_checkpoints_ack(struct open_checkpoints *all, const struct pop_acks *a)
{
    struct open_checkpoint *o = map_get(&all->by_key, key_of(all, &a->key));
    if (o == NULL)
        return 0;
    int before = open_checkpoint_left(o);
    for (size_t i = 0; i < a->count; i++) {
        int at = pop_checkpoint_index(&o->c, a->offset[i]);
        if (at >= 0)
            o->c.acked |= UINT32_C(1) << at;
    }
    int closed = report(all, o, before);
    close_if_done(all, o);
    return closed;
}

struct open_checkpoint *open_checkpoints_due(struct open_checkpoints *all, int64_t now)
{
    int looks = INT_MAX;
    struct due_node *n = due_wheel_next(&all->wheel, now, &looks);
    return n ? LIST_ENTRY(n, struct open_checkpoint, timed) : NULL;
}

void open_checkpoint_put_off(struct open_checkpoints *all, struct open_checkpoint *o, int64_t until)
{
    due_wheel_set(&all->wheel, &o->timed, until, due_wheel_time(&all->wheel));
}

struct open_checkpoint *open_checkpoints_oldest(const struct open_checkpoints *all, int32_t revive_queue)
{
    struct list *first = all->by_place[revive_queue].next;
    return first == &all->by_place[revive_queue] ? NULL : LIST_ENTRY(first, struct open_checkpoint, by_place);
}
