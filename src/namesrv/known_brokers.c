/*
 * The file brokers.json is {"at":MS,"running":{"brokers":[..]},"gone":{"brokers":[..],"stopped":[..]}}, with the rows of
 * gone_broker.h.
 *
 * A separate thread saves changes, so that routes never wait for the disk. After a start, brokers get BROKERS_BACK_MS
 * to register again. If the name server stops earlier, the brokers that have not registered yet stay in the file.
 */
#include "namesrv/known_brokers.h"

#include "base/log.h"
#include "os/clock.h"
#include "os/fs.h"
#include "os/repeater.h"
#include "os/saved_file.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

enum { LOOK_MS = 5000 };

struct known_brokers {
    struct routes *routes;
    char path[FS_PATH_SIZE];
    struct repeater thread;
    char older_path[FS_PATH_SIZE]; /* absent.json, where older releases have the names of stopped groups */
    pthread_mutex_t saving;        /* guards the file and `saved` */
    struct buf saved;              /* content of brokers.json when it was last written, without times */
};

/* ---- saving ---- */

/* Moves the brokers that run, or still have time to register, to a list of their own. */
static bool take_running(struct gone_brokers *all, struct arena *arena, struct gone_brokers *out)
{
    size_t n = all->running_count + all->expected_count;
    *out = (struct gone_brokers){arena_alloc(arena, (n + 1) * sizeof *out->items), n};
    for (size_t i = 0; out->items && i < n; i++)
        out->items[i] = i < all->running_count ? all->running[i] : all->expected[i - all->running_count];
    all->running_count = all->expected_count = 0;
    return out->items != NULL;
}

static void add_rows(struct buf *out, const char *what, const struct gone_brokers *all)
{
    const struct gone_broker *b;
    for (size_t i = 0; (b = gone_broker_at(all, i)); i++)
        buf_printf(out, "%s %.*s %.*s %.*s %lld\n", i < all->count ? what : "stopped", STR_ARG(b->cluster),
                   STR_ARG(b->broker_name), STR_ARG(b->addr), (long long)b->id);
}

static int write_file(const struct known_brokers *k, const struct gone_brokers *running,
                      const struct gone_brokers *gone, struct err *err)
{
    struct buf text = {0};
    struct jw w = jw_to(&text);
    jw_begin_object(&w);
    jw_ki64(&w, "at", clock_wall_ms());
    jw_key(&w, STR_LIT("running"));
    gone_brokers_write(&w, running);
    jw_key(&w, STR_LIT("gone"));
    gone_brokers_write(&w, gone);
    jw_end_object(&w);
    int r = saved_file_write(k->path, &text, err);
    buf_free(&text);
    return r;
}

static void remove_older_file(const struct known_brokers *k)
{
    char copy[FS_PATH_SIZE];
    if (fs_path(copy, "%s.bak", k->older_path) == 0)
        (void)fs_remove_tree(fs_real(), copy);
    (void)fs_remove_tree(fs_real(), k->older_path);
}

static int save_changes(struct known_brokers *k, struct arena *arena, struct buf *now, struct err *err)
{
    struct gone_brokers running, gone;
    struct refusal no;
    if (!routes_gone_brokers(k->routes, arena, &gone, &no) || !take_running(&gone, arena, &running))
        return err_set(err, ENOMEM, "out of memory for the list of known brokers");
    add_rows(now, "running", &running);
    add_rows(now, "gone", &gone);
    if (!buf_ok(now))
        return err_set(err, ENOMEM, "out of memory for the list of known brokers");
    if (str_eq(buf_str(now), buf_str(&k->saved)))
        return 0;
    if (write_file(k, &running, &gone, err))
        return -1;
    remove_older_file(k);
    buf_clear(&k->saved);
    buf_add_str(&k->saved, buf_str(now));
    return 0;
}

int known_brokers_save(struct known_brokers *k, struct err *err)
{
    struct arena arena = {0};
    struct buf now = {0};
    pthread_mutex_lock(&k->saving);
    int rc = save_changes(k, &arena, &now, err);
    pthread_mutex_unlock(&k->saving);
    buf_free(&now);
    arena_free(&arena);
    if (rc == 0)
        return 0;
    LOG_LIMITED(LOG_WARN, "namesrv", "after a restart the name server will know former brokers only: %s", err->text);
    return fs_exists(fs_real(), k->path) ? -1 : 0;
}

