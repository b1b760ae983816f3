/* What a broker gets together with a topic (model/state_kinds.def). Memory, errors and threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_SETTINGS_WITH_TOPIC_H
#define CROCKET_CLIENT_ADMIN_SETTINGS_WITH_TOPIC_H

#include "client/admin/settings/settings.h"
#include "model/group_config.h"

/* Groups have to be there before consumers find the topic. Brokers accept a consume mode only for a topic that they have. */
enum copy_time { COPIED_NEVER, COPIED_BEFORE_TOPIC, COPIED_AFTER_TOPIC };
extern const enum copy_time copy_time_of[SETTING_KINDS];

/* Gives the broker `to` what it lacks, and keeps what operators have chosen there. Can be repeated. */
int rmq_copy_with_topic(struct rmq_client *c, const char *from, const char *to, struct str topic, enum copy_time time,
                        struct err *err);
/* The same in two parts, for many topics: all groups once for each pair of brokers, and then for each topic only its readers,
 * pauses and modes. */
int rmq_copy_all_groups(struct rmq_client *c, const char *from, const char *to, struct err *err);
int rmq_copy_for_topic(struct rmq_client *c, const char *from, const char *to, struct str topic, enum copy_time time,
                       struct err *err);
/* Returns the request that gives a broker this group; NULL if it needs none, or out of memory (see the client's arena).
 * now: the group there, or NULL. is_reader: it reads a topic that comes there, so a pause and the like come, too. */
struct group_config *rmq_group_to_copy(struct rmq_client *c, const struct group_config *g,
                                       const struct group_config *now, bool is_reader);

#endif
