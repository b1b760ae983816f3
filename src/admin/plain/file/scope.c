#include "admin/plain/file/scope.h"

#include "message/topic_names.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { DEPTH_MAX = 16 }; /* links can form cycles */

/* An empty prefix, as from a variable that is not set, would prune the whole cluster. */
int scope_check(const struct admin *a, struct err *err)
{
    const char *prefix;
    for (size_t at = 0; (prefix = args_next(&a->args, "prefix", &at));)
        if (*prefix == '\0' || strpbrk(prefix, "*, "))
            return err_set(err, ARGS_WRONG, "--prefix cannot be \"%s\"; write how the names begin, such as shop-",
                           prefix);
    return 0;
}

bool scope_has(const struct admin *a, struct str name)
{
    const char *prefix;
    if (topic_is_retry(name))
        name = retry_topic_rest(name);
    else if (topic_is_dead_letter(name))
        name = dead_letter_group(name);
    for (size_t at = 0; (prefix = args_next(&a->args, "prefix", &at));)
        if (str_starts(name, str_from(prefix)))
            return true;
    return !args_has(&a->args, "prefix");
}

static int read_path(struct admin *a, const char *path, int depth, struct file_entries *out, struct err *err);

/* Hidden entries are those of git, of editors, and the second copy in a mounted ConfigMap. */
static int read_folder(struct admin *a, const char *path, int depth, struct file_entries *out, struct err *err)
{
    struct dirent **names;
    int n = depth < DEPTH_MAX ? scandir(path, &names, NULL, alphasort) : -1, rc = 0;
    if (n < 0)
        return err_set(err, EIO, "cannot read %s: %s", path, strerror(depth < DEPTH_MAX ? errno : ELOOP));
    const char *slash = str_ends(str_from(path), STR_LIT("/")) ? "" : "/";
    for (int i = 0; i < n; i++) {
        if (rc == 0 && names[i]->d_name[0] != '.')
            rc = read_path(a, PLAIN_TEXT(a, "%s%s%s", path, slash, names[i]->d_name), depth + 1, out, err);
        free(names[i]);
    }
    free(names);
    return rc;
}

static bool is_settings_file(const char *path)
{
    const struct str end = str_from(strrchr(path, '.'));
    return str_ieq(end, STR_LIT(".yml")) || str_ieq(end, STR_LIT(".yaml")) || str_ieq(end, STR_LIT(".json"));
}

static bool has_section(const struct file_entries *f)
{
    return f->has[PLAN_TOPIC] || f->has[PLAN_GROUP] || f->has[PLAN_USER];
}

/* --prune covers a section only for a file that speaks for the prefix: with an entry of it in that section, or with an empty
 * section in such a file. A file without entries may be any team's, so it counts only if no other team has files here. */
static int read_file(struct admin *a, const char *path, struct str text, struct file_entries *out, struct err *err)
{
    struct file_entries f = {out->entries, out->count};
    if (settings_file_parse(&a->client.arena, path, text, &f, err))
        return -1;
    if (!has_section(&f))
        out->empty_path = path;
    bool is_own = false;
    for (size_t i = out->count; i < f.count; i++) {
        const struct file_entry *e = &f.entries[i];
        bool is_in_scope = scope_has(a, e->name);
        f.has[e->kind] = false; /* leaves the empty sections */
        out->has[e->kind] |= is_in_scope;
        is_own |= is_in_scope;
        out->has_other_team |= !is_in_scope;
    }
    for (int kind = 0; kind < PLAN_KINDS; kind++) {
        out->has[kind] |= is_own && f.has[kind];
        out->has_unowned[kind] |= f.count == out->count && f.has[kind];
    }
    out->entries = f.entries;
    out->count = f.count;
    return 0;
}

/* What cannot be examined is an error: it may be a folder, whose entries --prune would delete. */
static int read_path(struct admin *a, const char *path, int depth, struct file_entries *out, struct err *err)
{
    struct stat st;
    struct str text;
    bool is_input = strcmp(path, "-") == 0, is_known = !is_input && stat(path, &st) == 0;
    if (is_known && S_ISDIR(st.st_mode))
        return read_folder(a, path, depth, out, err);
    if (is_known && depth && !is_settings_file(path))
        return 0;
    if (admin_file(a, is_input ? "/dev/stdin" : path, &text, err))
        return -1;
    return read_file(a, is_input ? "standard input" : path, text, out, err);
}

int scope_read_files(struct admin *a, struct file_entries *out, struct err *err)
{
    const char *path;
    size_t kept = 0;
    for (size_t at = 0; (path = args_next(&a->args, "file", &at));)
        if (read_path(a, path, 0, out, err))
            return -1;
    for (int kind = 0; kind < PLAN_KINDS && !out->has_other_team; kind++)
        out->has[kind] |= out->has_unowned[kind];
    path = args_get(&a->args, "file");
    if (out->count == 0 && !has_section(out))
        return err_set(err, EINVAL, "%s has no section topics:, groups: or users:", path);
    for (size_t i = 0; i < out->count; i++) {
        const struct file_entry e = out->entries[i];
        if (scope_has(a, e.name))
            out->entries[kept++] = e;
        else
            admin_warn(PLAIN_TEXT(a, "%s, line %zu: %s %s is left alone, as it is outside --prefix", e.path, e.line,
                                  plan_kind_names[e.kind], e.name.ptr));
    }
    if (out->count && kept == 0) /* with another team's folder, --prune would delete all that has the prefix */
        return err_set(err, EINVAL, "nothing was changed: no name in %s begins with %s", path,
                       args_get(&a->args, "prefix"));
    out->count = kept;
    if (out->empty_path && args_has(&a->args, "prune"))
        admin_warn(
            PLAIN_TEXT(a,
                       "--prune deletes nothing, because %s is empty, as after a failed export. Restore or remove "
                       "that file",
                       out->empty_path));
    return settings_file_sort(out, err);
}
