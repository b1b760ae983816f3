/* The transitions of broker/role.h, and the work that each needs. serve/ha decides when they happen. */
#include "base/log.h"
#include "broker/access/configured.h"
#include "broker/admin/new_queues.h"
#include "broker/client/lock_manager.h"
#include "broker/grant/grant_log.h"
#include "broker/ha/epochs.h"
#include "broker/ha/replicas.h"
#include "broker/ha/table_origins.h"
#include "broker/life/floors.h"
#include "broker/life/grants.h"
#include "broker/life/leases.h"
#include "broker/life/services.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "broker/topic/topic_renamed.h"
#include "os/thread.h"
#include "store/replica.h"
#include "tier/tier.h"
#include <assert.h>
#include <errno.h>

int broker_begin_epoch(struct broker *b, int32_t epoch, struct err *err)
{
    /* The first epoch begins at offset 0, so it includes messages from the time without a controller. */
    struct epoch begun = {epoch, b->epochs && epochs_last(b->epochs).number ? store_log_end(b->store) : 0};
    if (b->epochs && epochs_add(b->epochs, begun, err) < 0)
        return -1;
    if (broker_is_master(b))
        grants_continue(b);
    topic_version_promote(b->topics, epoch);
    topic_mappings_follow_name(b->topics, str_from(b->conf->brokerName));
    return 0;
}

static int lead(struct broker *b, struct err *err)
{
    timer_wake(b->timer);
    return services_load(b, SERVICES_OF_LEADER, err) ? -1 : services_start(b, SERVICES_OF_LEADER, err);
}

int broker_promote(struct broker *b, int32_t epoch, struct err *err)
{
    struct refusal no;
    if (broker_begin_epoch(b, epoch, err) || floors_fit_to_log(b, err))
        return -1;
    locks_lost(b->locks);
    leases_settle(b);
    pop_state_find_log(b);
    for (enum copied_table t = 0; t < COPIED_TABLES; t++)
        table_has_come(b, t);
    broker_role_set(b, BROKER_MASTER);
    if (b->tier)
        tier_promote(b->tier);
    topics_renew(b->topics);
    broker_finish_undeletes(b);
    new_topics_ask_all(b);
    store_take_sends(b->store);
    grants_step(b);
    if (!access_settle(b->access, &no))
        LOG(LOG_ERROR, "broker", "the new secrets of the configuration do not count yet: %s", no.text);
    return lead(b, err);
}

bool broker_demote(struct broker *b, int64_t next, int64_t timeout_ms, struct err *err)
{
    /* Requests that were admitted before forwarding began are served by a master. Then waiting pops that have just been
     * resumed: after that no lease changes, so the next master can copy them. */
    net_pool_settle(b->pool, timeout_ms / 4);
    broker_role_set(b, BROKER_RESIGNING);
    net_pool_settle(b->pool, timeout_ms / 4);
    pops_wake_all(b);
    services_hand_over(b, timeout_ms / 2);
    store_refuse_sends(b->store);
    /* The time for copying counts from here: a service may have waited for replicas that have left for the next master. */
    int64_t end = store_log_end(b->store), until = clock_mono_ms() + timeout_ms;
    bool whole;
    while (!(whole = replicas_these_have(b->replicas, &next, 1, end)) &&
           replicas_these_have(b->replicas, &next, 1, 0) && clock_mono_ms() < until)
        thread_sleep_ms(1);
    assert(store_log_end(b->store) <= end); /* the next master would lack a later record */
    /* Must happen before the next master copies the consumer offsets: offsets that are committed to this broker later
     * are reported to the next master. */
    offset_follow(b->offsets);
    broker_role_set(b, BROKER_SLAVE);
    if (whole) {
        services_handed_over(b);
        replicas_follow(b->replicas);
    }
    /* Wakes the connections to replicas: they are closed because this broker is no longer master. */
    replicas_grown(b->replicas);
    err_set(err, ETIMEDOUT, "the next master lacks messages");
    return whole && services_start(b, SERVICES_OF_REPLICA, err) == 0;
}

void broker_depose(struct broker *b)
{
    if (broker_is_slave(b))
        return;
    broker_role_set(b, BROKER_RESIGNING);
    broker_role_set(b, BROKER_SLAVE);
}

void broker_serve_alone(struct broker *b)
{
    atomic_store(&b->grants->is_unread, !broker_leads(b));
    if (net_loop_current() == NULL)
        grants_read_masters(b);
}

int broker_act(struct broker *b, bool acts, int64_t timeout_ms, struct err *err)
{
    if (broker_is_master(b) || broker_acts(b) == acts)
        return 0;
    services_hand_over(b, timeout_ms);
    if (acts) {
        broker_serve_alone(b);
        pop_state_find_log(b);
    }
    broker_role_set(b, acts ? BROKER_ACTING : BROKER_SLAVE);
    if (acts) {
        atomic_store(&b->ahead, true);
        locks_lost(b->locks);
    }
    return acts && lead(b, err) ? -1 : services_start(b, SERVICES_OF_REPLICA, err);
}
