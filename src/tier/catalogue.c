#include "tier/catalogue.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/map_value.h"
#include "message/multi_dispatch.h"
#include "model/retention.h"
#include "os/thread.h"
#include "tier/deleted_topics.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { FOOTER_FILE_MAX = PART_FOOTER_MAX + PART_TAIL, KEY_MAX = 255 + 4 };

#define DELETED CATALOGUE_DELETED

struct catalogue_queue {
    struct row *rows; /* sorted by log offset */
    size_t n, cap;
    size_t first; /* index of the first row that is neither expired nor deleted */
};

struct catalogue {
    const struct fs *fs;
    char *dir;
    struct catalogue_rules rules;
    pthread_mutex_t file_lock; /* protects the file DELETED; taken before `lock` */
    pthread_rwlock_t lock;
    struct part **parts; /* sorted by log offset */
    size_t n, cap;
    struct map queues;           /* queue id, topic -> struct catalogue_queue */
    struct map deleted;          /* see deleted_topics.h */
    atomic_bool deleted_changed; /* the file DELETED lacks a change */
    int64_t now;                 /* time for which retention was last evaluated */
};

/* ---- names of parts ---- */

bool part_name_read(struct str name, int64_t *from, int64_t *to, int32_t *generation)
{
    struct str a, b, c;
    return str_split(&name, '-', &a) && str_split(&name, '-', &b) && str_split(&name, '-', &c) && a.len == 20 &&
           b.len == 20 && name.len == 8 && str_to_i64(a, from) && str_to_i64(b, to) && str_to_i32(c, generation) &&
           *from >= 0 && *to >= *from && *generation >= 0;
}

void part_name_write(char out[PART_NAME], int64_t from, int64_t to, int32_t generation, struct str footer)
{
    snprintf(out, PART_NAME, "%020" PRId64 "-%020" PRId64 "-%" PRId32 "-%08" PRIx32, from, to, generation,
             crc32_ieee(footer.ptr, footer.len));
}

/* Takes a reference to the part, which may be NULL. The caller holds the lock. */
static struct part *pin_part(struct part *p)
{
    if (p)
        atomic_fetch_add(&p->refs, 1);
    return p;
}

/* Returns whether the known part a replaces b; catalogue.h has the rules. */
static bool replaces(const struct part *a, const struct part *b)
{
    if (a->to != b->to)
        return a->to > b->to && a->from < b->to;
    return a->from == b->from ? a->generation >= b->generation : a->from < b->from;
}

/* ---- creating and freeing ---- */

struct catalogue *catalogue_new(const struct fs *fs, const char *dir, const struct catalogue_rules *rules)
{
    struct catalogue *c = calloc(1, sizeof *c);
    if (c == NULL)
        return NULL;
    *c = (struct catalogue){.fs = fs, .dir = strdup(dir), .rules = *rules};
    rwlock_init(&c->lock);
    pthread_mutex_init(&c->file_lock, NULL);
    if (c->dir)
        return c;
    catalogue_free(c);
    return NULL;
}

void part_release(struct part *p)
{
    if (atomic_fetch_sub(&p->refs, 1) > 1)
        return;
    part_footer_free(&p->footer);
    part_footer_free(&p->light);
    free(p);
}

static void free_queue(void *p)
{
    struct catalogue_queue *q = p;
    free(q->rows);
    free(q);
}

void catalogue_free(struct catalogue *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < c->n; i++)
        part_release(c->parts[i]);
    free(c->parts);
    map_free(&c->queues, free_queue);
    map_free(&c->deleted, free);
    pthread_rwlock_destroy(&c->lock);
    pthread_mutex_destroy(&c->file_lock);
    free(c->dir);
    free(c);
}

/* ---- rows; under the write lock ---- */

static struct str key_of(char key[KEY_MAX], struct str topic, int32_t id)
{
    put_be32(key, (uint32_t)id);
    memcpy(key + 4, topic.ptr, topic.len);
    return str_make(key, 4 + topic.len);
}

static struct catalogue_queue *find_queue(const struct catalogue *c, struct str topic, int32_t id)
{
    char key[KEY_MAX];
    return topic.len > KEY_MAX - 4 ? NULL : map_get(&c->queues, key_of(key, topic, id));
}

