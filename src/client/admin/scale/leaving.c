#include "client/admin/scale/leaving.h"

#include "base/minmax.h"
#include "client/admin/broker.h"
#include "client/admin/scale/scale.h"
#include "client/client_int.h"
#include "client/members.h"
#include "model/json_fields.h"
#include "wire/remoting/headers/headers_admin.h"

#include <errno.h>
#include <stdlib.h>

enum { COUNT_MS = 30000 }; /* a broker reads all messages that wait */

/* ---- counting ---- */

static const struct json *ask_patiently(struct rmq_client *c, const struct rmq_broker *master, const struct request *rq,
                                        struct err *err)
{
    const int64_t usual_ms = c->timeout_ms;
    rmq_wait_for(c, max_i64(usual_ms, COUNT_MS));
    const struct json *json = rmq_ask_json(c, master->address, rq, err);
    rmq_wait_for(c, usual_ms);
    if (json == NULL && rmq_may_be_unsupported(err)) {
        const bool is_refused = err->code == ERR_RESP(NO_PERMISSION);
        err_set(err, ENOTSUP,
                "%.*s cannot count its messages exactly, so nothing leaves it: upgrade it to Crocket 0.7.0 or later%s",
                STR_ARG(master->name), is_refused ? ", and run this as an administrator" : "");
    }
    return json;
}

int rmq_remains(struct rmq_client *c, const struct rmq_broker *master, struct str topic, struct rmq_remains *out,
                struct err *err)
{
    const struct json *json = ask_patiently(c, master, REQUEST(REQ_COUNT_REMAINS, remains_req, topic), err);
    if (json == NULL)
        return -1;
    if (!remains_read(json, &out->counts) ||
        !body_read_texts(&c->arena, json_get(json, "broadcasters"), &out->broadcasters, &out->broadcaster_count))
        return rmq_unreadable(err, master->address, "count of messages");
    return 0;
}

int rmq_remains_fail(struct str broker, const struct remains *r, enum remains_kind kind, struct err *err)
{
    char text[REMAINS_TEXT];
    return err_set(err, kind < REMAINS_UNREAD ? ENOTSUP : EBUSY, "%.*s has %s", STR_ARG(broker),
                   remains_text(r, kind, text));
}

/* ---- letting go ---- */

static bool is_among(const struct rmq_brokers *all, struct str name)
{
    for (size_t i = 0; i < all->count; i++)
        if (str_eq(all->items[i].name, name))
            return true;
    return false;
}

/* Each of the others may leave one day. One of an older release cannot record it. */
static int note_given_up(struct rmq_client *c, const struct rmq_brokers *closed, struct str broker, int64_t messages,
                         struct err *err)
{
    struct rmq_brokers masters;
    size_t others = 0, noted = 0;
    if (rmq_masters(c, NULL, &masters, err))
        return -1;
    for (const struct rmq_broker *m = masters.items; m < masters.items + masters.count; m++) {
        if (is_among(closed, m->name))
            continue;
        others++;
        if (rmq_ask(c, m->address, REQUEST(REQ_NOTE_GIVEN_UP, given_up_req, broker, messages), NULL, err) == 0)
            noted++;
        else if (!rmq_may_be_unsupported(err))
            return -1;
    }
    if (others && noted == 0)
        return err_set(err, ENOTSUP, "no other broker can record the %lld messages given up with %.*s: upgrade them",
                       (long long)messages, STR_ARG(broker));
    return 0;
}

int rmq_let_go(struct rmq_client *c, const struct rmq_brokers *closed, struct remains_consent consent, struct err *err)
{
    const struct request *rq =
        REQUEST(REQ_LET_GO, let_go_req, .read = consent.read, .retained = consent.retained, .risks = consent.risks);
    for (const struct rmq_broker *m = closed->items; m < closed->items + closed->count; m++) {
        const struct json *json = ask_patiently(c, m, rq, err);
        const int64_t given_up = json_i64(json, "givenUp", 0);
        if (json == NULL || (given_up && note_given_up(c, closed, m->name, given_up, err)))
            return -1;
    }
    return 0;
}

/* ---- retiring a replica group ---- */

int rmq_check_no_topics(struct rmq_client *c, const struct rmq_broker *master, struct err *err)
{
    struct str *names, first = STR_NULL;
    size_t n, count = 0;
    struct topic_config_wrapper there;
    if (rmq_scale_topics(c, &names, &n, err) || rmq_user_topic_configs(c, master->address, false, &there, err))
        return -1;
    for (size_t i = 0; i < there.topic_count; i++) {
        struct rmq_scale s;
        if (n == 0 || bsearch(&there.topics[i].name, names, n, sizeof *names, str_order) == NULL)
            continue;
        if (rmq_scale_look(c, there.topics[i].name, &s, err))
            return -1;
        const struct rmq_carrier *b = rmq_scale_broker(&s, master->name);
        if (b == NULL || !b->has_topic || (s.is_static && b->queues == 0))
            continue;
        first = s.topic;
        count++;
    }
    if (count == 0)
        return 0;
    return err_set(err, EBUSY,
                   "%.*s still has %zu topics, such as %.*s. New ones move when you run this again, static ones with "
                   "\"scale\"; resume paused ones, and delete unused ones",
                   STR_ARG(master->name), count, STR_ARG(first));
}

