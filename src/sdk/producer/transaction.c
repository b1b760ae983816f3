/*
 * A half message is sent like other messages, with a property that marks it. The result of the transaction is sent to
 * the master that has the half message. If this request is lost, the master sends the half message to a producer of the
 * group, whose check function returns the result. A broker also asks about a transaction that is merely slow. The check
 * function cannot know its result yet, so it is not called while the transaction is open.
 */
#include "sdk/producer/producer.h"

#include "message/transaction.h"
#include "sdk/ask.h"
#include "sdk/producer/send.h"
#include "wire/remoting/headers/headers_client.h"

#include <stdlib.h>

/* ---- open transactions ---- */

/* An application that has freed the message can no longer end its transaction, and leaves that to the check. */
static bool is_abandoned(crocket_message *m)
{
    return atomic_load(&m->users) == 1;
}

static void release_message(void *m)
{
    crocket_message_free(m);
}

void open_transactions_free(struct open_transactions *o)
{
    map_free(&o->messages, release_message);
    pthread_mutex_destroy(&o->lock);
}

/* Removes abandoned transactions whenever the table has doubled. */
static void sweep(struct open_transactions *o)
{
    if (o->messages.count < o->sweep_at)
        return;
    struct str *ids = malloc((o->messages.count + 1) * sizeof *ids);
    size_t n = 0;
    for (struct map_slot *s = NULL; ids && (s = map_next(&o->messages, s));)
        if (is_abandoned(s->value))
            ids[n++] = s->key;
    while (n)
        crocket_message_free(map_del(&o->messages, ids[--n]));
    free(ids);
    o->sweep_at = 2 * o->messages.count + 8;
}

static bool open_transaction(struct open_transactions *o, crocket_message *m)
{
    void *old = NULL;
    pthread_mutex_lock(&o->lock);
    sweep(o);
    bool ok = map_put(&o->messages, str_from(m->id), m, &old);
    if (ok)
        crocket_message_keep(m);
    pthread_mutex_unlock(&o->lock);
    crocket_message_free(old);
    return ok;
}

static void close_transaction(struct open_transactions *o, const crocket_message *m)
{
    pthread_mutex_lock(&o->lock);
    crocket_message *kept = map_del(&o->messages, str_from(m->id));
    pthread_mutex_unlock(&o->lock);
    crocket_message_free(kept);
}

static bool is_open(struct open_transactions *o, struct str id)
{
    pthread_mutex_lock(&o->lock);
    crocket_message *m = map_get(&o->messages, id);
    bool open = m && !is_abandoned(m);
    pthread_mutex_unlock(&o->lock);
    return open;
}

/* ---- half messages ---- */

struct checking {
    crocket_producer *p;
    crocket_check_fn *check;
    void *arg;
};

static void set_check(struct core *c, void *checking)
{
    const struct checking *k = checking;
    k->p->check_arg = k->arg;
    k->p->check = k->check;
    if (k->check)
        core_join_everywhere(c, &k->p->member);
}

bool crocket_on_check(crocket_producer *p, crocket_check_fn *check, void *arg, const crocket_error **err)
{
    if (!cores_usable(p->part.share, err))
        return false;
    core_visit(p->part.core, set_check, &(struct checking){p, check, arg});
    return error_give(err, NULL);
}

/* Rolls back a half message that a failover can still lose: the work would then be done without a message, and no broker
 * would ask. If the rollback is lost, the broker asks as usual. */
static bool refuse_to_begin(crocket_producer *p, crocket_message *m, const crocket_error **err)
{
    crocket_end_transaction(p, m, CROCKET_ROLLBACK, NULL);
    m->offset_id[0] = '\0'; /* so that it cannot be committed */
    return fail(err, CROCKET_REFUSED, TEMPORARY_UNSURE,
                "the transaction has not begun: the broker could not store its message of topic %s %s in time; do not "
                "do the work, and begin again",
                m->topic, m->status == CROCKET_FLUSH_DISK_TIMEOUT ? "on its disk" : "on a replica");
}

