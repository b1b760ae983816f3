/* The thread of tiered storage, and its start and end. */
#include "tier/tier_int.h"

#include "base/log.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"
#include "store/age_clock.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "tier/pieces.h"
#include "tier/retained_int.h"
#include "tier/snapshots.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

enum {
    /* Time between comparisons with the names in the bucket, to find parts saved by another broker of the group. */
    LOOK_EVERY_MS = 60000,
    LIGHT_EVERY_MS = 10000,
    EXPIRE_EVERY_MS = 600000,
    STEP_MS = 1000,
    PAUSE_MS = 1000, /* pause after a failure; doubled each time, up to PAUSE_MAX_MS */
    PAUSE_MAX_MS = 30000,
    ENDS_MAX = 1 << 30,
    NICE = 10,
};

void tier_step_back(void)
{
    static _Thread_local bool done;
    if (!done)
        (void)setpriority(PRIO_PROCESS, 0, NICE); /* applies only to the calling thread */
    done = true;
}

void tier_name(const struct tier *t, const char *folder, const char *name, char out[FS_PATH_SIZE])
{
    (void)fs_path(out, "%s/%s/%s", t->prefix, folder, name);
}

void tier_refresh(struct tier *t)
{
    int64_t now;
    catalogue_refresh(t->catalogue, store_age_now(t->store, &now) ? min_i64(t->aged_ms, now) : 0);
}

void tier_age_by_marks(struct tier *t)
{
    int64_t now;
    t->aged_ms = store_age_now(t->store, &now) ? now : 0;
    tier_refresh(t);
}

void tier_age(struct tier *t)
{
    (void)read_marks_update(t);
    tier_age_by_marks(t);
}

void tier_set_knows_all(struct tier *t, bool knows)
{
    pthread_mutex_lock(&t->lock);
    knows = knows && !atomic_load(&t->incomplete);
    atomic_store(&t->knows_all, knows);
    if (t->store)
        store_set_older_unknown(t->store, !knows || t->replica_unlisted);
    pthread_mutex_unlock(&t->lock);
}

void tier_set_incomplete(struct tier *t, bool incomplete)
{
    atomic_store(&t->incomplete, incomplete);
    if (incomplete)
        tier_set_knows_all(t, false);
}

bool tier_save_deleted(struct tier *t)
{
    if (store_last_deletion(t->store) >= store_confirmed(t->store))
        return false;
    catalogue_save_deleted(t->catalogue);
    return true;
}

void tier_count(struct tier *t, bool put, int64_t bytes, const struct err *failed)
{
    pthread_mutex_lock(&t->lock);
    struct tier_stats *s = &t->stats;
    *(put ? &s->put_bytes : &s->got_bytes) += bytes;
    if (failed == NULL && (put || !t->put_fails)) {
        s->failing_since = 0;
        t->put_fails = false;
    } else if (failed) {
        t->put_fails = put;
        *(put ? &s->put_failed : &s->get_failed) += 1;
        if (s->failing_since == 0)
            s->failing_since = clock_wall_ms();
        snprintf(s->problem, sizeof s->problem, "%s", failed->text);
    }
    pthread_mutex_unlock(&t->lock);
}

void tier_stats(struct tier *t, struct tier_stats *out)
{
    pthread_mutex_lock(&t->lock);
    *out = t->stats;
    if (out->failing_since == 0 && t->lacks_since) {
        out->failing_since = t->lacks_since;
        snprintf(out->problem, sizeof out->problem, "%.479s", t->lacks.text);
    }
    pthread_mutex_unlock(&t->lock);
    out->parts = (int64_t)catalogue_count(t->catalogue);
    out->saved_end = catalogue_end(t->catalogue);
    struct store_stats st;
    store_stats(t->store, &st);
    /* A restore does not offer a message whose topic is not in the saved tables. */
    int64_t tables = t->tables_saved_end, whole = tables < out->saved_end ? tables : out->saved_end;
    int64_t from = whole > st.log_min ? whole : st.log_min;
    out->behind = st.log_max > from ? st.log_max - from : 0;
}

/* ---- the thread that saves the log ---- */

static void note_failure(struct tier *t, const struct err *err)
{
    if (atomic_load(&t->given_up))
        return;
    tier_count(t, true, 0, err);
    LOG_LIMITED(LOG_ERROR, "tier", "cannot save messages: %s; trying again, and keeping them on this disk", err->text);
}

/* Gives an empty log a record. Only parts show whose tables the bucket has: without one, another broker with the same
 * names would overwrite them. */
static void begin_log(struct tier *t)
{
    struct err err;
    if (store_log_end(t->store) == 0 && store_delete_nothing(t->store, &err))
        LOG_LIMITED(LOG_WARN, "tier", "cannot write the first record, which a restore needs: %s; trying again",
                    err.text);
}

