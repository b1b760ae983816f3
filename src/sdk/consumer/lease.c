/*
 * A message's time begins when the application gets it, and lasts for popInvisibleTime or popRenewLimit, whichever is
 * longer. A renewal hides the message for popInvisibleTime at most, so it comes back soon if this process dies.
 *
 * If the response to a renewal is lost, the broker may have hidden the message under a handle that this member never
 * learns. The message is then delivered once more, but it is never lost.
 */
#include "sdk/consumer/lease.h"

#include "base/log.h"
#include "base/minmax.h"
#include "message/pop_handle.h"
#include "os/clock.h"
#include "sdk/blocks.h"
#include "sdk/consumer/consumer.h"
#include "wire/remoting/codes.h"

#include <assert.h>
#include <stdlib.h>

enum {
    SURPLUS_MS = 2000, /* a message waits so long at most, if this member holds more than it can start soon */
    SLACK_MS = 500,    /* a wait that has shortened a message's time by less is not worth a renewal */
    SLOW_MS = 1000,    /* after so much work, an acknowledgement is worth repeating */
    AGAIN_MS = 500,
};

static const char RAN_ALONE[] = "its last attempt had no result: the consumer died, or the handler took too long";

/* ---- beginning and ending ---- */

/* A pop that may wait has hidden its messages before its response began to arrive, which is long ago on a slow link. */
static int64_t hidden_since_ms(const struct held_message *h)
{
    const struct process_queue *q = h->q;
    if (q->hidden_ms)
        return q->hidden_ms;
    int64_t arrival_ms = rem_channel_link(q->server->channel).arrival_ms;
    return arrival_ms ? max_i64(arrival_ms, q->pulled_ms) : h->come_ms;
}

bool lease_begin(struct held_message *h)
{
    struct str handle = str_from(crocket_message_get(h->m, MSG_PROP_POP_CK));
    struct lease *l = block_new(sizeof *l + handle.len + 1);
    if (l == NULL)
        return false;
    *l = (struct lease){.q = h->q, .h = h, .stage = LEASE_DONE, .since_ms = hidden_since_ms(h)};
    l->until_ms = l->since_ms + h->q->k->part.conf.popInvisibleTime;
    list_init(&l->node);
    str_put(&(char *){l->handle}, handle);
    l->handle[handle.len] = '\0';
    h->lease = l;
    return true;
}

static void free_if_unused(struct lease *l)
{
    if (l->h || l->is_asking)
        return;
    free(l->reason);
    free(l->renewed);
    block_free(l, sizeof *l + strlen(l->handle) + 1);
}

void lease_let_go(struct lease *l)
{
    intake_move(l, LEASE_DONE);
    l->h = NULL;
    free_if_unused(l);
}

static struct str handle_of(const struct lease *l)
{
    return str_from(l->renewed ? l->renewed : l->handle);
}

static void begin_asking(struct lease *l)
{
    assert(!l->is_asking);
    l->is_asking = true;
    l->q->busy++;
}

static void end_asking(struct lease *l)
{
    l->is_asking = false;
    l->q->busy--;
    if (l->q->leaving)
        queue_leave_soon(l->q);
}

/* ---- results ---- */

static void acknowledge_slow(struct net_loop *loop, struct net_timer *t);

static void slow_acknowledged(void *lease, const struct rem_command *answer, const char *why)
{
    struct lease *l = lease;
    struct process_queue *q = l->q;
    bool failed = answer == NULL || answer->code != RESP_SUCCESS;
    if (failed && q->k->part.conf.popRenewLimit && !q->k->ending && clock_mono_ms() < l->until_ms) {
        route_doubt(route_now(q->k->part.core, str_from(q->queue->topic)));
        l->again.fn = acknowledge_slow;
        net_timer_set(consumer_loop(q->k), &l->again, AGAIN_MS);
        return;
    }
    q->k->late_results--;
    end_asking(l);
    acks_answered(q, answer, why);
    free_if_unused(l);
}

static void acknowledge_slow(struct net_loop *loop, struct net_timer *t)
{
    struct lease *l = LIST_ENTRY(t, struct lease, again);
    pop_ask(l->q, handle_of(l), (struct lease_result){0}, slow_acknowledged, l);
}

/* Acknowledges the message for as long as it is hidden, so that a failover does not repeat an hour of work. */
static void insist_on_acknowledgement(struct lease *l)
{
    l->q->k->late_results++;
    begin_asking(l);
    acknowledge_slow(NULL, &l->again);
}

static bool was_slow_task(const struct lease *l)
{
    const crocket_consumer *k = l->q->k;
    return k->part.conf.popRenewLimit && l->begun_ms && net_loop_now_ms(consumer_loop(k)) - l->begun_ms >= SLOW_MS;
}

void lease_end(struct held_message *h, struct lease_result result)
{
    struct lease *l = h->lease;
    if (l == NULL) { /* no application has seen the message */
        pop_tell(h->q, str_from(crocket_message_get(h->m, MSG_PROP_POP_CK)), result);
    } else if (l->is_asking) {
        assert(!l->has_result);
        l->has_result = true;
        l->result = result;
        l->result.reason = l->reason = result.reason ? strdup(result.reason) : NULL;
        h->q->k->late_results++;
    } else if (result.hide_ms == 0 && was_slow_task(l)) {
        insist_on_acknowledgement(l);
    } else {
        pop_tell(h->q, handle_of(l), result);
    }
}

void lease_give_back_unbegun(struct held_message *h)
{
    struct lease *l = h->lease;
    if (l == NULL || !(l->stage == LEASE_WAITING || (l->stage == LEASE_HANDLING && handle_withdraw(h))))
        return;
    pop_give_back(h);
    intake_move(l, LEASE_DONE);
    held_drop(h);
}

