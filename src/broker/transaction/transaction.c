/* Starts and stops the two threads for transactional messages: one records commits and rollbacks, the other asks
 * producers about undecided transactions. */
#include "base/log.h"
#include "broker/counts/own_troubles.h"
#include "broker/loop/put_batch.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"
#include <stdlib.h>

enum { STOP_MS = 200 /* how long a stop waits for the replicas */ };

/* ---- half messages ---- */

struct topic *transaction_redirect(struct broker *b, struct msg *m, bool begins, struct buf *props)
{
    /* Clients must not set these properties: the broker uses them to decide where a committed message is stored. */
    static const struct str dropped[] = {
        {MSG_PROP_REAL_TOPIC, sizeof MSG_PROP_REAL_TOPIC - 1},
        {MSG_PROP_REAL_QID, sizeof MSG_PROP_REAL_QID - 1},
        {MSG_PROP_TRANSACTION_ID, sizeof MSG_PROP_TRANSACTION_ID - 1},
        {MSG_PROP_PREPARED_OFFSET, sizeof MSG_PROP_PREPARED_OFFSET - 1},
        {TRANSACTION_FIRST_STORED, sizeof TRANSACTION_FIRST_STORED - 1},
        {TRANSACTION_LAST_CHECK, sizeof TRANSACTION_LAST_CHECK - 1},
        {TRANSACTION_SERIAL, sizeof TRANSACTION_SERIAL - 1},
    };
    struct topic *t = topic_find(b->topics, STR_LIT(TRANSACTION_HALF_TOPIC));
    struct str id = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    if (t == NULL)
        return NULL;
    msg_properties_without(props, m->properties, dropped, sizeof dropped / sizeof dropped[0]);
    if (id.len)
        msg_property_add(props, STR_LIT(MSG_PROP_TRANSACTION_ID), id);
    msg_property_add(props, STR_LIT(MSG_PROP_REAL_TOPIC), m->topic);
    msg_property_add_i64(props, STR_LIT(MSG_PROP_REAL_QID), m->queue_id);
    int64_t serial = 0;
    if (!begins)
        str_to_i64(msg_property(m->properties, STR_LIT(TRANSACTION_SERIAL)), &serial);
    else if (id.len)
        serial = transaction_serial(b->transactions, id, m->born_time);
    if (serial)
        msg_property_add_i64(props, STR_LIT(TRANSACTION_SERIAL), serial);
    m->properties = buf_str(props);
    m->topic = t->name;
    m->queue_id = 0;
    m->sys_flag &= ~MSG_FLAG_TRANSACTION_MASK;
    return t;
}

void transactions_each_half(struct transactions *t, void (*fn)(void *arg, struct str topic, int64_t count), void *arg)
{
    topic_counts_each(t->half, fn, arg);
}

void transaction_prepared(struct transactions *t, struct str topic)
{
    topic_counts_add(t->half, topic, 1);
}

void transaction_release(struct transactions *t, const struct msg *half)
{
    transaction_op_add(t, half->queue_offset);
    topic_counts_add(t->half, msg_property(half->properties, STR_LIT(MSG_PROP_REAL_TOPIC)), -1);
}

/* ---- work of the two threads ---- */

static void save_metrics(struct transactions *t)
{
    struct err err;
    if (topic_counts_save(t->half, &err) < 0)
        LOG_LIMITED(LOG_ERROR, "broker", "%s", err.text);
}

int64_t transactions_op_step(void *arg)
{
    struct transactions *t = arg;
    const struct broker_conf *conf = t->b->conf;
    int64_t now = clock_mono_ms();
    transaction_op_flush(t, clock_due(now, &t->next_op, conf->transactionOpBatchInterval));
    if (clock_due(now, &t->next_save, conf->transactionMetricFlushInterval))
        save_metrics(t);
    return (t->next_op < t->next_save ? t->next_op : t->next_save) - clock_mono_ms();
}

static void commit_progress(struct transactions *t, int64_t patience_ms)
{
    pthread_mutex_lock(&t->searching);
    transaction_progress_commit(t, patience_ms);
    pthread_mutex_unlock(&t->searching);
}

