/*
 * User code as a filter: a Lua chunk that returns a function. For each message the function answers true or false:
 * wanted or not. docs/legacy.md describes what the code may use.
 *
 *     return function(message, context) return message.properties.region == "eu" end
 *
 * A script sees no files, no network and no clock, and its limits hold: whatever the code does, script_load and
 * script_match return.
 *
 * Ownership: a script belongs to its caller. Not thread-safe.
 */
#ifndef CROCKET_FILTER_SCRIPT_H
#define CROCKET_FILTER_SCRIPT_H

#include "base/err.h"
#include "message/message.h"

struct script;

struct script_limits {
    int64_t steps; /* limit for one call: instructions, and the work of library functions in the same unit */
    size_t memory; /* bytes that the script may hold */
};

/* Values that the script gets besides the message: context.consumerGroup and so on. They are copied. */
struct script_context {
    struct str consumer_group, topic, class_name;
};

enum script_result { SCRIPT_FALSE, SCRIPT_TRUE, SCRIPT_FAILED };

/* Compiles and runs the chunk. Returns NULL with err if it does not compile, fails, returns no function or exceeds a
 * limit. */
struct script *script_load(struct str source, const struct script_context *context, const struct script_limits *limits,
                           struct err *err);
void script_free(struct script *s); /* accepts NULL */

/* Runs the script for one message. Returns SCRIPT_FAILED with err after an error in the script, at a limit, or if the
 * result is neither true nor false. A failure resets the script: its variables are lost. */
enum script_result script_match(struct script *s, const struct msg_view *message, struct err *err);
int64_t script_steps(const struct script *s); /* returns the number of steps of the last call */
size_t script_memory(const struct script *s); /* returns the number of bytes that the script holds */

#endif
