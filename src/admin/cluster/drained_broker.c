#include "admin/cluster/drained_broker.h"

#include "client/admin/group.h"
#include "client/admin/scale/scale.h"
#include "client/admin/scale/waiting.h"
#include "client/admin/static_topic.h"
#include "message/topic_names.h"

#include <errno.h>
#include <stdlib.h>

enum { NAMED_MAX = 5 };

/* *out is NULL if the broker has no master. */
static int find_master(struct admin *a, struct str name, const struct rmq_broker **out, struct err *err)
{
    struct rmq_brokers masters;
    *out = NULL;
    if (rmq_masters(&a->client, NULL, &masters, err))
        return -1;
    for (size_t i = 0; i < masters.count; i++)
        if (str_eq(masters.items[i].name, name))
            *out = &masters.items[i];
    return 0;
}

/* Counts the topics that still need the broker: those created during the drain, static ones, and those without write
 * permission. *first: one of them. */
static int count_topics(struct admin *a, const struct rmq_broker *broker, size_t *count, struct str *first,
                        struct err *err)
{
    struct str *names;
    size_t n;
    struct topic_config_wrapper there;
    *count = 0;
    if (rmq_scale_topics(&a->client, &names, &n, err) ||
        rmq_user_topic_configs(&a->client, broker->address, false, &there, err))
        return -1;
    for (size_t i = 0; i < there.topic_count; i++) {
        struct rmq_scale s;
        if (n == 0 || bsearch(&there.topics[i].name, names, n, sizeof *names, str_order) == NULL)
            continue;
        if (rmq_scale_look(&a->client, there.topics[i].name, &s, err))
            return -1;
        const struct rmq_carrier *b = rmq_scale_broker(&s, broker->name);
        if (b == NULL || !b->has_topic || (s.is_static && b->queues == 0))
            continue;
        *first = s.topic;
        ++*count;
    }
    return 0;
}

/* Lists the promised messages that no move takes care of: dead letters, and old segments of static topics. */
static int find_retained(struct admin *a, const struct rmq_broker *b, struct rmq_retained **out, size_t *count,
                         struct err *err)
{
    struct topic_config_wrapper topics;
    size_t all;
    *count = 0;
    if (rmq_retained_at(&a->client, b->address, 0, &topics, out, &all, err))
        return -1;
    for (size_t i = 0; i < all; i++) {
        const struct rmq_retained r = (*out)[i];
        struct mapped_topic t = {0};
        if (r.messages == 0)
            continue;
        if (!topic_is_derived(r.topic) && rmq_mapped_topic(&a->client, b->address, r.topic, &t, err))
            return -1;
        if (topic_is_derived(r.topic) || t.is_static)
            (*out)[(*count)++] = r;
    }
    return 0;
}

int drained_broker_check_retained(struct admin *a, const struct rmq_broker *b, bool must_stop, struct err *err)
{
    bool discards = args_has(&a->args, DISCARD_RETAINED);
    struct rmq_retained *retained;
    char text[RETAINED_TEXT];
    size_t count;
    if (find_retained(a, b, &retained, &count, err))
        return -1;
    for (size_t i = 0; i < count && i < NAMED_MAX; i++)
        output_progress(&a->out, "%.*s retains %s: %s", STR_ARG(b->name), rmq_retained_text(&retained[i], text),
                        discards ? "they are discarded with the broker"
                                 : "its server has to run so long, unless you add --" DISCARD_RETAINED);
    if (count && !discards && must_stop)
        return err_set(err, ENOTSUP,
                       "the server of %.*s must not stop, as it retains messages of %zu topics, such as %.*s. "
                       "resendDeadLetters --purge returns dead letters to their group; --" DISCARD_RETAINED
                       " gives all up",
                       STR_ARG(b->name), count, STR_ARG(retained->topic));
    for (size_t i = 0; discards && !args_has(&a->args, "dry-run") && i < count; i++)
        if (rmq_give_up_retained(&a->client, b->address, retained[i].topic, false, err))
            return -1;
    return 0;
}

int drained_broker_preview(struct admin *a, struct str name, struct err *err)
{
    const struct rmq_broker *b;
    if (find_master(a, name, &b, err))
        return -1;
    return b ? drained_broker_check_retained(a, b, args_has(&a->args, "finish"), err) : 0;
}

int drained_broker_report(struct admin *a, struct str name, struct err *err)
{
    const struct rmq_broker *b;
    struct str topic;
    size_t topics;
    int64_t rest, given_up;
    if (find_master(a, name, &b, err))
        return -1;
    if (b == NULL)
        return err_set(err, EAGAIN, "broker %.*s has no master at the moment, so it is unknown what it still has",
                       STR_ARG(name));
    if (count_topics(a, b, &topics, &topic, err) || rmq_rest(&a->client, b->address, &rest, err))
        return -1;
    if (topics)
        return err_set(
            err, EBUSY,
            "%.*s still has %zu topics, such as %.*s. New ones move when you run this again, static ones with "
            "\"scale\"; delete unused ones. Its server must not stop before",
            STR_ARG(name), topics, STR_ARG(topic));
    if (rest)
        return err_set(
            err, EBUSY,
            "%.*s still has %lld messages: retries, delayed ones, or of static topics. Run this again before "
            "its server stops",
            STR_ARG(name), (long long)rest);
    if (drained_broker_check_retained(a, b, true, err))
        return -1;
    if (rmq_given_up_transactions(&a->client, b, &given_up, IGNORED) == 0 && given_up)
        admin_warn(
            "it keeps transactions that no producer has decided: run recheckTransactions before its server stops");
    return output_line(
        &a->out,
        "%.*s has nothing left for consumers: its server can stop. Then run cleanGoneBrokers; removeMachine "
        "takes a machine out of --peers",
        STR_ARG(name));
}
