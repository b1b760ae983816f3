/* The broker's balance of each topic and group against what the clients know. */
#include "ops.h"

#include "broker/admin/balance.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"

static const struct net_address nobody;
static const struct caller admin = {.peer = &nobody};

static struct balance balance_of(struct clients *c, const char *group, const char *topic)
{
    struct balance b;
    struct refusal no;
    struct str of = topic ? str_from(topic) : STR_NULL;
    CHECK(c->w, group_balance(c->w->b, &admin, str_from(group), of, &b, &no), "no balance of %s: %s", group, no.text);
    SAY(c->w,
        "%s in %s: %" PRId64 " stored, %" PRId64 " consumed, %" PRId64 " in work, %" PRId64 " retries, %" PRId64
        " dead, %" PRId64 " unread, %" PRId64 " expired, %" PRId64 " not read, %" PRId64 " ahead",
        group, topic ? topic : "all topics", b.stored, b.consumed, b.in_work, b.retries, b.dead, b.unread, b.expired,
        b.not_read, b.ahead);
    CHECK(c->w,
          b.stored == b.consumed + b.in_work + b.retries + b.dead + b.unread && b.ahead == 0 && b.expired == 0 &&
              b.discarded == 0 && b.not_read == 0,
          "the balance of %s in %s does not add up", group, topic ? topic : "all topics");
    return b;
}

/* ---- in the middle of everything ---- */

static void readers_are_known(struct clients *c)
{
    for (int i = 0; i < READERS; i++) {
        const struct reader *r = &c->readers[i];
        int64_t committed = 0;
        for (int q = 0; q < topic_facts[r->topic].queues; q++)
            committed += r->committed[q];
        struct balance b = balance_of(c, r->group, topic_facts[r->topic].name);
        CHECK(c->w, b.consumed == committed, "%s has consumed %" PRId64 " messages of %s, the broker says %" PRId64,
              r->group, committed, topic_facts[r->topic].name, b.consumed);
    }
}

/* What was popped and not acknowledged is in work, or waits for another attempt. */
static void pops_are_known(struct clients *c)
{
    static bool seen[MESSAGES_MAX];
    struct balance b = balance_of(c, "GPOP", "T");
    int64_t open = 0, unsure = c->lost_pops;
    memset(seen, 0, sizeof seen);
    for (int i = c->delivery_count; i-- > 0;) {
        const struct delivery *d = &c->deliveries[i];
        open += !seen[d->id] && !d->acked && !d->unsure; /* its last delivery */
        unsure += d->unsure || d->spare;
        seen[d->id] = true;
    }
    CHECK(c->w, b.in_work + b.retries >= open && (unsure || b.in_work + b.retries == open),
          "GPOP has %" PRId64 " open messages, the broker says %" PRId64 " in work and %" PRId64 " retries", open,
          b.in_work, b.retries);
}

/* kind: LEVEL or TIMED */
static void times_are_known(struct clients *c, enum kind kind, int64_t told)
{
    int64_t waiting = 0, more = 0, recalls = 0;
    for (int i = 0; i < c->m->count; i++) {
        const struct message *x = &c->m->messages[i];
        bool sure = x->stored && !x->withdrawing && x->not_before > clock_wall_ms();
        waiting += x->kind == kind && sure;
        more += x->kind == kind && !sure && (x->copies == 0 || x->may_repeat);
        /* A recall is stored twice (timer/recall.c), and subtracted twice until the time of its message. */
        recalls += x->kind == kind && x->withdrawing;
    }
    CHECK(c->w, c->m->clock_went_back || (told >= waiting - recalls && told <= waiting + more),
          "%" PRId64 " to %" PRId64 " messages of T wait for their %s, the broker says %" PRId64, waiting,
          waiting + more, kind == LEVEL ? "delay" : "time", told);
}

void balance_is_known(struct clients *c)
{
    struct timer_progress timed;
    world_pass(c->w, 2000); /* the broker learns a little later what is in its log */
    if (world_dead(c->w))
        return;
    readers_are_known(c);
    pops_are_known(c);
    times_are_known(c, LEVEL, schedule_waiting(c->w->b->schedule, STR_LIT("T")));
    timer_progress(c->w->b->timer, &timed);
    times_are_known(c, TIMED, timed.waiting + timed.offset_behind);
    if (!c->m->died)
        times_are_known(c, TIMED, timer_waiting(c->w->b->timer, STR_LIT("T")));
}

/* ---- the end ---- */

static void all_is_consumed(struct clients *c, const char *group, enum topic_id t)
{
    int64_t stored = 0;
    for (int q = 0; q < topic_facts[t].queues; q++)
        stored += c->m->end[t][q];
    struct balance b = balance_of(c, group, topic_facts[t].name);
    CHECK(c->w, b.stored == stored && b.consumed == stored,
          "%s has consumed all %" PRId64 " messages of %s, the broker says %" PRId64 " of %" PRId64, group, stored,
          topic_facts[t].name, b.consumed, b.stored);
}

void balance_final(struct clients *c)
{
    for (int i = 0; i < READERS; i++)
        all_is_consumed(c, c->readers[i].group, c->readers[i].topic);
    all_is_consumed(c, "GPOP", TOPIC_T);
    all_is_consumed(c, "GORDERPOP", TOPIC_O);
    struct balance all = balance_of(c, "GPULL", NULL);
    CHECK(c->w, all.dead == c->m->end[TOPIC_DLQ][0] && all.retries == 0 && all.in_work == 0,
          "GPULL has %" PRId64 " dead letters, the broker says %" PRId64, c->m->end[TOPIC_DLQ][0], all.dead);
    for (enum topic_id t = 0; t < TOPICS; t++)
        CHECK(c->w, timed_messages(c->w->b, str_from(topic_facts[t].name)) == 0,
              "nothing waits for its time, the broker says %" PRId64 " of %s",
              timed_messages(c->w->b, str_from(topic_facts[t].name)), topic_facts[t].name);
}
