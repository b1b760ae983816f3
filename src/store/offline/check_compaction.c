/* Checks compaction logs: each entry has its intact message, queue offsets increase, and both folders have the same
 * files. */
#include "store/offline/check_int.h"

#include "base/array.h"
#include "store/queue/entry.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PART "compaction log"

enum { KEY_SIZE = 300, RECORD_MAX = 1 << 30 };

/* State while the files of one queue of a compaction topic are checked. */
struct walk {
    struct check *c;
    struct str topic;
    int32_t id;
    char name[KEY_SIZE]; /* "TOPIC/ID" */
    char log_dir[FS_PATH_SIZE], queue_dir[FS_PATH_SIZE];
    char file[FS_PATH_SIZE]; /* the queue file being read */
    int64_t last;            /* queue offset of the message checked last; -1: none */
    uint8_t *record;
    size_t cap;
    bool last_file;
};

/* Checks the message of an entry; returns what is wrong with it, or NULL. */
static const char *check_message(struct walk *w, int fd, int64_t base, const struct store_entry *u)
{
    struct msg_view v;
    if (u->physical_offset < base || u->size < MSG_FIXED_V4 || u->size > RECORD_MAX)
        return "points outside of its log file";
    if (!ARRAY_ROOM(w->record, &w->cap, (size_t)u->size))
        return "could not be read: out of memory";
    int r = fs_read_all(w->c->fs, fd, w->record, (size_t)u->size, u->physical_offset - base);
    if (r)
        return r == -EIO ? "has a message that the disk cannot read" : "points outside of its log file";
    if (msg_decode(w->record, (size_t)u->size, &v) != MSG_OK || v.size != (uint32_t)u->size ||
        v.m.physical_offset != u->physical_offset)
        return "points to a place in the log without a message";
    if (v.m.queue_offset != u->queue_offset || v.m.queue_id != w->id || !str_eq(v.m.topic, w->topic))
        return "points to another message";
    if (!msg_body_crc_ok(&v))
        return "has a message whose body does not match its CRC";
    if (u->tags_code != msg_tags_code(v.m.properties))
        return "has a different tags code than its message";
    return NULL;
}

/* Checks an entry and its message. False: the rest of the file cannot be checked. */
static bool check_entry(struct walk *w, int log_fd, int64_t base, const struct store_entry *u, int64_t number)
{
    const char *wrong = check_message(w, log_fd, base, u);
    if (wrong == NULL && u->queue_offset <= w->last)
        wrong = "has no higher queue offset than the one before";
    if (wrong && w->last_file && check_lenient(w->c)) {
        check_note(w->c, PART, w->file, number, "the entry %s: the next start cuts off what was not completely written",
                   wrong);
        return false;
    }
    if (wrong)
        check_problem(w->c, PART, w->file, number, "the entry of queue offset %" PRId64 " %s", u->queue_offset, wrong);
    w->last = u->queue_offset > w->last ? u->queue_offset : w->last;
    w->c->report->compacted_messages++;
    return true;
}

static int check_file(struct walk *w, int64_t base)
{
    const struct fs *fs = w->c->fs;
    char log[FS_PATH_SIZE];
    uint8_t raw[CQ_BATCH_ENTRY_SIZE];
    struct fs_stat st;
    if (fs_path(log, "%s/%020" PRId64, w->log_dir, base) || fs_path(w->file, "%s/%020" PRId64, w->queue_dir, base))
        return -ENAMETOOLONG;
    int log_fd = fs->open(fs, log, FS_READ), fd = fs->open(fs, w->file, FS_READ);
    int r = log_fd < 0 ? log_fd : fd < 0 ? fd : fs->fstat(fs, fd, &st);
    bool more = r == 0;
    for (int64_t at = 0; more && at + CQ_BATCH_ENTRY_SIZE <= st.size; at += CQ_BATCH_ENTRY_SIZE) {
        struct store_entry u;
        r = fs_read_all(fs, fd, raw, sizeof raw, at);
        more = r == 0 && cq_get_sparse(raw, &u) && check_entry(w, log_fd, base, &u, at / CQ_BATCH_ENTRY_SIZE);
    }
    if (log_fd >= 0)
        fs->close(fs, log_fd);
    if (fd >= 0)
        fs->close(fs, fd);
    if (r == -EIO)
        check_problem(w->c, PART, w->file, -1, "the disk cannot read all of its entries");
    return r == -ENOENT || r == -EIO ? 0 : r; /* ENOENT: a running broker has just replaced the file */
}

struct sorted_names {
    char **at;
    size_t n;
};

