/* Reads the headers, the path and the query of a request. */
#include "serve/http/face_int.h"

#include <assert.h>

enum { WAIT_MAX_S = 30, INVISIBLE_MAX_S = INT32_MAX, PARAMETERS_MAX = 8 };

void call_read_headers(struct port_call *c)
{
    struct http_headers *h = &c->headers;
    const struct {
        struct str name, *to;
    } wanted[] = {{STR_LIT("authorization"), &h->authorization},
                  {STR_LIT("content-type"), &h->type},
                  {STR_LIT("content-md5"), &h->md5},
                  {STR_LIT("date"), &h->date},
                  {STR_LIT("x-mq-version"), &h->version},
                  {STR_LIT("origin"), &h->origin},
                  {STR_LIT("sec-fetch-site"), &h->fetch_site},
                  {STR_LIT("user-agent"), &h->agent}};
    struct str rest = c->request.headers, name, value;
    while (http_header_next(&rest, &name, &value))
        for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
            if (name.len == wanted[i].name.len && str_ieq(name, wanted[i].name))
                *wanted[i].to = value;
    c->dialect = str_is_null(h->version) ? &json_dialect : &xml_dialect;
}

/* Any page could use the address of its visitor, which may be all that a server asks for. Browsers add Origin to each
 * request but GET and HEAD, even after DNS rebinding. A GET may have no mark, but no page can add a Date. */
static bool check_browser(struct port_call *c)
{
    const struct http_headers *h = &c->headers;
    if (!str_is_null(h->origin) || !str_is_null(h->fetch_site))
        return call_fail(c, FAILED_DENIED, "web pages cannot send or receive: this request comes from a browser");
    return h->date.len || !str_eqz(c->request.method, "GET") ||
           call_fail(c, FAILED_DENIED,
                     "a GET needs the header Date, which shows that it does not come from a web page");
}

static bool find_route(struct port_call *c, struct str *topic)
{
    bool has_path = false;
    for (const struct http_route *r = c->dialect->routes; r->method && c->route == NULL; r++)
        if (http_path_matches(c->request.path, r->path, topic)) {
            has_path = true;
            c->route = str_eqz(c->request.method, r->method) ? r : NULL;
        }
    return c->route ||
           call_fail(
               c, has_path ? FAILED_METHOD : FAILED_PATH,
               "send with POST /topics/TOPIC/messages, receive with POST /topics/TOPIC/messages/receive?consumer=GROUP, "
               "acknowledge with POST /topics/TOPIC/messages/ack?consumer=GROUP");
}

/* ---- names ---- */

/*
 * Names may contain % and |. Some clients escape them, some do not, and some only where a URL could not have them. So %25
 * is decoded unless that cannot be an escape: the name also has a % that is none, or the SDK is known not to escape it.
 */
static struct str unescape_signs(struct port_call *c, struct str text)
{
    struct str agent = c->headers.agent;
    bool escapes_percent = !str_starts(agent, STR_LIT("mq-")) || str_starts(agent, STR_LIT("mq-php"));
    struct buf out = {0};
    uint8_t byte;
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] == '%' && (i + 2 >= text.len || !str_unhex(str_make(text.ptr + i + 1, 2), &byte)))
            escapes_percent = false;
    for (size_t i = 0; i < text.len; i++) {
        bool is_escape = text.ptr[i] == '%' && i + 2 < text.len && str_unhex(str_make(text.ptr + i + 1, 2), &byte);
        is_escape = is_escape && (byte == '|' || (byte == '%' && escapes_percent));
        buf_add_byte(&out, is_escape ? byte : (uint8_t)text.ptr[i]);
        i += is_escape ? 2 : 0;
    }
    return buf_keep(&out, &c->arena);
}

