/*
 * A slave with a fixed role acts for its dead master while it has the smallest id of the brokers that are alive
 * (enableSlaveActingMaster). The name servers say which these are. They may be wrong for a moment after their own restart,
 * so a slave that copies the log of its master never acts.
 *
 * When the master starts again, before it delivers anything:
 *
 *   1. It tells its slaves that it is back. The acting one stops to act, and then answers.
 *   2. It asks them how far they have come, and continues there (broker_take_back).
 */
#include "base/log.h"
#include "broker/ha/copying.h"
#include "client/admin/broker.h"
#include "os/clock.h"
#include "serve/ha/broker_server_int.h"
#include "store/replica.h"
#include <errno.h>

enum {
    END_MS = 1000, /* how long the end may take of what an acting slave delivers at the moment */
    AGAIN_MS = 1000,
    WAIT_MS = 2500, /* how long a slave lets its master wait, which needs an answer within 3 s */
    LOOK_MS = 2,
    START_MS = 10000, /* time in which a master that is back has registered with the name servers */
    ASK_SLAVE_MS = 3000,
};

/* ---- the slave ---- */

void acting_group_is(void *arg, int64_t smallest)
{
    struct broker_server *s = arg;
    if (!s->may_act)
        return;
    atomic_store(&s->smallest, smallest);
    if (smallest != s->options.conf->brokerId)
        broker_master_leads(s->broker);
    if ((smallest == s->options.conf->brokerId) != broker_acts(s->broker))
        repeater_wake(&s->thread);
}

/* Called when the master is back. Waits until this slave does not act any more. */
void acting_master_returns(void *arg)
{
    struct broker_server *s = arg;
    if (!s->may_act)
        return;
    int64_t now = clock_mono_ms();
    atomic_store(&s->back_until_ms, now + START_MS);
    repeater_wake(&s->thread);
    while (broker_acts(s->broker) && clock_mono_ms() < now + WAIT_MS)
        thread_sleep_ms(LOOK_MS);
}

static bool should_act(const struct broker_server *s)
{
    return atomic_load(&s->smallest) == s->options.conf->brokerId &&
           clock_mono_ms() >= atomic_load(&s->back_until_ms) && !broker_is_following(s->broker);
}

int64_t acting_take(struct broker_server *s)
{
    const char *name = s->options.conf->brokerName;
    struct err err;
    if (s->broker == NULL || !life_is_slave(s))
        return INT32_MAX;
    bool acts = should_act(s);
    if (acts == broker_acts(s->broker))
        return INT32_MAX;
    if (broker_act(s->broker, acts, END_MS, &err)) {
        LOG(LOG_ERROR, "ha", "cannot act for the master of %s: %s; trying again", name, err.text);
        return AGAIN_MS;
    }
    if (acts && !s->options.conf->enableRemoteEscape)
        LOG(LOG_WARN, "ha",
            "the master of %s is gone: its delayed messages wait, as this slave may send them to no other master; "
            "enableRemoteEscape=true allows that",
            name);
    else if (acts)
        LOG(LOG_WARN, "ha", "the master of %s is gone: this slave delivers its delayed and popped messages", name);
    else
        LOG(LOG_INFO, "ha", "%s has another leader again: this slave only copies and serves consumers", name);
    return INT32_MAX;
}

void acting_open(struct broker_server *s)
{
    atomic_store(&s->smallest, NOTHING);
    s->may_act = life_is_slave(s) && s->control == NULL && s->options.conf->enableSlaveActingMaster;
}

/* ---- the master ---- */

/* Continues where a slave has come to. Returns -1 with err if it does not answer. */
static int take_back_from(struct broker_server *s, struct rmq_client *c, const char *slave, struct err *err)
{
    static const struct {
        enum copied_table table;
        int32_t code;
    } asked[] = {{COPY_CONSUMER_OFFSETS, REQ_GET_ALL_CONSUMER_OFFSET},
                 {COPY_DELAY_OFFSETS, REQ_GET_ALL_DELAY_OFFSET},
                 {COPY_TIMER_CHECKPOINT, REQ_GET_TIMER_CHECK_POINT}};
    char ha[BROKER_HA_ADDRESS];
    struct rmq_ha_status status;
    if (rmq_master_returns(c, slave, str_from(broker_ha_address(s->broker, ha)), str_from(broker_address(s->broker)),
                           store_log_end(broker_store(s->broker)), err))
        return -1;
    /* If this master has lost the end of its log, the slave's offsets count messages that it does not have. */
    if (rmq_ha_status(c, slave, &status, err))
        return -1;
    if (status.log_end > store_log_end(broker_store(s->broker)))
        return err_set(err, ERANGE, "its log is longer than this master's");
    for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
        struct str text;
        if (rmq_table(c, slave, asked[i].code, &text, err) || broker_take_back(s->broker, asked[i].table, text, err))
            return -1;
    }
    return 0;
}

static void take_back(struct broker_server *s, struct rmq_client *c)
{
    const char *name = s->options.conf->brokerName;
    struct cluster_info info;
    struct err err;
    if (rmq_cluster(c, &info, &err)) {
        LOG(LOG_WARN, "ha", "no name server says whether a slave has acted for this master: %s", err.text);
        return;
    }
    const struct broker_data *group = cluster_info_broker(&info, str_from(name));
    for (size_t i = 0; group && i < group->addr_count; i++) {
        const char *slave = arena_strz(&c->arena, group->addrs[i].addr);
        if (group->addrs[i].id == 0 || slave == NULL)
            continue;
        if (take_back_from(s, c, slave, &err))
            LOG(LOG_WARN, "ha", "messages that the slave %s has delivered may come again: %s", slave, err.text);
        else
            LOG(LOG_INFO, "ha", "this master of %s continues where its slave %s has come to", name, slave);
    }
}

void acting_take_back(struct broker_server *s)
{
    const struct broker_conf *c = s->options.conf;
    struct err err;
    if (life_is_slave(s) || s->control || !c->enableSlaveActingMaster || str_blank(str_from(c->namesrvAddr)))
        return;
    struct peer *peer = peers_take(s->peers, c->namesrvAddr, &err);
    if (peer == NULL)
        return;
    rmq_wait_for(&peer->client, ASK_SLAVE_MS);
    take_back(s, &peer->client);
    peers_give(s->peers, peer, PEER_ANSWERED);
}
