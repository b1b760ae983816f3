/* Pops messages. The response of another broker becomes a struct pop_result, as the broker's own service returns it. */
#include "serve/backend/backend_int.h"

#include "broker/group/consume_check.h"
#include "broker/lite/lite_pop.h"
#include "message/message.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>

struct popping {
    struct forwarded forwarded;
    struct pop_op *op;
    struct str topic, broker_name;
    int64_t poll_ms;
    bool order, lite; /* lite: pops lite topics */
};

/* ---- reading the broker's response ---- */

struct broker_pop {
    struct pop_result result;
    struct pop_found all[POP_MAX_MESSAGES];
    int64_t offset[POP_MAX_MESSAGES];
    int32_t consumed[POP_MAX_MESSAGES];
};

/* Finds COUNT after "KIND NAME " in "KIND NAME COUNT;KIND NAME COUNT". Returns `missing` if there is none. */
static int32_t count_of(struct str info, enum pop_kind kind, const char *name, int32_t missing)
{
    struct str one, word;
    int32_t number, count;
    while (str_split(&info, ';', &one))
        if (str_split(&one, ' ', &word) && str_to_i32(word, &number) && number == (int32_t)kind &&
            str_split(&one, ' ', &word) && str_eqz(word, name) && str_to_i32(one, &count))
            return count;
    return missing;
}

/* Returns how often an ordered message was popped before. Newer brokers return it for each message, older ones for the
 * queue. */
static int32_t consumed_before(struct str counts, enum pop_kind kind, int32_t queue_id, int64_t offset)
{
    char name[64], queue[16];
    snprintf(name, sizeof name, "qo%d%%%lld", queue_id, (long long)offset);
    snprintf(queue, sizeof queue, "%d", queue_id);
    return count_of(counts, kind, name, count_of(counts, kind, queue, 0));
}

/* Reads queue and offset of a popped message from the response. Messages of retry topics have the name of the popped
 * topic, and a receipt handle of their own. */
static void location_of(const struct rem_command *response, const struct msg *m, struct pop_found *q, int64_t *offset)
{
    struct pop_handle h;
    if (pop_handle_parse(msg_property(m->properties, STR_LIT(MSG_PROP_POP_CK)), &h) && h.queue_id >= 0) {
        q->kind = h.kind;
        q->queue_id = h.queue_id;
        q->start_offset = h.start_offset;
        *offset = h.offset;
        return;
    }
    q->kind = pop_kind_of(m->topic);
    q->queue_id = m->queue_id;
    *offset = m->queue_offset;
    if (!pop_start_of(rem_ext(response, "startOffsetInfo"), q->kind, q->queue_id, &q->start_offset))
        q->start_offset = m->queue_offset;
}

/* Reads the offset of a message in its lite topic, and how often it was popped before: the first number in *counts,
 * which then begins with that of the next message. */
static void location_of_lite(const struct msg *m, struct str *counts, int64_t *offset, int32_t *consumed)
{
    struct str one;
    *offset = -1;
    (void)str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_MULTI_OFFSET)), offset);
    *consumed = 0;
    if (str_split(counts, ';', &one))
        (void)str_to_i32(one, consumed);
}

static void read_response(const struct rem_command *response, const struct popping *p, struct broker_pop *out)
{
    struct pop_result *r = &out->result;
    struct str counts = rem_ext(response, "orderCountInfo"), rest = response->body;
    struct msg_view m;
    *r = (struct pop_result){.found = out->all, .order = p->order};
    (void)str_to_i64(rem_ext(response, "popTime"), &r->pop_time);
    (void)str_to_i64(rem_ext(response, "invisibleTime"), &r->invisible_ms);
    (void)str_to_i32(rem_ext(response, "reviveQid"), &r->revive_queue);
    if (p->lite)
        r->revive_queue = POP_ORDER_QUEUE;
    (void)str_to_i64(rem_ext(response, "restNum"), &r->rest);
    while (r->found_count < POP_MAX_MESSAGES && rest.len &&
           msg_decode((const uint8_t *)rest.ptr, rest.len, &m) == MSG_OK) {
        uint32_t i = r->found_count++;
        struct pop_found *q = &out->all[i];
        *q = (struct pop_found){.count = 1, .offset = &out->offset[i], .records = str_make(rest.ptr, m.size)};
        if (p->lite)
            location_of_lite(&m.m, &counts, &out->offset[i], &out->consumed[i]);
        else
            location_of(response, &m.m, q, &out->offset[i]);
        if (p->order && !p->lite)
            out->consumed[i] = consumed_before(counts, q->kind, q->queue_id, out->offset[i]);
        q->consumed = p->order ? &out->consumed[i] : NULL;
        rest = str_skip(rest, m.size);
    }
}

static void popped(struct forwarded *f, const struct forward_result *r)
{
    const struct popping *p = LIST_ENTRY(f, struct popping, forwarded);
    struct broker_pop found;
    struct refusal nothing = {.code = REFUSED_POLLING_TIMEOUT};
    if (r->refusal && pop_after_move(f->backend, f->loop, p->topic, p->poll_ms, p->op, r->refusal))
        return;
    /* A proxy sends the next pop to another broker, once it has the new route. */
    if (r->refusal && r->refusal->code == REFUSED_TOPIC_NOT_EXIST && f->to &&
        metadata_topic_has_left(f->backend->metadata, p->topic, p->broker_name))
        found.result = (struct pop_result){.refusal = &nothing};
    else if (r->refusal)
        found.result = (struct pop_result){.refusal = r->refusal};
    else
        read_response(r->response, p, &found);
    p->op->face->done(local_loop(f->backend, f->loop), p->op, &found.result);
}

