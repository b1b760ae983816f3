/* Retained messages: opening, and what the store's cleaning calls. */
#include "tier/retained_int.h"

#include "base/log.h"
#include "os/clock.h"
#include "store/trash.h"

#include <errno.h>
#include <stdlib.h>

enum {
    EXPIRE_EVERY_MS = 600000,
    SOON_MS = 5000,       /* the interval while room is lacking */
    EXPIRE_FOR_MS = 1000, /* of one round of cleaning, which may have to make room */
};

int retained_activate(struct retained *r, struct err *err)
{
    struct tier *t = r->t;
    char parts[FS_PATH_SIZE];
    if (atomic_load(&r->is_active))
        return 0;
    int e = fs_path(parts, "%s/" TIER_PARTS, t->dir);
    if (e || (e = fs_mkdirs(t->fs, parts)) || (e = fs_sync_name(t->fs, t->dir)) || (e = fs_sync_name(t->fs, parts)))
        return err_sys(err, -e, "cannot create the folder %s", t->dir);
    store_set_tier_hook(t->store, &r->hook); /* first, so that no deletion is missed */
    atomic_store(&r->is_active, true);
    tier_repeat_deletions(t);
    return 0;
}

int64_t retained_size_of(const struct retained *r, const struct part *p)
{
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    const struct tier *t = r->t;
    return fs_path(path, "%s/" TIER_PARTS "/%s", t->dir, p->name) || t->fs->stat(t->fs, path, &st) ? -1 : st.size;
}

int64_t retained_bytes(const struct retained *r)
{
    return atomic_load(&r->keeper.bytes);
}

void retained_purge(struct retained *r)
{
    atomic_store(&r->t->purges, true);
}

void retained_refresh(struct retained *r)
{
    if (atomic_load(&r->is_active))
        tier_refresh(r->t);
}

int64_t retained_unwanted_bytes(struct retained *r)
{
    struct part *p;
    int64_t bytes = 0;
    retained_refresh(r);
    for (size_t i = 0; (p = catalogue_newest(r->t->catalogue, i)) != NULL; i++) {
        bytes += p->footer.bytes - (int64_t)catalogue_live_bytes(r->t->catalogue, p);
        part_release(p);
    }
    return bytes;
}

/* ---- cleaning; `changing` is held ---- */

void retained_look(struct retained *r)
{
    if (tier_look(r->t, &r->not_listed) == 0)
        r->not_listed.code = 0;
    else
        LOG_LIMITED(LOG_ERROR, "tier", "cannot read retained messages: %s", r->not_listed.text);
}

static void expire(struct retained *r, bool now)
{
    struct tier *t = r->t;
    struct err err;
    int64_t began = clock_mono_ms();
    int more = 1;
    int64_t every_ms = store_retention_is_urgent(t->store) ? SOON_MS : EXPIRE_EVERY_MS;
    if (t->expire_from == 0 && !now && t->expired_ms && began - t->expired_ms < every_ms)
        return;
    if (t->expire_from == 0)
        t->expire_from = -1;
    (void)retained_new_marks(r);
    tier_age_by_marks(t);
    while (more && clock_mono_ms() - began < EXPIRE_FOR_MS)
        if ((more = tier_expire(t, &err)) < 0)
            LOG_LIMITED(LOG_ERROR, "tier", "cannot delete expired messages: %s; trying again later", err.text);
    if (more)
        return;
    tier_grace_end_round(t);
    t->expired_ms = began;
    t->expire_from = 0;
    retained_look(r); /* removes the parts that were written again */
}

void retained_report(struct retained *r)
{
    struct part *p;
    int64_t bytes = 0;
    for (size_t i = 0; (p = catalogue_newest(r->t->catalogue, i)) != NULL; i++) {
        bytes += p->footer.bytes;
        part_release(p);
    }
    r->keeper.bytes = bytes;
    const struct err *why = r->not_saved.code ? &r->not_saved : r->not_listed.code ? &r->not_listed : &r->t->lacks;
    r->host.fails(r->host.arg, why->code ? why->text : NULL);
}

static int keep(void *arg, int64_t from, int64_t to, unsigned flags)
{
    struct retained *r = arg;
    pthread_mutex_lock(&r->changing);
    int result = retained_save(r, from, to, flags, &r->not_saved) ? -r->not_saved.code : 0;
    bool passes = result == -EAGAIN || result == -EBUSY;
    if (result)
        LOG_LIMITED(passes ? LOG_INFO : LOG_ERROR, "tier", "keeping the oldest commit log file: %s", r->not_saved.text);
    if (result == 0 || passes)
        r->not_saved.code = 0;
    r->room_wanted = result == -ENOSPC && retained_lacks_room(r, to - from) ? to - from : 0;
    retained_report(r);
    pthread_mutex_unlock(&r->changing);
    return result;
}

/* Once the disk has room again, the log file may stay until it expires, so no later save would end the finding. */
static void notice_room(struct retained *r)
{
    pthread_mutex_lock(&r->changing);
    if (r->room_wanted && !retained_lacks_room(r, r->room_wanted)) {
        r->room_wanted = 0;
        r->not_saved.code = 0;
        retained_report(r);
    }
    pthread_mutex_unlock(&r->changing);
}

static void tend(void *arg, bool now)
{
    struct retained *r = arg;
    struct tier *t = r->t;
    notice_room(r);
    if (!atomic_load(&r->is_active))
        return;
    const struct trash trash = trash_of(t->conf.store, t->fs);
    pthread_mutex_lock(&r->changing);
    (void)tier_save_deleted(t);
    catalogue_write(t->catalogue);
    if (r->not_listed.code || t->lacks.code || !atomic_load(&t->knows_all))
        retained_look(r);
    bool was_purging = t->purging;
    /* Like the trash, what is in its grace period goes first when the disk fills. */
    t->purging = atomic_exchange(&t->purges, false) || trash_lacks_room(&trash, 0) || (was_purging && t->expire_from);
    expire(r, now || t->purging > was_purging);
    retained_report(r);
    pthread_mutex_unlock(&r->changing);
}

