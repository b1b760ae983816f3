/* Sends the messages of a request. All are checked before the first one is sent. */
#include "serve/http/face_int.h"

#include "os/clock.h"

static bool write_properties(struct port_call *c, struct http_item *i, struct buf *out)
{
    const struct http_message *m = &i->message;
    struct draft d = {c->face->backend, out};
    struct refusal no;
    if (!check_body(d.backend, m->body, &no))
        return call_faulty(c, &no);
    for (size_t k = 0; k < m->property_count; k++) {
        const struct http_property *p = &m->properties[k];
        if (p->name.len == 0 || str_eqz(p->name, MSG_PROP_SHARDING_KEY))
            return call_fail(c, FAILED_ARGUMENT, "a property cannot be named '%.*s'", STR_ARG(p->name));
        if (!draft_property(&d, p->name, p->value, &no))
            return call_faulty(c, &no);
    }
    if (!draft_tag_and_keys(&d, m->tag, &m->keys, m->keys.len > 0, &no) ||
        (m->deliver_at && !draft_delivery_time(&d, m->deliver_at, &no)) ||
        !draft_message_group(&d, m->sharding_key, &no))
        return call_faulty(c, &no);
    i->message.id = str_make(i->send.id, msg_unique_id(i->send.id));
    msg_property_add(out, STR_LIT(MSG_PROP_UNIQ_KEY), m->id);
    i->send.properties = arena_str(&c->arena, buf_str(out));
    return (buf_ok(out) && i->send.properties.len) || call_lacks_memory(c);
}

void http_send_read(struct port_call *c)
{
    c->dialect->read_messages(c);
    for (size_t i = 0; i < c->count && !c->failure.kind; i++) {
        (void)write_properties(c, &c->items[i], &c->out);
        buf_clear(&c->out);
    }
}

static void sent(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct http_item *i = LIST_ENTRY(op, struct http_item, send.op);
    if (r->refusal)
        i->failure = failure_of(i->call, r->refusal);
    send_op_free(op);
    call_item_done(i->call);
}

/* After a refusal the rest is not sent: it would overtake that message. */
void http_send_begin(struct port_call *c)
{
    struct http_failure failure = {0};
    struct refusal no;
    c->left = c->count + 1;
    for (struct http_item *i = c->items; i < c->items + c->count; i++) {
        const struct send_args args = {.topic = c->topic,
                                       .properties = i->send.properties,
                                       .body = i->message.body,
                                       .born_time = clock_wall_ms(),
                                       .max_reconsume_times = -1};
        i->send.op.done = sent;
        if (!failure.kind && !backend_send_anywhere(c->face->backend, c->exchange.conn.loop, &c->caller, &args,
                                                    i->message.sharding_key, &i->send.op, &no)) {
            failure = failure_of(c, &no);
            send_op_free(&i->send.op);
        }
        if (failure.kind) {
            i->failure = failure;
            c->left--;
        }
    }
    call_item_done(c);
}
