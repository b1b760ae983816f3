/*
 * What brokers ask of controllers, in the place of client/controller.c and serve/remoting/controller/face.c: the same requests and
 * answers without a protocol, over the simulated network. Also what controllers tell each other and brokers.
 */
#include "calls.h"

#include "client/admin/broker.h"
#include "client/controller.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <limits.h>

enum question { LEADER, NEXT_ID, CHANGE, HEARTBEAT };

/* A connection. A client opens one to each controller when it asks it for the first time. Requests keep their order on it: one that would
 * be overtaken is lost. */
struct line {
    struct line *next;
    const struct rmq_client *client;
    const struct machine *from;
    struct machine *to;
    unsigned boot;
    struct net_ref ref;
    int64_t last; /* when the last request arrives */
    unsigned sent, arrived;
    bool has_heartbeats;
};

/* The memory of a call stays as long as the simulation: its answer may come after the one who asked is gone. */
struct call {
    struct job job;
    struct line *line;
    unsigned place; /* on it */
    struct machine *from, *to;
    unsigned boot; /* of the process that asks */
    enum question question;
    int64_t cluster_id;
    struct controller_request rq;
    struct live_broker beat;
    int64_t ids[RMQ_MEMBERS_MAX];
    char cluster[32], name[32], address[64], code[128];
    /* The answer. */
    bool answered;
    enum refusal_code refused;
    char text[1024], sick[64], master[64];
    struct rmq_group_state state;
    int64_t number; /* leader, next id */
};

/* ---- connections ---- */

static struct line *lines; /* the newest first */

static struct line *connection(const struct rmq_client *c, const struct machine *from, struct machine *to)
{
    struct line *l = lines;
    while (l && (l->client != c || l->from != from || l->boot != from->boots || l->to != to))
        l = l->next;
    if (l)
        return l;
    uint32_t number = lines ? lines->ref.generation + 1 : 1;
    l = malloc(sizeof *l);
    *l = (struct line){.next = lines, .client = c, .from = from, .to = to, .boot = from->boots};
    l->ref = (struct net_ref){(struct net_loop *)(void *)&world, (uint32_t)from->number, number, 0, number};
    return lines = l;
}

static bool was_overtaken(struct line *l, unsigned place)
{
    if (place < l->arrived)
        return true;
    l->arrived = place;
    return false;
}

/* ---- at the controller ---- */

static void come_back(void *arg)
{
    struct call *k = arg;
    if (k->from->boots != k->boot)
        return;
    k->answered = true;
    fibre_wake(k, true);
}

static void reply(struct call *k)
{
    network_send(k->to, k->from, come_back, k);
}

static void answer(void *arg, const struct replica_set *s, const struct refusal *no)
{
    struct call *k = arg;
    k->refused = no->code;
    snprintf(k->text, sizeof k->text, "%s", no->text);
    bool content = s && (no->code == REFUSED_NOT || no->code == REFUSED_CONTROLLER_MASTER_STILL_EXIST);
    if (content && k->question == NEXT_ID)
        k->number = s->next_id;
    if (content && k->question == CHANGE) {
        bool named = k->rq.wish != WISH_REGISTER || controller_is_alive(k->to->controller, s, s->master);
        snprintf(k->master, sizeof k->master, "%.*s", STR_ARG(replica_address(s, s->master)));
        k->state = (struct rmq_group_state){.master_id = named ? s->master : -1,
                                            .master_address = str_from(k->master),
                                            .master_epoch = s->master_epoch,
                                            .set_epoch = s->in_sync_epoch,
                                            .replicas = (int64_t)s->count,
                                            .cluster_id = controller_cluster_id(k->to->controller),
                                            .clean_elections = true,
                                            .n_members = s->in_sync.count};
        k->state.home_id = controller_home(k->to->controller, s);
        snprintf(k->state.home_address, sizeof k->state.home_address, "%.*s",
                 STR_ARG(replica_address(s, k->state.home_id)));
        if (s->in_sync.count)
            memcpy(k->state.members, s->in_sync.ids, s->in_sync.count * sizeof *s->in_sync.ids);
    }
    reply(k);
}