int64_t transactions_check_step(void *arg)
{
    struct transactions *t = arg;
    int64_t below = atomic_exchange(&t->anew_below, 0);
    commit_progress(t, 0);
    if (below)
        transaction_carry_below(t, below);
    int64_t left = t->last_check + t->b->conf->transactionCheckInterval - clock_mono_ms();
    if (left > 0) /* the interval can be changed meanwhile */
        return left < 1000 ? left : 1000;
    transaction_check_all(t);
    t->last_check = clock_mono_ms();
    return 0;
}

void transactions_store_anew(struct broker *b, int64_t below)
{
    atomic_store(&b->transactions->anew_below, below);
    repeater_wake(&b->transactions->check);
}

/* ---- start and stop ---- */

struct transactions *transactions_new(struct broker *b)
{
    struct transactions *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    t->b = b;
    t->decisions.since = -1;
    mutex_init_adaptive(&t->decisions.lock);
    mutex_init_adaptive(&t->ops.lock);
    pthread_mutex_init(&t->ops.writing, NULL);
    pthread_mutex_init(&t->searching, NULL);
    pthread_mutex_init(&t->rechecking, NULL);
    pthread_mutex_init(&t->carried_lock, NULL);
    repeater_init(&t->op);
    repeater_init(&t->check);
    t->half = topic_counts_new(b->config_dir, "transactionMetrics", "transactionCount");
    t->away = put_batch_new(b);
    t->ops.batch = store_batch_new(b->store);
    if (t->half && t->away && t->ops.batch)
        return t;
    transactions_free(t);
    return NULL;
}

int transactions_load(struct transactions *t, struct err *err)
{
    return topic_counts_load(t->half, err);
}

int transactions_start(struct transactions *t, struct err *err)
{
    int64_t now = clock_mono_ms();
    map_clear(&t->handed_over, free);
    /* Another broker may have been master in the meantime. */
    transaction_decisions_since(t, broker_acts(t->b) ? -1 : store_log_end(t->b->store));
    t->progress.pending = t->carried_known = false;
    t->progress.n_unrecorded = 0;
    t->unasked_bytes = t->copy_budget = 0;
    pthread_mutex_lock(&t->carried_lock);
    map_clear(&t->carried, free);
    pthread_mutex_unlock(&t->carried_lock);
    /* An acting slave hands over at once what its master had to ask about. */
    t->last_check = broker_acts(t->b) ? now - t->b->conf->transactionCheckInterval : now;
    t->next_op = now + t->b->conf->transactionOpBatchInterval;
    t->next_save = now + t->b->conf->transactionMetricFlushInterval;
    if (repeater_start(&t->op, "transaction-op", transactions_op_step, t, err) < 0)
        return -1;
    return repeater_start(&t->check, "transaction", transactions_check_step, t, err);
}

static void stop_threads(struct transactions *t, int64_t patience_ms)
{
    bool ran = t->check.thread.running;
    transaction_decisions_since(t, -1);
    repeater_stop(&t->op);
    repeater_stop(&t->check);
    if (!ran)
        return;
    commit_progress(t, patience_ms);
    own_trouble_is_over(t->b, TROUBLE_TRANSACTIONS_UNASKED);
    own_trouble_is_over(t->b, TROUBLE_TRANSACTIONS_UNDECIDED);
    atomic_store(&t->stalled, 0);
}

void transactions_stop(struct transactions *t)
{
    if (t)
        stop_threads(t, STOP_MS);
}

void transactions_hand_over(struct transactions *t)
{
    stop_threads(t, 0);
    if (t->ops.count)
        transaction_op_flush(t, true);
}

void transactions_free(struct transactions *t)
{
    if (t == NULL)
        return;
    transactions_hand_over(t);
    if (t->half)
        save_metrics(t);
    map_free(&t->carried, free);
    arena_free(&t->progress.texts);
    pthread_mutex_destroy(&t->searching);
    pthread_mutex_destroy(&t->rechecking);
    pthread_mutex_destroy(&t->carried_lock);
    map_free(&t->handed_over, free);
    topic_counts_free(t->half);
    put_batch_free(t->away);
    store_batch_free(t->ops.batch);
    buf_free(&t->ops.text);
    free(t->ops.offsets);
    pthread_mutex_destroy(&t->decisions.lock);
    pthread_mutex_destroy(&t->ops.lock);
    pthread_mutex_destroy(&t->ops.writing);
    repeater_free(&t->op);
    repeater_free(&t->check);
    free(t);
}
