/* Tells other brokers since when groups read a topic here, and takes that from a broker that the topic leaves. */
#ifndef CROCKET_BROKER_ADMIN_TOPIC_STARTS_H
#define CROCKET_BROKER_ADMIN_TOPIC_STARTS_H

#include "base/json/json.h"
#include "model/refusal.h"

struct broker;
struct caller;

/* Settles the claim of a group to be the topic's first, if the request has one and is another broker's. */
void topic_starts_settle(struct broker *b, const struct caller *c, struct str topic, const struct json *request);
/* Appends one topic of the response to this request (client/admin/group_starts.h). */
void topic_starts_write(struct broker *b, struct arena *a, struct str topic, const struct json *request, struct jw *w);
/* ages: {"GROUP":MS}, for how long each has been reading the topic. May block. */
bool topic_starts_add(struct broker *b, const struct caller *c, struct str topic, const struct json *ages,
                      struct refusal *no);

#endif
