/*
 * Decides when an event loop refuses sends. An overload means that sends wait for long again and again, not that many
 * wait at once: short bursts are stored, and so are messages that arrived while the loop stood still. The loop
 * counts as overloaded when a send has waited for longer than the limit (waitTimeMillsInSendQueue), and sends have been
 * waiting for more than half of the limit during at least that time. From then on, sends that have waited for more than
 * half of the limit are refused. So the loop always has work, and answers stored messages soon. A shorter limit would
 * cost more than it saves, since reading a few messages at a time makes each more expensive. The overload ends after a
 * window with few refusals, or one in which the loop had time left.
 *
 * A refusal takes a quarter of the time of a stored message. Refusals never get more time than storing: otherwise a
 * large enough flood would leave none for it, so messages are then stored although they have waited too long.
 * Connections with refused messages are read later (net/limits/put_off.h), so that refusals take at most a twelfth of
 * the time.
 *
 * Half of the limit applies to a sender with an average share of the recently stored messages. Senders with a larger
 * share may wait for less, others for longer, and those with a much smaller share are never refused. The share is the
 * sum of the shares of the topic, the user and the connection. What the messages of a flood have in common sets them
 * apart, and what all messages have in common does not matter. This needs neither a list of senders nor their number.
 */
#include "broker/loop/overload.h"

#include <stddef.h>

#include "base/minmax.h"

enum {
    ALLOWED_US = 500, /* allowed waiting time of a message, in µs per ms of patience_ms: half of it */
    WINDOW_MS = 200,
    MANY = 100, /* an overload ends after a period of WINDOW_MS in which at most one in MANY sends was refused */
    /* An overload ends after a period of WINDOW_MS in which the loop was idle for one part in IDLE_PART. */
    IDLE_PART = 8,
    /* An overload ends if one connection has sent nearly all messages: less than one in 2 * ONE_LEAVES came from
     * others. */
    ONE_LEAVES = 8,
    ALL = 1024, /* share of a topic, user or connection that sent all recent messages */
    /* A sender whose share is above the average by ALL / WEIGHT has an allowed waiting time of 0, before the limits
     * below. */
    WEIGHT = 16,
    LEAST = 50,    /* lower limit of the allowed waiting time, in percent of that for an average sender */
    MOST = 150,    /* upper limit of the allowed waiting time, in percent of that for an average sender */
    MUCH_LESS = 4, /* messages of a sender whose share is below the average by ALL / MUCH_LESS are always accepted */
    ROUND_MS = 10, /* tolerance when deciding whether long waits follow each other without a pause */
    ONE_US = 1000, /* maximum time counted for one message: if more has passed, the loop was idle or suspended */
    MOST_LEFT_US = 50000,
    REFUSING_PART = 12, /* refusals may take one part in REFUSING_PART of the time */
    PUT_OFF_LEAST_MS = 10,
    PUT_OFF_MOST_MS = 500,
};

static void halve(uint32_t *counts, size_t n, int64_t times)
{
    for (size_t i = 0; i < n; i++)
        counts[i] >>= times;
}

/* Returns whether nearly all messages, stored or refused, come from one connection. Refusing them is useless: TCP
 * already slows that connection down, and it always has more to send. */
static bool is_from_one(const struct overload *o)
{
    return o->of_one > o->sends - o->sends / ONE_LEAVES;
}

/* Counts a message for the majority vote (Boyer-Moore): at the end of a period of WINDOW_MS `one` is the connection
 * with more than half of the messages, if there is one, and `of_one` is its lead. */
static void count_conn(struct overload *o, const struct overload_sender *s)
{
    if (o->of_one == 0)
        o->one = s->conn;
    if (s->conn == o->one && !s->many)
        o->of_one++;
    else if (o->of_one > 0)
        o->of_one--;
}

static void next_window(struct overload *o, int64_t now_ms)
{
    int64_t windows = (now_ms - o->window_ms) / WINDOW_MS;
    if (windows == 0)
        return;
    windows = windows < 31 ? windows : 31;
    halve(&o->taken, 1, windows);
    o->shares >>= windows;
    halve(o->of_topic, OVERLOAD_SENDERS, windows);
    halve(o->of_user, OVERLOAD_SENDERS, windows);
    halve(o->of_conn, OVERLOAD_SENDERS, windows);
    o->is_on =
        windows == 1 && o->refused > o->sends / MANY && o->idle_us < WINDOW_MS * 1000 / IDLE_PART && !is_from_one(o);
    o->sends = o->refused = o->of_one = 0;
    o->idle_us = 0;
    o->window_ms = now_ms;
}

