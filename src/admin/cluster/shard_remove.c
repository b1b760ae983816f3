/*
 * removeShard takes a shard out of the cluster (docs/adr/0034):
 *
 *   1. Mark it as leaving, so that it gets no new topics, and drain it until it is empty.
 *   2. Close its entry. Name servers now refuse its brokers, and clients forget them.
 *   3. Make its brokers refuse all sends, also those of a client that has missed the new routes.
 *   4. Let its masters count a last time, and decide. Nothing can arrive after that. If something has before, begin again.
 *
 * The entry says which step is next, so the same command continues after an interruption.
 */
#include "admin/cluster/moves.h"
#include "admin/cluster/shard.h"
#include "base/list.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/namesrv.h"
#include "client/admin/pinned.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>

enum { CLIENTS_S = 35, ROUND_MS = 5000, UNREGISTER_MS = 500, STUCK_ROUNDS = 3 };

struct removal {
    struct shard_change shard;
    int32_t clients_s;
    /* What the last look has found. */
    size_t topics;
    struct str topic; /* one of them */
    struct remains remains;
};

/* ---- looking at the shard ---- */

static int find_controllers(struct shard_change *s, struct err *err)
{
    struct cluster_info info;
    struct str config;
    if (rmq_cluster(&s->a->client, &info, err))
        return -1;
    for (const struct broker_data *b = info.brokers; b < info.brokers + info.broker_count; b++)
        for (size_t i = 0; str_eq(shard_of_broker(b->broker_name), s->entry.name) && i < b->addr_count; i++) {
            if (rmq_broker_config(&s->a->client, shard_text(s, b->addrs[i].addr), &config, err) == 0) {
                s->controllers = rmq_config_value(config, "controllerAddr");
                return shard_find_masters(s, err);
            }
            if (err->code == ERR_RESP(NO_PERMISSION))
                return -1;
        }
    return err_set(err, EAGAIN,
                   "no broker of shard %.*s runs, so it is unknown what it holds. Start its machines; if they are lost "
                   "for good, add --give-up",
                   STR_ARG(s->entry.name));
}

static struct rmq_broker master_of(const struct shard_change *s, const struct rmq_copies *g)
{
    return (struct rmq_broker){shard_text(s, g->master_address), g->broker_name};
}

static int add_remains(struct removal *r, const struct rmq_copies *g, struct err *err)
{
    const struct rmq_broker master = master_of(&r->shard, g);
    struct rmq_remains one;
    if (rmq_remains(&r->shard.a->client, &master, STR_NULL, &one, err)) {
        if (err->code == ENOTSUP)
            err->code = EINVAL; /* shard_await need not try again */
        return -1;
    }
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++)
        remains_add(&r->remains, kind, one.counts.of[kind]);
    return 0;
}

/* The look counts only if the same machines answer, and their masters stay the same throughout. */
static int look(struct shard_change *s, struct err *err)
{
    struct removal *r = LIST_ENTRY(s, struct removal, shard);
    if (shard_find_masters(s, err))
        return -1;
    if (s->id != s->entry.id)
        return err_set(err, EINVAL, "other machines run as shard %.*s now. If its own are lost for good, add --give-up",
                       STR_ARG(s->entry.name));
    const struct rmq_copies *before = s->groups;
    const size_t count = s->count;
    r->remains = (struct remains){0};
    for (size_t i = 0; i < count; i++)
        if (add_remains(r, &before[i], err))
            return -1;
    if (shard_count_topics(s, &r->topics, &r->topic, err) || shard_find_masters(s, err))
        return -1;
    for (size_t i = 0; i < count; i++)
        if (s->count != count || s->groups[i].master_epoch != before[i].master_epoch)
            return err_set(err, EAGAIN, "%.*s has changed its master", STR_ARG(before[i].broker_name));
    return 0;
}

static enum remains_kind obstacle_of(const struct removal *r)
{
    return remains_obstacle(&r->remains, moves_consent(r->shard.a));
}

/* Fails if the shard has messages that only the user can give up. */
static int check_consent(const struct removal *r, struct err *err)
{
    char text[REMAINS_TEXT];
    const enum remains_kind kind = remains_question(&r->remains, moves_consent(r->shard.a), clock_wall_ms());
    if (kind == REMAINS_KINDS)
        return 0;
    return err_set(err, ENOTSUP, "shard %.*s has to keep running, as it has %s", STR_ARG(r->shard.entry.name),
                   remains_text(&r->remains, kind, text));
}

/* ---- draining ---- */

