/*
 * What the store knows about the disk under it. Its threads note that as they work, so asking never touches the disk and
 * takes no lock: it also works while the disk hangs.
 *
 * Threads: any.
 */
#ifndef CROCKET_STORE_DISK_WATCH_H
#define CROCKET_STORE_DISK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct store;

struct disk_facts {
    int64_t append_ms; /* how long the running append has taken; 0: none is running */
    int64_t wait_ms;   /* longest append or sync that is running, or has ended lately */
    bool is_overdue;   /* that is much longer than a working disk needs */
    bool is_full;
    bool is_nearly_full; /* known only after store_probe_disk */
    bool fails;          /* writes fail for another reason */
    const char *folders; /* of the commit log; valid until store_close */
};

void store_disk_facts(const struct store *s, struct disk_facts *out);
/* From now on the store measures every second how full its disk is, and syncs a small file if it has synced nothing else.
 * Otherwise an idle broker whose disk hangs would seem healthy, and could be made master. */
void store_probe_disk(struct store *s);

#endif
