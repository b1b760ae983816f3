#include "sdk/consumer/consumer.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "base/minmax.h"
#include "model/message_queue.h"
#include "os/clock.h"
#include "os/fs.h"
#include "os/saved_file.h"
#include "os/thread.h"
#include "sdk/queue.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    MEMBERS_MAX = 1024, /* of one group on one machine, without an instanceName */
    TURN_MS = 30000,    /* a member that was suspended during its start must not stop the others for ever */
};

struct local {
    char *path; /* path of offsets.json; NULL if offsets are not saved */
    int lock;   /* descriptor that keeps other members from that file; negative: none */
    bool changed;
    size_t count, room;
    size_t loaded; /* so many entries, from the first on, come from the file */
    struct local_entry {
        const crocket_queue *queue;
        int64_t offset;
    } * at;
};

struct local_text {
    char *path;
    struct buf content;
};

static struct local_entry *find_entry(const struct local *l, const crocket_queue *queue)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->at[i].queue == queue)
            return &l->at[i];
    return NULL;
}

int64_t local_offset(const struct local *l, const crocket_queue *queue)
{
    const struct local_entry *e = l ? find_entry(l, queue) : NULL;
    return e ? e->offset : -1;
}

bool local_had_topic(const struct local *l, const char *topic)
{
    for (size_t i = 0; l && i < l->loaded; i++)
        if (strcmp(l->at[i].queue->topic, topic) == 0)
            return true;
    return false;
}

void local_note(struct local *l, const crocket_queue *queue, int64_t offset)
{
    struct local_entry *e = l ? find_entry(l, queue) : NULL;
    if (l == NULL || (e && e->offset == offset))
        return;
    if (e == NULL && !ARRAY_ROOM(l->at, &l->room, l->count + 1))
        return;
    if (e == NULL)
        e = &l->at[l->count++];
    *e = (struct local_entry){queue, offset};
    l->changed = true;
}

/* ---- the file ---- */

static void read_text(struct local *l, struct str text)
{
    struct arena a = {0};
    struct err err;
    struct queue_offset *offsets;
    size_t n = 0;
    const struct json *json = json_parse(&a, text, &err);
    if (json == NULL)
        LOG(LOG_WARN, "consumer", "ignoring the offsets in %s: %s", l->path, err.text);
    else if (queue_offsets_read(&a, json_get(json, "offsetTable"), &offsets, &n))
        for (size_t i = 0; i < n; i++) {
            const struct message_queue *q = &offsets[i].queue;
            const crocket_queue *queue = queue_of(q->topic, q->broker_name, q->id);
            if (queue)
                local_note(l, queue, offsets[i].offset);
        }
    l->changed = false;
    l->loaded = l->count;
    arena_free(&a);
}

static void read_file(struct local *l)
{
    char *text;
    size_t n;
    if (fs_load_kept(fs_real(), l->path, SAVED_FILE_MAX, &text, &n))
        return;
    read_text(l, str_make(text, n));
    free(text);
}

static char *path_of(const char *dir, struct str member, struct str group, const char *file)
{
    struct buf path = {0};
    const char *home = getenv("HOME");
    if (dir && *dir)
        buf_printf(&path, "%s", dir);
    else
        buf_printf(&path, "%s/.rocketmq_offsets", home ? home : ".");
    buf_printf(&path, "/%.*s/%.*s/%s", STR_ARG(member), STR_ARG(group), file);
    char *text = buf_ok(&path) ? str_dupz(buf_str(&path)) : NULL;
    buf_free(&path);
    return text;
}

/* Returns the descriptor that holds the lock, -EAGAIN if another member has it, or another negative errno value. */
static int take_lock(const char *path)
{
    const struct fs *fs = fs_real();
    int rc = path ? saved_file_make_folder(path) : -ENOMEM;
    const int fd = rc ? rc : fs->open(fs, path, FS_WRITE | FS_CREATE);
    if (fd < 0 || (rc = fs->lock(fs, fd)) == 0)
        return fd;
    (void)fs->close(fs, fd);
    return rc;
}

/* ---- members without a name ---- */

/* The files of a group on this machine. Their folders are named after the name servers, since the offsets of one cluster
 * would skip messages in another. */
struct group_files {
    const char *dir;
    unsigned cluster;
    struct str group;
};

static char *numbered_path(const struct group_files *g, int number, const char *file)
{
    char member[40];
    snprintf(member, sizeof member, "crocket-%08x#%d", g->cluster, number);
    return path_of(g->dir, str_from(member), g->group, file);
}

static void unlock(int fd)
{
    if (fd >= 0)
        (void)fs_real()->close(fs_real(), fd);
}

/* Members start in turn, or one would find all files locked while another compares them. */
static int await_turn(const struct group_files *g)
{
    char *path = numbered_path(g, 0, "start");
    const int64_t end_ms = clock_mono_ms() + TURN_MS;
    int fd;
    while ((fd = take_lock(path)) == -EAGAIN && clock_mono_ms() < end_ms)
        thread_sleep_ms(5);
    free(path);
    return fd;
}

static bool was_used(const struct group_files *g, int number)
{
    struct fs_stat st;
    char *path = numbered_path(g, number, "lock");
    const bool exists = path && fs_real()->stat(fs_real(), path, &st) == 0;
    free(path);
    return exists;
}

