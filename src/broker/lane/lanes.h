/*
 * Lanes: groups that take some of the messages of another group, their base group (docs/consumer-groups.md). The thread "lanes" opens
 * and closes them on a master, and follows the log on a replica. Threads: any that may block.
 */
#ifndef CROCKET_BROKER_LANE_LANES_H
#define CROCKET_BROKER_LANE_LANES_H

#include "broker/access/caller.h"
#include "model/delivery.h"
#include "model/group_config.h"

struct broker;
struct cq;
struct lanes;
struct msg_view;

struct lanes *lanes_new(struct broker *b);
int lanes_load(struct lanes *l);
int lanes_start(struct lanes *l, struct err *err);
int64_t lanes_step(void *lanes); /* returns the time in ms until the next call */
void lanes_stop(struct lanes *l);
void lanes_free(struct lanes *l);

/* ---- what administrators may do: lane_check.c ---- */

/* Checks the change of configs[i], which is one of n in a request. */
bool lane_may_change(struct broker *b, const struct caller *c, const struct group_config *configs, size_t n, size_t i,
                     struct refusal *no);
/* Calls group_alter. If that makes the group a lane, its unread messages are recorded as skipped. */
bool lane_alter_group(struct broker *b, const struct group_config *config, struct refusal *no);
bool lane_may_delete_groups(struct broker *b, const struct str *names, size_t n, struct refusal *no);
/* Deletes a lane from the table, and waits a moment for its base group to get all that it has left. Returns whether its
 * offsets and retry topics are no longer needed. */
bool lane_delete(struct broker *b, struct str lane);
bool lane_may_delete_topic(struct broker *b, struct str topic, struct refusal *no);
bool lane_may_set_offsets(struct broker *b, struct str group, struct refusal *no);

/* lane_base.c: call before an operator sets a group's offsets in a topic. The group then gets all that is stored by now, also
 * what its lanes have had. */
bool lane_before_reset(struct broker *b, struct str group, struct str topic, struct refusal *no);

/* ---- explaining: lane_report.c ---- */

/* Returns false from a lack of memory until the next step that has enough: lanes may then be missing from all results. */
bool lanes_are_known(const struct lanes *l);
/* Returns the base group of a lane, even of a deleted one; null if the group is none. */
struct str lane_base(struct broker *b, struct str group);
/* Sets the members of `out` about lanes. out->committed is set. Returns false if out of memory. */
bool lane_explain(struct broker *b, struct str group, const struct msg_view *v, int64_t offset, struct arena *a,
                  struct delivery_facts *out);
/* Counts the messages between two offsets that a lane has no need to consume: they are not its own, or it has given them back.
 * A long backlog is estimated from its beginning. Returns 0 if the group is no lane. Moves *from to its first own message. */
int64_t lane_count_foreign(struct broker *b, struct str group, struct cq *q, int64_t *from, int64_t to);
/* Counts the messages of a topic that a base group has passed, and that its lanes have not finished. topic null: the
 * retries of their pulls, and their dead letters. */
int64_t lanes_hold(struct broker *b, struct str base, struct str topic);
/* Writes the member "lanes" with the rows of model/lane.h that the caller may see. */
bool lanes_write(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct jw *w,
                 struct refusal *no);

#endif