static enum read_offsets update_offsets(void *arg)
{
    struct retained *r = arg;
    pthread_mutex_lock(&r->changing);
    enum read_offsets offsets = retained_recent_marks(r);
    pthread_mutex_unlock(&r->changing);
    return offsets;
}

static void each_copy(void *arg, keeper_copies_fn *fn, void *fn_arg)
{
    struct retained *r = arg;
    struct catalogue *c = r->t->catalogue;
    struct part *p;
    pthread_mutex_lock(&r->changing);
    for (size_t i = 0; (p = catalogue_newest(c, i)) != NULL; i++, part_release(p))
        for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++) {
            bool is_live = catalogue_is_live(c, &(struct row){p, row});
            if (p->to <= store_log_begin(r->t->store) && (is_live || r->t->purging))
                fn(fn_arg, &(struct kept_copies){row->topic, row->id, row->first, row->next, row->size,
                                                 is_live ? retained_state_of_row(r, row) : STORED_SPARE});
        }
    pthread_mutex_unlock(&r->changing);
}

static int64_t oldest_copies(void *arg, unsigned flags)
{
    struct retained *r = arg;
    pthread_mutex_lock(&r->changing);
    int64_t time = retained_oldest_copies(r, flags);
    pthread_mutex_unlock(&r->changing);
    return time;
}

static bool evict(void *arg, unsigned flags)
{
    struct retained *r = arg;
    pthread_mutex_lock(&r->changing);
    bool done = retained_evict(r, flags);
    retained_look(r); /* removes the part that was written again */
    retained_report(r);
    pthread_mutex_unlock(&r->changing);
    return done;
}

/* ---- opening and closing ---- */

/* A part that ends behind the log is not of this log: that was cut, or a backup has caught a file that was still open. */
static int set_aside(struct tier *t, struct err *err)
{
    char path[FS_PATH_SIZE], aside[FS_PATH_SIZE];
    int e = 0;
    while (e == 0 && catalogue_end(t->catalogue) > store_log_end(t->store)) {
        struct part *p = catalogue_newest(t->catalogue, 0);
        catalogue_drop(t->catalogue, str_from(p->name));
        if (!(e = fs_path(path, "%s/" TIER_PARTS "/%s", t->dir, p->name)) && !(e = fs_path(aside, "%s.aside", path)))
            e = t->fs->rename(t->fs, path, aside);
        if (e == 0)
            LOG(LOG_WARN, "tier", "%s is not served: the commit log ends before its messages", aside);
        e = e == -ENOENT ? 0 : e;
        part_release(p);
    }
    return e ? err_sys(err, -e, "cannot rename %s", path) : 0;
}

void retained_rebuilt(struct retained *r)
{
    if (atomic_load(&r->is_active))
        tier_begin_queues(r->t, STR_NULL);
}

static int load(struct retained *r, struct err *err)
{
    struct tier *t = r->t;
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    if (t->fs->stat(t->fs, t->dir, &st) == -ENOENT)
        return 0;
    if (catalogue_load(t->catalogue, err) < 0 || retained_activate(r, err) || bucket_tidy(t->bucket, t->prefix, err))
        return -1;
    tier_grace_load(t);
    tier_set_incomplete(t, fs_path(path, "%s/" RETAINED_AWAITED, t->dir) == 0 && fs_exists(t->fs, path));
    tier_set_knows_all(t, false);
    retained_look(r);
    if (set_aside(t, err))
        return -1;
    tier_age_by_marks(t);
    if (!store_rebuilding(t->store)) /* while queues are rebuilt, they only seem to be empty */
        retained_rebuilt(r);
    retained_report(r); /* the first round of cleaning is a minute away */
    return 0;
}

static bool is_master(void *arg)
{
    return false; /* nobody else writes to the folder, so there are no duties of a master */
}

struct retained *retained_open(struct store *s, const struct store_conf *conf, const struct fs *fs,
                               const struct retained_host *host, int64_t memory, struct err *err)
{
    struct retained *r = calloc(1, sizeof *r);
    const struct tier_conf place = {.folder = conf->storePathRootDir, .store = conf, .memory = memory};
    if (r == NULL)
        return err_set(err, ENOMEM, "out of memory") ? NULL : r;
    *r = (struct retained){
        .host = *host, .keeper = {r, keep, tend, update_offsets, retained_state_of, each_copy, oldest_copies, evict}};
    pthread_mutex_init(&r->changing, NULL);
    const struct tier_host of_parts = {host->arg,
                                       is_master,
                                       host->keep_ms,
                                       .each_claim = host->each_claim,
                                       .is_known = host->is_known,
                                       .expires_unread = host->expires_unread};
    r->t = tier_make(&place, &of_parts, fs, r, err);
    if (r->t) {
        r->t->store = s;
        r->t->knows_all = true;
        r->hook = retained_hook(r);
    }
    if (r->t == NULL || load(r, err)) {
        store_set_tier_hook(s, NULL);
        retained_free(r);
        return NULL;
    }
    store_set_keeper(s, &r->keeper);
    return r;
}

void retained_close(struct retained *r)
{
    if (r == NULL || !atomic_load(&r->is_active))
        return;
    tier_stop(r->t);
    tier_close(r->t);
}

void retained_free(struct retained *r)
{
    if (r == NULL)
        return;
    tier_free(r->t);
    pthread_mutex_destroy(&r->changing);
    free(r);
}
