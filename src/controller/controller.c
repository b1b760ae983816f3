/*
 * Keeps the controller's state, and acts on heartbeats and on the passing of time: it notices dead, sick and slow masters,
 * and asks for what follows from that. All requests go through request_queue.c.
 */
#include "controller/controller_int.h"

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
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

/* LATE_MS: if controller_tick runs this late, the machine or its disk has hung, and heartbeats may be waiting to be
 * read. UNSURE_MS: interval at which a leader that is not confirmed yet looks for missing masters. */
enum { LATE_MS = 1000, UNSURE_MS = 100 };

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

struct controller_view controller_view(const struct controller *c)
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
    assert(c->cluster_id != 0);
    c->id_is_unsaved = id_file_save(fs_real(), c->dir, c->cluster_id, &err) != 0;
    if (c->id_is_unsaved)
        LOG_LIMITED(LOG_WARN, "controller", "%s; trying again", err.text);
}

void adopt_cluster_id(struct controller *c, int64_t id)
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
    if (c->cluster_id || c->queue.open || !controller_leads(c))
        return;
    rq.id = host_random_id();
    controller_ask(c, &rq, NULL, NULL);
}

/* ---- requests ---- */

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
    if (hear_sender(c, rq, &no) && queue_add(c, rq, answer, arg))
        return;
    if (no.code == REFUSED_NOT)
        refuse(&no, REFUSED_SYSTEM_ERROR, "out of memory");
    if (answer)
        answer(arg, NULL, &no);
}

/* ---- committed events ---- */

static void apply(void *arg, struct str entry)
{
    struct controller *c = arg;
    if (!replica_sets_apply(&c->replicas, entry))
        LOG(LOG_ERROR, "controller", "an entry of the log cannot be applied: %.*s", STR_ARG(entry));
    adopt_cluster_id(c, c->replicas.cluster_id);
    queue_committed(c);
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
    c->leads = leads;
    c->next_scan_ms = 0;
    LOG(LOG_INFO, "controller", "controller %s %s", c->peers.list[c->peers.self].id,
        leads ? "leads" : "does not lead any more");
    queue_role_changed(c);
}

