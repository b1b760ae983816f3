/* "crocket store backup": copies a store directory, even while its broker runs. */
#include "store/offline/backup.h"
#include "base/json/json.h"
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "model/shard.h"
#include "os/saved_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NAME_SIZE = 64 };

static bool has_other_shards(const char *dir)
{
    char path[FS_PATH_SIZE], *text = NULL;
    struct arena arena = {0};
    size_t n = 0;
    if (fs_path(path, "%s/namesrv/kvConfig.json", dir) || fs_load(fs_real(), path, SAVED_FILE_MAX, &text, &n))
        return false;
    const struct json *shards =
        json_get(json_get(json_parse(&arena, str_make(text, n), NULL), "configTable"), SHARD_NAMESPACE);
    const bool has = shards && shards->kind == JSON_OBJECT && shards->first;
    arena_free(&arena);
    free(text);
    return has;
}

/* Sets `out` to the shard whose messages the directory has; empty in a cluster without shards. */
static void find_shard(const char *dir, char out[NAME_SIZE])
{
    char path[FS_PATH_SIZE], *text = NULL;
    size_t n = 0;
    *out = '\0';
    if (fs_path(path, "%s/" SHARD_FILE, dir) == 0 && fs_load(fs_real(), path, NAME_SIZE, &text, &n) == 0 &&
        shard_name_is_valid(str_trim(str_make(text, n))))
        snprintf(out, NAME_SIZE, "%.*s", STR_ARG(str_trim(str_make(text, n))));
    else if (has_other_shards(dir))
        snprintf(out, NAME_SIZE, FIRST_SHARD);
    free(text);
}

int store_tool_backup(const struct args *a, const char *dir)
{
    struct backup_report report;
    struct err err = {0};
    if (a->plain_count < 3)
        return cmd_failf("write crocket store backup DIR NEWDIR");
    const struct backup_options o = {
        .from = dir, .to = a->plain[2], .commitlog = args_get(a, "commitlog"), .progress = store_tool_progress};
    int r = store_backup(fs_real(), &o, &report, &err);
    store_tool_progress_end();
    if (r)
        return cmd_fail(&err);
    char shard[NAME_SIZE];
    find_shard(o.to, shard);
    if (args_has(a, "json")) {
        printf("{\"stores\":%" PRId64 ",\"files\":%" PRId64 ",\"bytes\":%" PRId64 ",\"live\":%s", report.stores,
               report.files, report.bytes, report.live ? "true" : "false");
        if (*shard)
            printf(",\"shard\":\"%s\"", shard);
        puts("}");
        return 0;
    }
    printf("%s is complete: %" PRId64 " files, %" PRId64 " MiB\n", o.to, report.files, report.bytes >> 20);
    if (*shard)
        printf("It has the messages of shard %s. Each other shard needs a backup of its own.\n", shard);
    return 0;
}
