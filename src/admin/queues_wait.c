#include "admin/queues_wait.h"

#include "client/admin/new_queues.h"
#include "client/scratch.h"
#include "os/clock.h"
#include "os/thread.h"

int queues_wait_option(struct admin *a, int32_t *seconds, struct err *err)
{
    *seconds = QUEUES_WAIT_BY_RULE;
    return admin_i32(a, "wait", 0, 3600, seconds, err);
}

static void wait_for_routes(struct admin *a, int32_t seconds)
{
    output_progress(&a->out, "new queues can be read; waiting %d s until clients know them", seconds);
    thread_sleep_ms(seconds * INT64_C(1000));
}

/* Brokers are asked only after the first part of the wait: by then also a broker that had just started has heard from all
 * its consumers. */
void queues_wait(struct admin *a, int32_t seconds, const struct str *topics, size_t count)
{
    if (seconds == 0 || count == 0)
        return;
    if (seconds != QUEUES_WAIT_BY_RULE) {
        wait_for_routes(a, seconds);
        return;
    }
    const int64_t began_ms = clock_mono_ms(), longest_ms = NEW_QUEUES_BROADCAST_S * INT64_C(1000);
    wait_for_routes(a, NEW_QUEUES_S);
    for (size_t i = 0; i < count && clock_mono_ms() - began_ms < longest_ms; i++) {
        struct arena kept = rmq_scratch_begin(&a->client);
        struct rmq_queues_wait wait = rmq_new_queues_wait(&a->client, topics[i]);
        wait.broadcaster = arena_str(&kept, wait.broadcaster);
        rmq_scratch_end(&a->client, &kept);
        const int64_t rest_ms = began_ms + wait.seconds * INT64_C(1000) - clock_mono_ms();
        if (rest_ms <= 0)
            continue;
        const int rest_s = (int)((rest_ms + 999) / 1000);
        if (wait.broadcaster.len)
            output_progress(&a->out, "group %.*s broadcasts; waiting %d s more until its consumers read them",
                            STR_ARG(wait.broadcaster), rest_s);
        else
            output_progress(&a->out, "it is not known whether a group of topic %.*s broadcasts; waiting %d s more",
                            STR_ARG(topics[i]), rest_s);
        thread_sleep_ms(rest_ms);
    }
}
