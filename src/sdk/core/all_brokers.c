/*
 * A broker asks about open transactions only on connections that clients have opened. A producer that has just started
 * does not know which brokers have those of its predecessor, so it stays connected to all of them.
 *
 * They are in the route of a system topic that every broker of every RocketMQ version has. Brokers without automatic
 * topic creation lack TBW102, and proxies do not answer GET_BROKER_CLUSTER_INFO.
 */
#include "sdk/core/core_int.h"

#include "message/topic_names.h"
#include "os/clock.h"

enum {
    EVERY_MS = 1000,
    /* Unanswered probes, about a minute, after which a broker no longer makes the route be requested sooner: it may be
     * of another cluster, which this machine never reaches. */
    PROBES_MOST = 16,
};

static void route_came(struct route_wait *w, struct route *r, const crocket_error *why)
{
    struct core *c = LIST_ENTRY(w, struct core, all_brokers.wait);
    if (r)
        members_changed(c);
    else if (why->cause == CROCKET_DENIED || why->cause == CROCKET_REFUSED) /* by Java's proxy, which has users */
        net_timer_set(c->loop, &c->all_brokers.timer, c->conf.route_ms);
}

/* Connects again to brokers that have restarted, and finds the successors of those that are gone. */
static void stay_connected(struct route *r, const struct core_broker *b)
{
    for (size_t i = 0; i < b->count; i++) {
        struct server *s = b->at[i].server;
        if (s->pace.doubt && s->pace.probes < PROBES_MOST) {
            route_doubt(r);
        } else if (!s->pace.doubt && !s->greeted) {
            s->greeted = true;
            members_greet(s, NULL);
        }
    }
}

static void check_connections(struct net_loop *l, struct net_timer *t)
{
    struct core *c = LIST_ENTRY(t, struct core, all_brokers.timer);
    struct all_brokers *all = &c->all_brokers;
    struct route *r = route_now(c, STR_LIT(SELF_TEST_TOPIC));
    net_timer_set(l, t, EVERY_MS);
    for (size_t i = 0; r && i < r->broker_count; i++)
        stay_connected(r, r->brokers[i]);
    if (r || all->wait.topic)
        return;
    all->wait.fn = route_came;
    all->wait.until_ms = clock_mono_ms() + c->conf.route_ms;
    route_wait(c, STR_LIT(SELF_TEST_TOPIC), &all->wait);
}

void core_join_everywhere(struct core *c, struct core_member *m)
{
    if (m->is_everywhere)
        return;
    m->is_everywhere = true;
    if (c->all_brokers.members++)
        return;
    c->all_brokers.timer.fn = check_connections;
    net_timer_set(c->loop, &c->all_brokers.timer, 0);
}

void all_brokers_leave(struct core *c, const struct core_member *m)
{
    if (!m->is_everywhere || --c->all_brokers.members)
        return;
    route_wait_no_more(&c->all_brokers.wait);
    net_timer_cancel(c->loop, &c->all_brokers.timer);
}
