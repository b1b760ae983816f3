/* Calls by which the application chooses queues and reads and sets offsets. */
#include "sdk/consumer/consumer.h"

#include "os/clock.h"
#include "sdk/ask.h"
#include "wire/remoting/headers/headers_client.h"

#include <stdlib.h>

/* ---- choosing queues ---- */

struct assigning {
    crocket_consumer *k;
    const crocket_queue *const *queues;
    size_t count;
    bool late, ok;
};

static bool is_among(const crocket_queue *queue, const crocket_queue *const *queues, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (queues[i] == queue)
            return true;
    return false;
}

static void assign(struct core *c, void *arg)
{
    struct assigning *a = arg;
    crocket_consumer *k = a->k;
    a->late = k->way != NOT_YET && !k->assigned;
    a->ok = !a->late;
    k->assigned |= a->ok;
    for (struct list *n = k->queues.next, *next; a->ok && n != &k->queues; n = next) {
        struct process_queue *q = LIST_ENTRY(n, struct process_queue, node);
        next = n->next;
        if (!is_among(q->queue, a->queues, a->count))
            queue_leave(q);
    }
    for (size_t i = 0; a->ok && i < a->count; i++) {
        struct consumer_subscription *topic = consumer_topic(k, str_from(a->queues[i]->topic));
        a->ok = topic != NULL;
        if (a->ok && process_queue_find(k, a->queues[i]) == NULL)
            queue_join(topic, a->queues[i], 0, false);
    }
}

bool crocket_assign(crocket_consumer *k, const crocket_queue *const *queues, size_t count, const crocket_error **err)
{
    struct assigning a = {k, queues, count, false, false};
    if (!cores_usable(k->part.share, err))
        return false;
    core_visit(k->part.core, assign, &a);
    if (a.ok)
        return consumer_begin(k, BY_POLL, err);
    if (a.late)
        return fail(err, CROCKET_INVALID, FOR_GOOD,
                    "the consumer of group %s shares queues with the group already: call crocket_assign first",
                    k->part.group);
    return fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for queues of group %s", k->part.group);
}

struct queue_listing {
    crocket_consumer *k;
    const crocket_queue **queues;
    size_t max, count;
};

static int by_name(const void *a, const void *b)
{
    const crocket_queue *x = *(const crocket_queue *const *)a, *y = *(const crocket_queue *const *)b;
    return message_queue_order(&x->name, &y->name);
}

static void list_queues(struct core *c, void *arg)
{
    struct queue_listing *a = arg;
    LIST_EACH(q, &a->k->queues, struct process_queue, node) {
        if (q->topic->is_retry)
            continue;
        if (a->count < a->max)
            a->queues[a->count] = q->queue;
        a->count++;
    }
}

size_t crocket_assignment(crocket_consumer *k, const crocket_queue **queues, size_t max)
{
    struct queue_listing a = {k, queues, max, 0};
    if (!cores_usable(k->part.share, NULL))
        return 0;
    core_visit(k->part.core, list_queues, &a);
    size_t known = a.count < max ? a.count : max;
    if (known)
        qsort(queues, known, sizeof *queues, by_name);
    return a.count;
}

/* ---- offsets ---- */

struct seeking {
    crocket_consumer *k;
    const crocket_queue *queue;
    int64_t offset;
    bool ok;
};

static void seek(struct core *c, void *arg)
{
    struct seeking *s = arg;
    struct process_queue *q = process_queue_find(s->k, s->queue);
    s->ok = q && !q->pop;
    if (s->ok)
        queue_restart(q, s->offset);
}

bool crocket_seek(crocket_consumer *k, const crocket_queue *queue, int64_t offset, const crocket_error **err)
{
    struct seeking s = {k, queue, offset, false};
    if (!cores_usable(k->part.share, err))
        return false;
    if (offset < 0)
        s.offset = ask_offset(k->part.core, k->part.conf.mqClientApiTimeout, queue, offset, err);
    if (s.offset < 0)
        return false;
    core_visit(k->part.core, seek, &s);
    return s.ok ? error_give(err, NULL)
                : fail(err, CROCKET_INVALID, FOR_GOOD,
                       "queue %d of topic %s at broker %s does not belong to this consumer now: see crocket_assignment",
                       queue->id, queue->topic, queue->broker_name);
}

struct local_question {
    const crocket_consumer *k;
    const crocket_queue *queue;
    int64_t *offset;
};

static void find_position(struct core *c, void *arg)
{
    const struct local_question *a = arg;
    const struct process_queue *q = process_queue_find(a->k, a->queue);
    *a->offset = q ? process_queue_offset(q) : -1;
}

int64_t consumer_position(crocket_consumer *k, const crocket_queue *queue)
{
    int64_t offset = -1;
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, find_position, &(struct local_question){k, queue, &offset});
    return offset;
}

