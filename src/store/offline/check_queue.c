/* Checks consume queues against the log: every message needs its entry, and every entry its message. */
#include "base/map_value.h"
#include "message/topic_names.h"
#include "store/offline/check_int.h"

#include "store/deletion_int.h"
#include "store/store_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    KEY_SIZE = 300,
    PAGE_ENTRIES = 64,
};

static struct str key_of(struct str topic, int32_t id, char out[KEY_SIZE])
{
    int n = snprintf(out, KEY_SIZE, "%.*s/%d", (int)topic.len, topic.ptr, id);
    return str_make(out, n < KEY_SIZE ? (size_t)n : KEY_SIZE - 1);
}

static void free_queue(void *value)
{
    struct check_queue *q = value;
    queue_files_free(&q->files);
    free(q->page);
    free(q);
}

static struct check_queue *add_queue(struct check *c, struct str key)
{
    struct check_queue *q = map_value(&c->queues, key, sizeof *q);
    if (q == NULL)
        return NULL;
    q->next = q->matched = -1;
    return q;
}

static void report_unreadable(struct check *c, const struct queue_files *f, int64_t offset)
{
    check_problem(c, "consume queue", f->dir, offset,
                  "the disk cannot read all of its entries; 'crocket store repair' has them rebuilt");
}

static void check_shape(struct check *c, const struct queue_files *f)
{
    if (f->unreadable)
        report_unreadable(c, f, -1);
    else if (f->n && f->file_size == 0)
        check_problem(c, "consume queue", f->dir, -1,
                      "its files have different or impossible sizes and cannot be read");
    else if (f->n && f->starts[0] / f->entry_size != f->first)
        check_problem(c, "consume queue", f->dir, f->first, "files before this queue offset are missing");
}

/* Raises promised_end to the end of the record of the queue's last entry: after a clean stop the log has a message for
 * every entry. */
static void raise_promise(struct check *c, const struct queue_files *f)
{
    struct store_entry e;
    if (f->end > f->first && queue_files_read(c->fs, f, f->end - 1, &e, 1) == 1 && !cq_entry_blank(&e) &&
        cq_entry_valid(&e) && e.physical_offset + e.size > c->promised_end && e.size < 1 << 30)
        c->promised_end = e.physical_offset + e.size;
}

static int64_t first_place(struct check *c, const struct queue_files *f)
{
    struct store_entry e;
    return f->end > f->first && queue_files_read(c->fs, f, f->first, &e, 1) == 1 && cq_entry_valid(&e)
               ? e.physical_offset
               : 0;
}

static int take_queue(void *arg, struct queue_files *f)
{
    struct check *c = arg;
    char key[KEY_SIZE];
    struct check_queue *q = add_queue(c, key_of(str_from(f->topic), f->id, key));
    if (q == NULL)
        return -ENOMEM;
    check_shape(c, f);
    q->files = *f;
    q->at = f->first;
    q->begin = first_place(c, f);
    c->report->queues++;
    if (!check_lenient(c))
        raise_promise(c, f);
    return 0;
}

int check_queues_load(struct check *c, struct err *err)
{
    return queue_files_each(c->fs, c->options->dir, take_queue, c, err);
}

/* Reads a queue entry, from the buffer if possible. */
static bool read_entry(struct check *c, struct check_queue *q, int64_t offset, struct store_entry *out)
{
    if (offset < q->page_at || offset >= q->page_at + q->page_n) {
        if (q->page == NULL && (q->page = calloc(PAGE_ENTRIES, sizeof *q->page)) == NULL)
            return false;
        int n = queue_files_read(c->fs, &q->files, offset, q->page, PAGE_ENTRIES);
        q->page_at = offset;
        q->page_n = n > 0 ? n : 0;
        if (n == -EIO && !q->files.unreadable)
            report_unreadable(c, &q->files, offset);
        q->files.unreadable |= n == -EIO;
        if (n <= 0)
            return false;
    }
    *out = q->page[offset - q->page_at];
    return true;
}

/* Returns whether entries [from, to) are blank: they stand for messages that a repair removed from the log. */
static bool are_blank(struct check *c, struct check_queue *q, int64_t from, int64_t to)
{
    struct store_entry e;
    while (from < to && read_entry(c, q, from, &e) && cq_entry_blank(&e))
        from++;
    return from >= to;
}

/* Returns whether the message belongs to an earlier topic of the same name, which was deleted and created again. */
static bool is_earlier(struct check_queue *q, const struct msg_view *v, int64_t offset)
{
    bool earlier = offset < q->begin && v->m.queue_offset >= q->files.first;
    q->earlier += earlier;
    return earlier;
}

/* Returns whether the store has no files of this queue, neither of its own nor blocks in the shared files. */
static bool is_nowhere(const struct check_queue *q)
{
    return q->files.n == 0 && q->files.shared == NULL;
}

