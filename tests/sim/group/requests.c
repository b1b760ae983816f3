#include "requests.h"

#include "broker/admin/group_admin.h"
#include "broker/admin/message_query.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/static_topic.h"
#include "broker/admin/topic_admin.h"
#include "broker/client/client_face.h"
#include "broker/client/clients.h"
#include "broker/discard/discard.h"
#include "broker/grant/grant_log.h"
#include "broker/grant/queue_locks.h"
#include "broker/lite/lite_pop.h"
#include "broker/lite/lite_subscription.h"
#include "broker/loop/record_safety.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_ack.h"
#include "broker/pull/pull.h"
#include "broker/send/send.h"
#include "broker/send/send_back.h"
#include "broker/timer/recall.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "serve/ha/broker_server_int.h"
#include "serve/ha/ha_answers.h"

enum { PATIENCE_MS = 3000, LOOK_MS = 20, GONE_MS = 200 };

/* Its memory stays, since the broker may respond after the client has given up. */
struct request {
    struct net_task task;
    struct machine *machine;
    struct broker *broker;
    int64_t until;
    bool done, good, had_replicas;
    bool (*work)(struct request *r, struct refusal *no);                          /* on a worker */
    bool (*start)(struct request *r, struct broker_loop *bl, struct refusal *no); /* on the event loop */
    struct str group, topic, properties, body;
    bool batch, lite;
    int64_t number;
    const struct topic_settings *settings;
    struct sent sent;
    struct transaction_end end;
    struct reading reading;
    struct popped_message popped;
    struct request *acks; /* that follow this one */
    void (*each_discard)(void *arg, const struct discard_record *r);
    union {
        struct send_op send;
        struct pull_op pull;
        struct pop_op pop;
        struct pop_ack_op ack;
    } op;
};

static void (*on_question)(const struct msg *half);
static int32_t last_epoch;
static bool last_had_replicas;
static unsigned responses;

static void check_transaction(struct net_ref to, const struct transaction_question *q)
{
    on_question(q->half);
}

static const struct net_address no_peer;
static const struct client_face face = {.protocol = "remoting", .check_transaction = check_transaction};
static const struct caller client = {.peer = &no_peer, .face = &face};

/* Not by broker_epoch: a client would wait for ever for its lock if the machine is killed during a promotion. */
struct machine *requests_master(void)
{
    struct machine *newest = NULL;
    for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)
        if (m->broker && m->store_conf.brokerRole != ROLE_SLAVE &&
            (newest == NULL || m->server->epoch > newest->server->epoch))
            newest = m;
    return newest;
}

int32_t requests_epoch(void)
{
    return last_epoch;
}

bool requests_had_replicas(void)
{
    return last_had_replicas;
}

/* Clients hear late of a failover. */
static struct machine *any_master(void)
{
    struct machine *m = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    return m->broker && m->store_conf.brokerRole != ROLE_SLAVE ? m : requests_master();
}

/* ---- the way of a request ---- */

static struct str own(struct str text)
{
    char *copy = calloc(1, text.len + 1);
    if (text.len)
        memcpy(copy, text.ptr, text.len);
    return str_make(copy, text.len);
}

static struct request *request(const char *group, const char *topic)
{
    struct request *r = calloc(1, sizeof *r);
    r->group = own(str_from(group));
    r->topic = own(str_from(topic));
    return r;
}

static const struct refusal ended = {.text = "the broker ends"};

static void respond(struct request *r, const struct refusal *no)
{
    if (no)
        SAY("client: refused for %.*s: %s", STR_ARG(r->topic), no->text);
    r->done = true;
    r->good = no == NULL;
    r->had_replicas = !replicas_are_missing(r->broker) && !atomic_load(&r->broker->grants->is_behind);
    r->sent.epoch = broker_epoch(r->broker);
    responses++;
    fibre_wake(r, true);
}

static void on_worker(void *arg)
{
    struct request *r = arg;
    struct machine *m = r->machine;
    struct refusal no = {.text = "no response"};
    if (m->broker != r->broker) {
        r->done = true; /* the broker may open again before the client notices that it was closed */
        return;
    }
    m->workers++;
    respond(r, r->work(r, &no) ? NULL : &no);
    m->workers--;
    fibre_wake(&m->workers, true);
}

