/*
 * For tests of producers that need many requests or exact times: a client without threads, and a name server and two broker groups on
 * the same thread. Connections lead here instead of to a port, and time passes only when nobody has anything to do, so a seed always
 * does the same. Like Java's, these brokers store the requests of a connection in any order.
 *
 * A topic's name says how many queues it has: "T1" one on broker a, "T8" four on a and four on b.
 */
#ifndef CROCKET_TESTS_UNIT_SDK_SIMULATED_BROKERS_H
#define CROCKET_TESTS_UNIT_SDK_SIMULATED_BROKERS_H

#include "message/inner_batch.h"
#include "os/clock.h"
#include "os/thread.h"
#include "sdk/message.h"
#include "sdk/producer/line.h"
#include "wire/remoting/command.h"
#include <crocket/crocket.h>

#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len);
int __wrap_epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms);
void __wrap_thread_sleep_ms(int64_t ms);
void __wrap_host_random(void *out, size_t n);

enum fault { NO_FAULT, BUSY, CLOSES_BEFORE, CLOSES_AFTER, SILENT_BEFORE, SILENT_AFTER, NOT_REPLICATED, FAULTS };
enum { CONNECTIONS = 32, QUEUES_MAX = 64, NAME_SERVER = 1, NO_MASTER = 0 };

/* A stored message. Its number is its flag; a negative one is refused. */
struct record {
    int32_t number, queue; /* queue: on both brokers together */
    int64_t offset, id;    /* id: the offset at which its record begins */
};

static struct {
    uint64_t random;
    int fault_percent, latency_us;
    int distance_us;       /* added to each latency, which varies by half */
    enum fault next_fault; /* of the next request only */
    bool wants_key;        /* refuses requests without a sharding key, as Java's proxy does for a FIFO topic */
    int masters[2];        /* ports of groups a and b: 10 or 11, 20 or 21; or NO_MASTER */
    bool goes_away;        /* the next send gets GO_AWAY, and then connections are refused */
    bool refuses;
    bool is_stream;       /* routes say so */
    bool refuses_batches; /* as a broker does whose topic is an ordinary one */
    bool keeps_order;     /* with a latency of 1 us, requests are stored in the order of their arrival */
    bool lacks_b;         /* routes lack group b */
    bool b_is_read_only;
    bool slave_acts; /* the slave of a group without a master has id 0 */
    /* Gets pops and changes of their invisible time, after the latency; fd 0: the connection has closed. */
    void (*serve_consumer)(int fd, const struct rem_command *request);
    bool serves_all; /* serve_consumer gets all requests to brokers that are not sends */
    bool hangs;      /* a former master keeps its connections open, and does not answer */
    struct {
        int fd, port; /* fd 0: free */
        struct buf in, out;
    } connections[CONNECTIONS];
    struct pending {
        int fd;
        int64_t due_ns;
        struct buf frame;
    } * pending;
    size_t pending_count;
    struct record *records;
    size_t record_count;
    int64_t ends[QUEUES_MAX];
    int requests, packs, refused;
    int batches, batched, compressed; /* requests that are one record; their messages; those that are compressed */
    int mixed;                        /* packs with different sharding keys */
} sim;

static int64_t now_ns = INT64_C(1000000000);

int64_t clock_mono_ns(void)
{
    return now_ns += 100;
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

static inline int below(int n)
{
    sim.random = sim.random * 6364136223846793005U + 1442695040888963407U;
    return (int)((sim.random >> 33) % (uint64_t)n);
}

void __wrap_host_random(void *out, size_t n)
{
    for (size_t i = 0; i < n; i++)
        ((uint8_t *)out)[i] = (uint8_t)below(256);
}

/* ---- connections ---- */

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    int pair[2], i = 0;
    if (sim.refuses) {
        errno = ECONNREFUSED;
        return -1;
    }
    while (sim.connections[i].fd)
        assert_true(++i < CONNECTIONS);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(dup2(pair[0], fd), fd);
    close(pair[0]);
    sim.connections[i].fd = pair[1];
    sim.connections[i].port = ntohs(((const struct sockaddr_in *)(const void *)to)->sin_port);
    return 0;
}

static inline int connection_of(int fd)
{
    int i = 0;
    while (i < CONNECTIONS && sim.connections[i].fd != fd)
        i++;
    return i;
}

/* Requests that were read are still stored. */
static inline void hang_up(int fd)
{
    int i = connection_of(fd);
    if (fd == 0 || i == CONNECTIONS)
        return;
    for (size_t k = 0; k < sim.pending_count; k++)
        sim.pending[k].fd = sim.pending[k].fd == fd ? 0 : sim.pending[k].fd;
    close(fd);
    sim.connections[i].fd = 0;
    buf_free(&sim.connections[i].in);
    buf_free(&sim.connections[i].out);
}

