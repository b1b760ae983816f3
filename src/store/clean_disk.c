#include "store/clean_disk_int.h"

#include <errno.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "model/disk_limits.h"
#include "os/clock.h"
#include "store/read/early.h"
#include "store/store_int.h"

enum {
    TURN_MS = 10000,    /* for how long the others wait for a store whose turn it is */
    RELEASE_MS = 10000, /* for how long readers or the file system may hold the space of a deleted file */
    CLOSING_MS = 1000,  /* and for how long they usually do */
    /* If the space is not released, small topics keep their messages for so long, and for twice as long after each further try. */
    FIRST_PAUSE_MS = 60000,
};

#define TURN_GROWTH 0.015 /* if the disk fills by a larger part, the others do not wait for a store any longer */

static pthread_mutex_t disks_lock = PTHREAD_MUTEX_INITIALIZER;
static struct list disks = {&disks, &disks};

static const char *folder_of(const struct store *s)
{
    return clog_dirs(s->log)->items[0].path;
}

/* ---- members ---- */

static struct shared_disk *find_disk(const struct fs *fs, uint64_t device)
{
    LIST_EACH(known, &disks, struct shared_disk, node)
        if (known->fs == fs && known->device == device)
            return known;
    struct shared_disk *d = malloc(sizeof *d);
    if (d == NULL)
        return NULL;
    *d = (struct shared_disk){.fs = fs, .device = device};
    pthread_mutex_init(&d->judging, NULL);
    pthread_mutex_init(&d->lock, NULL);
    list_init(&d->members);
    list_add_tail(&disks, &d->node);
    return d;
}

static void set_member(struct disk_member *m, bool is_member)
{
    pthread_mutex_lock(&m->disk->judging);
    pthread_mutex_lock(&m->disk->lock);
    if (is_member)
        list_add_tail(&m->disk->members, &m->node);
    else
        list_del(&m->node);
    m->disk->unreleased = 0;
    pthread_mutex_unlock(&m->disk->lock);
    pthread_mutex_unlock(&m->disk->judging);
}

int clean_disk_join(struct store *s, struct err *err)
{
    struct fs_stat st = {0};
    struct disk_member *m = malloc(sizeof *m);
    (void)s->fs->stat(s->fs, folder_of(s), &st);
    pthread_mutex_lock(&disks_lock);
    struct shared_disk *d = m ? find_disk(s->fs, st.device) : NULL;
    if (d)
        d->users++;
    pthread_mutex_unlock(&disks_lock);
    if (d == NULL) {
        free(m);
        return err_sys(err, ENOMEM, "cannot open the store");
    }
    *m = (struct disk_member){
        .disk = d, .store = s, .room = ROOM_UNLIMITED, .seen_end = clog_max(s->log), .offer.source = ROOM_NONE};
    s->cleaner.member = m;
    s->cleaner.prepared_in = m->seen_end / clog_segment_size(s->log);
    set_member(m, true);
    return 0;
}

void clean_disk_leave(struct store *s)
{
    struct disk_member *m = s->cleaner.member;
    if (m == NULL)
        return;
    struct shared_disk *d = m->disk;
    set_member(m, false);
    free(m->samples.items);
    map_free(&m->census.topics, free);
    map_free(&m->judged, free);
    free(m);
    pthread_mutex_lock(&disks_lock);
    if (--d->users == 0) {
        list_del(&d->node);
        pthread_mutex_destroy(&d->judging);
        pthread_mutex_destroy(&d->lock);
        free(d);
    }
    pthread_mutex_unlock(&disks_lock);
}

static void wake(struct disk_member *m)
{
    m->is_due = true;
    repeater_wake(&m->store->threads[STORE_CLEANER]);
}

static struct shared_disk *lock_disk(const struct store *s)
{
    struct shared_disk *d = s->cleaner.member->disk;
    pthread_mutex_lock(&d->lock);
    return d;
}

void clean_disk_wake(struct store *s)
{
    struct shared_disk *d = lock_disk(s);
    LIST_EACH(m, &d->members, struct disk_member, node)
        wake(m);
    pthread_mutex_unlock(&d->lock);
}

void clean_disk_need_room(struct store *s)
{
    struct shared_disk *d = lock_disk(s);
    LIST_EACH(m, &d->members, struct disk_member, node) {
        m->store->cleaner.needs++;
        wake(m);
    }
    pthread_mutex_unlock(&d->lock);
}

/* ---- measuring ---- */

