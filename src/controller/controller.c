/*
 * How a request of a broker or tool is handled:
 *
 *  1. controller_ask puts it into a queue. It is handled once the previous change is committed, as each decision is
 *     based on the state after the last one.
 *  2. decide.c answers with a refusal, with "nothing changes", or with an event.
 *  3. The event goes into the log of all controllers (raft/group.h). When most of them have it, `apply` changes the
 *     state.
 *  4. The request is answered from that state. All living brokers are told of a new master, or that there is none.
 *
 * The controller itself makes requests in the same way: when a master has failed, when one is much slower than its
 * replicas (aside.h), and when a master may return to its usual broker. When another controller becomes leader, the
 * open request is refused, as it is not known whether its change was committed.
 */
#include "controller/controller.h"

#include "base/list.h"
#include "base/log.h"
#include "base/map_value.h"
#include "controller/complete.h"
#include "controller/id_file.h"
#include "controller/live.h"
#include "model/cluster_id.h"
#include "net/trusted.h"
#include "os/clock.h"
#include "os/host.h"
#include "os/saved_file.h"
#include <errno.h>
#include <stdlib.h>

/* LATE_MS: if controller_tick runs this late, the machine or its disk has hung, and heartbeats may be waiting to be
 * read. UNSURE_MS: interval at which a leader that is not confirmed yet looks for missing masters. */
enum { LATE_MS = 1000, UNSURE_MS = 100 };

/* A request that waits until the previous change is committed, because each decision depends on the state after it. */
struct waiting_request {
    struct list node;
    struct arena arena;
    struct controller_request rq;
    controller_answer answer;
    void *arg;
    int events; /* how many have been committed for this request */
};

/* A registration may end a master's role, and then change its address. */
enum { REGISTRATION_EVENTS_MAX = 4 };

struct controller {
    struct controller_conf conf;
    struct administration administration;
    struct controller_peers peers;
    struct controller_link link;
    struct raft_group *group;
    char dir[FS_PATH_SIZE]; /* of its log */
    _Atomic int64_t cluster_id;
    bool id_is_unsaved;
    struct replica_sets replicas;
    struct live live;
    struct map calm;   /* for calm_ms: since when each broker name has had the same master and in-sync set */
    struct map asides; /* latencies of the brokers in each group: struct aside by broker name */
    bool leads, stopping;
    int64_t next_scan_ms;
    struct waiting_request *open; /* the request whose change waits for its commit */
    struct list queue;            /* waiting requests: struct waiting_request */
    struct list deferred;         /* those that wait for a heartbeat (decision.awaits_heartbeat) */
};

/* ---- queries ---- */

const struct controller_conf *controller_conf(const struct controller *c)
{
    return &c->conf;
}

bool controller_has_broker_at(const struct controller *c, struct str host)
{
    struct str its;
    int32_t port;
    for (struct map_slot *slot = NULL; (slot = map_next(&c->replicas.sets, slot));) {
        const struct replica_set *s = slot->value;
        for (size_t i = 0; i < s->count; i++)
            if (net_address_split(s->replicas[i].address, &its, &port) && str_eq(its, host))
                return true;
    }
    return false;
}

const struct controller_peers *controller_peers(const struct controller *c)
{
    return &c->peers;
}

int controller_leader(const struct controller *c)
{
    return raft_group_leader(c->group);
}

bool controller_leads(const struct controller *c)
{
    return c->leads && !c->stopping && raft_group_is_sure(c->group, clock_mono_ms());
}

const struct replica_set *controller_look(const struct controller *c, struct str name)
{
    return replica_sets_get(&c->replicas, name);
}

bool controller_is_alive(const struct controller *c, const struct replica_set *s, int64_t id)
{
    return id != NO_BROKER && live_state(&c->live, s->name, id, clock_mono_ms()) != LIVE_GONE;
}

static struct controller_view view(const struct controller *c)
{
    return (struct controller_view){&c->replicas, &c->live, clock_mono_ms(), c->conf.enableElectUncleanMaster};
}

/* ---- the cluster id ---- */

int64_t controller_cluster_id(const struct controller *c)
{
    return c->cluster_id;
}

