/* Shared by sync_client.c and sync_connect.c. */
#ifndef CROCKET_CLIENT_SYNC_CLIENT_INT_H
#define CROCKET_CLIENT_SYNC_CLIENT_INT_H

#include "client/sync_client.h"
#include "net/lookup.h"
#include "net/stream.h"
#include "wire/remoting/nonce.h"
#include "wire/remoting/relay.h"

struct sync_conn {
    struct sync_conn *next;
    char *address;
    struct net_stream net;
    bool is_internal; /* it leads to the internal address of the broker at `address` */
    bool answered;    /* something has been received on this connection */
    struct buf in;
    size_t used; /* length of the frames in `in` that were already returned */
    struct rem_nonce nonce;
    int32_t nonce_opaque;   /* number of the request for the nonce; 0: there was none */
    int64_t nonce_until_ms; /* until then signed requests wait for its answer */
    bool nonce_overdue;     /* REM_NONCE_MS have passed */
};

struct sync_client {
    int64_t timeout_ms;
    bool times_silence; /* the timeout of a response begins again with each part of it */
    int32_t opaque;
    struct buf out; /* request that is being built */
    int32_t code;
    bool as_java;
    struct sync_conn *conns;
    const struct rem_signer *signer;
    char relay[REM_RELAY_ADDRESS];
    atomic_size_t own_start, *start; /* the position in its list at which sync_call_any begins */
};

/* Finds or adds the entry of an address, without connecting. */
struct sync_conn *sync_conn_of(struct sync_client *c, const char *address, struct err *err);
void sync_conn_close(struct sync_conn *k);
int sync_conn_write(struct sync_conn *k, const uint8_t *data, size_t n, int64_t deadline_ms, struct err *err);
int sync_conn_take(struct sync_client *c, struct sync_conn *k, int64_t timeout_ms, struct rem_command *answer,
                   struct err *err);

/* Returns the open connection for an advertised address. */
struct sync_conn *sync_connect(struct sync_client *c, const char *address, int64_t deadline_ms, struct err *err);
/* Connects to `to`, of which there is an alternative. The certificate has to be that of `address`. */
int sync_open_briefly(struct net_stream *s, const char *to, const char *address, enum net_stream_kind kind,
                      int64_t deadline_ms, struct err *err);

#endif
