/* An item of the trash, and the file of the clock guard: the input is each of their files in turn. */
#include "base/log.h"
#include "sim/simdisk/fs_sim.h"
#include "store/age_clock.h"
#include "store/store.h"
#include "store/undelete.h"
#include "unit/fuzz/must.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int take(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    must(v == NULL || msg_crc_ok(v));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const files[] = {"/s/ageclock", "/s/trash/item/label",
                                        "/s/trash/item/commitlog/00000000000000000000"};
    struct fs_sim *disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    struct store_conf conf = {0};
    struct store *s;
    struct trash_item *items;
    struct err err;
    size_t n;
    log_set_level(LOG_ERROR);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        must(fs_make_parent(fs, files[i]) == 0 && fs_replace(fs, files[i], data, size) == 0);
    must(conf_defaults(&store_conf_table, &conf, &err) == 0);
    conf.storePathRootDir = strdup("/s");
    conf.mappedFileSizeCommitLog = 4096;
    conf.messageIndexEnable = false;
    must(store_open(&s, &conf, fs, NULL, &err) == 0);
    must(store_age_pause(s).left_ms <= 24 * 3600 * 1000);
    struct trash t = store_trash(s);
    must(trash_list(&t, &items, &n) == 0 && n == 1 && items->label.time_ms < INT64_MAX - t.grace_ms);
    must(trash_each_record(fs, "/s/trash/item/commitlog", 0, take, NULL, &err) == 0);
    must(trash_remove(&t, items->id) == 0);
    free(items);
    store_close(s);
    conf_free(&store_conf_table, &conf);
    fs_sim_free(disk);
    return 0;
}
