/*
 * The progress of a group in a queue is saved on the queue's broker, every persistConsumerOffsetInterval and with each
 * pull, and requested when a member gets the queue. A new group begins where consumeFromWhere says.
 */
#include "sdk/consumer/consumer.h"

#include "base/log.h"
#include "wire/remoting/headers/headers_client.h"

#include <assert.h>
#include <stdlib.h>

/* Requests the queue's first offset again later. answer: the broker's refusal, to be logged, or NULL. */
static void find_later(struct process_queue *q, const struct rem_command *answer)
{
    crocket_error why;
    if (answer) {
        error_refused(&why, q->queue->broker_name, answer);
        LOG_LIMITED(LOG_WARN, "consumer", "group %s cannot begin in topic %s now, trying again: %s", q->k->part.group,
                    q->queue->topic, why.text);
    }
    queue_try_later(q);
}

static void begin_at(struct process_queue *q, int64_t offset)
{
    assert(offset >= 0);
    q->pause_ms = 0;
    q->next_offset = q->polled = offset;
    pull_next(q);
}

/* Returns false also for an offset below 0, with which Java's servers say that they have found none. */
static bool read_offset(const struct rem_command *answer, int64_t *out)
{
    return answer && answer->code == RESP_SUCCESS && str_to_i64(rem_ext(answer, "offset"), out) && *out >= 0;
}

/* Returns whether the answer shows that the group has no offset in the queue. Only the master can tell, if there is
 * one, as replicas get offsets some seconds later. */
static bool is_new_group(const struct process_queue *q, const struct rem_command *answer)
{
    const struct server *master = queue_server(q, false, ROUTE_MASTER_ID);
    bool none = answer && (answer->code == RESP_QUERY_NOT_FOUND ||
                           (answer->code == RESP_SUCCESS && str_eqz(rem_ext(answer, "offset"), "-1")));
    return none && (master == NULL || master == q->server);
}

/* ---- first offset of a new group ---- */

static void start_came(void *arg, const struct rem_command *answer, const char *why)
{
    int64_t offset;
    if (read_offset(answer, &offset))
        begin_at(arg, offset);
    else
        find_later(arg, answer);
}

static void ask_saved(struct process_queue *q, call_fn *done);

static void saved_came_again(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    if (is_new_group(q, answer))
        begin_at(q, q->start);
    else
        start_came(q, answer, why);
}

/* Called with the end offset of a queue for which no saved offset was found. A new group begins there. But Java's
 * brokers also find no offset in an empty queue, and the first message may have arrived since. To make sure that the
 * group does not miss it, the saved offset is requested again. */
static void end_came(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    if (!read_offset(answer, &q->start) || q->start == 0 || q->k->broadcast)
        start_came(q, answer, why);
    else
        ask_saved(q, saved_came_again);
}

static void find_start(struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    struct server *s = queue_server(q, true, ROUTE_MASTER_ID);
    struct str topic = str_from(q->queue->topic);
    int where = k->part.conf.consumeFromWhere;
    int64_t timeout = k->part.conf.mqClientApiTimeout, since_ms = k->from_time_ms;
    /* In a queue that was added later, begin at the time when the consumer started, to include messages from before the
     * client knew of the queue. */
    if (k->broadcast && where == CONSUME_FROM_LAST && q->topic->looked) {
        where = CONSUME_FROM_TIMESTAMP;
        since_ms = k->begun_ms;
    }
    if (where == CONSUME_FROM_FIRST || (where == CONSUME_FROM_LAST && q->topic->is_retry))
        begin_at(q, 0);
    else if (where == CONSUME_FROM_TIMESTAMP && !q->topic->is_retry)
        call_server(&q->calls, s,
                    QUESTION_OF(q->queue, REQ_SEARCH_OFFSET_BY_TIMESTAMP, search_offset_req, .logical = true,
                                .topic = topic, .queue_id = q->queue->id, .timestamp = since_ms),
                    timeout, start_came, q);
    else
        call_server(&q->calls, s,
                    QUESTION_OF(q->queue, REQ_GET_MAX_OFFSET, topic_queue_req, .logical = true, .topic = topic,
                                .queue_id = q->queue->id),
                    timeout, end_came, q);
}

