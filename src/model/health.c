#include "model/health.h"

#include <assert.h>

enum {
    TIMES_SLOWER = 4,
    WAIT_LEAST_MS = 1000, /* shorter waits are usual under load */
};

static const struct {
    const char *name, *text;
} verdicts[HEALTHS] = {
    [HEALTH_UNKNOWN] = {"unknown", "it does not report its health"},
    [HEALTH_OK] = {"healthy", "it is healthy"},
    [HEALTH_CATCHING_UP] = {"catching-up", "it is catching up"},
    [HEALTH_CUT_OFF] = {"cut-off", "it is cut off from the controllers"},
    [HEALTH_TABLES_UNSAVED] = {"tables-unsaved", "it cannot save its topics, groups, users or offsets"},
    [HEALTH_DISK_FULL] = {"disk-full", "its disk is full"},
    [HEALTH_DISK_UNWRITABLE] = {"disk-unwritable", "its disk is read-only, or writes to it fail"},
    [HEALTH_DISK_HANGS] = {"disk-hangs", "its disk hangs"},
};

const char *health_name(enum health h)
{
    assert(h < HEALTHS);
    return verdicts[h].name;
}

const char *health_text(enum health h)
{
    assert(h < HEALTHS);
    return verdicts[h].text;
}

enum health health_by_name(struct str name)
{
    for (enum health h = 0; h < HEALTHS; h++)
        if (str_eqz(name, verdicts[h].name))
            return h;
    return HEALTH_UNKNOWN;
}

static bool is_much_slower(const struct health_report *a, const struct health_report *b)
{
    return a->disk_wait_ms >= (int64_t)TIMES_SLOWER * b->disk_wait_ms;
}

bool health_can_replace(const struct health_report *next, const struct health_report *sick)
{
    assert(!health_can_write(sick->verdict));
    if (next->verdict != HEALTH_OK)
        return false;
    if (sick->verdict == HEALTH_DISK_HANGS)
        return is_much_slower(sick, next);
    return sick->verdict != HEALTH_DISK_FULL || !next->disk_is_nearly_full;
}

bool health_is_burden(const struct health_report *replica, const struct health_report *master)
{
    if (health_can_write(replica->verdict) || !health_can_write(master->verdict))
        return false;
    return replica->verdict != HEALTH_DISK_HANGS || is_much_slower(replica, master);
}

bool health_shares_stall(const struct health_report *own, const struct health_report *other)
{
    return own->disk_wait_ms >= WAIT_LEAST_MS && !is_much_slower(own, other);
}

bool health_is_worse(const struct health_report *next, const struct health_report *present)
{
    if (next->verdict > HEALTH_OK)
        return true;
    if (next->disk_is_nearly_full && !present->disk_is_nearly_full)
        return true;
    return next->disk_wait_ms >= WAIT_LEAST_MS && is_much_slower(next, present);
}