static void on_loop(struct net_loop *loop, struct net_task *t)
{
    struct request *r = LIST_ENTRY(t, struct request, task);
    struct refusal no;
    if (r->machine->broker == r->broker && !r->start(r, broker_loop_of(r->broker, loop), &no))
        respond(r, &no);
}

static bool ask(struct request *r)
{
    struct machine *m = r->machine = r->reading.at ? r->reading.at : any_master();
    if (m == NULL || m->broker == NULL)
        return false;
    r->broker = m->broker;
    r->until = sim_now() + PATIENCE_MS * MS;
    r->task.fn = on_loop;
    if (r->work)
        fibre_run(m, "worker", on_worker, r);
    else
        net_loop_post(r->broker->pool->loops[0], &r->task);
    /* A deletion that its operator has given up could take later messages. */
    while (!r->done && m->broker == r->broker && (r->work || sim_now() < r->until))
        fibre_wait(r, sim_now() + GONE_MS * MS);
    r->until = 0;
    last_epoch = r->good ? r->sent.epoch : last_epoch;
    last_had_replicas = r->had_replicas;
    return r->good;
}

static bool on_a_worker(struct request *r, bool (*work)(struct request *r, struct refusal *no))
{
    r->work = work;
    return ask(r);
}

static bool on_the_loop(struct request *r, bool (*start)(struct request *r, struct broker_loop *bl, struct refusal *no))
{
    r->start = start;
    return ask(r);
}

/* ---- operators ---- */

/* The response to a change waits for the replicas, as in the face. */
static bool is_replicated(const struct request *r)
{
    if (world.alone)
        return true;
    struct ha_change change = ha_change_made(r->broker);
    enum ha_fate fate = HA_WAITS;
    while (r->machine->broker == r->broker && sim_now() < r->until &&
           (fate = ha_change_fate(r->broker, &change)) == HA_WAITS)
        fibre_wait(NULL, sim_now() + LOOK_MS * MS);
    return fate == HA_KEPT;
}

static bool make_static(struct request *r, const struct topic_config *c, struct refusal *no)
{
    struct str own = str_from(r->broker->conf->brokerName);
    struct logic_queue_item segment = {own, 1, 0, STATIC_FIRST_OFFSET, 0, -1, -1, -1};
    const struct topic_queue_mapping mapping = {.topic = r->topic,
                                                .scope = STR_LIT(MAPPING_SCOPE_GLOBAL),
                                                .bname = own,
                                                .total_queues = 1,
                                                .epoch = 1,
                                                .hosted = &(struct hosted_queue){0, &segment, 1},
                                                .hosted_count = 1};
    return static_topic_update(r->broker, &client, c, &mapping, true, no);
}

static bool make_topic(struct request *r, struct refusal *no)
{
    const struct topic_settings *s = r->settings;
    struct topic_config c = TOPIC_CONFIG_DEFAULT(r->topic);
    const struct kv_pair attribute = {str_from(s->attribute ? s->attribute : ""), str_from(s->value ? s->value : "")};
    c.read_queue_nums = c.write_queue_nums = s->queues ? s->queues : 1;
    c.attributes = &attribute;
    /* A refused attempt may have created the topic, and its attribute cannot be set twice. */
    c.attribute_count = s->attribute && topic_find(r->broker->topics, r->topic) == NULL;
    return (s->is_static ? make_static(r, &c, no) : topics_update(r->broker, &client, &c, 1, no)) && is_replicated(r);
}

bool request_topic(const char *name, const struct topic_settings *settings)
{
    struct request *r = request("", name);
    r->settings = settings;
    return on_a_worker(r, make_topic);
}

static bool make_group(struct request *r, struct refusal *no)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(r->group);
    const struct kv_pair attribute = {STR_LIT("+lite.bind.topic"), r->group};
    c.attributes = &attribute;
    c.attribute_count = r->lite;
    return groups_update(r->broker, &client, &c, 1, no) && is_replicated(r);
}

bool request_group(const char *name, bool lite)
{
    struct request *r = request(name, name);
    r->lite = lite;
    return on_a_worker(r, make_group);
}

static bool delete_topic(struct request *r, struct refusal *no)
{
    return topics_remove(r->broker, &client, &r->topic, 1, no) && is_replicated(r);
}

bool request_delete_topic(const char *name)
{
    return on_a_worker(request("", name), delete_topic);
}

static bool delete_group(struct request *r, struct refusal *no)
{
    return groups_remove(r->broker, &client, &r->group, 1, true, no) && is_replicated(r);
}

