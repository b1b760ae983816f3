/* Reads messages from the lines of JSON that "crocket store export" and "crocket tail --json" write. Main thread only. */
#ifndef CROCKET_CLI_MESSAGES_EXPORTED_H
#define CROCKET_CLI_MESSAGES_EXPORTED_H

#include "base/arena.h"
#include "base/err.h"
#include "message/message.h"

enum exported {
    EXPORTED_MESSAGE,
    EXPORTED_LEFT_OUT, /* must not be imported, for example a half message or one of a retry topic */
    EXPORTED_WRONG,    /* invalid; err has the reason */
};

/* Parses a line. The strings in *out point into the arena and the line. number: number of the line, for errors.
 * broker: unless NULL, gets the broker's name; an export has none. */
enum exported exported_read(struct arena *arena, struct str line, int64_t number, struct msg *out, struct str *broker,
                            struct err *err);
/* Fails if nothing may be imported into this topic, which may be NULL. */
int exported_check_target(const char *topic, struct err *err);
/* Returns whether the line has all members that these commands write, so that it is not an application's own JSON. */
bool exported_is_message(struct str line);

typedef int exported_line_fn(void *arg, struct str line, int64_t number, struct err *err);
typedef int exported_flush_fn(void *arg, struct err *err);
/* Calls `take` for each non-blank line of standard input, and `flush`, unless it is NULL, before it reads more. Lines and the
 * arena are valid until then. Stops at the first error. */
int exported_lines(struct arena *arena, exported_line_fn *take, exported_flush_fn *flush, void *arg, struct err *err);

#endif
