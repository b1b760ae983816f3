/*
 * "crocket store import --namesrvAddr": sends exported messages to a running cluster, as a producer does. Body, keys,
 * tags, properties and message id do not change; offsets and store time do.
 *
 * The messages of a queue keep their order, as all go to the same new queue. The number of the old queue chooses the
 * new one, so that the queues of a topic are spread over the brokers. If the topic does not exist, the brokers create
 * it if their configuration allows that. At the first error the tool stops and prints the number of the line; the
 * previous lines are stored.
 */
#include "message/resend.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/messages/exported.h"
#include "cli/store/store_tool.h"
#include "client/message/send.h"
#include "client/tls_option.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/map.h"

enum { TIMEOUT_MS = 5000 };

struct targets {
    struct rmq_queue *queues;
    size_t count;
};

struct store_resend {
    struct rmq_client routes, client; /* the arena of `routes` owns the queues in `topics` */
    struct map topics;                /* topic name -> struct targets */
    struct arena arena;               /* memory for one line */
    struct buf properties;
    struct str topic; /* null: that of each message */
    int64_t sent, left_out;
};

/* Compares queues by number, then by broker: queue 0 of each broker, then queue 1 of each. */
static int by_id(const void *a, const void *b)
{
    const struct rmq_queue *x = a, *y = b;
    return x->id != y->id ? (x->id < y->id ? -1 : 1) : str_cmp(x->broker_name, y->broker_name);
}

static const struct targets *targets_of(struct store_resend *r, struct str topic, struct err *err)
{
    struct targets *t = map_get(&r->topics, topic);
    if (t)
        return t;
    t = need(arena_calloc(&r->routes.arena, sizeof *t));
    struct str name = need_str(arena_str(&r->routes.arena, topic));
    need_ok(map_put(&r->topics, topic, t, NULL));
    if (rmq_queues_to_send(&r->routes, name, false, &t->queues, &t->count, err))
        return NULL;
    if (t->count == 0) {
        err_set(err, ENOENT, "topic %.*s has no queue to write to", STR_ARG(topic));
        return NULL;
    }
    qsort(t->queues, t->count, sizeof *t->queues, by_id);
    return t;
}

static int resend_line(void *arg, struct str line, int64_t number, struct err *err)
{
    struct store_resend *r = arg;
    struct msg m;
    struct rmq_sent sent;
    struct err why = {0};
    enum exported kind = exported_read(&r->arena, line, number, &m, NULL, err);
    r->left_out += kind == EXPORTED_LEFT_OUT;
    if (kind != EXPORTED_MESSAGE)
        return kind == EXPORTED_WRONG ? -1 : 0;
    buf_clear(&r->properties);
    const struct str topic = r->topic.len ? r->topic : m.topic;
    msg_resend_properties(&r->properties, &m, topic);
    const struct targets *t = targets_of(r, topic, &why);
    const struct rmq_message out = {.group = "crocket_import",
                                    .body = m.body,
                                    .properties = need_text(&r->properties),
                                    .sys_flag = m.sys_flag,
                                    .flag = m.flag};
    if (t == NULL || rmq_send(&r->client, &t->queues[(size_t)m.queue_id % t->count], &out, &sent, &why))
        return err_set(err, why.code, "line %" PRId64 " was not sent: %s", number, why.text);
    rmq_forget(&r->client);
    r->sent++;
    return 0;
}

int store_tool_resend(const struct args *a)
{
    struct store_resend r = {.topic = str_from(args_get(a, "topic"))};
    struct err err = {0};
    const char *servers = args_get(a, "namesrvAddr");
    if (isatty(0))
        return cmd_failf("import reads standard input: crocket store import --namesrvAddr %s < FILE", servers);
    int rc = tls_option_use(a, &err) || rmq_init(&r.routes, servers, TIMEOUT_MS, &err) ||
                     rmq_init(&r.client, servers, TIMEOUT_MS, &err) || exported_lines(&r.arena, resend_line, &r, &err)
                 ? -1
                 : 0;
    if (args_has(a, "json"))
        printf("{\"imported\":%" PRId64 ",\"leftOut\":%" PRId64 "}\n", r.sent, r.left_out);
    else
        printf("%" PRId64 " messages imported, %" PRId64 " left out\n", r.sent, r.left_out);
    map_free(&r.topics, NULL);
    buf_free(&r.properties);
    arena_free(&r.arena);
    rmq_free(&r.client);
    rmq_free(&r.routes);
    return rc ? cmd_fail(&err) : 0;
}
