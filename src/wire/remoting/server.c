/*
 * How a request is handled: serve() finds its row by the code and runs the handler, on the connection's loop or, for
 * rows that may block, in a worker with a copy of the frame. run_handler decodes the header, asks the role to admit the
 * request, and calls the handler, which answers at once or keeps a token and answers later.
 *
 * Errors: an unknown code, a malformed header and a full workers' queue are answered with an error.
 * The connection may be closed before the answer: answers from workers and tokens check that.
 */
#include "wire/remoting/server.h"

#include "base/log.h"
#include "net/held.h"
#include "net/limits/limit_rates.h"
#include "os/workers.h"
#include "wire/remoting/call.h"
#include "wire/remoting/internal_address.h"
#include "wire/remoting/relay.h"
#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROW_SLOTS = 1024, WORKER_QUEUE_MAX = 10000 };

struct served_op {
    const struct rem_op *op; /* NULL if the slot is free */
    const struct rem_request_info *info;
};

struct rem_server {
    struct rem_server_conf conf;
    struct net_protocol protocol;
    struct net_frame_limit frames;
    _Atomic int64_t at_workers; /* bytes of requests in the workers' queue; the limit is that for incomplete frames */
    struct served_op ops[ROW_SLOTS]; /* hash table with open addressing, by code */
    size_t op_count;
    struct arena arenas[NET_MAX_LOOPS];
    struct workers *pools[REM_LANES]; /* NULL: no row has the lane, or it uses the pool of REM_LANE_WORKER */
    internal_identify_fn *identify;   /* NULL: it is no broker */
};

/* A request that a worker handles: a copy of the frame, and later the bytes of the answer. */
struct rem_job {
    struct net_task task;
    struct work work;
    struct rem_held held;
    struct rem_request rq;
    struct rem_command cmd;
    struct net_address peer; /* a copy, as the connection may be closed in the meantime */
    struct buf answer;
    size_t len;
    uint8_t frame[];
};

/* ---- table ---- */

static struct served_op *op_slot(struct rem_server *s, int32_t code)
{
    unsigned i = (uint32_t)code * 2654435761u >> 22;
    while (s->ops[i].op && s->ops[i].op->code != code)
        i = (i + 1) % ROW_SLOTS;
    return &s->ops[i];
}

static int start_pool(struct rem_server *s, enum rem_lane lane, struct err *err)
{
    static const struct {
        const char *name;
        bool has_one_thread;
    } pools[REM_LANES] = {[REM_LANE_WORKER] = {"rem-worker", false},
                          [REM_LANE_REPLICAS] = {"rem-replicas", false},
                          [REM_LANE_MIRROR] = {"rem-mirror", true},
                          [REM_LANE_DIGEST] = {"rem-digest", true}};
    if (pools[lane].name == NULL || s->pools[lane])
        return 0;
    unsigned threads = pools[lane].has_one_thread ? 1 : s->conf.workers;
    s->pools[lane] = workers_new(pools[lane].name, threads, WORKER_QUEUE_MAX, err);
    return s->pools[lane] ? 0 : -1;
}

int rem_server_add(struct rem_server *s, const struct rem_op *ops, size_t count, struct err *err)
{
    for (size_t i = 0; i < count; i++) {
        const struct rem_request_info *info = rem_request_info(ops[i].code);
        if (info == NULL)
            return err_set(err, EINVAL, "request %d (%s) is missing in requests.def", ops[i].code, ops[i].name);
        if (s->conf.fast_port && ops[i].main_port)
            continue;
        if (start_pool(s, ops[i].lane, err))
            return -1;
        struct served_op *slot = op_slot(s, ops[i].code);
        if (slot->op == NULL && ++s->op_count > ROW_SLOTS / 2)
            return err_set(err, ENOSPC, "too many request codes for one server (%zu)", s->op_count);
        *slot = (struct served_op){&ops[i], info};
        if (info->header)
            rem_schema_ready(info->header);
    }
    return 0;
}

