/*
 * Copies the log of the master:
 *
 *   1. Connect to the master, with a ticket if there are users. Under a controller, compare the epochs of both logs.
 *   2. Report the end of this replica's log, append what the master sends, and report the new end.
 *   3. When the master announces a new version of its tables, copy them (ha_tables.c) and report that version.
 *
 * Failures:
 *   the connection breaks                  connect again after 20 ms to 1 s
 *   the queues are being rebuilt           connect when they are complete
 *   a message has an unknown topic         copy the topics, then append the message
 *   the end of this log differs            the end was never acknowledged: remove it, and open the broker again
 *   the master's log begins behind the     start this log at the same offset, without what it had, and open the
 *   end of this one                        broker again
 *   no file of this log can begin there    the sizes of the files differ: keep this log, and tell operators
 */
#include "serve/ha/ha_replica.h"

#include "base/log.h"
#include "broker/access/tickets.h"
#include "broker/ha/copying.h"
#include "broker/ha/digest.h"
#include "broker/ha/epochs.h"
#include "broker/ha/replicas.h"
#include "client/admin/broker.h"
#include "client/broker_port.h"
#include "client/peers.h"
#include "net/lookup.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "os/clock.h"
#include "os/grace.h"
#include "os/repeater.h"
#include "serve/ha/copy_trouble.h"
#include "serve/ha/ha_tables.h"
#include "store/replica.h"
#include "wire/ha/ha_input.h"
#include "wire/remoting/signature.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

enum {
    AGAIN_MS = 1000,
    /* After a master has stepped down, its tables are copied only if the connection for its log ended less than this
     * long ago. */
    ENDED_MS = 1000,
    LATE_MS = 1000, /* how late a heartbeat of the master may be */
    SOON_MS = 20,   /* pause before the first retry; doubles up to AGAIN_MS */
    LOOK_MS = 200,  /* longest time in one read or write; a stop ends it at once (break_connection) */
    TABLES_MS = 2,  /* how soon the replication thread notices copied tables, for which an administrator may wait */
    DIAL_MS = 3000,
    RECEIVE = 1024 * 1024,
    RECEIVED_LITTLE = 16 * 1024, /* a smaller read has emptied the socket */
    UNSYNCED_MAX = 64 << 20,     /* with more than this, the replica waits for its disk before it reads on */
};

struct ha_replica {
    struct broker *broker;
    struct store *store;
    const struct store_conf *conf;
    struct epochs *epochs; /* NULL without a controller */
    struct ha_replica_events events;
    struct ha_tables *tables;
    struct peers *peers;
    struct repeater thread;
    atomic_bool refused;
    atomic_bool moved; /* the address of the master has changed */
    _Atomic int64_t again_ms, heard_ms, ended_ms;
    pthread_mutex_t lock; /* guards the members below */
    int fd;               /* socket of the connection; -1: none */
    char ha_address[128], address[128];
    bool complained;
    int64_t failing_ms; /* monotonic time since when this replica does not copy; 0: it copies */
};

/* Connection to the master. `at` is the end of this replica's log; `in` has received bytes that are not stored yet. */
struct stream {
    struct net_stream net;
    struct ha_input in;
    int64_t at;
    int64_t said_ms, reported;
    int64_t confirmed;  /* consumers may read stored messages before this offset */
    int64_t master_end; /* end of the master's log when the connection was opened */
    bool announced;  /* the master knows that this replica reports table versions; needed only without a controller */
    int64_t tables;  /* table version that the master has announced; 0: none, or it is already copied */
    int64_t copying; /* table version that is being copied; 0: none */
    bool caught_up;  /* this log has reached master_end */
    bool busy;       /* the last read has brought a part of the log */
    uint64_t copy;   /* number of the running copy, from ha_tables_copy_soon */
};

/* ---- reports to the master ---- */

static bool say(struct ha_replica *r, struct stream *s, const uint8_t *bytes, size_t size)
{
    if (net_stream_write(&s->net, bytes, size, clock_mono_ms() + r->conf->haHousekeepingInterval))
        return false;
    s->said_ms = clock_mono_ms();
    return true;
}

