/*
 * What the operating system does for a server, done for the fibre that runs: its machine's clocks and disk, threads, locks. Functions
 * of the C library are replaced by the linker (--wrap), those of src/os because these definitions come first.
 */
#include "failing_call.h"
#include "machine.h"

#include "net/loop_internal.h"
#include "os/clock.h"
#include "os/host.h"
#include "os/thread.h"
#include "ready.h"
#include <errno.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* ---- time ---- */

static int64_t mono_ns(void)
{
    const struct machine *m = sim_here();
    int64_t now = sim_now();
    return m ? m->mono_ns + now + now / 1000000 * m->drift_ppm : now;
}

/* When this machine's monotonic clock will show that time. */
static int64_t at_mono(int64_t ns)
{
    const struct machine *m = sim_here();
    int64_t left = ns - mono_ns();
    return left <= 0 ? sim_now() : sim_now() + left - left / 1000000 * (m ? m->drift_ppm : 0) + 1;
}

static int64_t after_ms(int64_t ms)
{
    return ms < 0 || ms > INT32_MAX ? NEVER : at_mono(mono_ns() + ms * MS);
}

int __wrap_clock_gettime(clockid_t id, struct timespec *out)
{
    int64_t ns = mono_ns();
    if (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE)
        ns = sim_now() + (sim_here() ? sim_here()->wall_ns : 0) + 1700000000ll * 1000 * MS;
    *out = (struct timespec){ns / 1000000000, ns % 1000000000};
    return 0;
}

static int64_t ns_of(const struct timespec *t)
{
    return (int64_t)t->tv_sec * 1000000000 + t->tv_nsec;
}

int __wrap_nanosleep(const struct timespec *t, struct timespec *left)
{
    fibre_wait(NULL, at_mono(mono_ns() + ns_of(t)));
    return 0;
}

int __wrap_usleep(useconds_t us)
{
    fibre_wait(NULL, at_mono(mono_ns() + (int64_t)us * 1000));
    return 0;
}

void thread_sleep_ms(int64_t ms)
{
    fibre_wait(NULL, after_ms(ms));
}

/* ---- this host ---- */

const struct fs *fs_real(void)
{
    return fs_sim_fs(sim_here()->disk);
}

void host_ipv4(uint8_t out[4])
{
    memcpy(out, (const uint8_t[4]){127, 0, 0, 1}, 4);
}

int32_t host_pid(void)
{
    return 1 + (int32_t)sim_here()->boots;
}

void host_boot_id(char out[40])
{
    snprintf(out, 40, "boot-%u", sim_here()->losses);
}

void host_random(void *out, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)out)[i] = (uint8_t)sim_random(256);
}

/* A process that ends itself, as after a failed sync. */
void __wrap__exit(int code)
{
    struct machine *m = sim_here();
    if (m == NULL)
        sim_exit(code);
    CHECK(!failing_call_forbids_exit(m), "machine %zu ends itself for lack of memory", m->number);
    SAY("%zu ends itself", m->number);
    machine_kill(m);
    abort(); /* not reached */
}

/* ---- locks ---- */

enum { PAUSE_SELDOM = 5000, PAUSE_MS = 100 };

static unsigned lock_waiters;

static void wait_for(const void *lock, int64_t until)
{
    lock_waiters++;
    fibre_wait(lock, until);
    lock_waiters--;
}

int __real_pthread_mutex_unlock(pthread_mutex_t *m);
int __real_pthread_rwlock_unlock(pthread_rwlock_t *l);

int __wrap_pthread_mutex_lock(pthread_mutex_t *m)
{
    int r;
    while ((r = pthread_mutex_trylock(m)) == EBUSY)
        wait_for(m, NEVER);
    return r;
}

static int unlock(pthread_mutex_t *m)
{
    int r = __real_pthread_mutex_unlock(m);
    if (lock_waiters)
        fibre_wake(m, true);
    return r;
}

/* Here other threads may come first, on some days for long. Not before an event loop, where clients.c notes in which epoch it sends. */
int __wrap_pthread_mutex_unlock(pthread_mutex_t *m)
{
    int r = unlock(m);
    if (world.lags && sim_is_fibre() && net_loop_current() == NULL && sim_random(PAUSE_SELDOM) == 0)
        fibre_wait(NULL, sim_now() + (int64_t)sim_random(PAUSE_MS) * MS);
    return r;
}