static void work(struct machine *m, struct job *job)
{
    struct call *k = LIST_ENTRY(job, struct call, job);
    struct buf slow = {0}, sick = {0};
    struct refusal no;
    if (!controller_admits(m->controller, k->cluster_id, &no)) {
        answer(k, NULL, &no);
        return;
    }
    switch (k->question) {
    case LEADER:
        k->number = controller_leader(m->controller);
        reply(k);
        break;
    case HEARTBEAT:
        k->state.master_epoch = controller_heartbeat(m->controller, k->rq.name, k->rq.id, &k->beat);
        k->number = controller_burdens(m->controller, k->rq.name, &slow, &sick);
        snprintf(k->text, sizeof k->text, "%.*s", STR_ARG(buf_str(&slow)));
        snprintf(k->sick, sizeof k->sick, "%.*s", STR_ARG(buf_str(&sick)));
        buf_free(&slow);
        buf_free(&sick);
        reply(k);
        break;
    case NEXT_ID:
        k->number = FIRST_BROKER_ID;
        controller_ask(m->controller, &k->rq, answer, k);
        break;
    case CHANGE:
        controller_ask(m->controller, &k->rq, answer, k);
        break;
    }
}

static void come_in(void *arg)
{
    struct call *k = arg;
    k->job.fn = work;
    if (!was_overtaken(k->line, k->place))
        controller_do(k->to, &k->job);
}

/* ---- at the broker ---- */

static struct call *call(const struct rmq_client *c, const char *to, enum question q, enum controller_wish wish,
                         const struct rmq_self *self)
{
    struct call *k = calloc(1, sizeof *k);
    k->from = sim_here();
    k->to = machine_at(str_from(to));
    k->boot = k->from->boots;
    k->line = connection(c, k->from, k->to);
    k->place = ++k->line->sent;
    k->question = q;
    k->cluster_id = *c->cluster_id;
    snprintf(k->cluster, sizeof k->cluster, "%.*s", STR_ARG(self->cluster));
    snprintf(k->name, sizeof k->name, "%.*s", STR_ARG(self->name));
    snprintf(k->address, sizeof k->address, "%.*s", STR_ARG(self->address));
    k->rq = (struct controller_request){.wish = wish,
                                        .cluster = str_from(k->cluster),
                                        .name = str_from(k->name),
                                        .address = str_from(k->address),
                                        .id = self->id,
                                        .process = self->process,
                                        .conn = k->line->ref};
    return k;
}

/* 0: it was answered, and not refused. */
static int wait_for(const struct rmq_client *c, struct call *k, struct err *err)
{
    network_send_behind(&k->line->last, k->from, k->to, come_in, k);
    for (int64_t until = sim_now() + c->timeout_ms * MS; !k->answered;)
        if (!fibre_wait(k, until))
            return err_set(err, ETIMEDOUT, "the controller does not answer");
    int code = k->refused == REFUSED_CONTROLLER_BROKER_ID_INVALID ? ERR_RESP(CONTROLLER_BROKER_ID_INVALID)
               : k->refused == REFUSED_CONTROLLER_BROKER_NEED_TO_BE_REGISTERED
                   ? ERR_RESP(CONTROLLER_BROKER_NEED_TO_BE_REGISTERED)
                   : EPROTO;
    return k->refused ? err_set(err, code, "%s", k->text) : 0;
}

static const struct rmq_self nobody = {.id = -1};

