#include "broker/counts/health.h"

#include "broker/broker_int.h"
#include "store/disk_watch.h"
#include <errno.h>
#include <stdio.h>

enum { UNSAVED_MS = 1500 }; /* a single failure, as for lack of file descriptors, moves no master */

void health_note_in_sync(struct broker *b, bool is_in_sync)
{
    b->health.is_in_sync = is_in_sync;
}

void health_note_cut_off(struct broker *b, bool is_cut_off)
{
    b->health.is_cut_off = is_cut_off;
}

void health_note_unsaved(struct broker *b, const struct err *why)
{
    struct health_notes *n = &b->health;
    int64_t now = clock_mono_ms(), since = 0;
    if (why == NULL) {
        n->unsaved_since_ms = 0;
        n->stays_unsaved = false;
        return;
    }
    if (why->code == ETIMEDOUT) /* the table waits for a sync of the log, which the store times itself */
        return;
    if (!atomic_compare_exchange_strong(&n->unsaved_since_ms, &since, now) && now - since >= UNSAVED_MS)
        n->stays_unsaved = true;
}

bool health_has_unsaved(const struct broker *b)
{
    return b->health.unsaved_since_ms || b->health.stays_unsaved;
}

static bool is_catching_up(const struct broker *b)
{
    return store_rebuilding(b->store) || (broker_is_slave(b) && !b->health.is_in_sync);
}

static enum health verdict_on(const struct broker *b, const struct disk_facts *disk)
{
    bool is_unsaved = b->health.stays_unsaved;
    if (disk->is_overdue)
        return HEALTH_DISK_HANGS;
    /* Writes can fail for lack of room before the cleaner's next round finds the disk full. */
    if (disk->is_full || (disk->is_nearly_full && (disk->fails || is_unsaved)))
        return HEALTH_DISK_FULL;
    if (disk->fails)
        return HEALTH_DISK_UNWRITABLE;
    if (is_unsaved)
        return HEALTH_TABLES_UNSAVED;
    if (b->health.is_cut_off)
        return HEALTH_CUT_OFF;
    return is_catching_up(b) ? HEALTH_CATCHING_UP : HEALTH_OK;
}

void broker_health(const struct broker *b, struct health_report *out)
{
    struct disk_facts disk;
    store_disk_facts(b->store, &disk);
    *out = (struct health_report){.verdict = verdict_on(b, &disk),
                                  .disk_wait_ms = disk.wait_ms < INT32_MAX ? (int32_t)disk.wait_ms : INT32_MAX,
                                  .disk_is_nearly_full = disk.is_nearly_full};
    if (!health_can_write(out->verdict))
        snprintf(out->disk, sizeof out->disk, "%s",
                 out->verdict == HEALTH_TABLES_UNSAVED ? b->config_dir : disk.folders);
}

bool broker_disk_hangs(const struct broker *b)
{
    struct disk_facts disk;
    store_disk_facts(b->store, &disk);
    return disk.is_overdue;
}
