/*
 * The object PREFIX/tables: the files under config (topics, groups, offsets, users), the end of each queue, and the
 * deleted topics.
 *
 *   for each file: u16 length of its name, the name, u32 size, the bytes
 *   u32 CRC of all that, 8 bytes "CrocketT"
 *
 * A table and its journal belong together, so all files are read again if a table was written meanwhile.
 *
 * The tables must not be ahead of the saved log. An offset passes a message because of a later record: the checkpoint of
 * its pop, or the next copy of a half message or timed message. A restore with the offset but without that record would
 * skip the message, however old it is. So the tables are read first, and wait in memory until the log is saved as far as
 * it went then.
 */
#include "tier/tier_int.h"

#include "base/codec/crc.h"
#include "base/log.h"
#include "os/clock.h"
#include "store/queue/queue.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum { TRIES = 20, END = 12, FILE_MAX = 1 << 30 };

#define REPLACED ".before-restore" /* ending of a file that a restore has replaced */
#define KEPT     "kept"            /* folder of former tables */

static const char magic[8] = {'C', 'r', 'o', 'c', 'k', 'e', 't', 'T'};

/* Returns whether to save a configuration file. Backups of earlier states are left out. */
static bool is_wanted(struct str name)
{
    return !str_ends(name, STR_LIT(".bak")) && !str_ends(name, STR_LIT(".tmp")) &&
           str_find(name, STR_LIT(".kept-")) < 0 && !str_ends(name, STR_LIT(REPLACED));
}

/* Returns a number that changes when one of the files is written. */
static uint64_t state_of(const struct tier *t, char **names, size_t n)
{
    uint64_t state = n;
    for (size_t i = 0; i < n; i++) {
        char path[FS_PATH_SIZE];
        struct fs_stat st;
        struct str name = str_from(names[i]);
        if (is_wanted(name) && !str_ends(name, STR_LIT(".changes")) &&
            fs_path(path, "%s/%s", t->config, names[i]) == 0 && t->fs->stat(t->fs, path, &st) == 0)
            state = (state ^ (uint64_t)(st.mtime_ms + st.size)) * 1099511628211u;
    }
    return state;
}

static void add_file(struct buf *out, const char *folder, const char *name, struct str data)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/%s", folder, name))
        return;
    buf_add_be16(out, (uint16_t)strlen(path));
    buf_add_str(out, str_from(path));
    buf_add_be32(out, (uint32_t)data.len);
    buf_add_str(out, data);
}

/* Appends a file. A file that does not exist any more is left out. */
static int load_file(const struct tier *t, struct buf *out, const char *from, const char *folder, const char *name)
{
    char path[FS_PATH_SIZE], *data;
    size_t n;
    int r = fs_path(path, "%s/%s", from, name);
    if (r == 0)
        r = fs_load(t->fs, path, FILE_MAX, &data, &n);
    if (r)
        return r == -ENOENT ? 0 : r;
    add_file(out, folder, name, str_make(data, n));
    free(data);
    return 0;
}

static int load_config(const struct tier *t, struct buf *out)
{
    for (int i = 0; i < TRIES; i++) {
        char **names;
        size_t n;
        int r = fs_list_sorted(t->fs, t->config, false, &names, &n);
        if (r)
            return r == -ENOENT ? 0 : r;
        uint64_t before = state_of(t, names, n);
        buf_clear(out);
        for (size_t k = 0; k < n && r == 0; k++)
            if (is_wanted(str_from(names[k])))
                r = load_file(t, out, t->config, "config", names[k]);
        bool same = state_of(t, names, n) == before;
        fs_names_free(names, n);
        if (r || same)
            return r;
    }
    return -EBUSY;
}

static void add_end(void *arg, struct cq *q)
{
    struct buf *ends = arg;
    if (cq_max(q) > 0)
        buf_printf(ends, "%" PRId64 " %" PRId32 " %.*s\n", cq_max(q), cq_id(q), STR_ARG(cq_topic(q)));
}

static bool read_buf(void *arg, uint64_t at, void *to, size_t n)
{
    memcpy(to, ((const struct buf *)arg)->data + at, n);
    return true;
}

static int keep_larger(struct tier *t, struct str local, struct err *err);

int tier_read_tables(struct tier *t, struct err *err)
{
    struct buf *all = &t->tables, ends = {0};
    int64_t now = clock_mono_ms();
    if (all->len || (t->tables_ms && now - t->tables_ms < *t->conf.save_every_ms) || !tier_save_deleted(t))
        return 0;
    int e = load_config(t, all);
    if (e == 0)
        e = load_file(t, all, t->dir, "tier", CATALOGUE_DELETED);
    store_each_queue(t->store, add_end, &ends);
    add_file(all, "tier", TIER_ENDS, buf_str(&ends));
    t->tables_log_end = store_log_end(t->store);
    buf_add_be32(all, crc32_ieee(all->data, all->len));
    buf_add(all, magic, sizeof magic);
    int r = e ? err_sys(err, -e, "cannot read the tables in %s", t->config) : 0;
    if (r == 0 && (!buf_ok(all) || !buf_ok(&ends)))
        r = err_set(err, ENOMEM, "out of memory for the tables in %s", t->config);
    if (r)
        buf_free(all);
    else
        t->tables_ms = now;
    buf_free(&ends);
    return r;
}