/* Iterates over a part's rows, with those of light message queues; *i is 0 at first. */
static const struct part_queue *next_row(const struct part *p, uint32_t *i)
{
    if (*i < p->footer.n_queues)
        return &p->footer.queues[(*i)++];
    while (*i - p->footer.n_queues < p->light.n_queues) {
        const struct part_queue *row = &p->light.queues[(*i)++ - p->footer.n_queues];
        if (msg_is_lmq(row->topic))
            return row;
    }
    return NULL;
}

static bool is_deleted(const struct catalogue *c, const struct part_queue *row)
{
    struct str parent, name;
    return row->last_time <= deleted_topics_time(&c->deleted, row->topic) ||
           (msg_lite_parse(row->topic, &parent, &name) && row->last_time <= deleted_topics_time(&c->deleted, parent));
}

/* Returns whether the messages of the later row continue those of the earlier one. Parts can overlap if two masters
 * saved the same messages. */
static bool continues(const struct row *earlier, const struct row *later)
{
    return later->queue->first >= earlier->queue->next || later->part->from < earlier->part->to;
}

/* Finds the first valid row, and reports where the queue begins. Rows behind one that has not expired are valid, too: a
 * clock that was wrong for a while must not end the search. Rows of parts before the log offset `from` were evaluated
 * earlier and are skipped, which saves much time with many queues and parts. */
static void judge(const struct catalogue *c, struct catalogue_queue *q, int64_t from)
{
    if (q->n == 0)
        return;
    const struct part_queue *any = q->rows[0].queue;
    int64_t keep = c->rules.keep_ms(c->rules.arg, any->topic);
    int64_t needed = c->rules.needed_from ? c->rules.needed_from(c->rules.arg, any->topic, any->id) : INT64_MAX;
    int64_t unwanted = c->rules.unwanted_below ? c->rules.unwanted_below(c->rules.arg, any->topic, any->id) : 0;
    size_t known = q->first;
    q->first = q->n;
    for (size_t i = q->n; i > 0 && !is_deleted(c, q->rows[i - 1].queue); i--) {
        if (q->rows[i - 1].queue->next <= unwanted || (i < q->n && !continues(&q->rows[i - 1], &q->rows[i])))
            break;
        if (known < i && q->rows[i - 1].part->from < from) {
            q->first = known;
            break;
        }
        if (!retention_may_go(keep, part_queue_expiry_time(q->rows[i - 1].queue), c->now) ||
            q->rows[i - 1].queue->next > needed)
            q->first = i - 1;
    }
    c->rules.begins(c->rules.arg, any->topic, any->id, q->first < q->n ? q->rows[q->first].queue->first : INT64_MAX);
}

static bool add_row(struct catalogue *c, struct part *p, const struct part_queue *row)
{
    char key[KEY_MAX];
    struct catalogue_queue *q = map_value(&c->queues, key_of(key, row->topic, row->id), sizeof *q);
    if (q == NULL || !ARRAY_ROOM(q->rows, &q->cap, q->n + 1))
        return false;
    size_t at = q->n++;
    for (; at > 0 && q->rows[at - 1].part->from > p->from; at--)
        q->rows[at] = q->rows[at - 1];
    q->rows[at] = (struct row){p, row};
    q->first += at < q->first;
    return true;
}

static void remove_rows(const struct catalogue *c, const struct part *p)
{
    const struct part_queue *row;
    for (uint32_t i = 0; (row = next_row(p, &i));) {
        struct catalogue_queue *q = find_queue(c, row->topic, row->id);
        size_t at = q ? q->n : 0; /* search from the end: the part is usually one of the newest */
        while (at > 0 && q->rows[at - 1].part != p)
            at--;
        if (at-- == 0)
            continue;
        memmove(&q->rows[at], &q->rows[at + 1], (--q->n - at) * sizeof *q->rows);
        q->first -= at < q->first;
    }
}

static void judge_part(struct catalogue *c, const struct part *p, int64_t from)
{
    char key[KEY_MAX];
    const struct part_queue *row;
    for (uint32_t i = 0; (row = next_row(p, &i));) {
        struct catalogue_queue *q = find_queue(c, row->topic, row->id);
        if (q && q->n) {
            judge(c, q, from);
        } else if (q) {
            c->rules.begins(c->rules.arg, row->topic, row->id, INT64_MAX);
            free_queue(map_del(&c->queues, key_of(key, row->topic, row->id)));
        }
    }
}

/* ---- parts ---- */

