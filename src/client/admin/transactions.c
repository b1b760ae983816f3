#include "client/admin/transactions.h"

#include "client/client_int.h"
#include "message/message.h"
#include "wire/remoting/headers/headers_client.h"

int rmq_open_transactions(struct rmq_client *c, const char *address, struct str topic, struct str id,
                          struct rmq_transactions *out, struct err *err)
{
    const struct json *json = rmq_ask_json(
        c, address, REQUEST(REQ_GET_OPEN_TRANSACTIONS, resume_check_req, .topic = topic, .msg_id = id), err);
    const struct json *listed = json_get(json, "transactions");
    *out = (struct rmq_transactions){.more = json_bool(json, "more", false)};
    if (json == NULL || (out->items = rmq_array(c, listed, sizeof *out->items, err)) == NULL)
        return -1;
    JSON_EACH(one, listed)
        out->items[out->count++] = (struct open_transaction){
            .id = json_str(one, "id"),
            .topic = json_str(one, "topic"),
            .producer_group = json_str(one, "producerGroup"),
            .keys = json_str(one, "keys"),
            .since_ms = json_i64(one, "since", 0),
            .checks = json_i64(one, "checks", 0),
            .physical_offset = json_i64(one, "commitLogOffset", -1),
            .queue_offset = json_i64(one, "queueOffset", -1),
        };
    return 0;
}

/* The broker compares the id with that of the half message only if both id fields have it. That keeps the decision from
 * another transaction that has these offsets after a failover. */
int rmq_decide_transaction(struct rmq_client *c, const char *address, const struct open_transaction *t, bool commits,
                           struct err *err)
{
    return rmq_ask(c, address,
                   REQUEST(REQ_END_TRANSACTION, end_transaction_req, .topic = t->topic,
                           .producer_group = t->producer_group.len ? t->producer_group : STR_LIT(""),
                           .tran_state_table_offset = t->queue_offset, .commit_log_offset = t->physical_offset,
                           .commit_or_rollback = commits ? MSG_FLAG_TRANSACTION_COMMIT : MSG_FLAG_TRANSACTION_ROLLBACK,
                           .from_transaction_check = true, .msg_id = t->id, .transaction_id = t->id),
                   NULL, err);
}
