/*
 * Checks which servers answer. When a client learns of several servers, one thread for each sends a simple request, all
 * in parallel. The client continues, and waits for a check only before it sends a request to that server. So a silent
 * machine costs one timeout, however many requests the client has, and none if it is not used. Hanging threads are not
 * waited for; late answers still count. The clients of a pool share their checks.
 *
 * A check cannot tell a silent server from one whose workers are busy for a moment. That costs a reading tool a part of
 * its output, but would end a change halfway. So a client that waits out failovers uses checks only for name servers: to
 * choose one, and to leave out one that has been silent for the whole timeout.
 */
#include "client/client_int.h"

#include "os/clock.h"
#include "os/deadline.h"
#include "os/thread.h"
#include <stdatomic.h>
#include <stdlib.h>

enum {
    PROBED_MAX = 128,
    /* Time limit once other servers have answered: more than 1 s, after which a lost packet is sent again. */
    ENOUGH_MS = 1300,
    /* Time limit for the other name servers once one has answered, and for a server that was silent at its last check. */
    FIRST_MS = 100,
    /* A server may take this many times longer than the others, if the machine is busy or the network is slow. */
    SLOWER = 5,
    AGAIN_MS = 5000,
    SHARED_AGAIN_MS = 1000, /* a pool lives long: for so long its callers may wait for a server that has just failed */
    UNUSED_MS = 60000,
};

struct probed {
    struct probe *probe;
    char address[128];
    int64_t asked_ms; /* time of the last check; 0: not checked yet */
    /* Refuses: the server refuses connections, so requests fail at once and need no check. */
    bool asking, answers, refuses;
    bool was_silent; /* at the last check that has ended */
};

struct probe {
    atomic_size_t users; /* references of the clients and of the threads; the last one frees the struct */
    int64_t timeout_ms, again_ms;
    pthread_mutex_t lock; /* protects all members below */
    pthread_cond_t news;
    int64_t took_ms; /* latency of the last answer that was in time; -1: none yet */
    size_t count;
    struct probed at[PROBED_MAX];
};

/* ---- checking one server ---- */

static void release_probe(struct probe *p)
{
    if (atomic_fetch_sub(&p->users, 1) > 1)
        return;
    pthread_mutex_destroy(&p->lock);
    pthread_cond_destroy(&p->news);
    free(p);
}

void rmq_probe_end(struct probe *p)
{
    if (p)
        release_probe(p);
}

/* Sends a request to the server. Returns 0 if it answers, otherwise the error. */
static int ask_server(const struct probed *one)
{
    struct sync_client *c = sync_client_new(one->probe->timeout_ms);
    struct rem_command answer;
    struct rem_frame f;
    struct err err = {0};
    if (c == NULL)
        return ENOMEM;
    sync_begin(c, &f, REQ_GET_BROKER_RUNTIME_INFO);
    int error = sync_call(c, one->address, &f, STR_NULL, &answer, &err) ? err.code : 0;
    sync_client_free(c);
    return error;
}

/* Returns how long to wait for a server: `least`, or longer if the other servers are slow, too. The caller holds
 * p->lock. */
static int64_t patience(const struct probe *p, int64_t least)
{
    return p->took_ms < 0 ? p->timeout_ms : p->took_ms * SLOWER > least ? p->took_ms * SLOWER : least;
}

static void ask_one(void *arg)
{
    struct probed *one = arg;
    struct probe *p = one->probe;
    int error = ask_server(one);
    pthread_mutex_lock(&p->lock);
    int64_t took = clock_mono_ms() - one->asked_ms;
    if (error == 0 && took <= patience(p, ENOUGH_MS))
        p->took_ms = took;
    one->answers = error == 0;
    one->refuses = error && error != ETIMEDOUT && error != EHOSTUNREACH;
    one->was_silent = error && !one->refuses;
    one->asking = false;
    pthread_cond_broadcast(&p->news);
    pthread_mutex_unlock(&p->lock);
    release_probe(p);
}

/* Starts the check of a server, unless it was checked recently. The caller holds one->probe->lock. */
static void ask(struct probed *one)
{
    int64_t now = clock_mono_ms();
    if (one->asking || (one->asked_ms && now - one->asked_ms < one->probe->again_ms))
        return;
    one->asked_ms = now;
    one->asking = true;
    one->answers = one->refuses = false;
    atomic_fetch_add(&one->probe->users, 1);
    if (thread_start_alone(ask_one, one)) {
        one->asking = false;
        one->answers = true;
        release_probe(one->probe);
    }
}

/* ---- table of servers ---- */

static struct probe *new_probe(int64_t timeout_ms, int64_t again_ms)
{
    struct probe *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    atomic_init(&p->users, 1);
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->news, NULL);
    p->timeout_ms = timeout_ms;
    p->again_ms = again_ms;
    p->took_ms = -1;
    return p;
}

