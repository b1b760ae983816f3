/* Blocking requests about topics, groups and offsets. */
#include "sdk/ask.h"
#include "sdk/client.h"
#include "sdk/core/routes.h"

#include "base/log.h"
#include "client/admin/pinned.h"
#include "model/group_config.h"
#include "os/clock.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/headers/headers_namesrv.h"

/* ---- queues ---- */

struct queues_question {
    struct route_wait wait;
    const char *topic;
    enum crocket_use use;
    const crocket_queue **queues;
    size_t max, count;
    bool ok;
    crocket_error why;
    sem_t done;
};

static void take_queues(struct route_wait *w, struct route *r, const crocket_error *why)
{
    struct queues_question *q = LIST_ENTRY(w, struct queues_question, wait);
    q->ok = r != NULL;
    if (r == NULL)
        q->why = *why;
    const struct route_place *from = r == NULL ? NULL : q->use == CROCKET_FOR_SENDING ? r->to : r->from;
    q->count = r == NULL ? 0 : q->use == CROCKET_FOR_SENDING ? r->to_count : r->from_count;
    for (size_t i = 0; i < q->count && i < q->max; i++)
        q->queues[i] = from[i].queue;
    sem_post(&q->done);
}

static void begin_question(struct core *c, void *question)
{
    struct queues_question *q = question;
    route_wait(c, str_from(q->topic), &q->wait);
}

size_t ask_topic_queues(struct core *c, int64_t timeout_ms, const char *topic, enum crocket_use use,
                        const crocket_queue **queues, size_t max, const crocket_error **err)
{
    struct queues_question q = {.wait = {.fn = take_queues, .until_ms = clock_mono_ms() + timeout_ms},
                                .topic = topic,
                                .use = use,
                                .queues = queues,
                                .max = max};
    sem_init(&q.done, 0, 0);
    core_visit(c, begin_question, &q);
    core_wait(c, &q.done);
    sem_destroy(&q.done);
    error_give(err, q.ok ? NULL : &q.why);
    return q.count;
}

size_t crocket_queues(crocket_client *client, const char *topic, enum crocket_use use, const crocket_queue **queues,
                      size_t max, const crocket_error **err)
{
    struct core_share *s = client_core(client, err);
    size_t n = s ? ask_topic_queues(s->core, client_api_timeout(client), topic, use, queues, max, err) : 0;
    cores_give(s, NULL);
    return n;
}

/* ---- offsets ---- */

bool ask_take_offset(void *offset, const struct rem_command *answer)
{
    return str_to_i64(rem_ext(answer, "offset"), offset);
}

int64_t ask_offset(struct core *c, int64_t timeout_ms, const crocket_queue *queue, int64_t time_ms,
                   const crocket_error **err)
{
    int64_t offset = -1;
    const struct ask a = {.core = c, .queue = queue, .timeout_ms = timeout_ms, .take = ask_take_offset, .arg = &offset};
    struct str topic = str_from(queue->topic);
    bool ok = time_ms < 0
                  ? ask_blocking(&a,
                                 QUESTION(time_ms == CROCKET_BEGIN ? REQ_GET_MIN_OFFSET : REQ_GET_MAX_OFFSET,
                                          topic_queue_req, .logical = true, .topic = topic, .queue_id = queue->id),
                                 err)
                  : ask_blocking(&a,
                                 QUESTION(REQ_SEARCH_OFFSET_BY_TIMESTAMP, search_offset_req, .logical = true,
                                          .topic = topic, .queue_id = queue->id, .timestamp = time_ms),
                                 err);
    return ok ? offset : -1;
}

int64_t crocket_find_offset(crocket_client *client, const crocket_queue *queue, int64_t time_ms,
                            const crocket_error **err)
{
    struct core_share *s = client_core(client, err);
    int64_t offset = s ? ask_offset(s->core, client_api_timeout(client), queue, time_ms, err) : -1;
    cores_give(s, NULL);
    return offset;
}

/* ---- creating and deleting on all brokers ---- */