/* Updates the time accounts: storing messages adds to the time left for refusals (left_us), refusing them uses it
 * up. */
static void count_time(struct overload *o, int64_t now_us, int64_t idle_us)
{
    int64_t took = now_us - o->last_us < ONE_US ? now_us - o->last_us : ONE_US;
    o->last_us = now_us;
    o->left_us += o->last_refused ? -took : took;
    o->owed_us += o->last_refused ? took : -2 * took / (REFUSING_PART - 1);
    o->owed_us -= idle_us;
    if (o->owed_us < 0)
        o->owed_us = 0;
    if (o->left_us > MOST_LEFT_US)
        o->left_us = MOST_LEFT_US;
}

/* A loop that has stood still, for the disk or the processor, gets as long again to catch up before waits count. */
static void excuse_stall(struct overload *o, const struct overload_time *t)
{
    int64_t stall_us = min_i64(t->now_us - o->last_us, t->waited_us);
    if (stall_us > max_i64(t->patience_ms, WINDOW_MS) * 1000)
        o->excused_us = max_i64(o->excused_us, t->now_us + stall_us);
}

/* Returns whether the loop is overloaded, given how long this message has waited. */
static bool is_overloaded(struct overload *o, const struct overload_time *t)
{
    int64_t now_ms = t->now_us / 1000, waited_ms = t->waited_us / 1000;
    if (t->now_us < o->excused_us)
        return false;
    if (o->is_on)
        return true;
    if (waited_ms <= t->patience_ms / 2)
        return false;
    if (now_ms - o->long_ms > t->patience_ms / 2 + ROUND_MS)
        o->long_since_ms = now_ms;
    o->long_ms = now_ms;
    return now_ms - o->long_since_ms >= t->patience_ms && waited_ms > t->patience_ms;
}

/* Returns whether a message has waited for too long, given its sender's share of all messages. */
static bool is_late(const struct overload *o, int64_t share, const struct overload_time *t)
{
    /* how far the sender's share is below the average */
    int64_t less = (o->taken ? (int64_t)(o->shares / o->taken) : share) - share;
    int64_t percent = 100 + 100 * WEIGHT * less / ALL, allowed_us = t->patience_ms * ALLOWED_US;
    percent = percent > MOST ? MOST : percent > LEAST ? percent : LEAST;
    return less < ALL / MUCH_LESS && (t->old || t->waited_us * 100 > allowed_us * percent);
}

bool overload_refuses(struct overload *o, const struct overload_sender *s, const struct overload_time *t, bool must)
{
    next_window(o, t->now_us / 1000);
    excuse_stall(o, t);
    count_time(o, t->now_us, t->idle_us);
    uint32_t *topic = &o->of_topic[s->topic % OVERLOAD_SENDERS], *user = &o->of_user[s->user % OVERLOAD_SENDERS],
             *conn = s->many ? topic : &o->of_conn[s->conn % OVERLOAD_SENDERS];
    int64_t share = ALL * ((int64_t)*topic + *user + *conn) / (o->taken ? o->taken : 1);
    o->sends++;
    count_conn(o, s);
    o->idle_us += t->idle_us;
    o->last_refused = is_overloaded(o, t) && !must && o->left_us > 0 && is_late(o, share, t);
    if (o->last_refused) {
        o->is_on = true;
        o->refused++;
        return true;
    }
    o->taken++, ++*topic, ++*user, *conn += !s->many;
    o->shares += (uint64_t)share;
    return false;
}

int64_t overload_put_off_ms(const struct overload *o)
{
    int64_t ms = o->owed_us * REFUSING_PART / 1000;
    return ms < PUT_OFF_LEAST_MS ? PUT_OFF_LEAST_MS : ms < PUT_OFF_MOST_MS ? ms : PUT_OFF_MOST_MS;
}
