/*
 * Builds a part (part.h) from records in memory: those of a range of the log, or the remaining ones of an older part.
 *
 *   b = part_build_new(bytes, from, ...)
 *   part_build_add(b, record, &view)   for each record; it lies in `bytes`
 *   part_build_end(b, to)              then the size is known, and part_build_read returns any range of the object
 *
 * The object is never in memory as a whole: records are copied out of `bytes` when they are read.
 *
 * Ownership: `bytes` must exist until part_build_free. Not thread-safe, but after part_build_end several threads may
 * read.
 */
#ifndef CROCKET_TIER_PART_BUILD_H
#define CROCKET_TIER_PART_BUILD_H

#include "message/message.h"
#include "tier/part.h"

struct part_build;

/* Queue offsets [from, to). */
struct offset_span {
    int64_t from, to;
};

struct offset_span part_offsets_of(const struct msg *m); /* returns those that a record takes in a part */

/* Begins a part. first_time: store time of the record at log offset `from`. Returns NULL when out of memory. */
struct part_build *part_build_new(const uint8_t *bytes, int64_t from, int64_t first_time);
enum part_added { PART_ADDED, PART_FULL /* the part has to end before this record */, PART_NO_MEMORY };
enum part_added part_build_add(struct part_build *b, const uint8_t *record, const struct msg_view *v);
/* Sets the record that identifies the log in the footer: the last one so far, even if it was not added. */
void part_build_last(struct part_build *b, struct part_record last);
bool part_build_end(struct part_build *b, int64_t to); /* returns false when out of memory */
bool part_build_light(struct part_build *b);           /* then adds the light index; likewise */
uint64_t part_build_size(const struct part_build *b);
struct str part_build_footer(const struct part_build *b); /* returns footer and tail of the part */
void part_build_read(const struct part_build *b, uint64_t at, void *to, size_t n);
void part_build_free(struct part_build *b); /* accepts NULL */

#endif
