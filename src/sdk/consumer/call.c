#include "sdk/consumer/consumer.h"

#include <stdlib.h>

struct consumer_call {
    struct list node; /* entry in the list of open requests of a queue or subscription */
    call_fn *fn;      /* NULL if the call was cancelled */
    void *arg;
    call_fn *late;
    void *late_arg;
    int64_t mark; /* of calls_mark; 0: none */
};

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct consumer_call *c = arg;
    list_del(&c->node);
    if (c->fn)
        c->fn(c->arg, answer, why);
    else if (c->late_arg)
        c->late(c->late_arg, answer, why);
    free(c->late_arg);
    free(c);
}

void call_server(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                 void *arg)
{
    call_server_or(owner, s, q, timeout_ms, fn, arg, NULL, NULL);
}

void call_server_or(struct list *owner, struct server *s, const struct question *q, int64_t timeout_ms, call_fn *fn,
                    void *arg, call_fn *late, void *late_arg)
{
    struct consumer_call *c = s ? malloc(sizeof *c) : NULL;
    if (c == NULL) {
        free(late_arg);
        fn(arg, NULL, s ? "out of memory" : "the name servers know no address of it now");
        return;
    }
    *c = (struct consumer_call){.fn = fn, .arg = arg, .late = late, .late_arg = late_arg};
    list_init(&c->node);
    if (owner)
        list_add_tail(owner, &c->node);
    server_ask(s, q, timeout_ms, answered, c);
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
