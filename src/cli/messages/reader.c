/*
 * The pulls of a reader. While it follows a topic, each queue has one long poll in flight. In a fixed range a few have one:
 * those that are furthest behind in time, so that the queues advance together and little waits in buffers.
 *
 * An offset advances only past messages that the caller has taken, or that were reported as a gap.
 */
#include "base/array.h"
#include "base/need.h"
#include "cli/messages/progress.h"
#include "cli/messages/reader_int.h"
#include "message/first_time.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    IN_FLIGHT = 8,
    BATCH = 256,
    SUSPEND_MS = 15000,
    RESPONSE_MS = 10000,
    WAIT_MS = 200,
    PAUSE_MS = 200,
    ROUTE_MS = 10000,
    ROUTE_SOON_MS = 1000,
    INNER_BATCH = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP,
};

struct reader_loop {
    struct topic_reader *r;
    struct msg_view *views; /* messages of the current response */
    size_t count, cap;
    size_t failing;   /* number of parts whose last request has failed */
    int64_t route_ms; /* when the route was last asked for */
    bool told;        /* the user knows of the current failure */
};

static bool is_done(const struct reader_part *p)
{
    return p->offset >= p->end;
}

/* ---- failures ---- */

static void tell(struct reader_loop *g, const struct err *why)
{
    if (!g->told)
        progress_note("%s; trying again", why->text);
    g->told = true;
}

/* Has the part asked again after a pause. Returns -1 with err if it has failed for too long. */
static int retry(struct reader_loop *g, struct reader_part *p, const struct err *why, struct err *err)
{
    int64_t now = clock_mono_ms();
    p->ticket = 0;
    p->retry_ms = now + PAUSE_MS;
    if (p->failing_ms == 0) {
        p->failing_ms = now;
        g->failing++;
    }
    if (g->r->patience_ms && now - p->failing_ms >= g->r->patience_ms)
        return err_set(err, EIO, "cannot read queue %d of broker %.*s: %s", p->queue.id, STR_ARG(p->queue.broker_name),
                       why->text);
    if (rmq_is_lost(why) || now - p->failing_ms >= ROUTE_SOON_MS)
        tell(g, why);
    return 0;
}

/* Repeats the requests in flight on a connection that has failed. */
static int retry_all(struct reader_loop *g, const char *address, const struct err *why, struct err *err)
{
    for (size_t i = 0; i < g->r->part_count; i++) {
        struct reader_part *p = &g->r->parts[i];
        if (p->ticket && strcmp(p->queue.address, address) == 0 && retry(g, p, why, err))
            return -1;
    }
    return 0;
}

/* Repeats requests that got no response. Only called when nothing has arrived, as the caller may have been slow itself. */
static int retry_overdue(struct reader_loop *g, struct err *err)
{
    int64_t before = clock_mono_ms() - RESPONSE_MS - (g->r->ends ? 0 : SUSPEND_MS);
    for (size_t i = 0; i < g->r->part_count; i++) {
        struct reader_part *p = &g->r->parts[i];
        struct err why;
        if (p->ticket == 0 || p->asked_ms > before)
            continue;
        err_set(&why, ETIMEDOUT, "no response from %s", p->queue.address);
        if (retry(g, p, &why, err))
            return -1;
    }
    return 0;
}

static int refused(struct reader_loop *g, struct reader_part *p, const struct err *why, struct err *err)
{
    if (g->r->sql && rmq_has_remark(why, REMARK_NO_SQL))
        return err_set(err, why->code,
                       "%s; allow it by enablePropertyFilter=true (crocket server --set, or crocket admin "
                       "updateBrokerConfig)",
                       why->text);
    if (rmq_remedy(why) & REM_AGAIN)
        return retry(g, p, why, err);
    *err = *why;
    return -1;
}

/* ---- requests ---- */