static bool report(struct ha_replica *r, struct stream *s, int64_t offset)
{
    uint8_t bytes[HA_REPORT];
    /* The master acknowledges sends up to this offset. */
    assert(offset <= store_log_end(r->store));
    assert(!store_sync_flush(r->store) || offset <= store_flushed(r->store));
    ha_report_write(bytes, r->epochs, offset);
    s->reported = offset;
    return say(r, s, bytes, ha_report_size(r->epochs));
}

/* Returns whether more of the log has arrived, which the next sync should cover too. received: size of the last read. */
static bool reads_on(struct ha_replica *r, struct stream *s, size_t received)
{
    return received >= RECEIVED_LITTLE && store_log_end(r->store) - store_flushed(r->store) < UNSYNCED_MAX &&
           net_stream_wait(&s->net, 0);
}

/* Reports the end of this replica's log to the master. The master considers reported messages safe, so with synchronous
 * flush only what is on the disk counts. The replica waits for the disk when it has stored all that has arrived. */
static bool report_progress(struct ha_replica *r, struct stream *s, size_t received)
{
    int64_t end = store_log_end(r->store);
    if (store_sync_flush(r->store) && (reads_on(r, s, received) || !store_wait_flushed(r->store, end)))
        end = store_flushed(r->store);
    return end == s->reported || report(r, s, end);
}

static bool report_tables(struct ha_replica *r, struct stream *s, int64_t version)
{
    uint8_t bytes[HA_REPORT];
    ha_report_write(bytes, r->epochs, ha_tables_version(version));
    return say(r, s, bytes, ha_report_size(r->epochs));
}

/* Has the tables copied for each version that the master has announced, one at a time, and reports versions that are
 * copied. Another thread copies the tables. */
static bool follow_tables(struct ha_replica *r, struct stream *s)
{
    if (r->epochs == NULL && !s->announced && ha_tables_have_versions(r->tables)) {
        s->announced = true;
        if (!report_tables(r, s, HA_NO_TABLES))
            return false;
    }
    if (s->copying && ha_tables_copied(r->tables) >= s->copy) {
        if (!report_tables(r, s, s->copying))
            return false;
        s->tables = s->tables == s->copying ? 0 : s->tables;
        s->copying = 0;
    }
    if (s->copying == 0 && s->tables) {
        s->copying = s->tables;
        s->copy = ha_tables_copy_soon(r->tables);
    }
    return true;
}

/* ---- storing the received log ---- */

static bool take_log(struct ha_replica *r, struct stream *s, struct err *err)
{
    const struct str log = ha_input_log(&s->in);
    ssize_t used = broker_copy_log(r->broker, s->at, log, false, err);
    if (used < 0 && err->code == ENOENT && ha_tables_copy_now(r->tables, err) == 0)
        used = broker_copy_log(r->broker, s->at, log, true, err);
    if (used < 0)
        return false;
    s->at += used;
    assert(s->at <= store_log_end(r->store)); /* the bytes that are dropped now are in the log */
    ha_input_stored(&s->in, (size_t)used);
    return true;
}

/* Has the broker opened again with an empty log that begins at `offset`, like the master's. The master has deleted the
 * messages between the end of this replica's log and that offset. */
static void begin_at(struct ha_replica *r, int64_t offset)
{
    int64_t end = store_log_end(r->store);
    if (end)
        LOG(LOG_WARN, "ha",
            "the master has deleted the log between offset %" PRId64 ", where this one ends, and %" PRId64
            ": this replica begins again there",
            end, offset);
    else if (r->epochs)
        LOG(LOG_INFO, "ha", "the master's log begins at offset %" PRId64 ": the store begins there too", offset);
    else
        LOG(LOG_WARN, "ha",
            "the master sends its log from offset %" PRId64 " on, and the store begins there. Java's masters leave out "
            "all but their last file: crocket help replicas says how a new slave gets the older messages",
            offset);
    r->events.begin_at(r->events.arg, offset);
    repeater_end(&r->thread);
}

