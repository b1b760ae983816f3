/*
 * Format of epochFileCheckpoint, text: the number of lines after the second one; the CRC-32 of these lines without its
 * highest bit (0: not checked); lines EPOCH-START.
 */
#include "broker/ha/epochs.h"

#include "base/array.h"
#include "base/buf.h"
#include "base/codec/crc.h"
#include "base/log.h"
#include "broker/saved/saved_file.h"
#include "os/fs.h"
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { FILE_MAX = 64 * 1024 * 1024 };

struct epochs {
    char *path;
    pthread_mutex_t lock;
    struct epoch *list; /* sorted, oldest first */
    size_t count, cap;
    bool unsaved;           /* the file lacks a change, because saving failed */
    _Atomic int32_t newest; /* number of the last epoch when the last change ended */
};

/* ---- the file ---- */

static bool push(struct epochs *e, struct epoch next)
{
    if (!ARRAY_ROOM(e->list, &e->cap, e->count + 1))
        return false;
    e->list[e->count++] = next;
    return true;
}

static uint32_t checksum(struct str lines)
{
    return crc32_message(lines.ptr, lines.len) & INT32_MAX;
}

/* Returns 0, -EILSEQ if the text is damaged, or -ENOMEM. */
static int read_lines(struct epochs *e, struct str text)
{
    struct str line;
    int64_t count, crc, number, start;
    if (!str_split(&text, '\n', &line) || !str_to_i64(str_trim(line), &count) || !str_split(&text, '\n', &line) ||
        !str_to_i64(str_trim(line), &crc) || (crc && (uint32_t)crc != checksum(text)))
        return -EILSEQ;
    while (str_split(&text, '\n', &line)) {
        struct str first;
        if (str_blank(line))
            continue;
        if (!str_split(&line, '-', &first) || !str_to_i64(str_trim(first), &number) ||
            !str_to_i64(str_trim(line), &start))
            return -EILSEQ;
        if (!push(e, (struct epoch){(int32_t)number, start}))
            return -ENOMEM;
    }
    return (int64_t)e->count == count ? 0 : -EILSEQ;
}

/* Returns 0, -ENOENT if the file is absent or empty (as Java's broker creates it), -EILSEQ if it is damaged, or why it
 * cannot be read. */
static int read_file(struct epochs *e, const char *suffix)
{
    char path[FS_PATH_SIZE], *text = NULL;
    size_t len = 0;
    e->count = 0;
    int r = fs_path(path, "%s%s", e->path, suffix);
    if (r == 0)
        r = fs_load(fs_real(), path, FILE_MAX, &text, &len);
    if (r == 0)
        r = len ? read_lines(e, str_make(text, len)) : -ENOENT;
    free(text);
    return r;
}

/* Without its epochs a broker would tell the other replicas that their logs have nothing in common with its own. */
static int load_epochs(struct epochs *e, struct err *err)
{
    int file = read_file(e, ""), r = file == -ENOENT || file == -EILSEQ ? read_file(e, ".bak") : file;
    if (r == 0 && file == -EILSEQ)
        LOG(LOG_WARN, "ha", "the epoch file %s is damaged; using the previous state, %s.bak", e->path, e->path);
    if (r == 0 || (r == -ENOENT && file == -ENOENT))
        return 0;
    if (r == -ENOENT || r == -EILSEQ)
        return err_set(err, EILSEQ,
                       "the epoch file %s is damaged, and so is its .bak if there is one: copy the file from a replica "
                       "that was in sync, or start with an empty data directory to copy everything from the master",
                       e->path);
    return err_sys(err, -r, "cannot read the epoch file %s", e->path);
}

static void note_newest(struct epochs *e)
{
    e->newest = e->count ? e->list[e->count - 1].number : 0;
}

struct epochs *epochs_open(const char *path, struct err *err)
{
    struct epochs *e = calloc(1, sizeof *e);
    if (e == NULL || (e->path = strdup(path)) == NULL) {
        err_set(err, ENOMEM, "out of memory for the epochs of %s", path);
        free(e);
        return NULL;
    }
    pthread_mutex_init(&e->lock, NULL);
    if (load_epochs(e, err)) {
        epochs_free(e);
        return NULL;
    }
    note_newest(e);
    return e;
}

void epochs_free(struct epochs *e)
{
    if (e == NULL)
        return;
    pthread_mutex_destroy(&e->lock);
    free(e->list);
    free(e->path);
    free(e);
}