struct probe *rmq_probe_new_shared(int64_t timeout_ms)
{
    return new_probe(timeout_ms, SHARED_AGAIN_MS);
}

void rmq_probe_share(struct rmq_client *c, struct probe *p)
{
    atomic_fetch_add(&p->users, 1);
    c->probe = p;
    c->impatient = true;
}

static struct probed *find_server(struct probe *p, struct str address)
{
    for (size_t i = 0; i < p->count; i++)
        if (str_eqz(address, p->at[i].address))
            return &p->at[i];
    return NULL;
}

/* Returns an entry for another server, or NULL. Addresses come and go while a pool lives. */
static struct probed *find_room(struct probe *p)
{
    if (p->count < PROBED_MAX)
        return &p->at[p->count++];
    for (struct probed *one = p->at; one < p->at + p->count; one++)
        if (!one->asking && one->asked_ms && clock_mono_ms() - one->asked_ms > UNUSED_MS)
            return one;
    return NULL;
}

/* Returns the entry of a server, and adds it if necessary. Returns NULL if the table is full; requests to such a server
 * wait as usual. */
static struct probed *find_or_add(struct probe *p, struct str address)
{
    struct probed *one = find_server(p, address);
    if (one || address.len == 0 || address.len >= sizeof one->address || (one = find_room(p)) == NULL)
        return one;
    *one = (struct probed){.probe = p};
    memcpy(one->address, address.ptr, address.len);
    return one;
}

static void probe_servers(struct rmq_client *c, struct str servers)
{
    struct probed *first = NULL, *one;
    struct str address;
    if (!c->impatient || (c->probe == NULL && (c->probe = new_probe(c->timeout_ms, AGAIN_MS)) == NULL))
        return;
    pthread_mutex_lock(&c->probe->lock);
    while (str_split(&servers, ';', &address)) {
        if ((one = find_or_add(c->probe, str_trim(address))) == NULL || one == first)
            continue;
        /* A single server is not checked, as there is no other one to use instead. */
        if (first) {
            ask(first);
            ask(one);
        }
        first = first ? first : one;
    }
    pthread_mutex_unlock(&c->probe->lock);
}

void rmq_probe(struct rmq_client *c, struct str servers)
{
    if (c->failover == NULL)
        probe_servers(c, servers);
}

/* ---- results of the checks ---- */

/* Waits for the check of a server. Returns false if it has ended, or if the time limit is over. The caller holds
 * p->lock. */
static bool wait_for(struct probe *p, const struct probed *one, int64_t least_ms)
{
    int64_t left = one->asked_ms + patience(p, least_ms) - clock_mono_ms();
    if (!one->asking || left <= 0)
        return false;
    struct timespec until = deadline_in(CLOCK_REALTIME, left);
    pthread_cond_timedwait(&p->news, &p->lock, &until);
    return true;
}

bool rmq_is_silent(const struct rmq_client *c, const char *address)
{
    struct probe *p = c->probe;
    if (p == NULL || (c->failover && !str_has_item(str_from(c->namesrv), ';', str_from(address))))
        return false;
    pthread_mutex_lock(&p->lock);
    struct probed *one = find_server(p, str_from(address));
    if (one && c->failover && !one->was_silent)
        one = NULL;
    if (one && one->was_silent) /* it may be back */
        ask(one);
    while (one && wait_for(p, one, one->was_silent ? FIRST_MS : ENOUGH_MS))
        ;
    bool silent = one && one->asked_ms && !one->answers && !one->refuses;
    pthread_mutex_unlock(&p->lock);
    return silent;
}

/* Returns whether one of the servers has answered. The caller holds p->lock. */
static bool has_answer(struct probe *p, struct str servers)
{
    struct str address;
    while (str_split(&servers, ';', &address)) {
        const struct probed *one = find_server(p, str_trim(address));
        if (one && one->answers)
            return true;
    }
    return false;
}

const char *rmq_answering_namesrvs(struct rmq_client *c)
{
    struct str rest = str_from(c->namesrv), address;
    struct buf list = {0};
    if (!c->impatient || strchr(c->namesrv, ';') == NULL)
        return c->namesrv;
    probe_servers(c, rest);
    if (c->probe == NULL)
        return c->namesrv;
    pthread_mutex_lock(&c->probe->lock);
    while (str_split(&rest, ';', &address)) {
        const struct probed *one = find_server(c->probe, str_trim(address));
        while (one && wait_for(c->probe, one, has_answer(c->probe, str_from(c->namesrv)) ? FIRST_MS : ENOUGH_MS))
            ;
        if (one && (one->answers || one->asked_ms == 0))
            buf_printf(&list, "%s;", one->address);
    }
    pthread_mutex_unlock(&c->probe->lock);
    const char *answering = list.len && buf_ok(&list) ? arena_strz(&c->arena, buf_str(&list)) : NULL;
    buf_free(&list);
    return answering ? answering : c->namesrv;
}