/* ---- request accessors ---- */

void *rem_role(const struct rem_request *rq)
{
    return rq->server->conf.role;
}

/* ---- answers ---- */

/* Counts the latency of an answer. later: it was sent after the handler returned. Runs on the loop. */
static void count_time(struct net_conn *c, const struct rem_op *op, int32_t answer, bool oneway, int64_t since_ms,
                       bool later)
{
    const struct rem_server *s = net_conn_user(c);
    struct net_loop *loop = net_conn_loop(c);
    int64_t ms = net_loop_now_ms(loop) - since_ms;
    const struct latency_key k = {
        .request = op ? op->name : "UNKNOWN",
        .answer = oneway ? 0 : answer,
        .oneway = oneway,
        .held = later && ms > 0 && op && (op->operation == OP_PULL || op->operation == OP_POP),
    };
    if (s->conf.latencies)
        latency_count(s->conf.latencies, net_loop_id(loop), &k, ms);
}

/* Checks that a handler answers exactly once. A second answer could be taken for that of another request; without an
 * answer the client waits until its timeout. */
static void answer_once(struct rem_request *rq)
{
    assert(!rq->answered);
    rq->answered = true;
}

/* Go's client takes any response to a message that it sends back for a success, and moves its offset past the message.
 * Without a response it consumes the message again. */
static bool takes_only_success(const struct rem_command *request)
{
    return request->code == REQ_CONSUMER_SEND_MSG_BACK && request->language == REM_LANG_GO;
}

static bool is_withheld(bool only_success, int32_t code, struct str remark)
{
    if (!only_success || code == RESP_SUCCESS)
        return false;
    LOG_LIMITED(
        LOG_WARN, "remoting",
        "a Go client could not send a message back, and gets no response, so that it consumes it again: %d %.*s", code,
        STR_ARG(remark));
    return true;
}

void rem_reply_begin(struct rem_request *rq, struct rem_frame *f, int32_t code)
{
    rq->answer = code;
    rem_frame_begin(f, rq->out, code);
    if (rq->is_cut_off)
        rem_frame_bool(f, REM_CUT_OFF, true);
}

void rem_reply_end(struct rem_request *rq, struct rem_frame *f, struct str remark, struct str body)
{
    size_t len = f->out->len - f->at + remark.len + body.len;
    if (len > REM_FRAME_MAX - 1024) { /* leaves room for the rest of the header */
        f->out->len = f->at;
        rem_reply(rq, RESP_SYSTEM_ERROR, "%s: the answer has %zu bytes, more than the 16 MiB of a frame; ask for less",
                  rq->op ? rq->op->name : "the request", len);
        return;
    }
    answer_once(rq);
    if ((rq->cmd->flag & REM_FLAG_ONEWAY) || is_withheld(takes_only_success(rq->cmd), rq->answer, remark)) {
        f->out->len = f->at;
        return;
    }
    rem_frame_header_end(f, REM_FLAG_RESPONSE, rq->cmd->opaque, remark);
    buf_add_str(f->out, body);
    rem_frame_finish(f, 0);
    if (rq->conn)
        net_conn_written(rq->conn);
}

void rem_reply(struct rem_request *rq, int32_t code, const char *fmt, ...)
{
    char text[1024];
    struct str remark = STR_NULL;
    if (fmt) {
        va_list ap;
        va_start(ap, fmt);
        int n = vsnprintf(text, sizeof text, fmt, ap);
        va_end(ap);
        if (n >= 0)
            remark = str_make(text, (size_t)n < sizeof text ? (size_t)n : sizeof text - 1);
    }
    struct rem_frame f;
    rem_reply_begin(rq, &f, code);
    rem_reply_end(rq, &f, remark, STR_NULL);
}

void rem_reply_body(struct rem_request *rq, int32_t code, struct str body)
{
    struct rem_frame f;
    rem_reply_begin(rq, &f, code);
    rem_reply_end(rq, &f, STR_NULL, body);
}

