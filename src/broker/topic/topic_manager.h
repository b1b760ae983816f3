/*
 * Topics of this broker: their configurations, which are saved in config/topics.json, rules for creating topics, and
 * system topics.
 *
 * Ownership: a struct topic lives until the manager is freed, even if the topic is deleted (then `deleted` is set and
 * it is no longer found), so pointers may be kept. Members that change are atomic or read under the manager's lock.
 * Threads: any. topic_find takes only a read lock.
 */
#ifndef CROCKET_BROKER_TOPIC_TOPIC_MANAGER_H
#define CROCKET_BROKER_TOPIC_TOPIC_MANAGER_H

#include "base/err.h"
#include "base/json/json.h"
#include "model/data_version.h"
#include "model/topic_config.h"
#include "os/clock.h"
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum { PERM_PRIORITY = 8, PERM_READ = 4, PERM_WRITE = 2, PERM_INHERIT = 1 };
enum { TOPIC_MAX_QUEUES = 65536, TOPIC_RESERVE_DEFAULT = -1 };

struct broker_conf;
struct store;
struct cq;
struct queue_places; /* defined in model/queue_places.h */
struct topic_stats;

/* Values of message.type: which messages a topic accepts. Enforced only for gRPC clients. */
enum topic_messages {
    TOPIC_NORMAL, /* also for topics without the attribute message.type */
    TOPIC_FIFO,
    TOPIC_DELAY,
    TOPIC_TRANSACTION,
    TOPIC_PRIORITY,
    TOPIC_LITE,
    TOPIC_MIXED,
    TOPIC_UNSPECIFIED,
};

const char *topic_messages_name(enum topic_messages m); /* returns the value of message.type, such as "FIFO" */
enum topic_messages topic_messages_of(const struct topic_config *c);

enum topic_arrival {
    TOPIC_WAS_HERE,
    TOPIC_ADDED,
    TOPIC_INHERITS, /* added, and still to get the attributes that it has on other brokers */
};

struct topic {
    struct str name; /* NUL-terminated */
    atomic_int perm, read_queues, write_queues, sys_flag;
    atomic_bool multi_tag, order, deleted;
    atomic_bool closed;           /* it is being deleted: sends are refused, and pops find nothing */
    atomic_bool outdated;         /* see topic_emptied */
    atomic_bool compacted;        /* cleanup.policy=COMPACTION: messages need a key */
    atomic_bool has_key_hash;     /* KEY_HASH in model/topic_config.h */
    atomic_int messages;          /* type of its messages: a value of enum topic_messages */
    atomic_int mirror_role;       /* a value of enum mirror_role */
    _Atomic int64_t mirror_epoch; /* its number; -1: none */
    /* attribute lite.topic.expiration: minutes after which unused lite topics expire; -1: never */
    atomic_int lite_minutes;
    /* reserve.time: how long tiered storage keeps messages; TOPIC_RESERVE_DEFAULT: not set */
    _Atomic int64_t reserve_hours;
    _Atomic int64_t retention_ms; /* topic_retention_ms, which counts before reserve_hours; -1: none */
    bool system;
    bool retry, dlq;    /* the name begins with %RETRY% or %DLQ% */
    atomic_bool batch;  /* the topic has queue.type=BatchCQ: a batch is stored as one record */
    atomic_bool stream; /* TOPIC_STREAM in model/topic_config.h */
    /* For a static topic: the segments of its queues on all brokers; otherwise NULL. Mappings are freed only with the
     * manager. */
    _Atomic(const struct topic_queue_mapping *) mapping;
    /* For an ordered topic that has moved: the brokers that have or had parts of its queues; otherwise NULL. Freed only
     * with the manager. */
    _Atomic(const struct queue_places *) places;
    _Atomic int64_t sought_ms; /* when a producer last sent a message here that belongs to another broker; 0: never */
    _Atomic(struct topic_stats *) stats; /* statistics of stored messages, created by the first topic_count_put */
    _Atomic(void *) queues;              /* consume queues of the topic, for topic_queue only */
    /* For admin/new_queues.h. Groups that only other brokers know may be owed the messages since this time; 0: all have
     * been asked. */
    _Atomic int64_t unsure_ms;
    atomic_int arrival; /* while it is unsure: a value of enum topic_arrival */
    bool is_due;        /* it is in the list of next_unsure; both are protected by the lock of new_topics */
    struct topic *next_unsure;
    struct { /* cache of admin/topic_size.c: bytes of a message and of the last hour, sum of the queues' ends */
        _Atomic int64_t mean, last_hour, ends, due_ms;
    } size;
};

