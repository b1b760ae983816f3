/*
 * Loads and saves JSON files. A save renames NAME to NAME.bak and then the new file to NAME (os/fs.h). After a crash in
 * between there is only NAME.bak, which is loaded then. NAME.bak is also loaded if NAME is damaged. If both are
 * damaged, loading fails. So it does if a file cannot be read: that says nothing about its content.
 */
#include "broker/saved/saved_file.h"

#include "base/file_text.h"
#include "base/log.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FILE_MAX = 1 << 30, KEPT_MAX = 10000 };

char *saved_file_path(const char *dir, const char *name)
{
    char *path;
    return asprintf(&path, "%s/%s", dir, name) < 0 ? NULL : path;
}

bool saved_file_exists(const char *path)
{
    char bak[FS_PATH_SIZE];
    return fs_exists(fs_real(), path) || (fs_path(bak, "%s.bak", path) == 0 && fs_exists(fs_real(), bak));
}

static size_t line_of(struct str text, const char *at)
{
    size_t line = 1;
    for (const char *c = text.ptr; c < at; c++)
        line += *c == '\n';
    return line;
}

/* Checks the types of the values in a document. Otherwise a value of a wrong type would silently be replaced by a
 * default. */
static int check_document(const char *path, struct str text, const struct saved_shape *members, struct json *doc,
                          struct err *err)
{
    const struct saved_shape shape = {NULL, SAVED_OBJECT, members};
    struct err why;
    const struct json *at = NULL;
    if (saved_shape_fit(&shape, doc, &at, &why) == 0)
        return 0;
    bool placed = at && at->text.ptr >= text.ptr && at->text.ptr <= text.ptr + text.len;
    return placed ? err_set(err, EINVAL, "the configuration file %s has a mistake in line %zu: %s", path,
                            line_of(text, at->text.ptr), why.text)
                  : err_set(err, EINVAL, "the configuration file %s has a mistake: %s", path, why.text);
}

enum loaded { LOADED, ABSENT, EMPTY, DAMAGED, FAILED };

/* Loads one file. Sets *out if the result is LOADED, and err if it is DAMAGED or FAILED. */
static enum loaded load_one(const char *path, const struct saved_shape *members, struct arena *arena,
                            const struct json **out, struct err *err)
{
    char *text = NULL;
    size_t len;
    *out = NULL;
    int r = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (r == -ENOENT)
        return ABSENT;
    /* The parsed document has pointers into the text, so the arena has to contain both. */
    struct str copy = r ? STR_NULL : arena_str(arena, str_make(text, len));
    free(text);
    if (copy.ptr == NULL) {
        err_sys(err, r ? -r : ENOMEM, "cannot read the configuration file %s", path);
        return FAILED;
    }
    if (str_blank(copy))
        return EMPTY;
    struct err why = {0};
    struct json *doc = file_text_of_rocketmq(copy, "it", &copy, &why) ? NULL : json_parse_own(arena, copy, &why);
    if (doc == NULL && why.code == ENOMEM) {
        err_sys(err, ENOMEM, "cannot read the configuration file %s", path);
        return FAILED;
    }
    if (doc == NULL)
        err_set(err, EINVAL, "the configuration file %s is damaged: %s", path, why.text);
    if (doc == NULL || check_document(path, copy, members, doc, err) < 0)
        return DAMAGED;
    ptrdiff_t odd = str_not_utf8(copy);
    if (odd >= 0) /* Java's decoder would replace the invalid byte by a question mark */
        LOG(LOG_WARN, "broker", "%s: line %zu is not UTF-8: names there may not be found; save the file as UTF-8", path,
            line_of(copy, copy.ptr + odd));
    *out = doc;
    return LOADED;
}

/* Returns whether a file has exactly this text. */
static bool holds(const char *path, const char *text, size_t len)
{
    char *other = NULL;
    size_t n = 0;
    bool same = fs_load(fs_real(), path, FILE_MAX, &other, &n) == 0 && n == len && memcmp(text, other, len) == 0;
    free(other);
    return same;
}

int saved_file_keep(const char *path, char kept[FS_PATH_SIZE], struct err *err)
{
    const struct fs *fs = fs_real();
    char *text = NULL;
    size_t len = 0;
    int r = fs_load(fs, path, FILE_MAX, &text, &len);
    for (int i = 1; r == 0; i++) {
        r = i > KEPT_MAX ? -EEXIST : fs_path(kept, "%s.kept-%d", path, i);
        if (r == 0 && fs_exists(fs, kept) && !holds(kept, text, len))
            continue;
        if (r == 0 && !fs_exists(fs, kept))
            r = fs_replace(fs, kept, text, len);
        break;
    }
    free(text);
    return r < 0 ? err_sys(err, -r, "cannot keep a copy of %s, which the next save would overwrite", path) : 0;
}

