/*
 * A client, and a server that says what the input tells it: a producer sends, a consumer gets messages, and in the end both are freed.
 * Everything happens on one thread. Connections lead here instead of to a port, and time passes when nobody has anything to do, so an
 * input always does the same.
 *
 * The first byte of the input chooses settings. For each request there is one more byte, an enum say, with what it needs. When the input
 * is over, the server gives good answers.
 */
#include "base/arena.h"
#include "message/message.h"
#include "os/clock.h"
#include "os/host.h"
#include "unit/fuzz/must.h"
#include "wire/remoting/command.h"
#include <crocket/crocket.h>

#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum say {
    GOOD,        /* as a broker does */
    GOOD_FIELDS, /* with another body */
    GOOD_BODY,   /* with other fields */
    OTHER,       /* another code, other fields, another body */
    ASK,         /* a request to the client first; then the next byte */
    RAW,         /* any bytes first; then the next byte */
    SILENCE,
    CLOSE,
    SAYS
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len);
int __wrap_epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms);
void __wrap_thread_sleep_ms(int64_t ms);

/* ---- this machine ---- */

static int64_t now_ns = INT64_C(1000000000);

int64_t clock_mono_ns(void)
{
    return now_ns += 1000;
}

int64_t clock_mono_ms(void)
{
    return clock_mono_ns() / 1000000;
}

int64_t clock_wall_ms(void)
{
    return INT64_C(1700000000000) + now_ns / 1000000;
}

void __wrap_thread_sleep_ms(int64_t ms)
{
    now_ns += ms * 1000000;
}

void host_ipv4(uint8_t out[4])
{
    memcpy(out, (const uint8_t[4]){127, 0, 0, 1}, 4);
}

int32_t host_pid(void)
{
    return 1;
}

void host_boot_id(char out[40])
{
    strcpy(out, "boot");
}

void host_random(void *out, size_t n)
{
    memset(out, 0, n);
}

/* ---- what the server says ---- */

enum { MESSAGES = 4 };
static int messages; /* good ones that were pulled or popped */
static struct str input;

static uint8_t next_byte(void)
{
    uint8_t byte = input.len ? (uint8_t)*input.ptr : 0;
    input = str_skip(input, input.len > 0);
    return byte;
}

/* Two bytes with its length, and the text. */
static struct str next_text(void)
{
    size_t len = next_byte();
    len |= (size_t)next_byte() << 8;
    struct str text = str_make(input.ptr, len < input.len ? len : input.len);
    input = str_skip(input, text.len);
    return text;
}

#define PLACE "\"suggestWhichBrokerId\":\"0\",\"minOffset\":\"0\",\"maxOffset\":\"9\",\"nextBeginOffset\":"
#define QUEUE "{\"brokerName\":\"b\",\"queueId\":0,\"topic\":\"T\"}"

static const struct {
    int32_t code;
    const char *fields, *body;
} good[] = {
    {REQ_GET_ROUTEINFO_BY_TOPIC, "",
     "{\"brokerDatas\":[{\"brokerAddrs\":{\"0\":\"127.0.0.1:2\",\"1\":\"127.0.0.1:3\"},\"brokerName\":\"b\",\"cluster\":\"C\"}],"
     "\"queueDatas\":[{\"brokerName\":\"b\",\"perm\":6,\"readQueueNums\":2,\"writeQueueNums\":2}]}"},
    {REQ_GET_CONSUMER_LIST_BY_GROUP, "", "{\"consumerIdList\":[\"127.0.0.1@fuzz\"]}"},
    {REQ_QUERY_ASSIGNMENT, "", "{\"messageQueueAssignments\":[{\"messageQueue\":" QUEUE ",\"mode\":\"POP\"}]}"},
    {REQ_LOCK_BATCH_MQ, "", "{\"lockOKMQSet\":[" QUEUE "]}"},
    {REQ_QUERY_CONSUMER_OFFSET, "\"offset\":\"0\"", ""},
    {REQ_GET_MAX_OFFSET, "\"offset\":\"0\"", ""},
    {REQ_GET_MIN_OFFSET, "\"offset\":\"0\"", ""},
    {REQ_SEARCH_OFFSET_BY_TIMESTAMP, "\"offset\":\"0\"", ""},
    {REQ_SEND_MESSAGE_V2, "\"msgId\":\"7F00000100002A9F0000000000000005\",\"queueId\":\"1\",\"queueOffset\":\"7\"", ""},
    {REQ_SEND_BATCH_MESSAGE, "\"msgId\":\"05,06\",\"queueId\":\"1\",\"queueOffset\":\"8\",\"MSG_REGION\":\"R\"", ""},
    {REQ_PULL_MESSAGE, PLACE "\"1\"", "MESSAGE"},
    {REQ_POP_MESSAGE,
     "\"popTime\":\"1700000000000\",\"invisibleTime\":\"60000\",\"reviveQid\":\"0\",\"restNum\":\"0\",\"startOffsetInfo\":\"0 0 0\"",
     "MESSAGE"},
};

