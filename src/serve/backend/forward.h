/*
 * Sends requests to other brokers over Remoting, whatever protocol the client speaks.
 *
 * Ownership: forward_start takes the struct over, and frees it after done(). Threads: done() runs on the request's loop.
 */
#ifndef CROCKET_SERVE_BACKEND_FORWARD_H
#define CROCKET_SERVE_BACKEND_FORWARD_H

#include "base/list.h"
#include "broker/access/caller.h"
#include "net/output_budget.h"
#include "wire/remoting/call.h"

struct backend;
struct forwarded;

enum {
    FORWARD_WAIT_MS = 2500,  /* how long a request waits until the other broker is ready; Java's clients wait 3 s */
    FORWARD_SEND_MS = 60000, /* timeout of a send: after an error the producer would send the message again */
    FORWARD_SAME_QUEUE = -2,
};

/* Flag in the header of forwarded requests. They are not forwarded again, as two brokers may for a moment each consider
 * the other one the master. The remark has a note:   ADDRESS[ QUEUE][\nTYPE\nEXPRESSION] */
enum { FORWARDED_FLAG = 1 << 8, OTHER_REGION_FLAG = 1 << 9 /* in addition: it has come from another region */ };

/* Field of a heartbeat that a broker sends for one of its SDKs: the code of its language. */
#define RELAYED_SDK "relayedSdk"

struct forward_note {
    struct msg_host client;      /* written as a message id */
    int32_t queue_id;            /* for a send: queue on the receiving broker, or FORWARD_SAME_QUEUE */
    struct str type, expression; /* for a pull: the subscription, which only the first broker knows; otherwise null */
};
/* Returns false if the request comes directly from the client. Any client could add a note, but except for the address it
 * contains nothing that a client may not choose. */
bool forward_note_read(const struct rem_command *request, struct forward_note *out);

enum forward_end {
    FORWARD_RESPONDED,
    FORWARD_NOT_SENT, /* the other broker is unknown, unreachable or not ready, or memory has run out */
    FORWARD_LOST,     /* the connection broke: the request may have been carried out */
    FORWARD_TIMED_OUT,
    FORWARD_STOPPED, /* this server stops */
};

struct forward_result {
    enum forward_end end;
    const struct rem_command *response; /* NULL unless FORWARD_RESPONDED */
    const struct refusal *refusal;      /* NULL: the response is SUCCESS */
};

struct forwarded {
    void (*done)(struct forwarded *f, const struct forward_result *r);
    /* For a request that several brokers can serve; may be NULL. It is called if the request has certainly not left, and
     * returns the address to try next, or NULL to let it fail. */
    const struct place *(*elsewhere)(struct forwarded *f);
    struct rem_copy request;
    /* An address that gets the request at once, as from a client. NULL: the request is marked as forwarded, and waits in
     * order until `broker` is ready. */
    const struct place *to;
    struct rem_channel *over; /* the caller's own connection to it; NULL: a shared one */
    struct str broker; /* in `arena`; null: the master of this replica group. Follows the queue if it has moved again */
    struct forward_note note;
    struct refusal *if_unknown; /* in `arena`: the result if the name servers do not know `broker`; may be NULL */
    int64_t timeout_ms;
    bool oneway;        /* no response is awaited: done() gets FORWARD_RESPONDED without one */
    bool must_not_wait; /* FORWARD_NOT_SENT at once if the broker is not ready */
    bool leaves_region;
    int32_t send_flags; /* wire/remoting/send_flags.h */
    bool has_signature; /* the fields contain the client's signature */
    struct arena arena; /* freed with the struct */
    /* Set by forward_new: */
    struct backend *backend;
    const struct access_user *user; /* signs the request; NULL: the server's own keys do */
    struct net_address peer;
    int32_t version;
    struct net_fetch fetch;
    /* For forward.c only: */
    struct net_loop *loop;
    struct forward_queue *queue;
    struct list node;
    struct net_task begin;
    struct net_timer late;
    struct rem_channel *channel; /* on which it is in flight, after so many switches of its queue */
    uint64_t number, switches;
    int64_t since_ms;
    int hops;
};

/* Returns a zeroed struct of this size that begins with a struct forwarded; NULL if out of memory. c: NULL for a request of
 * the server itself. */
void *forward_new(struct backend *be, size_t size, const struct caller *c);
/* Addresses the request to the broker that a refusal names. Returns false if out of memory. */
bool forward_to_owner(struct forwarded *f, const struct refusal *why);
void forward_free(struct forwarded *f); /* for one that is not started */
/* Calls done() exactly once, possibly before it returns. Any thread. */
void forward_start(struct forwarded *f, struct net_loop *loop);

bool forward_is_fetch(int32_t code); /* a pull or pop */
/* Convert between refusals and the response codes of Remoting. Unknown codes become REFUSED_SYSTEM_ERROR. */
int32_t code_of_refusal(enum refusal_code code);
enum refusal_code refusal_of_code(int32_t code);

#endif
