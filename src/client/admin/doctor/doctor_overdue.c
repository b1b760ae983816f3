/*
 * The checks of "crocket doctor" for what groups hold beyond fileReservedTime (model/overdue.h). Groups without members whose
 * names differ only in a random part are one finding: an application that makes a group for each pod leaves thousands.
 */
#include "base/size_text.h"
#include "client/admin/doctor/doctor_int.h"
#include "message/pending.h"
#include "os/clock.h"

#include <ctype.h>
#include <stdlib.h>

enum {
    FAMILY_MIN = 5,  /* so many similar names are not chosen by hand */
    RANDOM_MIN = 4,  /* characters of a random part */
    LISTED_MAX = 20, /* groups that get a finding of each kind, or are named in one */
};

/* The rows of one kind for a group on all masters, or for a family of groups. */
struct total {
    struct str name;  /* of a family: what all its names begin with */
    struct str topic; /* of the largest row */
    int64_t bytes, largest, messages, oldest_ms, members, groups;
};

static struct total *total_of(struct doctor *d, struct map *all, struct str key)
{
    struct total *t = map_get(all, key);
    if (t)
        return t;
    t = arena_calloc(&d->client.arena, sizeof *t);
    if (t == NULL || !map_put(all, key, t, NULL)) {
        d->no_memory = true;
        return NULL;
    }
    t->oldest_ms = clock_wall_ms();
    return t;
}

static void add_up(struct doctor *d, enum overdue_kind kind, struct map *groups)
{
    for (const struct look *l = d->brokers.items; l && l < d->brokers.items + d->brokers.count; l++)
        for (size_t i = 0; i < l->progress.overdue_count; i++) {
            const struct overdue *row = &l->progress.overdue[i];
            struct total *t = row->kind == kind ? total_of(d, groups, row->group) : NULL;
            if (t == NULL)
                continue;
            t->name = row->group;
            t->bytes += row->bytes;
            t->messages += row->messages;
            t->members += row->members;
            if (row->oldest_ms > 0 && row->oldest_ms < t->oldest_ms)
                t->oldest_ms = row->oldest_ms;
            if (row->bytes >= t->largest) {
                t->largest = row->bytes;
                t->topic = row->topic;
            }
        }
}

static bool is_mirror(struct str group)
{
    return str_starts(group, STR_LIT(MIRROR_GROUP_PREFIX)) || str_eqz(group, MIRROR_LATE_GROUP);
}

/* ---- random names ---- */

static bool is_separator(char c)
{
    return !isalnum((unsigned char)c);
}

/* Kubernetes makes its suffixes without vowels, and some of them have no digit either. */
static bool looks_random(struct str part)
{
    bool has_digit = false, has_vowel = false;
    for (size_t i = 0; i < part.len; i++) {
        has_digit |= isdigit((unsigned char)part.ptr[i]) != 0;
        has_vowel |= strchr("aeiouAEIOU", part.ptr[i]) != NULL;
    }
    return part.len >= RANDOM_MIN && (has_digit || !has_vowel);
}

/* Returns the name up to its first random part; empty if it has none, or begins with one. */
static struct str stem_of(struct str name)
{
    size_t letters = 0;
    for (size_t from = 0, to = 0; from < name.len; from = ++to) {
        while (to < name.len && !is_separator(name.ptr[to]))
            to++;
        if (from > 0 && looks_random(str_make(name.ptr + from, to - from)))
            return str_make(name.ptr, from);
    }
    while (letters < name.len && isalpha((unsigned char)name.ptr[letters]))
        letters++;
    bool ends_in_number = letters < name.len && !is_separator(name.ptr[letters]);
    return str_make(name.ptr, ends_in_number && looks_random(str_skip(name, letters)) ? letters : 0);
}

/* Returns the whole parts with which both names begin, and at least the stem, so that the pattern is as narrow as can be. */
static struct str common_start(struct str a, struct str b, size_t stem)
{
    size_t common = stem;
    for (size_t i = stem; i < a.len && i < b.len && a.ptr[i] == b.ptr[i]; i++)
        if (is_separator(a.ptr[i]))
            common = i + 1;
    return str_make(a.ptr, common);
}

