/*
 * Compares the names in the bucket with the catalogue and the log: regularly, and before anything is written or deleted
 * in the bucket, because another broker may have become master of the group, or may use the same name.
 *
 * Ownership of the messages: a master may change the bucket only if its log has the last record of each part there. A
 * replica continues only a log that it shares with its master, so two logs with a common record are the same in front
 * of it, too. Everything that a master merges, replaces or deletes is therefore a copy of its own log, or older.
 * A restored backup passes this test as well as its original: owner.c decides between them.
 *
 * No part of the log is deleted before such a comparison has found it in the bucket.
 */
#include "tier/tier_int.h"

#include "base/log.h"
#include "base/map.h"
#include "message/message.h"
#include "os/clock.h"
#include "os/mapping.h"
#include "store/replica.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { END_GUESS = 256 << 10 }; /* bytes read first from the end of a part: most footers are shorter */

struct stored_names {
    struct map there; /* parts in the bucket: name -> size */
    bool no_memory;
};

static void add_name(void *arg, struct str name, int64_t size)
{
    struct stored_names *n = arg;
    int64_t from, to;
    int32_t generation;
    while (memchr(name.ptr, '/', name.len))
        name = str_skip(name, 1);
    if (part_name_read(name, &from, &to, &generation) && size > PART_TAIL &&
        !map_put(&n->there, name, (void *)(uintptr_t)size, NULL))
        n->no_memory = true;
}

int tier_fetch_footer(struct tier *t, const char *part, int64_t size, struct buf *out, struct err *err)
{
    char name[FS_PATH_SIZE];
    int64_t want = size < END_GUESS ? size : END_GUESS;
    tier_name(t, TIER_PARTS, part, name);
    for (;;) {
        buf_clear(out);
        uint8_t *at = buf_extend(out, (size_t)want);
        if (at == NULL)
            return err_set(err, ENOMEM, "out of memory for the footer of %s", name);
        if (bucket_get(t->bucket, name, size - want, at, (size_t)want, err))
            return -1;
        tier_count(t, false, want, NULL);
        int64_t footer = part_tail_read(at + want - PART_TAIL);
        if (footer == 0 || footer + PART_TAIL > size)
            return err_set(err, EILSEQ, "%s is not a part of a commit log", name);
        if (footer + PART_TAIL <= want) {
            memmove(at, at + want - footer - PART_TAIL, (size_t)footer + PART_TAIL);
            out->len = (size_t)footer + PART_TAIL;
            return 0;
        }
        want = footer + PART_TAIL;
    }
}

/* ---- ownership of the parts ---- */

static int64_t end_of(struct str name)
{
    int64_t from, to;
    int32_t generation;
    return part_name_read(name, &from, &to, &generation) ? to : -1;
}

/* Returns 1 if the log has the last record of the part, and 0 if not; -1 with err if the part cannot be read. */
static int has_last_record(struct tier *t, const struct map_slot *name, struct err *err)
{
    struct buf bytes = {0};
    struct part_footer f;
    struct part_record last;
    struct store_range range;
    struct msg_view v;
    char part[PART_NAME];
    struct part *known = catalogue_get(t->catalogue, name->key);
    if (known) {
        last = known->footer.last;
        part_release(known);
    } else {
        snprintf(part, sizeof part, "%.*s", STR_ARG(name->key));
        int r = tier_fetch_footer(t, part, (int64_t)(uintptr_t)name->value, &bytes, err);
        if (r == 0)
            r = part_footer_read(&f, buf_str(&bytes), err);
        buf_free(&bytes);
        if (r)
            return -1;
        last = f.last;
        part_footer_free(&f);
    }
    /* The last record of retained messages may reach beyond the range of their part. */
    if (store_copy(t->store, last.at, UINT32_MAX, true, &range) != COPY_FOUND)
        return 0;
    uint32_t mark = mapping_mark();
    bool same = msg_decode(range.map, range.len, &v) == MSG_OK && v.m.store_time == last.time && v.body_crc == last.crc;
    store_range_release(&range);
    return mapping_intact(mark) ? same : err_set(err, EIO, "the disk cannot read the commit log");
}

static int refuse(const struct tier *t, struct str name, struct err *err)
{
    return err_set(
        err, EEXIST,
        "%s/" TIER_PARTS "/%.*s has messages of another broker, or of a newer copy of this directory. Give "
        "this broker another brokerName or another place for tiered storage. Only if the other one is gone for good, "
        "start this one with an empty directory to continue with its messages",
        t->prefix, STR_ARG(name));
}

/* Compares the parts with the log. *end: offset up to which both have the same messages; -1: none. The last part is
 * compared each time, because a slave knows parts that its log does not have yet; other parts are compared when they
 * are new. */
