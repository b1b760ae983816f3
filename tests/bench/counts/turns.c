/*
 * Preloaded into every process of a count, so that each run does the same work. The clock stands still until the driver
 * moves it, random numbers repeat, and the threads take turns: one runs until it waits, then the one that has waited
 * longest among those that can go on. When none can, the process tells the driver and does nothing until the next command.
 *
 * COUNTS_CONTROL is the descriptor of the driver's socket (turns.py), COUNTS_SEED a number for each process.
 * COUNTS_VALGRIND is set if valgrind runs the process.
 * The waiting is done with syscall(), futex and ppoll, which callgrind.py leaves out of the counts.
 */
#include <dlfcn.h>
#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <valgrind/callgrind.h>

#define SECOND     INT64_C(1000000000)
#define MS         INT64_C(1000000)
#define NEVER      INT64_MAX
#define WALL_AHEAD (INT64_C(1735732805) * SECOND) /* makes it 13:00 UTC, far from deleteWhen */

enum command { RUN, HOLD, BEGIN, END }; /* each moves the clock; only RUN gives turns */

struct sleeper {
    struct sleeper *next;
    int64_t until_ns;
    const pthread_cond_t *cond; /* NULL once it is signalled */
    sem_t *sem;
    struct pollfd *fds;
    nfds_t fd_count;
    atomic_int has_turn;
};

static _Atomic int64_t now_ns = 3600 * SECOND;
static _Atomic uint64_t random_state;
static int control;
static int (*real_create)(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for what follows */
static struct sleeper *sleepers;                         /* the one that has waited longest is first */
static int32_t turn, turns_told;
static _Thread_local int32_t own_turn;

/* Files are in memory. That file system refuses RWF_NOWAIT, which a disk's would grant for the same pages. */
long syscall(long number, ...)
{
    static long (*real)(long, ...);
    long a[6];
    va_list list;
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "syscall");
    va_start(list, number);
    for (int i = 0; i < 6; i++)
        a[i] = va_arg(list, long);
    va_end(list);
    return real(number, a[0], a[1], a[2], a[3], a[4], number == SYS_preadv2 ? 0 : a[5]);
}

/* ---- turns ---- */

static int poll_now(struct pollfd *fds, nfds_t count)
{
    return (int)syscall(SYS_ppoll, fds, count, &(struct timespec){0}, NULL, 0L);
}

static bool can_go_on(struct sleeper *s)
{
    int value;
    return s->until_ns <= now_ns || (s->sem && sem_getvalue(s->sem, &value) == 0 && value > 0) ||
           (s->fd_count && poll_now(s->fds, s->fd_count) > 0);
}

/* Tells the driver how many threads have had a turn since its command. */
static void answer(void)
{
    int32_t given = turn - turns_told;
    turns_told = ++turn;
    syscall(SYS_write, control, &given, sizeof given);
}

static void give_next_turn(void)
{
    for (struct sleeper **at = &sleepers, *s; (s = *at); at = &s->next)
        if (can_go_on(s)) {
            *at = s->next;
            s->has_turn = ++turn;
            syscall(SYS_futex, &s->has_turn, FUTEX_WAKE_PRIVATE, 1, NULL, NULL, 0);
            return;
        }
    answer();
}

static void line_up(struct sleeper *s)
{
    pthread_mutex_lock(&lock);
    struct sleeper **at = &sleepers;
    while (*at)
        at = &(*at)->next;
    *at = s;
    pthread_mutex_unlock(&lock);
}

/* A thread has lost its turn already if it was blocked in a call that is not replaced here. */
static void end_turn(void)
{
    pthread_mutex_lock(&lock);
    if (own_turn == turn)
        give_next_turn();
    pthread_mutex_unlock(&lock);
}

static void await_turn(struct sleeper *s)
{
    while (!(own_turn = s->has_turn))
        syscall(SYS_futex, &s->has_turn, FUTEX_WAIT_PRIVATE, 0, NULL, NULL, 0);
}