/* Handles the header of a piece of the log. Returns false with err if it is not valid. */
static bool begin_piece(struct ha_replica *r, struct stream *s, const struct ha_chunk *c, struct err *err)
{
    int64_t next = s->at + (int64_t)ha_input_log(&s->in).len;
    if (r->epochs && c->epoch.epoch && epochs_add(r->epochs, (struct epoch){c->epoch.epoch, c->epoch.start}, err))
        return false;
    if (c->offset < 0) {
        s->tables = ha_tables_version(c->offset);
        return true;
    }
    s->confirmed = c->confirmed;
    if (c->offset > next && next == s->at) {
        if (c->offset % r->conf->mappedFileSizeCommitLog)
            return err_set(err, EPROTO,
                           "the master's log begins at offset %" PRId64 ", where no file of this replica can begin: "
                           "give this replica the master's mappedFileSizeCommitLog and an empty data directory",
                           c->offset) == 0;
        begin_at(r, c->offset);
        return err_set(err, ECANCELED, "the store is opened again") == 0;
    }
    if (c->len == 0)
        return true;
    if (c->offset != next)
        return err_set(err, EPROTO, "the master sent offset %" PRId64 ", not %" PRId64, c->offset, next) == 0;
    s->busy = true;
    return true;
}

static bool take_pieces(struct ha_replica *r, struct stream *s, struct err *err)
{
    struct ha_chunk c;
    enum ha_input_step step;
    s->busy = s->in.missing > 0;
    while ((step = ha_input_next(&s->in, r->epochs, &c)) == HA_INPUT_CHUNK)
        if (!begin_piece(r, s, &c, err))
            return false;
    if (step == HA_INPUT_BAD)
        return err_set(err, EPROTO, "the master sent something that is not part of a log") == 0;
    if (ha_input_is_ready(&s->in) && !take_log(r, s, err))
        return false;
    int64_t end = store_log_end(r->store);
    ha_tables_log_reached(r->tables, end);
    if (r->epochs) {
        store_confirm(r->store, s->confirmed < end ? s->confirmed : end);
        if (end >= s->master_end)
            replicas_whole_again(broker_replicas(r->broker));
    }
    return true;
}

/* Waits until there is something to read, or until this replica has something else to do. While the log flows, the read
 * itself waits, for LOOK_MS at most, which saves a system call in each round. */
static bool may_read(struct ha_replica *r, struct stream *s)
{
    if (s->copying)
        return net_stream_wait(&s->net, TABLES_MS);
    if (s->busy)
        return true;
    /* Without a controller, follow_tables and ha_tables_foreign depend on what another thread finds. */
    int64_t most = r->epochs ? AGAIN_MS : LOOK_MS;
    int64_t due = s->said_ms + r->conf->haSendHeartbeatInterval;
    int64_t silent = atomic_load(&r->heard_ms) + r->conf->haHousekeepingInterval + 1;
    int64_t left = (due < silent ? due : silent) - clock_mono_ms();
    return net_stream_wait(&s->net, left < most ? left : most);
}

/* Reports the same offset again if the master has heard nothing for haSendHeartbeatInterval. */
static bool beat(struct ha_replica *r, struct stream *s)
{
    return clock_mono_ms() - s->said_ms < r->conf->haSendHeartbeatInterval || report(r, s, s->reported);
}

/* Reads once from the connection to the master. Returns false with err if it has to be closed. */
static bool receive(struct ha_replica *r, struct stream *s, struct err *err)
{
    if (r->epochs == NULL && ha_tables_foreign(r->tables))
        return err_set(err, EEXIST, "the master's log does not continue this one") == 0;
    if (!follow_tables(r, s))
        return err_set(err, EPIPE, "the master is gone") == 0;
    uint8_t *room = ha_input_room(&s->in, RECEIVE);
    if (room == NULL)
        return err_set(err, ENOMEM, "out of memory for the master's log") == 0;
    int64_t began = clock_mono_ms();
    bool reads = may_read(r, s);
    ssize_t n = reads ? net_stream_receive(&s->net, room, RECEIVE) : -1;
    int error = n >= 0 ? 0 : reads ? errno : EAGAIN;
    if (n == 0)
        return err_set(err, ECONNRESET, "the master closed the connection") == 0;
    if (error == EINTR)
        return true;
    if (error == EAGAIN) {
        s->busy = false;
        if (began - atomic_load(&r->heard_ms) > r->conf->haHousekeepingInterval)
            return err_set(err, EPIPE, "the master is silent") == 0;
        return beat(r, s) || err_set(err, EPIPE, "the master is gone") == 0;
    }
    if (error)
        return err_set(err, error, "cannot read from the master: %s", net_stream_error(&s->net, error)) == 0;
    ha_input_received(&s->in, (size_t)n);
    atomic_store(&r->heard_ms, clock_mono_ms());
    if (!take_pieces(r, s, err))
        return false;
    return (report_progress(r, s, (size_t)n) && beat(r, s)) || err_set(err, EPIPE, "the master is gone") == 0;
}