static size_t index_of(const struct catalogue *c, struct str name)
{
    int64_t from, to;
    int32_t generation;
    size_t at = 0;
    if (!part_name_read(name, &from, &to, &generation))
        return SIZE_MAX;
    ARRAY_SEARCH(at, c->n, i, c->parts[i]->from < from);
    return at < c->n && str_eqz(name, c->parts[at]->name) ? at : SIZE_MAX;
}

static void remove_file(const struct catalogue *c, const char *name)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/%s", c->dir, name) == 0)
        (void)c->fs->unlink(c->fs, path);
}

static void remove_part(struct catalogue *c, size_t i)
{
    struct part *p = c->parts[i];
    memmove(&c->parts[i], &c->parts[i + 1], (--c->n - i) * sizeof(struct part *));
    remove_rows(c, p);
    remove_file(c, p->name);
}

/* Returns whether a known part replaces a part with this range and generation. The caller holds the lock. */
static bool is_replaced(const struct catalogue *c, int64_t from, int64_t to, int32_t generation)
{
    const struct part new = {.from = from, .to = to, .generation = generation};
    for (size_t i = c->n; i > 0 && c->parts[i - 1]->to >= to; i--)
        if (replaces(c->parts[i - 1], &new))
            return true;
    return false;
}

static void drop_replaced(struct catalogue *c, const struct part *by)
{
    for (size_t i = c->n; i > 0 && c->parts[i - 1]->to >= by->from; i--) {
        struct part *old = c->parts[i - 1];
        if (old == by || !replaces(by, old))
            continue;
        remove_part(c, i - 1);
        if (old->from < by->from ||
            old->generation < by->generation) /* the old part may have queues that the new one does not have */
            judge_part(c, old, INT64_MAX);
        part_release(old);
    }
}

static bool insert(struct catalogue *c, struct part *p)
{
    if (!ARRAY_ROOM(c->parts, &c->cap, c->n + 1))
        return false;
    size_t at = c->n++;
    for (; at > 0 && c->parts[at - 1]->from > p->from; at--)
        c->parts[at] = c->parts[at - 1];
    c->parts[at] = p;
    const struct part_queue *row;
    for (uint32_t i = 0; (row = next_row(p, &i));)
        if (!add_row(c, p, row)) {
            remove_part(c, at);
            return false;
        }
    return true;
}

static struct part *make_part(struct str name, struct str footer, struct err *err)
{
    struct part *p = calloc(1, sizeof *p);
    if (p == NULL) {
        err_set(err, ENOMEM, "out of memory for the footer of a part");
        return NULL;
    }
    p->refs = 1;
    snprintf(p->name, sizeof p->name, "%.*s", STR_ARG(name));
    if (!part_name_read(name, &p->from, &p->to, &p->generation) || part_footer_read(&p->footer, footer, err) ||
        p->footer.from != p->from || p->footer.to != p->to) {
        err_set(err, EILSEQ, "%.*s is not a part of a commit log: its footer is damaged", STR_ARG(name));
        part_release(p);
        return NULL;
    }
    p->last_time = p->footer.first_time;
    for (uint32_t i = 0; i < p->footer.n_queues; i++)
        if (p->footer.queues[i].last_time > p->last_time)
            p->last_time = p->footer.queues[i].last_time;
    return p;
}

static int take_footer(struct catalogue *c, struct str name, struct str footer, bool is_written, struct err *err)
{
    struct part *p = make_part(name, footer, err);
    if (p == NULL)
        return -1;
    if (c->rules.load_light && c->rules.load_light(c->rules.arg, p, footer.len, err)) {
        part_release(p);
        return -1;
    }
    atomic_init(&p->is_written, is_written);
    pthread_rwlock_wrlock(&c->lock);
    int r = is_replaced(c, p->from, p->to, p->generation) || index_of(c, name) != SIZE_MAX ? 1 : 0;
    if (r == 0 && !insert(c, p))
        r = err_set(err, ENOMEM, "out of memory for the footer of a part");
    if (r == 0) {
        drop_replaced(c, p);
        judge_part(c, p, p->from);
    }
    pthread_rwlock_unlock(&c->lock);
    if (r)
        part_release(p);
    return r;
}

static bool write_footer(const struct catalogue *c, struct str name, struct str footer)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%.*s", c->dir, STR_ARG(name));
    if (r == 0)
        r = fs_replace(c->fs, path, footer.ptr, footer.len);
    if (r)
        LOG_LIMITED(LOG_WARN, "tier", "cannot write %s/%.*s: %s; trying again", c->dir, STR_ARG(name), strerror(-r));
    return r == 0;
}