static inline void respond(int fd, const struct rem_command *request, int32_t code, const char *fields,
                           const char *body)
{
    struct rem_frame f;
    if (fd == 0 || request->flag & REM_FLAG_ONEWAY)
        return;
    rem_frame_begin(&f, &sim.connections[connection_of(fd)].out, code);
    rem_frame_fields(&f, str_from(fields));
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, request->opaque, code ? STR_LIT("simulated") : STR_NULL);
    buf_add_str(f.out, str_from(body));
    rem_frame_finish(&f, 0);
}

static inline void write_responses(int i)
{
    struct buf *out = &sim.connections[i].out;
    ssize_t n = out->len ? send(sim.connections[i].fd, out->data, out->len, MSG_NOSIGNAL) : 0;
    if (n > 0)
        memmove(out->data, out->data + n, out->len -= (size_t)n);
}

/* ---- requests ---- */

static inline bool is_topic(struct str name)
{
    int32_t queues;
    return str_to_i32(str_skip(name, 1), &queues);
}

static inline int queues_of(struct str topic)
{
    int32_t n = 0;
    assert_true(str_to_i32(str_skip(topic, 1), &n));
    return n;
}

static inline void tell_route(int fd, const struct rem_command *request)
{
    int n = queues_of(rem_ext(request, "topic")), each[2] = {(n + 1) / 2, n / 2};
    struct buf route = {0};
    buf_printf(&route, "{\"brokerDatas\":[");
    for (int g = 0; g < 2 - sim.lacks_b; g++)
        buf_printf(&route, "%s{\"brokerAddrs\":{\"%d\":\"127.0.0.1:%d\"},\"brokerName\":\"%c\",\"cluster\":\"C\"}",
                   g ? "," : "", sim.masters[g] == NO_MASTER && !sim.slave_acts,
                   sim.masters[g] ? sim.masters[g] : 10 * g + 12, 'a' + g);
    buf_printf(&route, "],\"queueDatas\":[");
    for (int g = 0; g < 2 - sim.lacks_b; g++)
        buf_printf(&route, "%s{\"brokerName\":\"%c\",\"perm\":%d,\"readQueueNums\":%d,\"writeQueueNums\":%d}",
                   g ? "," : "", 'a' + g, g && sim.b_is_read_only ? 4 : 6, each[g], each[g]);
    buf_printf(&route, "]%s}%c", sim.is_stream ? ",\"stream\":\"true\"" : "", 0);
    respond(fd, request, RESP_SUCCESS, "", (const char *)route.data);
    buf_free(&route);
}

static inline int32_t number_in(const struct rem_command *request, const char *field)
{
    int32_t n = 0;
    assert_true(str_to_i32(rem_ext(request, field), &n));
    return n;
}

static inline bool is_one_record(const struct rem_command *request)
{
    return number_in(request, "f") & MSG_FLAG_INNER_BATCH;
}

/* Also checks what a real broker would take on trust: each message has the batch's tag, and an id. */
static inline size_t numbers_of_batch(const struct rem_command *request, int32_t numbers[LINE_MESSAGES_MAX])
{
    const struct msg record = {
        .sys_flag = number_in(request, "f"), .body = request->body, .properties = rem_ext(request, "i")};
    const struct str tag = msg_property(record.properties, STR_LIT(MSG_PROP_TAGS));
    struct inner_batch b;
    struct msg_batch_entry e;
    bool bad = false;
    size_t n = 0;
    assert_int_equal(request->code, REQ_SEND_MESSAGE_V2);
    assert_int_equal(inner_batch_open(&record, INNER_COMPRESSED_MAX, &b), INNER_OK);
    assert_in_range(b.count, 2, LINE_MESSAGES_MAX);
    for (struct str rest = buf_str(&b.entries); msg_batch_next(&rest, &e, &bad); numbers[n++] = e.flag) {
        assert_true(str_eq(tag, msg_property(e.properties, STR_LIT(MSG_PROP_TAGS))));
        assert_int_equal(msg_property(e.properties, STR_LIT(MSG_PROP_UNIQ_KEY)).len, 32);
        assert_int_equal(e.body.ptr[0], 0); /* it is not compressed by itself */
    }
    inner_batch_free(&b);
    sim.batches++;
    sim.batched += (int)n;
    sim.compressed += (record.sys_flag & MSG_FLAG_COMPRESSED) != 0;
    return n;
}

static inline size_t numbers_of(const struct rem_command *request, int32_t numbers[LINE_MESSAGES_MAX])
{
    struct msg_batch_entry e;
    bool bad = false;
    size_t n = 0;
    if (is_one_record(request))
        return numbers_of_batch(request, numbers);
    if (request->code == REQ_SEND_MESSAGE_V2) {
        numbers[0] = number_in(request, "h");
        return 1;
    }
    for (struct str rest = request->body; msg_batch_next(&rest, &e, &bad); numbers[n++] = e.flag)
        assert_true(n < LINE_MESSAGES_MAX);
    assert_false(bad);
    sim.packs++;
    return n;
}