static int list(const struct check *c, const char *dir, bool dirs, struct sorted_names *out)
{
    *out = (struct sorted_names){0};
    int r = fs_list_sorted(c->fs, dir, dirs, &out->at, &out->n);
    return r == -ENOENT ? 0 : r;
}

static bool has(const struct sorted_names *names, const char *name)
{
    for (size_t i = 0; i < names->n; i++)
        if (strcmp(names->at[i], name) == 0)
            return true;
    return false;
}

/* Returns whether a compaction of the queue was interrupted. Log files and queue files may then not match: the next
 * start decides which are valid. */
static bool is_unsettled(struct walk *w, const struct sorted_names *log, const struct sorted_names *queue)
{
    struct sorted_names subs;
    bool found = false;
    if (list(w->c, w->log_dir, true, &subs) == 0) {
        found = has(&subs, "crocket-compacting");
        fs_names_free(subs.at, subs.n);
    }
    for (size_t i = 0; i < log->n + queue->n; i++)
        found |= strstr(i < log->n ? log->at[i] : queue->at[i - log->n], ".delete") != NULL;
    if (found)
        check_note(w->c, PART, w->name, -1, "%s",
                   w->c->report->live ? "is being compacted and was not checked"
                                      : "a compaction was interrupted; the next start finishes or undoes it");
    return found;
}

static void check_pairs(struct walk *w, const struct sorted_names *a, const char *dir, const struct sorted_names *b)
{
    int64_t base;
    for (size_t i = 0; i < a->n; i++)
        if (fs_offset_name(a->at[i], &base) && !has(b, a->at[i]) && !w->c->report->live)
            check_problem(w->c, PART, w->name, base, "file %s is missing in %s", a->at[i], dir);
}

static int check_queue_files(struct walk *w, const struct sorted_names *log, const struct sorted_names *queue)
{
    int64_t base;
    int r = 0;
    check_pairs(w, log, w->queue_dir, queue);
    check_pairs(w, queue, w->log_dir, log);
    for (size_t i = 0; i < log->n && r == 0; i++) {
        w->last_file = i + 1 == log->n;
        if (fs_offset_name(log->at[i], &base) && has(queue, log->at[i]))
            r = check_file(w, base);
    }
    const struct check_queue *q = map_get(&w->c->queues, str_from(w->name));
    if (q && w->last >= q->files.end && !check_lenient(w->c))
        check_problem(w->c, PART, w->name, w->last, "has a message behind the end of the consume queue, %" PRId64,
                      q->files.end);
    return r;
}

static int check_queue(struct check *c, const char *root, const char *topic, const char *id)
{
    struct walk w = {.c = c, .topic = str_from(topic), .last = -1};
    struct sorted_names log, queue;
    if (!str_to_i32(str_from(id), &w.id) || w.id < 0)
        return 0;
    int n = snprintf(w.name, sizeof w.name, "%s/%s", topic, id);
    if (n >= KEY_SIZE || fs_path(w.log_dir, "%s/compactionLog/%s/%s", root, topic, id) ||
        fs_path(w.queue_dir, "%s/compactionCq/%s/%s", root, topic, id))
        return -ENAMETOOLONG;
    c->report->compacted_queues++;
    int r = list(c, w.log_dir, false, &log), s = list(c, w.queue_dir, false, &queue);
    if (r == 0 && s == 0 && !is_unsettled(&w, &log, &queue))
        r = check_queue_files(&w, &log, &queue);
    fs_names_free(log.at, log.n);
    fs_names_free(queue.at, queue.n);
    free(w.record);
    return r ? r : s;
}

static int check_topic(struct check *c, const char *root, const char *dir, const char *topic)
{
    char path[FS_PATH_SIZE];
    struct sorted_names ids;
    int r = fs_path(path, "%s/%s", dir, topic);
    if (r == 0)
        r = list(c, path, true, &ids);
    if (r)
        return r;
    for (size_t i = 0; i < ids.n && r == 0; i++)
        r = check_queue(c, root, topic, ids.at[i]);
    fs_names_free(ids.at, ids.n);
    return r;
}

int check_compaction(struct check *c, struct err *err)
{
    char root[FS_PATH_SIZE], dir[FS_PATH_SIZE];
    struct sorted_names topics = {0};
    int r = check_path(c, "compaction", root);
    if (r == 0)
        r = check_path(c, "compaction/compactionLog", dir);
    if (r == 0)
        r = list(c, dir, true, &topics);
    for (size_t i = 0; i < topics.n && r == 0; i++)
        r = check_topic(c, root, dir, topics.at[i]);
    fs_names_free(topics.at, topics.n);
    return r ? err_sys(err, -r, "cannot check the compaction logs of %s", c->options->dir) : 0;
}
