#include "every_kind.h"

#include "days.h"
#include "requests.h"

enum {
    MESSAGES = 4000,
    RETRY_MS = 100,     /* after a refusal */
    ROUND_MS = 2000,    /* longest pause of a client */
    DELETE_ONE_IN = 25, /* rounds, for a topic and for a group */
    EARLY_MS = 1000,    /* timerPrecisionMs */
    FINISH_MS = 90000,
    PRIORITIES = 3,
};

/* ---- the kinds ---- */

struct message;
static void commit(struct message *m), roll_back(struct message *m), recall(struct message *m);
static void retry(struct message *m), bury(struct message *m), replace(struct message *m);

#define HALF  "TRAN_MSG\1true\2PGROUP\1" PRODUCER_GROUP "\2"
#define TIMER "TIMER_DELAY_MS\1%d\2"

/* Each has a topic and a group of its name. Groups that pull keep their offsets at the broker. */
static const struct kind {
    const char *name;
    const char *properties; /* of its messages; %d: the delay or the priority */
    struct topic_settings topic;
    enum reader reader;
    void (*then)(struct message *m); /* after the acknowledgement */
    const char *moves_to;            /* prefix of the topic in which it arrives */
    bool delayed, batch, half;
    int answer;  /* of the producer, when the broker asks about a half message */
    int ignored; /* records before the one that counts: not acknowledged, or of the same batch; -1: one or none */
} kinds[] = {
    {"popped", "", .reader = READ_POP, .ignored = 1},
    {"retried", "", .then = retry, .moves_to = "%RETRY%", .delayed = true},
    {"delayed", "DELAY\0012\2", .delayed = true},
    {"recalled", TIMER, .then = recall, .delayed = true},
    {"timed", TIMER, .delayed = true},
    {"committed", HALF, .then = commit, .half = true, .answer = TRANSACTION_COMMIT},
    {"rolled-back", HALF, .then = roll_back, .half = true, .answer = TRANSACTION_ROLLBACK},
    {"checked", HALF, .half = true, .answer = TRANSACTION_COMMIT},
    {"undecided", HALF, .half = true, .answer = TRANSACTION_UNDECIDED},
    {"plain", ""},
    {"batch", "", .batch = true, .ignored = 1},
    {"batch-topic", "", {"+queue.type", "BatchCQ"}, .batch = true},
    {"ordered", "__SHARDINGKEY\1k\2", {"+message.type", "FIFO"}, READ_ORDERED, .ignored = -1},
    {"dead-letter", "", .then = bury, .moves_to = "%DLQ%"},
    {"lite", "__LITE_TOPIC\1" LITE_NAME "\2", {"+message.type", "LITE"}, READ_LITE, .ignored = -1},
    {"compacted", "", {"+cleanup.policy", "COMPACTION"}, .then = replace},
    {"priority", "_SYS_MSG_PRIORITY_\1%d\2", {"+message.type", "PRIORITY", PRIORITIES}, READ_POP, .ignored = -1},
    {"static", "", {.is_static = true}},
    {"keyed", "", .reader = READ_KEY},
};
enum { KINDS = sizeof kinds / sizeof kinds[0] };
#define EACH_KIND(k) for (const struct kind *k = kinds; k < kinds + KINDS; k++)

/* ---- the ledger ---- */

/* Each attempt to send is a message of its own. A batch is two records of the same one. */
static struct message {
    const struct kind *kind;
    int key;
    struct sent sent;
    int64_t due_ms, again_ms; /* again: when its invisible time ends */
    bool acknowledged;
    bool excused;           /* it need not arrive: perhaps it was recalled, replaced or deleted */
    const char *forbidden;  /* why it must not */
    int32_t since_epoch;    /* masters before this one may not know that */
    int arrived, ignored;   /* deliveries so far, and how many the consumer lets pass */
    unsigned response;      /* of the last one */
    bool consumed, expired; /* expired: its first record may be gone */
    unsigned replicas;      /* that have it in the end, by bits */
    int asked;              /* about the half message */
    bool must_answer, given_up;
    unsigned decided; /* 1 + rounds of its consumer since its decision was acknowledged; 0: it was not */
    struct transaction_end answer;
    char id[16];
} messages[MESSAGES];
static int count;
static bool was_deleted[KINDS]; /* its topic or group, perhaps */
static bool stopped, finished;