struct topic_manager;

struct topic_manager *topic_manager_new(struct store *store, const char *config_dir);
/* Loads topics.json, or topics.json.bak if it is damaged. Without a file there are no topics. */
int topic_manager_load(struct topic_manager *m, struct err *err);
/* Sets the store if topic_manager_new was called without one. Call before topic_queue. Returns false if out of
 * memory. */
bool topic_set_store(struct topic_manager *m, struct store *store);
/* Sets enableLmq. Every name that begins with %LMQ% is then a valid topic with one queue, readable and writable, that
 * is not listed anywhere. Call before the first use. */
void topic_set_lmq(struct topic_manager *m, bool on);
/* counts the light message queues that have messages; slow, since it checks all queues */
int64_t topic_count_lmq(const struct topic_manager *m);
void topic_manager_free(struct topic_manager *m);
/* Sets the function that registers changed topics with the name servers. It is called after every change, on any
 * thread; n = 0 means all topics. */
void topic_manager_on_change(struct topic_manager *m, void (*fn)(void *arg, struct topic *const *changed, size_t n),
                             void *arg);
/* Sets the function that is called, with the table locked, for each topic that topic_ensure or topic_auto_create makes. */
void topic_manager_on_created(struct topic_manager *m, void (*fn)(void *arg, struct topic *t), void *arg);
/* Sets the function that waits until the name servers know all changes, for topic_wait_known. */
void topic_manager_on_wait(struct topic_manager *m, void (*fn)(void *arg), void *arg);
/* Waits until the name servers know all changes made so far, but not for slow ones. Blocks, so not for event loops. */
void topic_wait_known(struct topic_manager *m);

/* Records that a producer sent a message here because it does not know yet where the topic has moved. */
static inline void topic_sought(struct topic *t)
{
    atomic_store_explicit(&t->sought_ms, clock_mono_ms(), memory_order_relaxed);
}
/* The topic of a light message queue is created by this call, and stays. Where lite topics pass, use topic_settings. */
struct topic *topic_find(struct topic_manager *m, struct str name);
/* Like topic_find, but creates nothing: light message queues without a topic share one whose name is empty. */
const struct topic *topic_settings(struct topic_manager *m, struct str name);
/* returns a number that changes when a topic is deleted, loses queues or is no longer readable */
uint32_t topics_withdrawn(const struct topic_manager *m);
/* Returns a consume queue of the topic, and creates it if necessary. Returns NULL if the topic has no queue with this
 * id, or if out of memory. Cheap after the first call. */
struct cq *topic_queue(struct topic_manager *m, struct topic *t, int32_t queue_id);

/* Creates or changes a topic, saves it and tells the name servers. Returns NULL if refused, with the reason in err. */
struct topic *topic_put(struct topic_manager *m, const struct topic_config *c, struct err *err);
/* Creates or changes many topics, but saves them and tells the name servers only once. */
int topic_put_many(struct topic_manager *m, const struct topic_config *c, size_t n, struct err *err);
/* The same for whole configurations from another server or a file: one without attributes removes the present ones, whereas a
 * change without attributes keeps them. */
int topic_put_copies(struct topic_manager *m, const struct topic_config *c, size_t n, struct err *err);
/* Changes one attribute on the broker's own behalf, and leaves the rest of the topic. value null: removes it. Unless `was` is
 * NULL, this fails with EAGAIN if the attribute has another value now; an empty one stands for none. */
