/* consume.window: a group has at most so many messages of a queue that it has not committed or acknowledged. */
#ifndef CROCKET_BROKER_LOOP_CONSUME_WINDOW_H
#define CROCKET_BROKER_LOOP_CONSUME_WINDOW_H

#include "broker/loop/read_hold.h"

struct consume_windows *consume_windows_new(void);
void consume_windows_free(struct consume_windows *all);

hold_rule consume_window_check;
hold_result consume_window_done;

#endif
