#include "serve/remoting/answer.h"

#include "base/utf8.h"
#include "wire/remoting/codes.h"

enum { PAGE_MAX = 2000 /* default value of splitMetadataSize */ };

void face_reply(struct rem_request *rq, bool done, const struct refusal *no)
{
    if (!face_refused(rq, done, no))
        rem_reply(rq, RESP_SUCCESS, NULL);
}

static void write_answer(struct rem_request *rq, const void *header, bool members)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    struct refusal no;
    if (members)
        jw_begin_object(&w);
    bool done = rq->op->write(rq, header, &w, &no);
    if (members)
        jw_end_object(&w);
    if (!done)
        face_refuse(rq, &no);
    else if (buf_ok(&body))
        rem_reply_body(rq, RESP_SUCCESS, buf_str(&body));
    else
        rem_reply(rq, RESP_SYSTEM_ERROR, "%s: out of memory for the answer", rq->op->name);
    buf_free(&body);
}

void face_write(struct rem_request *rq, const void *header)
{
    write_answer(rq, header, false);
}

void face_write_members(struct rem_request *rq, const void *header)
{
    write_answer(rq, header, true);
}

bool face_body_is_utf8(const struct rem_request *rq, struct refusal *no)
{
    return is_utf8(rq->cmd->body) || refuse(no, REFUSED_INVALID_PARAMETER, "%s: the body is not UTF-8", rq->op->name);
}

const struct json *face_json(struct rem_request *rq, struct refusal *no)
{
    struct err err;
    if (!face_body_is_utf8(rq, no))
        return NULL;
    const struct json *body = json_parse_request(rq->arena, rq->cmd->body, &err);
    if (body == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "%s: the body is not JSON: %s", rq->op->name, err.text);
    return body;
}

static bool version_is(struct arena *arena, struct str text, const struct data_version *now)
{
    struct data_version asked;
    return !str_blank(text) && data_version_read(json_parse(arena, text, NULL), &asked) && data_version_eq(&asked, now);
}

size_t face_page(struct rem_request *rq, const struct face_page *p, const struct data_version *now, size_t total,
                 size_t *from)
{
    *from = 0;
    if (p->seq < 0 && p->max < 0 && str_is_null(p->version))
        return total;
    if (p->seq > 0 && version_is(rq->arena, p->version, now))
        *from = (size_t)p->seq < total ? (size_t)p->seq : total;
    size_t max = p->max >= 0 && p->max < PAGE_MAX ? (size_t)p->max : PAGE_MAX;
    return total - *from < max ? total - *from : max;
}
