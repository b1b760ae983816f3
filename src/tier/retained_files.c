#include "tier/retained_files.h"

#include "tier/retained.h"
#include "tier/tier_int.h"

#include <errno.h>
#include <stdlib.h>

/* folder: that of the parts, or that of the copies of their footers, which have the same names. */
static int list(const struct fs *fs, const char *store, const char *folder, struct retained_file **files, size_t *n,
                struct err *err)
{
    char dir[FS_PATH_SIZE], **names = NULL;
    size_t count = 0;
    int e = fs_path(dir, "%s/%s", store, folder);
    *files = NULL;
    *n = 0;
    if (e || (e = fs_list_sorted(fs, dir, false, &names, &count)))
        return e == -ENOENT ? 0 : err_sys(err, -e, "cannot read the folder %s/%s", store, folder);
    struct retained_file *all = calloc(count + 1, sizeof *all), f;
    e = all ? 0 : -ENOMEM;
    for (size_t i = 0; e == 0 && i < count; i++) {
        if (!part_name_read(str_from(names[i]), &f.from, &f.to, &f.generation) ||
            (e = fs_path(f.path, "%s/%s", dir, names[i])))
            continue;
        if (*n == 0 || all[*n - 1].from != f.from)
            all[(*n)++] = f;
        else if (all[*n - 1].generation < f.generation)
            all[*n - 1] = f;
    }
    fs_names_free(names, count);
    if (e) {
        free(all);
        *n = 0;
        return err_sys(err, -e, "cannot read the folder %s", dir);
    }
    *files = all;
    return 0;
}

int retained_files_list(const struct fs *fs, const char *store, struct retained_file **files, size_t *n,
                        struct err *err)
{
    return list(fs, store, RETAINED_FOLDER "/" TIER_PARTS, files, n, err);
}

/* These return 0 or a negative errno value. */
static int read_range(const struct fs *fs, int fd, int64_t at, size_t n, uint8_t **out)
{
    *out = malloc(n + 1);
    int e = *out ? fs_read_all(fs, fd, *out, n, at) : -ENOMEM;
    if (e) {
        free(*out);
        *out = NULL;
    }
    return e;
}

static int read_footer(const struct fs *fs, int fd, struct part_footer *footer)
{
    uint8_t tail[PART_TAIL], *bytes;
    struct fs_stat st;
    struct err why;
    int e = fs->fstat(fs, fd, &st);
    if (e || (e = st.size < PART_TAIL ? -EILSEQ : fs_read_all(fs, fd, tail, PART_TAIL, st.size - PART_TAIL)))
        return e;
    int64_t size = (int64_t)part_tail_read(tail) + PART_TAIL;
    if ((e = size > st.size ? -EILSEQ : read_range(fs, fd, st.size - size, (size_t)size, &bytes)))
        return e;
    e = part_footer_read(footer, str_make(bytes, (size_t)size), &why) || footer->bytes > st.size - size ? -EILSEQ : 0;
    free(bytes);
    return e;
}

int retained_file_read(const struct fs *fs, const struct retained_file *f, struct part_footer *footer,
                       uint8_t **records, struct err *err)
{
    *footer = (struct part_footer){0};
    int fd = fs->open(fs, f->path, FS_READ), e = fd < 0 ? fd : read_footer(fs, fd, footer);
    if (e == 0 && records)
        e = read_range(fs, fd, 0, footer->bytes, records);
    if (fd >= 0)
        fs->close(fs, fd);
    if (e)
        part_footer_free(footer);
    if (e == -EILSEQ)
        return err_set(err, EILSEQ, "%s is damaged. Restore it, or delete it to give its messages up", f->path);
    return e ? err_sys(err, -e, "cannot read %s", f->path) : 0;
}

/* ---- dumping ---- */

