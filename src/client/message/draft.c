#include "client/message/draft.h"

#include "base/time_read.h"
#include "client/client_int.h"
#include "message/message.h"
#include "os/clock.h"
#include "os/host.h"
#include "wire/remoting/headers/headers_client.h"

#include <assert.h>

/* ---- settings ---- */

/* Adds the property that a setting stands for. Refuses a message that has it among its user properties too. */
static int add(struct rmq_draft *d, enum rmq_setting setting, struct str property, struct str value, struct err *err)
{
    if (!str_is_null(msg_property(buf_str(&d->properties), property)))
        return err_set(err, EINVAL, "%s and the property %.*s are the same: give one of them", d->names[setting],
                       STR_ARG(property));
    msg_property_add(&d->properties, property, value);
    return 0;
}

static int add_number(struct rmq_draft *d, enum rmq_setting setting, struct str property, int64_t n, struct err *err)
{
    char text[24];
    return add(d, setting, property, str_make(text, fmt_i64(text, n)), err);
}

static int check_kind(const struct rmq_draft *d, struct err *err)
{
    const char *first = NULL;
    for (int i = RMQ_ORDER; i < RMQ_SETTINGS; i++) {
        if (str_is_null(d->set[i]))
            continue;
        if (first)
            return err_set(err, EINVAL,
                           "%s and %s cannot be combined: a message is ordered, delayed or part of a transaction",
                           first, d->names[i]);
        first = d->names[i];
    }
    return 0;
}

static int add_delay(struct rmq_draft *d, struct err *err)
{
    struct str text = d->set[RMQ_DELAY];
    int64_t ms;
    if (str_is_null(text))
        return 0;
    if (!span_read(str_trim(text), &ms) || ms == 0)
        return err_set(err, EINVAL, "%s cannot be \"%.*s\"; write a length of time such as 500ms, 30s, 5m, 2h or 1d",
                       d->names[RMQ_DELAY], STR_ARG(text));
    return add_number(d, RMQ_DELAY, STR_LIT(MSG_PROP_TIMER_DELAY_MS), ms, err);
}

static int add_time(struct rmq_draft *d, struct err *err)
{
    struct str text = d->set[RMQ_AT];
    int64_t ms;
    if (str_is_null(text))
        return 0;
    if (!time_read(text, &ms))
        return err_set(err, EINVAL,
                       "%s cannot be \"%.*s\"; write 2026-01-31T12:00:00Z, 2026-01-31T12:00:00 for local time, or "
                       "milliseconds since 1970",
                       d->names[RMQ_AT], STR_ARG(text));
    if (ms <= clock_wall_ms())
        return err_set(err, EINVAL, "%s \"%.*s\" is in the past; a number means milliseconds since 1970",
                       d->names[RMQ_AT], STR_ARG(text));
    return add_number(d, RMQ_AT, STR_LIT(MSG_PROP_TIMER_DELIVER_MS), ms, err);
}

static int add_transaction(struct rmq_draft *d, struct err *err)
{
    static const struct {
        const char *name;
        int32_t result;
    } results[] = {{"", MSG_FLAG_TRANSACTION_COMMIT},
                   {"commit", MSG_FLAG_TRANSACTION_COMMIT},
                   {"rollback", MSG_FLAG_TRANSACTION_ROLLBACK},
                   {"unknown", 0}};
    struct str text = d->set[RMQ_TRANSACTION];
    if (str_is_null(text))
        return 0;
    for (size_t i = 0; i < sizeof results / sizeof results[0]; i++)
        if (str_eqz(text, results[i].name)) {
            d->result = results[i].result;
            return add(d, RMQ_TRANSACTION, STR_LIT(MSG_PROP_TRAN_MSG), STR_LIT("true"), err) ||
                           add(d, RMQ_TRANSACTION, STR_LIT(MSG_PROP_PGROUP), str_from(d->group), err)
                       ? -1
                       : 0;
        }
    return err_set(err, EINVAL, "%s cannot be \"%.*s\"; it must be commit, rollback or unknown",
                   d->names[RMQ_TRANSACTION], STR_ARG(text));
}

static int add_text(struct rmq_draft *d, enum rmq_setting setting, struct str property, struct err *err)
{
    struct str text = d->set[setting];
    if (str_is_null(text))
        return 0;
    if (setting == RMQ_ORDER && text.len == 0)
        return err_set(err, EINVAL, "%s needs a key", d->names[setting]);
    return add(d, setting, property, text, err);
}

