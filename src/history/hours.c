/* Keeps the values of hours that still get new minutes: first in memory and in journals, finally in block files. See
 * history_int.h. */
#include "history/history_int.h"

#include <errno.h>
#include <stdlib.h>

#include "base/log.h"
#include "history/block.h"

enum {
    /* An hour's block is written after this many additions to other hours; late minutes from replicas have arrived by
     * then. */
    IDLE_ADDITIONS = 10,
    JOURNAL_SHARE = 8, /* a journal larger than 1/8 of most_bytes is turned into a block at once */
    JOURNAL_MAX = 1 << 30,
};

struct hour *hours_find(const struct history *h, int64_t from_ms)
{
    for (int i = 0; i < HOURS_OPEN; i++)
        if (h->open[i] && h->open[i]->grid.from_ms == from_ms)
            return h->open[i];
    return NULL;
}

static void free_hour(struct history *h, struct hour *hour)
{
    if (hour->fd >= 0)
        h->conf.fs->close(h->conf.fs, hour->fd);
    grid_free(&hour->grid);
    free(hour);
}

void hours_free(struct history *h)
{
    for (int i = 0; i < HOURS_OPEN; i++)
        if (h->open[i])
            free_hour(h, h->open[i]);
}

/* ---- writing blocks ---- */

static int write_grid(struct history *h, enum file_kind kind, const struct grid *g, struct err *err)
{
    struct buf file = {0};
    char path[FS_PATH_SIZE];
    int r = files_path(h, kind, g->from_ms, path);
    if (r == 0)
        r = block_pack(g, &file) ? fs_replace(h->conf.fs, path, file.data, file.len) : -ENOMEM;
    if (r == 0 && !files_put(h, kind, g->from_ms, (int64_t)file.len))
        r = -ENOMEM;
    buf_free(&file);
    return r ? err_sys(err, -r, "the history cannot write %s", path) : 0;
}

/* Loads a block file. Damaged parts, or a deleted file, are ignored; the next write replaces them. */
static int load_block(struct history *h, enum file_kind kind, struct grid *g, struct err *err)
{
    char path[FS_PATH_SIZE];
    if (files_find(h, kind, g->from_ms) == NULL)
        return 0;
    int r = files_path(h, kind, g->from_ms, path);
    r = r ? r : block_load(h->conf.fs, path, g);
    if (r == -EILSEQ)
        LOG(LOG_WARN, "history", "%s is damaged: a part of the history is lost", path);
    return r && r != -EILSEQ && r != -ENOENT ? err_sys(err, -r, "the history cannot read %s", path) : 0;
}

static int add_to_day(struct history *h, const struct grid *hour, struct err *err)
{
    struct grid day = grid_of_day(hour->from_ms);
    int step = (int)((hour->from_ms - day.from_ms) / day.step_ms);
    int r = load_block(h, FILE_HOURS, &day, err);
    for (struct map_slot *s = NULL; r == 0 && (s = map_next(&hour->rows, s));) {
        struct joined j = {0};
        bool always = h->conf.always && h->conf.always(s->key);
        for (int i = 0; i < hour->steps; i++)
            joined_add(&j, grid_value(s->value, hour->whole, always, i), 1);
        int64_t value = joined_value(&j, h->conf.join(s->key));
        uint16_t *row = grid_row(&day, s->key);
        if (row == NULL)
            r = err_set(err, ENOMEM, "out of memory for the history of a day");
        else
            row[step] = value == HISTORY_UNKNOWN ? CODE_NONE : code_of(value);
    }
    day.whole |= (uint64_t)(hour->whole != 0) << step;
    r = r ? r : write_grid(h, FILE_HOURS, &day, err);
    grid_free(&day);
    return r;
}

static void forget(struct history *h, int slot)
{
    struct hour *hour = h->open[slot];
    pthread_rwlock_wrlock(&h->reading);
    h->open[slot] = NULL;
    pthread_rwlock_unlock(&h->reading);
    free_hour(h, hour);
}

static int settle(struct history *h, int slot, struct err *err)
{
    const struct grid *g = &h->open[slot]->grid;
    int64_t from_ms = g->from_ms;
    if (write_grid(h, FILE_MINUTES, g, err) || add_to_day(h, g, err))
        return -1;
    forget(h, slot);
    files_remove(h, FILE_JOURNAL, from_ms);
    files_prune(h);
    return 0;
}

int hours_settle(struct history *h, struct err *err)
{
    int r = 0;
    for (int i = 0; i < HOURS_OPEN; i++) {
        const struct hour *hour = h->open[i];
        if (hour && (hour->behind || h->additions - hour->last_added >= IDLE_ADDITIONS ||
                     hour->end > h->conf.most_bytes / JOURNAL_SHARE))
            r |= settle(h, i, err);
    }
    return r;
}

/* ---- opening an hour ---- */

/* Adds the values of a minute to the grid. Returns false when out of memory. *news: whether this changed the grid. */
static bool put_minute(struct grid *g, const struct minute *m, bool *news)
{
    int step = (int)((m->at_ms - g->from_ms) / g->step_ms);
    *news = m->whole && !(g->whole >> step & 1);
    for (size_t i = 0; i < m->count; i++) {
        uint16_t *row = grid_row(g, m->values[i].key);
        if (row == NULL)
            return false;
        *news |= row[step] != code_of(m->values[i].value);
        row[step] = code_of(m->values[i].value);
    }
    g->whole |= (uint64_t)m->whole << step;
    return true;
}