/* Returns the number of messages that it has passed on, or -1 with err. */
static int64_t dump_file(const struct fs *fs, const struct retained_file *f, const struct store_dump_filter *filter,
                         const struct store_dump_sink *sink, struct err *err)
{
    struct part_footer footer;
    struct msg_view v;
    uint8_t *records = NULL;
    int64_t n = 0;
    if (retained_file_read(fs, f, &footer, &records, err)) {
        if (err->code == EILSEQ)
            sink->damage(sink->arg, f->path, f->from, f->to - f->from);
        return err->code == EILSEQ ? 0 : -1;
    }
    for (const struct part_queue *q = footer.queues; q && q < footer.queues + footer.n_queues; q++) {
        if (filter->topic && !str_eqz(q->topic, filter->topic))
            continue;
        for (uint32_t at = q->at, end = q->at + q->size; at < end && n != filter->count; at += v.size) {
            if (end > footer.bytes || msg_decode(records + at, end - at, &v) != MSG_OK) {
                sink->damage(sink->arg, f->path, f->from, end - at);
                break;
            }
            if (v.m.physical_offset >= filter->from && v.m.physical_offset < filter->to &&
                store_dump_matches(filter, &v)) {
                sink->message(sink->arg, &v, v.m.physical_offset);
                n++;
            }
        }
    }
    part_footer_free(&footer);
    free(records);
    return n;
}

int64_t retained_dump(const struct fs *fs, const char *store, int64_t log_min, const struct store_dump_filter *filter,
                      const struct store_dump_sink *sink, struct err *err)
{
    struct store_dump_filter rest = *filter;
    struct retained_file *files;
    size_t count;
    int64_t n = retained_files_list(fs, store, &files, &count, err);
    for (size_t i = 0; n >= 0 && i < count && rest.count != 0; i++) {
        if (files[i].to > log_min || files[i].to <= filter->from || files[i].from >= filter->to)
            continue;
        int64_t more = dump_file(fs, &files[i], &rest, sink, err);
        n = more < 0 ? -1 : n + more;
        rest.count = filter->count < 0 ? -1 : filter->count - n;
    }
    free(files);
    return n;
}

/* ---- checking ---- */

struct parts_check {
    const struct store_check_options *o;
    struct store_report *report;
    const char *path;
    int64_t intact;
};

static void found(struct parts_check *c, bool is_problem, int64_t offset, const char *text)
{
    (*(is_problem ? &c->report->problems : &c->report->notes))++;
    c->o->finding(c->o->arg, &(struct store_finding){is_problem, "retained messages", c->path, offset, text});
}

static void check_message(void *arg, const struct msg_view *v, int64_t offset)
{
    struct parts_check *c = arg;
    if (msg_crc_ok(v))
        c->intact++;
    else
        found(c, true, offset, "the body of this message is damaged");
}

static void note_damage(void *arg, const char *file, int64_t offset, int64_t bytes)
{
    found(arg, true, -1, "the file is damaged. Restore it, or delete it to give its messages up");
}

int64_t retained_check(const struct fs *fs, const struct store_check_options *o, struct store_report *report,
                       struct err *err)
{
    const struct store_dump_filter all = {
        .queue_id = -1, .to = INT64_MAX, .since = INT64_MIN, .until = INT64_MAX, .count = -1};
    struct parts_check c = {o, report};
    struct retained_file *footers, *parts = NULL;
    size_t n_footers, n_parts = 0;
    struct err why;
    int r = list(fs, o->dir, RETAINED_FOLDER, &footers, &n_footers, err) ||
            retained_files_list(fs, o->dir, &parts, &n_parts, err);
    /* A running broker deletes and replaces parts meanwhile. */
    for (size_t i = 0, at = 0; r == 0 && i < n_footers; i++) {
        while (at < n_parts && parts[at].from < footers[i].from)
            at++;
        c.path = footers[i].path;
        if (at == n_parts || parts[at].from != footers[i].from)
            found(&c, !report->live, -1, "the file of this name in the folder " TIER_PARTS " is missing");
    }
    for (size_t i = 0; r == 0 && i < n_parts; i++) {
        c.path = parts[i].path;
        if (dump_file(fs, &parts[i], &all, &(struct store_dump_sink){&c, check_message, note_damage}, &why) < 0)
            found(&c, !report->live || why.code != ENOENT, -1, why.text);
    }
    free(footers);
    free(parts);
    return r ? -1 : c.intact;
}
