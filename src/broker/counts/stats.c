/*
 * Time windows as in Java: samples of the running totals every 10 s (kept for a minute), every 10 minutes (for an hour)
 * and every hour (for a day); the sum of a window is what was counted since its first sample. All items are sampled at
 * the same moments, so there is one list of times for each window, not for each item.
 */
#include "broker/counts/stats.h"

#include "base/map_value.h"
#include "broker/counts/trends.h"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum window { MINUTE, HOUR, DAY, WINDOWS };
enum { MINUTE_SAMPLES = 7, HOUR_SAMPLES = 7, DAY_SAMPLES = 25, RATE_SECONDS = 600, KEY_MAX = 600 };
enum { ALL_SAMPLES = MINUTE_SAMPLES + HOUR_SAMPLES + DAY_SAMPLES };

static const struct {
    int64_t every_ms;
    unsigned samples;
    unsigned at; /* index of the window's first sample in item.samples */
} windows[WINDOWS] = {
    [MINUTE] = {10000, MINUTE_SAMPLES, 0},
    [HOUR] = {600000, HOUR_SAMPLES, MINUTE_SAMPLES},
    [DAY] = {3600000, DAY_SAMPLES, MINUTE_SAMPLES + HOUR_SAMPLES},
};

static const char *const names[STATS_NAMES] = {
    [STATS_TOPIC_PUT_NUMS] = "TOPIC_PUT_NUMS",       [STATS_TOPIC_PUT_SIZE] = "TOPIC_PUT_SIZE",
    [STATS_GROUP_GET_NUMS] = "GROUP_GET_NUMS",       [STATS_GROUP_GET_SIZE] = "GROUP_GET_SIZE",
    [STATS_SNDBCK_PUT_NUMS] = "SNDBCK_PUT_NUMS",     [STATS_DLQ_PUT_NUMS] = "DLQ_PUT_NUMS",
    [STATS_BROKER_PUT_NUMS] = "BROKER_PUT_NUMS",     [STATS_BROKER_GET_NUMS] = "BROKER_GET_NUMS",
    [STATS_GROUP_GET_LATENCY] = "GROUP_GET_LATENCY", [STATS_TOPIC_PUT_LATENCY] = "TOPIC_PUT_LATENCY",
    [STATS_BROKER_CK_NUMS] = "BROKER_CK_NUMS",       [STATS_GROUP_CK_NUMS] = "GROUP_CK_NUMS",
    [STATS_BROKER_ACK_NUMS] = "BROKER_ACK_NUMS",     [STATS_GROUP_ACK_NUMS] = "GROUP_ACK_NUMS",
};

struct sample {
    int64_t value, times;
};

struct item {
    struct stats_item counters; /* the counters returned to callers */
    /* Counters when the item was created or reset by stats_forget, taken as the first sample. */
    struct sample base;
    bool hidden;            /* stats_forget has reset the item, which has not counted since */
    int64_t told;           /* value of the item's counter at the last stats_new_counts */
    uint8_t taken[WINDOWS]; /* number of samples in each window, including the base */
    /* The samples of all windows, each oldest first; NULL: none is taken. They are most of an item's memory, and can be
     * freed while callers keep the counters. */
    struct sample *samples;
};

/* Times of the last samples of a window, oldest first. */
struct clock_ring {
    int64_t at[DAY_SAMPLES];
    unsigned count;
    int64_t next_ms;
};

/* Running totals, sampled once a second. */
struct rate {
    int64_t totals[RATE_SECONDS + 1];
    int64_t at[RATE_SECONDS + 1];
    unsigned count, next;
};

/* Items of one topic or group, whatever else their keys name. */
struct named_item {
    struct item *item;
    struct named_item *next;
};

struct stats {
    pthread_mutex_t lock;
    struct map items[STATS_NAMES];
    struct map by_name; /* topic or group -> struct named_item, the last one added */
    struct arena named; /* memory of the structs named_item */
    struct clock_ring clocks[WINDOWS];
    struct rate rates[STATS_RATES];
    struct stats_item *put, *got;
    struct trends *trends;
    int64_t now_ms; /* time of the last stats_sample */
    int day;        /* day of the year, local time; -1 before the first sample */
    int64_t put_today, put_yesterday, got_today, got_yesterday;
    struct stats_item sink; /* counter for items that could not be allocated */
};

