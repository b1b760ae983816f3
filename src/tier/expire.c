/*
 * Retention in tiered storage. A part is deleted when all its messages have expired or belong to deleted topics. If
 * more than half of a part is such messages, the part is rewritten without them: the others are read into a file on the
 * local disk, and a new part is built from that file. Both happen after the grace period (grace.c).
 *
 * The newest part is never deleted, because its name tells how far the log is saved. While it has no valid messages,
 * the other parts also stay: either no messages were sent for a long time, or the clock is wrong. Neither applies to
 * retained messages, whose parts do not cover the log.
 */
#include "tier/tier_int.h"

#include "base/log.h"
#include "message/message.h"
#include "os/mapping.h"
#include "tier/part_build.h"
#include "tier/piece_check.h"
#include "tier/retained_int.h"

#include <errno.h>

static int copy_queue(struct tier *t, const struct part *p, const struct part_queue *q, int fd, int64_t *to,
                      struct err *err)
{
    struct buf piece = {0};
    int r = 0;
    for (uint32_t i = 0; r == 0 && i < q->n_marks; i++) {
        const struct piece_id id = {str_from(p->name), &p->footer, q, i, t->store};
        r = piece_read(t, &id, &piece, err);
        if (r == 0 && !piece_is_intact(&id, piece.data)) /* the new footer would be built from wrong headers */
            r = err_set(err, EILSEQ, "%s is damaged and cannot be rewritten", p->name);
        int e = r ? 0 : fs_write_all(t->fs, fd, piece.data, piece.len, *to);
        if (e)
            r = err_sys(err, -e, "cannot rewrite a part in %s", t->dir);
        *to += (int64_t)piece.len;
    }
    buf_free(&piece);
    return r;
}

static int add_all(struct part_build *b, const uint8_t *bytes, int64_t size, struct err *err)
{
    struct msg_view v;
    for (int64_t at = 0; at < size; at += v.size) {
        if (msg_decode(bytes + at, (size_t)(size - at), &v) != MSG_OK)
            return err_set(err, EILSEQ, "a part is damaged and cannot be rewritten");
        if (part_build_add(b, bytes + at, &v) != PART_ADDED)
            return err_set(err, ENOMEM, "out of memory for a part of the log");
    }
    return 0;
}

static int build(struct tier *t, const struct part *p, int fd, int64_t size, struct err *err)
{
    void *map;
    int e = t->fs->map(t->fs, fd, (size_t)size, &map);
    if (e)
        return err_sys(err, -e, "cannot rewrite a part in %s", t->dir);
    uint32_t mark = mapping_mark();
    struct part_build *b = part_build_new(map, p->from, p->footer.first_time);
    int r = b ? add_all(b, map, size, err) : err_set(err, ENOMEM, "out of memory for a part of the log");
    if (!mapping_intact(mark))
        r = err_sys(err, EIO, "cannot rewrite a part in %s", t->dir);
    if (r == 0)
        part_build_last(b, p->footer.last);
    if (r == 0)
        r = part_build_end(b, p->to) && (p->light.n_queues == 0 || part_build_light(b))
                ? tier_put_part(t, b, p->from, p->to, p->generation + 1, err)
                : err_set(err, ENOMEM, "out of memory for a part of the log");
    part_build_free(b);
    t->fs->unmap(t->fs, map, (size_t)size);
    return r;
}

int tier_scratch_file(const struct tier *t)
{
    char path[FS_PATH_SIZE];
    int fd = fs_path(path, "%s/rewriting", t->dir)
                 ? -ENAMETOOLONG
                 : t->fs->open(t->fs, path, FS_WRITE | FS_CREATE | FS_TRUNCATE | FS_PRIVATE);
    if (fd >= 0)
        (void)t->fs->unlink(t->fs, path);
    return fd;
}

static bool stays(struct tier *t, struct part *p, uint32_t row, const bool *without)
{
    return !(without && without[row]) && catalogue_is_live(t->catalogue, &(struct row){p, &p->footer.queues[row]});
}

static int rewrite(struct tier *t, struct part *p, const bool *without, struct err *err)
{
    int64_t size = 0;
    int r = 0, fd = tier_scratch_file(t);
    if (fd < 0)
        return err_sys(err, -fd, "cannot rewrite a part in %s", t->dir);
    for (uint32_t i = 0; r == 0 && i < p->footer.n_queues; i++)
        if (stays(t, p, i, without))
            r = copy_queue(t, p, &p->footer.queues[i], fd, &size, err);
    if (r == 0 && size > 0)
        r = build(t, p, fd, size, err);
    t->fs->close(t->fs, fd);
    return r;
}

int tier_shrink_part(struct tier *t, struct part *p, const bool *without, struct err *err)
{
    for (uint32_t i = 0; i < p->footer.n_queues; i++)
        if (stays(t, p, i, without))
            return rewrite(t, p, without, err);
    catalogue_drop(t->catalogue, str_from(p->name));
    return tier_remove_part(t, str_from(p->name), err);
}

static bool newest_counts(struct tier *t)
{
    struct part *p = catalogue_newest(t->catalogue, 0);
    bool counts = p && catalogue_live_bytes(t->catalogue, p) > 0;
    if (p)
        part_release(p);
    return counts;
}

static int expire_part(struct tier *t, struct part *p, struct err *err)
{
    uint64_t live = catalogue_live_bytes(t->catalogue, p);
    if (live > p->footer.bytes / 2)
        return 0;
    if (!(t->retained && retained_has_nothing_to_restore(t, p)) &&
        !tier_grace_is_over(t, p->name, p->footer.bytes, live))
        return 0;
    if (tier_shrink_part(t, p, NULL, err))
        return -1;
    if (live == 0)
        LOG(LOG_INFO, "tier", "deleted the expired part %s from %s", p->name, t->retained ? t->dir : "tiered storage");
    return 1;
}

int tier_expire(struct tier *t, struct err *err)
{
    struct part *p;
    size_t stay = t->retained ? 0 : 1;
    int r = stay ? tier_look(t, err) : 0;
    if (r || (stay && !newest_counts(t)))
        return r;
    for (size_t i = catalogue_count(t->catalogue); r == 0 && i > stay && !atomic_load(&t->given_up); i--) {
        if ((p = catalogue_newest(t->catalogue, i - 1)) == NULL)
            continue;
        if (p->from >= t->expire_from) {
            t->expire_from = p->from + 1;
            r = expire_part(t, p, err);
        }
        part_release(p);
    }
    return r;
}
