/*
 * Sends requests: to a connected peer (a broker asks a client), or over a channel, a lasting connection to an address
 * (a broker registers with a name server). Answers and timeouts are callbacks on the same loop.
 *
 * Ownership: rem_channel belongs to its creator; calls belong to the connection. The response command in the callback
 * is valid during the callback only. Call the functions on the loop of the connection or channel.
 */
#ifndef CROCKET_WIRE_REMOTING_CALL_H
#define CROCKET_WIRE_REMOTING_CALL_H

#include "base/buf.h"
#include "net/conn.h"
#include "wire/remoting/progress.h"
#include "wire/remoting/relay.h"

struct map;
struct rem_nonce;
struct rem_signer;

/* Outcome of a request: answered, or the reason why there is no answer. Only REM_NOT_SENT rules out that the peer gets
 * it: a request that times out while its channel connects is still sent afterwards. */
enum rem_lost { REM_ANSWERED, REM_TIMED_OUT, REM_CLOSED, REM_NO_MEMORY, REM_NOT_SENT };

/* Receives the answer to a request. response is NULL if there is none; `lost` and `why` have the reason then. */
typedef void (*rem_done_fn)(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why);

/* A request that is being written: rem_call_begin, the header fields, rem_call_send. rem_call_begin chooses the
 * opaque. */
struct rem_call {
    struct rem_frame frame;
    struct net_conn *conn;
    int32_t code, opaque;
    bool oneway;
    /* Signer of the request; NULL: unsigned. Calls over a channel begin with rem_own_signer(). */
    const struct rem_signer *signer;
    int32_t flags;          /* flags of the frame, in addition to REM_FLAG_ONEWAY */
    int32_t version;        /* library version of the client that the request comes from */
    struct rem_stall stall; /* only for a send */
    struct net_ref client;  /* whose send is forwarded; it gets reports of progress if `flags` has SEND_PROGRESS */
    struct str remark;
    char relay[REM_RELAY_ADDRESS]; /* address of the client for which the request is sent; "": none */
};
/* Begins a request. Returns false if the connection is closed. */
bool rem_call_begin(struct rem_call *c, struct net_ref to, int32_t code, bool oneway);
/* Sends the request. done is called once, except for one-way requests. body may be null. */
void rem_call_send(struct rem_call *c, struct str body, int64_t timeout_ms, rem_done_fn done, void *arg);

/* Receives the requests among the frames of a connection. frame has len bytes. */
typedef void (*rem_request_fn)(void *arg, struct net_conn *c, struct rem_command *request, const uint8_t *frame,
                               size_t len);

/* A connection to "host:port" that is opened when needed, and again after it broke. Each time the name is looked up,
 * without blocking: requests are queued until the address is known. */
struct rem_channel;
/* Creates a channel. protocol: rem_channel_protocol, rem_message_protocol, or a changed copy that exists as long as the
 * loop. Returns NULL if the text is not an address, or when out of memory. */
struct rem_channel *rem_channel_new(struct net_loop *loop, struct str address, const struct net_protocol *protocol);
void rem_channel_free(struct rem_channel *ch); /* calls without an answer end with "closed" */
/* Returns the loop's channel to this address, which is created when missing. `all`: the loop's channels; zeroed at
 * first. Returns NULL as rem_channel_new does. */
struct rem_channel *rem_channel_to(struct map *all, struct net_loop *loop, struct str address,
                                   const struct net_protocol *protocol);
void rem_channels_free(struct map *all);
extern const struct net_protocol rem_channel_protocol;
/* Protocol of channels for messages: a healthy broker may read nothing for some seconds, because it pauses or a quota
 * is used up. */
extern const struct net_protocol rem_message_protocol;
/* Returns whether the current or last connection was established. */
bool rem_channel_was_open(const struct rem_channel *ch);
/* Returns what is known about the link. Its busy_ms outlasts the connection. ch may be NULL. */
struct rem_link rem_channel_link(const struct rem_channel *ch);
/* Returns whether the host name is still being looked up. */
bool rem_channel_seeks(const struct rem_channel *ch);
/* Returns whether the connection has just broken: what is sent before the end of the loop's round does not arrive. */
bool rem_channel_is_closing(const struct rem_channel *ch);
/* Closes the connection, if there is one: its calls end, and the next call connects again. A look-up of the name
 * continues. */
void rem_channel_reset(struct rem_channel *ch, const char *why);
/* Leaves the connection to the calls that wait there if the peer has answered GO_AWAY: it ends soon, and the next call
 * opens another one, which a load balancer may lead elsewhere. Returns whether it did. rem_channel_begin does so, too. */
bool rem_channel_move(struct rem_channel *ch);
/* Sets a function that is called when the channel's connection broke or could not be opened, after the calls on it have
 * ended. */
void rem_channel_on_closed(struct rem_channel *ch, void (*fn)(void *arg), void *arg);
/* Sets a function for requests that the peer sends over the channel. Without it they are ignored. */
void rem_channel_on_request(struct rem_channel *ch, rem_request_fn fn, void *arg);
/* Begins a request over the channel; finish it with rem_call_send. It is queued while the channel connects. */
bool rem_channel_begin(struct rem_channel *ch, struct rem_call *c, int32_t code, bool oneway);

/* ---- for protocols that carry calls: server.c and channels ---- */

/* Reads the whole frames in data, for net_protocol.data: answers finish their calls, requests go to `request` (NULL:
 * they are ignored). Returns -1 if a frame is malformed, with the reason in *why. */
ptrdiff_t rem_take_frames(struct net_conn *c, uint8_t *data, size_t len, size_t *want, rem_request_fn request,
                          void *arg, const char **why);
void rem_calls_closed(struct net_conn *c, const char *why);
/* Returns the nonce that a server has given to this connection (nonce.h); NULL: none. make: creates it if necessary. */
struct rem_nonce *rem_nonce_given(struct net_conn *c, bool make);

/* Clients that speak another protocol, mostly because ports were mixed up. Thread-safe. */

/* Names the protocol of a connection whose first bytes are not a frame, for the log. */
const char *stranger_name(const uint8_t *data, size_t len);
/* Writes an error in the client's own protocol, so that its user sees the reason. Returns false if the protocol is
 * unknown. */
bool stranger_answer(const uint8_t *data, size_t len, struct buf *out);

#endif
