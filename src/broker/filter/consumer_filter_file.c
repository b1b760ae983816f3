/*
 * Consumer filters as JSON, and config/consumerFilter.json:
 * {"filterDataByTopic":{"TOPIC":{"groupFilterData":{"GROUP":{ConsumerFilterData}},"topic":"TOPIC"}},
 *  "stopTime":TIME,"unfiltered":["TOPIC@GROUP"]}
 */
#include "base/log.h"
#include "broker/filter/consumer_filter_int.h"
#include "os/clock.h"
#include <errno.h>
#include <stdlib.h>

enum { DEAD_BEFORE_LOAD_MS = 30000, RESTART_MS = 600000 };

/* Writes the positions of the filter's bits as an array on one line: Java does so for arrays of numbers, even in files
 * that have a line for each value. */
static void write_positions(const struct consumer_filter *f, struct jw *w)
{
    char text[BLOOM_HASHES_MAX * 12 + 2];
    size_t n = 0;
    for (int32_t i = 0; i < f->bloom.hashes; i++) {
        text[n++] = i ? ',' : '[';
        n += fmt_i64(text + n, f->positions[i]);
    }
    text[n++] = ']';
    jw_raw(w, str_make(text, n));
}

/* Writes the filter with its members sorted by name, as Java does. */
void consumer_filter_write(const struct consumer_filter *f, struct jw *w)
{
    jw_begin_object(w);
    if (f->bloom.hashes) {
        jw_kobject(w, "bloomFilterData");
        jw_ki64(w, "bitNum", f->bloom.bits);
        jw_key(w, STR_LIT("bitPos"));
        write_positions(f, w);
        jw_end_object(w);
    }
    jw_members(w, JW("bornTime", f->born_time), JW("clientVersion", atomic_load(&f->client_version)),
               JW("consumerGroup", f->group), JW_BOOL("dead", consumer_filter_is_dead(f)),
               JW("deadTime", atomic_load(&f->dead_time)), JW("expression", f->expression),
               JW("expressionType", f->type), JW("topic", f->topic));
    jw_end_object(w);
}

/* ---- groups without a filter ---- */

void consumer_filters_note_stop(struct consumer_filters *t)
{
    pthread_mutex_lock(&t->lock);
    map_clear(&t->unfiltered, NULL);
    t->stopped_ms = clock_wall_ms();
    t->is_stopping = true;
    pthread_mutex_unlock(&t->lock);
}

void consumer_filters_note_unfiltered(struct consumer_filters *t, struct str topic, struct str group)
{
    char text[FILTER_KEY_MAX];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    pthread_mutex_lock(&t->lock);
    t->changes += key.len && map_put(&t->unfiltered, key, t, NULL);
    pthread_mutex_unlock(&t->lock);
}

bool consumer_filters_was_unfiltered(struct consumer_filters *t, struct str topic, struct str group)
{
    char text[FILTER_KEY_MAX];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    pthread_mutex_lock(&t->lock);
    bool was = key.len && t->stopped_ms > clock_wall_ms() - RESTART_MS && map_get(&t->unfiltered, key);
    pthread_mutex_unlock(&t->lock);
    return was;
}

/* ---- loading ---- */

static bool read_bloom(struct consumer_filter *f, const struct json *data, const struct bloom *wanted)
{
    const struct json *positions = json_get(data, "bitPos");
    int32_t n = 0;
    if (json_i64(data, "bitNum", 0) != wanted->bits || positions == NULL || positions->kind != JSON_ARRAY ||
        positions->count != (uint32_t)wanted->hashes)
        return false;
    JSON_EACH(position, positions)
        f->positions[n++] = (int32_t)json_int(position, 0);
    f->bloom = *wanted;
    return true;
}

/* Returns the time since which the group of a loaded filter has had no consumers. After a restart no group has any
 * until its first heartbeat. */
static int64_t dead_since(int64_t dead_time, int64_t born_time)
{
    int64_t since = dead_time ? dead_time : clock_wall_ms() - DEAD_BEFORE_LOAD_MS;
    return dead_time == 0 && since <= born_time ? born_time : since;
}

/* Loads one filter. *other_bloom: the file was saved with other settings of the bloom filter. False: out of memory. */
static bool load_one(struct consumer_filters *t, const struct json *data, bool *other_bloom)
{
    struct str topic = json_str(data, "topic"), group = json_str(data, "consumerGroup"),
               expression = json_str(data, "expression"), type = json_str(data, "expressionType");
    char key[FILTER_KEY_MAX];
    struct err err = {0};
    if (topic.len == 0 || group.len == 0 || expression.len == 0 || consumer_filters_key(key, topic, group).len == 0)
        return true;
    struct consumer_filter *f = consumer_filter_alloc(topic, group, expression, type);
    if (f == NULL)
        return false;
    f->sql = str_eqz(type, "SQL92") ? sql_compile(expression, &err) : NULL;
    if (f->sql == NULL && err.code != ENOMEM)
        LOG(LOG_ERROR, "broker", "%s: ignoring the filter of group %.*s for topic %.*s: %.*s", t->path, STR_ARG(group),
            STR_ARG(topic), STR_ARG(expression));
    f->born_time = json_i64(data, "bornTime", 0);
    atomic_init(&f->client_version, json_i64(data, "clientVersion", 0));
    atomic_init(&f->dead_time, dead_since(json_i64(data, "deadTime", 0), f->born_time));
    *other_bloom |= !read_bloom(f, json_get(data, "bloomFilterData"), &t->bloom);
    if ((f->sql || err.code != ENOMEM) && consumer_filters_put(t, f))
        return true;
    consumer_filter_release(f);
    return false;
}