/* Loads a journal without its damaged records. The next record is written after the last valid one. */
static int load_journal(struct history *h, struct hour *hour, struct err *err)
{
    char path[FS_PATH_SIZE], *data = NULL;
    size_t size = 0;
    struct minute m = {0};
    bool news;
    if (files_find(h, FILE_JOURNAL, hour->grid.from_ms) == NULL)
        return 0;
    int r = files_path(h, FILE_JOURNAL, hour->grid.from_ms, path);
    r = r ? r : fs_load(h->conf.fs, path, JOURNAL_MAX, &data, &size);
    if (r == -ENOENT)
        return 0;
    if (r)
        return err_sys(err, -r, "the history cannot read %s", path);
    for (struct str in = str_make(data, size); in.len > 0;) {
        if (minute_read(&m, &in)) {
            hour->end = in.ptr - data;
            if (m.at_ms >= hour->grid.from_ms && m.at_ms - hour->grid.from_ms < HISTORY_HOUR_MS &&
                !put_minute(&hour->grid, &m, &news))
                r = err_set(err, ENOMEM, "out of memory for the history of an hour");
        } else {
            ptrdiff_t next = str_find(str_skip(in, 1), STR_LIT(MINUTE_MAGIC));
            in = str_skip(in, next < 0 ? in.len : (size_t)next + 1);
        }
    }
    if ((size_t)hour->end < size)
        LOG(LOG_WARN, "history", "%s has a record that was not written to its end, which is left out", path);
    minute_free(&m);
    free(data);
    return r;
}

/* Returns a slot for another hour: a free one, or that of the hour to which nothing was added for the longest time. If
 * the block of that hour cannot be written, its journal remains, and hours_recover loads it later. */
static int free_slot(struct history *h)
{
    struct err err;
    int oldest = 0;
    for (int i = 0; i < HOURS_OPEN; i++) {
        if (h->open[i] == NULL)
            return i;
        if (h->open[i]->last_added < h->open[oldest]->last_added)
            oldest = i;
    }
    if (settle(h, oldest, &err)) {
        LOG_LIMITED(LOG_WARN, "history", "%s", err.text);
        forget(h, oldest);
    }
    return oldest;
}

static struct hour *open_hour(struct history *h, int64_t at_ms, struct err *err)
{
    struct grid g = grid_of_hour(at_ms);
    struct hour *hour = hours_find(h, g.from_ms);
    if (hour)
        return hour;
    int slot = free_slot(h);
    hour = calloc(1, sizeof *hour);
    if (hour == NULL) {
        err_set(err, ENOMEM, "out of memory for the history of an hour");
        return NULL;
    }
    hour->grid = g;
    hour->fd = -1;
    hour->last_added = h->additions;
    if (load_block(h, FILE_MINUTES, &hour->grid, err) || load_journal(h, hour, err)) {
        free_hour(h, hour);
        return NULL;
    }
    pthread_rwlock_wrlock(&h->reading);
    h->open[slot] = hour;
    pthread_rwlock_unlock(&h->reading);
    return hour;
}

bool hours_recover(struct history *h)
{
    struct err err;
    const struct history_file *left = NULL;
    for (const struct history_file *f = h->files; f && f < h->files + h->file_count; f++)
        if (f->kind == FILE_JOURNAL && !hours_find(h, f->from_ms) && (left == NULL || f->from_ms > left->from_ms))
            left = f;
    if (left == NULL)
        return false;
    if (open_hour(h, left->from_ms, &err))
        return true;
    LOG_LIMITED(LOG_WARN, "history", "%s", err.text);
    return false;
}

/* ---- adding a minute ---- */

static int append(struct history *h, struct hour *hour, const struct minute *m)
{
    const struct fs *fs = h->conf.fs;
    struct buf record = {0};
    char path[FS_PATH_SIZE];
    int r = files_path(h, FILE_JOURNAL, hour->grid.from_ms, path);
    if (r == 0 && hour->fd >= 0 && fs_is_lost(fs, hour->fd, path)) {
        hour->behind = true; /* the folder was deleted: write the whole hour to its block */
        return fs_mkdirs(fs, h->conf.dir);
    }
    if (r == 0 && hour->fd < 0) {
        hour->fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
        r = hour->fd < 0 ? hour->fd : fs_sync_name(fs, path);
    }
    if (r == 0)
        r = minute_write(m, &record) ? fs_write_all(fs, hour->fd, record.data, record.len, hour->end) : -ENOMEM;
    if (r == 0) {
        hour->unsynced = true;
        hour->end += (int64_t)record.len;
        r = files_put(h, FILE_JOURNAL, hour->grid.from_ms, hour->end) ? 0 : -ENOMEM;
    }
    buf_free(&record);
    hour->behind |= r != 0;
    return r;
}

/* Writes only changed minutes to the journal: a slave copies the last hour again each time it finds a master. */
int hours_add(struct history *h, const struct minute *m, struct err *err)
{
    bool news;
    struct hour *hour = open_hour(h, m->at_ms, err);
    if (hour == NULL)
        return -1;
    hour->last_added = ++h->additions;
    pthread_rwlock_wrlock(&h->reading);
    bool ok = put_minute(&hour->grid, m, &news);
    pthread_rwlock_unlock(&h->reading);
    int r = !ok ? -ENOMEM : news ? append(h, hour, m) : 0;
    return r ? err_sys(err, -r, "the history in %s cannot keep a minute", h->conf.dir) : 0;
}

int hours_sync(struct history *h, struct err *err)
{
    int r = 0;
    for (int i = 0; i < HOURS_OPEN; i++) {
        struct hour *hour = h->open[i];
        if (hour == NULL || !hour->unsynced)
            continue;
        int failed = h->conf.fs->datasync(h->conf.fs, hour->fd);
        hour->unsynced = false;
        hour->behind |= failed != 0;
        r = r ? r : failed;
    }
    return r ? err_sys(err, -r, "the history in %s cannot keep a minute", h->conf.dir) : 0;
}
