#include "unit/fuzz/handlers/handlers.h"

#include "base/arena.h"
#include "client/sync_client.h"
#include "message/pending.h"
#include "os/clock.h"
#include "os/thread.h"
#include "unit/fuzz/must.h"
#include "wire/remoting/requests.h"
#include "wire/remoting/schema.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

enum { ALIVE_MS = 60000 };

static const int32_t codes[] = {
#define REQUEST(number, ...) number,
#include "wire/remoting/requests.def"
#undef REQUEST
};

#define SUBSCRIPTION                                                                                                   \
    "{'topic':<topic>,'subString':<subString>,'expressionType':<expressionType>,'subVersion':(version)}"
#define QUEUES                                                                                                         \
    "{'consumerGroup':<group>,'clientId':<client>,'mqSet':[{'topic':<topic>,'brokerName':<brokerName>,'queueId':(queue)}]}"
#define GROUP                                                                                                          \
    "{'groupName':<group>,'retryQueueNums':(nums),'retryMaxTimes':(count),'consumeTimeoutMinute':(timeout),'groupRetryPolicy':{'type':'EXPONENTIAL','exponentialRetryPolicy':{'initial':(count),'max':(invisible),'multiplier':(count)}}}"
#define TOPIC "{'topicName':<topic>,'readQueueNums':(nums),'writeQueueNums':(nums),'perm':(perm),'topicSysFlag':(flag)}"
#define USER  "{'username':<name>,'password':<password>,'userType':<type>,'userStatus':<status>}"
#define POLICIES                                                                                                       \
    "{'subject':<subject>,'policies':[{'policyType':<type>,'entries':[{'resource':<resource>,'actions':['Pub',<action>],'decision':'Allow'}]}]}"

/* ' stands for ", <NAME> for a text and (NAME) for a number, and # for a message's record. Other requests have the body "x". No
 * key of a configuration here names a file or an address. M is a standby. */
