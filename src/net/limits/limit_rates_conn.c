/* Quotas of a connection: its accounts are charged once in each round of the loop, and it is not read while one of them
 * is above its limit. */
#include "base/log.h"
#include "net/loop_internal.h"
#include "net/trusted.h"
#include <errno.h>
#include <string.h>

enum {
    WAIT_MS = 1000, /* longest pause in reading: clients would take a longer one for a failure */
    MS_NS = 1000000,
};

static const char *const kinds[QUOTA_KINDS] = {"client", "address", "user"};
static const struct {
    const char *key, *what;
} units[QUOTA_UNITS] = {{"Bytes", "bytes"}, {"Requests", "requests"}};

static int64_t now_ns(const struct net_conn *c)
{
    return c->loop->now_ms * MS_NS;
}

static bool has_quotas(const struct net_conn *c)
{
    return c->protocol->quotas && quotas_are_on(c->protocol->quotas) && !c->quota.unlimited;
}

static struct quota_account *account_of(struct net_conn *c, int whose)
{
    struct quota_shared **shared = &c->quota.shared[whose];
    if (whose == QUOTA_CLIENT)
        return &c->quota.own;
    if (whose == QUOTA_ADDRESS && *shared == NULL)
        *shared = quota_take(c->protocol->quotas, QUOTA_ADDRESS, net_host_bytes(&c->peer), now_ns(c));
    return *shared ? &(*shared)->account : NULL;
}

/* Adds usage to the connection's accounts. Returns the ms until all are back under their limits, and stores which limit
 * takes longest. */
static int64_t add_usage(struct net_conn *c, const int64_t *usage)
{
    int64_t longest = 0;
    for (int i = 0; i < QUOTA_KINDS * QUOTA_UNITS; i++) {
        int w = i / QUOTA_UNITS, u = i % QUOTA_UNITS;
        int64_t limit = quotas_a_second(c->protocol->quotas, (enum quota_whose)w, (enum quota_unit)u);
        struct quota_account *a = limit > 0 ? account_of(c, w) : NULL;
        if (a == NULL)
            continue;
        int64_t used = usage[u] > 0 ? usage[u] : 0;
        int64_t wait = quota_use(a, (enum quota_unit)u, used, limit, now_ns(c));
        if (wait <= longest)
            continue;
        longest = wait;
        c->quota.whose = (uint8_t)w;
        c->quota.unit = (uint8_t)u;
    }
    return (longest + MS_NS - 1) / MS_NS;
}

static int64_t charge_accounts(struct net_conn *c)
{
    int64_t ms = add_usage(c, c->quota.used);
    if (c->quota.shared[QUOTA_USER] == NULL && c->quota.used[QUOTA_BYTES] > 0)
        c->quota.unclaimed += c->quota.used[QUOTA_BYTES];
    for (int u = 0; u < QUOTA_UNITS; u++)
        c->quota.used[u] = c->quota.used[u] < 0 ? c->quota.used[u] : 0;
    return ms;
}

static void pause_reading(struct net_conn *c, int64_t ms)
{
    if (ms <= 0 || c->close_why || c->quota.wait.heap_index)
        return;
    /* Wait longer for the rest of a long message, as sending it again would take as long. */
    if (ms > WAIT_MS && c->want < NET_LARGE_FRAME)
        ms = WAIT_MS;
    c->last_active_ms = c->loop->now_ms + ms;
    c->quota.waited = true;
    net_conn_pause(c);
    net_timer_set(c->loop, &c->quota.wait, ms);
}

static void wait_over(struct net_loop *l, struct net_timer *t)
{
    struct net_conn *c = LIST_ENTRY(t, struct net_conn, quota.wait);
    net_conn_resume(c);
    if (c->want >= NET_LARGE_FRAME && has_quotas(c))
        pause_reading(c, charge_accounts(c));
}

void quota_conn_init(struct net_conn *c)
{
    c->quota.wait.fn = wait_over;
    c->quota.unlimited = c->protocol->quotas && !quotas_hold_for(c->protocol->quotas, &c->peer);
}

