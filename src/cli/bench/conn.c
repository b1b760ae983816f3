/*
 * In an epoll set a connection never blocks: bytes that the socket does not accept stay in `out` until epoll reports
 * that it is writable. A blocking connection gives up after 30 s without an answer.
 */
#include "cli/bench/conn.h"

#include "client/broker_port.h"
#include "os/clock.h"
#include "wire/remoting/command.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/time.h>

enum { READ_STEP = 256 * 1024, ANSWER_SECONDS = 30 };

int bench_conn_open(struct bench_conn *c, const char *address, int epoll, void *user, struct err *err)
{
    memset(c, 0, sizeof *c);
    c->epoll = epoll;
    c->user = user;
    if (broker_port_open(&c->stream, address, address, NET_STREAM_AS_CONFIGURED,
                         clock_mono_ms() + 1000 * ANSWER_SECONDS, err))
        return -1;
    if (epoll < 0) {
        struct timeval limit = {.tv_sec = ANSWER_SECONDS};
        setsockopt(c->stream.fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
        if (fcntl(c->stream.fd, F_SETFL, 0))
            return err_sys(err, errno, "cannot use the connection to %s", address);
        return 0;
    }
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = user};
    if (epoll_ctl(epoll, EPOLL_CTL_ADD, c->stream.fd, &e))
        return err_sys(err, errno, "cannot watch the connection to %s", address);
    return 0;
}

void bench_conn_close(struct bench_conn *c)
{
    net_stream_close(&c->stream);
    buf_free(&c->in);
    buf_free(&c->out);
}

bool bench_conn_receive(struct bench_conn *c, const char **why)
{
    *why = "out of memory";
    if (!buf_reserve(&c->in, READ_STEP))
        return false;
    ssize_t n = net_stream_receive(&c->stream, c->in.data + c->in.len, c->in.cap - c->in.len);
    if (n > 0) {
        c->in.len += (size_t)n;
        return true;
    }
    if (n < 0 && (errno == EINTR || (errno == EAGAIN && c->epoll >= 0)))
        return true;
    *why = n == 0            ? "the server closed the connection"
           : errno == EAGAIN ? "no answer in 30 s"
                             : net_stream_error(&c->stream, errno);
    return false;
}

bool bench_conn_frames(struct bench_conn *c, void (*fn)(void *arg, uint8_t *frame, size_t len), void *arg,
                       const char **why)
{
    size_t at = 0, total;
    for (;;) {
        enum rem_frame_status s = rem_frame_peek(c->in.data + at, c->in.len - at, &total);
        if (s == REM_FRAME_BAD) {
            *why = "the server does not speak RocketMQ's protocol";
            return false;
        }
        if (s == REM_FRAME_INCOMPLETE || c->in.len - at < total)
            break;
        fn(arg, c->in.data + at, total);
        at += total;
    }
    if (at && at < c->in.len)
        memmove(c->in.data, c->in.data + at, c->in.len - at);
    c->in.len -= at;
    return true;
}

static bool want_write(struct bench_conn *c, bool wanted, const char **why)
{
    struct epoll_event e = {.events = EPOLLIN | (wanted ? (uint32_t)EPOLLOUT : 0), .data.ptr = c->user};
    if (c->wants_write == wanted)
        return true;
    c->wants_write = wanted;
    *why = "epoll_ctl failed";
    return epoll_ctl(c->epoll, EPOLL_CTL_MOD, c->stream.fd, &e) == 0;
}

bool bench_conn_flush(struct bench_conn *c, const char **why)
{
    while (c->out_sent < c->out.len || net_stream_waits(&c->stream)) {
        ssize_t n = net_stream_send(&c->stream, c->out.data + c->out_sent, c->out.len - c->out_sent);
        if (n >= 0) {
            c->out_sent += (size_t)n;
        } else if (errno == EAGAIN && c->epoll >= 0) {
            return want_write(c, true, why);
        } else if (errno != EINTR) {
            *why = net_stream_error(&c->stream, errno);
            return false;
        }
    }
    c->out_sent = 0;
    buf_clear(&c->out);
    return c->epoll < 0 || want_write(c, false, why);
}
