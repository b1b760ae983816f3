#include "broker/life/disk_forecast.h"

#include "base/map_value.h"
#include "base/size_text.h"
#include "broker/admin/backlogs.h"
#include "broker/admin/purge.h"
#include "broker/admin/topic_size.h"
#include "broker/broker_int.h"
#include "broker/counts/health.h"
#include "broker/counts/own_troubles.h"
#include "broker/ha/refused_topics.h"
#include "message/topic_names.h"
#include "model/disk_limits.h"
#include "os/fs.h"
#include "store/around.h"
#include "store/deletion.h"
#include "store/retention.h"
#include "tier/retained.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    FILES_A_STEP = 64,
    SAMPLES = 64,
    SAMPLE_EVERY_MS = 10000,
    TOPICS_NAMED = 3,
    LARGE_PERCENT = 10,
    PILES_MAX = 200
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the list, and the logs in it */
static struct disk_forecast *all;

/* A periodic load may have a pause now. */
static int64_t sample_from(const struct log_growth *g, int64_t now, int64_t ms)
{
    return max_i64(log_growth_at(g, now - max_i64(ms, g->period_ms)).offset, log_growth_expired(g, now));
}

static void add_bytes(struct map *sizes, struct str name, int64_t bytes)
{
    int64_t *sum = map_value(sizes, name, sizeof *sum);
    if (sum)
        *sum += bytes;
}

/* Samples the unexpired bytes of the last `ms`, and adds them to the topics for which they were sent; `topics` may be NULL.
 * Returns the bytes of purged and deleted messages. The sampled offsets stay the same as the logs grow, so they are in
 * memory the next time. */
static int64_t sample_logs(const struct log_growth *logs, int64_t now, int64_t ms, struct map *topics)
{
    struct buf bytes = {0};
    struct msg_view v;
    int64_t size = 0, stride = 1, unwanted = 0;
    for (const struct log_growth *g = logs; g; g = g->next)
        size += log_growth_at(g, now).offset - sample_from(g, now, ms);
    while (stride * SAMPLES < size)
        stride *= 2;
    for (const struct log_growth *g = logs; g; g = g->next) {
        const struct disk_forecast *f = (const struct disk_forecast *)g;
        for (int64_t i = sample_from(g, now, ms) / stride; i * stride < f->log_end; i++) {
            if (!store_record_around(f->b->store, i * stride + stride * (i * 61 % 97) / 97, &bytes, &v))
                continue;
            const struct cq *q = store_queue(f->b->store, v.m.topic, v.m.queue_id, false);
            struct str real = msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
            if (q == NULL || v.m.queue_offset < cq_floor(q) ||
                store_deleted_at(f->b->store, v.m.topic) > v.m.physical_offset)
                unwanted += stride;
            if (topics)
                add_bytes(topics, real.len && topic_holds_waiting(v.m.topic) ? real : v.m.topic, stride);
        }
    }
    buf_free(&bytes);
    return unwanted;
}

static int64_t unwanted_bytes(const struct log_growth *logs, int64_t now)
{
    int64_t bytes = sample_logs(logs, now, now, NULL);
    for (const struct log_growth *g = logs; g; g = g->next) {
        struct retained *r = ((const struct disk_forecast *)g)->b->retained;
        bytes += r ? retained_unwanted_bytes(r) : 0;
    }
    return bytes;
}

/* Adds the sizes of a broker's topics. With tiered storage a purge frees nothing here: files go when the bucket has them. */
static void add_topics(struct broker *b, struct map *stored, struct map *purgeable)
{
    struct arena a = {0};
    struct str *names;
    size_t n;
    const struct topic_size *sizes = topic_sizes(b, &a, &names, &n);
    for (size_t i = 0; sizes && i < n; i++) {
        if (sizes[i].bytes <= 0)
            continue;
        add_bytes(stored, names[i], sizes[i].bytes);
        if (b->tier == NULL && purge_obstacle(b, names[i], &a) == NULL)
            add_bytes(purgeable, names[i], sizes[i].bytes);
    }
    arena_free(&a);
}

/* Adds the largest entries to the text, as parts of `whole` or of their sum, whichever is more, and frees the map. Returns
 * whether the first one is large. */
static bool name_largest(struct map *sizes, int64_t whole, struct buf *text)
{
    int64_t sum = 0;
    bool is_large = false;
    for (struct map_slot *s = NULL; (s = map_next(sizes, s));)
        sum += *(int64_t *)s->value;
    whole = max_i64(whole, sum);
    for (int named = 0; named < TOPICS_NAMED; named++) {
        struct map_slot *largest = NULL;
        int64_t bytes = 0;
        for (struct map_slot *s = NULL; (s = map_next(sizes, s));)
            if (*(int64_t *)s->value > bytes) {
                largest = s;
                bytes = *(int64_t *)s->value;
            }
        if (largest == NULL)
            break;
        assert(whole > 0); /* it includes `bytes` */
        int percent = (int)(bytes * 100 / whole);
        if (named && percent < LARGE_PERCENT)
            break;
        buf_printf(text, "%s%.*s (%d %%)", named ? ", " : "", STR_ARG(largest->key), percent);
        is_large |= percent >= LARGE_PERCENT;
        *(int64_t *)largest->value = 0;
    }
    map_free(sizes, free);
    return is_large;
}

