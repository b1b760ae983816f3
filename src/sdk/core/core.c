/*
 * A core starts with its loop's thread and without any data: it connects to a server with the first request to it, and
 * requests a route when a topic is used. Before it ends, core_leave tells brokers that producers and consumers have
 * left, and the last round of the loop writes these requests.
 */
#include "sdk/core/core_int.h"

#include "net/tls/tls.h"
#include "os/clock.h"
#include "os/deadline.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/signature.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- running code on the event loop ---- */

struct net_loop *core_loop(const struct core *c)
{
    return c->loop;
}

int64_t core_now_us(const struct core *c)
{
    return net_loop_round_ns(c->loop) / 1000;
}

struct str core_client_id(const struct core *c)
{
    return str_from(c->conf.client_id);
}

/* Posts a task. The task may lead to a callback that frees the core while this thread still checks whether the event
 * loop sleeps. So core_free waits until all calls of core_post have returned. */
void core_post(struct core *c, struct net_task *t)
{
    atomic_fetch_add(&c->visitors, 1);
    if (c->conf.driven)
        net_loop_post(c->loop, t);
    else
        net_loop_post_near(c->loop, t);
    atomic_fetch_sub(&c->visitors, 1);
}

void core_post_and_unlock(struct core *c, struct net_task *t, pthread_mutex_t *held)
{
    atomic_fetch_add(&c->visitors, 1);
    if (c->conf.driven) {
        net_loop_post(c->loop, t);
        pthread_mutex_unlock(held);
    } else {
        net_loop_queue_near(c->loop, t);
        pthread_mutex_unlock(held);
        net_loop_run_near(c->loop);
    }
    atomic_fetch_sub(&c->visitors, 1);
}

void core_post_one_of_many(struct core *c, struct net_task *t)
{
    if (c->conf.driven)
        net_loop_post(c->loop, t);
    else
        net_loop_post_behind_near(c->loop, t);
}

struct core_visit {
    struct net_task task;
    struct core *core;
    void (*fn)(struct core *c, void *arg);
    void *arg;
    sem_t done;
};

static void run_visit(struct net_loop *l, struct net_task *t)
{
    struct core_visit *v = LIST_ENTRY(t, struct core_visit, task);
    v->fn(v->core, v->arg);
    sem_post(&v->done);
}

void core_visit(struct core *c, void (*fn)(struct core *c, void *arg), void *arg)
{
    struct core_visit v = {{.fn = run_visit}, c, fn, arg, {{0}}};
    sem_init(&v.done, 0, 0);
    atomic_fetch_add(&c->visitors, 1);
    core_post(c, &v.task);
    core_wait(c, &v.done);
    atomic_fetch_sub(&c->visitors, 1);
    sem_destroy(&v.done);
}

static void wake_up(struct net_loop *l, struct net_timer *t)
{
}

#if defined __GLIBC__ && (__GLIBC__ > 2 || __GLIBC_MINOR__ >= 30)
enum { WAITS_BY = CLOCK_MONOTONIC };
#else /* without sem_clockwait, use the time of day, which may be set during the wait */
enum { WAITS_BY = CLOCK_REALTIME };
#define sem_clockwait(s, clock, end) sem_timedwait(s, end)
#endif

/* Runs the loop until the semaphore is posted, as the application's own loop does not run meanwhile. */
static void drive_until(struct core *c, sem_t *until, int64_t ms)
{
    struct net_timer limit = {.fn = wake_up};
    int64_t end = clock_mono_ms() + ms;
    if (ms >= 0)
        net_timer_set(c->loop, &limit, ms);
    while (sem_trywait(until) && (ms < 0 || clock_mono_ms() < end))
        net_loop_round(c->loop, !callbacks_run(&c->callbacks, 0));
    net_timer_cancel(c->loop, &limit);
    net_timer_set(c->loop, &c->rest, 1);
    net_loop_drive(c->loop);
}

void core_wait_for(struct core *c, sem_t *until, int64_t ms)
{
    struct timespec end = deadline_in(WAITS_BY, ms < 0 ? 0 : ms);
    if (c->conf.driven) {
        drive_until(c, until, ms);
        return;
    }
    while ((ms < 0 ? sem_wait(until) : sem_clockwait(until, WAITS_BY, &end)) && errno == EINTR)
        ;
}

void core_wait(struct core *c, sem_t *until)
{
    core_wait_for(c, until, -1);
}

bool core_is_driven(const struct core *c)
{
    return c->conf.driven;
}

int core_fd(struct core *c, struct err *err)
{
    return net_loop_fd(c->loop, err);
}

