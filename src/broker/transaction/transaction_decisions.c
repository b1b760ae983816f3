/*
 * Tells how a transaction was decided. Each decision is a record of the log with the id of its message, which the key
 * index finds: the committed message, or an op message for a rollback. A table of fixed size has the newest decisions,
 * and knows up to which log offset it may lack some. So the usual decision, the first about a young half message, reads
 * neither index nor log.
 */
#include "base/log.h"
#include "broker/schedule/schedule_int.h"
#include "broker/timer/timer_int.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"
#include "store/read/query.h"
#include <assert.h>

enum {
    STATE_BITS = 3,
    SAME_ID_MAX = 32,           /* maximum number of messages of a topic that are examined */
    INDEX_PATIENCE_MS = 300000, /* how long transactions wait for a key index that is rebuilt, or ends at damage */
};

/* ---- identity of a transaction ---- */

/* Java's and Go's producers keep the id of a message that is sent again, even with another body, and several of their
 * transactions fit into a millisecond. */
int64_t transaction_serial(struct transactions *t, struct str id, int64_t born_time)
{
    _Atomic int64_t *latest = &t->decisions.latest_born[str_hash(id) % DECISION_BUCKETS];
    for (int64_t seen = atomic_load(latest); seen < born_time;)
        if (atomic_compare_exchange_weak(latest, &seen, born_time))
            return 0;
    return atomic_fetch_add(&t->decisions.serials, 1) + 1;
}

static struct str serial_of(const struct msg *m)
{
    return msg_property(m->properties, STR_LIT(TRANSACTION_SERIAL));
}

uint64_t transaction_number(const struct msg *half)
{
    struct str id = msg_property(half->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    uint64_t hash[2];
    str_hash128(id, str_hash(msg_property(half->properties, STR_LIT(MSG_PROP_REAL_TOPIC))) + str_hash(serial_of(half)),
                hash);
    return (id.len ? hash[0] ^ (uint64_t)half->born_time : (uint64_t)transaction_original_offset(half)) << 2;
}

/* ---- the newest decisions ---- */

static struct decision_bucket *bucket_of(struct transaction_decisions *d, uint64_t number)
{
    return &d->buckets[(number >> 2) % DECISION_BUCKETS];
}

static enum transaction_state state_of(const struct recent_decision *e)
{
    return (enum transaction_state)(e->number_and_state & STATE_BITS);
}

static struct recent_decision *entry_of(struct decision_bucket *bucket, uint64_t number)
{
    for (struct recent_decision *e = bucket->entries; e < bucket->entries + DECISION_WAYS; e++)
        if (state_of(e) != TRANSACTION_OPEN && e->number_and_state - state_of(e) == number)
            return e;
    return NULL;
}

static void forget_below(struct decision_bucket *bucket, int64_t log_end)
{
    if (log_end > bucket->forgotten)
        bucket->forgotten = log_end;
}

/* Takes a free entry, or that of the oldest decision. Returns false if all are being stored. */
static bool reserve(struct decision_bucket *bucket, uint64_t number)
{
    struct recent_decision *oldest = NULL;
    for (struct recent_decision *e = bucket->entries; e < bucket->entries + DECISION_WAYS; e++)
        if (state_of(e) != TRANSACTION_UNSURE && (oldest == NULL || e->log_end < oldest->log_end))
            oldest = e;
    if (oldest == NULL)
        return false;
    forget_below(bucket, oldest->log_end);
    *oldest = (struct recent_decision){.number_and_state = number | TRANSACTION_UNSURE};
    return true;
}

static struct transaction_outcome look_up(struct transactions *t, uint64_t number, bool claims)
{
    struct transaction_decisions *d = &t->decisions;
    struct decision_bucket *bucket = bucket_of(d, number);
    struct transaction_outcome o = {TRANSACTION_OPEN};
    pthread_mutex_lock(&d->lock);
    const struct recent_decision *e = entry_of(bucket, number);
    if (e)
        o = (struct transaction_outcome){state_of(e), e->log_end};
    else if (d->since < 0)
        o.log_end = store_log_end(t->b->store);
    else
        o.log_end = bucket->forgotten > d->since ? bucket->forgotten : d->since;
    if (e == NULL && claims && !reserve(bucket, number))
        o.state = TRANSACTION_UNSURE;
    pthread_mutex_unlock(&d->lock);
    return o;
}

struct transaction_outcome transaction_recent(struct transactions *t, uint64_t number)
{
    return look_up(t, number, false);
}

struct transaction_outcome transaction_claim(struct transactions *t, uint64_t number)
{
    return look_up(t, number, true);
}

void transaction_settle(struct transactions *t, uint64_t number, struct transaction_outcome o)
{
    struct transaction_decisions *d = &t->decisions;
    pthread_mutex_lock(&d->lock);
    struct recent_decision *e = entry_of(bucket_of(d, number), number);
    assert(e && state_of(e) == TRANSACTION_UNSURE);
    *e = (struct recent_decision){0};
    if (o.state == TRANSACTION_ROLLED_BACK_BY_CHECK)
        forget_below(bucket_of(d, number), o.log_end);
    else if (transaction_is_decided(o))
        *e = (struct recent_decision){number | o.state, o.log_end};
    pthread_mutex_unlock(&d->lock);
}

void transaction_forget(struct transactions *t, uint64_t number)
{
    pthread_mutex_lock(&t->decisions.lock);
    forget_below(bucket_of(&t->decisions, number), store_log_end(t->b->store));
    pthread_mutex_unlock(&t->decisions.lock);
}

void transaction_decisions_since(struct transactions *t, int64_t log_offset)
{
    pthread_mutex_lock(&t->decisions.lock);
    t->decisions.since = log_offset;
    pthread_mutex_unlock(&t->decisions.lock);
}

/* ---- decisions in the log ---- */

static struct str real_topic(const struct msg *m)
{
    return msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
}

static bool is_by_check(const struct msg *m)
{
    return str_eqz(m->topic, TRANSACTION_OP_TOPIC) && msg_property(m->properties, STR_LIT(TRANSACTION_BY_CHECK)).len;
}

static enum read_verdict find_record(struct broker *b, const struct msg *half, struct str topic, int32_t type,
                                     bool by_check, struct buf *record, struct msg_view *v)
{
    int64_t offsets[SAME_ID_MAX];
    struct str id = msg_property(half->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    bool unreadable = false, is_own_topic = str_eq(topic, real_topic(half));
    /* At all times: the decision may be of another master, whose clock was behind. */
    size_t n = id.len ? store_query_indexed(b->store, topic, id, offsets, SAME_ID_MAX, &unreadable) : 0;
    for (size_t i = 0; i < n; i++) {
        buf_clear(record);
        enum read_verdict read = store_read(b->store, offsets[i], record, v);
        unreadable |= read_must_wait(read);
        if (read == READ_FOUND && (v->m.sys_flag & MSG_FLAG_TRANSACTION_MASK) == type &&
            v->m.born_time == half->born_time && (is_own_topic || str_eq(real_topic(&v->m), real_topic(half))) &&
            str_eq(msg_property(v->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY)), id) &&
            str_eq(serial_of(&v->m), serial_of(half)) && is_by_check(&v->m) == by_check)
            return READ_FOUND;
    }
    return unreadable ? READ_UNREADABLE : READ_EXPIRED;
}

enum read_verdict transaction_find_record(struct broker *b, const struct msg *half, struct str topic, int32_t type,
                                          struct buf *record, struct msg_view *v)
{
    return find_record(b, half, topic, type, false, record, v);
}

/* Returns whether to go by what the index has: it has the log up to log_end, or has been behind for so long that a message
 * that may come twice is better than one that does not come. */
static bool index_will_do(struct transactions *t, int64_t log_end, struct repeater *caller)
{
    struct transaction_decisions *d = &t->decisions;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&d->lock);
    if (d->awaited && store_is_indexed(t->b->store, d->awaited))
        d->awaited = 0;
    bool too_long = d->awaited && now - d->awaited_ms > INDEX_PATIENCE_MS;
    pthread_mutex_unlock(&d->lock);
    if (too_long)
        LOG_LIMITED(
            LOG_ERROR, "broker",
            "the key index has been behind the log for %d minutes: older transactions can be decided twice until it is complete",
            INDEX_PATIENCE_MS / 60000);
    if (too_long || store_await_indexed(t->b->store, log_end, caller))
        return true;
    pthread_mutex_lock(&d->lock);
    if (d->awaited == 0) {
        d->awaited = log_end;
        d->awaited_ms = now;
    }
    pthread_mutex_unlock(&d->lock);
    return false;
}

