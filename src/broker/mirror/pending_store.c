/*
 * Stores pending messages of the other region where this broker keeps its own: timed ones in the timer topic, half messages in
 * theirs, retries and dead letters in those of their groups. So they are replicated, kept from retention, recalled and checked
 * as any others.
 *
 * A copy of a timed message comes due into MIRROR_DUE_QUEUE, whatever the topic's role is by then (due_queues.c).
 */
#include "broker/mirror/pending_int.h"

#include "broker/access/named_record.h"
#include "broker/ha/replicas.h"
#include "broker/loop/put_batch.h"
#include "broker/offset/consumer_offset.h"
#include "broker/send/resent.h"
#include "broker/send/send_int.h"
#include "broker/timer/timer.h"
#include "broker/transaction/transaction.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"
#include "store/queue/queue.h"

struct pending_intake {
    struct broker *b;
    const struct caller *caller;
    const struct pending_store *args;
    struct pending_search search;
    struct put_batch *batch;
    size_t added;
    struct buf properties, redirected;
    struct refusal *no;
};

static bool try_again(const struct pending_intake *s, const char *why)
{
    return refuse(s->no, REFUSED_SYSTEM_BUSY, "broker %s cannot take pending messages now: %s", s->b->conf->brokerName,
                  why);
}

/* ---- checks ---- */

static bool check_record(const struct pending_intake *s, const struct msg *m)
{
    struct str name = pending_topic_of(m, s->args->group);
    bool retry = topic_is_derived(m->topic);
    if (!store_topic_ok(m->topic) || m->queue_id < 0 || m->queue_id >= MIRROR_DUE_QUEUE || m->store_time < 0 ||
        m->store_time > clock_wall_ms() + INT32_MAX * INT64_C(1000) /* the greatest timerMaxDelaySec */ ||
        (s->args->kind == PENDING_QUEUED && !retry) || (s->args->kind == PENDING_HALF && retry))
        return refuse(s->no, REFUSED_MESSAGE_ILLEGAL, "a pending message has an invalid topic, queue or time");
    if (!send_may(s->caller, m->topic, s->no) || !send_may_dispatch(s->b, s->caller, m->topic, m->properties, s->no))
        return false;
    const struct topic *t = topic_find(s->b->topics, name);
    if (t == NULL || t->system)
        return refuse(s->no, REFUSED_TOPIC_NOT_EXIST, "topic %.*s does not exist, or is not mirrored", STR_ARG(name));
    enum mirror_role role = (enum mirror_role)atomic_load(&t->mirror_role);
    /* Only a home asks producers. */
    if (s->args->kind == PENDING_HALF && !s->args->dry_run && !mirror_delivers(role))
        return refuse(s->no, REFUSED_NO_PERMISSION, "topic %s takes no transactions: this is not its primary region",
                      t->name.ptr);
    /* It would escape the checks of a send, or after the end of the mirroring be delivered in both regions. */
    return role != MIRROR_NONE || retry || s->args->dry_run ||
           refuse(s->no, REFUSED_NO_PERMISSION, "topic %s is not mirrored", t->name.ptr);
}

static bool note_open_half(void *arg, const struct msg_view *half)
{
    struct msg_view v = *half;
    v.m.topic = msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    v.m.queue_id = pending_queue_of(&v.m);
    return pending_search_add(arg, &v); /* without memory its producer is asked twice */
}

static bool is_consumed(const struct pending_intake *s, const struct msg *found)
{
    return s->args->kind == PENDING_QUEUED && found->topic.len &&
           found->queue_offset < offset_query(s->b->offsets, s->args->group, found->topic, found->queue_id);
}

