/* Asks the master for its consumer offsets, the progress of its delay levels and timers, and its leases. */
#include "serve/ha/table_copy_int.h"

#include "broker/ha/claim_sources.h"
#include "broker/life/leases.h"
#include "os/clock.h"
#include "store/store.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

static int ask_deliveries(struct copying *y, struct arena *kept, struct progress_page *p, struct err *err)
{
    struct str text;
    if (rmq_table(y->client, y->master, REQ_GET_ALL_DELAY_OFFSET, &text, err))
        return -1;
    p->delays = arena_str(kept, text);
    if (rmq_table(y->client, y->master, REQ_GET_TIMER_CHECK_POINT, &text, err) == 0)
        p->timer = arena_str(kept, text);
    return 0; /* a master without timer messages has no checkpoint */
}

static int ask_offsets(struct copying *y, const char *since, struct progress_page *p, struct err *err)
{
    struct rmq_ha_status st;
    if (!p->is_table)
        return copying_ask_page(y, COPY_CONSUMER_OFFSETS, since, &p->offsets, err);
    if (rmq_table(y->client, y->master, REQ_GET_ALL_CONSUMER_OFFSET, &p->offsets.items, err) ||
        rmq_ha_status(y->client, y->master, &st, err))
        return -1;
    if (st.tables > 0)
        copying_learn(y->c, SERVES_WHOLE, SERVES_WHOLE_VERSIONED);
    else
        copying_learn(y->c, SERVES_WHOLE_VERSIONED, SERVES_WHOLE);
    p->offsets.log_end = st.log_end;
    return 0;
}

/* Reads one page and holds it. Returns 1 if this log is longer than the master's: then that has lost messages, and its
 * offsets refer to other messages than here. */
static int read_page(struct copying *y, const char *since, struct progress_page *p, struct err *err)
{
    int64_t own = store_log_end(broker_store(y->c->broker));
    if (ask_offsets(y, since, p, err))
        return -1;
    atomic_store(&y->c->ahead, own > p->offsets.log_end ? own - p->offsets.log_end : 0);
    return own > p->offsets.log_end ? 1 : copying_hold(y, p, err);
}

/* Reads the progress of deliveries first: the end of the log that comes with the offsets then covers it, too. */
static int read_first_page(struct copying *y, const char *since, struct progress_page *p, struct err *err)
{
    struct arena kept = {0};
    p->is_table = !table_copy_by_pages(y->c);
    int r = ask_deliveries(y, &kept, p, err) ? -1 : read_page(y, since, p, err);
    p->delays = p->timer = STR_NULL;
    arena_free(&kept);
    return r;
}

int table_copy_progress(struct table_copy *c, struct rmq_client *client, const char *master, struct copy_id id,
                        int64_t until_ms, bool *whole, struct err *err)
{
    struct copying y = {.c = c, .client = client, .master = master};
    struct progress_page p = {.id = id};
    char since[CHANGE_PLACES_TEXT];
    p.id.serial = ++c->copies;
    p.id.topics = atomic_load(&c->topics);
    *whole = c->has_more = false;
    /* A master that starts first asks the slave that has acted for it. */
    if (broker_is_ahead(c->broker) || !copying_has_room(c, since)) {
        c->keeps_up = false;
        return 0;
    }
    int r = read_first_page(&y, since, &p, err);
    while (r == 0 && p.offsets.more && copying_has_room(c, since) && clock_mono_ms() < until_ms &&
           !atomic_load(&c->hurried))
        r = read_page(&y, since, &p, err);
    *whole = r == 0 && !p.offsets.more;
    c->has_more = r == 0 && p.offsets.more;
    c->keeps_up &= r <= 0;
    return r < 0 ? -1 : 0;
}

int table_copy_preview(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct str text;
    int64_t asked_ms = clock_mono_ms();
    pthread_mutex_lock(&c->taking);
    bool is_behind = !list_empty(&c->held);
    pthread_mutex_unlock(&c->taking);
    if (!is_behind || atomic_load(&c->ahead) || !claims_want_preview(c->broker))
        return 0;
    rmq_forget(client);
    if (rmq_table(client, master, REQ_GET_ALL_CONSUMER_OFFSET, &text, err))
        return -1;
    return claims_take_preview(c->broker, text, asked_ms, err);
}

/* This log does not grow any more, so a page that it has not reached is of no use. */
static int apply_last_page(struct copying *y, int read, struct err *err)
{
    if (read < 0 || copying_apply_held(y, err))
        return -1;
    pthread_mutex_lock(&y->c->taking);
    bool is_beyond = copying_drop_held(y->c);
    pthread_mutex_unlock(&y->c->taking);
    if (read || is_beyond)
        return err_set(err, ESTALE, "the log of the former master does not end where this broker's does");
    return 0;
}

int copying_last_progress(struct copying *y, struct err *err)
{
    struct progress_page p = {.id.connection = atomic_load(&y->c->connection)};
    char since[CHANGE_PLACES_TEXT];
    (void)copying_has_room(y->c, since);
    int r = apply_last_page(y, read_first_page(y, since, &p, err), err);
    while (r == 0 && p.offsets.more && copying_has_room(y->c, since))
        r = apply_last_page(y, read_page(y, since, &p, err), err);
    return r;
}

int table_copy_leases(struct table_copy *c, struct rmq_client *client, const char *master, int64_t timeout_ms,
                      struct err *err)
{
    int64_t until = clock_mono_ms() + timeout_ms;
    char since[CHANGE_PLACES_TEXT] = "";
    for (struct rmq_changes page = {.more = true}; page.more;) {
        if (clock_mono_ms() > until)
            return err_set(err, ETIMEDOUT, "there are too many to copy in %" PRId64 " ms", timeout_ms);
        rmq_forget(client);
        if (rmq_table_changes(client, master, REQ_GET_LEASES, since[0] ? str_from(since) : STR_NULL, &page, err) ||
            leases_take(c->broker, page.items, since[0] == '\0', err))
            return -1;
        snprintf(since, sizeof since, "%.*s", STR_ARG(page.next));
    }
    leases_complete(c->broker);
    return 0;
}
