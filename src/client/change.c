#include "client/change.h"

#include "client/client_int.h"
#include "client/failover.h"
#include "client/shared_settings.h"
#include "os/clock.h"
#include "os/thread.h"

#include <stdio.h>

enum { REGISTRATION_MS = 5000, PAUSE_MS = 200, WARNING_MS = 2000, NAMES_SHOWN = 260 };

/* ---- lists of servers ---- */

static bool is_noted(const struct buf *list, struct str server)
{
    for (struct str rest = buf_str(list), one; str_item(&rest, ';', &one);)
        if (str_eq(str_word(&one), server))
            return true;
    return false;
}

static void note(struct buf *list, struct str server, const char *why)
{
    if (!is_noted(list, server))
        buf_printf(list, "%s%.*s %s", list->len ? "; " : "", STR_ARG(server), why);
}

void rmq_change_misses(struct rmq_client *c, struct str server, enum rmq_presence presence)
{
    note(&c->change->missed, server, rmq_presence_text(presence));
}

bool rmq_change_is_partial(const struct rmq_client *c)
{
    return c->change && c->change->missed.len && !c->change->skips_missing;
}

void rmq_change_free(struct rmq_change *change)
{
    buf_free(&change->missed);
    buf_free(&change->deferred);
    buf_free(&change->listed);
    buf_free(&change->found);
}

/* ---- brokers that are away ---- */

static bool has_fixed_roles(struct rmq_client *c, const struct rmq_member_group *g)
{
    struct str config;
    return rmq_ask_text(c, g->reader, REQ_GET_BROKER_CONFIG, &config, IGNORED) == 0 &&
           !str_has_item(config, '\n', STR_LIT("enableControllerMode=true"));
}

static void note_replicas(struct rmq_client *c, struct rmq_change *change, const struct rmq_member_group *g)
{
    char why[160];
    bool is_deferred = change->key && rmq_will_deliver(c, g->name, change->key);
    snprintf(why, sizeof why, "of %.*s is away", STR_ARG(g->name));
    for (const struct rmq_member *r = g->replicas; r < g->replicas + g->replica_count; r++)
        if (r->presence != RMQ_PRESENT)
            note(is_deferred ? &change->deferred : &change->missed, str_from(r->address), why);
}

static void note_group(struct rmq_client *c, struct rmq_change *change, const struct rmq_member_group *g)
{
    if (g->master && g->replicas[g->replica_count - 1].presence == RMQ_PRESENT)
        return;
    bool needs_all = change->scope == RMQ_REPLICAS;
    if (change->scope == RMQ_ELECTABLE && g->reader)
        needs_all = !has_fixed_roles(c, g);
    if (needs_all && g->reader)
        note_replicas(c, change, g);
    else if (g->master == NULL)
        note(&change->missed, g->name, rmq_presence_text(g->presence));
}

static bool has_presence(const struct rmq_members *m, enum rmq_presence presence)
{
    for (size_t i = 0; i < m->count; i++)
        if (m->groups[i].presence == presence)
            return true;
    return false;
}

static bool has_several_clusters(const struct rmq_members *m)
{
    for (size_t i = 1; i < m->count; i++)
        if (!str_eq(m->groups[i].cluster, m->groups[0].cluster))
            return true;
    return false;
}

/* Lists the replica groups that the change is for. */
static int list_groups(struct rmq_client *c, const struct rmq_change *change, struct rmq_members *m, struct err *err)
{
    struct topic_route route = {0};
    size_t kept = 0;
    if (rmq_members(c, NULL, m, err))
        return -1;
    if (change->topic.len && has_several_clusters(m) && rmq_route(c, change->topic, &route, IGNORED))
        route.broker_count = 0;
    for (const struct rmq_member_group *g = m->groups; g < m->groups + m->count; g++)
        if (change->clusters.len && g->cluster.len ? str_has_item(change->clusters, ',', g->cluster)
                                                   : rmq_may_have_topic(g, &route))
            m->groups[kept++] = *g;
    m->count = kept;
    return 0;
}

