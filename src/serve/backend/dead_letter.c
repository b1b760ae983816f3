/*
 * Moves a message to the dead letter queue:
 *
 *   1. A worker asks the broker to store the message there, since that reads the log and may block.
 *   2. A client that waits gets the status.
 *   3. An event loop acknowledges the original message.
 *
 * If the broker refuses to store it, the message is not acknowledged, and is delivered again when its invisible time
 * ends. If only the acknowledgement fails, the message is delivered again too, although it is in the dead letter queue.
 */
#include "serve/backend/delivery.h"

#include "base/list.h"
#include "broker/send/batch_member.h"
#include "message/attempts.h"
#include "os/workers.h"
#include <stdlib.h>

/* A message on its way to the dead letter queue, with copies of its strings, as several threads handle it. */
struct dead_letter {
    struct work work;
    struct net_task task;
    struct pop_ack_op ack;
    struct backend *backend;
    struct letter_report report;
    struct caller by; /* no user if the server moves a message that it has popped itself */
    struct net_address peer;
    struct arena arena;
    struct receipt receipt;
    bool is_untried;
};

static struct dead_letter *new_letter(struct backend *be, const struct caller *c, const struct receipt *r)
{
    struct dead_letter *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->backend = be;
    l->by = (struct caller){
        .peer = &l->peer, .user = c ? access_keep(c->user) : NULL, .knows_no_routes = c && c->knows_no_routes};
    if (c)
        l->peer = *c->peer;
    l->receipt = receipt_copy(&l->arena, r);
    return l;
}

static void free_letter(struct dead_letter *l)
{
    access_release(l->by.user);
    arena_free(&l->arena);
    free(l);
}

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    free_letter(LIST_ENTRY(op, struct dead_letter, ack));
}

static void acknowledge(struct net_loop *loop, struct net_task *task)
{
    struct dead_letter *l = LIST_ENTRY(task, struct dead_letter, task);
    struct refusal no;
    if (net_loop_current() == NULL) { /* the server is stopping: the message is delivered again after a restart */
        free_letter(l);
        return;
    }
    const struct popped_message m = receipt_message(&l->arena, &l->receipt);
    l->ack.done = acked;
    if (!backend_ack(l->backend, loop, &l->by, &m, &l->ack, &no))
        free_letter(l); /* the message is delivered again when its invisible time ends */
}

void acknowledge_silently(struct backend *be, struct net_loop *loop, const struct caller *c, const struct receipt *r)
{
    struct dead_letter *l = new_letter(be, c, r);
    if (l == NULL)
        return;
    l->task.fn = acknowledge;
    net_loop_post(loop, &l->task);
}

static void store_dead_letter(struct work *w)
{
    struct dead_letter *l = LIST_ENTRY(w, struct dead_letter, work);
    struct send_back_args args = {
        .group = l->receipt.group,
        .stored_in = receipt_message(&l->arena, &l->receipt).key.topic,
        .physical_offset = l->receipt.physical_offset,
        .delay_level = l->is_untried ? DELAY_LEVEL_UNTRIED : -1,
    };
    struct refusal no;
    bool done = backend_send_back(l->backend, &l->by, l->receipt.pop.broker_name, &args, &no);
    /* Only now, because other brokers, and other records than batches, do not know this kind of id. */
    if (!done && no.code == BATCH_MEMBER_UNNAMED) {
        char id[BATCH_MEMBER_ID_SIZE];
        args.id = batch_member_at(id, l->receipt.pop.offset);
        done = backend_send_back(l->backend, &l->by, l->receipt.pop.broker_name, &args, &no);
    }
    if (l->report.fn)
        l->report.fn(&l->report, &l->receipt, done ? NULL : &no);
    if (!done) {
        free_letter(l);
        return;
    }
    l->task.fn = acknowledge;
    net_loop_post(l->report.to.loop, &l->task);
}

bool delivery_to_dead_letters(struct backend *be, struct workers *workers, const struct caller *c,
                              const struct receipt *r, bool is_untried, const struct letter_report *report)
{
    struct dead_letter *l = new_letter(be, c, r);
    if (l == NULL)
        return false;
    l->work.run = store_dead_letter;
    l->report = *report;
    l->is_untried = is_untried;
    if (workers_add(workers, &l->work))
        return true;
    free_letter(l);
    return false;
}