static int compare(struct tier *t, const struct map *there, bool is_master, int64_t *end, struct err *err)
{
    struct store_stats st;
    store_stats(t->store, &st);
    for (struct map_slot *s = NULL; (s = map_next(there, s));) {
        int64_t to = end_of(s->key);
        if (to > st.log_max && is_master)
            return refuse(t, s->key, err);
        if (to > *end && to <= st.log_max)
            *end = to;
    }
    for (struct map_slot *s = NULL; (s = map_next(there, s));) {
        int64_t to = end_of(s->key);
        if (to > st.log_max || (to < *end && catalogue_has(t->catalogue, s->key)))
            continue;
        if (to <= st.log_min) {
            /* The log begins behind the last part, so there is no record to compare. That is only right if tier_restore
             * made the log begin there, and then the catalogue has the part. */
            if (is_master && to == *end && to < st.log_min && !catalogue_has(t->catalogue, s->key))
                return refuse(t, s->key, err);
            continue;
        }
        int has = has_last_record(t, s, err);
        if (has == 0)
            return refuse(t, s->key, err);
        if (has < 0 && (err->code != EILSEQ || to == *end)) /* older damaged parts are skipped */
            return -1;
    }
    return 0;
}

/* ---- updating the catalogue ---- */

/* What a comparison has found wrong with parts that have messages. */
struct lacks {
    struct err why;     /* code 0: nothing */
    bool unknown;       /* the footer of a part is damaged, so it is not known which messages it has */
    int64_t save_again; /* log offset of the first missing part whose messages the log still has; -1: none */
};

static int take_in(struct tier *t, struct str name, int64_t size, struct lacks *l, struct err *err)
{
    struct buf footer = {0};
    char part[PART_NAME];
    snprintf(part, sizeof part, "%.*s", STR_ARG(name));
    int r = tier_fetch_footer(t, part, size, &footer, err);
    if (r == 0)
        r = catalogue_add(t->catalogue, name, buf_str(&footer), err) < 0 ? -1 : 0;
    buf_free(&footer);
    if (r == 0 || (err->code != EILSEQ && err->code != ENOENT))
        return r;
    l->unknown = true;
    if (err->code == EILSEQ) /* otherwise it was replaced meanwhile, and the next comparison finds its successor */
        err_set(&l->why, EILSEQ,
                "the part %s/" TIER_PARTS "/%s is damaged. Restore it, or delete it to give its messages up", t->prefix,
                part);
    return 0;
}

/* Deals with a known part that the list lacks. It is forgotten only if none of its messages is wanted any more. */
static int check_missing(struct tier *t, const struct part *p, struct lacks *l, struct err *err)
{
    char name[FS_PATH_SIZE];
    uint8_t byte;
    if (catalogue_live_bytes(t->catalogue, p) == 0) {
        catalogue_drop(t->catalogue, str_from(p->name));
        return 0;
    }
    tier_name(t, TIER_PARTS, p->name, name);
    if (bucket_get(t->bucket, name, 0, &byte, 1, err) == 0)
        return err_set(err, EPROTO, "the list of objects is incomplete: it lacks %s", name);
    if (err->code != ENOENT)
        return -1;
    if (t->store && p->from >= store_log_begin(t->store))
        l->save_again = p->from;
    else
        err_set(&l->why, ENOENT,
                "the part %s is missing, and consumers of its messages wait. Restore it, or stop the broker and remove "
                "%s/%s to give them up",
                name, t->dir, p->name);
    return 0;
}

static int check_all_listed(struct tier *t, const struct map *there, struct lacks *l, struct err *err)
{
    struct part *p;
    int r = 0;
    for (size_t i = 0; r == 0 && (p = catalogue_newest(t->catalogue, i)) != NULL;) {
        if (map_get(there, str_from(p->name)) == NULL)
            r = check_missing(t, p, l, err);
        else if (p->light_is_unknown) /* it is back: the next comparison adds it with its light index */
            catalogue_drop(t->catalogue, str_from(p->name));
        l->unknown |= p->light_is_unknown;
        i += catalogue_has(t->catalogue, str_from(p->name));
        part_release(p);
    }
    return r;
}

int tier_remove_part(struct tier *t, struct str name, struct err *err)
{
    char part[PART_NAME], path[FS_PATH_SIZE];
    snprintf(part, sizeof part, "%.*s", STR_ARG(name));
    tier_name(t, TIER_PARTS, part, path);
    if (t->retained) /* a footer that came back without its part would make consumers wait */
        (void)t->fs->sync_dir(t->fs, t->dir);
    return bucket_remove(t->bucket, path, err);
}

/* Removes a part that another one replaces, after the footer of that one was read back from the bucket. checked: name of
 * the part that was read back last. */