static const struct {
    int32_t code;
    const char *body;
} bodies[] = {
    {REQ_HEART_BEAT,
     "{'clientID':<client>,'heartbeatFingerprint':(fingerprint),'producerDataSet':[{'groupName':<producerGroup>}],'consumerDataSet':[{'groupName':<group>,'consumeType':'CONSUME_PASSIVELY','messageModel':'CLUSTERING','consumeFromWhere':<where>,'subscriptionDataSet':[" SUBSCRIPTION
     "]}]}"},
    {REQ_CHECK_CLIENT_CONFIG, "{'group':<group>,'subscriptionData':" SUBSCRIPTION "}"},
    {REQ_DROP_DEAD_LETTERS, "(offset),(offset)"},
    {REQ_LIST_DELAYED_MESSAGES, "{'key':<key>,'max':(count)}"},
    {REQ_CANCEL_DELAYED_MESSAGES, "{'messages':[{'offset':(offset),'id':<msgId>}]}"},
    {REQ_LOCK_BATCH_MQ, QUEUES},
    {REQ_UNLOCK_BATCH_MQ, QUEUES},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, GROUP},
    {REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, "{'groupConfigList':[" GROUP "]}"},
    {REQ_UPDATE_AND_CREATE_TOPIC_LIST, "{'topicConfigList':[" TOPIC "]}"},
    {REQ_UPDATE_AND_CREATE_STATIC_TOPIC,
     "{'topic':<topic>,'bname':<bname>,'epoch':(epoch),'totalQueues':(nums),'scope':'__global__','hostedQueues':{(queue):[{'gen':(gen),'queueId':(queue),'bname':<bname>,'logicOffset':(offset),'startOffset':(offset),'endOffset':(offset)}]}}"},
    {REQ_DELETE_TOPIC_IN_BROKER_LIST, "{'topicList':[<topic>]}"},
    {REQ_GET_GONE_BROKERS, "{'topicList':[<topic>]}"},
    {REQ_DELETE_SUBSCRIPTION_GROUP_LIST, "{'groupNameList':[<group>]}"},
    {REQ_QUERY_ASSIGNMENT,
     "{'topic':<topic>,'consumerGroup':<group>,'clientId':<client>,'strategyName':'AVG','messageModel':<model>}"},
    {REQ_SET_MESSAGE_REQUEST_MODE, "{'topic':<topic>,'consumerGroup':<group>,'mode':'POP','popShareQueueNum':(share)}"},
    {REQ_BATCH_ACK_MESSAGE,
     "{'brokerName':<brokerName>,'acks':[{'c':<group>,'t':<topic>,'r':'0','so':(offset),'q':(queue),'rq':(queue),'pt':(popTime),'it':(invisible),'b':'Aw=='}]}"},
    {REQ_LITE_SUBSCRIPTION_CTL,
     "{'subscriptionSet':[{'action':'PARTIAL_ADD','clientId':<client>,'group':<group>,'topic':<topic>,'liteTopicSet':[<liteTopic>],'offsetOption':{'type':'TAIL_N','value':(offset)}}]}"},
    {REQ_REGISTER_BROKER,
     "{'filterServerList':[<addr>],'topicConfigSerializeWrapper':{'dataVersion':{'counter':(count),'timestamp':(born),'stateVersion':(state)},'topicConfigTable':{'other':{'topicName':'other'},<topic>:" TOPIC
     "}}}"},
    {REQ_QUERY_DATA_VERSION, "{'counter':(count),'timestamp':(born)}"},
    {REQ_CONTROLLER_ALTER_SYNC_STATE_SET, "{'syncStateSet':[(brokerId),(count)],'syncStateSetEpoch':(epoch)}"},
    {REQ_CONTROLLER_GET_SYNC_STATE_DATA, "[<brokerName>]"},
    {REQ_REPORT_MIRROR_LAGS,
     "{'lags':[{'topic':<mirrored>,'messages':(count),'ms':(ms),'reason':<reason>}],'audit':[{'topic':<mirrored>,'messages':(count),'ms':(ms),'waiting':(count),'checks':<checks>,'finding':<finding>,'alarms':true}],'validMs':(invisible)}"},
    {REQ_COPY_MESSAGES, "#"},
    {REQ_READ_PENDING_MESSAGES, "T,M"},
    {REQ_STORE_PENDING_MESSAGES, "#"},
    {REQ_RELEASE_HALF_MESSAGES, "(offset):(epoch)"},
    {REQ_GET_MIRROR_OFFSETS, "T,M"},
    {REQ_SET_MIRROR_OFFSETS,
     "{'positions':[{'topic':<mirrored>,'group':<group>,'queueId':(queue),'offset':(offset),'mayGoBack':true}]}"},
    {REQ_AUTH_CREATE_USER, USER},
    {REQ_AUTH_UPDATE_USER, USER},
    {REQ_AUTH_CHANGE_SECRET, USER},
    {REQ_AUTH_CREATE_ACL, POLICIES},
    {REQ_AUTH_UPDATE_ACL, POLICIES},
    {REQ_UPDATE_BROKER_CONFIG, "defaultTopicQueueNums=(nums)\nshortPollingTimeMills=(timeout)"},
    {REQ_UPDATE_NAMESRV_CONFIG, "orderMessageEnable=<on>"},
};

/* The last one only asks whether the servers live: a name server closes the connection of a broker that has expired. */
enum { WATCHER = 2 };
static struct sync_client *clients[WATCHER + 1];
static bool is_prepared; /* no request has changed anything since */

/* Only what JSON cannot do without is escaped, so that bytes arrive as they are. */
static void add_quoted(struct buf *out, struct str text)
{
    if (str_is_null(text)) {
        buf_add_lit(out, "null");
        return;
    }
    buf_add_byte(out, '"');
    for (size_t i = 0; i < text.len; i++)
        if ((uint8_t)text.ptr[i] < ' ' || text.ptr[i] == '"' || text.ptr[i] == '\\')
            buf_printf(out, "\\u%04x", text.ptr[i]);
        else
            buf_add_byte(out, (uint8_t)text.ptr[i]);
    buf_add_byte(out, '"');
}

/* A text is valid only until the next one is chosen. */
static struct str kept_text(struct arena *a, struct chooser *c, const char *name)
{
    return arena_str(a, text_for(c->request, str_from(name), choose_odd(c)));
}

static int64_t number(struct chooser *c, const char *name)
{
    return number_for(c->request, str_from(name), choose_odd(c));
}