bool controller_admits(const struct controller *c, int64_t cluster_id, struct refusal *no)
{
    return cluster_id_check("controller", c->cluster_id, cluster_id, no);
}

static void save_cluster_id(struct controller *c)
{
    struct err err;
    c->id_is_unsaved = id_file_save(fs_real(), c->dir, c->cluster_id, &err) != 0;
    if (c->id_is_unsaved)
        LOG_LIMITED(LOG_WARN, "controller", "%s; trying again", err.text);
}

/* Takes a committed id: that of an event, or of another member. */
static void adopt_cluster_id(struct controller *c, int64_t id)
{
    if (c->cluster_id || id == 0)
        return;
    c->cluster_id = id;
    LOG(LOG_INFO, "controller", "the cluster id is %lld", (long long)id);
    save_cluster_id(c);
}

/* Proposes an id if the cluster has none. Requests wait behind that, so each of their responses has the id. */
static void propose_cluster_id(struct controller *c)
{
    struct controller_request rq = {.wish = WISH_CLUSTER_ID, .name = STR_LIT("")};
    if (c->cluster_id || c->open || !controller_leads(c))
        return;
    rq.id = host_random_id();
    controller_ask(c, &rq, NULL, NULL);
}

/* ---- requests ---- */

static void copy_request(struct arena *a, struct controller_request *to, const struct controller_request *from)
{
    *to = *from;
    to->cluster = arena_str(a, from->cluster);
    to->name = arena_str(a, from->name);
    to->address = arena_str(a, from->address);
    to->check_code = arena_str(a, from->check_code);
    to->ids_text = arena_str(a, from->ids_text);
    to->ids.ids = arena_alloc(a, (from->ids.count + 1) * sizeof *to->ids.ids);
    if (to->ids.ids && from->ids.count)
        memcpy(to->ids.ids, from->ids.ids, from->ids.count * sizeof *to->ids.ids);
}

static struct waiting_request *wait_for(const struct controller_request *rq, controller_answer answer, void *arg)
{
    struct waiting_request *w = calloc(1, sizeof *w);
    if (w == NULL)
        return NULL;
    copy_request(&w->arena, &w->rq, rq);
    w->answer = answer;
    w->arg = arg;
    return w;
}

/* Tells all living brokers of a group about its new master. */
static void tell_all(struct controller *c, const struct replica_set *s)
{
    LOG(LOG_INFO, "controller", "broker %lld (%.*s) is the master of %.*s now, epoch %d", (long long)s->master,
        STR_ARG(replica_address(s, s->master)), STR_ARG(s->name), s->master_epoch);
    for (size_t i = 0; i < s->count && c->conf.notifyBrokerRoleChanged; i++)
        if (live_state(&c->live, s->name, s->replicas[i].id, clock_mono_ms()) == LIVE_HERE)
            c->link.role_changed(c->link.arg, s->replicas[i].address, s);
}

/* Tells the living brokers that their group has lost its master, so that they ask to be elected at once. Only Crocket's,
 * which have a process number, are told: Java's take the notice for the name of a master. */
static void tell_no_master(struct controller *c, const struct replica_set *s)
{
    for (size_t i = 0; i < s->count && c->conf.notifyBrokerRoleChanged; i++) {
        int64_t id = s->replicas[i].id;
        if (live_state(&c->live, s->name, id, clock_mono_ms()) == LIVE_HERE && live_get(&c->live, s->name, id)->process)
            c->link.role_changed(c->link.arg, s->replicas[i].address, s);
    }
}

static void finish_request(struct controller *c, struct waiting_request *w, const struct refusal *no)
{
    const struct replica_set *s =
        w->rq.joins ? replica_sets_join(&c->replicas, w->rq.name) : replica_sets_get(&c->replicas, w->rq.name);
    bool elects =
        w->rq.wish == WISH_ELECT || w->rq.wish == WISH_RETURN || w->rq.wish == WISH_ASIDE || w->rq.wish == WISH_UNSTALL;
    if (elects && no->code == REFUSED_NOT && s)
        tell_all(c, s);
    if (w->answer)
        w->answer(w->arg, s, no);
    arena_free(&w->arena);
    free(w);
}

