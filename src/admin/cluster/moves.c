#include "admin/cluster/moves.h"

#include "admin/queues_wait.h"
#include "base/map.h"
#include "base/minmax.h"
#include "base/need.h"
#include "client/admin/scale/awaited.h"
#include "client/admin/scale/lacking_users.h"
#include "client/failover.h"
#include "model/attribute_copy.h"
#include "os/clock.h"
#include "os/thread.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

enum { CLIENTS_S = 35, FINISH_S = 5, ROUNDS = 3, OTHERS_MAX = 10, RESTART_S = 120, STUCK_MAX = 10, NAMED_MAX = 5 };
enum { PAUSE_MAX_MS = 15000 };

/* ---- printing the brokers of topics ---- */

static const struct column columns[] = {
    {"#Topic", "topic", -32}, {"#Broker", "broker", -20}, {"#Queues", "queues", -8},     {"#Then", "then", -8},
    {"#Part", "part", -8},    {"#Stored", "stored", -12}, {"#Not consumed", "left", -0}, {NULL, "leaving", 0},
};

static void print_brokers(struct admin *a, const struct rmq_scale *s)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct rmq_carrier *b = &s->brokers[i];
        char part[24];
        if (!b->has_topic && b->next == 0)
            continue;
        snprintf(part, sizeof part, "%.1f%%", rmq_scale_part(s, b, true));
        output_cells(&a->out, CELL(s->topic), CELL(b->name), CELL(b->queues), CELL(b->next),
                     CELL(need_str(arena_str(&a->client.arena, str_from(part)))), CELL(b->stored), CELL(b->left),
                     CELL_BOOL(rmq_scale_is_leaving(s, b)));
    }
}

/* ---- moving topics ---- */

struct remains_consent moves_consent(const struct admin *a)
{
    return (struct remains_consent){args_has(&a->args, DISCARD_READ), args_has(&a->args, DISCARD_RETAINED),
                                    args_has(&a->args, "accept-risks")};
}

/* Static topics get no plan, so they stay unchanged. One that was deleted meanwhile has no brokers, so nothing waits for it. */
static int look_at_topic(struct admin *a, struct moves *m, size_t i, struct err *err)
{
    struct rmq_scale *s = &m->all[i];
    if (rmq_scale_look(&m->client, m->topics[i], s, err)) {
        if (err->code != ERR_RESP(TOPIC_NOT_EXIST) || m->masters == NULL ||
            !rmq_scale_is_deleted(s, m->masters, m->master_count))
            return -1;
        s->count = 0;
        return 0;
    }
    if (s->is_static)
        return 0;
    return m->plan(a, m, s, err) ? -1 : rmq_scale_count(&m->client, s, moves_consent(a), err);
}

static void note_masters(struct admin *a, struct moves *m, const struct rmq_scale *s)
{
    m->masters = need(arena_calloc(&a->client.arena, (s->count + 1) * sizeof *m->masters));
    for (size_t i = 0; i < s->count; i++)
        if (s->brokers[i].address)
            m->masters[m->master_count++] = need_str(arena_str(&a->client.arena, s->brokers[i].name));
}

int moves_look(struct admin *a, struct moves *m, struct err *err)
{
    const int64_t began = clock_mono_ms();
    moves_free(m);
    if (admin_init_client(a, &m->client, err))
        return -1;
    m->all = need(arena_calloc(&m->client.arena, (m->count + 1) * sizeof *m->all));
    for (size_t i = 0; i < m->count; i++)
        if (look_at_topic(a, m, i, err))
            return -1;
    if (m->masters == NULL && m->count)
        note_masters(a, m, &m->all[0]);
    m->look_ms = clock_mono_ms() - began;
    return 0;
}

