/*
 * Lists the metrics ports of all brokers of the cluster, for the HTTP service discovery of Prometheus. A broker that is
 * away stays in the list until an operator gives it up, so that its alert fires.
 *
 * Name servers do not know metrics ports, and a dead broker cannot be asked. All ports of a broker move by the same amount
 * (--peers, --port-offset), so each metrics port is taken to be as far from its broker's port as this one is.
 */
#include "broker/access/access.h"
#include "broker/broker_conf.h"
#include "client/admin/shards.h"
#include "client/members.h"
#include "serve/metrics/metrics_source.h"
#include "wire/http/server.h"

#include <errno.h>

enum { TIMEOUT_MS = 1000 }; /* scrapes wait for the same workers */

static void write_target(struct jw *w, struct str broker, int32_t distance)
{
    struct buf text = {0};
    struct str host;
    int32_t port;
    if (!net_address_split(broker, &host, &port) || port + distance <= 0)
        return;
    if (memchr(host.ptr, ':', host.len))
        buf_printf(&text, "[%.*s]:%d", STR_ARG(host), port + distance);
    else
        buf_printf(&text, "%.*s:%d", STR_ARG(host), port + distance);
    w->out->failed |= !buf_ok(&text);
    jw_str(w, buf_str(&text));
    buf_free(&text);
}

static int write_targets(struct rmq_client *c, const struct broker_conf *conf, struct jw *w, struct err *err)
{
    struct rmq_members all;
    struct rmq_shards shards;
    if (rmq_members(c, conf->brokerClusterName, &all, err) || rmq_shards(c, &shards, err))
        return -1;
    if (rmq_member_group(&all, str_from(conf->brokerName)) == NULL)
        return err_set(err, EAGAIN, "the name servers do not know %s", conf->brokerName);
    jw_begin_array(w);
    for (const struct rmq_member_group *g = all.groups; g < all.groups + all.count; g++) {
        jw_begin_object(w);
        jw_karray(w, "targets");
        for (size_t i = 0; i < g->replica_count; i++)
            write_target(w, str_from(g->replicas[i].address), conf->metricsPromExporterPort - conf->listenPort);
        jw_end_array(w);
        jw_kobject(w, "labels");
        jw_members(w, JW("shard", rmq_shard_of(&shards, g->name)->name));
        jw_end_object(w);
        jw_end_object(w);
    }
    jw_end_array(w);
    return 0;
}

/* Returns the status of the response. */
static int check_reader(struct metrics_source *source, const struct metrics_reader *reader, struct refusal *no)
{
    if (str_is_null(reader->name))
        return 200;
    if (!metrics_source_hold(source)) {
        refuse(no, REFUSED_SYSTEM_BUSY, "the broker is being opened");
        return 503;
    }
    struct access *users = metrics_source_access(source);
    const struct access_user *user = users ? access_login_with_secret(users, reader->name, reader->secret) : NULL;
    int status = 200;
    if (user == NULL) {
        refuse(no, REFUSED_NO_PERMISSION, "there is no user with this name and secret");
        status = 401;
    } else if (!access_lets(user, reader->from, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no)) {
        status = 403;
    }
    access_release(user);
    metrics_source_release(source);
    return status;
}

void metrics_targets_answer(struct metrics_source *source, const struct broker_conf *conf,
                            const struct metrics_reader *reader, struct http_answer *out)
{
    struct rmq_client c = {0};
    struct refusal no;
    struct err err;
    struct jw w = jw_to(&out->body);
    const int status = check_reader(source, reader, &no);
    if (status != 200)
        http_refuse(out, status, no.text);
    else if (str_blank(str_from(conf->namesrvAddr)))
        http_refuse(out, 404, "this server has no name server that lists brokers");
    else if (rmq_init(&c, conf->namesrvAddr, TIMEOUT_MS, &err) || write_targets(&c, conf, &w, &err))
        http_refuse(out, 503, err.text); /* Prometheus then keeps its list */
    else
        out->type = "application/json";
    rmq_free(&c);
}
