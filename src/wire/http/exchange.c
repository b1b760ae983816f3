#include "wire/http/exchange.h"

#include "net/limits/limit_rates.h"
#include "wire/http/server_int.h"

/* States of a connection other than idle. After its last request, data is ignored. */
static char serving, serving_last;

struct net_conn *http_client_of(const struct http_exchange *x)
{
    return net_loop_current() ? net_ref_get(x->conn) : NULL;
}

void http_respond(const struct http_exchange *x, int status, struct str headers, struct str body)
{
    struct net_conn *c = http_client_of(x);
    if (c == NULL)
        return;
    struct buf *out = net_conn_out(c);
    bool is_last = *net_conn_state(c) == &serving_last;
    buf_add_lit(out, "HTTP/1.1 ");
    buf_add_i64(out, status);
    buf_add_byte(out, ' ');
    buf_add_str(out, str_from(http_reason(status)));
    if (status != 204) {
        buf_add_lit(out, "\r\nContent-Length: ");
        buf_add_i64(out, (int64_t)body.len);
    }
    buf_add_str(out, is_last ? STR_LIT("\r\nConnection: close\r\n") : STR_LIT("\r\nConnection: keep-alive\r\n"));
    buf_add_str(out, headers);
    buf_add_lit(out, "\r\n");
    if (!x->is_head)
        buf_add_str(out, body);
    net_conn_written(c);
    /* Otherwise the client closes: it may still be sending, and would get a reset in place of the response. */
    if (x->reads_to_end)
        net_conn_when_sent(c, http_close_sent, c);
    if (!is_last)
        *net_conn_state(c) = NULL;
}

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    struct http_service *s = net_conn_user(c);
    struct str bytes = str_make(data, len);
    struct http_request r = {0};
    const char *why;
    int status;
    if (*net_conn_state(c)) {
        *net_conn_state(c) = &serving_last;
        return (ptrdiff_t)len;
    }
    ptrdiff_t used = http_request_read(bytes, s->body_max, &r, &status, &why);
    if (used == 0) {
        *want = r.size;
        if (r.expects) {
            buf_add_lit(net_conn_out(c), "HTTP/1.1 100 Continue\r\n\r\n");
            net_conn_written(c);
        }
        return 0;
    }
    const struct http_exchange x = {net_conn_ref(c), str_eqz(r.method, "HEAD"), r.reads_to_end};
    *net_conn_state(c) = r.keep_alive && (size_t)used == len ? &serving : &serving_last;
    quota_count_request(c);
    if (used < 0)
        s->refuse(s, &x, status, why, bytes);
    else
        s->serve(s, &x, &r, str_make(data, (size_t)used));
    return (ptrdiff_t)len;
}

static void on_closed(struct net_conn *c, const char *why)
{
}

struct net_protocol http_exchange_protocol(void)
{
    return (struct net_protocol){.data = on_data, .closed = on_closed, .speaks = "http/1.1"};
}
