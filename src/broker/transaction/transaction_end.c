/*
 * Commits and rolls back transactions. Either stores one record: the committed message, or an op message. Most producers
 * expect no response, and decide shortly after the half message was stored. All is then done on the event loop, and the
 * record is part of the batch of its round. If the disk or the key index is needed, or the producer waits until its decision
 * is safe, the work is done on a thread that may block.
 */
#include "base/list.h"
#include "base/log.h"
#include "broker/access/named_record.h"
#include "broker/access/removed_shard.h"
#include "broker/counts/counts.h"
#include "broker/counts/stats.h"
#include "broker/ha/replicas.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/put.h"
#include "broker/loop/undelivered.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"
#include "message/transaction.h"
#include "os/clock.h"
#include "os/mapping.h"
#include "store/deletion.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    VISIBLE_MS = 200, /* how long a decision waits until its half message can be read */
    CLAIM_MS = 2000,  /* how long it waits while another one about the same transaction is being stored */
};

/* ---- checks of a request to end a transaction ---- */

static struct str real_topic(const struct msg_view *half)
{
    return msg_property(half->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
}

/* Checks whether the producer may commit or roll back the transaction. half: its half message; NULL if there is none at
 * the offset in the request. */
static bool may_end(const struct caller *c, const struct transaction_end *e, const struct msg_view *half,
                    struct refusal *no)
{
    if (half == NULL || !str_eqz(half->m.topic, TRANSACTION_HALF_TOPIC))
        return refuse(no, REFUSED_SYSTEM_ERROR, TRANSACTION_NOT_FOUND);
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, real_topic(half), no))
        return false;
    /* After a failover or a restore another half message may have the offsets. This check comes first, as only
     * its refusal tells the producer that nobody will ask. */
    struct str id = msg_property(half->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    if (e->message_id.len && id.len && !str_eq(id, e->message_id))
        return refuse(no, REFUSED_SYSTEM_ERROR, TRANSACTION_NOT_FOUND ": the one at this offset is not %.*s",
                      STR_ARG(e->message_id));
    struct str group = msg_property(half->m.properties, STR_LIT(MSG_PROP_PGROUP));
    if (!str_eq(group, e->producer_group))
        return refuse(no, REFUSED_SYSTEM_ERROR, "The producer group wrong");
    return half->m.queue_offset == e->queue_offset ||
           refuse(no, REFUSED_SYSTEM_ERROR, "The transaction state table offset wrong");
}

/* A producer can ask for a time in which it is not asked about the transaction. After that time, only its answers to the
 * broker's questions decide, as in Java. */
static bool immunity_is_over(const struct broker *b, const struct transaction_end *e, const struct msg *half)
{
    struct str immunity = msg_property(half->properties, STR_LIT(MSG_PROP_CHECK_IMMUNITY));
    return !e->from_check && immunity.len &&
           clock_wall_ms() - transaction_first_stored(half) >
               transaction_immunity_ms(immunity, b->conf->transactionTimeOut);
}

/* The message of such a commit would reach nobody, and keep the topic from being restored. Undecided, the half message is
 * discarded by the search, and comes back with its topic. */
static bool commits_to_deleted(struct broker *b, const struct transaction_end *e, const struct msg_view *half)
{
    return e->decision == TRANSACTION_COMMIT && topic_find(b->topics, real_topic(half)) == NULL &&
           store_deleted_at(b->store, real_topic(half)) > half->m.physical_offset;
}

/* Returns whether the log may have a decision although the table has none. Decisions come behind the first copy of their
 * half message, but not always behind the others. */
static bool needs_log(const struct transaction_end *e, const struct msg *half, struct transaction_outcome recent)
{
    return e->physical_offset < recent.log_end || e->from_check || transaction_check_times(half) != 0 ||
           msg_property(half->properties, STR_LIT(MSG_PROP_PREPARED_OFFSET)).len;
}

/* ---- the record of a decision ---- */

