/*
 * Writes the parts of a log file that is about to be deleted. The queues say where the records are, so no others are read.
 * Only a deleted topic has no queues: while it may come back, the file is searched for its records. In the part they count
 * as deleted, so they stay for the grace period (grace.c) unless the deletion is revoked.
 */
#include "tier/retained_int.h"

#include "base/array.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "os/mapping.h"
#include "store/deletion.h"
#include "store/queue/bounds.h"
#include "store/queue/consumequeue.h"
#include "store/read/listed.h"
#include "store/replica.h"
#include "tier/header_check.h"
#include "tier/part_build.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    /* A part has the records that begin in such a range of a file: fewer than PART_RECORDS, and the same range on all
     * replicas, so that one's part can take the place of another's. */
    RANGE = 128 << 20,
    AT_ONCE = 256,
    HOUR_MS = 3600 * 1000,
    FREE_PARTS = 200, /* one of so many parts of the disk stays free for tables and controllers, up to FREE_MAX */
    FREE_MAX = 64 << 20,
};

struct saved_queue {
    struct cq *q;
    int64_t from; /* queue offset from which on its messages are kept; INT64_MAX: none are */
    int64_t next; /* that of the first one that is not in a part yet */
};

struct deleted_topic {
    int64_t from, to; /* the log range that has its messages */
    int64_t saved;    /* log offset behind the first byte of the last one that was added to a part; 0: none */
};

struct file_saving {
    struct retained *r;
    struct store *store;
    int64_t file, end; /* log offsets at which the file begins and ends */
    unsigned keep;     /* bits of enum keep_flag */
    struct saved_queue *queues;
    size_t n, cap;
    struct map deleted;         /* name -> struct deleted_topic */
    int64_t searched;           /* log offset of the next record that the search looks at */
    struct misplaced misplaced; /* the records that it has to pass over */
    bool no_memory, is_unknown;
    struct store_range mapped; /* the file */
    struct buf copy;
    struct part_build *part;
    uint64_t bytes; /* of its records */
};

/* Returns the queue offset from which on the read marks want a queue's messages of this file. */
static int64_t unread_from(const struct file_saving *v, const struct cq *q)
{
    const struct read_mark mark = read_mark_of(v->r->t, q);
    return v->keep & (KEEP_UNCLAIMED | KEEP_EARLY) ? mark.read_below : mark.owed_from;
}

static bool outlives_file(const struct file_saving *v, struct str topic)
{
    int64_t kept_ms = v->r->host.keep_ms(v->r->host.arg, topic);
    return kept_ms < 0 || kept_ms > (int64_t)v->r->t->conf.store->fileReservedTime * HOUR_MS;
}

/* Returns the queue offset from which on a queue's messages are kept; INT64_MAX: none are. */
static int64_t kept_from(const struct file_saving *v, struct cq *q)
{
    struct retained *r = v->r;
    struct str topic = cq_topic(q);
    struct row row;
    if (msg_is_lmq(topic)) /* its records are copied with their parents */
        return INT64_MAX;
    /* A queue that has retained messages goes on: it would get a hole. */
    if (catalogue_find(r->t->catalogue, topic, cq_id(q), 0, &row)) {
        part_release(row.part);
        return 0;
    }
    if (r->host.is_promised(r->host.arg, topic) && (v->keep & KEEP_EARLY || outlives_file(v, topic)))
        return 0;
    if (v->keep & KEEP_ALL || (v->keep & KEEP_SMALL && store_topic_is_small(v->store, topic)))
        return 0;
    return unread_from(v, q);
}

static void mark_parents(void *arg, struct cq *q)
{
    struct file_saving *v = arg;
    if (msg_is_lmq(cq_topic(q)) && !v->is_unknown)
        v->is_unknown = !light_mark_parents(v->r, q, &(struct log_range){v->file, v->end});
}

/* Asks which messages of the file are unread. While the disk has room, a replica that was away waits for its master's
 * offsets instead of copying everything. */
static int find_unread(struct file_saving *v, struct err *err)
{
    enum read_offsets offsets = retained_new_marks(v->r);
    v->is_unknown = offsets == OFFSETS_UNKNOWN || (offsets == OFFSETS_ASSUMED && v->keep & KEEP_UNCLAIMED);
    if (v->r->t->conf.store->enableLmq)
        store_each_queue(v->store, mark_parents, v);
    return v->is_unknown ? err_set(err, EAGAIN, "it is not known yet which of its messages are unread") : 0;
}