int __wrap_pthread_rwlock_rdlock(pthread_rwlock_t *l)
{
    int r;
    while ((r = pthread_rwlock_tryrdlock(l)) == EBUSY)
        wait_for(l, NEVER);
    return r;
}

int __wrap_pthread_rwlock_wrlock(pthread_rwlock_t *l)
{
    int r;
    while ((r = pthread_rwlock_trywrlock(l)) == EBUSY)
        wait_for(l, NEVER);
    return r;
}

int __wrap_pthread_rwlock_unlock(pthread_rwlock_t *l)
{
    int r = __real_pthread_rwlock_unlock(l);
    if (lock_waiters)
        fibre_wake(l, true);
    return r;
}

/* All conditions of the server use the monotonic clock. */
int __wrap_pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *until)
{
    unlock(m);
    bool woken = fibre_wait(c, until ? at_mono(ns_of(until)) : NEVER);
    __wrap_pthread_mutex_lock(m);
    return woken ? 0 : ETIMEDOUT;
}

int __wrap_pthread_cond_wait(pthread_cond_t *c, pthread_mutex_t *m)
{
    return __wrap_pthread_cond_timedwait(c, m, NULL);
}

int __wrap_pthread_cond_signal(pthread_cond_t *c)
{
    fibre_wake(c, false);
    return 0;
}

int __wrap_pthread_cond_broadcast(pthread_cond_t *c)
{
    fibre_wake(c, true);
    return 0;
}

void rwlock_init(pthread_rwlock_t *l)
{
    pthread_rwlock_init(l, NULL);
}

void mutex_init_adaptive(pthread_mutex_t *m)
{
    pthread_mutex_init(m, NULL);
}

bool mutex_lock_within(pthread_mutex_t *m, int64_t ms)
{
    for (int64_t until = after_ms(ms); pthread_mutex_trylock(m);) {
        if (sim_now() >= until)
            return false;
        wait_for(m, until);
    }
    return true;
}

bool mutex_is_locked(pthread_mutex_t *m)
{
    if (pthread_mutex_trylock(m))
        return true;
    __real_pthread_mutex_unlock(m);
    return false;
}

void waker_init(struct waker *w)
{
    *w = (struct waker){.set = 0};
}

void waker_free(struct waker *w)
{
}

void waker_wake(struct waker *w)
{
    w->set = 1;
    fibre_wake(w, true);
}

void waker_wait(struct waker *w, int64_t timeout_ms)
{
    if (w->set == 0)
        fibre_wait(w, after_ms(timeout_ms));
    w->set = 0;
}

/* ---- threads ---- */