bool tier_tables_wait(const struct tier *t)
{
    return t->tables.len && t->tables_log_end > catalogue_end(t->catalogue) &&
           t->tables_log_end > store_log_begin(t->store);
}

int tier_save_tables(struct tier *t, struct err *err)
{
    struct buf *all = &t->tables;
    char name[FS_PATH_SIZE];
    if (all->len == 0)
        return 0;
    if (!t->tables_compared && keep_larger(t, str_make(all->data, all->len - END), err))
        return -1;
    t->tables_compared = true;
    /* The first copy of the log may take hours, and early tables are better than none. */
    if (t->has_tables && tier_tables_wait(t))
        return 0;
    uint32_t crc = get_be32(all->data + all->len - END);
    if (!t->has_tables || crc != t->tables_crc) {
        (void)fs_path(name, "%s/tables", t->prefix);
        if (bucket_put(t->bucket, name, &(struct bucket_source){all, all->len, read_buf}, err))
            return -1;
        tier_count(t, true, (int64_t)all->len, NULL);
    }
    t->has_tables = true;
    t->tables_crc = crc;
    t->tables_saved_end = t->tables_log_end;
    buf_free(all);
    return 0;
}

/* ---- restoring the tables ---- */

struct found_table {
    char name[FS_PATH_SIZE];
    int64_t size;
};

static void note_tables(void *arg, struct str name, int64_t size)
{
    struct found_table *f = arg;
    if (str_eqz(name, f->name))
        f->size = size;
}

/* Looks for the object PREFIX/tables. Its size is -1 if there is none. */
static int find_tables(struct tier *t, struct found_table *f, struct err *err)
{
    f->size = -1;
    (void)fs_path(f->name, "%s/tables", t->prefix);
    return bucket_list(t->bucket, t->prefix, note_tables, f, err);
}

int tier_has_tables(struct tier *t, struct err *err)
{
    struct found_table f;
    return find_tables(t, &f, err) ? -1 : f.size >= 0;
}

/* Returns whether a file name in the object is safe: only files in the folders config and tier may be written. */
static bool is_safe(struct str name)
{
    struct str folder;
    return str_split(&name, '/', &folder) && (str_eqz(folder, "config") || str_eqz(folder, "tier")) && name.len &&
           memchr(name.ptr, '/', name.len) == NULL && memchr(name.ptr, '\0', name.len) == NULL && name.ptr[0] != '.';
}

/* Renames a file that a saved one replaces, with its journal and its backup. */
static int set_aside(const struct tier *t, struct str name)
{
    static const char *const endings[] = {"", ".changes", ".bak"};
    char path[FS_PATH_SIZE], kept[FS_PATH_SIZE];
    int r = 0;
    for (size_t i = 0; i < sizeof endings / sizeof endings[0] && (r == 0 || r == -ENOENT); i++)
        if ((r = fs_path(path, "%s/%.*s%s", t->conf.store->storePathRootDir, STR_ARG(name), endings[i])) == 0 &&
            (r = fs_path(kept, "%s" REPLACED, path)) == 0)
            r = t->fs->rename(t->fs, path, kept);
    return r == -ENOENT ? 0 : r;
}

/* Writes a file unless it exists. */
static int write_file(const struct tier *t, struct str name, struct str data)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%.*s", t->conf.store->storePathRootDir, STR_ARG(name));
    if (r || fs_exists(t->fs, path))
        return r;
    r = fs_make_parent(t->fs, path);
    return r ? r : fs_replace_private(t->fs, path, data.len ? data.ptr : "", data.len);
}

/* Takes the next file from the object. Returns false after the last file, and if the object is damaged: then *all is
 * not empty. */
static bool next_file(struct str *all, struct str *name, struct str *data)
{
    struct str rest = *all;
    size_t len = rest.len >= 2 ? get_be16(rest.ptr) : SIZE_MAX;
    if (rest.len < 2 || len > rest.len - 2 || rest.len - 2 - len < 4)
        return false;
    *name = str_make(rest.ptr + 2, len);
    rest = str_skip(rest, 2 + len);
    *data = str_make(rest.ptr + 4, get_be32(rest.ptr));
    rest = str_skip(rest, 4);
    if (data->len > rest.len || !is_safe(*name))
        return false;
    *all = str_skip(rest, data->len);
    return true;
}

/* Fetches the object PREFIX/tables. *files: its part with the files, which points into `all`; empty if there is no such
 * object yet. */
