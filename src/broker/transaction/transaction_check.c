/*
 * Finds undecided half messages and asks their producers. Half messages are in the half queue. The op queue has op
 * messages, which name the half messages that are committed or rolled back. Producers are asked about all others when
 * they are old enough. A half message about which a producer is asked, or that has asked for more time (immunity), is
 * stored again at the end of the half queue, so that the search can continue after it.
 *
 * A slave that acts for its master sends them to another master instead, which then asks.
 *
 * A question has the message's body, so it goes only to a producer that may send to its topic. Only questions that reach
 * a producer count. While no such producer of its group is connected, a half message is stored again and never given up.
 * The same holds between the rare checks of a stalled transaction.
 * Those copies have a budget. When it is used up, the search *holds*: its offsets stay at that half message, and behind it
 * the search only asks. transaction_progress.c keeps how far the searches have come.
 */
#include "base/array.h"
#include "base/log.h"
#include "base/map_value.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/own_troubles.h"
#include "broker/loop/put_batch.h"
#include "broker/loop/undelivered.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction_int.h"
#include "os/clock.h"
#include "store/age_clock.h"
#include "store/deletion.h"
#include "store/retention.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ENTRIES = 64,          /* number of queue entries per read */
    SEARCH_MAX_MS = 60000, /* maximum duration of one search for undecided half messages */
    CONFIRM_MS = 1000,     /* how long a search waits for the replicas, before and after its work */
    LOOK_MS = 5,
    /* Half messages for which no producer is connected are stored again at this rate, in bytes per ms... */
    UNASKED_RATE = 20,
    UNASKED_ROUND_MS = 600000, /* ...plus what copies all within this time, which limits what each search reads again */
    UNASKED_FINDING_MS = 600000, /* age from which such a half message is a finding */
};

/* Open transactions that a finding reports. */
struct open_halves {
    unsigned count;
    int64_t age_ms;  /* of the oldest */
    char group[256]; /* of the oldest */
};

struct half_search {
    struct transactions *t;
    struct broker *b;
    struct cq *half, *op;
    int64_t half_offset, op_offset; /* offsets in the half queue and the op queue where the search began */
    int64_t begin;                  /* wall clock time when the search began */
    int64_t log_end;                /* end of the log at that time; later decisions are known without the index */
    struct transaction_rules rules;
    /* For each half message from half_offset on: 1 + index of the op message that names it, otherwise 0. */
    int32_t *ended;
    size_t ended_count;
    /* For each op message from op_offset on: number of half messages named in it that the search has not reached
     * yet. */
    int32_t *open;
    size_t open_count, open_cap;
    struct buf record, props;
    unsigned asked, put_back, discarded, handed_over;
    struct open_halves unasked; /* no producer was connected */
    struct open_halves stalled; /* many checks have not decided them */
    int64_t unasked_bytes;      /* of the half messages that wait for a producer or for their next check */
    int64_t
        below;  /* only half messages below this log offset are stored again, and nobody is asked; 0: a full search */
    bool holds; /* a half message has stayed in its place, so the offsets do not pass it */
    int64_t half_next, op_next; /* up to where the two queues are finished */
    bool acts;                  /* this broker is a slave and acts for its master */
};

static struct str group_of(const struct msg *half)
{
    return msg_property(half->properties, STR_LIT(MSG_PROP_PGROUP));
}

/* ---- giving half messages up ---- */

/* Passes a half message through the discard journal. */
static bool pass(struct half_search *s, const struct msg_view *v, enum discard_reason reason, const char *why)
{
    char detail[400];
    struct discard d = undelivered_range(DISCARD_HALF, s->half, v->m.queue_offset, v->m.queue_offset + 1);
    d.reason = reason;
    undelivered_describe(&d, v);
    snprintf(detail, sizeof detail, "producer group %.*s: %s", STR_ARG(group_of(&v->m)), why);
    d.detail = str_from(detail);
    if (!transaction_progress_discard(s->t, &d))
        return false;
    topic_counts_add(s->t->half, d.real_topic, -1);
    transaction_carry_end(s->t, transaction_original_offset(&v->m));
    s->discarded++;
    return true;
}

static bool is_refusal(enum put_status status)
{
    return status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED;
}

/* Returns whether the search can continue behind a half message that could not be stored again. */
static bool pass_if_refused(struct half_search *s, const struct msg_view *v, enum put_status status)
{
    return is_refusal(status) &&
           (s->holds || pass(s, v, DISCARD_REFUSED, "its properties are too long, or it does not fit a log file"));
}