/* Adds a part even if its footer cannot be saved: a full disk gets room again when the saved log is deleted. */
int catalogue_add(struct catalogue *c, struct str name, struct str footer, struct err *err)
{
    char one[PART_NAME];
    int r = take_footer(c, name, footer, write_footer(c, name, footer), err);
    snprintf(one, sizeof one, "%.*s", STR_ARG(name));
    if (r > 0 && !catalogue_has(c, name))
        remove_file(c, one);
    return r;
}

static struct part *find_unwritten(struct catalogue *c)
{
    struct part *found = NULL;
    pthread_rwlock_rdlock(&c->lock);
    for (size_t i = 0; i < c->n && found == NULL; i++)
        if (!atomic_load(&c->parts[i]->is_written))
            found = c->parts[i];
    pin_part(found);
    pthread_rwlock_unlock(&c->lock);
    return found;
}

void catalogue_write(struct catalogue *c)
{
    struct buf footer = {0};
    struct part *p;
    bool ok = true;
    while (ok && (p = find_unwritten(c)) != NULL) {
        buf_clear(&footer);
        part_footer_write(&footer, &p->footer);
        ok = buf_ok(&footer) && write_footer(c, str_from(p->name), buf_str(&footer));
        atomic_store(&p->is_written, ok);
        part_release(p);
    }
    buf_free(&footer);
}

void catalogue_drop(struct catalogue *c, struct str name)
{
    pthread_rwlock_wrlock(&c->lock);
    size_t i = index_of(c, name);
    if (i != SIZE_MAX) {
        struct part *p = c->parts[i];
        remove_part(c, i);
        judge_part(c, p, INT64_MAX);
        part_release(p);
    }
    pthread_rwlock_unlock(&c->lock);
}

bool catalogue_has(struct catalogue *c, struct str name)
{
    pthread_rwlock_rdlock(&c->lock);
    bool has = index_of(c, name) != SIZE_MAX;
    pthread_rwlock_unlock(&c->lock);
    return has;
}

struct part *catalogue_get(struct catalogue *c, struct str name)
{
    pthread_rwlock_rdlock(&c->lock);
    size_t i = index_of(c, name);
    struct part *p = pin_part(i == SIZE_MAX ? NULL : c->parts[i]);
    pthread_rwlock_unlock(&c->lock);
    return p;
}

bool catalogue_replaces(struct catalogue *c, struct str name)
{
    int64_t from, to;
    int32_t generation;
    if (!part_name_read(name, &from, &to, &generation))
        return false;
    pthread_rwlock_rdlock(&c->lock);
    bool replaced = is_replaced(c, from, to, generation);
    pthread_rwlock_unlock(&c->lock);
    return replaced;
}

/* ---- deleted topics ---- */

static int load_deleted(struct catalogue *c)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    int r = fs_path(path, "%s/" DELETED, c->dir);
    if (r || (r = fs_load(c->fs, path, CATALOGUE_DELETED_MAX, &text, &n)))
        return r == -ENOENT ? 0 : r;
    deleted_topics_read(&c->deleted, str_make(text, n));
    free(text);
    return 0;
}

/* Until its messages have expired, another replica may still send a part with rows of a deleted light queue. */
static bool light_is_over(void *arg, struct str topic, int64_t deleted_ms)
{
    const struct catalogue *c = arg;
    return msg_is_lmq(topic) && find_queue(c, topic, MSG_LMQ_QUEUE_ID) == NULL &&
           retention_may_go(c->rules.keep_ms(c->rules.arg, topic), deleted_ms, c->now);
}

/* Removes deletions that are older than everything in the bucket, and writes the others to `out`. The caller holds the
 * write lock. */
static void write_deleted(struct catalogue *c, struct buf *out)
{
    int64_t first = c->n == 0 ? 0 : c->rules.oldest_other ? c->rules.oldest_other(c->rules.arg) : INT64_MAX;
    for (size_t i = 0; i < c->n; i++)
        if (c->parts[i]->footer.first_time < first)
            first = c->parts[i]->footer.first_time;
    deleted_topics_write(&c->deleted, first, light_is_over, c, out);
}

