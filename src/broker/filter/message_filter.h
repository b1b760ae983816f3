/*
 * Filtering messages for a consumer, in the same way for pulls and pops: the subscription (tags or SQL92) is parsed or
 * looked up once for each request, then every queue entry is checked.
 *
 *    message_filter_parse(&f, ...);                   the request has an expression
 *    message_filter_take(&f, ...);                    or: use the subscription from the group's heartbeats
 *    store_get(..., message_filter_of(&f), &f, ...);
 *    message_filter_wants(&f, entry, record);         or: check one message
 *    message_filter_done(&f);
 *
 * Ownership: the filter holds references that message_filter_done releases. Threads: any, one at a time.
 */
#ifndef CROCKET_BROKER_FILTER_MESSAGE_FILTER_H
#define CROCKET_BROKER_FILTER_MESSAGE_FILTER_H

#include "broker/filter/consumer_filter.h"
#include "broker/filter/subscription.h"
#include "model/refusal.h"

struct broker;

struct message_filter {
    struct subscription *subscription; /* NULL: all messages are wanted */
    struct consumer_filter *data;      /* filter of an SQL92 subscription; NULL: selects all messages */
    /* Only for retry topics: filters by which messages are selected as in their original topics. */
    struct consumer_filters *of_topic;
    unsigned steps; /* number of evaluation steps used in this read of a queue */
    /* In a retry topic that two groups may share, the other one's records are left out (message/shared_retries.h). */
    enum { RETRIES_ALL, RETRIES_OF_PULLS, RETRIES_OF_POPS } retries;
    struct str popped; /* the topic of those pops */
    /* The filters of the group's running members, while they differ (client/member_filters.h); otherwise NULL. */
    struct filter_set *others;
    bool met_wanted; /* a read has stopped at a message that this filter rejects and one of those accepts */
};

/* Filters that do not change any more; reference-counted. */
struct filter_set {
    atomic_int refs;
    size_t count;
    struct message_filter items[];
};

struct filter_set *filter_set_new(size_t room); /* returns an empty set; NULL if out of memory */
/* Returns a set that accepts all messages, in place of one for which there was no memory. */
struct filter_set *filter_set_unknown(void);
struct filter_set *filter_set_retain(struct filter_set *s);
void filter_set_release(struct filter_set *s); /* s may be NULL */

/* Refuses an expression of this type because enablePropertyFilter is false. Always returns false. */
bool message_filter_off(struct str type, struct refusal *no);
/* Parses the expression of a request. Returns -1 with err if it is malformed. */
int message_filter_parse(struct message_filter *f, struct broker *b, struct str topic, struct str group,
                         struct str expression, struct str type, int64_t version, struct err *err);
/* Uses a subscription known from heartbeats and takes over its reference. f->data stays NULL if it is an SQL92
 * subscription without a filter. */
void message_filter_take(struct message_filter *f, struct broker *b, struct subscription *s, struct str group);
/* Makes *to a filter with the same subscription, and references of its own. */
void message_filter_copy(struct message_filter *to, const struct message_filter *from);
void message_filter_done(struct message_filter *f);

static inline bool message_filter_is_tag(const struct message_filter *f)
{
    return f->subscription == NULL || str_eqz(f->subscription->type, "TAG");
}

static inline bool message_filter_wants_all(const struct message_filter *f)
{
    return f->subscription == NULL || f->subscription->all || f->subscription->class_filter;
}

/* Checks a message. With record NULL only the queue entry is used; FILTER_NEED_RECORD then means: call again with the
 * record. */
enum filter_verdict message_filter_wants(const struct message_filter *f, const struct store_entry *e,
                                         const struct msg_view *record);
/* The same, but tags are compared as a client does it, not only by their hash codes. */
enum filter_verdict message_filter_accepts(const struct message_filter *f, const struct store_entry *e,
                                           const struct msg_view *record);
/* Checks a message for store_get (store_filter_fn); arg is the filter. */
enum filter_verdict message_filter_fn(void *arg, const struct store_entry *e, const struct msg_view *record);

/* Returns the function to pass to store_get; NULL: all messages are wanted. */
static inline store_filter_fn message_filter_of(const struct message_filter *f)
{
    return message_filter_wants_all(f) && f->retries == RETRIES_ALL ? NULL : message_filter_fn;
}

#endif