static bool give_up(struct half_search *s, const struct msg_view *v)
{
    if (!transaction_progress_room(s->t))
        return false;
    enum put_status status = transaction_put_given_up(s->b, &v->m, &s->props);
    transaction_forget(s->t,
                       transaction_number(&v->m)); /* its producer can still decide, which takes the discard back */
    if (status == PUT_OK)
        return pass(s, v, DISCARD_GIVEN_UP, "no decision; kept in " TRANSACTION_DISCARD_TOPIC);
    LOG_LIMITED(LOG_ERROR, "broker", "a half message of topic %.*s cannot be moved to " TRANSACTION_DISCARD_TOPIC,
                STR_ARG(msg_property(v->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC))));
    return pass_if_refused(s, v, status);
}

/* ---- asking producers ---- */

static void ask(struct broker *b, const struct client_ref *to, const struct msg *half, const struct put_result *r)
{
    /* The half message as its producer knows it: in its own topic, but with the offsets of the copy that was stored
     * last. */
    struct msg m = *half;
    m.topic = msg_property(half->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    m.queue_offset = r->queue_offset;
    m.physical_offset = r->end_offset - r->bytes;
    if (m.topic.len == 0 || !str_to_i32(msg_property(half->properties, STR_LIT(MSG_PROP_REAL_QID)), &m.queue_id))
        LOG_LIMITED(LOG_ERROR, "broker", "the half message at %lld has no topic or queue", (long long)r->queue_offset);
    else
        to->face->check_transaction(to->conn, &(struct transaction_question){&m, str_from(b->conf->brokerName)});
}

/* Tells whether a half message that no op message names is decided all the same: through another copy, in another region,
 * or just before the process died. A decided one must not even be stored again: the copy would outlive the decision.
 * For that the table is enough if it has all decisions since this copy was stored. */
static struct transaction_outcome outcome_of(const struct half_search *s, enum transaction_verdict verdict,
                                             const struct msg *half)
{
    struct transaction_outcome o = transaction_recent(s->t, transaction_number(half));
    bool is_only_copied = verdict == TRANSACTION_IMMUNE || verdict == TRANSACTION_PAUSED;
    if (transaction_is_decided(o) || (is_only_copied && half->physical_offset >= o.log_end))
        return o;
    return transaction_find(s->t, half, o.log_end > s->log_end ? o.log_end : s->log_end, &s->t->check);
}

/* ---- half messages named in op messages ---- */

/* Returns where to record which op message names this half message. Returns NULL if the search does not reach that half
 * message, or if out of memory. */
static int32_t *ended_slot(struct half_search *s, int64_t half_offset)
{
    if (half_offset < s->half_offset) {
        struct carried_half *i = transaction_carried(s->t, half_offset);
        return i && i->offset >= s->half_offset ? &i->op : NULL;
    }
    if (half_offset >= cq_max(s->half))
        return NULL;
    size_t at = (size_t)(half_offset - s->half_offset);
    if (at >= s->ended_count) {
        size_t count = at + 1 > s->ended_count * 2 ? at + 1 : s->ended_count * 2;
        int32_t *grown = realloc(s->ended, count * sizeof *grown);
        if (grown == NULL)
            return NULL;
        memset(grown + s->ended_count, 0, (count - s->ended_count) * sizeof *grown);
        s->ended = grown;
        s->ended_count = count;
    }
    return &s->ended[at];
}

static void take_op(struct half_search *s, const struct msg *m, int32_t index)
{
    struct str rest = m->body;
    int64_t offset;
    if (!str_eqz(msg_property(m->properties, STR_LIT(MSG_PROP_TAGS)), TRANSACTION_OP_TAG))
        return;
    while (transaction_op_next(&rest, &offset)) {
        int32_t *slot = ended_slot(s, offset);
        if (slot == NULL)
            continue;
        if (*slot)
            s->open[*slot - 1]--;
        *slot = index + 1;
        s->open[index]++;
    }
}

/* Returns false if an op message cannot be read now: it may name any half message. */
static bool read_ops(struct half_search *s)
{
    struct store_entry e[ENTRIES];
    struct msg_view v;
    size_t n;
    enum read_verdict found;
    while ((found = store_entries(s->b->store, s->op, s->op_offset + (int64_t)s->open_count, e, ENTRIES, &n)) ==
           READ_FOUND) {
        for (size_t i = 0; i < n; i++) {
            if (s->open_count == INT32_MAX || !ARRAY_ROOM(s->open, &s->open_cap, s->open_count + 1))
                return true;
            buf_clear(&s->record);
            found = store_read(s->b->store, e[i].physical_offset, &s->record, &v);
            if (read_must_wait(found))
                return false;
            s->open[s->open_count++] = 0;
            if (found == READ_FOUND)
                take_op(s, &v.m, (int32_t)s->open_count - 1);
        }
    }
    return found != READ_UNREADABLE;
}

/* Returns whether an op message names this half message. If so, records that the search has reached the half
 * message. */
static bool take_slot(struct half_search *s, int32_t *slot)
{
    if (*slot == 0)
        return false;
    assert(s->open[*slot - 1] > 0); /* at 0 the op message is passed, and its decisions are forgotten */
    s->open[*slot - 1]--;
    *slot = 0;
    return true;
}

static bool is_ended(struct half_search *s, int64_t offset, int64_t original)
{
    size_t at = (size_t)(offset - s->half_offset);
    if (at < s->ended_count && take_slot(s, &s->ended[at]))
        return true;
    if (original == offset)
        return transaction_op_waits(s->t, offset);
    struct carried_half *i = transaction_carried(s->t, original);
    return (i && take_slot(s, &i->op)) || transaction_op_waits(s->t, offset) || transaction_op_waits(s->t, original);
}

/* ---- search for undecided half messages ---- */

/* Stores a half message again without a question. Its producer can still decide about the first copy. */
static bool carry(struct half_search *s, const struct msg_view *v)
{
    struct put_result r;
    struct msg m = v->m;
    int64_t original = transaction_original_offset(&m);
    enum put_status status = transaction_put_back(s->b, &m, &s->props, MSG_PROP_PREPARED_OFFSET, original, &r);
    if (status != PUT_OK)
        return pass_if_refused(s, v, status);
    transaction_carry(s->t, original, r.queue_offset, r.end_offset - r.bytes);
    s->put_back++;
    return true;
}

/* Ends a copy whose decision or successor is in the log. If the offsets do not pass it, an op message has to tell later
 * searches, also those of another master. A cut of the log takes that message before the record on which it relies. */
static void end_copy(struct half_search *s, const struct msg *half)
{
    transaction_carry_end(s->t, transaction_original_offset(half));
    if (s->holds)
        transaction_op_add(s->t, half->queue_offset);
}

static void note_finished(struct half_search *s, int64_t half_next)
{
    if (s->holds)
        return;
    s->half_next = half_next;
    s->op_next = s->op_offset;
    for (size_t i = 0; i < s->open_count && s->open[i] == 0; i++)
        s->op_next++;
}

/* Returns NULL, or `to` with the producer whose turn it is. */
static const struct client_ref *pick_producer(struct broker *b, const struct msg *half, struct client_ref *to)
{
    const struct producer_need need = {b->access, MAY_PUB,
                                       msg_property(half->properties, STR_LIT(MSG_PROP_REAL_TOPIC))};
    return producer_pick(b->producers, group_of(half), &need, to) && to->face ? to : NULL;
}

static void count_open(const struct half_search *s, struct open_halves *all, const struct msg *half)
{
    int64_t age = s->begin - transaction_first_stored(half);
    if (all->count++ > 0 && age <= all->age_ms)
        return;
    struct str group = group_of(half).len ? group_of(half) : STR_LIT("(none)");
    snprintf(all->group, sizeof all->group, "%.*s", STR_ARG(group));
    all->age_ms = age;
}

static void count_if_stalled(struct half_search *s, const struct msg *half)
{
    if (transaction_stalls(&s->rules, transaction_check_times(half)))
        count_open(s, &s->stalled, half);
}

/* Keeps a half message whose check is not due, or would reach no producer. */
static bool keep_unasked(struct half_search *s, enum transaction_verdict verdict, const struct msg_view *v)
{
    if (verdict == TRANSACTION_ASK)
        count_open(s, &s->unasked, &v->m);
    count_if_stalled(s, &v->m);
    s->unasked_bytes += v->size;
    if (s->t->copy_budget < 0) {
        note_finished(s, v->m.queue_offset);
        s->holds = true;
        return true;
    }
    s->t->copy_budget -= v->size;
    return carry(s, v);
}

static bool put_back_and_ask(struct half_search *s, const struct msg_view *v, const struct client_ref *to)
{
    struct put_result r;
    struct msg m = v->m;
    count_if_stalled(s, &m);
    enum put_status status = transaction_put_checked(s->b, &s->rules, &m, &s->props, &r);
    if (status != PUT_OK)
        return pass_if_refused(s, v, status);
    end_copy(s, &v->m);
    ask(s->b, to, &m, &r);
    s->asked++;
    return true;
}

/* Sends a half message to another master, as its producer has sent it. If the dead master has just asked about it, the
 * queue has it twice; only the first one is sent. */
static bool hand_over(struct half_search *s, struct msg *m)
{
    struct store_msg put = {.m = *m};
    struct str id = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    struct str serial = msg_property(m->properties, STR_LIT(TRANSACTION_SERIAL));
    buf_clear(&s->props);
    put.m.topic = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    buf_printf(&s->props, "%.*s %lld %.*s %.*s", STR_ARG(put.m.topic), (long long)m->born_time, STR_ARG(id),
               STR_ARG(serial));
    bool *sent = id.len && buf_ok(&s->props) ? map_value(&s->t->handed_over, buf_str(&s->props), sizeof *sent) : NULL;
    if (sent && *sent)
        return true;
    put.m.sys_flag |= MSG_FLAG_TRANSACTION_PREPARED;
    if (put_batch_add(s->t->away, &put, NULL) != PUT_OK || broker_put_batch(s->t->away).stored == 0)
        return false;
    if (sent)
        *sent = true;
    s->handed_over++;
    return true;
}

static bool pass_unread(struct half_search *s, int64_t from, int64_t to, int64_t log_offset, enum read_verdict verdict)
{
    struct discard d = undelivered_range(DISCARD_HALF, s->half, from, to);
    undelivered_unread(&d, verdict);
    d.log_offset = log_offset < 0 ? 0 : log_offset;
    d.log_size = log_offset >= 0;
    return transaction_progress_discard(s->t, &d);
}

/* Passes the half messages before the begin of the queue; those that op messages name were not lost. Returns the offset
 * at which the search continues. */
static int64_t pass_expired(struct half_search *s, int64_t min)
{
    int64_t from = s->half_offset;
    for (int64_t at = from; at < min && (size_t)(at - s->half_offset) < s->ended_count; at++) {
        if (s->ended[at - s->half_offset] == 0)
            continue;
        if (from < at && !pass_unread(s, from, at, -1, READ_EXPIRED))
            return from;
        take_slot(s, &s->ended[at - s->half_offset]);
        from = at + 1;
    }
    return from >= min || !pass_unread(s, from, min, -1, READ_EXPIRED) ? from : min;
}

/* Handles an undecided half message. Returns false if the search has to end before it. */
static bool act(struct half_search *s, enum transaction_verdict verdict, struct msg_view *v,
                const struct client_ref *to)
{
    struct str topic = msg_property(v->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (store_deleted_at(s->b->store, topic) > v->m.physical_offset)
        return s->holds || pass(s, v, DISCARD_DELETED, "undecided when its topic was deleted");
    if (s->acts)
        return hand_over(s, &v->m);
    if (verdict == TRANSACTION_IMMUNE)
        return carry(s, v);
    /* Without a group no check ever counts, so a limit of checks would never be reached. */
    if (verdict == TRANSACTION_DISCARD || (group_of(&v->m).len == 0 && s->rules.check_max != TRANSACTION_NO_CHECK_MAX))
        return give_up(s, v);
    return to ? put_back_and_ask(s, v, to) : keep_unasked(s, verdict, v);
}

/* Handles one half message. Returns false if the search has to end before it. */
static bool look_at(struct half_search *s, int64_t offset)
{
    struct store_entry e = {.physical_offset = -1};
    struct msg_view v;
    size_t n, at = (size_t)(offset - s->half_offset);
    if (at < s->ended_count && take_slot(s, &s->ended[at]))
        return true;
    buf_clear(&s->record);
    enum read_verdict found = store_entries(s->b->store, s->half, offset, &e, 1, &n);
    if (found == READ_FOUND && s->below && e.physical_offset >= s->below)
        return false;
    if (found == READ_FOUND)
        found = store_read(s->b->store, e.physical_offset, &s->record, &v);
    if (found != READ_FOUND)
        return !read_must_wait(found) && (transaction_op_waits(s->t, offset) || s->holds ||
                                          pass_unread(s, offset, offset + 1, e.physical_offset, found));
    int64_t original = transaction_original_offset(&v.m);
    enum transaction_verdict verdict = s->acts    ? TRANSACTION_ASK
                                       : s->below ? TRANSACTION_IMMUNE
                                                  : transaction_judge(&s->rules, &v.m, clock_wall_ms(), s->begin);
    if (verdict == TRANSACTION_LATER)
        return false;
    if (!is_ended(s, offset, original)) {
        struct client_ref producer;
        const struct client_ref *to = verdict == TRANSACTION_ASK ? pick_producer(s->b, &v.m, &producer) : NULL;
        if (s->holds && to == NULL)
            return (verdict != TRANSACTION_ASK && verdict != TRANSACTION_PAUSED) || keep_unasked(s, verdict, &v);
        struct transaction_outcome o = outcome_of(s, verdict, &v.m);
        if (!transaction_is_decided(o))
            return o.state == TRANSACTION_OPEN && act(s, verdict, &v, to);
    }
    end_copy(s, &v.m);
    return true;
}

/* Reads the half queue after a start, to find the half messages that were stored again without a question. */
static void learn_carried(struct half_search *s)
{
    struct store_entry e[ENTRIES];
    struct msg_view v;
    int64_t offset = cq_within(s->half, s->half_offset);
    size_t n;
    enum read_verdict found;
    while ((found = store_entries(s->b->store, s->half, offset, e, ENTRIES, &n)) == READ_FOUND &&
           !repeater_stopping(&s->t->check)) {
        for (size_t i = 0; i < n; i++) {
            buf_clear(&s->record);
            found = store_read(s->b->store, e[i].physical_offset, &s->record, &v);
            if (read_must_wait(found))
                return;
            if (found == READ_FOUND && transaction_original_offset(&v.m) != offset)
                transaction_carry(s->t, transaction_original_offset(&v.m), offset, e[i].physical_offset);
            offset++;
        }
    }
    s->t->carried_known = found != READ_UNREADABLE;
}

/* Notes up to where the half queue and the op queue are finished. */
static void note_progress(struct half_search *s, int64_t half_next)
{
    assert(half_next >= s->half_offset);
    struct transaction_progress *p = &s->t->progress;
    note_finished(s, half_next);
    if (s->half_next == s->half_offset && s->op_next == s->op_offset)
        return;
    p->pending = true;
    p->stored |= s->asked || s->put_back || s->discarded || s->handed_over;
    p->half = s->half_next;
    p->op = s->op_next;
    p->log_end = store_log_end(s->b->store);
    transaction_progress_commit(s->t, repeater_stopping(&s->t->check) ? 0 : CONFIRM_MS);
}

/* Waits until the op messages written so far are visible, which may need the replicas. */
static bool await_ops(const struct half_search *s)
{
    int64_t end = cq_next(s->op);
    for (int left = CONFIRM_MS; cq_max(s->op) < end && left > 0 && !repeater_stopping(&s->t->check); left -= LOOK_MS)
        thread_sleep_ms(LOOK_MS);
    return cq_max(s->op) >= end;
}

/* Finds where the search begins, and which half messages are decided. Returns false if that is not known now. */
static bool begin_search(struct half_search *s)
{
    struct transactions *t = s->t;
    transaction_op_flush(t, true);
    s->log_end = store_log_end(s->b->store);
    if (!await_ops(s))
        return false;
    transaction_progress_get(t, s->half, s->op, &s->half_offset, &s->op_offset);
    if (!t->carried_known)
        learn_carried(s);
    for (struct map_slot *i = NULL; (i = map_next(&t->carried, i));)
        ((struct carried_half *)i->value)->op = 0;
    return t->carried_known && read_ops(s);
}

static void end_search(struct half_search *s)
{
    free(s->ended);
    free(s->open);
    buf_free(&s->record);
    buf_free(&s->props);
}

static void walk(struct half_search *s)
{
    struct transactions *t = s->t;
    int64_t deadline = clock_mono_ms() + SEARCH_MAX_MS;
    if (!begin_search(s))
        return;
    int64_t next = pass_expired(s, cq_min(s->half));
    while (next < cq_max(s->half) && !repeater_stopping(&t->check) && clock_mono_ms() < deadline && look_at(s, next))
        next++;
    note_progress(s, next);
}

/* A debt is kept, so that large messages obey the rate too. */
static void renew_budget(struct transactions *t)
{
    int64_t rate = UNASKED_RATE + t->unasked_bytes / UNASKED_ROUND_MS, ms = t->b->conf->transactionCheckInterval;
    t->copy_budget =
        (t->copy_budget < 0 ? t->copy_budget : 0) + rate * (ms < UNASKED_ROUND_MS ? ms + 1 : UNASKED_ROUND_MS);
}

static void report(const struct half_search *s)
{
    s->t->unasked_bytes = s->unasked_bytes;
    own_trouble(s->b, TROUBLE_TRANSACTIONS_UNASKED, s->unasked.age_ms >= UNASKED_FINDING_MS ? s->unasked.group : NULL);
    atomic_store(&s->t->stalled, s->stalled.count);
    own_trouble(s->b, TROUBLE_TRANSACTIONS_UNDECIDED, s->stalled.count ? s->stalled.group : NULL);
    if (s->asked || s->discarded)
        LOG(LOG_INFO, "broker", "asked producers about %u undecided half messages; gave up on %u; %u still have time",
            s->asked, s->discarded, s->put_back);
    if (s->unasked.count)
        LOG_LIMITED(
            LOG_WARN, "broker",
            "%u undecided half messages wait: no producer of their group, such as %s, is connected that could be asked and may send to their topic",
            s->unasked.count, s->unasked.group);
    if (s->handed_over)
        LOG(LOG_INFO, "broker", "gave %u undecided half messages to another master, which asks their producers",
            s->handed_over);
}

static void search(struct transactions *t, int64_t below)
{
    struct broker *b = t->b;
    struct half_search s = {.t = t, .b = b, .begin = clock_wall_ms(), .acts = broker_acts(b), .below = below};
    s.half = transaction_queue(b, TRANSACTION_HALF_TOPIC);
    s.op = transaction_queue(b, TRANSACTION_OP_TOPIC);
    if (s.half == NULL || s.op == NULL || !broker_leads(b))
        return;
    int64_t now;
    s.rules = (struct transaction_rules){
        .timeout_ms = b->conf->transactionTimeOut,
        .reserved_ms = store_age_now(b->store, &now)
                           ? (int64_t)b->store_conf->fileReservedTime * 3600000 + s.begin - now
                           : INT64_MAX,
        .check_max = b->conf->transactionCheckMax,
        .pause_ms = b->conf->transactionCheckInterval * TRANSACTION_PAUSE_INTERVALS,
        .recheck_ms = atomic_load(&t->recheck_ms),
    };
    if (s.rules.recheck_ms > s.begin + CLOCK_BACK_MS) /* the clock was set back, and no pause would count */
        s.rules.recheck_ms = 0;
    pthread_mutex_lock(&t->searching);
    if (below == 0)
        renew_budget(t);
    walk(&s);
    if (below == 0)
        report(&s);
    pthread_mutex_unlock(&t->searching);
    end_search(&s);
}

void transaction_check_all(struct transactions *t)
{
    search(t, 0);
}

void transaction_carry_below(struct transactions *t, int64_t log_offset)
{
    search(t, log_offset);
}

/* ---- listing undecided half messages ---- */

static bool list_open(struct half_search *s, bool (*fn)(void *arg, const struct msg_view *half), void *arg)
{
    int64_t end = cq_next(s->half);
    if (!begin_search(s))
        return false;
    for (int left = CONFIRM_MS; cq_max(s->half) < end && left > 0; left -= LOOK_MS)
        thread_sleep_ms(LOOK_MS);
    for (int64_t offset = cq_within(s->half, s->half_offset); offset < end; offset++) {
        struct msg_view v;
        size_t at = (size_t)(offset - s->half_offset);
        if (at < s->ended_count && s->ended[at])
            continue;
        buf_clear(&s->record);
        enum read_verdict found = store_read_message(s->b->store, s->half, offset, &s->record, &v);
        if (read_must_wait(found))
            return false;
        if (found == READ_FOUND && !is_ended(s, offset, transaction_original_offset(&v.m)) &&
            !transaction_is_decided(transaction_recent(s->t, transaction_number(&v.m))) && !fn(arg, &v))
            break;
    }
    return true;
}

bool transactions_each_open(struct transactions *t, bool (*fn)(void *arg, const struct msg_view *half), void *arg)
{
    struct half_search s = {.t = t, .b = t->b};
    s.half = transaction_queue(t->b, TRANSACTION_HALF_TOPIC);
    s.op = transaction_queue(t->b, TRANSACTION_OP_TOPIC);
    if (s.half == NULL || s.op == NULL || !mutex_lock_within(&t->searching, 2 * CONFIRM_MS))
        return false;
    bool listed = list_open(&s, fn, arg);
    pthread_mutex_unlock(&t->searching);
    end_search(&s);
    return listed;
}
