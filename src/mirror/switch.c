/*
 * A switch takes these steps, each for all pairs of brokers before the next:
 *
 *   1. Copy until little is missing, so that the pause is short. The switch copies by itself, beside any mirror.
 *   2. CLOSING: the old home refuses producers. Copy the rest.
 *   3. CLOSED: it refuses consumers. Wait for their last positions, and hand them over.
 *   4. HOME: the other region notes a new epoch and opens. From here on the switch is not undone.
 *   5. STANDBY: the old home sends clients there, and gets copies.
 *
 * If a step before 4 fails, the old home opens again. A forced switch leaves out what needs a broker that does not answer;
 * the mirror takes step 5 when it is back.
 */
#include "mirror/switch.h"

#include "base/array.h"
#include "base/need.h"
#include "client/admin/group.h"
#include "client/admin/mirror_lag.h"
#include "client/message/pull.h"
#include "mirror/mirror_int.h"
#include "os/clock.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    STALLED_MS = 20000, /* copying fails after this time without progress */
    QUIET_MS = 6000,    /* consumers save their positions every 5 s */
    SETTLING_MS = 30000,
    ASKED_MS = 200,
    INSISTING_MS = 10000, /* a step that fails is repeated for so long, as a group needs seconds for a new master */
    AGAIN_MS = 500,
};

/* The topics that a broker of the new home has together with one of the old home. */
struct region_move {
    struct mirror_side from, to;
    struct map moving, all; /* name -> struct topic_config * in the new home; all: also those that are there already */
    struct mirror_pair pair;
    bool from_java, closed;
};

struct switching {
    const struct mirror_switch *args;
    struct mirror_conf conf;
    struct rmq_client client; /* for the new home; its arena has the configurations */
    struct cluster_info cluster;
    struct region_move **moves;
    size_t count, cap;
    struct map moving; /* names of the topics that move, on any broker */
    struct err *err;
};

#define EACH_MOVE(m, s)                                                                                                \
    for (size_t at_ = 0; at_ < (s)->count; at_++)                                                                      \
        for (struct region_move *m = (s)->moves[at_]; m; m = NULL)

