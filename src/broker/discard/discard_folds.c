#include "broker/discard/discard_folds.h"

#include "broker/discard/discard_set.h"

enum {
    FIRST_TOTALS = 2,                     /* class */
    LARGE_BYTES = DISCARD_SET_BYTES / 16, /* names that have less make room together, by age */
    BATCH_BYTES = 16 * 1024,
};

static const int64_t VERSION_MAX = INT64_MAX / 4;

/* ---- names ---- */

/* Returns DISCARD_CLASSES for a record that is never folded. */
static size_t class_of(const struct discard_record *r)
{
    if (r->scope == DISCARD_OF_BROKER)
        return DISCARD_CLASSES;
    return (size_t)(r->scope == DISCARD_OF_TOPIC ? FIRST_TOTALS : 0) + discard_is_finding(r->what.reason);
}

/* Returns a letter of "TOPIC GROUP"; NUL behind its end. */
static char letter_of(const struct discard *d, size_t at)
{
    if (at < d->topic.len)
        return d->topic.ptr[at];
    if (at == d->topic.len)
        return ' ';
    at -= d->topic.len + 1;
    if (at < d->group.len)
        return d->group.ptr[at];
    return '\0';
}

static bool has_prefix(const struct discard *d, const char *prefix)
{
    for (size_t i = 0; prefix[i]; i++)
        if (prefix[i] != letter_of(d, i))
            return false;
    return true;
}

/* Prefixes have only letters that JSON does not escape. */
static bool is_plain(char c)
{
    return c >= ' ' && c <= '~' && c != '"' && c != '\\';
}

bool discard_fold_takes(const struct discard_fold *f, const struct discard_record *r)
{
    return r->version <= f->version && class_of(r) == f->class_id && has_prefix(&r->what, f->prefix);
}

/* ---- choosing ---- */

struct slice {
    struct discard_entry *const *begin, *const *end;
    size_t bytes;
};

static size_t weight_of(const struct discard_entry *e)
{
    return class_of(&e->record) < DISCARD_CLASSES ? e->json.len : 0;
}

/* Returns the largest run of entries with the same letter. */
static struct slice largest_run(struct slice all, size_t at)
{
    struct slice largest = {0};
    if (letter_of(&all.begin[0]->record.what, at) == letter_of(&all.end[-1]->record.what, at))
        return all;
    for (struct slice run = {all.begin, all.begin}; run.begin < all.end; run = (struct slice){run.end, run.end}) {
        char letter = letter_of(&(*run.begin)->record.what, at);
        for (; run.end < all.end && letter_of(&(*run.end)->record.what, at) == letter; run.end++)
            run.bytes += weight_of(*run.end);
        largest = run.bytes > largest.bytes ? run : largest;
    }
    return largest;
}

/* Writes the longest beginning under which each step leads to the most bytes, and returns its entries. */
static struct slice choose_prefix(struct slice all, char prefix[DISCARD_PREFIX_MAX + 1])
{
    for (struct discard_entry *const *e = all.begin; e < all.end; e++)
        all.bytes += weight_of(*e);
    for (size_t at = 0; at < DISCARD_PREFIX_MAX && all.bytes >= LARGE_BYTES; at++) {
        const struct slice run = largest_run(all, at);
        if (run.bytes < LARGE_BYTES || !is_plain(letter_of(&(*run.begin)->record.what, at)))
            break;
        prefix[at] = letter_of(&(*run.begin)->record.what, at);
        all = run;
    }
    return all;
}

static size_t largest_class(struct slice s, const char *prefix)
{
    size_t bytes[DISCARD_CLASSES + 1] = {0}, largest = 0;
    for (struct discard_entry *const *e = s.begin; e < s.end; e++)
        bytes[class_of(&(*e)->record)] += has_prefix(&(*e)->record.what, prefix) ? weight_of(*e) : 0;
    for (size_t i = 1; i < DISCARD_CLASSES; i++)
        largest = bytes[i] > bytes[largest] ? i : largest;
    return largest;
}

/* Returns the highest version in a batch of the oldest entries that the fold takes; -1: there are none. */
static int64_t end_of_batch(struct slice s, const struct discard_fold *f)
{
    const struct discard_entry *oldest[DISCARD_BATCH]; /* sorted */
    size_t n = 0;
    for (struct discard_entry *const *e = s.begin; e < s.end; e++) {
        int64_t version = (*e)->record.version;
        if ((n == DISCARD_BATCH && version >= oldest[n - 1]->record.version) || !discard_fold_takes(f, &(*e)->record))
            continue;
        size_t at = n < DISCARD_BATCH ? n++ : n - 1;
        for (; at > 0 && oldest[at - 1]->record.version > version; at--)
            oldest[at] = oldest[at - 1];
        oldest[at] = *e;
    }
    int64_t version = -1;
    for (size_t i = 0, bytes = 0; i < n && bytes < BATCH_BYTES; bytes += oldest[i++]->json.len)
        version = oldest[i]->record.version;
    return version;
}

