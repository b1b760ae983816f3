/*
 * The file config/timercheck, 4096 bytes, big-endian. Java's part:
 *    0  i64  lastReadTimeMs
 *    8  i64  lastTimerLogFlushPos
 *   16  i64  lastTimerQueueOffset
 *   24  i64  masterTimerQueueOffset
 *   32  i64  data version: state version
 *   40  i64  data version: timestamp
 *   48  i64  data version: counter
 * Crocket's part, in the same disk sector, so that a crash keeps both or neither:
 *   64  "CROCKET1"
 *   72  copy of Java's part: differs if a Java broker has written since
 *  128  boot id, 40 bytes
 *  168  i64  time up to which everything is delivered
 *  176  i64  queue offset of the timer topic
 *  184  i64  messages of that time already delivered
 *  192  i64  end of the timer log
 *  200  i64  messages in the wheel
 *  208  i64  1: everything is durable
 *  216  u32  CRC-32 of bytes 64 to 215
 *  220  i64  precision of the wheel, ms
 *  228  i64  messages below this queue offset are read again
 *  236  i64  of these, the ones due before this time had been delivered
 *  244  u32  CRC-32 of bytes 220 to 243; missing in files of earlier versions
 *  248  i64  offset of the commit log on which the values from 168 on rely
 *  256  i64  time until which stages may differ from those of other replicas
 *  264  the mark of Java's part: i64 offset of the commit log, i64 queue offset, i64 time
 *  288  u32  CRC-32 of bytes 64 to 287; missing or wrong if an earlier version has written last
 * In the next sectors, written only with a sync:
 *  512  the older marks, and a CRC-32 of them
 */
#include "wheel/timer_checkpoint.h"

#include "base/bytes.h"
#include "base/codec/crc.h"
#include <errno.h>
#include <stdio.h>

enum {
    FILE_SIZE = 4096,
    LIVE_AT = 64,
    COPY_AT = 8,
    BOOT_AT = COPY_AT + TCHECK_JAVA_SIZE,
    VALUES_AT = BOOT_AT + TCHECK_BOOT_SIZE,
    CRC_AT = VALUES_AT + 6 * 8,
    MORE_AT = CRC_AT + 4,
    MORE_CRC_AT = MORE_AT + 3 * 8,
    MARK_SIZE = 3 * 8,
    RELY_AT = MORE_CRC_AT + 4,
    RELY_CRC_AT = RELY_AT + 2 * 8 + MARK_SIZE,
    OWN_SIZE = RELY_CRC_AT + 4,
    MARKS_AT = 512,
    MARKS_SIZE = (TCHECK_MARKS - 1) * MARK_SIZE,
};

static const char own_magic[8] = {'C', 'R', 'O', 'C', 'K', 'E', 'T', '1'};

void tcheck_encode(const struct tcheck_java *c, uint8_t out[TCHECK_JAVA_SIZE])
{
    const int64_t values[] = {c->read_ms,       c->log_flushed, c->queue_offset, c->master_queue_offset,
                              c->state_version, c->timestamp,   c->counter};
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++)
        put_be64(out + i * 8, (uint64_t)values[i]);
}

void tcheck_decode(struct tcheck_java *c, const uint8_t p[TCHECK_JAVA_SIZE])
{
    int64_t *const values[] = {&c->read_ms,       &c->log_flushed, &c->queue_offset, &c->master_queue_offset,
                               &c->state_version, &c->timestamp,   &c->counter};
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        *values[i] = (int64_t)get_be64(p + i * 8);
        /* Impossible as a time, offset or count: the file is damaged. */
        if (*values[i] < 0 || *values[i] > INT64_MAX / 2)
            *values[i] = 0;
    }
}

static struct tcheck_mark mark_read(const uint8_t *p)
{
    return (struct tcheck_mark){(int64_t)get_be64(p), (int64_t)get_be64(p + 8), (int64_t)get_be64(p + 16)};
}

static void mark_write(uint8_t *p, const struct tcheck_mark *m)
{
    put_be64(p, (uint64_t)m->commit_end);
    put_be64(p + 8, (uint64_t)m->queue_offset);
    put_be64(p + 16, (uint64_t)m->read_ms);
}

static void read_marks(struct tcheck *c, const uint8_t *page)
{
    const uint8_t *own = page + LIVE_AT, *marks = page + MARKS_AT;
    if (get_be32(own + RELY_CRC_AT) != crc32_ieee(own, RELY_CRC_AT))
        return;
    c->live.commit_end = (int64_t)get_be64(own + RELY_AT);
    c->differs_until_ms = (int64_t)get_be64(own + RELY_AT + 8);
    c->marks[0] = mark_read(own + RELY_AT + 16);
    if (get_be32(marks + MARKS_SIZE) == crc32_ieee(marks, MARKS_SIZE))
        for (size_t i = 1; i < TCHECK_MARKS; i++)
            c->marks[i] = mark_read(marks + (i - 1) * MARK_SIZE);
}

/* Java's part has no checksum. If it differs from its copy, a Java broker has written it, which changes the data version
 * with the positions; or it is damaged, and the copy is used, which at worst repeats deliveries. */
static void check_java_part(struct tcheck *c, const uint8_t *page)
{
    const uint8_t *own = page + LIVE_AT;
    struct tcheck_java copy;
    if (memcmp(own, own_magic, sizeof own_magic) != 0 || memcmp(own + COPY_AT, page, TCHECK_JAVA_SIZE) == 0)
        return;
    tcheck_decode(&copy, own + COPY_AT);
    if (get_be32(own + CRC_AT) != crc32_ieee(own, CRC_AT))
        c->java = (struct tcheck_java){0};
    else if (c->java.read_ms == 0 || (c->java.counter == copy.counter && c->java.timestamp == copy.timestamp))
        c->java = copy;
}

