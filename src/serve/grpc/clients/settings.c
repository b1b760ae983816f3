/*
 * Builds the settings that clients get. A producer gets limits and the pauses between its retries. A consumer gets the
 * settings of its group, or the defaults if the group does not exist.
 */
#include "serve/backend/delivery.h"
#include "serve/grpc/clients/clients.h"

#include "base/json/json.h"
#include "broker/group/retry_policy.h"
#include "broker/group/subscription_group.h"
#include "message/delay_level.h"

enum {
    LITE_SUBSCRIPTIONS = 2000,
};

static const struct pb_exponential_backoff *exponential(struct arena *a, int64_t first_ms, int64_t last_ms,
                                                        int64_t times)
{
    struct pb_exponential_backoff *e = arena_alloc(a, sizeof *e);
    if (e)
        *e = (struct pb_exponential_backoff){pb_time_new(a, first_ms), pb_time_new(a, last_ms), (float)times};
    return e;
}

static const struct pb_customized_backoff *customized(struct arena *a, const struct json *next)
{
    struct pb_customized_backoff *c = arena_calloc(a, sizeof *c);
    size_t n = 0;
    JSON_EACH(one, next) {
        n++;
    }
    struct pb_time *times = arena_alloc(a, (n ? n : DELAY_LEVELS) * sizeof *times);
    if (c == NULL || times == NULL)
        return NULL;
    c->next.at = times;
    JSON_EACH(one, next) {
        times[c->next.n++] = pb_time_of_ms(json_int(one, 0));
    }
    for (size_t i = 0; n == 0 && i < DELAY_LEVELS; i++)
        times[c->next.n++] = pb_time_of_ms(delay_level_default_ms((int64_t)i + 1));
    return c;
}

int64_t group_retry_delay_ms(const struct grpc_face *f, struct str group, int32_t attempt)
{
    struct arena a = {0};
    const struct group_config *g =
        group_find(f->backend->groups, group) ? group_config_of(f->backend->groups, group, &a) : NULL;
    int64_t ms = retry_policy_delay_ms(retry_policy_of(&a, g), attempt);
    arena_free(&a);
    return ms;
}

static void take_retry_policy(struct arena *a, const struct group_config *g, struct pb_retry_policy *out)
{
    const struct json *policy = retry_policy_of(a, g);
    const struct json *e = json_get(policy, "exponentialRetryPolicy");
    out->max_attempts = group_attempts(g->retry_max_times);
    out->exponential_backoff = NULL;
    out->customized_backoff = NULL;
    if (str_eqz(json_str(policy, "type"), "EXPONENTIAL"))
        out->exponential_backoff = exponential(a, json_i64(e, "initial", EXPONENTIAL_FIRST_MS),
                                               json_i64(e, "max", EXPONENTIAL_LAST_MS), json_i64(e, "multiplier", 2));
    else
        out->customized_backoff = customized(a, json_get(json_get(policy, "customizedRetryPolicy"), "next"));
}

const struct pb_settings *settings_for(const struct grpc_face *f, const struct pb_settings *asked, struct arena *a)
{
    struct {
        struct pb_settings all;
        struct pb_retry_policy retry;
        struct pb_publishing publishing;
        struct pb_subscription subscription;
        struct pb_metric metric;
    } *out = arena_calloc(a, sizeof *out);
    const struct broker_conf *conf = f->backend->conf;
    if (out == NULL)
        return NULL;
    out->all = *asked;
    out->all.metric = &out->metric;
    out->all.backoff_policy = &out->retry;
    if (asked->publishing) {
        out->publishing = *asked->publishing;
        out->publishing.validate_message_type = conf->enableTopicMessageTypeCheck;
        out->publishing.max_body_size = f->backend->limits->maxMessageSize;
        out->all.publishing = &out->publishing;
        out->retry.max_attempts = conf->grpcClientProducerMaxAttempts;
        out->retry.exponential_backoff =
            exponential(a, conf->grpcClientProducerBackoffInitialMillis, conf->grpcClientProducerBackoffMaxMillis,
                        conf->grpcClientProducerBackoffMultiplier);
    } else if (asked->subscription) {
        struct str name = resource_name(a, asked->subscription->group);
        const struct group_config unknown = GROUP_CONFIG_DEFAULT(name);
        const struct group *group = group_find(f->backend->groups, name);
        const struct group_config *g = group ? group_config_of(f->backend->groups, name, a) : NULL;
        g = g ? g : &unknown;
        out->subscription = *asked->subscription;
        out->subscription.fifo = (struct pb_number){true, g->consume_orderly};
        out->subscription.receive_batch_size = (struct pb_number){true, GRPC_BATCH};
        out->subscription.long_polling_timeout = pb_time_new(a, conf->grpcClientConsumerMaxLongPollingTimeoutMillis);
        out->subscription.lite_subscription_quota =
            (struct pb_number){true, group ? atomic_load(&group->lite_client_quota) : LITE_SUBSCRIPTIONS};
        out->subscription.max_lite_topic_size = (struct pb_number){true, GRPC_LITE_NAME_MAX};
        out->all.subscription = &out->subscription;
        take_retry_policy(a, g, &out->retry);
    }
    return &out->all;
}
