/*
 * Names of system topics, and of the topics that derive from a group:
 *
 *   %RETRY%GROUP         retries of its pulls, from all topics
 *   %RETRY%GROUP+TOPIC   retries of its pops of one topic; %RETRY%GROUP_TOPIC without enableRetryTopicV2
 *   %DLQ%GROUP           its dead letters
 *
 * Groups and topics may have a '_' in their names, so the first two forms are ambiguous. Thread-safe.
 */
#ifndef CROCKET_MESSAGE_TOPIC_NAMES_H
#define CROCKET_MESSAGE_TOPIC_NAMES_H

#include "base/buf.h"

#define RETRY_PREFIX              "%RETRY%"
#define DEAD_LETTER_PREFIX        "%DLQ%"
#define SYSTEM_TOPIC_PREFIX       "rmq_sys_"
#define REVIVE_LOG_PREFIX         "rmq_sys_REVIVE_LOG_" /* followed by the name of the cluster */
#define SCHEDULE_TOPIC            "SCHEDULE_TOPIC_XXXX"
#define TIMER_TOPIC               "rmq_sys_wheel_timer"
#define TRANSACTION_HALF_TOPIC    "RMQ_SYS_TRANS_HALF_TOPIC"
#define TRANSACTION_OP_TOPIC      "RMQ_SYS_TRANS_OP_HALF_TOPIC"
#define TRANSACTION_DISCARD_TOPIC "TRANS_CHECK_MAX_TIME_TOPIC"
#define TRACE_TOPIC               "RMQ_SYS_TRACE_TOPIC"
#define MARKER_TOPIC              "rmq_sys_changed.tables" /* broker/ha/marker.h */
#define SELF_TEST_TOPIC           "SELF_TEST_TOPIC"        /* every broker has it */

enum { TOPIC_NAME_MAX = 127, DERIVED_NAME_MAX = 255 };

/* Where a popped message is stored: in the requested topic, or in one of its retry topics. This is the KIND of a
 * handle. */
enum pop_kind { POP_NORMAL, POP_RETRY_V1, POP_RETRY_V2 };

/* ---- classifying; inline, because sends and pulls ask ---- */

static inline bool topic_is_retry(struct str topic)
{
    return str_starts(topic, STR_LIT(RETRY_PREFIX));
}

static inline bool topic_is_dead_letter(struct str topic)
{
    return str_starts(topic, STR_LIT(DEAD_LETTER_PREFIX));
}

static inline bool topic_is_derived(struct str topic)
{
    return topic_is_retry(topic) || topic_is_dead_letter(topic);
}

static inline size_t topic_name_max(struct str topic)
{
    return topic_is_derived(topic) ? DERIVED_NAME_MAX : TOPIC_NAME_MAX;
}

/* Returns whether messages wait in this topic for another one: delayed, timed and half messages. */
static inline bool topic_holds_waiting(struct str topic)
{
    return str_eqz(topic, SCHEDULE_TOPIC) || str_eqz(topic, TIMER_TOPIC) || str_eqz(topic, TRANSACTION_HALF_TOPIC);
}

enum pop_kind pop_kind_of(struct str topic);

/* Returns whether the name has a character that the names of topics and groups may not have. */
bool name_has_others(struct str name);

/* ---- building ---- */

/* Appends the name of the topic that holds the group's unacknowledged messages of `topic`. kind: not POP_NORMAL. */
void pop_retry_topic(struct buf *out, struct str topic, struct str group, enum pop_kind kind);
enum { RETRY_TOPIC_SIZE = 1024 };
/* The same into `out`. With POP_NORMAL it is %RETRY%GROUP. */
struct str retry_topic_name(char out[RETRY_TOPIC_SIZE], struct str group, struct str topic, enum pop_kind kind);
struct str dead_letter_topic_name(char out[RETRY_TOPIC_SIZE], struct str group);

/* ---- splitting: what the caller knows decides how an ambiguous name is read ---- */

/* Return what follows the prefix; the null string for other topics. */
static inline struct str retry_topic_rest(struct str topic)
{
    return topic_is_retry(topic) ? str_skip(topic, sizeof RETRY_PREFIX - 1) : STR_NULL;
}

static inline struct str dead_letter_group(struct str topic)
{
    return topic_is_dead_letter(topic) ? str_skip(topic, sizeof DEAD_LETTER_PREFIX - 1) : STR_NULL;
}

/* The group is known. Returns whether `topic` has the retries of its pulls. */
static inline bool retry_topic_is_of_pulls(struct str topic, struct str group)
{
    return topic_is_retry(topic) && str_eq(retry_topic_rest(topic), group);
}

/* The group is known. Returns the topic that `topic` is a pop retry topic of; returns any other topic unchanged. */
struct str pop_normal_topic(struct str topic, struct str group);
/* The popped topic is known. Returns the group, which may be empty; the null string if the names do not fit. */
struct str retry_topic_group(struct str retry, struct str popped);
/* Nothing is known, so only a '+' counts. Without one it returns false, and the group is all that follows the prefix. */
bool retry_topic_split_v2(struct str retry, struct str *group, struct str *popped);
/* Gets each possible reading in turn, with ever longer groups. Begin with an empty *group. Returns POP_NORMAL after the
 * last one. */
enum pop_kind retry_topic_next_split(struct str retry, struct str *group, struct str *popped);

#endif
