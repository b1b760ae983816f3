#include "client/admin/namesrv.h"

#include "client/change.h"
#include "client/client_int.h"
#include "wire/remoting/headers/headers_namesrv.h"

#include <errno.h>
#include <stdio.h>

const char *rmq_next_namesrv(struct rmq_client *c, struct str *rest)
{
    struct str one;
    if (rest->ptr == c->namesrv)
        rmq_probe(c, *rest);
    if (!str_item(rest, ';', &one))
        return NULL;
    snprintf(c->next_namesrv, sizeof c->next_namesrv, "%.*s", STR_ARG(one));
    return c->next_namesrv;
}

/* Sends the same request to all name servers. */
static int ask_each(struct rmq_client *c, const struct request *rq, struct err *err)
{
    struct str rest = str_from(c->namesrv);
    struct rmq_tally t = {RMQ_NAMESRVS_UNCHANGED, .spreads = true};
    for (const char *address; (address = rmq_next_namesrv(c, &rest));)
        rmq_tally(c, &t, &(struct rmq_broker){address}, rmq_ask(c, address, rq, NULL, &t.why));
    return rmq_tally_end(&t, err);
}

void rmq_tell_trouble(struct rmq_client *c, struct str cluster, struct str shard, const struct gone_broker *self)
{
    struct str rest = str_from(c->namesrv);
    for (const char *address; (address = rmq_next_namesrv(c, &rest));)
        (void)rmq_ask(c, address,
                      REQUEST(REQ_BROKER_HEARTBEAT, broker_heartbeat_req, .cluster_name = cluster,
                              .broker_addr = self->addr, .broker_name = self->broker_name, .broker_id = self->id,
                              .trouble = self->trouble, .shard = shard),
                      NULL, IGNORED);
}

/* Unregisters a broker that ended without doing so itself. */
int rmq_forget_gone_broker(struct rmq_client *c, const char *address, const struct gone_broker *b, struct err *err)
{
    return rmq_ask(c, address,
                   REQUEST(REQ_UNREGISTER_BROKER, broker_identity_req, .broker_name = b->broker_name,
                           .broker_addr = b->addr, .cluster_name = GONE_FOR_GOOD, .broker_id = b->id),
                   NULL, err);
}

int rmq_namesrv_config(struct rmq_client *c, const char *address, struct str *out, struct err *err)
{
    return rmq_ask_text(c, address, REQ_GET_NAMESRV_CONFIG, out, err);
}

int rmq_update_namesrv_config(struct rmq_client *c, const char *address, const char *key, const char *value,
                              struct str *note, struct err *err)
{
    return rmq_change_config(c, address, REQUEST_BODY(REQ_UPDATE_NAMESRV_CONFIG, STR_NULL), key, value, note, err);
}

int rmq_put_kv(struct rmq_client *c, const char *space, struct str key, struct str value, struct err *err)
{
    return ask_each(
        c, REQUEST(REQ_PUT_KV_CONFIG, kv_config_req, .kv_namespace = str_from(space), .key = key, .value = value), err);
}

int rmq_delete_kv(struct rmq_client *c, const char *space, struct str key, struct err *err)
{
    return ask_each(c, REQUEST(REQ_DELETE_KV_CONFIG, kv_config_req, .kv_namespace = str_from(space), .key = key), err);
}

/* A name server of --peers that misses this loses the route with the masters' next registration (REPLACES_TOPICS). */
int rmq_delete_route(struct rmq_client *c, const char *cluster, struct str topic, struct err *err)
{
    return ask_each(
        c, REQUEST(REQ_DELETE_TOPIC_IN_NAMESRV, namesrv_topic_req, .topic = topic, .cluster_name = str_from(cluster)),
        err);
}

int rmq_get_kv(struct rmq_client *c, const char *space, struct str key, struct str *out, struct err *err)
{
    struct rem_command answer;
    struct kv_config_resp found;
    if (rmq_ask(c, NULL, REQUEST(REQ_GET_KV_CONFIG, kv_config_req, .kv_namespace = str_from(space), .key = key),
                &answer, err) ||
        rmq_read(NULL, &answer, &kv_config_resp_schema, &found, err))
        return -1;
    *out = arena_str(&c->arena, found.value);
    return out->len == found.value.len ? 0 : rmq_no_memory(err);
}

/* A name server that ends during the request resets the connection, and refuses the next one. */
static int set_route_at(struct rmq_client *c, const char *address, const struct request *rq, struct err *err)
{
    int rc = rmq_ask(c, address, rq, NULL, err);
    return rc && rmq_failure_of(err) == RMQ_BROKEN ? rmq_ask(c, address, rq, NULL, err) : rc;
}

int rmq_set_route(struct rmq_client *c, struct str topic, const struct queue_data *queues, size_t count,
                  struct err *err)
{
    const struct topic_route route = {.queues = (struct queue_data *)(uintptr_t)queues, .queue_count = count};
    const struct namesrv_topic_req header = {.topic = topic};
    struct buf body = {0};
    struct jw w = jw_to(&body);
    topic_route_write(&w, &route, true);
    if (!buf_ok(&body)) {
        buf_free(&body);
        return rmq_no_memory(err);
    }
    const struct request rq = {REQ_REGISTER_TOPIC_IN_NAMESRV, &namesrv_topic_req_schema, &header, buf_str(&body)};
    struct str rest = str_from(c->namesrv);
    int rc = -1;
    for (const char *address; (address = rmq_next_namesrv(c, &rest));)
        if (set_route_at(c, address, &rq, err) == 0)
            rc = 0;
        /* Ignore a stopped name server: when it starts, it learns the routes from the brokers. */
        else if (rmq_failure_of(err) != RMQ_NOT_SENT) {
            rc = -1;
            break;
        }
    buf_free(&body);
    return rc;
}

int rmq_set_write_perm(struct rmq_client *c, const char *address, struct str broker_name, bool writable,
                       int32_t *topics, struct err *err)
{
    struct rem_command answer;
    struct wipe_write_perm_resp wiped = {0};
    struct add_write_perm_resp added = {0};
    int32_t code = writable ? REQ_ADD_WRITE_PERM_OF_BROKER : REQ_WIPE_WRITE_PERM_OF_BROKER;
    if (rmq_ask(c, address, REQUEST(code, broker_name_req, .broker_name = broker_name), &answer, err) ||
        (writable ? rmq_read(address, &answer, &add_write_perm_resp_schema, &added, err)
                  : rmq_read(address, &answer, &wipe_write_perm_resp_schema, &wiped, err)))
        return -1;
    *topics = writable ? added.add_topic_count : wiped.wipe_topic_count;
    return 0;
}