/* Handles a request: answers it, or submits its change and stores it as c->open. */
static void handle(struct controller *c, struct waiting_request *w)
{
    static const struct refusal fine = {.code = REFUSED_NOT};
    struct decision d;
    struct controller_view v = view(c);
    struct buf event = {0};
    if (!controller_leads(c)) {
        refuse(&d.no, REFUSED_CONTROLLER_NOT_LEADER,
               "this controller does not lead: GET_METADATA_INFO says which one leads");
        finish_request(c, w, &d.no);
        return;
    }
    decide(&v, &w->rq, &d);
    if (d.awaits_heartbeat) {
        list_add_tail(&c->deferred, &w->node);
        return;
    }
    if (!d.changes) {
        finish_request(c, w, d.no.code ? &d.no : &fine);
        return;
    }
    replica_event_write(&event, &d.event);
    c->open = w;
    if (!buf_ok(&event) || !raft_group_submit(c->group, v.now_ms, buf_str(&event))) {
        c->open = NULL;
        refuse(&d.no, REFUSED_CONTROLLER_NOT_LEADER, "this controller does not lead any more");
        finish_request(c, w, &d.no);
    }
    buf_free(&event);
}

static void next(struct controller *c)
{
    struct list *node;
    while (c->open == NULL && (node = list_pop(&c->queue)))
        handle(c, LIST_ENTRY(node, struct waiting_request, node));
}

/* Decides the deferred requests again. name, id: the broker that has just sent a heartbeat, if any. */
static void resume(struct controller *c, struct str name, int64_t id)
{
    LIST_POP_EACH(w, &c->deferred, struct waiting_request, node)
    {
        w->rq.has_heard = w->rq.id == id && str_eq(w->rq.name, name);
        list_add_tail(&c->queue, &w->node);
    }
    next(c);
}

/* Returns whether the broker with this id lives at another address: the one that registers is a copy of it. Its heartbeats
 * come much more often than they have to; one that has moved may register soon. */
static bool runs_elsewhere(const struct controller *c, const struct controller_request *rq, int64_t now)
{
    const struct replica_set *s = replica_sets_get(&c->replicas, rq->name);
    const struct live_broker *b = live_get(&c->live, rq->name, rq->id);
    struct str there = s ? replica_address(s, rq->id) : STR_NULL;
    return b && !b->gone && b->process && rq->process && b->process != rq->process && there.len && rq->address.len &&
           !str_eq(there, rq->address) && now - b->heard_ms < b->timeout_ms / 3;
}

/* Notes that the sender of a request is alive. This cannot wait until the request is handled, as its connection may
 * have ended by then. */
static bool hear_sender(struct controller *c, const struct controller_request *rq, struct refusal *no)
{
    int64_t now = clock_mono_ms();
    if (rq->conn.loop == NULL || (rq->wish != WISH_REGISTER && (rq->wish != WISH_ELECT || rq->designated)))
        return true;
    if (rq->wish == WISH_ELECT)
        live_asked(&c->live, rq->name, rq->id, rq->conn, now);
    else if (runs_elsewhere(c, rq, now))
        return refuse(no, REFUSED_CONTROLLER_INVALID_REQUEST,
                      "broker %lld of %.*s runs at %.*s already. If this is a copy of its data, remove the file "
                      "brokerIdentity here, and it becomes another replica; if it has moved here, stop it there first",
                      (long long)rq->id, STR_ARG(rq->name),
                      STR_ARG(replica_address(replica_sets_get(&c->replicas, rq->name), rq->id)));
    else if (live_is_late(&c->live, rq->name, rq->id, rq->process, rq->conn))
        return refuse(no, REFUSED_CONTROLLER_INVALID_REQUEST, "broker %lld of %.*s has started again since",
                      (long long)rq->id, STR_ARG(rq->name));
    else
        live_started(&c->live, rq->name, rq->id, rq->process, rq->conn, now);
    return true;
}

