/*
 * A filter first examines the queue entry. Tags are compared by the entry's hash code. For SQL92 the entry's bits can
 * only rule a message out; otherwise the record is read, and the expression is evaluated on its properties.
 *
 * A message to which the expression cannot be applied is skipped and logged. A group without a compiled expression gets
 * all messages.
 */
#include "broker/filter/message_filter.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "message/shared_retries.h"
#include "message/topic_names.h"
#include <errno.h>
#include <stdlib.h>

enum { STEPS_AT_A_TIME = 30000 }; /* evaluation steps in one read of a queue; they take less than a millisecond */

/* Sets f->of_topic if filterSupportRetry is on: a redelivered message is then filtered by the expression for its
 * original topic. */
static void look_at_retry(struct message_filter *f, struct broker *b)
{
    if (b->conf->filterSupportRetry && topic_is_retry(f->subscription->topic))
        f->of_topic = b->filters;
}

/* Finds the filter that is known from the group's heartbeats, if it has the same expression: it is already compiled,
 * and queue entries have bits for it. */
static struct consumer_filter *known_filter(struct broker *b, struct str topic, struct str group, struct str expression,
                                            struct str type)
{
    struct consumer_filter *known = consumer_filters_find(b->filters, topic, group);
    if (known && known->sql && str_eq(known->expression, expression) && str_eq(known->type, type))
        return known;
    consumer_filter_release(known);
    return NULL;
}

bool message_filter_off(struct str type, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "The broker does not support consumer to filter message by %.*s%s",
                  STR_ARG(type), str_eqz(type, "SQL92") ? " (enablePropertyFilter=false)" : "");
}

int message_filter_parse(struct message_filter *f, struct broker *b, struct str topic, struct str group,
                         struct str expression, struct str type, int64_t version, struct err *err)
{
    *f = (struct message_filter){0};
    bool is_tag = subscription_is_tag_type(type);
    if (is_tag && (expression.len == 0 || str_eqz(expression, "*")))
        return 0;
    if (!is_tag) {
        f->data = known_filter(b, topic, group, expression, type);
        if (f->data == NULL)
            f->data = consumer_filter_new(topic, group, expression, type, version, err);
        if (f->data == NULL)
            return -1;
    }
    errno = 0;
    f->subscription = subscription_parse(topic, expression, type, version);
    if (f->subscription == NULL) {
        bool no_memory = errno == ENOMEM;
        message_filter_done(f);
        if (no_memory)
            return err_set(err, ENOMEM, "out of memory for a filter");
        return err_set(err, 1, "'%.*s' is not a list of tags", STR_ARG(expression));
    }
    if (!is_tag)
        look_at_retry(f, b);
    return 0;
}

void message_filter_take(struct message_filter *f, struct broker *b, struct subscription *s, struct str group)
{
    *f = (struct message_filter){.subscription = s};
    if (!message_filter_is_tag(f)) {
        f->data = consumer_filters_find(b->filters, s->topic, group);
        look_at_retry(f, b);
    }
}

void message_filter_copy(struct message_filter *to, const struct message_filter *from)
{
    *to = (struct message_filter){.subscription = from->subscription ? subscription_retain(from->subscription) : NULL,
                                  .data = from->data ? consumer_filter_retain(from->data) : NULL};
}

void message_filter_done(struct message_filter *f)
{
    filter_set_release(f->others);
    subscription_release(f->subscription);
    consumer_filter_release(f->data);
    *f = (struct message_filter){0};
}

static enum filter_verdict by_tag(const struct subscription *s, const struct store_entry *e,
                                  const struct msg_view *record)
{
    int64_t tags_code = e->tags_code;
    /* Java's broker can store the hash code of the tags in the queue's extension file instead of the queue entry; then
     * the tags are read from the message. */
    if (store_is_extension(tags_code)) {
        if (record == NULL)
            return FILTER_NEED_RECORD;
        tags_code = msg_tags_code(record->m.properties);
    }
    return subscription_matches_code(s, tags_code) ? FILTER_YES : FILTER_NO;
}

static enum filter_verdict by_expression(const struct consumer_filter *data, const struct msg_view *record)
{
    if (data == NULL || data->sql == NULL)
        return FILTER_YES;
    enum sql_result r = sql_evaluate(data->sql, record->m.properties);
    if (r == SQL_FAILED)
        LOG_LIMITED(LOG_WARN, "broker",
                    "skipping a message of topic %.*s that the filter of group %.*s cannot be applied to: %.*s",
                    STR_ARG(data->topic), STR_ARG(data->group), STR_ARG(data->expression));
    return r == SQL_TRUE ? FILTER_YES : FILTER_NO;
}

