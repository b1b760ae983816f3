/* Contents of the simulated files: in memory and on the disk. */
#include "sim/simdisk/fs_sim_int.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { COPY_PAGES = 1024, LARGE = 16 << 20 };

static const uint8_t zeros[PAGE];

/* Most files are small and never mapped. On the heap they cost no system calls and few page faults. */
static void grow(uint8_t **image, int64_t *cap, int64_t end)
{
    if (end <= *cap)
        return;
    int64_t new_cap = end > HEAP_MAX ? FILE_MAX : SECTOR;
    while (new_cap < end)
        new_cap *= 2;
    uint8_t *p = new_cap < FILE_MAX
                     ? calloc(1, (size_t)new_cap)
                     : mmap(NULL, FILE_MAX, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    fs_sim_must(p == MAP_FAILED ? NULL : p);
    for (int64_t at = 0; at < *cap; at += SECTOR)
        if (memcmp(*image + at, zeros, SECTOR) != 0)
            memcpy(p + at, *image + at, SECTOR);
    free(*image);
    *image = p;
    *cap = new_cap;
}

void fs_sim_reserve(struct node *n, int64_t end)
{
    grow(&n->data, &n->data_cap, end);
    grow(&n->durable, &n->durable_cap, end);
}

static void free_image(uint8_t *image, int64_t cap)
{
    if (cap == FILE_MAX)
        munmap(image, FILE_MAX);
    else
        free(image);
}

void fs_sim_free_images(struct node *n)
{
    free_image(n->data, n->data_cap);
    free_image(n->durable, n->durable_cap);
}

void fs_sim_touch(struct node *n, int64_t from, int64_t to)
{
    if (from >= to)
        return;
    bool clean = n->dirty_from >= n->dirty_to;
    if (clean || from < n->dirty_from)
        n->dirty_from = from;
    if (clean || to > n->dirty_to)
        n->dirty_to = to;
    if (to > n->written_end)
        n->written_end = to;
}

void fs_sim_clear(struct node *n, uint8_t *image, int64_t from, int64_t to)
{
    if (to > n->written_end)
        to = n->written_end;
    if (from < to)
        memset(image + from, 0, (size_t)(to - from));
    fs_sim_touch(n, from, to);
}

int64_t fs_sim_used(const struct fs_sim *sim)
{
    int64_t used = 0;
    for (size_t i = 0; i < sim->live.count; i++)
        used += sim->live.items[i].node->allocated;
    return used;
}

/* Allocates blocks of n for [0, end); returns how far they reach. */
static int64_t take_space(struct fs_sim *sim, struct node *n, int64_t end)
{
    if (end <= n->allocated)
        return end;
    int64_t left = sim->space - fs_sim_used(sim);
    int64_t more = end - n->allocated < left ? end - n->allocated : left > 0 ? left : 0;
    n->allocated += more;
    return n->allocated < end ? n->allocated : end;
}

static bool is_forgotten(const struct node *n, int64_t at)
{
    return n->forgotten && n->forgotten[at / SECTOR];
}

static void make_dirty(struct node *n, int64_t from, int64_t to)
{
    for (int64_t at = from - from % SECTOR; n->forgotten && from < to && at < to; at += SECTOR)
        n->forgotten[at / SECTOR] = false;
}

struct node *fs_sim_node_of(struct fs_sim *sim, int fd)
{
    return fd >= 0 && fd < FDS && !sim->off ? sim->fds[fd] : NULL;
}

static int sim_open(const struct fs *fs, const char *path, int flags)
{
    struct fs_sim *sim = fs_sim_of(fs);
    if (sim->off)
        return -EIO;
    struct node *n = fs_sim_lookup(sim, path);
    if (n && (flags & FS_EXCLUSIVE))
        return -EEXIST;
    if (n && n->is_dir)
        return -EISDIR;
    if (n == NULL) {
        if (!(flags & FS_CREATE) || !fs_sim_parent_exists(sim, path))
            return -ENOENT;
        if (fs_sim_bad(sim, path, false))
            return fs_sim_bad(sim, path, false);
        if (fs_sim_step(sim))
            return -EIO;
        n = fs_sim_make_node(sim, path, false);
    } else if (flags & FS_TRUNCATE) {
        if (fs_sim_step(sim))
            return -EIO;
        fs_sim_clear(n, n->data, 0, n->size);
        make_dirty(n, 0, FILE_MAX);
        n->size = n->allocated = 0;
    }
    for (int fd = 0; fd < FDS; fd++) {
        if (sim->fds[fd] == NULL) {
            sim->fds[fd] = n;
            sim->reported[fd] = n->write_errors;
            return fd;
        }
    }
    return -EMFILE;
}

static int sim_close(const struct fs *fs, int fd)
{
    struct fs_sim *sim = fs_sim_of(fs);
    if (fd < 0 || fd >= FDS || sim->fds[fd] == NULL)
        return -EBADF;
    sim->fds[fd]->locked = false; /* only the lock file is ever locked, and it is opened once */
    sim->fds[fd] = NULL;
    return 0;
}

static ssize_t sim_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    struct node *node = fs_sim_node_of(fs_sim_of(fs), fd);
    if (node == NULL)
        return -EIO;
    if (at >= node->size)
        return 0;
    if ((int64_t)n > node->size - at)
        n = (size_t)(node->size - at);
    memcpy(buf, node->data + at, n);
    return (ssize_t)n;
}