void controller_ask(struct controller *c, const struct controller_request *rq, controller_answer answer, void *arg)
{
    struct refusal no = {.code = REFUSED_NOT};
    if (rq->wish != WISH_CLUSTER_ID)
        propose_cluster_id(c);
    struct waiting_request *w = hear_sender(c, rq, &no) ? wait_for(rq, answer, arg) : NULL;
    if (w == NULL) {
        if (no.code == REFUSED_NOT)
            refuse(&no, REFUSED_SYSTEM_ERROR, "out of memory");
        if (answer)
            answer(arg, NULL, &no);
        return;
    }
    list_add_tail(&c->queue, &w->node);
    next(c);
}

/* ---- committed events ---- */

/* Answers the request whose change has just been committed. The event of a failed election does not contain the
 * refusal, so it is made here again. */
static void answer_open(struct controller *c)
{
    struct waiting_request *w = c->open;
    const struct replica_set *s = replica_sets_get(&c->replicas, w->rq.name);
    struct refusal no = {.code = REFUSED_NOT};
    c->open = NULL;
    if (s && s->master == NO_BROKER && (w->rq.wish == WISH_ELECT || w->rq.wish == WISH_REGISTER))
        tell_no_master(c, s);
    if (w->rq.wish == WISH_REGISTER && ++w->events < REGISTRATION_EVENTS_MAX) {
        handle(c, w);
        return;
    }
    if (w->rq.wish == WISH_REGISTER) /* its events have no effect, and all other requests wait behind it */
        refuse(&no, REFUSED_INVALID_PARAMETER, "the address of broker %.*s cannot be saved as it is",
               STR_ARG(w->rq.name));
    if (w->rq.wish == WISH_ELECT && (s == NULL || s->master == NO_BROKER))
        refuse(&no, REFUSED_CONTROLLER_MASTER_NOT_AVAILABLE,
               "the master of %.*s is gone, and none of those in sync is known to be alive", STR_ARG(w->rq.name));
    finish_request(c, w, &no);
}

static void apply(void *arg, struct str entry)
{
    struct controller *c = arg;
    if (!replica_sets_apply(&c->replicas, entry))
        LOG(LOG_ERROR, "controller", "an entry of the log cannot be applied: %.*s", STR_ARG(entry));
    adopt_cluster_id(c, c->replicas.cluster_id);
    if (c->open && c->leads) {
        answer_open(c);
        next(c);
    }
}

static void save_state(void *arg, struct buf *out)
{
    replica_sets_save(&((struct controller *)arg)->replicas, out);
}

static bool load(void *arg, struct str snapshot)
{
    return replica_sets_load(&((struct controller *)arg)->replicas, snapshot);
}

static void send_message(void *arg, size_t peer, struct str message)
{
    struct controller *c = arg;
    c->link.send(c->link.arg, peer, message);
}

static void role(void *arg, bool leads)
{
    struct controller *c = arg;
    struct waiting_request *w = c->open;
    struct refusal no;
    c->leads = leads;
    c->next_scan_ms = 0;
    LOG(LOG_INFO, "controller", "controller %s %s", c->peers.list[c->peers.self].id,
        leads ? "leads" : "does not lead any more");
    if (w == NULL)
        return;
    c->open = NULL;
    refuse(&no, REFUSED_CONTROLLER_NOT_LEADER, "another controller leads now; whether the change was made is open");
    finish_request(c, w, &no);
    next(c);
}

void controller_receive(struct controller *c, int64_t cluster_id, struct str message)
{
    if (raft_group_receive(c->group, clock_mono_ms(), message))
        adopt_cluster_id(c, cluster_id);
}

/* ---- which brokers live ---- */

/* Returns the latencies of the group's brokers (aside.h), or NULL when out of memory. */
static struct aside *aside_of(struct controller *c, const struct replica_set *s)
{
    return map_value(&c->asides, s->name, sizeof(struct aside));
}

/* Returns whether the group's usual master may take over again after a failure: the group has been healthy for a
 * while. */
static bool may_return(struct controller *c, const struct controller_view *v, const struct replica_set *s)
{
    int64_t home = master_home(v, s), calm = calm_ms(&c->calm, s, v->now_ms);
    const struct aside *a = aside_of(c, s);
    if (home == NO_BROKER || !is_reachable(v, s, home))
        return false;
    if (calm < c->conf.masterReturnsAfter || a == NULL || !aside_may_change(a, v->now_ms))
        return false;
    LOG(LOG_INFO, "controller", "the master of %.*s goes back to broker %lld (%.*s), which has been in sync for %lld s",
        STR_ARG(s->name), (long long)home, STR_ARG(replica_address(s, home)), (long long)calm / 1000);
    return true;
}

