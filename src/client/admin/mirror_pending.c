#include "client/admin/mirror_pending.h"

#include "client/client_int.h"
#include "client/message/pull.h"
#include "wire/remoting/headers/headers_admin.h"

int rmq_read_pending(struct rmq_client *c, const char *address, const struct rmq_pending_query *q,
                     struct rmq_pending_page *out, struct err *err)
{
    struct request *rq = REQUEST(REQ_READ_PENDING_MESSAGES, read_pending_req, .kinds = q->kinds, .own = q->own,
                                 .from = q->from, .since_ms = q->since_ms);
    struct read_pending_resp h;
    struct rem_command answer;
    rq->body = q->topics;
    if (rmq_ask(c, address, rq, &answer, err) || rmq_read(address, &answer, &read_pending_resp_schema, &h, err))
        return -1;
    *out = (struct rmq_pending_page){answer.body, h.next, h.now_ms, h.more};
    return 0;
}

int rmq_offer_pending(struct rmq_client *c, const char *address, const struct rmq_pending_offer *o, struct str *answers,
                      struct err *err)
{
    struct request *rq = REQUEST(REQ_STORE_PENDING_MESSAGES, store_pending_req, .kind = o->kind, .group = o->group,
                                 .dry_run = o->dry_run, .resent = o->resent);
    struct rem_command answer;
    struct buf bodiless = {0};
    struct msg_view v;
    size_t n = 0;
    for (struct str rest = o->records; rmq_next_message(&rest, &v); n++) {
        v.m.body = STR_LIT("");
        v.m.prepared_transaction_offset = v.body_crc;
        if (o->dry_run)
            pending_add_record(&bodiless, &v.m);
    }
    rq->body = o->dry_run ? buf_str(&bodiless) : o->records;
    int rc = buf_ok(&bodiless) ? rmq_ask(c, address, rq, &answer, err) : rmq_no_memory(err);
    buf_free(&bodiless);
    if (rc)
        return -1;
    *answers = answer.body;
    return answers->len == n ? 0 : rmq_unreadable(err, address, "answer for each pending message");
}

int rmq_release_halves(struct rmq_client *c, const char *address, struct str halves, struct err *err)
{
    return rmq_ask(c, address, REQUEST_BODY(REQ_RELEASE_HALF_MESSAGES, halves), NULL, err);
}

int rmq_mirror_offsets(struct rmq_client *c, const char *address, struct str topics, enum mirror_offsets_kind kind,
                       struct mirror_groups *out, struct err *err)
{
    struct request *rq = REQUEST(REQ_GET_MIRROR_OFFSETS, mirror_offsets_req, .safe = kind == OFFSETS_SAFE);
    rq->body = topics;
    const struct json *json = rmq_ask_json(c, address, rq, err);
    if (json == NULL)
        return -1;
    return mirror_groups_read(&c->arena, json, out) ? 0 : rmq_no_memory(err);
}

int rmq_set_mirror_offsets(struct rmq_client *c, const char *address, const struct mirror_position *all, size_t n,
                           struct str *kept, struct err *err)
{
    struct rem_command answer;
    struct buf body = {0};
    struct jw w = jw_to(&body);
    mirror_positions_write(&w, all, n);
    int rc = buf_ok(&body) ? rmq_ask(c, address, REQUEST_BODY(REQ_SET_MIRROR_OFFSETS, buf_str(&body)), &answer, err)
                           : rmq_no_memory(err);
    buf_free(&body);
    *kept = rc == 0 && answer.body.len ? arena_str(&c->arena, answer.body) : STR_NULL;
    return rc;
}
