/* As much of HTTP/2 as it takes to send calls. Their messages are made from the tables of their types. */
#include "unit/fuzz/handlers/handlers.h"

#include "net/stream.h"
#include "os/clock.h"
#include "serve/grpc/admin/admin_int.h"
#include "unit/fuzz/must.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

enum {
    DATA = 0,
    HEADERS = 1,
    RESET = 3,
    SETTINGS = 4,
    END_STREAM = 1,
    END_HEADERS = 4,
    FRAME_HEAD = 9,
    SEND_MS = 60000
};

static struct connection {
    bool open;
    struct net_stream net;
    uint32_t stream;
    struct buf in;
} connections[PORTS];

static const struct grpc_method *method_of(enum port p, uint8_t row)
{
    const struct grpc_rows *const own[] = {&send_calls, &transaction_calls, &receive_calls, &ack_calls,
                                           &pull_calls, &lite_calls,        &route_calls,   &client_calls};
    const struct admin_calls *const admin[] = {&admin_client_calls, &admin_group_calls, &admin_topic_calls};
    const struct grpc_method *all[64];
    size_t n = 0;
    for (size_t i = 0; p == PORT_GRPC && i < COUNT(own); i++)
        for (size_t j = 0; j < own[i]->count; j++)
            all[n++] = &own[i]->rows[j];
    for (size_t i = 0; p == PORT_ADMIN && i < COUNT(admin); i++)
        for (size_t j = 0; j < admin[i]->count; j++)
            all[n++] = &admin[i]->rows[j].method;
    must(n > 0);
    return all[row % n];
}

/* ---- messages ---- */

static void add_varint(struct buf *out, uint64_t v)
{
    for (; v >= 0x80; v >>= 7)
        buf_add_byte(out, (uint8_t)(v | 0x80));
    buf_add_byte(out, (uint8_t)v);
}

static void add_bytes(struct buf *out, const struct pb_field *f, struct str bytes)
{
    add_varint(out, (uint64_t)f->number << 3 | 2);
    add_varint(out, bytes.len);
    buf_add_str(out, bytes);
}

/* Fields that exclude others, or that make a special kind of message. An odd value adds them. */
static bool is_usually_missing(const struct request *r, const struct pb_field *f)
{
    struct str name = str_from(f->name);
    if (str_eqz(name, "publishing") || str_eqz(name, "subscription"))
        return str_eqz(name, "publishing") == is_consumer(r);
    if (str_eqz(name, "lite_topic"))
        return usual_of(r) != USUAL_LITE;
    return f->kind == PB_OPT_STR || f->kind == PB_OPT_I32 || f->kind == PB_OPT_I64 || f->kind == PB_OPT_BOOL ||
           str_eqz(name, "delivery_timestamp");
}

static void add_message(struct buf *out, const struct pb_type *t, struct str outer, struct chooser *c);

/* outer: the name of the field that the message is in, which says more than "name" or "seconds". */
static void add_field(struct buf *out, const struct pb_field *f, struct str outer, struct chooser *c)
{
    struct str name = str_eqz(str_from(f->name), "name") ? outer : str_from(f->name);
    uint8_t odd = choose_odd(c);
    bool missing = is_usually_missing(c->request, f);
    if (f->type) {
        struct buf inner = {0};
        add_message(&inner, f->type, name, c);
        if (missing == (odd != 0))
            add_bytes(out, f, buf_str(&inner));
        buf_free(&inner);
    } else if ((missing && !odd) || f->kind == PB_FLOAT || f->kind == PB_DOUBLE) {
        return;
    } else if (f->kind == PB_STR || f->kind == PB_OPT_STR || f->kind == PB_BYTES || f->kind == PB_STRS) {
        add_bytes(out, f, text_for(c->request, name, odd));
    } else {
        int64_t usual = f->kind == PB_ENUM || f->kind == PB_OPT_ENUM
                            ? 1 + 2 * str_eqz(name, "client_type") * is_consumer(c->request)
                        : str_eqz(name, "seconds") ? 10 * str_starts(outer, STR_LIT("invisible"))
                                                   : number_for(c->request, name, 0);
        add_varint(out, (uint64_t)f->number << 3);
        add_varint(out, (uint64_t)(odd ? number_for(c->request, name, odd) : usual));
    }
}

