/* Lists the clients of a consumer group with their queues and the times of their last pulls, as the clients report
 * them. */
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum { PATIENCE_MS = 4000 }; /* time limit for asking all clients together */

/* In its requests libcrocket names C++ for every language, as brokers choose formats by that. */
static void write_library(struct api *a, const struct rmq_consumer_info *info)
{
    const struct json *own = json_get(json_parse(&a->client->arena, info->json, NULL), "properties");
    struct str language = json_str(own, "PROP_CLIENT_LANGUAGE");
    if (language.len)
        jw_members(&a->out, JW("language", language), JW("crocketVersion", json_str(own, "PROP_CLIENT_VERSION")));
}

static void write_held(struct api *a, const struct rmq_consumer_info *info)
{
    struct jw *w = &a->out;
    write_library(a, info);
    jw_karray(w, "queues");
    for (size_t i = 0; i < info->queue_count; i++)
        jw_object(w, JW("topic", info->queues[i].topic), JW("broker", info->queues[i].broker_name),
                  JW("id", info->queues[i].id), JW("asked", info->held[i].asked_ms),
                  JW("consumed", info->held[i].consumed_ms), JW("waiting", info->held[i].waiting));
    jw_end_array(w);
}

/* Reads a client's state through any broker of its topics, as it is connected to all of them. */
static int ask(struct api *a, const struct rmq_brokers *brokers, struct str group, struct str client,
               struct rmq_consumer_info *info, struct err *err)
{
    for (size_t i = 0; i < brokers->count; i++)
        if (rmq_consumer_info(a->client, brokers->items[i].address, group, client, false, info, err) == 0)
            return 0;
    return -1;
}

int api_holders(struct api *a)
{
    struct str group = api_needed(a, "name");
    struct rmq_brokers brokers;
    struct rmq_consumers consumers = {0};
    struct err err;
    if (str_is_null(group))
        return -1;
    if (rmq_group_brokers(a->client, group, &brokers, &err) || rmq_consumers(a->client, NULL, group, &consumers, &err))
        consumers.clients.count = 0; /* no client is connected */
    int64_t end = clock_mono_ms() + PATIENCE_MS;
    jw_karray(&a->out, "clients");
    for (size_t i = 0; i < consumers.clients.count; i++) {
        struct rmq_consumer_info info;
        jw_begin_object(&a->out);
        jw_kstr(&a->out, "id", consumers.clients.items[i].client_id);
        if (clock_mono_ms() > end)
            jw_kstr(&a->out, "error", STR_LIT("not asked: the other clients took too long"));
        else if (ask(a, &brokers, group, consumers.clients.items[i].client_id, &info, &err))
            jw_kstr(&a->out, "error", api_error(a, &err));
        else
            write_held(a, &info);
        jw_end_object(&a->out);
    }
    jw_end_array(&a->out);
    return 0;
}
