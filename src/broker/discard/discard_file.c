/* A half of the reserve: u32 CRC of the rest, u32 length of the text, u64 number of the write, the text. */
#include "broker/discard/discard_file.h"

#include "base/codec/crc.h"
#include "base/log.h"
#include "broker/discard/discard_set.h"
#include "broker/saved/saved_file.h"
#include "broker/saved/saved_journal.h"
#include <errno.h>
#include <stdlib.h>

enum {
    HEAD = 16,
    HALF = 1024 * 1024,
    ROOM_MIN = 256 * 1024, /* for changes of a small file; a larger one is replaced when they have its size */
};
_Static_assert(HEAD + DISCARD_TEXT_MAX <= HALF, "the journal has to fit into a half of the reserve");

bool discard_file_init(struct discard_file *f, const char *root, const char *config_dir)
{
    *f = (struct discard_file){.path = saved_file_path(config_dir, "discards.json"),
                               .reserve_path = saved_file_path(root, "discards.reserve"),
                               .reserve = -1};
    f->changes = f->path ? saved_journal_new(f->path) : NULL;
    return f->changes && f->reserve_path;
}

void discard_file_end(struct discard_file *f)
{
    if (f->reserve >= 0)
        fs_real()->close(fs_real(), f->reserve);
    saved_journal_free(f->changes);
    free(f->path);
    free(f->reserve_path);
}

/* Opens and allocates the reserve, unless that is done. */
static int prepare_reserve(struct discard_file *f)
{
    const struct fs *fs = fs_real();
    int r = 0;
    if (f->reserve < 0) {
        int fd = fs->open(fs, f->reserve_path, FS_WRITE | FS_CREATE);
        r = fd < 0 ? fd : fs_sync_name(fs, f->reserve_path);
        if (r && fd >= 0)
            fs->close(fs, fd);
        f->reserve = r ? r : fd;
    }
    if (r == 0 && !f->allocated)
        r = fs->allocate(fs, f->reserve, 2 * (int64_t)HALF);
    f->allocated = r == 0;
    return r;
}

/* Reads a half into `out`, which stays empty if the half was never written, or its last write was torn. */
static int read_half(const struct discard_file *f, int64_t at, struct buf *out)
{
    const struct fs *fs = fs_real();
    uint8_t head[HEAD];
    int r = fs_read_all(fs, f->reserve, head, HEAD, at);
    size_t len = r ? 0 : get_be32(head + 4);
    if (len == 0 || len > DISCARD_TEXT_MAX)
        return r == -ENODATA ? 0 : r;
    uint8_t *all = buf_extend(out, HEAD + len);
    r = all ? fs_read_all(fs, f->reserve, all, HEAD + len, at) : -ENOMEM;
    if (r || get_be32(all) != crc32_ieee(all + 4, HEAD - 4 + len))
        buf_clear(out);
    return r == -ENODATA ? 0 : r;
}

static int load_reserve(struct discard_file *f, struct arena *a, const struct json *halves[2], struct err *err)
{
    const struct fs *fs = fs_real();
    f->reserve = fs->open(fs, f->reserve_path, FS_WRITE);
    int r = f->reserve >= 0 || f->reserve == -ENOENT ? 0 : f->reserve;
    for (int i = 0; f->reserve >= 0 && r == 0 && i < 2; i++) {
        struct buf half = {0};
        r = read_half(f, (int64_t)i * HALF, &half);
        if (half.len) {
            uint64_t number = get_be64(half.data + 8);
            struct str text = arena_str(a, str_skip(buf_str(&half), HEAD));
            f->writes = number > f->writes ? number : f->writes;
            halves[i] = text.ptr ? json_parse_own(a, text, NULL) : NULL;
            r = halves[i] ? 0 : -ENOMEM;
        }
        buf_free(&half);
    }
    return r ? err_sys(err, -r, "cannot read %s, which may have records of discarded messages", f->reserve_path) : 0;
}

struct loading {
    int (*fn)(void *arg, const struct json *journal, struct err *err);
    void *arg;
};

