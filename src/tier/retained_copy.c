/* Copies parts with retained messages to a replica that never had their log files, or has not written them. */
#include "tier/retained_int.h"

#include "base/log.h"
#include "base/map_value.h"
#include "store/trash.h"
#include "tier/piece_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { HOUR_MS = 3600 * 1000 };

/* The deleted topics that may still come back. */
struct restorable {
    struct map ends; /* topic -> int64_t: the log offset of its last deletion that is in the trash */
    bool no_memory;
};

static void add_restorable(void *arg, struct str topic, int64_t from, int64_t to)
{
    struct restorable *all = arg;
    int64_t *end = map_value(&all->ends, topic, sizeof *end);
    all->no_memory |= end == NULL;
    if (end && *end < to)
        *end = to;
}

/* Returns the bytes of a part that each replica must have. Other unused ones do not count: their grace period begins anew
 * on each replica, so they would be copied back and forth for ever. */
static uint64_t needed_bytes(struct catalogue *c, const struct part *p, const struct restorable *all)
{
    uint64_t bytes = catalogue_live_bytes(c, p);
    for (uint32_t i = 0; all->ends.count && i < p->footer.n_queues; i++) {
        const struct part_queue *row = &p->footer.queues[i];
        const int64_t *end = map_get(&all->ends, row->topic);
        if (end && p->from < *end && row->last_time <= catalogue_deleted_at(c, row->topic))
            bytes += row->size;
    }
    return bytes < p->footer.bytes ? bytes : p->footer.bytes; /* a row counts twice if it is deleted meanwhile */
}

int64_t retained_digest(struct retained *r)
{
    struct tier *t = r->t;
    struct restorable restorable = {0};
    struct part *p;
    int64_t sum = atomic_load(&r->is_active);
    if (sum)
        r->host.each_deleted(r->host.arg, add_restorable, &restorable);
    for (size_t i = 0; (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        sum += (int64_t)needed_bytes(t->catalogue, p, &restorable);
        part_release(p);
    }
    map_free(&restorable.ends, free);
    pthread_mutex_lock(&t->lock);
    sum = t->lacks.code ? -sum : sum; /* a part is missing */
    pthread_mutex_unlock(&t->lock);
    return sum;
}

/* ---- sending ---- */

/* Returns the size of the copies that are there only because their log file went early. */
static uint64_t early_bytes(const struct retained *r, struct part *p)
{
    int64_t log_ms = (int64_t)r->t->conf.store->fileReservedTime * HOUR_MS;
    uint64_t bytes = 0;
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++)
        if (r->host.keep_ms(r->host.arg, row->topic) <= log_ms &&
            catalogue_is_live(r->t->catalogue, &(struct row){p, row}))
            bytes += row->size;
    return bytes;
}

static int list_parts(struct retained *r, struct buf *out, struct err *err)
{
    struct tier *t = r->t;
    char path[FS_PATH_SIZE], *deleted = NULL;
    struct part *p;
    struct restorable restorable = {0};
    size_t n = 0;
    r->host.each_deleted(r->host.arg, add_restorable, &restorable);
    pthread_mutex_lock(&r->changing);
    for (size_t i = 0; (p = catalogue_newest(t->catalogue, i)) != NULL; i++) {
        uint64_t live = needed_bytes(t->catalogue, p, &restorable);
        int64_t size = live ? retained_size_of(r, p) : -1;
        uint64_t early = early_bytes(r, p);
        if (size >= 0)
            buf_printf(out, "%" PRIu64 " %" PRId64 " %s\n", live > early ? live - early : 0, size, p->name);
        part_release(p);
    }
    pthread_mutex_unlock(&r->changing);
    map_free(&restorable.ends, free);
    (void)tier_save_deleted(t); /* what is not confirmed yet reaches the other replica with the log */
    int e = fs_path(path, "%s/" CATALOGUE_DELETED, t->dir);
    if (e == 0)
        e = fs_load(t->fs, path, CATALOGUE_DELETED_MAX, &deleted, &n);
    buf_add_byte(out, '\n');
    buf_add_str(out, str_make(deleted, n));
    free(deleted);
    e = e == -ENOENT || e == 0 ? buf_ok(out) && !restorable.no_memory ? 0 : -ENOMEM : e;
    return e ? err_sys(err, -e, "cannot list the parts in %s", t->dir) : 0;
}

