/* The brokers of the cluster, with their rates and disk usage, and how far their copies of another region's topics are behind. */
#include "client/admin/broker.h"
#include "client/admin/mirror_lag.h"
#include "client/members.h"
#include "serve/console/api/api.h"

static void write_state(struct jw *w, const struct kv_table *t)
{
    jw_members(w, JW("version", kv_table_get(t, STR_LIT("brokerVersionDesc"))),
               JW("crocketVersion", kv_table_get(t, STR_LIT("crocketVersion"))),
               JW_DOUBLE("in", kv_table_double(t, "putTps")), JW_DOUBLE("out", kv_table_double(t, "getTransferredTps")),
               JW("inToday", kv_table_i64(t, "msgPutTotalTodayNow") - kv_table_i64(t, "msgPutTotalTodayMorning")),
               JW("outToday", kv_table_i64(t, "msgGetTotalTodayNow") - kv_table_i64(t, "msgGetTotalTodayMorning")),
               JW_DOUBLE("disk", kv_table_double(t, "commitLogDiskRatio")),
               JW("since", kv_table_i64(t, "bootTimestamp")), JW("oldest", kv_table_i64(t, "earliestMessageTimeStamp")),
               JW("health", kv_table_get(t, STR_LIT("health"))),
               JW("failed", kv_table_i64(t, "putMessageFailedTimes")));
}

/* Returns whether the broker answers. */
static bool write_broker(struct api *a, const struct broker_data *b, const struct broker_addr *at)
{
    struct jw *w = &a->out;
    struct kv_table state;
    struct err err;
    jw_begin_object(w);
    jw_members(w, JW("name", b->broker_name), JW("cluster", b->cluster), JW("id", at->id), JW("address", at->addr));
    bool answers = rmq_runtime_info(a->client, arena_strz(&a->client->arena, at->addr), &state, &err) == 0;
    if (answers)
        write_state(w, &state);
    else
        jw_kstr(w, "error", api_error(a, &err));
    if (!answers && rmq_failure_of(&err) == RMQ_FORBIDDEN)
        jw_kbool(w, "forbidden", true);
    jw_end_object(w);
    return answers;
}

/* Name servers also list a master that was replaced as shut down, but without an id. */
static bool is_stopped(const struct rmq_member *r)
{
    return r->presence == RMQ_SHUT_DOWN && r->id >= 0;
}

/* Routes no longer have the brokers of a machine that is down, but name servers remember them. */
static void write_away(struct api *a)
{
    struct rmq_members m;
    if (rmq_members(a->client, NULL, &m, IGNORED))
        m.count = 0;
    jw_karray(&a->out, "away");
    for (size_t i = 0; i < m.count; i++)
        for (const struct rmq_member *r = m.groups[i].replicas; r < m.groups[i].replicas + m.groups[i].replica_count;
             r++)
            if (r->presence != RMQ_PRESENT)
                jw_object(&a->out, JW("name", m.groups[i].name), JW("address", r->address),
                          JW_BOOL("stopped", is_stopped(r)));
    jw_end_array(&a->out);
}

static void write_if_known(struct jw *w, const char *name, bool known, int64_t value)
{
    jw_key(w, str_from(name));
    if (known)
        jw_i64(w, value);
    else
        jw_null(w);
}

static void write_mirrored(struct jw *w, const struct mirror_lag *l)
{
    jw_begin_object(w);
    jw_kstr(w, "topic", l->topic);
    write_if_known(w, "messages", mirror_lag_is_counted(l), l->messages);
    write_if_known(w, "ms", mirror_lag_has_age(l), l->ms);
    write_if_known(w, "waiting", l->audited && !l->uncounted, l->waiting);
    jw_members(w, JW_BOOL("home", l->home), JW("audit", mirror_lag_verdict(l)), JW("trouble", mirror_lag_trouble(l)));
    jw_end_object(w);
}

int api_cluster(struct api *a)
{
    struct cluster_info info;
    struct mirror_lag *lags = NULL;
    size_t n = 0;
    if (rmq_cluster(a->client, &info, &a->err))
        return -1;
    jw_kstr(&a->out, "nameServers", str_from(a->client->namesrv));
    jw_karray(&a->out, "brokers");
    for (size_t i = 0; i < info.broker_count; i++)
        for (size_t j = 0; j < info.brokers[i].addr_count; j++) {
            const struct broker_addr *at = &info.brokers[i].addrs[j];
            if (write_broker(a, &info.brokers[i], at) && at->id == 0)
                rmq_add_mirror_lags(a->client, arena_strz(&a->client->arena, at->addr), &lags, &n, IGNORED);
        }
    jw_end_array(&a->out);
    jw_karray(&a->out, "mirrored");
    for (size_t i = 0; i < n; i++)
        write_mirrored(&a->out, &lags[i]);
    jw_end_array(&a->out);
    write_away(a);
    return 0;
}
