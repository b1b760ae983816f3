/* Asks the master whether it still needs the oldest log files of this replica (broker/ha/oldest_waiting.h), and
 * tells it how much room this disk has left: the smallest disk in sync decides when a topic is refused. */
#include "base/minmax.h"
#include "broker/counts/health.h"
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
static bool wheel_has_passed(struct table_copy *c)
{
    struct table_copy_expiry *e = &c->expiry;
    return timer_has_saved(c->broker, c->applied.serial > e->copies ? &e->timer : NULL) ||
           clock_mono_ms() >= e->until_ms;
}

/* Returns the log offset below which this replica may delete; -1: that is not known yet. A response is kept until it holds,
 * since a replica that lags never reaches the end of the log that the latest one names. */
static int64_t unneeded_below(struct table_copy *c, const struct rmq_oldest_waiting *w)
{
    struct store *s = broker_store(c->broker);
    struct table_copy_expiry *e = &c->expiry;
    int64_t file = broker_store_configuration(c->broker)->mappedFileSizeCommitLog;
    if (w->offset < store_log_begin(s) + file)
        return w->offset;
    /* One that is so far behind is not in sync, and may need the room to catch up. */
    if (store_retention_is_urgent(s) && w->log_end - store_log_end(s) > file)
        return w->offset;
    if (e->unneeded_below == 0 || w->log_end < e->log_end)
        *e = (struct table_copy_expiry){e->file_end, w->offset, w->log_end, c->copies, clock_mono_ms() + WHEEL_MS};
    if (e->log_end > store_log_end(s)) {
        e->until_ms = clock_mono_ms() + WHEEL_MS;
        return -1;
    }
    return wheel_has_passed(c) ? min_i64(e->unneeded_below, w->offset) : -1;
}

static int64_t room_in_sync(struct broker *b)
{
    struct health_report health;
    broker_health(b, &health);
    return health.verdict == HEALTH_OK ? store_room(broker_store(b)) : ROOM_UNLIMITED;
}

int table_copy_retention(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct store *s = broker_store(c->broker);
    struct table_copy_expiry *e = &c->expiry;
    struct rmq_oldest_waiting w;
    int64_t question = store_retention_question(s);
    bool is_urgent = store_retention_is_urgent(s);
    e->file_end = question > 0 ? question : e->file_end;
    /* Without a question nothing is to be stored anew, but the store wants to know what has stopped waiting. */
    bool asks = e->file_end || is_urgent;
    int64_t room = room_in_sync(c->broker);
    if (!asks && room == ROOM_UNLIMITED)
        return 0;
    if (rmq_oldest_waiting(client, master, is_urgent ? e->file_end : 0, room, &w, err))
        return -1;
    int64_t offset = asks ? unneeded_below(c, &w) : -1;
    if (offset < 0)
        return 0;
    store_retention_answer(s, offset);
    *e = (struct table_copy_expiry){0};
    return 0;
}