struct stats *stats_new(const char *cluster)
{
    struct stats *s = calloc(1, sizeof *s);
    if (s == NULL || (s->trends = trends_new()) == NULL) {
        free(s);
        return NULL;
    }
    pthread_mutex_init(&s->lock, NULL);
    s->day = -1;
    s->put = stats_item(s, STATS_BROKER_PUT_NUMS, str_from(cluster));
    s->got = stats_item(s, STATS_BROKER_GET_NUMS, str_from(cluster));
    return s;
}

static void item_free(void *item)
{
    free(((struct item *)item)->samples);
    free(item);
}

void stats_free(struct stats *s)
{
    if (s == NULL)
        return;
    for (int i = 0; i < STATS_NAMES; i++)
        map_free(&s->items[i], item_free);
    map_free(&s->by_name, NULL);
    arena_free(&s->named);
    trends_free(s->trends);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

struct trends *stats_trends(const struct stats *s)
{
    return s->trends;
}

static struct sample read_counters(const struct item *i)
{
    return (struct sample){
        atomic_load_explicit(&i->counters.value, memory_order_relaxed),
        atomic_load_explicit(&i->counters.times, memory_order_relaxed),
    };
}

/* Returns whether the item's topic or group was deleted, and nothing was counted since. */
static bool is_hidden(struct item *i)
{
    struct sample now = read_counters(i);
    i->hidden = i->hidden && now.value == i->base.value && now.times == i->base.times;
    return i->hidden;
}

static void add_name(struct stats *s, struct str name, struct item *i)
{
    struct named_item *n = arena_alloc(&s->named, sizeof *n);
    if (n == NULL)
        return; /* stats_forget will miss the item */
    *n = (struct named_item){i, map_get(&s->by_name, name)};
    map_put(&s->by_name, name, n, NULL);
}

/* Creates an item, and adds it to those of its topic and of its group. key: a name, or "topic@group". */
static struct item *new_item(struct stats *s, enum stats_name name, struct str key)
{
    struct str rest = key, one;
    struct item *i = map_value(&s->items[name], key, sizeof *i);
    bool of_broker = name == STATS_BROKER_PUT_NUMS || name == STATS_BROKER_GET_NUMS;
    while (i && !of_broker && str_split(&rest, '@', &one))
        add_name(s, one, i);
    return i;
}

struct stats_item *stats_item(struct stats *s, enum stats_name name, struct str key)
{
    pthread_mutex_lock(&s->lock);
    struct item *i = map_get(&s->items[name], key);
    if (i == NULL)
        i = new_item(s, name, key);
    pthread_mutex_unlock(&s->lock);
    return i ? &i->counters : &s->sink;
}

struct stats_item *stats_item_of(struct stats *s, enum stats_name name, struct str topic, struct str group)
{
    char text[KEY_MAX];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    return str_is_null(key) ? &s->sink : stats_item(s, name, key);
}

enum since { SINCE_START, SINCE_LAST_CALL, SINCE_AN_HOUR };

static int64_t counted_before(const struct item *i, enum since since)
{
    return since == SINCE_START       ? 0
           : since == SINCE_LAST_CALL ? i->told
           : i->taken[HOUR]           ? i->samples[windows[HOUR].at].value
                                      : i->base.value;
}

/* Lists the items of a name with what they have counted since then. Those that counted nothing are left out; with
 * SINCE_START only those of deleted topics and groups. */
static struct stats_count *list_counts(struct stats *s, enum stats_name name, enum since since, struct arena *a,
                                       size_t *n)
{
    *n = 0;
    pthread_mutex_lock(&s->lock);
    const struct map *items = &s->items[name];
    struct stats_count *all = arena_alloc(a, (items->count + 1) * sizeof *all);
    for (struct map_slot *slot = NULL; all && (slot = map_next(items, slot));) {
        struct item *i = slot->value;
        int64_t now = read_counters(i).value, before = counted_before(i, since);
        if (since == SINCE_START ? is_hidden(i) : now == before)
            continue;
        all[*n] = (struct stats_count){arena_str(a, slot->key), now - before};
        *n += !str_is_null(all[*n].key);
        i->told = since == SINCE_LAST_CALL ? now : i->told;
    }
    pthread_mutex_unlock(&s->lock);
    if (all)
        qsort(all, *n, sizeof *all, str_order);
    return all;
}

struct stats_count *stats_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n)
{
    return list_counts(s, name, SINCE_START, a, n);
}

struct stats_count *stats_new_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n)
{
    return list_counts(s, name, SINCE_LAST_CALL, a, n);
}

struct stats_count *stats_hour_counts(struct stats *s, enum stats_name name, struct arena *a, size_t *n)
{
    return list_counts(s, name, SINCE_AN_HOUR, a, n);
}

