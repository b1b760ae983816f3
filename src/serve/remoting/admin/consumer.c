/* Requests about consumer groups: connected clients, subscriptions, and the entries of consume queues. */
#include "broker/admin/connections.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/message_query.h"
#include "broker/loop/handover.h"
#include "model/client_library.h"
#include "model/topic_list.h"
#include "serve/remoting/broker_face_int.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdio.h>

/* ---- connections ---- */

static const char *consume_type_name(enum consume_type t)
{
    return t == CONSUME_ACTIVELY ? "CONSUME_ACTIVELY" : t == CONSUME_PASSIVELY ? "CONSUME_PASSIVELY" : "CONSUME_POP";
}

static void write_connections(struct jw *w, const struct consumer_client *clients, size_t n)
{
    jw_karray(w, "connectionSet");
    for (size_t i = 0; i < n; i++) {
        char addr[64];
        size_t len = client_address_format(&clients[i], addr);
        jw_begin_object(w);
        jw_members(w, JW("clientAddr", str_make(addr, len)), JW("clientId", clients[i].client_id),
                   JW("language", library_language(clients[i].language)), JW("version", clients[i].version));
        if (clients[i].properties.len) { /* only SDKs of RocketMQ 5 have them; Java's answers do not show them */
            jw_key(w, STR_LIT("clientProperties"));
            jw_raw(w, clients[i].properties);
        }
        jw_end_object(w);
    }
    jw_end_array(w);
}

static bool handle_consumers(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct consumer_group_req *h = header;
    struct consumer_connections found;
    if (!consumer_connections(face_of(rq)->broker, CALLER(rq), h->consumer_group, rq->arena, &found, no))
        return false;
    bool broadcasts = found.info.model == MODEL_BROADCASTING;
    write_connections(w, found.clients, found.client_count);
    jw_members(w, JW("consumeFromWhere", found.info.from_where), JW("consumeType", consume_type_name(found.info.type)),
               JW("messageModel", broadcasts ? STR_LIT("BROADCASTING") : STR_LIT("CLUSTERING")));
    jw_kobject(w, "subscriptionTable");
    for (size_t i = 0; i < found.subscription_count; i++) {
        jw_key(w, found.subscriptions[i].topic);
        subscription_data_write(w, &found.subscriptions[i]);
    }
    jw_end_object(w);
    if (found.differing.len) /* Java's answers do not have the members subscriptionsDiffer and sameClientId */
        jw_kstr(w, "subscriptionsDiffer", found.differing);
    if (found.same_id.len)
        jw_kstr(w, "sameClientId", found.same_id);
    return true;
}

static bool handle_producers(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct producer_group_req *h = header;
    struct producer_connections found;
    if (!producer_connections(face_of(rq)->broker, CALLER(rq), h->producer_group, rq->arena, &found, no))
        return false;
    write_connections(w, found.clients, found.client_count);
    return true;
}

static void write_producer(struct jw *w, const struct consumer_client *client)
{
    char addr[65] = "/"; /* Java writes socket addresses with a slash at the beginning */
    size_t len = client_address_format(client, addr + 1);
    jw_object(w, JW("clientId", client->client_id), JW("language", library_language(client->language)),
              JW("lastUpdateTimestamp", client->last_update_ms), JW("remoteIP", str_make(addr, len + 1)),
              JW("version", client->version));
}

static bool handle_all_producers(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    struct producer_connections *groups;
    size_t n;
    if (!producer_connections_all(face_of(rq)->broker, CALLER(rq), rq->arena, &groups, &n, no))
        return false;
    jw_kobject(w, "data");
    for (size_t i = 0; i < n; i++) {
        jw_key(w, groups[i].group);
        jw_begin_array(w);
        for (size_t k = 0; k < groups[i].client_count; k++)
            write_producer(w, &groups[i].clients[k]);
        jw_end_array(w);
    }
    jw_end_object(w);
    return true;
}

/* ---- hand-overs ---- */

static bool write_handover(struct rem_request *rq, struct str group, struct jw *w, struct refusal *no)
{
    struct arena a = {0};
    struct handover_state state;
    bool is_found = handover_get(face_of(rq)->broker, CALLER(rq), group, &a, &state, no);
    if (is_found)
        handover_write(w, &state);
    arena_free(&a);
    return is_found;
}