/* Returns whether the committed message may have waited for a delay level or a time. */
static bool may_be_delayed(const struct msg *half)
{
    static const char *const names[] = {MSG_PROP_DELAY, MSG_PROP_TIMER_DELAY_SEC, MSG_PROP_TIMER_DELAY_MS,
                                        MSG_PROP_TIMER_DELIVER_MS, MSG_PROP_START_DELIVER};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (msg_property(half->properties, str_from(names[i])).len)
            return true;
    return false;
}

struct transaction_outcome transaction_find(struct transactions *t, const struct msg *half, int64_t log_end,
                                            struct repeater *caller)
{
    const struct {
        struct str topic;
        int32_t type;
        enum transaction_state state;
        bool if_delayed;
    } records[] = {
        {real_topic(half), MSG_FLAG_TRANSACTION_COMMIT, TRANSACTION_COMMITTED},
        {STR_LIT(TRANSACTION_OP_TOPIC), 0, TRANSACTION_ROLLED_BACK},
        {STR_LIT(SCHEDULE_TOPIC), MSG_FLAG_TRANSACTION_COMMIT, TRANSACTION_COMMITTED, true},
        {STR_LIT(TIMER_TOPIC), MSG_FLAG_TRANSACTION_COMMIT, TRANSACTION_COMMITTED, true},
        {STR_LIT(TRANSACTION_OP_TOPIC), 0, TRANSACTION_ROLLED_BACK_BY_CHECK},
    };
    struct transaction_outcome o = {index_will_do(t, log_end, caller) ? TRANSACTION_OPEN : TRANSACTION_UNSURE};
    struct buf record = {0};
    struct msg_view v;
    for (size_t i = 0; i < sizeof records / sizeof records[0] && !transaction_is_decided(o); i++) {
        bool by_check = records[i].state == TRANSACTION_ROLLED_BACK_BY_CHECK;
        /* A check's rollback counts only if it is certain that nothing has overridden it. */
        if ((records[i].if_delayed && !may_be_delayed(half)) || (by_check && o.state == TRANSACTION_UNSURE))
            continue;
        enum read_verdict found = find_record(t->b, half, records[i].topic, records[i].type, by_check, &record, &v);
        if (found == READ_FOUND)
            o = (struct transaction_outcome){records[i].state, v.m.physical_offset + v.size};
        else if (read_must_wait(found))
            o.state = TRANSACTION_UNSURE;
    }
    buf_free(&record);
    return o;
}
