/*
 * The table of topics. To create or change a topic, the topic's entry gets the new configuration while the write lock
 * is held, which is also written to the journal of topics.json. Afterwards, without the lock, topic_announce requests a
 * save of the file and the registration with the name servers. If the topic already has that configuration, neither
 * happens.
 *
 * Entries are never freed: a deleted topic is only marked, and a new topic of the same name reuses the entry. So
 * pointers to topics stay valid. The same applies to the tables of queues, which are read without a lock.
 *
 * If topic_put_many refuses one of several topics, those before it in the list are created nevertheless.
 */
#include "base/map_value.h"
#include "broker/broker_conf.h"
#include "broker/topic/topic_manager_int.h"

#include "base/log.h"
#include "broker/counts/stats.h"
#include "broker/topic/topic_unread.h"
#include "model/route.h"
#include "os/thread.h"
#include "store/store.h"
#include <errno.h>
#include <stdlib.h>

/* ---- queues ---- */

/* Consume queues of a topic, by queue id. When it gets too small, a larger copy replaces it; the old one is kept for
 * threads that are still reading it. */
struct queue_table {
    struct queue_table *older;
    int32_t count;
    _Atomic(struct cq *) queues[];
};

static void free_queue_tables(struct queue_table *table)
{
    while (table) {
        struct queue_table *older = table->older;
        free(table);
        table = older;
    }
}

static struct queue_table *grow_queue_table(struct queue_table *old, int32_t count)
{
    struct queue_table *table = calloc(1, sizeof *table + (size_t)count * sizeof table->queues[0]);
    if (table == NULL)
        return NULL;
    table->older = old;
    table->count = count;
    for (int32_t i = 0; old && i < old->count && i < count; i++)
        atomic_init(&table->queues[i], atomic_load_explicit(&old->queues[i], memory_order_relaxed));
    return table;
}

static int32_t queues_of(const struct topic *t)
{
    int32_t read = atomic_load_explicit(&t->read_queues, memory_order_relaxed);
    int32_t write = atomic_load_explicit(&t->write_queues, memory_order_relaxed);
    return read > write ? read : write;
}

static struct cq *open_queue(struct topic_manager *m, struct topic *t, int32_t queue_id, int32_t count)
{
    struct cq *q = NULL;
    pthread_mutex_lock(&m->queue_lock);
    struct queue_table *table = atomic_load(&t->queues);
    if (table == NULL || queue_id >= table->count) {
        table = grow_queue_table(table, count);
        if (table)
            atomic_store(&t->queues, table);
    }
    if (table) {
        q = store_queue(m->store, t->name, queue_id, true);
        if (q && !atomic_load(&t->deleted))
            atomic_store(&table->queues[queue_id], q);
    }
    pthread_mutex_unlock(&m->queue_lock);
    return q;
}

struct cq *topic_queue(struct topic_manager *m, struct topic *t, int32_t queue_id)
{
    int32_t count = queues_of(t);
    if (queue_id < 0 || queue_id >= count)
        return NULL;
    struct queue_table *table = atomic_load_explicit(&t->queues, memory_order_acquire);
    if (table && queue_id < table->count) {
        struct cq *q = atomic_load_explicit(&table->queues[queue_id], memory_order_acquire);
        if (q)
            return q;
    }
    return open_queue(m, t, queue_id, count);
}

/* Clears the consume queues known for a deleted topic. If the topic is created again, they are looked up again. */
void topic_forget_queues(struct topic_manager *m, struct topic *t)
{
    pthread_mutex_lock(&m->queue_lock);
    struct queue_table *table = atomic_load(&t->queues);
    for (int32_t i = 0; table && i < table->count; i++)
        atomic_store(&table->queues[i], NULL);
    pthread_mutex_unlock(&m->queue_lock);
}

/* Makes the store create the compaction logs of a compaction topic. Call without the lock: the store calls back and
 * asks about the topic. */
