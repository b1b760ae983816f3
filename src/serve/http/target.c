/* Reads the headers, the path and the query of a request. */
#include "serve/http/face_int.h"

enum { WAIT_MAX_S = 30, INVISIBLE_MAX_S = INT32_MAX };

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
                  {STR_LIT("sec-fetch-site"), &h->fetch_site}};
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
               "acknowledge with DELETE /topics/TOPIC/messages?consumer=GROUP");
}

static bool read_number(struct port_call *c, struct str name, struct str value, int64_t least, int64_t most,
                        int64_t *out)
{
    return (str_to_i64(value, out) && *out >= least && *out <= most) ||
           call_fail(c, FAILED_ARGUMENT, "%.*s has to be a whole number from %lld to %lld", STR_ARG(name),
                     (long long)least, (long long)most);
}

static bool read_truth(struct port_call *c, struct str name, struct str value, bool *out)
{
    return (*out = str_eqz(value, "true")) || str_eqz(value, "false") ||
           call_fail(c, FAILED_ARGUMENT, "%.*s has to be true or false", STR_ARG(name));
}

static bool read_parameter(struct port_call *c, struct str name, struct str value, struct str *space)
{
    if (!str_has_item(str_from(c->route->parameters), ' ', name))
        return call_fail(c, FAILED_ARGUMENT, "unknown parameter '%.*s'; this request has: %s", STR_ARG(name),
                         c->route->parameters);
    if (str_is_null(value))
        return call_lacks_memory(c);
    if (str_eqz(name, "max") || str_eqz(name, "numOfMessages"))
        return read_number(c, name, value, 1, HTTP_RECEIVE_MAX, &c->max);
    if (str_eqz(name, "wait") || str_eqz(name, "waitseconds"))
        return read_number(c, name, value, 0, WAIT_MAX_S, &c->wait_s);
    if (str_eqz(name, "invisible"))
        return read_number(c, name, value, c->route->action == HTTP_RECEIVE, INVISIBLE_MAX_S, &c->invisible_s);
    if (str_eqz(name, "order") || str_eqz(name, "suspend"))
        return read_truth(c, name, value, str_eqz(name, "order") ? &c->order : &c->suspend);
    if (str_eqz(name, "trans"))
        return (c->order = str_eqz(value, "order")) ||
               call_fail(c, FAILED_ARGUMENT, "there are no transactions over HTTP: trans can only be order");
    *(str_eqz(name, "ns") ? space : str_eqz(name, "tag") ? &c->tags : &c->group) = value;
    return true;
}

/* SDKs do not escape names, and "%DLQ%cafe" must not be decoded: so that is done only if the result is a legal name. */
static struct str name_of(struct port_call *c, struct str text)
{
    struct str decoded = text.len && memchr(text.ptr, '%', text.len) ? http_unescape(&c->arena, text) : STR_NULL;
    return decoded.len && c->dialect == &json_dialect && !name_has_others(decoded) ? decoded : text;
}

bool call_read_target(struct port_call *c)
{
    struct str topic, space = STR_NULL, rest = c->request.query, value, name;
    struct refusal no;
    if (!find_route(c, &topic) || !check_browser(c))
        return false;
    c->max = 1;
    c->invisible_s = -1;
    while (str_item(&rest, '&', &value)) {
        (void)str_split(&value, '=', &name);
        value = str_is_null(value) ? STR_LIT("") : value;
        if (!read_parameter(c, name, str_eqz(name, "tag") ? http_unescape(&c->arena, value) : name_of(c, value),
                            &space))
            return false;
    }
    enum http_action action = c->route->action;
    if (action != HTTP_SEND && str_is_null(c->group))
        return call_fail(c, FAILED_ARGUMENT, "name the consumer group: ?consumer=GROUP");
    struct str body = str_trim(c->request.body); /* libraries write "nothing" in several ways */
    if (action == HTTP_RECEIVE && c->dialect == &json_dialect && body.len &&
        !str_has_item(STR_LIT("{} [] null \"\""), ' ', body))
        return call_fail(c, FAILED_ARGUMENT, "a receive has no body: its parameters belong in the URL, as in &max=16");
    if (action == HTTP_CHANGE && c->invisible_s < 0)
        return call_fail(c, FAILED_ARGUMENT, "say when the messages are delivered again: &invisible=SECONDS");
    if (c->invisible_s < 0)
        c->invisible_s = c->order ? c->dialect->ordered_invisible_s : c->dialect->invisible_s;
    else if (!check_invisible_ms(c->face->backend, c->invisible_s * 1000, 0, &no))
        return call_faulty(c, &no);
    topic = name_of(c, topic);
    if (!check_topic_name(c->face->backend, space, topic, &no) ||
        (action != HTTP_SEND && !check_group_name(space, c->group, &no)))
        return call_faulty(c, &no);
    c->topic = name_in_space(&c->arena, space, topic);
    c->group = name_in_space(&c->arena, space, c->group);
    return true;
}
