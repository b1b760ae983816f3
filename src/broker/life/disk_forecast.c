#include "broker/life/disk_forecast.h"

#include "base/map_value.h"
#include "broker/broker_int.h"
#include "broker/counts/health.h"
#include "broker/counts/own_troubles.h"
#include "message/topic_names.h"
#include "model/disk_limits.h"
#include "os/fs.h"
#include "store/around.h"
#include "store/deletion.h"
#include "tier/retained.h"

#include <stdlib.h>

enum { FILES_A_STEP = 64, SAMPLES = 64, SAMPLE_EVERY_MS = 10000, TOPICS_NAMED = 3 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the list, and the logs in it */
static struct disk_forecast *all;

static int64_t sample_from(const struct log_growth *g, int64_t now, int64_t since)
{
    int64_t from = log_growth_at(g, since).offset, expired = log_growth_expired(g, now);
    return from > expired ? from : expired;
}

/* Adds the topics with most of the unexpired bytes since that time to the text. Returns the bytes of purged and deleted
 * messages. The sampled offsets stay the same as the logs grow, so they are in memory the next time. */
static int64_t name_topics(const struct log_growth *logs, int64_t now, int64_t since, struct buf *text)
{
    struct map topics = {0};
    struct buf bytes = {0};
    struct msg_view v;
    int64_t size = 0, stride = 1, unwanted = 0;
    int samples = 0;
    for (const struct log_growth *g = logs; g; g = g->next)
        size += log_growth_at(g, now).offset - sample_from(g, now, since);
    while (stride * SAMPLES < size)
        stride *= 2;
    for (const struct log_growth *g = logs; g; g = g->next) {
        const struct disk_forecast *f = (const struct disk_forecast *)g;
        for (int64_t i = sample_from(g, now, since) / stride; i * stride < f->log_end; i++) {
            if (!store_record_around(f->b->store, i * stride + stride * (i * 61 % 97) / 97, &bytes, &v))
                continue;
            const struct cq *q = store_queue(f->b->store, v.m.topic, v.m.queue_id, false);
            struct str real = msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
            int *n = map_value(&topics, real.len && topic_holds_waiting(v.m.topic) ? real : v.m.topic, sizeof *n);
            samples++;
            if (q == NULL || v.m.queue_offset < cq_floor(q) ||
                store_deleted_at(f->b->store, v.m.topic) > v.m.physical_offset)
                unwanted += stride;
            if (n)
                ++*n;
        }
    }
    for (int n = samples, named = 0; n > 0; n--)
        for (struct map_slot *s = NULL; named < TOPICS_NAMED && (s = map_next(&topics, s));)
            if (*(int *)s->value == n && (named == 0 || n * 10 >= samples))
                buf_printf(text, "%s%.*s (%d %%)", named++ ? ", " : "", STR_ARG(s->key), n * 100 / samples);
    map_free(&topics, free);
    buf_free(&bytes);
    return unwanted;
}

static uint64_t device_of(const char *dir)
{
    struct fs_stat st = {0};
    return dir && fs_real()->stat(fs_real(), dir, &st) == 0 ? st.device : 0;
}

/* Returns the bytes until messages are deleted early, or else refused. */
static int64_t room_of(const struct disk_forecast *f)
{
    const struct store_conf *c = f->b->store_conf;
    double used, limit = c->cleanFileForciblyEnable ? disk_limit_oldest(c->diskSpaceCleanForciblyRatio)
                                                    : disk_limit_refuses(c->diskSpaceWarningLevelRatio);
    int64_t room = 0, total, usable;
    const char *dir;
    for (size_t i = 0; (dir = store_log_dir(f->b->store, i, &used)); i++)
        if ((i == 0 || device_of(dir) != f->device) && fs_real()->space(fs_real(), dir, &total, &usable) == 0)
            room += usable - (int64_t)((1 - limit) * (double)total);
    return room;
}

static void report(struct disk_forecast *f, int64_t now)
{
    struct log_growth *logs = NULL;
    for (struct disk_forecast *other = all; other; other = other->next)
        if (other->device == f->device) {
            other->log.next = logs;
            logs = &other->log;
        }
    int64_t room = logs == &f->log ? room_of(f) : 0;
    /* An early deletion loses nothing that tiered storage has. */
    if (logs != &f->log || (f->b->tier && f->b->store_conf->cleanFileForciblyEnable) ||
        log_growth_fills(logs, now, room) == 0) {
        own_trouble_is_over(f->b, TROUBLE_DISK_WILL_FILL);
        return;
    }
    if (!clock_due(clock_mono_ms(), &f->next_sample_ms, SAMPLE_EVERY_MS))
        return;
    struct buf largest = {0}, text = {0};
    int minutes = (int)(log_growth_fills(logs, now, room + name_topics(logs, now, 0, &largest)) / 60000);
    buf_printf(&text, "within %d %s; growing: ", minutes < 120 ? minutes : minutes / 60, minutes < 120 ? "min" : "h");
    (void)name_topics(logs, now, now - GROWTH_PRESENT_MS, &text);
    buf_printf(&text, "; largest: %.*s%c", STR_ARG(buf_str(&largest)), 0);
    if (buf_ok(&text))
        own_trouble(f->b, TROUBLE_DISK_WILL_FILL, minutes ? buf_str(&text).ptr : NULL);
    buf_free(&largest);
    buf_free(&text);
}

/* Adds the files that have begun since the last step, and the end. */
static void follow_log(struct disk_forecast *f, struct growth_point end)
{
    struct buf bytes = {0};
    struct msg_view v;
    if (f->next_file < f->log.log_min)
        f->next_file = f->log.log_min;
    for (int i = 0; i < FILES_A_STEP && f->next_file < end.offset; i++, f->next_file += f->log.file_size)
        if (store_record_around(f->b->store, f->next_file, &bytes, &v))
            log_growth_add(&f->log, (struct growth_point){v.m.store_time, f->next_file, end.retained});
    buf_free(&bytes);
    if (f->next_file >= end.offset) {
        log_growth_add(&f->log, end);
        f->log_end = end.offset;
    }
}

void disk_forecast_step(struct disk_forecast *f, struct broker *b)
{
    if (broker_waits(b) || broker_disk_hangs(b))
        return;
    uint64_t device = f->device ? f->device : device_of(store_log_dir(b->store, 0, &(double){0}));
    int64_t end = store_log_end(b->store), last = end > f->log_end ? store_last_time(b->store) : 0;
    int64_t now = clock_wall_ms();
    if (device == 0 || pthread_mutex_trylock(&lock)) /* another broker may be waiting for its disk */
        return;
    f->b = b;
    f->log.file_size = b->store_conf->mappedFileSizeCommitLog;
    f->log.kept_ms = b->store_conf->fileReservedTime * INT64_C(3600000);
    f->log.log_min = store_log_begin(b->store);
    if (last > 0) /* the master's clock may be ahead of ours */
        follow_log(f,
                   (struct growth_point){last < now ? last : now, end, b->retained ? retained_bytes(b->retained) : 0});
    if (f->device == 0 && f->log.count) {
        f->device = device;
        f->next = all;
        all = f;
    }
    report(f, now);
    pthread_mutex_unlock(&lock);
}

void disk_forecast_end(struct disk_forecast *f)
{
    if (f->device == 0)
        return;
    pthread_mutex_lock(&lock);
    struct disk_forecast **at = &all;
    while (*at != f)
        at = &(*at)->next;
    *at = f->next;
    pthread_mutex_unlock(&lock);
    free(f->log.points);
}
