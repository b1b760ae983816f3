#include "broker/ha/deletions.h"

#include "base/arena.h"
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/counts/stats.h"
#include "broker/discard/discard.h"
#include "broker/ha/undeletes.h"
#include "broker/lite/lite.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "os/fs.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Has the log offset of the last deletion that the saved consumer offsets know of, as text. */
#define SAVED_FILE "%s/consumerOffset.deletion"

enum { NUMBER_MAX = 24 };

static void wake(void *b, struct cq *q)
{
    arrival_wake(q);
}

void deletion_applied(struct broker *b, const struct store_deletion *d)
{
    undeletes_note(b->undeletes, d);
    if (d->kind == DELETION_REVOKED) {
        discard_undeleted(b, d->name);
        return;
    }
    stats_forget(b->stats, d->name);
    if (d->kind == DELETION_GROUP) {
        struct str topic = d->name, group;
        if (str_split(&topic, '+', &group) && topic.len)
            offset_delete(b->offsets, group, topic);
        else
            offset_delete_group(b->offsets, d->name);
        return;
    }
    topic_emptied(b->topics, d->name);
    offset_delete_topic(b->offsets, d->name);
    timer_forget_topic(b->timer, d->name);
    lite_deleted(b->lite, d->name);
    store_each_queue_of(b->store, d->name, wake, b);
}

void deletion_follow(struct broker *b, const struct topic *t, int64_t log_end)
{
    if (topic_has_messages(b, t->name)) {
        LOG(LOG_INFO, "ha", "the master has deleted topic %.*s with its messages before log offset %" PRId64,
            STR_ARG(t->name), log_end);
        store_follow_deletion(b->store, atomic_load(&t->messages) == TOPIC_LITE ? DELETION_LITE_PARENT : DELETION_TOPIC,
                              t->name, log_end);
    }
    topic_delete(b->topics, t->name);
}

/* ---- after a crash ---- */

static int64_t load_saved(const struct broker *b)
{
    char path[FS_PATH_SIZE], *text = NULL;
    size_t n;
    int64_t offset;
    bool known = fs_path(path, SAVED_FILE, b->config_dir) == 0 &&
                 fs_load(fs_real(), path, NUMBER_MAX, &text, &n) == 0 && str_to_i64(str_make(text, n), &offset);
    free(text);
    return known ? offset : -1;
}

struct doubted {
    struct broker *b;
    struct str group, topic;
};

static void set_to_start(void *arg, int32_t queue_id, int64_t offset)
{
    const struct doubted *d = arg;
    offset_commit(d->b->offsets, d->group, d->topic, queue_id, 0);
}

/* The offsets may be those of the deleted topic, and would skip messages of the new one. Without offsets a group would
 * begin at the end, so it begins at 0. */
static void repeat_for_topic(struct broker *b, struct str topic)
{
    struct doubted d = {.b = b, .topic = topic};
    struct arena a = {0};
    struct str *groups;
    size_t n = 0;
    if (topic_has_messages(b, topic))
        offset_groups_of(b->offsets, topic, &a, &groups, &n);
    else
        offset_delete_topic(b->offsets, topic);
    for (size_t i = 0; i < n; i++) {
        d.group = groups[i];
        offset_each(b->offsets, d.group, topic, set_to_start, &d);
    }
    offset_runs_of(b->offsets, topic, &a, &groups, &n); /* they would mark new dead letters as resent */
    for (size_t i = 0; i < n; i++)
        offset_delete(b->offsets, groups[i], topic);
    arena_free(&a);
}

static void repeat_for_lite_topic(void *arg, struct cq *q)
{
    struct broker *b = arg;
    if (msg_is_lmq(cq_topic(q)) && store_deleted_at(b->store, cq_topic(q)) > b->deletion_saved)
        repeat_for_topic(b, cq_topic(q));
}

/* The deletion of a group is confirmed only when the offsets are saved. Until then it may keep them. */
static void repeat(void *arg, const struct store_deletion *d)
{
    struct broker *b = arg;
    if (d->kind == DELETION_GROUP)
        return;
    topic_emptied(b->topics, d->name);
    if (d->offset > b->deletion_saved && store_was_killed(b->store))
        repeat_for_topic(b, d->name);
}

void deletions_repeat(struct broker *b)
{
    b->deletion_saved = load_saved(b);
    store_each_deletion(b->store, repeat, b);
    topics_renew(b->topics);
    if (b->lite && store_was_killed(b->store) && store_last_deletion(b->store) > b->deletion_saved)
        store_each_queue_ever(b->store, repeat_for_lite_topic, b);
}

/* Not synced: if a loss of power takes it, consumers of a new incarnation get messages again. */
static int write_saved(const char *path, int64_t offset)
{
    const struct fs *fs = fs_real();
    char text[NUMBER_MAX];
    int n = snprintf(text, sizeof text, "%019" PRId64, offset), fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (fd < 0)
        return fd;
    int r = fs_write_all(fs, fd, text, (size_t)n, 0);
    fs->close(fs, fd);
    return r;
}

/* A log that was cut may end in front of the record. */
static bool sync_record(struct store *s, int64_t offset)
{
    return store_flushed(s) > offset || store_log_end(s) <= offset || store_wait_flushed(s, offset + 1);
}

int deletions_save_offsets(struct broker *b, struct err *err)
{
    char path[FS_PATH_SIZE];
    int64_t last = broker_waits(b) ? b->deletion_saved : store_last_deletion(b->store);
    if (offset_save_changes(b->offsets, err))
        return -1;
    if (last == b->deletion_saved)
        return 0;
    if (!sync_record(b->store, last))
        return err_set(err, ETIMEDOUT, "a deletion is not on the disk yet: the commit log is not flushed");
    int r = fs_path(path, SAVED_FILE, b->config_dir);
    pthread_mutex_lock(&b->deletion_saving);
    if (r == 0 && (r = write_saved(path, last)) == 0)
        b->deletion_saved = last;
    pthread_mutex_unlock(&b->deletion_saving);
    if (r) /* not an error of the caller's: after a crash consumers would only get messages again */
        LOG_LIMITED(LOG_WARN, "broker", "cannot write %s: %s; trying again", path, strerror(-r));
    return 0;
}
