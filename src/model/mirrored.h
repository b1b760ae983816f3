/*
 * What brokers, name servers and the mirror agree on about a topic that is in two regions (docs/adr/0017): its attributes,
 * and how far its copy is behind.
 *
 * Thread-safe. Results are views into the arguments.
 */
#ifndef CROCKET_MODEL_MIRRORED_H
#define CROCKET_MODEL_MIRRORED_H

#include "base/json/json.h"
#include "model/topic_config.h"

#define MIRROR_ROLE  "mirror.role"
#define MIRROR_PEER  "mirror.peer"
#define MIRROR_EPOCH "mirror.epoch" /* see mirror/epoch.h; brokers read only its number */

/* Part of the refusal for consumers. Remoting has no code for it, so a server that forwards knows it only by this text. */
#define MIRROR_NO_CONSUMERS "serves no consumers in this region"

/* A switch leads the old home through DRAINING and CLOSED to STANDBY, and the other region from COPY or STANDBY to HOME. */
enum mirror_role {
    MIRROR_NONE,
    MIRROR_HOME,     /* the region that clients use */
    MIRROR_COPY,     /* a mirror writes to it, and consumers may read it */
    MIRROR_DRAINING, /* takes messages, but serves no consumers */
    MIRROR_CLOSING,  /* takes no messages; set by the switch of older releases */
    MIRROR_CLOSED,   /* takes no messages and serves no consumers */
    MIRROR_STANDBY,  /* the same; a mirror writes to it, and name servers send clients to the other region */
};
extern const char *const mirror_role_names[]; /* by enum mirror_role; ends with NULL */
enum mirror_role mirror_role_of(const struct topic_config *c);

static inline bool mirror_gets_copies(enum mirror_role role)
{
    return role == MIRROR_COPY || role == MIRROR_STANDBY;
}

static inline bool mirror_serves_consumers(enum mirror_role role)
{
    return role < MIRROR_CLOSED && role != MIRROR_DRAINING;
}

/* Returns whether only a switch that is under way, or was killed, leaves a topic in this role. */
static inline bool mirror_is_switching(enum mirror_role role)
{
    return role >= MIRROR_DRAINING && role <= MIRROR_CLOSED;
}

/* The same topic in the other region: "NAMESERVERS/CLUSTER/BROKER/WRITE_QUEUES". */
struct mirror_peer {
    struct str namesrv, cluster, broker;
    int32_t write_queues; /* number of write queues in the region that is the home */
};
bool mirror_peer_of(const struct topic_config *c, struct mirror_peer *out); /* returns false if it has none */
void mirror_peer_write(struct buf *out, const struct mirror_peer *p);

/* Returns the number of the topic's epoch; -1 if it has none. */
int64_t mirror_epoch_number(const struct topic_config *c);
/* Returns whether a change comes from somebody who has missed a switch. */
bool mirror_epoch_goes_back(const struct topic_config *current, const struct topic_config *wanted);

/* Returns whether messages that come due get into the topic's queues. */
static inline bool mirror_delivers(enum mirror_role role)
{
    return role < MIRROR_CLOSING && role != MIRROR_COPY;
}

/* Property of a mirrored message: "CLUSTER:BROKER:QUEUE:OFFSET" of the original. */
#define MIRROR_PROPERTY "MIRRORED_FROM"
/* Property of a message that a former home has passed on. It is in no order with the others. */
#define MIRROR_LATE "MIRRORED_LATE"

/* Queue for what comes due while the topic's other queues take no messages (broker/mirror/due_queues.h). */
enum { MIRROR_DUE_QUEUE = 65535 };
enum { COPY_ANYWHERE = -1 };      /* offset for copies that are added wherever the queue ends */
enum { MIRROR_REPORT_MS = 3000 }; /* how often a mirror tells the brokers of the target what they lack */

/* What the copy of a topic lacks. */
struct mirror_lag {
    struct str topic;  /* has to be the first member: str_order compares it */
    int64_t messages;  /* those that are known to be missing */
    int64_t ms;        /* messages that are older than this are in the copy */
    struct str reason; /* why it is not mirrored at the moment; null: it is */
    int64_t silent_ms; /* from brokers: time since a mirror told them of the topic */
    bool unknown;      /* from brokers: no mirror has told them since they became master, or got the copy */
    int64_t due_end;   /* from brokers: end of its queue MIRROR_DUE_QUEUE */
    int64_t closed_ms; /* from brokers: how long a switch has kept it closed */

    /* What the audit says (mirror/audit.h). */
    bool audited;       /* false: there is no recent audit, so the rest is not known */
    bool home;          /* the broker has the original, not the copy */
    bool uncounted;     /* the audit could not tell `messages`, `ms` and `waiting` */
    int64_t waiting;    /* messages that wait for a time, a decision or a retry, and that the home lacks */
    struct str checks;  /* names of the checks that fail: "hole,unread" */
    struct str finding; /* the first of them, with its remedy */
    bool alarms;        /* the broker is to make a trouble of it, if it lasts */
    int64_t failing_ms; /* from brokers: how long it has lasted */
};

/* Returns whether `messages` is all that the copy lacks, not only what was known when the mirror last reached the home. */
static inline bool mirror_lag_is_counted(const struct mirror_lag *l)
{
    return !l->unknown && !l->uncounted && l->silent_ms <= MIRROR_REPORT_MS * 3 && (l->audited || l->reason.len == 0);
}

/* Returns whether `ms` is known. For a copy it grows while no mirror reports. */
static inline bool mirror_lag_has_age(const struct mirror_lag *l)
{
    return !l->home || mirror_lag_is_counted(l);
}

static inline const char *mirror_lag_verdict(const struct mirror_lag *l)
{
    return !l->audited ? "unknown" : l->finding.len ? "fails" : "passes";
}

/* Returns what is wrong with a topic; null: nothing. */
static inline struct str mirror_lag_trouble(const struct mirror_lag *l)
{
    return l->finding.len ? l->finding : l->reason;
}

/* The result of an audit, as far as it concerns one broker. */
struct mirror_audit_report {
    struct mirror_lag *topics; /* sorted */
    size_t count;
    int64_t valid_ms; /* the next one is overdue after this time */
};
/* Write and read {"lags":[],"audit":[...],"validMs":N}, in which older brokers see an empty report. Reading sets `topics` to
 * NULL if there is no audit, and returns false when out of memory. */
void mirror_audit_write(struct jw *w, const struct mirror_audit_report *r);
bool mirror_audit_read(struct arena *a, const struct json *json, struct mirror_audit_report *out);

/* Write and read {"lags":[...]}. Reading returns false when out of memory. */
void mirror_lags_write(struct jw *w, const struct mirror_lag *lags, size_t n);
bool mirror_lags_read(struct arena *a, const struct json *json, struct mirror_lag **out, size_t *n);
/* Writes {"lags":[...],"mirrors":["SOURCE>TARGET:TOPICS",...]}, with the options of the running mirrors. */
void mirror_state_write(struct jw *w, const struct mirror_lag *lags, size_t n, const struct str *mirrors, size_t count);
/* Sorts lags by topic, and joins those of each topic. */
void mirror_lags_join(struct mirror_lag *lags, size_t *n);

#endif