static bool load_change(void *arg, struct arena *a, const struct data_version *version, const struct json *item,
                        struct str deleted)
{
    const struct loading *l = arg;
    struct err err;
    return l->fn(l->arg, item, &err) == 0;
}

/* Changes are merged, so they fit any state of the file, also one that an older release has written. All of them are
 * based on version 0, which a table without a file has. */
static int load_changes(struct discard_file *f, struct loading l, struct err *err)
{
    int64_t r = saved_journal_replay(f->changes, NULL, load_change, &l);
    return r < 0 ? err_sys(err, (int)-r, "cannot load the latest changes from %s.changes", f->path) : 0;
}

int discard_file_load(struct discard_file *f, int (*fn)(void *arg, const struct json *journal, struct err *err),
                      void *arg, struct err *err)
{
    struct arena a = {0};
    const struct json *copies[3] = {0};
    int r = saved_file_load(f->path, &a, &copies[0], err) < 0 ? -1 : load_reserve(f, &a, copies + 1, err);
    for (size_t i = 0; r == 0 && i < 3; i++)
        r = copies[i] ? fn(arg, copies[i], err) : 0;
    r = r ? r : load_changes(f, (struct loading){fn, arg}, err);
    arena_free(&a);
    int lacking = r ? 0 : prepare_reserve(f);
    if (lacking)
        LOG(LOG_WARN, "discard", "cannot reserve space for the discard journal in %s: %s; trying again later",
            f->reserve_path, strerror(-lacking));
    return r;
}

static int write_reserve(struct discard_file *f, const struct buf *text)
{
    const struct fs *fs = fs_real();
    struct buf half = {0};
    buf_add_be32(&half, 0);
    buf_add_be32(&half, (uint32_t)text->len);
    buf_add_be64(&half, f->writes + 1);
    buf_add(&half, text->data, text->len);
    int r = buf_ok(&half) ? 0 : -ENOMEM;
    if (r == 0) {
        put_be32(half.data, crc32_ieee(half.data + 4, half.len - 4));
        r = fs_write_all(fs, f->reserve, half.data, half.len, (int64_t)(f->writes % 2) * HALF);
    }
    /* After a failed sync the next attempt writes all pages of the same half again. */
    r = r ? r : fs->datasync(fs, f->reserve);
    f->writes += r == 0;
    buf_free(&half);
    return r;
}

bool discard_file_reserve(struct discard_file *f, const struct buf *changes)
{
    (void)prepare_reserve(f); /* a reserve without all of its blocks may still take a short text */
    return f->reserve >= 0 && changes->len <= DISCARD_TEXT_MAX && write_reserve(f, changes) == 0;
}

static void write_line(struct jw *w, const void *text)
{
    struct str rest = buf_str(text), piece;
    jw_raw(w, STR_LIT(""));
    while (str_split(&rest, '\n', &piece))
        buf_add_str(w->out, piece);
}

static bool sync_changes(struct discard_file *f)
{
    return !saved_journal_failed(f->changes) && saved_journal_sync(f->changes, saved_journal_handle(f->changes)) == 0;
}

bool discard_file_append(struct discard_file *f, const struct buf *changes)
{
    bool done = changes->len < f->room;
    if (done) {
        saved_journal_add(f->changes, &(struct data_version){0}, &(struct data_version){.counter = ++f->lines},
                          write_line, changes, STR_NULL);
        done = sync_changes(f);
    }
    f->room = done ? f->room - changes->len : 0;
    (void)prepare_reserve(f);
    return done;
}

int discard_file_replace(struct discard_file *f, const struct buf *whole, struct err *err)
{
    if (saved_file_save(f->path, whole, err))
        return -1;
    saved_journal_clear(f->changes);
    f->lines = 0;
    /* Without the sync, a crash could leave parts of old lines between new ones. */
    f->room = !sync_changes(f) ? 0 : whole->len > ROOM_MIN ? whole->len : ROOM_MIN;
    return 0;
}
