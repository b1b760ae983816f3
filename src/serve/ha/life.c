/*
 * Opens and closes the broker while the process runs.
 *
 * Opening starts the event loops, the store, the ports and the broker's threads, and registers with the name servers.
 * Closing is the reverse: ports accept no new connections, running requests are answered, the loops stop and the store
 * closes.
 *
 * A broker may be opened several times. A replica can append to its log only at the end, and consumers may be reading
 * the log. If the log has to begin at another offset (the master has deleted its oldest part) or to end earlier
 * (another master never had the rest), the store is closed, changed and opened again. All of this is
 * tried again until it succeeds or the process ends.
 */
#include "base/log.h"
#include "broker/access/configured.h"
#include "broker/access/local_users.h"
#include "broker/ha/copying.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/replicas.h"
#include "broker/pop/pop_cut.h"
#include "os/clock.h"
#include "os/fs.h"
#include "serve/backend/backend.h"
#include "serve/grpc/grpc_face.h"
#include "serve/ha/broker_server_int.h"
#include "serve/ha/closed_broker.h"
#include "serve/ha/ha_answers.h"
#include "serve/ha/ha_control.h"
#include "serve/ha/ha_replica.h"
#include "serve/ha/ha_verify.h"
#include "serve/http/http_face.h"
#include "serve/metrics/metrics_source.h"
#include "serve/remoting/broker_face.h"
#include "store/replica.h"
#include "wire/remoting/signature.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

enum { AGAIN_MS = 500, LAST_COPY_MS = 2000, LOOK_MS = 5 };

bool life_is_slave(const struct broker_server *s)
{
    return s->broker == NULL || broker_is_slave(s->broker);
}

/* ---- callbacks of the replica, called on its thread ---- */

static void begin_at(void *arg, int64_t offset)
{
    struct broker_server *s = arg;
    atomic_store(&s->begin_at, offset);
    repeater_wake(&s->thread);
}

static void cut_at(void *arg, int64_t offset)
{
    struct broker_server *s = arg;
    atomic_store(&s->cut_at, offset);
    repeater_wake(&s->thread);
}

/* Asks the controller for the master, which may have changed. */
static void look_for_master(void *arg)
{
    struct broker_server *s = arg;
    if (s->control)
        ha_control_look(s->control);
}

static void master_is_lost(void *arg)
{
    struct broker_server *s = arg;
    member_replicates(&s->member, false);
    look_for_master(s);
    if (broker_epochs(s->broker) == NULL)
        backend_check_master(s->backend);
}

static void master_is_copied(void *arg)
{
    struct broker_server *s = arg;
    member_replicates(&s->member, true);
    backend_master_responds(s->backend);
}

int life_follow(struct broker_server *s, struct err *err)
{
    const struct ha_replica_events events = {.arg = s,
                                             .begin_at = begin_at,
                                             .cut_at = cut_at,
                                             .may_follow = follow_check,
                                             .copies = master_is_copied,
                                             .lost = master_is_lost};
    return ha_replica_start(&s->ha_replica, s->broker, s->peers, &events, err);
}

/* ---- callbacks of the broker ---- */

/* Under a controller the name servers do not count: they may name a former master, and copying its log would remove
 * messages here. */
static void master_is(void *arg, struct str ha_address, struct str address)
{
    const struct broker_server *s = arg;
    if (broker_epochs(s->broker) || s->ha_replica == NULL)
        return;
    char text[128];
    ha_replica_master(s->ha_replica, ha_address, address);
    snprintf(text, sizeof text, "%.*s", STR_ARG(address));
    backend_follow_fixed(s->backend, text);
    ha_answers_follow(s->answers);
}

static void verify_soon(void *arg)
{
    const struct broker_server *s = arg;
    ha_verify_soon(s->verify);
}

/* ---- opening ports ---- */

static int open_ha_port(struct broker_server *s, struct err *err)
{
    struct store_conf *conf = s->options.store_conf;
    if (ha_port_open(&s->ha_port, s->broker, s->listen_host, err) == 0) {
        conf->haListenPort = ha_port_number(s->ha_port);
        return 0;
    }
    if (broker_is_sync_master(s->broker) || s->control)
        return -1;
    LOG(LOG_WARN, "broker", "no slave can copy this broker: %s; haListenPort sets another port", err->text);
    return 0;
}

static int open_grpc_port(struct broker_server *s, struct err *err)
{
    int32_t port = s->options.conf->grpcServerPort;
    if (port < 0 || grpc_face_open(&s->grpc, s->backend, s->options.conf->proxyProtocolAddresses, s->listen_host,
                                   (uint16_t)port, err) == 0)
        return 0;
    if (s->options.wants_grpc || broker_admin_port(s->options.conf) > 0)
        return -1;
    LOG(LOG_WARN, "broker", "no client can connect by gRPC: %s; grpcServerPort sets another port", err->text);
    return 0;
}

/* Opens the port for metrics, or starts to send them. If this fails, the broker does not start: that is better than
 * monitoring without data. */