static void sleep_for(struct sleeper s)
{
    line_up(&s);
    end_turn();
    await_turn(&s);
}

static void *obey(void *unused)
{
    struct {
        int32_t command, ms;
    } c;
    while (syscall(SYS_read, control, &c, sizeof c) == sizeof c) {
        if (c.command == BEGIN) {
            CALLGRIND_START_INSTRUMENTATION;
            CALLGRIND_ZERO_STATS;
        } else if (c.command == END) {
            CALLGRIND_DUMP_STATS;
        }
        now_ns += c.ms * MS;
        pthread_mutex_lock(&lock);
        if (c.command == RUN)
            give_next_turn();
        else
            answer();
        pthread_mutex_unlock(&lock);
    }
    _exit(0);
}

static __attribute__((constructor)) void begin(void)
{
    const char *fd = getenv("COUNTS_CONTROL"), *seed = getenv("COUNTS_SEED");
    if (fd == NULL || seed == NULL)
        abort();
    if (getenv("COUNTS_VALGRIND") && !RUNNING_ON_VALGRIND)
        return; /* this is the program that starts valgrind */
    control = atoi(fd);
    random_state = (uint64_t)atoi(seed) << 40;
    *(void **)&real_create = dlsym(RTLD_NEXT, "pthread_create");
    struct sleeper first = {0};
    sigset_t all, before;
    pthread_t id;
    line_up(&first);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (real_create(&id, NULL, obey, NULL))
        abort();
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    await_turn(&first);
}

/* ---- threads ---- */

struct start {
    struct sleeper sleeper;
    void *(*fn)(void *);
    void *arg;
};

static void *run_thread(void *arg)
{
    struct start *s = arg;
    await_turn(&s->sleeper);
    void *result = s->fn(s->arg);
    free(s);
    end_turn();
    return result;
}

int pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*fn)(void *), void *arg)
{
    struct start *s = malloc(sizeof *s);
    if (s == NULL)
        return EAGAIN;
    *s = (struct start){.fn = fn, .arg = arg};
    line_up(&s->sleeper);
    if (real_create(id, attr, run_thread, s))
        abort();
    return 0;
}

int sched_yield(void)
{
    sleep_for((struct sleeper){0});
    return 0;
}

/* ---- time and chance ---- */

int clock_gettime(clockid_t id, struct timespec *ts)
{
    int64_t ns = now_ns + (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ? WALL_AHEAD : 0);
    *ts = (struct timespec){ns / SECOND, ns % SECOND};
    return 0;
}

time_t time(time_t *out)
{
    time_t seconds = (now_ns + WALL_AHEAD) / SECOND;
    return out ? *out = seconds : seconds;
}

/* The size of a deadline shows which clock it is of. */
static int64_t deadline(const struct timespec *ts)
{
    if (ts->tv_sec >= NEVER / SECOND)
        return NEVER;
    int64_t ns = ts->tv_sec * SECOND + ts->tv_nsec;
    return ns >= WALL_AHEAD ? ns - WALL_AHEAD : ns;
}

int nanosleep(const struct timespec *ts, struct timespec *left)
{
    sleep_for((struct sleeper){.until_ns = now_ns + deadline(ts)});
    return (int)syscall(SYS_nanosleep, &(struct timespec){0}, NULL);
}

ssize_t getrandom(void *out, size_t n, unsigned flags)
{
    for (size_t i = 0; i < n; i++) {
        uint64_t x = random_state++ * 0x9E3779B97F4A7C15u;
        ((uint8_t *)out)[i] = (uint8_t)((x ^ x >> 29) * 0xBF58476D1CE4E5B9u >> 56);
    }
    syscall(SYS_getrandom, out, 0L, flags);
    return (ssize_t)n;
}

/* ---- waiting for descriptors: one system call each, as without this library ---- */

static void await_descriptors(struct pollfd *fds, nfds_t count, int ms)
{
    if (ms)
        sleep_for((struct sleeper){.until_ns = ms < 0 ? NEVER : now_ns + ms * MS, .fds = fds, .fd_count = count});
}

