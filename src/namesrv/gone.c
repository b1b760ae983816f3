#include "namesrv/gone.h"

#include <stdlib.h>

struct missed {
    struct list node;
    struct str broker_name, addr, cluster; /* stored after the struct */
    int64_t id;
    enum gone_how how;
    bool may_have_moved; /* a master: an unknown slave of its group has registered since */
    int64_t since_ms;
    char *trouble; /* why it cannot open its ports; NULL: it has not said that */
    int64_t told_ms;
};

void gone_init(struct gone *g)
{
    list_init(&g->all);
    g->count = 0;
}

static void forget(struct gone *g, struct missed *m)
{
    list_del(&m->node);
    free(m->trouble);
    free(m);
    g->count--;
}

static struct missed *oldest(const struct gone *g)
{
    return LIST_ENTRY(g->all.next, struct missed, node);
}

void gone_free(struct gone *g)
{
    while (g->count)
        forget(g, oldest(g));
}

void gone_add(struct gone *g, const struct gone_broker *b, enum gone_how how, int64_t since_ms)
{
    gone_forget(g, b->broker_name, b->id, b->addr);
    if (g->count >= GONE_MAX)
        forget(g, oldest(g));
    struct missed *m = malloc(sizeof *m + b->broker_name.len + b->addr.len + b->cluster.len + 1);
    if (m == NULL)
        return;
    char *at = (char *)(m + 1);
    *m = (struct missed){.id = b->id, .how = how, .since_ms = since_ms};
    m->broker_name = str_put(&at, b->broker_name);
    m->addr = str_put(&at, b->addr);
    m->cluster = str_put(&at, b->cluster);
    list_add_tail(&g->all, &m->node);
    g->count++;
}

void gone_tell(struct gone *g, const struct gone_broker *b, int64_t now_ms)
{
    struct missed *found = NULL;
    LIST_EACH(m, &g->all, struct missed, node)
        found = str_eq(m->addr, b->addr) ? m : found;
    if (found == NULL)
        gone_add(g, b, GONE_DIED, now_ms);
    LIST_EACH(m, &g->all, struct missed, node)
        if (str_eq(m->addr, b->addr)) {
            free(m->trouble);
            m->trouble = str_dupz(b->trouble);
            m->told_ms = now_ms;
            m->how = GONE_DIED;
        }
}

/* Only registrations name the cluster. */
bool gone_has(const struct gone *g, struct str broker_name, struct str addr)
{
    LIST_EACH(m, &g->all, struct missed, node)
        if (m->cluster.len && str_eq(m->broker_name, broker_name) && (str_is_null(addr) || str_eq(m->addr, addr)))
            return true;
    return false;
}

bool gone_any_expected(const struct gone *g, int64_t now_ms, bool or_stopped,
                       bool (*wanted)(const void *arg, struct str broker_name), const void *arg)
{
    LIST_EACH(m, &g->all, struct missed, node)
        if ((m->since_ms > now_ms || (or_stopped && m->how == GONE_STOPPED_EARLIER)) && wanted(arg, m->broker_name))
            return true;
    return false;
}

void gone_note_newcomer(struct gone *g, struct str broker_name)
{
    gone_forget_group(g, broker_name, GONE_NO_ID);
    LIST_EACH(m, &g->all, struct missed, node)
        m->may_have_moved |= str_eq(m->broker_name, broker_name);
}

void gone_depose(struct gone *g, struct str broker_name)
{
    LIST_EACH_SAFE(m, &g->all, struct missed, node) {
        if (m->id != 0 || m->cluster.len == 0 || !str_eq(m->broker_name, broker_name))
            continue;
        if (m->may_have_moved)
            forget(g, m);
        else
            m->id = GONE_NO_ID;
    }
}

void gone_forget_group(struct gone *g, struct str broker_name, int64_t most_id)
{
    LIST_EACH_SAFE(m, &g->all, struct missed, node)
        if (m->id <= most_id && str_eq(m->broker_name, broker_name))
            forget(g, m);
}

void gone_forget(struct gone *g, struct str broker_name, int64_t id, struct str addr)
{
    LIST_EACH_SAFE(m, &g->all, struct missed, node)
        if (str_eq(m->addr, addr) || (m->id == id && id != GONE_NO_ID && str_eq(m->broker_name, broker_name)))
            forget(g, m);
}

static bool has_trouble(const struct missed *m, int64_t now_ms)
{
    return m->trouble && now_ms - m->told_ms < GONE_TOLD_MS;
}

void gone_keep_members(struct gone *g, struct str broker_name, int64_t now_ms,
                       bool (*is_member)(const void *arg, struct str addr), const void *arg)
{
    LIST_EACH_SAFE(m, &g->all, struct missed, node)
        if (str_eq(m->broker_name, broker_name) && !has_trouble(m, now_ms) && !is_member(arg, m->addr))
            forget(g, m);
}

static struct gone_broker *add_row(struct gone_brokers *out, const struct missed *m, int64_t now_ms)
{
    int64_t age = now_ms - m->since_ms;
    if (age < 0)
        return &out->expected[out->expected_count++];
    if (m->id == GONE_NO_ID && !has_trouble(m, now_ms))
        return &out->stopped[out->stopped_count++];
    if (has_trouble(m, now_ms) || (m->how == GONE_DIED && age < GONE_DEAD_MS))
        return &out->items[out->count++];
    return age < GONE_RESTART_MS ? &out->restarting[out->restarting_count++] : &out->stopped[out->stopped_count++];
}

bool gone_list(const struct gone *g, struct arena *arena, int64_t now_ms, struct gone_brokers *out)
{
    size_t n = g->count;
    struct gone_broker *rows = arena_alloc(arena, (4 * n + 1) * sizeof *rows);
    if (rows == NULL)
        return false;
    *out = (struct gone_brokers){
        .items = rows, .restarting = rows + n, .stopped = rows + 2 * n, .expected = rows + 3 * n, .has_stopped = true};
    LIST_EACH(m, &g->all, struct missed, node)
        *add_row(out, m, now_ms) = (struct gone_broker){
            .broker_name = arena_str(arena, m->broker_name),
            .addr = arena_str(arena, m->addr),
            .id = m->id,
            .for_ms = now_ms > m->since_ms ? now_ms - m->since_ms : 0,
            .trouble = has_trouble(m, now_ms) ? arena_str(arena, str_from(m->trouble)) : STR_NULL,
            .cluster = arena_str(arena, m->cluster),
        };
    return arena_ok(arena);
}
