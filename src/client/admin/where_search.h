/* Finds the messages with a key or an id wherever they may be, for where.h. Memory and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_WHERE_SEARCH_H
#define CROCKET_CLIENT_ADMIN_WHERE_SEARCH_H

#include "client/message/query.h"

enum { RMQ_WHERE_MAX = 64 }; /* of the messages with one key, only so many are found in a topic of each broker */

struct rmq_hit {
    struct rmq_found found;
    bool is_removed; /* the commit log still has it, but its queue does not */
    /* For a dead letter: its group, and the topic of its message. Dead letters come last. */
    struct str dead_in, copy_of;
    const struct rmq_hit *original; /* NULL: the dead letter is all that is left of the message */
};

struct rmq_hits {
    struct rmq_hit *items;
    size_t count;
    struct str *gaps; /* sentences about what could not be searched */
    size_t gap_count;
};

/* topic blank: searches all topics. A broker that fails is a gap, and no error; neither is finding nothing. */
int rmq_where_search(struct rmq_client *c, struct str topic, struct str id_or_key, struct rmq_hits *out,
                     struct err *err);

#endif