/* Checks all groups: elects missing masters, also after a failed election (WISH_ELECT), or lets masters return to their
 * usual brokers (WISH_RETURN). */
static void ask_where(struct controller *c, enum controller_wish wish)
{
    struct controller_view v = view(c);
    struct buf names = {0};
    struct str rest, name;
    if (!controller_leads(c))
        return;
    /* Collect the names first: handling the requests changes the table. */
    for (struct map_slot *s = NULL; (s = map_next(&c->replicas.sets, s));) {
        if (!(wish == WISH_ELECT ? needs_master(&v, s->value) : may_return(c, &v, s->value)))
            continue;
        buf_add_str(&names, s->key);
        buf_add_byte(&names, '\0');
    }
    rest = buf_str(&names);
    while (buf_ok(&names) && str_split(&rest, '\0', &name)) {
        const struct controller_request rq = {.wish = wish, .name = name, .id = NO_BROKER};
        if (name.len)
            controller_ask(c, &rq, NULL, NULL);
    }
    buf_free(&names);
}

/* ---- slow brokers ---- */

static void tell_pace(const struct controller *c, const struct replica_set *s, const struct aside *a, int64_t id,
                      bool slow)
{
    char why[ASIDE_TEXT];
    aside_explain(a, id, why);
    if (c->leads && slow)
        LOG(LOG_WARN, "controller", "broker %lld (%.*s) of %.*s is slow: %s", (long long)id,
            STR_ARG(replica_address(s, id)), STR_ARG(s->name), why);
    else if (c->leads)
        LOG(LOG_INFO, "controller", "broker %lld (%.*s) of %.*s is as quick as the others again", (long long)id,
            STR_ARG(replica_address(s, id)), STR_ARG(s->name));
}

static bool is_slow(struct controller *c, const struct replica_set *s, int64_t id, const struct live_broker *b)
{
    struct aside *a = c->conf.slowMasterStepsAside && b->measures && s ? aside_of(c, s) : NULL;
    const struct live_broker *before = s ? live_get(&c->live, s->name, id) : NULL;
    if (a == NULL)
        return false;
    aside_master(a, s->master, clock_mono_ms());
    bool slow = aside_hear(a, id, &b->pace, clock_mono_ms());
    if (before && before->slow != slow)
        tell_pace(c, s, a, id, slow);
    return slow;
}

static void step_aside(struct controller *c, const struct replica_set *s)
{
    const struct controller_request rq = {.wish = WISH_ASIDE, .name = s->name, .id = NO_BROKER};
    const struct aside *a = aside_of(c, s);
    if (controller_leads(c) && c->open == NULL && a && aside_may_change(a, clock_mono_ms()))
        controller_ask(c, &rq, NULL, NULL);
}

static int64_t lacks_since(const struct controller *c, const struct replica_set *s, int64_t id)
{
    const struct live_broker *before = s ? live_get(&c->live, s->name, id) : NULL;
    return s == NULL || id_set_has(&s->in_sync, id) ? 0
           : before && before->lacks_since_ms       ? before->lacks_since_ms
                                                    : clock_mono_ms();
}

int64_t controller_lacks_ms(const struct controller *c, struct str name, int64_t id)
{
    const struct live_broker *b = live_get(&c->live, name, id);
    return b && b->lacks_since_ms ? clock_mono_ms() - b->lacks_since_ms : 0;
}

/* Acts on what heartbeats say about replication. While another change is open, the next heartbeat does. */
static void check_replication(struct controller *c, const struct replica_set *s)
{
    const struct controller_view v = view(c);
    if (s == NULL || c->open || !controller_leads(c))
        return;
    if (complete_is_outdated(&v, s)) {
        controller_ask(c, &(struct controller_request){.wish = WISH_COMPLETE, .name = s->name}, NULL, NULL);
    } else if (successor_of_stalled(&v, s) != NO_BROKER) {
        LOG(LOG_WARN, "controller",
            "too few brokers of %.*s can replicate from its master %.*s: electing another one. Their logs say why",
            STR_ARG(s->name), STR_ARG(replica_address(s, s->master)));
        controller_ask(c, &(struct controller_request){.wish = WISH_UNSTALL, .name = s->name}, NULL, NULL);
    }
}

