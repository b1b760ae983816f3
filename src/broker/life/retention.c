#include "broker/life/retention.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/counts/own_troubles.h"
#include "broker/discard/discard.h"
#include "broker/ha/oldest_waiting.h"
#include "broker/ha/refused_topics.h"
#include "broker/loop/waiting.h"
#include "broker/pop/pop_revive.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/transaction/transaction.h"
#include "store/age_clock.h"
#include "store/retention.h"

enum { HOUR_MS = 3600 * 1000 };

static const struct {
    waiting_oldest_fn *oldest;
    waiting_store_anew_fn *store_anew;
} waiting[] = {
    {schedule_oldest_waiting, schedule_store_anew},
    {transactions_oldest_waiting, transactions_store_anew},
    {pop_revive_oldest_waiting, pop_revive_store_anew},
    {timer_oldest_waiting, timer_store_anew},
};

static void on_deleted(void *arg, int64_t from, int64_t to, enum retention_cause cause)
{
    /* A record with DISCARD_EXPIRED proves that nothing waited in the files. */
    static const struct {
        enum discard_reason reason;
        const char *detail;
    } causes[] = {
        [RETENTION_EXPIRED] = {DISCARD_EXPIRED, "commit log files older than fileReservedTime"},
        [RETENTION_EARLY] = {DISCARD_EXPIRED, DISCARD_FILES_EARLY},
        [RETENTION_LOST] = {DISCARD_FORCED, "commit log files deleted by another program"},
    };
    discard_note(arg, &(struct discard){.reason = causes[cause].reason,
                                        .log_offset = from,
                                        .log_size = to - from,
                                        .detail = str_from(causes[cause].detail)});
}

void retention_attach(struct broker *b)
{
    store_retention_attach(b->store, &(struct retention_events){b, on_deleted, refused_topics_set});
}

/* Returns the log offset below which nothing waits, and has what waits below `below` stored anew. */
static int64_t clear_below(struct broker *b, int64_t below)
{
    int64_t lowest = store_log_end(b->store);
    for (size_t i = 0; i < sizeof waiting / sizeof waiting[0]; i++) {
        int64_t oldest = waiting[i].oldest(b);
        if (oldest < below)
            waiting[i].store_anew(b, below);
        if (oldest < lowest)
            lowest = oldest;
    }
    return lowest;
}

static void report_pause(struct broker *b)
{
    char hours[24];
    struct age_pause pause = store_age_pause(b->store);
    snprintf(hours, sizeof hours, "%" PRId64, (pause.left_ms + HOUR_MS - 1) / HOUR_MS);
    own_trouble(b, TROUBLE_CLOCK_JUMPED, pause.left_ms > 0 ? hours : NULL);
}

void retention_step(struct broker *b)
{
    report_pause(b);
    if (broker_is_slave(b)) /* its master answers: serve/ha/table_copy_retention.c */
        return;
    int64_t below = store_retention_question(b->store);
    bool wanted = oldest_waiting_is_wanted(b);
    if (!wanted && below == 0)
        return;
    int64_t oldest = broker_waits(b) ? WAITING_UNKNOWN : clear_below(b, max_i64(below, oldest_waiting_to_clear(b)));
    bool keeps_file = oldest < below, copied = oldest_waiting_is_copied(b, &oldest);
    if (copied)
        oldest_waiting_set(b, oldest);
    if (below > 0 && (copied || keeps_file))
        store_retention_answer(b->store, oldest);
    else if (below > 0)
        store_retention_postpone(b->store, below);
}
