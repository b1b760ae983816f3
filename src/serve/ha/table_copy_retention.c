/* Asks the master whether it still needs an expired log file of this replica (broker/ha/oldest_waiting.h). */
#include "client/admin/trash.h"
#include "os/clock.h"
#include "serve/ha/table_copy_int.h"
#include "store/retention.h"
#include "store/store.h"

enum {
    WHEEL_MS = 20000
}; /* a wheel that cannot be saved holds a deletion up for so long: the disk may need the room */

/* As master this broker would otherwise report the timed messages of the file as lost. Only progress that was copied after
 * the master's word is known to cover them. */
static bool wheel_has_passed(struct table_copy *c, int64_t offset)
{
    struct table_copy_expiry *e = &c->expiry;
    bool is_later = e->unneeded_below > 0 && c->applied.serial > e->copies;
    if (e->unneeded_below == 0) {
        e->unneeded_below = offset;
        e->copies = c->copies;
        e->until_ms = clock_mono_ms() + WHEEL_MS;
    }
    return timer_has_saved(c->broker, is_later ? &e->timer : NULL) || clock_mono_ms() >= e->until_ms;
}

int table_copy_retention(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct store *s = broker_store(c->broker);
    struct table_copy_expiry *e = &c->expiry;
    int64_t offset, log_end, question = store_retention_question(s);
    e->file_end = question > 0 ? question : e->file_end;
    if (e->file_end == 0)
        return 0;
    if (rmq_oldest_waiting(client, master, &offset, &log_end, err))
        return -1;
    if (offset < 0 || log_end > store_log_end(s) || (offset >= e->file_end && !wheel_has_passed(c, offset)))
        return 0;
    store_retention_answer(s, e->unneeded_below && e->unneeded_below < offset ? e->unneeded_below : offset);
    *e = (struct table_copy_expiry){0};
    return 0;
}