void core_drive(struct core *c)
{
    enum { TURN_MS = 10 }; /* time after which core_drive returns to the application's event loop */
    int64_t end = clock_mono_ms() + TURN_MS;
    net_loop_drive(c->loop);
    while (callbacks_run(&c->callbacks, end)) {
        bool over = clock_mono_ms() >= end;
        if (over) /* makes the descriptor of core_fd readable, as callbacks are left */
            net_timer_set(c->loop, &c->rest, 1);
        net_loop_drive(c->loop);
        if (over)
            return;
    }
}

/* ---- creating and freeing ---- */

static void free_conf(struct core_conf *f)
{
    free((void *)(uintptr_t)f->namesrv);
    free((void *)(uintptr_t)f->client_id);
    free((void *)(uintptr_t)f->new_topic_route);
    rem_signer_free(f->signer);
    tls_client_free(f->tls);
}

static bool copy_text(const char **text)
{
    if (*text)
        *text = strdup(*text);
    return *text != NULL;
}

static bool copy_conf(struct core_conf *f)
{
    bool ok = copy_text(&f->namesrv);
    ok = copy_text(&f->client_id) && ok;
    return copy_text(&f->new_topic_route) && ok;
}

struct str core_reply_id(const struct core *c)
{
    return str_from(c->reply_id);
}

/* Prepares the schemas of all headers that this client reads. */
static void ready_schemas(void)
{
    rem_schema_ready(&send_resp_schema);
    rem_schema_ready(&check_transaction_req_schema);
    rem_schema_ready(&push_reply_req_schema);
    rem_schema_ready(&pull_resp_schema);
}

static void run_loop(void *loop)
{
    net_loop_run(loop);
}

static int start(struct core *c, struct err *err)
{
    c->loop = net_loop_new(0, err);
    if (c->loop == NULL)
        return -1;
    callbacks_init(&c->callbacks, c->loop, c->conf.driven);
    c->rest.fn = wake_up;
    members_start(c);
    if (asprintf(&c->reply_id, "%s@replies", c->conf.client_id) < 0) {
        c->reply_id = NULL;
        return err_set(err, ENOMEM, "out of memory for a client");
    }
    if (names_set(c, c->conf.namesrv, err))
        return -1;
    if (c->conf.driven)
        return net_loop_fd(c->loop, err) < 0 ? -1 : 0;
    int rc = thread_start(&c->thread, "crocket-client", run_loop, c->loop);
    return rc ? err_sys(err, -rc, "cannot start the client's thread") : 0;
}

static pthread_once_t schemas = PTHREAD_ONCE_INIT;

struct core *core_new(const struct core_conf *conf, struct err *err)
{
    struct core *c = calloc(1, sizeof *c);
    struct core_conf copy = *conf;
    if (!copy_conf(&copy) || c == NULL) {
        free_conf(&copy);
        free(c);
        err_set(err, ENOMEM, "out of memory for a client");
        return NULL;
    }
    c->conf = copy;
    c->protocol = rem_channel_protocol;
    c->protocol.lost_ms = 0; /* no time limit, as server.c checks whether servers still answer */
    c->protocol.connect_ms = 3000;
    c->protocol.uses_pages = true;
    c->protocol.tls = copy.tls;
    c->protocol.plain = copy.tls == NULL && !copy.as_process;
    list_init(&c->members);
    pthread_once(&schemas, ready_schemas);
    if (start(c, err) == 0)
        return c;
    core_free(c);
    return NULL;
}

/* Waits until brokers have answered that they know which producers and consumers have left. Closing a connection with
 * unread answers would discard data that the broker has not read yet, such as one-way messages. */
static void wait_for_responses(struct core *c)
{
    enum { MOST_MS = 500 };
    int64_t end = clock_mono_ms() + MOST_MS;
    while (atomic_load(&c->awaited) && clock_mono_ms() < end) {
        thread_sleep_ms(1);
        if (c->conf.driven)
            net_loop_round(c->loop, false);
    }
}

void core_free(struct core *c)
{
    if (c == NULL)
        return;
    wait_for_responses(c);
    if (c->thread.running) {
        net_loop_stop(c->loop);
        thread_join(&c->thread);
    } else if (c->loop && c->conf.driven) {
        net_loop_round(c->loop, false); /* send the requests of core_leave */
    }
    while (atomic_load(&c->visitors))
        thread_sleep_ms(1);
    c->ending = true;
    if (c->loop) {
        members_stop(c);
        for (struct map_slot *s = NULL; (s = map_next(&c->servers, s));)
            server_close(s->value);
        net_loop_free(c->loop);
        callbacks_free(&c->callbacks);
    }
    map_free(&c->topics, topic_free);
    map_free(&c->brokers, core_broker_free);
    map_free(&c->servers, server_free);
    free_conf(&c->conf);
    free(c->reply_id);
    free(c);
}
