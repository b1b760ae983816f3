#include "store/index/feed.h"

#include "base/array.h"
#include "base/javahash.h"
#include "store/index/index.h"

#include <stdlib.h>
#include <string.h>

/* ---- hashes ---- */

/* Keys are hashed as "TOPIC#KEY", and tags as "TOPIC#T#TAGS". Returns the hash of "TOPIC#". */
static int32_t hash_topic(struct str topic)
{
    return (int32_t)((uint32_t)java_hash(topic) * 31 + '#');
}

static int32_t hash_key(int32_t of_topic, struct str key)
{
    int32_t h = java_hash_more(of_topic, key);
    return h == INT32_MIN ? 0 : abs(h);
}

static int32_t hash_tags(int32_t of_topic, struct str tags)
{
    return hash_key((int32_t)(((uint32_t)of_topic * 31 + 'T') * 31 + '#'), tags);
}

int32_t index_key_hash(struct str topic, struct str key)
{
    return hash_key(hash_topic(topic), key);
}

int32_t index_tags_hash(struct str topic, struct str tags)
{
    return hash_tags(hash_topic(topic), tags);
}

__attribute__((flatten)) bool index_key_list_add(struct index_key_list *l, struct str topic, const struct msg_keys *k,
                                                 int64_t offset, int64_t store_time)
{
    /* Each of KEYS but the last takes at least two bytes. */
    if (!ARRAY_ROOM(l->items, &l->cap, l->count + 3 + k->keys.len / 2))
        return false;
    int32_t of_topic = hash_topic(topic);
    struct str rest = k->keys, key;
    if (!str_is_null(k->unique))
        l->items[l->count++] = (struct index_key){offset, store_time, hash_key(of_topic, k->unique)};
    while (rest.len && str_split(&rest, ' ', &key))
        if (key.len)
            l->items[l->count++] = (struct index_key){offset, store_time, hash_key(of_topic, key)};
    if (k->tags.len)
        l->items[l->count++] = (struct index_key){offset, store_time, hash_tags(of_topic, k->tags)};
    return true;
}

void index_key_list_free(struct index_key_list *l)
{
    free(l->items);
    *l = (struct index_key_list){0};
}

/* ---- the feed ---- */

void index_feed_put(struct index_feed *f, const struct index_appended *a)
{
    struct index_key_list *l = &f->keys;
    if (f->from == f->to)
        f->from = f->to = a->from;
    if (a->from != f->to || l->count + a->n_keys > INDEX_FEED_MAX ||
        !ARRAY_ROOM(l->items, &l->cap, l->count + a->n_keys))
        return;
    if (a->n_keys)
        memcpy(l->items + l->count, a->keys, a->n_keys * sizeof *a->keys);
    l->count += a->n_keys;
    f->records += a->records;
    f->to = a->to;
}

void index_feed_take(struct index_feed *f, struct index_feed *out)
{
    const struct index_feed empty = {.keys = {out->keys.items, 0, out->keys.cap}};
    *out = *f;
    *f = empty;
}