/* Starts a pull. If the broker is unreachable, its other queues pause too, so that they do not each wait for a timeout. */
static int ask(struct reader_loop *g, struct reader_part *p, struct err *err)
{
    struct topic_reader *r = g->r;
    const struct rmq_pull pull = {.group = r->group,
                                  .expression = r->sql ? r->sql : r->tags,
                                  .type = r->sql ? "SQL92" : NULL,
                                  .offset = p->offset,
                                  .suspend_ms = r->ends ? 0 : SUSPEND_MS,
                                  .max_messages = BATCH,
                                  .peeks = true};
    struct err why;
    p->asked_ms = clock_mono_ms();
    if (rmq_pull_begin(&r->pulls, &p->queue, &pull, &p->ticket, &why) == 0)
        return 0;
    int64_t now = clock_mono_ms();
    int rc = retry(g, p, &why, err) || retry_all(g, p->queue.address, &why, err) ? -1 : 0;
    for (size_t i = 0; i < r->part_count; i++)
        if (strcmp(r->parts[i].queue.address, p->queue.address) == 0)
            r->parts[i].retry_ms = now + PAUSE_MS + (now - p->asked_ms);
    return rc;
}

/* Returns the part of a fixed range to ask next; NULL if none may be asked now. */
static struct reader_part *furthest_behind(const struct topic_reader *r)
{
    struct reader_part *found = NULL;
    size_t in_flight = 0, lane = SIZE_MAX;
    int64_t now = clock_mono_ms();
    for (size_t i = 0; i < r->part_count; i++) {
        struct reader_part *p = &r->parts[i];
        if (is_done(p) || p->lane == lane) /* a part waits for the earlier ones of its lane */
            continue;
        lane = p->lane;
        in_flight += p->ticket != 0;
        if (p->ticket == 0 && p->retry_ms <= now && (found == NULL || p->time_ms < found->time_ms))
            found = p;
    }
    return in_flight < IN_FLIGHT ? found : NULL;
}

static int ask_parts(struct reader_loop *g, struct err *err)
{
    struct topic_reader *r = g->r;
    struct reader_part *p;
    for (size_t i = 0; r->ends && i < IN_FLIGHT && (p = furthest_behind(r)); i++)
        if (ask(g, p, err))
            return -1;
    for (size_t i = 0; !r->ends && i < r->part_count; i++)
        if (r->parts[i].ticket == 0 && r->parts[i].retry_ms <= clock_mono_ms() && ask(g, &r->parts[i], err))
            return -1;
    return 0;
}

/* ---- responses ---- */

/* Reports that the broker has skipped the offsets [from, to). Without a filter or compaction, these messages are lost. */
static void check_skipped(struct topic_reader *r, const struct reader_part *p, const struct rmq_pulled *pulled,
                          int64_t from, int64_t to)
{
    bool expired = from < pulled->min_offset;
    to = to < p->end ? to : p->end;
    if (from >= to || !r->ends || r->is_compacted || (!expired && (r->tags || r->sql)))
        return;
    reader_gap(r, "%" PRId64 " messages from %.*s:%d:%" PRId64 " on %s", to - from, STR_ARG(p->queue.broker_name),
               p->queue.id, from, expired ? "expired before they were read" : "are damaged");
}

static void add_view(struct reader_loop *g, const struct reader_part *p, const struct msg_view *v)
{
    struct topic_reader *r = g->r;
    int64_t time_ms = msg_first_time(&v->m);
    if (v->m.queue_offset < p->offset || v->m.queue_offset >= p->end)
        return;
    if (v->m.queue_offset == p->end - 1 && p->last_time_ms && time_ms != p->last_time_ms)
        reader_gap(r,
                   "the last messages before %.*s:%d:%" PRId64
                   " were lost in a failover, and newer ones have their offsets",
                   STR_ARG(p->queue.broker_name), p->queue.id, p->end);
    if ((r->ends && time_ms < r->from_ms) || (r->until_ms && time_ms >= r->until_ms) ||
        !msg_tag_wanted(str_from(r->tags), v->m.properties))
        return;
    need_ok(ARRAY_ROOM(g->views, &g->cap, g->count + 1));
    g->views[g->count++] = *v;
}

/* Adds the messages of a record: in a batch topic it has several. Returns the offset after them; -1 if it is malformed. */
static int64_t add_record(struct reader_loop *g, const struct reader_part *p, struct msg_view v)
{
    struct str rest = v.m.body;
    struct msg_batch_entry e;
    bool bad = false;
    if ((v.m.sys_flag & INNER_BATCH) != INNER_BATCH) {
        add_view(g, p, &v);
        return v.m.queue_offset + 1;
    }
    v.m.sys_flag &= ~INNER_BATCH;
    for (; msg_batch_next(&rest, &e, &bad); v.m.queue_offset++) {
        v.m.flag = e.flag;
        v.m.body = e.body;
        v.m.properties = e.properties;
        add_view(g, p, &v);
    }
    return bad ? -1 : v.m.queue_offset;
}