static void read_live(struct tcheck *c, const uint8_t *page, const char *boot_id)
{
    const uint8_t *own = page + LIVE_AT, *v = own + VALUES_AT;
    char boot[TCHECK_BOOT_SIZE] = "";
    if (memcmp(own, own_magic, sizeof own_magic) != 0 || memcmp(own + COPY_AT, page, TCHECK_JAVA_SIZE) != 0 ||
        get_be32(own + CRC_AT) != crc32_ieee(own, CRC_AT))
        return;
    snprintf(boot, sizeof boot, "%s", boot_id);
    c->live = (struct tcheck_live){
        .read_ms = (int64_t)get_be64(v),
        .queue_offset = (int64_t)get_be64(v + 8),
        .slot_done = (int64_t)get_be64(v + 16),
        .log_end = (int64_t)get_be64(v + 24),
        .total = (int64_t)get_be64(v + 32),
        .clean = get_be64(v + 40) == 1,
    };
    c->have_live = c->live.clean || (boot[0] && memcmp(boot, own + BOOT_AT, sizeof boot) == 0);
    const uint8_t *more = own + MORE_AT;
    if (get_be32(own + MORE_CRC_AT) != crc32_ieee(more, MORE_CRC_AT - MORE_AT))
        return;
    c->precision_ms = (int64_t)get_be64(more);
    c->again = (struct tcheck_again){(int64_t)get_be64(more + 8), (int64_t)get_be64(more + 16)};
    read_marks(c, page);
}

int tcheck_read(struct tcheck *c, const struct fs *fs, const char *path, const char *boot_id, struct err *err)
{
    uint8_t page[FILE_SIZE] = {0};
    *c = (struct tcheck){.differs_until_ms = -1};
    int fd = fs->open(fs, path, FS_READ);
    if (fd == -ENOENT)
        return 0;
    ssize_t got = fd < 0 ? fd : fs->pread(fs, fd, page, sizeof page, 0);
    if (fd >= 0)
        fs->close(fs, fd);
    if (got < 0)
        return err_sys(err, (int)-got, "cannot read %s", path);
    c->there = true;
    tcheck_decode(&c->java, page);
    check_java_part(c, page);
    read_live(c, page, boot_id);
    return 0;
}

int tcheck_open(const struct fs *fs, const char *path, struct err *err)
{
    struct fs_stat st;
    int r = fs_make_parent(fs, path);
    int fd = r ? r : fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (fd < 0)
        return err_sys(err, -fd, "cannot open %s", path);
    r = fs->fstat(fs, fd, &st);
    if (r == 0 && st.size < FILE_SIZE) {
        r = fs->truncate(fs, fd, FILE_SIZE);
        if (r == 0)
            r = fs_sync_name(fs, path);
    }
    if (r == 0)
        return fd;
    fs->close(fs, fd);
    return err_sys(err, -r, "cannot write %s", path);
}

int tcheck_write(const struct tcheck *c, const struct fs *fs, int fd, const char *boot_id, bool sync)
{
    uint8_t page[MARKS_AT + MARKS_SIZE + 4] = {0};
    uint8_t *own = page + LIVE_AT, *v = own + VALUES_AT, *more = own + MORE_AT;
    tcheck_encode(&c->java, page);
    memcpy(own, own_magic, sizeof own_magic);
    memcpy(own + COPY_AT, page, TCHECK_JAVA_SIZE);
    snprintf((char *)own + BOOT_AT, TCHECK_BOOT_SIZE, "%s", boot_id);
    put_be64(v, (uint64_t)c->live.read_ms);
    put_be64(v + 8, (uint64_t)c->live.queue_offset);
    put_be64(v + 16, (uint64_t)c->live.slot_done);
    put_be64(v + 24, (uint64_t)c->live.log_end);
    put_be64(v + 32, (uint64_t)c->live.total);
    put_be64(v + 40, c->live.clean);
    put_be32(own + CRC_AT, crc32_ieee(own, CRC_AT));
    put_be64(more, (uint64_t)c->precision_ms);
    put_be64(more + 8, (uint64_t)c->again.below);
    put_be64(more + 16, (uint64_t)c->again.ms);
    put_be32(own + MORE_CRC_AT, crc32_ieee(more, MORE_CRC_AT - MORE_AT));
    put_be64(own + RELY_AT, (uint64_t)c->live.commit_end);
    put_be64(own + RELY_AT + 8, (uint64_t)c->differs_until_ms);
    mark_write(own + RELY_AT + 16, &c->marks[0]);
    put_be32(own + RELY_CRC_AT, crc32_ieee(own, RELY_CRC_AT));
    for (size_t i = 1; sync && i < TCHECK_MARKS; i++)
        mark_write(page + MARKS_AT + (i - 1) * MARK_SIZE, &c->marks[i]);
    if (sync)
        put_be32(page + MARKS_AT + MARKS_SIZE, crc32_ieee(page + MARKS_AT, MARKS_SIZE));
    int r = fs_write_all(fs, fd, page, sync ? sizeof page : LIVE_AT + OWN_SIZE, 0);
    return r == 0 && sync ? fs->datasync(fs, fd) : r;
}
