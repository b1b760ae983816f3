/* Lists delayed messages, and cancels those that a list has shown. */
#include "client/message/delayed.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum { LISTED = 200, LISTED_MAX = 1000 };

int api_delayed(struct api *a)
{
    const struct delayed_query q = {api_needed(a, "topic"), str_trim(api_param(a, "key")), str_trim(api_param(a, "id")),
                                    (int32_t)api_number(a, "size", LISTED, 1, LISTED_MAX)};
    struct rmq_delayed list;
    if (str_is_null(q.topic) || rmq_list_delayed(a->client, &q, &list, &a->err))
        return -1;
    delayed_write_all(&a->out, list.messages, list.count);
    jw_members(&a->out, JW("total", list.total), JW("incomplete", list.missed));
    return 0;
}

int api_cancel_delayed(struct api *a)
{
    const struct str topic = api_given(a, "topic");
    const struct json *given = json_get(a->given, "messages");
    size_t n = 0;
    if (str_is_null(topic))
        return -1;
    if (given == NULL || given->kind != JSON_ARRAY || given->count > LISTED_MAX || api_is_preview(a))
        return err_set(&a->err, EINVAL, "name up to %d \"messages\" of /api/delayed, which is the preview", LISTED_MAX);
    struct delayed_message *all = arena_calloc(&a->client->arena, (given->count + 1) * sizeof *all);
    if (all == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a request");
    JSON_EACH(one, given) {
        all[n] = delayed_read(one);
        all[n].state = DELAYED_WAITS; /* only its broker can tell anything else */
        if (all[n++].broker.len == 0)
            return err_set(&a->err, EINVAL, "each of the \"messages\" needs broker, offset and id");
    }
    if (rmq_cancel_delayed(a->client, topic, all, n, &a->err))
        return -1;
    delayed_write_all(&a->out, all, n);
    return 0;
}
