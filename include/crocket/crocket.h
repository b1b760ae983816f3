/*
 * libcrocket: producers and consumers for Crocket and Apache RocketMQ.
 *
 *     const crocket_error *err;
 *     crocket_client *client = crocket_client_new();
 *     crocket_set(client, "namesrvAddr", "127.0.0.1:9876", NULL);
 *     crocket_producer *producer = crocket_producer_new(client, "shop", &err);
 *     crocket_message *message = crocket_message_new("Orders", "hello", 5);
 *     if (!crocket_send(producer, message, &err))
 *         fprintf(stderr, "%s\n", crocket_error_text(err));
 *
 * Errors     A function that can fail has `err` as its last parameter, which may be NULL. It sets *err to the error,
 *            or to NULL. There is nothing to free: an error is valid until the thread's next call that takes `err`.
 * Threads    Any thread may call any function at any time. Only a message is for one thread at a time, and a handle
 *            must not be used while it is being freed.
 * Callbacks  run on threads of the library. They may call all functions, and may block: this delays other
 *            callbacks, but no connection.
 * Texts      end with a NUL byte and are UTF-8. Those that functions return belong to the library.
 * fork       A child process has to create its own clients. Functions fail with CROCKET_ENDED if they get handles of
 *            the parent process.
 */
#ifndef CROCKET_CROCKET_H
#define CROCKET_CROCKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#if defined __GNUC__
#define CROCKET_API __attribute__((visibility("default")))
#else
#define CROCKET_API
#endif

