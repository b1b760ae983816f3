#include "broker/admin/group_limits.h"

#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/loop/handover.h"
#include "model/attributes.h"
#include "model/rate.h"
#include <stdio.h>

static bool will_have(const struct group_config *now, const struct group_config *request, const char *plus_name)
{
    char minus_name[40];
    snprintf(minus_name, sizeof minus_name, "-%s", plus_name + 1);
    return !str_is_null(group_attribute(request, str_from(plus_name))) ||
           (now && !str_is_null(group_attribute(now, str_from(plus_name + 1))) &&
            str_is_null(group_attribute(request, str_from(minus_name))));
}

/* Consumers and the broker's settings count only when the attribute is set, so that they prevent no other change. */
static bool check_handover(struct broker *b, const struct group_config *request, struct refusal *no)
{
    struct arena a = {0};
    const struct group_config *now = group_config_of(b->groups, request->name, &a);
    const char *why = NULL;
    if (!will_have(now, request, "+handover"))
        why = handover_limit_conflict(false, will_have(now, request, "+handover.limit"));
    else if (group_is_system(request->name))
        why = "tools, the mirror or the broker itself read with it";
    else if (will_have(now, request, "+lite.bind.topic"))
        why = "its consumers pop lite topics, so they hand no queues over";
    else if (!request->notify_ids_changed || now == NULL || str_is_null(group_attribute(now, STR_LIT("handover"))))
        why = handover_obstacle(b, request->name, request->notify_ids_changed);
    arena_free(&a);
    return why == NULL || refuse(no, REFUSED_INVALID_PARAMETER, "a calm hand-over cannot take effect in group %.*s: %s",
                                 STR_ARG(request->name), why);
}

bool group_limits_check(struct broker *b, const struct group_config *request, struct refusal *no)
{
    const struct attributes a = {request->attributes, request->attribute_count};
    const struct group *g = group_known(b->groups, request->name);
    struct str rate = attribute_of(a, "+consume.rate"), window = attribute_of(a, "+consume.window");
    struct consumer_group_info info;
    int64_t size;
    if (!str_is_null(rate) && rate_per_second(rate) <= 0)
        return refuse(no, REFUSED_INVALID_PARAMETER, RATE_REFUSAL, STR_ARG(rate));
    if ((rate.len || window.len) && group_is_system(request->name))
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "group %.*s cannot be limited: tools, the mirror or the broker itself read with it",
                      STR_ARG(request->name));
    if (str_to_i64(window, &size) && (g == NULL || size != atomic_load(&g->window)) &&
        consumer_group_live(b->consumers, request->name, &info) && info.model == MODEL_BROADCASTING)
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "consume.window cannot take effect in group %.*s: its members broadcast, so they commit no "
                      "offsets to the broker. Use consume.rate",
                      STR_ARG(request->name));
    return check_handover(b, request, no);
}
