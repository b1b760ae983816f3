/* The table of consumer filters and its changes. consumer_filter_file.c reads and writes its file,
 * config/consumerFilter.json. */
#include "base/log.h"
#include "broker/filter/consumer_filter_int.h"
#include "broker/filter/subscription.h"
#include "os/clock.h"
#include <errno.h>
#include <stdlib.h>

enum {
    /* Number of bits in a queue entry that belong to each filter. Filters may share bits: if ten filters select a
     * message, a quarter of the other filters seem to select it, too. */
    BITS_EACH = 2,
    BITS_FILTERS = 64, /* if a topic has more filters, its queue entries get no bits */
};

/* ---- one filter ---- */

struct consumer_filter *consumer_filter_alloc(struct str topic, struct str group, struct str expression,
                                              struct str type)
{
    struct consumer_filter *f = calloc(1, sizeof *f + topic.len + group.len + expression.len + type.len);
    if (f == NULL)
        return NULL;
    char *text = (char *)(f + 1);
    atomic_init(&f->refs, 1);
    f->topic = str_put(&text, topic);
    f->group = str_put(&text, group);
    f->expression = str_put(&text, expression);
    f->type = str_put(&text, type);
    return f;
}

struct consumer_filter *consumer_filter_new(struct str topic, struct str group, struct str expression, struct str type,
                                            int64_t client_version, struct err *err)
{
    if (!str_eqz(type, "SQL92")) {
        err_set(err, EINVAL, "unknown filter type '%.*s': use TAG or SQL92", STR_ARG(type));
        return NULL;
    }
    struct sql *sql = sql_compile(expression, err);
    struct consumer_filter *f = sql ? consumer_filter_alloc(topic, group, expression, type) : NULL;
    if (f == NULL) {
        if (sql)
            err_set(err, ENOMEM, "out of memory for a filter");
        sql_free(sql);
        return NULL;
    }
    f->sql = sql;
    f->born_time = clock_wall_ms();
    atomic_init(&f->client_version, client_version);
    atomic_init(&f->bits_from, INT64_MAX);
    return f;
}

struct consumer_filter *consumer_filter_retain(struct consumer_filter *f)
{
    atomic_fetch_add_explicit(&f->refs, 1, memory_order_relaxed);
    return f;
}

void consumer_filter_release(struct consumer_filter *f)
{
    if (f && atomic_fetch_sub_explicit(&f->refs, 1, memory_order_acq_rel) == 1) {
        sql_free(f->sql);
        free(f);
    }
}

bool consumer_filter_is_dead(const struct consumer_filter *f)
{
    return atomic_load(&f->dead_time) >= f->born_time;
}

/* ---- the table ---- */

struct consumer_filters *consumer_filters_new(const char *dir, struct bloom bloom)
{
    struct consumer_filters *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    t->path = saved_file_path(dir, "consumerFilter.json");
    t->bloom = bloom;
    mutex_init_adaptive(&t->lock);
    if (t->path)
        return t;
    consumer_filters_free(t);
    return NULL;
}

void consumer_filters_set_store(struct consumer_filters *t, struct store *store)
{
    t->store = store;
}

static void release(void *value)
{
    consumer_filter_release(value);
}

void consumer_filters_free(struct consumer_filters *t)
{
    if (t == NULL)
        return;
    map_free(&t->filters, release);
    map_free(&t->notes, NULL);
    for (int chain = 0; chain < FILTER_CHAINS; chain++)
        map_free(&t->chains[chain], NULL);
    pthread_mutex_destroy(&t->lock);
    free(t->path);
    free(t);
}

struct str consumer_filters_key(char key[FILTER_KEY_MAX], struct str topic, struct str group)
{
    return str_pair(key, FILTER_KEY_MAX, topic, '\0', group);
}

/* Finds a filter. Call with the lock held. */
static struct consumer_filter *find_filter(const struct consumer_filters *t, struct str topic, struct str group)
{
    char text[FILTER_KEY_MAX];
    struct str key = topic.len && group.len ? consumer_filters_key(text, topic, group) : STR_NULL;
    return key.len ? map_get(&t->filters, key) : NULL;
}

/* Computes the positions of the filter's bits in a bloom filter. */
static bool make_positions(const struct consumer_filter *f, const struct bloom *bloom,
                           int32_t positions[BLOOM_HASHES_MAX])
{
    struct buf name = {0};
    buf_add_str(&name, f->group);
    buf_add_lit(&name, "#");
    buf_add_str(&name, f->topic);
    bool ok = buf_ok(&name);
    if (ok)
        bloom_positions(bloom, buf_str(&name), positions);
    buf_free(&name);
    return ok;
}

/* Assigns bits in queue entries to a filter of the table. From then on, entries of messages that the filter selects
 * have these bits. */