/* Sums over the stores of a disk, in bytes. */
struct disk_sums {
    int64_t closed_files, files, logs, copies;
    int64_t early;      /* early copies, which go before anything else, and so are not another program's files */
    int64_t copying;    /* the files that go as soon as their copies are written */
    int64_t creating;   /* the next files that are not ready yet */
    int64_t coming;     /* the files that will be created within AHEAD_MS */
    uint64_t deletions; /* as in struct shared_disk */
    int64_t stores;
    bool has_replica_room;
};

static struct disk_sums sums_of(const struct store *of)
{
    struct shared_disk *d = lock_disk(of);
    struct disk_sums sums = {.deletions = d->deletions};
    LIST_EACH(m, &d->members, struct disk_member, node) {
        const struct store *s = m->store;
        const struct store_keeper *k = s->cleaner.keeper;
        const struct store_early *early = s->early;
        int64_t size = clog_segment_size(s->log);
        sums.closed_files += max_i64((int64_t)clog_segments(s->log) - 1, 0) * size;
        sums.coming += (clog_max(s->log) % size + m->growth) / size * size;
        sums.copies += k ? k->bytes : 0;
        sums.early += early ? early->bytes : 0;
        sums.files += (int64_t)clog_files(s->log) * size;
        sums.creating += clog_files(s->log) == clog_segments(s->log) ? size : 0;
        sums.logs += clog_max(s->log) - clog_min(s->log);
        sums.copying += m->is_copying ? size : 0;
        sums.stores++;
        sums.has_replica_room |= clean_disk_replica_room(m) != ROOM_UNLIMITED;
    }
    pthread_mutex_unlock(&d->lock);
    return sums;
}

bool clean_disk_is_due(struct store *s)
{
    struct disk_member *m = s->cleaner.member;
    int64_t now = clock_mono_ms(), end = clog_max(s->log), left_ms = max_i64(AHEAD_MS - (now - m->seen_ms), 0);
    bool is_first = m->seen_ms == 0; /* the disk may have been full before the start */
    m->growth = m->growth * left_ms / AHEAD_MS + max_i64(end - max_i64(m->seen_end, clog_min(s->log)), 0);
    m->seen_end = end;
    m->seen_ms = now;
    return atomic_exchange(&m->is_due, false) || is_first || sums_of(s).coming > 0;
}

bool clean_disk_lacks_next_file(struct store *s)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    bool known = false;
    for (size_t i = 0; i < dirs->count && clog_problem(s->log); i++) {
        int64_t total, usable;
        if (dirs->items[i].read_only || s->fs->space(s->fs, dirs->items[i].path, &total, &usable))
            continue;
        if (disk_fits_log_file(total, usable, clog_segment_size(s->log)))
            return false;
        known = true;
    }
    return known;
}

/* Measures the commit log folder with the lowest usage, by which Java's rules also decide: a full folder gets no new file
 * while another one has room. Returns the bytes that are used on the disks of all folders. */
static int64_t measure_log(struct store *s, int forcibly_percent, struct clean_state *state)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    int64_t used = 0;
    state->size = 0;
    state->log_ratio = -1;
    for (size_t i = 0; i < dirs->count; i++) {
        struct clog_dir *dir = &dirs->items[i];
        int64_t total, usable;
        if (dir->read_only)
            continue;
        double ratio = s->fs->space(s->fs, dir->path, &total, &usable) ? -1 : clean_ratio(total, usable);
        clog_dir_set_full(dir, ratio > disk_limit_oldest(forcibly_percent));
        clog_dir_set_failed(dir, false); /* files may be created in this folder again */
        state->size += ratio < 0 ? 0 : total;
        used += ratio < 0 ? 0 : total - usable;
        if (ratio >= 0 && (state->log_ratio < 0 || ratio < state->log_ratio)) {
            state->log_ratio = ratio;
            state->total = total;
            state->usable = usable;
        }
    }
    return used;
}

static bool has_one_disk(const struct store *s)
{
    struct fs_stat st;
    return clog_dirs(s->log)->count == 1 && s->fs->stat(s->fs, s->conf.storePathRootDir, &st) == 0 &&
           st.device == s->cleaner.member->disk->device;
}

/* One file may just be held by a reader. */
static bool is_futile(const struct store *s, int64_t unreleased)
{
    return unreleased > clog_segment_size(s->log) / 2 * 3;
}

/* Deleted bytes count as other files until they are released. So they stay unreleased if a snapshot keeps them, or if
 * another program takes all that is freed. Notes that in *state, and returns whether they may still be on their way. */
