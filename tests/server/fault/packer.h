/*
 * A producer of libcrocket with many messages under way, which therefore leave in common requests. It tries each message
 * once, so that one that is stored twice is the server's fault.
 *
 * Threads: one caller for each packer.
 */
#ifndef CROCKET_FAULT_PACKER_H
#define CROCKET_FAULT_PACKER_H

#include "crocket/crocket.h"

enum { PACKER_BURST = 32 };

crocket_producer *packer_new(const char *namesrv); /* returns NULL when out of memory */

/* Sends the messages together and waits for all results. stored[i]: message i was acknowledged with SEND_OK, and knows its
 * queue and offset. Returns how many were. */
size_t packer_send(crocket_producer *packer, crocket_message *messages[PACKER_BURST], bool stored[PACKER_BURST]);

#endif
