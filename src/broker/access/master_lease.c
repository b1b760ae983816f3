#include "broker/access/master_lease.h"

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "os/clock.h"

/* Time between the end of the lease and stepping down. The controllers may have to elect a leader first, who then has to
 * remove a replica that failed with the last one. */
enum { GRACE_MS = 10000 };

static void raise_to(_Atomic int64_t *at, int64_t value)
{
    int64_t before = *at;
    while (before < value && !atomic_compare_exchange_weak(at, &before, value))
        continue;
}

int64_t master_lease_ms(const struct master_lease *l)
{
    int64_t interval = max_i64(l->conf->brokerHeartbeatInterval, l->store_conf->haSendHeartbeatInterval);
    return max_i64(l->conf->controllerHeartBeatTimeoutMills, 2 * interval);
}

void master_lease_renew(struct master_lease *l, int64_t heard_ms)
{
    raise_to(&l->until_ms, heard_ms + master_lease_ms(l));
}

void master_lease_confirm(struct master_lease *l, int32_t epoch, int64_t asked_ms)
{
    raise_to(&l->elected_epoch, epoch); /* first, so that the time does not count for an older epoch */
    master_lease_renew(l, asked_ms);
}

void master_lease_begin(struct master_lease *l, int32_t epoch, int32_t set_epoch)
{
    l->begun_ms = clock_mono_ms();
    /* The former master may get this broker's last report one lease time late. */
    if (set_epoch != l->former_set_epoch + 1)
        raise_to(&l->grants_from_ms, l->begun_ms + 2 * master_lease_ms(l));
    l->epoch = epoch;
}

int64_t master_lease_left_ms(const struct master_lease *l)
{
    return l->applies ? max_i64(l->until_ms, l->begun_ms) + GRACE_MS - clock_mono_ms() : GRACE_MS;
}

bool master_lease_holds(const struct broker *b)
{
    const struct master_lease *l = b->lease;
    if (l == NULL)
        return true;
    if (!broker_is_master(b))
        return false;
    return !l->applies || (clock_mono_ms() < l->until_ms && l->elected_epoch == l->epoch);
}

bool master_grants_locks(const struct broker *b, struct refusal *no)
{
    if (!master_lease_holds(b))
        return refuse(no, REFUSED_SYSTEM_BUSY,
                      "this broker grants no locks, as another one may be the master of %s: try again with a new route",
                      b->conf->brokerName);
    int64_t wait_ms = b->lease && b->lease->applies ? b->lease->grants_from_ms - clock_mono_ms() : 0;
    return wait_ms <= 0 ||
           refuse(no, REFUSED_SYSTEM_BUSY, "the former master of %s may still grant locks: try again in %lld ms",
                  b->conf->brokerName, (long long)wait_ms);
}

void master_lease_write(const struct broker *b, struct buf *out)
{
    const struct master_lease *l = b->lease;
    struct jw w = jw_to(out);
    int32_t set_epoch = l ? l->set_epoch : 0;
    if (l == NULL || l->elected_epoch != l->epoch)
        return;
    jw_object(&w, JW("setEpoch", set_epoch), JW("grantsIn", max_i64(l->grants_from_ms - clock_mono_ms(), 0)));
    buf_add_byte(out, '\n');
}

bool master_lease_take(const struct broker *b, const struct json *line)
{
    int64_t set_epoch = json_i64(line, "setEpoch", -1), wait_ms = json_i64(line, "grantsIn", -1);
    if (set_epoch < 0 || set_epoch >= INT32_MAX || wait_ms < 0 || wait_ms > INT32_MAX)
        return false;
    if (b->lease) {
        raise_to(&b->lease->grants_from_ms, clock_mono_ms() + wait_ms);
        b->lease->former_set_epoch = (int32_t)set_epoch;
    }
    return true;
}
