#include "serve/console/api/api.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

enum { PAGE = 25, PAGE_MAX = 200 };

/* ---- parameters of a request ---- */

struct str api_param(struct api *a, const char *name)
{
    struct str rest = a->request->query, one, key;
    while (str_split(&rest, '&', &one))
        if (str_split(&one, '=', &key) && str_eqz(key, name))
            return http_unescape(&a->client->arena, str_is_null(one) ? STR_LIT("") : one);
    return STR_NULL;
}

int64_t api_number(struct api *a, const char *name, int64_t absent, int64_t least, int64_t most)
{
    int64_t n;
    if (!str_to_i64(api_param(a, name), &n))
        return absent;
    return n < least ? least : n > most ? most : n;
}

struct str api_needed(struct api *a, const char *name)
{
    struct str value = api_param(a, name);
    if (!str_blank(value))
        return value;
    err_set(&a->err, EINVAL, "%.*s needs ?%s=", STR_ARG(a->request->path), name);
    return STR_NULL;
}

struct str api_given(struct api *a, const char *name)
{
    struct str value = str_trim(json_str(a->given, name));
    if (value.len)
        return value;
    err_set(&a->err, EINVAL, "%.*s needs \"%s\"", STR_ARG(a->request->path), name);
    return STR_NULL;
}

bool api_is_preview(const struct api *a)
{
    return json_bool(a->given, "preview", false);
}

struct str api_error(struct api *a, const struct err *err)
{
    char plain[PLAIN_ERROR];
    return arena_str(&a->client->arena, str_from(rmq_plain_error(err->text, plain)));
}

/* ---- filtering, sorting and paging lists ---- */

static bool has(struct str name, struct str part)
{
    if (part.len == 0)
        return true;
    for (size_t i = 0; i + part.len <= name.len; i++)
        if (strncasecmp(name.ptr + i, part.ptr, part.len) == 0)
            return true;
    return false;
}

struct api_item *api_items(struct api *a, const struct str *names, size_t n)
{
    struct api_item *items = arena_calloc(&a->client->arena, (n + 1) * sizeof *items);
    if (items == NULL)
        err_fill(&a->err, ENOMEM, "out of memory for a list");
    for (size_t i = 0; items && i < n; i++)
        items[i].name = names[i];
    return items;
}

bool api_sorted_by(struct api *a, const char *column)
{
    struct str by = str_trim(api_param(a, "sort"));
    return str_eqz(str_starts(by, STR_LIT("-")) ? str_skip(by, 1) : by, column);
}

static int compare(const void *x, const void *y)
{
    const struct api_item *a = x, *b = y;
    return a->by != b->by ? (a->by > b->by) - (a->by < b->by) : str_cmp(a->name, b->name);
}

static int compare_names_back(const void *x, const void *y)
{
    return compare(y, x);
}

/* Compares items by value, largest first. Equal ones are sorted by name. */
static int compare_most(const void *x, const void *y)
{
    const struct api_item *a = x, *b = y;
    return a->by != b->by ? (a->by < b->by) - (a->by > b->by) : str_cmp(a->name, b->name);
}

void api_list(struct api *a, struct api_item *items, size_t n, void (*write)(struct api *a, const struct api_item *i))
{
    struct str part = str_trim(api_param(a, "q"));
    size_t size = (size_t)api_number(a, "size", PAGE, 1, PAGE_MAX);
    size_t page = (size_t)api_number(a, "page", 0, 0, INT32_MAX), matched = 0;
    for (size_t i = 0; i < n; i++)
        if (has(items[i].name, part))
            items[matched++] = items[i];
    bool back = str_starts(api_param(a, "sort"), STR_LIT("-"));
    if (matched)
        qsort(items, matched, sizeof *items,
              !back                      ? compare
              : api_sorted_by(a, "name") ? compare_names_back
                                         : compare_most);
    jw_karray(&a->out, "items");
    for (size_t i = page * size; i < matched && i < (page + 1) * size; i++)
        write(a, &items[i]);
    jw_end_array(&a->out);
    jw_members(&a->out, JW("total", n), JW("matched", matched), JW("page", page), JW("size", size));
}

/* ---- addresses of brokers ---- */

int api_queues(struct api *a, struct str topic, struct rmq_queue **queues, size_t *n)
{
    struct rmq_brokers probed;
    api_choose_reader(a);
    (void)rmq_topic_brokers(a->client, topic, &probed, IGNORED);
    return rmq_queues(a->client, topic, TOPIC_PERM_READ, queues, n, &a->err);
}

const char *api_broker(struct api *a, struct str name, int64_t id)
{
    struct cluster_info info;
    if (rmq_cluster(a->client, &info, &a->err))
        return NULL;
    const struct broker_data *b = cluster_info_broker(&info, name);
    for (size_t i = 0; b && i < b->addr_count; i++)
        if (b->addrs[i].id == id)
            return arena_strz(&a->client->arena, b->addrs[i].addr);
    err_set(&a->err, ENOENT, "the cluster has no broker %.*s with the id %lld", STR_ARG(name), (long long)id);
    return NULL;
}
