/* Appends the records of deletions, and applies them while the store runs. */
#include "store/deletion_int.h"

#include <assert.h>
#include <errno.h>

#include "base/log.h"
#include "os/thread.h"
#include "store/undelete.h"

enum {
    /* Names in one record. Their queues are emptied under the append lock, for which event loops wait. */
    NAMES_MAX = 32,
};

/* ---- applying ---- */

void deletion_remove_copies(struct store *s, const struct store_deletion *d)
{
    if (s->compaction && !msg_is_lmq(d->name))
        compaction_delete_topic(s->compaction, d->name, d->offset);
    if (s->older)
        s->older->forget(s->older->arg, d);
}

static void tell(struct store *s, const struct store_deletion *d)
{
    if (s->events.deleted)
        s->events.deleted(s->events.arg, d);
}

struct emptying {
    struct store *s;
    const struct store_deletion *d;
};

static void empty_older(void *arg, struct cq *q)
{
    cq_delete_before(q, ((const struct emptying *)arg)->d->offset);
}

static void empty_lite_topic(void *arg, struct cq *q)
{
    const struct emptying *e = arg;
    struct str parent, name;
    if (msg_lite_parse(cq_topic(q), &parent, &name) && str_eq(parent, e->d->name) && cq_delete_before(q, e->d->offset))
        tell(e->s, &(struct store_deletion){DELETION_TOPIC, cq_topic(q), e->d->offset, e->d->time});
}

/* Call with `changing` held. emptied: the topic's own queues were emptied when the record was appended. */
static void apply(struct store *s, const struct store_deletion *d, bool logged, bool emptied)
{
    assert(mutex_is_locked(&s->deletions->changing)); /* deletions are applied in the order of the log */
    struct emptying e = {s, d};
    if (!deletions_note(s->deletions, d, logged, true)) {
        store_die(s, "no memory for the table of deletions", ENOMEM); /* the next start applies the record */
        return;
    }
    if (d->kind == DELETION_TOPIC || d->kind == DELETION_LITE_PARENT) {
        deletion_remove_copies(s, d);
        if (!emptied)
            store_each_queue_of(s, d->name, empty_older, &e);
    }
    s->deletions->revocations += d->kind == DELETION_REVOKED;
    if (d->kind == DELETION_REVOKED && s->older)
        s->older->forget(s->older->arg, d);
    if (d->kind == DELETION_LITE_PARENT)
        cq_set_each_ever(s->queues, empty_lite_topic, &e);
    tell(s, d);
}

static void apply_record(struct store *s, const struct msg_view *v, bool emptied)
{
    struct store_deletion d;
    struct str rest;
    if (!deletion_record_begin(v, &d, &rest))
        return;
    while (deletion_record_next(&d, &rest))
        apply(s, &d, d.offset == v->m.physical_offset, emptied);
    s->deletions->last_time = d.time;
    s->deletions->last = v->m.physical_offset;
    s->deletions->dirty = true;
}

void deletions_take(struct store *s, const struct msg_view *v)
{
    pthread_mutex_lock(&s->deletions->changing);
    apply_record(s, v, false);
    pthread_mutex_unlock(&s->deletions->changing);
}

static void note_newer(void *arg, struct cq *q)
{
    int64_t *end = arg;
    if (cq_next(q) > 0 && cq_last_end(q) > *end)
        *end = cq_last_end(q);
}

bool store_topic_has_newer(struct store *s, struct str topic, int64_t offset)
{
    int64_t end = offset;
    store_each_queue_of(s, topic, note_newer, &end);
    return end > offset;
}

static void note_held(void *any, struct cq *q)
{
    *(bool *)any |= cq_next(q) > cq_stored_min(q);
}

bool store_topic_holds_messages(struct store *s, struct str topic)
{
    char path[FS_PATH_SIZE];
    bool any = false;
    store_each_queue_of(s, topic, note_held, &any);
    /* The queues know of their compaction logs only while the table has the topic. */
    return any || fs_path(path, "%s/compaction/compactionLog/%.*s", s->conf.storePathRootDir, STR_ARG(topic)) ||
           fs_exists(s->fs, path);
}

void store_wait_for_deletions(struct store *s, int64_t offset)
{
    for (int64_t from; (from = atomic_load(&s->deletions->taking)) > 0 && from <= offset;)
        thread_sleep_ms(1);
}

