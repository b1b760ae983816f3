/* Above the budget, a connection gets messages only when it has sent its output, and then a share of what is left up to
 * twice the budget. */
#include "base/log.h"
#include "net/loop_internal.h"
#include "net/output_budget.h"
#include "os/limits.h"
#include <netinet/in.h>
#include <netinet/tcp.h>

enum {
    SHARES = 256,
    FETCH_SHARES = 32, /* larger shares, since long polls of idle queues use them too */
    CHECK_MS = 50,
    STALL_MS = 5000,
    FIRST_ESTIMATE = 256 * 1024,
    FETCH_MS = 500,        /* a fetch that takes longer is a long poll that has found nothing */
    SLOW_FETCH_MS = 10000, /* the same while memory is short and large responses come late */
    SOCKET_MAX = 4 << 20,  /* the kernel's default */
};

_Atomic int64_t net_output_excess;
static int64_t budget, memory;

static void find_budget(void)
{
    memory = host_memory();
    budget = net_frame_limit_of_host();
    net_output_excess -= budget;
}

static struct net_conn *conn_of(struct net_ref r)
{
    return r.loop && r.loop == net_loop_current() ? net_ref_get(r) : NULL;
}

static void check_soon(struct net_conn *c)
{
    if (c->budget.check.heap_index == 0)
        net_timer_set(c->loop, &c->budget.check, CHECK_MS);
}

/* ---- counting ---- */

void net_output_count(struct net_conn *c)
{
    struct conn_budget *b = &c->budget;
    if (c->out.len == 0 || c->out.len > b->filled)
        b->filled = c->out.len;
    size_t buffer = c->out.len && c->out.cap <= NET_SPARE_MAX ? c->out.cap : b->filled; /* others may have filled it */
    int64_t bytes = (int64_t)buffer + b->held + b->reserved + b->awaited;
    if (bytes <= NET_KEEP_BUFFER || !c->accepted)
        bytes = 0;
    if (bytes != b->counted)
        net_output_excess += bytes - b->counted;
    b->counted = bytes;
}

void net_output_set_held(struct net_conn *c, int64_t bytes)
{
    if (c->budget.held == bytes)
        return;
    c->budget.held = bytes;
    net_output_count(c);
}

void net_output_reserve(struct net_ref to, int64_t bytes)
{
    struct net_conn *c = conn_of(to);
    if (c == NULL)
        return;
    c->budget.reserved += bytes;
    assert(c->budget.reserved >= 0);
    net_output_count(c);
}

/* ---- waiting for room ---- */

static uint32_t room_of(const struct net_conn *c)
{
    const struct conn_budget *b = &c->budget;
    int64_t excess = net_output_excess;
    if (excess <= 0)
        return b->awaited < budget / 8 ? UINT32_MAX : 0; /* limits what a wrong estimate can cost */
    /* Otherwise slow readers would at once take back all that they free. */
    int64_t left = (c->loop->now_ms < b->lags_until_ms ? budget / 2 : budget) - excess;
    if (c->writable_wanted || (int64_t)net_conn_unsent(c) + b->held + b->reserved >= left / SHARES ||
        b->awaited >= left / FETCH_SHARES)
        return 0;
    return (uint32_t)(left / SHARES);
}

uint32_t net_output_room(struct net_ref to)
{
    const struct net_conn *c = conn_of(to);
    if (c == NULL)
        return UINT32_MAX;
    return list_empty(&c->budget.waiting) || c->budget.wakes ? room_of(c) : 0;
}

void net_output_wait(struct net_ref to, struct net_room_wait *w)
{
    struct net_conn *c = conn_of(to);
    if (c == NULL)
        return;
    if (net_output_is_short())
        LOG_LIMITED(
            LOG_WARN, "net",
            "pulls and pops shrink or wait: unsent responses take over %lld MiB. Look for slow consumers, or add memory",
            (long long)(budget >> 20));
    list_add_tail(&c->budget.waiting, &w->node);
    check_soon(c);
}

static void wake_first(struct net_conn *c)
{
    struct net_room_wait *w = LIST_ENTRY(list_pop(&c->budget.waiting), struct net_room_wait, node);
    c->budget.wakes = true;
    w->fn(w);
    c->budget.wakes = false;
}

static bool lags(const struct net_conn *c)
{
    return c->budget.counted && (c->writable_wanted || c->budget.held);
}