static void add_message(struct buf *out, const struct pb_type *t, struct str outer, struct chooser *c)
{
    for (size_t i = 0; i < t->count; i++)
        add_field(out, &t->fields[i], outer, c);
}

/* ---- frames ---- */

static void add_frame(struct buf *out, uint8_t type, uint8_t flags, uint32_t stream, struct str payload)
{
    buf_add_be32(out, (uint32_t)payload.len << 8 | type);
    buf_add_byte(out, flags);
    buf_add_be32(out, stream);
    buf_add_str(out, payload);
}

static void add_call(struct buf *out, enum port p, const struct request *r, uint32_t stream)
{
    const struct grpc_method *m = method_of(p, r->row);
    struct chooser counter = {r};
    struct buf part = {0}, message = {0};
    char path[120];
    snprintf(path, sizeof path, "/apache.rocketmq.v2.%s/%s", p == PORT_ADMIN ? "Admin" : "MessagingService", m->name);
    const char *const headers[][2] = {{":method", "POST"},
                                      {":scheme", "http"},
                                      {":authority", "localhost"},
                                      {":path", path},
                                      {"content-type", "application/grpc"},
                                      {"x-mq-client-id", is_second_client(r) ? "other" : "client"}};
    for (size_t i = 0; i < COUNT(headers); i++)
        buf_printf(&part, "%c%c%s%c%s", 0, (int)strlen(headers[i][0]), headers[i][0], (int)strlen(headers[i][1]),
                   headers[i][1]);
    add_frame(out, HEADERS, END_HEADERS, stream, buf_str(&part));
    add_message(&message, m->request, STR_NULL, &counter);
    buf_clear(&message);
    add_message(&message, m->request, STR_NULL, &(struct chooser){r, .count = counter.at});
    buf_clear(&part);
    buf_add_byte(&part, 0);
    buf_add_be32(&part, (uint32_t)message.len);
    buf_add_str(&part, buf_str(&message));
    add_frame(out, DATA, m->streams ? 0 : END_STREAM, stream, buf_str(&part));
    buf_free(&part);
    buf_free(&message);
}

/* Returns whether the server has written anything on the last stream. */
static bool is_answered(const struct connection *c)
{
    for (size_t at = 0; at + FRAME_HEAD <= c->in.len; at += FRAME_HEAD + (get_be32(c->in.data + at) >> 8))
        if (get_be32(c->in.data + at + 5) == c->stream)
            return true;
    return false;
}

void grpc_send(enum port p, const struct request *r)
{
    struct connection *c = &connections[p];
    struct buf out = {0};
    struct err err;
    char some[4096];
    if (!c->open) {
        must(net_stream_open(&c->net, server_address(p), NET_STREAM_PLAIN, clock_mono_ms() + SEND_MS, &err) == 0);
        buf_add_lit(&out, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        add_frame(&out, SETTINGS, 0, 0, STR_NULL);
    }
    c->stream = c->open ? c->stream + 2 : 1;
    c->open = true;
    add_call(&out, p, r, c->stream);
    bool sent = net_stream_write(&c->net, out.data, out.len, clock_mono_ms() + SEND_MS) == 0;
    for (ssize_t n; sent && !is_answered(c) && net_stream_wait(&c->net, ANSWER_MS) &&
                    (n = net_stream_receive(&c->net, some, sizeof some)) > 0;)
        buf_add(&c->in, some, (size_t)n);
    buf_free(&out);
}

void grpc_close(void)
{
    for (struct connection *c = connections; c < connections + PORTS; c++) {
        if (c->open)
            net_stream_close(&c->net);
        buf_free(&c->in);
        c->open = false;
    }
}
