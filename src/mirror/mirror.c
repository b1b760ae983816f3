/* Finds the pairs of brokers, and gives each its threads, or compares its queues. */
#include "mirror/mirror_int.h"

#include "base/array.h"
#include "base/log.h"
#include "base/need.h"
#include "client/admin/scale/waiting.h"
#include "client/message/pull.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdlib.h>

struct mirror {
    const struct mirror_conf *conf;
    atomic_bool stopping;
    struct mirror_pair *pairs;
};

/* ---- the brokers of both clusters ---- */

struct mirror_clusters {
    const struct mirror_conf *conf;
    struct rmq_client source, target;
    struct cluster_info from, to;
};

static int find_brokers(struct mirror_clusters *c, const struct mirror_conf *conf, struct err *err)
{
    *c = (struct mirror_clusters){conf};
    if (rmq_init(&c->source, conf->source, MIRROR_TIMEOUT_MS, err) ||
        rmq_init(&c->target, conf->target, MIRROR_TIMEOUT_MS, err) || rmq_cluster(&c->source, &c->from, err) ||
        rmq_cluster(&c->target, &c->to, err))
        return -1;
    if (c->from.broker_count == 0 || c->to.broker_count == 0)
        return err_set(err, ENOENT, "no broker is registered with name server %s",
                       c->from.broker_count ? conf->target : conf->source);
    return 0;
}

static void free_brokers(struct mirror_clusters *c)
{
    rmq_free(&c->source);
    rmq_free(&c->target);
}

/* Prepares the pair of a broker of the source. Call mirror_pair_free also after an error. */
static int make_pair(struct mirror_pair *p, const struct mirror_clusters *c, const struct broker_data *b, bool backward,
                     struct err *err)
{
    const struct mirror_conf *conf = c->conf;
    struct str name;
    int32_t first_queue;
    *p = (struct mirror_pair){0};
    if (mirror_target(conf->brokers, b->broker_name, &name, &first_queue, err))
        return -1;
    const struct broker_data *to = cluster_info_broker(&c->to, name);
    if (to == NULL)
        return err_set(err, ENOENT,
                       "no broker %.*s is registered with name server %s; --brokers %.*s=NAME mirrors to another one",
                       STR_ARG(name), conf->target, STR_ARG(b->broker_name));
    const struct mirror_side sides[] = {{str_from(conf->source), b->cluster, b->broker_name},
                                        {str_from(conf->target), to->cluster, to->broker_name}};
    int rc = mirror_pair_init(p, conf, &sides[backward], &sides[!backward], err);
    p->backward = backward;
    p->first_queue = conf->both_ways ? conf->both_ways : first_queue;
    return rc;
}

static int check_conf(const struct mirror_conf *conf, struct err *err)
{
    struct str target;
    int32_t first;
    if (mirror_target(conf->brokers, STR_LIT(""), &target, &first, err)) /* checks all pairs */
        return -1;
    if ((conf->standby || conf->both_ways) && str_find(conf->brokers, STR_LIT("+")) >= 0)
        return err_set(err, EINVAL,
                       "with --standby and --both-ways each broker needs one of its own: no + in --brokers");
    if (conf->standby && conf->both_ways)
        return err_set(err, EINVAL, "a standby takes no messages: choose --standby or --both-ways");
    return 0;
}

/* ---- the threads ---- */

struct mirror *mirror_new(const struct mirror_conf *conf, struct err *err)
{
    if (check_conf(conf, err))
        return NULL;
    struct mirror *m = need(calloc(1, sizeof *m));
    m->conf = conf;
    return m;
}

static bool has_pair(const struct mirror *m, struct str broker)
{
    const struct mirror_pair *p = m->pairs;
    while (p && (p->backward || !str_eq(p->from_side.broker, broker)))
        p = p->next;
    return p != NULL;
}

static int add_pairs(struct mirror *m, const struct mirror_clusters *c, const struct broker_data *b, struct err *err)
{
    struct mirror_pair *both[] = {need(calloc(1, sizeof **both)), need(calloc(1, sizeof **both))};
    int rc = make_pair(both[0], c, b, false, err) || make_pair(both[1], c, b, true, err) ? -1 : 0;
    if (rc == 0)
        LOG(LOG_INFO, "mirror", "mirroring broker %.*s of cluster %.*s to broker %.*s", STR_ARG(b->broker_name),
            STR_ARG(b->cluster), STR_ARG(both[0]->to_side.broker));
    for (int i = 0; i < 2; i++) {
        struct mirror_pair *p = both[i];
        if (rc) {
            mirror_pair_free(p);
            free(p);
            continue;
        }
        p->stopping = &m->stopping;
        p->opposite = both[!i];
        p->next = m->pairs;
        m->pairs = p;
        need_ok(thread_start(&p->thread, "mirror", mirror_run, p) == 0);
    }
    return rc;
}

