/*
 * Elects masters: among the living brokers that are complete (complete.h), the best one by its last heartbeat
 * (is_preferred). There is no election while a broker that could be better has not sent a heartbeat yet. Acknowledged
 * messages are never given up for a quick election; only an operator, or enableElectUncleanMaster, may choose a broker
 * that is not complete.
 *
 * A broker counts as living until its heartbeat is overdue, so the elected one may be lost already, with its disk. An
 * election therefore keeps the others in the in-sync set (first_in_sync), and one that has nobody to keep waits for a
 * request of the broker itself (has_to_ask), or for its next heartbeat if an operator has chosen it.
 */
#include "controller/decide.h"

#include "controller/complete.h"
#include "model/gone_broker.h"
#include <assert.h>

#define REFUSE(out, cause, ...) ((void)refuse(&(out)->no, REFUSED_CONTROLLER_##cause, __VA_ARGS__))

static enum live_state state_of(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    return live_state(v->live, s->name, id, v->now_ms);
}

static bool is_sick(const struct live_broker *b)
{
    return b && !health_can_write(b->health.verdict);
}

static void propose(struct decision *out, const struct replica_set *s, enum replica_change change, int64_t id)
{
    out->changes = true;
    out->event = (struct replica_event){.change = change, .name = s->name, .id = id};
}

/* ---- ids ---- */

/* Returns the cluster of a group if that is not the given one. Its living brokers know best: the state has the name of
 * the day when the group was founded, and while a cluster is renamed, both names are right. */
static struct str other_cluster(const struct controller_view *v, const struct replica_set *s, struct str cluster)
{
    struct str other = STR_NULL;
    if (s == NULL || s->count == 0 || str_blank(cluster))
        return STR_NULL;
    for (size_t i = 0; i < s->count; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->replicas[i].id);
        if (state_of(v, s, s->replicas[i].id) != LIVE_HERE || b->cluster[0] == '\0')
            continue;
        if (str_eqz(cluster, b->cluster))
            return STR_NULL;
        other = str_from(b->cluster);
    }
    return other.len || str_eq(s->cluster, cluster) ? other : s->cluster;
}

static void apply_id(const struct controller_view *v, const struct replica_set *s, const struct controller_request *rq,
                     struct decision *out)
{
    const struct set_replica *has = s ? replica_by_id(s, rq->id) : NULL;
    struct str code = rq->check_code, address, other = other_cluster(v, s, rq->cluster);
    if (str_blank(rq->name) || str_blank(code)) {
        REFUSE(out, INVALID_REQUEST, "brokerName and registerCheckCode are needed");
    } else if (rq->joins && replica_sets_join(v->replicas, rq->name) != s) {
        REFUSE(out, BROKER_ID_INVALID, "the group of %.*s has another name", STR_ARG(rq->name));
    } else if (rq->id < FIRST_BROKER_ID || (s == NULL && rq->id != FIRST_BROKER_ID)) {
        REFUSE(out, BROKER_ID_INVALID, "broker id %lld cannot be the first of %.*s: ids begin with 1",
               (long long)rq->id, STR_ARG(rq->name));
    } else if (has && !str_eq(has->check_code, code)) {
        REFUSE(out, BROKER_ID_INVALID, "another broker of %.*s has the id %lld", STR_ARG(rq->name), (long long)rq->id);
    } else if (has == NULL && other.len) {
        /* With this code brokers drop the id that they applied for, so nothing keeps the wrong name. */
        REFUSE(
            out, BROKER_ID_INVALID,
            "%.*s belongs to cluster %.*s, not %.*s: correct brokerClusterName, or choose another brokerName. To rename "
            "the cluster, let the broker join under the old name first; then change the name in brokerClusterName and "
            "in its file brokerIdentity",
            STR_ARG(rq->name), STR_ARG(other), STR_ARG(rq->cluster));
    } else if (has == NULL) {
        str_split(&code, ';', &address);
        out->changes = true;
        out->event = (struct replica_event){.change = REPLICA_ADDED,
                                            .cluster = rq->cluster,
                                            .name = rq->name,
                                            .id = rq->id,
                                            .address = address,
                                            .check_code = rq->check_code};
    }
}

