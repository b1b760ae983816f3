/*
 * Starts and stops the broker server. While the process runs, a separate thread (the role thread) opens and closes the
 * broker.
 *
 * With fixed roles the broker opens at once. Under a controller it opens as a slave when the controller has given it an
 * id, and then takes the role that the controller wants.
 */
#include "base/log.h"
#include "broker/config/config_change.h"
#include "os/fs.h"
#include "serve/grpc/grpc_face.h"
#include "serve/ha/broker_server_int.h"
#include "serve/ha/closed_broker.h"
#include "serve/ha/ha_control.h"
#include "serve/ha/same_name.h"
#include "serve/http/http_face.h"
#include "serve/metrics/metrics_source.h"
#include "settings/settings.h"
#include "store/replica.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { AGAIN_MS = 500 };

/* ---- steps of the role thread ---- */

/* Takes over the broker name that the controller knows. Other threads may still read the previous name, so its memory
 * is freed only when the server is closed. */
static bool take_name(struct broker_server *s)
{
    struct broker_conf *c = s->options.conf;
    const char *name = ha_control_name(s->control);
    if (strcmp(name, c->brokerName) == 0)
        return true;
    char *copy = strdup(name);
    if (copy)
        s->own_name = __atomic_exchange_n(&c->brokerName, copy, __ATOMIC_ACQ_REL);
    return copy != NULL;
}

/* Returns whether the controller has given this broker an id, without which it cannot take a role. */
static bool has_number(struct broker_server *s)
{
    int64_t id = s->control && s->id == NOTHING ? ha_control_id(s->control) : NOTHING;
    if (id != NOTHING && take_name(s))
        s->options.conf->brokerId = s->id = id;
    return s->control && s->id != NOTHING;
}

static void end_claim(struct broker_server *s)
{
    if (s->claim >= 0)
        fs_real()->close(fs_real(), s->claim);
    s->claim = -1;
}

static int64_t take_role(void *arg)
{
    struct broker_server *s = arg;
    struct err err;
    if (atomic_load(&s->begin_at) != NOTHING || atomic_load(&s->cut_at) != NOTHING)
        life_again(s);
    if (s->control == NULL)
        return acting_take(s);
    if (!has_number(s))
        return INT32_MAX;
    end_claim(s);
    if (life_is_slave(s)) /* it may be about to open, or to become master */
        settings_await(s->options.settings);
    config_take_settings(&s->options, s->broker);
    if (s->broker == NULL && life_begin(s, &err)) {
        LOG(LOG_ERROR, "broker", "cannot open the broker: %s; trying again", err.text);
        closed_broker_tells(s->peers, s->options.conf, s->address, err.text, &s->told_ms);
        return AGAIN_MS;
    }
    if (!role_take(s))
        return AGAIN_MS;
    return life_is_slave(s) ? INT32_MAX : role_check_lease(s);
}

/* ---- starting and stopping the server ---- */

/* Registers this broker with the controllers; its store is opened later. First checks that no other process uses the
 * data or the port: otherwise the controllers would get a second broker with the same id or address. */
static int start_control(struct broker_server *s, struct err *err)
{
    struct broker_conf *c = s->options.conf;
    if ((s->claim = store_claim(s->options.store_conf, fs_real(), err)) < 0 ||
        net_try_port(str_from(s->listen_host), (uint16_t)c->listenPort, err) ||
        membership_load(&s->membership, c->storePathBrokerIdentity, s->options.store_conf->storePathRootDir, err))
        return -1;
    s->member.lacks = s->membership.lacks;
    s->options.cluster_id = &s->membership.cluster_id;
    s->options.lease = &s->member.lease;
    s->member.lease.conf = c;
    s->member.lease.store_conf = s->options.store_conf;
    peers_keep_to_cluster(s->peers, s->options.cluster_id);
    life_sign_with_saved_secrets(s);
    s->options.store_conf->brokerRole = ROLE_SLAVE; /* until the controller gives this broker another role */
    s->port = (uint16_t)c->listenPort;
    snprintf(s->address, sizeof s->address, "%s:%u", c->brokerIP1, s->port);
    return ha_control_start(&s->control, c, &s->membership, s->options.has_home, s->address, &s->member, s->peers,
                            &s->thread.wake, err);
}

int broker_server_open(struct broker_server **out, const struct broker_options *options, const char *listen_host,
                       unsigned loops, struct err *err)
{
    struct broker_server *s = calloc(1, sizeof *s);
    if (s == NULL)
        return err_set(err, ENOMEM, "out of memory for the broker");
    s->metrics_source = metrics_source_new();
    s->peers = peers_new(ASK_MS);
    s->options = *options;
    s->listen_host = listen_host;
    s->loops = loops;
    s->claim = -1;
    s->begin_at = s->cut_at = s->id = s->epoch = s->master = NOTHING;
    member_init(&s->member, options->store_conf);
    membership_init(&s->membership);
    repeater_init(&s->upkeep);
    repeater_init(&s->thread);
    settings_notify(options->settings, &s->thread.wake);
    int r = s->metrics_source && s->peers ? otlp_push_start(&s->push, options->conf, s->metrics_source, err)
                                          : err_set(err, ENOMEM, "out of memory for the broker");
    if (r == 0)
        r = options->conf->enableControllerMode                 ? start_control(s, err)
            : same_name_check(s->peers, options->conf, err) < 0 ? -1
                                                                : life_begin(s, err);
    if (r || repeater_start(&s->thread, "broker-roles", take_role, s, err)) {
        broker_server_close(s);
        return -1;
    }
    *out = s;
    return 0;
}

void broker_server_close(struct broker_server *s)
{
    if (s == NULL)
        return;
    repeater_stop(&s->thread);
    settings_notify(s->options.settings, NULL);
    role_leave(s);
    otlp_push_stop(s->push);
    ha_control_stop(s->control);
    if (s->broker)
        life_end(s);
    end_claim(s);
    ha_control_free(s->control);
    peers_free(s->peers);
    metrics_source_free(s->metrics_source);
    repeater_free(&s->thread);
    repeater_free(&s->upkeep);
    membership_free(&s->membership);
    member_free(&s->member);
    free(s->own_name);
    free(s);
}

struct metrics_source *broker_server_metrics(const struct broker_server *s)
{
    return s->metrics_source;
}

void broker_server_health(struct broker_server *s, struct health_report *out)
{
    member_read_health(&s->member, out);
}

const char *broker_server_name(const struct broker_server *s)
{
    return __atomic_load_n(&s->options.conf->brokerName, __ATOMIC_ACQUIRE);
}

const char *broker_server_address(const struct broker_server *s)
{
    return s->address;
}

uint16_t broker_server_grpc_port(const struct broker_server *s)
{
    return s->control == NULL && s->grpc ? grpc_face_port(s->grpc) : 0; /* otherwise another thread opens it, later */
}

uint16_t broker_server_http_port(const struct broker_server *s)
{
    /* Under a controller the broker opens later. */
    int32_t port = s->options.conf->httpPort;
    return port > 0 ? (uint16_t)port : s->control ? 0 : http_face_port(s->http);
}

uint16_t broker_server_port(const struct broker_server *s)
{
    return s->port;
}
