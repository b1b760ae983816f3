/*
 * Deleted topics that may come back. Master and replicas put the configuration and the consumer offsets of a deleted
 * topic into the trash. When the deletion is revoked, or cut off the log, each of them brings the messages back by
 * itself (store/undelete.h), and the master then creates the topic again.
 *
 * The topic's item stays in the trash until all that is done, so a start finds what a crash has interrupted.
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_UNDELETES_H
#define CROCKET_BROKER_HA_UNDELETES_H

#include "base/arena.h"
#include "model/topic_config.h"
#include "store/deletion.h"
#include "store/trash.h"

/* In an item: {"config":{TopicConfig},"mapping":{TopicQueueMappingDetail},"offsets":{"GROUP":{"0":7}},"starts":{"GROUP":MS},
 * "keptMs":long_lived_ms_in_trash} */
#define TOPIC_FILE "topic.json"

struct broker;

/* trash_restore_waiting, for a topic that comes back only after its command has given up. */
typedef int64_t undeletes_waiting_fn(struct broker *b, const struct trash_label *label);

struct undeletes *undeletes_new(struct broker *b, undeletes_waiting_fn *restore_waiting);
void undeletes_free(struct undeletes *u);
/* Finds the topics that were coming back when the broker stopped. */
void undeletes_load(struct undeletes *u);
/* Call when a rebuild in the background has found the end of the log, before anything is appended. */
void undeletes_rebuilt(struct undeletes *u);
void undeletes_start(struct undeletes *u);
void undeletes_stop(struct undeletes *u); /* call after store_stop_rebuild */

/* Call before a replica drops a topic from its table, which can be ahead of its log. */
void undeletes_topic_leaves(struct undeletes *u, struct str topic);
/* Call when the store has applied a deletion or a revocation, before the offsets are dropped. */
void undeletes_note(struct undeletes *u, const struct store_deletion *d);
/* Brings back all topics that wait for it. A master must not take messages before: they would begin a new incarnation.
 * After -1 with err it is tried again in the background. */
int undeletes_finish(struct undeletes *u, struct err *err);
/* Returns whether this replica has restored a topic since the last call, and its master may have had more of the log to do
 * that from. Until they have compared, a queue may then be empty here while its groups have the master's offsets. */
bool undeletes_take_doubt(struct undeletes *u);
/* Call when a replica has its master's topics, and its log up to that time. A deletion that was cut off here may have reached
 * the master's table all the same. If the topic has no messages it then stays deleted, and does not return with a later
 * change of master. */
void undeletes_caught_up(struct broker *b);

/* Returns the list of trash_needs.h; NULL before undeletes_load. u may be NULL. */
struct trash_needs *undeletes_needs(struct undeletes *u);
/* Gets the configuration that the topic of an item had. False: the item has none. */
bool undeletes_config(struct broker *b, const struct trash_item *item, struct arena *a, struct topic_config *out);

/* Returns whether this replica lacks the item of a deletion that another one knows (store_find_deletion), or has only what
 * the log told it. An item that has left the trash here is not lacked. */
bool undeletes_lack_item(struct broker *b, const struct store_deletion *d, int64_t known_to);
/* Makes that item from the other replica's TOPIC_FILE, if it is still lacked. */
int undeletes_adopt_item(struct broker *b, const struct store_deletion *d, int64_t known_to, struct str text,
                         struct err *err);

#endif
