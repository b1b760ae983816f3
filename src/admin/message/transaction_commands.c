/* Commands for transactions that no producer decides. */
#include "admin/admin_int.h"
#include "admin/print/time_text.h"
#include "client/admin/discards.h"
#include "client/admin/transactions.h"
#include <errno.h>

/* ---- listTransactions ---- */

static const struct arg_option list_options[] = {
    {OPT_BROKER},
    {OPT_CLUSTER},
    {"t", "topic", "TOPIC", false, "only the transactions of this topic"},
};

static struct str or_empty(struct str text)
{
    return text.len ? text : STR_LIT("");
}

static int list(struct admin *a, struct err *err)
{
    static const struct column columns[] = {
        {"#Since", "since", -20},  {"#Broker", "broker", -16},
        {"#Topic", "topic", -20},  {"#Producer Group", "producerGroup", -20},
        {"#Checks", "checks", -8}, {"#Id", "id", -34},
        {"#Keys", "keys", -10},
    };
    struct rmq_brokers brokers;
    struct rmq_tally tally = {0};
    bool more = false;
    if (admin_brokers(a, true, &brokers, err))
        return -1;
    output_table(&a->out, "transactions", columns, sizeof columns / sizeof columns[0]);
    for (const struct rmq_broker *b = brokers.items; b < brokers.items + brokers.count; b++) {
        struct rmq_transactions open;
        char time[TIME_TEXT];
        rmq_tally(&a->client, &tally, b,
                  rmq_open_transactions(&a->client, b->address, admin_text(a, "topic"), STR_NULL, &open, &tally.why));
        more |= open.more;
        for (size_t i = 0; i < open.count; i++) {
            const struct open_transaction *t = &open.items[i];
            output_cells(&a->out, CELL(time_text(t->since_ms, time)),
                         CELL(b->name.len ? b->name : str_from(b->address)), CELL(t->topic),
                         CELL(or_empty(t->producer_group)), CELL(t->checks), CELL(t->id), CELL(or_empty(t->keys)));
        }
    }
    output_table_end(&a->out);
    if (more)
        output_line(&a->out, "more transactions are open: decide these first, or choose a topic with -t");
    return rmq_tally_end(&tally, err);
}

/* ---- commitTransaction and rollbackTransaction ---- */

enum { ROLL_BACK, COMMIT };

static const struct arg_option decide_options[] = {
    {OPT_BROKER},
    {OPT_CLUSTER},
    {"i", "msgId", "ID", true, "id of the transaction, as listTransactions shows it"},
    {"t", "topic", "TOPIC", false, "only in this topic"},
};

/* A send that was repeated has left several half messages with one id, and a check would decide them alike. */
static int decide_on(struct admin *a, const struct rmq_broker *b, void *decided, struct err *err)
{
    const bool commits = a->command->variant == COMMIT;
    struct rmq_transactions open;
    if (rmq_open_transactions(&a->client, b->address, admin_text(a, "topic"), admin_text(a, "msgId"), &open, err))
        return -1;
    for (size_t i = 0; i < open.count; i++) {
        const struct open_transaction *t = &open.items[i];
        if (rmq_decide_transaction(&a->client, b->address, t, commits, err))
            return -1;
        output_done(&a->out, b->address, "%s: %s the transaction %.*s of topic %.*s", b->address,
                    commits ? "committed" : "rolled back", STR_ARG(t->id), STR_ARG(t->topic));
        ++*(size_t *)decided;
    }
    return open.more ? err_set(err, EAGAIN, "more transactions have this id: repeat the command") : 0;
}

static int decide(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers;
    struct str id = admin_text(a, "msgId");
    size_t decided = 0;
    if (id.len == 0) /* which would match every transaction */
        return err_set(err, ARGS_WRONG, "-i needs the id of a transaction; crocket admin listTransactions shows them");
    if (admin_brokers(a, true, &brokers, err) || admin_change_each(a, &brokers, decide_on, &decided, err))
        return -1;
    if (decided == 0)
        return err_set(err, ENOENT,
                       "no open transaction has the id %.*s; it may be decided already. crocket admin "
                       "listTransactions shows the open ones",
                       STR_ARG(id));
    return 0;
}

/* ---- recheckTransactions ---- */

static const struct arg_option recheck_options[] = {{OPT_BROKER}, {OPT_CLUSTER}};

static int recheck_on(struct admin *a, const struct rmq_broker *b, void *arg, struct err *err)
{
    struct rmq_recheck done;
    if (rmq_recheck_transactions(&a->client, b->address, &done, err))
        return -1;
    output_done(&a->out, b->address, "%s: producers will be asked again about %lld given-up transaction%s", b->address,
                (long long)done.checked, done.checked == 1 ? "" : "s");
    if (done.stalled)
        output_line(&a->out, "%s: they will also be asked now about %lld for which checks have become rare", b->address,
                    (long long)done.stalled);
    if (done.lost)
        output_line(&a->out, "%s: %lld more have expired or are damaged", b->address, (long long)done.lost);
    return 0;
}

static int recheck(struct admin *a, struct err *err)
{
    struct rmq_brokers brokers;
    return admin_brokers(a, true, &brokers, err) ? -1 : admin_change_each(a, &brokers, recheck_on, NULL, err);
}

static const struct admin_command commands[] = {
    {"listTransactions", "list the transactions that are not decided yet", OPTIONS(list_options), list},
    {"commitTransaction", "commit an open transaction, so that its message is delivered", OPTIONS(decide_options),
     decide, COMMIT, .changes = CHANGES_MASTERS},
    {"rollbackTransaction", "roll an open transaction back, so that its message is not delivered",
     OPTIONS(decide_options), decide, ROLL_BACK, .changes = CHANGES_MASTERS},
    {"recheckTransactions", "ask producers now about the transactions that brokers check hourly or have given up",
     OPTIONS(recheck_options), recheck, .changes = CHANGES_MASTERS},
};

const struct admin_table admin_transaction_commands = ADMIN_TABLE(commands);
