/* Saving and loading consumer offsets: consumerOffset.json and the journal of changes that the file does not have
 * yet. */
#include "broker/offset/consumer_offset_int.h"

#include "base/log.h"
#include "broker/saved/saved_file.h"
#include "broker/saved/saved_journal.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"
#include "os/fs.h"
#include "store/store.h"
#include <errno.h>
#include <stdlib.h>

/* Changes written to the journal, and places of the order of changes looked at, while a shard is locked. */
enum { SAVE_STEP = 64, SAVE_LOOKS = 4096 };
/* A file of more than SMALL_BYTES is written at most once in WHOLE_MS. */
enum { SMALL_BYTES = 16 * 1024, WHOLE_MS = 4000 };

struct data_version offset_version(struct offset_manager *m)
{
    pthread_mutex_lock(&m->version_lock);
    struct data_version v = m->version;
    pthread_mutex_unlock(&m->version_lock);
    return v;
}

/* Writes the offset of a group that consumes light message queues: a single number per topic, as in Java's file. */
static void write_lmq_entry(struct jw *w, const struct offset_entry *e)
{
    jw_key(w, e->key);
    jw_i64(w, e->queues[0].committed);
}

void offset_write_queues(struct jw *w, const struct offset_entry *e)
{
    jw_begin_object(w);
    for (size_t i = 0; i < e->count; i++) {
        if (e->queues[i].committed == NONE)
            continue;
        jw_key_i64(w, e->queues[i].queue_id, false);
        jw_i64(w, e->queues[i].committed);
    }
    jw_end_object(w);
}

static void write_entry(struct jw *w, const struct offset_entry *e)
{
    jw_key(w, e->key);
    offset_write_queues(w, e);
}

struct writing {
    struct offset_manager *m;
    struct jw *w;
    bool lmq;
};

/* Writes an entry, once for each text: an entry that changes meanwhile is visited again. */
static void write_once(void *arg, struct shard *s, struct offset_entry *e)
{
    const struct writing *t = arg;
    if (e->written == t->m->texts || !offset_entry_has_committed(e) ||
        offset_is_lmq_group(t->m, offset_entry_group(e)) != t->lmq)
        return;
    e->written = t->m->texts;
    (t->lmq ? write_lmq_entry : write_entry)(t->w, e);
}

static void write_start(void *arg, struct shard *s, struct offset_entry *e)
{
    const struct writing *t = arg;
    if (e->written == t->m->texts || !offset_entry_has_begun(e) || !offset_has_start_time(e->key))
        return;
    e->written = t->m->texts;
    jw_key(t->w, e->key);
    jw_i64(t->w, e->start_ms);
}

static void write_resets(void *arg, struct shard *s, struct offset_entry *e)
{
    const struct writing *t = arg;
    if (e->written != t->m->texts)
        offset_write_resets(t->w, e->key, e);
    e->written = t->m->texts;
}

static void write_table(struct offset_manager *m, struct jw *w, const char *name, bool lmq)
{
    struct writing t = {m, w, lmq};
    jw_kobject(w, name);
    offset_each_entry(m, write_once, &t);
    jw_end_object(w);
}

/* Writes the offsets as a JSON object, whose end is left to the caller, who may add members. */
static void write_json(struct offset_manager *m, struct jw *w, const struct data_version *v)
{
    jw_begin_object(w);
    jw_key(w, STR_LIT("dataVersion"));
    data_version_write(w, v);
    pthread_mutex_lock(&m->write_lock);
    m->texts++;
    jw_kobject(w, "startTable");
    offset_each_entry(m, write_start, &(struct writing){m, w});
    jw_end_object(w);
    m->texts++;
    if (m->lmq)
        write_table(m, w, "lmqOffsetTable", true);
    write_table(m, w, "offsetTable", false);
    m->texts++;
    if (offset_any_reset(m)) {
        jw_kobject(w, "resetTable");
        offset_each_entry(m, write_resets, &(struct writing){m, w});
        jw_end_object(w);
    }
    pthread_mutex_unlock(&m->write_lock);
}