int retained_export(struct retained *r, struct str name, int64_t at, size_t max, struct buf *out, struct err *err)
{
    char path[FS_PATH_SIZE];
    if (str_is_null(name))
        return list_parts(r, out, err);
    struct part *p = catalogue_get(r->t->catalogue, name);
    int64_t size = p ? retained_size_of(r, p) : -1;
    if (p) {
        tier_name(r->t, TIER_PARTS, p->name, path);
        part_release(p);
    }
    if (at < 0 || at >= size)
        return err_set(err, ENOENT, "there is no such part of retained messages any more");
    size_t n = (uint64_t)(size - at) < max ? (size_t)(size - at) : max;
    uint8_t *to = buf_extend(out, n);
    return to ? bucket_get(r->t->bucket, path, at, to, n, err) : err_set(err, ENOMEM, "out of memory for a part");
}

/* ---- fetching ---- */

void retained_on_damage(struct retained *r, retained_copy_fn *fn, void *arg)
{
    r->other_copy = fn;
    r->copy_arg = arg;
}

bool retained_is_awaited(const struct retained *r)
{
    return atomic_load(&r->t->incomplete);
}

static void set_awaited(struct retained *r, bool awaited)
{
    struct tier *t = r->t;
    char path[FS_PATH_SIZE];
    if (awaited == retained_is_awaited(r))
        return;
    pthread_mutex_lock(&r->changing);
    tier_set_incomplete(t, awaited);
    int e = fs_path(path, "%s/" RETAINED_AWAITED, t->dir);
    if (e || (e = awaited ? fs_replace(t->fs, path, "", 0) : fs_remove_tree(t->fs, path)))
        LOG(LOG_WARN, "tier", "cannot write %s: %s", path, strerror(-e));
    if (!awaited)
        retained_look(r);
    pthread_mutex_unlock(&r->changing);
}

void retained_end_wait(struct retained *r)
{
    set_awaited(r, false);
}

struct fetching {
    retained_read_fn *read;
    void *arg;
    struct str name;
    struct err why; /* code 0: no read has failed */
    bool postponed; /* the part is damaged, and a replica that may repair it is away */
};

static bool read_piece(void *arg, uint64_t at, void *to, size_t n)
{
    struct fetching *f = arg;
    return f->read(f->arg, f->name, (int64_t)at, to, n, &f->why) == 0;
}

/* Repairs a piece in the file of a copy. Returns 0, also if no replica can repair it, or a negative errno value. */
static int repair_piece(struct tier *t, int fd, const struct piece_id *id, struct buf *room)
{
    buf_clear(room);
    uint8_t *bytes = buf_extend(room, piece_size(id));
    int e = bytes ? fs_read_all(t->fs, fd, bytes, piece_size(id), piece_begin(id)) : -ENOMEM;
    if (e || piece_is_intact(id, bytes))
        return e;
    e = piece_restore(t, id, bytes);
    if (e && e != -EILSEQ)
        return e;
    LOG_LIMITED(e ? LOG_ERROR : LOG_WARN, "tier",
                "another replica's messages of queue %.*s/%" PRId32 " in %.*s are damaged; %s", STR_ARG(id->row->topic),
                id->row->id, STR_ARG(id->part),
                e ? "no replica has an intact copy" : "this one has got an intact copy");
    e = fs_write_all(t->fs, fd, bytes, piece_size(id), piece_begin(id));
    return e ? e : t->fs->datasync(t->fs, fd);
}

static int repair_file(struct tier *t, const char *path, struct str name, const struct part_footer *footer)
{
    struct buf room = {0};
    int e = 0, fd = t->fs->open(t->fs, path, FS_WRITE);
    if (fd < 0)
        return fd;
    for (const struct part_queue *row = footer->queues; row < footer->queues + footer->n_queues; row++)
        for (uint32_t i = 0; e == 0 && i < row->n_marks; i++)
            e = repair_piece(t, fd, &(struct piece_id){name, footer, row, i, t->store}, &room);
    t->fs->close(t->fs, fd);
    buf_free(&room);
    return e;
}

/* The copy may outlive all others, so it must not inherit damage that another replica can repair. */
static int check_copy(struct tier *t, struct fetching *f, const char *path, struct str footer_bytes, struct err *err)
{
    struct part_footer footer;
    if (part_footer_read(&footer, footer_bytes, err))
        return -1;
    int e = repair_file(t, path, f->name, &footer);
    part_footer_free(&footer);
    f->postponed = e == -EAGAIN;
    if (f->postponed)
        return err_set(err, EILSEQ, "%.*s is damaged there, and a replica that may have an intact copy is away",
                       STR_ARG(f->name));
    return e ? err_sys(err, -e, "cannot check %s", path) : 0;
}

