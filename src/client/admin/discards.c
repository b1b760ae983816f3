#include "client/admin/discards.h"

#include "client/client_int.h"
#include "wire/remoting/headers/headers_admin.h"

static int ask_records(struct rmq_client *c, const char *address, const struct request *rq, struct rmq_discards *out,
                       struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, rq, err), *records = json_get(json, "records");
    *out = (struct rmq_discards){0};
    if (json == NULL || (out->items = rmq_array(c, records, sizeof *out->items, err)) == NULL)
        return -1;
    JSON_EACH(one, records)
        out->count +=
            discard_record_read(one, &out->items[out->count]) && discard_has_messages(&out->items[out->count]);
    return 0;
}

int rmq_discards(struct rmq_client *c, const char *address, struct rmq_discards *out, struct err *err)
{
    return ask_records(c, address, REQUEST(REQ_GET_DISCARD_CHANGES, changes_req, .since = STR_NULL), out, err);
}

int rmq_topic_discards(struct rmq_client *c, const char *address, struct str topic, struct rmq_discards *out,
                       struct err *err)
{
    return ask_records(c, address, REQUEST(REQ_GET_TOPIC_DISCARDS, topic_req, .topic = topic), out, err);
}

int rmq_acknowledge_discards(struct rmq_client *c, const char *address, int64_t version, struct str topic,
                             int64_t *count, struct err *err)
{
    struct rem_command response;
    if (rmq_ask(c, address,
                REQUEST(REQ_ACKNOWLEDGE_DISCARDS, acknowledge_discards_req, .version = version, .topic = topic),
                &response, err))
        return -1;
    *count = json_i64(json_parse(&c->arena, response.body, NULL), "acknowledged", 0); /* a dry run has no body */
    return 0;
}

int rmq_recheck_transactions(struct rmq_client *c, const char *address, struct rmq_recheck *out, struct err *err)
{
    *out = (struct rmq_recheck){0};
    for (int64_t left = INT64_MAX, before; left > 0;) {
        struct rem_command response;
        if (rmq_ask(c, address, REQUEST_BODY(REQ_RECHECK_TRANSACTIONS, STR_NULL), &response, err))
            return -1;
        const struct json *done = json_parse(&c->arena, response.body, NULL); /* a dry run has no body */
        out->checked += json_i64(done, "checked", 0);
        out->lost += json_i64(done, "lost", 0);
        out->stalled = json_i64(done, "stalled", 0); /* each request meets these again */
        before = left;
        left = json_i64(done, "left", 0);
        if (left >= before) /* the broker gives transactions up as fast as they are put back */
            break;
    }
    return 0;
}

int rmq_redeliver_damaged(struct rmq_client *c, const char *address, struct rmq_redelivery *out, struct err *err)
{
    *out = (struct rmq_redelivery){0};
    for (bool more = true; more;) {
        struct rem_command response;
        if (rmq_ask(c, address, REQUEST_BODY(REQ_REDELIVER_DAMAGED, STR_NULL), &response, err))
            return -1;
        const struct json *done = json_parse(&c->arena, response.body, NULL); /* a dry run has no body */
        out->stored += json_i64(done, "stored", 0);
        out->unreadable = json_i64(done, "unreadable", 0); /* each request meets these again */
        out->refused = json_i64(done, "refused", 0);
        more = json_i64(done, "more", 0);
    }
    return 0;
}

int rmq_merge_discards(struct rmq_client *c, const char *address, struct str changes, struct err *err)
{
    struct rem_command response;
    return rmq_ask(c, address, REQUEST_BODY(REQ_MERGE_DISCARDS, changes), &response, err);
}
