/* crocket skip: a message that blocks a queue becomes a dead letter. */
#include "admin/plain/plain.h"

#include "client/admin/offset.h"
#include "client/message/query.h"

#include <errno.h>

static const struct arg_option skip_options[] = {
    {NULL, "id", "ID", false, "the message, as crocket doctor names it; also before that, and while no consumer runs"},
    {"t", "topic", "TOPIC", false, "only in this topic"},
    {NULL, "queue", "BROKER:N", false, "only in this queue"},
};

static const char *queue_name(struct admin *a, const struct rmq_queue_progress *q)
{
    return PLAIN_TEXT(a, "%.*s:%d", STR_ARG(q->queue.broker_name), q->queue.id);
}

static bool is_named(struct admin *a, const char *option, struct str value)
{
    return admin_option(a, option) == NULL || str_eq(admin_text(a, option), value);
}

/* Sets *out to the only blocked queue among those that the options name; NULL if they name no blocker at all. */
static int choose(struct admin *a, const struct rmq_progress *p, const struct rmq_queue_progress **out, struct err *err)
{
    const char *list = "";
    size_t blocked = 0;
    *out = NULL;
    for (const struct rmq_queue_progress *q = p->queues; q < p->queues + p->count; q++) {
        if (q->blocker.ms == 0 || !is_named(a, "id", q->blocker.id) || !is_named(a, "topic", q->queue.topic) ||
            !is_named(a, "queue", str_from(queue_name(a, q))))
            continue;
        list = PLAIN_TEXT(a, "%s; --id %.*s (topic %.*s, queue %s, for %lld s)", list, STR_ARG(q->blocker.id),
                          STR_ARG(q->queue.topic), queue_name(a, q), (long long)q->blocker.ms / 1000);
        if (q->blocker.ms >= BLOCKED_MS || admin_option(a, "id")) {
            *out = q;
            blocked++;
        }
    }
    if (blocked > 1)
        return err_set(err, EINVAL, "%zu queues are blocked, so name one message: %s", blocked, list + 2);
    if (blocked == 0 && *list)
        return err_set(err, EAGAIN, "no queue has stood still for a minute. To skip a message anyway, name it: %s",
                       list + 2);
    return 0;
}

static int leave_unchanged(struct plain *p, const char *why)
{
    return p->a->out.json ? plain_result(p, "unchanged") : output_line(&p->a->out, "nothing to do: %s", why);
}

static int skip_nothing(struct plain *p, struct err *err)
{
    struct admin *a = p->a;
    const char *id = admin_option(a, "id");
    if (id &&
        rmq_find_dead_letter(&a->client, str_from(p->name), str_from(id), NULL, &(struct rmq_found){0}, IGNORED) == 0)
        return leave_unchanged(p, PLAIN_TEXT(a, "message %s is a dead letter already, and blocks no queue", id));
    return err_set(
        err, ENOENT,
        "%s blocks a queue of group %s, so nothing was skipped. Only the first unfinished message of a queue "
        "counts, after 5 s. After a restart or failover, let a consumer fetch it once more. "
        "Brokers of Apache RocketMQ cannot tell",
        id ? "no message with this id" : "no message", p->name);
}

static int skip(struct admin *a, struct err *err)
{
    struct plain p;
    struct rmq_progress progress;
    const struct rmq_queue_progress *q;
    bool skipped;
    if (plain_begin(&p, a, err))
        return -1;
    /* While a broker is away, only an id says for certain which message is meant. */
    int incomplete = rmq_group_blockers(&a->client, str_from(p.name), admin_text(a, "id"), &progress, err);
    if ((incomplete && admin_option(a, "id") == NULL) || choose(a, &progress, &q, err))
        return -1;
    if (q == NULL)
        return incomplete ? -1 : skip_nothing(&p, err);
    if (rmq_skip(&a->client, progress.group, q, &skipped, err))
        return -1;
    if (!skipped)
        return leave_unchanged(&p, "the group has got past the message meanwhile");
    if (a->out.json)
        plain_result(&p, "skipped");
    output_text(&a->out, "skipped a message of group %s: it is a dead letter now\n", p.name);
    output_str(&a->out, "message:", "id", q->blocker.id);
    output_str(&a->out, "topic:", "topic", q->queue.topic);
    output_str(&a->out, "queue:", "queue", str_from(queue_name(a, q)));
    output_i64(&a->out, "offset:", "offset", q->blocker.offset);
    output_str(&a->out, "consumer:", "consumer", q->blocker.consumer);
    return 0;
}

static const struct admin_command commands[] = {
    {"skip group", "make the message that blocks a queue a dead letter", OPTIONS(skip_options), skip,
     .operand = "GROUP", .changes = CHANGES_NAMED_GROUPS},
};
const struct admin_table plain_skip_commands = ADMIN_TABLE(commands);
