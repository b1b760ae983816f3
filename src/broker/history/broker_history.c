/*
 * Every few seconds the history thread looks for events. When a minute has ended, it adds the values of that minute.
 * Events are kept in memory until this thread writes them to the files: so an administrator's change does not wait for
 * the disk, and a broker that runs for less than a minute leaves no files.
 *
 * If the last process was killed (store_was_killed), its start is recorded as another event than a start after a clean
 * stop.
 */
#include "broker/history/broker_history_int.h"

#include "base/array.h"
#include "base/log.h"
#include "broker/counts/stats.h"
#include "broker/counts/trends.h"
#include "os/clock.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { LOOK_MS = 5000, WAITING_MOST = 4096, UNSAVED_MOST = 1024 * 1024, MOST_BYTES = 256 << 20, LONGEST_WORD = 300 };

/* ---- names in the files ---- */

struct str broker_history_key(struct arena *a, enum series_id id, struct str subject)
{
    size_t name = strlen(series_info[id].name);
    char *key = arena_alloc(a, name + 1 + subject.len), *at = key;
    if (key == NULL)
        return STR_NULL;
    str_put(&at, str_make(series_info[id].name, name));
    *at++ = ' ';
    str_put(&at, subject);
    return str_make(key, (size_t)(at - key));
}

bool broker_history_key_read(struct str key, enum series_id *id, struct str *subject)
{
    struct str name = STR_NULL;
    *subject = key;
    *id = str_split(subject, ' ', &name) ? series_named(name) : SERIES_ALL;
    return *id != SERIES_ALL;
}

struct str broker_history_event_line(char out[EVENT_LINE], enum event_id id, const struct str *words, size_t n)
{
    size_t len = (size_t)snprintf(out, EVENT_LINE, "%s", event_info[id].name);
    for (size_t i = 0; i < n && i < EVENT_WORDS && len + 2 < EVENT_LINE; i++) {
        out[len++] = '\t';
        for (size_t k = 0; k < words[i].len && k < LONGEST_WORD && len + 1 < EVENT_LINE; k++)
            out[len++] = (unsigned char)words[i].ptr[k] < ' ' ? ' ' : words[i].ptr[k];
    }
    return str_make(out, len);
}

/* ---- events ---- */

void broker_history_note_words(struct broker_history *h, int64_t at_ms, enum event_id id, const struct str *words,
                               size_t n)
{
    char line[EVENT_LINE];
    struct str text = broker_history_event_line(line, id, words, n);
    pthread_mutex_lock(&h->lock);
    if (h->events.len > UNSAVED_MOST) /* happens only if the folder of the history cannot be written to */
        buf_clear(&h->events);
    buf_printf(&h->events, "%" PRId64 "\t%.*s\n", at_ms, STR_ARG(text));
    pthread_mutex_unlock(&h->lock);
}

int broker_history_save(struct broker_history *h, struct str lines, struct err *err)
{
    struct history_line *all = NULL;
    size_t n = 0, room = 0;
    struct str line, at;
    while (str_split(&lines, '\n', &line)) {
        if (!ARRAY_ROOM(all, &room, n + 1))
            break;
        if (str_split(&line, '\t', &at) && str_to_i64(at, &all[n].at_ms))
            all[n++].line = line;
    }
    int r = n ? history_add_events(atomic_load(&h->files), all, n, err) : 0;
    free(all);
    return r;
}

/* Writes the events in memory to the files, without holding the lock meanwhile. Queries find each event in memory, in
 * the files, or in both. If writing fails, the events are kept and written with the next attempt. */
static int save_events(struct broker_history *h, struct err *err)
{
    if (atomic_load(&h->files) == NULL)
        return 0;
    pthread_mutex_lock(&h->lock);
    if (h->saving.len > UNSAVED_MOST)
        buf_clear(&h->saving);
    buf_add_str(&h->saving, buf_str(&h->events));
    buf_clear(&h->events);
    pthread_mutex_unlock(&h->lock);
    int r = broker_history_save(h, buf_str(&h->saving), err);
    pthread_mutex_lock(&h->lock);
    if (r == 0)
        buf_clear(&h->saving);
    pthread_mutex_unlock(&h->lock);
    return r;
}

static bool has_many_events(struct broker_history *h)
{
    pthread_mutex_lock(&h->lock);
    bool many = h->events.len > WAITING_MOST;
    pthread_mutex_unlock(&h->lock);
    return many;
}

/* ---- files ---- */

static enum history_join join_of(struct str key)
{
    static const enum history_join joins[] = {
        [SERIES_MEAN] = HISTORY_MEAN, [SERIES_MOST] = HISTORY_MOST, [SERIES_LEAST] = HISTORY_LEAST};
    enum series_id id;
    struct str subject;
    return broker_history_key_read(key, &id, &subject) ? joins[series_info[id].minutes] : HISTORY_MEAN;
}

/* Returns whether a missing value of this series is unknown rather than 0. That is so for series about machines, since
 * a broker measures only its own machine. */
static bool is_of_machine(struct str key)
{
    enum series_id id;
    struct str subject;
    return broker_history_key_read(key, &id, &subject) && series_info[id].whose == SERIES_OF_BROKER;
}

