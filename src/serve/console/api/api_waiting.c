/* Delayed messages and open transactions of the brokers. */
#include "client/admin/scale/waiting.h"
#include "serve/console/api/api.h"

static void write_waiting(struct jw *w, const struct rmq_waiting *at)
{
    int64_t timed = 0;
    jw_ki64(w, "delayed", at->delayed);
    jw_karray(w, "topics");
    for (size_t i = 0; i < at->timed_count; i++) {
        timed += at->timed[i].count;
        jw_object(w, JW("name", at->timed[i].topic), JW("timed", at->timed[i].count));
    }
    jw_end_array(w);
    jw_members(w, JW("timed", timed), JW("transactions", at->transactions), JW("popped", at->popped));
}

int api_waiting(struct api *a)
{
    struct rmq_brokers masters;
    if (rmq_masters(a->client, NULL, &masters, &a->err))
        return -1;
    jw_karray(&a->out, "brokers");
    for (size_t i = 0; i < masters.count; i++) {
        const struct rmq_broker *b = &masters.items[i];
        struct rmq_waiting at;
        struct err err;
        jw_begin_object(&a->out);
        jw_kstr(&a->out, "name", b->name);
        if (rmq_waiting(a->client, b->address, &at, &err))
            jw_kstr(&a->out, "error", api_error(a, &err));
        else
            write_waiting(&a->out, &at);
        jw_end_object(&a->out);
    }
    jw_end_array(&a->out);
    return 0;
}