static ssize_t sim_pread_nowait(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    struct fs_sim *sim = fs_sim_of(fs);
    uint64_t dice = fs_sim_random(sim, 100);
    if (dice >= sim->cold)
        return sim_pread(fs, fd, buf, n, at);
    /* Either nothing is in memory, or only the first page. */
    size_t first = (size_t)(PAGE - at % PAGE);
    return dice % 2 ? -EAGAIN : sim_pread(fs, fd, buf, n < first ? n : first, at);
}

static ssize_t sim_pwrite(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *node = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (node == NULL)
        return -EIO;
    if (at + (int64_t)n > FILE_MAX)
        return -EFBIG;
    int error = dying ? -EIO : fs_sim_fault(sim, FS_SIM_WRITE);
    if (error == 0)
        error = fs_sim_bad(sim, node->path, at + (int64_t)n > node->allocated);
    /* A call that fails, or in which the power fails, may have done part of its work. */
    if (error)
        n = (size_t)fs_sim_random(sim, n + 1);
    else if (n > 1 && fs_sim_fault(sim, FS_SIM_SHORT_WRITE))
        n = 1 + (size_t)fs_sim_random(sim, n - 1);
    int64_t end = take_space(sim, node, at + (int64_t)n);
    if (end < at)
        end = at;
    n = (size_t)(end - at);
    fs_sim_reserve(node, end);
    memcpy(node->data + at, buf, n);
    fs_sim_touch(node, at, end);
    make_dirty(node, at, end);
    if (end > node->size)
        node->size = end;
    node->mtime = fs->now_ms(fs);
    return error ? error : n ? (ssize_t)n : -ENOSPC;
}

static ssize_t sim_pwritev(const struct fs *fs, int fd, const struct iovec *iov, int n_iov, int64_t at)
{
    size_t n = 0;
    for (int i = 0; i < n_iov; i++)
        n += iov[i].iov_len;
    uint8_t *all = fs_sim_must(malloc(n + 1));
    size_t len = 0;
    for (int i = 0; i < n_iov; i++) {
        memcpy(all + len, iov[i].iov_base, iov[i].iov_len);
        len += iov[i].iov_len;
    }
    ssize_t put = sim_pwrite(fs, fd, all, n, at);
    free(all);
    return put;
}

void fs_sim_settle(struct fs_sim *sim, struct node *n)
{
    int64_t end = n->size > n->durable_size ? n->size : n->durable_size;
    if (n->dirty_from >= n->dirty_to)
        return;
    for (int64_t page = n->dirty_from / PAGE * PAGE; page < end && page < n->dirty_to; page += PAGE) {
        fs_sim_reserve(n, page + PAGE);
        if (memcmp(n->data + page, n->durable + page, PAGE) == 0)
            continue;
        uint64_t fate = fs_sim_random(sim, 5);
        for (int64_t s = page; s < page + PAGE; s += SECTOR)
            if ((fate < 2 || (fate == 4 && fs_sim_random(sim, 2))) && !is_forgotten(n, s))
                memcpy(n->durable + s, n->data + s, SECTOR);
    }
}

static void copy_small(uint8_t *to, const uint8_t *from, size_t end)
{
    for (size_t at = 0; at < end; at += PAGE) {
        size_t n = end - at < PAGE ? end - at : PAGE;
        if (memcmp(to + at, from + at, n) != 0)
            memcpy(to + at, from + at, n);
    }
}

/* Files may be large and nearly empty. Pages that neither copy has in memory are zero in both, and zeros are not
 * written over zeros, so such a file costs little time and no memory. */
