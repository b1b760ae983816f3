/*
 * Preloaded into the servers: their wall clock is off by the seconds in the file CLUSTER_CLOCK, which the campaign changes
 * while they run. The monotonic clock goes on, as when somebody sets a machine's time. The times of files and of the
 * server's log stay right. The second and third number in the file say by how many ms each flush and each write to the
 * disk take longer.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { SECONDS, FLUSH_MS, WRITE_MS, NUMBERS };

static const volatile int64_t *off;
static int (*real)(clockid_t id, struct timespec *ts);
static int (*real_fdatasync)(int fd), (*real_fsync)(int fd);
static ssize_t (*real_pwrite)(int fd, const void *buf, size_t n, off64_t at);
static ssize_t (*real_pwritev)(int fd, const struct iovec *iov, int n, off64_t at);
static int (*real_lock)(pthread_mutex_t *m, const struct timespec *until);

static __attribute__((constructor)) void begin(void)
{
    const char *path = getenv("CLUSTER_CLOCK");
    int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *at = fd < 0 ? MAP_FAILED : mmap(NULL, NUMBERS * sizeof *off, PROT_READ, MAP_SHARED, fd, 0);
    off = at == MAP_FAILED ? NULL : at;
    if (fd >= 0)
        close(fd);
    *(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
    *(void **)&real_fdatasync = dlsym(RTLD_NEXT, "fdatasync");
    *(void **)&real_fsync = dlsym(RTLD_NEXT, "fsync");
    *(void **)&real_pwrite = dlsym(RTLD_NEXT, "pwrite64");
    *(void **)&real_pwritev = dlsym(RTLD_NEXT, "pwritev64");
    *(void **)&real_lock = dlsym(RTLD_NEXT, "pthread_mutex_timedlock");
}

int clock_gettime(clockid_t id, struct timespec *ts)
{
    int r = real ? real(id, ts) : -1;
    if (r == 0 && off && id == CLOCK_REALTIME)
        ts->tv_sec += off[SECONDS];
    return r;
}

time_t time(time_t *out)
{
    struct timespec ts = {0};
    clock_gettime(CLOCK_REALTIME, &ts);
    if (out)
        *out = ts.tv_sec;
    return ts.tv_sec;
}

/* The kernel, which waits, knows only the right time. */
int pthread_mutex_timedlock(pthread_mutex_t *m, const struct timespec *until)
{
    struct timespec ts = *until;
    ts.tv_sec -= off ? off[SECONDS] : 0;
    return real_lock(m, &ts);
}

static void take_longer(int what)
{
    int64_t ms = off ? off[what] : 0;
    if (ms)
        nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000}, NULL);
}

int fdatasync(int fd)
{
    take_longer(FLUSH_MS);
    return real_fdatasync(fd);
}

int fsync(int fd)
{
    take_longer(FLUSH_MS);
    return real_fsync(fd);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t at)
{
    take_longer(WRITE_MS);
    return real_pwrite(fd, buf, n, at);
}

ssize_t pwritev(int fd, const struct iovec *iov, int n, off_t at)
{
    take_longer(WRITE_MS);
    return real_pwritev(fd, iov, n, at);
}
