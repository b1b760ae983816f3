/*
 * TopicConfig and the tables of them that brokers send and keep (topics.json, GET_ALL_TOPIC_CONFIG, REGISTER_BROKER).
 *
 * Memory: reading fills structs whose strings and arrays are views into the arena or the parsed text; a caller that
 * keeps one copies it (topic_config_copy). Thread-safe.
 */
#ifndef CROCKET_MODEL_TOPIC_CONFIG_H
#define CROCKET_MODEL_TOPIC_CONFIG_H

#include "base/json/json.h"
#include "model/data_version.h"
#include "model/topic_list.h"
#include "model/topic_queue_mapping.h"

enum topic_filter_type { TOPIC_FILTER_SINGLE_TAG, TOPIC_FILTER_MULTI_TAG };

enum { TOPIC_NEW_QUEUES = 8 }; /* on each broker, for a topic that a tool or a client creates without a number */
enum topic_perm { TOPIC_PERM_INHERIT = 1, TOPIC_PERM_WRITE = 2, TOPIC_PERM_READ = 4 };
enum topic_sys_flag { TOPIC_FLAG_UNIT = 1, TOPIC_FLAG_UNIT_SUB = 2 };

struct topic_config {
    struct str name;
    int32_t read_queue_nums;
    int32_t write_queue_nums;
    int32_t perm; /* permissions: bits of enum topic_perm */
    int32_t topic_sys_flag;
    enum topic_filter_type filter_type;
    bool order;
    const struct kv_pair *attributes;
    size_t attribute_count;
};

/* Topic that brokers offer if they create topics on the first send. A new topic gets as many queues as this one. */
#define TOPIC_DEFAULT "TBW102"

/* RocketMQ's own defaults: 16 queues to read and write, perm 6. */
#define TOPIC_CONFIG_DEFAULT(topic_name)                                                                               \
    ((struct topic_config){.name = (topic_name), .read_queue_nums = 16, .write_queue_nums = 16, .perm = 6})

const char *topic_filter_type_name(enum topic_filter_type type);
enum topic_filter_type topic_filter_type_parse(struct str name); /* returns SINGLE_TAG if the name is unknown */
/* Returns a null string if the attribute is absent. */
struct str topic_attribute_get(const struct topic_config *c, struct str key);
/* An attribute. Without it gRPC and HTTP have rules of their own for the queue of a key, in place of route_key_queue. */
#define KEY_HASH      "key.hash"
#define KEY_HASH_JAVA "java"
bool topic_has_key_hash(const struct topic_config *c);
/* An attribute of a batch topic, whose only value is "true". Crocket's producers compress whole batches for such a topic. */
#define TOPIC_STREAM "stream"
bool topic_is_stream(const struct topic_config *c);
bool topic_config_eq(const struct topic_config *a,
                     const struct topic_config *b); /* compares all members; the order of attributes does not matter */
/* Makes a deep copy in one malloc'd block: free() it. Returns NULL when out of memory. */
struct topic_config *topic_config_copy(const struct topic_config *c);

/* Reads a topic; absent members get the defaults. Returns false if json is not an object, or when out of memory. */
bool topic_config_read(struct arena *arena, const struct json *json, struct topic_config *out);
void topic_config_write(struct jw *w, const struct topic_config *c);
/* Writes TopicConfigAndQueueMapping, which has the mapping of a static topic as a member. mapping: NULL if there is
 * none. */
void topic_config_write_mapped(struct jw *w, const struct topic_config *c, const struct topic_queue_mapping *mapping);

/* Read and write the one-line form of compressed registrations: "name read write perm filterType attributesJSON". */
bool topic_config_read_line(struct arena *arena, struct str line, struct topic_config *out);
void topic_config_write_line(struct buf *out, const struct topic_config *c);

/* TopicConfigSerializeWrapper and TopicConfigAndMappingSerializeWrapper. */
struct topic_config_wrapper {
    struct data_version data_version;
    struct data_version mapping_data_version;
    struct topic_config *topics;
    size_t topic_count;
    struct topic_queue_mapping *mapping_infos; /* mappings without their hosted queues */
    size_t mapping_info_count;
    struct topic_queue_mapping *mapping_details;
    size_t mapping_detail_count;
};

/* Reads a topic table, with or without the mappings of static topics. Returns false if json is not an object, or when
 * out of memory. */
bool topic_config_wrapper_read(struct arena *arena, const struct json *json, struct topic_config_wrapper *out);
void topic_config_wrapper_write(struct jw *w, const struct topic_config_wrapper *t);

#endif
