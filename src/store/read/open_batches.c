#include "store/read/open_batches.h"

#include "base/list.h"
#include "base/log.h"
#include "base/map.h"
#include "os/mapping.h"
#include "store/read/read_int.h"
#include <stdlib.h>

enum { CACHE_BYTES = 64 << 20 };

/* The log offset is not enough: after a failover has cut the log, another record may be there. */
struct batch_key {
    uint64_t store, physical_offset, store_time;
    uint32_t size, body_crc;
};

struct open_batch {
    struct inner_batch batch;
    struct batch_key key;
    struct list node;
    size_t bytes;
    atomic_int refs; /* its readers, and the cache */
};

static struct {
    pthread_mutex_t lock;
    struct map by_key;
    struct list by_use; /* the most recently used batch is the last */
    size_t bytes;
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER, .by_use = {&cache.by_use, &cache.by_use}};

static struct str text_of(const struct batch_key *key)
{
    return str_make((const char *)key, sizeof *key);
}

void open_batch_release(const struct inner_batch *b)
{
    struct open_batch *o = LIST_ENTRY((uintptr_t)b, struct open_batch, batch);
    if (atomic_fetch_sub(&o->refs, 1) > 1)
        return;
    inner_batch_free(&o->batch);
    free(o);
}

/* The caller has the lock. */
static void drop(struct open_batch *o)
{
    map_del(&cache.by_key, text_of(&o->key));
    list_del(&o->node);
    cache.bytes -= o->bytes;
    open_batch_release(&o->batch);
}

static struct open_batch *find(const struct batch_key *key)
{
    pthread_mutex_lock(&cache.lock);
    struct open_batch *o = map_get(&cache.by_key, text_of(key));
    if (o) {
        atomic_fetch_add(&o->refs, 1);
        list_del(&o->node);
        list_add_tail(&cache.by_use, &o->node);
    }
    pthread_mutex_unlock(&cache.lock);
    return o;
}

/* If another thread was faster, or memory is short, the batch serves only one read. */
static void keep(struct open_batch *o)
{
    pthread_mutex_lock(&cache.lock);
    if (map_get(&cache.by_key, text_of(&o->key)) == NULL && map_put(&cache.by_key, text_of(&o->key), o, NULL)) {
        while (cache.bytes + o->bytes > CACHE_BYTES && !list_empty(&cache.by_use))
            drop(LIST_ENTRY(list_pop(&cache.by_use), struct open_batch, node));
        atomic_fetch_add(&o->refs, 1);
        list_add_tail(&cache.by_use, &o->node);
        cache.bytes += o->bytes;
    }
    pthread_mutex_unlock(&cache.lock);
}

static void report(const struct msg *record, enum inner_result result)
{
    if (result == INNER_UNSUPPORTED)
        LOG_LIMITED(LOG_ERROR, "store",
                    "cannot deliver the batch at offset %lld of topic %.*s, queue %d: this program was built without "
                    "the library that decompresses it",
                    (long long)record->queue_offset, STR_ARG(record->topic), record->queue_id);
    if (result == INNER_MALFORMED || result == INNER_TOO_LARGE)
        LOG_LIMITED(LOG_WARN, "store",
                    "the batch at offset %lld of topic %.*s, queue %d is malformed or too large to unpack; it is "
                    "delivered as one message",
                    (long long)record->queue_offset, STR_ARG(record->topic), record->queue_id);
}

const struct inner_batch *open_batch_get(const struct store *s, const struct msg_view *record, bool *is_damaged)
{
    const struct batch_key key = {(uintptr_t)s, (uint64_t)record->m.physical_offset, (uint64_t)record->m.store_time,
                                  record->size, record->body_crc};
    const uint32_t mark = mapping_mark();
    struct open_batch *o = find(&key);
    /* The messages get new checksums, which would hide any damage. */
    *is_damaged = o == NULL && !store_record_intact(s, record);
    if (o)
        return &o->batch;
    if (*is_damaged || (o = malloc(sizeof *o)) == NULL)
        return NULL;
    *o = (struct open_batch){.key = key, .refs = 1};
    enum inner_result result = inner_batch_open(&record->m, INNER_READ_MAX, &o->batch);
    report(&record->m, result);
    if (result == INNER_NO_MEMORY || result == INNER_UNSUPPORTED || !mapping_intact(mark)) {
        open_batch_release(&o->batch);
        return NULL;
    }
    o->bytes = sizeof *o + o->batch.entries.cap + o->batch.common.cap + (size_t)o->batch.count * sizeof(uint32_t);
    keep(o);
    return &o->batch;
}

void open_batches_forget(const struct store *s)
{
    pthread_mutex_lock(&cache.lock);
    LIST_EACH_SAFE(o, &cache.by_use, struct open_batch, node)
        if (o->key.store == (uintptr_t)s)
            drop(o);
    if (list_empty(&cache.by_use))
        map_free(&cache.by_key, NULL);
    pthread_mutex_unlock(&cache.lock);
}
