#include "broker/ha/digest.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "broker/broker_int.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/replicas_int.h"
#include "broker/ha/trash_copies.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"

enum {
    VERSION = 1, /* raise it with any change of what is summed, such as a new field of topics */
    HOUR_MS = 3600 * 1000,
    EARLY_MS = 10 * 60 * 1000, /* a log file that goes this much too early was deleted for space */
};

struct digest_state {
    pthread_mutex_t making; /* guards `tables` */
    struct table_digest tables[DIGEST_TABLES];
    atomic_int completeness;
    atomic_uint wanted_tables; /* a bit for each */
    pthread_mutex_t lock;      /* guards the members below */
    char master[DIGEST_ADDRESS];
};

static struct digest_state *state_of(const struct broker *b)
{
    return b->replicas->digest;
}

/* ---- making a digest ---- */

static struct log_promise promise_of(struct broker *b)
{
    int64_t now = clock_wall_ms(), hours = b->store_conf->fileReservedTime;
    struct log_promise p = {store_log_begin(b->store), hours < now / HOUR_MS ? now - hours * HOUR_MS : 0};
    if (p.begin > 0 && store_earliest_time(b->store) > p.since_ms + EARLY_MS)
        p.since_ms = INT64_MAX;
    return p;
}

int digest_make(struct broker *b, bool all, struct digest *d, struct err *err)
{
    struct digest_state *state = state_of(b);
    char master[DIGEST_ADDRESS];
    bool ok = true;
    d->master = broker_is_master(b);
    d->follows = digest_master(b, master);
    d->promise = promise_of(b);
    d->retained = b->retained ? trash_copies_digest(b) : 0;
    if (store_digest(b->store, all, &d->store, err))
        return -1;
    d->has_timers = b->timer && timer_digest(b, d->store.range.end, d->due_after_ms, &d->timers);
    pthread_mutex_lock(&state->making);
    for (int t = 0; t < DIGEST_TABLES && ok; t++) {
        ok = table_digest_update(&state->tables[t], b, (enum copied_table)t);
        d->tables[t] = state->tables[t].sum;
    }
    pthread_mutex_unlock(&state->making);
    return ok ? 0 : err_set(err, ENOMEM, "out of memory for the digest of the tables");
}

bool digest_knows_topic(struct broker *b, struct str topic)
{
    return topic_is_system(b->topics, topic) || topic_settings(b->topics, topic) != NULL;
}

void digest_repair_timers(struct broker *b)
{
    if (b->timer)
        timer_repair(b);
}

/* ---- as JSON ---- */

static void write_sums(struct jw *w, const char *key, const uint64_t *sums, size_t n)
{
    jw_karray(w, key);
    for (size_t i = 0; i < n; i++)
        jw_i64(w, (int64_t)sums[i]);
    jw_end_array(w);
}

static bool read_sums(const struct json *list, uint64_t *sums, size_t n)
{
    if (list == NULL || list->kind != JSON_ARRAY || list->count != n)
        return false;
    JSON_EACH(sum, list)
        *sums++ = (uint64_t)json_int(sum, 0);
    return true;
}

void digest_write(struct jw *w, const struct digest *d)
{
    jw_begin_object(w);
    jw_members(w, JW("version", VERSION), JW("logBegin", d->store.range.begin), JW("logEnd", d->store.range.end),
               JW("dueAfter", d->due_after_ms), JW("promisedOffset", d->promise.begin),
               JW("promisedSince", d->promise.since_ms), JW_BOOL("master", d->master), JW_BOOL("follows", d->follows),
               JW("examined", (int64_t)d->store.examined), JW("retained", d->retained),
               JW_BOOL("sumsContents", true)); /* 0.6.0 compares contents only if it reads this */
    write_sums(w, "queues", d->store.sums, DIGEST_BUCKETS);
    write_sums(w, "tables", d->tables, DIGEST_TABLES);
    if (d->has_timers)
        write_sums(w, "timers", &d->timers, 1);
    jw_end_object(w);
}

