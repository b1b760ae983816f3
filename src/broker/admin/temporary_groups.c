#include "broker/admin/temporary_groups.h"

#include "base/log.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/offset_holdings.h"
#include "broker/pop/pop_int.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    DAY_MS = 24 * 3600 * 1000,
    AT_ONCE = 100,             /* each deletion waits for the disk, and the thread has other work */
    POPPED_MS = 5 * 60 * 1000, /* longer than a round, and than a pop waits */
    TEXT_SIZE = 512,
};

static bool matches(struct str patterns, struct str group)
{
    char name[TEXT_SIZE], text[TEXT_SIZE];
    if (snprintf(name, sizeof name, "%.*s", STR_ARG(group)) >= TEXT_SIZE)
        return false;
    for (struct str one; str_split(&patterns, ',', &one);)
        if (snprintf(text, sizeof text, "%.*s", STR_ARG(str_trim(one))) < TEXT_SIZE && fnmatch(text, name, 0) == 0)
            return true;
    return false;
}

/* Lanes and their base groups depend on each other, so only an operator deletes them. */
static bool is_temporary(struct broker *b, struct str patterns, struct str name)
{
    const struct group *g = group_known(b->groups, name);
    return !group_is_system(name) && !group_is_lane(b->groups, name) && !(g && atomic_load(&g->in_lanes)) &&
           matches(patterns, name);
}

/* A member may have come and gone between two rounds, and one that pops need not register. */
static int64_t last_use(struct broker *b, const struct offset_holding *h)
{
    int64_t ms = h->pulled_ms;
    if (consumer_count(b->consumers, h->group) > 0 || pop_was_lately(b, h->topic, h->group, POPPED_MS))
        return clock_mono_ms();
    for (size_t i = 0; i < h->count; i++)
        ms = max_i64(ms, h->queues[i].moved_ms);
    return ms;
}

/* Its dead letters stay. The discard journal records what it has not read. */
static bool delete_group(struct broker *b, struct str group)
{
    static const struct net_address here;
    const struct caller self = {.peer = &here};
    char text[RETRY_TOPIC_SIZE];
    struct refusal no;
    struct str retries = retry_topic_name(text, group, STR_NULL, POP_NORMAL), *readers;
    struct arena a = {0};
    size_t n;
    bool done = groups_remove(b, &self, &group, 1, true, &no);
    /* The name can also be that of another group's retries of pops. */
    offset_groups_of(b->offsets, retries, &a, &readers, &n);
    bool is_shared = n > 0 || !arena_ok(&a);
    for (struct str other = STR_NULL, popped; retry_topic_next_split(retries, &other, &popped) != POP_NORMAL;)
        is_shared |= topic_settings(b->topics, popped) != NULL;
    arena_free(&a);
    if (done && !is_shared && topic_settings(b->topics, retries))
        done = topics_remove(b, &self, &retries, 1, &no);
    if (done)
        LOG(LOG_INFO, "broker", "deleted group %.*s: it matches temporaryGroups, and has had no consumer for a day",
            STR_ARG(group));
    else
        LOG_LIMITED(LOG_WARN, "broker", "cannot delete the temporary group %.*s: %s", STR_ARG(group), no.text);
    return done;
}

/* Lists the temporary groups with the monotonic time of their last use. Returns false if out of memory. */
static bool note_uses(struct broker *b, const struct offset_holding *all, const struct map *used, struct map *listed)
{
    const struct str patterns = str_from(b->conf->temporaryGroups);
    for (const struct offset_holding *h = str_blank(patterns) ? NULL : all; h; h = h->next) {
        if (!is_temporary(b, patterns, h->group))
            continue;
        const int64_t *before = map_get(used, h->group);
        int64_t *last_ms = map_value(listed, h->group, sizeof *last_ms);
        if (last_ms == NULL)
            return false;
        *last_ms = max_i64(max_i64(*last_ms, last_use(b, h)), before ? *before : clock_mono_ms());
    }
    return true;
}

void temporary_groups_expire(struct broker *b, const struct offset_holding *all, struct map *used)
{
    struct map listed = {0};
    bool goes_on = note_uses(b, all, used, &listed);
    int deleted = 0;
    map_free(used, free);
    *used = listed;
    for (struct map_slot *s = NULL; goes_on && deleted < AT_ONCE && (s = map_next(used, s));) {
        if (clock_mono_ms() - *(int64_t *)s->value < DAY_MS || consumer_count(b->consumers, s->key) > 0)
            continue;
        goes_on = broker_role(b) == BROKER_MASTER && delete_group(b, s->key);
        deleted++;
    }
}
