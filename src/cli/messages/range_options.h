/* The options by which "crocket tail" and "crocket replay" choose a range of time. Main thread only. */
#ifndef CROCKET_CLI_MESSAGES_RANGE_OPTIONS_H
#define CROCKET_CLI_MESSAGES_RANGE_OPTIONS_H

#include "base/conf/args.h"
#include "cli/messages/reader.h"

/* clang-format off */
#define RANGE_OPTIONS \
    {NULL, "from-beginning", NULL, false, "start with the oldest message"}, \
    {NULL, "from", "TIME", false, \
     "start with messages stored since 90s, 15m, 2h or 7d ago, yyyy-MM-dd, yyyy-MM-dd#HH:mm:ss:SSS or ms"}, \
    {NULL, "until", "TIME", false, "stop before the messages stored at this time or later"}
#define RANGE_RULES {"from", .not_with = "--from-beginning"}, {"from until", .once = true}
/* clang-format on */

/* Sets the reader's start and times. --until fixes the end, and alone starts with the oldest message. r->last must be
 * set. */
int range_options_read(const struct args *a, struct topic_reader *r, struct err *err);

#endif