/* ---- sampling ---- */

static void take_sample(struct item *i, enum window w)
{
    if (is_hidden(i))
        return;
    if (i->samples == NULL && (i->samples = calloc(ALL_SAMPLES, sizeof *i->samples)) == NULL)
        return; /* the window then begins at the base */
    struct sample *first = &i->samples[windows[w].at];
    unsigned max = windows[w].samples;
    if (i->taken[w] == 0) {
        first[0] = i->base;
        i->taken[w] = 1;
    }
    if (i->taken[w] == max) {
        memmove(first, first + 1, (max - 1) * sizeof *first);
        i->taken[w]--;
    }
    first[i->taken[w]++] = read_counters(i);
}

static void sample_window(struct stats *s, enum window w, int64_t now_ms)
{
    struct clock_ring *c = &s->clocks[w];
    unsigned max = windows[w].samples;
    if (c->count == 0)
        c->at[c->count++] = now_ms - windows[w].every_ms;
    if (c->count == max) {
        memmove(c->at, c->at + 1, (max - 1) * sizeof c->at[0]);
        c->count--;
    }
    c->at[c->count++] = now_ms;
    c->next_ms = now_ms + windows[w].every_ms;
    for (int n = 0; n < STATS_NAMES; n++)
        for (struct map_slot *slot = NULL; (slot = map_next(&s->items[n], slot));)
            take_sample(slot->value, w);
}

static void add_rate(struct rate *r, int64_t total, int64_t now_ms)
{
    r->totals[r->next] = total;
    r->at[r->next] = now_ms;
    r->next = (r->next + 1) % (RATE_SECONDS + 1);
    if (r->count <= RATE_SECONDS)
        r->count++;
}

static int64_t total(const struct stats_item *i)
{
    return atomic_load_explicit(&i->value, memory_order_relaxed);
}

/* Saves the totals at the first sample of a new day. */
static void turn_day(struct stats *s, int64_t now_ms)
{
    struct tm tm;
    time_t t = (time_t)(now_ms / 1000);
    localtime_r(&t, &tm);
    if (s->day >= 0 && tm.tm_yday != s->day) {
        s->put_yesterday = s->put_today;
        s->got_yesterday = s->got_today;
        s->put_today = total(s->put);
        s->got_today = total(s->got);
    }
    s->day = tm.tm_yday;
}

void stats_sample(struct stats *s, int64_t now_ms)
{
    pthread_mutex_lock(&s->lock);
    s->now_ms = now_ms;
    turn_day(s, now_ms);
    for (int w = 0; w < WINDOWS; w++)
        if (now_ms >= s->clocks[w].next_ms)
            sample_window(s, (enum window)w, now_ms);
    add_rate(&s->rates[STATS_RATE_PUT], total(s->put), now_ms);
    add_rate(&s->rates[STATS_RATE_TRANSFERRED], total(s->got), now_ms);
    pthread_mutex_unlock(&s->lock);
}

void stats_sample_gets(struct stats *s, int64_t found, int64_t missed, int64_t now_ms)
{
    pthread_mutex_lock(&s->lock);
    add_rate(&s->rates[STATS_RATE_FOUND], found, now_ms);
    add_rate(&s->rates[STATS_RATE_MISSED], missed, now_ms);
    pthread_mutex_unlock(&s->lock);
}

/* ---- reading ---- */

struct snapshot {
    int64_t sum;
    double tps, average;
};

/* Computes a window from its first sample up to now, so that the latest counts do not have to wait for the next
 * sample. */
static struct snapshot compute(const struct stats *s, const struct item *i, enum window w)
{
    struct snapshot out = {0};
    const struct clock_ring *c = &s->clocks[w];
    unsigned n = i->taken[w];
    struct sample now = read_counters(i), first = n ? i->samples[windows[w].at] : i->base;
    int64_t times = now.times - first.times, ms = 0;
    if (c->count > 0)
        ms = s->now_ms - c->at[n ? c->count - n : c->count - 1];
    out.sum = now.value - first.value;
    out.tps = ms > 0 ? (double)out.sum * 1000.0 / (double)ms : 0;
    out.average = times > 0 ? (double)out.sum / (double)times : 0;
    return out;
}

/* Finds an item. Returns NULL if there is none, or if it has not counted since stats_forget. */
static struct item *find_item(struct stats *s, enum stats_name name, struct str key)
{
    struct item *i = map_get(&s->items[name], key);
    return i && !is_hidden(i) ? i : NULL;
}

