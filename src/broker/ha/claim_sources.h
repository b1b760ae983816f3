/*
 * What claims (claims.h) are computed from, besides the tables: on a replica the offsets that count, and the offsets at which
 * groups begin in queues where they have none.
 *
 * A replica takes over its master's offsets only when its log has reached them (serve/ha/table_copy_held.c). One that lacks
 * room for that log would never learn what it can delete. So it also gets a *preview* of them, which counts only for claims.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_CLAIM_SOURCES_H
#define CROCKET_BROKER_HA_CLAIM_SOURCES_H

#include "base/err.h"
#include "base/str.h"

struct broker;
struct cq;
struct offset_manager;

enum { CLAIMS_FRESH_MS = 20000 }; /* for so long the master's offsets count on a replica */

struct claim_sources *claim_sources_new(void);
void claim_sources_free(struct claim_sources *s);

/* ---- replicas; times are monotonic, and say when the master was asked ---- */

void claims_note_copy(struct broker *b, int64_t asked_ms); /* the table of offsets is equal to the master's */
/* Returns whether claims were wanted while the offsets were not fresh, and the next preview is due. */
bool claims_want_preview(struct broker *b);
/* text: the master's whole table of offsets. */
int claims_take_preview(struct broker *b, struct str text, int64_t asked_ms, struct err *err);

struct claim_offsets {
    struct offset_manager *table; /* NULL: a replica without fresh offsets */
    struct offsets_preview *preview;
};
struct claim_offsets claim_offsets_get(struct broker *b);
void claim_offsets_release(struct claim_offsets o);

/* ---- groups without an offset ---- */

/* Returns an offset that is not behind the first message stored since then. */
int64_t claim_offset_since(struct broker *b, const struct cq *q, int64_t start_ms);

#endif
