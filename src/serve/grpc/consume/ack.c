/* Handles the gRPC calls AckMessage, ChangeInvisibleDuration and ForwardMessageToDeadLetterQueue. */
#include "base/list.h"
#include "broker/group/consume_check.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/consume/renewal.h"
#include <stdlib.h>

/* Decodes a receipt handle into *r, which already has topic and group. If the message was renewed, *r becomes its
 * newest receipt. If the handle is not valid, returns false with the reason in *s. */
static bool read_receipt(const struct grpc_call *c, struct str handle, struct str lite_topic, bool done,
                         struct receipt *r, struct answer_status *s)
{
    struct refusal no;
    /* Checked here, too: the renewal acts on the handle without the user. */
    if (!consume_may(backend_of(c)->broker, CALLER(c), MAY_SUB, r->topic, r->group, &no)) {
        status_refused(s, &no);
        return false;
    }
    if (!receipt_read(handle, lite_topic, r))
        return status_set(s, PB_INTERNAL_SERVER_ERROR, "'%.*s' is not the handle of a received message",
                          STR_ARG(handle));
    clients_heard(face_of(c)->clients, c->metadata.client_id);
    renewal_take(face_of(c)->renewal, done, r);
    return true;
}

static bool check_expiry(const struct receipt *r, struct answer_status *s)
{
    if (!receipt_expired(r))
        return true;
    return status_set(s, PB_INVALID_RECEIPT_HANDLE, "receipt handle is expired");
}

/* ---- acknowledgements ---- */

struct one_ack {
    struct pop_ack_op op;
    struct acks *all;
    struct pb_ack_message_result_entry *entry;
    struct receipt receipt;
};

/* State of an AckMessage call until it is answered. Its strings are stored behind the entries. */
struct acks {
    struct grpc_face *face;
    struct net_ref to;
    struct arena refusals;
    size_t count, left;
    struct pb_ack_message_result_entry *entries; /* results for the client, stored behind the array `acks` */
    struct one_ack acks[];
};

static void answer_acks(struct acks *all)
{
    struct pb_status status = {PB_INTERNAL_SERVER_ERROR, STR_LIT("ack message result is empty")};
    for (size_t i = 0; i < all->count; i++)
        status_join(&status, i, all->entries[i].status);
    grpc_reply(all->to, &pb_ack_message_response_type,
               &(struct pb_ack_message_response){&status, {all->count, all->entries}});
}

static void one_less(struct acks *all)
{
    if (--all->left)
        return;
    answer_acks(all);
    arena_free(&all->refusals);
    free(all);
}

static void fail_ack(struct one_ack *one, const struct pb_status *why)
{
    static const struct pb_status no_memory = {.code = PB_INTERNAL_SERVER_ERROR};
    struct arena *a = &one->all->refusals;
    struct pb_status *kept = arena_alloc(a, sizeof *kept);
    if (kept)
        *kept = (struct pb_status){why->code, arena_str(a, why->message)};
    one->entry->status = kept ? kept : &no_memory;
}

static void refuse_ack(struct one_ack *one, const struct refusal *no)
{
    struct answer_status s;
    if (no->code != REFUSED_MESSAGE_ILLEGAL || check_expiry(&one->receipt, &s))
        status_refused(&s, no);
    fail_ack(one, &s.pb);
}

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    struct one_ack *one = LIST_ENTRY(op, struct one_ack, op);
    if (r->refusal) {
        refuse_ack(one, r->refusal);
    } else {
        renewal_done(one->all->face->renewal, &one->receipt);
    }
    one_less(one->all);
}

static void start_ack(const struct grpc_call *c, struct one_ack *one)
{
    struct answer_status s;
    struct refusal no;
    /* Only the broker knows how long earlier acknowledgements have renewed a pop. */
    if (read_receipt(c, one->entry->receipt_handle, one->receipt.lite_topic, true, &one->receipt, &s) &&
        (one->receipt.renew_ms || check_expiry(&one->receipt, &s))) {
        const struct popped_message m = receipt_message(c->arena, &one->receipt);
        if (backend_ack(backend_of(c), c->stream.loop, CALLER(c), &m, &one->op, &no))
            return;
        refuse_ack(one, &no);
    } else {
        fail_ack(one, &s.pb);
    }
    one_less(one->all);
}

/* One allocation, as most calls have a single entry. */
static struct acks *new_acks(const struct grpc_call *c, const struct pb_ack_message_request *rq)
{
    struct str topic = resource_name(c->arena, rq->topic), group = resource_name(c->arena, rq->group);
    const struct pb_ack_message_entry *from = rq->entries.at;
    size_t n = rq->entries.n, text = topic.len + group.len;
    for (size_t i = 0; i < n; i++)
        text += from[i].message_id.len + from[i].receipt_handle.len + from[i].lite_topic.len;
    struct acks *all = malloc(sizeof *all + n * (sizeof all->acks[0] + sizeof all->entries[0]) + text);
    if (all == NULL)
        return NULL;
    *all = (struct acks){.face = face_of(c), .to = c->stream, .count = n, .left = n + 1};
    all->entries = (struct pb_ack_message_result_entry *)(void *)(all->acks + n);
    char *at = (char *)(all->entries + n);
    topic = str_put(&at, topic);
    group = str_put(&at, group);
    for (size_t i = 0; i < n; i++) {
        struct pb_ack_message_result_entry *e = &all->entries[i];
        e->message_id = str_put(&at, from[i].message_id);
        e->receipt_handle = str_put(&at, from[i].receipt_handle);
        e->status = &status_ok;
        all->acks[i] = (struct one_ack){
            .op.done = acked,
            .all = all,
            .entry = e,
            .receipt = {.topic = topic, .group = group, .lite_topic = str_put(&at, from[i].lite_topic)},
        };
    }
    return all;
}