int moves_print(struct admin *a, const struct moves *m)
{
    for (size_t i = 0; i < m->count; i++)
        if (m->all[i].is_static)
            output_line(&a->out, "%.*s is a static topic: move it with remappingStaticTopic", STR_ARG(m->topics[i]));
    if (!a->out.json) /* unlike the tables of mqadmin's commands, this one fits itself to a terminal */
        a->out.terminal = terminal_of_stdout();
    output_table(&a->out, "brokers", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < m->count; i++)
        if (!m->all[i].is_static && !(m->stuck && m->stuck[i]))
            print_brokers(a, &m->all[i]);
    int rc = output_table_end(&a->out);
    a->out.terminal = (struct terminal){0};
    fflush(stdout);
    return rc;
}

static bool any_changes(const struct moves *m)
{
    for (size_t i = 0; i < m->count; i++)
        if (!m->stuck[i] && rmq_scale_changes(&m->all[i]))
            return true;
    return false;
}

static void skip_topic(struct moves *m, size_t i, const struct err *why)
{
    if (m->stuck_count++ == 0)
        m->why = *why;
    m->stuck[i] = true;
}

/* Returns whether another command has moved or deleted a topic during a step, so that the plan is outdated. */
static bool is_overtaken(const struct err *err)
{
    return err->code == ERR_RESP(SYSTEM_BUSY) || err->code == ERR_RESP(TOPIC_NOT_EXIST);
}

/* Skips a topic after a failed step, so that the others continue. Returns -1 if the others cannot continue: the step
 * has to be repeated for all topics, or the command has to end. */
static int set_aside(struct moves *m, size_t i, const struct err *err)
{
    if (is_overtaken(err) || m->count == 1 || m->failures++ == STUCK_MAX)
        return -1;
    skip_topic(m, i, err);
    return 0;
}

/* Skips the topics that must not move. Returns -1 if no others are left. */
static int skip_refused(struct admin *a, struct moves *m, struct err *err)
{
    m->stuck = need(arena_calloc(&a->client.arena, (m->count + 1) * sizeof *m->stuck));
    for (size_t i = 0; i < m->count; i++)
        if (rmq_scale_check(&m->all[i], err))
            skip_topic(m, i, err);
    return m->count && m->stuck_count == m->count ? -1 : 0;
}

static int check_users(struct admin *a, struct moves *m, struct err *err)
{
    struct err why;
    if (rmq_scale_check_users(&m->client, m->all, m->count, &why) == 0)
        return 0;
    if (!args_has(&a->args, "accept-risks"))
        return err_set(err, why.code, "%s. If that user no longer needs the topic, add --accept-risks", why.text);
    admin_warn(why.text);
    return 0;
}

int moves_check_keys(struct admin *a, struct moves *m, struct err *err)
{
    struct str named[NAMED_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->count; i++) {
        bool has_keys;
        if (rmq_scale_moves_keys(&m->client, &m->all[i], &has_keys, err))
            return -1;
        if (has_keys && count++ < NAMED_MAX)
            named[count - 1] = m->topics[i];
    }
    if (count == 0)
        return 0;
    const struct str some = need_str(arena_join(&m->client.arena, ", ", named, count < NAMED_MAX ? count : NAMED_MAX));
    const char *text =
        need(arena_printf(&m->client.arena,
                          "the sharding keys of %zu topics that are not ordered move to other queues, so "
                          "new messages can overtake unread ones: %.*s",
                          count, STR_ARG(some)));
    if (!args_has(&a->args, "accept-risks"))
        return err_set(err, EBUSY, "%s. Nothing was moved: make them ordered first, or add --accept-risks", text);
    admin_warn(text);
    return 0;
}

/* Only a user who names such a topic gets here. */
static void warn_of_compaction(struct admin *a, const struct moves *m)
{
    for (size_t i = 0; i < m->count; i++)
        if (!m->stuck[i] && m->all[i].compacted && rmq_scale_changes(&m->all[i]))
            admin_warn(
                need(arena_printf(&a->client.arena,
                                  "%.*s is a compaction topic: with other queues its keys move, their old values "
                                  "stay in the old queues, and no broker that has it can be drained",
                                  STR_ARG(m->topics[i]))));
}

