/*
 * Delays answers to administrative changes until the replicas have them:
 *
 *  1. The handler has changed a table, and its answer is ready. The tables get a new version number, which is announced
 *     to the replicas.
 *  2. The replicas copy what has changed, and report the version that they have (ha_tables.c).
 *  3. When all replicas in sync have the version of an answer, a marker is appended to the log (broker/ha/marker.h).
 *  4. When they have that too, the answer is sent. That takes some milliseconds.
 *
 * If a replica does not copy the tables in time, the client gets an error that says so: the change is made, but would
 * be lost if this broker failed. A marker that is late or cannot be written is no error: the change survives a failover
 * without it.
 */
#include "serve/ha/ha_answers.h"

#include "broker/ha/marker.h"
#include "broker/ha/replicas.h"
#include "os/clock.h"
#include "os/repeater.h"
#include "store/replica.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/server.h"
#include <errno.h>
#include <stdlib.h>

enum {
    /* Longest time that an answer is delayed. Tools wait 5 s for it, and a dead replica of "crocket server --peers"
     * leaves the in-sync set after 3 s. */
    PATIENCE_MS = 4000,
    LOOK_MS = 1,
};

struct ha_answer {
    struct list node;
    struct rem_held *held;
    struct ha_change change;
    int64_t until_ms;
};

struct ha_answers {
    struct broker *broker;
    struct repeater thread;
    atomic_bool copies;   /* this broker is a slave with a fixed role, and knows its master */
    pthread_mutex_t lock; /* guards the members below */
    struct list all;      /* delayed answers, sorted by table version */
};

static const char too_late[] =
    "the change is made here, but not all replicas in sync have copied it: it would be lost if this broker failed now. "
    "Repeat it when \"crocket admin haStatus\" shows no replica behind";

static const char not_master[] =
    "this broker is a slave: it copies topics, groups and positions from its master, so the change is lost. Send it to the "
    "master, which clusterList shows";

static const char master_changed[] = "the master changed meanwhile, and the next one may lack this change: repeat it";

/* ---- changes of tables ---- */

static bool is_slave(const struct broker *b)
{
    return broker_is_slave(b);
}

struct ha_change ha_change_made(struct broker *b)
{
    int32_t epoch = broker_epoch(b);
    return (struct ha_change){replicas_tables_changed(broker_replicas(b)), epoch};
}

/* Checks the role last: when a master steps down, its replicas disconnect, and replicas_have_tables no longer waits for
 * them. */
enum ha_fate ha_change_fate(struct broker *b, struct ha_change *c)
{
    bool copied = c->marker_end ? store_confirmed(broker_store(b)) >= c->marker_end
                                : c->version == 0 || replicas_have_tables(broker_replicas(b), c->version);
    if (is_slave(b) || broker_epoch(b) != c->epoch)
        return HA_UNSURE;
    if (!copied)
        return HA_WAITS;
    if (c->marker_end)
        return HA_KEPT;
    c->marker_end = marker_append(b);
    return c->marker_end ? HA_WAITS : HA_KEPT;
}

/* ---- delaying answers ---- */

/* Returns whether a change made on this slave will be lost, since a slave's tables are replaced by the master's. Tools may
 * send changes to a former master for a short time. */
static bool is_lost(const struct ha_answers *a, const struct rem_request *rq)
{
    return (broker_configuration(a->broker)->enableControllerMode || atomic_load(&a->copies)) &&
           (rq->info->effect == REM_CHANGES || rq->info->forwarded == REM_FORWARDED_FOR_GROUP);
}

/* Returns whether a request changes only memory, or files of which each replica has its own. */
static bool is_local(int32_t code)
{
    return code == REQ_EMPTY_TRASH || code == REQ_RESUME_RETENTION || code == REQ_REBUILD_QUEUES ||
           code == REQ_RETIRE_CONSUMER;
}