static inline struct str sharding_key_in(struct str properties)
{
    return msg_property(properties, STR_LIT(MSG_PROP_SHARDING_KEY));
}

static inline bool has_different_keys(struct str entries)
{
    struct msg_batch_entry first, e;
    bool bad = false;
    assert_true(msg_batch_next(&entries, &first, &bad));
    while (msg_batch_next(&entries, &e, &bad))
        if (!str_eq(sharding_key_in(first.properties), sharding_key_in(e.properties)))
            return true;
    return false;
}

static inline void store(int fd, const struct rem_command *request)
{
    enum fault fault = below(100) < sim.fault_percent ? (enum fault)(1 + below(FAULTS - 1)) : NO_FAULT;
    int32_t numbers[LINE_MESSAGES_MAX], id = number_in(request, "e");
    int32_t queue = id + (str_eqz(rem_ext(request, "n"), "b") ? (queues_of(rem_ext(request, "b")) + 1) / 2 : 0);
    size_t n = numbers_of(request, numbers);
    struct buf fields = {0};
    bool has_key = sharding_key_in(rem_ext(request, "i")).len > 0, illegal = sim.wants_key && !has_key;
    if (request->code == REQ_SEND_BATCH_MESSAGE && has_different_keys(request->body)) {
        assert_false(has_key); /* a broker would give it to all messages */
        sim.mixed++;
    }
    fault = sim.next_fault ? sim.next_fault : fault;
    sim.next_fault = NO_FAULT;
    sim.requests++;
    for (size_t i = 0; i < n; i++)
        illegal |= numbers[i] < 0;
    const bool is_batch = is_one_record(request);
    const int64_t first = sim.ends[queue];
    illegal |= is_batch && sim.refuses_batches;
    sim.refused += illegal;
    buf_printf(&fields, "\"msgId\":\"");
    for (size_t i = 0; i < (is_batch ? 1 : n); i++) /* an id is the offset, in six digits */
        buf_printf(&fields, "%s%06lld", i ? "," : "", (long long)sim.ends[queue] + (long long)i);
    buf_printf(&fields, "\",\"queueId\":\"%d\",\"queueOffset\":\"%lld\",\"MSG_REGION\":\"R\",\"TRACE_ON\":\"true\"%c",
               id, (long long)sim.ends[queue], 0);
    bool stores = !illegal && fault != BUSY && fault != CLOSES_BEFORE && fault != SILENT_BEFORE;
    sim.records = realloc(sim.records, (sim.record_count + n) * sizeof *sim.records);
    for (size_t i = 0; stores && i < n; i++)
        sim.records[sim.record_count++] =
            (struct record){numbers[i], queue, sim.ends[queue]++, is_batch ? first : first + (int64_t)i};
    if (fault == CLOSES_BEFORE || fault == CLOSES_AFTER)
        hang_up(fd);
    else if (!stores && fault != SILENT_BEFORE)
        respond(fd, request, fault == BUSY ? RESP_SYSTEM_BUSY : RESP_MESSAGE_ILLEGAL, "", "");
    else if (fault == NO_FAULT || fault == NOT_REPLICATED)
        respond(fd, request, fault ? RESP_FLUSH_SLAVE_TIMEOUT : RESP_SUCCESS, (const char *)fields.data, "");
    buf_free(&fields);
}

static struct rem_command request;

static inline bool is_of_consumer(const struct rem_command *r)
{
    if (sim.serves_all)
        return r->code != REQ_SEND_MESSAGE_V2 && r->code != REQ_SEND_BATCH_MESSAGE;
    return r->code == REQ_POP_MESSAGE || r->code == REQ_CHANGE_MESSAGE_INVISIBLETIME;
}

static inline void take_request(int fd, int port, const uint8_t *frame, size_t len)
{
    struct pending p = {
        fd, now_ns + (sim.distance_us + sim.latency_us / 2 + below(sim.latency_us)) * INT64_C(1000), {0}};
    const char *why;
    buf_add(&p.frame, frame, len);
    assert_true(rem_decode(p.frame.data, len, &request, &why));
    bool is_send = request.code == REQ_SEND_MESSAGE_V2 || request.code == REQ_SEND_BATCH_MESSAGE;
    if (request.code == REQ_GET_ROUTEINFO_BY_TOPIC && !is_topic(rem_ext(&request, "topic"))) {
        respond(fd, &request, RESP_TOPIC_NOT_EXIST, "", "");
    } else if (request.code == REQ_GET_ROUTEINFO_BY_TOPIC) {
        tell_route(fd, &request);
    } else if (port != NAME_SERVER && port != sim.masters[0] && port != sim.masters[1]) {
        if (!sim.hangs)
            hang_up(fd);
    } else if (is_send && sim.goes_away) {
        sim.goes_away = false;
        sim.refuses = true;
        respond(fd, &request, RESP_GO_AWAY, "", "");
    } else if (!is_send && !is_of_consumer(&request)) {
        respond(fd, &request, RESP_SUCCESS, "", "");
    } else {
        buf_clear(&p.frame);
        buf_add(&p.frame, frame, len); /* decoding has changed it */
        sim.pending = realloc(sim.pending, (sim.pending_count + 1) * sizeof p);
        sim.pending[sim.pending_count++] = p;
        return;
    }
    buf_free(&p.frame);
}

