/*
 * Decides when this broker is compared with whom (ha_compare.c), and tells the result: to operators as findings, to the
 * controllers as a rank (digest_has_less), and to the master, which lets a replica into the in-sync set when it is complete.
 */
#include "serve/ha/ha_verify.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "broker/counts/own_troubles.h"
#include "broker/ha/long_lived.h"
#include "broker/ha/replicas.h"
#include "client/admin/replica_data.h"
#include "client/route.h"
#include "os/clock.h"
#include "os/repeater.h"
#include "serve/ha/ha_compare.h"
#include "serve/ha/peer_log.h"
#include "store/compacted.h"
#include "tier/retained.h"

enum {
    EVERY_MS = 60000,
    SOON_MS = 250,     /* pause after the first comparison that finds a difference or fails; doubles up to EVERY_MS */
    DIFFERS_MS = 2000, /* shortest pause between comparisons that count as seeing the same difference again */
    LOOK_MS = 500,     /* how soon a deletion of log files, or a change of the role, is noticed */
    ASK_MS = 3000,     /* timeout of a request */
    FINDING_MS = 5000, /* how long this broker has to lack something until that is a finding */
    /* Without a controller nobody knows how many replicas there are: how long a master waits for one that has more. */
    GIVE_UP_MS = 600000,
    MEMBERS = 8,
};

struct ha_verify {
    struct broker *broker;
    struct store *store;
    struct peers *peers;
    struct repeater thread;
    struct peer_log *log;
    atomic_bool due;
    /* Members used only by the thread. */
    struct compared_member members[MEMBERS];
    size_t met; /* number of members that have got a place there */
    bool master;
    int64_t next_ms, pause_ms, last_ms;
    int64_t lacks_ms, shorter_ms; /* since when this broker lacks something, and its log is shorter; 0: it is not so */
    int64_t waits_ms;             /* since when this master waits for a replica that has more; 0: it does not */
    bool joined;                  /* this replica has not reported to its master since it connected */
    enum completeness completeness; /* by the last comparison */
    bool told_fetches;              /* the master knows that in this comparison */
};

/* ---- the other members ---- */

struct addresses {
    char at[MEMBERS][DIGEST_ADDRESS];
    size_t n;
};

/* Asks the name servers for the other members of the group. */
static void find_others(const struct ha_verify *v, struct addresses *out)
{
    const struct broker_conf *conf = broker_configuration(v->broker);
    struct cluster_info info;
    struct err err;
    struct peer *peer = str_blank(str_from(conf->namesrvAddr)) ? NULL : peers_take(v->peers, conf->namesrvAddr, &err);
    bool known = peer && rmq_cluster(&peer->client, &info, &err) == 0;
    const struct broker_data *group = known ? cluster_info_broker(&info, str_from(conf->brokerName)) : NULL;
    out->n = 0;
    for (size_t i = 0; group && i < group->addr_count && out->n < MEMBERS; i++)
        if (!str_eqz(group->addrs[i].addr, broker_address(v->broker)))
            snprintf(out->at[out->n++], DIGEST_ADDRESS, "%.*s", STR_ARG(group->addrs[i].addr));
    peers_give(v->peers, peer, PEER_ANSWERED);
}

static struct compared_member *member_at(struct ha_verify *v, const char *address)
{
    for (size_t i = 0; i < MEMBERS; i++)
        if (strcmp(v->members[i].address, address) == 0)
            return &v->members[i];
    struct compared_member *m = &v->members[v->met++ % MEMBERS];
    *m = (struct compared_member){0};
    snprintf(m->address, sizeof m->address, "%s", address);
    return m;
}

/* ---- telling the result ---- */

/* Makes a finding of what has lasted for a while. about NULL: it is over. */
static void tell(struct ha_verify *v, enum trouble_id trouble, int64_t *since_ms, const char *about)
{
    int64_t now = clock_mono_ms();
    bool told = *since_ms != 0;
    *since_ms = about == NULL ? 0 : told ? *since_ms : now;
    if (told && (about == NULL || now - *since_ms >= FINDING_MS))
        own_trouble(v->broker, trouble, about);
}

static void check_log(struct ha_verify *v)
{
    bool unlisted = peer_log_is_unlisted(v->log);
    const char *more = peer_log_check(v->log);
    if (!unlisted && peer_log_is_unlisted(v->log))
        atomic_store(&v->due, true);
    tell(v, TROUBLE_REPLICA_LOG_SHORTER, &v->shorter_ms, more);
    digest_set_completeness(v->broker, more && v->completeness == COMPLETE ? DIFFERS : v->completeness);
}

