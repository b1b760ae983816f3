/*
 * Decides when the master's tables are copied (table_copy.c). If a copy fails or is incomplete, the next one starts soon.
 */
#include "serve/ha/ha_tables.h"

#include "base/log.h"
#include "broker/counts/health.h"
#include "client/peers.h"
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
    AGAIN_MS = 100,   /* pause after a failed copy that an administrator waits for */
};

struct ha_tables {
    struct broker *broker;
    struct table_copy copy;
    struct repeater thread;
    _Atomic uint64_t asked, copied; /* number of the last copy that was requested, and of the last that was completed */
    _Atomic int64_t next_ms;        /* monotonic time of the next periodic copy */
    int64_t took_ms;                /* how long the last copy took */
    int64_t soon_ms;         /* earliest time of the next copy that is made only for offsets committed to this slave */
    pthread_mutex_t copying; /* held during a copy, so that an older copy cannot replace a newer one */
    struct peers *peers;
    struct peer *peer;
    struct ha_history *history;
    bool complained;
    int64_t failing_ms;   /* monotonic time of the first failure since a copy succeeded; 0: none */
    pthread_mutex_t lock; /* guards `address`, `prefetch`, and reports of troubles */
    char address[128];
    struct {
        uint64_t asked, ended; /* number of the last one that was requested, and of the last that has ended */
        int64_t master_end;
        struct prefetched_offsets offsets;
        struct err err; /* if it has failed */
    } prefetch;
};

static bool address_of(struct ha_tables *t, char out[128])
{
    pthread_mutex_lock(&t->lock);
    memcpy(out, t->address, sizeof t->address);
    pthread_mutex_unlock(&t->lock);
    return out[0] != '\0';
}

/* Begins a copy on another thread than ha-tables. Ends a running one that waits for the log, so that it releases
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

void ha_tables_take_prefetched(struct ha_tables *t, struct prefetched_offsets *o)
{
    table_copy_take_prefetched(&t->copy, o);
}

int ha_tables_check_master(struct ha_tables *t, struct err *err)
{
    char master[128];
    if (!address_of(t, master))
        return 0;
    begin_at_once(t);
    int r = table_copy_check(&t->copy, &t->peer->client, master, err);
    end_at_once(t);
    return r && ha_tables_foreign(t) ? -1 : 0;
}

bool ha_tables_foreign(const struct ha_tables *t)
{
    return atomic_load(&t->copy.foreign);
}

/* Copies everything that has changed. Returns -1 if some of it was not copied. *whole: all offsets were taken over. */
static int copy_tables(struct ha_tables *t, const char *master, bool *whole, struct err *err)
{
    struct rmq_client *client = &t->peer->client;
    struct err why;
    int r = table_copy_settings(&t->copy, client, master, err);
    if (r && (rmq_is_lost(err) || !atomic_load(&t->copy.checked)))
        return r;
    if (table_copy_progress(&t->copy, client, master, whole, r ? &why : err))
        return -1;
    if (r == 0 && *whole)
        r = table_copy_deletions(&t->copy, client, master, err);
    if (table_copy_retention(&t->copy, client, master, *whole, &why))
        LOG_LIMITED(LOG_WARN, "ha", "keeping expired log files: cannot ask %s whether it needs them: %s", master,
                    why.text);
    /* If an administrator waits for this copy, the tables are written to files at once. */
    return r || !*whole || ha_tables_copied(t) == atomic_load(&t->asked) ? r : broker_keep_all(t->broker, err);
}

static void copy_all(struct ha_tables *t, const char *master, uint64_t number)
{
    bool whole = false;
    struct err err;
    pthread_mutex_lock(&t->copying);
    int r = copy_tables(t, master, &whole, &err);
    rmq_forget(&t->peer->client);
    pthread_mutex_unlock(&t->copying);
    if (r && !t->complained && !repeater_stopping(&t->thread))
        LOG(LOG_WARN, "ha", "cannot copy topics, groups and offsets of %s: %s; trying again", master, err.text);
    /* After ha_tables_stop this broker may be the master, which copies nothing. */
    int64_t now = clock_mono_ms();
    t->failing_ms = r == 0 ? 0 : t->failing_ms ? t->failing_ms : now;
    pthread_mutex_lock(&t->lock);
    /* A log that is not the master's is reported by the thread that copies the log. */
    if (r && now - t->failing_ms >= TROUBLE_MS && !ha_tables_foreign(t) && !repeater_stopping(&t->thread))
        copy_fails(t->broker, COPIED_SETTINGS, &err);
    else if (r == 0 && t->complained)
        copy_works(t->broker, COPIED_SETTINGS);
    pthread_mutex_unlock(&t->lock);
    t->complained = r != 0;
    /* With fixed roles there is no in-sync set. All offsets are taken only when the log has reached the master's. */
    if (r == 0 && broker_epochs(t->broker) == NULL)
        health_note_in_sync(t->broker, whole);
    if (r == 0 && whole)
        atomic_store(&t->copied, number);
}