static inline void read_requests(int i)
{
    struct buf *in = &sim.connections[i].in;
    int fd = sim.connections[i].fd;
    size_t total, at = 0;
    ssize_t n = -1;
    while (buf_reserve(in, 65536) && (n = recv(fd, in->data + in->len, 65536, 0)) > 0)
        in->len += (size_t)n;
    for (; sim.connections[i].fd && rem_frame_peek(in->data + at, in->len - at, &total) == REM_FRAME_OK &&
           total <= in->len - at;
         at += total)
        take_request(fd, sim.connections[i].port, in->data + at, total);
    if (sim.connections[i].fd == 0)
        return;
    memmove(in->data, in->data + at, in->len -= at);
    if (n == 0)
        hang_up(fd);
}

/* Returns when the next request is due. */
static inline int64_t serve(void)
{
    int64_t next = INT64_MAX;
    const char *why;
    for (int i = 0; i < CONNECTIONS; i++)
        if (sim.connections[i].fd)
            read_requests(i);
    for (size_t i = 0; i < sim.pending_count;) {
        struct pending p = sim.pending[i];
        if (p.due_ns > now_ns) {
            next = p.due_ns < next ? p.due_ns : next;
            i++;
            continue;
        }
        if (sim.keeps_order)
            memmove(sim.pending + i, sim.pending + i + 1, (--sim.pending_count - i) * sizeof p);
        else
            sim.pending[i] = sim.pending[--sim.pending_count];
        assert_true(rem_decode(p.frame.data, p.frame.len, &request, &why));
        (is_of_consumer(&request) ? sim.serve_consumer : store)(p.fd, &request);
        buf_free(&p.frame);
    }
    for (int i = 0; i < CONNECTIONS; i++)
        write_responses(i);
    return next;
}

int __wrap_epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms)
{
    int64_t next = serve(), end = now_ns + (timeout_ms < 0 ? 1000 : timeout_ms) * INT64_C(1000000);
    int n = (int)syscall(SYS_epoll_pwait, fd, events, max, 0, NULL, 8);
    if (n == 0 && next > now_ns)
        now_ns = next < end ? next : end;
    return n;
}

/* ---- the client ---- */

static crocket_client *client;
static crocket_producer *producer;

static inline void quiet(void *arg, enum crocket_level level, const char *text)
{
}

/* settings: names and values; NULL ends them. */
static inline void begin(uint64_t seed, const char *const *settings)
{
    memset(&sim, 0, sizeof sim);
    sim.random = seed;
    sim.latency_us = 300;
    sim.masters[0] = 10;
    sim.masters[1] = 20;
    crocket_log(CROCKET_ERROR, quiet, NULL);
    client = crocket_client_new();
    assert_true(crocket_set(client, "namesrvAddr", "127.0.0.1:1", NULL));
    for (; settings && *settings; settings += 2)
        assert_true(crocket_set(client, settings[0], settings[1], NULL));
    assert_true(crocket_fd(client, NULL) >= 0);
    producer = crocket_producer_new(client, "shop", NULL);
    assert_non_null(producer);
}

static inline void pass_us(int64_t us)
{
    for (int64_t end = now_ns + us * 1000; now_ns < end; now_ns += (us < 10000 ? 100 : 2000) * INT64_C(1000))
        crocket_run(client);
}

static inline void flush(void)
{
    assert_true(crocket_flush(producer, 1000000, NULL));
}

static inline void end(void)
{
    crocket_producer_free(producer);
    crocket_client_free(client);
    for (int i = 0; i < CONNECTIONS; i++)
        hang_up(sim.connections[i].fd);
    while (sim.pending_count)
        buf_free(&sim.pending[--sim.pending_count].frame);
    free(sim.pending);
    free(sim.records);
}

/* Returns a message that the brokers know by its number. From 4,096 bytes on it is compressed. */
static inline crocket_message *numbered(const char *topic, int32_t number, size_t size)
{
    static const char body[8192];
    crocket_message *m = crocket_message_new(topic, body, size);
    m->flag = number;
    return m;
}

#endif
