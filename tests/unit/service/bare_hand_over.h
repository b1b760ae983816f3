/* A planned change of master, with one store for both: the next master is the broker opened again without its leases. */
#ifndef CROCKET_TESTS_BARE_HAND_OVER_H
#define CROCKET_TESTS_BARE_HAND_OVER_H

#include "broker/life/leases.h"
#include "unit/service/bare_broker.h"

#include <stdio.h>

static inline void bare_step_down(void)
{
    struct err err;
    if (!broker_demote(bare.b, 0, PATIENCE_MS, &err))
        fail_msg("%s", err.text);
}

static inline void bare_lead(void)
{
    static int32_t epoch = 1;
    struct err err;
    if (broker_promote(bare.b, ++epoch, &err))
        fail_msg("%s", err.text);
}

/* Returns the number of pages. */
static inline size_t bare_hand_over(void)
{
    enum { MOST = 8 };
    struct buf pages[MOST] = {0};
    struct refusal no;
    struct err err;
    char path[4096];
    size_t n = 0;
    bare_step_down();
    for (int64_t next = 0; n == 0 || next; n++) {
        assert_true(n < MOST);
        assert_true(leases_read(bare.b, &bare_caller, next, &pages[n], &next, &no));
    }
    snprintf(path, sizeof path, "%s/consumerOrderInfo.json", bare.b->config_dir);
    bare_close();
    unlink(path);
    bare_open();
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(leases_take(bare.b, buf_str(&pages[i]), i == 0, &err), 0);
        buf_free(&pages[i]);
    }
    leases_complete(bare.b);
    bare_lead();
    return n;
}

#endif