bool digest_read(const struct json *doc, struct digest *out)
{
    *out = (struct digest){
        .store.range = {json_i64(doc, "logBegin", -1), json_i64(doc, "logEnd", -1)},
        .due_after_ms = json_i64(doc, "dueAfter", -1),
        .promise = {json_i64(doc, "promisedOffset", -1), json_i64(doc, "promisedSince", -1)},
        .retained = json_i64(doc, "retained", 0),
        .master = json_bool(doc, "master", false),
        .follows = json_bool(doc, "follows", false),
    };
    out->has_timers = read_sums(json_get(doc, "timers"), &out->timers, 1);
    return json_i64(doc, "version", 0) == VERSION && out->store.range.begin >= 0 && out->due_after_ms >= 0 &&
           out->promise.begin >= 0 && out->promise.since_ms >= 0 &&
           read_sums(json_get(doc, "queues"), out->store.sums, DIGEST_BUCKETS) &&
           read_sums(json_get(doc, "tables"), out->tables, DIGEST_TABLES);
}

void log_contents_write(struct jw *w, const struct log_contents *c)
{
    jw_object(w, JW("contentsEnd", c->end), JW("contents", (int64_t)c->sum));
}

bool log_contents_read(const struct json *doc, struct log_contents *out)
{
    *out = (struct log_contents){json_i64(doc, "contentsEnd", -1), (uint64_t)json_i64(doc, "contents", 0)};
    return out->end >= 0;
}

void queue_digest_write(struct jw *w, const struct queue_digest *q)
{
    jw_begin_object(w);
    jw_members(w, JW("topic", q->topic), JW("id", q->id), JW("begin", q->bounds.begin), JW("end", q->bounds.end),
               JW("logEnd", q->log_end));
    if (q->from >= 0)
        jw_members(w, JW("from", q->from), JW_BOOL("doubtful", q->doubtful));
    jw_end_object(w);
}

bool queue_digest_read(const struct json *item, struct queue_digest *out)
{
    int64_t id = json_i64(item, "id", -1);
    *out = (struct queue_digest){.topic = json_str(item, "topic"),
                                 .id = (int32_t)id,
                                 .bounds = {json_i64(item, "begin", -1), json_i64(item, "end", -1)},
                                 .log_end = json_i64(item, "logEnd", -1),
                                 .from = json_i64(item, "from", -1),
                                 .doubtful = json_bool(item, "doubtful", false)};
    return !str_blank(out->topic) && id >= 0 && id <= INT32_MAX && out->bounds.begin >= 0 &&
           out->bounds.begin <= out->bounds.end && out->log_end >= 0;
}

/* ---- the state of this broker ---- */

struct digest_state *digest_state_new(void)
{
    struct digest_state *d = calloc(1, sizeof *d);
    if (d == NULL)
        return NULL;
    pthread_mutex_init(&d->making, NULL);
    pthread_mutex_init(&d->lock, NULL);
    return d;
}

void digest_state_free(struct digest_state *d)
{
    for (size_t t = 0; t < DIGEST_TABLES; t++)
        table_digest_free(&d->tables[t]);
    pthread_mutex_destroy(&d->making);
    pthread_mutex_destroy(&d->lock);
    free(d);
}

void digest_set_completeness(struct broker *b, enum completeness c)
{
    atomic_store(&state_of(b)->completeness, c);
}

bool digest_fetches(const struct broker *b)
{
    int c = atomic_load(&state_of(b)->completeness);
    return c == FETCHES || (c == UNVERIFIED && store_log_begin(b->store) > 0);
}

bool digest_has_less(const struct broker *b)
{
    return digest_fetches(b) || atomic_load(&state_of(b)->completeness) == DIFFERS;
}

void digest_is_due(struct broker *b)
{
    if (b->replication)
        b->replication->verify_soon(b->replication->arg);
}

void digest_follow(struct broker *b, const char *master)
{
    struct digest_state *d = state_of(b);
    pthread_mutex_lock(&d->lock);
    snprintf(d->master, sizeof d->master, "%s", master ? master : "");
    pthread_mutex_unlock(&d->lock);
    if (master)
        digest_is_due(b);
}

bool digest_master(const struct broker *b, char out[DIGEST_ADDRESS])
{
    struct digest_state *d = state_of(b);
    pthread_mutex_lock(&d->lock);
    memcpy(out, d->master, sizeof d->master);
    pthread_mutex_unlock(&d->lock);
    return out[0] != '\0';
}

void digest_table_differs(struct broker *b, enum copied_table table)
{
    atomic_fetch_or(&state_of(b)->wanted_tables, 1u << table);
}

bool digest_wants_table(struct broker *b, enum copied_table table)
{
    return atomic_fetch_and(&state_of(b)->wanted_tables, ~(1u << table)) >> table & 1;
}
