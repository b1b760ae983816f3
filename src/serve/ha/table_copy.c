/*
 * A copy:
 *
 *  1. Ask the master for its topics, groups, users and policies, and take over the differences.
 *  2. Ask for consumer offsets and the progress of timers and delays (table_copy_progress.c). These refer to messages, so
 *     they are held until this slave's log is as long as the master's was when they were read (table_copy_held.c). The
 *     next copies do not wait for that.
 */
#include "serve/ha/table_copy_int.h"

#include "base/log.h"
#include "base/map.h"
#include "broker/access/configured.h"
#include "broker/ha/digest.h"
#include "broker/ha/table_origins.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "os/clock.h"
#include "os/thread.h"
#include "serve/ha/same_log.h"
#include "store/store.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

enum {
    STRAYED_MS = 10000, /* pause between two copies of a whole table that was changed on this slave */
    SHARE = 20,         /* such copies take at most 1/20 of the time */
};

/* Requests that get the master's tables, in this order. */
#define ASKED_PAGES(whole, page) REQ_##whole, REQ_##page
#define ASKED_WHOLE(whole)       REQ_##whole
#define ASKED_SEE(where)         0
#define ASKED_NOT(why)           0
static const struct {
    int32_t whole, page; /* 0: there is none */
} asked[COPIED_TABLES] = {
#define STATE(id, name, item, saved, replicated, ...) {ASKED_##replicated},
#include "model/state_kinds.def"
};

void table_copy_init(struct table_copy *c, struct broker *b)
{
    *c = (struct table_copy){.broker = b, .awaited = INT64_MAX};
    list_init(&c->held);
    for (enum copied_table table = 0; table < COPIED_TABLES; table++)
        if (asked[table].page)
            broker_copy_place(b, table, c->at[table].next);
    pthread_mutex_init(&c->taking, NULL);
}

void table_copy_end(struct table_copy *c)
{
    copying_drop_held(c);
    pthread_mutex_destroy(&c->taking);
}

void table_copy_stop(struct table_copy *c)
{
    struct err err;
    /* A new master must have the offsets that belong to its log, also if the former one is dead. */
    if (copying_apply_held(&(struct copying){.c = c, .last = true}, &err))
        LOG(LOG_WARN, "ha", "cannot apply the master's last offsets and progress: %s", err.text);
    pthread_mutex_lock(&c->taking);
    c->stopped = true;
    copying_drop_held(c);
    pthread_mutex_unlock(&c->taking);
}

void table_copy_begin(struct table_copy *c)
{
    atomic_fetch_add(&c->connection, 1);
    atomic_store(&c->serves, SERVES_UNKNOWN);
    atomic_store(&c->without_users, false);
    atomic_store(&c->master_log, MASTER_LOG_UNCHECKED);
}

bool table_copy_by_pages(const struct table_copy *c)
{
    enum master_serves serves = atomic_load(&c->serves);
    return serves == SERVES_UNKNOWN || serves == SERVES_PAGES;
}

/* Another state than `from` is no error: table_copy_begin may have run while a request was in flight. */
bool copying_learn(struct table_copy *c, enum master_serves from, enum master_serves to)
{
    static const bool allowed[][SERVES_WHOLE_VERSIONED + 1] = {
        [SERVES_UNKNOWN] = {[SERVES_PAGES] = true, [SERVES_WHOLE] = true},
        [SERVES_WHOLE] = {[SERVES_WHOLE_VERSIONED] = true},
        [SERVES_WHOLE_VERSIONED] = {[SERVES_WHOLE] = true},
    };
    assert(allowed[from][to]);
    return atomic_compare_exchange_strong(&c->serves, &from, to);
}

/* Returns whether a copy is complete without this table. A master that requires signatures sends users and policies
 * only to replicas that sign their requests. Replicas that do not sign yet do not need them. */
static bool can_do_without(const struct table_copy *c, enum copied_table table)
{
    return (table == COPY_USERS || table == COPY_POLICIES) && !access_asks(broker_access(c->broker), false);
}

bool copying_may_take(const struct copying *y, struct err *err)
{
    return !y->c->stopped || y->last || err_set(err, ECANCELED, "this broker does not follow it any more") == 0;
}

/* ---- whose tables are accepted ---- */

/* Has the logs compared again. A foreign log stays foreign until then. */
static void doubt_log(struct table_copy *c)
{
    atomic_compare_exchange_strong(&c->master_log, &(enum master_log){MASTER_LOG_CONTINUES}, MASTER_LOG_UNCHECKED);
}