static void register_broker(const struct controller_view *v, const struct replica_set *s,
                            const struct controller_request *rq, struct decision *out)
{
    const struct set_replica *has = s ? replica_by_id(s, rq->id) : NULL;
    if (has == NULL) {
        REFUSE(out, BROKER_NEED_TO_BE_REGISTERED, "broker %.*s has no id %lld here: " UNKNOWN_BROKER_TEXT,
               STR_ARG(rq->name), (long long)rq->id);
    } else if (s->master == rq->id) {
        /* The master has restarted, and may have lost what was only in memory. A replica may have more messages now. */
        propose(out, s, MASTER_ELECTED, NO_BROKER);
    } else if (!str_blank(rq->address) && !str_eq(has->address, rq->address)) {
        propose(out, s, REPLICA_MOVED, rq->id);
        out->event.address = rq->address;
    }
}

/* ---- elections ---- */

/* Returns whether the end of the broker's log is certainly complete, by its own report. */
static bool is_sure(const struct live_broker *b)
{
    return b->max_offset >= 0 && !b->lost_power;
}

/* Compares two brokers: first the one without a power failure, then the newest epoch, the longest log, complete
 * data, the lowest priority, the lowest id. Of two restarted ones, a longer log has all of the other, which may be on an
 * old disk; so it wins also after a power failure. */
static bool is_better(const struct live_broker *a, const struct live_broker *b)
{
    bool exact = is_unverified(a) && is_unverified(b);
    if (is_sure(a) != is_sure(b) && !(exact && (has_longer_log(a, b) || has_longer_log(b, a))))
        return is_sure(a);
    int32_t epoch_a = exact ? a->replication.log_epoch : a->epoch,
            epoch_b = exact ? b->replication.log_epoch : b->epoch;
    if (epoch_a != epoch_b)
        return epoch_a > epoch_b;
    if (a->max_offset != b->max_offset)
        return a->max_offset > b->max_offset;
    return a->has_less != b->has_less ? b->has_less : a->priority < b->priority;
}

static struct str host_of(struct str address)
{
    while (address.len && address.ptr[--address.len] != ':') {
    }
    return address;
}

/* Counts the masters of other groups on the machine of a replica. */
static size_t masters_beside(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    struct str host = host_of(replica_address(s, id));
    size_t n = 0;
    for (struct map_slot *slot = NULL; (slot = map_next(&v->replicas->sets, slot));) {
        const struct replica_set *other = slot->value;
        n += other != s && other->master != NO_BROKER && str_eq(host_of(replica_address(other, other->master)), host);
    }
    return n;
}

/* Returns whether the last master has waited for all members of the in-sync set. A group without a master does not know
 * which member that was, so then each has to say so. A controller that has just started may never have heard the master;
 * the replicas have the same settings as a rule. */
static bool master_waited_for_all(const struct controller_view *v, const struct replica_set *s)
{
    for (size_t i = 0; i < s->in_sync.count; i++) {
        int64_t id = s->in_sync.ids[i];
        const struct live_broker *b = live_get(v->live, s->name, id);
        if ((s->master == NO_BROKER || s->master == id) && b && !b->has_acknowledged)
            return false;
    }
    return true;
}

/* Returns whether a replica is certain to have all messages that the last master has acknowledged. */
static bool has_acknowledged(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *b = live_get(v->live, s->name, id);
    return b && b->has_acknowledged && is_sure(b) && id_set_has(&s->in_sync, id) && master_waited_for_all(v, s);
}

/* Compares two living replicas. Under load, heartbeats of different moments report different ends of the same log. So
 * where both have all acknowledged messages the ends do not count: being able to write decides, then complete data,
 * the priority, and the number of masters that their machines have. */
static bool is_preferred(const struct controller_view *v, const struct replica_set *s, int64_t id, int64_t other)
{
    const struct live_broker *a = live_get(v->live, s->name, id), *b = live_get(v->live, s->name, other);
    if (a->has_acknowledged && is_unverified(b) && id_set_has(candidates(v, s), id))
        return true;
    if (b->has_acknowledged && is_unverified(a) && id_set_has(candidates(v, s), other))
        return false;
    if (!has_acknowledged(v, s, id) || !has_acknowledged(v, s, other))
        return is_better(a, b);
    if (is_sick(a) != is_sick(b))
        return is_sick(b);
    if (a->has_less != b->has_less)
        return b->has_less;
    if (a->priority != b->priority)
        return a->priority < b->priority;
    return masters_beside(v, s, id) < masters_beside(v, s, other);
}