/* Copies the part under the name `draft`, and reads its footer. */
static int download(struct tier *t, struct fetching *f, const char *draft, int64_t size, struct buf *footer,
                    struct err *err)
{
    char name[FS_PATH_SIZE];
    tier_name(t, TIER_PARTS, draft, name);
    if (bucket_put(t->bucket, name, &(struct bucket_source){f, (uint64_t)size, read_piece, true}, err))
        return f->why.code ? err_set(err, f->why.code, "%s", f->why.text) : -1;
    return tier_fetch_footer(t, draft, size, footer, err);
}

/* Gives the checked copy at `draft_path` the part's name, and adds it to the catalogue. */
static int publish(struct retained *r, const char *draft_path, const char *part, struct str footer, struct err *err)
{
    struct tier *t = r->t;
    char path[FS_PATH_SIZE];
    struct err ignored;
    pthread_mutex_lock(&r->changing);
    int e = fs_path(path, "%s/" TIER_PARTS "/%s", t->dir, part);
    if (e || (e = t->fs->rename(t->fs, draft_path, path)) || (e = fs_sync_name(t->fs, path)))
        err_sys(err, -e, "cannot rename %s", draft_path);
    bool ok = e == 0 && catalogue_add(t->catalogue, str_from(part), footer, err) >= 0;
    t->expired_ms = 0; /* the next round of cleaning tells queues that are created meanwhile */
    if (!ok)
        (void)tier_remove_part(t, str_from(part), &ignored);
    retained_report(r);
    pthread_mutex_unlock(&r->changing);
    return ok ? 0 : -1;
}

/* Until it is checked, the copy has a name that lists leave out, and that a start removes. */
static int copy_part(struct retained *r, struct fetching *f, const char *part, int64_t size, struct err *err)
{
    struct tier *t = r->t;
    char draft[PART_NAME + sizeof BUCKET_UNFINISHED], path[FS_PATH_SIZE];
    struct buf footer = {0};
    snprintf(draft, sizeof draft, "%s" BUCKET_UNFINISHED, part);
    if (fs_path(path, "%s/" TIER_PARTS "/%s", t->dir, draft))
        return err_sys(err, ENAMETOOLONG, "cannot write to %s", t->dir);
    bool ok = download(t, f, draft, size, &footer, err) == 0 && check_copy(t, f, path, buf_str(&footer), err) == 0 &&
              publish(r, path, part, buf_str(&footer), err) == 0;
    if (!ok)
        (void)t->fs->unlink(t->fs, path);
    buf_free(&footer);
    return ok ? 0 : -1;
}

static int read_footer(const struct fetching *f, int64_t size, struct part_footer *out, struct err *err)
{
    uint8_t tail[PART_TAIL];
    if (f->read(f->arg, f->name, size - PART_TAIL, tail, PART_TAIL, err))
        return -1;
    int64_t n = (int64_t)part_tail_read(tail) + PART_TAIL;
    if (n >= size)
        return err_set(err, EILSEQ, "%.*s is damaged there", STR_ARG(f->name));
    char *bytes = malloc((size_t)n);
    if (bytes == NULL)
        return err_set(err, ENOMEM, "out of memory for the footer of a part");
    int r = f->read(f->arg, f->name, size - n, bytes, (size_t)n, err);
    if (r == 0)
        r = part_footer_read(out, str_make(bytes, (size_t)n), err);
    free(bytes);
    return r;
}

/* What another replica's part would add here, in bytes. */
struct part_gain {
    int64_t all, of_protected, unread;
};

/* Replicas choose their copies each for itself, so a part takes the place of the own one only if it has all of its held
 * messages. own: NULL if there is none. */
static struct part_gain gain_of(struct retained *r, struct part *own, const struct part_footer *theirs)
{
    struct tier *t = r->t;
    struct part_gain gain = {0};
    for (uint32_t i = 0; own && i < own->footer.n_queues; i++) {
        const struct row row = {own, &own->footer.queues[i]};
        if (catalogue_is_live(t->catalogue, &row) && !retained_has_row(r, theirs, row.queue))
            return gain;
    }
    for (const struct part_queue *row = theirs->queues; row < theirs->queues + theirs->n_queues; row++) {
        if (retained_has_row(r, own ? &own->footer : &(struct part_footer){0}, row))
            continue;
        if (own && read_marks_let_go(t, row, t->fs->now_ms(t->fs)))
            continue;
        gain.all += row->size;
        enum stored_as state = retained_state_of_row(r, row);
        gain.of_protected += state >= STORED_PROMISED ? row->size : 0;
        gain.unread += state == STORED_UNREAD ? row->size : 0;
    }
    return gain;
}