static void choose_queue(void *arg, struct cq *q)
{
    struct file_saving *v = arg;
    if (cq_last_end(q) <= v->file || cq_compacted(q) || v->r->host.is_internal(v->r->host.arg, cq_topic(q)))
        return;
    int64_t from = kept_from(v, q);
    if (ARRAY_ROOM(v->queues, &v->cap, v->n + 1))
        v->queues[v->n++] = (struct saved_queue){q, from, from};
    else
        v->no_memory = true;
}

static void choose_deleted(void *arg, struct str topic, int64_t from, int64_t to)
{
    struct file_saving *v = arg;
    if (to <= v->file || from >= v->end)
        return;
    struct deleted_topic *d = map_value(&v->deleted, topic, sizeof *d);
    v->no_memory |= d == NULL;
    if (d)
        *d = (struct deleted_topic){d->to && d->from < from ? d->from : from, d->to > to ? d->to : to};
}

/* Adds the record that a read has put into v->copy. Reads restore a damaged record if there is a copy, so only one that
 * is beyond help is left out. */
static enum read_verdict add_read(struct file_saving *v, int64_t offset, enum read_verdict verdict)
{
    struct msg_view m;
    if (verdict != READ_FOUND)
        return read_must_wait(verdict) ? verdict : READ_FOUND;
    size_t at = (size_t)(offset - v->file);
    if (at + v->copy.len > v->mapped.len || memcmp(v->mapped.map + at, v->copy.data, v->copy.len) != 0 ||
        msg_decode(v->mapped.map + at, v->copy.len, &m) != MSG_OK ||
        part_build_add(v->part, v->mapped.map + at, &m) != PART_ADDED)
        return READ_UNREADABLE;
    v->bytes += m.size;
    return READ_FOUND;
}

static enum read_verdict add_record(struct file_saving *v, int64_t offset)
{
    struct msg_view m;
    buf_clear(&v->copy);
    return add_read(v, offset, store_read(v->store, offset, &v->copy, &m));
}

static bool is_in(const struct log_range *range, int64_t offset)
{
    return offset >= range->begin && offset < range->end;
}

/* Adds the entry's record if that is in the range. The part is built from headers, so they must agree with the entries.
 * The read may correct *e. */
static enum read_verdict add_entry(struct file_saving *v, struct cq *q, struct store_entry *e,
                                   const struct log_range *range)
{
    struct msg_view m;
    if (e->physical_offset >= 0 && !is_in(range, e->physical_offset))
        return READ_FOUND;
    enum read_verdict verdict = store_read_entry(v->store, q, e, &v->copy, &m);
    return verdict == READ_FOUND && !is_in(range, e->physical_offset) ? verdict
                                                                      : add_read(v, e->physical_offset, verdict);
}

/* Adds the queue's records up to the end of the range. store_entries checks and repairs the entries; a search by log
 * offset could be misled by a damaged one. */
static enum read_verdict add_queue(struct file_saving *v, struct saved_queue *s, const struct log_range *range)
{
    struct store_entry e[AT_ONCE];
    enum read_verdict verdict = READ_FOUND;
    for (size_t n, want = 1; verdict == READ_FOUND; want = AT_ONCE) {
        if (s->next < cq_log_min(s->q))
            s->next = cq_log_min(s->q);
        if (s->next < cq_min(s->q)) /* purged, or older than the topic's retention */
            s->next = cq_min(s->q);
        if (s->next >= cq_next(s->q))
            break;
        verdict = store_entries(v->store, s->q, s->next, e, want, &n);
        for (size_t i = 0; verdict == READ_FOUND && i < n; i++) {
            verdict = add_entry(v, s->q, &e[i], range);
            if (verdict == READ_FOUND && e[i].physical_offset >= range->end)
                return READ_FOUND;
            s->next = e[i].queue_offset + e[i].messages;
        }
    }
    /* Messages that are hidden, because replicas lack them, do not matter if they are in later files. */
    struct cq_bounds in;
    return verdict == READ_NOT_YET && cq_bounds_in(s->q, range, &in) == 0 && in.end <= s->next ? READ_FOUND : verdict;
}

/* Finds the next record that begins before `end`. After damage, a record is known by the offset in its header. */
static bool search_next(struct file_saving *v, int64_t end, struct msg_view *m)
{
    for (; v->searched < end; v->searched++) {
        size_t at = (size_t)(v->searched - v->file);
        enum msg_decode_status status = msg_decode(v->mapped.map + at, v->mapped.len - at, m);
        if (status == MSG_BLANK)
            break;
        if (status == MSG_OK && m->m.physical_offset == v->searched)
            return true;
    }
    return false;
}

/* A part has one incarnation of a queue. So the file waits for the trash if the name was used again within the range: at
 * most for the grace period of a deletion that is as old as the file. */
