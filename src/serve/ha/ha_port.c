/*
 * Sends the log to replicas. The steps on a replica's connection:
 *
 *   1. With users, the replica first sends a ticket (admit). Under a controller, it then sends its broker id and gets the epochs of this broker's log.
 *   2. The first report of the replica says where its log ends. pump() sends the log from there on, and continues
 *      whenever the log has grown.
 *   3. Each further report says up to which offset the replica has the log. Sends that waited for this offset are
 *      answered.
 *
 * Parts of the log that may have to be read from the disk are first loaded into memory by the thread ha-read.
 *
 * The log is sent unchecked; the replica checks it. It closes the connection at a damaged record or, if the size is
 * damaged, waits for the rest of it. In both cases ha-read checks the records that the replica needs next, and restores
 * them from another copy. The next connection gets past them.
 *
 * The connection is closed if the replica is silent for haHousekeepingInterval, is so slow that the part of the log it
 * needs is deleted, reports more than the log has, or if this broker becomes a slave. The replica then connects again.
 */
#include "serve/ha/ha_replica.h"

#include "base/log.h"
#include "broker/access/tickets.h"
#include "broker/ha/epochs.h"
#include "broker/ha/replicas.h"
#include "net/limits/limit_rates.h"
#include "net/tls/tls.h"
#include "os/workers.h"
#include "serve/ha/piece_size.h"
#include "store/replica.h"
#include "wire/ha/ha_frame.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

enum {
    /* Pieces are copied to the output buffer until it has this many bytes, so that they leave in one write with their
     * headers. For more, sendfile saves more than a second system call costs. TLS has to copy anyway; its limit keeps the
     * connection from sending before the round ends, which would let one replica occupy the loop. */
    COPIED_MAX = 8 * 1024 + HA_HEAD_MAX,
    COPIED_MAX_TLS = 255 * 1024,
    /* Most bytes in the output buffer. The kernel has its own buffer, which grows with bandwidth and delay. */
    UNSENT_MAX = 2 * 1024 * 1024,
    FEW_BYTES = 1380, /* most bytes of the log in one piece for a replica that yields: with the header one packet */
    WARM_BYTES = 4 * 1024 * 1024,
    REPAIR_BYTES = 4 * 1024 * 1024,
    FIRST_REPORT_MS = 5000,
    MS_NS = 1000000,
    EPOCHS_TOLD = 1024, /* most epochs that a replica gets in the handshake, beginning with the newest */
};

/* The connection of one replica. */
struct copy {
    struct replica replica;
    struct ha_port *port;
    struct net_loop *loop;
    struct net_conn *conn; /* NULL after it was closed; see free_if_gone */
    int64_t next;          /* offset of the next byte to send; -1 before the first report */
    struct piece_size piece;
    struct net_task grown; /* runs when the log has grown */
    atomic_bool grown_posted;
    bool admitted;
    bool ended;          /* the last piece is written; see end_as_master */
    bool greeted;        /* the handshake under a controller is finished */
    int64_t tables_told; /* table version that was announced to the replica last */
    struct net_timer beat;
    int64_t sent_ms, heard_ms; /* monotonic times */
    struct work cold;          /* task for the thread ha-read: loads old parts of the log into memory */
    struct net_task warmed;
    struct quota_account used;
    struct net_timer even; /* fires when the connection may send again after it has reached its rate limit */
    int64_t warm_to;       /* the log is in memory from `next` up to this offset */
    bool warming;
    bool yields;             /* the connection keeps few packets on the way (REPLICA_YIELDS) */
    int64_t began, reported; /* where the replica's log ended at its first report, and at its last */
    int64_t waited_at;       /* `reported` at the last heartbeat, if more had been sent; otherwise -1 */
    struct {
        struct work work; /* task for the thread ha-read */
        struct net_task done;
        int64_t offset;
        int64_t mended_before, mended; /* store_stats.mended at the first report, and after the task */
        bool stuck, runs;
    } repair;
};

struct ha_port {
    struct broker *broker;
    struct replicas *replicas;
    struct store *store;
    const struct store_conf *conf;
    struct epochs *epochs; /* NULL without a controller */
    struct net_listener *listener;
    struct net_protocol protocol;
    struct workers *readers;
    atomic_bool stopped;
};