/* Writes the epochs to their file. Call with the lock held. */
static int save_epochs(struct epochs *e, struct err *err)
{
    struct buf lines = {0}, text = {0};
    for (size_t i = 0; i < e->count; i++)
        buf_printf(&lines, "%" PRId32 "-%" PRId64 "\n", e->list[i].number, e->list[i].start);
    buf_printf(&text, "%zu\n%" PRIu32 "\n", e->count, checksum(buf_str(&lines)));
    buf_add_str(&text, buf_str(&lines));
    text.failed |= lines.failed;
    int r = saved_file_save(e->path, &text, err);
    e->unsaved = r != 0;
    buf_free(&lines);
    buf_free(&text);
    return r;
}

/* ---- changes ---- */

int epochs_add(struct epochs *e, struct epoch next, struct err *err)
{
    int r = 0;
    pthread_mutex_lock(&e->lock);
    /* An epoch in which no message was stored is replaced by the next one. */
    while (e->count && e->list[e->count - 1].number < next.number && e->list[e->count - 1].start >= next.start)
        e->count--;
    if (e->count == 0 || e->list[e->count - 1].number < next.number)
        r = push(e, next) ? save_epochs(e, err) : err_set(err, ENOMEM, "out of memory for the epochs in %s", e->path);
    else if (e->unsaved)
        r = save_epochs(e, err);
    note_newest(e);
    pthread_mutex_unlock(&e->lock);
    return r;
}

int epochs_cut(struct epochs *e, int64_t offset, struct err *err)
{
    pthread_mutex_lock(&e->lock);
    size_t before = e->count;
    while (e->count && e->list[e->count - 1].start >= offset)
        e->count--;
    int r = e->count == before && !e->unsaved ? 0 : save_epochs(e, err);
    note_newest(e);
    pthread_mutex_unlock(&e->lock);
    return r;
}

/* ---- questions ---- */

size_t epochs_copy(struct epochs *e, struct epoch *out, size_t max)
{
    pthread_mutex_lock(&e->lock);
    size_t n = e->count < max ? e->count : max;
    if (n)
        memcpy(out, e->list + e->count - n, n * sizeof *out);
    pthread_mutex_unlock(&e->lock);
    return n;
}

struct epoch epochs_last(struct epochs *e)
{
    struct epoch last = {0};
    epochs_copy(e, &last, 1);
    return last;
}

int32_t epochs_newest(const struct epochs *e)
{
    return e->newest;
}

struct epoch epochs_at(struct epochs *e, int64_t offset, int64_t *end)
{
    struct epoch found = {0};
    *end = INT64_MAX;
    pthread_mutex_lock(&e->lock);
    for (size_t i = 0; i < e->count && e->list[i].start <= offset; i++) {
        found = e->list[i];
        *end = i + 1 < e->count ? e->list[i + 1].start : INT64_MAX;
    }
    pthread_mutex_unlock(&e->lock);
    return found;
}

static const struct epoch *same(const struct epoch *mine, const struct epoch *theirs, size_t n, int64_t *their_end)
{
    for (size_t i = n; i-- > 0; *their_end = theirs[i].start)
        if (theirs[i].number == mine->number && theirs[i].start == mine->start)
            return &theirs[i];
    return NULL;
}

int64_t epochs_common_end(struct epochs *e, int64_t begin, int64_t end, const struct epoch *theirs, size_t n,
                          int64_t their_end)
{
    int64_t common = -1;
    pthread_mutex_lock(&e->lock);
    /* A new replica begins where its master's log does. It has no epoch until it has stored a message. */
    if (e->count == 0 && begin == end && end <= their_end)
        common = end;
    for (size_t i = e->count; i-- > 0 && common < 0;) {
        int64_t other = their_end;
        if (same(&e->list[i], theirs, n, &other))
            common = end < other ? end : other;
        /* A replica notes an epoch when it receives its messages, which it may then fail to store. */
        end = e->list[i].start < end ? e->list[i].start : end;
    }
    /* The logs have no common epoch, but the other log is newer and begins at offset 0, so all its epochs are known:
     * none of its masters has ever copied a part of this broker's log. */
    if (common < 0 && e->count && n && theirs[0].start == 0 && theirs[n - 1].number > e->list[e->count - 1].number)
        common = 0;
    pthread_mutex_unlock(&e->lock);
    return common;
}