static bool is_on(const char *address, struct str host)
{
    return host.len && str_eq(address_host(str_from(address)), host);
}

/* Nothing copies these settings later. A replica that has missed them would undo the change when it becomes master. */
static int check_all_run(struct rmq_client *c, struct str name, struct str leaving, struct err *err)
{
    struct rmq_members members;
    if (rmq_members(c, NULL, &members, err))
        return -1;
    const struct rmq_member_group *g = rmq_member_group(&members, name);
    for (size_t i = 0; g && i < g->replica_count; i++)
        if (g->replicas[i].presence != RMQ_PRESENT && !is_on(g->replicas[i].address, leaving))
            return err_set(err, EAGAIN,
                           "%.*s can be closed or opened only while all its replicas run: start the one at %s or, if "
                           "it is gone for good, run cleanGoneBrokers -m with its host",
                           STR_ARG(name), g->replicas[i].address);
    return 0;
}

/* Sets a key on all running replicas, so that it holds after a failover. */
static int set_key(struct rmq_client *c, struct str name, struct str leaving, const char *key, const char *value,
                   struct err *err)
{
    struct cluster_info info;
    struct str note;
    if (rmq_cluster(c, &info, err))
        return -1;
    const struct broker_data *b = cluster_info_broker(&info, name);
    if (b == NULL)
        return err_set(err, EAGAIN, "the name servers do not know %.*s at the moment", STR_ARG(name));
    for (size_t i = 0; i < b->addr_count; i++) {
        const char *address = arena_strz(&c->arena, b->addrs[i].addr);
        if (address == NULL)
            return rmq_no_memory(err);
        if (rmq_update_broker_config(c, address, key, value, &note, err) && !is_on(address, leaving))
            return -1;
    }
    return 0;
}

static int check_empty(struct rmq_client *c, const struct rmq_broker *master, struct remains_consent consent,
                       struct err *err)
{
    struct rmq_remains r;
    if (rmq_check_no_topics(c, master, err) || rmq_remains(c, master, STR_NULL, &r, err))
        return -1;
    const enum remains_kind kind = remains_obstacle(&r.counts, consent);
    return kind == REMAINS_KINDS ? 0 : rmq_remains_fail(master->name, &r.counts, kind, err);
}

static bool is_closed(struct rmq_client *c, const char *master)
{
    struct kv_table state;
    return rmq_runtime_info(c, master, &state, IGNORED) == 0 &&
           str_eqz(kv_table_get(&state, STR_LIT(RMQ_CLOSED_KEY)), RMQ_CLOSED_VALUE);
}

static bool is_read_only(struct rmq_client *c, const char *master)
{
    struct str config;
    return rmq_broker_config(c, master, &config, IGNORED) == 0 &&
           str_eqz(rmq_config_value(config, "brokerPermission"), "4");
}

static int close_group(struct rmq_client *c, struct str name, struct str leaving, struct err *err)
{
    return check_all_run(c, name, leaving, err) ? -1 : set_key(c, name, leaving, RMQ_CLOSED_KEY, RMQ_CLOSED_VALUE, err);
}

/* It is closed only for a count that is likely to be the last, because its consumers send their retries there. Without the write
 * permission it is in no producer's route. */
int rmq_retire_broker(struct rmq_client *c, const struct rmq_broker *master, struct remains_consent consent,
                      struct err *err)
{
    struct rmq_broker one = *master;
    if (check_empty(c, master, consent, err) == 0 && close_group(c, master->name, STR_NULL, err) == 0 &&
        rmq_let_go(c, &(struct rmq_brokers){&one, 1}, consent, err) == 0)
        return set_key(c, master->name, STR_NULL, "brokerPermission", "4", err);
    /* An interrupted command may have closed it, too. If this fails, the next run opens it. One that an earlier run has let go
     * stays closed, since its server may be about to stop. */
    if (is_closed(c, master->address) && !is_read_only(c, master->address))
        (void)set_key(c, master->name, STR_NULL, RMQ_CLOSED_KEY, "0", IGNORED);
    return -1;
}

bool rmq_is_retired(struct rmq_client *c, const char *master)
{
    return is_closed(c, master) || is_read_only(c, master);
}

int rmq_close_broker(struct rmq_client *c, struct str name, struct str leaving, struct err *err)
{
    return close_group(c, name, leaving, err) ? -1 : set_key(c, name, leaving, "brokerPermission", "4", err);
}

int rmq_open_again(struct rmq_client *c, struct str name, struct str leaving, struct err *err)
{
    if (check_all_run(c, name, leaving, err) || set_key(c, name, leaving, RMQ_CLOSED_KEY, "0", err))
        return -1;
    return set_key(c, name, leaving, "brokerPermission", "6", err);
}