static enum filter_verdict of_retry(const struct message_filter *f, const struct msg_view *record)
{
    struct str group = retry_topic_rest(f->subscription->topic);
    struct str topic = msg_property(record->m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    struct consumer_filter *data = consumer_filters_find(f->of_topic, topic, group);
    enum filter_verdict v = by_expression(data, record);
    consumer_filter_release(data);
    return v;
}

enum filter_verdict message_filter_wants(const struct message_filter *f, const struct store_entry *e,
                                         const struct msg_view *record)
{
    const struct subscription *s = f->subscription;
    if (message_filter_wants_all(f))
        return FILTER_YES;
    if (message_filter_is_tag(f))
        return by_tag(s, e, record);
    if (f->data == NULL && f->of_topic == NULL)
        return FILTER_YES;
    if (record == NULL)
        return f->of_topic == NULL && consumer_filter_rules_out(f->data, e) ? FILTER_NO : FILTER_NEED_RECORD;
    return f->of_topic ? of_retry(f, record) : by_expression(f->data, record);
}

/* ---- the filters of other members ---- */

static struct filter_set unknown_set = {.refs = 1};

struct filter_set *filter_set_new(size_t room)
{
    struct filter_set *s = calloc(1, sizeof *s + room * sizeof s->items[0]);
    if (s)
        atomic_init(&s->refs, 1);
    return s;
}

struct filter_set *filter_set_unknown(void)
{
    return &unknown_set;
}

struct filter_set *filter_set_retain(struct filter_set *s)
{
    atomic_fetch_add_explicit(&s->refs, 1, memory_order_relaxed);
    return s;
}

void filter_set_release(struct filter_set *s)
{
    if (s == NULL || atomic_fetch_sub_explicit(&s->refs, 1, memory_order_acq_rel) > 1 || s == &unknown_set)
        return;
    for (size_t i = 0; i < s->count; i++) {
        subscription_release(s->items[i].subscription);
        consumer_filter_release(s->items[i].data);
    }
    free(s);
}

enum filter_verdict message_filter_accepts(const struct message_filter *f, const struct store_entry *e,
                                           const struct msg_view *record)
{
    enum filter_verdict v = message_filter_wants(f, e, record);
    if (v != FILTER_YES || message_filter_wants_all(f) || !message_filter_is_tag(f))
        return v;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    return msg_tag_wanted(f->subscription->expression, record->m.properties) ? FILTER_YES : FILTER_NO;
}

/* Decides on a message that f rejects: FILTER_LATER if another member accepts it. */
static enum filter_verdict by_others(struct message_filter *f, const struct store_entry *e,
                                     const struct msg_view *record)
{
    bool is_wanted = f->others == &unknown_set, needs_record = false;
    for (size_t i = 0; i < f->others->count && !is_wanted; i++) {
        const struct message_filter *other = &f->others->items[i];
        enum filter_verdict v = message_filter_accepts(other, e, record);
        f->steps += record && other->data && other->data->sql ? sql_steps(other->data->sql) : 1;
        is_wanted = v == FILTER_YES;
        needs_record |= v == FILTER_NEED_RECORD;
    }
    f->met_wanted |= is_wanted;
    if (is_wanted)
        return FILTER_LATER;
    return needs_record ? FILTER_NEED_RECORD : FILTER_NO;
}

static enum filter_verdict among_others(struct message_filter *f, const struct store_entry *e,
                                        const struct msg_view *record)
{
    enum filter_verdict v = message_filter_accepts(f, e, record);
    return v == FILTER_NO ? by_others(f, e, record) : v;
}

static enum filter_verdict of_shared_retry(struct message_filter *f, const struct store_entry *e,
                                           const struct msg_view *record)
{
    enum filter_verdict v = f->others ? among_others(f, e, record) : message_filter_wants(f, e, record);
    if (v != FILTER_YES)
        return v;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    if (f->retries == RETRIES_OF_POPS ? retry_is_of_pulls(&record->m, f->popped) : retry_is_of_pops(&record->m))
        return FILTER_NO;
    return FILTER_YES;
}

/* Evaluates the filter for store_get. The number of evaluation steps in one read is limited, because other connections
 * wait meanwhile; so a long expression gets fewer messages at a time than a short one. */
enum filter_verdict message_filter_fn(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    struct message_filter *f = arg;
    if (record && f->data && f->data->sql) {
        f->steps += sql_steps(f->data->sql);
    } else if (f->steps > STEPS_AT_A_TIME) {
        f->steps = 0;
        return FILTER_LATER;
    }
    if (f->retries != RETRIES_ALL)
        return of_shared_retry(f, e, record);
    if (__builtin_expect(f->others != NULL, 0))
        return among_others(f, e, record);
    return message_filter_wants(f, e, record);
}
