#include "ready.h"

#include "fibre.h"
#include <stdio.h>
#include <stdlib.h>

enum { FILES = 4096 };

static struct file {
    short quiet;      /* events that it is not ready for, since the kernel was asked */
    int other, epoll; /* 0: none */
    size_t unread;    /* of one end of a pair */
    bool is_shut_down;
    bool is_event, is_set;
    int event; /* of an event loop: what wakes it */
    void *data;
} files[FILES];

/* Those beyond the table are always asked about. */
static struct file *file(int fd)
{
    return fd > 0 && fd < FILES ? &files[fd] : NULL;
}

void ready_pair(int a, int b)
{
    if (file(a) && file(b)) {
        files[a].other = b;
        files[b].other = a;
    }
}

void ready_watch(int epoll_fd, int fd)
{
    if (file(fd))
        files[fd].epoll = epoll_fd;
    ready_changed(epoll_fd);
}

void ready_changed(int fd)
{
    struct file *f = file(fd);
    fibre_touched();
    if (f == NULL)
        return;
    f->quiet = 0;
    if (file(f->epoll))
        files[f->epoll].quiet = 0;
}

void ready_sent(int fd)
{
    if (file(fd) && files[fd].other)
        ready_changed(files[fd].other);
}

void ready_closed(int fd)
{
    struct file *f = file(fd);
    ready_changed(fd);
    if (f == NULL)
        return;
    ready_sent(fd);
    if (file(f->other))
        files[f->other].other = 0;
    *f = (struct file){0};
}

bool ready_maybe(int fd, short events)
{
    const struct file *f = file(fd);
    return f == NULL || (events & ~f->quiet);
}

void ready_is_not(int fd, short events)
{
    struct file *f = file(fd);
    if (f)
        f->quiet |= events;
}

void ready_count_sent(int fd, size_t n)
{
    if (file(fd) && files[fd].other)
        files[files[fd].other].unread += n;
}

void ready_count_received(int fd, size_t n)
{
    if (file(fd) && files[fd].other)
        files[fd].unread -= n;
}

void ready_shut_down(int fd)
{
    if (file(fd))
        files[fd].is_shut_down = true;
    ready_changed(fd);
    ready_sent(fd);
}

static bool is_open_pair(int fd)
{
    const struct file *f = file(fd);
    return f && f->other && !f->is_shut_down && !files[f->other].is_shut_down;
}

bool ready_is_empty(int fd)
{
    return is_open_pair(fd) && files[fd].unread == 0;
}

int __real_poll(struct pollfd *list, nfds_t n, int timeout);

static int poll_now(struct pollfd *p)
{
    if (p->events != POLLIN || !is_open_pair(p->fd))
        return __real_poll(p, 1, 0);
    p->revents = files[p->fd].unread ? POLLIN : 0;
    return p->revents != 0;
}

int ready_ask(struct pollfd *p)
{
    p->revents = ready_event_of(p->fd, NULL) ? POLLIN : 0;
    if (p->revents)
        return 1;
    int n = ready_maybe(p->fd, p->events) ? poll_now(p) : 0;
    if (n == 0)
        ready_is_not(p->fd, p->events);
    return n;
}

/* ---- eventfd ---- */

void ready_event_made(int fd)
{
    if (file(fd) == NULL) {
        fprintf(stderr, "too many files\n");
        abort();
    }
    files[fd].is_event = true;
}

bool ready_is_event(int fd)
{
    return file(fd) && files[fd].is_event;
}

void ready_event_set(int fd, bool set)
{
    files[fd].is_set = set;
    if (set)
        fibre_touched();
}

void ready_event_watch(int epoll_fd, int fd, void *data)
{
    files[epoll_fd].event = fd;
    files[fd].data = data;
}

bool ready_event_of(int epoll_fd, void **data)
{
    const struct file *f = file(epoll_fd);
    if (f == NULL || f->event == 0 || !files[f->event].is_set)
        return false;
    if (data)
        *data = files[f->event].data;
    return true;
}
