/* A store with tiered storage in a folder beside it. The tier's steps are called by the tests. */
#ifndef CROCKET_TESTS_TIER_FIXTURE_H
#define CROCKET_TESTS_TIER_FIXTURE_H

#include "tier/tier_int.h"
#include "unit/store/store_fixture.h"

struct tiered {
    struct fixture f;
    struct tmpdir place;
    struct tier_conf conf;
    struct tier *t;
    _Atomic int32_t every_ms;
    bool slave;
    struct log_ids ids;
    int64_t keep_ms, orders_keep_ms; /* -1: for ever */
    const int64_t *owed_from;        /* of a group in Orders; NULL: there is none */
    enum read_offsets offsets;
};

static inline bool tiered_is_master(void *arg)
{
    return !((struct tiered *)arg)->slave;
}

static inline int64_t tiered_keep_ms(void *arg, struct str topic)
{
    const struct tiered *x = arg;
    if (str_eqz(topic, "Kept"))
        return -1;
    return str_eqz(topic, "Orders") ? x->orders_keep_ms : x->keep_ms;
}

static inline bool tiered_is_compacted(void *arg, struct str topic)
{
    return str_eqz(topic, "K");
}

static inline struct log_ids tiered_ids(void *arg)
{
    return ((struct tiered *)arg)->ids;
}

static inline enum read_offsets tiered_each_claim(void *arg, tier_claim_fn *fn, void *fn_arg)
{
    const struct tiered *x = arg;
    if (x->owed_from)
        fn(fn_arg, store_queue(x->f.s, STR_LIT("Orders"), 0, true), *x->owed_from, true);
    return x->offsets;
}

static inline bool tiered_is_known(void *arg, struct str topic)
{
    return true;
}

/* As if each topic had a retention of its own, except Orders while it has a group. */
static inline bool tiered_expires_unread(void *arg, struct str topic)
{
    return !((struct tiered *)arg)->owed_from || !str_eqz(topic, "Orders");
}

static inline void tiered_open(struct tiered *x)
{
    const struct tier_host host = {x,          tiered_is_master,  tiered_keep_ms,  tiered_is_compacted,
                                   tiered_ids, tiered_each_claim, tiered_is_known, tiered_expires_unread};
    struct err err = {0};
    x->conf = (struct tier_conf){.cluster = "C",
                                 .broker = "b",
                                 .folder = x->place.path,
                                 .region = "r",
                                 .store = &x->f.conf,
                                 .save_every_ms = &x->every_ms,
                                 .memory = 1 << 20};
    x->t = tier_new(&x->conf, &host, fs_real(), &err);
    if (x->t == NULL || tier_restore(x->t, false, &err))
        fail_msg("%s", err.text);
    fixture_open(&x->f, false);
    tier_attach(x->t, x->f.s);
}

static inline void tiered_close(struct tiered *x)
{
    tier_stop(x->t);
    tier_close(x->t);
    fixture_close(&x->f);
    tier_free(x->t);
    x->t = NULL;
}

static inline void tiered_make(struct tiered *x)
{
    memset(x, 0, sizeof *x);
    x->keep_ms = x->orders_keep_ms = -1;
    fixture_make(&x->f);
    tmpdir_make(&x->place);
    tiered_open(x);
}

/* Another broker with the same name and the same place, on a disk of its own. */
static inline void tiered_make_other(struct tiered *x, const struct tiered *of, bool slave)
{
    memset(x, 0, sizeof *x);
    x->keep_ms = x->orders_keep_ms = -1;
    x->slave = slave;
    x->place = of->place;
    fixture_make(&x->f);
    tiered_open(x);
}

static inline void tiered_free_other(struct tiered *x)
{
    tiered_close(x);
    fixture_free(&x->f);
}

static inline void tiered_free(struct tiered *x)
{
    if (x->t)
        tiered_close(x);
    fixture_free(&x->f);
    tmpdir_remove(&x->place);
}

/* Messages from..to of each of three queues. */
static inline void tiered_put(struct tiered *x, int64_t from, int64_t to)
{
    for (int64_t i = from; i < to; i++) {
        assert_int_equal(fixture_put(&x->f, "T", 0, i, NULL), PUT_OK);
        assert_int_equal(fixture_put(&x->f, "T", 1, i, NULL), PUT_OK);
        assert_int_equal(fixture_put(&x->f, "Orders", 0, i, NULL), PUT_OK);
    }
    flusher_step(x->f.s);
    checkpointer_step(x->f.s, true);
}

static inline void tiered_expect(struct tiered *x, int64_t from, int64_t to)
{
    fixture_expect(&x->f, "T", 0, from, to);
    fixture_expect(&x->f, "T", 1, from, to);
    fixture_expect(&x->f, "Orders", 0, from, to);
}

/* Saves all that can be saved, and looks whether it is there. */
static inline void tiered_save(struct tiered *x)
{
    struct err err = {0};
    int r = tier_look(x->t, &err);
    x->t->saved_ms = x->t->tables_ms = 0;
    while (r == 0 && (r = tier_save(x->t, &err)) > 0)
        r = 0;
    if (r == 0)
        r = tier_look(x->t, &err);
    if (r)
        fail_msg("%s", err.text);
}

/* What the cleaner does with expired files; returns how many went. */
static inline int tiered_clean(struct tiered *x)
{
    struct store *s = x->f.s;
    int n = 0;
    while (clog_segments(s->log) > 1 &&
           s->older->safe_end(s->older->arg) >= clog_min(s->log) + clog_segment_size(s->log)) {
        assert_int_equal(clog_remove_first(s->log), 1);
        n++;
    }
    queues_truncate_front(s, clog_min(s->log));
    if (s->index)
        index_clean(s->index, clog_min(s->log));
    return n;
}

#endif