static int64_t look_at_brokers(void *arg)
{
    (void)known_brokers_save(arg, &(struct err){0});
    return LOOK_MS;
}

/* ---- reading ---- */

/* Damaged times must not overflow. */
static int64_t limited(int64_t ms)
{
    int64_t most = clock_wall_ms();
    return ms < 0 ? 0 : ms < most ? ms : most;
}

static void miss(struct routes *r, const struct gone_brokers *all, int64_t since_ms)
{
    const struct gone_broker *b;
    for (size_t i = 0; (b = gone_broker_at(all, i)); i++)
        routes_miss(r, b, i < all->count ? GONE_DIED : GONE_STOPPED_EARLIER, since_ms - limited(b->for_ms));
}

/* *json is NULL if the file is missing or damaged. *saved_ms: monotonic. */
static int read_file(const char *path, struct arena *arena, const struct json **json, int64_t *saved_ms)
{
    char *data = NULL;
    size_t size = 0;
    int r = fs_load_kept(fs_real(), path, SAVED_FILE_MAX, &data, &size);
    *json = r ? NULL : json_parse(arena, arena_str(arena, str_make(data, size)), NULL);
    *saved_ms = clock_mono_ms() - limited(clock_wall_ms() - limited(json_i64(*json, "at", 0)));
    free(data);
    if (*json == NULL && r != -ENOENT)
        LOG(LOG_WARN, "namesrv", "%s cannot be read, so brokers that left earlier are not reported", path);
    return r == -ENOMEM ? r : 0;
}

/* Returns -ENOMEM or 0. Without memory a file must not count as damaged, or the next save would replace it. */
static int load(struct known_brokers *k, struct arena *arena, int64_t back_ms)
{
    struct gone_brokers running, gone;
    const struct json *json;
    int64_t saved_ms;
    if (read_file(k->older_path, arena, &json, &saved_ms))
        return -ENOMEM;
    (void)gone_brokers_read(arena, json_get(json, "left"), &gone);
    for (size_t i = 0; i < gone.stopped_count; i++) {
        int64_t since_ms = saved_ms - limited(gone.stopped[i].for_ms);
        if (clock_mono_ms() - since_ms < GONE_DEAD_MS) /* the older release had given the others up */
            routes_miss(k->routes, &gone.stopped[i], GONE_STOPPED, since_ms);
    }
    if (read_file(k->path, arena, &json, &saved_ms))
        return -ENOMEM;
    if (gone_brokers_read(arena, json_get(json, "gone"), &gone) &&
        gone_brokers_read(arena, json_get(json, "running"), &running)) {
        miss(k->routes, &gone, saved_ms);
        miss(k->routes, &running, clock_mono_ms() + back_ms);
        buf_add_lit(&k->saved, "loaded"); /* unlike any rows, so the first check writes the file */
    }
    return arena_ok(arena) ? 0 : -ENOMEM;
}

/* ---- start and end ---- */

struct known_brokers *known_brokers_start(struct routes *routes, const char *folder, int64_t back_ms, struct err *err)
{
    struct known_brokers *k = calloc(1, sizeof *k);
    if (k == NULL) {
        err_set(err, ENOMEM, "out of memory for the list of known brokers");
        return NULL;
    }
    k->routes = routes;
    struct arena arena = {0};
    repeater_init(&k->thread);
    pthread_mutex_init(&k->saving, NULL);
    int r = fs_path(k->path, "%s/brokers.json", folder);
    r = r ? r : fs_path(k->older_path, "%s/absent.json", folder);
    if (r)
        err_sys(err, -r, "the path of the name server's files cannot be used");
    else if ((r = load(k, &arena, back_ms)))
        err_sys(err, -r, "cannot read %s", k->path);
    arena_free(&arena);
    if (r || repeater_start_after(&k->thread, back_ms < LOOK_MS ? back_ms : LOOK_MS, "ns-brokers", look_at_brokers, k,
                                  err)) {
        known_brokers_free(k);
        return NULL;
    }
    return k;
}

void known_brokers_stop(struct known_brokers *k)
{
    if (k == NULL)
        return;
    repeater_stop(&k->thread);
    (void)known_brokers_save(k, &(struct err){0});
}

void known_brokers_free(struct known_brokers *k)
{
    if (k == NULL)
        return;
    repeater_free(&k->thread);
    pthread_mutex_destroy(&k->saving);
    buf_free(&k->saved);
    free(k);
}