/* Returns an enum pending_answer; 0 if it cannot be told now. */
static int look_for(struct pending_intake *s, const struct msg_view *v)
{
    /* The index also has half messages that were handed over and are checked no more, so only open ones count. A retry that
     * is due has to get into its topic, even if a copy of it will follow. */
    if (s->args->kind == PENDING_HALF && pending_search_has_added(&s->search, v))
        return PENDING_KNOWN;
    unsigned places = s->args->kind == PENDING_TIMED ? PLACE_DELIVERED | PLACE_WAITING : PLACE_DELIVERED;
    enum read_verdict found = pending_find(&s->search, v, places);
    if (found != READ_FOUND)
        return read_must_wait(found) ? 0 : PENDING_LACKED;
    return is_consumed(s, &s->search.found.m) ? PENDING_CONSUMED : PENDING_KNOWN;
}

/* For the dead letter that look_for has found. */
static bool mark_resent(struct pending_intake *s)
{
    const struct msg *found = &s->search.found.m;
    char name[RETRY_TOPIC_SIZE];
    const struct dead_letters letter = {s->args->group, found->queue_id, &found->queue_offset, 1};
    struct arena a = {0};
    bool ok = !str_eq(found->topic, dead_letter_topic_name(name, s->args->group)) ||
              resent_mark(s->b, s->caller, &letter, &a, s->no);
    arena_free(&a);
    return ok;
}

/* ---- the records to store ---- */

/* Creates the retry or dead-letter topic, and chooses one of its queues. */
static struct topic *to_group_topic(struct pending_intake *s, struct msg *m)
{
    struct err err;
    const struct topic *of = topic_find(s->b->topics, pending_topic_of(m, s->args->group));
    /* The retries of a topic with priorities have a queue for each. */
    int32_t wanted =
        m->queue_id > 0 && of && atomic_load(&of->messages) == TOPIC_PRIORITY ? atomic_load(&of->read_queues) : 1;
    if (topics_full(s->b->topics) && topic_find(s->b->topics, m->topic) == NULL) {
        try_again(s, "it has the greatest number of topics, and needs another one for a group");
        return NULL;
    }
    struct topic *t = topic_ensure(s->b->topics, m->topic, wanted, PERM_READ | PERM_WRITE, 0, &err);
    if (t == NULL) {
        try_again(s, err.text);
        return NULL;
    }
    int32_t queues = atomic_load(&t->read_queues);
    m->queue_id = queues > 0 ? m->queue_id % queues : 0;
    return t;
}

static void copy_properties(struct pending_intake *s, const struct msg *m)
{
    const struct str dropped[] = {
        STR_LIT(MSG_PROP_MULTI_DISPATCH), STR_LIT(MSG_PROP_MULTI_OFFSET), STR_LIT(PENDING_PROP_QUEUE),
        STR_LIT(PENDING_PROP_DISPATCH),   STR_LIT(PENDING_PROP_RETRY),    STR_LIT(MIRROR_LATE),
    };
    struct buf *out = &s->properties;
    struct str dispatch = msg_property(m->properties, STR_LIT(MSG_PROP_MULTI_DISPATCH));
    buf_clear(out);
    msg_properties_without(out, msg_properties_own(m->properties), dropped, sizeof dropped / sizeof dropped[0]);
    msg_properties_end(out);
    msg_property_add(out, STR_LIT(MIRROR_LATE), STR_LIT("true"));
    if (topic_is_derived(m->topic)) {
        pending_mark_retry(out, m->reconsume_times, pending_retry_time(m), pending_topic_of(m, s->args->group));
        return;
    }
    bool timed = s->args->kind == PENDING_TIMED;
    if (timed)
        msg_property_add_i64(out, STR_LIT(PENDING_PROP_QUEUE), m->queue_id);
    if (dispatch.len)
        msg_property_add(out, timed ? STR_LIT(PENDING_PROP_DISPATCH) : STR_LIT(MSG_PROP_MULTI_DISPATCH), dispatch);
}