#define EACH_MESSAGE(m) for (struct message *m = messages; m < messages + count; m++)
#define MESSAGE         "%s message %d"
#define MESSAGE_ARG(m)  (m)->kind->name, (int)((m)-messages)

static int64_t true_ms(void)
{
    return (sim_now() + world.machines[CONTROLLERS].wall_ns) / MS;
}

static struct message *message_of(const struct msg *m)
{
    const char *at = memmem(m->body.ptr, m->body.len, "message ", 8);
    int n = at ? atoi(at + 8) : -1;
    CHECK(n >= 0 && n < count, "a client gets a message that nobody has sent");
    return &messages[n];
}

static bool is_promised(const struct message *m)
{
    return m->acknowledged && !m->excused && !m->forbidden && !m->given_up;
}

static struct message *allowed(const struct msg *record)
{
    struct message *m = message_of(record);
    const struct kind *k = m->kind;
    CHECK(!m->forbidden || broker_epoch(sim_here()->broker) < m->since_epoch, MESSAGE " comes from broker %zu, but %s",
          MESSAGE_ARG(m), sim_here()->number, m->forbidden);
    CHECK(!k->half || k->answer == TRANSACTION_COMMIT, MESSAGE " arrives, but was never committed", MESSAGE_ARG(m));
    return m;
}

static void check_order(const struct message *m, unsigned response)
{
    for (const struct message *before = messages; before < m; before++)
        CHECK(before->kind != m->kind || !is_promised(before) || before->consumed || before->response == response ||
                  !m->acknowledged,
              MESSAGE " overtakes message %d", MESSAGE_ARG(m), (int)(before - messages));
}

/* The queue of a message is its priority. Retries have none. */
static void check_priority(const struct msg *record, unsigned response)
{
    static unsigned last_response;
    static int32_t last_queue;
    if (record->reconsume_times)
        return;
    CHECK(response != last_response || record->queue_id <= last_queue, "a pop has the lower priority first");
    last_response = response;
    last_queue = record->queue_id;
}

static bool received(const struct msg *record, unsigned response)
{
    struct message *m = allowed(record);
    SAY("client: " MESSAGE " arrives from broker %zu", MESSAGE_ARG(m), sim_here()->number);
    CHECK(world.clocks_differ || true_ms() >= m->due_ms - EARLY_MS, MESSAGE " comes %" PRId64 " ms early",
          MESSAGE_ARG(m), m->due_ms - true_ms());
    if (m->kind->reader == READ_ORDERED || m->kind->reader == READ_LITE)
        check_order(m, response);
    if (m->kind->topic.queues == PRIORITIES)
        check_priority(record, response);
    m->response = response;
    m->consumed |= ++m->arrived > m->ignored;
    m->excused |= m->consumed && m->expired;
    if (m->kind->reader == READ_POP)
        m->again_ms = true_ms() + KINDS_WAIT_MS;
    return m->consumed;
}

static void asked(const struct msg *half)
{
    struct message *m = message_of(half);
    m->asked++;
    m->must_answer = m->kind->answer != TRANSACTION_UNDECIDED;
    m->answer = (struct transaction_end){
        STR_LIT(PRODUCER_GROUP), half->physical_offset, half->queue_offset, m->kind->answer, true, str_from(m->id)};
}

/* A message in flight outlives its log file. But a new master may lack the checkpoint of a pop, so that the message is an
 * unread one there, which expires. */
