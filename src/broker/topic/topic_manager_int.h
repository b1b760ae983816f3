/* Internals of the topic manager. Not for other modules. */
#ifndef CROCKET_BROKER_TOPIC_TOPIC_MANAGER_INT_H
#define CROCKET_BROKER_TOPIC_TOPIC_MANAGER_INT_H

#include "base/list.h"
#include "base/map.h"
#include "broker/saved/saved_table.h"
#include "broker/topic/topic_floor.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include "model/attribute_copy.h"
#include "model/mirrored.h"
#include "model/queue_places.h"
#include <pthread.h>

enum { RETRY_BUCKETS = 4096 };

enum topic_reading {
    TOPIC_READ,
    TOPIC_UNREAD,
    TOPIC_JUST_READ, /* it still has the attribute LOCAL_UNREAD */
};

/* A topic with the members that only the manager uses. The entry of a deleted topic stays and is reused for the next
 * topic with that name. */
struct topic_entry {
    struct topic t;
    struct change_mark mark;          /* place in file.order; none for a deleted topic */
    struct kept_places *places;       /* all values of topic.places since the start, the latest first */
    struct topic_config *config;      /* configuration of the topic; protected by the manager's lock */
    struct topic_limits limits;       /* protected by the manager's lock; version 0: it has never had any */
    struct topic_entry *next_limited; /* never changed once it is in the list */
    struct topic_entry *next_retry;   /* the same */
    struct topic_entry *next_outdated;
    struct topic_entry *next_due;
    struct topic_entry *next_just_read;
    atomic_int reading; /* a value of enum topic_reading */
    bool is_in_just_read;
    bool has_due;        /* it is in the list `with_due` */
    struct list doubted; /* place in the manager's list; next is NULL if it has none */
    uint32_t listed;     /* number of the last list that has the topic; protected by `listing` */
};

struct topic_manager {
    struct store *store;
    struct saved_table file; /* topics.json; file.lock also protects the tables and the configurations */
    /* Saves topicQueueMapping.json. Its lock protects the mappings. A thread that needs both locks takes that of `file`
     * first. */
    struct saved_table mapping_file;
    struct map mappings; /* topic -> struct kept_mapping */
    atomic_bool mapped;  /* there is or was a static topic; may be read without the lock */
    struct kept_mapping *former_mappings;
    pthread_mutex_t queue_lock;            /* held while the list of a topic's consume queues is changed */
    struct topic_entry *outdated;          /* list of the outdated topics; protected by queue_lock */
    struct topic_entry *just_read;         /* list of topics_take_read; protected by queue_lock */
    _Atomic(struct topic_entry *) limited; /* list of topic_next_limited */
    struct list doubted;                   /* topics of topic_doubt; protected by file.lock */
    struct map entries;                    /* name -> struct topic_entry */
    struct map system; /* names of the system topics that contain the name of the broker or its cluster */
    bool lmq;
    /* name -> struct topic_entry of a light message queue, without a configuration; protected by lmq_lock */
    struct map lmqs;
    pthread_rwlock_t lmq_lock;
    struct topic any_lmq;         /* for topic_settings */
    pthread_mutex_t listing;      /* held while all topics are listed */
    uint32_t lists;               /* number of such lists so far */
    struct map mirrored;          /* name -> struct mirrored_topic; protected by mirrored_lock */
    struct topic_entry *with_due; /* list for topics_take_due; protected by mirrored_lock */
    pthread_mutex_t mirrored_lock;
    size_t live;
    const struct broker_conf *conf; /* settings for automatic creation of topics; NULL before topic_create_system */
    _Atomic uint32_t withdrawn;
    void (*on_change)(void *arg, struct topic *const *changed, size_t n);
    void *on_change_arg;
    void (*on_wait)(void *arg);
    void *on_wait_arg;
    void (*on_created)(void *arg, struct topic *t); /* protected by file.lock */
    void *on_created_arg;
    _Atomic(struct topic_entry *) retries[RETRY_BUCKETS]; /* lists of topic_next_retry */
};

/* Creates the topic's entry or changes it to a copy of c. Call with the write lock held. Returns NULL if out of
 * memory. */
struct topic_entry *topic_entry_set(struct topic_manager *m, const struct topic_config *c);
/* Call once for the entry of a retry topic, with the write lock held. */
void topic_index_retry(struct topic_manager *m, struct topic_entry *e);
/* As topic_entry_set and topic_changed, for a new topic that no administrator has asked for. c has no attributes. */
struct topic_entry *topic_entry_auto_create(struct topic_manager *m, const struct topic_config *c);
/* Finds the entry of a topic. Returns NULL if there is none or the topic is deleted. Call with the lock held. */
struct topic_entry *topic_entry_find(const struct topic_manager *m, struct str name);
/* Records a change in the journal of topics.json: the new configuration of a topic, or the name of a deleted one. With
 * neither, only the version changes. Call with the write lock held. */