int topic_set_local(struct topic_manager *m, struct str name, const char *attribute, const struct str *was,
                    struct str value, struct err *err);
/* Removes the topic from the table. Its messages are deleted only by a record in the log (store/deletion.h). */
bool topic_delete(struct topic_manager *m, struct str name);
/* Notes that the master's table lacks a topic that has messages here, until topics_copied names it. */
void topic_doubt(struct topic_manager *m, struct str name);
/* Takes one such topic off the list; it may be deleted from the table. NULL: there is none. */
const struct topic *topic_next_doubted(struct topic_manager *m);
/* Notes that the store has deleted the topic's messages. If the table has the topic, it is `outdated` from now on: the
 * configuration may be that of the deleted incarnation or of the next. */
void topic_emptied(struct topic_manager *m, struct str name);
/* Makes the configurations of outdated topics count again. Call when the table is as new as the log. */
void topics_renew(struct topic_manager *m);
/* Returns the topic; creates it with these settings if it does not exist. For retry, dead-letter and system topics. */
struct topic *topic_ensure(struct topic_manager *m, struct str name, int32_t queues, int perm, int sys_flag,
                           struct err *err);
/* Creates a topic because a producer sends a message to it, with the settings of the default topic (TBW102). Returns
 * NULL if that is not allowed. */
struct topic *topic_auto_create(struct topic_manager *m, struct str name, struct str default_topic, int32_t queue_nums,
                                bool unit_mode, int32_t default_topic_queue_nums);

/* ---- static topics, saved in config/topicQueueMapping.json ---- */

struct mapping_change {
    bool force;   /* replace the present mapping whatever its epoch is, but keep queues that only the present one has */
    bool cleaned; /* only unused segments were removed, so the name servers need not be told */
};
/* Sets the mapping of a static topic, which may be created later. Saves it and tells the name servers. Returns -1 if it
 * does not continue the present mapping. */
int topic_mapping_put(struct topic_manager *m, const struct topic_queue_mapping *mapping, struct mapping_change how,
                      struct err *err);
void topic_mapping_delete(struct topic_manager *m, struct str topic);
bool topics_any_static(const struct topic_manager *m);
/* Returns the topic's mapping, valid until the manager is freed; NULL: the topic is not static. */
const struct topic_queue_mapping *topic_mapping_of(struct topic_manager *m, struct str topic);
/* Returns the queue for a message that has waited for its delivery time or the end of its transaction. That is
 * queue_id; if that queue has moved, another one on this broker that still accepts messages, if there is one. In a standby it is
 * MIRROR_DUE_QUEUE. */
int32_t topic_open_queue(struct topic_manager *m, struct str topic, int32_t queue_id);
/* Returns the mappings of all static topics, sorted by topic, and their version. Pointers in them are valid until the
 * manager is freed. Returns NULL if out of memory. */
struct topic_queue_mapping *topic_mapping_all(struct topic_manager *m, struct arena *a, size_t *n,
                                              struct data_version *version);
/* Returns the mappings of the given topics in the form for name servers, which has only the queues that this broker
 * leads. Returns NULL if out of memory. */
struct topic_queue_mapping *topic_mapping_infos(struct topic_manager *m, struct arena *a,
                                                const struct topic_config *topics, size_t topic_count, size_t *n);

/* Copies the topic's configuration to the arena. Returns false if there is no such topic. */
bool topic_config_of(struct topic_manager *m, struct str name, struct arena *a, struct topic_config *out);
/* Returns whether `step` is still the last step of the topic's move to other brokers, as recorded here (MOVE_STEP in
 * queue_places.h). */
bool topic_step_is(struct topic_manager *m, struct str name, struct str step);
/* Copies the configurations of all topics to the arena, sorted by name, and sets *n to their number. */
struct topic_config *topic_config_all(struct topic_manager *m, struct arena *a, size_t *n);
/* Copies the configurations of `most` topics at most, from the place *at on: at first 1, later as set by the last call,
 * which sets it to 0 at the end. A topic that changes meanwhile may come twice. */
