/* Carries out an operator's order to delete topics. May block. */
#ifndef CROCKET_BROKER_ADMIN_TOPIC_DELETION_H
#define CROCKET_BROKER_ADMIN_TOPIC_DELETION_H

#include "base/str.h"
#include "model/refusal.h"

struct broker;

/* Deletes topics with their messages, lite topics, offsets and, if so configured, their retry topics. A slave only
 * removes them from its table. The caller has checked names and permissions, and saves the tables. */
bool topics_delete(struct broker *b, const struct str *names, size_t n, struct refusal *no);
/* Deletes the retry topics of a group's pops, if so configured. only: a topic; null: all. Call after pop_revive_hold. */
bool pop_retries_delete(struct broker *b, struct str group, struct str only, struct refusal *no);

#endif
