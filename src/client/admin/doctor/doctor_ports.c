/*
 * The check by "crocket doctor" of the ports that a broker has besides its ordinary one, and that only some clients use:
 * the fast port, and that of the SDKs of RocketMQ 5. Only whether they take connections counts.
 */
#include "client/admin/doctor/doctor_int.h"
#include "client/route.h"
#include "net/conn.h"
#include "os/clock.h"
#include "wire/remoting/internal_address.h"

#include <unistd.h>

enum { FAST_PORT_BELOW = 2 };

static void look_at_port(struct look *l)
{
    int fd = net_dial(l->address, clock_mono_ms() + DOCTOR_ANSWER_MS, &l->err);
    if (fd < 0)
        return;
    l->err.code = 0;
    close(fd);
}

/* Adds a port of a broker that has the trouble if it is closed. Without a port (0 or -1) nothing is added. */
static void add_port(struct doctor *d, const struct look *broker, int64_t port, enum trouble_id trouble)
{
    char internal[INTERNAL_ADDRESS]; /* the advertised address need not admit this machine */
    struct str host =
        address_host(str_from(internal_find(str_from(broker->address), internal) ? internal : broker->address));
    const char *address = arena_printf(&d->client.arena, "%.*s:%lld", STR_ARG(host), (long long)port);
    struct look *l = address && port > 0 ? looks_add(&d->ports, str_from(address)) : NULL;
    d->no_memory |= address == NULL || (port > 0 && l == NULL);
    if (l) {
        l->name = broker->name;
        l->id = trouble;
    }
}

void doctor_asks_ports(struct doctor *d)
{
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++) {
        int64_t ordinary = 0, grpc = 0;
        if (!atomic_load(&l->done) || l->err.code)
            continue;
        str_to_i64(rmq_config_value(l->config, "listenPort"), &ordinary);
        str_to_i64(rmq_config_value(l->config, "grpcServerPort"), &grpc);
        add_port(d, l, ordinary - FAST_PORT_BELOW, TROUBLE_FAST_PORT);
        add_port(d, l, grpc, TROUBLE_GRPC_PORT);
    }
    looks_begin(&d->ports, &d->client, look_at_port, DOCTOR_ANSWER_MS);
}

void doctor_checks_ports(struct doctor *d)
{
    for (const struct look *l = d->ports.items; l < d->ports.items + d->ports.count; l++)
        if (l->err.code && !doctor_disk_hangs(d, str_from(l->address)))
            doctor_finds(d, (enum trouble_id)l->id, OF(l->name), OF(l->address), OF(l->err.text));
}
