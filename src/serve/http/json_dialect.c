/* Requests and responses in JSON. */
#include "serve/http/face_int.h"

#include "base/codec/base64.h"
#include "base/json/json.h"
#include "base/utf8.h"
#include "model/times.h"
#include "os/clock.h"

/* ---- requests ---- */

static const struct json *parse_body(struct port_call *c)
{
    struct str type = c->headers.type, first;
    struct err err;
    const struct json *root = NULL;
    if (!str_split(&type, ';', &first) || !str_ieq(str_trim(first), STR_LIT("application/json")))
        call_fail(c, FAILED_TYPE, "send JSON with \"Content-Type: application/json\", as curl --json does");
    else if (!is_utf8(c->request.body))
        call_fail(c, FAILED_ARGUMENT, "the request is not UTF-8: send other bytes as bodyBase64");
    else if ((root = json_parse(&c->arena, c->request.body, &err)) == NULL)
        call_fail(c, FAILED_ARGUMENT, "the body is not JSON: %s", err.text);
    return root;
}

/* The parser expands references, so the texts of a document can be far more than its bytes. */
struct json_reading {
    struct port_call *call;
    size_t room;
};

static bool read_text(struct json_reading *r, const struct json *j, const char *what, struct str *out)
{
    if (j->kind != JSON_STRING)
        return call_fail(r->call, FAILED_ARGUMENT, "%s has to be a string", what);
    if (j->text.len > r->room)
        return call_fail(r->call, FAILED_ARGUMENT, "$ref is not accepted");
    r->room -= j->text.len;
    *out = j->text;
    return true;
}

static bool read_base64(struct json_reading *r, const struct json *j, struct str *out)
{
    struct buf bytes = {0};
    bool is_read = read_text(r, j, "bodyBase64", out) &&
                   (base64_decode(&bytes, *out) || call_fail(r->call, FAILED_ARGUMENT, "bodyBase64 is not base64"));
    *out = buf_keep(&bytes, &r->call->arena);
    return is_read && (!str_is_null(*out) || call_lacks_memory(r->call));
}

static bool read_keys(struct json_reading *r, const struct json *j, struct str *out)
{
    struct buf all = {0};
    struct str key = STR_NULL;
    if (j->kind != JSON_ARRAY)
        return call_fail(r->call, FAILED_ARGUMENT, "keys has to be an array of strings");
    JSON_EACH(one, j) {
        if (!read_text(r, one, "a key", &key))
            break;
        if (key.len == 0 || memchr(key.ptr, ' ', key.len))
            call_fail(r->call, FAILED_ARGUMENT, "a key cannot be empty or contain a space");
        buf_add(&all, " ", all.len > 0);
        buf_add_str(&all, key);
    }
    return !str_is_null(*out = buf_keep(&all, &r->call->arena)) || call_lacks_memory(r->call);
}

static bool read_properties(struct json_reading *r, const struct json *j, struct http_message *m)
{
    if (j->kind == JSON_ARRAY && j->count == 0) /* PHP writes an empty map so */
        return true;
    if (j->kind != JSON_OBJECT)
        return call_fail(r->call, FAILED_ARGUMENT, "properties has to be an object of strings");
    if ((m->properties = arena_alloc(&r->call->arena, (j->count + 1) * sizeof *m->properties)) == NULL)
        return call_lacks_memory(r->call);
    m->property_count = 0;
    JSON_EACH(one, j) {
        struct http_property *p = &m->properties[m->property_count++];
        if (!read_text(r, one->key, "the name of a property", &p->name) || !read_text(r, one, "a property", &p->value))
            return false;
    }
    return true;
}

static bool read_time(struct port_call *c, const struct json *j, bool is_delay, int64_t *at)
{
    /* A time in seconds would be in 1970, and the message would come at once. */
    bool is_seconds = !is_delay && j->kind == JSON_INT && j->i >= INT64_C(1000000000) && j->i < INT64_C(10000000000);
    if (j->kind != JSON_INT || j->i < 0 || !time_is_in_range(j->i) || is_seconds || *at)
        return call_fail(c, FAILED_ARGUMENT,
                         "a message has either delay in whole seconds, or deliverAt in ms since 1970");
    *at = is_delay && j->i ? clock_wall_ms() + (j->i < INT32_MAX ? j->i : INT32_MAX) * 1000 : j->i;
    return true;
}