/* Skips the topics that cannot leave a broker, because controllers have given it no master. */
static void skip_masterless(struct moves *m)
{
    struct err why;
    for (size_t i = 0; i < m->count; i++)
        for (size_t k = 0; k < m->all[i].count && !m->stuck[i]; k++) {
            const struct rmq_carrier *b = &m->all[i].brokers[k];
            if (!b->out || !b->away || !rmq_gave_up(&m->client, b->name))
                continue;
            err_fill(&why, EAGAIN, "%.*s has no master, and keeps %.*s", STR_ARG(b->name), STR_ARG(m->topics[i]));
            skip_topic(m, i, &why);
        }
}

static int say_stuck(const struct moves *m, struct err *err)
{
    return m->stuck_count == 0 ? 0
                               : err_set(err, m->why.code, "%zu topics have not moved, the first one because: %s",
                                         m->stuck_count, m->why.text);
}

static bool is_due(const struct moves *m, size_t i)
{
    return !m->stuck[i] && rmq_scale_changes(&m->all[i]);
}

static int change_together(struct admin *a, struct moves *m, move_step_fn *step, struct err *err)
{
    for (size_t next = 0; next < m->count;) {
        size_t count = 0;
        for (; next < m->count && count < MOVERS_MAX; next++)
            if (is_due(m, next))
                m->movers[count++].topic = &m->all[next];
        movers_run(a, m->movers, count, step);
        for (const struct mover *one = m->movers; one < m->movers + count; one++)
            if (one->rc && set_aside(m, (size_t)(one->topic - m->all), &one->err)) {
                *err = one->err;
                return -1;
            }
    }
    return 0;
}

static int each_change(struct admin *a, struct moves *m, move_step_fn *step, struct err *err)
{
    if (m->is_parallel)
        return change_together(a, m, step, err);
    for (size_t i = 0; i < m->count; i++)
        if (is_due(m, i) && step(&m->client, &m->all[i], err) && set_aside(m, i, err))
            return -1;
    return 0;
}

/* Moves the writes of a topic to its new queues. Signals are blocked meanwhile, as the queues of an ordered topic
 * refuse messages between the steps. */
static int switch_whole(struct rmq_client *c, struct rmq_scale *s, struct err *err)
{
    sigset_t ends, before;
    sigemptyset(&ends);
    sigaddset(&ends, SIGINT);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &ends, &before);
    int rc = rmq_scale_switch(c, s, err);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc;
}

static int interrupted(struct err *err)
{
    const struct err why = *err;
    return err_set(err, why.code, "%s; the same command continues", why.text);
}

static void wait_for_clients(struct admin *a, struct moves *m, int32_t wait_s)
{
    struct str *topics = need(arena_calloc(&m->client.arena, (m->count + 1) * sizeof *topics));
    size_t count = 0;
    for (size_t i = 0; i < m->count; i++)
        if (is_due(m, i))
            topics[count++] = m->topics[i];
    queues_wait(a, wait_s, topics, count);
}

static void give_groups(struct moves *m)
{
    struct map pairs = {0};
    for (size_t i = 0; m->count > 1 && i < m->count; i++)
        if (is_due(m, i))
            rmq_scale_give_groups(&m->client, &m->all[i], &pairs);
    map_free(&pairs, NULL);
}

/* Moves the queues of all topics as planned. An ordered topic can need a second round, if its producers have to change
 * to another broker twice. */
static int change(struct admin *a, struct moves *m, int32_t wait_s, struct err *err)
{
    for (int round = 0; round < ROUNDS && any_changes(m); round++) {
        int64_t began = clock_mono_ms();
        give_groups(m);
        if (each_change(a, m, rmq_scale_open, err))
            return -1;
        if (wait_s) {
            wait_for_clients(a, m, wait_s);
            began = clock_mono_ms();
        }
        if (each_change(a, m, switch_whole, err))
            return -1;
        output_progress(&a->out, "new messages go to the new places, after %lld ms",
                        (long long)(clock_mono_ms() - began));
        m->changed_ms = clock_mono_ms();
        if (moves_look(a, m, err))
            return -1;
    }
    return 0;
}