void fs_sim_copy(uint8_t *to, const uint8_t *from, int64_t begin, int64_t end)
{
    unsigned char to_there[COPY_PAGES], from_there[COPY_PAGES];
    if (end - begin <= HEAP_MAX) { /* cheaper than to ask, and mincore is not for the heap */
        copy_small(to + begin, from + begin, (size_t)(end - begin));
        return;
    }
    for (int64_t at = begin / PAGE * PAGE; at < end; at += COPY_PAGES * PAGE) {
        size_t len = end - at < COPY_PAGES * PAGE ? (size_t)(end - at) : COPY_PAGES * PAGE;
        if (mincore(to + at, len, to_there) != 0 || mincore((void *)(uintptr_t)(from + at), len, from_there) != 0)
            abort();
        for (size_t i = 0; i * PAGE < len; i++) {
            size_t page = (size_t)at + i * PAGE, n = len - i * PAGE < PAGE ? len - i * PAGE : PAGE;
            bool there = to_there[i] & 1;
            if ((there || from_there[i] & 1) && memcmp(there ? to + page : zeros, from + page, n) != 0)
                memcpy(to + page, from + page, n);
        }
    }
}

void fs_sim_equalize(struct node *n, uint8_t *to, int64_t end)
{
    if (end > n->dirty_to)
        end = n->dirty_to;
    if (end <= n->dirty_from)
        return;
    fs_sim_copy(to, to == n->data ? n->durable : n->data, n->dirty_from, end);
    n->dirty_from = end;
}

static void write_range(struct node *n, int64_t from, int64_t to)
{
    for (int64_t at = from; at < to; at += SECTOR)
        if (!is_forgotten(n, at) && memcmp(n->durable + at, n->data + at, SECTOR) != 0)
            memcpy(n->durable + at, n->data + at, (size_t)(to - at < SECTOR ? to - at : SECTOR));
}

static void make_durable(struct node *n)
{
    int64_t end = n->size > n->durable_size ? n->size : n->durable_size;
    if (n->forgotten)
        write_range(n, 0, end);
    else
        fs_sim_equalize(n, n->durable, end);
    n->durable_size = n->size;
}

static void fail_sync(struct fs_sim *sim, struct node *n)
{
    bool forgets = false;
    fs_sim_settle(sim, n);
    for (int64_t at = 0; at < n->size; at += SECTOR) {
        if (is_forgotten(n, at) || memcmp(n->data + at, n->durable + at, SECTOR) == 0)
            continue;
        if (n->forgotten == NULL)
            n->forgotten = fs_sim_must(calloc(FILE_MAX / SECTOR, sizeof *n->forgotten));
        n->forgotten[at / SECTOR] = forgets = true;
    }
    n->write_errors += forgets;
}

/* Returns the result of a sync: its own error, or one that a sync of another descriptor has met since the last one. */
static int end_sync(struct fs_sim *sim, int fd, int error)
{
    bool is_news = sim->reported[fd] != sim->fds[fd]->write_errors;
    sim->reported[fd] = sim->fds[fd]->write_errors;
    if (error)
        return error;
    return is_news ? -EIO : fs_sim_sync_takes_time(sim);
}

static int sim_datasync(const struct fs *fs, int fd)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *n = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (n == NULL || dying)
        return -EIO;
    int error = fs_sim_fault(sim, FS_SIM_SYNC);
    if (error == 0)
        error = fs_sim_bad(sim, n->path, false);
    if (error)
        fail_sync(sim, n);
    else
        make_durable(n);
    return end_sync(sim, fd, error);
}

static int sim_sync_range(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *node = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (node == NULL || dying)
        return -EIO;
    int error = fs_sim_fault(sim, FS_SIM_SYNC);
    if (error) {
        fail_sync(sim, node);
        return end_sync(sim, fd, error);
    }
    int64_t from = at - at % PAGE, to = at + n;
    if (to > node->durable_size)
        to = node->durable_size;
    write_range(node, from, to);
    return end_sync(sim, fd, 0);
}

static int sim_sync_all(const struct fs *fs, int fd)
{
    struct fs_sim *sim = fs_sim_of(fs);
    bool known = fs_sim_node_of(sim, fd) != NULL;
    bool dying = fs_sim_step(sim) != 0;
    if (!known || dying)
        return -EIO;
    int error = fs_sim_fault(sim, FS_SIM_SYNC);
    for (struct node *n = sim->nodes; n; n = n->next) {
        if (n->is_dir)
            continue;
        if (error)
            fail_sync(sim, n);
        else
            make_durable(n);
    }
    if (error == 0)
        fs_sim_commit_names(sim, sim->n_changes);
    return error ? error : fs_sim_sync_takes_time(sim);
}

