/* The thread ha-upkeep does what may block, and must delay neither heartbeats nor a failover. */
#include "base/log.h"
#include "broker/ha/unconfirmed.h"
#include "client/admin/broker.h"
#include "client/broker_port.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "os/clock.h"
#include "serve/ha/broker_server_int.h"
#include "serve/ha/ha_control.h"
#include "store/disk_watch.h"
#include "store/replica.h"
#include "store/store.h"
#include <errno.h>
#include <stdio.h>

enum { STEP_MS = 2500, SAVE_MS = 10000 };

static int64_t acknowledged_and_flushed(const struct broker *b)
{
    int64_t acknowledged = acknowledged_end(b), flushed = store_flushed(broker_store(b));
    return acknowledged < flushed ? acknowledged : flushed;
}

static void save_acknowledged(struct broker_server *s, int64_t offset)
{
    struct err err;
    if (membership_set_acknowledged(&s->membership, offset, &err) ||
        membership_set_status_end(&s->membership, unconfirmed_status_end(s->broker), &err))
        LOG_LIMITED(LOG_WARN, "ha", "%s", err.text);
}

static void save_lacks(struct broker_server *s)
{
    struct err err;
    if (membership_set_lacks(&s->membership, s->member.lacks, &err))
        LOG_LIMITED(LOG_WARN, "ha", "%s", err.text);
}

bool find_ha_address(struct peers *peers, const char *broker, char out[128], struct err *err)
{
    struct str text;
    struct peer *peer = peers_take(peers, "-", err);
    if (peer == NULL || rmq_broker_config(&peer->client, broker, &text, err))
        text = STR_NULL;
    else
        err_fill(err, ENOENT, "%s does not say its haListenPort", broker);
    const struct str host = rmq_config_value(text, "brokerIP2"), port = rmq_config_value(text, "haListenPort");
    snprintf(out, 128, "%.*s:%.*s", STR_ARG(host), STR_ARG(port));
    peers_give(peers, peer, PEER_ANSWERED);
    return port.len && host.len;
}

/* Returns the broker to which this master is going to move back if it could not replicate from there, else 0. */
static int64_t probe_home(struct broker_server *s)
{
    struct rmq_group_state state;
    char master[HA_ADDRESS], port[128];
    struct net_stream stream;
    struct err err;
    enum net_stream_kind kind = tls_covers_replication() ? NET_STREAM_AS_CONFIGURED : NET_STREAM_PLAIN;
    ha_control_state(s->control, &state, master);
    if (state.home_id <= 0 || !broker_is_master(s->broker))
        return 0;
    if (find_ha_address(s->peers, state.home_address, port, &err) &&
        broker_port_open(&stream, state.home_address, port, kind, clock_mono_ms() + ASK_MS, &err) == 0) {
        net_stream_close(&stream);
        return 0;
    }
    if (s->member.unreachable_id != state.home_id)
        LOG(LOG_WARN, "ha", "the master of %s does not move back to %s until it can replicate from there: %s",
            s->options.conf->brokerName, state.home_address, err.text);
    return state.home_id;
}

static int64_t step(void *server)
{
    struct broker_server *s = server;
    if (clock_mono_ms() >= s->save_ms) {
        /* The offset of the last round, which the other replicas have flushed by now, too. */
        save_acknowledged(s, s->acknowledged);
        s->acknowledged = acknowledged_and_flushed(s->broker);
        s->save_ms = clock_mono_ms() + SAVE_MS;
    }
    save_acknowledged(s, s->acknowledged_before_kill);
    save_lacks(s);
    s->member.unreachable_id = probe_home(s);
    return STEP_MS;
}

int upkeep_start(struct broker_server *s, struct err *err)
{
    struct store *store = broker_store(s->broker);
    if (s->control == NULL)
        return 0;
    s->acknowledged = 0;
    store_probe_disk(store);
    member_check_store(&s->member, store);
    save_lacks(s);
    /* The saved offset lags, as the other replicas may lose power together with this one. It has not lost power. */
    bool counts = broker_store_configuration(s->broker)->minInSyncReplicas > 1;
    s->acknowledged_before_kill = counts ? store_confirmed_before_kill(store) : 0;
    save_acknowledged(s, s->acknowledged_before_kill);
    if (membership_fit_to_log(&s->membership, store_log_begin(store), store_log_end(store), err))
        return -1;
    return repeater_start(&s->upkeep, "ha-upkeep", step, s, err);
}

void upkeep_stop(struct broker_server *s)
{
    repeater_stop(&s->upkeep);
    if (s->control == NULL || s->broker == NULL)
        return;
    save_acknowledged(s, acknowledged_end(s->broker));
    save_lacks(s);
}
