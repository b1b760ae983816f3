/* For calls that change a topic, group or user. Functions that fail set a->err. */
#ifndef CROCKET_SERVE_CONSOLE_API_API_PLAN_H
#define CROCKET_SERVE_CONSOLE_API_API_PLAN_H

#include "client/admin/plan/plan.h"
#include "serve/console/api/api.h"

/* For the brokers of a topic, or for all masters if it is null. */
int api_planner(struct api *a, struct str topic, struct planner *out);
/* Begins a plan for the request's "name" on all masters, also for a user who may change it but not read it. */
int api_plan_existing(struct api *a, enum plan_kind kind, struct planner *r, struct plan *p);
const char *api_given_name(struct api *a); /* NULL: the request lacks it */

/* Both add to `wanted` what the request has. In "attributes", "" removes one. */
int api_want_bool(struct api *a, const char *member, const char *key, struct kv_table *wanted);
int api_want_attributes(struct api *a, struct kv_table *wanted);

/* Runs a plan that must succeed on all masters, and writes "brokers" and "warnings". */
int api_run_to_end(struct api *a, struct plan *p);
/* Runs a plan whose failures at masters are part of the response, and writes "warnings". */
int api_run_each(struct api *a, struct plan *p);
int api_write_changes(struct api *a, const struct plan *p);
void api_write_warnings(struct api *a, const struct plan *p);

/* A call that adds queues comes twice: with "step":"open", and after the "wait" of that response with "step":"switch". */
bool api_is_step(const struct api *a, const char *step);
/* Fails for a call without a step, if consumers would then miss messages. */
int api_check_steps(struct api *a, struct str topic, struct err *err);

#endif