int rmq_draft_finish(struct rmq_draft *d, struct err *err)
{
    return check_kind(d, err) || add_text(d, RMQ_KEYS, STR_LIT(MSG_PROP_KEYS), err) ||
                   add_text(d, RMQ_TAG, STR_LIT(MSG_PROP_TAGS), err) ||
                   add_text(d, RMQ_ORDER, STR_LIT(MSG_PROP_SHARDING_KEY), err) ||
                   add_text(d, RMQ_DELAY_LEVEL, STR_LIT(MSG_PROP_DELAY), err) || add_delay(d, err) ||
                   add_time(d, err) || add_transaction(d, err)
               ? -1
               : 0;
}

/* ---- user properties ---- */

int rmq_draft_property(struct rmq_draft *d, struct str name, struct str value, struct err *err)
{
    if (name.len == 0 || value.len == 0)
        return err_set(err, EINVAL, "a property needs a name and a value: \"%.*s\" is \"%.*s\"", STR_ARG(name),
                       STR_ARG(value));
    if (!str_eqz(name, MSG_PROP_SHARDING_KEY))
        msg_property_add(&d->properties, name, value);
    else if (str_is_null(d->set[RMQ_ORDER]))
        d->set[RMQ_ORDER] = value;
    else
        return err_set(err, EINVAL, "%s and the property %.*s are the same: give one of them", d->names[RMQ_ORDER],
                       STR_ARG(name));
    return 0;
}

void rmq_draft_free(struct rmq_draft *d)
{
    buf_free(&d->properties);
}

/* ---- sending ---- */

const struct rmq_queue *rmq_draft_queue(const struct rmq_draft *d, const struct rmq_queue *queues, size_t count,
                                        size_t turn)
{
    assert(count > 0);
    if (str_is_null(d->set[RMQ_ORDER]))
        return &queues[turn % count];
    return &queues[route_key_queue(d->set[RMQ_ORDER], (int32_t)count)];
}

bool rmq_draft_is_plain(const struct rmq_draft *d)
{
    struct str rest = buf_str(&d->properties), name, value;
    while (msg_property_next(&rest, &name, &value))
        if (!msg_property_may_be_packed(name))
            return false;
    return true;
}

static int end_transaction(struct rmq_client *c, const struct rmq_draft *d, const struct rmq_queue *to,
                           const struct rmq_sent *half, struct err *err)
{
    struct msg_host host;
    struct err why = {0};
    struct end_transaction_req header = {.topic = to->topic,
                                         .producer_group = str_from(d->group),
                                         .tran_state_table_offset = half->queue_offset,
                                         .commit_or_rollback = d->result,
                                         .msg_id = str_from(half->msg_id),
                                         .transaction_id = str_from(half->msg_id)};
    if (!msg_id_parse(str_from(half->offset_id), &host, &header.commit_log_offset))
        return err_set(err, EPROTO, "%s stored a half message, but \"%s\" is no offset message id", to->address,
                       half->offset_id);
    if (rmq_ask(c, to->address, &(struct request){REQ_END_TRANSACTION, &end_transaction_req_schema, &header, STR_NULL},
                NULL, &why) == 0)
        return 0;
    return err_set(err, why.code, "the half message %s is stored, but its transaction did not end: %s", half->msg_id,
                   why.text);
}

int rmq_draft_send(struct rmq_client *c, const struct rmq_draft *d, const struct rmq_queue *to, struct str body,
                   struct buf *stamp, struct rmq_sent *out, struct err *err)
{
    const struct rmq_message m = {d->group, body, buf_str(&d->properties),
                                  str_is_null(d->set[RMQ_TRANSACTION]) ? 0 : MSG_FLAG_TRANSACTION_PREPARED, stamp};
    if (!buf_ok(&d->properties))
        return rmq_no_memory(err);
    if (rmq_send(c, to, &m, out, err))
        return -1;
    return d->result ? end_transaction(c, d, to, out, err) : 0;
}

int rmq_draft_send_to_topic(struct rmq_client *c, const struct rmq_draft *d, struct str topic, struct str body,
                            struct rmq_sent *out, struct err *err)
{
    struct rmq_queue *queues;
    size_t count, turn;
    if (rmq_queues_to_send(c, topic, !str_is_null(d->set[RMQ_ORDER]), &queues, &count, err))
        return -1;
    if (count == 0)
        return err_set(err, ENOENT, "topic %.*s does not accept messages", STR_ARG(topic));
    host_random(&turn, sizeof turn);
    return rmq_draft_send(c, d, rmq_draft_queue(d, queues, count, turn), body, NULL, out, err);
}