static int add_deleted(struct file_saving *v, const struct log_range *range, struct err *err)
{
    for (struct msg_view m; search_next(v, range->end, &m); v->searched += m.size) {
        struct deleted_topic *d = store_is_queued(m.m.sys_flag) ? map_get(&v->deleted, m.m.topic) : NULL;
        if (d == NULL || v->searched < d->from || misplaced_has(&v->misplaced, v->searched))
            continue;
        bool has_some = d->saved > range->begin;
        if (has_some && store_deleted_before(v->store, m.m.topic, v->searched) >= d->saved)
            return err_set(err, EBUSY,
                           "it has messages of topic %.*s from before and after a deletion that is in the trash",
                           STR_ARG(m.m.topic));
        if (v->searched >= d->to)
            continue;
        enum read_verdict verdict = add_record(v, v->searched);
        if (verdict != READ_FOUND)
            return err_set(err, verdict == READ_NOT_YET ? EAGAIN : EIO, "a message of the deleted topic %.*s in it %s",
                           STR_ARG(m.m.topic), read_verdict_text(verdict));
        d->saved = v->searched + 1;
    }
    return 0;
}

/* Returns the generation of a new part; -1: an earlier try has written one that has all its messages. */
static int32_t generation_of(struct retained *r, const struct part_footer *f)
{
    struct part *p = catalogue_find_log(r->t->catalogue, f->from);
    if (p == NULL)
        return 0;
    bool has_all = retained_size_of(r, p) >= 0;
    for (uint32_t i = 0; has_all && i < f->n_queues; i++)
        has_all = retained_has_row(r, &p->footer, &f->queues[i]);
    int32_t generation = has_all ? -1 : p->generation + 1;
    part_release(p);
    return generation;
}

bool retained_lacks_room(const struct retained *r, int64_t bytes)
{
    const struct tier *t = r->t;
    int64_t total, usable;
    return t->fs->space(t->fs, t->conf.folder, &total, &usable) == 0 &&
           usable - bytes < min_i64(total / FREE_PARTS, FREE_MAX);
}

static int write_part(struct file_saving *v, const struct log_range *range, struct err *err)
{
    struct tier *t = v->r->t;
    struct part_footer f;
    if (!part_build_end(v->part, range->end) || (t->conf.store->enableLmq && !part_build_light(v->part)))
        return err_set(err, ENOMEM, "out of memory for a part of the log");
    if (part_footer_read(&f, part_build_footer(v->part), err))
        return -1;
    int32_t generation = generation_of(v->r, &f);
    part_footer_free(&f);
    if (generation < 0)
        return 0;
    if (retained_lacks_room(v->r, (int64_t)part_build_size(v->part)))
        return err_sys(err, ENOSPC, "cannot copy its messages to %s", t->dir);
    if (retained_activate(v->r, err))
        return -1;
    return tier_put_part(t, v->part, range->begin, range->end, generation, err);
}

static int save_range(struct file_saving *v, const struct log_range *range, struct err *err)
{
    uint32_t mark = mapping_mark();
    v->bytes = 0;
    if ((v->part = part_build_new(v->mapped.map, range->begin, store_earliest_time(v->store))) == NULL)
        return err_set(err, ENOMEM, "out of memory for a part of the log");
    int r = v->deleted.count ? add_deleted(v, range, err) : 0;
    if (r == 0 && !mapping_intact(mark))
        r = err_set(err, EIO, "the commit log cannot be read at offset %" PRId64, range->begin);
    for (size_t i = 0; r == 0 && i < v->n; i++) {
        enum read_verdict verdict = add_queue(v, &v->queues[i], range);
        if (verdict != READ_FOUND || !mapping_intact(mark))
            r = err_set(err, verdict == READ_NOT_YET ? EAGAIN : EIO, "a message of topic %.*s in it %s",
                        STR_ARG(cq_topic(v->queues[i].q)),
                        read_verdict_text(verdict == READ_FOUND ? READ_UNREADABLE : verdict));
    }
    if (r == 0 && v->bytes)
        r = write_part(v, range, err);
    part_build_free(v->part);
    return r;
}

/* The search goes by the headers. Records that a queue leads to are compared with their entries instead. */
static int check_headers(struct file_saving *v, struct err *err)
{
    uint32_t mark = mapping_mark();
    int r = headers_check(v->store, &v->mapped, v->file, &v->misplaced, err);
    return mapping_intact(mark) ? r : err_set(err, EIO, "the commit log cannot be read at offset %" PRId64, v->file);
}

