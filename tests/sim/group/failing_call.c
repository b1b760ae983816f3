/* The calls for files are replaced in the tables of the simulated disks, and allocations by the linker. The simulation's
 * own code is compiled to call the real allocator. */
#include "failing_call.h"

#include "base/log.h"
#include <errno.h>
#include <execinfo.h>
#include <string.h>

enum { FRAMES = 7, PLACES = 1 << 16, TOLD_FRAMES = 16 };

static struct failing_call plan;
static bool armed;
static uint32_t seen;
static struct machine *failing;
static int64_t failing_until;
static bool store_stops;
static struct fs disk; /* the functions of the simulated disks */

const char *call_kind_name(enum call_kind kind)
{
    static const char *const names[] = {"open", "read", "write", "sync", "allocation"};
    return names[kind];
}

static bool is_new_place(enum call_kind kind)
{
    static uint64_t places[PLACES];
    void *frames[FRAMES];
    uint64_t hash = 1 + kind;
    for (int i = 0, n = backtrace(frames, FRAMES); i < n; i++)
        hash = (hash ^ (uintptr_t)frames[i]) * 0x9E3779B97F4A7C15u | 1;
    size_t at = (size_t)(hash >> 40) % PLACES;
    while (places[at] && places[at] != hash)
        at = (at + 1) % PLACES;
    bool is_new = places[at] == 0;
    places[at] = hash;
    return is_new;
}

static void tell_place(const struct machine *m)
{
    void *frames[TOLD_FRAMES];
    SAY("machine %zu: %s number %u fails", m->number, call_kind_name(plan.kind), plan.n);
    if (world.verbose)
        backtrace_symbols_fd(frames, backtrace(frames, TOLD_FRAMES), 1);
}

static bool fails(enum call_kind kind)
{
    struct machine *m = sim_here();
    if (!armed || m == NULL || !is_broker(m))
        return false;
    if (plan.census) {
        CHECK(plan.census->count[kind] < CALLS_MAX, "too many calls");
        plan.census->is_first[kind][plan.census->count[kind]++] = is_new_place(kind);
    }
    if (kind != plan.kind)
        return false;
    if (++seen != plan.n)
        return m == failing && sim_now() < failing_until;
    tell_place(m);
    failing = m;
    failing_until = sim_now() + plan.lasts_ms * MS;
    m->bad_disk = world.logs_have_holes = true; /* its start may fail */
    return true;
}

/* ---- files ---- */

static int failing_open(const struct fs *fs, const char *path, int flags)
{
    return fails(CALL_OPEN) ? -EMFILE : disk.open(fs, path, flags);
}

static int failing_list(const struct fs *fs, const char *path, fs_list_fn fn, void *arg)
{
    return fails(CALL_OPEN) ? -EMFILE : disk.list(fs, path, fn, arg);
}

static ssize_t failing_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    return fails(CALL_READ) ? -EIO : disk.pread(fs, fd, buf, n, at);
}

static ssize_t failing_pread_nowait(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    return fails(CALL_READ) ? -EIO : disk.pread_nowait(fs, fd, buf, n, at);
}

static int failing_stat(const struct fs *fs, const char *path, struct fs_stat *out)
{
    return fails(CALL_READ) ? -EIO : disk.stat(fs, path, out);
}

/* The simulated disk fails the call itself, which may then have done a part of its work. */
static void may_fail(enum call_kind kind, enum fs_sim_call call)
{
    if (fails(kind))
        fs_sim_fail(sim_here()->disk, call, 1, kind == CALL_WRITE && world.seed % 2 ? ENOSPC : EIO);
}

static ssize_t failing_pwrite(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at)
{
    may_fail(CALL_WRITE, FS_SIM_WRITE);
    return disk.pwrite(fs, fd, buf, n, at);
}

static ssize_t failing_pwritev(const struct fs *fs, int fd, const struct iovec *iov, int n_iov, int64_t at)
{
    may_fail(CALL_WRITE, FS_SIM_WRITE);
    return disk.pwritev(fs, fd, iov, n_iov, at);
}

static int failing_rename(const struct fs *fs, const char *from, const char *to)
{
    return fails(CALL_WRITE) ? -ENOSPC : disk.rename(fs, from, to);
}

static int failing_datasync(const struct fs *fs, int fd)
{
    may_fail(CALL_SYNC, FS_SIM_SYNC);
    return disk.datasync(fs, fd);
}

static int failing_sync_range(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    may_fail(CALL_SYNC, FS_SIM_SYNC);
    return disk.sync_range(fs, fd, at, n);
}

static int failing_sync_all(const struct fs *fs, int fd)
{
    may_fail(CALL_SYNC, FS_SIM_SYNC);
    return disk.sync_all(fs, fd);
}

static int failing_sync_dir(const struct fs *fs, const char *path)
{
    return fails(CALL_SYNC) ? -EIO : disk.sync_dir(fs, path);
}

/* A record that is in the log cannot be refused any more. Without memory for what follows from it the store stops, and
 * the next start recovers from the log (src/store/README.md). */
static void read_log(enum log_level level, const char *text)
{
    static const char *const reasons[] = {"no memory for a consume queue entry", "out of memory for consume queue",
                                          "no memory for messages that wait for a flush",
                                          "no memory for the table of deletions"};
    for (size_t i = 0; i < sizeof reasons / sizeof reasons[0]; i++)
        store_stops |= strstr(text, "stopping at once") && strstr(text, reasons[i]);
    SAY("%s", text);
}

void failing_call_arm(const struct failing_call *call)
{
    plan = *call;
    armed = true;
    log_set_sink(read_log);
    disk = *fs_sim_fs(world.machines[CONTROLLERS].disk);
    for (size_t i = CONTROLLERS; i < MACHINES; i++) {
        struct fs *fs = (struct fs *)(uintptr_t)fs_sim_fs(world.machines[i].disk);
        fs->open = failing_open;
        fs->list = failing_list;
        fs->pread = failing_pread;
        fs->pread_nowait = failing_pread_nowait;
        fs->stat = failing_stat;
        fs->pwrite = failing_pwrite;
        fs->pwritev = failing_pwritev;
        fs->rename = failing_rename;
        fs->datasync = failing_datasync;
        fs->sync_range = failing_sync_range;
        fs->sync_all = failing_sync_all;
        fs->sync_dir = failing_sync_dir;
    }
}

bool failing_call_forbids_exit(const struct machine *m)
{
    return plan.kind == CALL_ALLOCATION && m == failing && !store_stops;
}

void failing_call_disarm(void)
{
    armed = false;
}

/* ---- memory ---- */

static bool has_no_memory(void)
{
    if (!fails(CALL_ALLOCATION))
        return false;
    errno = ENOMEM;
    return true;
}

void *__wrap_malloc(size_t size)
{
    return has_no_memory() ? NULL : malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
    return has_no_memory() ? NULL : calloc(n, size);
}

void *__wrap_realloc(void *p, size_t size)
{
    return has_no_memory() ? NULL : realloc(p, size);
}

char *__wrap_strdup(const char *text)
{
    return has_no_memory() ? NULL : strdup(text);
}