int table_copy_check(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    int r = broker_epochs(c->broker) ? 0 : same_log_check(c->broker, client, master, err);
    if (r == 0 || err->code == EEXIST)
        atomic_store(&c->master_log, r ? MASTER_LOG_FOREIGN : MASTER_LOG_CONTINUES);
    else
        doubt_log(c);
    return r;
}

/* Checks the master before its tables are taken. own: end of this log before the master said where its own ends. */
static int check_master(struct copying *y, int64_t own, int64_t master_end, struct err *err)
{
    struct table_copy *c = y->c;
    atomic_store(&c->ahead, own > master_end ? own - master_end : 0);
    if (own <= master_end)
        return atomic_load(&c->master_log) == MASTER_LOG_CONTINUES ? 0 : table_copy_check(c, y->client, y->master, err);
    atomic_store(&c->master_log, MASTER_LOG_FOREIGN);
    return err_set(err, EEXIST, "this log is %" PRId64 " bytes longer", own - master_end);
}

/* Checks a master that has no pages. Nothing shows whether it has started again, so its log is compared each time. */
static int check_other_master(struct copying *y, struct err *err)
{
    int64_t own = store_log_end(broker_store(y->c->broker));
    struct rmq_ha_status st;
    doubt_log(y->c);
    if (rmq_ha_status(y->client, y->master, &st, err))
        return rmq_is_lost(err) ? -1 : check_master(y, own, own, err);
    return check_master(y, own, st.log_end, err);
}

/* ---- whole tables ---- */

int copying_take_table(struct copying *y, enum copied_table table, struct str text, struct err *err)
{
    y->c->at[table].next[0] = '\0';
    if (table == COPY_TOPICS)
        atomic_store(&y->c->topics, str_hash(text));
    int r = copying_may_take(y, err) ? broker_copy_table(y->c->broker, table, text, err) : -1;
    if (r == 0)
        table_has_come(y->c->broker, table);
    return r;
}

static int copy_table(struct copying *y, enum copied_table table, struct err *err)
{
    struct str text;
    y->refused = false;
    if (!y->accepted && check_other_master(y, err))
        return -1;
    y->accepted = true;
    int r = rmq_table(y->client, y->master, asked[table].whole, &text, err);
    y->refused = r && !rmq_is_lost(err);
    if (r)
        return r;
    pthread_mutex_lock(&y->c->taking);
    r = copying_take_table(y, table, text, err);
    pthread_mutex_unlock(&y->c->taking);
    return r;
}

/* ---- pages ---- */

int copying_take_page(struct copying *y, enum copied_table table, const struct rmq_changes *page, struct err *err)
{
    struct table_copy *c = y->c;
    bool differs = table_origin_differs(c->broker, table, page->origin);
    bool whole = c->at[table].whole || page->whole;
    const struct copied_page p = {page->items, page->whole, whole && !page->more && !differs, page->log_end};
    if (table == COPY_TOPICS && (whole || !str_eqz(page->items, "[]")))
        atomic_fetch_add(&c->topics, 1);
    int r = copying_may_take(y, err) ? broker_copy_page(c->broker, table, &p, err) : -1;
    if (r == 0) {
        if (page->whole)
            c->at[table].begun_ms = clock_mono_ms();
        if (whole && !page->more)
            c->at[table].took_ms = clock_mono_ms() - c->at[table].begun_ms;
        c->at[table].whole = whole && page->more;
        snprintf(c->at[table].next, CHANGE_PLACES_TEXT, "%.*s", STR_ARG(page->next));
    }
    if (r == 0 && !c->at[table].whole)
        broker_copy_reached(c->broker, table, page->next);
    if (r == 0 && !page->more)
        table_has_come(c->broker, table);
    return r;
}

/* Has the whole table copied if it was changed on this slave. Clients may cause that, so it happens rarely. */
static void return_strayed(struct copying *y, enum copied_table table)
{
    struct table_copy *c = y->c;
    pthread_mutex_lock(&c->taking);
    int64_t rest = STRAYED_MS + c->at[table].took_ms * SHARE;
    if (!c->at[table].whole && clock_mono_ms() - c->at[table].begun_ms > rest &&
        (digest_wants_table(c->broker, table) || broker_copy_strayed(c->broker, table)))
        c->at[table].next[0] = '\0';
    pthread_mutex_unlock(&c->taking);
}