static void excuse_unknown_pops(const struct discard *d)
{
    EACH_MESSAGE(m)
        m->excused |= m->expired && str_eqz(d->topic, m->kind->name) && str_eqz(d->group, m->kind->name) &&
                      m->sent.queue_offset >= d->from && m->sent.queue_offset < d->to;
}

/* Nothing is damaged, and what waits is stored anew before it expires. So the true reasons are an operator's order, the age
 * of a message in its topic, and that a producer was asked about a half message and has not decided. */
static void judge_discard(void *arg, const struct discard_record *r)
{
    const struct discard *d = &r->what;
    bool known = d->reason == DISCARD_DELETED && (!discard_has_messages(r) || r->state == DISCARD_RECOVERED);
    for (size_t k = 0; k < KINDS && d->reason == DISCARD_DELETED; k++)
        known |=
            was_deleted[k] && ((kinds[k].reader == READ_LITE && str_ends(d->topic, STR_LIT(LITE_NAME))) ||
                               str_ends(d->topic, str_from(kinds[k].name)) ||
                               str_ends(d->real_topic, str_from(kinds[k].name)) || str_eqz(d->group, kinds[k].name));
    if (d->reason == DISCARD_EXPIRED)
        known = world.expires && (d->kind == DISCARD_PLAIN || d->kind == DISCARD_POPPED);
    if (d->reason == DISCARD_EXPIRED && d->kind == DISCARD_PLAIN)
        excuse_unknown_pops(d);
    if (d->reason == DISCARD_SKIPPED) /* by operators.c */
        known = str_eqz(d->topic, TOPIC);
    if (d->reason == DISCARD_DAMAGED) /* it excuses no message: another replica has them */
        known = world.logs_have_holes && str_starts(d->detail, STR_LIT("cut off the log"));
    if (d->reason == DISCARD_LATE_COMMIT) /* by contradict */
        known = str_eqz(d->real_topic, "rolled-back");
    int32_t n;
    if (d->reason == DISCARD_GIVEN_UP && d->message_id.len > 2 && str_to_i32(str_skip(d->message_id, 2), &n) &&
        n < count) {
        CHECK(messages[n].asked > 0, "half message %d is given up, although its producer was never asked", n);
        known = messages[n].given_up = true;
    }
    CHECK(known, "the discard journal has %" PRId64 " %s messages of %.*s for %.*s as %s, which is not true", r->count,
          discard_kind_name(d->kind), STR_ARG(d->topic), STR_ARG(d->real_topic), discard_reason_name(d->reason));
}

bool kinds_check_journal(void)
{
    return request_discards(judge_discard);
}

/* An undecided message is owed to the journal. */
static const struct message *owed(void)
{
    EACH_MESSAGE(m)
        if (is_promised(m) && !m->consumed && m->kind->answer != TRANSACTION_ROLLBACK)
            return m;
    return NULL;
}

bool kinds_are_delivered(void)
{
    return owed() == NULL;
}

void kinds_must_be_delivered(void)
{
    const struct message *m = owed();
    CHECK(m == NULL, MESSAGE " was acknowledged, and is neither delivered nor in the discard journal", MESSAGE_ARG(m));
}

/* ---- producers ---- */

#define UNTIL(done)                                                                                                    \
    while (!(done))                                                                                                    \
    pause_ms(RETRY_MS)

static bool end_half(const struct message *m, int decision)
{
    return request_end_transaction(
        &(struct transaction_end){STR_LIT(PRODUCER_GROUP), m->sent.log_offset, m->sent.queue_offset, decision, false});
}

static void commit(struct message *m)
{
    m->decided = end_half(m, TRANSACTION_COMMIT);
}

static void roll_back(struct message *m)
{
    m->decided = end_half(m, TRANSACTION_ROLLBACK);
}

/* Tries the opposite of an acknowledged decision, ever more rarely. */
static void contradict(struct message *m)
{
    int opposite = m->kind->answer == TRANSACTION_COMMIT ? TRANSACTION_ROLLBACK : TRANSACTION_COMMIT;
    unsigned round = m->decided++;
    if ((round & (round - 1)) == 0)
        CHECK(!end_half(m, opposite), MESSAGE " is decided both ways", MESSAGE_ARG(m));
}

