#include "cli/server/machine_numbers.h"

#include <assert.h>

/* The responses of the machines of one cluster, with NULL for the others. */
struct cluster_responses {
    const struct machine_response *of[MACHINES_MAX];
    int64_t id;
    size_t count, with_log;
    bool decides; /* it has a leader, or an operator has chosen its survivor */
};

static bool has_log(const struct machine_response *r)
{
    return r && r->phase != MACHINE_WAITS && r->phase != MACHINE_JOINS;
}

static bool decides(const struct machine_response *r)
{
    return r->has_leader || r->phase == MACHINE_SURVIVOR;
}

static struct cluster_responses choose_cluster(const struct machines *m, const struct machine_evidence *e)
{
    struct cluster_responses c = {0};
    for (const struct machine_response *r = e->responses; r < e->responses + m->count; r++)
        if (r->responds && r->cluster_id && (c.id == 0 || decides(r)))
            c.id = r->cluster_id;
    for (size_t i = 0; i < m->count; i++) {
        const struct machine_response *r = &e->responses[i];
        if (!r->responds || (r->cluster_id && r->cluster_id != c.id))
            continue;
        c.of[i] = r;
        c.count++;
        c.with_log += has_log(r);
        c.decides |= decides(r);
    }
    return c;
}

static int number_in(const struct machines *table, const struct machine *machine)
{
    const struct machine *found = machines_find(table, machine);
    return found ? found->number : NO_NUMBER;
}

/* Returns whether a working cluster has another machine under this number. Such a majority has the whole log. */
static bool is_taken(const struct machines *m, const struct cluster_responses *c, int number)
{
    for (size_t twin = 0; twin < m->count; twin++) {
        size_t agree = 0;
        if (!has_log(c->of[twin]) || c->of[twin]->number != number)
            continue;
        for (size_t i = 0; i < m->count; i++)
            agree += c->of[i] && c->of[i]->has_leader && number_in(&c->of[i]->table, &m->list[twin]) == number;
        if (agree > m->count / 2)
            return true;
    }
    return false;
}

/* Does nothing if the machine has a number already, or another one has this number. So the first offer counts. */
static void offer(struct machines *m, size_t machine, int number)
{
    for (size_t i = 0; i < m->count; i++)
        if (m->list[i].number == number)
            return;
    if (m->list[machine].number == NO_NUMBER)
        m->list[machine].number = number;
}

static void offer_table(struct machines *m, const struct machines *table)
{
    for (size_t i = 0; i < m->count; i++)
        offer(m, i, number_in(table, &m->list[i]));
}

static void offer_to_any(struct machines *m, int number)
{
    for (size_t i = 0; i < m->count; i++)
        offer(m, i, number);
}

static void offer_all(struct machines *m, const struct cluster_responses *c, const struct machines *saved)
{
    const struct machines *tables[2 * MACHINES_MAX + 1] = {saved};
    size_t count = 1;
    /* What machines say of themselves. Of two with one number, the known one keeps it. */
    for (size_t i = 0; i < m->count; i++)
        if (has_log(c->of[i]) && c->of[i]->number == number_in(saved, &m->list[i]))
            offer(m, i, c->of[i]->number);
    for (size_t i = 0; i < m->count; i++)
        if (has_log(c->of[i])) {
            offer(m, i, c->of[i]->number);
            tables[count++] = &c->of[i]->table;
        }
    for (size_t i = 0; i < m->count; i++)
        if (c->of[i] && c->of[i]->phase == MACHINE_JOINS) {
            offer(m, i, c->of[i]->number);
            tables[count++] = &c->of[i]->table;
        }
    /* The numbers that the addresses had. */
    for (size_t t = 0; t < count; t++)
        offer_table(m, tables[t]);
    /* New addresses take the numbers of those that have left the list, so that no group loses its home. */
    for (size_t t = 0; t < count; t++)
        for (size_t i = 0; i < tables[t]->count; i++)
            offer_to_any(m, tables[t]->list[i].number);
    for (int number = 0; number < MACHINES_MAX; number++)
        offer_to_any(m, number);
}

/* A new cluster needs a majority that agrees on the numbers, which lists with a typo may not do. */
static bool can_found(const struct machines *m, const struct cluster_responses *c)
{
    size_t agree = 1;
    for (size_t i = 0; i < m->count; i++)
        agree += c->of[i] && c->of[i]->number == m->list[i].number;
    return agree > m->count / 2;
}

enum numbering machines_assign(struct machines *m, const struct machine_evidence *e, int64_t *cluster_id)
{
    static const struct machines none;
    const struct cluster_responses c = choose_cluster(m, e);
    bool keeps = e->number != NO_NUMBER && !is_taken(m, &c, e->number);
    for (size_t i = 0; i < m->count; i++)
        m->list[i].number = keeps && i == m->self ? e->number : NO_NUMBER;
    offer_all(m, &c, keeps ? &e->saved : &none);
    for (size_t i = 0; i < m->count; i++)
        assert(m->list[i].number != NO_NUMBER);
    *cluster_id = c.id;
    if (e->number != NO_NUMBER)
        return keeps ? NUMBER_KEPT : NUMBER_TAKEN;
    if (c.decides || c.with_log > m->count / 2)
        return NUMBER_GIVEN;
    if (c.with_log && c.id && c.count == m->count - 1) /* no machine of the list can know more */
        return NUMBER_GIVEN_BY_MINORITY;
    if (c.id || m->has_met_cluster) /* the survivor may be restarting */
        return NUMBER_WAITS_FOR_MAJORITY;
    return can_found(m, &c) ? NUMBER_GIVEN : NUMBER_WAITS_FOR_OTHERS;
}
