/*
 * What retention asks those who keep messages waiting in the log: delay levels, timers, transactions and pops. Each of
 * them has a row with these two functions in life/retention.c. A commit log file is deleted only when
 * nothing waits in it.
 *
 * Both are called on the background thread of a master, about once a second while a file is kept, and seldom
 * otherwise. They may read the disk, but must not wait for replicas.
 */
#ifndef CROCKET_BROKER_LOOP_WAITING_H
#define CROCKET_BROKER_LOOP_WAITING_H

#include <stdint.h>

struct broker;

#define WAITING_NONE    INT64_MAX  /* nothing waits */
#define WAITING_UNKNOWN INT64_C(0) /* it cannot be told now: no file is deleted */

/* Returns the lowest log offset of a record that is still needed; a lower value is safe. A record that was delivered
 * or stored anew is needed until that is confirmed (progress_is_confirmed), and a restart would not go back to it. */
typedef int64_t waiting_oldest_fn(struct broker *b);
/* Has everything stored anew that waits below this log offset. It may return before that is done, and is called again
 * until the oldest offset is no longer below. */
typedef void waiting_store_anew_fn(struct broker *b, int64_t below);

#endif
