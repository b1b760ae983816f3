/*
 * A server that gives canned answers, for tests of clients: each request is noted as a line of text and answered by the
 * first row that fits. One thread serves all connections; between canned_start and canned_stop only it writes `asked`.
 */
#ifndef CROCKET_TESTS_UNIT_CANNED_SERVER_H
#define CROCKET_TESTS_UNIT_CANNED_SERVER_H

#include "os/thread.h"
#include "wire/remoting/command.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { CANNED_CONNS = 16, CANNED_ROWS = 64 };

struct canned_answer {
    int32_t code;       /* of the request */
    const char *having; /* a part of its line below, or NULL */
    int32_t response;
    const char *fields; /* "msgId=1 queueId=2", or NULL; HERE as below */
    const char *body;   /* HERE stands for the server's address, ' for "; NULL: none */
    const char *remark;
    struct str raw; /* a body as it is */
    bool silent;    /* no answer at all */
    int times;      /* it is given so often, then a later row; 0: always */
    int delay_ms;   /* before it, for all who ask */
};

struct canned_server {
    const struct canned_answer *answers;
    size_t count;
    int given[CANNED_ROWS];
    char address[64];
    struct buf asked; /* a line each: "17 topic=T perm=6 {the body}" */
    struct thread thread;
    int listener, stop[2];
    struct {
        int fd;
        struct buf in;
    } conns[CANNED_CONNS];
};

static inline void canned_note(struct canned_server *s, const struct rem_command *c)
{
    buf_printf(&s->asked, "%d", c->code);
    for (uint32_t i = 0; i < c->n_ext; i++)
        buf_printf(&s->asked, " %.*s=%.*s", STR_ARG(c->ext[i].key), STR_ARG(c->ext[i].value));
    if (c->body.len)
        buf_printf(&s->asked, " {%.*s}", STR_ARG(c->body));
    buf_add_lit(&s->asked, "\n");
}

static inline void canned_add_body(struct canned_server *s, struct buf *out, const char *body)
{
    for (; body && *body; body++) {
        if (strncmp(body, "HERE", 4) == 0) {
            buf_add_str(out, str_from(s->address));
            body += 3;
        } else {
            buf_add_byte(out, *body == '\'' ? '"' : (uint8_t)*body);
        }
    }
}

static inline void canned_answer(struct canned_server *s, int fd, const struct rem_command *c)
{
    static const struct canned_answer none = {.response = RESP_SYSTEM_ERROR, .remark = "no canned answer"};
    const struct canned_answer *a = &none;
    struct buf out = {0};
    struct rem_frame f;
    size_t line = s->asked.len;
    canned_note(s, c);
    buf_add_byte(&s->asked, 0);
    for (size_t i = s->count; i-- > 0;)
        if (s->answers[i].code == c->code && (s->answers[i].times == 0 || s->given[i] < s->answers[i].times) &&
            (s->answers[i].having == NULL || strstr((const char *)s->asked.data + line, s->answers[i].having)))
            a = &s->answers[i];
    s->asked.len--;
    if (a->times)
        __atomic_fetch_add(&s->given[a - s->answers], 1, __ATOMIC_RELAXED);
    if (a->silent)
        return;
    usleep((useconds_t)a->delay_ms * 1000);
    rem_frame_begin(&f, &out, a->response);
    struct str rest = str_from(a->fields), pair, name;
    while (str_split(&rest, ' ', &pair)) {
        char key[64];
        str_split(&pair, '=', &name);
        snprintf(key, sizeof key, "%.*s", STR_ARG(name));
        rem_frame_str(&f, key, str_eqz(pair, "HERE") ? str_from(s->address) : pair);
    }
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, c->opaque, str_from(a->remark));
    canned_add_body(s, &out, a->body);
    buf_add_str(&out, a->raw);
    rem_frame_finish(&f, 0);
    if (send(fd, out.data, out.len, MSG_NOSIGNAL) < 0)
        perror("canned server");
    buf_free(&out);
}

/* False when the connection ended. */
static inline bool canned_read(struct canned_server *s, int fd, struct buf *in)
{
    struct rem_command c;
    const char *why;
    size_t total;
    buf_reserve(in, 65536);
    ssize_t n = recv(fd, in->data + in->len, 65536, 0);
    if (n <= 0)
        return false;
    in->len += (size_t)n;
    while (rem_frame_peek(in->data, in->len, &total) == REM_FRAME_OK && total <= in->len) {
        if (rem_decode(in->data, total, &c, &why))
            canned_answer(s, fd, &c);
        memmove(in->data, in->data + total, in->len - total);
        in->len -= total;
    }
    return true;
}

static inline void canned_main(void *arg)
{
    struct canned_server *s = arg;
    for (;;) {
        struct pollfd polled[CANNED_CONNS + 2] = {{s->stop[0], POLLIN, 0}, {s->listener, POLLIN, 0}};
        for (size_t i = 0; i < CANNED_CONNS; i++)
            polled[i + 2] = (struct pollfd){s->conns[i].fd, POLLIN, 0};
        poll(polled, CANNED_CONNS + 2, -1);
        if (polled[0].revents)
            return;
        for (size_t i = 0; i < CANNED_CONNS; i++) {
            if (polled[i + 2].revents && !canned_read(s, s->conns[i].fd, &s->conns[i].in)) {
                close(s->conns[i].fd);
                s->conns[i].fd = -1;
                buf_clear(&s->conns[i].in);
            } else if (s->conns[i].fd < 0 && polled[1].revents) {
                s->conns[i].fd = accept(s->listener, NULL, NULL);
                polled[1].revents = 0;
            }
        }
    }
}

/* Connections are accepted, as the kernel does it, and wait for canned_serve. */
static inline void canned_listen(struct canned_server *s, const struct canned_answer *answers, size_t count)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    memset(s, 0, sizeof *s);
    s->answers = answers;
    s->count = count;
    for (size_t i = 0; i < CANNED_CONNS; i++)
        s->conns[i].fd = -1;
    s->listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(s->listener, (struct sockaddr *)&at, sizeof at) || listen(s->listener, 16) ||
        getsockname(s->listener, (struct sockaddr *)&at, &len) || pipe(s->stop))
        perror("canned server");
    snprintf(s->address, sizeof s->address, "127.0.0.1:%d", ntohs(at.sin_port));
}

static inline void canned_serve(struct canned_server *s)
{
    thread_start(&s->thread, "canned", canned_main, s);
}

static inline void canned_start(struct canned_server *s, const struct canned_answer *answers, size_t count)
{
    canned_listen(s, answers, count);
    canned_serve(s);
}

/* Afterwards `asked` is complete. */
static inline const char *canned_stop(struct canned_server *s)
{
    if (write(s->stop[1], "", 1) != 1)
        perror("canned server");
    thread_join(&s->thread);
    for (size_t i = 0; i < CANNED_CONNS; i++) {
        if (s->conns[i].fd >= 0)
            close(s->conns[i].fd);
        buf_free(&s->conns[i].in);
    }
    close(s->listener);
    close(s->stop[0]);
    close(s->stop[1]);
    buf_add_byte(&s->asked, 0);
    return (const char *)s->asked.data;
}

#endif