static void write_window(struct jw *w, const char *name, struct snapshot s)
{
    jw_kobject(w, name);
    jw_members(w, JW_DOUBLE("avgpt", s.average), JW("sum", s.sum), JW_DOUBLE("tps", s.tps));
    jw_end_object(w);
}

bool stats_write(struct stats *s, struct str name, struct str key, struct jw *w)
{
    int n = 0;
    while (n < STATS_NAMES && !str_eqz(name, names[n]))
        n++;
    if (n == STATS_NAMES)
        return false;
    struct snapshot shot[WINDOWS];
    pthread_mutex_lock(&s->lock);
    const struct item *i = find_item(s, (enum stats_name)n, key);
    for (int k = 0; i && k < WINDOWS; k++)
        shot[k] = compute(s, i, (enum window)k);
    pthread_mutex_unlock(&s->lock);
    if (i == NULL)
        return false;
    jw_begin_object(w);
    write_window(w, "statsDay", shot[DAY]);
    write_window(w, "statsHour", shot[HOUR]);
    write_window(w, "statsMinute", shot[MINUTE]);
    jw_end_object(w);
    return true;
}

int64_t stats_total(struct stats *s, enum stats_name name, struct str key)
{
    pthread_mutex_lock(&s->lock);
    const struct item *i = map_get(&s->items[name], key);
    pthread_mutex_unlock(&s->lock);
    return i ? total(&i->counters) : 0;
}

int64_t stats_minute_count(struct stats *s, enum stats_name name, struct str key)
{
    pthread_mutex_lock(&s->lock);
    const struct item *i = find_item(s, name, key);
    int64_t sum = i ? compute(s, i, MINUTE).sum : 0;
    pthread_mutex_unlock(&s->lock);
    return sum;
}

double stats_tps(struct stats *s, enum stats_name name, struct str key)
{
    pthread_mutex_lock(&s->lock);
    const struct item *i = find_item(s, name, key);
    double tps = i ? compute(s, i, MINUTE).tps : 0;
    pthread_mutex_unlock(&s->lock);
    return tps;
}

void stats_totals(struct stats *s, int64_t *put_now, int64_t *put_today_morning, int64_t *put_yesterday_morning,
                  int64_t *got_now, int64_t *got_today_morning, int64_t *got_yesterday_morning)
{
    pthread_mutex_lock(&s->lock);
    *put_now = total(s->put);
    *put_today_morning = s->put_today;
    *put_yesterday_morning = s->put_yesterday;
    *got_now = total(s->got);
    *got_today_morning = s->got_today;
    *got_yesterday_morning = s->got_yesterday;
    pthread_mutex_unlock(&s->lock);
}

static void hide(struct item *i)
{
    i->base = read_counters(i);
    i->hidden = true;
    memset(i->taken, 0, sizeof i->taken);
    free(i->samples);
    i->samples = NULL;
}

void stats_forget(struct stats *s, struct str topic_or_group)
{
    pthread_mutex_lock(&s->lock);
    for (const struct named_item *n = map_get(&s->by_name, topic_or_group); n; n = n->next)
        hide(n->item);
    pthread_mutex_unlock(&s->lock);
}

/* ---- rates ---- */

/* Returns the rate over the last `seconds`, or as far back as there are samples. */
static double rate_over(const struct rate *r, unsigned seconds)
{
    if (r->count < 2)
        return 0;
    unsigned back = seconds < r->count - 1 ? seconds : r->count - 1;
    unsigned size = RATE_SECONDS + 1, last = (r->next + size - 1) % size, first = (last + size - back) % size;
    int64_t ms = r->at[last] - r->at[first];
    return ms > 0 ? (double)(r->totals[last] - r->totals[first]) * 1000.0 / (double)ms : 0;
}

void stats_rate_text(struct stats *s, unsigned which, char out[64])
{
    static const unsigned seconds[3] = {10, 60, 600};
    double v[3] = {0};
    pthread_mutex_lock(&s->lock);
    for (unsigned k = 0; k < 3; k++)
        for (unsigned r = 0; r < STATS_RATES; r++)
            if (which >> r & 1)
                v[k] += rate_over(&s->rates[r], seconds[k]);
    pthread_mutex_unlock(&s->lock);
    snprintf(out, 64, "%.4f %.4f %.4f", v[0], v[1], v[2]);
}

void stats_tps_text(struct stats *s, enum stats_name name, char out[64])
{
    stats_rate_text(s, 1u << (name == STATS_BROKER_GET_NUMS ? STATS_RATE_TRANSFERRED : STATS_RATE_PUT), out);
}