void store_pause_deletions(struct store *s)
{
    pthread_mutex_lock(&s->deletions->changing);
}

void store_resume_deletions(struct store *s)
{
    pthread_mutex_unlock(&s->deletions->changing);
}

void store_follow_deletion(struct store *s, enum deletion_kind kind, struct str topic, int64_t offset)
{
    /* A record in front of the offset may be this very deletion. Noted twice, it would outlast its revocation. */
    store_wait_for_deletions(s, offset);
    pthread_mutex_lock(&s->deletions->changing);
    bool repeats =
        store_deleted_at(s, topic) >= 0 && !store_topic_has_newer(s, topic, 0) && !store_topic_holds_messages(s, topic);
    if (store_topic_ok(topic) && !repeats && !store_topic_has_newer(s, topic, offset))
        apply(s, &(struct store_deletion){kind, topic, offset, store_last_time(s)}, false, false);
    pthread_mutex_unlock(&s->deletions->changing);
}

/* ---- deletions in front of a replica's log ---- */

void store_follow_revocation(struct store *s, const struct store_deletion *d, bool deleted_again)
{
    struct deletions *t = s->deletions;
    pthread_mutex_lock(&t->changing);
    deletions_revoke_unseen(t, d);
    t->revocations++;
    pthread_mutex_unlock(&t->changing);
    (void)deletions_save(s); /* no record would repeat it after a crash */
    pthread_mutex_lock(&t->changing);
    if (!deleted_again && store_deleted_at(s, d->name) < d->offset)
        tell(s, &(struct store_deletion){DELETION_REVOKED, d->name, d->offset, d->time});
    pthread_mutex_unlock(&t->changing);
}

bool store_find_deletion(struct store *s, struct store_deletion *d, int64_t *known_to)
{
    struct deletions *t = s->deletions;
    *known_to = clog_max(s->log);
    store_wait_for_deletions(s, *known_to);
    pthread_mutex_lock(&t->changing);
    pthread_rwlock_rdlock(&t->lock);
    const struct deletion_entry *e = map_get(&t->topics, d->name);
    while (e && e->offset != d->offset)
        e = e->earlier;
    bool found = e && e->logged && e->revoked_at < 0;
    if (found)
        *d = (struct store_deletion){e->kind, d->name, e->offset, e->time};
    pthread_rwlock_unlock(&t->lock);
    pthread_mutex_unlock(&t->changing);
    return found;
}

bool store_may_adopt_deletion(struct store *s, const struct store_deletion *d, int64_t known_to)
{
    struct deletions *t = s->deletions;
    int64_t log_min = clog_min(s->log);
    if (!store_topic_ok(d->name) || d->offset < 0 || d->offset >= log_min || known_to < log_min)
        return false;
    pthread_rwlock_rdlock(&t->lock);
    /* An entry without a record may be this very deletion, at another offset. */
    const struct deletion_entry *e = map_get(&t->topics, d->name);
    while (e && e->logged && e->offset != d->offset)
        e = e->earlier;
    /* A revocation that the other replica had not seen may be of this deletion, and will not come again. */
    bool may = e == NULL && t->last_revocation < known_to;
    pthread_rwlock_unlock(&t->lock);
    return may;
}

bool store_adopt_deletion(struct store *s, const struct store_deletion *d, int64_t known_to)
{
    struct deletions *t = s->deletions;
    pthread_mutex_lock(&t->changing);
    bool adopted = store_may_adopt_deletion(s, d, known_to) && deletions_note(t, d, true, true);
    if (adopted && s->older)
        s->older->forget(s->older->arg, d);
    if (adopted && t->last < d->offset) { /* or each start after a crash would doubt the offsets of a new incarnation */
        t->last_time = d->time;
        t->last = d->offset;
    }
    pthread_mutex_unlock(&t->changing);
    return adopted;
}

/* ---- appending ---- */

struct record {
    struct store *s;
    enum deletion_kind kind;
    const struct str *names;
    size_t n;
    const struct cq *idle; /* if set: the record is appended only while this queue ends at idle_end */
    int64_t idle_end;
    int64_t past; /* if set: the log offset of the deletion, behind which queues may have messages */
};

static bool is_wanted(void *arg)
{
    const struct record *r = arg;
    return r->idle == NULL || cq_next(r->idle) == r->idle_end;
}