static bool keep_compacted(struct topic_manager *m, const struct topic *t)
{
    return m->store == NULL || atomic_load(&t->deleted) || !atomic_load(&t->compacted) ||
           store_compact_topic(m->store, t->name, queues_of(t));
}

/* ---- creating, loading and saving the table ---- */

bool topic_set_store(struct topic_manager *m, struct store *store)
{
    bool ok = true;
    m->store = store;
    for (struct map_slot *s = NULL; (s = map_next(&m->entries, s));)
        ok &= keep_compacted(m, &((struct topic_entry *)s->value)->t);
    for (const struct topic *t = NULL; (t = topic_next_limited(m, t));)
        topic_floors_doubt(m, t);
    return ok;
}

int topic_manager_load(struct topic_manager *m, struct err *err)
{
    return saved_table_load(&m->mapping_file, err) || saved_table_load(&m->file, err) ? -1 : 0;
}

int topic_persist(struct topic_manager *m, struct err *err)
{
    int r = saved_table_save(&m->file, err);
    return saved_table_save(&m->mapping_file, r ? NULL : err) ? -1 : r;
}

int topic_sync(struct topic_manager *m, struct err *err)
{
    return saved_table_sync(&m->file, err) || saved_table_sync(&m->mapping_file, err) ? -1 : 0;
}

int topic_keep(struct topic_manager *m, bool power, struct err *err)
{
    return saved_table_keep(&m->file, power, err) || saved_table_keep(&m->mapping_file, power, err) ? -1 : 0;
}

struct topic_manager *topic_manager_new(struct store *store, const char *config_dir)
{
    struct topic_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    m->store = store;
    pthread_mutex_init(&m->queue_lock, NULL);
    pthread_mutex_init(&m->listing, NULL);
    pthread_mutex_init(&m->mirrored_lock, NULL);
    rwlock_init(&m->lmq_lock);
    list_init(&m->doubted);
    bool has_file = saved_table_init(&m->file, &topic_file, m, config_dir, "topics.json");
    if (topic_mappings_init(m, config_dir) && has_file)
        return m;
    topic_manager_free(m);
    return NULL;
}

void topic_entry_free(void *value)
{
    struct topic_entry *e = value;
    free_queue_tables(atomic_load(&e->t.queues));
    free(atomic_load(&e->t.stats));
    topic_places_free(e);
    free(e->config);
    free(e);
}

void topic_manager_free(struct topic_manager *m)
{
    if (m == NULL)
        return;
    saved_table_end(&m->file);
    topic_mappings_free(m);
    topics_mirrored_free(m);
    map_free(&m->entries, topic_entry_free);
    map_free(&m->lmqs, topic_entry_free);
    pthread_rwlock_destroy(&m->lmq_lock);
    map_free(&m->system, NULL);
    pthread_mutex_destroy(&m->queue_lock);
    pthread_mutex_destroy(&m->listing);
    free(m);
}

void topic_manager_on_change(struct topic_manager *m, void (*fn)(void *arg, struct topic *const *changed, size_t n),
                             void *arg)
{
    m->on_change_arg = arg;
    m->on_change = fn;
}

void topic_manager_on_wait(struct topic_manager *m, void (*fn)(void *arg), void *arg)
{
    m->on_wait_arg = arg;
    m->on_wait = fn;
}

void topic_wait_known(struct topic_manager *m)
{
    if (m->on_wait)
        m->on_wait(m->on_wait_arg);
}

/* ---- entries of the table ---- */

struct topic_entry *topic_entry_find(const struct topic_manager *m, struct str name)
{
    struct topic_entry *e = map_get(&m->entries, name);
    return e && !atomic_load_explicit(&e->t.deleted, memory_order_relaxed) ? e : NULL;
}

struct topic *topic_find(struct topic_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    pthread_rwlock_unlock(&m->file.lock);
    return e ? &e->t : topic_lmq_find(m, name);
}

