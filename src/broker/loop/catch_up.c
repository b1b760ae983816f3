/*
 * Limits the time that an event loop spends on pulls of old messages, in periods (turns) of 10 ms. Once they have used
 * their share of a turn, further pulls of old messages wait in a list until the next turn, which begins with the first
 * in the list. There is no limit while the loop has no new messages to process, nor while it has delivered fewer bytes
 * of old messages in this turn than the log has grown since the beginning of the previous turn.
 */
#include "broker/loop/catch_up.h"

#include "broker/loop/broker_loop.h"
#include "broker/loop/overload.h"

enum {
    TURN_MS = 10,       /* length of a period, and the longest time that old messages can delay a new one */
    NEW_FOR_MS = 100,   /* without a new message for this time, pulls of old messages may use all of the loop's time */
    PERCENT_NS = 10000, /* ns in one percent of a ms */
    OVERLOAD_SHARE = 1, /* share of the loop's time for old messages while sends are refused, in percent */
    SENT_BYTES_PER_NS = 2, /* speed of sendfile */
};

void catch_up_init(struct broker_loop *bl)
{
    list_init(&bl->catch_up.waiting);
}

void catch_up_free(struct broker_loop *bl)
{
    net_timer_cancel(bl->loop, &bl->catch_up.timer);
    LIST_POP_EACH(w, &bl->catch_up.waiting, struct loop_waiter, node)
    w->drop(w);
}

/* Begins the next period of 10 ms if the current one is over. */
static void turn(struct broker_loop *bl)
{
    struct catch_up *c = &bl->catch_up;
    int64_t now = net_loop_now_ms(bl->loop);
    if (now - c->turn_ms < TURN_MS)
        return;
    c->log_end_before = c->log_end;
    c->log_end = store_log_end(bl->broker->store);
    c->turn_ms = now;
    c->spent_ns = c->given = 0;
}

void catch_up_new(struct broker_loop *bl)
{
    bl->catch_up.new_ms = net_loop_now_ms(bl->loop);
}

static bool has_time(struct broker_loop *bl)
{
    struct catch_up *c = &bl->catch_up;
    int64_t share = bl->broker->conf->catchUpShare;
    if (share >= 100 || net_loop_now_ms(bl->loop) - c->new_ms > NEW_FOR_MS)
        return true;
    if (bl->overload->is_on && net_loop_now_ms(bl->loop) - bl->overload->last_us / 1000 < NEW_FOR_MS)
        return c->spent_ns < TURN_MS * OVERLOAD_SHARE * PERCENT_NS;
    return c->spent_ns < TURN_MS * share * PERCENT_NS ||
           c->given < store_log_end(bl->broker->store) - c->log_end_before;
}

static void next_turn(struct net_loop *loop, struct net_timer *t)
{
    struct broker_loop *bl = LIST_ENTRY(t, struct broker_loop, catch_up.timer);
    struct list due;
    turn(bl);
    list_take(&due, &bl->catch_up.waiting);
    /* Pulls that would exceed the limit for this period of 10 ms are added to the waiting list again, in the same
     * order. */
    /* NOLINTNEXTLINE(clang-analyzer-core.StackAddressEscape): `due` is empty after this loop */
    LIST_POP_EACH(w, &due, struct loop_waiter, node)
    w->wake(bl, w);
}

bool catch_up_waits(struct broker_loop *bl, struct loop_waiter *w)
{
    struct catch_up *c = &bl->catch_up;
    turn(bl);
    if (has_time(bl))
        return false;
    if (list_empty(&c->waiting)) {
        c->timer.fn = next_turn;
        net_timer_set(bl->loop, &c->timer, c->turn_ms + TURN_MS - net_loop_now_ms(bl->loop));
    }
    list_add_tail(&c->waiting, &w->node);
    atomic_fetch_add_explicit(&c->waits, 1, memory_order_relaxed);
    return true;
}

void catch_up_spent(struct broker_loop *bl, int64_t ns, int64_t given)
{
    /* Sending comes later in the round. It takes about as long as finding the messages, and longer for large ranges,
     * which are found at once. */
    int64_t by_size = given / SENT_BYTES_PER_NS;
    bl->catch_up.spent_ns += ns + (by_size > ns ? by_size : ns);
    bl->catch_up.given += given;
}
