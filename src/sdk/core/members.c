/*
 * Brokers know a client by its heartbeats, and need that for transaction checks, pushed replies, and lists of consumer
 * groups. Masters get heartbeats; slaves, too, if there are consumers, which may read from slaves, or producers that
 * a slave has to ask as soon as it becomes the master.
 *
 * Many members may join at the same moment, so one heartbeat for all of them follows a little later. core_tell sends it
 * at once.
 */
#include "sdk/core/core_int.h"

#include "base/log.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

enum { SOON_MS = 10, ANSWER_MS = 3000, PROBE_MS = 1000 };

static void tell_alone(struct server *s);

static void heard(void *server, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    if (answer == NULL)
        server_doubt(server);
    else if (answer->code != RESP_SUCCESS)
        tell_alone(server);
}

static void left(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
}

static size_t without_repeats(struct str *sorted, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (i == 0 || !str_eq(sorted[i], sorted[i - 1]))
            sorted[kept++] = sorted[i];
    return kept;
}

/*
 * Writes the heartbeat of the client id for replies, which has a producer group of its own. Java's broker forgets a
 * client's id when one of its producers leaves, even if it has others, and does not learn it again from their
 * heartbeats.
 */
static bool write_reply_beat(struct core *c, struct buf *out)
{
    struct str group = STR_LIT("CLIENT_REPLIES");
    struct jw w = jw_to(out);
    heartbeat_write(&w, &(struct heartbeat){.client_id = core_reply_id(c), .producers = &group, .producer_count = 1});
    return buf_ok(out);
}

/* Writes the heartbeat of the member `only`; NULL: of all members. Returns false if there is none, or when out of
 * memory. */
static bool write_beat(struct core *c, const struct core_member *only, struct buf *out)
{
    struct heartbeat h = {.client_id = core_client_id(c)};
    size_t n = 0;
    for (struct list *m = c->members.next; m != &c->members; m = m->next)
        n++;
    h.producers = calloc(n + 1, sizeof *h.producers);
    h.consumers = calloc(n + 1, sizeof *h.consumers);
    for (struct list *l = c->members.next; h.producers && h.consumers && l != &c->members; l = l->next) {
        const struct core_member *m = LIST_ENTRY(l, struct core_member, node);
        if (only && m != only)
            continue;
        if (m->consumer)
            h.consumers[h.consumer_count++] = *m->consumer;
        else
            h.producers[h.producer_count++] = m->group;
    }
    if (h.producer_count) {
        qsort(h.producers, h.producer_count, sizeof *h.producers, str_order);
        h.producer_count = without_repeats(h.producers, h.producer_count);
    }
    struct jw w = jw_to(out);
    heartbeat_write(&w, &h);
    free(h.producers);
    free(h.consumers);
    return h.producer_count + h.consumer_count && buf_ok(out);
}

static void send_beat(struct server *s, const struct buf *beat, int64_t timeout_ms, rem_done_fn done)
{
    server_ask(s, &(struct question){REQ_HEART_BEAT, NULL, NULL, buf_str(beat)}, timeout_ms, done, s);
}

static void heard_alone(void *server, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    const struct server *s = server;
    crocket_error refused;
    if (answer == NULL || answer->code == RESP_SUCCESS)
        return;
    error_refused(&refused, s->address, answer);
    LOG_LIMITED(LOG_WARN, "client", "a consumer or producer gets nothing from this broker: %s", refused.text);
}

/* Sends a separate heartbeat for each member. A broker refuses a whole heartbeat if one member lacks a permission, so
 * the others would get no messages either. */
static void tell_alone(struct server *s)
{
    struct core *c = s->core;
    for (struct list *l = c->members.next; l != &c->members; l = l->next) {
        struct buf beat = {0};
        if (write_beat(c, LIST_ENTRY(l, struct core_member, node), &beat))
            send_beat(s, &beat, ANSWER_MS, heard_alone);
        buf_free(&beat);
    }
}

static void greet_for_replies(struct server *s, void *arg)
{
    struct buf beat = {0};
    if (s->core->wants_replies && write_reply_beat(s->core, &beat))
        send_beat(s, &beat, ANSWER_MS, left);
    buf_free(&beat);
}

void members_greet(struct server *s, rem_done_fn done)
{
    struct buf beat = {0};
    greet_for_replies(s, NULL);
    if (write_beat(s->core, NULL, &beat))
        send_beat(s, &beat, done ? PROBE_MS : ANSWER_MS, done ? done : heard);
    else if (done)
        done(s, NULL, REM_CLOSED, "nothing to send: there is no producer or consumer");
    buf_free(&beat);
}

