/*
 * The trash: what is deleted by an order, or to follow a master, stays in the folder `trash` of the store for
 * deleteGraceHours, where no client sees it. It goes first when the disk fills (clean_step.c).
 *
 * Each deletion is an item: a folder with the file `label` and whatever was put there. The name of the folder is the
 * item's id. It follows from the label, so several calls fill one item, and a topic has the same id on all replicas.
 *
 * Only trash_copy and trash_sync wait until it is durable: thousands of topics may be deleted at once.
 *
 * Functions return 0 or a negative errno value, and may block. Threads: any.
 */
#ifndef CROCKET_STORE_TRASH_H
#define CROCKET_STORE_TRASH_H

#include "base/err.h"
#include "message/message.h"
#include "os/fs.h"
#include "store/store_conf.h"

#define TRASH_FOLDER "trash"
#define TRASH_LOG    "commitlog" /* in an item: the folder with files of the commit log */

enum { TRASH_ID_SIZE = 64, TRASH_TOPIC_SIZE = 256 };

enum trash_kind {
    TRASH_TOPIC,   /* files of a deleted topic */
    TRASH_CUT,     /* the cut end of the commit log */
    TRASH_REPLICA, /* the data of a replica that started over */
    TRASH_KINDS,
};

struct trash_label {
    enum trash_kind kind;
    char topic[TRASH_TOPIC_SIZE]; /* empty unless the kind is TRASH_TOPIC */
    int64_t log_offset;           /* where the topic was deleted, the log was cut, or the replica's log began */
    int64_t time_ms;              /* when */
    bool begun_again; /* TRASH_TOPIC: there was no deletion; a queue has begun at offset 0 again, at log_offset */
    bool cut_off;     /* TRASH_TOPIC: the record of the deletion was cut off the log */
};

struct trash {
    const struct fs *fs;
    const char *root; /* storePathRootDir */
    int64_t grace_ms; /* 0: nothing is kept */
    double disk_max;  /* used part of the disk, 0 to 1, above which nothing is kept */
};

/* Returns the trash of a store, which need not be open. It is valid as long as conf is. */
struct trash trash_of(const struct store_conf *conf, const struct fs *fs);
/* Returns the label of a deletion that happens now. */
struct trash_label trash_label(const struct trash *t, enum trash_kind kind, struct str topic, int64_t log_offset);
void trash_id(const struct trash_label *label, char out[TRASH_ID_SIZE]);

/* Call instead of fs_remove_tree: moves a file or folder into the item, under `name`, which may have slashes. Removes
 * it if there is no grace period, or no room. 0 also if it does not exist. */
int trash_move(const struct trash *t, const struct trash_label *label, const char *path, const char *name);
/* Stores a durable copy of the bytes [from, to) of an open file in the item. Keeps nothing, and returns 0, if there is
 * no grace period, or no room. */
int trash_copy(const struct trash *t, const struct trash_label *label, int fd, int64_t from, int64_t to,
               const char *name);
/* Stores a small file in the item; otherwise as trash_copy. */
int trash_write(const struct trash *t, const struct trash_label *label, struct str data, const char *name);
/* Makes the item durable: its label and other small files, and the names of what was moved into it. */
int trash_sync(const struct trash *t, const struct trash_label *label);
/* Gets the path of `name` in the item with this id; an empty name gives the item's folder. */
int trash_path(const struct trash *t, const char *id, const char *name, char out[FS_PATH_SIZE]);
const char *trash_kind_name(enum trash_kind kind);

/* ---- trash_items.c ---- */

struct trash_item {
    char id[TRASH_ID_SIZE];
    /* Without a readable label the kind is TRASH_KINDS, and the time that of the last change of the folder. */
    struct trash_label label;
};

/* Lists the items, oldest first. The caller frees *items. */
int trash_list(const struct trash *t, struct trash_item **items, size_t *count);
/* Returns the space that the item takes on the disk, as far as its files can be listed. */
int64_t trash_bytes(const struct trash *t, const char *id);
/* Stores a changed label durably. The item keeps its id, so nothing can be added to it any more. */
int trash_relabel(const struct trash *t, const struct trash_item *item);
int trash_remove(const struct trash *t, const char *id);
/* Returns whether the disk would be too full for the trash with this many bytes more. */
bool trash_lacks_room(const struct trash *t, int64_t more);

/* ---- trash_records.c ---- */

/* Gets an intact record; both are NULL for something damaged. Returns 0; 1 to stop; or -1 with err. */
typedef int trash_record_fn(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err);
/* Calls fn for the records in a folder with log files, from an offset on. Returns 0, or -1 with err. */
int trash_each_record(const struct fs *fs, const char *dir, int64_t from, trash_record_fn *fn, void *arg,
                      struct err *err);

#endif