bool crocket_send_half(crocket_producer *p, crocket_message *m, const crocket_error **err)
{
    if (p->check == NULL)
        return fail(err, CROCKET_INVALID, FOR_GOOD,
                    "a transaction needs a function that tells how it ended: call crocket_on_check first");
    if (crocket_message_get(m, CROCKET_DELAY_LEVEL) || crocket_message_get(m, CROCKET_DELAY_MS) ||
        crocket_message_get(m, CROCKET_DELIVER_AT_MS) || m->is_batch)
        return fail(err, CROCKET_INVALID, FOR_GOOD, "the message of a transaction can be neither delayed nor a batch");
    if (!cores_usable(p->part.share, err))
        return false;
    const char *const marks[][2] = {{MSG_PROP_TRAN_MSG, "true"}, {MSG_PROP_PGROUP, p->part.group}, {NULL}};
    close_transaction(&p->open, m); /* an earlier one with this message can no longer be ended */
    message_name(m);
    if (!open_transaction(&p->open, m)) /* before the send, as a check can come before its response */
        return fail(err, CROCKET_NO_MEMORY, TEMPORARY, "out of memory for a transaction");
    struct send *s = send_mark(send_new(p, m, p->part.conf.sendMsgTimeout, err), marks, err);
    if (s) {
        m->asked_by = NULL; /* a new transaction, even if a check has received the message */
        s->sys_flag |= MSG_FLAG_TRANSACTION_PREPARED;
        s->once = true; /* if a second copy was stored, it would be committed, too, when the broker asks about it */
    }
    m->status = CROCKET_SEND_OK; /* another one then comes from this send, whether or not that fails */
    bool is_sent = producer_send(p, s, err);
    if (m->status != CROCKET_SEND_OK)
        return refuse_to_begin(p, m, err);
    if (!is_sent)
        close_transaction(&p->open, m);
    return is_sent;
}

/* ---- results of transactions ---- */

/* Fills in the request that commits or rolls back. Returns false if the half message was not sent. */
static bool end_request(const crocket_producer *p, const crocket_message *m, enum crocket_transaction how,
                        struct end_transaction_req *out)
{
    struct msg_host host;
    *out = (struct end_transaction_req){
        .topic = str_from(m->topic),
        .producer_group = str_from(p->part.group),
        .tran_state_table_offset = m->queue_offset,
        .commit_or_rollback = how == CROCKET_COMMIT ? MSG_FLAG_TRANSACTION_COMMIT : MSG_FLAG_TRANSACTION_ROLLBACK,
        .msg_id = str_from(crocket_message_id(m)),
        .transaction_id = str_from(crocket_message_id(m)),
    };
    return m->queue && msg_id_parse(str_from(m->offset_id), &host, &out->commit_log_offset);
}

struct check_answer {
    const crocket_producer *p;
    const crocket_message *m;
    enum crocket_transaction how;
};

static void answer_check(struct core *c, void *answer)
{
    const struct check_answer *a = answer;
    struct end_transaction_req header;
    end_request(a->p, a->m, a->how, &header);
    header.topic = STR_NULL;
    header.commit_log_offset = a->m->physical_offset;
    header.from_transaction_check = true;
    server_ask(a->m->asked_by,
               &(struct question){REQ_END_TRANSACTION, &end_transaction_req_schema, &header, STR_NULL,
                                  queue_broker(a->m->queue)},
               0, NULL, NULL);
}

/* Sends a decision. A refusal is final if the transaction was decided the other way, or the broker does not have the message
 * to commit. After any other the broker asks, whatever its code means for a send. */
static bool send_decision(crocket_producer *p, const crocket_message *m, const struct end_transaction_req *header,
                          const crocket_error **err)
{
    const crocket_error *refused;
    const struct ask a = {
        .core = p->part.core, .queue = crocket_message_stored_queue(m), .timeout_ms = p->part.conf.mqClientApiTimeout};
    if (ask_blocking(&a, &(struct question){REQ_END_TRANSACTION, &end_transaction_req_schema, header, STR_NULL},
                     &refused))
        return error_give(err, NULL);
    crocket_error why = *refused;
    if (header->commit_or_rollback == MSG_FLAG_TRANSACTION_COMMIT && strstr(why.text, TRANSACTION_NOT_FOUND))
        why.remedy = REM_PERHAPS_STORED; /* another broker or region may have taken it over */
    else if (why.cause == CROCKET_REFUSED)
        why.remedy = strstr(why.text, TRANSACTION_DECIDED_BEFORE) ? FOR_GOOD : TEMPORARY_UNSURE;
    return error_give(err, &why);
}

