#include "controller/machine.h"

#include "base/log.h"
#include "controller/controller_int.h"
#include "os/clock.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    UPKEEP_MS = 1000,
    HERE_MS = 3000, /* a controller that has sent a message within this time is still at its address */
    /* While a machine is added, there is one replica more than this list has machines. One that restarts then must not be
     * forgotten, and its controller runs a little longer than its brokers, and starts earlier. */
    CALM_MS = 15000,
    FILE_MAX = 4096,
};

void controller_set_machine(struct controller *c, const struct controller_machine *m)
{
    c->machine.user = *m;
    c->machine.is_set = true;
    adopt_cluster_id(c, m->cluster_id);
}

enum machine_phase controller_phase(const struct controller *c)
{
    static const enum machine_phase phases[] = {
        [RAFT_LOG_EMPTY] = MACHINE_JOINS, [RAFT_LOG_SEEDED] = MACHINE_SURVIVOR, [RAFT_LOG_SHARED] = MACHINE_MEMBER};
    return c->machine.is_set ? phases[raft_group_log(c->group)] : MACHINE_UNTOLD;
}

/* ---- addresses ---- */

static void write_members(const struct controller_peers *p, struct buf *out)
{
    for (size_t i = 0; i < p->count; i++)
        buf_printf(out, "%s%s-%s", i ? ";" : "", p->list[i].id, p->list[i].address);
}

struct controller_envelope controller_envelope(const struct controller *c, size_t to, struct buf *members)
{
    const struct controller_peers *p = &c->peers;
    if (!c->machine.is_set)
        return (struct controller_envelope){0};
    if (c->leads && p->count > 3)
        write_members(p, members);
    return (struct controller_envelope){str_from(p->list[p->self].id), str_from(p->list[to].id),
                                        str_from(p->list[p->self].address), buf_str(members)};
}

/* Returns false if that controller is known to be elsewhere. An address that is not in the list teaches nothing: the sender
 * may just have another name for it. */
static bool learn_address(struct controller *c, struct str id, struct str address)
{
    struct controller_peers *p = &c->peers;
    int peer = peers_find_id(p, id), there = peers_find_address(p, address);
    if (peer < 0 || there < 0 || peer == there)
        return true;
    int64_t heard_ms = c->machine.heard_ms[peer];
    if ((size_t)peer == p->self || (size_t)there == p->self || (heard_ms && clock_mono_ms() - heard_ms < HERE_MS))
        return false;
    LOG(LOG_INFO, "controller", "controller %.*s is at %.*s now", STR_ARG(id), STR_ARG(address));
    peers_swap_addresses(p, (size_t)peer, (size_t)there);
    c->machine.heard_ms[there] = 0;
    c->machine.is_saved = false;
    return true;
}

bool controller_check_envelope(struct controller *c, const struct controller_envelope *e)
{
    struct str rest = e->members, member, id;
    int sender = peers_find_id(&c->peers, e->from);
    if (!c->machine.is_set || e->to.len == 0)
        return true;
    if (!learn_address(c, e->from, e->address)) {
        LOG_LIMITED(LOG_WARN, "controller", "both %s and %.*s run as %.*s: crocket doctor says which to restart",
                    c->peers.list[sender].address, STR_ARG(e->address), STR_ARG(e->from));
        return false;
    }
    if (sender >= 0)
        c->machine.heard_ms[sender] = clock_mono_ms();
    /* A vote that reached the wrong candidate could elect two leaders. */
    if (!str_eqz(e->to, c->peers.list[c->peers.self].id))
        return false;
    while (str_item(&rest, ';', &member))
        if (str_split(&member, '-', &id))
            (void)learn_address(c, id, member);
    return true;
}

static bool file_has(const char *path, struct str text)
{
    char *saved = NULL;
    size_t len = 0;
    bool same = fs_load(fs_real(), path, FILE_MAX, &saved, &len) == 0 && str_eq(str_make(saved, len), text);
    free(saved);
    return same;
}