static void say(const struct switching *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void say(const struct switching *s, const char *format, ...)
{
    char line[1024];
    va_list ap;
    va_start(ap, format);
    vsnprintf(line, sizeof line, format, ap);
    va_end(ap);
    s->args->say(s->args->arg, line);
}

/* ---- what moves ---- */

static struct region_move *move_of(struct switching *s, const struct broker_data *b, const struct mirror_peer *peer)
{
    EACH_MOVE(m, s)
        if (str_eq(m->to.broker, b->broker_name) && str_eq(m->from.broker, peer->broker) &&
            str_eq(m->from.cluster, peer->cluster))
            return m;
    struct region_move *m = need(calloc(1, sizeof *m));
    m->from =
        (struct mirror_side){s->args->from ? str_from(s->args->from) : peer->namesrv, peer->cluster, peer->broker};
    m->to = (struct mirror_side){str_from(s->args->to), b->cluster, b->broker_name};
    need_ok(ARRAY_ROOM(s->moves, &s->cap, s->count + 1));
    return s->moves[s->count++] = m;
}

static int find_topics(struct switching *s, const struct broker_data *b)
{
    struct topic_config_wrapper all;
    struct mirror_peer peer;
    if (str_is_null(broker_data_master(b)))
        return err_set(s->err, ENOENT, "broker %.*s of %s has no master", STR_ARG(b->broker_name), s->args->to);
    if (rmq_user_topic_configs(&s->client, arena_strz(&s->client.arena, broker_data_master(b)), false, &all, s->err))
        return -1;
    for (struct topic_config *c = all.topics; c < all.topics + all.topic_count; c++) {
        enum mirror_role role = mirror_role_of(c);
        if (role == MIRROR_NONE || !mirror_wants(s->args->topics, c->name))
            continue;
        if (!mirror_peer_of(c, &peer))
            return err_set(s->err, EINVAL,
                           "topic %.*s is mirrored both ways, or from several brokers to one, so it has no home to "
                           "move; leave it out with --topics",
                           STR_ARG(c->name));
        struct region_move *m = move_of(s, b, &peer);
        need_ok(map_put(&m->all, c->name, c, NULL));
        if (mirror_gets_copies(role))
            need_ok(map_put(&m->moving, c->name, c, NULL) && map_put(&s->moving, c->name, c, NULL));
    }
    return 0;
}

/* Takes the topics as the new home knows them. */
static int go_alone(struct switching *s, struct region_move *m)
{
    struct mirror_pair *p = &m->pair;
    p->alone = true;
    for (struct map_slot *one = NULL; (one = map_next(&m->moving, one));) {
        const struct topic_config *c = one->value;
        mirror_pair_set_topic(p, c->name, c->read_queue_nums, mirror_epoch_of(c, m->from.cluster, m->from.broker));
    }
    mirror_pair_end_round(p);
    return mirror_find_address(&p->target, m->to.broker, p->to, s->err);
}

static int refuse_unforced(struct switching *s, const struct region_move *m, const struct err *why)
{
    if (why->code == RESP_REQUEST_CODE_NOT_SUPPORTED)
        return err_set(s->err, ENOTSUP,
                       "broker %.*s is Java's, which cannot be closed for clients: stop its producers and consumers, "
                       "then switch with --force",
                       STR_ARG(m->from.broker));
    return err_set(s->err, why->code, "nothing was changed, as broker %.*s cannot be asked: %s. If it is lost: --force",
                   STR_ARG(m->from.broker), why->text);
}

static int meet(struct switching *s, struct region_move *m)
{
    struct mirror_pair *p = &m->pair;
    struct mirror_lag *lags = NULL;
    struct err why;
    size_t n = 0;
    if (mirror_pair_init(p, &s->conf, &m->from, &m->to, s->err))
        return -1;
    p->only = &m->moving;
    if (m->moving.count == 0)
        return 0;
    if (mirror_look_up(p, true, &why) || rmq_add_mirror_lags(&p->source, p->from, &lags, &n, &why)) {
        m->from_java = why.code == RESP_REQUEST_CODE_NOT_SUPPORTED;
        if (!s->args->force)
            return refuse_unforced(s, m, &why);
        say(s, "broker %.*s %s%s", STR_ARG(m->from.broker),
            m->from_java ? "is Java's: its clients are neither stopped nor sent on" : "cannot be asked: ",
            m->from_java ? "" : why.text);
        if (!m->from_java)
            return go_alone(s, m);
    }
    for (struct map_slot *one = NULL; (one = map_next(&m->moving, one));)
        if (map_get(&p->topics, one->key) == NULL)
            return err_set(s->err, EINVAL, "nothing was changed, as topic %.*s is not mirrored from broker %.*s: %s",
                           STR_ARG(one->key), STR_ARG(m->from.broker),
                           map_get(&p->refused, one->key) ? (const char *)map_get(&p->refused, one->key)
                                                          : "that is not its home");
    return 0;
}

/* Checks that no broker of the old home would go on taking messages of a topic that moves. */
static int check_all_move(struct switching *s, struct rmq_client *source)
{
    struct rmq_brokers masters;
    struct topic_config_wrapper all;
    if (rmq_masters(source, NULL, &masters, s->err))
        return -1;
    for (const struct rmq_broker *b = masters.items; b < masters.items + masters.count; b++) {
        if (rmq_user_topic_configs(source, b->address, false, &all, s->err))
            return -1;
        for (const struct topic_config *c = all.topics; c < all.topics + all.topic_count; c++) {
            bool moves = map_get(&s->moving, c->name) == NULL;
            EACH_MOVE(m, s)
                moves |= str_eq(m->from.broker, b->name) && map_get(&m->all, c->name);
            if (!moves)
                return err_set(s->err, EINVAL, "nothing was changed, as topic %.*s of broker %.*s has no copy in %s",
                               STR_ARG(c->name), STR_ARG(b->name), s->args->to);
        }
    }
    return 0;
}

/* Asks whether to go on without brokers that do not answer, or cannot be closed. */
static int confirm(struct switching *s)
{
    struct mirror_lag *lags = NULL;
    size_t n = 0, kept = 0;
    bool asks = false;
    EACH_MOVE(m, s) {
        asks |= m->pair.alone || m->from_java;
        if (m->pair.alone && rmq_add_mirror_lags(&s->client, m->pair.to, &lags, &n, s->err))
            return -1;
    }
    for (size_t i = 0; i < n; i++)
        if (map_get(&s->moving, lags[i].topic))
            lags[kept++] = lags[i];
    return asks ? s->args->confirm(s->args->arg, lags, kept, s->err) : 0;
}

static int prepare(struct switching *s)
{
    if (rmq_init(&s->client, s->args->to, MIRROR_TIMEOUT_MS, s->err) || rmq_cluster(&s->client, &s->cluster, s->err))
        return -1;
    for (size_t i = 0; i < s->cluster.broker_count; i++)
        if (find_topics(s, &s->cluster.brokers[i]))
            return -1;
    if (s->count == 0)
        return err_set(s->err, ENOENT, "%s has no mirrored topics that match \"%.*s\"", s->args->to,
                       STR_ARG(s->args->topics));
    EACH_MOVE(m, s)
        if (meet(s, m))
            return -1;
    if (s->moving.count && !s->args->force && check_all_move(s, &s->moves[0]->pair.source))
        return -1;
    return confirm(s);
}

/* ---- roles ---- */

/* Gives the topics of a pair another role in the old home. */
static int set_old_role(struct region_move *m, enum mirror_role role, struct err *err)
{
    struct mirror_pair *p = &m->pair;
    struct topic_config_wrapper all;
    size_t n = 0;
    if (p->alone || m->from_java || p->topics.count == 0)
        return 0;
    if (rmq_user_topic_configs(&p->source, p->from, false, &all, err))
        return -1;
    struct rmq_topic_change *changes = need(arena_alloc(&p->source.arena, p->topics.count * sizeof *changes));
    for (const struct topic_config *c = all.topics; c < all.topics + all.topic_count; c++) {
        const struct mirror_topic *t = map_get(&p->topics, c->name);
        if (t == NULL)
            continue;
        struct mirror_marks marks = {role, &m->to, mirror_write_queues(c),
                                     mirror_epoch_of(c, m->to.cluster, m->to.broker)};
        if (marks.epoch.number > t->epoch)
            return err_set(err, ESTALE, "another switch has moved topic %.*s meanwhile", STR_ARG(c->name));
        changes[n] = mirror_marked(&p->source.arena, c, &marks);
        changes[n++].config.write_queue_nums = role == MIRROR_HOME ? marks.write_queues : 0;
    }
    m->closed = true;
    return rmq_update_topics(&p->source, p->from, changes, n, err);
}

static int set_old_roles(struct switching *s, enum mirror_role role)
{
    EACH_MOVE(m, s)
        if (set_old_role(m, role, s->err))
            return -1;
    return 0;
}

/* Begins a new epoch in the new home. */
static int promote(struct switching *s, struct region_move *m)
{
    struct mirror_pair *p = &m->pair;
    struct topic_config_wrapper all;
    struct buf starts = {0};
    size_t n = 0;
    if (p->topics.count == 0)
        return 0;
    if (rmq_user_topic_configs(&p->target, p->to, false, &all, s->err))
        return -1;
    struct rmq_topic_change *changes = need(arena_alloc(&p->target.arena, p->topics.count * sizeof *changes));
    for (const struct topic_config *c = all.topics; c < all.topics + all.topic_count; c++) {
        const struct mirror_topic *t = map_get(&p->topics, c->name);
        if (t == NULL)
            continue;
        buf_clear(&starts);
        for (size_t i = 0; i < t->count; i++)
            mirror_starts_add(&starts, (struct mirror_start){t->queues[i]->tail, t->queues[i]->copied});
        const struct mirror_epoch epoch = {t->epoch + 1, true, need_text(&starts)};
        const struct mirror_marks marks = {MIRROR_HOME, &m->from, mirror_write_queues(c), epoch};
        changes[n] = mirror_marked(&p->target.arena, c, &marks);
        changes[n++].config.write_queue_nums = marks.write_queues;
    }
    buf_free(&starts);
    return rmq_update_topics(&p->target, p->to, changes, n, s->err);
}

/* Opens the topics that an interrupted switch has closed in the region that is their home after all. */
static int reopen(struct switching *s, struct region_move *m, struct mirror_pair *back, bool asked)
{
    for (struct map_slot *one = NULL; (one = map_next(&m->all, one));) {
        const struct topic_config *c = one->value;
        enum mirror_role role = mirror_role_of(c);
        if (role != MIRROR_CLOSING && role != MIRROR_CLOSED)
            continue;
        if (asked ? map_get(&back->topics, c->name) == NULL : !s->args->force)
            return err_set(s->err, EAGAIN, "a switch of topic %.*s to %.*s was interrupted: %s", STR_ARG(c->name),
                           STR_ARG(m->from.namesrv), asked ? "complete that one first" : "complete it, or use --force");
        const struct mirror_marks marks = {MIRROR_HOME, &m->from, mirror_write_queues(c),
                                           mirror_epoch_of(c, m->from.cluster, m->from.broker)};
        struct rmq_topic_change change = mirror_marked(&s->client.arena, c, &marks);
        change.config.write_queue_nums = marks.write_queues;
        if (mirror_find_address(&back->source, m->to.broker, back->from, s->err) ||
            rmq_update_topics(&back->source, back->from, &change, 1, s->err))
            return -1;
        say(s, "topic %.*s is open again on broker %.*s", STR_ARG(c->name), STR_ARG(m->to.broker));
    }
    return 0;
}

/* Makes the old home a standby, as a mirror does with its next look. */
static int demote(struct switching *s, struct region_move *m)
{
    struct mirror_pair back;
    struct err why = {.text = "it does not answer"};
    int rc = mirror_pair_init(&back, &s->conf, &m->to, &m->from, s->err);
    back.only = &m->all;
    bool asked = rc == 0 && !m->pair.alone && mirror_look_up(&back, true, &why) == 0;
    const struct map_slot *refused = map_next(&back.refused, NULL);
    if (rc == 0)
        rc = reopen(s, m, &back, asked);
    if (rc == 0 && (!asked || refused) && !m->from_java)
        say(s, "broker %.*s is no standby yet, which a running mirror will make it: %s", STR_ARG(m->from.broker),
            refused ? (const char *)refused->value : why.text);
    mirror_pair_free(&back);
    return rc;
}

/* ---- messages and positions ---- */

/* Returns the number of messages that the new home lacks; -1 with err. Asks it only for queues that may lack some, since a
 * mirror may have copied them. */
static int64_t count_missing(struct mirror_pair *p, struct err *err)
{
    int64_t missing = 0, end = 0;
    for (size_t i = 0; i < p->count; i++) {
        struct mirror_queue *q = p->queues[i];
        if (!p->alone && rmq_written_offset(&p->source, &q->from, &end, err))
            return -1;
        if (q->placed && end <= q->copied)
            continue;
        q->placed = false;
        q->wait_ms = q->failures = q->count = 0;
        q->pull = 0;
        buf_clear(&q->records);
        if (mirror_place(p, q, err) || (!p->alone && mirror_pass_tail(p, q, err)))
            return -1;
        q->placed = true;
        missing += end > q->copied ? end - q->copied : 0;
    }
    return missing;
}

/* Copies until nothing is missing; whole false: until copying a second more would not make it much less. */
static int catch_up(struct mirror_pair *p, bool whole, struct err *err)
{
    int64_t least = INT64_MAX, progress_ms = clock_mono_ms();
    for (;;) {
        int64_t missing = count_missing(p, err), now = clock_mono_ms();
        if (missing == 0 || (missing > 0 && !whole && missing >= least))
            return 0;
        if (missing < 0 && err->code != EAGAIN)
            return -1;
        if (missing > 0 && missing < least) {
            least = missing;
            progress_ms = now;
        }
        if (now - progress_ms > STALLED_MS)
            return missing < 0 ? -1
                               : err_set(err, ETIMEDOUT, "%lld messages of broker %.*s cannot be copied",
                                         (long long)missing, STR_ARG(p->from_side.broker));
        do
            if (p->alone)
                thread_sleep_ms(ASKED_MS);
            else if (mirror_copy_round(p, err))
                return -1;
        while (clock_mono_ms() - now < ASKED_MS);
    }
}

static int catch_up_all(struct switching *s, bool whole)
{
    EACH_MOVE(m, s)
        if (catch_up(&m->pair, whole && !m->from_java, s->err))
            return -1;
    return 0;
}

/* Adds up the lags of all groups in the old home, as far as they have saved their positions. */
static int add_lags(struct mirror_pair *p, int64_t *lag, struct err *err)
{
    if (p->alone || p->count == 0)
        return 0;
    rmq_forget(&p->source);
    const struct json *table = rmq_all_committed(&p->source, p->from, err);
    JSON_EACH(one, table) {
        struct str group = one->key->text, topic;
        const struct mirror_topic *t = str_split(&group, '@', &topic) ? map_get(&p->topics, topic) : NULL;
        JSON_EACH(queue, t && !rmq_is_system_group(group) ? one : NULL) {
            int32_t id;
            if (str_to_i32(queue->key->text, &id) && id >= 0 && (size_t)id < t->count &&
                t->queues[id]->copied > json_int(queue, 0))
                *lag += t->queues[id]->copied - json_int(queue, 0);
        }
    }
    return table ? 0 : -1;
}

/* Waits until consumers have saved all that they have consumed. */
static int await_positions(struct switching *s)
{
    int64_t begin = clock_mono_ms(), changed_ms = begin, before = -1;
    for (;;) {
        int64_t lag = 0, now = clock_mono_ms();
        EACH_MOVE(m, s)
            if (add_lags(&m->pair, &lag, s->err))
                return -1;
        changed_ms = lag == before ? changed_ms : now;
        before = lag;
        if (lag == 0 || now - changed_ms >= QUIET_MS || now - begin >= SETTLING_MS)
            return 0;
        thread_sleep_ms(ASKED_MS);
    }
}

static int hand_over(struct switching *s)
{
    EACH_MOVE(m, s)
        if (!m->pair.alone && m->pair.count && mirror_positions(&m->pair, true, s->err))
            return -1;
    return 0;
}

/* ---- the whole ---- */

static void say_end(struct switching *s, int64_t closed_ms)
{
    bool same_names = false, follows = true;
    EACH_MOVE(m, s) {
        same_names |= cluster_info_broker(&s->cluster, m->from.broker) != NULL;
        follows &= !m->from_java;
    }
    if (s->moving.count == 0) {
        say(s, "%s is the home of these topics", s->args->to);
        return;
    }
    say(s, "%s is the home of %zu topic%s, after a pause of %.1f s", s->args->to, s->moving.count,
        s->moving.count == 1 ? "" : "s", (double)closed_ms / 1000);
    if (same_names || !follows)
        say(s, "clients do not follow by themselves%s: restart them with these name servers",
            same_names ? ", as the brokers of both regions have the same names" : "");
    else
        say(s, "clients follow when they next ask for routes, within 30 s by default");
}

/* Takes a step, and again with new addresses if it fails: a master may have changed. */
static int insist(struct switching *s, int (*step)(struct switching *s))
{
    int64_t until = clock_mono_ms() + INSISTING_MS;
    while (step(s)) {
        if (clock_mono_ms() > until)
            return -1;
        thread_sleep_ms(AGAIN_MS);
        EACH_MOVE(m, s) {
            struct mirror_pair *p = &m->pair;
            mirror_find_address(&p->target, m->to.broker, p->to, IGNORED);
            if (!p->alone)
                mirror_find_address(&p->source, m->from.broker, p->from, IGNORED);
        }
    }
    return 0;
}

static int come_close(struct switching *s)
{
    return catch_up_all(s, false);
}

static int close_old_home(struct switching *s)
{
    return set_old_roles(s, MIRROR_CLOSING) || catch_up_all(s, true) || set_old_roles(s, MIRROR_CLOSED) ||
           await_positions(s) || catch_up_all(s, true) || hand_over(s);
}

static int open_old_home(struct switching *s)
{
    int rc = 0;
    EACH_MOVE(m, s)
        if (m->closed && set_old_role(m, MIRROR_HOME, s->err))
            rc = -1;
    return rc;
}

static int open_new_home(struct switching *s)
{
    EACH_MOVE(m, s)
        if (promote(s, m))
            return -1;
    return 0;
}

/* Puts the state of the topics in front of the error. */
static int fail_with(struct switching *s, const char *state, const struct err why)
{
    return err_set(s->err, why.code, "%s: %s", state, why.text);
}

static int move_all(struct switching *s)
{
    if (insist(s, come_close))
        return fail_with(s, "the topics stay where they are", *s->err);
    int64_t begin = clock_mono_ms();
    if (insist(s, close_old_home)) {
        const struct err why = *s->err;
        bool open = insist(s, open_old_home) == 0;
        return fail_with(
            s, open ? "the topics stay where they are" : "the topics are closed in both regions; switch again", why);
    }
    if (insist(s, open_new_home))
        return fail_with(s, "the switch is not complete, so run it again", *s->err);
    int64_t closed_ms = clock_mono_ms() - begin;
    EACH_MOVE(m, s)
        if (demote(s, m))
            return -1;
    say_end(s, closed_ms);
    return 0;
}

int mirror_switch(const struct mirror_switch *args, struct err *err)
{
    struct switching s = {.args = args, .err = err};
    int rc = prepare(&s) || move_all(&s) ? -1 : 0;
    EACH_MOVE(m, &s) {
        mirror_pair_free(&m->pair);
        map_free(&m->moving, NULL);
        map_free(&m->all, NULL);
        free(m);
    }
    free(s.moves);
    map_free(&s.moving, NULL);
    rmq_free(&s.client);
    return rc;
}
