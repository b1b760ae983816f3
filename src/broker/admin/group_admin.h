/*
 * Administration of subscription groups. The functions may block. A change is saved when they return (kept.h).
 */
#ifndef CROCKET_BROKER_ADMIN_GROUP_ADMIN_H
#define CROCKET_BROKER_ADMIN_GROUP_ADMIN_H

#include "broker/access/caller.h"
#include "model/group_config.h"

struct broker;

/* Creates or changes groups; none of them if one name is illegal. */
bool groups_update(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n,
                   struct refusal *no);
/* Likewise for one group, but a new retry policy has to be valid. Lists are copies, which take it as it is stored. */
bool group_update(struct broker *b, const struct caller *c, const struct group_config *config, struct refusal *no);
/* As groups_update, for settings of other brokers, which are no decisions of an administrator (group_decisions.h). */
bool groups_take(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n,
                 struct refusal *no);
/* Deletes groups. An unknown group is not an error. Offsets that stay hold no messages until the group exists again. */
bool groups_remove(struct broker *b, const struct caller *c, const struct str *names, size_t n, bool with_offsets,
                   struct refusal *no);
/* Ends a group's claim on one topic: deletes its offsets there, its pops in flight, and the retries of its pops. Those of
 * its pulls share a topic with all its others, and stay. That it has no offsets there is not an error. */
bool group_leave_topic(struct broker *b, const struct caller *c, struct str group, struct str topic,
                       struct refusal *no);

/* Returns a copy of a group's settings in the arena. Creates the group if automatic creation is on, as a consumer's
 * request does. */
bool group_config_get(struct broker *b, const struct caller *c, struct str name, bool may_create, struct arena *a,
                      struct group_config **out, struct refusal *no);
bool groups_list(struct broker *b, const struct caller *c, struct arena *a, struct group_config_wrapper *out,
                 struct refusal *no);

struct group_selection;
bool groups_list_some(struct broker *b, const struct caller *c, const struct group_selection *s, struct arena *a,
                      struct group_config_wrapper *out, struct refusal *no);

/* Lists the topics for which the group has offsets, in the arena. */
bool group_topics(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct str **topics,
                  size_t *n, struct refusal *no);

enum group_reading { GROUP_READING_AS_IT_IS, GROUP_READING_ALLOWED, GROUP_READING_FORBIDDEN };
/* Allows or forbids a group to read a topic, or leaves that as it is. *readable: whether the group may read the topic
 * afterwards. */
bool group_reading(struct broker *b, const struct caller *c, struct str group, struct str topic,
                   enum group_reading change, bool *readable, struct refusal *no);

struct group_request_mode;
/* Sets a consume mode unless the group has one in that topic. Neither needs to exist here yet. */
bool group_mode_add(struct broker *b, const struct group_request_mode *mode, struct refusal *no);

#endif