/* Locks and reads a file. If that fails, l->lock says why, as with take_lock. */
static bool take_file(struct local *l, const struct group_files *g, int number)
{
    char *path = numbered_path(g, number, "lock");
    l->lock = take_lock(path);
    free(path);
    if (l->lock >= 0 && (l->path = numbered_path(g, number, "offsets.json")))
        read_file(l);
    return l->lock >= 0;
}

static void take_new_file(struct local *l, const struct group_files *g)
{
    int number = 0;
    while (!take_file(l, g, number) && l->lock == -EAGAIN && number + 1 < MEMBERS_MAX)
        number++;
    if (l->lock >= 0)
        return;
    char *path = numbered_path(g, number, "lock");
    LOG(LOG_WARN, "consumer",
        "group %.*s cannot save its offsets, so it misses what is sent while it does not run: cannot lock %s: %s. "
        "Set localOffsetStoreDir to a folder that it may write",
        STR_ARG(g->group), path ? path : "its file", strerror(-l->lock));
    free(path);
}

/* Returns where a member with these offsets begins a queue. INT64_MAX: at the end. */
static int64_t start_of(const struct local *l, const crocket_queue *queue)
{
    const struct local_entry *e = find_entry(l, queue);
    if (e)
        return e->offset;
    return local_had_topic(l, queue->topic) ? 0 : INT64_MAX;
}

/* Makes l begin no queue later than the other does. */
static void lower_to(struct local *l, const struct local *other)
{
    for (size_t i = 0; i < l->count; i++)
        local_note(l, l->at[i].queue, min_i64(l->at[i].offset, start_of(other, l->at[i].queue)));
    for (const struct local_entry *e = other->at; e && e < other->at + other->count; e++)
        local_note(l, e->queue, min_i64(e->offset, start_of(l, e->queue)));
    l->loaded = l->count;
}

/* Any file that is free may have been this member's, and the one that it takes may have been another's. So all of them
 * are set back to their lowest offsets, before the member moves on. Releases the others. */
static void level_files(struct local *l, struct local **others, size_t count, struct str group)
{
    for (size_t i = 0; i < count; i++)
        lower_to(l, others[i]);
    if (l->changed)
        LOG(LOG_WARN, "consumer",
            "group %.*s may get messages again: it begins at the lowest offsets of %zu stopped members. Give each an "
            "instanceName or, if fewer run from now on, delete the folders of the others, such as that of %s",
            STR_ARG(group), count + 1, others[count - 1]->path);
    for (size_t i = 0; i < count; i++) {
        lower_to(others[i], l);
        struct local_text *text = local_changes(others[i]);
        if (text)
            local_write(text);
        local_close(others[i]);
    }
}

/* Takes the first file of the group that no running member has. */
static void take_free_file(struct local *l, const struct client_conf *conf, struct str group)
{
    const char *servers = conf->namesrvAddr && *conf->namesrvAddr ? conf->namesrvAddr : getenv("NAMESRV_ADDR");
    const struct str cluster = str_from(servers ? servers : "");
    const struct group_files g = {conf->localOffsetStoreDir, (unsigned)crc32_message(cluster.ptr, cluster.len), group};
    struct local *others[MEMBERS_MAX];
    size_t count = 0;
    const int turn = await_turn(&g);
    for (int number = 0; number < MEMBERS_MAX; number++) {
        if (!was_used(&g, number))
            continue;
        struct local *one = l->lock < 0 ? l : calloc(1, sizeof *one);
        const bool is_taken = one && take_file(one, &g, number);
        if (one != l && is_taken && one->path)
            others[count++] = one;
        else if (one != l)
            local_close(one);
    }
    if (l->lock < 0)
        take_new_file(l, &g);
    level_files(l, others, count, group);
    unlock(turn);
}

/* ---- opening, closing and writing ---- */

struct local *local_open(const struct client_conf *conf, struct str client_id, struct str group)
{
    struct local *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->lock = -1;
    if (conf->instanceName && *conf->instanceName) {
        if ((l->path = path_of(conf->localOffsetStoreDir, client_id, group, "offsets.json")))
            read_file(l);
    } else if (conf->consumeFromWhere != CONSUME_FROM_FIRST) {
        take_free_file(l, conf, group);
    }
    return l;
}

void local_close(struct local *l)
{
    if (l == NULL)
        return;
    unlock(l->lock);
    free(l->path);
    free(l->at);
    free(l);
}

struct local_text *local_changes(struct local *l)
{
    struct local_text *t = l && l->path && l->changed ? calloc(1, sizeof *t) : NULL;
    struct jw w;
    if (t == NULL)
        return NULL;
    t->path = strdup(l->path);
    jw_init(&w, &t->content);
    jw_begin_object(&w);
    jw_key(&w, STR_LIT("offsetTable"));
    jw_begin_object(&w);
    for (size_t i = 0; i < l->count; i++) {
        message_queue_write_key(&w, &l->at[i].queue->name);
        jw_i64(&w, l->at[i].offset);
    }
    jw_end_object(&w);
    jw_end_object(&w);
    l->changed = false;
    return t;
}

void local_write(struct local_text *t)
{
    struct err err = {0};
    if (t->path == NULL || saved_file_write(t->path, &t->content, &err))
        LOG_LIMITED(LOG_WARN, "consumer",
                    "offsets of a broadcast consumer are not saved, its messages may be delivered again: %s", err.text);
    free(t->path);
    buf_free(&t->content);
    free(t);
}
