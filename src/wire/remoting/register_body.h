/*
 * RegisterBrokerBody: the topics that a broker registers with a name server, as JSON or compressed. Strings and arrays
 * are views into the arena or the body. Thread-safe.
 */
#ifndef CROCKET_WIRE_REMOTING_REGISTER_BODY_H
#define CROCKET_WIRE_REMOTING_REGISTER_BODY_H

#include "base/err.h"
#include "model/topic_config.h"

enum {
    REGISTER_VERSION_BODY = 37,     /* older brokers send a bare TopicConfigSerializeWrapper */
    REGISTER_VERSION_MAPPING = 413, /* from this version on, the compressed form ends with the static-topic mappings */
};

/* Header field of the first page of a registration: with its last page, the group's other topics leave the routes. */
#define REPLACES_TOPICS "replacesTopics"

struct register_broker_body {
    struct topic_config_wrapper topics;
    bool has_filter_servers; /* false: the name server keeps the list of the last registration */
    struct str *filter_servers;
    size_t filter_server_count;
};

/* Reads a body in any form, by the sender's version. A null body counts as empty. Returns 0, or -1 with err. */
int register_broker_body_read(struct arena *arena, struct str body, bool compressed, int32_t version,
                              struct register_broker_body *out, struct err *err);
void register_broker_body_write(struct jw *w, const struct register_broker_body *b);

#endif
