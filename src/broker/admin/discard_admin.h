/* The discard journal for operators and replicas. Threads: any; the functions block. */
#ifndef CROCKET_BROKER_ADMIN_DISCARD_ADMIN_H
#define CROCKET_BROKER_ADMIN_DISCARD_ADMIN_H

#include "broker/access/caller.h"
#include "broker/discard/discards.h"

/* Appends the changes of the journal since a place, or all of it (discards_write_changes). */
bool discards_read(struct broker *b, const struct caller *c, struct str since, struct buf *out,
                   char next[DISCARD_PLACE_TEXT], bool *whole, struct refusal *no);
/* Takes over the records of a slave. */
bool discards_take(struct broker *b, const struct caller *c, struct str text, struct refusal *no);
/* Appends {"records":[..]} with the records of one topic, and of its messages that waited elsewhere. Leaves out
 * those of groups that the caller may not see. */
bool discards_of_topic(struct broker *b, const struct caller *c, struct str topic, struct jw *w, struct refusal *no);
/* Acknowledges findings (discards_acknowledge). */
bool discard_findings_acknowledge(struct broker *b, const struct caller *c, int64_t version, struct str topic,
                                  int64_t *count, struct refusal *no);

#endif