static void save_members(struct controller *c)
{
    char path[FS_PATH_SIZE];
    struct buf text = {0};
    write_members(&c->peers, &text);
    buf_add_byte(&text, '\n');
    int rc = buf_ok(&text) ? fs_path(path, "%s/" MEMBERS_FILE, c->conf.controllerStorePath) : -ENOMEM;
    if (rc == 0 && !file_has(path, buf_str(&text)))
        rc = fs_replace(fs_real(), path, text.data, text.len);
    buf_free(&text);
    c->machine.is_saved = rc == 0;
    if (rc)
        LOG_LIMITED(LOG_WARN, "controller", "cannot write %s/" MEMBERS_FILE ": %s; trying again",
                    c->conf.controllerStorePath, strerror(-rc));
}

/* ---- replaced replicas ---- */

/* An address proves nothing, since disks may have swapped theirs. But if every machine has a complete replica, a further one
 * is on no machine's disk, and has no acknowledged message that they lack. After an unclean election it may have. */
int64_t replaced_replica(const struct controller_view *v, const struct replica_set *s, size_t machines)
{
    if (v->unclean || s->master == NO_BROKER || s->in_sync.count != machines)
        return NO_BROKER;
    for (size_t i = 0; i < s->in_sync.count; i++) {
        const struct live_broker *b = live_get(v->live, s->name, s->in_sync.ids[i]);
        if (live_state(v->live, s->name, s->in_sync.ids[i], v->now_ms) != LIVE_HERE)
            return NO_BROKER;
        if (!b->has_acknowledged || b->has_less || b->lost_power)
            return NO_BROKER;
    }
    /* One with a newer id than all of those belongs to a machine that is being added. */
    for (size_t i = 0; i < s->count && s->replicas[i].id < s->in_sync.ids[machines - 1]; i++) {
        int64_t id = s->replicas[i].id;
        if (live_state(v->live, s->name, id, v->now_ms) == LIVE_GONE && !id_set_has(&s->complete, id))
            return id;
    }
    return NO_BROKER;
}

/* Returns whether it has asked for a change, which may have changed the table of groups. */
static bool forget_replaced(struct controller *c, const struct replica_set *s)
{
    const struct controller_view v = controller_view(c);
    int64_t id = replaced_replica(&v, s, c->peers.count);
    char text[24];
    if (id == NO_BROKER || calm_ms(&c->calm, s, v.now_ms) < CALM_MS)
        return false;
    LOG(LOG_INFO, "controller", "forgetting broker %lld (%.*s) of %.*s: each machine has a replica that is in sync",
        (long long)id, STR_ARG(replica_address(s, id)), STR_ARG(s->name));
    snprintf(text, sizeof text, "%lld", (long long)id);
    controller_ask(c, &(struct controller_request){.wish = WISH_CLEAN, .name = s->name, .ids_text = str_from(text)},
                   NULL, NULL);
    return true;
}

void machine_upkeep(struct controller *c)
{
    int64_t now = clock_mono_ms();
    if (!c->machine.is_set || raft_group_log(c->group) == RAFT_LOG_EMPTY ||
        !clock_due(now, &c->machine.next_ms, UPKEEP_MS))
        return;
    if (!c->machine.is_saved)
        save_members(c);
    if (!controller_leads(c) || !raft_group_all_follow(c->group, now))
        c->machine.all_follow_ms = 0;
    else if (c->machine.all_follow_ms == 0)
        c->machine.all_follow_ms = now;
    if (controller_leader(c) < 0)
        return;
    bool may_forget = c->machine.all_follow_ms && now - c->machine.all_follow_ms >= CALM_MS && c->queue.open == NULL;
    for (struct map_slot *slot = NULL; (slot = map_next(&c->replicas.sets, slot));) {
        const struct replica_set *s = slot->value;
        if (s->master != NO_BROKER && s->in_sync.count == s->count)
            c->machine.user.group_is_whole(c->machine.user.arg, s);
        else if (may_forget && forget_replaced(c, s))
            return;
    }
}
