/* A machine that is lost without a word, as its peers see it: nothing that they send to this socket arrives or is
 * confirmed. Closing the socket would tell them. */
#ifndef CROCKET_TESTS_UNIT_SILENT_H
#define CROCKET_TESTS_UNIT_SILENT_H

#include <netinet/in.h>
#include <sys/socket.h>

static inline void fall_silent(int fd)
{
    /* Packets start with a lower TTL, so all are dropped. A filter on a TCP socket needs root on new kernels. */
    const int ttl = 255;
    assert_int_equal(setsockopt(fd, IPPROTO_IP, IP_MINTTL, &ttl, sizeof ttl), 0);
}

#endif