#ifdef __cplusplus
extern "C" {
#endif

typedef struct crocket_error crocket_error;
typedef struct crocket_client crocket_client;     /* settings, and the connections of its producers and consumers */
typedef struct crocket_message crocket_message;   /* a message to send, or a received one */
typedef struct crocket_queue crocket_queue;       /* a queue: topic, broker name and number */
typedef struct crocket_producer crocket_producer; /* sends messages */
typedef struct crocket_consumer crocket_consumer; /* a member of a group that shares the messages of its topics */

CROCKET_API const char *crocket_version(void); /* returns a version such as "1.2.3" */

/* ---- errors ---- */

enum crocket_cause {
    CROCKET_INVALID = 1, /* an argument, a setting or a message is invalid: change the program */
    CROCKET_NOT_FOUND,   /* the topic, group or queue does not exist */
    CROCKET_DENIED,      /* the access key is wrong, or lacks the permission */
    CROCKET_REFUSED,     /* a server refused for another reason */
    CROCKET_UNREACHABLE, /* the server cannot be reached */
    CROCKET_TIMED_OUT,   /* there was no answer in time */
    CROCKET_FULL,        /* too many messages are being sent */
    CROCKET_ENDED,       /* the handle is being freed, or belongs to the parent process */
    CROCKET_NO_MEMORY
};

CROCKET_API enum crocket_cause crocket_error_cause(const crocket_error *err);
/* Returns a text that says what happened, to what, and what to do. */
CROCKET_API const char *crocket_error_text(const crocket_error *err);
/* Returns whether the same call may succeed later. */
CROCKET_API bool crocket_error_is_temporary(const crocket_error *err);
/* Returns whether the failed call may have had its effect: a message may be stored although no answer came. */
CROCKET_API bool crocket_error_is_unsure(const crocket_error *err);
/* Returns RocketMQ's response code, or 0 if no server refused the call. */
CROCKET_API int crocket_error_code(const crocket_error *err);

/* ---- clients ---- */

CROCKET_API crocket_client *crocket_client_new(void); /* returns NULL when out of memory */
/* Frees a client. Producers and consumers created from it keep working. NULL is accepted here and by all other
 * functions that free something. */
CROCKET_API void crocket_client_free(crocket_client *client);

/* Changes a setting for producers and consumers that are created later. */
CROCKET_API bool crocket_set(crocket_client *client, const char *name, const char *value, const crocket_error **err);
/* Returns a JSON array that describes all settings: name, default, allowed values, purpose. */
CROCKET_API const char *crocket_settings(void);

/* Returns statistics of the client, its producers and its consumers, as a JSON object that is valid until the thread's
 * next call of this function. Returns NULL when out of memory. */
CROCKET_API const char *crocket_stats(crocket_client *client);

enum crocket_level { CROCKET_ERROR, CROCKET_WARN, CROCKET_INFO, CROCKET_DEBUG };
typedef void crocket_log_fn(void *arg, enum crocket_level level, const char *text);
/* Sets the function that receives log messages up to this level. fn NULL: they go to standard error, as errors and
 * warnings do by default. fn is called on any thread and must not call the library. */
CROCKET_API void crocket_log(enum crocket_level level, crocket_log_fn *fn, void *arg);
/* Writes log messages up to this level to a descriptor instead, such as a non-blocking pipe, for programs that cannot
 * run their code on any thread. Each is one line: the number of its level, a space, and the text. */
CROCKET_API void crocket_log_to_fd(enum crocket_level level, int fd);

/* For bindings to languages that have a state for each thread. In a callback or handler: makes its thread call fn when it
 * ends, before destructors of pthread keys run. Returns false, and does nothing, if the thread has such a function
 * already or is not one that the library keeps, and after crocket_cancel_thread_ends. */
typedef void crocket_thread_end_fn(void);
CROCKET_API bool crocket_at_thread_end(crocket_thread_end_fn *fn);
/* For the exit of such a language: waits for those functions that run, so they must not call it. No other one begins. */
CROCKET_API void crocket_cancel_thread_ends(void);

/*
 * To drive a client by the application's own event loop, call crocket_fd before creating producers or consumers from
 * it. The client then starts no threads. Whenever the descriptor that crocket_fd returns is readable, call crocket_run,
 * which does the pending work, including callbacks, and returns. Functions that block do this work, too, while they
 * wait. All calls have to come from one thread.
 */
CROCKET_API int crocket_fd(crocket_client *client, const crocket_error **err); /* returns -1 with err if it fails */
CROCKET_API void crocket_run(crocket_client *client);

/* ---- messages ---- */

/* Creates a message with copies of topic and body. Only messages with both can be sent. Returns NULL when out of
 * memory. */
CROCKET_API crocket_message *crocket_message_new(const char *topic, const void *body, size_t size);
/* Frees a message. This is allowed even while the message is being sent. */
CROCKET_API void crocket_message_free(crocket_message *message);
/* Returns the message with one more reference, so that it outlives the callback that received it. Each reference needs
 * a crocket_message_free. */
CROCKET_API crocket_message *crocket_message_keep(crocket_message *message);

/* Properties with a meaning for RocketMQ. The application may use all other names for its own properties, which
 * consumers can read and filter by. */
#define CROCKET_TAG           "TAGS"           /* tag, by which consumers can filter messages */
#define CROCKET_KEYS          "KEYS"           /* keys for finding the message, separated by spaces */
#define CROCKET_SHARDING_KEY  "__SHARDINGKEY"  /* messages with the same sharding key go to the same queue, in order */
#define CROCKET_DELAY_LEVEL   "DELAY"          /* delay level from 1 (1 s) to 18 (2 h) */
#define CROCKET_DELAY_MS      "TIMER_DELAY_MS" /* delay before the message is delivered, in ms */
#define CROCKET_DELIVER_AT_MS "TIMER_DELIVER_MS"   /* time of delivery, in ms since 1970 */
#define CROCKET_PRIORITY      "_SYS_MSG_PRIORITY_" /* priority, in topics of type PRIORITY */
#define CROCKET_LITE_TOPIC    "__LITE_TOPIC"       /* name of the lite topic, in topics of type LITE; keeps its order */
#define CROCKET_WAIT_STORED   "WAIT"               /* ignored by Crocket; "false": RocketMQ does not wait */
/* Set a property. Return false if its name or value is not allowed, or when out of memory. Sending the message then
 * fails with the reason. */
CROCKET_API bool crocket_message_set(crocket_message *message, const char *name, const char *value);
CROCKET_API bool crocket_message_set_number(crocket_message *message, const char *name, int64_t value);
enum crocket_property {
    CROCKET_CONTENT,  /* the application's own, tag, keys or sharding key: a forwarded message should keep it */
    CROCKET_DELIVERY, /* says how one message is delivered, such as its delay */
    CROCKET_RESERVED  /* only RocketMQ itself sets it */
};
CROCKET_API enum crocket_property crocket_property_kind(const char *name);
/* The flag is a number for the application, which brokers only store; 0 unless set. */
CROCKET_API void crocket_message_set_flag(crocket_message *message, int flag);
CROCKET_API int crocket_message_flag(const crocket_message *message);
/* Sets the queue to which the message has to be sent. */
CROCKET_API void crocket_message_set_queue(crocket_message *message, const crocket_queue *queue);

/* Creates a batch: one message that contains several, for the same topic and queue. The queue is the one set for them,
 * or the one for their sharding key if all have the same. Delayed messages are not allowed. maxMessageSize limits the
 * total size. Returns NULL with err if it fails. */
CROCKET_API crocket_message *crocket_batch_new(crocket_message *const *messages, size_t count,
                                               const crocket_error **err);

CROCKET_API const char *crocket_message_topic(const crocket_message *message);
/* Returns the body, which is followed by a NUL byte that *size does not include. */
CROCKET_API const void *crocket_message_body(const crocket_message *message, size_t *size);
/* Returns the value of a property, or NULL if the message does not have it. */
CROCKET_API const char *crocket_message_get(const crocket_message *message, const char *name);
/* Visits all properties: size_t at = 0; while (crocket_message_next(message, &at, &name, &value)) ... */
CROCKET_API bool crocket_message_next(const crocket_message *message, size_t *at, const char **name,
                                      const char **value);

/* The functions below return what is known only after the message was sent or received. */
/* Returns the unique id; NULL before the message was sent. */
CROCKET_API const char *crocket_message_id(const crocket_message *message);
/* Returns the queue that the message was sent to or received from. Another send to this queue follows the message. */
CROCKET_API const crocket_queue *crocket_message_queue(const crocket_message *message);
/* Returns the queue that stores the message. It differs from crocket_message_queue only if a broker has forwarded the
 * send, because the topic was moved. Use it to read the message, not to send. */
CROCKET_API const crocket_queue *crocket_message_stored_queue(const crocket_message *message);
/* Returns the message's offset in the queue that stores it; -1 before the message was sent. */
CROCKET_API int64_t crocket_message_offset(const crocket_message *message);
/* Returns the id by which tools find the message on its broker; NULL if it is not known yet. On a stream topic, the
 * messages of a batch share it. */
CROCKET_API const char *crocket_message_offset_id(const crocket_message *message);
/* Returns the handle for crocket_recall; NULL if the message is not delayed, or if its broker has
 * recallMessageEnable=false. A broker of Java gives a handle in that case too, and refuses the recall. */
CROCKET_API const char *crocket_message_recall_handle(const crocket_message *message);
/* How safely a message was stored when the broker responded. With any status but CROCKET_SEND_OK the send fails, and
 * its error is unsure, unless the broker has failUnconfirmedSends=false. */
enum crocket_status {
    CROCKET_SEND_OK,
    CROCKET_FLUSH_DISK_TIMEOUT,  /* stored, but not on disk yet */
    CROCKET_FLUSH_SLAVE_TIMEOUT, /* stored, but not on a replica yet */
    CROCKET_SLAVE_NOT_AVAILABLE  /* stored, but there is no replica at the moment */
};
CROCKET_API enum crocket_status crocket_message_status(const crocket_message *message);

/* The functions below are for received messages. */
/* Returns the number of earlier attempts to deliver the message to the group. */
CROCKET_API int crocket_message_reconsume_times(const crocket_message *message);
/* Returns the time when the message was sent, in ms since 1970. */
CROCKET_API int64_t crocket_message_born_ms(const crocket_message *message);
CROCKET_API int64_t crocket_message_store_ms(const crocket_message *message);

/* ---- queues ---- */

/* Returns the queue with this topic, broker name and number. Queues are never freed, and equal ones have the same
 * pointer. Returns NULL when out of memory. */
CROCKET_API const crocket_queue *crocket_queue_of(const char *topic, const char *broker_name, int id);
CROCKET_API const char *crocket_queue_topic(const crocket_queue *queue);
CROCKET_API const char *crocket_queue_broker_name(const crocket_queue *queue);
CROCKET_API int crocket_queue_id(const crocket_queue *queue);

enum crocket_use { CROCKET_FOR_SENDING, CROCKET_FOR_READING };
/* Stores the first `max` queues of the topic in `queues`, sorted as in Java's clients. Returns how many queues the
 * topic has; 0 with err if it fails. */
CROCKET_API size_t crocket_queues(crocket_client *client, const char *topic, enum crocket_use use,
                                  const crocket_queue **queues, size_t max, const crocket_error **err);

#define CROCKET_BEGIN INT64_C(-2)
#define CROCKET_END   INT64_C(-1)
/* Returns the offset of the first message stored at time_ms (ms since 1970) or later. CROCKET_BEGIN stands for the
 * first message of the queue, CROCKET_END for the next message to be stored. Returns -1 with err if it fails. */
CROCKET_API int64_t crocket_find_offset(crocket_client *client, const crocket_queue *queue, int64_t time_ms,
                                        const crocket_error **err);

/* ---- producers ---- */

/* Creates a producer. group NULL: "crocket_producer". The group matters only for transactions, and for operators who
 * look for the producer. */
CROCKET_API crocket_producer *crocket_producer_new(crocket_client *client, const char *group,
                                                   const crocket_error **err);
/* Frees a producer. Waits until its messages are sent and its requests are answered, or have timed out. In a callback
 * it does not wait, but the messages are still sent. */
CROCKET_API void crocket_producer_free(crocket_producer *producer);

/* Sends a message and waits until it is stored. Afterwards the message has an id, a queue and an offset. */
CROCKET_API bool crocket_send(crocket_producer *producer, crocket_message *message, const crocket_error **err);

/* Receives the result of an asynchronous call; err is NULL on success. message and err are valid during the call. */
typedef void crocket_done_fn(void *arg, crocket_message *message, const crocket_error *err);
/* Sends a message without waiting. Calls `done` exactly once if this returns true, otherwise never. Do not change the
 * message before that call. If backPressureForAsyncSendNum messages are being sent already, this function waits. It
 * fails with CROCKET_FULL instead in callbacks, in clients with a crocket_fd, and with blockWhenFull=false.
 *
 * Messages with the same sharding key or queue are stored in the order of the calls. If one fails, so do all that
 * were passed to this function after it and before its `done` is called. */
CROCKET_API bool crocket_send_async(crocket_producer *producer, crocket_message *message, crocket_done_fn *done,
                                    void *arg, const crocket_error **err);
/* For bindings to languages with a global lock, in which each wait and each callback is costly. The same as
 * crocket_send_async, but it never waits, and successful sends are reported many at a time, to `stored` instead of
 * `failed`. If it returns false, nothing is sent: crocket_send_async then waits, or says what is wrong. */
typedef void crocket_stored_fn(void *const *args, size_t count);
CROCKET_API bool crocket_try_send(crocket_producer *producer, crocket_message *message, crocket_stored_fn *stored,
                                  crocket_done_fn *failed, void *arg);
/* Sends a message without waiting for an answer, so it may be lost. */
CROCKET_API bool crocket_send_oneway(crocket_producer *producer, crocket_message *message, const crocket_error **err);
/* Waits for the sends that began before this call, and for their callbacks; not for those that other threads or
 * callbacks begin meanwhile. Returns false if that takes longer than timeout_ms. */
CROCKET_API bool crocket_flush(crocket_producer *producer, int64_t timeout_ms, const crocket_error **err);
/* Returns whether this thread is in the callback of a send or in a transaction check. These run one after the other,
 * so it must not wait for the callback of another send. */
CROCKET_API bool crocket_in_callback(void);
/* With stopUntilFlush, a failed send stops its sharding key or queue. crocket_message_stop returns the number of the
 * stop that a send has caused or run into, or 0. crocket_end_stop ends that one, if it still lasts; crocket_flush ends
 * those that were caused by the sends for which it has waited. */
CROCKET_API int64_t crocket_message_stop(const crocket_message *message);
CROCKET_API void crocket_end_stop(crocket_producer *producer, int64_t stop);

/*
 * Transactions: consumers get the message only if the work that belongs to it succeeded.
 *
 *     crocket_on_check(producer, check, arg, &err);               once, before the first transaction
 *     if (crocket_send_half(producer, message, &err))             stored, but hidden
 *         crocket_end_transaction(producer, message, do_the_work() ? CROCKET_COMMIT : CROCKET_ROLLBACK, &err);
 *
 * If the broker does not learn how a transaction ended, it asks a producer of the group, which calls `check`. From
 * crocket_on_check on, the producer is connected to all brokers, so it is also asked about transactions of an earlier
 * process. crocket_send_half succeeds only with CROCKET_SEND_OK; with another status it rolls the message back.
 * A check that cannot wait for its result keeps the message, returns CROCKET_UNKNOWN, and passes the message to
 * crocket_end_transaction of the same producer later.
 *
 * `check` is not called while the producer has the transaction open, that is, until it is ended or its message is
 * freed. Another process may be asked meanwhile, so a check must not roll back work that can still succeed. The first
 * decision stands: crocket_end_transaction with the opposite one fails with CROCKET_REFUSED, and is not temporary.
 */
enum crocket_transaction { CROCKET_UNKNOWN, CROCKET_COMMIT, CROCKET_ROLLBACK };
typedef enum crocket_transaction crocket_check_fn(void *arg, const crocket_message *message);
CROCKET_API bool crocket_on_check(crocket_producer *producer, crocket_check_fn *check, void *arg,
                                  const crocket_error **err);
CROCKET_API bool crocket_send_half(crocket_producer *producer, crocket_message *message, const crocket_error **err);
CROCKET_API bool crocket_end_transaction(crocket_producer *producer, crocket_message *message,
                                         enum crocket_transaction how, const crocket_error **err);

/* Sends a request and waits for the reply of a consumer. The caller frees the reply. Returns NULL with err if there is
 * none. */
CROCKET_API crocket_message *crocket_request(crocket_producer *producer, crocket_message *message, int64_t timeout_ms,
                                             const crocket_error **err);
/* Sends a request without waiting, and calls `done` with the reply. Do not change the message before that call. */
CROCKET_API bool crocket_request_async(crocket_producer *producer, crocket_message *message, int64_t timeout_ms,
                                       crocket_done_fn *done, void *arg, const crocket_error **err);
/* Creates the reply to a request that a consumer received. Send it like other messages. Returns NULL if the message is
 * not a request, or when out of memory. */
CROCKET_API crocket_message *crocket_reply_new(const crocket_message *request, const void *body, size_t size);

/* Cancels the delivery of a delayed message. */
CROCKET_API bool crocket_recall(crocket_producer *producer, const char *topic, const char *recall_handle,
                                const crocket_error **err);

/* ---- consumers ---- */

CROCKET_API crocket_consumer *crocket_consumer_new(crocket_client *client, const char *group,
                                                   const crocket_error **err);
/* Frees a consumer. Waits for running handlers, and saves the offsets. In a callback it does not wait, so other
 * handlers may still run for a moment. */
CROCKET_API void crocket_consumer_free(crocket_consumer *consumer);
/* For bindings to languages with exceptions: says that an error is about to end the consumer. Popped messages that the
 * application has got and not finished then cost an attempt, as in a crash. Otherwise they go back without one. */
CROCKET_API void crocket_consumer_crashed(crocket_consumer *consumer);

/* Subscribes to messages of a topic. tags: "*" for all messages, or "a || b". May be called again to change the tags,
 * also while consuming: that replaces them, with a warning if the group now skips one of them. */
CROCKET_API bool crocket_subscribe(crocket_consumer *consumer, const char *topic, const char *tags,
                                   const crocket_error **err);
/* Subscribes to the messages for which a condition in SQL92 is true: "price > 100 AND region = 'eu'". */
CROCKET_API bool crocket_subscribe_sql(crocket_consumer *consumer, const char *topic, const char *condition,
                                       const crocket_error **err);
CROCKET_API void crocket_unsubscribe(crocket_consumer *consumer, const char *topic);

/* Results that a handler can return for a message. */
enum crocket_result {
    CROCKET_CONSUME_SUCCESS,
    /* The message is delivered again later. After maxReconsumeTimes retries it becomes a dead letter. */
    CROCKET_RECONSUME_LATER,
    CROCKET_CONSUME_PENDING, /* the result is not known yet: the application reports it later with crocket_consumed */
    /* For a fetched message whose handling has not begun: it is fetched again at once, and no attempt is counted. A
     * popped message of a handler, or after crocket_set_at_once, goes back to the group instead. */
    CROCKET_NOT_HANDLED
};
/* Handles a message. Handlers run on up to consumeThreadMax threads, with orderly=true on only one for each queue, and
 * with orderly=key on only one for each sharding key of a queue. To use the message after returning, a handler calls crocket_message_keep. Before it returns CROCKET_RECONSUME_LATER, a
 * handler may set CROCKET_DELAY_LEVEL on the message to choose the delay: 1 to 18 as for sending, or -1 to make the
 * message a dead letter now. In order only -1 has an effect, as later messages have to wait. */
typedef enum crocket_result crocket_consume_fn(void *arg, crocket_message *message);
/* Set instead of CROCKET_DELAY_LEVEL, this property chooses the delay of the retry in ms, up to a day. A pulled message
 * that is retried through the retry topic waits for the next higher delay level, and so for 2 h at most. */
#define CROCKET_RETRY_AFTER_MS "__RETRY_AFTER_MS"
/* Limits the popped messages that the application has at a time, in handlers, pending or polled. The consumer pops more
 * than that only if they can begin within about a second. 0, the default: no limit but consumeThreadMax. */
CROCKET_API void crocket_set_at_once(crocket_consumer *consumer, size_t messages);
/* Starts to consume: calls fn for each message. */
CROCKET_API bool crocket_consume(crocket_consumer *consumer, crocket_consume_fn *fn, void *arg,
                                 const crocket_error **err);
/* For bindings to languages with a global lock, whose threads would wake each other for each message. with_lock takes
 * that lock, calls run(run_arg) and releases it; run calls fn for many messages. Another thread joins in whenever it gets
 * the lock, so handlers that release it still run concurrently. A client with a crocket_fd does not call with_lock. */
typedef void crocket_with_lock_fn(void (*run)(void *run_arg), void *run_arg);
CROCKET_API bool crocket_consume_with_lock(crocket_consumer *consumer, crocket_consume_fn *fn, void *arg,
                                           crocket_with_lock_fn *with_lock, const crocket_error **err);
/* Reports the result for a pending message, or for one from crocket_take; the first result stands.
 * CROCKET_RECONSUME_LATER also fails a message from crocket_poll that has not been confirmed or sent yet; pollRetryTopic
 * says how it comes again. With orderly=true, later messages of its queue that were fetched already come again behind
 * it, so skip them. */
CROCKET_API void crocket_consumed(crocket_consumer *consumer, crocket_message *message, enum crocket_result result);
/* Acknowledge messages, as crocket_consumed does with CROCKET_CONSUME_SUCCESS: in any order, and from any thread. With
 * explicitAck=true nothing else does: neither a fetch, nor crocket_commit_offsets, nor the return of a handler. A message
 * comes again if its queue has moved to another member meanwhile, or if its time has passed: consumeTimeout, or for a
 * popped one popInvisibleTime and popRenewLimit. */
CROCKET_API void crocket_ack(crocket_consumer *consumer, crocket_message *message);
CROCKET_API void crocket_ack_many(crocket_consumer *consumer, crocket_message *const *messages, size_t count);
/* Says why handling a received message has failed; call it before reporting CROCKET_RECONSUME_LATER. The retry or dead
 * letter gets the first 512 bytes as the property CROCKET_FAILURE_REASON, which tools show. */
CROCKET_API void crocket_message_set_reason(crocket_message *message, const char *reason);
#define CROCKET_FAILURE_REASON "__FAILURE_REASON"

/* Waits for messages, in consumers without a handler. Returns their number: from 1 to `max`, or 0 after timeout_ms
 * or if it fails (with err). The caller frees the messages. With autoCommit=true, each call confirms that the
 * messages of earlier calls have been consumed. With explicitAck=true it is crocket_take_many instead. */
CROCKET_API size_t crocket_poll(crocket_consumer *consumer, crocket_message **messages, size_t max, int64_t timeout_ms,
                                const crocket_error **err);
/* Like crocket_poll for one message, but no later call confirms it: the group's offset stays before it until
 * crocket_consumed. With orderly=true the rest of its queue waits, too. Returns NULL where crocket_poll returns 0. */
CROCKET_API crocket_message *crocket_take(crocket_consumer *consumer, int64_t timeout_ms, const crocket_error **err);
/* Like crocket_take for up to `max` messages. With orderly=true it returns at most one of each queue, and with
 * orderly=key one of each sharding key. */
CROCKET_API size_t crocket_take_many(crocket_consumer *consumer, crocket_message **messages, size_t max,
                                     int64_t timeout_ms, const crocket_error **err);
/* Returns a descriptor for event loops. It is readable when crocket_poll, with a timeout of 0, may return messages, and
 * until that has returned none. It belongs to the consumer: only wait for it. Returns -1 with err if it fails. */
CROCKET_API int crocket_poll_fd(crocket_consumer *consumer, const crocket_error **err);
/* Saves the offsets of all messages that crocket_poll has returned so far; with explicitAck=true, of those that are
 * acknowledged. For popped messages it waits until the brokers have the acknowledgements, and fails if one has failed
 * since the previous call. That one is not sent again: its message is delivered again. */
CROCKET_API bool crocket_commit_offsets(crocket_consumer *consumer, const crocket_error **err);

/* Makes crocket_poll read exactly these queues, whatever queues other members of the group have. */
CROCKET_API bool crocket_assign(crocket_consumer *consumer, const crocket_queue *const *queues, size_t count,
                                const crocket_error **err);
/* Stores the first `max` queues that this consumer reads at present in `queues`. Returns how many it reads. */
CROCKET_API size_t crocket_assignment(crocket_consumer *consumer, const crocket_queue **queues, size_t max);
/* Sets the offset from which the consumer continues to read the queue. CROCKET_BEGIN and CROCKET_END are allowed. */
CROCKET_API bool crocket_seek(crocket_consumer *consumer, const crocket_queue *queue, int64_t offset,
                              const crocket_error **err);
/* Returns the offset that the group has saved for the queue; -1 if there is none, or with err if it fails. */
CROCKET_API int64_t crocket_committed(crocket_consumer *consumer, const crocket_queue *queue,
                                      const crocket_error **err);
/* Stops fetching messages of a queue until crocket_resume; queue NULL: of all queues. Messages that were fetched before
 * are still passed to the handler. */
CROCKET_API void crocket_pause(crocket_consumer *consumer, const crocket_queue *queue);
CROCKET_API void crocket_resume(crocket_consumer *consumer, const crocket_queue *queue);

/* ---- topics and groups ---- */

/* Creates a topic on all brokers; safe to call at each start. One that exists keeps all that is not named here, and once
 * it has had messages, its brokers. queues: on each broker; 0 names no number, and a new topic gets 8.
 * Where the number would hide a queue or move an ordered topic's keys, this leaves it, logs a warning and succeeds.
 * attributes: a list such as "+message.type=FIFO", or NULL. */
CROCKET_API bool crocket_create_topic(crocket_client *client, const char *topic, int queues, const char *attributes,
                                      const crocket_error **err);
CROCKET_API bool crocket_delete_topic(crocket_client *client, const char *topic, const crocket_error **err);
/* Creates a group on all brokers where it does not exist yet. */
CROCKET_API bool crocket_create_group(crocket_client *client, const char *group, const crocket_error **err);
CROCKET_API bool crocket_delete_group(crocket_client *client, const char *group, const crocket_error **err);

#ifdef __cplusplus
}
#endif

#endif