void catalogue_save_deleted(struct catalogue *c)
{
    char path[FS_PATH_SIZE];
    struct buf text = {0};
    pthread_mutex_lock(&c->file_lock);
    int r = 0;
    if (atomic_exchange(&c->deleted_changed, false)) {
        pthread_rwlock_wrlock(&c->lock);
        write_deleted(c, &text);
        pthread_rwlock_unlock(&c->lock);
        r = buf_ok(&text) ? fs_path(path, "%s/" DELETED, c->dir) : -ENOMEM;
        if (r == 0)
            r = fs_replace(c->fs, path, buf_str(&text).ptr, text.len);
    }
    if (r) {
        atomic_store(&c->deleted_changed, true);
        LOG_LIMITED(LOG_ERROR, "tier", "cannot write %s/" DELETED ": %s; trying again", c->dir, strerror(-r));
    }
    pthread_mutex_unlock(&c->file_lock);
    buf_free(&text);
}

void catalogue_forget(struct catalogue *c, struct str topic, int64_t time)
{
    pthread_rwlock_wrlock(&c->lock);
    int64_t before = deleted_topics_time(&c->deleted, topic);
    /* Millions of lite topics come and go, so only those with rows are noted. */
    struct catalogue_queue *light = msg_is_lmq(topic) ? find_queue(c, topic, MSG_LMQ_QUEUE_ID) : NULL;
    bool changed = (light || !msg_is_lmq(topic)) && deleted_topics_add(&c->deleted, topic, time);
    bool last_changed = deleted_topics_time(&c->deleted, topic) != before;
    if (light && last_changed)
        judge(c, light, 0);
    for (struct map_slot *s = NULL; last_changed && !light && (s = map_next(&c->queues, s));)
        if (str_eq(str_skip(s->key, 4), topic))
            judge(c, s->value, 0);
    pthread_rwlock_unlock(&c->lock);
    if (changed)
        atomic_store(&c->deleted_changed, true);
}

int64_t catalogue_deleted_at(struct catalogue *c, struct str topic)
{
    pthread_rwlock_rdlock(&c->lock);
    int64_t time = deleted_topics_time(&c->deleted, topic);
    pthread_rwlock_unlock(&c->lock);
    return time;
}

void catalogue_revoke(struct catalogue *c, struct str topic, int64_t revoked_at)
{
    int64_t time = catalogue_deleted_at(c, topic);
    if (time > 0 && time <= revoked_at)
        catalogue_forget(c, topic, -time);
}

void catalogue_forget_all(struct catalogue *c, struct str deleted)
{
    pthread_rwlock_wrlock(&c->lock);
    deleted_topics_read(&c->deleted, deleted);
    for (struct map_slot *s = NULL; (s = map_next(&c->queues, s));)
        judge(c, s->value, 0);
    pthread_rwlock_unlock(&c->lock);
    atomic_store(&c->deleted_changed, true);
}

/* ---- the folder with the footers of parts ---- */

int catalogue_load(struct catalogue *c, struct err *err)
{
    char **names, path[FS_PATH_SIZE];
    size_t n;
    bool lacks = false;
    int r = fs_mkdirs(c->fs, c->dir);
    if (r == 0)
        r = load_deleted(c);
    if (r == 0)
        r = fs_list_sorted(c->fs, c->dir, false, &names, &n);
    if (r)
        return err_sys(err, -r, "cannot read the folder %s", c->dir);
    for (size_t i = 0; i < n; i++) {
        int64_t from, to;
        int32_t generation;
        char *data;
        size_t len;
        struct err why;
        if (!part_name_read(str_from(names[i]), &from, &to, &generation))
            continue;
        if (fs_path(path, "%s/%s", c->dir, names[i]) || fs_load(c->fs, path, FOOTER_FILE_MAX, &data, &len)) {
            lacks = true;
            continue;
        }
        /* A damaged copy is removed and fetched again later. */
        if ((r = take_footer(c, str_from(names[i]), str_make(data, len), true, &why)) != 0) {
            lacks |= r < 0;
            LOG(LOG_INFO, "tier", "removing %s: it is damaged or not needed any more", path);
            (void)c->fs->unlink(c->fs, path);
        }
        free(data);
    }
    fs_names_free(names, n);
    return lacks;
}

void catalogue_refresh(struct catalogue *c, int64_t now)
{
    pthread_rwlock_wrlock(&c->lock);
    c->now = now;
    for (struct map_slot *s = NULL; (s = map_next(&c->queues, s));)
        judge(c, s->value, 0);
    pthread_rwlock_unlock(&c->lock);
}

/* ---- queries ---- */

int64_t catalogue_end(struct catalogue *c)
{
    pthread_rwlock_rdlock(&c->lock);
    int64_t end = c->n ? c->parts[c->n - 1]->to : -1;
    pthread_rwlock_unlock(&c->lock);
    return end;
}

