/*
 * Copies the trash items of deleted topics that outlive the log (trash_needs.h) to a replica that joined after the
 * deletion. They travel with the retained messages (tier/retained.h), whose list gets a line for each:
 * "trash OFFSET TIME KNOWN-TO SIZE TOPIC". Older releases skip lines that do not begin with a number.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_TRASH_COPIES_H
#define CROCKET_BROKER_HA_TRASH_COPIES_H

#include "tier/retained.h"

struct broker;

/* These are retained_digest, retained_export and retained_fetch, with the items. The broker must have long_lived_parts. */
int64_t trash_copies_digest(struct broker *b);
int trash_copies_export(struct broker *b, struct str name, int64_t at, size_t max, struct buf *out, struct err *err);
int trash_copies_fetch(struct broker *b, struct str list, retained_read_fn *read, void *arg, struct err *err);

#endif
