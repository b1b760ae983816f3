#include "client/admin/handover.h"

#include "client/client_int.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"

int rmq_handover(struct rmq_client *c, const char *address, struct str group, struct arena *a,
                 struct handover_state *out, struct err *err)
{
    struct rem_command answer;
    if (rmq_ask(c, address, REQUEST(REQ_GET_HANDOVER, consumer_group_req, .consumer_group = group), &answer, err)) {
        if (err->code == RESP_REQUEST_CODE_NOT_SUPPORTED)
            err_set(err, ENOTSUP, "the broker at %s is Java's or an older release", address);
        return -1;
    }
    const struct json *json = json_parse(a, arena_str(a, answer.body), IGNORED);
    return json && handover_read(a, json, out) ? 0 : rmq_unreadable(err, address, "the state of a hand-over");
}

int rmq_retire(struct rmq_client *c, const char *address, struct str group, struct str client_id, bool undo,
               struct err *err)
{
    return rmq_ask(
        c, address,
        REQUEST(REQ_RETIRE_CONSUMER, retire_req, .consumer_group = group, .client_id = client_id, .undo = undo), NULL,
        err);
}
