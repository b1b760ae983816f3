#include "broker/ha/trash_copies.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "broker/broker_int.h"
#include "broker/ha/trash_needs.h"
#include "broker/ha/undeletes.h"
#include "store/undelete.h"

#define LINE_START "trash "
#define ID_START   "topic-" /* the name of a part begins with a digit */

enum { TEXT_MAX = 256 << 20 };

static void each_need(struct broker *b, retained_deleted_fn *fn, void *arg)
{
    struct trash_needs *needs = undeletes_needs(b->undeletes);
    if (needs)
        trash_needs_each(needs, b->store, fn, arg);
}

static void id_of(const struct trash *t, const struct store_deletion *d, char id[TRASH_ID_SIZE])
{
    const struct trash_label label = trash_label(t, TRASH_TOPIC, d->name, d->offset);
    trash_id(&label, id);
}

static void add_to_sum(void *sum, struct str topic, int64_t from, int64_t to)
{
    *(int64_t *)sum += 1 + to % INT32_MAX;
}

int64_t trash_copies_digest(struct broker *b)
{
    int64_t sum = retained_digest(b->retained);
    each_need(b, add_to_sum, &sum);
    return sum;
}

/* ---- sending ---- */

struct item_list {
    struct store *store;
    struct buf *out;
};

/* Only items that need nothing but TOPIC_FILE: a restore takes one with a configuration for complete. And only the last
 * deletion of a name: a replica that knew just an earlier one would apply the revocation of the last one to it. */
static void list_item(void *arg, struct str topic, int64_t from, int64_t to)
{
    const struct item_list *l = arg;
    const struct trash t = store_trash(l->store);
    struct store_deletion d = {.name = topic, .offset = to};
    char id[TRASH_ID_SIZE], path[FS_PATH_SIZE];
    struct fs_stat st;
    int64_t known_to;
    if (store_deleted_at(l->store, topic) != to || !store_find_deletion(l->store, &d, &known_to) ||
        d.kind != DELETION_TOPIC)
        return;
    id_of(&t, &d, id);
    if (trash_path(&t, id, TRASH_COMPACTION_LOG, path) || fs_exists(t.fs, path))
        return;
    if (trash_path(&t, id, TOPIC_FILE, path) || t.fs->stat(t.fs, path, &st) || st.size == 0)
        return;
    buf_printf(l->out, LINE_START "%" PRId64 " %" PRId64 " %" PRId64 " %" PRId64 " %.*s\n", d.offset, d.time, known_to,
               st.size, STR_ARG(topic));
}

static int export_item(struct broker *b, struct str name, int64_t at, size_t max, struct buf *out, struct err *err)
{
    const struct trash t = store_trash(b->store);
    char id[FS_PATH_SIZE], path[FS_PATH_SIZE], *text = NULL;
    size_t n = 0;
    int r = fs_path(id, "%.*s", STR_ARG(name));
    if (r == 0)
        r = strchr(id, '/') ? -ENOENT : trash_path(&t, id, TOPIC_FILE, path);
    if (r == 0)
        r = fs_load(t.fs, path, TEXT_MAX, &text, &n);
    if (r == 0 && (at < 0 || (uint64_t)at >= n))
        r = -ENOENT;
    if (r == 0)
        buf_add(out, text + at, n - (size_t)at < max ? n - (size_t)at : max);
    free(text);
    if (r == 0 && !buf_ok(out))
        r = -ENOMEM;
    return r ? err_sys(err, -r, "cannot read that item of the trash in %s", t.root) : 0;
}

int trash_copies_export(struct broker *b, struct str name, int64_t at, size_t max, struct buf *out, struct err *err)
{
    if (str_starts(name, STR_LIT(ID_START)))
        return export_item(b, name, at, max, out, err);
    if (retained_export(b->retained, name, at, max, out, err))
        return -1;
    if (str_is_null(name))
        each_need(b, list_item, &(struct item_list){b->store, out});
    return buf_ok(out) ? 0 : err_set(err, ENOMEM, "out of memory for the list of the trash");
}

/* ---- fetching ---- */

struct listed_item {
    struct store_deletion deletion;
    int64_t known_to, size;
};

static bool read_line(struct str line, struct listed_item *out)
{
    int64_t *const numbers[] = {&out->deletion.offset, &out->deletion.time, &out->known_to, &out->size};
    struct str word;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
        if (!str_split(&line, ' ', &word) || !str_to_i64(word, numbers[i]) || *numbers[i] < 0)
            return false;
    out->deletion.kind = DELETION_TOPIC;
    out->deletion.name = line;
    return line.len && out->size > 0 && out->size <= TEXT_MAX;
}

static int fetch_item(struct broker *b, const struct listed_item *item, retained_read_fn *read, void *arg,
                      struct err *err)
{
    const struct trash t = store_trash(b->store);
    const size_t size = (size_t)item->size;
    char id[TRASH_ID_SIZE], *text = malloc(size);
    if (text == NULL)
        return err_set(err, ENOMEM, "out of memory for an item of the trash");
    id_of(&t, &item->deletion, id);
    int r = read(arg, str_from(id), 0, text, size, err);
    if (r == 0)
        r = undeletes_adopt_item(b, &item->deletion, item->known_to, str_make(text, size), err);
    free(text);
    return r;
}

/* The parts come first, so that a replica that lists an item can restore its messages. */
int trash_copies_fetch(struct broker *b, struct str list, retained_read_fn *read, void *arg, struct err *err)
{
    int parts = retained_fetch(b->retained, list, read, arg, err);
    for (struct str line; parts >= 0 && str_split(&list, '\n', &line);) {
        struct listed_item item;
        if (!str_starts(line, STR_LIT(LINE_START)))
            continue;
        if (!read_line(str_skip(line, strlen(LINE_START)), &item))
            return err_set(err, EPROTO, "its list of the trash cannot be read");
        /* The replica must not count as complete before it has the item. */
        if (item.deletion.offset >= store_log_end(b->store))
            return err_set(err, EAGAIN, "this log has not reached the deletion of topic %.*s yet",
                           STR_ARG(item.deletion.name));
        if (undeletes_lack_item(b, &item.deletion, item.known_to) && fetch_item(b, &item, read, arg, err))
            return -1;
    }
    return parts;
}
