/* Each file has the records of one batch, in the format of the commit log. It is replaced when some of them have left. */
#include "broker/loop/stranded.h"

#include "base/array.h"
#include "base/log.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/loop/put_batch.h"
#include "broker/loop/undelivered.h"
#include "os/fs.h"
#include "os/repeater.h"
#include "store/deletion.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    AGAIN_MS = 500,
    REST_MAX_MS = 10000,
    SHARE = 20, /* attempts in which nothing leaves take at most 1/20 of the time */
    FILE_MAX = 1 << 30,
};

struct stranded {
    struct broker *b;
    char dir[FS_PATH_SIZE];
    struct repeater thread;
    struct put_batch *batch; /* of the thread */
    atomic_bool idle;        /* the thread may rest until it is woken */
    pthread_mutex_t lock;    /* held while a file is added */
    int64_t last_name;
};

/* The messages of a file during one attempt. */
struct stranded_file {
    struct stranded_message {
        struct str record, topic;
        bool gone;
    } * messages;
    size_t n, cap;
};

/* What an attempt with all files has found. */
struct stranded_pass {
    size_t gone, left;
    char topic[UINT8_MAX + 1]; /* of a message that is left */
};

struct stranded *stranded_new(struct broker *b)
{
    struct stranded *s = calloc(1, sizeof *s);
    if (s == NULL || (s->batch = put_batch_new(b)) == NULL) {
        free(s);
        return NULL;
    }
    s->b = b;
    snprintf(s->dir, sizeof s->dir, "%s/stranded", b->store_conf->storePathRootDir);
    pthread_mutex_init(&s->lock, NULL);
    repeater_init(&s->thread);
    return s;
}

void stranded_stop(struct stranded *s)
{
    if (s)
        repeater_stop(&s->thread);
}