void lease_abandon(struct held_message *h)
{
    const struct lease *l = h->lease;
    if (l && l->stage == LEASE_PENDING && h->q->k->intake.has_crashed)
        lease_end(h, (struct lease_result){GIVE_BACK_MS, .reason = l->runs_alone ? RAN_ALONE : NULL});
    else
        pop_give_back(h);
}

/* ---- renewing ---- */

/* Builds the new receipt handle as Java's client does. Returns false if the response does not allow that. */
static bool take_renewal(struct lease *l, const struct rem_command *answer)
{
    struct pop_handle handle;
    struct buf text = {0};
    if (answer == NULL || answer->code != RESP_SUCCESS || !pop_handle_parse(handle_of(l), &handle) ||
        !pop_read_times(answer, &handle))
        return false;
    handle.start_offset = handle.offset;
    pop_handle_write(&text, &handle);
    char *renewed = buf_ok(&text) ? str_dupz(buf_str(&text)) : NULL;
    buf_free(&text);
    if (renewed == NULL)
        return false;
    free(l->renewed);
    l->renewed = renewed;
    l->since_ms = l->asked_ms;
    l->until_ms = l->asked_ms + min_i64(handle.invisible_ms, l->q->k->part.conf.popInvisibleTime);
    return true;
}

static void warn_of_failed_renewal(const struct process_queue *q, const struct rem_command *answer, const char *why)
{
    crocket_error refused;
    if (answer)
        error_refused(&refused, q->queue->broker_name, answer);
    LOG_LIMITED(LOG_WARN, "consumer",
                "group %s cannot keep a message of topic %s hidden now, so it may be delivered twice; trying again: %s",
                q->k->part.group, q->queue->topic, answer ? refused.text : why);
}

static void renewed(void *lease, const struct rem_command *answer, const char *why)
{
    struct lease *l = lease;
    struct process_queue *q = l->q;
    bool ok = take_renewal(l, answer);
    if (!ok) {
        warn_of_failed_renewal(q, answer, why);
        route_doubt(route_now(q->k->part.core, str_from(q->queue->topic)));
    }
    end_asking(l);
    intake_noted(l, ok);
    if (l->has_result) {
        l->has_result = false;
        q->k->late_results--;
        if (l->result.hide_ms == 0) {
            insist_on_acknowledgement(l);
            return;
        }
        pop_tell(q, handle_of(l), l->result);
        savers_wake(q->k);
    }
    free_if_unused(l);
}

static void renew(struct lease *l, struct lease_result how)
{
    begin_asking(l);
    l->asked_ms = clock_mono_ms();
    pop_ask(l->q, handle_of(l), how, renewed, l);
}

void lease_note_alone(struct lease *l, bool is_alone)
{
    renew(l, (struct lease_result){l->q->k->part.conf.popInvisibleTime, .reason = is_alone ? RAN_ALONE : NULL});
}

bool lease_has_run_alone(const crocket_message *m)
{
    return str_eqz(str_from(crocket_message_get(m, CROCKET_FAILURE_REASON)), RAN_ALONE);
}

/* ---- each second ---- */

/* Two thirds of the time are left for repeating a renewal that fails. */
static bool is_due(const struct lease *l, int64_t now_ms)
{
    return !l->is_asking && now_ms - l->since_ms >= (l->until_ms - l->since_ms) / 3;
}

static void look_at_unbegun(struct held_message *h, int64_t now_ms)
{
    struct lease *l = h->lease;
    const crocket_consumer *k = l->q->k;
    int64_t waited_ms = now_ms - h->come_ms, invisible_ms = k->part.conf.popInvisibleTime;
    if (intake_awaits_others(l)) { /* any other member would have to wait for its handlers too */
        if (is_due(l, now_ms))
            renew(l, (struct lease_result){invisible_ms, .is_free = true});
    } else if (now_ms - l->since_ms >= invisible_ms / 2 ||
               (waited_ms >= SURPLUS_MS && l != k->intake.alone && intake_has_surplus(k))) {
        lease_give_back_unbegun(h);
    }
}

static void look_at_begun(struct held_message *h, int64_t now_ms)
{
    struct lease *l = h->lease;
    const struct client_conf *conf = &l->q->k->part.conf;
    int64_t end_ms = l->begun_ms + max_i64(conf->popInvisibleTime, conf->popRenewLimit);
    if (now_ms > end_ms) {
        LOG_LIMITED(LOG_WARN, "consumer",
                    "group %s has no result for message %lld of topic %s after %lld s, so it is delivered again: raise "
                    "popRenewLimit if handlers need longer",
                    l->q->k->part.group, (long long)h->offset, l->q->queue->topic,
                    (long long)(end_ms - l->begun_ms) / 1000);
        intake_move(l, LEASE_OVERDUE);
        held_drop(h);
    } else if (end_ms - l->until_ms > SLACK_MS && end_ms - now_ms > SLACK_MS && is_due(l, now_ms)) {
        renew(l, (struct lease_result){min_i64(conf->popInvisibleTime, end_ms - now_ms),
                                       .reason = l->runs_alone ? RAN_ALONE : NULL});
    }
}

void leases_look(struct process_queue *q, int64_t now_ms)
{
    LIST_EACH_SAFE(h, &q->held, struct held_message, node) {
        struct lease *l = h->lease;
        if (l == NULL || l->stage == LEASE_DONE)
            continue;
        if (l->stage == LEASE_HANDLING)
            l->begun_ms = atomic_load(&h->begun_ms);
        if (l->begun_ms)
            look_at_begun(h, now_ms);
        else
            look_at_unbegun(h, now_ms);
    }
}
