/*
 * Detects brokers that no longer answer. A pull that waits for messages looks like one that will never be answered, so
 * each broker with waiting pulls gets a short request from time to time. If it does not answer, its routes are
 * requested again. Its queues are read from another replica as soon as there is one.
 */
#include "sdk/consumer/consumer.h"

#include "wire/remoting/headers/headers_client.h"

enum { ASK_EVERY = 4 /* calls of consumer_watch() between two requests */, ANSWER_MS = 2000, SERVERS_MAX = 32 };

static void heard(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    int64_t offset;
    if (answer == NULL && q->server) {
        server_doubt(q->server);
        route_doubt(route_now(q->k->part.core, str_from(q->queue->topic)));
    } else if (answer && str_to_i64(rem_ext(answer, "offset"), &offset) && !q->pop) {
        q->end_offset = offset;
    }
}

static bool is_new(struct server *s, struct server **asked, size_t *n)
{
    for (size_t i = 0; i < *n; i++)
        if (asked[i] == s)
            return false;
    if (*n < SERVERS_MAX)
        asked[(*n)++] = s;
    return *n < SERVERS_MAX;
}

void consumer_watch(crocket_consumer *k, int turn)
{
    struct server *asked[SERVERS_MAX];
    size_t n = 0;
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        struct server *s = queue_server(q, !q->pop, q->broker_id);
        if (!q->pulling && q->extra_pops == 0)
            continue;
        if (s && s != q->server) {
            pull_cancel(q);
            pull_next(q);
        } else if (turn % ASK_EVERY == 0 && is_new(q->server, asked, &n)) {
            call_server(&q->calls, q->server,
                        QUESTION_OF(q->queue, REQ_GET_MAX_OFFSET, topic_queue_req, .logical = true,
                                    .topic = str_from(q->queue->topic),
                                    .queue_id = q->queue->id < 0 ? 0 : q->queue->id),
                        ANSWER_MS, heard, q);
        }
    }
}
