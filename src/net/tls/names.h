/*
 * The names in a server's certificate. A client that verifies a certificate also requires that it names the host that was
 * connected to, unless tls.client.checkHost says otherwise. Thread-safe.
 */
#ifndef CROCKET_NET_TLS_NAMES_H
#define CROCKET_NET_TLS_NAMES_H

#include "base/str.h"
#include "net/tls/tls_conf.h"

/* Returns whether outgoing connections verify certificates. */
bool tls_verifies_servers(const struct tls_conf *c);
/* Returns whether a connection to this host checks the name. */
bool tls_checks_name(const struct tls_conf *c, const char *host);
/* Returns whether this process has tls.client.checkHost=false. */
bool tls_names_are_off(void);
/* Returns whether the text is a loopback address, with or without brackets, or localhost. Looks up no name. */
bool tls_host_is_loopback(struct str host);

/* Fails if servers with these settings would refuse each other's certificate under this host, which may have brackets.
 * source: the setting that has the host, for the error. */
int tls_check_own_name(const struct tls_conf *c, struct str host, const char *source, struct err *err);

#endif
