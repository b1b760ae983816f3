/*
 * Each line is an object with one of the members "lock", "pop", "flight" and "subscriber", in this order of importance.
 * Others are ignored. A page begins with {"now":MS}, the wall clock of the former master: invisible times end by that
 * clock, so the next master corrects them by the difference to its own. {"reopened":true} says that the former master has
 * restarted since it led, so the log knows better.
 */
#include "broker/life/leases.h"

#include "base/json/json.h"
#include "broker/access/master_lease.h"
#include "broker/broker_int.h"
#include "broker/client/lock_manager.h"
#include "broker/grant/grant_log.h"
#include "broker/life/grants.h"
#include "broker/lite/lite_leases.h"
#include "broker/pop/pop_leases.h"
#include <errno.h>
#include <stdlib.h>

enum { PAGE_BYTES = 1 << 20 };

struct leases {
    pthread_mutex_t lock;
    struct buf snapshot;      /* from the first page to the last */
    bool is_intact;           /* the pages taken so far lack nothing */
    _Atomic int64_t taken_at; /* end of the log when all leases of a former master were taken over; -1: they were not */
};

struct leases *leases_new(void)
{
    struct leases *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    pthread_mutex_init(&l->lock, NULL);
    l->taken_at = -1;
    return l;
}

void leases_free(struct leases *l)
{
    if (l == NULL)
        return;
    buf_free(&l->snapshot);
    pthread_mutex_destroy(&l->lock);
    free(l);
}

static bool read_page(struct buf *snapshot, size_t from, struct buf *out, int64_t *next, struct refusal *no)
{
    if (!buf_ok(snapshot))
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for the leases");
    if (from && from >= snapshot->len)
        return refuse(no, REFUSED_INVALID_PARAMETER, "there is no such page of leases: begin with the first one");
    size_t end = snapshot->len - from > PAGE_BYTES ? from + PAGE_BYTES : snapshot->len;
    while (end < snapshot->len && snapshot->data[end - 1] != '\n')
        end++;
    buf_printf(out, "{\"now\":%lld}\n", (long long)clock_wall_ms());
    if (end > from)
        buf_add(out, snapshot->data + from, end - from);
    *next = end < snapshot->len ? (int64_t)end : 0;
    return buf_ok(out) || refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for the leases");
}

bool leases_read(struct broker *b, const struct caller *c, int64_t from, struct buf *out, int64_t *next,
                 struct refusal *no)
{
    struct leases *l = b->leases;
    if (!caller_may(c, MAY_GET, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (broker_leads(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "this broker still grants leases: ask when it has stepped down");
    pthread_mutex_lock(&l->lock);
    if (from == 0) {
        buf_free(&l->snapshot);
        if (!atomic_load(&b->grants->is_on))
            buf_add_lit(&l->snapshot, "{\"reopened\":true}\n");
        locks_write(b->locks, &l->snapshot);
        pop_leases_write(b, &l->snapshot);
        lite_flights_write(b->lite, &l->snapshot);
        lite_subscribers_write(b->lite, &l->snapshot);
        master_lease_write(b, &l->snapshot);
    }
    bool read = read_page(&l->snapshot, (size_t)from, out, next, no);
    if (!read || *next == 0)
        buf_free(&l->snapshot);
    pthread_mutex_unlock(&l->lock);
    return read;
}

static bool take_line(struct broker *b, const struct json *line, int64_t ahead_ms)
{
    static const char *const kinds[] = {"lock", "pop", "flight", "subscriber"};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (json_get(line, kinds[i]) && (str_is_null(json_str(line, kinds[i])) || str_is_null(json_str(line, "group"))))
            return false;
    return json_get(line, "lock")         ? locks_take(b->locks, line, json_i64(line, "age", 0))
           : json_get(line, "pop")        ? pop_lease_take(b, line, ahead_ms)
           : json_get(line, "flight")     ? lite_flight_take(b->lite, line, ahead_ms)
           : json_get(line, "subscriber") ? lite_subscriber_take(b->lite, line)
           : json_get(line, "setEpoch")   ? master_lease_take(b, line)
                                          : true;
}

int leases_take(struct broker *b, struct str page, bool first, struct err *err)
{
    struct arena a = {0};
    int64_t now = clock_wall_ms(), ahead_ms = 0;
    bool is_whole = first || b->leases->is_intact;
    int r = 0;
    if (first) {
        locks_drop(b->locks);
        grants_drop(b, true);
    }
    for (struct str text; r == 0 && str_split(&page, '\n', &text) && text.len; arena_reset(&a)) {
        const struct json *line = json_parse(&a, text, err);
        int64_t theirs = json_i64(line, "now", 0);
        is_whole &= !json_bool(line, "reopened", false);
        if (line == NULL)
            r = -1;
        else if (theirs > 0 && theirs < INT64_MAX / 8) /* times are shifted by it */
            ahead_ms = now - theirs;
        else if (!take_line(b, line, ahead_ms))
            r = err_set(err, EPROTO, "a lease is invalid, or there is no memory for it");
    }
    arena_free(&a);
    b->leases->is_intact = r == 0 && is_whole;
    atomic_store(&b->leases->taken_at, -1);
    return r;
}

void leases_complete(struct broker *b)
{
    if (b->leases->is_intact)
        atomic_store(&b->leases->taken_at, store_log_end(b->store));
}

void leases_settle(struct broker *b)
{
    grants_restore(b, atomic_exchange(&b->leases->taken_at, -1) == store_log_end(b->store));
    grants_drop(b, false);
}
