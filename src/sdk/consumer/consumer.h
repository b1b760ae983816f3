/*
 * Parts of a consumer, shared by the files of this folder. Everything runs on the core's event loop, except for
 * handlers and calls of the application.
 *
 *   consumer.c   calls of the application, and the shutdown
 *   balance.c    assigning the topic's queues to the members of the group
 *   queues.c     adding and removing queues
 *   locks.c      locking queues at the broker, to consume them in order
 *   offsets.c    first offsets of queues, and saving the group's progress
 *   pull.c       fetching messages
 *   handle.c     handlers and their results
 *   keys.c       which messages of a queue wait for each other, with orderly=key
 *   retry.c      delivering failed messages again
 *   poll.c       consuming without a handler
 *   pop.c        consuming by pop, where the broker distributes messages instead of queues
 *   intake.c     how many popped messages a member holds, and when each one may begin
 *   alone.c      which consumer of the process may run a message alone
 *   lease.c      keeping popped messages hidden
 *   pop_acks.c   acknowledging many popped messages in one request
 *   assign.c     queues and offsets that the application chooses
 *   watch.c      detecting brokers that no longer answer
 *   questions.c  requests of operators
 *   local.c      offsets of broadcast consumers
 *
 * Ownership: the application's, until crocket_consumer_free. If handlers still have messages then, the last one frees
 * the consumer.
 */
#ifndef CROCKET_SDK_CONSUMER_CONSUMER_H
#define CROCKET_SDK_CONSUMER_CONSUMER_H

#include "base/buf.h"
#include "base/list.h"
#include "message/pop_handle.h"
#include "model/retry_rule.h"
#include "sdk/client.h"
#include "sdk/consumer/intake.h"
#include "sdk/consumer/process_queue.h"
#include "sdk/consumer/subscription.h"
#include "sdk/core/server.h"
#include <crocket/crocket.h>
#include <pthread.h>
#include <signal.h>

enum { CONSUME_FROM_LAST, CONSUME_FROM_FIRST, CONSUME_FROM_TIMESTAMP }; /* values of consumeFromWhere */

/* Receives an answer. answer is NULL if there is none, with the reason in why. */
typedef void call_fn(void *arg, const struct rem_command *answer, const char *why);

enum { ORDERLY_NOT, ORDERLY_BY_QUEUE, ORDERLY_BY_KEY }; /* values of orderly */

enum consumer_way { NOT_YET, BY_HANDLER, BY_POLL };

/* Messages for handlers that need the lock of a binding. While there is one, has_spare is true. */
struct waiting_messages {
    crocket_with_lock_fn *with_lock; /* NULL: messages go to the workers one by one */
    pthread_mutex_t mutex;           /* guards the rest; nobody waits for the binding's lock while holding it */
    struct work *first, *last;
    struct work spare; /* task for one more thread, which takes messages once it has the binding's lock */
    bool has_spare;    /* that task is queued, or waits for the lock */
};

struct crocket_consumer {
    struct client_part part; /* has to be the first member: write_stats casts its address */
    struct core_member member;
    struct consumer_data data;      /* data that heartbeats contain */
    _Atomic(enum consumer_way) way; /* written by the event loop, read by any thread */
    bool in_order, broadcast;
    bool by_key;     /* in_order, but only among the messages with the same sharding key */
    bool by_broker;  /* the broker assigns the consumer's queues */
    bool pops;       /* pops from all queues, without an assignment */
    bool assigned;   /* the application has chosen its queues with crocket_assign */
    bool retries;    /* it reads the group's retry topic */
    bool has_polled; /* messages were fetched that a later call confirms, so process_queue.polled matters */
    bool joined, paused, ending;
    bool gone; /* has left the group, while a handler still runs */
    struct queue_limits limits, pop_limits;
    struct local *local; /* offsets of a broadcast consumer; NULL: offsets are saved on the broker */
    int64_t begun_ms;
    int64_t told_ms;      /* time when a failed pull was last logged */
    int64_t commits;      /* number of calls of crocket_commit_offsets so far */
    int turn;             /* number of calls of consumer_watch() so far */
    int64_t from_time_ms; /* start time for CONSUME_FROM_TIMESTAMP */

