/* Internals of tiered storage, shared by its files. Members are set before tier_start, except those under a lock and
 * those that only the saving thread uses. */
#ifndef CROCKET_TIER_TIER_INT_H
#define CROCKET_TIER_TIER_INT_H

#include "base/map.h"
#include "os/fs.h"
#include "os/repeater.h"
#include "store/read/tier_hook.h"
#include "tier/bucket.h"
#include "tier/catalogue.h"
#include "tier/read_marks.h"
#include "tier/tier.h"

struct pieces;
struct retained;
struct snapshots;

struct tier {
    struct tier_conf conf;
    struct tier_host host;
    const struct fs *fs;
    struct store *store;
    struct retained *retained; /* set if the parts are those of retained.h, in the folder of the store */
    struct store_tier_hook older;
    struct bucket *bucket;
    struct catalogue *catalogue;
    struct pieces *pieces;
    char *prefix;    /* prefix of all names in the bucket: CLUSTER/BROKER */
    char *dir;       /* path of STORE/tier */
    char *config;    /* path of STORE/config */
    struct buf ends; /* contents of the file TIER_ENDS */
    struct repeater thread;
    atomic_bool given_up;
    /* The catalogue has all parts in front of the log. Until then a message that it lacks is unknown, not expired. */
    atomic_bool knows_all;
    atomic_bool incomplete; /* parts are still to come from elsewhere: knows_all stays false */
    atomic_bool adopts;     /* the store has a folder of retained messages, though this is tiered storage */
    atomic_bool purges;     /* an operator has ended the grace period of everything that is unused now */
    struct read_marks read;
    _Atomic int64_t aged_ms;    /* the time of the last tier_age; 0: nothing expires */
    _Atomic int64_t light_from; /* a bucket has no light message queues, so the log stays from this offset on */
    struct snapshots *snapshots;
    atomic_bool snapshots_are_old; /* they have to be listed again: the master has changed, or a topic has come back */
    pthread_mutex_t lock;          /* protects the members up to `promotions` */
    struct tier_stats stats;
    bool put_fails;        /* the last put failed; a successful get does not clear this */
    int64_t safe_end;      /* the log may be deleted below this offset; -1: it may not be deleted */
    struct err lacks;      /* a part that is missing or damaged; code 0: none */
    int64_t lacks_since;   /* wall clock ms */
    bool replica_unlisted; /* see retained_set_replica */
    int promotions;        /* number of times that the broker became master */

    /* The members below are used only by the thread that saves the log (save.c, tables.c, expire.c). */
    bool was_master;
    bool tidied;          /* what unfinished puts had left is removed */
    bool knows_deleted;   /* the list of deleted topics was read from the object PREFIX/tables */
    int64_t looked_ms;    /* monotonic time of the last comparison with the names in the bucket */
    int64_t saved_ms;     /* monotonic time when the open file of the log was last saved */
    int64_t expired_ms;   /* monotonic time when retention was last applied */
    int64_t light_ms;     /* monotonic time for clock_due, of light_from */
    int64_t save_again;   /* log offset of a part that has vanished from the bucket; -1: none */
    struct map unused;    /* objects in their grace period (grace.c) */
    bool purging;         /* the present round of retention ignores the grace period */
    bool tables_compared; /* the object PREFIX/tables was compared with the local tables (keep_larger) */
    int64_t expire_from; /* log offset before which the current round of retention has checked all parts; 0: no round */
    int64_t adopted_end; /* log offset before which the retained messages have been put into the bucket */
    bool has_tables;     /* the bucket has a valid object PREFIX/tables; known once tables_compared is set */
    uint32_t tables_crc; /* its CRC */
    struct buf tables;   /* its next contents; empty: none wait */
    int64_t tables_log_end; /* end of the log when they were read */
    /* End of the log when the tables in the bucket were read. INT64_MAX on a replica, which does not know it. */
    _Atomic int64_t tables_saved_end;
    int64_t tables_ms; /* monotonic time when they were read */
    int64_t pause_ms;  /* pause after failures */
};

/* Creates a tier without reading anything. retained: NULL for tiered storage. */
struct tier *tier_make(const struct tier_conf *conf, const struct tier_host *host, const struct fs *fs,
                       struct retained *retained, struct err *err);
/* Asks what is read, and hides the messages that have expired by now. Time passes only here, together with new marks, so that
 * a reset is never judged by older ones. Call on the thread that deletes parts. */
void tier_age(struct tier *t);
void tier_age_by_marks(struct tier *t);       /* the same with marks that are new, or without any */
void tier_repeat_deletions(struct tier *t);   /* tells the catalogue of all deletions that the store knows */
void tier_repeat_revocations(struct tier *t); /* only of those that were taken back */
/* Takes the text of another broker's CATALOGUE_DELETED, and brings back the topics whose revocation this one has missed.
 * Returns 1 if there were any, else 0; or -1 with err. */
