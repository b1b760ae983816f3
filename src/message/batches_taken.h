#ifndef CROCKET_MESSAGE_BATCHES_TAKEN_H
#define CROCKET_MESSAGE_BATCHES_TAKEN_H

/* Which inner batches (inner_batch.h) a reader can unpack itself. It gets all others as single messages. */
enum batches_taken { TAKES_NO_BATCHES, TAKES_PLAIN_BATCHES, TAKES_ALL_BATCHES };

#endif