    /* Requests that have failed to acknowledge popped messages, and how many of them a commit has reported: */
    int64_t acks_failed, acks_reported;
    int64_t late_results; /* results of popped messages that wait for a renewal, or are being repeated */
    struct intake intake;

    struct list topics;          /* subscriptions: struct consumer_subscription */
    struct list queues, leaving; /* queues of this member, and queues that it is giving up: struct process_queue */
    struct net_timer balance, save, look;
    struct list polls, savers; /* calls of the application that wait for messages or for saved offsets */
    int ready_fd;              /* eventfd for crocket_poll_fd; -1: nobody has asked for it */
    char retry_rule[512];      /* RETRY_RULE_FIELD of the last response */

    /* Members for handlers: */
    crocket_consume_fn *fn;
    void *arg;
    struct workers *workers; /* threads for handlers; NULL: they run on the callback thread */
    sigset_t signals;        /* signal mask for handlers: see callbacks.h */
    struct waiting_messages waiting;
    struct net_task take;
    _Atomic(struct held_message *) finished;

    /* Members for the shutdown: */
    struct net_timer goodbye, last;
    struct core_callback clean_up;
    sem_t *waiter;            /* posted when the consumer has ended; NULL: no thread waits for that */
    void (*after)(void *arg); /* called with arg when the consumer is freed, after its last handler; may be NULL */

    /* Counters, written and read on any thread: */
    struct {
        _Atomic int64_t received, consumed, failed, sent_back, full, rebalanced;
        _Atomic int64_t queues, here, behind;
    } counts;
};

static inline struct net_loop *consumer_loop(const crocket_consumer *k)
{
    return core_loop(k->part.core);
}

/* Returns whether a message waits for all earlier ones of its queue. A poll that a later call confirms has no result for
 * each message, so it cannot leave out the messages of one key. */
static inline bool orders_whole_queues(const crocket_consumer *k)
{
    return k->in_order && (!k->by_key || k->has_polled);
}

static inline void count_one(_Atomic int64_t *count)
{
    atomic_fetch_add_explicit(count, 1, memory_order_relaxed);
}

/* Ends a consumer that is shutting down, once it has no queue left. */
void consumer_check_end(crocket_consumer *k);

/* ---- assigning queues to members (balance.c) ---- */

/* Assigns the queues of all topics again, after `ms` at the latest. */
void balance_within(crocket_consumer *k, int64_t ms);
void balance_now(struct net_loop *l, struct net_timer *t);
void balance_route_changed(struct core_member *m, struct str topic);
void balance_asked(const struct core_asked *a); /* handles NOTIFY_CONSUMER_IDS_CHANGED */

/* ---- adding and removing queues (queues.c) ---- */

struct process_queue *process_queue_find(const crocket_consumer *k, const crocket_queue *queue);
/* Adds a queue. wait_ms: time for its former owner to save the offset. */
void queue_join(struct consumer_subscription *topic, const crocket_queue *queue, int64_t wait_ms, bool pop);
void queue_leave(struct process_queue *q);
/* Finishes giving up a queue if no handler runs and no answer is missing. Call it whenever a handler has ended or an
 * answer has arrived. */
void queue_leave_on(struct process_queue *q);
/* The same in a moment, for callers that still use the queue. */
void queue_leave_soon(struct process_queue *q);
/* Waits `ms`, then continues with the queue: finds its first offset or pulls. */
void queue_go_on_in(struct process_queue *q, int64_t ms);
/* Like queue_go_on_in, after a failure: the pause doubles each time. Also requests the route again, as the queue may
 * have another broker now. */