static void recall(struct message *m)
{
    m->excused = true;
    pause_ms(world.alone ? 0 : (int64_t)sim_random(ROUND_MS));
    /* By a clock that was ahead it may have been delivered already. */
    SAY("client: " MESSAGE " is recalled, %" PRId64 " ms before it is due", MESSAGE_ARG(m), m->due_ms - true_ms());
    if (request_recall(m->kind->name, &m->sent) && !world.clocks_differ)
        m->forbidden = "its recall was acknowledged";
}

static void give_back(struct message *m, int32_t level)
{
    m->due_ms = level > 0 ? true_ms() + KINDS_WAIT_MS : 0;
    /* Without memory the response lacks the message id, from which this client takes the log offset. */
    m->acknowledged = m->sent.log_offset >= 0 && request_send_back(m->kind->name, &m->sent, level);
}

static void retry(struct message *m)
{
    give_back(m, 2);
}

static void bury(struct message *m)
{
    give_back(m, -1);
}

/* The next message with its key may be stored without an acknowledgement. */
static void replace(struct message *m)
{
    if (sim_random(3) == 0)
        m->excused = true;
}

static int key_for(const struct message *m)
{
    for (const struct message *last = m - 1; m->kind->then == replace && last >= messages; last--)
        if (last->kind == m->kind)
            return last->excused ? last->key : (int)(m - messages);
    return (int)(m - messages);
}

/* A group that has never popped begins at the end of a lite topic whose first messages have expired. */
static bool may_begin_later(const struct kind *k)
{
    EACH_MESSAGE(m)
        if (m->kind == k && m->arrived && !m->forbidden)
            return false;
    return k->reader == READ_LITE && world.expires;
}

static bool send_one(const struct kind *k, int delay_ms)
{
    char body[32], properties[200];
    struct buf batch = {0};
    CHECK(count < MESSAGES, "no %s message is acknowledged", k->name);
    struct message *m = &messages[count++];
    m->kind = k;
    m->key = key_for(m);
    m->excused = may_begin_later(k);
    m->ignored = k->ignored < 0 ? sim_random(4) == 0 : k->ignored;
    m->due_ms = k->delayed ? true_ms() + (strchr(k->properties, '%') ? delay_ms : KINDS_WAIT_MS) : 0;
    snprintf(body, sizeof body, "message %d.", count - 1);
    const char *number = strstr(k->properties, "%d");
    int n = number ? snprintf(properties, sizeof properties, "%.*s%d\2", (int)(number - k->properties), k->properties,
                              k->delayed ? delay_ms : (int)sim_random(PRIORITIES))
                   : snprintf(properties, sizeof properties, "%s", k->properties);
    snprintf(m->id, sizeof m->id, "id%d", count - 1);
    snprintf(properties + n, sizeof properties - (size_t)n, "KEYS\1key%d\2UNIQ_KEY\1%s\2", m->key, m->id);
    for (int i = 0; k->batch && i < 2; i++)
        msg_batch_add(&batch, 0, str_from(body), str_from(properties));
    m->acknowledged =
        request_send(k->name, k->batch ? buf_str(&batch) : str_from(body), properties, k->batch, &m->sent);
    buf_free(&batch);
    SAY("client: " MESSAGE " is %sacknowledged", MESSAGE_ARG(m), m->acknowledged ? "" : "not ");
    CHECK(!m->acknowledged || !k->topic.is_static || m->sent.queue_offset >= STATIC_FIRST_OFFSET,
          "the static topic has lost its mapping");
    if (m->acknowledged && k->then)
        k->then(m);
    return m->acknowledged;
}

/* ---- consumers ---- */

