/* A connection whose peer sends the input of a fuzz target, for what stands behind a port. */
#ifndef CROCKET_TESTS_FUZZ_FEED_H
#define CROCKET_TESTS_FUZZ_FEED_H

#include "net/loop_internal.h"
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static inline void feed_rounds(struct net_loop *l, int peer)
{
    char answer[4096];
    for (int i = 0; i < 4; i++) {
        net_loop_round(l, false);
        while (recv(peer, answer, sizeof answer, MSG_DONTWAIT) > 0)
            ;
    }
}

/* Sends it in pieces, reads what is answered, and closes the connection, which has to be gone then. */
static inline void feed(struct net_loop *l, const struct net_protocol *p, void *user, struct str input, size_t piece)
{
    struct net_address from;
    int pair[2];
    if (l == NULL || net_address_parse(&from, STR_LIT("192.0.2.1:1"), NULL) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair))
        abort();
    atomic_fetch_add(&l->conn_count, 1);
    net_conn_adopt(l, pair[1], &from, NULL, p, user);
    for (; input.len; input = str_skip(input, piece)) {
        if (send(pair[0], input.ptr, input.len < piece ? input.len : piece, MSG_NOSIGNAL) < 0)
            break; /* closed */
        feed_rounds(l, pair[0]);
    }
    close(pair[0]);
    feed_rounds(l, -1);
    if (atomic_load(&l->conn_count) != 0)
        abort();
}

#endif