uint32_t topics_withdrawn(const struct topic_manager *m)
{
    return atomic_load_explicit(&m->withdrawn, memory_order_relaxed);
}

static struct topic_entry *new_entry(struct topic_manager *m, struct str name)
{
    struct topic_entry *e = map_named_value(&m->entries, name, sizeof *e);
    if (e == NULL)
        return NULL;
    e->t.retry = topic_is_retry(name);
    e->t.dlq = topic_is_dead_letter(name);
    atomic_store(&e->t.deleted, true);
    if (e->t.retry)
        topic_index_retry(m, e);
    return e;
}

struct topic_entry *topic_entry_set(struct topic_manager *m, const struct topic_config *c)
{
    struct topic_config *config = topic_config_copy(c);
    struct topic_entry *e = config ? map_get(&m->entries, c->name) : NULL;
    if (config && e == NULL)
        e = new_entry(m, c->name);
    const struct queue_places *places;
    if (e == NULL || !topic_places_read(e, c, &places) || !topic_mirror_reserve(m, &e->t, mirror_role_of(c)) ||
        !change_order_add(&m->file.order, &e->mark)) {
        free(config);
        return NULL;
    }
    struct topic_config *before = e->config; /* freed at the end, since c may contain views into it */
    e->config = config;
    if (before && ((before->perm & ~config->perm & PERM_READ) || before->read_queue_nums > config->read_queue_nums))
        atomic_fetch_add(&m->withdrawn, 1);
    if (!e->t.system && topic_is_system(m, c->name)) /* readers take no lock */
        e->t.system = true;
    atomic_store(&e->t.perm, c->perm);
    atomic_store(&e->t.read_queues, c->read_queue_nums);
    atomic_store(&e->t.write_queues, c->write_queue_nums);
    atomic_store(&e->t.sys_flag, c->topic_sys_flag);
    atomic_store(&e->t.multi_tag, c->filter_type == TOPIC_FILTER_MULTI_TAG);
    atomic_store(&e->t.order, c->order);
    atomic_store(&e->t.batch, topic_is_batch(c));
    atomic_store(&e->t.stream, topic_is_stream(c));
    atomic_store(&e->t.compacted, topic_is_compacted(c));
    atomic_store(&e->t.has_key_hash, topic_has_key_hash(c));
    atomic_store(&e->t.messages, topic_messages_of(c));
    atomic_store(&e->t.lite_minutes, topic_lite_minutes(c));
    atomic_store(&e->t.reserve_hours, topic_reserve_hours(c));
    topic_limits_set(m, e, c);
    topic_unread_set(e, c);
    /* Never NULL in between: event loops read it without a lock, and would accept messages for queues that have moved. */
    atomic_store(&e->t.places, places);
    atomic_store(&e->t.mirror_epoch, mirror_epoch_number(c));
    topic_mirror_set(m, &e->t, mirror_role_of(c));
    if (atomic_load(&e->t.deleted)) {
        atomic_store(&e->t.mapping, topic_mapping_of(m, c->name));
        atomic_store(&e->t.deleted, false);
        m->live++;
    }
    free(before);
    return e;
}

static void write_config(struct jw *w, const void *item)
{
    topic_config_write(w, item);
}

void topic_changed(struct topic_manager *m, const struct topic_config *config, struct str deleted)
{
    saved_table_changed(&m->file, config ? write_config : NULL, config, deleted);
}

void topic_entry_delete(struct topic_manager *m, struct topic_entry *e)
{
    topic_mirror_set(m, &e->t, MIRROR_NONE);
    topic_limits_set(m, e, NULL);
    topic_unread_set(e, NULL);
    atomic_store(&e->t.unsure_ms, 0);
    atomic_store(&e->t.deleted, true);
    change_order_delete(&m->file.order, &e->mark, e->t.name);
    m->live--;
    atomic_fetch_add(&m->withdrawn, 1);
}