int epoll_wait(int fd, struct epoll_event *events, int most, int ms)
{
    await_descriptors(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, ms);
    return epoll_pwait(fd, events, most, 0, NULL);
}

/* ppoll is not counted, so another call stands for it. */
int poll(struct pollfd *fds, nfds_t count, int ms)
{
    await_descriptors(fds, count, ms);
    syscall(SYS_getsid, 0L);
    return poll_now(fds, count);
}

/* Sockets that block have a time limit for recv (net/stream.c). */
enum { SOCKETS = 1024 };
static int recv_limit_ms[SOCKETS];

int setsockopt(int fd, int level, int name, const void *value, socklen_t size)
{
    const struct timeval *limit = value;
    if (level == SOL_SOCKET && name == SO_RCVTIMEO && (unsigned)fd < SOCKETS)
        recv_limit_ms[fd] = (int)(limit->tv_sec * 1000 + limit->tv_usec / 1000);
    return (int)syscall(SYS_setsockopt, fd, level, name, value, size);
}

int close(int fd)
{
    if ((unsigned)fd < SOCKETS)
        recv_limit_ms[fd] = 0;
    return (int)syscall(SYS_close, fd);
}

ssize_t recv(int fd, void *to, size_t room, int flags)
{
    if ((unsigned)fd < SOCKETS && recv_limit_ms[fd] && !(flags & MSG_DONTWAIT)) {
        await_descriptors(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, recv_limit_ms[fd]);
        flags |= MSG_DONTWAIT;
    }
    return syscall(SYS_recvfrom, fd, to, room, flags, NULL, NULL);
}

/* ---- waiting for other threads ---- */

/* Stands for the futex call with which a thread would go to sleep, or wake another one. */
static void count_futex(void)
{
    syscall(SYS_getpgid, 0L);
}

int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *until)
{
    struct sleeper s = {.until_ns = deadline(until), .cond = cond};
    line_up(&s);
    pthread_mutex_unlock(mutex);
    count_futex();
    end_turn();
    await_turn(&s);
    pthread_mutex_lock(mutex);
    return s.cond ? ETIMEDOUT : 0;
}

int pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
    return pthread_cond_timedwait(cond, mutex, &(struct timespec){.tv_sec = NEVER / SECOND});
}

static int wake(const pthread_cond_t *cond, bool all)
{
    bool found = false;
    pthread_mutex_lock(&lock);
    for (struct sleeper *s = sleepers; s && (all || !found); s = s->next)
        if (s->cond == cond) {
            s->cond = NULL;
            s->until_ns = 0;
            found = true;
        }
    pthread_mutex_unlock(&lock);
    if (found)
        count_futex();
    return 0;
}

int pthread_cond_signal(pthread_cond_t *cond)
{
    return wake(cond, false);
}

int pthread_cond_broadcast(pthread_cond_t *cond)
{
    return wake(cond, true);
}

static int await_semaphore(sem_t *sem, int64_t until_ns)
{
    while (sem_trywait(sem)) {
        if (until_ns <= now_ns) {
            errno = ETIMEDOUT;
            return -1;
        }
        count_futex();
        sleep_for((struct sleeper){.until_ns = until_ns, .sem = sem});
        if (until_ns > now_ns)
            count_futex(); /* that of sem_post */
    }
    return 0;
}

int sem_wait(sem_t *sem)
{
    return await_semaphore(sem, NEVER);
}

int sem_timedwait(sem_t *sem, const struct timespec *until)
{
    return await_semaphore(sem, deadline(until));
}

int sem_clockwait(sem_t *sem, clockid_t id, const struct timespec *until)
{
    return await_semaphore(sem, deadline(until));
}

/* The kernel cannot judge a deadline of this clock. */
int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *until)
{
    return pthread_mutex_lock(mutex);
}

int pthread_mutex_clocklock(pthread_mutex_t *mutex, clockid_t id, const struct timespec *until)
{
    return pthread_mutex_lock(mutex);
}