void controller_receive(struct controller *c, int64_t cluster_id, struct str message)
{
    if (c->machine.is_set && (cluster_id || c->cluster_id)) /* a majority has committed it */
        raft_group_require_majority(c->group);
    if (raft_group_receive(c->group, clock_mono_ms(), message))
        adopt_cluster_id(c, cluster_id);
    machine_upkeep(c);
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
    if (home == NO_BROKER || !can_take_over(v, s, home))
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
    struct controller_view v = controller_view(c);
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

/* ---- slow and sick brokers ---- */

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

/* Returns whether the disks of all living brokers stall together. Only the master's latencies show that, since replicas
 * get nothing to write meanwhile. */
static bool all_disks_stall(const struct controller *c, const struct replica_set *s, int64_t id,
                            const struct health_report *own)
{
    size_t others = 0;
    for (size_t i = 0; i < s->count; i++) {
        int64_t other = s->replicas[i].id;
        if (other == id || live_state(&c->live, s->name, other, clock_mono_ms()) != LIVE_HERE)
            continue;
        if (!health_shares_stall(own, &live_get(&c->live, s->name, other)->health))
            return false;
        others++;
    }
    return others > 0;
}

static bool is_slow(struct controller *c, const struct replica_set *s, int64_t id, const struct live_broker *b)
{
    struct aside *a = c->conf.slowMasterStepsAside && b->measures && s ? aside_of(c, s) : NULL;
    const struct live_broker *before = s ? live_get(&c->live, s->name, id) : NULL;
    if (a == NULL)
        return false;
    if (all_disks_stall(c, s, id, &b->health))
        return before && before->slow;
    bool slow = aside_hear(a, id, &b->pace, clock_mono_ms());
    if (before && before->slow != slow)
        tell_pace(c, s, a, id, slow);
    return slow;
}

static void hear_health(struct controller *c, const struct replica_set *s, int64_t id, const struct health_report *h)
{
    const struct live_broker *before = live_get(&c->live, s->name, id);
    bool is_sick = !health_can_write(h->verdict), was_sick = before && !health_can_write(before->health.verdict);
    struct aside *a = aside_of(c, s);
    if (a) {
        aside_master(a, s->master, clock_mono_ms());
        aside_sick(a, id, is_sick, clock_mono_ms());
    }
    if (!c->leads || is_sick == was_sick)
        return;
    if (is_sick)
        LOG(LOG_WARN, "controller", "broker %lld (%.*s) of %.*s cannot write to %s: %s", (long long)id,
            STR_ARG(replica_address(s, id)), STR_ARG(s->name), h->disk, health_text(h->verdict));
    else
        LOG(LOG_INFO, "controller", "broker %lld (%.*s) of %.*s can write again", (long long)id,
            STR_ARG(replica_address(s, id)), STR_ARG(s->name));
}

/* A master that cannot write serves no sends, so unlike a slow one it does not wait for the pause between two changes. */
static void step_aside(struct controller *c, const struct replica_set *s, const struct live_broker *master)
{
    const struct controller_request rq = {.wish = WISH_ASIDE, .name = s->name, .id = NO_BROKER};
    const struct controller_view v = controller_view(c);
    if (!controller_leads(c) || c->queue.open || relief_of_master(&v, s) == NO_BROKER)
        return;
    const struct aside *a = aside_of(c, s);
    if (!health_can_write(master->health.verdict) || (a && aside_may_change(a, v.now_ms)))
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
    const struct controller_view v = controller_view(c);
    if (s == NULL || c->queue.open || !controller_leads(c))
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
    const struct controller_view v = controller_view(c);
    return c->conf.masterReturnsAfter > 0 ? master_home(&v, s) : NO_BROKER;
}

int32_t controller_heartbeat(struct controller *c, struct str name, int64_t id, const struct live_broker *b)
{
    const struct replica_set *s = replica_sets_get(&c->replicas, name);
    struct live_broker heard = *b;
    if (live_is_late(&c->live, name, id, b->process, b->conn))
        return 0;
    if (s)
        hear_health(c, s, id, &b->health);
    heard.slow = is_slow(c, s, id, b);
    heard.lacks_since_ms = lacks_since(c, s, id);
    if (!live_heard(&c->live, name, id, &heard, clock_mono_ms()))
        LOG_LIMITED(LOG_ERROR, "controller", "out of memory for the heartbeat of %.*s", STR_ARG(name));
    if (s && s->master == id)
        step_aside(c, s, &heard);
    check_replication(c, s);
    queue_resume(c, name, id);
    return s && s->master == id && controller_leads(c) ? s->master_epoch : 0;
}

enum pace_part controller_why_slow(const struct controller *c, struct str name, int64_t id, char out[ASIDE_TEXT])
{
    const struct aside *a = map_get(&c->asides, name);
    const struct live_broker *b = live_get(&c->live, name, id);
    out[0] = '\0';
    return a && b && b->slow ? aside_explain(a, id, out) : PACE_PARTS;
}

const struct health_report *controller_health(const struct controller *c, struct str name, int64_t id)
{
    const struct live_broker *b = live_get(&c->live, name, id);
    if (live_state(&c->live, name, id, clock_mono_ms()) != LIVE_HERE || b->health.verdict == HEALTH_UNKNOWN)
        return NULL;
    return &b->health;
}

bool controller_burdens(const struct controller *c, struct str name, struct buf *slow, struct buf *sick)
{
    const struct replica_set *s = replica_sets_get(&c->replicas, name);
    const struct live_broker *master = s ? live_get(&c->live, name, s->master) : NULL;
    for (size_t i = 0; s && i < s->count; i++) {
        const struct live_broker *b = live_get(&c->live, name, s->replicas[i].id);
        if (b && b->slow)
            buf_printf(slow, "%lld;", (long long)s->replicas[i].id);
        if (b && master && health_is_burden(&b->health, &master->health))
            buf_printf(sick, "%lld;", (long long)s->replicas[i].id);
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
    machine_upkeep(c);
    bool lost = live_lost(&c->live, NULL, now) > 0;
    queue_resume(c, STR_NULL, NO_BROKER);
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
    const struct administration_conf who = {.folder = c->conf.controllerStorePath,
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
    queue_init(c);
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
    if (c == NULL)
        return;
    raft_group_close(c->group);
    queue_end(c);
    replica_sets_free(&c->replicas);
    live_free(&c->live);
    map_free(&c->calm, free);
    map_free(&c->asides, free);
    administration_end(&c->administration);
    conf_free(&controller_conf_table, &c->conf);
    free(c);
}
