/*
 * TopicList, a list of topic names, and KVTable, a map from texts to texts. Strings and arrays are views into the arena
 * or the parsed text. Thread-safe.
 */
#ifndef CROCKET_MODEL_TOPIC_LIST_H
#define CROCKET_MODEL_TOPIC_LIST_H

#include "base/json/json.h"

struct topic_list {
    struct str broker_addr; /* null if the list has no address */
    struct str *topics;
    size_t topic_count;
};

bool topic_list_read(struct arena *arena, const struct json *json, struct topic_list *out);
void topic_list_write(struct jw *w, const struct topic_list *l);

struct kv_pair {
    struct str key;
    struct str value;
};

struct kv_table {
    struct kv_pair *pairs;
    size_t pair_count;
};

bool kv_table_read(struct arena *arena, const struct json *json, struct kv_table *out);
void kv_table_write(struct jw *w, const struct kv_table *t);
struct str kv_table_get(const struct kv_table *t, struct str key); /* returns a null string if the key is absent */
/* Return a value as a number, 0 when absent. If the value has several numbers, such as "10s 60s 600s", the first one
 * counts. */
int64_t kv_table_i64(const struct kv_table *t, const char *key);
double kv_table_double(const struct kv_table *t, const char *key);

#endif