struct topic_config *topic_page(struct topic_manager *m, struct arena *a, uint64_t *at, size_t most, size_t *n);
void topic_names(struct topic_manager *m, struct arena *a, struct str **names, size_t *n);
/* Iterates over the topics whose names fit retries of the pops of some *group in this topic. after: NULL at first. */
const struct topic *topic_next_retry(struct topic_manager *m, struct str topic, const struct topic *after,
                                     struct str *group);
struct data_version topic_version(struct topic_manager *m);
/* Increases the version although no topic has changed, so that name servers accept all topics of the next
 * registration. */
void topic_version_next(struct topic_manager *m);
/* Increases the version when this broker becomes master. Name servers then refuse registrations of masters with an
 * older epoch. */
void topic_version_promote(struct topic_manager *m, int32_t epoch);
/* Copies the configurations of the given topics that exist, and the version that belongs to them. names NULL: all
 * topics. */
struct topic_config *topic_snapshot(struct topic_manager *m, struct arena *a, const struct str *names, size_t *n,
                                    struct data_version *version);
/* ---- copying topics to replicas ---- */

struct change_page;
struct saved_table;
/* Appends topics that have changed: {"config":{TopicConfig},"mapping":{TopicQueueMappingDetail}}. */
void topics_write_page(struct topic_manager *m, struct change_page *p, struct buf *out);
/* Returns the table behind topics.json, for saved_table_begin_copy and the like. */
struct saved_table *topic_table(struct topic_manager *m);
/* End a copy of all topics of a master: topics_end_copy calls `gone` for topics that were not named to topics_copied
 * since saved_table_begin_copy. */
void topics_copied(struct topic_manager *m, const struct str *names, size_t n);
void topics_end_copy(struct topic_manager *m, void (*gone)(void *arg, struct str name), void *arg);

/* Saves topics.json if any change is missing there. Only needed when the broker stops, since changes are also saved in
 * the background. */
int topic_persist(struct topic_manager *m, struct err *err);
/* Makes all changes of topics made before the call durable; cheap if there are none. May block. */
int topic_sync(struct topic_manager *m, struct err *err);
/* Makes all changes so far survive a power failure or, if `power` is false, the death of the process. */
int topic_keep(struct topic_manager *m, bool power, struct err *err);
/* Marks topics as ordered, after a name server has listed them in its answer to a registration. Others do not
 * change. */
void topic_set_order(struct topic_manager *m, const struct str *names, size_t n);
/* Returns whether autoCreateMax is reached, so that sends create no more topics. */
bool topics_full(struct topic_manager *m);

/* Returns what is wrong with the name of a topic or group, or NULL if it is valid. The text continues Java's "The
 * specified topic ...". max: maximum length. */
const char *name_illegal(struct str name, size_t max);
bool topic_is_system(struct topic_manager *m, struct str name);
/* returns whether clients may not send to this topic, such as SCHEDULE_TOPIC_XXXX */
bool topic_send_forbidden(struct str name);
/* Creates the system topics of a broker. conf is stored: its settings for automatic creation apply from now on, even if
 * they change. */
int topic_create_system(struct topic_manager *m, const struct broker_conf *conf, struct err *err);

/* ---- statistics of the messages stored in each topic; may be called on any thread ---- */

struct stats; /* defined in counts/stats.h */
/* Counts messages put into a topic for the statistics. */
void topic_count_put(struct stats *stats, struct topic *t, int64_t count, int64_t bytes);
/* Number of classes in the histogram of message sizes. */
enum { TOPIC_SIZES = 7 };
/* Upper limits of the classes, in bytes. The last class has no limit. */
extern const int64_t topic_size_limits[TOPIC_SIZES - 1];
/* Copies the histogram of the topic's message sizes. Returns false if no message was counted yet. */
bool topic_count_sizes(struct topic *t, int64_t out[TOPIC_SIZES]);

#endif
