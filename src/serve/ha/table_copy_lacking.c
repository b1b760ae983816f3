/*
 * What this broker has and its master's tables lack. That is no proof of a deletion: the master may have lost the table.
 *
 *  - If the master's table has another origin (broker/ha/table_origins.h), nothing is deleted, and the items are returned.
 *  - A topic that has messages here is deleted only if the master has none of them either. Masters that write deletions
 *    into the log have had them removed by then.
 */
#include "serve/ha/table_copy_int.h"

#include "base/log.h"
#include "broker/admin/table_changes.h"
#include "broker/ha/deletions.h"
#include "broker/ha/table_origins.h"
#include "broker/ha/undeletes.h"
#include "broker/topic/topic_manager.h"
#include "client/message/pull.h"
#include "os/clock.h"
#include "store/store.h"
#include <errno.h>

enum { RETURN_AGAIN_MS = 5000 };

/* ---- returning a table ---- */

static int return_pages(struct copying *y, enum copied_table table, struct err *err)
{
    static const struct net_address nobody;
    const struct caller own = {.peer = &nobody};
    struct table_changes page = {.more = true};
    struct buf items = {0};
    struct refusal no;
    int r = 0;
    while (r == 0 && page.more) {
        buf_clear(&items);
        if (!table_changes(y->c->broker, &own, table, str_from(page.next), &page, &items, &no))
            r = err_set(err, EIO, "%s", no.text);
        else if (!str_eqz(buf_str(&items), "[]"))
            r = rmq_return_table(y->client, y->master, copied_table_name(table), buf_str(&items), err);
    }
    buf_free(&items);
    return r;
}

static bool return_table(struct copying *y, enum copied_table table)
{
    struct err err;
    if (y->last || clock_mono_ms() < y->c->at[table].return_ms)
        return false;
    if (return_pages(y, table, &err) == 0)
        return true;
    y->c->at[table].return_ms = clock_mono_ms() + RETURN_AGAIN_MS;
    LOG_LIMITED(LOG_WARN, "ha",
                "the master may lack %s that this replica has, and does not take them: %s; trying again",
                copied_table_name(table), err.text);
    return false;
}

void copying_table_complete(struct copying *y, enum copied_table table, int64_t origin)
{
    if (!table_origin_differs(y->c->broker, table, origin) || return_table(y, table))
        table_origin_adopt(y->c->broker, table, origin);
}

/* ---- topics with messages ---- */

struct queue_survey {
    struct copying *y;
    bool kept;  /* the master has messages of the topic */
    int failed; /* result of the last request */
    struct err *err;
};

static void ask_queue(void *arg, struct cq *q)
{
    struct queue_survey *a = arg;
    const struct rmq_queue queue = {.topic = cq_topic(q), .address = a->y->master, .id = cq_id(q)};
    int64_t end = 0;
    if (cq_next(q) == 0 || a->kept || a->failed)
        return;
    /* Messages that wait for replicas count, too: this replica may have them already. */
    a->failed = rmq_written_offset(a->y->client, &queue, &end, a->err);
    a->kept = end > 0;
}

/* Returns 1 if the master has lost the topic's configuration. */
static int settle_topic(struct copying *y, const struct topic *t, struct err *err)
{
    struct table_copy *c = y->c;
    struct store *store = broker_store(c->broker);
    int64_t end = store_log_end(store); /* read before asking: the master's answer holds for all messages before it */
    struct queue_survey a = {.y = y, .err = err};
    store_each_queue_of(store, t->name, ask_queue, &a);
    if (a.failed)
        return -1;
    if (a.kept)
        return !atomic_load(&t->deleted);
    pthread_mutex_lock(&c->taking);
    if (!c->stopped)
        deletion_follow(c->broker, t, end);
    pthread_mutex_unlock(&c->taking);
    return 0;
}

int table_copy_deletions(struct table_copy *c, struct rmq_client *client, const char *master, struct err *err)
{
    struct copying y = {.c = c, .client = client, .master = master};
    struct topic_manager *topics = broker_topics(c->broker);
    bool lost = false;
    for (const struct topic *t; (t = topic_next_doubted(topics));) {
        int r = settle_topic(&y, t, err);
        if (r < 0) {
            topic_doubt(topics, t->name);
            return -1;
        }
        if (r)
            LOG_LIMITED(LOG_WARN, "ha",
                        "the master has messages of topic %.*s, but not its configuration: it stays here",
                        STR_ARG(t->name));
        lost |= r;
    }
    if (lost && atomic_load(&c->has_origins))
        return_table(&y, COPY_TOPICS);
    undeletes_caught_up(c->broker);
    return 0;
}
