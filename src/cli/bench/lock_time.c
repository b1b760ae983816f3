/* Asks the brokers of a run how long they have held their append locks. */
#include "cli/bench/bench.h"
#include "client/admin/broker.h"

enum { TIMEOUT_MS = 1000 }; /* short, as the run waits for the responses */

static int64_t lock_ns_of(struct rmq_client *c, const char *address)
{
    struct kv_table info;
    struct err err;
    int64_t ns;
    if (rmq_runtime_info(c, address, &info, &err) ||
        !str_to_i64(kv_table_get(&info, STR_LIT("appendLockNanosTotal")), &ns))
        return -1;
    return ns;
}

int64_t bench_lock_ns(const struct bench_options *o, const struct bench_route *route)
{
    struct rmq_client c;
    struct err err;
    int64_t sum = 0;
    if (rmq_init(&c, o->namesrv, TIMEOUT_MS, &err))
        return -1;
    size_t brokers = o->broker ? 1 : route->count; /* with --broker all have the same address */
    for (size_t i = 0; sum >= 0 && i < brokers; i++) {
        int64_t ns = lock_ns_of(&c, route->brokers[i].address);
        sum = ns < 0 ? -1 : sum + ns;
    }
    rmq_free(&c);
    return sum;
}