int consumer_filters_load(struct consumer_filters *t, struct err *err)
{
    struct arena a = {0};
    const struct json *doc;
    bool other_bloom = false;
    int r = saved_file_load(t->path, &a, &doc, err);
    pthread_mutex_lock(&t->lock);
    JSON_EACH(topic, r == 0 ? json_get(doc, "filterDataByTopic") : NULL)
        JSON_EACH(data, json_get(topic, "groupFilterData"))
            if (r == 0 && !load_one(t, data, &other_bloom))
                r = err_set(err, ENOMEM, "out of memory for the filters of %s", t->path);
    if (other_bloom) {
        LOG(LOG_INFO, "broker",
            "%s: the bloom filter settings have changed since it was saved; starting without its filters", t->path);
        consumer_filters_clear(t);
    }
    t->stopped_ms = r == 0 ? json_i64(doc, "stopTime", 0) : 0;
    JSON_EACH(key, r == 0 ? json_get(doc, "unfiltered") : NULL)
        if (json_text(key).len)
            (void)map_put(&t->unfiltered, json_text(key), t, NULL);
    t->saved = t->changes;
    t->changes += t->unfiltered.count; /* the next save drops them: after a crash they might be outdated */
    pthread_mutex_unlock(&t->lock);
    arena_free(&a);
    return r;
}

/* ---- saving ---- */

static void clean(struct consumer_filters *t, int64_t clean_after_ms)
{
    int64_t now = clock_wall_ms();
    struct map_slot *all = map_sorted(&t->filters);
    for (size_t i = 0, n = t->filters.count; all && i < n; i++) {
        struct consumer_filter *f = all[i].value;
        if (!consumer_filter_is_dead(f) || now - atomic_load(&f->dead_time) < clean_after_ms)
            continue;
        LOG(LOG_INFO, "broker", "removing the filter of group %.*s for topic %.*s: the group has been gone too long",
            STR_ARG(f->group), STR_ARG(f->topic));
        consumer_filters_drop(t, f);
    }
    free(all);
}

static void begin_topic(struct jw *w, struct str topic)
{
    jw_key(w, topic);
    jw_begin_object(w);
    jw_kobject(w, "groupFilterData");
}

static void end_topic(struct jw *w, struct str topic)
{
    jw_end_object(w);
    jw_kstr(w, "topic", topic);
    jw_end_object(w);
}

static void write_table(struct consumer_filters *t, struct jw *w)
{
    struct map_slot *sorted = map_sorted(&t->filters);
    struct str topic = STR_NULL;
    jw_begin_object(w);
    jw_kobject(w, "filterDataByTopic");
    for (size_t i = 0; sorted && i < t->filters.count; i++) {
        const struct consumer_filter *f = sorted[i].value;
        if (!str_eq(topic, f->topic)) {
            if (topic.len)
                end_topic(w, topic);
            begin_topic(w, f->topic);
            topic = f->topic;
        }
        jw_key(w, f->group);
        consumer_filter_write(f, w);
    }
    if (topic.len)
        end_topic(w, topic);
    jw_end_object(w);
    if (t->unfiltered.count && t->is_stopping) {
        jw_ki64(w, "stopTime", t->stopped_ms);
        jw_karray(w, "unfiltered");
        for (struct map_slot *s = NULL; (s = map_next(&t->unfiltered, s));)
            jw_str(w, s->key);
        jw_end_array(w);
    }
    jw_end_object(w);
    if (sorted == NULL && t->filters.count)
        w->out->failed = true;
    free(sorted);
}

int consumer_filters_persist(struct consumer_filters *t, int64_t clean_after_ms, struct err *err)
{
    struct buf text = {0};
    int r = 0;
    pthread_mutex_lock(&t->lock);
    clean(t, clean_after_ms);
    uint64_t changes = t->changes;
    bool any = changes != t->saved;
    if (any) {
        struct jw w = jw_pretty_to(&text);
        write_table(t, &w);
    }
    pthread_mutex_unlock(&t->lock);
    if (any) {
        r = saved_file_save(t->path, &text, err);
        if (r == 0)
            t->saved = changes;
    }
    buf_free(&text);
    return r;
}