void offset_write_json(struct offset_manager *m, struct jw *w, const struct data_version *other)
{
    struct data_version v = other ? *other : offset_version(m);
    write_json(m, w, &v);
    offset_write_operators(m, w);
    jw_end_object(w);
}

/* Marks all changes so far as saved, because the whole table is about to be saved. */
static void forget_changes(struct offset_manager *m)
{
    for (struct shard *s = NULL; (s = offset_next_shard(m, s));)
        s->saved = s->order.next;
}

void offset_set_store(struct offset_manager *m, struct store *store)
{
    m->store = store;
}

/* Call when the offsets to be written have been collected. */
static bool flush_log(const struct offset_manager *m)
{
    int64_t end = m->store ? store_log_end(m->store) : 0;
    return end == 0 || store_flushed(m->store) >= end || store_wait_flushed(m->store, end);
}

static int save_all(struct offset_manager *m, struct err *err)
{
    struct buf text = {0};
    forget_changes(m);
    struct data_version version = offset_version(m);
    struct jw w = jw_pretty_to(&text);
    write_json(m, &w, &version);
    jw_end_object(&w);
    int r = flush_log(m) ? saved_file_save(m->path, &text, err)
                         : err_set(err, ETIMEDOUT, "cannot save %s now: the commit log is not flushed", m->path);
    m->whole_wanted = r != 0;
    if (r == 0) {
        m->saved_bytes = text.len;
        m->saved_whole_ms = clock_mono_ms();
        m->saved_version = version;
        saved_journal_clear(m->journal);
        saved_journal_follow(m->journal, buf_str(&text));
    }
    buf_free(&text);
    return r;
}

struct changed_entry {
    struct offset_manager *m;
    const struct offset_entry *e;
};

static void write_item(struct jw *w, const void *item)
{
    const struct changed_entry *c = item;
    jw_begin_object(w);
    (offset_is_lmq_group(c->m, offset_entry_group(c->e)) ? write_lmq_entry : write_entry)(w, c->e);
    if (offset_has_start_time(c->e->key)) /* older releases take it for an offset, and ignore those below -1 */
        jw_ki64(w, "start", NONE - c->e->start_ms);
    offset_write_resets(w, STR_LIT("resets"), c->e);
    jw_end_object(w);
}

/* Adds up to SAVE_STEP changes of a shard to the journal. Returns whether there are more. *known is set to false if old
 * deletions are forgotten, as there are too many. */
static bool save_some(struct offset_manager *m, struct shard *s, const struct data_version *version, bool *known)
{
    size_t looks = SAVE_LOOKS;
    pthread_mutex_lock(&s->lock);
    *known &= s->saved >= s->order.known;
    for (int i = 0; i < SAVE_STEP && *known; i++) {
        const struct change_mark *mark = change_order_next(&s->order, &s->saved, &looks);
        if (mark == NULL)
            break;
        const struct changed_entry item = {m, offset_entry_of(mark)};
        if (mark->is_deletion)
            saved_journal_put(m->journal, version, NULL, NULL, change_deleted(mark));
        else if (offset_entry_has_begun(item.e))
            saved_journal_put(m->journal, version, write_item, &item, STR_NULL);
    }
    bool more = *known && s->saved < s->order.next;
    pthread_mutex_unlock(&s->lock);
    return more;
}

/* Writes the changed entries to the journal. Returns false if that failed, so that the whole file has to be saved. */
static bool save_changed(struct offset_manager *m)
{
    struct data_version version = offset_version(m);
    bool known = true;
    saved_journal_begin(m->journal, &m->saved_version);
    for (size_t i = 0; i < SHARDS; i++)
        while (save_some(m, &m->shards[i], &version, &known))
            ;
    if (!known || !flush_log(m))
        return false;
    saved_journal_commit(m->journal);
    int r = saved_journal_failed(m->journal) ? 0 : saved_journal_sync(m->journal, saved_journal_handle(m->journal));
    if (r)
        saved_journal_broken(m->journal, -r);
    return !saved_journal_failed(m->journal);
}

