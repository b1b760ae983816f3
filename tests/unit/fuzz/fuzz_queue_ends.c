/* The saved ends of the queues: the input is the file without its CRC, in a store whose first log file has expired. */
#include "base/codec/crc.h"
#include "base/log.h"
#include "sim/simdisk/fs_sim.h"
#include "store/queue_ends.h"
#include "store/replica.h"
#include "store/store.h"
#include "unit/fuzz/must.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fs_sim *disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    struct store_conf conf = {0};
    struct buf file = {0};
    struct store *s;
    struct err err;
    log_set_level(LOG_ERROR);
    must(conf_defaults(&store_conf_table, &conf, &err) == 0);
    conf.storePathRootDir = strdup("/s");
    conf.mappedFileSizeCommitLog = 4096;
    conf.mappedFileSizeConsumeQueue = 2000;
    conf.mapperFileSizeBatchConsumeQueue = 4600;
    conf.messageIndexEnable = false;
    must(store_begin_at(&conf, fs, 8192, &err) == 0);
    must(store_open(&s, &conf, fs, NULL, &err) == 0);
    store_close(s);

    buf_add(&file, data, size);
    buf_add_be32(&file, crc32_ieee(data, size));
    must(buf_ok(&file) && fs_replace(fs, "/s/" QUEUE_ENDS_FILE, file.data, file.len) == 0);
    for (int start = 0; start < 2; start++) {
        must(store_open(&s, &conf, fs, NULL, &err) == 0);
        store_close(s);
    }
    buf_free(&file);
    conf_free(&store_conf_table, &conf);
    fs_sim_free(disk);
    return 0;
}