int copying_ask_page(struct copying *y, enum copied_table table, const char *since, struct rmq_changes *page,
                     struct err *err)
{
    rmq_forget(y->client);
    int r =
        rmq_table_changes(y->client, y->master, asked[table].page, since[0] ? str_from(since) : STR_NULL, page, err);
    y->refused = r && !rmq_is_lost(err);
    if (r)
        return -1;
    copying_learn(y->c, SERVES_UNKNOWN, SERVES_PAGES);
    atomic_store(&y->c->has_origins, page->origin != 0);
    if (page->whole && since[0] && !y->accepted) /* the master may have started again */
        doubt_log(y->c);
    return 0;
}

static int copy_page(struct copying *y, enum copied_table table, struct rmq_changes *page, struct err *err)
{
    struct table_copy *c = y->c;
    char since[CHANGE_PLACES_TEXT];
    int64_t own = store_log_end(broker_store(c->broker));
    pthread_mutex_lock(&c->taking);
    memcpy(since, c->at[table].next, sizeof since);
    pthread_mutex_unlock(&c->taking);
    y->accepted = copying_ask_page(y, table, since, page, err) == 0 && check_master(y, own, page->log_end, err) == 0;
    if (!y->accepted)
        return -1;
    pthread_mutex_lock(&c->taking);
    int r = copying_take_page(y, table, page, err);
    pthread_mutex_unlock(&c->taking);
    return r;
}

static int copy_pages(struct copying *y, enum copied_table table, struct err *err)
{
    struct rmq_changes page = {.more = true};
    if (!y->last)
        return_strayed(y, table);
    while (page.more)
        if (copy_page(y, table, &page, err))
            return -1;
    copying_table_complete(y, table, page.origin);
    return 0;
}

/* Copies a table in pages. A master that refuses that may be Java's, or of an older release. */
static int copy_one(struct copying *y, enum copied_table table, struct err *err)
{
    struct table_copy *c = y->c;
    if (!table_copy_by_pages(c))
        return copy_table(y, table, err);
    if (asked[table].page == 0)
        return 0; /* the pages of another table have it */
    int r = copy_pages(y, table, err);
    if (r == 0 || !y->refused || !copying_learn(c, SERVES_UNKNOWN, SERVES_WHOLE))
        return r;
    return copy_table(y, table, err);
}

/* ---- topics, groups, users ---- */

/* Copies one table that has no positions in queues. */
static int copy_setting(struct copying *y, enum copied_table table, struct err *err)
{
    struct table_copy *c = y->c;
    bool needed = !can_do_without(c, table);
    if (!needed && atomic_load(&c->without_users))
        return 0;
    int r = copy_one(y, table, err);
    if (r == 0 || needed || !y->refused)
        return r;
    atomic_store(&c->without_users, true);
    table_origin_forget(c->broker, COPY_USERS);
    return 0;
}

/* Asks the master to give users the secrets that have changed in this server's configuration. */
static void give_secrets(const struct copying *y)
{
    struct user_info u;
    struct err err;
    for (size_t i = 0; access_unsettled(broker_access(y->c->broker), &i, &y->client->arena, &u);)
        if (rmq_change_secret(y->client, y->master, u.username, u.password, SECRET_OVERLAP_MS, &err) &&
            !rmq_is_lost(&err))
            LOG_LIMITED(LOG_WARN, "ha",
                        "the master does not take the secret of user %.*s that has changed in the configuration: %s",
                        STR_ARG(u.username), err.text);
}

/* A table that cannot be taken over does not keep the others from being copied. */
static int copy_settings(struct copying *y, struct err *err)
{
    int r = 0;
    for (enum copied_table table = 0; table < COPIED_TABLES && !(r && rmq_is_lost(err)); table++) {
        struct err why;
        if (asked[table].whole && table != COPY_CONSUMER_OFFSETS && copy_setting(y, table, &why)) {
            *err = why;
            r = -1;
        }
        if (r && atomic_load(&y->c->master_log) == MASTER_LOG_FOREIGN)
            break;
    }
    return r ? r : copying_discards(y, err);
}

int table_copy_settings(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct copying y = {.c = c, .client = client, .master = master};
    give_secrets(&y);
    return copy_settings(&y, err);
}

int table_copy_last(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct copying y = {.c = c, .client = client, .master = master, .last = true};
    return copy_settings(&y, err) ? -1 : copying_last_progress(&y, err);
}
