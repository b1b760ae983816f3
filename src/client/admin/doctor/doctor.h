/*
 * "crocket doctor": finds what keeps a cluster from working, and suggests repairs. Memory, errors and threads as in
 * client.h.
 */
#ifndef CROCKET_CLIENT_ADMIN_DOCTOR_H
#define CROCKET_CLIENT_ADMIN_DOCTOR_H

#include "client/client.h"
#include "model/troubles.h"

struct finding {
    enum trouble_id trouble; /* trouble_info has its name and kind */
    struct str text;
    struct str mend;                  /* what the operator can do about it */
    struct str words[TROUBLE_VALUES]; /* values of both texts, for their translation; null strings behind the last */
    struct str machine;               /* hosts of the machines that are down, if that is the cause; or null */
};

struct findings {
    struct finding *items; /* failures, problems, their possible symptoms, notes; each in the order of the checks */
    size_t count;
    struct finding *machines; /* one for each machine that is down. It sums up the items with the same `machine` */
    size_t machine_count;
    struct str stopped; /* hosts whose brokers were stopped a moment ago, which is no finding yet; null: none */
    struct str open_to; /* who can connect to the brokers; null if they do not say */
    struct str refused; /* reason why brokers refuse this user, so that their state is unknown; null if they answer */
};

/* Asks all servers of the cluster, in parallel and as the client's user. Takes about 2 s if one does not answer. If
 * none answers, that is a finding, not an error. A trouble that is over within a second, such as a change of a master,
 * is none. Returns -1 with err if out of memory. */
int rmq_doctor(struct rmq_client *c, struct findings *out, struct err *err);
/* Does the same, and reports whatever there is at this moment. */
int rmq_doctor_once(struct rmq_client *c, struct findings *out, struct err *err);

#endif