void rem_reply_header(struct rem_request *rq, const struct rem_schema *s, const void *header, struct str body)
{
    struct rem_frame f;
    rem_reply_begin(rq, &f, RESP_SUCCESS);
    rem_schema_write(s, header, &f);
    rem_reply_end(rq, &f, STR_NULL, body);
}

void rem_no_answer(struct rem_request *rq)
{
    answer_once(rq);
}

struct rem_token rem_later(struct rem_request *rq)
{
    answer_once(rq);
    return (struct rem_token){.conn = rq->ref,
                              .opaque = rq->cmd->opaque,
                              .oneway = (rq->cmd->flag & REM_FLAG_ONEWAY) != 0,
                              .only_success = takes_only_success(rq->cmd),
                              .op = rq->op,
                              .since_ms = rq->since_ms};
}

void rem_token_drop(struct rem_request *rq)
{
    assert(rq->answered);
    rq->answered = false;
}

bool rem_token_begin(const struct rem_token *t, struct rem_frame *f, int32_t code)
{
    struct net_conn *c = t->oneway ? NULL : net_ref_get(t->conn);
    if (c == NULL)
        return false;
    count_time(c, t->op, code, false, t->since_ms, true);
    if (is_withheld(t->only_success, code, STR_LIT("")))
        return false;
    rem_frame_begin(f, net_conn_out(c), code);
    return true;
}

void rem_token_header_end(const struct rem_token *t, struct rem_frame *f, struct str remark)
{
    rem_frame_header_end(f, REM_FLAG_RESPONSE, t->opaque, remark);
}

void rem_token_finish(const struct rem_token *t, struct rem_frame *f, size_t more_body)
{
    rem_frame_finish(f, more_body);
    net_conn_written(net_ref_get(t->conn));
}

void rem_token_pass(const struct rem_token *t, const struct rem_command *answer)
{
    struct rem_frame f;
    if (!rem_token_begin(t, &f, answer->code))
        return;
    rem_frame_fields_of(&f, answer);
    rem_token_end(t, &f, answer->remark, answer->body);
}

void rem_token_end(const struct rem_token *t, struct rem_frame *f, struct str remark, struct str body)
{
    rem_token_header_end(t, f, remark);
    buf_add_str(f->out, body);
    rem_token_finish(t, f, 0);
}

struct rem_late {
    struct net_task task;
    struct rem_token token;
    struct rem_frame frame;
    struct rem_copy answer;
    struct buf remark;
    bool has_remark;
};

struct rem_late *rem_late_new(const struct rem_token *t, int32_t code)
{
    struct rem_late *l = t->oneway ? NULL : calloc(1, sizeof *l);
    if (l == NULL)
        return NULL; /* out of memory: the client waits until its timeout */
    l->token = *t;
    rem_copy_begin(&l->answer, &l->frame, code);
    return l;
}

struct rem_frame *rem_late_frame(struct rem_late *l)
{
    return &l->frame;
}

static void write_late_answer(struct net_loop *loop, struct net_task *t)
{
    struct rem_late *l = LIST_ENTRY(t, struct rem_late, task);
    struct rem_frame f;
    if (buf_ok(&l->answer.text) && buf_ok(&l->remark) && rem_token_begin(&l->token, &f, l->answer.code)) {
        rem_frame_fields(&f, rem_copy_fields(&l->answer));
        rem_token_end(&l->token, &f, l->has_remark ? buf_str(&l->remark) : STR_NULL, rem_copy_body(&l->answer));
    }
    buf_free(&l->answer.text);
    buf_free(&l->remark);
    free(l);
}

void rem_late_send(struct rem_late *l, struct str remark, struct str body)
{
    if (l == NULL)
        return;
    l->has_remark = !str_is_null(remark);
    buf_add_str(&l->remark, remark);
    l->answer.body = l->answer.text.len;
    buf_add_str(&l->answer.text, body);
    l->task.fn = write_late_answer;
    net_loop_post(l->token.conn.loop, &l->task);
}

