/*
 * Internals of forwarding: forward.c decides which requests are forwarded, forward_line.c sends them.
 */
#ifndef CROCKET_SERVE_REMOTING_FORWARD_INT_H
#define CROCKET_SERVE_REMOTING_FORWARD_INT_H

#include "base/list.h"
#include "client/brokers.h"
#include "serve/remoting/peers/forward.h"
#include "wire/remoting/call.h"

#include <pthread.h>
#include <stdatomic.h>

enum {
    /* How long a request waits until the broker that gets it is ready; Java's clients wait 3 s. */
    FORWARD_PATIENCE_MS = 2500,
    /* How long a change may take: the master answers when its replicas have copied it. Tools wait 5 s. */
    CHANGE_MS = 4500,
    HALVES = 1024,
};

/* Flag in the header of forwarded requests. They are not forwarded again, as two brokers may for a moment each consider
 * the other one the master. The header fields do not change and keep the client's signature. The remark has further
 * data:   ADDRESS[ QUEUE][\nTYPE\nEXPRESSION] with the client's address in the format of a message id, the queue on the
 * receiving broker for a send, and the subscription of a pull, which the client has sent only to this broker. */
enum { PASSED_ON = 1 << 8 };

/* Requests that are forwarded to one other broker, in order. While that broker is not ready, they wait here, and its
 * state is requested periodically. */
struct forward_line {
    struct forward_line *next; /* next entry in the event loop's list */
    struct forward *forward;
    struct net_loop *loop;
    char *broker; /* broker name; NULL: the master of this broker's group */
    struct rem_channel *channel;
    const struct place *to;    /* current address of the broker that gets the requests */
    struct list waiting, sent; /* requests that wait, and requests without an answer, both in order of arrival */
    struct net_timer again;    /* runs while requests wait, to ask the broker for its state again */
    bool ready, asking;
    int64_t asked_ms;
    uint64_t next_number;
    size_t count, bytes;
};

/* A half message that was forwarded to another broker. Its producer will end the transaction on this broker, as it
 * knows no other. */
struct sent_half {
    char id[40]; /* UNIQ_KEY of the message */
    char *broker;
};

struct forward {
    pthread_mutex_t lock;
    atomic_bool any_half;
    /* Hash table of forwarded half messages by id. If an entry is overwritten, the broker that has the message must ask
     * the producer for the result. */
    struct sent_half halves[HALVES];
    _Atomic(const struct place *) to; /* the master; NULL if there is none */
    _Atomic enum forward_what what;
    /* The master has not answered in time, so requests with REM_FORWARDED_IF_ANSWERED are served here. */
    atomic_bool silent;
    struct whereabouts *whereabouts;
    struct brokers *brokers;
    /* For each event loop: list of the brokers to which it forwards requests. */
    struct forward_line *lines[NET_MAX_LOOPS];
};

/* Copy of a forwarded request, which exists until the request is answered. */
struct passing {
    struct list node;
    struct net_task begin;
    struct net_timer late; /* runs while a forwarded message has no answer */
    struct forward *forward;
    struct forward_line *home;
    char *broker; /* broker to which the request is sent; NULL: the master */
    bool half;
    bool needs_signature; /* the request came from another server, and is signed anew */
    int hops;
    struct net_loop *loop;
    struct rem_token token;
    struct net_address client;
    int32_t version; /* RocketMQ version of the client, as in its request */
    /* Handles the request on this broker if the one that got it does not accept it; may be NULL. */
    forward_here_fn *here;
    struct broker_face *face;
    struct send_op *op; /* result of a message that this broker itself sends; NULL if the request came from a client */
    struct broker_loop *bl;
    int32_t asked_queue;
    uint64_t number;
    int64_t until_ms, patience_ms;
    /* Response code, sent with `text` if the name servers do not know the broker that should get the request. */
    int32_t refusal;
    char *text;
    struct rem_copy request;
    struct buf remark;
};

/* ---- sending forwarded requests ---- */

struct passing *forward_copy_new(struct forward *f); /* returns an empty copy, or NULL when out of memory */
void forward_copy_free(struct passing *p);
/* Appends a copied request to those for the same broker, which are sent in order. Frees it when it is answered. Call it
 * on the request's event loop. */
void forward_join(struct passing *p);
/* Checks in the background whether the master answers again. Call it on an event loop. */
void forward_ask_master(struct forward *f, struct net_loop *loop);
void forward_lines_free(struct forward *f);

bool forward_is_send(int32_t code);
/* Returns the table entry for a half message with this id. The caller holds the lock. */
struct sent_half *forward_half(struct forward *f, struct str id);

#endif