static int open_metrics(struct broker_server *s, struct err *err)
{
    metrics_source_open(s->metrics_source, s->broker, s->backend->latencies);
    return metrics_port_open(&s->metrics, broker_configuration(s->broker), broker_pool(s->broker), s->metrics_source,
                             s->listen_host, err);
}

static int open_ports(struct broker_server *s, struct err *err)
{
    if ((s->backend = backend_of_broker(s->broker)) == NULL)
        return err_set(err, ENOMEM, "out of memory for the broker");
    s->backend->majority = s->options.majority;
    if (broker_face_open(&s->face, s->backend, s->listen_host, err) || open_ha_port(s, err) ||
        ha_answers_start(&s->answers, s->broker, err) || ha_verify_start(&s->verify, s->broker, err) ||
        open_grpc_port(s, err) || http_face_open(&s->http, s->backend, s->listen_host, err) || open_metrics(s, err))
        return -1;
    broker_face_on_change(s->face, ha_answers_hold, s->answers);
    acting_open(s);
    s->replication = (struct broker_replication){.arg = s,
                                                 .master_is = master_is,
                                                 .group_is = acting_group_is,
                                                 .master_returns = acting_master_returns,
                                                 .role_changed = look_for_master,
                                                 .verify_soon = verify_soon,
                                                 .other_copy = fetch_record};
    broker_set_replication(s->broker, &s->replication);
    s->compacted_source = (struct compacted_source){s, fetch_compacted};
    store_set_compacted_source(broker_store(s->broker), &s->compacted_source);
    if (long_lived_parts(s->broker))
        retained_on_damage(long_lived_parts(s->broker), fetch_retained, s);
    if (!life_is_slave(s))
        return 0;
    backend_await_master(s->backend);
    return life_follow(s, err);
}

/* ---- opening and closing the broker ---- */

/* Signs with the secrets from before a change in the configuration, too, for servers that do not have the new one yet. */
static bool sign_with_old_secrets(const struct broker *b)
{
    struct arena arena = {0};
    struct str name, secrets[SERVERS_SECRETS_MAX];
    size_t n = access_servers_secrets(broker_access(b), &arena, &name, secrets);
    for (size_t i = 0; i < n; i++)
        rem_sign_also(name, secrets[i]);
    arena_free(&arena);
    return true;
}

void life_sign_with_saved_secrets(const struct broker_server *s)
{
    const struct rem_signer *own = rem_own_signer();
    struct arena arena = {0};
    struct str secrets[SERVERS_SECRETS_MAX];
    char folder[FS_PATH_SIZE];
    if (own == NULL || fs_path(folder, "%s/config", s->options.store_conf->storePathRootDir))
        return;
    size_t n = access_saved_secrets(folder, s->options.conf->accessKeyFile, own->access_key, &arena, secrets);
    for (size_t i = 0; i < n; i++)
        rem_sign_also(own->access_key, secrets[i]);
    arena_free(&arena);
}

static int start(struct broker_server *s, const struct own_positions *commits, struct err *err)
{
    if (net_pool_init(&s->pool, s->loops, err) || broker_create(&s->broker, &s->options, &s->pool, err))
        return -1;
    own_positions_restore(s->broker, commits);
    if (!sign_with_old_secrets(s->broker) || upkeep_start(s, err) || open_ports(s, err) ||
        net_pool_start(&s->pool, err))
        return -1;
    local_users_add(broker_access(s->broker));
    acting_take_back(s);
    if (broker_start(s->broker, err) || broker_face_register(s->face, err))
        return -1;
    if (s->control == NULL) /* the name servers have been asked; a controller's answer is taken in role.c */
        backend_stop_awaiting(s->backend);
    if (strcmp(s->address, broker_address(s->broker)) != 0) { /* under a controller other threads read it already */
        s->port = broker_port(s->broker);
        snprintf(s->address, sizeof s->address, "%s", broker_address(s->broker));
    }
    member_set(&s->member, s->broker);
    return 0;
}

static int open_broker(struct broker_server *s, const struct own_positions *commits, struct err *err)
{
    int r = start(s, commits, err);
    if (r)
        life_end(s);
    return r;
}

int life_begin(struct broker_server *s, struct err *err)
{
    return open_broker(s, &(struct own_positions){0}, err);
}

/* Requests that the messages at the end of the log which no replica has confirmed are removed. The next master may not
 * have them, so consumers must not get them when the store is opened again. */
static void cut_unsure(struct broker_server *s)
{
    int64_t end = store_log_end(broker_store(s->broker)), sure = replicas_promised(broker_replicas(s->broker));
    if (sure >= end)
        return;
    LOG(LOG_WARN, "ha", "removing %" PRId64 " bytes from offset %" PRId64 " on: the replicas have not confirmed them",
        end - sure, sure);
    journal_cut(s, sure, false);
    atomic_store(&s->cut_at, sure);
}