static int sim_allocate(const struct fs *fs, int fd, int64_t size)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *n = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (n == NULL || dying)
        return -EIO;
    int error = fs_sim_fault(sim, FS_SIM_ALLOCATE);
    if (error == 0)
        error = fs_sim_bad(sim, n->path, true);
    if (error)
        return error;
    if (size > FILE_MAX)
        return -EFBIG;
    if (take_space(sim, n, size) < size)
        return -ENOSPC;
    fs_sim_reserve(n, size);
    if (size > n->size)
        n->size = size;
    /* Whoever opens it reads all of it: the kernel's huge zero page saves thousands of faults. */
    if (size >= LARGE)
        madvise(n->data, (size_t)size, MADV_HUGEPAGE);
    return 0;
}

static int sim_truncate(const struct fs *fs, int fd, int64_t size)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *n = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (n == NULL || dying)
        return -EIO;
    if (size > FILE_MAX)
        return -EFBIG;
    fs_sim_reserve(n, size);
    fs_sim_clear(n, n->data, size, n->size);
    make_dirty(n, size, n->size);
    if (size < n->allocated)
        n->allocated = size;
    n->size = size;
    return 0;
}

static int sim_zero(const struct fs *fs, int fd, int64_t at, int64_t len)
{
    struct fs_sim *sim = fs_sim_of(fs);
    struct node *n = fs_sim_node_of(sim, fd);
    bool dying = fs_sim_step(sim) != 0;
    if (n == NULL || dying)
        return -EIO;
    if (at + len > n->size)
        len = n->size - at;
    fs_sim_clear(n, n->data, at, at + len);
    make_dirty(n, at, at + len);
    return 0;
}

static int64_t sim_next_data(const struct fs *fs, int fd, int64_t at)
{
    struct node *n = fs_sim_node_of(fs_sim_of(fs), fd);
    if (n == NULL)
        return -EIO;
    int64_t end = n->written_end < n->size ? n->written_end : n->size;
    while (at + PAGE <= end && memcmp(n->data + at, zeros, PAGE) == 0)
        at += PAGE;
    while (at < end && n->data[at] == 0)
        at++;
    return at < end ? at : n->size;
}

static bool sim_copies_on_write(const struct fs *fs, int fd)
{
    return false;
}

static void sim_hint(const struct fs *fs, int fd, int64_t at, int64_t n)
{
}

static void sim_dontneed(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    struct node *node = fs_sim_node_of(fs_sim_of(fs), fd);
    if (node == NULL || node->forgotten == NULL)
        return;
    for (int64_t s = (at + PAGE - 1) / PAGE * PAGE; s < node->size && s < at + n; s += SECTOR) {
        if (is_forgotten(node, s))
            memcpy(node->data + s, node->durable + s, SECTOR);
        make_dirty(node, s, s + SECTOR);
    }
    if (node->size % SECTOR)
        fs_sim_clear(node, node->data, node->size, node->size + SECTOR - node->size % SECTOR);
}

static void sim_scattered(const struct fs *fs, int fd, bool yes)
{
}

static int sim_map(const struct fs *fs, int fd, size_t len, void **out)
{
    struct node *n = fs_sim_node_of(fs_sim_of(fs), fd);
    if (n == NULL || len > FILE_MAX)
        return -EIO;
    grow(&n->data, &n->data_cap, FILE_MAX); /* from now on it does not move */
    *out = n->data;
    return 0;
}

static void sim_unmap(const struct fs *fs, void *map, size_t len)
{
}

static bool sim_map_resident(const struct fs *fs, const void *map, size_t at, size_t n)
{
    return fs_sim_random(fs_sim_of(fs), 100) >= fs_sim_of(fs)->cold;
}

void fs_sim_files_into(struct fs *table)
{
    table->open = sim_open;
    table->close = sim_close;
    table->pread = sim_pread;
    table->pread_nowait = sim_pread_nowait;
    table->pwrite = sim_pwrite;
    table->pwritev = sim_pwritev;
    table->datasync = sim_datasync;
    table->sync_all = sim_sync_all;
    table->sync_range = sim_sync_range;
    table->allocate = sim_allocate;
    table->truncate = sim_truncate;
    table->zero = sim_zero;
    table->next_data = sim_next_data;
    table->copies_on_write = sim_copies_on_write;
    table->readahead = sim_hint;
    table->scattered = sim_scattered;
    table->dontneed = sim_dontneed;
    table->map = sim_map;
    table->unmap = sim_unmap;
    table->map_resident = sim_map_resident;
}