/* A replica saves the offsets for each change that its master waits for, which can be many times a second. */
static bool journal_suffices(const struct offset_manager *m)
{
    bool was_just_saved = m->saved_bytes > SMALL_BYTES && clock_mono_ms() - m->saved_whole_ms < WHOLE_MS;
    return saved_journal_suffices(m->journal, m->saved_bytes) ||
           (was_just_saved && saved_journal_is_shorter(m->journal, m->saved_bytes));
}

static int persist(struct offset_manager *m, bool all, struct err *err)
{
    int r = 0;
    pthread_mutex_lock(&m->save_lock);
    uint64_t changes = atomic_load(&m->changes);
    bool whole = all || m->whole_wanted || !journal_suffices(m);
    if (changes != (whole ? m->saved_whole : m->saved)) {
        int64_t began = clock_wall_ms();
        whole = whole || !save_changed(m);
        r = whole ? save_all(m, err) : 0;
        if (r == 0)
            atomic_store(&m->saved_ms, began);
    }
    if (r == 0 && whole)
        m->saved_whole = changes;
    if (r == 0)
        m->saved = changes;
    pthread_mutex_unlock(&m->save_lock);
    return r;
}

int offset_persist(struct offset_manager *m, struct err *err)
{
    return persist(m, true, err);
}

int offset_save_changes(struct offset_manager *m, struct err *err)
{
    return persist(m, false, err);
}

int64_t offset_saved_ms(const struct offset_manager *m)
{
    return atomic_load(&m->saved_ms);
}

static const struct saved_shape offset_shape[] = {{NULL, SAVED_I64, NULL}};
static const struct saved_shape queues_shape[] = {{NULL, SAVED_INT_MAP, offset_shape}};

static const struct saved_shape document[] = {
    {"dataVersion", SAVED_OBJECT, saved_version_shape},
    {"lmqOffsetTable", SAVED_MAP, offset_shape},
    {"offsetTable", SAVED_MAP, queues_shape},
    {NULL, SAVED_TEXT, NULL},
};

/* Loads the offsets of one topic@group. A negative number means that there is no offset. Returns false if any of them
 * was invalid. */
static bool take_entry(struct offset_manager *m, const struct json *member)
{
    struct str key = json_text(member->key), topic, group;
    bool named = msg_split_topic_group(key, &topic, &group), all = named;
    JSON_EACH(queue, member) {
        int64_t id = json_int(queue->key, NONE), offset = json_int(queue, NONE);
        if (offset >= 0)
            all &= named && id >= 0 && id < TOPIC_MAX_QUEUES && offset_take(m, group, topic, (int32_t)id, offset);
    }
    /* If Java or an older release has written the file, this is the earliest time at which the group is known to have read. */
    if (all && offset_start_time(m, group, topic))
        offset_note_start(m, group, topic, atomic_load(&m->saved_ms));
    if (!all && !m->is_incomplete)
        LOG(LOG_WARN, "broker", "%s: ignoring the offset of '%.*s': not TOPIC@GROUP with a queue", m->path,
            STR_ARG(key));
    return all;
}

static bool take_lmq_entry(struct offset_manager *m, const struct json *member)
{
    struct str key = json_text(member->key), topic, group;
    int64_t offset = json_int(member, NONE);
    if (offset < 0 || (msg_split_topic_group(key, &topic, &group) && offset_is_lmq_group(m, group) &&
                       offset_take(m, group, topic, MSG_LMQ_QUEUE_ID, offset)))
        return true;
    if (!m->is_incomplete)
        LOG(LOG_WARN, "broker", "%s: ignoring the offset of '%.*s': not a light queue", m->path, STR_ARG(key));
    return false;
}