/* Returns the living broker that is best as master. all: include brokers that were not in sync. Ids are in ascending
 * order, so the lowest wins a tie. */
static int64_t best(const struct controller_view *v, const struct replica_set *s, bool all, int64_t designated)
{
    const struct id_set *complete = candidates(v, s);
    int64_t found = NO_BROKER;
    for (size_t i = 0; i < s->count; i++) {
        int64_t id = s->replicas[i].id;
        if ((!all && !id_set_has(complete, id)) || (designated != NO_BROKER && id != designated))
            continue;
        enum live_state state = state_of(v, s, id);
        /* A living master stays. One that has not sent a heartbeat yet gets the time to do so. */
        if (id == s->master && state != LIVE_GONE)
            return id;
        if (state == LIVE_HERE && (found == NO_BROKER || is_preferred(v, s, id, found)))
            found = id;
    }
    return found;
}

/* Elects the first master of a group that never had one. The broker that asks is elected, unless another one has
 * messages from the time before there was a controller. The log of a broker that is still opening its store may be the
 * longest, so the election waits for it. */
static int64_t founder(const struct controller_view *v, const struct replica_set *s,
                       const struct controller_request *rq)
{
    const struct live_broker *own = live_get(v->live, s->name, rq->id), *most = own;
    int64_t found = rq->id;
    int32_t living = 0;
    for (size_t i = 0; i < s->count && !rq->designated; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->replicas[i].id);
        if (b == NULL || state_of(v, s, s->replicas[i].id) != LIVE_HERE)
            continue;
        if (b->silent || ((b != own || is_unverified(b)) && b->max_offset < 0))
            return NO_BROKER;
        living++;
        /* Compare epochs only between logs with messages: an empty log may have a higher epoch than an old one with
         * messages. */
        if (most && b != most && b->max_offset > 0 && (most->max_offset <= 0 || is_better(b, most))) {
            most = b;
            found = s->replicas[i].id;
        }
    }
    /* A log with epochs is from a group whose controllers have lost their state. It may have been out of sync. */
    if (living && most && most->replication.log_epoch > 0 && living < most->replication.min_in_sync)
        return NO_BROKER;
    return found != rq->id && own->max_offset < 0 ? NO_BROKER : found;
}

static int64_t choose(const struct controller_view *v, const struct replica_set *s, const struct controller_request *rq)
{
    int64_t wanted = rq->designated ? rq->id : NO_BROKER, found;
    if (s->in_sync.count == 0 && replica_by_id(s, rq->id))
        return founder(v, s, rq);
    found = best(v, s, false, wanted);
    if (found == NO_BROKER)
        return v->unclean ? best(v, s, true, wanted) : NO_BROKER;
    if (found != s->master && complete_needs_heartbeat(v, s, found))
        return NO_BROKER;
    if (wanted != NO_BROKER)
        return !v->unclean && has_less_than_another(v, s, found) ? NO_BROKER : found;
    if (!election_waits(v, s, found))
        return found;
    /* An unclean election waits only until the candidate has opened its store. */
    const struct live_broker *b = live_get(v->live, s->name, found);
    if (!v->unclean || b->max_offset < 0)
        return NO_BROKER;
    return b->lost_power ? best(v, s, true, wanted) : found;
}

/* Returns the in-sync set that a new master begins with, in the memory `ids`. It has the living brokers that can take
 * over if the new master fails at once: the former master of a planned change, and the replicas that have all
 * acknowledged messages and keep having them, because the new master waits for all members. Sends would wait for a broker
 * that cannot write, so it stays only if the set would be too small without it. */
static struct id_set first_in_sync(const struct controller_view *v, const struct replica_set *s, int64_t master,
                                   int64_t ids[EVENT_IDS_MAX])
{
    struct id_set set = {ids, 1};
    bool waits_for_all = has_acknowledged(v, s, master);
    const struct live_broker *b = live_get(v->live, s->name, master);
    size_t least = b && b->replication.min_in_sync > 2 ? (size_t)b->replication.min_in_sync : 2;
    ids[0] = master;
    for (size_t i = 0; i < s->in_sync.count && set.count < EVENT_IDS_MAX; i++) {
        int64_t id = s->in_sync.ids[i];
        if (id != master && state_of(v, s, id) == LIVE_HERE &&
            (id == s->master || (waits_for_all && has_acknowledged(v, s, id))))
            ids[set.count++] = id;
    }
    for (size_t i = set.count - 1; i > 0 && set.count > least; i--)
        if (is_sick(live_get(v->live, s->name, ids[i])))
            ids[i] = ids[--set.count];
    return set;
}