/* Builds the message that a commit delivers. As in Java it keeps the properties of the half message. *t is set to its
 * topic, or to NULL if the table lacks that: the message is stored nevertheless. Returns false if the half message has no
 * valid topic, queue or delivery time, or if out of memory. */
static bool final_message(struct broker *b, const struct msg_view *half, struct store_msg *put, struct topic **t,
                          struct buf *changed)
{
    int level;
    int64_t timed_ms;
    *put = (struct store_msg){.m = half->m, .accepted = true};
    struct msg *m = &put->m;
    m->topic = msg_property(half->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (m->topic.len == 0 || !str_to_i32(msg_property(half->m.properties, STR_LIT(MSG_PROP_REAL_QID)), &m->queue_id) ||
        m->queue_id < 0 || m->queue_id >= TOPIC_MAX_QUEUES)
        return false;
    m->sys_flag = (m->sys_flag & ~MSG_FLAG_TRANSACTION_MASK) | MSG_FLAG_TRANSACTION_COMMIT;
    m->prepared_transaction_offset = half->m.physical_offset;
    *t = schedule_redirect(b, m, changed, &level);
    if (*t == NULL) {
        enum timer_verdict v = timer_redirect(b, m, changed, t, &timed_ms);
        if (v != TIMER_NONE && v != TIMER_MOVED)
            return false;
        if (v == TIMER_NONE) {
            *t = topic_find(b->topics, m->topic);
            m->queue_id = topic_open_queue(b->topics, m->topic, m->queue_id);
        }
    }
    put->queue = store_queue(b->store, m->topic, m->queue_id, true);
    put->tags_code = msg_tags_code(m->properties);
    return put->queue && buf_ok(changed);
}

/* A decision while its record is being stored. */
struct deciding {
    struct loop_put put;
    struct topic *topic; /* topic in which the record is stored; NULL if the table lacks it */
    enum transaction_state state;
    bool overrides; /* a check has rolled the transaction back */
    uint64_t number;
    int64_t half_offset, born_ms;
    struct str real_topic;
};

static enum transaction_state state_after(const struct transaction_end *e)
{
    if (e->decision == TRANSACTION_COMMIT)
        return TRANSACTION_COMMITTED;
    return e->from_check ? TRANSACTION_ROLLED_BACK_BY_CHECK : TRANSACTION_ROLLED_BACK;
}

/* Builds the record, which refers to `text`. */
static bool prepare(struct broker *b, const struct transaction_end *e, const struct msg_view *half, struct deciding *d,
                    struct store_msg *put, struct buf *text)
{
    assert(e->decision != TRANSACTION_UNDECIDED); /* it would be stored as a rollback */
    d->state = state_after(e);
    d->half_offset = half->m.queue_offset;
    d->born_ms = half->m.born_time;
    d->real_topic = real_topic(half);
    if (d->state == TRANSACTION_COMMITTED)
        return final_message(b, half, put, &d->topic, text);
    d->topic = transaction_op_rollback(b, &half->m, e->from_check, put, text);
    return d->topic != NULL;
}

/* Counts a decision whose record is in the log. */
static struct transaction_outcome decided(struct broker *b, const struct deciding *d, const struct put_result *r)
{
    if (d->topic)
        topic_count_put(b->stats, d->topic, r->count, r->bytes);
    bool commits = d->state == TRANSACTION_COMMITTED;
    if (commits || !d->overrides)
        count_value(b->counts, commits ? COUNT_COMMITTED : COUNT_ROLLED_BACK, (clock_wall_ms() - d->born_ms) / 1000, 1,
                    d->real_topic);
    if (commits)
        transaction_op_add(b->transactions, d->half_offset);
    if (!d->overrides)
        topic_counts_add(b->transactions->half, d->real_topic, -1);
    return (struct transaction_outcome){d->state, r->end_offset};
}

/* ---- ending a transaction on a thread that may block ---- */

/* A decision may have expired with its half message, and then no key finds it. Tiered storage does not change that. */
static bool has_expired(const struct broker *b, int64_t log_offset)
{
    return log_offset >= 0 && log_offset < store_log_begin(b->store);
}

/* Reads the half message that a producer names. A question about it may have reached the producer before the replicas had
 * its copy. If retention has deleted it, its newest copy takes its place. */
static enum read_verdict read_half(struct broker *b, const struct caller *c, const struct transaction_end *e,
                                   struct buf *record, struct msg_view *half)
{
    enum read_verdict found = has_expired(b, e->physical_offset)
                                  ? READ_EXPIRED
                                  : named_record_read(b->store, c, e->physical_offset, record, half);
    for (int left = VISIBLE_MS; found == READ_NOT_YET && e->physical_offset < store_log_end(b->store) && left; left--) {
        thread_sleep_ms(1);
        found = named_record_read(b->store, c, e->physical_offset, record, half);
    }
    int64_t copy = found == READ_EXPIRED ? transaction_newest_copy(b->transactions, e->queue_offset) : -1;
    if (copy < 0)
        return found;
    found = store_read(b->store, copy, record, half);
    half->m.queue_offset = e->queue_offset;
    return found;
}

/* Stores a decision. Sets *o if it does. */
static bool store_decision(struct broker *b, const struct transaction_end *e, const struct msg_view *half,
                           struct transaction_outcome *o, struct refusal *no)
{
    assert(o->state == TRANSACTION_OPEN || o->state == TRANSACTION_ROLLED_BACK_BY_CHECK); /* other decisions stand */
    struct buf text = {0};
    struct deciding d = {.overrides = o->state == TRANSACTION_ROLLED_BACK_BY_CHECK};
    struct store_msg put;
    struct put_result r;
    if (!d.overrides && immunity_is_over(b, e, &half->m))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, NULL);
    if (commits_to_deleted(b, e, half))
        return refuse(
            no, REFUSED_TOPIC_NOT_EXIST,
            "the transaction is not committed, as topic %.*s is deleted; if that is restored, a producer is asked",
            STR_ARG(real_topic(half)));
    enum put_status status = prepare(b, e, half, &d, &put, &text) ? store_put(b->store, &put, &r) : PUT_MESSAGE_ILLEGAL;
    buf_free(&text);
    if (status != PUT_OK && status != PUT_FLUSH_DISK_TIMEOUT)
        return put_refuse(b, status, no);
    *o = decided(b, &d, &r);
    return true;
}

