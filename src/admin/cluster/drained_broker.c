#include "admin/cluster/drained_broker.h"

#include "admin/cluster/moves.h"
#include "os/clock.h"

#include <errno.h>

int drained_broker_master(struct admin *a, struct str name, struct rmq_broker *out, struct err *err)
{
    struct rmq_brokers masters;
    if (rmq_masters(&a->client, NULL, &masters, err))
        return -1;
    for (size_t i = 0; i < masters.count; i++)
        if (str_eq(masters.items[i].name, name)) {
            *out = masters.items[i];
            return 0;
        }
    return err_set(err, EAGAIN, "broker %.*s has no master at the moment, so it is unknown what it still has",
                   STR_ARG(name));
}

int drained_broker_preview(struct admin *a, const struct rmq_broker *master, bool must_stop, struct err *err)
{
    struct rmq_remains r;
    if (rmq_remains(&a->client, master, STR_NULL, &r, err))
        return must_stop || err->code != ENOTSUP ? -1 : 0;
    moves_say_kept(a, master->name, &r.counts);
    const enum remains_kind kind = remains_question(&r.counts, moves_consent(a), clock_wall_ms());
    return must_stop && kind != REMAINS_KINDS ? rmq_remains_fail(master->name, &r.counts, kind, err) : 0;
}

int drained_broker_close(struct admin *a, struct str name, struct err *err)
{
    struct rmq_broker master;
    struct err why;
    if (drained_broker_master(a, name, &master, &why) || rmq_retire_broker(&a->client, &master, moves_consent(a), &why))
        return err_set(err, why.code, "the server of %.*s must not stop: %s", STR_ARG(name), why.text);
    return output_line(
        &a->out,
        "%.*s has nothing left for consumers: its server can stop. Then run cleanGoneBrokers; "
        "removeMachine takes a machine out of --peers. It refuses all messages, unless share or scale gives "
        "it topics again",
        STR_ARG(name));
}