/* Returns 1 if the part has to be fetched, 0 if not, or -1 with err. */
static int is_wanted(struct retained *r, const struct fetching *f, struct part *own, int64_t size, struct err *err)
{
    const struct trash trash = trash_of(r->t->conf.store, r->t->fs);
    struct part_footer theirs = {0};
    bool lacks_room = trash_lacks_room(&trash, size);
    if (own && memcmp(own->name + strlen(own->name) - 8, f->name.ptr + f->name.len - 8, 8) == 0)
        return 0;
    if (own == NULL && !lacks_room)
        return 1;
    if (read_footer(f, size, &theirs, err))
        return -1;
    const struct part_gain gain = gain_of(r, own, &theirs);
    part_footer_free(&theirs);
    if ((lacks_room ? gain.of_protected : gain.all) == 0)
        return 0;
    int e = lacks_room ? store_room_for_copy(r->t->store, size) : 0;
    if (e == -ENOSPC && gain.unread) { /* as a master, this broker would move their groups past them */
        set_awaited(r, true);
        return err_set(err, EDQUOT, "this disk is too full for unread messages");
    }
    return e ? err_set(err, -e, "this disk is too full") : 1;
}

/* Returns 1 if it has fetched the part, 0 if that is not needed, or -1 with err. */
static int fetch_part(struct retained *r, struct fetching *f, int64_t size, struct err *err)
{
    struct tier *t = r->t;
    char part[PART_NAME];
    int64_t from, to;
    int32_t generation;
    if (!part_name_read(f->name, &from, &to, &generation) || size <= PART_TAIL)
        return err_set(err, EPROTO, "its list of parts cannot be read");
    if (to > store_log_begin(t->store))
        return 0;
    struct part *own = catalogue_find_log(t->catalogue, from);
    int wanted = is_wanted(r, f, own && retained_size_of(r, own) >= 0 ? own : NULL, size, err);
    generation = own ? own->generation + 1 : 0;
    if (own)
        part_release(own);
    if (wanted <= 0)
        return wanted;
    part_name_write(part, from, to, generation, STR_LIT(""));
    memcpy(part + strlen(part) - 8, f->name.ptr + f->name.len - 8, 8); /* the CRC of the footer */
    if (strchr(part, '/'))
        return err_set(err, EPROTO, "its list of parts cannot be read");
    set_awaited(r, true);
    return copy_part(r, f, part, size, err) ? -1 : 1;
}

/* Returns the number of parts fetched, or -1 with err. A postponed part does not hold up the others. */
static int fetch_listed(struct retained *r, struct str list, retained_read_fn *read, void *arg, struct err *err)
{
    struct err postponed = {0};
    int fetched = 0;
    for (struct str line, live, size; str_split(&list, '\n', &line) && line.len;) {
        int64_t bytes;
        if (!str_split(&line, ' ', &live) || !str_split(&line, ' ', &size) || !str_to_i64(size, &bytes))
            return err_set(err, EPROTO, "its list of parts cannot be read");
        struct fetching f = {read, arg, line};
        int result = fetch_part(r, &f, bytes, err);
        if (f.postponed)
            postponed = *err;
        else if (result < 0)
            return -1;
        fetched += result > 0;
    }
    return postponed.code ? err_set(err, postponed.code, "%s", postponed.text) : fetched;
}

int retained_fetch(struct retained *r, struct str list, retained_read_fn *read, void *arg, struct err *err)
{
    struct str deleted = list, line;
    int result = 0;
    while (str_split(&deleted, '\n', &line) && line.len)
        continue;
    bool has_parts = list.len && list.ptr[0] != '\n';
    pthread_mutex_lock(&r->changing);
    if (has_parts) {
        result = retained_activate(r, err);
        (void)retained_recent_marks(r);
    }
    pthread_mutex_unlock(&r->changing);
    if (result || !atomic_load(&r->is_active))
        return result;
    /* Topics were deleted before this log begins. That must be known before their messages are here. */
    if ((result = tier_take_deleted(r->t, deleted, err)) != 0) /* the queues of deleted topics were not compared */
        return result < 0 ? -1 : err_set(err, EAGAIN, "a deleted topic has come back");
    if (!tier_save_deleted(r->t))
        return err_set(err, EAGAIN, "the deletion of a topic is not confirmed yet");
    int fetched = fetch_listed(r, list, read, arg, err);
    if (fetched) /* the catalogue drops a deletion while it has only newer parts */
        tier_repeat_deletions(r->t);
    if (fetched < 0 ? err->code == ENOSPC : fetched > 0) /* without room the wait would not end */
        set_awaited(r, false);
    return fetched;
}