/* ---- sending the log ---- */

static void release_range(void *arg)
{
    struct store_range *r = arg;
    store_range_release(r);
    free(r);
}

/* Announces a new table version to the replica. It copies the tables through the broker's normal port, and reports when
 * it has them. */
static void tell_tables(struct copy *c)
{
    uint8_t head[HA_HEAD_MAX];
    int64_t version = replicas_tables(c->port->replicas);
    if (!c->replica.tells_tables || c->tables_told == version)
        return;
    const struct ha_chunk chunk = {.offset = ha_tables_version(version)};
    ha_chunk_write(head, c->port->epochs, &chunk);
    buf_add(net_conn_out(c->conn), head, ha_chunk_size(c->port->epochs));
    net_conn_written(c->conn);
    c->tables_told = version;
}

static void add_head(struct copy *c, uint32_t len)
{
    struct ha_port *p = c->port;
    uint8_t head[HA_HEAD_MAX];
    struct ha_chunk chunk = {.offset = c->next, .len = len};
    /* The replica has said where its log ends. */
    assert(c->admitted && c->next >= 0 && (p->epochs == NULL || c->greeted));
    if (p->epochs) {
        int64_t end;
        struct epoch e = epochs_at(p->epochs, c->next, &end);
        chunk.epoch = (struct ha_epoch){e.number, e.start};
        /* Consumers of a replica must not see messages that are not flushed here: this broker could still lose them. */
        int64_t confirmed = store_confirmed(p->store),
                sure = store_sync_flush(p->store) ? store_flushed(p->store) : store_log_end(p->store);
        chunk.confirmed = confirmed < sure ? confirmed : sure;
    }
    ha_chunk_write(head, p->epochs, &chunk);
    buf_add(net_conn_out(c->conn), head, ha_chunk_size(p->epochs));
    c->sent_ms = net_loop_now_ms(c->loop);
}

/* Counts the bytes sent to a replica if haFlowControlEnable is set. Returns true if the limit is reached; then a timer
 * continues sending later. */
static bool has_enough(struct copy *c, int64_t sent)
{
    const struct store_conf *conf = c->port->conf;
    if (!conf->haFlowControlEnable)
        return false;
    int64_t now = net_loop_now_ms(c->loop) * MS_NS;
    int64_t wait = quota_use(&c->used, QUOTA_BYTES, sent, conf->maxHaTransferByteInSecond, now);
    if (wait > 0)
        net_timer_set(c->loop, &c->even, wait / MS_NS + 1);
    return wait > 0;
}

static bool send_piece(struct copy *c, const struct store_range *range)
{
    struct buf *out = net_conn_out(c->conn);
    struct store_range r = *range;
    size_t copied_max = net_conn_is_encrypted(c->conn) ? COPIED_MAX_TLS : COPIED_MAX;
    add_head(c, range->len);
    piece_size_sent(&c->piece, c->next, c->sent_ms);
    if (range->map && net_conn_unsent(c->conn) + range->len <= copied_max) {
        net_conn_send_mapped(c->conn, range->map, range->len);
        net_conn_written(c->conn);
        store_range_release(&r);
    } else {
        struct store_range *held = malloc(sizeof *held);
        if (held == NULL) {
            store_range_release(&r);
            return false;
        }
        *held = *range;
        net_conn_written(c->conn);
        net_conn_send_file(c->conn, range->fd, range->offset, range->len, release_range, held);
    }
    c->next += range->len;
    (void)has_enough(c, range->len);
    return buf_ok(out);
}

/* Loads the next part of the log into memory. Runs on the thread ha-read. */
static void warm(struct work *w)
{
    struct copy *c = LIST_ENTRY(w, struct copy, cold);
    store_copy_warm(c->port->store, c->next, WARM_BYTES);
    net_loop_post(c->loop, &c->warmed);
}