/* Sets *answer if only this message cannot be stored, so that it holds up no others. */
static bool add(struct pending_intake *s, const struct msg_view *v, int *answer)
{
    struct broker *b = s->b;
    struct store_msg put = {.m = v->m, .tags_code = msg_tags_code(v->m.properties), .accepted = true};
    struct msg *m = &put.m;
    struct topic *t = NULL;
    bool retry = topic_is_derived(m->topic);
    if (retry && (t = to_group_topic(s, m)) == NULL)
        return false;
    copy_properties(s, &v->m);
    m->properties = buf_str(&s->properties);
    m->store_host = b->store_host;
    m->prepared_transaction_offset = 0;
    /* The flag of a commit ends the check of a half message that was handed over (transaction_check.c). */
    bool committed = (m->sys_flag & MSG_FLAG_TRANSACTION_MASK) == MSG_FLAG_TRANSACTION_COMMIT;
    m->sys_flag =
        (m->sys_flag & (MSG_COMPRESSION_BITS | MSG_FLAG_MULTI_TAGS)) | (committed ? MSG_FLAG_TRANSACTION_COMMIT : 0);
    buf_clear(&s->redirected);
    if (s->args->kind == PENDING_HALF) {
        t = transaction_redirect(b, m, false, &s->redirected);
    } else if (s->args->kind == PENDING_TIMED) {
        m->queue_id = retry ? m->queue_id : MIRROR_DUE_QUEUE;
        t = timer_redirect_at(b, m, &s->redirected, v->m.store_time);
    }
    put.queue = t ? topic_queue(b->topics, t, m->queue_id) : NULL;
    if (put.queue == NULL || !buf_ok(&s->properties) || !buf_ok(&s->redirected))
        return try_again(s, "it is out of memory");
    enum put_status status = put_batch_add(s->batch, &put, (void *)(uintptr_t)s->added);
    if (s->args->kind != PENDING_QUEUED && (status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED)) {
        *answer = PENDING_REFUSED;
        return true;
    }
    if (status != PUT_OK)
        return put_refuse(b, status, s->no);
    s->added++;
    return pending_search_add(&s->search, v) || try_again(s, "it is out of memory");
}

static bool next_record(const struct pending_intake *s, struct str *rest, struct msg_view *v)
{
    if (msg_decode((const uint8_t *)rest->ptr, rest->len, v) != MSG_OK || !msg_body_crc_ok(v))
        return refuse(s->no, REFUSED_MESSAGE_ILLEGAL, "the pending messages are malformed");
    if (s->args->dry_run)
        v->body_crc = (uint32_t)v->m.prepared_transaction_offset;
    *rest = str_skip(*rest, v->size);
    return true;
}

/* A commit stores the message in the queue that its half message names, and the other region may have had more queues. */
static void to_existing_queue(const struct pending_intake *s, struct msg *m)
{
    const struct topic *t = topic_find(s->b->topics, m->topic);
    int32_t readable = t ? atomic_load(&t->read_queues) : 0;
    if (readable > 0 && m->queue_id >= atomic_load(&t->write_queues))
        m->queue_id %= readable;
}

static bool take_all(struct pending_intake *s, struct buf *answers)
{
    struct msg_view v;
    if (!pending_search_begin(&s->search, s->b))
        return try_again(s, "its key index or its replicas are behind");
    if (s->args->kind == PENDING_HALF && !transactions_each_open(s->b->transactions, note_open_half, &s->search))
        return try_again(s, "its half messages cannot be read");
    for (struct str rest = s->args->records; rest.len;) {
        if (!next_record(s, &rest, &v) || !check_record(s, &v.m))
            return false;
        if (s->args->kind == PENDING_HALF)
            to_existing_queue(s, &v.m);
        int answer = look_for(s, &v);
        if (answer == 0)
            return try_again(s, "a message with the same id cannot be read");
        if (answer != PENDING_LACKED && s->args->resent && !mark_resent(s))
            return false;
        if (answer == PENDING_LACKED && !s->args->dry_run && !add(s, &v, &answer))
            return false;
        buf_add_byte(answers, (uint8_t)answer);
    }
    return buf_ok(answers) || try_again(s, "it is out of memory");
}

