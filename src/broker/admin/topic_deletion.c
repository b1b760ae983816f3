/*
 * Steps of a deletion:
 *   1. Close the topic, and let the sends and pops in flight reach the log. Behind the record they would count for a new
 *      incarnation: the topic could not be restored, and a group would keep its old offset.
 *   2. Append the record to the log (store/deletion.h), which deletes messages and offsets, here and on the replicas.
 *   3. Remove the topic from the table. After a crash before that, the topic exists and is empty.
 *   4. The broker's own deliveries may have stored messages behind the record. Unless a send has created the topic again,
 *      a second record deletes these.
 */
#include "broker/admin/topic_deletion.h"

#include "base/array.h"
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/ha/tables.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop/pop_revive.h"
#include "broker/pop/retry_owner.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "store/deletion.h"
#include <stdlib.h>

struct doomed {
    struct str name;
    struct topic *topic; /* NULL: the table lacks it */
    enum deletion_kind kind;
    int32_t queues;
    bool removed; /* from the table */
};

struct deletion_order {
    struct broker *b;
    struct arena arena;
    struct doomed *topics;
    size_t n, cap;
};

static bool add(struct deletion_order *o, struct str name)
{
    const struct topic *t = topic_settings(o->b->topics, name);
    struct str parent, lite;
    /* A lite topic that was only ever reached through its parent has no topic to close. */
    bool is_only_lite = t && t->name.len == 0 && msg_lite_parse(name, &parent, &lite);
    if (!ARRAY_ROOM(o->topics, &o->cap, o->n + 1))
        return false;
    /* A deletion that a failover has undone may have taken the configuration, and left lite topics. */
    bool is_parent = t ? atomic_load(&t->messages) == TOPIC_LITE : o->b->lite != NULL;
    o->topics[o->n++] = (struct doomed){
        .name = name,
        .topic = is_only_lite ? NULL : topic_find(o->b->topics, name),
        .kind = is_parent ? DELETION_LITE_PARENT : DELETION_TOPIC,
        .queues = t ? t->read_queues : 0,
    };
    return true;
}

/* ---- retry topics ---- */

/* Adds the retry topics that were created for pops of this topic, named %RETRY%GROUP_TOPIC or %RETRY%GROUP+TOPIC. Only
 * the first form is ambiguous. only: a group; null: all. */
static bool add_retry_topics(struct deletion_order *o, struct str name, struct str only)
{
    struct str group;
    for (const struct topic *t = NULL; (t = topic_next_retry(o->b->topics, name, t, &group));) {
        if ((!str_is_null(only) && !str_eq(only, group)) || !retry_may_be_of(o->b, group, name, t->name))
            continue;
        if (retry_is_shared(o->b, t->name, group))
            LOG(LOG_INFO, "broker", "topic %s is not deleted: it can have retries of another group than %.*s",
                t->name.ptr, STR_ARG(group));
        else if (!add(o, t->name))
            return false;
    }
    return true;
}

/* ---- deleting ---- */

static void wake(void *b, struct cq *q)
{
    arrival_wake(q);
}

/* Resets the offsets of running consumers, which would otherwise continue from the end of the deleted topic and skip
 * messages if it is created again. */
static void tell_consumers(struct broker *b, const struct doomed *t)
{
    struct arena a = {0};
    struct str *groups;
    size_t n;
    consumer_groups_of_topic(b->consumers, t->name, &a, &groups, &n);
    for (size_t i = 0; i < n; i++)
        for (int32_t id = 0; id < t->queues; id++)
            offset_start_over(b->offsets, groups[i], t->name, id);
    arena_free(&a);
    store_each_queue_of(b->store, t->name, wake, b);
}

static bool delete_messages(struct broker *b, const struct doomed *t, struct refusal *no)
{
    struct err err;
    if (broker_is_slave(b))
        return true;
    if (!discard_topic_unread(b, t->name, no))
        return false;
    return store_delete(b->store, t->kind, &t->name, 1, &err) == 0 ||
           refuse(no, REFUSED_SYSTEM_BUSY, "topic %.*s keeps its messages: %s. Repeat the command", STR_ARG(t->name),
                  err.text);
}

static void set_closed(const struct deletion_order *o, bool closed)
{
    for (const struct doomed *t = o->topics; t < o->topics + o->n; t++)
        if (t->topic)
            atomic_store(&t->topic->closed, closed);
}

static bool delete_all(struct deletion_order *o, struct refusal *no)
{
    struct broker *b = o->b;
    bool ok = true;
    set_closed(o, true);
    broker_loops_settle(b);
    for (struct doomed *t = o->topics; ok && t < o->topics + o->n; t++) {
        if (topic_settings(b->topics, t->name) || topic_has_messages(b, t->name))
            ok = delete_messages(b, t, no);
        t->removed = ok && topic_delete(b->topics, t->name);
        if (!ok)
            break;
        offset_delete_topic(b->offsets, t->name);
        tell_consumers(b, t);
        ok = tables_delete(b, t->name, STR_NULL, no);
    }
    set_closed(o, false);
    broker_loops_settle(b);
    for (const struct doomed *t = o->topics; ok && t < o->topics + o->n; t++)
        if (t->removed && topic_settings(b->topics, t->name) == NULL && topic_has_messages(b, t->name)) {
            ok = delete_messages(b, t, no);
            tell_consumers(b, t);
        }
    if (broker_is_master(b))
        topics_renew(b->topics);
    return ok;
}

/* complete: there was memory for all topics of the order. */
static bool carry_out(struct deletion_order *o, bool complete, struct refusal *no)
{
    bool ok = complete ? o->n == 0 || delete_all(o, no)
                       : refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topics to delete");
    free(o->topics);
    arena_free(&o->arena);
    return ok;
}

bool topics_delete(struct broker *b, const struct str *names, size_t n, struct refusal *no)
{
    struct deletion_order o = {.b = b};
    bool ok = true;
    pop_revive_hold(b->revive); /* a retry topic that is created meanwhile would stay, with a deleted message */
    for (size_t i = 0; ok && i < n; i++)
        ok =
            (!b->conf->clearRetryTopicWhenDeleteTopic || add_retry_topics(&o, names[i], STR_NULL)) && add(&o, names[i]);
    ok = carry_out(&o, ok, no);
    pop_revive_release(b->revive);
    return ok;
}

bool pop_retries_delete(struct broker *b, struct str group, struct str only, struct refusal *no)
{
    struct deletion_order o = {.b = b};
    struct str *topics;
    size_t n;
    offset_topics_of(b->offsets, group, &o.arena, &topics, &n);
    bool ok = topics != NULL;
    for (size_t i = 0; ok && i < n && b->conf->clearRetryTopicWhenDeleteTopic; i++)
        ok = (!str_is_null(only) && !str_eq(only, topics[i])) || add_retry_topics(&o, topics[i], group);
    return carry_out(&o, ok, no);
}