/* Returns how many bytes of the log may be sent in one piece. A piece must not continue into the next epoch. */
static uint32_t piece_max(const struct copy *c)
{
    int64_t max = c->yields ? FEW_BYTES : piece_size_max(&c->piece, c->port->conf), end;
    if (c->port->epochs) {
        epochs_at(c->port->epochs, c->next, &end);
        assert(end > c->next);
        max = end - c->next < max ? end - c->next : max;
    }
    return (uint32_t)max;
}

static enum store_copy_status next_piece(const struct copy *c, struct store_range *out)
{
    uint32_t max = piece_max(c);
    if (store_copy_restored(c->port->store, c->next, &max, out))
        return COPY_FOUND;
    return store_copy(c->port->store, c->next, max, c->next < c->warm_to, out);
}

static void grown(struct replica *r)
{
    struct copy *c = LIST_ENTRY(r, struct copy, replica);
    if (atomic_exchange(&c->grown_posted, true))
        return;
    /* On a thread without a loop, net_loop_post_near would run the task at once, while the caller holds the lock of the
     * replicas. */
    if (net_loop_current())
        net_loop_post_near(c->loop, &c->grown);
    else
        net_loop_post(c->loop, &c->grown);
}

static void piece_sent(void *conn)
{
    struct copy *c = *net_conn_state(conn);
    if (c)
        grown(&c->replica);
}

/* Returns whether more of the log may be written to the connection now. */
static bool has_room(struct copy *c)
{
    int mode = atomic_load(&c->replica.mode);
    bool yields = mode == REPLICA_YIELDS;
    if (yields != c->yields)
        net_conn_yield(c->conn, yields);
    c->yields = yields;
    return mode != REPLICA_RESTS && net_conn_unsent(c->conn) < (size_t)(yields ? FEW_BYTES : UNSENT_MAX);
}

static void close_as_replica(void *conn)
{
    net_conn_close(conn, "this broker is not the master any more");
}

/* A replica learns the confirmed offset only with the next piece. Without a last one the next master would hide messages
 * that consumers have seen here, until its own replicas have connected. */
static void end_as_master(struct copy *c)
{
    bool is_idle = c->port->epochs && !c->ended && c->reported >= c->next && net_conn_unsent(c->conn) == 0;
    if (is_idle) {
        c->ended = true;
        add_head(c, 0);
        net_conn_when_sent(c->conn, close_as_replica, c->conn);
    } else if (!c->ended) {
        close_as_replica(c->conn);
    }
}

/* Sends the log to a replica until its end, or until the output buffer is full. */
static void pump(struct copy *c)
{
    net_assert_on_loop(c->loop);
    if (c->conn && c->next >= 0 && broker_is_slave(c->port->broker)) {
        end_as_master(c);
        return;
    }
    if (c->conn && c->next >= 0)
        tell_tables(c);
    while (c->conn && c->next >= 0 && !c->warming && has_room(c)) {
        struct store_range r;
        if (has_enough(c, 0))
            return;
        enum store_copy_status st = next_piece(c, &r);
        if (st == COPY_AT_END)
            return;
        if (st == COPY_COLD) {
            c->warming = workers_add(c->port->readers, &c->cold);
            return;
        }
        if (st == COPY_GONE) {
            LOG(LOG_WARN, "ha", "replica %s wants the log from offset %" PRId64 " on, which this broker does not have",
                c->replica.address, c->next);
            net_conn_close(c->conn, "it wants a part of the log that is not there");
            return;
        }
        if (!send_piece(c, &r)) {
            net_conn_close(c->conn, "out of memory");
            return;
        }
        if (c->yields)
            net_conn_when_sent(c->conn, piece_sent, c->conn);
    }
}

/* ---- repairing the log ---- */

/* Runs on the thread ha-read. */
static void repair(struct work *w)
{
    struct copy *c = LIST_ENTRY(w, struct copy, repair.work);
    struct store_stats st;
    store_copy_repair(c->port->store, c->repair.offset, REPAIR_BYTES, c->repair.stuck, &c->port->stopped);
    store_stats(c->port->store, &st);
    c->repair.mended = st.mended;
    net_loop_post(c->loop, &c->repair.done);
}

