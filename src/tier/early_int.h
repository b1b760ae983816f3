/* Shared by the files of early copies. */
#ifndef CROCKET_TIER_EARLY_INT_H
#define CROCKET_TIER_EARLY_INT_H

#include "os/fs.h"
#include "store/queue/bounds.h"
#include "store/read/early.h"
#include "tier/early.h"
#include "tier/part.h"
#include "tier/read_marks.h"

#include <inttypes.h>

enum { EARLY_PIECES = 256 }; /* most pieces in memory; each has a descriptor */

/* A file with the copies of one range of the log. */
struct early_part {
    struct part_footer footer;
    /* One for each piece, in the order of the footer's marks. A record's own CRC may cover only its body. */
    uint32_t *crcs;
    int64_t size;
    atomic_bool is_doubted; /* a read has failed, so it is not used any more, and the next step deletes it */
};

/* A piece of a part in memory, whose records have been compared with their entries. */
struct early_piece {
    const struct cq *q;  /* NULL: the slot is free */
    int64_t part;        /* log offset at which its part begins */
    int64_t first, next; /* queue offsets */
    uint32_t *at;        /* position of each record in the segment */
    struct log_segment *segment;
    int64_t used_ms;
};

struct early {
    struct store_early hook;
    struct store *store;
    const struct fs *fs;
    struct tier_host host;
    char *root;
    int64_t file_size; /* of the log */
    int64_t memory;

    /* Held while parts are added or removed, and taken first. It guards the members below, and suffices to read `parts`. */
    pthread_mutex_t changing;
    bool is_closed;
    size_t rows;         /* in all footers */
    int64_t next;        /* log offset of the next range to copy */
    int64_t due;         /* the ranges that end here or earlier are old enough */
    int64_t seen;        /* they become due together: where the log ended when a later one was complete; 0: none is */
    int64_t seen_ms;     /* monotonic time of that */
    struct map marks;    /* read_marks_find, while ranges are due */
    int64_t reviewed_ms; /* monotonic time at which the marks were last found */

    pthread_mutex_t lock;      /* guards the members below; never held during I/O */
    struct early_part **parts; /* in the order of the log */
    size_t n, cap;
    struct early_piece pieces[EARLY_PIECES];
    int64_t loaded; /* their bytes */
};

static inline int early_path(const struct early *e, int64_t from, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/" EARLY_FOLDER "/%020" PRId64, e->root, from);
}

static inline size_t early_piece_number(const struct part_footer *f, const struct part_queue *row, uint32_t piece)
{
    return (size_t)(row->marks - f->queues[0].marks) + piece;
}

/* ---- early_write.c; call with `changing` held ---- */

/* Returns the queue offset of the first message that is unread by e->marks; INT64_MAX: none is. q may be NULL. */
int64_t early_unread_from(const struct early *e, const struct cq *q);
/* Writes the part of a range, and counts it in hook.bytes. NULL: nothing is worth a copy, or it has failed. */
struct early_part *early_write(struct early *e, const struct log_range *range);
void early_delete(struct early *e, struct early_part *p); /* undoes that */

/* ---- early_read.c ---- */

/* For struct store_early. */
bool early_load(void *early, struct cq *q, const struct store_entry *entry);
bool early_find(void *early, const struct cq *q, int64_t offset, struct store_range *out);
void early_unload(struct early *e, int64_t used_before_ms); /* frees the pieces that were last used before then */

#endif