/* JSON clients may escape any character, but "%DLQ%cafe" must stay: so that is decoded only if the result is a legal name. */
static struct str name_of(struct port_call *c, struct str text)
{
    if (str_find(text, STR_LIT("%")) < 0)
        return text;
    struct str decoded = c->dialect == &json_dialect ? http_unescape(&c->arena, text) : STR_NULL;
    return decoded.len && !name_has_others(decoded) ? decoded : unescape_signs(c, text);
}

void call_add_unescaped_target(struct port_call *c, bool also_query, struct buf *out)
{
    struct str rest = c->request.query, one;
    buf_add_str(out, unescape_signs(c, c->request.path));
    for (uint8_t before = '?'; str_split(&rest, '&', &one); before = '&') {
        buf_add_byte(out, before);
        buf_add_str(out, also_query && !str_starts(one, STR_LIT("tag=")) ? unescape_signs(c, one) : one);
    }
}

/* ---- parameters ---- */

struct query {
    struct port_call *call;
    struct str name, value; /* of the current parameter */
    struct str space;
    struct buf tags;
    bool wants_all_tags;
    struct http_property given[PARAMETERS_MAX]; /* those with a single value */
};

static bool read_number(struct query *q, int64_t least, int64_t most, int64_t *out)
{
    return (str_to_i64(q->value, out) && *out >= least && *out <= most) ||
           call_fail(q->call, FAILED_ARGUMENT, "%.*s has to be a whole number from %lld to %lld", STR_ARG(q->name),
                     (long long)least, (long long)most);
}

/* Python's libraries write True, and PHP writes 1. */
static bool read_truth(struct query *q, bool *out)
{
    *out = str_ieq(q->value, STR_LIT("true")) || str_eqz(q->value, "1");
    return *out || str_ieq(q->value, STR_LIT("false")) || str_eqz(q->value, "0") ||
           call_fail(q->call, FAILED_ARGUMENT, "%.*s has to be true or false", STR_ARG(q->name));
}

static bool read_time(struct query *q)
{
    int64_t value;
    return message_set_time(q->call, &q->call->plain, str_to_i64(q->value, &value) ? value : -1,
                            str_eqz(q->name, "delay"));
}

static void add_tags(struct query *q, struct str tags)
{
    buf_add(&q->tags, "||", q->tags.len && tags.len ? 2 : 0);
    buf_add_str(&q->tags, tags);
}

/* The group skips for good what no tag names, so each way to write a list has to work or be refused. "a,b" may be a list
 * or one tag, and stands for both. */
static bool read_tags(struct query *q)
{
    struct str text = str_trim(q->value), one;
    q->wants_all_tags |= str_eqz(text, "*");
    add_tags(q, text);
    while (text.len) {
        ptrdiff_t end = str_find(text, STR_LIT("||"));
        struct str tag = end < 0 ? text : str_make(text.ptr, (size_t)end);
        text = str_skip(text, end < 0 ? text.len : tag.len + 2);
        if (str_find(tag, STR_LIT("|")) >= 0)
            return call_fail(q->call, FAILED_ARGUMENT, "a tag cannot contain '|': write tag=a&tag=b, or tag=a||b");
        if (str_find(tag, STR_LIT(",")) >= 0)
            while (str_item(&tag, ',', &one))
                add_tags(q, one);
    }
    return true;
}

static bool read_single(struct query *q)
{
    struct port_call *c = q->call;
    struct str name = q->name;
    if (str_eqz(name, "max") || str_eqz(name, "numOfMessages"))
        return read_number(q, 1, HTTP_RECEIVE_MAX, &c->max);
    if (str_eqz(name, "wait") || str_eqz(name, "waitseconds"))
        return read_number(q, 0, WAIT_MAX_S, &c->wait_s);
    if (str_eqz(name, "invisible"))
        return read_number(q, c->route->action == HTTP_RECEIVE, INVISIBLE_MAX_S, &c->invisible_s);
    if (str_eqz(name, "order") || str_eqz(name, "suspend"))
        return read_truth(q, str_eqz(name, "order") ? &c->order : &c->suspend);
    if (str_eqz(name, "trans"))
        return (c->order = str_eqz(q->value, "order")) ||
               call_fail(c, FAILED_ARGUMENT, "there are no transactions over HTTP: trans can only be order");
    if (str_eqz(name, "delay") || str_eqz(name, "deliverAt"))
        return read_time(q);
    if (str_eqz(name, "tag") || str_eqz(name, "shardingKey"))
        *(str_eqz(name, "tag") ? &c->plain.tag : &c->plain.sharding_key) = q->value;
    else
        *(str_eqz(name, "ns") ? &q->space : &c->group) = q->value;
    return true;
}

