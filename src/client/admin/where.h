/*
 * "Where is my message?": finds a message (where_search.h) and its state in each consumer group (where_state.h). Also works
 * with Java's brokers, which tell less. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_WHERE_H
#define CROCKET_CLIENT_WHERE_H

#include "base/json/json.h"
#include "client/admin/where_search.h"
#include "client/admin/where_state.h"

/* What has become of a message, before any group. */
enum rmq_place {
    PLACE_QUEUE,
    PLACE_REMOVED, /* rmq_hit.is_removed */
    PLACE_WAITS,   /* for its time */
    PLACE_OVERDUE, /* its time has passed, and it was not found in its topic */
    PLACE_HALF,    /* not committed */
    PLACE_RECALLED,
    PLACE_DISCARDED, /* it has waited, or is hidden and has no groups; it will not be delivered */
};

struct rmq_where {
    struct rmq_found found;
    enum rmq_place place;
    const struct discard_record *discard; /* for PLACE_DISCARDED */
    struct str copy_of;                   /* see struct rmq_hit */
    char offset_id[MSG_ID_MAX + 1];
    struct rmq_where_group *groups; /* only for PLACE_QUEUE */
    size_t group_count;
    const char *groups_unknown; /* why they cannot be listed; NULL: they can */
};

struct rmq_wheres {
    struct rmq_where *items;
    size_t count;
    struct str *gaps; /* sentences about what could not be searched */
    size_t gap_count;
};

/* Finds messages by an id or a key, and what groups have done with them. topic null: searches all topics. Finding none
 * is an error only if there are gaps. */
int rmq_where(struct rmq_client *c, struct str topic, struct str id_or_key, struct rmq_wheres *out, struct err *err);
/* Returns the place of a message that was found otherwise, without its groups. */
struct rmq_where rmq_where_of(struct rmq_client *c, const struct rmq_found *f);

/* Returns the message's id, or its offset id if it has none. */
struct str rmq_where_id(const struct rmq_where *w);
/* Write the messages and the gaps as JSON arrays, for "crocket where --json" and the console. */
void rmq_where_write(struct jw *out, const struct rmq_wheres *all);
void rmq_where_write_gaps(struct jw *out, const struct rmq_wheres *all);

#endif