int tier_save(struct tier *t, struct err *err)
{
    struct err why;
    begin_log(t);
    int failed = tier_read_tables(t, &why), r = tier_save_log(t, err);
    if (r < 0 || (failed == 0 && tier_save_tables(t, &why) == 0))
        return r;
    if (r == 0) {
        *err = why;
        return -1;
    }
    note_failure(t, &why); /* the log is behind, and must not wait for the tables */
    return r;
}

static void tell_failure(const struct tier *t, const char *what, const struct err *err)
{
    if (!atomic_load(&t->given_up))
        LOG_LIMITED(LOG_ERROR, "tier", "cannot %s: %s; trying again later", what, err->text);
}

/* Begins a round of retention. Snapshots come first, since they let parts expire. */
static void begin_round(struct tier *t, bool is_master)
{
    struct err err;
    t->purging = atomic_exchange(&t->purges, false);
    if (is_master ? snapshots_save(t, &err) : snapshots_list(t, &err))
        tell_failure(t, "save the keys of compaction topics", &err);
    if (is_master && tier_expire_tables(t, &err))
        tell_failure(t, "delete former tables", &err);
    tier_age(t);
    t->expire_from = -1;
}

/* Applies retention to one part. An error does not stop the saving. Returns true if there is more to do. */
static bool expire(struct tier *t, int64_t now, bool is_master)
{
    struct err err;
    if (t->expire_from == 0 && t->expired_ms && now - t->expired_ms < EXPIRE_EVERY_MS && !atomic_load(&t->purges))
        return false;
    if (t->expire_from == 0)
        begin_round(t, is_master);
    int r = is_master ? tier_expire(t, &err) : 0;
    if (r < 0)
        tell_failure(t, "delete expired messages from tiered storage", &err);
    if (r == 0) {
        if (is_master)
            tier_grace_end_round(t);
        t->expired_ms = now;
        t->expire_from = 0;
    }
    return r > 0;
}

/* Removes what this broker or an earlier master has left of objects that it could not finish. */
static void tidy(struct tier *t)
{
    struct err err;
    t->tidied = true;
    if (bucket_tidy(t->bucket, t->prefix, &err) && !atomic_load(&t->given_up))
        LOG(LOG_WARN, "tier",
            "cannot look for unfinished uploads, which cost money and no list shows: %s. Let the bucket remove them after "
            "some days, or the account list and cancel them",
            err.text);
}

static int step(struct tier *t, struct err *err)
{
    int64_t now = clock_mono_ms();
    bool is_master = t->host.is_master(t->host.arg);
    if (is_master && !t->was_master) { /* the previous master may have saved more than this broker knows */
        t->looked_ms = 0;
        t->knows_deleted = t->tidied = t->tables_compared = false;
        buf_free(&t->tables);
        t->tables_saved_end = catalogue_end(t->catalogue);
    } else if (!is_master) {
        t->tables_saved_end = INT64_MAX;
    }
    t->was_master = is_master;
    if (t->conf.store->enableLmq && clock_due(now, &t->light_ms, LIGHT_EVERY_MS)) {
        (void)read_marks_update(t);
        t->light_from = read_marks_light_from(t);
    }
    (void)tier_save_deleted(t);
    if (!t->knows_deleted && tier_learn_deleted(t, err))
        return -1;
    t->knows_deleted = true;
    /* Compare the names in the bucket sooner if something was saved: only after that may the saved log be deleted. */
    int64_t every = t->saved_ms >= t->looked_ms || !atomic_load(&t->knows_all) ? *t->conf.save_every_ms : LOOK_EVERY_MS;
    if (t->looked_ms == 0 || now - t->looked_ms >= every) {
        if (tier_look(t, err))
            return -1;
        if (!is_master) /* the slave may have new queues: tell the store where they begin in tiered storage */
            tier_refresh(t);
    }
    catalogue_write(t->catalogue);
    struct err why;
    if (is_master && snapshots_import(t, &why))
        note_failure(t, &why);
    if (is_master && !t->tidied)
        tidy(t);
    int r = is_master ? tier_save(t, err) : 0;
    if (r == 0 && atomic_load(&t->adopts))
        r = tier_adopt_retained(t, is_master, err);
    return expire(t, now, is_master) && r == 0 ? 1 : r;
}

static int64_t run_steps(void *arg)
{
    struct tier *t = arg;
    struct err err;
    tier_step_back();
    int r = step(t, &err);
    if (r >= 0) {
        if (t->pause_ms)
            tier_count(t, true, 0, NULL);
        t->pause_ms = 0;
        return r ? 0 : STEP_MS;
    }
    t->pause_ms = t->pause_ms == 0 ? PAUSE_MS : t->pause_ms < PAUSE_MAX_MS ? t->pause_ms * 2 : PAUSE_MAX_MS;
    note_failure(t, &err);
    return t->pause_ms;
}