void rem_token_post(const struct rem_token *t, int32_t code, const char *remark)
{
    rem_late_send(rem_late_new(t, code), remark ? str_from(remark) : STR_NULL, STR_NULL);
}

/* ---- dispatch ---- */

static void run_handler(struct rem_request *rq)
{
    _Alignas(16) unsigned char header[REM_HEADER_MAX];
    const char *missing = NULL;
    const struct rem_schema *schema = rq->op->raw ? NULL : rq->info->header;
    if (schema && !rem_schema_decode(schema, rq->cmd, header, &missing)) {
        rem_reply(rq, RESP_SYSTEM_ERROR, "%s: the header field %s is missing or malformed", rq->op->name, missing);
        return;
    }
    /* Names are compared as bytes but saved as JSON, which would change such a name. */
    if (schema && (missing = rem_schema_not_utf8(schema, header))) {
        rem_reply(rq, RESP_INVALID_PARAMETER, "%s: the header field %s is not UTF-8", rq->op->name, missing);
        return;
    }
    const struct net_address *peer = rq->peer; /* admit may put one from the arena in its place */
    if (rq->server->conf.admit(rq)) {
        rq->op->fn(rq, schema ? (const void *)header : NULL);
        if (rq->server->conf.handled)
            rq->server->conf.handled(rq);
    }
    rq->peer = peer;
    assert(rq->answered || (rq->cmd->flag & REM_FLAG_ONEWAY));
}

static void leave_workers(struct rem_server *s, size_t len)
{
    atomic_fetch_sub(&s->at_workers, (int64_t)len);
}

/* Sends the answer of a worker. The server may have been freed by now. */
static void answer_from_worker(struct net_loop *loop, struct net_task *t)
{
    struct rem_job *j = LIST_ENTRY(t, struct rem_job, task);
    struct net_conn *c = net_ref_get(j->rq.ref);
    if (c && j->rq.answer >= 0)
        count_time(c, j->rq.op, j->rq.answer, (j->cmd.flag & REM_FLAG_ONEWAY) != 0, j->rq.since_ms, true);
    if (c && j->answer.len) {
        buf_add_str(net_conn_out(c), buf_str(&j->answer));
        net_conn_written(c);
    }
    buf_free(&j->answer);
    free(j);
}

static void run_job(struct work *w)
{
    struct rem_job *j = LIST_ENTRY(w, struct rem_job, work);
    struct arena arena = {0};
    j->rq.arena = &arena;
    run_handler(&j->rq);
    arena_free(&arena);
    leave_workers(j->rq.server, j->len);
    const struct rem_server_conf *conf = &j->rq.server->conf;
    if (conf->hold == NULL || !conf->hold(&j->rq, &j->held))
        rem_let_go(&j->held);
}

void rem_let_go(struct rem_held *h)
{
    struct rem_job *j = LIST_ENTRY(h, struct rem_job, held);
    j->task.fn = answer_from_worker;
    net_loop_post(j->rq.ref.loop, &j->task);
}

void rem_refuse_held(struct rem_held *h, int32_t code, const char *remark)
{
    struct rem_job *j = LIST_ENTRY(h, struct rem_job, held);
    buf_clear(&j->answer);
    j->rq.answered = false;
    rem_reply(&j->rq, code, "%s", remark);
    rem_let_go(h);
}

bool rem_server_work(struct rem_server *s)
{
    for (int lane = 0; lane < REM_LANES; lane++)
        if (s->pools[lane] && workers_step(s->pools[lane]))
            return true;
    return false;
}

/* Converts a view of the decoded frame to a view of its copy. */
static struct str view_in_copy(struct str s, const uint8_t *from, const uint8_t *to)
{
    return str_is_null(s) ? s : str_make((const char *)to + (s.ptr - (const char *)from), s.len);
}

void rem_to_worker(struct rem_request *rq)
{
    rem_to_lane(rq, rq->op->lane);
}

