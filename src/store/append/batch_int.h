/* Internals of an append batch, shared by batch*.c. */
#ifndef CROCKET_STORE_BATCH_INT_H
#define CROCKET_STORE_BATCH_INT_H

#include "store/store_int.h"

enum { BATCH_NO_QUEUE = -1, BATCH_ANY_OFFSET = -1, BATCH_NUMBER_MAX = 20 };

struct batch_record {
    uint32_t at, size;
    int32_t queue;    /* index into `queues`; BATCH_NO_QUEUE: the record gets no queue entry */
    uint32_t nth;     /* number of earlier messages in this batch for the same queue */
    int32_t messages; /* number of messages in the record */
    /* filter_bits are invalid if the topic filters have changed since filter_round. */
    uint32_t filter_bits, filter_round;
    uint32_t keys_end; /* number of `keys` of this record and those before it */
    uint32_t body_crc; /* the result of msg_encode */
    bool has_crc;      /* the record ends with room for __CRC32# */
    int64_t tags_code;
    int64_t delay_ms; /* delay of the message, whose tags code becomes store time + delay; negative: not delayed */
};

/* A queue for which the batch has messages. */
struct batch_queue {
    struct cq *q;
    int64_t base; /* queue offset of the batch's first message in this queue */
    uint32_t count, appended;
    uint32_t last_record; /* index of the newest record with an entry in this queue, plus 1; 0: none */
    uint64_t loops;       /* bit mask of the event loops to wake for new messages */
    bool is_retained;     /* by cq_retain, until the commit: a batch may outlast the round in which it was filled */
};

struct batch_put {
    void *user;
    uint32_t first, count; /* records added by one call of store_batch_add: index of the first, and number */
    size_t bytes;
    int64_t queue_offset; /* the only one that the first record may get; BATCH_ANY_OFFSET: any */
    enum put_status status;
};

enum { SPARE_DIGITS = 2 }; /* room kept in the properties for each queue offset to get longer */

/* A queue offset that is decimal text in a record's properties. The offset is only known under the append lock. */
struct batch_number {
    uint32_t record;
    uint32_t properties, pos; /* positions in the record: of its properties, and of the first digit */
    uint32_t digits;
    int32_t queue;
    uint32_t nth;
    bool entry; /* the queue is a light message queue and gets an entry for the record */
};

#define GROWING(type, name)                                                                                            \
    type *name;                                                                                                        \
    size_t n_##name, cap_##name

struct store_batch {
    struct store *s;
    uint8_t *data;
    size_t len, cap;
    GROWING(struct batch_record, records);
    GROWING(struct batch_queue, queues);
    GROWING(struct batch_put, puts);
    GROWING(struct batch_number, numbers); /* queue offsets in properties, sorted by position in the data */
    struct buf text;                       /* properties of the record that is being added */
    struct buf fresh;                      /* the same without a stale __CRC32#, before `text` is made of them */
    struct index_key_list keys;            /* for the key index; offsets and times are set under the append lock */
    int64_t *physical;                     /* log offset of each record */
    size_t cap_physical;
    /* Hash table from queues to indexes into `queues`; a slot is valid if its lookup_round is `round`. */
    uint32_t *lookup;
    uint32_t *lookup_round;
    size_t lookup_cap;
    uint32_t round;
    int64_t store_time;
    const struct deletion_steps *deleting; /* only for store_put_deletion */
    bool places;                           /* one of `puts` has a queue_offset */
    bool retains;                          /* one of `queues` is_retained */
    bool committing;
};

/* Returns the index in b->keys of the first key of a record. */
static inline size_t batch_first_key(const struct store_batch *b, size_t record)
{
    return record ? b->records[record - 1].keys_end : 0;
}

/* batch.c. Returns the index of the queue in the batch, BATCH_NO_QUEUE if out of memory. */
int32_t batch_queue_index(struct store_batch *b, struct cq *q);

/*
 * batch_numbers.c. Prepares the next record: *m becomes the message to encode. If its properties contain queue offsets,
 * they are built in b->text, and b->numbers gets their positions in that text, from index `first` on. Returns PUT_OK,
 * or why the message is refused.
 */
enum put_status batch_numbers_prepare(struct store_batch *b, const struct store_msg *given, struct msg *m);
/* Removes the queue offsets of refused records from b->numbers, from index `first` on. */
void batch_numbers_forget(struct store_batch *b, size_t first);
void batch_release_queues(struct store_batch *b); /* releases those that batch_numbers_prepare has retained */
/* Converts the positions of a record's queue offsets (b->numbers from index `first` on) to positions in the encoded
 * record. */
void batch_numbers_place(struct store_batch *b, size_t first, uint32_t record, size_t encoded);
/* Writes the queue offsets of b->numbers into the properties of the records. The caller holds the append lock and has
 * set the base offsets of the queues. False: out of memory, or an offset has more digits than there is room for. */
bool batch_numbers_fill(struct store_batch *b);

#endif
