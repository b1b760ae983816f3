/* The journal of changes beside a table's file. A second start finds no more changes in it than the first. */
#include "base/log.h"
#include "broker/saved/saved_journal.h"
#include "sim/simdisk/fs_sim.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
const struct fs *__wrap_fs_real(void);

static struct fs_sim *disk;

const struct fs *__wrap_fs_real(void)
{
    return fs_sim_fs(disk);
}

static bool apply(void *arg, struct arena *a, const struct data_version *version, const struct json *item,
                  struct str deleted)
{
    return true;
}

static int64_t replay(void)
{
    struct saved_journal *j = saved_journal_new("/topics.json");
    saved_journal_follow(j, STR_LIT("{}"));
    int64_t changes = saved_journal_replay(j, &(struct data_version){.timestamp = 1, .counter = 1}, apply, NULL);
    saved_journal_free(j);
    return changes;
}

static void drop_line(enum log_level level, const char *line)
{
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    int fd = fs->open(fs, "/topics.json.changes", FS_WRITE | FS_CREATE);
    log_set_sink(drop_line);
    must(fd >= 0 && (size == 0 || fs_write_all(fs, fd, data, size, 0) == 0));
    fs->close(fs, fd);
    int64_t first = replay();
    must(first < 0 || replay() <= first);
    fs_sim_free(disk);
    return 0;
}
