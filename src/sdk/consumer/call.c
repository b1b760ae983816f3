#include "sdk/consumer/consumer.h"

#include <stdlib.h>

struct consumer_call {
    struct list node; /* entry in the list of open requests of a queue or subscription */
    call_fn *fn;      /* NULL if the call was cancelled */
    void *arg;
    call_fn *late;
    void *late_arg;
    int64_t mark; /* of calls_mark; 0: none */
    int *open;    /* counts this call until it ends; may be NULL */
};

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct consumer_call *c = arg;
    list_del(&c->node);
    if (c->open)
        --*c->open;
    if (c->fn)
        c->fn(c->arg, answer, why);
    else if (c->late_arg)
        c->late(c->late_arg, answer, why);
    free(c->late_arg);
    free(c);
}

static void start_call(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms,
                       struct consumer_call call)
{
    struct consumer_call *c = s && (call.late == NULL || call.late_arg) ? malloc(sizeof *c) : NULL;
    if (c == NULL) {
        free(call.late_arg);
        call.fn(call.arg, NULL, s ? "out of memory" : "the name servers know no address of it now");
        return;
    }
    *c = call;
    list_init(&c->node);
    if (owner)
        list_add_tail(owner, &c->node);
    if (c->open)
        ++*c->open;
    server_ask(s, q, timeout_ms, answered, c);
}

void call_server(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                 void *arg)
{
    start_call(owner, s, q, timeout_ms, (struct consumer_call){.fn = fn, .arg = arg});
}

void call_server_or(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                    void *arg, call_fn *late, void *late_arg)
{
    start_call(owner, s, q, timeout_ms,
               (struct consumer_call){.fn = fn, .arg = arg, .late = late, .late_arg = late_arg});
}

void call_server_counted(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms,
                         call_fn *fn, void *arg, int *open)
{
    start_call(owner, s, q, timeout_ms, (struct consumer_call){.fn = fn, .arg = arg, .open = open});
}

void calls_mark(struct list *owner, int64_t mark)
{
    LIST_EACH(c, owner, struct consumer_call, node) {
        if (c->mark == 0)
            c->mark = mark;
    }
}

bool calls_have_mark(const struct list *owner, int64_t most)
{
    if (list_empty(owner))
        return false;
    int64_t oldest = LIST_ENTRY(owner->next, struct consumer_call, node)->mark;
    return oldest != 0 && oldest <= most;
}

void calls_forget(struct list *owner)
{
    for (struct list *n; (n = list_pop(owner));)
        LIST_ENTRY(n, struct consumer_call, node)->fn = NULL;
}