bool ha_answers_hold(void *answers, struct rem_request *rq, struct rem_held *h)
{
    struct ha_answers *a = answers;
    if (rq->answer != RESP_SUCCESS || is_local(rq->cmd->code))
        return false;
    if (is_slave(a->broker)) {
        bool lost = is_lost(a, rq);
        if (lost)
            rem_refuse_held(h, RESP_SYSTEM_ERROR, not_master);
        return lost;
    }
    struct ha_change change = ha_change_made(a->broker);
    /* A master that is alone needs the marker too: replicas may come later. */
    struct ha_answer *w = change.version || broker_epochs(a->broker) ? malloc(sizeof *w) : NULL;
    if (w == NULL)
        return false;
    *w = (struct ha_answer){.held = h, .change = change, .until_ms = clock_mono_ms() + PATIENCE_MS};
    pthread_mutex_lock(&a->lock);
    bool held = !repeater_stopping(&a->thread);
    if (held)
        list_add_tail(&a->all, &w->node);
    pthread_mutex_unlock(&a->lock);
    if (held)
        repeater_wake(&a->thread);
    else
        free(w);
    return held;
}

void ha_answers_follow(struct ha_answers *a)
{
    atomic_store(&a->copies, true);
}

/* ---- sending delayed answers ---- */

/* Returns the answer behind a node of the list, or NULL. It stays valid, since only one thread removes answers. */
static struct ha_answer *behind(struct ha_answers *a, const struct list *node)
{
    pthread_mutex_lock(&a->lock);
    struct ha_answer *w = node->next == &a->all ? NULL : LIST_ENTRY(node->next, struct ha_answer, node);
    pthread_mutex_unlock(&a->lock);
    return w;
}

static void end(struct ha_answers *a, struct ha_answer *w, enum ha_fate fate)
{
    pthread_mutex_lock(&a->lock);
    list_del(&w->node);
    pthread_mutex_unlock(&a->lock);
    if (fate == HA_KEPT || (fate == HA_WAITS && w->change.marker_end))
        rem_let_go(w->held);
    else
        rem_refuse_held(w->held, RESP_SYSTEM_ERROR, fate == HA_UNSURE ? master_changed : too_late);
    free(w);
}

/* Goes on behind an answer that waits for its marker, or each answer would add a round trip to the wait of all later ones. */
static int64_t look_at_answers(void *arg)
{
    struct ha_answers *a = arg;
    const struct list *node = &a->all;
    for (struct ha_answer *w; (w = behind(a, node));) {
        enum ha_fate fate = ha_change_fate(a->broker, &w->change);
        if (fate != HA_WAITS || clock_mono_ms() >= w->until_ms)
            end(a, w, fate);
        else if (w->change.marker_end)
            node = &w->node;
        else
            return LOOK_MS;
    }
    return node == &a->all ? INT32_MAX : LOOK_MS;
}

/* ---- starting and stopping ---- */

int ha_answers_start(struct ha_answers **out, struct broker *b, struct err *err)
{
    struct ha_answers *a = calloc(1, sizeof *a);
    if (a == NULL)
        return err_set(err, ENOMEM, "out of memory for replication");
    a->broker = b;
    list_init(&a->all);
    pthread_mutex_init(&a->lock, NULL);
    repeater_init(&a->thread);
    if (repeater_start(&a->thread, "ha-answers", look_at_answers, a, err)) {
        ha_answers_free(a);
        return -1;
    }
    *out = a;
    return 0;
}

void ha_answers_stop(struct ha_answers *a)
{
    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    repeater_end(&a->thread); /* no more answers are delayed after this */
    pthread_mutex_unlock(&a->lock);
    repeater_stop(&a->thread);
    for (struct ha_answer *w; (w = behind(a, &a->all));)
        end(a, w, ha_change_fate(a->broker, &w->change));
}

void ha_answers_free(struct ha_answers *a)
{
    if (a == NULL)
        return;
    ha_answers_stop(a);
    repeater_free(&a->thread);
    pthread_mutex_destroy(&a->lock);
    free(a);
}