void queue_try_later(struct process_queue *q);
/* Drops all fetched messages and continues at this offset; -1: requests the saved offset first. */
void queue_restart(struct process_queue *q, int64_t offset);
/* Drops the messages behind this one, and fetches them again. */
void queue_restart_behind(struct held_message *h);
/* Returns whether a queue that is being given up may be added again: this member will not save an older offset any
 * more, and messages need no order. */
bool queue_may_return(const struct process_queue *q);
/* Passes a single message, which belongs to no queue, to the handler. Returns false when out of memory; the message
 * still belongs to the caller then. */
bool queue_for_one(crocket_consumer *k, crocket_message *m, const struct core_asked *from);
/* Returns the server with broker id `id` of the queue's broker. any: if it is missing or does not answer, returns
 * another replica. Returns NULL if there is none. */
struct server *queue_server(const struct process_queue *q, bool any, int64_t id);
struct held_message *held_new(void); /* NULL: out of memory */
void held_free(struct held_message *h);
/* Removes a message from its queue. Its memory is freed once neither a handler nor the application uses it. */
void held_drop(struct held_message *h);
void held_let_go(struct held_message *h); /* frees a removed message, unless a handler or the application uses it */

/* ---- how much a pull asks for (pull_size.c) ---- */

enum {
    PULL_USUAL = 32, /* messages */
    /* With its header, the response fits into one read of the event loop, and so needs no copy. */
    PULL_BYTES = 255 * 1024,
};

/* Returns how many messages the queue's next pull asks of this server. */
int32_t pull_size(const struct process_queue *q, const struct server *s);
/* Returns whether a queue that has been full waits for more room, so that its next pull can be large. */
bool pull_waits_for_room(const struct process_queue *q);
/* Returns whether the rest of a response is left for the next pull, after so many of its records were taken. */
bool pull_has_overflowed(const struct process_queue *q, int64_t taken);

/* ---- locking queues at the broker (locks.c) ---- */

/* Locks the queue at the broker, and renews the lock until the queue is given up. */
void lock_take(struct process_queue *q);
void lock_give(struct process_queue *q);
bool lock_holds(const struct process_queue *q);

/* ---- offsets of the group (offsets.c) ---- */

void offset_find(struct process_queue *q); /* finds the first offset, then starts to pull */
/* Saves the queue's offset. Returns false if it is saved already. Otherwise, if the queue is being given up,
 * queue_leave_on is called once the offset is saved. */
bool offset_save(struct process_queue *q);
int64_t offset_now(const struct process_queue *q); /* returns the offset to save now, or -1 if there is none */
void offsets_save(crocket_consumer *k);

/* ---- fetching messages (pull.c) ---- */

/* Sends the next pull, unless one is open, the queue is paused or not locked, or too many messages wait. To be called
 * whenever one of these reasons is gone. A queue that pops may send several requests. */
void pull_next(struct process_queue *q);
/* Cancels the queue's open pull or pops. What those pops still bring is given back. */
void pull_cancel(struct process_queue *q);
/* Adds a received message to the queue; pop_handle is null for pulls. Returns false when out of memory. */
bool pull_take_message(struct process_queue *q, const struct msg *m, struct str pop_handle);
/* Notes an answer to a pull or pop. Normally those wait at the broker until there are messages; if answers without
 * progress come at once, the queue pauses. */
void pull_answered(struct process_queue *q, bool progress);
void pull_went_on(struct process_queue *q); /* passes new messages to the application, then pulls again */
void pull_failed(struct process_queue *q, const char *why);
void pull_refused(struct process_queue *q, const struct rem_command *answer);

/* ---- handlers and their results (handle.c) ---- */