int64_t catalogue_first_time(struct catalogue *c)
{
    pthread_rwlock_rdlock(&c->lock);
    int64_t time = c->n ? c->parts[0]->footer.first_time : -1;
    pthread_rwlock_unlock(&c->lock);
    return time;
}

size_t catalogue_count(struct catalogue *c)
{
    pthread_rwlock_rdlock(&c->lock);
    size_t n = c->n;
    pthread_rwlock_unlock(&c->lock);
    return n;
}

struct part *catalogue_newest(struct catalogue *c, size_t number)
{
    pthread_rwlock_rdlock(&c->lock);
    struct part *p = pin_part(number < c->n ? c->parts[c->n - 1 - number] : NULL);
    pthread_rwlock_unlock(&c->lock);
    return p;
}

static bool is_live(const struct catalogue *c, const struct part *p, const struct part_queue *row)
{
    const struct catalogue_queue *q = find_queue(c, row->topic, row->id);
    size_t at = q ? q->first : 0, end = q ? q->n : 0;
    ARRAY_SEARCH(at, end, i, q->rows[i].part->from < p->from);
    return at < end && q->rows[at].part == p;
}

bool catalogue_is_live(struct catalogue *c, const struct row *r)
{
    pthread_rwlock_rdlock(&c->lock);
    bool live = is_live(c, r->part, r->queue);
    pthread_rwlock_unlock(&c->lock);
    return live;
}

uint64_t catalogue_live_bytes(struct catalogue *c, const struct part *p)
{
    uint64_t bytes = 0;
    pthread_rwlock_rdlock(&c->lock);
    for (uint32_t i = 0; i < p->footer.n_queues; i++)
        if (is_live(c, p, &p->footer.queues[i]))
            bytes += p->footer.queues[i].size;
    pthread_rwlock_unlock(&c->lock);
    return bytes;
}

static void pin(const struct row *r, struct row *out)
{
    *out = *r;
    pin_part(r->part);
}

bool catalogue_find(struct catalogue *c, struct str topic, int32_t id, int64_t offset, struct row *out)
{
    pthread_rwlock_rdlock(&c->lock);
    const struct catalogue_queue *q = find_queue(c, topic, id);
    size_t at = q ? q->first : 0, end = q ? q->n : 0;
    ARRAY_SEARCH(at, end, i, q->rows[i].queue->next <= offset);
    if (at < end)
        pin(&q->rows[at], out);
    pthread_rwlock_unlock(&c->lock);
    return at < end;
}

bool catalogue_find_time(struct catalogue *c, struct str topic, int32_t id, int64_t time, bool above, struct row *out)
{
    pthread_rwlock_rdlock(&c->lock);
    const struct catalogue_queue *q = find_queue(c, topic, id);
    size_t i = q ? q->first : 0, end = q ? q->n : 0;
    while (i < end && (q->rows[i].queue->last_time < time || (above && q->rows[i].queue->last_time == time)))
        i++;
    if (i < end)
        pin(&q->rows[i], out);
    pthread_rwlock_unlock(&c->lock);
    return i < end;
}

struct part *catalogue_next_log(struct catalogue *c, int64_t offset)
{
    size_t at = 0;
    pthread_rwlock_rdlock(&c->lock);
    ARRAY_SEARCH(at, c->n, i, c->parts[i]->to <= offset);
    struct part *found = pin_part(at < c->n ? c->parts[at] : NULL);
    pthread_rwlock_unlock(&c->lock);
    return found;
}

struct part *catalogue_find_log(struct catalogue *c, int64_t offset)
{
    struct part *p = catalogue_next_log(c, offset);
    if (p == NULL || p->from <= offset)
        return p;
    part_release(p);
    return NULL;
}

void catalogue_ends(struct catalogue *c, int64_t log_offset,
                    void (*fn)(void *arg, struct str topic, int32_t id, int64_t end), void *arg)
{
    pthread_rwlock_rdlock(&c->lock);
    for (struct map_slot *s = NULL; (s = map_next(&c->queues, s));) {
        const struct catalogue_queue *q = s->value;
        const struct row *last = q->n ? &q->rows[q->n - 1] : NULL;
        if (last && last->part->to <= log_offset && !is_deleted(c, last->queue))
            fn(arg, last->queue->topic, last->queue->id, last->queue->next);
    }
    pthread_rwlock_unlock(&c->lock);
}