static const char *first_folder(struct broker *b)
{
    return store_log_dir(b->store, 0, &(double){0});
}

static uint64_t device_of(const char *dir)
{
    struct fs_stat st = {0};
    return dir && fs_real()->stat(fs_real(), dir, &st) == 0 ? st.device : 0;
}

/* Returns the bytes until the folders of the log are used to this limit. */
static int64_t room_of(const struct disk_forecast *f, double limit)
{
    double used;
    int64_t room = 0, total, usable;
    const char *dir;
    for (size_t i = 0; (dir = store_log_dir(f->b->store, i, &used)); i++)
        if ((i == 0 || device_of(dir) != f->device) && fs_real()->space(fs_real(), dir, &total, &usable) == 0)
            room += usable - (int64_t)((1 - limit) * (double)total);
    return room;
}

/* Reports the trouble with this text if it lasts, and frees the text. */
static void set_trouble(struct disk_forecast *f, enum trouble_id trouble, bool lasts, struct buf *text)
{
    buf_printf(text, "%c", 0);
    own_trouble(f->b, trouble, lasts && buf_ok(text) ? buf_str(text).ptr : NULL);
    buf_free(text);
}

enum { TIME_TEXT = 24 };

static const char *time_text(int64_t minutes, char out[TIME_TEXT])
{
    if (minutes < 120)
        snprintf(out, TIME_TEXT, "%d min", (int)max_i64(minutes, 1));
    else if (minutes < 72 * 60)
        snprintf(out, TIME_TEXT, "%d h", (int)(minutes / 60));
    else
        snprintf(out, TIME_TEXT, "%d d", (int)(minutes / 60 / 24));
    return out;
}

/* ---- which topic will be refused ---- */

/* The piles of all brokers on a disk. */
struct piles {
    struct arena arena;
    struct pile items[PILES_MAX];
    size_t count;
    int64_t bytes;
};

static void add_pile(void *arg, const struct pile *p)
{
    struct piles *sums = arg;
    struct pile *sum = sums->items;
    sums->bytes += p->bytes;
    while (sum < sums->items + sums->count && !str_eq(sum->topic, p->topic))
        sum++;
    if (sum == sums->items + PILES_MAX)
        return;
    if (sum == sums->items + sums->count)
        sums->items[sums->count++] = (struct pile){arena_str(&sums->arena, p->topic)};
    struct pile copy = *p;
    copy.group = arena_str(&sums->arena, p->group);
    pile_add(sum, &copy);
}

/* Each sentence stands whole, so that the console can translate it. */
static void explain_pile(struct buf *text, const struct pile *p, int64_t ms)
{
    const char *time = time_text(ms / 60000, (char[TIME_TEXT]){0});
    const char *part = size_text(p->part_bytes, (char[SIZE_TEXT]){0});
    if (p->has_retention && p->unread < p->bytes / 2)
        buf_printf(text, "topic %.*s within %s; its retention keeps %s", STR_ARG(p->topic), time,
                   size_text(p->bytes, (char[SIZE_TEXT]){0}));
    else if (p->cause == PILE_WAITING)
        buf_printf(text, "topic %.*s within %s; its delayed messages take %s", STR_ARG(p->topic), time, part);
    else if (p->cause == PILE_RETRIES)
        buf_printf(text, "topic %.*s within %s; the retries of group %.*s take %s", STR_ARG(p->topic), time,
                   STR_ARG(p->group), part);
    else if (p->cause == PILE_DEAD_LETTERS)
        buf_printf(text, "topic %.*s within %s; the dead letters of group %.*s take %s until you resend or purge them",
                   STR_ARG(p->topic), time, STR_ARG(p->group), part);
    else if (p->group.len)
        buf_printf(text, "topic %.*s within %s; group %.*s holds most of it: %s", STR_ARG(p->topic), time,
                   STR_ARG(p->group), part);
    else
        buf_printf(text, "topic %.*s within %s; no group reads its %s", STR_ARG(p->topic), time, part);
}

static void report_refusal(struct disk_forecast *f)
{
    struct piles sums = {0};
    struct buf text = {0};
    int64_t room = room_of(f, disk_limit_oldest(f->b->store_conf->diskSpaceCleanForciblyRatio)), ms = 0;
    for (const struct disk_forecast *other = all; other; other = other->next)
        if (other->device == f->device)
            room += other->bytes - backlogs_each_pile(other->b->backlogs, add_pile, &sums);
    /* On a fuller disk the store has counted, also the waiting messages and the replicas' disks. */
    room = min_i64(room - sums.bytes, store_room(f->b->store));
    const struct pile *p = pile_refused_first(sums.items, sums.count, room, &ms);
    if (p && !refused_topics_admit(f->b->refused, p->topic, &(struct refusal){0})) /* that has its own finding */
        p = NULL;
    if (p)
        explain_pile(&text, p, ms);
    set_trouble(f, TROUBLE_TOPIC_WILL_BE_REFUSED, p != NULL, &text);
    arena_free(&sums.arena);
}