/* What brokers ask: the codes of src/sdk/asked.c, and one that the client does not know. */
static const int32_t asked[] = {REQ_CHECK_TRANSACTION_STATE,         REQ_PUSH_REPLY_MESSAGE_TO_CLIENT,
                                REQ_NOTIFY_CONSUMER_IDS_CHANGED,     REQ_RESET_CONSUMER_CLIENT_OFFSET,
                                REQ_GET_CONSUMER_STATUS_FROM_CLIENT, REQ_GET_CONSUMER_RUNNING_INFO,
                                REQ_CONSUME_MESSAGE_DIRECTLY,        REQ_SEND_MESSAGE};

static void add_message(struct buf *out)
{
    const struct msg m = {.topic = STR_LIT("T"),
                          .body = STR_LIT("body"),
                          .properties = STR_LIT("TAGS\x01"
                                                "a\x02"),
                          .born_host.addr_len = 4,
                          .store_host.addr_len = 4};
    size_t at = out->len;
    buf_extend(out, msg_record_size(&m));
    msg_encode(out->data + at, &m);
    msg_patch(out->data + at, 0, 0, 1);
}

static void add_frame(struct buf *out, int32_t code, int32_t flag, int32_t opaque, struct str fields, struct str body)
{
    struct rem_frame f;
    rem_frame_begin(&f, out, code);
    rem_frame_fields(&f, fields);
    rem_frame_header_end(&f, flag, opaque, STR_LIT("so it is"));
    if (str_eqz(body, "MESSAGE"))
        add_message(out);
    else
        buf_add_str(out, body);
    rem_frame_finish(&f, 0);
}

static void add_answer(struct buf *out, enum say say, const struct rem_command *request)
{
    struct str fields = STR_LIT(""), body = STR_LIT("");
    int32_t code = say == OTHER ? next_byte() : RESP_SUCCESS;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++)
        if (good[i].code == request->code) {
            fields = str_from(good[i].fields);
            body = str_from(good[i].body);
        }
    if (say == GOOD_BODY || say == OTHER)
        fields = next_text();
    if (say == GOOD_FIELDS || say == OTHER)
        body = next_text();
    if (say == GOOD && str_eqz(body, "MESSAGE") && ++messages > MESSAGES) {
        code = RESP_PULL_NOT_FOUND;
        body = STR_LIT("");
    }
    add_frame(out, code, REM_FLAG_RESPONSE, request->opaque, fields, body);
}

/* False: closes the connection. */
static bool answer(const struct rem_command *request, struct buf *out)
{
    for (;;) {
        enum say say = next_byte() % SAYS;
        int32_t code;
        switch (say) {
        case CLOSE:
            return false;
        case SILENCE:
            return true;
        case RAW:
            buf_add_str(out, next_text());
            break;
        case ASK:
            code = asked[next_byte() % (sizeof asked / sizeof asked[0])];
            struct str fields = next_text();
            add_frame(out, code, 0, 1, fields, next_text());
            break;
        default:
            if ((request->flag & REM_FLAG_ONEWAY) == 0)
                add_answer(out, say, request);
            return true;
        }
    }
}

/* ---- its connections ---- */

enum { CONNECTIONS = 64 };
static struct {
    int fd; /* 0: free */
    struct buf in;
} connections[CONNECTIONS];

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    int pair[2];
    for (int i = 0; i < CONNECTIONS; i++)
        if (connections[i].fd == 0) {
            must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
            must(dup2(pair[0], fd) == fd);
            close(pair[0]);
            connections[i].fd = pair[1];
            return 0;
        }
    must(false);
    return -1;
}

static void hang_up(int i)
{
    close(connections[i].fd);
    connections[i].fd = 0;
    buf_clear(&connections[i].in);
}

