/* The routes of the JSON dialect, and its responses. json_requests.c reads its requests. */
#include "serve/backend/own_readiness.h"
#include "serve/http/face_int.h"

#include "base/codec/base64.h"
#include "base/json/json.h"
#include "base/utf8.h"

static bool carries(uint32_t code_point, bool in_property)
{
    return true;
}

static void write_message(struct port_call *c, const struct http_message *m)
{
    struct str rest = m->keys, key;
    buf_add_str(&c->out, c->out.len ? STR_LIT(",") : STR_LIT("{\"messages\":["));
    struct jw w = jw_to(&c->out);
    jw_begin_object(&w);
    jw_members(&w, JW("id", m->id), JW("handle", m->handle));
    if (is_utf8(m->body) && !m->is_compressed) {
        jw_kstr(&w, "body", m->body);
    } else {
        buf_add_lit(&c->out, ",\"bodyBase64\":\"");
        base64_add(&c->out, m->body);
        buf_add_byte(&c->out, '"');
    }
    jw_members(&w, JW("tag", m->tag), JW("shardingKey", m->sharding_key));
    if (m->keys.len) {
        jw_karray(&w, "keys");
        while (str_item(&rest, ' ', &key))
            jw_str(&w, key);
        jw_end_array(&w);
    }
    jw_kobject(&w, "properties");
    for (size_t i = 0; i < m->property_count; i++) {
        jw_key(&w, m->properties[i].name);
        jw_str(&w, m->properties[i].value);
    }
    jw_end_object(&w);
    jw_members(&w, JW("sentAt", m->sent_at), JW("visibleAt", m->visible_at), JW("attempt", m->attempt),
               JW("failureReason", m->failure_reason));
    if (m->is_compressed)
        jw_kbool(&w, "compressed", true);
    if (m->is_percent_encoded)
        jw_kbool(&w, "percentEncoded", true);
    jw_end_object(&w);
}

static void write_failure(struct jw *w, const struct http_failure *f)
{
    jw_members(w, JW("error", f->text), JW("code", failure_code(f->kind)));
}

static void write_result(struct jw *w, const struct port_call *c, const struct http_item *i)
{
    if (i->failure.kind)
        write_failure(w, &i->failure);
    else if (c->route->action == HTTP_SEND)
        jw_members(w, JW("id", i->message.id),
                   JW("warning", i->send.has_empty_property
                                     ? STR_LIT("consumers do not get properties with an empty value")
                                     : STR_NULL));
    else if (c->route->action == HTTP_CHANGE)
        jw_members(w, JW("handle", i->message.handle), JW("visibleAt", i->message.visible_at));
}

static void write_response(struct port_call *c)
{
    struct jw w = jw_to(&c->out);
    if (!c->failure.kind && c->route->action == HTTP_READY) {
        c->status = own_readiness_respond(&c->out);
        return;
    }
    if (!c->failure.kind && c->route->action == HTTP_RECEIVE)
        buf_add_str(&c->out, c->out.len ? STR_LIT("]}\n") : STR_LIT("{\"messages\":[]}\n"));
    if (!c->failure.kind && (c->route->action == HTTP_RECEIVE || c->route->action == HTTP_ACKNOWLEDGE))
        return;
    jw_begin_object(&w);
    if (c->failure.kind)
        write_failure(&w, &c->failure);
    else if (c->route->action == HTTP_HEALTH)
        jw_kstr(&w, "status", STR_LIT("ok"));
    else if (!c->is_list)
        write_result(&w, c, c->items);
    if (c->is_list && c->count) {
        jw_karray(&w, "results");
        for (size_t i = 0; i < c->count; i++) {
            jw_begin_object(&w);
            write_result(&w, c, &c->items[i]);
            jw_end_object(&w);
        }
        jw_end_array(&w);
    }
    jw_end_object(&w);
    buf_add_byte(&c->out, '\n');
}

/* A receive is no GET: it changes something, and could not be told from that of a web page. */
static const struct http_route routes[] = {
    {"POST", "/topics/*/messages", HTTP_SEND, "ns", json_read_messages},
    {"POST", "/topics/*/messages/plain", HTTP_SEND, "tag key shardingKey delay deliverAt ns", json_read_plain},
    {"POST", "/topics/*/messages/receive", HTTP_RECEIVE, "consumer max wait invisible tag order ns", json_read_nothing},
    {"POST", "/topics/*/messages/ack", HTTP_ACKNOWLEDGE, "consumer ns", json_read_handles},
    {"DELETE", "/topics/*/messages", HTTP_ACKNOWLEDGE, "consumer ns", json_read_handles},
    {"PATCH", "/topics/*/messages", HTTP_CHANGE, "consumer invisible suspend ns", json_read_handles},
    {"GET", "/health", HTTP_HEALTH},
    {"HEAD", "/health", HTTP_HEALTH},
    {"GET", "/ready", HTTP_READY},
    {"HEAD", "/ready", HTTP_READY},
    {0},
};

const struct http_dialect json_dialect = {
    .content_type = "application/json",
    .routes = routes,
    .invisible_s = 60,
    .ordered_invisible_s = 60,
    .carries = carries,
    .write_message = write_message,
    .write_response = write_response,
};
