/*
 * Attributes of topics and subscription groups: names, allowed values, and changes by administrators. "+key" adds or
 * changes an attribute, "-key" removes it; others stay.
 *
 * Memory: results are in the arena or are views into the arguments. The functions may be called on any thread.
 */
#ifndef CROCKET_MODEL_ATTRIBUTES_H
#define CROCKET_MODEL_ATTRIBUTES_H

#include "base/arena.h"
#include "base/err.h"
#include "model/topic_list.h"

enum { PRIORITY_ALWAYS = 100, HANDOVER_MAX_S = 60, CONSUME_WINDOW_MAX = 1000000 };

/* Returns why a group cannot have these of the attributes handover and handover.limit; NULL: it can. */
const char *handover_limit_conflict(bool has_handover, bool has_limit);
/* Returns whether a topic with this message.type chooses the queue by a key. */
static inline bool message_type_is_keyed(struct str type)
{
    return str_eqz(type, "FIFO") || str_eqz(type, "LITE");
}

enum attribute_kind { ATTRIBUTE_ONE_OF, ATTRIBUTE_NUMBER, ATTRIBUTE_BOOLEAN, ATTRIBUTE_TEXT };

struct attribute_rule {
    const char *name;
    enum attribute_kind kind;
    const char *const *values; /* allowed values, for ATTRIBUTE_ONE_OF; ends with NULL */
    int64_t min, max;          /* allowed range, for ATTRIBUTE_NUMBER */
    bool fixed;                /* set when the topic is created, and never changed */
};

struct attribute_rules {
    const char *of; /* what the attributes belong to, for error texts: "topic" */
    const struct attribute_rule *rules;
    size_t count;
};

/* attribute_rules.c */
extern const struct attribute_rules topic_attribute_rules, group_attribute_rules;
extern const char *const topic_message_types[]; /* values of message.type, in the order of enum topic_messages */

struct attributes {
    const struct kv_pair *pairs;
    size_t count;
};

/* Returns whether every name begins with a sign, "+" or "-". */
bool attributes_have_signs(struct attributes a);
/* Returns what a request asks for as changes, so that all requests get the same checks. A list without signs is the
 * state that is wanted: what differs from `now` is set, and what it lacks is removed. That leaves local attributes
 * (model/attribute_copy.h) alone. Changes of those that the broker sets itself are dropped.
 * The result is valid only if arena_ok(a). */
struct attributes attributes_requested(struct arena *a, struct attributes now, struct attributes request);
/* Applies changes to the attributes of a topic or group. current: its present attributes; NULL if it is new. */
int attributes_alter(const struct attribute_rules *rules, struct arena *a, const struct attributes *current,
                     struct attributes changes, struct attributes *out, struct err *err);
/* returns the attribute's value, or null if it is not set */
struct str attribute_of(struct attributes a, const char *name);

#endif