bool crocket_end_transaction(crocket_producer *p, crocket_message *m, enum crocket_transaction how,
                             const crocket_error **err)
{
    struct end_transaction_req header;
    if (!cores_usable(p->part.share, err))
        return false;
    if (m->asked_by) {
        if (how != CROCKET_UNKNOWN)
            core_visit(p->part.core, answer_check, &(struct check_answer){p, m, how});
        return error_give(err, NULL);
    }
    if (!end_request(p, m, how, &header))
        return fail(err, CROCKET_INVALID, FOR_GOOD, "the transaction has not begun: crocket_send_half did not succeed");
    /* For CROCKET_UNKNOWN there is nothing to send: the broker will ask for the result. */
    bool ok = how == CROCKET_UNKNOWN ? error_give(err, NULL) : send_decision(p, m, &header, err);
    close_transaction(&p->open, m);
    return ok;
}

/* ---- checks by brokers ---- */

struct transaction_check {
    struct core_callback callback;
    struct net_task task;
    crocket_producer *p;
    crocket_check_fn *check;
    void *arg;
    crocket_message *m;
    uint32_t generation; /* in the producer's gate */
};

static void run_check(struct core_callback *cb)
{
    struct transaction_check *k = LIST_ENTRY(cb, struct transaction_check, callback);
    crocket_producer *p = k->p;
    enum crocket_transaction how = gate_is_shut(&p->gate) ? CROCKET_UNKNOWN : k->check(k->arg, k->m);
    if (how != CROCKET_UNKNOWN)
        core_visit(p->part.core, answer_check, &(struct check_answer){p, k->m, how});
    crocket_message_free(k->m);
    uint32_t generation = k->generation;
    free(k);
    producer_let_go(p, generation, 0);
}

/* Returns a producer of the group that can answer a transaction check, and keeps it from being freed until
 * producer_let_go. Returns NULL if there is none. */
static crocket_producer *find_checker(struct core *c, struct str group, uint32_t *generation)
{
    for (struct core_member *m = NULL; (m = core_find_member(c, group, false, m));) {
        crocket_producer *p = LIST_ENTRY(m, crocket_producer, member);
        if (p->check && gate_join(&p->gate, generation))
            return p;
    }
    return NULL;
}

/* Returns whether a producer on these connections has the transaction open. */
static bool is_open_here(struct core *c, const struct msg *half)
{
    struct str group = msg_property(half->properties, STR_LIT(MSG_PROP_PGROUP));
    struct str id = msg_property(half->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    for (struct core_member *m = NULL; (m = core_find_member(c, group, false, m));)
        if (is_open(&LIST_ENTRY(m, crocket_producer, member)->open, id))
            return true;
    return false;
}

void transaction_asked(const struct core_asked *a)
{
    struct check_transaction_req header;
    struct msg_view v;
    const char *bad;
    const struct str body = a->request->body;
    if (!rem_schema_decode(&check_transaction_req_schema, a->request, &header, &bad) ||
        msg_decode((const uint8_t *)body.ptr, body.len, &v) != MSG_OK)
        return;
    if (is_open_here(a->core, &v.m)) /* no response means "unknown" */
        return;
    struct transaction_check *k = calloc(1, sizeof *k);
    crocket_message *m = k ? message_received(&v.m, header.bname, NULL) : NULL;
    const struct str group = msg_property(v.m.properties, STR_LIT(MSG_PROP_PGROUP));
    uint32_t generation = 0;
    crocket_producer *p = m ? find_checker(a->core, group, &generation) : NULL;
    if (p == NULL) {
        crocket_message_free(m);
        free(k);
        return;
    }
    *k = (struct transaction_check){.callback.fn = run_check, .p = p, .check = p->check, .arg = p->check_arg, .m = m};
    k->generation = generation;
    m->asked_by = a->server;
    m->queue_offset = header.tran_state_table_offset; /* the answer repeats both offsets */
    m->physical_offset = header.commit_log_offset;
    core_call_back(a->core, &k->callback);
}
