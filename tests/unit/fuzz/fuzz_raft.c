/* What a controller reads: messages of the others, the files of its journal, and the events and snapshots in them. The first
 * byte says which of them the rest is. */
#include "base/codec/crc.h"
#include "base/log.h"
#include "controller/replicas.h"
#include "raft/message_int.h"
#include "sim/simdisk/fs_sim.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void message(struct str text)
{
    struct raft_letter l;
    if (!raft_letter_read(text, &l))
        return;
    const struct raft_append_entries *a = &l.message.append_entries;
    if (l.message.type == RAFT_INSTALL_SNAPSHOT)
        raft_free(l.message.install_snapshot.data.base);
    if (l.message.type != RAFT_APPEND_ENTRIES || a->n_entries == 0)
        return;
    for (unsigned i = 0; i < a->n_entries; i++)
        must(a->entries[i].term > 0 && a->entries[i].term <= a->term);
    raft_free(a->entries[0].batch);
    raft_free(a->entries);
}

/* A journal that opens has to open again. */
static void journal(const char *path, struct str content)
{
    struct fs_sim *disk = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(disk);
    struct journal j;
    struct err err;
    must(journal_open(&j, fs, "/j", &err) == 0 && journal_set_vote(&j, 1, "n0") == 0);
    journal_close(&j);
    int fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    must(fd >= 0 && fs->truncate(fs, fd, 0) == 0 &&
         (content.len == 0 || fs_write_all(fs, fd, content.ptr, content.len, 0) == 0));
    fs->close(fs, fd);
    bool opens = journal_open(&j, fs, "/j", &err) == 0;
    size_t count = j.count;
    journal_close(&j);
    if (opens) {
        must(journal_open(&j, fs, "/j", &err) == 0 && j.count == count);
        journal_close(&j);
    }
    fs_sim_free(disk);
}

/* Gives the input a checksum, so that it is read. */
static void journal_with_crc(const char *path, struct str text, bool with_length)
{
    struct buf file = {0};
    if (with_length)
        buf_add_be32(&file, (uint32_t)text.len);
    buf_add_be32(&file, crc32_ieee(text.ptr, text.len));
    buf_add_str(&file, text);
    journal(path, buf_str(&file));
    buf_free(&file);
}

/* A snapshot, then one event in each line. Whatever state they lead to can be saved and loaded. */
static void events(struct str text)
{
    struct replica_sets sets = {0}, loaded = {0};
    struct buf saved = {0};
    struct str line;
    if (str_split(&text, '\n', &line))
        (void)replica_sets_load(&sets, line);
    while (str_split(&text, '\n', &line))
        (void)replica_sets_apply(&sets, line);
    replica_sets_save(&sets, &saved);
    must(replica_sets_load(&loaded, buf_str(&saved)));
    buf_free(&saved);
    replica_sets_free(&sets);
    replica_sets_free(&loaded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = str_skip(str_make(data, size), size > 0);
    log_set_level(LOG_ERROR);
    switch (size ? data[0] : 0) {
    case 'm':
        message(rest);
        break;
    case 'v':
        journal("/j/vote", rest);
        break;
    case 'l':
        journal("/j/log", rest);
        break;
    case 'f':
        journal_with_crc("/j/log", rest, true);
        break;
    case 's':
        journal_with_crc("/j/snapshot", rest, false);
        break;
    default:
        events(rest);
    }
    return 0;
}