static bool read_member(struct json_reading *r, const struct json *j, struct http_message *m)
{
    struct str name = j->key->text;
    bool is_text = str_eqz(name, "body");
    if (is_text || str_eqz(name, "bodyBase64"))
        return !str_is_null(m->body) ? call_fail(r->call, FAILED_ARGUMENT, "a message has either body or bodyBase64")
               : is_text             ? read_text(r, j, "body", &m->body)
                                     : read_base64(r, j, &m->body);
    if (str_eqz(name, "tag"))
        return read_text(r, j, "tag", &m->tag);
    if (str_eqz(name, "shardingKey"))
        return read_text(r, j, "shardingKey", &m->sharding_key);
    if (str_eqz(name, "keys"))
        return read_keys(r, j, &m->keys);
    if (str_eqz(name, "properties"))
        return read_properties(r, j, m);
    if (str_eqz(name, "delay") || str_eqz(name, "deliverAt"))
        return read_time(r->call, j, str_eqz(name, "delay"), &m->deliver_at);
    return call_fail(
        r->call, FAILED_ARGUMENT,
        "a message has body or bodyBase64, tag, keys, properties, shardingKey, and delay or deliverAt, but "
        "no '%.*s'",
        STR_ARG(name));
}

static void read_messages(struct port_call *c)
{
    struct json_reading r = {c, c->request.body.len};
    const struct json *root = parse_body(c);
    c->is_list = root && root->kind == JSON_ARRAY;
    if (root == NULL || !call_make_items(c, c->is_list ? root->count : 1))
        return;
    const struct json *one = c->is_list ? root->first : root;
    for (size_t i = 0; i < c->count && !c->failure.kind; i++, one = one->next) {
        if (one->kind != JSON_OBJECT)
            call_fail(c, FAILED_ARGUMENT, "a message is an object, such as {\"body\":\"text\"}");
        JSON_EACH(member, one) {
            if (!c->failure.kind && member->kind != JSON_NULL)
                (void)read_member(&r, member, &c->items[i].message);
        }
    }
}

static void read_handles(struct port_call *c)
{
    struct json_reading r = {c, c->request.body.len};
    const struct json *root = parse_body(c), *all = json_get(root, "handles");
    size_t i = 0;
    c->is_list = true;
    if (all == NULL || all->kind != JSON_ARRAY || root->count != 1) {
        call_fail(c, FAILED_ARGUMENT, "the body has to be {\"handles\":[\"HANDLE\"]}");
    } else if (call_make_items(c, all->count)) {
        JSON_EACH(one, all) {
            (void)read_text(&r, one, "a handle", &c->items[i++].message.handle);
        }
    }
}

/* ---- responses ---- */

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
    jw_members(&w, JW("sentAt", m->sent_at), JW("visibleAt", m->visible_at), JW("attempt", m->attempt));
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
        jw_kstr(w, "id", i->message.id);
    else if (c->route->action == HTTP_CHANGE)
        jw_members(w, JW("handle", i->message.handle), JW("visibleAt", i->message.visible_at));
}

static void write_response(struct port_call *c)
{
    struct jw w = jw_to(&c->out);
    if (!c->failure.kind && c->route->action == HTTP_RECEIVE)
        buf_add_str(&c->out, c->out.len ? STR_LIT("]}\n") : STR_LIT("{\"messages\":[]}\n"));
    if (!c->failure.kind && (c->route->action == HTTP_RECEIVE || c->route->action == HTTP_ACKNOWLEDGE))
        return;
    jw_begin_object(&w);
    if (c->failure.kind)
        write_failure(&w, &c->failure);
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
    {"POST", "/topics/*/messages", HTTP_SEND, "ns"},
    {"POST", "/topics/*/messages/receive", HTTP_RECEIVE, "consumer max wait invisible tag order ns"},
    {"DELETE", "/topics/*/messages", HTTP_ACKNOWLEDGE, "consumer ns"},
    {"PATCH", "/topics/*/messages", HTTP_CHANGE, "consumer invisible suspend ns"},
    {0},
};

const struct http_dialect json_dialect = {
    .content_type = "application/json",
    .routes = routes,
    .invisible_s = 60,
    .ordered_invisible_s = 60,
    .carries = carries,
    .read_messages = read_messages,
    .read_handles = read_handles,
    .write_message = write_message,
    .write_response = write_response,
};
