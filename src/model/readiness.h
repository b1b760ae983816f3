/*
 * Whether a machine is ready: whether load balancers should send clients to it, and whether a rolling update may go on to the
 * next one. A machine that is not healthy stays ready while none is healthier, so that the check never takes out a whole
 * cluster, nor keeps it from starting.
 *
 * Plain values. Thread-safe.
 */
#ifndef CROCKET_MODEL_READINESS_H
#define CROCKET_MODEL_READINESS_H

#include "model/health.h"

struct machine_health {
    struct health_report report; /* the worst of its brokers */
    bool has_served;             /* it has been healthy at some time since its start */
};

enum peer_contact {
    CONTACT_UNTRIED,
    CONTACT_RESPONDS,
    CONTACT_SILENT, /* it may be down, or healthy behind a broken network */
    CONTACT_DOWN,   /* it refuses connections, its name does not exist, or the cluster has gone on without it */
};

/* What a machine knows of another one. */
struct peer_health {
    enum peer_contact contact;
    struct machine_health machine; /* if it responds */
};

enum readiness {
    READINESS_READY,
    READINESS_CLOSED, /* the server is starting or stopping */
    READINESS_OTHER_IS_HEALTHIER,
    READINESS_OTHERS_UNSEEN,
    READINESS_FORMING,
    READINESSES
};

struct readiness_report {
    enum readiness readiness;
    struct machine_health machine;
};

/* Includes a broker in the report on its machine, which begins with the verdict HEALTH_OK. */
void machine_health_add(struct health_report *machine, const struct health_report *broker);

enum join_stage {
    JOINING_DONE,
    JOINING_TOGETHER, /* it is new, and the others seem to be starting with it */
    JOINING_AS_FIRST, /* it has never been part of a cluster, and has found none */
};
/* peers: all other machines of the cluster. */
enum readiness readiness_of(const struct machine_health *own, const struct peer_health *peers, size_t count,
                            enum join_stage joining);

const char *readiness_name(enum readiness r);      /* names never change */
enum readiness readiness_by_name(struct str name); /* READINESS_CLOSED for a name of a later release */
enum { READINESS_TEXT = 160 };
/* Says for people why the machine is ready, or is not. */
const char *readiness_explain(const struct readiness_report *r, char out[READINESS_TEXT]);

#endif
