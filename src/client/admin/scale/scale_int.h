/* The files behind scale.h: the plan (scale.c), its steps (scale_steps.c), and the queues of ordered topics
 * (scale_places.c). */
#ifndef CROCKET_CLIENT_ADMIN_SCALE_INT_H
#define CROCKET_CLIENT_ADMIN_SCALE_INT_H

#include "client/admin/scale/scale.h"

int64_t scale_step_number(struct str step); /* returns 0 for a null view: no step yet */

enum { QUIET_MS = 35000 }; /* time after which all clients know a new route */

/* Returns the topic's route; an empty one if there is none. Name servers keep a broker's topics as long as one of its
 * replicas runs, also those that it has deleted. */
int scale_route(struct rmq_client *c, struct str topic, struct topic_route *out, struct err *err);

/* Sends the topic's configuration to a broker. places: where the queues of an ordered topic are; otherwise NULL. */
int scale_update(struct rmq_client *c, struct rmq_scale *s, struct rmq_carrier *b, const struct queue_places *places,
                 struct err *err);

/* Lists the queues of an ordered topic that has never moved: each is on the broker that created it. */
int places_begin(struct rmq_client *c, struct rmq_scale *s, struct str pinned, struct err *err);
/* Finds out where each queue of an ordered topic is, from its home: the broker to which producers send its messages. */
int places_join(struct rmq_client *c, struct rmq_scale *s, struct err *err);
void places_count(struct rmq_scale *s);            /* counts the queues of each broker */
bool places_unfinished(const struct rmq_scale *s); /* returns whether an earlier change was interrupted */
bool places_home(const struct rmq_carrier *b);     /* returns whether producers see the broker in the topic's route */
/* Returns whether a broker has to leave the route that producers see, and can. */
bool places_move_home(const struct rmq_scale *s);
/* Fails if a broker in the route that producers see does not run: it would take messages for its queues again
 * when it comes back. */
int places_whole(const struct rmq_scale *s, struct err *err);
/* Completes an interrupted change, before a new plan. */
int places_finish(struct rmq_client *c, struct rmq_scale *s, struct err *err);
/* Chooses which queues move, and to which brokers. */
int places_plan(struct rmq_client *c, struct rmq_scale *s, struct err *err);
int places_switch(struct rmq_client *c, struct rmq_scale *s, struct err *err);
/* Forgets that queues were on the broker before they moved, as all their messages there are consumed. */
void places_forget(struct rmq_scale *s, struct str broker);
int places_tell(struct rmq_client *c, struct rmq_scale *s, struct err *err);

#endif
