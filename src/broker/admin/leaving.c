#include "broker/admin/leaving.h"

#include "broker/admin/give_up.h"
#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/discard/discard_consumers.h"
#include "broker/loop/broker_loop.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"

enum { SOUGHT_MS = 35000 }; /* time until all producers know a new route: they ask for routes every 30 s */

/* Without it, one request could open a topic again while another one counts. */
static pthread_mutex_t closing = PTHREAD_MUTEX_INITIALIZER;

bool remains_count(struct inventory *inventory, const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_GET, inventory->topic.ptr ? RESOURCE_TOPIC : RESOURCE_CLUSTER, inventory->topic, no) &&
           inventory_take(inventory, no);
}

/* The caller has closed the topic or the broker. */
static bool decide(struct inventory *inventory, struct remains_consent consent, struct refusal *no)
{
    struct broker *b = inventory->b;
    char text[REMAINS_TEXT];
    broker_loops_settle(b);
    if (!inventory_take(inventory, no))
        return false;
    const enum remains_kind kind = remains_obstacle(&inventory->remains, consent);
    if (kind != REMAINS_KINDS)
        return refuse(no, kind < REMAINS_UNREAD ? REFUSED_ILLEGAL_OPERATION : REFUSED_SYSTEM_BUSY, "%s still has %s",
                      b->conf->brokerName, remains_text(&inventory->remains, kind, text));
    for (const struct kept_range *r = inventory->kept; r; r = r->next)
        queue_give_up(b, r->q, r->from, inventory->topic.ptr ? GIVEN_UP_WITH_TOPIC : GIVEN_UP_WITH_BROKER);
    return inventory->kept == NULL || discard_order_is_kept(b, no);
}

static bool has_messages(struct broker *b, const struct topic *t)
{
    for (int32_t id = 0; id < t->read_queues || id < t->write_queues; id++)
        if (queue_min_offset(b, t->name, id) < queue_max_offset(b, t->name, id))
            return true;
    return false;
}

static bool has_left(struct broker *b, const struct topic *t, struct str step, struct refusal *no)
{
    if (!topic_step_is(b->topics, t->name, step))
        return refuse(no, REFUSED_SYSTEM_BUSY, "topic %s has been moved again meanwhile", t->name.ptr);
    if (atomic_load(&t->sought_ms) && clock_mono_ms() - atomic_load(&t->sought_ms) < SOUGHT_MS)
        return refuse(no, REFUSED_SYSTEM_BUSY, "producers still send messages of topic %s here", t->name.ptr);
    if (atomic_load(&t->unsure_ms) && has_messages(b, t))
        return refuse(no, REFUSED_SYSTEM_BUSY, "topic %s keeps messages for the groups of a missing broker",
                      t->name.ptr);
    return true;
}

bool topic_leave(struct broker *b, const struct caller *c, struct str name, struct str step,
                 struct remains_consent consent, struct refusal *no)
{
    struct arena a = {0};
    if (!caller_may(c, MAY_DELETE, RESOURCE_TOPIC, name, no))
        return false;
    struct topic *t = topic_find(b->topics, name);
    if (t && !has_left(b, t, step, no))
        return false;
    pthread_mutex_lock(&closing);
    if (t)
        atomic_store(&t->closed, true);
    const bool left = decide(&(struct inventory){b, name, &a}, consent, no) &&
                      (t == NULL || has_left(b, t, step, no)) && topics_remove(b, c, &name, 1, no);
    if (t)
        atomic_store(&t->closed, false);
    pthread_mutex_unlock(&closing);
    arena_free(&a);
    return left;
}

bool broker_leave(struct broker *b, const struct caller *c, struct remains_consent consent, int64_t *given_up,
                  struct refusal *no)
{
    struct arena a = {0};
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (clock_wall_ms() >= b->conf->startAcceptSendRequestTimeStamp)
        return refuse(no, REFUSED_SYSTEM_BUSY, "%s still accepts messages, so its count would not last",
                      b->conf->brokerName);
    const bool may = decide(&(struct inventory){b, STR_NULL, &a}, consent, no);
    arena_free(&a);
    *given_up = given_up_here(b);
    return may;
}
