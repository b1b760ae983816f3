/*
 * Has producers asked again about half messages that were given up: about one, or about all in
 * TRANS_CHECK_MAX_TIME_TOPIC. The offset of the group CID_RMQ_SYS_TRANS in that topic says how far the latter has come.
 */
#include "base/log.h"
#include "broker/access/named_record.h"
#include "broker/offset/consumer_offset.h"
#include "broker/saved/confirmed.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"

enum { RECHECK_MAX = 4096, RECHECK_MS = 1000 /* limits of one request */ };

static bool can_be_asked_about(const struct msg *m)
{
    return (str_eqz(m->topic, TRANSACTION_DISCARD_TOPIC) || str_eqz(m->topic, TRANSACTION_HALF_TOPIC)) &&
           msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)).len &&
           msg_property(m->properties, STR_LIT(MSG_PROP_REAL_QID)).len &&
           msg_property(m->properties, STR_LIT(MSG_PROP_PGROUP)).len;
}

/* Stores a half message in the half queue again, with all its questions left. Its age stays, so that it is asked about in
 * the next search. */
static bool put_back(struct broker *b, struct msg *m, struct refusal *no)
{
    struct buf props = {0};
    struct put_result r;
    const struct msg old = *m;
    enum put_status status = transaction_put_back(b, m, &props, MSG_PROP_CHECK_TIMES, 0, &r);
    buf_free(&props);
    if (status == PUT_OK && str_eqz(old.topic, TRANSACTION_DISCARD_TOPIC)) {
        transaction_prepared(b->transactions, msg_property(old.properties, STR_LIT(MSG_PROP_REAL_TOPIC)));
        transaction_recovered(b, &old);
    }
    return status == PUT_OK || refuse(no, REFUSED_SYSTEM_ERROR, "Put message back to RMQ_SYS_TRANS_HALF_TOPIC failed.");
}

static bool is_confirmed(struct broker *b, struct refusal *no)
{
    return progress_await(b, store_log_end(b->store), b->store_conf->slaveTimeout) ||
           refuse(
               no, REFUSED_SYSTEM_ERROR,
               "the half messages are put back, but the replicas have not confirmed that; repeat it when they are in sync");
}

static bool resume_one(struct broker *b, const struct caller *c, struct msg *m, struct str id, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_TOPIC, msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)), no) ||
        !put_back(b, m, no))
        return false;
    LOG(LOG_INFO, "broker", "half message %.*s put back, its producers will be asked again", STR_ARG(id));
    return is_confirmed(b, no);
}

bool transaction_resume_check(struct broker *b, const struct caller *c, struct str message_id, struct refusal *no)
{
    struct buf record = {0};
    struct msg_host host;
    struct msg_view v;
    int64_t offset;
    bool found = !str_is_null(message_id) && msg_id_parse(message_id, &host, &offset) &&
                 named_record_read(b->store, c, offset, &record, &v) == READ_FOUND && can_be_asked_about(&v.m);
    bool ok = found ? resume_one(b, c, &v.m, message_id, no)
                    : refuse(no, REFUSED_SYSTEM_ERROR,
                             "Exception was thrown when putting message back to RMQ_SYS_TRANS_HALF_TOPIC.");
    buf_free(&record);
    return ok;
}

/* Puts back the given-up half messages from *offset on, and moves it past them. */
static bool put_back_some(struct broker *b, struct cq *q, int64_t *offset, struct transaction_recheck *out,
                          struct refusal *no)
{
    struct buf record = {0};
    struct msg_view v;
    int64_t until = clock_mono_ms() + RECHECK_MS;
    bool ok = true;
    for (int n = 0; ok && n < RECHECK_MAX && *offset < cq_max(q) && clock_mono_ms() <= until; n++) {
        buf_clear(&record);
        enum read_verdict found = store_read_message(b->store, q, *offset, &record, &v);
        bool half = found == READ_FOUND && can_be_asked_about(&v.m);
        ok = read_must_wait(found) ? refuse(no, REFUSED_SYSTEM_BUSY, "message %lld of " TRANSACTION_DISCARD_TOPIC " %s",
                                            (long long)*offset, read_verdict_text(found))
                                   : !half || put_back(b, &v.m, no);
        out->checked += ok && half;
        out->lost += ok && !half;
        *offset += ok;
    }
    buf_free(&record);
    return ok;
}

static bool check_again(struct broker *b, struct cq *q, struct transaction_recheck *out, struct refusal *no)
{
    struct err err;
    struct str group = STR_LIT(TRANSACTION_GROUP);
    int64_t before = offset_query(b->offsets, group, cq_topic(q), 0), offset = cq_within(q, before);
    out->lost = offset > before ? offset - (before < 0 ? 0 : before) : 0;
    bool ok = put_back_some(b, q, &offset, out, no);
    out->left = cq_max(q) - offset;
    if (offset == before || !is_confirmed(b, no))
        return ok && offset == before;
    offset_commit(b->offsets, group, cq_topic(q), 0, offset);
    if (offset_save_changes(b->offsets, &err) < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
    LOG(LOG_INFO, "broker", "put %lld given-up half messages back; their producers will be asked again",
        (long long)out->checked);
    return ok;
}

bool transactions_check_again(struct broker *b, const struct caller *c, struct transaction_recheck *out,
                              struct refusal *no)
{
    *out = (struct transaction_recheck){0};
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (broker_is_slave(b))
        return refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, "this broker is a slave: ask its master");
    atomic_store(&b->transactions->recheck_ms, clock_wall_ms());
    out->stalled = atomic_load(&b->transactions->stalled);
    struct cq *q = transaction_queue(b, TRANSACTION_DISCARD_TOPIC);
    pthread_mutex_lock(&b->transactions->rechecking);
    bool ok = q == NULL || check_again(b, q, out, no);
    pthread_mutex_unlock(&b->transactions->rechecking);
    return ok;
}
