#include "model/pinned_list.h"

#include <stdlib.h>

/* ---- reading ---- */

bool pinned_next(struct str *rest, struct pinned_entry *out)
{
    struct str number;
    if (!str_item(rest, ';', &number))
        return false;
    *out = (struct pinned_entry){.text = number};
    str_split(&number, ':', &out->broker);
    if (!str_to_i32(number, &out->queues) || out->queues < 0)
        out->queues = 0;
    return true;
}

size_t pinned_count(struct str list)
{
    return str_item_count(list, ';');
}

int32_t pinned_queues_of(struct str list, struct str broker)
{
    for (struct pinned_entry e; pinned_next(&list, &e);)
        if (str_eq(e.broker, broker))
            return e.queues;
    return 0;
}

static bool next_with_queues(struct str *rest, struct pinned_entry *out)
{
    while (pinned_next(rest, out))
        if (out->queues)
            return true;
    return false;
}

static int64_t count_queues(struct str list)
{
    int64_t all = 0;
    for (struct pinned_entry e; pinned_next(&list, &e);)
        all += e.queues;
    return all;
}

static bool have_same_queues(struct str x, struct str y)
{
    struct pinned_entry of_x, of_y;
    while (next_with_queues(&x, &of_x))
        if (!next_with_queues(&y, &of_y) || !str_eq(of_x.broker, of_y.broker) || of_x.queues != of_y.queues)
            return false;
    return !next_with_queues(&y, &of_y);
}

/* ---- changing ---- */

struct pinned_entries {
    struct pinned_entry *at; /* has room for one more; NULL if memory has run out */
    size_t count;
};

static struct pinned_entries read_entries(struct arena *a, struct str list)
{
    struct pinned_entries all = {arena_calloc(a, (pinned_count(list) + 1) * sizeof *all.at)};
    while (all.at && pinned_next(&list, &all.at[all.count]))
        all.count++;
    return all;
}

static struct str write_entries(struct arena *a, const struct pinned_entries *all)
{
    struct str *texts = arena_calloc(a, (all->count + 1) * sizeof *texts);
    if (texts == NULL)
        return STR_NULL;
    for (size_t i = 0; i < all->count; i++)
        texts[i] = all->at[i].text;
    return all->count ? arena_str(a, arena_join(a, ";", texts, all->count)) : STR_LIT("");
}

static int by_broker(const void *x, const void *y)
{
    return str_cmp(((const struct pinned_entry *)x)->broker, ((const struct pinned_entry *)y)->broker);
}

/* `sorted` gets the order of `like`, if both have the same brokers. */
static void take_order(struct pinned_entries *sorted, struct pinned_entries like)
{
    if (like.at == NULL || like.count != sorted->count)
        return;
    for (size_t i = 0; i < like.count; i++) {
        const struct pinned_entry *found = bsearch(&like.at[i], sorted->at, sorted->count, sizeof *found, by_broker);
        if (found == NULL)
            return;
        like.at[i] = *found;
    }
    *sorted = like;
}

static void insert(struct pinned_entries *all, size_t at, struct pinned_entry e)
{
    memmove(all->at + at + 1, all->at + at, (all->count++ - at) * sizeof e);
    all->at[at] = e;
}

static bool replace(struct pinned_entries *all, struct pinned_entry e)
{
    for (size_t i = 0; i < all->count; i++)
        if (str_eq(all->at[i].broker, e.broker)) {
            all->at[i] = e;
            return true;
        }
    return false;
}

static size_t first_after(const struct pinned_entries *all, struct str broker)
{
    size_t i = 0;
    while (i < all->count && str_cmp(all->at[i].broker, broker) < 0)
        i++;
    return i;
}

static void remove_broker(struct pinned_entries *all, struct str broker)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++)
        if (!str_eq(all->at[i].broker, broker))
            all->at[kept++] = all->at[i];
    all->count = kept;
}

static struct str list_after(struct arena *a, struct str old, const struct pinned_event *e)
{
    struct pinned_entries all = read_entries(a, e->kind == PINNED_UPDATE ? e->list : old);
    const char *text = arena_printf(a, "%.*s:%d", STR_ARG(e->broker), e->queues);
    const struct pinned_entry named = {e->broker, e->queues, str_from(text)};
    if (all.at == NULL || text == NULL)
        return STR_NULL;
    switch (e->kind) {
    case PINNED_SET:
        return e->list.len ? arena_str(a, e->list) : STR_LIT("");
    case PINNED_UPDATE:
        qsort(all.at, all.count, sizeof *all.at, by_broker);
        take_order(&all, read_entries(a, old));
        break;
    case PINNED_SORT:
        qsort(all.at, all.count, sizeof *all.at, by_broker);
        break;
    case PINNED_RESIZE:
        replace(&all, named);
        break;
    case PINNED_ADD:
        if (!replace(&all, named))
            insert(&all, first_after(&all, e->broker), named);
        break;
    case PINNED_APPEND:
        insert(&all, all.count, named);
        break;
    case PINNED_REMOVE:
        remove_broker(&all, e->broker);
        break;
    case PINNED_GATHER:
        return named.text;
    }
    return write_entries(a, &all);
}

struct pinned_change pinned_apply(struct arena *a, struct str old, const struct pinned_event *e)
{
    struct pinned_change change = {list_after(a, old, e)};
    if (!arena_ok(a))
        return (struct pinned_change){STR_NULL};
    if (e->kind == PINNED_GATHER)
        change.moves_keys = count_queues(old) != e->queues;
    else
        change.moves_keys = !have_same_queues(old, change.list);
    change.moves_keys &= count_queues(old) > 0;
    return change;
}