/* ---- comparing both logs, under a controller ---- */

static bool read_all(struct ha_replica *r, struct stream *s, uint8_t *to, size_t n)
{
    for (size_t got = 0; got < n;) {
        if (repeater_stopping(&r->thread) || clock_mono_ms() - atomic_load(&r->heard_ms) > DIAL_MS)
            return false;
        ssize_t some = net_stream_wait(&s->net, LOOK_MS) ? net_stream_receive(&s->net, to + got, n - got) : -2;
        if (some == 0 || (some == -1 && errno != EAGAIN && errno != EINTR))
            return false;
        got += some > 0 ? (size_t)some : 0;
    }
    return true;
}

static bool hear_epochs(struct ha_replica *r, struct stream *s, struct ha_greeting *g, struct epoch **out)
{
    uint8_t bytes[HA_GREETING];
    if (!read_all(r, s, bytes, HA_GREETING) || !ha_greeting_read(g, bytes))
        return false;
    *out = calloc(g->epochs + 1, sizeof **out);
    for (uint32_t i = 0; *out && i < g->epochs; i++) {
        struct ha_epoch e;
        if (!read_all(r, s, bytes, HA_EPOCH))
            return false;
        ha_epoch_read(&e, bytes);
        (*out)[i] = (struct epoch){e.epoch, e.start};
    }
    return *out != NULL;
}

static void master_address(struct ha_replica *r, char out[128])
{
    pthread_mutex_lock(&r->lock);
    memcpy(out, r->address, sizeof r->address);
    pthread_mutex_unlock(&r->lock);
}

/* Compares the epochs of the master's log with those of this replica's log. Returns true if the master's log continues
 * this one. Returns false if the end of this log has to be removed first, or if the master belongs to another group. */
static bool agree(struct ha_replica *r, struct stream *s, struct err *err)
{
    uint8_t bytes[HA_HELLO];
    char master[sizeof r->address];
    struct ha_greeting g;
    struct epoch *theirs = NULL;
    struct ha_hello hello = {
        .broker_id = broker_configuration(r->broker)->brokerId, .tables = true, .fetches = digest_fetches(r->broker)};
    ha_hello_write(bytes, &hello);
    bool heard = say(r, s, bytes, sizeof bytes) && hear_epochs(r, s, &g, &theirs);
    int64_t begin = store_log_begin(r->store);
    int64_t common = heard && s->at ? epochs_common_end(r->epochs, begin, s->at, theirs, g.epochs, g.log_end) : 0;
    free(theirs);
    s->master_end = heard ? g.log_end : INT64_MAX;
    if (!heard)
        return err_set(err, EPROTO, "the master did not send its epochs") == 0;
    int32_t last = epochs_last(r->epochs).number;
    if (g.last_epoch < last)
        return err_set(err, ESTALE, "it was master in epoch %" PRId32 ", but there is an epoch %" PRId32 " already",
                       g.last_epoch, last) == 0;
    if (common < 0)
        return err_set(err, EEXIST,
                       "this broker has messages that the master's group never had; to let it join, move the "
                       "contents of its data directory away") == 0;
    master_address(r, master);
    if (!r->events.may_follow(r->events.arg, master, common, err))
        return false;
    /* An epoch that begins at the end of this log has no messages here yet, and the next messages may belong to an
     * older epoch. */
    if (common == s->at)
        return epochs_cut(r->epochs, s->at, err) == 0;
    assert(common >= 0 && common < s->at);
    r->events.cut_at(r->events.arg, common);
    LOG(LOG_WARN, "ha",
        "removing %" PRId64 " bytes from offset %" PRId64 " on: the new master's log differs from there on",
        s->at - common, common);
    repeater_end(&r->thread);
    return err_set(err, ECANCELED, "the store is opened again") == 0;
}

