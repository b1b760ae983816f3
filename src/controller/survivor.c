#include "controller/survivor.h"

#include "controller/replicas_int.h"
#include "raft/journal.h"
#include <errno.h>
#include <stdlib.h>

enum { FILE_MAX = 1 << 30 };

static bool replay(const struct journal *j, struct replica_sets *out)
{
    if (j->snapshot_index && !replica_sets_load(out, j->snapshot))
        return false;
    for (uint64_t index = j->snapshot_index + 1; index <= journal_last(j); index++) {
        const struct journal_entry *e = journal_at(j, index);
        if (e->kind == JOURNAL_COMMAND && !replica_sets_apply(out, e->data))
            return false;
    }
    return true;
}

static int copy_file(const char *from, const char *to, const char *name)
{
    char path[FS_PATH_SIZE], *bytes = NULL;
    size_t len = 0;
    int rc = fs_path(path, "%s/%s", from, name);
    if (rc || (rc = fs_load(fs_real(), path, FILE_MAX, &bytes, &len)))
        return rc == -ENOENT ? 0 : rc;
    rc = fs_path(path, "%s/%s", to, name);
    if (rc == 0)
        rc = fs_replace(fs_real(), path, bytes, len);
    free(bytes);
    return rc;
}

static int read_copy(const char *dir, const char *copy, struct replica_sets *out, uint64_t *last, struct err *err)
{
    struct journal j;
    int rc = fs_mkdirs(fs_real(), copy);
    if (rc || (rc = copy_file(dir, copy, "log")) || (rc = copy_file(dir, copy, "snapshot")))
        return err_sys(err, -rc, "cannot copy %s to %s", dir, copy);
    rc = journal_open(&j, fs_real(), copy, err);
    if (rc == 0 && !replay(&j, out))
        rc = err_set(err, EIO, "the log in %s cannot be read: was it written by a later release?", dir);
    *last = journal_last(&j);
    journal_close(&j);
    return rc;
}

/* Reads a copy, because opening a journal locks and repairs it. */
int survivor_read(const char *dir, struct replica_sets *out, uint64_t *last, struct err *err)
{
    char copy[FS_PATH_SIZE];
    if (fs_path(copy, "%s.copy", dir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", dir);
    (void)fs_remove_tree(fs_real(), copy);
    int rc = read_copy(dir, copy, out, last, err);
    (void)fs_remove_tree(fs_real(), copy);
    return rc;
}

bool survivor_was_complete(const struct replica_sets *former, const struct surviving_broker *b)
{
    const struct replica_set *s = replica_sets_get(former, b->name);
    if (s == NULL)
        return false;
    return id_set_has(&s->in_sync, b->id) || (s->complete_is_proven && id_set_has(&s->complete, b->id));
}

bool survivor_add(struct replica_sets *state, const struct replica_sets *former, const struct surviving_broker *b)
{
    const struct replica_set *was = replica_sets_get(former, b->name);
    const struct set_replica *replica = was ? replica_by_id(was, b->id) : NULL;
    struct replica_set *s = replica_sets_add_set(state, b->cluster, b->name);
    if (s == NULL)
        return false;
    /* The broker may have heard of more than its controller. Logs are compared by their epochs, so none may repeat. */
    s->master_epoch = was && was->master_epoch > b->epoch ? was->master_epoch : b->epoch;
    s->next_id = was && was->next_id > b->id ? was->next_id : b->id + 1;
    s->in_sync_epoch = was ? was->in_sync_epoch + 1 : 1;
    return replica_sets_add(s, b->id, replica ? replica->address : STR_LIT(""),
                            replica ? replica->check_code : STR_LIT("")) &&
           id_set_add(&s->in_sync, b->id);
}