static struct reading reading_of(const struct kind *k)
{
    struct reading r = {.reader = k->reader, .group = k->name, .invisible_ms = KINDS_WAIT_MS, .received = received};
    snprintf(r.topic, sizeof r.topic, "%s%s", k->moves_to ? k->moves_to : "", k->name);
    return r;
}

static void consume(const struct kind *k)
{
    struct reading r = reading_of(k);
    if (k->half)
        request_heartbeat(asked);
    EACH_MESSAGE(m) {
        if (m->kind == k && m->must_answer) {
            m->must_answer = false;
            request_end_transaction(&m->answer);
        }
        if (m->kind == k && m->decided)
            contradict(m);
        r.key = m->key;
        if (m->kind == k && k->reader == READ_KEY && !m->consumed && is_promised(m))
            request_read(&r);
    }
    if (k->reader != READ_KEY)
        request_read(&r);
}

void kinds_consume(void)
{
    EACH_KIND(k)
        consume(k);
}

/* ---- operators ---- */

static void create(const struct kind *k)
{
    UNTIL(request_topic(k->name, &k->topic));
    UNTIL(request_group(k->name, k->reader == READ_LITE));
}

/* What waits for its time or its transaction may arrive in the new topic. Retries and dead letters are the group's. */
static void delete_topic(const struct kind *k)
{
    was_deleted[k - kinds] = true;
    SAY("operator: topic %s is to be deleted", k->name);
    EACH_MESSAGE(m)
        if (m->kind == k && !k->moves_to)
            m->excused = true;
    UNTIL(request_delete_topic(k->name));
    SAY("operator: topic %s is deleted", k->name);
    EACH_MESSAGE(m) {
        if (m->kind != k || !m->acknowledged || m->forbidden || k->moves_to || k->delayed || k->half)
            continue;
        m->forbidden = "its topic was deleted";
        m->since_epoch = requests_epoch();
    }
}

/* The new group has no offsets and no retries, so it gets all messages again that its topic has. */
static void delete_group(const struct kind *k)
{
    was_deleted[k - kinds] = true;
    SAY("operator: group %s is to be deleted", k->name);
    UNTIL(request_delete_group(k->name));
    SAY("operator: group %s is deleted", k->name);
    EACH_MESSAGE(m) {
        m->consumed &= m->kind != k;
        m->again_ms = m->kind == k ? 0 : m->again_ms;
        m->excused |= m->kind == k && (k->moves_to || m->expired);
    }
}

/* ---- step by step ---- */

void kinds_send(int each)
{
    EACH_KIND(k)
        create(k);
    for (int i = 0; i < each; i++)
        EACH_KIND(k) {
            UNTIL(requests_master() && send_one(k, KINDS_WAIT_MS));
            if (k->reader != READ_PULL)
                consume(k);
        }
}

/* ---- a client for each kind ---- */

static int running;

static void run_client(void *arg)
{
    const struct kind *k = &kinds[(uintptr_t)arg];
    create(k);
    while (!finished) {
        pause_ms((int64_t)sim_random(ROUND_MS));
        if (!stopped && requests_master())
            send_one(k, 1000 + (int)sim_random(2 * KINDS_WAIT_MS));
        if (stopped || sim_random(2))
            consume(k);
        uint64_t chance = stopped ? DELETE_ONE_IN : sim_random(DELETE_ONE_IN);
        /* A new group begins at the end of a lite topic whose first messages have expired. */
        if (chance > 1 || (chance == 0 && k->reader == READ_LITE && world.expires))
            continue;
        (chance ? delete_topic : delete_group)(k);
        create(k);
    }
    running--;
}

static void read_journal(void *arg)
{
    while (!finished) {
        pause_ms(ROUND_MS);
        kinds_check_journal();
    }
    running--;
}

void kinds_start(void)
{
    for (uintptr_t k = 0; k < KINDS; k++)
        fibre_start(NULL, "client", run_client, (void *)k);
    fibre_start(NULL, "journal", read_journal, NULL);
    running = KINDS + 1;
}