static int fetch(struct tier *t, struct buf *all, struct str *files, struct err *err)
{
    struct found_table f;
    *files = (struct str){0};
    if (find_tables(t, &f, err))
        return -1;
    if (f.size < 0)
        return 0;
    uint8_t *at = f.size >= END && f.size < INT32_MAX ? buf_extend(all, (size_t)f.size) : NULL;
    if (at == NULL)
        return err_set(err, EILSEQ, "%s is damaged", f.name);
    if (bucket_get(t->bucket, f.name, 0, at, all->len, err))
        return -1;
    *files = str_make(at, all->len - END);
    at += files->len;
    return memcmp(at + 4, magic, sizeof magic) != 0 || crc32_ieee(files->ptr, files->len) != get_be32(at)
               ? err_set(err, EILSEQ, "%s is damaged", f.name)
               : 0;
}

int tier_load_tables(struct tier *t, bool replaces, struct err *err)
{
    struct buf all = {0};
    struct str files, name, data;
    int r = fetch(t, &all, &files, err);
    if (r == 0 && all.len == 0)
        LOG(LOG_WARN, "tier", "there are no saved tables in %s: starting without topics, groups and positions",
            t->prefix);
    for (struct str rest = files; r == 0 && replaces && next_file(&rest, &name, &data);)
        if ((r = set_aside(t, name)) != 0)
            r = err_sys(err, -r, "cannot replace %.*s", STR_ARG(name));
    while (r == 0 && next_file(&files, &name, &data)) {
        if ((r = write_file(t, name, data)) != 0)
            r = err_sys(err, -r, "cannot write %.*s", STR_ARG(name));
        else if (str_eqz(name, "tier/" CATALOGUE_DELETED))
            catalogue_forget_all(t->catalogue, data);
    }
    if (r == 0 && files.len)
        r = err_set(err, EILSEQ, "the saved tables are damaged");
    buf_free(&all);
    return r;
}

int tier_learn_deleted(struct tier *t, struct err *err)
{
    struct buf all = {0};
    struct str files, name, data;
    int r = fetch(t, &all, &files, err);
    while (r == 0 && next_file(&files, &name, &data))
        if (str_eqz(name, "tier/" CATALOGUE_DELETED))
            r = tier_take_deleted(t, data, err) < 0 ? -1 : 0;
    buf_free(&all);
    if (r == 0 || err->code != EILSEQ)
        return r;
    LOG(LOG_ERROR, "tier", "%s: topics that were made again may show old messages", err->text);
    return 0; /* no error: the master will soon replace the damaged object */
}

/* ---- tables that smaller ones replace ---- */

/* Returns the size of a table and its journal among the files. */
static size_t size_of(struct str files, struct str table)
{
    struct str name, data;
    size_t size = 0;
    while (next_file(&files, &name, &data))
        size += str_starts(name, table) ? data.len : 0;
    return size;
}

/* Keeps the saved tables under another name if one of them is more than twice as large as the local one. The broker may
 * have started without its files, and would overwrite their only copy. Also notes what the bucket has. */
static int keep_larger(struct tier *t, struct str local, struct err *err)
{
    struct buf all = {0};
    struct str files, name, data;
    char kept[FS_PATH_SIZE];
    bool larger = false;
    int r = fetch(t, &all, &files, err);
    t->has_tables = r == 0 && all.len;
    t->tables_crc = t->has_tables ? get_be32(all.data + all.len - END) : 0;
    while (r == 0 && !larger && next_file(&files, &name, &data))
        larger = str_ends(name, STR_LIT(".json")) && data.len / 2 > size_of(local, name);
    if (larger) {
        (void)fs_path(kept, "%s/" KEPT "/tables-%" PRId64, t->prefix, clock_wall_ms());
        LOG(LOG_WARN, "tier", "the saved %.*s is much larger than this broker's: keeping the saved tables as %s",
            STR_ARG(name), kept);
        r = bucket_put(t->bucket, kept, &(struct bucket_source){&all, all.len, read_buf}, err);
    }
    buf_free(&all);
    return r && err->code == EILSEQ ? 0 : r;
}

struct kept_tables {
    struct tier *t;
    char over[FS_PATH_SIZE]; /* one whose grace period is over */
};

static void note_kept(void *arg, struct str name, int64_t size)
{
    struct kept_tables *k = arg;
    char one[FS_PATH_SIZE];
    if (fs_path(one, "%.*s", STR_ARG(name)) == 0 && tier_grace_is_over(k->t, one, (uint64_t)size, 0))
        memcpy(k->over, one, sizeof one);
}

int tier_expire_tables(struct tier *t, struct err *err)
{
    struct kept_tables k = {t, ""};
    char folder[FS_PATH_SIZE];
    (void)fs_path(folder, "%s/" KEPT, t->prefix);
    return bucket_list(t->bucket, folder, note_kept, &k, err) || (k.over[0] && bucket_remove(t->bucket, k.over, err))
               ? -1
               : 0;
}