static int save_file(struct file_saving *v, struct err *err)
{
    if (store_copy(v->store, v->file, (uint32_t)(v->end - v->file), true, &v->mapped) != COPY_FOUND)
        return err_set(err, EIO, "the commit log cannot be read at offset %" PRId64, v->file);
    int r = v->deleted.count ? check_headers(v, err) : 0;
    for (int64_t at = v->file; r == 0 && at < v->end; at += RANGE)
        r = save_range(v, &(struct log_range){at, v->end - at < RANGE ? v->end : at + RANGE}, err);
    store_range_release(&v->mapped);
    /* The store forgets a deletion together with the messages in front of it. */
    if (r == 0 && v->deleted.count && atomic_load(&v->r->is_active) && !tier_save_deleted(v->r->t))
        return err_set(err, EAGAIN, "the replicas do not have the last deletion yet");
    return r;
}

/* A deletion empties the queues while they are saved. The next try finds the records by the search. */
static bool lost_a_queue(const struct file_saving *v, int64_t last_deletion)
{
    for (size_t i = 0; i < v->n; i++)
        if (store_deleted_at(v->store, cq_topic(v->queues[i].q)) > last_deletion)
            return true;
    return false;
}

/* Fails if the file has an unread message of the queue that no part has. */
static int check_queue(const struct file_saving *v, const struct saved_queue *s, struct err *err)
{
    struct cq *q = s->q;
    struct cq_bounds in;
    int64_t wanted = max_i64(v->keep & KEEP_ALL ? 0 : unread_from(v, q), cq_floor(q));
    if (wanted >= s->from || wanted >= cq_next(q))
        return 0;
    int e = cq_bounds_in(q, &(struct log_range){v->file, v->end}, &in);
    if (e)
        return err_sys(err, -e, "cannot read a queue of topic %.*s", STR_ARG(cq_topic(q)));
    wanted = max_i64(wanted, in.begin);
    if (wanted >= min_i64(in.end, s->from))
        return 0;
    if (!msg_is_lmq(cq_topic(q)))
        return err_set(err, EAGAIN, "messages of topic %.*s in it have just become unread", STR_ARG(cq_topic(q)));
    if (light_kept_end(v->r->t, q, wanted) >= in.end)
        return 0;
    return err_set(
        err, ENOTSUP,
        "unread messages of the light message queue %.*s have no parent topic, and cannot be copied; consume "
        "or delete them",
        STR_ARG(cq_topic(q)));
}

/* A group may have been reset or created while the file was copied, which takes seconds. */
static int check_copies(struct file_saving *v, struct err *err)
{
    int r = find_unread(v, err);
    for (size_t i = 0; r == 0 && i < v->n; i++)
        r = check_queue(v, &v->queues[i], err);
    return r;
}

/* Brokers that have each copied half a file would wait for each other's space. */
static void remove_parts_from(struct tier *t, int64_t log_offset)
{
    assert(log_offset >= store_log_begin(t->store)); /* the log still has the messages of these parts */
    struct err ignored;
    for (struct part *p; (p = catalogue_next_log(t->catalogue, log_offset)) != NULL; part_release(p)) {
        catalogue_drop(t->catalogue, str_from(p->name));
        (void)tier_remove_part(t, str_from(p->name), &ignored);
    }
}

int retained_save(struct retained *r, int64_t from, int64_t to, unsigned keep, struct err *err)
{
    assert(mutex_is_locked(&r->changing));
    /* Only the oldest file is saved, and only when it is complete. */
    assert(from == store_log_begin(r->t->store) && to <= store_log_end(r->t->store));
    struct file_saving v = {.r = r, .store = r->t->store, .file = from, .end = to, .keep = keep, .searched = from};
    int64_t last_deletion = store_last_deletion(v.store);
    if (find_unread(&v, err))
        return -1;
    if (keep & KEEP_TRASH)
        r->host.each_deleted(r->host.arg, choose_deleted, &v);
    store_each_queue(v.store, choose_queue, &v);
    int result = v.no_memory ? err_set(err, ENOMEM, "out of memory for the queues of a part") : 0;
    if (result == 0 && (v.n || v.deleted.count))
        result = save_file(&v, err);
    if (result == 0 && keep & KEEP_TRASH && lost_a_queue(&v, last_deletion))
        result = err_set(err, EAGAIN, "a topic with messages in it has just been deleted");
    if (r->t->conf.store->enableLmq &&
        atomic_load(&r->is_active)) { /* the parts may have rows of deleted lite topics */
        tier_repeat_deletions(r->t);
        (void)tier_save_deleted(r->t);
    }
    if (result == 0)
        result = check_copies(&v, err);
    if (result && err->code == ENOSPC)
        remove_parts_from(r->t, from);
    free(v.queues);
    free(v.misplaced.at);
    map_free(&v.deleted, free);
    buf_free(&v.copy);
    return result;
}