/* Only what is in its topic expires, and not if that is compacted. */
void kinds_expire(void)
{
    EACH_MESSAGE(m) {
        const struct kind *k = m->kind;
        bool in_flight = !m->consumed && m->again_ms > true_ms();
        bool waits = m->due_ms - EARLY_MS > true_ms() || (k->half && k->then == NULL && m->asked == 0);
        m->expired |= in_flight;
        m->excused |= !in_flight && !waits && k->then != replace;
    }
}

static void run_until(bool (*done)(void))
{
    for (int64_t end = sim_now() + FINISH_MS * MS; !done() && sim_now() < end; sim_run(RETRY_MS * MS))
        start_missing();
}

/* A recalled message has had its chance to arrive, too. */
static bool nothing_waits(void)
{
    EACH_MESSAGE(m)
        if (m->forbidden && m->due_ms > true_ms() && !world.clocks_differ)
            return false;
    return kinds_are_delivered();
}

static bool nobody_runs(void)
{
    return running == 0;
}

void kinds_finish(void)
{
    stopped = true;
    run_until(nothing_waits);
    kinds_must_be_delivered();
    finished = true;
    run_until(nobody_runs);
    CHECK(nobody_runs(), "an operator's request keeps failing, though all machines are well");
}

/* ---- what the replicas have ---- */

static bool found(const struct msg *record, unsigned response)
{
    allowed(record)->replicas |= 1u << sim_here()->number;
    return true;
}

static const struct message *missing(const struct kind *k, const struct machine *at)
{
    EACH_MESSAGE(m)
        if (m->kind == k && is_promised(m) && m->arrived && !(m->replicas >> at->number & 1))
            return m;
    return NULL;
}

static void read_replica(void *arg)
{
    struct machine *at = arg;
    int64_t end = sim_now() + FINISH_MS / 2 * MS;
    EACH_KIND(k) {
        struct reading r = reading_of(k);
        r.reader = k->reader == READ_KEY ? READ_KEY : READ_ALL;
        r.at = at;
        r.received = found;
        const struct message *m = missing(k, at), *last;
        do {
            r.key = m ? m->key : -1;
            for (r.queue = 0; r.queue == 0 || r.queue < k->topic.queues; r.queue++)
                request_read(&r);
            last = m;
            m = missing(k, at);
            CHECK(m == NULL || sim_now() < end, "broker %zu lacks " MESSAGE, at->number, MESSAGE_ARG(m));
            pause_ms(m && m == last ? ROUND_MS : 0);
        } while (m);
    }
    running--;
}

void kinds_check_replicas(void)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++, running++)
        fibre_start(NULL, "audit", read_replica, &world.machines[i]);
    run_until(nobody_runs);
    CHECK(nobody_runs(), "a replica cannot be read");
}

void kinds_configure(void)
{
    static const char *const settings[][2] = {
        {"messageDelayLevel", "1s 5s"},
        {"timerWheelEnable", "true"},
        {"timerRollWindowSlot", "6"},
        {"mappedFileSizeTimerLog", "4096"},
        {"recallMessageEnable", "true"},
        {"enableLmq", "true"},
        {"enableMultiDispatch", "true"},
        {"messageIndexEnable", "true"},
        {"maxHashSlotNum", "100"},
        {"maxIndexNum", "400"},
        {"mappedFileSizeConsumeQueue", "400"},
        {"compactionMappedFileSize", "4096"},
        {"compactionCqMappedFileSize", "460"},
        {"compactionScheduleInternal", "4000"},
        {"cleanFileForciblyEnable", "false"},
        {"reviveQueueNum", "2"},
        {"transactionTimeOut", "3000"},
        {"transactionCheckInterval", "1000"},
        {"transactionCheckMax", "5"},
        {"flushConsumeQueueThoroughInterval", "2000"},
        {"flushDelayOffsetInterval", "2000"},
        {"flushConsumerOffsetInterval", "2000"},
        {NULL},
    };
    world.delivers = true;
    world.settings = settings;
}