static void report(const struct ha_verify *v, const struct comparison *c, bool differs)
{
    const struct digest_result_req h = {broker_configuration(v->broker)->brokerId, digest_fetches(v->broker), differs};
    struct err err;
    if (!v->master && rmq_digest_result(c->client, c->member->address, &h, &err))
        LOG_LIMITED(LOG_INFO, "ha", "cannot tell %s the result of the comparison: %s", c->member->address, err.text);
}

static bool repairs(void *arg, const struct comparison *c)
{
    struct ha_verify *v = arg;
    v->completeness = c->completeness;
    check_log(v);
    tell(v, TROUBLE_REPLICA_DIFFERS, &v->lacks_ms, c->lack);
    if (!v->told_fetches)
        report(v, c, false);
    v->told_fetches = true;
    return !repeater_stopping(&v->thread);
}

/* ---- comparing ---- */

/* The comparisons with all members. */
struct verification {
    enum completeness completeness;
    size_t compared, failed;
    bool differs;
    char lack[LACK_TEXT];
};

static void compare_with(struct ha_verify *v, struct rmq_client *client, const char *address, struct verification *r)
{
    struct comparison c = {
        .broker = v->broker, .client = client, .member = member_at(v, address), .repairs = repairs, .arg = v};
    struct err err;
    v->told_fetches = false;
    enum compared result = ha_compare(&c, &err);
    if (c.has_promise)
        peer_log_promise(v->log, address, &c.promise);
    if (result == COMPARED_LATER) {
        LOG(v->pause_ms < EVERY_MS ? LOG_DEBUG : LOG_WARN, "ha", "cannot compare this broker with %s: %s", address,
            err.text);
        r->failed++;
        return;
    }
    if (c.differs)
        LOG(LOG_DEBUG, "ha", "the digest differs from that of %s in %s", address,
            c.queues_differ ? "queues or timers" : "tables");
    r->compared++;
    r->differs |= c.differs;
    if (c.completeness != COMPLETE && r->completeness != FETCHES)
        r->completeness = c.completeness;
    if (c.lack[0])
        memcpy(r->lack, c.lack, LACK_TEXT);
    if (v->master)
        return;
    v->completeness = r->completeness;
    check_log(v);
    /* A master that has not heard of this replica yet learns what its retention promises. */
    if (result == COMPARED)
        report(v, &c, c.queues_differ || v->joined);
    v->joined = false;
    /* After the report, so that joining the in-sync set does not wait for the disk. */
    char about[LACK_TEXT];
    own_trouble(v->broker, TROUBLE_REPLICA_CONTENTS, ha_compare_contents(&c, about) ? about : NULL);
    r->differs |= c.differs;
}

static void note_awaited(void *arg, struct cq *q)
{
    if (store_compacted_is_awaited(q))
        snprintf(arg, LACK_TEXT, "it waits for a replica that has more of the compaction log of topic %.*s, queue %d",
                 STR_ARG(cq_topic(q)), cq_id(q));
}

static void end_wait(void *arg, struct cq *q)
{
    if (!store_compacted_is_awaited(q))
        return;
    store_compacted_await(q, INT64_MAX);
    if (!store_compacted_is_awaited(q))
        LOG(LOG_WARN, "ha", "no replica has more of the compaction log of topic %.*s, queue %d any more",
            STR_ARG(cq_topic(q)), cq_id(q));
}

/* Returns whether no member is left that could have more than those in this round. */
static bool has_heard_all(struct ha_verify *v, const struct verification *r)
{
    int64_t known = replicas_known(broker_replicas(v->broker));
    if (v->master != broker_is_master(v->broker)) /* the round has asked the members of its former role */
        return false;
    if (!v->master)
        return r->compared > 0;
    if (known > 0)
        return (int64_t)r->compared + 1 >= known;
    return v->waits_ms && clock_mono_ms() - v->waits_ms > GIVE_UP_MS;
}

static void conclude(struct ha_verify *v, struct verification *r, int64_t began)
{
    char awaited[LACK_TEXT] = "";
    struct retained *retained = long_lived_parts(v->broker);
    if (has_heard_all(v, r)) {
        peer_log_forget(v->log, began);
        if (v->master && r->completeness != FETCHES)
            store_each_compacted(v->store, end_wait, NULL);
        if (retained && r->completeness != FETCHES)
            retained_end_wait(retained);
    }
    if (retained && retained_is_awaited(retained))
        snprintf(awaited, LACK_TEXT, "it waits for a replica that has more messages that outlive the log");
    store_each_compacted(v->store, note_awaited, awaited);
    if (awaited[0] && r->lack[0] == '\0')
        memcpy(r->lack, awaited, LACK_TEXT);
    if (awaited[0] && r->completeness == COMPLETE)
        r->completeness = DIFFERS;
    if (v->master || r->compared) {
        v->completeness = r->completeness;
        tell(v, TROUBLE_REPLICA_DIFFERS, &v->lacks_ms, r->lack[0] ? r->lack : NULL);
    }
    check_log(v);
    bool waits = v->master && (awaited[0] || v->shorter_ms);
    v->waits_ms = !waits ? 0 : v->waits_ms ? v->waits_ms : began;
}

