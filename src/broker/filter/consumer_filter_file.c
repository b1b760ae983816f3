/*
 * Consumer filters as JSON, and config/consumerFilter.json:
 * {"filterDataByTopic":{"TOPIC":{"groupFilterData":{"GROUP":{ConsumerFilterData}},"topic":"TOPIC"}},
 *  "stopTime":TIME,"stopNotes":{KEY:NUMBER}}
 */
#include "base/log.h"
#include "broker/filter/consumer_filter_int.h"
#include "os/clock.h"
#include <errno.h>
#include <stdlib.h>

enum {
    DEAD_BEFORE_LOAD_MS = 30000,
    NOTES_MS = 40000,
    RESTART_MS = 600000 /* after a longer stop the notes are outdated */
};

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

/* ---- notes of a stop ---- */

/* Those that still count are kept: a replica may open twice at its start. */
void consumer_filters_begin_notes(struct consumer_filters *t)
{
    pthread_mutex_lock(&t->lock);
    if (atomic_exchange(&t->notes_until_ms, INT64_MAX) <= clock_mono_ms())
        map_clear(&t->notes, NULL);
    t->changes += t->notes.count;
    pthread_mutex_unlock(&t->lock);
}

void consumer_filters_set_note(struct consumer_filters *t, struct str key, size_t value)
{
    pthread_mutex_lock(&t->lock);
    if (key.len)
        t->changes += value ? map_put(&t->notes, key, (void *)(uintptr_t)value, NULL) : map_del(&t->notes, key) != NULL;
    pthread_mutex_unlock(&t->lock);
}

size_t consumer_filters_note(struct consumer_filters *t, struct str key)
{
    if (key.len == 0 || atomic_load(&t->notes_until_ms) <= clock_mono_ms())
        return 0;
    pthread_mutex_lock(&t->lock);
    size_t value = (uintptr_t)map_get(&t->notes, key);
    pthread_mutex_unlock(&t->lock);
    return value;
}

/* They count as changes, so the next save removes them from the file, and they do not return after a crash. */
static void load_notes(struct consumer_filters *t, const struct json *doc)
{
    const struct json *notes = json_get(doc, "stopNotes");
    if (notes == NULL || notes->kind != JSON_OBJECT || json_i64(doc, "stopTime", 0) < clock_wall_ms() - RESTART_MS)
        return;
    JSON_EACH(note, notes)
        consumer_filters_set_note(t, json_text(note->key), (size_t)json_int(note, 0));
    atomic_store(&t->notes_until_ms, clock_mono_ms() + NOTES_MS);
}

static void write_notes(struct consumer_filters *t, struct jw *w)
{
    if (t->notes.count == 0 || atomic_load(&t->notes_until_ms) != INT64_MAX)
        return;
    jw_ki64(w, "stopTime", clock_wall_ms());
    jw_kobject(w, "stopNotes");
    for (struct map_slot *s = NULL; (s = map_next(&t->notes, s));) {
        jw_key(w, s->key);
        jw_i64(w, (intptr_t)s->value);
    }
    jw_end_object(w);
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
    t->saved = t->changes;
    pthread_mutex_unlock(&t->lock);
    if (r == 0)
        load_notes(t, doc);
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
    write_notes(t, w);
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