struct discard_fold discard_fold_choose(struct discard_entry *const *entries, size_t count)
{
    struct discard_fold f = {.version = count ? INT64_MAX : -1};
    if (count == 0)
        return f;
    const struct slice s = choose_prefix((struct slice){entries, entries + count}, f.prefix);
    f.class_id = largest_class(s, f.prefix);
    f.version = end_of_batch(s, &f);
    return f;
}

/* ---- remembering ---- */

static bool includes(const struct discard_fold *f, const struct discard_fold *other)
{
    return f->class_id == other->class_id && f->version >= other->version &&
           str_starts(str_from(other->prefix), str_from(f->prefix));
}

bool discard_folds_have(const struct discard_folds *all, const struct discard_fold *f)
{
    for (size_t i = 0; i < all->count; i++)
        if (includes(&all->items[i], f))
            return true;
    return all->of_all[f->class_id] >= f->version;
}

/* Nobody knows afterwards which names a dropped fold of totals has taken. Version 1 says that, and takes no record. */
static bool drop(struct discard_folds *all, const struct discard_fold *f)
{
    bool is_news = f->class_id >= FIRST_TOTALS && all->of_all[f->class_id] == 0;
    all->of_all[f->class_id] += is_news;
    return is_news;
}

bool discard_folds_add(struct discard_folds *all, const struct discard_fold *f, int64_t change)
{
    size_t kept = 0, oldest = 0;
    if (discard_folds_have(all, f))
        return false;
    for (size_t i = 0; i < all->count; i++)
        if (!includes(f, &all->items[i]))
            all->items[kept++] = all->items[i];
    all->count = kept;
    if (f->prefix[0] == '\0') {
        all->of_all[f->class_id] = f->version;
        return true;
    }
    for (size_t i = 1; i < all->count; i++)
        oldest = all->items[i].version < all->items[oldest].version ? i : oldest;
    if (all->count < DISCARD_FOLDS_MAX)
        oldest = all->count++;
    else if (f->version <= all->items[oldest].version)
        return drop(all, f);
    else
        drop(all, &all->items[oldest]);
    all->items[oldest] = *f;
    all->items[oldest].change = change;
    return true;
}

bool discard_folds_took(const struct discard_folds *all, const struct discard_record *r)
{
    for (size_t i = 0; i < all->count; i++)
        if (discard_fold_takes(&all->items[i], r))
            return true;
    return class_of(r) < DISCARD_CLASSES && r->version <= all->of_all[class_of(r)];
}

bool discard_folds_forgot(const struct discard_folds *all, struct str topic, struct str group)
{
    const struct discard name = {.topic = topic, .group = group};
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i].class_id >= FIRST_TOTALS && has_prefix(&name, all->items[i].prefix))
            return true;
    return all->of_all[FIRST_TOTALS] || all->of_all[FIRST_TOTALS + 1];
}

/* ---- JSON ---- */

void discard_folds_write(const struct discard_folds *all, int64_t since, struct buf *out)
{
    const char *between = "";
    buf_add_lit(out, "\"folded\":[");
    for (size_t i = 0; i < DISCARD_CLASSES; i++)
        buf_printf(out, "%s%lld", i ? "," : "", (long long)all->of_all[i]);
    buf_add_lit(out, "],\"folds\":[");
    for (const struct discard_fold *f = all->items; f < all->items + all->count; f++)
        if (f->change > since) {
            buf_printf(out, "%s{\"prefix\":\"%s\",\"class\":%zu,\"version\":%lld}", between, f->prefix, f->class_id,
                       (long long)f->version);
            between = ",";
        }
    buf_add_byte(out, ']');
}

static bool read_fold(const struct json *json, struct discard_fold *f)
{
    const struct str prefix = json_str(json, "prefix");
    *f =
        (struct discard_fold){.class_id = (size_t)json_i64(json, "class", -1), .version = json_i64(json, "version", 0)};
    size_t n = 0;
    for (; n < prefix.len && n < DISCARD_PREFIX_MAX && is_plain(prefix.ptr[n]); n++)
        f->prefix[n] = prefix.ptr[n];
    return n > 0 && n == prefix.len && f->version <= VERSION_MAX;
}

bool discard_folds_read(const struct json *journal, bool (*fn)(void *arg, const struct discard_fold *f), void *arg)
{
    int64_t of_all[DISCARD_CLASSES] = {0};
    size_t n = 0;
    JSON_EACH(version, json_get(journal, "folded"))
        if (n < DISCARD_CLASSES)
            of_all[n++] = json_int(version, 0);
    for (size_t i = 0; i < DISCARD_CLASSES; i++) {
        struct discard_fold f = {.class_id = i, .version = of_all[i] < VERSION_MAX ? of_all[i] : VERSION_MAX};
        if (!fn(arg, &f))
            return false;
        JSON_EACH(one, json_get(journal, "folds"))
            if (read_fold(one, &f) && f.class_id == i && !fn(arg, &f))
                return false;
    }
    return true;
}