/* Compares this broker with the others. Returns whether all is as it should be. */
static bool compare_all(struct ha_verify *v, struct rmq_client *client)
{
    struct verification r = {.completeness = COMPLETE};
    struct addresses others = {0};
    struct replica_progress connected[REPLICAS_MAX];
    struct err err;
    int64_t began = clock_mono_ms();
    size_t expected = v->master ? replicas_progress(broker_replicas(v->broker), connected) : 0;
    if (!v->master)
        others.n = digest_master(v->broker, others.at[0]);
    else if (expected)
        find_others(v, &others);
    for (size_t i = 0; i < others.n && !repeater_stopping(&v->thread); i++)
        compare_with(v, client, others.at[i], &r);
    conclude(v, &r, began);
    if (peer_log_is_unlisted(v->log) && peer_log_list(v->log, client, &err))
        LOG_LIMITED(LOG_WARN, "ha", "cannot ask the replica that has older messages for its queues: %s", err.text);
    if (r.differs && r.completeness != FETCHES && v->pause_ms < DIFFERS_MS)
        v->pause_ms = DIFFERS_MS;
    return !r.differs && (v->master ? r.compared >= expected : r.failed == 0) && v->completeness == COMPLETE &&
           !peer_log_is_unlisted(v->log);
}

static int64_t step(void *arg)
{
    struct ha_verify *v = arg;
    bool master = broker_is_master(v->broker);
    struct err err;
    if (store_rebuilding(v->store))
        return LOOK_MS;
    check_log(v);
    if (master != v->master) {
        v->master = master;
        v->last_ms = 0;
        memset(v->members, 0, sizeof v->members);
        own_trouble_is_over(v->broker, TROUBLE_REPLICA_CONTENTS);
        atomic_store(&v->due, true);
    }
    if (atomic_exchange(&v->due, false)) {
        int64_t soonest = v->last_ms + (v->pause_ms < DIFFERS_MS ? SOON_MS : DIFFERS_MS);
        v->next_ms = soonest < v->next_ms ? soonest : v->next_ms;
        v->pause_ms = SOON_MS;
        v->joined = true;
    }
    int64_t wait = v->next_ms - clock_mono_ms();
    struct peer *peer = wait > 0 ? NULL : peers_take(v->peers, "-", &err);
    if (peer == NULL)
        return wait > 0 && wait < LOOK_MS ? wait : LOOK_MS;
    bool well = compare_all(v, &peer->client);
    peers_give(v->peers, peer, PEER_ANSWERED);
    v->last_ms = clock_mono_ms();
    v->next_ms = v->last_ms + (well ? EVERY_MS : v->pause_ms);
    v->pause_ms = well ? SOON_MS : v->pause_ms * 2 < EVERY_MS ? v->pause_ms * 2 : EVERY_MS;
    return 0;
}

/* ---- starting and stopping ---- */

void ha_verify_soon(struct ha_verify *v)
{
    atomic_store(&v->due, true);
    repeater_wake(&v->thread);
}

int ha_verify_start(struct ha_verify **out, struct broker *b, struct err *err)
{
    struct ha_verify *v = calloc(1, sizeof *v);
    struct peers *peers = peers_new(ASK_MS);
    if (v == NULL || peers == NULL || (v->log = peer_log_new(b, peers)) == NULL) {
        peers_free(peers);
        free(v);
        return err_set(err, ENOMEM, "out of memory for comparing replicas");
    }
    *out = v;
    v->broker = b;
    v->store = broker_store(b);
    v->peers = peers;
    peers_keep_to_cluster(peers, broker_cluster_id(b));
    v->pause_ms = SOON_MS;
    repeater_init(&v->thread);
    return repeater_start(&v->thread, "ha-verify", step, v, err);
}

void ha_verify_end(struct ha_verify *v)
{
    if (v)
        repeater_end(&v->thread);
}

void ha_verify_stop(struct ha_verify *v)
{
    if (v == NULL)
        return;
    repeater_stop(&v->thread);
    peer_log_stop(v->log);
}

void ha_verify_free(struct ha_verify *v)
{
    if (v == NULL)
        return;
    repeater_free(&v->thread);
    peer_log_free(v->log);
    peers_free(v->peers);
    free(v);
}