static void set_bits(struct consumer_filters *t, struct consumer_filter *f)
{
    static const struct bloom of_entries = {.hashes = BITS_EACH, .bits = STORE_FILTER_BITS};
    int32_t positions[BLOOM_HASHES_MAX];
    if (t->store == NULL || !make_positions(f, &of_entries, positions))
        return;
    for (int i = 0; i < BITS_EACH; i++)
        f->bits |= UINT32_C(1) << positions[i];
    /* The bits of a message that is being appended now were computed without this filter, so the store discards
     * them. */
    atomic_store_explicit(&f->bits_from, store_filters_changed(t->store), memory_order_release);
}

static void changed(struct consumer_filters *t)
{
    t->changes++;
    atomic_store_explicit(&t->count, t->filters.count, memory_order_relaxed);
}

static struct str chain_name(const struct consumer_filter *f, enum filter_chain chain)
{
    return chain == FILTERS_OF_TOPIC ? f->topic : f->group;
}

static bool chain_add(struct consumer_filters *t, struct consumer_filter *f, enum filter_chain chain)
{
    void *next;
    bool ok = map_put(&t->chains[chain], chain_name(f, chain), f, &next);
    f->next[chain] = ok ? next : NULL;
    return ok;
}

static void chain_remove(struct consumer_filters *t, struct consumer_filter *f, enum filter_chain chain)
{
    struct consumer_filter *next = f->next[chain], *before = map_get(&t->chains[chain], chain_name(f, chain));
    f->next[chain] = NULL;
    if (before != f) {
        while (before->next[chain] != f)
            before = before->next[chain];
        before->next[chain] = next;
    } else if (next) {
        /* Cannot fail, since it only replaces a value. */
        (void)map_put(&t->chains[chain], chain_name(f, chain), next, NULL);
    } else {
        map_del(&t->chains[chain], chain_name(f, chain));
    }
}

/* Removes the filter from the table. Entries of new messages no longer have its bits, so pulls that still use the
 * filter have to read these messages. */
static void unlink_filter(struct consumer_filters *t, struct consumer_filter *f)
{
    atomic_store_explicit(&f->bits_from, INT64_MAX, memory_order_release);
    chain_remove(t, f, FILTERS_OF_TOPIC);
    chain_remove(t, f, FILTERS_OF_GROUP);
}

bool consumer_filters_put(struct consumer_filters *t, struct consumer_filter *f)
{
    char text[FILTER_KEY_MAX];
    struct str key = consumer_filters_key(text, f->topic, f->group);
    void *old = NULL;
    if (key.len == 0)
        return false;
    if (!chain_add(t, f, FILTERS_OF_TOPIC))
        return false;
    if (!chain_add(t, f, FILTERS_OF_GROUP)) {
        chain_remove(t, f, FILTERS_OF_TOPIC);
        return false;
    }
    if (!map_put(&t->filters, key, f, &old)) {
        unlink_filter(t, f);
        return false;
    }
    if (old)
        unlink_filter(t, old);
    consumer_filter_release(old);
    set_bits(t, f);
    changed(t);
    return true;
}

void consumer_filters_drop(struct consumer_filters *t, struct consumer_filter *f)
{
    char text[FILTER_KEY_MAX];
    unlink_filter(t, f);
    map_del(&t->filters, consumer_filters_key(text, f->topic, f->group));
    consumer_filter_release(f);
    changed(t);
}

void consumer_filters_clear(struct consumer_filters *t)
{
    for (int chain = 0; chain < FILTER_CHAINS; chain++)
        map_clear(&t->chains[chain], NULL);
    map_clear(&t->filters, release);
    changed(t);
}

struct consumer_filter *consumer_filters_find(struct consumer_filters *t, struct str topic, struct str group)
{
    if (atomic_load_explicit(&t->count, memory_order_relaxed) == 0)
        return NULL;
    pthread_mutex_lock(&t->lock);
    struct consumer_filter *f = find_filter(t, topic, group);
    if (f)
        consumer_filter_retain(f);
    pthread_mutex_unlock(&t->lock);
    return f;
}

/* ---- bits of entries ---- */

uint32_t consumer_filters_bits(struct consumer_filters *t, struct str topic, struct str properties)
{
    struct consumer_filter *wanting[BITS_FILTERS];
    uint32_t bits = STORE_FILTER_KNOWN;
    size_t n = 0;
    if (t->store == NULL || atomic_load_explicit(&t->count, memory_order_relaxed) == 0)
        return 0;
    pthread_mutex_lock(&t->lock);
    struct consumer_filter *f = map_get(&t->chains[FILTERS_OF_TOPIC], topic);
    for (; f && n < BITS_FILTERS; f = f->next[FILTERS_OF_TOPIC])
        wanting[n++] = consumer_filter_retain(f);
    pthread_mutex_unlock(&t->lock);
    for (size_t i = 0; i < n; i++) {
        if (wanting[i]->sql && sql_evaluate(wanting[i]->sql, properties) == SQL_TRUE)
            bits |= wanting[i]->bits;
        consumer_filter_release(wanting[i]);
    }
    return n && f == NULL ? bits : 0;
}