static void begin_compaction(struct topic_manager *m, const struct topic *t)
{
    if (!keep_compacted(m, t))
        LOG(LOG_ERROR, "broker",
            "out of memory for the compaction logs of topic %.*s: it is compacted after the next start",
            STR_ARG(t->name));
}

void topic_announce(struct topic_manager *m, struct topic *const *changed, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        topic_floors_doubt(m, changed[i]);
        begin_compaction(m, changed[i]);
    }
    saved_table_save_soon(&m->file);
    if (m->on_change)
        m->on_change(m->on_change_arg, changed, n);
}

/* ---- creating, changing and deleting topics ---- */

/* own_name: the broker has chosen the name, which need not be one that users may give. */
static int check_config(const struct topic_config *c, bool own_name, struct err *err)
{
    const char *why = own_name ? NULL : name_illegal(c->name, topic_name_max(c->name));
    if (why)
        return err_set(err, EINVAL, "the topic name '%.*s' %s", STR_ARG(c->name), why);
    if (c->read_queue_nums < 0 || c->read_queue_nums > TOPIC_MAX_QUEUES || c->write_queue_nums < 0 ||
        c->write_queue_nums > TOPIC_MAX_QUEUES)
        return err_set(err, EINVAL, "topic %.*s cannot have %d read and %d write queues; give numbers from 0 to %d",
                       STR_ARG(c->name), c->read_queue_nums, c->write_queue_nums, TOPIC_MAX_QUEUES);
    return 0;
}

/* Returns whether the name has the form %RETRY%GROUP+TOPIC, which only brokers may use for a new topic. */
static bool is_pop_retry_v2(struct str name)
{
    struct str group, popped;
    return retry_topic_split_v2(name, &group, &popped) && name.len <= 255 && !name_illegal(group, 255) &&
           !name_illegal(popped, 255);
}

/* Creates or changes one topic. Call with the write lock held. Sets *changed to false if the topic already has this
 * configuration. */
static struct topic_entry *put_one(struct topic_manager *m, struct arena *a, const struct topic_config *c, bool is_copy,
                                   bool *changed, struct err *err)
{
    struct topic_config wanted;
    struct topic_entry *e = topic_entry_find(m, c->name);
    if (check_config(c, (e || is_copy) && is_pop_retry_v2(c->name), err) < 0)
        return NULL;
    const struct topic_config *now = e ? e->config : NULL;
    if (is_copy ? topic_attributes_replace(now, c, &wanted, err) : topic_attributes_alter(a, now, c, &wanted, err))
        return NULL;
    *changed = e == NULL || !topic_config_eq(e->config, &wanted);
    if (!*changed)
        return e;
    e = topic_entry_set(m, &wanted);
    if (e)
        topic_changed(m, e->config, STR_NULL);
    else
        err_set(err, ENOMEM, "out of memory for topic %.*s", STR_ARG(c->name));
    return e;
}

static int put_many(struct topic_manager *m, const struct topic_config *c, size_t n, bool is_copy, struct err *err)
{
    struct arena a = {0};
    struct topic **changed = n ? malloc(n * sizeof(struct topic *)) : NULL;
    size_t count = 0, i = 0;
    if (changed == NULL)
        return n ? err_set(err, ENOMEM, "out of memory for %zu topics", n) : 0;
    pthread_rwlock_wrlock(&m->file.lock);
    for (; i < n; i++) {
        bool is_new;
        struct topic_entry *e = put_one(m, &a, &c[i], is_copy, &is_new, err);
        if (e == NULL)
            break;
        if (is_new)
            changed[count++] = &e->t;
    }
    pthread_rwlock_unlock(&m->file.lock);
    arena_free(&a);
    if (count)
        topic_announce(m, changed, count);
    free(changed);
    return i == n ? 0 : -1;
}

