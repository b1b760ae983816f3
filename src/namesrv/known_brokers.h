/*
 * Brokers that this name server knows, saved in brokers.json beside the key-value table. After a restart the name
 * server can report those that do not come back. Without the file they would be forgotten if all name servers ended at
 * once, or if there is only one.
 *
 * Only known_brokers_save is thread-safe.
 */
#ifndef CROCKET_NAMESRV_KNOWN_BROKERS_H
#define CROCKET_NAMESRV_KNOWN_BROKERS_H

#include "base/err.h"
#include "namesrv/routes.h"

enum { BROKERS_BACK_MS = 60000 }; /* time after the start by which all running brokers have registered again */

struct known_brokers;

/* Reads brokers.json in the folder, and keeps it up to date. Brokers from the file have until back_ms to register
 * before they count as gone. A file that cannot be read is ignored. Returns NULL if the thread cannot be started. */
struct known_brokers *known_brokers_start(struct routes *routes, const char *folder, int64_t back_ms, struct err *err);
/* Saves changes now, and waits for the disk. Fails if an outdated file stays. */
int known_brokers_save(struct known_brokers *k, struct err *err);
void known_brokers_stop(struct known_brokers *k); /* stops the thread and saves a last time; accepts NULL */
void known_brokers_free(struct known_brokers *k); /* accepts NULL */

#endif
