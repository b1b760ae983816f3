/* A request to the HTTP port: target, credentials and body in both dialects. Whatever it is, the response is well-formed. */
#include "base/json/json.h"
#include "base/need.h"
#include "broker/broker_conf.h"
#include "serve/http/face_int.h"
#include "store/store_conf.h"
#include "unit/fuzz/must.h"
#include "wire/http/xml.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct http_face *face(void)
{
    static struct store_conf limits;
    static struct broker_conf conf;
    static struct net_pool pool;
    static struct http_face f;
    struct err err;
    if (f.backend == NULL) {
        must(conf_defaults(&store_conf_table, &limits, &err) == 0 &&
             conf_defaults(&broker_conf_table, &conf, &err) == 0);
        must(net_pool_init(&pool, 1, &err) == 0);
        f.backend = need(backend_of_proxy(&pool, "", &limits, &conf, &err));
    }
    return &f;
}

static void read_all(struct port_call *c)
{
    call_read_headers(c);
    (void)call_login_name(c);
    call_add_unescaped_target(c, true, &c->out);
    buf_clear(&c->out);
    if (call_read_target(c))
        http_body_read(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct port_call *c = need(calloc(1, sizeof *c));
    struct xml_element parts[4];
    const char *why;
    size_t n;
    int status;
    c->face = face();
    /* All after the headers is the body, so that a change of it needs no other Content-Length. */
    ptrdiff_t used = http_request_read(str_make(data, size), 0, &(struct http_progress){0}, &c->request, &status, &why);
    if (used > 0) {
        c->request.body = str_skip(str_make(data, size), (size_t)used);
        c->request.is_chunked = false;
        read_all(c);
        must(c->failure.kind || c->route->action == HTTP_RECEIVE || c->route->action == HTTP_HEALTH ||
             (c->count > 0 && c->count <= HTTP_ITEMS_MAX));
        c->count = c->failure.kind ? 0 : c->count;
        bool failed = c->failure.kind;
        c->dialect->write_response(c);
        if (c->dialect == &json_dialect)
            must(c->out.len == 0 || json_parse(&c->arena, buf_str(&c->out), NULL));
        else if (failed)
            must(xml_read(&c->arena, buf_str(&c->out), "Error", parts, 4, &n) == NULL && n == 4);
    }
    call_free(c);
    return 0;
}