void quota_before_read(struct net_conn *c)
{
    if (!c->quota.waited)
        return;
    c->quota.waited = has_quotas(c) && charge_accounts(c) > 0;
    c->quota.refused = c->quota.waited && c->want < NET_LARGE_FRAME;
    c->quota.unsent = (int64_t)net_conn_unsent(c);
}

void quota_after_read(struct net_conn *c)
{
    if (!has_quotas(c)) {
        memset(c->quota.used, 0, sizeof c->quota.used);
        return;
    }
    /* Do not charge refused requests and their answers, or the client would never get back under its limit. */
    if (c->quota.refused) {
        int64_t answers = (int64_t)net_conn_unsent(c) - c->quota.unsent;
        c->quota.used[QUOTA_BYTES] = answers > 0 ? -answers : 0;
        c->quota.used[QUOTA_REQUESTS] = 0;
        c->quota.refused = false;
    }
    pause_reading(c, charge_accounts(c));
}

void quota_after_write(struct net_conn *c)
{
    if (c->quota.used[QUOTA_BYTES] > 0 && has_quotas(c))
        pause_reading(c, charge_accounts(c));
}

void quota_conn_free(struct net_conn *c)
{
    net_timer_cancel(c->loop, &c->quota.wait);
    for (int i = 0; i < QUOTA_KINDS; i++)
        quota_give(c->protocol->quotas, c->quota.shared[i]);
}

/* ---- functions called by protocols ---- */

void quota_count_request(struct net_conn *c)
{
    net_assert_on_loop(c->loop);
    c->quota.used[QUOTA_REQUESTS]++;
}

bool quota_is_unlimited(const struct net_conn *c)
{
    return c->quota.unlimited;
}

void quota_set_user(struct net_conn *c, struct str name)
{
    struct quota_shared **user = &c->quota.shared[QUOTA_USER];
    net_assert_on_loop(c->loop);
    name.len = name.len < QUOTA_NAME_MAX ? name.len : QUOTA_NAME_MAX;
    if (!has_quotas(c) || (*user ? str_eq(str_make((*user)->name, (*user)->len), name) : name.len == 0))
        return;
    quota_give(c->protocol->quotas, *user);
    *user = name.len ? quota_take(c->protocol->quotas, QUOTA_USER, name, now_ns(c)) : NULL;
}

bool quota_refuses_at_once(struct net_conn *c, struct err *err)
{
    static const int64_t nothing[QUOTA_UNITS];
    net_assert_on_loop(c->loop);
    if (!has_quotas(c))
        return false;
    c->quota.refused |= add_usage(c, nothing) > WAIT_MS;
    c->quota.unsent = (int64_t)net_conn_unsent(c);
    int64_t limit = quotas_a_second(c->protocol->quotas, QUOTA_USER, QUOTA_BYTES);
    if (!c->quota.refused && limit > 0 && c->quota.shared[QUOTA_USER])
        (void)quota_use(account_of(c, QUOTA_USER), QUOTA_BYTES, c->quota.unclaimed, limit, now_ns(c));
    c->quota.unclaimed = 0;
    return quota_refuses(c, err);
}

bool quota_refuses(const struct net_conn *c, struct err *err)
{
    const char *whose = kinds[c->quota.whose], *key = units[c->quota.unit].key, *what = units[c->quota.unit].what;
    const struct quota_shared *user = c->quota.shared[QUOTA_USER];
    char peer[64];
    if (__builtin_expect(!c->quota.refused, 1))
        return false;
    struct str name = c->quota.whose == QUOTA_CLIENT         ? str_make(peer, net_address_format(&c->peer, peer))
                      : c->quota.whose == QUOTA_USER && user ? str_make(user->name, user->len)
                                                             : net_address_host(&c->peer, peer);
    err_set(
        err, EBUSY,
        "the %s %.*s has used up its %lld %s a second (%s%sPerSecond in the configuration of this server): send and "
        "fetch less at a time, or have the limit raised",
        whose, STR_ARG(name),
        (long long)quotas_a_second(c->protocol->quotas, (enum quota_whose)c->quota.whose,
                                   (enum quota_unit)c->quota.unit),
        what, whose, key);
    LOG_LIMITED(LOG_WARN, "net", "refused requests: %s", err->text);
    return true;
}
