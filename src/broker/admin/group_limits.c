#include "broker/admin/group_limits.h"

#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/attributes.h"

bool group_limits_check(struct broker *b, const struct group_config *request, struct refusal *no)
{
    const struct attributes a = {request->attributes, request->attribute_count};
    const struct group *g = group_known(b->groups, request->name);
    struct str rate = attribute_of(a, "+consume.rate"), window = attribute_of(a, "+consume.window");
    struct consumer_group_info info;
    int64_t size;
    if (!str_is_null(rate) && group_rate_of(rate) <= 0)
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "consume.rate cannot be '%.*s': it is a number of messages from 1 on, per second (100), minute "
                      "(20/min) or hour (5/h). To stop a group: updateSubGroup -s false",
                      STR_ARG(rate));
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
    return true;
}