/* What has no part in replication does not run. */
static bool is_wanted(const char *name)
{
    static const char *const others[] = {"schedule",   "timer",       "transaction-op", "transaction", "pop-revive",
                                         "background", "store-index", "store-compact",  "save-topics", "save-groups"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (strcmp(name, others[i]) == 0)
            return false;
    return true;
}

int thread_start(struct thread *t, const char *name, void (*fn)(void *arg), void *arg)
{
    struct fibre *f = world.delivers || is_wanted(name) ? fibre_start(sim_here(), name, fn, arg) : NULL;
    t->id = (pthread_t)(uintptr_t)f;
    t->running = true;
    return 0;
}

/* Only for names that are looked up, and there are none here. */
int thread_start_alone(void (*fn)(void *arg), void *arg)
{
    return -EAGAIN;
}

void thread_join(struct thread *t)
{
    if (t->running && t->id)
        fibre_join((struct fibre *)(uintptr_t)t->id);
    t->running = false;
}

bool thread_is_current(const struct thread *t)
{
    return true;
}

/* ---- files and sockets ---- */

int __real_epoll_wait(int fd, struct epoll_event *events, int max, int timeout);

static int look_at_epoll(int fd, struct epoll_event *events, int max)
{
    void *data = NULL;
    bool woken = ready_event_of(fd, &data);
    if (woken)
        *events = (struct epoll_event){.events = EPOLLIN, .data.ptr = data};
    int n = ready_maybe(fd, POLLIN) ? __real_epoll_wait(fd, events + woken, max - woken, 0) : 0;
    if (n == 0)
        ready_is_not(fd, POLLIN);
    return n + woken;
}

int __wrap_epoll_wait(int fd, struct epoll_event *events, int max, int timeout)
{
    int n = look_at_epoll(fd, events, max);
    if (n || timeout == 0)
        return n;
    fibre_wait_file(fd, POLLIN, after_ms(timeout));
    return look_at_epoll(fd, events, max);
}

int __real_epoll_ctl(int epoll_fd, int what, int fd, struct epoll_event *event);

int __wrap_epoll_ctl(int epoll_fd, int what, int fd, struct epoll_event *event)
{
    if (ready_is_event(fd)) {
        ready_event_watch(epoll_fd, fd, event->data.ptr);
        return 0;
    }
    ready_watch(epoll_fd, fd);
    return __real_epoll_ctl(epoll_fd, what, fd, event);
}

int __real_poll(struct pollfd *list, nfds_t n, int timeout);

int __wrap_poll(struct pollfd *list, nfds_t n, int timeout)
{
    if (!sim_is_fibre())
        return __real_poll(list, n, 0);
    if (n != 1)
        FAIL("the server waits for several descriptors");
    int r = ready_ask(list);
    if (r || timeout == 0)
        return r;
    fibre_wait_file(list->fd, list->events, after_ms(timeout));
    return ready_ask(list);
}

ssize_t __wrap_sendfile(int to, int from, off_t *at, size_t n)
{
    char piece[65536];
    const struct fs *fs = fs_real();
    ssize_t got = fs->pread(fs, from, piece, n < sizeof piece ? n : sizeof piece, *at);
    if (got <= 0) {
        errno = EIO;
        return -1;
    }
    ssize_t sent = send(to, piece, (size_t)got, MSG_NOSIGNAL);
    if (sent > 0)
        *at += sent;
    return sent;
}

ssize_t __real_send(int fd, const void *bytes, size_t n, int flags);
ssize_t __real_write(int fd, const void *bytes, size_t n);
int __real_shutdown(int fd, int how);
int __real_close(int fd);

ssize_t __wrap_send(int fd, const void *bytes, size_t n, int flags)
{
    ready_sent(fd);
    /* As if the time limit of a blocking socket were over. */
    ssize_t sent = __real_send(fd, bytes, n, flags | MSG_DONTWAIT);
    if (sent > 0)
        ready_count_sent(fd, (size_t)sent);
    return sent;
}

ssize_t __real_recv(int fd, void *bytes, size_t n, int flags);

static ssize_t recv_now(int fd, void *bytes, size_t n, int flags)
{
    if (ready_is_empty(fd)) {
        errno = EAGAIN;
        return -1;
    }
    ssize_t got = __real_recv(fd, bytes, n, flags | MSG_DONTWAIT);
    if (got > 0 && !(flags & MSG_PEEK))
        ready_count_received(fd, (size_t)got);
    return got;
}

/* A socket with a time limit blocks (net_stream_block). */
ssize_t __wrap_recv(int fd, void *bytes, size_t n, int flags)
{
    struct timeval limit = {0};
    ssize_t got = recv_now(fd, bytes, n, flags);
    if (got >= 0 || errno != EAGAIN || flags & MSG_DONTWAIT)
        return got;
    getsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, &(socklen_t){sizeof limit});
    if (limit.tv_sec || limit.tv_usec)
        poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, (int)(limit.tv_sec * 1000 + limit.tv_usec / 1000));
    return recv_now(fd, bytes, n, flags);
}

/* To an event loop that sleeps. */
ssize_t __wrap_write(int fd, const void *bytes, size_t n)
{
    if (!ready_is_event(fd))
        return __real_write(fd, bytes, n);
    ready_event_set(fd, true);
    return (ssize_t)n;
}

ssize_t __real_read(int fd, void *bytes, size_t n);

ssize_t __wrap_read(int fd, void *bytes, size_t n)
{
    if (!ready_is_event(fd))
        return __real_read(fd, bytes, n);
    ready_event_set(fd, false);
    return (ssize_t)n;
}

int __real_eventfd(unsigned count, int flags);

int __wrap_eventfd(unsigned count, int flags)
{
    int fd = __real_eventfd(count, flags);
    if (fd >= 0)
        ready_event_made(fd);
    return fd;
}

int __wrap_shutdown(int fd, int how)
{
    ready_shut_down(fd);
    return __real_shutdown(fd, how);
}

int __wrap_close(int fd)
{
    ready_closed(fd);
    return __real_close(fd);
}