/* Reports the end of this log, from which on the master has to send. The master considers everything before it safe, so
 * with synchronous flush it has to be on the disk first. */
static bool report_end(struct ha_replica *r, struct stream *s, struct err *err)
{
    if (store_sync_flush(r->store) && !store_wait_flushed(r->store, s->at))
        return err_set(err, EBUSY, "the own disk takes too long for what came before") == 0;
    return report(r, s, s->at) || err_set(err, EPIPE, "the master closed the connection") == 0;
}

static void set_connection(struct ha_replica *r, int fd)
{
    pthread_mutex_lock(&r->lock);
    r->fd = fd;
    pthread_mutex_unlock(&r->lock);
}

/* Closes the connection to the master. Other threads call it, with `lock` held, to wake the thread that reads from it. */
static void break_connection(struct ha_replica *r)
{
    if (r->fd >= 0)
        shutdown(r->fd, SHUT_RDWR);
}

/* Starts copying the master's tables. This has to wait for the master's epochs, because a newly elected master first
 * takes over the tables of its predecessor.
 *
 * Elections compare only logs, and a restarted broker may have an old disk. So it gets the tables before it asks for the
 * log: once that is complete, it can be elected without another response of this master. The master does not wait long
 * for the first report, so on a slow link the log comes first after all. But it never comes before the ends of queues:
 * returns false with err if those are missing. */
static bool begin_tables(struct ha_replica *r, struct stream *s, struct err *err)
{
    char master[128];
    int64_t until = clock_mono_ms() + r->conf->haHousekeepingInterval / 2;
    master_address(r, master);
    if (master[0] == '\0' || !replicas_may_have_more(broker_replicas(r->broker))) {
        ha_tables_master(r->tables, str_from(master));
        return true;
    }
    ha_tables_copy_first(r->tables, str_from(master), s->master_end);
    while (!ha_tables_first_has_ended(r->tables) && (clock_mono_ms() < until || ha_tables_lack_ends(r->tables, err)) &&
           !repeater_stopping(&r->thread) && !atomic_load(&r->moved))
        thread_sleep_ms(TABLES_MS);
    return !ha_tables_lack_ends(r->tables, err);
}

/* Has this replica's data compared with the master's (ha_verify.c) once it has caught up. */
static void note_caught_up(struct ha_replica *r, struct stream *s)
{
    char master[sizeof r->address];
    if (s->caught_up || store_log_end(r->store) < s->master_end)
        return;
    s->caught_up = true;
    master_address(r, master);
    digest_follow(r->broker, master);
}

/* Tells operators why this replica does not copy, if this lasts. why NULL: it copies, or has another master. */
static void tell(struct ha_replica *r, struct err *why)
{
    int64_t now = clock_mono_ms();
    if (why == NULL)
        copy_works(r->broker, COPIED_LOG);
    r->failing_ms = why == NULL ? 0 : r->failing_ms ? r->failing_ms : now;
    if (why == NULL || now - r->failing_ms < TROUBLE_MS)
        return;
    int64_t ahead = r->epochs ? 0 : ha_tables_ahead(r->tables);
    if (ahead) /* a master without a controller closes the connection, and only its log says why */
        err_fill(why, EEXIST, "this log is %" PRId64 " bytes longer", ahead);
    copy_fails(r->broker, COPIED_LOG, why);
}

/* Begins the connection with a ticket if the master gives one. Otherwise it may let this replica in all the same: it has no
 * users, or it is a legacy server. Returns false with err if the connection is broken. */