static int take_kept(void *arg, const char *name, bool is_dir)
{
    const char *suffix = strrchr(name, '.');
    bool kept = suffix && strncmp(suffix, ".kept-", 6) == 0;
    if (kept)
        snprintf(arg, FS_PATH_SIZE, "%s", name);
    return kept;
}

bool saved_file_find_kept(const char *dir, char path[FS_PATH_SIZE])
{
    char name[FS_PATH_SIZE];
    return fs_real()->list(fs_real(), dir, take_kept, name) > 0 && fs_path(path, "%s/%s", dir, name) == 0;
}

/* Falls back to NAME.bak. Copies of the damaged file and of its journal are kept for repair. The file itself is
 * removed: otherwise the next save would rename it to NAME.bak, and the good state would be lost. */
static int use_older(const char *path, const struct err *why, struct err *err)
{
    char kept[FS_PATH_SIZE], changes[FS_PATH_SIZE], kept_changes[FS_PATH_SIZE];
    struct fs_stat st;
    if (saved_file_keep(path, kept, err) < 0)
        return -1;
    if (fs_path(changes, "%s.changes", path) == 0 && fs_exists(fs_real(), changes) &&
        (fs_real()->stat(fs_real(), changes, &st) || st.size > 0) && saved_file_keep(changes, kept_changes, err) < 0)
        return -1;
    int r = fs_real()->unlink(fs_real(), path);
    if (r < 0)
        return err_sys(err, -r, "cannot remove %s, which is kept as %s", path, kept);
    LOG(LOG_WARN, "broker",
        "%s. Using the previous state, %s.bak; the file is kept as %s: to use it, stop the server, repair the file and put it back",
        why->text, path, kept);
    return 0;
}

int saved_file_load_as(const char *path, const struct saved_shape *members, struct arena *arena,
                       const struct json **out, struct err *err)
{
    char bak[FS_PATH_SIZE];
    struct err first = {0}, second = {0};
    if (fs_path(bak, "%s.bak", path) < 0)
        return err_set(err, ENAMETOOLONG, "the path %s is too long", path);
    enum loaded file = load_one(path, members, arena, out, &first);
    if (file == LOADED)
        return 0;
    if (file == FAILED && first.code == EACCES)
        return err_set(err, EACCES, "%s", first.text);
    if (file == FAILED)
        return err_set(err, first.code,
                       "%s; fix that and start again. If the disk has lost the file, remove it to use %s", first.text,
                       bak);
    enum loaded older = load_one(bak, members, arena, out, &second);
    if (older == FAILED)
        return err_set(err, second.code, "%s, which has to replace %s; fix that and start again", second.text, path);
    if (older == DAMAGED)
        return err_set(err, EINVAL, "%s; repair the file, or remove it and its .bak to start without it",
                       file == DAMAGED ? first.text : second.text);
    if (file == DAMAGED && older != LOADED)
        return err_set(err, first.code, "%s; there is no %s to use instead: repair the file or remove it", first.text,
                       bak);
    /* An empty file without a .bak counts as absent, since Java's brokers do not sync these files. */
    if (file == EMPTY && older != LOADED) {
        char kept[FS_PATH_SIZE];
        LOG(LOG_ERROR, "broker",
            "%s is empty, as a loss of power leaves it, and there is no .bak with something in it: starting without what it had. To have "
            "that, stop the server and bring the file back from a backup or a slave",
            path);
        return saved_file_keep(path, kept, err); /* the copy makes it a finding */
    }
    if (file == ABSENT)
        return 0;
    if (file == EMPTY)
        err_set(&first, EINVAL, "the configuration file %s is empty", path);
    if (use_older(path, &first, err) == 0)
        return 0;
    *out = NULL;
    return -1;
}

int saved_file_load(const char *path, struct arena *arena, const struct json **out, struct err *err)
{
    static const struct saved_shape anything[] = {{NULL, SAVED_TEXT, NULL}};
    return saved_file_load_as(path, anything, arena, out, err);
}

int saved_file_save(const char *path, const struct buf *text, struct err *err)
{
    int r = saved_file_keeping(path, text);
    return r < 0 ? err_sys(err, -r, "cannot save the configuration file %s", path) : 0;
}