static int remove_replaced(struct tier *t, const struct map *there, struct str name, char checked[PART_NAME],
                           struct err *err)
{
    struct buf footer = {0};
    char read_back[PART_NAME];
    struct part *by = catalogue_find_log(t->catalogue, end_of(name) - 1);
    int64_t size = by ? (int64_t)(uintptr_t)map_get(there, str_from(by->name)) : 0;
    int r = 0;
    if (size && strcmp(by->name, checked) != 0 && (r = tier_fetch_footer(t, by->name, size, &footer, err)) == 0) {
        part_name_write(read_back, by->from, by->to, by->generation, buf_str(&footer));
        if (strcmp(read_back, by->name) == 0)
            memcpy(checked, read_back, PART_NAME);
    }
    bool is_safe = by && strcmp(by->name, checked) == 0;
    if (by)
        part_release(by);
    buf_free(&footer);
    return is_safe ? tier_remove_part(t, name, err) : r && err->code != EILSEQ ? -1 : 0;
}

/* Makes the catalogue match the names in the bucket. `sorted` has the same names as `there`. */
static int take_over(struct tier *t, const struct map *there, const struct map_slot *sorted, bool may_remove,
                     struct lacks *l, struct err *err)
{
    struct buf unknown = {0};
    char checked[PART_NAME] = "";
    int r = 0;
    /* Among parts that begin at the same log offset, the longest is added first, so that the parts it replaces are not
     * read. */
    for (size_t i = there->count; r == 0 && i > 0; i--) {
        struct str name = sorted[i - 1].key;
        if (catalogue_has(t->catalogue, name))
            continue;
        buf_printf(&unknown, "%.*s\n", STR_ARG(name));
        if (!catalogue_replaces(t->catalogue, name))
            r = take_in(t, name, (int64_t)(uintptr_t)sorted[i - 1].value, l, err);
    }
    if (r == 0)
        r = check_all_listed(t, there, l, err);
    struct str rest = buf_str(&unknown), name;
    while (r == 0 && may_remove && str_split(&rest, '\n', &name))
        if (!catalogue_has(t->catalogue, name) && catalogue_replaces(t->catalogue, name))
            r = remove_replaced(t, there, name, checked, err);
    buf_free(&unknown);
    return r;
}

/* Sets the offset up to which the log is saved, unless the broker became master since the comparison began: its log
 * then has to be compared as that of a master. */
static void note_safe_end(struct tier *t, int promotions, int64_t end)
{
    pthread_mutex_lock(&t->lock);
    if (t->promotions == promotions)
        t->safe_end = end;
    pthread_mutex_unlock(&t->lock);
}

static void note_lacks(struct tier *t, const struct lacks *l)
{
    if (l->why.code)
        LOG_LIMITED(LOG_ERROR, "tier", "%s", l->why.text);
    t->save_again = l->save_again;
    if (!l->unknown || l->why.code)
        tier_set_knows_all(t, !l->unknown);
    pthread_mutex_lock(&t->lock);
    t->lacks_since = l->why.code == 0 ? 0 : t->lacks_since ? t->lacks_since : clock_wall_ms();
    t->lacks = l->why;
    pthread_mutex_unlock(&t->lock);
}

int tier_look(struct tier *t, struct err *err)
{
    struct lacks l = {.save_again = -1};
    struct stored_names n = {0};
    struct err refusal;
    char folder[FS_PATH_SIZE];
    int64_t end = -1;
    pthread_mutex_lock(&t->lock);
    int promotions = t->promotions;
    pthread_mutex_unlock(&t->lock);
    bool is_master = t->host.is_master(t->host.arg);
    (void)fs_path(folder, "%s/" TIER_PARTS, t->prefix);
    int r = bucket_list(t->bucket, folder, add_name, &n, err);
    struct map_slot *sorted = r ? NULL : map_sorted(&n.there);
    if (r == 0 && (n.no_memory || (sorted == NULL && n.there.count)))
        r = err_set(err, ENOMEM, "out of memory for the names of %zu parts", n.there.count);
    /* A folder without parts may just lack its file system, which is not mounted. */
    if (r == 0 && n.there.count == 0 && catalogue_count(t->catalogue) && t->retained == NULL)
        r = err_set(err, ENOENT,
                    "%s is empty, but had messages; mount it, or remove the folder %s to start from scratch", t->prefix,
                    t->dir);
    bool compares = t->store && t->retained == NULL;
    if (r == 0 && compares && (r = compare(t, &n.there, is_master, &end, err)) && err->code == EEXIST) {
        note_safe_end(t, promotions, -1);
        tier_name_owner(t, err);
    }
    bool only_reads = r == 0 && compares && tier_check_owner(t, is_master, &refusal);
    if (only_reads) /* the owner may delete parts at any time */
        end = -1;
    if (r == 0)
        r = take_over(t, &n.there, sorted, t->retained || (t->store && is_master && !only_reads), &l, err);
    if (r == 0) {
        note_safe_end(t, promotions, l.save_again >= 0 && l.save_again < end ? l.save_again : end);
        note_lacks(t, &l);
        t->looked_ms = clock_mono_ms();
    }
    if (only_reads && is_master) {
        t->looked_ms = 0; /* no step may get past this comparison */
        *err = refusal;
        r = -1;
    }
    free(sorted);
    map_free(&n.there, NULL);
    return r;
}