void stranded_free(struct stranded *s)
{
    if (s == NULL)
        return;
    repeater_free(&s->thread);
    put_batch_free(s->batch);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

/* ---- sending ---- */

static bool discard(struct broker *b, enum discard_reason reason, const struct msg_view *v, const char *detail)
{
    struct discard d = {.reason = reason, .kind = DISCARD_DELAYED, .detail = str_from(detail)};
    if (v) {
        undelivered_describe(&d, v);
        d.topic = d.real_topic = v->m.topic;
        d.log_size = 1;
    }
    return discard_pass(b, &d);
}

/* Adds the first message of `rest` to the batch, or discards it. Returns false if out of memory. */
static bool add_next(struct stranded *s, struct stranded_file *a, struct str *rest, const char *path)
{
    struct broker *b = s->b;
    struct msg_view v;
    if (!ARRAY_ROOM(a->messages, &a->cap, a->n + 1))
        return false;
    bool whole = msg_decode((const uint8_t *)rest->ptr, rest->len, &v) == MSG_OK;
    struct stranded_message *m = &a->messages[a->n];
    *m = (struct stranded_message){str_make(rest->ptr, whole ? v.size : rest->len), whole ? v.m.topic : STR_LIT("?")};
    *rest = str_skip(*rest, m->record.len);
    if (!whole || !msg_body_crc_ok(&v))
        m->gone = discard(b, DISCARD_DAMAGED, whole ? &v : NULL, path);
    else if (v.m.physical_offset > 0 && store_deleted_at(b->store, v.m.topic) > v.m.physical_offset)
        m->gone = discard(b, DISCARD_DELETED, &v, "its topic was deleted");
    else if (put_batch_add_stranded(s->batch, &v.m, !broker_acts(b), (void *)(uintptr_t)a->n) != PUT_OK)
        return false;
    a->n++;
    return true;
}

static void note_result(void *arg, void *user, const struct put_result *r)
{
    struct stranded_file *a = arg;
    a->messages[(uintptr_t)user].gone = r->status == PUT_OK;
}

/* Sends the messages of a file, and keeps those that are refused. Returns 0 or a negative errno value. */
static int send_file(struct stranded *s, const char *path, struct stranded_pass *pass)
{
    const struct fs *fs = fs_real();
    struct stranded_file a = {0};
    struct buf kept = {0};
    char *bytes;
    size_t size;
    int r = fs_load(fs, path, FILE_MAX, &bytes, &size);
    if (r)
        return r;
    struct str rest = str_make(bytes, size);
    while (rest.len && r == 0)
        r = add_next(s, &a, &rest, path) ? 0 : -ENOMEM;
    put_batch_commit(s->batch, note_result, &a);
    for (const struct stranded_message *m = a.messages; m < a.messages + a.n; m++) {
        pass->gone += m->gone;
        if (m->gone)
            continue;
        buf_add_str(&kept, m->record);
        if (pass->left++ == 0)
            snprintf(pass->topic, sizeof pass->topic, "%.*s", STR_ARG(m->topic));
    }
    if (r == 0 && !buf_ok(&kept))
        r = -ENOMEM;
    if (r == 0 && (kept.len < size || size == 0))
        r = kept.len ? fs_replace(fs, path, kept.data, kept.len) : fs->unlink(fs, path);
    buf_free(&kept);
    free(a.messages);
    free(bytes);
    return r;
}

static int send_files(struct stranded *s, struct stranded_pass *pass)
{
    char path[FS_PATH_SIZE], **names;
    size_t n;
    int failed = fs_list_sorted(fs_real(), s->dir, false, &names, &n);
    if (failed)
        return failed == -ENOENT ? 0 : failed;
    for (size_t i = 0; i < n && !repeater_stopping(&s->thread); i++) {
        int64_t number;
        int r = fs_offset_name(names[i], &number) ? fs_path(path, "%s/%s", s->dir, names[i]) : 1;
        if (r == 0)
            r = send_file(s, path, pass);
        failed = r < 0 ? r : failed;
    }
    fs_names_free(names, n);
    return failed;
}

static int64_t send_all(void *arg)
{
    struct stranded *s = arg;
    struct stranded_pass pass = {0};
    char about[sizeof pass.topic + 32];
    int64_t began = clock_mono_ms();
    s->idle = true;
    int r = send_files(s, &pass);
    if (r)
        LOG_LIMITED(LOG_ERROR, "broker", "cannot send the messages in %s: %s; trying again", s->dir, strerror(-r));
    if (pass.gone)
        LOG(LOG_INFO, "broker", "%zu messages that no other master had accepted have left; %zu still wait", pass.gone,
            pass.left);
    snprintf(about, sizeof about, "%zu (%s)", pass.left, pass.topic);
    own_trouble(s->b, TROUBLE_MESSAGES_STRANDED, pass.left ? about : NULL);
    if (r == 0 && pass.left == 0)
        return INT32_MAX;
    s->idle = false;
    int64_t rest = AGAIN_MS + (pass.gone ? 0 : (clock_mono_ms() - began) * SHARE);
    return rest < REST_MAX_MS ? rest : REST_MAX_MS;
}

static int run(struct stranded *s, struct err *err)
{
    return repeater_ensure(&s->thread, 0, "stranded", send_all, s, err) < 0 ? -1 : 0;
}

int stranded_start(struct stranded *s, struct err *err)
{
    return fs_exists(fs_real(), s->dir) ? run(s, err) : 0;
}

/* ---- keeping ---- */

void stranded_encode(struct buf *records, const struct msg *m)
{
    uint8_t *at = buf_extend(records, msg_record_size(m));
    if (at == NULL)
        return;
    msg_encode(at, m);
    msg_patch(at, 0, m->physical_offset, m->store_time);
}

/* Files are named after the time, so that they are sent in order. */
static int write_file(struct stranded *s, const struct buf *records)
{
    const struct fs *fs = fs_real();
    char path[FS_PATH_SIZE];
    int64_t now = clock_wall_ms();
    int r = fs_mkdirs(fs, s->dir);
    if (r == 0 && s->last_name == 0)
        r = fs_sync_name(fs, s->dir);
    for (int tries = 0; r == 0; tries++) {
        s->last_name = now > s->last_name ? now : s->last_name + 1;
        r = tries < 1000 ? fs_path(path, "%s/%020" PRId64, s->dir, s->last_name) : -EEXIST;
        if (r == 0 && !fs_exists(fs, path))
            return fs_replace(fs, path, records->data, records->len);
    }
    return r;
}

bool stranded_keep(struct stranded *s, const struct buf *records)
{
    struct err err;
    pthread_mutex_lock(&s->lock);
    int r = run(s, &err);
    if (r == 0 && (r = buf_ok(records) ? write_file(s, records) : -ENOMEM) != 0)
        err_sys(&err, -r, "cannot write to %s", s->dir);
    if (r == 0 && s->idle)
        repeater_wake(&s->thread);
    pthread_mutex_unlock(&s->lock);
    if (r)
        LOG_LIMITED(LOG_ERROR, "broker", "%s; due messages wait behind one that no other master accepts", err.text);
    return r == 0;
}