static bool show_ticket(struct ha_replica *r, struct stream *s, struct err *err)
{
    char master[sizeof r->address];
    uint8_t bytes[HA_TICKET_MARK_SIZE + TICKET_SIZE] = HA_TICKET_MARK;
    struct str ticket = STR_NULL;
    master_address(r, master);
    struct peer *peer = rem_own_signer() && master[0] ? peers_take(r->peers, "-", err) : NULL;
    bool has = peer && rmq_replication_ticket(&peer->client, master, &ticket, err) == 0 && ticket.len == TICKET_SIZE;
    if (has)
        memcpy(bytes + HA_TICKET_MARK_SIZE, ticket.ptr, TICKET_SIZE);
    peers_give(r->peers, peer, PEER_ANSWERED);
    atomic_store(&r->heard_ms, clock_mono_ms());
    return !has || say(r, s, bytes, sizeof bytes) || err_set(err, EPIPE, "the master closed the connection") == 0;
}

static void follow(struct ha_replica *r, const char *address)
{
    struct err err;
    struct stream s = {0};
    r->failing_ms = r->failing_ms ? r->failing_ms : clock_mono_ms();
    char master[128];
    master_address(r, master);
    bool going = broker_port_open(&s.net, master, address,
                                  tls_covers_replication() ? NET_STREAM_AS_CONFIGURED : NET_STREAM_PLAIN,
                                  clock_mono_ms() + DIAL_MS, &err) == 0;
    int64_t began = 0;
    atomic_store(&r->refused, !going && err.code == ECONNREFUSED);
    set_connection(r, s.net.fd);
    atomic_store(&r->heard_ms, clock_mono_ms());
    s.at = store_log_end(r->store);
    if (going) {
        net_socket_watch_peer(s.net.fd, NET_LOST_MS);
        LOG(LOG_INFO, "ha", "copying the log of %s from offset %" PRId64 " on", address, s.at);
        going =
            show_ticket(r, &s, &err) && (r->epochs ? agree(r, &s, &err) : ha_tables_check_master(r->tables, &err) == 0);
        going = going && (r->epochs == NULL || begin_tables(r, &s, &err));
        going = going && report_end(r, &s, &err) && net_stream_block(&s.net, LOOK_MS, &err) == 0;
        r->complained &= !going;
        began = going ? clock_mono_ms() : 0;
        broker_follows(r->broker, going);
    }
    if (began && r->events.copies)
        r->events.copies(r->events.arg);
    if (began && r->epochs)
        broker_register_soon(r->broker);
    /* `moved` has to be checked because a former master that is silent does not close the connection. */
    while (going && !repeater_stopping(&r->thread) && !atomic_load(&r->moved)) {
        grace_leave();
        note_caught_up(r, &s);
        going = receive(r, &s, &err);
        if (going && r->failing_ms && clock_mono_ms() - began >= AGAIN_MS)
            tell(r, NULL);
    }
    if (began) {
        atomic_store(&r->ended_ms, clock_mono_ms());
        if (clock_mono_ms() - began >= AGAIN_MS)
            atomic_store(&r->again_ms, SOON_MS);
    }
    digest_follow(r->broker, NULL);
    broker_follows(r->broker, false);
    tell(r, going || atomic_load(&r->moved) || repeater_stopping(&r->thread) ? NULL : &err);
    /* No warning while the group changes its master, as failures are expected then. */
    going |= atomic_load(&r->moved) || atomic_load(&r->again_ms) < AGAIN_MS;
    if (!going && !r->complained && !repeater_stopping(&r->thread))
        LOG(LOG_WARN, "ha", "cannot copy the log of %s: %s; trying again", address, err.text);
    r->complained = !going;
    set_connection(r, -1);
    net_stream_close(&s.net);
    ha_input_free(&s.in);
}

/* ---- connecting to the master ---- */

