#include "broker/life/services.h"

#include "base/log.h"
#include "broker/admin/backlogs.h"
#include "broker/admin/blocked_queue.h"
#include "broker/admin/emptied_queues.h"
#include "broker/client/member_filters.h"
#include "broker/discard/discards.h"
#include "broker/ha/deletions.h"
#include "broker/ha/digest.h"
#include "broker/ha/log_identity.h"
#include "broker/ha/replicas.h"
#include "broker/ha/undeletes.h"
#include "broker/history/broker_history.h"
#include "broker/lane/lanes.h"
#include "broker/life/background.h"
#include "broker/life/floors.h"
#include "broker/life/leases.h"
#include "broker/life/retry_topics.h"
#include "broker/loop/stranded.h"
#include "broker/mirror/due_queues.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_revive.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction.h"

/*
 * A row for each service, in the order in which they start and stop:
 *
 *   SERVICE(member of struct broker, runs on, functions: start, stop, free,
 *           expressions: create (true if that went well), load,
 *           hand over, handed over)
 */
/* clang-format off */
#define SERVICES(SERVICE) \
    SERVICE(schedule, SERVICES_OF_LEADER, schedule_start, schedule_stop, schedule_free, \
            b->schedule = schedule_new(b), 0, \
            schedule_hand_over(b->schedule), schedule_handed_over(b->schedule)) \
    SERVICE(timer, SERVICES_OF_REPLICA, timer_start, timer_stop, timer_free, \
            !b->store_conf->timerWheelEnable || (b->timer = timer_new(b)), timer_load(b->timer, err), \
            timer_hand_over(b->timer, timeout_ms), timer_handed_over(b->timer)) \
    SERVICE(transactions, SERVICES_OF_LEADER, transactions_start, transactions_stop, transactions_free, \
            b->transactions = transactions_new(b), 0, \
            (broker_is_master(b) ? transactions_hand_over : transactions_stop)(b->transactions), (void)0) \
    SERVICE(revive, SERVICES_OF_LEADER, pop_revive_start, pop_revive_stop, pop_revive_free, \
            b->revive = pop_revive_new(b), load_pops(b, err), \
            pop_revive_stop(b->revive), (void)0) \
    SERVICE(due_queues, SERVICES_OF_LEADER, due_queues_start, due_queues_stop, due_queues_free, \
            b->due_queues = due_queues_new(b), 0, \
            due_queues_stop(b->due_queues), (void)0) \
    SERVICE(lanes, SERVICES_OF_REPLICA, lanes_start, lanes_stop, lanes_free, \
            b->lanes = lanes_new(b), lanes_load(b->lanes), \
            lanes_stop(b->lanes), (void)0)

/* The tasks follow the services, in this order: TASK(its bit, start, stop) */
#define TASKS(TASK) \
    TASK(TASKS_JOURNAL, discards_start(b->discards, replication, err), discards_stop(b->discards)) \
    TASK(TASKS_SERVING, stranded_start(b->stranded, err), stranded_stop(b->stranded)) \
    TASK(TASKS_HOUSEKEEPING, floors_start(b->floors, err), floors_stop(b->floors)) \
    TASK(TASKS_READING_LOG, (undeletes_start(b->undeletes), 0), undeletes_stop(b->undeletes)) \
    /* Once, so that a copy of the directory has the id as soon as the broker is ready. */ \
    TASK(TASKS_HOUSEKEEPING, ((void)log_identity_refresh(b), 0), (void)0) \
    TASK(TASKS_READING_LOG, emptied_queues_start(b->emptied, err), emptied_queues_stop(b->emptied)) \
    TASK(TASKS_HOUSEKEEPING, backlogs_start(b->backlogs, err), backlogs_stop(b->backlogs)) \
    TASK(TASKS_HOUSEKEEPING, background_start(b, err), background_stop(b)) \
    TASK(TASKS_SERVING, broker_history_start(b->history, err), broker_history_stop(b->history, b->comes_again))
/* clang-format on */
#define RUNS(member, runs_on) (b->member && (which & (runs_on)))

