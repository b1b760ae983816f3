/*
 * The topics of replica groups that have left the routes, whether they died or were shut down. A broker that gets one of
 * these topics meanwhile needs to know that it has not heard of all groups (broker/admin/new_queues.h).
 *
 * They are remembered until the group registers its topics again, for GONE_KEPT_MS at most, and in memory only. When memory
 * runs out, a topic is not remembered.
 */
#include "base/map_value.h"
#include "namesrv/routes_int.h"
#include "os/clock.h"
#include <stdlib.h>

enum { ABSENT_MAX = 100 }; /* when there are more, the oldest are forgotten */

struct route_absent {
    struct str broker_name;
    int64_t since_ms;
    struct map topics; /* a set */
};

void route_absent_free(void *absent)
{
    struct route_absent *a = absent;
    if (a)
        map_free(&a->topics, NULL);
    free(a);
}

void route_absent_forget(struct routes *r, struct str broker_name)
{
    route_absent_free(map_del(&r->absent, broker_name));
}

static bool is_too_old(const struct route_absent *a)
{
    return clock_mono_ms() - a->since_ms >= GONE_KEPT_MS;
}

static void make_room(struct routes *r)
{
    while (r->absent.count) {
        const struct route_absent *oldest = map_next(&r->absent, NULL)->value;
        for (struct map_slot *s = NULL; (s = map_next(&r->absent, s));) {
            const struct route_absent *a = s->value;
            oldest = a->since_ms < oldest->since_ms ? a : oldest;
        }
        if (r->absent.count < ABSENT_MAX && !is_too_old(oldest))
            return;
        route_absent_forget(r, oldest->broker_name);
    }
}

void route_absent_add(struct routes *r, struct str broker_name, struct str topic)
{
    struct route_absent *a = map_get(&r->absent, broker_name);
    if (a == NULL) {
        make_room(r);
        a = map_named_value(&r->absent, broker_name, sizeof *a);
        if (a == NULL)
            return;
        a->since_ms = clock_mono_ms();
    }
    (void)map_put(&a->topics, topic, a, NULL);
}

void route_absent_drop_topic(struct routes *r, struct str topic)
{
    for (struct map_slot *s = NULL; (s = map_next(&r->absent, s));)
        map_del(&((struct route_absent *)s->value)->topics, topic);
}

static bool describe(const struct route_absent *a, struct arena *arena, const struct topic_list *asked,
                     struct absent_broker *out)
{
    size_t most = asked->topic_count < a->topics.count ? asked->topic_count : a->topics.count;
    *out =
        (struct absent_broker){arena_str(arena, a->broker_name), arena_alloc(arena, (most + 1) * sizeof(struct str))};
    for (size_t i = 0; out->topics && i < asked->topic_count && out->topic_count < most; i++)
        if (map_get(&a->topics, asked->topics[i]))
            out->topics[out->topic_count++] = asked->topics[i];
    return out->topics && !str_is_null(out->broker_name);
}

bool routes_absent_brokers(struct routes *r, struct arena *arena, const struct topic_list *asked,
                           struct gone_brokers *out, struct refusal *no)
{
    pthread_rwlock_rdlock(&r->lock);
    out->absent = arena_alloc(arena, (r->absent.count + 1) * sizeof *out->absent);
    out->absent_count = 0;
    bool good = out->absent != NULL;
    for (struct map_slot *s = NULL; good && (s = map_next(&r->absent, s));)
        good = is_too_old(s->value) || describe(s->value, arena, asked, &out->absent[out->absent_count++]);
    pthread_rwlock_unlock(&r->lock);
    return good || refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topics of brokers that do not run");
}
