#include "model/readiness.h"

#include <assert.h>
#include <stdio.h>

static const struct {
    const char *name, *text;
} outcomes[READINESSES] = {
    [READINESS_READY] = {"ready", "but no other machine is healthier"},
    [READINESS_CLOSED] = {"closed", "the server is starting or stopping"},
    [READINESS_OTHER_IS_HEALTHIER] = {"other-is-healthier", "and another machine is healthier"},
    [READINESS_OTHERS_UNSEEN] = {"others-unseen", "and the machines that do not respond may be healthier"},
    [READINESS_FORMING] = {"forming", "and its new cluster is still forming"},
};

void machine_health_add(struct health_report *machine, const struct health_report *broker)
{
    struct health_report before = *machine;
    if (broker->verdict > before.verdict)
        *machine = *broker;
    machine->disk_wait_ms = broker->disk_wait_ms > before.disk_wait_ms ? broker->disk_wait_ms : before.disk_wait_ms;
    machine->disk_is_nearly_full = broker->disk_is_nearly_full || before.disk_is_nearly_full;
}

/* This order has no cycles: a machine that has served yields only to a healthy one, which is always ready. */
static bool is_healthier(const struct machine_health *other, const struct machine_health *own)
{
    if (!health_can_write(own->report.verdict))
        return health_can_replace(&other->report, &own->report);
    /* Replicas also catch up for a moment after each failover. That must not make a restarted machine ready. */
    return other->report.verdict == HEALTH_OK || (other->has_served && !own->has_served);
}

enum readiness readiness_of(const struct machine_health *own, const struct peer_health *peers, size_t count,
                            enum join_stage joining)
{
    size_t silent = 0, untried = 0, majority = (count + 1) / 2 + 1;
    if (own->report.verdict == HEALTH_OK)
        return READINESS_READY;
    for (const struct peer_health *p = peers; p < peers + count; p++) {
        if (p->contact == CONTACT_RESPONDS && is_healthier(&p->machine, own))
            return READINESS_OTHER_IS_HEALTHIER;
        silent += p->contact == CONTACT_SILENT;
        untried += p->contact == CONTACT_UNTRIED;
    }
    if (joining == JOINING_TOGETHER)
        return READINESS_FORMING;
    /* Machines out of sight can be healthy only if they are a majority by themselves. */
    return untried || (silent >= majority && joining != JOINING_AS_FIRST) ? READINESS_OTHERS_UNSEEN : READINESS_READY;
}

const char *readiness_name(enum readiness r)
{
    assert(r < READINESSES);
    return outcomes[r].name;
}

enum readiness readiness_by_name(struct str name)
{
    for (enum readiness r = 0; r < READINESSES; r++)
        if (str_eqz(name, outcomes[r].name))
            return r;
    return READINESS_CLOSED;
}

const char *readiness_explain(const struct readiness_report *r, char out[READINESS_TEXT])
{
    enum health verdict = r->machine.report.verdict;
    assert(r->readiness < READINESSES);
    if (r->readiness == READINESS_CLOSED)
        return outcomes[r->readiness].text;
    if (verdict == HEALTH_OK)
        return health_text(verdict);
    snprintf(out, READINESS_TEXT, "%s, %s", health_text(verdict), outcomes[r->readiness].text);
    return out;
}
