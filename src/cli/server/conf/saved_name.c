#include "cli/server/conf/saved_name.h"

#include "base/log.h"
#include "os/fs.h"
#include "os/saved_text.h"

#include <errno.h>
#include <stdlib.h>

#define NAME_FILE "%s/config/brokerName"

enum { NAME_FILE_MAX = 4096 };

int saved_name_load(const char *root, struct buf *name, struct err *err)
{
    char path[FS_PATH_SIZE], *bytes;
    struct buf text = {0};
    size_t n;
    int r = fs_path(path, NAME_FILE, root);
    if (r == 0)
        r = fs_load(fs_real(), path, NAME_FILE_MAX, &bytes, &n);
    if (r)
        return r == -ENOENT ? 0 : err_sys(err, -r, "brokerName is not set, and " NAME_FILE " cannot be read", root);
    r = saved_text_add(&text, str_make(bytes, n), path, err);
    free(bytes);
    struct str rest = str_trim(buf_str(&text)), line;
    if (str_split(&rest, '\n', &line))
        buf_add_str(name, str_trim(line));
    buf_free(&text);
    if (r)
        return -1;
    return buf_ok(name) ? 0 : err_set(err, ENOMEM, "out of memory for %s", path);
}

void saved_name_store(const char *root, const char *name)
{
    char path[FS_PATH_SIZE];
    struct buf text = {0};
    struct err err;
    bool known = saved_name_load(root, &text, &err) == 0 && text.len;
    if (known && str_eqz(buf_str(&text), name)) {
        buf_free(&text);
        return;
    }
    if (known)
        LOG(LOG_WARN, "server", "the data in %s was written by the broker %.*s, which is called %s now", root,
            STR_ARG(buf_str(&text)), name);
    buf_clear(&text);
    buf_printf(&text, "%s\n", name);
    int r = buf_ok(&text) ? fs_path(path, NAME_FILE, root) : -ENOMEM;
    if (r == 0)
        r = fs_make_parent(fs_real(), path);
    if (r == 0)
        r = fs_replace_private(fs_real(), path, text.data, text.len);
    if (r)
        LOG(LOG_WARN, "server", "cannot write " NAME_FILE ": %s. Set brokerName=%s if the host name may change", root,
            strerror(-r), name);
    buf_free(&text);
}