/* Returns the end offset of a queue, including messages that consumers cannot see yet. 0 if nothing was ever stored in
 * the queue; -1 if its topic does not exist. */
static int64_t end_of_queue(void *arg, struct str topic, int32_t queue_id)
{
    const struct broker *b = arg;
    const struct cq *q = store_queue(b->store, topic, queue_id, false);
    return q ? cq_next(q) : topic_settings(b->topics, topic) ? 0 : -1;
}

/* If a power failure cut off the end of a queue, or a backup or this former replica does not have it, groups that had
 * consumed that part continue at the present end, even if their consumers are running; otherwise they would skip as many new messages. */
static int load_pops(struct broker *b, struct err *err)
{
    /* An acting slave may lack the last messages, but its master may have them. */
    if (broker_is_slave(b))
        return pop_revive_load(b->revive, err);
    if (retry_topics_restore(b, err) < 0 || floors_fit_to_log(b, err) < 0)
        return -1;
    bool lost = undeletes_take_doubt(b->undeletes) || store_lost_power(b->store) || store_is_copy(b->store);
    if (!lost && offset_are_masters(b->offsets) && !digest_fetches(b))
        return pop_revive_load(b->revive, err);
    offset_set_back(b->offsets, lost, end_of_queue, b);
    if (pop_revive_load(b->revive, err) < 0)
        return -1;
    /* Once the queues have grown, offsets that were set back would seem valid after a crash. */
    if (offset_save_changes(b->offsets, err) < 0)
        LOG(LOG_ERROR, "broker", "%s", err->text);
    return 0;
}

static void load_replica(struct broker *b)
{
    deletions_repeat(b);
    pop_state_set_back(b, end_of_queue);
    if (broker_is_master(b))
        leases_settle(b);
    const struct cq *timed = b->timer ? NULL : store_queue(b->store, STR_LIT(TIMER_TOPIC), 0, false);
    if (timed && cq_max(timed) > cq_min(timed))
        LOG(LOG_WARN, "broker",
            "there are messages with a delivery time, and none of them is delivered while timerWheelEnable is off");
}

bool services_new(struct broker *b)
{
    offset_set_members(b->offsets, blocker_count_members, b);
#define NEW(member, runs_on, start, stop, free, create, ...) &&(create)
    return true SERVICES(NEW);
}

int services_load(struct broker *b, unsigned which, struct err *err)
{
    if (which & SERVICES_OF_REPLICA)
        load_replica(b);
    if (which & SERVICES_OF_LEADER)
        atomic_store(&b->master_since_ms, clock_mono_ms());
    filter_record_load(b->member_filters);
#define LOAD(member, runs_on, start, stop, free, create, load, ...) || (RUNS(member, runs_on) && (load) < 0)
    return false SERVICES(LOAD) ? -1 : 0;
}

int services_start(struct broker *b, unsigned which, struct err *err)
{
    const struct discard_replication replication = {replicas_tables_changed, replicas_have_tables};
#define START(member, runs_on, start, ...) || (RUNS(member, runs_on) && start(b->member, err) < 0)
#define START_TASK(bit, start, stop)       || ((which & (bit)) && (start) < 0)
    return false SERVICES(START) TASKS(START_TASK) ? -1 : 0;
}

void services_hand_over(struct broker *b, int64_t timeout_ms)
{
#define HAND_OVER(member, runs_on, start, stop, free, create, load, hand_over, handed_over) hand_over;
    SERVICES(HAND_OVER)
}

void services_handed_over(struct broker *b)
{
#define HANDED_OVER(member, runs_on, start, stop, free, create, load, hand_over, handed_over) handed_over;
    SERVICES(HANDED_OVER)
}

void services_stop(struct broker *b, unsigned which)
{
#define STOP_TASK(bit, start, stop)             (which & (bit)) ? stop : (void)0;
#define STOP(member, runs_on, start, stop, ...) STOP_TASK(runs_on, start, stop(b->member))
    SERVICES(STOP)
    TASKS(STOP_TASK)
}

void services_free(struct broker *b)
{
#define FREE(member, runs_on, start, stop, free, ...) free(b->member);
    SERVICES(FREE)
}
