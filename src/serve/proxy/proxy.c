/*
 * A proxy is a backend without a broker, behind the gRPC port, that for HTTP and one for Remoting clients. If the default
 * port for those is in use, the proxy starts without it and logs a warning.
 */
#include "serve/proxy/proxy.h"

#include "base/log.h"
#include "serve/backend/backend.h"
#include "serve/grpc/grpc_face.h"
#include "serve/http/http_face.h"
#include "serve/remoting/proxy/remoting_port.h"

#include <errno.h>
#include <stdlib.h>

struct proxy {
    struct net_pool pool;
    struct backend *backend;
    struct grpc_face *face;
    struct http_face *http;              /* NULL: off */
    struct remoting_port *remoting_port; /* NULL: disabled, or the port is in use */
};

static int open_remoting(struct proxy *p, const struct proxy_options *o, struct err *err)
{
    if (o->remoting_port < 0 ||
        remoting_port_open(&p->remoting_port, p->backend->metadata, &p->pool, o->listen_host,
                           (uint16_t)o->remoting_port, o->host, grpc_face_service(p->face), err) == 0)
        return 0;
    if (o->needs_remoting)
        return -1;
    LOG(LOG_WARN, "proxy", "the port for Remoting clients cannot be opened: %s; set another one by remotingListenPort",
        err->text);
    return 0;
}

int proxy_open(struct proxy **out, const struct proxy_options *o, struct err *err)
{
    struct proxy *p = calloc(1, sizeof *p);
    if (p == NULL)
        return err_set(err, ENOMEM, "out of memory for the proxy");
    if (net_pool_init(&p->pool, o->loops, err)) {
        free(p);
        return -1;
    }
    if ((p->backend = backend_of_proxy(&p->pool, o->namesrv, o->limits, o->conf, err)) &&
        grpc_face_open(&p->face, p->backend, o->balancers, o->port < 0 ? NULL : o->listen_host, (uint16_t)o->port,
                       err) == 0 &&
        (!o->serves_http || http_face_open(&p->http, p->backend, o->listen_host, err) == 0) &&
        open_remoting(p, o, err) == 0 && net_pool_start(&p->pool, err) == 0) {
        *out = p;
        return 0;
    }
    proxy_close(p);
    return -1;
}

uint16_t proxy_port(const struct proxy *p)
{
    return grpc_face_port(p->face);
}

uint16_t proxy_remoting_port(const struct proxy *p)
{
    return p->remoting_port ? remoting_port_number(p->remoting_port) : 0;
}

uint16_t proxy_http_port(const struct proxy *p)
{
    return http_face_port(p->http);
}

void proxy_close(struct proxy *p)
{
    if (p == NULL)
        return;
    grpc_face_drain(p->face);
    http_face_drain(p->http);
    remoting_port_drain(p->remoting_port);
    net_pool_stop(&p->pool);
    backend_close(p->backend);
    grpc_face_close(p->face);
    http_face_close(p->http);
    net_pool_run_posted(&p->pool);
    remoting_port_close(p->remoting_port);
    grpc_face_free(p->face);
    http_face_free(p->http);
    net_pool_free(&p->pool);
    backend_free(p->backend);
    free(p);
}