/* What keeps topics on the brokers that they leave. */
struct hold {
    size_t brokers;
    int64_t unread;              /* in their queues */
    struct remains counted;      /* the sum of their own counts */
    const struct err *uncounted; /* why one of them has not counted */
    bool stays;                  /* a topic stays on a broker until the user decides */
    bool forwards;               /* an ordered topic needs a further change */
};

static void add_hold(const struct rmq_scale *s, struct hold *h)
{
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++) {
        if (!rmq_scale_goes(s, b))
            continue;
        const bool stays = rmq_scale_stays(s, b) && !rmq_scale_forwards(s, b);
        h->stays |= stays;
        h->forwards |= rmq_scale_forwards(s, b);
        if (stays && b->left == 0 && b->waiting == 0)
            continue;
        h->brokers++;
        h->unread += b->left;
        if (b->uncounted && !stays)
            h->uncounted = b->uncounted;
        for (enum remains_kind kind = stays ? REMAINS_UNREAD : 0; b->remains && kind < REMAINS_KINDS; kind++)
            if (remains_hold(b->remains, kind, s->consent))
                remains_add(&h->counted, kind, b->remains->of[kind]);
    }
}

/* Returns a number that changes with what the user is told. */
static int64_t sum_of(const struct hold *h)
{
    int64_t sum = h->unread + (h->uncounted != NULL);
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++)
        sum += h->counted.of[kind].messages * (kind + 2);
    return sum;
}

/* Deletes each topic from brokers that it has left and that have no more messages of it. */
static int clean(struct moves *m, struct hold *h, struct err *err)
{
    /* Java's brokers do not record when they stopped taking messages, so wait until all clients know the new route. */
    bool early = m->changed_ms && clock_mono_ms() - m->changed_ms < CLIENTS_S * 1000;
    int64_t began = clock_mono_ms() - m->look_ms;
    *h = (struct hold){0};
    for (size_t i = 0; i < m->count; i++) {
        struct rmq_scale *s = &m->all[i];
        size_t removed;
        if (!early && !m->stuck[i] && rmq_scale_clean(&m->client, s, &removed, err) && set_aside(m, i, err))
            return -1;
        if (!m->stuck[i])
            add_hold(s, h);
    }
    /* The looks should keep brokers busy for a tenth of the time at most. With many topics that would mean hours. */
    m->pause_ms = FINISH_S * 1000 + min_i64(10 * (clock_mono_ms() - began), PAUSE_MAX_MS);
    return 0;
}

/* Reads the state of the topics again, while --finish waits until the messages on the former brokers are consumed.
 * Retries while brokers restart. Fails if another command has moved a topic. */
static int look_later(struct admin *a, struct moves *m, struct err *err)
{
    for (int64_t until_ms = clock_mono_ms() + RESTART_S * 1000; moves_look(a, m, err);) {
        if (clock_mono_ms() >= until_ms)
            return interrupted(err);
        thread_sleep_ms(FINISH_S * 1000);
    }
    for (size_t i = 0; i < m->count; i++)
        for (size_t k = 0; !m->stuck[i] && k < m->all[i].count; k++)
            if (m->all[i].brokers[k].next != m->all[i].brokers[k].queues)
                return err_set(err, EAGAIN,
                               "another command has moved topic %.*s meanwhile, so this one ends; repeat it if its "
                               "plan still holds",
                               STR_ARG(m->topics[i]));
    return 0;
}

static void say_unsure_at(struct admin *a, struct str topic, const struct rmq_carrier *b)
{
    output_progress(
        &a->out,
        "%.*s started, or got topics such as %.*s, while another broker was missing, and keeps the messages for groups that it could "
        "not ask for. This ends when that broker is back, or after fileReservedTime (3 days at "
        "least). If it is gone for good, run cleanGoneBrokers. If no such group needs them: crocket admin updateTopic -b %s -t %.*s -a -" LOCAL_UNASKED,
        STR_ARG(b->name), STR_ARG(topic), b->address, STR_ARG(topic));
}

