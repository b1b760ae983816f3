/*
 * A broker without ports and clients, on one event loop that the test turns by itself. Its services are called as a
 * face calls them: on the loop. Include it last: bare is a short name.
 */
#ifndef CROCKET_TESTS_BARE_BROKER_H
#define CROCKET_TESTS_BARE_BROKER_H

#include "unit/broker/broker_settings.h"

#include "base/log.h"
#include "broker/access/caller.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/put.h"
#include "broker/topic/topic_manager.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"

enum { BARE_PORT = 10911 }; /* stamped into messages; nobody listens there */

static struct {
    struct tmpdir dir;
    struct broker_conf conf;
    struct store_conf store_conf;
    struct net_pool pool;
    struct broker *b;
} bare;

/* Code of this process. */
static const struct net_address bare_peer;
static const struct caller bare_caller = {.peer = &bare_peer};

/* On what bare.conf and bare.store_conf say. */
static inline void bare_open(void)
{
    struct err err = {0};
    struct broker_options o = {.conf = &bare.conf, .store_conf = &bare.store_conf};
    log_set_level(LOG_ERROR);
    assert_int_equal(net_pool_init(&bare.pool, 1, &err), 0);
    if (broker_create(&bare.b, &o, &bare.pool, &err) < 0 || broker_set_address(bare.b, BARE_PORT, &err) < 0 ||
        broker_start(bare.b, &err) < 0)
        fail_msg("%s", err.text);
}

static inline void bare_close(void)
{
    broker_drain(bare.b);
    net_pool_stop(&bare.pool);
    broker_free(bare.b);
    net_pool_free(&bare.pool);
}

static inline void bare_start(const char *const *settings)
{
    bool chooses_flush = false;
    for (const char *const *key = settings; key && *key; key += 2)
        chooses_flush |= strcmp(*key, "flushDiskType") == 0;
    broker_settings_make(&bare.dir, &bare.conf, &bare.store_conf, settings);
    /* Tests turn the loop by hand, and look at the results of a round at once. The flusher's thread would race with that. */
    if (!chooses_flush)
        bare.store_conf.flushDiskType = FLUSH_ASYNC;
    bare_open();
}

static inline void bare_stop(void)
{
    bare_close();
    broker_settings_remove(&bare.dir, &bare.conf, &bare.store_conf);
}

static inline int bare_setup(void **state)
{
    bare_start(NULL);
    return 0;
}

static inline int bare_teardown(void **state)
{
    bare_stop();
    return 0;
}

/* ---- the loop ---- */

static inline void bare_turn(void)
{
    net_loop_round(bare.pool.loops[0], false);
}

/* Turns the loop until the condition holds, or patience ends; the caller asserts it. */
#define TURN_UNTIL(condition)                                                                                          \
    do {                                                                                                               \
        for (int64_t until_ = clock_mono_ms() + PATIENCE_MS; !(condition) && clock_mono_ms() < until_; usleep(500))    \
            bare_turn();                                                                                               \
    } while (0)

struct bare_call {
    struct net_task task;
    void (*fn)(struct broker_loop *bl, void *arg);
    void *arg;
};

static inline void bare_call_now(struct net_loop *loop, struct net_task *task)
{
    struct bare_call *c = LIST_ENTRY(task, struct bare_call, task);
    c->fn(broker_loop_of(bare.b, loop), c->arg);
}

/* Calls fn in a round of the loop, which ends before this returns. */
static inline void on_loop(void (*fn)(struct broker_loop *bl, void *arg), void *arg)
{
    struct bare_call c = {{.fn = bare_call_now}, fn, arg};
    net_loop_post(bare.pool.loops[0], &c.task);
    bare_turn();
}

/* ---- common steps ---- */

static inline struct topic *bare_topic(const char *name)
{
    struct err err;
    struct topic *t = topic_ensure(bare.b->topics, str_from(name), 1, PERM_READ | PERM_WRITE, 0, &err);
    if (t == NULL)
        fail_msg("%s", err.text);
    return t;
}

/* Into queue 0. */
static inline void bare_put(struct topic *t, const char *body, const char *properties)
{
    struct put_result r;
    struct msg m = {
        .body = str_from(body),
        .properties = str_from(properties),
        .born_host.addr_len = 4,
        .store_host.addr_len = 4,
    };
    assert_int_equal(broker_put(bare.b, t, &m, &r), PUT_OK);
}

#endif
