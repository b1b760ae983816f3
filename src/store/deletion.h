/*
 * Deletions of topics and groups. A deletion is a record in the commit log, and removes exactly the messages in front of
 * it: on the master, on each replica when it gets the record, and in a recovery. What comes behind it belongs to a new
 * incarnation of the name. So applying a deletion again, or late, removes nothing more.
 *
 * Threads: any. Functions that append a record may block; it is then in the page cache, like a message.
 */
#ifndef CROCKET_STORE_DELETION_H
#define CROCKET_STORE_DELETION_H

#include "base/err.h"
#include "base/str.h"

struct cq;
struct store;

/* Topic of the records. Clients cannot send to it, since their topics have no dot. Apache RocketMQ and older releases
 * store the records like any message. */
#define STORE_DELETIONS_TOPIC "rmq_sys_deleted.names"

enum deletion_kind {
    DELETION_TOPIC,
    DELETION_LITE_PARENT, /* a topic with all its lite topics */
    DELETION_GROUP,       /* a consumer group with its offsets; only those of one topic: store_subscription_name */
    DELETION_REVOKED,     /* takes back the last deletion of a topic */
};

struct store_deletion {
    enum deletion_kind kind;
    struct str name;
    int64_t offset; /* log offset of the record, or the earlier one that it names */
    int64_t time;   /* its store time */
};

/* Appends the records, and applies them; store_events.deleted is called for each name. Files are removed in the
 * background. Works on a disk that is too full for messages. -1 with err: some of the names are not deleted. */
int store_delete(struct store *s, enum deletion_kind kind, const struct str *names, size_t n, struct err *err);
/* Appends a record without names, for a log that must not stay empty. */
int store_delete_nothing(struct store *s, struct err *err);
/* Appends the record of a deletion that happened at an earlier log offset, when none was written, and applies it. */
int store_record_past_deletion(struct store *s, enum deletion_kind kind, struct str topic, int64_t offset,
                               struct err *err);
/* Deletes a light message queue unless a message was appended at this queue offset. Returns whether it did. */
bool store_delete_if_idle(struct store *s, const struct cq *q, int64_t end);
/* Returns whether the topic has a message at or behind this log offset. No I/O. */
bool store_topic_has_newer(struct store *s, struct str topic, int64_t offset);
/* Takes back the last deletion of a topic. Fails if there is none, or if the topic has had a message since. Until
 * store_bring_back its messages are refused with PUT_SERVICE_NOT_AVAILABLE: they would begin a new incarnation. */
int store_revoke_deletion(struct store *s, struct str topic, struct err *err);
/* Waits until the deletions that the log has in front of this offset are applied. A replica appends them first. */
void store_wait_for_deletions(struct store *s, int64_t offset);
/* No deletion is applied between these two calls. The caller must not delete or revoke meanwhile. May block. */
void store_pause_deletions(struct store *s);
void store_resume_deletions(struct store *s);
/* Applies, on a replica, a deletion by a master that writes no records (Apache RocketMQ, older releases). offset: the
 * end of this log at a time when that master had deleted all messages of the topic. */
void store_follow_deletion(struct store *s, enum deletion_kind kind, struct str topic, int64_t offset);

/* Takes back a deletion in front of this log, since another replica has read its revocation. The caller tells tiered storage
 * and retained messages first. deleted_again: they know of a later deletion, so the topic does not come back. May block. */
void store_follow_revocation(struct store *s, const struct store_deletion *d, bool deleted_again);
/* Finds the deletion of d->name that has a record at d->offset and is in effect, and sets its kind and time. *known_to: the
 * log has no revocation of it in front of this offset. May block. */
bool store_find_deletion(struct store *s, struct store_deletion *d, int64_t *known_to);
/* Returns whether store_adopt_deletion would take this deletion now. May block. */
bool store_may_adopt_deletion(struct store *s, const struct store_deletion *d, int64_t known_to);
/* Notes what store_find_deletion has found on another replica, if the record lies in front of this log, so that it can be
 * revoked here. Queues and offsets stay as they are: they belong to a later incarnation. Returns whether it did. */
bool store_adopt_deletion(struct store *s, const struct store_deletion *d, int64_t known_to);

/* These return the log offset of the last deletion, or -1. A lite topic is also deleted with its parent. Deletions are
 * known at least as long as the log has messages in front of them. No I/O. */
int64_t store_deleted_at(struct store *s, struct str topic);
int64_t store_group_deleted_at(struct store *s, struct str group);
/* Likewise for a group's offsets in a topic, whether they were deleted alone or with the group. */
int64_t store_subscription_deleted_at(struct store *s, struct str group, struct str topic);
/* Returns the name under which they are deleted alone, "GROUP+TOPIC"; null if it is too long for a record. Older releases
 * take it for a group that they do not have. */
enum { SUBSCRIPTION_NAME_SIZE = 256 };
struct str store_subscription_name(char out[SUBSCRIPTION_NAME_SIZE], struct str group, struct str topic);
/* Returns the log offset of the last deletion of a topic in front of this offset, or -1. */
int64_t store_deleted_before(struct store *s, struct str topic, int64_t offset);
/* Returns whether deleting the topic would remove messages: in the log, in a compaction log or in tiered storage. May
 * block. */
bool store_topic_holds_messages(struct store *s, struct str topic);
/* Returns the log offset of the newest record of a deletion; -1: there is none. */
int64_t store_last_deletion(struct store *s);
/* Calls fn for the last deletion of each name, in no order. fn must not delete or revoke. May block. */
void store_each_deletion(struct store *s, void (*fn)(void *arg, const struct store_deletion *d), void *arg);
/* Likewise, for all deletions of topics that were taken back, or for all that were not. */
void store_each_topic_deletion(struct store *s, bool revoked, void (*fn)(void *arg, const struct store_deletion *d),
                               void *arg);

#endif