int rmq_topic_members(struct rmq_client *c, struct str topic, struct rmq_members *out, struct err *err)
{
    return list_groups(c, &(struct rmq_change){.topic = topic}, out, err);
}

void rmq_find_missing(struct rmq_client *c, struct rmq_change *change, const char *near)
{
    struct rmq_client brief;
    struct rmq_members m;
    /* Its own client has a short timeout, waits for no failover and probes no broker. */
    if (rmq_init(&brief, rmq_answering_namesrvs(c), WARNING_MS, IGNORED) || list_groups(&brief, change, &m, IGNORED))
        m = (struct rmq_members){0};
    const struct rmq_member_group *at = near ? rmq_member_group_at(&m, str_from(near)) : NULL;
    struct str cluster = at ? at->cluster : STR_NULL;
    for (const struct rmq_member_group *g = m.groups; g < m.groups + m.count; g++)
        if (g->master == NULL && (near == NULL || str_eq(g->cluster, cluster)))
            note(&change->missed, g->name, rmq_presence_text(g->presence));
    rmq_free(&brief);
}

static int await_expected(struct rmq_client *c, struct rmq_members *m, struct err *err)
{
    int64_t until_ms = clock_mono_ms() + REGISTRATION_MS;
    while (list_groups(c, c->change, m, err) == 0) {
        if (!has_presence(m, RMQ_EXPECTED) || clock_mono_ms() >= until_ms)
            return 0;
        thread_sleep_ms(PAUSE_MS);
    }
    return -1;
}

int rmq_note_members(struct rmq_client *c, struct err *err)
{
    struct rmq_change *change = c->change;
    struct rmq_members m;
    if (change == NULL || change->is_listed || change->scope == RMQ_NO_BROKERS)
        return 0;
    /* A command whose requests cannot follow a new master at least begins when each group has one. */
    bool waits_once = change->scope == RMQ_MASTERS && c->failover == NULL;
    if (waits_once && rmq_await_failovers(c, NULL, err))
        return -1;
    change->is_listed = true;
    int rc = await_expected(c, &m, err);
    change->is_listed = rc == 0;
    if (waits_once)
        rmq_ignore_failovers(c);
    for (size_t i = 0; rc == 0 && i < m.count; i++) {
        note(&change->listed, m.groups[i].name, "");
        note_group(c, change, &m.groups[i]);
    }
    return rc;
}

static bool is_in_other_cluster(const struct rmq_change *change, const struct rmq_members *m, struct str server)
{
    const struct rmq_member_group *own = rmq_member_group(m, server);
    own = own ? own : rmq_member_group_at(m, server);
    if (own == NULL || own->cluster.len == 0)
        return false;
    for (const struct rmq_member_group *g = m->groups; g < m->groups + m->count; g++)
        if (str_eq(g->cluster, own->cluster) && is_noted(&change->found, g->name))
            return false;
    return true;
}

static void forget_other_clusters(struct rmq_client *c, struct rmq_change *change)
{
    struct rmq_members m;
    struct buf kept = {0};
    if (change->found.len == 0 || change->missed.len == 0 || rmq_members(c, NULL, &m, IGNORED))
        return;
    for (struct str rest = buf_str(&change->missed), one; str_item(&rest, ';', &one);)
        if (!is_in_other_cluster(change, &m, str_word(&(struct str){one.ptr, one.len})))
            buf_printf(&kept, "%s%.*s", kept.len ? "; " : "", STR_ARG(one));
    if (!buf_ok(&kept)) {
        buf_free(&kept);
        return;
    }
    buf_free(&change->missed);
    change->missed = kept;
}

void rmq_change_found_at(struct rmq_client *c, struct str group)
{
    if (c->change == NULL || group.len == 0 || is_noted(&c->change->found, group))
        return;
    note(&c->change->found, group, "");
    forget_other_clusters(c, c->change);
}