/* Returns whether a broker can be elected only at its own request, which shows that it still runs: it would be the only
 * candidate from then on. Brokers without a process number, such as Java's, ask only every few seconds, so they do not
 * have to. */
static bool has_to_ask(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    int64_t ids[EVENT_IDS_MAX];
    const struct live_broker *b = live_get(v->live, s->name, id);
    return b && b->process && candidates(v, s)->count > 1 && first_in_sync(v, s, id, ids).count == 1;
}

/* Proposes a master with an epoch that no log has yet. Controllers that lost their state would begin with epoch 1
 * again, but logs are compared by their epochs. A broker that has just started reports one epoch less than it has. */
static void propose_master(struct decision *out, const struct controller_view *v, const struct replica_set *s,
                           int64_t id)
{
    int64_t usual = (int64_t)s->master_epoch + 1, next = usual;
    /* Decision 26: only a broker with all acknowledged messages becomes master, unless there are none or the operator
     * accepts their loss. */
    assert(id_set_has(&s->in_sync, id) || id_set_has(candidates(v, s), id) || s->in_sync.count == 0 || v->unclean);
    assert(id != NO_BROKER && id != s->master);
    propose(out, s, MASTER_ELECTED, id);
    out->event.ids = first_in_sync(v, s, id, out->ids);
    assert(id_set_has(&out->event.ids, id));
    for (size_t i = 1; i < out->event.ids.count; i++) /* an election brings no other broker into sync */
        assert(id_set_has(&s->in_sync, out->event.ids.ids[i]));
    complete_propose(v, s, id, out);
    for (size_t i = 0; i < s->count && s->in_sync.count == 0; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->replicas[i].id);
        bool has_epoch = b && (b->epoch > s->master_epoch || (b->epoch == 0 && b->max_offset > 0));
        if (has_epoch && (int64_t)b->epoch + 2 > next)
            next = (int64_t)b->epoch + 2;
    }
    if (next > usual && next <= INT32_MAX)
        out->event.epoch = (int32_t)next;
    assert(out->event.epoch == 0 || out->event.epoch > s->master_epoch);
}

static const char *why_nobody(const struct controller_view *v, const struct replica_set *s,
                              const struct controller_request *rq)
{
    if (rq->designated)
        return "the one asked for is not alive or not in sync";
    if (s->in_sync.count == 0)
        return "one of its brokers is opening its store or has not started, and may have messages. \"crocket admin electMaster\" does not wait "
               "for it";
    if (best(v, s, false, NO_BROKER) == NO_BROKER)
        return "none that has all acknowledged messages is alive";
    return "this one has restarted or lost its power and may lack messages, so it waits for another that was in sync. If none comes back, "
           "\"crocket admin electMaster\" takes it as it is, which may lose acknowledged messages";
}

static void elect(const struct controller_view *v, const struct replica_set *s, const struct controller_request *rq,
                  struct decision *out)
{
    int64_t found = s ? choose(v, s, rq) : NO_BROKER;
    if (s == NULL) {
        REFUSE(out, BROKER_NEED_TO_BE_REGISTERED, "no broker %.*s is registered", STR_ARG(rq->name));
    } else if (found != NO_BROKER && found == s->master) {
        REFUSE(out, MASTER_STILL_EXIST, "broker %lld of %.*s stays master", (long long)found, STR_ARG(s->name));
    } else if (found != NO_BROKER && rq->designated && !rq->has_heard && has_to_ask(v, s, found)) {
        out->awaits_heartbeat = true;
    } else if (found != NO_BROKER && (found == rq->id || !has_to_ask(v, s, found))) {
        propose_master(out, v, s, found);
        out->event.by_hand = rq->designated;
    } else if (found != NO_BROKER) {
        if (s->master != NO_BROKER) /* brokers ask when their group has no master */
            propose(out, s, MASTER_ELECTED, NO_BROKER);
        REFUSE(out, ELECT_MASTER_FAILED,
               "broker %lld is the next master of %.*s, if it asks for that before its heartbeat is overdue",
               (long long)found, STR_ARG(s->name));
    } else if (rq->id != NO_BROKER) {
        REFUSE(out, ELECT_MASTER_FAILED, "no broker of %.*s can become master: %s", STR_ARG(s->name),
               why_nobody(v, s, rq));
    } else {
        propose(out, s, MASTER_ELECTED, NO_BROKER);
        REFUSE(out, MASTER_NOT_AVAILABLE, "the master of %.*s is gone, and none of those in sync is alive",
               STR_ARG(s->name));
    }
}