void mirror_look(struct mirror *m)
{
    struct mirror_clusters c;
    struct err err;
    if (find_brokers(&c, m->conf, &err))
        LOG_LIMITED(LOG_WARN, "mirror", "cannot look for brokers: %s; trying again", err.text);
    else
        for (const struct broker_data *b = c.from.brokers; b < c.from.brokers + c.from.broker_count; b++)
            if (!has_pair(m, b->broker_name) && add_pairs(m, &c, b, &err))
                LOG_LIMITED(LOG_WARN, "mirror", "broker %.*s is not mirrored: %s", STR_ARG(b->broker_name), err.text);
    free_brokers(&c);
}

void mirror_free(struct mirror *m)
{
    atomic_store(&m->stopping, true);
    for (struct mirror_pair *p = m->pairs; p; p = p->next)
        thread_join(&p->thread);
    while (m->pairs) {
        struct mirror_pair *p = m->pairs;
        m->pairs = p->next;
        mirror_pair_free(p);
        free(p);
    }
    free(m);
}

/* ---- comparing both clusters ---- */

/* Tells what the target lacks of one queue. */
static struct mirror_lag lag_of(struct mirror_pair *p, struct mirror_queue *q, struct arena *a)
{
    struct mirror_lag lag = {.topic = need_str(arena_str(a, q->from.topic))};
    struct rmq_pulled pulled;
    struct msg_view v;
    struct err err;
    int64_t end;
    if (p->to_java) {
        lag.reason = STR_LIT("Java's brokers take no copies");
        return lag;
    }
    if (rmq_max_offset(&p->source, &q->from, &end, &err) || mirror_place(p, q, &err)) {
        lag.reason = need_str(arena_str(a, str_from(err.text)));
        return lag;
    }
    lag.messages = end > q->next ? end - q->next : 0;
    const struct rmq_pull oldest = {.offset = q->next, .max_messages = 1};
    if (lag.messages && rmq_pull(&p->source, &q->from, &oldest, &pulled, &err) == 0 && pulled.code == RESP_SUCCESS &&
        rmq_next_message(&pulled.body, &v) && clock_wall_ms() > v.m.store_time)
        lag.ms = clock_wall_ms() - v.m.store_time;
    return lag;
}

/* Adds the messages of the topic that still wait in its former home. */
static int count_waiting(struct mirror_pair *p, struct str topic, int64_t *sum, struct err *err)
{
    struct str *groups = NULL;
    size_t n = 0;
    int64_t count;
    if (rmq_add_topic_groups(&p->target, p->to, topic, &groups, &n, err) ||
        rmq_waiting_of(&p->target, p->to, topic, groups, n, &count, err))
        return -1;
    *sum += count;
    return 0;
}

/* Adds what the target of a pair lacks. */
static int compare_pair(struct mirror_pair *p, struct arena *a, struct mirror_status *s, struct err *err)
{
    size_t most = s->count + p->count + p->topics.count + p->refused.count + 1;
    struct mirror_lag *all = need(arena_calloc(a, most * sizeof *all));
    if (s->count)
        memcpy(all, s->lags, s->count * sizeof *all);
    s->lags = all;
    for (size_t i = 0; i < p->count; i++)
        all[s->count++] = lag_of(p, p->queues[i], a);
    for (struct map_slot *one = NULL; (one = map_next(&p->refused, one));)
        all[s->count++] = (struct mirror_lag){.topic = need_str(arena_str(a, one->key)),
                                              .reason = need_str(arena_str(a, str_from(one->value)))};
    EACH_TOPIC(t, p) {
        struct mirror_lag *lag = &all[s->count++];
        lag->topic = need_str(arena_str(a, t->name));
        lag->reason = str_from(t->unmarked);
        if (t->epoch && count_waiting(p, t->name, &lag->waiting, err))
            return -1;
    }
    mirror_lags_join(all, &s->count);
    return 0;
}

int mirror_compare(const struct mirror_conf *conf, struct arena *a, struct mirror_status out[2], struct err *err)
{
    struct mirror_clusters c = {0};
    int rc = check_conf(conf, err) || find_brokers(&c, conf, err);
    out[0] = out[1] = (struct mirror_status){0};
    for (size_t i = 0; rc == 0 && i < 2 * c.from.broker_count; i++) {
        struct mirror_pair p;
        rc = make_pair(&p, &c, &c.from.brokers[i / 2], i % 2, err) || mirror_look_up(&p, false, err) ||
             compare_pair(&p, a, &out[i % 2], err);
        mirror_pair_free(&p);
    }
    free_brokers(&c);
    return rc ? -1 : 0;
}
