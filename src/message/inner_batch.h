/*
 * The messages of an inner batch: a record with MSG_FLAG_INNER_BATCH, whose body is a whole batch and may be compressed.
 * This is the only place where a server unpacks one.
 *
 * Each message has its own queue offset, id, flag and body. It has its own properties and those of the batch, which take
 * precedence, as if the batch had been sent to an ordinary topic. Times, hosts and the log offset are the record's.
 *
 * Threads: an open batch does not change, so several threads may read it.
 */
#ifndef CROCKET_MESSAGE_INNER_BATCH_H
#define CROCKET_MESSAGE_INNER_BATCH_H

#include "message/message.h"

enum inner_result {
    INNER_OK,
    INNER_MALFORMED,   /* the body is no batch, or does not have as many messages as INNER_NUM says */
    INNER_TOO_LARGE,   /* the decompressed body exceeds the limit */
    INNER_NO_MEMORY,   /* says nothing about the batch */
    INNER_UNSUPPORTED, /* this program was built without the library that decompresses it */
};

/* Does not point into the record. */
struct inner_batch {
    struct buf entries; /* the decompressed body */
    struct buf common;  /* the properties of the batch that each message gets */
    struct str *hidden; /* the names that a message cannot set for itself, among them those in `common` */
    size_t hidden_count;
    uint32_t *starts; /* position of each message in `entries` */
    int32_t count;
};

/* Unpacks a record. max_bytes limits the size of a compressed body after decompression. *out is empty after an error. */
enum inner_result inner_batch_open(const struct msg *record, size_t max_bytes, struct inner_batch *out);
void inner_batch_free(struct inner_batch *b);
/* Checks a record before it is stored, as inner_batch_open does. *longest: the most bytes of properties that one of its
 * messages would have. */
enum inner_result inner_batch_check(const struct msg *record, size_t max_bytes, size_t *longest);

/* Gets message number `index` of the record from which b was opened. It points into b, the record and `properties`,
 * whose content is replaced. False: out of memory. */
bool inner_batch_message(const struct inner_batch *b, const struct msg *record, int32_t index, struct buf *properties,
                         struct msg *out);
/* Gets a record that cannot be unpacked as one ordinary message, in the same way. Its consumers then have its bytes. */
bool inner_batch_as_one(const struct msg *record, struct buf *properties, struct msg *out);

/* The most that a compressed batch may hold when it is sent. An event loop decompresses that much in about a millisecond. */
enum { INNER_COMPRESSED_MAX = 1 << 20 };
/* The most that a reader decompresses. Earlier releases and RocketMQ have stored batches of any size. */
enum { INNER_READ_MAX = 64 << 20 };

#endif