static bool has_consumers(struct core *c)
{
    for (struct list *l = c->members.next; l != &c->members; l = l->next)
        if (LIST_ENTRY(l, struct core_member, node)->consumer)
            return true;
    return false;
}

/* Calls fn for each broker that needs heartbeats. */
static void each_broker(struct core *c, void (*fn)(struct server *s, void *arg), void *arg)
{
    bool slaves = c->all_brokers.members || has_consumers(c);
    for (struct map_slot *slot = NULL; (slot = map_next(&c->brokers, slot));) {
        const struct core_broker *b = slot->value;
        for (size_t i = 0; i < b->count; i++)
            if (!b->at[i].server->given_up && (slaves || b->at[i].id == ROUTE_MASTER_ID))
                fn(b->at[i].server, arg);
    }
}

static void beat_to(struct server *s, void *beat)
{
    s->greeted = true; /* the broker knows the members from this heartbeat */
    send_beat(s, beat, ANSWER_MS, heard);
}

void core_tell(struct core *c)
{
    struct buf beat = {0};
    net_timer_cancel(c->loop, &c->soon);
    if (write_beat(c, NULL, &beat))
        each_broker(c, beat_to, &beat);
    buf_free(&beat);
    each_broker(c, greet_for_replies, NULL);
}

static void find_new(struct server *s, void *any)
{
    *(bool *)any |= !s->greeted;
}

void core_tell_replies(struct core *c)
{
    bool any = c->soon.heap_index != 0 || !c->wants_replies;
    c->wants_replies = true;
    each_broker(c, find_new, &any);
    if (any)
        core_tell(c);
}

static void beat_all(struct net_loop *l, struct net_timer *t)
{
    struct core *c = LIST_ENTRY(t, struct core, beat);
    core_tell(c);
    net_timer_set(l, t, c->conf.beat_ms);
}

static void beat_soon(struct net_loop *l, struct net_timer *t)
{
    core_tell(LIST_ENTRY(t, struct core, soon));
}

/* ---- joining and leaving ---- */

void core_join(struct core *c, struct core_member *m)
{
    net_assert_on_loop(c->loop);
    list_add_tail(&c->members, &m->node);
    members_changed(c);
}

void members_changed(struct core *c)
{
    if (c->soon.heap_index == 0)
        net_timer_set(c->loop, &c->soon, SOON_MS);
}

void members_note_route(struct core *c, struct str topic)
{
    LIST_EACH(m, &c->members, struct core_member, node) {
        if (m->route_changed)
            m->route_changed(m, topic);
    }
}

void core_count_awaited(struct core *c, int change)
{
    atomic_fetch_add(&c->awaited, change);
}

static void heard_goodbye(void *core, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    core_count_awaited(core, -1);
}

static void say_goodbye(struct server *s, void *arg)
{
    const struct question *q = arg;
    if (!s->greeted)
        return;
    core_count_awaited(s->core, 1);
    server_ask(s, q, ANSWER_MS, heard_goodbye, s->core);
}

void core_leave(struct core *c, struct core_member *m)
{
    net_assert_on_loop(c->loop);
    list_del(&m->node);
    if (core_find_member(c, m->group, m->consumer != NULL, NULL) == NULL)
        each_broker(c, say_goodbye,
                    QUESTION(REQ_UNREGISTER_CLIENT, unregister_client_req, .client_id = core_client_id(c),
                             .producer_group = m->consumer ? STR_NULL : m->group,
                             .consumer_group = m->consumer ? m->group : STR_NULL));
    all_brokers_leave(c, m); /* only now, so that slaves hear of it, too */
}

struct core_member *core_find_member(struct core *c, struct str group, bool consumer, struct core_member *after)
{
    for (struct list *l = after ? after->node.next : c->members.next; l != &c->members; l = l->next) {
        struct core_member *m = LIST_ENTRY(l, struct core_member, node);
        if ((m->consumer != NULL) == consumer && str_eq(m->group, group))
            return m;
    }
    return NULL;
}

struct core_member *core_next_producer(struct core *c, struct core_member *after)
{
    struct list *l = after ? after->node.next : c->members.next;
    while (l != &c->members && LIST_ENTRY(l, struct core_member, node)->consumer)
        l = l->next;
    return l == &c->members ? NULL : LIST_ENTRY(l, struct core_member, node);
}

void members_start(struct core *c)
{
    list_init(&c->members);
    c->beat.fn = beat_all;
    c->soon.fn = beat_soon;
    net_timer_set(c->loop, &c->beat, c->conf.beat_ms);
}

void members_stop(struct core *c)
{
    net_timer_cancel(c->loop, &c->beat);
    net_timer_cancel(c->loop, &c->soon);
}