static void empty_held(void *arg, struct cq *q)
{
    cq_delete_held(q);
    assert(cq_end(q) == 0); /* replicas give the next message this offset too */
}

/* Runs under the append lock, so that the next message of these topics gets queue offset 0. */
static void empty_queues(void *arg)
{
    const struct record *r = arg;
    assert(mutex_is_locked(&r->s->append.lock));
    if (r->past || (r->kind != DELETION_TOPIC && r->kind != DELETION_LITE_PARENT))
        return;
    for (size_t i = 0; i < r->n; i++)
        store_each_queue_of(r->s, r->names[i], empty_held, NULL);
}

static int append_record(struct record *r, struct err *err)
{
    static const struct msg_host none = {.addr_len = 4};
    struct store *s = r->s;
    struct buf body = {0};
    struct put_result put;
    assert(mutex_is_locked(&s->deletions->changing));
    deletion_body(&body, r->kind, r->past, r->names, r->n);
    struct store_msg m = {
        .m = {.topic = STR_LIT(STORE_DELETIONS_TOPIC),
              .body = buf_str(&body),
              .properties = STR_LIT(""),
              .born_time = s->fs->now_ms(s->fs),
              .born_host = none,
              .store_host = none},
        .queue = store_queue(s, STR_LIT(STORE_DELETIONS_TOPIC), 0, true),
        .accepted = true, /* whatever maxMessageSize is */
    };
    enum put_status status = PUT_UNKNOWN_ERROR;
    if (buf_ok(&body) && m.queue) {
        cq_set_hold(s->queues);
        cq_set_hold(s->batches);
        status = store_put_deletion(s, &m, &(struct deletion_steps){is_wanted, empty_queues, r}, &put);
        cq_set_release(s->batches);
        cq_set_release(s->queues);
    }
    if (status == PUT_OK) {
        m.m.physical_offset = put.end_offset - put.bytes;
        m.m.store_time = put.store_time;
        apply_record(s, &(struct msg_view){.m = m.m}, r->past == 0);
    }
    buf_free(&body);
    if (status == PUT_OK)
        return 0;
    if (status == PUT_OTHER_END)
        return err_set(err, EBUSY, "it has got a new message");
    const char *why = store_not_writable(s);
    return err_set(err, EAGAIN, "the deletion cannot be written to the commit log: %s",
                   why                             ? why
                   : status == PUT_PAGE_CACHE_BUSY ? "the disk is too slow"
                                                   : "there is no memory or no room for it");
}

int store_delete(struct store *s, enum deletion_kind kind, const struct str *names, size_t n, struct err *err)
{
    int r = 0;
    pthread_mutex_lock(&s->deletions->changing);
    for (size_t i = 0; r == 0 && i < n; i += NAMES_MAX)
        r = append_record(&(struct record){s, kind, names + i, n - i < NAMES_MAX ? n - i : NAMES_MAX}, err);
    pthread_mutex_unlock(&s->deletions->changing);
    return r;
}

int store_delete_nothing(struct store *s, struct err *err)
{
    pthread_mutex_lock(&s->deletions->changing);
    int r = append_record(&(struct record){s, DELETION_GROUP}, err);
    pthread_mutex_unlock(&s->deletions->changing);
    return r;
}

bool store_delete_topic(struct store *s, struct str topic)
{
    struct err err;
    if (store_delete(s, DELETION_TOPIC, &topic, 1, &err) == 0)
        return true;
    LOG_LIMITED(LOG_WARN, "store", "topic %.*s keeps its messages: %s", STR_ARG(topic), err.text);
    return false;
}

int store_record_past_deletion(struct store *s, enum deletion_kind kind, struct str topic, int64_t offset,
                               struct err *err)
{
    pthread_mutex_lock(&s->deletions->changing);
    int r = append_record(&(struct record){s, kind, &topic, 1, .past = offset}, err);
    pthread_mutex_unlock(&s->deletions->changing);
    return r;
}

bool store_delete_if_idle(struct store *s, const struct cq *q, int64_t end)
{
    const struct str topic = cq_topic(q);
    struct err err;
    pthread_mutex_lock(&s->deletions->changing);
    int r = append_record(&(struct record){s, DELETION_TOPIC, &topic, 1, q, end}, &err);
    pthread_mutex_unlock(&s->deletions->changing);
    return r == 0;
}