static void add_record(struct buf *out, struct chooser *c)
{
    struct arena a = {0};
    struct msg m = {.body = STR_LIT("x"), .born_host.addr_len = 4, .store_host.addr_len = 4};
    m.topic = kept_text(&a, c, "mirrored");
    m.topic.len = m.topic.len > UINT8_MAX ? UINT8_MAX : m.topic.len;
    m.properties = kept_text(&a, c, "properties");
    m.queue_id = (int32_t)number(c, "queue");
    m.sys_flag = (int32_t)number(c, "flag") & ~(MSG_FLAG_BORNHOST_V6 | MSG_FLAG_STOREHOST_V6);
    m.reconsume_times = (int32_t)number(c, "count");
    m.born_time = number(c, "born");
    m.store_time = number(c, "born");
    pending_add_record(out, &m);
    arena_free(&a);
}

static void add_body(struct buf *out, const char *at, struct chooser *c)
{
    for (; *at; at++) {
        if (*at == '#') {
            add_record(out, c);
            continue;
        }
        if (*at != '<' && *at != '(') {
            buf_add_byte(out, (uint8_t)(*at == '\'' ? '"' : *at));
            continue;
        }
        struct str name = str_make(at + 1, strcspn(at + 1, ">)"));
        if (*at == '<')
            add_quoted(out, text_for(c->request, name, choose_odd(c)));
        else
            buf_add_i64(out, number_for(c->request, name, choose_odd(c)));
        at += name.len + 1;
    }
}

/* The short names of SEND_MESSAGE_V2 say nothing: returns that of the same member in SEND_MESSAGE. */
static struct str name_of(const struct rem_schema_field *f)
{
    size_t n;
    const struct rem_schema_field *all = rem_request_info(REQ_SEND_MESSAGE)->header->table(&n);
    for (size_t i = 0; f->name_len == 1 && i < n; i++)
        if (all[i].offset == f->offset)
            return str_from(all[i].name);
    return str_from(f->name);
}

static void write_request(struct sync_client *client, int32_t code, struct chooser *c, struct rem_frame *f,
                          struct buf *body)
{
    const struct rem_schema *schema = rem_request_info(code)->header;
    const char *pattern = "x";
    size_t n = 0;
    const struct rem_schema_field *fields = schema ? schema->table(&n) : NULL;
    sync_begin(client, f, code);
    for (size_t i = 0; i < n; i++) {
        uint8_t odd = choose_odd(c);
        struct str name = name_of(&fields[i]);
        if (fields[i].type == REM_TYPE_STR)
            rem_frame_str(f, fields[i].name, text_for(c->request, name, odd));
        else if (fields[i].type == REM_TYPE_BOOL)
            rem_frame_bool(f, fields[i].name, odd || (str_eqz(name, "order") && usual_of(c->request) == USUAL_ORDERED));
        else
            rem_frame_i64(f, fields[i].name, number_for(c->request, name, odd));
    }
    for (size_t i = 0; i < COUNT(bodies); i++)
        if (bodies[i].code == code)
            pattern = bodies[i].body;
    buf_clear(body);
    add_body(body, pattern, c);
}

/* Returns the code of the request's row among those that this port serves. */
static int32_t code_of(enum port p, uint8_t row)
{
    static bool unserved[PORTS][COUNT(codes)], known[PORTS];
    sync_client_wait_for(clients[0], known[p] ? ANSWER_MS : 50 * ANSWER_MS);
    for (size_t i = 0; !known[p] && i < COUNT(codes); i++) {
        struct rem_frame f;
        struct rem_command answer;
        struct err err;
        sync_begin(clients[0], &f, codes[i]);
        unserved[p][i] = sync_call(clients[0], server_address(p), &f, STR_NULL, &answer, &err) == 0 &&
                         answer.code == RESP_REQUEST_CODE_NOT_SUPPORTED;
    }
    sync_client_wait_for(clients[0], ANSWER_MS);
    known[p] = true;
    size_t served = 0;
    for (size_t i = 0; i < COUNT(codes); i++)
        served += !unserved[p][i];
    for (size_t i = 0, left = row % served;; i++)
        if (!unserved[p][i] && left-- == 0)
            return codes[i];
}