static int open_locked(struct broker_history *h, int64_t now_ms, struct err *err)
{
    char dir[FS_PATH_SIZE];
    struct history *files;
    if (atomic_load(&h->files))
        return 0;
    int r = fs_path(dir, "%s/history", h->b->store_conf->storePathRootDir);
    if (r)
        return err_sys(err, -r, "the path of the history cannot be used");
    const struct history_conf conf = {
        .fs = fs_real(), .dir = dir, .most_bytes = MOST_BYTES, .join = join_of, .always = is_of_machine};
    if (history_open(&files, &conf, now_ms, err))
        return -1;
    atomic_store(&h->files, files);
    return 0;
}

int broker_history_open(struct broker_history *h, int64_t now_ms, struct err *err)
{
    pthread_mutex_lock(&h->opening);
    int r = open_locked(h, now_ms, err);
    pthread_mutex_unlock(&h->opening);
    return r;
}

static bool has_files(const struct broker_history *h)
{
    char dir[FS_PATH_SIZE];
    return fs_path(dir, "%s/history", h->b->store_conf->storePathRootDir) == 0 && fs_exists(fs_real(), dir);
}

int broker_history_open_existing(struct broker_history *h, int64_t now_ms, struct err *err)
{
    return atomic_load(&h->files) == NULL && has_files(h) ? broker_history_open(h, now_ms, err) : 0;
}

/* ---- the thread ---- */

static int64_t minute_of(int64_t ms)
{
    return ms - ms % HISTORY_MINUTE_MS;
}

static int begin_history(struct broker_history *h, int64_t now_ms, struct err *err)
{
    const struct broker *b = h->b;
    h->begun_ms = h->minute_ms = minute_of(now_ms);
    int r = broker_history_open_existing(h, now_ms, err);
    if (!b->again)
        broker_history_note(h, b->start_time, store_was_killed(b->store) ? EVENT_RESTARTED : EVENT_STARTED,
                            broker_history_name(h), broker_history_address(h));
    return r;
}

/* Returns whether the current minute has ended, or the clock was set back far. After a small step back the minute lasts
 * longer, since the values of the previous one are already saved. */
static bool minute_ended(const struct broker_history *h, int64_t now_ms)
{
    return now_ms >= h->minute_ms + HISTORY_MINUTE_MS || now_ms < h->minute_ms - CLOCK_BACK_MS;
}

/* Saves the values of the minute that has ended. If the machine was suspended, the missing minutes have no values,
 * rather than zeros. If the files cannot be opened, the counts are dropped, not added to a later minute. */
static int end_minute(struct broker_history *h, int64_t now_ms, struct err *err)
{
    int64_t minute = h->minute_ms;
    h->minute_ms = minute_of(now_ms);
    int r = broker_history_open(h, now_ms, err);
    return broker_history_sample(h, minute, now_ms, r ? NULL : err) || r ? -1 : 0;
}

int64_t broker_history_step(struct broker_history *h, int64_t now_ms)
{
    struct err err;
    int r = h->begun_ms ? 0 : begin_history(h, now_ms, &err);
    if (h->watch == NULL && (h->watch = watch_new(h, now_ms)) == NULL)
        return LOOK_MS;
    watch_look(h, now_ms);
    broker_history_tell_more_changes(h, now_ms);
    if (r == 0 && minute_ended(h, now_ms))
        r = end_minute(h, now_ms, &err);
    broker_history_read_trends(h, now_ms);
    if (r == 0 && has_many_events(h))
        r = broker_history_open(h, now_ms, &err);
    if (r || save_events(h, &err))
        LOG_LIMITED(LOG_WARN, "history", "the history has a gap: %s", err.text);
    int64_t left = h->minute_ms + HISTORY_MINUTE_MS - now_ms;
    return left > 0 && left < LOOK_MS ? left : LOOK_MS;
}

static int64_t step(void *arg)
{
    return broker_history_step(arg, clock_wall_ms());
}

/* ---- creating and freeing ---- */

struct broker_history *broker_history_new(struct broker *b)
{
    struct broker_history *h = calloc(1, sizeof *h);
    if (h == NULL)
        return NULL;
    h->b = b;
    pthread_mutex_init(&h->opening, NULL);
    pthread_mutex_init(&h->lock, NULL);
    repeater_init(&h->thread);
    return h;
}

int broker_history_start(struct broker_history *h, struct err *err)
{
    return h ? repeater_start(&h->thread, "history", step, h, err) : 0;
}

void broker_history_stop(struct broker_history *h, bool again)
{
    struct err err;
    if (h == NULL)
        return;
    atomic_store(&h->ends, true);
    repeater_stop(&h->thread);
    trends_clear(stats_trends(h->b->stats));
    if (h->watch == NULL || atomic_load(&h->files) == NULL)
        return;
    watch_end(h);
    broker_history_tell_more_changes(h, INT64_MAX);
    if (!again)
        broker_history_note(h, clock_wall_ms(), EVENT_STOPPED, broker_history_name(h), broker_history_address(h));
    if (broker_history_sample(h, h->minute_ms, clock_wall_ms(), &err) || save_events(h, &err))
        LOG(LOG_WARN, "history", "the history has a gap: %s", err.text);
}

void broker_history_free(struct broker_history *h)
{
    if (h == NULL)
        return;
    repeater_free(&h->thread);
    watch_free(h->watch);
    history_close(atomic_load(&h->files));
    buf_free(&h->events);
    buf_free(&h->saving);
    pthread_mutex_destroy(&h->opening);
    pthread_mutex_destroy(&h->lock);
    free(h);
}
