/*
 * Moves retained messages (retained.h) into the bucket, when tiered storage is switched on for a store that has some.
 * The master fills the gaps between the bucket's parts with them. A part is not uploaded as it is: it would replace one
 * that the bucket has from an earlier time, with all topics.
 */
#include "tier/retained_int.h"

#include "base/log.h"
#include "store/age_clock.h"
#include "store/queue/floor.h"
#include "store/replica.h"
#include "tier/part_build.h"
#include "tier/piece_check.h"
#include "tier/retained_files.h"

#include <errno.h>
#include <stdlib.h>

/* Narrows [*from, *to) to its first range that no part of the bucket covers. False: there is none. */
static bool find_gap(struct tier *t, int64_t *from, int64_t *to)
{
    struct part *p;
    while (*from < *to && (p = catalogue_find_log(t->catalogue, *from)) != NULL) {
        *from = p->to;
        part_release(p);
    }
    for (size_t i = 0; *from < *to && (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        *to = p->from > *from && p->from < *to ? p->from : *to;
        part_release(p);
    }
    return *from < *to;
}

static bool is_intact(const struct store *s, const struct part_footer *footer, const uint8_t *records)
{
    for (uint32_t k = 0; k < footer->n_queues; k++)
        for (uint32_t i = 0; i < footer->queues[k].n_marks; i++) {
            const struct piece_id id = {.footer = footer, .row = &footer->queues[k], .number = i, .store = s};
            if (!piece_is_intact(&id, records + piece_begin(&id)))
                return false;
        }
    return true;
}

/* Puts the file's records of the log range [from, to) into the bucket. Refuses a damaged file: the new part is built from
 * its headers, and then the replicas delete their copies, which may be intact. */
static int fill_gap(struct tier *t, const struct retained_file *f, int64_t from, int64_t to, struct err *err)
{
    struct part_footer footer;
    struct part_record last = {-1};
    struct msg_view v;
    uint8_t *records;
    if (retained_file_read(t->fs, f, &footer, &records, err))
        return -1;
    struct part_build *b = part_build_new(records, from, footer.first_time);
    bool fits = b != NULL;
    bool intact = is_intact(t->store, &footer, records);
    int r = 0;
    for (uint32_t at = 0; fits && at < footer.bytes; at += v.size) {
        if (!intact || msg_decode(records + at, footer.bytes - at, &v) != MSG_OK) {
            r = err_set(err, EILSEQ, "%s is damaged. Restore it, or delete it to give its messages up", f->path);
            break;
        }
        if (v.m.physical_offset < from || v.m.physical_offset >= to)
            continue;
        fits = part_build_add(b, records + at, &v) == PART_ADDED;
        if (v.m.physical_offset > last.at) /* a replica that still has this log file compares it */
            last = (struct part_record){v.m.physical_offset, v.m.store_time, v.body_crc};
    }
    if (r == 0 && fits && last.at >= 0) {
        part_build_last(b, last);
        if ((fits = part_build_end(b, to)))
            r = tier_put_part(t, b, from, to, 0, err);
    }
    part_build_free(b);
    part_footer_free(&footer);
    free(records);
    return fits ? r : err_set(err, ENOMEM, "out of memory for a part of the log");
}

/* Returns whether the bucket has the messages of a row, or nobody gets them any more. */
static bool is_adopted(struct tier *t, const struct part_queue *q)
{
    const struct cq *queue = store_queue(t->store, q->topic, q->id, false);
    int64_t now, floor = queue ? cq_floor(queue) : 0;
    int64_t at = q->first > floor ? q->first : floor;
    struct row r;
    if (q->last_time <= catalogue_deleted_at(t->catalogue, q->topic) ||
        (store_age_now(t->store, &now) && read_marks_let_go(t, q, now)))
        return true;
    for (bool goes_on = true; goes_on && at < q->next && catalogue_find(t->catalogue, q->topic, q->id, at, &r);) {
        goes_on = r.queue->first <= at;
        at = goes_on ? r.queue->next : at;
        part_release(r.part);
    }
    return at >= q->next;
}

/* Returns 1 if the file is not needed any more, 0 if it is, or -1 with err. */
static int is_in_bucket(struct tier *t, const struct retained_file *f, struct err *err)
{
    struct part_footer footer;
    bool all = true;
    if (retained_file_read(t->fs, f, &footer, NULL, err))
        return -1;
    for (uint32_t i = 0; all && i < footer.n_queues; i++)
        all = is_adopted(t, &footer.queues[i]);
    part_footer_free(&footer);
    return all;
}

static int learn_deleted(struct tier *t, const char *dir, struct err *err)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    int e = fs_path(path, "%s/" CATALOGUE_DELETED, dir);
    if (e || (e = fs_load(t->fs, path, CATALOGUE_DELETED_MAX, &text, &n)))
        return e == -ENOENT ? 0 : err_sys(err, -e, "cannot read %s", path);
    catalogue_forget_all(t->catalogue, str_make(text, n));
    free(text);
    return 0;
}

