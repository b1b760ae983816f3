/* The calls that change files are replaced in the tables of the simulated disks. */
#include "disk_faults.h"

#include <errno.h>

#define UNLIMITED (INT64_MAX / 2)
#define GIB       (INT64_C(1) << 30)

static const struct effects {
    const char *text;
    bool syncs_hang, writes_hang;
    int write_error;
    int used_percent; /* of 100 GiB; 0: as the simulated disk says */
    bool stops_start; /* a process may be unable to start */
} effects[DISK_FAULTS] = {
    [DISK_WORKS] = {"works"},
    [DISK_SYNCS_HANG] = {"hangs in syncs", .syncs_hang = true},
    [DISK_HANGS] = {"hangs", .syncs_hang = true, .writes_hang = true},
    [DISK_NEARLY_FULL] = {"is nearly full", .used_percent = 89},
    [DISK_OVER_LIMIT] = {"is over its limit", .used_percent = 92},
    [DISK_FULL] = {"is full", .used_percent = 100, .stops_start = true},
    [DISK_READ_ONLY] = {"is read-only", .write_error = EROFS, .stops_start = true},
    [DISK_BROKEN] = {"is broken", .write_error = EROFS, .stops_start = true},
};

static enum disk_fault faults[MACHINES];
static struct fs plain; /* the functions of the simulated disks */

/* Waits while the disk hangs. Returns its state after that. */
static const struct effects *reach_disk(bool is_sync)
{
    const struct machine *m = sim_here();
    const enum disk_fault *fault = m ? &faults[m->number] : &(const enum disk_fault){DISK_WORKS};
    while (sim_is_fibre() && (is_sync ? effects[*fault].syncs_hang : effects[*fault].writes_hang))
        fibre_wait(fault, NEVER);
    return &effects[*fault];
}

static int begin_write(void)
{
    return -reach_disk(false)->write_error;
}

static void begin_sync(void)
{
    if (reach_disk(true) == &effects[DISK_BROKEN])
        fs_sim_fail(sim_here()->disk, FS_SIM_SYNC, 1, EROFS);
}

/* ---- the calls ---- */

static int faulty_open(const struct fs *fs, const char *path, int flags)
{
    int r = flags & (FS_CREATE | FS_TRUNCATE) ? begin_write() : 0;
    return r ? r : plain.open(fs, path, flags);
}

static ssize_t faulty_pwrite(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at)
{
    int r = begin_write();
    return r ? r : plain.pwrite(fs, fd, buf, n, at);
}

static ssize_t faulty_pwritev(const struct fs *fs, int fd, const struct iovec *iov, int n_iov, int64_t at)
{
    int r = begin_write();
    return r ? r : plain.pwritev(fs, fd, iov, n_iov, at);
}

static int faulty_allocate(const struct fs *fs, int fd, int64_t size)
{
    int r = begin_write();
    return r ? r : plain.allocate(fs, fd, size);
}

static int faulty_truncate(const struct fs *fs, int fd, int64_t size)
{
    int r = begin_write();
    return r ? r : plain.truncate(fs, fd, size);
}

static int faulty_zero(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    int r = begin_write();
    return r ? r : plain.zero(fs, fd, at, n);
}

static int faulty_rename(const struct fs *fs, const char *from, const char *to)
{
    int r = begin_write();
    return r ? r : plain.rename(fs, from, to);
}

static int faulty_unlink(const struct fs *fs, const char *path)
{
    int r = begin_write();
    return r ? r : plain.unlink(fs, path);
}

static int faulty_mkdir(const struct fs *fs, const char *path)
{
    struct fs_stat st;
    int r = plain.stat(fs, path, &st) ? begin_write() : 0;
    return r ? r : plain.mkdir(fs, path);
}

static int faulty_rmdir(const struct fs *fs, const char *path)
{
    int r = begin_write();
    return r ? r : plain.rmdir(fs, path);
}

static int faulty_datasync(const struct fs *fs, int fd)
{
    begin_sync();
    return plain.datasync(fs, fd);
}

static int faulty_sync_range(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    begin_sync();
    return plain.sync_range(fs, fd, at, n);
}

static int faulty_sync_all(const struct fs *fs, int fd)
{
    begin_sync();
    return plain.sync_all(fs, fd);
}

static int faulty_sync_dir(const struct fs *fs, const char *path)
{
    return reach_disk(true) == &effects[DISK_BROKEN] ? -EROFS : plain.sync_dir(fs, path);
}

static int faulty_space(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    int percent = sim_here() ? effects[disk_fault_of(sim_here())].used_percent : 0;
    if (percent == 0)
        return plain.space(fs, path, total, usable);
    *total = 100 * GIB;
    *usable = (100 - percent) * GIB;
    return 0;
}

/* ---- for the simulation ---- */

void disk_faults_attach(struct machine *m)
{
    struct fs *fs = (struct fs *)(uintptr_t)fs_sim_fs(m->disk);
    if (plain.open == NULL)
        plain = *fs;
    fs->open = faulty_open;
    fs->pwrite = faulty_pwrite;
    fs->pwritev = faulty_pwritev;
    fs->allocate = faulty_allocate;
    fs->truncate = faulty_truncate;
    fs->zero = faulty_zero;
    fs->rename = faulty_rename;
    fs->unlink = faulty_unlink;
    fs->mkdir = faulty_mkdir;
    fs->rmdir = faulty_rmdir;
    fs->datasync = faulty_datasync;
    fs->sync_range = faulty_sync_range;
    fs->sync_all = faulty_sync_all;
    fs->sync_dir = faulty_sync_dir;
    fs->space = faulty_space;
    fs_sim_space(m->disk, UNLIMITED);
    faults[m->number] = DISK_WORKS;
}

void disk_set_fault(struct machine *m, enum disk_fault fault)
{
    if (fault == faults[m->number])
        return;
    SAY("the disk of machine %zu %s", m->number, effects[fault].text);
    faults[m->number] = fault;
    m->bad_disk |= effects[fault].stops_start;
    world.logs_have_holes |= fault == DISK_BROKEN;
    fs_sim_space(m->disk, fault == DISK_FULL ? fs_sim_used(m->disk) : UNLIMITED);
    fibre_wake(&faults[m->number], true);
}

void shared_disk_set_fault(struct machine *broker, enum disk_fault fault)
{
    disk_set_fault(broker, fault);
    disk_set_fault(&world.machines[broker->number - CONTROLLERS], fault);
}

enum disk_fault disk_fault_of(const struct machine *m)
{
    return faults[m->number];
}