/* Passes a message that has just been added to its queue to the handler, if it is its turn. */
void handle_arrived(struct held_message *h);
void handle(struct held_message *h);
/* Keeps the handler from being called for a message that waits for a thread. Returns false if it has been called. */
bool handle_withdraw(struct held_message *h);
/* Marks a message as given to the application, which reports the result later. */
void handle_elsewhere(struct held_message *h);
/* Marks a message as returned by crocket_poll, which needs no result. */
void handle_by_poll(struct held_message *h);
/* Passes the next message of an ordered queue to the handler, unless an earlier one is still being handled. */
void handle_next(struct process_queue *q);
/* With orderly=key: passes the first message of a key to the handler, unless something else keeps it waiting. */
void handle_first_of_key(struct held_message *h);
/* Passes the message to the handler again, after `ms`. */
void handle_in(struct held_message *h, int64_t ms);
/* Ends handling a message. consumed: removes it from the queue, as it was consumed or sent back; otherwise it will be
 * handled again. */
void handle_ended(struct held_message *h, bool consumed);
bool in_handler(void); /* whether this thread runs a handler */
void handle_take_finished(struct net_loop *l, struct net_task *t);
/* Ends waiting for crocket_consumed: a later call has no effect. Returns false if it was called already. */
bool handle_give_up(struct held_message *h);

/* ---- failed messages (retry.c) ---- */

/* Returns a failed message to the broker, which delivers it to the group again later. level: delay level; 0: the broker
 * decides; -1: it becomes a dead letter. */
void retry_send_back(struct held_message *h, int32_t level);
/* Makes a message a dead letter, on any broker that accepts it. */
void retry_bury(struct held_message *h);
/* Sends back the first message of the queue if its handler has run for longer than consumeTimeout: until then the
 * group's offset cannot advance. */
void retry_overdue(struct process_queue *q, int64_t now_ms);

/* ---- consuming without a handler (poll.c) ---- */

/* Gives new messages to the calls of crocket_poll that wait. */
void poll_serve(crocket_consumer *k);
/* Marks all messages that crocket_poll has returned so far as consumed. */
void poll_consumed(crocket_consumer *k);
/* Makes a message that crocket_poll has returned pending again. Any thread. Does nothing if the message comes again
 * anyway, as its queue has left this member or went back to an earlier offset. */
void poll_take_back(crocket_consumer *k, crocket_message *m);

/* ---- consuming by pop (pop.c) ---- */

enum { POP_RETRIES = 16 }; /* unless the application or the group has set a number */

/* Returns whether the queue has room for the messages of one more pop, beside those that the open ones may bring. */
bool pop_has_room(const struct process_queue *q);
/* Sends the long poll unless it is open, and as many extra pops as credit and room allow. */
void pop(struct process_queue *q, struct server *s);
/* Looks after the queue's messages and its open pop. Called each second, also while the queue is leaving. */
void pop_look(struct process_queue *q, int64_t now_ms);
/* Reads the parts of a receipt handle that are in the response to a pop or a renewal. Returns false if one is missing. */
bool pop_read_times(const struct rem_command *answer, struct pop_handle *out);
/* Send a result for the message with this receipt handle. Only the caller of pop_ask learns whether that worked. */
void pop_tell(struct process_queue *q, struct str handle, struct lease_result result);
void pop_ask(struct process_queue *q, struct str handle, struct lease_result result, call_fn *fn, void *arg);
void pop_acknowledge_unwanted(struct process_queue *q, struct str handle);
/* Lets the group have the message again, without spending an attempt. */
void pop_give_back(struct held_message *h);
/* Ends handling a message that the broker delivers again. */
void pop_forget(struct held_message *h);
/* Hides a failed message longer, or makes it a dead letter. level: as in retry_send_back; after_ms, unless it is 0,
 * replaces that level's delay. */
void pop_failed(struct held_message *h, int32_t level, int64_t after_ms);

/* ---- calls of the application about offsets (assign.c) ---- */

/* Wakes calls of crocket_commit_offsets whose requests for offsets and acknowledgements have all ended. */
void savers_wake(crocket_consumer *k);

/* Returns the offset at which crocket_poll continues; -1 if it is unknown, or if this consumer does not have the queue.
 * Any thread. */
int64_t consumer_position(crocket_consumer *k, const crocket_queue *queue);

/* ---- brokers that no longer answer (watch.c) ---- */