void tier_find_retained(struct tier *t)
{
    char dir[FS_PATH_SIZE];
    if (fs_path(dir, "%s/" RETAINED_FOLDER, t->conf.store->storePathRootDir) || !fs_exists(t->fs, dir))
        return;
    atomic_store(&t->adopts, true);
    tier_set_incomplete(t, true);
}

/* Returns 1 if it has filled a gap, 0 if none is left, or -1 with err. */
static int fill_next_gap(struct tier *t, const struct retained_file *files, size_t n, struct err *err)
{
    for (const struct retained_file *f = files; n && f < files + n; f++) {
        int64_t from = f->from > t->adopted_end ? f->from : t->adopted_end, to = f->to;
        if (!find_gap(t, &from, &to))
            continue;
        if (tier_look(t, err)) /* refuses if the bucket is another broker's */
            return -1;
        if (find_gap(t, &from, &to) && fill_gap(t, f, from, to, err))
            return -1;
        t->adopted_end = to;
        return 1;
    }
    return 0;
}

/* Removes the folder if the bucket has all that is wanted of it. */
static int remove_folder(struct tier *t, const char *dir, const struct retained_file *files, size_t n, bool is_master,
                         struct err *err)
{
    for (size_t i = n; i > 0; i--) {
        int r = is_in_bucket(t, &files[i - 1], err);
        if (r == 0 && is_master) {
            LOG(LOG_WARN, "tier",
                "keeping %s: it has messages that tiered storage lacks. They are not served; crocket store export prints them",
                files[i - 1].path);
            atomic_store(&t->adopts, false);
        }
        if (r <= 0)
            return r;
    }
    if (tier_save_deleted(t) && fs_remove_tree(t->fs, dir) == 0) {
        LOG(LOG_INFO, "tier", "tiered storage has the retained messages now: removed %s", dir);
        atomic_store(&t->adopts, false);
    }
    return 0;
}

int tier_adopt_retained(struct tier *t, bool is_master, struct err *err)
{
    const char *root = t->conf.store->storePathRootDir;
    char dir[FS_PATH_SIZE];
    struct retained_file *files;
    size_t n;
    (void)fs_path(dir, "%s/" RETAINED_FOLDER, root); /* tier_find_retained has built it, too */
    if (learn_deleted(t, dir, err) || retained_files_list(t->fs, root, &files, &n, err))
        return -1;
    /* The log comes first: saving it goes on behind the last part, and a part's log file may still be there. */
    bool waits = n && files[n - 1].to > catalogue_end(t->catalogue);
    int r = is_master && !waits ? fill_next_gap(t, files, n, err) : 0;
    if (r == 0 && !waits)
        r = remove_folder(t, dir, files, n, is_master, err);
    free(files);
    /* A slave cannot tell when its master has uploaded all. It waits again when it is promoted. */
    if (r == 0 && !(is_master && waits) && atomic_load(&t->incomplete)) {
        tier_set_incomplete(t, false);
        r = tier_look(t, err);
    }
    return r;
}