static int check_keys(struct shard_change *s, struct err *err)
{
    struct moves m = {.brokers = s->brokers, .plan = moves_without_brokers};
    const bool failed =
        moves_of_all_topics(s->a, &m, err) || moves_look(s->a, &m, err) || moves_check_keys(s->a, &m, err);
    moves_free(&m);
    return failed ? -1 : 0;
}

/* If the moves stop for a decision, the error has the numbers of the whole shard instead of those of one topic and broker. */
static int move_topics(struct removal *r, struct err *err)
{
    struct shard_change *s = &r->shard;
    struct moves m = {.brokers = s->brokers, .plan = moves_without_brokers, .finishes = true, .is_parallel = true};
    if (moves_of_all_topics(s->a, &m, err))
        return -1;
    if (moves_make(s->a, &m, err) == 0)
        return 0;
    if (err->code == ENOTSUP && m.stuck_count == 0 && look(s, IGNORED) == 0)
        (void)check_consent(r, err);
    return -1;
}

/* mqadmin and producers can still create topics there, so it drains until it finds nothing. */
static int drain(struct removal *r, struct err *err)
{
    struct shard_change *s = &r->shard;
    struct str stuck = STR_NULL;
    char text[REMAINS_TEXT];
    int64_t told = -1;
    for (int rounds = 0;; thread_sleep_ms(ROUND_MS)) {
        if (shard_await(s, look, err) || (r->topics && (move_topics(r, err) || shard_await(s, look, err))))
            return -1;
        const enum remains_kind kind = obstacle_of(r);
        if (r->topics == 0 && kind == REMAINS_KINDS)
            return 0;
        if (r->topics == 0 && check_consent(r, err))
            return -1;
        rounds = r->topics && str_eq(r->topic, stuck) ? rounds + 1 : 0;
        if (rounds == STUCK_ROUNDS)
            return err_set(err, EBUSY,
                           "topic %.*s holds shard %.*s, as it is paused or static. Resume it, move it with \"scale\", "
                           "or delete it; the same command continues",
                           STR_ARG(r->topic), STR_ARG(s->entry.name));
        stuck = r->topic;
        if (r->topics || r->remains.of[kind].messages == told)
            continue;
        output_progress(&s->a->out, "shard %.*s still has %s", STR_ARG(s->entry.name),
                        remains_text(&r->remains, kind, text));
        told = r->remains.of[kind].messages;
    }
}

/* ---- closing ---- */

/* A name server that is down loses the brokers with their connections. */
static int leave_routes(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct cluster_info info;
    if (rmq_cluster(c, &info, err))
        return -1;
    for (struct str rest = str_from(c->namesrv), one; str_item(&rest, ';', &one);)
        for (const struct broker_data *b = info.brokers; b < info.brokers + info.broker_count; b++)
            if (str_eq(shard_of_broker(b->broker_name), s->entry.name) &&
                rmq_unregister_group(c, shard_text(s, one), b, err) && !rmq_is_lost(err))
                return -1;
    thread_sleep_ms(UNREGISTER_MS); /* name servers remove brokers after their response */
    return 0;
}

/* Otherwise all changes for the cluster would fail, as they miss these brokers. */
static int forget(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    const struct gone_broker *b;
    struct str rest = str_from(c->namesrv);
    for (const char *address; (address = rmq_next_namesrv(c, &rest));) {
        struct gone_brokers gone = {0};
        if (rmq_gone_brokers(c, address, &gone, IGNORED))
            admin_warn(need(arena_printf(
                &c->arena, "name server %s does not respond: run cleanGoneBrokers when it is back", address)));
        for (size_t i = 0; (b = gone_broker_at(&gone, i)); i++)
            if (str_eq(shard_of_broker(b->broker_name), s->entry.name) && rmq_forget_gone_broker(c, address, b, err))
                return -1;
    }
    return 0;
}

static int refuse_sends(struct shard_change *s, struct err *err)
{
    return shard_find_masters(s, err) ? -1 : shard_refuse_sends(s, true, err);
}

static int accept_sends(struct shard_change *s, struct err *err)
{
    return shard_find_masters(s, err) ? -1 : shard_refuse_sends(s, false, err);
}

static int close_and_look(struct removal *r, struct err *err)
{
    struct shard_change *s = &r->shard;
    if (shard_set_state(s, SHARD_CLOSED, err) || leave_routes(s, err) || forget(s, err))
        return -1;
    output_progress(&s->a->out, "shard %.*s is in no route; waiting %d s until clients know that",
                    STR_ARG(s->entry.name), r->clients_s);
    thread_sleep_ms(r->clients_s * INT64_C(1000));
    /* The first look proves that these are the shard's machines. */
    return shard_await(s, look, err) || shard_await(s, refuse_sends, err) || shard_await(s, look, err) ? -1 : 0;
}

