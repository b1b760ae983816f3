/*
 * Whose turn it is to run a message alone. A crash ends the whole process, so all of its pop consumers share this state,
 * whichever event loop they run on. A forked child begins without its parent's.
 *
 * Threads: any.
 */
#ifndef CROCKET_SDK_CONSUMER_ALONE_H
#define CROCKET_SDK_CONSUMER_ALONE_H

#include <stdbool.h>
#include <stdint.h>

struct intake;

void alone_init(void);

/* Changes the number of popped messages that the application works on. */
void alone_count_running(int64_t change);
bool alone_is_any_running(void);
/* Changes the number of consumers whose application keeps messages and has room for more, as when it fills a batch. */
void alone_count_filling(int64_t change);
bool alone_is_any_filling(void);

/* Takes the turn, unless another consumer has it. While one has it, the others begin no message. */
void alone_take_turn(const struct intake *in);
/* Does nothing if it is not this consumer's turn. */
void alone_end_turn(const struct intake *in);
/* Returns NULL if it is nobody's turn. The result may only be compared. */
const struct intake *alone_turn(void);

#endif
