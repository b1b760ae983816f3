/*
 * Settings of clients. The keys are in client_conf.def; base/conf/conf.h explains how they are read. Ownership: strings
 * belong to the struct (conf_free).
 */
#ifndef CROCKET_SDK_CLIENT_CONF_H
#define CROCKET_SDK_CLIENT_CONF_H

#include "base/conf/conf.h"

enum compress_type { COMPRESS_ZLIB, COMPRESS_LZ4, COMPRESS_ZSTD };

struct client_conf {
#define CONF_KEYS "sdk/client_conf.def"
#include "base/conf/conf_members.h"
    bool names_start; /* the application has set consumeFromWhere, if only to its default */
};

extern const struct conf_table client_conf_table;

/* Returns the word for a value of a setting whose values have names. */
const char *client_conf_word(const char *name, int value);
/* Writes all settings as a JSON array, including those of TLS for clients. */
void client_conf_describe(struct buf *out);
/* Returns whether a TLS setting, with a key of net/tls/tls_conf.h, also exists for clients. */
bool client_conf_has_tls(struct str name);

#endif
