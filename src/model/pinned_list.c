#include "model/pinned_list.h"

#include <stdlib.h>

static struct str broker_of(struct str entry)
{
    struct str name = STR_NULL;
    str_split(&entry, ':', &name);
    return name;
}

static int by_broker(const void *x, const void *y)
{
    return str_cmp(broker_of(*(const struct str *)x), broker_of(*(const struct str *)y));
}

struct str pinned_ordered(struct arena *a, struct str list, struct str like)
{
    struct str *entries, *order;
    size_t n = arena_items(a, list, ';', &entries);
    bool is_same = arena_items(a, like, ';', &order) == n;
    if (entries == NULL || order == NULL)
        return STR_NULL;
    qsort(entries, n, sizeof *entries, by_broker);
    for (size_t i = 0; is_same && i < n; i++) {
        const struct str *entry = bsearch(&order[i], entries, n, sizeof *entries, by_broker);
        is_same = entry != NULL;
        if (entry)
            order[i] = *entry;
    }
    return n ? arena_join(a, ";", is_same ? order : entries, n) : STR_LIT("");
}