static bool serve_frames(int fd, struct buf *in)
{
    static struct rem_command request;
    struct buf out = {0};
    const char *why;
    size_t total;
    bool stay = true;
    while (stay && rem_frame_peek(in->data, in->len, &total) == REM_FRAME_OK && total <= in->len) {
        must(rem_decode(in->data, total, &request, &why));
        if ((request.flag & REM_FLAG_RESPONSE) == 0)
            stay = answer(&request, &out);
        memmove(in->data, in->data + total, in->len - total);
        in->len -= total;
    }
    if (out.len && send(fd, out.data, out.len, MSG_NOSIGNAL) < 0)
        stay = false;
    buf_free(&out);
    return stay;
}

static void serve(void)
{
    for (int i = 0; i < CONNECTIONS; i++) {
        struct buf *in = &connections[i].in;
        ssize_t n = 1;
        while (connections[i].fd && n > 0) {
            buf_reserve(in, 65536);
            n = recv(connections[i].fd, in->data + in->len, 65536, 0);
            in->len += n > 0 ? (size_t)n : 0;
            if (n == 0 || (n > 0 && !serve_frames(connections[i].fd, in)))
                hang_up(i);
        }
    }
}

/* ---- the client ---- */

static int waits; /* since the input began */

int __wrap_epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms)
{
    must(++waits < 100000); /* or it does not end */
    serve();
    int n = (int)syscall(SYS_epoll_pwait, fd, events, max, 0, NULL, 8);
    if (n == 0)
        now_ns += (timeout_ms < 0 ? 1000 : timeout_ms) * INT64_C(1000000);
    return n;
}

static enum crocket_result got(void *arg, crocket_message *m)
{
    size_t size;
    const char *body = crocket_message_body(m, &size), *name, *value;
    must(body[size] == '\0' && crocket_message_queue(m));
    for (size_t at = 0; crocket_message_next(m, &at, &name, &value);)
        must(*name && *value);
    return crocket_message_reconsume_times(m) ? CROCKET_RECONSUME_LATER : CROCKET_CONSUME_SUCCESS;
}

static void ended(void *under_way, crocket_message *m, const crocket_error *err)
{
    must(err == NULL || *crocket_error_text(err));
    --*(int *)under_way;
}

static void quiet(void *arg, enum crocket_level level, const char *text)
{
}

static crocket_client *new_client(uint8_t settings)
{
    crocket_client *c = crocket_client_new();
    crocket_log(CROCKET_ERROR, quiet, NULL);
    must(crocket_set(c, "namesrvAddr", "127.0.0.1:1", NULL));
    must(crocket_set(c, "instanceName", "fuzz", NULL));
    must(crocket_set(c, "orderly", settings & 1 ? "true" : "false", NULL));
    must(crocket_set(c, "clientRebalance", settings & 2 ? "false" : "true", NULL));
    must(crocket_fd(c, NULL) >= 0);
    return c;
}

/* Sends so many that they are packed; every other one has a sharding key. */
static void send_many(crocket_producer *producer, int *under_way)
{
    for (int i = 0; i < 24; i++) {
        crocket_message *m = crocket_message_new("T", "hello", 5);
        crocket_message_set(m, CROCKET_SHARDING_KEY, i % 2 ? "key" : NULL);
        *under_way += crocket_send_async(producer, m, ended, under_way, NULL);
        crocket_message_free(m);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    int under_way = 0;
    input = str_make(data, size);
    waits = messages = 0;
    uint8_t settings = next_byte();
    crocket_client *client = new_client(settings);
    crocket_consumer *consumer = crocket_consumer_new(client, "G", NULL);
    crocket_producer *producer = crocket_producer_new(client, "P", NULL);
    crocket_message *m = crocket_message_new("T", "hello", 5);
    must(consumer && producer && m);
    crocket_subscribe(consumer, "T", "a || b", NULL);
    crocket_consume(consumer, got, NULL, NULL);
    under_way += crocket_send_async(producer, m, ended, &under_way, NULL);
    crocket_message_free(m);
    for (int i = 0; i < 40; i++) {
        if (i == 20 && settings & 4)
            send_many(producer, &under_way);
        crocket_run(client);
        now_ns += (INT64_C(1) << i / 4) * 10000000;
    }
    crocket_consumer_free(consumer);
    crocket_producer_free(producer);
    must(under_way == 0);
    crocket_client_free(client);
    serve();
    for (int i = 0; i < CONNECTIONS; i++)
        must(connections[i].fd == 0);
    return 0;
}