int rmq_controller_leader(struct rmq_client *c, const char *controllers, struct str *leader, struct str *members,
                          struct err *err)
{
    struct str rest = str_from(controllers), one;
    while (str_split(&rest, ';', &one)) {
        char address[64];
        snprintf(address, sizeof address, "%.*s", STR_ARG(one));
        struct call *k = call(c, address, LEADER, WISH_LOOK, &nobody);
        if (wait_for(c, k, err) || k->number < 0)
            continue;
        machine_address(&world.machines[k->number], k->master);
        *leader = str_from(k->master);
        if (members)
            *members = STR_NULL; /* every broker has all controllers in its configuration */
        return 0;
    }
    return err_set(err, ENOENT, "the controllers have no leader now");
}

int rmq_next_broker_id(struct rmq_client *c, const char *leader, const struct rmq_self *self, struct rmq_self *next,
                       struct err *err)
{
    struct call *k = call(c, leader, NEXT_ID, WISH_LOOK, self);
    if (wait_for(c, k, err))
        return -1;
    *next = *self;
    next->id = k->number;
    return 0;
}

int rmq_apply_broker_id(struct rmq_client *c, const char *leader, const struct rmq_self *self, const char *check_code,
                        struct err *err)
{
    struct call *k = call(c, leader, CHANGE, WISH_APPLY_ID, self);
    snprintf(k->code, sizeof k->code, "%s", check_code);
    k->rq.check_code = str_from(k->code);
    return wait_for(c, k, err);
}

static int ask_state(struct rmq_client *c, struct call *k, struct rmq_group_state *out, struct err *err)
{
    int r = wait_for(c, k, err);
    if (r && k->refused != REFUSED_CONTROLLER_MASTER_STILL_EXIST)
        return -1;
    *out = k->state;
    return 0;
}

int rmq_controller_register(struct rmq_client *c, const char *leader, const struct rmq_self *self,
                            struct rmq_group_state *out, struct err *err)
{
    return ask_state(c, call(c, leader, CHANGE, WISH_REGISTER, self), out, err);
}

int rmq_elect_me(struct rmq_client *c, const char *leader, const struct rmq_self *self, struct rmq_group_state *out,
                 struct err *err)
{
    return ask_state(c, call(c, leader, CHANGE, WISH_ELECT, self), out, err);
}

int rmq_group_state(struct rmq_client *c, const char *leader, const struct rmq_self *self, struct rmq_group_state *out,
                    struct err *err)
{
    return ask_state(c, call(c, leader, CHANGE, WISH_KNOWN, self), out, err);
}

int rmq_alter_members(struct rmq_client *c, const char *leader, const struct rmq_self *self, const int64_t *wish,
                      size_t n, struct rmq_group_state *now, struct err *err)
{
    struct call *k = call(c, leader, CHANGE, WISH_IN_SYNC, self);
    memcpy(k->ids, wish, n * sizeof *wish);
    k->rq.ids = (struct id_set){k->ids, n};
    k->rq.master_epoch = now->master_epoch;
    k->rq.in_sync_epoch = now->set_epoch;
    if (wait_for(c, k, err))
        return -1;
    /* The answer does not name the master. */
    memcpy(now->members, k->state.members, sizeof now->members);
    memcpy(now->home_address, k->state.home_address, sizeof now->home_address);
    now->home_id = k->state.home_id;
    now->n_members = k->state.n_members;
    now->set_epoch = k->state.set_epoch;
    return 0;
}

int rmq_controller_heartbeat(struct rmq_client *c, const char *controller, const struct rmq_self *self,
                             const struct rmq_heartbeat *h, struct rmq_heartbeat_response *out, struct err *err)
{
    if (sim_here()->stopping)
        return err_set(err, ENOTCONN, "the connection is closed");
    struct call *k = call(c, controller, HEARTBEAT, WISH_LOOK, self);
    k->line->has_heartbeats = true;
    k->beat = (struct live_broker){.timeout_ms = h->timeout_ms,
                                   .max_offset = h->log_end,
                                   .confirmed = h->confirmed,
                                   .priority = h->priority,
                                   .epoch = h->epoch,
                                   .lost_power = h->lost_power,
                                   .has_less = h->has_less,
                                   .has_acknowledged = h->has_acknowledged,
                                   .measures = true,
                                   .pace = h->pace,
                                   .health = h->health,
                                   .replication = h->replication,
                                   .process = self->process,
                                   .conn = k->rq.conn};
    int r = wait_for(c, k, err);
    if (r == 0 && k->number)
        *out = (struct rmq_heartbeat_response){str_from(k->text), str_from(k->sick), k->state.master_epoch};
    return r;
}