/* Checks whether brokers with waiting pulls still answer. Called each second. */
void consumer_watch(crocket_consumer *k, int turn);

/* ---- requests of operators (questions.c) ---- */

void reset_asked(const struct core_asked *a);        /* handles RESET_CONSUMER_CLIENT_OFFSET */
void status_asked(const struct core_asked *a);       /* handles GET_CONSUMER_STATUS_FROM_CLIENT */
void running_info_asked(const struct core_asked *a); /* handles GET_CONSUMER_RUNNING_INFO */
void consume_asked(const struct core_asked *a);      /* handles CONSUME_MESSAGE_DIRECTLY */
void consume_answer(const struct held_message *h, enum crocket_result result);

/* ---- starting and subscribing (consumer.c) ---- */

/* Starts to consume by handler or by crocket_poll. Returns false with err if the consumer already consumes in the other
 * way. */
bool consumer_begin(crocket_consumer *k, enum consumer_way way, const crocket_error **err);
/* Returns the subscription to a topic. If there is none, subscribes to all messages of the topic. Returns NULL when out
 * of memory. Call it on the event loop. */
struct consumer_subscription *consumer_topic(crocket_consumer *k, struct str topic);

/*
 * Offsets of broadcast consumers. Each member of a group keeps its own in a file, with the format and path of Java's
 * clients: DIR/CLIENT_ID/GROUP/offsets.json. Without an instanceName no later process has that client id, so the member
 * locks the first free one of some numbered files instead, and sets all free ones back to their lowest offsets. Such a member has no file if it begins at the first message: it
 * misses nothing, and may be filling a cache at each start.
 *
 * Ownership: from local_open to local_close. Threads: the event loop, except for local_open, local_write and
 * local_close.
 */
struct local;

/* Returns NULL when out of memory. */
struct local *local_open(const struct client_conf *conf, struct str client_id, struct str group);
void local_close(struct local *l);
int64_t local_offset(const struct local *l, const crocket_queue *queue); /* returns -1 if no offset is saved */
bool local_had_topic(const struct local *l, const char *topic); /* an earlier process has saved offsets in it */
void local_note(struct local *l, const crocket_queue *queue, int64_t offset);

/* Returns the new text of the file if offsets have changed since the last call, otherwise NULL. local_write writes the
 * text, on any thread, and frees it. */
struct local_text;
struct local_text *local_changes(struct local *l);
void local_write(struct local_text *t);

/*
 * Requests of a consumer. A pull may still wait at the broker after its queue was given to another member, so each
 * queue or subscription has a list of its open requests, and cancels them when it ends. Threads: the event loop.
 */

/* Sends a request. fn is called once, perhaps before this returns, unless calls_forget(owner) cancels the call. owner
 * NULL: it cannot be cancelled. s NULL: the broker has no known address, so the call fails. */
void call_server(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                 void *arg);
/* The same, but if the call is cancelled, `late` gets the response. Frees late_arg; NULL fails as out of memory. */
void call_server_or(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                    void *arg, call_fn *late, void *late_arg);
/* Like call_server. Unless `open` is NULL, it counts the call until that has ended, even if it is cancelled. */
void call_server_counted(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms,
                         call_fn *fn, void *arg, int *open);
/* Marks the open requests that have no mark yet, so that a caller can wait for just those. Marks are positive, and rise. */
void calls_mark(struct list *owner, int64_t mark);
bool calls_have_mark(const struct list *owner, int64_t most); /* whether a request with a mark up to `most` is open */
void calls_forget(struct list *owner);

/* ---- retry.c: what the group has set for the retries that this library makes itself ---- */

void retry_rule_take(crocket_consumer *k, const struct rem_command *response);
/* Returns how many retries may follow the message's present attempt; less than 0 if even that is one too many. usual: the
 * retries if neither application nor group has set them; -1: no limit. */
int64_t retry_left(const struct held_message *h, int32_t usual);
int64_t retry_delay_ms(const struct held_message *h, int64_t usual);

#endif
