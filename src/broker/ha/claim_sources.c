#include "broker/ha/claim_sources.h"

#include "base/arena.h"
#include "base/map_value.h"
#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "message/multi_dispatch.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    PREVIEW_MS = CLAIMS_FRESH_MS / 4, /* pause between two previews */
    WANTED_MS = 60000,                /* previews go on for so long after claims were wanted */
    STARTS_MS = 600000,               /* results of searches are forgotten after that, since a log can be cut */
    KEY_MAX = 320,
};

struct offsets_preview {
    atomic_int users;
    struct offset_manager *table;
};

struct found_start {
    int64_t offset;
    int64_t end; /* of the queue at the search */
};

struct claim_sources {
    pthread_mutex_t lock;
    int64_t copied_ms, previewed_ms, wanted_ms; /* monotonic; 0: never */
    struct offsets_preview *preview;            /* may be NULL */
    struct map starts;                          /* "TIME QUEUE TOPIC" -> struct found_start */
    int64_t starts_until;
};

struct claim_sources *claim_sources_new(void)
{
    struct claim_sources *s = calloc(1, sizeof *s);
    if (s)
        pthread_mutex_init(&s->lock, NULL);
    return s;
}

static void release_preview(struct offsets_preview *p)
{
    if (p == NULL || atomic_fetch_sub(&p->users, 1) > 1)
        return;
    offset_manager_free(p->table);
    free(p);
}

