#include "tier/retained_files.h"

#include "tier/piece_check.h"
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

static int read_footer(const struct fs *fs, int fd, struct part_footer *footer, bool *has_light)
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
    *has_light = e == 0 && st.size - size > part_light_at(footer);
    free(bytes);
    return e;
}

/* A part with a damaged footer serves nobody, with or without a bucket. One that cannot be read now may do so later. */
static int file_has_light(const struct fs *fs, const char *path, struct err *err)
{
    struct part_footer footer = {0};
    bool has_light = false;
    int fd = fs->open(fs, path, FS_READ), e = fd < 0 ? fd : read_footer(fs, fd, &footer, &has_light);
    if (fd >= 0)
        fs->close(fs, fd);
    part_footer_free(&footer);
    if (e && e != -EILSEQ)
        return err_sys(err, -e, "cannot read %s", path);
    return has_light;
}

int retained_files_have_light(const struct fs *fs, const char *store, struct err *err)
{
    struct retained_file *files;
    size_t n;
    int have = 0;
    if (retained_files_list(fs, store, &files, &n, err))
        return -1;
    for (size_t i = 0; have == 0 && i < n; i++)
        have = file_has_light(fs, files[i].path, err);
    free(files);
    return have;
}

int retained_file_read(const struct fs *fs, const struct retained_file *f, struct part_footer *footer,
                       uint8_t **records, struct err *err)
{
    bool has_light;
    *footer = (struct part_footer){0};
    int fd = fs->open(fs, f->path, FS_READ), e = fd < 0 ? fd : read_footer(fs, fd, footer, &has_light);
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
        for (uint32_t at = q->at, end = q->at + q->size; at < end && n >= 0 && (filter->count < 0 || n < filter->count);
             at += v.size) {
            if (end > footer.bytes || msg_decode(records + at, end - at, &v) != MSG_OK) {
                sink->damage(sink->arg, f->path, f->from, end - at);
                break;
            }
            if (v.m.physical_offset < filter->from || v.m.physical_offset >= filter->to)
                continue;
            int64_t more = store_dump_record(filter, &v, v.m.physical_offset,
                                             filter->count < 0 ? -1 : filter->count - n, sink, err);
            n = more < 0 ? -1 : n + more;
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

static void found_damage(struct parts_check *c)
{
    found(c, true, -1, "the file is damaged. Restore it, or delete it to give its messages up");
}

/* Reports bytes between intact records. */
static void explain_damage(struct parts_check *c, const uint8_t *bytes, size_t size)
{
    struct msg_view v;
    for (size_t at = 0; at < size; at += v.size) {
        if (msg_decode(bytes + at, size - at, &v) != MSG_OK) {
            found_damage(c);
            return;
        }
        found(c, true, v.m.physical_offset,
              msg_body_crc_ok(&v) ? "the header of this message is damaged" : "the body of this message is damaged");
    }
}

static void check_piece(struct parts_check *c, const struct piece_id *id, const uint8_t *bytes)
{
    size_t checked = 0;
    for (struct piece_cursor cursor = {id, bytes}; piece_next(&cursor); checked = cursor.end) {
        explain_damage(c, bytes + checked, cursor.at - checked);
        c->intact++;
    }
    explain_damage(c, bytes + checked, piece_size(id) - checked);
}

static void check_file(struct parts_check *c, const struct fs *fs, const struct retained_file *f)
{
    struct part_footer footer;
    struct err why;
    uint8_t *records = NULL;
    c->path = f->path;
    if (retained_file_read(fs, f, &footer, &records, &why)) {
        if (why.code == EILSEQ)
            found_damage(c);
        else
            found(c, !c->report->live || why.code != ENOENT, -1, why.text);
        return;
    }
    for (uint32_t k = 0; k < footer.n_queues; k++)
        for (uint32_t i = 0; i < footer.queues[k].n_marks; i++) {
            const struct piece_id id = {.footer = &footer, .row = &footer.queues[k], .number = i};
            check_piece(c, &id, records + piece_begin(&id));
        }
    part_footer_free(&footer);
    free(records);
}

int64_t retained_check(const struct fs *fs, const struct store_check_options *o, struct store_report *report,
                       struct err *err)
{
    struct parts_check c = {o, report};
    struct retained_file *footers, *parts = NULL;
    size_t n_footers, n_parts = 0;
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
    for (size_t i = 0; r == 0 && i < n_parts; i++)
        check_file(&c, fs, &parts[i]);
    free(footers);
    free(parts);
    return r ? -1 : c.intact;
}