bool request_delete_group(const char *name)
{
    return on_a_worker(request(name, name), delete_group);
}

static bool reset(struct request *r, struct refusal *no)
{
    const struct reset_args args = {.group = r->group, .topic = r->topic, .offset = r->number};
    struct arena a = {0};
    struct queue_offset *queues;
    size_t n;
    bool good = offsets_reset(r->broker, &client, &args, &a, &queues, &n, no);
    arena_free(&a);
    return good && is_replicated(r);
}

bool request_reset(const char *group, const char *topic, int64_t offset)
{
    struct request *r = request(group, topic);
    r->number = offset;
    return on_a_worker(r, reset);
}

static bool list_discards(struct request *r, struct refusal *no)
{
    return discard_each(r->broker, r->each_discard, NULL);
}

bool request_discards(void (*fn)(void *arg, const struct discard_record *r))
{
    struct request *r = request("", "");
    r->each_discard = fn;
    return on_a_worker(r, list_discards);
}

/* ---- producers ---- */

static void send_done(struct broker_loop *bl, struct send_op *op, const struct send_result *result)
{
    struct request *r = LIST_ENTRY(op, struct request, op.send);
    struct str ids = result->message_ids, id;
    struct msg_host host;
    r->sent.log_offset = -1;
    if (result->refusal == NULL && str_split(&ids, ',', &id) && !msg_id_parse(id, &host, &r->sent.log_offset))
        r->sent.log_offset = -1;
    r->sent.queue_offset = result->queue_offset;
    if (result->refusal == NULL && result->recall_handle.len)
        snprintf(r->sent.recall_handle, sizeof r->sent.recall_handle, "%.*s", STR_ARG(result->recall_handle));
    respond(r, result->refusal);
}

static bool start_send(struct request *r, struct broker_loop *bl, struct refusal *no)
{
    const struct send_args a = {.topic = r->topic,
                                .body = r->body,
                                .properties = r->properties,
                                .sys_flag = (int32_t)r->number,
                                .batch = r->batch,
                                .born_time = clock_wall_ms(),
                                .max_reconsume_times = -1};
    r->op.send.done = send_done;
    return send_start(bl, &client, &a, &r->op.send, no);
}

bool request_send(const char *topic, struct str body, const char *properties, bool batch, struct sent *out)
{
    struct request *r = request("", topic);
    r->body = own(body);
    r->properties = own(str_from(properties));
    r->batch = batch;
    r->number = strstr(properties, "TRAN_MSG") ? MSG_FLAG_TRANSACTION_PREPARED : 0;
    bool good = on_the_loop(r, start_send);
    *out = r->sent;
    return good;
}

static bool recall(struct request *r, struct refusal *no)
{
    const struct recall_args args = {
        .topic = r->topic, .handle = str_from(r->sent.recall_handle), .producer_group = STR_LIT(PRODUCER_GROUP)};
    struct arena a = {0};
    struct str id;
    bool good = message_recall(r->broker, &client, &args, &a, &id, no);
    arena_free(&a);
    return good;
}

bool request_recall(const char *topic, const struct sent *message)
{
    struct request *r = request("", topic);
    r->sent = *message;
    return on_a_worker(r, recall);
}

static bool end_transaction(struct request *r, struct refusal *no)
{
    return transaction_end(r->broker, &client, &r->end, no);
}

bool request_end_transaction(const struct transaction_end *end)
{
    struct request *r = request("", "a transaction");
    r->end = *end;
    return on_a_worker(r, end_transaction);
}

static bool heartbeat(struct request *r, struct refusal *no)
{
    struct str producer = STR_LIT(PRODUCER_GROUP);
    const struct heartbeat h = {.client_id = STR_LIT("c"), .producers = &producer, .producer_count = 1};
    bool again;
    return client_heartbeat(r->broker, &client, &h, &again, no);
}

bool request_heartbeat(void (*asked)(const struct msg *half))
{
    on_question = asked;
    return on_a_worker(request("", "a heartbeat"), heartbeat);
}

/* ---- consumers ---- */

/* Returns the records to be acknowledged, by bits. */
static uint64_t receive(const struct request *r, const void *records, size_t len)
{
    struct msg_view v;
    uint64_t taken = 0;
    for (size_t at = 0, i = 0; at < len && r->until && r->machine->broker; at += v.size, i++) {
        CHECK(msg_decode((const uint8_t *)records + at, len - at, &v) == MSG_OK && msg_crc_ok(&v),
              "a consumer of %.*s gets something that is no message", STR_ARG(r->topic));
        taken |= (uint64_t)r->reading.received(&v.m, responses) << i % 64;
    }
    return taken;
}