/* ---- when the whole disk is full ---- */

/* minutes: until the limit is reached; 0: that is not expected. */
static void report_causes(struct disk_forecast *f, const struct log_growth *logs, int64_t now, int minutes,
                          int64_t total, int64_t usable)
{
    struct map growing = {0}, stored = {0}, purgeable = {0};
    struct buf text = {0};
    int64_t own = 0;
    for (const struct disk_forecast *other = all; other; other = other->next)
        if (other->device == f->device) {
            own += other->bytes;
            add_topics(other->b, &stored, &purgeable);
        }
    int others = disk_other_files_percent(total, usable, own);
    if (others)
        add_bytes(&stored, STR_LIT("other files"), total - usable - own);
    buf_printf(&text, "%d", others);
    set_trouble(f, TROUBLE_DISK_OTHER_FILES, others > 0, &text);

    bool purge_helps = name_largest(&purgeable, total, &text) && others == 0;
    set_trouble(f, TROUBLE_DISK_LARGE_TOPICS, purge_helps, &text);

    buf_printf(&text, "within %s", time_text(minutes, (char[TIME_TEXT]){0}));
    buf_printf(&text, "; growing: ");
    (void)sample_logs(logs, now, GROWTH_PRESENT_MS, &growing);
    (void)name_largest(&growing, 0, &text);
    buf_printf(&text, "; largest: ");
    (void)name_largest(&stored, total, &text);
    set_trouble(f, TROUBLE_DISK_WILL_FILL, minutes > 0, &text);
}

static void report(struct disk_forecast *f, int64_t now)
{
    const struct store_conf *c = f->b->store_conf;
    const struct disk_forecast *reporter = NULL;
    struct log_growth *logs = NULL;
    /* Read messages that may go early harm nobody, however fast they come. */
    bool forecasts = !c->cleanFileForciblyEnable;
    for (struct disk_forecast *other = all; other; other = other->next) {
        if (other->device != f->device)
            continue;
        reporter = other;
        if (forecasts && other->log.count) {
            other->log.next = logs;
            logs = &other->log;
        }
    }
    int64_t total = 0, usable = 0;
    bool reports = reporter == f && fs_real()->space(fs_real(), first_folder(f->b), &total, &usable) == 0;
    bool is_above = reports && disk_is_above(total, usable, disk_limit_oldest(c->diskSpaceCleanForciblyRatio));
    int64_t room = reports ? room_of(f, disk_limit_refuses(c->diskSpaceWarningLevelRatio)) : 0;
    if (reports)
        report_refusal(f);
    else
        own_trouble_is_over(f->b, TROUBLE_TOPIC_WILL_BE_REFUSED);
    if (is_above || (reports && log_growth_fills(logs, now, room))) {
        if (!clock_due(clock_mono_ms(), &f->next_sample_ms, SAMPLE_EVERY_MS))
            return;
        int minutes = (int)(log_growth_fills(logs, now, room + unwanted_bytes(logs, now)) / 60000);
        if (is_above || minutes) {
            report_causes(f, logs, now, minutes, total, usable);
            return;
        }
    }
    own_trouble_is_over(f->b, TROUBLE_DISK_WILL_FILL);
    own_trouble_is_over(f->b, TROUBLE_DISK_OTHER_FILES);
    own_trouble_is_over(f->b, TROUBLE_DISK_LARGE_TOPICS);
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
    uint64_t device = f->device ? f->device : device_of(first_folder(b));
    int64_t end = store_log_end(b->store), last = end > f->log_end ? store_last_time(b->store) : 0;
    int64_t now = clock_wall_ms();
    if (device == 0 || pthread_mutex_trylock(&lock)) /* another broker may be waiting for its disk */
        return;
    f->b = b;
    f->log.file_size = b->store_conf->mappedFileSizeCommitLog;
    f->log.kept_ms = b->store_conf->fileReservedTime * INT64_C(3600000);
    f->log.log_min = store_log_begin(b->store);
    int64_t retained = b->retained ? retained_bytes(b->retained) : 0;
    f->bytes = (end / f->log.file_size + 2) * f->log.file_size - f->log.log_min + retained; /* with the next file */
    if (last > 0) /* the master's clock may be ahead of ours */
        follow_log(f, (struct growth_point){min_i64(last, now), end, retained});
    if (f->quota != b->conf->addressBytesPerSecond) {
        f->quota = b->conf->addressBytesPerSecond;
        f->log.limited_ms = f->quota > 0 ? now : 0;
    }
    if (f->log.count)
        log_growth_find_period(&f->log, now);
    if (f->device == 0) {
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