/* ---- creating, attaching and closing ---- */

static int64_t keep_ms(void *arg, struct str topic)
{
    const struct tier *t = arg;
    return t->host.keep_ms(t->host.arg, topic);
}

static int64_t needed_from(void *arg, struct str topic, int32_t id)
{
    struct tier *t = arg;
    bool compacted = t->host.is_compacted && t->host.is_compacted(t->host.arg, topic);
    return compacted ? snapshots_end(t->snapshots, topic, id) : read_marks_kept_from(t, topic, id);
}

static int64_t oldest_other(void *arg)
{
    const struct tier *t = arg;
    /* Parts of any age may still come, from another replica or from the folder of retained messages. */
    return t->retained || atomic_load(&t->adopts) ? 0 : snapshots_oldest(t->snapshots);
}

static void begins(void *arg, struct str topic, int32_t id, int64_t offset)
{
    const struct tier *t = arg;
    struct cq *q = t->store ? store_queue(t->store, topic, id, false) : NULL;
    /* While older messages are read from a replica, it tells when they have expired. */
    if (q && !(t->retained && atomic_load(&t->retained->replica) && offset > cq_older_min(q)))
        store_set_older_min(q, offset);
}

static struct bucket *open_bucket(const struct tier *t, struct err *err)
{
    const struct tier_conf *c = &t->conf;
    const struct bucket_s3 s3 = {c->endpoint,   c->bucket,        c->region, c->access_key,
                                 c->secret_key, c->session_token, c->role,   c->role_endpoint,
                                 &t->given_up,  c->sts_endpoint,  c->proxy};
    if (c->endpoint)
        return bucket_s3(&s3, err);
    if (c->folder)
        return bucket_folder(t->fs, c->folder, err);
    err_set(err, EINVAL,
            "tieredStoreEnable needs tieredStoreFilePath, or objectStoreEndpoint with its bucket and keys");
    return NULL;
}

int tier_load_ends(struct tier *t, struct err *err)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    int r = fs_path(path, "%s/" TIER_ENDS, t->dir);
    if (r || (r = fs_load(t->fs, path, ENDS_MAX, &text, &n)))
        return r == -ENOENT ? 0 : err_sys(err, -r, "cannot read %s/" TIER_ENDS, t->dir);
    buf_free(&t->ends);
    t->ends = (struct buf){.data = (uint8_t *)text, .len = n, .cap = n};
    return 0;
}

static int load(struct tier *t, struct err *err)
{
    int lacks = catalogue_load(t->catalogue, err);
    atomic_store(&t->knows_all, lacks == 0);
    tier_grace_load(t);
    return lacks < 0 ? -1 : tier_load_ends(t, err);
}

struct tier *tier_make(const struct tier_conf *conf, const struct tier_host *host, const struct fs *fs,
                       struct retained *retained, struct err *err)
{
    struct tier *t = calloc(1, sizeof *t);
    const char *root = conf->store->storePathRootDir;
    if (t == NULL)
        return err_set(err, ENOMEM, "out of memory") ? NULL : t;
    *t = (struct tier){.conf = *conf, .host = *host, .fs = fs, .retained = retained, .safe_end = -1, .save_again = -1};
    t->tables_saved_end = INT64_MAX;
    t->older = tier_hook(t);
    t->light_from = conf->store->enableLmq ? 0 : INT64_MAX;
    pthread_mutex_init(&t->lock, NULL);
    pthread_mutex_init(&t->read.lock, NULL);
    repeater_init(&t->thread);
    const struct catalogue_rules rules = {t,
                                          keep_ms,
                                          needed_from,
                                          oldest_other,
                                          begins,
                                          retained ? retained_purged_below : NULL,
                                          retained ? light_load : NULL};
    bool ok = (retained ? asprintf(&t->prefix, RETAINED_FOLDER)
                        : asprintf(&t->prefix, "%s/%s", conf->cluster, conf->broker)) > 0 &&
              asprintf(&t->dir, "%s/%s", root, retained ? RETAINED_FOLDER : "tier") > 0 &&
              asprintf(&t->config, "%s/config", root) > 0;
    t->catalogue = ok ? catalogue_new(fs, t->dir, &rules) : NULL;
    t->pieces = pieces_new(t, conf->memory);
    t->snapshots = snapshots_new();
    if (t->catalogue == NULL || t->pieces == NULL || t->snapshots == NULL)
        err_set(err, ENOMEM, "out of memory for tiered storage");
    else if ((t->bucket = open_bucket(t, err)) != NULL)
        return t;
    tier_free(t);
    return NULL;
}

