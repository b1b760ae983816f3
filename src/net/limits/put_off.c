/*
 * Postpones reading from connections whose requests are being refused, since that takes time that others need. TCP
 * holds back what their peers send. Reading is resumed
 *
 *   - when the loop has nothing else to do: for the connection postponed last, as little has arrived from it since;
 *   - after the requested time: for the one postponed first, so that each gets its turn.
 *
 * This happens for one connection at a time, until all waiting data is read. What arrives afterwards is new, and may
 * well be served.
 *
 * With many such connections this takes long, but their clients need the refusal to try another broker. So data that
 * has waited for LATE_MS is read in any case, while the connection stays postponed: if all were read normally again,
 * other connections would have to wait. The longer the first connection has waited, the larger is the share of time for
 * this: a fiftieth after 25 ms, a quarter after 90 ms.
 */
#include "net/limits/put_off.h"

#include "net/loop_internal.h"
#include "os/clock.h"
#include <sys/epoll.h>
#include <sys/ioctl.h>

enum {
    NEXT_MS = 10,
    LATE_MS = 25,
    ALL_MS = 180, /* a connection postponed for this long would get all of the loop's time, but see MOST_MS */
    MOST_MS = 90, /* wait in ms after which the share of the loop's time for postponed connections no longer grows */
};

static void has_caught_up(struct net_conn *c)
{
    c->lags = c->is_old = false;
    if (c->loop->draining == c)
        c->loop->draining = NULL;
}

void net_put_off_forget(struct net_conn *c)
{
    has_caught_up(c);
    list_del(&c->put_off);
}

static void go_on(struct net_conn *c)
{
    int waiting;
    list_del(&c->put_off);
    c->loop->draining = c;
    if (ioctl(c->fd, FIONREAD, &waiting) == 0 && waiting == 0) { /* all waiting data is read: what arrives now is new */
        net_waited_paused(c);
        has_caught_up(c);
    }
    net_conn_resume(c);
}

static void next_turn(struct net_loop *l, struct net_timer *t)
{
    if (l->draining == NULL && !list_empty(&l->put_off))
        go_on(LIST_ENTRY(l->put_off.prev, struct net_conn, put_off));
    if (!list_empty(&l->put_off))
        net_timer_set(l, t, NEXT_MS);
}

void net_conn_put_off(struct net_conn *c, int64_t ms)
{
    net_assert_on_loop(c->loop);
    c->put_off_ms = c->reads_always ? 0 : ms;
}

void net_conn_read_always(struct net_conn *c)
{
    net_assert_on_loop(c->loop);
    c->reads_always = true;
}

bool net_conn_reads_always(const struct net_conn *c)
{
    return c->reads_always;
}

bool net_conn_lags(const struct net_conn *c)
{
    return c->lags;
}

bool net_conn_is_old(const struct net_conn *c)
{
    return c->is_old;
}

void net_put_off_begin(struct net_conn *c, bool more)
{
    struct net_loop *l = c->loop;
    int64_t ms = c->put_off_ms;
    c->put_off_ms = 0;
    if (c->lags && !more) {
        has_caught_up(c);
        return;
    }
    if (ms == 0 || c->paused || c->close_why)
        return;
    list_add_tail(c->lags ? &l->put_off : l->put_off.next, &c->put_off);
    has_caught_up(c);
    c->lags = true;
    c->is_old = more;
    if (c->rest <= 0)
        c->rest = 1; /* counts data that arrives later as waiting from this time on */
    if (!l->reads_late) {
        l->next_turn.fn = next_turn;
        net_timer_set(l, &l->next_turn, ms);
    }
    net_conn_pause(c);
}

/* Returns the connection postponed first if its data has waited for long, or NULL. */
static struct net_conn *find_late(const struct net_loop *l)
{
    struct net_conn *c = LIST_ENTRY(l->put_off.prev, struct net_conn, put_off);
    return !list_empty(&l->put_off) && l->now_ms - c->since_ms >= LATE_MS ? c : NULL;
}

static void read_late(struct net_conn *c)
{
    net_put_off_forget(c);
    net_conn_resume(c);
    if (!c->paused && !c->stopped_by_output)
        net_conn_ready(c->loop, &c->source, EPOLLIN);
}

/* Returns how long the loop has worked between two times that are at most a round apart. What exceeds a round is time in
 * which the process did not run, as under a limit on its processor time. */
static int64_t worked_ns(int64_t from, int64_t to)
{
    return to - from < NET_ROUND_NS ? to - from : NET_ROUND_NS;
}

void net_put_off_late(struct net_loop *l, int64_t last_round_ns)
{
    struct net_conn *c = find_late(l);
    if (c == NULL)
        return;
    int64_t waited_ms = l->now_ms - c->since_ms, ms = waited_ms < MOST_MS ? waited_ms : MOST_MS, from = l->round_ns;
    l->late_left_ns = l->late_left_ns < 0 ? l->late_left_ns : 0; /* time that was not used in the last round is lost */
    l->late_left_ns += worked_ns(last_round_ns, from) / ALL_MS * ms / ALL_MS * ms;
    l->reads_late = true;
    /* Requests that are read after the round is over are handled in later turns, which this budget does not count. */
    for (; l->late_left_ns > 0 && c && !net_round_is_over(l); c = find_late(l)) {
        read_late(c);
        int64_t now = clock_mono_ns();
        l->late_left_ns -= worked_ns(from, now);
        from = now;
    }
    l->reads_late = false;
}

void net_put_off_idle(struct net_loop *l)
{
    if (l->draining)
        has_caught_up(l->draining);
    if (!list_empty(&l->put_off))
        go_on(LIST_ENTRY(l->put_off.next, struct net_conn, put_off));
}