bool needs_master(const struct controller_view *v, const struct replica_set *s)
{
    if (s->master == NO_BROKER || state_of(v, s, s->master) != LIVE_GONE)
        return false;
    for (size_t i = 0; i < s->count; i++)
        if (state_of(v, s, s->replicas[i].id) == LIVE_HERE)
            return true;
    return false;
}

/* ---- return of the master after a failure ---- */

/* A member that still catches up counts: the master has to learn of it when it joins the set, to probe it in time. */
static bool is_worse_home(const struct live_broker *b, const struct live_broker *master)
{
    if (b->slow || (b->has_less && !master->has_less))
        return true;
    return b->health.verdict != HEALTH_CATCHING_UP && health_is_worse(&b->health, &master->health);
}

int64_t master_home(const struct controller_view *v, const struct replica_set *s)
{
    const struct live_broker *master = live_get(v->live, s->name, s->master);
    int64_t found = NO_BROKER, least = master ? master->priority : 0;
    if (s->by_hand || master == NULL || state_of(v, s, s->master) != LIVE_HERE)
        return NO_BROKER;
    for (size_t i = 0; i < s->in_sync.count; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->in_sync.ids[i]);
        if (b == NULL || b->priority >= least || state_of(v, s, s->in_sync.ids[i]) != LIVE_HERE)
            continue;
        if (is_worse_home(b, master))
            continue;
        found = s->in_sync.ids[i];
        least = b->priority;
    }
    return found;
}

static bool is_reachable(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *master = live_get(v->live, s->name, s->master);
    return master == NULL || master->replication.unreachable_id != id;
}

/* A planned change does not wait for other logs as an election does, and a restarted broker may have an old disk. */
bool can_take_over(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *b = live_get(v->live, s->name, id);
    if (state_of(v, s, id) != LIVE_HERE || !is_reachable(v, s, id))
        return false;
    return !is_unverified(b) && b->health.verdict != HEALTH_CATCHING_UP;
}

static void return_master(const struct controller_view *v, const struct replica_set *s,
                          const struct controller_request *rq, struct decision *out)
{
    int64_t home = s ? master_home(v, s) : NO_BROKER;
    if (home == NO_BROKER || !can_take_over(v, s, home)) {
        REFUSE(out, MASTER_STILL_EXIST, "the master of %.*s stays where it is", STR_ARG(rq->name));
        return;
    }
    assert(id_set_has(&s->in_sync, home)); /* a planned change loses nothing, even with enableElectUncleanMaster */
    propose_master(out, v, s, home);
}

static void unstall(const struct controller_view *v, const struct replica_set *s, const struct controller_request *rq,
                    struct decision *out)
{
    int64_t next = s ? successor_of_stalled(v, s) : NO_BROKER;
    if (next == NO_BROKER) {
        REFUSE(out, MASTER_STILL_EXIST, "the master of %.*s stays where it is", STR_ARG(rq->name));
        return;
    }
    assert(id_set_has(candidates(v, s), next));
    propose_master(out, v, s, next);
    /* Alone it acknowledges nothing, so all others stay complete in case they cannot replicate from it either. */
    out->event.ids.count = 1;
    assert(out->event.ids.ids[0] == next);
    complete_propose(v, s, next, out);
}

/* ---- masters that are slow, or cannot write ---- */

/* A master with a hanging disk cannot hand over the end of its log, so its successor must have all that it acknowledged. */
static bool can_relieve(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *master = live_get(v->live, s->name, s->master), *b = live_get(v->live, s->name, id);
    if (id == s->master || !can_take_over(v, s, id) || !b->measures || !is_sure(b))
        return false;
    if (is_sick(master))
        return master->replication.min_in_sync > 0 && b->has_acknowledged &&
               health_can_replace(&b->health, &master->health);
    return !b->slow && !health_is_worse(&b->health, &master->health);
}

/* The smaller priority value wins, as the machines of other replicas may run masters of other groups. */
static bool relieves_better(const struct live_broker *a, const struct live_broker *b)
{
    if (a->slow != b->slow)
        return b->slow;
    return a->has_less != b->has_less ? b->has_less : a->priority < b->priority;
}