static bool read_parameter(struct query *q, struct str sent)
{
    struct port_call *c = q->call;
    struct http_property *given = q->given;
    if (!str_has_item(str_from(c->route->parameters), ' ', q->name))
        return call_fail(c, FAILED_ARGUMENT, "unknown parameter '%.*s'; this request has: %s", STR_ARG(q->name),
                         c->route->parameters);
    bool is_name = str_eqz(q->name, "ns") || str_eqz(q->name, "consumer");
    q->value = is_name ? name_of(c, sent) : http_unescape(&c->arena, sent);
    if (str_is_null(q->value))
        return call_lacks_memory(c);
    if (str_eqz(q->name, "tag") && c->route->action == HTTP_RECEIVE)
        return read_tags(q);
    if (str_eqz(q->name, "key"))
        return message_add_key(c, q->value);
    while (given->name.len && !str_eq(given->name, q->name))
        given++;
    assert(given < q->given + PARAMETERS_MAX - 1); /* no route has more names */
    bool is_repeated = given->name.len > 0;
    given->name = q->name;
    return message_set(c, q->name, &given->value, q->value) && (is_repeated || read_single(q));
}

static bool read_query(struct port_call *c, struct str *space)
{
    struct query q = {.call = c};
    struct str rest = c->request.query, sent;
    c->max = 1;
    c->invisible_s = -1;
    while (!c->failure.kind && str_item(&rest, '&', &sent)) {
        (void)str_split(&sent, '=', &q.name);
        (void)read_parameter(&q, str_is_null(sent) ? STR_LIT("") : sent);
    }
    *space = q.space;
    bool filters = !q.wants_all_tags && (q.tags.len || !buf_ok(&q.tags));
    if (filters && str_is_null(c->tags = buf_keep(&q.tags, &c->arena)))
        call_lacks_memory(c);
    buf_free(&q.tags);
    return !c->failure.kind;
}

bool call_read_target(struct port_call *c)
{
    struct str topic = STR_NULL, space;
    struct refusal no;
    if (!find_route(c, &topic))
        return false;
    enum http_action action = c->route->action;
    if (is_probe(action))
        return true;
    if (!check_browser(c) || !read_query(c, &space))
        return false;
    if (action != HTTP_SEND && str_is_null(c->group))
        return call_fail(c, FAILED_ARGUMENT, "name the consumer group: ?consumer=GROUP");
    if (action == HTTP_CHANGE && c->invisible_s < 0)
        return call_fail(c, FAILED_ARGUMENT, "say when the messages are delivered again: &invisible=SECONDS");
    if (c->invisible_s < 0)
        c->invisible_s = c->order ? c->dialect->ordered_invisible_s : c->dialect->invisible_s;
    else if (!check_invisible_ms(c->face->backend, c->invisible_s * 1000, 0, &no))
        return call_faulty(c, &no);
    if (str_is_null(topic = name_of(c, topic)))
        return call_lacks_memory(c);
    if (!check_topic_name(c->face->backend, space, topic, &no) ||
        (action != HTTP_SEND && !check_group_name(space, c->group, &no)))
        return call_faulty(c, &no);
    c->topic = name_in_space(&c->arena, space, topic);
    c->group = name_in_space(&c->arena, space, c->group);
    return true;
}
