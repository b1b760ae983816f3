/*
 * Decides when the master's tables are copied (table_copy.c). If a copy fails or is incomplete, the next one starts soon.
 */
#include "serve/ha/ha_tables.h"

#include "base/log.h"
#include "broker/counts/health.h"
#include "client/peers.h"
#include "client/sync_client.h"
#include "os/clock.h"
#include "os/repeater.h"
#include "serve/ha/copy_trouble.h"
#include "serve/ha/table_copy.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ASK_MS = 3000,    /* timeout of one request */
    LAST_MS = 500,    /* timeout of one request while a new master takes over, because producers wait for that */
    LEASES_MS = 1000, /* longest time for the leases of the former master */
    EVERY_MS = 1000,  /* interval between two copies of what has changed */
    WHOLE_MS = 10000, /* longest interval between two copies of whole tables, as in Java's slaves */
    SOON_MS = 1000,   /* pause before offsets that consumers have committed to this slave are sent to the master */
    SHARE = 20,       /* copies made only for offsets committed to this slave take at most 1/20 of the time */
    PAGES_MS = 1000,  /* for how long one copy asks for offsets: new topics and users wait meanwhile */
    AGAIN_MS = 100,   /* pause after a failed copy that an administrator waits for */
};

/* The result of the last attempt at something. */
struct copy_attempt {
    bool has_failed;
    struct err err;
};

struct ha_tables {
    struct broker *broker;
    struct table_copy copy;
    struct repeater thread;
    _Atomic uint64_t asked, copied; /* number of the last copy that was requested, and of the last that was completed */
    uint64_t read;                  /* and of the last that was read to its end, and may wait for the log */
    uint64_t finished;              /* copy_id.serial of the last copy that finish_copy has seen */
    struct copy_attempt reading, applying;
    _Atomic int64_t next_ms;  /* monotonic time of the next periodic copy */
    int64_t took_ms, read_ms; /* how long the last copy took, and when it ended */
    int64_t soon_ms;          /* earliest time of the next copy that is made only for offsets committed to this slave */
    pthread_mutex_t copying;  /* held during a copy, so that an older copy cannot replace a newer one */
    struct peers *peers;
    struct peer *peer;
    struct ha_history *history;
    bool complained;
    int64_t failing_ms;   /* monotonic time of the first failure since a copy succeeded; 0: none */
    pthread_mutex_t lock; /* guards `address`, `first`, and reports of troubles */
    char address[128];
    struct {
        uint64_t asked, ended; /* number of the last one that was requested, and of the last that has ended */
        int64_t master_end;
        struct err err; /* if it has failed */
    } first;
};

static bool address_of(struct ha_tables *t, char out[128])
{
    pthread_mutex_lock(&t->lock);
    memcpy(out, t->address, sizeof t->address);
    pthread_mutex_unlock(&t->lock);
    return out[0] != '\0';
}

/* Begins a copy on another thread than ha-tables. Ends a running one early, so that it releases
 * `copying`. */
static void begin_at_once(struct ha_tables *t)
{
    atomic_store(&t->copy.hurried, true);
    pthread_mutex_lock(&t->copying);
    atomic_store(&t->copy.hurried, false);
}

static void end_at_once(struct ha_tables *t)
{
    rmq_forget(&t->peer->client);
    pthread_mutex_unlock(&t->copying);
}

int ha_tables_copy_now(struct ha_tables *t, struct err *err)
{
    char master[128];
    if (!address_of(t, master))
        return err_set(err, ENOENT, "the master's address is not known");
    begin_at_once(t);
    int r = table_copy_settings(&t->copy, &t->peer->client, master, err);
    end_at_once(t);
    return r;
}

int ha_tables_check_master(struct ha_tables *t, struct err *err)
{
    char master[128];
    if (!address_of(t, master))
        return 0;
    atomic_fetch_add(&t->copy.connection, 1);
    begin_at_once(t);
    int r = table_copy_check(&t->copy, &t->peer->client, master, err);
    end_at_once(t);
    return r && ha_tables_foreign(t) ? -1 : 0;
}

bool ha_tables_foreign(const struct ha_tables *t)
{
    return atomic_load(&t->copy.master_log) == MASTER_LOG_FOREIGN;
}

/* What one step of the thread does, and with which master. */
struct copy_task {
    char master[128];
    struct copy_id id;
    uint64_t first;     /* number of the first copy that is requested; 0: none */
    int64_t master_end; /* for that */
};