struct tier *tier_new(const struct tier_conf *conf, const struct tier_host *host, const struct fs *fs, struct err *err)
{
    struct tier *t = tier_make(conf, host, fs, NULL, err);
    if (t == NULL || load(t, err) == 0)
        return t;
    tier_free(t);
    return NULL;
}

static void begin_queue(struct tier *t, struct str topic, int32_t id, int64_t end)
{
    struct cq *q = store_borrow_queue(t->store, topic, id);
    if (q)
        store_queue_begins(t->store, q, end);
}

/* Sets the first offsets of queues from the file TIER_ENDS. It includes queues whose last messages were lost with the
 * disk or have expired: consumers must not skip new messages there. */
static void begin_by_file(struct tier *t)
{
    struct str rest = buf_str(&t->ends), line, offset, id;
    while (str_split(&rest, '\n', &line)) {
        int64_t end;
        int32_t number;
        if (str_split(&line, ' ', &offset) && str_split(&line, ' ', &id) && str_to_i64(offset, &end) &&
            str_to_i32(id, &number) && line.len)
            begin_queue(t, line, number, end);
    }
}

struct queue_beginning {
    struct tier *t;
    struct str topic;
};

static void begin_queue_of(void *arg, struct str topic, int32_t id, int64_t end)
{
    const struct queue_beginning *b = arg;
    struct str parent, name;
    if (str_is_null(b->topic) || str_eq(msg_lite_parse(topic, &parent, &name) ? parent : topic, b->topic))
        begin_queue(b->t, topic, id, end);
}

void tier_begin_queues(struct tier *t, struct str topic)
{
    catalogue_ends(t->catalogue, store_log_begin(t->store), begin_queue_of, &(struct queue_beginning){t, topic});
    tier_refresh(t);
    atomic_store(&t->snapshots_are_old, true);
    if (t->host.is_master(t->host.arg))
        snapshots_await(t);
}

void tier_promote(struct tier *t)
{
    pthread_mutex_lock(&t->lock);
    t->promotions++;
    t->safe_end = -1; /* the parts may have more messages than this broker's log */
    pthread_mutex_unlock(&t->lock);
    tier_find_retained(t);
    tier_begin_queues(t, STR_NULL);
}

void tier_rebuilt(struct tier *t)
{
    begin_by_file(t);
    tier_promote(t);
}

static void repeat_revocation(void *arg, const struct store_deletion *d)
{
    catalogue_forget(((struct tier *)arg)->catalogue, d->name, -d->time);
}

void tier_repeat_revocations(struct tier *t)
{
    store_each_topic_deletion(t->store, true, repeat_revocation, t);
}

void tier_repeat_deletions(struct tier *t)
{
    tier_repeat_revocations(t);
    /* Not only the last one of a name: the one before it counts again when that is taken back. */
    store_each_topic_deletion(t->store, false, t->older.forget, t);
}

void tier_attach(struct tier *t, struct store *s)
{
    t->store = s;
    /* The log is deleted only as far as it is saved, so parts that end before it are not all there are. */
    int64_t log_min = store_log_begin(s);
    tier_set_knows_all(t, atomic_load(&t->knows_all) && (log_min == 0 || catalogue_end(t->catalogue) >= log_min));
    tier_repeat_deletions(t);
    if (!store_rebuilding(s)) /* while queues are rebuilt, they only seem to be empty */
        tier_rebuilt(t);
    tier_age_by_marks(t);
    store_set_tier_hook(s, &t->older);
}

int tier_start(struct tier *t, struct err *err)
{
    if (t->host.is_master(t->host.arg) && !store_rebuilding(t->store))
        snapshots_await(t);
    return pieces_start(t->pieces, err) ? -1 : repeater_start(&t->thread, "tier-save", run_steps, t, err);
}

void tier_purge(struct tier *t)
{
    atomic_store(&t->purges, true);
    repeater_wake(&t->thread);
}

void tier_stop(struct tier *t)
{
    atomic_store(&t->given_up, true);
    repeater_stop(&t->thread);
}

void tier_close(struct tier *t)
{
    if (t->store)
        (void)tier_save_deleted(t);
    pieces_close(t->pieces);
}

void tier_free(struct tier *t)
{
    if (t == NULL)
        return;
    repeater_free(&t->thread);
    pieces_free(t->pieces);
    catalogue_free(t->catalogue);
    snapshots_free(t->snapshots);
    map_free(&t->unused, free);
    buf_free(&t->ends);
    buf_free(&t->tables);
    bucket_free(t->bucket);
    map_free(&t->read.marks, free);
    pthread_mutex_destroy(&t->lock);
    pthread_mutex_destroy(&t->read.lock);
    free(t->prefix);
    free(t->dir);
    free(t->config);
    free(t);
}