/* Starts a check of what the replica was sent but has not taken. */
static void start_repair(struct copy *c, bool stuck)
{
    struct ha_port *p = c->port;
    if (c->reported >= c->next || c->repair.runs || atomic_load(&p->stopped) || broker_is_slave(p->broker))
        return;
    c->repair.offset = c->reported;
    c->repair.stuck = stuck;
    c->repair.runs = workers_add(p->readers, &c->repair.work);
}

/* ---- opening and closing connections ---- */

/* Frees a closed connection, unless a task or the thread ha-read still uses it. Runs on the connection's event loop. */
static void free_if_gone(struct copy *c)
{
    net_assert_on_loop(c->loop);
    if (c->conn == NULL && !c->warming && !c->repair.runs && !atomic_load(&c->grown_posted))
        free(c);
}

static void grown_task(struct net_loop *l, struct net_task *t)
{
    struct copy *c = LIST_ENTRY(t, struct copy, grown);
    atomic_store(&c->grown_posted, false);
    pump(c);
    free_if_gone(c);
}

static void warmed_task(struct net_loop *l, struct net_task *t)
{
    struct copy *c = LIST_ENTRY(t, struct copy, warmed);
    c->warming = false;
    c->warm_to = c->next + WARM_BYTES;
    pump(c);
    free_if_gone(c);
}

static void repaired_task(struct net_loop *l, struct net_task *t)
{
    struct copy *c = LIST_ENTRY(t, struct copy, repair.done);
    /* The replica still has the damaged bytes, also if another reader has restored them here. */
    if (c->conn && c->reported == c->repair.offset && c->repair.mended != c->repair.mended_before)
        net_conn_close(c->conn, "it may have got a damaged message, which is restored now");
    c->repair.runs = false;
    free_if_gone(c);
}

static void even(struct net_loop *l, struct net_timer *t)
{
    pump(LIST_ENTRY(t, struct copy, even));
}

/* Returns how long the replica may be silent. After the handshake under a controller, Java's replicas send their offset
 * only with the first heartbeat. */
static int64_t patience_of(const struct copy *c)
{
    return c->next < 0 && !c->greeted ? FIRST_REPORT_MS : c->port->conf->haHousekeepingInterval;
}

/* Sends a heartbeat to the replica, and closes the connection if the replica has been silent for too long. */
static void beat(struct net_loop *l, struct net_timer *t)
{
    struct copy *c = LIST_ENTRY(t, struct copy, beat);
    int64_t now = net_loop_now_ms(l);
    if (now - c->heard_ms > patience_of(c)) {
        net_conn_close(c->conn, c->next < 0 ? "it did not say what it wants" : "it was silent for too long");
        return;
    }
    if (c->reported == c->waited_at)
        start_repair(c, true);
    c->waited_at = c->reported < c->next ? c->reported : -1;
    if (c->next >= 0 && now - c->sent_ms >= c->port->conf->haSendHeartbeatInterval) {
        add_head(c, 0);
        net_conn_written(c->conn);
    }
    int64_t interval = c->port->conf->haSendHeartbeatInterval, silent = c->heard_ms + patience_of(c) + 1;
    int64_t due = c->next >= 0 ? c->sent_ms + interval : now + interval / 2 + 1;
    net_timer_set(l, t, (due < silent ? due : silent) - now);
}

static void opened(struct net_conn *conn)
{
    struct ha_port *p = net_conn_user(conn);
    struct copy *c = calloc(1, sizeof *c);
    if (c == NULL) {
        net_conn_close(conn, "out of memory");
        return;
    }
    c->port = p;
    c->conn = conn;
    c->loop = net_conn_loop(conn);
    c->next = c->waited_at = -1;
    c->replica.id = REPLICA_NO_ID;
    c->replica.since_ns = net_conn_ref(conn).since_ns;
    c->replica.grown = grown;
    c->grown.fn = grown_task;
    c->cold.run = warm;
    c->warmed.fn = warmed_task;
    c->repair.work.run = repair;
    c->repair.done.fn = repaired_task;
    c->beat.fn = beat;
    c->even.fn = even;
    c->heard_ms = c->sent_ms = net_loop_now_ms(c->loop);
    net_address_format(net_conn_peer(conn), c->replica.address);
    *net_conn_state(conn) = c;
    net_timer_set(c->loop, &c->beat, c->port->conf->haSendHeartbeatInterval / 2 + 1);
}

