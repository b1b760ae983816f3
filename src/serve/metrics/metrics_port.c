
#include "base/codec/base64.h"
#include "broker/broker_conf.h"
#include "broker/metrics/metrics.h"
#include "net/trusted.h"
#include "serve/metrics/metrics_source.h"
#include "wire/http/server.h"

#include <errno.h>
#include <stdlib.h>

struct metrics_port {
    struct metrics_page page;
    const struct broker_conf *conf;
    bool open; /* anyone may see everything */
    struct trusted trusted, allowed;
    struct http_server *server;
    struct net_listener *listener;
};

static bool needs_no_user(const struct metrics_port *p, const struct http_request *r)
{
    return p->open || trusted_has(&p->trusted, &r->from) || trusted_lists(&p->allowed, &r->from);
}

/* Reads name and secret of HTTP's basic authentication; they point into `text`. */
static bool read_user(const struct http_request *r, struct buf *text, struct metrics_reader *out)
{
    struct str given = http_header(r, "authorization");
    if (!str_ieq(str_word(&given), STR_LIT("Basic")) || !base64_decode(text, str_trim(given)) || text->len == 0)
        return false;
    out->secret = buf_str(text);
    return str_split(&out->secret, ':', &out->name) && out->name.len && out->secret.len;
}

/* The brokers of the page check name and secret. */
static bool admit(void *port, const struct http_request *r, struct http_answer *out)
{
    struct buf text = {0};
    bool admitted = needs_no_user(port, r) || read_user(r, &text, &(struct metrics_reader){0});
    buf_free(&text);
    if (!admitted)
        http_refuse(
            out, 401,
            "this server has users: give a name and secret (basic_auth), or add this address to metricsAllowedAddresses");
    return admitted;
}

static void answer(void *port, const struct http_request *r, struct http_answer *out)
{
    const struct metrics_port *p = port;
    struct metrics_reader reader = {.from = &r->from};
    struct buf text = {0};
    if (!needs_no_user(p, r) && !read_user(r, &text, &reader))
        http_refuse(out, 503, "out of memory");
    else if (str_eqz(r->path, "/metrics"))
        metrics_answer(&p->page, &reader, out);
    else if (metrics_source_is_role(p->page.sources[0]))
        http_refuse(out, 404, "this process has no broker: ask the metrics port of a broker");
    else
        metrics_targets_answer(p->page.sources[0], p->conf, &reader, out);
    buf_free(&text);
}

static const struct http_row rows[] = {{.path = "/metrics", .fn = answer}, {.path = "/targets", .fn = answer}};

static int read_readers(struct metrics_port *p, const struct broker_conf *conf, struct err *err)
{
    p->open = !conf->authenticationEnabled && !conf->aclEnable;
    return trusted_read(&p->trusted, "trustedAddresses", conf->trustedAddresses, err) ||
                   trusted_read(&p->allowed, "metricsAllowedAddresses", conf->metricsAllowedAddresses, err)
               ? -1
               : 0;
}

int metrics_port_open(struct metrics_port **out, const struct broker_conf *conf, struct net_pool *pool,
                      struct metrics_source *source, const char *listen_host, struct err *err)
{
    struct str host = str_from(conf->metricsPromExporterHost);
    *out = NULL;
    if (!metrics_go_to(METRICS_PROM, conf->metricsExporterType))
        return 0;
    struct metrics_port *p = calloc(1, sizeof *p);
    if (p == NULL)
        return err_set(err, ENOMEM, "out of memory for the metrics port");
    p->conf = conf;
    p->page = (struct metrics_page){{source}, 1};
    if (read_readers(p, conf, err) == 0)
        p->server = http_server_new(
            &(struct http_server_conf){.role = p, .rows = rows, .count = sizeof rows / sizeof rows[0], .admit = admit},
            err);
    if (p->server &&
        net_listen(&p->listener, pool, str_blank(host) ? str_from(listen_host) : host,
                   (uint16_t)conf->metricsPromExporterPort, http_server_protocol(p->server), p->server, err) == 0) {
        *out = p;
        return 0;
    }
    metrics_port_free(p);
    return -1;
}

void metrics_port_stop(struct metrics_port *p)
{
    if (p)
        net_listener_stop(p->listener);
}

void metrics_port_free(struct metrics_port *p)
{
    if (p == NULL)
        return;
    if (p->listener)
        net_listener_free(p->listener);
    http_server_free(p->server);
    trusted_free(&p->trusted);
    trusted_free(&p->allowed);
    free(p);
}
