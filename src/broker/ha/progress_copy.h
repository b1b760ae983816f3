/*
 * Takes over consumer offsets and delay offsets of another broker, for copying.c. The caller has made sure that this
 * broker's log is at least as long as the other's was. Any thread; blocks.
 */
#ifndef CROCKET_BROKER_HA_PROGRESS_COPY_H
#define CROCKET_BROKER_HA_PROGRESS_COPY_H

#include "base/json/json.h"

struct broker;

int progress_take_offset_page(struct broker *b, struct arena *a, const struct json *page, struct err *err);
/* Takes a page that was written when the master's log ended at log_end, without what the log has deleted from there on. */
int progress_take_offsets_at(struct broker *b, struct str page, int64_t log_end, struct err *err);
int progress_take_offset_table(struct broker *b, struct arena *a, const struct json *doc, struct err *err);
void progress_end_offsets(struct broker *b); /* ends a copy of all offsets */
int progress_take_delay_offsets(struct broker *b, struct arena *a, const struct json *doc, struct err *err);

#endif