static bool change_again(void *arg, struct arena *a, const struct data_version *version, const struct json *item,
                         struct str deleted)
{
    struct offset_manager *m = arg;
    struct str group = deleted, topic;
    m->version = *version;
    if (!str_is_null(deleted) && msg_split_topic_group(group, &topic, &group))
        offset_delete(m, group, topic);
    const struct json *resets = json_get(item, "resets");
    JSON_EACH(member, item)
        if (member != resets)
            (json_int(member, NONE) == NONE ? take_entry : take_lmq_entry)(m, member);
    if (item && item->kind == JSON_OBJECT && item->first)
        offset_copy_resets(m, json_text(item->first->key), resets);
    if (json_i64(item, "start", 0) < NONE)
        offset_copy_start(m, json_text(item->first->key), NONE - json_i64(item, "start", 0));
    return !m->is_incomplete;
}

/* Loads all offsets of the file. Returns false if any of them was invalid. */
static bool take_tables(struct offset_manager *m, const struct json *doc)
{
    bool all = true;
    JSON_EACH(member, json_get(doc, "offsetTable"))
        all &= take_entry(m, member);
    if (m->lmq)
        JSON_EACH(member, json_get(doc, "lmqOffsetTable"))
            all &= take_lmq_entry(m, member);
    JSON_EACH(member, json_get(doc, "startTable"))
        offset_copy_start(m, json_text(member->key), json_int(member, 0));
    JSON_EACH(member, json_get(doc, "resetTable"))
        offset_copy_resets(m, json_text(member->key), member);
    atomic_store(&m->changes, 0); /* the file has all this */
    return all;
}

static int keep(const char *path, struct err *err)
{
    char kept[FS_PATH_SIZE];
    int r = saved_file_keep(path, kept, err);
    if (r == 0)
        LOG(LOG_WARN, "broker", "%s, with the ignored entries, is kept as %s", path, kept);
    return r;
}

static int take_changes(struct offset_manager *m, const struct json *doc, bool journal, struct err *err)
{
    struct data_version v;
    if (!data_version_read(json_get(doc, "dataVersion"), &v))
        return 0;
    m->version = v;
    int64_t made = journal ? saved_journal_replay(m->journal, &v, change_again, m) : 0;
    if (made > 0)
        LOG(LOG_INFO, "broker", "restored %lld offset changes that were not saved in %s yet", (long long)made, m->path);
    /* Changes found in the journal are not in the file yet, so the next save has to write the whole file. */
    atomic_fetch_add(&m->changes, made > 0);
    return made < 0 ? err_sys(err, (int)-made, "cannot load the latest changes from %s.changes", m->path) : 0;
}

/* Returns the time when a file was written; 0: there is no such file. */
static int64_t time_of(const char *path, const char *suffix)
{
    const struct fs *fs = fs_real();
    char whole[FS_PATH_SIZE];
    struct fs_stat st;
    return fs_path(whole, "%s%s", path, suffix) == 0 && fs->stat(fs, whole, &st) == 0 ? st.mtime_ms : 0;
}

static int64_t last_saved(const struct offset_manager *m)
{
    int64_t file = time_of(m->path, ""), changes = time_of(m->path, ".changes");
    if (file == 0)
        return m->old_path ? time_of(m->old_path, "") : 0;
    return changes > file ? changes : file;
}

int offset_manager_load(struct offset_manager *m, struct err *err)
{
    struct arena a = {0};
    const struct json *doc;
    atomic_store(&m->saved_ms, last_saved(m)); /* set before loading, which can change the times of the files */
    int r = saved_file_load_as(m->path, document, &a, &doc, err);
    bool own = doc != NULL;
    if (r == 0 && !own && m->old_path)
        r = saved_file_load_as(m->old_path, document, &a, &doc, err);
    if (r == 0 && doc && !take_tables(m, doc))
        r = m->is_incomplete ? err_set(err, ENOMEM, "out of memory for the offsets of %s", m->path)
                             : keep(own ? m->path : m->old_path, err);
    if (r == 0 && doc)
        r = take_changes(m, doc, own, err);
    forget_changes(m);
    offset_follow(m);
    arena_free(&a);
    return r;
}