static struct copy_task next_task(struct ha_tables *t)
{
    /* Read before the master's address: if the address changes in between, this copy from the old master has a smaller
     * number than the one requested from the new master. */
    struct copy_task k = {.id.request = atomic_load(&t->asked)};
    pthread_mutex_lock(&t->lock);
    memcpy(k.master, t->address, sizeof k.master);
    k.id.connection = atomic_load(&t->copy.connection);
    k.first = t->first.asked == t->first.ended ? 0 : t->first.asked;
    k.master_end = t->first.master_end;
    if (k.first)
        atomic_store(&t->copy.hurried, false);
    pthread_mutex_unlock(&t->lock);
    return k;
}

/* Takes over the settings that have changed, and reads offsets and progress. Returns -1 if some of that has failed. */
static int read_tables(struct ha_tables *t, const struct copy_task *k, struct err *err)
{
    struct rmq_client *client = &t->peer->client;
    struct copy_id id = k->id;
    struct err why;
    bool whole;
    int r = table_copy_settings(&t->copy, client, k->master, err);
    if (r == 0 && k->first &&
        (broker_keep_tables(t->broker, err) || table_copy_ends(&t->copy, client, k->master, k->master_end, err)))
        r = -1;
    if (r && (rmq_is_lost(err) || atomic_load(&t->copy.master_log) != MASTER_LOG_CONTINUES))
        return r;
    id.has_settings = r == 0;
    if (table_copy_progress(&t->copy, client, k->master, id, clock_mono_ms() + PAGES_MS, &whole, r ? &why : err))
        return -1;
    if (r == 0 && whole)
        t->read = id.request;
    return r;
}

/* Does what has waited for the log to reach a copy. */
static int finish_copy(struct ha_tables *t, const char *master, struct copy_id id, struct err *err)
{
    if (!id.has_settings)
        return 0;
    /* A later copy may lack a topic whose deletion this log has not reached. */
    if (id.topics == atomic_load(&t->copy.topics) && table_copy_deletions(&t->copy, &t->peer->client, master, err))
        return -1;
    /* If an administrator waits for this copy, the tables are written to files at once. */
    if (id.request > ha_tables_copied(t) && broker_keep_all(t->broker, err))
        return -1;
    atomic_store(&t->copied, id.request);
    return 0;
}

static void apply_pages(struct ha_tables *t, const char *master)
{
    struct copy_attempt *a = &t->applying;
    int r = table_copy_apply(&t->copy, &t->peer->client, master, &a->err);
    if (r == 0 && t->copy.applied.serial == t->finished)
        return;
    t->finished = t->copy.applied.serial;
    a->has_failed = r || finish_copy(t, master, t->copy.applied, &a->err);
    if (a->has_failed)
        t->read = ha_tables_copied(t);
}

static void report(struct ha_tables *t, const char *master)
{
    const struct copy_attempt *a = t->reading.has_failed ? &t->reading : &t->applying;
    if (a->has_failed && !t->complained && !repeater_stopping(&t->thread))
        LOG(LOG_WARN, "ha", "cannot copy topics, groups and offsets of %s: %s; trying again", master, a->err.text);
    /* After ha_tables_stop this broker may be the master, which copies nothing. */
    int64_t now = clock_mono_ms();
    t->failing_ms = !a->has_failed ? 0 : t->failing_ms ? t->failing_ms : now;
    pthread_mutex_lock(&t->lock);
    /* A log that is not the master's is reported by the thread that copies the log. */
    if (a->has_failed && now - t->failing_ms >= TROUBLE_MS && !ha_tables_foreign(t) && !repeater_stopping(&t->thread))
        copy_fails(t->broker, COPIED_SETTINGS, &a->err);
    else if (!a->has_failed && t->complained)
        copy_works(t->broker, COPIED_SETTINGS);
    pthread_mutex_unlock(&t->lock);
    t->complained = a->has_failed;
    /* With fixed roles there is no in-sync set. */
    if (!a->has_failed && broker_epochs(t->broker) == NULL)
        health_note_in_sync(t->broker, t->copy.keeps_up);
}

static void end_first(struct ha_tables *t, uint64_t number)
{
    pthread_mutex_lock(&t->lock);
    t->first.err = t->reading.has_failed ? t->reading.err : (struct err){0};
    t->first.ended = number;
    pthread_mutex_unlock(&t->lock);
}

