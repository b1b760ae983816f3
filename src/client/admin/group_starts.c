#include "client/admin/group_starts.h"

#include "client/client_int.h"

const struct json *rmq_group_starts(struct rmq_client *c, const char *address, const struct rmq_starts_query *q,
                                    struct err *err)
{
    const struct json *json = NULL;
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    if (!str_is_null(q->group))
        jw_kstr(&w, "group", q->group);
    if (q->with_modes)
        jw_kbool(&w, "modes", true);
    if (q->begins)
        jw_kbool(&w, "first", q->is_first);
    jw_karray(&w, "topics");
    for (size_t i = 0; i < q->count; i++)
        jw_str(&w, q->topics[i]);
    jw_end_array(&w);
    jw_end_object(&w);
    if (buf_ok(&body))
        json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_GROUP_STARTS, buf_str(&body)), err);
    else
        rmq_no_memory(err);
    buf_free(&body);
    return json;
}

int rmq_add_group_starts(struct rmq_client *c, const char *address, struct str topic, const struct json *response,
                         struct err *err)
{
    const struct json *topics = json_get(response, "topics");
    const struct json *starts = topics ? json_get(topics->first, "starts") : NULL;
    int64_t now = json_i64(response, "now", 0);
    if (starts == NULL || starts->first == NULL)
        return 0;
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    jw_kstr(&w, "topic", topic);
    jw_kobject(&w, "ages");
    JSON_EACH(start, starts) {
        int64_t ms = json_int(start, 0);
        jw_key(&w, json_text(start->key));
        jw_i64(&w, ms > 0 && ms < now ? now - ms : 0);
    }
    jw_end_object(&w);
    jw_end_object(&w);
    int rc = buf_ok(&body) ? rmq_ask(c, address, REQUEST_BODY(REQ_ADD_GROUP_STARTS, buf_str(&body)), NULL, err)
                           : rmq_no_memory(err);
    buf_free(&body);
    return rc;
}

const struct json *rmq_offset_table(struct rmq_client *c, const char *address, struct err *err)
{
    return rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_ALL_CONSUMER_OFFSET, STR_NULL), err);
}