/* ---- sending the request ---- */

static bool pop_remote(struct backend *be, struct net_loop *loop, const struct caller *c, struct str broker_name,
                       const struct pop_args *a, struct pop_op *op, struct refusal *no)
{
    bool lite = a->client_id.len;
    bool is_fetched = (be->broker == NULL || (c && c->knows_no_routes)) && fetches_groups(be, a->topic);
    /* A proxy does not fetch the settings of a group for a user who may not use it. */
    if (!consume_may(be->broker, c, MAY_SUB, a->topic, a->group, no) ||
        (is_fetched && !metadata_knows_group(be->metadata, a->group, no)))
        return false;
    const struct lite_pop_req lite_header = {
        .client_id = a->client_id,
        .consumer_group = a->group,
        .topic = a->topic,
        .max_msg_num = a->max_count,
        .invisible_time = a->invisible_ms,
        .poll_time = a->poll_ms,
        .born_time = clock_wall_ms(),
        .attempt_id = a->attempt,
    };
    const struct pop_req header = {
        .consumer_group = a->group,
        .topic = a->topic,
        .queue_id = a->queue_id,
        .max_msg_nums = a->max_count,
        .invisible_time = a->invisible_ms,
        .poll_time = a->poll_ms,
        /* A broker refuses a pop that seems late. One that does not wait would seem so whenever clocks differ a little. */
        .born_time = clock_wall_ms() + (a->poll_ms ? 0 : FORWARD_WAIT_MS),
        .init_mode = a->init_mode,
        .exp_type = a->expression_type,
        .exp = a->expression.len ? a->expression : STR_LIT("*"),
        .order = a->order,
        .attempt_id = a->attempt,
        .unless_pulled = a->unless_pulled ? STR_LIT("true") : STR_NULL,
    };
    const struct remote_call call = {
        .broker = broker_name,
        .caller = c,
        .code = lite ? REQ_POP_LITE_MESSAGE : REQ_POP_MESSAGE,
        .schema = lite ? &lite_pop_req_schema : &pop_req_schema,
        .header = lite ? (const void *)&lite_header : &header,
        .wait_ms = a->poll_ms,
    };
    struct popping *p = remote_new(be, sizeof *p, &call, no);
    if (p == NULL)
        return false;
    p->forwarded.done = popped;
    p->op = op;
    p->topic = arena_str(&p->forwarded.arena, a->topic);
    p->broker_name = arena_str(&p->forwarded.arena, broker_name);
    p->poll_ms = a->poll_ms;
    p->order = a->order || lite;
    p->lite = lite;
    forward_start(&p->forwarded, loop);
    return true;
}

bool backend_pop(struct backend *be, struct net_loop *loop, const struct caller *c, struct str broker_name,
                 const struct pop_args *a, struct pop_op *op, struct refusal *no)
{
    if (is_remote(be, REQ_POP_MESSAGE) || is_for_others(be, c, broker_name))
        return pop_remote(be, loop, c, broker_name, a, op, no);
    return (a->client_id.len ? lite_pop_start : pop_start)(local_loop(be, loop), c, a, op, no) ||
           pop_after_move(be, loop, a->topic, a->poll_ms, op, no);
}

/* ---- notifications ---- */

static void notified(struct forwarded *f, const struct forward_result *r)
{
    struct pop_op *op = LIST_ENTRY(f, struct popping, forwarded)->op;
    struct refusal nothing = {.code = REFUSED_POLLING_TIMEOUT};
    bool is_empty = r->refusal == NULL && !str_eqz(rem_ext(r->response, "hasMsg"), "true");
    op->face->done(local_loop(f->backend, f->loop), op,
                   &(struct pop_result){.refusal = is_empty ? &nothing : r->refusal});
}

bool backend_notify(struct backend *be, struct net_loop *loop, const struct caller *c, struct str broker_name,
                    const struct pop_args *a, struct pop_op *op, struct refusal *no)
{
    if (!is_remote(be, REQ_NOTIFICATION) && !is_for_others(be, c, broker_name))
        return pop_notify(local_loop(be, loop), c, a, op, no);
    struct remote_call *call =
        REMOTE_CALL(broker_name, c, REQ_NOTIFICATION, notification_req, .consumer_group = a->group, .topic = a->topic,
                    .queue_id = a->queue_id, .poll_time = a->poll_ms, .born_time = clock_wall_ms(), .order = a->order,
                    .exp_type = a->expression_type, .exp = a->expression.len ? a->expression : STR_LIT("*"));
    call->wait_ms = a->poll_ms;
    struct popping *p = remote_new(be, sizeof *p, call, no);
    if (p == NULL)
        return false;
    p->forwarded.done = notified;
    p->op = op;
    forward_start(&p->forwarded, loop);
    return true;
}
