/*
 * What becomes of popped messages when the server pops for a client. Each delivery is an attempt; after the group's last
 * one, the next pop makes the message a dead letter. None of the functions blocks.
 *
 * Ownership: the frontend owns the workers, and frees them after backend_close. Threads: delivery_each and delivery_give_back
 * on the consumer's loop, the others on any.
 */
#ifndef CROCKET_SERVE_BACKEND_DELIVERY_H
#define CROCKET_SERVE_BACKEND_DELIVERY_H

#include "serve/backend/backend.h"
#include "serve/backend/receipt.h"

struct workers;

/* A consumer for which messages are popped. */
struct recipient {
    struct backend *backend;
    struct net_loop *loop;
    struct workers *workers;     /* they store dead letters */
    const struct caller *caller; /* acts on the messages that the consumer does not get; NULL: the server itself */
    struct str topic, group, broker_name;
    struct str tags; /* null: all */
    bool lite;       /* it reads lite topics */
    bool (*waits)(struct recipient *r);
    /* The arguments are valid during the call. attempt: counted from 1. */
    void (*take)(struct recipient *r, const struct receipt *receipt, int32_t attempt, const struct msg_view *m);
};

/* Passes on those messages of a pop that the consumer is to get, and returns their number. */
uint32_t delivery_each(struct recipient *r, const struct pop_result *result);
/* Makes a message visible again that its consumer never got. That is no attempt. */
void delivery_give_back(const struct recipient *r, const struct receipt *receipt);
/* Returns how many attempts a group with this retryMaxTimes has; INT32_MAX if there is no limit. */
int32_t group_attempts(int32_t retry_max_times);

/* Returns the body uncompressed, as few clients know the formats of Remoting's producers; null if that fails. */
struct str delivery_body(struct arena *a, const struct msg *m);
enum { MD5_TEXT = 32 };
bool body_md5(struct str body, char out[MD5_TEXT]); /* writes upper-case hex digits */

/* ---- dead_letter.c. c NULL: the server itself acts ---- */

/* Who learns whether a message was moved. fn runs on a worker; no is NULL if it was. */
struct letter_report {
    void (*fn)(const struct letter_report *report, const struct receipt *r, const struct refusal *no); /* may be NULL */
    void *arg;
    struct net_ref to; /* its loop acknowledges the message */
};
/* Moves a message to the group's dead-letter queue, and acknowledges it. Returns false if too many wait for that.
 * is_untried: no consumer has got it from this pop (message/attempts.h). */
bool delivery_to_dead_letters(struct backend *be, struct workers *workers, const struct caller *c,
                              const struct receipt *r, bool is_untried, const struct letter_report *report);
/* Acknowledges a message on the given event loop, without reporting the result. */
void acknowledge_silently(struct backend *be, struct net_loop *loop, const struct caller *c, const struct receipt *r);

#endif
