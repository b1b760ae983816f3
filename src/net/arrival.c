#include "net/arrival.h"

#include "net/loop_internal.h"

bool net_frame_is_arriving(const struct net_conn *c, int64_t within_ms)
{
    return (c->page || c->in.len) && c->loop->now_ms - c->last_active_ms < within_ms;
}