/* Collects the wanted messages of a response. Returns the offset of the next pull; -1 if the response is malformed. */
static int64_t collect(struct reader_loop *g, struct reader_part *p, struct rmq_pulled *pulled)
{
    int64_t expected = p->offset;
    struct msg_view v;
    g->count = 0;
    while (pulled->code == RESP_SUCCESS && pulled->body.len && expected >= 0) {
        if (!rmq_next_message(&pulled->body, &v) || v.m.queue_offset > INT64_MAX / 2)
            return -1;
        if (g->r->verifies && !msg_body_crc_ok(&v))
            continue;
        check_skipped(g->r, p, pulled, expected, v.m.queue_offset);
        expected = add_record(g, p, v);
        p->time_ms = v.m.store_time;
    }
    if (expected < 0)
        return -1;
    if (!g->r->ends)
        return pulled->next_offset;
    /* A range has its own offsets: a reset of the group's offset, or a queue that ends too early, does not move them. */
    int64_t next = pulled->code == RESP_PULL_OFFSET_MOVED ? pulled->min_offset : pulled->next_offset;
    next = next < p->offset ? p->offset : next < p->end ? next : p->end;
    check_skipped(g->r, p, pulled, expected, next);
    return next;
}

static int deliver(struct reader_loop *g, struct reader_part *p, struct rmq_pulled *pulled, struct err *err)
{
    struct topic_reader *r = g->r;
    struct err why;
    size_t taken = 0;
    int64_t next = collect(g, p, pulled);
    if (next < 0)
        return err_set(err, EPROTO, "cannot read the messages that %s has sent of queue %d, from offset %" PRId64,
                       p->queue.address, p->queue.id, p->offset);
    if (r->ends && next == p->offset) {
        err_set(&why, 0, "%s does not deliver offset %" PRId64 " of queue %d, which ends at %" PRId64 " there",
                p->queue.address, p->offset, p->queue.id, pulled->max_offset);
        return retry(g, p, &why, err);
    }
    g->failing -= p->failing_ms != 0;
    g->told &= g->failing > 0;
    p->failing_ms = 0;
    int rc = r->take(r->arg, p, g->views, g->count, &taken, err);
    next = taken < g->count ? g->views[taken].m.queue_offset : next;
    r->done += r->ends ? next - p->offset : 0;
    p->offset = next;
    return rc;
}

/* Waits a moment for a response and handles it. Returns as take() does. */
static int receive(struct reader_loop *g, struct err *err)
{
    struct topic_reader *r = g->r;
    struct rmq_pulled pulled;
    const char *address = NULL;
    int32_t ticket = 0;
    struct err why;
    int rc = rmq_pull_next(&r->pulls, WAIT_MS, &address, &ticket, &pulled, &why);
    if (ticket == 0)
        return rc == 0 ? 0 : address == NULL ? retry_overdue(g, err) : retry_all(g, address, &why, err);
    for (size_t i = 0; i < r->part_count; i++) {
        struct reader_part *p = &r->parts[i];
        if (p->ticket != ticket)
            continue;
        p->ticket = 0;
        return rc ? refused(g, p, &why, err) : deliver(g, p, &pulled, err);
    }
    return 0; /* a late response to a request that was repeated */
}

static void refresh_if_due(struct reader_loop *g)
{
    struct err why;
    if (clock_mono_ms() - g->route_ms < (g->failing || g->r->part_count == 0 ? ROUTE_SOON_MS : ROUTE_MS))
        return;
    if (reader_refresh(g->r, &why))
        tell(g, &why);
    g->route_ms = clock_mono_ms();
}

int reader_run(struct topic_reader *r, struct err *err)
{
    struct reader_loop g = {.r = r, .route_ms = clock_mono_ms()};
    int rc = 0;
    while (rc == 0 && !(r->ends && r->done == r->total) && !(r->stop && *r->stop)) {
        refresh_if_due(&g);
        rc = ask_parts(&g, err) ? -1 : receive(&g, err);
    }
    free(g.views);
    return rc < 0 ? -1 : 0;
}
