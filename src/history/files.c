/* The list of a history's files. When there are too many, those farthest from the present time are deleted first, so
 * that a clock that was wrong for a while does little harm. */
#include "history/history_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/array.h"

enum { MINUTES_KEPT = HISTORY_KEPT_MS / HISTORY_HOUR_MS, HOURS_KEPT = 92 };

static const char *const endings[FILE_KINDS] = {"journal", "minutes", "hours"};

int files_path(const struct history *h, enum file_kind kind, int64_t from_ms, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/%013" PRId64 ".%s", h->conf.dir, from_ms, endings[kind]);
}

const struct history_file *files_find(const struct history *h, enum file_kind kind, int64_t from_ms)
{
    for (size_t i = 0; i < h->file_count; i++)
        if (h->files[i].kind == kind && h->files[i].from_ms == from_ms)
            return &h->files[i];
    return NULL;
}

static bool put_file(struct history *h, struct history_file file)
{
    struct history_file *f = (struct history_file *)(uintptr_t)files_find(h, file.kind, file.from_ms);
    if (f == NULL && !ARRAY_ROOM(h->files, &h->file_cap, h->file_count + 1))
        return false;
    if (f == NULL)
        f = &h->files[h->file_count++];
    *f = file;
    return true;
}

bool files_put(struct history *h, enum file_kind kind, int64_t from_ms, int64_t bytes)
{
    pthread_rwlock_wrlock(&h->reading);
    bool ok = put_file(h, (struct history_file){kind, from_ms, bytes});
    pthread_rwlock_unlock(&h->reading);
    return ok;
}

static void remove_file(struct history *h, const struct history_file *f)
{
    char path[FS_PATH_SIZE];
    if (files_path(h, f->kind, f->from_ms, path) == 0)
        h->conf.fs->unlink(h->conf.fs, path);
    h->files[f - h->files] = h->files[--h->file_count];
}

void files_remove(struct history *h, enum file_kind kind, int64_t from_ms)
{
    pthread_rwlock_wrlock(&h->reading);
    const struct history_file *f = files_find(h, kind, from_ms);
    if (f)
        remove_file(h, f);
    pthread_rwlock_unlock(&h->reading);
}

/* Adds a file to the list if it has the name of a history file. Removes temporary files of interrupted writes. */
static int note(struct history *h, const char *name)
{
    struct str rest = str_from(name), number;
    struct history_file f = {0};
    struct fs_stat st;
    char path[FS_PATH_SIZE];
    const struct fs *fs = h->conf.fs;
    if (!str_split(&rest, '.', &number) || !str_to_i64(number, &f.from_ms) || f.from_ms < 0)
        return 0;
    while (f.kind < FILE_KINDS && !str_eqz(rest, endings[f.kind]))
        f.kind++;
    int r = fs_path(path, "%s/%s", h->conf.dir, name);
    if (r == 0 && f.kind == FILE_KINDS)
        return str_find(rest, STR_LIT(".tmp")) > 0 ? fs->unlink(fs, path) : 0;
    r = r ? r : fs->stat(fs, path, &st);
    if (r)
        return r;
    f.bytes = st.size;
    return put_file(h, f) ? 0 : -ENOMEM;
}

int files_list(struct history *h, struct err *err)
{
    char **names = NULL;
    size_t count = 0;
    int r = fs_mkdirs(h->conf.fs, h->conf.dir);
    r = r ? r : fs_list_sorted(h->conf.fs, h->conf.dir, false, &names, &count);
    for (size_t i = 0; r == 0 && i < count; i++)
        r = note(h, names[i]);
    fs_names_free(names, count);
    return r ? err_sys(err, -r, "the folder of the history, %s, cannot be used", h->conf.dir) : 0;
}

/* Returns the file to delete next, or NULL. */
static const struct history_file *surplus(const struct history *h)
{
    static const size_t most[FILE_KINDS] = {SIZE_MAX, MINUTES_KEPT, HOURS_KEPT};
    const struct history_file *farthest[FILE_KINDS] = {0};
    size_t count[FILE_KINDS] = {0};
    int64_t bytes = 2 * events_most_bytes(h);
    for (const struct history_file *f = h->files; f && f < h->files + h->file_count; f++) {
        const struct history_file **far = &farthest[f->kind];
        bytes += f->bytes;
        count[f->kind]++;
        if (f->kind == FILE_JOURNAL && hours_find(h, f->from_ms))
            continue;
        if (*far == NULL || llabs(f->from_ms - h->now_ms) > llabs((*far)->from_ms - h->now_ms))
            *far = f;
    }
    for (int i = 0; i < FILE_KINDS; i++)
        if (count[i] > most[i])
            return farthest[i];
    for (int i = 0; i < FILE_KINDS; i++)
        if (bytes > h->conf.most_bytes && farthest[i])
            return farthest[i];
    return NULL;
}

void files_prune(struct history *h)
{
    pthread_rwlock_wrlock(&h->reading);
    for (const struct history_file *f; (f = surplus(h));)
        remove_file(h, f);
    pthread_rwlock_unlock(&h->reading);
}
