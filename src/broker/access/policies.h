/*
 * Policies: merging a user's entries and matching requests against them. The rules are those of RocketMQ 5.5.
 *
 * Memory: results live in the given arena and may be views into the arguments. Any thread.
 */
#ifndef CROCKET_BROKER_ACCESS_POLICIES_H
#define CROCKET_BROKER_ACCESS_POLICIES_H

#include "model/access_info.h"
#include "model/refusal.h"
#include "net/conn.h"

/* Checks a policy from a request and normalizes its spelling: "topic:a*" becomes "Topic:a*". */
bool policies_normalize(struct arena *a, const struct acl_info *in, struct acl_info *out, struct refusal *no);
/* Merges two sets of entries; for the same resource the changed entry replaces the old one. Returns false if out of
 * memory. */
bool policies_merge(struct arena *a, const struct acl_info *old, const struct acl_info *changed, struct acl_info *out);
/* Copies the entries without the one for this resource and policy type. Returns false if out of memory. */
bool policies_without(struct arena *a, const struct acl_info *old, struct str type, struct str resource,
                      struct acl_info *out);

struct rules;
/* Preprocesses normalized policies for fast matching. Returns NULL if out of memory. */
struct rules *rules_make(struct arena *a, const struct acl_info *acl);

enum verdict { VERDICT_NONE, VERDICT_ALLOW, VERDICT_DENY };
/* Matches a request against the rules. permissions: one of them is sufficient. name null: all resources of the type. */
enum verdict rules_judge(const struct rules *r, enum resource type, struct str name, unsigned permissions,
                         const struct net_address *from);

/* Parse "Topic" and "Sub|Update". The latter returns 0 if it knows none of the names. */
bool resource_type_read(struct str name, enum resource *out);
unsigned permissions_read(struct str names);

enum { PERMISSION_NAMES = 64 };
/* Writes the names of the permissions: "Pub", "Pub or Sub". */
const char *permission_names(unsigned permissions, char out[PERMISSION_NAMES]);
/* Returns the name of a resource type, such as "Topic". */
const char *resource_type_name(enum resource type);
bool rules_name_addresses(const struct rules *r); /* r may be NULL */

#endif