void claim_sources_free(struct claim_sources *s)
{
    if (s == NULL)
        return;
    release_preview(s->preview);
    map_free(&s->starts, free);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* ---- replicas ---- */

static bool is_within(int64_t then_ms, int64_t ms)
{
    return then_ms && clock_mono_ms() - then_ms < ms;
}

void claims_note_copy(struct broker *b, int64_t asked_ms)
{
    struct claim_sources *s = b->claim_sources;
    struct offsets_preview *outdated = NULL;
    pthread_mutex_lock(&s->lock);
    s->copied_ms = asked_ms;
    if (asked_ms >= s->previewed_ms) {
        outdated = s->preview;
        s->preview = NULL;
    }
    pthread_mutex_unlock(&s->lock);
    release_preview(outdated);
}

bool claims_want_preview(struct broker *b)
{
    struct claim_sources *s = b->claim_sources;
    pthread_mutex_lock(&s->lock);
    bool wants = is_within(s->wanted_ms, WANTED_MS) && !is_within(s->copied_ms, CLAIMS_FRESH_MS) &&
                 !is_within(s->previewed_ms, PREVIEW_MS);
    pthread_mutex_unlock(&s->lock);
    return wants;
}

/* Returns false if out of memory, since a missing offset would be a missing claim. */
static bool take_offset(struct offset_manager *m, struct str key, int64_t queue_id, int64_t offset)
{
    struct str topic, group;
    if (offset < 0 || queue_id < 0 || queue_id > UINT16_MAX || !msg_split_topic_group(key, &topic, &group))
        return true;
    offset_copy(m, group, topic, (int32_t)queue_id, offset);
    return offset_query(m, group, topic, (int32_t)queue_id) == offset;
}

static bool take_start(struct offset_manager *m, struct str key, int64_t ms)
{
    struct str topic, group;
    if (ms <= 0 || !msg_split_topic_group(key, &topic, &group) || !offset_has_start_time(topic))
        return true;
    offset_copy_start(m, key, ms);
    return offset_start_time(m, group, topic) == ms;
}

static bool take_table(struct offset_manager *m, const struct json *doc)
{
    bool whole = true;
    JSON_EACH(entry, json_get(doc, "offsetTable")) {
        JSON_EACH(queue, entry)
            whole &= entry->kind == JSON_OBJECT &&
                     take_offset(m, json_text(entry->key), json_int(queue->key, -1), json_int(queue, -1));
        whole &= take_start(m, json_text(entry->key), 1); /* Java's broker has no start times */
    }
    JSON_EACH(entry, json_get(doc, "lmqOffsetTable"))
        whole &= take_offset(m, json_text(entry->key), MSG_LMQ_QUEUE_ID, json_int(entry, -1));
    JSON_EACH(entry, json_get(doc, "startTable"))
        whole &= take_start(m, json_text(entry->key), json_int(entry, 0));
    return whole;
}

static struct offsets_preview *read_preview(struct broker *b, struct str text, struct err *err)
{
    struct arena a = {0};
    struct offsets_preview *p = calloc(1, sizeof *p);
    const struct json *doc = json_parse(&a, text, err), *table = json_get(doc, "offsetTable");
    if (p)
        *p = (struct offsets_preview){1, offset_manager_new(b->config_dir, true)}; /* it is never saved */
    bool whole = p && p->table && table && table->kind == JSON_OBJECT && take_table(p->table, doc);
    arena_free(&a);
    if (whole)
        return p;
    err_fill(err, EPROTO, "the master's offsets cannot be read, or there is no memory for them");
    release_preview(p);
    return NULL;
}

int claims_take_preview(struct broker *b, struct str text, int64_t asked_ms, struct err *err)
{
    struct claim_sources *s = b->claim_sources;
    struct offsets_preview *p = read_preview(b, text, err);
    pthread_mutex_lock(&s->lock);
    struct offsets_preview *former = s->preview;
    s->preview = p;
    s->previewed_ms = asked_ms;
    pthread_mutex_unlock(&s->lock);
    release_preview(former);
    return p ? 0 : -1;
}

struct claim_offsets claim_offsets_get(struct broker *b)
{
    struct claim_sources *s = b->claim_sources;
    struct claim_offsets o = {0};
    if (broker_is_master(b))
        return (struct claim_offsets){b->offsets};
    pthread_mutex_lock(&s->lock);
    s->wanted_ms = clock_mono_ms();
    if (s->preview && is_within(s->previewed_ms, CLAIMS_FRESH_MS)) {
        o = (struct claim_offsets){s->preview->table, s->preview};
        atomic_fetch_add(&s->preview->users, 1);
    } else if (is_within(s->copied_ms, CLAIMS_FRESH_MS)) {
        o.table = b->offsets;
    }
    pthread_mutex_unlock(&s->lock);
    return o;
}

void claim_offsets_release(struct claim_offsets o)
{
    release_preview(o.preview);
}

/* ---- groups without an offset ---- */

/* A search that has found no message holds until the queue gets one. */
static bool is_valid(const struct found_start *f, int64_t end)
{
    return f->offset < f->end ? end >= f->end : end == f->end;
}

int64_t claim_offset_since(struct broker *b, const struct cq *q, int64_t start_ms)
{
    struct claim_sources *s = b->claim_sources;
    char text[KEY_MAX];
    int n = snprintf(text, sizeof text, "%" PRId64 " %d %.*s", start_ms, cq_id(q), STR_ARG(cq_topic(q)));
    struct found_start found = {-1, cq_max(q)};
    if (start_ms <= 1 || n >= KEY_MAX || found.end <= cq_min(q))
        return 0;
    const struct str key = str_make(text, (size_t)n);
    pthread_mutex_lock(&s->lock);
    if (clock_due(clock_mono_ms(), &s->starts_until, STARTS_MS))
        map_clear(&s->starts, free);
    struct found_start *known = map_get(&s->starts, key);
    if (known && is_valid(known, found.end))
        found = *known;
    pthread_mutex_unlock(&s->lock);
    if (found.offset >= 0)
        return found.offset;

    found.offset = queue_offset_since(b, cq_topic(q), cq_id(q), start_ms);
    if (found.offset <= cq_min(q)) /* older messages may still come from another replica */
        found.offset = 0;
    pthread_mutex_lock(&s->lock);
    known = map_value(&s->starts, key, sizeof *known);
    if (known)
        *known = found;
    pthread_mutex_unlock(&s->lock);
    return found.offset;
}
