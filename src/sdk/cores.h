/*
 * Cores of this process: event loops with their connections. Clients with the same settings share one, so that a
 * thousand producers need no more threads and connections than one. Two consumers of the same group need separate
 * cores, as brokers tell members apart by their connection. Consumers never share one with producers: on a slow link,
 * their heartbeats, locks and renewals would wait for minutes behind a burst of sends.
 *
 * Ownership: from cores_take to cores_give, which frees the core with its last user. Threads: any.
 */
#ifndef CROCKET_SDK_CORES_H
#define CROCKET_SDK_CORES_H

#include "base/map.h"
#include "net/tls/tls_conf.h"
#include "sdk/client_conf.h"
#include "sdk/core/core.h"
#include "sdk/error.h"

struct core_share {
    struct list node;
    char *key;       /* settings as text; NULL if the core is not shared */
    unsigned number; /* number of this core among those with the same settings */
    int users;
    unsigned forks;       /* tells whether this is the process that created the core: see cores_forks */
    bool held;            /* the core's event loop is stopped while this process forks */
    struct map consumers; /* groups with a consumer on this core */
    struct core *core;
};

/* Returns a core (event loop and connections) for these settings. consumer_group NULL: for a producer. driven: for the
 * application's event loop; such a core is never shared. NULL with err. */
struct core_share *cores_take(const struct client_conf *conf, const struct tls_conf *tls, const char *consumer_group,
                              bool driven, const crocket_error **err);
/* Makes the cores created from now on use the access key and the TLS settings of this process, not those of the client:
 * for the tools, which have them from options and contexts. Main thread. */
void cores_act_as_process(void);
struct core_share *cores_keep(struct core_share *s); /* takes one more reference to the core */
void cores_give(struct core_share *s, const char *consumer_group);
/* Returns false with err if this process is a child of the process that created the core. */
bool cores_usable(const struct core_share *s, const crocket_error **err);
/* cores_forks returns a number that is different in a forked child. cores_of_this_process returns false with err if
 * `forks`, an earlier result of cores_forks, comes from the parent process. */
unsigned cores_forks(void);
bool cores_of_this_process(unsigned forks, const crocket_error **err);

/* Table of the requests that brokers may send to clients, with their handlers. */
extern const struct core_asked_row asked_rows[];

#endif
