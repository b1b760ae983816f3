/* Finds the queues on disk at the start, several topics in parallel. recover.c finds the end of each queue. */
#include "store/queue/consumequeue_int.h"

#include "base/log.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    PARALLEL_FROM = 256, /* from this number of topics on, several threads load them */
    LOADERS = 4,
};

/* Decides whether a queue's own files are valid. If the shared files have the queue, too, the machine stopped while the
 * queue was moving to its own files. These are then incomplete, and removed. But if the shared files are damaged, the
 * queue's own files are used. */
static bool take_files(struct cq *q)
{
    bool files = true;
    pthread_mutex_lock(&q->set->io);
    if (atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0) {
        files = q->set->shared_damaged;
        q->stale_files = !files;
        if (files) {
            cq_shared_forget(q);
            atomic_store_explicit(&q->last_end, 0, memory_order_relaxed);
            (void)cq_set_bounds(q, 0, 0);
        }
    }
    pthread_mutex_unlock(&q->set->io);
    return files;
}

struct stale {
    int result;
    struct err *err;
};

/* Removes invalid files of a queue. Call after the folders of all queues are listed. */
static void remove_stale(void *arg, struct cq *q)
{
    struct stale *s = arg;
    int r = q->stale_files && s->result == 0 ? cq_files_remove(q) : 0;
    if (r)
        s->result =
            err_sys(s->err, -r, "cannot remove the folder of consume queue %s/%d in %s", q->topic, q->id, q->set->dir);
    q->stale_files = false;
}

struct loader {
    struct cq_set *set;
    char **topics;
    size_t n_topics;
    _Atomic size_t *taken;
    _Atomic bool *stop;
    int result;
    struct err err;
    const char *topic; /* topic whose folder is being listed */
};

static int add_queue(void *arg, const char *name, bool is_dir)
{
    struct loader *l = arg;
    int32_t id;
    if (!is_dir || !str_to_i32(str_from(name), &id))
        return 0;
    char again[16];
    snprintf(again, sizeof again, "%d", id);
    if (strcmp(again, name) != 0)
        return 0; /* ignore names that brokers do not write for queue ids, such as "007" */
    struct cq *q = cq_get(l->set, str_from(l->topic), id, true);
    if (q == NULL) {
        if (strlen(l->topic) > CQ_TOPIC_MAX)
            return 0;
        return err_set(&l->err, ENOMEM, "out of memory while loading the consume queues of %s", l->set->dir);
    }
    return take_files(q) ? cq_recover(q, &l->err) : 0;
}

static void load_topics(void *arg)
{
    struct loader *l = arg;
    size_t i;
    while (l->result == 0 && !atomic_load(l->stop) && (i = atomic_fetch_add(l->taken, 1)) < l->n_topics) {
        char path[FS_PATH_SIZE];
        l->topic = l->topics[i];
        if (strcmp(l->topic, "lost+found") == 0) /* of a disk that is mounted here; only root can read it */
            continue;
        l->result = fs_path(path, "%s/%s", l->set->dir, l->topic);
        if (l->result == 0)
            l->result = l->set->fs->list(l->set->fs, path, add_queue, l);
        if (l->result && l->err.code == 0)
            err_sys(&l->err, -l->result, "cannot list the consume queue folder %s", path);
    }
    if (l->result)
        atomic_store(l->stop, true);
}

int cq_set_load(struct cq_set *set, struct err *err)
{
    int64_t began = clock_mono_ms();
    char **topics = NULL;
    size_t n_topics = 0;
    if (cq_shared_load(set, err))
        return -1;
    int r = fs_list_sorted(set->fs, set->dir, true, &topics, &n_topics);
    if (r == -ENOENT) {
        cq_shared_end(set);
        cq_tables_free_older(&set->lasting);
        return 0;
    }
    if (r)
        return err_sys(err, -r, "cannot list the consume queue folder %s", set->dir);
    _Atomic size_t taken = 0;
    _Atomic bool stop = false;
    struct loader loaders[LOADERS];
    struct thread threads[LOADERS];
    size_t n_loaders = n_topics >= PARALLEL_FROM ? LOADERS : 1, started = 0;
    for (size_t i = 0; i < n_loaders; i++)
        loaders[i] =
            (struct loader){.set = set, .topics = topics, .n_topics = n_topics, .taken = &taken, .stop = &stop};
    /* The first loader runs on this thread. If another thread cannot be started, loading only takes longer. */
    for (size_t i = 1; i < n_loaders; i++, started++)
        if (thread_start(&threads[i], "cq-load", load_topics, &loaders[i]))
            break;
    load_topics(&loaders[0]);
    for (size_t i = 1; i <= started; i++)
        thread_join(&threads[i]);
    for (size_t i = 0; i <= started && r == 0; i++) {
        r = loaders[i].result ? -1 : 0;
        if (r && err)
            *err = loaders[i].err;
    }
    fs_names_free(topics, n_topics);
    if (r == 0) {
        struct stale stale = {.err = err};
        cq_set_each(set, remove_stale, &stale);
        r = stale.result;
    }
    cq_shared_end(set);
    cq_tables_free_older(&set->lasting);
    if (r == 0)
        LOG(LOG_INFO, "store", "loaded %zu consume queues of %zu topics in %lld ms", cq_set_count(set), n_topics,
            (long long)(clock_mono_ms() - began));
    return r;
}
