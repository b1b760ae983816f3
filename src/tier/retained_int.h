/* Shared by the files of retained messages. */
#ifndef CROCKET_TIER_RETAINED_INT_H
#define CROCKET_TIER_RETAINED_INT_H

#include "tier/retained.h"
#include "tier/tier_int.h"

#define RETAINED_AWAITED "awaited" /* a file in the folder, while retained_is_awaited */

struct retained {
    struct tier *t; /* its bucket is the folder of the store */
    struct retained_host host;
    struct store_keeper keeper;
    struct store_tier_hook hook;
    _Atomic(const struct store_tier_hook *) replica;
    retained_copy_fn *other_copy; /* NULL: there are no replicas */
    void *copy_arg;
    atomic_bool is_active;     /* the folder exists, and the store has the hook */
    pthread_mutex_t changing;  /* held while parts are added or removed; guards the members below */
    struct err not_saved;      /* why the oldest log file has no parts; code 0: it has not failed */
    int64_t room_wanted;       /* bytes of that file, if the disk had no room for them; otherwise 0 */
    struct err not_listed;     /* why the folder could not be compared with the catalogue */
    int64_t read_until_ms;     /* monotonic time until which the read marks are recent enough for a census */
    enum read_offsets offsets; /* what they are worth */
    int64_t evict_from_ms;     /* until this monotonic time nothing is evicted, since that has failed */
};

struct store_tier_hook retained_hook(struct retained *r);
/* Creates the folder unless it exists. Call with `changing` held. */
int retained_activate(struct retained *r, struct err *err);
void retained_look(struct retained *r);   /* compares the folder with the catalogue; call with `changing` held */
void retained_report(struct retained *r); /* updates the sizes and the finding; likewise */
bool retained_lacks_room(const struct retained *r, int64_t bytes); /* for a part of this size */
/* Writes the parts of the log file [from, to). Call with `changing` held. keep: bits of enum keep_flag. */
int retained_save(struct retained *r, int64_t from, int64_t to, unsigned keep, struct err *err);
/* Returns the size of a part's file; -1: it cannot be found. */
int64_t retained_size_of(const struct retained *r, const struct part *p);

/* ---- retained_held.c: which messages are protected (store/room_rule.h) ---- */

/* Asks how far the queues are read, unless that is known from the last second. Call with `changing` held. */
enum read_offsets retained_recent_marks(struct retained *r);
enum read_offsets retained_new_marks(struct retained *r); /* asks in any case, as before every deletion */
/* For struct store_keeper. */
enum stored_as retained_state_of(void *retained, const struct cq *q, int64_t offset, int64_t time);
enum stored_as retained_state_of_row(struct retained *r, const struct part_queue *row);
int64_t retained_held_from(struct retained *r,
                           const struct cq *q); /* returns the offset of the first copy that is wanted */
int64_t retained_purged_below(void *tier, struct str topic, int32_t id); /* for struct catalogue_rules */
/* Returns whether all of a part's messages are live or purged, so that it needs no grace period. */
bool retained_has_nothing_to_restore(struct tier *t, struct part *p);
/* Returns whether a footer has all held messages of a row. */
bool retained_has_row(struct retained *r, const struct part_footer *f, const struct part_queue *row);

/* ---- retained_light.c: light message queues; call with `changing` held ---- */

struct log_range;
/* Makes a light queue's unread messages in a log file count as unread in their parents. False: they cannot be read now. */
bool light_mark_parents(struct retained *r, struct cq *q, const struct log_range *file);
/* Does the same for the parts, and raises the marks of parents that are read only as lite topics. False: out of memory. */
bool light_update_marks(struct tier *t, struct map *marks);
int light_load(void *tier, struct part *p, size_t footer_size, struct err *err); /* for struct catalogue_rules */
/* Returns the offset of a light queue's next wanted message that has no copy. */
int64_t light_kept_end(struct tier *t, const struct cq *q, int64_t from);

/* ---- retained_evict.c: as in struct store_keeper; call with `changing` held ---- */

int64_t retained_oldest_copies(struct retained *r, unsigned flags);
bool retained_evict(struct retained *r, unsigned flags);

#endif
