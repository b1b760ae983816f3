/*
 * Which descriptors may have become ready. The kernel is asked only about those: most are looked at again and again while
 * nothing happens to them. It has no part in waking event loops, which is what happens most.
 */
#ifndef CROCKET_TESTS_GROUP_READY_H
#define CROCKET_TESTS_GROUP_READY_H

#include <poll.h>
#include <stdbool.h>
#include <stddef.h>

/* ---- sockets, and what watches them ---- */

void ready_pair(int a, int b);           /* what is sent to one arrives at the other */
void ready_watch(int epoll_fd, int fd);  /* the first is ready when the second is */
void ready_changed(int fd);              /* something has arrived there, or there is room again */
void ready_sent(int fd);                 /* the same for its other end */
void ready_closed(int fd);               /* also for its other end; the number may be used again */
int ready_ask(struct pollfd *p);         /* poll for this one, without waiting */
bool ready_maybe(int fd, short events);  /* events as for poll */
void ready_is_not(int fd, short events); /* the kernel has said so */

/* The bytes in a pair are counted, so until it is shut down the kernel need not be asked whether there is something to read. */
void ready_count_sent(int fd, size_t n);
void ready_count_received(int fd, size_t n);
void ready_shut_down(int fd);
bool ready_is_empty(int fd); /* recv would wait; false: it would not, or only the kernel knows */

/* ---- descriptors of eventfd, each watched by one event loop ---- */

void ready_event_made(int fd);
bool ready_is_event(int fd);
void ready_event_set(int fd, bool set);
void ready_event_watch(int epoll_fd, int fd, void *data);
bool ready_event_of(int epoll_fd, void **data); /* whether that one is set; data may be NULL */

#endif
