/* The parts of "crocket migrate". Main thread only. */
#ifndef CROCKET_CLI_MIGRATE_MIGRATE_H
#define CROCKET_CLI_MIGRATE_MIGRATE_H

#include "admin/print/output.h"
#include "base/json/json.h"
#include "base/map.h"
#include "cli/migrate/fleet.h"

/* ---- differences.c, topics.c, subscriptions.c, going_back.c: report what a migration changes, and what prevents it ---- */

struct migrate_findings {
    struct output *out;
    int stops, differ;
};

/* Reports a difference, which fmt describes. stops: whether it prevents the migration. mend: what to do about it, or
 * the reason. */
void finding(struct migrate_findings *f, bool stops, const char *mend, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* A list such as "a, b, c and 12 others". */
struct shown_names {
    char text[600];
    size_t count;
};
void shown_names_add(struct shown_names *n, struct str name);
const char *shown_names_end(struct shown_names *n);

/* Reports unusual configuration values of the brokers that are not replaced yet. */
void find_differences(struct migrate_findings *f, const struct fleet *fleet);
/* Reports Java's controllers if they elect masters, as they have to be replaced before the brokers. */
void find_controllers(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Reports topics and connected consumers that the replacement of a master affects. */
void find_topics(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Reports groups whose members have different subscriptions. */
void find_subscriptions(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Adds the subscriptions in a member's ConsumerRunningInfo to those of its group; the map points into it. Returns false if
 * one differs from an earlier member's. */
bool subscriptions_add(struct map *by_topic, const struct json *running_info);
/* Reports masters that producers still avoid after an interrupted replacement. */
void find_avoided(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Reports masters that lost their users (accounts) when they were replaced. */
void find_users(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Reports what Java's brokers would not honour of topics and groups. discards: retained messages do not prevent it. */
void find_losses(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet, bool discards);
#define RETRY_TOPIC_V2                                                                                                 \
    "retry-topic-v2" /* the option by which the operator says that Java's brokers will have that setting */
/* Reports the retries of pops that Java's brokers do not deliver without enableRetryTopicV2. */
void find_retries(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Has the masters record the retained messages that Java's brokers cannot read. */
int give_up_retained(struct rmq_client *c, const struct fleet *fleet, struct err *err);

/* ---- starts.c: reports the servers in whose place Crocket would not work ---- */

bool start_needs_open_to(const struct fleet_server *s);
void find_strangers(struct migrate_findings *f, const struct fleet *fleet);
/* Reports that administrators and replicas need trustedAddresses. */
void find_untrusted(struct migrate_findings *f, const struct fleet *fleet);
void find_certificates(struct migrate_findings *f, struct rmq_client *c, const struct fleet *fleet);
/* Runs the command of --check for each server that is not replaced yet. */
void find_failed_checks(struct migrate_findings *f, const struct fleet *fleet, const char *command);

/* ---- step.c: prints the commands with which the operator replaces a server ---- */

struct step {
    struct output *out;
    const struct fleet *fleet;
    const char *reach; /* options for crocket's tools to reach the name servers: "-n 'a:9876' --tls" */
    const char *again; /* command that continues the migration: "crocket migrate ..." with all options */
    bool discards_retained, has_retry_topic_v2;
    const char *open_to; /* for the servers that need one; NULL: none */
};

void step_tell(struct step *t, const struct fleet_server *s);

/* ---- change.c: replaces all servers, one after the other, with a command of the operator ---- */

struct change_conf {
    const struct aim *aim;
    struct output *out;
    const char *command; /* shell command that stops one server and starts the other software in its place */
    size_t servers;      /* number of all servers */
    int64_t clients_s;   /* time until all clients have a new route, in seconds */
    int64_t back_s;      /* time limit for a replaced server to start and be in sync, in seconds */
};

/* Runs an operator's command for a server. Its parameters are in environment variables, so that nothing needs quoting. */
int change_run(const char *command, const struct fleet_server *s, bool back, struct err *err);
/* Replaces all servers. Reads the state of the cluster again after each one. */
int change_all(const struct change_conf *conf, struct fleet *f, struct err *err);

/* ---- producers.c: moves producers away from masters before their replacement, through the routes of name servers
 * ---- */

/* producers_use returns whether the name servers let producers send to the master, producers_avoid whether they tell
 * them to avoid it. Both check one writable topic of the master, and return false if it has none. */
bool producers_use(struct rmq_client *c, const struct look *master);
bool producers_avoid(struct rmq_client *c, const struct look *master);
/* Moves producers to other masters, and returns when all clients know the change. After an error or Ctrl-C, producers
 * may use the master again at once. */
int producers_leave(struct rmq_client *c, const struct look *master, int64_t clients_s, struct err *err);
int producers_return(struct rmq_client *c, struct str group, struct err *err);

/* Returns whether the user pressed Ctrl-C or closed the terminal. These signals do not end the program after the first
 * call of producers_leave, as it has to restore the write permission. */
bool producers_interrupted(struct err *err);

#endif