/* A producer can decide after the broker has stopped asking. */
static void recover_if_given_up(struct broker *b, const struct msg_view *half)
{
    struct buf record = {0};
    struct msg_view v;
    if (transaction_find_record(b, &half->m, STR_LIT(TRANSACTION_DISCARD_TOPIC), 0, &record, &v) == READ_FOUND)
        transaction_recovered(b, &v.m);
    buf_free(&record);
}

/* The work is done and its message never comes, and a one-way producer does not learn of it. */
static void note_late_commit(struct broker *b, const struct transaction_end *e, const struct msg_view *half)
{
    char detail[400];
    snprintf(detail, sizeof detail, "producer group %.*s", STR_ARG(e->producer_group));
    struct discard d = {.reason = DISCARD_LATE_COMMIT,
                        .kind = DISCARD_HALF,
                        .topic = STR_LIT(TRANSACTION_HALF_TOPIC),
                        .from = half->m.queue_offset,
                        .to = half->m.queue_offset + 1,
                        .detail = str_from(detail)};
    undelivered_describe(&d, half);
    discard_note(b, &d);
}

/* Gets the decision that stands. If there is none yet, or only a check's rollback, e becomes it. */
static bool standing_decision(struct broker *b, const struct transaction_end *e, const struct msg_view *half,
                              struct transaction_outcome *o, struct refusal *no)
{
    struct transactions *t = b->transactions;
    uint64_t number = transaction_number(&half->m);
    bool refused = false;
    for (int left = CLAIM_MS; (*o = transaction_claim(t, number)).state == TRANSACTION_UNSURE && left; left--)
        thread_sleep_ms(1);
    if (o->state == TRANSACTION_OPEN) {
        bool is_old = needs_log(e, &half->m, *o);
        if (is_old)
            *o = transaction_find(t, &half->m, o->log_end, NULL);
        bool is_first = o->state == TRANSACTION_OPEN;
        bool counts = is_first || (o->state == TRANSACTION_ROLLED_BACK_BY_CHECK && state_after(e) != o->state);
        if (counts && has_expired(b, half->m.physical_offset)) /* since it was read */
            o->state = TRANSACTION_UNSURE;
        else if (counts && !store_decision(b, e, half, o, no))
            refused = true;
        transaction_settle(t, number, *o);
        if (is_first && is_old && transaction_is_decided(*o))
            recover_if_given_up(b, half);
    }
    if (refused && o->state == TRANSACTION_ROLLED_BACK_BY_CHECK && e->decision == TRANSACTION_COMMIT)
        note_late_commit(b, e, half); /* nobody will ask again */
    if (o->state == TRANSACTION_UNSURE)
        return refuse(no, REFUSED_SYSTEM_BUSY,
                      "the broker cannot tell now whether the transaction is decided; try again");
    return !refused;
}