static int is_registered(struct shard_change *s, struct err *err)
{
    struct cluster_info info;
    if (rmq_cluster(&s->a->client, &info, err))
        return -1;
    for (const struct rmq_copies *g = s->groups; g < s->groups + s->count; g++) {
        const struct broker_data *b = cluster_info_broker(&info, g->broker_name);
        if (b == NULL || str_is_null(broker_data_master(b)))
            return err_set(err, EAGAIN, "%.*s has not registered again", STR_ARG(g->broker_name));
    }
    return 0;
}

static int open_again(struct shard_change *s, struct err *err)
{
    output_progress(&s->a->out, "shard %.*s has got a topic or a message meanwhile, so it is drained again",
                    STR_ARG(s->entry.name));
    if (shard_await(s, accept_sends, err) || shard_set_state(s, SHARD_LEAVING, err))
        return -1;
    return shard_await(s, is_registered, err);
}

/* A replica that was out of sync when the shard was closed may be a master now. */
static int let_go(struct shard_change *s, struct err *err)
{
    if (refuse_sends(s, err))
        return -1;
    struct rmq_brokers masters = {need(arena_calloc(&s->a->client.arena, s->count * sizeof *masters.items)), s->count};
    for (size_t i = 0; i < s->count; i++)
        masters.items[i] = master_of(s, &s->groups[i]);
    return rmq_let_go(&s->a->client, &masters, moves_consent(s->a), err);
}

static int empty_shard(struct removal *r, struct err *err)
{
    struct shard_change *s = &r->shard;
    for (;;) {
        if ((s->entry.state != SHARD_CLOSED && drain(r, err)) || close_and_look(r, err))
            return -1;
        if (r->topics == 0 && obstacle_of(r) == REMAINS_KINDS)
            return shard_await(s, let_go, err);
        if (open_again(s, err))
            return -1;
    }
}

/* ---- a shard that is lost for good ---- */

static int without_lost(struct admin *a, const struct moves *m, struct rmq_scale *s, struct err *err)
{
    struct buf others = {0};
    rmq_scale_give_up(s);
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++)
        if (b->has_topic)
            buf_printf(&others, "%s%.*s", others.len ? "," : "", STR_ARG(b->name));
    int rc = s->gives_up ? rmq_scale_to(s, need_text(&others), err) : 0;
    buf_free(&others);
    return rc;
}

/* Sends fail for the keys whose pinned queues are on the shard. A topic that has moved gets its list from `scale`. */
static int unpin(struct shard_change *s, struct str topic, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct str old;
    if (rmq_pinned(c, topic, &old, err))
        return -1;
    struct str rest = old, list = old;
    for (struct pinned_entry e; pinned_next(&rest, &e);)
        if (str_eq(shard_of_broker(e.broker), s->entry.name))
            list = need_str(pinned_apply(&c->arena, list, PINNED_EVENT(PINNED_REMOVE, e.broker)).list);
    return str_eq(old, list) ? 0 : rmq_set_pinned(c, topic, list, PINNED_COMPUTED, err);
}

static int release_ordered_topics(struct shard_change *s, struct err *err)
{
    struct moves m = {.plan = without_lost};
    if (moves_of_all_topics(s->a, &m, err) || moves_make(s->a, &m, err))
        return -1;
    for (size_t i = 0; i < m.count; i++)
        if (unpin(s, m.topics[i], err))
            return -1;
    return 0;
}

/* Queues on any broker that is away would count as lost. */
static int check_only_it_is_away(struct shard_change *s, struct rmq_brokers *masters, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct rmq_members all;
    if (rmq_members(c, NULL, &all, err))
        return -1;
    for (const struct rmq_member_group *g = all.groups; g < all.groups + all.count; g++) {
        const bool is_own = str_eq(shard_of_broker(g->name), s->entry.name);
        if (is_own && (g->reader || g->presence == RMQ_EXPECTED))
            return err_set(err, EBUSY,
                           "%.*s runs, or may do so. If only some machines of shard %.*s are lost, replace or recover "
                           "them; otherwise stop all of them",
                           STR_ARG(g->name), STR_ARG(s->entry.name));
        if (!is_own && g->presence != RMQ_PRESENT)
            return err_set(err, EAGAIN, "%.*s %s: start it first, so that its messages are not given up too",
                           STR_ARG(g->name), rmq_presence_text(g->presence));
    }
    return rmq_masters(c, NULL, masters, err);
}