static int append_revocation(struct store *s, struct str topic, struct err *err)
{
    bool was_returning = deletions_is_returning(s->deletions, topic);
    if (!deletions_set_returning(s->deletions, topic, true))
        return err_set(err, ENOMEM, "out of memory for topic %.*s", STR_ARG(topic));
    int r = append_record(&(struct record){s, DELETION_REVOKED, &topic, 1}, err);
    if (r && !was_returning)
        deletions_set_returning(s->deletions, topic, false);
    return r;
}

int store_revoke_deletion(struct store *s, struct str topic, struct err *err)
{
    pthread_mutex_lock(&s->deletions->changing);
    int64_t at = store_deleted_at(s, topic);
    int r = at < 0 ? err_set(err, ENOENT, "no deletion of topic %.*s is known", STR_ARG(topic))
            : store_topic_has_newer(s, topic, at)
                ? err_set(err, EEXIST, "topic %.*s has had messages since it was deleted", STR_ARG(topic))
                : append_revocation(s, topic, err);
    pthread_mutex_unlock(&s->deletions->changing);
    return r;
}

/* ---- saving ---- */

int deletions_path(const struct store *s, char path[FS_PATH_SIZE])
{
    return fs_path(path, "%s/config/deletions", s->conf.storePathRootDir);
}

/* Returns whether no message is left in front of a deletion. Tiered storage and the trash may have some, but not of light message
 * queues. */
static bool is_over(void *arg, struct str name, struct deletion_entry *e)
{
    struct store *s = arg;
    int64_t now;
    return e->offset < s->deletions->pruned_at && e->revoked_at < s->deletions->pruned_at &&
           (msg_is_lmq(name) ||
            (s->older == NULL && store_age_now(s, &now) && now - e->time >= store_trash(s).grace_ms));
}

/* Makes it durable that compaction logs were removed: the next start does not repeat what the file has. */
static int sync_removals(struct store *s)
{
    static const char *const folders[] = {"compactionLog", "compactionCq"};
    char path[FS_PATH_SIZE];
    int r = s->compaction ? compaction_save_removals(s->compaction) : 0;
    for (size_t i = 0; s->compaction && (r == 0 || r == -ENOENT) && i < sizeof folders / sizeof folders[0]; i++)
        if ((r = fs_path(path, "%s/compaction/%s", s->conf.storePathRootDir, folders[i])) == 0)
            r = s->fs->sync_dir(s->fs, path);
    return r == -ENOENT ? 0 : r;
}

static int write_file(struct store *s, const struct buf *data)
{
    char path[FS_PATH_SIZE];
    int r = buf_ok(data) ? sync_removals(s) : -ENOMEM;
    if (r == 0 && (r = fs_path(path, "%s/config", s->conf.storePathRootDir)) == 0)
        r = fs_mkdirs(s->fs, path);
    if (r == 0)
        r = deletions_path(s, path);
    return r ? r : fs_replace(s->fs, path, data->data, data->len);
}

static bool save(struct store *s)
{
    struct deletions *t = s->deletions;
    struct buf data = {0};
    if (t->newest < 0 || (!t->dirty && t->pruned_at == clog_min(s->log)))
        return true;
    pthread_mutex_lock(&t->changing);
    if (t->pruned_at != clog_min(s->log)) {
        t->pruned_at = clog_min(s->log);
        deletions_drop_if(t, is_over, s);
    }
    bool dirty = atomic_exchange(&t->dirty, false);
    int64_t last = t->last;
    if (dirty)
        deletions_encode(t, &data);
    pthread_mutex_unlock(&t->changing);
    if (!dirty)
        return true;
    bool durable =
        clog_flushed(s->log) > last || (!(s->running && store_stopping(s)) && store_wait_flushed(s, last + 1));
    int r = durable ? write_file(s, &data) : 0;
    buf_free(&data);
    if (r)
        LOG_LIMITED(LOG_ERROR, "store", "cannot write config/deletions in %s: %s; trying again",
                    s->conf.storePathRootDir, strerror(-r));
    if (r || !durable)
        t->dirty = true;
    /* On a full disk it matters more that files are removed. The records are durable, and the next start reads them. */
    return durable;
}

bool deletions_save(struct store *s)
{
    pthread_mutex_lock(&s->deletions->saving);
    bool saved = save(s);
    pthread_mutex_unlock(&s->deletions->saving);
    return saved;
}
