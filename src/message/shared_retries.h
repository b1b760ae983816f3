/*
 * %RETRY%shop_orders is the retry topic of the group shop_orders, and also the old name for that of the group shop's pops
 * of the topic orders. These functions tell the records in such a topic apart. In doubt both are false, so that both
 * groups get the record.
 *
 * Thread-safe.
 */
#ifndef CROCKET_MESSAGE_SHARED_RETRIES_H
#define CROCKET_MESSAGE_SHARED_RETRIES_H

#include "message/message.h"

/* Returns whether the record surely belongs to a group that pulls the retry topic, and not to pops of the topic `popped`. */
bool retry_is_of_pulls(const struct msg *m, struct str popped);
/* Returns whether it surely belongs to the pops of some group. */
bool retry_is_of_pops(const struct msg *m);

#endif
