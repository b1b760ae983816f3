/*
 * How a request is answered:
 *
 *   1. on_data reads a request and finds its row. The connection is paused, as it has one request at a time.
 *   2. A worker runs the handler with a copy of the request.
 *   3. The loop writes the answer, a large one in pieces, and the connection continues. Answers that are too large for
 *      memory leave while the handler still writes them (parts.c).
 *
 * A request that is malformed, has no row or is not allowed gets an error directly from the loop. If too many requests
 * wait for a worker, the answer is 503. If the client has disconnected, the answer is dropped.
 */
#include "wire/http/server_int.h"

#include "base/codec/inflate.h"
#include "base/json/json.h"
#include "base/list.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    WORKERS = 8, /* enough for pages and monitoring while some workers wait for servers that do not answer */
    WAITING_MAX = 64,
    IDLE_MS = 60000,
    UNPACKED_MAX = 16 << 20,
};

struct http_server {
    struct http_server_conf conf;
    struct workers *workers;
    struct net_protocol protocol;
};

/* ---- answers ---- */

const char *http_reason(int status)
{
    static const struct {
        int status;
        const char *text;
    } reasons[] = {{200, "OK"},
                   {201, "Created"},
                   {204, "No Content"},
                   {400, "Bad Request"},
                   {401, "Unauthorized"},
                   {403, "Forbidden"},
                   {404, "Not Found"},
                   {405, "Method Not Allowed"},
                   {409, "Conflict"},
                   {410, "Gone"},
                   {413, "Content Too Large"},
                   {415, "Unsupported Media Type"},
                   {429, "Too Many Requests"},
                   {431, "Request Header Fields Too Large"},
                   {502, "Bad Gateway"},
                   {503, "Service Unavailable"},
                   {505, "HTTP Version Not Supported"}};
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        if (reasons[i].status == status)
            return reasons[i].text;
    return "Error";
}

/* Security headers: pages run only their own scripts, and cannot be framed. */
#define SAFETY                                                                                                         \
    "X-Content-Type-Options: nosniff\r\nReferrer-Policy: no-referrer\r\n"                                              \
    "Content-Security-Policy: default-src 'self'; img-src 'self' data:; frame-ancestors 'none'; base-uri 'none'\r\n"

void http_write_head(struct buf *out, const struct http_answer *a, ptrdiff_t length, bool keep_alive)
{
    char size[64] = "";
    if (length >= 0)
        snprintf(size, sizeof size, "Content-Length: %td\r\n", length);
    else if (length == HTTP_CHUNKS)
        snprintf(size, sizeof size, "Transfer-Encoding: chunked\r\n");
    buf_printf(out, "HTTP/1.1 %d %s\r\nContent-Type: %s\r\n%s" SAFETY "Cache-Control: %s\r\n%s%s%s%s%s%s", a->status,
               http_reason(a->status), a->type, size, a->lasting ? "max-age=31536000, immutable" : "no-store",
               a->gzip ? "Content-Encoding: gzip\r\n" : "",
               a->status != 405 ? ""
               : a->wants_post  ? "Allow: POST\r\n"
                                : "Allow: GET, HEAD\r\n",
               *a->cookie ? "Set-Cookie: " : "", a->cookie, *a->cookie ? "\r\n" : "",
               keep_alive ? "" : "Connection: close\r\n");
    if (*a->file)
        buf_printf(out, "Content-Disposition: attachment; filename=\"%s\"\r\n", a->file);
    buf_add_lit(out, "\r\n");
}