int topic_put_many(struct topic_manager *m, const struct topic_config *c, size_t n, struct err *err)
{
    return put_many(m, c, n, false, err);
}

int topic_put_copies(struct topic_manager *m, const struct topic_config *c, size_t n, struct err *err)
{
    return put_many(m, c, n, true, err);
}

struct topic *topic_put(struct topic_manager *m, const struct topic_config *c, struct err *err)
{
    struct arena a = {0};
    bool changed = false;
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = put_one(m, &a, c, false, &changed, err);
    pthread_rwlock_unlock(&m->file.lock);
    arena_free(&a);
    if (e == NULL)
        return NULL;
    struct topic *t = &e->t;
    if (changed)
        topic_announce(m, &t, 1);
    return t;
}

bool topic_delete(struct topic_manager *m, struct str name)
{
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    if (e) {
        topic_entry_delete(m, e);
        topic_changed(m, NULL, e->t.name);
    }
    pthread_rwlock_unlock(&m->file.lock);
    if (e == NULL)
        return false;
    topic_mapping_delete(m, name);
    topic_forget_queues(m, &e->t);
    LOG(LOG_INFO, "broker", "deleted topic %.*s", STR_ARG(name));
    saved_table_save_soon(&m->file);
    return true;
}

void topic_emptied(struct topic_manager *m, struct str name)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    pthread_rwlock_unlock(&m->file.lock);
    if (e == NULL) {
        topic_lmq_emptied(m, name);
        return;
    }
    topic_forget_queues(m, &e->t);
    pthread_mutex_lock(&m->queue_lock);
    if (!atomic_exchange(&e->t.outdated, true)) {
        e->next_outdated = m->outdated;
        m->outdated = e;
    }
    pthread_mutex_unlock(&m->queue_lock);
}

static struct topic_entry *next_outdated(struct topic_manager *m)
{
    pthread_mutex_lock(&m->queue_lock);
    struct topic_entry *e = m->outdated;
    if (e) {
        m->outdated = e->next_outdated;
        atomic_store(&e->t.outdated, false);
    }
    pthread_mutex_unlock(&m->queue_lock);
    return e;
}

void topics_renew(struct topic_manager *m)
{
    for (const struct topic_entry *e; (e = next_outdated(m));)
        begin_compaction(m, &e->t);
}

void topic_manager_on_created(struct topic_manager *m, void (*fn)(void *arg, struct topic *t), void *arg)
{
    pthread_rwlock_wrlock(&m->file.lock);
    m->on_created = fn;
    m->on_created_arg = arg;
    pthread_rwlock_unlock(&m->file.lock);
}

struct topic_entry *topic_entry_auto_create(struct topic_manager *m, const struct topic_config *c)
{
    static const struct kv_pair unread = {STR_LIT(LOCAL_UNREAD), STR_LIT("true")};
    struct topic_config marked = *c;
    marked.attributes = &unread;
    marked.attribute_count = 1;
    struct topic_entry *e = topic_entry_set(m, topic_may_be_unread(m, c->name) ? &marked : c);
    if (e == NULL)
        return NULL;
    topic_changed(m, e->config, STR_NULL);
    if (m->on_created)
        m->on_created(m->on_created_arg, &e->t);
    return e;
}

struct topic *topic_ensure(struct topic_manager *m, struct str name, int32_t queues, int perm, int sys_flag,
                           struct err *err)
{
    struct topic *t = topic_find(m, name);
    if (t)
        return t;
    struct topic_config c = TOPIC_CONFIG_DEFAULT(name);
    c.read_queue_nums = c.write_queue_nums = queues;
    c.perm = perm;
    c.topic_sys_flag = sys_flag;
    if (check_config(&c, is_pop_retry_v2(name), err) < 0)
        return NULL;
    pthread_rwlock_wrlock(&m->file.lock);
    struct topic_entry *e = topic_entry_find(m, name);
    bool made = e == NULL;
    if (made)
        e = topic_entry_auto_create(m, &c);
    pthread_rwlock_unlock(&m->file.lock);
    if (e == NULL) {
        err_set(err, ENOMEM, "out of memory for topic %.*s", STR_ARG(name));
        return NULL;
    }
    t = &e->t;
    if (made)
        topic_announce(m, &t, 1);
    return t;
}