static bool take_offset(void *offset, const struct rem_command *answer)
{
    return str_to_i64(rem_ext(answer, "offset"), offset);
}

static void ask_local(struct core *c, void *arg)
{
    const struct local_question *q = arg;
    *q->offset = local_offset(q->k->local, q->queue);
}

int64_t crocket_committed(crocket_consumer *k, const crocket_queue *queue, const crocket_error **err)
{
    const crocket_error *why;
    int64_t offset = -1;
    if (!cores_usable(k->part.share, err))
        return -1;
    const struct ask a = {.core = k->part.core,
                          .queue = queue,
                          .timeout_ms = k->part.conf.mqClientApiTimeout,
                          .take = take_offset,
                          .arg = &offset};
    if (k->broadcast)
        core_visit(k->part.core, ask_local, &(struct local_question){k, queue, &offset});
    else if (!ask_blocking(&a,
                           QUESTION(REQ_QUERY_CONSUMER_OFFSET, query_consumer_offset_req, .logical = true,
                                    .consumer_group = k->data.group, .topic = str_from(queue->topic),
                                    .queue_id = queue->id),
                           &why) &&
             why->code != RESP_QUERY_NOT_FOUND) {
        error_give(err, why);
        return -1;
    }
    error_give(err, NULL);
    return offset;
}

/* ---- saving offsets ---- */

enum { TRIES = 3 };

struct saving {
    crocket_consumer *k;
    struct list node;
    int64_t number;        /* among the consumer's commits; 0 before the first try */
    bool left, busy;       /* left: some offsets are not saved yet; busy: requests have no answer yet */
    int64_t acks_reported; /* the consumer's, when this commit began */
    bool acks_failed;
    sem_t woken;
};

/* Returns whether acknowledgements from before the commit are in flight. Later ones do not count: they may never end. */
static bool waits_for_acks(const struct saving *s, const struct list *queues)
{
    for (struct list *n = queues->next; n != queues; n = n->next)
        if (calls_have_mark(&LIST_ENTRY(n, struct process_queue, node)->acks.calls, s->number))
            return true;
    return false;
}

/* Returns false while the commit has to wait for acknowledgements. A failed one is not sent again, so only the commits
 * that run now report it. */
static bool collect_acks(struct saving *s)
{
    crocket_consumer *k = s->k;
    if (k->late_results || waits_for_acks(s, &k->queues) || waits_for_acks(s, &k->leaving))
        return false;
    s->acks_failed = k->acks_failed != s->acks_reported;
    k->acks_reported = k->acks_failed;
    return true;
}

static void begin_commit(struct saving *s)
{
    crocket_consumer *k = s->k;
    s->number = ++k->commits;
    s->acks_reported = k->acks_reported;
    poll_consumed(k);
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        acks_flush(q);
        calls_mark(&q->acks.calls, s->number);
    }
}

static void save_offsets(struct core *c, void *arg)
{
    struct saving *s = arg;
    crocket_consumer *k = s->k;
    if (s->number == 0)
        begin_commit(s);
    s->left = s->busy = false;
    offsets_save(k);
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        s->busy |= q->saving;
        if (k->broadcast || offset_now(q) < 0 || offset_now(q) == q->saved)
            q->saved_commit = k->commits;
        s->left |= q->saved_commit < s->number; /* what other threads have acknowledged since does not count */
    }
    if (!collect_acks(s))
        s->busy = true;
    if (s->busy)
        list_add_tail(&k->savers, &s->node);
}

void savers_wake(crocket_consumer *k)
{
    for (struct list *n = k->queues.next; n != &k->queues; n = n->next)
        if (LIST_ENTRY(n, struct process_queue, node)->saving)
            return;
    LIST_EACH_SAFE(s, &k->savers, struct saving, node) {
        if (!collect_acks(s))
            continue;
        list_del(&s->node);
        sem_post(&s->woken);
    }
}

bool crocket_commit_offsets(crocket_consumer *k, const crocket_error **err)
{
    struct saving s = {.k = k, .left = true};
    int64_t until = clock_mono_ms() + k->part.conf.mqClientApiTimeout;
    if (!cores_usable(k->part.share, err))
        return false;
    sem_init(&s.woken, 0, 0);
    for (int i = 0; i == 0 || (i <= TRIES && s.left && clock_mono_ms() < until); i++) {
        core_visit(k->part.core, save_offsets, &s);
        if (s.busy)
            core_wait(k->part.core, &s.woken);
    }
    sem_destroy(&s.woken);
    if (s.acks_failed)
        return fail(err, CROCKET_TIMED_OUT, TEMPORARY,
                    "acknowledgements of group %s have failed: their messages may be delivered again", k->part.group);
    return !s.left ? error_give(err, NULL)
                   : fail(err, CROCKET_TIMED_OUT, TEMPORARY,
                          "offsets of group %s could not be saved: its messages may be delivered again", k->part.group);
}