static void handle_ack(struct grpc_call *c, const void *request)
{
    const struct pb_ack_message_request *rq = request;
    struct answer_status s;
    if (!check_topic(c, rq->topic, &s) || !check_group(rq->group, &s)) {
        reply(c, &s.pb);
        return;
    }
    struct acks *all = new_acks(c, rq);
    if (all == NULL) {
        reply_status(c, PB_TOO_MANY_REQUESTS, "out of memory for an acknowledgement");
        return;
    }
    for (size_t i = 0; i < all->count; i++)
        start_ack(c, &all->acks[i]);
    one_less(all);
}

/* ---- invisible times ---- */

struct invisible_change {
    struct pop_ack_op op;
    struct grpc_face *face;
    struct net_ref to;
    struct arena arena;
    struct receipt receipt;
};

static void answer_change(struct invisible_change *ch, const struct pb_status *status, struct str handle)
{
    grpc_reply(ch->to, &pb_change_invisible_duration_response_type,
               &(struct pb_change_invisible_duration_response){status, handle});
    arena_free(&ch->arena);
    free(ch);
}

static void refuse_change(struct invisible_change *ch, const struct refusal *no)
{
    struct answer_status s;
    status_refused(&s, no);
    answer_change(ch, &s.pb, STR_NULL);
}

static void changed(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    struct invisible_change *ch = LIST_ENTRY(op, struct invisible_change, op);
    if (r->refusal) {
        refuse_change(ch, r->refusal);
        return;
    }
    renewal_done(ch->face->renewal, &ch->receipt);
    receipt_changed(&ch->receipt, r);
    answer_change(ch, &status_ok, receipt_write(&ch->arena, &ch->receipt));
}

static struct invisible_change *new_change(const struct grpc_call *c, const struct receipt *r)
{
    struct invisible_change *ch = calloc(1, sizeof *ch);
    if (ch == NULL)
        return NULL;
    ch->op.done = changed;
    ch->face = face_of(c);
    ch->to = c->stream;
    ch->receipt = receipt_copy(&ch->arena, r);
    return ch;
}

static void handle_change(struct grpc_call *c, const void *request)
{
    const struct pb_change_invisible_duration_request *rq = request;
    struct receipt r = {.topic = resource_name(c->arena, rq->topic), .group = resource_name(c->arena, rq->group)};
    int64_t ms = pb_time_ms(rq->invisible_duration);
    struct answer_status s;
    struct refusal no;
    if (!check_topic(c, rq->topic, &s) || !check_group(rq->group, &s) || !check_invisible_time(c, ms, 0, &s) ||
        !read_receipt(c, rq->receipt_handle, rq->lite_topic, false, &r, &s) || !check_expiry(&r, &s)) {
        reply(c, &s.pb);
        return;
    }
    struct invisible_change *ch = new_change(c, &r);
    if (ch == NULL) {
        reply_status(c, PB_TOO_MANY_REQUESTS, "out of memory for a change");
        return;
    }
    const struct popped_message m = receipt_message(&ch->arena, &ch->receipt);
    if (!backend_change_invisible(backend_of(c), c->stream.loop, CALLER(c), &m, ms,
                                  rq->suspend.has && rq->suspend.value, &ch->op, &no))
        refuse_change(ch, &no);
}

static void forwarded(const struct letter_report *report, const struct receipt *r, const struct refusal *no)
{
    const struct grpc_face *f = report->arg;
    struct answer_status s;
    if (no) {
        status_refused(&s, no);
    } else {
        status_set(&s, PB_OK, "0"); /* RocketMQ's proxy sends this text */
        renewal_done(f->renewal, r);
    }
    grpc_reply(report->to, &pb_status_response_type, &(struct pb_status_response){&s.pb});
}

static void handle_forward(struct grpc_call *c, const void *request)
{
    const struct pb_forward_to_dead_letters_request *rq = request;
    struct receipt r = {.topic = resource_name(c->arena, rq->topic), .group = resource_name(c->arena, rq->group)};
    struct answer_status s;
    if (!check_topic(c, rq->topic, &s) || !check_group(rq->group, &s) ||
        !read_receipt(c, rq->receipt_handle, rq->lite_topic, true, &r, &s))
        reply(c, &s.pb);
    else if (r.physical_offset < 0)
        reply_status(c, PB_INVALID_RECEIPT_HANDLE, "commit log offset is empty");
    else if (!delivery_to_dead_letters(backend_of(c), face_of(c)->workers, CALLER(c), &r, false,
                                       &(struct letter_report){forwarded, face_of(c), c->stream}))
        reply_status(c, PB_TOO_MANY_REQUESTS, "too many messages wait for the dead letter queue: try again later");
}

static const struct grpc_method rows[] = {
    {GRPC_CALL("AckMessage", ack_message_request, ack_message_response), .fn = handle_ack,
     .operation = OP_CONSUMER_STATE},
    {GRPC_CALL("ChangeInvisibleDuration", change_invisible_duration_request, change_invisible_duration_response),
     .fn = handle_change, .operation = OP_CONSUMER_STATE},
    {GRPC_CALL("ForwardMessageToDeadLetterQueue", forward_to_dead_letters_request, status_response),
     .fn = handle_forward, .operation = OP_CHANGE_MESSAGE},
};
const struct grpc_rows ack_calls = {rows, sizeof rows / sizeof rows[0]};