static void say_unsure(struct admin *a, const struct moves *m)
{
    for (const struct rmq_scale *s = m->all; s < m->all + m->count; s++)
        for (const struct rmq_carrier *b = s->brokers; !m->stuck[s - m->all] && b < s->brokers + s->count; b++)
            if (b->is_unsure && b->left && rmq_scale_goes(s, b)) {
                say_unsure_at(a, s->topic, b);
                return;
            }
}

/* Returns the number of groups. */
static size_t say_groups(struct admin *a, struct moves *m)
{
    struct rmq_awaited_groups all = {0};
    struct err err;
    for (size_t i = 0; i < m->count; i++)
        if (!m->stuck[i] && rmq_awaited_add(&m->client, &m->all[i], &all, &err)) {
            output_progress(&a->out, "cannot list the groups that have messages there: %s", err.text);
            return 0;
        }
    rmq_awaited_end(&m->client, &all);
    for (size_t i = 0; i < all.count && i < NAMED_MAX; i++) {
        const struct rmq_awaited *g = &all.items[i];
        if (g->is_deleted)
            output_progress(
                &a->out,
                "group %.*s was deleted, but its offsets keep %lld messages, such as of %.*s. If it will not "
                "come back: crocket admin deleteSubGroup -c %.*s -g %.*s -r true",
                STR_ARG(g->group), (long long)g->messages, STR_ARG(g->topic), STR_ARG(g->cluster), STR_ARG(g->group));
        else
            output_progress(
                &a->out,
                "group %.*s has %lld messages to consume, such as of %.*s: its consumers have to run, or delete it",
                STR_ARG(g->group), (long long)g->messages, STR_ARG(g->topic));
    }
    if (all.count > NAMED_MAX)
        output_progress(&a->out, "%zu more groups have messages there", all.count - NAMED_MAX);
    return all.count;
}

/* Each line names the end of its wait, or what brings it about. */
static void say_hold(struct admin *a, struct moves *m, const struct hold *h)
{
    char text[REMAINS_TEXT];
    if (h->unread) {
        output_progress(&a->out, "%lld messages still wait to be consumed where it leaves", (long long)h->unread);
        say_unsure(a, m);
    }
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++)
        if (h->counted.of[kind].messages && kind != REMAINS_UNREAD)
            output_progress(&a->out, "still there: %s", remains_text(&h->counted, kind, text));
    if (say_groups(a, m) == 0 && h->counted.of[REMAINS_UNREAD].messages)
        output_progress(&a->out, "still there: %s", remains_text(&h->counted, REMAINS_UNREAD, text));
    if (h->uncounted)
        output_progress(&a->out, "%s", h->uncounted->text);
    if (sum_of(h) == 0)
        output_progress(
            &a->out,
            "no message is left where it leaves; it stays there until clients know the new route, for about %d s",
            CLIENTS_S);
}

void moves_say_kept(struct admin *a, struct str broker, const struct remains *r)
{
    char text[REMAINS_TEXT];
    for (enum remains_kind kind = 0; kind < REMAINS_UNREAD; kind++) {
        const struct remains_part *p = &r->of[kind];
        if (remains_hold(r, kind, moves_consent(a)))
            output_progress(&a->out, "%.*s keeps %s", STR_ARG(broker), remains_text(r, kind, text));
        else if (p->messages && kind != REMAINS_BROADCAST)
            output_progress(&a->out, "%.*s gives up %lld %s, such as of topic %.*s, when no group waits for them",
                            STR_ARG(broker), (long long)p->messages, remains_name(kind), STR_ARG(p->topic));
    }
}