void topic_set_order(struct topic_manager *m, const struct str *names, size_t n)
{
    bool any = false;
    pthread_rwlock_wrlock(&m->file.lock);
    for (size_t i = 0; i < n; i++) {
        struct topic_entry *e = topic_entry_find(m, names[i]);
        if (e == NULL || e->config->order)
            continue;
        e->config->order = true;
        atomic_store(&e->t.order, true);
        change_order_add(&m->file.order, &e->mark);
        topic_changed(m, e->config, STR_NULL);
        any = true;
    }
    pthread_rwlock_unlock(&m->file.lock);
    if (any)
        saved_table_save_soon(&m->file);
}

/* ---- versions ---- */

struct data_version topic_version(struct topic_manager *m)
{
    pthread_rwlock_rdlock(&m->file.lock);
    struct data_version v = m->file.version;
    pthread_rwlock_unlock(&m->file.lock);
    return v;
}

void topic_version_next(struct topic_manager *m)
{
    pthread_rwlock_wrlock(&m->file.lock);
    topic_changed(m, NULL, STR_NULL);
    pthread_rwlock_unlock(&m->file.lock);
}

void topic_version_promote(struct topic_manager *m, int32_t epoch)
{
    pthread_rwlock_wrlock(&m->file.lock);
    m->file.epoch = epoch;
    topic_changed(m, NULL, STR_NULL);
    pthread_rwlock_unlock(&m->file.lock);
}

/* ---- statistics ---- */

/* Statistics of a topic, looked up once and kept with the topic. */
struct topic_stats {
    struct stats_item *nums, *size;
    _Atomic int64_t sizes[TOPIC_SIZES];
};

/* Limits of the histogram of message sizes, in bytes. They are those of RocketMQ's metrics. */
const int64_t topic_size_limits[TOPIC_SIZES - 1] = {1 << 10, 4 << 10, 512 << 10, 1 << 20, 2 << 20, 4 << 20};

static void count_sizes(struct topic_stats *ts, int64_t count, int64_t bytes)
{
    int i = 0;
    while (i < TOPIC_SIZES - 1 && bytes > topic_size_limits[i] * count)
        i++;
    atomic_fetch_add_explicit(&ts->sizes[i], count, memory_order_relaxed);
}

bool topic_count_sizes(struct topic *t, int64_t out[TOPIC_SIZES])
{
    struct topic_stats *ts = atomic_load_explicit(&t->stats, memory_order_acquire);
    for (int i = 0; ts && i < TOPIC_SIZES; i++)
        out[i] = atomic_load_explicit(&ts->sizes[i], memory_order_relaxed);
    return ts != NULL;
}

void topic_count_put(struct stats *stats, struct topic *t, int64_t count, int64_t bytes)
{
    struct topic_stats *ts = atomic_load_explicit(&t->stats, memory_order_acquire);
    if (ts == NULL) {
        struct topic_stats *made = calloc(1, sizeof *made), *none = NULL;
        if (made == NULL)
            return;
        made->nums = stats_item(stats, STATS_TOPIC_PUT_NUMS, t->name);
        made->size = stats_item(stats, STATS_TOPIC_PUT_SIZE, t->name);
        if (made->nums == NULL || made->size == NULL || !atomic_compare_exchange_strong(&t->stats, &none, made)) {
            free(made);
            made = none;
        }
        if (made == NULL)
            return;
        ts = made;
    }
    stats_add(ts->nums, count);
    stats_add(ts->size, bytes);
    count_sizes(ts, count, bytes);
}
