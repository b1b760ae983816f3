#include "cli/server/server_cmd.h"

#include "base/log.h"
#include "base/log_output.h"
#include "cli/server/conf/default_data.h"
#include "os/private_files.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOG_FILE_BYTES = 128 << 20, OLD_LOG_FILES = 20 }; /* limits of Java's servers */

/* Makes proxy.log a link to broker.log, as scripts expect the proxy's log there even if it runs in the broker. */
static void link_proxy_log(const char *dir)
{
    char link[4200], old[4200];
    struct stat st;
    snprintf(link, sizeof link, "%s/proxy.log", dir);
    snprintf(old, sizeof old, "%s/otherdays/proxy.1.log", dir);
    if (lstat(link, &st) == 0 && !S_ISLNK(st.st_mode))
        rename(link, old); /* keep a log that Java's proxy has written there */
    (void)!symlink("broker.log", link);
}

void server_log_open(const char *name, bool with_proxy)
{
    char dir[4096];
    struct err err;
    snprintf(dir, sizeof dir, "%s/logs/rocketmqlogs", home_dir());
    if (log_open_file(dir, name, LOG_FILE_BYTES, OLD_LOG_FILES, &err)) {
        log_print(STDERR_FILENO, "crocket: %s; log lines are printed to standard error\n", err.text);
        return;
    }
    private_files_close(dir); /* older releases and Java's servers let everybody read it */
    if (with_proxy)
        link_proxy_log(dir);
}
