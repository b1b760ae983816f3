/*
 * Early copies (docs/adr/0037): the unread messages of low-volume topics, as parts (part.h) in STORE/earlycopies, so that a
 * backlog takes few reads from the disk. They are a cache that only this process knows.
 *
 * There is no thread: the store's cleaner and its readers do the work (struct store_early).
 *
 * Ownership: early_open before store_start, early_close before store_close, early_free after it.
 */
#ifndef CROCKET_TIER_EARLY_H
#define CROCKET_TIER_EARLY_H

#include "tier/tier.h"

enum { EARLY_READ_MEMORY = 64 << 20 };

struct early;

/* Of the host only each_claim and is_known are used. memory: bytes for copies that are being read. NULL: out of memory. */
struct early *early_open(struct store *s, const struct store_conf *conf, const struct fs *fs,
                         const struct tier_host *host, int64_t memory);
void early_close(struct early *e); /* deletes all copies, and stops asking the host; these two accept NULL */
void early_free(struct early *e);

#endif
