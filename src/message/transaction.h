/* What brokers and clients both know about transactions. */
#ifndef CROCKET_MESSAGE_TRANSACTION_H
#define CROCKET_MESSAGE_TRANSACTION_H

#include "base/str.h"

/* Remarks of refusals after which no broker asks about the transaction. Their response codes have other meanings, too,
 * so clients look for these texts. The second is also that of Java's broker. */
#define TRANSACTION_DECIDED_BEFORE "the first decision stands"
#define TRANSACTION_NOT_FOUND      "Find prepared transaction message failed"

/* property that tells a transaction from an earlier one with the same id and born time */
#define TRANSACTION_SERIAL "TRAN_SERIAL"
/* Property of a half message whose checks have become rare: the time of the last one. */
#define TRANSACTION_LAST_CHECK "TRAN_LAST_CHECK_TIME"

/* An undecided transaction, as operators see it. */
struct open_transaction {
    struct str id, topic, producer_group;
    struct str keys; /* null for a user who may not read the topic */
    int64_t since_ms, checks;
    int64_t physical_offset, queue_offset; /* of the newest copy of its half message */
};

#endif