static int give_up(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct rmq_brokers masters;
    if (check_only_it_is_away(s, &masters, err))
        return -1;
    if (args_has(&s->a->args, "dry-run"))
        return output_progress(&s->a->out, "all messages of shard %.*s would be given up", STR_ARG(s->entry.name));
    /* First, so that its machines cannot come back halfway. */
    if (shard_set_state(s, SHARD_CLOSED, err) || rmq_set_shard_removed(c, &s->entry, true, err))
        return -1;
    for (size_t i = 0; i < masters.count; i++) /* each of them may leave one day */
        if (rmq_give_up_shard(c, masters.items[i].address, &s->entry, err))
            return -1;
    if (forget(s, err) || release_ordered_topics(s, err) || shard_set_state(s, SHARD_UNKNOWN, err))
        return -1;
    return output_progress(&s->a->out, "done: the messages of shard %.*s are given up, as listDiscards shows",
                           STR_ARG(s->entry.name));
}

/* ---- the command ---- */

static const struct arg_option options[] = {
    {"s", "shard", "NAME", false, "name of the shard; it may also follow the command"},
    {"w", "wait", "SECONDS", false, "seconds for clients to update their routes (default 35)"},
    {OPT_SHARD_TIMEOUT},
    {OPT_DISCARD_READ},
    {OPT_DISCARD_RETAINED},
    {NULL, "accept-risks", NULL, false,
     "go on although groups broadcast, sharding keys move, or a broker that takes topics lacks some users"},
    {NULL, "give-up", NULL, false, "the shard is lost for good: give up all its messages"},
};

static int find_entry(struct shard_change *s, struct err *err)
{
    struct admin *a = s->a;
    const struct str name = a->args.plain_count ? str_from(a->args.plain[0]) : admin_text(a, "shard");
    struct rmq_shards all;
    struct rmq_machine any;
    if (name.len == 0)
        return err_set(err, ARGS_WRONG, "removeShard needs a shard: crocket admin removeShard NAME");
    if (a->args.plain_count > 1)
        return err_set(err, ARGS_WRONG, "removeShard takes one shard: remove %s afterwards", a->args.plain[1]);
    if (str_eqz(name, FIRST_SHARD))
        return err_set(err, EINVAL, "the first machines have the name servers, and stay; \"drain\" moves their topics");
    if (rmq_shards(&a->client, &all, err) || rmq_machine(&a->client, NULL, &any, err))
        return -1;
    if (rmq_shard(&all, name) == NULL)
        return err_set(err, ENOENT, "the cluster has no shard %.*s; shardList lists its shards", STR_ARG(name));
    if (any.peers.len) /* the user may have named only one */
        a->client.namesrv = shard_text(s, any.peers);
    s->entry = *rmq_shard(&all, name);
    s->controllers = s->entry.controllers;
    return 0;
}

static int preview(struct removal *r, struct err *err)
{
    struct shard_change *s = &r->shard;
    if (s->entry.state == SHARD_CLOSED)
        return output_progress(&s->a->out, "shard %.*s is drained, and only the last look is left",
                               STR_ARG(s->entry.name));
    return move_topics(r, err) ? -1 : check_consent(r, err);
}

static int remove_shard(struct admin *a, struct err *err)
{
    struct removal r = {{a}, CLIENTS_S};
    struct shard_change *s = &r.shard;
    if (admin_i32(a, "wait", 0, 3600, &r.clients_s, err) || find_entry(s, err))
        return -1;
    if (args_has(&a->args, "give-up"))
        return give_up(s, err);
    if (s->entry.state != SHARD_CLOSED && (shard_await(s, find_controllers, err) || shard_await(s, look, err) ||
                                           check_keys(s, err) || shard_warn_of_trash(s, err)))
        return -1;
    if (s->entry.state == SHARD_ACTIVE && shard_check_broadcasters(s, err))
        return -1;
    if (args_has(&a->args, "dry-run"))
        return preview(&r, err);
    if (s->entry.state == SHARD_ACTIVE && shard_set_state(s, SHARD_LEAVING, err))
        return -1;
    if (empty_shard(&r, err) || forget(s, err) || shard_set_state(s, SHARD_UNKNOWN, err))
        return -1;
    return output_progress(&a->out, "done: shard %.*s has nothing left, and its machines can stop",
                           STR_ARG(s->entry.name));
}

static const struct admin_command commands[] = {
    {"removeShard", "move all topics away from a shard, wait until it is empty, and take it out of the cluster",
     OPTIONS(options), remove_shard, .changes = CHANGES_NAMED_GROUPS},
};

const struct admin_table admin_remove_shard_command = ADMIN_TABLE(commands);
