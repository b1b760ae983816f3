/*
 * A lease is this member's claim on one popped message. It has the receipt handle, keeps the message hidden, and ends with
 * the request that tells the broker what has become of the message.
 *
 * Ownership: its held_message's. It outlives that while the broker has yet to get the result. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CONSUMER_LEASE_H
#define CROCKET_SDK_CONSUMER_LEASE_H

#include "sdk/consumer/process_queue.h"

enum lease_stage {
    LEASE_WAITING,  /* for its turn */
    LEASE_HANDLING, /* a handler has the message, or gets it as soon as a thread is free */
    LEASE_PENDING,  /* the application has the message, and reports the result later */
    LEASE_OVERDUE,  /* its time is over, and the broker delivers it again, but the handler still runs */
    LEASE_DONE,
};

/* What a broker is told about a popped message. */
struct lease_result {
    int64_t hide_ms;    /* 0: it is acknowledged; otherwise it is delivered again after this time */
    bool is_free;       /* that delivery does not count as a retry, on brokers that know the field "suspend" */
    const char *reason; /* may be NULL */
};

enum { GIVE_BACK_MS = 1000 }; /* long enough for the waiting pops of a member that ends to be gone */

struct lease {
    struct list node; /* entry in intake.waiting */
    struct process_queue *q;
    struct held_message *h; /* NULL once that is freed */
    enum lease_stage stage;
    bool runs_alone;
    bool is_asking; /* a request is open, or is about to be repeated; it counts in q->busy */
    bool has_result;
    struct lease_result result;
    char *reason;               /* the copy that result.reason points to */
    int64_t begun_ms;           /* when the application got the message; 0: not yet, or not known yet */
    int64_t since_ms, until_ms; /* the broker hides the message during this time */
    int64_t asked_ms;
    struct net_timer again;
    char *renewed; /* the receipt handle after the last renewal; NULL: `handle` is still valid */
    char handle[];
};

/* Gives a popped message its lease. Returns false when out of memory. */
bool lease_begin(struct held_message *h);
/* Called when the message is freed. */
void lease_let_go(struct lease *l);
/* Tells the broker the result. That waits for an open renewal, whose response has the receipt handle. */
void lease_end(struct held_message *h, struct lease_result result);
/* Gives back a message that the application has not begun to handle. Does nothing if it has. */
void lease_give_back_unbegun(struct held_message *h);
/* Gives back a message that has no result when its queue is given up. */
void lease_abandon(struct held_message *h);
/* Renews the queue's leases, gives back what has waited too long, and forgets what is overdue. Called each second. */
void leases_look(struct process_queue *q, int64_t now_ms);

/* Notes at the broker that the message runs alone, and then calls intake_noted. If it is delivered again with that note,
 * it has ended its consumer or outlasted its time without the help of another message. is_alone false takes the note back. */
void lease_note_alone(struct lease *l, bool is_alone);
bool lease_has_run_alone(const crocket_message *m);

#endif