static bool await_safe(struct broker *b, int64_t log_end, struct refusal *no)
{
    if (store_sync_flush(b->store) && store_flushed(b->store) < log_end && !store_wait_flushed(b->store, log_end))
        return refuse(no, REFUSED_FLUSH_DISK_TIMEOUT,
                      "the decision is not on the disk yet; repeat it, or a producer is asked if it gets lost");
    return (replicas_have(b->replicas) >= 0 && replicas_await(b->replicas, log_end)) ||
           refuse(no, REFUSED_FLUSH_SLAVE_TIMEOUT,
                  "the replicas have not confirmed the decision; repeat it, or a producer is asked if it gets lost");
}

/* Refuses a commit after the owner's own rollback. */
static bool refuse_late_commit(struct broker *b, const struct transaction_end *e, const struct msg_view *half,
                               struct refusal *no)
{
    note_late_commit(b, e, half);
    return refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "the transaction was rolled back before this commit, and " TRANSACTION_DECIDED_BEFORE
                  ": its message is not delivered. Send it again");
}

static bool decide(struct broker *b, const struct transaction_end *e, const struct msg_view *half, struct refusal *no)
{
    struct transaction_outcome first;
    if (!standing_decision(b, e, half, &first, no))
        return false;
    assert(transaction_is_decided(first));
    if (e->decision == TRANSACTION_COMMIT && first.state == TRANSACTION_ROLLED_BACK)
        return refuse_late_commit(b, e, half, no);
    if (e->decision == TRANSACTION_ROLLBACK && first.state == TRANSACTION_COMMITTED)
        return refuse(no, REFUSED_ILLEGAL_OPERATION,
                      "the transaction was committed before this rollback, and " TRANSACTION_DECIDED_BEFORE
                      ": its message is delivered. A check must not commit work that can still fail");
    assert(e->decision != TRANSACTION_COMMIT || first.state == TRANSACTION_COMMITTED); /* the producer gets a success */
    return e->oneway || await_safe(b, first.log_end, no);
}

static void log_refusal(const struct transaction_end *e, const struct refusal *no)
{
    LOG_LIMITED(LOG_WARN, "broker", "a producer of group %.*s cannot end its transaction at %lld: %s",
                STR_ARG(e->producer_group), (long long)e->physical_offset,
                no->text[0] ? no->text : "its immunity is over");
}

