/*
 * The key-value table that admin tools keep in the name server (namespace, key, value), saved as JSON on every change.
 * The previous content is kept in a copy ending in .bak. Thread-safe.
 */
#ifndef CROCKET_NAMESRV_KV_CONFIG_H
#define CROCKET_NAMESRV_KV_CONFIG_H

#include "base/arena.h"
#include "base/err.h"
#include "model/pinned_list.h"
#include "model/refusal.h"
#include "model/topic_list.h"

#define KV_NAMESPACE_ORDER STR_LIT(ORDER_NAMESPACE)

struct kv_config;
struct settings;

/* Reads the file if it exists. Returns NULL with err set if the file is not valid. */
struct kv_config *kv_config_open(const char *path, struct err *err);
void kv_config_free(struct kv_config *kv);

/* Sets a function that is called after each change, before the file is written. There is only one; set it before the
 * first change. */
void kv_config_on_change(struct kv_config *kv, void (*fn)(void *arg, struct str ns), void *arg);

/* Returns the value, copied to the arena; null when absent. */
struct str kv_config_value(struct kv_config *kv, struct arena *arena, struct str ns, struct str key);
bool kv_config_get(struct kv_config *kv, struct arena *arena, struct str ns, struct str key, struct str *value,
                   struct refusal *no);
/* Lists all pairs of a namespace, sorted by key, in the arena. */
bool kv_config_list(struct kv_config *kv, struct arena *arena, struct str ns, struct kv_table *out, struct refusal *no);
/* Change the table and write the file, so they may block. A null value removes the key and keeps the namespace. If
 * saving fails, the change is still in effect in memory. */
bool kv_config_put(struct kv_config *kv, struct str ns, struct str key, struct str value, struct refusal *no);
bool kv_config_delete(struct kv_config *kv, struct str ns, struct str key, struct refusal *no);

/* Makes it a target of the machine's settings, before other threads use it. changed_ms: as in struct settings_file. */
int kv_config_share(struct kv_config *kv, struct settings *table, int64_t changed_ms, struct err *err);
void kv_config_take_settings(struct kv_config *kv); /* takes the changes of other machines; may block */

#endif
