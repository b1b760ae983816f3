/* "crocket store unshare": gives every consume queue its own files, as in a Java broker. */
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "client/admin/retained.h"
#include "os/fs.h"
#include "store/offline/files.h"
#include "store/store.h"
#include "tier/retained_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { TABLE_MAX = 1 << 30, USUAL_LOG_HOURS = 72 /* the store does not have the broker's fileReservedTime */ };

#define GOING_BACK                                                                                                     \
    ". Apache RocketMQ and Crocket 0.1.0 read only the commit log, and skip the rest. Export what you need, then add --" DISCARD_RETAINED

static int check_folder(const char *dir, struct err *err)
{
    struct retained_file *files;
    size_t count;
    if (retained_files_list(fs_real(), dir, &files, &count, err))
        return -1;
    free(files);
    return count ? err_set(err, ENOTSUP, "%s has retained messages whose log file is gone" GOING_BACK, dir) : 0;
}

static int check_topics(const struct topic_config_wrapper *all, struct err *err)
{
    for (size_t i = 0; i < all->topic_count; i++)
        if (retention_promised_ms(retention_terms_of(&all->topics[i]), &(struct retention_defaults){0}) >
            USUAL_LOG_HOURS * INT64_C(3600000))
            return err_set(err, ENOTSUP, "topic %.*s retains messages for more than %d hours" GOING_BACK,
                           STR_ARG(all->topics[i].name), USUAL_LOG_HOURS);
    return 0;
}

/* A clean stop has merged all changes into the file. A store that no broker has run on has none. */
static int check_table(const char *dir, struct err *err)
{
    struct arena a = {0};
    struct topic_config_wrapper all;
    char path[FS_PATH_SIZE], *text;
    size_t len;
    int r = fs_path(path, "%s/config/topics.json", dir);
    if (r || (r = fs_load(fs_real(), path, TABLE_MAX, &text, &len)))
        return r == -ENOENT ? 0 : err_sys(err, -r, "cannot read the topics of %s", dir);
    const struct json *json = json_parse(&a, str_make(text, len), IGNORED);
    r = json && topic_config_wrapper_read(&a, json, &all)
            ? check_topics(&all, err)
            : err_set(err, EINVAL, "%s is not a table of topics: start and stop the broker once", path);
    arena_free(&a);
    free(text);
    return r;
}

static int configure(const struct args *a, const char *dir, struct store_conf *conf, struct err *err)
{
    const char *log = args_get(a, "commitlog");
    char own[FS_PATH_SIZE];
    if (store_tool_conf(a, dir, conf, err))
        return -1;
    if (fs_path(own, "%s/commitlog", dir) == 0 && store_log_file_size(fs_real(), log ? log : own) == 0)
        return err_set(err, ENOENT,
                       "no commit log files in %s; name the store directory, the one with commitlog, consumequeue and "
                       "config in it, and with --commitlog what storePathCommitLog says",
                       log ? log : own);
    conf->sharedQueuesFrom = -1;
    conf->messageIndexEnable = false; /* keep the message index unchanged */
    return 0;
}

int store_tool_unshare(const struct args *a, const char *dir)
{
    struct store_conf conf = {0};
    struct store *s;
    struct err err = {0};
    char path[FS_PATH_SIZE];
    int r = configure(a, dir, &conf, &err);
    if (r == 0 && !args_has(a, DISCARD_RETAINED))
        r = check_folder(dir, &err) || check_table(dir, &err);
    if (r == 0)
        r = store_open(&s, &conf, fs_real(), NULL, &err);
    if (r == 0) {
        r = store_start(s, &err);
        store_close(s);
    }
    conf_free(&store_conf_table, &conf);
    if (r)
        return cmd_fail(&err);
    if (fs_path(path, "%s/sharedqueues", dir) == 0 && fs_exists(fs_real(), path))
        return cmd_failf("%s still exists: some queues could not be moved. See the messages above, then try again",
                         path);
    puts("each consume queue has files of its own");
    return 0;
}
