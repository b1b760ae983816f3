/* Since when groups read topics on a broker. Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_GROUP_STARTS_H
#define CROCKET_CLIENT_ADMIN_GROUP_STARTS_H

#include "base/json/json.h"
#include "client/client.h"

struct rmq_starts_query {
    const struct str *topics;
    size_t count;
    struct str group; /* null: all */
    bool with_modes;  /* adds "modes":[..], the consume modes of each topic */
    bool begins,
        is_first; /* the group begins to read, so that the topic is no longer unread; it does so as the first */
};

/* Returns {"now":MS,"topics":[{"config":{TopicConfig},"unsure":BOOL,"unread":BOOL,"starts":{"GROUP":MS}}]},
 * with the topics in the same order, and {} for those that the broker lacks. unsure: a missing broker may know further
 * groups. NULL with err; Java's brokers and older releases refuse the request. */
const struct json *rmq_group_starts(struct rmq_client *c, const char *address, const struct rmq_starts_query *q,
                                    struct err *err);
/* Gives the broker the start times in another broker's response for this one topic. */
int rmq_add_group_starts(struct rmq_client *c, const char *address, struct str topic, const struct json *response,
                         struct err *err);
/* Returns {"offsetTable":{"TOPIC@GROUP":{QUEUE:OFFSET}}}, which every broker has. */
const struct json *rmq_offset_table(struct rmq_client *c, const char *address, struct err *err);

#endif