static bool follow_release(struct store *s, const struct disk_sums *sums, struct clean_state *state)
{
    struct shared_disk *d = lock_disk(s);
    int64_t left = state->other_bytes - d->other_bytes, waited_ms = clock_mono_ms() - d->unreleased_since;
    if (d->unreleased && sums->deletions == d->deletions) {
        /* The indexes of copies count as other files, too. */
        d->unreleased = left < d->unreleased / 4 ? 0 : min_i64(left, d->unreleased);
        if (d->unreleased == 0)
            d->pause_ms = 0;
    }
    if (d->unreleased && waited_ms >= RELEASE_MS && !is_futile(s, d->unreleased)) {
        d->unreleased = 0;
    } else if (d->unreleased && waited_ms >= d->pause_ms + FIRST_PAUSE_MS) {
        d->unreleased = 0;
        d->pause_ms = 2 * d->pause_ms + FIRST_PAUSE_MS;
    }
    state->unreleased = d->unreleased;
    state->is_futile = is_futile(s, d->unreleased);
    pthread_mutex_unlock(&d->lock);
    return waited_ms < RELEASE_MS;
}

/* A file that is being created, copied or released looks like another program's. If the room followed that, it would admit a
 * flood in one moment and refuse healthy topics in the next. So the last result stands as far as such files explain the rest. */
static int64_t settle_foreign(struct store *s, const struct disk_sums *sums, int64_t measured)
{
    struct shared_disk *d = lock_disk(s);
    int64_t in_transit = sums->creating + sums->copying + d->unreleased;
    if (clock_mono_ms() - d->progress_ms < CLOSING_MS) /* `unreleased` is unsure while several stores delete at once */
        in_transit += sums->stores * clog_segment_size(s->log);
    int64_t foreign = max_i64(min_i64(measured, max_i64(d->foreign, measured - in_transit)), 0);
    d->foreign = foreign;
    pthread_mutex_unlock(&d->lock);
    return foreign;
}

static void measure_once(struct store *s, const struct clean_rules *rules, struct clean_state *state)
{
    const struct store_keeper *k = s->cleaner.keeper;
    const struct disk_sums sums = sums_of(s);
    int64_t shares = s->conf.replicasPerDiskPartition;
    state->file_size = clog_segment_size(s->log);
    int64_t used = measure_log(s, rules->forcibly_percent, state);
    state->no_room = clean_disk_lacks_next_file(s);
    state->coming = sums.coming;
    state->is_exact = state->log_ratio >= 0 && has_one_disk(s);
    int64_t early = state->is_exact ? sums.early : 0;
    state->other_bytes = state->total - state->usable - sums.files - sums.copies - early;
    int64_t usable = state->usable;
    /* Space that is about to be released counts as free. Otherwise the next file would go for nothing. */
    int64_t soon_free = (follow_release(s, &sums, state) ? state->unreleased : 0) + sums.copying;
    if (state->is_exact && soon_free) {
        usable = min_i64(usable + soon_free, state->total);
        state->log_ratio = clean_ratio(state->total, usable);
        state->no_room &= !disk_fits_log_file(state->total, usable, state->file_size);
    }
    state->foreign = settle_foreign(s, &sums, used - sums.files - sums.copies - early);
    state->stored = sums.logs + sums.copies;
    state->stores = sums.stores;
    state->replica_is_full = sums.has_replica_room;
    state->is_tight = k && state->is_exact && usable < max_i64(2 * state->file_size, clean_headroom(rules, state));
    state->queue_ratio = state->is_exact ? state->log_ratio : clean_disk_ratio(s->fs, s->conf.storePathRootDir);
    int64_t own = clog_max(s->log) - clog_min(s->log) + (k ? k->bytes : 0);
    state->share = shares > 1 ? state->size / shares : 0;
    state->share_ratio = state->share ? (double)own / (double)state->share : 0;
}

/* Deletes the early copies of all stores on the disk. Returns whether there were any. */
static bool drop_early_copies(const struct store *s)
{
    struct shared_disk *d = s->cleaner.member->disk;
    bool any = false;
    pthread_mutex_lock(&d->judging); /* it keeps the members, and `lock` must not be held for so long */
    LIST_EACH(m, &d->members, struct disk_member, node) {
        const struct store_early *early = m->store->early;
        any |= early && early->bytes && early->drop(early->arg);
    }
    pthread_mutex_unlock(&d->judging);
    return any;
}

void clean_disk_measure(struct store *s, const struct clean_rules *rules, struct clean_state *state)
{
    measure_once(s, rules, state);
    if (sums_of(s).early == 0)
        return;
    bool is_filling = clean_disk_lacks_room(rules, state) || clean_soon_needed(rules, state) > 0;
    if ((is_filling || !store_early_may_stay(s)) && drop_early_copies(s))
        measure_once(s, rules, state);
}

