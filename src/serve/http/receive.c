/*
 * Receives messages, and converts them for the dialect. Those that are popped but do not leave with the response are given
 * back: if the client has left, memory has run out, or uncompressed bodies make the response too large.
 */
#include "serve/http/face_int.h"

#include "base/utf8.h"
#include "message/attempts.h"
#include "message/failure_reason.h"

enum { RESPONSE_FULL = 16 << 20 };

struct receiving {
    struct receive_op op;
    struct port_call *call;
    struct {
        struct receipt receipt;
        struct msg m;
        int32_t attempt;
    } taken[HTTP_RECEIVE_MAX];
    size_t count, written;
    int64_t bytes; /* of `taken` */
    bool is_much;  /* for the loop to convert */
};

/* ---- texts that the dialect cannot carry ---- */

/* Returns whether the dialect carries the text as it is. out: gets it with %XX for all that it does not, and for %. */
static bool escape(const struct port_call *c, struct str text, bool in_property, struct buf *out)
{
    bool is_plain = true;
    for (size_t n; text.len; text = str_skip(text, n)) {
        uint32_t cp = 0;
        n = utf8_decode(text, &cp);
        bool carries = n && c->dialect->carries(cp, in_property);
        is_plain &= carries;
        n = n ? n : 1;
        for (size_t i = 0; out && i < n; i++)
            if (carries && cp != '%')
                buf_add_byte(out, (uint8_t)text.ptr[i]);
            else
                buf_printf(out, "%%%02X", (uint8_t)text.ptr[i]);
    }
    return is_plain;
}

/* Notes that a text needs encoding; with `now`, encodes it. */
static void fit(struct port_call *c, struct http_message *m, struct str *text, bool in_property, bool now)
{
    struct buf out = {0};
    m->is_percent_encoded |= !escape(c, *text, in_property, now ? &out : NULL);
    if (now && text->len && str_is_null(*text = buf_keep(&out, &c->arena)))
        c->out.failed = true;
}

static void fit_all(struct port_call *c, struct http_message *m, bool now)
{
    fit(c, m, &m->id, false, now);
    fit(c, m, &m->tag, false, now);
    fit(c, m, &m->keys, true, now);
    fit(c, m, &m->sharding_key, true, now);
    for (size_t i = 0; i < m->property_count; i++) {
        fit(c, m, &m->properties[i].name, true, now);
        fit(c, m, &m->properties[i].value, true, now);
    }
}

/* ---- converting ---- */

static bool read_properties(struct port_call *c, struct str stored, struct http_message *m)
{
    struct str rest = stored, name, value;
    size_t n = 1;
    while (msg_property_next(&rest, &name, &value))
        n++;
    m->properties = arena_alloc(&c->arena, n * sizeof *m->properties);
    for (rest = stored; m->properties && msg_property_next(&rest, &name, &value);)
        if (!msg_property_has_meaning(name) && !str_eqz(name, MSG_PROP_SHARDING_KEY) &&
            !str_eqz(name, MSG_PROP_FAILURE_REASON) && !str_eqz(name, MSG_PROP_ATTEMPTS))
            m->properties[m->property_count++] = (struct http_property){name, value};
    m->id = msg_property(stored, STR_LIT(MSG_PROP_UNIQ_KEY));
    m->failure_reason = failure_reason_of(stored);
    m->tag = msg_property(stored, STR_LIT(MSG_PROP_TAGS));
    m->keys = msg_property(stored, STR_LIT(MSG_PROP_KEYS));
    m->sharding_key = msg_property(stored, STR_LIT(MSG_PROP_SHARDING_KEY));
    (void)str_to_i64(msg_property(stored, STR_LIT(MSG_PROP_TIMER_DELIVER_MS)), &m->deliver_at);
    (void)str_to_i64(msg_property(stored, STR_LIT("1ST_POP_TIME")), &m->first_received_at);
    return m->properties != NULL;
}