static void pull_done(struct broker_loop *bl, struct pull_op *op, const struct pull_result *result)
{
    struct request *r = LIST_ENTRY(op, struct request, op.pull);
    const struct offset_place place = {r->group, r->topic, 0};
    struct refusal no;
    for (uint32_t i = 0; result && result->status == PULL_FOUND && i < result->range_count; i++)
        receive(r, result->ranges[i].map, result->ranges[i].len);
    if (result && r->until && r->machine->broker && r->reading.reader == READ_PULL && result->next_offset != r->number)
        consumer_offset_update(r->broker, &client, &place, result->next_offset, &no);
    if (result) /* a slave sends nobody to another offset */
        r->number = result->next_offset > result->min_offset ? result->next_offset : result->min_offset;
    respond(r, result ? NULL : &ended);
}

static bool pull_alive(struct pull_op *op)
{
    return true;
}

static bool start_pull(struct request *r, struct broker_loop *bl, struct refusal *no)
{
    static const struct pull_face pulls = {pull_done, pull_alive};
    int64_t committed = r->reading.reader == READ_PULL ? offset_query(r->broker->offsets, r->group, r->topic, 0) : -1;
    r->number = committed >= 0 ? committed : r->number;
    const struct pull_args a = {.group = r->group,
                                .topic = r->topic,
                                .queue.id = r->reading.queue,
                                .offset = r->number,
                                .commit = r->reading.is_default,
                                .commit_offset = r->number,
                                .max_count = 32,
                                .has_expression = true,
                                .expression = STR_LIT("*")};
    r->op.pull.face = &pulls;
    return pull_start(bl, &client, &a, &r->op.pull, no);
}

static bool look_up(struct request *r, struct refusal *no)
{
    char key[16];
    snprintf(key, sizeof key, "key%d", r->reading.key);
    const struct message_query q = {.topic = r->topic, .key = str_from(key), .end_ms = INT64_MAX, .max = 32};
    struct buf records = {0};
    struct index_reach reach;
    bool good = messages_query(r->broker, &client, &q, &records, &reach, no);
    receive(r, buf_str(&records).ptr, good ? records.len : 0);
    buf_free(&records);
    return good;
}

static bool send_it_back(struct request *r, struct refusal *no)
{
    const struct send_back_args a = {.group = r->group,
                                     .physical_offset = r->sent.log_offset,
                                     .delay_level = (int32_t)r->number,
                                     .max_reconsume_times = -1};
    return send_back(r->broker, &client, &a, no);
}

bool request_send_back(const char *group, const struct sent *message, int32_t delay_level)
{
    struct request *r = request(group, "a retry");
    r->sent = *message;
    r->number = delay_level;
    return on_a_worker(r, send_it_back);
}

static void ack_done(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *result)
{
    respond(LIST_ENTRY(op, struct request, op.ack), result->refusal);
}

static bool start_ack(struct request *r, struct broker_loop *bl, struct refusal *no)
{
    r->op.ack.done = ack_done;
    return pop_ack(bl, &client, &r->popped, &r->op.ack, no);
}

static struct request *ack_of(const struct request *pop, const struct pop_result *result, const struct pop_found *f,
                              uint32_t i)
{
    char retries[80];
    snprintf(retries, sizeof retries, "%%RETRY%%%s%c%s", pop->group.ptr, f->kind == POP_RETRY_V2 ? '+' : '_',
             pop->topic.ptr);
    struct request *r = request(pop->group.ptr, f->kind == POP_NORMAL ? pop->topic.ptr : retries);
    r->popped = (struct popped_message){
        {r->topic, r->group, STR_LIT("broker-a"), f->queue_id, f->start_offset, result->pop_time},
        result->revive_queue,
        result->invisible_ms,
        f->offset[i],
        pop->reading.reader == READ_LITE ? STR_LIT(LITE_NAME) : STR_NULL};
    return r;
}