int64_t controller_home(const struct controller *c, const struct replica_set *s)
{
    const struct controller_view v = view(c);
    return c->conf.masterReturnsAfter > 0 ? master_home(&v, s) : NO_BROKER;
}

int32_t controller_heartbeat(struct controller *c, struct str name, int64_t id, const struct live_broker *b)
{
    const struct replica_set *s = replica_sets_get(&c->replicas, name);
    struct live_broker heard = *b;
    if (live_is_late(&c->live, name, id, b->process, b->conn))
        return 0;
    heard.slow = is_slow(c, s, id, b);
    heard.lacks_since_ms = lacks_since(c, s, id);
    if (!live_heard(&c->live, name, id, &heard, clock_mono_ms()))
        LOG_LIMITED(LOG_ERROR, "controller", "out of memory for the heartbeat of %.*s", STR_ARG(name));
    if (heard.slow && s->master == id)
        step_aside(c, s);
    check_replication(c, s);
    resume(c, name, id);
    return s && s->master == id && controller_leads(c) ? s->master_epoch : 0;
}

void controller_why_slow(const struct controller *c, struct str name, int64_t id, char out[ASIDE_TEXT])
{
    const struct aside *a = map_get(&c->asides, name);
    const struct live_broker *b = live_get(&c->live, name, id);
    out[0] = '\0';
    if (a && b && b->slow)
        aside_explain(a, id, out);
}

bool controller_slow(const struct controller *c, struct str name, struct buf *out)
{
    const struct replica_set *s = replica_sets_get(&c->replicas, name);
    for (size_t i = 0; s && i < s->count; i++) {
        const struct live_broker *b = live_get(&c->live, name, s->replicas[i].id);
        if (b && b->slow)
            buf_printf(out, "%lld;", (long long)s->replicas[i].id);
    }
    return controller_leads(c);
}

void controller_connection_lost(struct controller *c, struct net_ref conn)
{
    if (live_lost(&c->live, &conn, clock_mono_ms()))
        ask_where(c, WISH_ELECT);
}

int64_t controller_due(const struct controller *c)
{
    int64_t due = raft_group_due(c->group), end = live_next_end(&c->live);
    if (end < due)
        due = end;
    return c->leads && c->next_scan_ms < due ? c->next_scan_ms : due;
}

void controller_tick(struct controller *c)
{
    int64_t now = clock_mono_ms(), late = now - raft_group_due(c->group);
    if (late > LATE_MS)
        live_slept(&c->live, late);
    raft_group_tick(c->group, now);
    if (c->id_is_unsaved)
        save_cluster_id(c);
    bool lost = live_lost(&c->live, NULL, now) > 0;
    resume(c, STR_NULL, NO_BROKER);
    if (!lost && (!c->leads || now < c->next_scan_ms))
        return;
    /* A leader that is not confirmed yet elects no master, so it has to check again soon. */
    c->next_scan_ms = now + (controller_leads(c) ? c->conf.scanInactiveMasterInterval : UNSURE_MS);
    /* Time by which all living brokers have sent a heartbeat to this controller since its start. */
    int64_t known = c->live.since_ms + HEARTBEAT_TIMEOUT_MS + 1;
    if (known > now && known < c->next_scan_ms)
        c->next_scan_ms = known;
    ask_where(c, WISH_ELECT);
    if (c->conf.masterReturnsAfter > 0)
        ask_where(c, WISH_RETURN);
}

/* ---- configuration ---- */

static bool set_all(struct controller *c, const struct properties *p, struct refusal *no)
{
    struct err err;
    for (size_t i = 0; i < p->count; i++)
        if (conf_check(&controller_conf_table, p->items[i].key, p->items[i].value, &err) < 0)
            return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    for (size_t i = 0; i < p->count; i++)
        if (conf_set(&controller_conf_table, &c->conf, p->items[i].key, p->items[i].value, &err) < 0)
            return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    return true;
}