static void count_halves(const struct pending_intake *s, struct str answers)
{
    struct str rest = s->args->records;
    struct msg_view v;
    for (size_t i = 0; i < answers.len && next_record(s, &rest, &v); i++)
        if (answers.ptr[i] == PENDING_LACKED)
            transaction_prepared(s->b->transactions, v.m.topic);
}

bool pending_store(struct broker *b, const struct caller *c, const struct pending_store *args, struct buf *answers,
                   struct refusal *no)
{
    if (!pending_check(b, c, no))
        return false;
    if (args->kind != PENDING_TIMED && args->kind != PENDING_HALF && args->kind != PENDING_QUEUED)
        return refuse(no, REFUSED_INVALID_PARAMETER, "%d is no kind of pending messages", args->kind);
    if (!args->dry_run && !replicas_enough(b->replicas, no))
        return false;
    struct pending_intake s = {.b = b, .caller = c, .args = args, .batch = put_batch_new(b), .no = no};
    pthread_mutex_lock(&b->due_queues->storing);
    bool ok = s.batch ? take_all(&s, answers) : try_again(&s, "it is out of memory");
    ok = ok && (s.added == 0 || broker_put_batch(s.batch).stored == s.added || try_again(&s, "its store refuses them"));
    pthread_mutex_unlock(&b->due_queues->storing);
    if (ok && s.added && args->kind == PENDING_HALF)
        count_halves(&s, buf_str(answers));
    pending_search_end(&s.search);
    put_batch_free(s.batch);
    buf_free(&s.properties);
    buf_free(&s.redirected);
    /* The other region relies on the answer, also for what an earlier request has stored. */
    return ok && (args->dry_run || replicas_await(b->replicas, store_log_end(b->store)) ||
                  try_again(&s, "its replicas do not confirm them"));
}

/* ---- half messages that the home has taken over ---- */

static bool release(struct broker *b, const struct caller *c, int64_t log_offset, int64_t epoch, struct buf *record,
                    struct refusal *no)
{
    struct msg_view half;
    buf_clear(record);
    if (named_record_read(b->store, c, log_offset, record, &half) != READ_FOUND ||
        !str_eqz(half.m.topic, TRANSACTION_HALF_TOPIC))
        return refuse(no, REFUSED_SYSTEM_ERROR, "no half message can be read at %lld", (long long)log_offset);
    struct str name = msg_property(half.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (!caller_may(c, MAY_PUB, RESOURCE_TOPIC, name, no))
        return false;
    const struct topic *t = topic_find(b->topics, name);
    if (t == NULL || atomic_load(&t->mirror_role) != MIRROR_STANDBY || atomic_load(&t->mirror_epoch) != epoch)
        return refuse(no, REFUSED_NO_PERMISSION, "topic %.*s keeps its transactions: it is no standby in epoch %lld",
                      STR_ARG(name), (long long)epoch);
    transaction_release(b->transactions, &half.m);
    return true;
}

bool pending_release(struct broker *b, const struct caller *c, struct str halves, struct refusal *no)
{
    struct buf record = {0};
    bool ok = caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no) &&
              (broker_role(b) == BROKER_MASTER || mirror_check_caller(b, c, no));
    for (struct str item, first; ok && str_item(&halves, ',', &item);) {
        int64_t log_offset, epoch;
        ok = str_split(&item, ':', &first) && str_to_i64(first, &log_offset) && str_to_i64(item, &epoch)
                 ? release(b, c, log_offset, epoch, &record, no)
                 : refuse(no, REFUSED_INVALID_PARAMETER, "expected half messages as LOG_OFFSET:EPOCH");
    }
    buf_free(&record);
    return ok;
}