/* reads: also asks the master for what has changed. */
static void copy_tables(struct ha_tables *t, const struct copy_task *k, bool reads)
{
    struct rmq_client *client = &t->peer->client;
    struct err err;
    pthread_mutex_lock(&t->copying);
    apply_pages(t, k->master);
    if (reads) {
        t->reading.has_failed = read_tables(t, k, &t->reading.err) != 0;
        if (k->first)
            end_first(t, k->first);
        apply_pages(t, k->master);
    }
    if (reads && !t->reading.has_failed && table_copy_preview(&t->copy, client, k->master, &err))
        LOG_LIMITED(LOG_WARN, "ha", "keeping all messages: cannot ask %s how far they are read: %s", k->master,
                    err.text);
    bool responds = !t->reading.has_failed ||
                    (!rmq_is_lost(&t->reading.err) && atomic_load(&t->copy.master_log) == MASTER_LOG_CONTINUES);
    if (reads && responds && table_copy_retention(&t->copy, client, k->master, &err))
        LOG_LIMITED(LOG_WARN, "ha", "keeping expired log files: cannot ask %s whether it needs them: %s", k->master,
                    err.text);
    rmq_forget(client);
    pthread_mutex_unlock(&t->copying);
    report(t, k->master);
}

static bool is_due(const struct ha_tables *t, int64_t now)
{
    return now >= atomic_load(&t->next_ms) || t->read < atomic_load(&t->asked) || t->copy.has_more ||
           (now >= t->soon_ms && t->copy.keeps_up && own_positions_are_new(t->broker));
}

/* Returns the interval between two copies. A slave that may have to act for its master copies whole tables more often, too,
 * as long as that takes little time. */
static int64_t interval(const struct ha_tables *t)
{
    if (table_copy_by_pages(&t->copy))
        return EVERY_MS;
    int64_t ms = t->took_ms * SHARE;
    if (!broker_configuration(t->broker)->enableSlaveActingMaster || ms > WHOLE_MS)
        return WHOLE_MS;
    return ms > EVERY_MS ? ms : EVERY_MS;
}

/* The pause counts from the last copy, however often the log has woken this thread since. */
static int64_t rest_ms(const struct ha_tables *t, int64_t now)
{
    if (t->copy.has_more && !t->reading.has_failed)
        return 0;
    if (t->read < atomic_load(&t->asked))
        return AGAIN_MS;
    if (t->complained)
        return ASK_MS;
    return SOON_MS - (now - t->read_ms) % SOON_MS;
}

static int64_t copy_again(void *arg)
{
    struct ha_tables *t = arg;
    int64_t began = clock_mono_ms();
    /* The log wakes this thread for each page, which must not repeat a failing copy without a pause. */
    bool pauses = t->complained && began < t->read_ms + AGAIN_MS;
    bool reads = !pauses && is_due(t, began);
    /* Set before the master's address is read: if the address changes after that, ha_tables_master resets the time to
     * 0. */
    if (reads)
        atomic_store(&t->next_ms, began + interval(t));
    const struct copy_task k = next_task(t);
    reads |= k.first != 0;
    if (k.master[0] == '\0')
        return SOON_MS;
    copy_tables(t, &k, reads);
    int64_t now = clock_mono_ms();
    if (reads) {
        t->took_ms = now - began;
        t->read_ms = now;
        t->soon_ms = now + t->took_ms * SHARE;
    }
    if (t->complained)
        atomic_store(&t->next_ms, now);
    return pauses ? AGAIN_MS : rest_ms(t, now);
}

void ha_tables_log_reached(struct ha_tables *t, int64_t log_end)
{
    if (log_end >= atomic_load(&t->copy.awaited) && atomic_exchange(&t->copy.awaited, INT64_MAX) != INT64_MAX)
        repeater_wake(&t->thread);
}

uint64_t ha_tables_copy_soon(struct ha_tables *t)
{
    uint64_t number = atomic_fetch_add(&t->asked, 1) + 1;
    repeater_wake(&t->thread);
    return number;
}

int64_t ha_tables_ahead(const struct ha_tables *t)
{
    return atomic_load(&t->copy.ahead);
}

bool ha_tables_have_versions(const struct ha_tables *t)
{
    enum master_serves serves = atomic_load(&t->copy.serves);
    return serves == SERVES_PAGES || serves == SERVES_WHOLE_VERSIONED;
}