/* Starts sending after the replica's first report. Offset 0 means that the replica has no log. */
static bool begin_copy(struct copy *c, int64_t offset)
{
    assert(c->next < 0 && offset >= 0); /* a connection joins the replicas once */
    struct store_stats st;
    if (broker_is_slave(c->port->broker))
        return false; /* this broker is not the master */
    store_stats(c->port->store, &st);
    if (offset > st.log_max) {
        LOG_LIMITED(LOG_WARN, "ha",
                    "%s wants the log from offset %" PRId64 " on, but it ends at %" PRId64
                    ": it is not a replica of this broker, or it has messages that this broker has lost",
                    c->replica.address, offset, st.log_max);
        return false;
    }
    /* If the messages at the replica's offset are already deleted, it gets the log from its first remaining file on. */
    c->next = offset > st.log_min ? offset : st.log_min;
    c->began = offset;
    c->piece.has = c->next;
    c->repair.mended_before = st.mended;
    if (c->next > offset) { /* tells the replica where the log begins, even if the log is empty */
        add_head(c, 0);
        net_conn_written(c->conn);
    }
    replica_join(c->port->replicas, &c->replica);
    LOG(LOG_INFO, "ha", "replica %s copies the log from offset %" PRId64 " on, %" PRId64 " bytes behind",
        c->replica.address, c->next, st.log_max - c->next);
    return true;
}

/* Handles the handshake of a replica under a controller. */
static bool greet(struct copy *c, const uint8_t *bytes)
{
    struct ha_hello hello;
    struct epoch list[EPOCHS_TOLD];
    uint8_t head[HA_GREETING];
    if (!ha_hello_read(&hello, bytes) || broker_is_slave(c->port->broker))
        return false;
    size_t n = epochs_copy(c->port->epochs, list, EPOCHS_TOLD);
    struct ha_greeting g = {store_log_end(c->port->store), n ? list[n - 1].number : 0, (uint32_t)n};
    ha_greeting_write(head, &g);
    buf_add(net_conn_out(c->conn), head, sizeof head);
    for (size_t i = 0; i < n; i++) {
        ha_epoch_write(head, &(struct ha_epoch){list[i].number, list[i].start});
        buf_add(net_conn_out(c->conn), head, HA_EPOCH);
    }
    net_conn_written(c->conn);
    c->replica.id = hello.broker_id;
    c->replica.learner = hello.learner;
    c->replica.tells_tables = hello.tables;
    c->replica.fetches = hello.fetches;
    return c->greeted = true;
}

/* Decides by the first bytes of a connection whether it may copy the log. Returns how many of them are a ticket, or -1. */
static ptrdiff_t admit(struct copy *c, const uint8_t *bytes, size_t len, size_t *want)
{
    struct err err;
    bool has_ticket = len >= HA_TICKET_MARK_SIZE && memcmp(bytes, HA_TICKET_MARK, HA_TICKET_MARK_SIZE) == 0;
    *want = HA_TICKET_MARK_SIZE + (has_ticket ? TICKET_SIZE : 0);
    if (len < *want)
        return 0;
    if (ticket_check(broker_access(c->port->broker), net_conn_peer(c->conn),
                     has_ticket ? bytes + HA_TICKET_MARK_SIZE : NULL, &err)) {
        /* A replica that has just learned of the next master comes with the ticket of that one. */
        if (broker_role(c->port->broker) == BROKER_MASTER)
            LOG_LIMITED(LOG_WARN, "ha", "%s", err.text);
        return -1;
    }
    c->admitted = true;
    return has_ticket ? (ptrdiff_t)*want : 0;
}