bool consumer_filter_rules_out(const struct consumer_filter *f, const struct store_entry *e)
{
    return f->sql && (e->filter_bits & STORE_FILTER_KNOWN) && (e->filter_bits & f->bits) != f->bits &&
           e->physical_offset >= atomic_load_explicit(&f->bits_from, memory_order_acquire);
}

/* ---- heartbeats ---- */

static void set_dead(struct consumer_filters *t, struct consumer_filter *f, int64_t time)
{
    atomic_store(&f->dead_time, time);
    changed(t);
}

/* Updates a known filter that a heartbeat repeats, perhaps after the group had no consumers for a while. */
static void refresh(struct consumer_filters *t, struct consumer_filter *f, int64_t version)
{
    if (version < atomic_load(&f->client_version))
        return;
    if (version > atomic_load(&f->client_version)) {
        atomic_store(&f->client_version, version);
        changed(t);
    }
    if (consumer_filter_is_dead(f))
        set_dead(t, f, 0);
}

/* Returns whether the subscription is already known. Call with the lock held. */
static bool is_known(struct consumer_filters *t, struct str group, const struct subscription_data *sub)
{
    struct consumer_filter *old = find_filter(t, sub->topic, group);
    bool same = old && str_eq(old->expression, sub->expression) && str_eq(old->type, sub->type);
    if (!same && (old == NULL || sub->version > atomic_load(&old->client_version)))
        return false;
    refresh(t, old, sub->version);
    return true;
}

static struct consumer_filter *make_filter(const struct consumer_filters *t, struct str group,
                                           const struct subscription_data *sub)
{
    struct err err;
    struct consumer_filter *f = consumer_filter_new(sub->topic, group, sub->expression, sub->type, sub->version, &err);
    if (f == NULL) {
        LOG_LIMITED(LOG_WARN, "broker", "ignoring the filter of group %.*s for topic %.*s: %s", STR_ARG(group),
                    STR_ARG(sub->topic), err.text);
        return NULL;
    }
    if (make_positions(f, &t->bloom, f->positions))
        f->bloom = t->bloom;
    LOG(LOG_INFO, "broker", "group %.*s filters topic %.*s by %.*s", STR_ARG(group), STR_ARG(sub->topic),
        STR_ARG(sub->expression));
    return f;
}

static void register_one(struct consumer_filters *t, struct str group, const struct subscription_data *sub)
{
    if (subscription_is_tag_type(sub->type) || sub->expression.len == 0 || sub->topic.len == 0)
        return;
    pthread_mutex_lock(&t->lock);
    bool known = is_known(t, group, sub);
    pthread_mutex_unlock(&t->lock);
    if (known)
        return;
    /* Compiled without the lock, which pulls need: this can take long. */
    struct consumer_filter *old, *f = make_filter(t, group, sub);
    pthread_mutex_lock(&t->lock);
    if (!is_known(t, group, sub)) {
        if (f && consumer_filters_put(t, f))
            f = NULL;
        else if (f == NULL && (old = find_filter(t, sub->topic, group)) != NULL)
            /* Without a filter, pulls of the group are refused, and the client notices that its expression is
             * malformed. */
            consumer_filters_drop(t, old);
    }
    pthread_mutex_unlock(&t->lock);
    consumer_filter_release(f);
}

static bool any_filter(const struct subscription_data *subs, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!subscription_is_tag_type(subs[i].type))
            return true;
    return false;
}

/* Marks the group's filters as dead, that is, without consumers, except those for the topics in subs. */
static void set_group_dead(struct consumer_filters *t, struct str group, const struct subscription_data *subs, size_t n)
{
    struct consumer_filter *f = map_get(&t->chains[FILTERS_OF_GROUP], group);
    t->heartbeat++;
    for (size_t i = 0; f && i < n; i++) {
        struct consumer_filter *alive = find_filter(t, subs[i].topic, group);
        if (alive)
            alive->heartbeat = t->heartbeat;
    }
    for (; f; f = f->next[FILTERS_OF_GROUP])
        if (f->heartbeat != t->heartbeat && !consumer_filter_is_dead(f))
            set_dead(t, f, clock_wall_ms());
}

void consumer_filters_register(struct consumer_filters *t, struct str group, const struct subscription_data *subs,
                               size_t n)
{
    /* Shortcut: almost no broker or group has an SQL92 filter. */
    if (atomic_load_explicit(&t->count, memory_order_relaxed) == 0 && !any_filter(subs, n))
        return;
    for (size_t i = 0; i < n; i++)
        register_one(t, group, &subs[i]);
    pthread_mutex_lock(&t->lock);
    set_group_dead(t, group, subs, n);
    pthread_mutex_unlock(&t->lock);
}

void consumer_filters_unregister(struct consumer_filters *t, struct str group)
{
    if (atomic_load_explicit(&t->count, memory_order_relaxed) == 0)
        return;
    pthread_mutex_lock(&t->lock);
    set_group_dead(t, group, NULL, 0);
    pthread_mutex_unlock(&t->lock);
}
