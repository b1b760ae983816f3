/*
 * What all producers and consumers with the same settings share: an event loop with a connection to each server,
 * routes, and heartbeats. All of it is used on the loop only, so nothing here has a lock.
 *
 * Ownership: from core_new to core_free, which waits for the loop's thread.
 * Threads: functions say "on the loop", or any. Other threads use core_post to run code on the loop, or core_visit to
 * wait for its result.
 */
#ifndef CROCKET_SDK_CORE_CORE_H
#define CROCKET_SDK_CORE_CORE_H

#include "base/err.h"
#include "model/heartbeat.h"
#include "net/conn.h"
#include "sdk/error.h"
#include "wire/remoting/command.h"
#include <semaphore.h>

struct core;
struct core_asked_row;
struct rem_signer;
struct server;
struct tls_client;

/* Settings of a core. Texts are copied. */
struct core_conf {
    const char *namesrv; /* addresses of name servers, such as "a:1;b:2" */
    const char *client_id;
    const char *new_topic_route; /* topic whose route is used for topics that do not exist yet */
    int32_t new_topic_queues;    /* queues that a new topic gets on each broker */
    int64_t route_ms, beat_ms;   /* how often routes and heartbeats are renewed */
    struct rem_signer *signer;   /* owned by the core, also if core_new fails; NULL: requests are not signed */
    struct tls_client *tls;      /* owned by the core, also if core_new fails; NULL: no TLS */
    /* Requests are signed and connections encrypted as others of this process (wire/remoting/signature.h,
     * net/tls/tls.h), not by `signer` and `tls`. */
    bool as_process;
    bool driven;                        /* the application's event loop drives the core: core_fd, core_drive */
    const struct core_asked_row *asked; /* requests that brokers may send; ends with a row without a function */
};

struct core *core_new(const struct core_conf *conf, struct err *err);
void core_free(struct core *c); /* must not be called in a callback */

int core_fd(struct core *c, struct err *err);
void core_drive(struct core *c);
bool core_is_driven(const struct core *c);

/* Limits a timeout given by the application to a year, so that adding it to the present time cannot overflow. */
static inline int64_t core_timeout(int64_t ms)
{
    const int64_t most = INT64_C(366) * 24 * 3600 * 1000;
    return ms < most ? ms : most;
}

/* Writes an object for each server, with its address and latency. On the event loop. */
void core_write_servers(struct core *c, struct jw *w);

struct net_loop *core_loop(const struct core *c);
/* Returns the monotonic time at which the event loop's round began: reading the clock for each message is slow. */
int64_t core_now_us(const struct core *c);
struct str core_client_id(const struct core *c);

/* ---- running code on the event loop, and waiting; any thread ---- */

/* Runs t->fn on the event loop, often before this returns. */
void core_post(struct core *c, struct net_task *t);
/* The same, but the task gets its place in the queue while the caller still holds a lock that tasks may need. */
void core_post_and_unlock(struct core *c, struct net_task *t, pthread_mutex_t *held);
/* Like core_post, and in the same order, but on the loop's own thread, which takes many tasks at once. */
void core_post_one_of_many(struct core *c, struct net_task *t);
/* Runs fn on the event loop and waits until it returns. */
void core_visit(struct core *c, void (*fn)(struct core *c, void *arg), void *arg);
/* Waits until the semaphore is posted. */
void core_wait(struct core *c, sem_t *until);
/* Waits until the semaphore is posted, for `ms` at most; below 0: without a limit. */
void core_wait_for(struct core *c, sem_t *until, int64_t ms);

/* A callback of the application, which must not run on the event loop. core_call_back passes it to the callback
 * thread. */
struct core_callback {
    struct core_callback *next;
    void (*fn)(struct core_callback *cb); /* function to call; it may free the callback */
};
void core_call_back(struct core *c, struct core_callback *cb);
/* For a callback that does the work of those behind it, too. Removes and returns the next one if `suits` says so. */
struct core_callback *core_next_callback(struct core *c, bool (*suits)(struct core_callback *next, void *arg),
                                         void *arg);
/* Returns whether this thread runs a callback, of any core: it must not wait for other callbacks then. */
bool core_in_callback(void);
/* Returns whether the callback thread has work. Threads: any. */
bool core_is_calling_back(struct core *c);

/* ---- members of groups; on the event loop ---- */

/* A producer or consumer as a member of its group. Brokers learn of it by a heartbeat when it joins, and then every
 * beat_ms. */
struct core_member {
    struct list node;
    struct str group;
    const struct consumer_data *consumer; /* subscriptions and settings of a consumer; NULL for a producer */
    bool is_everywhere;                   /* core_join_everywhere was called */
    void (*route_changed)(struct core_member *m, struct str topic); /* may be NULL */
};
void core_join(struct core *c, struct core_member *m);
/* Until core_leave, keeps a member that has joined known to all brokers, not only to those of the topics in use. */
void core_join_everywhere(struct core *c, struct core_member *m);
void core_leave(struct core *c, struct core_member *m);
/* Counts requests for whose responses the end of the core waits briefly: 1 when one is sent, -1 when it has ended. */
void core_count_awaited(struct core *c, int change);
/* Sends a heartbeat to all brokers now, for example before a request for which brokers must know a new member. */
void core_tell(struct core *c);
/* Sends heartbeats if a broker may not know all members yet, or the client id that gets replies. To be called before a
 * message that asks for a reply is sent. */
void core_tell_replies(struct core *c);
struct str core_reply_id(const struct core *c);
/* Returns the first member of the group, or the next one after `after`; NULL at the end. consumer: false for
 * producers. */
struct core_member *core_find_member(struct core *c, struct str group, bool consumer, struct core_member *after);
/* Returns the next producer of any group, or NULL. */
struct core_member *core_next_producer(struct core *c, struct core_member *after);

/* ---- requests from brokers; on the event loop ---- */

struct core_asked {
    struct core *core;
    struct server *server;       /* the broker that has sent the request */
    struct rem_command *request; /* valid during the call */
    struct net_ref from;
    int32_t opaque;
    bool oneway;
};
struct core_asked_row {
    int32_t code;
    void (*fn)(const struct core_asked *a);
};
/* Answers a broker's request, now or later. Does nothing for a one-way request, or when the connection is closed. */
void core_answer(const struct core_asked *a, int32_t code, struct str remark, struct str body);

/* Requests to the name servers of a core. Threads: the event loop. */

/* Receives an answer. answer is NULL if no name server has one, with the reason in why. */
typedef void names_fn(void *arg, const struct rem_command *answer, const crocket_error *why);
/* Sends a request. topic: whose route it asks for, or with REQ_GET_KV_CONFIG whose pinned queues; null: no header. done
 * is called once, perhaps before this returns. */
void names_ask(struct core *c, int32_t code, struct str topic, names_fn *done, void *arg);
/* Returns the address of a name server; NULL after the last. Any thread. */
const char *names_address(const struct core *c, size_t i);

#endif