/* Returns whether one was requested. A failure is reported by the copy that follows, or by ha_tables_lack_ends. */
static bool prefetch_if_asked(struct ha_tables *t)
{
    struct rmq_client *client = &t->peer->client;
    struct prefetched_offsets offsets = {0};
    struct err err = {0};
    char master[128];
    pthread_mutex_lock(&t->lock);
    uint64_t number = t->prefetch.asked;
    int64_t master_end = t->prefetch.master_end;
    bool asked = number != t->prefetch.ended;
    if (asked)
        atomic_store(&t->copy.hurried, false);
    memcpy(master, t->address, sizeof master);
    pthread_mutex_unlock(&t->lock);
    if (!asked)
        return false;
    pthread_mutex_lock(&t->copying);
    if (table_copy_settings(&t->copy, client, master, &err) == 0 && broker_keep_tables(t->broker, &err) == 0 &&
        table_copy_ends(&t->copy, client, master, master_end, &err) == 0)
        (void)table_copy_prefetch(&t->copy, client, master, &offsets, &err);
    rmq_forget(client);
    pthread_mutex_unlock(&t->copying);
    pthread_mutex_lock(&t->lock);
    buf_free(&t->prefetch.offsets.pages);
    t->prefetch.offsets = offsets;
    t->prefetch.err = err;
    t->prefetch.ended = number;
    pthread_mutex_unlock(&t->lock);
    return true;
}

static bool is_due(const struct ha_tables *t, int64_t now)
{
    return now >= atomic_load(&t->next_ms) || ha_tables_copied(t) < atomic_load(&t->asked) ||
           (now >= t->soon_ms && own_positions_are_new(t->broker));
}

/* Returns the interval between two copies. A slave that may have to act for its master copies whole tables more often, too,
 * as long as that takes little time. */
static int64_t interval(const struct ha_tables *t)
{
    if (atomic_load(&t->copy.by_pages))
        return EVERY_MS;
    int64_t ms = t->took_ms * SHARE;
    if (!broker_configuration(t->broker)->enableSlaveActingMaster || ms > WHOLE_MS)
        return WHOLE_MS;
    return ms > EVERY_MS ? ms : EVERY_MS;
}

static int64_t copy_again(void *arg)
{
    struct ha_tables *t = arg;
    char master[128];
    int64_t began = clock_mono_ms();
    if (prefetch_if_asked(t))
        return 0;
    if (!is_due(t, began))
        return SOON_MS;
    /* Set before the master's address is read: if the address changes after that, ha_tables_master resets the time to
     * 0. */
    atomic_store(&t->next_ms, began + interval(t));
    /* Read before the master's address: if the address changes in between, this copy from the old master has a smaller
     * number than the one requested from the new master. */
    uint64_t number = atomic_load(&t->asked);
    if (address_of(t, master))
        copy_all(t, master, number);
    int64_t now = clock_mono_ms();
    t->took_ms = now - began;
    t->soon_ms = now + t->took_ms * SHARE;
    if (t->complained)
        atomic_store(&t->next_ms, now);
    return ha_tables_copied(t) < atomic_load(&t->asked) ? AGAIN_MS : t->complained ? ASK_MS : SOON_MS;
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
    return atomic_load(&t->copy.versions);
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
    if (t->peer)
        rmq_wait_for(&t->peer->client, ASK_MS);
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
            (atomic_load(&t->copy.by_pages) ? EVERY_MS : WHOLE_MS) / 1000, err.text);
    else if (table_copy_leases(&t->copy, &peer->client, master, LEASES_MS, &err))
        LOG(LOG_INFO, "ha", "ordered messages that consumers hold may go to a second consumer: %s", err.text);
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
    buf_free(&t->prefetch.offsets.pages);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* master_end: for a prefetch; -1: none. */
static void set_master(struct ha_tables *t, struct str address, int64_t master_end)
{
    pthread_mutex_lock(&t->lock);
    table_copy_begin(&t->copy);
    snprintf(t->address, sizeof t->address, "%.*s", STR_ARG(address));
    ha_history_master(t->history, t->address);
    atomic_store(&t->next_ms, 0);
    if (master_end >= 0) {
        t->prefetch.asked++;
        t->prefetch.master_end = master_end;
        atomic_store(&t->copy.hurried, true); /* a copy of the last connection may still wait for the log */
    }
    pthread_mutex_unlock(&t->lock);
    repeater_wake(&t->thread);
}

void ha_tables_master(struct ha_tables *t, struct str address)
{
    set_master(t, address, -1);
}

void ha_tables_prefetch(struct ha_tables *t, struct str address, int64_t master_end)
{
    set_master(t, address, master_end);
}

bool ha_tables_lack_ends(struct ha_tables *t, struct err *err)
{
    if (!table_copy_lacks_ends(&t->copy))
        return false;
    pthread_mutex_lock(&t->lock);
    err_fill(err, EAGAIN, "this replica does not know yet where the queues of older messages end: %.200s",
             t->prefetch.err.text);
    pthread_mutex_unlock(&t->lock);
    return true;
}

bool ha_tables_prefetched(struct ha_tables *t, struct prefetched_offsets *out)
{
    pthread_mutex_lock(&t->lock);
    bool ended = t->prefetch.ended == t->prefetch.asked;
    if (ended) {
        *out = t->prefetch.offsets;
        t->prefetch.offsets = (struct prefetched_offsets){0};
    }
    pthread_mutex_unlock(&t->lock);
    return ended;
}
