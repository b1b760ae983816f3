#include "net/trusted.h"

#include "os/fs.h"
#include <errno.h>

/* Creates the folder with an empty access.json. Without that file, a server that goes back to an earlier release would
 * let everybody change it. */
static int mark_folder(const char *folder, struct err *err)
{
    const struct fs *fs = fs_real();
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/access.json", folder);
    if (r == 0 && !fs_exists(fs, path) && (r = fs_mkdirs(fs, folder)) == 0)
        r = fs_replace(fs, path, "{}\n", 3);
    if (r == -ENOENT && fs_exists(fs, path))
        r = 0; /* controllers may share a folder: another one has written the file at the same time */
    return r == 0 ? 0 : err_sys(err, -r, "cannot write %s", path);
}

int administration_begin(struct administration *a, const struct administration_conf *c, struct err *err)
{
    a->open = c->from_anywhere;
    return trusted_read(&a->trusted, "trustedAddresses", c->addresses, err) || mark_folder(c->folder, err) ? -1 : 0;
}

void administration_end(struct administration *a)
{
    trusted_free(&a->trusted);
}

int administration_check(const struct administration *a, const struct net_address *from, struct err *err)
{
    char host[64];
    if (a->open || trusted_has(&a->trusted, from))
        return 0;
    return err_set(
        err, EPERM,
        "changes of the server itself are taken from its own machine only, and this comes from %.*s: ask there, "
        "or set trustedAddresses or administrationFromAnywhere=true in its configuration",
        STR_ARG(net_address_host(from, host)));
}
