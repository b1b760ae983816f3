#include "admin/cluster/shard.h"

#include "base/map.h"
#include "base/need.h"
#include "client/admin/scale/leaving.h"
#include "client/admin/topic.h"
#include "client/shared_settings.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>

enum { GROUPS_MAX = 5, TIMEOUT_S = 120, AGAIN_MS = 500, SILENT_TRIES = 4 };

const char *shard_text(const struct shard_change *s, struct str text)
{
    return need(arena_strz(&s->a->client.arena, text));
}

/* addShard undoes a removal by the shard's entry, also while that removal still runs. */
static int check_not_taken_back(struct shard_change *s, struct err *err)
{
    struct rmq_shards all;
    if (s->entry.state < SHARD_LEAVING || rmq_shards(&s->a->client, &all, IGNORED))
        return 0;
    const struct shard_entry *now = rmq_shard(&all, s->entry.name);
    if (now == NULL || now->state != SHARD_ACTIVE)
        return 0;
    return err_set(err, EINVAL, "addShard has taken shard %.*s back meanwhile, so its removal ends: keep its machines",
                   STR_ARG(s->entry.name));
}

int shard_await(struct shard_change *s, int (*step)(struct shard_change *s, struct err *err), struct err *err)
{
    int32_t seconds = TIMEOUT_S;
    if (admin_i32(s->a, "timeout", 1, 86400, &seconds, err) || check_not_taken_back(s, err))
        return -1;
    const int64_t until_ms = clock_mono_ms() + seconds * INT64_C(1000);
    for (int tries = 1; step(s, err); tries++) {
        if (clock_mono_ms() >= until_ms || err->code == EINVAL || err->code == ERR_RESP(NO_PERMISSION))
            return -1;
        if (tries == SILENT_TRIES)
            output_progress(&s->a->out, "waiting for up to %d s, because %s", seconds, err->text);
        thread_sleep_ms(AGAIN_MS);
    }
    return 0;
}

static int ask_controller(struct shard_change *s, const char *address, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct rmq_controllers told;
    struct str names[GROUPS_MAX];
    if (rmq_controllers(c, address, &told, err))
        return -1;
    if (told.machine.cluster_id == 0 || str_blank(told.leader_address))
        return err_set(err, EAGAIN, "the machines of shard %.*s have not found each other", STR_ARG(s->entry.name));
    for (int i = 0; i < GROUPS_MAX; i++)
        names[i] = str_from(need(arena_printf(&c->arena, "%.*s-broker-%c", STR_ARG(s->entry.name), 'a' + i)));
    s->id = told.machine.cluster_id;
    s->machines = str_item_count(told.peers, ';');
    return rmq_copies(c, address, names, GROUPS_MAX, &s->groups, &s->count, err);
}

int shard_find_masters(struct shard_change *s, struct err *err)
{
    struct str rest = s->controllers, one, names[GROUPS_MAX];
    int rc = err_set(err, EAGAIN, "no controller of shard %.*s is known", STR_ARG(s->entry.name));
    while (rc && str_item(&rest, ';', &one))
        rc = ask_controller(s, shard_text(s, one), err);
    if (rc)
        return -1;
    if (s->count < s->machines || s->count > GROUPS_MAX)
        return err_set(err, EAGAIN, "shard %.*s has %zu of %zu replica groups", STR_ARG(s->entry.name), s->count,
                       s->machines);
    for (size_t i = 0; i < s->count; i++) {
        if (s->groups[i].master_id < 0)
            return err_set(err, EAGAIN, "%.*s has no master", STR_ARG(s->groups[i].broker_name));
        names[i] = s->groups[i].broker_name;
    }
    s->brokers = need_str(arena_join(&s->a->client.arena, ",", names, s->count));
    return 0;
}

int shard_set_state(struct shard_change *s, enum shard_state state, struct err *err)
{
    if (check_not_taken_back(s, err))
        return -1;
    s->entry.state = state;
    s->entry.controllers = state == SHARD_CLOSED ? s->controllers : STR_NULL;
    return rmq_set_shard(&s->a->client, &s->entry, err);
}

int shard_set_key(struct shard_change *s, const char *key, const char *value, struct err *err)
{
    struct str note;
    for (const struct rmq_copies *g = s->groups; g < s->groups + s->count; g++)
        for (const struct rmq_copy *r = g->items; r < g->items + g->in_sync_count; r++)
            if (rmq_update_cluster_config(&s->a->client, shard_text(s, r->address), key, value, &note, err))
                return -1;
    return 0;
}

int shard_refuse_sends(struct shard_change *s, bool refuses, struct err *err)
{
    return shard_set_key(s, RMQ_CLOSED_KEY, refuses ? RMQ_CLOSED_VALUE : "0", err);
}

int shard_count_topics(struct shard_change *s, size_t *count, struct str *first, struct err *err)
{
    struct map seen = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < s->count; i++) {
        struct topic_config_wrapper all;
        rc = rmq_user_topic_configs(&s->a->client, shard_text(s, s->groups[i].master_address), false, &all, err);
        for (size_t k = 0; rc == 0 && k < all.topic_count; k++)
            if (!str_starts(all.topics[k].name, STR_LIT(SYSTEM_TOPIC_PREFIX))) {
                *first = all.topics[k].name;
                need_ok(map_put(&seen, *first, s, NULL));
            }
    }
    *count = seen.count;
    map_free(&seen, NULL);
    return rc;
}