int64_t relief_of_master(const struct controller_view *v, const struct replica_set *s)
{
    const struct live_broker *master = live_get(v->live, s->name, s->master), *found = NULL;
    int64_t id = NO_BROKER;
    if (master == NULL || !(is_sick(master) ? has_to_yield(v, master) : master->slow))
        return NO_BROKER;
    for (size_t i = 0; i < s->in_sync.count; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->in_sync.ids[i]);
        if (!can_relieve(v, s, s->in_sync.ids[i]) || (found && !relieves_better(b, found)))
            continue;
        found = b;
        id = s->in_sync.ids[i];
    }
    return id;
}

static void step_aside(const struct controller_view *v, const struct replica_set *s,
                       const struct controller_request *rq, struct decision *out)
{
    int64_t next = s ? relief_of_master(v, s) : NO_BROKER;
    if (next == NO_BROKER) {
        REFUSE(out, MASTER_STILL_EXIST, "the master of %.*s stays: it is well, or no other broker in sync is healthy",
               STR_ARG(rq->name));
        return;
    }
    assert(id_set_has(&s->in_sync, next));
    propose_master(out, v, s, next);
    /* If an operator chose the former master, the usual master does not take over by itself. */
    out->event.by_hand = s->by_hand;
}

/* ---- the in-sync set ---- */

static bool is_same(const struct id_set *a, const struct id_set *b)
{
    for (size_t i = 0; i < b->count; i++)
        if (!id_set_has(a, b->ids[i]))
            return false;
    for (size_t i = 0; i < a->count; i++)
        if (!id_set_has(b, a->ids[i]))
            return false;
    return true;
}

static bool check_members(const struct controller_view *v, const struct replica_set *s, const struct id_set *ids,
                          struct decision *out)
{
    for (size_t i = 0; i < ids->count; i++) {
        if (replica_by_id(s, ids->ids[i]) == NULL) {
            REFUSE(out, INVALID_REPLICAS, "%.*s has no broker %lld", STR_ARG(s->name), (long long)ids->ids[i]);
            return false;
        }
        if (state_of(v, s, ids->ids[i]) == LIVE_GONE) {
            REFUSE(out, BROKER_NOT_ALIVE, "broker %lld of %.*s is not alive", (long long)ids->ids[i], STR_ARG(s->name));
            return false;
        }
    }
    return true;
}

static void change_in_sync(const struct controller_view *v, const struct replica_set *s,
                           const struct controller_request *rq, struct decision *out)
{
    if (s == NULL) {
        REFUSE(out, ALTER_SYNC_STATE_SET_FAILED, "no broker %.*s is registered", STR_ARG(rq->name));
    } else if (is_same(&s->in_sync, &rq->ids)) {
        REFUSE(out, ALTER_SYNC_STATE_SET_FAILED, "the set of %.*s is this one already", STR_ARG(s->name));
    } else if (s->master == NO_BROKER || s->master != rq->id) {
        REFUSE(out, INVALID_MASTER, "the master of %.*s is %lld, not %lld", STR_ARG(s->name), (long long)s->master,
               (long long)rq->id);
    } else if (s->master_epoch != rq->master_epoch) {
        REFUSE(out, FENCED_MASTER_EPOCH, "the master epoch of %.*s is %d, not %d", STR_ARG(s->name), s->master_epoch,
               rq->master_epoch);
    } else if (s->in_sync_epoch != rq->in_sync_epoch) {
        REFUSE(out, FENCED_SYNC_STATE_SET_EPOCH, "the epoch of the set of %.*s is %d, not %d", STR_ARG(s->name),
               s->in_sync_epoch, rq->in_sync_epoch);
    } else if (complete_needs_heartbeat(v, s, s->master)) {
        REFUSE(out, BROKER_NOT_ALIVE, "this controller has had no heartbeat of the master of %.*s yet",
               STR_ARG(s->name));
    } else if (check_members(v, s, &rq->ids, out)) {
        if (!id_set_has(&rq->ids, s->master)) {
            REFUSE(out, ALTER_SYNC_STATE_SET_FAILED, "the master of %.*s has to be in its set", STR_ARG(s->name));
            return;
        }
        propose(out, s, IN_SYNC_CHANGED, NO_BROKER);
        out->event.ids = rq->ids;
        complete_propose(v, s, s->master, out);
    }
}