uint64_t ha_tables_copied(const struct ha_tables *t)
{
    return atomic_load(&t->copied);
}

/* ---- starting and stopping ---- */

struct ha_tables *ha_tables_new(struct broker *b, struct peers *peers, struct err *err)
{
    struct ha_tables *t = calloc(1, sizeof *t);
    if (t == NULL) {
        err_fill(err, ENOMEM, "out of memory for replication");
        return NULL;
    }
    t->broker = b;
    t->peers = peers;
    table_copy_init(&t->copy, b);
    pthread_mutex_init(&t->copying, NULL);
    pthread_mutex_init(&t->lock, NULL);
    repeater_init(&t->thread);
    t->history = ha_history_new(b, peers, err);
    t->peer = peers_take(peers, "-", err);
    if (t->peer) {
        rmq_wait_for(&t->peer->client, ASK_MS);
        /* At 2 Mbit/s a page takes 4 s, and longer beside the log. */
        sync_client_wait_for_silence(t->peer->client.connections, ASK_MS);
    }
    if (t->history && t->peer && repeater_start(&t->thread, "ha-tables", copy_again, t, err) == 0)
        return t;
    ha_tables_free(t);
    return NULL;
}

void ha_tables_stop(struct ha_tables *t)
{
    table_copy_stop(&t->copy);
    atomic_store(&t->copy.hurried, true);
    pthread_mutex_lock(&t->lock);
    repeater_end(&t->thread);
    pthread_mutex_unlock(&t->lock);
    ha_history_end(t->history);
}

void ha_tables_copy_last(struct ha_tables *t)
{
    struct err err;
    char master[128];
    struct peer *peer = address_of(t, master) ? peers_take(t->peers, "-", &err) : NULL;
    if (peer == NULL)
        return;
    rmq_wait_for(&peer->client, LAST_MS);
    if (table_copy_last(&t->copy, &peer->client, master, &err))
        LOG(LOG_INFO, "ha", "positions of consumers may be up to %d s old: %s",
            (table_copy_by_pages(&t->copy) ? EVERY_MS : WHOLE_MS) / 1000, err.text);
    else if (table_copy_leases(&t->copy, &peer->client, master, LEASES_MS, &err))
        LOG(LOG_INFO, "ha", "cannot copy the leases of the former master, so the grants are read from the log: %s",
            err.text);
    peers_give(t->peers, peer, PEER_SILENT);
}

void ha_tables_free(struct ha_tables *t)
{
    if (t == NULL)
        return;
    repeater_free(&t->thread);
    ha_history_free(t->history);
    peers_give(t->peers, t->peer, PEER_SILENT);
    pthread_mutex_destroy(&t->copying);
    table_copy_end(&t->copy);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* master_end: for a first copy; -1: none. */
static void set_master(struct ha_tables *t, struct str address, int64_t master_end)
{
    pthread_mutex_lock(&t->lock);
    table_copy_begin(&t->copy);
    snprintf(t->address, sizeof t->address, "%.*s", STR_ARG(address));
    ha_history_master(t->history, t->address);
    atomic_store(&t->next_ms, 0);
    if (master_end >= 0) {
        t->first.asked++;
        t->first.master_end = master_end;
        atomic_store(&t->copy.hurried, true); /* a copy of the last connection may still run */
    }
    pthread_mutex_unlock(&t->lock);
    repeater_wake(&t->thread);
}

void ha_tables_master(struct ha_tables *t, struct str address)
{
    set_master(t, address, -1);
}

void ha_tables_copy_first(struct ha_tables *t, struct str address, int64_t master_end)
{
    set_master(t, address, master_end);
}

bool ha_tables_lack_ends(struct ha_tables *t, struct err *err)
{
    if (!table_copy_lacks_ends(&t->copy))
        return false;
    pthread_mutex_lock(&t->lock);
    err_fill(err, EAGAIN, "this replica does not know yet where the queues of older messages end: %.200s",
             t->first.err.text);
    pthread_mutex_unlock(&t->lock);
    return true;
}

bool ha_tables_first_has_ended(struct ha_tables *t)
{
    pthread_mutex_lock(&t->lock);
    bool ended = t->first.ended == t->first.asked;
    pthread_mutex_unlock(&t->lock);
    return ended;
}
