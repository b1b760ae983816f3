#include "sdk/consumer/consumer.h"

#include "base/array.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "model/message_queue.h"
#include "os/fs.h"
#include "os/saved_file.h"
#include "sdk/queue.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { MEMBERS_MAX = 1024 }; /* of one group on one machine, without an instanceName */

struct local {
    char *path; /* path of offsets.json; NULL if offsets are not saved */
    int lock;   /* descriptor that keeps other members from that file; -1: none */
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

/* Takes the first file of the group that no running member has. Its folder is named after the name servers, since the
 * offsets of one cluster would skip messages in another. */
static void take_free_file(struct local *l, const struct client_conf *conf, struct str group)
{
    const char *servers = conf->namesrvAddr && *conf->namesrvAddr ? conf->namesrvAddr : getenv("NAMESRV_ADDR");
    const struct str cluster = str_from(servers ? servers : "");
    char member[40];
    int fd = -EAGAIN;
    for (int number = 0; fd == -EAGAIN && number < MEMBERS_MAX; number++) {
        snprintf(member, sizeof member, "crocket-%08x#%d", (unsigned)crc32_message(cluster.ptr, cluster.len), number);
        char *path = path_of(conf->localOffsetStoreDir, str_from(member), group, "lock");
        fd = take_lock(path);
        if (fd < 0 && (fd != -EAGAIN || number + 1 == MEMBERS_MAX))
            LOG(LOG_WARN, "consumer",
                "group %.*s cannot save its offsets, so it misses what is sent while it does not run: cannot lock %s: %s. "
                "Set localOffsetStoreDir to a folder that it may write",
                STR_ARG(group), path ? path : "its file", strerror(-fd));
        free(path);
    }
    if (fd < 0)
        return;
    l->lock = fd;
    l->path = path_of(conf->localOffsetStoreDir, str_from(member), group, "offsets.json");
}

struct local *local_open(const struct client_conf *conf, struct str client_id, struct str group)
{
    struct local *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->lock = -1;
    if (conf->instanceName && *conf->instanceName)
        l->path = path_of(conf->localOffsetStoreDir, client_id, group, "offsets.json");
    else if (conf->consumeFromWhere != CONSUME_FROM_FIRST)
        take_free_file(l, conf, group);
    if (l->path)
        read_file(l);
    return l;
}

void local_close(struct local *l)
{
    if (l == NULL)
        return;
    if (l->lock >= 0)
        (void)fs_real()->close(fs_real(), l->lock);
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
