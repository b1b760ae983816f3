/*
 * Settings of TLS, one set for all ports and connections of the process. They have Java's names, and are read where
 * people set them for Java: "-Dtls.enable=true" in JAVA_OPT, and the file that tls.config.file names
 * (/etc/rocketmq/tls.properties). A server's configuration may have the keys too. Ownership: strings belong to the
 * struct (conf_free with tls_conf_table). Not thread-safe.
 */
#ifndef CROCKET_NET_TLS_CONF_H
#define CROCKET_NET_TLS_CONF_H

#include "base/conf/conf.h"

enum tls_mode { TLS_DISABLED, TLS_PERMISSIVE, TLS_ENFORCING };
enum tls_client_auth { TLS_CLIENT_NONE, TLS_CLIENT_OPTIONAL, TLS_CLIENT_REQUIRE };
/* Whether to check the peer's certificate. AUTO: only if a file with trusted certificates is set. */
enum tls_check { TLS_CHECK_AUTO, TLS_CHECK_YES, TLS_CHECK_NO };

struct tls_side {
    char *cert, *key, *password, *trust;
    conf_enum check; /* whether to check the peer's certificate */
};

struct tls_conf {
    conf_bool enable; /* whether outgoing connections use TLS */
    conf_enum mode;   /* whether ports accept TLS connections, or require TLS */
    conf_bool test_mode;
    conf_bool replication;
    conf_enum check_host; /* enum tls_check; see names.h */
    conf_enum client_auth;
    struct tls_side server, client;
    char *public_trust; /* authorities of servers that are not part of the cluster, besides those of the system */
    char *protocols, *ciphers, *file;
};

extern const struct conf_table tls_conf_table;

/* Loads the defaults, then the settings in JAVA_OPT and in the file that tls.config.file names. The struct must be
 * zeroed. */
int tls_conf_load(struct tls_conf *c, struct err *err);
/* Sets one key. Files named in the value are tried at once, so that the caller can report the configuration line with
 * the reason. Every error has the code ENOTSUP, for which a server refuses to start. */
int tls_conf_set(struct tls_conf *c, struct str key, struct str value, struct err *err);
/* Loads the settings for a tool as tls_conf_load does, then those in `file`, which may be NULL. No file is read unless
 * `wanted`, `file` or JAVA_OPT requests TLS. */
int tls_conf_load_tool(struct tls_conf *c, bool wanted, const char *file, struct err *err);

#endif