/* Without the cut the broker opens as after a crash, and its master asks for it again. */
static void prepare_cut(struct broker_server *s)
{
    struct err err;
    if (pop_before_cut(s->broker, atomic_load(&s->cut_at), &err) == 0)
        return;
    LOG(LOG_ERROR, "ha", "the end of the log stays for now, or popped messages would not come again: %s", err.text);
    atomic_store(&s->cut_at, NOTHING);
}

/* Lets the slaves copy everything when a master with fixed roles stops, as one of them may replace it. Consumers get no
 * more messages at this point, so their offsets are final. */
static void let_slaves_copy(struct broker_server *s)
{
    struct replicas *rs = broker_replicas(s->broker);
    int64_t until = clock_mono_ms() + LAST_COPY_MS;
    int64_t version = s->control || life_is_slave(s) ? 0 : replicas_tables_changed(rs);
    while (version && !(replicas_have_tables(rs, version) && replicas_have_all(rs)) && clock_mono_ms() < until)
        thread_sleep_ms(LOOK_MS);
}

/* A log that begins anew misses the deletions in between, so nothing is kept then. */
static void keep_commits(struct broker_server *s, struct own_positions *out)
{
    int64_t cut = atomic_load(&s->cut_at);
    if (s->control && atomic_load(&s->begin_at) == NOTHING)
        own_positions_keep(s->broker, cut == NOTHING ? INT64_MAX : cut, out);
}

/* commits: gets the offsets that the master has yet to be told of; may be NULL. */
static void close_broker(struct broker_server *s, struct own_positions *commits)
{
    member_set(&s->member, NULL);
    ha_verify_end(s->verify);
    metrics_port_stop(s->metrics);
    grpc_face_drain(s->grpc);
    http_face_drain(s->http);
    broker_face_drain(s->face);
    ha_answers_stop(s->answers);
    ha_replica_stop(s->ha_replica);
    s->member.stalled_ms = 0; /* the time in which the broker opens again says nothing about its master */
    if (s->broker) {
        broker_drain(s->broker);
        let_slaves_copy(s);
    }
    ha_port_stop(s->ha_port);
    net_pool_stop(&s->pool);
    backend_close(s->backend);
    upkeep_stop(s);
    if (s->broker && s->deposed)
        cut_unsure(s);
    if (s->broker && commits)
        keep_commits(s, commits);
    if (s->broker && atomic_load(&s->cut_at) != NOTHING)
        prepare_cut(s);
    s->deposed = s->has_resigned = false;
    metrics_port_free(s->metrics);
    s->metrics = NULL;
    metrics_source_close(s->metrics_source);
    ha_port_free(s->ha_port);
    grpc_face_close(s->grpc);
    http_face_close(s->http);
    broker_face_close(s->face);
    ha_answers_free(s->answers);
    ha_replica_free(s->ha_replica);
    ha_verify_stop(s->verify);
    local_users_remove(s->broker ? broker_access(s->broker) : NULL);
    broker_free(s->broker);
    ha_verify_free(s->verify);
    s->verify = NULL;
    grpc_face_free(s->grpc);
    http_face_free(s->http);
    broker_face_free(s->face);
    s->grpc = NULL;
    s->http = NULL;
    net_pool_free(&s->pool);
    backend_free(s->backend);
    s->backend = NULL;
    s->face = NULL;
    s->broker = NULL;
    s->ha_port = NULL;
    s->answers = NULL;
    s->ha_replica = NULL;
}

void life_end(struct broker_server *s)
{
    close_broker(s, NULL);
}

/* ---- opening the broker again ---- */

/* Changes the begin or end of the log before the store is opened. begin_at and cut_at are cleared only after that, so
 * that a failed change is tried again. */
static int prepare_store(struct broker_server *s, struct err *err)
{
    int64_t begin = atomic_load(&s->begin_at), cut = atomic_load(&s->cut_at);
    if (begin != NOTHING && store_begin_at(s->options.store_conf, fs_real(), begin, err))
        return -1;
    atomic_store(&s->begin_at, NOTHING);
    if (cut != NOTHING && store_cut(s->options.store_conf, fs_real(), cut, err))
        return -1;
    atomic_store(&s->cut_at, NOTHING);
    return 0;
}

void life_again(struct broker_server *s)
{
    struct own_positions commits = {0};
    struct err err;
    if (s->broker)
        broker_comes_again(s->broker);
    s->options.again = true;
    close_broker(s, &commits);
    s->epoch = NOTHING;
    if (s->control) {
        /* The broker always opens as a slave, because a master gets its in-sync set only through an election. */
        s->options.store_conf->brokerRole = ROLE_SLAVE;
        s->options.conf->brokerId = s->id;
    }
    while (!repeater_stopping(&s->thread) && (prepare_store(s, &err) || open_broker(s, &commits, &err))) {
        LOG(LOG_ERROR, "broker", "cannot open the broker again: %s; trying again", err.text);
        closed_broker_tells(s->peers, s->options.conf, s->address, err.text, &s->told_ms);
        waker_wait(&s->thread.wake, AGAIN_MS);
    }
    arena_free(&commits.arena);
}
