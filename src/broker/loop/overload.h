/*
 * Overload protection: decides which sends an event loop refuses when it receives more than it can handle, so that
 * accepted sends do not wait (docs/adr/0012).
 *
 * Ownership: part of the broker_loop. Threads: the loop's. Reads no clock, so that tests choose the time.
 */
#ifndef CROCKET_BROKER_LOOP_OVERLOAD_H
#define CROCKET_BROKER_LOOP_OVERLOAD_H

#include <stdbool.h>
#include <stdint.h>

enum { OVERLOAD_SENDERS = 256 };

struct overload {
    bool is_on;              /* sends are being refused */
    int64_t long_ms;         /* when a send last waited for more than half of patience_ms */
    int64_t long_since_ms;   /* beginning of the present series of waits for more than half of patience_ms */
    int64_t window_ms;       /* beginning of the current period (WINDOW_MS) for which sends are counted */
    uint32_t sends, refused; /* numbers of sends received and refused since window_ms */
    uint32_t of_one;         /* majority vote (Boyer-Moore): sends of the connection `one` minus those of all others */
    uint64_t one;
    int64_t idle_us; /* time since window_ms when the loop had nothing to do */
    int64_t left_us; /* time that may still be spent on refusals */
    /* time spent on refusals beyond one part in REFUSING_PART; reading from refused connections is delayed for it */
    int64_t owed_us;
    int64_t last_us;    /* time when the last send was handled */
    int64_t excused_us; /* until then the loop catches up after a stall */
    bool last_refused;
    /* Numbers of recently accepted messages: of all senders, and by hash of the topic, the user and the connection. */
    uint32_t taken, of_topic[OVERLOAD_SENDERS], of_user[OVERLOAD_SENDERS], of_conn[OVERLOAD_SENDERS];
    uint64_t shares; /* sum of the senders' shares over the messages counted in `taken`, for the average share */
    /* Used by send_busy.c, which reads the clock only once for several messages. */
    int64_t clock_ns, round_ns;
    uint32_t clock_uses;
};

struct overload_sender {
    uint64_t topic, user, conn; /* hash values of the sender's topic, user name and connection */
    /* the connection belongs to another broker or a proxy and carries messages of many senders */
    bool many;
};

struct overload_time {
    int64_t now_us;
    int64_t waited_us; /* time that the send waited to be read */
    int64_t idle_us;   /* idle time of the loop before this round; 0 after the first message of a round */
    /* limit for the waiting time of sends (waitTimeMillsInSendQueue), beyond which the loop counts as overloaded */
    int64_t patience_ms;
    /* Reading from the connection was postponed with much unread data, so the send may have waited longer than
     * waited_us. */
    bool old;
};

/* Returns whether to refuse a send. must: accept it even during an overload. */
bool overload_refuses(struct overload *o, const struct overload_sender *s, const struct overload_time *t, bool must);
/* Returns for how long to stop reading from a connection after one of its sends was refused. */
int64_t overload_put_off_ms(const struct overload *o);

#endif
