#include "wire/remoting/progress.h"

#include "base/minmax.h"
#include "wire/remoting/command.h"

enum { LOOK_MS = 100, REPORT_MS = 500 };

int64_t rem_stall_end_ms(struct rem_stall stall, const struct rem_link *link)
{
    return (stall.is_awaited ? min_i64(link->progress_ms, link->busy_ms) : link->progress_ms) + stall.ms;
}

static void report_to(struct net_conn *client)
{
    struct rem_frame f;
    rem_frame_begin(&f, net_conn_out(client), RESP_SEND_PROGRESS);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, 0, STR_NULL);
    rem_frame_finish(&f, 0);
    net_conn_written(client);
}

static void report_to_clients(struct net_loop *loop, struct rem_progress *p)
{
    int64_t now = net_loop_now_ms(loop);
    const struct net_conn *last = NULL;
    if (now - p->reported_ms < REPORT_MS || now - min_i64(p->link.progress_ms, p->link.busy_ms) > LOOK_MS)
        return;
    p->reported_ms = now;
    LIST_EACH(s, &p->sends, struct rem_open_send, node) {
        struct net_conn *client = s->client.loop == loop ? net_ref_get(s->client) : NULL;
        if (client && client != last)
            report_to(client);
        last = client;
    }
}

static void look(struct net_loop *loop, struct net_timer *t)
{
    struct rem_progress *p = LIST_ENTRY(t, struct rem_progress, look);
    const struct rem_look before = p->last;
    if (list_empty(&p->sends)) {
        p->last = (struct rem_look){0};
        return;
    }
    const struct net_delivery now = net_conn_delivery(p->conn);
    int64_t oldest_end = LIST_ENTRY(p->sends.next, struct rem_open_send, node)->end;
    bool has_moved = now.delivered > before.delivery.delivered;
    /* The machine of a broker that hangs goes on taking bytes, so those behind the oldest send prove nothing. */
    if (has_moved && before.is_in_transit)
        p->link.progress_ms = net_loop_now_ms(loop);
    /* Bytes also wait at the first look after a machine has died. */
    if (has_moved && before.delivery.queued > 0 && now.queued > 0)
        p->link.busy_ms = net_loop_now_ms(loop);
    p->last = (struct rem_look){now, p->end, now.delivered < oldest_end && oldest_end <= before.end};
    report_to_clients(loop, p);
    net_timer_set(loop, t, LOOK_MS);
}

void rem_progress_init(struct rem_progress *p)
{
    *p = (struct rem_progress){.look.fn = look};
    list_init(&p->sends);
}

void rem_progress_add(struct rem_progress *p, struct rem_open_send *s, struct net_conn *c, size_t body_len, bool watch)
{
    /* A request that waits for the nonce is not in the output yet, but its body follows the one before it. */
    p->end = max_i64(net_conn_sent(c) + (int64_t)net_conn_unsent(c), p->end + (int64_t)body_len);
    p->conn = c;
    s->begin = p->end - (int64_t)body_len;
    s->end = p->end;
    list_add_tail(&p->sends, &s->node);
    if (watch && p->look.heap_index == 0)
        net_timer_set(net_conn_loop(c), &p->look, LOOK_MS);
}

void rem_progress_answered(struct rem_progress *p, const struct rem_open_send *s)
{
    if (p->sends.next == &s->node)
        p->link.progress_ms = net_loop_now_ms(net_conn_loop(p->conn));
}

void rem_progress_reported(struct rem_progress *p)
{
    if (!list_empty(&p->sends))
        p->link.progress_ms = p->link.busy_ms = net_loop_now_ms(net_conn_loop(p->conn));
}

bool rem_progress_is_blocked(const struct rem_progress *p, const struct rem_open_send *s)
{
    return net_conn_sent(p->conn) <= s->begin && net_conn_delivery(p->conn).queued > 0;
}

void rem_progress_stop(struct rem_progress *p)
{
    if (p->conn)
        net_timer_cancel(net_conn_loop(p->conn), &p->look);
}