void http_as_file(struct http_answer *out, struct str name)
{
    size_t n = name.len < sizeof out->file ? name.len : sizeof out->file - 1;
    out->type = "application/octet-stream";
    strcpy(out->file, "_");
    name = str_skip(name, name.len - n); /* its end has the extension */
    for (size_t i = 0; i < n; i++) {
        char c = name.ptr[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     (i > 0 && (c == '.' || c == '-'));
        out->file[i] = plain ? c : '_';
        out->file[i + 1] = '\0';
    }
}

void http_close_sent(void *conn)
{
    net_conn_close(conn, "the client wanted one answer");
}

/* Closes the connection after the answer for clients that need that to recognise its end. */
static void end_output(struct net_conn *c, const struct http_request *r)
{
    if (r && r->reads_to_end)
        net_conn_when_sent(c, http_close_sent, c);
}

static void write_text(struct net_conn *c, struct http_answer *a, const char *text, const struct http_request *r)
{
    a->type = "text/plain; charset=utf-8";
    buf_printf(&a->body, "%s\n", text);
    http_write_head(net_conn_out(c), a, (ptrdiff_t)a->body.len, r && r->keep_alive);
    if (r == NULL || !str_eqz(r->method, "HEAD"))
        buf_add_str(net_conn_out(c), buf_str(&a->body));
    net_conn_written(c);
    end_output(c, r);
    buf_free(&a->body);
}

static void write_error(struct net_conn *c, int status, const char *text, const struct http_request *r)
{
    write_text(c, &(struct http_answer){.status = status}, text, r);
}

void http_refuse(struct http_answer *out, int status, const char *text)
{
    buf_clear(&out->body);
    out->status = status;
    out->type = "application/json";
    struct jw w = jw_to(&out->body);
    jw_begin_object(&w);
    jw_kstr(&w, "error", str_from(text));
    jw_end_object(&w);
}

/* ---- workers ---- */

static void free_job(struct http_job *j)
{
    buf_free(&j->answer.body);
    free(j);
}

static void run_free(struct work *w)
{
    free_job(LIST_ENTRY(w, struct http_job, work));
}

/* Frees a job. On a loop, freeing a large answer takes too long, so a worker does it. */
static void end_job(struct http_job *j)
{
    bool large = j->answer.body.cap > HTTP_PIECE && net_loop_current();
    j->work.run = run_free;
    if (!large || !workers_add(j->server->workers, &j->work))
        free_job(j);
}

/* Returns the connection of a request; NULL if it is closed. */
static struct net_conn *asker(const struct http_job *j)
{
    return net_loop_current() ? net_ref_get(j->from) : NULL;
}

static void write_piece(struct net_loop *loop, struct net_task *t);

static void piece_sent(void *arg)
{
    struct http_job *j = arg;
    j->task.fn = write_piece;
    net_loop_post(j->from.loop, &j->task);
}

static void write_piece(struct net_loop *loop, struct net_task *t)
{
    struct http_job *j = LIST_ENTRY(t, struct http_job, task);
    struct net_conn *c = asker(j);
    struct str rest = str_skip(buf_str(&j->answer.body), j->written);
    size_t n = rest.len < HTTP_PIECE ? rest.len : HTTP_PIECE;
    if (c) {
        buf_add(net_conn_out(c), rest.ptr, n);
        j->written += n;
        if (n < rest.len) {
            net_conn_when_sent(c, piece_sent, j);
            return;
        }
        net_conn_written(c);
        end_output(c, &j->request);
        net_conn_resume(c);
    }
    end_job(j);
}

static void give_back(struct net_loop *loop, struct net_task *t)
{
    struct http_job *j = LIST_ENTRY(t, struct http_job, task);
    struct net_conn *c = asker(j);
    if (!buf_ok(&j->answer.body)) {
        buf_free(&j->answer.body);
        j->answer = (struct http_answer){.status = 503, .type = "text/plain; charset=utf-8"};
        buf_add_lit(&j->answer.body, "out of memory\n");
    }
    if (c)
        http_write_head(net_conn_out(c), &j->answer, (ptrdiff_t)j->answer.body.len, j->request.keep_alive);
    if (j->head)
        j->written = j->answer.body.len;
    write_piece(loop, t);
}

static void unpack(struct http_answer *a)
{
    struct buf plain = {0};
    (void)inflate_gzip(buf_str(&a->body), UNPACKED_MAX, &plain);
    buf_free(&a->body);
    a->body = plain;
    a->gzip = false;
}

static void run_job(struct work *w)
{
    struct http_job *j = LIST_ENTRY(w, struct http_job, work);
    const struct http_server_conf *conf = &j->server->conf;
    http_body_join(&j->request);
    if (j->row->open || conf->admit(conf->role, &j->request, &j->answer))
        j->row->fn(conf->role, &j->request, &j->answer);
    if (j->parts) {
        http_end_parts(j);
        return;
    }
    if (j->answer.gzip && !http_header_lists(&j->request, "accept-encoding", "gzip"))
        unpack(&j->answer);
    j->task.fn = give_back;
    net_loop_post(j->from.loop, &j->task);
}

static void start(struct http_server *s, struct net_conn *c, const struct http_row *row, const struct http_request *r,
                  struct str bytes)
{
    struct http_job *j = calloc(1, sizeof *j + bytes.len);
    if (j) {
        j->request = http_request_copy(r, bytes, j->bytes);
        j->request.arg = row->arg;
        j->request.from = *net_conn_peer(c);
        j->request.encrypted = net_conn_is_encrypted(c);
        j->work.run = run_job;
        j->server = s;
        j->from = net_conn_ref(c);
        j->row = row;
        j->answer = (struct http_answer){.status = 200, .type = "text/plain; charset=utf-8", .job = j};
        j->head = str_eqz(j->request.method, "HEAD");
        if (workers_add(s->workers, &j->work)) {
            net_conn_pause(c);
            return;
        }
        free_job(j);
    }
    write_error(c, 503, "too many requests wait: try again later", NULL);
}

/* ---- connections ---- */

/* Returns whether the browser runs on this machine, and uses a name for it that no DNS server can redirect. */
static bool is_for_us(struct net_conn *c, const struct http_request *r)
{
    struct str host = http_header(r, "host"), name = host;
    int32_t port;
    if (!net_address_split(host, &name, &port))
        name = host;
    bool numbers = name.len > 0;
    for (size_t i = 0; i < name.len; i++)
        numbers = numbers && strchr("0123456789abcdefABCDEF.:[]", name.ptr[i]) && name.ptr[i];
    bool address = numbers && (memchr(name.ptr, ':', name.len) || name.ptr[name.len - 1] <= '9');
    return net_address_is_loopback(net_conn_peer(c)) && (address || str_ieq(name, STR_LIT("localhost"))) &&
           !str_ieq(http_header(r, "sec-fetch-site"), STR_LIT("cross-site"));
}

/* Returns whether the row accepts this method and content type. If not, answers with the reason. */
static bool may_ask(struct net_conn *c, const struct http_row *row, const struct http_request *r)
{
    bool post = str_eqz(r->method, "POST"), reads = str_eqz(r->method, "GET") || str_eqz(r->method, "HEAD");
    struct str type = http_header(r, "content-type"), first;
    if (row->changes ? !post : !reads) {
        write_text(c, &(struct http_answer){.status = 405, .wants_post = row->changes},
                   row->changes ? "this changes something: use POST" : "only GET and HEAD are served here", r);
        return false;
    }
    if (!row->changes || (str_split(&type, ';', &first) && str_ieq(str_trim(first), STR_LIT("application/json"))))
        return true;
    write_error(c, 415, "send JSON, with the header \"Content-Type: application/json\"", r);
    return false;
}

static const struct http_row *row_of(const struct http_server *s, struct str path)
{
    for (size_t i = 0; i < s->conf.count; i++)
        if (str_eqz(path, s->conf.rows[i].path))
            return &s->conf.rows[i];
    return NULL;
}

static void take_request(struct http_server *s, struct net_conn *c, const struct http_request *r, struct str bytes)
{
    const struct http_row *row = row_of(s, r->path);
    if (s->conf.this_machine_only && !(row && row->from_anywhere) && !is_for_us(c, r)) {
        write_error(
            c, 403,
            "this is served to browsers on this machine only, at http://localhost and its port; from elsewhere use a "
            "tunnel (ssh -L 8080:localhost:8080 SERVER), start the server with --console-secret-file FILE, or turn on users",
            r);
        return;
    }
    if (row) {
        if (may_ask(c, row, r))
            start(s, c, row, r, bytes);
        return;
    }
    write_error(c, 404, "there is no such page here", r);
}

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    struct http_server *s = net_conn_user(c);
    const struct http_conn *h = http_conn_of(c);
    struct http_request r;
    const char *why;
    int status;
    if (h == NULL)
        return -1;
    if (h->is_ending)
        return (ptrdiff_t)len;
    ptrdiff_t used = http_conn_read(c, str_make(data, len), s->conf.body_max, &r, &status, &why);
    if (used == 0)
        return 0;
    if (used > 0)
        take_request(s, c, &r, str_make(data, (size_t)used));
    else
        write_error(c, status, why, NULL);
    return (ptrdiff_t)len;
}

/* ---- creating and freeing ---- */

struct http_server *http_server_new(const struct http_server_conf *conf, struct err *err)
{
    if (conf->admit == NULL) {
        err_fill(err, EINVAL, "an HTTP port has no admission function");
        return NULL;
    }
    struct http_server *s = calloc(1, sizeof *s);
    if (s == NULL) {
        err_set(err, ENOMEM, "out of memory for an HTTP port");
        return NULL;
    }
    *s = (struct http_server){
        *conf,
        .protocol = {.data = on_data, .closed = http_conn_closed, .idle_timeout_ms = IDLE_MS, .speaks = "http/1.1"}};
    s->workers = workers_new("http", WORKERS, WAITING_MAX, err);
    if (s->workers)
        return s;
    http_server_free(s);
    return NULL;
}

const struct net_protocol *http_server_protocol(const struct http_server *s)
{
    return &s->protocol;
}

void http_server_free(struct http_server *s)
{
    if (s == NULL)
        return;
    workers_free(s->workers);
    free(s);
}
