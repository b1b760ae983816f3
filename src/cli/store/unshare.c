/* "crocket store unshare": gives every consume queue its own files, as in a Java broker. */
#include "admin/print/safe_text.h"
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "client/admin/retained.h"
#include "model/group_config.h"
#include "model/lane.h"
#include "os/fs.h"
#include "store/deletion.h"
#include "store/offline/files.h"
#include "store/store.h"
#include "tier/retained_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { TABLE_MAX = 1 << 30, USUAL_LOG_HOURS = 72 /* the store does not have the broker's fileReservedTime */ };

#define GOING_BACK                                                                                                     \
    ". Apache RocketMQ reads only the commit log, and skips the rest. Export what you need, then add --" DISCARD_RETAINED

static int check_folder(const char *dir, struct err *err)
{
    struct retained_file *files;
    size_t count;
    if (retained_files_list(fs_real(), dir, &files, &count, err))
        return -1;
    free(files);
    return count ? err_set(err, ENOTSUP, "%s has retained messages whose log file is gone" GOING_BACK, dir) : 0;
}

static bool outlives_log(const struct topic_config *t)
{
    return retention_promised_ms(retention_terms_of(t), &(struct retention_defaults){0}) >
           USUAL_LOG_HOURS * INT64_C(3600000);
}

static int check_topics(const struct topic_config_wrapper *all, struct err *err)
{
    for (size_t i = 0; i < all->topic_count; i++)
        if (topic_retention_ms(&all->topics[i]) >= 0 && outlives_log(&all->topics[i]))
            return err_set(err, ENOTSUP, "topic %.*s retains messages for more than %d hours" GOING_BACK,
                           STR_ARG(all->topics[i].name), USUAL_LOG_HOURS);
    return 0;
}

/* A clean stop has merged all changes into the file. A store that no broker has run on has none: *out is NULL then. */
static int load_table(struct arena *a, const char *dir, const char *name, const struct json **out, struct err *err)
{
    char path[FS_PATH_SIZE], *text;
    size_t len;
    int r = fs_path(path, "%s/config/%s", dir, name);
    *out = NULL;
    if (r || (r = fs_load(fs_real(), path, TABLE_MAX, &text, &len)))
        return r == -ENOENT ? 0 : err_sys(err, -r, "cannot read %s of %s", name, dir);
    *out = json_parse(a, arena_str(a, str_make(text, len)), IGNORED);
    free(text);
    return *out ? 0 : err_set(err, EINVAL, "%s cannot be read: start and stop the broker once", path);
}

static int load_topics(struct arena *a, const char *dir, struct topic_config_wrapper *out, struct err *err)
{
    const struct json *json;
    if (load_table(a, dir, "topics.json", &json, err))
        return -1;
    return json == NULL || topic_config_wrapper_read(a, json, out)
               ? 0
               : err_set(err, EINVAL, "%s has no table of topics: start and stop the broker once", dir);
}

/* The store is not started and keeps its shared files, so that a refusal changes nothing. */
static int check_dead_letters(struct store_conf *conf, const struct topic_config_wrapper *all, struct err *err)
{
    struct store *s = NULL;
    int r = 0;
    conf->sharedQueuesFrom = INT32_MAX;
    for (const struct topic_config *t = all->topics; r == 0 && t && t < all->topics + all->topic_count; t++) {
        if (!outlives_log(t))
            continue;
        if (s == NULL && store_open(&s, conf, fs_real(), NULL, err))
            return -1;
        if (store_topic_has_newer(s, t->name, topic_purge_of(t).log_end) &&
            store_topic_has_newer(s, t->name, store_log_begin(s)))
            r = err_set(err, ENOTSUP, "topic %.*s has dead letters, which outlive the log" GOING_BACK,
                        STR_ARG(t->name));
    }
    if (s)
        store_close(s);
    return r;
}

/* A lane costs no message there, but repeats those of its base group. */
static void warn_of_lanes(struct arena *a, const char *dir)
{
    const struct json *json;
    struct group_config group;
    if (load_table(a, dir, "subscriptionGroup.json", &json, IGNORED))
        return;
    JSON_EACH(one, json_get(json, "subscriptionGroupTable"))
        if (group_config_read(a, one, &group) && group_attribute(&group, STR_LIT(LANE_OF)).len)
            safe_print(stderr,
                       "crocket: warning: group %.*s is a lane. Apache RocketMQ gives it all messages of its base "
                       "group, and returns no unfinished ones: start Crocket again, and delete it\n",
                       STR_ARG(group.name));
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
    conf->messageIndexEnable = false; /* keep the message index unchanged */
    return 0;
}

int store_tool_unshare(const struct args *a, const char *dir)
{
    struct store_conf conf = {0};
    struct topic_config_wrapper topics = {0};
    struct arena arena = {0};
    struct store *s;
    struct err err = {0};
    char path[FS_PATH_SIZE];
    int r = configure(a, dir, &conf, &err);
    if (r == 0 && !args_has(a, DISCARD_RETAINED))
        r = check_folder(dir, &err) || load_topics(&arena, dir, &topics, &err) || check_topics(&topics, &err) ||
            check_dead_letters(&conf, &topics, &err);
    conf.sharedQueuesFrom = -1;
    if (r == 0)
        r = store_open(&s, &conf, fs_real(), NULL, &err);
    if (r == 0) {
        r = store_start(s, &err);
        store_close(s);
    }
    if (r == 0)
        warn_of_lanes(&arena, dir);
    arena_free(&arena);
    conf_free(&store_conf_table, &conf);
    if (r)
        return cmd_fail(&err);
    if (fs_path(path, "%s/sharedqueues", dir) == 0 && fs_exists(fs_real(), path))
        return cmd_failf("%s still exists: some queues could not be moved. See the messages above, then try again",
                         path);
    puts("each consume queue has files of its own");
    return 0;
}
