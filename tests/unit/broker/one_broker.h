/*
 * A test program with one broker and one client of it, started anew for each test, and what the tests ask of its
 * store. A message is valid until the next one is asked for. Include it last: f and c are short names.
 */
#ifndef CROCKET_TESTS_ONE_BROKER_H
#define CROCKET_TESTS_ONE_BROKER_H

#include "unit/broker/broker_fixture.h"

#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"
#include "unit/store_reads.h"

static struct fixture f;
static struct client *c;
static struct buf last_record; /* of the message asked for last */

/* settings as of fixture_start */
static inline void start_broker(const char *const *settings)
{
    fixture_start(&f, settings);
    c = client_new(&f);
}

static inline int setup_default(void **state)
{
    start_broker(NULL);
    return 0;
}

static inline int teardown(void **state)
{
    client_free(c);
    fixture_stop(&f);
    buf_free(&last_record);
    return 0;
}

static inline void end_broker(void)
{
    client_free(c);
    fixture_end(&f);
}

/* On what the last one left in the directory. */
static inline void run_broker(void)
{
    fixture_run(&f);
    c = client_new(&f);
}

static inline void restart(void)
{
    end_broker();
    run_broker();
}

/* ---- its store ---- */

static inline struct cq *queue(const char *topic, int32_t id)
{
    struct topic *t = topic_find(f.b->topics, str_from(topic));
    return t ? topic_queue(f.b->topics, t, id) : NULL;
}

/* Messages that a queue has had. */
static inline int64_t count(const char *topic, int32_t id)
{
    store_wait_flushed(f.b->store, store_log_end(f.b->store)); /* a message is visible once it is on the disk */
    struct cq *q = queue(topic, id);
    return q ? cq_max(q) : 0;
}

static inline void wait_for(const char *topic, int32_t id, int64_t n)
{
    AWAIT(count(topic, id) >= n);
    if (count(topic, id) < n)
        fail_msg("queue %d of %s has %lld messages, not %lld", id, topic, (long long)count(topic, id), (long long)n);
}

static inline struct store_entry entry(const char *topic, int32_t id, int64_t offset)
{
    struct store_entry e;
    assert_int_equal(read_entries(f.b->store, queue(topic, id), offset, &e, 1), 1);
    return e;
}

static inline struct msg message(const char *topic, int32_t id, int64_t offset)
{
    struct msg_view v;
    buf_clear(&last_record);
    assert_int_equal(store_read(f.b->store, entry(topic, id, offset).physical_offset, &last_record, &v), READ_FOUND);
    return v.m;
}

/* value NULL: the message does not have it. */
static inline void expect_property(const struct msg *m, const char *name, const char *value)
{
    struct str got = msg_property(m->properties, str_from(name));
    if (value ? !str_eqz(got, value) : !str_is_null(got))
        fail_msg("property %s is \"%.*s\"", name, STR_ARG(got));
}

#endif
