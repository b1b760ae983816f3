/* Functions of the commands that run servers. Main thread only. */
#ifndef CROCKET_CLI_SERVER_SERVER_CMD_H
#define CROCKET_CLI_SERVER_SERVER_CMD_H

#include "cli/server/conf/server_conf.h"

/* A command that runs a server: "crocket server", "crocket broker", or one of Java's programs. */
struct server_command {
    const char *name, *usage;
    const char *about;
    unsigned roles;
    bool all_in_one;
    /* name of the log file: "broker" means ~/logs/rocketmqlogs/broker.log; NULL: the log goes to stderr */
    const char *log;
};

/* Warns of options that none of these roles uses. */
void server_warn_of_ignored(const struct args *a, unsigned roles);
bool server_help_wanted(const struct args *a);
/* Prints "--help", "--help KEY" or the reference of all keys, and returns the exit code. */
int server_help(const struct server_command *s, const struct args *a);

/* Redirects the log to ~/logs/rocketmqlogs/NAME.log. with_proxy: creates a link proxy.log to it. */
void server_log_open(const char *name, bool with_proxy);

/* Implements --take-over: copies the state of a controller group for a new group. controller: address of any running
 * controller in it. Gets the names of broker groups from the name servers, and prints a summary. */
int controller_take_over(const struct server_conf *c, const char *controller, struct err *err);

/* Runs the server until SIGTERM or SIGINT: opens the ports, prints the start screen and "ready", then drains and closes
 * everything. Returns 0 after an orderly end, or -1 with err if the server could not start. */
int server_run(struct server_conf *c, struct err *err);

/* Implements "mqshutdown PORT": ends the server that listens on this port of this machine, Java's or Crocket's, and
 * returns when it has ended. Prints the progress. */
int shutdown_port(int port, struct err *err);
/* Returns whether a supervisor would restart a process that ends. groups, own: content of /proc/PID/cgroup for that
 * process and for this one. service: name of the service, or "" for a container. Returns false if both processes have
 * the same supervisor. */
bool is_supervised(const char *groups, const char *own, char service[256]);
/* Prints what a machine of --peers has and may lack. With accepts_loss, cluster_recover_if_requested makes it the first of a new
 * cluster at its next start. */
int cluster_request_recovery(struct server_conf *c, bool accepts_loss, struct err *err);
int cluster_recover_if_requested(struct server_conf *c, struct err *err);

#endif