static bool take_masters(void *masters, const struct rem_command *answer)
{
    struct masters *m = masters;
    struct cluster_info info;
    const struct json *json = json_parse(&m->arena, arena_str(&m->arena, answer->body), NULL);
    if (json == NULL || !cluster_info_read(&m->arena, json, &info))
        return false;
    m->items = arena_calloc(&m->arena, (info.broker_count + 1) * sizeof *m->items);
    for (size_t i = 0; m->items && i < info.broker_count; i++) {
        struct str address = broker_data_master(&info.brokers[i]);
        if (!str_is_null(address))
            m->items[m->count++] = (struct master){info.brokers[i].broker_name, arena_strz(&m->arena, address)};
    }
    return arena_ok(&m->arena);
}

bool ask_masters(struct core *c, int64_t timeout_ms, struct masters *out, const crocket_error **err)
{
    const struct ask a = {.core = c, .timeout_ms = timeout_ms, .take = take_masters, .arg = out};
    return ask_blocking(&a, &(struct question){.code = REQ_GET_BROKER_CLUSTER_INFO}, err) &&
           (out->count || fail(err, CROCKET_UNREACHABLE, TEMPORARY, "the name servers know no broker"));
}

/* Sends a request to all masters. there: a query that succeeds on masters where the change exists already, so that they
 * are skipped; NULL: skips none. */
static bool change_all(crocket_client *client, const struct question *q, const struct question *there,
                       const crocket_error **err)
{
    const crocket_error *why;
    struct core_share *s = client_core(client, err);
    struct masters m = {0};
    if (s == NULL)
        return false;
    struct ask a = {.core = s->core, .timeout_ms = client_api_timeout(client)};
    bool ok = ask_masters(a.core, a.timeout_ms, &m, err);
    for (size_t i = 0; ok && i < m.count; i++) {
        a.address = m.items[i].address;
        if (there && ask_blocking(&a, there, &why))
            continue;
        ok = there && why->code == 0 ? error_give(err, why) : ask_blocking(&a, q, err);
    }
    arena_free(&m.arena);
    cores_give(s, NULL);
    return ok;
}

/* Pinned queues would make a later topic of this name ordered. A failure is only logged: the topic is gone, and removing
 * them takes a permission that deleting it does not. */
static void unpin(crocket_client *client, const char *topic)
{
    const crocket_error *why;
    const struct kv_config_req pins = {.kv_namespace = STR_LIT(ORDER_NAMESPACE), .key = str_from(topic)};
    struct core_share *s = client_core(client, &why);
    if (s == NULL)
        return;
    struct ask a = {.core = s->core, .timeout_ms = client_api_timeout(client)};
    for (size_t i = 0; (a.address = names_address(a.core, i)); i++) {
        bool is_pinned = ask_blocking(&a, &(struct question){REQ_GET_KV_CONFIG, &kv_config_req_schema, &pins}, &why);
        if (is_pinned ? !ask_blocking(&a, &(struct question){REQ_DELETE_KV_CONFIG, &kv_config_req_schema, &pins}, &why)
                      : why->code != RESP_QUERY_NOT_FOUND)
            LOG(LOG_WARN, "client",
                "topic %s is deleted, but name server %s may keep pinned queues of it: %s. To remove them: crocket admin "
                "updateOrderConf -m delete -t %s",
                topic, a.address, why->text, topic);
    }
    cores_give(s, NULL);
}

bool crocket_delete_topic(crocket_client *client, const char *topic, const crocket_error **err)
{
    if (!change_all(client, QUESTION(REQ_DELETE_TOPIC_IN_BROKER, topic_req, .topic = str_from(topic)), NULL, err))
        return false;
    unpin(client, topic);
    return true;
}

/* Creates a group only where it does not exist: programs call this at each start, and operators may have changed the
 * group. */
bool crocket_create_group(crocket_client *client, const char *group, const crocket_error **err)
{
    const struct group_config config = GROUP_CONFIG_DEFAULT(str_from(group));
    struct buf body = {0};
    struct jw w = jw_to(&body);
    group_config_write(&w, &config);
    bool ok = buf_ok(&body)
                  ? change_all(client,
                               &(struct question){REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, NULL, NULL, buf_str(&body)},
                               QUESTION(REQ_GET_SUBSCRIPTIONGROUP_CONFIG, group_req, .group = str_from(group)), err)
                  : fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for group %s", group);
    buf_free(&body);
    return ok;
}

bool crocket_delete_group(crocket_client *client, const char *group, const crocket_error **err)
{
    return change_all(
        client,
        QUESTION(REQ_DELETE_SUBSCRIPTIONGROUP, delete_group_req, .group_name = str_from(group), .clean_offset = true),
        NULL, err);
}