void rem_to_lane(struct rem_request *rq, enum rem_lane lane)
{
    assert(rq->conn); /* the request must not be in a worker already */
    struct rem_server *s = rq->server;
    const uint8_t *frame = rq->frame;
    rq->answered = false; /* the worker will answer: a token that the handler took on the loop is dropped */
    size_t len = rq->frame_len;
    bool room = atomic_fetch_add(&s->at_workers, (int64_t)len) < s->frames.most;
    struct rem_job *j = room ? malloc(sizeof *j + len) : NULL;
    if (j == NULL) {
        leave_workers(s, len);
        rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, no memory for more requests that wait for a thread");
        return;
    }
    memcpy(j->frame, frame, len);
    j->len = len;
    j->work.run = run_job;
    j->answer = (struct buf){0};
    j->cmd = *rq->cmd;
    j->cmd.remark = view_in_copy(j->cmd.remark, frame, j->frame);
    j->cmd.relay = view_in_copy(j->cmd.relay, frame, j->frame);
    j->cmd.body = view_in_copy(j->cmd.body, frame, j->frame);
    for (uint32_t i = 0; i < j->cmd.n_ext; i++) {
        j->cmd.ext[i].key = view_in_copy(j->cmd.ext[i].key, frame, j->frame);
        j->cmd.ext[i].value = view_in_copy(j->cmd.ext[i].value, frame, j->frame);
    }
    j->peer = *rq->peer;
    j->rq = *rq;
    j->rq.conn = NULL;
    j->rq.peer = &j->peer;
    j->rq.cmd = &j->cmd;
    j->rq.out = &j->answer;
    j->rq.frame = j->frame;
    struct workers *pool = s->pools[s->pools[lane] ? lane : REM_LANE_WORKER];
    if (!(lane == REM_LANE_URGENT ? workers_add_first(pool, &j->work) : workers_add(pool, &j->work))) {
        leave_workers(s, len);
        free(j);
        rem_reply(rq, RESP_SYSTEM_BUSY, "[OVERLOAD]system busy, start flow control for a while");
        return;
    }
    answer_once(rq);
}

void rem_server_identify_by(struct rem_server *s, internal_identify_fn *fn)
{
    s->identify = fn;
}

/* Answers GET_NONCE, which every port serves to anyone. */
static void give_nonce(struct rem_request *rq)
{
    static const struct rem_op row = {REM_CODE(GET_NONCE)};
    const struct rem_nonce *n = rem_nonce_given(rq->conn, true);
    struct rem_frame f;
    rq->op = &row;
    rem_reply_begin(rq, &f, n ? RESP_SUCCESS : RESP_SYSTEM_BUSY);
    rem_frame_str(&f, "nonce", n ? str_from(n->text) : STR_NULL);
    const struct str expected = rem_ext(rq->cmd, INTERNAL_EXPECTED_FIELD);
    if (expected.len && rq->server->identify)
        rem_frame_i64(&f, INTERNAL_IDENTITY_FIELD, rq->server->identify(rq, expected));
    rem_reply_end(rq, &f, STR_NULL, STR_NULL);
}

/* Uses up the request's sequence number. This happens on the loop, as workers handle requests in any order. */
static void take_nonce(struct rem_request *rq)
{
    struct rem_nonce *n = rem_nonce_given(rq->conn, false);
    if (__builtin_expect(n != NULL, 0) && rem_nonce_is_next(n, rq->cmd))
        memcpy(rq->nonce, n->text, sizeof rq->nonce);
    if (__builtin_expect(!str_is_null(rq->cmd->relay), 0))
        rem_relay_check_nonce(rq->cmd, n ? n->text : NULL);
}

