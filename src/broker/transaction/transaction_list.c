/* Lists open transactions for an operator, who can then decide them as a producer's check does. */
#include "broker/transaction/transaction_int.h"

enum { LISTED_MAX = 1000 };

struct open_listing {
    struct transactions *t;
    const struct caller *caller;
    struct str topic, id;
    transaction_listed_fn *fn;
    void *arg;
    int listed;
    bool more;
};

/* After a change of master the table lacks the commits for which no op message was written yet. */
static bool is_decided_in_log(struct transactions *t, const struct msg *half)
{
    struct transaction_outcome o = transaction_recent(t, transaction_number(half));
    return half->physical_offset < o.log_end && transaction_is_decided(transaction_find(t, half, o.log_end, NULL));
}

static bool list_one(void *arg, const struct msg_view *v)
{
    struct open_listing *l = arg;
    const struct msg *m = &v->m;
    char digits[24];
    struct refusal no;
    struct open_transaction o = {
        .id = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY)),
        .topic = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)),
        .producer_group = msg_property(m->properties, STR_LIT(MSG_PROP_PGROUP)),
        .since_ms = transaction_first_stored(m),
        .checks = transaction_check_times(m),
        .physical_offset = m->physical_offset,
        .queue_offset = m->queue_offset,
    };
    if (o.id.len == 0)
        o.id = str_make(digits, fmt_i64(digits, transaction_original_offset(m)));
    if ((l->topic.len && !str_eq(o.topic, l->topic)) || (l->id.len && !str_eq(o.id, l->id)) ||
        is_decided_in_log(l->t, m))
        return true;
    if (l->listed++ == LISTED_MAX) {
        l->more = true;
        return false;
    }
    if (caller_may(l->caller, MAY_SUB, RESOURCE_TOPIC, o.topic, &no))
        o.keys = msg_property(m->properties, STR_LIT(MSG_PROP_KEYS));
    l->fn(l->arg, &o);
    return true;
}

bool transactions_list(struct broker *b, const struct caller *c, struct str topic, struct str id,
                       transaction_listed_fn *fn, void *arg, bool *more, struct refusal *no)
{
    struct open_listing l = {b->transactions, c, topic, id, fn, arg};
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (broker_is_slave(b))
        return refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, "this broker is a slave: ask its master");
    if (!transactions_each_open(b->transactions, list_one, &l))
        return refuse(no, REFUSED_SYSTEM_BUSY, "the open transactions cannot be read now; try again");
    *more = l.more;
    return true;
}
