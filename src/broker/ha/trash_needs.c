#include "broker/ha/trash_needs.h"

#include "base/map_value.h"
#include "store/deletion.h"
#include "store/undelete.h"
#include <errno.h>
#include <stdlib.h>

struct trash_need {
    struct trash_need *next;
    struct trash_item item;
    int64_t kept_ms;
    struct buf groups; /* a line for each */
    bool is_gone;
};

void trash_needs_init(struct trash_needs *n)
{
    *n = (struct trash_needs){0};
    pthread_mutex_init(&n->walking, NULL);
    pthread_mutex_init(&n->lock, NULL);
}

static void free_need(struct trash_need *need)
{
    buf_free(&need->groups);
    free(need);
}

void trash_needs_free(struct trash_needs *n)
{
    for (struct trash_need *need; (need = n->all); free_need(need))
        n->all = need->next;
    map_free(&n->groups, free);
    pthread_mutex_destroy(&n->walking);
    pthread_mutex_destroy(&n->lock);
}

static bool add_groups(struct map *groups, const struct trash_need *need)
{
    for (struct str rest = buf_str(&need->groups), group; str_split(&rest, '\n', &group) && group.len;) {
        int64_t *ms = map_value(groups, group, sizeof *ms);
        if (ms == NULL)
            return false;
        *ms = need->kept_ms > *ms ? need->kept_ms : *ms;
    }
    return true;
}

bool trash_needs_add(struct trash_needs *n, const struct trash_item *item, int64_t kept_ms, const struct json *groups)
{
    struct trash_need *need = malloc(sizeof *need);
    if (need == NULL)
        return false;
    *need = (struct trash_need){.item = *item, .kept_ms = kept_ms};
    JSON_EACH(group, groups)
        buf_printf(&need->groups, "%.*s\n", STR_ARG(json_text(group->key)));
    pthread_mutex_lock(&n->lock);
    bool added = buf_ok(&need->groups) && add_groups(&n->groups, need);
    if (added) {
        need->next = n->all;
        n->all = need;
    }
    pthread_mutex_unlock(&n->lock);
    if (!added)
        free_need(need);
    return added;
}

int64_t trash_needs_of_group(struct trash_needs *n, struct str group)
{
    pthread_mutex_lock(&n->lock);
    const int64_t *found = map_get(&n->groups, group);
    int64_t ms = found ? *found : 0;
    pthread_mutex_unlock(&n->lock);
    return ms;
}

/* Without memory the groups keep their old times, which are not shorter. */
static void drop_gone(struct trash_needs *n)
{
    struct map groups = {0};
    bool complete = true;
    pthread_mutex_lock(&n->lock);
    for (struct trash_need **at = &n->all, *need; (need = *at);) {
        if (need->is_gone) {
            *at = need->next;
            free_need(need);
        } else {
            complete &= add_groups(&groups, need);
            at = &need->next;
        }
    }
    map_free(complete ? &n->groups : &groups, free);
    if (complete)
        n->groups = groups;
    pthread_mutex_unlock(&n->lock);
}

void trash_needs_each(struct trash_needs *n, struct store *s,
                      void (*fn)(void *arg, struct str topic, int64_t from, int64_t to), void *arg)
{
    const struct trash t = store_trash(s);
    bool any_gone = false;
    pthread_mutex_lock(&n->walking);
    pthread_mutex_lock(&n->lock);
    struct trash_need *first = n->all; /* other threads only add in front of it */
    pthread_mutex_unlock(&n->lock);
    for (struct trash_need *need = first; need; need = need->next) {
        const struct trash_label *l = &need->item.label;
        char path[FS_PATH_SIZE];
        struct fs_stat st;
        need->is_gone = trash_path(&t, need->item.id, "", path) == 0 && t.fs->stat(t.fs, path, &st) == -ENOENT;
        any_gone |= need->is_gone;
        if (!need->is_gone)
            fn(arg, str_from(l->topic), store_deleted_before(s, str_from(l->topic), l->log_offset), l->log_offset);
    }
    if (any_gone)
        drop_gone(n);
    pthread_mutex_unlock(&n->walking);
}
