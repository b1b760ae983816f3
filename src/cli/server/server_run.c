/*
 * The phases of a server process:
 *
 *   1. Block signals, check the ports, and drop privileges that the server does not need (own_folders.c). Files are
 *      closed for other users of the machine (older_files.c).
 *   2. A new machine of --peers waits for its number. Open the ports of all roles. Start the event loops, then the roles that need them, the broker last.
 *   3. Print the start screen, which ends with "ready", and wait for SIGTERM or SIGINT.
 *   4. Stop the roles in reverse order.
 *
 * If a role cannot start, the previous ones are stopped in the same way, and the command fails with the reason.
 */
#include "cli/server/server_cmd.h"

#include "base/log.h"
#include "broker/access/founders.h"
#include "cli/server/conf/server_conf_int.h"
#include "cli/server/conf/strangers.h"
#include "cli/server/ephemeral.h"
#include "cli/server/readiness_watch.h"
#include "cli/server/server_run_int.h"
#include "client/credentials.h"
#include "net/legacy_servers.h"
#include "net/open_to.h"
#include "net/tls/tls.h"
#include "os/clock.h"
#include "os/grace.h"
#include "os/host.h"
#include "os/limits.h"
#include "os/log_queue.h"
#include "os/standstill.h"
#include "os/thread.h"
#include "serve/backend/own_readiness.h"
#include "wire/remoting/signature.h"

#include <pthread.h>
#include <signal.h>

#define SAME_SIGNAL_NS 1000000000

/* stack size of threads, for nested expressions and JSON; the limit of ulimit -s may be smaller */
enum { STACK = 2 << 20 };

/* Ends the process immediately after a second signal, like kill -9. A signal within a second of the first one is
 * ignored, as some programs signal a process and then its group. */
static void *second_signal(void *arg)
{
    sigset_t ends;
    int number;
    int64_t began = clock_mono_ns();
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    do
        sigwait(&ends, &number);
    while (clock_mono_ns() - began < SAME_SIGNAL_NS);
    signal(number, SIG_DFL);
    pthread_sigmask(SIG_UNBLOCK, &ends, NULL);
    raise(number);
    return NULL;
}

static void end_at_second_signal(void)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, second_signal, NULL) == 0)
        pthread_detach(thread);
}

/* Returns the user as which this process connects to others: for a container that of its own file, or of the first
 * broker that has one. */
static const char *own_user(const struct server_conf *c)
{
    const char *own = c->broker.innerClientAuthenticationCredentials;
    for (size_t i = 0; str_blank(str_from(own)) && i < c->contained_count; i++)
        if (c->contained[i].conf)
            own = c->contained[i].conf->broker.innerClientAuthenticationCredentials;
    return own;
}

static int start(struct server_process *s, const sigset_t *ends, struct err *err)
{
    thread_stacks_at_least(STACK);
    const struct server_conf *c = s->conf;
    rem_sign_with_nonces();
    if ((c->roles & (SERVER_NAMESRV | SERVER_CONTROLLER)) && founders_new(&s->founders, &c->broker, err))
        return -1;
    if (strangers_keep_out(c, err) || legacy_servers_begin(c->broker.legacyServers, err) || tls_use(&c->tls, err) ||
        tls_watch(err) || net_pool_init(&s->pool, server_loops(c), err))
        return -1;
    saved_changes_begin(c);
    own_readiness_follow(NULL, NULL);
    if (cluster_recover_if_requested(s->conf, err) || machine_await_number(s, ends, err) ||
        understood_follow_peers(s->conf, err) || understood_save(s->conf, err))
        return -1;
    for (size_t i = 0; i < server_role_count; i++)
        if ((c->roles & server_roles[i].bit) && server_roles[i].create && server_roles[i].create(s, err))
            return -1;
    if (net_pool_start(&s->pool, err))
        return -1;
    for (size_t i = 0; i < server_role_count; i++)
        if ((c->roles & server_roles[i].bit) && server_roles[i].start && server_roles[i].start(s, err))
            return -1;
    return readiness_watch_start(s, err);
}

void server_process_stop(struct server_process *s)
{
    readiness_watch_end(s->readiness);
    server_roles_drain(s);
    net_pool_stop(&s->pool);
    readiness_watch_free(s->readiness);
    server_roles_free(s);
    net_pool_free(&s->pool);
}

/* Waits until the server has to stop, and returns why. */
static const char *wait_for_end(const struct server_conf *c, const sigset_t *ends)
{
    const struct timespec between_checks = {.tv_nsec = (c->ephemeral ? 200 : STANDSTILL_TICK_MS) * 1000000L};
    int number;
    standstill_tick(clock_mono_ms());
    while ((number = sigtimedwait(ends, NULL, &between_checks)) < 0) {
        standstill_tick(clock_mono_ms());
        if (c->ephemeral && ephemeral_is_orphan())
            return "the end of its parent process";
    }
    return number == SIGINT ? "SIGINT" : "SIGTERM";
}

int server_run(struct server_conf *c, struct err *err)
{
    struct server_process s = {.conf = c};
    sigset_t ends;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    /* before any other thread starts, so that only the main thread receives these signals */
    pthread_sigmask(SIG_BLOCK, &ends, NULL);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* continue when the terminal is closed */
    host_raise_open_files(); /* each connection and each file of the store needs a descriptor */

    if (taken_ports_check(c, err))
        return -1;
    close_older_files(c);
    give_up_the_rest(c);
    log_queue_allow_thread();

    int rc = rmq_credentials_take(own_user(c), err);
    if (rc == 0)
        rc = start(&s, &ends, err);
    if (rc == 0 && c->ephemeral)
        rc = server_screen_json(&s, err);
    else if (rc == 0)
        server_screen(&s);
    if (rc == 0) {
        host_notify("READY=1");
        grace_leave(); /* this thread has opened the store */
        const char *why = wait_for_end(c, &ends);
        host_notify("STOPPING=1");
        LOG(LOG_INFO, "server", "stopping on %s", why);
        end_at_second_signal();
    }
    server_process_stop(&s);
    open_to_end();
    legacy_servers_end();
    tls_end();
    if (rc && err->code == ECANCELED)
        rc = 0;
    if (rc == 0)
        LOG(LOG_INFO, "server", "stopped cleanly");
    return rc;
}