/* Prints that for each broker that topics leave, as the sum of these topics. */
static void say_kept(struct admin *a, const struct moves *m)
{
    for (const struct str *name = m->masters; name && name < m->masters + m->master_count; name++) {
        const struct err *uncounted = NULL;
        struct remains sum = {0};
        for (size_t i = 0; i < m->count; i++) {
            const struct rmq_carrier *b = m->stuck[i] ? NULL : rmq_scale_broker(&m->all[i], *name);
            if (b && b->uncounted && b->uncounted->code == ENOTSUP)
                uncounted = b->uncounted;
            for (enum remains_kind kind = 0; b && b->remains && kind < REMAINS_UNREAD; kind++)
                remains_add(&sum, kind, b->remains->of[kind]);
        }
        moves_say_kept(a, *name, &sum);
        if (uncounted)
            output_progress(&a->out, "%s", uncounted->text);
    }
}

/* Only --finish claims that the topics have left. */
static int check_stays(const struct moves *m, struct err *err)
{
    for (size_t i = 0; m->finishes && i < m->count; i++)
        if (!m->stuck[i] && rmq_scale_check_stays(&m->all[i], err))
            return -1;
    return 0;
}

static int end_moves(struct admin *a, const struct moves *m, const struct hold *last, bool has_waited, struct err *err)
{
    if (last->stays && (has_waited || m->changed_ms))
        say_kept(a, m); /* the numbers have grown since the start */
    if (say_stuck(m, err))
        return interrupted(err);
    if (check_stays(m, err))
        return -1;
    if (last->stays)
        output_progress(&a->out, "done, except for the retained messages; consumers still get them");
    else
        output_progress(&a->out, "%s",
                        has_waited ? "done: everything is consumed or has expired where it left" : "done");
    return 0;
}

/* Moves the topics. With --finish, repeats that until they have left their former brokers, as producers of an ordered
 * topic may have to wait before they change to another broker. */
int moves_run(struct admin *a, struct moves *m, struct err *err)
{
    int32_t wait_s;
    struct hold now;
    int64_t told = -1;
    if (queues_wait_option(a, &wait_s, err))
        return -1;
    if (skip_refused(a, m, err) || check_users(a, m, err))
        return -1;
    warn_of_compaction(a, m);
    moves_print(a, m);
    say_kept(a, m);
    if (args_has(&a->args, "dry-run"))
        return say_stuck(m, err) ? -1 : check_stays(m, err);
    if (rmq_scale_revive(&m->client, m->all, m->count, err))
        return -1;
    for (int others = 0;;) {
        if (change(a, m, wait_s, err) || clean(m, &now, err)) {
            if (!is_overtaken(err) || others++ == OTHERS_MAX || moves_look(a, m, err))
                return interrupted(err);
            continue;
        }
        skip_masterless(m);
        if (now.brokers == 0 || (m->finishes && now.stays && !now.forwards))
            return end_moves(a, m, &now, told >= 0, err);
        if (sum_of(&now) != told)
            say_hold(a, m, &now);
        told = sum_of(&now);
        if (!m->finishes) {
            output_progress(
                &a->out,
                "consumers still get them; the same command removes the topic there when they are done (--finish waits)");
            return say_stuck(m, err) ? interrupted(err) : 0;
        }
        thread_sleep_ms(m->pause_ms);
        m->plan = m->later ? m->later : m->plan;
        if (look_later(a, m, err))
            return -1;
    }
}

int moves_make(struct admin *a, struct moves *m, struct err *err)
{
    int rc = moves_look(a, m, err) ? -1 : moves_run(a, m, err);
    moves_free(m);
    return rc;
}

void moves_free(struct moves *m)
{
    rmq_free(&m->client);
    movers_free(m->movers);
}

/* ---- plans that several commands have ---- */

int moves_of_all_topics(struct admin *a, struct moves *m, struct err *err)
{
    struct str *topics;
    if (rmq_scale_topics(&a->client, &topics, &m->count, err))
        return -1;
    m->topics = topics;
    return 0;
}

int moves_without_brokers(struct admin *a, const struct moves *m, struct rmq_scale *s, struct err *err)
{
    return rmq_scale_without(&a->client, s, m->brokers, err);
}
