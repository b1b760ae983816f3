/*
 * The audit answers one question for each topic: could the other region take over without a loss? It starts from what the
 * brokers of both regions have, not from what a mirror copies. "crocket mirror --status" prints the result, a switch refuses
 * by it, and a running mirror sends it to the brokers of both regions, for doctor, top, metrics and the console.
 *
 * What cannot be asked is a finding, too, so an audit never fails. Blocks.
 */
#ifndef CROCKET_MIRROR_AUDIT_H
#define CROCKET_MIRROR_AUDIT_H

#include "base/map.h"
#include "mirror/mirror.h"
#include <stdatomic.h>

/* What a finding means for a planned switch. */
enum mirror_weight {
    WEIGHT_BLOCKS,
    WEIGHT_ACCEPTABLE, /* blocks, unless the operator accepts it by name */
    WEIGHT_PASSING,    /* the switch itself mends it, or fails */
    WEIGHT_NOTE,       /* nothing is wrong: the audit passes */
};
extern const char *const mirror_weight_names[];

enum mirror_check_id {
#define CHECK(id, name, weight, function, remedy) CHECK_##id,
#include "mirror/checks.def"
#undef CHECK
    MIRROR_CHECKS
};

struct mirror_check {
    const char *name, *remedy;
    enum mirror_weight weight;
};
extern const struct mirror_check mirror_checks[MIRROR_CHECKS];

struct mirror_finding {
    struct str topic; /* has to be the first member: str_order compares it */
    enum mirror_check_id check;
    const char *text;
    bool back;   /* it is about messages whose home is the mirror's target */
    size_t part; /* private to the audit */
};

struct mirror_audit_args {
    const struct mirror_conf *conf;
    const struct map *only; /* names of the topics to audit; NULL: those of the configuration */
    /* Also does what needs a view of both regions: makes the target the home of topics that only it has, and copies the
     * order configurations of name servers. */
    bool mends;
    const atomic_bool *stopping; /* ends the audit early, with a result that is of no use; may be NULL */
    bool is_for_switch;
};

struct mirror_audit_result {
    struct {
        struct mirror_lag *lags; /* sorted; `reason` is the first finding that is no note */
        size_t count;
    } ways[2];                       /* topics that are copied from the source, and to it */
    struct mirror_finding *findings; /* sorted by topic and check; each check once for a topic and direction */
    size_t finding_count;
    bool incomplete; /* a server could not be asked, or a broker of the source has no counterpart */
    struct err why;
};

struct mirror_audit;

struct mirror_audit *mirror_audit(const struct mirror_audit_args *args);
const struct mirror_audit_result *mirror_audit_result(const struct mirror_audit *a);
/* Tells each master what concerns it. valid_ms: after this time they miss the next audit. */
void mirror_audit_publish(struct mirror_audit *a, int64_t valid_ms);
void mirror_audit_free(struct mirror_audit *a);

#endif