static void serve_request(void *arg, struct net_conn *c, struct rem_command *cmd, const uint8_t *frame, size_t len)
{
    struct rem_server *s = arg;
    unsigned loop = net_loop_id(net_conn_loop(c));
    const struct served_op *served = op_slot(s, cmd->code);
    struct rem_request rq = {
        .server = s,
        .op = served->op,
        .info = served->info,
        .cmd = cmd,
        .conn = c,
        .ref = net_conn_ref(c),
        .peer = net_conn_peer(c),
        .arena = &s->arenas[loop],
        .out = net_conn_out(c),
        .answer = -1,
        .since_ms = net_loop_now_ms(net_conn_loop(c)),
        .frame = frame,
        .frame_len = len,
    };
    quota_count_request(c);
    net_work_begins(rq.op ? rq.op->name : "unknown request", 0);
    take_nonce(&rq);
    if (cmd->code == REQ_GET_NONCE)
        give_nonce(&rq);
    else if (rq.op == NULL)
        rem_reply(&rq, RESP_REQUEST_CODE_NOT_SUPPORTED, " request type %d not supported", cmd->code);
    else if (s->conf.busy && s->conf.busy(&rq))
        ; /* conf.busy has answered the request */
    else if (rq.op->lane != REM_LANE_LOOP)
        rem_to_worker(&rq);
    else
        run_handler(&rq);
    if (rq.answer >= 0)
        count_time(c, rq.op, rq.answer, (cmd->flag & REM_FLAG_ONEWAY) != 0, rq.since_ms, false);
    arena_reset(rq.arena);
    net_work_begins("requests", 0);
}

static void close_sent(void *conn)
{
    net_conn_close(conn, "it speaks another protocol");
}

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    struct rem_server *s = net_conn_user(c);
    const char *why;
    char peer[64];
    ptrdiff_t used = rem_take_frames(c, data, len, want, serve_request, s, &why);
    if (used < 0) {
        net_address_format(net_conn_peer(c), peer);
        LOG_LIMITED(LOG_WARN, s->conf.what, "closing the connection from %s: %s", peer, why);
        if (stranger_answer(data, len, net_conn_out(c))) {
            net_conn_written(c);
            net_conn_when_sent(c, close_sent, c);
            return (ptrdiff_t)len;
        }
    }
    return used;
}

static void on_opened(struct net_conn *c)
{
    struct rem_server *s = net_conn_user(c);
    if (s->conf.opened)
        s->conf.opened(s->conf.role, c);
}

static void on_closed(struct net_conn *c, const char *why)
{
    struct rem_server *s = net_conn_user(c);
    if (s->conf.closed)
        s->conf.closed(s->conf.role, c);
    rem_calls_closed(c, why);
}

/* ---- creating and freeing ---- */

struct rem_server *rem_server_new(const struct rem_server_conf *conf, const struct rem_op *ops, size_t count,
                                  struct err *err)
{
    if (conf->admit == NULL) {
        err_fill(err, EINVAL, "the port of the %s has no admission function", conf->what);
        return NULL;
    }
    struct rem_server *s = calloc(1, sizeof *s);
    if (s == NULL) {
        err_set(err, ENOMEM, "out of memory for a remoting port");
        return NULL;
    }
    s->conf = *conf;
    s->frames.most = net_frame_limit_of_host();
    s->protocol = (struct net_protocol){
        .opened = on_opened,
        .data = on_data,
        .closed = on_closed,
        .idle_timeout_ms = conf->idle_timeout_ms,
        .frames = &s->frames,
        .quotas = conf->quotas,
    };
    if (start_pool(s, REM_LANE_WORKER, err) == 0 && rem_server_add(s, ops, count, err) == 0)
        return s;
    rem_server_free(s);
    return NULL;
}

const struct net_protocol *rem_server_protocol(const struct rem_server *s)
{
    return &s->protocol;
}

void rem_server_free(struct rem_server *s)
{
    if (s == NULL)
        return;
    for (int lane = REM_LANES; lane-- > 0;)
        workers_free(s->pools[lane]);
    for (unsigned i = 0; i < NET_MAX_LOOPS; i++)
        arena_free(&s->arenas[i]);
    free(s);
}