void remoting_send(enum port p, const struct request *r)
{
    struct sync_client *client = clients[is_second_client(r)];
    struct chooser counter = {r};
    struct rem_command answer;
    struct rem_frame f;
    struct buf body = {0};
    struct err err;
    if (*server_address(p) == '\0')
        return;
    int32_t code = code_of(p, r->row);
    write_request(client, code, &counter, &f, &body);
    write_request(client, code, &(struct chooser){r, .count = counter.at}, &f, &body);
    is_prepared &= rem_request_info(code)->effect != REM_CHANGES;
    (void)sync_call(client, server_address(p), &f, buf_str(&body), &answer, &err);
    buf_free(&body);
}

/* fields: name, value, ..., NULL. The server has to answer, with any code. */
static int32_t ask(enum port p, int32_t code, const char *body, const char *const *fields)
{
    struct rem_command answer;
    struct rem_frame f;
    struct err err;
    if (*server_address(p) == '\0')
        return RESP_SUCCESS;
    sync_begin(clients[WATCHER], &f, code);
    for (; fields[0]; fields += 2)
        rem_frame_str(&f, fields[0], str_from(fields[1]));
    int rc = sync_call(clients[WATCHER], server_address(p), &f, str_from(body), &answer, &err);
    if (rc)
        fprintf(stderr, "request %d: %s\n", code, err.text);
    must(rc == 0);
    return answer.code;
}
#define ASK(port, code, body, ...) ask(port, code, body, (const char *const[]){__VA_ARGS__, NULL})
#define REPLICAS                   "clusterName", "DefaultCluster", "brokerName", "broker-a"

static void create_usual(void)
{
    static const char *const topics[][3] = {{"T", "+message.type=NORMAL", "TAGS\1a\2"},
                                            {"L", "+message.type=LITE", "__LITE_TOPIC\1a\2"}};
    for (size_t i = 0; i < COUNT(topics); i++) {
        ASK(PORT_BROKER, REQ_UPDATE_AND_CREATE_TOPIC, NULL, "topic", topics[i][0], "defaultTopic", "TBW102",
            "readQueueNums", "2", "writeQueueNums", "2", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
            "attributes", topics[i][1]);
        ASK(PORT_BROKER, REQ_SEND_MESSAGE_V2, "x", "a", "P", "b", topics[i][0], "c", "TBW102", "d", "2", "e", "0", "f",
            "0", "g", "1", "h", "0", "i", topics[i][2]);
    }
    ASK(PORT_BROKER, REQ_UPDATE_AND_CREATE_TOPIC, NULL, "topic", "M", "defaultTopic", "TBW102", "readQueueNums", "2",
        "writeQueueNums", "0", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false", "attributes",
        "+mirror.role=standby,+mirror.peer=127.0.0.1:2/c/b/2,+mirror.epoch=1/there");
    ASK(PORT_BROKER, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST,
        "{\"groupConfigList\":[{\"groupName\":\"G\"},{\"groupName\":\"GO\",\"consumeMessageOrderly\":true},"
        "{\"groupName\":\"GL\",\"attributes\":{\"+lite.bind.topic\":\"L\"}}]}",
        NULL);
    int64_t end = clock_mono_ms() + ALIVE_MS;
    while (ASK(PORT_CONTROLLER, REQ_CONTROLLER_APPLY_BROKER_ID, NULL, REPLICAS, "appliedBrokerId", "1",
               "registerCheckCode", "x") == RESP_CONTROLLER_NOT_LEADER) {
        must(clock_mono_ms() < end);
        thread_sleep_ms(10);
    }
}

void remoting_prepare(void)
{
    for (size_t i = 0; i < COUNT(clients); i++)
        must(clients[i] || (clients[i] = sync_client_new(i == WATCHER ? ALIVE_MS : ANSWER_MS)));
    if (!is_prepared)
        create_usual();
    is_prepared = true;
    ASK(PORT_BROKER, REQ_GET_BROKER_RUNTIME_INFO, NULL, NULL);
    ASK(PORT_NAMESRV, REQ_GET_BROKER_CLUSTER_INFO, NULL, NULL);
    ASK(PORT_CONTROLLER, REQ_CONTROLLER_GET_REPLICA_INFO, NULL, REPLICAS);
}

void remoting_close(void)
{
    for (size_t i = 0; i < COUNT(clients); i++) {
        sync_client_free(clients[i]);
        clients[i] = NULL;
    }
    is_prepared = false;
}
