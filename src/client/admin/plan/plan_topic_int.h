#ifndef CROCKET_CLIENT_ADMIN_PLAN_PLAN_TOPIC_INT_H
#define CROCKET_CLIENT_ADMIN_PLAN_PLAN_TOPIC_INT_H

#include "client/admin/plan/plan_int.h"

/* ---- plan_topic.c ---- */

/* Returns a master that has the topic, or else one that gets it. */
const struct plan_master *topic_plan_model(const struct plan *p);
/* Returns the configuration that the master has after the change. */
struct topic_config topic_plan_config(const struct plan *p, const struct plan_master *m);
bool topic_plan_is_leaving(const struct plan_master *m);
bool topic_plan_has_moved(const struct plan *p); /* it is ordered, and `scale` has placed its queues */
bool topic_plan_orders(const struct plan *p);    /* it is to be ordered, anew or again */
bool topic_plan_is_pinned(struct plan *p);
void topic_plan_check_routes(struct plan *p); /* warns if they lack the pinned queues */
bool topic_plan_read_pins(struct plan *p);    /* returns whether p->pins is known */
/* Returns the pinned queues with those of the masters that have the change. adds: also of masters that they lack. */
struct str topic_plan_pins_then(struct plan *p, struct str pins, bool adds);

/* ---- plan_topic_shards.c ---- */

/* Leaves only the masters of its shards as the targets of a new topic. */
int topic_plan_choose_shards(struct plan *p, struct err *err);

/* ---- plan_topic_risks.c ---- */

int topic_plan_judge(struct plan *p, struct err *err);
int topic_plan_judge_deletion(struct plan *p, struct err *err);

#endif
