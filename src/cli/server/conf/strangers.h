/*
 * A server without users serves only its own machine, its peers and the addresses in openTo. If it is told to listen
 * elsewhere and has neither users nor openTo, it does not start: a server that started and locked its clients out would
 * pass its health check, so that a rolling upgrade would take all machines away.
 *
 * This file applies the rule to a configuration, and net/open_to.h to connections.
 */
#ifndef CROCKET_CLI_SERVER_STRANGERS_H
#define CROCKET_CLI_SERVER_STRANGERS_H

#include "cli/server/conf/server_conf.h"

/* Returns whether only this machine can reach a server that listens on this host. */
bool strangers_cannot_reach(const char *host);
/* Returns whether every role of the process requires a login. */
bool strangers_must_log_in(const struct server_conf *c);
/* Returns the address for "--listen auto": all addresses, unless nothing in the configuration concerns another machine. */
const char *strangers_listen_host(struct server_conf *c);
int strangers_check_list(const char *list, struct err *err); /* checks a value of openTo */
/* Fails, with both remedies, if the server must not start. */
int strangers_check(const struct server_conf *c, struct err *err);

/* Limits who may connect to the process. Call it before a port is opened, and open_to_end after the last is closed. */
int strangers_keep_out(const struct server_conf *c, struct err *err);
/* Lets in the machines that a broker's own settings name. They can differ from those of the process. */
int strangers_allow_for_broker(const struct broker_conf *b, struct err *err);
/* Says who can connect, for the start screen. */
void strangers_describe(const struct server_conf *c, struct buf *out);

#endif
