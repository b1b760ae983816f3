/*
 * Internals of deletions (deletion.h).
 *
 * The records in the log are the truth. The table in memory, and its file config/deletions, say which of them have been
 * applied. The file is written after the records are durable, and before the files of deleted queues are removed.
 */
#ifndef CROCKET_STORE_DELETION_INT_H
#define CROCKET_STORE_DELETION_INT_H

#include "base/buf.h"
#include "base/map.h"
#include "store/deletion.h"
#include "store/store_int.h"

enum { DELETION_NAME_MAX = 255 };

/* One deletion of a name. */
struct deletion_entry {
    struct deletion_entry *earlier; /* of the same name */
    int64_t offset, time;
    /* Log offset of the record that has taken it back; -1: none; `offset`: another replica has read that record. */
    int64_t revoked_at;
    uint8_t kind; /* enum deletion_kind */
    bool logged;  /* false: there is no record at its offset */
    bool applied; /* false: recovery has met the record, and has yet to remove the compaction logs */
};

struct deletions {
    pthread_mutex_t saving; /* held by deletions_save, which store_refill calls, too; taken before `changing` */
    /* Held while the table is changed and the change applied, and while it is saved. Taken before all other locks of
     * the store, except by recovery, beside which nothing else changes the table. */
    pthread_mutex_t changing;
    pthread_rwlock_t lock;     /* protects the maps and their entries; no lock is taken under it */
    struct map topics, groups; /* name -> its newest struct deletion_entry */
    struct map returning; /* names of topics that this broker has revoked the deletion of, and not yet brought back */
    _Atomic size_t n_returning;
    _Atomic uint64_t revocations; /* how many were applied since the start */
    _Atomic int64_t newest;       /* no entry has a greater offset; -1: there never was one */
    _Atomic int64_t last;         /* log offset of the newest record that was applied; -1: none */
    _Atomic int64_t taking;       /* store_take has yet to apply the records from offset taking - 1 on; 0: none */
    int64_t last_time;            /* its store time */
    int64_t last_revocation;      /* no revocation that was applied has a greater offset; under `lock` */
    int64_t pruned_at;            /* start of the log when old entries were last removed */
    atomic_bool dirty;            /* the file lacks changes */
    bool cut_off;                 /* at the start: the log has lost the record of a deletion that was applied */
    bool cut_by_recovery;         /* the same, but recovery itself has cut the record off */
};

/* ---- deletion_table.c ---- */

struct deletions *deletions_new(void); /* NULL: out of memory */
void deletions_free(struct deletions *t);
/* Adds a deletion or a revocation, unless the table has it. Returns false if out of memory. */
bool deletions_note(struct deletions *t, const struct store_deletion *d, bool logged, bool applied);
/* Takes the deletion back without a record of the revocation. */
void deletions_revoke_unseen(struct deletions *t, const struct store_deletion *d);
int64_t deletions_offset_of(struct deletions *t, struct str topic); /* as store_deleted_at */
/* Marks a topic as coming back, or ends that. Returns false if out of memory. */
bool deletions_set_returning(struct deletions *t, struct str topic, bool returning);
bool deletions_is_returning(struct deletions *t, struct str topic);
/* Returns the last deletion in this list that is in effect; NULL: none. */
struct deletion_entry *deletion_in_effect(struct deletion_entry *newest);
/* Removes the entries for which `drop` returns true; it may change them. Returns whether any was removed. */
bool deletions_drop_if(struct deletions *t, bool (*drop)(void *arg, struct str name, struct deletion_entry *e),
                       void *arg);
void deletions_encode(struct deletions *t, struct buf *out);
/* Fills an empty table from what deletions_encode has written. Returns 0, -EILSEQ or -ENOMEM. */
int deletions_decode(struct deletions *t, struct str data);

/* The body of a record is KIND/NAME/NAME..., or KIND@OFFSET/NAME for a deletion at an earlier log offset `past` > 0. */
void deletion_body(struct buf *out, enum deletion_kind kind, int64_t past, const struct str *names, size_t n);
/* Begins to read a record: sets *d but for the name. Returns false if it is not a deletion of a known kind. */
bool deletion_record_begin(const struct msg_view *v, struct store_deletion *d, struct str *rest);
bool deletion_record_next(struct store_deletion *d, struct str *rest); /* sets the next name; false: there is none */

/* ---- deletion.c ---- */

static inline bool is_deletion_record(const struct msg_view *v)
{
    return __builtin_expect(str_eq(v->m.topic, STR_LIT(STORE_DELETIONS_TOPIC)), 0);
}

/* Applies a record that a replica has appended. Call without the append lock. */
void deletions_take(struct store *s, const struct msg_view *v);
/* Removes the compaction logs of a deleted topic, and its messages in tiered storage. */
void deletion_remove_copies(struct store *s, const struct store_deletion *d);
/* Writes the file if the table has changed. Returns false if deleted queues have to keep their files for now. */
bool deletions_save(struct store *s);
int deletions_path(const struct store *s, char path[FS_PATH_SIZE]);

/* ---- deletion_start.c ---- */

/* Loads the table and compares it with the log. Call before recovery. */
int deletions_open(struct store *s, struct err *err);
/* Notes a record that recovery has read. Returns false if out of memory. */
bool deletions_recover(struct store *s, const struct msg_view *v);
/* Applies what the last run has left undone. Call when the compaction logs are open, before topics get theirs. */
int deletions_recovered(struct store *s, struct err *err);

/* ---- record_queues.c ---- */

/* Returns whether the newest entry of an ordinary queue is a batch that ends at this queue offset. Batches get there if
 * their topic was deleted later, so that the table no longer says that it had batch queues. Reads the log. */
bool store_follows_batch(struct store *s, struct cq *q, int64_t queue_offset);

/* ---- append/batch_commit.c ---- */

/* What is done under the append lock together with the append of a record. */
struct deletion_steps {
    bool (*may)(void *arg);  /* called before it; false: the record is refused with PUT_OTHER_END */
    void (*then)(void *arg); /* called if it is stored */
    void *arg;
};
/* Appends a record even if the disk counts as full. */
enum put_status store_put_deletion(struct store *s, const struct store_msg *m, const struct deletion_steps *steps,
                                   struct put_result *r);

#endif