/* Reports a queue offset that no queue can reach. Sums with it would overflow. */
static bool is_too_large(struct check *c, const char *name, int64_t offset, int64_t queue_offset)
{
    if (queue_offset <= INT64_MAX / 2)
        return false;
    check_problem(c, "commit log", name, offset, "queue offset %" PRId64 " is damaged", queue_offset);
    return true;
}

static void check_numbering(struct check *c, struct check_queue *q, const struct msg_view *v, const char *name,
                            int64_t offset)
{
    if (is_too_large(c, name, offset, v->m.queue_offset))
        return;
    /* A queue without files may begin at 0 again: its topic was deleted and created again, perhaps several times. */
    bool made_again = v->m.queue_offset == 0 && is_nowhere(q);
    if (q->next >= 0 && v->m.queue_offset > q->next && are_blank(c, q, q->next, v->m.queue_offset))
        check_note(c, "consume queue", name, q->next,
                   "%" PRId64 " messages are missing here; the queue has blank entries for them",
                   v->m.queue_offset - q->next);
    else if (q->next >= 0 && v->m.queue_offset != q->next && !made_again)
        check_problem(c, "commit log", name, offset, "queue offset %" PRId64 " follows %" PRId64 " in its queue",
                      v->m.queue_offset, q->next - 1);
    q->next = v->m.queue_offset + 1;
}

static void check_entry(struct check *c, struct check_queue *q, const struct msg_view *v, const char *name,
                        int64_t offset)
{
    int64_t at = v->m.queue_offset;
    struct store_entry e;
    if (at >= q->files.end) {
        q->missing++;
        q->last_missing = offset;
        return;
    }
    if (!read_entry(c, q, at, &e)) {
        check_problem(c, "consume queue", name, at, "has no entry for the message at log offset %" PRId64, offset);
        return;
    }
    c->report->queue_entries++;
    if (q->matched < 0)
        q->matched = at;
    if (at >= q->matched_end)
        q->matched_end = at + 1;
    if (e.physical_offset != offset || e.size != (int32_t)v->size)
        check_problem(c, "consume queue", name, at,
                      "its entry points to log offset %" PRId64 ", %d bytes, but the message is at %" PRId64
                      ", %u bytes",
                      e.physical_offset, e.size, offset, v->size);
    else if (!str_eqz(v->m.topic, SCHEDULE_TOPIC) && !store_is_extension(e.tags_code) &&
             e.tags_code != msg_tags_code(v->m.properties))
        /* The tags code is not comparable for delayed messages, which have their delivery time there, and for extended
         * entries, which have an address lower than any hash. */
        check_problem(c, "consume queue", name, at, "its entry has tags code %" PRId64 ", but the message has %" PRId64,
                      e.tags_code, msg_tags_code(v->m.properties));
}

/* Checks that a message of a batch queue has an entry with its log offset. q->at moves on to that entry, since the
 * messages are checked in log order. */
static void check_batch(struct check *c, struct check_queue *q, const struct msg_view *v, const char *name,
                        int64_t offset)
{
    struct store_entry e = {0};
    int64_t base = v->m.queue_offset;
    int32_t messages = 1;
    msg_inner_batch(v->m.properties, &base, &messages);
    if (is_too_large(c, name, offset, base))
        return;
    while (q->at < q->files.end && read_entry(c, q, q->at, &e) && e.physical_offset < offset)
        q->at++;
    if (q->next >= 0 && base != q->next)
        check_note(c, "batch consume queue", name, q->next, "%" PRId64 " messages are missing here", base - q->next);
    q->next = base + messages;
    if (q->at >= q->files.end) {
        q->missing++;
        q->last_missing = offset;
        return;
    }
    if (e.physical_offset != offset) {
        check_problem(c, "batch consume queue", name, base, "has no entry for the message at log offset %" PRId64,
                      offset);
        return;
    }
    c->report->queue_entries++;
    if (q->matched < 0)
        q->matched = q->at;
    q->matched_end = q->at + 1;
    if (e.size != (int32_t)v->size || e.queue_offset != base || e.messages != messages ||
        e.store_time != v->m.store_time || e.tags_code != msg_tags_code(v->m.properties))
        check_problem(c, "batch consume queue", name, base,
                      "its entry has %d bytes, queue offset %" PRId64 ", %d messages, store time %" PRId64
                      ", tags code %" PRId64 ", which does not match the message at log offset %" PRId64,
                      e.size, e.queue_offset, e.messages, e.store_time, e.tags_code, offset);
}

/* Checks the entries of a message in the light message queues that it names. Queues without any entries are skipped,
 * since the broker's configuration decides whether messages get into them. */
