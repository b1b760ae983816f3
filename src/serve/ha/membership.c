#include "serve/ha/membership.h"

#include "base/json/json.h"
#include "model/cluster_id.h"
#include "os/saved_file.h"
#include <errno.h>
#include <stdlib.h>

enum { FILE_MAX = 4096 };

struct membership_file {
    int64_t cluster_id, acknowledged, status_end;
    bool unverified, lacks;
};

void membership_init(struct membership *m)
{
    pthread_mutex_init(&m->lock, NULL);
}

void membership_free(struct membership *m)
{
    pthread_mutex_destroy(&m->lock);
}

static int file_path(const struct membership *m, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s-cluster", m->identity);
}

static int read_text(struct membership *m, struct str text)
{
    struct arena a = {0};
    const struct json *json = json_parse(&a, text, NULL);
    int64_t cluster_id = json_i64(json, "clusterId", -1), acknowledged = json_i64(json, "acknowledged", -1);
    int r = !arena_ok(&a) ? -ENOMEM : cluster_id < 0 || acknowledged < 0 ? -EILSEQ : 0;
    /* The backups of older releases carry this file into other clusters. */
    if (r == 0 && (cluster_id == 0 || cluster_id == m->cluster_id)) {
        m->acknowledged = acknowledged;
        m->status_end = json_i64(json, "statusEnd", 0);
        m->unverified = json_bool(json, "unverified", false);
        m->lacks = json_bool(json, "lacks", false);
    }
    arena_free(&a);
    return r;
}

int identity_file_path(char out[FS_PATH_SIZE], const char *configured, const char *root)
{
    return configured ? fs_path(out, "%s", configured) : fs_path(out, "%s/brokerIdentity", root);
}

int identity_file_read(struct arena *arena, const char *path, struct identity_file *out)
{
    char *text;
    size_t len;
    struct str id = STR_NULL;
    *out = (struct identity_file){0};
    int r = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (r)
        return r;
    struct str rest = str_trim(arena_str(arena, str_make(text, len)));
    free(text);
    if (!arena_ok(arena))
        return -ENOMEM;
    if (!str_split(&rest, '#', &out->cluster) || !str_split(&rest, '#', &out->name) || !str_split(&rest, '#', &id) ||
        !str_to_i64(id, &out->id))
        return -EILSEQ;
    out->cluster_id = cluster_id_read(rest);
    return 0;
}

int identity_file_set_cluster(const char *path, int64_t cluster_id, struct err *err)
{
    struct arena arena = {0};
    struct identity_file f;
    int r = identity_file_read(&arena, path, &f);
    if (r == 0) {
        const char *text = arena_printf(&arena, "%.*s#%.*s#%lld#%lld", STR_ARG(f.cluster), STR_ARG(f.name),
                                        (long long)f.id, (long long)cluster_id);
        r = text ? fs_replace(fs_real(), path, text, strlen(text)) : -ENOMEM;
    }
    arena_free(&arena);
    return r ? err_sys(err, -r, "cannot add the cluster id to %s", path) : 0;
}

int membership_load(struct membership *m, const char *identity, const char *root, struct err *err)
{
    char path[FS_PATH_SIZE], *text = NULL;
    struct arena arena = {0};
    struct identity_file file;
    size_t len;
    int r = identity_file_path(m->identity, identity, root);
    if (r || (r = file_path(m, path)))
        return err_sys(err, -r, "the path of the identity file cannot be used");
    r = identity_file_read(&arena, m->identity, &file);
    arena_free(&arena);
    if (r == -EILSEQ) /* broker_identity_get reports that */
        r = 0;
    if (r && r != -ENOENT)
        return err_sys(err, -r, "cannot read the identity file %s", m->identity);
    m->cluster_id = file.cluster_id;
    if (r == 0)
        r = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (r == 0)
        r = read_text(m, str_make(text, len));
    free(text);
    if (r == -EILSEQ)
        return err_set(err, EILSEQ, "%s is damaged: remove it, and the broker writes it again", path);
    return r == 0 || r == -ENOENT ? 0 : err_sys(err, -r, "cannot read %s", path);
}

/* ---- changes ---- */

static int write_file(const struct membership *m, const struct membership_file *f)
{
    char path[FS_PATH_SIZE];
    struct buf text = {0};
    struct jw w = jw_to(&text);
    jw_object(&w, JW("clusterId", f->cluster_id), JW("acknowledged", f->acknowledged),
              JW_BOOL("unverified", f->unverified), JW_BOOL("lacks", f->lacks), JW("statusEnd", f->status_end));
    int r = buf_ok(&text) ? file_path(m, path) : -ENOMEM;
    if (r == 0)
        r = saved_file_make_folder(path);
    if (r == 0)
        r = fs_replace(fs_real(), path, text.data, text.len);
    buf_free(&text);
    return r;
}

static struct membership_file begin_change(struct membership *m)
{
    pthread_mutex_lock(&m->lock);
    return (struct membership_file){m->cluster_id, m->acknowledged, m->status_end, m->unverified, m->lacks};
}

static int end_change(struct membership *m, struct membership_file f, struct err *err)
{
    bool same = f.cluster_id == m->cluster_id && f.acknowledged == m->acknowledged && f.unverified == m->unverified;
    same = same && f.lacks == m->lacks && f.status_end == m->status_end;
    int r = same ? 0 : write_file(m, &f);
    if (r == 0) {
        m->cluster_id = f.cluster_id;
        m->acknowledged = f.acknowledged;
        m->status_end = f.status_end;
        m->unverified = f.unverified;
        m->lacks = f.lacks;
    }
    pthread_mutex_unlock(&m->lock);
    return r ? err_sys(err, -r, "cannot write %s-cluster", m->identity) : 0;
}

int membership_begin(struct membership *m, struct err *err)
{
    struct membership_file f = begin_change(m);
    f.unverified |= f.cluster_id == 0; /* otherwise its own cluster has only forgotten its id */
    return end_change(m, f, err);
}

int membership_join(struct membership *m, int64_t cluster_id, struct err *err)
{
    if (m->cluster_id || cluster_id <= 0)
        return 0;
    if (identity_file_set_cluster(m->identity, cluster_id, err))
        return -1;
    struct membership_file f = begin_change(m);
    f.cluster_id = cluster_id;
    return end_change(m, f, err);
}

int membership_verify(struct membership *m, struct err *err)
{
    if (!m->unverified) /* a failover does not wait for the lock */
        return 0;
    struct membership_file f = begin_change(m);
    f.unverified = false;
    return end_change(m, f, err);
}

int membership_set_acknowledged(struct membership *m, int64_t offset, struct err *err)
{
    struct membership_file f = begin_change(m);
    if (offset > f.acknowledged)
        f.acknowledged = offset;
    return end_change(m, f, err);
}

int membership_set_status_end(struct membership *m, int64_t offset, struct err *err)
{
    struct membership_file f = begin_change(m);
    if (offset > f.status_end)
        f.status_end = offset;
    return end_change(m, f, err);
}

int membership_set_lacks(struct membership *m, bool lacks, struct err *err)
{
    struct membership_file f = begin_change(m);
    f.lacks = lacks;
    return end_change(m, f, err);
}

int membership_fit_to_log(struct membership *m, int64_t begin, int64_t end, struct err *err)
{
    struct membership_file f = begin_change(m);
    f.unverified &= end > begin;
    if (end < f.acknowledged)
        f.acknowledged = end;
    if (end < f.status_end)
        f.status_end = end;
    return end_change(m, f, err);
}
