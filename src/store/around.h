/* Finds the record that covers any byte of the log, for samples in which a record counts by its size. May block. */
#ifndef CROCKET_STORE_AROUND_H
#define CROCKET_STORE_AROUND_H

#include "store/store.h"

/* The view points into `bytes`, and its CRC is not checked. False: none can be read. */
bool store_record_around(struct store *s, int64_t offset, struct buf *bytes, struct msg_view *view);

#endif