static void check_multi(struct check *c, const struct msg_view *v, int64_t offset)
{
    struct msg_multi m;
    struct msg_view light = *v;
    struct str name;
    if (!msg_multi_begin(&m, v->m.topic, v->m.properties))
        return;
    while (msg_multi_queue(&m, &name, &light.m.queue_offset)) {
        char key[KEY_SIZE];
        struct check_queue *q = map_get(&c->queues, key_of(name, MSG_LMQ_QUEUE_ID, key));
        if (q == NULL || is_nowhere(q) || q->files.unreadable || is_earlier(q, &light, offset))
            continue;
        check_numbering(c, q, &light, key, offset);
        check_entry(c, q, &light, key, offset);
    }
}

static void note_deletions(struct check *c, const struct msg_view *v)
{
    struct store_deletion d;
    struct str rest;
    if (!deletion_record_begin(v, &d, &rest) || (c->deletions == NULL && (c->deletions = deletions_new()) == NULL))
        return;
    while (deletion_record_next(&d, &rest))
        deletions_note(c->deletions, &d, true, true);
}

void check_queues_record(struct check *c, const struct msg_view *v, int64_t offset)
{
    char name[KEY_SIZE];
    if (!store_is_queued(v->m.sys_flag))
        return;
    note_deletions(c, v);
    struct str key = key_of(v->m.topic, v->m.queue_id, name);
    struct check_queue *q = map_get(&c->queues, key);
    if (q == NULL && (q = add_queue(c, key)) == NULL)
        return;
    if (q->files.unreadable) { /* reported once, not for each message */
        check_multi(c, v, offset);
        return;
    }
    if (queue_files_batch(&q->files) || (v->m.sys_flag & MSG_FLAG_INNER_BATCH)) {
        check_batch(c, q, v, name, offset);
        return;
    }
    if (!is_earlier(q, v, offset)) {
        check_numbering(c, q, v, name, offset);
        check_entry(c, q, v, name, offset);
    }
    check_multi(c, v, offset);
}

/* Checks entries [from, to), for which no message was found in the log. That is only correct if their messages have
 * expired. */
static void check_others(struct check *c, struct check_queue *q, const char *name, int64_t from, int64_t to)
{
    for (struct store_entry e; from < to && read_entry(c, q, from, &e); from++) {
        if (cq_entry_blank(&e) || e.physical_offset < c->report->log_min)
            continue;
        if (check_lenient(c) && e.physical_offset >= c->report->log_end) {
            check_note(c, "consume queue", name, from,
                       "%" PRId64 " entries point behind the end of the log; the next start cuts them off", to - from);
            return;
        }
        check_problem(c, "consume queue", name, from,
                      "its entry points to log offset %" PRId64 ", where there is no message of this queue",
                      e.physical_offset);
    }
}

/* Returns whether the queue belongs to a deleted topic. name: TOPIC/ID. */
static bool is_deleted(struct check *c, const struct check_queue *q, const char *name)
{
    const char *end = strrchr(name, '/');
    if (end == NULL || !is_nowhere(q))
        return false;
    struct str topic = str_make(name, (size_t)(end - name));
    return (c->deletions && deletions_offset_of(c->deletions, topic) > q->last_missing) ||
           check_topic_deleted(c, topic);
}

static void finish_queue(struct check *c, struct check_queue *q, const char *name)
{
    if (q->files.unreadable)
        return;
    bool deleted = q->missing && is_deleted(c, q, name);
    if (deleted || q->earlier)
        check_note(c, "consume queue", name, -1,
                   "the log still has %" PRId64 " messages from before the topic was deleted",
                   deleted ? q->missing : q->earlier);
    if (q->missing && !deleted) {
        c->report->not_queued_yet += q->missing;
        if (!check_lenient(c))
            check_problem(c, "consume queue", name, q->files.end, "has no entries for the last %" PRId64 " messages%s",
                          q->missing,
                          is_nowhere(q) ? "; that is right if its topic was deleted and made again since" : "");
    }
    if (q->matched < 0) {
        check_others(c, q, name, q->files.first, q->files.end);
    } else {
        check_others(c, q, name, q->files.first, q->matched);
        check_others(c, q, name, q->matched_end, q->files.end);
    }
}

void check_queues_finish(struct check *c)
{
    struct map_slot *sorted = map_sorted(&c->queues);
    for (size_t i = 0; sorted && i < c->queues.count; i++) {
        char name[KEY_SIZE];
        snprintf(name, sizeof name, "%.*s", STR_ARG(sorted[i].key));
        finish_queue(c, sorted[i].value, name);
    }
    free(sorted);
    if (c->report->not_queued_yet && check_lenient(c))
        check_note(c, "consume queue", "all queues", -1,
                   "%" PRId64 " messages at the end of the log have no entries in the files yet",
                   c->report->not_queued_yet);
}

void check_queues_free(struct check *c)
{
    map_free(&c->queues, free_queue);
    deletions_free(c->deletions);
}
