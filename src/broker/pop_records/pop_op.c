/* Common steps of pops from queues and from lite topics: beginning, waiting for the disk, ending. */
#include "broker/pop_records/pop_op.h"

#include "broker/group/consume_check.h"
#include "model/times.h"

#include <stdlib.h>

void pop_run_again(struct pop_op *p)
{
    if (!p->face->alive(p))
        pop_end(p, NULL);
    else if (consume_rights(p->bl->broker) != p->read.rights)
        pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
    else
        p->run(p);
}

static void woken(struct broker_loop *bl, struct loop_waiter *w)
{
    pop_run_again(LIST_ENTRY(w, struct pop_op, read.waiter));
}

static void dropped(struct loop_waiter *w)
{
    pop_end(LIST_ENTRY(w, struct pop_op, read.waiter), NULL);
}

bool pop_check_times(const struct pop_args *a, struct refusal *no)
{
    return time_check("bornTime", a->born_time, no) && time_check("pollTime", a->poll_ms, no) &&
           time_check("invisibleTime", a->invisible_ms, no);
}

bool pop_op_begin(struct pop_op *p, struct broker_loop *bl, const struct pop_args *a, int64_t born,
                  void (*run)(struct pop_op *p), struct refusal *no)
{
    p->attempt = str_is_null(a->attempt) ? NULL : str_dupz(a->attempt);
    p->client_id = str_is_null(a->client_id) ? NULL : str_dupz(a->client_id);
    if ((p->attempt == NULL && !str_is_null(a->attempt)) || (p->client_id == NULL && !str_is_null(a->client_id))) {
        free(p->attempt);
        free(p->client_id);
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a pop");
    }
    p->run = run;
    p->bl = bl;
    list_init(&p->node);
    p->read.bl = bl;
    p->read.waiter = (struct loop_waiter){.wake = woken, .drop = dropped};
    p->read.max_count = p->max_count = a->max_count > 0 ? (uint32_t)a->max_count : 1;
    p->read.max_bytes = (uint32_t)bl->broker->store_conf->maxTransferBytesOnMessageInMemory;
    p->invisible_ms = a->invisible_ms;
    p->expires = a->poll_ms > 0 ? born + a->poll_ms : 0;
    return true;
}

void pop_read_later(struct pop_op *p)
{
    if (!queue_read_later(&p->read, p->expires - p->pop_time))
        pop_end_empty(p, REFUSED_POLLING_TIMEOUT);
}

struct pop_result pop_result_of(const struct pop_op *p)
{
    return (struct pop_result){
        .pop_time = p->pop_time,
        .invisible_ms = p->invisible_ms,
        .revive_queue = p->revive_queue,
        .rest = p->rest,
        .order = p->order,
    };
}

void pop_end(struct pop_op *p, const struct pop_result *r)
{
    struct message_filter filter = p->read.filter;
    struct buf body = p->body;
    char *attempt = p->attempt, *client_id = p->client_id;
    p->face->done(p->bl, p, r);
    message_filter_done(&filter);
    buf_free(&body);
    free(attempt);
    free(client_id);
}

void pop_end_empty(struct pop_op *p, enum refusal_code why)
{
    struct pop_result r = pop_result_of(p);
    struct refusal no;
    refuse(&no, why, NULL);
    r.refusal = &no;
    pop_end(p, &r);
}
