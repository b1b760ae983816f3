/* Connects to a broker's internal or advertised address, by the rules of wire/remoting/internal_address.h. */
#include "client/sync_client_int.h"

#include "client/broker_port.h"
#include "client/route.h"
#include "net/lookup.h"
#include "os/clock.h"
#include "wire/remoting/internal_address.h"

#include <errno.h>
#include <stdio.h>

static int64_t halfway_to(int64_t deadline_ms)
{
    return (clock_mono_ms() + deadline_ms) / 2;
}

int sync_open_briefly(struct net_stream *s, const char *to, const char *address, enum net_stream_kind kind,
                      int64_t deadline_ms, struct err *err)
{
    int64_t soon_ms = clock_mono_ms() + INTERNAL_CONNECT_MS;
    *s = (struct net_stream){.fd = net_dial(to, soon_ms < deadline_ms ? soon_ms : deadline_ms, err)};
    return s->fd < 0 ? -1 : net_stream_secure(s, address, kind, deadline_ms, err);
}

/* EPERM: the server responds, but has not confirmed the connection. */
static int open_internal(struct sync_client *c, struct sync_conn *k, const char *internal, int64_t deadline_ms,
                         struct err *err)
{
    struct rem_command response;
    struct buf out = {0};
    if (sync_open_briefly(&k->net, internal, k->address, NET_STREAM_AS_CONFIGURED, deadline_ms, err))
        return -1;
    internal_greet(&out, str_from(k->address), c->relay[0] ? NULL : c->signer, ++c->opaque);
    int rc =
        buf_ok(&out) ? sync_conn_write(k, out.data, out.len, deadline_ms, err) : err_set(err, ENOMEM, "out of memory");
    buf_free(&out);
    if (rc || sync_conn_take(c, k, deadline_ms - clock_mono_ms(), &response, err)) {
        sync_conn_close(k);
        return -1;
    }
    if (!internal_is_confirmed(str_from(k->address), &response)) {
        sync_conn_close(k);
        return err_set(err, EPERM, "%s does not stand for %s", internal, k->address);
    }
    rem_nonce_take(&k->nonce, &response);
    k->nonce_opaque = c->opaque;
    k->nonce_until_ms = 0;
    k->is_internal = true;
    return 0;
}

static int open_either(struct sync_client *c, struct sync_conn *k, int64_t deadline_ms, struct err *err)
{
    const struct str advertised = str_from(k->address);
    char internal[INTERNAL_ADDRESS];
    struct err why = {0};
    if (internal_find(advertised, internal) && open_internal(c, k, internal, halfway_to(deadline_ms), &why) == 0)
        return 0;
    bool may_return = why.code == EPERM;
    /* The broker's machine has responded, so a long wait would only mean that the advertised address is closed. */
    int rc = may_return ? sync_open_briefly(&k->net, k->address, k->address, NET_STREAM_AS_CONFIGURED, deadline_ms, err)
                        : net_stream_open(&k->net, k->address, NET_STREAM_AS_CONFIGURED, deadline_ms, err);
    if (rc == 0) {
        internal_note(advertised, why.code == ETIMEDOUT ? ADVERTISED_IS_BETTER : ADVERTISED_CONNECTS);
        return 0;
    }
    return internal_note(advertised, ADVERTISED_FAILS) && may_return ? open_internal(c, k, internal, deadline_ms, &why)
                                                                     : -1;
}

struct sync_conn *sync_connect(struct sync_client *c, const char *address, int64_t deadline_ms, struct err *err)
{
    struct sync_conn *k = sync_conn_of(c, address, err);
    if (k == NULL || (k->net.fd >= 0 && !net_stream_is_closed(&k->net)))
        return k;
    sync_conn_close(k); /* the server may have restarted, or have closed the idle connection */
    if (open_either(c, k, deadline_ms, err))
        return NULL;
    net_socket_watch_peer(k->net.fd, NET_LOST_MS);
    return k;
}

static bool is_reached_internally(const char *broker, int64_t deadline_ms)
{
    struct sync_client *c = sync_client_new(0);
    const struct sync_conn *k = c ? sync_connect(c, broker, deadline_ms, NULL) : NULL;
    bool is_internal = k && k->is_internal;
    sync_client_free(c);
    return is_internal;
}

int broker_port_open(struct net_stream *s, const char *broker, const char *address, enum net_stream_kind kind,
                     int64_t deadline_ms, struct err *err)
{
    char internal[INTERNAL_ADDRESS], to[NET_HOST_PORT];
    const struct str host = address_host(str_from(address));
    if (str_eq(host, address_host(str_from(broker))) && internal_find(str_from(broker), internal) &&
        is_reached_internally(broker, halfway_to(deadline_ms))) {
        snprintf(to, sizeof to, "%.*s%s", STR_ARG(address_host(str_from(internal))), address + host.len);
        if (sync_open_briefly(s, strcmp(broker, address) == 0 ? internal : to, address, kind, halfway_to(deadline_ms),
                              err) == 0)
            return 0;
    }
    return net_stream_open(s, address, kind, deadline_ms, err);
}