static void update_complete(const struct controller_view *v, const struct replica_set *s,
                            const struct controller_request *rq, struct decision *out)
{
    if (s == NULL || !complete_is_outdated(v, s))
        return;
    propose(out, s, IN_SYNC_CHANGED, NO_BROKER);
    out->event.ids = out->event.complete = s->in_sync;
}

/* ---- cleaning ---- */

/* Reads ids such as "1;2;3". Returns false for any other text. */
static bool read_ids(struct str text, struct decision *out, struct id_set *ids)
{
    struct str piece;
    *ids = (struct id_set){out->ids, 0};
    while (str_split(&text, ';', &piece)) {
        if (piece.len == 0)
            continue;
        if (ids->count == EVENT_IDS_MAX || !str_to_i64(str_trim(piece), &ids->ids[ids->count]))
            return false;
        ids->count++;
    }
    return true;
}

static void clean(const struct controller_view *v, const struct replica_set *s, const struct controller_request *rq,
                  struct decision *out)
{
    struct id_set ids = {0};
    if (!rq->living && str_blank(rq->ids_text) && s && s->master != NO_BROKER &&
        state_of(v, s, s->master) != LIVE_GONE) {
        REFUSE(out, INVALID_CLEAN_BROKER_METADATA, "the master of %.*s is alive", STR_ARG(rq->name));
        return;
    }
    if (!rq->living && !read_ids(rq->ids_text, out, &ids)) {
        REFUSE(out, INVALID_CLEAN_BROKER_METADATA, "\"%.*s\" is not a list of broker ids such as 1;2",
               STR_ARG(rq->ids_text));
        return;
    }
    for (size_t i = 0; s && i < ids.count; i++) {
        if (state_of(v, s, ids.ids[i]) == LIVE_GONE || replica_by_id(s, ids.ids[i]) == NULL)
            continue;
        REFUSE(out, INVALID_CLEAN_BROKER_METADATA, "broker %lld of %.*s is alive", (long long)ids.ids[i],
               STR_ARG(rq->name));
        return;
    }
    if (s == NULL) {
        REFUSE(out, INVALID_CLEAN_BROKER_METADATA, "no broker %.*s is registered", STR_ARG(rq->name));
        return;
    }
    propose(out, s, REPLICAS_CLEANED, NO_BROKER);
    out->event.ids = ids;
}

/* ---- all requests ---- */

static void decide_nothing(const struct controller_view *v, const struct replica_set *s,
                           const struct controller_request *rq, struct decision *out)
{
}

/* The event moves a broker of no group, as older controllers cannot apply a new kind of change. */
static void set_cluster_id(const struct controller_view *v, const struct replica_set *s,
                           const struct controller_request *rq, struct decision *out)
{
    out->changes = true;
    out->event = (struct replica_event){.change = REPLICA_MOVED, .name = STR_LIT(""), .cluster_id = rq->id};
}

static void look_at_known(const struct controller_view *v, const struct replica_set *s,
                          const struct controller_request *rq, struct decision *out)
{
    if (s == NULL)
        REFUSE(out, BROKER_METADATA_NOT_EXIST, "no broker %.*s is registered", STR_ARG(rq->name));
}

void decide(const struct controller_view *v, const struct controller_request *rq, struct decision *out)
{
    static void (*const wishes[])(const struct controller_view *, const struct replica_set *,
                                  const struct controller_request *, struct decision *) = {
        [WISH_LOOK] = decide_nothing, [WISH_KNOWN] = look_at_known,
        [WISH_APPLY_ID] = apply_id,   [WISH_REGISTER] = register_broker,
        [WISH_ELECT] = elect,         [WISH_RETURN] = return_master,
        [WISH_ASIDE] = step_aside,    [WISH_IN_SYNC] = change_in_sync,
        [WISH_CLEAN] = clean,         [WISH_CLUSTER_ID] = set_cluster_id,
        [WISH_UNSTALL] = unstall,     [WISH_COMPLETE] = update_complete,
    };
    out->changes = out->awaits_heartbeat = false;
    out->no.code = REFUSED_NOT;
    wishes[rq->wish](v, replica_sets_get(v->replicas, rq->name), rq, out);
    assert(!(out->changes && out->awaits_heartbeat)); /* a deferred request has decided nothing */
}