static bool known_keys(const struct properties *all, struct properties *known)
{
    *known = (struct properties){.items = calloc(all->count + 1, sizeof *known->items)};
    for (size_t i = 0; known->items && i < all->count; i++)
        if (conf_find(&controller_conf_table, all->items[i].key))
            known->items[known->count++] = all->items[i];
    return known->items != NULL;
}

bool controller_update_config(struct controller *c, const struct net_address *from, const struct properties *values,
                              struct refusal *no)
{
    struct properties known;
    struct err err;
    if (administration_check(&c->administration, from, &err))
        return refuse(no, REFUSED_NO_PERMISSION, "%s", err.text);
    for (size_t i = 0; i < values->count; i++)
        if (conf_is_protected(c->conf.configBlackList, values->items[i].key))
            return refuse(no, REFUSED_NO_PERMISSION, "Can not update config in black list.");
    if (!known_keys(values, &known))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the configuration");
    bool done = set_all(c, &known, no) && (saved_file_change(c->conf.configStorePath, &known, &err) == 0 ||
                                           refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text));
    free(known.items);
    return done;
}

/* ---- start and end ---- */

/* Sets the path of the folder that raft/group.c makes for the controller's log. */
static int set_folder(struct controller *c, struct err *err)
{
    return fs_path(c->dir, "%s/%s", c->conf.controllerStorePath, c->peers.list[c->peers.self].id)
               ? err_set(err, ENAMETOOLONG, "controllerStorePath is too long")
               : 0;
}

static int begin_administration(struct controller *c, struct err *err)
{
    const struct administration_conf who = {.what = "controller",
                                            .folder = c->conf.controllerStorePath,
                                            .traces = {c->dir},
                                            .from_anywhere = c->conf.administrationFromAnywhere,
                                            .addresses = c->conf.trustedAddresses};
    return administration_begin(&c->administration, &who, err);
}

static int open_group(struct controller *c, struct err *err)
{
    int64_t id;
    struct raft_group_conf conf = {
        .fs = fs_real(),
        .dir = c->dir,
        .member_count = c->peers.count,
        .self = c->peers.self,
        .user = {c, apply, save_state, load, send_message, role},
    };
    if (id_file_load(conf.fs, c->dir, &id, err))
        return -1;
    c->cluster_id = id;
    for (size_t i = 0; i < c->peers.count; i++)
        conf.members[i] = c->peers.list[i].id;
    c->group = raft_group_open(&conf, clock_mono_ms(), err);
    return c->group ? 0 : -1;
}

struct controller *controller_create(const struct controller_conf *conf, const struct controller_link *link,
                                     struct err *err)
{
    struct controller *c = calloc(1, sizeof *c);
    if (c == NULL) {
        err_set(err, ENOMEM, "out of memory for the controller");
        return NULL;
    }
    list_init(&c->queue);
    list_init(&c->deferred);
    c->link = *link;
    c->live.since_ms = clock_mono_ms();
    if (conf_copy(&controller_conf_table, &c->conf, conf, err) < 0 || peers_read(&c->peers, &c->conf, err) < 0 ||
        set_folder(c, err) < 0 || begin_administration(c, err) < 0 || open_group(c, err) < 0) {
        controller_free(c);
        return NULL;
    }
    return c;
}

void controller_stop(struct controller *c)
{
    c->stopping = true;
}

void controller_free(struct controller *c)
{
    static const struct refusal stopping = {.code = REFUSED_CONTROLLER_NOT_LEADER, .text = "the controller stops"};
    if (c == NULL)
        return;
    raft_group_close(c->group);
    if (c->open)
        finish_request(c, c->open, &stopping);
    LIST_POP_EACH(waiting, &c->queue, struct waiting_request, node)
    finish_request(c, waiting, &stopping);
    LIST_POP_EACH(deferred, &c->deferred, struct waiting_request, node)
    finish_request(c, deferred, &stopping);
    replica_sets_free(&c->replicas);
    live_free(&c->live);
    map_free(&c->calm, free);
    map_free(&c->asides, free);
    administration_end(&c->administration);
    conf_free(&controller_conf_table, &c->conf);
    free(c);
}
