/*
 * What clients of a cluster saw, as lines of a text file in the order in which it happened:
 *
 *   send WRITER NUMBER GROUP QUEUE            before the request leaves
 *   pack WRITER NUMBER                        the same, if the client library chooses the queue
 *   ack WRITER NUMBER GROUP QUEUE OFFSET      after SEND_OK came
 *   read READER GROUP QUEUE OFFSET WRITER NUMBER        a consumer was given this message
 *   moved READER GROUP QUEUE OFFSET           it was told to go on there, as there is nothing where it was
 *   stored REPLICA GROUP QUEUE OFFSET WRITER NUMBER     found at the end, offsets rising
 *   end REPLICA GROUP QUEUE OFFSET            where the queue ends, after its last "stored"
 *
 * The group is a broker's name. Writer and number are in the message's body; -1 -1 is a body that is none of the writers'.
 */
#ifndef CROCKET_CLUSTER_HISTORY_H
#define CROCKET_CLUSTER_HISTORY_H

#include "base/err.h"

#include <stdint.h>
#include <stdio.h>

struct history_counts {
    int64_t sent, acknowledged, read, stored;
};

/* Whether all of it fits together: nothing acknowledged is lost, every queue is without gap, twice and change, all
 * replicas are alike, what a consumer saw stayed, and what was sent after something was acknowledged or seen stands
 * behind it. 0, or -1 with the first contradiction. */
int history_check(FILE *in, struct history_counts *counts, struct err *err);

#endif
