/* Traces, which any client may write. The input is the body of the only trace message that a search finds. */
#include "client/message/query.h"
#include "unit/fuzz/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int __wrap_rmq_find_key(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_found **out, size_t *count,
                        struct err *err);

static struct rmq_found found;

int __wrap_rmq_find_key(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_found **out, size_t *count,
                        struct err *err)
{
    *out = &found;
    *count = 1;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rmq_client client = {0};
    struct rmq_trace_event *events;
    struct err err;
    size_t n;
    found.v.m = (struct msg){.body = str_make(data, size), .born_host.addr_len = 4};
    must(rmq_trace(&client, &(struct rmq_key_query){.key = STR_LIT("ID")}, &events, &n, &err) == 0);
    for (size_t i = 0; i < n; i++)
        must(events[i].what && (i == 0 || events[i - 1].time_ms <= events[i].time_ms));
    arena_free(&client.arena);
    return 0;
}