/* Brokers name further groups in the body, as {"more":["GROUP"]}. */
static bool handle_handover(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct consumer_group_req *h = header;
    const struct json *body = rq->cmd->body.len ? face_json(rq, no) : NULL, *more = json_get(body, "more");
    if (more && more->count >= HANDOVERS_AT_ONCE)
        return refuse(no, REFUSED_SYSTEM_ERROR, "a request may name %d groups at most", HANDOVERS_AT_ONCE);
    if ((body == NULL && rq->cmd->body.len) || !write_handover(rq, h->consumer_group, w, no))
        return false;
    jw_karray(w, "more");
    JSON_EACH(group, more) {
        jw_begin_object(w);
        if (!write_handover(rq, json_text(group), w, no))
            return false;
        jw_end_object(w);
    }
    jw_end_array(w);
    return true;
}

static bool handle_retire(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct retire_req *h = header;
    return handover_retire(face_of(rq)->broker, CALLER(rq), h->consumer_group, h->client_id, h->undo, no);
}

/* ---- topics and subscriptions of a consumer group ---- */

static bool handle_topics(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct group_req *h = header;
    struct broker *b = face_of(rq)->broker;
    struct topic_list list = {.broker_addr = str_from(broker_address(b))};
    if (!group_topics(b, CALLER(rq), h->group, rq->arena, &list.topics, &list.topic_count, no))
        return false;
    topic_list_write(w, &list);
    return true;
}

static bool handle_subscription(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct query_subscription_req *h = header;
    struct subscription_data *s;
    if (!group_subscription(face_of(rq)->broker, CALLER(rq), h->group, h->topic, rq->arena, &s, no))
        return false;
    jw_kstr(w, "group", h->group);
    if (s) {
        jw_key(w, STR_LIT("subscriptionData"));
        subscription_data_write(w, s);
    }
    jw_kstr(w, "topic", h->topic);
    return true;
}

/* ---- entries of a consume queue ---- */

static void write_entry(struct jw *w, const struct store_entry *e)
{
    jw_begin_object(w);
    jw_kbool(w, "eval", false);
    if (store_is_extension(e->tags_code)) {
        char text[64];
        snprintf(text, sizeof text, "Cq extend not exist!addr: %lld", (long long)e->tags_code);
        jw_kstr(w, "msg", str_from(text));
    }
    jw_members(w, JW("physicOffset", e->physical_offset), JW("physicSize", e->size), JW("tagsCode", e->tags_code));
    jw_end_object(w);
}

/* Returns the consumer's filter data for the answer: a string that contains JSON. */
static struct str filter_data(struct rem_request *rq, const struct query_cq_req *h, const struct queue_entries *found)
{
    if (found->subscription)
        return str_is_null(found->filter) ? STR_LIT("null") : found->filter;
    return str_from(arena_printf(rq->arena, "%.*s@%.*s is not online!", STR_ARG(h->consumer_group), STR_ARG(h->topic)));
}

static bool handle_queue_entries(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct query_cq_req *h = header;
    const struct queue_entries_args args = {h->topic, h->queue_id, h->index, h->count, h->consumer_group};
    struct queue_entries found;
    if (!queue_entries(face_of(rq)->broker, CALLER(rq), &args, rq->arena, &found, no))
        return false;
    if (!str_is_null(h->consumer_group))
        jw_kstr(w, "filterData", filter_data(rq, h, &found));
    jw_members(w, JW("maxQueueIndex", found.max_index), JW("minQueueIndex", found.min_index));
    jw_karray(w, "queueData");
    for (size_t i = 0; i < found.count; i++)
        write_entry(w, &found.entries[i]);
    jw_end_array(w);
    if (found.subscription) {
        jw_key(w, STR_LIT("subscriptionData"));
        subscription_data_write(w, found.subscription);
    }
    return true;
}

static const struct rem_op rows[] = {
    {REM_CODE(GET_CONSUMER_CONNECTION_LIST), FACE_MEMBERS(handle_consumers), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_PRODUCER_CONNECTION_LIST), FACE_MEMBERS(handle_producers), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_HANDOVER), FACE_MEMBERS(handle_handover), .lane = REM_LANE_WORKER},
    {REM_CODE(RETIRE_CONSUMER), FACE_WRITE(handle_retire), .lane = REM_LANE_WORKER},
    {REM_CODE(QUERY_CONSUME_QUEUE), FACE_MEMBERS(handle_queue_entries), .lane = REM_LANE_WORKER},
    {REM_CODE(GET_ALL_PRODUCER_INFO), FACE_MEMBERS(handle_all_producers), .lane = REM_LANE_WORKER},
    {REM_CODE(QUERY_TOPICS_BY_CONSUMER), FACE_WRITE(handle_topics), .lane = REM_LANE_WORKER},
    {REM_CODE(QUERY_SUBSCRIPTION_BY_CONSUMER), FACE_MEMBERS(handle_subscription), .lane = REM_LANE_WORKER},
};
const struct face_rows admin_consumer_rows = {rows, sizeof rows / sizeof rows[0]};