void topic_changed(struct topic_manager *m, const struct topic_config *config, struct str deleted);
/* Marks the topic as deleted. Call with the write lock held. */
void topic_entry_delete(struct topic_manager *m, struct topic_entry *e);
/* Requests a save of topics.json and tells the name servers of the changed topics. Call without the lock. */
void topic_announce(struct topic_manager *m, struct topic *const *changed, size_t n);
extern const struct saved_table_kind topic_file; /* defined in topic_file.c */
void topic_entry_free(void *entry);
/* topic_lmq.c: returns the topic of a light message queue. Returns NULL if it is not the name of one, or if out of
 * memory. */
struct topic *topic_lmq_find(struct topic_manager *m, struct str name);
/* Clears the consume queues known for a light message queue that is in use. */
void topic_lmq_emptied(struct topic_manager *m, struct str name);
void topic_forget_queues(struct topic_manager *m, struct topic *t);
/* Marks the topic with this name as a system topic, even if it is created later. */
bool topic_mark_system(struct topic_manager *m, struct str name);

/* Mapping of a static topic. It is never changed, and freed only with the manager (topic_mapping_file.c). */
struct kept_mapping {
    struct topic_queue_mapping mapping;
    struct arena arena;
    struct kept_mapping *next; /* next in the list of replaced mappings, former_mappings */
};

/* Makes a copy of the mapping and stores it as the present one of its topic. Call with the write lock of mapping_file
 * held. Returns NULL if out of memory. */
const struct topic_queue_mapping *topic_mapping_keep(struct topic_manager *m,
                                                     const struct topic_queue_mapping *mapping);
bool topic_mapping_drop(struct topic_manager *m, struct str topic);
/* Records a change in the journal of topicQueueMapping.json: the new mapping of a topic, or the name of a topic whose
 * mapping was deleted. */
void topic_mapping_changed(struct topic_manager *m, const struct topic_queue_mapping *mapping, struct str deleted);
/* Checks that the segments of each queue fit together. Does not compare the mapping with the present one. */
int topic_mapping_check(const struct topic_queue_mapping *mapping, struct err *err);
bool topic_mappings_init(struct topic_manager *m, const char *dir); /* returns false if out of memory */
void topic_mappings_free(struct topic_manager *m);

/* topic_mirrored.c. Call these two with the write lock held. Before a role is set, topic_mirror_reserve must have
 * succeeded for it; that fails only if out of memory. */
bool topic_mirror_reserve(struct topic_manager *m, struct topic *t, enum mirror_role role);
void topic_mirror_set(struct topic_manager *m, struct topic *t, enum mirror_role role);
void topic_note_due(struct topic_manager *m, const struct topic *t);
void topics_mirrored_free(struct topic_manager *m);

/* topic_floor.c. Call topic_limits_set with the write lock held (c NULL: the topic is deleted), and then topic_floors_doubt
 * without it. */
void topic_limits_set(struct topic_manager *m, struct topic_entry *e, const struct topic_config *c);
void topic_floors_doubt(struct topic_manager *m, const struct topic *t);

/* topic_unread.c. Call with the write lock held (c NULL: the topic is deleted). */
void topic_unread_set(struct topic_entry *e, const struct topic_config *c);

/* A value of topic.places, which is freed only with the manager (topic_attributes.c). */
struct kept_places {
    struct queue_places p;
    struct str text;
    struct arena arena;
    struct kept_places *next;
};
/* Gets the value for topic.places from the attribute in the configuration c. Returns false if out of memory. */
bool topic_places_read(struct topic_entry *e, const struct topic_config *c, const struct queue_places **out);
void topic_places_free(struct topic_entry *e);
bool topic_is_batch(const struct topic_config *c);
bool topic_is_compacted(const struct topic_config *c);
int32_t topic_lite_minutes(const struct topic_config *c);
/* Checks a configuration whose attributes, even if there are none, replace all present ones. */
int topic_attributes_replace(const struct topic_config *current, const struct topic_config *wanted,
                             struct topic_config *out, struct err *err);
/* Computes the attributes of a topic after an admin command. "+key" adds or changes an attribute, "-key" removes it;
 * attributes without signs replace all present ones. current: NULL if the topic is new. The result is in the arena. */
int topic_attributes_alter(struct arena *a, const struct topic_config *current, const struct topic_config *wanted,
                           struct topic_config *out, struct err *err);

#endif