int store_room_for_copy(struct store *s, int64_t size)
{
    int64_t total, usable;
    bool may_force = s->conf.cleanFileForciblyEnable;
    clean_disk_wake(s);
    if (s->fs->space(s->fs, s->conf.storePathRootDir, &total, &usable) || sums_of(s).closed_files < size)
        return -ENOSPC;
    if (usable > size && clean_ratio(total, usable - size) < disk_limit_refuses(s->conf.diskSpaceWarningLevelRatio))
        return 0;
    bool is_cleaned = may_force && clean_ratio(total, usable) > disk_limit_oldest(s->conf.diskSpaceCleanForciblyRatio);
    return is_cleaned ? -EBUSY : -ENOSPC;
}

/* ---- whose turn it is ---- */

/* Returns less than 0 if a goes first. */
static int64_t compare_offers(const struct room_offer *a, const struct room_offer *b)
{
    return a->source != b->source ? (int64_t)a->source - b->source : a->time - b->time;
}

static bool has_to_wait(const struct disk_member *own, struct disk_member *other, double ratio)
{
    int64_t now = clock_mono_ms(), order = compare_offers(&other->offer, &own->offer);
    bool goes_before = order ? order < 0 : other->lacks_since < own->lacks_since;
    if (other->offered_at >= own->lacks_since && !goes_before)
        return false;
    if (other->turn_ms == 0) {
        other->turn_ms = now;
        other->turn_ratio = ratio;
    }
    /* A store that waits for its broker, or copies a file, must not let the disk run full. */
    return now - other->turn_ms < TURN_MS && ratio < other->turn_ratio + TURN_GROWTH;
}

bool clean_disk_offer(struct store *s, const struct clean_state *state, const struct room_offer *offer)
{
    struct disk_member *own = s->cleaner.member;
    struct shared_disk *d = lock_disk(s);
    const struct room_offer next = offer ? *offer : (struct room_offer){ROOM_NONE};
    bool is_turn = offer != NULL, is_new = offer && own->lacks_since == 0;
    uint64_t before = own->offered_at;
    own->offered_at = ++d->offers;
    if (is_new || compare_offers(&own->offer, &next))
        own->changed_at = d->offers;
    own->offer = next;
    if (is_new || offer == NULL)
        own->lacks_since = is_new ? d->offers : 0;
    if (is_new)
        d->progress_ms = clock_mono_ms();
    LIST_EACH(m, &d->members, struct disk_member, node) {
        if (m == own)
            continue;
        if (own->changed_at > before || (m->lacks_since && m->changed_at > before))
            wake(m);
        if (offer && has_to_wait(own, m, state->log_ratio))
            is_turn = false;
    }
    if (is_new || !is_turn)
        own->turn_ms = 0;
    pthread_mutex_unlock(&d->lock);
    return is_turn;
}

bool clean_disk_begin_copy(struct store *s)
{
    int64_t total, usable, size = clog_segment_size(s->log), copying = 0;
    bool is_known = s->fs->space(s->fs, s->conf.storePathRootDir, &total, &usable) == 0;
    struct shared_disk *d = lock_disk(s);
    LIST_EACH(m, &d->members, struct disk_member, node)
        copying += m->is_copying ? clog_segment_size(m->store->log) : 0;
    bool may = copying == 0 || !is_known || usable >= copying + size / 2 * 3;
    s->cleaner.member->is_copying = may;
    pthread_mutex_unlock(&d->lock);
    return may;
}

void clean_disk_end_copy(struct store *s)
{
    struct shared_disk *d = lock_disk(s);
    s->cleaner.member->is_copying = false;
    pthread_mutex_unlock(&d->lock);
}

void clean_disk_freed(struct store *s, const struct clean_state *state, int64_t bytes)
{
    struct shared_disk *d = lock_disk(s);
    s->cleaner.member->turn_ms = 0;
    d->progress_ms = clock_mono_ms();
    d->deletions++;
    if (d->unreleased == 0)
        d->unreleased_since = d->progress_ms;
    d->other_bytes = state->other_bytes - state->unreleased;
    d->unreleased += state->is_exact ? bytes : 0;
    pthread_mutex_unlock(&d->lock);
}

bool clean_disk_makes_room(struct store *s)
{
    struct shared_disk *d = lock_disk(s);
    bool any = false;
    LIST_EACH(m, &d->members, struct disk_member, node)
        any |= m->offer.source != ROOM_NONE || m->offered_at < s->cleaner.member->lacks_since;
    any &= clock_mono_ms() - d->progress_ms < TURN_MS;
    pthread_mutex_unlock(&d->lock);
    return any;
}