bool transaction_end(struct broker *b, const struct caller *c, const struct transaction_end *e, struct refusal *no)
{
    struct buf record = {0};
    struct msg_view half;
    if (broker_is_slave(b))
        return refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, NULL);
    if (e->decision == TRANSACTION_UNDECIDED)
        return true;
    if (!removed_shard_check(b, no))
        return false;
    enum read_verdict found = read_half(b, c, e, &record, &half);
    bool ok = read_must_wait(found) && e->physical_offset < store_log_end(b->store)
                  ? refuse(no, REFUSED_SYSTEM_BUSY, "the half message cannot be read now; try again")
                  : may_end(c, e, found == READ_FOUND ? &half : NULL, no) && decide(b, e, &half, no);
    if (!ok && e->oneway)
        log_refusal(e, no);
    buf_free(&record);
    return ok;
}

/* ---- ending a transaction on the event loop, if the producer expects no response ---- */

static void stored_on_loop(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct deciding *d = LIST_ENTRY(put, struct deciding, put);
    struct transaction_outcome o = {TRANSACTION_OPEN};
    if (r->status == PUT_OK) {
        o = decided(bl->broker, d, r);
        stats_add(bl->puts, r->count);
    } else {
        LOG_LIMITED(LOG_WARN, "broker",
                    "cannot store the end of a transaction of topic %.*s now; its producer will be asked again",
                    STR_ARG(d->real_topic));
    }
    transaction_settle(bl->broker->transactions, d->number, o);
    free(d);
}

/* Adds the record of a first decision to the batch of this round. */
static bool add_to_round(struct broker_loop *bl, const struct transaction_end *e, const struct msg_view *half,
                         uint64_t number)
{
    struct buf text = {0};
    struct store_msg put;
    struct str topic = real_topic(half);
    struct deciding *d = malloc(sizeof *d + topic.len);
    if (d == NULL)
        return false;
    *d = (struct deciding){.put.done = stored_on_loop, .number = number};
    bool added =
        topic.len && prepare(bl->broker, e, half, d, &put, &text) && store_batch_add(bl->batch, &put, d) == PUT_OK;
    if (added)
        d->real_topic = str_make(memcpy(d + 1, topic.ptr, topic.len), topic.len);
    else
        free(d);
    buf_free(&text);
    return added;
}

/* Handles the usual decision: the first about a young half message. Returns false for those that need transaction_end. */
static bool end_on_loop(struct broker_loop *bl, const struct caller *c, const struct transaction_end *e,
                        const struct msg_view *half)
{
    struct broker *b = bl->broker;
    struct refusal no;
    if (!may_end(c, e, half, &no)) {
        log_refusal(e, &no);
        return true;
    }
    uint64_t number = transaction_number(&half->m);
    struct transaction_outcome o = transaction_claim(b->transactions, number);
    if (o.state != TRANSACTION_OPEN)
        return false;
    bool is_usual = !needs_log(e, &half->m, o) && !immunity_is_over(b, e, &half->m) && !commits_to_deleted(b, e, half);
    if (is_usual && add_to_round(bl, e, half, number))
        return true;
    transaction_settle(b->transactions, number, o);
    return false;
}

bool transaction_end_on_loop(struct broker_loop *bl, const struct caller *c, const struct transaction_end *e)
{
    struct broker *b = bl->broker;
    struct buf record = {0};
    struct store_range range;
    struct msg_view half;
    if (e->decision == TRANSACTION_UNDECIDED || broker_is_slave(b))
        return true;
    if (e->physical_offset < 0 || e->physical_offset >= store_log_end(b->store))
        return end_on_loop(bl, c, e, NULL);
    if (store_look(b->store, e->physical_offset, &range, &half) != GET_FOUND)
        return false;
    /* The commit gets a new CRC, so it is made from a copy that is known to be intact. */
    bool intact = mapping_copy(&record, range.map, half.size) && msg_decode(record.data, record.len, &half) == MSG_OK &&
                  store_crc_ok(b->store, &half) &&
                  (named_record_is_believed(c) || store_lists_now(b->store, e->physical_offset, &half.m));
    store_range_release(&range);
    bool handled = intact && end_on_loop(bl, c, e, &half);
    buf_free(&record);
    return handled;
}
