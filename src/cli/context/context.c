/*
 * Reads and writes contexts.json:
 *
 *   {"current":NAME,"contexts":{NAME:{"namesrvAddr":..,"tls":..,"protected":..},..}}
 *
 * The file is always replaced as a whole. A missing or unreadable file counts as empty; a damaged one is an error.
 */
#include "cli/context/context.h"

#include "base/file_text.h"
#include "base/need.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { FILE_MAX = 1 << 20 };

static int find_file(char path[FS_PATH_SIZE], struct err *err)
{
    const char *folder = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    if ((folder && *folder ? fs_path(path, "%s/crocket/contexts.json", folder)
                           : fs_path(path, "%s/.config/crocket/contexts.json", home ? home : "")) == 0)
        return 0;
    return err_set(err, ENAMETOOLONG, "the path of the file with the contexts is too long");
}

/* Returns a member as NUL-terminated text. */
static struct str text_of(struct contexts *all, const struct json *c, const char *name)
{
    return arena_str(&all->arena, json_str(c, name));
}

static int read_all(struct contexts *all, struct str text, struct err *err)
{
    struct err why;
    const struct json *doc = json_parse(&all->arena, text, &why), *list = json_get(doc, "contexts");
    if (doc == NULL)
        return err_set(err, EINVAL, "cannot read the contexts in %s: %s. Correct the file, or delete it", all->path,
                       why.text);
    all->current = json_str(doc, "current");
    all->items = need(arena_calloc(&all->arena, ((list ? list->count : 0) + 1) * sizeof *all->items));
    JSON_EACH(c, list)
        all->items[all->count++] = (struct context){.name = arena_str(&all->arena, json_text(c->key)),
                                                    .namesrv = text_of(all, c, "namesrvAddr"),
                                                    .tls_config = text_of(all, c, "tlsConfig"),
                                                    .credentials = text_of(all, c, "credentials"),
                                                    .access_key = text_of(all, c, "accessKey"),
                                                    .secret_key = text_of(all, c, "secretKey"),
                                                    .tls = json_bool(c, "tls", false),
                                                    .is_protected = json_bool(c, "protected", false)};
    return 0;
}

static int load(struct contexts *all, struct err *err)
{
    char *data;
    size_t n;
    memset(all, 0, sizeof *all);
    if (find_file(all->path, err))
        return -1;
    int rc = fs_load(fs_real(), all->path, FILE_MAX, &data, &n);
    if (rc == -ENOENT || rc == -ENOTDIR || rc == -EACCES)
        return read_all(all, STR_LIT("{}"), err);
    if (rc)
        return err_sys(err, -rc, "cannot read the contexts in %s", all->path);
    struct str text, bytes = arena_str(&all->arena, str_make(data, n));
    free(data);
    return file_text(bytes, all->path, &text, err) ? -1 : read_all(all, text, err);
}

int contexts_load(struct contexts *all, struct err *err)
{
    int rc = load(all, err);
    if (rc)
        contexts_free(all);
    return rc;
}

void contexts_free(struct contexts *all)
{
    arena_free(&all->arena);
}

static void write_context(struct jw *w, const struct context *c)
{
    jw_key(w, c->name);
    jw_begin_object(w);
    jw_kstr(w, "namesrvAddr", c->namesrv);
    if (c->tls)
        jw_kbool(w, "tls", true);
    jw_members(w, JW("tlsConfig", c->tls_config), JW("credentials", c->credentials), JW("accessKey", c->access_key),
               JW("secretKey", c->secret_key));
    if (c->is_protected)
        jw_kbool(w, "protected", true);
    jw_end_object(w);
}

int contexts_save(const struct contexts *all, struct err *err)
{
    char folder[FS_PATH_SIZE];
    struct buf out = {0};
    struct jw w = jw_pretty_to(&out);
    jw_begin_object(&w);
    jw_kstr(&w, "current", all->current);
    jw_kobject(&w, "contexts");
    for (size_t i = 0; i < all->count; i++)
        write_context(&w, &all->items[i]);
    jw_end_object(&w);
    jw_end_object(&w);
    buf_add_lit(&out, "\n");
    mode_t mask = umask(077); /* the file may contain secrets */
    int rc = fs_parent(all->path, folder, sizeof folder) ? fs_mkdirs(fs_real(), folder) : -ENAMETOOLONG;
    rc = rc ? rc : fs_replace(fs_real(), all->path, need_text(&out).ptr, out.len);
    umask(mask);
    buf_free(&out);
    return rc ? err_sys(err, -rc, "cannot write the contexts to %s", all->path) : 0;
}

struct context *contexts_find(struct contexts *all, struct str name)
{
    for (size_t i = 0; i < all->count; i++)
        if (str_eq(all->items[i].name, name))
            return &all->items[i];
    return NULL;
}