/* Only the replication port is asked for. */
int __wrap_rmq_broker_config(struct rmq_client *c, const char *address, struct str *text, struct err *err)
{
    const struct machine *from = sim_here(), *to = machine_at(str_from(address));
    fibre_wait(NULL, sim_now() + 2 * network_delay());
    if (to->for_servers == NULL || world.cut[from->number][to->number] || world.cut[to->number][from->number])
        return err_set(err, ETIMEDOUT, "%s does not answer", address);
    char *answer = malloc(64);
    snprintf(answer, 64, "haListenPort=10912\nbrokerIP2=10.0.0.%zu\n", to->number + 1);
    *text = str_from(answer);
    return 0;
}

/* ---- what nobody asked for ---- */

struct notice {
    struct job job;
    struct machine *to;
    unsigned boot;
    struct line *line; /* that has ended */
    int64_t cluster_id;
    size_t len;
    char text[];
};

static struct notice *notice(struct machine *to, struct str text)
{
    struct notice *n = calloc(1, sizeof *n + text.len);
    n->to = to;
    n->boot = to->boots;
    n->len = text.len;
    memcpy(n->text, text.ptr, text.len);
    return n;
}

static void receive(struct machine *m, struct job *job)
{
    const struct notice *n = LIST_ENTRY(job, struct notice, job);
    struct refusal no;
    if (controller_admits(m->controller, n->cluster_id, &no))
        controller_receive(m->controller, n->cluster_id, str_make(n->text, n->len));
}

static void to_controller(void *arg)
{
    struct notice *n = arg;
    n->job.fn = receive;
    controller_do(n->to, &n->job);
}

/* Twice now and then. */
void calls_send(void *arg, size_t peer, struct str message)
{
    struct machine *to = &world.machines[peer];
    for (int i = sim_random(50) ? 1 : 2; i > 0 && sim_random(100); i--) {
        struct notice *n = notice(to, message);
        n->cluster_id = controller_cluster_id(((struct machine *)arg)->controller);
        network_send(arg, to, to_controller, n);
    }
}

static void to_broker(void *arg)
{
    struct notice *n = arg;
    if (n->to->for_servers && n->to->boots == n->boot)
        broker_role_changed(n->to->for_servers);
}

void calls_role_changed(void *arg, struct str broker_address, const struct replica_set *set)
{
    struct machine *to = machine_at(broker_address);
    network_send(arg, to, to_broker, notice(to, STR_LIT("")));
}

static void lose(struct machine *m, struct job *job)
{
    controller_connection_lost(m->controller, LIST_ENTRY(job, struct notice, job)->line->ref);
}

static void connection_ended(void *arg)
{
    struct notice *n = arg;
    n->job.fn = lose;
    n->line->arrived = UINT_MAX;
    controller_do(n->to, &n->job);
}

static void close_lines(const struct machine *broker, bool only_heartbeats)
{
    for (struct line *l = lines; l; l = l->next) {
        if (l->from != broker || l->boot != broker->boots || (only_heartbeats && !l->has_heartbeats))
            continue;
        struct notice *n = notice(l->to, STR_LIT(""));
        n->line = l;
        network_send_behind(&l->last, broker, n->to, connection_ended, n);
    }
}

void calls_heartbeats_end(const struct machine *broker)
{
    close_lines(broker, true);
}

void calls_process_ended(const struct machine *broker)
{
    close_lines(broker, false);
}