static bool has_stalled(const struct net_conn *c)
{
    struct tcp_info tcp;
    return lags(c) && list_empty(&c->flush_node) &&
           getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &tcp, &(socklen_t){sizeof tcp}) == 0 &&
           tcp.tcpi_last_data_sent >= STALL_MS;
}

static void check(struct net_loop *l, struct net_timer *t)
{
    struct net_conn *c = LIST_ENTRY(t, struct net_conn, budget.check);
    if (net_output_excess >= budget / 2 - SHARES && has_stalled(c)) {
        net_conn_no_memory(c, "responses that it does not read");
        return;
    }
    while (!list_empty(&c->budget.waiting) && room_of(c)) {
        wake_first(c);
        if (net_round_is_over(l)) {
            net_conn_written(c); /* goes on in the next round */
            break;
        }
    }
    if (lags(c) || !list_empty(&c->budget.waiting))
        check_soon(c);
}

void net_output_flushed(struct net_conn *c)
{
    net_output_count(c);
    if (lags(c)) {
        c->budget.lags_until_ms = c->loop->now_ms + 2 * CHECK_MS;
        check_soon(c);
    }
    if (!list_empty(&c->budget.waiting) && room_of(c))
        net_timer_set(c->loop, &c->budget.check, 0);
}

/* ---- responses of other servers ---- */

static void set_estimate(struct net_fetch *f, struct net_conn *c, int64_t bytes)
{
    c->budget.awaited += bytes - f->estimate;
    f->estimate = bytes;
    net_output_count(c);
}

static void fetch_is_late(struct net_loop *l, struct net_timer *t)
{
    struct net_fetch *f = LIST_ENTRY(t, struct net_fetch, timer);
    if (l->now_ms - l->fetched_late_ms < 2 * FETCH_MS && l->now_ms - f->since_ms < SLOW_FETCH_MS)
        net_timer_set(l, t, FETCH_MS);
    else
        net_fetch_end(f, 0);
}

bool net_fetch_begin(struct net_fetch *f)
{
    struct net_conn *c = conn_of(f->to);
    if (c == NULL)
        return true;
    if (net_output_room(f->to) == 0) {
        net_output_wait(f->to, &f->wait);
        return false;
    }
    if (c->budget.estimate == 0)
        c->budget.estimate = FIRST_ESTIMATE + c->loop->last_estimate;
    set_estimate(f, c, c->budget.estimate);
    f->since_ms = c->loop->now_ms;
    f->timer.fn = fetch_is_late;
    net_timer_set(c->loop, &f->timer, FETCH_MS);
    return true;
}

void net_fetch_end(struct net_fetch *f, size_t response_bytes)
{
    if (f->timer.fn == NULL) /* it has not begun */
        return;
    net_timer_cancel(f->to.loop, &f->timer);
    struct net_conn *c = conn_of(f->to);
    if (c == NULL)
        return;
    int64_t bytes = (int64_t)response_bytes, least = c->budget.estimate;
    if (f->estimate) /* slowly while there are messages: the other server may shrink its responses only for now */
        least = f->estimate - f->estimate / (bytes ? 8 : 2);
    c->loop->last_estimate = c->budget.estimate = bytes > least ? bytes : least;
    set_estimate(f, c, 0);
    if (bytes <= NET_KEEP_BUFFER || !net_output_is_short())
        return;
    if (c->loop->now_ms - f->since_ms > FETCH_MS / 2)
        c->loop->fetched_late_ms = c->loop->now_ms;
    if (budget + net_output_excess > memory / 2) /* many estimates were far too low */
        net_conn_no_memory(c, "the response of another server");
}

/* ---- connections ---- */

void net_output_accepted(const struct net_conn *c)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, find_budget);
    /* A container also pays for what waits in its sockets. */
    int unsent = (int)(2 * budget / SHARES);
    if (unsent < SOCKET_MAX)
        setsockopt(c->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
}

void net_output_init(struct net_conn *c)
{
    list_init(&c->budget.waiting);
    c->budget.check.fn = check;
}

void net_output_free(struct net_conn *c)
{
    while (!list_empty(&c->budget.waiting))
        wake_first(c);
    net_timer_cancel(c->loop, &c->budget.check);
    net_output_excess -= c->budget.counted;
}