/* The command has made its own lists, which may lack a broker that has left or come since the beginning. */
static int check_again(struct rmq_client *c, struct rmq_change *change, struct err *err)
{
    struct rmq_members m;
    struct err why;
    if (list_groups(c, change, &m, &why))
        return err_set(err, why.code, "the change may have missed a broker, so repeat it: %s", why.text);
    for (size_t i = 0; i < m.count; i++) {
        note_group(c, change, &m.groups[i]);
        if (change->topic.len == 0 && !is_noted(&change->listed, m.groups[i].name))
            note(&change->missed, m.groups[i].name, "has only just registered");
    }
    forget_other_clusters(c, change);
    return buf_ok(&change->missed) && buf_ok(&change->found) ? 0 : rmq_no_memory(err);
}

int rmq_change_end(struct rmq_client *c, int rc, const char *accept, struct err *err)
{
    struct rmq_change *change = c->change;
    c->change = NULL;
    if (rc == 0 && change->is_listed)
        rc = check_again(c, change, err);
    if (change->missed.len == 0 || change->skips_missing)
        return rc;
    struct str names = buf_str(&change->missed);
    const char *more = names.len > NAMES_SHOWN ? "..." : "";
    names.len = *more ? NAMES_SHOWN : names.len;
    if (rc) {
        const struct err why = *err;
        return err_set(err, why.code, "%s; %.*s%s", why.text, STR_ARG(names), more);
    }
    return err_set(err, EHOSTDOWN,
                   "the change has not reached every broker: %.*s%s. Repeat it when they are back%s%s; "
                   "\"crocket admin cleanGoneBrokers\" forgets brokers that are gone for good",
                   STR_ARG(names), more, accept ? ", or accept that with " : "", accept ? accept : "");
}

/* ---- servers that fail ---- */

bool rmq_may_be_repeated(const struct rmq_client *c, size_t repetitions)
{
    return (c->change && c->change->scope != RMQ_NO_BROKERS) || rmq_repetitions(c) != repetitions;
}

bool rmq_is_away(const struct rmq_client *c, const struct rmq_broker *server, const struct err *why)
{
    return (rmq_is_lost(why) && why->code != ENOMEM) || (c->change && is_noted(&c->change->missed, server->name));
}

static bool excuse(struct rmq_client *c, const struct rmq_tally *t, const struct rmq_broker *server, struct str name)
{
    struct rmq_change *change = c->change;
    if (change == NULL || !rmq_is_away(c, server, &t->why))
        return false;
    if (is_noted(&change->missed, name))
        return change->skips_missing;
    bool is_deferred = (t->spreads || change->key) && rmq_will_deliver(c, name, change->key);
    if (!is_deferred && !change->skips_missing)
        return false;
    note(is_deferred ? &change->deferred : &change->missed, str_from(server->address), "does not respond");
    return true;
}

bool rmq_tally(struct rmq_client *c, struct rmq_tally *t, const struct rmq_broker *server, int rc)
{
    struct str name = server->name.len ? server->name : str_from(server->address);
    size_t at = strlen(t->names);
    if (rc == 0) {
        t->done++;
        return true;
    }
    if (t->failed == 0)
        t->first = t->why;
    if (excuse(c, t, server, name)) {
        t->excused++;
        return false;
    }
    t->failed++;
    if (!str_has_item(str_from(t->names), ',', name))
        snprintf(t->names + at, sizeof t->names - at, "%s%.*s", at ? ", " : "", STR_ARG(name));
    return false;
}

int rmq_tally_end(const struct rmq_tally *t, struct err *err)
{
    size_t all = t->done + t->failed + t->excused;
    if (t->failed == 0 && (t->done || t->excused == 0))
        return 0;
    if (all == 1 || t->failed == 0)
        return err_set(err, t->first.code, "%s", t->first.text);
    return err_set(err, t->first.code, "%zu of %zu %s (%s); the first: %s", t->failed, all,
                   t->outcome ? t->outcome : "brokers were not changed", t->names, t->first.text);
}
