/* The file: {"topics":{"origin":7,"version":12,"shared":true},"groups":{..},..} */
#include "broker/ha/table_origins.h"

#include "base/log.h"
#include "broker/access/users.h"
#include "broker/broker_int.h"
#include "broker/saved/saved_file.h"
#include "broker/saved/saved_table.h"
#include "os/host.h"
#include <errno.h>
#include <stdlib.h>

enum {
    UNKNOWN = 0,
    FIRST = 1, /* origin of tables that were written without origins, and of their copies */
};

struct origin {
    int64_t id;
    int64_t version; /* the table has had at least this version */
    bool shared;     /* the table was a master's, or that of a master under a controller */
};

struct table_origins {
    pthread_mutex_t lock;
    char *path;
    /* The log was empty at the start. Tables that are not shared then come from elsewhere, and are not returned. */
    bool is_new;
    bool dirty;
    struct origin of[COPIED_TABLES];
    atomic_bool is_awaited[COPIED_TABLES]; /* table_is_here */
};

static int64_t version_of(struct broker *b, enum copied_table t)
{
    if (t == COPY_CONSUMER_OFFSETS) /* their version does not count each change */
        return offset_version(b->offsets).counter + (offset_saved_ms(b->offsets) > 0);
    struct saved_table *table = copied_saved_table(b, t);
    pthread_rwlock_rdlock(&table->lock);
    int64_t counter = table->version.counter;
    pthread_rwlock_unlock(&table->lock);
    return counter;
}

/* Call with the lock held. */
static void save(struct table_origins *o)
{
    struct buf text = {0};
    struct jw w = jw_pretty_to(&text);
    struct err err;
    jw_begin_object(&w);
    for (int t = 0; t < COPIED_TABLES; t++) {
        if (copied_table_name(t) == NULL)
            continue;
        jw_key(&w, str_from(copied_table_name(t)));
        jw_object(&w, JW("origin", o->of[t].id), JW("version", o->of[t].version), JW("shared", o->of[t].shared));
    }
    jw_end_object(&w);
    o->dirty = saved_file_write(o->path, &text, &err) < 0;
    if (o->dirty)
        LOG_LIMITED(LOG_WARN, "ha", "%s", err.text);
    buf_free(&text);
}

struct table_origins *table_origins_load(struct broker *b)
{
    struct table_origins *o = calloc(1, sizeof *o);
    if (o == NULL)
        return NULL;
    struct arena a = {0};
    const struct json *doc = NULL;
    struct err err = {0};
    pthread_mutex_init(&o->lock, NULL);
    o->path = saved_file_path(b->config_dir, "tableOrigins.json");
    o->is_new = store_log_end(b->store) == 0;
    bool follows = b->conf->enableControllerMode && broker_is_slave(b);
    access_await_copy(b->access, follows);
    bool loaded = o->path && saved_file_load(o->path, &a, &doc, &err) == 0;
    if (!loaded && (o->path == NULL || err.code == ENOMEM)) {
        arena_free(&a);
        table_origins_free(o);
        return NULL;
    }
    if (!loaded)
        LOG(LOG_WARN, "ha", "%s", err.text);
    for (int t = 0; t < COPIED_TABLES; t++) {
        const char *name = copied_table_name(t);
        if (name == NULL)
            continue;
        const struct json *saved = json_get(doc, name);
        int64_t version = version_of(b, t);
        o->of[t] = (struct origin){json_i64(saved, "origin", version > 0 ? FIRST : UNKNOWN), version,
                                   json_bool(saved, "shared", false)};
        o->dirty |= saved == NULL;
        o->is_awaited[t] = follows && o->of[t].id == UNKNOWN;
        if (version >= json_i64(saved, "version", 0))
            continue;
        LOG(LOG_WARN, "ha",
            "the table of %s in %s is missing or older than it was; replicas that have it will return it", name,
            b->config_dir);
        o->of[t].id = UNKNOWN;
        o->dirty = true;
    }
    if (o->dirty) /* at once: the table's version soon catches up */
        save(o);
    arena_free(&a);
    return o;
}

void table_origins_free(struct table_origins *o)
{
    if (o == NULL)
        return;
    pthread_mutex_destroy(&o->lock);
    free(o->path);
    free(o);
}

void table_origins_save(struct broker *b, bool stopping)
{
    struct table_origins *o = b->origins;
    if (o == NULL)
        return;
    pthread_mutex_lock(&o->lock);
    for (int t = 0; t < COPIED_TABLES; t++) {
        if (copied_table_name(t) == NULL || (o->of[t].version > 0 && !stopping))
            continue;
        int64_t version = version_of(b, t);
        version = stopping ? version : version > 0; /* a crash can lose the latest changes */
        o->dirty |= version != o->of[t].version;
        o->of[t].version = version;
    }
    if (o->dirty)
        save(o);
    pthread_mutex_unlock(&o->lock);
}

/* Call with the lock held. */
static void set(struct table_origins *o, enum copied_table t, int64_t id, bool shared)
{
    if (o->of[t].id == id && o->of[t].shared == shared)
        return;
    o->of[t].id = id;
    o->of[t].shared = shared;
    save(o);
}

int64_t table_origin(struct broker *b, enum copied_table t)
{
    struct table_origins *o = b->origins;
    bool is_master = broker_is_master(b);
    uint64_t dice = 0;
    if (copied_table_name(t) == NULL)
        return FIRST;
    pthread_mutex_lock(&o->lock);
    int64_t id = o->of[t].id;
    if (id == UNKNOWN) {
        host_random(&dice, sizeof dice);
        id = (int64_t)(dice >> 12) + FIRST + 1; /* exact in any reader of JSON */
    }
    if (is_master)
        set(o, t, id, o->of[t].shared || b->epochs);
    pthread_mutex_unlock(&o->lock);
    return id;
}

bool table_origin_differs(struct broker *b, enum copied_table t, int64_t origin)
{
    struct table_origins *o = b->origins;
    pthread_mutex_lock(&o->lock);
    const struct origin *own = &o->of[t];
    bool differs = origin != UNKNOWN && own->id != UNKNOWN && own->id != origin && (own->shared || !o->is_new);
    pthread_mutex_unlock(&o->lock);
    return differs;
}

void table_origin_adopt(struct broker *b, enum copied_table t, int64_t origin)
{
    pthread_mutex_lock(&b->origins->lock);
    if (copied_table_name(t))
        set(b->origins, t, origin == UNKNOWN ? FIRST : origin, true);
    pthread_mutex_unlock(&b->origins->lock);
}

void table_origin_forget(struct broker *b, enum copied_table t)
{
    pthread_mutex_lock(&b->origins->lock);
    set(b->origins, t, UNKNOWN, false);
    pthread_mutex_unlock(&b->origins->lock);
}

void table_has_come(struct broker *b, enum copied_table t)
{
    b->origins->is_awaited[t] = false;
    if (t == COPY_USERS)
        access_await_copy(b->access, false);
}

bool table_is_here(const struct broker *b, enum copied_table t, struct refusal *no)
{
    return __builtin_expect(!atomic_load_explicit(&b->origins->is_awaited[t], memory_order_relaxed), 1) ||
           refuse(
               no, REFUSED_SERVICE_NOT_AVAILABLE,
               "this replica is new, and has not copied the %s from its master yet: try again, or use another broker",
               copied_table_name(t));
}