/* ---- finding the saved offset ---- */

static void saved_came(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    int64_t offset;
    if (read_offset(answer, &offset)) {
        q->saved = offset ? offset : -1; /* 0 may also mean that no offset is saved */
        begin_at(q, offset);
    } else if (is_new_group(q, answer)) {
        find_start(q);
    } else {
        find_later(q, answer);
    }
}

void offset_find(struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    if (k->broadcast) {
        int64_t offset = local_offset(k->local, q->queue);
        if (offset >= 0)
            begin_at(q, offset);
        else if (local_had_topic(k->local, q->queue->topic)) /* the queue was added since */
            begin_at(q, 0);
        else
            find_start(q);
        return;
    }
    ask_saved(q, saved_came);
}

static void ask_saved(struct process_queue *q, call_fn *done)
{
    const crocket_consumer *k = q->k;
    q->server = queue_server(q, true, ROUTE_MASTER_ID);
    call_server(&q->calls, q->server,
                QUESTION_OF(q->queue, REQ_QUERY_CONSUMER_OFFSET, query_consumer_offset_req, .logical = true,
                            .consumer_group = k->data.group, .topic = str_from(q->queue->topic),
                            .queue_id = q->queue->id, .set_zero_if_not_found = true,
                            .start = str_from(k->part.conf.names_start ? "named" : "default")),
                k->part.conf.mqClientApiTimeout, done, q);
}

/* ---- saving offsets ---- */

static void save_ended(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    assert(q->saving); /* one save at a time, so that an older offset cannot overtake a newer one */
    q->saving = false;
    if (answer && answer->code == RESP_SUCCESS) {
        q->saved = q->saving_offset;
        q->saved_commit = q->saving_commit;
    } else {
        q->unsaved = q->leaving;
    }
    savers_wake(q->k); /* even if the queue is being given up: crocket_commit_offsets may wait for this offset */
    if (q->leaving)
        queue_leave_on(q);
}

int64_t offset_now(const struct process_queue *q)
{
    if (q->pop)
        return -1;
    int64_t first = process_queue_offset(q); /* before q->polled only if that message is open */
    const crocket_consumer *k = q->k;
    bool needs_confirmation = k->has_polled || !(k->part.conf.autoCommit || k->part.conf.explicitAck);
    return k->way == BY_POLL && needs_confirmation && q->polled < first ? q->polled : first;
}

bool offset_save(struct process_queue *q)
{
    const crocket_consumer *k = q->k;
    int64_t offset = offset_now(q);
    if (q->saving)
        return true;
    if (offset < 0 || offset == q->saved)
        return false;
    if (k->broadcast) {
        local_note(k->local, q->queue, offset);
        return false;
    }
    q->saving = true;
    q->saving_offset = offset;
    q->saving_commit = k->commits;
    call_server(NULL, queue_server(q, true, ROUTE_MASTER_ID),
                QUESTION_OF(q->queue, REQ_UPDATE_CONSUMER_OFFSET, update_consumer_offset_req, .logical = true,
                            .consumer_group = k->data.group, .topic = str_from(q->queue->topic),
                            .queue_id = q->queue->id, .commit_offset = offset),
                k->part.conf.mqClientApiTimeout, save_ended, q);
    return true;
}

/* Writes offsets of broadcast consumers to their file, on the callback thread, so that the event loop does not wait for
 * the disk. */
struct offsets_writing {
    struct core_callback callback;
    struct local_text *text;
};

static void write_local(struct core_callback *cb)
{
    struct offsets_writing *w = LIST_ENTRY(cb, struct offsets_writing, callback);
    local_write(w->text);
    free(w);
}

void offsets_save(crocket_consumer *k)
{
    for (struct list *n = k->queues.next; n != &k->queues; n = n->next)
        offset_save(LIST_ENTRY(n, struct process_queue, node));
    struct local_text *text = local_changes(k->local);
    struct offsets_writing *w = text ? malloc(sizeof *w) : NULL;
    if (w == NULL)
        return;
    *w = (struct offsets_writing){{.fn = write_local}, text};
    core_call_back(k->part.core, &w->callback);
}