static void write_one(struct port_call *c, const struct receipt *r, const struct msg *stored, int32_t attempt)
{
    char id[MSG_ID_MAX];
    struct str body = delivery_body(&c->arena, stored);
    struct http_message m = {
        .body = str_is_null(body) ? stored->body : body,
        .is_compressed = str_is_null(body),
        .handle = handle_write(&c->arena, r),
        .sent_at = stored->born_time,
        .first_received_at = r->pop.pop_time,
        .visible_at = r->pop.pop_time + r->pop.invisible_ms,
        .attempt = attempt,
    };
    c->out.failed |= !read_properties(c, stored->properties, &m) || m.handle.len == 0;
    if (m.id.len == 0)
        m.id = str_make(id, msg_id_format(id, &stored->store_host, stored->physical_offset));
    fit_all(c, &m, false);
    if (m.is_percent_encoded)
        fit_all(c, &m, true);
    c->dialect->write_message(c, &m);
}

static void write_all(struct port_call *c)
{
    struct receiving *r = c->receiving;
    for (; r->written < r->count && c->out.len < RESPONSE_FULL; r->written++)
        write_one(c, &r->taken[r->written].receipt, &r->taken[r->written].m, r->taken[r->written].attempt);
}

static void finish(struct port_call *c)
{
    struct receiving *r = c->receiving;
    net_output_reserve(c->exchange.conn, -r->bytes);
    if (!buf_ok(&c->out))
        call_lacks_memory(c);
    if (c->failure.kind || http_client_of(&c->exchange) == NULL) {
        r->written = 0;
        buf_clear(&c->out);
    }
    for (size_t i = r->written; i < r->count; i++)
        delivery_give_back(&r->op.to, &r->taken[i].receipt);
    call_end(c);
}

/* ---- receiving ---- */

static bool waits(struct recipient *to)
{
    return http_client_of(&LIST_ENTRY(to, struct receiving, op.to)->call->exchange) != NULL;
}

static void take(struct recipient *to, const struct receipt *receipt, int32_t attempt, const struct msg_view *v)
{
    struct receiving *r = LIST_ENTRY(to, struct receiving, op.to);
    struct msg m = v->m;
    char *at = r->count < HTTP_RECEIVE_MAX ? arena_alloc(r->op.arena, m.body.len + m.properties.len + 1) : NULL;
    if (at == NULL) {
        delivery_give_back(to, receipt);
        return;
    }
    m.topic = STR_NULL;
    m.body = str_put(&at, m.body);
    m.properties = str_put(&at, m.properties);
    r->bytes += v->size;
    r->is_much |= v->size > HTTP_ON_LOOP_MAX / 4 || (m.sys_flag & MSG_FLAG_COMPRESSED);
    r->taken[r->count].receipt = *receipt;
    r->taken[r->count].m = m;
    r->taken[r->count++].attempt = attempt;
}

static void received(struct receive_op *op, const struct refusal *no)
{
    struct receiving *r = LIST_ENTRY(op, struct receiving, op);
    struct port_call *c = r->call;
    if (no)
        call_refused(c, no);
    net_output_reserve(c->exchange.conn, r->bytes);
    if (r->is_much) {
        call_aside(c, write_all, finish);
    } else {
        write_all(c);
        finish(c);
    }
}

void http_receive_begin(struct port_call *c)
{
    struct receiving *r = c->receiving = arena_calloc(&c->arena, sizeof *r);
    if (r == NULL) {
        call_lacks_memory(c);
        call_end(c);
        return;
    }
    r->call = c;
    r->op = (struct receive_op){
        .to = {c->face->backend, c->exchange.conn.loop, c->face->letters, &c->caller, c->topic, c->group,
               .tags = c->tags, .waits = waits, .take = take},
        .arena = &c->arena,
        .max_count = (int32_t)c->max,
        .invisible_ms = c->invisible_s * 1000,
        .wait_ms = c->wait_s * 1000,
        .order = c->order,
        .done = received,
    };
    backend_receive(&r->op);
}
