/* Internals of the audit. Threads: the caller's. */
#ifndef CROCKET_MIRROR_AUDIT_INT_H
#define CROCKET_MIRROR_AUDIT_INT_H

#include "mirror/mirror_int.h"

struct audit_broker {
    struct mirror_side side;
    const struct broker_data *data;
    const char *address; /* of its master; NULL: it cannot be asked */
    struct err why;      /* then the reason */
    bool java;           /* known only for brokers of the source that have a counterpart */
    struct map topics;   /* name -> struct topic_config *: the wanted topics that it has */
    struct map covered;  /* names of those that are in a part */
    struct str refused;  /* private to audit_refusals.c; null: not asked yet */
};

struct audit_region {
    struct rmq_client client;
    struct audit_broker *brokers;
    size_t count;
    struct err why; /* code not 0: its brokers are not known */
};

/* The queues of a topic on one broker of its home, and their copies. */
struct audit_part {
    struct mirror_audit *audit;
    size_t number;
    struct mirror_lag lag;
    struct audit_broker *brokers[2]; /* by region; NULL: there is none */
    bool back;                       /* the home is region 1 */

    /* Only while the checks run. They may use the pair's clients to read, but must not free their results. */
    struct mirror_pair *pair; /* its source is the home */
    struct mirror_topic *topic;
    bool placed;                       /* all queues of the topic are */
    const struct json *offsets;        /* of the home's groups, as from rmq_all_committed */
    const struct mirror_lag *reported; /* what the broker with the copy knows from a running mirror; may be NULL */
    const struct peeked *oldest;       /* private to audit_checks.c */
};

struct mirror_audit {
    struct mirror_audit_args args;
    struct audit_region regions[2]; /* the mirror's source and target */
    struct audit_part **parts;
    size_t part_count, part_cap;
    struct mirror_finding *findings; /* of all parts, in their order */
    size_t finding_count, finding_cap;
    struct mirror_audit_result result;
    struct arena arena;
};

/* ---- audit.c ---- */

/* Adds a finding. Only the first of each check counts for a part. */
void audit_finds(struct audit_part *part, enum mirror_check_id check, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
struct audit_part *audit_add_part(struct mirror_audit *a, struct str topic, struct audit_broker *in_source,
                                  struct audit_broker *in_target, bool back);

/* ---- audit_regions.c ---- */

/* Asks both regions for their brokers and topics. */
void audit_survey(struct mirror_audit *a);
/* Returns the broker of the other region that belongs to this one, or NULL; the first one, if there are several. */
struct audit_broker *audit_counterpart(struct mirror_audit *a, int region, const struct audit_broker *b);
/* Makes findings of the topics that no pair of brokers has covered, and of those that have two homes. */
void audit_the_rest(struct mirror_audit *a);

/* ---- audit_refusals.c ---- */

/* Makes a finding if a broker of the part refuses the other region's machines. Call it when all pairs are compared. */
void audit_refusals(struct audit_part *part);

/* ---- audit_checks.c, and others: the functions of checks.def. One that returns -1 makes the topic "unknown" ---- */

typedef int audit_check_fn(struct audit_part *part, struct err *err);
audit_check_fn audit_closed, audit_former, audit_moved, audit_hole, audit_unread, audit_settings, audit_stuck,
    audit_behind, audit_waiting, audit_delayed, audit_groups;

#endif