static void find_families(struct doctor *d, const struct map *groups, struct map *families)
{
    for (struct map_slot *s = NULL; (s = map_next(groups, s));) {
        const struct total *g = s->value;
        const struct str stem = stem_of(g->name);
        struct total *family = stem.len && g->members == 0 && !is_mirror(g->name) ? total_of(d, families, stem) : NULL;
        if (family == NULL)
            continue;
        family->name = family->groups++ ? common_start(family->name, g->name, stem.len) : g->name;
        family->bytes = g->bytes > family->bytes ? g->bytes : family->bytes; /* they hold the same messages */
    }
}

/* ---- findings ---- */

static int largest_first(const void *x, const void *y)
{
    const struct map_slot *a = x, *b = y;
    int64_t more = ((const struct total *)a->value)->bytes, many = ((const struct total *)b->value)->bytes;
    return more != many ? (more < many) - (more > many) : str_cmp(a->key, b->key);
}

/* Calls `report` for the largest entries, until it has returned true LISTED_MAX times. */
static void report_largest(struct doctor *d, const struct map *all,
                           bool (*report)(struct doctor *d, const struct total *t))
{
    struct map_slot *sorted = map_sorted(all);
    d->no_memory |= all->count && sorted == NULL;
    if (sorted)
        qsort(sorted, all->count, sizeof *sorted, largest_first);
    for (size_t i = 0, reported = 0; sorted && i < all->count && reported < LISTED_MAX; i++)
        reported += report(d, sorted[i].value);
    free(sorted);
}

static bool report_family(struct doctor *d, const struct total *t)
{
    char size[SIZE_TEXT];
    if (t->groups >= FAMILY_MIN)
        doctor_finds(d, TROUBLE_GROUPS_ABANDONED, OF(t->groups), OF(t->name), OF(size_text(t->bytes, size)));
    return t->groups >= FAMILY_MIN;
}

static bool report_group(struct doctor *d, const struct total *t)
{
    char size[SIZE_TEXT], age[DOCTOR_AGE];
    if (t->groups)
        return false;
    doctor_finds(d, is_mirror(t->name) ? TROUBLE_MIRROR_OVERDUE : TROUBLE_MESSAGES_OVERDUE, OF(t->name),
                 OF(size_text(t->bytes, size)), OF(t->topic), OF(doctor_age(age, clock_wall_ms() - t->oldest_ms)));
    return true;
}

static bool report_dead_letters(struct doctor *d, const struct total *t)
{
    char size[SIZE_TEXT];
    doctor_finds(d, TROUBLE_DEAD_LETTERS_OVERDUE, OF(t->name), OF(t->messages), OF(size_text(t->bytes, size)));
    return true;
}

static void report_lapsed(struct doctor *d, const struct map *groups)
{
    struct map_slot *sorted = map_sorted(groups);
    struct buf names = {0};
    for (size_t i = 0; sorted && i < groups->count && i < LISTED_MAX; i++)
        buf_printf(&names, "%s%.*s", i ? ", " : "", STR_ARG(sorted[i].key));
    if (groups->count > LISTED_MAX)
        buf_printf(&names, " (+%zu)", groups->count - LISTED_MAX);
    d->no_memory |= groups->count && (sorted == NULL || !buf_ok(&names));
    if (names.len)
        doctor_finds(d, TROUBLE_GROUPS_LAPSED, OF(buf_str(&names)));
    buf_free(&names);
    free(sorted);
}

void doctor_checks_overdue(struct doctor *d, struct map *summed_up)
{
    struct map groups = {0}, families = {0}, dead = {0}, lapsed = {0};
    add_up(d, OVERDUE_UNREAD, &groups);
    find_families(d, &groups, &families);
    for (struct map_slot *s = NULL; (s = map_next(&groups, s));) {
        struct total *g = s->value;
        const struct total *family = g->members ? NULL : map_get(&families, stem_of(g->name));
        g->groups = family && family->groups >= FAMILY_MIN ? family->groups : 0;
        if (g->groups)
            d->no_memory |= !map_put(summed_up, g->name, d, NULL);
    }
    report_largest(d, &families, report_family);
    report_largest(d, &groups, report_group);
    add_up(d, OVERDUE_DEAD_LETTERS, &dead);
    report_largest(d, &dead, report_dead_letters);
    add_up(d, OVERDUE_LAPSED, &lapsed);
    report_lapsed(d, &lapsed);
    map_free(&groups, NULL);
    map_free(&families, NULL);
    map_free(&dead, NULL);
    map_free(&lapsed, NULL);
}