static void pop_done(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result)
{
    struct request *r = LIST_ENTRY(op, struct request, op.pop), *last = r;
    for (uint32_t i = 0; result && result->refusal == NULL && i < result->found_count; i++) {
        const struct pop_found *f = &result->found[i];
        uint64_t taken = receive(r, f->records.ptr, f->records.len);
        for (uint32_t k = 0; k < f->count; k++)
            if (taken >> k & 1)
                last = last->acks = ack_of(r, result, f, k);
    }
    const struct refusal *no = result ? result->refusal : &ended;
    respond(r, no && no->code != REFUSED_POLLING_TIMEOUT ? no : NULL);
}

static bool pop_alive(struct pop_op *op)
{
    return true;
}

static bool start_pop(struct request *r, struct broker_loop *bl, struct refusal *no)
{
    static const struct pop_face pops = {pop_done, pop_alive};
    const struct pop_args a = {.topic = r->topic,
                               .group = r->group,
                               .queue_id = -1,
                               .max_count = r->reading.held ? 1 : 32,
                               .order = r->reading.reader == READ_ORDERED,
                               .invisible_ms = r->reading.invisible_ms,
                               .init_mode = r->reading.is_default ? POP_FROM_MAX : POP_FROM_MIN,
                               .client_id = STR_LIT("c")};
    r->op.pop.face = &pops;
    return (r->reading.reader == READ_LITE ? lite_pop_start : pop_start)(bl, &client, &a, &r->op.pop, no);
}

static bool subscribe(struct request *r, struct refusal *no)
{
    struct str name = STR_LIT(LITE_NAME);
    const struct lite_subscription s = {.action = LITE_ADD,
                                        .client_id = STR_LIT("c"),
                                        .group = r->group,
                                        .topic = r->topic,
                                        .lite_topics = &name,
                                        .count = 1,
                                        .begin = LITE_GO_ON};
    return lite_subscribe(r->broker, &client, &s, no);
}

static struct request *read_request(const struct reading *reading)
{
    struct request *r = request(reading->group, reading->topic);
    r->reading = *reading;
    return r;
}

bool request_pull_from(const struct reading *reading, int64_t *offset)
{
    struct request *r = read_request(reading);
    r->number = *offset;
    if (on_the_loop(r, start_pull))
        *offset = r->number;
    return r->good;
}

static bool pull(const struct reading *reading)
{
    for (int64_t offset = 0, next = 0; request_pull_from(reading, &next); offset = next)
        if (reading->reader != READ_ALL || next <= offset)
            return true;
    return false;
}

bool request_read(const struct reading *reading)
{
    if (reading->reader == READ_PULL || reading->reader == READ_ALL)
        return pull(reading);
    struct request *r = read_request(reading);
    if (reading->reader == READ_KEY)
        return on_a_worker(r, look_up);
    if (reading->reader == READ_LITE && !on_a_worker(read_request(reading), subscribe))
        return false;
    bool good = on_the_loop(r, start_pop);
    if (reading->held && good && r->acks)
        *reading->held = r->acks->popped;
    while (reading->held == NULL && good && (r = r->acks))
        good = on_the_loop(r, start_ack);
    return good;
}

bool request_ack(const struct popped_message *message)
{
    struct request *r = request("", message->key.topic.ptr);
    r->popped = *message;
    return on_the_loop(r, start_ack);
}

static bool lock(struct request *r, struct refusal *no)
{
    struct message_queue queue = {.topic = r->topic, .broker_name = STR_LIT("broker-a")};
    struct lock_request rq = {r->group, r->body, &queue, 1};
    bool served = queues_lock(r->broker, NULL, &client, &rq, no) == LOCKING_DONE;
    r->number = (int64_t)rq.n;
    return served;
}

bool request_lock(const char *group, const char *client_id, bool *granted)
{
    struct request *r = request(group, group);
    r->body = str_from(client_id);
    bool served = on_a_worker(r, lock);
    *granted = served && r->number;
    return served;
}

static bool start_unlock(struct request *r, struct broker_loop *bl, struct refusal *no)
{
    struct message_queue queue = {.topic = r->topic, .broker_name = STR_LIT("broker-a")};
    /* A client that has given up on this request may have locked the queue again. */
    if (r->until && !queues_unlock(r->broker, bl, &client, &(struct lock_request){r->group, r->body, &queue, 1}, no))
        return false;
    respond(r, NULL);
    return true;
}

bool request_unlock(const char *group, const char *client_id)
{
    struct request *r = request(group, group);
    r->body = str_from(client_id);
    return on_the_loop(r, start_unlock);
}