static ptrdiff_t take_reports(struct copy *c, const uint8_t *bytes, size_t len, size_t *want)
{
    bool epochs = c->port->epochs;
    size_t size = ha_report_size(epochs), used = 0;
    int64_t offset = -1, report;
    if (epochs && !c->greeted) {
        *want = len < HA_HELLO ? HA_HELLO : size;
        return len < HA_HELLO ? 0 : greet(c, bytes) ? HA_HELLO : -1;
    }
    for (; len - used >= size; used += size) {
        if (!ha_report_read(&report, bytes + used, epochs))
            return -1;
        if (report < 0 && c->next < 0)
            return -1;
        if (report < 0) {
            replica_has_tables(c->port->replicas, &c->replica, ha_tables_version(report));
            continue;
        }
        offset = c->reported = report;
        if (c->next < 0 && !begin_copy(c, offset))
            return -1;
        /* A replica reports the end of a log file as soon as it has the head of the blank record that fills it. */
        if (offset > c->next && offset <= store_log_end(c->port->store))
            offset = c->next;
        if (offset > c->next)
            return -1; /* it reports more than there is, so it is not a real replica */
    }
    *want = size;
    if (used == 0)
        return 0;
    c->heard_ms = net_loop_now_ms(c->loop);
    if (offset >= 0) {
        assert(offset <= c->next); /* sends are acknowledged only for what this connection has reached */
        piece_size_reported(&c->piece, offset, c->heard_ms);
        replica_has(c->port->replicas, &c->replica, offset);
    }
    pump(c);
    return (ptrdiff_t)used;
}

static ptrdiff_t data(struct net_conn *conn, uint8_t *bytes, size_t len, size_t *want)
{
    struct copy *c = *net_conn_state(conn);
    ptrdiff_t ticket = c == NULL ? -1 : c->admitted ? 0 : admit(c, bytes, len, want);
    if (ticket < 0 || !c->admitted)
        return ticket;
    ptrdiff_t used = take_reports(c, bytes + ticket, len - (size_t)ticket, want);
    return used < 0 ? -1 : ticket + used;
}

static void closed(struct net_conn *conn, const char *why)
{
    struct copy *c = *net_conn_state(conn);
    if (c == NULL)
        return;
    *net_conn_state(conn) = NULL;
    if (c->next >= 0) {
        replica_leave(c->port->replicas, &c->replica);
        /* Only a warning if this broker is still the master: one that steps down closes these connections itself. */
        LOG(broker_is_slave(c->port->broker) ? LOG_INFO : LOG_WARN, "ha", "replica %s is gone: %s", c->replica.address,
            why);
        start_repair(c, c->reported == c->began);
    }
    net_timer_cancel(c->loop, &c->beat);
    net_timer_cancel(c->loop, &c->even);
    c->conn = NULL;
    free_if_gone(c);
}

/* ---- opening and closing the port ---- */

int ha_port_open(struct ha_port **out, struct broker *b, const char *listen_host, struct err *err)
{
    struct ha_port *p = calloc(1, sizeof *p);
    if (p == NULL)
        return err_set(err, ENOMEM, "out of memory for the replication port");
    p->broker = b;
    p->store = broker_store(b);
    p->replicas = broker_replicas(b);
    p->epochs = broker_epochs(b);
    p->conf = broker_store_configuration(b);
    p->protocol =
        (struct net_protocol){.opened = opened, .data = data, .closed = closed, .plain = !tls_covers_replication()};
    if ((p->readers = workers_new("ha-read", 1, UINT_MAX, err)) == NULL ||
        net_listen(&p->listener, broker_pool(b), str_from(listen_host), (uint16_t)p->conf->haListenPort, &p->protocol,
                   p, err)) {
        ha_port_free(p);
        return -1;
    }
    *out = p;
    return 0;
}

uint16_t ha_port_number(const struct ha_port *p)
{
    return net_listener_port(p->listener);
}

void ha_port_stop(struct ha_port *p)
{
    if (p == NULL)
        return;
    atomic_store(&p->stopped, true);
    net_listener_stop(p->listener);
}

void ha_port_free(struct ha_port *p)
{
    if (p == NULL)
        return;
    workers_free(p->readers);
    /* Runs the remaining tasks of closed connections, which free them. */
    net_pool_run_posted(broker_pool(p->broker));
    net_listener_free(p->listener);
    free(p);
}