static int64_t copy_log(void *arg)
{
    struct ha_replica *r = arg;
    char address[128];
    /* Only the end of a rebuild shows where this log ends, and the master would acknowledge sends up to a false end. The
     * master does not count as lost meanwhile, or the controller might elect this broker in its place. */
    if (store_rebuilding(r->store))
        return LOOK_MS;
    pthread_mutex_lock(&r->lock);
    atomic_store(&r->moved, false);
    snprintf(address, sizeof address, "%s", r->conf->haMasterAddress ? r->conf->haMasterAddress : r->ha_address);
    pthread_mutex_unlock(&r->lock);
    if (address[0])
        follow(r, address);
    if (repeater_stopping(&r->thread))
        return 0;
    r->events.lost(r->events.arg);
    if (r->epochs == NULL)
        broker_register_soon(r->broker); /* the name server's answer contains the master's address */
    int64_t rest = atomic_load(&r->again_ms);
    atomic_compare_exchange_strong(&r->again_ms, &rest, rest * 2 < AGAIN_MS ? rest * 2 : AGAIN_MS);
    return rest;
}

void ha_replica_master(struct ha_replica *r, struct str ha_address, struct str address)
{
    pthread_mutex_lock(&r->lock);
    bool changed = !str_eq(ha_address, str_from(r->ha_address)) || !str_eq(address, str_from(r->address));
    if (changed) {
        snprintf(r->ha_address, sizeof r->ha_address, "%.*s", STR_ARG(ha_address));
        snprintf(r->address, sizeof r->address, "%.*s", STR_ARG(address));
        if (r->epochs == NULL)
            ha_tables_master(r->tables, address);
        atomic_store(&r->moved, true);
        atomic_store(&r->again_ms, SOON_MS);
        break_connection(r); /* after the unlock, the connection may be one to the new master */
    }
    pthread_mutex_unlock(&r->lock);
    if (changed) {
        LOG(LOG_INFO, "ha", "the master is %.*s, its replication port %.*s", STR_ARG(address), STR_ARG(ha_address));
        repeater_wake(&r->thread);
    }
}

/* ---- starting and stopping ---- */

int ha_replica_start(struct ha_replica **out, struct broker *b, struct peers *peers,
                     const struct ha_replica_events *events, struct err *err)
{
    struct ha_replica *r = calloc(1, sizeof *r);
    if (r == NULL)
        return err_set(err, ENOMEM, "out of memory for replication");
    r->broker = b;
    r->store = broker_store(b);
    r->conf = broker_store_configuration(b);
    r->epochs = broker_epochs(b);
    r->events = *events;
    r->peers = peers;
    r->again_ms = AGAIN_MS;
    r->fd = -1;
    pthread_mutex_init(&r->lock, NULL);
    repeater_init(&r->thread);
    r->tables = ha_tables_new(b, peers, err);
    if (r->tables == NULL || repeater_start(&r->thread, "ha-replica", copy_log, r, err)) {
        ha_replica_free(r);
        return -1;
    }
    *out = r;
    return 0;
}

bool ha_replica_is_refused(const struct ha_replica *r)
{
    return atomic_load(&r->refused);
}

static bool is_silent(const struct ha_replica *r)
{
    return clock_mono_ms() - atomic_load(&r->heard_ms) > r->conf->haSendHeartbeatInterval + LATE_MS;
}

void ha_replica_take_over(struct ha_replica *r, int64_t patience_ms)
{
    int64_t until = clock_mono_ms() + patience_ms;
    while (broker_is_following(r->broker) && !is_silent(r) && clock_mono_ms() < until)
        thread_sleep_ms(1);
    bool ended = !broker_is_following(r->broker) && clock_mono_ms() - atomic_load(&r->ended_ms) < ENDED_MS;
    ha_replica_stop(r);
    if (ended)
        ha_tables_copy_last(r->tables);
}

void ha_replica_stop(struct ha_replica *r)
{
    if (r == NULL)
        return;
    repeater_end(&r->thread);
    pthread_mutex_lock(&r->lock);
    break_connection(r);
    pthread_mutex_unlock(&r->lock);
    repeater_stop(&r->thread);
    if (r->tables)
        ha_tables_stop(r->tables);
    copy_works(r->broker, COPIED_LOG);
    copy_works(r->broker, COPIED_SETTINGS);
}

void ha_replica_free(struct ha_replica *r)
{
    if (r == NULL)
        return;
    ha_replica_stop(r);
    ha_tables_free(r->tables);
    repeater_free(&r->thread);
    pthread_mutex_destroy(&r->lock);
    free(r);
}