int tier_take_deleted(struct tier *t, struct str deleted, struct err *err);
struct store_tier_hook tier_hook(struct tier *t);

/* Builds the name of an object: PREFIX/FOLDER/NAME. */
void tier_name(const struct tier *t, const char *folder, const char *name, char out[FS_PATH_SIZE]);
#define TIER_PARTS "log"

/* Sets the next offsets of queues whose messages are all deleted from the log: they must not begin at 0 again. topic:
 * null for all. */
void tier_begin_queues(struct tier *t, struct str topic);
void tier_set_knows_all(struct tier *t, bool knows);
void tier_set_incomplete(struct tier *t, bool incomplete); /* after false, the next tier_look decides */
/* Looks for retained messages from the time before tiered storage was switched on. Their readers wait from then on. */
void tier_find_retained(struct tier *t);
/* Puts some of them into the bucket and returns 1, or removes their folder when all are there. -1 with err. */
int tier_adopt_retained(struct tier *t, bool is_master, struct err *err);
/* Writes the list of deleted topics if it has changed. False: not now, since a failover may still undo a deletion. */
bool tier_save_deleted(struct tier *t);
/* Lowers the priority of the calling thread, one of the tier's own, in favour of threads that serve new messages. */
void tier_step_back(void);

/* Opens an empty file without a name on the local disk. Returns its descriptor, or a negative errno value. */
int tier_scratch_file(const struct tier *t);

/* Counts a call to the bucket, and records its failure. */
void tier_count(struct tier *t, bool put, int64_t bytes, const struct err *failed);

/* Updates the catalogue from the names in the bucket. Returns -1 with err, also if the messages in the bucket belong to
 * another log: a master must then neither write nor delete anything. */
int tier_look(struct tier *t, struct err *err);
/* Fails if the bucket is another log's although the records fit. Otherwise a master records that it is the owner. */
int tier_check_owner(struct tier *t, bool is_master, struct err *err);
void tier_name_owner(struct tier *t, struct err *err); /* adds both log ids to a refusal, if they differ */
/* Reads the footer and the tail of a part with this size. */
int tier_fetch_footer(struct tier *t, const char *part, int64_t size, struct buf *out, struct err *err);
/* Saves the next part of the log. Returns 1 if there may be more to save, 0 if there is nothing to save yet, or -1 with
 * err. */
int tier_save_log(struct tier *t, struct err *err);
/* Saves the next part of the log like tier_save_log, and the tables that go with it. */
int tier_save(struct tier *t, struct err *err);
struct part_build;
/* Puts the part into the bucket and adds it to the catalogue. The next tier_look removes the parts that it replaces. */
int tier_put_part(struct tier *t, const struct part_build *b, int64_t from, int64_t to, int32_t generation,
                  struct err *err);
int tier_remove_part(struct tier *t, struct str name, struct err *err);
/* Reads topics, groups, offsets and users into memory if they are due, and none wait there. */
int tier_read_tables(struct tier *t, struct err *err);
bool tier_tables_wait(const struct tier *t); /* they rely on records that are not saved yet */
/* Saves them as one object, PREFIX/tables, unless they have to wait. */
int tier_save_tables(struct tier *t, struct err *err);
/* Returns 1 if the bucket has that object, 0 if not, -1 with err. Thread-safe. */
int tier_has_tables(struct tier *t, struct err *err);
/* Writes the saved tables into the store. Files that exist are kept, unless `replaces` is set. */
int tier_load_tables(struct tier *t, bool replaces, struct err *err);
/* Removes the tables that were kept because smaller ones took their place, after the grace period. */
int tier_expire_tables(struct tier *t, struct err *err);
/* Reads only the list of deleted topics from the saved tables: a broker that joined its group later does not know
 * them. */
int tier_learn_deleted(struct tier *t, struct err *err);
#define TIER_ENDS "ends" /* file in STORE/tier after a restore: the ends of queues, a line "OFFSET ID TOPIC" for each */
int tier_load_ends(struct tier *t, struct err *err);
/* Writes the part again without the messages that are not live, and without the rows that are marked in `without`, which may
 * be NULL. Removes the part if no message is left. */
int tier_shrink_part(struct tier *t, struct part *p, const bool *without, struct err *err);
/* Removes or rewrites the next part with expired messages. Returns 1 if it did, 0 if there is no such part, or -1 with
 * err: the next call then continues behind this part. */
int tier_expire(struct tier *t, struct err *err);

/* Notes that an object is unused, or all of it but `live` bytes. Returns whether that has been so for deleteGraceHours.
 * Call in each round of retention: an object that is left out of one counts as used again. */
bool tier_grace_is_over(struct tier *t, const char *name, uint64_t size, uint64_t live);
void tier_grace_load(struct tier *t);
void tier_grace_end_round(struct tier *t);

#endif
